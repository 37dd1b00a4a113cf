//! Sends requests to a receiver, one after the other over one connection, because a new one for each would take several times
//! as long.
//!
//! # Why this machine can be reached without TLS
//! A developer runs the receiver on the same machine, without a certificate. An operator must allow this, like every address
//! that is not public.

use std::io;
use std::time::Duration;

use bytes::Bytes;
use http_body_util::Full;
use hyper::body::Incoming;
use hyper::client::conn::http1::SendRequest;
use hyper::header::{CONTENT_TYPE, HeaderName, HeaderValue};
use hyper::http::uri::Authority;
use hyper::{HeaderMap, Method, Response};
use tokio::time::timeout;

use super::{Extent, Fetched, NamedBy, NotFetched, Outbound, Target, handshake};
use crate::domain::AccountId;

/// JSON for a receiver that an administrator has entered.
pub(in crate::app) struct Message {
    pub(in crate::app) account: AccountId,
    pub(in crate::app) url: String,
    /// The names are in lower case.
    pub(in crate::app) headers: Vec<(&'static str, String)>,
    /// A header with a secret. A receiver may echo it, so the body of its response must not be shown.
    pub(in crate::app) credential: Option<(HeaderName, HeaderValue)>,
    pub(in crate::app) json: Bytes,
}

/// A request to a URL that an administrator has entered. Its headers may contain secrets, so it has no `Debug`.
pub(in crate::app) struct LineRequest {
    pub(in crate::app) account: AccountId,
    pub(in crate::app) method: Method,
    pub(in crate::app) url: String,
    /// They replace the defaults, such as `Accept: application/json`.
    pub(in crate::app) headers: HeaderMap,
    pub(in crate::app) body: Bytes,
    /// Of a longer response, only the beginning is read.
    pub(in crate::app) max_bytes: usize,
    /// Whether it is sent again if a kept connection fails: the receiver may have closed that at the same moment.
    pub(in crate::app) is_idempotent: bool,
}

/// The connection to a receiver, if there is one.
#[derive(Default)]
pub(in crate::app) struct Line(Option<(Authority, SendRequest<Full<Bytes>>)>);

/// The maximum number of bytes that are read of the response to a [`Message`].
const MOST: usize = 64 * 1024;

impl Message {
    fn into_request(self, max_bytes: usize, is_idempotent: bool) -> io::Result<LineRequest> {
        let Self { account, url, headers: own, credential, json } = self;

        let mut headers = HeaderMap::new();
        headers.insert(CONTENT_TYPE, HeaderValue::from_static("application/json"));
        for (name, value) in own {
            let value = HeaderValue::from_bytes(value.as_bytes()).map_err(io::Error::other)?;
            headers.insert(HeaderName::from_static(name), value);
        }
        headers.extend(credential);

        Ok(LineRequest { account, method: Method::POST, url, headers, body: json, max_bytes, is_idempotent })
    }
}

impl Line {
    pub(in crate::app) const fn is_open(&self) -> bool {
        self.0.is_some()
    }
}

impl Outbound {
    /// Sends a message. Of a long response, only the beginning is read.
    pub(in crate::app) async fn post_json(
        &self,
        line: &mut Line,
        message: Message,
        within: Duration,
    ) -> Result<Fetched, NotFetched> {
        let has_credential = message.credential.is_some();
        let (response, _) = self.send_on(line, message.into_request(MOST, false)?, within).await?;
        Ok(if has_credential { Fetched { body: Bytes::new(), ..response } } else { response })
    }

    /// Sends a message that may be repeated, for its response.
    pub(in crate::app) async fn ask_json(
        &self,
        line: &mut Line,
        message: Message,
        max_bytes: usize,
        within: Duration,
    ) -> Result<(Fetched, Extent), NotFetched> {
        self.send_on(line, message.into_request(max_bytes, true)?, within).await
    }

    /// Sends a request over the line's connection, or over a new one. Redirects are returned, not followed.
    pub(in crate::app) async fn send_on(
        &self,
        line: &mut Line,
        outgoing: LineRequest,
        within: Duration,
    ) -> Result<(Fetched, Extent), NotFetched> {
        let target = Target::parse(&outgoing.url)?.of(outgoing.account);
        let sending = async {
            let (sender, response) = self.begin_exchange(line, &target, &outgoing, within).await?;
            let (fetched, extent) = self.read_response(&target, response, outgoing.max_bytes, within).await;
            if extent == Extent::Whole {
                line.0 = Some((target.authority.clone(), sender));
            }
            Ok((fetched, extent))
        };
        timeout(within, sending).await.map_err(|_| NotFetched::TooSlow(within))?
    }

