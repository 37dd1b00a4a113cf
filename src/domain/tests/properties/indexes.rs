//! Tests after each command that the indexes match the rows that they point to.
#![expect(clippy::zero_sized_map_values, reason = "an index without values is compared like one with them")]

use std::collections::BTreeMap;

use proptest::prelude::*;

use super::pools::{ACCOUNTS, account};
use super::world::World;
use super::{config, history, mails, protocols};
use crate::binding::{BindingKey, Grantee};
use crate::delegation::Manages;
use crate::factor::{Factor, FactorKind, MAX_TOTP};
use crate::group::nested;
use crate::rows::{Table, joined, tables};
use crate::session::{Refresh, RefreshPointer};
use crate::user::UserStatus;
use crate::{AccountId, Email, Principal, RoleName, UserName};

proptest! {
    #![proptest_config(config())]

    #[test]
    fn indexes_agree_with_rows(steps in history()) {
        let mut world = World::new();
        check(&world);
        for step in &steps {
            world.take(step);
            check(&world);
        }
    }
}

pub(super) fn check(world: &World) {
    mails::check(world);
    let mut root_emails = BTreeMap::new();
    for account in (0..ACCOUNTS).map(account) {
        users(world, account, &mut root_emails);
        services(world, account);
        roles(world, account);
        memberships(world, account);
        groups(world, account);
        super::end_dates::check_indexes(world, account);
        nestings(world, account);
        bindings(world, account);
        super::resources::check_indexes(world, account);
        managers(world, account);
        sessions(world, account);
        factors(world, account);
        keys(world, account);
        protocols::check(world, account);
    }
    let mut found = BTreeMap::new();
    for key in world.rows.rows.keys().filter(|key| key.starts_with(b"g\x01")) {
        let account = tables::ROOT_EMAIL.get(&world.rows, &key[2..]).unwrap().unwrap().value;
        found.insert(key[2..].to_vec(), account);
    }
    assert_eq!(found, root_emails, "ROOT_EMAIL");
}

type Found<V> = BTreeMap<Vec<u8>, V>;

pub(super) fn all<V>(world: &World, account: AccountId, table: &Table<V>) -> Found<V>
where
    V: serde::Serialize + serde::de::DeserializeOwned,
{
    let page = table.scan(&world.rows, account, &[], None, usize::MAX).unwrap();
    page.into_iter().map(|(key, row)| (key, row.value)).collect()
}

fn users(world: &World, account: AccountId, root_emails: &mut Found<AccountId>) {
    let (mut names, mut emails, mut passwords, mut roots) =
        (Found::new(), Found::new(), Vec::new(), Vec::new());
    for (key, user) in all(world, account, &tables::USER) {
        assert_eq!(key, user.id.uuid().as_bytes());
        if user.is_root {
            roots.push((user.id, user.status));
        }
        let principal = Principal::User(user.id);
        if user.status == UserStatus::Deleted {
            let roles = crate::membership::roles_of(&world.rows, account, &principal).unwrap();
            assert!(roles.is_empty() || user.is_root, "a deleted user has {roles:?}");
            // The account may be reopened, so the root user keeps the password.
            passwords.extend(user.is_root.then_some(key));
            continue;
        }
        passwords.push(key);
        if let Some(name) = user.name.as_ref().map(UserName::folded) {
            assert_eq!(names.insert(name.into_bytes(), user.id), None, "two users have one name");
        }
        if let Some(email) = user.email.as_ref().map(Email::folded) {
            let email = email.into_bytes();
            assert_eq!(emails.insert(email.clone(), user.id), None, "two users have one address");
            if user.is_root {
                assert_eq!(root_emails.insert(email, account), None, "two root users have one address");
            }
        }
        assert!(user.name.is_some() || user.email.is_some());
    }
    for (login, user) in &names {
        assert!(emails.get(login).is_none_or(|other| other == user), "a name is another's address");
    }
    assert_eq!(all(world, account, &tables::USER_NAME), names, "USER_NAME");
    assert_eq!(all(world, account, &tables::USER_EMAIL), emails, "USER_EMAIL");
    // A user who restored an address has no password until the next link is used.
    assert!(all(world, account, &tables::PASSWORD).keys().all(|key| passwords.contains(key)), "PASSWORD");

    let attributes = all(world, account, &tables::USER_ATTRIBUTES);
    assert!(attributes.keys().all(|id| is_kept(world, account, id)), "attributes of a deleted user");

    let found = all(world, account, &tables::ACCOUNT).into_values().next();
    let expected = found.map(|found| {
        assert_eq!(found.id, account);
        let is_closed = !found.is_open();
        (found.root().unwrap(), if is_closed { UserStatus::Deleted } else { UserStatus::Active })
    });
    assert_eq!(roots, expected.into_iter().collect::<Vec<_>>(), "an account is open with its root user");
}

