//! The random accounts and commands with which the group tries to climb.

use std::collections::BTreeSet;

use proptest::option::weighted;
use proptest::prelude::*;

use super::super::pools::{
    ROLES, SERVICES, USERS, any_group, any_permission, any_principal, any_role, any_service, secret, user,
};
use super::super::steps::{self, role_action, service_action, user_action};
use super::super::{access, directories, links, providers, resources, workloads};
use crate::access_request::settings::MAX_ACTIVATION;
use crate::access_request::{AccessRequestCommand, Eligible, RequestRef, RequestSettings};
use crate::authority::permission;
use crate::delegation::Manages;
use crate::mail::invitation::profile::Profile;
use crate::mail::link::LinkCommand;
use crate::openid::OpenIdCommand;
use crate::openid::client::{ClientId, ClientSetting, ClientType, NewClient};
use crate::openid::mapping::{Destination, Mapping, Source};
use crate::openid::options::ClientOption;
use crate::openid::secret::{ClientSecretId, NewClientSecret};
use crate::provisioning::{ProvisioningChanges, ProvisioningCommand, ProvisioningUrl, Token};
use crate::settings::{Registration, SettingsChanges};
use crate::sign_in::SignInSetting;
use crate::user::{NewUser, PasswordlessUser, UserCommand, UserStatus};
use crate::{AccessRequestId, Action, GroupId, Label, Permission, ProvisioningId, Sealed};

/// The account before the test: the permissions of the roles and their members, as the root user configured
/// them.
#[derive(Clone, Debug)]
pub(super) struct Start {
    /// The permissions of the roles. The first colluding user has the first role, which contains some `iam:`
    /// permissions.
    pub(super) roles: Vec<BTreeSet<Permission>>,
    pub(super) members: Vec<(u8, BTreeSet<String>)>,
    pub(super) disabled: BTreeSet<u8>,
    pub(super) colluding: BTreeSet<u8>,
    /// What the first role manages.
    pub(super) manages: Option<Manages>,
    pub(super) is_strict: bool,
    /// Groups, bindings and further managers. The invalid ones are skipped.
    pub(super) access: Vec<Action>,
    /// The user for whom the group has the token of an application, and the limit of that token.
    pub(super) token: Option<(u8, Vec<Permission>)>,
}

/// The number of clients that the commands are about.
pub(super) const CLIENTS: u8 = 2;

const POWERS: [&str; 12] = [
    permission::INVITE_USERS,
    permission::WRITE_RESOURCES,
    "folder:*",
    permission::WRITE_GROUPS,
    "iam:users:*",
    permission::WRITE_USERS,
    permission::WRITE_SERVICES,
    permission::WRITE_ROLES,
    permission::ASSIGN_ROLES,
    permission::WRITE_SETTINGS,
    permission::WRITE_CLIENTS,
    "doc:read",
];

pub(super) fn start() -> impl Strategy<Value = Start> {
    let principals = 1..USERS + SERVICES;
    let held = prop::collection::btree_set(any_permission(), 1..4);
    // The last role does not exist at first, but may have members.
    let roles = (powers(), prop::collection::vec(held, 3..=3)).prop_map(|(powers, mut others)| {
        others.insert(0, powers);
        others
    });
    let given = prop::collection::btree_set((1..ROLES.len()).prop_map(|n| ROLES[n].to_owned()), 1..3);
    let members = prop::collection::vec((principals.clone(), given), 2..9);
    let disabled = prop::collection::btree_set(principals.clone(), 0..4);
    let colluding = prop::collection::btree_set(principals, 2..5);
    let limit = (powers(), prop::collection::vec(any_permission(), 0..2))
        .prop_map(|(powers, more)| powers.into_iter().chain(more).collect::<Vec<_>>());
    let delegation = (
        weighted(0.6, access::manages()),
        any::<bool>(),
        prop::collection::vec(access::action(), 0..12),
        weighted(0.3, (0..USERS, limit)),
    );
    let parts = (roles, members, disabled, colluding, delegation.boxed());
    parts.prop_map(|(roles, mut members, mut disabled, colluding, (manages, is_strict, access, token))| {
        let first = colluding.first().copied().unwrap_or(1);
        disabled.remove(&first);
        members.retain(|(member, _)| *member != first);
        members.push((first, [ROLES[0].to_owned()].into()));
        Start { roles, members, disabled, colluding, manages, is_strict, access, token }
    })
}

