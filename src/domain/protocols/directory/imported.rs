//! Imported users whom their source had from an LDAP directory. Each waits for the entry with its ID, and keeps its factors.
//! If the source knows only the login, an ID that is derived from that stands in.
//!
//! # Why the ID is no attribute
//! Whoever writes it chooses the user who gets the entry's groups. So only an import by a holder of `*` does.

use sha2::{Digest, Sha256};
use uuid::Uuid;

use super::{ExternalName, users};
use crate::factor::{self, Factor};
use crate::federation::{identity, provider};
use crate::rows::tables;
use crate::user::{self, User, UserStatus};
use crate::{AccountId, Context, Read, Rejection, UserId, import, level};

/// The beginning of each [`id_of_login`].
const LOGIN_MARK: &[u8] = b"uid=";

/// The ID of an entry, wherever its server puts the hyphens. IDs of other forms, such as logins, repeat between directories.
pub fn parse_entry_id(text: &str) -> Option<Uuid> {
    Uuid::try_parse(&text.replace('-', "")).ok()
}

/// What a user waits for whose entry is known only by its login.
pub fn id_of_login(login: &str) -> Uuid {
    let digest = Sha256::digest(login.to_lowercase().as_bytes());
    let bytes = [LOGIN_MARK, digest.as_slice()].concat();
    Uuid::from_bytes(bytes.first_chunk().copied().unwrap_or_default())
}

/// Whether the import has named the user's entry by its login.
pub(crate) fn is_known_by_login(
    rows: &dyn Read,
    account: AccountId,
    user: UserId,
) -> Result<bool, Rejection> {
    let row = tables::IMPORTED_ENTRY.get(rows, account, user.uuid().as_bytes())?;
    Ok(row.and_then(|row| row.value).is_some_and(|entry| entry.as_bytes().starts_with(LOGIN_MARK)))
}

/// Whether an import has brought the user as one of a directory. It stays so after the link.
pub(crate) fn is_one(rows: &dyn Read, account: AccountId, user: UserId) -> bool {
    tables::IMPORTED_ENTRY.has(rows, account, user.uuid().as_bytes())
}

/// Lets the user wait for an entry. A rejection comes before any write.
pub(crate) fn record(context: &mut Context<'_>, user: UserId, entry: Option<Uuid>) -> Result<(), Rejection> {
    let account = context.account;
    let is_managed = users::manager_of(context.rows, account, user)?.is_some();

    if let Some(entry) = entry.filter(|_| !is_managed) {
        if find_by_id(context.rows, account, entry)?.is_some() {
            return Err(Rejection::IdentityTaken);
        }
        tables::AWAITED_ENTRY.put(context.rows, account, entry.as_bytes(), &user)?;
    }
    tables::IMPORTED_ENTRY.put(context.rows, account, user.uuid().as_bytes(), &entry)
}

/// For a deleted user.
pub(crate) fn forget(context: &mut Context<'_>, user: UserId) -> Result<(), Rejection> {
    stop_waiting(context, user)?;
    tables::IMPORTED_ENTRY.set(context.rows, context.account, user.uuid().as_bytes(), None)
}

/// The user who waits for the entry with this ID or login. Logins repeat between directories, so they count only if there is one.
pub(super) fn find_waiting(
    rows: &dyn Read,
    account: AccountId,
    subject: &ExternalName,
    login: &ExternalName,
) -> Result<Option<UserId>, Rejection> {
    let by_id =
        parse_entry_id(subject.as_str()).map_or(Ok(None), |entry| find_by_id(rows, account, entry))?;
    if by_id.is_some() || level::of(rows)? < level::AWAITED_LOGINS {
        return Ok(by_id);
    }

    let Some(user) = find_by_id(rows, account, id_of_login(login.as_str()))? else { return Ok(None) };
    let directories = provider::list(rows, account)?.iter().filter(|row| row.value.ldap().is_some()).count();
    Ok((directories == 1).then_some(user))
}

/// Call this when a directory gets the user. Otherwise a sync would take back a user whom an administrator has made local.
pub(super) fn stop_waiting(context: &mut Context<'_>, user: UserId) -> Result<(), Rejection> {
    let account = context.account;
    let row = tables::IMPORTED_ENTRY.get(context.rows, account, user.uuid().as_bytes())?;
    let Some(entry) = row.and_then(|row| row.value) else { return Ok(()) };

    let waiting = tables::AWAITED_ENTRY.get(context.rows, account, entry.as_bytes())?;
    if waiting.is_some_and(|row| row.value == user) {
        tables::AWAITED_ENTRY.delete(context.rows, account, entry.as_bytes());
    }
    Ok(())
}

/// Whether a link leaves the user's factors. A passkey or a later identity needs no password, and may be that of whoever has
/// controlled the user until now.
pub(super) fn keeps_factors(rows: &dyn Read, account: AccountId, user: &User) -> Result<bool, Rejection> {
    if !is_one(rows, account, user.id) || factor::list(rows, account, user.id)?.iter().any(Factor::is_passkey)
    {
        return Ok(false);
    }

    let imported = import::list_identities(rows, account, user)?;
    let identities = identity::stored(rows, account, user.id)?;
    Ok(identities.iter().all(|one| imported.iter().any(|(_, id)| *id == one.id)))
}

/// A restore can bring the row back for a user who is deleted or managed by now.
fn find_by_id(rows: &dyn Read, account: AccountId, entry: Uuid) -> Result<Option<UserId>, Rejection> {
    let Some(row) = tables::AWAITED_ENTRY.get(rows, account, entry.as_bytes())? else { return Ok(None) };
    let exists =
        user::find(rows, account, row.value)?.is_some_and(|user| user.value.status != UserStatus::Deleted);
    let is_waiting = exists && users::manager_of(rows, account, row.value)?.is_none();
    Ok(is_waiting.then_some(row.value))
}
