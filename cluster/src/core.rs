//! What all parts of a running node share: its Raft, its state, and the transport to its peers.
//!
//! Tasks that wait for a change of the leader or the members watch [`Core::leadership`]. Raft's metrics change
//! with each message, and each task that is woken needlessly may wake a thread.

use std::collections::BTreeSet;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{self, Arc, PoisonError, RwLock};
use std::time::Duration;

use futures_util::future::{self, Either};
use openraft::ServerState;
use openraft::async_runtime::watch::WatchReceiver;
use openraft::errors::{ClientWriteError, ForwardReason, ForwardToLeader, RaftError};
use tokio::sync::{Mutex, watch};
use tokio::time::{self, Instant};

use crate::clock::Clock;
use crate::conditions::Conditions;
use crate::config::{Placement, Timing};
use crate::disk_space::DiskSpace;
use crate::disk_waits::DiskWaits;
use crate::error::{Fatal, Unavailable};
use crate::fence::Fence;
use crate::handover_state::Handover;
use crate::identity::{Identity, Member, NodeId};
use crate::leases::Leases;
use crate::log::VoteRecord;
use crate::log_growth::LogGrowth;
use crate::machine::{Applied, Proposal};
use crate::network::{Channel, Peer, Transport, TransportError};
use crate::peers::Peers;
use crate::raft::addresses::AddressBook;
use crate::raft::{Answers, EntryCommands, MAX_ENTRY_BYTES, Raft, StoredMembership, Types, convert};
use crate::reports::Reports;
use crate::state::Store;
use crate::time::Time;
use crate::wire::{Request, Response};

pub(crate) struct Core {
    pub(crate) identity: Identity,
    /// How others reach this node.
    pub(crate) member: Member,
    pub(crate) timing: Timing,
    pub(crate) placement: Placement,
    pub(crate) raft: Raft,
    /// Notified when the leader, this node's role or the membership changes.
    pub(crate) leadership: watch::Sender<()>,
    /// The round trips and vitals of the other members.
    pub(crate) peers: Arc<Peers>,
    pub(crate) conditions: sync::Mutex<Conditions>,
    pub(crate) disk_waits: DiskWaits,
    pub(crate) log_growth: LogGrowth,
    pub(crate) handover: Handover,
    pub(crate) leases: Leases,
    pub(crate) store: Store,
    pub(crate) transport: Arc<dyn Transport>,
    pub(crate) clock: Arc<dyn Clock>,
    /// The nodes and certificates that this node refuses.
    pub(crate) fence: Fence,
    pub(crate) fatal: watch::Sender<Option<Fatal>>,
    pub(crate) is_stopping: AtomicBool,
    /// Whether this node, when it leads, makes voters of the nodes that join.
    pub(crate) promotes: bool,
    /// Locked while the membership is changed.
    pub(crate) changing: Arc<Mutex<()>>,
    /// Whether the disk is nearly full.
    pub(crate) space: Arc<DiskSpace>,
    /// Ids of removed nodes.
    pub(crate) gone: RwLock<BTreeSet<NodeId>>,
    /// The addresses of the members.
    pub(crate) addresses: AddressBook,
    /// Addresses where any member may be found.
    pub(crate) names: Vec<String>,
    /// The last report of each other member.
    pub(crate) reports: Reports,
    /// The time that log entries are stamped with.
    pub(crate) time: Arc<sync::Mutex<Time>>,
}

/// The result of a request to another node.
pub(crate) enum Asked {
    Answered(Response),
    /// The request was certainly not carried out.
    NotSent,
    /// The request may have been carried out, or may still be.
    Unknown,
    TimedOut,
}

impl Core {
    pub(crate) fn node(&self) -> NodeId {
        self.identity.node
    }

    pub(crate) fn is_stopping(&self) -> bool {
        self.is_stopping.load(Ordering::Acquire)
    }

    /// Reports that this process must stop. The first reason is kept.
    pub(crate) fn fail(&self, reason: String) {
        if self.is_stopping() {
            return;
        }
        tracing::error!(reason, "this node must stop");
        self.fatal.send_if_modified(|fatal| {
            let is_first = fatal.is_none();
            fatal.get_or_insert(Fatal { reason });
            is_first
        });
    }

