//! Tests the policies of a restored account.

use super::*;
use crate::RestoreId;
use crate::restore::{NewPart, RestoreOptions, RestoredRow, WholeRestore, preview};
use crate::rows::prefix_of;

impl World {
    fn back_up(&self) -> Vec<RestoredRow> {
        let prefix = prefix_of(acme());
        let own = self.rows.rows.iter().filter(|(key, _)| key.starts_with(&prefix));
        own.map(|(key, row)| RestoredRow { key: key[prefix.len()..].to_vec(), value: row.value.clone() })
            .collect()
    }

    fn restore(&mut self, rows: Vec<RestoredRow>) {
        let id = RestoreId::new(Uuid::nil());
        let whole = WholeRestore { id, parts: 1, rows: rows.len() as u64, backup: 1 };

        self.run(Action::BeginRestore { id });
        self.run(Action::RestoreRows(NewPart { id, number: 0, rows }));
        self.run(Action::FinishRestore(whole));
    }
}

#[test]
fn only_another_cluster_gets_the_policies_of_the_backup() {
    let mut world = World::new();
    world.change(SetPolicy(office_only())).unwrap();
    let backup = world.back_up();

    world.change(DeletePolicy(office_only().name)).unwrap();
    world.restore(backup.clone());
    assert!(!has_any(&world.rows, acme()));

    let mut other = World::without_account();
    other.restore(backup);
    assert!(other.admits("payroll", OFFICE) && !other.admits("payroll", HOME));
}

#[test]
fn a_report_is_incomplete_for_a_week_in_another_cluster() {
    let is_complete =
        |world: &World, now| report::of(&world.rows, acme(), &office_only().name, now).unwrap().is_complete();
    let mut world = World::new();
    world.change(SetPolicy(office_only())).unwrap();

    let mut other = World::without_account();
    other.restore(world.back_up());
    let restored_at = crate::compatibility::find_arrival(&other.rows, acme()).unwrap().unwrap();
    assert!(!is_complete(&other, restored_at) && is_complete(&other, restored_at.plus(report::PERIOD)));

    world.restore(world.back_up());
    assert!(is_complete(&world, restored_at));
}

#[test]
fn a_client_comes_back_with_its_policies_and_a_group_without_its_exemption() {
    let mut world = World::new();
    world.join(ANN, 1);
    let backup = world.back_up();
    world.change(SetPolicy(office_only())).unwrap();
    world.run(delete_client("payroll"));
    world.run(Action::Group(GroupCommand::Delete { group: team(1) }));

    world.create_client("payroll");
    world.restore(world.back_up());
    assert!(world.admits("payroll", HOME), "the successor is another client");

    world.restore(backup);
    assert!(!world.admits("payroll", HOME));
}

#[test]
fn a_removed_client_stays_listed_and_a_removed_group_does_not() {
    let mut world = World::new();
    let backup = world.back_up();
    world.create_client("new");
    world.create_group(3);
    let applications = Applications::Listed([app("new")].into());
    world
        .change(SetPolicy(AccessPolicy { applications, except_groups: [team(3)].into(), ..office_only() }))
        .unwrap();

    world.restore(backup);
    let restored = world.stored_policy();
    assert!(restored.except_groups.is_empty() && !world.admits("new", HOME));
    world.change(SetPolicy(AccessPolicy { outside: None, ..restored })).unwrap();
}

#[test]
fn nobody_becomes_exempt_and_the_preview_says_who_is_not() {
    for removal in [
        GroupCommand::RemoveMember { group: team(2), member: person(ANN) },
        GroupCommand::RemoveGroup { group: team(1), member: team(2) },
    ] {
        let mut world = World::new();
        world.run(Action::Group(GroupCommand::AddGroup { group: team(1), member: team(2) }));
        world.join(ANN, 2);
        world.change(SetPolicy(office_only())).unwrap();
        let backup = world.back_up();
        world.restore(backup.clone());
        assert!(world.admits("payroll", HOME));

        world.run(Action::Group(removal));
        world.join(ROOT, 1);
        let report =
            preview(&world.rows, acme(), world.now, backup.clone(), &RestoreOptions::default()).unwrap();
        for start in ["may be locked out", "does not return"] {
            assert_eq!(report.left_out.items.iter().filter(|item| item.detail.starts_with(start)).count(), 1);
        }

        world.restore(backup);
        assert!(!world.admits("payroll", HOME));
        assert_eq!(group::nested::all_members_of(&world.rows, acme(), team(1), None, 9), Ok(Vec::new()));
    }
}

#[test]
fn the_largest_index_fits_into_the_parts_of_a_restore() {
    let ranges: Vec<_> = (0..network::MAX_RANGES).map(|number| format!("2001:db8:{number}::1")).collect();
    // A restore can bring back as many clients as a policy lists.
    let clients = (0..2 * MAX_LISTED).map(|number| app(&format!("app-{number}"))).collect();
    let except_groups = (0..u8::MAX).take(MAX_LISTED).map(team).collect();
    let policy = AccessPolicy { applications: Applications::Listed(clients), except_groups, ..office_only() };
    let policies: Vec<_> = std::iter::repeat_n(policy, MAX_POLICIES).collect();

    let rows = index::build(&policies, &[Network::parse("office", &ranges).unwrap()]).unwrap();
    assert!(rows.iter().all(|row| row.len() < 127 * 1024));
}
