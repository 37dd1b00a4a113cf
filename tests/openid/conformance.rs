//! What the OpenID Foundation's plans demand of all clients: errors, single claims, and dynamic registration.

use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};

use base64::Engine;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use serde_json::{Value, json};
use support::browser::{Browser, hidden};
use support::client::Reply;
use support::harness::{Account, OPENID_BASE, Own, PASSWORD, World, unique};
use support::openid::{Application, CALLBACK, account_with, code_in};
use support::proofs::Key;
use support::tokens::claims;
use tokio::net::TcpListener;

use crate::fapi::SigningClient;
use crate::pages::filled;
use crate::providers::set_base;
use crate::strictness::registered;

/// An application, and a browser in which Ann is signed in.
async fn sign_in_ann(world: &World) -> (Account, Application, Browser) {
    let (account, application) = account_with(world, json!({})).await;
    let ann = json!({
        "name": "ann", "email": format!("ann-{}@stories.test", unique()), "password": PASSWORD,
        "first_name": "Ann", "last_name": "Bee", "language": "en",
    });
    account.send(world, 0, "POST", "/users", ann).await.is(201);

    let mut browser = Browser::new(world);
    application.sign_in(&mut browser, "ann").await;
    (account, application, browser)
}

/// Allows the request on the consent page, and returns the code.
async fn consent(application: &Application, browser: &mut Browser, request: &[(&str, &str)]) -> String {
    let fields = hidden(&browser.go("GET", &application.request(request), &[]).await.unwrap());
    let form = filled(&fields, &[("answer", "allow")]);
    code_in(&browser.go("POST", &format!("{}/consent", application.issuer), &form).await.unwrap_err())
}

async fn authorize(application: &Application, browser: &mut Browser, request: &[(&str, &str)]) -> String {
    browser.go("GET", &application.request(request), &[]).await.unwrap_err()
}

async fn read_userinfo(application: &Application, code: &str) -> Value {
    let token = application.redeem(0, code).await.is(200).text("access_token");
    application.userinfo(1, &token).await.is(200).json
}

async fn register(beside: &Application, mut metadata: Value) -> Reply {
    metadata["redirect_uris"] = json!([CALLBACK]);
    beside.client.post(0, format!("{}/register", beside.issuer)).json(&metadata).await
}

#[tokio::test]
async fn a_code_without_its_verifier_is_an_invalid_grant() {
    let world = World::new();
    let (_, application, mut browser) = sign_in_ann(&world).await;
    let code = code_in(&authorize(&application, &mut browser, &[]).await);

    let reply = application.token(0, &[("grant_type", "authorization_code"), ("code", &code)]).await;
    assert_eq!(reply.is(400).json["error"], "invalid_grant");
}

#[tokio::test]
async fn a_request_object_is_rejected_in_its_own_response_mode() {
    let world = World::new();
    let (_, application) = account_with(&world, json!({})).await;
    let inside = json!({"response_mode": "form_post", "redirect_uri": "https://other.stories.test/"});
    let object = format!("eyJhbGciOiJub25lIn0.{}.", URL_SAFE_NO_PAD.encode(inside.to_string()));

    let page =
        Browser::new(&world).go("GET", &application.request(&[("request", &object)]), &[]).await.unwrap();
    assert!(
        page.contains(&format!("action=\"{CALLBACK}\"")) && page.contains("request_not_supported"),
        "{page}"
    );
}

#[tokio::test]
async fn the_scope_profile_has_the_language() {
    let world = World::new();
    let (_, application, mut browser) = sign_in_ann(&world).await;
    let code = code_in(&authorize(&application, &mut browser, &[("scope", "openid profile")]).await);

    assert_eq!(read_userinfo(&application, &code).await["locale"], "en");
}

#[tokio::test]
async fn single_claims_go_where_they_are_requested_also_after_a_refresh() {
    let world = World::new();
    let (_, application, mut browser) = sign_in_ann(&world).await;
    let wanted = r#"{"userinfo": {"name": {"essential": true}, "roles": null}, "id_token": {"email": null}}"#;
    let code =
        code_in(&authorize(&application, &mut browser, &[("scope", "openid"), ("claims", wanted)]).await);
    let first = application.redeem(0, &code).await.is(200);
    let second = application.refresh(1, &first.text("refresh_token")).await.is(200);

    for tokens in [first, second] {
        let id = claims(&tokens.text("id_token"));
        let userinfo = application.userinfo(2, &tokens.text("access_token")).await.is(200).json;
        assert_eq!(tokens.text("scope"), "openid");
        assert_eq!(userinfo, json!({"sub": id["sub"], "name": "Ann Bee"}));
        assert!(id["email"].is_string() && id["email_verified"].is_boolean() && id["name"].is_null(), "{id}");
    }
}

