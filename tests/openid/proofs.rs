//! Requests that are pushed, tokens that need a key, devices, and what an application asks about a token.

use std::future::IntoFuture;

use conclave::http::query::encode;
use serde_json::json;
use support::browser::{Browser, hidden, posted};
use support::harness::{OPENID_BASE, World, eventually};
use support::openid::{Application, CALLBACK, CHALLENGE, VERIFIER, code_in};
use support::proofs::Key;

use crate::pages::filled;

#[tokio::test]
async fn a_token_with_a_key_is_nothing_without_it() {
    let world = World::new();
    let account = world.account().await;
    let application = Application::make(&world, &account).await;
    let (key, other) = (Key::new(), Key::new());
    let code = application.sign_in(&mut Browser::new(&world), &account.email).await;
    let form = [
        ("grant_type", "authorization_code"),
        ("code", code.as_str()),
        ("redirect_uri", CALLBACK),
        ("code_verifier", VERIFIER),
        ("client_id", &application.id),
        ("client_secret", &application.secret),
    ];
    let token_path = format!("{}/token", application.issuer);
    let at = |path: &str| format!("{OPENID_BASE}{path}");
    let ask = || posted(world.post(0, &token_path), &form);
    let elsewhere = key.proof("POST", "https://evil.test/token", None);
    assert_eq!(ask().header("dpop", &elsewhere).await.is(400).json["error"], "invalid_dpop_proof");
    let proof = key.proof("POST", &at(&token_path), None);
    let tokens = ask().header("dpop", &proof).await.is(200);
    assert_eq!(tokens.json["token_type"], "DPoP");
    let access = tokens.text("access_token");
    let path = format!("{}/userinfo", application.issuer);
    let asked = |node, proof: &str| {
        world.get(node, &path).header("authorization", &format!("DPoP {access}")).header("dpop", proof)
    };
    let proof = key.proof("GET", &at(&path), Some(&access));
    asked(1, &proof).await.is(200);
    asked(1, &proof).await.is(401);
    asked(2, &other.proof("GET", &at(&path), Some(&access))).await.is(401);
    asked(2, &key.proof("GET", &at(&path), None)).await.is(401);
    application.userinfo(0, &access).await.is(401);
}

#[tokio::test]
async fn a_code_that_is_for_a_key_is_nothing_without_it() {
    let world = World::new();
    let account = world.account().await;
    let application = Application::make(&world, &account).await;
    let mut browser = Browser::new(&world);
    application.sign_in(&mut browser, &account.email).await;
    let (key, other) = (Key::new(), Key::new());
    let request = application.request(&[("dpop_jkt", key.thumbprint().as_str())]);
    let code = code_in(&browser.go("GET", &request, &[]).await.unwrap_err());
    assert_eq!(application.redeem(0, &code).await.is(400).json["error"], "invalid_grant");
    let path = format!("{}/token", application.issuer);
    let form = [
        ("grant_type", "authorization_code"),
        ("code", code.as_str()),
        ("redirect_uri", CALLBACK),
        ("code_verifier", VERIFIER),
        ("client_id", &application.id),
        ("client_secret", &application.secret),
    ];
    let ask = |node, key: &Key| {
        let proof = key.proof("POST", &format!("{OPENID_BASE}{path}"), None);
        posted(world.post(node, &path), &form).header("dpop", &proof)
    };
    assert_eq!(ask(1, &other).await.is(400).json["error"], "invalid_grant");
    assert_eq!(ask(2, &key).await.is(200).json["token_type"], "DPoP");
}

