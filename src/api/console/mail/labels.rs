//! The names of the kinds of mails, and when they are sent.

use crate::domain::mail::text::TextKind;

/// The name, and the end of a sentence that starts with "Sent when".
pub(super) const fn of(kind: TextKind) -> (&'static str, &'static str) {
    match kind {
        TextKind::NewPassword => ("New password", "somebody asks for a new password"),
        TextKind::AddressRestored => {
            ("Address taken back", "a user has taken an old address back, and needs a new password")
        }
        TextKind::ConfirmAddress => ("Confirm an address", "a user enters an e-mail address"),
        TextKind::Invitation => ("Invitation", "somebody is invited"),
        TextKind::Registration => ("Registration", "somebody registers"),
        TextKind::AddressChanged => {
            ("Address changed", "a user has another e-mail address, and goes to the old one")
        }
        TextKind::AddressReplaced => {
            ("Address replaced", "an administrator has changed an address, and goes to the old one")
        }
        TextKind::UnconfirmedAddressChanged => (
            "Unconfirmed address changed",
            "a user has replaced an unconfirmed address, and goes to that one",
        ),
        TextKind::PasswordChanged => ("Password changed", "a password was changed"),
        TextKind::FactorAdded => ("Second factor added", "a user has added a second factor"),
        TextKind::FactorRemoved => ("Second factor removed", "a user has removed a second factor"),
        TextKind::FactorsReset => {
            ("Second factors reset", "an administrator has removed all second factors of a user")
        }
        TextKind::NewRecoveryCodes => ("New recovery codes", "a user has made new recovery codes"),
        TextKind::RecoveryCodeUsed => ("Recovery code used", "somebody has signed in with a recovery code"),
        TextKind::CodesLocked => {
            ("Wrong codes", "somebody has the right password, and has entered several wrong codes")
        }
        TextKind::SignInLocked => ("Wrong passwords", "somebody has entered several wrong passwords"),
        TextKind::NewSignIn => ("New sign-in", "a user has signed in from a new IP address"),
        TextKind::Test => ("Test", "an administrator tries whether mails arrive"),
        TextKind::SignIn => ("Sign-in code", "somebody asks for a code to sign in with"),
        TextKind::StepUpCode => {
            ("Code for MFA changes", "a user needs a code to add or change second factors")
        }
        TextKind::PasswordDemanded => ("New password demanded", "an administrator demands a new password"),
        TextKind::WebhookFails => {
            ("Webhook without answer", "the receiver of a webhook has not answered for a day")
        }
        TextKind::ApprovalRequested => {
            ("Approval requested", "a registration needs approval, and goes to administrators")
        }
        TextKind::ApprovalPending => {
            ("Approval pending", "a user who awaits approval asks for a link or a code")
        }
        TextKind::ApprovalGranted => {
            ("Registration approved", "an administrator enables a user who awaits approval")
        }
        TextKind::ApprovalDenied => {
            ("Registration declined", "an administrator deletes a user who awaits approval")
        }
    }
}
