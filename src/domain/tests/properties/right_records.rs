//! Tests that each new role, membership, binding and MFA factor has an audit record, whichever command has written it.

use std::collections::BTreeSet;

use proptest::prelude::*;

use super::pools::{account, factor, group, role, user};
use super::restores::{backup, restore, steps_up_to};
use super::stepped_restores::{commit, drain, stage};
use super::world::World;
use super::{config, history};
use crate::audit::{self, Trail};
use crate::binding::{BindingKey, Grantee, Target};
use crate::group::{GroupCommand, NewGroup};
use crate::restore::changed_rights::MAX_OF_KIND;
use crate::role::NewRole;
use crate::rows::{is_row, tables};
use crate::testing::MemoryRows;
use crate::{AccountId, Action, Actor, Label, Permission, Principal, RoleName, level, membership};

/// The action and the target of each record that `after` has in addition.
fn list_new(before: &MemoryRows, after: &MemoryRows, of: AccountId) -> Vec<String> {
    let known = audit::head(before, of, Trail::Acts).unwrap().sequence;
    let records = audit::list(after, of, Trail::Acts, known, usize::MAX).unwrap();
    records.iter().map(|record| format!("{} {}", record.action, record.target)).collect()
}

/// The records that would give the users and service accounts their roles, groups and bindings.
fn list_grants(rows: &MemoryRows, of: AccountId) -> BTreeSet<String> {
    let mut grants = BTreeSet::new();
    for (key, _) in tables::MEMBERSHIP.scan(rows, of, &[], None, usize::MAX).unwrap() {
        let (member, name) = membership::parse_key(&key).unwrap();
        if !matches!(member, Principal::Subject(_)) && member.exists(rows, of).unwrap() {
            grants.insert(format!("role.assign role/{name} to {member}"));
        }
    }
    for (key, _) in tables::GROUP_MEMBER.scan(rows, of, &[], None, usize::MAX).unwrap() {
        let (id, member) = crate::group::parse_member_key(&key).unwrap();
        if member.exists(rows, of).unwrap() {
            grants.insert(format!("group.add-member group/{id} {member}"));
        }
    }
    for (key, _) in tables::BINDING.scan(rows, of, &[], None, usize::MAX).unwrap() {
        grants.insert(format!("binding.create {}", BindingKey::from_bytes(&key).unwrap().audit_target()));
    }
    grants
}

fn assert_grants_recorded(before: &MemoryRows, after: &MemoryRows, of: AccountId) {
    let records = list_new(before, after, of);
    for grant in list_grants(after, of).difference(&list_grants(before, of)) {
        assert!(records.contains(grant), "{grant} is not among {records:#?}");
    }
}

proptest! {
    #![proptest_config(config())]

    #[test]
    fn every_grant_of_a_command_has_a_record(steps in history()) {
        let mut world = World::new();
        for step in &steps {
            let taken = world.take(step);
            assert_grants_recorded(&taken.before, &world.rows, taken.command.account);
        }
    }

    #[test]
    fn every_grant_of_a_restore_has_a_record(first in steps_up_to(60), then in steps_up_to(40)) {
        let mut world = World::new();
        for step in &first {
            world.take(step);
        }
        let saved = backup(&world.rows, account(0));
        for step in &then {
            world.take(step);
        }

        let before = world.rows.clone();
        if restore(&mut world.rows, world.at, account(0), &saved).is_ok() {
            assert_grants_recorded(&before, &world.rows, account(0));
        }
    }
}

fn run(world: &mut World, actions: impl IntoIterator<Item = Action>) {
    for action in actions {
        world.must(account(0), &Actor::System, action);
    }
}

