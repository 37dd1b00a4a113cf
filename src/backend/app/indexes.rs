//! Keeps the indexes that a node builds for itself: the positions of SCIM lists, and the names, ages and last sign-ins of
//! users.
//!
//! An account's index is built by the first read that needs it, brought up to date by each further one
//! ([`crate::domain::summaries`]), and dropped when it is no longer used. Use them only within a scan ([`super::scans`]).
//!
//! By calculation, each user takes 2 bytes in the positions, 5 in the ages and 25 in the sign-ins. In the names, a user takes
//! 43 bytes and the length of the username, email address and name.

mod ages;
mod names;
#[cfg(test)]
mod tests;

use std::collections::BTreeMap;
use std::fmt;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use super::App;
use super::read_budget::run_unmetered;
use super::scans::start_unqueued;
use crate::domain::directory::listing::{Counts, Listed};
use crate::domain::summaries::{SignIns, Summaries};
use crate::domain::{AccountId, Read, Rejection};
use ages::AgeIndex;
pub(super) use names::{NameIndex, SortKey};

/// The indexes of all accounts that use one.
#[derive(Default)]
pub struct Indexes {
    users: PerAccount<usize>,
    groups: PerAccount<usize>,
    names: PerAccount<Arc<names::Names>>,
    ages: PerAccount<ages::Ages>,
    sign_ins: PerAccount<SignIns>,
}

/// An index is dropped if it was not used for a whole period.
const IDLE_PERIOD: Duration = Duration::from_mins(30);

impl Indexes {
    /// The positions of the users or groups in `rows`.
    pub(super) fn counts(
        &self,
        rows: &dyn Read,
        account: AccountId,
        listed: Listed,
    ) -> Result<Arc<Counts>, Rejection> {
        let index = match listed {
            Listed::Users => &self.users,
            Listed::Groups => &self.groups,
        };
        index.update(account, |earlier| listed.count(rows, account, earlier))
    }

    /// The names of the users in `rows`.
    pub(super) fn names(&self, rows: &dyn Read, account: AccountId) -> Result<NameIndex, Rejection> {
        let blocks = self.names.update(account, |earlier| {
            earlier.update_users(rows, account, |users| Arc::new(names::Names::of(users)))
        });
        blocks.map(NameIndex)
    }

    /// The ages of the users in `rows`.
    pub(super) fn ages(&self, rows: &dyn Read, account: AccountId) -> Result<AgeIndex, Rejection> {
        self.ages.update(account, |earlier| earlier.update_users(rows, account, ages::Ages::of)).map(AgeIndex)
    }

    /// The last sign-ins of the users in `rows`.
    pub(super) fn sign_ins(
        &self,
        rows: &dyn Read,
        account: AccountId,
    ) -> Result<Arc<Summaries<SignIns>>, Rejection> {
        self.sign_ins.update(account, |earlier| earlier.update_sign_ins(rows, account))
    }

    fn drop_idle(&self) {
        self.ages.drop_idle();
        self.sign_ins.drop_idle();
        self.users.drop_idle();
        self.groups.drop_idle();
        self.names.drop_idle();
    }
}

impl fmt::Debug for Indexes {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Indexes").finish_non_exhaustive()
    }
}

impl App {
    /// Frees the indexes that are no longer used.
    pub(super) async fn drop_idle_indexes(self: Arc<Self>) {
        loop {
            tokio::time::sleep(IDLE_PERIOD).await;
            let indexes = Arc::clone(&self.indexes);
            drop(start_unqueued(move || indexes.drop_idle()));
        }
    }
}

/// One kind of index.
struct PerAccount<T>(Mutex<BTreeMap<AccountId, Kept<T>>>);

struct Kept<T> {
    /// Locked during an update, so that concurrent reads of the account do not each build the index.
    latest: Arc<Mutex<Arc<Summaries<T>>>>,
    is_used: bool,
}

impl<T> Default for PerAccount<T> {
    fn default() -> Self {
        Self(Mutex::default())
    }
}

impl<T: Clone> PerAccount<T> {
    fn update(
        &self,
        account: AccountId,
        update: impl FnOnce(&Summaries<T>) -> Result<Summaries<T>, Rejection>,
    ) -> Result<Arc<Summaries<T>>, Rejection> {
        let latest = {
            let mut accounts = lock(&self.0);
            let kept =
                accounts.entry(account).or_insert_with(|| Kept { latest: Arc::default(), is_used: true });
            kept.is_used = true;
            Arc::clone(&kept.latest)
        };

        // A large index would never be finished if it ended with its request.
        run_unmetered(|| {
            let mut latest = lock(&latest);
            let updated = Arc::new(update(&latest)?);
            if updated.are_reusable() {
                *latest = Arc::clone(&updated);
            }
            Ok(updated)
        })
    }

    fn drop_idle(&self) {
        // Freeing a large index takes a while, so that happens after the lock is released.
        let mut idle = Vec::new();
        lock(&self.0).retain(|_, kept| {
            if !kept.is_used {
                idle.push(Arc::clone(&kept.latest));
            }
            std::mem::take(&mut kept.is_used)
        });
        drop(idle);
    }
}

fn lock<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}
