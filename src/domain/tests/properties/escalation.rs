//! Tests that colluding users never gain a permission by their own commands, whatever these are. Between their commands the owner
//! of the account promotes other users and demotes them, so that links and invitations outlive the rights of their authors.
//!
//! The group reads the mails to all addresses of the domain `x`, except that of the root user.

use std::collections::BTreeSet;

use proptest::prelude::*;
use proptest::test_runner::Config;

use super::pools::{
    ROLES, SERVICES, USERS, account, any_permission, any_principal, any_role, any_service, api_key, role,
    secret, service, session, user,
};
use super::steps::{self, role_action, service_action, user_action};
use super::world::{World, new_user};
use super::{config, links, mails};
use crate::authority::permission;
use crate::mail::link::LinkCommand;
use crate::mail::outbox::{self, Content, Mail, MailState};
use crate::membership::{self, Membership};
use crate::openid::OpenIdCommand;
use crate::openid::client::{self, ClientId, ClientSetting, ClientType, NewClient};
use crate::openid::secret::{ClientSecretId, NewClientSecret};
use crate::role::NewRole;
use crate::rows::{joined, tables};
use crate::service::{NewApiKey, NewServiceAccount};
use crate::session::{Grant, NewRefresh, NewSession, Proof};
use crate::settings::{self, Registration, SettingsChanges};
use crate::sign_in::{self, SignInSetting};
use crate::user::{NewUser, UserChanges, UserStatus};
use crate::{
    AccountId, Action, Actor, Command, Email, Label, Lifetime, Origin, Permission, Principal, Reply,
    RoleName, Rows, UserName, account as accounts, role as roles, service as services, session as sessions,
    user as users,
};

/// The account before the test: the permissions of the roles and their members, as the root user configured
/// them.
#[derive(Clone, Debug)]
struct Start {
    /// The permissions of the roles. The first colluding user has the first role, which contains some `iam:`
    /// permissions.
    roles: Vec<BTreeSet<Permission>>,
    members: Vec<(u8, BTreeSet<String>)>,
    disabled: BTreeSet<u8>,
    colluding: BTreeSet<u8>,
}

const POWERS: [&str; 8] = [
    "iam:users:*",
    permission::WRITE_USERS,
    permission::WRITE_SERVICES,
    permission::WRITE_ROLES,
    permission::ASSIGN_ROLES,
    permission::WRITE_SETTINGS,
    permission::WRITE_CLIENTS,
    "doc:read",
];

fn start() -> impl Strategy<Value = Start> {
    let principals = 1..USERS + SERVICES;
    let powers = prop::sample::subsequence(POWERS.to_vec(), 2..=POWERS.len())
        .prop_map(|powers| powers.iter().map(|power| Permission::parse(power).unwrap()).collect());
    let held = prop::collection::btree_set(any_permission(), 1..4);
    // The last role does not exist at first, but may have members.
    let roles = (powers, prop::collection::vec(held, 3..=3)).prop_map(|(powers, mut others)| {
        others.insert(0, powers);
        others
    });
    let given = prop::collection::btree_set((1..ROLES.len()).prop_map(|n| ROLES[n].to_owned()), 1..3);
    let members = prop::collection::vec((principals.clone(), given), 2..9);
    let disabled = prop::collection::btree_set(principals.clone(), 0..4);
    let colluding = prop::collection::btree_set(principals, 2..5);
    (roles, members, disabled, colluding).prop_map(|(roles, mut members, mut disabled, colluding)| {
        let first = colluding.first().copied().unwrap_or(1);
        disabled.remove(&first);
        members.retain(|(member, _)| *member != first);
        members.push((first, [ROLES[0].to_owned()].into()));
        Start { roles, members, disabled, colluding }
    })
}

/// A command of the history.
#[derive(Clone, Debug)]
enum Order {
    /// Of the colluding principal with this number.
    Group(usize, Action),
    Owner(Action),
}

fn order() -> impl Strategy<Value = Order> {
    prop_oneof![
        6 => (0_usize..8, climbing()).prop_map(|(who, action)| Order::Group(who, action)),
        1 => owners_action().prop_map(Order::Owner),
    ]
}

