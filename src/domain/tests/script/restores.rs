//! Tests what a restore does to access. Each restore here runs as a dry run, in one command and in steps, which must agree.

use std::collections::BTreeMap;

use super::runner::Runner;
use super::words::hash;
use crate::credential::origin;
use crate::federation::{ProviderId, identity};
use crate::openid::assertion::{self, UsedAssertion};
use crate::openid::client::{Client, ClientId, ClientKeys, ClientType};
use crate::restore::{
    self, Items, NewPart, Renewal, Report, RestoreCommand, RestoreOptions, RestoredRow, WholeRestore,
};
use crate::rows::{check_available, prefix_of, tables};
use crate::testing::MemoryRows;
use crate::tests::properties::restores::backup;
use crate::user::{self, UserCommand};
use crate::{
    Action, Actor, Command, Email, Label, Lifetime, Origin, PasswordHash, Principal, Rejection, Reply,
    RestoreId, Rows, audit, leader_work, level, purge,
};

const START: &str = "
    in acme
    create-account root email=root@x -> Done
    open r1 root -> SessionOpened";

impl Runner {
    pub(super) fn start(script: &str) -> Self {
        let mut runner = Self::default();
        runner.play(START);
        runner.play(script);
        runner
    }

    #[track_caller]
    pub(super) fn play(&mut self, script: &str) {
        for line in script.lines().map(str::trim).filter(|line| !line.is_empty()) {
            let (command, expected) =
                line.split_once(" -> ").map_or((line, None), |(left, right)| (left, Some(right)));
            assert_eq!(self.run(command)[0].as_deref(), expected, "{line}");
        }
    }

    fn save(&self) -> Vec<RestoredRow> {
        backup(&self.rows, self.account)
    }

    fn send(&self, rows: &mut MemoryRows, action: Action) -> Result<Reply, Rejection> {
        let origin = Origin::default();
        rows.apply(
            self.at,
            &Command { account: self.account, by: Actor::System, origin, expect: Vec::new(), action },
        )
    }

    fn recover(&mut self, label: &str, email: &str) {
        let user = self.labels.user(label);
        let command =
            UserCommand::Recover { user, email: Email::parse(email).ok(), password: Some(hash("owners")) };

        let mut rows = self.rows.clone();
        self.send(&mut rows, Action::User(command)).unwrap();
        self.rows = rows;
    }

    fn password(&mut self, label: &str) -> Option<PasswordHash> {
        let id = self.labels.user(label);
        user::find_password(&self.rows, self.account, id).unwrap().map(|row| row.value.hash)
    }

    fn stage(&self, rows: &mut MemoryRows, saved: &[RestoredRow]) -> WholeRestore {
        let id = RestoreId::new(uuid::Uuid::from_u128(rows.revision.into()));
        self.send(rows, Action::Restore(RestoreCommand::Replace { id })).unwrap();

        let mut parts = 0;
        for chunk in saved.chunks(7) {
            let part = NewPart { id, number: parts, rows: chunk.to_vec() };
            self.send(rows, Action::Restore(RestoreCommand::Stage(part))).unwrap();
            parts += 1;
        }
        WholeRestore { id, parts, rows: saved.len() as u64, backup: 7 }
    }

    fn drain(&self, rows: &mut MemoryRows) {
        while leader_work::has(rows, self.account, leader_work::Work::Restore) {
            self.send(rows, Action::Restore(RestoreCommand::Continue)).unwrap();
        }
    }

    fn restore_with(&mut self, saved: &[RestoredRow], options: &RestoreOptions) -> Result<Report, Rejection> {
        let preview = restore::preview(&self.rows, self.account, self.at, saved.to_vec(), options);
        let mut before = self.rows.clone();
        let whole = self.stage(&mut before, saved);
        let complete = |rows_per_step| {
            Action::Restore(RestoreCommand::Complete {
                whole: whole.clone(),
                options: options.clone(),
                rows_per_step,
            })
        };

        let mut at_once = before.clone();
        if let Err(rejection) = self.send(&mut at_once, complete(None)) {
            assert_eq!(preview, Err(rejection));
            return preview;
        }
        let mut in_steps = before.clone();
        self.send(&mut in_steps, complete(Some(1))).unwrap();
        self.drain(&mut in_steps);

        assert_eq!(values(&at_once), values(&in_steps));
        assert_eq!(restore::report(&before, &at_once, self.account, self.at, whole.parts), preview);
        self.rows = at_once;
        preview
    }

