//! What a help desk and an auditor learn about a user's failed sign-ins.

use serde_json::json;
use support::browser::Browser;
use support::console::Visitor;
use support::harness::eventually;

use super::{Company, NO_ACCESS, denied};

#[tokio::test]
async fn a_help_desk_sees_why_its_users_were_denied_and_nothing_else() {
    let company = Company::new().await;
    let Company { world, account, .. } = &company;
    for name in ["help-desk", "administrator"] {
        account.send(world, 0, "POST", "/roles", json!({"name": name, "template": name})).await.is(201);
    }
    account.role(world, "reader", &["iam:users:read"]).await;
    account.user(world, "adam", &["administrator"]).await;
    let hank = account.user(world, "hank", &["help-desk"]).await.token;
    let rita = account.user(world, "rita", &["reader"]).await.token;

    company.change(json!({"name": "=Orders"})).await.is(200);
    denied(company.sign_in(&mut Browser::new(world), "ben").await, "=Orders");
    assert_eq!(account.failure(world, "ben", "not_allowed").await["client_id"], company.orders.id.as_str());
    account.sign_in(world, 1, "ben", "wrong").await.is(401);
    account.ask(world, 0, "POST", "/users/ben/disable").await.is(200);

    let get = |token: &str, path: &str| world.get(2, account.at(path)).by(token);
    let report = get(&hank, "/users/ben/sign-in-failures").await.is(200).json;
    assert_eq!(report["obstacle"]["cause"], "disabled");
    assert_eq!(report["failures"][0]["message"], "Wrong password.");
    let denial = &report["failures"][1];
    assert_eq!(denial["message"], "Not in any group or role that =Orders allows.");
    assert_eq!((&denial["ip_address"], denial.get("client_id")), (&json!("127.0.0.1"), None));

    let csv = get(&hank, "/users/ben/sign-in-failures?format=csv").await.is(200).body;
    assert!(String::from_utf8_lossy(&csv).contains(r#""'=Orders","","127.0.0.1","not_allowed""#));

    for (token, path) in
        [(&hank, "/users/adam/sign-in-failures"), (&hank, "/audit"), (&rita, "/users/ben/sign-in-failures")]
    {
        get(token, path).await.says(403, "forbidden");
    }

    let mut desk = Visitor::sign_in(world, account, "hank").await;
    let page = format!("/users/{}", company.get("/users/ben").await.text("id"));
    for path in ["", "?tab=activity", "/sign-in-failures"] {
        let shown = desk.get(&format!("{page}{path}")).await.says("Not in any group or role that");
        assert!(
            !shown.text.contains("Recent activity") && !shown.text.contains(&company.orders.id),
            "{path}"
        );
    }

    eventually("both exports are audited", async || {
        let log = company.get("/audit?action=access.export&describe=true").await.json;
        let text = "hank exported the sign-in failures of ben";
        let records = log["items"].as_array().unwrap().iter().filter(|record| record["description"] == text);
        (records.map(|record| record["count"].as_u64().unwrap_or(1)).sum::<u64>() == 2).then_some(())
    })
    .await;
}

#[tokio::test]
async fn a_failed_refresh_names_its_user_and_its_cause() {
    let company = Company::new().await;
    let Company { world, account, orders, .. } = &company;
    let tokens = orders.redeem(0, &orders.sign_in(&mut Browser::new(world), "ann").await).await.is(200);
    let refresh = tokens.text("refresh_token");
    let member = format!("/groups/{}/members/users/ann", company.staff);

    for (method, path, cause) in [
        ("DELETE", member.as_str(), "not_allowed"),
        ("PUT", member.as_str(), "session_ended"),
        ("POST", "/users/ann/disable", "disabled"),
    ] {
        account.ask(world, 0, method, path).await.is(200);
        orders.refresh(1, &refresh).await.is(400);
        assert_eq!(account.failure(world, "ann", cause).await["application"], "Orders");
    }
}

#[tokio::test]
async fn a_missing_factor_and_a_lockout_have_their_causes() {
    let company = Company::new().await;
    let Company { world, account, .. } = &company;
    company.change(json!({"access": {"assurance": "aal2"}})).await.is(200);
    company.sign_in(&mut Browser::new(world), "ann").await.is(403);
    account.failure(world, "ann", "mfa_required").await;

    denied(company.sign_in(&mut Browser::new(world), "ben").await, NO_ACCESS);
    for _ in 0..5 {
        account.sign_in(world, 0, "ben", "wrong").await.is(401);
    }
    company.sign_in(&mut Browser::new(world), "ben").await;

    let report = company.get("/users/ben/sign-in-failures").await.json;
    assert!(report["obstacle"]["cause"] == "locked" && report["obstacle"]["until"].is_string(), "{report}");
    assert!(report.to_string().contains("Locked out after too many wrong passwords."), "{report}");
}
