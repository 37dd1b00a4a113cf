//! Accepts connections from other nodes. Answers no request before both sides have presented their certificates.
//!
//! Machines that want to become nodes use the same port. They say so in their first message (ALPN), and from
//! there on they are served separately, with other TLS settings and another protocol: see [`crate::enrol`].

use std::io;
use std::net::SocketAddr;
use std::sync::{Arc, Mutex, PoisonError};
use std::time::Duration;

use bytes::Bytes;
use futures_util::FutureExt;
use futures_util::future::{self, BoxFuture};
use tokio::io::{AsyncWriteExt, BufReader, BufWriter, WriteHalf};
use tokio::net::{TcpListener, TcpStream};
use tokio::sync::{Semaphore, mpsc};
use tokio::task::{JoinHandle, JoinSet, unconstrained};
use tokio::time;
use tokio_rustls::LazyConfigAcceptor;
use tokio_rustls::rustls::server::Acceptor;
use tokio_rustls::server::{StartHandshake, TlsStream};

use super::client::Client;
use super::frame::{Frame, Hello, Welcome, read_frame_noting, read_greeting, write_frame, write_greeting};
use super::handshake_slots::{HandshakeSlot, HandshakeSlots};
use super::silence::{self, Progress};
use super::tls::{ENROLMENT, Tls};
use super::{Channel, Enrolment, Peer, Service, Transport, TransportError, socket};
use crate::identity::NodeId;
use crate::pki;

/// TCP with mutual TLS, for outgoing and incoming connections.
pub(crate) struct TlsTransport {
    client: Client,
    accepting: Mutex<Option<JoinHandle<()>>>,
}

impl TlsTransport {
    /// Can send requests at once; answers requests from [`TlsTransport::listen`] on.
    pub(crate) fn new(tls: Tls) -> Self {
        Self { client: Client::new(tls), accepting: Mutex::new(None) }
    }

    /// Accepts connections on `listener`: `service` answers peers, and `enrolment` machines that want to become nodes.
    pub(crate) fn listen(
        &self,
        listener: TcpListener,
        tls: Tls,
        service: Arc<dyn Service>,
        enrolment: Arc<dyn Enrolment>,
    ) {
        let task = tokio::spawn(accept(listener, tls, service, enrolment));
        *self.accepting.lock().unwrap_or_else(PoisonError::into_inner) = Some(task);
    }
}

impl Transport for TlsTransport {
    fn call(
        &self,
        to: Peer,
        channel: Channel,
        request: Bytes,
        within: Duration,
    ) -> BoxFuture<'static, Result<Bytes, TransportError>> {
        self.client.call(to, channel, request, within)
    }

    fn resolve(&self, name: String) -> BoxFuture<'static, Vec<String>> {
        Box::pin(async move {
            let found = tokio::net::lookup_host(&name).await;
            let found = found.map(|found| found.map(|address| address.to_string()).collect());
            found.unwrap_or_else(|_| vec![name])
        })
    }

    fn close(&self) {
        if let Some(task) = self.accepting.lock().unwrap_or_else(PoisonError::into_inner).take() {
            task.abort();
        }
        self.client.close();
    }
}

impl Drop for TlsTransport {
    fn drop(&mut self) {
        self.close();
    }
}

async fn accept(listener: TcpListener, tls: Tls, service: Arc<dyn Service>, enrolment: Arc<dyn Enrolment>) {
    // Dropped when this task is aborted, which ends all connections.
    let mut connections = JoinSet::new();
    let slots = HandshakeSlots::new(MAX_UNKNOWN);
    let places = Arc::new(Semaphore::new(MAX_CONNECTIONS));
    loop {
        let (stream, from) = accepted(&listener).await;
        while connections.try_join_next().is_some() {}
        let (slot, places) = (slots.take(from.ip()), Arc::clone(&places));
        let (tls, service, enrolment) = (tls.clone(), Arc::clone(&service), Arc::clone(&enrolment));
        connections.spawn(connection(stream, slot, places, tls, service, enrolment));
    }
}