    fn restore(&mut self, saved: &[RestoredRow]) -> Report {
        self.restore_with(saved, &RestoreOptions::default()).unwrap()
    }
}

/// Without audit records, which contain the revision of their command.
fn values(rows: &MemoryRows) -> BTreeMap<&[u8], &[u8]> {
    let is_of_trail = |key: &[u8]| key.starts_with(b"a") && restore::is_of_trail(&key[13..]);
    rows.rows
        .iter()
        .filter(|(key, _)| !is_of_trail(key))
        .map(|(key, row)| (&key[..], &row.value[..]))
        .collect()
}

fn lines(list: &Items) -> Vec<String> {
    let mut lines: Vec<_> = list
        .items
        .iter()
        .map(|item| format!("{} {} {}", item.kind, item.name, item.detail).trim().to_owned())
        .collect();
    lines.sort();
    lines
}

fn with_provider(id: &str) -> RestoreOptions {
    RestoreOptions { providers: vec![ProviderId::parse(id).unwrap()], ..RestoreOptions::default() }
}

#[test]
fn a_restore_names_who_gets_access_back_and_can_keep_them_disabled() {
    for keeps_disabled in [false, true] {
        let mut runner = Runner::start(
            "[root r1] create-role ops has=doc:read -> Done
            [root r1] create-user ann -> Done
            [root r1] create-user ben roles=ops -> Done
            [root r1] create-user cyd -> Done
            [root r1] create-service robot key=k1 -> Done
            [root r1] create-group staff -> Done
            [root r1] add-to-group staff cyd -> Changed",
        );
        let saved = runner.save();
        runner.play(
            "[root r1] disable-user ann -> Changed
            [root r1] delete-user ben -> Done
            [root r1] disable-service robot -> Changed
            [root r1] remove-from-group staff cyd -> Changed",
        );

        let report = runner
            .restore_with(&saved, &RestoreOptions { keeps_disabled, ..RestoreOptions::default() })
            .unwrap();

        assert_eq!(lines(&report.regained), ["user ben role ops", "user cyd group staff"]);
        if keeps_disabled {
            assert_eq!(lines(&report.disabled), ["service_account robot", "user ann", "user ben"]);
            assert_eq!(report.enabled.total, 0);
            runner.play("user ann -> Disabled ann\nuser ben -> Disabled ben\nuser cyd -> Active cyd");
        } else {
            let expected =
                ["service_account robot was disabled", "user ann was disabled", "user ben was deleted"];
            assert_eq!(lines(&report.enabled), expected);
        }
    }
}

#[test]
fn a_restore_names_the_parents_that_come_back() {
    let mut runner = Runner::start(
        "[root r1] set-resource record/1 parents=folder/public -> Changed
        [root r1] set-resource record/2 parents=folder/public -> Changed",
    );
    let saved = runner.save();
    runner.play("[root r1] set-resource record/1 parents=folder/secret -> Changed");

    let report = runner.restore_with(&saved, &RestoreOptions::default()).unwrap();

    assert_eq!(lines(&report.regained), ["resource record/1 parent folder/public"]);
}

