//! Requires MFA of a single user, whose factor at a previous identity provider could not be imported, or was removed by a link.
//!
//! The requirement works like that of the account without a grace period: see [`crate::sign_in::demanded_from`]. It outlasts
//! the first factor, because a passkey alone would not turn MFA on. It ends when the user's last factor is removed, which
//! turns MFA off for other users too. After a reset of all factors, the user must add a new one.

use crate::rows::tables;
use crate::{AccountId, Context, Read, Rejection, UserId};

/// Whether MFA is required of this user, whatever the account requires.
pub fn applies_to(rows: &dyn Read, account: AccountId, user: UserId) -> bool {
    tables::FACTOR_DEMAND.has(rows, account, user.uuid().as_bytes())
}

/// A user without a factor must add one at the next sign-in.
pub(crate) fn from_user(context: &mut Context<'_>, user: UserId) -> Result<(), Rejection> {
    tables::FACTOR_DEMAND.put(context.rows, context.account, user.uuid().as_bytes(), &())
}

pub(crate) fn forget(context: &mut Context<'_>, user: UserId) {
    if applies_to(context.rows, context.account, user) {
        tables::FACTOR_DEMAND.delete(context.rows, context.account, user.uuid().as_bytes());
    }
}
