//! Users as a directory sees them, and which directory manages each.

use serde::{Deserialize, Serialize};

use super::{ExternalName, exists, index, ldap, leavers};
use crate::rows::tables;
use crate::user::attributes::{self, Attributes};
use crate::user::{self, User, UserStatus};
use crate::{AccountId, Context, Noun, Read, Rejection, ServiceId, Stored, UserId};

/// The row beside a user that a directory manages.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct ManagedUser {
    pub(crate) directory: ServiceId,
    pub(crate) user_name: ExternalName,
    pub(crate) external_id: Option<ExternalName>,
}

/// A user as one directory sees it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct UserView {
    pub user: User,
    /// The revision of [`Resource::DirectoryUser`](crate::Resource).
    pub revision: u64,
    /// As the managing directory sent it. For an unmanaged user: the email address, or else the name.
    pub user_name: String,
    /// Only the managing directory sees it.
    pub external_id: Option<ExternalName>,
    pub attributes: Attributes,
    pub managed_by: Option<ServiceId>,
}

/// The user with this ID. A directory sees neither the root user nor deleted users.
pub fn find(
    rows: &dyn Read,
    account: AccountId,
    directory: ServiceId,
    id: UserId,
) -> Result<Option<UserView>, Rejection> {
    user::find(rows, account, id)?.map_or(Ok(None), |row| view(rows, account, directory, row))
}

/// The same, for a row that has been read.
pub fn view(
    rows: &dyn Read,
    account: AccountId,
    directory: ServiceId,
    row: Stored<User>,
) -> Result<Option<UserView>, Rejection> {
    let user = row.value;
    if !is_visible(&user) {
        return Ok(None);
    }
    let managed = managed(rows, account, user.id)?;
    Ok(Some(UserView {
        revision: revision(rows, account, user.id).unwrap_or(row.revision),
        user_name: managed.as_ref().map_or_else(|| default_name(&user), |row| row.user_name.to_string()),
        attributes: attributes::of(rows, account, user.id)?,
        managed_by: managed.as_ref().map(|row| row.directory),
        external_id: managed.filter(|row| row.directory == directory).and_then(|row| row.external_id),
        user,
    }))
}

/// The user with this `userName`, without regard to case.
pub fn find_by_user_name(
    rows: &dyn Read,
    account: AccountId,
    name: &str,
) -> Result<Option<UserId>, Rejection> {
    let folded = name.to_lowercase();
    if let Some(row) = tables::MANAGED_USER_NAME.get(rows, account, folded.as_bytes())?
        && managed(rows, account, row.value)?.is_some()
    {
        return Ok(Some(row.value));
    }
    for id in user::with_login(rows, account, name)? {
        let user = user::existing(rows, account, id)?;
        // A user with an address is not known by its name. The address may have been found in another spelling.
        let is_only_name = user.email.as_ref().is_some_and(|email| email.folded() != folded)
            && user.name.as_ref().is_some_and(|own| own.folded() == folded);
        if is_visible(&user) && !is_only_name && managed(rows, account, id)?.is_none() {
            return Ok(Some(id));
        }
    }
    Ok(None)
}

/// The users to which the directory has given this `externalId`, ordered by ID.
pub fn with_external_id(
    rows: &dyn Read,
    account: AccountId,
    directory: ServiceId,
    external_id: &str,
) -> Result<Vec<UserId>, Rejection> {
    let found = index::find(rows, account, (directory, index::USER), external_id)?;
    Ok(found.into_iter().map(UserId::new).collect())
}

/// The number of users that the directory manages, counted up to `most`.
pub fn count(rows: &dyn Read, account: AccountId, directory: ServiceId, most: usize) -> usize {
    index::count(rows, account, directory, index::USER, most)
}

/// The ID of the directory that manages the user.
pub fn manager_of(rows: &dyn Read, account: AccountId, id: UserId) -> Result<Option<ServiceId>, Rejection> {
    Ok(managed(rows, account, id)?.map(|row| row.directory))
}

