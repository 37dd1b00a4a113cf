//! Step-up authentication for changes of factors: a user who has any factor must have verified one recently, even if the
//! password alone still signs in. Otherwise an attacker with the password could create recovery codes, or add a factor.
//!
//! # Why an email code can replace a passkey
//! A user who has only passkeys signs in with the password too, and may have lost the only device that has one.
//!
//! # Why only one email address is trusted with such codes
//! The password is enough to change the address of these users. So codes count only at the address that the user had with
//! the first factor, or at one that an administrator or a session with a recent factor has requested since.

use super::recent::has_verified_factor;
use super::{apps, first, has_any, is_on};
use crate::address::is_same;
use crate::authority::Caller;
use crate::mail::link::LinkCommand;
use crate::rows::tables;
use crate::{
    AccountId, Action, Context, FactorId, Principal, Read, Rejection, SessionId, Timestamp, UserId, level,
    mail, user,
};

/// Rejects a change of the user's own factors, unless this session has proved enough.
///
/// # Errors
/// [`Rejection::ProofTooOld`] if only a factor will do; otherwise as [`first::check_address`].
pub fn check_own_change(
    rows: &dyn Read,
    account: AccountId,
    user: UserId,
    session: SessionId,
    now: Timestamp,
) -> Result<(), Rejection> {
    if has_verified_factor(rows, account, session, now)? {
        return Ok(());
    }
    if is_on(rows, account, user, now)? {
        return Err(Rejection::ProofTooOld);
    }
    let by_email = first::check_address(rows, account, user, session, now);
    let is_waiting = matches!(by_email, Err(Rejection::AddressChanged { .. }));
    if is_waiting || level::of(rows)? < level::STEP_UP || !has_any(rows, account, user)? {
        return by_email;
    }
    if accepts_email_code(rows, account, user, now)? { by_email } else { Err(Rejection::ProofTooOld) }
}

/// Whether a code in an email can replace a factor of this user now.
///
/// # Errors
/// [`Rejection::Damaged`] if a row does not decode.
pub fn accepts_email_code(
    rows: &dyn Read,
    account: AccountId,
    user: UserId,
    now: Timestamp,
) -> Result<bool, Rejection> {
    let found = user::existing(rows, account, user)?;
    // A user without this row has not requested another address since the upgrade that introduced it.
    let trusted = tables::TRUSTED_EMAIL.get(rows, account, user.uuid().as_bytes())?;
    Ok(trusted.is_none_or(|row| is_same(level::STEP_UP, row.value.as_ref(), found.email.as_ref()))
        && mail::is_configured(rows)?
        && mail::is_confirmed(rows, account, &found)?
        && mail::check_former(rows, account, user, now).is_ok()
        && !is_on(rows, account, user, now)?)
}

/// Whether another address was requested for a user with a factor after the sign-in of this session. If that sign-in used an
/// email code, the code may have gone to an untrusted address.
pub(super) fn predates_address(
    rows: &dyn Read,
    account: AccountId,
    user: UserId,
    session: SessionId,
) -> Result<bool, Rejection> {
    let requested = tables::TRUSTED_EMAIL.revision(rows, account, user.uuid().as_bytes());
    let signed_in = tables::SESSION_PROOF.revision(rows, account, session.uuid().as_bytes());
    Ok(requested > signed_in && has_any(rows, account, user)?)
}

/// Decides which address is trusted after this action. Call it before the action is applied.
pub(crate) fn track_address(context: &mut Context<'_>, action: &Action) -> Result<(), Rejection> {
    let (id, email, is_link) = if let Action::UpdateUser { user, changes } = action
        && let Some(email) = &changes.email
    {
        (*user, email, false)
    } else if let Action::Link(LinkCommand::AskAddress { user, email, .. }) = action {
        (*user, email, true)
    } else {
        return Ok(());
    };
    let account = context.account;
    if context.level < level::STEP_UP || !has_any(context.rows, account, id)? {
        return Ok(());
    }
    let present = user::existing(context.rows, account, id)?.email;
    let is_trusted = match context.caller {
        Caller::SignedIn { principal, session, .. } if *principal == Principal::User(id) => {
            has_verified_factor(context.rows, account, *session, context.at)?
        }
        Caller::SignedIn { .. } | Caller::System | Caller::KeyHolder(_) => true,
        Caller::Anonymous => false,
    };
    // Some clients send all fields of a user to change one.
    if is_same(context.level, present.as_ref(), Some(email)) && !(is_link && is_trusted) {
        return Ok(());
    }
    let trusted = if is_trusted {
        Some(email.clone())
    } else {
        tables::TRUSTED_EMAIL
            .get(context.rows, account, id.uuid().as_bytes())?
            .map_or(present, |row| row.value)
    };
    tables::TRUSTED_EMAIL.put(context.rows, account, id.uuid().as_bytes(), &trusted)
}

/// Call this before a usable factor is stored. If it is the first, the password alone can no longer change the trusted address,
/// or confirm an app that it has added.
pub(super) fn protect(context: &mut Context<'_>, user: UserId) -> Result<(), Rejection> {
    if context.level < level::STEP_UP || has_any(context.rows, context.account, user)? {
        return Ok(());
    }
    apps::forget_waiting(context, user)?;
    let email = user::existing(context.rows, context.account, user)?.email;
    tables::TRUSTED_EMAIL.put(context.rows, context.account, user.uuid().as_bytes(), &email)
}

/// Records that the caller's session adds this factor.
pub(super) fn record_added(context: &mut Context<'_>, factor: FactorId) -> Result<(), Rejection> {
    let Some(own) = context.caller.session().filter(|_| context.level >= level::STEP_UP) else {
        return Ok(());
    };
    tables::ADDED_FACTOR.put(context.rows, context.account, own.uuid().as_bytes(), &factor)
}

/// The factor that was last added in this session, if the user still has it. It may be an unconfirmed app.
///
/// # Errors
/// [`Rejection::Damaged`] if a row does not decode.
pub fn added_in(
    rows: &dyn Read,
    account: AccountId,
    user: UserId,
    session: SessionId,
) -> Result<Option<super::Factor>, Rejection> {
    match tables::ADDED_FACTOR.get(rows, account, session.uuid().as_bytes())? {
        Some(row) => super::find(rows, account, user, row.value),
        None => Ok(None),
    }
}
