//! Limits the memory for all that other servers send: responses, what is parsed from them, and what is cached.
//!
//! | pool | part of `max_outbound_bytes` | holds |
//! |---|---|---|
//! | small | 1/8 | reservations up to [`MAX_SMALL_BYTES`], so that a deactivation or a sign-in never waits for a large group |
//! | large | 3/4 | all others |
//! | cached | 1/8 | key sets, which stay for hours |
//!
//! The last quarter of a pool is only for accounts that hold at most a quarter. A [`Budget`](crate::app::slots::Budget) would not do:
//! it leaves the largest account unlimited.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use conclave_base::json::estimate_tree_bytes;
use tokio::sync::Notify;
use tokio::time::{Instant, timeout_at};

use crate::config::MIN_OUTBOUND_BYTES;
use crate::domain::AccountId;

/// The pools of a node.
#[derive(Debug)]
pub(in crate::app) struct ResponseMemory {
    small: Arc<Pool>,
    large: Arc<Pool>,
    cached: Arc<Pool>,
}

/// Bytes that count against an account until this is dropped. Keep it beside the data.
#[derive(Debug)]
pub(in crate::app) struct Reservation {
    small: Arc<Pool>,
    large: Arc<Pool>,
    account: AccountId,
    bytes: usize,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub(in crate::app) enum NoMemory {
    #[error("the account's share of the memory for responses (`max_outbound_bytes`) is used up")]
    ShareUsedUp,
    #[error("the response has too many JSON values")]
    TooManyValues,
}

#[derive(Debug)]
struct Pool {
    max_bytes: usize,
    /// What each account gets even from a full pool.
    guaranteed_bytes: usize,
    usage: Mutex<Usage>,
    released: Notify,
}

#[derive(Debug, Default)]
struct Usage {
    total: usize,
    accounts: BTreeMap<AccountId, usize>,
}

pub(super) const MAX_SMALL_BYTES: usize = 256 * 1024;
/// Enough for a few usual responses. A connection's buffers cost about as much.
const GUARANTEED_BYTES: usize = 128 * 1024;
/// A usual key set is smaller, and must stay current whatever other accounts cache. The caches limit the number of their entries.
const UNCOUNTED_CACHED_BYTES: usize = 16 * 1024;
/// JSON that is parsed whole blocks a thread of the runtime.
const MAX_TREE_BYTES: usize = 32 << 20;

impl ResponseMemory {
    pub(in crate::app) fn new(max_bytes: usize) -> Self {
        let eighth = max_bytes / 8;
        Self {
            small: Pool::new(eighth, GUARANTEED_BYTES),
            large: Pool::new(6 * eighth, 0),
            cached: Pool::new(eighth, 0),
        }
    }

    /// An empty reservation.
    pub(in crate::app) fn open(&self, account: AccountId) -> Reservation {
        Reservation { small: Arc::clone(&self.small), large: Arc::clone(&self.large), account, bytes: 0 }
    }

    /// A reservation for one entry of a cache.
    pub(in crate::app) fn reserve_cached(
        &self,
        account: AccountId,
        bytes: usize,
    ) -> Result<Reservation, NoMemory> {
        let pool = || Arc::clone(&self.cached);
        let mut reservation = Reservation { small: pool(), large: pool(), account, bytes: 0 };
        reservation.resize(bytes.saturating_sub(UNCOUNTED_CACHED_BYTES))?;
        Ok(reservation)
    }
}

impl Default for ResponseMemory {
    fn default() -> Self {
        Self::new(MIN_OUTBOUND_BYTES)
    }
}

impl Reservation {
    pub(in crate::app) const fn bytes(&self) -> usize {
        self.bytes
    }

    /// Changes nothing after an error.
    pub(in crate::app) fn resize(&mut self, bytes: usize) -> Result<(), NoMemory> {
        let from = self.pool_for(self.bytes);
        let to = self.pool_for(bytes);

        if !Arc::ptr_eq(from, to) {
            to.take(self.account, bytes)?;
            from.release(self.account, self.bytes);
        } else if bytes > self.bytes {
            to.take(self.account, bytes - self.bytes)?;
        } else {
            to.release(self.account, self.bytes - bytes);
        }
        self.bytes = bytes;
        Ok(())
    }

    /// The same, but waits until others have released enough.
    pub(in crate::app) async fn resize_within(
        &mut self,
        bytes: usize,
        patience: Duration,
    ) -> Result<(), NoMemory> {
        let pool = Arc::clone(self.pool_for(bytes));
        let deadline = Instant::now() + patience;
        loop {
            let released = pool.released.notified();
            let result = self.resize(bytes);
            if result.is_ok() || bytes > pool.largest_share() || timeout_at(deadline, released).await.is_err()
            {
                return result;
            }
        }
    }

