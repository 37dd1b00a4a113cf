//! Memberships: the roles that were assigned to a principal directly. [`crate::effective`] adds those of its groups.

use std::ops::ControlFlow;

use serde::{Deserialize, Serialize};

use crate::binding::{self, Grantee};
use crate::end_date;
use crate::openid::options;
use crate::operator;
use crate::rows::void::{Range, read_visible};
use crate::rows::{check_available, joined, tables};
use crate::user::attributes;
use crate::{
    AccountId, Context, Noun, Permission, Principal, Read, Rejection, Reply, RoleName, Timestamp, UserId,
    directory, group, purge, role, subject,
};

/// Membership of a principal in a role or a group. The role need not exist: then the membership grants nothing
/// until the role is created.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Membership {
    pub since: Timestamp,
}

/// The most roles that a principal may have.
pub const MAX_ROLES: usize = 2_000;

/// The names of the principal's roles, ordered by name.
pub fn roles_of(
    rows: &dyn Read,
    account: AccountId,
    principal: &Principal,
) -> Result<Vec<RoleName>, Rejection> {
    first_roles_of(rows, account, principal, usize::MAX)
}

/// The same, each with the revision at which the role was assigned.
pub(crate) fn revisions_of(
    rows: &dyn Read,
    account: AccountId,
    principal: &Principal,
) -> Result<Vec<(RoleName, u64)>, Rejection> {
    let found = tables::MEMBERSHIP.scan(rows, account, &principal.key(), None, usize::MAX)?;
    found.iter().map(|(key, row)| Ok((role::name_in(key, Principal::KEY_BYTES)?, row.revision))).collect()
}

/// The names of the principal's roles, in the order in which they were assigned.
pub fn roles_as_given(
    rows: &dyn Read,
    account: AccountId,
    principal: &Principal,
) -> Result<Vec<RoleName>, Rejection> {
    let mut found = tables::MEMBERSHIP.scan(rows, account, &principal.key(), None, usize::MAX)?;
    // A restore writes all rows again, but keeps the times in them.
    found.sort_by_key(|(_, row)| (row.value.since, row.revision));
    found.iter().map(|(key, _)| role::name_in(key, Principal::KEY_BYTES)).collect()
}

/// The first `limit` roles of the principal, ordered by name.
pub fn first_roles_of(
    rows: &dyn Read,
    account: AccountId,
    principal: &Principal,
    limit: usize,
) -> Result<Vec<RoleName>, Rejection> {
    roles_behind(rows, account, principal, None, limit)
}

/// At most `limit` roles of the principal that follow `after`.
fn roles_behind(
    rows: &dyn Read,
    account: AccountId,
    principal: &Principal,
    after: Option<&RoleName>,
    limit: usize,
) -> Result<Vec<RoleName>, Rejection> {
    let after = after.map(|role| key(principal, role));
    let found = tables::MEMBERSHIP.scan(rows, account, &principal.key(), after.as_deref(), limit)?;
    found.iter().map(|(key, _)| role::name_in(key, Principal::KEY_BYTES)).collect()
}

/// The number of roles that are checked one by one. This is the quickest way for most principals.
const FEW_ROLES: usize = 8;

/// Whether a role of the principal grants `permission`.
pub(crate) fn give(
    rows: &dyn Read,
    account: AccountId,
    principal: &Principal,
    permission: &str,
) -> Result<bool, Rejection> {
    let covering: Vec<String> = Permission::covering(permission).collect();
    let roles = roles_behind(rows, account, principal, None, FEW_ROLES)?;
    if roles.iter().any(|role| covering.iter().any(|held| role::has(rows, account, role, held))) {
        return Ok(true);
    }
    let Some(last) = roles.get(FEW_ROLES - 1) else { return Ok(false) };
    for held in &covering {
        if later_ones_give(rows, account, principal, held, last)? {
            return Ok(true);
        }
    }
    Ok(false)
}

/// Whether a role of the principal after `after` holds exactly this permission text.
///
/// The principal's roles and the roles with the permission are both sorted. The search jumps from one list to the
/// next entry in the other, so it takes no more steps than the shorter list has roles.
fn later_ones_give(
    rows: &dyn Read,
    account: AccountId,
    principal: &Principal,
    permission: &str,
    after: &RoleName,
) -> Result<bool, Rejection> {
    let mut after = after.clone();
    while let Some(had) = roles_behind(rows, account, principal, Some(&after), 1)?.pop() {
        if role::has(rows, account, &had, permission) {
            return Ok(true);
        }
        let Some(holds) = role::next_with(rows, account, permission, &had)? else { break };
        if is_member(rows, account, principal, &holds) {
            return Ok(true);
        }
        after = holds;
    }
    Ok(false)
}

/// Whether the principal has the role.
pub fn is_member(rows: &dyn Read, account: AccountId, principal: &Principal, role: &RoleName) -> bool {
    tables::MEMBERSHIP.has(rows, account, &key(principal, role))
}

