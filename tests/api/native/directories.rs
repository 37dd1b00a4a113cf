//! Directories and their keys, and how every API treats the users that they manage.

use serde_json::{Value, json};
use support::harness::{PASSWORD, World, eventually};
use support::scim::Directory;

use crate::keystone::Desk;

#[tokio::test]
async fn a_key_works_only_for_scim_and_until_it_is_revoked() {
    let world = World::new();
    let account = world.account().await;
    for body in [
        json!({"name": "with space"}),
        json!({"name": "entra", "trusted_domains": ["*.example.com"]}),
        json!({"name": "entra", "provider": "nowhere"}),
    ] {
        account.send(&world, 0, "POST", "/directories", body).await.is(400);
    }
    let made = account.send(&world, 0, "POST", "/directories", json!({"name": "entra"})).await.is(201);
    let scim = |node: usize, key: &str| world.get(node, "/scim/v2/Users").by(key);
    let key = made.text("api_key");
    assert!(
        made.text("url").ends_with("/scim/v2") && key.starts_with(&format!("{}.", account.id)),
        "{made:?}"
    );
    scim(1, &key).await.is(200);
    world.get(1, account.at("/users")).by(&key).await.is(401);
    let sign_in = json!({"api_key": key.split_once('.').unwrap().1});
    world.post(1, account.at("/service-accounts/sign-in")).json(&sign_in).await.is(401);
    eventually("the request is reported", async || {
        let shown = account.ask(&world, 2, "GET", "/directories/entra").await.is(200);
        shown.json["last_request_at"].is_string().then_some(())
    })
    .await;

    // A stale change is rejected. `directory_key_lifetime` caps a key.
    let change = || account.ask(&world, 0, "PATCH", "/directories/entra").header("if-match", &made.tag());
    change().json(&json!({"passwords": true})).await.is(200);
    change().json(&json!({"passwords": false})).await.is(412);
    let long = json!({"expires_in": 100 * 366 * 86_400_u64});
    let second = account.send(&world, 1, "POST", "/directories/entra/keys", long).await.is(201);
    assert!(
        second.text("expires_at")[..4].parse::<u32>().unwrap()
            <= made.text("expires_at")[..4].parse::<u32>().unwrap() + 1
    );
    account
        .ask(&world, 0, "DELETE", &format!("/directories/entra/keys/{}", made.text("key_id")))
        .await
        .is(204);
    for node in 0..3 {
        scim(node, &key).await.is(401);
        scim(node, &second.text("api_key")).await.is(200);
    }

    // The routes of service accounts are no way around `*`.
    account.role(&world, "iam", &["iam:*"]).await;
    let ida = account.user(&world, "ida", &["iam"]).await;
    world.post(0, account.at("/service-accounts/entra/keys")).by(&ida.token).await.is(403);
    world.delete(0, account.at("/service-accounts/entra")).by(&ida.token).await.is(403);
    account.ask(&world, 0, "PUT", "/service-accounts/entra/roles/iam").await.is(400);
}

#[tokio::test]
async fn no_api_changes_what_a_directory_manages() {
    let world = World::new();
    let account = world.account().await;
    let desk = Desk::make(&world, &account).await;
    let directory = Directory::create(&world, &account, json!({"name": "entra", "passwords": true})).await;
    let ann = json!({"userName": "ann", "emails": [{"value": "ann@example.com"}], "password": PASSWORD});
    let ann = directory.user(&ann).await;
    let group = directory.group("Staff", &[&ann]).await;
    account.ask(&world, 0, "PUT", "/users/ann/roles/user").await.is(200);
    let own = account.member(&world, "ann").await.token;
    let profile = Desk::sign_in(&world, &account, "ann").await.text("access_token");
    let before = account.ask(&world, 0, "GET", "/users/ann").await.is(200).json;

    let (root, admin) = (&account.token, &desk.admin.access);
    let (user, members) = (account.at("/users/ann"), account.at(&format!("/groups/{group}/members")));
    let rename =
        json!({"actions": [{"action": "update_user", "user": "ann", "changes": {"first_name": "A"}}]});
    for (token, method, path, body) in [
        (root, "PATCH", user.clone(), json!({"name": "anne"})),
        (root, "PATCH", user.clone(), json!({"email": null})),
        (root, "PUT", format!("{user}/attributes"), json!({"title": "CEO"})),
        (root, "POST", account.at("/transactions"), rename),
        (root, "PATCH", account.at(&format!("/groups/{group}")), json!({"name": "Mine"})),
        (root, "PUT", members.clone(), json!({"members": []})),
        (root, "DELETE", format!("{members}/users/ann"), Value::Null),
        (&own, "PATCH", account.at("/users/me"), json!({"first_name": "A"})),
        (root, "PUT", format!("/iam/v1/users/{ann}"), json!({"email": "other@example.com"})),
        (admin, "PUT", format!("/api/v1/admin/users/{ann}"), json!({"firstName": "A"})),
        (&profile, "PUT", "/api/v1/users/profile".to_owned(), json!({"email": "other@example.com"})),
    ] {
        let mut request = world.ask(1, method, &path).by(token);
        if path.starts_with("/api/") {
            request = request.header("x-account-id", &account.id);
        }
        let response = if body.is_null() { request.await } else { request.json(&body).await };
        let text = response.json.to_string();
        assert!(
            response.status == 409 && text.contains("managed by a directory"),
            "{method} {path}: {response:?}"
        );
    }
    assert_eq!(account.ask(&world, 2, "GET", "/users/ann").await.is(200).json, before);

    // Clients that send all fields to change one keep working.
    let same = json!({"email": "ann@example.com", "enabled": false});
    let update =
        || world.put(0, format!("/api/v1/admin/users/{ann}")).header("x-account-id", &account.id).by(admin);
    update().json(&same).await.is(200);
    directory.set_active(&ann, false).await.is(200);
    update().json(&json!({"enabled": true})).await.is(409);

    for body in [json!({}), json!({"directory": "nowhere"})] {
        account.send(&world, 0, "PUT", "/users/ann/managed-by", body).await.is(400);
    }
    account.send(&world, 0, "PUT", "/users/ann/managed-by", json!({"directory": null})).await.is(200);
    account.send(&world, 1, "PATCH", "/users/ann", json!({"first_name": "A"})).await.is(200);
}
