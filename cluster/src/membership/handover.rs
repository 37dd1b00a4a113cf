//! Hands leadership over.

use std::time::Duration;

use tokio::time::{self, Instant};

use super::safety::Situation;
use super::{ChangeError, change, health};
use crate::conditions::Condition;
use crate::core::Core;
use crate::error::Unavailable;
use crate::identity::NodeId;

/// Hands leadership over, to `to` or to the best healthy voter, and returns the new leader. Membership changes wait
/// meanwhile, because one would be left half done.
pub(crate) async fn transfer(
    core: &Core,
    to: Option<NodeId>,
    deadline: Instant,
) -> Result<NodeId, ChangeError> {
    if !core.leads() {
        return Err(core.not_leader().into());
    }
    let _turn = change::turn(core, deadline).await?;
    hand_over(core, to, deadline).await
}

/// For a leader that stops. It waits some of the time for a membership change in progress. If the change does
/// not end, it is left to the next leader, because a stop must end.
pub(crate) async fn before_stop(core: &Core, deadline: Instant) -> Result<NodeId, ChangeError> {
    let soon = deadline.min(Instant::now() + LAST_CHANGE);
    let _turn = change::turn(core, soon).await.ok();
    hand_over(core, None, deadline).await
}

/// As [`transfer`], for a caller that ensures that no membership change is in progress.
pub(crate) async fn hand_over(
    core: &Core,
    to: Option<NodeId>,
    deadline: Instant,
) -> Result<NodeId, ChangeError> {
    let Ok(known) = time::timeout_at(deadline, health::known(core)).await else {
        return Err(Unavailable::Timeout { outcome_unknown: false }.into());
    };
    let targets = targets(&known?.0, to).map_err(ChangeError::Refused)?;
    for target in targets {
        let Some(vote) = core.leading_vote() else { break };
        let triggered = core.raft.trigger().transfer_leader(target.0).await;
        triggered.map_err(|_| Unavailable::Stopping)?;
        // Only now: if the caller gives up before Raft has the order, this node must go on leading.
        core.handover.begin(vote);

        // Any new leader will do: another voter may be faster than the target.
        let until = deadline.min(Instant::now() + core.timeouts().member());
        if time::timeout_at(until, core.leader_changes(core.node())).await.is_ok() {
            break;
        }
        tracing::warn!(%target, "leadership transfer failed");
        if Instant::now() >= deadline {
            break;
        }
    }
    match core.leader() {
        Some(leader) if leader != core.node() => Ok(leader),
        Some(_) | None => Err(Unavailable::Timeout { outcome_unknown: true }.into()),
    }
}

/// The nodes that are asked to take over, in this order.
fn targets(situation: &Situation, to: Option<NodeId>) -> Result<Vec<NodeId>, String> {
    let mut healthy = situation.list_successors();
    let Some(to) = to else {
        healthy.truncate(MAX_TARGETS);
        let nobody = || "no other healthy voter can become the leader: bring one back, or add one".to_owned();
        return if healthy.is_empty() { Err(nobody()) } else { Ok(healthy) };
    };
    if to == situation.leader || healthy.contains(&to) {
        return Ok(vec![to]);
    }
    let reason = match situation.members.get(&to) {
        None => "is not a member",
        Some(standing) if !standing.is_voter => {
            "is a learner, and only a voter can be the leader: promote it first"
        }
        Some(standing) if standing.conditions.contains(Condition::DiskStalled) => {
            Condition::DiskStalled.describe()
        }
        Some(_) => "is unreachable or lagging",
    };
    Err(format!("node {to} {reason}"))
}

/// The best target, and one more in case it does not take over.
const MAX_TARGETS: usize = 2;
/// How long a leader that stops waits for a membership change in progress.
const LAST_CHANGE: Duration = Duration::from_secs(1);
