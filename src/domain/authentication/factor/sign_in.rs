//! Verifies the second factors and passkeys of a sign-in.

use super::attempts::{self, failed_attempts, is_first_step_expired};
use super::{FactorKind, RecoveryCodes, devices, find, save, usable};
use crate::mail::outbox::{Notice, notify};
use crate::session::{Factors, First, Second, UsedPasskey};
use crate::{Context, Rejection, UserId, sms};

/// Consumes the second factor that the user presented after the password. `epoch` is the user's current epoch.
pub(crate) fn prove(context: &mut Context<'_>, shown: &Factors, epoch: u64) -> Result<(), Rejection> {
    let Factors { user, proven_at, second, first, .. } = *shown;
    let (account, at) = (context.account, context.at);
    if shown.epoch != epoch || is_first_step_expired(context.rows, account, user, proven_at, at)? {
        return Err(Rejection::BadCredentials);
    }
    let id = match second {
        Second::Totp { factor, .. }
        | Second::Sms { factor, .. }
        | Second::RecoveryCode { factor, .. }
        | Second::Passkey(UsedPasskey { factor, .. }) => factor,
        // The user may read the mails on the same device. Then the device alone would be enough to sign in.
        Second::Device { .. } if first == First::MailCode => return Err(Rejection::BadCredentials),
        Second::Device { device } => return devices::prove(context, user, device),
    };
    let found = usable(context.rows, account, user)?.into_iter().find(|factor| factor.id == id);
    let mut factor = found.ok_or(Rejection::BadCredentials)?;
    let is_good = match (&mut factor.kind, second) {
        (FactorKind::Totp(totp), Second::Totp { step, .. }) => {
            let is_new = totp.last_step < step;
            totp.last_step = step;
            is_new && failed_attempts(context.rows, account, user)?.locked_until(at).is_none()
        }
        (FactorKind::RecoveryCodes(codes), Second::RecoveryCode { number, .. }) => codes.take(number),
        (FactorKind::Passkey(passkey), Second::Passkey(used)) => {
            passkey.follow(used);
            true
        }
        (FactorKind::Sms(_), Second::Sms { message, .. }) => {
            sms::code::take(context, user, id, message)?;
            failed_attempts(context.rows, account, user)?.locked_until(at).is_none()
        }
        (
            FactorKind::Totp(_) | FactorKind::RecoveryCodes(_) | FactorKind::Passkey(_) | FactorKind::Sms(_),
            _,
        ) => false,
    };
    if !is_good {
        return Err(Rejection::BadCredentials);
    }
    factor.used_at = Some(at);
    save(context, user, &factor)?;
    if let FactorKind::RecoveryCodes(codes) = factor.kind {
        let left = u8::try_from(codes.left()).unwrap_or(RecoveryCodes::COUNT);
        notify(context, user, Notice::RecoveryCodeUsed { left })?;
    }
    attempts::succeeded(context, user)
}

/// Records the use of a passkey that replaces the password. Refuses a passkey of another user, and one that did not verify
/// its user.
pub(crate) fn prove_by_passkey(
    context: &mut Context<'_>,
    user: UserId,
    used: UsedPasskey,
) -> Result<(), Rejection> {
    let found = find(context.rows, context.account, user, used.factor)?;
    let mut factor = found.ok_or(Rejection::BadCredentials)?;
    let FactorKind::Passkey(passkey) = &mut factor.kind else { return Err(Rejection::BadCredentials) };
    if passkey.is_security_key || !used.is_verified {
        return Err(Rejection::BadCredentials);
    }
    passkey.follow(used);
    factor.used_at = Some(context.at);
    save(context, user, &factor)
}