/// The next connection, and where it comes from.
pub(crate) async fn accepted(listener: &TcpListener) -> (TcpStream, SocketAddr) {
    loop {
        match listener.accept().await {
            Ok(connection) => return connection,
            Err(error) => {
                tracing::warn!(%error, "cannot accept a peer connection");
                // Probably there are no file descriptors left: the pause prevents a busy loop.
                time::sleep(PAUSE).await;
            }
        }
    }
}

async fn connection(
    stream: TcpStream,
    mut slot: HandshakeSlot,
    places: Arc<Semaphore>,
    tls: Tls,
    service: Arc<dyn Service>,
    enrolment: Arc<dyn Enrolment>,
) {
    let greeting = async {
        let start = begin(stream).await?;
        if is_enrolment(&start) { Ok(Greeted::Enrolment(start)) } else { greet(start, &tls).await }
    };
    let greeted = tokio::select! {
        biased;
        greeted = time::timeout(GREETING, greeting) => greeted,
        () = slot.evicted() => {
            tracing::debug!("too many unauthenticated connections: closed the oldest");
            return;
        }
    };
    // The greeting has ended, and the slot is free again.
    drop(slot);
    match greeted {
        Ok(Ok(Greeted::Peer(peer))) => {
            if let Ok(_place) = places.try_acquire_owned() {
                serve(peer, service, tls).await;
            } else {
                tracing::warn!(node = %peer.from, "rejected a peer connection: too many connections");
            }
        }
        Ok(Ok(Greeted::Enrolment(start))) => {
            let config = Arc::clone(&tls.ends().enrolment);
            enrolment.serve(start, config, tls.identity.cluster, Some(&tls.fence)).await;
        }
        Ok(Ok(Greeted::Fenced(reason))) => {
            if tls.fence.is_news(&reason) {
                tracing::warn!(reason, "rejected a peer connection permanently");
            }
        }
        Ok(Err(error)) => tracing::warn!(%error, "rejected a peer connection"),
        Err(_) => tracing::warn!("rejected a peer connection: the handshake timed out"),
    }
}

/// Reads the TLS `ClientHello`.
pub(crate) async fn begin(stream: TcpStream) -> io::Result<StartHandshake<TcpStream>> {
    socket::set(&stream)?;
    LazyConfigAcceptor::new(Acceptor::default(), stream).await
}

pub(crate) fn is_enrolment(start: &StartHandshake<TcpStream>) -> bool {
    start.client_hello().alpn().is_some_and(|mut protocols| protocols.any(|name| name == ENROLMENT))
}

/// The kind of a client that has connected.
enum Greeted {
    Peer(PeerStream),
    Enrolment(StartHandshake<TcpStream>),
    /// A node that is refused for ever, and has received the reason.
    Fenced(String),
}

struct PeerStream {
    stream: TlsStream<TcpStream>,
    from: NodeId,
    channel: Channel,
    /// Serial number of its certificate.
    serial: Option<String>,
}

async fn greet(start: StartHandshake<TcpStream>, tls: &Tls) -> io::Result<Greeted> {
    let mut stream = start.into_stream(Arc::clone(&tls.ends().server)).await?;
    let hello: Hello = read_greeting(&mut stream).await?;
    let own = tls.identity;
    let certificates = stream.get_ref().1.peer_certificates();
    let serial = certificates.and_then(<[_]>::first).and_then(pki::serial_of);
    let checked = tls.check_client(certificates, hello.from);
    let answer = if hello.cluster != own.cluster {
        Welcome::Refused { reason: format!("this is cluster {}, not {}", own.cluster, hello.cluster) }
    } else if hello.to.is_some_and(|to| to != own.node) {
        Welcome::Refused { reason: format!("this is node {}", own.node) }
    } else if checked.is_err() {
        Welcome::Refused { reason: format!("the certificate is not for node {}", hello.from) }
    } else if let Some(reason) = tls.fence.reason(Some(hello.from), serial.as_deref()) {
        Welcome::Fenced { reason }
    } else {
        Welcome::Accepted { node: own.node }
    };
    write_greeting(&mut stream, &answer).await?;
    match answer {
        Welcome::Accepted { .. } => {
            let Hello { from, channel, .. } = hello;
            Ok(Greeted::Peer(PeerStream { stream, from, channel, serial }))
        }
        Welcome::Fenced { reason } => {
            stream.shutdown().await?;
            Ok(Greeted::Fenced(reason))
        }
        Welcome::Refused { reason } => {
            stream.shutdown().await?;
            Err(io::Error::other(reason))
        }
    }
}

