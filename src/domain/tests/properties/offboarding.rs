//! Tests that a directory or a file ends access, whatever else is wrong in the same request, entry or row. The pools are so small
//! that most names and addresses are taken, and many members do not exist.

use proptest::option::of;
use proptest::prelude::*;
use uuid::Uuid;

use super::config;
use super::directories::{self, FIRST, key};
use super::imports::{IMPORTED, record, verified};
use super::pools::{
    GROUPS, USERS, account, any_email, any_group_name, any_name, any_role, any_user, group, service, session,
    user,
};
use super::world::World;
use crate::directory::ldap::{self, Change, GroupEntry, LdapChanges, LdapSourceCommand, LdapUrl, UserEntry};
use crate::directory::{self, DirectoryCommand, ExternalName, GroupChanges, Provision, users};
use crate::federation::{
    FederationCommand, NewProvider, ProtocolChanges, ProviderChanges, ProviderId, ProviderKind, ProviderRef,
};
use crate::group::is_member;
use crate::import::{DetailedRecord, Digests, Entry, ImportCommand, ImportedUser};
use crate::{Action, Actor, Command, GroupId, Label, Origin, Principal, ProviderUid, UserId};

/// The access that a request or an entry ends.
#[derive(Debug)]
enum Access {
    User(UserId),
    Membership(GroupId, UserId),
}

impl Access {
    fn is_left(&self, world: &World) -> bool {
        match self {
            Self::User(id) => crate::user::existing(&world.rows, account(0), *id).unwrap().is_active(),
            Self::Membership(group, id) => is_member(&world.rows, account(0), *group, &Principal::User(*id)),
        }
    }
}

/// A SCIM directory with groups, of which all users are members.
fn connect_scim(world: &mut World) -> Actor {
    let root = Actor::SignedIn { principal: Principal::User(user(0)), session: session(0) };
    world.must(account(0), &root, directories::create(FIRST));
    let (_, client) =
        directory::authenticate(&world.rows, account(0), &key(FIRST).hash, world.at).unwrap().unwrap();

    for (n, name) in (0..GROUPS).zip(["staff", "on call", "sales"]) {
        let add = (0..USERS).map(user).collect();
        let changes = GroupChanges { name: Label::parse(name).ok(), add, ..GroupChanges::default() };
        let creation = Provision::CreateGroup { group: group(n), changes };
        world.must(account(0), &client, Action::Directory(DirectoryCommand::Provision(creation)));
    }
    client
}

fn ended_by_scim(world: &World, provision: &Provision) -> Vec<Access> {
    let is_visible =
        |id: &UserId| users::find(&world.rows, account(0), service(FIRST), *id).unwrap().is_some();
    match provision {
        Provision::UpdateUser { user, state } if state.active == Some(false) && is_visible(user) => {
            vec![Access::User(*user)]
        }
        Provision::UpdateGroup { group, changes } => (0..USERS)
            .map(user)
            .filter(|id| (changes.clear || changes.remove.contains(id)) && !changes.add.contains(id))
            .map(|id| Access::Membership(*group, id))
            .collect(),
        Provision::CreateUser { .. }
        | Provision::UpdateUser { .. }
        | Provision::DeleteUser { .. }
        | Provision::CreateGroup { .. }
        | Provision::DeleteGroup { .. } => Vec::new(),
    }
}

fn connect_ldap(world: &mut World) -> ProviderRef {
    let ldap = LdapChanges {
        urls: Some(vec![LdapUrl::parse("ldaps://dc").unwrap()]),
        users_base: Some("dc=corp".to_owned()),
        ..LdapChanges::default()
    };
    let settings = ProviderChanges {
        name: Label::parse("Corp").ok(),
        protocol: Some(ProtocolChanges::Ldap(ldap)),
        creates_users: Some(true),
        ..ProviderChanges::default()
    };
    let id = ProviderId::parse("corp").unwrap();
    let uid = ProviderUid::new(Uuid::max());
    let new = NewProvider { id: id.clone(), uid, kind: ProviderKind::Ldap, settings };
    let creation = Action::Federation(FederationCommand::CreateProvider(Box::new(new)));
    world.must(account(0), &Actor::System, creation);
    ProviderRef { id, uid }
}

