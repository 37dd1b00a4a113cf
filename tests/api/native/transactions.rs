//! Several actions together or not at all.

use serde_json::{Value, json};
use support::client::Reply;
use support::harness::{Account, PASSWORD, World};

async fn commit(world: &World, account: &Account, node: usize, body: Value) -> Reply {
    account.send(world, node, "POST", "/transactions", body).await
}

fn number(tag: &str) -> u64 {
    tag.trim_matches('"').parse().unwrap()
}

#[tokio::test]
async fn all_actions_happen_at_one_revision() {
    let world = World::new();
    let account = world.account().await;
    let ann = account.user(&world, "ann", &[]).await;
    let body = json!({
        "preconditions": [{"resource": "roles/ops", "revision": 0}],
        "actions": [
            {"action": "create_role", "name": "ops", "permissions": ["deploy:*"]},
            {"action": "create_user", "name": "bob", "password": PASSWORD, "roles": ["ops"]},
            {"action": "assign_role", "principal": "users/ann", "role": "ops"},
            {"action": "update_user", "user": "ann", "changes": {"first_name": "Ann"}},
        ],
    });
    let done = commit(&world, &account, 0, body.clone()).await.is(200);
    assert_eq!(done.json["revision"], json!(done.revision()));
    let results = done.json["results"].as_array().unwrap();
    assert_eq!((results.len(), &results[0]), (4, &json!({})));
    for node in 0..3 {
        let bob = account.ask(&world, node, "GET", "/users/bob").await.is(200);
        assert_eq!((&bob.json["id"], number(&bob.tag())), (&results[1]["id"], done.revision()));
        let shown = account.ask(&world, node, "GET", "/users/ann").await.is(200);
        assert_eq!((&shown.json["first_name"], number(&shown.tag())), (&json!("Ann"), done.revision()));
        let can = world.get(node, account.at("/check?permission=deploy:x")).by(&ann.token).await.is(200);
        assert_eq!(can.json, json!({"allowed": true}));
        // Right before, nothing of it was there.
        let before = format!("as-of={}", done.revision() - 1);
        let past = account.ask(&world, node, "GET", "/users/bob").header("conclave-consistency", &before);
        past.await.is(404);
    }
    commit(&world, &account, 1, body).await.says(412, "precondition_failed");
}

#[tokio::test]
async fn an_action_takes_away_what_one_before_it_gave() {
    let world = World::new();
    let account = world.account().await;
    account.user(&world, "ann", &[]).await;
    let email = |email: Value| json!({"action": "update_user", "user": "ann", "changes": {"email": email}});
    for (node, actions) in [
        vec![email(Value::Null)],
        vec![email(json!("ann@stories.test")), email(Value::Null)],
        vec![email(Value::Null), email(json!("ann@stories.test"))],
        vec![email(Value::Null)],
    ]
    .into_iter()
    .enumerate()
    {
        commit(&world, &account, node, json!({"actions": actions})).await.is(200);
        let ann = account.ask(&world, node, "GET", "/users/ann").await.is(200);
        assert_eq!(ann.json.get("email").is_some(), node == 2, "{}", ann.json);
    }
}

#[tokio::test]
async fn one_that_is_refused_leaves_nothing_of_the_others() {
    let world = World::new();
    let account = world.account().await;
    let ann = account.user(&world, "ann", &[]).await;
    let role = account.role(&world, "ops", &[]).await;
    let make = json!({"action": "create_role", "name": "new"});
    let before = world.digest(&account.id).await;
    let with = |action: Value| json!({"actions": [make, action]});
    let stale = |resource: &str, revision: u64| json!({"actions": [make], "preconditions": [{"resource": resource, "revision": revision}]});
    let tag = number(&role.tag());
    let mut table = vec![
        (409, with(json!({"action": "create_user", "name": "ann", "password": PASSWORD}))),
        (409, with(make.clone())),
        (404, with(json!({"action": "delete_role", "role": "nothing"}))),
        (404, with(json!({"action": "delete_user", "user": "nobody"}))),
        (404, with(json!({"action": "assign_role", "principal": "users/ann", "role": "nothing"}))),
        (404, with(json!({"action": "assign_role", "principal": "nonsense", "role": "ops"}))),
        (400, with(json!({"action": "create_user", "name": "a b", "password": PASSWORD}))),
        (400, with(json!({"action": "create_user", "name": "b", "password": ""}))),
        (400, with(json!({"action": "create_user", "name": "b", "password": PASSWORD, "is_root": true}))),
        (400, with(json!({"action": "open_session"}))),
        (400, with(json!({"action": "transaction", "actions": []}))),
        (400, with(json!({}))),
        (400, json!({"actions": []})),
        (400, json!({})),
        (400, json!({"actions": vec![json!({"action": "end_sessions", "principal": "users/ann"}); 101]})),
        (412, stale("roles/ops", 0)),
        (412, stale("roles/ops", tag - 1)),
        (412, stale("roles/nothing", 1)),
        (412, stale("users/ann", tag)),
        (412, stale("passwords/ann", tag)),
        (412, stale("account", 0)),
        (400, stale("sessions/x", 0)),
        (400, stale("roles", 0)),
        (404, stale("users/nobody", 0)),
    ];
    for (node, (status, body)) in table.drain(..).enumerate() {
        let reply = commit(&world, &account, node, body.clone()).await;
        assert_eq!(reply.status, status, "{body}: {}", reply.json);
    }
    assert_eq!(world.digest(&account.id).await, before, "nothing was left behind");
    // Who may do one of two does neither.
    account.role(&world, "maker", &["iam:roles:write"]).await;
    let digest = world.digest(&account.id).await;
    assert_ne!(digest, before, "the digest sees a change");
    account.ask(&world, 0, "PUT", "/users/ann/roles/maker").await.is(200);
    let before = world.digest(&account.id).await;
    let body = with(json!({"action": "create_user", "name": "bob", "password": PASSWORD}));
    let refused = world.post(1, account.at("/transactions")).by(&ann.token).json(&body).await;
    refused.says(403, "forbidden");
    assert_eq!(world.digest(&account.id).await, before);
    account.ask(&world, 2, "GET", "/roles/new").await.is(404);
    let body = json!({"actions": [make], "preconditions": [{"resource": "roles/ops", "revision": tag}]});
    world.post(1, account.at("/transactions")).by(&ann.token).json(&body).await.is(200);
}

