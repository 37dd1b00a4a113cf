//! The groups inside an organization. Its SCIM clients set their members, and its administrators their roles.

use std::collections::BTreeSet;

use serde::{Deserialize, Serialize};

use super::{check_limit, key_in, roles};
use crate::binding::{self, Grantee};
use crate::directory::ExternalName;
use crate::effective::grantor::{self, Edge};
use crate::group::{self, Group};
use crate::rows::tables;
use crate::rows::void::Range;
use crate::{
    AccountId, Context, GroupId, Label, Noun, Principal, Read, Rejection, Reply, RoleName, Stored, Timestamp,
    UserId, purge,
};

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct OrganizationGroup {
    pub id: GroupId,
    /// Unique in the organization, without regard to case.
    pub name: Label,
    pub external_id: Option<ExternalName>,
    pub created_at: Timestamp,
    pub updated_at: Timestamp,
}

pub const MAX_GROUPS: usize = 200;

pub fn find(
    rows: &dyn Read,
    account: AccountId,
    organization: GroupId,
    id: GroupId,
) -> Result<Option<Stored<OrganizationGroup>>, Rejection> {
    tables::ORGANIZATION_GROUP.get(rows, account, &key_in(organization, id.uuid().as_bytes()))
}

/// Ordered by ID.
pub fn list(
    rows: &dyn Read,
    account: AccountId,
    organization: GroupId,
) -> Result<Vec<Stored<OrganizationGroup>>, Rejection> {
    let prefix = organization.uuid().as_bytes();
    let page = tables::ORGANIZATION_GROUP.scan(rows, account, prefix, None, usize::MAX)?;
    Ok(page.into_iter().map(|(_, row)| row).collect())
}

/// The roles that the group gives in its organization.
pub fn roles_of(
    rows: &dyn Read,
    account: AccountId,
    organization: GroupId,
    id: GroupId,
    now: Timestamp,
) -> Result<BTreeSet<RoleName>, Rejection> {
    roles::bound_to(rows, account, (organization, Grantee::Group(id)), now)
}

/// The organization that is this group or has it, even if it was deleted; `None` for a group of the account.
pub fn owner_of(rows: &dyn Read, account: AccountId, id: GroupId) -> Result<Option<GroupId>, Rejection> {
    Ok(tables::GROUP_OWNER.get(rows, account, id.uuid().as_bytes())?.map(|row| row.value))
}

/// The groups of the organization that list the user.
pub fn of_member(
    rows: &dyn Read,
    account: AccountId,
    organization: GroupId,
    user: UserId,
) -> Result<Vec<GroupId>, Rejection> {
    let mut found = Vec::new();
    for id in group::stored_groups_of(rows, account, &Principal::User(user))? {
        if id != organization && owner_of(rows, account, id)? == Some(organization) {
            found.push(id);
        }
    }
    Ok(found)
}

/// An organization or one of its groups, for code that shows the name of any group.
pub(crate) fn find_as_group(
    rows: &dyn Read,
    account: AccountId,
    id: GroupId,
) -> Result<Option<Stored<Group>>, Rejection> {
    let Some(owner) = owner_of(rows, account, id)? else { return Ok(None) };
    let Some(organization) = super::find(rows, account, owner)? else { return Ok(None) };

    let (revision, name, created_at, updated_at) = if owner == id {
        let Stored { revision, value } = organization;
        (revision, value.name, value.created_at, value.updated_at)
    } else {
        let Some(Stored { revision, value }) = find(rows, account, owner, id)? else { return Ok(None) };
        (revision, value.name, value.created_at, value.updated_at)
    };
    Ok(Some(Stored { revision, value: Group { id, name, description: None, created_at, updated_at } }))
}

/// Whether the account has ever had an organization. Otherwise no stored group needs a look.
pub(crate) fn are_used(rows: &dyn Read, account: AccountId) -> bool {
    tables::GROUP_OWNER.count(rows, account, &[], 1) > 0
}

