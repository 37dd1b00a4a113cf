//! Joins a node to the cluster: the requests of the node, and the answers of the leader.

use std::collections::BTreeSet;
use std::time::Duration;

use openraft::RaftMetrics;
use openraft::async_runtime::watch::WatchReceiver;
use tokio::time::{self, Instant};

use super::safety::{MembershipChange, given_up};
use super::{ChangeError, change, health};
use crate::core::{Asked, Core};
use crate::identity::{Member, NodeId};
use crate::network::{Channel, Peer};
use crate::raft::Types;
use crate::start_error::StartError;
use crate::wire::{JoinAnswer, Request, Response};

/// The state in which a node joins.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Coming {
    /// Its disk is empty.
    pub(crate) is_new: bool,
    /// It may stay a learner: it was a member before, or the layer above promotes nodes.
    pub(crate) may_learn: bool,
}

/// Whether this node has the role that it needs, and the membership its current addresses, as far as it knows.
pub(crate) fn is_settled(core: &Core, may_learn: bool) -> bool {
    is_member(core, &core.raft.metrics().borrow_watched().clone(), may_learn)
}

fn is_member(core: &Core, metrics: &RaftMetrics<Types>, may_learn: bool) -> bool {
    let node = core.node().0;
    let membership = &metrics.membership_config;
    let may_stay = may_learn || membership.voter_ids().any(|voter| voter == node);
    may_stay && membership.get_node(&node) == Some(&core.member)
}

/// Asks `peers`, and the leaders that they name, until this node is a member with its current addresses, and a
/// voter unless it may stay a learner.
pub(crate) async fn join(
    core: &Core,
    peers: &[String],
    coming: Coming,
    deadline: Instant,
) -> Result<(), StartError> {
    // Different nodes give different reasons, and the useful one is not always the last.
    let mut reasons = BTreeSet::new();
    let mut hint: Option<Peer> = None;
    for round in 0_usize.. {
        if is_settled(core, coming.may_learn) {
            return Ok(());
        }
        let answer = if core.leads() {
            admit(core, core.node(), core.member.clone(), false).await
        } else {
            match hint.take().or_else(|| candidate(core, peers, round)) {
                Some(target) => ask(core, target, coming.is_new).await,
                // The only node of a cluster becomes the leader soon, and then corrects its changed address by itself.
                None if core.knows_itself(coming.may_learn) => {
                    JoinAnswer::NotNow("it is not the leader yet".to_owned())
                }
                None => break,
            }
        };
        let mut pause = SHORTEST_PAUSE;
        match answer {
            // The node is a member only once its own disk says so: otherwise the next start would find an empty
            // disk, and take the log for lost.
            JoinAnswer::Done if coming.is_new => {
                return until_settled(core, coming.may_learn, deadline).await;
            }
            JoinAnswer::Done => return Ok(()),
            JoinAnswer::CatchingUp => reasons = BTreeSet::from(["catching up".to_owned()]),
            JoinAnswer::Leader { node, addr } => hint = Some(Peer { node: Some(node), addr }),
            JoinAnswer::NotNow(reason) => {
                pause = LONGEST_PAUSE;
                if reasons.len() < MAX_REASONS && reasons.insert(reason.clone()) {
                    tracing::warn!(reason, "not a member yet; retrying");
                }
            }
            JoinAnswer::Refused(reason) => return Err(StartError::Refused(reason)),
        }
        if Instant::now() + pause >= deadline || core.is_stopping() {
            break;
        }
        time::sleep(pause).await;
    }
    let reasons: Vec<String> = reasons.into_iter().collect();
    let asked = if reasons.is_empty() { "no peer was contacted".to_owned() } else { reasons.join("; ") };
    Err(StartError::NotJoined(asked))
}

/// Waits until the membership that the leader has decided is replicated to this node.
async fn until_settled(core: &Core, may_learn: bool, deadline: Instant) -> Result<(), StartError> {
    tracing::info!("the cluster has added this node; waiting for replication");
    let arrival = core.raft.wait(Some(deadline.saturating_duration_since(Instant::now())));
    let arrived = arrival.metrics(|metrics| is_member(core, metrics, may_learn), "the membership").await;
    arrived.map(drop).map_err(|_| StartError::NotJoined("no data was replicated to this node".to_owned()))
}

