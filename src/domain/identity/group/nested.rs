//! Groups in groups. The members of a group also belong to every group that contains it.
//!
//! # Why the limit is on writing
//! A walk that stopped early would miss the group that requires MFA, or the one that makes a user outrank the caller. So walks are
//! always complete, and [`MAX_NESTINGS`] bounds their cost.

use std::collections::btree_map::Entry;
use std::collections::{BTreeMap, BTreeSet, VecDeque};

use serde::Serialize;
use serde::de::DeserializeOwned;

use super::{existing, groups_of, members_of};
use crate::access_request::eligibility::GuardWalk;
use crate::membership::Membership;
use crate::rows::{Table, tables};
use crate::{AccountId, Context, GroupId, Principal, Read, Rejection, Reply};

/// The most memberships of groups in groups, in one account.
pub const MAX_NESTINGS: usize = 10_000;

/// The groups that a walk has reached, each with the one from which it came.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Reached(BTreeMap<GroupId, Option<GroupId>>);

impl Reached {
    /// Ordered by ID.
    pub fn ids(&self) -> impl Iterator<Item = GroupId> + '_ {
        self.0.keys().copied()
    }

    pub fn contains(&self, group: GroupId) -> bool {
        self.0.contains_key(&group)
    }

    /// A shortest path from the start of the walk to `group`, with both ends. Empty if the group was not reached.
    pub fn path(&self, group: GroupId) -> Vec<GroupId> {
        let last = self.contains(group).then_some(group);
        let mut path: Vec<_> =
            std::iter::successors(last, |one| self.0.get(one).copied().flatten()).collect();
        path.reverse();
        path
    }

    /// The first group of each [path](Self::path). No part of a path is followed twice.
    pub(crate) fn map_starts(&self) -> BTreeMap<GroupId, GroupId> {
        let mut starts = BTreeMap::new();
        for group in self.ids() {
            let mut passed = Vec::new();
            let mut current = group;
            while let Some(Some(previous)) = self.0.get(&current).filter(|_| !starts.contains_key(&current)) {
                passed.push(current);
                current = *previous;
            }

            let start = *starts.entry(current).or_insert(current);
            starts.extend(passed.into_iter().map(|one| (one, start)));
        }
        starts
    }
}

/// The groups of a principal, and all groups that contain them.
pub fn all_groups_of(
    rows: &dyn Read,
    account: AccountId,
    principal: &Principal,
) -> Result<Reached, Rejection> {
    walk(groups_of(rows, account, principal)?, |group| parents_of(rows, account, group))
}

/// The same with the principal's organizations and their groups: all whose bindings on resources count.
pub fn all_grantees_of(
    rows: &dyn Read,
    account: AccountId,
    principal: &Principal,
) -> Result<Reached, Rejection> {
    above_any(rows, account, super::groups_and_organizations_of(rows, account, principal)?)
}

/// The group, and all groups that contain it.
pub fn above(rows: &dyn Read, account: AccountId, group: GroupId) -> Result<Reached, Rejection> {
    above_any(rows, account, vec![group])
}

/// The groups, and all groups that contain one of them.
pub(crate) fn above_any(
    rows: &dyn Read,
    account: AccountId,
    groups: Vec<GroupId>,
) -> Result<Reached, Rejection> {
    walk(groups, |group| parents_of(rows, account, group))
}

/// Those of the groups that match, or are inside or eligible for a group that matches. Only for guards. No group is visited twice.
pub(crate) fn select_within(
    rows: &dyn Read,
    account: AccountId,
    groups: &BTreeSet<GroupId>,
    mut is_match: impl FnMut(GroupId) -> Result<bool, Rejection>,
) -> Result<BTreeSet<GroupId>, Rejection> {
    if groups.is_empty() {
        return Ok(BTreeSet::new());
    }

    let guard_walk = GuardWalk::new(rows, account);
    let mut matching = Vec::new();
    let mut children = BTreeMap::<GroupId, Vec<GroupId>>::new();
    walk(groups.iter().copied().collect(), |group| {
        if is_match(group)? {
            matching.push(group);
            return Ok(Vec::new());
        }

        let parents = guard_walk.parents_of(group)?;
        for parent in &parents {
            children.entry(*parent).or_default().push(group);
        }
        Ok(parents)
    })?;

    let within = walk(matching, |group| Ok(children.remove(&group).unwrap_or_default()))?;
    Ok(groups.iter().copied().filter(|group| within.contains(*group)).collect())
}

