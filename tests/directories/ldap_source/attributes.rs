//! Attributes and end dates that users get from their entries.

use std::sync::Arc;
use std::time::{Duration, SystemTime};

use serde_json::{Value, json};
use support::clock::Forward;
use support::harness::{Own, eventually};

use super::{Corp, SETTINGS, add_users};

async fn attributes_of(corp: &Corp, user: &str) -> Value {
    corp.get(&format!("/users/{user}/attributes")).await
}

#[tokio::test]
async fn mapped_attributes_follow_the_entry_and_others_stay_editable() {
    let corp = Corp::active_directory(1).await;
    corp.server.add_user("ann");
    corp.server.set("ann", "department", &["R&D \"Labs\""]);
    corp.server.set("ann", "proxyAddresses", &["smtp:b", "smtp:a"]);
    corp.change(json!({"user_attributes": {"department": "department", "aliases": "proxyAddresses[]"}}))
        .await;

    corp.sign_in("ann").await.is(200);
    let mut expected = json!({"department": "R&D \"Labs\"", "aliases": ["smtp:a", "smtp:b"]});
    assert_eq!(attributes_of(&corp, "ann").await, expected);

    expected["plan"] = json!({"seats": 2});
    corp.send("PUT", "/users/ann/attributes", expected).await.is(200);
    corp.send("PUT", "/users/ann/attributes", json!({"department": "Board"})).await.is(409);

    corp.server.set("ann", "department", &["Sales"]);
    corp.server.set("ann", "proxyAddresses", &[&"x".repeat(9_000)]);
    assert!(corp.sync(json!({})).await["skipped"][0]["reason"].as_str().unwrap().contains("8 KiB"));
    assert_eq!(attributes_of(&corp, "ann").await, json!({"department": "Sales", "plan": {"seats": 2}}));
}

#[tokio::test]
async fn an_attribute_that_everybody_loses_at_once_is_held() {
    let corp = Corp::active_directory(1).await;
    for name in add_users(&corp, 70) {
        // Together they are more than one log entry holds.
        corp.server.set(&name, "info", &[&"i".repeat(8_000)]);
    }
    corp.change(json!({"user_attributes": {"info": "info"}})).await;
    assert_eq!(corp.sync(json!({})).await["counts"]["users_created"], 70);

    corp.server.hide("info", "");
    corp.sign_in("user0").await.is(200);
    assert_eq!(corp.sync(json!({})).await["state"], "held");
    assert!(attributes_of(&corp, "user0").await["info"].is_string());

    corp.sync(json!({"confirm": true})).await;
    assert_eq!(attributes_of(&corp, "user0").await, json!({}));
}

#[tokio::test]
async fn an_account_expires_on_time_and_the_directory_can_extend_it() {
    let clock = Arc::new(Forward::default());
    let corp = Corp::on(Own::start_by_with(1, &clock, SETTINGS).await, true).await;
    let seconds = SystemTime::UNIX_EPOCH.elapsed().unwrap().as_secs() + 11_644_473_600 + 120;
    corp.server.add_user("ann");
    corp.server.set("ann", "accountExpires", &[&format!("{seconds}0000000")]);
    corp.sign_in("ann").await.is(200);
    assert!(corp.get("/users/ann").await["expires_at"].is_string());

    corp.cluster.pass(&clock, Duration::from_secs(121)).await;
    eventually("the expiry", async || (corp.status("ann").await == "disabled").then_some(())).await;
    assert_eq!(corp.records("user.disable").await, ["expired"]);

    corp.server.set("ann", "accountExpires", &["0"]);
    corp.sync(json!({})).await;
    let user = corp.get("/users/ann").await;
    assert!(user["status"] == "active" && user["expires_at"].is_null(), "{user}");
}

#[tokio::test]
async fn neither_an_acl_nor_a_restore_changes_the_end_date_of_an_entry() {
    let corp = Corp::open_ldap(1).await;
    corp.server.add_user("ann");
    corp.server.set("ann", "pwdEndTime", &["29980101000000Z"]);
    corp.sync(json!({})).await;
    let path = format!("/v1/cluster/backup?account={}", corp.account.id);
    let backup = corp.cluster.get(0, path).by(&corp.operator).await.is(200).body;

    corp.server.set("ann", "pwdEndTime", &["29990101000000Z"]);
    corp.sync(json!({})).await;
    let path = format!("/v1/cluster/accounts/{}/restore", corp.account.id);
    corp.cluster.post(0, path).by(&corp.operator).body(backup).await.is(200);
    corp.server.hide("pwdEndTime", "");
    corp.sync(json!({})).await;

    let user = corp.get("/users/ann").await;
    assert!(user["status"] == "active" && user["expires_at"].as_str().unwrap().starts_with("2999"), "{user}");
}

#[tokio::test]
async fn the_last_ssh_key_of_a_directory_is_removed_at_once() {
    let corp = Corp::active_directory(1).await;
    add_users(&corp, 8);
    corp.server.set("user0", "sshPublicKey", &["ssh-ed25519 AAAAC3N1"]);
    corp.change(json!({"user_attributes": {"sshPublicKey": "sshPublicKey"}})).await;
    corp.sync(json!({})).await;
    assert_eq!(attributes_of(&corp, "user0").await, json!({"sshPublicKey": ["ssh-ed25519 AAAAC3N1"]}));

    corp.server.set("user0", "sshPublicKey", &[]);
    corp.sign_in("user0").await.is(200);
    assert_eq!(attributes_of(&corp, "user0").await, json!({}));
}
