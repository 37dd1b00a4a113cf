//! Explanations of decisions.

use std::sync::Arc;
use std::time::Duration;

use conclave::clock::{Clock, LogTime, rfc3339};
use serde_json::{Value, json};
use support::client::Ask;
use support::clock::Forward;
use support::harness::{Account, Own, PASSWORD, World, eventually};

use super::resources::{Admin, name};

fn ask(admin: &Admin<'_>, subject: &str, action: &str, resource: &str) -> Ask {
    let body = json!({"subject": name(subject), "action": {"name": action}, "resource": name(resource)});
    admin.ask("POST", "/explain").json(&body)
}

async fn explain(admin: &Admin<'_>, subject: &str, action: &str, resource: &str) -> Value {
    ask(admin, subject, action, resource).await.is(200).json
}

/// Returns the user's ID.
async fn create_user(admin: &Admin<'_>, name: &str) -> String {
    admin.ask("POST", "/users").json(&json!({"name": name, "password": PASSWORD})).await.is(201).text("id")
}

#[tokio::test]
async fn an_explanation_names_the_binding_that_grants_or_what_comes_closest() {
    let world = World::new();
    let account = world.account().await;
    let admin = Admin(&world, &account);
    account.role(&world, "editor", &["record:read", "iam:users:read", "pay:out"]).await;
    account.role(&world, "owner", &["record:delete"]).await;
    let ann = create_user(&admin, "ann").await;
    let group = admin.ask("POST", "/groups").json(&json!({"name": "Legal"})).await.is(201).text("id");
    let group = format!("groups/{group}");
    admin.ask("PUT", &format!("/{group}/members/users/ann")).await.is(200);
    let binding = admin.bind(&group, "editor", "folder/7").await;
    admin.put("record/42", &["folder/7"]).await.is(200);

    let mut grant = json!({"binding": binding, "role": "editor", "on": "folder/7", "through": [group]});
    let allowed = explain(&admin, "user/ann", "read", "record/42").await;
    assert_eq!((&allowed["decision"], &allowed["code"]), (&json!(true), &json!("granted")));
    assert_eq!((&allowed["allowed_by"], &allowed["closest"]), (&json!([grant]), &json!([])));
    assert!(allowed["reason"].as_str().unwrap().contains("“Legal” on “folder/7”"), "{allowed}");

    for (action, resource, kind) in [
        ("read", "record/1", "elsewhere"),
        ("iam:users:read", "record/42", "not_inherited"),
        ("pay:out", "record/42", "not_inherited"),
    ] {
        let denied = explain(&admin, "user/ann", action, resource).await;
        grant["kind"] = json!(kind);
        assert_eq!((&denied["decision"], &denied["code"]), (&json!(false), &json!("no_role")));
        assert_eq!((&denied["allowed_by"], &denied["closest"]), (&json!([]), &json!([grant])));
    }
    let denied = explain(&admin, "user/ann", "delete", "record/42").await;
    assert_eq!(denied["closest"], json!([{"kind": "role", "role": "owner"}]));

    let logged = json!(format!("record/42 record:read for user/{ann}"));
    eventually("the explanation in the log of checks", async || {
        let log = admin.ask("GET", "/audit?trail=checks&action=check.resource").await.is(200);
        log.items().iter().any(|record| record["target"] == logged && record["success"] == true).then_some(())
    })
    .await;
}

