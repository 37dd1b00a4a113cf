//! Finds the conditions that name a permission, a role, a group, a network or an attribute, without reading any other.

use std::collections::BTreeSet;

use super::{Condition, ConditionName, MAX_PER_PERMISSION, Path, Test};
use crate::access_policy::NetworkName;
use crate::authority::permission::EVERYTHING;
use crate::binding::{self, Grantee};
use crate::group::nested;
use crate::rows::tables;
use crate::{AccountId, Context, GroupId, Permission, Read, Rejection, RoleName, role};

/// What a condition names.
#[derive(Clone, Copy)]
pub(crate) enum Named<'n> {
    Permission(&'n str),
    /// A permission of an enforced condition.
    Restricted(&'n str),
    Role(&'n RoleName),
    Group(GroupId),
    Network(&'n NetworkName),
    /// An attribute of users.
    Attribute(&'n str),
}

impl Named<'_> {
    fn key(self) -> Vec<u8> {
        let (tag, rest): (u8, &[u8]) = match &self {
            Self::Permission(text) => (b'p', text.as_bytes()),
            Self::Restricted(text) => (b'e', text.as_bytes()),
            Self::Role(name) => (b'r', name.as_str().as_bytes()),
            Self::Group(id) => (b'g', id.uuid().as_bytes()),
            Self::Network(name) => (b'n', name.as_str().as_bytes()),
            Self::Attribute(key) => (b'a', key.as_bytes()),
        };
        [&[tag], rest].concat()
    }

    pub(crate) fn exists(self, rows: &dyn Read, account: AccountId) -> bool {
        tables::CONDITION_INDEX.has(rows, account, &self.key())
    }

    pub(super) fn list_conditions(
        self,
        rows: &dyn Read,
        account: AccountId,
    ) -> Result<BTreeSet<ConditionName>, Rejection> {
        read(rows, account, &self.key())
    }

    /// Whether a key begins like this one. With an empty text, that is any key of its kind.
    fn starts_any(self, rows: &dyn Read, account: AccountId) -> bool {
        tables::CONDITION_INDEX.count(rows, account, &self.key(), 1) > 0
    }

    /// The texts of those keys, with their conditions.
    fn list_starting(
        self,
        rows: &dyn Read,
        account: AccountId,
    ) -> Result<Vec<(String, BTreeSet<ConditionName>)>, Rejection> {
        let page = tables::CONDITION_INDEX.scan(rows, account, &self.key(), None, usize::MAX)?;
        let read_text = |key: &[u8]| String::from_utf8_lossy(key.get(1..).unwrap_or_default()).into_owned();
        Ok(page.into_iter().map(|(key, row)| (read_text(&key), row.value)).collect())
    }
}

pub fn has_any(rows: &dyn Read, account: AccountId) -> bool {
    Named::Permission("").starts_any(rows, account)
}

pub fn has_enforced(rows: &dyn Read, account: AccountId) -> bool {
    Named::Restricted("").starts_any(rows, account)
}

/// Whether an enforced condition covers the permission, or a part of it if that is a wildcard.
pub fn is_restricted(rows: &dyn Read, account: AccountId, permission: &str) -> bool {
    permission.strip_suffix('*').is_some_and(|head| Named::Restricted(head).starts_any(rows, account))
        || Permission::covering(permission).any(|one| Named::Restricted(&one).exists(rows, account))
}

/// Whether the role has such a permission.
pub fn restricts_role(rows: &dyn Read, account: AccountId, name: &RoleName) -> Result<bool, Rejection> {
    if !has_enforced(rows, account) {
        return Ok(false);
    }
    let permissions = role::read_permissions(rows, account, name)?.unwrap_or_default();
    Ok(permissions.into_iter().any(|one| is_restricted(rows, account, one)))
}

/// Whether the group gives such a role, on any target.
pub fn restricts_group(rows: &dyn Read, account: AccountId, group: GroupId) -> Result<bool, Rejection> {
    if !has_enforced(rows, account) {
        return Ok(false);
    }

    let mut roles = BTreeSet::new();
    for one in nested::above(rows, account, group)?.ids().chain([group]) {
        roles.extend(binding::roles_anywhere(rows, account, Grantee::Group(one))?);
    }
    for name in &roles {
        if restricts_role(rows, account, name)? {
            return Ok(true);
        }
    }
    Ok(false)
}

pub fn list_naming_network(
    rows: &dyn Read,
    account: AccountId,
    name: &NetworkName,
) -> Result<BTreeSet<ConditionName>, Rejection> {
    Named::Network(name).list_conditions(rows, account)
}

/// The attributes of users that any condition reads.
pub(crate) fn list_attributes(rows: &dyn Read, account: AccountId) -> Result<Vec<String>, Rejection> {
    Ok(Named::Attribute("").list_starting(rows, account)?.into_iter().map(|(key, _)| key).collect())
}

/// An account without conditions pays one lookup.
pub(super) fn list_overlapping(
    rows: &dyn Read,
    account: AccountId,
    permission: &Permission,
) -> Result<BTreeSet<ConditionName>, Rejection> {
    if !has_any(rows, account) {
        return Ok(BTreeSet::new());
    }

    let mut names = list_above(rows, account, permission.as_str())?;
    names.extend(list_narrower(rows, account, permission)?.into_iter().flat_map(|(_, naming)| naming));
    Ok(names)
}

/// Rejects a stored condition if too many cover one of its permissions. It reads each key below its wildcards once.
pub(super) fn check_coverage(
    rows: &dyn Read,
    account: AccountId,
    condition: &Condition,
) -> Result<(), Rejection> {
    let all = &condition.permissions;
    for own in all.iter().filter(|own| !all.iter().any(|other| other != *own && other.covers(own.as_str()))) {
        let above = list_above(rows, account, own.as_str())?;
        check_count(own, &above)?;

        // The wildcards that cover the current permission, each with all its conditions. A wildcard precedes what it covers.
        let mut open = vec![(own.clone(), above)];
        let mut narrower = list_narrower(rows, account, own)?;
        narrower.sort_by_cached_key(|(one, _)| {
            one.as_str().strip_suffix('*').map_or_else(|| format!("{one} "), str::to_owned)
        });
        for (permission, mut names) in narrower {
            while open.pop_if(|(wider, _)| !wider.covers(permission.as_str())).is_some() {}
            names.extend(open.last().into_iter().flat_map(|(_, wider)| wider.iter().cloned()));
            check_count(&permission, &names)?;
            open.push((permission, names));
        }
    }
    Ok(())
}

fn check_count(permission: &Permission, covering: &BTreeSet<ConditionName>) -> Result<(), Rejection> {
    if covering.len() <= MAX_PER_PERMISSION {
        return Ok(());
    }
    Err(Rejection::LimitReached {
        what: format!("conditions for `{permission}`"),
        limit: MAX_PER_PERMISSION as u64,
    })
}

/// Must follow each change of a condition.
pub(super) fn update(
    context: &mut Context<'_>,
    name: &ConditionName,
    before: Option<&Condition>,
    after: Option<&Condition>,
) -> Result<(), Rejection> {
    let old = before.map_or_default(list_keys);
    let new = after.map_or_default(list_keys);

    for key in old.symmetric_difference(&new) {
        let mut names = read(context.rows, context.account, key)?;
        if new.contains(key) {
            names.insert(name.clone());
        } else {
            names.remove(name);
        }
        tables::CONDITION_INDEX.set(
            context.rows,
            context.account,
            key,
            Some(&names).filter(|all| !all.is_empty()),
        )?;
    }
    Ok(())
}

/// The conditions that cover all of the permission.
fn list_above(
    rows: &dyn Read,
    account: AccountId,
    permission: &str,
) -> Result<BTreeSet<ConditionName>, Rejection> {
    let mut names = BTreeSet::new();
    for covering in Permission::covering(permission).filter(|one| one != EVERYTHING) {
        names.append(&mut Named::Permission(&covering).list_conditions(rows, account)?);
    }
    Ok(names)
}

/// The permissions that a wildcard covers, each with the conditions that name it.
fn list_narrower(
    rows: &dyn Read,
    account: AccountId,
    permission: &Permission,
) -> Result<Vec<(Permission, BTreeSet<ConditionName>)>, Rejection> {
    let Some(head) = permission.as_str().strip_suffix('*') else { return Ok(Vec::new()) };
    let found = Named::Permission(head).list_starting(rows, account)?;
    found.into_iter().map(|(text, names)| Ok((Permission::parse(&text)?, names))).collect()
}

fn list_keys(condition: &Condition) -> BTreeSet<Vec<u8>> {
    let permissions = || condition.permissions.iter().map(Permission::as_str);
    let mut named: Vec<_> = permissions().map(Named::Permission).collect();
    named.extend(permissions().filter(|_| condition.is_enforced()).map(Named::Restricted));
    named.extend(condition.paths().filter_map(Path::subject_attribute).map(Named::Attribute));
    named.extend(condition.tests().filter_map(|test| match test {
        Test::Role(name) => Some(Named::Role(name)),
        Test::Group(id) => Some(Named::Group(*id)),
        Test::InNetwork(_, name) => Some(Named::Network(name)),
        Test::Compare(..) | Test::Absent(_) | Test::Deleted(_) => None,
    }));
    named.into_iter().map(Named::key).collect()
}

fn read(rows: &dyn Read, account: AccountId, key: &[u8]) -> Result<BTreeSet<ConditionName>, Rejection> {
    Ok(tables::CONDITION_INDEX.get(rows, account, key)?.map_or_default(|row| row.value))
}
