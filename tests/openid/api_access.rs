//! Tokens of applications at `/v1`: only with the scope `conclave`, only below the account, and only within their limit.

use std::sync::Arc;
use std::time::Duration;

use base64::Engine;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use conclave::api::docs;
use serde_json::{Value, json};
use support::browser::{Browser, hidden, posted};
use support::client::Client;
use support::clock::Forward;
use support::console::Visitor;
use support::harness::{Account, NEW_PASSWORD, OPENID_BASE, Own, PASSWORD, World};
use support::openapi::operations;
use support::openid::{Application, CALLBACK, access, account_with, tokens};
use support::proofs::Key;

const AUDIENCE: &str = "urn:conclave:api";

fn audience(token: &str) -> Value {
    let claims = URL_SAFE_NO_PAD.decode(token.split('.').nth(1).unwrap()).unwrap();
    serde_json::from_slice::<Value>(&claims).unwrap()["aud"].take()
}

async fn set_access(client: &Client, account: &Account, application: &Application, access: Value) {
    let path = format!("/clients/{}", application.id);
    account.send(client, 0, "PATCH", &path, json!({"api_access": access})).await.is(200);
}

#[tokio::test]
async fn no_route_accepts_an_unmarked_token_or_lets_a_limited_one_do_more() {
    let world = World::new();
    let (account, portal) = account_with(&world, json!({"api_access": {"user": []}})).await;
    let limited = access(&portal, &account.email).await;
    let without_scope = tokens(&portal, &account.email, "openid").await.text("access_token");
    // Its tokens have the scope, a permission, and the URL of the API as their audience.
    let api = format!("{OPENID_BASE}/v1");
    let alike =
        json!({"resources": [api], "default_resource": api, "scopes": ["conclave", "iam:users:read"]});
    let other = Application::of(&world, &account, alike).await;
    let unmarked = tokens(&other, &account.email, "conclave iam:users:read").await;
    assert_eq!(unmarked.text("scope"), "conclave iam:users:read");
    let unmarked = unmarked.text("access_token");

    let document: Value = serde_json::from_slice(docs::document()).unwrap();
    let (mut forbidden, mut elsewhere) = (0, 0);
    for (node, (method, path, operation)) in operations(&document).into_iter().enumerate() {
        let Some(proof) = operation["security"].as_array().unwrap().first() else { continue };
        let segments = path.split('/').map(|segment| match segment {
            "{account}" => account.id.as_str(),
            _ if segment.starts_with('{') => "nothing",
            _ => segment,
        });
        let url = segments.collect::<Vec<_>>().join("/");
        let ask = |token: &str| world.ask(node, &method.to_uppercase(), &url).by(token).json(&json!({}));
        for token in [&without_scope, &unmarked] {
            let status = ask(token).await.status;
            // Client keys have another format, which that API may report as a bad request.
            assert!(
                status == 401 || (status == 400 && !proof["bearer"].is_array()),
                "{method} {path}: {status}"
            );
        }
        let status = ask(&limited).await.status;
        if !path.starts_with("/v1/accounts/{account}") && !path.starts_with("/access/") {
            assert_eq!(status, ask(&unmarked).await.status, "{method} {path}");
            elsewhere += 1;
        } else if proof["bearer"][0].is_string() {
            assert_eq!(status, 403, "{method} {path}");
            forbidden += 1;
        } else {
            assert!(
                status != 401 && (method == "get" || (400..500).contains(&status)),
                "{method} {path}: {status}"
            );
        }
    }
    assert!(forbidden > 20 && elsewhere > 40, "{forbidden} {elsewhere}");
}

#[tokio::test]
async fn a_token_has_what_the_user_holds_and_both_lists_cover() {
    let world = World::new();
    let list = json!({"user": ["iam:users:*", "iam:roles:assign", "iam:groups:read"]});
    let (account, desk) = account_with(&world, json!({"api_access": list})).await;
    account.role(&world, "lead", &["iam:users:*", "iam:roles:*", "orders:read"]).await;
    account.role(&world, "reader", &["orders:read"]).await;
    let ann = account.user(&world, "ann", &["lead"]).await;
    account.user(&world, "bob", &[]).await;
    let first = tokens(&desk, "ann", "openid conclave").await;
    let token = first.text("access_token");
    assert_eq!(audience(&token), AUDIENCE);
    let ask = |method: &str, path: &str| world.ask(2, method, account.at(path)).by(&token);

    assert_eq!(ask("GET", "/users/me").await.is(200).text("id"), ann.id);
    assert_eq!(ask("GET", "/check?permission=orders:read").await.is(200).json["allowed"], true);
    ask("PATCH", "/users/bob").json(&json!({"first_name": "Bob"})).await.is(200);
    ask("GET", "/groups").await.is(403);
    ask("GET", "/roles").await.is(403);
    ask("PUT", "/users/bob/roles/reader").await.is(403);
    ask("DELETE", &format!("/sessions/{}", ann.session)).await.is(403);

    set_access(&world, &account, &desk, json!({"user": ["iam:roles:read"]})).await;
    ask("GET", "/users").await.is(403);
    ask("GET", "/roles").await.is(403);
    world.get(0, account.at("/roles")).by(&access(&desk, "ann").await).await.is(200);

    let refresh = first.text("refresh_token");
    let narrower = [("grant_type", "refresh_token"), ("refresh_token", &refresh), ("scope", "openid")];
    let ordinary = desk.token(0, &narrower).await.is(200).text("access_token");
    world.get(1, account.at("/users/me")).by(&ordinary).await.is(401);
    world.get(1, world.account().await.at("/users/me")).by(&token).await.is(401);

    set_access(&world, &account, &desk, Value::Null).await;
    ask("GET", "/users/me").await.is(401);
    assert_eq!(desk.refresh(1, &refresh).await.is(400).json["error"], "invalid_grant");
}

