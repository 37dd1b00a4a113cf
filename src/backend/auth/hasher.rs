//! Hashes passwords on separate thread pools with bounded queues.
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
//! - An imported hash may take a second, and cannot be interrupted. So slow hashes have threads of their own, and an
//!   ordinary sign-in never waits behind one. Accounts share the threads of each kind by expected time: see `hasher/queue.rs`.

mod memory;
mod pool;
mod queue;

use std::fmt;
use std::num::NonZeroUsize;
use std::sync::Arc;
use std::thread;
use std::time::Duration;

use aws_lc_rs::constant_time::verify_slices_are_equal;
use conclave_import::hash::{Cost, Hash, limits};

use super::imported;
use super::password::Password;
use super::phc::{HashParams, SALT_BYTES, StoredHash};
use crate::domain::AccountId;
use crate::secret::Secret;
pub(super) use memory::Memory;
use pool::Pool;
use queue::{Class, Limits};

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

/// The thread pools. Clones share them; their threads end with the last clone.
#[derive(Clone)]
pub struct Hasher {
    usual: Arc<Pool>,
    slow: Arc<Pool>,
    params: HashParams,
    /// Whose turn the ordinary hashes of this clone take.
    account: AccountId,
}

impl Hasher {
    /// Starts the threads.
    ///
    /// # Errors
    /// When the system cannot start a thread.
    pub fn start(config: HasherConfig) -> std::io::Result<Self> {
        let limits = Limits { threads: config.threads.get(), queue: config.queue };
        Ok(Self {
            usual: Arc::new(Pool::start("hasher", limits)?),
            // One account can use all processors, and still leaves a thread for the others.
            slow: Arc::new(Pool::start("slow-hasher", Limits { threads: limits.threads + 1, ..limits })?),
            params: config.params,
            account: AccountId::CLUSTER,
        })
    }

    /// A clone whose hashes take turns with those of other accounts. Pass the account that the request names, and not the one
    /// in which a login was found: the wait would show whether it exists.
    #[must_use]
    pub fn for_account(&self, account: AccountId) -> Self {
        Self { account, ..self.clone() }
    }

    /// Hashes a password with a new salt at the current cost. Returns a PHC string.
    ///
    /// Dropping the future removes the job from the queue.
    ///
    /// # Errors
    /// See [`HashError`]; never `Malformed`.
    pub async fn hash(&self, password: Password) -> Result<String, HashError> {
        self.hash_as(Class::Usual(self.account), Secret::new(password.expose().as_bytes().to_vec())).await
    }

    /// Like [`Hasher::hash`], for an import: the job starts when no sign-in waits, and is never rejected as busy.
    pub async fn hash_in_background(&self, input: Secret<Vec<u8>>) -> Result<String, HashError> {
        // Slow sign-ins have other threads, but the same processors. The pause is bounded, so that they cannot stop an import.
        for _ in 0..BACKGROUND_PAUSES {
            if self.slow.stats().waiting == 0 {
                break;
            }
            tokio::time::sleep(BACKGROUND_PAUSE).await;
        }
        self.hash_as(Class::Background, input).await
    }

    /// Whether `stored` is a hash of `input`, for an import. `None` if it is not in our own form.
    pub async fn compare_in_background(
        &self,
        input: Secret<Vec<u8>>,
        stored: &str,
    ) -> Result<Option<bool>, HashError> {
        let Ok(own) = StoredHash::parse(stored) else { return Ok(None) };
        let salt = own.salt;
        let params = own.params;

        let computed = self
            .usual
            .run(Class::Background, move |memory| memory.hash(input.expose(), salt, params))
            .await?;
        Ok(Some(verify_slices_are_equal(&computed.output, &own.output).is_ok()))
    }

    /// [`Hasher::verify_stored`] for a hash that belongs to no account and needs no key.
    pub async fn verify(&self, password: Password, stored: &str) -> Result<Checked, HashError> {
        self.verify_stored(AccountId::CLUSTER, password, stored, None).await
    }

