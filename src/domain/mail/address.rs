//! Confirmed e-mail addresses, and the mails and links after a change of the address.

use serde::{Deserialize, Serialize};

use super::super::authority::Caller;
use super::super::rows::tables;
use super::super::user::{self, User, UserChanges};
use super::super::{
    AccountId, Context, Email, Label, Principal, Read, Rejection, Reply, SessionId, Timestamp, UserId,
    session,
};
use super::link::{self, IssuedLink, Purpose};
use super::outbox::Content;
use super::queue::{self, Recipient};
use super::sent::{self, Kind};
use super::{ItemId, is_configured, must_be_configured};

/// An address that its user has confirmed.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ConfirmedEmail {
    pub email: Email,
    /// The time of the last confirmation.
    pub at: Timestamp,
    /// The session in which the user entered the code; `None` if the user opened the link.
    pub session: Option<SessionId>,
}

/// The current address of the user, if it is confirmed.
///
/// # Errors
/// [`Rejection::Damaged`] if the row does not decode.
pub fn confirmed_email(
    rows: &dyn Read,
    account: AccountId,
    user: &User,
) -> Result<Option<ConfirmedEmail>, Rejection> {
    let confirmed = tables::CONFIRMED_EMAIL.get(rows, account, user.id.uuid().as_bytes())?;
    Ok(confirmed.map(|row| row.value).filter(|confirmed| Some(&confirmed.email) == user.email.as_ref()))
}

/// Whether the current address of the user is confirmed.
///
/// # Errors
/// As [`confirmed_email`].
pub fn is_confirmed(rows: &dyn Read, account: AccountId, user: &User) -> Result<bool, Rejection> {
    Ok(confirmed_email(rows, account, user)?.is_some())
}

/// Refuses actions that only the owner of the address may do, as long as a link can restore the user's former address. This
/// applies only if the former address was confirmed.
///
/// # Errors
/// [`Rejection::AddressChanged`]; [`Rejection::Damaged`] if a row does not decode.
pub fn check_former(
    rows: &dyn Read,
    account: AccountId,
    user: UserId,
    now: Timestamp,
) -> Result<(), Rejection> {
    let links = sent::to(rows, account, user, Kind::Link(Purpose::Undo))?.into_iter();
    let valid = links.filter(|(_, issued)| issued.is_confirmed && now < issued.expires_at);
    match valid.map(|(_, issued)| issued.expires_at).max() {
        Some(until) => Err(Rejection::AddressChanged { until }),
        None => Ok(()),
    }
}

pub(super) fn confirmed(context: &mut Context<'_>, user: UserId, email: &Email) -> Result<(), Rejection> {
    let confirmed = ConfirmedEmail { email: email.clone(), at: context.at, session: None };
    save(context, user, &confirmed)
}

fn save(context: &mut Context<'_>, user: UserId, confirmed: &ConfirmedEmail) -> Result<(), Rejection> {
    tables::CONFIRMED_EMAIL.put(context.rows, context.account, user.uuid().as_bytes(), confirmed)
}

pub(super) fn forget(context: &mut Context<'_>, user: UserId) {
    tables::CONFIRMED_EMAIL.delete(context.rows, context.account, user.uuid().as_bytes());
}

/// Sends a link to an address that the user has, or wants to have. The reply must not reveal whose address it is.
pub(super) fn ask(
    context: &mut Context<'_>,
    id: UserId,
    email: &Email,
    language: Option<&Label>,
) -> Result<Reply, Rejection> {
    must_be_configured(context.rows)?;
    user::existing(context.rows, context.account, id)?;
    let to = Recipient { user: Some(id), email, language };
    queue::write(context, &to, Content::ConfirmAddress)?.ok_or_else(sent::too_much)?;
    Ok(Reply::Done)
}

/// Sets the user's address to the one that the link was sent to, and confirms it.
pub(super) fn confirm(context: &mut Context<'_>, id: UserId, link: ItemId) -> Result<Reply, Rejection> {
    let issued = link::get_valid(context, id, Purpose::Address, link)?;
    // A signed-in user has entered the code instead. Codes can be guessed, so the attempts are limited.
    if let Caller::SignedIn { principal, .. } = context.caller
        && (*principal != Principal::User(id) || !issued.takes_codes(context.at))
    {
        return Err(Rejection::LinkExpired);
    }
    let changes = UserChanges { email: Some(issued.email.clone()), ..UserChanges::default() };
    user::update(context, id, &changes)?;
    sent::revoke(context, id, Kind::Link(Purpose::Address), |_| true)?;
    let (at, session) = (context.at, context.caller.session());
    save(context, id, &ConfirmedEmail { email: issued.email, at, session })?;
    Ok(Reply::Done)
}

