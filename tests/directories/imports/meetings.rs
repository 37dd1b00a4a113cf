//! Where imports meet permissions, MFA, restores and the approval of registrations.

use std::sync::Arc;
use std::time::Duration;

use conclave::app::Request;
use conclave::domain::openid::Base;
use conclave::domain::{AccountId, Label, Origin};
use serde_json::json;
use support::clock::Forward;
use support::harness::{Account, OPENID_BASE, Own, PASSWORD, TEST_TIMEOUT, World};
use tokio::sync::mpsc;
use tokio::time::Instant;

use super::{HASH, NEW_HASH, counts, names};

#[tokio::test]
async fn nobody_imports_what_they_could_not_give_and_nobody_an_administrator() {
    let world = World::new();
    let account = world.account().await;
    account.role(&world, "admin", &["iam:users:write"]).await;
    account.role(&world, "payer", &["pay"]).await;
    account.role(&world, "uploader", &["iam:imports:write"]).await;
    account.role(&world, "importer", &["iam:imports:write", "iam:users:write"]).await;
    account.send(&world, 0, "POST", "/groups", json!({"name": "Admins"})).await.is(201);
    account
        .send(
            &world,
            0,
            "POST",
            "/bindings",
            json!({"principal": "groups/Admins", "role": "admin", "on": "*"}),
        )
        .await
        .is(201);
    let file = |name: &str, hash: &str| {
        format!(
            "username,email,groups,roles,password_hash\n{name},{name}@example.com,Admins,admin;payer,{hash}\n"
        )
    };

    let by_root = account.import(&world, "").file("users.csv", file("ann", HASH)).run().await;
    assert_eq!(account.report(&world, &by_root).await, ["2 administrator_not_copied ann@example.com"; 2]);
    assert_eq!(names(&world, &account, "/users/ann/roles").await, ["payer"]);

    let (nobody, uploader) =
        (account.user(&world, "nobody", &["admin"]).await, account.user(&world, "up", &["uploader"]).await);
    let importer = account.user(&world, "importer", &["importer"]).await;
    account.import(&world, "").by(&nobody.token).file("users.csv", file("bob", HASH)).start().await.is(403);
    account
        .import(&world, "trust_emails=true")
        .by(&importer.token)
        .file("users.csv", file("bob", HASH))
        .start()
        .await
        .is(403);
    let started =
        account.import(&world, "").by(&uploader.token).file("users.csv", file("bob", HASH)).start().await;
    let failed = account.ended(&world, &started.is(202).text("id")).await;
    assert!(
        failed["state"] == "failed" && failed["detail"].as_str().unwrap().contains("iam:users:write"),
        "{failed}"
    );

    let limited =
        account.import(&world, "").by(&importer.token).file("users.csv", file("bob", HASH)).run().await;
    assert_eq!((counts(&limited), &limited["codes"]["role_left_out"]), ([1, 0, 0, 0], &json!(1)));
    assert_eq!(names(&world, &account, "/users/bob/roles").await, [""; 0]);

    // Nor does an update take over a user with more rights.
    account.ask(&world, 0, "PUT", "/users/ann/roles/admin").await.is(200);
    account.role(&world, "auditor", &["iam:audit:read"]).await;
    account.ask(&world, 0, "PUT", "/users/ann/roles/auditor").await.is(200);
    let update = account
        .import(&world, "update=true")
        .by(&importer.token)
        .file("users.csv", file("ann", NEW_HASH))
        .run()
        .await;
    assert_eq!(
        account.report(&world, &update).await,
        ["2 protection_lost ann@example.com", "2 not_updated ann@example.com"]
    );
    account.sign_in(&world, 2, "ann", PASSWORD).await.is(200);
}

#[tokio::test]
async fn an_import_ends_when_its_author_is_disabled() {
    let node = Own::start(1, "").await;
    let account = Account::open(&node).await;
    account.role(&node, "importer", &["iam:imports:write", "iam:users:write"]).await;
    let importer = account.user(&node, "importer", &["importer"]).await;
    let started = account
        .import(&node, "plain_passwords=true")
        .by(&importer.token)
        .file("users.csv", super::slow_file())
        .start()
        .await;
    let id = started.is(202).text("id");
    account.ask(&node, 0, "POST", "/users/importer/disable").await.is(200);
    let then = account.ask(&node, 0, "GET", &format!("/imports/{id}")).await.is(200).json;
    let ended = account.ended(&node, &id).await;
    assert_eq!((&ended["state"], &ended["created"]), (&json!("failed"), &then["created"]));
}

#[tokio::test]
async fn disabled_users_await_no_approval_and_the_grace_period_starts_at_the_import() {
    let clock = Arc::new(Forward::default());
    let world = Own::start_by(1, &clock).await;
    let request = Request::once(Instant::now() + TEST_TIMEOUT, Origin::default());
    world.nodes[0]
        .app()
        .set_openid_base(Some(Base::new(Label::parse(OPENID_BASE).unwrap())), &request)
        .await
        .unwrap();
    let mut account = Account::open(&world).await;
    account.role(&world, "staff", &[]).await;
    let demand =
        json!({"second_factor": {"required": true, "roles": ["staff"], "grace_days": 1}, "confirm": true});
    account.send(&world, 0, "PATCH", "/settings", demand).await.is(200);
    clock.pass(Duration::from_hours(48));
    account.token = account.sign_in(&world, 0, &account.email, PASSWORD).await.is(200).text("access_token");
    let file = format!(
        "username,email,active,created_at,roles,password_hash\nann,ann@example.com,yes,2015-03-01,staff,{HASH}\nbob,bob@example.com,no,,,\n"
    );
    account.import(&world, "").file("users.csv", file).run().await;
    assert_eq!(names(&world, &account, "/users?status=waiting").await, [""; 0]);
    let ann = account.ask(&world, 1, "GET", "/users/ann").await.is(200);
    assert!(ann.text("created_at").starts_with("2015-03-01"));
    assert_eq!(account.sign_in(&world, 2, "ann", PASSWORD).await.is(200).json["token_type"], "Bearer");
}

#[tokio::test]
async fn a_restore_stops_an_import_and_the_same_file_brings_its_users_again() {
    let node = Own::start(1, "").await;
    let account = Account::open(&node).await;
    let (app, id) = (node.nodes[0].app(), AccountId::parse(&account.id).unwrap());
    let mut backup = app.backup(Some(id), Instant::now() + TEST_TIMEOUT).await.unwrap().parts;
    let (to, saved) = mpsc::channel(100);
    while let Some(part) = backup.recv().await {
        to.try_send(part).unwrap();
    }
    drop(to);
    let small = "email\nann@example.com\n";
    account.import(&node, "").file("users.csv", small).run().await;
    let running =
        account.import(&node, "plain_passwords=true").file("slow.csv", super::slow_file()).start().await;
    app.restore_account(id, saved, Origin::default()).await.unwrap();
    let stopped = account.ended(&node, &running.is(202).text("id")).await;
    assert!(stopped["detail"].as_str().unwrap().contains("restored"), "{stopped}");
    assert_eq!(counts(&account.import(&node, "").file("users.csv", small).run().await), [1, 0, 0, 0]);
    assert_eq!(account.ask(&node, 0, "GET", "/users").await.is(200).items().len(), 2);
}
