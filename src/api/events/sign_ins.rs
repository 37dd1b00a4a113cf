//! The events of sign-ins, sessions and identity providers.

use super::{Event, Section};

pub(super) const SECTION: Section = Section { title: "Sign-ins and sessions", events: EVENTS };

#[rustfmt::skip]
const EVENTS: &[Event] = &[
    Event::new("address.block", "IP address blocked", "ban")
        .target("address/203.0.113.7")
        .done("{actor} blocked passwords from {number}"),
    Event::new("address.unblock", "IP address unblocked", "check")
        .target("address/203.0.113.7")
        .done("{actor} unblocked {number}"),
    Event::new("alert.dismiss", "Alert dismissed", "check")
        .target("alert/42")
        .done("{actor} dismissed alert {number}"),
    Event::new("alert.password_spraying", "Password spraying detected", "alert")
        .target("address/203.0.113.7")
        .failed("Password spraying: {number} tried to sign in as {users} users | Password spraying from many IP addresses"),
    Event::new("alert.repeated_failures", "Repeated failed sign-ins detected", "alert")
        .target("user/ID")
        .failed("{attempts} sign-ins of {user} failed within an hour | Repeated failed sign-ins for many users"),
    Event::new("denied", "Access denied", "ban")
        .target("METHOD ROUTE iam:users:write")
        .failed("{actor} was denied access: missing permission {permission} | {actor} was denied access"),
    Event::new("identity-provider.create", "Identity provider created", "link")
        .target("identity-provider/ID")
        .done("{actor} created {the provider}")
        .changes(),
    Event::new("identity-provider.delete", "Identity provider deleted", "link")
        .target("identity-provider/ID")
        .done("{actor} deleted {the provider}")
        .changes(),
    Event::new("identity-provider.refresh-certificates", "Identity provider certificates refreshed", "link")
        .target("identity-provider/ID")
        .done("The certificates of {the provider} were refreshed from its metadata")
        .changes(),
    Event::new("identity-provider.refuse", "SAML response rejected", "link")
        .target("identity-provider/ID")
        .done("A SAML response of {the provider} was rejected"),
    Event::new("identity-provider.request-sync", "LDAP sync requested", "link")
        .target("identity-provider/ID")
        .done("{actor} requested a sync of {the provider}"),
    Event::new("identity-provider.reseal", "Identity provider secret re-encrypted", "link")
        .target("identity-provider/ID")
        .done("{actor} re-encrypted the secret of {the provider}"),
    Event::new("identity-provider.stale", "LDAP sync overdue", "link")
        .target("identity-provider/ID")
        .done("No sync of {the provider} has completed in time"),
    Event::new("identity-provider.sync", "LDAP sync finished", "link")
        .target("identity-provider/ID")
        .done("{actor} synced {the provider}"),
    Event::new("identity-provider.update", "Identity provider changed", "link")
        .target("identity-provider/ID")
        .done("{actor} changed {the provider}: {changes} | {actor} changed {the provider}")
        .changes(),
    Event::new("identity.add", "Identity linked", "link")
        .target("user/ID identity-provider/ID")
        .done("{actor} linked an identity at {provider} to {other} | {user} linked an identity at {provider}"),
    Event::new("identity.remove", "Identity removed", "link")
        .target("user/ID identity-provider/ID")
        .done("{actor} removed the identity of {other} at {provider} | The identity of {user} at {provider} was removed"),
    Event::new("session.challenge", "MFA requested", "shield")
        .target("user/ID")
        .done("{user} was asked to verify with MFA"),
    Event::new("session.end", "Session ended", "signout")
        .target("session/ID")
        .done("{actor} ended a session of {other} | {actor} ended a session"),
    Event::new("session.end-all", "All sessions ended", "signout")
        .target("user/ID")
        .done("{actor} ended the sessions of {other} | {actor} ended their sessions"),
    Event::new("session.end-on-reuse", "Session revoked: refresh token reused", "signout")
        .target("session/ID")
        .failed("A session of {user} was revoked because its refresh token was reused | A session was revoked because its refresh token was reused"),
    Event::new("session.open", "Signed in", "signin")
        .target("session/ID of user/ID")
        .done("{user} signed in with {method} | {user} signed in | {actor} signed in")
        .failed("Sign-in failed for {user} | A sign-in failed"),
    Event::new("session.refresh", "Session refreshed", "sync")
        .target("session/ID of user/ID")
        .done("{user} refreshed a session | {actor} refreshed a session"),
    Event::new("session.refuse", "Sign-in failed", "signin")
        .target("user/ID")
        .failed("Sign-in failed for {user}: {reason} | Sign-in failed for {user} | A sign-in failed: {reason} | A sign-in failed"),
    Event::new("sign-in-code.request", "Sign-in code requested", "signin")
        .target("login/HASH")
        .done("{actor} requested a sign-in code by email"),
    Event::new("sign-in-link.create", "Sign-in link created", "signin")
        .target("user/ID")
        .done("An operator created a sign-in link for {user}"),
];
