//! Chooses the sentence of a record, and words the stored details of sign-ins.

use super::names::is_mapped;
use crate::domain::Actor;
use crate::domain::audit::AuditRecord;
use crate::domain::end_date::EXPIRED;
use crate::domain::federation::parse_detail;
use crate::domain::openid::own_page;
use crate::events;

/// The phrase of a record, and whether it states a failure.
pub fn of(record: &AuditRecord) -> Option<(&'static str, bool)> {
    let event = events::find(&record.action)?;
    let done = event.done.map(|phrase| (phrase, false));
    let failed = event.failed.map(|phrase| (phrase, true));

    special(record).or(if record.success { done.or(failed) } else { failed.or(done) })
}

/// Phrases that depend on more than the action.
#[rustfmt::skip]
fn special(record: &AuditRecord) -> Option<(&'static str, bool)> {
    let target = record.target.as_str();
    let has_only = |outcome: &str| {
        let mut deliveries = target.split(',').filter(|delivery| *delivery != "...");
        deliveries.all(|delivery| delivery.ends_with(outcome))
    };
    Some(match record.action.as_str() {
        "session.refuse" | "factor.refuse" if record.detail.ends_with("; locked") => (
            "Sign-in failed for {user}, who is locked out: {reason} | A sign-in failed for a locked username",
            true,
        ),
        "session.open" if parse_detail(&record.detail).is_some_and(|(_, second)| second.is_some()) => {
            ("{user} signed in with {provider} and MFA", false)
        }
        "session.open" if parse_detail(&record.detail).is_some() => ("{user} signed in with {provider}", false),
        "identity-provider.sync" if record.detail.starts_with("held") => ("The sync of {the provider} was held", true),
        "identity-provider.sync" if !record.success => ("The sync of {the provider} failed", true),
        "identity-provider.stale" => ("No sync of {the provider} has completed in time", true),
        "user.disable" if record.detail == EXPIRED => ("{user} was disabled at their end date", false),
        "session.end" if is_own_session(record) => ("{actor} signed out", false),
        "account.update" if target == "main account" => ("{actor} made this the main account", false),
        "client.decide-device" if target == "refused" => ("{actor} denied the sign-in of a device", false),
        "mail.settle" if has_only(" sent") => ("The SMTP server accepted {emails} to {recipient} | The SMTP server accepted {emails}", false),
        "mail.settle" if has_only(" delayed") => ("Delivery of {emails} to {recipient} was delayed | Delivery of {emails} was delayed", false),
        "mail.settle" if has_only(" refused") => ("The SMTP server rejected {emails} to {recipient} | The SMTP server rejected {emails}", true),
        "mail.settle" if has_only(" over") => ("{emails} expired in the outbox", false),
        _ => return word_membership(record).map(|phrase| (phrase, false)),
    })
}

/// The phrase of a membership that follows from a sign-up or a sign-in. The user is its actor, but has not granted it.
#[rustfmt::skip]
fn word_membership(record: &AuditRecord) -> Option<&'static str> {
    let is_without_actor = matches!(record.by, Actor::Anonymous);
    Some(match (record.action.as_str(), record.detail.as_str()) {
        ("group.add-member", _) if is_mapped(record) => "{user} joined {the group} by the group mapping of {source}",
        ("group.remove-member", _) if is_mapped(record) => "{user} left {the group} by the group mapping of {source}",
        ("group.remove-member", EXPIRED) => "The membership of {user} in {the group} expired",
        ("organization.remove-member", EXPIRED) => "The membership of {user} in {the organization} expired",
        ("group.add-member", "invitation.accept") => "{user} joined {the group} by invitation",
        // A registration that verifies the address ends with the same action, and the record does not say which it was.
        ("role.assign", "invitation.accept") => "{user} got {the role} by invitation or registration",
        ("role.assign", "user.register") => "{user} got {the role} by registration",
        ("role.assign", _) if is_without_actor => "{user} got {the role}",
        _ => return None,
    })
}

/// Whether the record is about the session that the request came with.
fn is_own_session(record: &AuditRecord) -> bool {
    match &record.by {
        Actor::SignedIn { session, .. } => record.target == format!("session/{session}"),
        Actor::Anonymous => true,
        Actor::System | Actor::KeyHolder(_) => false,
    }
}

/// A sign-in method of a record: its label, and its words in a sentence.
pub fn method(detail: &str) -> Option<(&'static str, &'static str)> {
    if let Some((_, second)) = parse_detail(detail) {
        return Some(match second {
            Some(_) => ("Identity provider and MFA", "an identity provider and MFA"),
            None => ("Identity provider", "an identity provider"),
        });
    }
    if detail.starts_with(own_page::DETAIL) {
        return Some(("Own sign-in page", "an application's own sign-in page"));
    }
    Some(match detail {
        "password" => ("Password only", "a password"),
        "passkey" => ("Passkey", "a passkey"),
        "password and passkey" | "new passkey" => ("Passkey as second factor", "a passkey as second factor"),
        "password and security key" | "new security key" => ("Security key", "a security key"),
        "authenticator app" | "new authenticator app" => ("Authenticator app", "an authenticator app"),
        "recovery code" => ("Recovery code", "a recovery code"),
        "SMS code" | "new phone number" => ("SMS code", "an SMS code"),
        "remembered device" => ("Remembered browser", "a remembered browser"),
        "code from a mail" => ("Email code", "an email code"),
        "code from a mail and second factor" => ("Email code and MFA", "an email code and MFA"),
        "API key" => ("API key", "an API key"),
        "sign-in link" => ("Sign-in link", "a sign-in link"),
        _ => return None,
    })
}

/// Whether a sign-in with this method has verified a second factor. `None` if an identity provider may have done so.
pub fn is_mfa(detail: &str) -> Option<bool> {
    const REMEMBERED: &str = "remembered device";
    if let Some((_, second)) = parse_detail(detail) {
        return second.map(|second| second != REMEMBERED);
    }

    // The record of the page's own session has the factors.
    if detail.starts_with(own_page::DETAIL) {
        return None;
    }

    let is_single =
        matches!(detail, "password" | "code from a mail" | "API key" | "sign-in link" | REMEMBERED);
    method(detail).map(|_| !is_single)
}

/// Why a sign-in failed. Stored details keep their wording, so this translates them.
pub fn reason(detail: &str) -> &str {
    match detail.split(';').next().unwrap_or_default() {
        "wrong code" => "wrong MFA code",
        "wrong code from a mail" => "wrong email code",
        "wrong key" => "wrong API key",
        "bad refresh token" => "invalid refresh token",
        "disabled" => "user disabled",
        "locked" => "user locked out",
        other => other,
    }
}
