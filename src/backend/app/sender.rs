//! Sends the leader's requests to applications: webhook events, and users and groups by SCIM. Each [`Kind`] says what is due and
//! sends it. This module decides when to search, whose turn it is, and whether this node may send at all.
//!
//! # Why the leader asks a majority
//! A leader that has lost contact does not know at once that there is a new one, and both would send. See [`crate::app::mail`].
//!
//! # Why kinds share no queue
//! Each kind has its own search and its own queues, so slow receivers of one kind never delay another.

mod queue;
mod turn;

use std::sync::atomic::Ordering;
use std::sync::{Arc, Mutex, PoisonError};

use conclave_cluster::Role;
use conclave_cluster::state::View;
use tokio::sync::Notify;
use tokio::task::{JoinSet, spawn_blocking};
use tokio::time::{Duration, Instant, sleep};

use super::{App, Failure};
use crate::domain::AccountId;
pub(super) use queue::{AT_ONCE, Queue};
pub(super) use turn::without_place;

/// One kind of requests, with what the leader knows about their receivers. Clones share that.
pub(super) trait Kind: Clone + Send + Sync + 'static {
    /// The work for one receiver. The receiver is not due again until this is dropped.
    type Run: Send + 'static;

    /// The feature level that has brought this kind.
    const LEVEL: u32;
    /// Limits the pause after a slow search, for requests that must not wait.
    const MAX_PAUSE: Duration = Duration::MAX;

    /// Forgets what an earlier term has learned. `None` means that this node does not lead.
    fn begin_term(&self, term: Option<u64>);

    /// Begins a run for each receiver that has work, and names the queue in which it waits. May block.
    fn begin_due_runs(&self, app: &Arc<App>, rows: &View, lease: Lease) -> Vec<(Self::Run, Queue)>;

    /// The account whose share of the queue a run uses.
    fn account_of(run: &Self::Run) -> AccountId;

    /// Takes one short step. Returns whether another one may follow at once.
    fn advance(app: &Arc<App>, run: &mut Self::Run) -> impl Future<Output = bool> + Send;
}

/// A run's right to send, which ends with the leader's term.
#[derive(Clone, Copy, Debug)]
pub(super) struct Lease {
    pub(super) term: u64,
    /// The last time at which a majority confirmed that this node is the leader.
    confirmed_at: Option<Instant>,
}

/// Stops all kinds while another node is about to lead.
#[derive(Debug, Default)]
pub(super) struct Hold {
    /// The term that is ending, and until when nothing is sent in it.
    until: Mutex<Option<(u64, Instant)>>,
}

/// The maximum pause between two searches if no entries are applied: the delay of a receiver may be over.
pub(super) const IDLE: Duration = Duration::from_secs(1);
/// The minimum pause between two searches.
const PAUSE: Duration = Duration::from_millis(100);
/// A search is followed by a pause of 20 times its duration, up to [`Kind::MAX_PAUSE`].
const SHARE: u32 = 20;
/// After this time, a run makes room for others, even if it has more to send.
const TURN: Duration = Duration::from_secs(5);
const CONFIRMATION_TIMEOUT: Duration = Duration::from_secs(5);
const CONFIRMED_FOR: Duration = Duration::from_secs(2);
/// After this time, either another node is the leader, or this one continues.
const HELD_FOR: Duration = Duration::from_secs(3);

impl App {
    /// Sends requests of one kind while this node is the leader, until the node stops. Waits for those that are being sent then.
    /// It searches after each applied entry, when `wake` is notified, and every second.
    pub(super) async fn run_sender<K: Kind>(self: &Arc<Self>, kind: &K, wake: &Notify) {
        let mut progress = self.cluster.progress();
        let mut running = JoinSet::new();
        let mut term = None;
        while !self.is_stopping.load(Ordering::Relaxed) {
            while running.try_join_next().is_some() {}
            term = self.follow_term(kind, term).await;

            let (runs, searched_for) = match term.filter(|term| !self.sender_hold.is_held(*term)) {
                Some(term) => self.search_due_runs(kind.clone(), term).await,
                None => (Vec::new(), Duration::ZERO),
            };
            for (run, queue) in runs {
                running.spawn(Arc::clone(self).take_turn::<K>(run, queue));
            }

            sleep(PAUSE.max(searched_for * SHARE).min(K::MAX_PAUSE)).await;
            tokio::select! {
                _ = progress.changed() => {}
                () = wake.notified() => {}
                () = sleep(IDLE) => {}
            }
        }
        while running.join_next().await.is_some() {}
    }

