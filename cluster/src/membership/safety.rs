//! Decides whether a change of the voters is safe, from which members vote and which answer. Has no side effects.
//!
//! # Why
//!
//! Raft itself refuses only a change that would leave no voter. It removes a working node while another one is down,
//! and then stops for ever. So each change is checked here first, against the leader's knowledge of each member.
//!
//! A voter is healthy when it answers and keeps up, its disk works, and it was not removed. Two rules hold for the voters
//! after a change. The healthy ones must be a majority. And a healthy voter must not leave while an unhealthy one stays, if every other
//! healthy one would then be needed. The second rule can always be met, because an unhealthy voter may leave first.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use crate::conditions::{Condition, Conditions};
use crate::identity::NodeId;

/// A change of the membership.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum MembershipChange {
    /// Makes a learner a voter.
    Promote(NodeId),
    /// Makes a voter a permanent learner.
    Demote(NodeId),
    /// Removes a member.
    Remove(NodeId),
}

/// The membership after a change.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ResultingMembership {
    /// The voters.
    pub voters: BTreeSet<NodeId>,
    /// How many voters may fail from then on before the cluster stops. Those that are down already are counted
    /// as failed.
    pub tolerance: usize,
}

/// The members, as their leader sees them.
#[derive(Clone, Debug)]
pub(crate) struct Situation {
    pub(crate) leader: NodeId,
    pub(crate) members: BTreeMap<NodeId, Standing>,
    /// Ids of removed nodes: their requests are refused, and none of the ids is used again.
    pub(crate) gone: BTreeSet<NodeId>,
    /// A member that is silent for longer counts as down.
    pub(crate) heartbeat_timeout: Duration,
}

/// A member, as its leader sees it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Standing {
    pub(crate) is_voter: bool,
    /// Time since it last answered; `None` when it has not answered this leader yet.
    pub(crate) silence: Option<Duration>,
    /// Entries that it has yet to confirm, without those of the last round trips; `None` when it has confirmed none.
    pub(crate) lag: Option<u64>,
    pub(crate) conditions: Conditions,
    pub(crate) leader_priority: u8,
}

impl Situation {
    /// The membership that a change results in, or why it is refused and what to do, in words for an operator. A change
    /// that is already in effect changes nothing.
    pub(crate) fn check(&self, change: MembershipChange) -> Result<ResultingMembership, String> {
        let (node, voters) = match change {
            MembershipChange::Promote(node) => {
                let is_voter = self.member(node)?.is_voter;
                if self.gone.contains(&node) {
                    return Err(given_up(node));
                }
                if !is_voter {
                    self.must_have_caught_up(node)?;
                }
                (node, self.voters().into_iter().chain([node]).collect())
            }
            MembershipChange::Demote(node) => {
                self.member(node)?;
                (node, self.voters_without(node))
            }
            MembershipChange::Remove(node) => (node, self.voters_without(node)),
        };
        if voters != self.voters() {
            self.must_go_on(node, &voters)?;
        }
        let tolerance = self.tolerance(&voters);
        Ok(ResultingMembership { voters, tolerance })
    }

    pub(crate) fn voters(&self) -> BTreeSet<NodeId> {
        self.members.iter().filter(|(_, standing)| standing.is_voter).map(|(node, _)| *node).collect()
    }

    /// Whether a member answers, keeps up, has a working disk and was not removed. The leader always answers and keeps up.
    pub(crate) fn is_healthy(&self, node: NodeId) -> bool {
        self.complaint(node, KEEPS_UP).is_none()
    }

    /// Whether the healthy voters are a quorum.
    pub(crate) fn has_healthy_quorum(&self) -> bool {
        let voters = self.voters();
        self.healthy(&voters) >= majority(voters.len())
    }

    /// The other healthy voters, the best leader first.
    pub(crate) fn list_successors(&self) -> Vec<NodeId> {
        let is_candidate = |node: NodeId| node != self.leader && self.is_healthy(node);
        let mut successors: Vec<(&NodeId, &Standing)> = self
            .members
            .iter()
            .filter(|(node, standing)| standing.is_voter && is_candidate(**node))
            .collect();
        successors.sort_by_key(|(_, standing)| {
            (!standing.conditions.is_empty(), Reverse(standing.leader_priority), standing.lag)
        });
        successors.into_iter().map(|(node, _)| *node).collect()
    }

    /// Whether a member has no condition that would make it hand leadership over.
    pub(crate) fn is_fit(&self, node: NodeId) -> bool {
        self.members.get(&node).is_some_and(|standing| standing.conditions.is_empty())
    }

    /// Whether a learner could be made a voter without delaying the others.
    pub(crate) fn has_caught_up(&self, node: NodeId) -> bool {
        self.complaint(node, CLOSE_ENOUGH).is_none()
    }

