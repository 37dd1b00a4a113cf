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

/// Swaps the names of `Glass` and of `Mine`, to which the caller belongs.
#[tokio::test]
async fn a_group_that_takes_the_name_of_an_exempt_one_must_be_adopted() {
    for is_listed in [false, true] {
        let root = Pipeline::new().await;
        root.ask("POST", "/roles").json(&json!({"name": "admin", "template": "administrator"})).await.is(201);
        let admin = root.by(&root.account.service(&root.client, "admin", &["admin"]).await.token);
        let policy = json!({"administration": true, "require": "aal2", "except_groups": ["Glass"]});
        let mut config = json!({"access_policies": {"mfa": policy}});
        if is_listed {
            config["groups"] = json!({"Glass": {}, "Mine": {}});
        }
        for name in ["Glass", "Mine"] {
            root.ask("POST", "/groups").json(&json!({"name": name})).await.is(201);
        }
        root.apply(&config).await.is(200);
        root.ask("PUT", "/groups/Glass/members/users/me").await.is(200);
        admin.ask("PUT", "/groups/Mine/members/service-accounts/me").await.is(200);
        root.must_match(&config).await;

        let rename = |by: &Pipeline, old: &str, new: &str| {
            by.ask("PATCH", &format!("/groups/{old}")).json(&json!({"name": new}))
        };
        rename(&admin, "Glass", "Old").await.is(403);
        rename(&root, "Glass", "Old").await.is(200);
        rename(&admin, "Mine", "Glass").await.is(200);

        if is_listed {
            has_errors(root.apply(&config).await, &[("groups.Glass", "adopt")]);
        } else {
            has_errors(
                root.apply(&config).await,
                &[("access_policies.mfa.except_groups.0", "`adopt: true`")],
            );
            config["access_policies"]["mfa"]["adopt"] = true.into();
            warns(root.apply(&config).await, "access_policies.mfa: 1 service account will gain an exemption");
        }
    }
}

#[tokio::test]
async fn an_administrator_passes_no_group_off_as_one_that_gets_everything() {
    let root = Pipeline::new().await;
    root.ask("POST", "/roles").json(&json!({"name": "admin", "template": "administrator"})).await.is(201);
    let [admin, colleague] = [
        root.by(&root.account.service(&root.client, "admin", &["admin"]).await.token),
        root.by(&root.account.service(&root.client, "colleague", &["admin"]).await.token),
    ];
    admin.ask("POST", "/groups").json(&json!({"name": "Owners"})).await.is(201);
    admin.ask("PUT", "/groups/Owners/members/service-accounts/me").await.is(200);
    admin.apply(&json!({"groups": {"Owners": {"adopt": true}}})).await.is(200);
    colleague.apply(&json!({"groups": {"Owners": {"description": "Ours"}}})).await.is(200);

    let config =
        json!({"roles": {"owner": {"permissions": ["*"]}}, "groups": {"Owners": {"roles": ["owner"]}}});
    has_errors(root.apply(&config).await, &[("groups.Owners", "adopt")]);

    admin.ask("DELETE", "/groups/Owners/members/service-accounts/me").await.is(200);
    root.apply(&config).await.is(200);
    root.ask("PUT", "/groups/Owners/members/users/me").await.is(200);
    root.apply(&config).await.is(200);

    // Files that map or nest a group `Staff` would otherwise fill this one.
    admin.ask("PATCH", "/groups/Owners").json(&json!({"name": "Staff"})).await.is(403);
}