#[tokio::test]
async fn every_code_has_its_case_and_a_bad_name_is_an_error() {
    let world = World::new();
    let account = world.account().await;
    let admin = Admin(&world, &account);
    account.role(&world, "reader", &["folder:read"]).await;
    create_user(&admin, "ann").await;
    create_user(&admin, "bob").await;
    admin.ask("POST", "/users/bob/disable").await.is(200);
    admin.bind("users/ann", "reader", "folder/0").await;
    admin.nest_folders().await;
    admin.put("folder/0", &["folder/top"]).await.is(200);

    let root = format!("user/{}", account.root);
    for (subject, resource, decision, code) in [
        (root.as_str(), "folder/64", true, "root_user"),
        ("user/ann", "folder/63", true, "granted"),
        ("user/ann", "folder/64", false, "limit_reached"),
        ("user/ann", "user/bob", false, "no_role"),
        ("user/bob", "folder/1", false, "inactive_subject"),
        ("user/hunter2", "folder/1", false, "unknown_subject"),
        ("user/me", "folder/1", false, "unknown_subject"),
        ("user/00000000-0000-4000-8000-000000000000", "folder/1", false, "unknown_subject"),
        ("robot/ann", "folder/1", false, "unknown_subject"),
    ] {
        let found = explain(&admin, subject, "read", resource).await;
        assert_eq!(
            (&found["decision"], &found["code"]),
            (&json!(decision), &json!(code)),
            "{subject} {resource}"
        );
        assert!(!found.to_string().contains("hunter2"), "{found}");

        let reason = found["reason"].as_str().unwrap();
        assert_eq!(reason.contains("type is unknown"), subject == "robot/ann", "{reason}");
        assert!(code != "limit_reached" || !reason.contains("does not apply"), "{reason}");
    }

    for (action, resource) in [("a b", "folder/1"), ("read", "a-b/1"), ("read", "folder/")] {
        ask(&admin, "user/ann", action, resource).await.says(400, "invalid_value");
    }
}

#[tokio::test]
async fn an_explanation_requires_both_permissions_also_about_oneself() {
    let world = World::new();
    let account = world.account().await;
    let admin = Admin(&world, &account);
    account.role(&world, "support", &[]).await;
    let service = account.service(&world, "support", &["support"]).await;
    let as_service = Account { token: service.token, ..account.clone() };
    let support = Admin(&world, &as_service);

    for lacking in ["iam:checks:read", "iam:roles:read"] {
        let denied = ask(&support, "service_account/support", "read", "record/1").await;
        assert_eq!(denied.says(403, "forbidden").text("permission"), lacking);
        admin.ask("PATCH", "/roles/support").json(&json!({"add_permissions": [lacking]})).await.is(200);
    }
    assert_eq!(explain(&support, "service_account/support", "read", "record/1").await["code"], "no_role");

    // Neither permission reveals the names of users and groups.
    let ann = create_user(&admin, "ann").await;
    let group = admin.ask("POST", "/groups").json(&json!({"name": "Legal"})).await.is(201).text("id");
    admin.ask("PUT", &format!("/groups/{group}/members/users/ann")).await.is(200);
    account.role(&world, "reader", &["record:read"]).await;
    admin.bind(&format!("groups/{group}"), "reader", "record/1").await;

    let allowed = explain(&support, &format!("user/{ann}"), "read", "record/1").await;
    let reason = allowed["reason"].as_str().unwrap();
    assert!(reason.contains(&format!("“{ann}” has")) && reason.contains(&format!("“{group}”")), "{reason}");
}

#[tokio::test(flavor = "multi_thread")]
async fn an_expired_binding_comes_closest_with_its_date() {
    let clock = Arc::new(Forward::default());
    let cluster = Own::start_by(1, &clock).await;
    let account = Account::open(&cluster).await;
    let admin = Admin(&cluster, &account);
    account.role(&cluster, "reader", &["record:read"]).await;
    create_user(&admin, "ann").await;
    let end = rfc3339(LogTime(clock.now().0 + 120_000));
    let binding = json!({"principal": "users/ann", "role": "reader", "on": "record/1", "expires_at": end});
    admin.ask("POST", "/bindings").json(&binding).await.is(201);

    clock.pass(Duration::from_secs(121));
    let denied = explain(&admin, "user/ann", "read", "record/1").await;
    let closest = &denied["closest"][0];
    assert_eq!((&closest["kind"], &closest["expires_at"]), (&json!("expired"), &json!(end)), "{denied}");
}