#[test]
fn rights_do_not_come_back_to_credentials_that_a_lesser_administrator_has_set_since() {
    let mut runner = Runner::start(
        "
        [root r1] create-role all has=* -> Done
        [root r1] create-role desk has=iam:users:* -> Done
        [root r1] create-user hal roles=desk -> Done
        open h1 hal -> SessionOpened
        [root r1] create-user cy roles=all -> Done
        [hal h1] create-user di -> Done
        [root r1] assign di all -> Changed",
    );
    let saved = runner.save();
    runner.play(
        "
        [root r1] unassign cy all -> Changed
        [hal h1] set-password cy known -> Done
        open c1 cy -> SessionOpened
        [cy c1] add-passkey cy planted -> Done",
    );

    let mut rows = runner.rows.clone();
    let whole = runner.stage(&mut rows, &saved);
    runner.send(&mut rows, Action::FinishRestore(whole)).unwrap();
    runner.rows = rows;

    runner.play("holds cy * -> yes\nfactors cy -> none\nstored-password di -> first");
}

#[test]
fn a_restore_leaves_credentials_whose_author_has_the_same_rights() {
    let mut runner = Runner::start(
        "[root r1] create-role desk has=iam:users:* -> Done
        [root r1] create-user hal roles=desk -> Done
        [root r1] create-user cy roles=desk -> Done
        open h1 hal -> SessionOpened",
    );
    let saved = runner.save();
    runner.play("[hal h1] set-password cy known -> Done");

    runner.restore(&saved);

    runner.play("stored-password cy -> first\nauthors cy -> hal Trusted secret");
}

#[test]
fn a_recovered_user_keeps_password_and_address() {
    let mut runner = Runner::start(
        "[root r1] create-user ann email=intruder@x -> Done
        [root r1] create-user ben -> Done",
    );
    let saved = runner.save();
    runner.recover("ann", "ann@x");
    runner.play("[root r1] set-password ben second -> Done");

    // The second time, the cluster has the rows of the first restore.
    for _ in 0..2 {
        let report = runner.restore(&saved);

        assert_eq!(lines(&report.protected), ["user ann with the current email address"]);
        assert_eq!(runner.password("ann"), Some(hash("owners")));
        assert_eq!(runner.password("ben"), Some(hash("first")));
        runner.play("login ann@x -> ann\nlogin intruder@x -> none\nlogin ann -> ann");
    }

    // A later backup knows of the recovery.
    let saved = runner.save();
    runner.play("[root r1] set-password ann third -> Done");
    assert_eq!(runner.restore(&saved).protected.total, 0);
    assert_eq!(runner.password("ann"), Some(hash("owners")));
}

#[test]
fn a_recovered_user_never_gets_the_address_of_the_backup() {
    let mut runner = Runner::start(
        "[root r1] create-provider corp -> Done
        [root r1] create-user ann name=none email=intruder@x -> Done
        [root r1] create-user ben email=taken@x -> Done
        [root r1] create-user cyd email=thief@x -> Done
        [root r1] add-identity cyd corp thief -> Changed",
    );
    let saved = runner.save();
    runner.play("[root r1] update-user ben email=ben@x -> Changed");
    runner.recover("ann", "taken@x");
    runner.recover("cyd", "cyd@x");
    runner.play("[root r1] delete-user cyd -> Done");

    for _ in 0..2 {
        let report = runner.restore(&saved);

        assert!(
            matches!(&report.disabled.items[..], [ann] if ann.name.starts_with("user-") && !ann.detail.is_empty())
        );
        assert_eq!(runner.password("cyd"), None);
        runner.play(
            "login taken@x -> ben
            login intruder@x -> none
            login thief@x -> none
            login cyd -> cyd
            identities cyd -> none",
        );
        let name = &report.disabled.items[0].name;
        assert_eq!(
            user::find_by_login(&runner.rows, runner.account, name),
            Ok(Some(runner.labels.user("ann")))
        );
    }
}

#[test]
fn a_mark_from_a_cluster_with_more_revisions_hides_no_later_one() {
    let mut runner = Runner::start("[root r1] create-user ann -> Done");
    runner.rows.revision += 5_000;
    runner.recover("ann", "intruder@x");
    let saved = runner.save();
    runner.rows = MemoryRows::default();
    runner.restore(&saved);
    let ann = runner.labels.user("ann");
    assert_eq!(
        crate::credential::last_lasting(&runner.rows, runner.account, ann).unwrap().unwrap().recovered_at,
        0
    );

    runner.recover("ann", "ann@x");
    runner.restore(&saved);

    runner.play("login ann@x -> ann\nlogin intruder@x -> none");
}

