//! Records in the audit trails what this node has seen and what changed nothing (permission checks, denials, reads of tokens
//! and trails), with a short delay.
//!
//! # Why with a delay
//! A node answers a check from memory in microseconds, but a record costs the disks of a majority. So equal observations within
//! a [`WINDOW`] become one record with a count, and the records of an account are written together. An observation never waits
//! and never fails a request.
//!
//! # What can be lost
//! A node that crashes loses its observations since the last window. A node that finds no leader for long drops the oldest
//! checks beyond its limits, then the oldest denials, and records how many they were. Nothing else is recorded this way: every
//! change and every sign-in, successful or not, is recorded by its own command. A node that stops normally writes all its
//! observations first.
//!
//! If a node does not learn whether its last records were written, it writes them again. The cluster recognises the repeated
//! command for ten minutes if it contains only checks, otherwise for a day. After that, the records would be there twice.

#[cfg(test)]
mod tests;
mod waiting;

use std::future::Future;
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use futures_util::StreamExt;
use futures_util::stream::FuturesUnordered;
use tokio::sync::Notify;
use tokio::time::{Instant, MissedTickBehavior, interval};

use super::{App, Failure};
use crate::domain::audit::Observation;
use crate::domain::{AccountId, Action, Noun, Rejection};
use waiting::{Batch, Waiting};

/// The maximum time before an observation is sent to be written.
pub const WINDOW: Duration = Duration::from_millis(200);
/// The maximum number of concurrent commands, each for another account.
const WRITES: usize = 16;
/// The timeout of one try to write.
const WRITE_TIMEOUT: Duration = Duration::from_secs(5);

/// The observations that a node has not written yet.
#[derive(Debug, Default)]
pub struct Observer {
    waiting: Mutex<Waiting>,
    wake: Notify,
    written: AtomicU64,
}

/// Statistics for metrics.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct ObserverStats {
    /// Records that wait, including those that are being written.
    pub waiting: usize,
    /// Records written since the start.
    pub written: u64,
    /// Observations dropped since the start.
    pub lost: u64,
}

/// The result of writing a batch.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Written {
    Done,
    /// The account does not exist, so its records are not needed.
    Nowhere,
    /// The batch can never be written.
    Refused,
    /// Not written yet, or not known: the same command, sent again, gives the result.
    NotNow,
}

impl Observer {
    /// Adds an observation. Never waits.
    pub fn observe(&self, account: AccountId, observation: Observation) {
        if self.waiting().add(account, observation) {
            self.wake.notify_one();
        }
    }

    /// Statistics for metrics.
    pub fn stats(&self) -> ObserverStats {
        let waiting = self.waiting();
        let written = self.written.load(Ordering::Relaxed);
        ObserverStats { waiting: waiting.len(), written, lost: waiting.lost() }
    }

    /// Lets [`Observer::run`] end when all earlier observations are written.
    fn close(&self) {
        self.waiting().close();
        self.wake.notify_one();
    }

    /// Writes all observations with `write`, one batch of an account at a time, until the observer is closed.
    async fn run<W, F>(&self, write: W)
    where
        W: Fn(Batch) -> F,
        F: Future<Output = (Batch, Written)>,
    {
        let mut ticks = interval(WINDOW);
        ticks.set_missed_tick_behavior(MissedTickBehavior::Delay);
        let mut writes = FuturesUnordered::new();
        loop {
            tokio::select! {
                _ = ticks.tick() => self.waiting().all_are_due(),
                () = self.wake.notified() => {}
                Some((batch, written)) = writes.next() => self.settle(batch, written),
            }
            let mut waiting = self.waiting();
            while writes.len() < WRITES
                && let Some(batch) = waiting.next_due()
            {
                writes.push(write(batch));
            }
            if waiting.is_over() {
                return;
            }
        }
    }

    fn settle(&self, batch: Batch, written: Written) {
        match written {
            Written::Done => {
                let records = u64::try_from(batch.len()).unwrap_or(u64::MAX);
                self.written.fetch_add(records, Ordering::Relaxed);
                self.waiting().settle(&batch);
            }
            Written::Nowhere => self.waiting().settle(&batch),
            Written::Refused => self.waiting().give_up(&batch),
            Written::NotNow => self.waiting().put_back(batch),
        }
    }

    fn waiting(&self) -> MutexGuard<'_, Waiting> {
        self.waiting.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl App {
    /// Adds an observation to the audit trail of an account. See [`self`](crate::app::observer) for the delay. Never waits,
    /// never fails. Texts must be short, and must not contain secrets.
    pub fn observe(&self, account: AccountId, observation: Observation) {
        self.observer.observe(account, observation);
    }

    /// Writes the observations of this node, until [`App::stop_recording`].
    pub async fn record(self: Arc<Self>) {
        let app = &*self;
        app.observer.run(|batch| app.write_seen(batch)).await;
    }

    /// Lets [`App::record`] end when all observations are written.
    pub fn stop_recording(&self) {
        self.observer.close();
    }

    /// Statistics of the recorded observations.
    pub fn observer_stats(&self) -> ObserverStats {
        self.observer.stats()
    }

    /// All tries use the same request, so that records which were written already are not written again.
    async fn write_seen(&self, batch: Batch) -> (Batch, Written) {
        let action = Action::Observe(batch.seen.clone());
        let mut request = batch.request.clone();
        request.deadline = Instant::now() + WRITE_TIMEOUT;
        let written = match self.execute_as_system_for(batch.account, action, &request).await {
            Ok(_) => Written::Done,
            Err(Failure::Rejected(Rejection::NotFound(Noun::Account))) => Written::Nowhere,
            Err(failure @ (Failure::Rejected(_) | Failure::KeyReused | Failure::Internal(_))) => {
                tracing::error!(account = %batch.account, %failure, "cannot record permission checks");
                Written::Refused
            }
            Err(failure) => {
                tracing::debug!(account = %batch.account, %failure, "cannot record permission checks yet");
                Written::NotNow
            }
        };
        (batch, written)
    }
}
