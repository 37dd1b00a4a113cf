//! What the specifications require of assertions, proofs, token exchange and dynamically registered clients.

use std::future::IntoFuture;

use base64::Engine;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use conclave::clock::{Clock, SystemClock};
use futures_util::future::join_all;
use serde_json::{Value, json};
use support::browser::{Browser, hidden, posted};
use support::client::{Ask, Reply};
use support::harness::{Account, OPENID_BASE, World, unique};
use support::openid::{Application, CALLBACK, VERIFIER, code_in};
use support::proofs::{Key, assertion};
use support::tokens::forge_used_refresh;

use crate::pages::filled;

const ACCESS_TOKEN: &str = "urn:ietf:params:oauth:token-type:access_token";
const DEVICE_CODE: &str = "urn:ietf:params:oauth:grant-type:device_code";

fn now() -> u64 {
    SystemClock.now().0 / 1_000
}

fn merged(mut base: Value, more: &Value) -> Value {
    base.as_object_mut().unwrap().extend(more.as_object().cloned().unwrap_or_default());
    base
}

/// Signs any header, also one that `jsonwebtoken` cannot write.
fn signed(key: &Key, header: &Value, claims: &Value) -> String {
    let message = [header, claims].map(|part| URL_SAFE_NO_PAD.encode(part.to_string())).join(".");
    let signature = jsonwebtoken::crypto::sign(message.as_bytes(), &key.private, key.algorithm).unwrap();
    format!("{message}.{signature}")
}

/// A client that signs assertions with this key, and acts for itself.
async fn signing(world: &World, account: &Account, key: &Key) -> Application {
    Application::make(world, account).await;
    account.service(world, "reports", &[]).await;
    let grants = ["authorization_code", DEVICE_CODE];
    let settings = json!({"service_account": "reports", "jwks": {"keys": [key.jwk]}, "grant_types": grants});
    Application::of(world, account, settings).await
}

/// A request that is valid at each endpoint for clients.
fn asserting(application: &Application, node: usize, endpoint: &str, assertion: &str) -> Ask {
    let form = [
        ("client_assertion_type", "urn:ietf:params:oauth:client-assertion-type:jwt-bearer"),
        ("client_assertion", assertion),
        ("grant_type", "client_credentials"),
        ("token", "none"),
        ("response_type", "code"),
        ("redirect_uri", CALLBACK),
        ("code_challenge", support::openid::CHALLENGE),
        ("code_challenge_method", "S256"),
    ];
    posted(application.client.post(node, format!("{}/{endpoint}", application.issuer)), &form)
}

#[tokio::test]
async fn an_assertion_is_accepted_once_whichever_endpoints_and_nodes_race() {
    const ENDPOINTS: [&str; 5] = ["introspect", "token", "revoke", "par", "device-authorization"];
    let (world, key) = (World::new(), Key::new());
    let application = signing(&world, &world.account().await, &key).await;
    let new = || assertion(&key, &application.id, &json!(format!("{OPENID_BASE}{}", application.issuer)));
    for first in ENDPOINTS {
        let shown = new();
        assert!(asserting(&application, 0, first, &shown).await.status < 300, "{first}");
        for (node, second) in ENDPOINTS.into_iter().enumerate() {
            asserting(&application, node + 1, second, &shown).await.is(401);
        }
        let shown = new();
        let racing =
            (0..15).map(|turn| asserting(&application, turn, ENDPOINTS[turn % 5], &shown).into_future());
        let replies = join_all(racing).await;
        let count = |is: fn(&Reply) -> bool| replies.iter().filter(|reply| is(reply)).count();
        assert_eq!(
            (count(|reply| reply.status < 300), count(|reply| reply.status == 401)),
            (1, 14),
            "{replies:?}"
        );
    }
}

#[tokio::test]
async fn an_assertion_is_rejected_before_nbf_and_with_crit() {
    let (world, key) = (World::new(), Key::new());
    let application = signing(&world, &world.account().await, &key).await;
    let (id, issuer) = (&application.id, format!("{OPENID_BASE}{}", application.issuer));
    for (header, claims, status) in [
        (json!({}), json!({"nbf": now() + 30}), 200),
        (json!({}), json!({"nbf": now() + 3_600}), 401),
        (json!({"crit": ["x"], "x": "1"}), json!({}), 401),
    ] {
        let usual =
            json!({"iss": id, "sub": id, "aud": issuer, "exp": now() + 300, "jti": unique().to_string()});
        let shown = signed(&key, &merged(json!({"alg": "ES256"}), &header), &merged(usual, &claims));
        asserting(&application, 0, "token", &shown).await.is(status);
    }
}

