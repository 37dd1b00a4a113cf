//! The sections `networks` and `access_policies`.

use serde_json::{Value, json};

use super::{Pipeline, changes, has_errors, warns};

fn administer_from(network: &str, range: &str) -> Value {
    json!({
        "networks": {network: {"ranges": ["2001:DB8::/32", range]}},
        "access_policies": {
            "admin": {"administration": true, "outside": [network], "require": "deny", "state": "enforced"},
        },
    })
}

#[tokio::test]
async fn a_plan_warns_of_a_lockout_and_can_rename_a_network() {
    let root = Pipeline::new().await;
    let elsewhere = administer_from("office", "203.0.113.7");
    warns(root.plan(&elsewhere).await, "would lock you out");
    warns(root.plan(&elsewhere).await, "127.0.0.1, where the access policy `admin` denies access");
    root.apply(&elsewhere).await.says(409, "would_lock_out");
    assert_eq!(root.export().await, json!({"version": 1}));

    let here = administer_from("office", "127.0.0.1");
    warns(root.apply(&here).await, "access_policies.admin: is enforced at once");
    root.must_match(&here).await;
    root.apply(&elsewhere).await.says(409, "would_lock_out");

    let renamed = changes(root.prune(&administer_from("vpn", "127.0.0.1")).await);
    assert_eq!(renamed, ["delete networks.office", "create networks.vpn", "update access_policies.admin"]);
    warns(root.prune(&json!({})).await, "will no longer be enforced");
    assert_eq!(root.export().await, json!({"version": 1}));
}

#[tokio::test]
async fn what_was_created_again_by_hand_is_not_pruned() {
    let root = Pipeline::new().await;
    let network = json!({"ranges": ["203.0.113.0/24"]});
    let policy = json!({"applications": [], "require": "aal2"});
    let config = json!({"version": 1, "networks": {"office": network}, "access_policies": {"mfa": policy}});
    warns(root.apply(&config).await, "has no effect");

    for (path, body) in [("/networks/office", &network), ("/access-policies/mfa", &policy)] {
        root.ask("DELETE", path).await.is(204);
        root.ask("PUT", path).json(body).await.is(201);
    }
    root.prune(&json!({})).await.is(200);
    assert_eq!(root.export().await, config);
}

#[tokio::test]
async fn each_mistake_has_its_path() {
    let config = json!({
        "networks": {"office": {"ranges": ["203.0.113.0/24", "10.0.0.1/8"]}},
        "access_policies": {"mfa": {"applications": "all", "outside": ["office", "vpn"], "require": "aal2"}},
    });
    let expected =
        [("networks.office.ranges.1", "10.0.0.1/8"), ("access_policies.mfa.outside.1", "no network")];
    has_errors(Pipeline::new().await.plan(&config).await, &expected);
}

#[tokio::test]
async fn slips_of_yaml_get_a_hint() {
    let root = Pipeline::new().await;
    for (field, value, path, hint) in [
        ("outside", Value::Null, "access_policies.mfa.outside", "name a network"),
        ("state", Value::Null, "access_policies.mfa.state", "has no value"),
        ("applications", json!(["all"]), "access_policies.mfa.applications.0", "instead of a list"),
    ] {
        let mut policy = json!({"applications": "all", "require": "aal2"});
        policy[field] = value;
        has_errors(root.plan(&json!({"access_policies": {"mfa": policy}})).await, &[(path, hint)]);
    }
}
