//! Answers the Raft requests of other nodes.

use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, Mutex, PoisonError};
use std::time::Duration;

use futures_util::FutureExt;
use futures_util::future::{BoxFuture, Shared};
use openraft::ServerState;
use openraft::async_runtime::watch::WatchReceiver;
use openraft::raft::{AppendEntriesRequest, AppendError, TransferLeaderRequest, VoteRequest, VoteResponse};
use openraft::type_config::alias::{SnapshotMetaOf, SnapshotOf};
use tokio::sync::watch;
use tokio::time;

use super::convert::{self, log_id, position, vote, vote_record};
use super::machine_store::SnapshotData;
use super::runtime::block_in_place;
use super::{Raft, Types};
use crate::identity::NodeId;
use crate::log::{LogEntry, VoteRecord};
use crate::state::{LogPosition, Progress, SnapshotWriter, Store};
use crate::wire::{AppendAnswer, Candidacy, Request, Response, Trailing};

/// Passes requests to the Raft of this node.
pub(crate) struct RaftService {
    raft: Raft,
    store: Store,
    /// The snapshot that is arriving.
    arriving: Mutex<Option<Arriving>>,
    snapshot_bytes: AtomicU64,
}

struct Arriving {
    from: NodeId,
    session: u64,
    stage: Stage,
}

enum Stage {
    Parts(SnapshotWriter),
    /// The snapshot is complete: its length, and the result of installing it. That continues even if no request waits for it.
    Whole(u64, Shared<BoxFuture<'static, Installed>>),
}

impl Stage {
    fn bytes(&self) -> u64 {
        match self {
            Self::Parts(writer) => writer.bytes(),
            Self::Whole(bytes, _) => *bytes,
        }
    }
}

/// The result of installing a snapshot.
type Installed = Result<VoteRecord, String>;

/// The last message of a snapshot, from its sender.
pub(crate) struct SnapshotEnd {
    pub(crate) session: u64,
    pub(crate) length: u64,
    pub(crate) vote: VoteRecord,
    pub(crate) last: Option<LogPosition>,
    pub(crate) membership: bytes::Bytes,
}

impl RaftService {
    pub(crate) fn new(raft: Raft, store: Store) -> Arc<Self> {
        Arc::new(Self { raft, store, arriving: Mutex::new(None), snapshot_bytes: AtomicU64::new(0) })
    }

    /// The bytes of all snapshots that have arrived since the start.
    pub(crate) fn snapshot_bytes(&self) -> u64 {
        self.snapshot_bytes.load(Ordering::Relaxed)
    }

    /// Answers a request. `Err` says why there is no proper answer; the sender tries again later.
    pub(crate) async fn answer(&self, from: NodeId, request: Request) -> Result<Response, String> {
        // These share their connection with the pings. If Raft hangs, they must not pile up there.
        let is_heartbeat = matches!(&request, Request::Append { entries, .. } if entries.is_empty());
        let is_beat = is_heartbeat
            || matches!(request, Request::Vote(_) | Request::PreVote(_) | Request::Transfer { .. });
        let answering = self.pass_on(from, request);
        if !is_beat {
            return answering.await;
        }
        time::timeout(HUNG, answering).await.unwrap_or_else(|_| Err("Raft does not respond".to_owned()))
    }

    async fn pass_on(&self, from: NodeId, request: Request) -> Result<Response, String> {
        match request {
            Request::Append { vote, prev, entries, committed } => {
                self.append(vote, prev, entries, committed).await
            }
            Request::Vote(candidacy) => {
                let answer = self.raft.vote(self.vote_request(candidacy)).await.map_err(text)?;
                Ok(vote_response(&answer))
            }
            Request::PreVote(candidacy) => {
                let answer = self.raft.pre_vote(self.vote_request(candidacy)).await.map_err(text)?;
                Ok(vote_response(&answer))
            }
            Request::Transfer { from, to, last } => self.transfer(from, to, last).await,
            Request::SnapshotPart { session, offset, bytes } => {
                block_in_place(|| self.snapshot_part(from, session, offset, &bytes))
            }
            Request::SnapshotEnd { session, length, vote, last, membership } => {
                self.snapshot_end(from, SnapshotEnd { session, length, vote, last, membership }).await
            }
            Request::ReadIndex
            | Request::Call { .. }
            | Request::Join { .. }
            | Request::Ping
            | Request::Gossip(_)
            | Request::FindRun { .. }
            | Request::AwaitRevision { .. }
            | Request::ResignLease => Err("not a Raft request".to_owned()),
        }
    }

