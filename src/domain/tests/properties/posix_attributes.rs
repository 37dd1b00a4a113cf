//! Tests the POSIX values in the attributes of users: who holds a number, who writes them, and SSH keys as credentials.

use std::collections::BTreeSet;

use proptest::prelude::*;

use super::pools::{account, role, service, session, user};
use super::restores::{backup, restore};
use super::world::{World, new_user};
use super::{config, directories};
use crate::credential::{origin, ssh_key};
use crate::directory::{self, DirectoryCommand, ExternalName, Provision, UserState};
use crate::ldap::LdapChanges;
use crate::ldap::posix::values::{IdRanges, PosixValues};
use crate::ldap::posix::{self, claims};
use crate::openid::OpenIdCommand;
use crate::openid::access::AccessChanges;
use crate::openid::client::{ClientId, ClientSetting, ClientType, NewClient};
use crate::openid::options::ClientOption;
use crate::rows::{is_row, tables};
use crate::user::UserCommand;
use crate::user::attributes::{self, Attributes};
use crate::{Action, Actor, Command, Label, Origin, PasswordHash, Principal, Rejection, Reply, level};

/// The users of the [`World`] with `*`, and with the right to manage users.
const ADMIN: u8 = 1;
const DESK: u8 = 2;
/// Users without rights.
const ANN: u8 = 20;
const BEN: u8 = 21;
const CLEO: u8 = 22;

const RANGES: IdRanges = IdRanges { min_uid: 1_000, max_uid: 200_000, min_gid: 500, max_gid: 200_000 };
const OLD_KEY: &str = "ssh-ed25519 AAAAC3N1";
const NEW_KEY: &str = "ssh-ed25519 AAAAC3N2";

fn company() -> World {
    let mut world = World::new();
    for n in [ANN, BEN, CLEO] {
        create_user(&mut world, n);
    }
    world
}

fn create_user(world: &mut World, n: u8) {
    let new = new_user(n, &format!("person-{n}"), None, Vec::new());
    world.must(account(0), &Actor::System, Action::CreateUser(new));
}

fn signed_in(n: u8) -> Actor {
    Actor::SignedIn { principal: Principal::User(user(n)), session: session(n) }
}

fn try_set(world: &mut World, by: u8, n: u8, json: &str) -> Result<Reply, Rejection> {
    let attributes = Attributes::new(json.to_owned()).unwrap();
    let action = Action::User(UserCommand::SetAttributes { user: user(n), attributes });
    let command = Command {
        account: account(0),
        by: signed_in(by),
        origin: Origin::default(),
        expect: Vec::new(),
        action,
    };
    world.rows.apply(world.at, &command)
}

fn set(world: &mut World, n: u8, json: &str) {
    try_set(world, ADMIN, n, json).unwrap();
}

fn with_keys(keys: &[&str]) -> String {
    serde_json::json!({"sshPublicKey": keys, "team": "ops"}).to_string()
}

fn opt_in(world: &mut World) {
    let options = [
        ClientOption::Access(Some(AccessChanges { everyone: Some(true), ..AccessChanges::default() })),
        ClientOption::Ldap(Some(LdapChanges { has_posix: Some(true) })),
        ClientOption::IdRanges(Some(RANGES)),
    ];
    let name = ClientSetting::Name(Label::parse("Hosts").unwrap());
    let new = NewClient {
        id: ClientId::parse("hosts").unwrap(),
        client_type: ClientType::Confidential,
        settings: options.map(ClientSetting::Option).into_iter().chain([name]).collect(),
        secret: None,
    };
    world.must(account(0), &Actor::System, Action::OpenId(OpenIdCommand::CreateClient(new)));
}

fn served(world: &World) -> PosixValues<'_> {
    PosixValues { rows: &world.rows, account: account(0), ranges: RANGES }
}

fn uids(world: &World) -> [Option<u32>; 3] {
    [ANN, BEN, CLEO].map(|n| served(world).uid(user(n)).unwrap())
}

fn gids(world: &World) -> [Option<u32>; 3] {
    [ANN, BEN, CLEO].map(|n| served(world).gid(user(n)).unwrap())
}

fn keys(world: &World, n: u8) -> Vec<String> {
    served(world).ssh_keys(user(n)).unwrap()
}

fn generated(world: &World, n: u8) -> u32 {
    posix::number_of(&world.rows, account(0), user(n).uuid()).unwrap().unwrap()
}

fn recover(world: &mut World, n: u8) {
    let password = Some(PasswordHash::new("recovered".to_owned()));
    let command = UserCommand::Recover { user: user(n), email: None, password };
    world.must(account(0), &signed_in(ADMIN), Action::User(command));
}

fn set_level(world: &mut World, level: u32) {
    tables::LEVEL.put(&mut world.rows, &[], &level).unwrap();
}

