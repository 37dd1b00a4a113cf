//! The events of applications.

use super::{Event, Section};

pub(super) const SECTION: Section = Section { title: "Applications", events: EVENTS };

#[rustfmt::skip]
const EVENTS: &[Event] = &[
    Event::new("app-password.create", "App password created", "key")
        .target("user/ID client/ID app-password/ID")
        .done("{actor} created an app password for {client}"),
    Event::new("app-password.revoke", "App password revoked", "key")
        .target("user/ID client/ID app-password/ID")
        .done("{actor} revoked an app password of {other} for {client} | An app password of {user} for {client} was revoked"),
    Event::new("client.create", "Application created", "apps")
        .target("client/ID")
        .done("{actor} created {the client}")
        .changes(),
    Event::new("client.decide-device", "Device approved or denied", "apps")
        .target("allowed")
        .done("{actor} approved the sign-in of a device"),
    Event::new("client.delete", "Application deleted", "apps")
        .target("client/ID")
        .done("{actor} deleted {the client}")
        .changes(),
    Event::new("client.end-on-reuse", "Session revoked: authorization code reused", "apps")
        .target("client/ID session/ID")
        .failed("A session in {client} was revoked because its authorization code was reused"),
    Event::new("client.forget-notices", "Back-channel logouts completed", "apps")
        .target("client/ID")
        .done("{actor} finished the back-channel logout of {client} | {actor} finished back-channel logouts"),
    Event::new("client.notice-delayed", "Back-channel logout delayed", "apps")
        .target("client/ID session/ID")
        .failed("The back-channel logout of {client} failed, and will be retried"),
    Event::new("client.notice-failed", "Back-channel logout failed", "apps")
        .target("client/ID session/ID")
        .failed("The back-channel logout of {client} failed"),
    Event::new("client.open-session", "Machine-to-machine sign-in", "apps")
        .target("client/ID session/ID of service-account/ID")
        .done("{client} signed in as {the user} | {client} signed in with client credentials"),
    Event::new("client.refresh-certificates", "SAML certificates updated from metadata", "apps")
        .target("client/ID")
        .done("{actor} updated the SAML certificates of {client} from its metadata")
        .changes(),
    Event::new("client.request-device", "Device flow started", "apps")
        .target("client/ID")
        .done("A device asked to sign in to {client}"),
    Event::new("client.revoke-credentials", "Application credentials revoked after a promotion", "lock")
        .target("client/ID")
        .done("Credentials of {the client} were revoked: whoever set them could not grant its new API access"),
    Event::new("client.sign-in", "Signed in to an application", "signin")
        .target("client/ID session/ID of user/ID")
        .done("{user} signed in to {client} | {actor} signed in to {client}"),
    Event::new("client.update", "Application changed", "apps")
        .target("client/ID")
        .done("{actor} changed who may use {client}: {admission} | {actor} changed {the client}: {changes} | {actor} changed {the client}")
        .changes(),
    Event::new("client.void-tokens", "Tokens revoked", "apps")
        .target("session/ID")
        .done("The tokens of a session of {user} were revoked | The tokens of a session were revoked"),
    Event::new("client.warn-credentials", "Application credentials with an unknown author promoted", "alert")
        .target("client/ID")
        .done("{client} got more API access, and has credentials whose author is unknown"),
    Event::new("client-secret.create", "Client secret created", "key")
        .target("client/ID secret/ID")
        .done("{actor} created a client secret for {client}"),
    Event::new("client-secret.revoke", "Client secret revoked", "key")
        .target("client/ID secret/ID")
        .done("{actor} revoked a client secret of {client}"),
    Event::new("consent.give", "Consent granted", "apps")
        .target("client/ID openid,email")
        .done("{actor} granted consent to {client}"),
    Event::new("consent.withdraw", "Consent revoked", "apps")
        .target("client/ID")
        .done("{actor} revoked the consent of {other} to {client} | {actor} revoked their consent to {client}"),
    Event::new("federated-credential.create", "Federated credential created", "key")
        .target("client/ID credential/ID")
        .done("{actor} created a federated credential for {client}")
        .changes(),
    Event::new("federated-credential.delete", "Federated credential deleted", "key")
        .target("client/ID credential/ID")
        .done("{actor} deleted a federated credential of {client}")
        .changes(),
    Event::new("provisioning.activate-user", "User provisioned", "apps")
        .target("user/ID in client/ID")
        .done("{user} was provisioned in {client}"),
    Event::new("provisioning.confirm-link", "Held account confirmed", "apps")
        .target("user/ID in client/ID")
        .done("{actor} confirmed the account of {user} in {client}"),
    Event::new("provisioning.deactivate-orphan", "Orphaned account deactivated", "apps")
        .target("client/ID")
        .done("An orphaned account was deactivated in {client}"),
    Event::new("provisioning.deactivate-user", "User deprovisioned", "apps")
        .target("user/ID in client/ID")
        .done("{user} was deactivated in {client}"),
    Event::new("provisioning.delete", "Provisioning deleted", "apps")
        .target("client/ID")
        .done("{actor} deleted the provisioning of {client}")
        .changes(),
    Event::new("provisioning.forget-user", "Provisioned user unlinked", "apps")
        .target("user/ID in client/ID")
        .done("{actor} unlinked {user} from their account in {client}"),
    Event::new("provisioning.hold-user", "Account held for confirmation", "apps")
        .target("user/ID in client/ID")
        .done("An account for {user} in {client} needs confirmation"),
    Event::new("provisioning.link-user", "Existing account linked", "apps")
        .target("user/ID in client/ID")
        .done("{user} was linked to an existing account in {client}"),
    Event::new("provisioning.reconcile", "Orphaned accounts selected", "apps")
        .target("client/ID")
        .done("{actor} requested the deactivation of orphaned accounts in {client}"),
    Event::new("provisioning.reseal", "Provisioning token re-encrypted", "key")
        .target("client/ID")
        .done("{actor} re-encrypted the provisioning token of {client}"),
    Event::new("provisioning.sync", "Provisioning sync requested", "apps")
        .target("client/ID")
        .done("{actor} requested a provisioning sync of {client}"),
    Event::new("provisioning.update", "Provisioning changed", "apps")
        .target("client/ID")
        .done("{actor} changed the provisioning of {client}: {changes} | {actor} changed the provisioning of {client}")
        .changes(),
    Event::new("saml-key.activate", "SAML key activated", "key")
        .target("client/ID saml-key/ID")
        .done("{actor} activated a SAML key of {client} | {actor} activated a SAML key of {provider}"),
    Event::new("saml-key.add", "SAML key created", "key")
        .target("client/ID saml-key/ID")
        .done("{actor} created a SAML key for {client} | {actor} created a SAML key for {provider}"),
    Event::new("saml-key.delete", "SAML key deleted", "key")
        .target("client/ID saml-key/ID")
        .done("{actor} deleted a SAML key of {client} | {actor} deleted a SAML key of {provider}"),
    Event::new("saml-key.expiring", "SAML certificate expires soon", "key")
        .target("client/ID saml-key/ID days/60")
        .done("The SAML certificate for {client} expires soon | The SAML certificate for {provider} expires soon"),
    Event::new("saml-key.reseal", "SAML key re-encrypted", "key")
        .target("client/ID saml-key/ID")
        .done("{actor} re-encrypted a SAML key of {client} | {actor} re-encrypted a SAML key of {provider}"),
];