    /// The leader, as far as this node knows.
    pub(crate) fn leader(&self) -> Option<NodeId> {
        self.raft.server_metrics().borrow_watched().current_leader.map(NodeId)
    }

    pub(crate) fn leads(&self) -> bool {
        self.leader() == Some(self.node())
    }

    /// The vote with which this node leads, if it does.
    pub(crate) fn leading_vote(&self) -> Option<VoteRecord> {
        let metrics = self.raft.server_metrics();
        let metrics = metrics.borrow_watched();
        let vote = convert::vote_record(&metrics.vote);
        (metrics.state == ServerState::Leader && vote.committed && vote.node == self.node().0).then_some(vote)
    }

    /// The newest membership, which may not be committed yet.
    pub(crate) fn membership(&self) -> Arc<StoredMembership> {
        Arc::clone(&self.raft.server_metrics().borrow_watched().membership_config)
    }

    pub(crate) fn other_members(&self) -> BTreeSet<NodeId> {
        self.membership().nodes().map(|(id, _)| NodeId(*id)).filter(|node| *node != self.node()).collect()
    }

    /// The index of the last entry in the log.
    pub(crate) fn last_index(&self) -> u64 {
        self.raft.metrics().borrow_watched().last_log_index.unwrap_or_default()
    }

    pub(crate) fn not_leader(&self) -> Unavailable {
        match self.leader() {
            Some(leader) if leader != self.node() => Unavailable::NotLeader { leader: Some(leader) },
            Some(_) | None => Unavailable::NoLeader,
        }
    }

    /// The address of a member.
    pub(crate) fn peer(&self, node: NodeId) -> Option<Peer> {
        Some(self.addresses.peer(node, &self.member_of(node)?.peer_addr))
    }

    pub(crate) fn member_of(&self, node: NodeId) -> Option<Member> {
        self.raft.server_metrics().borrow_watched().membership_config.get_node(&node.0).cloned()
    }

    /// Whether this node finds itself in the membership: as a voter, or with `may_learn` as a learner too.
    pub(crate) fn knows_itself(&self, may_learn: bool) -> bool {
        let metrics = self.raft.metrics();
        let metrics = metrics.borrow_watched();
        let membership = &metrics.membership_config;
        let is_voter = membership.voter_ids().any(|voter| voter == self.node().0);
        is_voter || (may_learn && membership.get_node(&self.node().0).is_some())
    }

    /// Ids of removed nodes.
    pub(crate) fn gone(&self) -> BTreeSet<NodeId> {
        self.gone.read().unwrap_or_else(PoisonError::into_inner).clone()
    }

    /// Checks that the expected node answers at an address, or returns why not.
    pub(crate) async fn dial(&self, peer: Peer, within: Duration) -> Result<(), String> {
        let request = convert::encode(&Request::Ping).map_err(|error| error.to_string())?;
        // Any answer will do: the transport has checked which node it is, and an earlier release may not know this request.
        match self.transport.call(peer, Channel::Call, request, within).await {
            Ok(_) => Ok(()),
            Err(TransportError::NotSent { reason, .. } | TransportError::NoAnswer { reason, .. }) => {
                Err(reason)
            }
            Err(TransportError::TimedOut { within, .. }) => Err(format!("no response within {within:?}")),
        }
    }

    /// Returns once a node other than `leader` leads.
    pub(crate) async fn leader_changes(&self, leader: NodeId) {
        let mut changes = self.leadership.subscribe();
        // The sender lives as long as `self`.
        drop(changes.wait_for(|()| self.leader().is_some_and(|now| now != leader)).await);
    }

    /// Waits before the next attempt after a temporary refusal; false when the deadline is too near or the node stops.
    /// Without a quorum it is soon false too, so that clients can try another node.
    pub(crate) async fn pause(&self, attempt: u32, deadline: Instant) -> bool {
        let pause = FIRST_PAUSE.saturating_mul(1 << attempt.min(4)).min(LONGEST_PAUSE);
        let until = Instant::now() + pause;
        let is_hopeless = attempt >= ATTEMPTS_WITHOUT_QUORUM && self.has_lost_quorum();
        if until >= deadline || is_hopeless || self.is_stopping() {
            return false;
        }
        time::sleep_until(until).await;
        true
    }

    /// The leader to send a request to, unless this node has lost contact with it.
    pub(crate) fn reachable_leader(&self) -> Option<NodeId> {
        self.leader().filter(|_| !self.has_lost_quorum())
    }

