//! Names: none is taken for an id, a reserved word or another name; an account that was closed by mistake opens again.

use conclave::auth::kek::Kek;
use serde_json::json;
use support::harness::{PASSWORD, World, unique};

#[tokio::test]
async fn no_name_is_taken_for_another() {
    let world = World::new();
    let account = world.account().await;
    let names = ["me", "ME", "system", "..", &account.root, &account.root.replace('-', "")];
    for (node, name) in names.into_iter().enumerate() {
        let user = json!({"name": name, "password": PASSWORD});
        account.send(&world, node, "POST", "/users", user).await.says(400, "invalid_value");
        account
            .send(&world, node, "POST", "/service-accounts", json!({"name": name}))
            .await
            .says(400, "invalid_value");
    }
    let ann = account.user(&world, "ann", &[]).await;
    for path in ["/users/by-name/ann", "/users/by-name%2FANN", "/users/by-id/ID", "/users/by-name/ann/roles"]
    {
        let shown = account.ask(&world, 1, "GET", &path.replace("ID", &ann.id)).await.is(200);
        assert!(path.ends_with("roles") || shown.text("id") == ann.id, "{path}");
    }
    account.ask(&world, 2, "DELETE", "/users/by-name/me").await.is(404);
    let check = account.at("/check?user=by-name/me&permission=x");
    assert_eq!(world.get(0, check).by(&account.token).await.is(200).json, json!({"allowed": false}));
}

/// The node that is asked last may be behind, and know the name as that of the first user.
#[tokio::test]
async fn a_write_by_name_is_about_whoever_has_the_name_now() {
    let world = World::new();
    let account = world.account().await;
    let ann = json!({"name": "ann", "password": PASSWORD});
    let delete = json!({"actions": [{"action": "delete_user", "user": "ann"}]});
    for node in 0..6 {
        let first = account.send(&world, node, "POST", "/users", ann.clone()).await.is(201);
        let path = format!("/users/{}", first.text("id"));
        let renamed = json!({"name": format!("anna-{node}")});
        account.send(&world, node, "PATCH", &path, renamed).await.is(200);
        account.send(&world, node, "POST", "/users", ann.clone()).await.is(201);
        if node < 3 {
            account.ask(&world, node + 1, "DELETE", "/users/ann").await.is(204);
        } else {
            account.send(&world, node + 1, "POST", "/transactions", delete.clone()).await.is(200);
        }
        account.ask(&world, node, "GET", &path).await.is(200);
    }
}

#[tokio::test]
async fn an_address_is_one_however_it_is_typed() {
    let world = World::new();
    let account = world.account().await;
    let user = |email: &str| json!({"email": email, "password": PASSWORD});
    account.send(&world, 0, "POST", "/users", user("a/jose\u{301}@b\u{fc}cher.example")).await.is(201);
    for (node, same) in
        ["a/jos\u{e9}@xn--bcher-kva.example", "A/JOS\u{c9}@bu\u{308}cher.example"].into_iter().enumerate()
    {
        account.send(&world, node, "POST", "/users", user(same)).await.says(409, "email_taken");
        account.sign_in(&world, node, same, PASSWORD).await.is(200);
    }
    account.send(&world, 1, "POST", "/users", user("a\u{200b}@x.example")).await.says(400, "invalid_value");
    account.ask(&world, 2, "GET", "/users/a%2Fjos%C3%A9%40xn--bcher-kva.example").await.is(200);
}

#[tokio::test]
async fn a_misspelt_permission_of_ours_is_refused_with_the_nearest() {
    let world = World::new();
    let account = world.account().await;
    for (wrong, right) in [("iam:rolez:raed", "iam:roles:read"), ("iam:user:*", "iam:users:*")] {
        let role = json!({"name": "x", "permissions": ["shop:open", wrong]});
        let refused = account.send(&world, 0, "POST", "/roles", role).await.says(400, "unknown_permission");
        assert_eq!(refused.text("nearest"), right);
        for field in ["scopes", "default_scopes", "open_scopes"] {
            let client = json!({"name": "Orders", field: ["shop:open", wrong]});
            let refused = account.send(&world, 1, "POST", "/clients", client).await;
            let refused = refused.says(400, "unknown_permission");
            assert_eq!((refused.text("field").as_str(), refused.text("nearest").as_str()), (field, right));
        }
    }
}

#[tokio::test]
async fn a_closed_account_opens_again_with_all_that_it_held() {
    let world = World::new();
    let account = world.account().await;
    account.role(&world, "reader", &["doc:read"]).await;
    let ann = account.user(&world, "ann", &["reader"]).await;
    account.ask(&world, 0, "DELETE", "/users/me").await.is(204);
    world.get(1, account.at("/users/me")).by(&ann.token).await.is(401);
    let reopen = format!("/v1/cluster/accounts/{}/reopen", account.id);
    let operator = Kek::read_file(World::key_file()).unwrap().operator_token();
    world.post(1, &reopen).by(&ann.token).json(&json!({})).await.is(401);
    // Its address was free meanwhile.
    let other = json!({"email": account.email, "password": PASSWORD});
    world.post(2, "/v1/accounts").json(&other).await.is(201);
    world.post(1, &reopen).by(operator.expose()).json(&json!({"email": ""})).await.says(409, "email_taken");
    let email = format!("again-{}@stories.test", unique());
    world.post(1, &reopen).by(operator.expose()).json(&json!({"email": email})).await.is(200);
    world.get(1, account.at("/users/me")).by(&ann.token).await.is(401);
    let signed =
        world.post(2, "/v1/sign-in").json(&json!({"email": email, "password": PASSWORD})).await.is(200);
    let held = world
        .get(0, account.at("/check?user=ann&permission=doc:read"))
        .by(&signed.text("access_token"))
        .await;
    assert_eq!(held.is(200).json, json!({"allowed": true}));
    account.sign_in(&world, 0, "ann", PASSWORD).await.is(200);
}
