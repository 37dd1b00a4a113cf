//! An update follows what its source has revoked, and keeps what was changed here.

use std::collections::BTreeSet;

use proptest::prelude::*;
use uuid::Uuid;

use super::super::pools::{account, session, user};
use super::super::world::World;
use super::{IMPORTED, record, verified};
use crate::factor::{self, FactorCommand, FactorKind, TotpSecret};
use crate::import::report::Tally;
use crate::import::{
    self, Carried, CarriedEmail, DetailedRecord, Digests, Earlier, Entry, ImportCommand, ImportedUser,
    NoPassword, Removal, Source,
};
use crate::rows::tables;
use crate::user::{self as users, Password};
use crate::{Action, Actor, FactorId, Label, Principal, Rejection, level};

const ALL: Carried =
    Carried { password: NoPassword::Absent, apps: true, identities: true, email: CarriedEmail::Unstated };

/// Password 0 is none.
fn ann(password: u32, apps: &[u8]) -> ImportedUser {
    ImportedUser {
        password: verified().password.filter(|_| password != 0),
        digests: Digests { email: 1, password, ..Digests::default() },
        apps: apps.iter().map(|app| (app_id(*app), TotpSecret::new([*app; 20]))).collect(),
        ..verified()
    }
}

fn app_id(app: u8) -> FactorId {
    FactorId::new(Uuid::from_u128(0x3_0000 + u128::from(app)))
}

fn update(world: &mut World, new: ImportedUser, carried: Carried, is_skipped: bool) -> Tally {
    let id = world.start_update();
    let detailed =
        DetailedRecord { is_skipped, ..record(Entry::UpdatedUser(Box::new(new), None, carried)).into() };
    world.must(
        account(0),
        &Actor::System,
        Action::Import(ImportCommand::step(level::LEVEL, id, 0, vec![detailed])),
    );
    import::find(&world.rows, account(0), id).unwrap().unwrap().tally
}

/// `is_early` for an import by a release that kept no baseline.
fn world_with(new: ImportedUser, is_early: bool) -> World {
    let mut world = World::new();
    world.update_with(new);
    if is_early {
        tables::IMPORTED_APPS.delete(&mut world.rows, account(0), IMPORTED.uuid().as_bytes());
    }
    world
}

fn apps_here(world: &World) -> Vec<u8> {
    let factors = factor::list(&world.rows, account(0), IMPORTED).unwrap();
    factors
        .iter()
        .filter_map(|one| {
            if let FactorKind::Totp(totp) = &one.kind { Some(totp.secret.as_bytes()[0]) } else { None }
        })
        .collect()
}

fn has_password(world: &World) -> bool {
    users::find_password(&world.rows, account(0), IMPORTED).unwrap().is_some()
}

fn list_changes(world: &World) -> Vec<&'static str> {
    let mut kinds = Vec::new();
    import::visit_changes::<Rejection>(&world.rows, account(0), world.at, |change| {
        kinds.push(change.kind);
        Ok(())
    })
    .unwrap();
    kinds
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(64))]

    #[test]
    fn only_the_credentials_of_the_source_work(password in 0..3_u32, app in 0..3_u8, flags in any::<[bool; 3]>()) {
        let [is_early, is_skipped, loses_factor] = flags;
        let apps = if app == 0 { Vec::new() } else { vec![app] };
        let new = ImportedUser { loses_factor, ..ann(password, &apps) };
        let mut world = world_with(ann(1, &[1]), is_early);

        update(&mut world, new.clone(), ALL, is_skipped);

        let epoch = users::find(&world.rows, account(0), IMPORTED).unwrap().unwrap().value.epoch;
        prop_assert_eq!(apps_here(&world), apps);
        prop_assert_eq!(has_password(&world), password == 1 || (password == 2 && !is_skipped));
        prop_assert_eq!(epoch == 0, password == 1 && app == 1);
        prop_assert_eq!(factor::demand::applies_to(&world.rows, account(0), IMPORTED), loses_factor && app == 0);
        prop_assert!(list_changes(&world).is_empty());
        prop_assert_eq!(update(&mut world, new, ALL, is_skipped).updated, 0);

        update(&mut world, ann(3, &[]), Carried::default(), false);
        prop_assert!(has_password(&world));
    }
}

#[test]
fn a_file_without_credentials_revokes_none() {
    let mut world = world_with(ann(1, &[1]), false);
    assert_eq!(update(&mut world, ann(0, &[]), Carried::default(), false).unchanged, 1);
    assert_eq!((has_password(&world), apps_here(&world)), (true, vec![1]));
}

#[test]
fn an_app_that_was_removed_here_stays_removed() {
    for is_early in [false, true] {
        let mut world = world_with(ann(1, &[1]), is_early);
        let root = Actor::SignedIn { principal: Principal::User(user(0)), session: session(0) };
        world.must(
            account(0),
            &root,
            Action::Factor(FactorCommand::Remove { user: IMPORTED, factor: app_id(1) }),
        );

        update(&mut world, ann(1, &[1]), ALL, false);

        assert!(
            apps_here(&world).is_empty() && factor::demand::applies_to(&world.rows, account(0), IMPORTED)
        );
        assert_eq!(list_changes(&world), ["factor_removed"]);
    }
}

#[test]
fn a_migrated_password_ends_only_when_the_source_revokes_it() {
    let mut world = world_with(ann(0, &[]), false);
    let migrated = Password { hash: verified().password.unwrap(), set_at: world.at, previous: Vec::new() };
    tables::PASSWORD.put(&mut world.rows, account(0), IMPORTED.uuid().as_bytes(), &migrated).unwrap();
    tables::AWAITED_PASSWORD.delete(&mut world.rows, account(0), IMPORTED.uuid().as_bytes());

    for password in [NoPassword::Absent, NoPassword::Unreadable, NoPassword::Revoked] {
        update(&mut world, ann(0, &[]), Carried { password, ..ALL }, false);
        assert_eq!(has_password(&world), password != NoPassword::Revoked);
    }
}

#[test]
fn only_its_own_source_prunes_a_user() {
    let mut world = world_with(ann(1, &[]), false);
    for (format, count) in [("csv", 1), ("keycloak", 0)] {
        let source = Source { format: Label::parse(format).unwrap(), name: None };
        let earlier = Earlier { rows: &world.rows, account: account(0), source: &source };
        assert_eq!(earlier.list_missing_users(&BTreeSet::new()).unwrap().len(), count);
    }

    for (id, prunes, updated) in [(user(1), true, 0), (IMPORTED, false, 0), (IMPORTED, true, 1)] {
        let import = world.start_update();
        let entry = Entry::Removal { removal: Removal::User(id), prunes };
        assert_eq!(world.import_step(import, 0, vec![entry]).tally.updated, updated);
    }

    world.update_with(ann(1, &[]));
    assert!(users::find(&world.rows, account(0), IMPORTED).unwrap().unwrap().value.is_active());
}
