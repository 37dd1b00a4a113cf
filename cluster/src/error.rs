//! Errors of the cluster: temporary ones, and the one after which this process must exit.

use serde::{Deserialize, Serialize};

use crate::identity::NodeId;

/// A temporary error. A retry, at this or another node, may succeed.
///
/// Sent between nodes: new variants are added at the end only.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error, Serialize, Deserialize)]
pub enum Unavailable {
    /// There is no leader at the moment. Nothing was done.
    #[error("no leader at the moment")]
    NoLeader,
    /// This node does not lead. Nothing was done.
    #[error("this node is not the leader")]
    NotLeader {
        /// The leader, as far as this node knows.
        leader: Option<NodeId>,
    },
    /// The deadline passed.
    #[error("{}", if *outcome_unknown { "timed out; the outcome is unknown" } else { "timed out" })]
    Timeout {
        /// Whether the request may have been carried out, or may still be. A retry with the same request id is safe.
        outcome_unknown: bool,
    },
    /// Too many requests are in progress, or the disk is nearly full. Nothing was done.
    #[error("overloaded")]
    Overloaded,
    /// This node is stopping. Nothing was done.
    #[error("this node is stopping")]
    Stopping,
    /// The node could not be reached. Whether the request was carried out is unknown.
    #[error("the node cannot be reached")]
    Unreachable,
    /// A command is longer than [`crate::Proposal::MAX_COMMAND_BYTES`], or a call than [`crate::call::MAX_BYTES`]. A
    /// retry fails too.
    #[error("the command is too long")]
    TooLong,
}

impl Unavailable {
    /// Whether the request may have been carried out, or may still be.
    #[must_use]
    pub fn is_outcome_unknown(self) -> bool {
        match self {
            Self::Timeout { outcome_unknown } => outcome_unknown,
            Self::Unreachable => true,
            Self::NoLeader | Self::NotLeader { .. } | Self::Overloaded | Self::Stopping | Self::TooLong => {
                false
            }
        }
    }
}

/// This process cannot continue as a node: it must exit, with a status that is not zero.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("fatal: {reason}")]
pub struct Fatal {
    /// What happened.
    pub reason: String,
}