/// Whether `inner` is `outer`, or inside it. It walks up from one and down from the other in turns, and ends with the shorter walk.
pub(crate) fn is_within(
    rows: &dyn Read,
    account: AccountId,
    inner: GroupId,
    outer: GroupId,
) -> Result<bool, Rejection> {
    let mut upward = vec![inner];
    let mut downward = vec![outer];
    let mut seen_above = BTreeSet::new();
    let mut seen_below = BTreeSet::new();

    while let Some((higher, lower)) = upward.pop().zip(downward.pop()) {
        if higher == outer || lower == inner {
            return Ok(true);
        }
        upward.extend(parents_of(rows, account, higher)?.into_iter().filter(|one| seen_above.insert(*one)));
        downward.extend(children_of(rows, account, lower)?.into_iter().filter(|one| seen_below.insert(*one)));
    }
    Ok(false)
}

/// All groups that contain the group.
pub fn around(rows: &dyn Read, account: AccountId, group: GroupId) -> Result<Reached, Rejection> {
    walk(parents_of(rows, account, group)?, |group| parents_of(rows, account, group))
}

/// The group, and all groups inside it.
pub fn below(rows: &dyn Read, account: AccountId, group: GroupId) -> Result<Reached, Rejection> {
    walk(vec![group], |group| children_of(rows, account, group))
}

/// The groups of which `group` is a direct member, ordered by ID.
pub fn parents_of(rows: &dyn Read, account: AccountId, group: GroupId) -> Result<Vec<GroupId>, Rejection> {
    neighbors(&tables::GROUP_PARENT, rows, account, group)
}

/// The groups that are direct members of `group`, ordered by ID.
pub fn children_of(rows: &dyn Read, account: AccountId, group: GroupId) -> Result<Vec<GroupId>, Rejection> {
    neighbors(&tables::GROUP_CHILD, rows, account, group)
}

/// Whether `child` is a direct member of `group`.
pub fn is_child(rows: &dyn Read, account: AccountId, group: GroupId, child: GroupId) -> bool {
    tables::GROUP_CHILD.has(rows, account, &key(group, child))
}

/// Like [`members_of`], with the members of all groups inside the group.
pub fn all_members_of(
    rows: &dyn Read,
    account: AccountId,
    group: GroupId,
    after: Option<&Principal>,
    limit: usize,
) -> Result<Vec<Principal>, Rejection> {
    let mut members = BTreeMap::new();
    for inner in below(rows, account, group)?.ids() {
        members
            .extend(members_of(rows, account, inner, after, limit)?.into_iter().map(|one| (one.key(), one)));
        while members.len() > limit {
            members.pop_last();
        }
    }
    Ok(members.into_values().collect())
}

pub(super) fn add(context: &mut Context<'_>, group: GroupId, child: GroupId) -> Result<Reply, Rejection> {
    existing(context, group)?;
    existing(context, child)?;
    if is_child(context.rows, context.account, group, child) {
        return Ok(Reply::Changed(false));
    }
    if is_within(context.rows, context.account, group, child)? {
        return Err(Rejection::GroupCycle);
    }
    if tables::GROUP_CHILD.count(context.rows, context.account, &[], MAX_NESTINGS) >= MAX_NESTINGS {
        let what = "memberships of groups in groups".to_owned();
        return Err(Rejection::LimitReached { what, limit: MAX_NESTINGS as u64 });
    }
    let since = Membership { since: context.at };
    tables::GROUP_CHILD.put(context.rows, context.account, &key(group, child), &since)?;
    tables::GROUP_PARENT.put(context.rows, context.account, &key(child, group), &())?;
    Ok(Reply::Changed(true))
}

pub(super) fn remove(context: &mut Context<'_>, group: GroupId, child: GroupId) -> Result<Reply, Rejection> {
    existing(context, group)?;
    existing(context, child)?;
    let was_child = is_child(context.rows, context.account, group, child);
    unlink(context, group, child);
    Ok(Reply::Changed(was_child))
}

/// Removes a deleted group from its parents, and its children from it.
pub(super) fn forget(context: &mut Context<'_>, group: GroupId) -> Result<(), Rejection> {
    for parent in parents_of(context.rows, context.account, group)? {
        unlink(context, parent, group);
    }
    for child in children_of(context.rows, context.account, group)? {
        unlink(context, group, child);
    }
    Ok(())
}

fn unlink(context: &mut Context<'_>, group: GroupId, child: GroupId) {
    tables::GROUP_CHILD.delete(context.rows, context.account, &key(group, child));
    tables::GROUP_PARENT.delete(context.rows, context.account, &key(child, group));
}

