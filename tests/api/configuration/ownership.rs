//! What a configuration may prune and adopt, and what it never touches.

use conclave::domain::{AccountId, Origin};
use serde_json::json;
use support::console::Visitor;
use support::harness::{Account, Own, TEST_TIMEOUT, World};
use support::scim::Directory;
use tokio::sync::mpsc;
use tokio::time::Instant;

use super::secrets::secret;
use super::{Pipeline, changes, has_errors, warns};

#[tokio::test]
async fn only_prune_deletes_and_only_what_this_name_applied_last() {
    let root = Pipeline::new().await;
    root.account.role(&root.client, "by-hand", &[]).await;
    root.apply(&json!({"name": "a", "roles": {"gone": {}, "moved": {}, "recreated": {}}})).await.is(200);
    warns(
        root.apply(&json!({"name": "b", "roles": {"moved": {}}})).await,
        "taken over from the configuration `a`",
    );
    root.ask("DELETE", "/roles/recreated").await.is(204);
    root.account.role(&root.client, "recreated", &[]).await;
    let claim = json!({"name": "a", "roles": {"by-hand": {}}});
    warns(root.plan(&claim).await, "will own 1 existing object");
    // A reader must not get a role deleted by the next prune.
    let reader = root.with("reader", &["iam:roles:read"]).await;
    reader.apply(&claim).await.is(200);
    root.account.user(&root.client, "mara", &["gone"]).await;

    let mut console = Visitor::sign_in(&World::new(), &root.account, &root.account.email).await;
    assert!(!console.get("/config").await.says("/roles/moved").text.contains("by-hand"));
    console.get("/roles/moved").await.says("Managed as code by the configuration <b>b</b>");
    console.post("/config/export", &[]).await.says("\"by-hand\": {}");

    assert_eq!(changes(root.apply(&json!({"name": "a"})).await), [""; 0]);
    let still_used = json!({"name": "a", "groups": {"Team": {"roles": ["gone"]}}});
    has_errors(root.prune(&still_used).await, &[("groups.Team.roles", "would be pruned")]);
    root.apply(&json!({"name": "b", "groups": {"Team": {"roles": ["gone"]}}})).await.is(200);
    let pruned = warns(root.prune(&json!({"name": "a"})).await, "roles.gone: 1 user will lose this role");
    assert_eq!(changes(pruned), ["delete roles.gone", "update groups.Team"]);
}

#[tokio::test]
async fn a_group_with_members_must_be_adopted_and_keeps_them() {
    let root = Pipeline::new().await;
    let squatter = root.with("squatter", &["iam:groups:*", "iam:roles:read", "iam:roles:assign"]).await;
    squatter.apply(&json!({"groups": {"platform": {}}})).await.is(200);
    let id = root.ask("GET", "/groups").await.items()[0]["id"].as_str().unwrap().to_owned();
    squatter.ask("PUT", &format!("/groups/{id}/members/service-accounts/me")).await.is(200);
    assert_eq!(changes(root.plan(&root.export().await).await), [""; 0]);
    squatter.must_match(&json!({"groups": {"platform": {}}})).await;
    let outer = |adopt: bool| json!({"groups": {"Outer": {"groups": ["platform"], "adopt": adopt}}});
    has_errors(
        root.apply(&outer(false)).await,
        &[("groups.Outer.groups.0", "is not listed, and has members")],
    );
    root.plan(&outer(true)).await.is(200);

    let config = |adopt: bool| json!({"roles": {"ops": {"permissions": ["deploy"]}}, "groups": {"Platform": {"roles": ["ops"], "adopt": adopt}}});
    has_errors(root.apply(&config(false)).await, &[("groups.Platform", "`adopt: true`")]);
    warns(root.apply(&config(true)).await, "roles.ops: 1 service account will gain this role");
    assert_eq!(squatter.ask("GET", "/check?permission=deploy").await.json["allowed"], true);

    // An application shares a record with the group.
    root.ask("POST", "/bindings")
        .json(&json!({"principal": "groups/Platform", "role": "ops", "on": "record/1"}))
        .await
        .is(201);
    root.must_match(&config(false)).await;
    assert_eq!(root.export().await["groups"]["Platform"], json!({"roles": ["ops"]}));
    let shared = json!({"resource_bindings": {"record/2": ["ops"]}});
    let plan = root.plan(&json!({"groups": {"New": shared}})).await.is(200);
    assert_eq!(plan.json["changes"][0]["fields"]["resource_bindings"]["new"], shared["resource_bindings"]);
    root.apply(&json!({"groups": {"Platform": {"resource_bindings": {}}}})).await.is(200);
    assert!(root.ask("GET", "/bindings?role=ops").await.items().is_empty());
    assert_eq!(squatter.ask("GET", "/check?permission=deploy").await.json["allowed"], false);
}

