//! Keeps what this node has observed of the other members.

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use tokio::time::Instant;

use crate::conditions::Conditions;
use crate::config::Placement;
use crate::identity::NodeId;
use crate::log::VoteRecord;
use crate::wire::Vitals;

/// The observations of all other members.
#[derive(Default)]
pub(crate) struct Peers {
    observed: Mutex<BTreeMap<NodeId, Observed>>,
    is_isolated: AtomicBool,
}

/// The observations of one member.
#[derive(Clone, Debug, Default)]
pub(crate) struct Observed {
    /// Its last response to a ping or a heartbeat.
    pub(crate) responded_at: Option<Instant>,
    /// When it last accepted a heartbeat of this node, and for which term.
    acknowledged: Option<(VoteRecord, Instant)>,
    /// Whether a heartbeat has failed since then.
    has_missed_heartbeat: bool,
    /// When this node sent it the first heartbeat of a term.
    addressed: Option<(VoteRecord, Instant)>,
    /// When its rejection of entries or a snapshot was last logged.
    rejection_logged_at: Option<Instant>,
    /// Its last report; `None` for a release before 0.6.
    pub(crate) vitals: Option<Vitals>,
    round_trips: VecDeque<Duration>,
}

impl Observed {
    /// The median of the last pings.
    pub(crate) fn round_trip(&self) -> Option<Duration> {
        let mut sorted: Vec<Duration> = self.round_trips.iter().copied().collect();
        sorted.sort_unstable();
        sorted.get(sorted.len().saturating_sub(1) / 2).copied()
    }

    /// When it last accepted this node as the leader with this vote.
    pub(crate) fn acknowledged_at(&self, vote: VoteRecord) -> Option<Instant> {
        self.acknowledged.filter(|(accepted, _)| *accepted == vote).map(|(_, at)| at)
    }

    /// For how long this node has sent it heartbeats with this vote.
    pub(crate) fn addressed_for(&self, vote: VoteRecord) -> Duration {
        self.addressed.filter(|(sent, _)| *sent == vote).map_or_default(|(_, at)| at.elapsed())
    }

    pub(crate) fn has_responded_within(&self, time: Duration) -> bool {
        self.responded_at.is_some_and(|at| at.elapsed() <= time)
    }

    pub(crate) fn conditions(&self) -> Conditions {
        self.vitals.as_ref().map_or_default(|vitals| vitals.conditions)
    }

    pub(crate) fn leader_priority(&self) -> u8 {
        self.vitals.as_ref().map_or(Placement::DEFAULT_PRIORITY, |vitals| vitals.placement.leader_priority)
    }
}

impl Peers {
    /// Reads the observations of a member, which are empty if there are none.
    pub(crate) fn read<T>(&self, node: NodeId, read: impl FnOnce(&Observed) -> T) -> T {
        read(self.observed().get(&node).unwrap_or(&Observed::default()))
    }

    pub(crate) fn record_pong(&self, node: NodeId, round_trip: Duration, vitals: Option<Vitals>) {
        let mut all = self.observed();
        let observed = all.entry(node).or_default();
        observed.responded_at = Some(Instant::now());
        observed.vitals = vitals;
        observed.round_trips.push_front(round_trip);
        observed.round_trips.truncate(SAMPLES);
    }

    pub(crate) fn record_first_heartbeat(&self, node: NodeId, vote: VoteRecord) {
        self.observed().entry(node).or_default().addressed = Some((vote, Instant::now()));
    }

    /// Records that a member has rejected entries or a snapshot. Returns whether to log it: the sender keeps retrying.
    pub(crate) fn record_rejection(&self, node: NodeId) -> bool {
        let mut all = self.observed();
        let logged_at = &mut all.entry(node).or_default().rejection_logged_at;
        let is_due = logged_at.is_none_or(|at| at.elapsed() >= BETWEEN_LOGGED_REJECTIONS);
        if is_due {
            *logged_at = Some(Instant::now());
        }
        is_due
    }

    pub(crate) fn record_missed_heartbeat(&self, node: NodeId) {
        if let Some(observed) = self.observed().get_mut(&node) {
            observed.has_missed_heartbeat = true;
        }
    }

    /// Records that a member has accepted a heartbeat. Returns when it did so before, unless it has missed one since.
    pub(crate) fn record_acknowledgement(&self, node: NodeId, vote: VoteRecord) -> Option<Instant> {
        let mut all = self.observed();
        let observed = all.entry(node).or_default();
        let has_missed = std::mem::take(&mut observed.has_missed_heartbeat);
        let before = observed.acknowledged_at(vote).filter(|_| !has_missed);
        observed.responded_at = Some(Instant::now());
        observed.acknowledged = Some((vote, Instant::now()));
        before
    }

    /// Forgets the nodes that are no longer members.
    pub(crate) fn retain(&self, members: &BTreeSet<NodeId>) {
        self.observed().retain(|node, _| members.contains(node));
    }

    /// The round trip to each member that has responded.
    pub(crate) fn round_trips(&self) -> BTreeMap<NodeId, Duration> {
        self.observed().iter().filter_map(|(node, observed)| Some((*node, observed.round_trip()?))).collect()
    }

    /// Whether several messages may be on their way to a member. Releases before 0.6 do not keep their order. A member
    /// nearby responds so soon that it is better to wait, and to send one larger batch.
    pub(crate) fn wants_pipelining(&self, node: NodeId) -> bool {
        self.is_distant(node) && self.read(node, |observed| observed.vitals.is_some())
    }

    /// Whether even the fastest of the last pings shows a distance. The others may only show a busy machine.
    pub(crate) fn is_distant(&self, node: NodeId) -> bool {
        self.read(node, |observed| observed.round_trips.iter().min().is_some_and(|least| *least >= NEAR))
    }

    /// Whether this node leads, and no quorum responds. It then sends nothing that would keep its followers from electing
    /// another leader: perhaps only their responses are lost.
    pub(crate) fn is_isolated(&self) -> bool {
        self.is_isolated.load(Ordering::Relaxed)
    }

    pub(crate) fn set_isolated(&self, is_isolated: bool) {
        self.is_isolated.store(is_isolated, Ordering::Relaxed);
    }

    fn observed(&self) -> MutexGuard<'_, BTreeMap<NodeId, Observed>> {
        self.observed.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

const SAMPLES: usize = 7;
const BETWEEN_LOGGED_REJECTIONS: Duration = Duration::from_mins(1);
const NEAR: Duration = Duration::from_millis(2);

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_round_trip_follows_a_lasting_change_and_ignores_single_delays() {
        let (peers, node) = (Peers::default(), NodeId(2));
        let record = |round_trips_ms: &[u64]| {
            for ms in round_trips_ms {
                peers.record_pong(node, Duration::from_millis(*ms), None);
            }
            peers.read(node, Observed::round_trip).map(|round_trip| round_trip.as_millis())
        };

        assert_eq!(record(&[]), None);
        assert_eq!(record(&[400, 100]), Some(100), "the first ping had to connect");
        assert_eq!(record(&[100, 100, 100, 2_000, 100]), Some(100));
        assert_eq!(record(&[300, 300, 300]), Some(300));
    }
}
