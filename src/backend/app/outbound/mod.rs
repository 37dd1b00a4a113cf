//! Sends requests to URLs that clients or administrators have entered: notices of sign-outs, documents and keys of
//! applications, events, SCIM requests, and requests to identity providers.
//!
//! The export of traces, and `ask` and `transfer` in the CLI, each wrap hyper themselves: they share nothing else with this
//! module.
//!
//! # Why so many checks
//! A URL that a client enters makes this node send a request from inside the operator's network (server-side request forgery).
//! So only public addresses are allowed, and others only if the operator lists them and an administrator has entered the URL.
//! The name is resolved once, and the connection goes to the checked address: a second lookup could return another one. There
//! are no redirects, for the same reason. [`proxy`] explains what an HTTP proxy changes.

mod address;
mod body;
mod endpoint;
#[cfg(feature = "fuzzing")]
pub(crate) mod fuzzing;
mod ldap;
mod memory;
mod post;
mod proxy;
mod request;
mod retry_after;

use std::io;
use std::net::{IpAddr, SocketAddr};
use std::sync::{Arc, OnceLock};
use std::time::Duration;

use bytes::Bytes;
use futures_util::future::BoxFuture;
use http_body_util::Full;
use hyper::client::conn::http1;
use hyper::header::{
    ACCEPT, CACHE_CONTROL, CONNECTION, CONTENT_TYPE, HOST, HeaderName, HeaderValue, USER_AGENT,
};
use hyper::http::response::Parts;
use hyper::http::uri::{Authority, PathAndQuery};
use hyper::{Method, Request, Uri};
use hyper_util::rt::TokioIo;
use tokio::io::{AsyncRead, AsyncWrite};
use tokio::net::TcpStream;
use tokio::time::{Instant, timeout};
use tokio_rustls::TlsConnector;
use tokio_rustls::rustls::crypto::aws_lc_rs;
use tokio_rustls::rustls::pki_types::ServerName;
use tokio_rustls::rustls::{ClientConfig, RootCertStore};

use crate::app::test_copy::Isolation;
use crate::config::{Destination, OutboundProxy};
use crate::domain::AccountId;
use address::is_public;
pub(super) use body::Extent;
pub(super) use endpoint::{Endpoint, EndpointRequest};
pub(super) use memory::{NoMemory, Reservation, ResponseMemory};
pub(super) use post::{Line, LineRequest, Message};
pub(super) use request::OutboundRequest;

/// Resolves the addresses of a host.
type Resolve = fn(String, u16) -> BoxFuture<'static, io::Result<Vec<SocketAddr>>>;

type HttpConnection = http1::Connection<TokioIo<Box<dyn Stream>>, Full<Bytes>>;

/// Sends requests to the destinations that the operator allows.
pub(super) struct Outbound {
    allowed: Vec<Destination>,
    allowed_for_organizations: Vec<Destination>,
    proxy: Option<OutboundProxy>,
    resolve: Resolve,
    tls: OnceLock<Arc<ClientConfig>>,
    pub(super) memory: ResponseMemory,
    pub(super) isolation: Isolation,
}

/// Who has entered the URL.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum NamedBy {
    /// Also allows the hosts of the operator's own network that the settings list.
    Administrator,
    Stranger,
    /// A customer of the account. Only `organization_outbound_allow` lets it reach an internal host.
    Organization,
}

/// A response.
#[derive(Debug)]
pub(super) struct Fetched {
    pub(super) status: u16,
    pub(super) body: Bytes,
    /// The time for which it may be cached, if the response has one.
    pub(super) max_age: Option<Duration>,
    /// The time to wait before the next request, if the response has one.
    pub(super) retry_after: Option<Duration>,
    /// Keep it for as long as the body, or what was parsed from it.
    pub(super) memory: Reservation,
}