#[tokio::test]
async fn credentials_that_somebody_else_has_created_get_no_roles_unasked() {
    let root = Pipeline::new().await;
    let squatter =
        root.with("squatter", &["iam:service-accounts:*", "iam:clients:*", "iam:roles:read"]).await;
    let planted = json!({
        "service_accounts": {"ci": {}},
        "clients": {"own": {"service_account": "ci", "client_secret": secret(1)}, "app": {"client_secret": secret(2)}},
    });
    squatter.apply(&planted).await.is(200);
    let config = |adopt: bool| {
        json!({
            "roles": {"su": {"permissions": ["*"]}},
            "service_accounts": {"ci": {"roles": ["su"], "adopt": adopt}, "squatter": {"roles": ["su"], "adopt": adopt}},
            "clients": {"app": {"service_account": "ci", "adopt": adopt}},
        })
    };
    let paths =
        ["service_accounts.ci.roles.0", "service_accounts.squatter.roles.0", "clients.app.service_account"];
    has_errors(root.apply(&config(false)).await, &paths.map(|path| (path, "`adopt: true`")));
    root.apply(&config(true)).await.is(200);
    root.apply(&json!({"service_accounts": {"ci": {"roles": ["su", "squatter"]}}})).await.is(200);
}

#[tokio::test]
async fn pruning_one_of_two_webhooks_with_a_url_is_a_deletion() {
    let (root, url) = (Pipeline::new().await, "https://hooks.stories.test/a");
    root.apply(&json!({"webhooks": {url: {"types": ["import.*"]}}})).await.is(200);
    root.ask("POST", "/webhooks").json(&json!({"url": url, "types": ["import.*"]})).await.is(201);
    assert_eq!(changes(root.prune(&json!({})).await), [format!("delete webhooks.{url}")]);
}

#[tokio::test]
async fn the_group_of_a_directory_only_gets_and_loses_roles() {
    let root = Pipeline::new().await;
    root.account.role(&root.client, "ops", &[]).await;
    Directory::create(&root.client, &root.account, json!({"name": "entra"})).await.group("Sales", &[]).await;
    has_errors(
        root.apply(&json!({"groups": {"Sales": {"description": "x"}}})).await,
        &[("groups.Sales.description", "directory")],
    );
    assert_eq!(
        changes(root.apply(&json!({"groups": {"sales": {"roles": ["ops"]}}})).await),
        ["update groups.Sales"]
    );
    assert_eq!(changes(root.prune(&json!({})).await), ["update groups.Sales"]);
    assert_eq!(root.export().await["groups"], json!({"Sales": {}}));
    root.apply(&json!({"directories": {"entra": {}}, "groups": {"Sales": {}}})).await.is(200);
    assert_eq!(changes(root.prune(&json!({})).await), ["delete directories.entra"]);
}

#[tokio::test]
async fn a_deleted_user_in_an_access_rule_stops_nothing_and_admits_nobody() {
    let root = Pipeline::new().await;
    let mara = root.account.user(&root.client, "mara", &[]).await;
    let config = json!({"clients": {"app": {"access": {"users": [mara.id]}}}});
    root.apply(&config).await.is(200);
    assert_eq!(root.export().await["clients"]["app"]["access"], config["clients"]["app"]["access"]);
    root.ask("DELETE", "/users/mara").await.is(204);
    warns(root.apply(&config).await, "there is no user");
    assert_eq!(root.export().await["clients"]["app"]["access"], json!({"everyone": false}));
}

#[tokio::test]
async fn a_restore_brings_back_the_owners_of_its_objects() {
    let node = Own::start(1, "").await;
    let root = Pipeline::of(&node, Account::open(&node).await);
    root.apply(&json!({"roles": {"ops": {}}, "directories": {"entra": {}}})).await.is(200);
    let (app, id) = (node.nodes[0].app(), AccountId::parse(&root.account.id).unwrap());
    let mut backup = app.backup(Some(id), Instant::now() + TEST_TIMEOUT).await.unwrap().parts;
    let (to, saved) = mpsc::channel(100);
    while let Some(part) = backup.recv().await {
        to.try_send(part).unwrap();
    }
    drop(to);
    root.prune(&json!({})).await.is(200);
    app.restore_account(id, saved, Origin::default()).await.unwrap();
    assert_eq!(changes(root.prune(&json!({})).await), ["delete roles.ops"]);
}
