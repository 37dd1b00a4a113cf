//! Webhooks with names and denials. The suite `siem` has the leader change, and validates the events.

use serde_json::{Value, json};
use support::harness::{Account, Own, PASSWORD, eventually};

use super::receiver::Receiver;
use super::{ALLOWED, visitor};

async fn wait_for(receiver: &Receiver, pointer: &str, action: &str) -> Value {
    eventually("the event arrives", async || {
        receiver
            .got()
            .into_iter()
            .map(|got| got.body)
            .find(|body| body.pointer(pointer).and_then(Value::as_str) == Some(action))
    })
    .await
}

#[tokio::test]
async fn denials_and_names_reach_only_the_webhooks_that_ask_for_them() {
    let cluster = Own::start(3, ALLOWED).await;
    let account = Account::open(&cluster).await;
    let plain = Receiver::open(&[]).await;
    let described = Receiver::open(&[]).await;
    let ocsf = Receiver::open(&[]).await;
    for new in [
        json!({"url": plain.url()}),
        json!({"url": described.url(), "describe": true, "denials": true}),
        json!({"url": ocsf.url(), "format": "ocsf", "denials": true}),
    ] {
        account.send(&cluster, 0, "POST", "/webhooks", new).await.is(201);
    }

    let ivan = json!({"name": "ivan", "passwordless": true});
    account.send(&cluster, 0, "POST", "/users", ivan).await.is(201);
    account.sign_in(&cluster, 1, "ivan", PASSWORD).await.is(401);

    let denial = wait_for(&described, "/type", "session.deny").await;
    assert_eq!(denial["trail"], "denials");
    assert_eq!(denial["data"]["targets"][0]["login"], "ivan");
    let denial = wait_for(&ocsf, "/metadata/event_code", "session.deny").await;
    assert_eq!(denial["user"]["name"], "ivan");
    assert_eq!(denial["status"], "Failure");

    account.user(&cluster, "amara", &[]).await;
    assert_eq!(wait_for(&described, "/type", "session.open").await["data"]["actor"]["login"], "amara");
    assert!(!wait_for(&plain, "/type", "session.open").await.to_string().contains("amara"));
    assert!(plain.got().iter().all(|got| got.body.get("trail").is_none()));

    let mut root = visitor(&cluster, &account).await;
    root.get("/audit/export?format=ocsf&denials=true")
        .await
        .says(denial["metadata"]["uid"].as_str().unwrap());
}

#[tokio::test]
async fn names_require_the_permissions_to_read_them() {
    let cluster = Own::start(3, ALLOWED).await;
    let account = Account::open(&cluster).await;
    let receiver = Receiver::open(&[]).await;
    account
        .role(&cluster, "integrator", &["iam:webhooks:write", "iam:webhooks:read", "iam:audit:read"])
        .await;
    account.user(&cluster, "amara", &[]).await;
    let ben = account.user(&cluster, "ben", &["integrator"]).await;

    let new = json!({"url": receiver.url(), "format": "ocsf"});
    let id = account.send(&cluster, 0, "POST", "/webhooks", new.clone()).await.is(201).text("id");
    let path = format!("/webhooks/{id}");

    for (method, path, body, status) in [
        ("POST", "/webhooks", new, 403),
        ("POST", "/webhooks", json!({"url": receiver.url(), "describe": true}), 403),
        (
            "POST",
            "/webhooks",
            json!({"url": receiver.url(), "denials": true, "types": ["alert.password_spraying"]}),
            201,
        ),
        ("PATCH", path.as_str(), json!({"url": format!("{}/other", receiver.url())}), 403),
        ("PATCH", path.as_str(), json!({"state": "paused"}), 200),
    ] {
        cluster.ask(0, method, account.at(path)).by(&ben.token).json(&body).await.is(status);
    }

    let tested = account.ask(&cluster, 0, "POST", &format!("{path}/test")).await.is(200);
    assert_eq!(tested.text("answer"), "200", "the body of a response could quote names");
    let events = cluster.get(0, account.at("/audit/ocsf")).by(&ben.token).await.is(200);
    assert!(!events.json.to_string().contains("amara"));
}
