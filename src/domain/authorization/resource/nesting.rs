//! Which types of resources contain which. It tells what can be among the descendants of a resource, without a walk over them.

use std::collections::BTreeSet;

use crate::rows::{joined, tables};
use crate::{AccountId, Context, Read, Rejection};

/// The most pairs of a parent's type and a child's type in an account.
pub const MAX_NESTINGS: usize = 500;

/// Each pair of a parent's type and a child's type that an account has.
pub(crate) struct Nesting(Vec<(String, String)>);

impl Nesting {
    pub(crate) fn of(rows: &dyn Read, account: AccountId) -> Result<Self, Rejection> {
        let found = tables::RESOURCE_NESTING.scan(rows, account, &[], None, usize::MAX)?;
        let pairs = found.iter().map(|(key, _)| {
            let (parent, child) = std::str::from_utf8(key).ok()?.split_once('\0')?;
            Some((parent.to_owned(), child.to_owned()))
        });
        pairs.collect::<Option<_>>().map(Self).ok_or(Rejection::Damaged)
    }

    /// The types that children of this type have.
    pub(crate) fn children_of<'a>(&'a self, kind: &'a str) -> impl Iterator<Item = &'a str> {
        self.0.iter().filter(move |(parent, _)| parent == kind).map(|(_, child)| child.as_str())
    }

    fn parents_of<'a>(&'a self, kind: &'a str) -> impl Iterator<Item = &'a str> {
        self.0.iter().filter(move |(_, child)| child == kind).map(|(parent, _)| parent.as_str())
    }

    /// The type, and those that its descendants can have.
    pub(crate) fn below(&self, kind: &str) -> BTreeSet<String> {
        walk(kind, |one| self.children_of(one))
    }

    /// The type, and those that its ancestors can have.
    pub(crate) fn above(&self, kind: &str) -> BTreeSet<String> {
        walk(kind, |one| self.parents_of(one))
    }
}

fn walk<'a, N: Iterator<Item = &'a str>>(
    start: &'a str,
    neighbors: impl Fn(&'a str) -> N,
) -> BTreeSet<String> {
    let mut reached = BTreeSet::new();
    let mut waiting = vec![start];
    while let Some(kind) = waiting.pop() {
        if reached.insert(kind.to_owned()) {
            waiting.extend(neighbors(kind));
        }
    }
    reached
}

/// Counts one more child of a parent with these types.
pub(super) fn add(context: &mut Context<'_>, parent: &str, child: &str) -> Result<(), Rejection> {
    let (rows, account) = (&mut *context.rows, context.account);
    let key = joined(parent.as_bytes(), child.as_bytes());
    let count = tables::RESOURCE_NESTING.get(rows, account, &key)?.map_or(0, |row| row.value);

    if count == 0 && tables::RESOURCE_NESTING.count(rows, account, &[], MAX_NESTINGS) >= MAX_NESTINGS {
        let what = "pairs of a parent's type and a child's type".to_owned();
        return Err(Rejection::LimitReached { what, limit: MAX_NESTINGS as u64 });
    }
    tables::RESOURCE_NESTING.put(rows, account, &key, &(count + 1))
}

/// Counts one less.
pub(super) fn remove(context: &mut Context<'_>, parent: &str, child: &str) -> Result<(), Rejection> {
    let (rows, account) = (&mut *context.rows, context.account);
    let key = joined(parent.as_bytes(), child.as_bytes());
    let count = tables::RESOURCE_NESTING.get(rows, account, &key)?.map_or(0, |row| row.value);

    let left = (count > 1).then(|| count - 1);
    tables::RESOURCE_NESTING.set(rows, account, &key, left.as_ref())
}