    /// Waits for the head of the response, and returns it with its connection.
    async fn begin_exchange(
        &self,
        line: &mut Line,
        target: &Target,
        outgoing: &LineRequest,
        within: Duration,
    ) -> Result<(SendRequest<Full<Bytes>>, Response<Incoming>), NotFetched> {
        let mut request = target.request(outgoing.method.clone(), outgoing.body.clone())?;
        request.headers_mut().extend(outgoing.headers.clone());

        let kept = line.0.take().filter(|(to, _)| *to == target.authority);
        if let Some((_, mut sender)) = kept
            && sender.ready().await.is_ok()
        {
            let sent = sender.send_request(request.clone()).await;
            if sent.is_ok() || !outgoing.is_idempotent {
                return Ok((sender, sent.map_err(io::Error::other)?));
            }
        }

        let stream = self.connect(target, NamedBy::Administrator, within).await?;
        let (mut sender, connection) = handshake(stream).await?;
        // The task sends and receives the data, and ends with the sender.
        drop(tokio::spawn(connection));
        let response = sender.send_request(request).await.map_err(io::Error::other)?;
        Ok((sender, response))
    }
}

#[cfg(test)]
mod tests {
    use tokio::io::{AsyncReadExt, AsyncWriteExt};
    use tokio::net::TcpListener;

    use super::*;

    fn message(port: u16) -> Message {
        let headers = vec![("webhook-id", "evt_1".to_owned())];
        Message {
            account: AccountId::DEFAULT,
            url: format!("http://127.0.0.1:{port}/hooks?a=b"),
            headers,
            credential: None,
            json: "{}".into(),
        }
    }

    #[tokio::test]
    async fn several_messages_take_one_connection() {
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let port = listener.local_addr().unwrap().port();
        let receiving = tokio::spawn(async move {
            let (mut stream, _) = listener.accept().await.unwrap();
            let mut seen = String::new();
            for _ in 0..2 {
                let mut request = Vec::new();
                while !request.ends_with(b"{}") {
                    request.push(stream.read_u8().await.unwrap());
                }
                seen += &String::from_utf8(request).unwrap().to_lowercase();
                let answer = b"HTTP/1.1 503 x\r\nretry-after: 7\r\ncontent-length: 2\r\n\r\nno";
                stream.write_all(answer).await.unwrap();
            }
            seen
        });
        let outbound = Outbound::new(vec!["127.0.0.1".parse().unwrap()]);
        let mut line = Line::default();
        for _ in 0..2 {
            let answer = outbound.post_json(&mut line, message(port), Duration::from_secs(10)).await.unwrap();
            let expected = (503, &b"no"[..], Some(Duration::from_secs(7)));
            assert_eq!((answer.status, &answer.body[..], answer.retry_after), expected);
        }
        let seen = receiving.await.unwrap();
        for text in ["post /hooks?a=b http/1.1", "webhook-id: evt_1", "content-type: application/json"] {
            assert_eq!(seen.matches(text).count(), 2, "{text} in {seen}");
        }
    }

    /// Many simple servers do this.
    #[tokio::test]
    async fn a_receiver_may_close_each_connection() {
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let port = listener.local_addr().unwrap().port();
        tokio::spawn(async move {
            while let Ok((mut stream, _)) = listener.accept().await {
                let mut request = Vec::new();
                while !request.ends_with(b"{}") {
                    request.push(stream.read_u8().await.unwrap());
                }
                stream.write_all(b"HTTP/1.0 204 x\r\n\r\n").await.unwrap();
            }
        });
        let outbound = Outbound::new(vec!["127.0.0.1".parse().unwrap()]);
        let mut line = Line::default();
        for _ in 0..20 {
            let answer = outbound.post_json(&mut line, message(port), Duration::from_secs(10)).await.unwrap();
            assert_eq!(answer.status, 204);
        }
    }

    #[tokio::test]
    async fn this_machine_is_reached_only_where_an_operator_allows_it() {
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let port = listener.local_addr().unwrap().port();
        let refused = Outbound::new(Vec::new());
        let refused = refused.post_json(&mut Line::default(), message(port), Duration::from_secs(10)).await;
        assert!(matches!(refused, Err(NotFetched::NotPublic { .. })), "{refused:?}");
    }
}
