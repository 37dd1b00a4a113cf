//! What holds for every kind: a file is applied as it is, twice is like once, and an export moves to another account.

use proptest::prelude::*;
use proptest::strategy::ValueTree;
use proptest::test_runner::TestRunner;
use serde_json::{Value, json};

use super::{Pipeline, changes, everything, warns};

fn without_secrets(mut config: Value) -> Value {
    if let Value::Object(members) = &mut config {
        members.retain(|_, value| value.as_str().is_none_or(|text| !text.contains("hunter2")));
        members.values_mut().for_each(|value| *value = without_secrets(value.take()));
    }
    config
}

#[tokio::test]
async fn everything_is_applied_at_one_revision_and_exported_as_it_was() {
    let (root, config) = (Pipeline::new().await, everything());
    let plan = root.plan(&config).await.is(200).json;
    assert_eq!(root.export().await, json!({"version": 1}), "a plan changes nothing");
    let applied = root.send("apply", &config, json!({"digest": plan["digest"]})).await.is(200).json;
    assert_eq!(applied["changes"], plan["changes"]);
    let log = root.ask("GET", "/audit?limit=200").await.is(200);
    assert!(!format!("{plan}{applied}{}", log.json).contains("hunter2"));
    for action in ["role.create", "client.create", "webhook.create", "settings.update", "config.apply"] {
        let record = log.items().iter().find(|record| record["action"] == action).expect(action);
        assert_eq!(record["revision"], applied["revision"]);
    }
    assert_eq!(root.ask("GET", "/service-accounts/billing/keys").await.items()[0]["status"], "revoked");
    assert_eq!(root.ask("GET", "/directories/entra/keys").await.items()[0]["status"], "revoked");
    let mut export = root.export().await;
    let mut expected = without_secrets(config.clone());
    expected["themes"]["shop"]["files"] = export["themes"]["shop"]["files"].clone();
    assert_eq!(export, expected);
    root.must_match(&config).await;
    root.must_match(&export).await;

    // An export has only the hashes of files.
    let empty = Pipeline::new().await;
    assert!(empty.apply(&export).await.is(422).json.to_string().contains("give the file itself"));
    for (name, content) in config["themes"]["shop"]["files"].as_object().unwrap() {
        empty
            .ask("PUT", &format!("/themes/shop/files/{name}"))
            .json(&json!({"content": content}))
            .await
            .is(200);
    }
    warns(empty.apply(&export).await, "identity_providers.corp: has no `client_secret`");
    empty.must_match(&export).await;
    export["webhooks"]["https://hooks.stories.test/a"].as_object_mut().unwrap().remove("header");
    export["hooks"]["terms"].as_object_mut().unwrap().remove("header");
    export.as_object_mut().unwrap().remove("provisioning");
    assert_eq!(empty.export().await, export);

    let nulls =
        |section: &str| config[section].as_object().unwrap().keys().map(|key| (key, ())).collect::<Value>();
    let nothing = json!({"settings": nulls("settings"), "openid": nulls("openid"), "sms": null, "password_source": null});
    root.prune(&nothing).await.is(200);
    assert_eq!(root.export().await, json!({"version": 1}));
}

/// Drops about half of the optional fields.
fn thinned(runner: &mut TestRunner) -> Value {
    const REQUIRED: [&str; 32] = [
        "permissions",
        "any",
        "point",
        "files",
        "organizations",
        "ranges",
        "applications",
        "require",
        "jwks_uri",
        "type",
        "kind",
        "name",
        "client_id",
        "issuer",
        "api_url",
        "tenants",
        "team_id",
        "key_id",
        "entity_id",
        "sso_url",
        "certificates",
        "subject_attribute",
        "preset",
        "urls",
        "bind_dn",
        "bind_password",
        "users_base",
        "subject",
        "text",
        "header",
        "url",
        "token",
    ];
    // A file that omits these keeps their values.
    const KEPT: [&str; 3] = ["withhold_scopes", "route_by_domain", "enforce_for_domains"];

    let mut config = everything();
    config.as_object_mut().unwrap().retain(|section, _| !["settings", "openid"].contains(&section.as_str()));
    let objects = config.as_object_mut().unwrap().values_mut().filter_map(Value::as_object_mut).flatten();
    for fields in objects.filter_map(|(_, object)| object.as_object_mut()) {
        let needs_access = ["saml", "proxy", "ldap"].iter().any(|field| fields.contains_key(*field));
        fields.retain(|field, _| !KEPT.contains(&field.as_str()));
        fields.retain(|field, _| {
            REQUIRED.contains(&field.as_str())
                || (needs_access && field == "access")
                || any::<bool>().new_tree(runner).unwrap().current()
        });
    }
    config
}

