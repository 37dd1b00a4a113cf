//! The names of the kinds of emails, when they are sent, and their order in the list of templates.

use crate::domain::mail::text::TextKind as K;

/// All kinds that can have a template, by topic. The most common one comes first.
#[rustfmt::skip]
pub(super) const TOPICS: [(&str, &[K]); 7] = [
    ("Invitations and self-registration", &[
        K::Invitation, K::FirstPassword, K::Registration, K::ApprovalRequested, K::ApprovalPending, K::ApprovalGranted,
        K::ApprovalDenied,
    ]),
    ("Passwords and sign-in", &[
        K::NewPassword, K::PasswordDemanded, K::PasswordChanged, K::SignIn, K::NewSignIn, K::SignInLocked, K::IdentityAdded,
        K::AppPasswordCreated, K::CredentialsRemoved, K::DirectoryPassword,
    ]),
    ("MFA", &[
        K::FactorAdded, K::StepUpCode, K::FactorRemoved, K::FactorsReset, K::NewRecoveryCodes, K::RecoveryCodeUsed, K::CodesLocked,
    ]),
    ("Email addresses", &[
        K::ConfirmAddress, K::AddressChanged, K::AddressReplaced, K::UnconfirmedAddressChanged, K::AddressRestored,
    ]),
    ("Access requests", &[K::AccessRequested, K::AccessApproved, K::AccessNotApproved]),
    ("Access reviews", &[K::ReviewStarted, K::ReviewReminder]),
    ("For administrators", &[K::WebhookFails, K::DeactivationOverdue, K::SignInAlert, K::PoliciesSuspended, K::Test]),
];

/// The name, and the end of a sentence that starts with "Sent when".
#[rustfmt::skip]
pub(super) const fn of(kind: K) -> (&'static str, &'static str) {
    match kind {
        K::NewPassword => ("Password reset", "somebody requests a password reset"),
        K::DirectoryPassword => ("Password reset in a directory", "a user from an LDAP directory requests a password reset"),
        K::AddressRestored => ("Address restored", "a user undoes an address change, and needs a new password"),
        K::ConfirmAddress => ("Email verification", "a user enters an email address"),
        K::ConfirmSupport => ("Support address confirmation", "an administrator sets the support address"),
        K::Invitation => ("Invitation", "somebody is invited"),
        K::FirstPassword => ("First password", "a user without a password is invited, or requests a password reset"),
        K::Registration => ("Self-registration", "somebody registers"),
        K::AddressChanged => ("Address changed", "a user changes their address; it goes to the old one"),
        K::AddressReplaced => ("Address replaced", "an administrator changes an address; it goes to the old one"),
        K::UnconfirmedAddressChanged => ("Unconfirmed address changed", "a user replaces an unconfirmed address"),
        K::PasswordChanged => ("Password changed", "a password is changed"),
        K::FactorAdded => ("Factor added", "a user adds an authenticator app, a passkey or a security key"),
        K::AppPasswordCreated => ("App password created", "a user creates an app password"),
        K::CredentialsRemoved => ("Credentials removed", "a user gets administrative rights, and loses credentials that somebody else set up"),
        K::IdentityAdded => ("Identity linked", "an identity provider is linked to an existing user"),
        K::FactorRemoved => ("Factor removed", "a user removes a factor"),
        K::FactorsReset => ("MFA reset", "an administrator removes all factors of a user"),
        K::NewRecoveryCodes => ("New recovery codes", "a user creates new recovery codes"),
        K::RecoveryCodeUsed => ("Recovery code used", "somebody signs in with a recovery code"),
        K::CodesLocked => ("Wrong codes", "somebody passes the first step, then enters several wrong codes"),
        K::SignInLocked => ("Wrong passwords", "somebody enters several wrong passwords"),
        K::NewSignIn => ("New sign-in", "a user signs in from a new IP address"),
        K::Test => ("Test email", "an administrator tests the delivery"),
        K::SignIn => ("Sign-in code", "somebody requests a code to sign in without a password"),
        K::StepUpCode => ("Code for MFA changes", "a user needs a code to add or change factors"),
        K::PasswordDemanded => ("New password required", "an administrator requires a new password"),
        K::WebhookFails => ("Webhook failing", "a webhook's endpoint has failed for a day"),
        K::DeactivationOverdue => ("Deactivation overdue", "a provisioned application has not deactivated a user for an hour"),
        K::SignInAlert => ("Security alert", "failed sign-ins have raised an alert"),
        K::AccessActivated => ("Administrative rights activated", "a user has activated a group with administrative rights"),
        K::DirectoryStale => ("LDAP sync overdue", "an LDAP provider has had no complete sync for three intervals"),
        K::RetentionShortened => ("Audit retention shortened", "an administrator has shortened the retention of the audit log"),
        K::PoliciesSuspended => ("Access policies suspended", "an operator has suspended the access policies for administration"),
        K::AccessRequested => ("Access requested", "a user has requested a group"),
        K::AccessApproved => ("Access approved", "a request for a group was approved"),
        K::AccessNotApproved => ("Access not approved", "a request for a group was denied, or has expired"),
        K::ReviewStarted => ("Review started", "an access review starts; it goes to reviewers"),
        K::ReviewReminder => ("Review reminder", "an access review with open items is due in 3 days"),
        K::ApprovalRequested => ("Approval requested", "a registration needs approval; it goes to administrators"),
        K::ApprovalPending => ("Approval pending", "a user who awaits approval requests a link or a code"),
        K::ApprovalGranted => ("Registration approved", "an administrator approves a registration"),
        K::ApprovalDenied => ("Registration denied", "an administrator deletes a user who awaits approval"),
    }
}

/// What a placeholder stands for.
pub(super) fn placeholder(name: &str) -> &'static str {
    match name {
        "site" => "Your brand name",
        "when" => "Date and time of the event",
        "address" => "The recipient's email address",
        "name" => "The recipient's name, or else the address",
        "inviter" => "The inviter's name, or else your brand name",
        "support" => "Your support address. Without one, the paragraph is left out",
        "factor" => "The name of the factor or identity provider",
        "left" => "The number of unused recovery codes",
        "place" => "Browser, system and IP address",
        "due" => "When the access review is due",
        "group" => "Name of the requested group",
        "link" => "The button. Required, on its own line",
        "code" => "The code. Required, on its own line",
        _ => "",
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_kind_is_listed_once_and_its_placeholders_are_explained() {
        for kind in K::ALL {
            let listed = TOPICS.iter().flat_map(|(_, kinds)| *kinds).filter(|other| **other == kind);
            assert_eq!(listed.count(), 1, "{kind:?}");
            for name in kind.names(crate::domain::level::LEVEL) {
                assert!(!placeholder(name).is_empty(), "{name}");
            }
        }
    }
}