#[test]
fn a_restore_records_what_it_gives_and_removes() {
    let mut world = World::new();
    let admin = Principal::User(user(1));
    let reader = Principal::User(user(3));
    let new = NewGroup { id: group(9), name: Label::parse("Restored").unwrap(), description: None };
    let binding = BindingKey { grantee: Grantee::Group(group(9)), on: Target::all(), role: role(2) };
    run(&mut world, [Action::Group(GroupCommand::Create(new)), binding.clone().create(None).unwrap()]);
    let saved = backup(&world.rows, account(0));
    run(
        &mut world,
        [
            Action::UnassignRole { principal: admin, role: role(0) },
            Action::AssignRole { principal: admin, role: role(1) },
            binding.clone().delete(),
            Action::DeleteUser { user: user(3) },
        ],
    );

    let mut at_once = world.rows.clone();
    restore(&mut at_once, world.at, account(0), &saved).unwrap();
    let mut in_steps = world.rows.clone();
    let whole = stage(&mut in_steps, world.at, account(0), &saved);
    in_steps.apply(world.at, &commit(account(0), &whole, 1)).unwrap();
    drain(&mut in_steps, world.at, account(0));

    let records = list_new(&world.rows, &at_once, account(0));
    assert_eq!(records, list_new(&world.rows, &in_steps, account(0)));
    for expected in [
        format!("role.assign role/{} to {admin}", role(0)),
        format!("role.unassign role/{} from {admin}", role(1)),
        format!("role.assign role/{} to {reader}", role(2)),
        format!("binding.create {}", binding.audit_target()),
        format!("factor.add {reader} factor/{}", factor(0)),
    ] {
        assert!(records.contains(&expected), "{expected} is not among {records:#?}");
    }
}

#[test]
fn a_restore_records_a_limited_number_of_each_kind() {
    let mut world = World::new();
    let principal = Principal::User(user(3));
    let roles: Vec<_> = (0..=MAX_OF_KIND).map(|n| RoleName::parse(&format!("many-{n}")).unwrap()).collect();
    for name in roles.clone() {
        let permissions = [Permission::parse("doc:read").unwrap()].into();
        run(&mut world, [Action::CreateRole(NewRole { name, description: None, permissions })]);
    }
    run(&mut world, [Action::SetRoles { principal, roles }]);
    let saved = backup(&world.rows, account(0));
    run(&mut world, [Action::SetRoles { principal, roles: vec![role(2)] }]);

    let before = world.rows.clone();
    restore(&mut world.rows, world.at, account(0), &saved).unwrap();

    let records = list_new(&before, &world.rows, account(0));
    let count = |action: &str| records.iter().filter(|record| record.starts_with(action)).count();
    assert_eq!([count("role.assign "), count("role.unassign ")], [MAX_OF_KIND, 1]);
}

#[test]
fn replaced_roles_and_restores_have_these_records_only_from_their_level_on() {
    for (level, expected) in [(level::RIGHT_RECORDS - 1, 0), (level::RIGHT_RECORDS, 4)] {
        let mut world = World::new();
        tables::LEVEL.put(&mut world.rows, &[], &level).unwrap();
        let mut saved = backup(&world.rows, account(0));
        saved.retain(|row| is_row(&row.key, &row.value, level));

        let before = world.rows.clone();
        run(&mut world, [Action::SetRoles { principal: Principal::User(user(2)), roles: vec![role(2)] }]);
        restore(&mut world.rows, world.at, account(0), &saved).unwrap();

        let mut records = list_new(&before, &world.rows, account(0));
        records.retain(|record| record.starts_with("role.assign ") || record.starts_with("role.unassign "));
        assert_eq!(records.len(), expected, "level {level}: {records:#?}");
    }
}

#[test]
fn every_removed_factor_of_a_command_has_a_record() {
    let is_mfa = |rows: &MemoryRows, key: &[u8]| {
        tables::FACTOR.get(rows, account(0), key).unwrap().is_some_and(|row| row.value.is_mfa_method())
    };

    proptest!(config(), |(steps in history())| {
        let mut world = World::new();
        for step in &steps {
            let taken = world.take(step);
            let records = list_new(&taken.before, &world.rows, account(0));
            for (key, row) in tables::FACTOR.scan(&taken.before, account(0), &[], None, usize::MAX).unwrap() {
                let owner = Principal::User(crate::UserId::new(uuid::Uuid::from_slice(&key[..16]).unwrap()));
                let is_removed = is_mfa(&taken.before, &key) && !is_mfa(&world.rows, &key);
                let has_record = records.contains(&format!("factor.remove {owner} factor/{}", row.value.id))
                    || records.contains(&format!("factor.reset {owner}"));
                let exists = owner.exists(&world.rows, account(0)).unwrap();
                prop_assert!(has_record || !is_removed || !exists, "{:?}", taken.command);
            }
        }
    });
}