/// The users of the LDAP source are the last of the pool, which a new world does not have.
fn ldap_change() -> impl Strategy<Value = Change> {
    let external = |text: &str| ExternalName::parse("text", text).unwrap();
    let person = (USERS - 2..USERS, any_name(), of(any_email()), any::<bool>(), 0..3_u64).prop_map(
        move |(n, login, email, is_disabled, password_version)| {
            let entry = UserEntry {
                subject: external(&n.to_string()),
                login: external(login.as_str()),
                email,
                first_name: None,
                last_name: None,
                is_disabled,
                password_version,
            };
            Change::User { new_id: user(n), entry }
        },
    );
    let named_group = (0..GROUPS, any_group_name()).prop_map(move |(n, name)| Change::Group {
        new_id: group(n),
        entry: GroupEntry { subject: external(&n.to_string()), name },
    });
    let members = || ((0..GROUPS).prop_map(group), prop::collection::vec(any_user(), 1..6));
    prop_oneof![
        3 => person,
        2 => named_group,
        2 => members().prop_map(|(group, users)| Change::AddMembers { group, users }),
        1 => members().prop_map(|(group, users)| Change::RemoveMembers { group, users }),
    ]
}

fn ended_by_ldap(world: &World, provider: ProviderUid, change: &Change) -> Vec<Access> {
    match change {
        Change::User { entry, .. } if entry.is_disabled => {
            let linked = ldap::find_user(&world.rows, account(0), provider, &entry.subject).unwrap();
            linked.into_iter().map(Access::User).collect()
        }
        Change::RemoveMembers { group, users } => {
            users.iter().map(|id| Access::Membership(*group, *id)).collect()
        }
        Change::User { .. }
        | Change::MissingUser(_)
        | Change::Group { .. }
        | Change::RetireGroup(_)
        | Change::UserWithDetails { .. }
        | Change::Agreement(_)
        | Change::DisabledUser { .. }
        | Change::AddMembers { .. } => Vec::new(),
    }
}

/// A row about always the same user, and whether the node has skipped it.
fn imported_row() -> impl Strategy<Value = (ImportedUser, bool)> {
    let logins = (of(any_name()), any_email(), any::<u32>());
    let memberships =
        (prop::collection::vec(any_group_name(), 0..3), prop::collection::vec(any_role(), 0..3));
    let user = (logins, memberships, any::<bool>()).prop_map(
        |((name, email, digest), (groups, roles), is_disabled)| {
            let digests = Digests { name: digest, email: digest, password: digest, ..Digests::default() };
            let source_id = Some("a".to_owned());
            ImportedUser {
                source_id,
                name,
                email: Some(email),
                is_disabled,
                groups,
                roles,
                digests,
                ..verified()
            }
        },
    );
    (user, any::<bool>())
}

/// Applies a command, which may be rejected.
fn send(world: &mut World, by: &Actor, action: Action) {
    let command = Command {
        account: account(0),
        by: by.clone(),
        origin: Origin::default(),
        expect: Vec::new(),
        action,
    };
    drop(world.rows.apply(world.at, &command));
}

proptest! {
    #![proptest_config(config())]

    #[test]
    fn scim_ends_access_whatever_else_is_wrong(requests in prop::collection::vec(directories::provision(), 60)) {
        let mut world = World::new();
        let client = connect_scim(&mut world);
        for request in requests {
            let ended = ended_by_scim(&world, &request);
            send(&mut world, &client, Action::Directory(DirectoryCommand::Provision(request.clone())));
            for access in ended {
                prop_assert!(!access.is_left(&world), "{access:?} is left after {request:?}");
            }
        }
    }

    #[test]
    fn an_import_ends_access_whatever_else_is_wrong(rows in prop::collection::vec(imported_row(), 20)) {
        let mut world = World::new();
        let import = world.start_update();
        let first = (ImportedUser { source_id: Some("a".to_owned()), ..verified() }, false);
        for (number, (row, is_skipped)) in (0..).zip([first].into_iter().chain(rows)) {
            let records = vec![DetailedRecord { is_skipped, ..record(Entry::User(Box::new(row.clone()))).into() }];
            send(&mut world, &Actor::System, Action::Import(ImportCommand::DetailedStep { import, number, records }));
            prop_assert!(!(row.is_disabled && Access::User(IMPORTED).is_left(&world)), "active after {row:?}");
        }
    }

    #[test]
    fn an_ldap_source_ends_access_whatever_else_is_wrong(
        batches in prop::collection::vec((prop::collection::vec(ldap_change(), 0..3), ldap_change()), 40),
    ) {
        let mut world = World::new();
        let provider = connect_ldap(&mut world);
        for (mut changes, last) in batches {
            let ended = ended_by_ldap(&world, provider.uid, &last);
            changes.push(last.clone());
            let store = LdapSourceCommand::Store { provider: provider.clone(), read_at: world.at, changes };
            send(&mut world, &Actor::System, Action::LdapSource(store));
            for access in ended {
                prop_assert!(!access.is_left(&world), "{access:?} is left after {last:?}");
            }
        }
    }
}
