//! Limits the messages of each user and each account. Failed messages count too: after a timeout, they may have been sent.

use serde::{Deserialize, Serialize};
use uuid::Uuid;

use super::{PhoneNumber, find_gateway};
use crate::rows::tables;
use crate::{AccountId, Context, Lifetime, Read, Rejection, Timestamp, UserId};

/// The messages of a user or an account in one day, which begins with the first of them.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Usage {
    pub resets_at: Timestamp,
    pub count: u32,
    pub last_at: Timestamp,
    /// Only the node that has drawn this ID sends the message.
    pub last_message: Uuid,
}

const DAY: Lifetime = Lifetime::from_secs(86_400);
const USER_INTERVAL: Lifetime = Lifetime::from_secs(30);
const USER_DAILY_LIMIT: u32 = 10;

/// The number of messages that count against the account's daily limit now.
pub fn sent_today(rows: &dyn Read, account: AccountId, now: Timestamp) -> Result<u32, Rejection> {
    Ok(find(rows, account, &[])?.filter(|usage| now < usage.resets_at).map_or(0, |usage| usage.count))
}

/// The ID of the message that was permitted last.
pub fn last_message(rows: &dyn Read, account: AccountId) -> Result<Option<Uuid>, Rejection> {
    Ok(find(rows, account, &[])?.map(|usage| usage.last_message))
}

/// Rejects a message that may not be sent now. A test message has no user.
pub fn check(
    rows: &dyn Read,
    account: AccountId,
    user: Option<UserId>,
    to: &PhoneNumber,
    now: Timestamp,
) -> Result<(), Rejection> {
    let gateway = find_gateway(rows, account)?.ok_or(Rejection::NoSmsGateway)?;
    if !gateway.prefixes.iter().any(|prefix| prefix.covers(to)) {
        return Err(Rejection::invalid(
            "phone",
            "the account's SMS gateway does not allow this country code or prefix",
        ));
    }
    let wait_for = |until: Timestamp, is_of_account| match until.0.saturating_sub(now.0).div_ceil(1_000) {
        0 => Ok(()),
        seconds => Err(Rejection::SmsLimit { seconds, is_of_account }),
    };
    if let Some(usage) = find(rows, account, &[])?.filter(|usage| usage.count >= gateway.daily_limit) {
        wait_for(usage.resets_at, true)?;
    }
    if let Some(user) = user
        && let Some(usage) = find(rows, account, user.uuid().as_bytes())?
    {
        let next = usage.last_at.plus(USER_INTERVAL);
        wait_for(if usage.count < USER_DAILY_LIMIT { next } else { next.max(usage.resets_at) }, false)?;
    }
    Ok(())
}

/// Checks and counts a message.
pub(super) fn spend(
    context: &mut Context<'_>,
    user: Option<UserId>,
    to: &PhoneNumber,
    message: Uuid,
) -> Result<(), Rejection> {
    check(context.rows, context.account, user, to, context.at)?;
    count(context, &[], message)?;
    user.map_or(Ok(()), |user| count(context, user.uuid().as_bytes(), message))
}

/// Resets the limits of a user. Returns whether that changed anything.
pub(crate) fn reset(context: &mut Context<'_>, user: UserId) -> bool {
    let exists = tables::SMS_USAGE.has(context.rows, context.account, user.uuid().as_bytes());
    if exists {
        tables::SMS_USAGE.delete(context.rows, context.account, user.uuid().as_bytes());
    }
    exists
}

fn count(context: &mut Context<'_>, key: &[u8], message: Uuid) -> Result<(), Rejection> {
    let today = find(context.rows, context.account, key)?.filter(|usage| context.at < usage.resets_at);
    let (resets_at, before) = today.map_or((context.at.plus(DAY), 0), |usage| (usage.resets_at, usage.count));
    let usage =
        Usage { resets_at, count: before.saturating_add(1), last_at: context.at, last_message: message };
    tables::SMS_USAGE.put(context.rows, context.account, key, &usage)
}

fn find(rows: &dyn Read, account: AccountId, key: &[u8]) -> Result<Option<Usage>, Rejection> {
    Ok(tables::SMS_USAGE.get(rows, account, key)?.map(|row| row.value))
}
