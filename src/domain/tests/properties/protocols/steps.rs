//! Random commands about SAML and LDAP, mixed with the commands that take away what they depend on.

use proptest::option::weighted;
use proptest::prelude::*;
use proptest::sample::select;
use proptest::strategy::Union;
use uuid::Uuid;

use super::super::pools::{
    GROUPS, SESSIONS, any_email, any_group, any_group_name, any_name, any_password, any_user, group, secret,
    session, user,
};
use super::super::steps::{self, AS_IT_IS, By, Step};
use super::super::world::START;
use super::super::{access, links};
use crate::directory::ldap::{
    self as source, Change, GroupEntry, LdapProof, LdapSourceCommand, LdapUrl, UserEntry,
};
use crate::directory::{DirectoryCommand, ExternalName};
use crate::factor::FactorCommand;
use crate::federation::failure::RejectedResponse;
use crate::federation::{
    self, AssertedEmail, Assertion, FederationCommand, LinkPolicy, NewProvider, ProtocolChanges,
    ProviderChanges, ProviderId, ProviderKind, ProviderProof, ProviderRef, ProviderUrl, SamlChanges, Wanted,
};
use crate::group::GroupCommand;
use crate::ldap::app_password::NewAppPassword;
use crate::ldap::bind::PasswordBind;
use crate::ldap::{LdapChanges, LdapCommand};
use crate::openid::OpenIdCommand;
use crate::openid::access::AccessChanges;
use crate::openid::assurance::Assurance;
use crate::openid::client::{ClientId, ClientSetting, ClientType, NewClient};
use crate::openid::mapping::Source;
use crate::openid::options::ClientOption;
use crate::openid::redirect::RedirectUri;
use crate::saml::application::{Attribute, Refresh, SamlSetting};
use crate::saml::key::{NewKey, Owner, WARNING_DAYS};
use crate::saml::session::{SessionIndex, SignIn};
use crate::saml::{Certificate, SamlCommand};
use crate::session::{Grant, NewRefresh, NewSession, Proof, TokenProfile};
use crate::{Action, AppPasswordId, Label, Lifetime, ProviderUid, SamlKeyId, Sealed, UserId};

/// The IDs of the two providers.
pub(super) const LDAP: &str = "corp";
const SAML: &str = "okta";
/// The user whom the LDAP provider creates first. Like the users before, it has the session with its number.
const SYNCED: u8 = 4;
/// The browser session of user 2.
const BROWSER: u8 = 5;
const PARTNER: &str = "https://partner.example/saml";

/// The steps that give the first account an application with both protocols, a provider of each kind, and some of their rows.
pub(in crate::tests::properties) fn first_steps() -> Vec<Step> {
    let entry = user_entry(0, "dora");
    let actions = [
        create_client(0),
        create_provider(ProviderKind::Saml),
        create_provider(ProviderKind::Ldap),
        store(vec![
            Change::User { new_id: user(SYNCED), entry },
            Change::Group {
                new_id: group(GROUPS),
                entry: GroupEntry { subject: subject(0), name: label("Staff") },
            },
            Change::AddMembers { group: group(GROUPS), users: vec![user(SYNCED)] },
        ]),
        open_browser(SYNCED, Proof::Ldap(ldap_proof(user(SYNCED)))),
        open_browser(BROWSER, Proof::Password { user: user(2), revision: AS_IT_IS }),
        Action::Saml(SamlCommand::AddFirstKey { owner: Owner::Client(client(0)), key: new_key(0) }),
        Action::Saml(SamlCommand::AddKey { owner: Owner::Client(client(0)), key: new_key(1) }),
        create_app_password(user(2), client(0), 0),
        create_app_password(user(3), client(0), 0),
        create_app_password(user(SYNCED), client(0), 0),
    ];
    let own =
        actions.map(|action| Step { account: 0, by: sender(&action), wait_ms: 1, action, expect: None });
    access::first_steps().into_iter().chain(own).collect()
}

