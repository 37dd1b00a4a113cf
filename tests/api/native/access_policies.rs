//! Managing and testing networks and access policies.

use serde_json::{Value, json};
use support::harness::{World, eventually};

#[tokio::test]
async fn bad_input_names_its_field() {
    let world = World::new();
    let account = world.account().await;
    for ranges in [json!([]), json!(["10.0.0.1/8"]), json!(["::/0"]), json!(["office"])] {
        let response = account.send(&world, 0, "PUT", "/networks/office", json!({"ranges": ranges})).await;
        assert_eq!(response.is(400).json["field"], "ranges", "{ranges}");
    }

    for (field, value) in [
        ("applications", Value::Null),
        ("applications", json!("any")),
        ("applications", json!(["missing"])),
        ("except_groups", json!(["Missing"])),
        ("outside", json!([])),
        ("outside", json!(["missing"])),
        ("outside", json!(["10.0.0.0/8"])),
        ("require", Value::Null),
        ("require", json!("aal1")),
        ("max_age_s", json!(299)),
        ("state", json!("on")),
    ] {
        let mut body = json!({"applications": "all", "require": "aal2"});
        body[field] = value;
        let response = account.send(&world, 1, "PUT", "/access-policies/mfa", body.clone()).await;
        assert_eq!(response.is(400).json["field"], field, "{body}");
    }

    for field in ["address", "assurance"] {
        let response = account.ask(&world, 2, "GET", &format!("/administration/access?{field}=x")).await;
        assert_eq!(response.is(400).json["field"], field);
    }
}

#[tokio::test]
async fn the_largest_network_fits_a_request_and_has_an_etag() {
    let world = World::new();
    let account = world.account().await;
    let ranges: Vec<String> = (0..2_000).map(|n| format!("2001:db8:1111:2222:3333:4444:5555:{n}")).collect();
    let created = account.send(&world, 0, "PUT", "/networks/vpn", json!({"ranges": ranges})).await.is(201);

    let small = json!({"ranges": ["203.0.113.7"]});
    account.send(&world, 1, "PUT", "/networks/office", small.clone()).await.says(422, "limit_reached");
    for status in [200, 412] {
        let request = account.ask(&world, 2, "PUT", "/networks/vpn").json(&small);
        request.header("if-match", created.header("etag").unwrap()).await.is(status);
    }
}

#[tokio::test]
async fn a_tested_sign_in_gets_the_result_of_each_policy() {
    let world = World::new();
    let account = world.account().await;
    account.role(&world, "reader", &["iam:clients:read"]).await;
    let ann = account.user(&world, "ann", &["reader"]).await;
    account.service(&world, "robot", &[]).await;
    account.send(&world, 0, "POST", "/clients", json!({"id": "pay", "name": "Pay"})).await.is(201);
    account.send(&world, 0, "PUT", "/networks/office", json!({"ranges": ["203.0.113.0/24"]})).await.is(201);
    let policy = json!({"applications": ["pay"], "outside": ["office"], "require": "aal2", "max_age_s": 600, "state": "enforced"});
    account.send(&world, 0, "PUT", "/access-policies/mfa", policy).await.is(201);

    for (query, result) in [
        ("user=ann&address=203.0.113.7", "not_applicable"),
        ("user=ann&address=::ffff:203.0.113.7", "not_applicable"),
        ("user=ann&address=192.0.2.7", "violated"),
        ("user=ann&address=unknown", "violated"),
        ("user=ann&assurance=aal2&age_s=599", "satisfied"),
        ("user=ann&assurance=phr&age_s=600", "violated"),
        ("service_account=robot", "not_applicable"),
    ] {
        let decision =
            account.ask(&world, 1, "GET", &format!("/clients/pay/access?{query}")).await.is(200).json;
        assert_eq!(decision["policies"][0]["result"], result, "{query}");
        assert_eq!(decision["allowed"], result != "violated", "{query}");
    }

    let by_rule = world.get(2, account.at("/clients/pay/access")).by(&ann.token).await.is(200).json;
    assert_eq!(by_rule, json!({"allowed": true, "reason": "The application has no access rule."}));
    world.get(2, account.at("/clients/pay/access?address=unknown")).by(&ann.token).await.is(403);
}

#[tokio::test]
async fn only_readers_of_the_audit_log_see_who_is_in_a_report() {
    let world = World::new();
    let account = world.account().await;
    account.role(&world, "reader", &["iam:settings:read"]).await;
    let ann = account.user(&world, "ann", &["reader"]).await;
    let policy = json!({"administration": true, "require": "deny"});
    account.send(&world, 0, "PUT", "/access-policies/admin", policy).await.is(201);

    let path = "/access-policies/admin/report";
    let report = eventually("a violation in the report", async || {
        let report = account.ask(&world, 1, "GET", path).await.is(200).json;
        (report["users"] == 1).then_some(report)
    })
    .await;
    assert_eq!(report["details"]["applications"][0]["value"], "administration");
    assert_eq!(report["details"]["addresses"][0]["value"], "127.0.0.1");

    let counts = world.get(2, account.at(path)).by(&ann.token).await.is(200).json;
    assert_eq!((&counts["addresses"], counts.get("details")), (&json!(1), None));
    world.get(2, account.at("/administration/access?user=nobody")).by(&ann.token).await.is(403);
}

#[tokio::test]
async fn a_response_can_be_sent_back_under_its_own_name() {
    let world = World::new();
    let account = world.account().await;
    for (path, body) in [
        ("/networks/office", json!({"ranges": ["203.0.113.7"]})),
        ("/access-policies/mfa", json!({"applications": "all", "require": "aal2"})),
    ] {
        let shown = account.send(&world, 0, "PUT", path, body).await.is(201).json;
        account.send(&world, 0, "PUT", path, shown.clone()).await.is(200);
        let renamed = account.send(&world, 0, "PUT", &format!("{path}-2"), shown).await;
        assert_eq!(renamed.is(400).json["field"], "name");
    }
}
