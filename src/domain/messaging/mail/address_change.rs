//! What follows a change of a user's email address: the confirmation ends, and the old address is told.
//!
//! # Who gets an undo link
//! An undo link takes the user over, so it must reach only an owner. An address that the user entered and never confirmed gets
//! none. An administrator who sets another address ends all of them: that is how a user is repaired after a takeover.

use super::address::{self, ConfirmedEmail};
use super::link::{IssuedLink, Purpose};
use super::outbox::{Content, Notice};
use super::queue::{self, Recipient};
use super::sent::{self, Kind};
use super::{ItemId, author, is_configured};
use crate::address::is_same;
use crate::authority::Caller;
use crate::credential::origin::{self, Chosen};
use crate::credential::recovery::{self, Step};
use crate::credential::{self, Cause};
use crate::openid::email as claims;
use crate::user::{self, Login, User, UserChanges};
use crate::{Context, Email, Principal, Rejection, UserId, UserName, directory, level, self_service};

/// Who changed the address.
#[derive(Clone, Copy, PartialEq, Eq)]
enum By {
    /// The user, or an attacker in the user's session.
    User,
    /// The same, with a link to the new address. An application may have requested the link for its user.
    UsersLink,
    /// At once, or with a link that the administrator requested.
    Administrator,
}

const UNDO: Kind = Kind::Link(Purpose::Undo);

impl By {
    fn caller(context: &Context<'_>, user: UserId) -> Self {
        match context.caller {
            Caller::SignedIn { principal, .. } if *principal == Principal::User(user) => Self::User,
            Caller::Anonymous => Self::User,
            Caller::SignedIn { .. } | Caller::System | Caller::KeyHolder(_) => Self::Administrator,
        }
    }

    const fn is_user(self) -> bool {
        matches!(self, Self::User | Self::UsersLink)
    }
}

/// Whether the notice of a change says that an administrator has made it. The user need not fear a takeover then.
pub(crate) fn names_administrator(context: &Context<'_>, user: UserId) -> bool {
    context.level >= level::SIGN_IN_DETAILS && By::caller(context, user) == By::Administrator
}

/// Call this after the caller has changed or removed the address of `before`.
pub(crate) fn address_changed(
    context: &mut Context<'_>,
    before: &User,
    now: Option<&Email>,
) -> Result<(), Rejection> {
    changed(context, before, now, By::caller(context, before.id))
}

/// For an address that a directory or an import changes or removes. Nobody is told, and nothing that was sent to the old one stays valid.
pub(crate) fn address_assigned(context: &mut Context<'_>, id: UserId) -> Result<(), Rejection> {
    address::forget(context, id);
    claims::forget(context, id);
    credential::revoke(context, id, Cause::EmailAssigned)
}

/// Ends the links that could change the address of a user.
pub(crate) fn revoke_address_links(context: &mut Context<'_>, id: UserId) -> Result<(), Rejection> {
    sent::revoke(context, id, Kind::Link(Purpose::Address), |_| true)?;
    sent::revoke(context, id, UNDO, |_| true)
}

/// Gives the user the address that a link was sent to.
pub(super) fn by_link(
    context: &mut Context<'_>,
    id: UserId,
    link: ItemId,
    email: &Email,
) -> Result<(), Rejection> {
    let before = user::existing(context.rows, context.account, id)?;
    let is_current = is_same(context.level, before.email.as_ref(), Some(email));
    // Users who may only confirm their address do not respell it either.
    let is_managed = directory::users::manager_of(context.rows, context.account, id)?.is_some();
    if is_current && (is_managed || !self_service::of(context.rows, context.account)?.changes_email) {
        return Ok(());
    }
    let changes = UserChanges { email: Some(email.clone()), ..UserChanges::default() };
    if !user::change(context, &before, &changes)? {
        return Ok(());
    }
    let author = author::of(context.rows, context.account, link)?;
    origin::record_link_author(context, id, link, Chosen::Address)?;
    let is_administrators = matches!(author, Some(Principal::User(author)) if author != id);
    let by = match By::caller(context, id) {
        _ if is_administrators => By::Administrator,
        By::User => By::UsersLink,
        other @ (By::UsersLink | By::Administrator) => other,
    };
    changed(context, &before, Some(email), by)
}

/// Frees the address of an undo link if another user has claimed it without proof, as address or as name. Otherwise an attacker
/// could block the undo. A user who has no other login gets a generated name.
pub(super) fn take_back(context: &mut Context<'_>, owner: UserId, email: &Email) -> Result<(), Rejection> {
    let found = user::find_as_written(context.rows, context.account, email.as_str())?;
    let Some(id) = found.filter(|id| *id != owner && context.level >= level::ADDRESSES) else {
        return Ok(());
    };
    let holder = user::existing(context.rows, context.account, id)?;
    let is_address = is_same(context.level, holder.email.as_ref(), Some(email));
    if holder.is_root || (is_address && !claims::is_claimed(context.rows, context.account, &holder)?) {
        return Ok(());
    }
    if holder.name.as_ref().is_none_or(|name| name.folded() == email.folded()) {
        // The time keeps an attacker from taking this name first.
        let name = Some(UserName::parse(&format!("user-{id}-{}", context.at.0))?);
        user::change(context, &holder, &UserChanges { name, ..UserChanges::default() })?;
    }
    if is_address { user::remove_login(context, id, Login::Email).map(drop) } else { Ok(()) }
}

