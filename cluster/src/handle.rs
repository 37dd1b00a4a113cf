//! The handle to a running node: the interface of the cluster for the layers above.

use std::collections::BTreeSet;
use std::net::SocketAddr;
use std::sync::atomic::Ordering;
use std::sync::{Arc, PoisonError};
use std::time::Duration;

use bytes::Bytes;
use futures_util::future::BoxFuture;
use tokio::sync::watch;
use tokio::time::Instant;

use crate::blobs::Blobs;
use crate::call::{self, CallHandler, Called, Route};
use crate::clock::LogTime;
use crate::conditions::{Condition, Unready};
use crate::core::Core;
use crate::error::{Fatal, Unavailable};
use crate::folder::FolderError;
use crate::identity::{Identity, Member, NodeId};
use crate::leases::LeaseStatus;
use crate::leasing::{holding, settling};
use crate::machine::{Applied, Proposal};
use crate::membership::{ChangeError, MembershipChange, ResultingMembership, change, handover, health};
use crate::node::Node;
use crate::seal::{DataKeyError, DataKeyStatus};
use crate::state::{ApplyTimes, View};
use crate::status::{self, Status};
use crate::timekeeper::{self, ClockStatus};
use crate::usage::{DiskUsage, LogSyncs};

/// A running node of a cluster. Clones refer to the same node.
///
/// All deadlines are instants of tokio's clock; nothing waits longer than its deadline.
#[derive(Clone)]
pub struct Cluster {
    pub(crate) node: Arc<Node>,
    pub(crate) peer_address: SocketAddr,
}

impl Cluster {
    /// On the leader: proposes commands, in this order, and returns the result of each. By then they are durable on a
    /// majority, and applied on this node.
    ///
    /// # Errors
    /// [`Unavailable::NotLeader`] on any other node. See [`Unavailable::is_outcome_unknown`] for the others.
    pub async fn propose(
        &self,
        proposals: Vec<Proposal>,
        deadline: Instant,
    ) -> Result<Vec<Applied>, Unavailable> {
        self.core().propose(proposals, deadline).await
    }

    /// Whether this node's disk has room for a command. [`Cluster::propose`] rejects all its commands if one has none.
    #[must_use]
    pub fn has_room_for(&self, proposal: &Proposal) -> bool {
        self.core().has_room_for(proposal)
    }

    /// The current rows of this node. Other nodes may have acknowledged newer writes.
    #[must_use]
    pub fn view(&self) -> View {
        self.core().store.view()
    }

    /// A view with at least every write that any node acknowledged before this call: a linearizable read, on any node.
    /// The view has settled, so what it shows also holds under every read lease.
    ///
    /// # Errors
    /// When no leader with a majority could be asked in time, or as [`Cluster::settle`].
    pub async fn read_barrier(&self, deadline: Instant) -> Result<View, Unavailable> {
        let view = self.node.barrier.pass(deadline).await?;
        self.settle(&view, deadline).await?;
        Ok(view)
    }

    /// The current rows, while this node holds a valid read lease. They show every waiting command that has settled, but
    /// may lack other acknowledged writes, and may show commands that have not settled yet.
    #[must_use]
    pub fn leased_view(&self) -> Option<View> {
        holding::find_view(self.core(), &self.node.barrier)
    }

    /// Waits until every holder of a read lease has applied the waiting commands in a view of this node, or has lost its
    /// lease. Works on any node, and returns at once while leases are off.
    ///
    /// # Errors
    /// When the deadline passes, or the roster cannot be read. A caller that has written must report an unknown outcome.
    pub async fn settle(&self, view: &View, deadline: Instant) -> Result<(), Unavailable> {
        settling::settle(self.core(), view, deadline).await
    }

    /// The read leases, as this node sees them.
    #[must_use]
    pub fn lease_status(&self) -> LeaseStatus {
        LeaseStatus {
            roster: self.core().store.lease_roster(),
            is_valid: self.leased_view().is_some(),
            expired_waits: self.core().leases.expired_waits.load(Ordering::Relaxed),
        }
    }

    /// A view with every write that was acknowledged more than `max_age` ago. If the last barrier is older than that,
    /// passes a new one, and fails if that fails: it never returns an older view.
    ///
    /// # Errors
    /// As [`Cluster::read_barrier`].
    pub async fn bounded_view(&self, max_age: Duration, deadline: Instant) -> Result<View, Unavailable> {
        if self.node.barrier.is_younger_than(max_age) {
            return Ok(self.view());
        }
        self.node.barrier.pass(deadline).await
    }