/// Why there is no response.
#[derive(Debug, thiserror::Error)]
pub(super) enum NotFetched {
    #[error("`{0}` is not an https URL")]
    BadUrl(String),
    #[error(
        "{host} resolves to {address}, which is not a public IP address: an operator can list it in `outbound_allow`"
    )]
    NotPublic { host: String, address: IpAddr },
    #[error("{0}")]
    Failed(#[from] io::Error),
    #[error("no response within {} s", .0.as_secs())]
    TooSlow(Duration),
}

/// A parsed URL.
struct Target {
    authority: Authority,
    path: Uri,
    /// Without TLS.
    is_plain: bool,
    plain_hosts: PlainHosts,
    /// Whose URL it is; `None` for the operator's.
    account: Option<AccountId>,
}

impl NotFetched {
    fn not_public(host: &str) -> Self {
        io::Error::other(format!("{host} is not a public host")).into()
    }
}

/// The hosts that may be reached without TLS.
#[derive(Clone, Copy, PartialEq, Eq)]
enum PlainHosts {
    /// This machine, where the data does not leave it.
    Loopback,
    /// Those in `outbound_allow`.
    Listed,
}

/// The connection of a request, with or without TLS.
trait Stream: AsyncRead + AsyncWrite + Send + Unpin {}

impl<S: AsyncRead + AsyncWrite + Send + Unpin> Stream for S {}

/// The timeout for name resolution, connection and response together.
const WITHIN: Duration = Duration::from_secs(5);
/// The timeout for the connection to one address of a host, if there is another one.
const CONNECT_TIMEOUT: Duration = Duration::from_secs(2);
/// A proxy's time ends this much before that of the request, so that the error names the proxy.
const PROXY_MARGIN: Duration = Duration::from_millis(100);
const MAX_FORM_RESPONSE: usize = 64 * 1024;
/// The buffer of a connection, and so the longest head of a response.
const MAX_BUFFER_BYTES: usize = 64 * 1024;

impl Outbound {
    /// Allows these destinations of the operator in addition to public ones.
    pub(super) fn new(allowed: Vec<Destination>) -> Self {
        let resolve: Resolve = |host, port| {
            Box::pin(async move { Ok(tokio::net::lookup_host((host.as_str(), port)).await?.collect()) })
        };
        Self {
            allowed,
            allowed_for_organizations: Vec::new(),
            proxy: None,
            resolve,
            tls: OnceLock::new(),
            memory: ResponseMemory::default(),
            isolation: Isolation::default(),
        }
    }

    pub(super) fn with_allowed_for_organizations(self, allowed_for_organizations: Vec<Destination>) -> Self {
        Self { allowed_for_organizations, ..self }
    }

    pub(super) fn with_isolation(self, isolation: Isolation) -> Self {
        Self { isolation, ..self }
    }

    pub(super) fn with_memory(self, max_bytes: usize) -> Self {
        Self { memory: ResponseMemory::new(max_bytes), ..self }
    }

    /// Sends HTTP requests through this proxy. LDAP connections stay direct.
    pub(super) fn with_proxy(self, proxy: Option<OutboundProxy>) -> Self {
        Self { proxy, ..self }
    }

    /// Reads a URL. The response may have at most `most` bytes.
    pub(super) async fn get(
        &self,
        account: AccountId,
        url: &str,
        by: NamedBy,
        most: usize,
    ) -> Result<Fetched, NotFetched> {
        self.ask(Method::GET, &Target::secure(url)?.of(account), Bytes::new(), by, most).await
    }

    /// Sends a form to the back-channel logout URL of a client. If that is an `http` URL, the operator must have listed its host.
    pub(super) async fn post_logout_form(
        &self,
        account: AccountId,
        url: &str,
        form: String,
    ) -> Result<Fetched, NotFetched> {
        let target = Target::parse_with(url, PlainHosts::Listed)?.of(account);
        self.ask(Method::POST, &target, form.into(), NamedBy::Administrator, MAX_FORM_RESPONSE).await
    }