#[tokio::test]
async fn a_single_claim_needs_the_consent_for_its_scope() {
    let world = World::new();
    let (account, _, mut browser) = sign_in_ann(&world).await;
    let application = Application::of(&world, &account, json!({"consent": "ask"})).await;
    let wanted = ("claims", r#"{"userinfo": {"name": null}}"#);
    consent(&application, &mut browser, &[]).await;

    let silent = code_in(&authorize(&application, &mut browser, &[wanted, ("prompt", "none")]).await);
    assert_eq!(read_userinfo(&application, &silent).await["name"], Value::Null);

    let allowed = consent(&application, &mut browser, &[wanted]).await;
    assert_eq!(read_userinfo(&application, &allowed).await["name"], "Ann Bee");
}

#[tokio::test]
async fn only_another_subject_fails_a_request_with_claims() {
    let world = World::new();
    let (account, application, mut browser) = sign_in_ann(&world).await;
    let ann = account.ask(&world, 0, "GET", "/users/ann").await.is(200).text("id");
    let own = json!({"id_token": {"sub": {"value": ann}}}).to_string();

    for (wanted, expected) in [
        (own.as_str(), "?code="),
        (r#"{"id_token": {"sub": {"value": "bob"}}}"#, "error=login_required"),
        (r#"{"id_token": {"acr": {"essential": true, "value": "phr"}}}"#, "?code="),
        (r#"{"id_token": 7, "userinfo": ["name"]}"#, "?code="),
        ("no JSON", "?code="),
    ] {
        let back = authorize(&application, &mut browser, &[("claims", wanted)]).await;
        assert!(back.contains(expected), "{wanted}: {back}");
    }
}

#[tokio::test]
async fn a_client_registers_its_keys_instead_of_a_secret() {
    let world = World::new();
    let (account, application, mut browser) = sign_in_ann(&world).await;
    account.send(&world, 0, "PATCH", "/openid", json!({"registration": "open"})).await.is(200);
    let key = Key::of("RS256");
    let mut pasted = key.jwk.clone();
    pasted["d"] = json!("hunter2");
    pasted["x5c"] = json!(["A".repeat(2_000)]);
    let signing =
        |name: &str, keys: Value| json!({"token_endpoint_auth_method": "private_key_jwt", name: keys});

    for (name, keys, status) in [
        ("jwks", Value::Null, 400),
        ("jwks", json!({"keys": [{"kty": "oct", "k": "YQ"}]}), 400),
        ("jwks_uri", json!("http://orders.stories.test/keys"), 400),
        ("jwks_uri", json!("https://orders.stories.test/keys"), 201),
    ] {
        register(&application, signing(name, keys)).await.is(status);
    }
    let made = register(&application, signing("jwks", json!({"keys": [pasted]}))).await.is(201);
    assert_eq!(made.json["jwks"], json!({"keys": [key.jwk]}));
    assert_eq!(made.json["client_secret"], Value::Null);

    let client = SigningClient::new(Application { id: made.text("client_id"), ..application }, key);
    let code = consent(&client.application, &mut browser, &[]).await;
    client.application.redeem(0, &code).await.is(401);
    client.redeem(1, &code).await.is(200);
}

#[tokio::test]
async fn a_client_reads_only_its_own_registration() {
    const LOGIN: &str = "https://orders.stories.test/login";
    let world = World::new();
    let (account, application) = account_with(&world, json!({})).await;
    account.send(&world, 0, "PATCH", "/openid", json!({"registration": "open"})).await.is(200);

    let plain =
        register(&application, json!({"initiate_login_uri": "http://orders.stories.test/login"})).await;
    assert_eq!(plain.is(400).json["error"], "invalid_client_metadata");

    let made = register(&application, json!({"initiate_login_uri": LOGIN})).await.is(201);
    let other = register(&application, json!({"jwks": "ignored"})).await.is(201);
    let path = made.text("registration_client_uri").replace(OPENID_BASE, "");
    let shown = world.get(1, &path).by(&made.text("registration_access_token")).await.is(200);
    assert_eq!(made.text("initiate_login_uri"), LOGIN);
    assert_eq!(shown.text("initiate_login_uri"), LOGIN);

    world.get(2, &path).await.is(401);
    for token in [other.text("registration_access_token"), made.text("client_secret")] {
        world.get(2, &path).by(&token).await.is(401);
    }
}

#[tokio::test]
async fn only_the_jwks_uri_of_an_administrator_reaches_an_internal_host() {
    let cluster = Own::start(3, "outbound_allow = ['127.0.0.1']\n").await;
    set_base(&cluster.nodes[0], OPENID_BASE).await;
    let account = Account::open(&cluster).await;

    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let url = format!("https://{}/keys", listener.local_addr().unwrap());
    let connections = Arc::new(AtomicUsize::new(0));
    let counter = Arc::clone(&connections);
    tokio::spawn(async move {
        while let Ok((stream, _)) = listener.accept().await {
            counter.fetch_add(1, Ordering::SeqCst);
            drop(stream);
        }
    });

    let vetted = Application::of(&cluster, &account, json!({"jwks_uri": url})).await;
    account.send(&cluster, 0, "PATCH", "/openid", json!({"registration": "open"})).await.is(200);
    let metadata = json!({"redirect_uris": [CALLBACK], "token_endpoint_auth_method": "private_key_jwt", "jwks_uri": url});
    let stranger = registered(&vetted, &metadata).await;

    // In this order, because the stranger must not use up the URL's one request of this minute.
    for (application, is_fetched) in [(stranger, false), (vetted, true)] {
        SigningClient::new(application, Key::new()).redeem(0, "none").await.is(401);
        assert_eq!(connections.load(Ordering::SeqCst) > 0, is_fetched);
    }
}
