//! Directories: a key is shown once, and the pages offer no change to what a directory manages.

use serde_json::json;
use support::console::{Page, Visitor};
use support::harness::{PASSWORD, World, eventually};
use support::scim::Directory;

fn key_in(page: &Page) -> String {
    page.text.split("<code id=\"key\">").nth(1).unwrap().split('<').next().unwrap().to_owned()
}

#[tokio::test]
async fn a_directory_is_created_changed_and_deleted() {
    let world = World::new();
    let account = world.account().await;
    let mut ada = Visitor::sign_in(&world, &account, &account.email).await;
    ada.get("/directories").await.says("No SCIM clients yet");
    let form = ada.get("/new-directory").await.form("/new-directory").with(&[("name", "Entra")]);
    form.clone().with(&[("trusted_domains", "a@b")]).submit(&mut ada).await.answers(422, "Enter domains");
    let form = form.with(&[("trusted_domains", "Example.com, example.org")]);
    let key = key_in(&form.submit(&mut ada).await.says("/scim/v2"));
    assert_eq!(key_in(&form.submit(&mut ada).await), key, "sent twice, it creates one");
    let id = account.ask(&world, 0, "GET", "/directories/entra").await.is(200).text("id");
    let path = format!("/directories/{id}");
    assert!(
        !ada.get(&path).await.says("No requests yet").says("example.com, example.org").text.contains(&key)
    );
    ada.get(&format!("/service-accounts/{id}")).await.says("SCIM client");

    world.post(1, "/scim/v2/Users").by(&key).json(&json!({"userName": ""})).await.is(400);
    eventually("the error is shown", async || ada.get(&path).await.text.contains("userName").then_some(()))
        .await;

    let edit = ada.get(&format!("{path}/edit")).await.form("/edit");
    edit.clone().with(&[("syncs", "true")]).submit(&mut ada).await.says("Accepted");
    edit.with(&[("name", "Azure")]).submit(&mut ada).await.answers(412, "Saved version");

    // The console warns 30 days before the last key expires.
    let first = account.ask(&world, 0, "GET", &format!("{path}/keys")).await.is(200).items()[0]["id"].clone();
    let short = key_in(&ada.post(&format!("{path}/add-key"), &[("expires_in", "604800")]).await);
    ada.post(&format!("{path}/keys/{}/revoke", first.as_str().unwrap()), &[])
        .await
        .says("The last key expires on");
    ada.get("").await.says("The key of the SCIM client Entra expires on");
    world.get(2, "/scim/v2/Users").by(&key).await.is(401);
    world.get(2, "/scim/v2/Users").by(&short).await.is(200);

    account.role(&world, "iam", &["iam:*"]).await;
    account.user(&world, "ida", &["iam"]).await;
    let mut ida = Visitor::enter(&world, &account, "ida").await;
    assert!(!ida.get(&path).await.says("SCIM URL").text.contains("Create key"));
    for verb in ["add-key", "edit", "delete"] {
        ida.post(&format!("{path}/{verb}"), &[]).await.answers(403, "Access denied");
    }

    ada.get(&format!("{path}/delete")).await.says("Its users and groups stay");
    ada.post(&format!("{path}/delete"), &[]).await.says("was deleted").says("No SCIM clients yet");
}

#[tokio::test]
async fn managed_users_and_groups_are_read_only() {
    let world = World::new();
    let account = world.account().await;
    account.send(&world, 0, "PATCH", "/settings", json!({"users_delete_themselves": true})).await.is(200);
    let directory = Directory::create(&world, &account, json!({"name": "Entra", "passwords": true})).await;
    let id =
        directory.user(&json!({"userName": "ann", "name": {"givenName": "Ann"}, "password": PASSWORD})).await;
    let (user, group) =
        (format!("/users/{id}"), format!("/groups/{}", directory.group("Staff", &[&id]).await));
    let mut ada = Visitor::sign_in(&world, &account, &account.email).await;

    let mut ann = Visitor::enter(&world, &account, "ann").await;
    ann.get("/me/edit").await.says("Managed by Entra");
    let refused = ann.post("/me/edit", &[("first_name", "Eve"), ("email", "eve@example.com")]).await;
    assert!(refused.status < 500, "{}", refused.text);
    assert!(ann.get("/me/delete").await.form("/delete").controls.is_empty());
    assert_eq!(ann.post("/me/delete", &[]).await.status, 409);
    let stored = account.ask(&world, 1, "GET", &user).await.is(200);
    assert_eq!((stored.text("first_name"), stored.json["email"].is_string()), ("Ann".to_owned(), false));

    ada.get(&user).await.says("<dt>Source").says(">Entra</a>");
    ada.get(&format!("{user}/edit")).await.says("Managed by a directory");
    ada.get("/new-user").await.says("disabled><span><bdi>Staff</bdi> <small>Managed by Entra (SCIM)");
    let members = ada.get(&group).await.says("sets the name and the members");
    assert!(members.forms().iter().all(|form| !form.action.ends_with("/add")));
    let edit = ada.get(&format!("{group}/edit")).await.form("/edit");
    edit.with(&[("description", "Everybody")]).submit(&mut ada).await.says("Everybody");

    // No button brings a leaver back, and restoring a deleted one leaves the user disabled.
    directory.set_active(&id, false).await.is(200);
    assert!(!ada.get(&user).await.says("Only that directory can enable").text.contains("/enable\""));
    ada.post(&format!("{user}/enable"), &[]).await.answers(409, "managed by a directory");
    ada.post("/bulk", &[("q", "ann"), ("all", "true"), ("do", "enable")])
        .await
        .says("disabled by a directory");
    ada.post(&format!("{user}/delete"), &[]).await.says("can be restored");
    ada.post(&format!("{user}/restore"), &[]).await.says("restored, and is still disabled");

    for path in [&user, &group] {
        let form = ada.get(&format!("{path}/managed-by")).await.form("/managed-by");
        form.with(&[("directory", "")]).submit(&mut ada).await.says("is now managed in this console");
    }
    ada.post(&format!("{user}/enable"), &[]).await.says("Active");
}
