//! Sends openraft's requests to other nodes over a [`Transport`].

use std::collections::BTreeMap;
use std::future::Future;
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, Mutex, PoisonError};
use std::time::Duration;

use futures_util::future::{self, Either};
use openraft::OptionalSend;
use openraft::errors::{RPCError, ReplicationClosed, StreamingError, Timeout, Unreachable};
use openraft::network::{RPCOption, RPCTypes, RaftNetworkFactory, RaftNetworkV2};
use openraft::raft::{
    AppendEntriesRequest, AppendEntriesResponse, SnapshotResponse, TransferLeaderRequest,
    TransferLeaderResponse, VoteRequest, VoteResponse,
};
use openraft::type_config::alias::SnapshotOf;
use tokio::time::Instant;

use super::convert::{self, log_id, position, vote, vote_record};
use super::machine_store::SnapshotData;
use super::transfers::Transfers;
use super::{Member, SNAPSHOT_STEP, Types};
use crate::identity::NodeId;
use crate::network::{Channel, Peer, Transport, TransportError};
use crate::wire::{AppendAnswer, Candidacy, Request, Response};

/// The current addresses of the members. openraft keeps a connection when a member's address changes, so a connection
/// looks up the address here for each request.
///
/// The membership can record a new address only once there is a leader. When all members have moved, there is none
/// before they reach each other. So an address at which a member has answered takes precedence over the one in the
/// membership.
#[derive(Clone, Default)]
pub(crate) struct AddressBook(Arc<Mutex<BTreeMap<u64, Addresses>>>);

struct Addresses {
    /// The address in the membership.
    listed: String,
    /// The address to try first.
    first: String,
    /// The address to try when the first one fails.
    second: Option<String>,
}

impl AddressBook {
    /// Takes the addresses from the membership. A changed one replaces those that were found before.
    pub(crate) fn learn<'m>(&self, members: impl Iterator<Item = (&'m u64, &'m Member)>) {
        let mut book = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        for (id, member) in members {
            let listed = &member.peer_addr;
            if book.get(id).is_none_or(|known| known.listed != *listed) {
                let addresses = Addresses { listed: listed.clone(), first: listed.clone(), second: None };
                book.insert(*id, addresses);
            }
        }
    }

    /// Records that the node has answered at `addr`.
    pub(crate) fn find(&self, node: NodeId, addr: &str) {
        let mut book = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        if let Some(known) = book.get_mut(&node.0).filter(|known| known.first != addr) {
            known.second = Some(std::mem::replace(&mut known.first, addr.to_owned()));
        }
    }

    /// Records that the node was not reached at `addr`: its other address is next.
    fn fail(&self, node: u64, addr: &str) {
        let mut book = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        if let Some(Addresses { first, second: Some(second), .. }) = book.get_mut(&node)
            && *first == *addr
        {
            std::mem::swap(first, second);
        }
    }

    /// The address of a node; `otherwise` when it is not in the book.
    pub(crate) fn peer(&self, node: NodeId, otherwise: &str) -> Peer {
        let book = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        let addr = book.get(&node.0).map_or(otherwise, |known| known.first.as_str()).to_owned();
        Peer { node: Some(node), addr }
    }
}

/// Makes openraft's connections.
pub(crate) struct Network {
    node: NodeId,
    addresses: AddressBook,
    transport: Arc<dyn Transport>,
    transfers: Transfers,
    /// The minimum timeout for an answer to entries, because the follower syncs its disk first.
    append_ttl: Duration,
}

/// openraft's connection to one node, for one purpose.
pub(crate) struct Connection {
    node: NodeId,
    target: u64,
    addresses: AddressBook,
    /// The address of the target when the connection was made.
    addr: String,
    transport: Arc<dyn Transport>,
    transfers: Transfers,
    append_ttl: Duration,
}

impl Network {
    pub(crate) fn new(
        node: NodeId,
        transport: Arc<dyn Transport>,
        addresses: AddressBook,
        transfers: Transfers,
        append_ttl: Duration,
    ) -> Self {
        Self { node, addresses, transport, transfers, append_ttl }
    }
}

impl RaftNetworkFactory<Types> for Network {
    type Network = Connection;

    async fn new_client(&mut self, target: u64, member: &Member) -> Connection {
        Connection {
            node: self.node,
            target,
            addresses: self.addresses.clone(),
            addr: member.peer_addr.clone(),
            transport: Arc::clone(&self.transport),
            transfers: self.transfers.clone(),
            append_ttl: self.append_ttl,
        }
    }
}

