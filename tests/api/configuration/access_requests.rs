//! The field `requests` of groups.

use serde_json::{Value, json};

use super::{Pipeline, changes, has_errors, warns};

fn activated_by(eligible: &[&str]) -> Value {
    json!({"requests": {"eligible": eligible, "approval": false, "max_duration_s": 3600}})
}

#[tokio::test]
async fn an_eligible_group_can_be_new_and_is_not_pruned_while_it_is_named() {
    let root = Pipeline::new().await;
    let config = json!({"groups": {"Admins": activated_by(&["staff"]), "Staff": {}}});
    warns(root.apply(&config).await, "without approval");
    root.must_match(&config).await;
    assert_eq!(root.export().await["groups"]["Admins"], activated_by(&["Staff"]));

    let dangling = json!({"groups": {"Admins": activated_by(&["Staff"])}});
    has_errors(root.prune(&dangling).await, &[("groups.Admins.requests", "would be pruned")]);

    let open = json!({"groups": {"Admins": {"requests": {"eligible": "everyone", "max_duration_s": 300}}}});
    assert_eq!(changes(root.prune(&open).await), ["update groups.Admins", "delete groups.Staff"]);
    root.must_match(&open).await;

    warns(root.apply(&json!({"groups": {"Admins": {}}})).await, "will be canceled");
    assert_eq!(root.export().await["groups"]["Admins"], json!({}));
}

#[tokio::test]
async fn members_of_an_unlisted_group_activate_nothing_without_adoption() {
    let root = Pipeline::new().await;
    root.ask("POST", "/groups").json(&json!({"name": "Staff"})).await.is(201);
    root.ask("PUT", "/groups/Staff/members/users/me").await.is(200);

    let config = json!({"groups": {"Admins": activated_by(&["Staff"])}});
    has_errors(root.plan(&config).await, &[("groups.Admins.requests", "adopt: true")]);

    let mut adopting = config.clone();
    adopting["groups"]["Admins"]["adopt"] = true.into();
    root.apply(&adopting).await.is(200);
    root.must_match(&config).await;
}

#[tokio::test]
async fn a_mistyped_group_has_its_path() {
    let config = json!({"groups": {"Admins": activated_by(&["Staff", "Stuff"]), "Staff": {}}});
    has_errors(
        Pipeline::new().await.plan(&config).await,
        &[("groups.Admins.requests.eligible.1", "no group")],
    );
}

#[tokio::test]
async fn what_can_be_activated_counts_for_adoption_plans_and_previews() {
    let root = Pipeline::new().await;
    for name in ["Staff", "Responders"] {
        root.ask("POST", "/groups").json(&json!({"name": name})).await.is(201);
    }
    root.account.user(&root.client, "ann", &[]).await;
    root.ask("PUT", "/groups/Staff/members/users/ann").await.is(200);
    root.ask("PATCH", "/groups/Responders").json(&activated_by(&["Staff"])).await.is(200);

    let outer = json!({"groups": ["Responders"], "roles": ["ops"]});
    let mut config = json!({"roles": {"ops": {"permissions": ["deploy"]}}, "groups": {"Outer": outer}});
    has_errors(root.plan(&config).await, &[("groups.Outer.groups.0", "adopt: true")]);
    config["groups"]["Outer"]["adopt"] = true.into();
    warns(root.apply(&config).await, "roles.ops: 1 user will be able to activate this role");

    let leave =
        json!({"actions": [{"action": "remove_group_member", "group": "Staff", "member": "users/ann"}]});
    let preview = root.ask("POST", "/access/preview").json(&leave).await.is(200).json;
    let role = &preview["differences"][0];
    assert!(role["name"] == "ops" && role["lost"]["users"] == 0, "{preview}");
    assert_eq!(role["lost_eligibility"]["first"][0]["name"], "ann");
}
