//! Applications sign people in by OpenID Connect, each request at another node, as behind a balancer.

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use conclave::api::openid;
use conclave::http::query::encode;
use futures_util::future::join_all;
use serde_json::{Value, json};
use support::browser::{Browser, posted};
use support::harness::{OPENID_BASE, World, eventually};
use support::openid::{Application, code_in};

#[tokio::test]
async fn a_person_signs_in_through_three_nodes_and_is_out_on_all_at_once() {
    let world = World::new();
    let account = world.account().await;
    let application = Application::make(&world, &account).await;
    let mut browser = Browser::new(&world);
    let code = application.sign_in(&mut browser, &account.email).await;
    let tokens = application.redeem(0, &code).await.is(200);
    let (access, refresh) = (tokens.text("access_token"), tokens.text("refresh_token"));
    for node in 0..3 {
        let person = application.userinfo(node, &access).await.is(200);
        assert_eq!((person.text("sub"), person.text("email")), (account.root.clone(), account.email.clone()));
    }
    application.refresh(1, &refresh).await.is(200);
    // The browser is signed in: the next application asks for nothing.
    let silent = browser.go("GET", &application.request(&[("prompt", "none")]), &[]).await.unwrap_err();
    application.redeem(2, &code_in(&silent)).await.is(200);

    let hint = tokens.text("id_token");
    let query = encode(&[("id_token_hint", &hint)]);
    browser.go("GET", &format!("{}/logout?{query}", application.issuer), &[]).await.unwrap();
    for node in 0..3 {
        application.userinfo(node, &access).await.is(401);
        let refused = application.refresh(node, &refresh).await.is(400);
        assert_eq!(refused.json["error"], "invalid_grant");
    }
}

/// It answers that a token was taken back, so it must be.
#[tokio::test]
async fn the_native_api_takes_tokens_of_applications_back() {
    let world = World::new();
    let account = world.account().await;
    let application = Application::make(&world, &account).await;
    let mut browser = Browser::new(&world);
    let code = application.sign_in(&mut browser, &account.email).await;
    let access = application.redeem(0, &code).await.is(200).text("access_token");
    application.userinfo(1, &access).await.is(200);
    world.post(2, account.at("/tokens/revoke")).json(&json!({"token": access})).await.is(200);
    for node in 0..3 {
        application.userinfo(node, &access).await.is(401);
    }
}

#[tokio::test]
async fn a_code_is_good_once_whichever_nodes_race() {
    let world = World::new();
    let account = world.account().await;
    let application = Application::make(&world, &account).await;
    let mut browser = Browser::new(&world);
    for round in 0..3 {
        let code = if round == 0 {
            application.sign_in(&mut browser, &account.email).await
        } else {
            code_in(&browser.go("GET", &application.request(&[]), &[]).await.unwrap_err())
        };
        let replies = join_all((0..6).map(|node| application.redeem(node, &code))).await;
        let (good, refused): (Vec<_>, Vec<_>) = replies.iter().partition(|reply| reply.status == 200);
        assert_eq!(good.len(), 1, "{replies:?}");
        assert!(refused.iter().all(|reply| reply.json["error"] == "invalid_grant"), "{refused:?}");
    }
}

/// Programs get the JSON of RFC 6749, people a page; what somebody sent stands in neither as markup.
#[tokio::test]
async fn rubbish_gets_an_answer_in_the_form_of_the_endpoint() {
    const MARKUP: &str = "<script>alert(1)</script>";
    let world = World::new();
    let account = world.account().await;
    let application = Application::make(&world, &account).await;
    let routes = [openid::routes(), openid::well_known_routes(), openid::root::routes()].concat();
    for (node, route) in routes.iter().enumerate() {
        for account in [account.id.as_str(), "100000000009", "%3Cscript%3E"] {
            let path = route.pattern.replace("{account}", account).replace("{provider}", "google");
            let form = [("client_id", MARKUP), ("state", "\u{0}\u{fffd}"), ("token", MARKUP)];
            let url = format!("{path}?{}", encode(&form));
            let ask = || world.ask(node, route.method, &url).header("cookie", "a; =; __Host-conclave-x=\"");
            let asks =
                [ask(), posted(ask(), &form), ask().body(vec![0xff; 4096]), ask().json(&json!([MARKUP, {}]))];
            for ask in asks {
                let reply = ask.await;
                assert!(reply.status < 500, "{} {url}: {reply:?}", route.method);
                let text = String::from_utf8_lossy(&reply.body);
                assert!(!text.contains(MARKUP), "{} {url}: {text}", route.method);
                if reply.status >= 400 {
                    let is_error = reply.json["error"].is_string();
                    assert_eq!(is_error, openid::is_shared(&path), "{} {url}: {reply:?}", route.method);
                    assert!(is_error || text.starts_with("<!doctype html>"), "{url}: {text}");
                }
            }
        }
    }
    assert_ne!(application.token(0, &[]).await.is(400).json, Value::Null);
}

