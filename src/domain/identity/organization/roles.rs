//! The roles that organizations can give their members: the account setting `organization_roles`.

use std::collections::BTreeSet;

use super::{check_limit, target};
use crate::binding::{self, BindingKey, Grantee};
use crate::guard::Diff;
use crate::rows::tables;
use crate::{AccountId, Context, GroupId, Read, Rejection, Reply, RoleName, Timestamp, role};

pub const MAX_OFFERED_ROLES: usize = 50;

const FIELD: &str = "organization_roles";

/// In the order in which pages show them.
pub fn offered_roles(rows: &dyn Read, account: AccountId) -> Result<Vec<RoleName>, Rejection> {
    Ok(tables::ORGANIZATION_ROLES.get(rows, account, &[])?.map_or_default(|row| row.value))
}

/// A role that is no longer on offer stays with those who have it.
pub(crate) fn offer(context: &mut Context<'_>, roles: &[RoleName]) -> Result<Reply, Rejection> {
    let (rows, account) = (&*context.rows, context.account);
    let mut seen = BTreeSet::new();
    let roles: Vec<_> = roles.iter().filter(|name| seen.insert(*name)).cloned().collect();
    if roles == offered_roles(rows, account)? {
        return Ok(Reply::Changed(false));
    }

    check_limit("roles for organizations", roles.len(), MAX_OFFERED_ROLES)?;
    roles.iter().try_for_each(|name| role::must_exist(rows, account, name, FIELD))?;
    check_ordinary(rows, account, &roles, FIELD)?;

    tables::ORGANIZATION_ROLES.set(context.rows, account, &[], Some(&roles).filter(|all| !all.is_empty()))?;
    Ok(Reply::Changed(true))
}

/// Call this for a deleted role, so that a new one with its name is not on offer.
pub(crate) fn forget_role(context: &mut Context<'_>, name: &RoleName) -> Result<(), Rejection> {
    let mut roles = offered_roles(context.rows, context.account)?;
    if !roles.contains(name) {
        return Ok(());
    }

    roles.retain(|other| other != name);
    let row = Some(&roles).filter(|all| !all.is_empty());
    tables::ORGANIZATION_ROLES.set(context.rows, context.account, &[], row)
}

/// Rejects a command that has made a role on offer administrative.
pub(crate) fn check_changes(diff: &Diff<'_>) -> Result<(), Rejection> {
    if !diff.touches(&tables::PERMISSION_ROLE) && !diff.touches(&tables::ROLE_MANAGES) {
        return Ok(());
    }
    check_ordinary(diff.after, diff.account, &offered_roles(diff.after, diff.account)?, "permissions")
}

/// Rejects roles that are neither on offer nor among `held`.
pub(super) fn check_offered(
    rows: &dyn Read,
    account: AccountId,
    roles: &[RoleName],
    held: &BTreeSet<RoleName>,
) -> Result<(), Rejection> {
    let offered = offered_roles(rows, account)?;
    match roles.iter().find(|name| !offered.contains(name) && !held.contains(name)) {
        Some(name) => Err(Rejection::invalid("roles", &format!("`{name}` is not a role for organizations"))),
        None => Ok(()),
    }
}

/// The roles of a grantee on the organization itself, and not on `organization/*`.
pub(super) fn bound_to(
    rows: &dyn Read,
    account: AccountId,
    (organization, grantee): (GroupId, Grantee),
    now: Timestamp,
) -> Result<BTreeSet<RoleName>, Rejection> {
    let bound = binding::roles_on(rows, account, &grantee, &target(organization))?;
    Ok(bound.into_iter().filter(|(_, validity)| !validity.has_expired(now)).map(|(name, _)| name).collect())
}

/// Gives the grantee the roles of `scope` that are `wanted`, and removes the others of `scope`. Returns whether anything changed.
pub(super) fn set_within(
    context: &mut Context<'_>,
    (organization, grantee): (GroupId, Grantee),
    scope: &[RoleName],
    wanted: &[RoleName],
) -> Result<bool, Rejection> {
    let held = bound_to(context.rows, context.account, (organization, grantee), context.at)?;

    let mut is_changed = false;
    for name in scope.iter().filter(|name| held.contains(name) != wanted.contains(name)) {
        let key = BindingKey { grantee, on: target(organization), role: name.clone() };
        if wanted.contains(name) {
            binding::create(context, &key, None)?;
        } else {
            binding::remove(context, &key);
        }
        is_changed = true;
    }
    Ok(is_changed)
}

/// A role that is not on offer can be kept or removed, but not added.
pub(super) fn replace(
    context: &mut Context<'_>,
    of: (GroupId, Grantee),
    wanted: &[RoleName],
) -> Result<bool, Rejection> {
    let held = bound_to(context.rows, context.account, of, context.at)?;
    check_offered(context.rows, context.account, wanted, &held)?;

    let scope: BTreeSet<_> = held.into_iter().chain(wanted.iter().cloned()).collect();
    set_within(context, of, &Vec::from_iter(scope), wanted)
}

fn check_ordinary(
    rows: &dyn Read,
    account: AccountId,
    roles: &[RoleName],
    field: &str,
) -> Result<(), Rejection> {
    for name in roles {
        if role::is_administrative(rows, account, name)? {
            let rule = format!(
                "`{name}` cannot be in `organization_roles` and also have administrative permissions or manage others"
            );
            return Err(Rejection::invalid(field, &rule));
        }
    }
    Ok(())
}
