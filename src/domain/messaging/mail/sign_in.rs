//! Sign-in with a code from a mail, for accounts that have enabled it.
//!
//! # Why the mail contains no link
//! Virus scanners open links. And a code only signs in the browser that requested it.
//!
//! # Why an unconfirmed address that the user entered gets no code
//! An attacker may have entered the address of another person. If that person signed in with a code, the attacker would
//! stay signed in as the same user. A password reset, in contrast, ends all sessions.

use super::link::{self, Purpose};
use super::outbox::Content;
use super::queue::{self, Recipient};
use super::sent::{self, Kind};
use super::{ItemId, address, invitation, must_be_configured};
use crate::{
    AccountId, Context, Label, Read, Rejection, Reply, UserId, account, openid, sign_in as policy, user,
};

/// Refuses if this kind of sign-in is not available.
///
/// # Errors
/// [`Rejection::Misplaced`] if the account has not enabled it, is closed or does not exist; [`Rejection::NoMail`].
pub fn must_be_offered(rows: &dyn Read, id: AccountId) -> Result<(), Rejection> {
    let is_open = account::find(rows, id)?.is_some_and(|row| row.value.is_open());
    if !is_open || !policy::of(rows, id)?.by_mail {
        let how = "nobody signs in by mail in this account: an administrator has to set `sign_in_by_mail`";
        return Err(Rejection::Misplaced(how.to_owned()));
    }
    must_be_configured(rows)
}

/// Sends a code to the user with this login. The reply is the same if there is no such user, because it must not reveal
/// who has an account.
pub(super) fn ask(
    context: &mut Context<'_>,
    login: &str,
    others: &[String],
    language: Option<&Label>,
) -> Result<Reply, Rejection> {
    must_be_offered(context.rows, context.account)?;
    if let Some(id) = user::find_by_spellings(context.rows, context.account, login, others)? {
        let user = user::existing(context.rows, context.account, id)?;
        if !openid::email::is_claimed(context.rows, context.account, &user)?
            && !crate::federation::exclusive::applies_to(context.rows, context.account, id)?
        {
            queue::write_to_user(context, id, language, Content::SignIn)?;
        }
    } else {
        invitation::remind(context, login, language)?;
    }
    Ok(Reply::Done)
}

/// Sends the code that a user needs in addition to the password, to add a first factor or to change factors.
pub(super) fn ask_before_factor(
    context: &mut Context<'_>,
    id: UserId,
    language: Option<&Label>,
    content: Content,
) -> Result<Reply, Rejection> {
    must_be_configured(context.rows)?;
    let user = user::existing(context.rows, context.account, id)?;
    let email = user.email.as_ref().ok_or(Rejection::NoMail)?;
    let to = Recipient { user: Some(id), email, language };
    queue::write(context, &to, content)?.ok_or_else(sent::too_much)?;
    Ok(Reply::Done)
}

/// Consumes a code that replaces the password.
pub(crate) fn use_code(context: &mut Context<'_>, user: UserId, link: ItemId) -> Result<(), Rejection> {
    let is_on = policy::of(context.rows, context.account)?.by_mail;
    if is_on { use_any_code(context, user, link) } else { Err(Rejection::BadCredentials) }
}

/// Consumes a code, also in addition to the password. All other sign-in codes of the user end too.
pub(crate) fn use_any_code(context: &mut Context<'_>, user: UserId, link: ItemId) -> Result<(), Rejection> {
    let found = link::find_valid(context.rows, context.account, user, Purpose::SignIn, link, context.at)?;
    let issued = found.filter(|issued| issued.takes_codes(context.at));
    let issued = issued.ok_or(Rejection::BadCredentials)?;
    sent::revoke(context, user, Kind::Link(Purpose::SignIn), |_| true)?;
    // The code was sent to the address, so its use confirms the address.
    address::confirmed(context, user, &issued.email)
}

/// Counts a wrong code, as long as the correct one would be accepted.
pub(crate) fn refuse_code(context: &mut Context<'_>, user: UserId, link: ItemId) -> Result<(), Rejection> {
    let found = link::find_valid(context.rows, context.account, user, Purpose::SignIn, link, context.at)?;
    match found.filter(|issued| issued.takes_codes(context.at)) {
        Some(issued) => sent::count_wrong_code(context, user, Purpose::SignIn, link, issued),
        None => Ok(()),
    }
}