/// Actions of every kind, mostly those that could lead to more permissions. Sign-ins are done separately.
fn climbing() -> impl Strategy<Value = Action> {
    let action = prop_oneof![
        2 => user_action().boxed(),
        2 => service_action().boxed(),
        3 => role_action().boxed(),
        3 => links::of_users(&(0..USERS).prop_map(user).boxed()),
        2 => links::of_newcomers(),
        1 => links::settings(),
        1 => client_action(),
        1 => steps::action().boxed(),
    ]
    .boxed();
    prop_oneof![15 => action.clone(), 1 => prop::collection::vec(action, 2).prop_map(Action::Transaction)]
}

fn client_id(n: u8) -> ClientId {
    ClientId::parse(&format!("client-{n}")).unwrap()
}

fn new_client(n: u8, mut settings: Vec<ClientSetting>) -> Action {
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
    ];
    let parts = (0..6_u8, 0..2_u8, prop::collection::vec(setting, 1..3));
    let action = parts.prop_map(|(kind, n, settings)| {
        let (client, id) = (client_id(n), ClientSecretId(uuid::Uuid::from_u128(1)));
        Action::OpenId(match kind {
            0 | 1 => return new_client(n, settings),
            2 | 3 => OpenIdCommand::UpdateClient { client, settings },
            4 => OpenIdCommand::AddSecret { client, secret: NewClientSecret { id, hash: secret(n) } },
            _ => OpenIdCommand::DeleteClient { client },
        })
    });
    action.boxed()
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
    ]
    .boxed()
}

/// The principal with this number: users first, then service accounts. 0 is the root user.
fn principal(n: u8) -> Principal {
    if n < USERS { Principal::User(user(n)) } else { Principal::Service(service(n - USERS)) }
}

/// The principal as which the caller can sign in after this action.
fn taken(action: &Action) -> Option<Principal> {
    if let Action::CreateUser(NewUser { id: user, .. })
    | Action::Register(NewUser { id: user, .. })
    | Action::SetPassword { user, .. }
    | Action::Link(
        LinkCommand::AcceptInvitation { user: NewUser { id: user, .. }, .. }
        | LinkCommand::SetPassword { user, .. }
        | LinkCommand::ConfirmAddress { user, .. }
        | LinkCommand::UndoAddress { user, .. },
    ) = action
    {
        return Some(Principal::User(*user));
    }
    // An attacker can use the address to reset the password.
    if let Action::UpdateUser { user, changes: UserChanges { email: Some(_), .. } } = action {
        return Some(Principal::User(*user));
    }
    if let Action::CreateServiceAccount(NewServiceAccount { id: service, .. })
    | Action::AddApiKey { service, .. } = action
    {
        return Some(Principal::Service(*service));
    }
    None
}

/// The client whose tokens the caller can get after this action.
fn taken_client(action: &Action) -> Option<&ClientId> {
    let Action::OpenId(command) = action else { return None };
    if let OpenIdCommand::UpdateClient { client, settings } = command {
        return (settings[..] != [ClientSetting::IsEnabled(false)]).then_some(client);
    }
    if let OpenIdCommand::CreateClient(NewClient { id: client, .. })
    | OpenIdCommand::AddSecret { client, .. } = command
    {
        return Some(client);
    }
    None
}

fn is_readable(mail: &Mail) -> bool {
    let to = mail.to.folded();
    matches!(mail.state, MailState::Shown { .. }) || (to.ends_with("@x") && to != "root1@x")
}

struct Walk {
    world: World,
    account: AccountId,
    colluding: BTreeSet<Principal>,
    /// The clients that the group controls.
    clients: Vec<ClientId>,
}

