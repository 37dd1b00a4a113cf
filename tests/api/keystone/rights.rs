//! What roles give counts at once and whole, however long its names are, and every token that is given is taken.

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use serde_json::{Value, json};
use support::client::{Ask, Reply};
use support::harness::{Account, PASSWORD, World, unique};
use support::tokens::claims;

use super::{AT, Desk, Program, refused};

/// The longest token that is given to a user with few roles who asks for no scope.
const AIM: usize = 2_048;
/// The longest token of all.
const LONGEST: usize = 8_192;

/// Roles of the account, each with permissions.
async fn make_roles(world: &World, account: &Account, roles: impl Iterator<Item = (String, Vec<String>)>) {
    let actions: Vec<Value> = roles
        .map(|(name, permissions)| json!({"action": "create_role", "name": name, "permissions": permissions}))
        .collect();
    account.send(world, 0, "POST", "/transactions", json!({"actions": actions})).await.is(200);
}

async fn introspect(world: &World, node: usize, account: &Account, by: &Program, token: &str) -> Reply {
    let basic = format!("Basic {}", STANDARD.encode(format!("{}:{}", by.client_id, by.secret)));
    let ask = world.post(node, format!("{AT}/auth/introspect")).header("x-account-id", &account.id);
    ask.header("authorization", &basic).json(&json!({"token": token})).await.is(200)
}

