//! The settings of a node.

use std::net::SocketAddr;
use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;

use serde::{Deserialize, Serialize};

use crate::pki::Authority;
use crate::seal::KeyWrapper;
use crate::state::Limits;

/// The settings of one node. Those marked *same* must be equal on all nodes of a cluster.
#[derive(Clone, Debug)]
pub struct Config {
    /// The data folder; created when it is absent.
    pub data: PathBuf,
    /// Where the node listens for its peers. Port 0 takes any free one.
    pub listen: SocketAddr,
    /// How peers reach it, as `host:port`. `None` is the address it listens on.
    pub peer_addr: Option<String>,
    /// The base URL of its HTTP API, shown to peers, and to clients that look for the leader.
    pub api_url: String,
    /// Peers to ask for admission, as `host:port`. Empty: the first start founds a cluster.
    pub join: Vec<String>,
    /// Where members may be found, as `host:port`: tried when members do not answer at their known addresses. A name
    /// may resolve to several members, or to this node.
    pub names: Vec<String>,
    /// Heartbeats and elections; *same*.
    pub timing: Timing,
    /// Its zone and its priority as a leader.
    pub placement: Placement,
    /// Entries between two snapshots of a small state. Otherwise the length of the log decides, see `state/schedule.rs`.
    pub snapshot_every: u64,
    /// Entries kept in the log though a snapshot has them, for followers that are a little late.
    pub log_kept: u64,
    /// The memory for [`crate::Cluster::journal`]. With 0, it keeps no changes.
    pub journal_bytes: usize,
    /// How much history and how many requests are remembered; *same*.
    pub limits: Limits,
    /// Whether a node that joins is made a voter as soon as it has caught up. Otherwise it stays a learner until
    /// the layer above promotes it ([`crate::Cluster::promote`]); *same*.
    pub promotes: bool,
    /// How long the first certificate of a node that founds a cluster is valid.
    pub certificate_validity: Duration,
    /// Wraps the keys that seal everything on the disk. A node cannot run without it.
    pub keys: Arc<dyn KeyWrapper>,
}

/// The shortest intervals of heartbeats and elections, in milliseconds. With the defaults, a failed leader is replaced in
/// about half a second. A node raises its timeouts by itself when voters are far away.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Timing {
    /// Between two heartbeats of the leader.
    pub heartbeat_ms: u64,
    /// How long a follower waits after `election_max_ms` before it starts an election, at least.
    pub election_min_ms: u64,
    /// How long a follower stays loyal to a silent leader.
    pub election_max_ms: u64,
}

/// Where a node is, and how much it should lead.
///
/// Sent between nodes: no field can be added.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Placement {
    /// A label for the nodes that may fail together.
    pub zone: Option<String>,
    /// A leader hands over to a healthy voter with a higher priority. With 0, it does so as soon as it can.
    pub leader_priority: u8,
}

impl Placement {
    /// The priority of a node that sets none.
    pub const DEFAULT_PRIORITY: u8 = 50;
}

impl Default for Placement {
    fn default() -> Self {
        Self { zone: None, leader_priority: Self::DEFAULT_PRIORITY }
    }
}

impl Config {
    /// The settings of a node in `data` that listens on `listen`, with all others at their defaults.
    #[must_use]
    pub fn new(
        data: impl Into<PathBuf>,
        listen: SocketAddr,
        api_url: impl Into<String>,
        keys: Arc<dyn KeyWrapper>,
    ) -> Self {
        Self {
            data: data.into(),
            listen,
            peer_addr: None,
            api_url: api_url.into(),
            join: Vec::new(),
            names: Vec::new(),
            timing: Timing::default(),
            placement: Placement::default(),
            snapshot_every: 10_000,
            log_kept: 1_000,
            journal_bytes: 0,
            limits: Limits::default(),
            promotes: true,
            certificate_validity: Authority::NODE_VALIDITY,
            keys,
        }
    }
}

impl Default for Timing {
    fn default() -> Self {
        Self { heartbeat_ms: 50, election_min_ms: 150, election_max_ms: 300 }
    }
}