    /// Sends a form to a URL of the operator. Like the receiver of a webhook, it may be on this machine, without TLS.
    pub(super) async fn post_operator_form(&self, url: &str, form: String) -> Result<Fetched, NotFetched> {
        self.ask(Method::POST, &Target::parse(url)?, form.into(), NamedBy::Administrator, MAX_FORM_RESPONSE)
            .await
    }

    async fn ask(
        &self,
        method: Method,
        target: &Target,
        body: Bytes,
        by: NamedBy,
        most: usize,
    ) -> Result<Fetched, NotFetched> {
        let mut request = target.request(method, body)?;
        let headers = request.headers_mut();
        headers.insert(CONTENT_TYPE, HeaderValue::from_static("application/x-www-form-urlencoded"));
        headers.insert(CONNECTION, HeaderValue::from_static("close"));
        let asking = async {
            let stream = self.connect(target, by, WITHIN).await?;
            Ok(self.exchange(target, stream, request, most, WITHIN).await?)
        };
        timeout(WITHIN, asking).await.map_err(|_| NotFetched::TooSlow(WITHIN))?
    }

    /// Sends the only request of a connection. The response counts as if it were parsed as JSON, so that its reader need not ask.
    async fn exchange(
        &self,
        target: &Target,
        stream: Box<dyn Stream>,
        request: Request<Full<Bytes>>,
        max_bytes: usize,
        within: Duration,
    ) -> io::Result<Fetched> {
        let (mut sender, connection) = handshake(stream).await?;
        let asking = async {
            let response = sender.send_request(request).await.map_err(io::Error::other)?;
            io::Result::Ok(self.read_response(target, response, max_bytes, within).await)
        };
        // The connection sends and receives the data. Its own result is not needed.
        let (answer, _) = tokio::join!(asking, connection);

        let (mut fetched, extent) = answer?;
        match extent {
            Extent::Whole => {
                fetched.memory.resize_for_json(&fetched.body).map_err(io::Error::other)?;
                Ok(fetched)
            }
            Extent::TooLong => Err(io::Error::other("length limit exceeded")),
            Extent::Cut => Err(io::Error::other("the connection was closed before the end of the body")),
            Extent::NoMemory(why) => Err(io::Error::other(why)),
        }
    }

    /// `within` is the timeout of the whole request, which the caller enforces.
    async fn connect(
        &self,
        target: &Target,
        by: NamedBy,
        within: Duration,
    ) -> Result<Box<dyn Stream>, NotFetched> {
        let host = target.host();
        self.isolation.check(host, target.port())?;
        let name = ServerName::try_from(host.to_owned()).map_err(io::Error::other)?;

        let stream = if let Some(proxy) = self.proxy.as_ref().filter(|proxy| !proxy.bypasses_name(host)) {
            let deadline = Instant::now() + within.saturating_sub(PROXY_MARGIN);
            self.open_with_proxy(proxy, target, by, deadline).await?
        } else {
            let addresses = (self.resolve)(host.to_owned(), target.port()).await?;
            self.check_addresses(target, &addresses, by)?;
            reach(host, &addresses).await?
        };

        if target.is_plain {
            return Ok(Box::new(stream));
        }
        Ok(Box::new(TlsConnector::from(self.tls()?).connect(name, stream).await?))
    }

    fn check_addresses(
        &self,
        target: &Target,
        addresses: &[SocketAddr],
        by: NamedBy,
    ) -> Result<(), NotFetched> {
        let host = target.host();
        let must_be_listed = target.is_plain && target.plain_hosts == PlainHosts::Listed;
        if must_be_listed && !addresses.iter().all(|address| self.is_listed(target, address.ip())) {
            let how =
                format!("{host} is called without TLS only if an operator lists it in `outbound_allow`");
            return Err(io::Error::other(how).into());
        }

        let may_ask = |address: IpAddr| {
            self.may_ask(target, address, by)
                && (!target.must_be_loopback() || address.to_canonical().is_loopback())
        };
        match addresses.iter().find(|address| !may_ask(address.ip())) {
            // A customer must not learn the operator's names and addresses.
            Some(_) if by == NamedBy::Organization => Err(NotFetched::not_public(host)),
            Some(inner) => Err(NotFetched::NotPublic { host: host.to_owned(), address: inner.ip() }),
            None => Ok(()),
        }
    }