fn services(world: &World, account: AccountId) {
    let services = all(world, account, &tables::SERVICE);
    let names = services.values().map(|service| (service.name.folded().into_bytes(), service.id));
    assert_eq!(all(world, account, &tables::SERVICE_NAME), names.collect(), "SERVICE_NAME");
    let mut hashes = Found::new();
    for (path, key) in all(world, account, &tables::API_KEY) {
        let (service, id) = path.split_at(16);
        assert_eq!(id, key.id.uuid().as_bytes());
        let service = services.get(service).expect("a key of no service account");
        let twin = hashes.insert(key.hash.as_bytes().to_vec(), (service.id, key.id));
        assert_eq!(twin, None, "two keys have one hash");
    }
    assert_eq!(all(world, account, &tables::API_KEY_HASH), hashes, "API_KEY_HASH");
}

fn roles(world: &World, account: AccountId) {
    let mut index = Found::new();
    for (key, role) in all(world, account, &tables::ROLE) {
        assert_eq!(key, role.name.as_str().as_bytes());
        for permission in &role.permissions {
            index.insert(joined(permission.as_str().as_bytes(), &key), ());
        }
    }
    assert_eq!(all(world, account, &tables::PERMISSION_ROLE), index, "PERMISSION_ROLE");
}

fn memberships(world: &World, account: AccountId) {
    let mut index = Found::new();
    for (key, _) in all(world, account, &tables::MEMBERSHIP) {
        let (principal, role) = key.split_at(Principal::KEY_BYTES);
        index.insert(joined(role, principal), ());
        let is_there = match Principal::from_key(principal).expect("a principal") {
            Principal::User(id) => tables::USER.has(&world.rows, account, id.uuid().as_bytes()),
            Principal::Service(id) => tables::SERVICE.has(&world.rows, account, id.uuid().as_bytes()),
            Principal::Subject(id) => tables::SUBJECT.has(&world.rows, account, id.uuid().as_bytes()),
        };
        assert!(is_there, "a membership of nobody");
    }
    assert_eq!(all(world, account, &tables::ROLE_MEMBER), index, "ROLE_MEMBER");
}

fn groups(world: &World, account: AccountId) {
    let groups = all(world, account, &tables::GROUP);
    let mut names = Found::new();
    for (key, group) in &groups {
        assert_eq!(key, group.id.uuid().as_bytes());
        let twin = names.insert(group.name.folded().into_bytes(), group.id);
        assert_eq!(twin, None, "two groups have one name");
    }
    assert_eq!(all(world, account, &tables::GROUP_NAME), names, "GROUP_NAME");
    let mut index = Found::new();
    for key in all(world, account, &tables::GROUP_MEMBER).keys() {
        let (group, member) = key.split_at(16);
        index.insert([member, group].concat(), ());
        assert!(groups.contains_key(group), "a member of no group");
        let member = Principal::from_key(member).expect("a principal");
        let is_user = matches!(member, Principal::User(id) if is_kept(world, account, id.uuid().as_bytes()));
        assert!(is_user || member.exists(&world.rows, account).unwrap(), "a member that is gone");
    }
    assert_eq!(all(world, account, &tables::MEMBER_GROUP), index, "MEMBER_GROUP");
}

