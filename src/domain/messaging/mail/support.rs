//! The support address of an account, which its emails name as a contact.
//!
//! # Why it must be confirmed
//! All accounts send as the operator's sender. Without a confirmation, any account could direct people to a stranger's mailbox.

use super::link::{self, IssuedLink, Purpose};
use super::outbox::Content;
use super::queue::{self, Recipient};
use super::sent::{self, Kind};
use super::{ItemId, author, must_be_configured};
use crate::rows::tables;
use crate::{AccountId, Context, Email, Label, Read, Rejection, Reply, Timestamp, UserId};

/// The user by which the links are stored. It is the same for every address, so the limits on emails apply to the account.
pub(super) const NOBODY: UserId = UserId::new(uuid::Uuid::nil());

/// The confirmed support address.
pub fn find(rows: &dyn Read, account: AccountId) -> Result<Option<Email>, Rejection> {
    Ok(tables::SUPPORT_ADDRESS.get(rows, account, &[])?.map(|row| row.value))
}

/// The link to an address that is not confirmed yet.
pub fn pending(rows: &dyn Read, account: AccountId, now: Timestamp) -> Result<Option<IssuedLink>, Rejection> {
    Ok(link::newest(rows, account, NOBODY, Purpose::Support, now)?.map(|(_, issued)| issued))
}

/// Sends a link to the address, and revokes earlier links. The confirmed address stays until the link is used.
pub(super) fn ask(
    context: &mut Context<'_>,
    email: &Email,
    language: Option<&Label>,
) -> Result<Reply, Rejection> {
    // Email programs would read `www.example.com/a@example.org` as a URL.
    if !email.as_str().chars().all(|c| c.is_alphanumeric() || "@._+-".contains(c)) {
        return Err(Rejection::invalid("email", "a support address has only letters, digits, and . _ + -"));
    }
    must_be_configured(context.rows)?;
    revoke_links(context)?;
    let to = Recipient { user: None, email, language };
    let link = queue::write(context, &to, Content::ConfirmSupport)?.ok_or_else(sent::too_much)?;
    author::record(context, link)?;
    Ok(Reply::Done)
}

pub(super) fn confirm(context: &mut Context<'_>, link: ItemId) -> Result<Reply, Rejection> {
    let issued = link::get_valid(context, NOBODY, Purpose::Support, link)?;
    revoke_links(context)?;
    tables::SUPPORT_ADDRESS.put(context.rows, context.account, &[], &issued.email)?;
    Ok(Reply::Done)
}

/// Removes the confirmed address and the pending one.
pub(super) fn remove(context: &mut Context<'_>) -> Result<Reply, Rejection> {
    let is_confirmed = find(context.rows, context.account)?.is_some();
    let is_pending = pending(context.rows, context.account, context.at)?.is_some();
    revoke_links(context)?;
    if is_confirmed {
        tables::SUPPORT_ADDRESS.delete(context.rows, context.account, &[]);
    }
    Ok(Reply::Changed(is_confirmed || is_pending))
}

fn revoke_links(context: &mut Context<'_>) -> Result<(), Rejection> {
    sent::revoke(context, NOBODY, Kind::Link(Purpose::Support), |_| true)
}
