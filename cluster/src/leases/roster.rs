//! The nodes that hold read leases, as the rows record them.

use std::collections::BTreeMap;
use std::time::Duration;

use serde::{Deserialize, Serialize};

use crate::identity::NodeId;

/// The setting of read leases, and their holders.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct LeaseRoster {
    /// The length of the lease of a node that enters now; `None` while leases are off.
    pub length_ms: Option<u32>,
    /// The nodes that commands wait for.
    pub holders: BTreeMap<NodeId, LeaseHolder>,
}

/// A node on the roster.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct LeaseHolder {
    /// The length with which it entered.
    pub length_ms: u32,
    /// The revision from which it must not read locally. It may not know that yet, so commands still wait for it.
    pub left_in: Option<u64>,
}

/// A change of the roster, which the leader proposes.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum LeaseChange {
    /// Adds a node, if leases are on and it is not on the roster.
    Enter(NodeId),
    /// Ends the local reads of a holder.
    Leave(NodeId),
    /// Removes a holder, if it left in this revision. The revision must have settled.
    Drop { node: NodeId, left_in: u64 },
}

impl LeaseRoster {
    /// Changes the setting, which makes every holder leave. Returns whether it was another one.
    pub fn set_length(&mut self, length_ms: Option<u32>, revision: u64) -> bool {
        if self.length_ms == length_ms {
            return false;
        }

        self.length_ms = length_ms;
        for holder in self.holders.values_mut() {
            holder.leave(revision);
        }
        true
    }

    /// Returns whether anything has changed.
    pub fn apply(&mut self, change: LeaseChange, revision: u64) -> bool {
        match change {
            LeaseChange::Enter(node) => match self.length_ms {
                Some(length_ms) if !self.holders.contains_key(&node) => {
                    self.holders.insert(node, LeaseHolder { length_ms, left_in: None });
                    true
                }
                Some(_) | None => false,
            },
            LeaseChange::Leave(node) => {
                self.holders.get_mut(&node).is_some_and(|holder| holder.leave(revision))
            }
            LeaseChange::Drop { node, left_in } => {
                let has_left = self.holders.get(&node).is_some_and(|holder| holder.left_in == Some(left_in));
                has_left && self.holders.remove(&node).is_some()
            }
        }
    }

    pub(crate) fn length(&self) -> Option<Duration> {
        self.length_ms.map(|length_ms| Duration::from_millis(u64::from(length_ms)))
    }

    /// The time between two renewals; `None` once leases are off and all holders are dropped.
    pub(crate) fn find_pace(&self) -> Option<Duration> {
        let lengths = self.holders.values().copied().map(LeaseHolder::length);
        Some(lengths.chain(self.length()).min()? / 4)
    }

    /// The length of a node's lease, if it may read locally.
    pub(crate) fn find_length(&self, node: NodeId) -> Option<Duration> {
        self.holders.get(&node).copied().filter(|holder| holder.left_in.is_none()).map(LeaseHolder::length)
    }
}

impl LeaseHolder {
    pub(crate) fn length(self) -> Duration {
        Duration::from_millis(u64::from(self.length_ms))
    }

    /// After this time on another node's clock, a lease has ended on the holder's clock.
    pub(crate) fn longest_wait(self) -> Duration {
        self.length() * 11 / 10
    }

    fn leave(&mut self, revision: u64) -> bool {
        let was_holding = self.left_in.is_none();
        self.left_in.get_or_insert(revision);
        was_holding
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const NODE: NodeId = NodeId(1);

    #[test]
    fn a_holder_keeps_its_length_until_it_is_dropped() {
        let mut roster = LeaseRoster::default();
        assert!(!roster.apply(LeaseChange::Enter(NODE), 1));
        assert!(roster.set_length(Some(900), 2));
        assert!(roster.apply(LeaseChange::Enter(NODE), 3));
        assert!(!roster.set_length(Some(900), 4));
        assert_eq!(roster.find_length(NODE), Some(Duration::from_millis(900)));

        assert!(roster.set_length(Some(200), 5));
        assert!(!roster.apply(LeaseChange::Enter(NODE), 6));
        assert!(!roster.apply(LeaseChange::Leave(NODE), 7));
        assert!(!roster.apply(LeaseChange::Drop { node: NODE, left_in: 7 }, 8));
        assert_eq!(roster.holders.get(&NODE), Some(&LeaseHolder { length_ms: 900, left_in: Some(5) }));
        assert_eq!(roster.find_length(NODE), None);

        assert!(roster.apply(LeaseChange::Drop { node: NODE, left_in: 5 }, 9));
        assert!(roster.apply(LeaseChange::Enter(NODE), 10));
        assert!(!roster.apply(LeaseChange::Drop { node: NODE, left_in: 5 }, 11));
        assert_eq!(roster.find_length(NODE), Some(Duration::from_millis(200)));
    }
}
