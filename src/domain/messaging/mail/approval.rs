//! Registrations that need approval: who waits, and the emails to the administrators and to that person.

use super::outbox::{self, Content, Notice};
use super::queue::{self, Recipient};
use super::{administrators, is_configured, is_confirmed};
use crate::authority::permission;
use crate::rows::tables;
use crate::user::{User, UserStatus, deletion};
use crate::{AccountId, Context, Label, Read, Rejection, UserId, directory, import, level, lockout, sign_in};

/// Whether the user has registered and awaits approval.
pub fn is_pending(rows: &dyn Read, account: AccountId, user: &User) -> Result<bool, Rejection> {
    Ok(is_held(rows, account, user)? && sign_in::of(rows, account)?.needs_approval)
}

/// Whether the user is disabled, and nobody has decided that. Earlier releases did not store such decisions, so the user must also
/// never have signed in, not be scheduled for deletion, and come from no directory or import.
pub fn is_held(rows: &dyn Read, account: AccountId, user: &User) -> Result<bool, Rejection> {
    Ok(user.status == UserStatus::Disabled
        && !tables::WAS_DISABLED.has(rows, account, user.id.uuid().as_bytes())
        && lockout::find(rows, account, user.id)?.last_success.is_none()
        && !directory::users::is_provisioned(rows, account, user.id)?
        && import::arrived_at(rows, account, user.id)?.is_none()
        && deletion::find(rows, account, user.id)?.is_none())
}

/// Stores that an active user is being disabled. The row stays for good, because a restore may disable the user again.
pub(crate) fn note_disabling(context: &mut Context<'_>, user: UserId) -> Result<(), Rejection> {
    if context.level < level::SIGN_IN_DETAILS {
        return Ok(());
    }
    tables::WAS_DISABLED.put(context.rows, context.account, user.uuid().as_bytes(), &())
}

fn sends_emails(context: &Context<'_>) -> Result<bool, Rejection> {
    Ok(context.level >= level::INVITATIONS && is_configured(context.rows)?)
}

/// Leaves the decision about a new user, who has just been disabled, to the administrators, and tells them.
pub(crate) fn request(context: &mut Context<'_>, user: UserId) -> Result<(), Rejection> {
    if context.level >= level::SIGN_IN_DETAILS {
        tables::WAS_DISABLED.delete(context.rows, context.account, user.uuid().as_bytes());
    }

    if sends_emails(context)? {
        administrators::notify(context, permission::WRITE_USERS, &Notice::ApprovalRequested)?;
    }
    Ok(())
}

/// Answers a waiting user who asks for a link or a code, and would otherwise get no email.
pub(super) fn remind(
    context: &mut Context<'_>,
    user: &User,
    language: Option<&Label>,
) -> Result<(), Rejection> {
    if sends_emails(context)?
        && is_pending(context.rows, context.account, user)?
        && let Some(email) = &user.email
    {
        let to = Recipient { user: Some(user.id), email, language };
        queue::write(context, &to, Content::Notice(Notice::ApprovalPending))?;
    }
    Ok(())
}

/// Tells a waiting user who is about to be enabled.
pub(crate) fn grant(context: &mut Context<'_>, user: &User) -> Result<(), Rejection> {
    let (rows, account) = (&*context.rows, context.account);
    // People who registered by email still wait after the account has stopped requiring approval.
    if sends_emails(context)?
        && is_held(rows, account, user)?
        && (sign_in::of(rows, account)?.needs_approval || is_confirmed(rows, account, user)?)
    {
        outbox::notify(context, user.id, Notice::ApprovalGranted)?;
    }
    Ok(())
}

/// Tells a waiting user who is about to be deleted. An unconfirmed address gets nothing: it may be a stranger's.
pub(crate) fn deny(context: &mut Context<'_>, user: &User) -> Result<(), Rejection> {
    if sends_emails(context)?
        && is_pending(context.rows, context.account, user)?
        && is_confirmed(context.rows, context.account, user)?
        && let Some(email) = &user.email
    {
        // Emails to a user are deleted with the user.
        let language = crate::language::of(context.rows, context.account, user.id)?;
        let to = Recipient { user: None, email, language: language.as_ref() };
        queue::write(context, &to, Content::Notice(Notice::ApprovalDenied))?;
    }
    Ok(())
}