/// What a request says of its host is for the request alone.
#[tokio::test]
async fn metadata_are_those_of_the_address_that_was_set() {
    let world = World::new();
    let account = world.account().await;
    let issuer = Application::make(&world, &account).await.issuer;
    let paths = [
        format!("{issuer}/.well-known/openid-configuration"),
        format!("{issuer}/.well-known/oauth-authorization-server"),
        format!("/.well-known/oauth-authorization-server{issuer}"),
        format!("/.well-known/openid-configuration{issuer}"),
    ];
    for (node, path) in paths.iter().enumerate() {
        let told = world.get(node, path).header("x-forwarded-host", "evil.test").await.is(200).json;
        assert_eq!(told["issuer"], format!("{OPENID_BASE}{issuer}"), "{path}");
        for (name, value) in told.as_object().unwrap() {
            let is_address = name.ends_with("_endpoint") || name.ends_with("_uri");
            let address = value.as_str().filter(|_| is_address);
            assert!(address.is_none_or(|at| at.starts_with(OPENID_BASE)), "{name}: {value}");
        }
        let keys = told["jwks_uri"].as_str().unwrap().strip_prefix(OPENID_BASE).unwrap();
        let keys = world.get(node, keys).await.is(200).json;
        assert!(keys["keys"].as_array().unwrap().iter().all(|key| key.get("d").is_none()), "{keys}");
    }
}

#[tokio::test]
async fn the_pages_look_as_the_account_says() {
    const PNG: &[u8] = b"\x89PNG\r\n\x1a\n and what follows";
    let world = World::new();
    let account = world.account().await;
    let application = Application::make(&world, &account).await;
    let logo = STANDARD.encode(PNG);
    let brand =
        json!({"name": "Acme <Ltd>", "logo": logo, "color": "#ffee00", "help": "https://acme.test/help"});
    let told = account.send(&world, 0, "PATCH", "/openid", json!({"brand": brand})).await.is(200);
    assert_eq!(told.json["brand"], brand);
    // What strangers are shown may be a second old.
    let shown = async |what: &str, is_it: fn(&str) -> bool| {
        let look = async || {
            let page = Browser::new(&world).go("GET", &application.request(&[]), &[]).await.unwrap();
            is_it(&page).then_some(page)
        };
        eventually(what, look).await
    };
    let page = shown("the new look", |page| {
        page.contains("Acme &#60;Ltd&#62;") && page.contains("href=\"https://acme.test/help\"")
    });
    let page = page.await;
    assert!(
        page.contains("<h1>Sign in to Acme &#60;Ltd&#62;</h1>") && page.contains("to continue to <b>"),
        "{page}"
    );
    assert_eq!(page.matches("rel=\"stylesheet\"").count(), 1, "{page}");
    for (start, content_type, text) in
        [("brand.css?", "text/css; charset=utf-8", &b":root{--accent:#"[..]), ("logo?", "image/png", PNG)]
    {
        let name = page.split('"').find(|name| name.starts_with(start)).unwrap();
        let file = world.get(1, format!("{}/{name}", application.issuer)).await.is(200);
        assert_eq!(file.header("content-type"), Some(content_type));
        assert_eq!(file.header("cache-control"), Some("public, max-age=86400"));
        assert!(file.body.windows(text.len()).any(|part| part == text), "{name}");
    }
    let svg = STANDARD.encode("<svg onload='alert(1)'/>");
    for bad in [
        ("logo", svg.as_str()),
        ("logo", "%"),
        ("color", "red"),
        ("help", "javascript:alert(1)"),
        ("help", "http://acme.test/help"),
        ("name", ""),
    ] {
        let mut body = brand.clone();
        body[bad.0] = json!(bad.1);
        account.send(&world, 2, "PATCH", "/openid", json!({"brand": body})).await.is(400);
    }
    account.send(&world, 2, "PATCH", "/openid", json!({"brand": null})).await.is(200);
    shown("the look without a brand", |page| !page.contains("Acme")).await;
}
