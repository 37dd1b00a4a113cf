//! The status of a node and its cluster.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use openraft::ServerState;
use openraft::async_runtime::watch::WatchReceiver;

use crate::clock::LogTime;
use crate::conditions::Conditions;
use crate::config::Placement;
use crate::core::Core;
use crate::error::Fatal;
use crate::identity::{ClusterId, Member, NodeId};
use crate::liveness::pings;
use crate::membership::{change, health, safety};
use crate::state::LogPosition;
use crate::zones::{ZonedMember, Zones};

/// The status of a node, as the node sees it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Status {
    /// Its id.
    pub node: NodeId,
    /// Its cluster.
    pub cluster: ClusterId,
    /// Its present role.
    pub role: Role,
    /// The term: it rises with every election.
    pub term: u64,
    /// The leader, as far as it knows.
    pub leader: Option<Leader>,
    /// The last entry applied.
    pub applied: Option<LogPosition>,
    /// Commands decided so far.
    pub revision: u64,
    /// Log time of the last entry applied.
    pub at: LogTime,
    /// Digest of the state at `revision`: equal on all nodes there.
    pub digest: u128,
    /// The last entry in the log.
    pub last_index: Option<u64>,
    /// Up to this index, the state database no longer needs the log.
    pub durable_index: Option<u64>,
    /// The last entry in the newest snapshot.
    pub snapshot_index: Option<u64>,
    /// All members, in the order of their ids.
    pub members: Vec<MemberStatus>,
    /// See [`crate::Cluster::is_ready`].
    pub is_ready: bool,
    /// What is wrong with it.
    pub conditions: Conditions,
    /// How long its oldest pending write has waited for the disk.
    pub disk_wait: Duration,
    /// How long a leader may be silent before this node starts an election, at the present round trips.
    pub election_timeout: Duration,
    /// Whether a change of the membership has begun and is not finished. If its leader has failed, the next leader
    /// finishes it before the next change, or at [`crate::Cluster::finish_change`].
    pub is_changing: bool,
    /// How many voters a cluster of this size may lose, when all of them work.
    pub can_lose: usize,
    /// Known to the leader only: how many voters may fail now, with those that are down counted as failed.
    pub tolerance: Option<usize>,
    /// Why the node must stop, if it must.
    pub fatal: Option<Fatal>,
    /// Why the cluster refuses the node, if it does: it was removed, or its certificate revoked.
    pub refused: Option<String>,
}

/// The role of a node.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Role {
    /// Gets the log and does not vote.
    Learner,
    /// Follows a leader, or waits for one.
    Follower,
    /// Stands for election.
    Candidate,
    /// Leads.
    Leader,
    /// Is stopping.
    Stopped,
}

/// The leader of a cluster.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Leader {
    /// Its id.
    pub node: NodeId,
    /// The base URL of its HTTP API.
    pub api_url: String,
}

/// A member, as this node sees it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct MemberStatus {
    /// Its id.
    pub node: NodeId,
    /// Its addresses.
    pub member: Member,
    /// Whether it votes; else it is a learner.
    pub is_voter: bool,
    /// Its zone and priority; `None` until it has responded to this process, and for a release before 0.6.
    pub placement: Option<Placement>,
    /// Whether it responds to this node.
    pub is_reachable: bool,
    /// What it reports to be wrong with it.
    pub conditions: Conditions,
    /// Its round trips to the members that respond to it, as it has last reported them.
    pub round_trips: BTreeMap<NodeId, Duration>,
    /// Known to the leader only: entries it has yet to confirm, without those of the last two round trips.
    pub lag: Option<u64>,
    /// Known to the leader only: how long ago it last answered. `None` if it has not answered this leader.
    pub last_contact: Option<Duration>,
    /// Known to the leader only: whether it answers (within two elections, a second at least), lacks at most 1,000
    /// entries, has a working disk, and was not removed.
    pub is_healthy: Option<bool>,
}

impl Status {
    /// The round trip between two members, as either has measured it.
    #[must_use]
    pub fn round_trip(&self, one: NodeId, other: NodeId) -> Option<Duration> {
        let measure =
            |from, to| self.members.iter().find(|member| member.node == from)?.round_trips.get(&to).copied();
        measure(one, other).or_else(|| measure(other, one))
    }

