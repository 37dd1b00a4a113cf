//! Writes end dates, with their two indexes.

use super::{Expiring, Pending, has_passed};
use crate::leader_work::{self, Work};
use crate::rows::tables;
use crate::{
    AccountId, Audited, Context, GroupId, Principal, Rejection, Rows, Timestamp, UserId, audit, user,
};

/// Replaces the date, also one that has been applied.
pub(crate) fn set(context: &mut Context<'_>, of: Expiring, date: Option<Timestamp>) -> Result<(), Rejection> {
    clear(context, of)?;
    let Some(at) = date else { return Ok(()) };

    tables::END_DATE.put(context.rows, context.account, &of.key(), &at)?;
    index(context.rows, context.account, Pending { of, at })?;
    note_work(context.rows, context.account)
}

/// Gives a user the date of an earlier user of the same person, that of an invitation, or that of an LDAP entry.
pub(crate) fn assign(
    context: &mut Context<'_>,
    id: UserId,
    date: Option<Timestamp>,
    cause: &'static str,
) -> Result<(), Rejection> {
    let before = audit::facts_of(context, Audited::UserEndDate(id))?;
    set(context, Expiring::User(id), date)?;
    user::touch(context, id)?;
    let after = audit::facts_of(context, Audited::UserEndDate(id))?;

    let target = Principal::User(id).to_string();
    audit::append_caused(context, "user.set-end-date", &target, cause, &before, &after)
}

/// Call this when somebody grants anew what may have had a date.
pub(crate) fn clear(context: &mut Context<'_>, of: Expiring) -> Result<(), Rejection> {
    forget_expiry(context, of);
    forget(context, of)?;
    tables::KEPT_END_DATE.set(context.rows, context.account, &of.key(), None)
}

/// Nobody applies the date of a deleted user or a removed member. But it holds if a restore brings them back, and for the user's
/// identities.
pub(crate) fn keep_after_deletion(context: &mut Context<'_>, of: Expiring) -> Result<(), Rejection> {
    if of.is_date_kept_at(context.level)
        && let Some(date) = of.stored_date(context.rows, context.account)?
    {
        tables::KEPT_END_DATE.put(context.rows, context.account, &of.key(), &date)?;
    }
    forget(context, of)
}

/// Deletes the date that has not been applied.
pub(super) fn forget(context: &mut Context<'_>, of: Expiring) -> Result<(), Rejection> {
    let account = context.account;
    let Some(at) = of.stored_date(context.rows, account)? else { return Ok(()) };
    let pending = Pending { of, at };

    tables::END_DATE.delete(context.rows, account, &of.key());
    tables::END_DATE_DUE.delete(context.rows, account, &pending.due_key());
    tables::PRINCIPAL_END_DATE.delete(context.rows, account, &pending.principal_key());
    note_work(context.rows, account)
}

/// Call this after the removal of a member whom no restore may bring back. It holds until somebody adds the member again.
pub(crate) fn keep_out(
    context: &mut Context<'_>,
    group: GroupId,
    member: Principal,
) -> Result<(), Rejection> {
    tables::EXPIRY.put(context.rows, context.account, &Expiring::Member(group, member).key(), &context.at)
}

pub(crate) fn forget_expiry(context: &mut Context<'_>, of: Expiring) {
    if of.has_expired(context.rows, context.account) {
        tables::EXPIRY.delete(context.rows, context.account, &of.key());
    }
}

/// Clears the date of a user who is being enabled, if it has passed. Returns whether it has.
pub(crate) fn clear_past(context: &mut Context<'_>, id: UserId) -> Result<bool, Rejection> {
    let is_past = has_passed(context.rows, context.account, id, context.at)?;
    if is_past {
        forget(context, Expiring::User(id))?;
        user::touch(context, id)?;
    }

    forget_expiry(context, Expiring::User(id));
    Ok(is_past)
}

/// Tells the leader whether the account has dates.
pub(crate) fn note_work(rows: &mut dyn Rows, account: AccountId) -> Result<(), Rejection> {
    let has_dates = tables::END_DATE_DUE.count(rows, account, &[], 1) > 0;
    leader_work::set(rows, account, Work::EndDates, has_dates)
}

/// Fills the emptied indexes of a new cluster. Their keys contain the dates, which may have moved.
pub(crate) fn index_all(rows: &mut dyn Rows, account: AccountId) -> Result<(), Rejection> {
    for (key, row) in tables::END_DATE.scan(rows, account, &[], None, usize::MAX)? {
        index(rows, account, Pending { of: Expiring::from_key(&key)?, at: row.value })?;
    }
    note_work(rows, account)
}

fn index(rows: &mut dyn Rows, account: AccountId, pending: Pending) -> Result<(), Rejection> {
    tables::END_DATE_DUE.put(rows, account, &pending.due_key(), &())?;
    tables::PRINCIPAL_END_DATE.put(rows, account, &pending.principal_key(), &())
}
