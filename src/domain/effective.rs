//! Effective access: what a principal has directly, and through its groups.
//!
//! | question | asked by | answered by |
//! |---|---|---|
//! | which roles were assigned directly | clients that write back what they read | [`membership`] |
//! | which roles apply everywhere | permissions, tokens, required MFA, access rules | [`roles_of`] |
//! | which roles apply anywhere | the check that a caller outranks a principal | [`grants_of`] |
//! | who has an application, a group or a role | auditors | [`users_of`] |
//! | why, and who granted it | auditors | [`paths_to`], [`access_of`] |
//!
//! Roles on a type or a resource never reach tokens: the editor of one record is no `editor`.

mod audience;
pub(crate) mod grantor;
mod path;
pub mod preview;
mod protocol;
mod user_access;

use std::collections::BTreeSet;

pub use audience::{Audience, Entitlement, Roster, count_users, users_of};
pub use grantor::{Granted, Grantor, Source};
pub use path::{Path, Step, paths_to};
pub use protocol::{Protocol, is_application, protocols_of};
pub use user_access::{
    ApplicationAccess, GroupAccess, MAX_LISTED_BINDINGS, RoleAccess, UserAccess, access_of,
};

use crate::authority::permission::is_administrative;
use crate::binding::{self, Binding, Filter, Grantee, Target};
use crate::group::nested;
use crate::{
    AccountId, GroupId, Permission, Principal, Read, Rejection, RoleName, Timestamp, UserId, delegation,
    membership, operator, role,
};

/// A binding that reaches a principal.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Grant {
    pub binding: Binding,
    /// From a group of the principal up to the group that has the binding. Empty if the principal has it.
    pub through: Vec<GroupId>,
}

/// The principal's roles on `*`.
pub fn roles_of(
    rows: &dyn Read,
    account: AccountId,
    principal: &Principal,
) -> Result<BTreeSet<RoleName>, Rejection> {
    let mut roles = through_groups(rows, account, principal)?;
    roles.extend(membership::roles_of(rows, account, principal)?);
    Ok(roles)
}

/// The first `limit` of these roles, ordered by name.
pub fn first_roles_of(
    rows: &dyn Read,
    account: AccountId,
    principal: &Principal,
    limit: usize,
) -> Result<Vec<RoleName>, Rejection> {
    let mut roles = through_groups(rows, account, principal)?;
    roles.extend(membership::first_roles_of(rows, account, principal, limit)?);
    Ok(roles.into_iter().take(limit).collect())
}

/// The roles on `*` that the principal's groups give.
pub fn through_groups(
    rows: &dyn Read,
    account: AccountId,
    principal: &Principal,
) -> Result<BTreeSet<RoleName>, Rejection> {
    let mut roles = BTreeSet::new();
    for group in nested::all_groups_of(rows, account, principal)?.ids() {
        let bound = binding::roles_on(rows, account, &Grantee::Group(group), &Target::all())?;
        roles.extend(bound.into_iter().map(|(role, _)| role));
    }
    Ok(roles)
}

/// One of `roles` that the principal has on `*`.
pub fn any_of<'r>(
    rows: &dyn Read,
    account: AccountId,
    principal: &Principal,
    roles: &'r [RoleName],
) -> Result<Option<&'r RoleName>, Rejection> {
    let direct = roles.iter().find(|role| membership::is_member(rows, account, principal, role));
    if direct.is_some() || roles.is_empty() {
        return Ok(direct);
    }
    let inherited = through_groups(rows, account, principal)?;
    Ok(roles.iter().find(|role| inherited.contains(*role)))
}

/// Whether the principal has the role on `*`.
pub fn has_role(
    rows: &dyn Read,
    account: AccountId,
    principal: &Principal,
    role: &RoleName,
) -> Result<bool, Rejection> {
    Ok(any_of(rows, account, principal, std::slice::from_ref(role))?.is_some())
}

