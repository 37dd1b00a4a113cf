//! Carries SCIM requests to an application, and keeps its token out of all that comes back.

use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use conclave_scim::MEDIA_TYPE;
use conclave_scim::outbound::{Client, Document, Error, Method, NoResponse, Request, Response, Transport};
use hyper::HeaderMap;
use hyper::header::{ACCEPT, AUTHORIZATION, CONTENT_TYPE, HeaderValue};
use tokio::time::Instant;

use super::resource::dialect_of;
use crate::app::outbound::{Extent, Line, LineRequest, NoMemory, Outbound, Reservation};
use crate::app::scans::start_unqueued;
use crate::app::{App, Failure};
use crate::domain::AccountId;
use crate::domain::openid::client::ClientId;
use crate::domain::provisioning::{Provisioning, ProvisioningUrl};
use crate::secret::Secret;

/// One connection to an application, which is opened when it is needed.
pub(super) struct HttpTransport {
    outbound: Arc<Outbound>,
    account: AccountId,
    url: ProvisioningUrl,
    token: Secret<String>,
    line: Line,
    used_at: Instant,
    /// That of the last response, until it is parsed.
    memory: Option<Reservation>,
}

impl App {
    /// A SCIM client for the application, with a connection of its own.
    pub(super) fn provisioning_client(
        &self,
        account: AccountId,
        client: &ClientId,
        settings: &Provisioning,
    ) -> Result<Client<HttpTransport>, Failure> {
        let transport = self.provisioning_transport(account, client, settings)?;
        Ok(Client::new(transport, dialect_of(settings.profile)))
    }

    pub(super) fn provisioning_transport(
        &self,
        account: AccountId,
        client: &ClientId,
        settings: &Provisioning,
    ) -> Result<HttpTransport, Failure> {
        let token = self.open_provisioning_token(account, client, settings)?;
        Ok(HttpTransport::new(Arc::clone(&self.outbound), account, settings.url.clone(), token))
    }
}

impl HttpTransport {
    fn new(outbound: Arc<Outbound>, account: AccountId, url: ProvisioningUrl, token: Secret<String>) -> Self {
        Self { outbound, account, url, token, line: Line::default(), used_at: Instant::now(), memory: None }
    }

    fn prepare(&self, request: &Request) -> Result<LineRequest, NoResponse> {
        let bearer = Secret::new(format!("Bearer {}", self.token.expose()));
        let mut authorization = HeaderValue::from_bytes(bearer.expose().as_bytes())
            .map_err(|_| NoResponse("the token cannot be sent in an HTTP header".to_owned()))?;
        authorization.set_sensitive(true);

        let mut headers = HeaderMap::new();
        headers.insert(AUTHORIZATION, authorization);
        headers.insert(ACCEPT, HeaderValue::from_static("application/scim+json, application/json"));
        if request.body.is_some() {
            headers.insert(CONTENT_TYPE, HeaderValue::from_static(MEDIA_TYPE));
        }

        Ok(LineRequest {
            account: self.account,
            method: match request.method {
                Method::Get => hyper::Method::GET,
                Method::Post => hyper::Method::POST,
                Method::Put => hyper::Method::PUT,
                Method::Patch => hyper::Method::PATCH,
            },
            url: format!("{}{}", self.url, request.path),
            headers,
            body: request.encode_body().map_or_default(Bytes::from),
            max_bytes: request.max_bytes,
            // Each PATCH of the client states a result, so a second one changes nothing.
            is_idempotent: request.method != Method::Post,
        })
    }
}

impl Transport for HttpTransport {
    async fn send(&mut self, request: Request) -> Result<Response, NoResponse> {
        self.memory = None;
        let outgoing = self.prepare(&request)?;
        drop(request);

        // A PUT sends back what the application has sent.
        let mut echoed = self.outbound.memory.open(self.account);
        if outgoing.method == hyper::Method::PUT {
            echoed
                .resize_within(outgoing.body.len(), TIMEOUT / 2)
                .await
                .map_err(|why| NoResponse(why.to_string()))?;
        }
        if !outgoing.is_idempotent && self.used_at.elapsed() > MAX_IDLE_BEFORE_POST {
            self.line = Line::default();
        }

        let sent = self.outbound.send_on(&mut self.line, outgoing, TIMEOUT).await;
        self.used_at = Instant::now();
        let (fetched, extent) = sent.map_err(|error| NoResponse(error.to_string()))?;
        match extent {
            Extent::Whole | Extent::TooLong => self.memory = Some(fetched.memory),
            Extent::Cut => {
                return Err(NoResponse("the connection was closed before the end of the body".to_owned()));
            }
            Extent::NoMemory(why) => return Err(NoResponse(why.to_string())),
        }

        Ok(Response {
            status: fetched.status,
            retry_after: fetched.retry_after,
            body: fetched.body.into(),
            is_too_long: extent == Extent::TooLong,
        })
    }

