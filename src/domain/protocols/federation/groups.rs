//! Group mapping: each sign-in sets the user's memberships in the mapped groups, and in no others.
//!
//! # Why a membership remembers its identity
//! Only a sign-in with that identity would remove it again. So it ends with the identity, unless the whole provider is deleted: a
//! company that moves to another provider keeps its groups.

use std::collections::BTreeMap;
use std::collections::BTreeSet;

use super::assertion::Assertion;
use super::identity;
use super::provider::{self, Provider};
use crate::access_request::eligibility::GuardWalk;
use crate::binding::Grantee;
use crate::credential::origin;
use crate::effective::{self, Grantor, Source};
use crate::group::{self, GroupCommand, nested};
use crate::openid::revocation::ListedReview;
use crate::organization::sso;
use crate::rows::tables;
use crate::rule::Rule;
use crate::user::User;
use crate::{
    AccountId, Action, Context, GroupId, Principal, Read, Rejection, Reply, Resource, UserId, audit,
    directory, factor, sign_in,
};
use crate::{IdentityId, ProviderUid, guard, level, user};

/// Whether a provider sets the members of one of these groups, or of a group inside one.
pub fn is_any_mapped(rows: &dyn Read, account: AccountId, groups: &[GroupId]) -> Result<bool, Rejection> {
    let mappings = provider::list(rows, account)?.into_iter().filter_map(|row| row.value.groups);
    let mapped = mappings.flat_map(|mapping| mapping.map.into_values()).collect();
    let above = nested::above_any(rows, account, mapped)?;
    Ok(groups.iter().any(|group| above.contains(*group)))
}

/// Sets the memberships, and ends the sessions that lose access by that.
pub(super) fn synchronize(
    context: &mut Context<'_>,
    user: UserId,
    provider: &Provider,
    assertion: &Assertion,
) -> Result<(), Rejection> {
    if let Some(organization) = provider.id.organization() {
        let by = Grantor::of(Source::Provider(provider.id.clone()));
        let admit =
            |context: &mut Context<'_>| sso::admit(context, (organization, provider), user, assertion);
        return guard::attribute(context, &by, admit);
    }

    let member = Principal::User(user);
    let mut commands = Vec::new();
    for (group, is_wanted) in wanted(context, provider, assertion)? {
        match (group::is_member(context.rows, context.account, group, &member), is_wanted) {
            (false, true) => commands.push(GroupCommand::AddMember { group, member }),
            (true, false) => commands.push(GroupCommand::RemoveMember { group, member }),
            // A member from before the mapping, or from an earlier release.
            (true, true) if find_origin(context.rows, context.account, user, group)?.is_none() => {
                record_origin(context, user, group, provider, assertion)?;
            }
            (true, true) | (false, false) => {}
        }
    }
    if commands.is_empty() {
        return Ok(());
    }

    // One review for all changes: a user who moves between two admitted groups keeps the sessions.
    let whole = Action::Transaction(commands.iter().cloned().map(Action::Group).collect());
    let review = ListedReview::begin(context, &whole)?;
    let by = Grantor::of(Source::Provider(provider.id.clone()));
    // The guards run now, because the rest of the sign-in depends on the credentials that they leave.
    guard::run(context, &by, |context| {
        for command in &commands {
            let reply = command.apply(context)?;
            let (name, target) = command.audit(&reply);
            audit::append_beside(
                context,
                name,
                target,
                &Resource::Provider(provider.id.clone()).to_string(),
            )?;

            if let GroupCommand::AddMember { group, .. } = command {
                record_origin(context, user, *group, provider, assertion)?;
            }
        }
        Ok(())
    })?;
    review.finish(context, &Reply::Done)
}

fn record_origin(
    context: &mut Context<'_>,
    id: UserId,
    group: GroupId,
    provider: &Provider,
    assertion: &Assertion,
) -> Result<(), Rejection> {
    if context.level < level::GUARDS {
        return Ok(());
    }

    let identity = identity::id_of(provider.uid, &assertion.subject);
    let user = user::existing(context.rows, context.account, id)?;
    if assertion.verifies_address_of(provider, &user) {
        origin::note_verified(context, id, identity)?;
    }

    tables::MAPPED_MEMBER.put(context.rows, context.account, &origin_key(id, group), &identity)
}

