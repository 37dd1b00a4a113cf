//! Tests that a directory, whatever it sends, gives nobody a permission and takes over no administrator.

use proptest::option::{of, weighted};
use proptest::prelude::*;

use super::pools::{
    SERVICES, USERS, account, any_email, any_group, any_group_name, any_name, any_password, any_user,
    api_key, secret, service, session, user,
};
use super::world::World;
use super::{access, config};
use crate::authority::permission;
use crate::directory::{
    self, DirectoryChanges, DirectoryCommand, ExternalName, GroupChanges, NewDirectory, Provision, UserState,
    users,
};
use crate::service::NewApiKey;
use crate::user::attributes::Attributes;
use crate::user::{self as all_users, User};
use crate::{
    Action, Actor, Command, Lifetime, Origin, PasswordHash, Permission, Principal, UserName, effective,
};

/// The number of the first directory. It is outside the pool of service accounts.
pub(super) const FIRST: u8 = SERVICES;

pub(super) fn create(n: u8) -> Action {
    Action::Directory(DirectoryCommand::Create(NewDirectory {
        id: service(n),
        name: UserName::parse(&format!("directory-{n}")).unwrap(),
        provider: None,
        trusted_domains: Vec::new(),
        passwords: true,
        key: key(n),
    }))
}

pub(super) fn key(n: u8) -> NewApiKey {
    NewApiKey { id: api_key(200 + n), hash: secret(200 + n), label: None, lifetime: Lifetime(u64::MAX) }
}

/// Every way to get, change or stop a directory, and to act as one.
pub(super) fn administration() -> BoxedStrategy<Action> {
    let id = service(FIRST);
    let changes = DirectoryChanges { passwords: Some(false), ..DirectoryChanges::default() };
    let fixed = vec![
        create(FIRST + 1),
        Action::Directory(DirectoryCommand::Update { directory: id, changes }),
        Action::Directory(DirectoryCommand::AllowPosix { directory: id, is_allowed: true }),
        Action::Directory(DirectoryCommand::Delete { directory: id }),
        Action::AddApiKey { service: id, key: key(9) },
        Action::RevokeApiKey { service: id, key: key(FIRST).id },
        Action::SetServiceStatus { service: id, active: false },
        Action::SetServiceStatus { service: id, active: true },
        Action::DeleteServiceAccount { service: id },
    ];
    let commands = prop_oneof![
        (any_user(), of(Just(id)))
            .prop_map(|(user, directory)| DirectoryCommand::SetUserManager { user, directory }),
        (any_group(), of(Just(id)))
            .prop_map(|(group, directory)| DirectoryCommand::SetGroupManager { group, directory }),
        provision().prop_map(DirectoryCommand::Provision),
    ];
    prop_oneof![2 => prop::sample::select(fixed), 1 => commands.prop_map(Action::Directory)].boxed()
}

/// Whether the action is one of [`administration`].
pub(super) fn controls_one(action: &Action) -> bool {
    if let Action::AddApiKey { service: id, .. }
    | Action::RevokeApiKey { service: id, .. }
    | Action::SetServiceStatus { service: id, .. }
    | Action::DeleteServiceAccount { service: id } = action
    {
        return *id == service(FIRST);
    }
    matches!(action, Action::Directory(_))
}

