//! What must hold for the rows of SAML and LDAP after any command or restore.

use std::collections::{BTreeMap, BTreeSet};

use uuid::Uuid;

use super::super::indexes::all;
use super::super::world::World;
use crate::directory::{self, ldap as source};
use crate::federation::provider;
use crate::leader_work::{self, Work};
use crate::rows::tables;
use crate::saml::key::{self, MAX_KEYS};
use crate::user::UserStatus;
use crate::{AccountId, UserId, ldap, saml, session};

pub(in crate::tests::properties) fn check(world: &World, account: AccountId) {
    applications(world, account);
    saml_keys(world, account);
    saml_sessions(world, account);
    app_passwords(world, account);
    posix_numbers(world, account);
    sources(world, account);
}

fn applications(world: &World, account: AccountId) {
    let (rows, with_saml) = (&world.rows, all(world, account, &tables::CLIENT_SAML));
    for id in with_saml.keys().chain(all(world, account, &tables::CLIENT_LDAP).keys()) {
        assert!(tables::OPENID_CLIENT.has(rows, account, id), "settings of no client");
        assert!(tables::CLIENT_ACCESS.has(rows, account, id), "an application without an access rule");
    }
    for group in with_saml.values().flat_map(|saml| &saml.attributes).filter_map(|one| one.if_group) {
        assert!(tables::GROUP.has(rows, account, group.uuid().as_bytes()), "an attribute for no group");
    }
}

fn saml_keys(world: &World, account: AccountId) {
    for (path, one) in all(world, account, &tables::SAML_KEY) {
        assert_eq!(path, one.owner.row_key(one.id));
        let keys = key::list(&world.rows, account, &one.owner).unwrap();
        assert!(keys.len() <= MAX_KEYS);
        assert_eq!(keys.iter().filter(|key| key.is_active).count(), 1, "one key of {} signs", one.owner);
    }
}

fn saml_sessions(world: &World, account: AccountId) {
    let is_live = |id| session::find_live(&world.rows, account, id, world.at).is_ok();
    for own in all(world, account, &tables::SAML_SESSION).values() {
        let found = saml::session::find(&world.rows, account, own.index).unwrap();
        let (_, browser) = found.expect("a SAML session of no session");
        assert!(!is_live(own.index.session) || is_live(browser), "a SAML session outlives its browser's");
    }
}

fn app_passwords(world: &World, account: AccountId) {
    for (path, password) in all(world, account, &tables::APP_PASSWORD) {
        let (user, id) = path.split_at(16);
        assert_eq!(id, password.id.uuid().as_bytes());
        let user = tables::USER.get(&world.rows, account, user).unwrap();
        assert!(user.is_some_and(|row| row.value.is_active()), "an app password of no active user");
        let settings = ldap::of(&world.rows, account, &password.client).unwrap();
        assert!(settings.is_some(), "an app password for no LDAP application");
    }
}

fn posix_numbers(world: &World, account: AccountId) {
    let (numbers, mut owners) = (all(world, account, &tables::POSIX_NUMBER), BTreeMap::new());
    let Some(numbering) = all(world, account, &tables::POSIX_NUMBERING).into_values().next() else {
        let is_needed = all(world, account, &tables::CLIENT_LDAP).values().any(|ldap| ldap.has_posix);
        assert!(numbers.is_empty() && !is_needed, "POSIX_NUMBERING");
        return;
    };
    for (id, number) in &numbers {
        assert!((100_000..numbering.next).contains(number), "the counter has not given out {number}");
        let twin = owners.insert(number.to_be_bytes().to_vec(), Uuid::from_slice(id).unwrap());
        assert_eq!(twin, None, "{number} has two owners");
    }
    assert_eq!(all(world, account, &tables::POSIX_OWNER), owners, "POSIX_OWNER");
    assert_eq!(has_work(world, account, Work::PosixNumbers), numbering.sweep.is_some());
    let users =
        all(world, account, &tables::USER).into_iter().filter(|(_, user)| user.status != UserStatus::Deleted);
    let mut ids = users.map(|(id, _)| id).chain(all(world, account, &tables::GROUP).into_keys());
    assert!(numbering.sweep.is_some() || ids.all(|id| numbers.contains_key(&id)), "a number is missing");
}

fn sources(world: &World, account: AccountId) {
    let rows = &world.rows;
    let providers =
        provider::list(rows, account).unwrap().into_iter().filter(|row| row.value.ldap().is_some());
    let uids: BTreeSet<_> = providers.map(|row| row.value.uid.uuid().as_bytes().to_vec()).collect();
    let mut directories = all(world, account, &tables::DIRECTORY);
    directories.retain(|_, directory| directory.ldap_provider().is_some());
    assert!(directories.keys().eq(&uids), "each LDAP provider has one directory");
    assert!(
        all(world, account, &tables::LDAP_SYNC).keys().all(|uid| uids.contains(uid)),
        "a sync of no provider"
    );
    assert_eq!(has_work(world, account, Work::LdapSources), !uids.is_empty());

    let (users, groups) =
        (all(world, account, &tables::MANAGED_USER), all(world, account, &tables::MANAGED_GROUP));
    let indexed = tables::DIRECTORY_INDEX.count(rows, account, &[], usize::MAX);
    assert_eq!(indexed, users.len() + groups.len(), "DIRECTORY_INDEX");
    assert!(groups.keys().all(|id| tables::GROUP.has(rows, account, id)), "a managed group that is gone");
    for (key, row) in users {
        let id = UserId::new(Uuid::from_slice(&key).unwrap());
        let user = crate::user::existing(rows, account, id).expect("a managed user who is gone");
        assert!(!user.is_root, "a directory manages the root user");
        if let (Some(subject), Some(_)) = (row.external_id, source::provider_of(rows, account, id).unwrap()) {
            let linked = directory::users::with_external_id(rows, account, row.directory, subject.as_str());
            assert_eq!(linked, Ok(vec![id]), "an entry has one user");
        }
    }
}

fn has_work(world: &World, account: AccountId, work: Work) -> bool {
    leader_work::accounts_with(&world.rows, work).unwrap().contains(&account)
}
