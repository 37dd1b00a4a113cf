//! Tests the promises of `docs/reference/revocation.md` on random histories of a whole company.
//!
//! Two employees, a help desk and an intruder sign in, add credentials and use applications. Meanwhile administrators, providers,
//! directories, imports, plans and restores change the account. A [model](model) notes who has learned which secret. The
//! [oracles](oracles) try those secrets, and never read the table of revocations. [`coverage`] checks that the histories have every
//! command, and reach the situations that matter.

mod administration;
mod chores;
mod company;
mod coverage;
mod deletions;
mod end_dates;
mod enforced_sso;
mod governance;
mod governance_histories;
mod leavers;
mod model;
mod moves;
mod oracles;
mod own_page;
mod people;
mod pipeline;
pub(in crate::tests) mod recording;
mod samples;
mod writers;

use std::collections::BTreeSet;

use proptest::prelude::*;
use proptest::strategy::ValueTree;
use proptest::test_runner::{Config, TestRunner};

use company::Company;
use moves::{Channel, Move, history};
use pipeline::{Job, Row};

/// All that the properties excuse. Each is an item of "Exceptions" in the manual.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Exception {
    PausedAppPassword,
    PausedLink,

    SessionOlderThanRequirement,
    GrantInPerson,
    Confirmed,
    ApplicationPermission,
    Restore,
}

/// How each item of the manual begins. One without an [`Exception`] is about something that the histories do not do.
const EXCEPTIONS: [(&str, Option<Exception>); 12] = [
    ("A paused app password works again", Some(Exception::PausedAppPassword)),
    ("An invitation or an administrator's link works again", Some(Exception::PausedLink)),
    ("A session from before MFA was required continues", Some(Exception::SessionOlderThanRequirement)),
    // The node checks the age of a password, not `apply`.
    ("An expired password works again", None),
    ("A promotion by hand revokes nothing", Some(Exception::GrantInPerson)),
    ("Confirmed credentials stay", Some(Exception::Confirmed)),
    // The help desk acts in person, and in this release.
    ("A credential stays if nobody knows who set it", None),
    ("Permissions of applications", Some(Exception::ApplicationPermission)),
    // A membership is no credential.
    ("A member stays in a group that is no longer mapped", None),
    // The intruder changes only the user.
    ("A recovery does not undo what the intruder did as an administrator", None),
    // The node checks the token and its key, not `apply`.
    ("A workload's token works until it expires", None),
    ("A restore brings back what its backup has", Some(Exception::Restore)),
];

impl Exception {
    /// Whether the exception excuses a case that `fits` it. It does so only while the manual has it.
    fn excuses(self, fits: bool) -> bool {
        fits && EXCEPTIONS.iter().any(|(_, listed)| *listed == Some(self))
    }
}

/// A fault needs several moves to meet, so these properties take more cases than the others.
fn config() -> Config {
    let mut config = super::config();
    config.cases *= 2;
    config
}

/// Makes the moves, and asks the oracle after each one.
fn play(moves: &[Move], oracle: fn(&mut Company) -> Result<(), String>) -> Result<(), TestCaseError> {
    let mut company = Company::new();
    for one in moves {
        company.make(one);
        oracle(&mut company)
            .map_err(|fault| TestCaseError::fail(format!("{fault}\n{}", company.trace.join("\n"))))?;
    }
    Ok(())
}

proptest! {
    #![proptest_config(config())]

    #[test]
    fn what_was_rejected_once_is_never_accepted_again(moves in history(moves::REVOCATIONS)) {
        play(&moves, oracles::check_revivals)?;
    }

    #[test]
    fn nobody_acts_with_a_permission_that_nobody_entitled_gave(moves in history(moves::PROMOTIONS)) {
        play(&moves, |company| oracles::check_permissions(company).and(oracles::check_machines(company)))?;
    }

    #[test]
    fn required_mfa_holds_on_every_way_in(moves in history(moves::MFA)) {
        play(&moves, oracles::check_mfa)?;
    }

    #[test]
    fn after_a_recovery_nothing_of_the_intruder_signs_in(moves in history(moves::TAKEOVERS)) {
        play(&moves, oracles::check_recoveries)?;
    }
}

/// Whether the oracle objects, under the rules before the review of all grants, to a move that `is_meant`.
fn finds_in_earlier_release(
    oracle: fn(&mut Company) -> Result<(), String>,
    is_meant: fn(&Move) -> bool,
) -> bool {
    let mut runner = TestRunner::deterministic();
    let histories = history(moves::PROMOTIONS);

    (0..1_000).any(|_| {
        let mut company = Company::at_level(crate::level::CREDENTIAL_REVIEWS - 1);
        histories.new_tree(&mut runner).unwrap().current().iter().any(|one| {
            let is_judged = is_meant(one) && oracle(&mut company).is_ok();
            company.make(one);
            is_judged && oracle(&mut company).is_err()
        })
    })
}

#[test]
fn the_histories_find_that_a_restore_promoted_a_newer_key_in_an_earlier_release() {
    let check_keys = |company: &mut Company| {
        company.planted.retain(|planted| planted.is_key_set());
        oracles::check_machines(company)
    };
    assert!(finds_in_earlier_release(check_keys, |one| matches!(one, Move::Restore)));
}

#[test]
fn the_histories_find_that_a_plan_promoted_a_password_in_an_earlier_release() {
    let check_passwords = |company: &mut Company| {
        let ways = oracles::ways_in(company, 0, model::Person::Desk);
        if ways.iter().any(|(way, _)| *way == "password") {
            oracles::check_permissions(company)
        } else {
            Ok(())
        }
    };
    assert!(finds_in_earlier_release(check_passwords, |one| {
        matches!(one, Move::Pipeline(Job::Promote { row: Row::Binding, channel: Channel::Plan, .. }))
    }));
}

/// Every writer of the company names its grantor, and the views of effective access stay true.
#[test]
fn effective_access_knows_every_writer() {
    let mut runner = TestRunner::deterministic();
    let mut sources = BTreeSet::new();

    for _ in 0..super::config().cases {
        let mut company = Company::new();
        for one in &history(moves::PROMOTIONS).new_tree(&mut runner).unwrap().current() {
            company.make(one);
            let found = super::effective::check(&company.world.rows, company::acme(), company.world.at);
            sources.extend(found.iter().map(|source| format!("{source:?}")));
        }
    }

    for source in ["Direct", "Invitation", "Directory", "Provider"] {
        assert!(sources.iter().any(|one| one.starts_with(source)), "no {source} in {sources:?}");
    }
}

#[test]
fn the_exceptions_are_those_of_the_manual() {
    let page = include_str!("../../../../docs/reference/revocation.md");
    let section = page.split("\n## ").find(|section| section.starts_with("Exceptions")).unwrap();
    let rows: Vec<_> = section.lines().filter_map(|line| line.strip_prefix("- ")).collect();

    assert_eq!(rows.len(), EXCEPTIONS.len(), "{rows:#?}");
    for (beginning, _) in EXCEPTIONS {
        assert!(rows.iter().any(|row| row.starts_with(beginning)), "the manual lacks: {beginning}");
    }
}