type RpcResult<T> = Result<T, RPCError<Types>>;

impl Connection {
    async fn ask(
        &self,
        channel: Channel,
        request: &Request,
        kind: RPCTypes,
        ttl: Duration,
    ) -> RpcResult<Response> {
        let bytes = convert::encode(request).map_err(|error| unreachable(&error.to_string()))?;
        let peer = self.addresses.peer(NodeId(self.target), &self.addr);
        let answer = self.transport.call(peer, channel, bytes, ttl).await;
        if let Err(TransportError::NotSent { addr, .. }) = &answer {
            self.addresses.fail(self.target, addr);
        }
        match answer {
            Ok(answer) => match convert::decode(&answer) {
                Ok(Response::Failed(reason)) => Err(unreachable(&reason)),
                Ok(response) => Ok(response),
                Err(error) => Err(unreachable(&error.to_string())),
            },
            Err(TransportError::TimedOut { within, .. }) => Err(RPCError::Timeout(Timeout {
                action: kind,
                id: self.node.0,
                target: self.target,
                timeout: within,
            })),
            Err(error @ (TransportError::NotSent { .. } | TransportError::NoAnswer { .. })) => {
                Err(unreachable(&error.to_string()))
            }
        }
    }

    async fn ask_vote(&self, request: Request, option: &RPCOption) -> RpcResult<VoteResponse<Types>> {
        let response = self.ask(Channel::Beat, &request, RPCTypes::Vote, option.soft_ttl()).await?;
        let Response::Vote { vote: answer, is_granted, last } = response else { return Err(unexpected()) };
        Ok(VoteResponse::new(vote(answer), last.map(log_id), is_granted))
    }

    async fn send_snapshot(
        &self,
        leader: &openraft::type_config::alias::VoteOf<Types>,
        snapshot: SnapshotOf<Types, SnapshotData>,
    ) -> Result<SnapshotResponse<Types>, StreamingError<Types>> {
        let SnapshotData::Sent(mut reader) = snapshot.snapshot else {
            return Err(unreachable("there is no snapshot to read").into());
        };
        let vote_of_leader = vote_record(leader);
        let session = session(vote_of_leader.term);
        let begun = Instant::now();
        let mut offset = 0;
        loop {
            let part = reader.next(SNAPSHOT_PART_BYTES).map_err(|error| unreachable(&error.to_string()))?;
            let Some(bytes) = part else { break };
            let length = bytes.len() as u64;
            let part = Request::SnapshotPart { session, offset, bytes };
            offset += length;
            let response = self.ask_again(&part).await?;
            if response != (Response::SnapshotPart { next: offset }) {
                return Err(unexpected().into());
            }
            self.transfers.record_progress(begun);
        }
        let end = Request::SnapshotEnd {
            session,
            length: offset,
            vote: vote_of_leader,
            last: snapshot.meta.last_log_id.map(position),
            membership: convert::encode_membership(&snapshot.meta.last_membership)
                .map_err(|error| unreachable(&error.to_string()))?,
        };
        loop {
            let response = self.ask_again(&end).await?;
            self.transfers.record_progress(begun);
            if let Response::Snapshot { vote: answer } = response {
                return Ok(SnapshotResponse::new(vote(answer)));
            }
            // Or the receiver has the whole snapshot, and is still installing it.
            if response != (Response::SnapshotPart { next: offset }) {
                return Err(unexpected().into());
            }
        }
    }

    /// Repeats a request until an answer comes in time. Otherwise the whole snapshot would have to be sent again after
    /// one lost message. The receiver ignores parts that it already has.
    async fn ask_again(&self, request: &Request) -> RpcResult<Response> {
        let mut ttl = SNAPSHOT_FIRST_STEP;
        loop {
            match self.ask(Channel::Snapshot, request, RPCTypes::InstallSnapshot, ttl).await {
                Err(RPCError::Timeout(_)) if ttl < SNAPSHOT_STEP => ttl *= 2,
                answered => return answered,
            }
        }
    }
}

impl RaftNetworkV2<Types> for Connection {
    type SnapshotData = SnapshotData;