pub(in crate::tests::properties) fn step() -> BoxedStrategy<Step> {
    let action = Union::new_weighted(vec![
        (3, client_action()),
        (3, key_action()),
        (3, saml_action()),
        (3, provider_action()),
        (3, sign_in()),
        (4, ldap_action()),
        (5, change().prop_map(|change| store(vec![change])).boxed()),
        (2, prop::collection::vec(change(), 2..4).prop_map(store).boxed()),
        (4, source_action()),
        (4, steps::user_action().boxed()),
        (1, access::action()),
        (1, any_group().prop_map(|group| Action::Group(GroupCommand::Delete { group })).boxed()),
        (1, any_user().prop_map(|user| Action::Factor(FactorCommand::Reset { user })).boxed()),
    ]);
    let other = weighted(0.15, (1..=SYNCED).prop_map(|n| By::Session(session(n))));
    // Time always passes, because the start of a session tells it from an earlier one with its ID.
    let wait = prop_oneof![30 => Just(1_u64), 2 => Just(1_000_000), 1 => Just(40_000_000)];
    let own = (action, other, wait).prop_map(|(action, other, wait_ms)| Step {
        account: 0,
        by: other.unwrap_or_else(|| sender(&action)),
        wait_ms,
        action,
        expect: None,
    });
    prop_oneof![12 => own.boxed(), 1 => links::step().boxed()].boxed()
}

/// A caller who may send the action.
fn sender(action: &Action) -> By {
    if let Action::Ldap(LdapCommand::CreateAppPassword(new)) = action {
        By::Session(session(new.user.uuid().as_bytes()[15]))
    } else if let Action::Directory(_) = action {
        By::Session(session(0))
    } else {
        By::System
    }
}

fn client_action() -> BoxedStrategy<Action> {
    let assurance = select(vec![Assurance::Password, Assurance::Password, Assurance::TwoFactors]);
    let rule =
        (any::<bool>(), any_group(), any_user(), assurance).prop_map(|(everyone, group, user, assurance)| {
            let (groups, users) = (Some(vec![group]), Some(vec![user]));
            let (everyone, assurance) = (Some(everyone), Some(assurance));
            ClientOption::Access(Some(AccessChanges { everyone, groups, roles: None, users, assurance }))
        });
    let attribute = any_group().prop_map(|group| {
        let attribute = Attribute { name: label("id"), source: Source::Id, if_group: Some(group) };
        ClientOption::Saml(Some([saml_settings(), vec![SamlSetting::Attributes(vec![attribute])]].concat()))
    });
    let posix = prop::bool::weighted(0.8)
        .prop_map(|has| ClientOption::Ldap(Some(LdapChanges { has_posix: Some(has) })));
    let removal =
        select(vec![ClientOption::Saml(None), ClientOption::Ldap(None), ClientOption::Access(None)]);
    let option =
        prop_oneof![2 => rule.boxed(), 2 => attribute.boxed(), 3 => posix.boxed(), 2 => removal.boxed()];
    let setting = prop_oneof![8 => option.prop_map(ClientSetting::Option), 1 => any::<bool>().prop_map(ClientSetting::IsEnabled)];
    let action = (0..10_u8, any_client(), setting).prop_map(|(kind, client, setting)| match kind {
        0 | 1 => create_client(kind),
        2 => Action::OpenId(OpenIdCommand::DeleteClient { client }),
        _ => Action::OpenId(OpenIdCommand::UpdateClient { client, settings: vec![setting] }),
    });
    action.boxed()
}

fn key_action() -> BoxedStrategy<Action> {
    let owner = prop_oneof![any_client().prop_map(Owner::Client), any_provider().prop_map(Owner::Provider)];
    let command = (0..9_u8, owner, select(vec![0, 0, 1, 1, 2, 3]), select(WARNING_DAYS.to_vec())).prop_map(
        |(kind, owner, n, days)| {
            let key = new_key(n);
            match kind {
                0 => SamlCommand::AddFirstKey { owner, key },
                1..=3 => SamlCommand::AddKey { owner, key },
                4 | 5 => SamlCommand::ActivateKey { owner, key: key.id },
                6 | 7 => SamlCommand::DeleteKey { owner, key: key.id },
                _ => SamlCommand::WarnOfExpiry { owner, key: key.id, days },
            }
        },
    );
    command.prop_map(Action::Saml).boxed()
}

