//! Groups: made, found by name, renamed; their members, and who may see and change them.

use serde_json::json;
use support::harness::World;

#[tokio::test]
async fn a_group_is_found_by_its_name_and_renamed_on_any_node() {
    let world = World::new();
    let (account, other) = (world.account().await, world.account().await);
    let body = json!({"name": "B\u{fc}ro S\u{fc}d", "description": "Builds the shop"});
    let made = account.send(&world, 0, "POST", "/groups", body).await.is(201);
    let path = format!("/groups/{}", made.text("id"));
    assert_eq!(made.header("location"), Some(account.at(&path).as_str()));
    let named = async |node, name: &str| {
        account.ask(&world, node, "GET", &format!("/groups?name={name}")).await.is(200).items().to_vec()
    };
    assert_eq!(named(1, "b%C3%9CRO%20s%C3%BCd").await, std::slice::from_ref(&made.json));
    assert!(named(2, "b%C3%9CRO").await.is_empty());

    let taken = json!({"name": "B\u{dc}RO S\u{dc}D"});
    account.send(&world, 2, "POST", "/groups", taken.clone()).await.says(409, "name_taken");
    for (node, bad) in ["", " ", " Sales", "Sales\u{a0}", "Sa\nles"].into_iter().enumerate() {
        let bad = json!({"name": bad});
        account.send(&world, node, "POST", "/groups", bad.clone()).await.says(400, "invalid_value");
        account.send(&world, node, "PATCH", &path, bad).await.says(400, "invalid_value");
    }

    let patch = |node, tag: &str| {
        let body = json!({"name": "Workshop", "description": null});
        account.ask(&world, node, "PATCH", &path).header("if-match", tag).json(&body)
    };
    let renamed = patch(1, &made.tag()).await.is(200);
    assert_eq!((renamed.text("name").as_str(), renamed.json.get("description")), ("Workshop", None));
    patch(2, &made.tag()).await.says(412, "precondition_failed");
    account
        .ask(&world, 0, "DELETE", &path)
        .header("if-match", &made.tag())
        .await
        .says(412, "precondition_failed");
    for node in 0..3 {
        let seen = account.ask(&world, node, "GET", &path).await.is(200);
        assert_eq!((&seen.json, seen.tag()), (&renamed.json, renamed.tag()));
    }
    // The old name is free again, and then another's.
    account.send(&world, 0, "POST", "/groups", taken.clone()).await.is(201);
    account.send(&world, 1, "PATCH", &path, taken).await.says(409, "name_taken");

    for (method, below) in [
        ("GET", ""),
        ("PATCH", ""),
        ("DELETE", ""),
        ("GET", "/members"),
        ("PUT", "/members/users/me"),
        ("DELETE", "/members/users/me"),
    ] {
        let ask = other.ask(&world, 0, method, &format!("{path}{below}"));
        let ask = if method == "PATCH" { ask.json(&json!({"name": "Mine"})) } else { ask };
        ask.await.says(404, "not_found");
    }
    account.ask(&world, 2, "DELETE", &path).await.is(204);
    account.ask(&world, 0, "GET", &path).await.is(404);
    assert!(named(1, "workshop").await.is_empty());
}

#[tokio::test]
async fn members_are_added_once_removed_once_and_gone_when_they_are_deleted() {
    let world = World::new();
    let account = world.account().await;
    let (ann, robot) = (account.user(&world, "ann", &[]).await, account.service(&world, "robot", &[]).await);
    let made = account.send(&world, 0, "POST", "/groups", json!({"name": "Engineering"})).await.is(201);
    let path = format!("/groups/{}/members", made.text("id"));
    let change = async |node, method: &str, member: &str| {
        account.ask(&world, node, method, &format!("{path}/{member}")).await
    };
    for member in ["users/ann", "users/me", "service-accounts/robot"] {
        assert_eq!(change(0, "PUT", member).await.is(200).json, json!({"changed": true}));
        assert_eq!(change(1, "PUT", member).await.is(200).json, json!({"changed": false}));
    }
    for missing in ["users/nobody", "service-accounts/ann", "roles/r"] {
        change(2, "PUT", missing).await.is(404);
    }

    let members =
        async |node, query: &str| account.ask(&world, node, "GET", &format!("{path}{query}")).await.is(200);
    let all = members(0, "").await;
    for (kind, id) in [("user", &ann.id), ("user", &account.root), ("service_account", &robot.id)] {
        assert!(all.items().contains(&json!({"kind": kind, "id": id})), "{}", all.json);
    }
    let first = members(1, "?limit=2").await;
    let rest = members(2, &format!("?limit=2&cursor={}", first.text("next"))).await;
    assert_eq!((first.items().len(), rest.json.get("next")), (2, None));
    assert_eq!([first.items(), rest.items()].concat(), all.items());

    // Everybody sees their own groups; all else takes a permission, and this group has no roles.
    for (node, own, token) in
        [(0, "/users/me/groups", &ann.token), (1, "/service-accounts/me/groups", &robot.token)]
    {
        let own = world.get(node, account.at(own)).by(token).await.is(200);
        assert_eq!(own.items(), std::slice::from_ref(&made.json));
    }
    let root = format!("/users/{}/groups", account.root);
    for (method, path, permission) in [
        ("GET", "/groups", "iam:groups:read"),
        ("GET", &path, "iam:groups:read"),
        ("GET", &root, "iam:groups:read"),
        ("POST", "/groups", "iam:groups:write"),
        ("PUT", &format!("{path}/users/me"), "iam:groups:write"),
        ("DELETE", &format!("{path}/users/me"), "iam:groups:write"),
    ] {
        let ask = world.ask(2, method, account.at(path)).by(&ann.token);
        let ask = if method == "POST" { ask.json(&json!({"name": "Mine"})) } else { ask };
        assert_eq!(ask.await.says(403, "forbidden").text("permission"), permission, "{method} {path}");
    }

    assert_eq!(change(1, "DELETE", "users/me").await.is(200).json, json!({"changed": true}));
    assert_eq!(change(2, "DELETE", "users/me").await.is(200).json, json!({"changed": false}));
    account.ask(&world, 0, "DELETE", "/users/ann").await.is(204);
    for node in 0..3 {
        let left = members(node, "").await;
        assert_eq!(left.items(), [json!({"kind": "service_account", "id": robot.id})]);
    }
    account.ask(&world, 1, "DELETE", "/service-accounts/robot").await.is(204);
    assert!(members(2, "").await.items().is_empty());
}
