use super::*;
use crate::audit::in_files::command;
use crate::audit::{Observation, list};
use crate::node::{MemberRole, NodeCommand, NodeNumber};
use crate::settings::{Retention, Settings};
use crate::testing::MemoryRows;
use crate::{Action, Actor, Command, Lifetime, Origin};

const ACCOUNT: AccountId = AccountId::CLUSTER;
const DAY: Lifetime = Lifetime::from_secs(86_400);

fn see(rows: &mut MemoryRows, at: Timestamp, trail: Trail, count: usize) {
    let seen = Observation::seen(trail);
    let action = Action::Observe(vec![seen; count]);
    let (by, origin) = (Actor::System, Origin::default());
    rows.apply(at, &Command { account: ACCOUNT, by, origin, expect: Vec::new(), action }).unwrap();
}

/// A trail of `count` records, each a millisecond after the one before, in a cluster whose level supports
/// files.
fn trail(trail: Trail, count: u64) -> MemoryRows {
    let mut rows = MemoryRows::default();
    tables::LEVEL.put(&mut rows, &[], &level::HISTORY).unwrap();
    let retention = Retention { acts: DAY, checks: 3 };
    let settings = Settings { retention, ..Settings::default() };
    tables::SETTINGS.put(&mut rows, ACCOUNT, &[], &settings).unwrap();
    (1..=count).for_each(|at| see(&mut rows, Timestamp(at), trail, 1));
    rows
}

fn hash(rows: &MemoryRows, trail: Trail, sequence: u64) -> [u8; 32] {
    get(rows, ACCOUNT, trail, sequence).unwrap().unwrap().hash
}

fn execute(rows: &mut MemoryRows, at: u64, trail_command: TrailCommand) -> Result<Reply, Rejection> {
    let before = rows.rows.clone();
    let reply = rows.apply(Timestamp(at), &command(ACCOUNT, trail_command));
    assert_eq!(rows.rows != before, reply == Ok(Reply::Changed(true)), "{reply:?}");
    reply
}

/// The numbers of the records that are rows.
fn in_rows(rows: &MemoryRows, trail: Trail) -> Vec<u64> {
    list(rows, ACCOUNT, trail, 0, usize::MAX).unwrap().iter().map(|record| record.sequence).collect()
}

#[test]
fn records_leave_the_rows_by_their_hash_and_some_at_once() {
    let acts = Trail::Acts;
    let mut rows = trail(acts, 1);
    for _ in 0..4 {
        see(&mut rows, Timestamp(2), acts, 256);
    }
    see(&mut rows, Timestamp(3), acts, 43);
    let ends = head(&rows, ACCOUNT, acts);
    let [tenth, eleventh, last_at_once, beyond] =
        [10, 11, 1_024, 1_025].map(|number| hash(&rows, acts, number));
    for (upto, hash) in [(10, [7; 32]), (10, eleventh), (1_069, tenth), (1_025, beyond)] {
        let refused = execute(&mut rows, 4, TrailCommand::Release { trail: acts, upto, hash, nodes: 0 });
        assert!(refused.is_err(), "{upto}");
    }
    let first = TrailCommand::Release { trail: acts, upto: 1_024, hash: last_at_once, nodes: 0 };
    assert_eq!(execute(&mut rows, 4, first.clone()), Ok(Reply::Changed(true)));
    assert_eq!(in_rows(&rows, acts), (1_025..=1_068).collect::<Vec<_>>());
    assert_eq!(released(&rows, ACCOUNT, acts), Ok(Released { sequence: 1_024, hash: last_at_once }));
    // The command writes no record and leaves the trail unchanged.
    assert_eq!(head(&rows, ACCOUNT, acts), ends);
    let earlier = TrailCommand::Release { trail: acts, upto: 10, hash: tenth, nodes: 0 };
    for again in [first, earlier] {
        assert_eq!(execute(&mut rows, 5, again), Ok(Reply::Changed(false)));
    }
    let all = TrailCommand::Release { trail: acts, upto: 1_068, hash: hash(&rows, acts, 1_068), nodes: 0 };
    assert_eq!(execute(&mut rows, 5, all), Ok(Reply::Changed(true)));
    see(&mut rows, Timestamp(6), acts, 1);
    assert_eq!(in_rows(&rows, acts), [1_069]);
    let newest = get(&rows, ACCOUNT, acts, 1_069).unwrap().unwrap();
    assert_eq!(newest.previous, released(&rows, ACCOUNT, acts).unwrap().hash);
}

#[test]
fn a_majority_that_was_counted_before_the_nodes_changed_counts_no_more() {
    let acts = Trail::Acts;
    let mut rows = trail(acts, 2);
    let hash = hash(&rows, acts, 1);
    let release = |nodes: u64| TrailCommand::Release { trail: acts, upto: 1, hash, nodes };
    let register = NodeCommand::Register { node: NodeNumber(1), role: MemberRole::Voter };
    let (by, origin, action) = (Actor::System, Origin::default(), Action::Node(register));
    let command = Command { account: AccountId::CLUSTER, by, origin, expect: Vec::new(), action };
    rows.apply(Timestamp(3), &command).unwrap();
    assert!(matches!(execute(&mut rows, 4, release(0)), Err(Rejection::Misplaced(_))));
    let nodes = node::changed_at(&rows).unwrap();
    assert!(nodes > 0);
    assert_eq!(execute(&mut rows, 4, release(nodes)), Ok(Reply::Changed(true)));
}

