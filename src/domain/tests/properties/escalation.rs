//! Tests that colluding users never gain a permission by their own commands, whatever these are, except the application
//! permissions of what they manage. Nor do they come to manage more, or, with `strict_delegation`, get another role or group.
//! Between their commands the owner of the account promotes other users and demotes them, so that links and invitations outlive
//! the rights of their authors.
//!
//! The group reads the mails to all addresses of the domain `x`, except that of the root user. It may also have the token of an
//! application for another user, with a limit.

mod histories;
mod holdings;

use std::collections::BTreeSet;

use proptest::prelude::*;
use proptest::strategy::ValueTree;
use proptest::test_runner::{Config, TestRunner};

use super::pools::{SERVICES, USERS, account, api_key, role, secret, service, session, user};
use super::world::{World, new_user};
use super::{access, config, directories, links, mails, providers, resources};
use crate::authority::permission;
use crate::binding::Target;
use crate::delegation::{self, DelegationCommand};
use crate::federation::FederationCommand;
use crate::mail::link::LinkCommand;
use crate::mail::outbox::{self, Content, Mail, MailState};
use crate::membership::Membership;
use crate::openid::OpenIdCommand;
use crate::openid::api_access::{self, ApiSession};
use crate::openid::client::{self, ClientId, ClientSetting, NewClient};
use crate::openid::mapping::{self, Mapping};
use crate::openid::options::ClientOption;
use crate::role::NewRole;
use crate::rows::{joined, tables};
use crate::service::{NewApiKey, NewServiceAccount};
use crate::session::{Grant, NewRefresh, NewSession, Proof};
use crate::settings::{self, Registration};
use crate::sign_in;
use crate::user::{NewUser, PasswordlessUser, UserChanges, UserCommand, UserStatus};
use crate::{
    AccountId, Action, Actor, Command, Email, Lifetime, Origin, Permission, Principal, Reply, RoleName, Rows,
    SessionId, UserName, account as accounts, level, resource, service as services, session as sessions,
    user as users,
};
use histories::{CLIENTS, Order, Start, client_id, new_client, order, orders_with_requests, start};
use holdings::Holdings;

/// The principal with this number: users first, then service accounts. 0 is the root user.
fn principal(n: u8) -> Principal {
    if n < USERS { Principal::User(user(n)) } else { Principal::Service(service(n - USERS)) }
}

