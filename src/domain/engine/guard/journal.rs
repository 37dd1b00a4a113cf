//! Remembers what a command has overwritten, so that guards can compare the rows before and after it.

#[cfg(test)]
mod unwatched;

#[cfg(test)]
use std::collections::BTreeSet;
use std::ops::ControlFlow;

use serde::Serialize;
use serde::de::DeserializeOwned;

use crate::rows::overlay::{Changes, Overlay};
use crate::rows::void::{self, Range};
use crate::rows::{Table, TableTag, from_bytes, gate_of, split_key_of, tables};
use crate::{AccountId, RawRow, Read, Rejection, Rows, UserId, level};

/// The tables that a guard compares, and the indexes through which it reads them. Sessions are not among them: the earlier rules
/// are applied to the current sessions.
const WATCHED: [TableTag; 41] = [
    tables::USER.tag(),
    tables::DELETION.tag(),
    tables::END_DATE.tag(),
    tables::PASSWORD.tag(),
    tables::AWAITED_PASSWORD.tag(),
    tables::FACTOR.tag(),
    tables::SERVICE.tag(),
    tables::PERMISSION_ROLE.tag(),
    tables::MEMBERSHIP.tag(),
    tables::ROLE_MEMBER.tag(),
    tables::GROUP_MEMBER.tag(),
    tables::MEMBER_GROUP.tag(),
    tables::GROUP_CHILD.tag(),
    tables::GROUP_PARENT.tag(),
    tables::BINDING.tag(),
    tables::VOID.tag(),
    tables::VOID_KEPT.tag(),
    tables::PROVIDER.tag(),
    tables::OPENID_SETTINGS.tag(),
    tables::OPENID_CLIENT.tag(),
    tables::CLIENT_ACCESS.tag(),
    tables::CLIENT_API_ACCESS.tag(),
    tables::CLIENT_KEYCLOAK.tag(),
    tables::CLIENT_CLAIMS.tag(),
    tables::CLIENT_SHARED_GROUPS.tag(),
    tables::RESOURCE.tag(),
    tables::CONSENT.tag(),
    tables::USER_LINK.tag(),
    tables::USER_OFFBOARDING.tag(),
    tables::NETWORK.tag(),
    tables::ACCESS_POLICY.tag(),
    tables::ACCESS_POLICY_INDEX.tag(),
    tables::GROUP_REQUESTS.tag(),
    tables::ELIGIBLE_GROUP.tag(),
    tables::ACCESS_REQUEST.tag(),
    tables::ORGANIZATION.tag(),
    tables::GROUP_OWNER.tag(),
    tables::VERIFIED_DOMAIN.tag(),
    tables::CLIENT_ORGANIZATIONS.tag(),
    tables::ORGANIZATION_ADMIN.tag(),
    tables::CONDITION_INDEX.tag(),
];

/// Those from [`level::CREDENTIAL_REVIEWS`] on, like the operators. A further table changes when all guards run, and what they see.
const WATCHED_FOR_REVIEWS: [TableTag; 9] = [
    tables::API_KEY.tag(),
    tables::CLIENT_SECRET.tag(),
    tables::FEDERATED_CREDENTIAL.tag(),
    tables::ROLE_MANAGES.tag(),
    tables::CLIENT_PREFIXES.tag(),
    tables::USER_ATTRIBUTES.tag(),
    tables::CONFIRMED_EMAIL.tag(),
    tables::OWN_EMAIL.tag(),
    tables::LINK_EVIDENCE.tag(),
];

/// The same, but only in `default`.
const WATCHED_FOR_OPERATORS: [TableTag; 6] = [
    tables::ENFORCEMENT.tag(),
    tables::ENFORCED_DOMAIN.tag(),
    tables::PROVIDER_OPTIONS.tag(),
    tables::IDENTITY.tag(),
    tables::DIRECTORY.tag(),
    tables::PASSWORD_SOURCE.tag(),
];

/// Those from [`level::CLAIMED_GRANTS`] on: what a client was, and which groups it named.
const WATCHED_FOR_CLIENTS: [TableTag; 5] = [
    tables::CLIENT_NO_ACCOUNTS.tag(),
    tables::CLIENT_SAML.tag(),
    tables::CLIENT_LDAP.tag(),
    tables::CLIENT_PROXY.tag(),
    tables::CLIENT_PROVISIONING.tag(),
];