#[test]
fn the_index_of_root_users_follows_the_address_that_stays() {
    let mut runner = Runner::start("");
    let saved = runner.save();
    runner.recover("root", "owner@x");

    runner.restore(&saved);

    let account_of =
        |email| crate::account::find_by_root_email(&runner.rows, &Email::parse(email).unwrap()).unwrap();
    assert_eq!([account_of("owner@x"), account_of("root@x")], [Some(runner.account), None]);
}

#[test]
fn a_migrated_password_stays_deleted_without_a_mark() {
    for (cluster_level, is_revived) in [(level::GUARDS, false), (level::GUARDS - 1, true)] {
        let mut runner =
            Runner::start("[root r1] create-user ann -> Done\n[root r1] create-user ben -> Done");
        let account = runner.account;
        let ann = *runner.labels.user("ann").uuid().as_bytes();
        let ben = *runner.labels.user("ben").uuid().as_bytes();
        tables::LEVEL.put(&mut runner.rows, &[], &cluster_level).unwrap();
        for id in [ann, ben] {
            tables::LDAP_PASSWORD_VERSION.put(&mut runner.rows, account, &id, &1).unwrap();
            tables::TRUSTED_AUTHORS.delete(&mut runner.rows, account, &id);
        }
        runner.play("back-up");
        tables::LDAP_PASSWORD_VERSION.put(&mut runner.rows, account, &ann, &2).unwrap();
        tables::PASSWORD.delete(&mut runner.rows, account, &ann);

        runner.play("[root r1] delete-user ben -> Done\nrestore -> Done");

        assert_eq!(runner.password("ann").is_some(), is_revived);
        // With its version, the next sync sees whether the password of the backup is outdated.
        assert_eq!(tables::LDAP_PASSWORD_VERSION.has(&runner.rows, account, &ben), !is_revived);
    }
}

#[test]
fn a_deleted_client_with_keys_comes_back_disabled() {
    let mut runner = Runner::start("");
    let account = runner.account;
    for (id, keys) in [("keyed", ClientKeys::Inline("{}".to_owned())), ("plain", ClientKeys::None)] {
        let name = Label::parse(id).unwrap();
        let client = Client {
            keys,
            ..Client::new(ClientId::parse(id).unwrap(), name, ClientType::Confidential, runner.at)
        };
        tables::OPENID_CLIENT.put(&mut runner.rows, account, id.as_bytes(), &client).unwrap();
    }
    let saved = runner.save();
    for id in ["keyed", "plain"] {
        tables::OPENID_CLIENT.delete(&mut runner.rows, account, id.as_bytes());
    }

    let report = runner.restore(&saved);

    assert_eq!(lines(&report.enabled), ["application plain was deleted"]);
    assert_eq!(
        lines(&report.disabled),
        ["application keyed was deleted; check its keys before you enable it"]
    );
}

#[test]
fn a_deleted_provider_is_named_and_comes_back_on_request() {
    let mut runner = Runner::start(
        "[root r1] create-provider corp -> Done
        [root r1] create-user ann -> Done
        [root r1] create-user ben -> Done
        [root r1] add-identity ann corp sub-ann -> Changed
        [root r1] add-identity ben corp thief -> Changed",
    );
    let saved = runner.save();
    runner.recover("ben", "ben@x");
    runner.play("[root r1] delete-provider corp -> Done\n[root r1] create-provider corp uid=second -> Done");

    let report = runner.restore(&saved);
    assert_eq!(
        lines(&report.left_out),
        ["identity_provider corp with its identities; a newer provider has its ID"]
    );
    for id in ["corp", "unknown"] {
        let result = runner.restore_with(&saved, &with_provider(id));
        assert!(matches!(result, Err(Rejection::Invalid { .. })), "{result:?}");
    }

    runner.play("[root r1] delete-provider corp -> Done");
    for _ in 0..2 {
        assert_eq!(runner.restore_with(&saved, &with_provider("corp")).unwrap().left_out.total, 0);
        runner.play("providers -> corp\nidentities ann -> corp:sub-ann\nidentities ben -> none");
    }
    runner.play("via s1 corp sub-ann -> SessionOpened\nsigned-in s1 -> ann");
}

