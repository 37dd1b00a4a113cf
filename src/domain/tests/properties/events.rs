//! Tests that a subscriber of `user.*` can keep a true copy of the users.

use std::collections::{BTreeMap, BTreeSet};

use proptest::prelude::*;
use proptest::strategy::ValueTree;
use proptest::test_runner::TestRunner;

use super::pools::{ACCOUNTS, account};
use super::steps::Step;
use super::world::World;
use super::{config, history, links};
use crate::audit::{self, AuditRecord, Trail};
use crate::testing::MemoryRows;
use crate::user::{self, deletion};
use crate::{AccountId, Principal, openid};

/// All that is known of each user of the account, by the target of its records.
fn users(rows: &MemoryRows, account: AccountId) -> BTreeMap<String, String> {
    let all = user::list(rows, account, None, usize::MAX).unwrap().into_iter().map(|row| row.value);
    let known = all.map(|one| {
        let password = user::find_password(rows, account, one.id).unwrap();
        let password = postcard::to_vec(&password.map(|row| row.value.hash)).unwrap();
        let is_verified = openid::email::is_verified(rows, account, &one).unwrap();
        let is_leaving = deletion::find(rows, account, one.id).unwrap().is_some();
        let names = (&one.name, &one.email, &one.first_name, &one.last_name);
        let all = postcard::to_vec(&(names, one.status, password, is_verified, is_leaving)).unwrap();
        (Principal::User(one.id).to_string(), format!("{all:?}"))
    });
    known.collect()
}

/// Runs the steps beside a subscriber that reads a user again after each event about it. Returns the events.
fn follow(steps: &[Step]) -> Result<Vec<AuditRecord>, TestCaseError> {
    let mut world = World::new();
    let accounts: Vec<AccountId> = (0..ACCOUNTS).map(account).collect();
    let mut copies: Vec<_> = accounts.iter().map(|account| users(&world.rows, *account)).collect();
    let mut all = Vec::new();
    for step in steps {
        let taken = world.take(step);
        for (account, copy) in accounts.iter().zip(&mut copies) {
            let after = audit::head(&taken.before, *account, Trail::Acts).unwrap().sequence;
            let mut events = audit::list(&world.rows, *account, Trail::Acts, after, usize::MAX).unwrap();
            events.retain(|record| record.action.starts_with("user."));
            let now = users(&world.rows, *account);
            for event in &events {
                match now.get(&event.target) {
                    Some(user) => copy.insert(event.target.clone(), user.clone()),
                    None => copy.remove(&event.target),
                };
            }
            prop_assert_eq!(&*copy, &now, "{:?}", taken.command);
            all.extend(events);
        }
    }
    Ok(all)
}

/// Histories with many links: their commands have names of their own.
fn with_links() -> impl Strategy<Value = Vec<Step>> {
    (prop::collection::vec(links::step(), 0..40), history())
        .prop_map(|(first, others)| [first, others].concat())
}

proptest! {
    #![proptest_config(config())]

    #[test]
    fn every_change_of_a_user_reaches_a_subscriber(steps in with_links()) {
        follow(&steps)?;
    }
}

#[test]
fn commands_with_other_names_are_followed_by_a_record_of_the_user() {
    let (mut runner, mut seen) = (TestRunner::deterministic(), BTreeSet::new());
    let expected = [
        "user.create: account.create",
        "user.create: invitation.accept",
        "user.delete-password: email.undo",
        "user.set-password: password-reset.complete",
        "user.update: email",
    ];
    for _ in 0..1_000 {
        let events = follow(&with_links().new_tree(&mut runner).unwrap().current()).unwrap();
        seen.extend(events.iter().map(|event| format!("{}: {}", event.action, event.detail)));
        if expected.iter().all(|line| seen.contains(*line)) {
            return;
        }
    }
    panic!("of {expected:#?}, only {seen:#?}");
}
