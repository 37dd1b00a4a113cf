//! Password resets: a link to set a new password.

use super::link::{self, Purpose};
use super::outbox::{self, Content, Notice};
use super::queue::{self, Recipient};
use super::sent::{self, Kind};
use super::{
    ItemId, address, address_change, author, first_password, invitation, must_be_configured,
    must_have_address,
};
use crate::credential::origin::{self, Chosen};
use crate::credential::{self, Cause};
use crate::directory::ldap;
use crate::factor::{self, FirstPasskey};
use crate::federation::{Provider, exclusive};
use crate::openid::email::{is_claimed, is_verified};
use crate::user::User;
use crate::{
    AccountId, Context, Email, Label, PasswordHash, Read, Rejection, Reply, UserId, account, level, lockout,
    user,
};

/// Sends a link to the user with this login. The reply is the same if there is no such user, because it must not reveal
/// who has an account.
pub(super) fn ask(
    context: &mut Context<'_>,
    login: &str,
    others: &[String],
    language: Option<&Label>,
) -> Result<Reply, Rejection> {
    account::open_account(context.rows, context.account)?;
    must_be_configured(context.rows)?;
    match user::find_by_spellings(context.rows, context.account, login, others)? {
        Some(user) => offer(context, user, language)?,
        None => invitation::remind(context, login, language)?,
    }
    Ok(Reply::Done)
}

/// Sends a link to a user, if the user is active and has an address.
pub(super) fn offer(
    context: &mut Context<'_>,
    user: UserId,
    language: Option<&Label>,
) -> Result<(), Rejection> {
    if let Some(holder) = ldap::password_holder(context.rows, context.account, user)? {
        return refer_to_directory(context, user, &holder, language);
    }
    if exclusive::applies_to(context.rows, context.account, user)? {
        return Ok(());
    }
    let has_one = user::find_password(context.rows, context.account, user)?.is_some();
    let content = if has_one {
        Content::NewPassword
    } else if context.level < level::ONBOARDING || was_just_restored(context, user)? {
        Content::AddressRestored
    } else if context.level >= level::FIRST_PASSKEYS
        && first_password::has_had_credential(context.rows, context.account, user)?
    {
        // The link for a first password lasts a week, which is too long for one that opens an account in use.
        Content::NewPassword
    } else {
        Content::FirstPassword
    };
    queue::write_to_user(context, user, language, content)
}

/// Tells a user where to reset the password that an LDAP directory holds.
fn refer_to_directory(
    context: &mut Context<'_>,
    id: UserId,
    holder: &Provider,
    language: Option<&Label>,
) -> Result<(), Rejection> {
    let (rows, account) = (&*context.rows, context.account);
    let is_told = context.level >= level::DIRECTORY_PASSWORDS
        && holder.is_enabled
        && exclusive::allows(rows, account, id, holder)?
        && is_verified(rows, account, &user::existing(rows, account, id)?)?;
    if !is_told {
        return Ok(());
    }

    let url = ldap::options::of(rows, account, holder.uid)?.password_url;
    let notice = Notice::DirectoryPassword(url.map(|_| holder.id.clone()));
    queue::write_to_user(context, id, language, Content::Notice(notice))
}

/// Whether the mail that followed the restore of the user's address is still stored.
fn was_just_restored(context: &Context<'_>, user: UserId) -> Result<bool, Rejection> {
    for (id, _) in sent::to(context.rows, context.account, user, Kind::Link(Purpose::NewPassword))? {
        let mail = outbox::find(context.rows, context.account, id)?;
        if mail.is_some_and(|mail| mail.content == Content::AddressRestored) {
            return Ok(true);
        }
    }
    Ok(false)
}

/// Sends the link to a user whose password an administrator has invalidated. If the user has received too many links, the notice
/// of the change is sent instead.
pub(super) fn demand(context: &mut Context<'_>, id: UserId) -> Result<Reply, Rejection> {
    must_be_configured(context.rows)?;
    let user = user::existing(context.rows, context.account, id)?;
    let Some(email) = user.email.as_ref().filter(|_| user.is_active()) else { return Ok(Reply::Done) };
    let to = Recipient { user: Some(id), email, language: None };
    if queue::write(context, &to, Content::PasswordDemanded)?.is_some() {
        for notice in [Notice::PasswordChanged, Notice::PasswordSetByAdministrator] {
            queue::cancel(context, id, &Content::Notice(notice))?;
        }
    }
    Ok(Reply::Done)
}