#[test]
fn only_the_cluster_itself_orders_it_and_from_its_level_on() {
    let mut rows = trail(Trail::Acts, 2);
    let hash = hash(&rows, Trail::Acts, 1);
    let good = command(ACCOUNT, TrailCommand::Release { trail: Trail::Acts, upto: 1, hash, nodes: 0 });
    let stranger = Command { by: Actor::Anonymous, ..good.clone() };
    assert!(matches!(rows.apply(Timestamp(3), &stranger), Err(Rejection::Forbidden(_))));
    let packed = Command { action: Action::Transaction(vec![good.action.clone()]), ..good.clone() };
    assert!(matches!(rows.apply(Timestamp(3), &packed), Err(Rejection::Misplaced(_))));
    tables::LEVEL.put(&mut rows, &[], &(level::HISTORY - 1)).unwrap();
    assert_eq!(rows.apply(Timestamp(3), &good), Err(Rejection::UnknownCommand));
}

/// A trail of five records, of which those up to `upto` are in files.
fn partly_in_files(of: Trail, upto: u64) -> MemoryRows {
    // Only three checks are kept, so the first three must be released before more are added.
    let mut rows = trail(of, 3);
    let release =
        TrailCommand::Release { trail: of, upto: upto.min(3), hash: hash(&rows, of, upto.min(3)), nodes: 0 };
    execute(&mut rows, 4, release).unwrap();
    (4..=5).for_each(|at| see(&mut rows, Timestamp(at), of, 1));
    if upto > 3 {
        let release = TrailCommand::Release { trail: of, upto, hash: hash(&rows, of, upto), nodes: 0 };
        execute(&mut rows, 5, release).unwrap();
    }
    rows
}

#[test]
fn records_in_files_end_as_the_account_says() {
    // In the trail of changes, record n has the time of n milliseconds.
    for (trail, upto, first, now, is_over) in [
        (Trail::Acts, 3, 3, DAY.0 + 2, false),
        (Trail::Acts, 3, 3, DAY.0 + 3, true),
        (Trail::Acts, 3, 4, DAY.0 + 9, true),
        // The fourth record is a row, and the last one always stays.
        (Trail::Acts, 3, 5, DAY.0 + 9, false),
        (Trail::Acts, 5, 5, DAY.0 + 9, true),
        (Trail::Acts, 5, 6, DAY.0 + 9, false),
        // Three checks are kept.
        (Trail::Checks, 3, 3, 6, true),
        (Trail::Checks, 3, 4, 6, false),
    ] {
        let mut rows = partly_in_files(trail, upto);
        let anchor = released(&rows, ACCOUNT, trail).unwrap().hash;
        let forget = TrailCommand::Forget { trail, first, anchor, newest_at: Timestamp(first - 1) };
        let reply = execute(&mut rows, now, forget.clone());
        assert_eq!(reply.is_ok(), is_over, "{trail:?} {upto} {first} {now}: {reply:?}");
        let ends = head(&rows, ACCOUNT, trail).unwrap();
        assert_eq!((ends.first, ends.sequence), (if is_over { first } else { 1 }, 5));
        if is_over {
            assert_eq!(ends.anchor, anchor);
            assert_eq!(execute(&mut rows, now, forget), Ok(Reply::Changed(false)));
        }
    }
    // The rows contain the hash of the last record in the files.
    let mut rows = partly_in_files(Trail::Acts, 3);
    let anchor = [7; 32];
    let wrong = TrailCommand::Forget { trail: Trail::Acts, first: 4, anchor, newest_at: Timestamp(3) };
    assert!(execute(&mut rows, DAY.0 + 9, wrong).is_err());
}

#[test]
fn rows_end_when_all_records_in_files_have() {
    let acts = Trail::Acts;
    let mut rows = partly_in_files(acts, 3);
    let later = DAY.0 * 2;
    see(&mut rows, Timestamp(later), acts, 1);
    assert_eq!((head(&rows, ACCOUNT, acts).unwrap().first, in_rows(&rows, acts)), (1, vec![4, 5, 6]));
    let anchor = released(&rows, ACCOUNT, acts).unwrap().hash;
    let forget = TrailCommand::Forget { trail: acts, first: 4, anchor, newest_at: Timestamp(3) };
    execute(&mut rows, later, forget).unwrap();
    see(&mut rows, Timestamp(later), acts, 1);
    assert_eq!((head(&rows, ACCOUNT, acts).unwrap().first, in_rows(&rows, acts)), (6, vec![6, 7]));
}
