//! Samples of the OpenID Provider.

use super::samples::{account, at, label, sealed, secret, session, user, uuid};
use super::sessions::new_session;
use crate::offboarding::logouts::Delivery;
use crate::openid::assertion::UsedAssertion;
use crate::openid::brand::{Brand, Logo};
use crate::openid::claimed::ClaimedGrants;
use crate::openid::client::{
    Client, ClientId, ClientKeys, ClientSetting, ClientType, GrantType, GroupsClaim, NewClient,
};
use crate::openid::consent::Consent;
use crate::openid::cutoff::Cutoff;
use crate::openid::device::{DeviceAnswer, DeviceRequest, NewDeviceRequest};
use crate::openid::key::{Algorithm, Key, NewKey};
use crate::openid::logout::{Logout, Scope, Sweep, Target, TargetKey};
use crate::openid::notice::NoticeKey;
use crate::openid::optimistic::OptimisticProgram;
use crate::openid::redirect::RedirectUri;
use crate::openid::requested_claims::{RequestedClaims, SessionClaims};
use crate::openid::resource::ResourceOwner;
use crate::openid::secret::{ClientSecret, ClientSecretId, NewClientSecret, SecretTerms};
use crate::openid::session::{ClientSession, Factor, Program, Redemption, SessionProof};
use crate::openid::settings::{OpenIdSetting, OpenIdSettings};
use crate::openid::{Base, OpenIdCommand, revocation};
use crate::rows::prefix_of;
use crate::rows::read_set::ReadSet;
use crate::session::{NewRefresh, RefreshHash, Succession};
use crate::testing::MemoryRows;
use crate::{Lifetime, Permission, ServiceId, SessionId};

pub(super) fn client_id() -> ClientId {
    ClientId::parse("orders").unwrap()
}

fn uris() -> Vec<RedirectUri> {
    vec![RedirectUri::parse("https://a.example/cb").unwrap()]
}

fn browser() -> SessionId {
    SessionId::new(uuid(0xd1))
}

fn service() -> ServiceId {
    ServiceId::new(uuid(0xd2))
}

fn permissions() -> Vec<Permission> {
    vec![Permission::parse("orders:read").unwrap()]
}

fn new_secret() -> NewClientSecret {
    NewClientSecret { id: ClientSecretId(uuid(0xc1)), hash: secret() }
}

fn new_keys() -> Vec<NewKey> {
    vec![NewKey { id: "kid".to_owned(), algorithm: Algorithm::Es256, public: vec![4, 5], private: sealed() }]
}

pub(super) fn base() -> Base {
    Base { address: label(), root: Some(account()), passkey_domain: Some(label()) }
}

pub(super) fn grants() -> Vec<GrantType> {
    vec![GrantType::AuthorizationCode, GrantType::RefreshToken, GrantType::DeviceCode]
}

pub(super) fn keys() -> Vec<ClientKeys> {
    vec![ClientKeys::None, ClientKeys::Inline("{}".to_owned()), ClientKeys::At(uris().remove(0))]
}

pub(super) fn commands() -> Vec<OpenIdCommand> {
    let of_realms = vec![
        OpenIdCommand::SetRealm { account: crate::AccountId::DEFAULT, issuer: Some(label()) },
        OpenIdCommand::NoteRealmSignIn {
            browser: session(),
            client: client_id(),
            lifetime: Some(Lifetime(300)),
        },
    ];
    let note_claims = OpenIdCommand::NoteClaims {
        session: session(),
        claims: stored_claims().claims,
        lifetime: Lifetime(300),
    };
    let device = NewDeviceRequest {
        code: secret(),
        client: client_id(),
        client_name: label(),
        scopes: vec![label()],
        resources: Vec::new(),
        address: None,
    };
    let of_organizations = vec![
        OpenIdCommand::RequestDeviceFor { new: device, organization: label() },
        OpenIdCommand::AllowDeviceIn { code: secret(), organization: super::samples::group() },
    ];
    let shared = OpenIdCommand::OpenSharedSession {
        program: optimistic_program().program,
        secret: ClientSecretId(uuid(0xc1)),
    };
    [
        first_commands(),
        super::workloads::commands(),
        of_realms,
        vec![note_claims],
        of_organizations,
        vec![shared],
    ]
    .concat()
}