/// All permissions of the principal's roles on `*`, as they are written in the roles.
pub fn permissions_of(
    rows: &dyn Read,
    account: AccountId,
    principal: &Principal,
) -> Result<BTreeSet<Permission>, Rejection> {
    let mut permissions = BTreeSet::new();
    for name in roles_of(rows, account, principal)? {
        if let Some(role) = role::find(rows, account, &name)? {
            permissions.extend(role.value.permissions);
        }
    }
    Ok(permissions)
}

/// At most `limit` bindings of the principal and its groups, on any target, including expired ones. The principal's own come first.
pub fn grants_of(
    rows: &dyn Read,
    account: AccountId,
    principal: &Principal,
    limit: usize,
) -> Result<Vec<Grant>, Rejection> {
    let groups = nested::all_groups_of(rows, account, principal)?;
    let own = (Grantee::Principal(*principal), Vec::new());
    let inherited = groups.ids().map(|group| (Grantee::Group(group), groups.path(group)));
    let mut grants = Vec::new();
    for (grantee, through) in std::iter::once(own).chain(inherited) {
        let found = binding::list(rows, account, &Filter::of_grantee(grantee), None, limit - grants.len())?;
        grants.extend(found.into_iter().map(|binding| Grant { binding, through: through.clone() }));
    }
    Ok(grants)
}

/// At most `limit` principals that have the role on `*`, each with the group that has the binding. Direct members come first,
/// in the order that earlier releases list them in.
pub fn holders_of(
    rows: &dyn Read,
    account: AccountId,
    role: &RoleName,
    limit: usize,
) -> Result<Vec<(Principal, Option<GroupId>)>, Rejection> {
    let direct = membership::members_of(rows, account, role, None, limit)?;
    let mut seen: BTreeSet<_> = direct.iter().copied().collect();
    let mut holders: Vec<_> = direct.into_iter().map(|member| (member, None)).collect();
    for group in binding::groups_with(rows, account, role)? {
        if holders.len() >= limit {
            break;
        }
        let members = nested::all_members_of(rows, account, group, None, limit)?;
        holders.extend(members.into_iter().filter(|one| seen.insert(*one)).map(|one| (one, Some(group))));
    }
    holders.truncate(limit);
    Ok(holders)
}

/// Whether a role of the principal on `*` grants `permission`.
pub(crate) fn give(
    rows: &dyn Read,
    account: AccountId,
    principal: &Principal,
    permission: &str,
) -> Result<bool, Rejection> {
    if membership::give(rows, account, principal, permission)? {
        return Ok(true);
    }
    let roles = through_groups(rows, account, principal)?;
    Ok(roles.iter().any(|role| role::grants(rows, account, role, permission)))
}

/// Whether a role on `*` or on one of `targets` grants `permission` to the principal at `now`.
pub(crate) fn give_on(
    rows: &dyn Read,
    account: AccountId,
    principal: &Principal,
    (permission, targets): (&str, &[Target]),
    now: Timestamp,
) -> Result<bool, Rejection> {
    if targets.is_empty() {
        return give(rows, account, principal, permission);
    }
    if membership::give(rows, account, principal, permission)? {
        return Ok(true);
    }

    let all = Target::all();
    let targets: Vec<_> = targets.iter().chain([&all]).collect();
    let groups = nested::all_groups_of(rows, account, principal)?;
    for grantee in groups.ids().map(Grantee::Group).chain([Grantee::Principal(*principal)]) {
        for (role, validity) in binding::roles_on_any(rows, account, &grantee, &targets)? {
            if !validity.has_expired(now) && role::grants(rows, account, &role, permission) {
                return Ok(true);
            }
        }
    }
    Ok(false)
}

/// Whether the user is an operator, holds an administrative permission, or manages roles or groups.
pub(crate) fn is_privileged(rows: &dyn Read, account: AccountId, id: UserId) -> Result<bool, Rejection> {
    let user = Principal::User(id);
    let permissions = permissions_of(rows, account, &user)?;
    Ok(operator::rights(rows, account, &user)?.is_some()
        || permissions.iter().any(|one| is_administrative(one.as_str()))
        || delegation::of_principal(rows, account, &user)? != delegation::Managed::default())
}