    /// How many of `voters` may fail before the others are no majority. Those that are down count as failed.
    pub(crate) fn tolerance(&self, voters: &BTreeSet<NodeId>) -> usize {
        self.healthy(voters).saturating_sub(majority(voters.len()))
    }

    fn member(&self, node: NodeId) -> Result<&Standing, String> {
        self.members.get(&node).ok_or_else(|| {
            format!("node {node} is not a member; the members are {}", list(self.members.keys().copied()))
        })
    }

    fn voters_without(&self, node: NodeId) -> BTreeSet<NodeId> {
        self.voters().into_iter().filter(|voter| *voter != node).collect()
    }

    fn healthy(&self, nodes: &BTreeSet<NodeId>) -> usize {
        nodes.iter().filter(|node| self.is_healthy(**node)).count()
    }

    /// What is wrong with a member that may lack at most `most` entries; `None` if it is healthy.
    fn complaint(&self, node: NodeId, most: u64) -> Option<String> {
        if self.gone.contains(&node) {
            return Some("is marked for removal".to_owned());
        }
        let Some(Standing { silence, lag, conditions, .. }) = self.members.get(&node).copied() else {
            return Some("is not a member".to_owned());
        };
        if conditions.contains(Condition::DiskStalled) {
            return Some(Condition::DiskStalled.describe().to_owned());
        }
        match (silence, lag) {
            (None, _) => Some(format!("has not responded to node {}, the leader", self.leader)),
            (Some(silence), _) if silence > self.heartbeat_timeout => {
                Some(format!("has not responded for {} s", silence.as_secs().max(1)))
            }
            (Some(_), None) => Some("has not replicated any log entries yet".to_owned()),
            (Some(_), Some(lag)) => (lag > most).then(|| format!("is {lag} log entries behind")),
        }
    }

    fn must_have_caught_up(&self, node: NodeId) -> Result<(), String> {
        self.complaint(node, CLOSE_ENOUGH).map_or(Ok(()), |complaint| {
            Err(format!(
                "node {node} {complaint}: as a voter it would delay commits. Make sure that it is running and has \
                 caught up, then try again"
            ))
        })
    }

    /// Checks that the cluster can continue with `voters`, after `node` was added or removed.
    fn must_go_on(&self, node: NodeId, voters: &BTreeSet<NodeId>) -> Result<(), String> {
        let is_leaving = !voters.contains(&node);
        if voters.is_empty() {
            return Err(format!(
                "node {node} is the last voter, and the cluster cannot exist without one. Add another node first"
            ));
        }
        let down: Vec<NodeId> = voters.iter().copied().filter(|voter| !self.is_healthy(*voter)).collect();
        let needed = majority(voters.len());
        if voters.len() - down.len() < needed {
            let left = list(voters.iter().copied());
            return Err(format!(
                "the voters would be {left}, the quorum is {needed}, and {}. Bring those nodes back first, or \
                 remove the ones that are permanently lost",
                self.complaints(&down)
            ));
        }
        if is_leaving && self.is_healthy(node) && !down.is_empty() && self.tolerance(voters) == 0 {
            return Err(format!(
                "node {node} is healthy, and {}: without node {node} the cluster could not tolerate another \
                 failure. First remove the failed nodes, or bring them back",
                self.complaints(&down)
            ));
        }
        Ok(())
    }

    fn complaints(&self, nodes: &[NodeId]) -> String {
        let each = nodes.iter().map(|node| {
            format!("node {node} {}", self.complaint(*node, KEEPS_UP).unwrap_or_else(|| "works".to_owned()))
        });
        each.collect::<Vec<_>>().join(", ")
    }
}

/// The error message for the id of a removed node.
pub(crate) fn given_up(node: NodeId) -> String {
    format!("node {node} was removed from this cluster, and node IDs are never reused: join as a new node")
}

/// How many of `voters` are a majority.
pub(crate) fn majority(voters: usize) -> usize {
    voters / 2 + 1
}

/// How many of `voters` may fail when all of them work.
pub(crate) fn can_lose(voters: usize) -> usize {
    voters.saturating_sub(majority(voters))
}

fn list(nodes: impl Iterator<Item = NodeId>) -> String {
    nodes.map(|node| node.to_string()).collect::<Vec<_>>().join(", ")
}

/// How many entries a learner may lack when it becomes a voter: about as many as arrive during its promotion.
pub(crate) const CLOSE_ENOUGH: u64 = 100;
/// How many entries a member that keeps up may lack: as many as a busy leader writes while a disk stalls for a moment.
/// A member that lacks more would delay the next write that needs its confirmation.
pub(crate) const KEEPS_UP: u64 = 1_000;

#[cfg(test)]
mod tests;
