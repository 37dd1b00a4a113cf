//! One sample of each variant, in the order of the enum.

use uuid::Uuid;

use super::sessions::{new_session, succession};
use crate::account::{AccountState, DefaultAccount, NewAccount, Owner, Reopening};
use crate::audit::{Observation, Trail, TrailCommand};
use crate::cluster::ClusterSecrets;
use crate::group::{GroupChanges, GroupCommand, NewGroup};
use crate::holder::Recovery;
use crate::key::{KeyAlgorithm, KeyState, NewSigningKey};
use crate::lease::{Holder, LeaseCommand, Roster};
use crate::lockout::{Lockout, RefusedSignIn, Why};
use crate::node::{Admission, JoinTokenId, MemberRole, NodeAuthority, NodeCommand, NodeNumber, NodeState};
use crate::openid::OpenIdCommand;
use crate::policy::PasswordPolicy;
use crate::reseal::{Resealed, SealedSecret};
use crate::restore::{NewPart, RestoreCommand, RestoreOptions, RestoredRow, WholeRestore};
use crate::role::{NewRole, RoleChanges};
use crate::service::{Client, NewApiKey, NewServiceAccount};
use crate::session::Rotation;
use crate::settings::{PasswordRule, Registration, Retention, SettingsChanges};
use crate::subject_key::NewSubjectKey;
use crate::upkeep::Leftovers;
use crate::user::{Login, NewUser, UserChanges, UserStatus};
use crate::{
    AccountId, Action, Actor, ApiKeyId, Command, Email, Expectation, GroupId, Label, Lifetime, Origin,
    PasswordHash, Permission, Principal, Reply, Resource, RestoreId, RoleName, Sealed, SecretHash, ServiceId,
    SessionId, SubjectId, Timestamp, UserId, UserName,
};

pub(super) fn account() -> AccountId {
    AccountId::parse("123456789012").unwrap()
}

pub(super) fn at() -> Timestamp {
    Timestamp(1_790_000_000_123)
}

pub(super) fn uuid(n: u8) -> Uuid {
    Uuid::from_bytes([n, 1, 2, 3, 4, 5, 0x46, 7, 0x88, 9, 10, 11, 12, 13, 14, 15])
}

pub(super) fn user() -> UserId {
    UserId::new(uuid(0xa0))
}

pub(super) fn service() -> ServiceId {
    ServiceId::new(uuid(0xb0))
}

pub(super) fn api_key() -> ApiKeyId {
    ApiKeyId::new(uuid(0xc0))
}

pub(super) fn session() -> SessionId {
    SessionId::new(uuid(0xd0))
}

pub(super) fn secret() -> SecretHash {
    SecretHash::new([0xee; 32])
}

pub(super) fn password() -> PasswordHash {
    PasswordHash::new("$argon2id$x".to_owned())
}

pub(super) fn sealed() -> Sealed {
    Sealed::new(vec![1, 2, 3])
}

pub(super) fn name() -> UserName {
    UserName::parse("Alice").unwrap()
}

pub(super) fn email() -> Email {
    Email::parse("Alice@x").unwrap()
}

pub(super) fn label() -> Label {
    Label::parse("text").unwrap()
}

pub(super) fn role() -> RoleName {
    RoleName::parse("admin").unwrap()
}

pub(super) fn permission(text: &str) -> Permission {
    Permission::parse(text).unwrap()
}

pub(super) fn new_user() -> NewUser {
    NewUser {
        id: user(),
        name: Some(name()),
        email: Some(email()),
        first_name: Some(label()),
        last_name: None,
        password: password(),
        roles: vec![role()],
    }
}

fn new_key() -> NewApiKey {
    NewApiKey { id: api_key(), hash: secret(), label: Some(label()), lifetime: Lifetime(300) }
}

pub(super) fn new_signing_key() -> NewSigningKey {
    NewSigningKey {
        id: "kid".to_owned(),
        algorithm: KeyAlgorithm::EdDsa,
        public: vec![7, 8],
        private: sealed(),
    }
}

pub(super) fn origin() -> Origin {
    Origin { address: Some("::1".to_owned()), agent: None }
}

pub(super) fn cluster_secrets() -> ClusterSecrets {
    ClusterSecrets { mint_key: sealed() }
}

