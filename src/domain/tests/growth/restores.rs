//! Counts the steps of a restore, in which every user must be reviewed before the account is available again.

use std::collections::BTreeSet;

use super::assert_bounded;
use super::ballast::{self, Kind, WORLD, id};
use super::trial::{command, count_rows};
use crate::apply::dispatch;
use crate::credential::origin::{Address, Authors};
use crate::leader_work::{self, Work};
use crate::restore::{NewPart, RestoreCommand, WholeRestore};
use crate::rows::overlay::Changes;
use crate::rows::{check_available, tables};
use crate::testing::MemoryRows;
use crate::tests::properties::restores::backup;
use crate::user::deletion::Deletion;
use crate::user::{self, NewUser};
use crate::{Action, Actor, Principal, RestoreId, RoleName, Timestamp, UserId};

/// The last user is an administrator.
fn add_users(count: usize) -> MemoryRows {
    let mut changes = Changes::default();
    ballast::write(&WORLD.stage, &mut changes, |context| {
        for n in 0..count {
            let roles = Vec::from_iter((n + 1 == count).then(|| RoleName::parse("admin").unwrap()));
            let new = NewUser { roles, ..ballast::new_user(id(Kind::User, n), &format!("ballast-{n}")) };
            let deletion = Deletion { due: Timestamp(u64::MAX), by: Some(Principal::User(new.id)) };
            tables::DELETION.put(context.rows, context.account, new.id.uuid().as_bytes(), &deletion).unwrap();
            dispatch(context, &Action::CreateUser(new)).unwrap();
        }
    });

    let mut rows = WORLD.stage.rows.clone();
    changes.commit(&mut rows);
    rows
}

/// Restores an account whose users have all got a password from an application since. Returns the most rows of a command.
fn restore_in_steps(users: usize) -> usize {
    let account = WORLD.stage.account;
    let mut rows = add_users(users);
    let saved = backup(&rows, account);

    let authors = Authors {
        principals: BTreeSet::new(),
        has_unknown: true,
        since: WORLD.stage.at,
        address: Address::Trusted,
        has_secret: true,
        verified_by: None,
        spared: None,
        is_newer_than_backup: false,
    };
    for n in 0..users {
        tables::CREDENTIAL_AUTHORS.put(&mut rows, account, id(Kind::User, n).as_bytes(), &authors).unwrap();
    }

    let mut most = 0;
    let mut run = |rows: &mut MemoryRows, action| {
        rows.revision += 1;
        let revision = rows.revision;
        let (result, count) = count_rows(rows, WORLD.stage.at, revision, &command(&Actor::System, action));
        result.unwrap();
        most = count.max(most);
    };

    let restore = RestoreId::new(id(Kind::New, 0));
    let mut whole = WholeRestore { id: restore, parts: 0, rows: saved.len() as u64, backup: 7 };
    run(&mut rows, Action::BeginRestore { id: restore });
    for part in saved.chunks(100) {
        let part = NewPart { id: restore, number: whole.parts, rows: part.to_vec() };
        run(&mut rows, Action::Restore(RestoreCommand::Stage(part)));
        whole.parts += 1;
    }

    run(&mut rows, Action::Restore(RestoreCommand::Commit { whole, rows_per_step: 50 }));
    while check_available(&rows, account).is_err() {
        run(&mut rows, Action::Restore(RestoreCommand::Continue));
    }
    let has_password =
        |n| user::find_password(&rows, account, UserId::new(id(Kind::User, n))).unwrap().is_some();
    assert!(has_password(0) && !has_password(users - 1));

    while leader_work::has(&rows, account, Work::Restore) {
        run(&mut rows, Action::Restore(RestoreCommand::Continue));
    }
    most
}

#[test]
fn no_step_of_a_restore_grows() {
    assert_bounded("a step of a restore", restore_in_steps(1_100), restore_in_steps(2_100));
}
