//! Decides which email addresses are reported to applications as verified.
//!
//! An administrator's word makes an address verified, but not confirmed: only a link or code shows that mails arrive there. Anybody
//! can be the administrator of an account, so the rules that protect the owner of a mailbox ask for a confirmation.

use super::settings;
use crate::authority::Caller;
use crate::rows::{Table, tables};
use crate::user::{self, User};
use crate::{AccountId, Context, Email, Principal, Read, Rejection, Reply, UserId, address, level, mail};

/// Whether the user's address is reported as verified: the user has confirmed it, an administrator has vouched for it, or the
/// account vouches for its addresses and the user did not enter this one.
pub fn is_verified(rows: &dyn Read, account: AccountId, user: &User) -> Result<bool, Rejection> {
    if is_proven(rows, account, user)? {
        return Ok(true);
    }
    if !settings::of(rows, account)?.vouches_for_emails {
        return Ok(false);
    }
    Ok(user.email.is_some() && !is_own(rows, account, user)?)
}

/// Whether the address may belong to another person: the user entered it, and nobody has confirmed it or vouched for it.
///
/// [`crate::ldap::user_prefixes`] must list the tables that this reads.
pub fn is_claimed(rows: &dyn Read, account: AccountId, user: &User) -> Result<bool, Rejection> {
    Ok(is_own(rows, account, user)? && !is_proven(rows, account, user)?)
}

/// Whether the user entered the current address.
pub(crate) fn is_own(rows: &dyn Read, account: AccountId, user: &User) -> Result<bool, Rejection> {
    names_current(&tables::OWN_EMAIL, rows, account, user)
}

/// Whether the user has confirmed the current address, or an administrator has vouched for it.
pub fn is_proven(rows: &dyn Read, account: AccountId, user: &User) -> Result<bool, Rejection> {
    Ok(mail::is_confirmed(rows, account, user)?
        || names_current(&tables::VOUCHED_EMAIL, rows, account, user)?)
}

/// Whether the table has the current address of the user.
fn names_current(
    table: &Table<Email>,
    rows: &dyn Read,
    account: AccountId,
    user: &User,
) -> Result<bool, Rejection> {
    let Some(row) = table.get(rows, account, user.id.uuid().as_bytes())? else { return Ok(false) };
    Ok(address::is_same(level::of(rows)?, Some(&row.value), user.email.as_ref()))
}

/// Makes the current address of a user verified, until it changes.
pub(crate) fn vouch(context: &mut Context<'_>, id: UserId, email: &Email) -> Result<Reply, Rejection> {
    let user = user::existing(context.rows, context.account, id)?;
    if !address::is_same(context.level, user.email.as_ref(), Some(email)) {
        let rule =
            "this is not the user's current address: look at the user again, or change the address first";
        return Err(Rejection::invalid("email", rule));
    }
    if is_proven(context.rows, context.account, &user)? {
        return Ok(Reply::Changed(false));
    }
    tables::VOUCHED_EMAIL.put(context.rows, context.account, id.uuid().as_bytes(), email)?;
    Ok(Reply::Changed(true))
}

/// The user's stored address if `text` is a spelling of it, such as the Unicode form that pages show. Otherwise `text`.
///
/// # Errors
/// [`Rejection::Invalid`] if the text is no email address.
pub fn as_stored(rows: &dyn Read, account: AccountId, id: UserId, text: &str) -> Result<Email, Rejection> {
    let stored = user::find(rows, account, id)?.and_then(|row| row.value.email);
    let stored = stored.filter(|email| address::keys_of(text).contains(&email.folded()));
    stored.map_or_else(|| Email::stored(text), Ok)
}

/// Records whether the user entered the new address.
pub(crate) fn written(
    context: &mut Context<'_>,
    user: UserId,
    email: Option<&Email>,
) -> Result<(), Rejection> {
    // Older releases do not have this table.
    if context.level < level::OPENID {
        return Ok(());
    }
    let is_own = match context.caller {
        Caller::SignedIn { principal, .. } => *principal == Principal::User(user),
        Caller::Anonymous => true,
        Caller::System | Caller::KeyHolder(_) => false,
    };
    match email {
        Some(email) if is_own => set_own(context, user, email),
        Some(_) | None => {
            forget(context, user);
            Ok(())
        }
    }
}

/// Records that the user entered this address.
pub(crate) fn set_own(context: &mut Context<'_>, user: UserId, email: &Email) -> Result<(), Rejection> {
    tables::OWN_EMAIL.put(context.rows, context.account, user.uuid().as_bytes(), email)
}

/// Records that the current address is no longer the user's own entry.
pub(crate) fn assigned(context: &mut Context<'_>, user: UserId) {
    tables::OWN_EMAIL.delete(context.rows, context.account, user.uuid().as_bytes());
}

/// Deletes who entered the address of a user, and who vouched for it.
pub(crate) fn forget(context: &mut Context<'_>, user: UserId) {
    tables::OWN_EMAIL.delete(context.rows, context.account, user.uuid().as_bytes());
    if context.level >= level::ADDRESSES {
        tables::VOUCHED_EMAIL.delete(context.rows, context.account, user.uuid().as_bytes());
    }
}
