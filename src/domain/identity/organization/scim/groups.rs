//! An organization's SCIM clients create, change and delete its groups.

use std::collections::BTreeSet;

use super::super::check_limit;
use super::super::groups::{self, OrganizationGroup};
use super::{Directory, check_revision, record, users};
use crate::directory::groups::GroupView;
use crate::directory::{GroupChanges, MAX_MEMBER_CHANGES};
use crate::group::{self, Group};
use crate::{AccountId, Context, GroupId, Noun, Principal, Read, Rejection, Reply, Resource, Stored};

/// The group as the organization's SCIM clients see it.
pub fn find(
    rows: &dyn Read,
    account: AccountId,
    organization: GroupId,
    id: GroupId,
) -> Result<Option<GroupView>, Rejection> {
    Ok(groups::find(rows, account, organization, id)?.map(view))
}

/// Ordered by ID.
pub fn list(rows: &dyn Read, account: AccountId, organization: GroupId) -> Result<Vec<GroupView>, Rejection> {
    Ok(groups::list(rows, account, organization)?.into_iter().map(view).collect())
}

pub(super) fn create(
    context: &mut Context<'_>,
    directory: &Directory,
    id: GroupId,
    changes: &GroupChanges,
) -> Result<Reply, Rejection> {
    let name = changes.name.clone().ok_or_else(|| Rejection::invalid("displayName", "is required"))?;
    groups::check_new_id(context.rows, context.account, id)?;

    let external_id = changes.external_id.clone().flatten();
    let new = OrganizationGroup { id, name, external_id, created_at: context.at, updated_at: context.at };
    groups::save(context, directory.organization, &new)?;
    record(context, directory, "organization.create-group", &Resource::Group(id).to_string())?;

    change_members(context, directory, id, changes)?;
    Ok(Reply::Done)
}

pub(super) fn update(
    context: &mut Context<'_>,
    directory: &Directory,
    (id, expected): (GroupId, Option<u64>),
    changes: &GroupChanges,
) -> Result<Reply, Rejection> {
    let before = existing(context, directory, id, expected)?;
    let mut after = before.clone();
    after.name = changes.name.clone().unwrap_or(after.name);
    after.external_id = changes.external_id.clone().unwrap_or(after.external_id);

    let is_edited = after != before;
    if is_edited {
        record(context, directory, "organization.update-group", &Resource::Group(id).to_string())?;
    }
    let is_changed = change_members(context, directory, id, changes)? || is_edited;
    if is_changed {
        groups::save(
            context,
            directory.organization,
            &OrganizationGroup { updated_at: context.at, ..after },
        )?;
    }
    Ok(Reply::Changed(is_changed))
}

pub(super) fn delete(
    context: &mut Context<'_>,
    directory: &Directory,
    (id, expected): (GroupId, Option<u64>),
) -> Result<Reply, Rejection> {
    existing(context, directory, id, expected)?;

    record(context, directory, "organization.delete-group", &Resource::Group(id).to_string())?;
    groups::delete(context, directory.organization, id)?;
    Ok(Reply::Done)
}

/// Skips the IDs that the client cannot see, as directories also send nested groups. Returns whether anything changed.
fn change_members(
    context: &mut Context<'_>,
    directory: &Directory,
    id: GroupId,
    changes: &GroupChanges,
) -> Result<bool, Rejection> {
    let account = context.account;
    check_limit("members at once", changes.add.len() + changes.remove.len(), MAX_MEMBER_CHANGES)?;
    let wanted: BTreeSet<_> = changes.add.iter().copied().map(Principal::User).collect();

    let is_emptied = changes.clear && group::would_lose_many(context.rows, account, id, wanted.len())?;
    if is_emptied {
        group::remove_all_but(context, id, wanted.iter().copied())?;
        record(context, directory, "organization.update-group", &Resource::Group(id).to_string())?;
    }
    let mut leaving = if changes.clear {
        group::members_of(context.rows, account, id, None, usize::MAX)?
    } else {
        changes.remove.iter().copied().map(Principal::User).collect()
    };
    leaving.retain(|member| !wanted.contains(member) && group::is_member(context.rows, account, id, member));

    let mut is_changed = is_emptied || !leaving.is_empty();
    for member in &leaving {
        group::unlink_member(context, id, member)?;
        let objects = format!("{} {member}", Resource::Group(id));
        record(context, directory, "organization.remove-group-member", &objects)?;
    }
    for user in changes.joining(context.rows, account, id) {
        if users::find(context.rows, account, directory.organization, user)?.is_some() {
            group::insert_member(context, id, &Principal::User(user))?;
            let objects = format!("{} {}", Resource::Group(id), Principal::User(user));
            record(context, directory, "organization.add-group-member", &objects)?;
            is_changed = true;
        }
    }
    Ok(is_changed)
}

fn existing(
    context: &Context<'_>,
    directory: &Directory,
    id: GroupId,
    expected: Option<u64>,
) -> Result<OrganizationGroup, Rejection> {
    let found = groups::find(context.rows, context.account, directory.organization, id)?;
    let row = found.ok_or(Rejection::NotFound(Noun::Group))?;
    check_revision(Resource::Group(id).to_string(), expected, row.revision)?;
    Ok(row.value)
}

fn view(row: Stored<OrganizationGroup>) -> GroupView {
    let OrganizationGroup { id, name, external_id, created_at, updated_at } = row.value;
    let group = Group { id, name, description: None, created_at, updated_at };
    GroupView { group, revision: row.revision, external_id, managed_by: None }
}
