//! The leader's knowledge of the members: which of them answer, and which keep up.
//!
//! # Why
//!
//! Every member answers the leader's heartbeats, so they measure how long a member has been silent. Two
//! elections could be held in the time after which a member counts as down. A new leader has no answers yet,
//! which proves nothing; it waits for the same time before it treats silence as a failure.

use std::collections::BTreeMap;
use std::time::Duration;

use openraft::RaftMetrics;
use openraft::async_runtime::watch::WatchReceiver;
use tokio::time::{self, Instant};

use super::safety::{Situation, Standing};
use crate::core::Core;
use crate::error::Unavailable;
use crate::identity::NodeId;
use crate::raft::{Types, convert};

/// The members as `metrics` show them; `None` when this node does not lead.
pub(crate) fn situation(core: &Core, metrics: &RaftMetrics<Types>) -> Option<Situation> {
    if metrics.current_leader != Some(core.node().0) || metrics.replication.is_none() {
        return None;
    }

    let nodes = || metrics.membership_config.nodes().map(|(id, _)| NodeId(*id));
    let members: BTreeMap<NodeId, Standing> =
        nodes().map(|node| (node, standing(core, metrics, node))).collect();
    let heartbeat_timeout = nodes().map(|node| core.timeouts_to(node).member()).max()?;
    Some(Situation { leader: core.node(), members, gone: core.gone(), heartbeat_timeout })
}

fn standing(core: &Core, metrics: &RaftMetrics<Types>, node: NodeId) -> Standing {
    let is_voter = metrics.membership_config.voter_ids().any(|voter| voter == node.0);
    if node == core.node() {
        let (conditions, leader_priority) = (core.conditions(), core.placement.leader_priority);
        return Standing {
            is_voter,
            silence: Some(Duration::ZERO),
            lag: Some(0),
            conditions,
            leader_priority,
        };
    }

    let matched = metrics.replication.as_ref().and_then(|all| all.get(&node.0).copied().flatten());
    let conditions = core.conditions_of(node);
    core.peers.read(node, |observed| {
        let on_its_way = observed.round_trip().unwrap_or_default() * 2;
        let due =
            core.log_growth.find_index_before(on_its_way).or(metrics.last_log_index).unwrap_or_default();
        Standing {
            is_voter,
            silence: observed.acknowledged_at(convert::vote_record(&metrics.vote)).map(|at| at.elapsed()),
            lag: matched.map(|matched| due.saturating_sub(matched.index)),
            conditions,
            leader_priority: observed.leader_priority(),
        }
    })
}

/// The members as this node sees them now; `None` when it does not lead.
pub(crate) fn now(core: &Core) -> Option<Situation> {
    let metrics = core.raft.metrics().borrow_watched().clone();
    situation(core, &metrics)
}

/// As [`situation`], once every member has answered this leader and confirmed an entry, or had the time to.
pub(crate) async fn known(core: &Core) -> Result<(Situation, RaftMetrics<Types>), Unavailable> {
    let patience = core.timeouts().member();
    let enough = Instant::now() + patience;
    loop {
        let metrics = core.raft.metrics().borrow_watched().clone();
        let situation = situation(core, &metrics).ok_or_else(|| core.not_leader())?;
        let vote = convert::vote_record(&metrics.vote);
        let is_known = |(node, standing): (&NodeId, &Standing)| {
            (standing.silence.is_some() && standing.lag.is_some())
                || core.peers.read(*node, |observed| observed.addressed_for(vote)) >= patience
        };
        if situation.members.iter().all(is_known) || Instant::now() >= enough {
            return Ok((situation, metrics));
        }
        time::sleep(LOOK).await;
    }
}

/// Interval between two looks at Raft's metrics.
pub(crate) const LOOK: Duration = Duration::from_millis(10);