async fn serve(peer: PeerStream, service: Arc<dyn Service>, tls: Tls) {
    let PeerStream { stream, from, channel, serial } = peer;
    let refused = tls.fence.until_refused(Some(from), serial);
    tokio::select! {
        biased;
        reason = refused => {
            if tls.fence.is_news(&reason) {
                tracing::warn!(reason, "closing a peer's connections, and rejecting new ones");
            }
        }
        () = exchange(stream, from, channel, service) => {}
    }
}

async fn exchange(stream: TlsStream<TcpStream>, from: NodeId, channel: Channel, service: Arc<dyn Service>) {
    let (read, write) = tokio::io::split(stream);
    let (answers, queue) = mpsc::channel::<Frame>(MAX_AT_ONCE);
    let places = Arc::new(Semaphore::new(MAX_AT_ONCE));
    let progress = Arc::new(Progress::default());
    let mut tasks = JoinSet::new();
    let writing = write_answers(write, queue, Arc::clone(&places), Arc::clone(&progress));
    tasks.spawn(writing.map(drop));

    let mut read = BufReader::new(read);
    while let Ok(frame) = read_frame_noting(&mut read, || progress.note()).await {
        // While all places are taken, no request is read. This back-pressure makes the peer's own limits refuse requests.
        let Ok(place) = Arc::clone(&places).acquire_owned().await else { break };
        while tasks.try_join_next().is_some() {}

        let mut answering = service.answer(from, channel, frame.body);
        // Tasks begin in any order, but entries and parts of a snapshot must keep theirs.
        if matches!(channel, Channel::Log | Channel::Snapshot)
            && let Some(body) = unconstrained(&mut answering).now_or_never()
        {
            answering = Box::pin(future::ready(body));
        }

        let answers = answers.clone();
        tasks.spawn(async move {
            let body = answering.await;
            drop(answers.send(Frame { id: frame.id, body }).await);
            drop(place);
        });
    }
}

/// Writes the answers, and a notice at each tick at which a request is arriving or in progress and nothing was written.
async fn write_answers(
    write: WriteHalf<TlsStream<TcpStream>>,
    mut queue: mpsc::Receiver<Frame>,
    places: Arc<Semaphore>,
    progress: Arc<Progress>,
) -> io::Result<()> {
    let mut write = BufWriter::new(write);
    let mut ticks = silence::start_ticks();
    let mut has_answered = false;

    loop {
        tokio::select! {
            biased;
            frame = queue.recv() => {
                let Some(frame) = frame else { return Ok(()) };
                write_frame(&mut write, &frame).await?;
                while let Ok(frame) = queue.try_recv() {
                    write_frame(&mut write, &frame).await?;
                }
                has_answered = true;
            }
            _ = ticks.tick() => {
                let is_busy = progress.take() || places.available_permits() < MAX_AT_ONCE;
                if std::mem::take(&mut has_answered) || !is_busy {
                    continue;
                }
                write_frame(&mut write, &Frame::NOTICE).await?;
            }
        }
        write.flush().await?;
    }
}

/// Three nodes need eight; the rest is for connections of restarted nodes that have not ended yet.
const MAX_CONNECTIONS: usize = 256;
/// Connections whose client has not authenticated yet.
const MAX_UNKNOWN: usize = 256;
/// Requests in progress on one connection.
const MAX_AT_ONCE: usize = 1024;
/// Timeout for TLS and greeting together, which take two round trips.
const GREETING: Duration = Duration::from_secs(5);
const PAUSE: Duration = Duration::from_millis(100);