fn saml_action() -> BoxedStrategy<Action> {
    let parts = (0..8_u8, any_client(), SYNCED..=BROWSER + 1, SESSIONS - 3..SESSIONS);
    let action = parts.prop_map(|(kind, client, browser, n)| {
        let (index, browser) = (SessionIndex { session: session(n), nonce: Uuid::max() }, session(browser));
        Action::Saml(match kind {
            0 => return Action::EndSession { session: browser },
            1 => SamlCommand::RefreshCertificates(Refresh {
                client,
                metadata_url: partner(),
                entity_id: PARTNER.to_owned(),
                certificates: vec![Certificate(vec![n])],
                encryption_certificate: None,
            }),
            2 | 3 => SamlCommand::ConfirmLogout(index),
            _ => {
                SamlCommand::SignIn(SignIn { index, client, browser, acs_url: partner(), scopes: Vec::new() })
            }
        })
    });
    action.boxed()
}

fn provider_action() -> BoxedStrategy<Action> {
    let parts = (0..10_u8, any_provider(), any::<bool>(), any_user(), 0..3_u8);
    let action = parts.prop_map(|(kind, provider, flag, user, n)| {
        let update =
            |provider, changes| FederationCommand::UpdateProvider { provider, changes: Box::new(changes) };
        let unchanged = ProviderChanges::default();
        Action::Federation(match kind {
            0 | 1 => return create_provider(if flag { ProviderKind::Saml } else { ProviderKind::Ldap }),
            2 => FederationCommand::DeleteProvider { provider },
            3 => update(provider, ProviderChanges { is_enabled: Some(flag), ..unchanged }),
            4 => update(provider, ProviderChanges { is_exclusive: Some(flag), ..unchanged }),
            5 | 6 => {
                let ldap =
                    source::LdapChanges { migrates_passwords: Some(n > 0), ..source::LdapChanges::default() };
                update(
                    reference(LDAP),
                    ProviderChanges { protocol: Some(ProtocolChanges::Ldap(ldap)), ..unchanged },
                )
            }
            7 => FederationCommand::AddIdentity { user, provider, subject: subject(n).to_string() },
            8 => FederationCommand::RecordRejection { provider, rejected: RejectedResponse::new("rule") },
            _ => {
                let certificates = vec![Certificate(vec![n])];
                FederationCommand::RefreshCertificates { provider, version: AS_IT_IS, certificates }
            }
        })
    });
    action.boxed()
}

fn sign_in() -> BoxedStrategy<Action> {
    let version = prop_oneof![4 => Just(AS_IT_IS), 1 => Just(1)];
    let by_saml = (0..3_u8, any_email(), version).prop_map(|(n, email, saml_version)| {
        let assertion = Assertion {
            email: Some(AssertedEmail::new(email, true)),
            saml_version,
            ..Assertion::new(reference(SAML), subject(n).to_string(), START)
        };
        let step = federation::Step::Callback { new_user: user(SYNCED + 1), wanted: Wanted::Nothing };
        Proof::Provider(Box::new(ProviderProof { assertion, step }))
    });
    let proof = prop_oneof![by_saml.boxed(), password().prop_map(|(_, proof)| proof).boxed()];
    (BROWSER + 1..SESSIONS - 3, proof).prop_map(|(n, proof)| open_browser(n, proof)).boxed()
}

fn ldap_action() -> BoxedStrategy<Action> {
    let action = (0..8_u8, password(), any_client(), 0..2_u8).prop_map(|(kind, (user, proof), client, n)| {
        Action::Ldap(match kind {
            0..=2 => return create_app_password(user, client, n),
            3 => LdapCommand::RevokeAppPassword { user, client, id: AppPasswordId::new(uuid(n)) },
            4 => LdapCommand::ContinueNumbering,
            _ => LdapCommand::Bind(Box::new(PasswordBind { client, user, proof })),
        })
    });
    action.boxed()
}

