//! Turns the detail of an audit record into a stable code and a sentence.

use crate::domain::access_policy::report::{PolicyDetail, REPORTED};
use crate::domain::directory::ldap::Restriction;
use crate::domain::hook;
use crate::domain::lockout::Why;
use crate::domain::sign_in::failures::WRONG_CODE;

/// The details that nodes record. Those of commands are in [`Why`].
pub(in crate::app) mod detail {
    use crate::domain::directory::ldap::Restriction;
    use crate::domain::lockout::Why;

    pub(in crate::app) const NOT_ADMITTED: &str = "not admitted";
    pub(in crate::app) const DISABLED: &str = Why::Disabled.text();
    pub(in crate::app) const LOCKED: &str = "locked";
    pub(in crate::app) const NO_PASSWORD: &str = "no password";
    pub(in crate::app) const NOT_IN_DIRECTORY: &str = Restriction::NotFound.text();
    pub(in crate::app) const NEEDS_PROVIDER: &str = "requires an identity provider";
    pub(in crate::app) const BAD_APP_PASSWORD: &str = "wrong or expired app password";
    pub(in crate::app) const NEEDS_APP_PASSWORD: &str = "requires an app password";
    pub(in crate::app) const MFA_NEEDS_APP_PASSWORD: &str = "needs MFA, so requires an app password";
    pub(in crate::app) const DENIED_BY_HOOK: &str = "denied by a hook";
    pub(in crate::app) const SESSION_EXPIRED: &str = "session expired";
    pub(in crate::app) const SESSION_ENDED: &str = "session ended";
    /// Followed by the client that sent the request, if the rule of another one has denied it.
    pub(in crate::app) const REQUESTED_BY: &str = ", requested by ";

    pub(in crate::app) fn split_requester(detail: &str) -> (&str, Option<&str>) {
        detail.split_once(REQUESTED_BY).map_or((detail, None), |(reason, client)| (reason, Some(client)))
    }
}

/// The detail, the code and the sentence, in which `{}` is the application.
#[rustfmt::skip]
const CAUSES: [(&str, &str, &str); 27] = [
    (detail::NOT_ADMITTED, "not_allowed", "Not in any group or role that {} allows."),
    ("requires aal2", "mfa_required", "MFA is required for {}, and the user has not used it."),
    ("requires phr", "passkey_required", "A passkey is required for {}, and the user has not used one."),
    (Why::WrongPassword.text(), "wrong_password", "Wrong password."),
    (Why::PasswordExpired.text(), "password_expired", "The password has expired."),
    ("wrong code from a mail", "wrong_email_code", "Wrong email code."),
    (detail::DISABLED, "disabled", "The user is disabled."),
    (detail::LOCKED, "locked", "Locked out after too many wrong passwords."),
    (detail::NO_PASSWORD, "no_password", "A password was entered, but the user has none."),
    (detail::NOT_IN_DIRECTORY, "not_in_directory", "The LDAP directory that checks the password did not find the user."),
    (Restriction::Locked.text(), "directory_locked", "Locked out in the directory. Unlock the user there: the password may be right."),
    (Restriction::NearLockout.text(), "directory_lockout_prevented",
        "The password was not checked, because another wrong one would lock the user out of the directory. Wait, or unlock the user there."),
    (Restriction::Disabled.text(), "disabled", "The user is disabled in the directory."),
    (Restriction::AccountExpired.text(), "disabled", "The user's account has expired in the directory."),
    (Restriction::LogonHours.text(), "directory_restricted", "The directory's logon hours do not allow a sign-in at this time."),
    (Restriction::Workstation.text(), "directory_restricted", "The directory restricts the user to certain workstations. Add the domain controllers."),
    (Restriction::Protected.text(), "directory_restricted", "The directory allows this user no LDAP bind, as for members of Protected Users."),
    (Restriction::LogonRight.text(), "directory_restricted", "The user lacks the right to access the domain controller from the network."),
    (Restriction::TooManyGroups.text(), "directory_restricted", "The user is in too many groups for a Windows logon."),
    (Restriction::Other.text(), "directory_restricted", "The directory denied the sign-in. The entry may be locked, or have no password."),
    (detail::NEEDS_PROVIDER, "provider_required", "A password was entered, but the user must sign in at an identity provider."),
    (detail::BAD_APP_PASSWORD, "wrong_app_password", "The app password is wrong, revoked or paused."),
    (detail::NEEDS_APP_PASSWORD, "app_password_required", "An app password is required for {}."),
    (detail::MFA_NEEDS_APP_PASSWORD, "app_password_required", "The user needs MFA, so an app password is required for {}."),
    (detail::DENIED_BY_HOOK, "denied_by_hook", "A hook has denied the bind."),
    (detail::SESSION_EXPIRED, "session_expired", "A token refresh failed: the session has expired."),
    (detail::SESSION_ENDED, "session_ended", "A token refresh failed: the session was signed out, revoked or idle."),
];

