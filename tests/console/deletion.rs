//! Users who are deleted and kept, people who delete themselves, and what they take with them.

use std::sync::Arc;

use conclave::app::Failure;
use conclave::auth::kek::Kek;
use conclave::clock::Clock;
use conclave::telemetry::Metrics;
use serde_json::{Value, json};
use support::browser::{Browser, hidden};
use support::client::Client;
use support::clock::Forward;
use support::console::Visitor;
use support::harness::{Account, OPENID_BASE, Own, PASSWORD, Prepared, World, eventually, is_serving};
use support::nodes::start_node_by;
use support::phone::Phone;
use tokio::time::Duration;

use crate::cluster::{admin, enter, token};
use crate::user::undo;

#[tokio::test]
async fn a_deleted_user_is_out_at_once_and_comes_back_with_one_click() {
    let world = World::new();
    let account = world.account().await;
    let ann = json!({"name": "ann", "email": "ann@stories.test", "password": PASSWORD});
    account.send(&world, 0, "POST", "/users", ann).await.is(201);
    let ann = account.member(&world, "ann").await;
    let mut admin = Visitor::sign_in(&world, &account, &account.email).await;
    let page = format!("/users/{}", ann.id);
    admin.get(&page).await.says("Delete user");
    let deleted = admin.post(&format!("{page}/delete"), &[]).await.says("can be restored for 7 days");
    let deleted = deleted.says("The deletion becomes permanent").says(">Restore<");
    assert!(
        deleted.text.contains("off\">Deleted<") && !deleted.text.contains("<b>Disabled</b>"),
        "{}",
        deleted.text
    );
    let shown = account.ask(&world, 0, "GET", &format!("/users/{}", ann.id)).await.is(200).json;
    assert!(shown["deletion_due_at"].is_string(), "{shown}");
    for node in 0..3 {
        account.sign_in(&world, node, "ann", PASSWORD).await.is(401);
    }
    // The name and the address are taken until then.
    let again = json!({"name": "ann", "password": PASSWORD});
    account.send(&world, 1, "POST", "/users", again).await.says(409, "name_taken");
    let invited = admin.post("/invitations/send", &[("emails", "ann@stories.test")]).await;
    invited.answers(422, "were deleted less than 7 days ago");

    let restored = undo(&mut admin, &deleted).await.says("was restored").says("Delete user");
    account.sign_in(&world, 0, "ann", PASSWORD).await.is(200);
    undo(&mut admin, &restored).await.says("The deletion becomes permanent");
    // Programs keep users as they enable them.
    account.ask(&world, 2, "POST", "/users/ann/enable").await.is(200);
    let kept = admin.get(&page).await.says("Delete user");
    assert!(!kept.text.contains("The deletion becomes permanent"), "{}", kept.text);
}

#[tokio::test]
async fn undo_lets_nobody_in_who_was_shut_out() {
    let world = World::new();
    let account = world.account().await;
    let ann = account.user(&world, "ann", &[]).await;
    let mut admin = Visitor::sign_in(&world, &account, &account.email).await;
    let page = format!("/users/{}", ann.id);
    let disabled = admin.post(&format!("{page}/disable"), &[]).await.says("signed out of Conclave");
    let deleted = admin.post(&format!("{page}/delete"), &[]).await.says("can be restored for 7 days");
    // Whoever had disabled her has not seen that.
    undo(&mut admin, &disabled).await.answers(412, "Someone has deleted this user");
    undo(&mut admin, &deleted).await.says("restored, and is still disabled").says("<b>Disabled</b>");
    account.sign_in(&world, 0, "ann", PASSWORD).await.is(401);
    admin.post(&format!("{page}/restore"), &[]).await.says("No changes were needed");
}

