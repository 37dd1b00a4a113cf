//! Hides any number of memberships or bindings with one row, until the [purge](crate::purge) has deleted them.
//!
//! A [`Void`] covers the rows of a [`Range`] that follow its position, and their rows in the other indexes. [`Table`](super::Table)
//! acts as if these did not exist, so no rule can see them by mistake. A row that is written there later gets a mark in
//! `VOID_KEPT`, and only marked rows are visible. So a role that is created again has exactly its new members, and listing them
//! does not walk over the old ones.
//!
//! A backup contains the position, so a restore continues from it. `tests/properties/purges.rs` runs the same commands with
//! and without hiding, and compares the results.
//!
//! # Why marks, and no comparison of times or revisions
//! One command can delete a role, create it and assign it, all at the same time and revision. A restore changes revisions, and
//! can bring times from the future.

use std::ops::ControlFlow;

use serde::{Deserialize, Serialize};

use super::{RawRow, Read, Rows, TableTag, encode, from_bytes, joined, prefix_of, tables};
use crate::binding::{Grantee, Target};
use crate::{AccountId, GroupId, Principal, Rejection, RoleName, level};

/// Adjacent rows of one table. New variants go at the end.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) enum Range {
    GroupMembers(GroupId),
    RoleMembers(RoleName),
    RoleBindings(RoleName),
    Bindings(Grantee),
    /// Those on a single resource.
    TargetBindings(Target),
}

/// A hidden range. Its key is the path that all rows of the range begin with; a path is a key without the account.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Void {
    pub(crate) range: Range,
    /// Marks count only with this value. It rises if the range is hidden again.
    pub(crate) generation: u64,
    /// The path of the last row that the purge has handled; empty at first.
    pub(crate) position: Vec<u8>,
}

/// The rows of an account without the hidden ones.
pub(crate) struct Visible<'r> {
    rows: &'r dyn Read,
    account: AccountId,
}

const GROUP_MEMBER: TableTag = tables::GROUP_MEMBER.tag();
const MEMBER_GROUP: TableTag = tables::MEMBER_GROUP.tag();
const ROLE_MEMBER: TableTag = tables::ROLE_MEMBER.tag();
const MEMBERSHIP: TableTag = tables::MEMBERSHIP.tag();
const BINDING: TableTag = tables::BINDING.tag();
const ROLE_BINDING: TableTag = tables::ROLE_BINDING.tag();
const TARGET_BINDING: TableTag = tables::TARGET_BINDING.tag();

const GROUP_BYTES: usize = 16;
/// The bytes of a key before its path.
const HEAD: usize = 1 + AccountId::DIGITS;

impl Range {
    /// The number of its rows, hidden or not, counted up to `limit`.
    pub(crate) fn count_stored(&self, rows: &dyn Read, account: AccountId, limit: usize) -> usize {
        rows.count(&key_of(account, &self.path()), limit)
    }

    /// The feature level from which all nodes can decode it.
    pub(super) const fn level(&self) -> u32 {
        match self {
            Self::GroupMembers(_) | Self::RoleMembers(_) | Self::RoleBindings(_) | Self::Bindings(_) => {
                level::PURGES
            }
            Self::TargetBindings(_) => level::RESOURCE_BINDINGS,
        }
    }

    fn path(&self) -> Vec<u8> {
        let (tag, prefix) = match self {
            Self::GroupMembers(group) => (GROUP_MEMBER, group.uuid().as_bytes().to_vec()),
            Self::RoleMembers(role) => (ROLE_MEMBER, joined(role.as_str().as_bytes(), &[])),
            Self::RoleBindings(role) => (ROLE_BINDING, joined(role.as_str().as_bytes(), &[])),
            Self::Bindings(grantee) => (BINDING, grantee.key()),
            Self::TargetBindings(on) => (TARGET_BINDING, joined(on.as_str().as_bytes(), &[])),
        };
        tag.path(&[&prefix])
    }
}

impl<'r> Visible<'r> {
    /// `None` if the table has no hidden rows in this account, as nearly always.
    pub(crate) fn of(rows: &'r dyn Read, account: AccountId, table: TableTag) -> Option<Self> {
        let can_hide = matches!(
            table,
            GROUP_MEMBER | MEMBER_GROUP | ROLE_MEMBER | MEMBERSHIP | BINDING | ROLE_BINDING | TARGET_BINDING
        );
        (can_hide && rows.count(&tables::VOID.key(account, &[]), 1) > 0).then_some(Self { rows, account })
    }

    /// Whether a row under this complete key would be hidden.
    pub(crate) fn hides(&self, key: &[u8]) -> bool {
        paths_in_ranges(key).iter().any(|path| self.find_hiding(path).is_some())
    }

