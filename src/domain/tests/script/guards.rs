//! Tests of the guards that need more than the verbs of scripts.

use super::runner::Runner;
use super::words::{secret, session_id};
use crate::audit::{self, Trail};
use crate::authority::administrators::{self, Administrators};
use crate::authority::{Caller, Me};
use crate::credential::origin::{Address, Authors};
use crate::credential::{self, Basis, Cause, Lapse, promotion};
use crate::delegation::MAX_MANAGED;
use crate::directory::MAX_MEMBER_CHANGES;
use crate::effective::Grantor;
use crate::ldap::app_password::AppPassword;
use crate::openid::api_access;
use crate::openid::assurance::Assurance;
use crate::openid::client::ClientId;
use crate::openid::consent::Consent;
use crate::password_source::AwaitedPassword;
use crate::rows::tables;
use crate::tenant_token::{self, NewTenantToken, TenantTokenId};
use crate::{
    AppPasswordId, Context, IdentityId, Label, Lifetime, Origin, Principal, Rejection, RoleName, Timestamp,
    guard, level, membership,
};

impl Runner {
    /// Calls a function of the domain as a command of this user would.
    pub(super) fn call<T>(&mut self, user: &str, function: impl FnOnce(&mut Context<'_>) -> T) -> T {
        let (principal, session) = (self.labels.principal(user), session_id(user));
        let caller = Caller::SignedIn { principal, session, is_root: false, withheld: None };
        let level = level::of(&self.rows).unwrap();
        self.rows.revision += 1;

        let (account, at, revision) = (self.account, self.at, self.rows.revision);
        let origin = &Origin::default();
        function(&mut Context {
            rows: &mut self.rows,
            level,
            account,
            at,
            revision,
            caller: &caller,
            origin,
            address: None,
        })
    }

    pub(super) fn start_default() -> Self {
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
        let admin = RoleName::parse("admin").unwrap();

        let removed = runner.call("ann", |context| {
            guard::keep_administrator(context, |context| membership::remove(context, &boss, &admin))
        });

        assert_eq!(matches!(removed, Err(Rejection::Misplaced(_))), is_rejected, "{removed:?}");
    }
}

#[test]
fn a_part_of_a_command_stores_its_grantor_from_its_level_on() {
    for (level, is_stored) in [(level::GRANTORS - 1, false), (level::GRANTORS, true)] {
        let mut runner = Runner::start("[root r1] create-role staff -> Done");
        runner.play(&format!("level {level}"));
        let root = runner.labels.principal("root");
        let staff = RoleName::parse("staff").unwrap();
        let count = |runner: &Runner| {
            tables::GRANTED.scan(&runner.rows, runner.account, &[], None, 99).unwrap().len()
        };
        let before = count(&runner);

        let added = runner.call("root", |context| {
            guard::attribute(context, &Grantor::of_caller(context), |context| {
                membership::add(context, &root, &staff)
            })
        });

        assert_eq!(added, Ok(true));
        assert_eq!(count(&runner) > before, is_stored);
    }
}

#[test]
fn the_rights_of_a_command_are_those_of_its_caller() {
    let mut runner = Runner::start("");
    let caller = runner.call("root", |context| Me::of_caller(context).unwrap().map(|me| *me.principal()));
    assert_eq!(caller, Some(runner.labels.principal("root")));
}

#[test]
fn only_the_end_of_a_user_revokes_consents_before_the_level_of_the_guards() {
    for (level, cause, remains) in [
        (level::GUARDS - 1, Cause::EmailRestored, true),
        (level::GUARDS - 1, Cause::UserDeleted, false),
        (level::GUARDS, Cause::EmailRestored, false),
    ] {
        let mut runner = Runner::start("[root r1] create-user ann -> Done");
        runner.play(&format!("level {level}"));
        let ann = runner.labels.user("ann");
        let key = [ann.uuid().as_bytes().as_slice(), b"wiki"].concat();
        let consent = Consent {
            client_name: Label::parse("Wiki").unwrap(),
            scopes: Vec::new(),
            resources: Vec::new(),
            given_at: runner.at,
            together: Vec::new(),
        };
        tables::CONSENT.put(&mut runner.rows, runner.account, &key, &consent).unwrap();

        runner.call("root", |context| credential::revoke(context, ann, cause)).unwrap();

        assert_eq!(tables::CONSENT.has(&runner.rows, runner.account, &key), remains, "{level} {cause:?}");
    }
}

#[test]
fn an_app_password_ends_30_days_after_the_sign_in_at_an_exclusive_provider() {
    let mut runner = Runner::start(
        "[root r1] create-provider only domains=y -> Done
        [root r1] create-user di email=di@y -> Done
        [root r1] add-identity di only di -> Changed
        [root r1] update-provider only exclusive=yes -> Changed
        via d1 only di -> SessionOpened",
    );
    let di = runner.labels.user("di");
    let password = AppPassword {
        id: AppPasswordId::new(uuid::Uuid::nil()),
        client: ClientId::parse("mail").unwrap(),
        label: Label::parse("Phone").unwrap(),
        hash: secret("phone"),
        assurance: Assurance::Password,
        created_at: runner.at,
        via: None,
        is_by_provider_mfa: None,
    };
    let basis = Basis::of_app_password(&runner.rows, runner.account, di, &password).unwrap();
    let end = runner.at.plus(Lifetime::from_secs(30 * 86_400));

    assert_eq!(basis.lapse(&runner.rows, runner.account, Timestamp(end.0 - 1)), Ok(None));
    assert_eq!(basis.lapse(&runner.rows, runner.account, end), Ok(Some(Lapse::NeedsProvider)));
}

#[test]
fn each_new_membership_gets_an_audit_record_however_many_there_are() {
    let changes = MAX_MEMBER_CHANGES + 1;
    let mut runner = Runner::start("");
    let root = runner.labels.principal("root");
    let count = |runner: &Runner| audit::head(&runner.rows, runner.account, Trail::Acts).unwrap().sequence;
    let before = count(&runner);

    let written = runner.call("root", |context| {
        guard::run(context, &Grantor::of_caller(context), |context| {
            let since = membership::Membership { since: context.at };
            (0..changes).try_for_each(|number| {
                let key = membership::key(&root, &RoleName::parse(&format!("r{number}")).unwrap());
                tables::MEMBERSHIP.put(context.rows, context.account, &key, &since)
            })
        })
    });

    assert_eq!(written, Ok(()));
    assert_eq!(count(&runner) - before, changes as u64);
}

#[test]
fn an_administrator_is_found_behind_a_page_of_disabled_ones() {
    let mut runner = Runner::start_default();
    runner.run("repeat 60 [system] create-user u% roles=admin");
    let mut users: Vec<_> = (1..=60).map(|number| format!("u{number}")).chain(["boss".to_owned()]).collect();
    users.sort_by_cached_key(|user| runner.labels.principal(user).key());

    for user in &users[..60] {
        runner.play(&format!("[system] disable-user {user} -> Changed"));
    }

    assert_eq!(administrators::find(&runner.rows), Ok(Administrators::People));
}

#[test]
fn a_limit_ends_what_the_principal_was_known_to_manage() {
    let mut runner = Runner::start(
        "[root r1] create-role chief -> Done
        [root r1] manage chief all -> Changed
        [root r1] create-user cy roles=chief -> Done
        open c1 cy -> SessionOpened
        limit c1 iam:users:*",
    );
    let cy = runner.labels.principal("cy");
    let limit = api_access::limit_of(&runner.rows, runner.account, session_id("c1")).unwrap();
    let me = Me::of(&runner.rows, runner.account, &cy).unwrap();

    assert!(me.managed().unwrap().is_all);
    assert!(!me.limited(limit).managed().unwrap().is_all);
}

#[test]
fn operator_rights_name_their_grantor() {
    let mut runner = Runner::start(
        "in default
        [system] open-default -> Changed
        [system] create-user chief -> Done
        [system] create-user ann -> Done
        [system] set-operator chief operate -> Changed
        open c1 chief -> SessionOpened
        [chief c1] set-operator ann read -> Changed",
    );

    let grant = crate::operator::find_grant(&runner.rows, runner.labels.user("ann")).unwrap().unwrap();
    assert_eq!(grant.by.principal, Some(runner.labels.principal("chief")));
}

#[test]
fn a_tenant_token_outlasts_a_new_password_of_its_creator_but_no_recovery() {
    let mut runner = Runner::start_default();
    runner.play("open b1 boss -> SessionOpened");
    let boss = runner.labels.user("boss");
    let new = NewTenantToken {
        id: TenantTokenId(uuid::Uuid::nil()),
        name: Label::parse("Shop").unwrap(),
        secret: secret("shop"),
        lifetime: tenant_token::DEFAULT_LIFETIME,
        operator: Some((boss, session_id("b1"))),
    };
    runner.call("boss", |context| tenant_token::create(context, &new)).unwrap();

    runner.play("[boss b1] set-password boss own -> Done");
    assert!(tenant_token::find_valid(&runner.rows, &new.secret, runner.at).unwrap().is_some());

    runner.play("[system] recover-user boss password=new -> Done");
    assert_eq!(tenant_token::find_valid(&runner.rows, &new.secret, runner.at), Ok(None));
}

#[test]
fn a_removed_identity_gets_a_tombstone_from_its_level_on() {
    for (level, tombstones) in [(level::TOMBSTONES - 1, 0), (level::TOMBSTONES, 1)] {
        let runner = Runner::start(&format!(
            "level {level}
            [root r1] create-provider corp -> Done
            [root r1] create-user ann -> Done
            [root r1] add-identity ann corp ann -> Changed
            [root r1] remove-identity ann corp ann -> Done"
        ));

        assert_eq!(tables::TOMBSTONE.count(&runner.rows, runner.account, &[], 9), tombstones);
    }
}
