//! The members of organizations, with their roles.

use std::collections::BTreeSet;

use serde::{Deserialize, Serialize};

use super::{check_limit, existing, groups, key_in, key_of_user, last_id, leaving, roles};
use crate::binding::{self, Filter, Grantee};
use crate::federation::identity;
use crate::rows::tables;
use crate::{
    AccountId, Context, GroupId, Noun, Principal, Read, Rejection, Reply, RoleName, Timestamp, UserId,
    directory, effective, group, membership, openid, purge, user,
};

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Member {
    pub user: UserId,
    pub since: Timestamp,
    pub is_administrator: bool,
    /// Those that were assigned to the user. [`roles_of`] adds those of groups.
    pub roles: BTreeSet<RoleName>,
}

/// What a member gets.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Grant {
    pub roles: Vec<RoleName>,
    pub is_administrator: bool,
}

impl Grant {
    /// Words for the target of an audit record.
    pub(super) fn describe(&self) -> Vec<String> {
        let roles = self.roles.iter().map(|role| format!("role/{role}"));
        roles.chain(self.is_administrator.then(|| "administrator".to_owned())).collect()
    }
}

pub fn is_member(rows: &dyn Read, account: AccountId, organization: GroupId, user: UserId) -> bool {
    group::is_member(rows, account, organization, &Principal::User(user))
        && super::exists(rows, account, organization)
}

/// Whether the user is a member, or has left the organization.
pub fn is_or_was_member(
    rows: &dyn Read,
    account: AccountId,
    organization: GroupId,
    user: UserId,
) -> Result<bool, Rejection> {
    Ok(is_member(rows, account, organization, user)
        || leaving::find(rows, account, organization, user)?.is_some())
}

pub fn is_administrator(rows: &dyn Read, account: AccountId, organization: GroupId, user: UserId) -> bool {
    tables::ORGANIZATION_ADMIN.has(rows, account, &member_key(organization, user))
        && is_member(rows, account, organization, user)
}

pub fn find(
    rows: &dyn Read,
    account: AccountId,
    organization: GroupId,
    user: UserId,
    now: Timestamp,
) -> Result<Option<Member>, Rejection> {
    let member = Principal::User(user);
    let stored = tables::GROUP_MEMBER.get(rows, account, &group::member_key(organization, &member))?;
    let Some(row) = stored.filter(|_| super::exists(rows, account, organization)) else { return Ok(None) };

    Ok(Some(Member {
        user,
        since: row.value.since,
        is_administrator: is_administrator(rows, account, organization, user),
        roles: roles::bound_to(rows, account, (organization, Grantee::Principal(member)), now)?,
    }))
}

/// At most `limit` members that follow `after`, ordered by ID.
pub fn list(
    rows: &dyn Read,
    account: AccountId,
    organization: GroupId,
    after: Option<UserId>,
    limit: usize,
    now: Timestamp,
) -> Result<Vec<Member>, Rejection> {
    let ids = list_ids(rows, account, organization, after, limit)?;
    ids.into_iter().filter_map(|user| find(rows, account, organization, user, now).transpose()).collect()
}

/// The users in an organization or in one of its groups.
pub fn list_ids(
    rows: &dyn Read,
    account: AccountId,
    group: GroupId,
    after: Option<UserId>,
    limit: usize,
) -> Result<Vec<UserId>, Rejection> {
    let after = after.map(Principal::User);
    let members = group::members_of(rows, account, group, after.as_ref(), limit)?;
    Ok(members.iter().filter_map(user_in).collect())
}

/// The number of members, counted up to `limit`.
pub fn count(rows: &dyn Read, account: AccountId, organization: GroupId, limit: usize) -> usize {
    tables::GROUP_MEMBER.count(rows, account, organization.uuid().as_bytes(), limit)
}

/// The organizations of a user, ordered by name.
pub fn organizations_of(
    rows: &dyn Read,
    account: AccountId,
    user: UserId,
) -> Result<Vec<super::Organization>, Rejection> {
    let mut found = Vec::new();
    if super::has_any(rows, account) {
        for id in group::stored_groups_of(rows, account, &Principal::User(user))? {
            found.extend(super::find(rows, account, id)?.map(|row| row.value));
        }
    }
    found.sort_by_cached_key(|one| (one.name.folded(), one.id));
    Ok(found)
}