pub(super) fn stored_claims() -> SessionClaims {
    let claims = RequestedClaims { id_token: vec![label()], userinfo: Vec::new() };
    SessionClaims { claims, expires_at: super::samples::at() }
}

fn first_commands() -> Vec<OpenIdCommand> {
    let client = client_id();
    vec![
        OpenIdCommand::SetBase { base: Some(base()) },
        OpenIdCommand::AddKeys { keys: new_keys() },
        OpenIdCommand::RotateKeys { keys: new_keys(), is_immediate: true },
        OpenIdCommand::ChangeSettings(changed_settings()),
        OpenIdCommand::CreateClient(NewClient {
            id: client.clone(),
            client_type: ClientType::Public,
            settings: first_settings(),
            secret: Some(new_secret()),
        }),
        OpenIdCommand::UpdateClient { client: client.clone(), settings: first_settings() },
        OpenIdCommand::DeleteClient { client: client.clone() },
        OpenIdCommand::AddSecret { client: client.clone(), secret: new_secret() },
        OpenIdCommand::RevokeSecret { client: client.clone(), secret: ClientSecretId(uuid(0xc1)) },
        OpenIdCommand::SignInBrowser { before: browser(), new: new_session() },
        OpenIdCommand::GiveConsent {
            client: client.clone(),
            client_name: label(),
            scopes: vec![label()],
            resources: vec![label(), label()],
        },
        OpenIdCommand::Disconnect { client: client.clone() },
        OpenIdCommand::RedeemCode(Redemption {
            session: session(),
            client: client.clone(),
            browser: browser(),
            redirect_uri: Some(uris().remove(0)),
            scopes: vec![label()],
            resources: vec![label(), label()],
            expires_at: at(),
            key: Some(label()),
            refresh: NewRefresh::Fixed(secret()),
            lifetime: Lifetime(300),
            access: Lifetime(301),
        }),
        OpenIdCommand::OpenProgram(Program {
            session: session(),
            client: client.clone(),
            subject: Some(browser()),
            key: Some(label()),
            scopes: vec![label()],
            resources: vec![label(), label()],
            access: Lifetime(300),
        }),
        OpenIdCommand::VoidTokens { session: session(), until: at() },
        OpenIdCommand::ForgetNotices { notices: vec![NoticeKey { browser: browser(), client: client_id() }] },
        OpenIdCommand::RequestDevice(NewDeviceRequest {
            code: secret(),
            client: client.clone(),
            client_name: label(),
            scopes: vec![label()],
            resources: vec![label(), label()],
            address: Some(label()),
        }),
        OpenIdCommand::DecideDevice { code: secret(), is_allowed: true },
        OpenIdCommand::AddSecretOnTerms {
            client: client.clone(),
            secret: new_secret(),
            terms: SecretTerms { label: Some(label()), lifetime: Some(Lifetime(300)) },
        },
        OpenIdCommand::Withdraw { user: user(), client },
        OpenIdCommand::UseAssertion { id: [7; 16], expires_at: at() },
        OpenIdCommand::RefreshWithKey {
            succession: Succession {
                presented: RefreshHash { whole: secret(), family: secret() },
                next: secret(),
            },
            key: label(),
        },
        OpenIdCommand::SignOutExpired { user: user(), browser: browser() },
        OpenIdCommand::ContinueLogouts,
        OpenIdCommand::SettleLogouts { logouts: vec![Logout { revision: 300, target: target_key() }] },
        OpenIdCommand::ContinueRevocation,
        OpenIdCommand::KeepAlive { session: browser() },
        OpenIdCommand::ConfirmProgram(optimistic_program()),
        OpenIdCommand::RecordLogouts {
            deliveries: vec![(Logout { revision: 300, target: target_key() }, Delivery::Acknowledged)],
        },
    ]
}

fn optimistic_program() -> OptimisticProgram {
    let program = Program {
        session: session(),
        client: client_id(),
        subject: None,
        key: Some(label()),
        scopes: vec![label()],
        resources: vec![label(), label()],
        access: Lifetime(300),
    };
    let prefix = [prefix_of(account()).as_slice(), b"prefix"].concat();
    let reads = ReadSet::new(&MemoryRows::default(), 300, account(), [b"key".to_vec()], [prefix]).unwrap();
    OptimisticProgram { program, reads, expires_at: at(), assertion: Some(([7; 16], at())) }
}