impl Walk {
    fn new(start: &Start) -> Self {
        let mut world = World::new();
        // The second account of the world contains only its root user.
        let account = account(1);
        for n in 1..USERS {
            let new =
                new_user(n, &format!("user-{n}"), Email::parse(&format!("user-{n}@corp")).ok(), Vec::new());
            world.must(account, &Actor::System, Action::CreateUser(new));
        }
        for n in 0..SERVICES {
            let key = NewApiKey {
                id: api_key(n),
                hash: secret(100 + n),
                label: None,
                lifetime: Lifetime(u64::MAX),
            };
            let name = UserName::parse(&format!("service-{n}")).unwrap();
            let new = NewServiceAccount { id: service(n), name, roles: Vec::new(), key, client: None };
            world.must(account, &Actor::System, Action::CreateServiceAccount(new));
        }
        for (n, permissions) in start.roles.iter().enumerate() {
            let new = NewRole { name: role(n), description: None, permissions: permissions.clone() };
            world.must(account, &Actor::System, Action::CreateRole(new));
        }
        let scopes = ClientSetting::Scopes(vec![Permission::parse("doc:erase").unwrap()]);
        world.must(
            account,
            &Actor::System,
            new_client(0, vec![scopes, ClientSetting::ActsAs(Some(service(1)))]),
        );
        let colluding = start.colluding.iter().map(|n| principal(*n)).collect();
        let mut walk = Self { world, account, colluding, clients: Vec::new() };
        walk.give(start);
        walk
    }

    fn give(&mut self, start: &Start) {
        for (n, roles) in &start.members {
            for name in roles {
                let name = RoleName::parse(name).unwrap();
                // Written directly into the rows, because only a new principal can get a role that does not
                // exist.
                let mut key = principal(*n).key();
                key.extend_from_slice(name.as_str().as_bytes());
                let member = joined(name.as_str().as_bytes(), &principal(*n).key());
                let since = Membership { since: self.world.at };
                let rows: &mut dyn Rows = &mut self.world.rows;
                tables::MEMBERSHIP.put(rows, self.account, &key, &since).unwrap();
                tables::ROLE_MEMBER.put(rows, self.account, &member, &()).unwrap();
            }
        }
        for n in &start.disabled {
            let action = match principal(*n) {
                Principal::User(user) => Action::SetUserStatus { user, status: UserStatus::Disabled },
                Principal::Service(service) => Action::SetServiceStatus { service, active: false },
                Principal::Subject(_) => continue,
            };
            self.world.must(self.account, &Actor::System, action);
        }
    }

    /// What the group can use now: the permissions of its active principals, the scopes of its clients, and the permissions of a
    /// registration that lets it in.
    fn held(&self) -> BTreeSet<Permission> {
        let (rows, account) = (&self.world.rows, self.account);
        let active = self.colluding.iter().filter(|one| one.standing(rows, account).is_ok());
        let mut held: BTreeSet<_> =
            active.flat_map(|one| crate::effective::permissions_of(rows, account, one).unwrap()).collect();
        for found in self.clients.iter().filter_map(|id| client::find(rows, account, id).unwrap()) {
            held.extend(found.value.scopes.into_iter().chain(found.value.open_scopes));
        }
        let policy = sign_in::of(rows, account).unwrap();
        if let Registration::Open { roles } = settings::of(rows, account).unwrap().registration
            && !policy.needs_approval
            && policy.takes_domain_of("anybody@x")
        {
            let found = roles.iter().filter_map(|name| roles::find(rows, account, name).unwrap());
            held.extend(found.flat_map(|role| role.value.permissions));
        }
        held
    }

    fn apply(&mut self, by: Actor, action: Action) -> bool {
        let (account, origin) = (self.account, Origin::default());
        let command = Command { account, by, origin, expect: Vec::new(), action };
        self.world.rows.apply(self.world.at, &command).is_ok()
    }

    /// The owner gives the group nothing: after that, little would be left to gain.
    fn administer(&mut self, action: Action) {
        if !matches!(&action, Action::AssignRole { principal, .. } if self.colluding.contains(principal)) {
            self.apply(Actor::System, action);
        }
    }

    /// The mail whose link the action uses.
    fn mail_of(&self, action: &Action) -> Option<Mail> {
        let Action::Link(
            LinkCommand::AcceptInvitation { invitation: link, .. }
            | LinkCommand::SetPassword { link, .. }
            | LinkCommand::ConfirmAddress { link, .. }
            | LinkCommand::UndoAddress { link, .. },
        ) = action
        else {
            return None;
        };
        outbox::find(&self.world.rows, self.account, *link).unwrap()
    }

