//! The console shows what is left to do after a user was disabled or deleted.

use serde_json::json;
use support::console::Visitor;
use support::harness::World;
use support::offboarding::{create_applications, hire};

use crate::user::undo;

#[tokio::test]
async fn disabling_shows_the_applications_that_were_not_notified() {
    let world = World::new();
    let account = world.account().await;
    let orders = create_applications(&world, &account).await;
    let ann = hire(&world, &account, &orders, "ann").await;
    let mut admin = Visitor::sign_in(&world, &account, &account.email).await;
    let page = format!("/users/{}", ann.id);
    admin.get(&format!("{page}/export")).await.says("\"used_applications\":[{");

    let disabled = admin.post(&format!("{page}/disable"), &[]).await.says("1 open");
    let disabled = disabled.says("A session there may continue").says("verify access tokens offline");
    admin.get("").await.says("1 offboarding is incomplete");
    admin.get("/offboardings").await.says("<bdi>ann</bdi>").says("<bdi>Orders</bdi>");
    admin.get("/offboardings?since=2020-01-01&until=").await.says("<bdi>ann</bdi>").says("from 2020-01-01");
    admin.get("/offboardings?until=2020-01-01").await.says("No leavers");
    admin.get("/offboardings.csv?since=2020-01-01").await.says("Orders");

    account.role(&world, "reader", &["iam:users:read"]).await;
    account.user(&world, "ben", &["reader"]).await;
    let mut reader = Visitor::sign_in(&world, &account, "ben").await;
    assert!(!reader.get(&format!("{page}/offboarding")).await.says("1 open").text.contains("Mark as done"));

    undo(&mut admin, &disabled).await.says("can sign in again");
    admin.get(&format!("{page}?tab=offboarding")).await.says("How access would end");
    admin.get("/offboardings").await.says("Nothing is open");
}

#[tokio::test]
async fn a_deleted_user_keeps_a_page_until_all_is_done() {
    let world = World::new();
    let account = world.account().await;
    let orders = create_applications(&world, &account).await;
    let ann = hire(&world, &account, &orders, "ann").await;
    let mut admin = Visitor::sign_in(&world, &account, &account.email).await;

    let deleted = admin.post(&format!("/users/{}/delete-now", ann.id), &[("name", "ann")]).await;
    let deleted = deleted.says("was deleted permanently").says("kept for 90 days");
    let done = deleted.form("/confirm-offboarding").submit(&mut admin).await;
    done.says("Marked as done by <bdi>").says(">Complete<");
}

#[tokio::test]
async fn several_items_are_confirmed_at_once() {
    let world = World::new();
    let account = world.account().await;
    for id in ["aws", "crm", "wiki"] {
        let client = json!({"id": id, "name": id, "redirect_uris": ["https://stories.test/callback"]});
        account.send(&world, 0, "POST", "/clients", client).await.is(201);
    }
    account.send(&world, 0, "PATCH", "/settings", json!({"strict_offboarding": true})).await.is(200);
    let page = format!("/users/{}", account.user(&world, "omar", &[]).await.id);
    let mut admin = Visitor::sign_in(&world, &account, &account.email).await;
    admin.post(&format!("{page}/disable"), &[]).await.says("3 open").says("Mark selected as done");

    let confirm = format!("{page}/confirm-offboarding");
    admin.post(&confirm, &[]).await.answers(400, "Select the applications");
    admin.post(&confirm, &[("client", "aws"), ("client", "wiki")]).await.says("1 open");
}

#[tokio::test]
async fn unopened_applications_can_be_confirmed_and_exported() {
    let world = World::new();
    let account = world.account().await;
    let aws = json!({"id": "aws", "name": "AWS", "redirect_uris": ["https://stories.test/callback"]});
    account.send(&world, 0, "POST", "/clients", aws).await.is(201);
    account.send(&world, 0, "PATCH", "/settings", json!({"strict_offboarding": true})).await.is(200);
    let page = format!("/users/{}", account.user(&world, "omar", &[]).await.id);
    let mut admin = Visitor::sign_in(&world, &account, &account.email).await;

    let cli = json!({"name": "CLI", "redirect_uris": ["http://127.0.0.1/"], "keeps_no_accounts": true});
    account.send(&world, 0, "POST", "/clients", cli).await.is(201);

    let disabled = admin.post(&format!("{page}/disable"), &[]).await.says("1 open").says("never opened");
    admin.get("").await.says("1 offboarding is incomplete");
    admin.get("/offboardings").await.says("<bdi>AWS</bdi>");

    disabled.form("/confirm-offboarding").submit(&mut admin).await.says(">Complete<").says(">Confirmed<");
    for format in ["csv", "json"] {
        let file = admin.get(&format!("{page}/offboarding/export?format={format}")).await;
        file.says("\"confirmed\"").says(&account.email);
    }
}