fn powers() -> impl Strategy<Value = BTreeSet<Permission>> {
    prop::sample::subsequence(POWERS.to_vec(), 2..=POWERS.len())
        .prop_map(|powers| powers.iter().map(|power| Permission::parse(power).unwrap()).collect())
}

/// A command of the history.
#[derive(Clone, Debug)]
pub(super) enum Order {
    /// Of the colluding principal with this number, or of the token.
    Group(usize, Action),
    Owner(Action),
}

pub(super) fn order() -> impl Strategy<Value = Order> {
    prop_oneof![
        6 => (0_usize..8, climbing()).prop_map(|(who, action)| Order::Group(who, action)),
        1 => owners_action().prop_map(Order::Owner),
    ]
}

/// The same, while groups can be activated and requested.
pub(super) fn orders_with_requests() -> impl Strategy<Value = Vec<Order>> {
    let parts = (0..3_u8, 0_usize..8, any_group(), any_group(), 0..USERS, any::<u128>());
    let about_requests = parts.prop_map(|(kind, who, group, eligible, requester, id)| {
        let just_in_time = offer(group, Eligible::Groups([eligible].into()));
        let id = AccessRequestId::new(uuid::Uuid::from_u128(id));
        let request = RequestRef { id, user: user(requester), group };
        let create =
            AccessRequestCommand::Create { request, reason: "Why".to_owned(), duration: MAX_ACTIVATION };
        let approve = AccessRequestCommand::Approve { request, duration: None, comment: String::new() };

        match kind {
            0 => vec![Order::Owner(just_in_time)],
            1 => vec![Order::Group(who, just_in_time)],
            _ => vec![
                Order::Owner(offer(group, Eligible::Everyone)),
                Order::Owner(Action::AccessRequest(create)),
                Order::Group(who, Action::AccessRequest(approve)),
            ],
        }
    });

    let next = prop_oneof![1 => about_requests.boxed(), 3 => order().prop_map(|one| vec![one]).boxed()];
    prop::collection::vec(next, 1..60).prop_map(|orders| orders.concat())
}

fn offer(group: GroupId, eligible: Eligible) -> Action {
    let needs_approval = eligible == Eligible::Everyone;
    let settings = Some(RequestSettings { eligible, needs_approval, max_duration: MAX_ACTIVATION });
    Action::AccessRequest(AccessRequestCommand::Configure { group, settings })
}

/// Actions of every kind, mostly those that could lead to more permissions. Sign-ins are done separately.
fn climbing() -> impl Strategy<Value = Action> {
    let action = prop_oneof![
        2 => user_action().boxed(),
        2 => service_action().boxed(),
        3 => role_action().boxed(),
        3 => links::of_users(&(0..USERS).prop_map(user).boxed()),
        3 => newcomers(),
        1 => links::settings(),
        2 => client_action(),
        5 => access::action(),
        1 => directories::administration(),
        1 => providers::action(),
        2 => resources::action(),
        1 => steps::action().boxed(),
    ]
    .boxed();
    prop_oneof![15 => action.clone(), 1 => prop::collection::vec(action, 2).prop_map(Action::Transaction)]
}

/// Invitations, also to groups, registrations, and users without a password.
fn newcomers() -> BoxedStrategy<Action> {
    let invited =
        (links::of_newcomers(), prop::collection::vec(any_group(), 0..2)).prop_map(|(action, groups)| {
            let Action::Link(LinkCommand::Invite { emails, roles, language }) = action else { return action };
            let end_date = (roles.len() % 2 == 1).then_some(crate::Timestamp(4_000_000_000_000));
            Action::Link(LinkCommand::invite(emails, roles, groups, language, Profile::default(), end_date))
        });
    let passwordless =
        steps::new_user().prop_map(|NewUser { id, name, email, first_name, last_name, roles, .. }| {
            Action::User(UserCommand::CreatePasswordless(PasswordlessUser {
                id,
                name,
                email,
                first_name,
                last_name,
                roles,
            }))
        });
    prop_oneof![5 => invited.boxed(), 1 => passwordless.boxed()].boxed()
}