    /// Sends a request to a node. If `leader` is given, stops waiting once another node leads.
    pub(crate) async fn ask(
        &self,
        peer: Peer,
        channel: Channel,
        request: &Request,
        within: Duration,
        leader: Option<NodeId>,
    ) -> Asked {
        let Ok(bytes) = convert::encode(request) else { return Asked::NotSent };
        let asking = self.transport.call(peer, channel, bytes, within);
        let answer = match leader {
            None => asking.await,
            Some(leader) => match future::select(asking, std::pin::pin!(self.leader_changes(leader))).await {
                Either::Left((answer, _)) => answer,
                Either::Right(((), _)) => return Asked::Unknown,
            },
        };
        match answer {
            Ok(bytes) => match convert::decode(&bytes) {
                Ok(response) => Asked::Answered(response),
                Err(error) => {
                    tracing::warn!(%error, "malformed response");
                    Asked::Unknown
                }
            },
            Err(TransportError::NotSent { .. }) => Asked::NotSent,
            Err(TransportError::NoAnswer { .. }) => Asked::Unknown,
            Err(TransportError::TimedOut { .. }) => Asked::TimedOut,
        }
    }

    pub(crate) fn has_room_for(&self, proposal: &Proposal) -> bool {
        !self.space.is_short() || (self.space.can_free() && self.store.frees_space(proposal))
    }

    /// On the leader: puts commands into the log, and returns the result of each once it is applied.
    pub(crate) async fn propose(
        &self,
        proposals: Vec<Proposal>,
        deadline: Instant,
    ) -> Result<Vec<Applied>, Unavailable> {
        if proposals.iter().any(|proposal| proposal.command.len() > Proposal::MAX_COMMAND_BYTES) {
            return Err(Unavailable::TooLong);
        }
        if !proposals.iter().all(|proposal| self.has_room_for(proposal)) {
            return Err(Unavailable::Overloaded);
        }
        if self.leads() {
            self.learn_time(deadline).await;
        }
        // Entries are submitted in order, because each future sends its own when it is first polled.
        let entries = split(proposals).into_iter().map(|proposals| self.write(proposals, deadline));
        let answers = future::join_all(entries).await;
        together(answers)
    }

    pub(crate) async fn write(
        &self,
        proposals: Vec<Proposal>,
        deadline: Instant,
    ) -> Result<Vec<Applied>, Unavailable> {
        for attempt in 0.. {
            if self.is_stopping() {
                return Err(Unavailable::Stopping);
            }
            // An entry could not be committed now, and its outcome would stay unknown.
            if self.peers.is_isolated() {
                if self.pause(attempt, deadline).await {
                    continue;
                }
                break;
            }

            let commands = EntryCommands { at: self.stamp(), proposals: proposals.clone() };
            let written = time::timeout_at(deadline, self.raft.client_write(commands)).await;
            let forward = match written {
                Ok(Ok(response)) => {
                    let Answers(answers) = response.data;
                    return Ok(answers);
                }
                Ok(Err(RaftError::APIError(ClientWriteError::ForwardToLeader(forward)))) => forward,
                // Raft may have stopped after it appended the entry.
                Ok(Err(RaftError::APIError(_) | RaftError::Fatal(_))) | Err(_) => {
                    return Err(Unavailable::Timeout { outcome_unknown: true });
                }
            };
            self.check_forward(&forward)?;
            if !self.pause(attempt, deadline).await {
                break;
            }
        }
        Err(Unavailable::NoLeader)
    }

    /// A leader refuses right after its election and without a quorum, and then names itself or no leader: a retry
    /// is worthwhile. Otherwise another node leads.
    pub(crate) fn check_forward(&self, forward: &ForwardToLeader<Types>) -> Result<(), Unavailable> {
        match forward.reason {
            ForwardReason::LeaseExpired | ForwardReason::LeadershipTransfer => return Ok(()),
            ForwardReason::NotLeader => {}
        }
        match forward.leader_id {
            Some(leader) if leader != self.node().0 => {
                Err(Unavailable::NotLeader { leader: Some(NodeId(leader)) })
            }
            Some(_) => Ok(()),
            None if self.leads() => Ok(()),
            None => Err(Unavailable::NoLeader),
        }
    }

