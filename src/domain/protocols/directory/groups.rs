//! Groups as a directory sees them, and which directory manages each.

use serde::{Deserialize, Serialize};

use super::{ExternalName, exists, index};
use crate::group::{self, Group};
use crate::rows::tables;
use crate::{AccountId, Context, GroupId, Read, Rejection, ServiceId, Stored, end_date};

/// The row beside a group that a directory manages.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct ManagedGroup {
    pub(crate) directory: ServiceId,
    pub(crate) external_id: Option<ExternalName>,
}

/// A group as one directory sees it, without its members.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct GroupView {
    pub group: Group,
    /// The revision of [`Resource::Group`](crate::Resource). Every change by a directory moves it, also one of the members.
    pub revision: u64,
    /// Only the managing directory sees it.
    pub external_id: Option<ExternalName>,
    pub managed_by: Option<ServiceId>,
}

/// The group with this ID.
pub fn find(
    rows: &dyn Read,
    account: AccountId,
    directory: ServiceId,
    id: GroupId,
) -> Result<Option<GroupView>, Rejection> {
    group::find(rows, account, id)?.map(|row| view(rows, account, directory, row)).transpose()
}

/// The same, for a row that has been read.
pub fn view(
    rows: &dyn Read,
    account: AccountId,
    directory: ServiceId,
    row: Stored<Group>,
) -> Result<GroupView, Rejection> {
    let managed = managed(rows, account, row.value.id)?;
    Ok(GroupView {
        group: row.value,
        revision: row.revision,
        managed_by: managed.as_ref().map(|row| row.directory),
        external_id: managed.filter(|row| row.directory == directory).and_then(|row| row.external_id),
    })
}

/// The groups to which the directory has given this `externalId`, ordered by ID.
pub fn with_external_id(
    rows: &dyn Read,
    account: AccountId,
    directory: ServiceId,
    external_id: &str,
) -> Result<Vec<GroupId>, Rejection> {
    let found = index::find(rows, account, (directory, index::GROUP), external_id)?;
    Ok(found.into_iter().map(GroupId::new).collect())
}

/// The number of groups that the directory manages, counted up to `most`.
pub fn count(rows: &dyn Read, account: AccountId, directory: ServiceId, most: usize) -> usize {
    index::count(rows, account, directory, index::GROUP, most)
}

/// The ID of the directory that manages the group.
pub fn manager_of(rows: &dyn Read, account: AccountId, id: GroupId) -> Result<Option<ServiceId>, Rejection> {
    Ok(managed(rows, account, id)?.map(|row| row.directory))
}

pub(super) fn managed(
    rows: &dyn Read,
    account: AccountId,
    id: GroupId,
) -> Result<Option<ManagedGroup>, Rejection> {
    let row = tables::MANAGED_GROUP.get(rows, account, id.uuid().as_bytes())?;
    Ok(row.map(|row| row.value).filter(|row| exists(rows, account, row.directory)))
}

/// Replaces the row of a group and its index entry.
pub(crate) fn set_managed(
    context: &mut Context<'_>,
    id: GroupId,
    new: Option<&ManagedGroup>,
) -> Result<(), Rejection> {
    if new.is_some() && managed(context.rows, context.account, id)?.is_none() {
        end_date::guard::check_takeover(context, id)?;
    }

    let (rows, account, key) = (&mut *context.rows, context.account, id.uuid().as_bytes());
    let before = tables::MANAGED_GROUP.get(rows, account, key)?.map(|row| row.value);
    if before.as_ref() == new {
        return Ok(());
    }
    let entry =
        |row: &ManagedGroup| index::key(row.directory, index::GROUP, row.external_id.as_ref(), id.uuid());
    if let Some(before) = &before {
        tables::DIRECTORY_INDEX.delete(rows, account, &entry(before));
    }
    if let Some(new) = new {
        tables::DIRECTORY_INDEX.put(rows, account, &entry(new), &())?;
    }
    tables::MANAGED_GROUP.set(rows, account, key, new)?;

    let unlinked = before.filter(|before| new.is_none_or(|new| entry(new) != entry(before)));
    unlinked
        .map_or(Ok(()), |row| super::ldap::replica::forget(context, row.directory, row.external_id.as_ref()))
}
