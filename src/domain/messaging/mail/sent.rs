//! The mails that each recipient got: the valid links, and the limits on the number of mails.
//!
//! # Why mails without a link have a row here
//! Mails are sorted by their creation. These rows are sorted by recipient, so few rows must be read to count the mails
//! of one recipient.
//!
//! # Why a link that was used keeps its row
//! It still counts towards the limit. Otherwise an attacker could use links, or change the own address, to send any
//! number of mails to other people.
//!
//! # Why some kinds are counted separately
//! Strangers can cause them, and could use up the limit for the other kinds.
//!
//! # Why sign-in codes do not count after they are used
//! Only the owner of the mailbox can use one, and needs a new code for the next sign-in.

use sha2::{Digest, Sha256};

use super::link::{IssuedLink, Purpose};
use super::outbox::{Content, Mail};
use super::{ItemId, address, support};
use crate::credential::Revocation;
use crate::rows::tables;
use crate::{AccountId, Context, Email, Lifetime, Read, Rejection, Timestamp, UserId};

/// The kinds by which mails are counted.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Kind {
    /// Mails with a link for this purpose.
    Link(Purpose),
    /// Replies to people who want to register, and the notices that their registration awaits approval.
    Registration,
    /// Replies to directory users who ask for a new password.
    DirectoryPassword,
    /// Notices about a sign-in from a new address.
    NewSignIn,
    /// Notices about alerts.
    Alert,
    /// Notices about access requests, which any eligible user can cause.
    AccessRequest,
    /// Notices to reviewers. Whoever starts reviews must not use up the other notices.
    AccessReview,
    /// Notices that somebody has activated administrative rights. An intruder must not silence them with other mails first.
    Activation,
    /// Notices of a shorter retention. Likewise.
    Retention,
    /// Test mails. An attacker could otherwise use them to block the notices.
    Test,
    /// Notices to an address that the user left without confirming it. They must not use up the other notices either.
    UnconfirmedAddress,
    /// All other mails without a link.
    Notice,
}

/// The most mails of one kind with a link per recipient, in 15 minutes and in a day.
const IN_A_QUARTER: usize = 3;
const IN_A_DAY: usize = 10;
/// The most notices per recipient in a day.
pub(super) const NOTICES_A_DAY: usize = 30;
const NEW_SIGN_INS_A_DAY: usize = 3;
const ALERTS_A_DAY: usize = 5;
const ACCESS_REQUESTS_A_DAY: usize = 100;
const QUARTER: Lifetime = Lifetime::from_secs(900);
pub(super) const DAY: Lifetime = Lifetime::from_secs(86_400);

impl Kind {
    /// The byte for this kind in keys.
    const fn tag(self) -> u8 {
        match self {
            Self::Link(purpose) => purpose.tag(),
            Self::UnconfirmedAddress => 0xf0,
            Self::Alert => 0xf1,
            Self::DirectoryPassword => 0xf5,
            Self::AccessRequest => 0xf7,
            Self::AccessReview => 0xf8,
            Self::Activation => 0xf9,
            Self::Retention => 0xfa,
            Self::Test => 0xfc,
            Self::Registration => 0xfd,
            Self::NewSignIn => 0xfe,
            Self::Notice => 0xff,
        }
    }
}

/// All stored mails of a kind to a recipient, the oldest first.
pub(super) fn to(
    rows: &dyn Read,
    account: AccountId,
    recipient: UserId,
    kind: Kind,
) -> Result<Vec<(ItemId, IssuedLink)>, Rejection> {
    let of_kind = [recipient.uuid().as_bytes().as_slice(), &[kind.tag()]].concat();
    let found = tables::MAIL_LINK.scan(rows, account, &of_kind, None, usize::MAX)?;
    let named = |key: &[u8]| key.get(of_kind.len()..).and_then(ItemId::from_bytes).ok_or(Rejection::Damaged);
    found.into_iter().map(|(key, row)| Ok((named(&key)?, row.value))).collect()
}