/// Rows that keep the value of a watched row before the first write to it.
pub(super) struct Journal<'r> {
    rows: &'r mut dyn Rows,
    account: AccountId,
    level: u32,
    overwritten: Changes,
    /// Prefixes that have no rows. Tables look at them on most accesses, which would double the lookups of a command.
    vacant: Vec<Vec<u8>>,
    /// The written tables that are not watched.
    #[cfg(test)]
    unwatched: BTreeSet<TableTag>,
}

/// The rows of an account before and after a command.
pub(crate) struct Diff<'d> {
    pub(crate) account: AccountId,
    pub(crate) after: &'d dyn Read,
    overwritten: &'d Changes,
    #[cfg(test)]
    unwatched: &'d BTreeSet<TableTag>,
}

/// A row whose value has changed. `None` if it does not exist.
pub(crate) struct Change<V> {
    /// Without account and table.
    pub(crate) key: Vec<u8>,
    pub(crate) before: Option<V>,
    pub(crate) after: Option<V>,
}

impl<'r> Journal<'r> {
    pub(super) fn new(rows: &'r mut dyn Rows, account: AccountId, level: u32) -> Self {
        let mut vacant = vec![gate_of(account).to_vec(), tables::VOID.key(account, &[])];
        vacant.retain(|prefix| rows.count(prefix, 1) == 0);
        Self {
            rows,
            account,
            level,
            overwritten: Changes::default(),
            vacant,
            #[cfg(test)]
            unwatched: BTreeSet::new(),
        }
    }

    pub(super) fn is_empty(&self) -> bool {
        self.overwritten.is_empty()
    }

    pub(super) fn diff(&self) -> Diff<'_> {
        Diff {
            account: self.account,
            after: self,
            overwritten: &self.overwritten,
            #[cfg(test)]
            unwatched: &self.unwatched,
        }
    }

    /// Whole prefixes only: their length settles most comparisons.
    fn is_vacant(&self, prefix: &[u8]) -> bool {
        self.vacant.iter().any(|vacant| vacant == prefix)
    }

    fn remember(&mut self, key: &[u8]) {
        self.vacant.retain(|prefix| !key.starts_with(prefix));

        let has_reviews = self.level >= level::CREDENTIAL_REVIEWS;
        let has_operators = has_reviews && self.account == AccountId::DEFAULT;
        let is_watched = match split_key_of(self.account, key) {
            Some((tag, _)) => {
                WATCHED.contains(&tag)
                    || (has_reviews && WATCHED_FOR_REVIEWS.contains(&tag))
                    || (has_operators && WATCHED_FOR_OPERATORS.contains(&tag))
                    || (self.level >= level::CLAIMED_GRANTS && WATCHED_FOR_CLIENTS.contains(&tag))
            }
            None => has_operators && key.starts_with(&tables::OPERATOR.key(&[])),
        };
        if is_watched {
            self.overwritten.keep_first(key, || self.rows.get(key).map(|row| row.value.to_vec()));
        }

        // The decisions of earlier levels are fixed, whatever their guards have missed.
        #[cfg(test)]
        if !is_watched && self.level == level::LEVEL {
            self.unwatched.extend(split_key_of(self.account, key).map(|(tag, _)| tag));
        }
    }
}