#[tokio::test]
async fn even_with_all_permissions_a_token_never_changes_its_own_user() {
    let world = World::new();
    let (account, tool) = account_with(&world, json!({"api_access": {"user": ["*"]}})).await;
    account.role(&world, "all", &["*"]).await;
    account.user(&world, "ann", &["all"]).await;
    for login in ["ann", &account.email] {
        let token = access(&tool, login).await;
        let password = json!({"current_password": PASSWORD, "new_password": NEW_PASSWORD});
        let rename = json!({"actions": [{"action": "update_user", "user": "me", "changes": {"name": "x"}}]});
        for (method, path, body) in [
            ("PATCH", "/users/me", json!({"email": "other@stories.test"})),
            ("PUT", "/users/me/email", json!({"email": "other@stories.test"})),
            ("POST", "/email/confirm", json!({"code": "00000000"})),
            ("PUT", "/users/me/password", password),
            ("POST", "/users/me/password-link", json!({})),
            ("POST", "/users/me/factors/totp", json!({})),
            ("POST", "/users/me/factors/recovery-codes", json!({})),
            ("POST", "/users/me/factors/passkeys/options", json!({})),
            ("POST", "/users/me/factors/reset", json!({})),
            ("DELETE", "/users/me/devices", json!({})),
            ("DELETE", "/users/me", json!({})),
            ("POST", "/transactions", rename),
        ] {
            let reply = world.ask(0, method, account.at(path)).by(&token).json(&body).await;
            assert_eq!(reply.status, 403, "{method} {path} as {login}: {}", reply.json);
        }
        world.post(1, account.at("/tokens/refresh")).json(&json!({"refresh_token": token})).await.is(401);
        world.get(1, account.at("/roles")).by(&token).await.is(200);
        world.delete(2, account.at("/sessions/me")).by(&token).await.is(204);
        world.get(0, account.at("/roles")).by(&token).await.is(401);
    }
}

#[tokio::test]
async fn client_credentials_work_like_an_api_key_until_they_are_revoked() {
    let world = World::new();
    let (account, _) = account_with(&world, json!({"resources": ["https://api.stories.test"]})).await;
    account.role(&world, "groups", &["iam:groups:*"]).await;
    account.service(&world, "sync", &["groups"]).await;
    let job = Application::of(&world, &account, json!({"service_account": "sync"})).await;
    let form = [("grant_type", "client_credentials"), ("scope", "conclave")];
    assert_eq!(job.token(0, &form).await.is(400).json["error"], "invalid_scope");
    set_access(&world, &account, &job, json!({"service": true})).await;
    let token = job.token(0, &form).await.is(200).text("access_token");
    let create = |name: &str| world.post(1, account.at("/groups")).by(&token).json(&json!({"name": name}));
    create("Staff").await.is(201);
    world.get(2, account.at("/users")).by(&token).await.is(403);
    world.get(2, account.at("/users/me")).by(&access(&job, &account.email).await).await.is(401);

    let with_resource = [form[0], form[1], ("resource", "https://api.stories.test")];
    assert_eq!(job.token(0, &with_resource).await.is(400).json["error"], "invalid_target");
    let (path, client) =
        (format!("{}/token", job.issuer), [("client_id", &*job.id), ("client_secret", &job.secret)]);
    let proof = Key::new().proof("POST", &format!("{OPENID_BASE}{path}"), None);
    let bound = posted(world.post(0, &path), &[form, client].concat()).header("dpop", &proof).await.is(400);
    assert!(bound.text("error_description").contains("cannot be combined with DPoP"), "{bound:?}");

    let revoke = [client[0], client[1], ("token", &token)];
    posted(world.post(0, format!("{}/revoke", job.issuer)), &revoke).await.is(200);
    create("Guests").await.is(401);
}

