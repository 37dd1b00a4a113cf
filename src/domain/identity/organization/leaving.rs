//! What ends with a membership, however it ends: by a removal, an end date, a review, SCIM or a deletion.
//!
//! # Why bindings below the organization are purged
//! One user may have any number of them, and no command can walk the resources of an organization. So a purge reads the user's
//! bindings. Until it has finished, [`is_purging`] keeps them from counting.

use serde::{Deserialize, Serialize};

use super::members::{self, member_key};
use super::{groups, id_in, invitations, key_of_user, last_id, scim, sessions, target};
use crate::binding::{self, BindingKey, Grantee, Target};
use crate::effective::grantor::{self, Edge};
use crate::end_date::{self, Expiring};
use crate::purge::{self, Position, Purge, Step};
use crate::rows::tables;
use crate::{AccountId, Context, GroupId, Principal, Read, Rejection, UserId, resource};

/// A former member. A sign-in does not add her again.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Leaver {
    /// SCIM has deactivated her. No restore adds her again.
    pub(crate) is_by_scim: bool,
    /// An administrator, a review or an end date has removed her. SCIM does not add her again.
    pub(crate) is_removed: bool,
}

pub(super) fn find(
    rows: &dyn Read,
    account: AccountId,
    organization: GroupId,
    user: UserId,
) -> Result<Option<Leaver>, Rejection> {
    Ok(tables::ORGANIZATION_LEAVER.get(rows, account, &key_of_user(user, organization))?.map(|row| row.value))
}

/// The organizations that the user has left.
pub(crate) fn list_left(
    rows: &dyn Read,
    account: AccountId,
    user: UserId,
) -> Result<Vec<(GroupId, Leaver)>, Rejection> {
    let page = tables::ORGANIZATION_LEAVER.scan(rows, account, user.uuid().as_bytes(), None, usize::MAX)?;
    page.iter().map(|(key, row)| Ok((GroupId::new(last_id(key)?), row.value))).collect()
}

/// Call this after a member has left any group.
pub(crate) fn after_removal(
    context: &mut Context<'_>,
    group: GroupId,
    member: &Principal,
) -> Result<(), Rejection> {
    let Principal::User(user) = *member else { return Ok(()) };
    if groups::owner_of(context.rows, context.account, group)? != Some(group) {
        return Ok(());
    }
    groups::remove_from_all(context, group, user)?;
    end_access(context, group, user, Leaver { is_by_scim: false, is_removed: true })
}

/// Ends a membership for SCIM. The user stays in its groups, because directories do not send those again when they reactivate her.
pub(super) fn deactivate(
    context: &mut Context<'_>,
    organization: GroupId,
    user: UserId,
) -> Result<(), Rejection> {
    let is_removed = is_removed(context, organization, user)?;

    crate::group::unlink_member(context, organization, &Principal::User(user))?;
    end_access(context, organization, user, Leaver { is_by_scim: true, is_removed })
}

/// Whether something else than SCIM keeps the user out. That may be an end date that has passed while she was deactivated.
pub(super) fn is_removed(
    context: &Context<'_>,
    organization: GroupId,
    user: UserId,
) -> Result<bool, Rejection> {
    let (rows, account) = (&*context.rows, context.account);
    if members::is_member(rows, account, organization, user) {
        return Ok(false);
    }

    let end = end_date::last_of(rows, account, Expiring::Member(organization, Principal::User(user)))?;
    Ok(end.is_some_and(|end| end <= context.at)
        || find(rows, account, organization, user)?.is_some_and(|leaver| leaver.is_removed))
}

fn end_access(
    context: &mut Context<'_>,
    organization: GroupId,
    user: UserId,
    leaver: Leaver,
) -> Result<(), Rejection> {
    let row = super::exists(context.rows, context.account, organization).then_some(&leaver);
    tables::ORGANIZATION_LEAVER.set(context.rows, context.account, &key_of_user(user, organization), row)?;

    demote(context, organization, user)?;
    sessions::sign_out_applications(context, organization, user)?;

    let grantee = Grantee::Principal(Principal::User(user));
    for (role, _) in binding::roles_on(context.rows, context.account, &grantee, &target(organization))? {
        remove_binding(context, &BindingKey { grantee, on: target(organization), role })?;
    }
    purge::begin(context, Purge::MemberBindings(user, organization))
}

