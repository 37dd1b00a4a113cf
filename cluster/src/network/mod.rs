//! Sends requests to other nodes and returns their answers. This module must not know the content of requests.
//!
//! # Why
//!
//! The transport is a trait because it has two implementations: TCP with mutual TLS ([`tls`], [`client`],
//! [`server`]), and the simulated network, which delays and loses messages. Both carry the same bytes.
//!
//! Each [`Channel`] has a connection of its own: behind a megabyte of log entries, a heartbeat would be late, and
//! a late heartbeat causes an election.
//!
//! A connection is dead when it is silent, not when it is slow: while a node receives a request or works on one, it
//! sends a notice four times a second (`silence`).

use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use futures_util::future::BoxFuture;
use serde::{Deserialize, Serialize};
use tokio::net::TcpStream;
use tokio_rustls::rustls::ServerConfig;
use tokio_rustls::server::StartHandshake;

use crate::fence::Fence;
use crate::identity::{ClusterId, NodeId};

pub(crate) mod client;
mod connection;
pub(crate) mod frame;
pub(crate) mod handshake_slots;
pub(crate) mod server;
mod silence;
mod socket;
#[cfg(test)]
mod tests;
pub(crate) mod tls;
#[cfg(test)]
mod unauthenticated_tests;
mod verifier;
#[cfg(test)]
mod verifier_tests;

/// What a connection is for.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub(crate) enum Channel {
    /// Entries of the log.
    Log,
    /// Heartbeats, pings, votes, hand-over.
    Beat,
    /// Snapshots, and other long transfers.
    Snapshot,
    /// All other requests, also those of the layers above.
    Call,
}

/// The node to ask, and its address.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Peer {
    /// `None` when any member will do.
    pub(crate) node: Option<NodeId>,
    /// Host and port.
    pub(crate) addr: String,
}

/// Why there is no answer.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub(crate) enum TransportError {
    /// The request was certainly not sent.
    #[error("cannot reach {addr}: {reason}")]
    NotSent { addr: String, reason: String },
    /// It was sent, or may have been, and no answer came.
    #[error("no response from {addr}: {reason}")]
    NoAnswer { addr: String, reason: String },
    /// No answer within the time given.
    #[error("no response from {addr} within {within:?}")]
    TimedOut { addr: String, within: Duration },
}

/// Answers machines that want to become nodes: they use the port of the peers.
pub(crate) trait Enrolment: Send + Sync + 'static {
    /// Serves one connection until it ends.
    fn serve<'a>(
        &'a self,
        start: StartHandshake<TcpStream>,
        config: Arc<ServerConfig>,
        cluster: ClusterId,
        fence: Option<&'a Fence>,
    ) -> BoxFuture<'a, ()>;
}

/// Carries requests to other nodes.
pub(crate) trait Transport: Send + Sync + 'static {
    /// Sends a request and waits for its answer, for `within` at most. On any channel but [`Channel::Call`], it fails
    /// earlier if the connection is silent. Requests of one channel usually arrive in the order of their first polls.
    fn call(
        &self,
        to: Peer,
        channel: Channel,
        request: Bytes,
        within: Duration,
    ) -> BoxFuture<'static, Result<Bytes, TransportError>>;

    /// All addresses that `name`, a host and port, resolves to now; the name itself when it cannot be resolved.
    fn resolve(&self, name: String) -> BoxFuture<'static, Vec<String>>;

    /// Stops listening and drops all connections.
    fn close(&self);
}

/// Answers requests of other nodes. Any bytes get an answer, and cause no panic.
pub(crate) trait Service: Send + Sync + 'static {
    /// `from` is the node that the peer's certificate has proved.
    fn answer(&self, from: NodeId, channel: Channel, request: Bytes) -> BoxFuture<'static, Bytes>;
}

/// The timeout of a request that should wait as long as its connection is alive. It only frees a leader from a member
/// that has hung for good.
pub(crate) const UNTIL_SILENT: Duration = Duration::from_mins(10);
/// The longest frame, in bytes: an entry of the largest size, with room around it.
pub(crate) const MAX_FRAME_BYTES: usize = 8 << 20;
