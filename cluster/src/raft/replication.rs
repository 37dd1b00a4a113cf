//! Sends log entries to a member, without waiting for the responses to earlier ones.
//!
//! # Why
//! Otherwise a write would wait up to one more round trip for the message before it, and a member would catch up by
//! one batch per round trip, however wide its link is.

use futures_util::future::BoxFuture;
use futures_util::stream::{self, BoxStream, FuturesOrdered, StreamExt};
use openraft::EntryPayload;
use openraft::raft::{AppendEntriesRequest, AppendError, AppendResult, ConflictHint};

use super::Types;
use super::convert::{self, log_id, position, vote, vote_record};
use super::network::{Connection, RequestError, RpcResult};
use crate::wire::{AppendAnswer, Request, Response};

type Requests = BoxStream<'static, AppendEntriesRequest<Types>>;
type Appended = RpcResult<AppendResult<Types>>;

/// Sends the requests, and yields their responses in order, up to the first one that is no success.
pub(super) fn pipeline(connection: &Connection, requests: Requests) -> BoxStream<'_, Appended> {
    let pipeline =
        Pipeline { connection, requests: Some(requests), in_flight: FuturesOrdered::new(), bytes: 0 };
    stream::unfold(pipeline, async |mut pipeline| Some((pipeline.next().await?, pipeline))).boxed()
}

/// Sends one request.
pub(super) async fn append(connection: &Connection, rpc: AppendEntriesRequest<Types>) -> Appended {
    if connection.network.peers.is_isolated() {
        return Err(RequestError::rejected("not sent: no quorum responds to this leader").into());
    }

    let entries = rpc.entries.iter().map(|entry| {
        convert::encode_entry(entry)
            .map(|entry| (entry.position, entry.payload))
            .map_err(RequestError::rejected)
    });
    let request = Request::Append {
        vote: vote_record(&rpc.vote),
        prev: rpc.prev_log_id.map(position),
        entries: entries.collect::<Result<_, _>>()?,
        committed: rpc.leader_commit.map(position),
    };
    let (prev, last) = (rpc.prev_log_id, rpc.entries.last().map(|entry| entry.log_id));
    drop(rpc);

    let Response::Append(answer) = connection.ask(connection.append_channel, &request).await? else {
        return Err(RequestError::unexpected().into());
    };
    match answer {
        AppendAnswer::Success => Ok(Ok(last.or(prev))),
        AppendAnswer::Conflict(hint) => {
            let hint = hint.0.map(|positions| ConflictHint::new(positions.into_iter().map(log_id).collect()));
            Ok(Err(AppendError::Conflict { log_id: prev.ok_or_else(RequestError::unexpected)?, hint }))
        }
        AppendAnswer::HigherVote(higher) => Ok(Err(AppendError::HigherVote(vote(higher)))),
        AppendAnswer::Partial(_) => Err(RequestError::unexpected().into()),
    }
}

struct Pipeline<'c> {
    connection: &'c Connection,
    /// `None` once there are no more.
    requests: Option<Requests>,
    /// Each yields the length of its request too.
    in_flight: FuturesOrdered<BoxFuture<'c, (Appended, usize)>>,
    bytes: usize,
}

impl Pipeline<'_> {
    async fn next(&mut self) -> Option<Appended> {
        loop {
            let has_room = self.has_room();
            let requests = self.requests.as_mut().filter(|_| has_room);
            let can_send = requests.is_some();
            tokio::select! {
                biased;
                Some((appended, bytes)) = self.in_flight.next() => {
                    self.bytes -= bytes;
                    if !matches!(appended, Ok(Ok(_))) {
                        (self.requests, self.in_flight) = (None, FuturesOrdered::new());
                    }
                    return Some(appended);
                }
                request = async { requests?.next().await }, if can_send => match request {
                    Some(request) => self.send(request),
                    None => self.requests = None,
                },
                else => return None,
            }
        }
    }

    fn has_room(&self) -> bool {
        let Connection { network, target, .. } = self.connection;
        let is_within_limits = self.in_flight.len() < MAX_MESSAGES && self.bytes < MAX_BYTES;
        self.in_flight.is_empty() || (is_within_limits && network.peers.wants_pipelining(*target))
    }

    fn send(&mut self, request: AppendEntriesRequest<Types>) {
        let (connection, bytes) = (self.connection, count_bytes(&request));
        self.bytes += bytes;
        self.in_flight.push_back(Box::pin(async move { (append(connection, request).await, bytes) }));
    }
}

/// The bytes of a request's commands.
fn count_bytes(request: &AppendEntriesRequest<Types>) -> usize {
    let proposals = request.entries.iter().flat_map(|entry| match &entry.payload {
        EntryPayload::Normal(commands) => commands.proposals.as_slice(),
        EntryPayload::Blank | EntryPayload::Membership(_) => &[],
    });
    proposals.map(|proposal| proposal.command.len()).sum()
}

/// Half of what a node handles at once on one connection.
const MAX_MESSAGES: usize = 512;
/// Fills 200 Mbit/s at a round trip of 300 ms.
const MAX_BYTES: usize = 8 << 20;
