//! Samples of identity providers and identities.

use uuid::Uuid;

use super::samples::{at, label, user};
use crate::federation::failure::{LastFailure, RejectedResponse};
use crate::federation::provider::ProviderState;
use crate::federation::sessions::Sweep;
use crate::federation::{
    AssertedEmail, Assertion, AttributeNames, Denial, FederationCommand, GroupMapping, Identity, LinkPolicy,
    NewProvider, OAuth, OAuthChanges, OAuthKind, Protocol, ProtocolChanges, Provider, ProviderChanges,
    ProviderFlag, ProviderId, ProviderKind, ProviderOptions, ProviderProof, ProviderRef, ProviderUrl, Saml,
    SamlChanges, Step, Via, Wanted,
};
use crate::saml::Certificate;
use crate::saml::application::Binding;
use crate::session::{Factors, First, Second};
use crate::{DeviceId, Email, GroupId, IdentityId, ProviderUid, Sealed, SessionId};

pub(super) fn reference() -> ProviderRef {
    ProviderRef { id: ProviderId::parse("corp").unwrap(), uid: ProviderUid::new(Uuid::from_u128(0x24)) }
}

fn url() -> ProviderUrl {
    ProviderUrl::parse("issuer", "https://idp.example").unwrap()
}

fn mapping() -> GroupMapping {
    GroupMapping { claim: label(), map: [(label(), GroupId::new(Uuid::from_u128(0x80)))].into() }
}

pub(super) fn protocols() -> Vec<Protocol> {
    let oauth = OAuth {
        kind: OAuthKind::Entra,
        issuer: url(),
        api_url: Some(url()),
        client_id: label(),
        secret: Sealed::new(vec![1, 2, 3]),
        team_id: Some(label()),
        key_id: None,
        scopes: vec![label()],
        tenants: Vec::new(),
    };
    let saml = Saml {
        entity_id: "urn:idp".to_owned(),
        subject_attribute: Some(label()),
        metadata_url: Some(url()),
        sso_url: url(),
        certificates: vec![Certificate(vec![1, 2, 3])],
        attributes: AttributeNames { email: Some(label()), ..AttributeNames::default() },
        signs_requests: true,
        encrypts: false,
        version: 300,
    };
    vec![Protocol::Ldap(super::ldap_sources::settings()), Protocol::OAuth(oauth), Protocol::Saml(saml)]
}

pub(super) fn protocol_changes() -> Vec<ProtocolChanges> {
    let secret = Some(Sealed::new(vec![1, 2, 3]));
    vec![
        ProtocolChanges::Ldap(super::ldap_sources::settings_changes()),
        ProtocolChanges::OAuth(OAuthChanges { issuer: Some(url()), secret, ..OAuthChanges::default() }),
        ProtocolChanges::Saml(SamlChanges {
            metadata_url: Some(None),
            sso_url: Some(url()),
            ..SamlChanges::default()
        }),
    ]
}

pub(crate) fn provider() -> Provider {
    Provider {
        id: reference().id,
        uid: reference().uid,
        name: label(),
        protocol: protocols().remove(1),
        is_enabled: true,
        domains: vec![label(), label()],
        creates_users: false,
        link: LinkPolicy::VerifiedEmail,
        updates_profile: true,
        groups: Some(mapping()),
        trusts_mfa: false,
        is_exclusive: true,
        created_at: at(),
        updated_at: at(),
    }
}

pub(super) fn options() -> ProviderOptions {
    ProviderOptions { sso_binding: Binding::Post, has_structured_groups: false }
}

pub(super) fn state() -> ProviderState {
    ProviderState { id: reference().id, epoch: 300 }
}

pub(super) fn sweep() -> Sweep {
    Sweep { after: vec![1, 2] }
}

pub(super) fn failure() -> LastFailure {
    LastFailure { at: at(), detail: "text".to_owned(), mismatch: rejected().mismatch }
}

fn rejected() -> RejectedResponse {
    RejectedResponse::new("rule").with("a", "b")
}

pub(super) fn via() -> Via {
    Via { provider: reference().uid, identity: IdentityId::new(Uuid::from_u128(0x28)), epoch: 300 }
}

pub(super) fn identity() -> Identity {
    Identity { id: via().identity, provider: reference().uid, subject: "42".to_owned(), created_at: at() }
}

fn assertion() -> Assertion {
    Assertion {
        email: Some(AssertedEmail::new(Email::parse("ann@example.com").unwrap(), true)),
        hosted_domain: Some(label()),
        user_name: Some("ann".to_owned()),
        first_name: Some(label()),
        groups: vec![label()],
        has_mfa: true,
        authenticated_at: Some(at()),
        ..Assertion::new(reference(), "42".to_owned(), at())
    }
}