/// Sends the link to a user who has just been recovered, if the user can get one and may have a password here. No limit applies,
/// because the intruder may have used it up.
pub(crate) fn send_after_recovery(context: &mut Context<'_>, id: UserId) -> Result<(), Rejection> {
    let user = user::existing(context.rows, context.account, id)?;
    if let Some(email) = &user.email
        && can_send_after_recovery(context.rows, context.account, &user)?
    {
        queue::write_always(
            context,
            &Recipient { user: Some(id), email, language: None },
            Content::PasswordDemanded,
        )?;
    }
    Ok(())
}

pub(crate) fn can_send_after_recovery(
    rows: &dyn Read,
    account: AccountId,
    user: &User,
) -> Result<bool, Rejection> {
    let takes_password = !exclusive::applies_to(rows, account, user.id)?
        && ldap::password_holder(rows, account, user.id)?.is_none();
    Ok(user.email.is_some() && user.is_active() && takes_password && super::is_configured(rows)?)
}

/// Creates a link that the caller passes on to the user.
pub(super) fn create_link(context: &mut Context<'_>, id: UserId) -> Result<Reply, Rejection> {
    let user = user::existing(context.rows, context.account, id)?;
    ldap::check_local_password(context.rows, context.account, id)?;
    must_have_address(context.rows)?;
    if !user.is_active() {
        return Err(Rejection::Misplaced("the user is disabled: enable the user first".to_owned()));
    }
    let rule = "links are for users with an e-mail address: give the user one, or set a password";
    let email = user.email.as_ref().ok_or_else(|| Rejection::invalid("user", rule))?;
    let to = Recipient { user: Some(id), email, language: None };
    let link = queue::show(context, &to, Content::NewPassword)?;
    author::record(context, link)?;
    Ok(Reply::Done)
}

/// Sets a new password by means of a link. This opens no session, so the next sign-in still needs the second factor.
pub(super) fn set(
    context: &mut Context<'_>,
    id: UserId,
    link: ItemId,
    password: &PasswordHash,
    history: u8,
) -> Result<Reply, Rejection> {
    let issued = link::get_valid(context, id, Purpose::NewPassword, link)?;
    if exclusive::applies_to(context.rows, context.account, id)? {
        return Err(Rejection::LinkExpired);
    }
    // Both also end the link.
    if first_password::is_first_credential(context.rows, context.account, id, link)? {
        user::replace_password(context, id, password, history)?;
    } else {
        user::set_password(context, id, password, history)?;
    }
    if outbox::is_shown(context, link)? {
        origin::record_link_author(context, id, link, Chosen::Secret)?;
        address_change::finish_repair(context, id)?;
    } else {
        confirm_mailbox(context, id, &issued.email)?;
    }
    // An attacker who guessed passwords did not have the link, so the lockout is no longer needed.
    lockout::unlock(context, id)?;
    Ok(Reply::Done)
}

/// Uses the link for a first password to add a passkey instead. Any other link could replace the user's second factor this way.
pub(super) fn set_first_passkey(
    context: &mut Context<'_>,
    id: UserId,
    link: ItemId,
    passkey: &FirstPasskey,
) -> Result<Reply, Rejection> {
    let issued = link::get_valid(context, id, Purpose::NewPassword, link)?;
    if exclusive::applies_to(context.rows, context.account, id)?
        || !first_password::is_first_credential(context.rows, context.account, id, link)?
    {
        return Err(Rejection::LinkExpired);
    }
    ldap::check_local_password(context.rows, context.account, id)?;

    // The same ends as with a first password, including the link.
    credential::revoke(context, id, Cause::PasswordChanged)?;
    confirm_mailbox(context, id, &issued.email)?;
    factor::add_first_passkey(context, id, passkey)?;
    Ok(Reply::Done)
}

/// The link was sent to the address, so its use confirms the address.
fn confirm_mailbox(context: &mut Context<'_>, id: UserId, email: &Email) -> Result<(), Rejection> {
    if is_claimed(context.rows, context.account, &user::existing(context.rows, context.account, id)?)? {
        credential::revoke(context, id, Cause::UnconfirmedAddressProven)?;
    }
    address::confirmed(context, id, email)?;
    origin::forget_after_reset(context, id)
}