    /// Compares a password with a hash in any stored form, in constant time after the hash. If a wrong password was typed
    /// in another form than it is hashed in, it costs a second hash, as in [`Hasher::verify_unknown`].
    ///
    /// `key` is the pepper or signer key that the hash names. Without it, every password is wrong.
    pub async fn verify_stored(
        &self,
        account: AccountId,
        password: Password,
        stored: &str,
        key: Option<Secret<Vec<u8>>>,
    ) -> Result<Checked, HashError> {
        if imported::is_evident_mask(password.expose()) {
            return self.verify_unknown(password).await;
        }

        let stored = match StoredHash::parse(stored) {
            Ok(own) => Stored::Own(own),
            Err(_) => Stored::Imported(Hash::parse(stored).map_err(|_| HashError::Malformed)?, key),
        };
        let typed = password.as_typed();
        let (is_outdated, may_rehash) = match &stored {
            Stored::Own(own) => (own.params.is_below(self.params), true),
            Stored::Imported(hash, _) => (
                true,
                typed.iter().chain([&password]).all(|text| imported::proves_whole(hash, text.expose())),
            ),
        };
        let stored = Arc::new(stored);
        if self.matches(account, password, &stored).await? {
            return Ok(Checked::Right { needs_rehash: is_outdated && may_rehash });
        }
        let Some(typed) = typed else { return Ok(Checked::Wrong) };
        let is_right = self.matches(account, typed, &stored).await?;
        Ok(if is_right { Checked::Right { needs_rehash: may_rehash } } else { Checked::Wrong })
    }

    /// Does the same work as [`Hasher::verify`], for a name that has no hash. The result is always `Wrong`.
    ///
    /// # Errors
    /// See [`HashError`]; never `Malformed`.
    pub async fn verify_unknown(&self, password: Password) -> Result<Checked, HashError> {
        let typed = password.as_typed();
        self.hash(password).await?;
        if let Some(typed) = typed {
            self.hash(typed).await?;
        }
        Ok(Checked::Wrong)
    }

    /// The cost of new hashes.
    pub fn params(&self) -> HashParams {
        self.params
    }

    /// The number of ordinary hashes that can be computed at the same time.
    pub fn threads(&self) -> usize {
        self.usual.threads()
    }

    /// Figures for metrics.
    pub fn stats(&self) -> HasherStats {
        let (usual, slow) = (self.usual.stats(), self.slow.stats());
        HasherStats {
            waiting: usual.waiting + slow.waiting,
            running: usual.running + slow.running,
            done: usual.done + slow.done,
            refused: usual.refused + slow.refused,
        }
    }

    async fn hash_as(&self, class: Class, input: Secret<Vec<u8>>) -> Result<String, HashError> {
        let (params, salt) = (self.params, fresh_salt()?);
        let stored = self.usual.run(class, move |memory| memory.hash(input.expose(), salt, params)).await?;
        stored.to_phc().map_err(|_| HashError::Malformed)
    }

    async fn matches(
        &self,
        account: AccountId,
        password: Password,
        stored: &Arc<Stored>,
    ) -> Result<bool, HashError> {
        let (cost, usual) = (stored.cost(&password), self.params.cost());
        // The crypt family digests the password in each round, so a long one multiplies the time that the import has limited.
        if matches!(**stored, Stored::Imported(..)) && cost.time > limits::VERIFICATION_TIME {
            return Ok(false);
        }
        let stored = Arc::clone(stored);
        if cost.time <= usual.time * 2 && cost.memory_kib <= usual.memory_kib {
            return self
                .usual
                .run(Class::Usual(self.account), move |memory| stored.matches(&password, memory))
                .await;
        }
        // Memory of its own, which is freed when the job ends: the queue counts only that of running jobs.
        self.slow
            .run(Class::Slow { account, cost }, move |_| stored.matches(&password, &mut Memory::default()))
            .await
    }
}

impl fmt::Debug for Hasher {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Hasher").field("params", &self.params).finish_non_exhaustive()
    }
}

/// What a password is compared with.
enum Stored {
    Own(StoredHash),
    Imported(Hash, Option<Secret<Vec<u8>>>),
}

impl Stored {
    fn cost(&self, password: &Password) -> Cost {
        match self {
            Self::Own(own) => own.params.cost(),
            Self::Imported(hash, _) => hash.cost(password.expose().len()),
        }
    }

    fn matches(&self, password: &Password, memory: &mut Memory) -> Result<bool, HashError> {
        let password = password.expose().as_bytes();
        match self {
            Self::Own(own) => {
                let computed = memory.hash(password, own.salt, own.params)?;
                Ok(verify_slices_are_equal(&computed.output, &own.output).is_ok())
            }
            Self::Imported(hash, key) => {
                imported::matches(hash, password, key.as_ref().map(|key| key.expose().as_slice()), memory)
            }
        }
    }
}

fn fresh_salt() -> Result<[u8; SALT_BYTES], HashError> {
    let mut salt = [0; SALT_BYTES];
    aws_lc_rs::rand::fill(&mut salt).map_err(|_| HashError::Unavailable)?;
    Ok(salt)
}

const BACKGROUND_PAUSE: Duration = Duration::from_millis(20);
const BACKGROUND_PAUSES: u32 = 10;

#[cfg(test)]
#[path = "hasher_tests.rs"]
mod tests;
