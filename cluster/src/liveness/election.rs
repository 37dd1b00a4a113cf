//! Starts an election when the leader is silent. The best candidate goes first.

use std::sync::Weak;
use std::time::Duration;

use openraft::async_runtime::watch::WatchReceiver;
use openraft::raft::TransferLeaderRequest;
use openraft::{Instant as _, ServerState};
use openraft_rt_tokio::TokioInstant as Instant;
use tokio::time;

use crate::conditions::{Condition, Conditions};
use crate::core::Core;
use crate::identity::NodeId;
use crate::raft::{Vote, convert, runtime};
use crate::timeouts::Timeouts;
use crate::wire::Response;

/// Runs the election timer until the node stops.
pub(crate) async fn watch_leader(core: Weak<Core>) {
    let mut timer = Timer::new();
    loop {
        let Some(running) = core.upgrade().filter(|core| !core.is_stopping()) else { return };
        let Some(next_check) = timer.check(&running).await else { return };
        let grace = running.timeouts().heartbeat() * 2;
        drop(running);

        time::sleep(next_check.saturating_duration_since(Instant::now())).await;
        // This process was paused or starved, so heartbeats may wait in its sockets.
        if next_check.elapsed() > grace {
            time::sleep(grace).await;
        }
    }
}

struct Timer {
    /// The last message from a leader, or change of the vote.
    heard_at: Instant,
    /// The earliest time for another attempt.
    retry_at: Option<Instant>,
    /// This node's share of the jitter, from 0 to 1.
    luck: f64,
    /// Elections in a row that have changed this node's vote, and have produced no leader.
    failures: u32,
}

impl Timer {
    fn new() -> Self {
        Self { heard_at: Instant::now(), retry_at: None, luck: runtime::draw_fraction(), failures: 0 }
    }

    /// Does what is due, and returns when to check again; `None` once Raft has stopped.
    async fn check(&mut self, core: &Core) -> Option<Instant> {
        let reading = core
            .raft
            .with_raft_state(|state| (*state.vote_ref(), state.vote_last_modified(), state.server_state));
        let (vote, heard_at, role) = reading.await.ok()?;
        let timeouts = core.timeouts();
        if role == ServerState::Leader {
            *self = Self::new();
            return Some(Instant::now() + timeouts.lease());
        }
        if let Some(heard_at) = heard_at.filter(|heard_at| *heard_at > self.heard_at) {
            let failures =
                if vote.committed { 0 } else { self.failures + u32::from(self.retry_at.is_some()) };
            *self = Self { heard_at, failures, ..Self::new() };
        }

        let lease_end = self.heard_at + timeouts.lease();
        if Instant::now() < lease_end {
            return Some(lease_end);
        }
        end_lease(core, vote).await?;

        let due = self.retry_at.unwrap_or_else(|| self.heard_at + self.find_delay(core, vote, timeouts));
        if Instant::now() < due {
            return Some(due);
        }

        // A pre-vote changes nothing unless a quorum has lost the leader too. openraft ignores this on a learner.
        core.raft.trigger().elect(true).await.ok()?;
        let retry_at =
            Instant::now() + timeouts.candidacy() + timeouts.jitter().mul_f64(runtime::draw_fraction());
        self.retry_at = Some(retry_at);
        Some(retry_at)
    }

    fn find_delay(&self, core: &Core, vote: Vote, timeouts: Timeouts) -> Duration {
        let mut delay = timeouts.election() + timeouts.jitter().mul_f64(self.luck);
        if has_better_candidate(core, NodeId(vote.leader_id.node_id), timeouts) {
            delay += timeouts.jitter() + timeouts.candidacy();
        }
        // Each vote waits for a disk. If those are slow, the next election must not begin before this one can end.
        delay * (1 << self.failures.min(MAX_DOUBLINGS))
    }
}

/// The response to a pre-vote if this node still hears its leader. openraft would grant it after [`end_lease`], because it
/// does not renew an ended lease within the term.
pub(crate) fn deny_pre_vote(core: &Core, candidate: NodeId) -> Option<Response> {
    let vote = convert::vote_record(&core.raft.server_metrics().borrow_watched().vote);
    let is_loyal = vote.committed && vote.node != candidate.0 && core.hears_leader();
    is_loyal.then_some(Response::Vote { vote, is_granted: false, last: None })
}

/// Lets this node vote again. openraft ends a lease when the leader hands over, whoever the target is.
async fn end_lease(core: &Core, vote: Vote) -> Option<()> {
    if vote.committed {
        let request = TransferLeaderRequest::new(vote, NO_NODE, None);
        drop(core.raft.handle_transfer_leader(request).await.ok()?);
    }
    Some(())
}

/// Whether a reachable voter other than the silent one is healthier than this node, or has a higher priority.
fn has_better_candidate(core: &Core, silent: NodeId, timeouts: Timeouts) -> bool {
    let rank = |mut conditions: Conditions, priority: u8| {
        // Without a leader, all nodes have this one.
        conditions.set(Condition::QuorumLost, false);
        (conditions.is_empty(), priority)
    };

    let own = rank(core.conditions(), core.placement.leader_priority);
    let membership = core.membership();
    membership.voter_ids().map(NodeId).filter(|voter| *voter != silent).any(|voter| {
        core.peers.read(voter, |observed| {
            observed.has_responded_within(timeouts.member())
                && rank(observed.conditions(), observed.leader_priority()) > own
        })
    })
}

/// Node IDs begin at 1.
const NO_NODE: u64 = 0;
const MAX_DOUBLINGS: u32 = 3;
