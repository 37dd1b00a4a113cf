//! Tests of the guards that need more than the verbs of scripts.

use super::runner::Runner;
use crate::authority::Caller;
use crate::credential::origin::{Address, Authors};
use crate::credential::{self, Cause, promotion};
use crate::delegation::MAX_MANAGED;
use crate::effective::Grantor;
use crate::password_source::AwaitedPassword;
use crate::rows::tables;
use crate::{Context, IdentityId, Origin, Principal, Rejection, Timestamp, guard, level, membership};

impl Runner {
    /// Calls a function of the domain as a command of this user would.
    fn call<T>(&mut self, user: &str, function: impl FnOnce(&mut Context<'_>) -> T) -> T {
        let (principal, session) = (self.labels.principal(user), super::words::session_id(user));
        let caller = Caller::SignedIn { principal, session, is_root: false };
        let level = level::of(&self.rows).unwrap();
        self.rows.revision += 1;

        let (account, at, revision) = (self.account, self.at, self.rows.revision);
        let origin = &Origin::default();
        function(&mut Context { rows: &mut self.rows, level, account, at, revision, caller: &caller, origin })
    }

    fn start_default() -> Self {
        let mut runner = Self::default();
        runner.play(
            "in default
            [system] open-default -> Changed
            [system] first-admin boss roles=admin -> Changed
            [system] create-user ann -> Done",
        );
        runner
    }
}

fn no_way_in() -> Authors {
    Authors {
        principals: [].into(),
        has_unknown: true,
        since: Timestamp(0),
        address: Address::Trusted,
        has_secret: false,
        verified_by: None,
        spared: None,
        is_newer_than_backup: false,
    }
}

#[test]
fn a_role_manages_up_to_the_limit() {
    let mut runner = Runner::start("");
    runner.run(&format!("repeat {} [root r1] create-role r%", MAX_MANAGED + 1));
    let list = |count| (1..=count).map(|number| format!("r{number}")).collect::<Vec<_>>().join(",");

    runner.play(&format!("[root r1] manage r1 roles={} -> Changed", list(MAX_MANAGED)));
    runner
        .play(&format!("[root r1] manage r1 roles={} -> LimitReached({MAX_MANAGED})", list(MAX_MANAGED + 1)));
}

#[test]
fn an_author_may_know_a_secret_or_read_an_address_that_no_provider_has_verified() {
    let verified_by = Some(IdentityId::new(uuid::Uuid::nil()));
    for (authors, may_know) in [
        (no_way_in(), false),
        (Authors { has_secret: true, ..no_way_in() }, true),
        (Authors { address: Address::First, ..no_way_in() }, true),
        (Authors { address: Address::First, verified_by, ..no_way_in() }, false),
    ] {
        assert_eq!(authors.may_know_credential(), may_know, "{authors:?}");
    }
}

#[test]
fn whoever_names_the_login_at_the_password_source_is_an_author() {
    let mut runner = Runner::start("[root r1] create-user hal -> Done\n[root r1] create-user ann -> Done");
    let ann = runner.labels.user("ann");
    let awaited = AwaitedPassword { login: "hal".to_owned(), source_id: None };

    let written = runner.call("hal", |context| {
        guard::run(context, &Grantor::of_caller(context), |context| {
            tables::AWAITED_PASSWORD.put(context.rows, context.account, ann.uuid().as_bytes(), &awaited)
        })
    });

    written.unwrap();
    runner.play("authors ann -> hal Trusted secret");
}

#[test]
fn the_review_after_a_restore_reaches_every_page() {
    let mut runner = Runner::start("");
    for number in 0..501_u128 {
        tables::CREDENTIAL_AUTHORS
            .put(&mut runner.rows, runner.account, &number.to_be_bytes(), &no_way_in())
            .unwrap();
    }

    let first = runner.call("root", |context| promotion::review_restored(context, None)).unwrap();
    assert_eq!(first, Some(499_u128.to_be_bytes().to_vec()));
    assert_eq!(
        runner.call("root", |context| promotion::review_restored(context, first.as_deref())),
        Ok(None)
    );
}

#[test]
fn a_new_password_in_a_directory_leaves_that_of_an_operator() {
    let mut runner = Runner::start_default();

    for user in ["boss", "ann"].map(|label| runner.labels.user(label)) {
        runner
            .call("boss", |context| credential::revoke(context, user, Cause::DirectoryPasswordChanged))
            .unwrap();
    }

    runner.play("stored-password boss -> first\nstored-password ann -> none");
}

#[test]
fn a_part_of_a_command_keeps_the_last_administrator_from_its_level_on() {
    for (level, is_rejected) in [(level::GUARDS - 1, false), (level::GUARDS, true)] {
        let mut runner = Runner::start_default();
        runner.play(&format!("level {level}"));
        let boss = Principal::User(runner.labels.user("boss"));
        let admin = crate::RoleName::parse("admin").unwrap();

        let removed = runner.call("ann", |context| {
            guard::keep_administrator(context, |context| membership::remove(context, &boss, &admin))
        });

        assert_eq!(matches!(removed, Err(Rejection::Misplaced(_))), is_rejected, "{removed:?}");
    }
}