/// The ids of all mails to a user.
pub(super) fn all_of(rows: &dyn Read, account: AccountId, user: UserId) -> Result<Vec<ItemId>, Rejection> {
    let found = tables::MAIL_LINK.scan(rows, account, user.uuid().as_bytes(), None, usize::MAX)?;
    let named = |key: &[u8]| key.get(17..).and_then(ItemId::from_bytes).ok_or(Rejection::Damaged);
    found.iter().map(|(key, _)| named(key)).collect()
}

/// Whether the recipient has received the maximum number of mails of this kind. Without this limit, strangers could fill
/// the mailbox.
pub(super) fn is_too_much(context: &Context<'_>, recipient: UserId, kind: Kind) -> Result<bool, Rejection> {
    let mut mails = to(context.rows, context.account, recipient, kind)?;
    if kind == Kind::Link(Purpose::SignIn) {
        // A code that ended early does not count: only its user or an administrator can end it.
        mails.retain(|(_, issued)| issued.issued_at.plus(Purpose::SignIn.lifetime()) <= issued.expires_at);
    }
    let within =
        |time: Lifetime| mails.iter().filter(|(_, issued)| context.at < issued.issued_at.plus(time)).count();
    Ok(match kind {
        // Without this exception, strangers could prevent a user from getting a new password or a code for the rest of
        // the day.
        Kind::Link(of @ (Purpose::NewPassword | Purpose::SignIn)) if within(of.lifetime()) == 0 => false,
        Kind::DirectoryPassword if within(Purpose::NewPassword.lifetime()) == 0 => false,
        Kind::Link(_) | Kind::Registration | Kind::UnconfirmedAddress | Kind::DirectoryPassword => {
            within(QUARTER) >= IN_A_QUARTER || within(DAY) >= IN_A_DAY
        }
        Kind::NewSignIn => within(DAY) >= NEW_SIGN_INS_A_DAY,
        Kind::Alert => within(QUARTER) > 0 || within(DAY) >= ALERTS_A_DAY,
        Kind::AccessRequest | Kind::Activation => within(DAY) >= ACCESS_REQUESTS_A_DAY,
        Kind::Notice | Kind::Test | Kind::AccessReview | Kind::Retention => within(DAY) >= NOTICES_A_DAY,
    })
}

/// When the limits allow the next email that confirms an address of the user, or has a code for a change of factors.
pub fn next_confirmation_at(
    rows: &dyn Read,
    account: AccountId,
    user: UserId,
) -> Result<Timestamp, Rejection> {
    let mails = to(rows, account, user, Kind::Link(Purpose::Address))?;
    let free_at = |most: usize, time: Lifetime| {
        mails.iter().rev().nth(most - 1).map_or(Timestamp(0), |(_, issued)| issued.issued_at.plus(time))
    };
    Ok(free_at(IN_A_QUARTER, QUARTER).max(free_at(IN_A_DAY, DAY)))
}

/// The error for signed-in callers. Other callers must not learn whether the user exists.
pub(super) fn too_much() -> Rejection {
    let what = format!("mails of a kind in 15 minutes, and {IN_A_DAY} in a day: try again later");
    Rejection::LimitReached { what, limit: IN_A_QUARTER as u64 }
}

/// Records a mail with its link.
pub(super) fn issue(
    context: &mut Context<'_>,
    recipient: UserId,
    kind: Kind,
    link: ItemId,
    email: &Email,
    expires_at: Timestamp,
) -> Result<(), Rejection> {
    // If the user is getting a new address, this is still the old one.
    let is_confirmed =
        address::confirmation_of(context.rows, context.account, recipient, Some(email))?.is_some();
    let (issued_at, email) = (context.at, email.clone());
    let issued = IssuedLink { issued_at, expires_at, email, wrong_codes: 0, is_confirmed };
    tables::MAIL_LINK.put(context.rows, context.account, &key(recipient, kind, link), &issued)
}

