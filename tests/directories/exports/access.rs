//! Who may export, and who may export password hashes.

use std::sync::Arc;
use std::time::Duration;

use conclave::auth::kek::Kek;
use serde_json::json;
use support::clock::Forward;
use support::harness::{Account, Own, PASSWORD, World, eventually, unique};

use super::{export, exported, user};

#[tokio::test]
async fn passwords_require_the_root_user_and_a_recent_sign_in() {
    let clock = Arc::new(Forward::default());
    let node = Own::start_by(1, &clock).await;
    let mut account = Account::open(&node).await;
    account.role(&node, "everything", &["*"]).await;
    account.role(&node, "people", &["iam:users:read", "iam:groups:read"]).await;
    let admin = account.user(&node, "admin", &["everything"]).await;
    let robot = account.service(&node, "robot", &["everything"]).await;
    let clerk = account.user(&node, "clerk", &["people"]).await;
    for (token, query, status) in [
        (&clerk.token, "format=ldif", 200),
        (&clerk.token, "format=csv", 403),
        (&clerk.token, "", 403),
        (&admin.token, "", 200),
        (&robot.token, "", 200),
        (&admin.token, "passwords=true", 403),
        (&robot.token, "passwords=true", 403),
        (&account.token, "format=xml", 400),
        (&account.token, "format=keycloak&realm=master", 400),
        (&account.token, "format=keycloak&realm=a/b", 400),
        (&account.token, "format=csv&realm=acme", 400),
        (&account.token, "format=ldif&ldap_domain=a,b", 400),
    ] {
        let reply = node.get(0, account.at(&format!("/export?{query}"))).by(token).await.is(status);
        assert!(!String::from_utf8_lossy(&reply.body).contains("argon2"), "{query}");
    }

    // The record exists when the response begins.
    assert!(exported(&node, &account, "format=csv&passwords=true").await.contains("$argon2id$"));
    let log = account.ask(&node, 0, "GET", "/audit?action=account.export").await.is(200);
    assert!(log.items().iter().any(|record| record["target"] == "csv with passwords"), "{}", log.json);

    clock.pass(Duration::from_mins(11));
    let rejected = eventually("the sign-in is old", async || {
        Some(export(&node, &account, "passwords=true").await).filter(|reply| reply.status != 200)
    });
    assert!(rejected.await.is(401).text("detail").contains("sign-in within the last 10 minutes"));
    export(&node, &account, "").await.is(200);
    account.token = account.sign_in(&node, 0, &account.email, PASSWORD).await.is(200).text("access_token");
    export(&node, &account, "passwords=true").await.is(200);
}

#[tokio::test]
async fn the_hashes_of_operators_are_left_out() {
    let world = World::new();
    let operator = Kek::read_file(World::key_file()).unwrap().operator_token().expose().clone();
    let [boss, clerk] = ["boss", "clerk"].map(|name| format!("{name}-{}", unique()));
    let body = json!({"username": boss, "password": PASSWORD});
    world.post(0, "/v1/cluster/admins").by(&operator).json(&body).await.is(201);
    let mut account =
        Account { id: "default".to_owned(), email: String::new(), root: String::new(), token: String::new() };
    account.token = account.sign_in(&world, 0, &boss, PASSWORD).await.is(200).text("access_token");
    let body = json!({"username": clerk, "password": PASSWORD});
    world.post(0, "/v1/cluster/admins").by(&operator).json(&body).await.is(201);
    let hash = user(&exported(&world, &account, "passwords=true").await, &clerk)["password_hash"].clone();
    let hash = hash.as_str().unwrap();

    let path = format!("/v1/cluster/operators/{clerk}");
    world.put(0, &path).by(&operator).json(&json!({"rights": "read"})).await.is(204);
    let record = user(&exported(&world, &account, "passwords=true").await, &clerk);
    assert_eq!((record.get("password_hash"), &record["password_left_out"]), (None, &json!("operator")));
    let output = hash.rsplit('$').next().unwrap();
    for format in ["keycloak", "auth0", "csv", "ldif"] {
        let file = exported(&world, &account, &format!("format={format}&passwords=true")).await;
        assert!(!file.contains(output), "{format}");
    }
    world.delete(0, &path).by(&operator).await.is(204);
}