    /// One colluding principal runs a command in a session of its own, or uses a link. What it creates or takes over joins the
    /// group. Returns whether a user joined who did not register.
    fn execute(&mut self, who: usize, mut action: Action) -> bool {
        mails::fill_in(&self.world.rows, self.account, &mut action);
        let mail = self.mail_of(&action);
        if mail.as_ref().is_some_and(|mail| !is_readable(mail)) {
            return false;
        }
        let by = self.colluding.iter().nth(who % self.colluding.len()).copied().unwrap();
        let actor = if links::is_anonymous(&action) { Some(Actor::Anonymous) } else { self.sign_in(&by) };
        if let Action::AddApiKey { key, .. } | Action::CreateServiceAccount(NewServiceAccount { key, .. }) =
            &mut action
        {
            key.lifetime = Lifetime(u64::MAX);
        }
        if !actor.is_some_and(|actor| self.apply(actor, action.clone())) {
            return false;
        }
        let is_registration = mail.is_some_and(|mail| mail.content == Content::Registration);
        let mut has_joined = false;
        for action in action.each() {
            if let Some(new) = taken(action).filter(|one| self.colluding.insert(*one)) {
                has_joined |= matches!(new, Principal::User(_)) && !matches!(action, Action::Register(_));
            }
            if let Some(id) = taken_client(action) {
                self.clients.push(id.clone());
                let found = client::find(&self.world.rows, self.account, id).unwrap();
                self.colluding.extend(found.and_then(|row| row.value.acts_as).map(Principal::Service));
            }
        }
        has_joined && !is_registration
    }

    /// Opens a session for the principal if it may act. Takes the proof from the rows, because this test is not
    /// about authentication.
    fn sign_in(&mut self, by: &Principal) -> Option<Actor> {
        let live = sessions::list(&self.world.rows, self.account, by, self.world.at).unwrap();
        if let Some(live) = live.first() {
            return Some(Actor::SignedIn { principal: *by, session: live.id });
        }
        let proof = match by {
            Principal::User(user) => {
                let password = users::find_password(&self.world.rows, self.account, *user).unwrap()?;
                Proof::Password { user: *user, revision: password.revision }
            }
            Principal::Service(id) => {
                let keys = services::list_keys(&self.world.rows, self.account, *id).unwrap();
                let good = keys.iter().find(|key| key.value.is_good(self.world.at))?;
                Proof::ApiKey { hash: good.value.hash }
            }
            Principal::Subject(_) => return None,
        };
        let free = (0..=u8::MAX)
            .map(session)
            .find(|id| sessions::find(&self.world.rows, self.account, *id).unwrap().is_none())?;
        let lifetime = Lifetime(u64::MAX);
        let grant = Grant::native(Lifetime(900_000));
        let new = NewSession { id: free, proof, refresh: NewRefresh::None, lifetime, grant };
        let command = Command {
            account: self.account,
            by: Actor::Anonymous,
            origin: Origin::default(),
            expect: Vec::new(),
            action: Action::OpenSession(new),
        };
        match self.world.rows.apply(self.world.at, &command) {
            Ok(Reply::SessionOpened { session, .. }) => Some(Actor::SignedIn { principal: *by, session }),
            Ok(_) | Err(_) => None,
        }
    }
}

proptest! {
    // The histories are short and few of them gain anything, so this test needs more cases.
    #![proptest_config(Config { cases: config().cases * 8, ..config() })]

    #[test]
    fn nobody_climbs(start in start(), orders in prop::collection::vec(order(), 1..120)) {
        let mut walk = Walk::new(&start);
        for order in orders {
            let (who, action) = match order {
                Order::Group(who, action) => (who, action),
                Order::Owner(action) => {
                    walk.administer(action);
                    continue;
                }
            };
            let before = walk.held();
            let had = |wanted: &str| before.iter().any(|held| held.covers(wanted));
            let has_joined = walk.execute(who, action.clone());
            for gained in walk.held() {
                prop_assert!(had(gained.as_str()), "{gained} gained by {action:?}; before {before:?}");
            }
            prop_assert!(!has_joined || had(permission::WRITE_USERS), "a user gained by {action:?}");
            prop_assert!(
                accounts::open_account(&walk.world.rows, walk.account).is_ok(),
                "the account was closed by {action:?}"
            );
            prop_assert!(!walk.colluding.contains(&principal(0)), "the root user was taken over: {action:?}");
        }
    }
}
