//! Remembers the refresh tokens that were replaced a moment ago, because parallel requests of their client may still bring them.
//!
//! The session itself knows the last one. So only a session that rotates twice within [`GRACE`] has rows here.

use super::Session;
use crate::rows::tables;
use crate::{Context, Lifetime, Rejection, level};

/// How long after its replacement a token does not count as stolen.
pub(super) const GRACE: Lifetime = Lifetime::from_secs(30);

/// Call it before a rotation, with the hash or generation of the token that the previous rotation has replaced.
pub(super) fn remember(context: &mut Context<'_>, session: &Session, token: &[u8]) -> Result<(), Rejection> {
    if context.level < level::PARALLEL_REFRESHES || context.at >= session.used_at.plus(GRACE) {
        return Ok(());
    }
    let prefix = key_of(session, &[]);
    let key = key_of(session, token);

    // Old generations come first. Old hashes are anywhere, and a new one is a random place to look for them.
    for after in [None, Some(key.as_slice())] {
        for (old, row) in
            tables::REPLACED_REFRESH.scan(context.rows, context.account, &prefix, after, SWEPT_ROWS)?
        {
            if context.at >= row.value.plus(GRACE) {
                tables::REPLACED_REFRESH.delete(context.rows, context.account, &old);
            }
        }
    }

    tables::REPLACED_REFRESH.put(context.rows, context.account, &key, &session.used_at)
}

/// Whether a token before the last one was replaced within [`GRACE`].
pub(super) fn is_recent(context: &Context<'_>, session: &Session, token: &[u8]) -> Result<bool, Rejection> {
    let found = tables::REPLACED_REFRESH.get(context.rows, context.account, &key_of(session, token))?;
    Ok(found.is_some_and(|row| context.at < row.value.plus(GRACE)))
}

fn key_of(session: &Session, token: &[u8]) -> Vec<u8> {
    [session.id.uuid().as_bytes().as_slice(), token].concat()
}

const SWEPT_ROWS: usize = 4;
