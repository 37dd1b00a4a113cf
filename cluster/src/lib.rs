//! Replicates a deterministic state machine over a few nodes, without knowing users, roles or tenants.
//!
//! A [`Machine`] decides commands. This crate gives them one order (Raft), stores acknowledged ones on the disks of a
//! majority, shows the same rows on every node, and offers linearizable reads on any of them. No other crate uses
//! openraft, raft-log and sled.
//!
//! This crate must not know HTTP, accounts, passwords or tokens.
//!
//! # The parts
//!
//! [`Cluster`] is the handle. Below it: `core` (proposals, requests to peers), `barrier` and `read_index` (linearizable reads), [`call`]
//! (calls between nodes), `leasing` (local reads under leases), [`membership`], `liveness` (heartbeats, elections, sick nodes), [`status`].
//! `node` connects them to a transport (`network`), a log device
//! (`log`), a [`state::Store`], files beside it ([`blobs`]) and a [`Clock`]; `start` does so for a real [`folder`].
//! [`seal`] encrypts what they write to the disk. Nodes authenticate each other by certificates ([`pki`]): a node
//! receives one when it joins ([`enrol`]), may replace it while it runs (`certificates`), and is refused once it is
//! removed (`fence`). A leader whose disk is nearly full refuses most commands (`disk_space`). `timekeeper` keeps the time
//! that entries are stamped with (`time`). `raft` implements the interfaces of openraft. `testing` runs whole nodes on
//! simulated parts. `archive` writes and reads backups, and `offline` creates a data directory from a backup or from the
//! last surviving node.
//!
//! # A counter
//!
//! ```no_run
//! # use std::sync::Arc;
//! # use std::time::Duration;
//! # use bytes::Bytes;
//! # use conclave_cluster::state::Transaction;
//! # use conclave_cluster::{Cluster, Config, KeyWrapper, LogTime, Machine};
//! # use conclave_cluster::{Proposal, RequestId, SystemClock, Verdict};
//! struct Counter;
//!
//! impl Machine for Counter {
//!     fn apply(&self, _: LogTime, _: u64, rows: &mut Transaction<'_>, command: &[u8]) -> Verdict {
//!         let now = rows.get(b"count").map_or(0, |row| row.value()[0]);
//!         rows.put(b"count", &[now + command[0]]);
//!         Verdict { reply: Bytes::from(vec![now + command[0]]), keep: true, is_idempotent: false }
//!     }
//!
//!     fn group<'k>(&self, _: &'k [u8]) -> Option<&'k [u8]> {
//!         None
//!     }
//! }
//!
//! # async fn count(keys: Arc<dyn KeyWrapper>) -> Result<(), Box<dyn std::error::Error>> {
//! let config = Config::new("data", "127.0.0.1:7000".parse()?, "http://127.0.0.1:8080", keys);
//! let cluster = Cluster::start(config, Arc::new(Counter), Arc::new(SystemClock)).await?;
//! let soon = tokio::time::Instant::now() + Duration::from_secs(5);
//! let add = Proposal { request: RequestId([1; 16]), fingerprint: 2, command: Bytes::from_static(&[2]) };
//! cluster.propose(vec![add], soon).await?;
//! let view = cluster.read_barrier(soon).await?;
//! let count = view.get(b"count");
//! # Ok(())
//! # }
//! ```

#![warn(clippy::missing_errors_doc, clippy::must_use_candidate)]

// Unit tests and integration tests share files, which refer to this crate by its name.
#[cfg(test)]
extern crate self as conclave_cluster;

pub mod archive;
mod barrier;
pub mod blobs;
pub mod call;
mod certificates;
mod conditions;
pub mod config;
mod core;
mod disk_space;
mod disk_waits;
pub mod enrol;
pub mod error;
mod fence;
mod files;
pub mod folder;
#[cfg(any(test, feature = "fuzzing"))]
#[doc(hidden)]
pub mod fuzzing;
mod gossip;
mod handle;
mod handover_state;
pub mod identity;
mod leases;
mod leasing;
mod liveness;
mod log;
mod log_growth;
pub mod machine;
pub mod membership;
mod network;
mod node;
pub mod offline;
mod peers;
pub mod pki;
mod raft;
mod read_index;
mod reports;
pub mod seal;
mod start;
mod start_error;
pub mod state;
pub mod status;
#[cfg(any(test, feature = "testing"))]
pub mod testing;
mod time;
mod timekeeper;
mod timeouts;
pub mod usage;
mod wire;
mod zones;

pub use blobs::Blobs;
pub use call::CallHandler;
pub use certificates::{CertificateStatus, InstallError};
pub use conclave_base::clock::{self, Clock, LogTime, SystemClock};
pub use conditions::{Condition, Conditions, Unready};
pub use config::{Config, Placement, Timing};
pub use enrol::{EnrolError, EnrolHandler};
pub use error::{Fatal, Unavailable};
pub use fence::{Known, Refused, Roster};
pub use folder::{DataFolder, FolderError};
pub use handle::Cluster;
pub use identity::{ClusterId, Identity, Member, NodeId};
pub use leases::{LeaseChange, LeaseHolder, LeaseRoster, LeaseStatus};
pub use log::disk::LogError;
pub use machine::{Applied, Machine, NewerLevel, Proposal, RequestId, Verdict};
pub use membership::{ChangeError, MembershipChange, ResultingMembership};
pub use seal::KeyWrapper;
pub use start_error::StartError;
pub use state::{ApplyTimes, View};
pub use status::{MemberStatus, Role, Status};
pub use timekeeper::ClockStatus;
pub use usage::{DiskUsage, LogSyncs};
pub use wire::RunId;
pub use zones::{ZonedMember, Zones};
