//! Tests that only accounts which are ours get changed: matches, holds, restores, orphans and the closing of the account.

use super::*;
use crate::credential::Cause;
use crate::credential::table::ProvisionedAccounts;
use crate::effective::Grantor;
use crate::import::{Digests, UserMark};
use crate::provisioning::orphans::{self, DEACTIVATE_ORPHAN, OrphanResult};
use crate::provisioning::{Evidence, Finding, HOLD_USER, Hold, HoldReason, LINK_USER, Outcome};
use crate::user::attributes::Attributes;
use crate::user::{UserChanges, UserCommand, UserStatus};
use crate::{Context, Email, Timestamp, UserName, authority, guard, level, mail};

impl Stage {
    fn set_email(&mut self, by: Actor, email: &str) {
        let changes = UserChanges { email: Email::parse(email).ok(), ..UserChanges::default() };
        self.run_as(by, Action::UpdateUser { user: self.employee, changes }).unwrap();
    }

    fn trusts(&self, source: &Source) -> bool {
        provisioning::is_match_trusted(&self.rows, self.account, self.employee, source).unwrap()
    }

    /// Runs a part of a command, with the guards.
    fn write_as(
        &mut self,
        by: &Actor,
        write: impl FnOnce(&mut Context<'_>) -> Result<(), Rejection>,
    ) -> Result<(), Rejection> {
        let caller = authority::caller(&self.rows, self.account, by, None, self.at).unwrap();
        let origin = Origin::default();
        self.rows.revision += 1;
        let revision = self.rows.revision;

        let mut context = Context {
            rows: &mut self.rows,
            level: level::LEVEL,
            account: self.account,
            at: self.at,
            revision,
            caller: &caller,
            origin: &origin,
            address: None,
        };
        let grantor = Grantor::of_caller(&context);
        guard::run(&mut context, &grantor, write)
    }

    fn report_evidence(&self, link: UserLink, evidence: Evidence) -> Action {
        let id = self.settings().id;
        let stored = provisioning::find_user_link(&self.rows, self.account, id, self.employee).unwrap();
        let users =
            vec![Entry { id: self.employee, revision: stored.map(|row| row.revision), link: Some(link) }];
        let record = Record { client: crm(), id, users, groups: Vec::new(), status: None };
        Action::Provisioning(record.into_command(level::LEVEL, [(self.employee, evidence)].into()))
    }

    fn find_unchecked_restore(&self) -> Option<Timestamp> {
        let settings = self.settings();
        let evidence =
            provisioning::evidence_of(&self.rows, self.account, settings.id, self.employee).unwrap();
        provisioning::find_unchecked_restore(&self.rows, self.account, self.employee, &evidence).unwrap()
    }
}

#[test]
fn an_address_from_the_help_desk_links_nothing_whichever_row_names_its_author() {
    for is_from_last_release in [false, true] {
        let mut stage = set_stage();
        assert!(stage.trusts(&Source::Email));
        stage.set_email(stage.desk.clone(), "owner@crm.example");

        let key = *stage.employee.uuid().as_bytes();
        if is_from_last_release {
            tables::UNTRUSTED_VALUES.delete(&mut stage.rows, stage.account, &key);
        } else {
            tables::CREDENTIAL_AUTHORS.delete(&mut stage.rows, stage.account, &key);
        }
        assert!(!stage.trusts(&Source::Email) && !stage.trusts(&Source::Login) && stage.trusts(&Source::Id));

        stage.set_email(stage.administrator.clone(), "amara@crm.example");
        assert!(stage.trusts(&Source::Email));
    }
}

#[test]
fn the_confirmation_of_the_owner_counts_but_not_that_of_an_import() {
    for (by, is_trusted) in [(Actor::Anonymous, true), (set_stage().desk, false)] {
        let mut stage = set_stage();
        stage.set_email(stage.desk.clone(), "owner@crm.example");

        let user = stage.employee;
        let email = Email::parse("owner@crm.example").unwrap();
        stage.write_as(&by, |context| mail::confirm_assigned(context, user, &email)).unwrap();
        assert_eq!(stage.trusts(&Source::Email), is_trusted);
    }
}

#[test]
fn an_imported_id_is_trusted_only_if_its_author_is() {
    for (by, is_trusted) in [(set_stage().administrator, true), (set_stage().desk, false)] {
        let mut stage = set_stage();
        let id = UserId::new(Uuid::from_u128(0x1d_1d1d));
        let employee = user::existing(&stage.rows, stage.account, stage.employee).unwrap();
        let new = user::User { id, name: None, email: Email::parse("owner@crm.example").ok(), ..employee };

        let import = Grantor::of(effective::Source::Import);
        stage
            .write_as(&by, |context| {
                guard::run(context, &import, |context| user::store_new(context, &new, None))
            })
            .unwrap();
        assert_eq!(
            provisioning::is_match_trusted(&stage.rows, stage.account, id, &Source::Id),
            Ok(is_trusted)
        );

        // The last release has left only the authors and a mark, and neither names a trusted importer.
        let mark = UserMark {
            user: id,
            is_matched: false,
            epoch: 0,
            password_set_at: None,
            is_disabled: false,
            is_verified: false,
            digests: Digests::default(),
            groups: Vec::new(),
            roles: Vec::new(),
        };
        let key = *id.uuid().as_bytes();
        tables::UNTRUSTED_VALUES.set(&mut stage.rows, stage.account, &key, None).unwrap();
        tables::IMPORT_ARRIVAL.put(&mut stage.rows, stage.account, &key, &stage.at).unwrap();
        tables::IMPORTED_USER.put(&mut stage.rows, stage.account, &key, &mark).unwrap();
        assert_eq!(provisioning::is_match_trusted(&stage.rows, stage.account, id, &Source::Id), Ok(false));
    }
}

#[test]
fn a_username_keeps_the_trust_of_its_author_when_the_address_changes() {
    for (by, is_trusted) in
        [(set_stage().administrator, true), (set_stage().desk, false), (Actor::Anonymous, false)]
    {
        let mut stage = set_stage();
        let id = stage.employee;
        let rename = UserChanges { name: UserName::parse("chosen").ok(), ..UserChanges::default() };
        let own = UserChanges { email: Email::parse("own@crm.example").ok(), ..UserChanges::default() };

        for (author, changes) in [(by, rename), (Actor::Anonymous, own)] {
            let edit = |context: &mut Context<'_>| {
                let before = user::existing(context.rows, context.account, id)?;
                user::change(context, &before, &changes)?;
                changes.email.iter().try_for_each(|email| crate::openid::email::set_own(context, id, email))
            };
            stage.write_as(&author, edit).unwrap();
            assert_eq!(
                provisioning::is_value_trusted(&stage.rows, stage.account, id, &Source::Login),
                Ok(is_trusted)
            );
        }
    }
}

