//! Access requests over HTTP. `src/domain/governance/access_request/tests.rs` tests their rules.

use serde_json::{Value, json};
use support::harness::World;

#[tokio::test]
async fn an_employee_asks_and_a_team_lead_without_permissions_approves() {
    let world = World::new();
    let account = world.account().await;
    let ask = |token: &str, method, path: &str| world.ask(1, method, account.at(path)).by(token);
    let group = account.send(&world, 0, "POST", "/groups", json!({"name": "AWS"})).await.is(201).text("id");
    account.role(&world, "deployer", &["aws:deploy"]).await;
    let binding = json!({"principal": format!("groups/{group}"), "role": "deployer", "on": "*"});
    account.send(&world, 0, "POST", "/bindings", binding).await.is(201);
    let lead = json!({"name": "lead", "manages": {"groups": [group]}});
    account.send(&world, 0, "POST", "/roles", lead).await.is(201);
    let lena = account.user(&world, "lena", &["lead"]).await.token;
    let ann = account.user(&world, "ann", &[]).await.token;
    let tom = account.user(&world, "tom", &[]).await.token;

    let body = json!({"group": "AWS", "reason": "A private matter", "duration_s": 3600});
    ask(&ann, "POST", "/access-requests").json(&body).await.is(404);
    let settings = json!({"requests": {"eligible": "everyone", "approval": true, "max_duration_s": 3600}});
    ask(&lena, "PATCH", "/groups/AWS").json(&settings).await.is(403);
    let changed = ask(&account.token, "PATCH", "/groups/AWS").json(&settings).await.is(200);
    assert_eq!(changed.json["requests"], settings["requests"]);
    assert_eq!(ask(&ann, "GET", "/users/me/requestable-groups").await.is(200).items()[0]["name"], "AWS");

    let id = ask(&ann, "POST", "/access-requests").json(&body).await.is(201).text("id");
    let path = format!("/access-requests/{id}");
    ask(&ann, "POST", "/access-requests").json(&body).await.says(409, "already_requested");
    ask(&tom, "GET", &path).await.is(404);
    assert!(ask(&tom, "GET", "/access-requests").await.is(200).items().is_empty());
    assert!(ask(&ann, "GET", &path).await.is(200).json["briefing"].is_null());
    assert_eq!(ask(&lena, "GET", "/access-requests?decidable=true").await.is(200).items().len(), 1);
    let shown = ask(&lena, "GET", &path).await.is(200);
    assert_eq!(shown.json["user"]["type"], "user");
    assert_eq!(shown.json["briefing"]["gains"][0], json!({"kind": "role", "name": "deployer", "on": "*"}));

    let approve = format!("{path}/approve");
    ask(&tom, "POST", &approve).await.is(403);
    ask(&lena, "POST", &approve).json(&json!({"duration_s": 3601})).await.is(400);
    assert_eq!(ask(&lena, "POST", &approve).await.is(200).json["active"], true);
    ask(&lena, "POST", &format!("{path}/deny")).await.says(409, "already_decided");
    let users = ask(&account.token, "GET", "/groups/AWS/users").await.is(200);
    assert_eq!(users.items()[0]["paths"][0]["steps"][0]["granted_by"]["text"], "lena (request)");

    let ended = ask(&ann, "POST", &format!("{path}/cancel")).await.is(200).json;
    assert_eq!((&ended["state"], &ended["removed"]), (&json!("approved"), &json!(true)));
    assert!(ask(&lena, "GET", "/groups/AWS/members").await.is(200).items().is_empty());
    let log = ask(&account.token, "GET", "/audit?limit=200").await.is(200).json.to_string();
    assert!(log.contains("access-request.approve") && !log.contains("A private matter"), "{log}");

    for (token, lines) in [(&lena, 2), (&tom, 1)] {
        let file = ask(token, "GET", "/access-requests?format=csv").await.is(200);
        assert_eq!(String::from_utf8_lossy(&file.body).lines().count(), lines);
    }

    let sent = shown.text("created_at");
    for (period, count) in [
        (format!("since={sent}"), 1),
        (format!("until={sent}"), 0),
        ("since=2999-01-01T00:00:00Z".to_owned(), 0),
    ] {
        assert_eq!(
            ask(&lena, "GET", &format!("/access-requests?{period}")).await.is(200).items().len(),
            count
        );
        let file = ask(&lena, "GET", &format!("/access-requests?format=csv&{period}")).await.is(200);
        assert_eq!(String::from_utf8_lossy(&file.body).lines().count(), 1 + count, "{period}");
    }
    ask(&lena, "GET", "/access-requests?since=yesterday").await.says(400, "invalid_value");
}

#[tokio::test]
async fn a_group_of_a_directory_has_no_requests_in_either_order() {
    let world = World::new();
    let account = world.account().await;
    let send = async |method: &str, path: &str, body: &Value| {
        account.send(&world, 0, method, path, body.clone()).await
    };
    send("POST", "/groups", &json!({"name": "Sales"})).await.is(201);
    send("POST", "/directories", &json!({"name": "entra"})).await.is(201);
    let requests = json!({"requests": {"eligible": "everyone", "max_duration_s": 3600}});
    let directory = json!({"directory": "entra"});

    send("PATCH", "/groups/Sales", &requests).await.is(200);
    send("PUT", "/groups/Sales/managed-by", &directory).await.says(409, "managed_elsewhere");
    send("PATCH", "/groups/Sales", &json!({"requests": null})).await.is(200);
    send("PUT", "/groups/Sales/managed-by", &directory).await.is(200);
    send("PATCH", "/groups/Sales", &requests).await.says(409, "managed_elsewhere");
}

#[tokio::test]
async fn an_eligible_user_is_listed_as_such_and_activates_nothing_without_mfa() {
    let world = World::new();
    let account = world.account().await;
    let admins =
        account.send(&world, 0, "POST", "/groups", json!({"name": "Admins"})).await.is(201).text("id");
    account.send(&world, 0, "POST", "/groups", json!({"name": "Staff"})).await.is(201);
    account.role(&world, "owner", &["*"]).await;
    let binding = json!({"principal": format!("groups/{admins}"), "role": "owner", "on": "*"});
    account.send(&world, 0, "POST", "/bindings", binding).await.is(201);
    let ann = account.user(&world, "ann", &[]).await;
    account.ask(&world, 0, "PUT", "/groups/Staff/members/users/ann").await.is(200);

    for (eligible, seconds, status) in [
        (json!("everyone"), 3_600, 400),
        (json!([]), 3_600, 400),
        (json!(["Staff"]), 299, 400),
        (json!(["Staff"]), 86_401, 400),
        (json!(["Staff"]), 86_400, 200),
    ] {
        let body = json!({"requests": {"eligible": eligible, "approval": false, "max_duration_s": seconds}});
        account.send(&world, 0, "PATCH", "/groups/Admins", body).await.is(status);
    }

    let listed = account.ask(&world, 1, "GET", "/administrators").await.is(200);
    let entry = listed.items().iter().find(|item| item["eligible"] == true).unwrap();
    assert_eq!(entry["paths"][0]["text"], "Staff > Admins (eligible) > role owner");
    let access = account.ask(&world, 1, "GET", "/users/ann/access").await.is(200);
    assert_eq!(access.json["roles"][0]["eligible"], true);

    let body = json!({"group": "Admins", "reason": "Incident", "duration_s": 3600});
    world.ask(2, "POST", account.at("/access-requests")).by(&ann.token).json(&body).await.is(403);
    world.ask(2, "GET", account.at("/users")).by(&ann.token).await.is(403);
}
