//! Effective access: what a principal has directly, and through its groups.
//!
//! | question | asked by | answered by |
//! |---|---|---|
//! | which roles were assigned directly | clients that write back what they read | [`membership`] |
//! | which roles apply everywhere | permissions, tokens, required MFA, access rules | [`roles_of`] |
//! | which roles apply anywhere | the check that a caller outranks a principal | [`grants_of`] |
//! | who has an application, a group or a role | auditors | [`users_of`] |
//! | why, and who granted it | auditors | [`Tracer`], [`access_of`] |
//! | what a group gets because another object names it | previews, plans, adoption, restore reports | [`GroupRight`] |
//!
//! Roles on a type or a resource never reach tokens: the editor of one record is no `editor`.

mod audience;
pub(crate) mod grantor;
mod group_graph;
pub(crate) mod group_right;
mod mfa;
mod path;
pub mod preview;
mod protocol;
mod user_access;

use std::collections::BTreeSet;
use std::sync::Arc;

pub use audience::{Audience, Entitlement, Roster, count_users, list_administrative_services, users_of};
pub use grantor::{Granted, Grantor, Source};
pub use group_right::{GroupRight, has_holders};
pub use mfa::Mfa;
#[cfg(any(test, feature = "testing"))]
pub use path::paths_to;
pub use path::{MAX_LISTED_STEPS, Path, PathGoal, Step, Tracer};
pub use protocol::{Protocol, is_application};
pub use user_access::{
    ApplicationAccess, GroupAccess, MAX_LISTED_BINDINGS, RoleAccess, UserAccess, access_of, list_holdings,
    list_role_pages,
};

use crate::access_request::eligibility::GuardWalk;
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
    /// All groups of the principal. A chain for each grant would multiply bindings and nestings.
    pub groups: Arc<nested::Reached>,
}

impl Grant {
    /// From a group of the principal up to the group that has the binding. Empty if the principal has it.
    pub fn through(&self) -> Vec<GroupId> {
        self.group().map_or_default(|group| self.groups.path(group))
    }

    /// The group that has the binding.
    pub const fn group(&self) -> Option<GroupId> {
        match self.binding.key.grantee {
            Grantee::Group(group) => Some(group),
            Grantee::Principal(_) => None,
        }
    }
}

/// Where a principal must have a role for it to count.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum RoleScope {
    /// On `*`.
    Everywhere,
    /// On `*`, a type or a resource. An expired binding counts until it is deleted.
    Anywhere,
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
    roles_of_groups(rows, account, &nested::all_groups_of(rows, account, principal)?)
}

/// The roles on `*` of these groups.
pub(crate) fn roles_of_groups(
    rows: &dyn Read,
    account: AccountId,
    groups: &nested::Reached,
) -> Result<BTreeSet<RoleName>, Rejection> {
    let mut roles = BTreeSet::new();
    for group in groups.ids() {
        let bound = binding::roles_on(rows, account, &Grantee::Group(group), &Target::all())?;
        roles.extend(bound.into_iter().map(|(role, _)| role));
    }
    Ok(roles)
}

/// One of `roles` that the principal has in this scope.
pub fn any_of<'r>(
    rows: &dyn Read,
    account: AccountId,
    principal: &Principal,
    roles: &'r [RoleName],
    scope: RoleScope,
) -> Result<Option<&'r RoleName>, Rejection> {
    let direct = roles.iter().find(|role| membership::is_member(rows, account, principal, role));
    if direct.is_some() || roles.is_empty() {
        return Ok(direct);
    }

    if scope == RoleScope::Anywhere {
        let groups = nested::all_grantees_of(rows, account, principal)?;
        let grantees = groups.ids().map(Grantee::Group).chain([Grantee::Principal(*principal)]);
        return any_bound_to(rows, account, grantees, roles, scope);
    }
    let inherited = through_groups(rows, account, principal)?;
    Ok(roles.iter().find(|role| inherited.contains(*role)))
}

/// One of `roles` that is bound to one of the grantees in this scope. Memberships do not count.
pub(crate) fn any_bound_to<'r>(
    rows: &dyn Read,
    account: AccountId,
    grantees: impl Iterator<Item = Grantee>,
    roles: &'r [RoleName],
    scope: RoleScope,
) -> Result<Option<&'r RoleName>, Rejection> {
    for grantee in grantees {
        let bound: BTreeSet<RoleName> = match scope {
            RoleScope::Everywhere => binding::roles_on(rows, account, &grantee, &Target::all())?
                .into_iter()
                .map(|(role, _)| role)
                .collect(),
            RoleScope::Anywhere => binding::roles_anywhere(rows, account, grantee)?,
        };
        if let Some(role) = roles.iter().find(|role| bound.contains(*role)) {
            return Ok(Some(role));
        }
    }
    Ok(None)
}

