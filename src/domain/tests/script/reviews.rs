//! Tests the review of a group that is too large for one command.

use super::runner::Runner;
use super::words::session_id;
use crate::authority::Caller;
use crate::binding::{BindingKey, Grantee, Target};
use crate::effective::preview::{self, Privilege};
use crate::leader_work::{self, Work};
use crate::tests::growth::count_rows;
use crate::{Action, Actor, Command, Origin, RoleName, purge, session};

const PAGE: usize = 3;

/// The help desk has set the passwords of `u1` and so on, who are signed in, and of `outsider`, who is not in their group.
fn start(users: usize) -> Runner {
    let mut runner = Runner::start(&format!(
        "[root r1] create-role all has=* -> Done
        [root r1] create-role desk has=iam:users:* -> Done
        [root r1] create-user hal roles=desk -> Done
        [root r1] create-user trusted -> Done
        [root r1] create-group staff -> Done
        [root r1] add-to-group staff trusted -> Changed
        open h1 hal -> SessionOpened
        repeat {users} [hal h1] create-user u% -> Done
        repeat {users} [root r1] add-to-group staff u% -> Changed
        repeat {users} open s% u% -> SessionOpened"
    ));
    runner.play("[hal h1] create-user outsider -> Done");
    purge::lower_limits(PAGE);
    runner
}

fn promotion(runner: &mut Runner) -> Action {
    let grantee = Grantee::Group(runner.labels.group("staff"));
    BindingKey { grantee, on: Target::all(), role: RoleName::parse("all").unwrap() }.create(None).unwrap()
}

fn finish(runner: &mut Runner, users: usize) {
    while leader_work::has(&runner.rows, runner.account, Work::Purges) {
        for n in 1..=users {
            assert!(
                session::live(&runner.rows, runner.account, session_id(&format!("s{n}")), runner.at).is_err()
            );
            assert_ne!(runner.run(&format!("open again u{n}"))[0].as_deref(), Some("SessionOpened"));
        }
        runner.play("[system] continue-review -> Changed");
    }

    for n in 1..=users {
        runner.play(&format!("stored-password u{n} -> none"));
    }
    runner.play("stored-password outsider -> first\nstored-password trusted -> first");
}

#[test]
fn the_review_of_a_large_group_holds_at_once_and_only_for_those_who_lose_credentials() {
    let mut runner = start(10);
    runner.play(
        "[system] bind group:staff all * -> Changed
        open t1 trusted -> SessionOpened
        open o1 outsider -> SessionOpened",
    );
    assert!(purge::is_pending(&runner.rows, runner.account));
    finish(&mut runner, 10);
}

#[test]
fn a_backup_from_the_middle_of_a_review_brings_the_review_back() {
    let mut runner = start(10);
    runner.play(
        "[system] bind group:staff all * -> Changed\nback-up\n[system] unbind group:staff all * -> Done",
    );
    runner.run("repeat 10 [system] continue-review");

    runner.play("restore -> Done");
    finish(&mut runner, 10);
}

#[test]
fn a_preview_counts_everybody_who_will_lose_credentials() {
    let mut runner = start(10);
    let actions = [promotion(&mut runner)];

    let found = preview::of_actions(
        &runner.rows,
        (runner.account, &Caller::System, None),
        runner.at,
        &actions,
        &|| true,
    );
    assert_eq!(found.unwrap().differences[&Privilege::Credentials].lost.users, 10);
}

#[test]
fn the_promotion_of_a_larger_group_touches_no_more_rows() {
    let [small, large] = [20, 200].map(|users| {
        let mut runner = start(users);
        runner.play("[root r1] add-to-group staff outsider -> Changed");
        let action = promotion(&mut runner);
        let command = Command {
            account: runner.account,
            by: Actor::System,
            origin: Origin::default(),
            expect: Vec::new(),
            action,
        };

        runner.rows.revision += 1;
        let revision = runner.rows.revision;
        let (result, count) = count_rows(&mut runner.rows, runner.at, revision, &command);
        result.unwrap();
        count
    });
    assert!(large <= small + 45, "{small} and {large}");
}
