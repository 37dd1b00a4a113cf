//! An import meets the same guards as every other writer of users.

use super::super::pools::{account, group, role, user};
use super::super::world::World;
use super::{IMPORTED, registered};
use crate::audit::{self, Trail};
use crate::binding::{BindingKey, Grantee, Target};
use crate::group::{GroupCommand, NewGroup};
use crate::import::{Entry, ImportedUser, Mode};
use crate::role::NewRole;
use crate::{AccountId, Action, Actor, Label, Permission, Principal, user as users};

fn create_group(name: &str) -> Action {
    let name = Label::parse(name).unwrap();
    Action::Group(GroupCommand::Create(NewGroup { id: group(0), name, description: None }))
}

#[test]
fn an_update_does_not_disable_the_last_administrator() {
    let mut world = World::new();
    let default = AccountId::DEFAULT;
    let all =
        NewRole { name: role(0), description: None, permissions: [Permission::parse("*").unwrap()].into() };
    let binding = BindingKey { grantee: Grantee::Group(group(0)), on: Target::all(), role: role(0) };
    let join = Action::Group(GroupCommand::AddMember { group: group(0), member: Principal::User(user(2)) });
    for action in [Action::CreateRole(all), create_group("Admins"), binding.create(None).unwrap(), join] {
        world.must(default, &Actor::System, action);
    }
    world.open(default, 2);

    let import = world.start_import_by((default, 2), 1, Mode { updates: true, ..Mode::default() });
    world.import_step_in(default, import, 0, vec![Entry::User(Box::new(registered(1)))]);
    world.must(
        default,
        &Actor::System,
        Action::AssignRole { principal: Principal::User(IMPORTED), role: role(0) },
    );

    let disabled = ImportedUser { is_disabled: true, ..registered(1) };
    let tally = world.import_step_in(default, import, 1, vec![Entry::User(Box::new(disabled))]).tally;

    assert_eq!((tally.created, tally.updated), (1, 0), "{tally:?}");
    assert!(tally.codes.keys().eq(["active_here", "not_updated"]), "{tally:?}");
    assert!(users::find(&world.rows, default, IMPORTED).unwrap().unwrap().value.is_active());
}

#[test]
fn the_audit_record_of_a_new_user_names_its_roles_and_groups() {
    let mut world = World::new();
    world.must(account(0), &Actor::System, create_group("Finance"));

    let groups = vec![Label::parse("Finance").unwrap()];
    world.update_with(ImportedUser { roles: vec![role(2)], groups, ..registered(1) });

    let records = audit::list(&world.rows, account(0), Trail::Acts, 0, usize::MAX).unwrap();
    let record = records.iter().find(|record| record.action == "user.import").unwrap();
    assert!(record.detail.ends_with(&format!("roles: {}; groups: Finance", role(2))), "{record:?}");
}

#[test]
fn each_role_and_group_of_a_new_user_has_a_record() {
    let mut world = World::new();
    world.must(account(0), &Actor::System, create_group("Finance"));

    let groups = vec![Label::parse("Finance").unwrap()];
    world.update_with(ImportedUser { roles: vec![role(2)], groups, ..registered(1) });

    let records = audit::list(&world.rows, account(0), Trail::Acts, 0, usize::MAX).unwrap();
    let caused = records.iter().filter(|record| record.detail == "user.import");
    assert_eq!(
        caused.map(|record| format!("{} {}", record.action, record.target)).collect::<Vec<_>>(),
        [
            format!("group.add-member group/{} user/{IMPORTED}", group(0)),
            format!("role.assign role/{} to user/{IMPORTED}", role(2)),
        ]
    );
}
