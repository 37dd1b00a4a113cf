//! The few commands that a session from an organization's provider may send. Whoever runs that provider can open such a session
//! for any linked user, so everything that is not listed here is denied.

use super::access::{self, Mode};
use super::{OrganizationCommand, invitations, members};
use crate::authority::Caller;
use crate::factor::{self, FactorCommand};
use crate::mail::link::LinkCommand;
use crate::openid::OpenIdCommand;
use crate::openid::session::Factor;
use crate::{AccountId, Action, Context, GroupId, Principal, Read, Rejection, SessionId, openid};

/// The rejection of such a session outside its organization.
pub fn denial() -> Rejection {
    Rejection::Forbidden("a sign-in without your organization's identity provider".to_owned())
}

#[expect(clippy::wildcard_enum_match_arm, reason = "a new command is denied until it is listed")]
pub(crate) fn check_action(
    rows: &dyn Read,
    account: AccountId,
    (principal, session): (&Principal, SessionId),
    action: &Action,
) -> Result<(), Rejection> {
    let Principal::User(user) = *principal else { return Ok(()) };
    let Some(own) = access::confinement(rows, account, session)? else { return Ok(()) };

    let is_allowed = match action {
        Action::Organization(OrganizationCommand::Change { organization, .. }) => *organization == own,
        Action::Organization(OrganizationCommand::AcceptInvitation { invitation, organization }) => {
            *organization == own && invitations::find_stored(rows, account, own, *invitation)?.is_some()
        }
        Action::EndSession { session: ended } => is_own_session(rows, account, (session, own), *ended)?,
        Action::OpenId(OpenIdCommand::GiveConsent { client, .. }) => {
            access::of_client(rows, account, client)?.mode != Mode::Off
        }
        // The device's session is judged when it opens. The others only send an email code, or count a wrong one.
        Action::OpenId(OpenIdCommand::DecideDevice { .. } | OpenIdCommand::AllowDeviceIn { .. })
        | Action::Link(LinkCommand::AskStepUpCode { .. } | LinkCommand::RefuseCode { .. })
        // This requires one of the user's own factors.
        | Action::Factor(FactorCommand::RememberDevice { .. }) => true,
        Action::Factor(command) if adds_factor(command) => {
            command.user() == user && !members::has_anything_outside(rows, account, own, user)?
        }
        _ => false,
    };
    if is_allowed { Ok(()) } else { Err(denial()) }
}

/// Rejects a new factor unless the user has just entered a code from an email. The provider's own MFA does not replace that.
pub(crate) fn check_new_factor(context: &Context<'_>, action: &Action) -> Result<(), Rejection> {
    let (rows, account) = (&*context.rows, context.account);
    let (Action::Factor(command), Caller::SignedIn { principal: Principal::User(user), session, .. }) =
        (action, context.caller)
    else {
        return Ok(());
    };

    if !adds_factor(command) || access::confinement(rows, account, *session)?.is_none() {
        return Ok(());
    }

    // A first factor that was added during the sign-in has used the code, and its recovery codes follow.
    let is_own =
        |one: &Factor| matches!(one, Factor::Totp | Factor::Sms | Factor::Passkey | Factor::SecurityKey);
    if matches!(command, FactorCommand::NewRecoveryCodes { .. })
        && openid::session::factors(rows, account, *session)?.iter().any(is_own)
    {
        return Ok(());
    }
    factor::check_email_code(rows, account, (*user, *session), context.at)
}

const fn adds_factor(command: &FactorCommand) -> bool {
    matches!(
        command,
        FactorCommand::AddTotp { .. }
            | FactorCommand::ConfirmTotp { .. }
            | FactorCommand::AddPasskey { .. }
            | FactorCommand::AddPhone { .. }
            | FactorCommand::ConfirmPhone { .. }
            | FactorCommand::NewRecoveryCodes { .. }
    )
}

/// The session itself, or one that it has opened for its organization.
fn is_own_session(
    rows: &dyn Read,
    account: AccountId,
    (session, organization): (SessionId, GroupId),
    ended: SessionId,
) -> Result<bool, Rejection> {
    let parent = openid::session::find(rows, account, ended)?.and_then(|own| own.parent);
    Ok(ended == session
        || (parent == Some(session) && access::of_session(rows, account, ended)? == Some(organization)))
}
