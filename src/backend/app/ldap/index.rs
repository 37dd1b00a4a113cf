//! Finds the users and groups of an account by the start of a name or an email address.
//!
//! # Why the index is not in the rows
//! It is a function of the rows, so each node derives its own. No command, restore or backup has to know it, and it takes no space
//! on disk. It follows the differences between two views, so it cannot miss a writer.

use std::ops::Range;

use conclave_cluster::state::{KeySet, View};
use conclave_ldap::fold;
use uuid::Uuid;

use super::schema::Attribute;
use super::tree::{Key, Kind, Person};
use crate::domain::group::{self, Group};
use crate::domain::user::{self, User};
use crate::domain::{AccountId, GroupId, Rejection, UserId};

/// The index of one account at one revision, for all its applications. A clone is cheap.
#[derive(Clone)]
pub(super) struct Index {
    account: AccountId,
    columns: Vec<Column>,
}

/// The values of one attribute. A key is a folded value, NUL, and the ID of the entry.
#[derive(Clone)]
pub(super) struct Column {
    kind: Kind,
    attribute: Attribute,
    keys: KeySet,
}

/// The row behind an entry.
enum Source {
    User(Person),
    Group(Group),
}

const COLUMNS: [(Kind, Attribute); 5] = [
    (Kind::User, Attribute::Uid),
    (Kind::User, Attribute::Cn),
    (Kind::User, Attribute::Sn),
    (Kind::User, Attribute::Mail),
    (Kind::Group, Attribute::Cn),
];
/// The users or groups that a build reads at once.
const PAGE: usize = 256;

impl Index {
    /// Reads all users and groups. It builds one column at a time, because sorting needs as much memory again.
    pub(super) fn build(rows: &View, account: AccountId) -> Result<Self, Rejection> {
        let columns =
            COLUMNS.into_iter().map(|(kind, attribute)| Column::build(rows, account, kind, attribute));
        Ok(Self { account, columns: columns.collect::<Result<_, _>>()? })
    }

    /// Turns the index of `from` into that of `to`. `changed` has at least the entries whose rows differ.
    pub(super) fn update(&mut self, from: &View, to: &View, changed: &[Key]) -> Result<(), Rejection> {
        for key in changed {
            let before = Source::find(from, self.account, *key)?;
            let after = Source::find(to, self.account, *key)?;
            for column in self.columns.iter_mut().filter(|column| column.kind.is_of(*key)) {
                column.replace(before.as_ref(), after.as_ref());
            }
        }
        Ok(())
    }

    pub(super) fn find_column(&self, kind: Kind, attribute: Attribute) -> Option<&Column> {
        self.columns.iter().find(|column| column.kind == kind && column.attribute == attribute)
    }

    /// The number of active users.
    pub(super) fn count_users(&self) -> usize {
        self.find_column(Kind::User, Attribute::Uid).map_or(0, |column| column.keys.len())
    }
}

impl Column {
    /// The number of keys that start with `prefix`, counted up to `most`.
    pub(super) fn count(&self, prefix: &str, most: usize) -> usize {
        self.keys.count(prefix.as_bytes(), most)
    }

    /// The entries whose keys start with `prefix`, in the order of their values.
    pub(super) fn list(&self, prefix: &str) -> Vec<Key> {
        let ids = self.keys.scan(prefix.as_bytes()).filter_map(|key| key.last_chunk::<16>());
        ids.map(|id| self.kind.key_of(Uuid::from_bytes(*id))).collect()
    }

    fn build(rows: &View, account: AccountId, kind: Kind, attribute: Attribute) -> Result<Self, Rejection> {
        // One buffer takes half the memory of an allocation for each key.
        let mut bytes = Vec::new();
        let mut ranges: Vec<Range<usize>> = Vec::new();
        let mut after = None;
        loop {
            let page = Source::list(rows, account, kind, after)?;
            for key in page.iter().flat_map(|source| source.list_keys(attribute)) {
                ranges.push(bytes.len()..bytes.len() + key.len());
                bytes.extend_from_slice(&key);
            }
            let Some(last) = page.last() else { break };
            after = Some(last.id());
        }

        let key_at = |range: &Range<usize>| bytes.get(range.clone()).unwrap_or_default();
        ranges.sort_unstable_by_key(key_at);
        ranges.dedup_by_key(|range| key_at(&*range));
        Ok(Self { kind, attribute, keys: KeySet::from_sorted(ranges.iter().map(key_at)) })
    }

    fn replace(&mut self, before: Option<&Source>, after: Option<&Source>) {
        let before = before.map_or_default(|source| source.list_keys(self.attribute));
        let after = after.map_or_default(|source| source.list_keys(self.attribute));

        for key in before.iter().filter(|key| !after.contains(key)) {
            self.keys.remove(key);
        }
        for key in after.iter().filter(|key| !before.contains(key)) {
            self.keys.insert(key);
        }
    }
}

impl Source {
    fn find(rows: &View, account: AccountId, key: Key) -> Result<Option<Self>, Rejection> {
        match key {
            Key::User(id) => {
                user::find(rows, account, id)?.map(|row| Self::of_user(rows, account, row.value)).transpose()
            }
            Key::Group(id) => Ok(group::find(rows, account, id)?.map(|row| Self::Group(row.value))),
            Key::Base | Key::People | Key::Groups => Ok(None),
        }
    }

    fn list(
        rows: &View,
        account: AccountId,
        kind: Kind,
        after: Option<Uuid>,
    ) -> Result<Vec<Self>, Rejection> {
        match kind {
            Kind::User => {
                let users = user::list(rows, account, after.map(UserId::new), PAGE)?;
                users.into_iter().map(|row| Self::of_user(rows, account, row.value)).collect()
            }
            Kind::Group => {
                let groups = group::list(rows, account, after.map(GroupId::new), PAGE)?;
                Ok(groups.into_iter().map(|row| Self::Group(row.value)).collect())
            }
        }
    }

    fn of_user(rows: &View, account: AccountId, user: User) -> Result<Self, Rejection> {
        Person::of(rows, account, user).map(Self::User)
    }

    const fn id(&self) -> Uuid {
        match self {
            Self::User(person) => *person.user.id.uuid(),
            Self::Group(group) => *group.id.uuid(),
        }
    }

    fn list_keys(&self, attribute: Attribute) -> Vec<Vec<u8>> {
        let values = match self {
            Self::User(person) => {
                Vec::from_iter(person.find_name(attribute).filter(|_| person.user.is_active()))
            }
            // Which of the two is the `cn` depends on other groups, and on the application.
            Self::Group(group) => vec![group.name.to_string(), group.id.to_string()],
        };
        let id = self.id();
        values
            .iter()
            .map(|value| [fold(value).as_bytes(), b"\0".as_slice(), id.as_bytes().as_slice()].concat())
            .collect()
    }
}