pub(super) fn steps() -> Vec<Step> {
    let second = Second::Device { device: DeviceId::new(Uuid::from_u128(0x1c)) };
    vec![
        Step::Callback { new_user: user(), wanted: Wanted::Mfa },
        Step::Factor(Factors { user: user(), epoch: 300, proven_at: at(), second, first: First::Provider }),
        Step::NewFactor(Box::new(super::factors::new_factor())),
    ]
}

pub(super) fn proof() -> Box<ProviderProof> {
    Box::new(ProviderProof { assertion: assertion(), step: steps().remove(0) })
}

pub(super) const KINDS: &[ProviderKind] =
    &[ProviderKind::Ldap, ProviderKind::OAuth(OAuthKind::Entra), ProviderKind::Saml];
pub(super) const OAUTH_KINDS: [OAuthKind; 5] =
    [OAuthKind::Oidc, OAuthKind::Google, OAuthKind::Entra, OAuthKind::GitHub, OAuthKind::Apple];
pub(super) const WANTED: [Wanted; 3] = [Wanted::Nothing, Wanted::Mfa, Wanted::OwnFactor];
pub(super) const DENIALS: [Denial; 12] = [
    Denial::ProviderDisabled,
    Denial::NoEmail,
    Denial::DomainNotAllowed,
    Denial::NotLinked,
    Denial::ConfirmationNeeded,
    Denial::UserDisabled,
    Denial::OperatorNeedsFactor,
    Denial::Expired,
    Denial::ProviderMfaNeeded,
    Denial::EndDatePassed,
    Denial::NotMember,
    Denial::OwnSignInNeeded,
];

const FLAGS: [ProviderFlag; 2] = [ProviderFlag::Hidden(true), ProviderFlag::Routed(true)];

pub(super) fn flags() -> Vec<ProviderFlag> {
    let of_enforcement = [ProviderFlag::CoversDomains(true), ProviderFlag::Exempt(enforcement().exempt)];
    let of_ldap = ProviderFlag::Ldap(Box::new(super::ldap_sources::options()));
    FLAGS.into_iter().chain(of_enforcement).chain([of_ldap]).collect()
}

pub(super) fn enforcement() -> crate::federation::Enforcement {
    crate::federation::Enforcement { covers_domains: true, exempt: vec![super::samples::email()] }
}

pub(super) fn commands() -> Vec<FederationCommand> {
    let ProviderRef { id, uid } = reference();
    let settings = ProviderChanges {
        name: Some(label()),
        protocol: Some(protocol_changes().remove(0)),
        domains: Some(vec![label()]),
        link: Some(LinkPolicy::Never),
        groups: Some(mapping()),
        is_exclusive: Some(true),
        ..ProviderChanges::default()
    };
    let changes = Box::new(settings.clone());
    let new = NewProvider { id, uid, kind: ProviderKind::OAuth(OAuthKind::Oidc), settings };
    let (user, attempt) = (user(), SessionId::new(Uuid::from_u128(0x50)));
    vec![
        FederationCommand::CreateProvider(Box::new(new.clone())),
        FederationCommand::UpdateProvider { provider: reference(), changes },
        FederationCommand::DeleteProvider { provider: reference() },
        FederationCommand::AddIdentity { user, provider: reference(), subject: "42".to_owned() },
        FederationCommand::RemoveIdentity { user, provider: reference().id, identity: via().identity },
        FederationCommand::Connect { user, attempt, assertion: Box::new(assertion()) },
        FederationCommand::Confirm { user, attempt, assertion: Box::new(assertion()) },
        FederationCommand::ContinueSweep,
        FederationCommand::RecordFailure { provider: reference(), detail: "text".to_owned() },
        FederationCommand::RecordRejection { provider: reference(), rejected: rejected() },
        FederationCommand::RefreshCertificates {
            provider: reference(),
            version: 300,
            certificates: vec![Certificate(vec![1, 2, 3])],
        },
        FederationCommand::create_provider(new.clone(), Some(options())),
        FederationCommand::update_provider(reference(), ProviderChanges::default(), Some(options())),
        FederationCommand::CreateHiddenProvider { new: Box::new(new.clone()), options: options() },
        FederationCommand::UpdateProviderWithHidden {
            provider: reference(),
            changes: Box::default(),
            options: Some(options()),
            is_hidden: true,
        },
        FederationCommand::CreateProviderWithFlags {
            new: Box::new(new),
            options: options(),
            flags: FLAGS.into(),
        },
        FederationCommand::UpdateProviderWithFlags {
            provider: reference(),
            changes: Box::default(),
            options: Some(options()),
            flags: FLAGS.into(),
        },
    ]
}
