//! Tests who counts as controlling the providers, the directories and the password source of `default`.

use uuid::Uuid;

use super::runner::Runner;
use crate::credential::origin::sources;
use crate::effective::Grantor;
use crate::federation::{Provider, ProviderId};
use crate::rows::tables;
use crate::{Context, GroupId, guard};

/// Boss is an operator, and Mal only holds `*`.
fn start() -> Runner {
    let mut runner = Runner::start_default();
    runner.play(
        "[system] create-user mal roles=admin -> Done
        open b1 boss -> SessionOpened
        open mal mal -> SessionOpened",
    );
    runner
}

const SET_PASSWORD_THROUGH_PROVIDER: &str = "
    [boss b1] create-provider corp mfa=yes -> Done
    [boss b1] add-identity ann corp ann -> Changed
    via a1 corp ann mfa=yes auth=0 -> SessionOpened
    [ann a1] set-password ann own -> Done";

fn read_password_after_promotion(runner: &mut Runner) -> String {
    runner.play("[system] set-operator ann read -> Changed");
    runner.run("stored-password ann").pop().flatten().unwrap()
}

#[test]
fn whoever_changes_one_source_is_an_author_of_what_comes_through_any() {
    for (line, password) in [
        ("[mal mal] update-provider old mfa=yes -> Changed", "none"),
        ("[mal mal] update-directory hr passwords=yes -> Changed", "none"),
        ("[mal mal] add-key hr k2 -> Done", "none"),
        ("[mal mal] password-source -> Done", "none"),
        ("[mal mal] create-service robot -> Done", "own"),
        ("[mal mal] connect c1 old mal user=mal -> Changed", "own"),
    ] {
        let mut runner = start();
        runner.play("[boss b1] create-provider old -> Done\n[boss b1] create-directory hr -> Done");

        runner.play(line);

        runner.play(SET_PASSWORD_THROUGH_PROVIDER);
        assert_eq!(read_password_after_promotion(&mut runner), password, "{line}");
    }
}

#[test]
fn the_provider_of_an_organization_is_no_source() {
    let mut runner = start();
    runner.play("[boss b1] create-provider old -> Done");
    let (_, row) = tables::PROVIDER.scan(&runner.rows, runner.account, &[], None, 1).unwrap().remove(0);
    let id = ProviderId::of_organization(GroupId::new(Uuid::from_u128(1)), "sso").unwrap();
    let provider = Provider { id, ..row.value };

    let create = |context: &mut Context<'_>| {
        tables::PROVIDER.put(context.rows, context.account, provider.id.as_str().as_bytes(), &provider)
    };
    runner.call("mal", |context| guard::run(context, &Grantor::of_caller(context), create)).unwrap();

    runner.play(SET_PASSWORD_THROUGH_PROVIDER);
    assert_eq!(read_password_after_promotion(&mut runner), "own");
}

#[test]
fn a_source_from_an_earlier_release_has_unknown_authors() {
    for (command, has_unknown) in [
        ("create-group staff", "no"),
        ("create-provider old", "yes"),
        ("create-directory hr", "yes"),
        ("password-source", "yes"),
    ] {
        let mut runner = start();
        runner.play(&format!("level 7\n[boss b1] {command} -> Done\nlevel 8"));

        runner.play(SET_PASSWORD_THROUGH_PROVIDER);

        assert_eq!(runner.run("has-unknown-authors ann")[0].as_deref(), Some(has_unknown), "{command}");
    }
}

#[test]
fn an_import_counts_as_a_source_only_if_somebody_else_may_have_its_token() {
    for (importer, password) in [("boss", "none"), ("mal", "own")] {
        let mut runner = start();
        runner.play(
            "[mal mal] create-job portal -> Done
            [mal mal] job-uris portal mal.test -> Changed
            open boss boss -> SessionOpened
            limit boss *",
        );

        runner.call(importer, sources::record_import).unwrap();

        runner.play(SET_PASSWORD_THROUGH_PROVIDER);
        runner.play("has-unknown-authors ann -> no");
        assert_eq!(read_password_after_promotion(&mut runner), password, "{importer}");
    }
}
