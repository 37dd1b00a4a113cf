//! An export marks the passwords that would sign in only in a copy.

use std::sync::Arc;
use std::time::Duration;

use serde_json::json;
use support::clock::Forward;
use support::harness::{Account, Own, PASSWORD, World};

use super::{exported, importable, user};

#[tokio::test]
async fn a_lockout_is_marked_in_every_format_and_reported_by_the_import() {
    let world = World::new();
    let source = world.account().await;
    let settings = json!({"lockout": {"failures": 2, "lock_for_s": 86_400}});
    source.send(&world, 0, "PATCH", "/settings", settings).await.is(200);
    source.user(&world, "ida", &[]).await;
    // Auth0 has no users without an address.
    source.send(&world, 0, "PATCH", "/users/ida", json!({"email": "ida@x.example"})).await.is(200);
    for _ in 0..2 {
        source.sign_in(&world, 1, "ida", "wrong").await.is(401);
    }

    for format in ["conclave", "csv", "keycloak", "auth0", "ldif"] {
        let file = String::from_utf8(importable(&world, &source, format).await).unwrap();
        assert_eq!(file.matches("restrictions_left_out").count(), 1, "{format}");
    }
    assert!(!exported(&world, &source, "").await.contains("restrictions_left_out"));

    let file = importable(&world, &source, "conclave").await;
    let target = world.account().await;
    let import = target.import(&world, "").file("export", file).run().await;
    let report = target.report(&world, &import).await;
    assert!(report.iter().any(|line| line.contains("restrictions_left_out ida")), "{report:?}");
}

#[tokio::test]
async fn an_expired_password_is_marked() {
    let clock = Arc::new(Forward::default());
    let node = Own::start_by(1, &clock).await;
    let mut source = Account::open(&node).await;
    source.user(&node, "ida", &[]).await;

    node.pass(&clock, Duration::from_hours(48)).await;
    source.token = source.sign_in(&node, 0, &source.email, PASSWORD).await.is(200).text("access_token");
    source.user(&node, "olu", &[]).await;
    source
        .send(
            &node,
            0,
            "PATCH",
            "/settings",
            json!({"passwords": {"own": {"min_chars": 15, "max_age_s": 86_400}}}),
        )
        .await
        .is(200);

    let file = exported(&node, &source, "passwords=true").await;
    assert_eq!(user(&file, "ida")["restrictions_left_out"], "expired password");
    assert!(user(&file, "olu")["restrictions_left_out"].is_null());
}