    /// The generation of the void that hides the row. A damaged void hides everything.
    fn find_hiding(&self, path: &[u8]) -> Option<u64> {
        let Ok(void) = self.find_void(path)? else { return Some(u64::MAX) };
        let is_hidden = void.position.as_slice() < path && !is_kept(self.rows, self.account, path, &void);
        is_hidden.then_some(void.generation)
    }

    /// The void of the range in which `path`, or all paths with this prefix, lie.
    fn find_void(&self, path: &[u8]) -> Option<Result<Void, Rejection>> {
        let row = self.rows.get(&tables::VOID.key(self.account, range_of(path)?))?;
        Some(from_bytes(row.value))
    }

    /// Visits the rows that the purge has passed, and then the marked ones.
    fn scan_void(
        &self,
        void: &Void,
        prefix: &[u8],
        after: Option<&[u8]>,
        visit: &mut dyn FnMut(&[u8], RawRow<'_>) -> ControlFlow<()>,
    ) {
        let mut flow = ControlFlow::Continue(());
        self.rows.scan(prefix, after, &mut |key, row| {
            if path_of(key) > void.position.as_slice() {
                return ControlFlow::Break(());
            }
            flow = visit(key, row);
            flow
        });
        if flow.is_break() {
            return;
        }

        // There are no marks up to the position.
        let marks = tables::VOID_KEPT.key(self.account, path_of(prefix));
        let after = after.map(|key| tables::VOID_KEPT.key(self.account, path_of(key)));
        self.rows.scan(&marks, after.as_deref(), &mut |mark, _| {
            let key = key_of(self.account, marked_path(mark));
            self.rows.get(&key).map_or(ControlFlow::Continue(()), |row| visit(&key, row))
        });
    }
}

impl Read for Visible<'_> {
    fn get(&self, key: &[u8]) -> Option<RawRow<'_>> {
        self.rows.get(key).filter(|_| !self.hides(key))
    }

    fn scan(
        &self,
        prefix: &[u8],
        after: Option<&[u8]>,
        visit: &mut dyn FnMut(&[u8], RawRow<'_>) -> ControlFlow<()>,
    ) {
        let mut visit_visible = |key: &[u8], row: RawRow<'_>| {
            if self.hides(key) { ControlFlow::Continue(()) } else { visit(key, row) }
        };
        match self.find_void(path_of(prefix)) {
            Some(Ok(void)) => self.scan_void(&void, prefix, after, &mut visit_visible),
            Some(Err(_)) => {}
            None => self.rows.scan(prefix, after, &mut visit_visible),
        }
    }
}

/// Calls `read` with the rows as rules see them in this table.
pub(crate) fn read_visible<T>(
    rows: &dyn Read,
    account: AccountId,
    table: TableTag,
    read: impl FnOnce(&dyn Read) -> T,
) -> T {
    let visible = Visible::of(rows, account, table);
    read(visible.as_ref().map_or(rows, |visible| visible))
}

/// Whether a row under this complete key would be hidden.
pub(crate) fn is_hidden(rows: &dyn Read, account: AccountId, key: &[u8]) -> bool {
    let visible = TableTag::split(path_of(key)).and_then(|(table, _)| Visible::of(rows, account, table));
    visible.is_some_and(|visible| visible.hides(key))
}

/// Whether a visible row has this prefix. It gives up after `limit` hidden rows, and then assumes so.
pub(crate) fn may_have_visible(rows: &dyn Read, account: AccountId, prefix: &[u8], limit: usize) -> bool {
    let mut hidden = 0;
    let mut may_have = false;
    rows.scan(prefix, None, &mut |key, _| {
        may_have = hidden == limit || !is_hidden(rows, account, key);
        hidden += 1;
        if may_have { ControlFlow::Break(()) } else { ControlFlow::Continue(()) }
    });
    may_have
}

/// Hides all rows that the range has now.
pub(crate) fn hide(rows: &mut dyn Rows, account: AccountId, range: &Range) -> Result<(), Rejection> {
    let path = range.path();
    let earlier = tables::VOID.get(rows, account, &path)?;
    let generation = earlier.map_or(0, |row| row.value.generation + 1);
    tables::VOID.put(rows, account, &path, &Void { range: range.clone(), generation, position: Vec::new() })
}

/// Makes the row under this complete key visible, if it would be hidden.
pub(crate) fn keep(rows: &mut dyn Rows, account: AccountId, key: &[u8]) -> Result<(), Rejection> {
    if !is_hidden(rows, account, key) {
        return Ok(());
    }

    for path in paths_in_ranges(key) {
        if let Some(generation) = (Visible { rows, account }).find_hiding(&path) {
            rows.put(&tables::VOID_KEPT.key(account, &path), &encode(&generation)?);
        }
    }
    Ok(())
}

