//! Recovery codes: each works once, if the user has lost the app or the passkey.

use serde::{Deserialize, Serialize};

use super::recent::RECENT_FOR;
use super::{CONFIRM_WITHIN, Factor, FactorKind, added_in, check_new, delete, has_any, list, put_new};
use crate::mail::outbox::{Notice, notify};
use crate::{Context, FactorId, Label, Rejection, Reply, UserId, level};

/// A set of recovery codes.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct RecoveryCodes {
    /// One bit for each used code, the lowest for number 0.
    pub used: u16,
}

impl RecoveryCodes {
    /// The number of codes in a set. They are numbered from 0.
    pub const COUNT: u8 = 10;

    /// Whether the code with this number is unused.
    pub const fn has(self, number: u8) -> bool {
        number < Self::COUNT && self.used & (1 << number) == 0
    }

    /// The number of unused codes.
    pub fn left(self) -> usize {
        (0..Self::COUNT).filter(|number| self.has(*number)).count()
    }

    /// Marks a code as used. Returns whether it was unused.
    pub(super) fn take(&mut self, number: u8) -> bool {
        let is_left = self.has(number);
        if is_left {
            self.used |= 1 << number;
        }
        is_left
    }
}

pub(super) fn renew(context: &mut Context<'_>, user: UserId, id: FactorId) -> Result<Reply, Rejection> {
    check_new(context, user, id)?;
    if !has_any(context.rows, context.account, user)? {
        let rule = "recovery codes are for users who have an authenticator app, a passkey or a security key";
        return Err(Rejection::invalid("user", rule));
    }

    // The factor has had its notice, and there are no old codes to warn of.
    let comes_with_factor = (context.level >= level::FIRST_RECOVERY_CODES && are_awaited(context, user)?)
        || (context.level >= level::FIRST_PASSKEYS && has_just_joined(context, user)?);
    forget(context, user)?;
    if !comes_with_factor {
        notify(context, user, Notice::NewRecoveryCodes)?;
    }
    put_new(context, user, id, Label::parse("")?, FactorKind::RecoveryCodes(RecoveryCodes::default()))
}

pub(super) fn forget(context: &mut Context<'_>, user: UserId) -> Result<(), Rejection> {
    for factor in list(context.rows, context.account, user)? {
        if factor.is_recovery_codes() {
            delete(context, user, factor.id);
        }
    }
    Ok(())
}

/// Whether the caller's session has just added a factor, and the user has no recovery codes yet. Both belong together, and the
/// check for the factor is enough.
pub(super) fn are_awaited(context: &Context<'_>, user: UserId) -> Result<bool, Rejection> {
    let factors = list(context.rows, context.account, user)?;
    if factors.iter().any(Factor::is_recovery_codes) {
        return Ok(false);
    }
    if context.level < level::STEP_UP {
        return Ok(factors.iter().any(|factor| is_new(context, factor)));
    }
    let Some(own) = context.caller.session() else { return Ok(false) };
    let added = added_in(context.rows, context.account, user, own)?;
    Ok(added.is_some_and(|factor| !factor.is_waiting() && is_new(context, &factor)))
}

/// Whether the user has nothing but a new passkey. A link adds that before any session exists.
fn has_just_joined(context: &Context<'_>, user: UserId) -> Result<bool, Rejection> {
    let factors = list(context.rows, context.account, user)?;
    let has_only_passkey = matches!(factors.as_slice(), [only] if only.is_passkey() && is_new(context, only));
    Ok(has_only_passkey && crate::user::find_password(context.rows, context.account, user)?.is_none())
}

fn is_new(context: &Context<'_>, factor: &Factor) -> bool {
    context.at <= factor.created_at.plus(CONFIRM_WITHIN).plus(RECENT_FOR)
}