    fn may_ask(&self, target: &Target, address: IpAddr, by: NamedBy) -> bool {
        is_public(address)
            || self
                .list_allowed(by)
                .iter()
                .any(|entry| entry.allows(target.account(), target.host(), address))
    }

    fn list_allowed(&self, by: NamedBy) -> &[Destination] {
        match by {
            NamedBy::Administrator => &self.allowed,
            NamedBy::Stranger => &[],
            NamedBy::Organization => &self.allowed_for_organizations,
        }
    }

    fn is_listed(&self, target: &Target, address: IpAddr) -> bool {
        self.allowed.iter().any(|entry| entry.allows(target.account(), target.host(), address))
    }

    fn tls(&self) -> io::Result<Arc<ClientConfig>> {
        if let Some(config) = self.tls.get() {
            return Ok(Arc::clone(config));
        }
        let config = load_system_tls()?;
        Ok(Arc::clone(self.tls.get_or_init(|| config)))
    }
}

/// Trusts the certificate authorities of the system, or those in `SSL_CERT_FILE`.
pub(super) fn load_system_tls() -> io::Result<Arc<ClientConfig>> {
    load_tls(RootCertStore::empty())
}

/// Trusts `roots` in addition to the certificate authorities of the system.
fn load_tls(mut roots: RootCertStore) -> io::Result<Arc<ClientConfig>> {
    roots.add_parsable_certificates(rustls_native_certs::load_native_certs().certs);
    if roots.is_empty() {
        let how =
            "this system trusts no certificate authorities: install ca-certificates, or set SSL_CERT_FILE";
        return Err(io::Error::other(how));
    }

    let config = ClientConfig::builder_with_provider(Arc::new(aws_lc_rs::default_provider()))
        .with_safe_default_protocol_versions()
        .map_err(io::Error::other)?
        .with_root_certificates(roots)
        .with_no_client_auth();
    Ok(Arc::new(config))
}

/// Whether [`Outbound::post_operator_form`] accepts the form of this URL.
pub(super) fn is_valid_url(url: &str) -> bool {
    Target::parse(url).is_ok()
}

impl Target {
    /// Like [`Target::parse`], for `https` only.
    fn secure(url: &str) -> Result<Self, NotFetched> {
        let target = Self::parse(url)?;
        if target.is_plain { Err(NotFetched::BadUrl(url.to_owned())) } else { Ok(target) }
    }

    fn parse(url: &str) -> Result<Self, NotFetched> {
        Self::parse_with(url, PlainHosts::Loopback)
    }

    fn parse_with(url: &str, plain_hosts: PlainHosts) -> Result<Self, NotFetched> {
        let bad = || NotFetched::BadUrl(url.to_owned());
        let uri: Uri = url.parse().map_err(|_| bad())?;
        let authority = uri.authority().filter(|found| !found.as_str().contains('@')).ok_or_else(bad)?;
        let is_local = matches!(authority.host(), "localhost" | "127.0.0.1" | "[::1]");
        let is_plain = match uri.scheme_str() {
            Some("https") => false,
            Some("http") if is_local || plain_hosts == PlainHosts::Listed => true,
            Some(_) | None => return Err(bad()),
        };
        let path = uri.path_and_query().map_or("/", PathAndQuery::as_str);
        let path: Uri = path.parse().map_err(|_| bad())?;
        Ok(Self { authority: authority.clone(), path, is_plain, plain_hosts, account: None })
    }

