//! Limits on the concurrent work of a node, which no single account can use up.
//!
//! | type | limits | beyond the limit |
//! |---|---|---|
//! | [`Slots`] | each account, or each caller | rejects |
//! | [`Budget`] | all accounts together | rejects |
//! | [`Turns`] | all accounts together | waits |

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError, Weak};

use tokio::sync::{OwnedSemaphorePermit, Semaphore};

use crate::domain::AccountId;

/// Allows each key a number of slots. A key must include the account: an import may give a user the ID of another account's.
#[derive(Debug)]
pub(super) struct Slots<const PER_KEY: usize, K = AccountId>(Usage<K>);

/// An amount that accounts share, such as bytes. The account that holds the most does not count, so it keeps nobody out.
#[derive(Debug, Default)]
pub(super) struct Budget(Usage<AccountId>);

/// A part of [`Slots`] or of a [`Budget`], until it is dropped.
#[derive(Debug)]
pub(super) struct Slot<K: Copy + Ord = AccountId> {
    usage: Usage<K>,
    key: K,
    amount: usize,
}

/// Permits for which accounts wait in turn, however many requests each has.
#[derive(Debug)]
pub(super) struct Turns {
    permits: Arc<Semaphore>,
    /// Only the first request of each account waits for a permit. The others wait here.
    queues: Mutex<BTreeMap<AccountId, Weak<tokio::sync::Mutex<()>>>>,
}

/// The amount of each key that holds any.
type Usage<K> = Arc<Mutex<BTreeMap<K, usize>>>;

impl<const PER_KEY: usize, K> Default for Slots<PER_KEY, K> {
    fn default() -> Self {
        Self(Arc::default())
    }
}

impl<const PER_KEY: usize, K: Copy + Ord> Slots<PER_KEY, K> {
    pub(super) fn take(&self, key: K) -> Option<Slot<K>> {
        let mut slot = Slot::empty(&self.0, key);
        slot.add(1, |own, _| own <= PER_KEY).then_some(slot)
    }
}

impl Budget {
    /// One unit, unless the account has `limit` of them, or the accounts that count have.
    pub(super) fn take(&self, account: AccountId, limit: usize) -> Option<Slot> {
        let mut slot = self.open(account);
        slot.add(1, |own, counted| own.max(counted) <= limit).then_some(slot)
    }

    /// An empty slot that can [grow](Slot::grow_to).
    pub(super) fn open(&self, account: AccountId) -> Slot {
        Slot::empty(&self.0, account)
    }
}

impl<K: Copy + Ord> Slot<K> {
    /// Returns `false`, and changes nothing, if the accounts that count would hold more than `limit`.
    pub(super) fn grow_to(&mut self, amount: usize, limit: usize) -> bool {
        amount <= self.amount || self.add(amount - self.amount, |_, counted| counted <= limit)
    }

    /// Like [`Slot::grow_to`], but it also shrinks, and even the account that has the most stays within `own_limit`.
    pub(super) fn resize(&mut self, amount: usize, own_limit: usize, limit: usize) -> bool {
        if amount < self.amount {
            drop(Self { usage: Arc::clone(&self.usage), key: self.key, amount: self.amount - amount });
            self.amount = amount;
        }
        amount == self.amount
            || self.add(amount - self.amount, |own, counted| own <= own_limit && counted <= limit)
    }

    fn empty(usage: &Usage<K>, key: K) -> Self {
        Self { usage: Arc::clone(usage), key, amount: 0 }
    }

    /// `fits` gets what this key would hold, and what all keys but the largest would.
    fn add(&mut self, more: usize, fits: impl FnOnce(usize, usize) -> bool) -> bool {
        let mut usage = lock(&self.usage);
        let own = usage.get(&self.key).copied().unwrap_or_default() + more;
        let amounts = || usage.iter().filter(|(key, _)| **key != self.key).map(|(_, amount)| *amount);
        let largest = amounts().fold(own, usize::max);
        if !fits(own, own + amounts().sum::<usize>() - largest) {
            return false;
        }

        usage.insert(self.key, own);
        self.amount += more;
        true
    }
}

impl<K: Copy + Ord> Drop for Slot<K> {
    fn drop(&mut self) {
        let mut usage = lock(&self.usage);
        if let Some(own) = usage.remove(&self.key).filter(|own| *own > self.amount) {
            usage.insert(self.key, own - self.amount);
        }
    }
}

impl Turns {
    pub(super) fn new(permits: usize) -> Self {
        Self { permits: Arc::new(Semaphore::new(permits)), queues: Mutex::default() }
    }

    pub(super) async fn wait(&self, account: AccountId) -> Option<OwnedSemaphorePermit> {
        let queue = self.find_queue(account);
        let _first = queue.lock().await;
        Arc::clone(&self.permits).acquire_owned().await.ok()
    }

    fn find_queue(&self, account: AccountId) -> Arc<tokio::sync::Mutex<()>> {
        let mut queues = lock(&self.queues);
        queues.retain(|_, queue| queue.strong_count() > 0);

        let queue = queues.get(&account).and_then(Weak::upgrade).unwrap_or_default();
        queues.insert(account, Arc::downgrade(&queue));
        queue
    }
}

fn lock<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}

#[cfg(test)]
mod tests {
    use std::iter::from_fn;

    use futures_util::future::join_all;

    use super::*;

    fn account(digit: &str) -> AccountId {
        AccountId::parse(&digit.repeat(12)).unwrap()
    }

    #[test]
    fn each_account_has_its_own_limit() {
        let slots = Slots::<3>::default();
        let mut taken: Vec<_> = from_fn(|| slots.take(AccountId::DEFAULT)).collect();
        assert_eq!(taken.len(), 3);
        assert!(slots.take(AccountId::CLUSTER).is_some());
        taken.pop();
        assert!(slots.take(AccountId::DEFAULT).is_some());
        taken.clear();
        assert!(lock(&slots.0).is_empty());
    }

    #[test]
    fn one_account_cannot_use_up_a_budget() {
        let budget = Budget::default();
        let large: Vec<_> = from_fn(|| budget.take(account("1"), 3)).collect();
        let small = ["2", "2", "3"].map(|digit| budget.take(account(digit), 3).unwrap());
        assert_eq!(large.len(), 3);
        assert!(budget.take(account("4"), 3).is_none());

        drop((large, small));
        assert!(lock(&budget.0).is_empty());
    }

    #[test]
    fn only_the_largest_slot_grows_beyond_a_budget() {
        let budget = Budget::default();
        let [mut first, mut second, mut third] = ["1", "2", "3"].map(|digit| budget.open(account(digit)));
        assert!(first.grow_to(10, 100) && second.grow_to(500, 100) && third.grow_to(90, 100));
        assert!(!first.grow_to(11, 100) && first.grow_to(5, 100) && second.grow_to(600, 100));

        drop(third);
        assert!(first.grow_to(100, 100) && !first.grow_to(700, 100));
    }

    #[tokio::test]
    async fn an_account_does_not_wait_for_all_requests_of_another() {
        let (turns, order) = (&Turns::new(1), &Mutex::new(String::new()));
        join_all(["1", "1", "1", "1", "1", "2"].map(|digit| async move {
            let _turn = turns.wait(account(digit)).await;
            lock(order).push_str(digit);
            tokio::task::yield_now().await;
        }))
        .await;

        assert_eq!(*lock(order), "112111");
    }
}
