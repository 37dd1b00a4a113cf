//! One outgoing connection: matches answers to requests, and notices when it is dead.

use std::collections::BTreeMap;
use std::io;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use bytes::Bytes;
use tokio::io::{AsyncWriteExt, BufReader, BufWriter, ReadHalf, WriteHalf};
use tokio::net::TcpStream;
use tokio::sync::oneshot;
use tokio::task::JoinHandle;
use tokio::time;
use tokio_rustls::client::TlsStream;

use super::frame::{Frame, read_frame_noting, write_frame};
use super::silence::{self, Progress};
use super::tls::{Ends, Tls};
use super::{Channel, TransportError};
use crate::identity::NodeId;

pub(super) type Answer = Result<Bytes, TransportError>;

/// A connection that the peer has accepted.
pub(super) struct Connected {
    pub(super) stream: TlsStream<TcpStream>,
    /// The TLS settings that it was made with.
    pub(super) ends: Arc<Ends>,
    pub(super) node: NodeId,
    /// Serial number of the peer's certificate.
    pub(super) serial: Option<String>,
    /// How long TCP took to connect.
    pub(super) round_trip: Duration,
}

/// Why a connection ended.
pub(super) enum End {
    Lost(&'static str),
    Silent,
    Refused(String),
    /// A connection with a newer certificate replaces it.
    Replaced,
}

impl End {
    /// What the waiting requests are told; `None` if they still get their answers.
    pub(super) fn reason(&self) -> Option<&str> {
        match self {
            Self::Lost(reason) => Some(reason),
            Self::Silent => Some("the peer does not respond"),
            Self::Refused(reason) => Some(reason),
            Self::Replaced => None,
        }
    }
}

/// A connection that is in use, or was replaced and waits for answers.
pub(super) struct Connection {
    addr: String,
    pub(super) node: NodeId,
    pub(super) serial: Option<String>,
    /// Kept open, so that the peer does not see the connection end.
    pub(super) sender: Sender,
    pub(super) watch: Watch,
}

impl Connection {
    pub(super) fn new(addr: String, channel: Channel, connected: Connected, false_alarms: u32) -> Self {
        let Connected { stream, ends, node, serial, round_trip } = connected;
        let (read, write) = tokio::io::split(stream);
        let pending = Arc::new(Pending::default());
        let watch = Watch {
            reading: tokio::spawn(read_answers(read, Arc::clone(&pending))),
            pending: Arc::clone(&pending),
            patience: silence::find_patience(round_trip, false_alarms),
            has_deadlines: channel == Channel::Call,
        };
        let sender = Sender { write: BufWriter::new(write), ends, pending };
        Self { addr, node, serial, sender, watch }
    }

    /// Waits until the last answer has arrived, or cannot arrive any more.
    pub(super) async fn finish(mut self, tls: Tls) {
        let pending = Arc::clone(&self.sender.pending);
        let answered = async {
            while !pending.replies().is_empty() {
                time::sleep(silence::TICK).await;
            }
        };
        let end = tokio::select! {
            biased;
            reason = tls.fence.until_refused(Some(self.node), self.serial.clone()) => End::Refused(reason),
            end = self.watch.until_dead() => end,
            () = answered => return,
        };
        pending.fail(&self.addr, end.reason().unwrap_or_default());
    }
}

/// The writing half of a connection.
pub(super) struct Sender {
    write: BufWriter<WriteHalf<TlsStream<TcpStream>>>,
    /// The TLS settings that the connection was made with.
    pub(super) ends: Arc<Ends>,
    pub(super) pending: Arc<Pending>,
}

impl Sender {
    pub(super) async fn send(&mut self, frame: &Frame, is_last: bool) -> io::Result<()> {
        write_frame(&mut self.write, frame).await?;
        if is_last { self.write.flush().await } else { Ok(()) }
    }
}

/// Watches the reading half of a connection.
pub(super) struct Watch {
    reading: JoinHandle<()>,
    pending: Arc<Pending>,
    pub(super) patience: Duration,
    /// Whether the callers have deadlines of their own. A request that fails has an unknown outcome, so silence then ends
    /// the connection only once a caller has given up.
    has_deadlines: bool,
}

impl Watch {
    pub(super) async fn until_dead(&mut self) -> End {
        let mut ticks = silence::start_ticks();
        let mut silent_for = Duration::ZERO;
        loop {
            tokio::select! {
                biased;
                _ = &mut self.reading => return End::Lost("the peer closed the connection"),
                _ = ticks.tick() => {}
            }

            let replies = self.pending.replies();
            let is_silent = !self.pending.progress.take() && !replies.is_empty();
            silent_for = if is_silent { silent_for + silence::TICK } else { Duration::ZERO };
            if silent_for >= self.patience
                && (!self.has_deadlines || replies.values().any(oneshot::Sender::is_closed))
            {
                return End::Silent;
            }
        }
    }
}

impl Drop for Watch {
    fn drop(&mut self) {
        self.reading.abort();
    }
}

async fn read_answers(read: ReadHalf<TlsStream<TcpStream>>, pending: Arc<Pending>) {
    let mut read = BufReader::new(read);
    while let Ok(frame) = read_frame_noting(&mut read, || pending.progress.note()).await {
        if let Some(reply) = pending.replies().remove(&frame.id) {
            // Its caller may have given up.
            drop(reply.send(Ok(frame.body)));
        }
    }
}

/// Requests that wait for their answers.
#[derive(Default)]
pub(super) struct Pending {
    replies: Mutex<BTreeMap<u64, oneshot::Sender<Answer>>>,
    progress: Progress,
}

impl Pending {
    pub(super) fn add(&self, id: u64, reply: oneshot::Sender<Answer>) {
        self.replies().insert(id, reply);
    }

    pub(super) fn fail(&self, addr: &str, reason: &str) {
        let replies = std::mem::take(&mut *self.replies());
        for reply in replies.into_values() {
            let (addr, reason) = (addr.to_owned(), reason.to_owned());
            drop(reply.send(Err(TransportError::NoAnswer { addr, reason })));
        }
    }

    fn replies(&self) -> MutexGuard<'_, BTreeMap<u64, oneshot::Sender<Answer>>> {
        self.replies.lock().unwrap_or_else(PoisonError::into_inner)
    }
}