    /// Before another node becomes the leader: stops sending, lets the runs end, and stores their progress.
    pub async fn hand_over_sending(&self, deadline: Instant) {
        self.sender_hold.begin(self.cluster.status().term);

        let finished = Instant::now() + deadline.saturating_duration_since(Instant::now()) / 2;
        while (self.webhooks.is_busy() || self.reconciler.is_busy()) && Instant::now() < finished {
            sleep(Duration::from_millis(10)).await;
        }
        self.write_webhooks_down(true, deadline).await;
    }

    /// Whether this node is still the leader, and a majority has confirmed that in the last 2 seconds. Ask before each request.
    pub(super) async fn may_send(&self, lease: &mut Lease) -> Result<bool, Failure> {
        if lease.confirmed_at.is_none_or(|at| at.elapsed() > CONFIRMED_FOR) {
            let asked_at = Instant::now();
            self.cluster.read_barrier(asked_at + CONFIRMATION_TIMEOUT).await?;
            lease.confirmed_at = Some(asked_at);
        }
        Ok(self.is_sending_in(lease.term))
    }

    /// Waits until every node enforces the changes in `rows`, and returns whether an application may be told of them.
    pub(super) async fn may_report(&self, rows: &View) -> bool {
        self.cluster.settle(rows, Instant::now() + CONFIRMATION_TIMEOUT).await.is_ok()
    }

    /// Like [`App::may_send`] without asking a majority, for work that sends nothing.
    pub(super) fn is_sending_in(&self, term: u64) -> bool {
        let is_stopping = self.is_stopping.load(Ordering::Relaxed);
        self.leading_term() == Some(term) && !is_stopping && !self.sender_hold.is_held(term)
    }

    /// The term in which this node leads, once it has applied what the previous leader has stored.
    async fn follow_term<K: Kind>(&self, kind: &K, known: Option<u64>) -> Option<u64> {
        let term = self.leading_term().filter(|_| self.level().is_ok_and(|level| level >= K::LEVEL));
        if term == known {
            return term;
        }

        kind.begin_term(None);
        term?;
        self.cluster.read_barrier(Instant::now() + CONFIRMATION_TIMEOUT).await.ok()?;
        if self.leading_term() != term {
            return None;
        }
        kind.begin_term(term);
        term
    }

    fn leading_term(&self) -> Option<u64> {
        if !self.is_open() || !self.cluster.is_leader() {
            return None;
        }
        let status = self.cluster.status();
        (status.role == Role::Leader).then_some(status.term)
    }

    /// The new runs, and the duration of the search. It runs on a blocking thread, because there may be thousands of accounts.
    async fn search_due_runs<K: Kind>(
        self: &Arc<Self>,
        kind: K,
        term: u64,
    ) -> (Vec<(K::Run, Queue)>, Duration) {
        let app = Arc::clone(self);
        let searching = spawn_blocking(move || {
            let begun = Instant::now();
            let runs = kind.begin_due_runs(&app, &app.cluster.view(), Lease { term, confirmed_at: None });
            (runs, begun.elapsed())
        });
        searching.await.unwrap_or_else(|error| {
            tracing::error!(%error, "the search for requests to send failed");
            (Vec::new(), IDLE)
        })
    }

    /// Advances a run until it has no more work, or other runs wait for its place.
    async fn take_turn<K: Kind>(self: Arc<Self>, mut run: K::Run, queue: Queue) {
        let account = K::account_of(&run);
        let place = queue.wait(account).await;
        let begun = Instant::now();
        let advancing = async {
            // Boxed, because thousands of these futures may wait for a place.
            while Box::pin(K::advance(&self, &mut run)).await {
                if turn::is_place_wanted(begun.elapsed() > TURN) {
                    return;
                }
            }
        };
        turn::with_place(place, advancing).await;
    }
}

impl Hold {
    fn begin(&self, term: u64) {
        *self.until.lock().unwrap_or_else(PoisonError::into_inner) = Some((term, Instant::now() + HELD_FOR));
    }

    fn is_held(&self, term: u64) -> bool {
        let until = *self.until.lock().unwrap_or_else(PoisonError::into_inner);
        until.is_some_and(|(held, until)| held == term && Instant::now() < until)
    }
}