/// All roles of a member in the organization: her own, and those of its groups. These are the `org_roles` of tokens.
pub fn roles_of(
    rows: &dyn Read,
    account: AccountId,
    organization: GroupId,
    user: UserId,
    now: Timestamp,
) -> Result<BTreeSet<RoleName>, Rejection> {
    if !is_member(rows, account, organization, user) {
        return Ok(BTreeSet::new());
    }

    let groups = groups::of_member(rows, account, organization, user)?.into_iter().chain([organization]);
    let mut all = BTreeSet::new();
    for grantee in groups.map(Grantee::Group).chain([Grantee::Principal(Principal::User(user))]) {
        all.extend(roles::bound_to(rows, account, (organization, grantee), now)?);
    }
    Ok(all)
}

/// Whether a provider or SCIM client of the organization has created the user.
pub fn was_created_by(rows: &dyn Read, account: AccountId, organization: GroupId, user: UserId) -> bool {
    tables::ORGANIZATION_USER.has(rows, account, &member_key(organization, user))
}

/// Whether the user has anything that is not this organization's. Then the organization must change neither her profile nor her
/// credentials, because others rely on them.
pub fn has_anything_outside(
    rows: &dyn Read,
    account: AccountId,
    organization: GroupId,
    id: UserId,
) -> Result<bool, Rejection> {
    const MAX_READ: usize = 100;
    let principal = Principal::User(id);

    for group in group::stored_groups_of(rows, account, &principal)? {
        if groups::owner_of(rows, account, group)? != Some(organization) {
            return Ok(true);
        }
    }

    let filter = Filter::of_grantee(Grantee::Principal(principal));
    let bindings = binding::bound(rows, account, &filter, None, MAX_READ)?;
    for binding in &bindings {
        if !leaving::is_within(rows, account, &binding.key.on, organization)? {
            return Ok(true);
        }
    }

    let identities = identity::of_user(rows, account, id)?;
    Ok(bindings.len() == MAX_READ
        || identities.iter().any(|(_, provider)| provider.id.organization() != Some(organization))
        || user::existing(rows, account, id)?.is_root
        || !membership::first_roles_of(rows, account, &principal, 1)?.is_empty()
        || effective::is_privileged(rows, account, id)?
        || directory::of_user(rows, account, id)?.is_some()
        || !openid::options::clients_naming_user(rows, account, id)?.is_empty())
}

/// Adds the user if necessary, and replaces what she has.
pub(super) fn set(
    context: &mut Context<'_>,
    organization: GroupId,
    user: UserId,
    grant: &Grant,
) -> Result<Reply, Rejection> {
    let is_new = join(context, organization, user)?;
    let has_new_roles =
        roles::replace(context, (organization, Grantee::Principal(Principal::User(user))), &grant.roles)?;

    let was_administrator = is_administrator(context.rows, context.account, organization, user);
    if was_administrator && !grant.is_administrator {
        check_not_last(context, organization, user)?;
        leaving::demote(context, organization, user)?;
    } else if grant.is_administrator && !was_administrator {
        tables::ORGANIZATION_ADMIN.put(
            context.rows,
            context.account,
            &member_key(organization, user),
            &(),
        )?;
    }

    let is_changed = has_new_roles || was_administrator != grant.is_administrator;
    Ok(if is_new { Reply::Done } else { Reply::Changed(is_changed) })
}

/// Adds the user if necessary, and adds the grant to what she has. Roles that are no longer on offer are skipped.
pub(crate) fn admit(
    context: &mut Context<'_>,
    organization: GroupId,
    user: UserId,
    grant: &Grant,
) -> Result<(), Rejection> {
    join(context, organization, user)?;

    let mut given = roles::offered_roles(context.rows, context.account)?;
    given.retain(|role| grant.roles.contains(role));
    roles::set_within(context, (organization, Grantee::Principal(Principal::User(user))), &given, &given)?;

    if grant.is_administrator {
        tables::ORGANIZATION_ADMIN.put(
            context.rows,
            context.account,
            &member_key(organization, user),
            &(),
        )?;
    }
    Ok(())
}