pub(super) fn settings() -> Vec<ClientSetting> {
    let option = ClientSetting::Option(super::access::options().remove(0));
    [first_settings(), vec![ClientSetting::GroupsClaim(GroupsClaim::Groups), option]].concat()
}

/// The settings in the samples of commands, whose bytes must not change.
fn first_settings() -> Vec<ClientSetting> {
    vec![
        ClientSetting::Name(label()),
        ClientSetting::RedirectUris(uris()),
        ClientSetting::LogoutUris(uris()),
        ClientSetting::NoticeUri(Some(uris().remove(0))),
        ClientSetting::HomePage(Some(label())),
        ClientSetting::Grants(grants()),
        ClientSetting::AsksConsent(true),
        ClientSetting::IsWithoutPkce(true),
        ClientSetting::Scopes(permissions()),
        ClientSetting::Resources(vec![label()]),
        ClientSetting::ExchangesFor(vec![label()]),
        ClientSetting::Keys(keys().remove(1)),
        ClientSetting::NamesEndpoint(true),
        ClientSetting::IsPushedOnly(true),
        ClientSetting::IsKeyBound(true),
        ClientSetting::ActsAs(Some(service())),
        ClientSetting::Algorithm(Algorithm::Es256),
        ClientSetting::Access(Some(Lifetime(300))),
        ClientSetting::IsEnabled(true),
        ClientSetting::OpenScopes(permissions()),
        ClientSetting::DefaultResource(Some(label())),
        ClientSetting::DefaultScopes(permissions()),
        ClientSetting::Refresh(Some(Lifetime(300))),
        ClientSetting::RepeatsAssertions(true),
        ClientSetting::HasSmallIdTokens(true),
    ]
}

pub(super) fn algorithms() -> Vec<Algorithm> {
    vec![Algorithm::Rs256, Algorithm::Es256, Algorithm::Registration]
}

pub(super) fn types() -> Vec<ClientType> {
    vec![ClientType::Confidential, ClientType::Public]
}

pub(super) fn answers() -> Vec<DeviceAnswer> {
    vec![
        DeviceAnswer::Awaited,
        DeviceAnswer::Refused,
        DeviceAnswer::Allowed { browser: browser() },
        DeviceAnswer::AwaitedFor { organization: label() },
        DeviceAnswer::AllowedIn { browser: browser(), organization: super::samples::group() },
    ]
}

pub(super) fn factors() -> Vec<Factor> {
    vec![
        Factor::Password,
        Factor::Totp,
        Factor::RecoveryCode,
        Factor::Passkey,
        Factor::MailCode,
        Factor::SecurityKey,
        Factor::Provider,
        Factor::ProviderMfa,
        Factor::UndatedProviderMfa,
        Factor::Sms,
    ]
}

pub(super) fn stored_key() -> Key {
    Key {
        id: "kid".to_owned(),
        algorithm: Algorithm::Es256,
        public: vec![4, 5],
        private: sealed(),
        created_at: at(),
        signs_from: at(),
    }
}

pub(super) fn stored_client() -> Client {
    Client {
        id: client_id(),
        name: label(),
        client_type: ClientType::Public,
        redirect_uris: uris(),
        logout_uris: uris(),
        notice_uri: Some(uris().remove(0)),
        home_page: Some(label()),
        grants: grants(),
        asks_consent: true,
        is_without_pkce: false,
        scopes: permissions(),
        resources: vec![label(), label()],
        exchanges_for: vec![label()],
        keys: keys().remove(1),
        names_endpoint: true,
        is_pushed_only: false,
        is_key_bound: true,
        acts_as: Some(service()),
        algorithm: Algorithm::Es256,
        access: Some(Lifetime(300)),
        is_enabled: true,
        created_at: at(),
        updated_at: at(),
        open_scopes: permissions(),
        default_resource: Some(label()),
        default_scopes: permissions(),
        refresh: Some(Lifetime(301)),
        repeats_assertions: true,
        has_small_id_tokens: false,
        groups_claim: GroupsClaim::Roles,
    }
}

