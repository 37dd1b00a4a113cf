//! Browser sessions that a sign-in at an organization's provider has set aside.
//!
//! # Why such a sign-in neither continues nor ends the browser's session
//! The sessions of applications depend on that session. If it became the provider's, or ended because the provider has named
//! another user, one organization could sign its user out of all others. So it only loses its cookie, and ends when this browser
//! signs out.

use super::{Session, end, find_live};
use crate::openid::logout::{self, Scope};
use crate::rows::tables;
use crate::{AccountId, Context, Principal, Read, Rejection, SessionId, Timestamp, UserId};

/// Each has its user, because its applications must get their logout tokens also after its row is gone.
pub(crate) type Entries = Vec<(UserId, SessionId)>;

/// Beyond this, the oldest ones end. Each takes a sign-in without that provider.
const MAX_SET_ASIDE: usize = 16;

/// The sessions that a sign-out of this one ends: those that it has set aside, and itself.
pub fn list_with(
    rows: &dyn Read,
    account: AccountId,
    browser: SessionId,
) -> Result<Vec<SessionId>, Rejection> {
    Ok(read(rows, account, browser)?.into_iter().map(|(_, id)| id).chain([browser]).collect())
}

/// Whether [`sign_out`] would end a session, or notify an application.
pub fn awaits_sign_out(
    rows: &dyn Read,
    account: AccountId,
    browser: SessionId,
    now: Timestamp,
) -> Result<bool, Rejection> {
    for (user, id) in read(rows, account, browser)? {
        if find_live(rows, account, id, now).is_ok() || logout::awaits_sign_out(rows, account, user, id)? {
            return Ok(true);
        }
    }
    Ok(false)
}

/// Sets `before` aside, together with those that it has set aside.
pub(super) fn add(
    context: &mut Context<'_>,
    before: &Session,
    successor: SessionId,
) -> Result<(), Rejection> {
    let mut entries = read(context.rows, context.account, before.id)?;
    if let Principal::User(user) = before.principal {
        entries.push((user, before.id));
    }

    let kept = entries.split_off(entries.len().saturating_sub(MAX_SET_ASIDE));
    end_each(context, entries)?;
    store(context, successor, &kept)
}

/// Passes those of an ended session on to its successor. With `only_of`, those of other users end.
pub(super) fn hand_over(
    context: &mut Context<'_>,
    (before, successor): (SessionId, SessionId),
    only_of: Option<Principal>,
) -> Result<(), Rejection> {
    let is_kept = |(user, _): &(UserId, SessionId)| only_of.is_none_or(|own| own == Principal::User(*user));
    let (kept, others) = read(context.rows, context.account, before)?.into_iter().partition(is_kept);

    end_each(context, others)?;
    store(context, successor, &kept)
}

/// Call this when the browser itself signs out, and not when somebody else ends its session.
pub(crate) fn sign_out(context: &mut Context<'_>, browser: SessionId) -> Result<(), Rejection> {
    let entries = read(context.rows, context.account, browser)?;
    end_each(context, entries)
}

fn end_each(context: &mut Context<'_>, entries: Entries) -> Result<(), Rejection> {
    for (user, id) in entries {
        if tables::SESSION.has(context.rows, context.account, id.uuid().as_bytes()) {
            end(context, id)?;
        } else {
            logout::notify(context, Scope::Browser(user, id))?;
        }
    }
    Ok(())
}

fn read(rows: &dyn Read, account: AccountId, browser: SessionId) -> Result<Entries, Rejection> {
    let row = tables::SET_ASIDE_SESSIONS.get(rows, account, browser.uuid().as_bytes())?;
    Ok(row.map_or_default(|row| row.value))
}

fn store(context: &mut Context<'_>, browser: SessionId, entries: &Entries) -> Result<(), Rejection> {
    let row = Some(entries).filter(|entries| !entries.is_empty());
    tables::SET_ASIDE_SESSIONS.set(context.rows, context.account, browser.uuid().as_bytes(), row)
}
