//! Keeps an end date with the person: it still holds for a subject whose identity or user is gone. Otherwise the next sign-in or
//! sync would give that person a new user, with the same groups and no date.
//!
//! # Why a subject remembers a user, and no date
//! A date that the user gets after the removal holds too, and whoever extends it or enables the user lets the person in again.

use super::identity::{self, id_of, owner_key};
use super::link::Denial;
use crate::audit::changes::BY_IDENTITY;
use crate::rows::tables;
use crate::{
    AccountId, Context, IdentityId, ProviderUid, Read, Rejection, Timestamp, UserId, end_date, level,
};

/// Tells administrators why a subject gets no user.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error(
    "the end date of user {user} has passed, and still holds for the subject `{subject}`; enable that user or create another \
     one, and link the subject to it"
)]
pub struct EndedSubject {
    user: UserId,
    subject: String,
}

/// The reason, if no user has this subject, and the date of the last one has passed.
pub fn find_ended(
    rows: &dyn Read,
    account: AccountId,
    provider: ProviderUid,
    subject: &str,
    now: Timestamp,
) -> Result<Option<EndedSubject>, Rejection> {
    let Some((user, date)) = find_date(rows, account, provider, id_of(provider, subject))? else {
        return Ok(None);
    };

    // A restore may have brought the identity back.
    let has_ended = date <= now && identity::owner(rows, account, provider, subject)?.is_none();
    Ok(has_ended.then(|| EndedSubject { user, subject: subject.to_owned() }))
}

/// Call this when a user loses an identity.
pub(super) fn record(
    context: &mut Context<'_>,
    user: UserId,
    provider: ProviderUid,
    id: IdentityId,
) -> Result<(), Rejection> {
    if context.level < level::KEPT_END_DATES {
        return Ok(());
    }
    tables::FORMER_OWNER.put(context.rows, context.account, &owner_key(provider, id), &user)
}

/// The same for a user who is being deleted. Without a date, nothing needs to remain of the subject.
pub(super) fn record_deleted(
    context: &mut Context<'_>,
    user: UserId,
    provider: ProviderUid,
    id: IdentityId,
) -> Result<(), Rejection> {
    if end_date::last_of_user(context.rows, context.account, user)?.is_some() {
        record(context, user, provider, id)
    } else {
        forget(context, provider, id)
    }
}

/// Gives the subject's date to the user who gets the identity. Rejects, before any write, a date that has passed.
pub(super) fn pass_on_date(
    context: &mut Context<'_>,
    user: UserId,
    provider: ProviderUid,
    id: IdentityId,
) -> Result<(), Rejection> {
    if let Some((_, date)) = find_date(context.rows, context.account, provider, id)?
        && end_date::of_user(context.rows, context.account, user)?.is_none_or(|own| date < own)
    {
        if date <= context.at {
            return Err(Denial::EndDatePassed.into());
        }
        end_date::assign(context, user, Some(date), BY_IDENTITY)?;
    }
    forget(context, provider, id)
}

/// Frees the subject of its date.
pub(super) fn forget(
    context: &mut Context<'_>,
    provider: ProviderUid,
    id: IdentityId,
) -> Result<(), Rejection> {
    tables::FORMER_OWNER.set(context.rows, context.account, &owner_key(provider, id), None)
}

fn find_date(
    rows: &dyn Read,
    account: AccountId,
    provider: ProviderUid,
    id: IdentityId,
) -> Result<Option<(UserId, Timestamp)>, Rejection> {
    let Some(former) = tables::FORMER_OWNER.get(rows, account, &owner_key(provider, id))? else {
        return Ok(None);
    };
    Ok(end_date::last_of_user(rows, account, former.value)?.map(|date| (former.value, date)))
}