#[tokio::test]
async fn where_an_account_says_so_a_proof_needs_a_nonce_of_any_node() {
    let world = World::new();
    let account = world.account().await;
    let application = Application::make(&world, &account).await;
    account.send(&world, 0, "PATCH", "/openid", json!({"dpop_nonce": "required"})).await.is(200);
    let key = Key::new();
    let code = application.sign_in(&mut Browser::new(&world), &account.email).await;
    let form = [
        ("grant_type", "authorization_code"),
        ("code", code.as_str()),
        ("redirect_uri", CALLBACK),
        ("code_verifier", VERIFIER),
        ("client_id", &application.id),
        ("client_secret", &application.secret),
    ];
    let path = format!("{}/token", application.issuer);
    let ask = |node, nonce: Option<&str>| {
        let proof = key.proof_with(nonce, "POST", &format!("{OPENID_BASE}{path}"), None);
        posted(world.post(node, &path), &form).header("dpop", &proof)
    };
    let refused = ask(0, None).await.is(400);
    assert_eq!(refused.json["error"], "use_dpop_nonce");
    assert!(refused.header("access-control-expose-headers").unwrap().contains("dpop-nonce"));
    assert_eq!(ask(1, Some("of-my-own")).await.is(400).json["error"], "use_dpop_nonce");
    let tokens = ask(2, refused.header("dpop-nonce")).await.is(200);

    let access = tokens.text("access_token");
    let path = format!("{}/userinfo", application.issuer);
    let ask = |node, nonce: Option<&str>| {
        let proof = key.proof_with(nonce, "GET", &format!("{OPENID_BASE}{path}"), Some(&access));
        world.get(node, &path).header("authorization", &format!("DPoP {access}")).header("dpop", &proof)
    };
    let refused = ask(0, None).await.is(401);
    let challenge = refused.header("www-authenticate").unwrap();
    assert!(challenge.starts_with("DPoP error=\"use_dpop_nonce\""), "{challenge}");
    ask(1, refused.header("dpop-nonce")).await.is(200);
    // That of the last reply, whatever it was for.
    ask(2, tokens.header("dpop-nonce")).await.is(200);
}

#[tokio::test]
async fn a_request_that_was_pushed_is_for_its_client_and_stays_as_it_was() {
    let world = World::new();
    let account = world.account().await;
    let application = Application::make(&world, &account).await;
    let other = Application::make(&world, &account).await;
    let mut browser = Browser::new(&world);
    application.sign_in(&mut browser, &account.email).await;
    let form = [
        ("client_id", application.id.as_str()),
        ("client_secret", &application.secret),
        ("redirect_uri", CALLBACK),
        ("response_type", "code"),
        ("scope", "openid"),
        ("state", "a b&c"),
        ("code_challenge", CHALLENGE),
        ("code_challenge_method", "S256"),
    ];
    let path = format!("{}/par", application.issuer);
    let pushed = posted(world.post(0, &path), &form).await.is(201).text("request_uri");
    let request = |client: &str| {
        let query =
            encode(&[("client_id", client), ("request_uri", &pushed), ("redirect_uri", "https://a.test")]);
        format!("{}/authorize?{query}", application.issuer)
    };
    application
        .redeem(1, &code_in(&browser.go("GET", &request(&application.id), &[]).await.unwrap_err()))
        .await
        .is(200);
    let refused = browser.send("GET", &request(&other.id), &[]).await;
    assert!(refused.status == 400 || refused.header("location").unwrap().contains("error="), "{refused:?}");
    let stranger = [form[0], ("client_secret", "ccs_wrong"), form[2], form[3]];
    assert_eq!(posted(world.post(0, &path), &stranger).await.is(401).json["error"], "invalid_client");
}

