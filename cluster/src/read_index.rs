//! Finds the log position that a linearizable read must wait for, and has a quorum confirm that this node still leads.
//!
//! # Why not always by openraft
//! It keeps one heartbeat in flight for each follower. A read that just misses one waits up to two round trips, which
//! matters only at a distance. There, each read sends heartbeats of its own.

use std::collections::BTreeSet;
use std::sync::Arc;

use futures_util::FutureExt;
use futures_util::stream::{FuturesUnordered, StreamExt};
use openraft::errors::{LinearizableReadError, RaftError};
use openraft::raft::ReadPolicy;

use crate::core::Core;
use crate::error::Unavailable;
use crate::identity::NodeId;
use crate::liveness::{heartbeats, is_quorum};
use crate::log::VoteRecord;
use crate::raft::convert;
use crate::state::LogPosition;
use crate::wire::AppendAnswer;

/// Everything that was committed before this call is at or before the returned position.
pub(crate) async fn find(core: &Arc<Core>) -> Result<LogPosition, Unavailable> {
    if core.has_distant_voter()
        && let Some(position) = find_by_own_heartbeats(core).await
    {
        return Ok(position);
    }
    ask_openraft(core, ReadPolicy::ReadIndex).await
}

async fn find_by_own_heartbeats(core: &Arc<Core>) -> Option<LogPosition> {
    // Only the position is taken from this. The lease proves nothing, because followers end it early.
    let position = ask_openraft(core, ReadPolicy::LeaseRead).await.ok()?;
    // That entry is of this leader's term.
    let vote = VoteRecord { term: position.term, node: position.node, committed: true };
    let reading = core
        .raft
        .with_raft_state(|state| (*state.vote_ref(), Arc::clone(state.membership_state.effective())));
    let (current_vote, membership) = reading.await.ok()?;
    if convert::vote_record(&current_vote) != vote
        || core.peers.is_isolated()
        || core.handover.has_begun(vote)
    {
        return None;
    }

    // Requests to a follower whose Raft hangs would pile up.
    let lease = core.timeouts().lease();
    let is_responsive = |voter: &NodeId| {
        core.peers
            .read(*voter, |observed| observed.acknowledged_at(vote).is_some_and(|at| at.elapsed() <= lease))
    };
    let weak = Arc::downgrade(core);
    let voters = membership.voter_ids().map(NodeId).filter(is_responsive);
    let mut responses: FuturesUnordered<_> =
        voters.map(|voter| heartbeats::ask(&weak, voter, vote).map(move |answer| (voter, answer))).collect();

    let mut confirmed = BTreeSet::from([core.node()]);
    while !is_quorum(&membership, |voter| confirmed.contains(&voter)) {
        match responses.next().await? {
            (voter, Some(AppendAnswer::Success)) => confirmed.extend([voter]),
            (_, Some(_)) => return None,
            (_, None) => {}
        }
    }
    Some(position)
}

async fn ask_openraft(core: &Core, policy: ReadPolicy) -> Result<LogPosition, Unavailable> {
    match core.raft.get_read_linearizer(policy).await {
        Ok(linearizer) => Ok(convert::position(*linearizer.read_log_id().log_id())),
        Err(RaftError::APIError(LinearizableReadError::ForwardToLeader(forward))) => {
            core.check_forward(&forward)?;
            Err(Unavailable::NoLeader)
        }
        Err(RaftError::APIError(LinearizableReadError::QuorumNotEnough(_))) => Err(Unavailable::NoLeader),
        Err(RaftError::Fatal(_)) => Err(Unavailable::Stopping),
    }
}
