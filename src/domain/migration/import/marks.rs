//! What imports leave behind, so that the same files double nobody, and bring back nothing that was deleted here.

use serde::{Deserialize, Serialize};
use sha2::{Digest, Sha256};

use super::{Digests, ImportedUser, Source, baseline};
use crate::binding::BindingKey;
use crate::rows::tables;
use crate::{
    AccountId, Context, Email, GroupId, Label, Read, Rejection, RoleName, Timestamp, UserId, UserName, level,
};

/// What the last import brought for a user. It outlives the user.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct UserMark {
    pub(crate) user: UserId,
    /// The user existed before, and got only groups and roles.
    pub(crate) is_matched: bool,
    /// The user's epoch afterwards. It rises when somebody here disables or clears the user.
    pub(crate) epoch: u64,
    /// When the imported password was set; a new hash of it keeps this time.
    pub(crate) password_set_at: Option<Timestamp>,
    pub(crate) is_disabled: bool,
    pub(crate) is_verified: bool,
    pub(crate) digests: Digests,
    pub(crate) groups: Vec<GroupId>,
    pub(crate) roles: Vec<RoleName>,
}

pub(super) type Key = [u8; 16];

/// When an import brought the user, if it brought an earlier time of creation or disabled the user. Days of grace count from
/// then, and such a user does not wait for approval.
pub fn arrived_at(rows: &dyn Read, account: AccountId, user: UserId) -> Result<Option<Timestamp>, Rejection> {
    Ok(tables::IMPORT_ARRIVAL.get(rows, account, user.uuid().as_bytes())?.map(|row| row.value))
}

pub(super) fn set_arrival(context: &mut Context<'_>, user: UserId, at: Timestamp) -> Result<(), Rejection> {
    tables::IMPORT_ARRIVAL.put(context.rows, context.account, user.uuid().as_bytes(), &at)
}

/// For a deleted user.
pub(crate) fn forget_user(context: &mut Context<'_>, user: UserId) -> Result<(), Rejection> {
    if context.level < level::IMPORTS {
        return Ok(());
    }
    baseline::forget_user(context, user)?;
    crate::directory::imported::forget(context, user)?;
    tables::IMPORT_ARRIVAL.set(context.rows, context.account, user.uuid().as_bytes(), None)?;
    tables::IMPORT_INVITATION.set(context.rows, context.account, user.uuid().as_bytes(), None)
}

pub(super) fn user_key(source: &Source, user: &ImportedUser) -> Key {
    if let Some(id) = &user.source_id {
        return id_key(source, id);
    }
    let login = user.name.as_ref().map(UserName::folded).or_else(|| user.email.as_ref().map(Email::folded));
    login_key(source, &login.unwrap_or_default())
}

pub(super) fn login_key(source: &Source, folded: &str) -> Key {
    key(source, "login", folded.as_bytes())
}

pub(super) fn id_key(source: &Source, id: &str) -> Key {
    key(source, "id", id.as_bytes())
}

pub(super) fn find_user(
    rows: &dyn Read,
    account: AccountId,
    key: &Key,
) -> Result<Option<UserMark>, Rejection> {
    Ok(tables::IMPORTED_USER.get(rows, account, key)?.map(|row| row.value))
}

pub(super) fn save_user(context: &mut Context<'_>, key: &Key, mark: &UserMark) -> Result<(), Rejection> {
    tables::IMPORTED_USER.put(context.rows, context.account, key, mark)
}

/// Visits the marks of all sources. Too slow for `apply`, except once for an account.
pub(super) fn visit_users<E: From<Rejection>>(
    rows: &dyn Read,
    account: AccountId,
    mut visit: impl FnMut(&UserMark) -> Result<(), E>,
) -> Result<(), E> {
    const PAGE: usize = 500;

    let mut after: Option<Vec<u8>> = None;
    loop {
        let page = tables::IMPORTED_USER.scan(rows, account, &[], after.as_deref(), PAGE)?;
        if page.is_empty() {
            return Ok(());
        }
        for (key, row) in page {
            visit(&row.value)?;
            after = Some(key);
        }
    }
}

/// The mark under this key, or under the one for which it is an alias.
pub(super) fn resolve_user(
    rows: &dyn Read,
    account: AccountId,
    key: Key,
) -> Result<Option<(Key, UserMark)>, Rejection> {
    if let Some(mark) = find_user(rows, account, &key)? {
        return Ok(Some((key, mark)));
    }

    let Some(alias) = tables::IMPORTED_USER_ALIAS.get(rows, account, &key)? else { return Ok(None) };
    Ok(find_user(rows, account, &alias.value)?.map(|mark| (alias.value, mark)))
}

/// Lets later imports find the mark under `key` by `alias` too.
pub(super) fn save_alias(context: &mut Context<'_>, alias: &Key, key: &Key) -> Result<(), Rejection> {
    let is_new = context.level >= level::IMPORT_DETAILS
        && alias != key
        && !tables::IMPORTED_USER_ALIAS.has(context.rows, context.account, alias);
    if is_new { tables::IMPORTED_USER_ALIAS.put(context.rows, context.account, alias, key) } else { Ok(()) }
}

/// The group that had this name in the last import. It may have been renamed or deleted since.
pub(super) fn find_group(
    rows: &dyn Read,
    account: AccountId,
    source: &Source,
    name: &Label,
) -> Result<Option<GroupId>, Rejection> {
    Ok(tables::IMPORTED_GROUP.get(rows, account, &group_key(source, name))?.map(|row| row.value))
}

pub(super) fn save_group(
    context: &mut Context<'_>,
    source: &Source,
    name: &Label,
    group: GroupId,
) -> Result<(), Rejection> {
    if context.level < level::IMPORT_DETAILS
        || find_group(context.rows, context.account, source, name)? == Some(group)
    {
        return Ok(());
    }
    tables::IMPORTED_GROUP.put(context.rows, context.account, &group_key(source, name), &group)
}

fn group_key(source: &Source, name: &Label) -> Key {
    key(source, "group", name.folded().as_bytes())
}

pub(super) fn nesting_key(source: &Source, parent: GroupId, member: GroupId) -> Key {
    key(source, "nesting", &[*parent.uuid().as_bytes(), *member.uuid().as_bytes()].concat())
}

pub(super) fn binding_key(source: &Source, binding: &BindingKey) -> Key {
    key(source, "binding", &binding.to_bytes())
}

/// Whether a role, a nesting or a binding was imported.
pub(super) fn has(rows: &dyn Read, account: AccountId, key: &Key) -> bool {
    tables::IMPORTED_OTHER.has(rows, account, key)
}

pub(super) fn set(context: &mut Context<'_>, key: &Key) -> Result<(), Rejection> {
    tables::IMPORTED_OTHER.put(context.rows, context.account, key, &())
}

/// The key of a mark. Never change it: the rows are stored.
pub(super) fn key(source: &Source, kind: &str, id: &[u8]) -> Key {
    // A table is the same source, however it was saved.
    let format = source.format.as_str().replace("xlsx", "csv");
    let name = source.name.as_ref().map_or("", |name| name.as_str());
    let hash = Sha256::digest([format.as_bytes(), name.as_bytes(), kind.as_bytes(), id].join(&0));
    hash.first_chunk().copied().unwrap_or_default()
}
