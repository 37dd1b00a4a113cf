//! Expired invitations: nobody accepted them in time, or the inviter can no longer assign their roles. They are kept for a while,
//! so that an administrator can send them again.

use super::{Invitation, find_stored, is_valid, list_matching};
use crate::mail::ItemId;
use crate::mail::link::Purpose;
use crate::rows::tables;
use crate::{AccountId, Context, Lifetime, Read, Rejection, Timestamp, level, user};

/// How long an invitation is kept after its link has expired.
pub const KEPT_FOR: Lifetime = Lifetime::from_secs(30 * 86_400);

/// The invitation, if it has expired.
pub fn find(
    rows: &dyn Read,
    account: AccountId,
    id: ItemId,
    now: Timestamp,
) -> Result<Option<Invitation>, Rejection> {
    match find_stored(rows, account, id)? {
        Some(invitation) if is_expired(rows, account, &invitation, now)? => Ok(Some(invitation)),
        Some(_) | None => Ok(None),
    }
}

/// At most `limit` expired invitations that follow `after`, the oldest first.
pub fn list(
    rows: &dyn Read,
    account: AccountId,
    after: Option<ItemId>,
    limit: usize,
    now: Timestamp,
) -> Result<Vec<Invitation>, Rejection> {
    list_matching(rows, account, after, limit, |invitation| is_expired(rows, account, invitation, now))
}

pub(super) fn is_expired(
    rows: &dyn Read,
    account: AccountId,
    invitation: &Invitation,
    now: Timestamp,
) -> Result<bool, Rejection> {
    Ok(is_unanswered(invitation)
        && !is_valid(rows, account, invitation, now)?
        // A user cannot be invited again.
        && user::find_as_written(rows, account, invitation.email.as_str())?.is_none())
}

/// Whether an administrator sent the invitation, and it was neither accepted, revoked nor replaced: these shorten its lifetime.
pub(super) fn is_unanswered(invitation: &Invitation) -> bool {
    invitation.by.is_some()
        && invitation.expires_at == invitation.created_at.plus(Purpose::Invitation.lifetime())
}

/// Until when the mail with this id must stay, if it belongs to an unanswered invitation: the two are deleted together.
pub(in crate::messaging::mail) fn kept_until(
    context: &Context<'_>,
    mail: ItemId,
) -> Result<Option<Timestamp>, Rejection> {
    if context.level < level::INVITATIONS {
        return Ok(None);
    }
    let found = tables::INVITATION.get(context.rows, context.account, &mail.to_bytes())?.map(|row| row.value);
    let until = found.filter(is_unanswered).map(|invitation| invitation.expires_at.plus(KEPT_FOR));
    Ok(until.filter(|until| context.at < *until))
}