#[test]
fn a_username_from_before_the_upgrade_is_untrusted_until_it_is_set_again() {
    let mut stage = set_stage();
    let id = stage.employee;
    let rename = |stage: &mut Stage, name: &str| {
        let changes = UserChanges { name: UserName::parse(name).ok(), ..UserChanges::default() };
        let edit = |context: &mut Context<'_>| {
            let before = user::existing(context.rows, context.account, id)?;
            user::change(context, &before, &changes).map(drop)
        };
        stage.write_as(&stage.administrator.clone(), edit).unwrap();
    };
    let is_trusted =
        |stage: &Stage| provisioning::is_value_trusted(&stage.rows, stage.account, id, &Source::Login);

    rename(&mut stage, "early");
    let upgrade = |context: &mut Context<'_>| {
        tables::NAMES_TRACKED_SINCE.put(context.rows, &[], &Timestamp(context.at.0 + 1))
    };
    stage.write_as(&Actor::System, upgrade).unwrap();
    assert_eq!(is_trusted(&stage), Ok(false));

    rename(&mut stage, "late");
    assert_eq!(is_trusted(&stage), Ok(true));
}

#[test]
fn vouching_needs_the_rights_for_the_setup_and_ends_with_the_url() {
    let mut stage = provisioned();
    let id = stage.settings().id;
    let changes = ProvisioningChanges::default();
    let vouch = Action::Provisioning(ProvisioningCommand::SetAndVouch {
        client: crm(),
        id,
        changes,
        rejects_duplicates: true,
    });
    stage.run_as(stage.desk.clone(), vouch.clone()).unwrap_err();
    assert_eq!(stage.run(vouch.clone()), Ok(Reply::Changed(true)));
    assert_eq!(stage.run(vouch), Ok(Reply::Changed(false)));

    stage.set(in_state(State::Paused)).unwrap();
    assert!(provisioning::rejects_duplicates(&stage.rows, stage.account, id));
    stage.set(endpoint("https://other.example/scim")).unwrap();
    assert_eq!(tables::REJECTS_DUPLICATES.count(&stage.rows, stage.account, &[], 1), 0);
}