/// The peer to ask in this round: the configured ones and those of the last known membership take turns.
fn candidate(core: &Core, peers: &[String], round: usize) -> Option<Peer> {
    let metrics = core.raft.metrics().borrow_watched().clone();
    let known = metrics.membership_config.nodes().filter(|(id, _)| **id != core.node().0);
    let known = known.map(|(id, member)| core.addresses.peer(NodeId(*id), &member.peer_addr));
    let configured = peers.iter().map(|addr| Peer { node: None, addr: addr.clone() });
    let all: Vec<Peer> = configured.chain(known).collect();
    all.get(round.checked_rem(all.len())?).cloned()
}

async fn ask(core: &Core, target: Peer, is_new: bool) -> JoinAnswer {
    let is_fresh = is_new && core.raft.metrics().borrow_watched().last_log_index.is_none();
    let request = Request::Join { member: core.member.clone(), is_fresh };
    let addr = target.addr.clone();
    match core.ask(target, Channel::Call, &request, STEP, None).await {
        Asked::Answered(Response::Join(answer)) => answer,
        Asked::Answered(_) | Asked::NotSent | Asked::Unknown | Asked::TimedOut => {
            JoinAnswer::NotNow(format!("{addr} does not respond"))
        }
    }
}

/// Carries out the next step of the join of `node`.
pub(crate) async fn admit(core: &Core, node: NodeId, member: Member, is_fresh: bool) -> JoinAnswer {
    if core.gone().contains(&node) {
        return JoinAnswer::Refused(given_up(node));
    }
    if !core.leads() {
        return match core.leader().and_then(|leader| Some((leader, core.peer(leader)?))) {
            Some((node, peer)) => JoinAnswer::Leader { node, addr: peer.addr },
            None => JoinAnswer::NotNow("no leader at the moment".to_owned()),
        };
    }
    let metrics = core.raft.metrics().borrow_watched().clone();
    let membership = &metrics.membership_config;
    let known = membership.get_node(&node.0);
    let is_voter = membership.voter_ids().any(|voter| voter == node.0);
    let situation = health::situation(core, &metrics);
    // A learner must still have the entries that it has confirmed; otherwise its disk was emptied.
    let standing = situation.as_ref().and_then(|situation| situation.members.get(&node));
    let has_confirmed = standing.is_some_and(|standing| standing.lag.is_some());
    if is_fresh && (is_voter || (known.is_some() && has_confirmed)) {
        return JoinAnswer::Refused(format!(
            "node {node} is already a member, but its data directory is empty. Node IDs are never reused: remove \
             it, and join as a new node"
        ));
    }
    let is_enough = is_voter || !core.promotes;
    let changed = if known != Some(&member) {
        change::introduce(core, node, member).await
    } else if metrics.membership_config.log_id() != metrics.committed_membership_config.log_id() {
        // A membership that is not committed may still be dropped.
        return JoinAnswer::CatchingUp;
    } else if is_enough {
        return JoinAnswer::Done;
    } else if situation.is_some_and(|situation| situation.has_caught_up(node)) {
        change::grant(core, MembershipChange::Promote(node)).await.map(drop)
    } else {
        return JoinAnswer::CatchingUp;
    };
    match changed {
        Ok(()) if is_enough => JoinAnswer::Done,
        Ok(()) => JoinAnswer::CatchingUp,
        Err(ChangeError::Unavailable(error)) => JoinAnswer::NotNow(error.to_string()),
        Err(ChangeError::Refused(reason)) => JoinAnswer::NotNow(reason),
    }
}

/// Pause after an answer that helped.
const SHORTEST_PAUSE: Duration = Duration::from_millis(50);
/// Pause after one that did not.
const LONGEST_PAUSE: Duration = Duration::from_millis(250);
const STEP: Duration = Duration::from_secs(10);
/// At most this many different reasons are listed in the error.
const MAX_REASONS: usize = 8;