impl Diff<'_> {
    /// The rows with the earlier values of all watched tables.
    pub(crate) fn before(&self) -> impl Read + '_ {
        let rows = Overlay { base: self.after, changes: self.overwritten, revision: 0 };
        #[cfg(test)]
        let rows = unwatched::Checked { rows, written: self.unwatched };
        rows
    }

    /// Whether the command has written to the table.
    pub(crate) fn touches<V: Serialize + DeserializeOwned>(&self, table: &Table<V>) -> bool {
        self.overwritten.below(&table.key(self.account, &[])).next().is_some()
    }

    /// The users whose operator rights the command has written. These are rows of the cluster.
    pub(crate) fn written_operators(&self) -> Result<Vec<UserId>, Rejection> {
        let prefix = tables::OPERATOR.key(&[]);
        let user_in = |key: &[u8]| key.last_chunk().map(|id| UserId::new(uuid::Uuid::from_bytes(*id)));
        self.overwritten.below(&prefix).map(|(key, _)| user_in(key).ok_or(Rejection::Damaged)).collect()
    }

    /// The ranges that the command has hidden. Their rows are not among the changed ones.
    pub(crate) fn hidden_ranges(&self) -> Result<Vec<Range>, Rejection> {
        let voids = self.of(&tables::VOID)?.into_iter().filter_map(|change| change.after);
        Ok(voids.map(|void| void.range).collect())
    }

    /// The changed rows of a table, in key order.
    pub(crate) fn of<V: Serialize + DeserializeOwned>(
        &self,
        table: &Table<V>,
    ) -> Result<Vec<Change<V>>, Rejection> {
        #[cfg(any(test, debug_assertions, feature = "testing"))]
        assert!(
            WATCHED.contains(&table.tag())
                || WATCHED_FOR_REVIEWS.contains(&table.tag())
                || WATCHED_FOR_OPERATORS.contains(&table.tag()),
            "a guard reads a table that is not watched"
        );

        let prefix = table.key(self.account, &[]);
        let mut changes = Vec::new();
        for (key, before) in self.overwritten.below(&prefix) {
            let before = before.filter(|_| !void::is_hidden(&self.before(), self.account, key));
            let after = self.after.get(key).filter(|_| !void::is_hidden(self.after, self.account, key));
            let after = after.map(|row| row.value);
            if before != after {
                changes.push(Change {
                    key: key.get(prefix.len()..).unwrap_or_default().to_vec(),
                    before: before.map(from_bytes).transpose()?,
                    after: after.map(from_bytes).transpose()?,
                });
            }
        }
        Ok(changes)
    }
}

impl<V> Change<V> {
    pub(crate) const fn is_added(&self) -> bool {
        self.before.is_none()
    }

    pub(crate) const fn is_removed(&self) -> bool {
        self.after.is_none()
    }
}

impl Read for Journal<'_> {
    fn get(&self, key: &[u8]) -> Option<RawRow<'_>> {
        if self.is_vacant(key) { None } else { self.rows.get(key) }
    }

    fn scan(
        &self,
        prefix: &[u8],
        after: Option<&[u8]>,
        visit: &mut dyn FnMut(&[u8], RawRow<'_>) -> ControlFlow<()>,
    ) {
        if !self.is_vacant(prefix) {
            self.rows.scan(prefix, after, visit);
        }
    }

    fn count(&self, prefix: &[u8], most: usize) -> usize {
        if self.is_vacant(prefix) { 0 } else { self.rows.count(prefix, most) }
    }
}

impl Rows for Journal<'_> {
    fn put(&mut self, key: &[u8], value: &[u8]) {
        self.remember(key);
        self.rows.put(key, value);
    }

    fn delete(&mut self, key: &[u8]) {
        self.remember(key);
        self.rows.delete(key);
    }

    fn forget(&mut self, key: &[u8]) {
        self.remember(key);
        self.rows.forget(key);
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::rows::check_available;
    use crate::testing::MemoryRows;

    #[test]
    fn an_identity_starts_the_guards_only_where_operators_are_reviewed() {
        for (account, level, is_watched) in [
            (AccountId::DEFAULT, level::CREDENTIAL_REVIEWS, true),
            (AccountId::DEFAULT, level::CREDENTIAL_REVIEWS - 1, false),
            (AccountId::parse("123456789012").unwrap(), level::CREDENTIAL_REVIEWS, false),
        ] {
            let mut rows = MemoryRows::default();
            let mut journal = Journal::new(&mut rows, account, level);

            journal.put(&tables::IDENTITY.key(account, b"ann"), &[]);

            assert_eq!(!journal.is_empty(), is_watched, "{account} at level {level}");
        }
    }

    #[test]
    fn a_vacant_prefix_shows_the_rows_that_are_written_there() {
        let account = AccountId::DEFAULT;
        let voids = tables::VOID.key(account, &[]);
        let mut rows = MemoryRows::default();
        let mut journal = Journal::new(&mut rows, account, level::LEVEL);
        assert_eq!((check_available(&journal, account), journal.count(&voids, 9)), (Ok(()), 0));

        journal.put(&gate_of(account), &[]);
        journal.put(&tables::VOID.key(account, b"range"), &[]);
        assert_eq!(
            (check_available(&journal, account), journal.count(&voids, 9)),
            (Err(Rejection::Restoring), 1)
        );

        let journal = Journal::new(&mut rows, account, level::LEVEL);
        assert_eq!(
            (check_available(&journal, account), journal.count(&voids, 9)),
            (Err(Rejection::Restoring), 1)
        );
    }
}
