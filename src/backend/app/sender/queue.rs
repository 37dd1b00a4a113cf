//! Shares the sender's places among accounts.
//!
//! # Why there are further places
//! A fair order is not enough: slow receivers keep their places for 15 seconds. So the fewer places an account has, the further it may
//! exceed [`AT_ONCE`]. Its first run waits only while hundreds of other accounts are sending.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use tokio::sync::oneshot;

use crate::domain::AccountId;

/// Limits the runs at the same time. The account with the fewest places is next, and then the run that has waited longest. Clones
/// share it.
#[derive(Clone, Debug, Default)]
pub(in crate::app) struct Queue(Arc<Mutex<Places>>);

/// A run's place, or its wait for one, until it is dropped.
pub(in crate::app) struct Place {
    queue: Queue,
    account: AccountId,
    ticket: u64,
}

#[derive(Debug, Default)]
struct Places {
    taken: usize,
    last_ticket: u64,
    shares: BTreeMap<AccountId, Share>,
    /// The accounts that wait.
    order: BTreeSet<Rank>,
}

#[derive(Debug, Default)]
struct Share {
    taken: usize,
    /// By ticket.
    waiting: BTreeMap<u64, oneshot::Sender<()>>,
}

/// The places of an account, and its oldest waiting ticket.
type Rank = (usize, u64, AccountId);

/// The places that any account may take.
pub(in crate::app) const AT_ONCE: usize = 256;
/// An account's first run may take any of these, its second run one of the first half, its third one of the first third.
const FURTHER_PLACES: usize = 768;

impl Queue {
    /// Whether any run has its turn.
    pub(in crate::app) fn is_busy(&self) -> bool {
        self.lock().taken > 0
    }

    pub(in crate::app) async fn wait(&self, account: AccountId) -> Place {
        let (admit, admitted) = oneshot::channel();
        let ticket = self.lock().enqueue(account, admit);
        let place = Place { queue: self.clone(), account, ticket };

        // Only dropping the place drops the sender unused.
        let _ = admitted.await;
        place
    }

    fn lock(&self) -> MutexGuard<'_, Places> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl Place {
    /// Frees the place, and returns where to wait for another one.
    pub(super) fn leave(self) -> (Queue, AccountId) {
        (self.queue.clone(), self.account)
    }

    /// Whether to make room: at once for an account with clearly fewer places, and for any run when the turn is over.
    pub(super) fn is_wanted(&self, is_turn_over: bool) -> bool {
        let places = self.queue.lock();
        let own = places.shares.get(&self.account).map_or(0, |share| share.taken);
        places.order.first().is_some_and(|(taken, ..)| is_turn_over || taken + 1 < own)
    }
}

impl Drop for Place {
    fn drop(&mut self) {
        let mut places = self.queue.lock();
        places.edit(self.account, |share| {
            if share.waiting.remove(&self.ticket).is_none() {
                share.taken -= 1;
            }
        });
        places.admit_waiting();
    }
}

impl Places {
    fn enqueue(&mut self, account: AccountId, admit: oneshot::Sender<()>) -> u64 {
        self.last_ticket += 1;
        let ticket = self.last_ticket;

        self.edit(account, |share| share.waiting.extend([(ticket, admit)]));
        self.admit_waiting();
        ticket
    }

    fn admit_waiting(&mut self) {
        while let Some(&(own, _, account)) = self.order.first()
            && self.taken < AT_ONCE + FURTHER_PLACES / (own + 1)
        {
            self.edit(account, |share| {
                if let Some((_, admit)) = share.waiting.pop_first() {
                    share.taken += 1;
                    let _ = admit.send(());
                }
            });
        }
    }

    /// Changes a share, and keeps the total and the order in line with it.
    fn edit(&mut self, account: AccountId, change: impl FnOnce(&mut Share)) {
        let mut share = self.shares.remove(&account).unwrap_or_default();
        self.taken -= share.taken;
        if let Some(rank) = share.rank(account) {
            self.order.remove(&rank);
        }

        change(&mut share);

        self.taken += share.taken;
        self.order.extend(share.rank(account));
        if share.taken > 0 || !share.waiting.is_empty() {
            self.shares.insert(account, share);
        }
    }
}

impl Share {
    fn rank(&self, account: AccountId) -> Option<Rank> {
        self.waiting.first_key_value().map(|(ticket, _)| (self.taken, *ticket, account))
    }
}

#[cfg(test)]
mod tests {
    use std::iter::from_fn;

    use futures_util::FutureExt;

    use super::*;

    fn account(number: u64) -> AccountId {
        AccountId::parse(&(100_000_000_000 + number).to_string()).unwrap()
    }

    /// The places that 50 applications of an account get without waiting.
    fn take(queue: &Queue, number: u64) -> Vec<Place> {
        from_fn(|| queue.wait(account(number)).now_or_never()).take(50).collect()
    }

    #[test]
    fn a_quiet_account_does_not_wait_for_the_slow_applications_of_others() {
        for (accounts, at_least) in [(6, 10), (100, 2), (500, 1)] {
            let queue = Queue::default();
            let slow: Vec<_> = (1..=accounts).map(|number| take(&queue, number)).collect();
            assert!(take(&queue, 0).len() >= at_least, "beside {accounts} accounts");

            drop(slow);
            assert!(!queue.is_busy());
            assert!(queue.lock().shares.is_empty());
        }
    }

    #[test]
    fn a_full_queue_gives_the_next_place_to_the_account_with_the_fewest() {
        let queue = Queue::default();
        let mut places: Vec<_> = (1..=1_000).flat_map(|number| take(&queue, number)).collect();
        assert_eq!(places.len(), AT_ONCE + FURTHER_PLACES);
        assert!(!places[0].is_wanted(true));

        let mut busy = Box::pin(queue.wait(account(1)));
        let mut quiet = Box::pin(queue.wait(account(0)));
        assert!(busy.as_mut().now_or_never().is_none() && quiet.as_mut().now_or_never().is_none());

        let only = places.pop().unwrap();
        assert!(places[0].is_wanted(false) && !only.is_wanted(false) && only.is_wanted(true));
        drop(only);
        assert!(busy.now_or_never().is_none() && quiet.now_or_never().is_some());
    }
}
