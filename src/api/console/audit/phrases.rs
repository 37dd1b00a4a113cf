//! The sentence of each action.
//!
//! A phrase has alternatives, separated by ` | `. The first one whose placeholders all have a value is used.
//!
//! | placeholder | value |
//! |---|---|
//! | `{actor}` | who did it |
//! | `{user}`, `{other}` | the users and service accounts in the target; `{other}` has no value if that is the actor |
//! | `{client}`, `{directory}`, `{provider}`, `{group}`, `{role}`, `{webhook}`, `{node}`, `{recipient}` | these objects in the target |
//! | `{parent}`, `{child}` | the first and the second group in the target |
//! | `{the group}` and so on | the same after their noun: "the group On-call" |
//! | others | texts from the record, see `Sentence` |

use crate::domain::Actor;
use crate::domain::audit::AuditRecord;
use crate::domain::federation::parse_detail;

/// The phrase of a record, and whether it states a failure.
pub(super) fn of(record: &AuditRecord) -> Option<(&'static str, bool)> {
    let find = |table: &'static [(&'static str, &'static str)]| {
        table.iter().find(|(action, _)| *action == record.action).map(|(_, phrase)| *phrase)
    };
    let (done, failed) =
        (find(DONE).map(|phrase| (phrase, false)), find(FAILED).map(|phrase| (phrase, true)));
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
            "{user} was locked out after too many failed attempts | A username was locked after too many failed attempts",
            true,
        ),
        "session.open" if parse_detail(&record.detail).is_some_and(|(_, second)| second.is_some()) => {
            ("{user} signed in with {provider} and MFA", false)
        }
        "session.open" if parse_detail(&record.detail).is_some() => ("{user} signed in with {provider}", false),
        "identity-provider.sync" if record.detail.starts_with("held") => ("The sync of {the provider} was held", true),
        "identity-provider.sync" if !record.success => ("The sync of {the provider} failed", true),
        "session.end" if is_own_session(record) => ("{actor} signed out", false),
        "account.update" if target == "main account" => ("{actor} made this the main account", false),
        "client.decide-device" if target == "refused" => ("{actor} denied the sign-in of a device", false),
        "mail.settle" if has_only(" sent") => ("The SMTP server accepted {emails} to {recipient} | The SMTP server accepted {emails}", false),
        "mail.settle" if has_only(" delayed") => ("Delivery of {emails} to {recipient} was delayed | Delivery of {emails} was delayed", false),
        "mail.settle" if has_only(" refused") => ("The SMTP server rejected {emails} to {recipient} | The SMTP server rejected {emails}", true),
        "mail.settle" if has_only(" over") => ("{emails} expired in the outbox", false),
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
pub(in crate::api::console) fn method(detail: &str) -> Option<(&'static str, &'static str)> {
    if let Some((_, second)) = parse_detail(detail) {
        return Some(match second {
            Some(_) => ("Identity provider and MFA", "an identity provider and MFA"),
            None => ("Identity provider", "an identity provider"),
        });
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

/// Why a sign-in failed. Stored details keep their wording, so this translates them.
pub(in crate::api::console) fn reason(detail: &str) -> &str {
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

#[rustfmt::skip]
const DONE: &[(&str, &str)] = &[
    ("account.abandon-restore", "{actor} canceled the restore of the account"),
    ("account.begin-restore", "{actor} started to restore the account"),
    ("account.clear-up", "{actor} removed expired data"),
    ("account.create", "{actor} created the account"),
    ("account.export", "{actor} exported the account as {target}"),
    ("account.reopen", "{actor} reopened the account"),
    ("account.restore", "{actor} restored the account from a backup"),
    ("account.restore-rows", "{actor} uploaded a part of a backup"),
    ("account.update", "{actor} changed the account: {target} | {actor} changed the account"),
    ("account-key.issue-recovery", "{actor} issued a recovery key"),
    ("account-key.recover", "{actor} recovered the account key"),
    ("account-key.rotate", "The account key was rotated"),
    ("api-key.create", "{actor} created an API key for {the user}"),
    ("api-key.revoke", "{actor} revoked an API key of {the user}"),
    ("app-password.create", "{actor} created an app password for {client}"),
    ("app-password.revoke", "{actor} revoked an app password of {other} for {client} | An app password of {user} for {client} was revoked"),
    ("audit.read", "{actor} exported the data of {user} | {actor} read the audit log"),
    ("backup.save", "{actor} saved a backup"),
    ("binding.create", "{actor} assigned {the role} on {resource} to {user} | {actor} assigned {the role} on {resource} to {the group} | {actor} assigned {the role} to {the group}"),
    ("binding.delete", "{actor} removed {the role} on {resource} from {user} | {actor} removed {the role} on {resource} from {the group} | {actor} removed {the role} from {the group}"),
    ("certificate.issue", "{actor} issued a certificate for {node}"),
    ("certificate.revoke", "{actor} revoked the certificates of {node}"),
    ("check.membership", "{actor} checked that {user} has {the role}: yes"),
    ("check.permission", "{actor} checked {value} for {user}: allowed | {actor} checked {value} for {the role}: allowed"),
    ("check.resource", "{actor} checked {check} for {user}: allowed"),
    ("check.user-key", "{actor} checked a key of {user}: valid"),
    ("check.user-key-permission", "{actor} checked a permission of a key of {user}: allowed"),
    ("check.who-can", "{actor} listed who has the permission {value}"),
    ("check.workflow", "{actor} checked the workflow {value} for {user}: allowed"),
    ("check.workflow-who", "{actor} listed who may run the workflow {value}"),
    ("client.create", "{actor} created {the client}"),
    ("client.decide-device", "{actor} approved the sign-in of a device"),
    ("client.delete", "{actor} deleted {the client}"),
    ("client.forget-notices", "{actor} finished the back-channel logout of {client} | {actor} finished back-channel logouts"),
    ("client.open-session", "{client} signed in as {the user} | {client} signed in with client credentials"),
    ("client.refresh-certificates", "{actor} updated the SAML certificates of {client} from its metadata"),
    ("client.request-device", "A device asked to sign in to {client}"),
    ("client.sign-in", "{user} signed in to {client} | {actor} signed in to {client}"),
    ("client.update", "{actor} changed {the client}"),
    ("client.void-tokens", "The tokens of a session of {user} were revoked | The tokens of a session were revoked"),
    ("client-secret.create", "{actor} created a client secret for {client}"),
    ("client-secret.revoke", "{actor} revoked a client secret of {client}"),
    ("cluster.install-authority", "{actor} installed the cluster’s certificate authority"),
    ("cluster.install-secrets", "{actor} created the cluster’s secrets"),
    ("cluster.offer-setup", "{actor} created a setup link"),
    ("cluster.raise-level", "{actor} raised the feature level to {number}"),
    ("cluster.recover", "The cluster was recovered from quorum loss"),
    ("cluster.reseal", "{actor} re-encrypted a secret of the cluster"),
    ("cluster.restore", "The cluster was restored from a backup"),
    ("cluster.set-up", "The cluster was set up for {target}"),
    ("consent.give", "{actor} granted consent to {client}"),
    ("consent.withdraw", "{actor} revoked the consent of {other} to {client} | {actor} revoked their consent to {client}"),
    ("device.remember", "{user} chose to skip MFA in a browser"),
    ("device.remove", "{actor} removed {browsers} of {other} | {actor} removed {browsers}"),
    ("directory.assign", "{actor} assigned {user} to {the directory} | {actor} assigned {the group} to {the directory}"),
    ("directory.create", "{actor} created {the directory}"),
    ("directory.delete", "{actor} deleted {the directory}"),
    ("directory.release", "{actor} released {user} from their directory | {actor} released {the group} from its directory"),
    ("directory.update", "{actor} changed {the directory}"),
    ("email.confirm", "{user} verified their email address"),
    ("email.request", "{actor} requested a verification email for {other} | {actor} requested a verification email"),
    ("email.undo", "{user} restored their previous email address"),
    ("email.verify", "{actor} marked the email address of {user} as verified"),
    ("factor.add", "{actor} added {factor} for {other} | {actor} added {factor}"),
    ("factor.confirm", "{user} confirmed {factor}"),
    ("factor.remove", "{actor} removed {factor} of {other} | {actor} removed {factor}"),
    ("factor.rename", "{actor} renamed {factor} of {other} | {actor} renamed {factor}"),
    ("factor.reset", "{actor} reset the MFA of {other} | {actor} reset their MFA"),
    ("factor-code.request", "{user} requested a verification code by email"),
    ("group.add-member", "{actor} added {user} to {the group} | {actor} added {the child} to {the parent}"),
    ("group.create", "{actor} created {the group}"),
    ("group.delete", "{actor} deleted {the group}"),
    ("group.remove-member", "{actor} removed {user} from {the group} | {actor} removed {the child} from {the parent}"),
    ("group.set-members", "{actor} set the members of {the group} to {user} | {actor} removed all members from {the group}"),
    ("group.update", "{actor} changed {the group}"),
    ("hash-key.reseal", "{actor} re-encrypted a key of imported password hashes"),
    ("identity-provider.create", "{actor} created {the provider}"),
    ("identity-provider.delete", "{actor} deleted {the provider}"),
    ("identity-provider.refresh-certificates", "The certificates of {the provider} were refreshed from its metadata"),
    ("identity-provider.refuse", "A SAML response of {the provider} was rejected"),
    ("identity-provider.request-sync", "{actor} requested a sync of {the provider}"),
    ("identity-provider.reseal", "{actor} re-encrypted the secret of {the provider}"),
    ("identity-provider.sync", "{actor} synced {the provider}"),
    ("identity-provider.update", "{actor} changed {the provider}"),
    ("identity.add", "{actor} linked an identity at {provider} to {other} | {user} linked an identity at {provider}"),
    ("identity.remove", "{actor} removed the identity of {other} at {provider} | The identity of {user} at {provider} was removed"),
    ("import.dry-run", "{actor} started a dry run of an import"),
    ("import.finish", "An import finished"),
    ("import.start", "{actor} started an import"),
    ("import.stop", "{actor} stopped an import"),
    ("invitation.accept", "{user} accepted an invitation"),
    ("invitation.withdraw", "{actor} revoked the invitation of {recipient} | {actor} revoked an invitation"),
    ("join-token.create", "{actor} created a join token"),
    ("join-token.revoke", "{actor} revoked a join token"),
    ("ldap.bind", "{user} signed in to {client} over LDAP | {client} connected over LDAP"),
    ("list.memberships", "{actor} listed the roles of {user} | {actor} listed the members of {the role} | {actor} listed who has {value}"),
    ("list.permissions", "{actor} listed the permissions of {the role}"),
    ("list.roles", "{actor} listed the roles with {value} | {actor} listed the roles"),
    ("list.user-keys", "{actor} listed the keys of {user}"),
    ("list.user-permissions", "{actor} listed the permissions of {user}"),
    ("mail.retry", "{actor} retried an email to {recipient} | {actor} retried an email"),
    ("mail.settle", "{actor} tried to deliver {emails}, with different results"),
    ("mail-password.reseal", "{actor} re-encrypted the SMTP password"),
    ("mail-server.remove", "{actor} removed the SMTP server"),
    ("mail-server.set", "{actor} set the SMTP server to {target}"),
    ("mail-text.preview", "{actor} sent a test of the email template {template}"),
    ("mail-text.reset", "{actor} reset the email template {template}"),
    ("mail-text.set", "{actor} changed the email template {template}"),
    ("mail-token.rotate", "The OAuth refresh token for SMTP was rotated"),
    ("node.admit", "A new node was admitted to the cluster"),
    ("node.demote", "{actor} demoted {node} to learner"),
    ("node.promote", "{actor} promoted {node} to voter"),
    ("node.register", "{actor} registered {node}"),
    ("node.remove", "{actor} removed {node}"),
    ("openid-base.set", "{actor} set the cluster’s URL to {target} | {actor} removed the cluster’s URL"),
    ("openid-key.add", "{actor} created the OIDC signing keys"),
    ("openid-key.reseal", "{actor} re-encrypted an OIDC signing key"),
    ("openid-key.rotate", "{actor} rotated the OIDC signing keys"),
    ("openid-settings.update", "{actor} changed the {topic} | {actor} changed the OIDC settings"),
    ("operator.order", "{actor} asked to {order}"),
    ("operator.remove", "{actor} revoked the operator rights of {user}"),
    ("operator.set", "{actor} allowed {user} to {value} the cluster"),
    ("password-link.create", "{actor} created a password reset link for {user}"),
    ("password-link.send", "{actor} sent {user} a link to choose a password"),
    ("password-reset.complete", "{user} reset their password"),
    ("password-reset.request", "{actor} required a new password from {user} | {actor} requested a password reset"),
    ("password-source.delete", "{actor} deleted the password source"),
    ("password-source.migrate", "The password of {user} was migrated from the password source"),
    ("password-source.reseal", "{actor} re-encrypted the secret of the password source"),
    ("config.apply", "{actor} applied the configuration {target}"),
    ("password-source.set", "{actor} set the password source"),
    ("read.settings", "{actor} read the settings"),
    ("recovery.complete", "{actor} recovered {user} after a takeover"),
    ("recovery-codes.create", "{actor} created recovery codes for {other} | {actor} created recovery codes"),
    ("registration.request", "{actor} started to register"),
    ("role.assign", "{actor} assigned {the role} to {user}"),
    ("role.create", "{actor} created {the role}"),
    ("role.delete", "{actor} deleted {the role}"),
    ("role.grant", "{actor} added the permission {value} to {the role}"),
    ("role.set", "{actor} set the roles of {user} to {role} | {actor} removed all roles from {user}"),
    ("role.set-manages", "{actor} changed which roles and groups {the role} manages"),
    ("role.unassign", "{actor} removed {the role} from {user}"),
    ("role.update", "{actor} changed {the role}"),
    ("role.withdraw", "{actor} removed the permission {value} from {the role}"),
    ("saml-key.activate", "{actor} activated a SAML key of {client} | {actor} activated a SAML key of {provider}"),
    ("saml-key.add", "{actor} created a SAML key for {client} | {actor} created a SAML key for {provider}"),
    ("saml-key.delete", "{actor} deleted a SAML key of {client} | {actor} deleted a SAML key of {provider}"),
    ("saml-key.expiring", "The SAML certificate for {client} expires soon | The SAML certificate for {provider} expires soon"),
    ("saml-key.reseal", "{actor} re-encrypted a SAML key of {client} | {actor} re-encrypted a SAML key of {provider}"),
    ("service-account.create", "{actor} created {the user}"),
    ("service-account.delete", "{actor} deleted {the user}"),
    ("service-account.disable", "{actor} disabled {the user}"),
    ("service-account.enable", "{actor} enabled {the user}"),
    ("service-account.update", "{actor} changed {the user}"),
    ("session.challenge", "{user} was asked to verify with MFA"),
    ("session.end", "{actor} ended a session of {other} | {actor} ended a session"),
    ("session.end-all", "{actor} ended the sessions of {other} | {actor} ended their sessions"),
    ("session.open", "{user} signed in with {method} | {user} signed in | {actor} signed in"),
    ("session.refresh", "{user} refreshed a session | {actor} refreshed a session"),
    ("settings.update", "{actor} changed the {topic} | {actor} changed the settings"),
    ("sign-in-code.request", "{actor} requested a sign-in code by email"),
    ("sign-in-link.create", "An operator created a sign-in link for {user}"),
    ("sign-up.update", "{actor} changed sign-up: {target}"),
    ("signing-key.reseal", "{actor} re-encrypted a signing key"),
    ("signing-key.rotate", "{actor} rotated the signing key"),
    ("sms-code.request", "{user} requested a verification code by SMS"),
    ("sms-gateway.delete", "{actor} deleted the SMS gateway"),
    ("sms-gateway.reseal", "{actor} re-encrypted the secret of the SMS gateway"),
    ("sms-gateway.set", "{actor} set the SMS gateway"),
    ("sms-gateway.test", "{actor} requested a test SMS"),
    ("support-address.confirm", "The support address was confirmed"),
    ("support-address.remove", "{actor} removed the support address"),
    ("support-address.request", "{actor} requested a new support address"),
    ("test-mail.send", "{actor} sent a test email"),
    ("token.introspect", "{actor} introspected a token of {user} | {actor} introspected a token"),
    ("token.revoke", "{actor} revoked a token of {user}"),
    ("user.create", "{actor} created {the other} | {user} became a user"),
    ("user.create-first-admin", "{user} became the first administrator"),
    ("user.delete", "{actor} permanently deleted {the other} | {actor} permanently deleted their own user"),
    ("user.delete-password", "The password of {user} was invalidated"),
    ("user.disable", "{actor} disabled {other} | {user} was disabled"),
    ("user.enable", "{actor} enabled {other} | {user} was enabled"),
    ("user.import", "{actor} imported {the user}"),
    ("user.invite", "{actor} invited {recipient} with {the role} | {actor} invited {recipient} | {actor} sent an invitation with {the role} | {actor} sent an invitation"),
    ("user.prove-password", "{user} confirmed their password"),
    ("user.register", "{user} registered"),
    ("user.rehash-password", "The password hash of {user} was upgraded"),
    ("user.restore-all", "All users were restored from a backup"),
    ("user.revoke-credentials", "The credentials of {user} were revoked: whoever set them has fewer rights than the user has now"),
    ("user.schedule-delete", "{actor} deleted {the other} | {actor} deleted their own user"),
    ("user.set-attributes", "{actor} changed the attributes of {other} | {actor} changed their attributes"),
    ("user.set-language", "{actor} changed the language of {other} | {actor} changed their language"),
    ("user.set-password", "{actor} changed the password of {other} | {actor} changed their password"),
    ("user.unlock", "{actor} unlocked {user}"),
    ("user.update", "{actor} changed the {fields} of {other} | {actor} changed their {fields}"),
    ("user-key.create", "{actor} created a key for {user}"),
    ("user-key.revoke", "{actor} revoked a key of {user}"),
    ("user-key.shorten", "{actor} shortened the lifetime of a key of {user}"),
    ("webhook.create", "{actor} created {the webhook}"),
    ("webhook.delete", "{actor} deleted {the webhook}"),
    ("webhook.pause", "{actor} paused {the webhook}"),
    ("webhook.replace-secret", "{actor} rotated the secret of {the webhook}"),
    ("webhook.replay", "{actor} replayed events to {the webhook}"),
    ("webhook.resume", "{actor} resumed {the webhook}"),
    ("webhook.test", "{actor} sent a test event to {the webhook}"),
    ("webhook.update", "{actor} changed {the webhook}"),
    ("webhook-secret.reseal", "{actor} re-encrypted the secret of {the webhook}"),
];

/// Failures, and warnings that are recorded as successful.
#[rustfmt::skip]
const FAILED: &[(&str, &str)] = &[
    ("account-key.recover", "{actor} failed to recover an account key"),
    ("audit.lose", "An overloaded node dropped events"),
    ("check.membership", "{actor} checked that {user} has {the role}: no"),
    ("check.permission", "{actor} checked {value} for {user}: denied | {actor} checked {value} for {the role}: denied | {actor} checked {value} for an unknown user: denied"),
    ("check.resource", "{actor} checked {check} for {user}: denied | {actor} checked {check} for an unknown user: denied"),
    ("check.user-key", "{actor} checked a key of {user}: invalid | {actor} checked an unknown key"),
    ("check.user-key-permission", "{actor} checked a permission of a key of {user}: denied | {actor} checked a permission of an unknown key"),
    ("check.who-can", "{actor} listed who has the permission {value}: nobody"),
    ("check.workflow", "{actor} checked the workflow {value} for {user}: denied | {actor} checked the workflow {value} for an unknown user: denied"),
    ("check.workflow-who", "{actor} listed who may run the workflow {value}: nobody"),
    ("client.end-on-reuse", "A session in {client} was revoked because its authorization code was reused"),
    ("client.notice-failed", "The back-channel logout of {client} failed"),
    ("client.refuse", "Client authentication failed for {client} | Client authentication failed"),
    ("client.refuse-access", "{actor} was denied access to {client}"),
    ("client.refuse-grant", "An authorization code or refresh token of {client} was rejected | An authorization code or refresh token was rejected"),
    ("client.refuse-redirect", "A sign-in to {client} failed: the redirect URI is not registered"),
    ("client.refuse-saml", "A SAML message of {client} was rejected"),
    ("denied", "{actor} was denied access: missing permission {permission} | {actor} was denied access"),
    ("email.refuse", "Email verification failed for {user}: wrong code"),
    ("factor.maybe-copied", "A passkey of {user} may have been cloned"),
    ("factor.refuse", "MFA failed for {user}: wrong code"),
    ("import.fail", "An import failed"),
    ("ldap.bind", "An LDAP bind of {user} to {client} failed | An LDAP bind to {client} failed"),
    ("session.end-on-reuse", "A session of {user} was revoked because its refresh token was reused | A session was revoked because its refresh token was reused"),
    ("session.refuse", "Sign-in failed for {user}: {reason} | Sign-in failed for {user} | A sign-in failed: {reason} | A sign-in failed"),
    ("sms-gateway.fail", "The SMS gateway did not accept a message"),
    ("token.introspect", "{actor} introspected an inactive token"),
    ("webhook.disable", "{actor} disabled {the webhook} because its deliveries fail"),
];
