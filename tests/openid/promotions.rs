//! A credential gains no rights after it was set.

use conclave::auth::kek::Kek;
use serde_json::json;
use support::browser::{Browser, posted};
use support::harness::{Account, NEW_PASSWORD, OPENID_BASE, Own, PASSWORD, World};
use support::openid::{Application, CALLBACK, account_with, code_in};
use support::proofs::{Key, assertion};
use support::scim::Directory;

#[tokio::test]
async fn a_restore_drops_a_key_that_is_newer_than_its_backup() {
    let world = World::new();
    let account = world.account().await;
    account.role(&world, "all", &["*"]).await;
    account.role(&world, "apps", &["iam:clients:*", "iam:service-accounts:*"]).await;
    account.service(&world, "robot", &["all"]).await;
    let ada = account.user(&world, "ada", &["apps"]).await;
    let job = Application::of(&world, &account, json!({"service_account": "robot"})).await;
    let key = Key::new();
    let sign_in = async || {
        let signed = assertion(&key, &job.id, &json!(format!("{OPENID_BASE}{}", job.issuer)));
        let form = [
            ("grant_type", "client_credentials"),
            ("client_assertion_type", "urn:ietf:params:oauth:client-assertion-type:jwt-bearer"),
            ("client_assertion", signed.as_str()),
        ];
        posted(world.post(1, format!("{}/token", job.issuer)), &form).await
    };

    let restore = account.backup(World::node(0)).await;
    account.ask(&world, 0, "DELETE", "/service-accounts/robot/roles/all").await.is(200);
    let keys = json!({"jwks": {"keys": [key.jwk]}});
    world
        .ask(0, "PATCH", account.at(&format!("/clients/{}", job.id)))
        .by(&ada.token)
        .json(&keys)
        .await
        .is(200);
    sign_in().await.is(200);

    restore.await;
    sign_in().await.is(401);
    job.token(2, &[("grant_type", "client_credentials")]).await.is(200);
}

#[tokio::test]
async fn a_pipeline_that_promotes_a_group_revokes_the_passwords_that_nobody_has_confirmed() {
    let world = World::new();
    let account = world.account().await;
    account.role(&world, "all", &["*"]).await;
    account.role(&world, "desk", &["iam:users:*"]).await;
    let desk = account.user(&world, "desk", &["desk"]).await;
    let pipeline = account.service(&world, "pipeline", &["all"]).await;
    let group =
        account.send(&world, 0, "POST", "/groups", json!({"name": "Platform"})).await.is(201).text("id");
    for name in ["ann", "ben"] {
        let body = json!({"name": name, "password": NEW_PASSWORD});
        world.post(0, account.at("/users")).by(&desk.token).json(&body).await.is(201);
        account.ask(&world, 0, "PUT", &format!("/groups/{group}/members/users/{name}")).await.is(200);
    }

    let authors = account.ask(&world, 1, "GET", "/users/ann/credential-authors").await.is(200);
    assert_eq!(authors.items()[0]["authors"], json!([format!("user/{}", desk.id)]));
    world.post(1, account.at("/users/ann/confirm-credentials")).by(&pipeline.token).await.is(403);
    account.ask(&world, 1, "POST", "/users/ben/confirm-credentials").await.is(204);

    let config = json!({"config": {"version": 1, "groups": {"Platform": {"roles": ["all"], "adopt": true}}}});
    let plan = world.post(0, account.at("/config/plan")).by(&pipeline.token).json(&config).await.is(200);
    assert!(plan.json["warnings"].to_string().contains("1 user will lose the credentials"), "{}", plan.json);
    world.post(0, account.at("/config/apply")).by(&pipeline.token).json(&config).await.is(200);

    account.sign_in(&world, 2, "ann", NEW_PASSWORD).await.is(401);
    account.sign_in(&world, 2, "ben", NEW_PASSWORD).await.is(200);
}

