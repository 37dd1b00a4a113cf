//! Tests that a status list says what an online check says, and that no index is given out twice.

use std::collections::BTreeMap;

use proptest::prelude::*;

use super::pools::{account, session};
use super::world::World;
use super::{config, history};
use crate::restore::{Renewal, renew};
use crate::rows::tables;
use crate::session::{find_live, prune};
use crate::status_list::{self, CAPACITY, StatusEntry, StatusList, StatusListCommand, Statuses};
use crate::{Action, Actor, Lifetime, Timestamp, level};

/// The sessions 0 to 3 are older than the setting.
fn enabled() -> World {
    let mut world = World::new();
    world.must(account(0), &Actor::System, Action::StatusList(StatusListCommand::SetEnabled(true)));
    world
}

fn assign(world: &mut World, n: u8) -> StatusEntry {
    let command = StatusListCommand::Assign { session: session(n) };
    world.must(account(0), &Actor::System, Action::StatusList(command));
    status_list::entry_of(&world.rows, account(0), session(n)).unwrap().unwrap()
}

fn is_revoked(world: &World, entry: StatusEntry) -> bool {
    Statuses::of(&world.rows, account(0), entry.list, world.at).unwrap().is_revoked(entry.index)
}

proptest! {
    #![proptest_config(config())]

    #[test]
    fn a_bit_is_set_exactly_if_its_session_is_not_live(steps in history()) {
        let mut world = enabled();
        for n in 0..4 {
            assign(&mut world, n);
        }
        let mut given = BTreeMap::new();
        for step in &steps {
            world.take(step);
            let mut current = BTreeMap::new();
            for (_, row) in tables::SESSION.scan(&world.rows, account(0), &[], None, usize::MAX).unwrap() {
                let Some(entry) = status_list::entry_of(&world.rows, account(0), row.value.id).unwrap() else { continue };
                let owner = (entry, row.value.id, row.value.opened_at);
                assert_eq!(*given.entry(entry.key()).or_insert(owner), owner, "an index was given out twice");
                current.insert(entry.key(), row.value.id);
            }
            assert_eq!(tables::STATUS_INDEX.count(&world.rows, account(0), &[], usize::MAX), current.len());
            for (key, (entry, id, _)) in &given {
                let is_live = current.contains_key(key) && find_live(&world.rows, account(0), *id, world.at).is_ok();
                assert_eq!(is_revoked(&world, *entry), !is_live);
            }
        }
    }
}

#[test]
fn a_full_list_is_followed_by_a_new_one() {
    let mut world = enabled();
    let first = assign(&mut world, 0);
    assert_eq!(assign(&mut world, 0), first);
    let list = status_list::find(&world.rows, account(0), first.list).unwrap().unwrap();
    let almost_full = StatusList { assigned: CAPACITY - 1, ..list };
    tables::STATUS_LIST.put(&mut world.rows, account(0), first.list.uuid().as_bytes(), &almost_full).unwrap();
    let (last, next) = (assign(&mut world, 1), assign(&mut world, 2));
    assert_eq!(last, StatusEntry { index: CAPACITY - 1, ..first });
    assert!(next.list != first.list && next.index == 0);
    let (released, unused) = (StatusEntry { index: 1, ..first }, StatusEntry { index: 1, ..next });
    let bits = [first, last, next, unused, released].map(|entry| is_revoked(&world, entry));
    assert_eq!(bits, [false, false, false, false, true]);
}

#[test]
fn a_list_is_deleted_with_its_last_session() {
    let mut world = enabled();
    let entries = [0, 1].map(|n| assign(&mut world, n));
    for (n, entry) in (0..).zip(entries) {
        assert!(status_list::find(&world.rows, account(0), entry.list).unwrap().is_some());
        let expired = [[0; 8].as_slice(), session(n).uuid().as_bytes()].concat();
        tables::SESSION_EXPIRY.put(&mut world.rows, account(0), &expired, &()).unwrap();
        prune(&mut world.rows, account(0), Timestamp(0).plus(Lifetime::from_secs(7_200)), 1).unwrap();
        assert!(is_revoked(&world, entry));
    }
    let count = |tag| world.rows.rows.keys().filter(|key| key.starts_with(tag)).count();
    let prefixes = [
        tables::STATUS_LIST.key(account(0), &[]),
        tables::STATUS_INDEX.key(account(0), &[]),
        tables::SESSION_STATUS.key(account(0), &[]),
    ];
    assert_eq!(prefixes.each_ref().map(|prefix| count(prefix.as_slice())), [0; 3]);
    assert_ne!(assign(&mut world, 2).list, entries[0].list);
}

#[test]
fn a_new_cluster_continues_no_list() {
    for why in [Renewal::Recovered, Renewal::Restored { keep_api_keys: true }] {
        let mut world = enabled();
        let old = assign(&mut world, 0);
        let revision = world.rows.revision;
        renew(&mut world.rows, world.at, revision, why, "").unwrap();
        world.open(account(0), 0);
        assert_ne!(assign(&mut world, 0).list, old.list);
        assert_eq!(status_list::find(&world.rows, account(0), old.list), Ok(None));
    }
}

/// Nodes of an older release must store the same rows.
#[test]
fn nothing_is_stored_without_the_setting_which_waits_for_the_upgrade() {
    let world = World::new();
    assert_eq!(status_list::entry_of(&world.rows, account(0), session(0)), Ok(None));
    assert_eq!(Action::StatusList(StatusListCommand::SetEnabled(true)).level(), level::STATUS_LISTS);
}