#[tokio::test]
async fn people_delete_themselves_where_they_may_and_can_think_again() {
    let world = World::new();
    let account = world.account().await;
    account.user(&world, "bob", &[]).await;
    let mut bob = Visitor::sign_in(&world, &account, "bob").await;
    assert!(!bob.get("/me/data").await.text.contains("/delete\""));
    bob.get("/me/delete").await.says("Only an administrator can delete your account");
    bob.post("/me/delete", &[]).await.answers(403, "Only an administrator");

    let allow = json!({"users_delete_themselves": true});
    account.send(&world, 0, "PATCH", "/settings", allow).await.is(200);
    bob.get("/me/data").await.says("/delete\">Delete my account");
    bob.get("/me/delete").await.says("you can sign in and keep it");
    // The second time as by a double click, at another node.
    for _ in 0..2 {
        let left = bob.post("/me/delete", &[("once", "a-form")]).await;
        left.says("Your account will be deleted on 20").says("sign in and keep it");
    }
    assert!(bob.get("/me").await.path.contains("/sign-in"), "the session goes on");

    // The next sign-in offers to stay, and then leads to where it was to lead.
    let page = bob.get("/me").await;
    let fields = hidden(&page.text);
    let fields = fields.iter().map(|(name, value)| (name.as_str(), value.as_str()));
    let form: Vec<(&str, &str)> = fields.chain([("login", "bob"), ("password", PASSWORD)]).collect();
    let offer = bob.post(&format!("/oidc/{}/sign-in", account.id), &form).await.says("Keep my account");
    bob.get("/me").await.says("Your account will be deleted");
    let then = offer.field("then");
    assert!(then.ends_with(&format!("/me/{}", account.id)), "{then}");
    let kept = bob.post("/me/stay", &[("then", then.as_str())]).await.says("will not be deleted");
    assert!(kept.text.contains(&format!("href=\"{then}\"")), "{}", kept.text);
    assert!(!bob.get("/me").await.text.contains("Your account will be deleted"));
    let elsewhere = bob.get("/me/stay?then=https://evil.example/").await;
    assert!(!elsewhere.text.contains("evil.example"), "{}", elsewhere.text);
}

#[tokio::test]
async fn a_root_user_who_leaves_closes_the_account_and_is_told_so() {
    let world = World::new();
    let account = world.account().await;
    let bob = account.user(&world, "bob", &[]).await;
    let mut ada = Visitor::sign_in(&world, &account, &account.email).await;
    ada.get("/me/data").await.says("Close this account");
    let page = ada.get("/me/delete").await.says("2 users are signed out");
    for _ in 0..2 {
        let closed = ada.post(&page.path, &[("once", "a-form"), ("name", account.email.as_str())]).await;
        closed.says(&format!("conclave account reopen {}", account.id));
    }
    // Another form is not that one.
    assert_eq!(ada.post(&page.path, &[("once", "another"), ("name", "ada")]).await.status, 404);
    world.get(1, account.at("/users/me")).by(&bob.token).await.is(401);
}

#[tokio::test]
async fn all_that_is_known_of_a_user_is_one_file() {
    let world = World::new();
    let account = world.account().await;
    account.role(&world, "reader", &["iam:users:read"]).await;
    let ann = account.user(&world, "ann", &["reader"]).await;
    let eve = account.user(&world, "eve", &[]).await;
    // More records than are read at once, and none of them about the user.
    let pair = [
        json!({"action": "create_role", "name": "passing"}),
        json!({"action": "delete_role", "role": "passing"}),
    ];
    let actions: Vec<&Value> = pair.iter().cycle().take(100).collect();
    for node in 0..11 {
        account.send(&world, node, "POST", "/transactions", json!({"actions": actions})).await.is(200);
    }
    account.ask(&world, 0, "POST", "/users/ann/disable").await.is(200);
    account.ask(&world, 1, "POST", "/users/ann/enable").await.is(200);
    let mut admin = Visitor::sign_in(&world, &account, &account.email).await;
    let export = format!("/users/{}/export", ann.id);
    admin.get(&format!("/users/{}", ann.id)).await.says(&export);
    let text = admin.get(&export).await.says("\"conclave user 1\"").text;
    let file: Value = serde_json::from_str(&text).unwrap();
    assert_eq!((&file["name"], &file["roles"]), (&json!("ann"), &json!(["reader"])));
    let records = file["activity"].as_array().unwrap();
    let actions: Vec<&str> = records.iter().filter_map(|record| record["action"].as_str()).collect();
    for action in ["user.create", "user.disable", "user.enable", "session.open"] {
        assert!(actions.contains(&action), "{action}: {actions:?}");
    }
    assert!(!text.contains(&eve.id) && !text.contains("argon2"), "{text}");

    // Whoever may not read the parts elsewhere does not get them here.
    let mut reader = Visitor::sign_in(&world, &account, "ann").await;
    let other = format!("/users/{}", eve.id);
    assert!(!reader.get(&other).await.text.contains("/export\""));
    reader.get(&format!("{other}/export")).await.answers(403, "iam:sessions:read");
    // Everybody gets their own, without the names of those who administer them.
    reader.get("/me/data").await.says("/export\"");
    let own = reader.get("/me/export").await.says("\"user.disable\"").text;
    let own: Value = serde_json::from_str(&own).unwrap();
    assert_eq!(own["name"], json!("ann"));
    let disabled =
        own["activity"].as_array().unwrap().iter().find(|record| record["action"] == "user.disable");
    assert_eq!(disabled.unwrap()["by"], json!("an administrator"));
}

