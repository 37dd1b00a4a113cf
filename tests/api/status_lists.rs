//! Token status lists of `/v1`. `revocation.rs` checks the bit after each way to end a session.

use conclave::auth::kek::Kek;
use serde_json::json;
use support::client::Client;
use support::console::Visitor;
use support::harness::{Account, Own, PASSWORD, World, eventually};
use support::status_lists::{Bit, enable};
use support::tokens::claims;

async fn refreshed(client: &Client, account: &Account, token: &str) -> String {
    let body = json!({"refresh_token": token});
    client.post(2, account.at("/tokens/refresh")).json(&body).await.is(200).text("access_token")
}

#[tokio::test]
async fn the_setting_applies_to_new_tokens_and_lists_outlive_it() {
    let world = World::new();
    let account = world.account().await;
    let ann = account.user(&world, "ann", &[]).await;
    assert_eq!(claims(&ann.token).get("status"), None);
    let mut ada = Visitor::sign_in(&world, &account, &account.email).await;
    ada.post("/settings/revocation", &[("status_lists", "true")]).await.says("were saved");
    let records = account.ask(&world, 1, "GET", "/audit?action=settings.update").await.is(200);
    assert_eq!(records.items()[0]["detail"], "status_lists: false -> true");
    let bit = Bit::of(&refreshed(&world, &account, &ann.refresh).await);

    account.send(&world, 0, "PATCH", "/settings", json!({"status_lists": null})).await.is(200);
    assert_eq!(claims(&account.member(&world, "ann").await.token).get("status"), None);
    assert!(!bit.is_set(&world, 0).await);
    account.ask(&world, 0, "DELETE", "/users/ann/sessions").await.is(204);
    assert!(bit.is_set(&world, 1).await);
}

#[tokio::test]
async fn a_list_is_only_at_its_own_path_and_is_no_access_token() {
    let world = World::new();
    let (account, other) = (world.account().await, world.account().await);
    enable(&world, &account).await;
    let path = Bit::of(&account.user(&world, "ann", &[]).await.token).path;
    for wrong in [path.replace(&account.id, &other.id), format!("{path}0")] {
        world.get(0, wrong).await.says(404, "status_list_not_found");
    }
    let of_openid = world.get(0, path.replace("/v1/accounts", "/oidc")).await.is(404);
    assert_eq!(of_openid.json["error"], "status_list_not_found");
    let list = world.get(1, &path).await.is(200).body;
    let reply =
        world.get(1, account.at("/users/status-lists/roles")).by(std::str::from_utf8(&list).unwrap()).await;
    assert_eq!(reply.is(401).header("access-control-allow-origin"), None);
}

#[tokio::test]
async fn lists_follow_the_rotation_of_keys() {
    let world = World::new();
    let account = world.account().await;
    enable(&world, &account).await;
    account.user(&world, "ann", &[]).await;
    for (node, immediately) in [false, true].into_iter().enumerate() {
        account.send(&world, 2, "POST", "/signing-keys", json!({"immediately": immediately})).await.is(201);
        assert!(!Bit::of(&account.member(&world, "ann").await.token).is_set(&world, node).await);
    }
}

#[tokio::test]
async fn a_restore_ends_the_lists_and_kept_sessions_move_to_a_new_one() {
    let own = Own::start(1, "rate_limit_native = '1000/minute'\n").await;
    let operator = Kek::read_file(&own.data(0).with_file_name("conclave.kek")).unwrap().operator_token();
    let account = Account::open(&own).await;
    enable(&own, &account).await;
    let ann = account.user(&own, "ann", &[]).await;
    let backup = own.get(0, "/v1/cluster/backup").by(operator.expose()).await.is(200).body;
    let lost = Bit::of(&account.member(&own, "ann").await.token);
    let restore = own.post(0, format!("/v1/cluster/accounts/{}/restore", account.id));
    restore.by(operator.expose()).body(backup).await.is(200);

    let kept = Bit::of(&refreshed(&own, &account, &ann.refresh).await);
    assert!(kept.path != lost.path && !kept.is_set(&own, 0).await);
    let gone = own.get(0, &lost.path).await.says(404, "status_list_not_found");
    assert_eq!(gone.header("x-ratelimit-limit"), None, "lists have no rate limit");
}

#[tokio::test]
async fn tokens_that_are_signed_with_a_shared_secret_have_no_status() {
    let own = Own::start(1, "jwt_secret = 'Zq7vK2mXw9Lr4Tb8Nc1Hy6Pd3Fs5Gj0AeUo'\n").await;
    let account = Account::open(&own).await;
    enable(&own, &account).await;
    let token = account.sign_in(&own, 0, &account.email, PASSWORD).await.is(200).text("access_token");
    assert_eq!(claims(&token).get("status"), None);
}

#[tokio::test]
async fn a_node_without_a_quorum_signs_no_list() {
    let mut own = Own::start(3, "").await;
    let account = Account::open(&own).await;
    enable(&own, &account).await;
    let bit = Bit::of(&account.user(&own, "ann", &[]).await.token);
    assert!(!bit.is_set(&own, 0).await);
    for node in own.nodes.split_off(1) {
        node.stop().await;
    }
    eventually("status 503", async || (own.get(0, &bit.path).await.status == 503).then_some(())).await;
}
