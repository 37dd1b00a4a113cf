//! An import is bound by its accesses to rows, so they are counted.

use uuid::Uuid;

use super::super::pools::{account, group, role};
use super::super::world::World;
use super::{record, verified};
use crate::group::{self as groups, GroupCommand, NewGroup};
use crate::import::{EmailState, Entry, ImportCommand, ImportedUser};
use crate::rows::tables;
use crate::tests::growth::count_rows;
use crate::{Action, Actor, Command, Email, Label, Origin, UserId};

/// The rows that a step with this many users touches. Each user has two groups and a role.
fn count_step(users: usize) -> usize {
    let mut world = World::new();
    let names = ["All", "Team"].map(|name| Label::parse(name).unwrap());
    for (id, name) in [group(0), group(1)].into_iter().zip(names.clone()) {
        let create = GroupCommand::Create(NewGroup { id, name, description: None });
        world.must(account(0), &Actor::System, Action::Group(create));
    }
    let import = world.start_import(1);
    let count_grants = |world: &World| tables::GRANTED.revisions(&world.rows, account(0)).len();
    let grants = count_grants(&world);

    let user = |number: usize| ImportedUser {
        fresh_id: UserId::new(Uuid::from_u128(0x2_0000 + number as u128)),
        email: Some(Email::parse(&format!("new{number}@example.com")).unwrap()),
        email_state: EmailState::Entered,
        groups: names.to_vec(),
        roles: vec![role(2)],
        ..verified()
    };
    let records = (0..users).map(|number| record(Entry::User(Box::new(user(number))))).collect();
    let action = Action::Import(ImportCommand::Step { import, number: 0, records });
    let step = Command {
        account: account(0),
        by: Actor::System,
        origin: Origin::default(),
        expect: Vec::new(),
        action,
    };

    world.rows.revision += 1;
    let revision = world.rows.revision;
    let (result, count) = count_rows(&mut world.rows, world.at, revision, &step);
    result.unwrap();

    assert_eq!(groups::members_of(&world.rows, account(0), group(1), None, usize::MAX).unwrap().len(), users);
    assert_eq!(count_grants(&world), grants + 3 * users);
    count
}

#[test]
fn a_new_user_takes_few_accesses() {
    let each = (count_step(20) - count_step(10)) / 10;
    // 35 of them give the role and the groups their audit records, 7 decide whether the logins may link an account in an
    // application, and 2 whether the account has organizations.
    assert!(each <= 103, "{each}");
}
