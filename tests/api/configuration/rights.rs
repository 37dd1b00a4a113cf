//! Permissions and MFA are as by hand, and nobody locks themselves out.

use std::sync::Arc;
use std::time::Duration;

use serde_json::{Value, json};
use support::clock::Forward;
use support::harness::{Account, Own};
use support::phone::Phone;

use super::secrets::{secret, token};
use super::{Pipeline, changes, warns};

#[tokio::test]
async fn a_reader_plans_and_a_writer_applies_only_what_it_could_by_hand() {
    let root = Pipeline::new().await;
    let config = json!({"roles": {"a": {"permissions": ["deploy"]}, "b": {"permissions": ["pay"]}}});
    let (reader, writer) = (
        root.with("reader", &["iam:roles:read"]).await,
        root.with("writer", &["iam:roles:*", "deploy"]).await,
    );
    let plan = warns(
        reader.plan(&config).await,
        "You may not apply roles.a, roles.b. Missing permission: iam:roles:write",
    );
    reader.plan(&json!({"clients": {}})).await.says(403, "forbidden");
    root.with("other", &["iam:settings:read"]).await.ask("GET", "/config").await.says(403, "forbidden");
    warns(writer.plan(&config).await, "You may not apply roles.b. Missing permission: pay");
    writer.apply(&config).await.says(403, "forbidden");
    root.ask("GET", "/roles/a").await.is(404);
    root.send("apply", &config, json!({"digest": plan.text("digest")})).await.is(200);
    // What does not change requires nothing.
    let next = json!({"roles": {"a": {}, "b": {"permissions": ["pay"], "description": ""}}});
    assert_eq!(changes(writer.apply(&next).await), ["update roles.a"]);
}

#[tokio::test]
async fn a_caller_never_loses_its_session_or_an_administrative_right() {
    let root = Pipeline::new().await;
    let config = json!({
        "roles": {"admin": {"permissions": ["iam:*", "deploy"], "manages": "all"}, "second": {}},
        "service_accounts": {"ci": {"roles": ["admin", "second"]}},
        "clients": {"ci": {"service_account": "ci", "api_access": {"service": true}, "client_secret": secret(1)}},
    });
    root.apply(&config).await.is(200);
    let ci = root.by(&token(&root, "ci", 1).await.is(200).text("access_token"));
    let with = |path: &str, value: Value| {
        let mut changed = config.clone();
        *path.split('.').fold(&mut changed, |object, key| &mut object[key]) = value;
        changed
    };
    for (changed, loss) in [
        (with("roles.admin.permissions", json!(["iam:roles:*"])), "`iam:*`"),
        (with("roles.admin.manages", Value::Null), "that you manage"),
        (with("service_accounts.ci.roles", json!([])), "`iam:*`"),
        (with("service_accounts.ci.status", json!("disabled")), "your session"),
        (with("clients.ci.enabled", json!(false)), "your session"),
        (with("clients.ci.api_access", Value::Null), "your session"),
        (with("clients.ci.service_account", Value::Null), "your session"),
        (json!({}), "your session"),
    ] {
        warns(ci.send("plan", &changed, json!({"prune": true})).await, loss);
        ci.prune(&changed).await.says(409, "would_lock_out");
    }
    ci.must_match(&config).await;
    let moved = with("roles", json!({"admin": {}, "second": {"template": "administrator"}}));
    assert_eq!(changes(ci.apply(&moved).await), ["update roles.admin", "update roles.second"]);
}

#[tokio::test]
async fn only_a_sensitive_change_requires_recent_mfa() {
    let clock = Arc::new(Forward::default());
    let node = Own::start_by(1, &clock).await;
    let root = Pipeline::of(&node, Account::open(&node).await);
    Phone::enrol(&node, &root.account, &root.account.token).await;
    let config = |permissions: &[&str]| json!({"roles": {"ops": {"permissions": permissions}}, "settings": {"remember_days": 3, "lockout": null}});
    root.apply(&config(&["a", "b"])).await.is(200);
    clock.pass(Duration::from_mins(11));
    root.apply(&config(&["a"])).await.is(200);
    warns(root.plan(&config(&["a", "b"])).await, "requires MFA");
    root.apply(&config(&["a", "b"])).await.is(401);
}

#[tokio::test]
async fn strict_delegation_begins_after_the_removals_of_its_plan() {
    let root = Pipeline::new().await;
    let admin = root.with("admin", &["iam:*"]).await;
    admin.apply(&json!({"roles": {"old": {}}})).await.is(200);
    let applied = admin.prune(&json!({"settings": {"strict_delegation": true}})).await;
    assert_eq!(changes(applied), ["delete roles.old", "update settings."]);
}

#[tokio::test]
async fn a_retry_from_a_new_session_gets_the_first_response() {
    let (root, config) = (Pipeline::new().await, json!({"roles": {"ops": {}}}));
    root.apply(&json!({
        "roles": {"admin": {"template": "administrator"}},
        "service_accounts": {"ci": {"roles": ["admin"]}},
        "clients": {"ci": {"service_account": "ci", "api_access": {"service": true}, "client_secret": secret(1)}},
    }))
    .await
    .is(200);
    let attempt = async || {
        let ci = root.by(&token(&root, "ci", 1).await.is(200).text("access_token"));
        ci.apply(&config).key("once").await.is(200).json
    };
    assert_eq!(attempt().await, attempt().await);
}

#[tokio::test]
async fn a_denied_plan_creates_no_signing_keys() {
    let root = Pipeline::new().await;
    let reader = root.with("reader", &["iam:clients:read"]).await;
    reader.apply(&json!({"clients": {"app": {}}})).await.says(403, "forbidden");
    assert!(root.ask("GET", "/audit?action=openid-key.add").await.is(200).items().is_empty());
}
