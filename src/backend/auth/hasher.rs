//! Hashes passwords on a separate thread pool with a bounded queue.
//!
//! # Why
//! - Each thread keeps its block of memory, because new memory doubles the time of a hash. The block is wiped whenever
//!   its thread has no work; while there is work, the next hash overwrites it. After ten seconds without work the
//!   memory is freed.
//! - The queue is short. When it is full, callers are told at once to try again, because a hash that finishes after its
//!   deadline costs as much as a useful one.
//! - The threads have a low priority: a sign-in takes milliseconds anyway, and other requests should not wait for it.
//!   With 500 clients that sign in without a pause on two cores, p99 of `/health` goes from 7.3 to 5.3 ms.
//! - An unknown login name costs a hash too; otherwise the response time would reveal which names exist.

use std::collections::VecDeque;
use std::fmt;
use std::num::NonZeroUsize;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::sync::{Arc, Condvar, Mutex, MutexGuard, PoisonError};
use std::thread;
use std::time::{Duration, Instant};

use argon2::Block;
use aws_lc_rs::constant_time::verify_slices_are_equal;
use tokio::sync::oneshot;
use tracing::Instrument;
use zeroize::Zeroize;

use super::password::Password;
use super::phc::{HashParams, OUTPUT_BYTES, SALT_BYTES, StoredHash};

/// The configuration of the thread pool.
#[derive(Clone, Copy, Debug)]
pub struct HasherConfig {
    /// The cost of new hashes.
    pub params: HashParams,
    /// Number of threads. Each keeps memory for one hash, so together they use `threads * params.memory_kib()`.
    pub threads: NonZeroUsize,
    /// How many callers may wait for a thread; the next one gets [`HashError::Busy`].
    pub queue: usize,
}

impl Default for HasherConfig {
    /// Default cost, one thread for each processor but at most 8, 64 waiting callers for each thread (about a
    /// second of work).
    fn default() -> Self {
        let threads = thread::available_parallelism().unwrap_or(NonZeroUsize::MIN);
        let threads = threads.min(NonZeroUsize::MIN.saturating_add(7));
        Self { params: HashParams::default(), threads, queue: threads.get() * 64 }
    }
}

/// The result of a password check.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Checked {
    /// The password is correct.
    Right {
        /// The stored hash is cheaper than new ones, or was made from the password as it was typed: store a new hash.
        needs_rehash: bool,
    },
    /// The password is wrong, or there is no hash to compare with.
    Wrong,
}

/// Why a password was not hashed.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum HashError {
    /// The queue is full; nothing was computed.
    #[error("too many passwords are queued for hashing")]
    Busy {
        /// When a place in the queue is likely to be free: whole seconds, at least one.
        retry_after: Duration,
    },
    /// The stored hash is damaged, in another format, or requires an absurd amount of work.
    #[error("the stored password hash has an unknown format")]
    Malformed,
    /// There was no memory or no randomness, or the pool is stopping.
    #[error("the password hasher failed")]
    Unavailable,
}

/// Figures for metrics.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct HasherStats {
    /// Callers in the queue.
    pub waiting: usize,
    /// Hashes being computed.
    pub running: usize,
    /// Hashes computed since the start.
    pub done: u64,
    /// Callers refused since the start, because the queue was full.
    pub refused: u64,
}

/// The thread pool. Clones share it; its threads end with the last clone.
#[derive(Clone)]
pub struct Hasher {
    pool: Arc<Owner>,
    params: HashParams,
}

impl Hasher {
    /// Starts the threads.
    ///
    /// # Errors
    /// When the system cannot start a thread.
    pub fn start(config: HasherConfig) -> std::io::Result<Self> {
        let shared = Arc::new(Shared {
            state: Mutex::new(State::default()),
            work: Condvar::new(),
            threads: config.threads.get(),
            queue: config.queue,
            keep_memory: KEEP_MEMORY,
        });
        let pool = Arc::new(Owner(Arc::clone(&shared)));
        for index in 0..config.threads.get() {
            let shared = Arc::clone(&shared);
            thread::Builder::new().name(format!("hasher-{index}")).spawn(move || {
                give_way();
                shared.run();
            })?;
        }
        Ok(Self { pool, params: config.params })
    }

    /// Hashes a password with a new salt at the current cost. Returns a PHC string.
    ///
    /// Dropping the future removes the job from the queue.
    ///
    /// # Errors
    /// See [`HashError`]; never `Malformed`.
    pub async fn hash(&self, password: Password) -> Result<String, HashError> {
        let stored = self.submit(password, fresh_salt()?, self.params).await?;
        stored.to_phc().map_err(|_| HashError::Malformed)
    }

