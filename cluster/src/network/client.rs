//! Manages connections to other nodes: opens them when first needed, keeps them, and replaces them when they break
//! or are silent.
//!
//! When this node gets a new certificate, each connection is replaced: waiting requests get their answers on
//! the old one, which is then closed, and new requests use the new one.

use std::collections::BTreeMap;
use std::io;
use std::sync::{Mutex, PoisonError};
use std::time::Duration;

use bytes::Bytes;
use futures_util::future::BoxFuture;
use tokio::net::TcpStream;
use tokio::sync::{mpsc, oneshot};
use tokio::task::JoinSet;
use tokio::time::{self, Instant};

use super::connection::{Answer, Connected, Connection, End, Sender};
use super::frame::{Frame, Hello, Welcome, read_greeting, write_greeting};
use super::tls::Tls;
use super::{Channel, Peer, TransportError, silence, socket};
use crate::identity::NodeId;
use crate::pki;

/// Connections to peers, by peer and channel.
pub(crate) struct Client {
    tls: Tls,
    links: Mutex<BTreeMap<(Peer, Channel), mpsc::Sender<Job>>>,
}

struct Job {
    request: Bytes,
    reply: oneshot::Sender<Answer>,
}

impl Client {
    pub(crate) fn new(tls: Tls) -> Self {
        Self { tls, links: Mutex::default() }
    }

    pub(crate) fn call(
        &self,
        to: Peer,
        channel: Channel,
        request: Bytes,
        within: Duration,
    ) -> BoxFuture<'static, Answer> {
        let addr = to.addr.clone();
        let link = self.link(to, channel);
        Box::pin(async move {
            let (reply, answer) = oneshot::channel();
            let sending = link.try_send(Job { request, reply });
            if let Err(error) = sending {
                let reason = match error {
                    mpsc::error::TrySendError::Full(_) => "too many requests are queued for this peer",
                    mpsc::error::TrySendError::Closed(_) => "this node is stopping",
                };
                return Err(TransportError::NotSent { addr, reason: reason.to_owned() });
            }
            match time::timeout(within, answer).await {
                Ok(Ok(answer)) => answer,
                Ok(Err(_)) => Err(TransportError::NoAnswer { addr, reason: "connection dropped".to_owned() }),
                Err(_) => Err(TransportError::TimedOut { addr, within }),
            }
        })
    }

    /// Drops all connections. Calls made later fail.
    pub(crate) fn close(&self) {
        self.links.lock().unwrap_or_else(PoisonError::into_inner).clear();
    }

    fn link(&self, to: Peer, channel: Channel) -> mpsc::Sender<Job> {
        let mut links = self.links.lock().unwrap_or_else(PoisonError::into_inner);
        // When a node has moved, its old link is removed; the link's task ends when the sender is dropped.
        if to.node.is_some() {
            links
                .retain(|(peer, other), _| *other != channel || peer.node != to.node || peer.addr == to.addr);
        }
        let link = links.entry((to.clone(), channel)).or_insert_with(|| {
            let (jobs, queue) = mpsc::channel(MAX_WAITING);
            tokio::spawn(Link { tls: self.tls.clone(), peer: to, channel }.run(queue));
            jobs
        });
        link.clone()
    }
}

/// The connection to one peer for one channel. Its task runs as long as the link is in the map.
struct Link {
    tls: Tls,
    peer: Peer,
    channel: Channel,
}

impl Link {
    async fn run(self, mut jobs: mpsc::Receiver<Job>) {
        // Replaced connections that still wait for answers. They end with this task.
        let mut retired = JoinSet::new();
        let mut connect_timeout = FIRST_CONNECT;
        let mut false_alarms = 0;

        while let Some(first) = jobs.recv().await {
            while retired.try_join_next().is_some() {}
            if first.reply.is_closed() {
                continue;
            }

            let connected = match self.connect(connect_timeout).await {
                Ok(connected) => connected,
                Err(error) => {
                    self.refuse(first, &mut jobs, &error.to_string());
                    (connect_timeout, false_alarms) = (LATER_CONNECT, 0);
                    continue;
                }
            };

            let connected_at = Instant::now();
            let mut connection =
                Connection::new(self.peer.addr.clone(), self.channel, connected, false_alarms);
            match self.serve(&mut connection, first, &mut jobs).await {
                End::Replaced => drop(retired.spawn(connection.finish(self.tls.clone()))),
                End::Silent if connected_at.elapsed() < connection.watch.patience + PROVEN => {
                    false_alarms += 1;
                }
                End::Silent | End::Lost(_) | End::Refused(_) => false_alarms = 0,
            }
        }
    }

    fn refuse(&self, first: Job, jobs: &mut mpsc::Receiver<Job>, reason: &str) {
        tracing::debug!(peer = ?self.peer, channel = ?self.channel, reason, "cannot connect");
        self.give_back(first, reason);
        while let Ok(job) = jobs.try_recv() {
            self.give_back(job, reason);
        }
    }

    /// Reports that a request was not sent, so that it may be sent again.
    fn give_back(&self, job: Job, reason: &str) {
        let (addr, reason) = (self.peer.addr.clone(), reason.to_owned());
        drop(job.reply.send(Err(TransportError::NotSent { addr, reason })));
    }