#[test]
fn a_uid_is_served_for_its_first_holder_and_passes_to_nobody_who_waits() {
    let mut world = company();
    set(&mut world, CLEO, r#"{"uidNumber":20001}"#);
    set(&mut world, BEN, r#"{"uidNumber":"20001"}"#);
    set(&mut world, ANN, r#"{"uidNumber":20001}"#);
    set(&mut world, CLEO, r#"{"team":"ops","uidNumber":"20001"}"#);
    assert_eq!(uids(&world), [None, None, Some(20_001)]);

    set(&mut world, CLEO, r#"{"uidNumber":999}"#);
    assert_eq!(uids(&world), [None; 3]);
    set(&mut world, CLEO, r#"{"uidNumber":20001}"#);
    assert_eq!(uids(&world), [None, None, Some(20_001)]);

    for n in [CLEO, ANN, BEN] {
        set(&mut world, n, "{}");
    }
    set(&mut world, BEN, r#"{"uidNumber":20001}"#);
    assert_eq!(uids(&world), [None, Some(20_001), None]);
}

#[test]
fn generated_numbers_and_those_of_attributes_never_meet() {
    let mut world = company();
    set(&mut world, ANN, r#"{"uidNumber":100000}"#);
    opt_in(&mut world);
    assert_eq!(posix::owner_of(&world.rows, account(0), 100_000), Ok(None));

    let taken = generated(&world, CLEO);
    set(&mut world, BEN, &format!(r#"{{"gidNumber":{taken},"uidNumber":{taken}}}"#));
    assert_eq!(uids(&world), [Some(100_000), None, None]);
    assert_eq!(gids(&world), [Some(100_000), None, None]);
}

#[test]
fn users_share_a_primary_group_but_no_private_one() {
    let mut world = company();
    set(&mut world, ANN, r#"{"gidNumber":10000,"uidNumber":10000}"#);
    set(&mut world, BEN, r#"{"gidNumber":10000}"#);
    set(&mut world, CLEO, r#"{"uidNumber":10001}"#);
    assert_eq!(gids(&world), [Some(10_000), Some(10_000), Some(10_001)]);

    set(&mut world, ANN, r#"{"gidNumber":27}"#);
    set(&mut world, BEN, r#"{"gidNumber":10001}"#);
    assert_eq!(gids(&world), [None, None, Some(10_001)]);

    set(&mut world, ANN, r#"{"gidNumber":10002}"#);
    set(&mut world, CLEO, r#"{"uidNumber":10002}"#);
    assert_eq!(gids(&world), [Some(10_002), Some(10_001), None]);
}

#[test]
fn values_from_before_the_upgrade_count_once_somebody_vouches_for_them() {
    let mut world = company();
    let with = |more: &str| {
        format!(r#"{{"loginShell":"/bin/zsh",{more}"sshPublicKey":"{OLD_KEY}","uidNumber":20001}}"#)
    };
    let values = |world: &World| {
        (uids(world)[0], keys(world, ANN).len(), served(world).path(user(ANN), "loginShell").unwrap())
    };
    set_level(&mut world, level::POSIX_ATTRIBUTES - 1);
    set(&mut world, ANN, &with(""));
    let saved = backup(&world.rows, account(0));

    set_level(&mut world, level::LEVEL);
    opt_in(&mut world);
    set(&mut world, ANN, &with(r#""office":"Oslo","#));
    assert_eq!(values(&world), (None, 0, None));

    for more in [r#""posixUnverified":false,"#, ""] {
        set(&mut world, ANN, &with(more));
        assert_eq!(values(&world), (Some(20_001), 1, Some("/bin/zsh".to_owned())));
    }

    restore(&mut world.rows, world.at, account(0), &saved).unwrap();
    assert_eq!(values(&world), (None, 0, None));
}

#[test]
fn nobody_without_all_rights_writes_their_own_values() {
    let mut world = company();
    world.open(account(0), ANN);

    for n in [ANN, DESK] {
        let result = try_set(&mut world, n, n, &with_keys(&[NEW_KEY]));
        assert!(matches!(result, Err(Rejection::Forbidden(_))), "{result:?}");
    }
}

#[test]
fn a_scim_directory_writes_them_only_if_it_is_allowed_to() {
    let mut world = company();
    world.must(account(0), &signed_in(ADMIN), directories::create(directories::FIRST));
    let key = directories::key(directories::FIRST).hash;
    let (_, scim) = directory::authenticate(&world.rows, account(0), &key, world.at).unwrap().unwrap();
    let state = UserState {
        user_name: ExternalName::parse("name", "dora").unwrap(),
        external_id: None,
        email: None,
        first_name: None,
        last_name: None,
        attributes: Attributes::new(with_keys(&[NEW_KEY])).unwrap(),
        active: None,
        password: None,
    };
    let provision = |provision| Action::Directory(DirectoryCommand::Provision(provision));

    world.must(account(0), &scim, provision(Provision::CreateUser { user: user(30), state: state.clone() }));
    assert_eq!(attributes::of(&world.rows, account(0), user(30)).unwrap().as_str(), r#"{"team":"ops"}"#);

    let allow = DirectoryCommand::AllowPosix { directory: service(directories::FIRST), is_allowed: true };
    world.must(account(0), &signed_in(ADMIN), Action::Directory(allow));
    world.must(account(0), &scim, provision(Provision::UpdateUser { user: user(30), state }));
    assert_eq!(keys(&world, 30), [NEW_KEY]);
}

#[test]
fn a_promotion_revokes_the_key_that_a_lesser_administrator_has_set() {
    let mut world = company();
    try_set(&mut world, DESK, ANN, &with_keys(&[NEW_KEY])).unwrap();
    try_set(&mut world, DESK, CLEO, r#"{"loginShell":"/bin/zsh"}"#).unwrap();
    set(&mut world, BEN, &with_keys(&[OLD_KEY]));
    assert!(origin::authors_of(&world.rows, account(0), user(ANN)).unwrap().unwrap().has_secret);
    assert_eq!(origin::authors_of(&world.rows, account(0), user(CLEO)), Ok(None));

    for n in [ANN, BEN] {
        let promotion = Action::AssignRole { principal: Principal::User(user(n)), role: role(0) };
        world.must(account(0), &Actor::System, promotion);
    }
    assert_eq!(attributes::of(&world.rows, account(0), user(ANN)).unwrap().as_str(), r#"{"team":"ops"}"#);
    assert_eq!(keys(&world, BEN), [OLD_KEY]);
}

#[test]
fn a_recovery_revokes_keys_from_the_new_level_on() {
    let mut world = company();
    set(&mut world, ANN, &with_keys(&[OLD_KEY]));

    set_level(&mut world, level::POSIX_ATTRIBUTES - 1);
    recover(&mut world, ANN);
    assert_eq!(keys(&world, ANN), [OLD_KEY]);

    set_level(&mut world, level::LEVEL);
    recover(&mut world, ANN);
    assert!(keys(&world, ANN).is_empty());
}

#[test]
fn a_restore_beside_an_earlier_release_treats_keys_like_other_attributes() {
    let mut world = company();
    set_level(&mut world, level::POSIX_ATTRIBUTES - 1);
    set(&mut world, ANN, &with_keys(&[OLD_KEY]));
    let mut saved = backup(&world.rows, account(0));
    saved.retain(|row| is_row(&row.key, &row.value, level::POSIX_ATTRIBUTES - 1));

    set(&mut world, ANN, "{}");
    restore(&mut world.rows, world.at, account(0), &saved).unwrap();

    assert_eq!(ssh_key::list(&attributes::of(&world.rows, account(0), user(ANN)).unwrap()).len(), 1);
}

#[test]
fn a_restore_brings_back_numbers_but_no_removed_key() {
    let mut world = company();
    set(&mut world, ANN, &with_keys(&[OLD_KEY, NEW_KEY]));
    set(&mut world, BEN, &format!(r#"{{"sshPublicKey":"{OLD_KEY}","uidNumber":20001}}"#));
    let saved = backup(&world.rows, account(0));

    set(&mut world, ANN, &with_keys(&[NEW_KEY]));
    set(&mut world, BEN, "{}");
    set(&mut world, CLEO, r#"{"uidNumber":20001}"#);
    restore(&mut world.rows, world.at, account(0), &saved).unwrap();

    assert_eq!(keys(&world, ANN), [NEW_KEY]);
    assert!(ssh_key::list(&attributes::of(&world.rows, account(0), user(BEN)).unwrap()).is_empty());
    assert_eq!(uids(&world), [None, Some(20_001), None]);
}

proptest! {
    #![proptest_config(config())]

    /// The numbers are those that the counter reaches next.
    #[test]
    fn no_two_users_have_one_uid(changes in prop::collection::vec((ANN..=CLEO, 100_000_u32..100_020, any::<bool>()), 1..12)) {
        let mut world = company();
        opt_in(&mut world);
        let mut everybody = vec![ANN, BEN, CLEO];

        for (newcomer, (n, number, hires)) in (40..).zip(changes) {
            set(&mut world, n, &format!(r#"{{"uidNumber":{number}}}"#));
            if hires {
                create_user(&mut world, newcomer);
                everybody.push(newcomer);
            }

            let uid_of = |n: &u8| served(&world).uid(user(*n)).unwrap().unwrap_or_else(|| generated(&world, *n));
            prop_assert_eq!(everybody.iter().map(uid_of).collect::<BTreeSet<_>>().len(), everybody.len());

            let holders = claims::list_holders(&world.rows, account(0), (claims::NumberKind::Uid, number), 9).unwrap();
            prop_assert_eq!(holders.iter().filter(|holder| holder.user == user(n)).count(), 1);
        }
    }
}