    /// The current rows, and how long ago they are known to have had every acknowledged write. `None` if no quorum has
    /// confirmed them since the start.
    #[must_use]
    pub fn last_confirmed_view(&self) -> Option<(View, Duration)> {
        let age = self.node.barrier.age()?;
        Some((self.view(), age))
    }

    /// About the longest time that a read or write through this node spends between nodes, while none of them fails.
    #[must_use]
    pub fn network_delay(&self) -> Duration {
        self.core().find_network_delay()
    }

    /// A view that shows at least `revision`.
    ///
    /// # Errors
    /// When this node does not reach the revision in time.
    pub async fn wait_revision(&self, revision: u64, deadline: Instant) -> Result<View, Unavailable> {
        let mut progress = self.core().store.progress();
        let reached = progress.wait_for(|now| now.revision >= revision);
        match tokio::time::timeout_at(deadline, reached).await {
            Ok(Ok(_)) => Ok(self.view()),
            Ok(Err(_)) => Err(Unavailable::Stopping),
            Err(_) => Err(Unavailable::Timeout { outcome_unknown: false }),
        }
    }

    /// The files of this node, for data that is too old for its rows. They can be written until the node stops.
    #[must_use]
    pub fn blobs(&self) -> Blobs {
        self.node.blobs.clone()
    }

    /// The newest commands that have changed rows on this node.
    #[must_use]
    pub fn journal(&self) -> crate::state::Journal {
        self.core().store.journal()
    }

    /// Notifies of each new revision of this node's view.
    #[must_use]
    pub fn progress(&self) -> watch::Receiver<crate::state::Progress> {
        self.core().store.progress()
    }

    /// Sets the handler that answers calls of other nodes and of this one, and replaces the previous one. The handler
    /// is dropped when the node stops.
    pub fn set_call_handler(&self, handler: Arc<dyn CallHandler>) {
        self.node.set_handler(Some(handler));
    }

    /// Calls the leader, which may be this node. Tries again until the deadline when there is no leader or the leader
    /// changes, so the handler may receive the same call twice. Each attempt calls `request` for the bytes to send,
    /// because they may contain the time that is left.
    ///
    /// # Errors
    /// The error of the leader's handler, or that the leader could not be reached in time.
    pub async fn call_leader(
        &self,
        request: impl FnMut() -> Bytes,
        deadline: Instant,
    ) -> Result<Called, Unavailable> {
        call::leader(self.core(), self.node.handler(), request, deadline).await
    }

    /// Calls one node, whether it leads or not. Does not try again.
    ///
    /// # Errors
    /// The error of its handler, or that the node could not be reached in time.
    pub async fn call_node(
        &self,
        node: NodeId,
        request: Bytes,
        deadline: Instant,
    ) -> Result<Bytes, Unavailable> {
        if node != self.core().node() {
            return call::remote(self.core(), node, Route::ToNode, request, deadline).await;
        }
        let answering = call::answer(self.core(), self.node.handler(), node, false, request);
        let late = Unavailable::Timeout { outcome_unknown: true };
        tokio::time::timeout_at(deadline, answering).await.unwrap_or(Err(late))
    }

    /// Calls another node with a long request or answer, on the connection for snapshots. It fails as soon as that node is silent, so
    /// the deadline may allow for a narrow link.
    ///
    /// # Errors
    /// As [`Cluster::call_node`].
    pub async fn call_in_bulk(
        &self,
        node: NodeId,
        request: Bytes,
        deadline: Instant,
    ) -> Result<Bytes, Unavailable> {
        call::remote(self.core(), node, Route::Bulk, request, deadline).await
    }

    /// The ids of this node and its cluster.
    #[must_use]
    pub fn identity(&self) -> Identity {
        self.core().identity
    }

    /// The address on which it listens for its peers.
    #[must_use]
    pub fn peer_address(&self) -> SocketAddr {
        self.peer_address
    }

    /// Whether this node leads, as far as it knows.
    #[must_use]
    pub fn is_leader(&self) -> bool {
        self.core().leads()
    }