#[tokio::test]
async fn an_exchanged_token_is_never_for_the_api() {
    let world = World::new();
    let (first, second) = ("https://first.stories.test", "https://second.stories.test");
    let settings = json!({"resources": [first], "default_resource": first, "scopes": ["conclave"]});
    let (account, front) = account_with(&world, settings).await;
    let settings =
        json!({"resources": [first, second], "exchange_to": [second], "api_access": {"user": ["*"]}});
    let middle = Application::of(&world, &account, settings).await;
    let form = [
        ("grant_type", "urn:ietf:params:oauth:grant-type:token-exchange"),
        ("subject_token", &access(&front, &account.email).await),
        ("subject_token_type", "urn:ietf:params:oauth:token-type:access_token"),
        ("resource", second),
    ];
    let exchanged = middle.token(0, &form).await.is(200).text("access_token");
    world.get(1, account.at("/users/me")).by(&exchanged).await.is(401);

    for (more, error) in [(("resource", first), "invalid_target"), (("dpop_jkt", "a-key"), "invalid_request")]
    {
        let request = middle.request(&[("scope", "openid conclave"), more]);
        let back = Browser::new(&world).go("GET", &request, &[]).await.unwrap_err();
        assert!(back.starts_with(CALLBACK) && back.contains(&format!("error={error}")), "{back}");
    }
}

#[tokio::test]
async fn a_device_needs_a_typed_code_and_a_recent_sign_in() {
    let clock = Arc::new(Forward::default());
    let own = Own::start_by(1, &clock).await;
    let base = json!({"base": OPENID_BASE});
    let key = conclave::auth::kek::Kek::read_file(&own.data(0).with_file_name("conclave.kek")).unwrap();
    own.put(0, "/v1/cluster/openid").by(key.operator_token().expose()).json(&base).await.is(200);
    let account = Account::open(&own).await;
    let grants = ["device_code", "authorization_code"];
    let settings = json!({"grant_types": grants, "api_access": {"user": ["iam:users:read"]}});
    let tool = Application::of(&own, &account, settings).await;
    let form = [("client_id", &*tool.id), ("client_secret", &tool.secret), ("scope", "conclave")];
    let begun = posted(own.post(0, format!("{}/device-authorization", tool.issuer)), &form).await.is(200);
    assert_eq!(begun.json.get("verification_uri_complete"), None);
    let (code, path) = (begun.text("user_code"), format!("{}/device", tool.issuer));

    let mut browser = Browser::new(&own);
    tool.sign_in(&mut browser, &account.email).await;
    let linked = browser.go("GET", &format!("{path}?user_code={code}"), &[]).await.unwrap();
    assert!(linked.contains("name=\"user_code\" value=\"\"") && !linked.contains(&code), "{linked}");
    let submit = async |browser: &mut Browser, to: &str, page: &str, typed: &[(&str, &str)]| {
        let fields = hidden(page);
        let fields = fields.iter().map(|(name, value)| (name.as_str(), value.as_str()));
        browser.go("POST", to, &fields.chain(typed.iter().copied()).collect::<Vec<_>>()).await.unwrap()
    };
    let question = submit(&mut browser, &path, &linked, &[("user_code", &code)]).await;
    assert!(question.contains("use your permission iam:users:read"), "{question}");

    // The CLI links to this page, so that the code is typed only once.
    let recent = format!("{path}?prompt=recent");
    assert!(browser.go("GET", &recent, &[]).await.unwrap().contains("name=\"user_code\""));
    clock.pass(Duration::from_mins(6));
    assert!(browser.go("GET", &recent, &[]).await.unwrap().contains("name=\"password\""));

    let sign_in = submit(&mut browser, &path, &question, &[("answer", "allow")]).await;
    let credentials = [("login", &*account.email), ("password", PASSWORD)];
    let empty = submit(&mut browser, &format!("{}/sign-in", tool.issuer), &sign_in, &credentials).await;
    let question = submit(&mut browser, &path, &empty, &[("user_code", &code)]).await;
    let done = submit(&mut browser, &path, &question, &[("answer", "allow")]).await;
    assert!(done.contains("Your device is connected"), "{done}");
    let poll = [
        ("grant_type", "urn:ietf:params:oauth:grant-type:device_code"),
        ("device_code", &begun.text("device_code")),
    ];
    let token = tool.token(0, &poll).await.is(200).text("access_token");
    own.get(0, account.at("/users")).by(&token).await.is(200);
}

#[tokio::test]
async fn the_console_sets_and_removes_the_access() {
    let world = World::new();
    let (account, application) = account_with(&world, json!({})).await;
    let mut ada = Visitor::sign_in(&world, &account, &account.email).await;
    let (switch, list) = ("api_access_users", "api_access_user");
    for (typed, status, stored) in [
        (&[(list, "iam:users:read")][..], 422, Value::Null),
        (&[(switch, "true")], 200, json!({"service": false, "user": []})),
        (&[(list, "iam:users:read")], 200, json!({"service": false, "user": ["iam:users:read"]})),
        (&[(switch, ""), ("api_access_service", "true")], 200, json!({"service": true, "user": null})),
    ] {
        let form =
            ada.get(&format!("/applications/{}?tab=api-access", application.id)).await.form("/settings");
        assert_eq!(form.with(typed).submit(&mut ada).await.status, status, "{typed:?}");
        let client = account.ask(&world, 1, "GET", &format!("/clients/{}", application.id)).await.is(200);
        assert_eq!(client.json["api_access"], stored);
    }
}
