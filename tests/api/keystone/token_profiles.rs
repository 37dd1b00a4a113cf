//! A token of one profile is refused by the APIs of the others.

use conclave::api::Api;
use serde_json::json;
use support::client::Client;
use support::harness::{Account, World};

use super::{Desk, refused};
use crate::requests::{Things, of_client_key, of_keystone};

/// Whether the route asks for a token.
fn is_open(name: &str) -> bool {
    include_str!("../open_routes.golden")
        .lines()
        .any(|line| line.rsplit_once(' ').is_some_and(|(open, _)| open == name))
}

#[tokio::test]
async fn tokens_of_one_profile_are_refused_by_other_apis() {
    let world = World::new();
    let account = world.account().await;
    let things = Things::make(&world, &account).await;
    let before = world.digest(&account.id).await;
    let desk = &things.keystone;
    let program = desk.program_token(&world).await;
    let digest_after_sign_in = world.digest(&account.id).await;
    assert_ne!(before, digest_after_sign_in);
    let ours = [&desk.admin.access, &desk.user.access, &desk.admin.refresh, &program];
    let native = [&account.token, &things.user.token, &things.service.token, &things.user.refresh];
    let mut tried = 0;
    for (index, route) in Api::routes().iter().enumerate().filter(|(_, route)| !is_open(route.name)) {
        let foreign: &[&String] = if of_keystone(route) { &native } else { &ours };
        for token in foreign {
            let reply = things.sample(route).ask(&world, index).by(token).await;
            let expected = if of_client_key(route) { 400 } else { 401 };
            assert_eq!(reply.status, expected, "{}: {}", route.name, reply.json);
            tried += 1;
        }
        // A refresh token is no access token in its own profile either.
        if of_keystone(route) {
            let reply = things.sample(route).ask(&world, index).by(&desk.admin.refresh).await;
            assert_eq!(reply.status, 401, "{}: {}", route.name, reply.json);
        }
    }
    assert!(tried > 300, "{tried}");
    assert_eq!(world.digest(&account.id).await, digest_after_sign_in, "a refused request left something");
    refreshes_are_apart(&world, &account, &things).await;
}

#[tokio::test]
async fn the_holder_of_a_good_token_learns_which_api_takes_it() {
    let world = World::new();
    let account = world.account().await;
    let desk = Desk::make(&world, &account).await;
    let (own, profile) = (account.at("/users/me"), "/api/v1/users/profile");
    let native = async |node, method: &str, token: &str| {
        let ask = world.ask(node, method, &own).by(token).json(&json!({"first_name": "F"}));
        ask.await.says(401, "invalid_token").text("detail")
    };
    let keystone = async |node, token: &str| {
        refused(world.get(node, profile).by(token).await, 401, "invalid_token").text("error_description")
    };
    for node in 0..3 {
        for method in ["GET", "PATCH"] {
            let told = native(node, method, &desk.user.access).await;
            assert!(told.starts_with("This token is for /api/v1:"), "{told}");
        }
        let told = keystone(node, &account.token).await;
        assert!(told.starts_with("This token is for /v1 and /iam/v1:"), "{told}");
    }

    // With the signature of another token, or after its session has ended, it is refused like any text.
    let forged = |token: &str| {
        let (message, _) = token.rsplit_once('.').unwrap();
        let (_, signature) = desk.admin.access.rsplit_once('.').unwrap();
        format!("{message}.{signature}")
    };
    let (of_keystone, of_native) = (forged(&desk.user.access), forged(&account.token));
    let general = (native(0, "GET", "x").await, keystone(0, "x").await);
    for node in 0..3 {
        assert_eq!((native(node, "GET", &of_keystone).await, keystone(node, &of_native).await), general);
    }
    world.post(0, "/api/v1/auth/logout").by(&desk.user.access).await.is(200);
    world.delete(1, account.at("/sessions/me")).by(&account.token).await.is(204);
    for node in 0..3 {
        let told = (native(node, "GET", &desk.user.access).await, keystone(node, &account.token).await);
        assert_eq!(told, general);
        assert_eq!(native(node, "PATCH", &desk.user.access).await, general.0);
    }
}

async fn refreshes_are_apart(client: &Client, account: &Account, things: &Things) {
    let ours = things.keystone.user.refresh.as_str();
    let inner = support::tokens::claims(ours)["secret"].as_str().unwrap().to_owned();
    for token in [ours, &inner] {
        let body = json!({"refresh_token": token});
        client.post(0, account.at("/tokens/refresh")).json(&body).await.is(401);
    }
    let body = json!({"refresh_token": things.user.refresh});
    let ask = client.post(1, "/api/v1/auth/refresh").header("x-account-id", &account.id);
    ask.json(&body).await.is(401);
}