    fn of(self, account: AccountId) -> Self {
        Self { account: Some(account), ..self }
    }

    fn account(&self) -> Option<&str> {
        self.account.as_ref().map(AccountId::as_str)
    }

    fn must_be_loopback(&self) -> bool {
        self.is_plain && self.plain_hosts == PlainHosts::Loopback
    }

    /// The name to resolve: without the brackets of an IPv6 address.
    fn host(&self) -> &str {
        self.authority.host().trim_matches(['[', ']'])
    }

    fn port(&self) -> u16 {
        self.authority.port_u16().unwrap_or(if self.is_plain { 80 } else { 443 })
    }

    fn request(&self, method: Method, body: Bytes) -> Result<Request<Full<Bytes>>, NotFetched> {
        let host = HeaderValue::from_str(self.authority.as_str())
            .map_err(|_| NotFetched::BadUrl(self.authority.to_string()))?;
        let mut request = Request::new(Full::new(body));
        *request.method_mut() = method;
        *request.uri_mut() = self.path.clone();
        let headers = request.headers_mut();
        headers.insert(HOST, host);
        headers.insert(USER_AGENT, HeaderValue::from_static(concat!("conclave/", env!("CARGO_PKG_VERSION"))));
        headers.insert(ACCEPT, HeaderValue::from_static("application/json"));
        Ok(request)
    }
}

impl Fetched {
    fn new(parts: &Parts, body: Bytes, memory: Reservation) -> Self {
        let text = |name: HeaderName| {
            parts.headers.get(name).and_then(|value| value.to_str().ok()).unwrap_or_default()
        };
        let mut said = text(CACHE_CONTROL).split(',');
        let max_age: Option<u64> = said.find_map(|one| one.trim().strip_prefix("max-age=")?.parse().ok());
        Self {
            status: parts.status.as_u16(),
            body,
            max_age: max_age.map(Duration::from_secs),
            retry_after: retry_after::read_delay(parts.status.as_u16(), &parts.headers),
            memory,
        }
    }
}

/// Connects to the first address that answers.
async fn reach(host: &str, addresses: &[SocketAddr]) -> io::Result<TcpStream> {
    let Some((last, others)) = addresses.split_last() else {
        return Err(io::Error::new(io::ErrorKind::NotFound, format!("{host} does not resolve")));
    };
    for address in others {
        if let Ok(Ok(stream)) = timeout(CONNECT_TIMEOUT, TcpStream::connect(*address)).await {
            return Ok(stream);
        }
    }
    TcpStream::connect(*last).await
}

async fn handshake(stream: Box<dyn Stream>) -> io::Result<(http1::SendRequest<Full<Bytes>>, HttpConnection)> {
    let mut builder = http1::Builder::new();
    builder.max_buf_size(MAX_BUFFER_BYTES);
    builder.handshake(TokioIo::new(stream)).await.map_err(io::Error::other)
}

impl std::fmt::Debug for Outbound {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Outbound").field("allowed", &self.allowed).finish_non_exhaustive()
    }
}

#[cfg(test)]
mod tests {
    use std::net::TcpListener;

    use tokio::net::TcpSocket;

    use super::*;

    /// Listens on loopback, to which every name resolves.
    fn listener() -> TcpListener {
        let listener = TcpListener::bind("127.0.0.1:0").unwrap();
        listener.set_nonblocking(true).unwrap();
        listener
    }

    fn outbound(allowed: &[&str]) -> Outbound {
        let resolve: Resolve = |_, port| Box::pin(async move { Ok(vec![([127, 0, 0, 1], port).into()]) });
        let allowed = allowed.iter().map(|text| text.parse().unwrap()).collect();
        Outbound { resolve, ..Outbound::new(allowed) }
    }