/// Removes the groups of organizations from those of a principal, ordered by ID. With `keeps_valid`, those stay whose organization
/// exists and has the principal as a member.
pub(crate) fn filter(
    rows: &dyn Read,
    account: AccountId,
    stored: Vec<GroupId>,
    keeps_valid: bool,
) -> Result<Vec<GroupId>, Rejection> {
    if stored.is_empty() || !are_used(rows, account) {
        return Ok(stored);
    }

    let is_valid = |owner| stored.binary_search(&owner).is_ok() && super::exists(rows, account, owner);
    let mut kept = Vec::new();
    for id in &stored {
        if owner_of(rows, account, *id)?.is_none_or(|owner| keeps_valid && is_valid(owner)) {
            kept.push(*id);
        }
    }
    Ok(kept)
}

pub(super) fn check_new_id(rows: &dyn Read, account: AccountId, id: GroupId) -> Result<(), Rejection> {
    let is_taken = group::find(rows, account, id)?.is_some() || owner_of(rows, account, id)?.is_some();
    if is_taken { Err(Rejection::IdTaken) } else { Ok(()) }
}

pub(super) fn existing(
    context: &Context<'_>,
    organization: GroupId,
    id: GroupId,
) -> Result<OrganizationGroup, Rejection> {
    let found = find(context.rows, context.account, organization, id)?;
    found.map(|row| row.value).ok_or(Rejection::NotFound(Noun::Group))
}

/// Stores a new or changed group.
pub(super) fn save(
    context: &mut Context<'_>,
    organization: GroupId,
    group: &OrganizationGroup,
) -> Result<(), Rejection> {
    let account = context.account;
    let mut others = list(context.rows, account, organization)?;
    others.retain(|other| other.value.id != group.id);

    check_limit("groups of an organization", others.len() + 1, MAX_GROUPS)?;
    if others.iter().any(|other| other.value.name.folded() == group.name.folded()) {
        return Err(Rejection::NameTaken);
    }

    let id = group.id.uuid().as_bytes();
    if !tables::GROUP_OWNER.has(context.rows, account, id) {
        tables::GROUP_OWNER.put(context.rows, account, id, &organization)?;
    }
    tables::ORGANIZATION_GROUP.put(context.rows, account, &key_in(organization, id), group)
}

pub(super) fn set_roles(
    context: &mut Context<'_>,
    organization: GroupId,
    id: GroupId,
    wanted: &[RoleName],
) -> Result<Reply, Rejection> {
    existing(context, organization, id)?;
    roles::replace(context, (organization, Grantee::Group(id)), wanted).map(Reply::Changed)
}

pub(super) fn delete(context: &mut Context<'_>, organization: GroupId, id: GroupId) -> Result<(), Rejection> {
    binding::forget_grantee(context, Grantee::Group(id))?;
    purge::hide_if_large(context, &Range::GroupMembers(id))?;
    for member in group::members_of(context.rows, context.account, id, None, usize::MAX)? {
        remove_member(context, id, member)?;
    }

    let key = id.uuid().as_bytes();
    tables::ORGANIZATION_GROUP.delete(context.rows, context.account, &key_in(organization, key));
    tables::GROUP_OWNER.delete(context.rows, context.account, key);
    Ok(())
}

/// Deletes one group of a deleted organization. Returns whether it had any.
pub(super) fn purge_next(context: &mut Context<'_>, organization: GroupId) -> Result<bool, Rejection> {
    let prefix = organization.uuid().as_bytes();
    let first = tables::ORGANIZATION_GROUP.scan(context.rows, context.account, prefix, None, 1)?.pop();
    first.map_or(Ok(false), |(_, row)| delete(context, organization, row.value.id).map(|()| true))
}

pub(super) fn remove_from_all(
    context: &mut Context<'_>,
    organization: GroupId,
    user: UserId,
) -> Result<(), Rejection> {
    let groups = of_member(context.rows, context.account, organization, user)?;
    groups.into_iter().try_for_each(|id| remove_member(context, id, Principal::User(user)))
}

/// A purge calls this too, and runs no guard that would forget the grantor.
fn remove_member(context: &mut Context<'_>, id: GroupId, member: Principal) -> Result<(), Rejection> {
    group::unlink_member(context, id, &member)?;
    grantor::forget(context, &Edge::Member(id, member))
}