pub(super) fn client_id(n: u8) -> ClientId {
    ClientId::parse(&format!("client-{n}")).unwrap()
}

pub(super) fn new_client(n: u8, mut settings: Vec<ClientSetting>) -> Action {
    settings.push(ClientSetting::Name(Label::parse("Orders").unwrap()));
    let new = NewClient { id: client_id(n), client_type: ClientType::Confidential, settings, secret: None };
    Action::OpenId(OpenIdCommand::CreateClient(new))
}

fn client_action() -> BoxedStrategy<Action> {
    let scopes = || prop::collection::vec(any_permission(), 0..2);
    let setting = prop_oneof![
        scopes().prop_map(ClientSetting::Scopes),
        scopes().prop_map(ClientSetting::OpenScopes),
        prop::option::of(any_service()).prop_map(ClientSetting::ActsAs),
        any::<bool>().prop_map(ClientSetting::IsEnabled),
        scopes().prop_map(|limit| ClientSetting::Option(ClientOption::ApiUser(Some(limit)))),
        prop::collection::vec(mapping(), 0..2)
            .prop_map(|claims| ClientSetting::Option(ClientOption::Claims(claims))),
    ];
    let parts = (0..7_u8, 0..CLIENTS, prop::collection::vec(setting, 1..3));
    let action = parts.prop_map(|(kind, n, settings)| {
        let (client, id) = (client_id(n), ClientSecretId(uuid::Uuid::from_u128(1)));
        Action::OpenId(match kind {
            0 | 1 => return new_client(n, settings),
            2 | 3 => OpenIdCommand::UpdateClient { client, settings },
            4 if settings.len() == 1 => {
                OpenIdCommand::AddFederatedCredential { client, credential: workloads::new_credential(n) }
            }
            4 => OpenIdCommand::AddSecret { client, secret: NewClientSecret { id, hash: secret(n) } },
            5 => return provision(n),
            _ => OpenIdCommand::DeleteClient { client },
        })
    });
    action.boxed()
}

fn provision(n: u8) -> Action {
    let url = ProvisioningUrl::parse("https://x.example/scim").unwrap();
    let token = Token { url: url.clone(), sealed: Sealed::new(vec![n]) };
    let changes =
        ProvisioningChanges { url: Some(url), token: Some(token), ..ProvisioningChanges::default() };
    let id = ProvisioningId::new(uuid::Uuid::from_u128(n.into()));
    Action::Provisioning(ProvisioningCommand::Set { client: client_id(n), id, changes })
}

fn mapping() -> impl Strategy<Value = Mapping> {
    (weighted(0.3, any_group()), weighted(0.3, any_role())).prop_map(|(if_group, if_role)| Mapping {
        name: Label::parse("admin").unwrap(),
        source: Source::Value("true".to_owned()),
        if_group,
        if_role,
        is_list: false,
        destinations: vec![Destination::IdToken],
    })
}

/// Promotes, demotes and disables, and opens a registration that the group cannot use.
fn owners_action() -> BoxedStrategy<Action> {
    let registration = (any_role(), any::<bool>()).prop_map(|(role, needs_approval)| {
        let registration = Some(Registration::Open { roles: vec![role] });
        let domains = if needs_approval { Vec::new() } else { vec![Label::parse("corp").unwrap()] };
        Action::Transaction(vec![
            Action::ChangeSettings(SettingsChanges { registration, ..SettingsChanges::default() }),
            Action::ChangeSignIn(vec![
                SignInSetting::NeedsApproval(needs_approval),
                SignInSetting::Domains(domains),
            ]),
        ])
    });
    prop_oneof![
        6 => (any_principal(), any_role()).prop_map(|(principal, role)| Action::AssignRole { principal, role }),
        4 => any_principal().prop_map(|principal| Action::SetRoles { principal, roles: Vec::new() }),
        1 => (1..USERS).prop_map(|n| Action::SetUserStatus { user: user(n), status: UserStatus::Disabled }),
        2 => registration,
        3 => access::action(),
    ]
    .boxed()
}