/// Whether the principal has the role in this scope.
pub fn has_role(
    rows: &dyn Read,
    account: AccountId,
    principal: &Principal,
    role: &RoleName,
    scope: RoleScope,
) -> Result<bool, Rejection> {
    Ok(any_of(rows, account, principal, std::slice::from_ref(role), scope)?.is_some())
}

/// All permissions of the principal's roles on `*`, as they are written in the roles.
pub fn permissions_of(
    rows: &dyn Read,
    account: AccountId,
    principal: &Principal,
) -> Result<BTreeSet<Permission>, Rejection> {
    let mut permissions = BTreeSet::new();
    for name in roles_of(rows, account, principal)? {
        permissions.extend(role::read_permissions(rows, account, &name)?.unwrap_or_default());
    }
    permissions.into_iter().map(Permission::parse).collect()
}

/// At most `limit` bindings of the principal and its groups, on any target, including expired ones. The principal's own come first.
pub fn grants_of(
    rows: &dyn Read,
    account: AccountId,
    principal: &Principal,
    limit: usize,
) -> Result<Vec<Grant>, Rejection> {
    let groups = nested::all_grantees_of(rows, account, principal)?;
    list_grants(rows, account, Grantee::Principal(*principal), groups, limit)
}

/// The same for a group, and the groups that contain it.
pub fn grants_of_group(
    rows: &dyn Read,
    account: AccountId,
    group: GroupId,
    limit: usize,
) -> Result<Vec<Grant>, Rejection> {
    list_grants(rows, account, Grantee::Group(group), nested::around(rows, account, group)?, limit)
}

fn list_grants(
    rows: &dyn Read,
    account: AccountId,
    own: Grantee,
    groups: nested::Reached,
    limit: usize,
) -> Result<Vec<Grant>, Rejection> {
    let groups = Arc::new(groups);
    let mut grants = Vec::new();
    for grantee in std::iter::once(own).chain(groups.ids().map(Grantee::Group)) {
        let found = binding::list(rows, account, &Filter::of_grantee(grantee), None, limit - grants.len())?;
        grants.extend(found.into_iter().map(|binding| Grant { binding, groups: Arc::clone(&groups) }));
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
    role::any_grants(rows, account, &roles, permission)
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

    let grants = |name: &RoleName| role::grants(rows, account, name, permission);
    has_binding_on(rows, account, principal, targets.iter().chain([&Target::all()]), now, grants)
}

/// Whether the principal or one of its groups has a binding of a wanted role on one of `targets` at `now`.
pub(crate) fn has_binding_on<'t>(
    rows: &dyn Read,
    account: AccountId,
    principal: &Principal,
    targets: impl Iterator<Item = &'t Target>,
    now: Timestamp,
    is_wanted: impl Fn(&RoleName) -> bool,
) -> Result<bool, Rejection> {
    let targets: Vec<_> = targets.collect();
    let groups = nested::all_grantees_of(rows, account, principal)?;
    for grantee in groups.ids().map(Grantee::Group).chain([Grantee::Principal(*principal)]) {
        for (role, validity) in binding::roles_on_any(rows, account, &grantee, &targets)? {
            if !validity.has_expired(now) && is_wanted(&role) {
                return Ok(true);
            }
        }
    }
    Ok(false)
}

/// Whether the user is an operator, holds an administrative permission, or manages roles or groups, or may activate that.
pub(crate) fn is_privileged(rows: &dyn Read, account: AccountId, id: UserId) -> Result<bool, Rejection> {
    has_administrative_rights(rows, account, &Principal::User(id))
}

/// The same for any principal.
pub(crate) fn has_administrative_rights(
    rows: &dyn Read,
    account: AccountId,
    principal: &Principal,
) -> Result<bool, Rejection> {
    for name in roles_of(rows, account, principal)? {
        if role::read_permissions(rows, account, &name)?.into_iter().flatten().any(is_administrative) {
            return Ok(true);
        }
    }

    Ok(operator::rights(rows, account, principal)?.is_some()
        || GuardWalk::new(rows, account).reaches_administration(principal)?
        || delegation::of_principal(rows, account, principal)? != delegation::Managed::default())
}