/// The principal as which the caller can sign in after this action.
fn taken(action: &Action) -> Option<Principal> {
    if let Action::CreateUser(NewUser { id: user, .. })
    | Action::Register(NewUser { id: user, .. })
    | Action::User(UserCommand::CreatePasswordless(PasswordlessUser { id: user, .. }))
    | Action::SetPassword { user, .. }
    | Action::Federation(
        FederationCommand::AddIdentity { user, .. }
        | FederationCommand::Connect { user, .. }
        | FederationCommand::Confirm { user, .. },
    )
    | Action::Link(
        LinkCommand::AcceptInvitation { user: NewUser { id: user, .. }, .. }
        | LinkCommand::AcceptWithPasskey { user: PasswordlessUser { id: user, .. }, .. }
        | LinkCommand::SetFirstPasskey { user, .. }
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
    | OpenIdCommand::AddSecret { client, .. }
    | OpenIdCommand::AddFederatedCredential { client, .. } = command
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
    /// The user and the session of its token.
    token: Option<(Principal, SessionId)>,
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
        // Only a signed-in holder of `*` creates a directory or an identity provider.
        let root = Actor::SignedIn { principal: principal(0), session: session(0) };
        world.must(account, &root, directories::create(directories::FIRST));
        world.must(account, &root, providers::create(0));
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
        let mut walk = Self { world, account, colluding, clients: Vec::new(), token: None };
        walk.give(start);
        let (role, manages) = (role(0), start.manages.clone());
        let delegation =
            [DelegationCommand::SetManages { role, manages }, DelegationCommand::SetStrict(start.is_strict)];
        for action in
            access::new_groups().chain(start.access.clone()).chain(delegation.map(Action::Delegation))
        {
            walk.administer(action);
        }
        if let Some((user, limit)) = &start.token {
            walk.hand_over_token(*user, limit);
        }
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

    /// Signs the user in to an application whose tokens the group gets.
    fn hand_over_token(&mut self, user: u8, limit: &[Permission]) {
        let option = ClientOption::ApiUser(Some(limit.to_vec()));
        self.world.must(
            self.account,
            &Actor::System,
            new_client(CLIENTS, vec![ClientSetting::Option(option)]),
        );
        let Some(Actor::SignedIn { principal, session }) = self.sign_in(&principal(user)) else { return };
        let mark = ApiSession { client: client_id(CLIENTS), permissions: Some(limit.to_vec()) };
        let rows: &mut dyn Rows = &mut self.world.rows;
        tables::API_SESSION.put(rows, self.account, session.uuid().as_bytes(), &mark).unwrap();
        self.token = Some((principal, session));
    }

    /// The token, as long as its session is live, and its limit.
    fn live_token(&self) -> Option<(Principal, SessionId, Vec<Permission>)> {
        let (user, session) = self.token?;
        let live = sessions::live(&self.world.rows, self.account, session, self.world.at).ok()?;
        let limit = api_access::mark_of(&self.world.rows, self.account, session).unwrap()?.permissions?;
        (live.session.principal == user).then_some((user, session, limit))
    }

    /// What the group can use now: what its active principals and its token have, the scopes of its clients, and the roles of a
    /// registration that lets it in.
    fn held(&self) -> Holdings {
        let (rows, account) = (&self.world.rows, self.account);
        let mut held = Holdings::default();
        for one in self.colluding.iter().filter(|one| one.standing(rows, account).is_ok()) {
            held.add_principal(rows, account, one);
        }
        if let Some((user, _, limit)) = self.live_token() {
            held.add_token(rows, account, &user, &limit);
        }
        for found in self.clients.iter().filter_map(|id| client::find(rows, account, id).unwrap()) {
            let access = api_access::of(rows, account, &found.value.id).unwrap();
            held.add_permissions(access.and_then(|access| access.user).unwrap_or_default());
            held.add_permissions(found.value.scopes.into_iter().chain(found.value.open_scopes));
        }
        let policy = sign_in::of(rows, account).unwrap();
        if let Registration::Open { roles } = settings::of(rows, account).unwrap().registration
            && !policy.needs_approval
            && policy.takes_domain_of("anybody@x")
        {
            for name in &roles {
                held.add_role(rows, account, name, &Target::all());
            }
        }
        held
    }

    /// Each resource with each one whose bindings reach it.
    fn ancestors(&self) -> BTreeSet<(Target, Target)> {
        let mut pairs = BTreeSet::new();
        for one in resources::RESOURCES.map(|name| Target::parse(name).unwrap()) {
            let ancestors = resource::ancestors_of(&self.world.rows, self.account, &one).unwrap();
            pairs.extend(ancestors.into_iter().flatten().map(|ancestor| (one.clone(), ancestor)));
        }
        pairs
    }

    /// The claim mappings of all clients.
    fn mappings(&self) -> Vec<(u8, Mapping)> {
        let of = |n| mapping::of(&self.world.rows, self.account, &client_id(n)).unwrap();
        (0..CLIENTS).flat_map(|n| of(n).into_iter().map(move |mapping| (n, mapping))).collect()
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
            | LinkCommand::AcceptWithPasskey { invitation: link, .. }
            | LinkCommand::SetFirstPasskey { link, .. }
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
    /// group. Returns whether a user joined who did not register, or `None` if the command was rejected.
    fn execute(&mut self, who: usize, mut action: Action) -> Option<bool> {
        mails::fill_in(&self.world.rows, self.account, &mut action);
        let mail = self.mail_of(&action);
        if mail.as_ref().is_some_and(|mail| !is_readable(mail)) {
            return None;
        }
        let by = self.colluding.iter().nth(who % self.colluding.len()).copied().unwrap();
        let actor = if links::is_anonymous(&action) {
            Actor::Anonymous
        } else if let Some((principal, session, _)) = self.live_token().filter(|_| who < 3) {
            Actor::SignedIn { principal, session }
        } else {
            self.sign_in(&by)?
        };
        if let Action::AddApiKey { key, .. } | Action::CreateServiceAccount(NewServiceAccount { key, .. }) =
            &mut action
        {
            key.lifetime = Lifetime(u64::MAX);
        }
        if !self.apply(actor, action.clone()) {
            return None;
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
        Some(has_joined && !is_registration)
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

const MOVED: &str = "the bindings of another resource gained";

fn climb(mut walk: Walk, orders: Vec<Order>) -> Result<(), TestCaseError> {
    for order in orders {
        let (who, action) = match order {
            Order::Group(who, action) => (who, action),
            Order::Owner(action) => {
                walk.administer(action);
                continue;
            }
        };
        let (before, mappings) = (walk.held(), walk.mappings());
        let ancestors = walk.ancestors();
        let is_strict = delegation::is_strict(&walk.world.rows, walk.account).unwrap();
        let Some(has_joined) = walk.execute(who, action.clone()) else { continue };
        prop_assert_eq!(
            before.excess(&walk.held(), is_strict),
            None,
            "by {:?}; before {:?}",
            &action,
            &before
        );
        let is_invited = matches!(&action, Action::Link(command) if command.new_user().is_some());
        let may_add_user =
            before.holds(permission::WRITE_USERS) || (is_invited && before.holds(permission::INVITE_USERS));
        prop_assert!(!has_joined || may_add_user, "a user gained by {action:?}");
        for (moved, _) in walk.ancestors().difference(&ancestors) {
            // A manager may give itself the permission first, in the same transaction.
            let wildcard = format!("{}:*", moved.kind().unwrap());
            prop_assert!(before.holds(&wildcard) || walk.held().holds(&wildcard), "{MOVED} by {action:?}");
        }
        let is_directory = action.each().iter().any(directories::controls_one);
        prop_assert!(
            !is_directory || before.holds(permission::EVERYTHING),
            "a directory gained by {action:?}"
        );
        let is_provider = action.each().iter().any(providers::controls_one);
        prop_assert!(!is_provider || before.holds(permission::EVERYTHING), "a provider gained by {action:?}");
        let is_mapped = walk.mappings().iter().any(|mapping| !mappings.contains(mapping));
        prop_assert!(!is_mapped || before.manages_all(), "a claim gained by {action:?}");
        let is_provisioning = action.each().iter().any(|one| matches!(one, Action::Provisioning(_)));
        let may_provision = before.manages_all() && before.holds(permission::READ_USERS);
        prop_assert!(!is_provisioning || may_provision, "the users' data gained by {action:?}");
        if action.each().iter().any(|one| matches!(one, Action::User(UserCommand::SetAttributes { .. }))) {
            let may = before.holds(permission::ASSIGN_ROLES) && (!is_strict || before.manages_all());
            prop_assert!(may, "an attribute gained by {action:?}");
        }
        prop_assert!(
            accounts::open_account(&walk.world.rows, walk.account).is_ok(),
            "the account was closed by {action:?}"
        );
        prop_assert!(!walk.colluding.contains(&principal(0)), "the root user was taken over: {action:?}");
    }
    Ok(())
}

proptest! {
    // The histories are short and few of them gain anything, so this test needs more cases.
    #![proptest_config(Config { cases: config().cases * 8, ..config() })]

    #[test]
    fn nobody_climbs(start in start(), orders in prop::collection::vec(order(), 1..120)) {
        climb(Walk::new(&start), orders)?;
    }

    #[test]
    fn nobody_climbs_by_requests(start in start(), orders in orders_with_requests()) {
        climb(Walk::new(&start), orders)?;
    }
}

#[test]
fn the_histories_find_that_a_manager_moved_resources_in_an_earlier_release() {
    let mut runner = TestRunner::deterministic();
    let histories = (start(), prop::collection::vec(order(), 1..120));

    let is_found = (0..1_000).any(|_| {
        let (start, orders) = histories.new_tree(&mut runner).unwrap().current();
        let mut walk = Walk::new(&start);
        tables::LEVEL.put(&mut walk.world.rows, &[], &(level::RESOURCE_GUARDS - 1)).unwrap();
        climb(walk, orders).is_err_and(|fault| fault.to_string().contains(MOVED))
    });
    assert!(is_found);
}