    /// Connects; TCP gets `within` for that.
    async fn connect(&self, within: Duration) -> io::Result<Connected> {
        let timed_out = |_| io::Error::new(io::ErrorKind::TimedOut, "connection timed out");
        self.check_fence(self.peer.node, None)?;

        let begun = Instant::now();
        let stream =
            time::timeout(within, TcpStream::connect(&self.peer.addr)).await.map_err(timed_out)??;
        // Any longer, and a packet was lost, or a name server was slow.
        let round_trip = begun.elapsed().min(LONGEST_ROUND_TRIP);
        socket::set(&stream)?;

        let greeting = self.greet(stream, round_trip);
        time::timeout(silence::find_patience(round_trip, 0), greeting).await.map_err(timed_out)?
    }

    fn check_fence(&self, node: Option<NodeId>, serial: Option<&str>) -> io::Result<()> {
        self.tls.fence.reason(node, serial).map_or(Ok(()), |reason| Err(io::Error::other(reason)))
    }

    async fn greet(&self, stream: TcpStream, round_trip: Duration) -> io::Result<Connected> {
        let name = self.tls.name_of(self.peer.node).map_err(io::Error::other)?;
        let ends = self.tls.ends();
        let mut stream = ends.connector.connect(name, stream).await?;
        let certificates = stream.get_ref().1.peer_certificates();
        let serial = certificates.and_then(<[_]>::first).and_then(pki::serial_of);
        self.check_fence(self.peer.node, serial.as_deref())?;
        let identity = self.tls.identity;
        let hello = Hello {
            cluster: identity.cluster,
            from: identity.node,
            to: self.peer.node,
            channel: self.channel,
        };
        write_greeting(&mut stream, &hello).await?;
        match read_greeting(&mut stream).await? {
            Welcome::Accepted { node } if self.peer.node.is_none_or(|wanted| wanted == node) => {
                self.check_fence(Some(node), None)?;
                Ok(Connected { stream, ends, node, serial, round_trip })
            }
            Welcome::Accepted { node } => {
                Err(io::Error::other(format!("the address now belongs to node {node}")))
            }
            Welcome::Refused { reason } => Err(io::Error::other(format!("refused: {reason}"))),
            // The answer of one peer is enough: the peer is a member, and knows the refusal from the replicated state.
            Welcome::Fenced { reason } => {
                // The node may have replaced its certificate during the handshake, just before the old one was revoked.
                if ends.facts.serial == self.tls.ends().facts.serial {
                    self.tls.fence.told(&reason);
                }
                Err(io::Error::other(format!("rejected permanently: {reason}")))
            }
        }
    }

    /// Serves requests until the connection ends or is replaced, or the link is dropped.
    async fn serve(&self, connection: &mut Connection, first: Job, jobs: &mut mpsc::Receiver<Job>) -> End {
        let Connection { node, serial, sender, watch, .. } = connection;
        let mut next = Some(first);
        let end = tokio::select! {
            biased;
            reason = self.tls.fence.until_refused(Some(*node), serial.clone()) => End::Refused(reason),
            end = watch.until_dead() => end,
            end = self.exchange(sender, &mut next, jobs) => end,
        };

        if let Some(reason) = end.reason() {
            tracing::debug!(peer = ?self.peer, channel = ?self.channel, reason, "connection lost");
            sender.pending.fail(&self.peer.addr, reason);
            if let Some(job) = next {
                self.give_back(job, reason);
            }
        }
        end
    }

    /// Sends the queued requests. `next` holds a request that was taken from the queue and not sent yet.
    async fn exchange(
        &self,
        sender: &mut Sender,
        next: &mut Option<Job>,
        jobs: &mut mpsc::Receiver<Job>,
    ) -> End {
        let mut id = 0;
        loop {
            let Some(job) = next.take() else {
                // Checked only here, where all requests that were taken have been sent.
                if !self.tls.is_current(&sender.ends) {
                    return End::Replaced;
                }
                match time::timeout(silence::TICK, jobs.recv()).await {
                    Ok(Some(job)) => *next = Some(job),
                    Ok(None) => return End::Lost("this node is stopping"),
                    Err(_) => {}
                }
                continue;
            };

            id += 1;
            let frame = Frame { id, body: job.request };
            sender.pending.add(id, job.reply);
            // After a change of the certificate, the other requests wait for the new connection.
            if self.tls.is_current(&sender.ends) {
                *next = jobs.try_recv().ok();
            }
            if sender.send(&frame, next.is_none()).await.is_err() {
                return End::Lost("connection lost");
            }
        }
    }
}

/// Short, because a node that starts waits this long for members that are off.
const FIRST_CONNECT: Duration = Duration::from_secs(1);
/// Allows for a lost packet and a slow name server.
const LATER_CONNECT: Duration = Duration::from_secs(3);
const LONGEST_ROUND_TRIP: Duration = Duration::from_millis(500);
/// A connection that has worked this long was not too impatient.
const PROVEN: Duration = Duration::from_mins(1);
const MAX_WAITING: usize = 4096;