/// Breadth first, so that paths are shortest.
pub(crate) fn walk(
    start: Vec<GroupId>,
    mut next: impl FnMut(GroupId) -> Result<Vec<GroupId>, Rejection>,
) -> Result<Reached, Rejection> {
    let mut reached: BTreeMap<_, _> = start.iter().map(|group| (*group, None)).collect();
    let mut queue = VecDeque::from(start);
    while let Some(from) = queue.pop_front() {
        for group in next(from)? {
            if let Entry::Vacant(entry) = reached.entry(group) {
                entry.insert(Some(from));
                queue.push_back(group);
            }
        }
    }
    Ok(Reached(reached))
}

pub(crate) fn neighbors<V: Serialize + DeserializeOwned>(
    table: &Table<V>,
    rows: &dyn Read,
    account: AccountId,
    group: GroupId,
) -> Result<Vec<GroupId>, Rejection> {
    let prefix = group.uuid().as_bytes();
    let id = |key: &[u8]| uuid::Uuid::from_slice(key.get(prefix.len()..)?).ok().map(GroupId::new);
    let found = table.scan(rows, account, prefix, None, usize::MAX)?;
    found.iter().map(|(key, _)| id(key).ok_or(Rejection::Damaged)).collect()
}

pub(crate) fn key(first: GroupId, second: GroupId) -> Vec<u8> {
    [*first.uuid().as_bytes(), *second.uuid().as_bytes()].concat()
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;
    use crate::authority::Caller;
    use crate::group::{self, NewGroup};
    use crate::testing::MemoryRows;
    use crate::{Label, Origin, Timestamp, level};

    proptest! {
        #[test]
        fn shared_and_shortened_walks_agree_with_a_walk_from_each_group(
            nestings in prop::collection::vec((0..10_u128, 0..10_u128), 0..20),
            asked in prop::collection::vec(0..10_u128, 0..10),
            marked in prop::collection::vec(0..10_u128, 0..4),
        ) {
            let mut rows = MemoryRows::default();
            let account = AccountId::DEFAULT;
            let id = |number: u128| GroupId::new(uuid::Uuid::from_u128(number));
            let since = Membership { since: Timestamp(1) };
            for (outer, inner) in nestings {
                tables::GROUP_CHILD.put(&mut rows, account, &key(id(outer), id(inner)), &since).unwrap();
                tables::GROUP_PARENT.put(&mut rows, account, &key(id(inner), id(outer)), &()).unwrap();
            }
            let asked: BTreeSet<_> = asked.into_iter().map(id).collect();
            let marked: BTreeSet<_> = marked.into_iter().map(id).collect();

            let selected = select_within(&rows, account, &asked, |one| Ok(marked.contains(&one))).unwrap();

            let shared = above_any(&rows, account, asked.iter().copied().collect()).unwrap();
            let starts: BTreeMap<_, _> = shared.ids().map(|one| (one, shared.path(one)[0])).collect();
            prop_assert_eq!(shared.map_starts(), starts);

            prop_assert!(selected.is_subset(&asked));
            for inner in asked {
                let reached = above(&rows, account, inner).unwrap();
                prop_assert_eq!(selected.contains(&inner), reached.ids().any(|one| marked.contains(&one)));
                for outer in (0..10).map(id) {
                    prop_assert_eq!(is_within(&rows, account, inner, outer), Ok(reached.contains(outer)));
                }
            }
        }
    }

    #[test]
    fn a_walk_is_complete_up_to_the_limit_of_nestings() {
        let (mut rows, account, at) = (MemoryRows::default(), AccountId::DEFAULT, Timestamp(1));
        let id = |number: usize| GroupId::new(uuid::Uuid::from_u128(number as u128));
        // One chain, with the group 0 outermost.
        for outer in 0..MAX_NESTINGS {
            let (group, child) = (id(outer), id(outer + 1));
            tables::GROUP_CHILD
                .put(&mut rows, account, &key(group, child), &Membership { since: at })
                .unwrap();
            tables::GROUP_PARENT.put(&mut rows, account, &key(child, group), &()).unwrap();
        }
        let (caller, origin) = (&Caller::System, &Origin::default());
        let context = &mut Context {
            rows: &mut rows,
            level: level::BINDINGS,
            account,
            at,
            revision: 1,
            caller,
            origin,
            address: None,
        };
        let (outermost, second, innermost) = (id(0), id(1), id(MAX_NESTINGS));
        for id in [outermost, second, innermost] {
            let name = Label::parse(&id.to_string()).unwrap();
            group::create(context, &NewGroup { id, name, description: None }).unwrap();
        }
        assert_eq!(add(context, innermost, outermost), Err(Rejection::GroupCycle));
        assert_eq!(add(context, outermost, second), Ok(Reply::Changed(false)));
        assert!(matches!(add(context, outermost, innermost), Err(Rejection::LimitReached { .. })));
        remove(context, outermost, second).unwrap();
        assert_eq!(add(context, outermost, innermost), Ok(Reply::Changed(true)));
    }
}
