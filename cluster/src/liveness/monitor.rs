//! Finds the conditions of this node, and logs one line when one begins and one when it ends.

use std::sync::Weak;
use std::time::Duration;

use tokio::time::{self, MissedTickBehavior};

use crate::conditions::Condition;
use crate::core::Core;

/// Checks the node regularly, until it stops.
pub(crate) async fn monitor(core: Weak<Core>) {
    // Counted in ticks, so that a pause of this process is not taken for the silence of others.
    let mut without_quorum = Duration::ZERO;
    let mut ticks = time::interval(TICK);
    ticks.set_missed_tick_behavior(MissedTickBehavior::Delay);

    loop {
        ticks.tick().await;
        let Some(core) = core.upgrade().filter(|core| !core.is_stopping()) else { return };

        without_quorum = if has_quorum(&core) { Duration::ZERO } else { without_quorum + TICK };
        check_quorum(&core, without_quorum);
        check_disk(&core);
    }
}

/// Whether a quorum has just confirmed the leader. A leader without one sends no heartbeats.
fn has_quorum(core: &Core) -> bool {
    let lease = core.timeouts().lease();
    if let Some(vote) = core.leading_vote() {
        return core.is_quorum_with(|observed| {
            observed.acknowledged_at(vote).is_some_and(|at| at.elapsed() <= lease)
        });
    }

    // A node that is about to join has no quorum to lose.
    core.hears_leader() || core.membership().nodes().next().is_none()
}

fn check_quorum(core: &Core, without_quorum: Duration) {
    let timeouts = core.timeouts();
    let is_lost = !without_quorum.is_zero() && without_quorum + timeouts.lease() >= timeouts.quorum();
    match (core.set_condition(Condition::QuorumLost, is_lost), is_lost) {
        (true, true) => {
            tracing::warn!("this node has no quorum, and rejects requests until it has one again");
        }
        (true, false) => tracing::info!("this node has a quorum again"),
        (false, _) => {}
    }
}

fn check_disk(core: &Core) {
    core.set_condition(Condition::DiskFull, core.space.is_short());

    let is_stalled = core.disk_waits.is_stalled();
    match (core.set_condition(Condition::DiskStalled, is_stalled), is_stalled) {
        (true, true) => {
            tracing::error!("the disk is stalled: this node is not ready until its syncs are fast again");
        }
        (true, false) => tracing::info!("the disk is no longer stalled"),
        (false, _) => {}
    }
}

const TICK: Duration = Duration::from_millis(100);
