//! Limits the memory for all that other servers send: responses, what is parsed from them, and what is cached.
//!
//! | pool | part of `max_outbound_bytes` | holds |
//! |---|---|---|
//! | small | 1/8 | reservations up to [`MAX_SMALL_BYTES`], so that a deactivation or a sign-in never waits for a large group |
//! | large | 3/4 | all others |
//! | cached | 1/8 | key sets, which stay for hours |
//! | syncs | 3/2, in addition | all that LDAP syncs read. They keep it for minutes, so no response may wait for them |
//!
//! The last quarter of a pool is only for accounts that hold at most a quarter. A [`Budget`](crate::app::slots::Budget) would not do:
//! it leaves the largest account unlimited.
//!
//! An account gets half of the large pool, so two accounts always leave that quarter, which holds the largest group. More accounts
//! take turns.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use conclave_base::json::estimate_tree_bytes;
use tokio::sync::Notify;
use tokio::time::timeout;

use crate::app::slots::Turns;
use crate::config::MIN_OUTBOUND_BYTES;
use crate::domain::AccountId;

/// The pools of a node.
#[derive(Debug)]
pub(in crate::app) struct ResponseMemory {
    small: Arc<Pool>,
    large: Arc<Pool>,
    cached: Arc<Pool>,
    syncs: Arc<Pool>,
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
    max_account_bytes: usize,
    /// What each account gets even from a full pool.
    guaranteed_bytes: usize,
    usage: Mutex<Usage>,
    released: Notify,
    turns: Turns,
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
            small: Pool::new(eighth, eighth / 4 * 3, GUARANTEED_BYTES),
            large: Pool::new(6 * eighth, 3 * eighth, 0),
            cached: Pool::new(eighth, eighth / 4 * 3, 0),
            syncs: Pool::new(12 * eighth, 9 * eighth, 0),
        }
    }

    /// An empty reservation.
    pub(in crate::app) fn open(&self, account: AccountId) -> Reservation {
        Reservation { small: Arc::clone(&self.small), large: Arc::clone(&self.large), account, bytes: 0 }
    }

    /// An empty reservation for an LDAP sync.
    pub(in crate::app) fn open_for_sync(&self, account: AccountId) -> Reservation {
        Reservation { small: Arc::clone(&self.syncs), large: Arc::clone(&self.syncs), account, bytes: 0 }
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
        if bytes <= self.pool_for(bytes).max_account_bytes
            && timeout(patience, self.wait_and_resize(bytes)).await.is_ok()
        {
            return Ok(());
        }
        // It may fit although its turn has not come.
        self.resize(bytes)
    }

    /// Resizes it for a text together with its `serde_json::Value`.
    pub(in crate::app) fn resize_for_json(&mut self, json: &[u8]) -> Result<(), NoMemory> {
        let tree_bytes = estimate_tree_bytes(json);
        if tree_bytes > MAX_TREE_BYTES {
            return Err(NoMemory::TooManyValues);
        }
        self.resize(json.len() + tree_bytes)
    }

    async fn wait_and_resize(&mut self, bytes: usize) {
        let pool = Arc::clone(self.pool_for(bytes));
        let becomes_large = self.bytes <= MAX_SMALL_BYTES && bytes > MAX_SMALL_BYTES;

        let mut turn = None;
        loop {
            // An account that wants more than a quarter cannot take the last one, and must not hold up those that can.
            let needs_turn = becomes_large && pool.lock().held_by(self.account) + bytes <= pool.quarter();
            if !needs_turn {
                turn = None;
            } else if turn.is_none() {
                turn = pool.turns.wait(self.account).await;
                continue;
            }

            let released = pool.released.notified();
            if self.resize(bytes).is_ok() {
                return;
            }
            released.await;
        }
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
    fn new(max_bytes: usize, max_account_bytes: usize, guaranteed_bytes: usize) -> Arc<Self> {
        Arc::new(Self {
            max_bytes,
            max_account_bytes,
            guaranteed_bytes,
            usage: Mutex::default(),
            released: Notify::new(),
            turns: Turns::new(1),
        })
    }

    fn take(&self, account: AccountId, bytes: usize) -> Result<(), NoMemory> {
        if bytes == 0 {
            return Ok(());
        }

        let mut usage = self.lock();
        let own = usage.held_by(account) + bytes;
        let limit = if own <= self.quarter() { self.max_bytes } else { 3 * self.quarter() };
        if own > self.guaranteed_bytes && (own > self.max_account_bytes || usage.total + bytes > limit) {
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

    const fn quarter(&self) -> usize {
        self.max_bytes / 4
    }

    fn lock(&self) -> MutexGuard<'_, Usage> {
        self.usage.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl Usage {
    fn held_by(&self, account: AccountId) -> usize {
        self.accounts.get(&account).copied().unwrap_or_default()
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
    fn two_accounts_leave_room_for_the_largest_response_of_a_third() {
        let memory = ResponseMemory::default();
        let held = ["1", "2", "3"].map(|digit| fill(&memory, digit, MIB));
        assert_eq!(held.each_ref().map(Vec::len), [96, 48, 48]);

        // What the first releases goes to others.
        let [mut first, second, third] = held;
        first.truncate(52);
        assert_eq!(fill(&memory, "1", MIB).len(), 0);
        assert_eq!(fill(&memory, "4", MIB).len(), 44);

        drop((first, second, third));
        let usage = memory.large.lock();
        assert!(usage.total == 0 && usage.accounts.is_empty());
    }

    #[test]
    fn usual_responses_and_key_sets_fit_whatever_others_hold() {
        let memory = ResponseMemory::default();
        let _large = ["1", "2", "3"].map(|digit| fill(&memory, digit, MIB));
        let small = ["1", "2", "3"].map(|digit| fill(&memory, digit, GUARANTEED_BYTES));
        assert_eq!(small.each_ref().map(Vec::len), [192, 64, 1]);

        let cached: Vec<_> = from_fn(|| memory.reserve_cached(account("1"), MIB).ok()).collect();
        assert_eq!(cached.len(), 24);
        assert_eq!(memory.reserve_cached(account("1"), UNCOUNTED_CACHED_BYTES).unwrap().bytes(), 0);
    }

    #[test]
    fn syncs_and_responses_take_nothing_from_each_other() {
        let memory = ResponseMemory::default();
        let large = ["1", "2", "3"].map(|digit| fill(&memory, digit, MIB));
        let [mut first, mut second] = ["1", "4"].map(|digit| memory.open_for_sync(account(digit)));

        assert_eq!(first.resize(289 * MIB), Err(NoMemory::ShareUsedUp));
        assert_eq!((first.resize(288 * MIB), second.resize(96 * MIB)), (Ok(()), Ok(())));

        drop(large);
        assert_eq!(fill(&memory, "1", MIB).len(), 96);
    }

    #[tokio::test(start_paused = true)]
    async fn released_memory_goes_to_the_account_that_has_waited_without_any() {
        let memory = &ResponseMemory::default();
        let [_first, second, _third] = ["1", "2", "3"].map(|digit| fill(memory, digit, 48 * MIB));
        let [mut greedy, mut quiet] = ["2", "4"].map(account).map(|id| {
            Box::pin(async move {
                let mut reservation = memory.open(id);
                reservation.resize_within(48 * MIB, Duration::from_secs(5)).await.map(|()| reservation)
            })
        });
        assert!(greedy.as_mut().now_or_never().is_none());
        assert!(quiet.as_mut().now_or_never().is_none());

        drop(second);
        assert!(greedy.as_mut().now_or_never().is_none());
        drop(quiet.await.unwrap());
        greedy.await.unwrap();
    }

    #[tokio::test(start_paused = true)]
    async fn a_response_waits_for_memory_unless_it_can_never_fit() {
        let memory = ResponseMemory::default();
        let patience = Duration::from_secs(5);
        let held = fill(&memory, "1", MIB);
        let mut own = memory.open(account("1"));

        assert_eq!(own.resize_within(97 * MIB, patience).now_or_never(), Some(Err(NoMemory::ShareUsedUp)));
        assert_eq!(own.resize_within(MIB, patience).await, Err(NoMemory::ShareUsedUp));

        let mut waiting = Box::pin(own.resize_within(MIB, patience));
        assert!(waiting.as_mut().now_or_never().is_none());
        drop(held);
        assert_eq!(waiting.await, Ok(()));
    }
}
