//! Authenticator apps, which show a new code every 30 seconds (TOTP, RFC 6238).

use std::fmt;

use serde::{Deserialize, Serialize};

use super::{Factor, FactorKind, check_new, delete, existing, first, list, put_new, recent, save, step_up};
use crate::mail::outbox::{Notice, notify};
use crate::openid::assurance::Assurance;
use crate::openid::session as proofs;
use crate::sign_in::{Kind, check_allowed};
use crate::{Context, FactorId, Label, Lifetime, Noun, Rejection, Reply, Timestamp, UserId};

/// An authenticator app.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Totp {
    pub secret: TotpSecret,
    /// The time step since 1970 whose code was used last. Only later ones are accepted.
    pub last_step: u64,
    /// The deadline for the first code. Until the first code, the app opens nothing; after the deadline it cannot be
    /// confirmed any more. `None` once the app is confirmed.
    pub confirm_until: Option<Timestamp>,
}

/// The secret from which an authenticator app computes its codes. Its `Debug` output hides the value.
#[derive(Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct TotpSecret([u8; 20]);

/// The most authenticator apps of one user.
pub const MAX_TOTP: usize = 5;
/// How long a new authenticator app can be confirmed.
pub const CONFIRM_WITHIN: Lifetime = Lifetime::from_secs(900);
/// The validity of one code: the time step that [`Totp::last_step`] counts.
pub const TOTP_STEP: Lifetime = Lifetime::from_secs(30);

impl TotpSecret {
    /// Takes 20 random bytes.
    pub const fn new(bytes: [u8; 20]) -> Self {
        Self(bytes)
    }

    /// The bytes, to compute codes, and to show them once to the user.
    pub const fn as_bytes(&self) -> &[u8; 20] {
        &self.0
    }
}

impl fmt::Debug for TotpSecret {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("TotpSecret(..)")
    }
}

pub(super) fn add(
    context: &mut Context<'_>,
    user: UserId,
    id: FactorId,
    label: &Label,
    secret: &TotpSecret,
) -> Result<Reply, Rejection> {
    check_room(context, user, id)?;
    first::check_caller(context, user, Assurance::TwoFactors)?;
    forget_waiting(context, user)?;
    step_up::record_added(context, id)?;
    let confirm_until = Some(context.at.plus(CONFIRM_WITHIN));
    let kind = FactorKind::Totp(Totp { secret: secret.clone(), last_step: 0, confirm_until });
    put_new(context, user, id, label.clone(), kind)
}

/// Adds an app that a new user has confirmed at a previous provider.
pub(crate) fn import_app(
    context: &mut Context<'_>,
    user: UserId,
    id: FactorId,
    secret: &TotpSecret,
) -> Result<(), Rejection> {
    check_room(context, user, id)?;
    step_up::protect(context, user)?;
    let kind = FactorKind::Totp(Totp { secret: secret.clone(), last_step: 0, confirm_until: None });
    put_new(context, user, id, Label::parse("Authenticator app")?, kind).map(drop)
}

fn check_room(context: &Context<'_>, user: UserId, id: FactorId) -> Result<(), Rejection> {
    check_new(context, user, id)?;
    check_allowed(context.rows, context.account, Kind::Totp)?;
    let factors = list(context.rows, context.account, user)?;
    if factors.iter().filter(|factor| factor.is_active_totp()).count() >= MAX_TOTP {
        let what = "authenticator apps of one user".to_owned();
        return Err(Rejection::LimitReached { what, limit: MAX_TOTP as u64 });
    }
    Ok(())
}

pub(super) fn confirm(
    context: &mut Context<'_>,
    user: UserId,
    id: FactorId,
    step: u64,
) -> Result<Reply, Rejection> {
    let mut factor = existing(context, user, id)?;
    let FactorKind::Totp(totp) = &mut factor.kind else { return Err(Rejection::NotFound(Noun::Factor)) };
    match totp.confirm_until {
        None => return Ok(Reply::Changed(false)),
        Some(until) if until <= context.at => return Err(Rejection::NotFound(Noun::Factor)),
        Some(_) => {}
    }
    (totp.confirm_until, totp.last_step) = (None, step);
    activate(context, user, factor, proofs::Factor::Totp)
}

/// Stores an app or a phone whose first code was right.
pub(super) fn activate(
    context: &mut Context<'_>,
    user: UserId,
    factor: Factor,
    proof: proofs::Factor,
) -> Result<Reply, Rejection> {
    super::unconfirmed::note(context, user)?;
    step_up::protect(context, user)?;
    step_up::record_added(context, factor.id)?;
    first::switch_on(context, user)?;
    recent::record_new(context, user, proof)?;
    save(context, user, &factor)?;
    notify(context, user, Notice::FactorAdded(factor.label))?;
    Ok(Reply::Changed(true))
}

/// Deletes the unconfirmed app or phone of the user. There is at most one.
pub(super) fn forget_waiting(context: &mut Context<'_>, user: UserId) -> Result<(), Rejection> {
    for factor in list(context.rows, context.account, user)? {
        if factor.is_waiting() {
            delete(context, user, factor.id);
        }
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_secret_is_not_printed() {
        let secret = TotpSecret::new([77; 20]);
        assert_eq!(secret.as_bytes(), &[77; 20]);
        let totp = Totp { secret, last_step: 0, confirm_until: None };
        assert_eq!(format!("{totp:?}"), "Totp { secret: TotpSecret(..), last_step: 0, confirm_until: None }");
    }
}
