//! When a user last signed in to an application, or it refreshed their tokens. Only the first use of each day (UTC) writes, so
//! only the date is exact.
//!
//! Binds with an app password, and tokens that other applications get for an API, do not count as a use.

use super::{assumed, uses};
use crate::openid::client::{self, ClientId};
use crate::rows::tables;
use crate::session::Session;
use crate::{AccountId, Context, Principal, Read, Rejection, Timestamp, UserId, level, openid, user};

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

/// Whether a sign-in is known, or the user and the application are older than the tracking of uses.
pub fn may_have_signed_in(
    rows: &dyn Read,
    account: AccountId,
    id: UserId,
    client: &ClientId,
) -> Result<bool, Rejection> {
    if find(rows, account, id, client)?.is_some() {
        return Ok(true);
    }

    let Some(person) = user::find(rows, account, id)? else { return Ok(false) };
    let Some(application) = client::find(rows, account, client)? else { return Ok(false) };
    assumed::is_untracked(rows, person.value.created_at.max(application.value.created_at))
}

/// The start of the day that is `days` before `now`. Only such a time can be compared with a last use.
pub const fn start_of_day_before(now: Timestamp, days: u64) -> Timestamp {
    Timestamp((now.0 / DAY_MS).saturating_sub(days) * DAY_MS)
}

/// An application that refreshes its tokens may need no sign-in for months.
pub(crate) fn note_refresh(context: &mut Context<'_>, session: &Session) -> Result<(), Rejection> {
    let Principal::User(user) = session.principal else { return Ok(()) };
    let Some(own) = openid::session::find(context.rows, context.account, session.id)? else { return Ok(()) };

    // The row is erased with the use.
    let has_use = tables::APPLICATION_USE.has(context.rows, context.account, &uses::key(user, &own.client));
    if has_use { note(context, user, &own.client) } else { Ok(()) }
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
