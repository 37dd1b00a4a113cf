//! Tests the commands about read leases, and the defaults for waiting.

use uuid::Uuid;

use super::*;
use crate::audit::{self, Trail};
use crate::factor::{Factor, FactorKind, FailedAttempts, RememberedDevice, Totp, TotpSecret};
use crate::lockout::{Attempts, Count};
use crate::openid::requested_claims::{RequestedClaims, SessionClaims};
use crate::restore::{Renewal, renew};
use crate::rows::encode;
use crate::testing::MemoryRows;
use crate::{Action, Actor, Command, DeviceId, FactorId, Label, Origin, SecretHash, Timestamp};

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

/// Whether a command waits that only writes or deletes this row.
pub(crate) fn write_waits(rows: &MemoryRows, at: Timestamp, key: &[u8], value: Option<&[u8]>) -> bool {
    let mut rows = rows.clone();
    rows.revision += 1;

    let result = waiting::mark(&mut rows, at, |rows| {
        match value {
            Some(value) => rows.put(key, value),
            None => rows.delete(key),
        }
        Ok(Reply::Done)
    });
    assert_eq!(result, Ok(Reply::Done));
    waiting_revision(&rows) == rows.revision
}

fn change_waits<V: Serialize>(key: &[u8], before: &V, after: Option<&V>) -> bool {
    let mut rows = MemoryRows::default();
    add_holder(&mut rows);
    rows.put(key, &encode(before).unwrap());

    let value = after.map(|row| encode(row).unwrap());
    write_waits(&rows, AT, key, value.as_deref())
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

#[test]
fn deleting_a_missing_row_does_not_wait() {
    let mut rows = MemoryRows::default();
    add_holder(&mut rows);
    assert!(!write_waits(&rows, AT, b"x", None));
}

#[test]
fn a_command_counts_the_same_rows_under_a_lease() {
    let mut rows = MemoryRows::default();
    add_holder(&mut rows);
    rows.put(b"x1", &[]);
    rows.put(b"x2", &[]);

    let result = waiting::mark(&mut rows, AT, |rows| {
        assert_eq!(Read::count(&*rows, b"x", 9), 2);
        Ok(Reply::Done)
    });
    assert_eq!(result, Ok(Reply::Done));
}

#[test]
fn only_the_early_end_of_a_lockout_or_of_requested_claims_waits() {
    let (account, id) = (AccountId::DEFAULT, [1_u8; 16]);
    for (end, is_early) in [(AT, false), (Timestamp(AT.0 + 1), true)] {
        let strangers = Count { locked_until: Some(end), ..Count::default() };
        let passwords = Attempts { strangers, ..Attempts::default() };
        let codes = FailedAttempts { locked_until: Some(end), ..FailedAttempts::default() };
        let claims = SessionClaims { claims: RequestedClaims::default(), expires_at: end };

        assert_eq!(change_waits(&tables::ATTEMPTS.key(account, &id), &passwords, None), is_early);
        assert_eq!(change_waits(&tables::FAILED_CODES.key(account, &id), &codes, None), is_early);
        assert_eq!(change_waits(&tables::SESSION_CLAIMS.key(account, &id), &claims, None), is_early);
    }
}

#[test]
fn the_removal_of_a_factor_waits_and_its_use_does_not() {
    let key = tables::FACTOR.key(AccountId::DEFAULT, b"app");
    let app = Factor {
        id: FactorId::new(Uuid::nil()),
        label: Label::parse("Phone").unwrap(),
        created_at: AT,
        used_at: None,
        kind: FactorKind::Totp(Totp { secret: TotpSecret::new([7; 20]), last_step: 0, confirm_until: None }),
    };
    let used = Factor { used_at: Some(AT), ..app.clone() };

    assert!(change_waits(&key, &app, None));
    assert!(!change_waits(&key, &app, Some(&used)));
}

#[test]
fn the_removal_of_a_remembered_device_waits_and_its_use_does_not() {
    let key = tables::REMEMBERED.key(AccountId::DEFAULT, b"desk");
    let device = RememberedDevice {
        id: DeviceId::new(Uuid::nil()),
        label: Label::parse("Firefox").unwrap(),
        secret: SecretHash::new([7; 32]),
        created_at: AT,
        used_at: None,
        expires_at: Timestamp(9),
    };
    let used = RememberedDevice { used_at: Some(AT), ..device.clone() };

    assert!(change_waits(&key, &device, None));
    assert!(!change_waits(&key, &device, Some(&used)));
}
