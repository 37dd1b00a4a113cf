//! Keeps an index for each account that has an LDAP application, on nodes that serve LDAP.
//!
//! A job follows the rows at a short distance, and publishes the indexes together with the view that they show. A search updates
//! its own copy from there to its view. So it finds what a scan would find, takes no lock, and never waits for the job.
//!
//! The job (started in `src/node/ldap.rs`) reads the differences between two views, so no command, restore or snapshot has to
//! know the indexes.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use conclave_cluster::state::View;
use tokio::task::{JoinSet, spawn_blocking};
use tokio::time::{Instant, sleep};
use uuid::Uuid;

use super::index::Index;
use super::tree::{Key, Kind};
use crate::app::changed_accounts::ChangedAccounts;
use crate::app::scans::run_unqueued;
use crate::app::{App, Failure};
use crate::domain::rows::check_available;
use crate::domain::{AccountId, ldap, level};

/// The indexes of some accounts, with the rows that they show.
#[derive(Clone)]
pub(super) struct Indexes {
    rows: View,
    accounts: BTreeMap<AccountId, Arc<Index>>,
}

/// When the builds began that have brought no index yet.
#[derive(Default)]
struct Attempts(BTreeMap<AccountId, Instant>);

/// A failed build has probably met a damaged row, and will meet it again.
const RETRY_AFTER: Duration = Duration::from_mins(5);
/// The least time between two rounds of the job.
const PAUSE: Duration = Duration::from_millis(50);
/// How far a search catches up without waiting for its turn among the scans.
const QUICK_REVISIONS: u64 = 20_000;
const QUICK_CHANGES: usize = 2_048;

impl App {
    /// Builds the indexes, and keeps them up to date. Until an account has its index, its searches scan.
    pub async fn keep_ldap_indexes(self: Arc<Self>) {
        let mut progress = self.cluster.progress();
        let mut changed = ChangedAccounts::default();
        let mut wanted = BTreeSet::new();
        let mut building = JoinSet::<Result<Indexes, Failure>>::new();
        let mut attempts = Attempts::default();
        loop {
            let rows = self.cluster.view();
            for account in changed.take(&rows) {
                if ldap::is_used(&rows, account) {
                    wanted.insert(account);
                } else {
                    wanted.remove(&account);
                }
            }

            let built = building.try_join_next().and_then(|built| built.ok()?.ok());
            attempts.forget(built.iter().flat_map(|built| built.accounts.keys()));
            let indexes = self.publish_ldap_indexes(rows, built, &wanted).await;

            // A build takes seconds, during which the other accounts must not fall behind.
            if building.is_empty() {
                let due = attempts.begin_due(indexes.list_missing(&wanted), Instant::now());
                if !due.is_empty() {
                    building.spawn(run_unqueued(move || Indexes::build(indexes.rows, &due)));
                }
            }

            sleep(PAUSE).await;
            if building.is_empty() && progress.changed().await.is_err() {
                return;
            }
        }
    }

    /// Updates the published indexes and the new ones to `rows`, and publishes those that are wanted.
    async fn publish_ldap_indexes(
        &self,
        rows: View,
        built: Option<Indexes>,
        wanted: &BTreeSet<AccountId>,
    ) -> Indexes {
        let published = self.ldap.indexes.load_full().map(Arc::unwrap_or_clone);
        let mut indexes = Indexes { rows, accounts: BTreeMap::new() };

        for mut behind in published.into_iter().chain(built) {
            behind.accounts.retain(|account, _| wanted.contains(account));
            let rows = indexes.rows.clone();
            let updated = spawn_blocking(move || behind.update(&rows, usize::MAX)).await;
            indexes.accounts.extend(updated.unwrap_or_default());
        }

        self.ldap.indexes.store((!indexes.accounts.is_empty()).then(|| Arc::new(indexes.clone())));
        indexes
    }
}

impl Attempts {
    /// Notes an attempt for each of the accounts that has had none lately, and returns those.
    fn begin_due(&mut self, mut accounts: Vec<AccountId>, now: Instant) -> Vec<AccountId> {
        self.0.retain(|_, began| now < *began + RETRY_AFTER);
        accounts.retain(|account| !self.0.contains_key(account));
        self.0.extend(accounts.iter().map(|account| (*account, now)));
        accounts
    }

    /// An index that was built, and is lost later, is built again at once.
    fn forget<'a>(&mut self, built: impl IntoIterator<Item = &'a AccountId>) {
        for account in built {
            self.0.remove(account);
        }
    }
}