/// Counts a wrong code, as long as the correct one would be accepted.
pub(super) fn refuse_code(context: &mut Context<'_>, id: UserId, link: ItemId) -> Result<Reply, Rejection> {
    let issued = link::get_valid(context, id, Purpose::Address, link)?;
    if !issued.takes_codes(context.at) {
        return Ok(Reply::Changed(false));
    }
    sent::count_wrong_code(context, id, Purpose::Address, link, issued)?;
    Ok(Reply::Changed(true))
}

/// Restores the address that the link was sent to. The person who changed it gets no mail, is signed out, and may know the
/// password. So the password is deleted, and a link to set a new one is sent.
pub(super) fn undo(context: &mut Context<'_>, id: UserId, link: ItemId) -> Result<Reply, Rejection> {
    let issued = link::get_valid(context, id, Purpose::Undo, link)?;
    must_be_configured(context.rows)?;
    let before = user::existing(context.rows, context.account, id)?;
    let changes = UserChanges { email: Some(issued.email.clone()), ..UserChanges::default() };
    user::change(context, &before, &changes)?;
    confirmed(context, id, &issued.email)?;
    user::forget_password(context, id);
    session::end_all(context, &Principal::User(id), None)?;
    sent::revoke_all_but_undo(context, id)?;
    // Older links stay valid: if an attacker changed the address twice, the later link went to the attacker's address.
    sent::revoke(context, id, Kind::Link(Purpose::Undo), |other| other >= link)?;
    let to = Recipient { user: Some(id), email: &issued.email, language: None };
    queue::write_always(context, &to, Content::AddressRestored)?;
    Ok(Reply::Done)
}

/// Notifies the old address that the user has a new address, or none. If the user changed it, or an attacker in the user's
/// session, the mail contains a link that restores the old address.
pub(crate) fn address_changed(
    context: &mut Context<'_>,
    before: &User,
    now: Option<&Email>,
) -> Result<(), Rejection> {
    sent::revoke_all_but_undo(context, before.id)?;
    let Some(old) = &before.email else { return Ok(()) };
    let is_same = now.is_some_and(|now| now.folded() == old.folded());
    if is_same || end_undo_to(context, before.id, now)? || !is_configured(context.rows)? {
        return Ok(());
    }
    let is_own = match context.caller {
        Caller::SignedIn { principal, .. } => *principal == Principal::User(before.id),
        // The user has opened the link that was sent to the new address.
        Caller::Anonymous => true,
        Caller::System | Caller::KeyHolder(_) => false,
    };
    let to = Recipient { user: Some(before.id), email: old, language: None };
    let content =
        if is_own { Content::AddressChanged { now: now.cloned() } } else { Content::AddressReplaced };
    // Without this mail the change is refused. Otherwise an attacker could first use up the mails that restore the address.
    if queue::write(context, &to, content)?.is_none() && is_own {
        return Err(sent::too_much());
    }
    Ok(())
}

/// Ends the link that would restore the address that the user has again, and all later links: they went to the addresses of an
/// attacker. Returns whether there was such a link. If the address was confirmed before, it is confirmed again.
fn end_undo_to(context: &mut Context<'_>, user: UserId, now: Option<&Email>) -> Result<bool, Rejection> {
    let undo = Kind::Link(Purpose::Undo);
    let is_valid = |issued: &IssuedLink| {
        context.at < issued.expires_at && now.is_some_and(|now| now.folded() == issued.email.folded())
    };
    let links = sent::to(context.rows, context.account, user, undo)?;
    let Some((first, issued)) = links.into_iter().find(|(_, issued)| is_valid(issued)) else {
        return Ok(false);
    };
    sent::revoke(context, user, undo, |other| other >= first)?;
    if let Some(now) = now.filter(|_| issued.is_confirmed) {
        save(context, user, &ConfirmedEmail { email: now.clone(), at: issued.issued_at, session: None })?;
    }
    Ok(true)
}