pub(super) fn actions() -> Vec<Action> {
    let (user, service, role, password) = (user(), service(), role(), password());
    let principal = Principal::User(user);
    let changes =
        UserChanges { name: Some(name()), email: Some(email()), first_name: None, last_name: Some(label()) };
    let role_changes = RoleChanges {
        description: Some(label()),
        add: [permission("a:b"), permission("a:*")].into(),
        remove: [permission("c")].into(),
    };
    vec![
        Action::InstallSecrets(cluster_secrets()),
        Action::CreateAccount(NewAccount { root: new_user(), key: new_signing_key() }),
        Action::CreateUser(new_user()),
        Action::UpdateUser { user, changes },
        Action::SetUserStatus { user, status: UserStatus::Disabled },
        Action::SetPassword { user, password: password.clone(), history: 5 },
        Action::RehashPassword { user, password },
        Action::DeleteUser { user },
        Action::CreateServiceAccount(NewServiceAccount {
            id: service,
            name: name(),
            roles: vec![role.clone()],
            key: new_key(),
            client: Some(client()),
        }),
        Action::DeleteServiceAccount { service },
        Action::AddApiKey { service, key: new_key() },
        Action::RevokeApiKey { service, key: api_key() },
        Action::CreateRole(NewRole {
            name: role.clone(),
            description: None,
            permissions: [permission("a:b"), permission("*")].into(),
        }),
        Action::UpdateRole { role: role.clone(), changes: role_changes },
        Action::DeleteRole { role: role.clone() },
        Action::AssignRole { principal, role: role.clone() },
        Action::UnassignRole { principal: Principal::Service(service), role },
        Action::OpenSession(new_session()),
        Action::RefreshSession(Rotation { presented: secret(), next: SecretHash::new([0xef; 32]) }),
        Action::EndSession { session: session() },
        Action::EndSessions { principal, except: Some(session()) },
        Action::RotateSigningKey { key: new_signing_key(), retire_after: Lifetime(300) },
        Action::Transaction(vec![Action::DeleteUser { user }]),
        Action::SetServiceStatus { service, active: true },
    ]
    .into_iter()
    .chain(later_actions())
    .collect()
}