/// The directory that has disabled the user. Only that directory can enable the user again.
pub fn disabled_by(rows: &dyn Read, account: AccountId, id: UserId) -> Result<Option<ServiceId>, Rejection> {
    Ok(leavers::find(rows, account, id)?.map(|row| row.directory))
}

/// Whether a directory manages the user or has disabled it. Such a user does not wait for approval.
pub fn is_provisioned(rows: &dyn Read, account: AccountId, id: UserId) -> Result<bool, Rejection> {
    Ok(tables::LEAVER.has(rows, account, id.uuid().as_bytes()) || managed(rows, account, id)?.is_some())
}

/// The newest revision of the rows that a directory sees of a user.
pub(crate) fn revision(rows: &dyn Read, account: AccountId, id: UserId) -> Option<u64> {
    let key = id.uuid().as_bytes();
    tables::USER
        .revision(rows, account, key)
        .max(tables::USER_ATTRIBUTES.revision(rows, account, key))
        .max(tables::MANAGED_USER.revision(rows, account, key))
}

/// Deletes what directories know of a deleted user.
pub(crate) fn forget(context: &mut Context<'_>, id: UserId) -> Result<(), Rejection> {
    ldap::details::user_deleted(context, id)?;
    leavers::user_deleted(context, id)?;
    tables::LDAP_PASSWORD_VERSION.set(context.rows, context.account, id.uuid().as_bytes(), None)?;
    set_managed(context, id, None)
}

pub(super) fn managed(
    rows: &dyn Read,
    account: AccountId,
    id: UserId,
) -> Result<Option<ManagedUser>, Rejection> {
    let row = tables::MANAGED_USER.get(rows, account, id.uuid().as_bytes())?;
    Ok(row.map(|row| row.value).filter(|row| exists(rows, account, row.directory)))
}

/// The user, unless it is hidden from directories.
pub(super) fn visible(rows: &dyn Read, account: AccountId, id: UserId) -> Result<User, Rejection> {
    let found = user::find(rows, account, id)?.map(|row| row.value);
    found.filter(is_visible).ok_or(Rejection::NotFound(Noun::User))
}

pub(super) fn is_visible(user: &User) -> bool {
    !user.is_root && user.status != UserStatus::Deleted
}

pub(super) fn default_name(user: &User) -> String {
    user.email.as_ref().map_or_else(|| user.login(), ToString::to_string)
}

/// Replaces the row of a user and its index entries. Rejects a `userName` that another user has.
pub(super) fn set_managed(
    context: &mut Context<'_>,
    id: UserId,
    new: Option<&ManagedUser>,
) -> Result<(), Rejection> {
    let (rows, account, key) = (&mut *context.rows, context.account, id.uuid().as_bytes());
    let before = tables::MANAGED_USER.get(rows, account, key)?.map(|row| row.value);
    if before.as_ref() == new {
        return Ok(());
    }
    if let Some(new) = new
        && find_by_user_name(rows, account, new.user_name.as_str())?.is_some_and(|other| other != id)
    {
        return Err(Rejection::NameTaken);
    }
    let entry =
        |row: &ManagedUser| index::key(row.directory, index::USER, row.external_id.as_ref(), id.uuid());
    if let Some(before) = &before {
        tables::DIRECTORY_INDEX.delete(rows, account, &entry(before));
        // If its directory was deleted, another user may have the name by now.
        let name = before.user_name.folded();
        if tables::MANAGED_USER_NAME.get(rows, account, name.as_bytes())?.is_some_and(|row| row.value == id) {
            tables::MANAGED_USER_NAME.delete(rows, account, name.as_bytes());
        }
    }
    if let Some(new) = new {
        tables::DIRECTORY_INDEX.put(rows, account, &entry(new), &())?;
        tables::MANAGED_USER_NAME.put(rows, account, new.user_name.folded().as_bytes(), &id)?;
    }
    tables::MANAGED_USER.set(rows, account, key, new)?;

    if let Some(before) = before.filter(|before| new.is_none_or(|new| entry(new) != entry(before))) {
        ldap::details::forget(context, id)?;
        if !leavers::was_deleted(context.rows, account, id)? {
            ldap::replica::forget(context, before.directory, before.external_id.as_ref())?;
        }
    }
    Ok(())
}
