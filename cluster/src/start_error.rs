//! Why a node cannot start.

use crate::clock::LogTime;
use crate::folder::FolderError;
use crate::identity::NodeId;
use crate::log::disk::LogError;
use crate::machine::NewerLevel;
use crate::pki::date;
use crate::seal::DataKeyError;

/// Why a node cannot start.
#[derive(Debug, thiserror::Error)]
pub enum StartError {
    /// The data folder cannot be used.
    #[error(transparent)]
    Folder(#[from] FolderError),
    /// The data keys cannot be used. Nothing was changed.
    #[error(transparent)]
    Key(#[from] DataKeyError),
    /// The log cannot be opened.
    #[error(transparent)]
    Log(#[from] LogError),
    /// The state database cannot be used.
    #[error("the state in the data directory: {0}")]
    State(String),
    /// The data is of a level that this program does not know. Nothing was changed.
    #[error(transparent)]
    Newer(#[from] NewerLevel),
    /// Settings that contradict each other.
    #[error("configuration: {0}")]
    Config(String),
    /// The node cannot listen on its address.
    #[error("cannot listen on {address}: {source}")]
    Listen {
        /// The address.
        address: std::net::SocketAddr,
        /// Why.
        source: std::io::Error,
    },
    /// Certificates that TLS does not accept.
    #[error("certificates: {0}")]
    Tls(String),
    /// Raft refused to start, or stopped.
    #[error("raft: {0}")]
    Raft(String),
    /// The folder has lost its log or state, which may have held votes and acknowledged entries of this node.
    #[error(
        "node {node} has lost its Raft log or state, and must not rejoin with the same ID: remove it from the \
         cluster and join as a new node, with an empty data directory"
    )]
    Lost {
        /// The node.
        node: NodeId,
    },
    /// Another process runs as this node. Nothing was changed.
    #[error(
        "another process runs as node {node}, at {peer_addr}{}: this data directory is a copy, or it was moved \
         while the node still runs there. Running both would lose acknowledged writes. Stop that process to \
         continue here, or empty this directory and join as a new node",
        since.map_or_else(String::new, |since| format!(" since {}", date(since)))
    )]
    Twice {
        /// The node.
        node: NodeId,
        /// The address of that process.
        peer_addr: String,
        /// When it started, if it reports that.
        since: Option<LogTime>,
    },
    /// The cluster refused to add the node.
    #[error("the cluster rejected this node: {0}")]
    Refused(String),
    /// No peer has added the node to the cluster in time.
    #[error("could not join: {0}")]
    NotJoined(String),
}