#[test]
fn a_removed_identity_comes_back_neither_with_its_user_nor_with_its_provider() {
    for deletion in ["delete-user ann", "delete-provider corp"] {
        let mut runner = Runner::start(
            "[root r1] create-provider corp -> Done
            [root r1] create-user ann -> Done
            [root r1] add-identity ann corp again -> Changed
            [root r1] add-identity ann corp kept -> Changed
            [root r1] add-identity ann corp thief -> Changed",
        );
        let saved = runner.save();
        runner.play(&format!(
            "[root r1] remove-identity ann corp thief -> Done
            [root r1] remove-identity ann corp again -> Done
            [root r1] add-identity ann corp again -> Changed
            [root r1] {deletion} -> Done"
        ));

        runner.restore_with(&saved, &with_provider("corp")).unwrap();

        runner.play("identities ann -> corp:again,corp:kept\nidentity-rows -> 2");
    }
}

#[test]
fn a_deleted_user_whose_end_date_has_passed_is_reported_as_disabled() {
    for (wait, totals) in [("at +40s", (1, 0)), ("at +200s", (0, 1))] {
        let mut runner = Runner::start("[root r1] create-user ann -> Done");
        let saved = runner.save();
        runner.play("[root r1] date-user ann end=100 -> Changed\n[root r1] delete-user ann -> Done");
        runner.play(wait);

        let report = runner.restore(&saved);
        assert_eq!((report.enabled.total, report.disabled.total), totals, "{wait}");
    }
}

#[test]
fn a_removed_factor_does_not_come_back_with_its_user() {
    for (removal, factors, reported) in [
        ("", "laptop@0", 0),
        ("[root r1] remove-factor ann laptop -> Done", "none", 1),
        ("[root r1] reset-factors ann -> Changed", "none", 1),
    ] {
        let mut runner = Runner::start(
            "[root r1] create-user ann -> Done
            open a1 ann -> SessionOpened
            [ann a1] add-passkey ann laptop -> Done",
        );
        let saved = runner.save();
        runner.play(removal);
        runner.play("[root r1] delete-user ann -> Done");

        assert_eq!(runner.restore(&saved).left_out.total, reported, "{removal}");
        runner.play(&format!("factors ann -> {factors}"));

        // Her password must not be enough, even after a second restore.
        assert_eq!(runner.restore(&saved).disabled.total, reported, "{removal}");
    }
}

#[test]
fn the_options_of_a_provider_go_and_come_back_with_it() {
    let mut runner = Runner::start(
        "[root r1] create-provider corp options=structured -> Done
        [root r1] update-provider corp options=structured -> Unchanged
        [root r1] update-provider corp options=post -> Invalid(sso_binding)",
    );
    let count = |runner: &Runner| tables::PROVIDER_OPTIONS.count(&runner.rows, runner.account, &[], 9);
    let saved = runner.save();

    runner.play("[root r1] update-provider corp options=none -> Changed");
    runner.restore(&saved);
    assert_eq!(count(&runner), 0, "like its other settings, they stay as they are");

    runner.play("[root r1] update-provider corp options=structured -> Changed\n[root r1] delete-provider corp -> Done");
    assert_eq!(count(&runner), 0);
    runner.restore_with(&saved, &with_provider("corp")).unwrap();
    assert_eq!(count(&runner), 1);
}

