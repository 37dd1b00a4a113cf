//! The events of the log `checks`: access decisions and other queries, which change nothing.

use super::{Event, Section};

pub(super) const SECTION: Section = Section { title: "Permission checks and queries", events: EVENTS };

#[rustfmt::skip]
const EVENTS: &[Event] = &[
    Event::new("access-policy.deny", "Administration denied by an access policy", "policy")
        .target("administration")
        .failed("{actor} was denied administration by an access policy"),
    Event::new("access-policy.report", "Report-only access policy not met", "policy")
        .target("client/ID")
        .done("{actor} would be denied access to {client} by a report-only policy | {actor} would be denied administration by a report-only policy"),
    Event::new("audit.read", "Audit log read", "log")
        .target("acts")
        .done("{actor} exported the data of {user} | {actor} read the audit log"),
    Event::new("check.membership", "Role checked", "policy")
        .target("role/editor of subject/amara")
        .done("{actor} checked that {user} has {the role}: yes")
        .failed("{actor} checked that {user} has {the role}: no"),
    Event::new("check.permission", "Permission checked", "policy")
        .target("docs:write for user/ID")
        .done("{actor} checked {value} for {user}: allowed | {actor} checked {value} for {the role}: allowed")
        .failed("{actor} checked {value} for {user}: denied | {actor} checked {value} for {the role}: denied | {actor} checked {value} for an unknown user: denied"),
    Event::new("check.resource", "Permission on a resource checked", "policy")
        .target("record/42 record:read for user/ID")
        .done("{actor} checked {check} for {user}: allowed")
        .failed("{actor} checked {check} for {user}: denied | {actor} checked {check} for an unknown user: denied"),
    Event::new("check.search", "Subjects, resources or actions searched", "policy")
        .target("subjects record/42 record:read")
        .done("{actor} listed the resources on which {user} has {searched} | {actor} listed what {user} may do on {place} | {actor} listed who has {searched} on {place}")
        .failed("{actor} listed the resources on which {user} has {searched}: none | {actor} listed what {user} may do on {place}: nothing | {actor} listed who has {searched} on {place}: nobody"),
    Event::new("check.user-key", "Key checked", "policy")
        .target("subject/amara/KEY")
        .done("{actor} checked a key of {user}: valid")
        .failed("{actor} checked a key of {user}: invalid | {actor} checked an unknown key"),
    Event::new("check.user-key-permission", "Permission of a key checked", "policy")
        .target("subject/amara/KEY")
        .done("{actor} checked a permission of a key of {user}: allowed")
        .failed("{actor} checked a permission of a key of {user}: denied | {actor} checked a permission of an unknown key"),
    Event::new("check.who-can", "Holders of a permission listed", "policy")
        .target("docs:write")
        .done("{actor} listed who has the permission {value}")
        .failed("{actor} listed who has the permission {value}: nobody"),
    Event::new("check.workflow", "Workflow checked", "policy")
        .target("docs:write,docs:publish for user/ID")
        .done("{actor} checked the workflow {value} for {user}: allowed")
        .failed("{actor} checked the workflow {value} for {user}: denied | {actor} checked the workflow {value} for an unknown user: denied"),
    Event::new("check.workflow-who", "Users of a workflow listed", "policy")
        .target("docs:write,docs:publish")
        .done("{actor} listed who may run the workflow {value}")
        .failed("{actor} listed who may run the workflow {value}: nobody"),
    Event::new("client.refuse", "Client authentication failed", "apps")
        .target("client/ID")
        .failed("Client authentication failed for {client} | Client authentication failed"),
    Event::new("client.refuse-access", "Application access denied", "apps")
        .target("client/ID")
        .failed("{actor} was denied access to {client}"),
    Event::new("client.refuse-grant", "Authorization code or refresh token rejected", "apps")
        .target("client/ID")
        .failed("An authorization code or refresh token of {client} was rejected | An authorization code or refresh token was rejected"),
    Event::new("client.refuse-redirect", "Redirect URI rejected", "apps")
        .target("client/ID URI")
        .failed("A sign-in to {client} failed: the redirect URI is not registered"),
    Event::new("client.refuse-saml", "SAML message rejected", "apps")
        .target("client/ID")
        .failed("A SAML message of {client} was rejected"),
    Event::new("hook.deny", "Denied by a hook", "branch")
        .target("hook/billing client/ID user/ID")
        .failed("The hook {hook} denied {user} at {client} | The hook {hook} denied a registration from {domain} | The hook {hook} denied a registration"),
    Event::new("hook.fail", "Hook failed", "branch")
        .target("hook/billing client/ID user/ID")
        .failed("The hook {hook} failed for {user} at {client} | The hook {hook} failed for a registration from {domain} | The hook {hook} failed for a registration"),
    Event::new("hook.report", "Report-only hook denied or failed", "branch")
        .target("hook/billing client/ID user/ID")
        .done("The report-only hook {hook} denied or failed for {user} at {client} | The report-only hook {hook} denied or failed for a registration from {domain} | The report-only hook {hook} denied or failed for a registration"),
    Event::new("ldap.bind", "LDAP bind", "signin")
        .target("client/ID user/ID")
        .done("{user} signed in to {client} over LDAP | {client} connected over LDAP")
        .failed("An LDAP bind of {user} to {client} failed | An LDAP bind to {client} failed"),
    Event::new("list.memberships", "Role assignments listed", "eye")
        .target("subject/amara")
        .done("{actor} listed the roles of {user} | {actor} listed the members of {the role} | {actor} listed who has {value}"),
    Event::new("list.permissions", "Permissions of a role listed", "eye")
        .target("role/editor")
        .done("{actor} listed the permissions of {the role}"),
    Event::new("list.roles", "Roles listed", "eye")
        .target("all")
        .done("{actor} listed the roles with {value} | {actor} listed the roles"),
    Event::new("list.user-keys", "Keys of a user listed", "eye")
        .target("subject/amara")
        .done("{actor} listed the keys of {user}"),
    Event::new("list.user-permissions", "Permissions of a user listed", "eye")
        .target("subject/amara")
        .done("{actor} listed the permissions of {user}"),
    Event::new("read.settings", "Settings read", "eye")
        .target("settings")
        .done("{actor} read the settings"),
    Event::new("session.deny", "Sign-in or refresh denied", "signin")
        .target("client/ID user/ID")
        .failed("A token refresh of {user} at {client} failed | The sign-in of {user} through {provider} was denied | The sign-in of {user} was denied"),
    Event::new("session.rate-limit", "Sign-in rate-limited", "signin")
        .target("user/ID")
        .failed("A sign-in of {user} exceeded the rate limit | A sign-in exceeded the rate limit"),
    Event::new("token.introspect", "Token introspected", "key")
        .target("user/ID")
        .done("{actor} introspected a token of {user} | {actor} introspected a token")
        .failed("{actor} introspected an inactive token"),
    Event::new("token.revoke", "Token revoked", "key")
        .target("user/ID")
        .done("{actor} revoked a token of {user}"),
];
