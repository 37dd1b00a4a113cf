//! Removes factors: a single one, all factors of a user who has lost them, or those of a deleted user.

use super::{Factor, FactorCommand, delete, existing, has_any, list, recovery_codes};
use super::{key, provider_mfa, usable};
use crate::Timestamp;
use crate::authority::Caller;
use crate::credential::{self, Cause, Revocation, tombstone};
use crate::federation::identity;
use crate::mail::outbox::{Notice, notify};
use crate::rows::tables;
use crate::{
    AccountId, Action, Context, FactorId, Principal, Read, Rejection, Reply, SessionId, UserId, level, mail,
    sign_in, sms, user,
};

/// The action that removes a factor. A lost device stays signed in without it, so with `signs_out` the user's sessions end in the
/// same step. `own` is the caller's session, which stays.
pub fn removal(user: UserId, factor: FactorId, signs_out: bool, own: SessionId) -> Action {
    let remove = Action::Factor(FactorCommand::Remove { user, factor });
    let sign_out = Action::EndSessions { principal: Principal::User(user), except: Some(own) };
    if signs_out { Action::Transaction(vec![remove, sign_out]) } else { remove }
}

pub(super) fn remove(context: &mut Context<'_>, user: UserId, id: FactorId) -> Result<Reply, Rejection> {
    let factor = existing(context, user, id)?;
    if context.level >= level::FIRST_PASSKEYS
        && matches!(context.caller, Caller::SignedIn { principal, .. } if *principal == Principal::User(user))
        && is_only_way_in(context.rows, context.account, user, &factor)?
        && !can_reset_password(context, user)?
    {
        return Err(Rejection::LastCredential);
    }

    add_tombstone(context, user, &factor)?;
    delete(context, user, id);
    sms::code::forget(context, user);
    if !has_any(context.rows, context.account, user)? {
        recovery_codes::forget(context, user)?;
    }
    // An unconfirmed app did not protect anything, so its removal needs no notice.
    if !factor.is_waiting() {
        if !factor.is_recovery_codes() && !has_any(context.rows, context.account, user)? {
            super::demand::forget(context, user);
        }
        credential::revoke(context, user, Cause::FactorRemoved)?;
        let notice = if mail::names_administrator(context, user) {
            Notice::FactorRemovedByAdministrator(factor.label)
        } else {
            Notice::FactorRemoved(factor.label)
        };
        notify(context, user, notice)?;
    }
    Ok(Reply::Done)
}

/// Whether the user could not sign in without this factor, until she has chosen a password.
pub fn is_only_way_in(
    rows: &dyn Read,
    account: AccountId,
    id: UserId,
    factor: &Factor,
) -> Result<bool, Rejection> {
    if !factor.is_passkey() {
        return Ok(false);
    }

    let has_another = user::find_password(rows, account, id)?.is_some()
        || crate::password_source::is_waiting(rows, account, id)
        || usable(rows, account, id)?.iter().any(|other| other.is_passkey() && other.id != factor.id)
        || !identity::of_user(rows, account, id)?.is_empty();
    Ok(!has_another)
}

fn can_reset_password(context: &Context<'_>, id: UserId) -> Result<bool, Rejection> {
    Ok(mail::is_configured(context.rows)?
        && user::existing(context.rows, context.account, id)?.email.is_some())
}

/// Removes an app that the source of an import has revoked. If MFA is required of the user, it stays so.
pub(crate) fn revoke_imported(
    context: &mut Context<'_>,
    user: UserId,
    id: FactorId,
) -> Result<(), Rejection> {
    let factor = existing(context, user, id)?;
    add_tombstone(context, user, &factor)?;
    delete(context, user, id);
    credential::revoke(context, user, Cause::SourceFactorRevoked)
}

pub(super) fn reset(context: &mut Context<'_>, user: UserId) -> Result<Reply, Rejection> {
    let owner = user::existing(context.rows, context.account, user)?;
    let factors = list(context.rows, context.account, user)?;
    if factors.is_empty() && !provider_mfa::was_used(context.rows, context.account, user) {
        return Ok(Reply::Changed(false));
    }

    // Unconfirmed apps neither refused nor allowed any sign-in.
    if factors.iter().all(Factor::is_waiting) {
        delete_all(context, user)?;
    } else {
        let is_required = context.level >= level::SIGN_IN_DETAILS
            && sign_in::demanded_from(context.rows, context.account, &owner)?
                .is_some_and(|from| from <= context.at);
        notify(context, user, if is_required { Notice::RequiredFactorsReset } else { Notice::FactorsReset })?;
        credential::revoke(context, user, Cause::MfaReset)?;
    }
    Ok(Reply::Changed(true))
}

pub(crate) fn revoke_all(context: &mut Context<'_>, revocation: &Revocation) -> Result<(), Rejection> {
    let user = revocation.user();

    // Those of a deleted user come back with the user.
    if revocation.cause() != Cause::UserDeleted {
        for factor in list(context.rows, context.account, user)? {
            add_tombstone(context, user, &factor)?;
        }
    }
    delete_all(context, user)
}

pub(crate) fn revoke_recovery_codes(
    context: &mut Context<'_>,
    revocation: &Revocation,
) -> Result<(), Rejection> {
    recovery_codes::forget(context, revocation.user())
}

/// Deletes the factors that were added from `since` on, except one that the current sign-in has added.
pub(crate) fn revoke_since(
    context: &mut Context<'_>,
    revocation: &Revocation,
    since: Timestamp,
) -> Result<(), Rejection> {
    let user = revocation.user();
    for factor in list(context.rows, context.account, user)? {
        let row = tables::FACTOR.revision(context.rows, context.account, &key(user, factor.id));
        let is_of_this_command = factor.created_at == context.at && row == Some(context.revision);
        if since <= factor.created_at && !is_of_this_command {
            add_tombstone(context, user, &factor)?;
            delete(context, user, factor.id);
        }
    }

    sms::code::forget(context, user);
    if !has_any(context.rows, context.account, user)? {
        recovery_codes::forget(context, user)?;
    }
    Ok(())
}

/// An unconfirmed factor signs nobody in, and no restore brings back recovery codes.
fn add_tombstone(context: &mut Context<'_>, user: UserId, factor: &Factor) -> Result<(), Rejection> {
    if factor.is_waiting() || factor.is_recovery_codes() {
        return Ok(());
    }
    tombstone::add(context, user, factor.id.uuid())
}

fn delete_all(context: &mut Context<'_>, user: UserId) -> Result<(), Rejection> {
    provider_mfa::forget(context, user)?;
    for factor in list(context.rows, context.account, user)? {
        delete(context, user, factor.id);
    }
    tables::TRUSTED_EMAIL.delete(context.rows, context.account, user.uuid().as_bytes());
    tables::FAILED_CODES.delete(context.rows, context.account, user.uuid().as_bytes());
    sms::code::forget(context, user);
    sms::quota::reset(context, user);
    Ok(())
}