/// Counts a wrong code.
pub(super) fn count_wrong_code(
    context: &mut Context<'_>,
    user: UserId,
    purpose: Purpose,
    link: ItemId,
    issued: IssuedLink,
) -> Result<(), Rejection> {
    let issued = IssuedLink { wrong_codes: issued.wrong_codes.saturating_add(1), ..issued };
    tables::MAIL_LINK.put(context.rows, context.account, &key(user, Kind::Link(purpose), link), &issued)
}

/// Ends the links of a kind that pass `is_meant`.
pub(super) fn revoke(
    context: &mut Context<'_>,
    recipient: UserId,
    kind: Kind,
    is_meant: impl Fn(ItemId) -> bool,
) -> Result<(), Rejection> {
    for (link, issued) in to(context.rows, context.account, recipient, kind)? {
        if is_meant(link) && context.at < issued.expires_at {
            let issued = IssuedLink { expires_at: context.at, ..issued };
            tables::MAIL_LINK.put(context.rows, context.account, &key(recipient, kind, link), &issued)?;
        }
    }
    Ok(())
}

/// Ends the links and codes of a user, except those that restore an address.
pub(crate) fn revoke_links(context: &mut Context<'_>, revocation: &Revocation) -> Result<(), Rejection> {
    for purpose in [Purpose::NewPassword, Purpose::Address, Purpose::SignIn] {
        revoke(context, revocation.user(), Kind::Link(purpose), |_| true)?;
    }
    Ok(())
}

pub(crate) fn revoke_undo_links(context: &mut Context<'_>, revocation: &Revocation) -> Result<(), Rejection> {
    revoke(context, revocation.user(), Kind::Link(Purpose::Undo), |_| true)
}

/// Whether the link in the mail is still valid.
pub(super) fn is_current(context: &Context<'_>, mail: &Mail) -> Result<bool, Rejection> {
    let found = tables::MAIL_LINK.get(context.rows, context.account, &key_of(mail))?;
    Ok(found.is_some_and(|row| context.at < row.value.expires_at))
}

/// Deletes the row for a mail that is deleted.
pub(super) fn forget(context: &mut Context<'_>, mail: &Mail) {
    tables::MAIL_LINK.delete(context.rows, context.account, &key_of(mail));
}

/// The id by which mails to a recipient are counted. Without a user, it is derived from the address.
pub(super) fn recipient_id(user: Option<UserId>, email: &Email) -> UserId {
    user.unwrap_or_else(|| derive_id(b"email\0", email))
}

fn derive_id(prefix: &[u8], email: &Email) -> UserId {
    let hash: [u8; 32] = Sha256::digest([prefix, email.folded().as_bytes()].concat()).into();
    let mut bytes = [0; 16];
    bytes.iter_mut().zip(hash).for_each(|(to, from)| *to = from);
    UserId::new(uuid::Builder::from_custom_bytes(bytes).into_uuid())
}

/// The same for an email with this content.
pub(super) fn counted_by(user: Option<UserId>, email: &Email, content: &Content) -> UserId {
    // Otherwise one organization could use up the limit of another, or learn whom that has invited.
    if let Content::OrganizationInvitation(organization) = content {
        return derive_id(organization.uuid().as_bytes(), email);
    }
    if *content == Content::ConfirmSupport { support::NOBODY } else { recipient_id(user, email) }
}

fn key_of(mail: &Mail) -> Vec<u8> {
    key(counted_by(mail.user, &mail.to, &mail.content), mail.content.kind(), mail.id)
}

pub(super) fn key(recipient: UserId, kind: Kind, link: ItemId) -> Vec<u8> {
    [recipient.uuid().as_bytes().as_slice(), &[kind.tag()], &link.to_bytes()].concat()
}