/// A range, and keys without its prefix.
type Uncovered = (Range, Vec<Vec<u8>>);

/// Moves the first void of the account over `limit` rows. Returns those that it hid, which the caller must now delete.
pub(crate) fn uncover_page(
    rows: &mut dyn Rows,
    account: AccountId,
    limit: usize,
) -> Result<Option<Uncovered>, Rejection> {
    let Some((range, row)) = tables::VOID.scan(rows, account, &[], None, 1)?.pop() else { return Ok(None) };
    let void = row.value;

    let mut paths = Vec::new();
    rows.scan(&key_of(account, &range), Some(&key_of(account, &void.position)), &mut |key, _| {
        paths.push(path_of(key).to_vec());
        if paths.len() < limit { ControlFlow::Continue(()) } else { ControlFlow::Break(()) }
    });
    let position = paths.last().filter(|_| paths.len() == limit).cloned();

    paths.retain(|path| !is_kept(rows, account, path, &void));
    let rests = paths.iter().filter_map(|path| path.get(range.len()..).map(<[u8]>::to_vec)).collect();

    delete_marks(rows, account, &range, position.as_deref());
    let moved = position.map(|position| Void { position, ..void.clone() });
    tables::VOID.set(rows, account, &range, moved.as_ref())?;
    Ok(Some((void.range, rests)))
}

/// Deletes the marks of a range up to `position`, or all. Some have lost their row.
fn delete_marks(rows: &mut dyn Rows, account: AccountId, range: &[u8], position: Option<&[u8]>) {
    let mut marks = Vec::new();
    rows.scan(&tables::VOID_KEPT.key(account, range), None, &mut |mark, _| {
        if position.is_some_and(|position| marked_path(mark) > position) {
            return ControlFlow::Break(());
        }
        marks.push(mark.to_vec());
        ControlFlow::Continue(())
    });

    for mark in marks {
        rows.delete(&mark);
    }
}

fn is_kept(rows: &dyn Read, account: AccountId, path: &[u8], void: &Void) -> bool {
    let mark = rows.get(&tables::VOID_KEPT.key(account, path));
    mark.is_some_and(|row| from_bytes::<u64>(row.value) == Ok(void.generation))
}

/// The paths that the membership or binding under this complete key has in the tables with ranges.
fn paths_in_ranges(key: &[u8]) -> Vec<Vec<u8>> {
    let Some((table, rest)) = TableTag::split(path_of(key)) else { return Vec::new() };
    let (principal, granted) = rest.split_at(Principal::KEY_BYTES.min(rest.len()));

    match table {
        GROUP_MEMBER | ROLE_MEMBER => vec![path_of(key).to_vec()],
        MEMBER_GROUP => vec![GROUP_MEMBER.path(&[granted, principal])],
        MEMBERSHIP => vec![ROLE_MEMBER.path(&[granted, &[0], principal])],
        BINDING => paths_of_binding(rest),
        ROLE_BINDING | TARGET_BINDING => paths_of_binding(after_nul(rest)),
        _ => Vec::new(),
    }
}

fn paths_of_binding(binding: &[u8]) -> Vec<Vec<u8>> {
    let granted = binding.get(Principal::KEY_BYTES..).unwrap_or_default();
    let target = granted.split(|byte| *byte == 0).next().unwrap_or_default();
    let role = after_nul(granted);

    vec![
        BINDING.path(&[binding]),
        ROLE_BINDING.path(&[role, &[0], binding]),
        TARGET_BINDING.path(&[target, &[0], binding]),
    ]
}

/// The part of a path that all rows of its range share.
fn range_of(path: &[u8]) -> Option<&[u8]> {
    let (table, rest) = TableTag::split(path)?;
    let length = match table {
        GROUP_MEMBER => GROUP_BYTES,
        BINDING => Principal::KEY_BYTES,
        ROLE_MEMBER | ROLE_BINDING | TARGET_BINDING => rest.iter().position(|byte| *byte == 0)? + 1,
        _ => return None,
    };
    path.get(..path.len() - rest.len() + length)
}

fn after_nul(bytes: &[u8]) -> &[u8] {
    bytes.splitn(2, |byte| *byte == 0).nth(1).unwrap_or_default()
}

fn path_of(key: &[u8]) -> &[u8] {
    key.get(HEAD..).unwrap_or_default()
}

fn marked_path(mark: &[u8]) -> &[u8] {
    tables::VOID_KEPT.tag().strip_from(path_of(mark)).unwrap_or_default()
}

fn key_of(account: AccountId, path: &[u8]) -> Vec<u8> {
    [prefix_of(account).as_slice(), path].concat()
}
