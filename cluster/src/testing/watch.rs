//! Checks invariants in every run, at any time.
//!
//! Of Raft: a leader's log holds every entry committed under earlier leaders, by term and then by node; at a committed
//! index all logs hold the same entry, byte for byte; the applied index and the revision of a node never decrease while
//! it runs. (The simulated disk itself checks that votes never go back, not even at a crash.)
//! Of Conclave: equal digests at equal revisions; the time of the log is never ahead of the clocks of a majority.
//!
//! The order in which leaders appear is no invariant. In openraft, a voter may grant its vote in one term to a node and then to one
//! with a higher id. If the first grant is delayed, the lower id becomes a leader last, and finds no quorum for its entries.
//!
//! The checks read the views and the disks of all nodes from outside, every few milliseconds of a run.

use std::collections::{BTreeMap, BTreeSet};

use openraft::ServerState;
use openraft::async_runtime::watch::WatchReceiver;

use super::disk::SimDisk;
use crate::clock::LogTime;
use crate::handle::Cluster;
use crate::identity::NodeId;
use crate::log::LogEntry;

/// All observations of a run's nodes so far.
#[derive(Default)]
pub(crate) struct Watch {
    /// The digest at each revision that any node has shown.
    digests: BTreeMap<u64, u128>,
    /// The leaders that were seen, each with its term.
    leaders: BTreeSet<(u64, NodeId)>,
    /// Entries that any node has applied.
    committed: BTreeMap<u64, LogEntry>,
    nodes: BTreeMap<NodeId, Shown>,
}

/// What one run of a node has shown.
#[derive(Clone, Copy, Default)]
struct Shown {
    index: Option<u64>,
    revision: u64,
}

impl Watch {
    /// Forgets a node's observations, because it starts again from its disks.
    pub(crate) fn forget(&mut self, node: NodeId) {
        self.nodes.remove(&node);
    }

    /// Checks a node. `now` is the time of a correct clock.
    pub(crate) fn look(&mut self, node: &Cluster, log: &SimDisk, now: LogTime) -> Result<(), String> {
        let id = node.identity().node;
        if node.view().at().0 > now.0 + SURE_MS {
            let ahead_s = (node.view().at().0 - now.0) / 1_000;
            return Err(format!("the time of the log is {ahead_s} s ahead on node {id}"));
        }
        if let Some(reason) = log.broken() {
            return Err(format!("node {id}: {reason}"));
        }
        let view = node.view();
        let now = Shown { index: view.applied().map(|applied| applied.index), revision: view.revision() };
        let before = self.shows(id, now)?;
        if now.index != before.index || before.index.is_none() {
            let known = *self.digests.entry(now.revision).or_insert(view.digest());
            if known != view.digest() {
                return Err(format!("node {id} differs at revision {}", now.revision));
            }
            self.entries(id, before.index, now.index, log)?;
        }
        self.leader(id, node, log)
    }

    /// Records the present observation of a node, and returns the previous one.
    fn shows(&mut self, id: NodeId, now: Shown) -> Result<Shown, String> {
        let before = self.nodes.insert(id, now).unwrap_or_default();
        if now.index < before.index || now.revision < before.revision {
            return Err(format!("node {id} went back from revision {} to {}", before.revision, now.revision));
        }
        Ok(before)
    }

    /// Checks the entries that the node has applied since the last call.
    fn entries(
        &mut self,
        id: NodeId,
        before: Option<u64>,
        now: Option<u64>,
        log: &SimDisk,
    ) -> Result<(), String> {
        let Some(last) = now else { return Ok(()) };
        for index in before.map_or(0, |before| before + 1)..=last {
            // Some came in a snapshot, or have been purged.
            let Some(entry) = log.entry(index) else { continue };
            let known = self.committed.entry(index).or_insert_with(|| entry.clone());
            if *known != entry {
                let (one, other) = (known.position, entry.position);
                return Err(format!("node {id} applied {other}, and at that index {one} was committed"));
            }
        }
        Ok(())
    }

    fn leader(&mut self, id: NodeId, node: &Cluster, log: &SimDisk) -> Result<(), String> {
        let (term, leads) = {
            let metrics = node.core().raft.metrics();
            let metrics = metrics.borrow_watched();
            (metrics.current_term, metrics.state == ServerState::Leader)
        };
        if !leads || !self.leaders.insert((term, id)) {
            return Ok(());
        }
        let mut committed = self.committed.values().rev();
        let is_earlier = |entry: &&LogEntry| (entry.position.term, entry.position.node) < (term, id.0);
        let Some(entry) = committed.find(is_earlier) else { return Ok(()) };
        let index = entry.position.index;
        let is_purged = log.purged().is_some_and(|purged| purged.index >= index);
        if is_purged || log.entry(index).as_ref() == Some(entry) {
            return Ok(());
        }
        Err(format!("node {id} leads in term {term} without {}, which was committed", entry.position))
    }
}

/// Members know each other's clocks only to this precision, because reports take time to arrive.
pub(crate) const SURE_MS: u64 = 1_000;

/// Tests the checks that none of the known bugs triggers.
#[cfg(test)]
mod tests {
    use super::*;

    const A: NodeId = NodeId(1);
    const B: NodeId = NodeId(2);

    #[test]
    fn a_node_that_goes_back_while_it_runs_is_seen() {
        let at = |index, revision| Shown { index: Some(index), revision };
        let mut watch = Watch::default();
        watch.shows(A, at(7, 3)).unwrap();
        watch.shows(A, at(8, 3)).unwrap();
        assert!(watch.shows(A, at(7, 3)).is_err(), "an earlier entry");
        watch.shows(B, at(8, 3)).unwrap();
        assert!(watch.shows(B, at(9, 2)).is_err(), "an earlier revision");
        watch.forget(A);
        watch.shows(A, at(1, 1)).unwrap();
    }
}
