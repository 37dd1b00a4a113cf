//! Delegated administration: a help desk, an auditor, and a manager of named roles and groups.

use serde_json::{Value, json};
use support::client::Reply;
use support::harness::{NEW_PASSWORD, World};

fn names(reply: &Reply) -> Vec<&str> {
    reply.items().iter().map(|item| item["name"].as_str().unwrap()).collect()
}

#[tokio::test]
async fn a_help_desk_helps_and_an_auditor_reads() {
    let world = World::new();
    let account = world.account().await;
    for (name, manages) in
        [("administrator", json!("all")), ("help-desk", json!("all")), ("auditor", Value::Null)]
    {
        let body = json!({"name": name, "template": name});
        assert_eq!(account.send(&world, 0, "POST", "/roles", body).await.is(201).json["manages"], manages);
    }
    account.role(&world, "trader", &["trades:write"]).await;
    account.user(&world, "tom", &["trader"]).await;
    let adam = account.user(&world, "adam", &["administrator"]).await;
    let hank = account.user(&world, "hank", &["help-desk"]).await;
    let audrey = account.user(&world, "audrey", &["auditor"]).await;
    let ask = |token: &str, method, path: &str| world.ask(1, method, account.at(path)).by(token);

    let password = json!({"new_password": NEW_PASSWORD});
    ask(&hank.token, "PUT", "/users/tom/password").json(&password).await.is(204);
    ask(&hank.token, "PUT", "/users/adam/password").json(&password).await.says(403, "forbidden");
    ask(&audrey.token, "PUT", "/users/tom/password").json(&password).await.says(403, "forbidden");
    assert_eq!(
        names(&ask(&hank.token, "GET", "/roles?assignable=true").await.is(200)),
        ["help-desk", "trader"]
    );
    assert_eq!(names(&ask(&hank.token, "GET", "/roles?assignable=false").await.is(200)).len(), 4);

    let strict = |is_on: bool| json!({"strict_delegation": is_on});
    let settings = ask(&adam.token, "PATCH", "/settings").json(&strict(true)).await.is(200);
    assert_eq!(settings.json["strict_delegation"], true);
    ask(&adam.token, "PATCH", "/settings").json(&settings.json).await.is(200);
    ask(&adam.token, "PATCH", "/settings").json(&strict(false)).await.says(403, "forbidden");
    ask(&hank.token, "POST", "/users/adam/disable").await.says(403, "forbidden");

    let log = ask(&audrey.token, "GET", "/audit?limit=200").await.is(200);
    for detail in ["manages: none -> all", "strict_delegation: false -> true"] {
        assert!(log.items().iter().any(|record| record["detail"] == detail), "{detail}: {}", log.json);
    }
}

#[tokio::test]
async fn a_manager_of_names_sees_and_changes_only_these() {
    let world = World::new();
    let account = world.account().await;
    let group = async |name: &str| {
        account.send(&world, 0, "POST", "/groups", json!({"name": name})).await.is(201).text("id")
    };
    let (team, other) = (group("Team").await, group("Other").await);
    for name in ["deployer", "payer", "tester"] {
        account.role(&world, name, &[&format!("{name}:act")]).await;
    }
    let manages = json!({"roles": ["deployer", "tester"], "groups": [team]});
    let lead =
        account.send(&world, 0, "POST", "/roles", json!({"name": "lead", "manages": manages})).await.is(201);
    assert_eq!(lead.json["manages"], manages);
    let lena = account.user(&world, "lena", &["lead"]).await;
    account.user(&world, "tom", &[]).await;
    let ask = |method, path: &str| world.ask(2, method, account.at(path)).by(&lena.token);

    let first = ask("GET", "/roles?limit=1").await.is(200);
    let second = ask("GET", &format!("/roles?cursor={}", first.text("next"))).await.is(200);
    assert_eq!([names(&first), names(&second)], [["deployer"], ["tester"]]);
    assert_eq!(names(&ask("GET", "/groups").await.is(200)), ["Team"]);
    assert!(ask("GET", "/groups?name=other").await.is(200).items().is_empty());
    for (role, group, status) in [("deployer", &team, 200), ("payer", &other, 403)] {
        for (method, path) in [
            ("GET", format!("/roles/{role}")),
            ("PUT", format!("/users/tom/roles/{role}")),
            ("GET", format!("/roles/{role}/members")),
            ("GET", format!("/bindings?role={role}")),
            ("DELETE", format!("/users/tom/roles/{role}")),
            ("GET", format!("/groups/{group}")),
            ("PUT", format!("/groups/{group}/members/users/tom")),
            ("GET", format!("/groups/{group}/members")),
            ("DELETE", format!("/groups/{group}/members/users/tom")),
        ] {
            ask(method, &path).await.is(status);
        }
        let assign = json!({"action": "assign_role", "principal": "users/tom", "role": role});
        ask("POST", "/transactions").json(&json!({"actions": [assign]})).await.is(status);
        ask("POST", "/bindings")
            .json(&json!({"principal": "users/tom", "role": role, "on": "*"}))
            .await
            .is(status);
    }
    for (method, path) in [
        ("GET", "/users"),
        ("GET", "/bindings"),
        ("DELETE", "/roles/deployer"),
        ("DELETE", &format!("/groups/{team}")),
    ] {
        ask(method, path).await.says(403, "forbidden");
    }

    let patch = account.ask(&world, 0, "PATCH", "/roles/lead").header("if-match", &lead.tag());
    let changed = patch.json(&json!({"manages": null})).await.is(200);
    assert!(changed.json.get("manages").is_none() && changed.tag() != lead.tag());
    ask("GET", "/roles").await.says(403, "forbidden");
    ask("PUT", "/users/tom/roles/tester").await.says(403, "forbidden");
}

#[tokio::test]
async fn a_role_with_invalid_delegation_is_not_created() {
    let world = World::new();
    let account = world.account().await;
    for (mut body, field) in [
        (json!({"manages": {"roles": ["nobody"]}}), "manages.roles"),
        (json!({"manages": {"groups": ["Team"]}}), "manages.groups"),
        (json!({"manages": {"groups": [account.root]}}), "manages.groups"),
        (json!({"manages": "some"}), "manages"),
        (json!({"template": "king"}), "template"),
        (json!({"template": "auditor", "permissions": ["orders:read"]}), "template"),
    ] {
        body["name"] = json!("lead");
        let rejected = account.send(&world, 0, "POST", "/roles", body).await.is(400);
        assert_eq!(rejected.json["field"], field, "{}", rejected.json);
    }
    account.ask(&world, 1, "GET", "/roles/lead").await.is(404);
}
