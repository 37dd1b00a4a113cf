//! Samples of identity providers and identities.

use uuid::Uuid;

use super::samples::{at, label, user};
use crate::federation::failure::LastFailure;
use crate::federation::provider::ProviderState;
use crate::federation::sessions::Sweep;
use crate::federation::{
    AssertedEmail, Assertion, Denial, FederationCommand, GroupMapping, Identity, LinkPolicy, NewProvider,
    Provider, ProviderChanges, ProviderId, ProviderKind, ProviderProof, ProviderRef, ProviderUrl, Step, Via,
    Wanted,
};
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

pub(super) fn provider() -> Provider {
    Provider {
        id: reference().id,
        uid: reference().uid,
        name: label(),
        kind: ProviderKind::Entra,
        issuer: url(),
        api_url: Some(url()),
        is_enabled: true,
        client_id: label(),
        secret: Sealed::new(vec![1, 2, 3]),
        team_id: Some(label()),
        key_id: None,
        scopes: vec![label()],
        tenants: Vec::new(),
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

pub(super) fn state() -> ProviderState {
    ProviderState { id: reference().id, epoch: 300 }
}

pub(super) fn sweep() -> Sweep {
    Sweep { after: vec![1, 2] }
}

pub(super) fn failure() -> LastFailure {
    LastFailure { at: at(), detail: "text".to_owned() }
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

pub(super) const KINDS: [ProviderKind; 5] = [
    ProviderKind::Oidc,
    ProviderKind::Google,
    ProviderKind::Entra,
    ProviderKind::GitHub,
    ProviderKind::Apple,
];
pub(super) const WANTED: [Wanted; 3] = [Wanted::Nothing, Wanted::Mfa, Wanted::OwnFactor];
pub(super) const DENIALS: [Denial; 8] = [
    Denial::ProviderDisabled,
    Denial::NoEmail,
    Denial::DomainNotAllowed,
    Denial::NotLinked,
    Denial::ConfirmationNeeded,
    Denial::UserDisabled,
    Denial::OperatorNeedsFactor,
    Denial::Expired,
];

pub(super) fn commands() -> Vec<FederationCommand> {
    let ProviderRef { id, uid } = reference();
    let settings = ProviderChanges {
        name: Some(label()),
        secret: Some(provider().secret),
        domains: Some(vec![label()]),
        link: Some(LinkPolicy::Never),
        groups: Some(mapping()),
        is_exclusive: Some(true),
        ..ProviderChanges::default()
    };
    let changes = Box::new(settings.clone());
    let new = NewProvider { id, uid, kind: ProviderKind::Oidc, issuer: Some(url()), api_url: None, settings };
    let (user, attempt) = (user(), SessionId::new(Uuid::from_u128(0x50)));
    vec![
        FederationCommand::CreateProvider(Box::new(new)),
        FederationCommand::UpdateProvider { provider: reference(), changes },
        FederationCommand::DeleteProvider { provider: reference() },
        FederationCommand::AddIdentity { user, provider: reference(), subject: "42".to_owned() },
        FederationCommand::RemoveIdentity { user, provider: reference().id, identity: via().identity },
        FederationCommand::Connect { user, attempt, assertion: Box::new(assertion()) },
        FederationCommand::Confirm { user, attempt, assertion: Box::new(assertion()) },
        FederationCommand::ContinueSweep,
        FederationCommand::RecordFailure { provider: reference(), detail: "text".to_owned() },
    ]
}