#[test]
fn origins_follow_the_rows_that_they_describe() {
    let mut runner = Runner::start(
        "[root r1] create-role helper has=iam:users:write -> Done
        [root r1] create-user helen roles=helper -> Done
        [root r1] create-user hank roles=helper -> Done
        [root r1] create-group eng -> Done
        [root r1] create-provider corp map=dev:eng -> Done
        [root r1] create-user ann -> Done
        [root r1] create-user ben -> Done
        [root r1] create-user cyd -> Done
        [root r1] add-identity ann corp sub-ann -> Changed
        [root r1] add-identity ben corp sub-ben -> Changed
        via a1 corp sub-ann groups=dev -> SessionOpened
        via b1 corp sub-ben groups=dev -> SessionOpened
        open h1 helen -> SessionOpened
        open h2 hank -> SessionOpened
        [helen h1] set-password cyd second -> Done",
    );
    let account = runner.account;
    let [ben, cyd, helen, hank] = ["ben", "cyd", "helen", "hank"].map(|label| runner.labels.user(label));
    let own = identity::key(ben, identity::of_user(&runner.rows, account, ben).unwrap()[0].0.id);
    tables::OWN_IDENTITY.put(&mut runner.rows, account, &own, &()).unwrap();
    let saved = runner.save();
    tables::CREDENTIAL_AUTHORS.delete(&mut runner.rows, account, cyd.uuid().as_bytes());
    runner.play(
        "[hank h2] set-password cyd third -> Done
        [root r1] remove-identity ann corp sub-ann -> Done
        [root r1] delete-user ben -> Done",
    );

    runner.restore(&saved);

    runner.play("group-members eng -> ben\ngroups-of ann -> none\ngroups-of ben -> eng");
    assert_eq!(tables::MAPPED_MEMBER.count(&runner.rows, account, &[], 9), 1);
    assert!(tables::OWN_IDENTITY.has(&runner.rows, account, &own));
    let authors = origin::authors_of(&runner.rows, account, cyd).unwrap().unwrap();
    assert_eq!(authors.principals, [helen, hank].map(Principal::User).into());
}

#[test]
fn a_hidden_membership_does_not_return_without_its_identity() {
    let mut runner = Runner::start(
        "[root r1] create-group eng -> Done
        [root r1] create-provider corp map=dev:eng -> Done
        [root r1] create-user ann -> Done
        [root r1] add-identity ann corp sub-ann -> Changed
        via a1 corp sub-ann groups=dev -> SessionOpened",
    );
    let saved = runner.save();

    purge::lower_limits(0);
    runner.play("[root r1] delete-group eng -> Done");
    purge::lower_limits(usize::MAX);
    assert!(purge::is_pending(&runner.rows, runner.account));
    runner.play("[root r1] remove-identity ann corp sub-ann -> Done");

    runner.restore(&saved);

    runner.play("group-members eng -> none\ngroups-of ann -> none");
}

#[test]
fn the_default_account_of_another_cluster_comes_whole() {
    let mut old = Runner::default();
    old.play(
        "in default
        [system] open-default roles=user -> Changed
        [system] first-admin boss -> Changed
        [system] create-provider corp -> Done
        [system] create-user ann -> Done
        [system] add-identity ann corp sub-ann -> Changed
        [system] create-webhook shop -> Done
        [system] rotate-key of-old retire=0 -> Done",
    );
    tables::SIGNING_KEY.delete(&mut old.rows, old.account, b"key-1");
    let saved = old.save();
    let mut new = Runner::default();
    new.play(
        "in default
        at +60s
        [system] open-default roles=user -> Changed
        [system] first-admin boss -> Changed
        [system] create-provider own -> Done",
    );
    let account = new.account;
    let own_head = audit::head(&new.rows, account, audit::Trail::Acts).unwrap().sequence;

    let report = new.restore(&saved);

    assert!(report.is_new && report.left_out.items.iter().any(|item| item.kind == "audit_log"));
    new.play("providers -> corp\nidentities ann -> corp:sub-ann\noperators -> none");
    let keys = tables::SIGNING_KEY.scan(&new.rows, account, &[], None, 9).unwrap();
    assert_eq!(keys.iter().map(|(id, _)| &id[..]).collect::<Vec<_>>(), [b"of-old"]);
    let webhooks = tables::WEBHOOK_STATE.scan(&new.rows, account, &[], None, 9).unwrap();
    assert_eq!(webhooks[0].1.value.position, own_head);
    assert_eq!(restore::find_pending(&new.rows, new.at).unwrap().paused_webhooks, 1);

    let records = audit::list(&new.rows, account, audit::Trail::Acts, 0, usize::MAX).unwrap();
    let rights = records.iter().filter(|record| record.detail == audit::changes::BY_RESTORE).count();
    assert_eq!((records.len() - rights) as u64, own_head + 2);
    assert_eq!(audit::Chain { account, trail: audit::Trail::Acts }.first_break(0, [0; 32], &records), None);

    // From now on, the clusters have a common history.
    new.play("[system] delete-provider corp -> Done");
    assert!(!new.restore(&saved).is_new);
    new.play("providers -> none");
}