#[tokio::test]
async fn the_result_of_a_random_file_does_not_depend_on_earlier_ones() {
    let (root, mut runner) = (Pipeline::new().await, TestRunner::deterministic());
    for _ in 0..8 {
        let config = thinned(&mut runner);
        root.apply(&config).await.is(200);
        root.must_match(&config).await;
        let updated = root.export().await;
        root.prune(&json!({})).await.is(200);
        root.apply(&config).await.is(200);
        assert_eq!(updated, root.export().await, "{config}");
    }
}

#[tokio::test]
async fn order_spelling_and_defaults_are_no_drift_but_a_change_by_hand_is() {
    let root = Pipeline::new().await;
    let config = |[a, b]: [&str; 2]| {
        json!({
            "roles": {"a": {"permissions": [a, b, a], "description": ""}, "b": {"template": "help-desk"}},
            "groups": {"a": {"roles": [a, b]}, "b": null},
            "clients": {"app": {"scopes": [a, b], "grant_types": ["device_code"], "consent": "never", "access": {"groups": [a.to_uppercase(), b]}}},
            "identity_providers": {"g": {"kind": "google", "name": "G", "client_id": "1", "domains": ["Example.COM"], "scopes": ["openid", a, b]}},
            "openid": {"mcp": "on", "brand": {"name": "F", "color": "1F5F4A"}},
            "settings": {"second_factor": {"required": true, "roles": [a, b]}, "passwords": {"own": {"min_chars": 12}}},
        })
    };
    root.apply(&config(["a", "b"])).await.is(200);
    root.ask("PATCH", "/settings").json(&json!({"remember_days": 3})).await.is(200);
    root.must_match(&config(["b", "a"])).await;

    root.ask("PATCH", "/clients/app").json(&json!({"pkce": "optional"})).await.is(200);
    let fields = json!({"pkce": {"old": "optional", "new": "required"}});
    let drift = root.plan(&config(["a", "b"])).await.is(200);
    assert_eq!(
        drift.json["changes"],
        json!([{"action": "update", "kind": "clients", "name": "app", "fields": fields}])
    );
}

#[tokio::test]
async fn a_group_name_that_looks_like_an_id_stays_a_name() {
    let root = Pipeline::new().await;
    root.apply(&json!({"groups": {"Everyone": {}}})).await.is(200);
    let id = root.ask("GET", "/groups").await.items()[0]["id"].as_str().unwrap().to_owned();
    let access = json!({"groups": [id]});
    root.apply(&json!({"groups": {&id: {}}, "clients": {"app": {"access": access}}})).await.is(200);
    assert_eq!(root.export().await["clients"]["app"]["access"], access);
}

#[tokio::test]
async fn an_export_with_all_settings_detects_the_change_of_a_default() {
    let root = Pipeline::new().await;
    let export = root.ask("GET", "/config?all_settings=true").await.is(200).json;
    root.must_match(&export).await;
    root.ask("PATCH", "/settings").json(&json!({"sign_in_by_mail": true})).await.is(200);
    root.ask("PATCH", "/openid").json(&json!({"registration": "open"})).await.is(200);
    assert_eq!(changes(root.plan(&export).await), ["update openid.", "update settings."]);
}

