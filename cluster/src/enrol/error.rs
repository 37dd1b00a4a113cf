//! Errors of an enrolment, in words for the user who typed the command.

use std::io;
use std::net::SocketAddr;

use crate::clock::LogTime;
use crate::pki::date;

/// Why there is no answer. Nothing was changed, except perhaps with [`EnrolError::Lost`] and
/// [`EnrolError::TimedOut`]: then the request may have been carried out.
#[derive(Debug, thiserror::Error)]
pub enum EnrolError {
    /// The address cannot be looked up.
    #[error("cannot resolve {address} ({reason}): check the spelling and DNS")]
    Unresolved {
        /// The address as it was given.
        address: String,
        /// The error of the operating system.
        reason: String,
    },
    /// No connection.
    #[error(
        "cannot connect to {address} ({reason}): check that the node is running, that this is its peer address, \
         and that no firewall blocks it"
    )]
    Unreachable {
        /// The address as it was given.
        address: String,
        /// The error of the operating system.
        reason: String,
    },
    /// Another kind of server answers at the address.
    #[error(
        "{address} is not the peer port of a Conclave node of this release ({reason}): use the peer port, not the \
         HTTP port"
    )]
    NotPeerPort {
        /// The address as it was given.
        address: String,
        /// What is wrong with the answer.
        reason: String,
    },
    /// The node belongs to another cluster.
    #[error(
        "{address} belongs to {}: its CA is not the expected one. Create a new join token in the intended \
         cluster, and check the address",
        cluster.as_ref().map_or_else(|| "another cluster".to_owned(), |cluster| format!("cluster {cluster}"))
    )]
    OtherCluster {
        /// The address as it was given.
        address: String,
        /// The cluster that its authority names, if any. Not verified.
        cluster: Option<crate::identity::ClusterId>,
    },
    /// The node's certificate is valid at none of the times that this machine knows.
    #[error(
        "the certificate of {address} is valid from {} to {}, but not at {}: create a new join token, which \
         carries the cluster's current time, and compare the clocks of both machines",
        date(*not_before),
        date(*not_after),
        times.iter().map(|time| date(*time)).collect::<Vec<_>>().join(" or ")
    )]
    Clock {
        /// The address as it was given.
        address: String,
        /// Start of the certificate's validity.
        not_before: LogTime,
        /// End of the certificate's validity.
        not_after: LogTime,
        /// The time on this machine, and others that it was given.
        times: Vec<LogTime>,
    },
    /// This machine's certificate is not valid at the time of the node.
    #[error(
        "{address} reports that this machine's certificate is not valid now; the local time is {}: check the \
         clocks of both machines",
        date(*now)
    )]
    OtherClock {
        /// The address as it was given.
        address: String,
        /// The time on this machine.
        now: LogTime,
    },
    /// The node refuses the request.
    #[error("{address} rejected the request: {reason}")]
    Refused {
        /// The address as it was given.
        address: String,
        /// Why.
        reason: String,
    },
    /// The node cannot answer the request yet.
    #[error("{address} is not ready yet: {reason}. Try again in a moment")]
    NotNow {
        /// The address as it was given.
        address: String,
        /// Why.
        reason: String,
    },
    /// The connection ended before the answer was there.
    #[error(
        "{address} closed the connection without a response ({reason}): try again, and check that it is the peer \
         address of a node"
    )]
    Lost {
        /// The address as it was given.
        address: String,
        /// The error of the operating system.
        reason: String,
    },
    /// No answer in time.
    #[error(
        "{address} did not respond within {} s: check that it is the peer address of a running node",
        within.as_secs_f32()
    )]
    TimedOut {
        /// The address as it was given.
        address: String,
        /// How long this machine has waited.
        within: std::time::Duration,
    },
    /// The request is longer than [`super::MAX_BYTES`].
    #[error("the request is too long")]
    TooLong,
    /// TLS could not be set up on this machine.
    #[error("cannot prepare the connection: {0}")]
    Own(String),
    /// The port could not be opened.
    #[error("cannot listen on {address}: {source}")]
    Listen {
        /// The address.
        address: SocketAddr,
        /// Why.
        source: io::Error,
    },
}

impl EnrolError {
    /// Whether a retry, at this or another node, may succeed without a change by the user.
    #[must_use]
    pub fn is_passing(&self) -> bool {
        match self {
            Self::Unresolved { .. }
            | Self::Unreachable { .. }
            // A member renews such a certificate by itself.
            | Self::Clock { .. }
            | Self::NotNow { .. }
            | Self::Lost { .. }
            | Self::TimedOut { .. } => true,
            Self::NotPeerPort { .. }
            | Self::OtherCluster { .. }
            | Self::OtherClock { .. }
            | Self::Refused { .. }
            | Self::TooLong
            | Self::Own(_)
            | Self::Listen { .. } => false,
        }
    }
}
