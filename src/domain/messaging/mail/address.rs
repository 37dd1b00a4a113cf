//! Confirmed email addresses, and the links that confirm and restore them.
//!
//! An address is confirmed if its user has used a link or code that was sent there, and has had the address ever since.

use serde::{Deserialize, Serialize};

use super::link::{self, Purpose};
use super::outbox::Content;
use super::queue::{self, Recipient};
use super::sent::{self, Kind};
use super::{ItemId, address_change, author, must_be_configured};
use crate::address::is_same;
use crate::authority::Caller;
use crate::credential::{self, Bounds, Cause};
use crate::federation::exclusive;
use crate::rows::tables;
use crate::user::{self, User, UserChanges};
use crate::{
    AccountId, Context, Email, Label, Principal, Read, Rejection, Reply, SessionId, Timestamp, UserId,
    directory, level, openid,
};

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
pub fn confirmed_email(
    rows: &dyn Read,
    account: AccountId,
    user: &User,
) -> Result<Option<ConfirmedEmail>, Rejection> {
    confirmation_of(rows, account, user.id, user.email.as_ref())
}

/// The stored confirmation of a user, if it is about this address.
pub(super) fn confirmation_of(
    rows: &dyn Read,
    account: AccountId,
    user: UserId,
    email: Option<&Email>,
) -> Result<Option<ConfirmedEmail>, Rejection> {
    let Some(row) = tables::CONFIRMED_EMAIL.get(rows, account, user.uuid().as_bytes())? else {
        return Ok(None);
    };
    Ok(is_same(level::of(rows)?, Some(&row.value.email), email).then_some(row.value))
}

/// Whether the current address of the user is confirmed.
pub fn is_confirmed(rows: &dyn Read, account: AccountId, user: &User) -> Result<bool, Rejection> {
    Ok(confirmed_email(rows, account, user)?.is_some())
}

/// Refuses actions that only the owner of the address may do, as long as a link can restore the user's former address. This
/// applies only if the former address was confirmed.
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

pub(crate) fn confirmed(context: &mut Context<'_>, user: UserId, email: &Email) -> Result<(), Rejection> {
    let confirmed = ConfirmedEmail { email: email.clone(), at: context.at, session: None };
    save(context, user, &confirmed)
}

/// Confirms an address on the word of a directory or an import.
pub(crate) fn confirm_assigned(
    context: &mut Context<'_>,
    user: UserId,
    email: &Email,
) -> Result<(), Rejection> {
    // A password from the very time of the confirmation would count as set through a link: see `factor::takes_mail_code`.
    let at = Timestamp(context.at.0.saturating_sub(1));
    save(context, user, &ConfirmedEmail { email: email.clone(), at, session: None })
}

pub(super) fn save(
    context: &mut Context<'_>,
    user: UserId,
    confirmed: &ConfirmedEmail,
) -> Result<(), Rejection> {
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
    let current = user::existing(context.rows, context.account, id)?.email;
    if !is_same(context.level, current.as_ref(), Some(email)) {
        directory::guard::user(context, id)?;
    }
    if context.level >= level::ADDRESSES {
        // The user may have mistyped an earlier address, and a stranger has its link.
        let mut earlier = sent::to(context.rows, context.account, id, Kind::Link(Purpose::Address))?;
        earlier.retain(|(_, issued)| !is_same(context.level, Some(&issued.email), Some(email)));
        sent::revoke(context, id, Kind::Link(Purpose::Address), |link| {
            earlier.iter().any(|(other, _)| *other == link)
        })?;
    }
    let to = Recipient { user: Some(id), email, language };
    let link = queue::write(context, &to, Content::ConfirmAddress)?.ok_or_else(sent::too_much)?;
    author::record(context, link)?;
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
    address_change::by_link(context, id, link, &issued.email)?;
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
    exclusive::check_own_address(context.rows, context.account, id, Some(&issued.email))?;
    address_change::take_back(context, id, &issued.email)?;
    let changes = UserChanges { email: Some(issued.email.clone()), ..UserChanges::default() };
    if user::change(context, &before, &changes)? {
        openid::email::written(context, id, Some(&issued.email))?;
    }
    confirmed(context, id, &issued.email)?;

    let since = (context.level >= level::GUARDS).then_some(issued.issued_at);
    credential::revoke_within(context, id, Cause::EmailRestored, Bounds { since, ..Bounds::default() })?;
    // Older links stay valid: if an attacker changed the address twice, the later link went to the attacker's address.
    sent::revoke(context, id, Kind::Link(Purpose::Undo), |other| other >= link)?;
    let to = Recipient { user: Some(id), email: &issued.email, language: None };
    queue::write_always(context, &to, Content::AddressRestored)?;
    Ok(Reply::Done)
}