impl Indexes {
    pub(super) fn build(rows: View, accounts: &[AccountId]) -> Self {
        let build = |account: &AccountId| {
            let index = Index::build(&rows, *account);
            let index =
                index.inspect_err(|error| tracing::error!(%account, %error, "cannot build an LDAP index"));
            Some((*account, Arc::new(index.ok()?)))
        };
        let accounts = accounts.iter().filter_map(build).collect();
        Self { rows, accounts }
    }

    /// The number of an account's users, as of the last round; 0 without an index.
    pub(super) fn count_users(&self, account: AccountId) -> usize {
        self.accounts.get(&account).map_or(0, |index| index.count_users())
    }

    /// The index of an account for `rows`, if at most `most_changes` of its entries differ. Blocks.
    pub(super) fn catch_up(
        &self,
        rows: &View,
        account: AccountId,
        most_changes: usize,
    ) -> Option<Arc<Index>> {
        let index = Arc::clone(self.accounts.get(&account)?);
        let own = Self { rows: self.rows.clone(), accounts: BTreeMap::from([(account, index)]) };
        own.update(rows, most_changes).remove(&account)
    }

    /// The same, if it takes little work.
    pub(super) async fn catch_up_quickly(
        self: Arc<Self>,
        rows: View,
        account: AccountId,
    ) -> Option<Arc<Index>> {
        let index = self.accounts.get(&account)?;
        if !self.is_comparable(&rows) || rows.revision().abs_diff(self.rows.revision()) > QUICK_REVISIONS {
            return None;
        }
        if !self.has_changed(&rows, account) {
            return Some(Arc::clone(index));
        }
        spawn_blocking(move || self.catch_up(&rows, account, QUICK_CHANGES)).await.ok()?
    }

    /// The indexes for `rows`, which may be older or newer. One that cannot follow is left out, as during a restore in steps.
    fn update(mut self, rows: &View, most_changes: usize) -> BTreeMap<AccountId, Arc<Index>> {
        if !self.is_comparable(rows) {
            return BTreeMap::new();
        }

        for (account, changed) in self.list_changes(rows) {
            let Some(mut index) = self.accounts.remove(&account) else { continue };
            if changed.len() <= most_changes
                && Arc::make_mut(&mut index).update(&self.rows, rows, &changed).is_ok()
            {
                self.accounts.insert(account, index);
            }
        }
        self.accounts
    }

    /// The entries whose rows differ in `rows`. One comparison serves all accounts.
    fn list_changes(&self, rows: &View) -> BTreeMap<AccountId, Vec<Key>> {
        let mut tables: BTreeMap<Vec<u8>, (AccountId, Kind)> = BTreeMap::new();
        for account in self.accounts.keys().copied().filter(|account| self.has_changed(rows, *account)) {
            tables.extend(ldap::user_prefixes(account).map(|prefix| (prefix, (account, Kind::User))));
            tables.insert(ldap::group_prefix(account), (account, Kind::Group));
        }

        let mut changes: BTreeMap<AccountId, Vec<Key>> = BTreeMap::new();
        if tables.is_empty() {
            return changes;
        }
        for key in rows.changed_keys(&self.rows, &tables.keys().cloned().collect()) {
            if let Some((prefix, id)) = key.split_last_chunk::<16>()
                && let Some((account, kind)) = tables.get(prefix)
            {
                changes.entry(*account).or_default().push(kind.key_of(Uuid::from_bytes(*id)));
            }
        }
        changes
    }

    fn list_missing(&self, wanted: &BTreeSet<AccountId>) -> Vec<AccountId> {
        let missing = wanted.iter().copied().filter(|account| !self.accounts.contains_key(account));
        missing.filter(|account| check_available(&self.rows, *account).is_ok()).collect()
    }

    fn has_changed(&self, rows: &View, account: AccountId) -> bool {
        rows.group_digest(account.as_bytes()) != self.rows.group_digest(account.as_bytes())
    }

    /// The feature level decides which addresses are the same, and so can change an entry without its rows.
    fn is_comparable(&self, rows: &View) -> bool {
        level::of(rows) == level::of(&self.rows)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_failed_build_waits_for_its_retry() {
        let [failing, sound] = ["100000000001", "100000000002"].map(|id| AccountId::parse(id).unwrap());
        let mut attempts = Attempts::default();
        let start = Instant::now();
        assert_eq!(attempts.begin_due(vec![failing, sound], start), [failing, sound]);

        attempts.forget([&sound]);
        assert_eq!(attempts.begin_due(vec![failing, sound], start + PAUSE), [sound]);
        assert_eq!(attempts.begin_due(vec![failing], start + RETRY_AFTER), [failing]);
    }
}
