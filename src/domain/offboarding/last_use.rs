//! When a user last signed in to an application. Only the first sign-in of each day (UTC) writes, so only the date is exact.

use super::uses;
use crate::openid::client::{self, ClientId};
use crate::rows::tables;
use crate::{AccountId, Context, Read, Rejection, Timestamp, UserId, level};

const DAY_MS: u64 = 86_400_000;

/// `None` if no sign-in is known. For one from before [`level::EVIDENCE`], the time can be much too early.
pub fn find(
    rows: &dyn Read,
    account: AccountId,
    user: UserId,
    client: &ClientId,
) -> Result<Option<Timestamp>, Rejection> {
    let Some(used) = uses::find(rows, account, user, client)?.filter(|used| !used.ways.is_empty()) else {
        return Ok(None);
    };

    let stored = tables::LAST_USE.get(rows, account, &uses::key(user, client))?.map(|row| row.value);
    let last = stored.or(used.untracked_at).max(Some(used.first_at));

    // Uses outlive their client, whose ID another one may have now.
    let current = client::find(rows, account, client)?.map(|row| row.value);
    Ok(last.filter(|at| uses::is_same_client(client, current.as_ref(), *at)))
}

/// The start of the day that is `days` before `now`. Only such a time can be compared with a last use.
pub const fn start_of_day_before(now: Timestamp, days: u64) -> Timestamp {
    Timestamp((now.0 / DAY_MS).saturating_sub(days) * DAY_MS)
}

pub(super) fn note(context: &mut Context<'_>, user: UserId, client: &ClientId) -> Result<(), Rejection> {
    if context.level < level::EVIDENCE || client.is_self_made() || !uses::is_application(client) {
        return Ok(());
    }

    let key = uses::key(user, client);
    let stored = tables::LAST_USE.get(context.rows, context.account, &key)?;
    if stored.is_some_and(|row| row.value.0 / DAY_MS == context.at.0 / DAY_MS) {
        return Ok(());
    }
    tables::LAST_USE.put(context.rows, context.account, &key, &context.at)
}

pub(super) fn erase(context: &mut Context<'_>, user: UserId, client: &ClientId) {
    let key = uses::key(user, client);
    if tables::LAST_USE.has(context.rows, context.account, &key) {
        tables::LAST_USE.forget(context.rows, context.account, &key);
    }
}
