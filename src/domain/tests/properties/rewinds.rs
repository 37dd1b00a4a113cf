//! Tests that going back to an earlier point revives no credential, and that a restore keeps API keys only in a new account.

use std::collections::BTreeMap;

use proptest::prelude::*;

use super::pools::{ACCOUNTS, account, service, session, user};
use super::restores::{accepted, backup, check_restored, execute, restore, steps_up_to};
use super::stepped_restores::{commit, drain, stage, without};
use super::steps::Step;
use super::world::World;
use super::{config, directories, indexes, trail};
use crate::openid::OpenIdCommand;
use crate::openid::client::{ClientId, ClientKeys, ClientSetting, ClientType, NewClient};
use crate::restore::{
    NewPart, Renewal, RestoreCommand, RestoreOptions, RestoredRow, Rewind, Rewound, WholeRestore, preview,
    renew, rewind,
};
use crate::rows::{RestoreRule, Ungated, check_available, is_row, tables};
use crate::service::NewServiceAccount;
use crate::testing::MemoryRows;
use crate::{AccountId, Action, Actor, Label, Principal, RestoreId, UserName, level, operator};

fn play(world: &mut World, steps: &[Step]) -> MemoryRows {
    for step in steps {
        world.take(step);
    }
    world.rows.clone()
}

fn go_back(
    world: &mut World,
    earlier: &MemoryRows,
    account: Option<AccountId>,
    keeps_disabled: bool,
) -> BTreeMap<AccountId, Rewound> {
    let options = RestoreOptions { keeps_disabled, ..RestoreOptions::default() };
    let to = Rewind { earlier, earlier_revision: earlier.revision, account, options };

    world.rows.revision += 1;
    let revision = world.rows.revision;
    rewind(&mut world.rows, world.at, revision, &to).unwrap()
}

/// The keys of the rows that a restore takes from its backup.
fn list_data(rows: &MemoryRows, of: AccountId) -> Vec<Vec<u8>> {
    let is_data = |row: &RestoredRow| {
        tables::OF_ACCOUNTS
            .iter()
            .any(|table| table.tag.strip_from(&row.key).is_some() && table.restore == RestoreRule::FromBackup)
    };
    backup(rows, of).into_iter().filter(is_data).map(|row| row.key).collect()
}

fn list_api_keys(rows: &MemoryRows, of: AccountId) -> Vec<RestoredRow> {
    let tags = [
        tables::API_KEY.tag(),
        tables::API_KEY_HASH.tag(),
        tables::CLIENT_SECRET.tag(),
        tables::APP_PASSWORD.tag(),
    ];
    backup(rows, of)
        .into_iter()
        .filter(|row| tags.iter().any(|tag| tag.strip_from(&row.key).is_some()))
        .collect()
}

fn restore_with_api_keys(
    world: &mut World,
    of: AccountId,
    saved: &[RestoredRow],
    rows_per_step: Option<u32>,
) -> bool {
    let whole = stage(&mut world.rows, world.at, of, saved);
    let options = RestoreOptions { keeps_api_keys: true, ..RestoreOptions::default() };
    let action = Action::Restore(RestoreCommand::complete(whole, options, rows_per_step));

    let is_done = world.rows.apply(world.at, &execute(of, action)).is_ok();
    drain(&mut world.rows, world.at, of);
    is_done
}

/// Closes the first account, with the keys of a service account, a SCIM client and an application. Returns the rows before that.
fn close_with_keys(world: &mut World) -> MemoryRows {
    let of = account(0);
    let root = Actor::SignedIn { principal: Principal::User(user(0)), session: session(0) };
    world.must(of, &root, directories::create(directories::FIRST));

    let name = UserName::parse("robot").unwrap();
    let new =
        NewServiceAccount { id: service(0), name, roles: Vec::new(), key: directories::key(0), client: None };
    world.must(of, &Actor::System, Action::CreateServiceAccount(new));

    let id = ClientId::parse("keyed").unwrap();
    let settings = vec![
        ClientSetting::Name(Label::parse("Keyed").unwrap()),
        ClientSetting::Keys(ClientKeys::Inline("{}".to_owned())),
    ];
    let new = NewClient { id, client_type: ClientType::Confidential, settings, secret: None };
    world.must(of, &Actor::System, Action::OpenId(OpenIdCommand::CreateClient(new)));

    let earlier = world.rows.clone();
    world.must(of, &Actor::System, Action::DeleteUser { user: user(0) });
    earlier
}