fn source_action() -> BoxedStrategy<Action> {
    let parts = (0..8_u8, any::<[bool; 2]>(), likely_synced(), any_group(), any_password());
    let action = parts.prop_map(|(kind, [flag, is_confirmed], user, group, password)| {
        let provider = reference(LDAP);
        let directory = flag.then_some(source::directory_id(provider.uid));
        Action::LdapSource(match kind {
            0 | 1 => return Action::Directory(DirectoryCommand::SetUserManager { user, directory }),
            2 => return Action::Directory(DirectoryCommand::SetGroupManager { group, directory }),
            3 => LdapSourceCommand::RequestSync { provider, is_dry_run: flag, is_confirmed },
            4 => LdapSourceCommand::ScheduleSync { provider },
            5 => LdapSourceCommand::FinishSync { provider, run: AS_IT_IS, report: Box::default() },
            _ => LdapSourceCommand::MigratePassword { provider, proof: ldap_proof(user), password },
        })
    });
    action.boxed()
}

fn change() -> BoxedStrategy<Change> {
    let login =
        prop_oneof![3 => any_name().prop_map(String::from), 1 => (1..4_u8).prop_map(|n| format!("user-{n}"))];
    let person = (0..3_u8, login, weighted(0.6, any_email()), prop::bool::weighted(0.2), 0..3_u64).prop_map(
        |(n, login, email, is_disabled, password_version)| {
            let entry = UserEntry { email, is_disabled, password_version, ..user_entry(n, &login) };
            Change::User { new_id: user(SYNCED + 1), entry }
        },
    );
    let group = prop_oneof![3 => Just(group(GROUPS)), 1 => any_group()];
    let other =
        (0..7_u8, likely_synced(), group, any_group_name()).prop_map(
            |(kind, user, group, name)| match kind {
                0 | 1 => Change::Group { new_id: group, entry: GroupEntry { subject: subject(kind), name } },
                2 => Change::RetireGroup(group),
                3 => Change::MissingUser(user),
                4 => Change::RemoveMembers { group, users: vec![user] },
                _ => Change::AddMembers { group, users: vec![user] },
            },
        );
    prop_oneof![person.boxed(), other.boxed()].boxed()
}

/// A user with a password that was verified here or by the LDAP provider.
fn password() -> BoxedStrategy<(UserId, Proof)> {
    prop_oneof![
        any_user().prop_map(|user| (user, Proof::Password { user, revision: AS_IT_IS })),
        likely_synced().prop_map(|user| (user, Proof::Ldap(ldap_proof(user)))),
    ]
    .boxed()
}

/// Only the second client has POSIX attributes from the start, so the numbering begins at any point of a history.
fn create_client(n: u8) -> Action {
    let options = [
        ClientOption::Access(Some(AccessChanges { everyone: Some(true), ..AccessChanges::default() })),
        ClientOption::Saml(Some(saml_settings())),
        ClientOption::Ldap(Some(LdapChanges { has_posix: Some(n > 0) })),
    ];
    let settings =
        options.map(ClientSetting::Option).into_iter().chain([ClientSetting::Name(label("Wiki"))]).collect();
    let new = NewClient { id: client(n), client_type: ClientType::Confidential, settings, secret: None };
    Action::OpenId(OpenIdCommand::CreateClient(new))
}

fn saml_settings() -> Vec<SamlSetting> {
    vec![
        SamlSetting::EntityId(Some(PARTNER.to_owned())),
        SamlSetting::MetadataUrl(Some(partner())),
        SamlSetting::AcsUrls(vec![partner()]),
    ]
}