pub(super) fn provision() -> BoxedStrategy<Provision> {
    let state = (any_name(), of(any_email()), of(any::<bool>()), weighted(0.3, any_password()))
        .prop_map(|(name, email, active, password)| UserState {
            user_name: ExternalName::parse("userName", name.as_str()).unwrap(),
            external_id: None,
            email,
            first_name: None,
            last_name: None,
            attributes: Attributes::default(),
            active,
            password: password.map(|hash| (hash, 3)),
        })
        .boxed();
    let members = || prop::collection::vec(any_user(), 0..3);
    let changes = (of(any_group_name()), any::<bool>(), members(), members())
        .prop_map(|(name, clear, add, remove)| GroupChanges { name, external_id: None, clear, add, remove })
        .boxed();
    prop_oneof![
        2 => (any_user(), state.clone()).prop_map(|(user, state)| Provision::CreateUser { user, state }),
        6 => (any_user(), state).prop_map(|(user, state)| Provision::UpdateUser { user, state }),
        1 => any_user().prop_map(|user| Provision::DeleteUser { user }),
        1 => (any_group(), changes.clone()).prop_map(|(group, changes)| Provision::CreateGroup { group, changes }),
        5 => (any_group(), changes).prop_map(|(group, changes)| Provision::UpdateGroup { group, changes }),
        1 => any_group().prop_map(|group| Provision::DeleteGroup { group }),
    ]
    .boxed()
}

/// What decides who can sign in as a user, and with which permissions.
struct Standing {
    user: User,
    password: Option<PasswordHash>,
    permissions: Vec<Permission>,
}

fn standing(world: &World, n: u8) -> Option<Standing> {
    let (rows, id) = (&world.rows, user(n));
    Some(Standing {
        user: all_users::find(rows, account(0), id).unwrap()?.value,
        password: all_users::find_password(rows, account(0), id).unwrap().map(|row| row.value.hash),
        permissions: effective::permissions_of(rows, account(0), &Principal::User(id))
            .unwrap()
            .into_iter()
            .collect(),
    })
}

fn attempt(world: &mut World, by: &Actor, action: Action) {
    let (account, origin) = (account(0), Origin::default());
    drop(
        world.rows.apply(world.at, &Command { account, by: by.clone(), origin, expect: Vec::new(), action }),
    );
}

proptest! {
    #![proptest_config(config())]

    #[test]
    fn a_directory_gives_no_permission_and_takes_over_no_administrator(
        rights in prop::collection::vec(access::action(), 0..12),
        provisions in prop::collection::vec(provision(), 1..60),
    ) {
        let mut world = World::new();
        let root = Actor::SignedIn { principal: Principal::User(user(0)), session: session(0) };
        world.must(account(0), &root, create(FIRST));
        for action in access::new_groups().chain(rights) {
            attempt(&mut world, &root, action);
        }
        let (_, entra) = directory::authenticate(&world.rows, account(0), &key(FIRST).hash, world.at).unwrap().unwrap();
        for provision in provisions {
            let before: Vec<_> = (0..USERS).map(|n| standing(&world, n)).collect();
            attempt(&mut world, &entra, Action::Directory(DirectoryCommand::Provision(provision.clone())));
            let mut managed = 0;
            for (n, before) in (0..USERS).zip(before) {
                let Some(after) = standing(&world, n) else { continue };
                let had = before.as_ref().map_or(&[][..], |before| before.permissions.as_slice());
                prop_assert!(after.permissions.iter().all(|one| had.contains(one)), "gained by {provision:?}");
                let is_administrator = had.iter().any(|one| permission::is_administrative(one.as_str()));
                if let Some(before) = before.filter(|before| is_administrator || before.user.is_root) {
                    let proof = |one: &Standing| (one.user.name.clone(), one.user.email.clone(), one.password.clone());
                    prop_assert!(proof(&before) == proof(&after), "taken over by {provision:?}");
                    prop_assert!(before.user.is_active() || !after.user.is_active(), "enabled by {provision:?}");
                }
                let view = users::find(&world.rows, account(0), service(FIRST), user(n)).unwrap();
                if let Some(view) = view.filter(|view| view.managed_by.is_some()) {
                    managed += 1;
                    let found = users::find_by_user_name(&world.rows, account(0), &view.user_name).unwrap();
                    prop_assert_eq!(found, Some(user(n)));
                }
            }
            prop_assert_eq!(users::count(&world.rows, account(0), service(FIRST), usize::MAX), managed);
        }
    }
}
