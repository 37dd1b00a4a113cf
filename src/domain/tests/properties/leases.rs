//! Tests that a holder of a read lease can do without the commands that do not wait.

use std::collections::BTreeSet;

use proptest::prelude::*;
use proptest::strategy::ValueTree;
use proptest::test_runner::TestRunner;

use super::pools::{PERMISSIONS, account, every_principal, permission, user};
use super::restores::{accepted, backup, restore};
use super::steps::{Step, lives};
use super::world::World;
use super::{config, history};
use crate::binding::Target;
use crate::decision::{Decision, Facts, Question, decide};
use crate::lease::tests::add_holder;
use crate::lease::waiting_revision;
use crate::lockout::{self, RefusedSignIn, Why};
use crate::mail::ItemId;
use crate::mail::link::LinkCommand;
use crate::rows::tables;
use crate::session::{self, Refresh};
use crate::testing::MemoryRows;
use crate::tests::no_inputs;
use crate::{AccountId, Action, Actor, Email, Lifetime, Rejection, Timestamp, openid};

proptest! {
    #![proptest_config(config())]

    #[test]
    fn a_command_that_does_not_wait_takes_nothing_away(steps in any_history()) {
        check_history(&steps);
    }
}

#[test]
fn histories_have_commands_that_wait_and_others() {
    let mut runner = TestRunner::deterministic();
    let histories = prop::collection::vec(lives(), 100..120);
    let mut seen = BTreeSet::new();
    for _ in 0..20 {
        seen.extend(check_history(&histories.new_tree(&mut runner).unwrap().current()));
    }

    for expected in
        ["OpenSession is exempt", "ContinueSession is exempt", "EndSessions revokes", "SetUserStatus revokes"]
    {
        assert!(seen.contains(expected), "{expected}: {seen:#?}");
    }
}

#[test]
fn the_restore_of_an_account_waits() {
    let mut world = World::new();
    let saved = backup(&world.rows, account(0));
    add_holder(&mut world.rows);

    restore(&mut world.rows, world.at, account(0), &saved).unwrap();
    assert_eq!(waiting_revision(&world.rows), world.rows.revision);
}

/// A wait would reveal whether the user exists. The repetitions reach the lockout and the limits for emails.
#[test]
fn nothing_waits_that_a_stranger_can_do_with_a_login() {
    let mut world = World::new();
    add_holder(&mut world.rows);
    let before = waiting_revision(&world.rows);

    for (login, id) in [("root0@x", Some(user(0))), ("nobody@x", None)].repeat(6) {
        let code = ItemId { revision: world.rows.revision + 1, number: 0 };
        let email = Email::parse(login).unwrap();
        for action in [
            Action::Link(LinkCommand::AskSignIn {
                login: login.to_owned(),
                others: Vec::new(),
                language: None,
            }),
            Action::Link(LinkCommand::AskNewPassword {
                login: login.to_owned(),
                others: Vec::new(),
                language: None,
            }),
            Action::Link(LinkCommand::AskRegistration { email, language: None }),
            Action::RefuseSignIn(RefusedSignIn::new(id, login, Why::WrongMailCode(code))),
            Action::RefuseSignIn(RefusedSignIn::new(id, login, Why::WrongPassword)),
        ] {
            world.must(account(0), &Actor::Anonymous, action.clone());
            assert_eq!(waiting_revision(&world.rows), before, "{action:?}");
        }
    }
    assert!(lockout::find(&world.rows, account(0), user(0)).unwrap().locked_until(world.at).is_some());
}

fn any_history() -> impl Strategy<Value = Vec<Step>> {
    prop_oneof![history().boxed(), prop::collection::vec(lives(), 1..120).boxed()]
}

/// Returns the kinds of commands that were exempt, and those that have revoked a credential.
fn check_history(steps: &[Step]) -> BTreeSet<String> {
    let mut world = World::new();
    let mut seen = BTreeSet::new();
    add_holder(&mut world.rows);

    for step in steps {
        let taken = world.take(step);
        if taken.before.rows == world.rows.rows {
            continue;
        }

        let id = taken.command.account;
        let kind = taken.command.action.kind();
        let revokes =
            |at| !list_credentials(&taken.before, id, at).is_subset(&list_credentials(&world.rows, id, at));
        if waiting_revision(&world.rows) == taken.revision {
            seen.extend(revokes(taken.at).then(|| format!("{kind} revokes")));
            continue;
        }

        // A command could also bring an expiry forward.
        let later = taken.at.plus(Lifetime::from_secs(600));
        assert!(!revokes(taken.at) && !revokes(later), "{:?}", taken.command);
        assert_eq!(
            decide_all(&taken.before, id, taken.at),
            decide_all(&world.rows, id, taken.at),
            "{:?}",
            taken.command
        );
        seen.insert(format!("{kind} is exempt"));
    }
    seen
}

/// What the account accepts, and on which terms. Rotating refresh tokens are never judged under a lease.
fn list_credentials(rows: &MemoryRows, account: AccountId, at: Timestamp) -> BTreeSet<String> {
    let mut all: BTreeSet<String> =
        accepted(rows, account, at).into_iter().filter(|text| !text.starts_with("refresh token")).collect();

    for (_, row) in tables::SESSION.scan(rows, account, &[], None, usize::MAX).unwrap() {
        let id = row.value.id;
        if session::live(rows, account, id, at).is_ok() {
            let terms = (
                row.value.grant,
                openid::session::find(rows, account, id),
                openid::session::factors(rows, account, id),
                openid::api_access::mark_of(rows, account, id),
            );
            all.insert(format!("tokens of {id}: {terms:?}"));
        }
    }

    for (hash, row) in tables::REFRESH.scan(rows, account, &[], None, usize::MAX).unwrap() {
        if session::live(rows, account, row.value.session, at)
            .is_ok_and(|live| live.session.refresh == Refresh::Fixed)
        {
            all.insert(format!("cookie {hash:?}"));
        }
    }
    all
}

/// A denial is local too, so no decision may change in either direction.
fn decide_all(rows: &MemoryRows, account: AccountId, now: Timestamp) -> Vec<Result<Decision, Rejection>> {
    let facts = Facts { rows, account, now };
    let record = Target::parse("record/1").unwrap();

    let mut all = Vec::new();
    for principal in &every_principal() {
        for asked in (0..PERMISSIONS.len()).map(permission) {
            for resource in [None, Some(&record)] {
                all.push(decide(
                    facts,
                    Question { principal, permission: &asked, resource, inputs: &no_inputs() },
                ));
            }
        }
    }
    all
}