#[test]
fn a_new_restore_replaces_a_failing_one_wherever_it_has_stopped() {
    let mut runner =
        Runner::start("[root r1] create-user ann -> Done\n[root r1] create-provider corp -> Done");
    let saved = runner.save();
    runner.play("[root r1] delete-user ann -> Done\n[root r1] update-user root email=new@x -> Changed");
    let account = runner.account;
    let mut without = runner.rows.clone();
    without.rows.retain(|key, _| !key.starts_with(&prefix_of(account)));
    tables::ROOT_EMAIL.delete(&mut without, b"new@x");

    for start in [runner.rows.clone(), without] {
        let commit = |rows: &mut MemoryRows| {
            let whole = runner.stage(rows, &saved);
            runner.send(rows, Action::Restore(RestoreCommand::Commit { whole, rows_per_step: 3 })).unwrap();
        };
        let mut stopped = start;
        commit(&mut stopped);
        let mut expected = stopped.clone();
        runner.drain(&mut expected);

        while check_available(&stopped, account).is_err() {
            let mut rows = stopped.clone();
            rows.put(&tables::RESTORE_PART.key(&[account.as_bytes(), &[0; 4]].concat()), b"damaged");
            runner.stage(&mut rows, &saved[..1]);
            assert!(runner.send(&mut rows, Action::Restore(RestoreCommand::Continue)).is_err());
            assert!(restore::find_running(&rows, account).unwrap().unwrap().is_halted);

            commit(&mut rows);
            runner.drain(&mut rows);
            assert_eq!(values(&rows), values(&expected));
            runner.send(&mut stopped, Action::Restore(RestoreCommand::Continue)).unwrap();
        }
    }
}

#[test]
fn a_new_cluster_knows_used_assertions_and_directories_without_a_key() {
    let mut runner = Runner::start("[root r1] create-directory entra -> Done");
    let (account, at) = (runner.account, runner.at);
    let expires_at = at.plus(Lifetime::from_secs(600));
    tables::USED_ASSERTION.put(&mut runner.rows, account, &[1; 16], &UsedAssertion { expires_at }).unwrap();
    assert_eq!(restore::find_pending(&runner.rows, at).unwrap().directories_without_key, 0);

    restore::renew(&mut runner.rows, at, 99, Renewal::Restored { keep_api_keys: false }, "").unwrap();

    assert_eq!(
        restore::find_pending(&runner.rows, at).unwrap().first_directories,
        [format!("{account}/entra")]
    );
    assert_eq!(assertion::is_used(&runner.rows, account, &[1; 16], at), Ok(true));
    crate::openid::expiry::prune(&mut runner.rows, account, expires_at.plus(Lifetime::from_secs(1)), 9)
        .unwrap();
    assert!(!tables::USED_ASSERTION.has(&runner.rows, account, &[1; 16]));
}

#[test]
fn a_new_cluster_counts_the_open_invitations_that_it_drops() {
    let mut runner = Runner::start(
        "in cluster
        [system] cluster-address https://id.example -> Changed
        [system] mail-server -> Changed
        in acme
        [root r1] invite ann@x,ben@x,cy@x -> Done
        accept ann ann@x -> Done",
    );

    let why = Renewal::Restored { keep_api_keys: false };
    let dropped = restore::renew(&mut runner.rows, runner.at, 1_000, why, "").unwrap();
    assert_eq!(dropped.invitations, 2);
}
