//! Decides which members are alive, and when to elect a leader. Its timers affect only availability: whatever they get
//! wrong, Raft stays safe.
//!
//! Every member pings all others (`pings`), and so knows their round trips and their vitals (`crate::peers`). The timeouts
//! follow the slowest voter (`crate::timeouts`). The leader sends `heartbeats`; a follower that misses them starts an
//! `election`. `monitor` finds this node's own [`Conditions`].
//!
//! # Why not openraft's timers
//!
//! They are fixed at the start, and one of them has two jobs: a leader accepts writes only while a quorum has confirmed
//! it within `election_timeout_max`, and followers wait that long before they vote. A value that suits 300 ms would
//! make every failover in a rack take seconds. So openraft gets long timers as a backstop, and a follower ends the
//! leader's lease itself. That is safe because no read relies on the lease.
//!
//! openraft also keeps one heartbeat in flight for each follower, so its heartbeats are a round trip apart. Ours do not
//! wait for responses, so the gaps between them do not grow with distance.

use std::collections::BTreeSet;
use std::sync::{MutexGuard, PoisonError};
use std::time::Duration;

use openraft::Instant as _;
use openraft::async_runtime::watch::WatchReceiver;

use crate::conditions::{Condition, Conditions, Unready};
use crate::core::Core;
use crate::identity::NodeId;
use crate::peers::Observed;
use crate::raft::StoredMembership;
use crate::timeouts::Timeouts;

pub(crate) mod election;
pub(crate) mod heartbeats;
pub(crate) mod monitor;
pub(crate) mod pings;

impl Core {
    /// The timeouts that suit the slowest voter.
    pub(crate) fn timeouts(&self) -> Timeouts {
        let membership = self.membership();
        let round_trips =
            membership.voter_ids().map(|voter| self.peers.read(NodeId(voter), Observed::round_trip));
        Timeouts::new(self.timing, round_trips.flatten().max().unwrap_or_default())
    }

    /// The timeouts that suit one member.
    pub(crate) fn timeouts_to(&self, node: NodeId) -> Timeouts {
        Timeouts::new(self.timing, self.peers.read(node, Observed::round_trip).unwrap_or_default())
    }

    pub(crate) fn has_distant_voter(&self) -> bool {
        self.membership().voter_ids().any(|voter| self.peers.is_distant(NodeId(voter)))
    }

    /// A trip to the leader, and two from there to the slowest voter, because a request may queue behind another. With
    /// read leases, one more to the slowest holder.
    pub(crate) fn find_network_delay(&self) -> Duration {
        let leader = self.leader().unwrap_or(self.node());
        let (to_leader, from_leader) = if leader == self.node() {
            (None, Some(self.peers.round_trips()))
        } else {
            self.peers.read(leader, |observed| {
                (observed.round_trip(), observed.vitals.as_ref().map(|vitals| vitals.round_trips.clone()))
            })
        };

        let membership = self.membership();
        let to_voters =
            membership.voter_ids().filter_map(|voter| from_leader.as_ref()?.get(&NodeId(voter)).copied());
        let holders = self.store.lease_roster().holders;
        let to_holders = holders.keys().filter_map(|holder| from_leader.as_ref()?.get(holder).copied());
        to_leader.unwrap_or_default()
            + to_voters.max().unwrap_or_default() * 2
            + to_holders.max().unwrap_or_default()
    }

    pub(crate) fn conditions(&self) -> Conditions {
        *self.lock_conditions()
    }

    /// What a member has last reported; nothing once it is silent.
    pub(crate) fn conditions_of(&self, node: NodeId) -> Conditions {
        if node == self.node() {
            return self.conditions();
        }
        if self.is_reachable(node) {
            self.peers.read(node, Observed::conditions)
        } else {
            Conditions::default()
        }
    }

    /// Whether another member responds to this node.
    pub(crate) fn is_reachable(&self, node: NodeId) -> bool {
        let timeout = self.timeouts_to(node).member();
        self.peers.read(node, |observed| observed.has_responded_within(timeout))
    }

    /// Whether this node follows a leader whose lease has not ended.
    fn hears_leader(&self) -> bool {
        let contact = self.raft.server_metrics().borrow_watched().last_leader_contact;
        contact.is_some_and(|at| at.elapsed() <= self.timeouts().lease())
    }

    /// Returns whether this is a change.
    pub(crate) fn set_condition(&self, condition: Condition, is_present: bool) -> bool {
        self.lock_conditions().set(condition, is_present)
    }

    pub(crate) fn has_lost_quorum(&self) -> bool {
        self.conditions().contains(Condition::QuorumLost)
    }

    /// Why clients should use another node, if they should.
    pub(crate) fn find_unreadiness(&self) -> Option<Unready> {
        let own = self.conditions();
        let timeout = self.timeouts().member();
        let reachable = self.other_members().into_iter().filter(|node| self.is_reachable(*node));
        let others: Vec<Conditions> = reachable.map(|node| self.conditions_of(node)).collect();

        let steps_aside = |condition: &Condition| match condition {
            Condition::DiskStalled | Condition::QuorumLost => true,
            // Nodes often share what reads their logs. If that hangs, they must not all step aside.
            Condition::LogOutputBlocked => others.iter().any(|other| other.is_empty()),
            Condition::DiskFull => false,
        };
        if let Some(condition) = own.iter().find(steps_aside) {
            return Some(Unready::Sick(condition));
        }

        // A stalled node still confirms reads, so those would succeed.
        let is_stalled = |conditions: Conditions| conditions.contains(Condition::DiskStalled);
        let can_sync = |observed: &Observed| {
            observed.has_responded_within(timeout) && !is_stalled(observed.conditions())
        };
        (others.into_iter().any(is_stalled) && !self.is_quorum_with(can_sync))
            .then_some(Unready::CannotCommit)
    }

    /// Whether this node and the voters that `counts` selects are a quorum.
    fn is_quorum_with(&self, counts: impl Fn(&Observed) -> bool) -> bool {
        is_quorum(&self.membership(), |voter| voter == self.node() || self.peers.read(voter, &counts))
    }

    fn lock_conditions(&self) -> MutexGuard<'_, Conditions> {
        self.conditions.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

/// Whether the voters that `counts` selects are a quorum. During a change of the voters, each of two sets needs its majority.
pub(crate) fn is_quorum(membership: &StoredMembership, counts: impl Fn(NodeId) -> bool) -> bool {
    let has_majority = |voters: &BTreeSet<u64>| {
        voters.iter().filter(|voter| counts(NodeId(**voter))).count() > voters.len() / 2
    };
    membership.get_joint_config().iter().all(has_majority)
}