/// Whether the principal has any role.
pub(crate) fn has_any(rows: &dyn Read, account: AccountId, principal: &Principal) -> Result<bool, Rejection> {
    Ok(!tables::MEMBERSHIP.scan(rows, account, &principal.key(), None, 1)?.is_empty())
}

/// At most `limit` principals with the role that follow `after`.
pub fn members_of(
    rows: &dyn Read,
    account: AccountId,
    role: &RoleName,
    after: Option<&Principal>,
    limit: usize,
) -> Result<Vec<Principal>, Rejection> {
    let prefix = joined(role.as_str().as_bytes(), &[]);
    let after = after.map(|principal| joined(role.as_str().as_bytes(), &principal.key()));
    let found = tables::ROLE_MEMBER.scan(rows, account, &prefix, after.as_deref(), limit)?;
    let members = found.iter().map(|(key, _)| key.get(prefix.len()..).and_then(Principal::from_key));
    members.map(|member| member.ok_or(Rejection::Damaged)).collect()
}

/// All users with the role, by ID. Much faster than [`members_of`], because it copies no keys.
pub fn list_user_ids(rows: &dyn Read, account: AccountId, role: &RoleName) -> Result<Vec<UserId>, Rejection> {
    check_available(rows, account)?;
    let prefix = tables::ROLE_MEMBER.key(account, &joined(role.as_str().as_bytes(), &[Principal::USER_TAG]));

    let mut users = Vec::new();
    read_visible(rows, account, tables::ROLE_MEMBER.tag(), |rows| {
        rows.scan(&prefix, None, &mut |key, _| {
            users.extend(key.last_chunk().map(|id| UserId::new(uuid::Uuid::from_bytes(*id))));
            ControlFlow::Continue(())
        });
    });
    Ok(users)
}

pub(crate) fn assign(
    context: &mut Context<'_>,
    principal: &Principal,
    name: &RoleName,
) -> Result<Reply, Rejection> {
    principal_exists(context, principal)?;
    if role::find(context.rows, context.account, name)?.is_none() {
        return Err(Rejection::NotFound(Noun::Role));
    }
    add(context, principal, name).map(Reply::Changed)
}

pub(crate) fn unassign(
    context: &mut Context<'_>,
    principal: &Principal,
    name: &RoleName,
) -> Result<Reply, Rejection> {
    principal_exists(context, principal)?;
    let was_member = is_member(context.rows, context.account, principal, name);
    remove(context, principal, name)?;
    Ok(Reply::Changed(was_member))
}

/// Replaces all roles of the principal, including roles that were assigned or removed in the meantime.
pub(crate) fn set(
    context: &mut Context<'_>,
    principal: &Principal,
    roles: &[RoleName],
) -> Result<Reply, Rejection> {
    principal_exists(context, principal)?;
    let mut is_changed = false;
    for had in roles_of(context.rows, context.account, principal)? {
        if !roles.contains(&had) {
            remove(context, principal, &had)?;
            is_changed = true;
        }
    }
    for name in roles {
        if is_member(context.rows, context.account, principal, name) {
            continue;
        }
        if !role::exists(context.rows, context.account, name) {
            return Err(Rejection::NotFound(Noun::Role));
        }
        is_changed |= add(context, principal, name)?;
    }
    Ok(Reply::Changed(is_changed))
}

/// Adds the membership. Returns whether it is new.
pub(crate) fn add(
    context: &mut Context<'_>,
    principal: &Principal,
    role: &RoleName,
) -> Result<bool, Rejection> {
    if is_member(context.rows, context.account, principal, role) {
        return Ok(false);
    }
    directory::guard::grantee(context, principal)?;
    if tables::MEMBERSHIP.count(context.rows, context.account, &principal.key(), MAX_ROLES) >= MAX_ROLES {
        return Err(Rejection::LimitReached { what: "roles".to_owned(), limit: MAX_ROLES as u64 });
    }
    let member = joined(role.as_str().as_bytes(), &principal.key());
    let since = Membership { since: context.at };
    tables::MEMBERSHIP.put(context.rows, context.account, &key(principal, role), &since)?;
    tables::ROLE_MEMBER.put(context.rows, context.account, &member, &())?;
    Ok(true)
}

/// Removes a deleted principal from all roles, groups and access rules, and from the operators.
pub(crate) fn remove_all(context: &mut Context<'_>, principal: &Principal) -> Result<(), Rejection> {
    group::remove_from_all(context, principal)?;
    binding::forget_grantee(context, Grantee::Principal(*principal))?;
    crate::configuration::forget_guesses(context, principal)?;
    if let Principal::User(user) = principal {
        operator::forget(context, *user)?;
        crate::organization::leaving::forget_user(context, *user)?;
        end_date::keep_after_deletion(context, end_date::Expiring::User(*user))?;
        attributes::forget(context, *user)?;
        options::forget_user(context, *user)?;
    }
    for role in roles_of(context.rows, context.account, principal)? {
        remove(context, principal, &role)?;
    }
    Ok(())
}

