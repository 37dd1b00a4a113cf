//! Links with which users without a password choose their first one.

use serde::{Deserialize, Serialize};

use super::invitation::MAX_A_DAY;
use super::outbox::{self, Content, MailState};
use super::queue::{self, Recipient};
use super::sent::{self, DAY};
use super::{ItemId, must_be_configured};
use crate::rows::tables;
use crate::{AccountId, Context, Read, Rejection, Reply, Timestamp, UserId, level, lockout, user};

/// The links that administrators of an account have sent in the 24 hours from `since`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct DailyCount {
    pub since: Timestamp,
    pub sent: u64,
}

pub(crate) fn send(context: &mut Context<'_>, id: UserId) -> Result<Reply, Rejection> {
    must_be_configured(context.rows)?;
    let user = user::existing(context.rows, context.account, id)?;
    crate::directory::ldap::check_local_password(context.rows, context.account, id)?;
    if !user.is_active() || user::find_password(context.rows, context.account, id)?.is_some() {
        return Err(Rejection::invalid("invite", "only an active user without a password can be invited"));
    }
    let rule = "an invited user must have an email address";
    let email = user.email.as_ref().ok_or_else(|| Rejection::invalid("email", rule))?;
    count(context)?;
    let to = Recipient { user: Some(id), email, language: None };
    queue::write(context, &to, Content::FirstPassword)?.ok_or_else(sent::too_much)?;
    Ok(Reply::Done)
}

/// Whether this link was emailed to a user who has never had a way to sign in. Its password then replaces nothing.
pub fn is_first_credential(
    rows: &dyn Read,
    account: AccountId,
    id: UserId,
    link: ItemId,
) -> Result<bool, Rejection> {
    if level::of(rows)? < level::FIRST_PASSWORDS {
        return Ok(false);
    }

    // Whoever was shown a link can use it, so the user must hear of that.
    if outbox::find(rows, account, link)?.is_some_and(|mail| matches!(mail.state, MailState::Shown { .. })) {
        return Ok(false);
    }

    Ok(!has_had_credential(rows, account, id)?)
}

pub(super) fn has_had_credential(rows: &dyn Read, account: AccountId, id: UserId) -> Result<bool, Rejection> {
    let key = id.uuid().as_bytes();
    let has_one = tables::PASSWORD.has(rows, account, key)
        || tables::AWAITED_PASSWORD.has(rows, account, key)
        || tables::FACTOR.count(rows, account, key, 1) > 0
        || tables::IDENTITY.count(rows, account, key, 1) > 0;
    let had_one = tables::TOMBSTONE.count(rows, account, key, 1) > 0
        || tables::LASTING_REVOCATION.has(rows, account, key)
        || lockout::find(rows, account, id)?.last_success.is_some();
    Ok(has_one || had_one)
}

/// How many links the account may still send today.
pub(crate) fn left(rows: &dyn Read, account: AccountId, now: Timestamp) -> Result<usize, Rejection> {
    let sent = usize::try_from(today(rows, account, now)?.sent).unwrap_or(usize::MAX);
    Ok(MAX_A_DAY.saturating_sub(sent))
}

fn today(rows: &dyn Read, account: AccountId, now: Timestamp) -> Result<DailyCount, Rejection> {
    let stored = tables::FIRST_PASSWORD_COUNT.get(rows, account, &[])?.map(|row| row.value);
    Ok(stored.filter(|count| now < count.since.plus(DAY)).unwrap_or(DailyCount { since: now, sent: 0 }))
}

/// Counts a link against the daily limit, which protects the reputation of the mail server that all accounts share.
fn count(context: &mut Context<'_>) -> Result<(), Rejection> {
    let DailyCount { since, sent } = today(context.rows, context.account, context.at)?;
    let limit = MAX_A_DAY as u64;
    if sent >= limit {
        let what = "invited users of an account in a day: try again tomorrow".to_owned();
        return Err(Rejection::LimitReached { what, limit });
    }
    tables::FIRST_PASSWORD_COUNT.put(
        context.rows,
        context.account,
        &[],
        &DailyCount { since, sent: sent + 1 },
    )
}