    async fn parse(&mut self, body: Vec<u8>) -> Result<Document, Error> {
        let mut memory = self.memory.take().unwrap_or_else(|| self.outbound.memory.open(self.account));
        let reserve = move |bytes: usize| memory.resize(bytes).map_err(lack_of_memory);
        let is_short = body.len() <= MAX_INLINE_BYTES;
        let token = self.token.clone();

        let parse = move || Document::parse(remove_whole_token(body, token.expose()), Box::new(reserve));
        if is_short {
            return parse();
        }

        // Their reservations limit these threads.
        start_unqueued(parse).await.map_err(|_| Error::unavailable("The response could not be parsed."))?
    }

    fn redact(&self, text: &str) -> String {
        redact(text, self.token.expose())
    }
}

fn lack_of_memory(why: NoMemory) -> Error {
    Error::unavailable(&format!("The response was not parsed: {why}."))
}

/// The client quotes only errors, but stores IDs from any response. A short token may stand in data by chance.
fn remove_whole_token(body: Vec<u8>, token: &str) -> Vec<u8> {
    match str::from_utf8(&body) {
        Ok(text) if token.len() >= MIN_UNIQUE_BYTES => text.replace(token, REDACTED).into_bytes(),
        Ok(_) | Err(_) => body,
    }
}

/// Replaces the whole token, and every word that looks like a secret, because an application may echo it shortened.
///
/// Pieces are never compared with the token: errors quote names that users choose, so that would confirm their guesses.
fn redact(text: &str, token: &str) -> String {
    let json = token.replace('\\', "\\\\").replace('"', "\\\"");
    let forms = [json.replace('/', "\\/"), json];
    let escaped = forms.iter().filter(|form| form.len() > token.len());
    let text =
        escaped.fold(text.replace(token, REDACTED), |text, form| text.replace(form.as_str(), REDACTED));

    let is_gap = |c: char| !c.is_ascii_alphanumeric() && !"-_+/=%\\~".contains(c);
    let mut redacted = String::new();
    for part in text.split_inclusive(is_gap) {
        let (word, gap) = part.split_at(part.trim_end_matches(is_gap).len());
        redacted.push_str(if looks_secret(word) { HIDDEN } else { word });
        redacted.push_str(gap);
    }
    redacted
}

/// The longer a word is, the fewer kinds of characters make it suspect.
fn looks_secret(word: &str) -> bool {
    let has = |kind: fn(&u8) -> bool| word.as_bytes().iter().any(kind);
    match word.len() {
        0..6 => false,
        6..12 => has(u8::is_ascii_digit) && has(u8::is_ascii_uppercase) && has(u8::is_ascii_lowercase),
        12..32 => has(u8::is_ascii_digit),
        _ => true,
    }
}

/// For name resolution, connection and response together.
const TIMEOUT: Duration = Duration::from_secs(15);
/// A POST is not sent twice, so it avoids a connection that the server may be about to close.
const MAX_IDLE_BEFORE_POST: Duration = Duration::from_millis(500);
/// A longer response takes more than a millisecond to parse, and gets a thread of its own.
const MAX_INLINE_BYTES: usize = 64 * 1024;

const REDACTED: &str = "[token]";
const HIDDEN: &str = "[hidden]";
const MIN_UNIQUE_BYTES: usize = 16;

#[cfg(test)]
mod tests {
    use conclave_scim::outbound::Dialect;
    use tokio::io::{AsyncReadExt, AsyncWriteExt};
    use tokio::net::{TcpListener, TcpStream};

    use super::*;