fn nestings(world: &World, account: AccountId) {
    let groups = all(world, account, &tables::GROUP);
    let mut index = Found::new();
    for key in all(world, account, &tables::GROUP_CHILD).keys() {
        let (parent, child) = key.split_at(16);
        index.insert([child, parent].concat(), ());
        assert!(groups.contains_key(parent) && groups.contains_key(child), "a nesting of no group");
        let above = nested::above(&world.rows, account, groups[parent].id).unwrap();
        assert!(!above.contains(groups[child].id), "a cycle of groups");
    }
    assert_eq!(all(world, account, &tables::GROUP_PARENT), index, "GROUP_PARENT");
}

fn bindings(world: &World, account: AccountId) {
    let (mut of_role, mut of_target) = (Found::new(), Found::new());
    for (bytes, validity) in all(world, account, &tables::BINDING) {
        let key = BindingKey::from_bytes(&bytes).expect("the key of a binding");
        assert_eq!(key.member(), None, "a membership as a binding");
        assert!(validity.expires_at.is_none() || !key.on.is_all(), "a binding on `*` that expires");
        assert!(is_role(world, account, &key.role), "a binding of no role");
        let is_there = match key.grantee {
            Grantee::Group(id) => tables::GROUP.has(&world.rows, account, id.uuid().as_bytes()),
            Grantee::Principal(Principal::User(id)) => is_kept(world, account, id.uuid().as_bytes()),
            Grantee::Principal(other) => other.exists(&world.rows, account).unwrap(),
        };
        assert!(is_there, "a binding of nobody");
        of_role.insert(joined(key.role.as_str().as_bytes(), &bytes), ());
        of_target.insert(joined(key.on.as_str().as_bytes(), &bytes), ());
    }
    assert_eq!(all(world, account, &tables::ROLE_BINDING), of_role, "ROLE_BINDING");
    assert_eq!(all(world, account, &tables::TARGET_BINDING), of_target, "TARGET_BINDING");
}

/// A new role with the name of a deleted one must have no managers, and manage nothing.
fn managers(world: &World, account: AccountId) {
    for (name, manages) in all(world, account, &tables::ROLE_MANAGES) {
        assert!(tables::ROLE.has(&world.rows, account, &name), "no role manages {manages:?}");
        let Manages::Named { roles, groups } = manages else { continue };
        assert!(roles.iter().all(|role| is_role(world, account, role)), "a manager of no role");
        let is_there = groups.iter().all(|id| tables::GROUP.has(&world.rows, account, id.uuid().as_bytes()));
        assert!(is_there, "a manager of no group");
    }
}

fn is_role(world: &World, account: AccountId, name: &RoleName) -> bool {
    tables::ROLE.has(&world.rows, account, name.as_str().as_bytes())
}

/// Whether the user exists. The root user keeps its rows, because its account may be reopened.
fn is_kept(world: &World, account: AccountId, user: &[u8]) -> bool {
    let found = tables::USER.get(&world.rows, account, user).unwrap();
    found.is_some_and(|row| row.value.is_root || row.value.status != UserStatus::Deleted)
}

