//! Samples of the rows by which guards remember who has set or revoked a credential.

use uuid::Uuid;

use super::samples::{at, group, label, role, user};
use super::{federation, ldap, one, openid, variants};
use crate::credential::machine::{MachineAuthors, MachineCredential};
use crate::credential::origin::{AuthorSet, Authors};
use crate::credential::promotion::{Promoted, Promotion, PromotionSweep, Right};
use crate::credential::recovery::{RepairStep, Step};
use crate::credential::redirects::{RedirectAuthors, RedirectTarget};
use crate::credential::{Cause, LastingRevocation};
use crate::ldap::app_password::AppPassword;
use crate::openid::claimed::{ClaimedGrants, SignInClaims};
use crate::openid::client::ClientId;
use crate::openid::cutoff::{Cutoff, Expired};
use crate::openid::federated::FederatedCredentialId;
use crate::openid::logout::{Target, Terms};
use crate::openid::redirect::RedirectUri;
use crate::openid::secret::ClientSecretId;
use crate::openid::session::ClientSession;
use crate::openid::session::Factor;
use crate::operator::Rights;
use crate::{ApiKeyId, Permission, Principal, ServiceId};

const ID: Uuid = Uuid::from_bytes([7; 16]);

pub(super) fn authors() -> Authors {
    let principals = [Principal::User(user())].into();
    Authors {
        principals,
        has_unknown: false,
        since: at(),
        address: crate::credential::origin::Address::Chosen,
        has_secret: true,
        verified_by: None,
        spared: None,
        is_newer_than_backup: false,
    }
}

pub(super) fn machine_authors() -> MachineAuthors {
    let set = AuthorSet { principals: authors().principals, has_unknown: true };
    MachineAuthors {
        by_credential: [(MachineCredential::PublicKeys, set.clone())].into(),
        of_tokens: set,
        tokens_until: at(),
    }
}

pub(super) fn redirect_authors() -> RedirectAuthors {
    let uri = RedirectUri::parse("https://wiki.example/").unwrap();
    [(RedirectTarget { uri, is_prefix: true }, machine_authors().of_tokens)].into()
}

pub(super) fn promotion_sweep() -> PromotionSweep {
    let by = Some(Principal::User(user()));
    let promotion = Promotion { of: Promoted::Members(group()), right: Right::Role(role()), by };
    PromotionSweep { promotions: [promotion].into(), after: by }
}

fn review_lines(text: &mut String) {
    let credentials = [
        MachineCredential::ApiKey(ApiKeyId::new(ID)),
        MachineCredential::Secret(ClientSecretId(ID)),
        MachineCredential::PublicKeys,
        MachineCredential::Federated(FederatedCredentialId(ID)),
    ];
    super::variants_of("MachineCredential", &credentials, text);

    let promoted = [
        Promoted::Principal(Principal::User(user())),
        Promoted::Client(ClientId::parse("wiki").unwrap(), ServiceId::new(ID)),
        Promoted::Members(group()),
        Promoted::Holders(role()),
        Promoted::UserTokens(ClientId::parse("wiki").unwrap()),
    ];
    super::variants_of("Promoted", &promoted, text);

    let rights = [
        Right::Group(group()),
        Right::Role(role()),
        Right::Permission(Permission::parse("*").unwrap()),
        Right::ManageAll,
        Right::ManageRole(role()),
        Right::ManageGroup(group()),
        Right::Operator(Rights::Operate),
        Right::ActAs(ServiceId::new(ID)),
    ];
    super::variants_of("Right", &rights, text);
}

pub(super) fn repair_step() -> RepairStep {
    RepairStep { step: Step::Password, at: at() }
}

pub(super) fn lasting_revocation() -> LastingRevocation {
    LastingRevocation { cause: Cause::Recovered, revision: 300, recovered_at: 300 }
}

/// The causes, and the fields that older rows lack.
pub(super) fn lines(text: &mut String) {
    super::variants_of("Cause", &variants::all::<Cause>(), text);
    review_lines(text);

    let password = AppPassword { is_by_provider_mfa: Some(true), ..ldap::app_password() };
    one("AppPassword+is_by_provider_mfa", &password, text);

    let terms = Terms {
        factors: vec![Factor::Provider],
        via: Some(federation::via()),
        resources: vec![label()],
        claims: SignInClaims::default(),
    };
    one("Target+terms", &Target { terms: Some(terms.clone()), ..openid::stored_target() }, text);

    let claimed = ClaimedGrants {
        groups: [super::samples::group()].into(),
        roles: [super::samples::role()].into(),
        ..ClaimedGrants::default()
    };
    let claims = SignInClaims { scopes: [label()].into(), grants: claimed.clone() };
    one("Target+claims", &Target { terms: Some(Terms { claims, ..terms }), ..openid::stored_target() }, text);
    one("ClientSession+claimed", &ClientSession { claimed, ..openid::stored_session() }, text);

    let organization_roles = [(super::samples::group(), super::samples::role())].into();
    let claimed = ClaimedGrants { organization_roles, ..ClaimedGrants::default() };
    one("ClientSession+organization_roles", &ClientSession { claimed, ..openid::stored_session() }, text);

    let expired =
        Expired { changed_at: at(), idle_until: at(), cookies_until: at(), origins: vec![(label(), at())] };
    one("Cutoff+expired", &Cutoff { at: at(), expired: Some(expired) }, text);
}