/// Removes the rights of an administrator, and what she could use to get them back.
pub(super) fn demote(
    context: &mut Context<'_>,
    organization: GroupId,
    user: UserId,
) -> Result<(), Rejection> {
    let author = Principal::User(user);
    tables::ORGANIZATION_ADMIN.set(context.rows, context.account, &member_key(organization, user), None)?;

    let email = crate::user::find(context.rows, context.account, user)?.and_then(|row| row.value.email);
    let address = email.map(|email| email.folded());
    invitations::revoke_those(context, organization, |one| {
        one.by == author || Some(one.email.folded()) == address
    })?;
    scim::revoke_keys_of(context, organization, author)
}

/// Revokes the invitations and SCIM keys that the user has created as an administrator of organizations.
pub(crate) fn revoke_issued(context: &mut Context<'_>, user: UserId) -> Result<(), Rejection> {
    let author = Principal::User(user);
    for organization in members::organizations_of(context.rows, context.account, user)? {
        if members::is_administrator(context.rows, context.account, organization.id, user) {
            invitations::revoke_those(context, organization.id, |one| one.by == author)?;
            scim::revoke_keys_of(context, organization.id, author)?;
        }
    }
    Ok(())
}

/// Deletes the next bindings of a former member that are below the organization.
pub(crate) fn purge_bindings(
    context: &mut Context<'_>,
    (user, organization): (UserId, GroupId),
    step: Step<'_>,
) -> Result<Position, Rejection> {
    let (page, position) = step.read(context, &tables::BINDING, &Principal::User(user).key())?;
    for (key, row) in page {
        let key = BindingKey::from_bytes(&key).ok_or(Rejection::Damaged)?;
        if row.revision <= step.revision && is_within(context.rows, context.account, &key.on, organization)? {
            remove_binding(context, &key)?;
        }
    }
    Ok(position)
}

/// Whether one of the targets is an organization below which the principal may still have void bindings.
pub(crate) fn is_purging(
    rows: &dyn Read,
    account: AccountId,
    principal: &Principal,
    targets: &[Target],
) -> Result<bool, Rejection> {
    let Principal::User(user) = *principal else { return Ok(false) };

    for organization in targets.iter().filter_map(id_in) {
        if !purge::has_tasks(rows, account) {
            break;
        }
        let is_deleted = !super::exists(rows, account, organization)
            && crate::group::is_member(rows, account, organization, principal);
        if is_deleted || Purge::MemberBindings(user, organization).pending_since(rows, account)?.is_some() {
            return Ok(true);
        }
    }
    Ok(false)
}

/// Whether the resource is the organization or below it.
pub(crate) fn is_within(
    rows: &dyn Read,
    account: AccountId,
    on: &Target,
    organization: GroupId,
) -> Result<bool, Rejection> {
    let top = target(organization);
    Ok(*on == top || (on.is_single() && resource::has_ancestor(rows, account, on, &top)?))
}

/// Deletes what organizations know of a deleted user, who has left them all. SCIM's leavers stay, because a restore may bring the
/// user back.
pub(crate) fn forget_user(context: &mut Context<'_>, user: UserId) -> Result<(), Rejection> {
    let account = context.account;

    for (organization, leaver) in list_left(context.rows, account, user)? {
        scim::forget_user(context, organization, user)?;
        tables::ORGANIZATION_USER.set(context.rows, account, &member_key(organization, user), None)?;
        if !leaver.is_by_scim {
            tables::ORGANIZATION_LEAVER.delete(context.rows, account, &key_of_user(user, organization));
        }
    }
    for (key, _) in tables::FOUNDED.scan(context.rows, account, user.uuid().as_bytes(), None, usize::MAX)? {
        tables::FOUNDED.delete(context.rows, account, &key);
    }
    Ok(())
}

fn remove_binding(context: &mut Context<'_>, key: &BindingKey) -> Result<(), Rejection> {
    binding::remove(context, key);
    grantor::forget(context, &Edge::Binding(key))
}