    async fn append_entries(
        &mut self,
        rpc: AppendEntriesRequest<Types>,
        option: RPCOption,
    ) -> RpcResult<AppendEntriesResponse<Types>> {
        let (channel, ttl) = if rpc.entries.is_empty() {
            (Channel::Beat, option.soft_ttl())
        } else {
            (Channel::Log, option.soft_ttl().max(self.append_ttl))
        };
        let entries = rpc.entries.iter().map(|entry| {
            let entry = convert::encode_entry(entry).map_err(|error| unreachable(&error.to_string()))?;
            Ok((entry.position, entry.payload))
        });
        let request = Request::Append {
            vote: vote_record(&rpc.vote),
            prev: rpc.prev_log_id.map(position),
            entries: entries.collect::<RpcResult<_>>()?,
            committed: rpc.leader_commit.map(position),
        };
        let response = self.ask(channel, &request, RPCTypes::AppendEntries, ttl).await?;
        let Response::Append(answer) = response else { return Err(unexpected()) };
        Ok(match answer {
            AppendAnswer::Success => AppendEntriesResponse::Success,
            AppendAnswer::Partial(upto) => AppendEntriesResponse::PartialSuccess(upto.map(log_id)),
            AppendAnswer::Conflict => AppendEntriesResponse::Conflict,
            AppendAnswer::HigherVote(higher) => AppendEntriesResponse::HigherVote(vote(higher)),
        })
    }

    async fn vote(&mut self, rpc: VoteRequest<Types>, option: RPCOption) -> RpcResult<VoteResponse<Types>> {
        self.ask_vote(Request::Vote(candidacy(&rpc)), &option).await
    }

    async fn pre_vote(
        &mut self,
        rpc: VoteRequest<Types>,
        option: RPCOption,
    ) -> RpcResult<VoteResponse<Types>> {
        self.ask_vote(Request::PreVote(candidacy(&rpc)), &option).await
    }

    async fn full_snapshot(
        &mut self,
        leader: openraft::type_config::alias::VoteOf<Types>,
        snapshot: SnapshotOf<Types, SnapshotData>,
        cancel: impl Future<Output = ReplicationClosed> + OptionalSend + 'static,
        _option: RPCOption,
    ) -> Result<SnapshotResponse<Types>, StreamingError<Types>> {
        let sending = std::pin::pin!(self.send_snapshot(&leader, snapshot));
        match future::select(sending, std::pin::pin!(cancel)).await {
            Either::Left((sent, _)) => sent,
            Either::Right((closed, _)) => Err(StreamingError::Closed(closed)),
        }
    }

    async fn transfer_leader(
        &mut self,
        rpc: TransferLeaderRequest<Types>,
        option: RPCOption,
    ) -> RpcResult<TransferLeaderResponse<Types>> {
        let request = Request::Transfer {
            from: vote_record(rpc.from_leader()),
            to: NodeId(*rpc.to_node_id()),
            last: rpc.last_log_id().copied().map(position),
        };
        match self.ask(Channel::Beat, &request, RPCTypes::TransferLeader, option.soft_ttl()).await? {
            Response::Transfer(None) => Ok(Ok(())),
            // openraft logs the reason and does nothing else with it.
            Response::Transfer(Some(refusal)) => Err(unreachable(&refusal)),
            Response::Append(_)
            | Response::Vote { .. }
            | Response::SnapshotPart { .. }
            | Response::Snapshot { .. }
            | Response::ReadIndex(_)
            | Response::Call(_)
            | Response::Join(_)
            | Response::Failed(_)
            | Response::Pong
            | Response::Gossip(_)
            | Response::FindRun(_) => Err(unexpected()),
        }
    }
}

fn candidacy(rpc: &VoteRequest<Types>) -> Candidacy {
    Candidacy {
        vote: vote_record(&rpc.vote),
        last: rpc.last_log_id.map(position),
        is_transfer: rpc.leadership_transfer,
    }
}

fn unreachable(reason: &str) -> RPCError<Types> {
    RPCError::Unreachable(Unreachable::from_string(reason))
}

fn unexpected() -> RPCError<Types> {
    unreachable("unexpected response type")
}

/// Numbers the snapshots that a node sends, so that parts of two are never mixed. After a restart, the node can lead
/// only in another term.
fn session(term: u64) -> u64 {
    static NEXT: AtomicU64 = AtomicU64::new(0);
    (term << SENT_IN_A_TERM_BITS) | (NEXT.fetch_add(1, Ordering::Relaxed) % (1 << SENT_IN_A_TERM_BITS))
}

/// The numbers repeat after a million snapshots in a term.
const SENT_IN_A_TERM_BITS: u32 = 20;
const SNAPSHOT_PART_BYTES: usize = 256 << 10;
/// How long the first attempt to send a part waits for its answer. Each further attempt waits twice as long, up to
/// [`SNAPSHOT_STEP`].
const SNAPSHOT_FIRST_STEP: Duration = Duration::from_secs(2);