/// A provider that creates users, and links them by the email addresses of the pool.
fn create_provider(kind: ProviderKind) -> Action {
    let (id, protocol) = if kind == ProviderKind::Saml {
        let url = ProviderUrl::parse("url", PARTNER).ok();
        let saml = SamlChanges {
            entity_id: Some(PARTNER.to_owned()),
            metadata_url: Some(url.clone()),
            sso_url: url,
            certificates: Some(vec![Certificate(vec![0])]),
            ..SamlChanges::default()
        };
        (SAML, ProtocolChanges::Saml(saml))
    } else {
        let (urls, users_base) = (Some(vec![LdapUrl::parse("ldaps://dc").unwrap()]), Some("dc=x".to_owned()));
        (
            LDAP,
            ProtocolChanges::Ldap(source::LdapChanges { urls, users_base, ..source::LdapChanges::default() }),
        )
    };
    let settings = ProviderChanges {
        name: Some(label(id)),
        protocol: Some(protocol),
        domains: Some(vec![label("x")]),
        creates_users: Some(true),
        link: Some(LinkPolicy::VerifiedEmail),
        ..ProviderChanges::default()
    };
    let ProviderRef { id, uid } = reference(id);
    Action::Federation(FederationCommand::CreateProvider(Box::new(NewProvider { id, uid, kind, settings })))
}

fn create_app_password(user: UserId, client: ClientId, n: u8) -> Action {
    let (id, label) = (AppPasswordId::new(uuid(n)), label("Phone"));
    Action::Ldap(LdapCommand::CreateAppPassword(NewAppPassword { user, id, client, label, hash: secret(n) }))
}

fn open_browser(n: u8, proof: Proof) -> Action {
    let grant = Grant { profile: TokenProfile::Browser, ..Grant::native(Lifetime(900_000)) };
    let (refresh, lifetime) = (NewRefresh::Fixed(secret(100 + n)), Lifetime(90_000_000));
    Action::OpenSession(NewSession { id: session(n), proof, refresh, lifetime, grant })
}

fn store(changes: Vec<Change>) -> Action {
    Action::LdapSource(LdapSourceCommand::Store { provider: reference(LDAP), read_at: START, changes })
}

fn user_entry(n: u8, login: &str) -> UserEntry {
    UserEntry {
        subject: subject(n),
        login: ExternalName::parse("login", login).unwrap(),
        email: None,
        first_name: None,
        last_name: None,
        is_disabled: false,
        password_version: 1,
    }
}

fn ldap_proof(user: UserId) -> LdapProof {
    LdapProof { provider: reference(LDAP).uid, user, epoch: AS_IT_IS, wants_more: false }
}

fn new_key(n: u8) -> NewKey {
    let (certificate, private) = (Certificate(vec![n]), Sealed::new(vec![n]));
    NewKey { id: SamlKeyId::new(uuid(n)), certificate, private, expires_at: START }
}

fn likely_synced() -> impl Strategy<Value = UserId> {
    prop_oneof![Just(user(SYNCED)), any_user()]
}

fn any_client() -> impl Strategy<Value = ClientId> {
    prop_oneof![4 => Just(0), 1 => Just(1)].prop_map(client)
}

fn any_provider() -> impl Strategy<Value = ProviderRef> {
    select(vec![SAML, SAML, LDAP]).prop_map(reference)
}

/// Its UID is a placeholder.
pub(super) fn reference(id: &str) -> ProviderRef {
    ProviderRef { id: ProviderId::parse(id).unwrap(), uid: ProviderUid::new(Uuid::max()) }
}

fn client(n: u8) -> ClientId {
    ClientId::parse(&format!("client-{n}")).unwrap()
}

fn subject(n: u8) -> ExternalName {
    ExternalName::parse("subject", &format!("entry-{n}")).unwrap()
}

fn partner() -> RedirectUri {
    RedirectUri::parse(PARTNER).unwrap()
}

fn uuid(n: u8) -> Uuid {
    Uuid::from_bytes([n + 1; 16])
}

fn label(text: &str) -> Label {
    Label::parse(text).unwrap()
}