proptest! {
    #![proptest_config(config())]

    #[test]
    fn a_cluster_goes_back_and_nothing_closed_opens(
        first in steps_up_to(60),
        then in steps_up_to(60),
        keeps_disabled in any::<bool>(),
    ) {
        let mut world = World::new();
        let earlier = play(&mut world, &first);
        let newest = play(&mut world, &then);

        let outcomes = go_back(&mut world, &earlier, None, keeps_disabled);
        for of in (0..ACCOUNTS).map(account) {
            match outcomes.get(&of) {
                Some(Rewound::Restored(_)) => {}
                Some(Rewound::Reopened(_)) => prop_assert!(list_api_keys(&world.rows, of).is_empty()),
                Some(Rewound::KeptClosed | Rewound::Newer | Rewound::Rejected(_)) | None => {
                    prop_assert_eq!(backup(&world.rows, of), backup(&newest, of));
                }
            }
            let good_before = accepted(&newest, of, world.at);
            prop_assert!(accepted(&world.rows, of, world.at).iter().all(|good| good_before.contains(good)));
            prop_assert!(trail::is_whole(&world.rows, of));
        }
        let operators = operator::list(&newest).unwrap();
        prop_assert!(operator::list(&world.rows).unwrap().iter().all(|one| operators.contains(one)));

        let revision = world.rows.revision;
        renew(&mut world.rows, world.at, revision, Renewal::Restored { keep_api_keys: true }, "").unwrap();
        indexes::check(&world);
    }

    #[test]
    fn one_account_goes_back_as_in_a_running_cluster(
        first in steps_up_to(40),
        then in steps_up_to(40),
        which in 0..ACCOUNTS,
    ) {
        let of = account(which);
        let mut world = World::new();
        let earlier = play(&mut world, &first);
        let newest = play(&mut world, &then);

        let mut running = newest.clone();
        if restore(&mut running, world.at, of, &backup(&earlier, of)).is_ok() {
            go_back(&mut world, &earlier, Some(of), false);
            check_restored(&newest, &world.rows, of, world.at);
            prop_assert_eq!(list_data(&world.rows, of), list_data(&running, of));
            prop_assert_eq!(list_api_keys(&world.rows, of), list_api_keys(&running, of));
        }
    }

    #[test]
    fn only_a_new_account_gets_the_api_keys_of_its_backup(
        first in steps_up_to(40),
        then in steps_up_to(40),
        rows_per_step in prop::option::of(5..50_u32),
    ) {
        let of = account(0);
        let mut world = World::new();
        let earlier = play(&mut world, &first);
        let newest = play(&mut world, &then);
        let saved = backup(&earlier, of);

        if restore_with_api_keys(&mut world, of, &saved, rows_per_step) {
            check_restored(&newest, &world.rows, of, world.at);
        }

        world.rows = without(earlier.clone(), of);
        prop_assert!(restore_with_api_keys(&mut world, of, &saved, rows_per_step));
        prop_assert_eq!(list_api_keys(&world.rows, of), list_api_keys(&earlier, of));
    }
}

#[test]
fn a_newer_account_stays_and_unchanged_ones_are_not_reported() {
    let mut world = World::new();
    let newest = world.rows.clone();
    let earlier = without(newest.clone(), account(0));

    let outcomes = go_back(&mut world, &earlier, None, false);

    assert_eq!(outcomes, BTreeMap::from([(account(0), Rewound::Newer)]));
    assert_eq!(world.rows.rows, newest.rows);
}

#[test]
fn a_closed_account_reopens_unless_the_disabled_are_kept() {
    let of = account(0);
    for level in [level::GUARDS, level::LEVEL] {
        let mut world = World::new();
        tables::LEVEL.put(&mut world.rows, &[], &level).unwrap();
        let earlier = close_with_keys(&mut world);

        assert_eq!(go_back(&mut world, &earlier, None, true)[&of], Rewound::KeptClosed);
        assert!(matches!(go_back(&mut world, &earlier, None, false)[&of], Rewound::Reopened(_)));
        assert!(crate::account::open_account(&world.rows, of).is_ok());
        assert!(list_api_keys(&world.rows, of).is_empty());
    }
}

