//! Tests that a restore in steps gives the same rows as a restore in one command, and that the account is unavailable meanwhile.

use std::collections::BTreeMap;

use proptest::prelude::*;
use proptest::test_runner::{Config, RngSeed};

use super::holders::{self, Holders};
use super::pools::{self, ACCOUNTS, account};
use super::restores::{backup, execute, steps_up_to};
use super::steps::Step;
use super::world::World;
use crate::leader_work::{self, Work};
use crate::restore::{self, MAX_ROWS, NewPart, Renewal, RestoreCommand, RestoredRow, WholeRestore};
use crate::rows::{check_available, split_key_of, tables};
use crate::testing::MemoryRows;
use crate::{
    AccountId, Action, Command, Origin, Read, Rejection, Reply, RestoreId, Timestamp, account as accounts,
    holder, level, mail, reseal, session, user,
};

const CONTINUE: Action = Action::Restore(RestoreCommand::Continue);

/// Stages the rows, and returns what finishes the restore.
pub(super) fn stage(
    rows: &mut MemoryRows,
    at: Timestamp,
    account: AccountId,
    saved: &[RestoredRow],
) -> WholeRestore {
    let id = RestoreId::new(uuid::Uuid::from_u128(rows.revision.into()));
    rows.apply(at, &execute(account, Action::BeginRestore { id })).unwrap();
    let mut parts = 0;
    for chunk in saved.chunks(7) {
        let part = NewPart { id, number: parts, rows: chunk.to_vec() };
        rows.apply(at, &execute(account, Action::Restore(RestoreCommand::Stage(part)))).unwrap();
        parts += 1;
    }
    WholeRestore { id, parts, rows: saved.len() as u64, backup: 7 }
}

pub(super) fn commit(account: AccountId, whole: &WholeRestore, rows_per_step: u32) -> Command {
    execute(account, Action::Restore(RestoreCommand::Commit { whole: whole.clone(), rows_per_step }))
}

/// Does the leader's work.
pub(super) fn drain(rows: &mut MemoryRows, at: Timestamp, account: AccountId) {
    while leader_work::accounts_with(rows, Work::Restore).unwrap().contains(&account) {
        rows.apply(at, &execute(account, CONTINUE)).unwrap();
    }
}

fn values(rows: &MemoryRows) -> BTreeMap<&[u8], &[u8]> {
    rows.rows.iter().map(|(key, row)| (&key[..], &row.value[..])).collect()
}

fn check_unavailable(rows: &mut MemoryRows, at: Timestamp, of: AccountId, whole: &WholeRestore) {
    let restoring = Some(Rejection::Restoring);
    assert_eq!(accounts::find(rows, of).err(), restoring);
    assert_eq!(session::live(rows, of, pools::session(0), at).err(), restoring);
    assert_eq!(user::find_by_login(rows, of, "user-1").err(), restoring);
    for (key, row) in tables::HOLDER_KEY.scan(rows, &[]).unwrap() {
        let found = holder::account_of(rows, &crate::SecretHash::new(key.try_into().unwrap()));
        assert_eq!(found.is_err(), row.value == of);
    }
    let end = Action::EndSession { session: pools::session(0) };
    for action in [end, Action::AbandonRestore { id: whole.id }, Action::BeginRestore { id: whole.id }] {
        assert_eq!(rows.apply(at, &execute(of, action)).err(), restoring);
    }
    for work in [Work::Webhooks, Work::Deletions, Work::Logouts] {
        assert!(!leader_work::accounts_with(rows, work).unwrap().contains(&of));
    }
    assert!(mail::outbox::due(rows, Timestamp(u64::MAX), 1_000).unwrap().iter().all(|due| due.account != of));
    assert!(!restore::is_unknown(rows, of) && restore::check_all_available(rows).is_err());
    // Nodes start, and operators list the accounts.
    assert!(reseal::list(rows, of).is_ok() && accounts::list(rows, None, 9).is_ok());
}

/// A step merges at most `limit` rows. Each may bring three derived rows, such as a user's two logins and deletion.
fn check_step_size(before: &MemoryRows, after: &MemoryRows, of: AccountId, limit: usize) {
    let derived = [
        tables::USER_NAME.tag(),
        tables::USER_EMAIL.tag(),
        tables::DELETION.tag(),
        tables::FORMER_OWNER.tag(),
        tables::KEPT_END_DATE.tag(),
        tables::END_DATE_DUE.tag(),
        tables::PRINCIPAL_END_DATE.tag(),
        tables::DROPPED_TOKENS.tag(),
    ];

    let written = after.rows.iter().filter(|(_, row)| row.revision > before.revision).map(|(key, _)| key);
    let deleted = before.rows.keys().filter(|key| !after.rows.contains_key(*key));
    let changed = written.chain(deleted).filter_map(|key| split_key_of(of, key));
    let tags: Vec<_> = changed.map(|(tag, _)| tag).collect();

    let merged = tags.iter().filter(|tag| !derived.contains(tag)).count();
    assert!(merged <= limit && tags.len() <= 4 * limit, "a step of {limit} changed rows of {tags:x?}");
}

