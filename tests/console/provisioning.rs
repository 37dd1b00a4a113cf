//! Provisioning is set up, previewed, started, moved and removed. No request leaves the node, which may not reach the URL.

use serde_json::json;
use support::access_preview::Company;
use support::console::Visitor;
use support::harness::World;

use crate::webhooks::receiver;

const TOKEN: &str = "s3cret-of-vault";
const TAB: &str = "/applications/vault?tab=provisioning";
const SETTINGS: &str = "/clients/vault/provisioning";

fn at(verb: &str) -> String {
    format!("/applications/vault/provisioning/{verb}")
}

#[tokio::test]
async fn provisioning_is_set_up_previewed_started_and_removed() {
    let world = World::new();
    let Company { account, ops, .. } = Company::new(&world).await;
    let mut ada = Visitor::sign_in(&world, &account, &account.email).await;
    let stored = async || account.ask(&world, 0, "GET", SETTINGS).await.is(200).json;
    ada.get(TAB).await.says("Set up provisioning");

    let url = receiver("scim");
    let form = ada.get(&at("edit")).await.form("/edit").with(&[
        ("url", url.as_str()),
        ("token", TOKEN),
        ("rejects_duplicates", "true"),
        ("groups", ops.as_str()),
        ("attributes.1.name", "username"),
        ("attributes.1.from", "login"),
        ("attributes.2.name", "shoeSize"),
        ("attributes.2.from", "attribute"),
        ("attributes.2.value", "job"),
    ]);
    let rejected = form.submit(&mut ada).await.answers(422, "not a SCIM attribute");
    assert!(!rejected.text.contains(TOKEN));
    let form = rejected.form("/edit").with(&[("attributes.2.name", "title")]);
    form.submit(&mut ada).await.answers(422, "Enter the token.");
    form.with(&[("token", TOKEN)]).submit(&mut ada).await.says("Paused").says("Pending (2)");

    let settings = stored().await;
    assert_eq!(settings["rejects_duplicates"], true);
    let attributes =
        json!([{"name": "userName", "from": "login"}, {"name": "title", "from": "attributes.job"}]);
    assert_eq!((&settings["attributes"], &settings["groups"]), (&attributes, &json!([ops])));
    ada.get(&at("edit")).await.form("/edit").submit(&mut ada).await.says("There were no changes to save.");
    ada.get(&format!("{TAB}&state=pending")).await.says("<bdi>ann</bdi>").says("<bdi>Ops</bdi>");
    ada.get(&format!("{TAB}&state=deactivated")).await.says("No users in this state");

    let preview = ada.post(&at("preview"), &[]).await.says("has failed.").says("2 users would be created");
    preview.form("/start").submit(&mut ada).await.says("Provisioning was started.");
    ada.post(&at("sync"), &[]).await.says("The sync was requested.");

    let moved = ada.get(&at("edit")).await.form("/edit").with(&[("url", receiver("other").as_str())]);
    moved.submit(&mut ada).await.answers(422, "never sent to a new URL");
    moved.with(&[("token", TOKEN)]).submit(&mut ada).await.says("all links were forgotten");
    assert_eq!(stored().await["state"], "paused");
    assert_eq!(stored().await["rejects_duplicates"], false);
    // That preview was of other settings.
    let mut stale = preview.form("/start");
    stale.values.retain(|(name, _)| name != "once");
    stale.values.push(("once".to_owned(), "00000000-0000-4000-8000-000000000001".to_owned()));
    stale.submit(&mut ada).await.answers(412, "Someone else has changed this");

    account.send(&world, 0, "PATCH", SETTINGS, json!({"state": "removals_only"})).await.is(200);
    ada.get(TAB).await.says("Only removals are sent.");
    ada.get("").await.says("applications/vault?tab=provisioning");
    ada.post(&at("pause"), &[]).await.says("Provisioning was paused.");

    ada.get(&at("remove")).await.says("the token and all links are deleted");
    ada.post(&at("remove"), &[]).await.says("Provisioning was removed.").says("Set up provisioning");
}

#[tokio::test]
async fn provisioning_is_only_for_those_who_may_read_users() {
    let world = World::new();
    let Company { account, .. } = Company::new(&world).await;
    account.send(&world, 0, "PUT", SETTINGS, json!({"url": receiver("scim"), "token": TOKEN})).await.is(200);
    account.role(&world, "apps", &["iam:clients:read", "iam:clients:write"]).await;
    account.user(&world, "dan", &["apps"]).await;

    let mut dan = Visitor::sign_in(&world, &account, "dan").await;
    assert!(!dan.get(TAB).await.says("Vault").text.contains("tab=provisioning"));
    dan.get(&at("edit")).await.answers(403, "iam:users:read");
    dan.get("/applications/vault/delete").await.says("Provisioned users stay active");
}

#[tokio::test]
async fn orphans_are_queued_only_after_a_preview() {
    let world = World::new();
    let Company { account, .. } = Company::new(&world).await;
    account.send(&world, 0, "PUT", SETTINGS, json!({"url": receiver("scim"), "token": TOKEN})).await.is(200);
    let mut ada = Visitor::sign_in(&world, &account, &account.email).await;

    let list = ada.get(&at("orphans")).await.says("This list is incomplete.").says("Nothing is sent now.");
    assert!(!list.text.contains("No orphaned accounts"));
    ada.get(&at("orphans.csv")).await.says("Incomplete.");
    let mut form = list.form("/deactivate");
    form.submit(&mut ada).await.answers(400, "Select at least one account.");

    form.values.push(("account".to_owned(), json!(["7", "<lea>", "No matching user"]).to_string()));
    let preview = form.submit(&mut ada).await.says("Deactivate these accounts");
    assert!(!preview.text.contains("<lea>"));
    ada.get(&at("deactivations")).await.says("No deactivations were requested");
    preview.form("/deactivate").submit(&mut ada).await.says("Not sent yet");
}