    const TOKEN: &str = "xoxp-4f9Qz/Lm2+Vb7Kd1R/t8Yw3Hs6=";
    const NO_USERS: &str = r#"{"totalResults": 0}"#;

    async fn listen() -> (TcpListener, Client<HttpTransport>) {
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let url = ProvisioningUrl::parse(&format!("http://{}/v2", listener.local_addr().unwrap())).unwrap();
        let outbound = Arc::new(Outbound::new(vec!["127.0.0.1".parse().unwrap()]));
        let transport = HttpTransport::new(outbound, AccountId::DEFAULT, url, Secret::new(TOKEN.to_owned()));
        (listener, Client::new(transport, Dialect::Generic))
    }

    async fn read_head(stream: &mut TcpStream) -> String {
        let mut head = Vec::new();
        while !head.ends_with(b"\r\n\r\n") {
            head.push(stream.read_u8().await.unwrap());
        }
        String::from_utf8(head).unwrap()
    }

    async fn respond(stream: &mut TcpStream, status: u16, body: &str) -> String {
        let head = read_head(stream).await;
        let response = format!("HTTP/1.1 {status} x\r\ncontent-length: {}\r\n\r\n{body}", body.len());
        stream.write_all(response.as_bytes()).await.unwrap();
        head
    }

    #[test]
    fn no_form_of_the_token_is_left() {
        for (text, expected) in [
            (format!("Bad token {TOKEN}."), "Bad token [token]."),
            (format!("Bad token {}...", &TOKEN[..9]), "Bad token [hidden]..."),
            (format!("é{}é", TOKEN.replace('/', "\\/")), "é[token]é"),
            (TOKEN.replace('/', "%2F"), "[hidden]"),
            ("No such user.".to_owned(), "No such user."),
        ] {
            assert_eq!(redact(&text, TOKEN), expected);
        }
        assert_eq!(redact("abc is wrong", "abc"), "[token] is wrong");
    }

    #[test]
    fn an_error_does_not_confirm_a_guess() {
        for end in 1..TOKEN.len() {
            let error = format!("The name {} is invalid.", &TOKEN[..end]);
            assert_eq!(redact(&error, TOKEN), redact(&error, "another-token"));
        }
    }

    #[tokio::test]
    async fn the_token_is_sent_and_does_not_come_back() {
        let (listener, mut client) = listen().await;
        let echo = format!(r#"{{"detail": "Unknown token {}"}}"#, TOKEN.replace('4', "\\u0034"));
        let serving = async { respond(&mut listener.accept().await.unwrap().0, 401, &echo).await };

        let (head, checked) = tokio::join!(serving, client.check_connection());
        assert_eq!(checked.unwrap_err().to_string(), "HTTP 401: Unknown token [token]");
        let authorization = format!("authorization: Bearer {TOKEN}\r\n");
        for text in
            ["GET /v2/Users?filter=userName%20eq%20%22", "user-agent: conclave/", authorization.as_str()]
        {
            assert!(head.contains(text), "{text} in {head}");
        }
    }

    #[tokio::test]
    async fn a_kept_connection_that_the_server_closes_is_no_outage() {
        let (listener, mut client) = listen().await;
        let serving = async {
            let mut first = listener.accept().await.unwrap().0;
            respond(&mut first, 200, NO_USERS).await;
            read_head(&mut first).await;
            drop(first);
            respond(&mut listener.accept().await.unwrap().0, 200, NO_USERS).await;
        };
        let checking = async { (client.check_connection().await, client.check_connection().await) };

        assert_eq!(tokio::join!(serving, checking).1, (Ok(()), Ok(())));
    }

    #[tokio::test]
    async fn a_body_that_is_cut_is_no_response() {
        let (listener, mut client) = listen().await;
        let serving = async {
            let mut stream = listener.accept().await.unwrap().0;
            read_head(&mut stream).await;
            let response = format!("HTTP/1.1 200 OK\r\ncontent-length: 500\r\n\r\n{NO_USERS}");
            stream.write_all(response.as_bytes()).await.unwrap();
        };

        let ((), found) = tokio::join!(serving, client.find_user("amara", None));
        assert!(matches!(found, Err(Error::Unavailable { .. })), "{found:?}");
    }
}