    /// Resizes it for a text together with its `serde_json::Value`.
    pub(in crate::app) fn resize_for_json(&mut self, json: &[u8]) -> Result<(), NoMemory> {
        let tree_bytes = estimate_tree_bytes(json);
        if tree_bytes > MAX_TREE_BYTES {
            return Err(NoMemory::TooManyValues);
        }
        self.resize(json.len() + tree_bytes)
    }

    const fn pool_for(&self, bytes: usize) -> &Arc<Pool> {
        if bytes <= MAX_SMALL_BYTES { &self.small } else { &self.large }
    }
}

impl Drop for Reservation {
    fn drop(&mut self) {
        self.pool_for(self.bytes).release(self.account, self.bytes);
    }
}

impl Pool {
    fn new(max_bytes: usize, guaranteed_bytes: usize) -> Arc<Self> {
        Arc::new(Self { max_bytes, guaranteed_bytes, usage: Mutex::default(), released: Notify::new() })
    }

    fn take(&self, account: AccountId, bytes: usize) -> Result<(), NoMemory> {
        if bytes == 0 {
            return Ok(());
        }

        let mut usage = self.lock();
        let own = usage.accounts.get(&account).copied().unwrap_or_default() + bytes;
        let limit = if own <= self.max_bytes / 4 { self.max_bytes } else { self.largest_share() };
        if own > self.guaranteed_bytes && usage.total + bytes > limit {
            return Err(NoMemory::ShareUsedUp);
        }

        usage.accounts.insert(account, own);
        usage.total += bytes;
        Ok(())
    }

    fn release(&self, account: AccountId, bytes: usize) {
        if bytes == 0 {
            return;
        }

        let mut usage = self.lock();
        usage.total -= bytes;
        if let Some(own) = usage.accounts.remove(&account).filter(|own| *own > bytes) {
            usage.accounts.insert(account, own - bytes);
        }
        drop(usage);
        self.released.notify_waiters();
    }

    const fn largest_share(&self) -> usize {
        self.max_bytes / 4 * 3
    }

    fn lock(&self) -> MutexGuard<'_, Usage> {
        self.usage.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

#[cfg(test)]
mod tests {
    use std::iter::from_fn;

    use futures_util::FutureExt;

    use super::*;

    const MIB: usize = 1 << 20;

    fn account(digit: &str) -> AccountId {
        AccountId::parse(&digit.repeat(12)).unwrap()
    }

    /// As many reservations of this size as the account gets.
    fn fill(memory: &ResponseMemory, digit: &str, bytes: usize) -> Vec<Reservation> {
        let reserve = || {
            let mut reservation = memory.open(account(digit));
            reservation.resize(bytes).is_ok().then_some(reservation)
        };
        from_fn(reserve).collect()
    }

    #[test]
    fn one_account_leaves_room_for_the_largest_response_of_another() {
        let memory = ResponseMemory::default();
        let held = ["1", "2", "3"].map(|digit| fill(&memory, digit, MIB));
        assert_eq!(held.each_ref().map(Vec::len), [144, 48, 0]);

        // What the first releases goes to others.
        let [mut first, second, _] = held;
        first.truncate(100);
        assert_eq!(fill(&memory, "1", MIB).len(), 0);
        assert_eq!(fill(&memory, "3", MIB).len(), 44);

        drop((first, second));
        let usage = memory.large.lock();
        assert!(usage.total == 0 && usage.accounts.is_empty());
    }

    #[test]
    fn usual_responses_and_key_sets_fit_whatever_others_hold() {
        let memory = ResponseMemory::default();
        let _large = ["1", "2"].map(|digit| fill(&memory, digit, MIB));
        let small = ["1", "2", "3"].map(|digit| fill(&memory, digit, GUARANTEED_BYTES));
        assert_eq!(small.each_ref().map(Vec::len), [192, 64, 1]);

        let cached: Vec<_> = from_fn(|| memory.reserve_cached(account("1"), MIB).ok()).collect();
        assert_eq!(cached.len(), 24);
        assert_eq!(memory.reserve_cached(account("1"), UNCOUNTED_CACHED_BYTES).unwrap().bytes(), 0);
    }

    #[tokio::test(start_paused = true)]
    async fn a_response_waits_for_memory_unless_it_can_never_fit() {
        let memory = ResponseMemory::default();
        let patience = Duration::from_secs(5);
        let held = fill(&memory, "1", MIB);
        let mut own = memory.open(account("1"));

        assert_eq!(own.resize_within(145 * MIB, patience).now_or_never(), Some(Err(NoMemory::ShareUsedUp)));
        assert_eq!(own.resize_within(MIB, patience).await, Err(NoMemory::ShareUsedUp));

        let mut waiting = Box::pin(own.resize_within(MIB, patience));
        assert!(waiting.as_mut().now_or_never().is_none());
        drop(held);
        assert_eq!(waiting.await, Ok(()));
    }
}