pub(super) fn of(event: &str, detail: &str, application: &str) -> (&'static str, String) {
    if let Some(parsed) = PolicyDetail::parse(detail) {
        return of_policy(event, parsed, application);
    }
    if event == WRONG_CODE {
        let lockout = if detail.ends_with(detail::LOCKED) { " The user is locked out." } else { "" };
        return ("wrong_mfa_code", format!("Wrong MFA code.{lockout}"));
    }
    if let Some(reason) = detail.strip_suffix("; locked") {
        return ("locked", format!("{} The user is locked out.", of(event, reason, application).1));
    }

    match CAUSES.into_iter().find(|(known, ..)| *known == detail) {
        Some((_, code, sentence)) => (code, sentence.replace("{}", application)),
        None if detail.is_empty() => ("other", "The sign-in failed.".to_owned()),
        None => ("other", format!("The sign-in failed ({detail}).")),
    }
}

fn of_policy(event: &str, detail: PolicyDetail<'_>, application: &str) -> (&'static str, String) {
    let PolicyDetail { policy, reason, address } = detail;
    let target = if application.is_empty() { "administration" } else { application };
    let effect = match reason {
        "denies" => "denies access to".to_owned(),
        "requires aal2" => "requires MFA for".to_owned(),
        "requires phr" => "requires a passkey for".to_owned(),
        other => format!("{other} for"),
    };
    let counted = address.map_or_default(|one| format!(" The IP address that counts is {one}."));

    let sentence = format!("access policy {policy} {effect} {target}.{counted}");
    if event == REPORTED {
        ("policy_report", format!("Allowed for now. Once enforced, the {sentence}"))
    } else {
        ("denied_by_policy", format!("The {sentence}"))
    }
}

/// The detail is the hook's message, or why it has failed.
pub(super) fn of_hook(event: &str, name: &str, detail: &str) -> (&'static str, String) {
    let reason = if detail.is_empty() { ".".to_owned() } else { format!(": {detail}") };
    match event {
        hook::DENIED => ("denied_by_hook", format!("Denied by the hook {name}{reason}")),
        hook::FAILED => ("hook_failed", format!("The hook {name} has failed{reason}.")),
        _ => ("hook_report", format!("Allowed for now. The report-only hook {name} has {detail}")),
    }
}

/// The detail is the text of a [`Denial`](crate::domain::federation::Denial).
pub(super) fn of_provider(provider: &str, detail: &str) -> (&'static str, String) {
    ("provider_denied", format!("The sign-in through {provider} was denied: {detail}."))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::domain::mail::ItemId;
    use crate::domain::openid::assurance::Assurance;

    #[test]
    fn the_details_of_the_domain_have_their_causes() {
        let requires = |level: Assurance| format!("requires {}", level.name());
        let wrong_code = Why::WrongMailCode(ItemId { revision: 1, number: 0 });
        for (detail, code) in [
            (requires(Assurance::TwoFactors).as_str(), "mfa_required"),
            (requires(Assurance::Passkey).as_str(), "passkey_required"),
            (wrong_code.text(), "wrong_email_code"),
            ("of a newer release", "other"),
        ] {
            assert_eq!(of("session.refuse", detail, "Vault").0, code, "{detail}");
        }
    }

    #[test]
    fn every_restriction_of_a_directory_has_a_cause() {
        for restriction in Restriction::ALL {
            assert_ne!(of("session.refuse", restriction.text(), "").0, "other", "{restriction:?}");
        }
    }

    #[test]
    fn a_lockout_is_said_with_what_has_caused_it() {
        let expected = "Wrong password. The user is locked out.".to_owned();
        assert_eq!(of("session.refuse", "wrong password; locked", ""), ("locked", expected));
        assert_eq!(of(WRONG_CODE, "wrong code; locked", "").1, "Wrong MFA code. The user is locked out.");
    }
}
