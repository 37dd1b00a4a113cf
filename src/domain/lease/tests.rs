//! Tests the commands about read leases, and the defaults for waiting.

use super::*;
use crate::audit::{self, Trail};
use crate::restore::{Renewal, renew};
use crate::testing::MemoryRows;
use crate::{Action, Actor, Command, Origin, Timestamp};

const AT: Timestamp = Timestamp(1);
const NODE: NodeNumber = NodeNumber(1);

fn run(rows: &mut MemoryRows, command: LeaseCommand) -> Result<Reply, Rejection> {
    let action = Action::Lease(command);
    let origin = Origin::default();
    rows.apply(
        AT,
        &Command { account: AccountId::CLUSTER, by: Actor::System, origin, expect: Vec::new(), action },
    )
}

/// Turns leases on, with one holder.
pub(crate) fn add_holder(rows: &mut MemoryRows) {
    run(rows, LeaseCommand::SetLength { length_ms: Some(1_000) }).unwrap();
    run(rows, LeaseCommand::Enter { node: NODE }).unwrap();
}

#[test]
fn commands_wait_until_the_last_holder_is_dropped_and_only_lengths_are_audited() {
    let mut rows = MemoryRows::default();
    add_holder(&mut rows);
    assert_eq!(waiting_revision(&rows), 2);

    run(&mut rows, LeaseCommand::SetLength { length_ms: None }).unwrap();
    assert_eq!(waiting_revision(&rows), 3);
    run(&mut rows, LeaseCommand::Drop { node: NODE, left_in: 3 }).unwrap();
    assert_eq!((waiting_revision(&rows), roster(&rows)), (0, Ok(Roster::default())));

    let records = audit::list(&rows, AccountId::CLUSTER, Trail::Acts, 0, 10).unwrap();
    let targets: Vec<_> = records.iter().map(|record| record.target.as_str()).collect();
    assert_eq!(targets, ["1000 ms", "off"]);
}

#[test]
fn a_length_has_bounds_and_needs_its_level() {
    let set = |length_ms| LeaseCommand::SetLength { length_ms: Some(length_ms) };
    for (length_ms, is_valid) in [(99, false), (100, true), (2_000, true), (2_001, false)] {
        assert_eq!(run(&mut MemoryRows::default(), set(length_ms)).is_ok(), is_valid);
    }
    assert_eq!(run(&mut MemoryRows::of_the_first_release(), set(100)), Err(Rejection::UnknownCommand));
}

#[test]
fn a_setting_counts_only_when_it_is_new() {
    let mut rows = MemoryRows::default();
    let start = |node, length_ms| LeaseCommand::Configure { node: NodeNumber(node), length_ms };

    for (what, command, expected) in [
        ("the first start", start(1, Some(1_000)), Some(1_000)),
        ("an operator", LeaseCommand::SetLength { length_ms: None }, None),
        ("a restart", start(1, Some(1_000)), None),
        ("a new node", start(2, Some(1_000)), None),
        ("a changed setting", start(2, Some(500)), Some(500)),
        ("a restart with another value", start(1, Some(1_000)), Some(500)),
        ("a rollback", start(2, Some(1_000)), Some(1_000)),
        ("a new node with a new value", start(3, None), None),
    ] {
        run(&mut rows, command).unwrap();
        assert_eq!(roster(&rows).unwrap().length_ms, expected, "{what}");
    }
}

#[test]
fn a_new_cluster_keeps_the_length_and_no_holder() {
    for why in [Renewal::Restored { keep_api_keys: true }, Renewal::Recovered] {
        let mut rows = MemoryRows::default();
        add_holder(&mut rows);

        renew(&mut rows, AT, 3, why, "").unwrap();
        assert_eq!(roster(&rows), Ok(Roster { length_ms: Some(1_000), holders: BTreeMap::new() }));
        assert_eq!(waiting_revision(&rows), 0);
    }
}

#[test]
fn unknown_keys_and_damaged_rows_wait() {
    let mut rows = MemoryRows::default();
    add_holder(&mut rows);
    let damaged = tables::ATTEMPTS.key(AccountId::DEFAULT, b"user");

    for key in [damaged.as_slice(), b"a000000000001\xff", b"a1", b"g\xff", b"x"] {
        rows.revision += 1;
        let result = waiting::mark(&mut rows, AT, |rows| {
            rows.put(key, &[]);
            Ok(Reply::Done)
        });
        assert_eq!((result, waiting_revision(&rows)), (Ok(Reply::Done), rows.revision), "{key:?}");
    }
}
