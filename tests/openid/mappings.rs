//! Claim mappings in tokens and at `userinfo`, and their preview.

use serde_json::{Value, json};
use support::browser::Browser;
use support::client::Reply;
use support::harness::{Account, World};
use support::openid::{Application, code_in};
use support::tokens::claims;

const API: &str = "https://api.stories.test";

async fn patch(world: &World, account: &Account, client: &str, body: Value) -> Reply {
    account.send(world, 0, "PATCH", &format!("/clients/{client}"), body).await
}

/// The real claims in the form of a preview, which must equal them.
async fn issued(
    world: &World,
    account: &Account,
    application: &Application,
    request: &[(&str, &str)],
) -> Value {
    let mut browser = Browser::new(world);
    application.sign_in(&mut browser, "gus").await;
    let back = browser.go("GET", &application.request(request), &[]).await.unwrap_err();
    let tokens = application.redeem(1, &code_in(&back)).await.is(200);
    let access = tokens.text("access_token");
    let userinfo = application.userinfo(2, &access).await.is(200).json;
    let mut real = json!({"id_token": claims(&tokens.text("id_token")), "access_token": claims(&access), "userinfo": userinfo});
    let mut body = json!({"user": "gus"});
    for (name, value) in request {
        body[*name] = json!(value);
    }
    let path = format!("/clients/{}/preview", application.id);
    let mut preview = account.send(world, 0, "POST", &path, body).await.is(200).json;
    real["omitted"] = preview["omitted"].clone();
    for claims in [&mut real, &mut preview] {
        for token in ["id_token", "access_token"] {
            for (name, value) in claims[token].as_object_mut().unwrap() {
                if ["exp", "iat", "auth_time", "jti", "sid", "at_hash"].contains(&name.as_str()) {
                    value.take();
                }
            }
        }
    }
    assert_eq!(preview, real);
    real["introspection"] = application.introspect(0, &access).await.is(200).json;
    real
}

#[tokio::test]
async fn mapped_claims_reach_their_destinations_as_previewed() {
    let world = World::new();
    let account = world.account().await;
    account.role(&world, "writer", &[]).await;
    account.user(&world, "gus", &["writer"]).await;
    let attributes = json!({"quota": 10, "mail": "g@corp.stories.test"});
    account.send(&world, 0, "PUT", "/users/gus/attributes", attributes).await.is(200);
    let staff = account.send(&world, 0, "POST", "/groups", json!({"name": "Staff"})).await.is(201).text("id");
    account.send(&world, 0, "POST", "/groups", json!({"name": "Admins"})).await.is(201);
    account.ask(&world, 0, "PUT", &format!("/groups/{staff}/members/users/gus")).await.is(200);
    let application = Application::make(&world, &account).await;
    let mappings = json!([
        {"name": "level", "value": "admin", "if_group": "Admins"},
        {"name": "level", "value": "editor", "if_role": "writer"},
        {"name": "level", "value": "viewer"},
        {"name": "policy", "value": ["read", "Staff"], "if_group": "Staff", "list": true},
        {"name": "policy", "from": "groups"},
        {"name": "quota", "from": "attributes.quota", "in": ["userinfo"]},
        {"name": "email", "from": "attributes.mail"},
        {"name": "preferred_username", "from": "attributes.missing"},
    ]);
    patch(&world, &account, &application.id, json!({"claims": mappings})).await.is(200);
    let all = issued(&world, &account, &application, &[("scope", "openid profile email roles")]).await;
    for told in [&all["id_token"], &all["userinfo"]] {
        assert_eq!([&told["level"], &told["email"], &told["name"]], ["editor", "g@corp.stories.test", "gus"]);
        assert_eq!(told["policy"], json!(["read", "Staff"]));
        assert_eq!((told.get("email_verified"), told.get("preferred_username")), (None, None));
    }
    assert_eq!((&all["userinfo"]["quota"], all["id_token"].get("quota")), (&json!(10), None));
    assert_eq!((all["access_token"].get("level"), &all["omitted"]), (None, &json!([])));

    let mut browser = Browser::new(&world);
    application.sign_in(&mut browser, "gus").await;
    let consent = browser.go("GET", &application.request(&[("prompt", "consent")]), &[]).await.unwrap();
    assert!(consent.contains("about you: email, level, policy, preferred_username, quota"), "{consent}");

    let large =
        ["name", "b"].map(|name| json!({"name": name, "value": "x".repeat(1_100), "in": ["id_token"]}));
    patch(&world, &account, &application.id, json!({"claims": large})).await.is(200);
    let all = issued(&world, &account, &application, &[("scope", "openid profile")]).await;
    assert_eq!((all["id_token"].get("name"), &all["id_token"]["claims_omitted"]), (None, &json!(true)));
    assert_eq!((&all["omitted"], &all["userinfo"]["name"]), (&json!(["b", "name"]), &large[0]["value"]));
}