#[tokio::test]
async fn a_device_gets_in_once_when_its_user_says_so() {
    let world = World::new();
    let account = world.account().await;
    let application = Application::make(&world, &account).await;
    let device = json!({"name": "Television", "type": "public", "grant_types":
        ["urn:ietf:params:oauth:grant-type:device_code"]});
    let id = account.send(&world, 0, "POST", "/clients", device).await.is(201).text("id");
    let path = format!("{}/device-authorization", application.issuer);
    let begun = posted(world.post(1, path), &[("client_id", &id), ("scope", "openid")]).await.is(200);
    let code = begun.text("device_code");
    let form = [
        ("grant_type", "urn:ietf:params:oauth:grant-type:device_code"),
        ("device_code", &code),
        ("client_id", &id),
    ];
    let token = format!("{}/token", application.issuer);
    let ask = |node| posted(world.post(node, &token), &form);
    assert_eq!(ask(0).await.is(400).json["error"], "authorization_pending");
    let mut browser = Browser::new(&world);
    application.sign_in(&mut browser, &account.email).await;
    let shown = begun.text("verification_uri_complete");
    let page = browser.go("GET", shown.strip_prefix(OPENID_BASE).unwrap(), &[]).await.unwrap();
    assert!(page.contains("Television"), "{page}");
    let fields = hidden(&page);
    let mut answer: Vec<(&str, &str)> =
        fields.iter().map(|(name, value)| (name.as_str(), value.as_str())).collect();
    answer.push(("answer", "allow"));
    let path = format!("{}/device", application.issuer);
    // A double click; then the link once more, here and in a browser that has not answered.
    for _ in 0..2 {
        let page = browser.go("POST", &path, &answer).await.unwrap();
        assert!(page.contains("Your device is connected"), "{page}");
    }
    let link = shown.strip_prefix(OPENID_BASE).unwrap();
    assert!(browser.go("GET", link, &[]).await.unwrap().contains("Your device is connected"));
    let mut other = Browser::new(&world);
    application.sign_in(&mut other, &account.email).await;
    other.send("GET", link, &[]).await.is(422);
    let replies = futures_util::future::join_all((0..3).map(|node| ask(node).into_future())).await;
    assert_eq!(replies.iter().filter(|reply| reply.status == 200).count(), 1, "{replies:?}");
}

#[tokio::test]
async fn a_device_that_asks_too_often_is_told_so_and_hears_when_its_user_says_no() {
    let world = World::new();
    let account = world.account().await;
    let application = Application::make(&world, &account).await;
    let device = json!({"name": "Radio", "type": "public", "grant_types": ["device_code"]});
    let id = account.send(&world, 0, "POST", "/clients", device).await.is(201).text("id");
    let path = format!("{}/device-authorization", application.issuer);
    let begun = posted(world.post(1, path), &[("client_id", id.as_str())]).await.is(200);
    let code = begun.text("device_code");
    let form = [
        ("grant_type", "urn:ietf:params:oauth:grant-type:device_code"),
        ("device_code", code.as_str()),
        ("client_id", &id),
    ];
    let token = format!("{}/token", application.issuer);
    let ask = async || posted(world.post(0, &token), &form).await.is(400).text("error");
    eventually("a device that asks too often", async || (ask().await == "slow_down").then_some(())).await;

    let mut browser = Browser::new(&world);
    application.sign_in(&mut browser, &account.email).await;
    let link = begun.text("verification_uri_complete");
    let page = browser.go("GET", link.strip_prefix(OPENID_BASE).unwrap(), &[]).await.unwrap();
    let fields = hidden(&page);
    let path = format!("{}/device", application.issuer);
    browser.go("POST", &path, &filled(&fields, &[("answer", "deny")])).await.unwrap();
    assert_eq!(ask().await, "access_denied");
}

#[tokio::test]
async fn a_stranger_learns_nothing_of_a_token() {
    let world = World::new();
    let account = world.account().await;
    let application = Application::make(&world, &account).await;
    let code = application.sign_in(&mut Browser::new(&world), &account.email).await;
    let access = application.redeem(0, &code).await.is(200).text("access_token");
    let path = format!("{}/introspect", application.issuer);
    let ask = |who: &Application, token: &str| {
        let form = [("client_id", who.id.as_str()), ("client_secret", &who.secret), ("token", token)];
        posted(world.post(1, &path), &form)
    };
    assert_eq!(ask(&application, &access).await.is(200).json["active"], true);
    let other = Application::make(&world, &account).await;
    for (who, token) in [(&other, access.as_str()), (&application, "x"), (&application, &code)] {
        assert_eq!(ask(who, token).await.is(200).json, json!({"active": false}));
    }
    let body =
        [("client_id", application.id.as_str()), ("client_secret", &application.secret), ("token", &access)];
    posted(world.post(2, format!("{}/revoke", application.issuer)), &body).await.is(200);
    assert_eq!(ask(&application, &access).await.is(200).json, json!({"active": false}));
}
