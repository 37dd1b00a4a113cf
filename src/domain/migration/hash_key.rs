//! The peppers and signer keys that imported password hashes name.
//!
//! A key is never deleted: a password history may need it long after the last current hash was replaced.

use crate::rows::tables;
use crate::{AccountId, Context, Read, Rejection, Sealed};

/// The most keys of an account. Each source has at most one.
pub const MAX_KEYS: usize = 32;

pub fn find(rows: &dyn Read, account: AccountId, id: &str) -> Result<Option<Sealed>, Rejection> {
    Ok(tables::HASH_KEY.get(rows, account, id.as_bytes())?.map(|row| row.value))
}

/// All keys with their IDs.
pub fn list(rows: &dyn Read, account: AccountId) -> Result<Vec<(String, Sealed)>, Rejection> {
    let found = tables::HASH_KEY.scan(rows, account, &[], None, usize::MAX)?;
    Ok(found.into_iter().map(|(id, row)| (String::from_utf8_lossy(&id).into_owned(), row.value)).collect())
}

/// Stores a key, unless the account has one with this ID: replacing it would change which passwords are right. Rejects
/// before any write.
pub(crate) fn add(context: &mut Context<'_>, id: &str, key: &Sealed) -> Result<(), Rejection> {
    if tables::HASH_KEY.has(context.rows, context.account, id.as_bytes()) {
        return Ok(());
    }
    if tables::HASH_KEY.count(context.rows, context.account, &[], MAX_KEYS) >= MAX_KEYS {
        let what = "peppers and signer keys of imported password hashes".to_owned();
        return Err(Rejection::LimitReached { what, limit: MAX_KEYS as u64 });
    }
    tables::HASH_KEY.put(context.rows, context.account, id.as_bytes(), key)
}
