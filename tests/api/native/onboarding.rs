//! New users without a password, with groups and attributes; and the search for users.

use serde_json::{Value, json};
use support::harness::{PASSWORD, World};

#[tokio::test]
async fn a_user_is_created_with_groups_and_attributes_or_not_at_all() {
    let world = World::new();
    let account = world.account().await;
    account.send(&world, 0, "POST", "/groups", json!({"name": "Staff"})).await.is(201);
    let create = async |body: Value| account.send(&world, 1, "POST", "/users", body).await;
    for (body, field) in [
        (json!({"name": "ann"}), "password"),
        (json!({"name": "ann", "passwordless": true, "password": PASSWORD}), "password"),
        (json!({"name": "ann", "passwordless": true, "groups": ["Nobody"]}), "groups"),
        (json!({"name": "ann", "passwordless": true, "attributes": {"a": "x".repeat(8_192)}}), "attributes"),
    ] {
        assert_eq!(create(body).await.is(400).json["field"], field);
    }
    account.role(&world, "creator", &["iam:users:write"]).await;
    let creator = account.user(&world, "creator", &["creator"]).await.token;
    for (member, value) in [("groups", json!(["Staff"])), ("attributes", json!({"level": 3}))] {
        let body = json!({"name": "ann", "passwordless": true, member: value});
        world.post(2, account.at("/users")).by(&creator).json(&body).await.is(403);
    }

    let attributes = json!({"level": 3, "desk": {"floor": 2}});
    let body = json!({"name": "ann", "passwordless": true, "groups": ["Staff"], "attributes": attributes});
    create(body).await.is(201);
    assert_eq!(account.ask(&world, 2, "GET", "/users/ann/groups").await.is(200).items()[0]["name"], "Staff");
    assert_eq!(account.ask(&world, 0, "GET", "/users/ann/attributes").await.is(200).json, attributes);
    account.sign_in(&world, 0, "ann", PASSWORD).await.is(401);
    account.send(&world, 0, "PUT", "/users/ann/password", json!({"new_password": PASSWORD})).await.is(204);
    account.sign_in(&world, 0, "ann", PASSWORD).await.is(200);

    let step = json!({"action": "create_user", "name": "bob", "passwordless": true, "groups": ["Staff"]});
    let done = account.send(&world, 0, "POST", "/transactions", json!({"actions": [step]})).await.is(200);
    assert_eq!(
        done.json["results"][0]["id"],
        account.ask(&world, 1, "GET", "/users/bob").await.is(200).json["id"]
    );
}

#[tokio::test]
async fn users_read_their_attributes_and_only_others_write_them() {
    let world = World::new();
    let account = world.account().await;
    account.role(&world, "admin", &["iam:*"]).await;
    let (ann, bob) = (account.user(&world, "ann", &["admin"]).await, account.user(&world, "bob", &[]).await);
    let put = |user: &str, body: &Value| {
        world.put(0, account.at(&format!("/users/{user}/attributes"))).by(&ann.token).json(body)
    };
    let get = |user: &str| world.get(1, account.at(&format!("/users/{user}/attributes"))).by(&bob.token);
    assert_eq!(get("me").await.is(200).json, json!({}));
    let attributes = json!({"b": [1, null], "a": "ä"});
    assert_eq!(put("bob", &attributes).await.is(200).json, attributes);
    assert_eq!(get("me").await.is(200).json, attributes);
    get("ann").await.is(403);
    put("me", &attributes).await.is(403);
    put(&account.root, &attributes).await.is(403);
    for bad in [json!([]), json!("a"), Value::Null, json!({"a": "x".repeat(8_192)})] {
        put("bob", &bad).await.is(400);
    }
    put("bob", &json!({})).header("if-match", "\"0\"").await.is(412);
    let seen = get("me").await.is(200);
    put("bob", &json!({})).header("if-match", seen.header("etag").unwrap()).await.is(200);
    put("bob", &attributes).header("if-match", seen.header("etag").unwrap()).await.is(412);
    assert_eq!(get("me").await.is(200).json, json!({}));
}

#[tokio::test]
async fn users_are_found_by_text_role_and_group() {
    let world = World::new();
    let account = world.account().await;
    account.role(&world, "reader", &["iam:users:read"]).await;
    account.send(&world, 0, "POST", "/groups", json!({"name": "Staff"})).await.is(201);
    for mut body in [
        json!({"name": "zoe", "last_name": "Müller", "groups": ["Staff"]}),
        json!({"name": "max", "email": "m.muller@x.example", "roles": ["reader"]}),
        json!({"name": "ann", "groups": ["Staff"], "roles": ["reader"]}),
    ] {
        body["passwordless"] = json!(true);
        account.send(&world, 0, "POST", "/users", body).await.is(201);
    }
    let list = async |query: &str| account.ask(&world, 1, "GET", &format!("/users?{query}")).await;
    for (query, expected) in [
        ("search=MULL", &["max", "zoe"][..]),
        ("role=reader", &["ann", "max"]),
        ("group=Staff&second_factor=none", &["ann", "zoe"]),
        ("search=mull&group=Staff", &["zoe"]),
        ("search=mull&status=waiting", &[]),
    ] {
        let page = list(query).await.is(200);
        let names: Vec<&str> = page.items().iter().map(|user| user["name"].as_str().unwrap()).collect();
        assert_eq!(names, expected, "{query}");
    }
    let next = list("search=mull&limit=1").await.is(200).text("next");
    assert_eq!(list(&format!("search=mull&cursor={next}")).await.is(200).items()[0]["name"], "zoe");
    list(&format!("cursor={next}")).await.says(400, "invalid_cursor");
    assert_eq!(list("group=Nobody").await.is(400).json["field"], "group");
    let reader = account.user(&world, "eve", &["reader"]).await.token;
    world.get(2, account.at("/users?group=Staff")).by(&reader).await.is(403);
}