#[test]
fn each_attribute_has_its_own_author() {
    let mut stage = set_stage();
    for (by, json, expected) in [
        (stage.administrator.clone(), r#"{"a":1,"b":1}"#, [true, true]),
        (stage.desk.clone(), r#"{"a":1,"b":2}"#, [true, false]),
        (stage.administrator.clone(), r#"{"a":2,"b":2}"#, [true, false]),
        (stage.administrator.clone(), r#"{"a":2,"b":3}"#, [true, true]),
    ] {
        let attributes = Attributes::new(json.to_owned()).unwrap();
        stage
            .run_as(by, Action::User(UserCommand::SetAttributes { user: stage.employee, attributes }))
            .unwrap();
        assert_eq!(
            ["a", "b"].map(|key| stage.trusts(&Source::Attribute(Label::parse(key).unwrap()))),
            expected,
            "{json}"
        );
    }
}

#[test]
fn a_confirmation_links_only_the_account_that_was_shown() {
    let mut stage = provisioned();
    let hold = Some(Hold { reason: HoldReason::Match, remote_id: "7".to_owned(), since: stage.at });
    stage
        .run(
            stage
                .report_evidence(UserLink::new("owner".to_owned()), Evidence { hold, ..Evidence::default() }),
        )
        .unwrap();

    let user = stage.employee;
    let confirm = |id: &str| {
        Action::Provisioning(ProvisioningCommand::ConfirmLink {
            client: crm(),
            user,
            remote_id: id.to_owned(),
        })
    };
    assert!(matches!(stage.run_as(stage.desk.clone(), confirm("7")), Err(Rejection::Forbidden(_))));
    assert!(matches!(stage.run(confirm("8")), Err(Rejection::Invalid { .. })));

    for is_changed in [true, false] {
        assert_eq!(stage.run_as(stage.administrator.clone(), confirm("7")), Ok(Reply::Changed(is_changed)));
    }
    assert_eq!(stage.link().unwrap().remote_id.as_deref(), Some("7"));
    assert_eq!([HOLD_USER, LINK_USER].map(|event| stage.count_records(event)), [1, 1]);
}

#[test]
fn each_restore_needs_a_check_of_its_own() {
    let mut stage = provisioned();
    assert_eq!(stage.find_unchecked_restore(), None);

    for _ in 0..2 {
        stage.restore(stage.back_up());
        let checked_restore = stage.find_unchecked_restore();
        assert!(checked_restore.is_some());

        let stale = stage.report_evidence(stage.link().unwrap(), Evidence::default());
        stage
            .run(
                stage.report_evidence(
                    stage.link().unwrap(),
                    Evidence { checked_restore, ..Evidence::default() },
                ),
            )
            .unwrap();
        assert_eq!((stage.run(stale), stage.find_unchecked_restore()), (Ok(Reply::Changed(false)), None));
    }
}

#[test]
fn a_cluster_from_a_backup_of_either_level_needs_a_check() {
    for saved_level in [level::EVIDENCE - 1, level::EVIDENCE] {
        let mut stage = provisioned();
        tables::LEVEL.put(&mut stage.rows, &[], &saved_level).unwrap();
        let at = stage.at.plus(OVERDUE_AFTER);
        restore::renew(&mut stage.rows, at, 1_000, Renewal::Restored { keep_api_keys: true }, "").unwrap();

        tables::LEVEL.put(&mut stage.rows, &[], &level::EVIDENCE).unwrap();
        assert_eq!(stage.find_unchecked_restore(), Some(at));

        stage.at = at.plus(OVERDUE_AFTER);
        stage.run(Action::Provisioning(ProvisioningCommand::Delete { client: crm() })).unwrap();
        stage.set(endpoint(URL)).unwrap();
        assert_eq!(stage.find_unchecked_restore(), Some(at));
    }
}

#[test]
fn only_orphans_are_queued_and_their_results_go_with_the_links() {
    let mut stage = provisioned();
    let id = stage.settings().id;
    let queue = |remote_id: &str| {
        Action::Provisioning(ProvisioningCommand::DeactivateOrphans {
            client: crm(),
            id,
            remote_ids: vec![remote_id.to_owned()],
        })
    };
    assert!(matches!(stage.run_as(stage.desk.clone(), queue("7")), Err(Rejection::Forbidden(_))));
    for wrong in ["42", "", "..", "a\n"] {
        assert!(matches!(stage.run(queue(wrong)), Err(Rejection::Invalid { .. })), "{wrong}");
    }
    stage.run(queue("7")).unwrap();
    assert_eq!(orphans::count_queued(&stage.rows, stage.account, id), 1);

    let result = OrphanResult::Sent(Finding { outcome: Outcome::Inactive, at: stage.at });
    let results = vec![("7".to_owned(), result.clone()), ("8".to_owned(), result.clone())];
    stage
        .run(Action::Provisioning(ProvisioningCommand::RecordOrphans { client: crm(), id, results }))
        .unwrap();
    assert_eq!(orphans::find(&stage.rows, stage.account, id, "7").unwrap().unwrap().result, Some(result));
    assert_eq!(stage.count_records(DEACTIVATE_ORPHAN), 1);

    stage.set(endpoint("https://other.example/scim")).unwrap();
    assert_eq!(tables::ORPHAN.count(&stage.rows, stage.account, &[], 1), 0);
    assert!(matches!(stage.run(queue("7")), Err(Rejection::Invalid { .. })));
}

#[test]
fn provisioned_accounts_follow_the_table_of_revocations() {
    let mut stage = provisioned();
    let user = stage.employee;
    for (cause, action) in [
        (Cause::UserDisabled, Action::SetUserStatus { user, status: UserStatus::Disabled }),
        (Cause::UserEnabled, Action::SetUserStatus { user, status: UserStatus::Active }),
        (Cause::UserDeleted, Action::DeleteUser { user }),
    ] {
        stage.run(action).unwrap();
        let is_kept = cause.provisioned_accounts() == ProvisionedAccounts::Keep;
        assert_eq!(provisioning::is_wanted(&stage.rows, stage.account, &crm(), user), Ok(is_kept));
    }

    let by = stage.administrator.clone();
    assert_eq!(Cause::AccountClosed.provisioned_accounts(), ProvisionedAccounts::Block);
    assert!(matches!(stage.write_as(&by, crate::account::close), Err(Rejection::Misplaced(_))));
    stage.advance(Progress::Deactivated { at: stage.at, is_read_back: true });
    assert_eq!(stage.write_as(&by, crate::account::close), Ok(()));
}

#[test]
fn provisioning_that_is_set_up_or_moved_after_a_restore_needs_a_check() {
    let mut stage = set_stage();
    stage.run(create_crm()).unwrap();
    stage.restore(stage.back_up());

    for url in [URL, "https://other.example/scim"] {
        stage.set(endpoint(url)).unwrap();
        assert!(stage.find_unchecked_restore().is_some());
    }
}
