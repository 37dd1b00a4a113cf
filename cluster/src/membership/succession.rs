//! Makes a leader hand over when it is sick, or when a voter with a higher priority is healthy.

use std::collections::BTreeMap;
use std::sync::Weak;
use std::time::Duration;

use tokio::time::{self, Instant, MissedTickBehavior};

use super::safety::Situation;
use super::{handover, health};
use crate::conditions::Condition;
use crate::core::Core;
use crate::identity::NodeId;

/// Checks regularly whether another node should lead, until this one stops.
pub(crate) async fn watch(core: Weak<Core>) {
    let mut fit_since = BTreeMap::new();
    let mut ticks = time::interval(BETWEEN_CHECKS);
    ticks.set_missed_tick_behavior(MissedTickBehavior::Delay);

    loop {
        ticks.tick().await;
        let Some(core) = core.upgrade().filter(|core| !core.is_stopping()) else { return };
        let Some(situation) = health::now(&core) else {
            fit_since.clear();
            continue;
        };

        let is_sick = !situation.is_fit(core.node());
        let mut candidates = situation.list_successors();
        candidates
            .retain(|node| situation.is_fit(*node) && (is_sick || reaches_voters(&core, &situation, *node)));
        fit_since.retain(|node, _| candidates.contains(node));
        let mut fit_for = |node| fit_since.entry(node).or_insert_with(Instant::now).elapsed();
        let candidates: Vec<_> = candidates.into_iter().map(|node| (node, fit_for(node))).collect();

        if let Some((successor, reason)) = choose(&situation, &candidates) {
            step_aside(&core, successor, reason).await;
            fit_since.clear();
            ticks.reset_after(BETWEEN_TRIES);
        }
    }
}

/// Whether a node reaches all healthy voters. Otherwise one of them would lose the quorum if that node led.
fn reaches_voters(core: &Core, situation: &Situation, node: NodeId) -> bool {
    // A release before 0.6 does not report that.
    let Some(vitals) = core.peers.read(node, |observed| observed.vitals.clone()) else { return true };
    let mut others =
        situation.voters().into_iter().filter(|voter| *voter != node && situation.is_healthy(*voter));
    others.all(|voter| vitals.round_trips.contains_key(&voter))
}

/// The node to hand over to, and why. `candidates` are the fit voters, the best first, with how long they have been fit.
fn choose(situation: &Situation, candidates: &[(NodeId, Duration)]) -> Option<(NodeId, &'static str)> {
    let own = situation.members.get(&situation.leader)?;
    let priority_of = |node| situation.members.get(&node).map_or(0, |standing| standing.leader_priority);

    if let Some(condition) = own.conditions.iter().next() {
        // A stalled disk cannot store a vote. If the others needed it, no node would lead, and reads would stop too.
        let can_elect = situation.has_healthy_quorum() && condition != Condition::QuorumLost;
        return candidates.first().filter(|_| can_elect).map(|(node, _)| (*node, condition.describe()));
    }

    let is_proven = |fit_for: Duration| own.leader_priority == 0 || fit_for >= PROBATION;
    let preferred = candidates
        .iter()
        .find(|(node, fit_for)| priority_of(*node) > own.leader_priority && is_proven(*fit_for));
    preferred.map(|(node, _)| (*node, "has a lower priority"))
}

async fn step_aside(core: &Core, successor: NodeId, reason: &str) {
    // Logged first: a node with a stalled disk does not learn the outcome.
    tracing::info!(%successor, "transferring leadership, because this node {reason}");
    core.handover.prepare(Instant::now() + PREPARATION).await;
    if let Err(error) = handover::transfer(core, Some(successor), Instant::now() + HAND_OVER).await {
        tracing::info!(%successor, %error, "the leadership transfer was not confirmed");
    }
}

const BETWEEN_CHECKS: Duration = Duration::from_millis(500);
/// Each transfer pauses writes, so leadership must not move fast.
const BETWEEN_TRIES: Duration = Duration::from_secs(10);
/// A node that keeps failing must not take the leadership back each time.
const PROBATION: Duration = Duration::from_secs(30);
const PREPARATION: Duration = Duration::from_secs(1);
const HAND_OVER: Duration = Duration::from_secs(4);