    async fn append(
        &self,
        leader: VoteRecord,
        prev: Option<LogPosition>,
        entries: Vec<(LogPosition, bytes::Bytes)>,
        committed: Option<LogPosition>,
    ) -> Result<Response, String> {
        // Raft relies on entries without gaps, and does not check them.
        let first = prev.map_or(0, |prev| prev.index + 1);
        if !(first..).zip(&entries).all(|(index, (position, _))| position.index == index) {
            return Err("entries with a gap".to_owned());
        }
        let has_entries = !entries.is_empty();
        let entries = entries
            .into_iter()
            .map(|(position, payload)| convert::decode_entry(&LogEntry { position, payload }).map_err(text));
        let request = AppendEntriesRequest {
            vote: vote(leader),
            prev_log_id: prev.map(log_id),
            entries: entries.collect::<Result<_, String>>()?,
            leader_commit: committed.map(log_id),
        };
        let answer = self.raft.append_entries(request).await.map_err(text)?;
        // A voter may be needed for the next commit, so it takes entries as fast as they come.
        if has_entries && answer.is_ok() && self.is_learner() {
            wait_for_backlog(self.store.progress(), prev, committed).await;
        }
        Ok(Response::Append(match answer {
            Ok(_) => AppendAnswer::Success,
            Err(AppendError::Conflict { hint, .. }) => {
                let positions = hint.map(|hint| hint.log_ids.into_iter().map(position).collect());
                AppendAnswer::Conflict(Trailing(positions))
            }
            Err(AppendError::HigherVote(higher)) => AppendAnswer::HigherVote(vote_record(&higher)),
        }))
    }

    fn is_learner(&self) -> bool {
        self.raft.server_metrics().borrow_watched().state == ServerState::Learner
    }

    fn vote_request(&self, candidacy: Candidacy) -> VoteRequest<Types> {
        // The message does not say which leader has handed over. No read relies on a leader's lease, so it may end any.
        let followed = self.raft.server_metrics().borrow_watched().vote;
        VoteRequest {
            vote: vote(candidacy.vote),
            last_log_id: candidacy.last.map(log_id),
            leadership_transfer_from: candidacy.is_transfer.then_some(followed),
        }
    }

    async fn transfer(
        &self,
        from: VoteRecord,
        to: NodeId,
        last: Option<LogPosition>,
    ) -> Result<Response, String> {
        let request = TransferLeaderRequest::new(vote(from), to.0, last.map(log_id));
        let answer = self.raft.handle_transfer_leader(request).await.map_err(text)?;
        Ok(Response::Transfer(answer.err().map(text)))
    }

    fn snapshot_part(
        &self,
        from: NodeId,
        session: u64,
        offset: u64,
        bytes: &[u8],
    ) -> Result<Response, String> {
        let mut arriving = self.arriving.lock().unwrap_or_else(PoisonError::into_inner);
        let is_known = |arriving: &Arriving| arriving.from == from && arriving.session == session;
        if offset == 0 && !arriving.as_ref().is_some_and(is_known) {
            // The sender has begun a new snapshot: the parts of the last one are dropped.
            *arriving = None;
            let writer = self.store.receive_snapshot().map_err(text)?;
            *arriving = Some(Arriving { from, session, stage: Stage::Parts(writer) });
        }
        let Some(Arriving { stage, .. }) = arriving.as_mut().filter(|arriving| is_known(arriving)) else {
            return Err("unknown snapshot transfer".to_owned());
        };
        let next = offset.saturating_add(bytes.len() as u64);
        // Sent again because the answer was lost.
        if next <= stage.bytes() {
            return Ok(Response::SnapshotPart { next });
        }
        let Stage::Parts(writer) = stage else { return Err("this snapshot is already complete".to_owned()) };
        if writer.bytes() != offset {
            return Err("a part of the snapshot is missing".to_owned());
        }
        if let Err(error) = writer.write(bytes) {
            *arriving = None;
            return Err(text(error));
        }
        self.snapshot_bytes.fetch_add(bytes.len() as u64, Ordering::Relaxed);
        Ok(Response::SnapshotPart { next })
    }