#[tokio::test]
async fn data_is_taken_along_with_a_second_factor_that_was_shown_lately() {
    let clock = Arc::new(Forward::default());
    let own = Own::start_by(1, &clock).await;
    let account = admin(&own, &token(&own.data(0).with_file_name("conclave.kek"))).await;
    let phone = Phone::enrol(&own, &account, &account.token).await;
    let (mut visitor, _) = enter(&own, &account, Some(&phone)).await;
    visitor.get("/me/export").await.says("\"conclave user 1\"");
    clock.pass(Duration::from_mins(11));
    let page = visitor.get("/me/export").await.says("name=\"password\"");
    assert!(page.path.contains("/sign-in"), "{}", page.path);
}

#[tokio::test]
async fn after_7_days_the_leader_deletes() {
    let folder = tempfile::tempdir().unwrap();
    let prepared = Prepared::new(folder.path(), 1, "");
    let clock = Arc::new(Forward::default());
    let by = Arc::clone(&clock) as Arc<dyn Clock>;
    let node = start_node_by(&prepared.config(0), Arc::new(Metrics::new()), by).await.unwrap();
    let client = Client::new(prepared.http.clone());
    eventually("a node that serves", async || is_serving(&node).then_some(())).await;
    let key = Kek::read_file(&folder.path().join("conclave.kek")).unwrap();
    let base = json!({"base": OPENID_BASE});
    client.put(0, "/v1/cluster/openid").by(key.operator_token().expose()).json(&base).await.is(200);
    let account = Account::open(&client).await;
    let ann = account.user(&client, "ann", &[]).await;
    let mut admin = Visitor { browser: Browser::new(&client), account: account.id.clone() };
    let page = admin.get("/me").await;
    let fields = hidden(&page.text);
    let fields = fields.iter().map(|(name, value)| (name.as_str(), value.as_str()));
    let typed = [("login", account.email.as_str()), ("password", PASSWORD), ("keep", "yes")];
    let form: Vec<_> = fields.chain(typed).collect();
    admin.post(&format!("/oidc/{}/sign-in", account.id), &form).await.says("My account");
    admin.post(&format!("/users/{}/delete", ann.id), &[]).await.says("The deletion becomes permanent");

    let status = async || {
        let found = account.sign_in(&client, 0, &account.email, PASSWORD).await.is(200).text("access_token");
        client.get(0, account.at(&format!("/users/{}", ann.id))).by(&found).await.status
    };
    clock.pass(Duration::from_hours(7 * 24 - 1));
    // Who is kept signed in still has to say who they are, for the console.
    admin.get(&format!("/oidc/{}/apps", account.id)).await.says("You are signed in as");
    assert!(admin.get("/me").await.path.contains("/sign-in"));
    assert_eq!(node.app().delete_due_users().await, Ok::<(), Failure>(()));
    assert_eq!(status().await, 200);
    clock.pass(Duration::from_hours(2));
    assert_eq!(node.app().delete_due_users().await, Ok(()));
    assert_eq!(status().await, 404);
    let again = json!({"name": "ann", "password": PASSWORD});
    let token = account.sign_in(&client, 0, &account.email, PASSWORD).await.is(200).text("access_token");
    client.post(0, account.at("/users")).by(&token).json(&again).await.is(201);
    node.stop().await;
}

#[tokio::test]
async fn the_api_restores_a_user_as_they_were() {
    let world = World::new();
    let account = world.account().await;
    account.user(&world, "ann", &[]).await;
    let ask = async |method, path: &str| account.ask(&world, 0, method, &format!("/users/ann/{path}")).await;

    for status in ["active", "disabled"] {
        ask("DELETE", "deletion").await.is(404);
        assert_eq!(ask("PUT", "deletion").await.is(200).json["status"], "disabled");
        let restored = ask("DELETE", "deletion").await.is(200).json;
        assert!(restored["status"] == status && restored.get("deletion_due_at").is_none(), "{restored}");
        ask("POST", "disable").await.is(200);
    }
}
