//! The entries that a search must look at, in their order. The filter still decides about each.

use std::collections::BTreeSet;

use super::tree::{Key, Kind, Tree};
use crate::domain::effective::{self, Audience, Entitlement, Roster};
use crate::domain::{Rejection, group, user};

/// At least all entries in the scope that match.
#[derive(Default)]
pub(super) struct Candidates {
    has_all_users: bool,
    has_all_groups: bool,
    /// All users who have one of these.
    holders_of: BTreeSet<Entitlement>,
    /// In any order until [`Self::sort`].
    keys: Vec<Key>,
}

impl Candidates {
    pub(super) fn of(keys: impl IntoIterator<Item = Key>) -> Self {
        Self { keys: keys.into_iter().collect(), ..Self::default() }
    }

    pub(super) fn holding(entitlements: impl IntoIterator<Item = Entitlement>) -> Self {
        Self { holders_of: entitlements.into_iter().collect(), ..Self::default() }
    }

    pub(super) fn all(kind: Kind) -> Self {
        Self { has_all_users: kind == Kind::User, has_all_groups: kind == Kind::Group, ..Self::default() }
    }

    pub(super) fn add(&mut self, other: Self) {
        self.has_all_users |= other.has_all_users;
        self.has_all_groups |= other.has_all_groups;
        self.holders_of.extend(other.holders_of);
        self.keys.extend(other.keys);
    }

    /// The keys that both have. Both must be [listed](Self::count_listed).
    pub(super) fn intersect(self, other: Self) -> Self {
        let (mut fewer, mut more) =
            if self.keys.len() <= other.keys.len() { (self, other) } else { (other, self) };
        fewer.sort();
        more.keys.retain(|key| fewer.keys.binary_search(key).is_ok());
        more
    }

    pub(super) fn sort(&mut self) {
        self.keys.sort_unstable();
        self.keys.dedup();
    }

    pub(super) const fn has_all(&self) -> bool {
        self.has_all_users || self.has_all_groups
    }

    /// The number of keys, if there are no other candidates.
    pub(super) fn count_listed(&self) -> Option<usize> {
        (!self.has_all() && self.holders_of.is_empty()).then_some(self.keys.len())
    }

    /// Orders candidates by their likely number, without reading a row.
    pub(super) fn guess_size(&self) -> (bool, usize, usize) {
        (self.has_all(), self.holders_of.len(), self.keys.len())
    }

    /// About the number of candidates, counted up to `most`.
    pub(super) fn estimate_size(&self, tree: &Tree, most: usize) -> Result<usize, Rejection> {
        let mut size = if self.has_all() { most } else { self.keys.len() };
        for entitlement in &self.holders_of {
            if size >= most {
                break;
            }
            let roster = Roster::of(&tree.rows, tree.account, &Audience::Of(entitlement.clone()))?;
            size += roster.estimate_rows(most - size);
        }
        Ok(size.min(most))
    }

    /// The next `limit` candidates, in order.
    pub(super) fn after(&self, tree: &Tree, after: Option<Key>, limit: usize) -> Result<Vec<Key>, Rejection> {
        let start = after.unwrap_or(Key::Base);
        let passed = self.keys.partition_point(|key| Some(*key) <= after);
        let mut keys: BTreeSet<Key> = self.keys.iter().skip(passed).take(limit).copied().collect();
        if start < Key::BEFORE_GROUPS {
            let after = if let Key::User(id) = start { Some(id) } else { None };
            for entitlement in &self.holders_of {
                let audience = Audience::Of(entitlement.clone());
                let users = effective::users_of(&tree.rows, tree.account, &audience, after, limit)?;
                keys.extend(users.into_iter().map(Key::User));
            }
            if self.has_all_users {
                let users = user::list(&tree.rows, tree.account, after, limit)?;
                keys.extend(users.iter().map(|row| Key::User(row.value.id)));
            }
        }
        if self.has_all_groups && keys.range(..Key::BEFORE_GROUPS).count() < limit {
            let after = if let Key::Group(id) = start { Some(id) } else { None };
            let groups = group::list(&tree.rows, tree.account, after, limit)?;
            keys.extend(groups.iter().map(|row| Key::Group(row.value.id)));
        }
        Ok(keys.into_iter().take(limit).collect())
    }
}
