//! Sends openraft's requests to other nodes over a [`Transport`].
//!
//! No request has a deadline of its own, whatever openraft suggests: it fails when its connection is silent. So a batch
//! need not be sized to its link, and a late response still counts.

use std::future::Future;
use std::sync::Arc;

use futures_util::future::{self, BoxFuture, Either};
use futures_util::stream::{BoxStream, Stream};
use openraft::OptionalSend;
use openraft::errors::{RPCError, ReplicationClosed, StreamingError, Unreachable};
use openraft::network::{RPCOption, RaftNetworkFactory, RaftNetworkV2};
use openraft::raft::{
    AppendEntriesRequest, AppendResult, SnapshotResponse, TransferLeaderRequest, TransferLeaderResponse,
    VoteRequest, VoteResponse,
};
use openraft::type_config::alias::SnapshotOf;

use super::addresses::AddressBook;
use super::convert::{self, log_id, position, vote, vote_record};
use super::machine_store::SnapshotData;
use super::transfers::Transfers;
use super::{Member, Types, Vote, replication, snapshot_sender};
use crate::identity::NodeId;
use crate::network::{Channel, Transport, TransportError, UNTIL_SILENT};
use crate::peers::Peers;
use crate::wire::{Candidacy, Request, Response};

/// Makes openraft's connections.
#[derive(Clone)]
pub(crate) struct Network {
    pub(crate) transport: Arc<dyn Transport>,
    pub(crate) addresses: AddressBook,
    pub(crate) peers: Arc<Peers>,
    pub(crate) transfers: Transfers,
}

/// openraft's connection to one node, for one purpose.
#[derive(Clone)]
pub(crate) struct Connection {
    pub(super) network: Network,
    pub(super) target: NodeId,
    /// The address of the target when the connection was made.
    addr: Arc<str>,
    /// Where its entries or heartbeats go.
    pub(super) append_channel: Channel,
}

/// Why a request has no proper response.
#[derive(Debug, thiserror::Error)]
pub(super) enum RequestError {
    #[error(transparent)]
    Transport(#[from] TransportError),
    #[error("{0}")]
    Rejected(String),
}

pub(super) type RpcResult<T> = Result<T, RPCError<Types>>;

impl RaftNetworkFactory<Types> for Network {
    type Network = Connection;

    async fn new_client(&mut self, target: u64, member: &Member) -> Connection {
        let addr = member.peer_addr.as_str().into();
        Connection { network: self.clone(), target: NodeId(target), addr, append_channel: Channel::Log }
    }

    async fn new_heartbeat_client(&mut self, target: u64, member: &Member) -> Connection {
        Connection { append_channel: Channel::Beat, ..self.new_client(target, member).await }
    }
}

impl Connection {
    pub(super) async fn ask(&self, channel: Channel, request: &Request) -> Result<Response, RequestError> {
        let Network { transport, addresses, peers, .. } = &self.network;
        let bytes = convert::encode(request).map_err(RequestError::rejected)?;
        let peer = addresses.peer(self.target, &self.addr);

        let answer = transport.call(peer, channel, bytes, UNTIL_SILENT).await;
        if let Err(TransportError::NotSent { addr, .. }) = &answer {
            addresses.fail(self.target.0, addr);
        }
        let response = convert::decode(&answer?).map_err(RequestError::rejected)?;
        let Response::Failed(reason) = response else { return Ok(response) };

        if channel != Channel::Beat && peers.record_rejection(self.target) {
            tracing::warn!(member = %self.target, reason, "a member rejects log entries or a snapshot");
        }
        Err(RequestError::Rejected(reason))
    }

    async fn ask_vote(&self, request: Request) -> RpcResult<VoteResponse<Types>> {
        let response = self.ask(Channel::Beat, &request).await?;
        let Response::Vote { vote: answer, is_granted, last } = response else {
            return Err(RequestError::unexpected().into());
        };
        Ok(VoteResponse::new(vote(answer), last.map(log_id), is_granted))
    }
}

impl RaftNetworkV2<Types> for Connection {
    type SnapshotData = SnapshotData;

    async fn append_entries(
        &mut self,
        rpc: AppendEntriesRequest<Types>,
        _: RPCOption,
    ) -> RpcResult<AppendResult<Types>> {
        replication::append(self, rpc).await
    }

    fn stream_append<S>(
        &mut self,
        input: S,
        _: RPCOption,
    ) -> BoxFuture<'_, RpcResult<BoxStream<'_, RpcResult<AppendResult<Types>>>>>
    where
        S: Stream<Item = AppendEntriesRequest<Types>> + OptionalSend + Unpin + 'static,
    {
        Box::pin(future::ready(Ok(replication::pipeline(self, Box::pin(input)))))
    }

    async fn vote(&mut self, rpc: VoteRequest<Types>, _: RPCOption) -> RpcResult<VoteResponse<Types>> {
        self.ask_vote(Request::Vote(candidacy(&rpc))).await
    }

    async fn pre_vote(&mut self, rpc: VoteRequest<Types>, _: RPCOption) -> RpcResult<VoteResponse<Types>> {
        self.ask_vote(Request::PreVote(candidacy(&rpc))).await
    }

    async fn full_snapshot(
        &mut self,
        leader: Vote,
        snapshot: SnapshotOf<Types, SnapshotData>,
        cancel: impl Future<Output = ReplicationClosed> + OptionalSend + 'static,
        _: RPCOption,
    ) -> Result<SnapshotResponse<Types>, StreamingError<Types>> {
        let sending = std::pin::pin!(snapshot_sender::send(self, vote_record(&leader), snapshot));
        match future::select(sending, std::pin::pin!(cancel)).await {
            Either::Left((Ok(answer), _)) => Ok(SnapshotResponse::new(vote(answer))),
            Either::Left((Err(error), _)) => Err(RPCError::from(error).into()),
            Either::Right((closed, _)) => Err(StreamingError::Closed(closed)),
        }
    }

    async fn transfer_leader(
        &mut self,
        rpc: TransferLeaderRequest<Types>,
        _: RPCOption,
    ) -> RpcResult<TransferLeaderResponse<Types>> {
        let request = Request::Transfer {
            from: vote_record(rpc.from_leader()),
            to: NodeId(*rpc.to_node_id()),
            last: rpc.last_log_id().copied().map(position),
        };
        let Response::Transfer(refusal) = self.ask(Channel::Beat, &request).await? else {
            return Err(RequestError::unexpected().into());
        };
        // openraft logs the reason and does nothing else with it.
        refusal.map_or(Ok(Ok(())), |reason| Err(RequestError::Rejected(reason).into()))
    }
}

impl RequestError {
    #[expect(clippy::needless_pass_by_value, reason = "for map_err")]
    pub(super) fn rejected(reason: impl ToString) -> Self {
        Self::Rejected(reason.to_string())
    }

    pub(super) fn unexpected() -> Self {
        Self::rejected("unexpected response type")
    }
}

impl From<RequestError> for RPCError<Types> {
    /// openraft pauses before its next attempt only after this kind of error.
    fn from(error: RequestError) -> Self {
        Self::Unreachable(Unreachable::from_string(error.to_string()))
    }
}

fn candidacy(rpc: &VoteRequest<Types>) -> Candidacy {
    Candidacy {
        vote: vote_record(&rpc.vote),
        last: rpc.last_log_id.map(position),
        is_transfer: rpc.leadership_transfer_from.is_some(),
    }
}
