//! Users and memberships that end by themselves.

use std::sync::Arc;
use std::time::Duration;

use conclave::clock::{Clock, LogTime, SystemClock, rfc3339};
use conclave::node::Node;
use conclave::telemetry::Metrics;
use serde_json::json;
use support::client::Client;
use support::clock::Forward;
use support::harness::{Account, PASSWORD, Prepared, World, eventually, is_serving};
use support::nodes::start_node_by;
use support::tokens::claims;

const MINUTE: Duration = Duration::from_mins(1);

fn in_a_minute() -> LogTime {
    LogTime(SystemClock.now().0 + 60_000)
}

async fn start(prepared: &Prepared, clock: &Arc<Forward>) -> Node {
    let clock = Arc::clone(clock) as Arc<dyn Clock>;
    let node = start_node_by(&prepared.config(0), Arc::new(Metrics::new()), clock).await.unwrap();
    eventually("a node that serves", async || is_serving(&node).then_some(())).await;
    node
}

#[tokio::test]
async fn dates_are_set_with_the_rest_and_shown_in_lists() {
    let world = World::new();
    let account = world.account().await;
    let send = async |method, path, body| account.send(&world, 0, method, path, body).await;
    let (end, shown) = ("31 March 2099", "2099-03-31T23:59:59.000Z");

    let past = json!({"name": "amara", "passwordless": true, "expires_at": "2020-01-01"});
    send("POST", "/users", past).await.says(400, "invalid_value");
    let new = json!({"name": "amara", "passwordless": true, "expires_at": end});
    let created = send("POST", "/users", new).await.is(201);
    assert_eq!(created.json["expires_at"], shown);

    send("PATCH", "/users/amara", json!({"expires_at": "01/02/2099"})).await.says(400, "invalid_value");
    send("PATCH", "/users/me", json!({"expires_at": end})).await.says(400, "invalid_value");
    let cleared = send("PATCH", "/users/amara", json!({"expires_at": null})).await.is(200);
    assert!(cleared.json["expires_at"].is_null() && cleared.tag() != created.tag());

    send("POST", "/groups", json!({"name": "ops"})).await.is(201);
    send("POST", "/groups/ops/members", json!({"member": "users/amara", "expires_at": end})).await.is(200);
    let kept = send("POST", "/groups/ops/members", json!({"member": "users/amara"})).await.is(200);
    assert_eq!(kept.json["changed"], false);
    send("PUT", "/groups/ops/members", json!({"members": ["users/amara"]})).await.is(200);

    for path in ["/groups/ops/members", "/users/amara/groups"] {
        let list = account.ask(&world, 1, "GET", path).await.is(200);
        assert_eq!(list.items()[0]["expires_at"], shown, "{path}");
    }
    let access = account.ask(&world, 1, "GET", "/users/amara/access").await.is(200);
    assert_eq!(access.json["groups"][0]["paths"][0]["steps"][0]["expires_at"], shown);
}

#[tokio::test]
async fn a_token_ends_by_the_earliest_date() {
    let world = World::new();
    let account = world.account().await;
    account.user(&world, "amara", &[]).await;
    account.send(&world, 0, "POST", "/groups", json!({"name": "ops"})).await.is(201);

    let end = in_a_minute();
    let member = json!({"member": "users/amara", "expires_at": rfc3339(end)});
    account.send(&world, 0, "POST", "/groups/ops/members", member).await.is(200);
    account.send(&world, 0, "PATCH", "/users/amara", json!({"expires_at": "2099-03-31"})).await.is(200);

    let signed = account.sign_in(&world, 0, "amara", PASSWORD).await.is(200);
    let token = claims(&signed.text("access_token"));
    assert_eq!(token["exp"], end.0 / 1_000);
    assert_eq!(signed.json["expires_in"], end.0 / 1_000 - token["iat"].as_u64().unwrap());
}

#[tokio::test(flavor = "multi_thread")]
async fn no_request_succeeds_after_all_nodes_were_stopped_across_a_date() {
    let folder = tempfile::tempdir().unwrap();
    let prepared = Prepared::new(folder.path(), 1, "");
    let clock = Arc::new(Forward::default());
    let node = start(&prepared, &clock).await;
    let client = Client::new(vec![prepared.http[0]; 3]);
    let account = Account::open(&client).await;
    let send = async |method, path, body| account.send(&client, 0, method, path, body).await;

    // Their tokens are older than the dates, and so outlast them.
    let contractor = account.user(&client, "contractor", &[]).await;
    let on_call = account.user(&client, "on-call", &[]).await;
    account.role(&client, "reader", &["iam:users:read"]).await;
    send("POST", "/groups", json!({"name": "ops"})).await.is(201);
    send("POST", "/bindings", json!({"principal": "groups/ops", "role": "reader", "on": "*"})).await.is(201);

    let end = rfc3339(in_a_minute());
    send("PATCH", "/users/contractor", json!({"expires_at": end})).await.is(200);
    send("POST", "/groups/ops/members", json!({"member": "users/on-call", "expires_at": end})).await.is(200);
    client.get(0, account.at("/users")).by(&on_call.token).await.is(200);

    node.stop().await;
    clock.pass(2 * MINUTE);
    let node = start(&prepared, &clock).await;

    // Each is held back until the leader has applied the date, and denied from then on.
    for (token, path, status) in [(&contractor.token, "/users/me", 401), (&on_call.token, "/users", 403)] {
        eventually("the expiry", async || {
            let response = client.get(0, account.at(path)).by(token).await;
            let is_pending = response.json["code"] == "busy" && response.header("retry-after").is_some();
            (!is_pending).then(|| drop(response.is(status)))
        })
        .await;
    }
    account.sign_in(&client, 0, "contractor", PASSWORD).await.is(401);
    client.get(0, account.at("/users/me")).by(&on_call.token).await.is(200);

    let expired = account.ask(&client, 0, "GET", "/users/contractor").await.is(200);
    assert_eq!((expired.text("status").as_str(), expired.text("expires_at")), ("disabled", end));
    let enabled = account.ask(&client, 0, "POST", "/users/contractor/enable").await.is(200);
    assert!(enabled.json["expires_at"].is_null());
    node.stop().await;
}
