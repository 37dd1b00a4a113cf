//! Keeps a restore from exempting anybody from an access policy. The policies stay as they are in the cluster, so a group that
//! they exempt, or one that leads there, gets no member, inner group or eligible group back.
//!
//! Nestings are merged after members, and their index last. So the nestings before the restore decide which groups are exempt.

use std::collections::BTreeSet;

use uuid::Uuid;

use super::merge::Value;
use super::revoked::{group_in, member_in, user_in};
use crate::access_policy::{self, index};
use crate::group::{self, nested};
use crate::rows::{TableTag, tables};
use crate::{AccountId, GroupId, Principal, Read, Rejection};

/// What one page of a merge must leave out.
#[derive(Default)]
pub(super) struct Exemptions {
    /// The keys, without account and table.
    left_out: BTreeSet<Vec<u8>>,
}

const GROUP_MEMBER: TableTag = tables::GROUP_MEMBER.tag();
const MEMBER_GROUP: TableTag = tables::MEMBER_GROUP.tag();
const MAPPED_MEMBER: TableTag = tables::MAPPED_MEMBER.tag();
const GROUP_CHILD: TableTag = tables::GROUP_CHILD.tag();
const GROUP_PARENT: TableTag = tables::GROUP_PARENT.tag();
const GRANTED: TableTag = tables::GRANTED.tag();
const ELIGIBLE_GROUP: TableTag = tables::ELIGIBLE_GROUP.tag();

impl Exemptions {
    pub(super) fn of_page<'k>(
        now: &dyn Read,
        account: AccountId,
        table: TableTag,
        keys: impl Iterator<Item = &'k [u8]>,
    ) -> Result<Self, Rejection> {
        if !access_policy::has_any(now, account) {
            return Ok(Self::default());
        }

        let mut missing: Vec<(GroupId, &[u8])> = Vec::new();
        for key in keys {
            missing.extend(find_missing(now, account, table, key)?.map(|group| (group, key)));
        }

        // An index follows its table, which is merged by now.
        if !matches!(table, MEMBER_GROUP | GROUP_PARENT) {
            let groups: BTreeSet<_> = missing.iter().map(|(group, _)| *group).collect();
            let exempt = select_exempt(now, account, &groups)?;
            missing.retain(|(group, _)| exempt.contains(group));
        }
        Ok(Self { left_out: missing.into_iter().map(|(_, key)| key.to_vec()).collect() })
    }

    /// Corrects the value that the other rules have `merged` for the row under `rest`.
    pub(super) fn correct(&self, rest: &[u8], merged: Value) -> Value {
        merged.filter(|_| !self.left_out.contains(rest))
    }
}

/// Those of the groups whose members a policy exempts.
pub(super) fn select_exempt(
    rows: &dyn Read,
    account: AccountId,
    groups: &BTreeSet<GroupId>,
) -> Result<BTreeSet<GroupId>, Rejection> {
    let named = index::read_groups(rows, account)?;
    nested::select_within(rows, account, groups, |group| Ok(named.contains(group)))
}

/// The group that a key begins with.
fn first_group_in(key: &[u8]) -> Result<GroupId, Rejection> {
    key.first_chunk().map(|id| GroupId::new(Uuid::from_bytes(*id))).ok_or(Rejection::Damaged)
}

/// The containing group, if the row is about a membership or a nesting that the cluster lacks.
fn find_missing(
    now: &dyn Read,
    account: AccountId,
    table: TableTag,
    key: &[u8],
) -> Result<Option<GroupId>, Rejection> {
    let lacks_child = |outer, inner| (!nested::is_child(now, account, outer, inner)).then_some(outer);
    let lacks_member =
        |outer, member: Principal| (!group::is_member(now, account, outer, &member)).then_some(outer);

    Ok(match table {
        GROUP_MEMBER => {
            let (outer, member) = member_in(table, key)?;
            lacks_member(outer, member)
        }
        MEMBER_GROUP => {
            // The members of a deleted group may still be hidden, although they are restored.
            let (outer, member) = member_in(table, key)?;
            let stored = now.get(&tables::GROUP_MEMBER.key(account, &group::member_key(outer, &member)));
            stored.is_none().then_some(outer)
        }
        MAPPED_MEMBER => lacks_member(group_in(key)?, Principal::User(user_in(key)?)),
        GROUP_CHILD => lacks_child(first_group_in(key)?, group_in(key)?),
        GRANTED if let Some(nesting) = GROUP_CHILD.strip_from(key) => {
            find_missing(now, account, GROUP_CHILD, nesting)?
        }
        GRANTED if let Some(eligibility) = ELIGIBLE_GROUP.strip_from(key) => {
            find_missing(now, account, ELIGIBLE_GROUP, eligibility)?
        }
        GROUP_PARENT => lacks_child(group_in(key)?, first_group_in(key)?),
        ELIGIBLE_GROUP if !tables::ELIGIBLE_GROUP.has(now, account, key) => Some(group_in(key)?),
        _ => None,
    })
}