    /// Compares a password with a PHC string, in constant time after the hash. If a wrong password was typed in another
    /// form than it is hashed in, it costs a second hash, as in [`Hasher::verify_unknown`].
    pub async fn verify(&self, password: Password, phc: &str) -> Result<Checked, HashError> {
        let stored = StoredHash::parse(phc).map_err(|_| HashError::Malformed)?;
        let typed = password.as_typed();
        let computed = self.submit(password, stored.salt, stored.params).await?;
        if verify_slices_are_equal(&computed.output, &stored.output).is_ok() {
            return Ok(Checked::Right { needs_rehash: stored.params.is_below(self.params) });
        }
        let Some(typed) = typed else { return Ok(Checked::Wrong) };
        let computed = self.submit(typed, stored.salt, stored.params).await?;
        Ok(if verify_slices_are_equal(&computed.output, &stored.output).is_ok() {
            Checked::Right { needs_rehash: true }
        } else {
            Checked::Wrong
        })
    }

    /// Does the same work as [`Hasher::verify`], for a name that has no hash. The result is always `Wrong`.
    ///
    /// # Errors
    /// See [`HashError`]; never `Malformed`.
    pub async fn verify_unknown(&self, password: Password) -> Result<Checked, HashError> {
        let typed = password.as_typed();
        self.submit(password, fresh_salt()?, self.params).await?;
        if let Some(typed) = typed {
            self.submit(typed, fresh_salt()?, self.params).await?;
        }
        Ok(Checked::Wrong)
    }

    /// The cost of new hashes.
    pub fn params(&self) -> HashParams {
        self.params
    }

    /// The number of hashes that can be computed at the same time.
    pub fn threads(&self) -> usize {
        self.pool.0.threads
    }

    /// Figures for metrics.
    pub fn stats(&self) -> HasherStats {
        let state = self.pool.0.lock();
        HasherStats { waiting: state.jobs.len(), ..state.stats }
    }

    async fn submit(
        &self,
        password: Password,
        salt: [u8; SALT_BYTES],
        params: HashParams,
    ) -> Result<StoredHash, HashError> {
        let (reply, answer) = oneshot::channel();
        let id = self.pool.0.enqueue(Job { id: 0, password, salt, params, reply })?;
        let _place = QueueSlot { shared: &self.pool.0, id };
        // The span covers the time in the queue and the hash.
        answer.instrument(tracing::debug_span!("hash")).await.unwrap_or(Err(HashError::Unavailable))
    }
}

impl fmt::Debug for Hasher {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Hasher").field("params", &self.params).finish_non_exhaustive()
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

fn fresh_salt() -> Result<[u8; SALT_BYTES], HashError> {
    let mut salt = [0; SALT_BYTES];
    aws_lc_rs::rand::fill(&mut salt).map_err(|_| HashError::Unavailable)?;
    Ok(salt)
}

/// Nice value 10 is a weight of 110 against 1024.
#[cfg(target_os = "linux")]
const NICE: i32 = 10;

const KEEP_MEMORY: Duration = Duration::from_secs(10);

struct Job {
    id: u64,
    password: Password,
    salt: [u8; SALT_BYTES],
    params: HashParams,
    reply: oneshot::Sender<Result<StoredHash, HashError>>,
}

/// Ends the threads when the last [`Hasher`] is dropped.
struct Owner(Arc<Shared>);

impl Drop for Owner {
    fn drop(&mut self) {
        let mut state = self.0.lock();
        state.is_closed = true;
        state.jobs.clear();
        self.0.work.notify_all();
    }
}

/// A caller's place in the queue, released when the caller's future is dropped.
struct QueueSlot<'p> {
    shared: &'p Shared,
    id: u64,
}

impl Drop for QueueSlot<'_> {
    fn drop(&mut self) {
        // The queue is short and sorted by id; a job that was taken or finished is not in it.
        let mut state = self.shared.lock();
        if let Ok(index) = state.jobs.binary_search_by_key(&self.id, |job| job.id) {
            drop(state.jobs.remove(index));
        }
    }
}

struct Shared {
    state: Mutex<State>,
    work: Condvar,
    threads: usize,
    queue: usize,
    /// How long a thread without work keeps its memory.
    keep_memory: Duration,
}

