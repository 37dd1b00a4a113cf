//! Remembers which identities and factors were removed.
//!
//! A restore takes both from the backup if it brings back their user or provider. Without a tombstone, it could not tell one that
//! was removed from one that went with them. Other kinds never come from a backup, except passwords: see
//! [`Cause::outlasts_restore`](super::Cause::outlasts_restore).

use uuid::Uuid;

use crate::rows::tables;
use crate::{AccountId, Context, Read, Rejection, UserId, level};

/// Call this when a user who stays loses an identity or a factor.
pub(crate) fn add(context: &mut Context<'_>, user: UserId, credential: &Uuid) -> Result<(), Rejection> {
    if context.level < level::TOMBSTONES {
        return Ok(());
    }
    tables::TOMBSTONE.put(context.rows, context.account, &key(user, credential), &())
}

/// Call this when the user gets the same credential again.
pub(crate) fn forget(context: &mut Context<'_>, user: UserId, credential: &Uuid) -> Result<(), Rejection> {
    tables::TOMBSTONE.set(context.rows, context.account, &key(user, credential), None)
}

/// Whether the row with this key in `IDENTITY` or `FACTOR` was removed.
pub(crate) fn exists(rows: &dyn Read, account: AccountId, key: &[u8]) -> bool {
    tables::TOMBSTONE.has(rows, account, key)
}

pub(crate) fn key(user: UserId, credential: &Uuid) -> Vec<u8> {
    [*user.uuid().as_bytes(), *credential.as_bytes()].concat()
}
