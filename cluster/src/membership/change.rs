//! Changes the membership: only the leader does so, one change at a time.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use openraft::async_runtime::watch::WatchReceiver;
use openraft::errors::{ChangeMembershipError, ClientWriteError, RaftError};
use openraft::{ChangeMembers, Precondition, RaftMetrics};
use tokio::sync::OwnedMutexGuard;
use tokio::time::{self, Instant};

use super::safety::{MembershipChange, ResultingMembership, Situation, given_up};
use super::{ChangeError, handover, health};
use crate::core::Core;
use crate::error::Unavailable;
use crate::identity::{Member, NodeId};
use crate::network::Peer;
use crate::raft::Types;
use crate::zones::{ZonedMember, Zones};

/// The exclusive right to change the membership.
pub(crate) type Turn = OwnedMutexGuard<()>;

/// Makes a membership change, or returns why it is refused. It is also refused when the voters changed while it waited
/// for its turn, unless it is already in effect. The leader does not demote or remove itself: it hands over to another
/// voter and returns [`Unavailable::NotLeader`] with the new leader, which can make the change.
pub(crate) async fn grant(
    core: &Core,
    requested: MembershipChange,
) -> Result<ResultingMembership, ChangeError> {
    let Some(at_request) = health::now(core) else { return Err(core.not_leader().into()) };
    let turn = turn(core, Instant::now() + TURN).await?;
    // Another change may have been made while this one waited: two that are safe alone can be unsafe together.
    let has_changed = health::now(core).is_some_and(|now| now.voters() != at_request.voters());
    let turn = finish_with(core, turn).await?;
    let (situation, metrics) = health::known(core).await?;
    let resulting = situation.check(requested).map_err(ChangeError::Refused)?;
    let (change, retain) = match requested {
        MembershipChange::Promote(node) => (ChangeMembers::AddVoterIds(one(node)), true),
        MembershipChange::Demote(node) => (ChangeMembers::RemoveVoters(one(node)), true),
        MembershipChange::Remove(node) if situation.voters().contains(&node) => {
            (ChangeMembers::RemoveVoters(one(node)), false)
        }
        MembershipChange::Remove(node) if situation.members.contains_key(&node) => {
            (ChangeMembers::RemoveNodes(one(node)), false)
        }
        MembershipChange::Remove(_) => return Ok(resulting),
    };
    if resulting.voters == situation.voters() && !matches!(change, ChangeMembers::RemoveNodes(_)) {
        return Ok(resulting);
    }
    if has_changed {
        return Err(ChangeError::Refused(CHANGED_MEANWHILE.to_owned()));
    }
    if !resulting.voters.contains(&core.node()) {
        let leader = handover::hand_over(core, None, Instant::now() + CHANGE).await?;
        return Err(Unavailable::NotLeader { leader: Some(leader) }.into());
    }
    log_zone_warning(core, &situation, requested);
    apply(core, turn, &metrics, change, retain).await?;
    Ok(resulting)
}

/// The CLI and the console warn too, but promotions and removals also happen without them.
fn log_zone_warning(core: &Core, situation: &Situation, change: MembershipChange) {
    let (promoted, leaving) = match change {
        MembershipChange::Promote(node) => (Some(node), None),
        MembershipChange::Demote(node) | MembershipChange::Remove(node) => (None, Some(node)),
    };
    let find_zone = |node: NodeId| {
        if node == core.node() {
            return core.placement.zone.clone();
        }
        core.peers.read(node, |observed| observed.vitals.as_ref()?.placement.zone.clone())
    };
    let members = situation.members.iter().map(|(node, standing)| ZonedMember {
        node: *node,
        zone: find_zone(*node),
        is_voter: standing.is_voter,
        is_healthy: situation.is_healthy(*node),
    });

    let zones = Zones(members.collect());
    if let Some(warning) = zones.warn_of_change(promoted, leaving) {
        tracing::warn!(?change, "{warning}");
    }
}

/// The membership that a change would result in. Changes nothing.
pub(crate) async fn preview(
    core: &Core,
    requested: MembershipChange,
) -> Result<ResultingMembership, ChangeError> {
    let (situation, _) = health::known(core).await?;
    situation.check(requested).map_err(ChangeError::Refused)
}

/// Adds a node as a learner, or changes a member's addresses, after the node has answered at its new address.
pub(crate) async fn introduce(core: &Core, node: NodeId, member: Member) -> Result<(), ChangeError> {
    if core.gone().contains(&node) {
        return Err(ChangeError::Refused(given_up(node)));
    }
    let peer = Peer { node: Some(node), addr: member.peer_addr.clone() };
    if let Err(error) = core.dial(peer, DIAL).await {
        let own = core.node();
        return Err(ChangeError::Refused(format!(
            "node {node} cannot be reached at {} from node {own}: {error}; is --advertise-address correct?",
            member.peer_addr
        )));
    }
    let turn = turn(core, Instant::now() + TURN).await?;
    let turn = finish_with(core, turn).await?;
    let metrics = core.raft.metrics().borrow_watched().clone();
    let change = match metrics.membership_config.get_node(&node.0) {
        Some(known) if *known == member => return Ok(()),
        Some(_) => ChangeMembers::SetNodes(BTreeMap::from([(node.0, member)])),
        None => ChangeMembers::AddNodes(BTreeMap::from([(node.0, member)])),
    };
    apply(core, turn, &metrics, change, true).await
}

