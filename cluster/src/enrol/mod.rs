//! Enrolment: lets a machine that is no member, and has no certificate yet, send a request to members.
//!
//! ```text
//! TCP, then TLS 1.3 with ALPN "conclave-enrol/1", on the port that peers use
//!   server: its certificate, and that of the authority
//!   client: no certificate, or a candidate's
//! client: length u32, request         once, 64 KiB at most
//! server: kind u8, length u32, answer or text   once; then the connection ends
//! ```
//!
//! The layer above defines requests and answers ([`EnrolHandler`]); this module only transfers bytes.
//!
//! # Why
//!
//! - **The same port**, so that a join token needs one address and a firewall one rule. But it is a protocol of its
//!   own, and not that of the peers with weaker checks: peers always use mutual TLS, and an enrolment is one request
//!   and one answer, without state.
//! - **The client authenticates the server by the fingerprint of its authority**, from a join token that was sent
//!   another way. It sends nothing before that check, so a server at a wrong address learns no secret.
//! - **A candidate** holds the authority itself (nodes that are set up together share it as a secret file), and proves
//!   that with a certificate that it has issued. So this certificate has a name that no node has.
//! - **A successor** is a member of a restored or recovered cluster, which has a new authority, while its candidates
//!   still hold the earlier one. The member holds that too, and presents a certificate of it to clients that ask for the
//!   name `successor` (SNI). Nodes of the earlier cluster have certificates of the same authority, but none with that
//!   name or a candidate's: so they can be neither side of this connection. Peers never accept the earlier authority.
//! - **A wrong clock prevents no enrolment**, and an old key of a node, found in a backup perhaps, is of no use to an
//!   attacker. Candidates send no secret, so the dates of certificates do not matter to them. A join token is a secret:
//!   there the node must present a certificate that is valid at a time which the token makes likely ([`ask_by`]). In
//!   both cases the answer counts only with a new certificate that the authority has signed ([`Trust::check`]).
//! - **Limits of its own**: unknown clients may reach the port, and must not use up what peers need.

mod ask;
mod error;
mod listener;
mod successor;
#[cfg(test)]
mod tests;

use std::io;
use std::sync::{Arc, PoisonError, RwLock};
use std::time::Duration;

use bytes::Bytes;
use futures_util::future::BoxFuture;
use tokio::io::{AsyncRead, AsyncReadExt, AsyncWrite, AsyncWriteExt};
use tokio::net::TcpStream;
use tokio::sync::Semaphore;
use tokio::time;
use tokio_rustls::rustls::ServerConfig;
use tokio_rustls::server::{StartHandshake, TlsStream};

pub use ask::{Trust, ask, ask_by};
pub use error::EnrolError;
pub use listener::Listener;

use crate::fence::Fence;
use crate::identity::ClusterId;
use crate::network::Enrolment;
use crate::pki::{self, Authority};
use successor::Successor;

/// Answers machines that want to become nodes.
pub trait EnrolHandler: Send + Sync + 'static {
    /// Answers a request from any client that reaches the port. With `is_candidate`, the client has proved that it
    /// holds the authority; otherwise the request itself must prove what the client is allowed to do.
    fn enrol(&self, is_candidate: bool, request: Bytes) -> BoxFuture<'static, Bytes>;
}

/// The longest request, and the longest answer, in bytes.
pub const MAX_BYTES: usize = 64 << 10;

/// Answers enrolment requests.
pub(crate) struct EnrolmentServer {
    /// Removed when the node stops, because it usually holds the node.
    handler: RwLock<Option<Arc<dyn EnrolHandler>>>,
    /// Set if the node also answers the candidates of an earlier authority.
    successor: RwLock<Option<Arc<Successor>>>,
    /// Limits the connections.
    connections: Semaphore,
    /// Limits the requests that are answered at once. The others are told to try again.
    places: Semaphore,
}

/// The first byte of an answer.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[repr(u8)]
enum Kind {
    /// The handler's answer follows.
    Answer = 0,
    /// There is no answer yet; the reason follows, as text.
    NotNow = 1,
    /// The request is refused; the reason follows, as text.
    Refused = 2,
}

impl Enrolment for EnrolmentServer {
    fn serve<'a>(
        &'a self,
        start: StartHandshake<TcpStream>,
        config: Arc<ServerConfig>,
        cluster: ClusterId,
        fence: Option<&'a Fence>,
    ) -> BoxFuture<'a, ()> {
        Box::pin(async move {
            // No growing cluster needs more connections. Further ones are closed without an answer.
            let Ok(_connection) = self.connections.try_acquire() else { return };
            let (config, cluster, fence, handler) = match self.find_successor(&start) {
                // The fence lists only certificates of this cluster.
                Some(successor) => {
                    let Successor { predecessor, config, handler } = &*successor;
                    (Arc::clone(config), *predecessor, None, Some(Arc::clone(handler)))
                }
                None => (config, cluster, fence, self.handler()),
            };

            let served = async {
                let Ok(_place) = self.places.try_acquire() else {
                    // The request is not read.
                    let mut stream = start.into_stream(config).await?;
                    let busy = "too many concurrent join requests";
                    return finish(&mut stream, Kind::NotNow, busy.as_bytes()).await;
                };
                let mut stream = start.into_stream(config).await?;
                let (kind, answer) = match candidacy(&stream, cluster, fence) {
                    Ok(is_candidate) => answer(&mut stream, handler, is_candidate).await?,
                    Err(reason) => (Kind::Refused, reason.into()),
                };
                finish(&mut stream, kind, &answer).await
            };
            match time::timeout(CONNECTION_TIMEOUT, served).await {
                Ok(Ok(())) => {}
                Ok(Err(error)) => tracing::debug!(%error, "a join request was aborted"),
                Err(_) => tracing::debug!("a join request timed out"),
            }
        })
    }
}

