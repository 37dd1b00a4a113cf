//! Remembers who could activate a group, and has set up MFA with nothing but the password. Whoever knows that password may have done it.
//!
//! This happens without an SMTP server or an email address, where no [`MfaGate`] can ask for a code. A group with `strict_mfa` rejects
//! the activations of such a user until an administrator has [confirmed the credentials](crate::credential::authorship).

use uuid::Uuid;

use super::gate::{self, MfaGate};
use super::has_any;
use crate::openid::session as proofs;
use crate::rows::tables::UNCONFIRMED_MFA;
use crate::{AccountId, Context, Principal, Read, Rejection, UserId, audit, level};

pub fn is_unconfirmed(rows: &dyn Read, account: AccountId, user: UserId) -> bool {
    UNCONFIRMED_MFA.has(rows, account, user.uuid().as_bytes())
}

/// At most `limit` users, some of whom may be deleted.
pub fn list(rows: &dyn Read, account: AccountId, limit: usize) -> Result<Vec<UserId>, Rejection> {
    let page = UNCONFIRMED_MFA.scan(rows, account, &[], None, limit)?;
    let parse = |key: &[u8]| Uuid::from_slice(key).map(UserId::new).map_err(|_| Rejection::Damaged);
    page.iter().map(|(key, _)| parse(key)).collect()
}

/// Call this before a user gets something that leads to MFA: a factor, an identity at a provider, or an address for codes.
pub(crate) fn note(context: &mut Context<'_>, user: UserId) -> Result<(), Rejection> {
    if context.level < level::STRICT_MFA || !is_unproven(context, user)? {
        return Ok(());
    }

    UNCONFIRMED_MFA.put(context.rows, context.account, user.uuid().as_bytes(), &())?;
    audit::append_beside(context, "factor.warn", Principal::User(user).to_string(), "")
}

pub(crate) fn confirm(context: &mut Context<'_>, user: UserId) -> Result<(), Rejection> {
    UNCONFIRMED_MFA.set(context.rows, context.account, user.uuid().as_bytes(), None)
}

fn is_unproven(context: &Context<'_>, user: UserId) -> Result<bool, Rejection> {
    let (rows, account) = (&*context.rows, context.account);
    if !gate::can_activate(rows, account, user)? || is_unconfirmed(rows, account, user) {
        return Ok(false);
    }

    let shown = context.caller.session().map(|own| proofs::factors(rows, account, own)).transpose()?;
    Ok(!shown.is_some_and(|shown| proofs::is_strong(&shown))
        && !has_any(rows, account, user)?
        && MfaGate::find(rows, account, user, context.address)?.is_none())
}
