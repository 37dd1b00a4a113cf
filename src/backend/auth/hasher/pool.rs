//! Threads that run the jobs of one [`Queue`].

use std::panic::{AssertUnwindSafe, catch_unwind};
use std::sync::{Arc, Condvar, Mutex, MutexGuard, PoisonError};
use std::thread;
use std::time::{Duration, Instant};

use tokio::sync::oneshot;
use tracing::Instrument;

use super::queue::{Class, Limits, Queue};
use super::{HashError, HasherStats, Memory};

/// Its threads end when it is dropped.
pub(super) struct Pool(pub(super) Arc<Shared>);

pub(super) struct Shared {
    /// `None` when the pool is closed.
    queue: Mutex<Option<Queue<Work>>>,
    has_work: Condvar,
    threads: usize,
    /// How long a thread without work keeps its memory.
    keep_memory: Duration,
}

/// Computes a result, and returns what sends it. The caller gets it after the figures count the job as done.
type Work = Box<dyn FnOnce(&mut Memory) -> Reply + Send>;
type Reply = Box<dyn FnOnce()>;

impl Pool {
    pub(super) fn start(name: &str, limits: Limits) -> std::io::Result<Self> {
        let pool = Self::without_threads(limits, KEEP_MEMORY);
        for index in 0..limits.threads {
            let shared = Arc::clone(&pool.0);
            thread::Builder::new().name(format!("{name}-{index}")).spawn(move || {
                give_way();
                shared.run();
            })?;
        }
        Ok(pool)
    }

    pub(super) fn without_threads(limits: Limits, keep_memory: Duration) -> Self {
        let queue = Mutex::new(Some(Queue::new(limits)));
        Self(Arc::new(Shared { queue, has_work: Condvar::new(), threads: limits.threads, keep_memory }))
    }

    /// Runs `work` on a thread of the pool. Dropping the future removes the job from the queue.
    pub(super) async fn run<T: Send + 'static>(
        &self,
        class: Class,
        work: impl FnOnce(&mut Memory) -> Result<T, HashError> + Send + 'static,
    ) -> Result<T, HashError> {
        let (reply, response) = oneshot::channel();
        let work: Work = Box::new(move |memory: &mut Memory| -> Reply {
            let result = work(memory);
            // The caller may be gone.
            Box::new(move || drop(reply.send(result)))
        });
        let id = self.0.lock().as_mut().ok_or(HashError::Unavailable)?.push(class, work)?;
        let _place = QueueSlot { shared: &self.0, id };
        self.0.has_work.notify_one();
        // The span covers the time in the queue and the hash.
        response.instrument(tracing::debug_span!("hash")).await.unwrap_or(Err(HashError::Unavailable))
    }

    pub(super) fn threads(&self) -> usize {
        self.0.threads
    }

    pub(super) fn stats(&self) -> HasherStats {
        self.0.lock().as_ref().map_or_default(Queue::stats)
    }
}

impl Drop for Pool {
    fn drop(&mut self) {
        *self.0.lock() = None;
        self.0.has_work.notify_all();
    }
}

/// A caller's place in the queue, released when the caller's future is dropped.
struct QueueSlot<'p> {
    shared: &'p Shared,
    id: u64,
}

impl Drop for QueueSlot<'_> {
    fn drop(&mut self) {
        // The job behind it may fit into the memory that this one was waiting for.
        if self.shared.lock().as_mut().is_some_and(|queue| queue.cancel(self.id)) {
            self.shared.has_work.notify_one();
        }
    }
}

type Guard<'s> = MutexGuard<'s, Option<Queue<Work>>>;

impl Shared {
    pub(super) fn lock(&self) -> Guard<'_> {
        // No code that can panic runs under the lock, so a poisoned lock still protects a valid state.
        self.queue.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// The main loop of a thread.
    fn run(&self) {
        let mut memory = Memory::default();
        while let Some((id, work)) = self.next(&mut memory) {
            let begun = Instant::now();
            // A panic drops the sender, which the caller sees.
            let reply = catch_unwind(AssertUnwindSafe(|| work(&mut memory)));
            if let Some(queue) = self.lock().as_mut() {
                queue.finish(id, begun.elapsed());
            }
            if let Ok(reply) = reply {
                reply();
            }
        }
    }

    fn next(&self, memory: &mut Memory) -> Option<(u64, Work)> {
        let mut guard = self.lock();
        loop {
            let queue = guard.as_mut()?;
            if let Some(job) = queue.start() {
                // A job that ends may free the memory for several.
                if queue.stats().waiting > 0 {
                    self.has_work.notify_one();
                }
                return Some(job);
            }
            if memory.is_dirty {
                drop(guard);
                memory.wipe();
                guard = self.lock();
                continue;
            }
            guard = self.wait(guard, memory);
        }
    }

    /// Waits until there may be work. Frees the kept memory if no work arrives in time.
    pub(super) fn wait<'s>(&'s self, guard: Guard<'s>, memory: &mut Memory) -> Guard<'s> {
        if memory.blocks.is_empty() {
            return self.has_work.wait(guard).unwrap_or_else(PoisonError::into_inner);
        }
        let (guard, timeout) =
            self.has_work.wait_timeout(guard, self.keep_memory).unwrap_or_else(PoisonError::into_inner);
        if timeout.timed_out() {
            drop(guard);
            memory.blocks = Vec::new();
            return self.lock();
        }
        guard
    }
}

/// Lowers the priority of this thread. On Linux, unlike in POSIX, each thread has its own.
///
/// The thread still gets about a tenth of the CPU time while all processors are busy, so sign-ins continue under any
/// load. With `SCHED_IDLE` they would not. If the system refuses, hashing has the normal priority.
fn give_way() {
    #[cfg(target_os = "linux")]
    if let Err(error) = rustix::process::setpriority_process(Some(rustix::thread::gettid()), NICE) {
        tracing::warn!(%error, "cannot lower the priority of password hashing");
    }
}

/// Nice value 10 is a weight of 110 against 1024.
#[cfg(target_os = "linux")]
const NICE: i32 = 10;

const KEEP_MEMORY: Duration = Duration::from_secs(10);
