//! Sends one request with the caller's method, headers and limits: to an identity provider or a password source.

use std::io;
use std::time::Duration;

use bytes::Bytes;
use hyper::Method;
use hyper::header::{CONNECTION, HeaderName, HeaderValue};
use tokio::time::timeout;

use super::{Fetched, NamedBy, NotFetched, Outbound, Target};
use crate::domain::AccountId;

/// A request on behalf of an account. Its headers and body may contain secrets, so it has no `Debug`.
pub(in crate::app) struct OutboundRequest<'a> {
    /// Selects the entries of `outbound_allow` that apply.
    pub(in crate::app) account: AccountId,
    pub(in crate::app) named_by: NamedBy,
    pub(in crate::app) method: Method,
    /// An `https` URL, or an `http` URL on this machine if `outbound_allow` lists it.
    pub(in crate::app) url: &'a str,
    /// They replace the defaults, such as `Accept: application/json`. A body needs its `Content-Type`.
    pub(in crate::app) headers: Vec<(HeaderName, String)>,
    pub(in crate::app) body: Bytes,
    /// A longer response is an error.
    pub(in crate::app) max_bytes: usize,
    /// For name resolution, connection and response together.
    pub(in crate::app) timeout: Duration,
}

impl<'a> OutboundRequest<'a> {
    /// A `GET` of a URL that an administrator has entered, with 1 MiB and 5 seconds for the response.
    pub(in crate::app) fn get(account: AccountId, url: &'a str) -> Self {
        Self {
            account,
            named_by: NamedBy::Administrator,
            method: Method::GET,
            url,
            headers: Vec::new(),
            body: Bytes::new(),
            max_bytes: 1 << 20,
            timeout: super::WITHIN,
        }
    }
}

impl Outbound {
    /// Sends a request. Redirects are returned, not followed.
    pub(in crate::app) async fn request(&self, outgoing: OutboundRequest<'_>) -> Result<Fetched, NotFetched> {
        let OutboundRequest { account, named_by, method, url, headers, body, max_bytes, timeout: within } =
            outgoing;
        let target = Target::parse(url)?.of(account);
        let mut request = target.request(method, body)?;
        for (name, value) in headers {
            let mut value = HeaderValue::from_bytes(value.as_bytes()).map_err(io::Error::other)?;
            value.set_sensitive(true);
            request.headers_mut().insert(name, value);
        }
        request.headers_mut().insert(CONNECTION, HeaderValue::from_static("close"));
        let sending = async {
            let stream = self.connect(&target, named_by, within).await?;
            Ok(self.exchange(&target, stream, request, max_bytes, within).await?)
        };
        timeout(within, Box::pin(sending)).await.map_err(|_| NotFetched::TooSlow(within))?
    }
}

#[cfg(test)]
mod tests {
    use hyper::header::AUTHORIZATION;
    use tokio::io::{AsyncReadExt, AsyncWriteExt};
    use tokio::net::TcpListener;

    use super::*;

    #[tokio::test]
    async fn only_the_listed_account_reaches_this_machine_and_within_its_limit() {
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let url = format!("http://{}/user", listener.local_addr().unwrap());
        let serving = tokio::spawn(async move {
            let mut seen = Vec::new();
            for _ in 0..2 {
                let (mut stream, _) = listener.accept().await.unwrap();
                seen.clear();
                while !seen.ends_with(b"\r\n\r\n") {
                    seen.push(stream.read_u8().await.unwrap());
                }
                stream.write_all(b"HTTP/1.1 200 OK\r\ncontent-length: 2\r\n\r\n{}").await.unwrap();
            }
            String::from_utf8(seen).unwrap()
        });
        let outbound = Outbound::new(vec!["default=127.0.0.1".parse().unwrap()]);
        let own = || OutboundRequest::get(AccountId::DEFAULT, &url);
        let other = OutboundRequest { account: AccountId::parse("123456789012").unwrap(), ..own() };
        for request in [other, OutboundRequest { named_by: NamedBy::Stranger, ..own() }] {
            assert!(matches!(outbound.request(request).await, Err(NotFetched::NotPublic { .. })));
        }
        let too_long = outbound.request(OutboundRequest { max_bytes: 1, ..own() }).await;
        assert!(matches!(too_long, Err(NotFetched::Failed(_))), "{too_long:?}");
        let headers = vec![(AUTHORIZATION, "Bearer abc".to_owned())];
        assert_eq!(outbound.request(OutboundRequest { headers, ..own() }).await.unwrap().body, "{}");
        assert!(serving.await.unwrap().contains("authorization: Bearer abc\r\n"));
    }
}