#[tokio::test]
async fn an_access_token_has_only_the_claims_that_an_administrator_mapped_for_its_api() {
    let world = World::new();
    let account = world.account().await;
    account.role(&world, "integrator", &["iam:clients:read", "iam:clients:write", "iam:users:read"]).await;
    let gus = account.user(&world, "gus", &["integrator"]).await;
    let application = Application::make(&world, &account).await;
    let tier = |value: &str| json!([{"name": "tier", "value": value, "in": ["access_token"]}]);
    patch(&world, &account, &application.id, json!({"claims": tier("forged")})).await.is(200);
    let api = Application::of(&world, &account, json!({"resources": [API], "claims": tier("basic")})).await;
    let request = [("scope", "openid"), ("resource", API)];
    let all = issued(&world, &account, &application, &request).await;
    assert_eq!([&all["access_token"]["tier"], &all["introspection"]["tier"]], ["basic"; 2]);
    assert_eq!(issued(&world, &account, &application, &request[..1]).await["access_token"].get("tier"), None);

    let path = account.at(&format!("/clients/{}", application.id));
    for (body, status) in [
        (json!({"resources": [API]}), 403),
        (json!({"claims": tier("gold")}), 403),
        (json!({"name": "Shop", "resources": []}), 200),
    ] {
        world.ask(1, "PATCH", &path).by(&gus.token).json(&body).await.is(status);
    }
    // Another owner without mappings removes none.
    let other = json!({"id": "0", "name": "Other", "resources": [API]});
    world.post(1, account.at("/clients")).by(&gus.token).json(&other).await.is(201);
    assert_eq!(issued(&world, &account, &application, &request).await["access_token"]["tier"], "basic");

    let large =
        ["a", "b"].map(|name| json!({"name": name, "value": "x".repeat(1_100), "in": ["access_token"]}));
    patch(&world, &account, &api.id, json!({"claims": large})).await.is(200);
    let all = issued(&world, &account, &application, &request).await;
    assert_eq!((all["access_token"].get("a"), &all["omitted"]), (None, &json!(["a", "b"])));
    assert_eq!([&all["userinfo"]["a"], &all["introspection"]["a"]], [&large[0]["value"]; 2]);

    // No claim that Conclave itself puts into this token can be mapped.
    for name in all["access_token"].as_object().unwrap().keys() {
        patch(&world, &account, &api.id, json!({"claims": [{"name": name, "value": 1}]})).await.is(400);
    }
}

#[tokio::test]
async fn an_address_that_a_user_has_merely_typed_is_not_mapped() {
    let world = World::new();
    let account = world.account().await;
    let gus = account.user(&world, "gus", &[]).await;
    let application = Application::make(&world, &account).await;
    let mappings = json!([{"name": "email", "from": "email"}, {"name": "upn", "from": "login"}]);
    patch(&world, &account, &application.id, json!({"claims": mappings})).await.is(200);
    let typed = json!({"email": "boss@stories.test"});
    let id = world.patch(0, account.at("/users/me")).by(&gus.token).json(&typed).await.is(200).text("id");
    account.send(&world, 0, "PATCH", &format!("/users/{id}"), json!({"name": null})).await.is(200);
    let path = format!("/clients/{}/preview", application.id);
    let request = json!({"user": id, "scope": "openid email"});
    let preview = account.send(&world, 0, "POST", &path, request.clone()).await.is(200).json;
    assert_eq!((preview["id_token"].get("email"), &preview["id_token"]["upn"]), (None, &json!(id)));

    let assigned = json!({"email": "gus@corp.stories.test"});
    account.send(&world, 0, "PATCH", &format!("/users/{id}"), assigned).await.is(200);
    let preview = account.send(&world, 0, "POST", &path, request).await.is(200).json;
    assert_eq!([&preview["id_token"]["email"], &preview["id_token"]["upn"]], ["gus@corp.stories.test"; 2]);
}

#[tokio::test]
async fn invalid_mappings_and_previews_name_their_field() {
    let world = World::new();
    let account = world.account().await;
    let application = Application::make(&world, &account).await;
    for entry in [
        json!({"name": "SUB", "from": "email"}),
        json!({"name": "email_verified", "value": true}),
        json!({"name": "", "value": 1}),
        json!({"name": "a b", "value": 1}),
        json!({"name": "a", "value": "x".repeat(2_048)}),
        json!({"name": "a", "from": "attributes."}),
        json!({"name": "a", "value": 1, "in": []}),
    ] {
        let refused = patch(&world, &account, &application.id, json!({"claims": [entry]})).await.is(400);
        assert_eq!(refused.json["field"], "claims");
    }
    let path = format!("/clients/{}/preview", application.id);
    for (field, value) in [("user", "nobody"), ("scope", "unknown"), ("resource", API)] {
        let mut body = json!({"user": "me"});
        body[field] = json!(value);
        assert_eq!(account.send(&world, 0, "POST", &path, body).await.is(400).json["field"], field);
    }
    account.role(&world, "viewer", &["iam:clients:read"]).await;
    let gus = account.user(&world, "gus", &["viewer"]).await;
    world.post(1, account.at(&path)).by(&gus.token).json(&json!({"user": "me"})).await.is(403);
}

#[tokio::test]
async fn userinfo_has_the_claims_for_which_long_names_leave_no_room_in_an_id_token() {
    let world = World::new();
    let account = world.account().await;
    account.user(&world, "gus", &[]).await;
    let name = "𠀀".repeat(200);
    account
        .send(&world, 0, "PATCH", "/users/gus", json!({"first_name": name, "last_name": name}))
        .await
        .is(200);
    let application = Application::make(&world, &account).await;

    for (length, scope, is_omitted) in [(2_030, "openid profile", true), (1_000, "openid", false)] {
        let note = json!("x".repeat(length));
        let mappings = json!([{"name": "note", "value": note, "in": ["id_token"]}]);
        patch(&world, &account, &application.id, json!({"claims": mappings})).await.is(200);
        let all = issued(&world, &account, &application, &[("scope", scope)]).await;
        assert_eq!(all["id_token"].get("note"), (!is_omitted).then_some(&note));
        assert_eq!(all["userinfo"].get("note"), is_omitted.then_some(&note));
    }
}
