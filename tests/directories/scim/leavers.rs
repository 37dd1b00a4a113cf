//! Access ends, whatever else in the request is wrong, and administrators see what was left out.

use serde_json::{Value, json};
use support::harness::{Account, World};
use support::scim::{Directory, members, sorted};

use super::{NOBODY, fails, provisioned};

async fn last_error(world: &World, account: &Account, directory: &Directory) -> String {
    account.ask(world, 0, "GET", &format!("/directories/{}", directory.id)).await.is(200).text("last_error")
}

fn replace(path: &str, value: impl Into<Value>) -> Value {
    json!({"op": "replace", "path": path, "value": value.into()})
}

#[tokio::test]
async fn a_user_is_disabled_whatever_else_is_wrong() {
    let (world, account, _) = provisioned().await;
    let directory = Directory::create(&world, &account, json!({"name": "okta", "passwords": true})).await;
    directory.user(&json!({"userName": "ann", "emails": [{"value": "ann@example.com"}]})).await;
    let email = r#"emails[type eq "work"].value"#;
    let patches = [
        replace(email, "ann@example.com"),
        replace(email, "no address"),
        replace("userName", "ann"),
        replace("userName", "x".repeat(513)),
        replace("name.givenName", "x".repeat(201)),
        replace("title", json!({"en": "CEO"})),
        replace("title", "x".repeat(9_000)),
        replace("title", "x".repeat(70_000)),
        replace("password", "short"),
        replace("emails[", "x"),
        replace("id", NOBODY),
        json!({"op": "remove", "path": "userName"}),
        json!({"op": "move", "path": "title"}),
    ];
    let patches = patches.map(|wrong| ("PATCH", json!({"Operations": [wrong, replace("active", "False")]})));
    let puts = [
        json!({"active": false}),
        json!({"active": false, "userName": "ann"}),
        json!({"active": false, "userName": "bob", "name": "Bob"}),
        json!({"active": false, "userName": "bob", "password": "short"}),
    ];

    for (number, (method, body)) in patches.into_iter().chain(puts.map(|body| ("PUT", body))).enumerate() {
        let name = format!("leaver-{number}");
        let id = directory.user(&json!({"userName": name})).await;
        let shown = directory.send(method, &format!("/Users/{id}"), &body).await.is(200).json;
        assert_eq!((&shown["active"], &shown["userName"]), (&json!(false), &json!(name)), "case {number}");
        let error = last_error(&world, &account, &directory).await;
        assert!(error.starts_with(&format!("User {id} was disabled, but")), "case {number}: {error}");
    }
}

#[tokio::test]
async fn a_rejected_request_disables_no_user_of_another_directory_or_version() {
    let (world, account, directory) = provisioned().await;
    let other = Directory::create(&world, &account, json!({"name": "okta"})).await;
    let path = format!("/Users/{}", directory.user(&json!({"userName": "ann"})).await);
    let operations = json!([replace("emails[", "x"), replace("active", false)]);

    fails(other.patch(&path, &operations).await, 400, "invalidPath");
    fails(directory.patch(&path, &operations).header("if-match", "W/\"1\"").await, 412, "");
    assert_eq!(directory.get(&path).await["active"], true);
}

#[tokio::test]
async fn a_member_is_removed_whatever_else_is_wrong() {
    let (world, account, directory) = provisioned().await;
    let ann = directory.user(&json!({"userName": "ann"})).await;
    let bob = directory.user(&json!({"userName": "bob"})).await;
    let nested = directory.group("Taken", &[]).await;
    let add = |ids: &[&str]| json!({"op": "add", "path": "members", "value": members(ids)});
    let remove = json!({"op": "remove", "path": format!("members[value eq \"{ann}\"]")});
    let patches = [
        add(&[NOBODY, &nested, &account.root]),
        add(&["no ID"]),
        json!({"op": "add", "path": "members", "value": [{"display": "Cyd"}]}),
        replace("displayName", "taken"),
        replace("displayName", "x".repeat(201)),
        replace("externalId", "\u{0}"),
        replace("members[", "x"),
    ];
    let patches = patches.map(|wrong| ("PATCH", json!({"Operations": [wrong, remove, add(&[&bob])]})));
    let puts = ["taken", " "].map(|name| ("PUT", json!({"displayName": name, "members": members(&[&bob])})));

    for (number, (method, body)) in patches.into_iter().chain(puts).enumerate() {
        let id = directory.group(&format!("Team {number}"), &[&ann]).await;
        let status = if method == "PUT" { 200 } else { 204 };
        directory.send(method, &format!("/Groups/{id}"), &body).await.is(status);
        assert_eq!(directory.members_of(&id).await, [bob.as_str()], "case {number}");
        let error = last_error(&world, &account, &directory).await;
        assert!(error.starts_with(&format!("Group {id}: ")), "case {number}: {error}");
    }
}

#[tokio::test]
async fn members_that_are_no_users_are_skipped_and_shown() {
    let (world, account, directory) = provisioned().await;
    let ann = directory.user(&json!({"userName": "ann"})).await;
    let id = directory.group("Sales ", &[NOBODY, &ann]).await;
    let path = format!("/Groups/{id}");
    assert_eq!(directory.get(&path).await["displayName"], "Sales");
    let page = last_error(&world, &account, &directory).await;
    assert_eq!(page, format!("Group {id}: skipped members that are no users: {NOBODY}"));

    // A list of something else than IDs does not say who should stay.
    fails(directory.patch(&path, &replace("members", members(&["ann"]))).await, 400, "invalidValue");
    assert_eq!(directory.members_of(&id).await, sorted(&[&ann]));
}

#[tokio::test]
async fn a_leaver_gives_up_the_email_address() {
    let (_, _, directory) = provisioned().await;
    let ann = json!({"userName": "ann@example.com", "emails": [{"value": "ann@example.com"}]});
    let leaver = directory.user(&ann).await;
    let path = format!("/Users/{leaver}");
    directory.group("Finance", &[&leaver]).await;
    directory.set_active(&leaver, false).await.is(200);
    fails(directory.send("POST", "/Users", &ann).await, 409, "uniqueness");

    directory.patch(&path, &replace("userName", "0123ann@example.com")).await.is(200);
    let successor = directory.user(&ann).await;
    assert_eq!(directory.get(&path).await["emails"], Value::Null);
    assert_eq!(directory.find("/Groups", &format!("members.value eq \"{successor}\"")).await, [""; 0]);
    assert_eq!(directory.find("/Users", r#"emails.value eq "ann@example.com""#).await, [successor]);
}