    #[tokio::test]
    async fn an_inner_address_sees_no_connection() {
        let listener = listener();
        let url = format!("https://app.example.com:{}/", listener.local_addr().unwrap().port());
        for (allowed, by) in [
            (&[][..], NamedBy::Administrator),
            (&["other.example.com", "10.0.0.0/8"], NamedBy::Administrator),
            (&["app.example.com", "127.0.0.0/8"], NamedBy::Stranger),
        ] {
            let refused = outbound(allowed).get(AccountId::DEFAULT, &url, by, 1).await;
            assert!(matches!(refused, Err(NotFetched::NotPublic { .. })), "{refused:?}");
        }
        assert_eq!(listener.accept().unwrap_err().kind(), io::ErrorKind::WouldBlock);
    }

    #[tokio::test]
    async fn what_an_operator_allows_is_asked() {
        for allowed in ["app.example.com", "127.0.0.1"] {
            let listener = listener();
            let url = format!("https://app.example.com:{}/", listener.local_addr().unwrap().port());
            let outbound = outbound(&[allowed]);
            let asking = outbound.get(AccountId::DEFAULT, &url, NamedBy::Administrator, 1);
            let closing = tokio::task::spawn_blocking(move || {
                listener.set_nonblocking(false).unwrap();
                drop(listener.accept().unwrap());
            });
            let (answer, seen) = tokio::join!(asking, closing);
            assert!(matches!(answer, Err(NotFetched::Failed(_))) && seen.is_ok(), "{answer:?}");
        }
    }

    #[tokio::test]
    async fn a_logout_token_travels_without_tls_only_to_a_listed_host() {
        let listener = listener();
        let url = format!("http://wiki.internal:{}/", listener.local_addr().unwrap().port());
        let refused = outbound(&["other.internal"])
            .post_logout_form(AccountId::DEFAULT, &url, String::new())
            .await
            .unwrap_err();
        assert!(refused.to_string().contains("outbound_allow"), "{refused}");
        assert_eq!(listener.accept().unwrap_err().kind(), io::ErrorKind::WouldBlock);

        let outbound = outbound(&["wiki.internal"]);
        let reading = tokio::task::spawn_blocking(move || {
            listener.set_nonblocking(false).unwrap();
            let mut method = [0; 4];
            io::Read::read_exact(&mut listener.accept().unwrap().0, &mut method).unwrap();
            method
        });
        let (_, method) =
            tokio::join!(outbound.post_logout_form(AccountId::DEFAULT, &url, String::new()), reading);
        assert_eq!(&method.unwrap(), b"POST");
    }

    /// An example is an IPv6 address in a network that supports only IPv4.
    #[tokio::test]
    async fn an_address_that_does_not_answer_leaves_time_for_the_next() {
        let socket = TcpSocket::new_v4().unwrap();
        socket.bind(([127, 0, 0, 1], 0).into()).unwrap();
        // No task accepts its connections, so its queue is soon full.
        let silent = socket.listen(1).unwrap();
        let (first, mut waiting) = (silent.local_addr().unwrap(), Vec::new());
        while let Ok(stream) = timeout(Duration::from_millis(500), TcpStream::connect(first)).await {
            waiting.push(stream.unwrap());
        }
        let other = listener();
        let second = other.local_addr().unwrap();
        let stream = timeout(WITHIN, reach("app.example.com", &[first, second])).await.unwrap();
        assert_eq!(stream.unwrap().peer_addr().unwrap(), second);
    }

    #[tokio::test]
    async fn only_https_is_asked() {
        for url in [
            "http://a.example/",
            "http://127.0.0.1/",
            "https://u@a.example/",
            "/x",
            "",
            "file:///etc/passwd",
            "https://",
        ] {
            let refused =
                outbound(&["127.0.0.1"]).get(AccountId::DEFAULT, url, NamedBy::Administrator, 1).await;
            assert!(matches!(refused, Err(NotFetched::BadUrl(_))), "{url}: {refused:?}");
        }
    }
}