impl EnrolmentServer {
    pub(crate) fn new() -> Self {
        let (connections, places) = (Semaphore::new(MAX_CONNECTIONS), Semaphore::new(MAX_AT_ONCE));
        Self { handler: RwLock::default(), successor: RwLock::default(), connections, places }
    }

    pub(crate) fn set_handler(&self, handler: Option<Arc<dyn EnrolHandler>>) {
        *self.handler.write().unwrap_or_else(PoisonError::into_inner) = handler;
    }

    pub(crate) fn set_successor(
        &self,
        earlier: &Authority,
        handler: Arc<dyn EnrolHandler>,
    ) -> Result<(), EnrolError> {
        let successor = Successor::new(earlier, handler).map_err(EnrolError::Own)?;
        *self.successor.write().unwrap_or_else(PoisonError::into_inner) = Some(Arc::new(successor));
        Ok(())
    }

    /// Drops all handlers, which usually hold the node.
    pub(crate) fn close(&self) {
        self.set_handler(None);
        *self.successor.write().unwrap_or_else(PoisonError::into_inner) = None;
    }

    fn handler(&self) -> Option<Arc<dyn EnrolHandler>> {
        self.handler.read().unwrap_or_else(PoisonError::into_inner).clone()
    }

    fn find_successor(&self, start: &StartHandshake<TcpStream>) -> Option<Arc<Successor>> {
        let successor = self.successor.read().unwrap_or_else(PoisonError::into_inner).clone();
        successor.filter(|successor| successor.is_named_by(start))
    }
}

async fn answer(
    stream: &mut (impl AsyncRead + Unpin),
    handler: Option<Arc<dyn EnrolHandler>>,
    is_candidate: bool,
) -> io::Result<(Kind, Bytes)> {
    let Some(request) = read_bounded(stream).await? else {
        let text = format!("a request is limited to {MAX_BYTES} bytes");
        return Ok((Kind::Refused, text.into()));
    };
    Ok(match handler {
        Some(handler) => (Kind::Answer, handler.enrol(is_candidate, request).await),
        None => (Kind::NotNow, Bytes::from_static(b"this node is still starting")),
    })
}

/// Whether the client holds the authority, or why it is refused.
fn candidacy(
    stream: &TlsStream<TcpStream>,
    cluster: ClusterId,
    fence: Option<&Fence>,
) -> Result<bool, String> {
    let Some(certificate) = stream.get_ref().1.peer_certificates().and_then(<[_]>::first) else {
        return Ok(false);
    };
    if let Some(reason) = fence.and_then(|fence| fence.reason(None, pki::serial_of(certificate).as_deref())) {
        return Err(reason);
    }
    match pki::check_dns_name(certificate, cluster.candidate_name()) {
        Ok(()) => Ok(true),
        Err(_) => Err("the client certificate is not that of a joining node".to_owned()),
    }
}

/// Reads a message; `None` when it is too long.
pub(crate) async fn read_bounded(from: &mut (impl AsyncRead + Unpin)) -> io::Result<Option<Bytes>> {
    let length = from.read_u32().await? as usize;
    if length > MAX_BYTES {
        return Ok(None);
    }
    let mut bytes = vec![0; length];
    from.read_exact(&mut bytes).await?;
    Ok(Some(bytes.into()))
}

async fn finish(stream: &mut TlsStream<TcpStream>, kind: Kind, answer: &[u8]) -> io::Result<()> {
    stream.write_u8(kind as u8).await?;
    write_bounded(stream, answer).await?;
    stream.shutdown().await?;
    // Reads until the client closes the connection: if a socket is closed with unread bytes, TCP may discard the answer.
    let mut rest = [0; 1024];
    while stream.read(&mut rest).await.is_ok_and(|count| count > 0) {}
    Ok(())
}

pub(crate) async fn write_bounded(to: &mut (impl AsyncWrite + Unpin), bytes: &[u8]) -> io::Result<()> {
    let length = u32::try_from(bytes.len()).map_err(io::Error::other)?;
    to.write_u32(length).await?;
    to.write_all(bytes).await?;
    to.flush().await
}

/// Connections at the same time. Each is short.
const MAX_CONNECTIONS: usize = 32;
/// Requests that are answered at the same time.
const MAX_AT_ONCE: usize = 8;
/// For a whole connection: TLS handshake, request, and answer.
const CONNECTION_TIMEOUT: Duration = Duration::from_secs(10);