#[tokio::test]
async fn a_plan_names_the_client_that_more_api_access_costs_its_keys() {
    let world = World::new();
    let account = world.account().await;
    account.role(&world, "all", &["*"]).await;
    account.role(&world, "apps", &["iam:clients:*"]).await;
    let ada = account.user(&world, "ada", &["apps"]).await;
    let pipeline = account.service(&world, "pipeline", &["all"]).await;
    Application::of(&world, &account, json!({"id": "portal"})).await;
    let jwks = json!({"keys": [Key::new().jwk]});
    world
        .ask(0, "PATCH", account.at("/clients/portal"))
        .by(&ada.token)
        .json(&json!({"jwks": jwks}))
        .await
        .is(200);

    let portal = json!({
        "name": "Portal",
        "redirect_uris": ["https://portal.example/callback"],
        "jwks": jwks,
        "api_access": {"user": ["iam:users:read"]},
    });
    let config = json!({"config": {"version": 1, "clients": {"portal": portal}}});
    let plan = world.post(0, account.at("/config/plan")).by(&pipeline.token).json(&config).await.is(200);
    assert!(plan.json["warnings"].to_string().contains("has set will be revoked"), "{}", plan.json);

    world.post(0, account.at("/config/apply")).by(&pipeline.token).json(&config).await.is(200);
    assert!(account.ask(&world, 1, "GET", "/clients/portal").await.is(200).json["jwks"].is_null());
}

#[tokio::test]
async fn more_api_access_revokes_the_redirect_uri_of_a_lesser_administrator_with_its_codes() {
    let world = World::new();
    let own = "https://portal.example/callback";
    let settings = json!({"id": "portal", "redirect_uris": [own], "api_access": {"user": []}});
    let (account, portal) = account_with(&world, settings).await;
    account.role(&world, "all", &["*"]).await;
    account.role(&world, "apps", &["iam:clients:*"]).await;
    let ada = account.user(&world, "ada", &["apps"]).await;
    let pipeline = account.service(&world, "pipeline", &["all"]).await;

    let planted = json!({"redirect_uris": [own, CALLBACK]});
    world.ask(0, "PATCH", account.at("/clients/portal")).by(&ada.token).json(&planted).await.is(200);
    let mut browser = Browser::new(&world);
    portal.sign_in(&mut browser, &account.email).await;
    let back = browser.go("GET", &portal.request(&[("scope", "openid conclave")]), &[]).await.unwrap_err();
    let code = code_in(&back);

    let wider = json!({"api_access": {"user": ["*"]}});
    world.ask(0, "PATCH", account.at("/clients/portal")).by(&pipeline.token).json(&wider).await.is(200);
    assert_eq!(
        account.ask(&world, 1, "GET", "/clients/portal").await.is(200).json["redirect_uris"],
        json!([own])
    );
    assert_eq!(portal.redeem(2, &code).await.is(400).json["error"], "invalid_grant");
}

#[tokio::test]
async fn a_later_operator_loses_the_password_from_the_directory_of_a_non_operator() {
    let node = Own::start(1, "").await;
    let key = Kek::read_file(&node.data(0).with_file_name("conclave.kek")).unwrap();
    let operator = key.operator_token().expose().clone();
    let mut account =
        Account { id: "default".to_owned(), email: String::new(), root: String::new(), token: String::new() };

    // Only the first administrator operates the cluster.
    for (admin, user, is_revoked) in [("boss", "ann", false), ("mal", "ben", true)] {
        let body = json!({"username": admin, "password": PASSWORD});
        node.post(0, "/v1/cluster/admins").by(&operator).json(&body).await.is(201);
        account.token = account.sign_in(&node, 0, admin, PASSWORD).await.is(200).text("access_token");
        let settings = json!({"name": format!("of-{admin}"), "passwords": true});
        let directory = Directory::create(&node, &account, settings).await;
        let id = directory.user(&json!({"userName": user, "password": NEW_PASSWORD})).await;
        account.sign_in(&node, 0, user, NEW_PASSWORD).await.is(200);

        let path = format!("/v1/cluster/operators/{user}");
        node.put(0, &path).by(&operator).json(&json!({"rights": "read"})).await.is(204);

        account.sign_in(&node, 0, user, NEW_PASSWORD).await.is(if is_revoked { 401 } else { 200 });
        let listed = node.get(0, "/v1/cluster/operators").by(&operator).await.is(200).json;
        let entry = listed["operators"].as_array().unwrap().iter().find(|one| one["id"] == id).unwrap();
        assert_eq!(entry["credentials_revoked"], is_revoked);
    }
}