    /// The leader, as far as this node knows.
    #[must_use]
    pub fn leader(&self) -> Option<NodeId> {
        self.core().leader()
    }

    /// The status of this node and its cluster.
    #[must_use]
    pub fn status(&self) -> Status {
        status::of(self.core(), self.node.is_recovered())
    }

    /// Measures the bytes of its files; `None` once it has stopped. If the disk hangs, returns the last result.
    pub async fn measure_disk(&self) -> Option<DiskUsage> {
        let node = Arc::clone(&self.node);
        self.node.disk_meter.measure(move || node.disk_usage()).await
    }

    /// The last result of [`Cluster::measure_disk`].
    #[must_use]
    pub fn disk_usage(&self) -> Option<DiskUsage> {
        self.node.disk_meter.last()
    }

    /// Syncs of its log since the start.
    #[must_use]
    pub fn log_syncs(&self) -> LogSyncs {
        self.node.log_syncs()
    }

    /// How long its log entries have taken to apply.
    #[must_use]
    pub fn apply_times(&self) -> ApplyTimes {
        self.core().store.apply_times()
    }

    /// Whether it can serve: it has caught up since its start, knows a leader, is not refused, is not stopping, and has no
    /// [`Cluster::unreadiness`].
    #[must_use]
    pub fn is_ready(&self) -> bool {
        status::is_ready(self.core(), self.node.is_recovered())
    }

    /// Why clients should use another node, although this one may still answer reads.
    #[must_use]
    pub fn unreadiness(&self) -> Option<Unready> {
        self.core().find_unreadiness()
    }

    /// Whether it has had no contact with a quorum for several election timeouts. Reads and writes then fail within half
    /// a second.
    #[must_use]
    pub fn has_lost_quorum(&self) -> bool {
        self.core().has_lost_quorum()
    }

    /// Reports whether the log output of this process is blocked. Returns whether that is a change.
    #[must_use]
    pub fn report_log_output(&self, is_blocked: bool) -> bool {
        self.core().set_condition(Condition::LogOutputBlocked, is_blocked)
    }

    /// Sets work to do, until the deadline that it gets, before this node hands leadership over of its own accord. Only the
    /// first call has an effect.
    pub fn prepare_handovers_with(
        &self,
        prepare: impl Fn(Instant) -> BoxFuture<'static, ()> + Send + Sync + 'static,
    ) {
        self.core().handover.set_preparation(Box::new(prepare));
    }

    /// Set once when this process cannot continue as a node. It must then exit with a status that is not zero; a
    /// restart recovers.
    #[must_use]
    pub fn fatal(&self) -> watch::Receiver<Option<Fatal>> {
        self.core().fatal.subscribe()
    }

    /// On the leader: adds a node as a learner, which receives the log and does not vote, or changes a member's
    /// addresses. The node must first answer at its new address.
    ///
    /// # Errors
    /// See [`ChangeError`].
    pub async fn add_learner(&self, node: NodeId, member: Member) -> Result<(), ChangeError> {
        change::introduce(self.core(), node, member).await
    }

    /// On the leader: makes a learner a voter, if it works and has caught up. Does nothing if it is a voter.
    ///
    /// # Errors
    /// See [`ChangeError`]; refused also when it is not a member.
    pub async fn promote(&self, node: NodeId) -> Result<ResultingMembership, ChangeError> {
        change::grant(self.core(), MembershipChange::Promote(node)).await
    }

    /// On the leader: makes a voter a permanent learner: it receives the log, answers reads, and counts for no
    /// majority. Does nothing if it is a learner. Refused when the remaining voters could not continue.
    ///
    /// # Errors
    /// See [`ChangeError`]; refused also when it is not a member. A leader that is to be demoted hands over first, and
    /// returns [`Unavailable::NotLeader`] with the new leader: repeat the request there.
    pub async fn demote(&self, node: NodeId) -> Result<ResultingMembership, ChangeError> {
        change::grant(self.core(), MembershipChange::Demote(node)).await
    }

    /// On the leader: removes a node. Its id must not be used again ([`Cluster::give_up`]). Does nothing if the node is
    /// not a member. Refused when the remaining voters could not continue.
    ///
    /// # Errors
    /// As [`Cluster::demote`], also for a leader that is to be removed.
    pub async fn remove(&self, node: NodeId) -> Result<ResultingMembership, ChangeError> {
        change::grant(self.core(), MembershipChange::Remove(node)).await
    }