/// Finishes a change that another leader began and did not finish. Does nothing if there is none.
pub(crate) async fn finish(core: &Core) -> Result<(), ChangeError> {
    if !core.leads() {
        return Err(core.not_leader().into());
    }
    let turn = turn(core, Instant::now() + TURN).await?;
    finish_with(core, turn).await.map(drop)
}

/// Whether a change has begun and is not finished.
pub(crate) fn is_under_way(metrics: &RaftMetrics<Types>) -> bool {
    let (effective, committed) = (&metrics.membership_config, &metrics.committed_membership_config);
    effective.log_id() != committed.log_id() || effective.get_joint_config().len() > 1
}

/// Waits for the right to change the membership.
pub(crate) async fn turn(core: &Core, deadline: Instant) -> Result<Turn, ChangeError> {
    let turn = time::timeout_at(deadline, Arc::clone(&core.changing).lock_owned()).await;
    if core.is_stopping() {
        return Err(Unavailable::Stopping.into());
    }
    turn.map_err(|_| ChangeError::Refused(UNDER_WAY.to_owned()))
}

/// As [`finish`], for a caller that has the turn already.
async fn finish_with(core: &Core, mut turn: Turn) -> Result<Turn, ChangeError> {
    let deadline = Instant::now() + CHANGE;
    loop {
        let metrics = core.raft.metrics().borrow_watched().clone();
        if !is_under_way(&metrics) {
            return Ok(turn);
        }
        if !core.leads() {
            return Err(core.not_leader().into());
        }
        if metrics.membership_config.log_id() == metrics.committed_membership_config.log_id() {
            // Both sets of voters decide until the joint configuration ends. This empty change ends it.
            let rest = ChangeMembers::AddVoterIds(BTreeSet::new());
            apply(core, turn, &metrics, rest, true).await?;
            turn = self::turn(core, deadline).await?;
        } else if Instant::now() >= deadline {
            return Err(ChangeError::Refused(UNDER_WAY.to_owned()));
        } else {
            time::sleep(health::LOOK).await;
        }
    }
}

/// Changes the membership that `metrics` show, and keeps the turn until the change is made or has failed. The change
/// continues even if the caller stops waiting: otherwise it could end between its two steps.
async fn apply(
    core: &Core,
    turn: Turn,
    metrics: &RaftMetrics<Types>,
    change: ChangeMembers<u64, Member>,
    retain: bool,
) -> Result<(), ChangeError> {
    let raft = core.raft.clone();
    let last_membership_log_id = *metrics.membership_config.log_id();
    let changing = tokio::spawn(async move {
        let unchanged = Precondition::LastMembershipLogId { last_membership_log_id };
        let changed = raft.change_membership_if(change, retain, [unchanged]).await;
        drop(turn);
        changed
    });
    let Ok(Ok(changed)) = time::timeout(CHANGE, changing).await else {
        return Err(Unavailable::Timeout { outcome_unknown: true }.into());
    };
    // A change of voters takes two steps, and leadership may be lost between them.
    let has_begun =
        *core.raft.metrics().borrow_watched().membership_config.log_id() != last_membership_log_id;
    match changed {
        Ok(_) => Ok(()),
        // Raft may have stopped after it appended the change.
        Err(RaftError::Fatal(_)) => Err(Unavailable::Timeout { outcome_unknown: true }.into()),
        Err(RaftError::APIError(error)) => Err(match error {
            ClientWriteError::ForwardToLeader(_) if !has_begun => core.not_leader().into(),
            ClientWriteError::ForwardToLeader(_) | ClientWriteError::LogEntryDiscarded(_) => {
                Unavailable::Timeout { outcome_unknown: true }.into()
            }
            ClientWriteError::ChangeMembershipError(error) => in_words(&error),
            ClientWriteError::PreconditionFailed(_) => ChangeError::Refused(CHANGED_MEANWHILE.to_owned()),
        }),
    }
}

fn in_words(error: &openraft::type_config::alias::ChangeMembershipErrorOf<Types>) -> ChangeError {
    ChangeError::Refused(match error {
        ChangeMembershipError::InProgress(_) | ChangeMembershipError::UncommittedLeaderLog(_) => {
            UNDER_WAY.to_owned()
        }
        ChangeMembershipError::EmptyMembership(_) => "the last voter cannot be removed".to_owned(),
        ChangeMembershipError::LearnerNotFound(missing) => {
            format!("node {} is no longer a member", missing.node_id)
        }
        ChangeMembershipError::UnsupportedMembershipTransition(_)
        | ChangeMembershipError::NodeMetadataChanged(_) => CHANGED_MEANWHILE.to_owned(),
        // These concern kinds of membership that this crate does not use.
        ChangeMembershipError::UnprovenReadWriteIntersection(_)
        | ChangeMembershipError::WriteVoterWithoutReceiveLogs(_)
        | ChangeMembershipError::UserDefined(_) => error.to_string(),
    })
}

fn one(node: NodeId) -> BTreeSet<u64> {
    BTreeSet::from([node.0])
}

const UNDER_WAY: &str = "another membership change is in progress: try again when it has finished. If it does not \
    finish, check for unreachable voters, because a quorum must commit it";
const CHANGED_MEANWHILE: &str =
    "the membership has changed in the meantime: check the members before you retry";
/// How long a change waits for the one before it.
const TURN: Duration = Duration::from_secs(4);
const CHANGE: Duration = Duration::from_secs(4);
/// Timeout for reaching a node that wants to join. Its distance is not known yet, and connecting takes three round trips.
const DIAL: Duration = Duration::from_secs(4);
