//! Property tests: rules that must hold after any sequence of commands. They run random histories over a few
//! accounts. Names, ids, roles and secrets come from small pools, so that they often collide.
//!
//! Each property has a file: [`isolation`], [`indexes`], [`trail`], [`sessions`], [`escalation`], [`holding`],
//! [`holders`], [`guesses`], [`restores`], [`files`], [`mails`], [`events`], [`repair`], [`step_up`], [`protocols`],
//! [`guards`], [`offboarding`], [`effective`], [`preview`], [`purges`], [`end_dates`], [`resources`], [`decisions`],
//! [`workloads`], [`leases`], [`onboarding`], [`organizations`]. This file tests that replicas agree.
//! `PROPTEST_CASES=2000 PROPTEST_RNG_SEED=$RANDOM cargo test properties` tries more and other histories.

mod access;
mod configuration;
mod console;
mod decisions;
mod directories;
mod effective;
mod end_dates;
mod escalation;
mod events;
mod files;
pub(super) mod guards;
mod guesses;
mod holders;
mod holding;
mod imports;
mod indexes;
mod isolation;
mod leases;
mod links;
mod mails;
mod manager_invitations;
mod offboarding;
mod onboarding;
mod organizations;
mod pools;
mod posix_attributes;
mod preview;
mod protocols;
mod providers;
mod purges;
mod repair;
pub(super) mod resources;
pub(super) mod restores;
mod rewinds;
mod right_records;
mod sessions;
mod status_lists;
mod step_up;
mod stepped_restores;
mod steps;
mod trail;
mod workloads;
mod world;

use proptest::prelude::*;
use proptest::test_runner::Config;

use crate::group::{GroupCommand, NewGroup};
use crate::rows::overlay::{Changes, Overlay};
use crate::{Action, Actor, Label};
use world::World;

/// The number of cases: `PROPTEST_CASES`, or a small number that is quick enough for every build.
/// `scripts/release.sh properties` runs more.
fn config() -> Config {
    let mut config = Config::default();
    if std::env::var_os("PROPTEST_CASES").is_none() {
        config.cases = 16;
    }
    config.failure_persistence = None;
    config
}

/// The commands of a history.
fn history() -> impl Strategy<Value = Vec<steps::Step>> {
    prop_oneof![3 => core_history().boxed(), 1 => protocols::history(70)]
}

/// A history without applications and identity providers.
fn core_history() -> impl Strategy<Value = Vec<steps::Step>> {
    let step = prop_oneof![3 => steps::step().boxed(), 1 => access::step()];
    prop::collection::vec(step, 1..120).prop_map(|steps| [access::first_steps(), steps].concat())
}

proptest! {
    #![proptest_config(config())]

    /// Two replicas that store their rows in different ways must give the same replies and have the same rows
    /// afterwards. A rejected command must change nothing in either.
    #[test]
    fn replicas_agree(steps in history()) {
        let mut world = World::new();
        let mut replica = world.rows.clone();
        for step in &steps {
            let taken = world.take(step);
            let mut changes = Changes::default();
            let mut overlay = Overlay { base: &replica, changes: &mut changes, revision: taken.revision };
            let reply = crate::apply(&mut overlay, taken.at, taken.revision, &taken.command);
            replica.revision = taken.revision;
            prop_assert_eq!(&reply, &taken.result, "{:?}", taken.command);
            if reply.is_ok() {
                changes.commit(&mut replica);
            } else {
                prop_assert_eq!(&world.rows.rows, &taken.before.rows);
            }
            prop_assert_eq!(&replica.rows, &world.rows.rows, "{:?}", taken.command);
        }
    }
}

/// Checks that the histories are useful: they contain accepted and rejected commands of every kind. [`access`] and
/// [`protocols`] check their own.
#[test]
fn histories_reach_every_action() {
    use proptest::strategy::ValueTree;
    let mut runner = proptest::test_runner::TestRunner::deterministic();
    let mut groups = proptest::test_runner::TestRunner::deterministic();
    let mut done = std::collections::BTreeMap::<String, usize>::new();
    let mut refused = std::collections::BTreeMap::<String, usize>::new();
    let histories = prop::collection::vec(steps::step(), 1..100);
    for _ in 0..300 {
        let steps = histories.new_tree(&mut runner).unwrap().current();
        let mut world = World::new();
        // Short histories rarely create a group and then use it.
        let id = pools::any_group().new_tree(&mut groups).unwrap().current();
        let group = NewGroup { id, name: Label::parse("present").unwrap(), description: None };
        world.must(pools::account(0), &Actor::System, Action::Group(GroupCommand::Create(group)));
        for step in &steps {
            let taken = world.take(step);
            // Variants of commands for groups, second factors, mails and links are counted separately, for
            // instance `GroupCreate`.
            let name = format!("{:?}", taken.command.action);
            let name = name.replacen("Group(", "Group", 1).replacen("Factor(", "Factor", 1);
            let name = name.replacen("Mail(", "Mail", 1).replacen("Link(", "Link", 1);
            let name = name.replacen("Console(", "", 1).replacen("Operators(", "Operators", 1);
            let name = name.replacen("Webhooks(", "Webhooks", 1).replacen("Deletions(", "Deletions", 1);
            let name = name.split(['(', ' ']).next().unwrap_or_default().to_owned();
            match taken.result {
                Ok(reply) => {
                    *done.entry(name).or_default() += 1;
                    let reply = format!("{reply:?}");
                    let reply = reply.split([' ', '{']).next().unwrap_or_default();
                    *done.entry(format!("-> {reply}")).or_default() += 1;
                }
                Err(rejection) => *refused.entry(rejection.code().to_owned()).or_default() += 1,
            }
        }
    }
    // Too many wrong passwords and then the correct one within one lockout are too rare in random histories:
    // `scripts/lockout.txt` tests them.
    done.remove("-> SignInLocked");
    let all = 34 + 6 + 10 + 5 + 19 + 7 + 4 + 12;
    assert!(done.len() == all, "of {all}, only {done:#?}");
    let codes = [
        "account_id_taken",
        "bad_credentials",
        "bad_refresh_token",
        "email_taken",
        "forbidden",
        "id_taken",
        "invalid_value",
        "misplaced_action",
        "name_taken",
        "not_found",
        "precondition_failed",
        "role_exists",
        "unauthenticated",
    ];
    for code in codes {
        assert!(refused.contains_key(code), "no refusal {code}: {refused:#?}");
    }
}