/// Call this when a user leaves a group.
pub(crate) fn forget_origin(context: &mut Context<'_>, user: UserId, group: GroupId) {
    let key = origin_key(user, group);
    if tables::MAPPED_MEMBER.has(context.rows, context.account, &key) {
        tables::MAPPED_MEMBER.delete(context.rows, context.account, &key);
    }
}

/// Removes the user from the groups that a removed identity has given.
pub(super) fn end_memberships(
    context: &mut Context<'_>,
    user: UserId,
    provider: ProviderUid,
    identity: IdentityId,
) -> Result<(), Rejection> {
    let has_provider = provider::state(context.rows, context.account, provider)?.is_some();
    for (group, _) in
        mapped_memberships(context.rows, context.account, user)?.into_iter().filter(|(_, by)| *by == identity)
    {
        // A directory may have taken the group over since.
        if has_provider && directory::groups::manager_of(context.rows, context.account, group)?.is_none() {
            group::remove(context, group, &Principal::User(user))?;
        } else {
            forget_origin(context, user, group);
        }
    }
    Ok(())
}

/// The identity that has given the user this group.
pub(crate) fn find_origin(
    rows: &dyn Read,
    account: AccountId,
    user: UserId,
    group: GroupId,
) -> Result<Option<IdentityId>, Rejection> {
    Ok(tables::MAPPED_MEMBER.get(rows, account, &origin_key(user, group))?.map(|row| row.value))
}

/// The memberships in the groups that a provider maps, counted up to `limit`. They stay if the provider is deleted.
pub fn count_mapped_members(rows: &dyn Read, account: AccountId, provider: &Provider, limit: usize) -> usize {
    let groups: BTreeSet<&GroupId> =
        provider.groups.iter().flat_map(|mapping| mapping.map.values()).collect();
    groups
        .into_iter()
        .fold(0, |count, group| {
            count + tables::GROUP_MEMBER.count(rows, account, group.uuid().as_bytes(), limit)
        })
        .min(limit)
}

fn mapped_memberships(
    rows: &dyn Read,
    account: AccountId,
    user: UserId,
) -> Result<Vec<(GroupId, IdentityId)>, Rejection> {
    let found = tables::MAPPED_MEMBER.scan(rows, account, user.uuid().as_bytes(), None, usize::MAX)?;
    let group = |key: &[u8]| key.last_chunk().map(|id| GroupId::new(uuid::Uuid::from_bytes(*id)));
    found.iter().map(|(key, row)| Ok((group(key).ok_or(Rejection::Damaged)?, row.value))).collect()
}

fn origin_key(user: UserId, group: GroupId) -> Vec<u8> {
    [*user.uuid().as_bytes(), *group.uuid().as_bytes()].concat()
}

/// Whether the groups that the user is about to join make MFA required now.
pub(super) fn would_require_mfa(
    context: &Context<'_>,
    user: &User,
    provider: &Provider,
    assertion: &Assertion,
) -> Result<bool, Rejection> {
    let (rows, account) = (&*context.rows, context.account);
    let Some(demand) = sign_in::of(rows, account)?.demand else { return Ok(false) };
    let is_in_grace = context.at < demand.end_of_grace(rows, account, user)?;
    if is_in_grace && !factor::has_any(rows, account, user.id)? {
        return Ok(false);
    }

    let scope = sign_in::mfa_role_scope(rows, account)?;
    let mut joined = wanted(context, provider, assertion)?;
    joined.retain(|_, is_wanted| *is_wanted);

    let above = GuardWalk::new(rows, account).above_any(joined.into_keys().collect())?;
    let grantees = above.ids().map(Grantee::Group);
    Ok(effective::any_bound_to(rows, account, grantees, &demand.roles, scope)?.is_some())
}

/// The mapped groups that exist and that no directory manages, and whether the user belongs in each. Several values
/// may map to one group.
fn wanted(
    context: &Context<'_>,
    provider: &Provider,
    assertion: &Assertion,
) -> Result<BTreeMap<GroupId, bool>, Rejection> {
    let mut wanted = BTreeMap::<GroupId, bool>::new();
    for (value, id) in provider.groups.iter().flat_map(|mapping| &mapping.map) {
        let (rows, account) = (&*context.rows, context.account);
        if group::find(rows, account, *id)?.is_some()
            && directory::groups::manager_of(rows, account, *id)?.is_none()
        {
            *wanted.entry(*id).or_default() |= assertion.groups.contains(value);
        }
    }
    Ok(wanted)
}