/// Restores `saved` in both ways, with `others` between the steps.
fn compare(mut world: World, of: AccountId, saved: &[RestoredRow], rows_per_step: u32, others: &[Step]) {
    let at = world.at;
    let whole = stage(&mut world.rows, at, of, saved);
    let mut expected = world.rows.clone();
    let origin = Origin { address: Some("192.0.2.1".to_owned()), agent: None };
    let at_once = Command { origin: origin.clone(), ..execute(of, Action::FinishRestore(whole.clone())) };
    if let Err(rejection) = world.rows.apply(at, &Command { origin, ..commit(of, &whole, rows_per_step) }) {
        assert_eq!(expected.apply(at, &at_once), Err(rejection));
        return;
    }
    let (mut others, mut between) = (others.iter(), Vec::new());
    while check_available(&world.rows, of).is_err() {
        if let Some(step) = others.next() {
            check_unavailable(&mut world.rows, at, of, &whole);
            let step = Step { wait_ms: 0, ..step.clone() };
            between.extend((account(step.account) != of).then(|| world.take(&step)));
        }
        let before = world.rows.clone();
        world.rows.apply(at, &execute(of, CONTINUE)).unwrap();
        if check_available(&world.rows, of).is_err() {
            check_step_size(&before, &world.rows, of, rows_per_step as usize);
        }
    }
    // Audit records contain the revision of their command.
    expected.revision = world.rows.revision - 1;
    expected.apply(at, &at_once).unwrap();
    for taken in between {
        expected.revision = taken.revision - 1;
        assert_eq!(expected.apply(at, &taken.command), taken.result);
    }
    drain(&mut world.rows, at, of);
    assert_eq!(values(&world.rows), values(&expected));
}

/// A cluster without the account: its rows, and those of the global tables that lead to it.
pub(super) fn without(mut rows: MemoryRows, of: AccountId) -> MemoryRows {
    let names_it = |bytes: &[u8]| bytes.windows(AccountId::DIGITS).any(|part| part == of.as_bytes());
    rows.rows.retain(|key, row| !(names_it(key) || key.starts_with(b"g") && names_it(&row.value)));
    rows
}

proptest! {
    #![proptest_config(Config { rng_seed: RngSeed::Fixed(36), ..super::config() })]

    #[test]
    fn steps_give_the_same_rows_as_one_command(
        first in steps_up_to(60),
        then in steps_up_to(40),
        others in steps_up_to(20),
        which in prop_oneof![4 => Just(0), 1 => 0..ACCOUNTS],
        rows_per_step in 1..6_u32,
        is_known in prop::bool::weighted(0.75),
    ) {
        let (mut world, of) = (World::new(), account(which));
        for step in &first {
            world.take(step);
        }
        let saved = backup(&world.rows, of);
        for step in &then {
            world.take(step);
        }
        if !is_known {
            world.rows = without(world.rows, of);
        }
        // Most random steps are for the first account.
        let others: Vec<_> = others.into_iter().map(|step| Step { account: (which + 1) % ACCOUNTS, ..step }).collect();
        compare(world, of, &saved, rows_per_step, &others);
    }

    #[test]
    fn also_for_an_account_that_a_key_owns(
        first in holders::history(),
        then in holders::history(),
        which in 0..ACCOUNTS,
        rows_per_step in 1..6_u32,
        is_known in prop::bool::weighted(0.75),
    ) {
        let (mut world, of) = (Holders::new(), account(which));
        for step in &first {
            drop(world.take(step));
        }
        let saved = backup(&world.rows, of);
        for step in &then {
            drop(world.take(step));
        }
        let rows = if is_known { world.rows } else { without(world.rows, of) };
        let mut committed = rows.clone();
        let whole = stage(&mut committed, world.at, of, &saved);
        if committed.apply(world.at, &commit(of, &whole, 1)).is_ok() {
            check_unavailable(&mut committed, world.at, of, &whole);
        }
        compare(World { rows, at: world.at }, of, &saved, rows_per_step, &[]);
    }
}

#[test]
fn operators_keep_their_rights_when_the_default_account_is_restored() {
    let world = World::new();
    let saved = backup(&world.rows, AccountId::DEFAULT);
    assert!(!saved.is_empty());
    compare(world, AccountId::DEFAULT, &saved, 1, &[]);
}