#[tokio::test]
async fn a_proof_is_read_as_rfc_9449_says() {
    let (world, key) = (World::new(), Key::new());
    let application = signing(&world, &world.account().await, &key).await;
    let path = format!("{}/token", application.issuer);
    let fraction: f64 = format!("{}.25", now()).parse().unwrap();
    for (header, claims, status) in [
        (json!({}), json!({"iat": fraction}), 200),
        (json!({"typ": "application/dpop+jwt"}), json!({}), 200),
        (json!({"typ": "Application/DPoP+JWT"}), json!({}), 200),
        (json!({"typ": "text/dpop+jwt"}), json!({}), 400),
        (json!({"typ": "JWT"}), json!({}), 400),
        (json!({}), json!({"htu": format!("{}:443{path}", OPENID_BASE.to_uppercase())}), 200),
        (json!({}), json!({"htu": format!("{OPENID_BASE}{}", path.to_uppercase())}), 400),
        (json!({}), json!({"htu": format!("{OPENID_BASE}:80{path}")}), 400),
        (json!({"crit": ["x"], "x": "1"}), json!({}), 400),
        (json!({"jwk": merged(key.jwk.clone(), &json!({"d": "AAAA"}))}), json!({}), 400),
    ] {
        let usual = json!({"htm": "POST", "htu": format!("{OPENID_BASE}{path}"), "iat": now(), "jti": unique().to_string()});
        let header = merged(json!({"alg": "ES256", "typ": "dpop+jwt", "jwk": key.jwk}), &header);
        let proof = signed(&key, &header, &merged(usual, &claims));
        let form = [
            ("grant_type", "client_credentials"),
            ("client_id", &application.id),
            ("client_secret", &application.secret),
        ];
        let reply = posted(world.post(0, &path), &form).header("dpop", &proof).await;
        assert_eq!(reply.status, status, "{header} {claims}");
    }
}

#[tokio::test]
async fn a_refresh_token_is_bound_from_the_first_proof_on() {
    let world = World::new();
    let account = world.account().await;
    Application::make(&world, &account).await;
    let application = Application::of(&world, &account, json!({"type": "public"})).await;
    let code = application.sign_in(&mut Browser::new(&world), &account.email).await;
    let first = application.redeem(0, &code).await.is(200).text("refresh_token");
    let (key, path) = (Key::new(), format!("{}/token", application.issuer));
    let refresh = async |node, token: &str, key: &Key| {
        let form =
            [("grant_type", "refresh_token"), ("refresh_token", token), ("client_id", &application.id)];
        let proof = key.proof("POST", &format!("{OPENID_BASE}{path}"), None);
        posted(world.post(node, &path), &form).header("dpop", &proof).await
    };
    let second = refresh(0, &first, &key).await.is(200).text("refresh_token");
    assert_eq!(application.refresh(1, &second).await.is(400).json["error"], "invalid_dpop_proof");
    refresh(2, &second, &Key::new()).await.is(400);
    let third = refresh(2, &second, &key).await.is(200).text("refresh_token");
    application.refresh(0, &first).await.is(400);
    assert_eq!(refresh(1, &first, &key).await.is(200).text("refresh_token"), third);
    // The key may be a thief's, so an old token still ends the session.
    application.refresh(0, &forge_used_refresh(&first)).await.is(400);
    refresh(1, &third, &key).await.is(400);
}