fn later_actions() -> Vec<Action> {
    let (user, next) = (name(), SecretHash::new([0xef; 32]));
    let refused = RefusedSignIn { user: Some(self::user()), login: [1; 8], why: Why::Disabled };
    vec![
        Action::OpenDefaultAccount(DefaultAccount {
            key: new_signing_key(),
            roles: vec![NewRole { name: role(), description: None, permissions: [permission("*")].into() }],
            registered: vec![role()],
        }),
        Action::CreateFirstAdmin(new_user()),
        Action::Register(new_user()),
        Action::OpenKeyAccount { key: secret() },
        Action::RotateHolder { next },
        Action::SetRecovery { secret: secret() },
        Action::Recover(Recovery { presented: secret(), key: next, next: secret() }),
        Action::ChangeSettings(SettingsChanges {
            passwords: Some(PasswordRule::Own(PasswordPolicy::KEYSTONE)),
            lockout: Some(Lockout::default()),
            strict_users: Some(true),
            registration: Some(Registration::Open { roles: vec![role()] }),
            retention: Some(Retention::default()),
        }),
        Action::AddMember { user: user.clone(), role: role() },
        Action::RemoveMember { user: user.clone(), role: role() },
        Action::AddSubjectKey { user: user.clone(), key: new_subject_key() },
        Action::RevokeSubjectKey { user: user.clone(), key: api_key() },
        Action::ShortenSubjectKey { user, key: api_key(), end: at() },
        Action::RefuseSignIn(refused),
        Action::Unlock { user: self::user() },
        Action::SetClient { service: service(), client: client() },
        Action::Observe(vec![observation()]),
        Action::ProvePassword { user: self::user(), revision: 300 },
        Action::Reseal(Resealed { secret: SealedSecret::MintKey, was: sealed(), now: sealed() }),
        Action::SetRoles { principal: Principal::User(self::user()), roles: vec![role()] },
        Action::Node(NodeCommand::Remove { node: NodeNumber(300) }),
        Action::OfferSetup { secret: secret(), good_for: Lifetime(300) },
        Action::BeginRestore { id: restore() },
        Action::RestoreRows(NewPart { id: restore(), number: 300, rows: vec![restored_row()] }),
        Action::FinishRestore(WholeRestore { id: restore(), parts: 300, rows: 301, backup: 302 }),
        Action::AbandonRestore { id: restore() },
        Action::RaiseLevel { to: 300 },
        Action::RemoveLogin { user: self::user(), login: Login::Email },
        Action::ReopenAccount(Reopening { email: Some(email()), password: Some(password()) }),
        Action::Group(GroupCommand::Delete { group: group() }),
        Action::OpenId(OpenIdCommand::DeleteClient { client: super::openid::client_id() }),
        Action::ContinueSession(succession()),
        Action::Trail(trail_commands().remove(0)),
        Action::ClearUp(Leftovers {
            api_keys: vec![b"one".to_vec()],
            subject_keys: vec![b"two".to_vec()],
            client_secrets: vec![b"three".to_vec()],
        }),
        Action::Factor(super::factors::commands().remove(0)),
        Action::ChangeSignIn(super::mails::sign_in_settings().into_iter().take(8).collect()),
        Action::Mail(super::mails::mail_commands().remove(0)),
        Action::Link(super::mails::link_commands().remove(0)),
        Action::Console(super::console::commands().remove(0)),
        Action::SetLanguage { user: self::user(), language: Some(label()) },
        Action::Hosted {
            page: crate::hosted::HostedPage {
                language: Some(label()),
                way_back: Some(super::mails::way_back()),
            },
            action: Box::new(Action::Link(super::mails::link_commands().remove(0))),
        },
        Action::Restore(RestoreCommand::Continue),
        Action::Setup(super::setup::commands().remove(1)),
        Action::Binding(super::access::binding_commands().remove(0)),
        Action::Delegation(super::access::delegation_commands().remove(0)),
        Action::User(super::access::user_commands().remove(0)),
        Action::Directory(super::directories::commands().remove(2)),
        Action::Federation(super::federation::commands().remove(2)),
        Action::Credential(super::credentials::commands().remove(0)),
        Action::Import(super::imports::commands().remove(0)),
        Action::Saml(super::saml::commands().remove(0)),
        Action::Sms(super::sms::commands().remove(0)),
        Action::StatusList(super::status_lists::commands().remove(0)),
        Action::Configuration(super::configuration::command()),
        Action::Ldap(super::ldap::commands().remove(0)),
        Action::LdapSource(super::ldap_sources::commands().remove(0)),
        Action::Purge(super::purges::commands().remove(0)),
        Action::Provisioning(super::provisioning::commands().remove(0)),
        Action::EndDate(super::end_dates::commands().remove(0)),
        Action::Offboarding(super::offboarding::commands().remove(0)),
        Action::Resource(super::resources::commands().remove(0)),
        Action::Lease(lease_commands().remove(0)),
        Action::AccessPolicy(super::access_policies::commands().remove(0)),
        Action::Alert(super::alerts::DISMISS),
        Action::AccessRequest(super::access_requests::commands().remove(0)),
        Action::AccessReview(super::access_reviews::commands().remove(0)),
        Action::Organization(super::organizations::commands().remove(0)),
        Action::Theme(super::themes::commands().remove(0)),
        Action::Hook(super::hooks::commands().remove(0)),
        Action::Condition(super::conditions::commands().remove(0)),
    ]
}

pub(super) fn restore_commands() -> Vec<RestoreCommand> {
    let whole = WholeRestore { id: restore(), parts: 300, rows: 301, backup: 302 };
    let options = RestoreOptions {
        keeps_disabled: true,
        providers: vec![super::federation::provider().id],
        keeps_api_keys: false,
    };
    vec![
        RestoreCommand::Stage(NewPart { id: restore(), number: 300, rows: vec![restored_row()] }),
        RestoreCommand::Commit { whole: whole.clone(), rows_per_step: 303 },
        RestoreCommand::Continue,
        RestoreCommand::Complete { whole: whole.clone(), options: options.clone(), rows_per_step: Some(303) },
        RestoreCommand::Replace { id: restore() },
        RestoreCommand::CompleteWithApiKeys { whole, options, rows_per_step: Some(303) },
    ]
}

pub(super) fn trail_commands() -> Vec<TrailCommand> {
    let (trail, hash) = (Trail::Checks, [0xab; 32]);
    vec![
        TrailCommand::Release { trail, upto: 300, hash, nodes: 301 },
        TrailCommand::Forget { trail, first: 300, anchor: hash, newest_at: at() },
        TrailCommand::ConfirmRetention(crate::settings::Retention::default()),
    ]
}

pub(super) fn group() -> GroupId {
    GroupId::new(uuid(0xa8))
}

