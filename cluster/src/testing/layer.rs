//! The settings of a simulated world, and the layer above its nodes.

use std::sync::Arc;

use super::bug::Bug;
use super::distance::Distance;
use crate::clock::Clock;
use crate::handle::Cluster;
use crate::identity::NodeId;
use crate::machine::Machine;
use crate::state::Limits;

/// The size of a world, and the settings of its nodes.
#[derive(Clone, Debug)]
pub struct Setup {
    /// Nodes that found the cluster: 1 and on.
    pub founders: u64,
    /// More nodes, which have never run and may join later.
    pub spares: u64,
    /// How far apart they are.
    pub distance: Distance,
    /// The leader priorities of nodes 1 and on; the others have the default.
    pub leader_priorities: Vec<u8>,
    /// Whether a leader makes voters of nodes that join; see [`crate::Config::promotes`].
    pub promotes: bool,
    /// Entries between two snapshots. Few, so that every run has snapshots.
    pub snapshot_every: u64,
    /// Entries kept in the log though a snapshot has them.
    pub log_kept: u64,
    /// How much history and how many requests are remembered.
    pub limits: Limits,
    /// Whether the nemesis may stop all nodes for years, so that everything with a shorter validity expires.
    pub stops_for_years: bool,
    /// The bug in its disks and restarts. The layer and its clients add the other bugs.
    pub bug: Bug,
}

impl Setup {
    /// A cluster of this size, without spares. Requests are remembered for a day, as in a real cluster: clocks jump
    /// by an hour, and if requests were forgotten earlier, a retry after a jump would be a new request.
    pub fn of(founders: u64) -> Self {
        Self {
            founders,
            spares: 0,
            distance: Distance::RACK,
            leader_priorities: Vec::new(),
            promotes: true,
            snapshot_every: 60,
            log_kept: 20,
            limits: Limits { history_ms: 5_000, requests_ms: 24 * 3_600_000, ..Limits::default() },
            stops_for_years: false,
            bug: Bug::None,
        }
    }
}

/// The layer above the nodes of a world: their machines, and all that is built on each run of a node.
pub trait Layer: Send + Sync + 'static {
    /// Makes the machine of a node that is about to start from its disks. `clock` is that node's own; a correct
    /// machine does not use it.
    fn machine(&self, node: NodeId, clock: Arc<dyn Clock>) -> Arc<dyn Machine>;

    /// Called when a node runs: sets its call handler, and builds all that needs the node. [`Layer::crashed`] must
    /// drop what this keeps of the node.
    fn started(&self, cluster: &Cluster, clock: Arc<dyn Clock>);

    /// Called when a node has crashed. Its [`Cluster`] has no network and no disks any more.
    fn crashed(&self, _node: NodeId) {}
}