/// Returns whether the user is new. She is in none of its groups then.
pub(super) fn join(
    context: &mut Context<'_>,
    organization: GroupId,
    user: UserId,
) -> Result<bool, Rejection> {
    if is_member(context.rows, context.account, organization, user) {
        return Ok(false);
    }
    groups::remove_from_all(context, organization, user)?;
    rejoin(context, organization, user)?;
    Ok(true)
}

/// Adds a user who is no member. The groups in which SCIM has left her count again.
pub(super) fn rejoin(context: &mut Context<'_>, id: GroupId, user: UserId) -> Result<(), Rejection> {
    let (rows, account) = (&*context.rows, context.account);
    let organization = existing(rows, account, id)?;
    user::existing(rows, account, user)?;
    if let Some(most) = organization.max_members.map(|most| most as usize) {
        check_limit("members of this organization", count(rows, account, id, most) + 1, most)?;
    }

    tables::ORGANIZATION_LEAVER.set(context.rows, account, &key_of_user(user, id), None)?;
    group::insert_member(context, id, &Principal::User(user))
}

pub(super) fn remove(
    context: &mut Context<'_>,
    organization: GroupId,
    user: UserId,
) -> Result<Reply, Rejection> {
    if !is_member(context.rows, context.account, organization, user) {
        return Err(Rejection::NotFound(Noun::Member));
    }
    if is_administrator(context.rows, context.account, organization, user) {
        check_not_last(context, organization, user)?;
    }

    group::remove(context, organization, &Principal::User(user))?;
    Ok(Reply::Done)
}

/// Call this for a user whom a provider or SCIM client of the organization creates. Leavers count towards its limit, or it could
/// create any number of users.
pub(crate) fn record_created(context: &mut Context<'_>, id: GroupId, user: UserId) -> Result<(), Rejection> {
    let (rows, account) = (&*context.rows, context.account);
    if let Some(most) = existing(rows, account, id)?.max_members.map(|most| most as usize) {
        let created = tables::ORGANIZATION_USER.count(rows, account, id.uuid().as_bytes(), most);
        check_limit("users that this organization creates", created + 1, most)?;
    }
    tables::ORGANIZATION_USER.put(context.rows, account, &member_key(id, user), &())
}

/// Deletes a page of those marks for a deleted organization. Returns whether there may be more.
pub(super) fn purge_created(context: &mut Context<'_>, organization: GroupId) -> Result<bool, Rejection> {
    let (account, limit) = (context.account, purge::page_size());
    let page =
        tables::ORGANIZATION_USER.scan(context.rows, account, organization.uuid().as_bytes(), None, limit)?;
    for (key, _) in &page {
        tables::ORGANIZATION_USER.delete(context.rows, account, key);
    }
    Ok(page.len() == limit)
}

/// A disabled administrator cannot take over.
fn check_not_last(context: &Context<'_>, organization: GroupId, leaving: UserId) -> Result<(), Rejection> {
    const MAX_READ: usize = 100;
    let (rows, account) = (&*context.rows, context.account);

    let prefix = organization.uuid().as_bytes();
    for (key, _) in tables::ORGANIZATION_ADMIN.scan(rows, account, prefix, None, MAX_READ)? {
        let other = UserId::new(last_id(&key)?);
        if other != leaving && user::find(rows, account, other)?.is_some_and(|row| row.value.is_active()) {
            return Ok(());
        }
    }
    Err(Rejection::OrganizationLockOut(
        "it would have no administrator; appoint another one first".to_owned(),
    ))
}

pub(super) fn member_key(organization: GroupId, user: UserId) -> Vec<u8> {
    key_in(organization, user.uuid().as_bytes())
}

const fn user_in(principal: &Principal) -> Option<UserId> {
    if let Principal::User(user) = principal { Some(*user) } else { None }
}