pub(super) fn group_commands() -> Vec<GroupCommand> {
    let (group, member) = (group(), Principal::User(user()));
    vec![
        GroupCommand::Create(NewGroup { id: group, name: label(), description: Some(label()) }),
        GroupCommand::Update { group, changes: GroupChanges { name: Some(label()), description: None } },
        GroupCommand::Delete { group },
        GroupCommand::AddMember { group, member },
        GroupCommand::RemoveMember { group, member },
        GroupCommand::SetMembers { group, members: vec![member] },
        GroupCommand::AddGroup { group, member: group },
        GroupCommand::RemoveGroup { group, member: group },
    ]
}

pub(super) fn lease_commands() -> Vec<LeaseCommand> {
    let node = NodeNumber(300);
    vec![
        LeaseCommand::SetLength { length_ms: Some(300) },
        LeaseCommand::Configure { node, length_ms: Some(300) },
        LeaseCommand::Enter { node },
        LeaseCommand::Leave { node },
        LeaseCommand::Drop { node, left_in: 300 },
    ]
}

pub(super) fn lease_roster() -> Roster {
    let holder = Holder { length_ms: 200, left_in: Some(300) };
    Roster { length_ms: Some(300), holders: [(NodeNumber(300), holder)].into() }
}

pub(super) fn node_commands() -> Vec<NodeCommand> {
    let (node, role) = (NodeNumber(300), MemberRole::Learner);
    vec![
        NodeCommand::InstallAuthority(node_authority()),
        NodeCommand::CreateToken {
            token: join_token(),
            secret: secret(),
            good_for: Lifetime(300),
            role,
            replaces: Some(node),
        },
        NodeCommand::RevokeToken { token: join_token() },
        NodeCommand::Admit { by: admissions().remove(0), key: [0xab; 32] },
        NodeCommand::Register { node, role },
        NodeCommand::SetRole { node, role },
        NodeCommand::Remove { node },
        NodeCommand::IssueCertificate { node, serial: "0a".to_owned(), good_for: Lifetime(300) },
        NodeCommand::RevokeCertificates { node, except: Some("0a".to_owned()) },
    ]
}

pub(super) fn admissions() -> Vec<Admission> {
    vec![
        Admission::Token { token: join_token(), secret: secret() },
        Admission::Authority { role: MemberRole::Voter },
    ]
}

pub(super) fn member_roles() -> Vec<MemberRole> {
    vec![MemberRole::Voter, MemberRole::Learner]
}

pub(super) fn node_states() -> Vec<NodeState> {
    vec![NodeState::Admitted, NodeState::Removed { at: at() }]
}

pub(super) fn join_token() -> JoinTokenId {
    JoinTokenId(uuid(0xf0))
}

pub(super) fn node_authority() -> NodeAuthority {
    NodeAuthority { certificate: "pem".to_owned(), key: sealed() }
}

pub(super) fn restore() -> RestoreId {
    RestoreId::new(uuid(0xa7))
}

pub(super) fn restored_row() -> RestoredRow {
    RestoredRow { key: vec![1, 2], value: vec![3, 4, 5] }
}

fn new_subject_key() -> NewSubjectKey {
    NewSubjectKey {
        id: api_key(),
        hash: secret(),
        prefix: label(),
        label: Some(label()),
        expires_at: Some(at()),
    }
}

fn observation() -> Observation {
    Observation {
        trail: Trail::Checks,
        by: Actor::KeyHolder(secret()),
        origin: origin(),
        action: "check.permission".to_owned(),
        target: "subject/alice deploy".to_owned(),
        success: true,
        detail: String::new(),
        count: 300,
        used: Some((subject(), api_key())),
    }
}

pub(super) fn client() -> Client {
    Client { title: label(), audiences: vec![label()], token_lifetime: Some(Lifetime(300)) }
}

pub(super) fn subject() -> SubjectId {
    SubjectId::new(uuid(0xe0))
}

pub(super) fn sealed_secrets() -> Vec<SealedSecret> {
    vec![
        SealedSecret::MintKey,
        SealedSecret::SigningKey("kid".to_owned()),
        SealedSecret::NodeAuthority,
        SealedSecret::OpenIdKey("kid".to_owned()),
        SealedSecret::MailPassword,
        SealedSecret::WebhookSecret(super::webhooks::webhook()),
        SealedSecret::OldWebhookSecret(super::webhooks::webhook()),
        SealedSecret::WebhookHeader(super::webhooks::webhook()),
        SealedSecret::ProviderSecret(super::federation::reference()),
        SealedSecret::SamlKey(super::saml::owner(), super::saml::KEY),
        SealedSecret::HashKey("1a2b3c4d".to_owned()),
        SealedSecret::PasswordSourceSecret,
        SealedSecret::SmsGatewaySecret,
        SealedSecret::ProvisioningToken(super::openid::client_id(), super::provisioning::url()),
        SealedSecret::HookSecret(super::hooks::name()),
        SealedSecret::HookHeader(super::hooks::name()),
    ]
}