#[tokio::test]
async fn a_plan_says_whom_an_application_will_admit() {
    let root = Pipeline::new().await;
    let config = |access: Value| json!({"roles": {"a": {}, "b": {}}, "clients": {"app": {"access": access}}});
    root.apply(&config(json!({"roles": ["a"]}))).await.is(200);
    for (access, warning) in [
        (json!({"roles": []}), "will admit nobody"),
        (json!({"assurance": "aal2"}), "will admit every user"),
        (json!({"roles": ["b"]}), "users who lose access"),
    ] {
        warns(root.plan(&config(access)).await, warning);
    }
}

#[tokio::test]
async fn nested_groups_swap_their_places() {
    let root = Pipeline::new().await;
    root.apply(&json!({"groups": {"a": {}, "b": {"groups": ["a"]}}})).await.is(200);
    let swapped = root.apply(&json!({"groups": {"A": {"groups": ["b"]}, "b": {}}})).await;
    assert_eq!(changes(swapped), ["update groups.A", "update groups.b"]);
}

#[tokio::test]
async fn a_stale_plan_is_rejected_and_a_retry_or_a_race_applies_once() {
    let root = Pipeline::new().await;
    let config = json!({"roles": {"ops": {"permissions": ["deploy"]}}});
    let digest = async || json!({"digest": root.plan(&config).await.text("digest")});
    let stale = digest().await;
    root.account.role(&root.client, "ops", &["pay"]).await;
    root.send("apply", &config, stale).await.says(409, "plan_changed");
    let fresh = digest().await;
    let first = root.send("apply", &config, fresh.clone()).key("once").await.is(200);
    assert_eq!(root.send("apply", &config, fresh.clone()).key("once").await.is(200).json, first.json);
    assert_eq!(changes(root.send("apply", &config, fresh).await), [""; 0]);

    let body =
        json!({"config": {"version": 1, "webhooks": {"https://hooks.stories.test": {"state": "paused"}}}});
    let racers =
        (0..3).map(|node| root.account.send(&root.client, node, "POST", "/config/apply", body.clone()));
    assert_eq!(futures_util::future::join_all(racers).await.into_iter().flat_map(changes).count(), 1);
    assert_eq!(root.ask("GET", "/webhooks").await.items().len(), 1);
}

#[tokio::test]
async fn the_largest_logo_moves_to_another_account() {
    // The signature of a JPEG and then zeros: 192 KiB in base64.
    let logo = format!("/9j/{}", "A".repeat(256 * 1024 - 4));
    let source = Pipeline::new().await;
    source.ask("PATCH", "/openid").json(&json!({"brand": {"name": "Acme", "logo": logo}})).await.is(200);
    let config = source.export().await;

    let target = Pipeline::new().await;
    target.apply(&config).await.is(200);
    target.must_match(&config).await;
    assert_eq!(target.ask("GET", "/openid").await.is(200).json["brand"]["logo"], logo);
}

#[tokio::test]
async fn a_file_that_omits_a_switch_from_an_upgrade_keeps_it() {
    let root = Pipeline::new().await;
    let earlier = json!({
        "clients": {"notes": {"resources": ["https://notes.stories.test"], "scopes": ["notes:write"]}},
        "identity_providers": {"corp": {"kind": "google", "name": "Corp", "client_id": "c", "exclusive": true}},
    });
    let with_switches = |is_earlier: bool| {
        let mut config = earlier.clone();
        config["clients"]["notes"]["withhold_scopes"] = json!(is_earlier);
        config["identity_providers"]["corp"]["route_by_domain"] = json!(!is_earlier);
        config
    };

    root.apply(&with_switches(true)).await.is(200);
    root.must_match(&earlier).await;
    assert_eq!(root.ask("GET", "/clients/notes").await.json["withhold_scopes"], true);
    assert_eq!(root.ask("GET", "/identity-providers/corp").await.json["route_by_domain"], false);

    root.apply(&with_switches(false)).await.is(200);
    root.must_match(&with_switches(false)).await;
    assert!(root.ask("GET", "/clients/notes").await.json["withhold_scopes"].is_null());
    assert_eq!(root.ask("GET", "/identity-providers/corp").await.json["route_by_domain"], true);
}