    /// The zones of the members. Only the leader knows which are healthy, so `is_healthy` tells.
    #[must_use]
    pub fn zones(&self, is_healthy: impl Fn(&MemberStatus) -> bool) -> Zones {
        let members = self.members.iter().map(|member| ZonedMember {
            node: member.node,
            zone: member.zone().map(str::to_owned),
            is_voter: member.is_voter,
            is_healthy: is_healthy(member),
        });
        Zones(members.collect())
    }
}

impl MemberStatus {
    /// Its zone, if it is known to have one.
    #[must_use]
    pub fn zone(&self) -> Option<&str> {
        self.placement.as_ref()?.zone.as_deref()
    }
}

pub(crate) fn is_ready(core: &Core, is_recovered: bool) -> bool {
    is_recovered
        && core.leader().is_some()
        && !core.is_stopping()
        && core.fatal.borrow().is_none()
        && core.fence.own().borrow().is_none()
        && core.find_unreadiness().is_none()
}

pub(crate) fn of(core: &Core, is_recovered: bool) -> Status {
    let metrics = core.raft.metrics().borrow_watched().clone();
    let view = core.store.view();
    let membership = &metrics.membership_config;
    let situation = health::situation(core, &metrics);
    let members = membership.nodes().map(|(id, member)| {
        let node = NodeId(*id);
        let standing = situation.as_ref().and_then(|situation| situation.members.get(&node));
        let vitals = if node == core.node() {
            Some(pings::read_vitals(core))
        } else {
            core.peers.read(node, |observed| observed.vitals.clone())
        };
        let (placement, round_trips) = vitals.map(|vitals| (vitals.placement, vitals.round_trips)).unzip();
        MemberStatus {
            node,
            placement,
            is_reachable: node == core.node() || core.is_reachable(node),
            conditions: core.conditions_of(node),
            round_trips: round_trips.unwrap_or_default(),
            member: member.clone(),
            is_voter: membership.voter_ids().any(|voter| voter == *id),
            lag: standing.map(|standing| standing.lag.unwrap_or(next(metrics.last_log_index))),
            last_contact: standing.and_then(|standing| standing.silence),
            is_healthy: situation.as_ref().map(|situation| situation.is_healthy(node)),
        }
    });
    // During a change of the voters, two sets of them decide, and each needs its majority.
    let sets = || {
        let sets = membership.get_joint_config().iter();
        sets.map(|set| set.iter().map(|id| NodeId(*id)).collect::<BTreeSet<NodeId>>())
    };
    let can_lose = sets().map(|set| safety::can_lose(set.len())).min().unwrap_or_default();
    let tolerance =
        situation.as_ref().and_then(|situation| sets().map(|set| situation.tolerance(&set)).min());
    let leader = metrics.current_leader.map(|id| Leader {
        node: NodeId(id),
        api_url: membership.get_node(&id).map_or_default(|member| member.api_url.clone()),
    });
    let fatal = core.fatal.borrow().clone();
    let refused = core.fence.own().borrow().clone();
    Status {
        node: core.node(),
        cluster: core.identity.cluster,
        role: match metrics.state {
            ServerState::Learner => Role::Learner,
            ServerState::Follower => Role::Follower,
            ServerState::Candidate => Role::Candidate,
            ServerState::Leader => Role::Leader,
            ServerState::Shutdown => Role::Stopped,
        },
        term: metrics.current_term,
        applied: view.applied(),
        revision: view.revision(),
        at: view.at(),
        digest: view.digest(),
        last_index: metrics.last_log_index,
        durable_index: core.store.durability().borrow().durable.map(|position| position.index),
        snapshot_index: metrics.snapshot.map(|position| position.index),
        members: members.collect(),
        is_changing: change::is_under_way(&metrics),
        can_lose,
        tolerance,
        is_ready: is_ready(core, is_recovered),
        conditions: core.conditions(),
        disk_wait: core.disk_waits.longest(),
        election_timeout: core.timeouts().election(),
        leader,
        fatal,
        refused,
    }
}

fn next(index: Option<u64>) -> u64 {
    index.map_or(0, |index| index + 1)
}