pub(super) fn stored_secret() -> ClientSecret {
    ClientSecret {
        id: ClientSecretId(uuid(0xc1)),
        hash: secret(),
        created_at: at(),
        label: Some(label()),
        expires_at: Some(at()),
    }
}

pub(super) fn stored_session() -> ClientSession {
    ClientSession {
        client: client_id(),
        parent: Some(browser()),
        scopes: vec![label()],
        resources: vec![label(), label()],
        authenticated_at: at(),
        void_until: at(),
        key: Some(label()),
        is_delegated: true,
        claimed: ClaimedGrants::default(),
    }
}

pub(super) fn stored_proof() -> SessionProof {
    SessionProof { at: at(), factors: vec![Factor::Password] }
}

pub(super) fn changed_settings() -> Vec<OpenIdSetting> {
    vec![
        OpenIdSetting::TakesRegistrations(true),
        OpenIdSetting::DocumentHosts(vec![label()]),
        OpenIdSetting::TakesAnyResource(true),
        OpenIdSetting::VouchesForEmails(true),
        OpenIdSetting::Brand(stored_settings().brand),
        OpenIdSetting::Language(Some(label())),
        OpenIdSetting::NeedsNonce(true),
        OpenIdSetting::RedirectSchemes(vec![label()]),
    ]
}

pub(super) fn stored_settings() -> OpenIdSettings {
    let brand = Brand {
        name: label(),
        logo: Some(Logo::new(b"\x89PNG\r\n\x1a\n".to_vec()).unwrap()),
        color: Some([1, 2, 3]),
        help: Some(label()),
        privacy: None,
        terms: Some(label()),
    };
    OpenIdSettings {
        brand: Some(brand),
        takes_registrations: true,
        document_hosts: vec![label()],
        takes_any_resource: false,
        vouches_for_emails: true,
        language: Some(label()),
        needs_nonce: true,
        redirect_schemes: vec![label()],
    }
}

pub(super) fn stored_consent() -> Consent {
    let (scopes, resources) = (vec![label()], vec![label(), label()]);
    let together = vec![(scopes.clone(), resources.clone())];
    Consent { client_name: label(), scopes, resources, given_at: at(), together }
}

pub(super) fn stored_device() -> DeviceRequest {
    DeviceRequest {
        client: client_id(),
        client_name: label(),
        scopes: vec![label()],
        resources: vec![label(), label()],
        address: Some(label()),
        asked_at: at(),
        answer: DeviceAnswer::Awaited,
    }
}

pub(super) fn stored_owner() -> ResourceOwner {
    ResourceOwner { client: client_id(), resource: label(), others: vec![client_id()] }
}

pub(super) fn groups_claims() -> Vec<GroupsClaim> {
    vec![GroupsClaim::Roles, GroupsClaim::Groups]
}

pub(super) fn client_with_groups() -> Client {
    Client { groups_claim: GroupsClaim::Groups, ..stored_client() }
}

fn target_key() -> TargetKey {
    TargetKey { user: user(), browser: browser(), client: client_id() }
}

pub(super) fn logout_scopes() -> Vec<Scope> {
    vec![
        Scope::Session(target_key()),
        Scope::Browser(user(), browser()),
        Scope::Consent(user(), client_id()),
        Scope::User(user()),
        Scope::Client(client_id()),
        Scope::Account,
        Scope::Revoked(TargetKey { user: user(), browser: session(), client: client_id() }),
    ]
}

pub(super) fn stored_target() -> Target {
    Target { revision: 300, expires_at: at(), offline_until: at(), is_signed_out: true, terms: None }
}

pub(super) fn stored_sweep() -> Sweep {
    Sweep { scope: Scope::User(user()), revision: 300, after: Some(vec![4, 5]) }
}

pub(super) fn stored_assertion() -> UsedAssertion {
    UsedAssertion { expires_at: at() }
}

pub(super) fn stored_cutoff() -> Cutoff {
    Cutoff { at: at(), expired: None }
}

pub(super) fn revocation_sweeps() -> Vec<revocation::Sweep> {
    vec![
        revocation::Sweep::Targets(None),
        revocation::Sweep::Sessions(Some(vec![4, 5])),
        revocation::Sweep::AppPasswords(None),
    ]
}