    /// On the leader: the membership that a change would result in now. Changes nothing.
    ///
    /// # Errors
    /// The errors of the change, as far as they can be predicted.
    pub async fn preview(&self, requested: MembershipChange) -> Result<ResultingMembership, ChangeError> {
        change::preview(self.core(), requested).await
    }

    /// On the leader: finishes a membership change that a previous leader began ([`Status::is_changing`]). Every other
    /// change first does this by itself.
    ///
    /// # Errors
    /// See [`ChangeError`].
    pub async fn finish_change(&self) -> Result<(), ChangeError> {
        change::finish(self.core()).await
    }

    /// Replaces the set of removed node ids: none of them counts as a healthy voter, is promoted, or can join again.
    /// Call this on every node, since any node may become the leader.
    pub fn give_up(&self, nodes: BTreeSet<NodeId>) {
        *self.core().gone.write().unwrap_or_else(PoisonError::into_inner) = nodes;
    }

    /// On the leader: whether a member works and has caught up so far that it could be made a voter (it lacks at most
    /// 100 entries). `None` on other nodes, and for a node that is not a member.
    #[must_use]
    pub fn caught_up(&self, node: NodeId) -> Option<bool> {
        let situation = health::now(self.core())?;
        situation.members.contains_key(&node).then(|| situation.has_caught_up(node))
    }

    /// On the leader: hands over to `to`, or to the best healthy voter; returns the new leader.
    ///
    /// # Errors
    /// Refused when `to` does not work or is no voter, or when no other voter works. [`Unavailable::Timeout`] when no
    /// other node leads by the deadline: it may still be elected.
    pub async fn transfer_leader(
        &self,
        to: Option<NodeId>,
        deadline: Instant,
    ) -> Result<NodeId, ChangeError> {
        handover::transfer(self.core(), to, deadline).await
    }

    /// Makes programs that do not know `level` refuse this node's data folder for ever. Once every member has done so,
    /// the rows may be raised to that level: then no program can read a log whose entries it would misinterpret. Writes
    /// a small file, and blocks until it is durable.
    ///
    /// # Errors
    /// When it cannot be written.
    pub fn require_level(&self, level: u32) -> Result<(), FolderError> {
        self.node.require_level(level)
    }

    /// The data keys on this node's disk, and under which key each is wrapped. Reads small files.
    ///
    /// # Errors
    /// When one cannot be read.
    pub fn data_keys(&self) -> Result<Vec<DataKeyStatus>, DataKeyError> {
        self.node.vault().map_or(Ok(Vec::new()), |vault| vault.status())
    }

    /// Wraps those data keys of this node again that are not wrapped with the current key of [`crate::Config::keys`];
    /// returns how many there were. The node keeps serving requests.
    ///
    /// # Errors
    /// When one cannot be unwrapped or written. The keys before it are done, and a retry continues with the rest.
    pub fn rewrap_data_keys(&self) -> Result<usize, DataKeyError> {
        self.node.vault().map_or(Ok(0), |vault| vault.rewrap())
    }

    /// Stops the node: a leader hands over first; then everything is synced. Takes at most 10 seconds,
    /// and leaves the membership as it is. Nothing is lost when the process is killed instead.
    pub async fn shutdown(&self) {
        self.node.stop().await;
    }

    pub(crate) fn core(&self) -> &Core {
        &self.node.core
    }

    /// The time that decides what has expired: that of the last applied entry, plus the time since then.
    #[must_use]
    pub fn now(&self) -> LogTime {
        self.core().now()
    }

    /// The date: the time by the clocks of a majority of voters, or by this node's own clock while a majority does not
    /// answer. If two voters differ, the clock nearer to the cluster's time counts. Use this for times that others
    /// compare with their own clocks. It may jump, both ways.
    #[must_use]
    pub fn wall_time(&self) -> LogTime {
        self.core().wall_time()
    }

    /// Which clocks are wrong, and whether the cluster's time is.
    #[must_use]
    pub fn clocks(&self) -> ClockStatus {
        timekeeper::status(self.core())
    }
}

impl std::fmt::Debug for Cluster {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Cluster").field("identity", &self.core().identity).finish_non_exhaustive()
    }
}