pub(super) fn actors() -> Vec<Actor> {
    vec![
        Actor::Anonymous,
        Actor::SignedIn { principal: Principal::User(user()), session: session() },
        Actor::System,
        Actor::KeyHolder(secret()),
    ]
}

pub(super) fn replies() -> Vec<Reply> {
    let (session, principal) = (session(), Principal::Service(service()));
    vec![
        Reply::Done,
        Reply::Changed(true),
        Reply::SessionOpened { session, principal, expires_at: at() },
        Reply::ReuseEndedSession { session },
        Reply::SignInRefused { locked_until: Some(at()) },
        Reply::SignInLocked { until: at() },
        Reply::FactorNeeded { user: user(), epoch: 300 },
        Reply::TooManyGuesses { until: at() },
    ]
}

pub(super) fn resources() -> Vec<Resource> {
    vec![
        Resource::Account,
        Resource::User(user()),
        Resource::Password(user()),
        Resource::ServiceAccount(service()),
        Resource::Role(role()),
        Resource::Settings,
        Resource::SetupOffer,
        Resource::WithRoles(Principal::User(user())),
        Resource::Group(group()),
        Resource::Client(super::openid::client_id()),
        Resource::OpenIdSettings,
        Resource::Webhook(super::webhooks::webhook()),
        Resource::Attributes(user()),
        Resource::Directory(service()),
        Resource::DirectoryUser(user()),
        Resource::Provider(super::federation::reference().id),
        Resource::Provisioning(super::openid::client_id()),
        Resource::Registered(super::resources::record()),
        Resource::Network(super::access_policies::network().name),
        Resource::AccessPolicy(super::access_policies::policy().name),
        Resource::Theme(super::themes::name()),
        Resource::Hook(super::hooks::name()),
        Resource::Condition(super::conditions::name()),
    ]
}

pub(super) fn principals() -> Vec<Principal> {
    vec![Principal::User(user()), Principal::Service(service()), Principal::Subject(subject())]
}

pub(super) fn statuses() -> Vec<UserStatus> {
    vec![UserStatus::Active, UserStatus::Disabled, UserStatus::Deleted]
}

pub(super) fn account_states() -> Vec<AccountState> {
    vec![
        AccountState::Open,
        AccountState::Closed { at: at() },
        AccountState::Reopened { at: at() },
        AccountState::Suspended { at: at() },
    ]
}

pub(super) fn algorithms() -> Vec<KeyAlgorithm> {
    vec![KeyAlgorithm::EdDsa]
}

pub(super) fn key_states() -> Vec<KeyState> {
    vec![KeyState::Signing, KeyState::Retiring { until: at() }]
}

pub(super) fn command() -> Command {
    Command {
        account: account(),
        by: Actor::System,
        origin: origin(),
        expect: vec![Expectation { resource: Resource::User(user()), revision: 300 }],
        action: Action::DeleteUser { user: user() },
    }
}

pub(super) fn owners() -> Vec<Owner> {
    vec![Owner::Root(user()), Owner::KeyHolder, Owner::Cluster { has_had_admin: true }]
}

pub(super) fn registrations() -> Vec<Registration> {
    vec![Registration::Closed, Registration::Open { roles: vec![role()] }]
}

pub(super) fn password_rules() -> Vec<PasswordRule> {
    vec![PasswordRule::OfSurface, PasswordRule::Own(PasswordPolicy::MODERN)]
}

pub(super) fn trails() -> Vec<Trail> {
    vec![Trail::Acts, Trail::Checks]
}

pub(super) fn reasons() -> Vec<Why> {
    vec![
        Why::WrongPassword,
        Why::Unknown,
        Why::Disabled,
        Why::WrongKey,
        Why::BadRefreshToken,
        Why::PasswordExpired,
        Why::WrongMailCode(super::mails::serial()),
        Why::Directory(crate::directory::ldap::Restriction::NearLockout),
    ]
}