#[tokio::test]
async fn an_actor_token_must_be_a_valid_token_of_the_client() {
    const APIS: [&str; 2] = ["https://mail.stories.test", "https://notes.stories.test"];
    let world = World::new();
    let account = world.account().await;
    let application = Application::make(&world, &account).await;
    account.service(&world, "mail", &[]).await;
    let settings = json!({"resources": APIS, "exchange_to": [APIS[1]], "service_account": "mail"});
    let api = Application::of(&world, &account, settings).await;
    let mut browser = Browser::new(&world);
    application.sign_in(&mut browser, &account.email).await;
    let back = browser.go("GET", &application.request(&[("resource", APIS[0])]), &[]).await.unwrap_err();
    let subject = application.redeem(0, &code_in(&back)).await.is(200).text("access_token");
    let own = api.token(0, &[("grant_type", "client_credentials")]).await.is(200).text("access_token");
    for (actor, kind, is_valid) in [
        ("", "", true),
        (own.as_str(), ACCESS_TOKEN, true),
        ("nonsense", ACCESS_TOKEN, false),
        (&subject, ACCESS_TOKEN, false),
        (&own, "", false),
        ("", ACCESS_TOKEN, false),
    ] {
        let form = [
            ("grant_type", "urn:ietf:params:oauth:grant-type:token-exchange"),
            ("subject_token", &subject),
            ("subject_token_type", ACCESS_TOKEN),
            ("resource", APIS[1]),
            ("actor_token", actor),
            ("actor_token_type", kind),
        ];
        let reply = api.token(1, &form).await.is(if is_valid { 200 } else { 400 });
        assert!(is_valid || reply.json["error"] == "invalid_request", "{reply:?}");
    }
}

/// An account that allows dynamic registration, and a browser in which its root user is signed in.
async fn open_account(world: &World) -> (Application, Browser) {
    let account = world.account().await;
    let application = Application::make(world, &account).await;
    account.send(world, 0, "PATCH", "/openid", json!({"registration": "open"})).await.is(200);
    let mut browser = Browser::new(world);
    application.sign_in(&mut browser, &account.email).await;
    (application, browser)
}

async fn register(beside: &Application, metadata: &Value) -> Reply {
    beside.client.post(0, format!("{}/register", beside.issuer)).json(metadata).await
}

pub(super) async fn registered(beside: &Application, metadata: &Value) -> Application {
    let made = register(beside, metadata).await.is(201);
    let secret = made.json["client_secret"].as_str().unwrap_or_default().to_owned();
    Application {
        client: beside.client.clone(),
        issuer: beside.issuer.clone(),
        id: made.text("client_id"),
        secret,
    }
}

/// Allows the request on the consent page, and returns the redirect.
pub(super) async fn consent(
    application: &Application,
    browser: &mut Browser,
    request: &[(&str, &str)],
) -> String {
    let fields = hidden(&browser.go("GET", &application.request(request), &[]).await.unwrap());
    let form = filled(&fields, &[("answer", "allow")]);
    browser.go("POST", &format!("{}/consent", application.issuer), &form).await.unwrap_err()
}

#[tokio::test]
async fn a_registered_client_introspects_the_name_only_with_the_scope_profile() {
    let world = World::new();
    let (vetted, mut browser) = open_account(&world).await;
    let unknown = registered(&vetted, &json!({"redirect_uris": [CALLBACK]})).await;
    for (application, scope, has_name) in
        [(&unknown, "openid", false), (&unknown, "openid profile", true), (&vetted, "openid", true)]
    {
        let back = consent(application, &mut browser, &[("scope", scope), ("prompt", "consent")]).await;
        let access = application.redeem(0, &code_in(&back)).await.is(200).text("access_token");
        let told = application.introspect(1, &access).await.is(200).json;
        assert_eq!((&told["active"], told.get("username").is_some()), (&json!(true), has_name), "{told}");
    }
}

#[tokio::test]
async fn a_registered_public_client_on_the_device_asks_every_time() {
    let world = World::new();
    let (vetted, mut browser) = open_account(&world).await;
    for (uri, method, asks_again) in [
        ("http://127.0.0.1/callback", "none", true),
        ("https://localhost:8443/callback", "none", true),
        ("com.example.app:/callback", "none", true),
        (CALLBACK, "none", false),
        ("http://127.0.0.1/callback", "client_secret_post", false),
    ] {
        let metadata = json!({"redirect_uris": [uri], "token_endpoint_auth_method": method});
        let application = registered(&vetted, &metadata).await;
        let back = consent(&application, &mut browser, &[("redirect_uri", uri)]).await;
        let code = back.split("code=").nth(1).unwrap().split('&').next().unwrap();
        let form = [("grant_type", "authorization_code"), ("code", code), ("code_verifier", VERIFIER)];
        application.token(1, &form).await.is(200);
        let again = browser.go("GET", &application.request(&[("redirect_uri", uri)]), &[]).await;
        assert_eq!(again.is_ok_and(|page| page.contains("value=\"allow\"")), asks_again, "{uri} {method}");
        let silent = application.request(&[("redirect_uri", uri), ("prompt", "none")]);
        let silent = browser.send("GET", &silent, &[]).await;
        assert_eq!(silent.header("location").is_none(), asks_again, "{uri} {method}");
    }
}