#[tokio::test]
async fn one_more_role_takes_nothing_away() {
    let world = World::new();
    let account = world.account().await;
    let desk = Desk::make(&world, &account).await;
    let (admin, users) = (&desk.admin, format!("{AT}/admin/users"));
    let narrow = json!({"grant_type": "password", "username": admin.name, "password": PASSWORD, "scope": "read:profile"});
    let sign_in = |body: &Value| -> Ask {
        world.post(1, format!("{AT}/auth/token")).header("x-account-id", &account.id).json(body)
    };
    let narrow = sign_in(&narrow).await.is(200);
    // All of them stand before `admin:users` in the alphabet.
    let more: Vec<String> = (0..100).map(|number| format!("accounts:{number:03}:read")).collect();
    make_roles(&world, &account, [("auditor".to_owned(), more.clone())].into_iter()).await;
    let path = format!("{users}/{}", admin.id);
    let tag = world.get(1, &path).by(&admin.access).await.is(200).tag();
    account.ask(&world, 0, "PUT", &format!("/users/{}/roles/auditor", admin.id)).await.is(200);
    let stale =
        world.put(2, &path).by(&admin.access).header("if-match", &tag).json(&json!({"firstName": "X"}));
    refused(stale.await, 412, "precondition_failed");

    let again = json!({"grant_type": "refresh_token", "refresh_token": admin.refresh});
    let (new, again) = (Desk::sign_in(&world, &account, &admin.name).await, sign_in(&again).await.is(200));
    for reply in [&new, &again] {
        let token = reply.text("access_token");
        let said = claims(&token);
        assert!(token.len() <= AIM, "{}", token.len());
        assert_eq!((&said["scopes_omitted"], &said["all_scopes"]), (&json!(true), &json!(true)));
        assert_eq!(said["scopes"][0], "admin:clients", "those of administrators are not left out");
        assert_eq!(reply.text("scope").split(' ').count(), 105, "the answer has room for all");
    }
    for (node, token) in
        [&admin.access, &new.text("access_token"), &again.text("access_token")].into_iter().enumerate()
    {
        world.get(node, &users).by(token).await.is(200);
        let seen = introspect(&world, node, &account, &desk.client, token).await;
        let scope = seen.text("scope");
        assert!(
            more.iter().all(|new| scope.split(' ').any(|scope| scope == new)),
            "a role counts at once: {scope}"
        );
    }
    // A scope that was not asked for does not come with a role.
    let token = narrow.text("access_token");
    let reply = refused(world.get(0, &users).by(&token).await, 403, "insufficient_scope");
    let challenge = reply.header("www-authenticate").unwrap();
    assert!(challenge.starts_with(r#"Bearer error="insufficient_scope""#), "{challenge}");
    assert!(challenge.ends_with(r#"scope="admin:users""#), "{challenge}");
    assert_eq!(introspect(&world, 1, &account, &desk.client, &token).await.text("scope"), "read:profile");
    let body = json!({"refresh_token": narrow.text("refresh_token")});
    let refreshed = world.post(2, format!("{AT}/auth/refresh")).json(&body).await.is(200);
    assert_eq!(refreshed.text("scope"), "read:profile");
}

/// A service that validates offline denies what a missing role would allow.
#[tokio::test]
async fn a_token_names_the_first_100_roles_and_more_if_they_are_short() {
    let world = World::new();
    let account = world.account().await;
    Desk::make(&world, &account).await;
    for (count, letters, named) in [(40, 20, 40), (100, 30, 100), (101, 31, 100), (120, 3, 120)] {
        let roles: Vec<String> = (0..count).map(|number| format!("{number:0letters$}")).collect();
        for some in roles.chunks(100) {
            make_roles(&world, &account, some.iter().map(|name| (name.clone(), Vec::new()))).await;
        }
        let name = format!("many-{}", unique());
        let user = account.user(&world, &name, &roles.iter().map(String::as_str).collect::<Vec<_>>()).await;
        let of_keystone = Desk::sign_in(&world, &account, &name).await.text("access_token");
        let said = claims(&user.token);
        assert_eq!(said["roles"], json!(roles[..named]));
        assert_eq!(said["roles_omitted"].as_bool(), (named < count).then_some(true));
        let first = claims(&of_keystone)["roles"].as_array().unwrap().clone();
        assert!(first.len() >= count.min(100) && json!(first) == json!(roles[..first.len()]), "{first:?}");
    }
}

#[tokio::test]
async fn every_token_that_is_given_is_taken() {
    let world = World::new();
    let account = world.account().await;
    let desk = Desk::make(&world, &account).await;
    let roles: Vec<String> = (0..100).map(|number| format!("{number:03}-{}", "r".repeat(52))).collect();
    make_roles(&world, &account, roles.iter().map(|name| (name.clone(), Vec::new()))).await;
    let roles: Vec<&str> = ["user"].into_iter().chain(roles.iter().map(String::as_str)).collect();
    let name = format!("many-{}", unique());
    let user = account.user(&world, &name, &roles).await;
    let of_service = Desk::sign_in(&world, &account, &name).await.text("access_token");
    for (node, token, path) in [
        (0, &user.token, account.at(&format!("/users/{}", user.id))),
        (1, &of_service, format!("{AT}/users/profile")),
    ] {
        assert!((LONGEST - 400..LONGEST).contains(&token.len()), "{}", token.len());
        assert_eq!(claims(token)["roles_omitted"], true);
        world.get(node, &path).by(token).await.is(200);
    }
    let own =
        world.post(2, account.at("/tokens/introspect")).by(&user.token).json(&json!({"token": user.token}));
    assert_eq!(own.await.is(200).json["roles"].as_array().unwrap().len(), 101, "the API tells all");

    let long = |number: usize| format!("scope:{number:02}:{}", "s".repeat(91));
    let scopes: Vec<String> = (0..60).map(long).collect();
    let body = json!({"clientId": format!("long-{}", unique()), "scopes": scopes});
    let ask = world.post(0, format!("{AT}/admin/clients")).header("x-account-id", &account.id);
    let program = Program::new(&ask.by(&desk.admin.access).json(&body).await.is(201));
    for (node, (asked, given)) in
        [(Value::Null, 60), (json!(scopes.join(" ")), 50), (json!(scopes[..40].join(" ")), 40)]
            .into_iter()
            .enumerate()
    {
        let ask = world.post(node, format!("{AT}/auth/service-token")).header("x-account-id", &account.id);
        let reply = ask.json(&program.asks(&json!({"scope": asked}))).await.is(200);
        let (token, scope) = (reply.text("access_token"), reply.text("scope"));
        let granted = scope.split(' ').count();
        assert!(granted == given || (given == 50 && (40..60).contains(&granted)), "{granted}");
        assert_eq!(claims(&token)["scopes_omitted"].as_bool(), (given != 40).then_some(true));
        let seen = introspect(&world, node, &account, &program, &token).await;
        assert_eq!(
            (&seen.json["active"], seen.text("scope")),
            (&json!(true), scope),
            "what is said is what counts"
        );
    }
}