/// Removes a deleted role from all its members.
pub(crate) fn remove_members(context: &mut Context<'_>, role: &RoleName) -> Result<(), Rejection> {
    purge::hide_if_large(context, &Range::RoleMembers(role.clone()))?;
    for principal in members_of(context.rows, context.account, role, None, usize::MAX)? {
        remove(context, &principal, role)?;
    }
    Ok(())
}

/// Removes the membership. A subject without other roles or keys is deleted too.
pub(crate) fn remove(
    context: &mut Context<'_>,
    principal: &Principal,
    role: &RoleName,
) -> Result<(), Rejection> {
    let member = joined(role.as_str().as_bytes(), &principal.key());
    tables::MEMBERSHIP.delete(context.rows, context.account, &key(principal, role));
    tables::ROLE_MEMBER.delete(context.rows, context.account, &member);
    match principal {
        Principal::Subject(id) => subject::tidy(context, *id),
        Principal::User(_) | Principal::Service(_) => Ok(()),
    }
}

/// Disabled principals may get and lose roles; principals that do not exist may not.
fn principal_exists(context: &Context<'_>, principal: &Principal) -> Result<(), Rejection> {
    let is_there = principal.exists(context.rows, context.account)?;
    if is_there { Ok(()) } else { Err(Rejection::NotFound(principal.noun())) }
}

pub(crate) fn key(principal: &Principal, role: &RoleName) -> Vec<u8> {
    [principal.key().as_slice(), role.as_str().as_bytes()].concat()
}

pub(crate) fn parse_key(key: &[u8]) -> Result<(Principal, RoleName), Rejection> {
    let principal = key.get(..Principal::KEY_BYTES).and_then(Principal::from_key);
    Ok((principal.ok_or(Rejection::Damaged)?, role::name_in(key, Principal::KEY_BYTES)?))
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use proptest::prelude::*;

    use super::*;
    use crate::testing::MemoryRows;

    #[test]
    fn permissions_are_those_of_all_roles_and_of_no_other() {
        let (mut rows, account) = (MemoryRows::default(), AccountId::DEFAULT);
        let principal = Principal::User(UserId::new(uuid::Uuid::from_u128(1)));
        for (name, permissions, has_it) in
            [("one", ["a", "b"], true), ("two", ["b", "c:*"], true), ("other", ["d", "e"], false)]
        {
            let role = role::Role {
                name: RoleName::parse(name).unwrap(),
                description: None,
                permissions: permissions.iter().map(|text| Permission::parse(text).unwrap()).collect(),
                created_at: Timestamp(1),
                updated_at: Timestamp(1),
            };
            tables::ROLE.put(&mut rows, account, name.as_bytes(), &role).unwrap();
            if has_it {
                let key = [principal.key().as_slice(), name.as_bytes()].concat();
                tables::MEMBERSHIP
                    .put(&mut rows, account, &key, &Membership { since: Timestamp(1) })
                    .unwrap();
            }
        }
        let held = crate::effective::permissions_of(&rows, account, &principal).unwrap();
        assert_eq!(held.iter().map(Permission::as_str).collect::<Vec<_>>(), ["a", "b", "c:*"]);
    }

    fn some_roles() -> impl Strategy<Value = BTreeSet<u32>> {
        prop::collection::btree_set(0..60_u32, 0..40)
    }

    proptest! {
        /// The result must be correct for any number of roles on both sides.
        #[test]
        fn a_permission_comes_from_a_role_that_one_has(
            had in some_roles(), exact in some_roles(), wide in some_roles(),
        ) {
            let (mut rows, account) = (MemoryRows::default(), AccountId::DEFAULT);
            let principal = Principal::User(UserId::new(uuid::Uuid::from_u128(1)));
            let name = |number: &u32| RoleName::parse(&format!("role-{number:02}")).unwrap();
            for role in had.iter().map(name) {
                let key = [principal.key().as_slice(), role.as_str().as_bytes()].concat();
                let since = Membership { since: Timestamp(1) };
                tables::MEMBERSHIP.put(&mut rows, account, &key, &since).unwrap();
            }
            for (held, roles) in [("a:b", &exact), ("a:*", &wide)] {
                for role in roles.iter().map(name) {
                    let key = joined(held.as_bytes(), role.as_str().as_bytes());
                    tables::PERMISSION_ROLE.put(&mut rows, account, &key, &()).unwrap();
                }
            }
            let expected = exact.union(&wide).any(|role| had.contains(role));
            prop_assert_eq!(give(&rows, account, &principal, "a:b"), Ok(expected));
        }
    }
}
