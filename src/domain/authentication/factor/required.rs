//! Decides who needs MFA, and what that means for each way in.

use super::{Factor, has_any, usable};
use crate::access_request::activation;
use crate::federation::sessions;
use crate::openid::assurance::Assurance;
use crate::openid::session as proofs;
use crate::sign_in::{self, demanded_from};
use crate::user::{self, User};
use crate::{AccountId, FactorId, Read, Rejection, SessionId, Timestamp, UserId, level, session};

/// Something that a user does without a second factor, or without a recent one.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Way {
    /// The first step of a sign-in. An application may want MFA of all users who have a factor.
    SignIn { wants_mfa: bool },
    /// A credential that cannot ask for a factor, with the assurance of the sign-in that it comes from.
    Standing(Assurance),
    /// A sensitive action in this session.
    StepUp(SessionId),
}

/// Whether the user needs a second factor to go this way.
pub(crate) fn lacks_mfa(
    rows: &dyn Read,
    account: AccountId,
    user: &User,
    way: Way,
    now: Timestamp,
) -> Result<bool, Rejection> {
    match way {
        Way::SignIn { wants_mfa } => {
            Ok(is_required(rows, account, user, now)? || (wants_mfa && has_any(rows, account, user.id)?))
        }
        Way::Standing(assurance) => {
            Ok(assurance == Assurance::Password && is_required(rows, account, user, now)?)
        }
        // With a provider's MFA, a user can be required to have MFA and still have no factor here.
        Way::StepUp(session) => Ok(is_required(rows, account, user, now)?
            && (has_any(rows, account, user.id)?
                || sessions::via(rows, account, session)?.is_some()
                || !predates_requirement(rows, account, user, session)?)),
    }
}

/// Such a session stays as it was, so that the administrator who has required MFA can undo that.
fn predates_requirement(
    rows: &dyn Read,
    account: AccountId,
    user: &User,
    id: SessionId,
) -> Result<bool, Rejection> {
    if level::of(rows)? < level::GUARDS {
        return Ok(true);
    }

    let session = session::find(rows, account, id)?.ok_or(Rejection::Unauthenticated)?.value;
    let signed_in_at = match proofs::find(rows, account, id)? {
        Some(of_application) => of_application.authenticated_at,
        None => proofs::authenticated_at(rows, account, &session)?,
    };
    Ok(demanded_from(rows, account, user)?.is_none_or(|from| signed_in_at <= from))
}

/// Whether a user with these usable factors needs one to sign in, whatever the account requires.
pub(crate) fn turn_on_mfa(rows: &dyn Read, account: AccountId, factors: &[Factor]) -> bool {
    factors.iter().any(Factor::is_always_asked)
        || (factors.iter().any(Factor::is_passkey) && sign_in::passkeys_enable_mfa(rows, account))
}

/// Whether the user needs a second factor to sign in: the user has an authenticator app, a phone or a security key, or the
/// account or an activation requires one by now.
pub fn is_required(
    rows: &dyn Read,
    account: AccountId,
    user: &User,
    now: Timestamp,
) -> Result<bool, Rejection> {
    is_required_with(rows, account, user, &usable(rows, account, user.id)?, now)
}

/// Whether a second factor is required only because of this factor.
pub fn is_required_because_of(
    rows: &dyn Read,
    account: AccountId,
    user: &User,
    factor: FactorId,
    now: Timestamp,
) -> Result<bool, Rejection> {
    let mut factors = usable(rows, account, user.id)?;
    let is_required = is_required_with(rows, account, user, &factors, now)?;
    factors.retain(|other| other.id != factor);
    Ok(is_required && !is_required_with(rows, account, user, &factors, now)?)
}

fn is_required_with(
    rows: &dyn Read,
    account: AccountId,
    user: &User,
    factors: &[Factor],
    now: Timestamp,
) -> Result<bool, Rejection> {
    if turn_on_mfa(rows, account, factors) || activation::requires_mfa(rows, account, user.id) {
        return Ok(true);
    }
    // The grace period applies only to users without a second factor.
    let has_any = !factors.iter().all(Factor::is_recovery_codes);
    Ok(demanded_from(rows, account, user)?.is_some_and(|from| has_any || from <= now))
}

/// Whether the user has a second factor and needs it to sign in.
pub fn is_on(rows: &dyn Read, account: AccountId, user: UserId, now: Timestamp) -> Result<bool, Rejection> {
    if !has_any(rows, account, user)? {
        return Ok(false);
    }
    is_required(rows, account, &user::existing(rows, account, user)?, now)
}
