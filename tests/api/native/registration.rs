//! People who register themselves, in accounts that are open to them.

use futures_util::future::join_all;
use serde_json::{Value, json};
use support::harness::{PASSWORD, World};

fn person(name: &str) -> Value {
    json!({"name": name, "email": format!("{name}@stories.test"), "password": PASSWORD})
}

#[tokio::test]
async fn people_register_while_an_account_is_open_and_have_the_role_that_it_gives() {
    let world = World::new();
    let account = world.account().await;
    account.role(&world, "reader", &["docs:read"]).await;
    account.role(&world, "host", &["iam:settings:write", "docs:*"]).await;
    let host = account.user(&world, "host", &["host"]).await;
    let register = |node, body: &Value| world.post(node, account.at("/register")).json(body);
    let set = |node, rule: Value| {
        let ask = world.patch(node, account.at("/settings")).by(&host.token);
        ask.json(&json!({"registration": rule}))
    };

    // Closed by default. An account that does not exist is refused alike.
    let ann = person("ann");
    let closed = register(0, &ann).await.says(403, "registration_closed");
    for (node, nowhere) in ["100000000001", "000000000000", "nonsense"].into_iter().enumerate() {
        let reply = world.post(node, format!("/v1/accounts/{nowhere}/register")).json(&ann).await.is(403);
        assert_eq!(reply.body_but_request_id(), closed.body_but_request_id(), "{nowhere}");
    }

    set(1, json!({"open": true, "roles": ["reader"]})).await.is(200);
    let made = register(0, &ann).await.is(201);
    assert_eq!(made.header("location"), Some(account.at(&format!("/users/{}", made.text("id"))).as_str()));
    let shown = account.ask(&world, 1, "GET", "/users/ann").await.is(200);
    assert_eq!((&shown.json, shown.tag()), (&made.json, made.tag()));
    let signed = account.sign_in(&world, 1, "ann@stories.test", PASSWORD).await.is(200);
    let token = signed.text("access_token");
    for (permission, is_allowed) in [("docs:read", true), ("docs:write", false)] {
        let check = world.get(2, account.at(&format!("/check?permission={permission}"))).by(&token);
        assert_eq!(check.await.is(200).json, json!({"allowed": is_allowed}), "{permission}");
    }

    let mut other = person("other");
    other["email"] = json!("ANN@stories.test");
    register(1, &other).await.says(409, "email_taken");
    register(2, &person("ANN")).await.is(409);
    let weak = register(0, &json!({"name": "bob", "password": "password"})).await.says(400, "weak_password");
    assert_eq!(weak.json["breaches"][0]["code"], "common", "{}", weak.json);
    let mut greedy = person("eve");
    greedy["roles"] = json!(["host"]);
    register(1, &greedy).await.is(400);

    let bob = person("bob");
    let first = register(2, &bob).key("bob").await.is(201);
    set(0, json!({"open": false})).await.is(200);
    let late = person("late");
    for reply in join_all((0..3).map(|node| register(node, &late).into_future())).await {
        reply.says(403, "registration_closed");
    }
    // Whoever did not hear the answer still gets it, and users stay.
    assert_eq!(register(1, &bob).key("bob").await.is(201).json, first.json);
    account.sign_in(&world, 0, "ann", PASSWORD).await.is(200);
}

#[tokio::test]
async fn one_of_ten_people_gets_the_name() {
    let world = World::new();
    let account = world.account().await;
    account.send(&world, 0, "PATCH", "/settings", json!({"registration": {"open": true}})).await.is(200);
    let asks = (0..10).map(|node| {
        let name = ["grace", "Grace", "GRACE"][node % 3];
        let body = json!({"name": name, "email": format!("{node}@stories.test"), "password": PASSWORD});
        world.post(node, account.at("/register")).json(&body).into_future()
    });
    let (won, lost): (Vec<_>, Vec<_>) =
        join_all(asks).await.into_iter().partition(|reply| reply.status == 201);
    assert_eq!((won.len(), lost.len()), (1, 9), "{lost:?}");
    for reply in lost {
        reply.says(409, "name_taken");
    }
    let found = account.ask(&world, 1, "GET", "/users/grace").await.is(200);
    assert_eq!(found.json, won[0].json);
    let listed = account.ask(&world, 2, "GET", "/users").await.is(200);
    assert_eq!(listed.items().len(), 2, "the root user and the winner");
}