    /// Waits until this node has applied the entry at `index`.
    pub(crate) async fn applied(&self, index: u64, deadline: Instant) -> Result<(), Unavailable> {
        let mut progress = self.store.progress();
        let reached = progress.wait_for(|now| now.applied.is_some_and(|applied| applied.index >= index));
        match time::timeout_at(deadline, reached).await {
            Ok(Ok(_)) => Ok(()),
            Ok(Err(_)) => Err(Unavailable::Stopping),
            Err(_) => Err(Unavailable::Timeout { outcome_unknown: false }),
        }
    }
}

/// Combines the answers of several entries. The refusal of one entry does not hold for the others, so it is
/// returned only if none of them was appended.
fn together(answers: Vec<Result<Vec<Applied>, Unavailable>>) -> Result<Vec<Applied>, Unavailable> {
    let is_certain =
        |answer: &Result<_, Unavailable>| answer.as_ref().is_err_and(|no| !no.is_outcome_unknown());
    let nothing_was_done = answers.iter().all(is_certain);
    let all: Result<Vec<_>, _> = answers.into_iter().collect();
    match all {
        Ok(answers) => Ok(answers.into_iter().flatten().collect()),
        Err(refusal) if nothing_was_done => Err(refusal),
        Err(_) => Err(Unavailable::Timeout { outcome_unknown: true }),
    }
}

fn split(proposals: Vec<Proposal>) -> Vec<Vec<Proposal>> {
    let mut entries = Vec::new();
    let mut entry = Vec::new();
    let mut bytes = 0;
    for proposal in proposals {
        let length = proposal.command.len() + PROPOSAL_OVERHEAD_BYTES;
        if bytes + length > MAX_ENTRY_BYTES && !entry.is_empty() {
            entries.push(std::mem::take(&mut entry));
            bytes = 0;
        }
        bytes += length;
        entry.push(proposal);
    }
    if !entry.is_empty() {
        entries.push(entry);
    }
    entries
}

const PROPOSAL_OVERHEAD_BYTES: usize = 64;
const FIRST_PAUSE: Duration = Duration::from_millis(5);
const LONGEST_PAUSE: Duration = Duration::from_millis(50);
/// Their pauses add up to 375 ms.
const ATTEMPTS_WITHOUT_QUORUM: u32 = 10;

#[cfg(test)]
mod tests {
    use super::*;
    use crate::membership::{ChangeError, change};
    use crate::testing::machine::NamesLayer;
    use crate::testing::{Bug, Random, Setup, World, run};

    /// Changes the address of a node after its Raft has stopped.
    async fn move_without_raft(random: Random) -> Result<Result<(), ChangeError>, String> {
        let world = World::found(&random, Setup::of(1), Arc::new(NamesLayer { bug: Bug::None })).await;
        let node = world.node(NodeId(1)).ok_or("it does not run")?;
        let soon = Instant::now() + Duration::from_secs(10);
        node.read_barrier(soon).await.map_err(|error| error.to_string())?;
        let core = node.core();
        core.raft.shutdown().await.map_err(|error| error.to_string())?;
        let moved = Member { api_url: "https://elsewhere.example".to_owned(), ..core.member.clone() };
        Ok(change::introduce(core, core.node(), moved).await)
    }

    /// Raft may have appended the change before it stopped. `testing::outcomes` checks the same for writes.
    #[test]
    fn a_change_of_members_that_raft_does_not_answer_may_have_been_made() {
        let unknown = Unavailable::Timeout { outcome_unknown: true };
        assert_eq!(run(1, move_without_raft), Ok(Err(ChangeError::Unavailable(unknown))));
    }

    #[test]
    fn nothing_was_done_only_if_no_entry_was_appended() {
        let (no, done) = (Err(Unavailable::Overloaded), Ok(vec![Applied::Mismatch]));
        let unknown = Err(Unavailable::Timeout { outcome_unknown: true });
        assert_eq!(together(vec![no.clone(), no.clone()]), no);
        assert_eq!(together(vec![done.clone(), no.clone()]), unknown);
        assert_eq!(together(vec![no, unknown.clone()]), unknown);
        assert_eq!(together(vec![done.clone(), done]), Ok(vec![Applied::Mismatch, Applied::Mismatch]));
    }
}