#[test]
fn a_running_cluster_reopens_an_account_without_its_keys() {
    let of = account(0);
    for rows_per_step in [None, Some(3)] {
        let mut world = World::new();
        let saved = backup(&close_with_keys(&mut world), of);

        let report = preview(&world.rows, of, world.at, saved.clone(), &RestoreOptions::default()).unwrap();
        assert!(report.enabled.items[0].detail.contains("no API keys"), "{report:?}");
        assert!(restore_with_api_keys(&mut world, of, &saved, rows_per_step));

        assert!(crate::account::open_account(&world.rows, of).is_ok());
        assert!(list_api_keys(&world.rows, of).is_empty());
        let client = tables::OPENID_CLIENT.get(&world.rows, of, b"keyed").unwrap().unwrap();
        assert_eq!(client.value.keys, ClientKeys::None);
        indexes::check(&world);
    }
}

#[test]
fn a_running_cluster_keeps_an_account_closed_with_the_disabled() {
    let of = account(0);
    for rows_per_step in [None, Some(3)] {
        let mut world = World::new();
        let saved = backup(&close_with_keys(&mut world), of);
        let whole = stage(&mut world.rows, world.at, of, &saved);
        let options = RestoreOptions { keeps_disabled: true, ..RestoreOptions::default() };

        let rejection = preview(&world.rows, of, world.at, saved, &options).unwrap_err();
        assert!(rejection.to_string().contains("stays closed"), "{rejection}");

        let action = Action::Restore(RestoreCommand::complete(whole, options, rows_per_step));
        assert_eq!(world.rows.apply(world.at, &execute(of, action)).err(), Some(rejection));
        assert!(!crate::account::find(&world.rows, of).unwrap().unwrap().value.is_open());
    }
}

#[test]
fn below_level_8_a_reopened_account_has_its_keys_and_the_report_says_so() {
    let of = account(0);
    let mut world = World::new();
    tables::LEVEL.put(&mut world.rows, &[], &level::GUARDS).unwrap();
    let earlier = close_with_keys(&mut world);
    let mut saved = backup(&earlier, of);
    saved.retain(|row| is_row(&row.key, &row.value, level::GUARDS));

    let report = preview(&world.rows, of, world.at, saved.clone(), &RestoreOptions::default()).unwrap();
    restore(&mut world.rows, world.at, of, &saved).unwrap();

    assert!(report.enabled.items[0].detail.contains("work again"), "{report:?}");
    assert_eq!(list_api_keys(&world.rows, of), list_api_keys(&earlier, of));
}

#[test]
fn a_restore_that_replaces_a_reopening_drops_the_keys_too() {
    let of = account(0);
    let mut world = World::new();
    let earlier = close_with_keys(&mut world);
    let whole = stage(&mut world.rows, world.at, of, &backup(&earlier, of));
    world.rows.apply(world.at, &commit(of, &whole, 1)).unwrap();
    while !crate::account::find(&Ungated(&world.rows), of).unwrap().unwrap().value.is_open() {
        world.must(of, &Actor::System, Action::Restore(RestoreCommand::Continue));
    }
    world.must(of, &Actor::System, Action::Restore(RestoreCommand::Replace { id: whole.id }));
    assert!(!list_api_keys(&world.rows, of).is_empty());

    let part = NewPart { id: whole.id, number: 0, rows: backup(&earlier, of) };
    world.must(of, &Actor::System, Action::Restore(RestoreCommand::Stage(part)));
    world.rows.apply(world.at, &commit(of, &WholeRestore { parts: 1, ..whole }, 50)).unwrap();
    drain(&mut world.rows, world.at, of);

    assert!(list_api_keys(&world.rows, of).is_empty());
}

#[test]
fn a_restore_in_steps_is_finished_or_replaced() {
    let of = account(0);
    for is_halted in [false, true] {
        let mut world = World::new();
        let data = list_data(&world.rows, of);
        let saved = backup(&world.rows, of);
        let whole = stage(&mut world.rows, world.at, of, &saved);
        world.rows.apply(world.at, &commit(of, &whole, 3)).unwrap();
        let earlier = world.rows.clone();

        let id = RestoreId::new(uuid::Uuid::from_u128(2));
        let next = if is_halted { RestoreCommand::Replace { id } } else { RestoreCommand::Continue };
        world.rows.apply(world.at, &execute(of, Action::Restore(next))).unwrap();
        go_back(&mut world, &earlier, None, false);

        assert_eq!(check_available(&world.rows, of), Ok(()));
        assert_eq!(list_data(&world.rows, of), data);
    }
}