#[derive(Default)]
struct State {
    jobs: VecDeque<Job>,
    next_id: u64,
    stats: HasherStats,
    last_hash: Duration,
    is_closed: bool,
}

impl Shared {
    fn lock(&self) -> MutexGuard<'_, State> {
        // No code that can panic runs under the lock, so a poisoned lock still protects a valid state.
        self.state.lock().unwrap_or_else(PoisonError::into_inner)
    }

    fn enqueue(&self, mut job: Job) -> Result<u64, HashError> {
        let mut state = self.lock();
        // An idle thread takes a job at once, so such a job does not count as waiting.
        let idle = self.threads.saturating_sub(state.stats.running);
        if state.jobs.len() >= self.queue.saturating_add(idle) {
            state.stats.refused += 1;
            let rounds = u32::try_from(state.jobs.len() / self.threads + 1).unwrap_or(u32::MAX);
            let wait = state.last_hash.saturating_mul(rounds);
            return Err(HashError::Busy { retry_after: Duration::from_secs(wait.as_secs() + 1) });
        }
        state.next_id += 1;
        job.id = state.next_id;
        let id = job.id;
        state.jobs.push_back(job);
        drop(state);
        self.work.notify_one();
        Ok(id)
    }

    /// The main loop of a thread.
    fn run(&self) {
        let mut memory = Memory::default();
        while let Some(job) = self.next(&mut memory) {
            let begun = Instant::now();
            let result = catch_unwind(AssertUnwindSafe(|| memory.hash(&job)));
            let mut state = self.lock();
            state.stats.running -= 1;
            state.stats.done += 1;
            state.last_hash = begun.elapsed();
            drop(state);
            // The caller may be gone.
            let _ = job.reply.send(result.unwrap_or(Err(HashError::Unavailable)));
        }
    }

    fn next(&self, memory: &mut Memory) -> Option<Job> {
        let mut state = self.lock();
        loop {
            if state.is_closed {
                return None;
            }
            if let Some(job) = state.jobs.pop_front() {
                state.stats.running += 1;
                return Some(job);
            }
            if memory.is_dirty {
                drop(state);
                memory.wipe();
                state = self.lock();
                continue;
            }
            state = self.wait(state, memory);
        }
    }

    /// Waits until there may be work. Frees the kept memory if no work arrives in time.
    fn wait<'s>(&'s self, state: MutexGuard<'s, State>, memory: &mut Memory) -> MutexGuard<'s, State> {
        if memory.blocks.is_empty() {
            return self.work.wait(state).unwrap_or_else(PoisonError::into_inner);
        }
        let (state, timeout) =
            self.work.wait_timeout(state, self.keep_memory).unwrap_or_else(PoisonError::into_inner);
        if timeout.timed_out() {
            drop(state);
            memory.blocks = Vec::new();
            return self.lock();
        }
        state
    }
}

/// The memory blocks of a thread. The data that a hash leaves in them makes it cheap to guess its password.
#[derive(Default)]
struct Memory {
    blocks: Vec<Block>,
    is_dirty: bool,
}

impl Memory {
    fn hash(&mut self, job: &Job) -> Result<StoredHash, HashError> {
        let argon2 = job.params.argon2().map_err(|_| HashError::Malformed)?;
        let needed = argon2.params().block_count();
        self.resize(needed)?;
        self.is_dirty = true;
        let mut output = [0; OUTPUT_BYTES];
        argon2
            .hash_password_into_with_memory(
                job.password.expose().as_bytes(),
                &job.salt,
                &mut output,
                &mut self.blocks,
            )
            .map_err(|_| HashError::Unavailable)?;
        Ok(StoredHash { params: job.params, salt: job.salt, output })
    }

    /// Resizes the memory to exactly `blocks`, so that one expensive old hash does not keep its memory forever.
    fn resize(&mut self, blocks: usize) -> Result<(), HashError> {
        if self.blocks.len() == blocks {
            return Ok(());
        }
        self.wipe();
        self.blocks = Vec::new();
        self.blocks.try_reserve_exact(blocks).map_err(|_| HashError::Unavailable)?;
        self.blocks.resize(blocks, Block::new());
        Ok(())
    }

    fn wipe(&mut self) {
        self.blocks.iter_mut().for_each(Zeroize::zeroize);
        self.is_dirty = false;
    }
}

impl Drop for Memory {
    fn drop(&mut self) {
        self.wipe();
    }
}

#[cfg(test)]
#[path = "hasher_tests.rs"]
mod tests;
