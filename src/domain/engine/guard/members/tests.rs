//! Writes rows without a command, so that no audit record exists for any of them.

use uuid::Uuid;

use super::*;
use crate::guard::journal::Journal;
use crate::membership::{self, Membership};
use crate::subject::{self, Subject};
use crate::testing::MemoryRows;
use crate::{AccountId, GroupId, RoleName, Rows, Timestamp, UserId, UserName};

const ACCOUNT: AccountId = AccountId::DEFAULT;
const EDGE: Membership = Membership { since: Timestamp(0) };

fn group(number: usize) -> GroupId {
    GroupId::new(Uuid::from_u128(number as u128))
}

/// Nests the group with this number in group 0, or removes it.
fn nest(rows: &mut dyn Rows, number: usize, is_nested: bool) {
    let key = [*group(0).uuid().as_bytes(), *group(number).uuid().as_bytes()].concat();
    tables::GROUP_CHILD.set(rows, ACCOUNT, &key, is_nested.then_some(&EDGE)).unwrap();
}

fn list_actions(rows: &mut MemoryRows, write: impl FnOnce(&mut dyn Rows)) -> Vec<&'static str> {
    let mut journal = Journal::new(rows, ACCOUNT, level::LEVEL);
    write(&mut journal);

    let records = find_unrecorded(&journal.diff(), level::LEVEL, 1).unwrap();
    records.iter().map(|record| record.action).collect()
}

#[test]
fn too_many_losses_get_no_records_but_a_grant_among_them_does() {
    for (lost, recorded) in [(MAX_MEMBER_CHANGES - 1, MAX_MEMBER_CHANGES - 1), (MAX_MEMBER_CHANGES, 0)] {
        let mut rows = MemoryRows::default();
        for number in 0..=lost + 1 {
            rows.put(&tables::GROUP.key(ACCOUNT, group(number).uuid().as_bytes()), b"");
        }
        (1..=lost).for_each(|number| nest(&mut rows, number, true));

        let actions = list_actions(&mut rows, |rows| {
            (1..=lost + 1).for_each(|number| nest(rows, number, number > lost));
        });

        let count = |action| actions.iter().filter(|one| **one == action).count();
        assert_eq!(["group.add-member", "group.remove-member"].map(count), [1, recorded]);
    }
}

#[test]
fn the_roles_of_a_subject_are_left_to_its_own_commands() {
    let name = UserName::parse("ann").unwrap();
    let id = subject::id_of(&name);
    let mut rows = MemoryRows::default();
    let ann = Subject { id, name, created_at: Timestamp(0) };
    tables::SUBJECT.put(&mut rows, ACCOUNT, id.uuid().as_bytes(), &ann).unwrap();

    let key = membership::key(&Principal::Subject(id), &RoleName::parse("reader").unwrap());
    let actions = list_actions(&mut rows, |rows| tables::MEMBERSHIP.put(rows, ACCOUNT, &key, &EDGE).unwrap());

    assert!(actions.is_empty());
}

#[test]
fn a_confirmation_stands_only_for_a_new_factor_and_a_reset_only_for_a_removed_one() {
    let holder = Grantee::Principal(Principal::User(UserId::new(Uuid::from_u128(1))));
    let target = format!("{holder} factor/1");

    for (action, about, expected) in [
        ("factor.confirm", target.clone(), [true, false]),
        ("factor.confirm", format!("{holder} factor/2"), [false, false]),
        ("factor.reset", holder.to_string(), [false, true]),
    ] {
        let written = Written { records: [(action.to_owned(), about)].into(), ..Written::default() };
        let is_covered = |action| written.covers(&RightRecord { action, target: target.clone(), holder });

        assert_eq!(["factor.add", "factor.remove"].map(is_covered), expected, "{action}");
    }
}