    /// Installs the snapshot that has arrived. If that takes longer, the sender is told so and asks again. So it
    /// knows to keep its log, and releases before 0.6 do not time out.
    async fn snapshot_end(&self, from: NodeId, end: SnapshotEnd) -> Result<Response, String> {
        match time::timeout(INSTALL_STEP, block_in_place(|| self.installing(from, &end))?).await {
            Ok(installed) => Ok(Response::Snapshot { vote: installed? }),
            Err(_) => Ok(Response::SnapshotPart { next: end.length }),
        }
    }

    fn installing(
        &self,
        from: NodeId,
        end: &SnapshotEnd,
    ) -> Result<Shared<BoxFuture<'static, Installed>>, String> {
        let mut arriving = self.arriving.lock().unwrap_or_else(PoisonError::into_inner);
        let arrived = arriving.take_if(|arriving| {
            arriving.from == from && arriving.session == end.session && arriving.stage.bytes() == end.length
        });
        let installing = match arrived.map(|arriving| arriving.stage) {
            None => return Err("this snapshot is incomplete".to_owned()),
            Some(Stage::Whole(_, installing)) => installing,
            Some(Stage::Parts(writer)) => {
                let meta = SnapshotMetaOf::<Types> {
                    last_log_id: end.last.map(log_id),
                    last_membership: convert::decode_membership(&end.membership).map_err(text)?,
                };
                let snapshot =
                    SnapshotOf::<Types, SnapshotData> { meta, snapshot: SnapshotData::Received(writer) };
                let (raft, leader) = (self.raft.clone(), vote(end.vote));
                let installing = tokio::spawn(async move {
                    let answer = raft.install_full_snapshot(leader, snapshot).await.map_err(text)?;
                    Ok(vote_record(&answer.vote))
                });
                installing.map(|ended| ended.unwrap_or_else(|error| Err(text(error)))).boxed().shared()
            }
        };
        let stage = Stage::Whole(end.length, installing.clone());
        *arriving = Some(Arriving { from, session: end.session, stage });
        Ok(installing)
    }
}

/// Waits until the committed entries up to `prev` are applied, so that the leader sends no faster than this node applies.
///
/// openraft reads all committed entries into memory before it applies them. A node that joins would hold the leader's whole log.
async fn wait_for_backlog(
    mut progress: watch::Receiver<Progress>,
    prev: Option<LogPosition>,
    committed: Option<LogPosition>,
) {
    let index = |position: Option<LogPosition>| position.map(|position| position.index);
    let needed = index(prev).min(index(committed));
    // The entries are stored, so the response is right also after a timeout.
    drop(time::timeout(HUNG, progress.wait_for(|now| index(now.applied) >= needed)).await);
}

fn vote_response(answer: &VoteResponse<Types>) -> Response {
    Response::Vote {
        vote: vote_record(&answer.vote),
        is_granted: answer.vote_granted,
        last: answer.last_log_id.map(position),
    }
}

#[expect(clippy::needless_pass_by_value, reason = "for map_err")]
fn text(error: impl ToString) -> String {
    error.to_string()
}

/// How long a sender waits for a snapshot to be installed, before it is told that this takes longer.
const INSTALL_STEP: Duration = Duration::from_secs(1);
const HUNG: Duration = Duration::from_secs(10);

#[cfg(test)]
mod tests {
    use std::pin::pin;

    use super::*;

    fn at(index: u64) -> LogPosition {
        LogPosition { term: 1, node: 1, index }
    }

    fn applied(index: u64) -> Progress {
        Progress { applied: Some(at(index)), revision: 0 }
    }

    #[tokio::test(start_paused = true)]
    async fn a_response_waits_until_the_earlier_committed_entries_are_applied() {
        // An entry that is not committed may never be applied.
        for (prev, committed) in [(7, 100), (100, 7)] {
            let progress = watch::Sender::new(applied(6));
            let mut waiting =
                pin!(wait_for_backlog(progress.subscribe(), Some(at(prev)), Some(at(committed))));
            assert_eq!((&mut waiting).now_or_never(), None);

            progress.send_replace(applied(7));
            assert_eq!(waiting.now_or_never(), Some(()));
        }
    }

    #[tokio::test(start_paused = true)]
    async fn a_node_that_applies_nothing_still_responds() {
        let (progress, begun) = (watch::Sender::new(Progress::default()), time::Instant::now());
        assert_eq!(wait_for_backlog(progress.subscribe(), None, Some(at(7))).now_or_never(), Some(()));

        wait_for_backlog(progress.subscribe(), Some(at(7)), Some(at(7))).await;
        assert!(begun.elapsed() >= HUNG);
    }
}
