//! Tests the review of a group that is too large for one command, and what previews and plans say about a review.

use super::review_verbs;
use super::runner::Runner;
use super::words::{Words, session_id};
use crate::authority::Caller;
use crate::binding::{BindingKey, Grantee, Target};
use crate::configuration::Draft;
use crate::credential::promotion::{Promoted, Promotion, Right, review};
use crate::effective::preview::{self, Privilege};
use crate::leader_work::{self, Work};
use crate::tests::growth::count_rows;
use crate::{Action, Actor, Command, Origin, RoleName, level, purge, session};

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

#[test]
fn a_review_goes_on_after_the_service_accounts_and_takes_further_promotions() {
    let mut runner = start(10);
    runner.play(
        "repeat 4 [root r1] create-service robot% key=k% -> Done
        [system] bind group:staff all * -> Changed
        [system] bind group:staff desk * -> Changed",
    );

    runner.run("repeat 30 [system] continue-review");

    assert!(!purge::is_pending(&runner.rows, runner.account));
    finish(&mut runner, 10);
}

#[test]
fn a_role_without_holders_starts_no_review() {
    let mut runner = start(PAGE);
    runner.play("[system] create-role spare has=iam:* -> Done");
    assert!(!purge::is_pending(&runner.rows, runner.account));
}

#[test]
fn a_preview_counts_only_the_credentials_that_its_change_revokes() {
    let mut runner = start(2);
    runner.play(
        "[root r1] create-role reader has=doc:read -> Done
        [root r1] update-role desk add=iam:service-accounts:* -> Changed
        [hal h1] create-service robot -> Done
        [system] assign u1 all -> Changed",
    );

    for (who, role, loses) in [
        ("u1", "reader", false),
        ("u2", "all", true),
        ("svc:robot", "reader", false),
        ("svc:robot", "all", true),
    ] {
        let principal = runner.labels.principal(who);
        let actions = [Action::AssignRole { principal, role: RoleName::parse(role).unwrap() }];
        let by = (runner.account, &Caller::System, None);

        let found = preview::of_actions(&runner.rows, by, runner.at, &actions, &|| true).unwrap();

        assert_eq!(found.differences.contains_key(&Privilege::Credentials), loses, "{who} gets {role}");
    }
}

#[test]
fn a_plan_names_a_client_that_will_lose_a_secret_or_a_redirect_uri() {
    for (line, clients) in [
        ("[hal h1] job-secret shop s1 -> Done", 1),
        ("[hal h1] job-uris shop hal.test -> Changed", 1),
        ("[root r1] job-secret shop s1 -> Done", 0),
    ] {
        let mut runner = start(1);
        runner.play(
            "[root r1] update-role desk add=iam:clients:* -> Changed\n[root r1] create-job shop -> Done",
        );
        runner.play(line);
        let widen = review_verbs::action(&Words::new("job-api shop *"), &mut runner.labels).unwrap();
        let by = (runner.account, &Caller::System, None);

        let (mut draft, _) = Draft::of(&runner.rows, by, runner.at, vec![widen]).unwrap();

        assert_eq!(draft.run_guards(&runner.rows, by, runner.at).unwrap().len(), clients, "{line}");
    }
}

#[test]
fn an_identity_that_brings_only_some_of_the_new_rights_goes_from_its_level_on() {
    for (level, remaining) in
        [(level::CREDENTIAL_REVIEWS - 1, "corp:one"), (level::CREDENTIAL_REVIEWS, "none")]
    {
        let mut runner = start(1);
        runner.play(&format!(
            "[root r1] create-group eng -> Done
            [root r1] create-provider corp map=dev:eng -> Done
            [u1 s1] connect c1 corp one user=u1 -> Changed
            via v1 corp one groups=dev -> SessionOpened
            level {level}"
        ));
        let user = runner.labels.principal("u1");
        let rights = [Right::Group(runner.labels.group("eng")), Right::Role(RoleName::parse("all").unwrap())];
        let promotions = rights.map(|right| Promotion { of: Promoted::Principal(user), right, by: None });

        runner.call("root", |context| review(context, &promotions.into())).unwrap();

        runner.play(&format!("stored-password u1 -> none\nidentities u1 -> {remaining}"));
    }
}
