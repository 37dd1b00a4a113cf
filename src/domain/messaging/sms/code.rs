//! The code that was last sent to a user. A node compares what the user types; here each code is accepted once.

use serde::{Deserialize, Serialize};
use uuid::Uuid;

use super::{PhoneNumber, quota};
use crate::rows::tables;
use crate::{
    AccountId, Context, FactorId, Lifetime, Read, Rejection, Reply, SecretHash, Timestamp, UserId, user,
};

/// A code that a node has generated.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct NewCode {
    pub message: Uuid,
    /// The phone that it proves.
    pub factor: FactorId,
    pub to: PhoneNumber,
    /// Keyed with a secret of the cluster, since six digits are easy to try.
    pub hash: SecretHash,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct SentCode {
    pub code: NewCode,
    /// The user's epoch, which a new password raises.
    pub epoch: u64,
    pub expires_at: Timestamp,
    /// Wrong codes during an enrollment. Those of a sign-in count toward the lockout instead.
    pub failures: u8,
}

pub const LIFETIME: Lifetime = Lifetime::from_secs(300);
const MAX_FAILURES: u8 = 5;

/// The code that the user can enter now. A gateway may be replaced because it leaks, so that ends its codes.
pub fn find_valid(
    rows: &dyn Read,
    account: AccountId,
    user: UserId,
    now: Timestamp,
) -> Result<Option<NewCode>, Rejection> {
    let Some(sent) = tables::SMS_CODE.get(rows, account, user.uuid().as_bytes())? else { return Ok(None) };
    let is_valid = now < sent.value.expires_at
        && sent.value.failures < MAX_FAILURES
        && sent.value.epoch == user::existing(rows, account, user)?.epoch
        && tables::SMS_GATEWAY.has(rows, account, &[])
        && tables::SMS_GATEWAY_SET.revision(rows, account, &[]) < Some(sent.revision);
    Ok(is_valid.then_some(sent.value.code))
}

/// Permits the message. Its code replaces the user's earlier one.
pub(crate) fn issue(context: &mut Context<'_>, user: UserId, code: &NewCode) -> Result<(), Rejection> {
    quota::spend(context, Some(user), &code.to, code.message)?;
    let epoch = user::existing(context.rows, context.account, user)?.epoch;
    let sent = SentCode { code: code.clone(), epoch, expires_at: context.at.plus(LIFETIME), failures: 0 };
    tables::SMS_CODE.put(context.rows, context.account, user.uuid().as_bytes(), &sent)
}

/// Consumes the code of this message, and returns the number that it proves.
pub(crate) fn take(
    context: &mut Context<'_>,
    user: UserId,
    factor: FactorId,
    message: Uuid,
) -> Result<PhoneNumber, Rejection> {
    let valid = find_valid(context.rows, context.account, user, context.at)?;
    let code = valid
        .filter(|code| code.factor == factor && code.message == message)
        .ok_or(Rejection::BadCredentials)?;
    forget(context, user);
    Ok(code.to)
}

pub(super) fn refuse(context: &mut Context<'_>, user: UserId) -> Result<Reply, Rejection> {
    let Some(mut sent) = tables::SMS_CODE.get(context.rows, context.account, user.uuid().as_bytes())? else {
        return Ok(Reply::Changed(false));
    };
    // A write raises the row's revision, which would revive the code of an earlier gateway.
    if find_valid(context.rows, context.account, user, context.at)?.is_none() {
        return Ok(Reply::Changed(false));
    }
    sent.value.failures = sent.value.failures.saturating_add(1);
    tables::SMS_CODE.put(context.rows, context.account, user.uuid().as_bytes(), &sent.value)?;
    Ok(Reply::Changed(true))
}

pub(crate) fn forget(context: &mut Context<'_>, user: UserId) {
    if tables::SMS_CODE.has(context.rows, context.account, user.uuid().as_bytes()) {
        tables::SMS_CODE.delete(context.rows, context.account, user.uuid().as_bytes());
    }
}