/// Asked before names are looked up and passwords judged, let alone hashed.
#[tokio::test]
async fn who_lacks_the_permission_learns_nothing_of_others() {
    let world = World::new();
    let account = world.account().await;
    account.role(&world, "ops", &[]).await;
    account.service(&world, "robot", &[]).await;
    let ann = account.user(&world, "ann", &[]).await;
    account.user(&world, "bob", &[]).await;
    let own = json!({"action": "update_user", "user": "me", "changes": {"first_name": "Ann"}});
    let when = |resource: &str, revision: u64| {
        let precondition = json!({"resource": resource, "revision": revision});
        json!({"actions": [own], "preconditions": [precondition]})
    };
    let act = |action: Value| json!({"actions": [action]});
    let new = |password: &str| act(json!({"action": "create_user", "name": "eve", "password": password}));
    let end = |whose: &str| act(json!({"action": "end_sessions", "principal": whose}));
    let assign = |whom: &str| act(json!({"action": "assign_role", "principal": whom, "role": "ops"}));
    let delete = |user: &str| act(json!({"action": "delete_user", "user": user}));
    // Of each two, one is about what is there or good.
    let table = [
        ("iam:users:write", delete("bob"), delete("nobody")),
        ("iam:users:write", new(PASSWORD), new("password")),
        ("iam:roles:assign", assign("users/bob"), assign("users/nobody")),
        ("iam:sessions:end", end("service-accounts/robot"), end("service-accounts/nobody")),
        ("iam:users:read", when("users/bob", 1), when("users/nobody", 1)),
        ("iam:users:read", when("passwords/bob", 1), when("passwords/nobody", 1)),
        ("iam:service-accounts:read", when("service-accounts/robot", 1), when("service-accounts/nobody", 1)),
        ("iam:roles:read", when("roles/ops", 0), when("roles/nothing", 0)),
    ];
    for (node, (permission, one, other)) in table.into_iter().enumerate() {
        let ask = |body: Value| world.post(node, account.at("/transactions")).by(&ann.token).json(&body);
        let refused = ask(one).await.says(403, "forbidden");
        assert_eq!(refused.json["permission"], permission);
        assert_eq!(ask(other).await.body_but_request_id(), refused.body_but_request_id());
    }
}

#[tokio::test]
async fn nobody_needs_a_permission_for_themselves_nor_another_than_the_actions_take() {
    let world = World::new();
    let account = world.account().await;
    let tag = number(&account.role(&world, "ops", &[]).await.tag());
    account.role(&world, "giver", &["iam:roles:assign"]).await;
    let giver = account.user(&world, "giver", &["giver"]).await;
    let ann = account.user(&world, "ann", &[]).await;
    let path = account.at("/transactions");
    let ask = |node, token: &str, body: &Value| world.post(node, &path).by(token).json(body);
    let shown = number(&world.get(0, account.at("/users/me")).by(&ann.token).await.is(200).tag());
    let own = json!({
        "preconditions": [{"resource": "users/ann", "revision": shown}, {"resource": "account", "revision": 0}],
        "actions": [{"action": "update_user", "user": ann.id, "changes": {"first_name": "Ann"}}],
    });
    ask(0, &ann.token, &own).await.says(412, "precondition_failed");
    let own = json!({
        "preconditions": [{"resource": "users/ann", "revision": shown}],
        "actions": [
            {"action": "update_user", "user": ann.id, "changes": {"first_name": "Ann"}},
            {"action": "enable_user", "user": "me"},
            {"action": "end_sessions", "principal": "users/me"},
        ],
    });
    ask(1, &ann.token, &own).await.is(200);
    let give = json!({
        "preconditions": [{"resource": "roles/ops", "revision": tag}],
        "actions": [{"action": "assign_role", "principal": "users/ann", "role": "ops"}],
    });
    ask(2, &giver.token, &give).await.is(200);
    // A retry is told so too, though by then it has taken the permission away.
    let leave = json!({"actions": [{"action": "unassign_role", "principal": "users/me", "role": "giver"}]});
    for node in 0..3 {
        ask(node, &giver.token, &leave).key("leave").await.is(200);
    }
    ask(0, &giver.token, &leave).await.says(403, "forbidden");
}