/// Whether a valid undo link restores this address.
pub(crate) fn can_undo_to(context: &Context<'_>, user: UserId, email: &Email) -> Result<bool, Rejection> {
    Ok(link_to(&undo_links(context, user)?, Some(email)).is_some())
}

/// Call this after a user has got a new password.
pub(crate) fn password_changed(context: &mut Context<'_>, id: UserId) -> Result<(), Rejection> {
    if By::caller(context, id).is_user() { Ok(()) } else { finish_repair(context, id) }
}

/// Ends the undo links once both the address and the password come from an administrator. While the address is one that the user
/// entered, it may be an attacker's, and the owner still needs the link.
pub(super) fn finish_repair(context: &mut Context<'_>, id: UserId) -> Result<(), Rejection> {
    let user = user::existing(context.rows, context.account, id)?;
    let is_assigned = user.email.is_some() && !claims::is_own(context.rows, context.account, &user)?;
    if context.level >= level::ADDRESSES && is_assigned {
        credential::revoke(context, id, Cause::PasswordAssigned)?;
    }
    recovery::note_step(context, id, Step::Password)
}

fn changed(context: &mut Context<'_>, before: &User, now: Option<&Email>, by: By) -> Result<(), Rejection> {
    if context.level < level::ADDRESSES {
        return changed_as_before(context, before, now, by);
    }
    if is_same(context.level, before.email.as_ref(), now) {
        return Ok(());
    }
    let id = before.id;
    credential::revoke(context, id, Cause::EmailChanged)?;
    let links = undo_links(context, id)?;
    // Unproven, an earlier address is like any other. Otherwise it would end a confirmation without a mail and without a wait.
    let proven: Vec<_> =
        links.iter().filter(|(_, issued)| issued.is_confirmed || by != By::User).cloned().collect();
    let back = link_to(&proven, now);
    let first_ended = back.map(|(link, _)| *link);
    sent::revoke(context, id, UNDO, |link| !by.is_user() || first_ended.is_some_and(|first| link >= first))?;
    if back.is_none() {
        let is_owners = !claims::is_claimed(context.rows, context.account, before)?
            || link_to(&links, before.email.as_ref()).is_some();
        let content = match by {
            By::User | By::UsersLink if !is_owners => Content::Notice(Notice::UnconfirmedAddressChanged),
            By::User | By::UsersLink => Content::AddressChanged { now: now.cloned() },
            // The old address may be an attacker's.
            By::Administrator => Content::AddressReplaced,
        };
        // The mail records whether its address is confirmed, so it comes before the end of the confirmation.
        tell(context, before, content)?;
    }
    address::forget(context, id);
    claims::forget(context, id);
    if by.is_user() {
        claims::written(context, id, now)?;
    } else if now.is_some() {
        recovery::note_step(context, id, Step::Address)?;
    }
    back.map_or(Ok(()), |(_, issued)| confirm_again(context, id, now, issued))
}

/// The rule below [`level::ADDRESSES`]: every old address gets an undo link, and only its return ends one.
fn changed_as_before(
    context: &mut Context<'_>,
    before: &User,
    now: Option<&Email>,
    by: By,
) -> Result<(), Rejection> {
    if now.is_some() {
        claims::written(context, before.id, now)?;
    }
    credential::revoke(context, before.id, Cause::EmailChanged)?;
    if before.email.is_none() || is_same(level::ADDRESSES, before.email.as_ref(), now) {
        return Ok(());
    }
    if let Some((first, issued)) = link_to(&undo_links(context, before.id)?, now) {
        sent::revoke(context, before.id, UNDO, |link| link >= *first)?;
        return confirm_again(context, before.id, now, issued);
    }
    let content =
        if by.is_user() { Content::AddressChanged { now: now.cloned() } } else { Content::AddressReplaced };
    tell(context, before, content)
}

/// Sends a mail to the old address, if there is one.
fn tell(context: &mut Context<'_>, before: &User, content: Content) -> Result<(), Rejection> {
    let Some(email) = &before.email else { return Ok(()) };
    if !is_configured(context.rows)? {
        return Ok(());
    }
    let has_link = content.purpose().is_some();
    let to = Recipient { user: Some(before.id), email, language: None };
    // Without its link the change is rejected. Otherwise an attacker could first use up the mails that restore the address.
    if queue::write(context, &to, content)?.is_none() && has_link {
        return Err(sent::too_much());
    }
    Ok(())
}

/// The valid undo links of a user, the oldest first.
fn undo_links(context: &Context<'_>, user: UserId) -> Result<Vec<(ItemId, IssuedLink)>, Rejection> {
    let mut links = sent::to(context.rows, context.account, user, UNDO)?;
    links.retain(|(_, issued)| context.at < issued.expires_at);
    Ok(links)
}

/// The oldest link that restores this address. Undo links have ignored case at every level.
fn link_to<'l>(links: &'l [(ItemId, IssuedLink)], email: Option<&Email>) -> Option<&'l (ItemId, IssuedLink)> {
    links.iter().find(|(_, issued)| is_same(level::ADDRESSES, Some(&issued.email), email))
}

/// Restores the confirmation of an address that came back while its undo link was valid.
fn confirm_again(
    context: &mut Context<'_>,
    user: UserId,
    now: Option<&Email>,
    issued: &IssuedLink,
) -> Result<(), Rejection> {
    let Some(now) = now.filter(|_| issued.is_confirmed) else { return Ok(()) };
    address::save(context, user, &ConfirmedEmail { email: now.clone(), at: issued.issued_at, session: None })
}