fn sessions(world: &World, account: AccountId) {
    let (mut of_principal, mut expiry, mut generations) = (Found::new(), Found::new(), Found::new());
    for (key, session) in all(world, account, &tables::SESSION) {
        assert_eq!(key, session.id.uuid().as_bytes());
        of_principal.insert([session.principal.key(), key.clone()].concat(), ());
        expiry.insert([session.expires_at.0.to_be_bytes().to_vec(), key.clone()].concat(), ());
        let given = match session.refresh {
            Refresh::None | Refresh::Fixed | Refresh::Family(_) => 0..=0_u64,
            Refresh::Rotating { generation } => 1..=generation,
        };
        for generation in given.filter(|_| session.refresh != Refresh::None) {
            generations
                .insert([key.clone(), generation.to_be_bytes().to_vec()].concat(), (session.id, generation));
        }
    }
    assert_eq!(all(world, account, &tables::PRINCIPAL_SESSION), of_principal, "PRINCIPAL_SESSION");
    assert_eq!(all(world, account, &tables::SESSION_EXPIRY), expiry, "SESSION_EXPIRY");
    let hashes = all(world, account, &tables::SESSION_REFRESH);
    assert!(hashes.keys().eq(generations.keys()), "SESSION_REFRESH");
    let mut pointers = Found::new();
    for (path, hash) in hashes {
        let (session, generation) = generations[&path];
        let twin = pointers.insert(hash.as_bytes().to_vec(), RefreshPointer { session, generation });
        assert_eq!(twin, None, "two refresh tokens have one hash");
    }
    assert_eq!(all(world, account, &tables::REFRESH), pointers, "REFRESH");
    for id in all(world, account, &tables::ADDED_FACTOR).keys() {
        assert!(tables::SESSION.has(&world.rows, account, id), "a factor that no session has added");
    }
    for key in all(world, account, &tables::REPLACED_REFRESH).keys() {
        assert!(tables::SESSION.has(&world.rows, account, &key[..16]), "a replaced token of no session");
    }
    for id in all(world, account, &tables::SESSION_PROOF).keys() {
        assert!(tables::SESSION.has(&world.rows, account, id), "a proof of no session");
    }
}

/// A user has at most one unconfirmed app, and has recovery codes only in addition to a confirmed app or a passkey.
fn factors(world: &World, account: AccountId) {
    let users = all(world, account, &tables::USER);
    let is_kept = |id: &[u8]| is_kept(world, account, id);
    let mut owned = Found::<Vec<Factor>>::new();
    for (path, factor) in all(world, account, &tables::FACTOR) {
        let (owner, id) = path.split_at(16);
        assert_eq!(id, factor.id.uuid().as_bytes());
        owned.entry(owner.to_vec()).or_default().push(factor);
    }
    for (owner, factors) in &owned {
        assert!(is_kept(owner), "a factor of somebody who was deleted");
        let active = factors.iter().filter(|factor| factor.is_active_totp()).count();
        let is_codes = |factor: &&Factor| matches!(factor.kind, FactorKind::RecoveryCodes(_));
        let codes = factors.iter().filter(is_codes).count();
        let is_passkey = |factor: &&Factor| matches!(factor.kind, FactorKind::Passkey(_));
        let passkeys = factors.iter().filter(is_passkey).count();
        assert!(active <= MAX_TOTP && factors.len() - active - passkeys - codes <= 1, "{factors:?}");
        assert!(codes <= usize::from(active + passkeys > 0), "{factors:?}");
    }
    assert!(all(world, account, &tables::TRUSTED_EMAIL).keys().all(|id| is_kept(id)));
    assert!(all(world, account, &tables::FAILED_CODES).keys().all(|id| is_kept(id)));
    for path in all(world, account, &tables::REMEMBERED).keys() {
        assert_eq!(users[&path[..16]].status, UserStatus::Active, "a device of somebody who may not act");
    }
}

/// This is not an index, but a similar rule: exactly one key signs in an account.
fn keys(world: &World, account: AccountId) {
    use crate::key::KeyState;
    let keys = all(world, account, &tables::SIGNING_KEY);
    let signing = keys.values().filter(|key| key.state == KeyState::Signing).count();
    let is_account = tables::ACCOUNT.has(&world.rows, account, &[]);
    assert_eq!(signing, usize::from(is_account), "one key signs");
}
