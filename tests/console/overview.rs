//! The overview: first steps, what needs attention, and what each user may see of it.

use serde_json::json;
use support::console::Visitor;
use support::harness::World;

use crate::audit::name;

#[tokio::test]
async fn first_steps_follow_the_account_and_disappear_when_they_are_done() {
    let world = World::new();
    let account = world.account().await;
    let mut ada = Visitor::sign_in(&world, &account, &account.email).await;
    ada.get("").await.says("First steps").says(">0 of ").says("Invite your colleagues");
    account.user(&world, "ann", &[]).await;
    let client = json!({"name": "Wiki", "redirect_uris": ["https://wiki.example.com/back"]});
    account.send(&world, 1, "POST", "/clients", client).await.is(201);
    let page = ada.get("").await.says(">2 of ").says("2 users").says("1 application");
    page.says(&format!("created the application {}", name("Wiki")));

    let page = ada.post("/first-steps", &[]).await.says("hidden in this browser");
    assert!(!page.text.contains("Require MFA") && !ada.get("").await.text.contains("Require MFA"));
    ada.post("/first-steps", &[("show", &page.field("show"))]).await.says("Require MFA");

    // A user sees only the steps that they may take, and for this one they are all done.
    account.role(&world, "helpdesk", &["iam:users:read", "iam:users:write"]).await;
    account.user(&world, "ben", &["helpdesk"]).await;
    let page = Visitor::sign_in(&world, &account, "ben").await.get("").await.says("Invite users");
    for hidden in ["First steps", "New application", "Recent activity", "Active users", "Wiki"] {
        assert!(!page.text.contains(hidden), "{hidden}: {}", page.text);
    }
}

#[tokio::test]
async fn a_lockout_needs_the_attention_of_those_who_may_read_users() {
    let world = World::new();
    let account = world.account().await;
    account.role(&world, "auditor", &["iam:audit:read"]).await;
    account.user(&world, "ann", &["auditor"]).await;
    account.user(&world, "ben", &[]).await;
    let mut ada = Visitor::sign_in(&world, &account, &account.email).await;
    ada.get("").await.says("Nothing needs your attention");
    for _ in 0..5 {
        assert_ne!(account.sign_in(&world, 0, "ben", "wrong").await.status, 200);
    }
    ada.get("").await.says("1 user is locked out").says("/users?state=locked");
    ada.get("/audit").await.says(&format!("{} was locked out", name("ben")));
    Visitor::sign_in(&world, &account, "ann").await.get("").await.says("Nothing needs your attention");
}

#[tokio::test]
async fn an_expiring_secret_is_found_among_many_applications() {
    let world = World::new();
    let account = world.account().await;
    for number in 0..200 {
        let client = json!({"id": format!("a{number}"), "name": "Public", "type": "public"});
        account.send(&world, 0, "POST", "/clients", client).await.is(201);
    }
    for id in ["w", "x", "y", "z"] {
        account.send(&world, 0, "POST", "/clients", json!({"id": id, "name": id})).await.is(201);
        let secrets = format!("/clients/{id}/secrets");
        let first = account.ask(&world, 0, "GET", &secrets).await.is(200).items()[0]["secret_id"].clone();
        account.send(&world, 0, "POST", &secrets, json!({"expires_in": 86_400})).await.is(201);
        let revoked =
            account.ask(&world, 0, "DELETE", &format!("{secrets}/{}", first.as_str().unwrap())).await;
        assert!(revoked.status < 300, "{revoked:?}");
    }

    let mut ada = Visitor::sign_in(&world, &account, &account.email).await;
    ada.get("").await.says("The secret of \u{2068}w").says("1 more application needs a new secret");
}