#[tokio::test]
async fn only_a_client_with_redirects_must_register_redirect_uris() {
    let world = World::new();
    let (vetted, _) = open_account(&world).await;
    let device = json!({"grant_types": [DEVICE_CODE], "token_endpoint_auth_method": "none"});
    let made = register(&vetted, &device).await.is(201);
    assert_eq!(made.json["grant_types"], json!(["refresh_token", DEVICE_CODE]));
    assert_eq!(made.json["response_types"], json!([]));
    let path = format!("{}/device-authorization", vetted.issuer);
    posted(world.post(1, path), &[("client_id", &made.text("client_id"))]).await.is(200);
    for metadata in [
        json!({}),
        json!({"grant_types": [DEVICE_CODE, "authorization_code"]}),
        json!({"redirect_uris": ["https://app.stories.test/*"]}),
    ] {
        assert_eq!(register(&vetted, &metadata).await.is(400).json["error"], "invalid_redirect_uri");
    }
}

#[tokio::test]
async fn a_pattern_is_rejected_in_every_uri_of_a_client() {
    const PATTERN: &str = "https://app.stories.test/*";
    let world = World::new();
    let account = world.account().await;
    let path = format!("/clients/{}", Application::make(&world, &account).await.id);
    let lists =
        ["redirect_uris", "logout_uris", "resources", "exchange_to"].map(|field| (field, json!([PATTERN])));
    let single = ["backchannel_logout_uri", "jwks_uri", "home_page", "default_resource"];
    for (field, value) in lists.into_iter().chain(single.map(|field| (field, json!(PATTERN)))) {
        for (method, path) in [("POST", "/clients"), ("PATCH", path.as_str())] {
            let reply =
                account.send(&world, 0, method, path, json!({"name": "Wiki", field: value})).await.is(400);
            let text = reply.json.to_string();
            assert!(text.contains(field) && text.contains("list each URI"), "{text}");
        }
    }
}

#[tokio::test]
async fn a_request_without_pkce_is_told_of_the_setting_if_the_client_may_have_it() {
    let world = World::new();
    let account = world.account().await;
    let confidential = Application::make(&world, &account).await;
    let public = Application::of(&world, &account, json!({"type": "public"})).await;
    for (application, names_it) in [(confidential, true), (public, false)] {
        let request = application.request(&[("code_challenge", ""), ("code_challenge_method", "")]);
        let back = Browser::new(&world).go("GET", &request, &[]).await.unwrap_err();
        assert!(back.contains("error=invalid_request") && back.contains("S256"), "{back}");
        assert_eq!(back.contains("pkce") && back.contains("optional"), names_it, "{back}");
    }
}

#[tokio::test]
async fn the_rsa_key_that_signs_comes_first() {
    let world = World::new();
    let account = world.account().await;
    let application = Application::make(&world, &account).await;
    let code = application.sign_in(&mut Browser::new(&world), &account.email).await;
    let token = application.redeem(0, &code).await.is(200).text("id_token");
    // Key ids are random, so each announced key may sort before the one that signs.
    for _ in 0..3 {
        account.send(&world, 0, "POST", "/openid/rotate-keys", json!({})).await.is(200);
    }
    let keys = world.get(0, format!("{}/jwks.json", application.issuer)).await.is(200).json;
    assert_eq!(keys["keys"][0]["kid"], json!(jsonwebtoken::decode_header(&token).unwrap().kid), "{keys}");
}

#[tokio::test]
async fn a_client_that_is_enabled_again_gets_no_token_back() {
    let world = World::new();
    let account = world.account().await;
    let application = Application::make(&world, &account).await;
    let mut browser = Browser::new(&world);
    let code = application.sign_in(&mut browser, &account.email).await;
    let tokens = application.redeem(0, &code).await.is(200);
    for enabled in [false, true] {
        let path = format!("/clients/{}", application.id);
        account.send(&world, 0, "PATCH", &path, json!({"enabled": enabled})).await.is(200);
    }
    for node in 0..3 {
        application.userinfo(node, &tokens.text("access_token")).await.is(401);
        application.refresh(node, &tokens.text("refresh_token")).await.is(400);
    }
    let back = browser.go("GET", &application.request(&[]), &[]).await.unwrap_err();
    let access = application.redeem(1, &code_in(&back)).await.is(200).text("access_token");
    application.userinfo(2, &access).await.is(200);
}
