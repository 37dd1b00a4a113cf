//! What a group gets because another group, an access policy or a condition names it. A right that can be activated is a right, and so is an
//! exemption. Previews, plans, adoption and restore reports all ask here, so none has a list of its own.

use std::collections::BTreeSet;
use std::ops::ControlFlow;

use uuid::Uuid;

use crate::access_policy::{self, PolicyName};
use crate::access_request::settings;
use crate::condition::{self, ConditionName};
use crate::group::{self, nested};
use crate::rows::overlay::Changes;
use crate::rows::{TableTag, prefix_of_table, tables};
use crate::{AccountId, GroupId, Read, Rejection};

#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum GroupRight {
    /// To be inside this group.
    Nesting(GroupId),
    /// To activate this group without approval.
    Activation(GroupId),
    /// To be exempt from this policy, also if it only reports.
    Exemption(PolicyName),
    /// To pass a test of this condition, also if it only reports.
    Condition(ConditionName),
}

/// A group that gains or loses a right.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct RightChange {
    pub(crate) group: GroupId,
    pub(crate) right: GroupRight,
    pub(crate) is_gained: bool,
}

/// Reads a key without its account and table.
type ParseKey = fn(&[u8]) -> Option<GroupRight>;

/// The tables that give these rights.
const TABLES: [(TableTag, ParseKey); 4] = [
    (tables::GROUP_CHILD.tag(), |key| parse_group(key).map(GroupRight::Nesting)),
    (tables::GROUP_REQUESTS.tag(), |key| parse_group(key).map(GroupRight::Activation)),
    (tables::ACCESS_POLICY.tag(), |key| {
        PolicyName::parse(std::str::from_utf8(key).ok()?).ok().map(GroupRight::Exemption)
    }),
    (tables::CONDITION.tag(), |key| {
        ConditionName::parse(std::str::from_utf8(key).ok()?).ok().map(GroupRight::Condition)
    }),
];

impl GroupRight {
    /// The groups that are named for it.
    pub fn list_groups(&self, rows: &dyn Read, account: AccountId) -> Result<BTreeSet<GroupId>, Rejection> {
        match self {
            Self::Nesting(outer) => Ok(nested::children_of(rows, account, *outer)?.into_iter().collect()),
            Self::Activation(target) => settings::list_activating(rows, account, *target),
            Self::Condition(name) => {
                Ok(condition::find(rows, account, name)?.map_or_default(|row| row.value.list_groups()))
            }
            Self::Exemption(name) => {
                Ok(access_policy::find(rows, account, name)?.map_or_default(|row| row.value.except_groups))
            }
        }
    }

    /// The group whose rights it leads to.
    pub(crate) const fn target(&self) -> Option<GroupId> {
        match self {
            Self::Nesting(group) | Self::Activation(group) => Some(*group),
            Self::Exemption(_) | Self::Condition(_) => None,
        }
    }
}

/// The groups whose users have what `group` has, or can activate it.
pub(crate) fn list_sources(
    rows: &dyn Read,
    account: AccountId,
    group: GroupId,
) -> Result<Vec<GroupId>, Rejection> {
    let mut sources = Vec::new();
    for right in [GroupRight::Nesting(group), GroupRight::Activation(group)] {
        sources.extend(right.list_groups(rows, account)?);
    }
    Ok(sources)
}

/// Whether anybody would have, or could activate, what is given to the group.
pub fn has_holders(rows: &dyn Read, account: AccountId, group: GroupId) -> Result<bool, Rejection> {
    for one in nested::walk(vec![group], |one| list_sources(rows, account, one))?.ids() {
        if !group::members_of(rows, account, one, None, 1)?.is_empty() {
            return Ok(true);
        }
    }
    Ok(false)
}

/// All differences between two states of an account.
pub(crate) fn compare_all(
    before: &dyn Read,
    after: &dyn Read,
    account: AccountId,
) -> Result<Vec<RightChange>, Rejection> {
    let mut rights = BTreeSet::new();
    for (tag, parse) in TABLES {
        let prefix = prefix_of_table(account, tag);
        for rows in [before, after] {
            rows.scan(&prefix, None, &mut |key, _| {
                rights.insert(key.get(prefix.len()..).and_then(parse));
                ControlFlow::Continue(())
            });
        }
    }
    compare(before, after, account, rights)
}

/// The same if `after` differs only in `changes`.
pub(crate) fn compare_written(
    before: &dyn Read,
    after: &dyn Read,
    account: AccountId,
    changes: &Changes,
) -> Result<Vec<RightChange>, Rejection> {
    let mut rights = BTreeSet::new();
    for (tag, parse) in TABLES {
        let prefix = prefix_of_table(account, tag);
        rights.extend(changes.below(&prefix).map(|(key, _)| key.get(prefix.len()..).and_then(parse)));
    }
    compare(before, after, account, rights)
}

/// `None` stands for a key that cannot be read.
fn compare(
    before: &dyn Read,
    after: &dyn Read,
    account: AccountId,
    rights: BTreeSet<Option<GroupRight>>,
) -> Result<Vec<RightChange>, Rejection> {
    let mut changes = Vec::new();
    for right in rights {
        let right = right.ok_or(Rejection::Damaged)?;
        let had = right.list_groups(before, account)?;
        let has = right.list_groups(after, account)?;

        for group in had.symmetric_difference(&has) {
            changes.push(RightChange { group: *group, right: right.clone(), is_gained: has.contains(group) });
        }
    }
    Ok(changes)
}

fn parse_group(key: &[u8]) -> Option<GroupId> {
    key.first_chunk().map(|id| GroupId::new(Uuid::from_bytes(*id)))
}
