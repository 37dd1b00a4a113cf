//! The format `conclave` carries what applications depend on.

use serde_json::{Value, json};
use support::harness::{Account, PASSWORD, World};

use super::{exported, records, user};

/// Imports the export of `source` into an empty account, and checks that nothing is reported or differs.
async fn copy_of(world: &World, source: &Account) -> Account {
    let (file, copy) = (exported(world, source, "").await, world.account().await);
    for query in ["dry_run=true", "", "update=true"] {
        let import = copy.import(world, query).file("export.jsonl", &file).run().await;
        assert_eq!(copy.report(world, &import).await, [""; 0], "{query}");
    }
    assert_eq!(exported(world, &copy, "").await, file);
    copy
}

async fn create(world: &World, account: &Account, path: &str, body: Value) -> String {
    account.send(world, 0, "POST", path, body).await.is(201).text("id")
}

async fn with_posix_numbers(world: &World, names: &[&str]) -> Account {
    let account = world.account().await;
    let hosts =
        json!({"id": "hosts", "name": "Hosts", "ldap": {"posix": true}, "access": {"everyone": true}});
    create(world, &account, "/clients", hosts).await;
    for name in names {
        create(world, &account, "/users", json!({"name": name, "password": PASSWORD})).await;
    }
    account
}

#[tokio::test]
async fn a_saml_attribute_keeps_its_group() {
    let world = World::new();
    let source = world.account().await;
    create(&world, &source, "/groups", json!({"name": "On-call"})).await;
    let attributes =
        json!([{"name": "mail", "from": "email"}, {"name": "role", "value": "admin", "if_group": "On-call"}]);
    let saml = json!({"entity_id": "urn:chat", "acs_urls": ["https://chat.example.com/acs"], "attributes": attributes});
    let chat = json!({"id": "chat", "name": "Chat", "access": {"everyone": true}, "saml": saml});
    create(&world, &source, "/clients", chat).await;

    let copy = copy_of(&world, &source).await;

    let chat = records(&exported(&world, &copy, "").await, "client").remove(0);
    assert_eq!(chat["settings"]["saml"]["attributes"][1]["if_group"], "On-call");
}

#[tokio::test]
async fn a_disabled_service_account_stays_disabled() {
    let world = World::new();
    let source = world.account().await;
    source.role(&world, "editor", &["docs:write"]).await;
    source.service(&world, "robot", &["editor"]).await;
    create(&world, &source, "/clients", json!({"id": "job", "name": "Job", "service_account": "robot"}))
        .await;
    assert!(source.ask(&world, 0, "POST", "/service-accounts/robot/disable").await.status < 300);

    let copy = copy_of(&world, &source).await;

    let service = copy.ask(&world, 1, "GET", "/service-accounts/service-account-job").await.is(200).json;
    assert_eq!(service["status"], "disabled", "{service}");
}

#[tokio::test]
async fn users_and_groups_keep_their_posix_numbers() {
    let world = World::new();
    let source = with_posix_numbers(&world, &["ann", "ben", "cleo", "gone"]).await;
    create(&world, &source, "/groups", json!({"name": "Staff", "description": "All"})).await;
    assert!(source.ask(&world, 0, "DELETE", "/users/gone").await.status < 300);

    let copy = copy_of(&world, &source).await;
    create(&world, &copy, "/users", json!({"name": "new", "password": PASSWORD})).await;

    let file = exported(&world, &copy, "").await;
    assert_eq!(user(&file, "ben")["posix_number"], 100_002);
    assert_eq!(records(&file, "group")[0]["posix_number"], 100_005);
    assert!(user(&file, "new")["posix_number"].as_u64().unwrap() > 1_100_000, "{file}");
}

#[tokio::test]
async fn a_posix_number_that_was_assigned_here_is_reported() {
    let world = World::new();
    let source = with_posix_numbers(&world, &["ann", "ben"]).await;
    let target = with_posix_numbers(&world, &["zoe"]).await;

    let file = exported(&world, &source, "").await;
    let import = target.import(&world, "only=users").file("export.jsonl", file).run().await;

    let report = target.report(&world, &import).await;
    assert!(matches!(&report[..], [line] if line.ends_with("posix_number_left_out ann")), "{report:?}");
    let file = exported(&world, &target, "").await;
    let numbers = ["zoe", "ben", "ann"].map(|name| user(&file, name)["posix_number"].as_u64().unwrap());
    assert_eq!(numbers, [100_001, 100_002, 1_100_002]);
}

#[tokio::test]
async fn posix_attributes_count_only_if_the_export_says_so() {
    let world = World::new();
    let source = with_posix_numbers(&world, &["ann"]).await;
    source.send(&world, 0, "PUT", "/users/ann/attributes", json!({"uidNumber": 20_001})).await.is(200);
    let file = exported(&world, &source, "").await;
    let of_earlier_release = file.replace(r#""posixUnverified":false,"#, "");

    for (file, is_unverified) in [(file, false), (of_earlier_release, true)] {
        let target = world.account().await;
        target.import(&world, "only=users").file("export.jsonl", file).run().await;
        let copy = exported(&world, &target, "").await;
        assert_eq!(user(&copy, "ann")["attributes"]["posixUnverified"], is_unverified);
    }
}
