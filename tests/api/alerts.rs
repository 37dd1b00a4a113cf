//! Alerts in a cluster. `src/domain/protocols/openid/tests/alerts.rs` tests their rules.

use serde_json::json;
use support::client::Client;
use support::harness::{Account, Own, PASSWORD, TEST_TIMEOUT, World, eventually, unique};
use tokio::time::Instant;

/// The ID of an open alert. If there is none, it raises one.
pub(crate) async fn open_alert(client: &Client, account: &Account) -> String {
    if account.ask(client, 0, "GET", "/alerts").await.is(200).items().is_empty() {
        let user = account.user(client, &format!("guessed-{}", unique()), &[]).await;
        let rule = json!({"spraying_users": 0, "user_failures": 1, "email": false});
        account.send(client, 0, "PATCH", "/settings", json!({"alerts": rule})).await.is(200);
        account.sign_in(client, 0, &user.name, "a guess").await.is(401);
        account.send(client, 0, "PATCH", "/settings", json!({"alerts": null})).await.is(200);
    }

    let listed = account.ask(client, 0, "GET", "/alerts").await.is(200);
    listed.items()[0]["id"].as_str().unwrap().to_owned()
}

#[tokio::test]
async fn spraying_over_all_nodes_and_beyond_the_rate_limit_raises_one_alert() {
    let cluster = Own::start(3, "trusted_proxies = ['127.0.0.1']\nrate_limit_login = '5/hour'\n").await;
    let account = Account::open(&cluster).await;
    for number in 0..30 {
        let body = json!({"login": format!("nobody-{number}"), "password": "a guess"});
        let address = format!("2001:db8::{number}");
        let guess = cluster.post(number, account.at("/sign-in")).json(&body);
        guess.header("x-forwarded-for", &address).await.is(if number < 5 { 401 } else { 429 });
    }

    let alert = eventually("an alert about 30 users", async || {
        let listed = account.ask(&cluster, 1, "GET", "/alerts").await.is(200);
        listed.items().iter().find(|alert| alert["users"] == 30).cloned()
    })
    .await;
    assert_eq!(alert["address"], "2001:db8::/64");

    for (action, count) in [("alert.password_spraying", 1), ("session.refuse", 5)] {
        let path = format!("/audit?action={action}&address=2001:db8::/64");
        assert_eq!(account.ask(&cluster, 2, "GET", &path).await.is(200).items().len(), count);
    }
    let limited =
        account.ask(&cluster, 0, "GET", "/audit?trail=checks&action=session.rate-limit").await.is(200);
    assert!(!limited.items().is_empty() && !limited.json.to_string().contains("nobody"));

    let path = format!("/alerts/{}", alert["id"].as_str().unwrap());
    account.ask(&cluster, 2, "DELETE", &path).await.is(204);
    account.ask(&cluster, 0, "DELETE", &path).await.is(404);
}

#[tokio::test]
async fn no_password_from_a_blocked_address_is_checked_or_counted() {
    let cluster = Own::start(3, "trusted_proxies = ['127.0.0.1']\nrate_limit_login = 'off'\n").await;
    let account = Account::open(&cluster).await;
    let ann = account.user(&cluster, "ann", &[]).await;
    let sign_in = |node, address: &str, password: &str| {
        let body = json!({"login": ann.name, "password": password});
        cluster.post(node, account.at("/sign-in")).json(&body).header("x-forwarded-for", address)
    };

    account.ask(&cluster, 0, "PUT", "/blocked-addresses/127.0.0.1").await.is(400);
    account.ask(&cluster, 0, "PUT", "/blocked-addresses/2001:db8::1").await.is(204);
    let listed = account.ask(&cluster, 1, "GET", "/blocked-addresses").await.is(200);
    assert_eq!(listed.items()[0]["address"], "2001:db8::/64");

    for node in 0..12 {
        sign_in(node, "2001:db8::2", if node == 0 { PASSWORD } else { "a guess" }).await.is(429);
    }
    sign_in(1, "203.0.113.7", PASSWORD).await.is(200);

    account.ask(&cluster, 2, "DELETE", "/blocked-addresses/2001:db8::%2F64").await.is(204);
    sign_in(0, "2001:db8::2", PASSWORD).await.is(200);
}

#[tokio::test]
async fn a_new_leader_continues_the_count() {
    let cluster = Own::start(3, "rate_limit_login = 'off'\n").await;
    let account = Account::open(&cluster).await;
    for number in 0..10 {
        if number == 5 {
            let leader = cluster.leader().await;
            cluster.nodes[leader]
                .cluster()
                .transfer_leader(None, Instant::now() + TEST_TIMEOUT)
                .await
                .unwrap();
            cluster.leader().await;
        }
        account.sign_in(&cluster, number, &format!("nobody-{number}"), "a guess").await.is(401);
    }

    assert_eq!(account.ask(&cluster, 0, "GET", "/alerts").await.is(200).items().len(), 1);
}

#[tokio::test]
async fn the_hash_of_an_unknown_login_is_keyed_for_each_account() {
    let world = World::new();
    let mut targets = Vec::new();
    for account in [world.account().await, world.account().await] {
        for node in 0..2 {
            account.sign_in(&world, node, "hunter2", "a guess").await.is(401);
        }
        let refused = account.ask(&world, 0, "GET", "/audit?action=session.refuse").await.is(200);
        targets.extend(refused.items().iter().map(|record| record["target"].clone()));
    }

    assert_eq!(targets[0], targets[1]);
    assert_ne!(targets[1], targets[2]);
}

#[tokio::test]
async fn a_patch_keeps_the_other_alert_settings() {
    let world = World::new();
    let account = world.account().await;
    account.send(&world, 0, "PATCH", "/settings", json!({"alerts": {"spraying_users": 20}})).await.is(200);
    let merged = account.send(&world, 1, "PATCH", "/settings", json!({"alerts": {"email": true}})).await;
    assert_eq!(
        merged.is(200).json["alerts"],
        json!({"spraying_users": 20, "user_failures": 15, "email": true})
    );

    for count in [-1, 51, 256] {
        let patch = json!({"alerts": {"spraying_users": count}});
        let response = account.send(&world, 0, "PATCH", "/settings", patch).await.is(400);
        assert!(response.text("detail").contains("at most 50"), "{count}");
    }
}
