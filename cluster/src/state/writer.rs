//! Writes the applied state to the state database, on a thread of its own.
//!
//! The thread writes the newest state whenever it is ready, and skips those in between: a record that changes often is
//! written once. Every state is one at the end of an entry, so the disk always has a state that has existed.
//!
//! After a batch it pauses, unless a caller waits. No acknowledgement depends on the state database, because the log
//! has the commands. But when both are on one disk, a sync of the database delays the syncs of the log, for which every
//! answer waits. The store also ends the pause when the last written state keeps many replaced leaves in memory.
//!
//! The thread has no lower priority than others: otherwise the unwritten changes would grow, and memory with them.

use std::io;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::sync::{Arc, Condvar, Mutex, MutexGuard, PoisonError};
use std::thread::{self, JoinHandle};
use std::time::{Duration, Instant};

use tokio::sync::watch;

use super::copy::SledCopy;
use super::fault::{Durability, Fault};
use super::folder::{Copies, panic_text};
use super::image::State;
use super::media::Done;

/// A handle to the thread. Dropping it lets the thread write the last state, and waits for that.
pub(super) struct Writer {
    shared: Arc<Shared>,
    thread: Option<JoinHandle<()>>,
}

struct Shared {
    queue: Mutex<Queue>,
    // Notified when there is work.
    work: Condvar,
    // Notified when there is work that cannot wait for the end of the pause.
    urgent: Condvar,
    report: watch::Sender<Durability>,
}

#[derive(Default)]
struct Queue {
    // Done before `next`, which is newer.
    replace: Option<(Arc<State>, Done)>,
    next: Option<Arc<State>>,
    // The end of the pause, unless a caller waits.
    rest_until: Option<Instant>,
    hurry: bool,
    stop: bool,
    // The thread has ended or is ending.
    over: bool,
}

enum Job {
    Replace(Arc<State>, Done),
    Write(Arc<State>),
    Stop,
}

impl Writer {
    pub(super) fn start(
        copies: Copies,
        copy: SledCopy,
        report: watch::Sender<Durability>,
    ) -> io::Result<Self> {
        let shared = Arc::new(Shared {
            queue: Mutex::default(),
            work: Condvar::new(),
            urgent: Condvar::new(),
            report,
        });
        let of_thread = Arc::clone(&shared);
        let run = move || Work { shared: of_thread, copies, copy }.run();
        let thread = thread::Builder::new().name("state-writer".to_owned()).spawn(run)?;
        Ok(Self { shared, thread: Some(thread) })
    }

    pub(super) fn follow(&self, state: Arc<State>) {
        let mut queue = self.shared.queue();
        if queue.over {
            return;
        }
        let passed_over = queue.next.replace(state);
        drop(queue);
        if passed_over.is_none() {
            self.shared.work.notify_one();
        }
    }

    /// Ends the pause, so that all states so far become durable soon.
    pub(super) fn hurry(&self) {
        self.shared.queue().hurry = true;
        self.shared.urgent.notify_one();
    }

    pub(super) fn replace(&self, state: State, done: Done) {
        let mut queue = self.shared.queue();
        if queue.over {
            // Dropping `done` tells the caller that the state is not replaced.
            return;
        }
        queue.next = None;
        queue.replace = Some((Arc::new(state), done));
        self.shared.notify();
    }
}

impl Drop for Writer {
    fn drop(&mut self) {
        self.shared.queue().stop = true;
        self.shared.notify();
        if let Some(thread) = self.thread.take() {
            // It catches its own panics, and reports them.
            drop(thread.join());
        }
    }
}

impl Queue {
    /// How long the thread must still pause.
    fn rest(&self) -> Option<Duration> {
        if self.next.is_none() || self.hurry || self.stop {
            return None;
        }
        self.rest_until?.checked_duration_since(Instant::now()).filter(|wait| !wait.is_zero())
    }
}

impl Shared {
    fn queue(&self) -> MutexGuard<'_, Queue> {
        self.queue.lock().unwrap_or_else(PoisonError::into_inner)
    }

    fn notify(&self) {
        self.work.notify_one();
        self.urgent.notify_one();
    }

    fn next(&self) -> Job {
        let mut queue = self.queue();
        loop {
            if let Some((state, done)) = queue.replace.take() {
                return Job::Replace(state, done);
            }
            if let Some(wait) = queue.rest() {
                queue = self.urgent.wait_timeout(queue, wait).unwrap_or_else(PoisonError::into_inner).0;
                continue;
            }
            if let Some(state) = queue.next.take() {
                queue.hurry = false;
                return Job::Write(state);
            }
            if queue.stop {
                return Job::Stop;
            }
            queue = self.work.wait(queue).unwrap_or_else(PoisonError::into_inner);
        }
    }

    fn tell_durable(&self, state: &State) {
        self.queue().rest_until = Some(Instant::now() + REST);
        self.report.send_modify(|now| now.reach(state));
    }
}

/// The data that the thread works with.
struct Work {
    shared: Arc<Shared>,
    copies: Copies,
    copy: SledCopy,
}

impl Work {
    fn run(mut self) {
        let ended = catch_unwind(AssertUnwindSafe(|| self.work()));
        let fault = match ended {
            Ok(Ok(())) => None,
            Ok(Err(error)) => Some(Fault::io("writing", &error)),
            Err(panic) => Some(Fault::new(format!("sled panicked: {}", panic_text(&*panic)))),
        };
        let Some(fault) = fault else {
            if let Err(error) = self.copy.close() {
                tracing::warn!(%error, "closing the state database");
            }
            return;
        };
        let mut queue = self.shared.queue();
        queue.over = true;
        queue.next = None;
        queue.replace = None;
        drop(queue);
        tracing::error!(%fault, "the state database cannot be written; the node must stop");
        self.shared.report.send_modify(|now| now.fault = Some(fault));
        // sled would write once more when dropped, and can hang after a panic. The process is about to end.
        std::mem::forget(self.copy);
    }

    fn work(&mut self) -> io::Result<()> {
        loop {
            match self.shared.next() {
                Job::Stop => return Ok(()),
                Job::Write(state) => {
                    self.copy.write(&state)?;
                    self.shared.tell_durable(&state);
                    if state.bytes() <= QUICK_BYTES && self.copies.is_mostly_waste(&self.copy)? {
                        self.replace(&state)?;
                    }
                }
                Job::Replace(state, done) => {
                    self.replace(&state)?;
                    self.shared.tell_durable(&state);
                    drop(done.send(Ok(())));
                }
            }
        }
    }

    fn replace(&mut self, state: &State) -> io::Result<()> {
        let (number, copy) = self.copies.make(state)?;
        // The old database is closed before its files are removed.
        self.copy = copy;
        self.copies.remove_below(number)
    }
}

/// A state of this size gets a new database within a second, which frees the disk and sled's memory after a burst. A larger
/// one would delay writes, and waits for the next start.
const QUICK_BYTES: u64 = 32 << 20;

/// The pause between two batches. After a crash, the entries of this time are applied again, too. A longer
/// pause saves syncs, and rows that are deleted within it are never written.
const REST: Duration = Duration::from_secs(1);