#[test]
fn recovering_the_last_node_finishes_the_restore() {
    let (mut world, of) = (World::new(), account(0));
    let (saved, at) = (backup(&world.rows, of), world.at);
    world.must(of, &crate::Actor::System, Action::DeleteUser { user: pools::user(2) });
    let whole = stage(&mut world.rows, at, of, &saved);
    world.rows.apply(at, &commit(of, &whole, 3)).unwrap();
    world.rows.apply(at, &execute(of, CONTINUE)).unwrap();
    restore::renew(&mut world.rows, at, 999, Renewal::Recovered, "").unwrap();
    assert!(user::find(&world.rows, of, pools::user(2)).unwrap().unwrap().value.is_active());
    assert_eq!(leader_work::accounts_with(&world.rows, Work::Restore), Ok(Vec::new()));
    assert_eq!(world.rows.count(&tables::RESTORE_PART.key(&[]), 1), 0);
}

#[test]
fn a_large_upload_has_no_limit_and_is_discarded_in_steps() {
    let (mut world, of) = (World::new(), account(0));
    let (saved, rows) = (backup(&world.rows, of), &mut world.rows);
    let first = stage(rows, world.at, of, &vec![saved[0].clone(); 7 * 100]);
    let mut large = tables::RESTORE.get(rows, of.as_bytes()).unwrap().unwrap().value;
    large.rows = MAX_ROWS;
    tables::RESTORE.put(rows, of.as_bytes(), &large).unwrap();
    // It does not expire while parts arrive.
    let at = world.at.plus(restore::KEPT_UNFINISHED).plus(restore::KEPT_UNFINISHED);
    let part = NewPart { id: first.id, number: first.parts, rows: saved[..1].to_vec() };
    rows.apply(at, &execute(of, Action::Restore(RestoreCommand::Stage(part)))).unwrap();
    rows.apply(at, &execute(account(1), Action::BeginRestore { id: first.id })).unwrap();
    let whole = WholeRestore { parts: first.parts + 1, rows: MAX_ROWS + 1, ..first };
    let at_once = rows.apply(at, &execute(of, Action::FinishRestore(whole)));
    assert!(matches!(at_once, Err(Rejection::LimitReached { .. })), "{at_once:?}");

    // The next restore begins before the leader has deleted the parts of this one.
    let parts = |rows: &MemoryRows| rows.count(&tables::RESTORE_PART.key(of.as_bytes()), usize::MAX);
    let second = stage(rows, at, of, &saved);
    assert_eq!(parts(rows), 101);
    assert_eq!(rows.apply(at, &execute(of, CONTINUE)), Ok(Reply::Changed(true)));
    assert_eq!(parts(rows), 101 - 32);
    drain(rows, at, of);
    assert_eq!(parts(rows), second.parts as usize);
    rows.apply(at, &execute(of, Action::FinishRestore(second))).unwrap();
    assert_eq!(parts(rows), 0);
}

#[test]
fn a_table_with_a_wide_tag_is_restored_in_steps() {
    let (mut world, of) = (World::new(), account(0));
    let at = world.at;
    for number in 0..5 {
        tables::WIDE_SAMPLE.put(&mut world.rows, of, &[number], &u32::from(number)).unwrap();
    }
    let saved = backup(&world.rows, of);
    tables::WIDE_SAMPLE.delete(&mut world.rows, of, &[1]);
    tables::WIDE_SAMPLE.put(&mut world.rows, of, &[3], &33).unwrap();
    tables::WIDE_SAMPLE.put(&mut world.rows, of, &[9], &9).unwrap();

    let whole = stage(&mut world.rows, at, of, &saved);
    world.rows.apply(at, &commit(of, &whole, 1)).unwrap();
    let mut stored_tables = Vec::new();
    while let Some(progress) = tables::RESTORE_PROGRESS.get(&world.rows, of.as_bytes()).unwrap() {
        stored_tables.push(progress.value.next.table);
        world.rows.apply(at, &execute(of, CONTINUE)).unwrap();
    }

    assert!(stored_tables.contains(&tables::WIDE_SAMPLE.tag()));
    let restored = tables::WIDE_SAMPLE.scan(&world.rows, of, &[], None, usize::MAX).unwrap();
    assert_eq!(restored.iter().map(|(_, row)| row.value).collect::<Vec<_>>(), [0, 1, 2, 3, 4]);
}

#[test]
fn a_wide_row_is_of_no_known_table_before_its_level() {
    let (mut world, of) = (World::new(), account(0));
    tables::WIDE_SAMPLE.put(&mut world.rows, of, &[], &1).unwrap();
    let saved = backup(&world.rows, of);
    tables::LEVEL.put(&mut world.rows, &[], &(level::WIDE_TAGS - 1)).unwrap();

    let id = RestoreId::new(uuid::Uuid::nil());
    world.must(of, &crate::Actor::System, Action::BeginRestore { id });
    let part = NewPart { id, number: 0, rows: saved };
    let staged = world.rows.apply(world.at, &execute(of, Action::Restore(RestoreCommand::Stage(part))));

    assert_eq!(staged, Err(Rejection::invalid("rows", "a row is of no table that this version knows")));
}
