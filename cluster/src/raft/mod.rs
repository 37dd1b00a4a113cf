//! Connects openraft to the storage, transport and runtime of this crate. Replication is pipelined, and an interrupted
//! snapshot transfer resumes.
//!
//! openraft's own types are neither stored nor sent: [`convert`] maps them to records that carry a version, because
//! openraft does not promise their layouts.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;
use std::sync::Arc;

use serde::{Deserialize, Serialize};

use crate::clock::LogTime;
use crate::config::{Config, Timing};
use crate::identity::Member;
use crate::machine::{Applied, Proposal};

pub(crate) mod addresses;
pub(crate) mod convert;
pub(crate) mod log_store;
pub(crate) mod machine_store;
pub(crate) mod network;
mod recent;
mod replication;
pub(crate) mod runtime;
pub(crate) mod service;
mod snapshot_sender;
pub(crate) mod transfers;

openraft::declare_raft_types!(
    /// The types that openraft is configured with.
    pub(crate) Types:
        D = EntryCommands,
        R = Answers,
        NodeId = u64,
        Node = Member,
        AsyncRuntime = runtime::Runtime,
);

pub(crate) type Raft = openraft::Raft<Types, machine_store::MachineStore>;
pub(crate) type LogId = openraft::type_config::alias::LogIdOf<Types>;
pub(crate) type Vote = openraft::type_config::alias::VoteOf<Types>;
pub(crate) type Entry = openraft::type_config::alias::EntryOf<Types>;
pub(crate) type Payload = openraft::type_config::alias::PayloadOf<Types>;
pub(crate) type Membership = openraft::Membership<u64, Member>;
pub(crate) type StoredMembership = openraft::type_config::alias::StoredMembershipOf<Types>;

/// The commands of a log entry, decided in this order at the leader's time.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct EntryCommands {
    pub(crate) at: LogTime,
    pub(crate) proposals: Vec<Proposal>,
}

impl fmt::Display for EntryCommands {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} commands", self.proposals.len())
    }
}

/// The results of the commands of an entry, in their order; empty for entries of Raft's own.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Answers(pub(crate) Vec<Applied>);

impl fmt::Display for Answers {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} answers", self.0.len())
    }
}

/// Makes a membership of voters (two sets during a change) and all nodes.
pub(crate) fn membership(
    voters: Vec<BTreeSet<u64>>,
    nodes: BTreeMap<u64, Member>,
) -> Result<Membership, openraft::errors::NodeNotFound<u64>> {
    Membership::new(voters, nodes)
}

/// openraft's settings for this configuration. Its timers are only a backstop: see [`crate::liveness`].
pub(crate) fn settings(config: &Config) -> Result<Arc<openraft::Config>, String> {
    let Timing { heartbeat_ms, election_min_ms, election_max_ms } = config.timing;
    if !(0 < heartbeat_ms && heartbeat_ms < election_min_ms && election_min_ms < election_max_ms) {
        return Err("the timers must rise from heartbeat to election_min to election_max".to_owned());
    }

    let settings = openraft::Config {
        cluster_name: "conclave".to_owned(),
        heartbeat_interval: heartbeat_ms.max(BACKSTOP.heartbeat_ms),
        election_timeout_min: election_min_ms.max(BACKSTOP.election_min_ms),
        election_timeout_max: election_max_ms.max(BACKSTOP.election_max_ms),
        enable_pre_vote: Some(true),
        // A restarted leader must win an election: its state may be older than what it served.
        enable_leader_restore: Some(false),
        // A follower whose disk has lost entries that it had reported as synced receives them again. Otherwise its
        // leader would never look that far back, and the follower would stay behind for ever.
        allow_log_reversion: Some(true),
        snapshot_policy: openraft::SnapshotPolicy::LogsSinceLast(config.snapshot_every),
        max_in_snapshot_log_to_keep: config.log_kept,
        purge_batch_size: PURGE_BATCH,
        // Higher than the distance between snapshots, or a snapshot would be outdated on arrival and be sent again.
        replication_lag_threshold: config.snapshot_every.saturating_mul(2),
        max_payload_entries: MAX_ENTRIES_PER_MESSAGE,
        backoff: Some("20ms 40ms ..500ms".to_owned()),
        ..openraft::Config::default()
    };
    settings.validate().map(Arc::new).map_err(|error| error.to_string())
}

/// The maximum is openraft's lease, which must outlast a heartbeat and two round trips. It is also the longest that a
/// leader stays idle after a failed transfer.
const BACKSTOP: Timing = Timing { heartbeat_ms: 500, election_min_ms: 1_000, election_max_ms: 3_000 };
/// The maximum bytes of commands in one entry. A message holds at least one entry, so with the frame around it this
/// stays below [`crate::network::MAX_FRAME_BYTES`].
pub(crate) const MAX_ENTRY_BYTES: usize = 4 << 20;
/// The maximum of one read of the log, in bytes of payload.
pub(crate) const MAX_READ_BYTES: usize = 2 << 20;
const MAX_ENTRIES_PER_MESSAGE: u64 = 512;
/// Entries are dropped from the log in steps of this many.
const PURGE_BATCH: u64 = 64;
