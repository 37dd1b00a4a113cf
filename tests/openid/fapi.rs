//! Clients with the profile `fapi2`.

use conclave::clock::{Clock, SystemClock};
use conclave::http::query::encode;
use jsonwebtoken::Algorithm;
use serde_json::{Value, json};
use support::browser::{Browser, posted};
use support::client::{Ask, Reply};
use support::harness::{Account, OPENID_BASE, World};
use support::openid::{Application, CALLBACK, CHALLENGE, VERIFIER, account_with, code_in};
use support::proofs::{Key, assertion};
use support::tokens::claims;

/// An application that uses `private_key_jwt` and DPoP.
pub(crate) struct SigningClient {
    pub(crate) application: Application,
    key: Key,
    dpop: Key,
}

impl SigningClient {
    pub(crate) fn new(application: Application, key: Key) -> Self {
        Self { application, key, dpop: Key::new() }
    }

    pub(crate) async fn redeem(&self, node: usize, code: &str) -> Reply {
        self.token(node, &[("grant_type", "authorization_code"), ("code", code), ("code_verifier", VERIFIER)])
            .await
    }

    async fn refresh(&self, token: &str) -> Reply {
        self.token(1, &[("grant_type", "refresh_token"), ("refresh_token", token)]).await
    }

    async fn token(&self, node: usize, form: &[(&str, &str)]) -> Reply {
        let proof = self.dpop.proof("POST", &format!("{}/token", self.issuer()), None);
        self.post(node, "token", &self.sign(), form).header("dpop", &proof).await
    }

    /// Pushes a request, and returns the path for the browser.
    async fn push(&self, more: &[(&str, &str)]) -> String {
        let form = [REQUEST.as_slice(), more].concat();
        let uri = self.post(0, "par", &self.sign(), &form).await.is(201).text("request_uri");
        let query = encode(&[("client_id", self.application.id.as_str()), ("request_uri", uri.as_str())]);
        format!("{}/authorize?{query}", self.application.issuer)
    }

    fn post(&self, node: usize, endpoint: &str, signed: &str, form: &[(&str, &str)]) -> Ask {
        let mut form = form.to_vec();
        form.push(("client_assertion_type", "urn:ietf:params:oauth:client-assertion-type:jwt-bearer"));
        form.push(("client_assertion", signed));
        posted(self.application.client.post(node, format!("{}/{endpoint}", self.application.issuer)), &form)
    }

    fn sign(&self) -> String {
        assertion(&self.key, &self.application.id, &json!(self.issuer()))
    }

    fn issuer(&self) -> String {
        format!("{OPENID_BASE}{}", self.application.issuer)
    }
}

const API: &str = "https://accounts.stories.test";

const REQUEST: [(&str, &str); 5] = [
    ("redirect_uri", CALLBACK),
    ("response_type", "code"),
    ("state", "a b&c"),
    ("code_challenge", CHALLENGE),
    ("code_challenge_method", "S256"),
];

/// A client with the profile, and a browser that is signed in.
async fn prepare(world: &World, key: Key) -> (Account, SigningClient, Browser) {
    let (account, api) = account_with(world, json!({"resources": [API]})).await;
    let mut browser = Browser::new(world);
    api.sign_in(&mut browser, &account.email).await;

    let application =
        Application::of(world, &account, json!({"profile": "fapi2", "jwks": {"keys": [key.jwk]}})).await;
    (account, SigningClient::new(application, key), browser)
}

async fn follow(browser: &mut Browser, path: &str) -> String {
    browser.go("GET", path, &[]).await.unwrap_err()
}

#[tokio::test]
async fn one_setting_requires_par_and_dpop_and_signs_with_es256() {
    let world = World::new();
    let (_, client, mut browser) = prepare(&world, Key::of("Ed25519")).await;
    assert_eq!(client.application.secret, "");
    assert!(follow(&mut browser, &client.application.request(&[])).await.contains("error=invalid_request"));

    let code = code_in(&follow(&mut browser, &client.push(&[("resource", API)]).await).await);
    let form = [("grant_type", "authorization_code"), ("code", code.as_str()), ("code_verifier", VERIFIER)];
    assert_eq!(
        client.post(0, "token", &client.sign(), &form).await.is(400).json["error"],
        "invalid_dpop_proof"
    );

    let tokens = client.redeem(1, &code).await.is(200);
    for name in ["access_token", "id_token"] {
        assert_eq!(jsonwebtoken::decode_header(tokens.text(name)).unwrap().alg, Algorithm::ES256, "{name}");
    }
    let refresh = tokens.text("refresh_token");
    assert_eq!(client.refresh(&refresh).await.is(200).text("refresh_token"), refresh);

    let hint = tokens.text("id_token");
    assert_eq!(claims(&hint)["sid"], Value::Null);
    world.get(2, format!("{}/logout?id_token_hint={hint}", client.application.issuer)).await.is(200);
    client.refresh(&refresh).await.is(400);
}

#[tokio::test]
async fn a_proof_for_userinfo_works_once_in_the_cluster() {
    let world = World::new();
    let (_, client, mut browser) = prepare(&world, Key::new()).await;
    let code = code_in(&follow(&mut browser, &client.push(&[("scope", "openid")]).await).await);
    let token = client.redeem(0, &code).await.is(200).text("access_token");
    let proof = client.dpop.proof("GET", &format!("{}/userinfo", client.issuer()), Some(&token));

    for (node, status) in [(0, 200), (1, 401), (2, 401)] {
        let request = world.get(node, format!("{}/userinfo", client.application.issuer));
        request.header("authorization", &format!("DPoP {token}")).header("dpop", &proof).await.is(status);
    }
}

#[tokio::test]
async fn contradicting_settings_are_rejected_by_name() {
    let world = World::new();
    let (account, client, _) = prepare(&world, Key::new()).await;
    let path = format!("/clients/{}", client.application.id);
    let create = async |field: &str, value: &Value| {
        let mut body = json!({"name": "Bank", "profile": "fapi2", "jwks": {"keys": [client.key.jwk]}});
        body[field] = value.clone();
        account.send(&world, 0, "POST", "/clients", body).await.is(400).text("field")
    };

    for (field, value) in [
        ("pkce", json!("optional")),
        ("algorithm", json!("RS256")),
        ("require_pushed_authorization_requests", json!(false)),
        ("dpop_bound_access_tokens", json!(false)),
        ("assertion_audience", json!("token_endpoint")),
        ("assertion_reuse", json!("until_expiry")),
        ("grant_types", json!(["device_code"])),
        ("allow_http", json!(true)),
        ("redirect_uris", json!(["http://127.0.0.1/callback"])),
        ("redirect_prefixes", json!(["https://orders.stories.test/"])),
        ("proxy", json!({"origins": ["https://orders.stories.test"]})),
        ("api_access", json!({"service": true})),
        ("jwks", json!({"keys": [{"kty": "RSA", "n": "AQAB", "e": "AQAB"}]})),
    ] {
        assert_eq!(create(field, &value).await, field);
        assert_eq!(
            account.send(&world, 1, "PATCH", &path, json!({field: value})).await.is(400).text("field"),
            field
        );
    }

    let trust = json!({"label": "CI", "issuer": "https://ci.stories.test", "claims": {"sub": "deploy"}});
    for (field, value) in [
        ("type", json!("public")),
        ("jwks", Value::Null),
        ("client_secret", json!("x".repeat(40))),
        ("federated_credentials", json!([trust])),
    ] {
        assert_eq!(create(field, &value).await, field);
    }
    let secret = account.send(&world, 2, "POST", &format!("{path}/secrets"), json!({})).await;
    assert_eq!(secret.is(400).text("field"), "client_secret");
}

#[tokio::test]
async fn the_checklist_for_assertions_does_not_reveal_the_client() {
    let world = World::new();
    let (_, client, _) = prepare(&world, Key::new()).await;
    let endpoint = json!(format!("{}/par", client.issuer()));

    let mut texts = Vec::new();
    for id in [client.application.id.as_str(), "nobody"] {
        let signed = assertion(&client.key, id, &endpoint);
        texts.push(client.post(0, "par", &signed, &REQUEST).await.is(401).text("error_description"));
    }
    assert_eq!(texts[0], texts[1]);
    assert!(texts[0].contains("ES256, PS256 or EdDSA"), "{texts:?}");
}

#[tokio::test]
async fn only_the_profile_rejects_lax_assertions() {
    let world = World::new();
    let mut key = Key::of("PS256");
    key.jwk["alg"] = json!("PS256");
    let rs256 = Key {
        algorithm: Algorithm::RS256,
        name: "RS256".to_owned(),
        private: key.private.clone(),
        jwk: Value::Null,
    };
    let (account, client, _) = prepare(&world, key).await;
    let id = client.application.id.as_str();
    let issuer = json!(client.issuer());
    client.push(&[]).await;

    let now = SystemClock.now().0 / 1_000;
    let early =
        json!({"iss": id, "sub": id, "aud": issuer, "iat": now + 240, "exp": now + 300, "jti": "early"});
    let lax = [
        assertion(&rs256, id, &issuer),
        assertion(&client.key, id, &json!([issuer])),
        client.key.sign(json!({}), &early),
    ];
    for signed in &lax {
        assert_eq!(client.post(1, "par", signed, &REQUEST).await.is(401).json["error"], "invalid_client");
    }

    account.send(&world, 0, "PATCH", &format!("/clients/{id}"), json!({"profile": null})).await.is(200);
    for signed in &lax {
        client.post(2, "par", signed, &REQUEST).await.is(201);
    }
}

#[tokio::test]
async fn the_reuse_of_a_code_revokes_its_tokens_at_once() {
    let world = World::new();
    let (_, client, mut browser) = prepare(&world, Key::new()).await;
    let code = code_in(&follow(&mut browser, &client.push(&[]).await).await);
    let refresh = client.redeem(0, &code).await.is(200).text("refresh_token");

    assert_eq!(client.redeem(1, &code).await.is(400).json["error"], "invalid_grant");
    client.refresh(&refresh).await.is(400);
}

#[tokio::test]
async fn a_pushed_request_yields_tokens_once_whichever_nodes_race() {
    let world = World::new();
    let (_, client, mut browser) = prepare(&world, Key::new()).await;
    let path = client.push(&[]).await;
    let first = code_in(&follow(&mut browser, &path).await);
    let second = code_in(&follow(&mut browser, &path).await);

    let (one, other) = tokio::join!(client.redeem(0, &first), client.redeem(1, &second));
    assert!(one.status == 400 || other.status == 400, "{one:?} {other:?}");

    // The second code has ended the session.
    for _ in 0..3 {
        assert!(follow(&mut browser, &path).await.contains("error=invalid_request_uri"));
    }
}

#[tokio::test]
async fn an_essential_acr_must_be_reached() {
    let world = World::new();
    let (_, client, mut browser) = prepare(&world, Key::new()).await;

    for (acr, expected) in [("aal1", "?code="), ("phr", "error=unmet_"), ("urn:unknown", "error=unmet_")] {
        let wanted = json!({"id_token": {"acr": {"essential": true, "value": acr}}}).to_string();
        let back = follow(&mut browser, &client.push(&[("claims", &wanted)]).await).await;
        assert!(back.contains(expected), "{acr}: {back}");
    }
}

#[tokio::test]
async fn nothing_from_before_the_profile_yields_tokens() {
    let world = World::new();
    let key = Key::new();
    let (account, application) =
        account_with(&world, json!({"pkce": "optional", "jwks": {"keys": [key.jwk]}})).await;
    let client = SigningClient::new(application, key);
    let mut browser = Browser::new(&world);
    let code = client.application.sign_in(&mut browser, &account.email).await;
    let tokens = client.application.redeem(0, &code).await.is(200);
    let pushed = client.push(&[]).await;
    let unused = code_in(&follow(&mut browser, &pushed).await);

    let path = format!("/clients/{}", client.application.id);
    let changed = account.send(&world, 0, "PATCH", &path, json!({"profile": "fapi2"})).await.is(200);
    assert_eq!(changed.text("pkce"), "required");

    client.application.userinfo(1, &tokens.text("access_token")).await.is(401);
    client.application.refresh(2, &tokens.text("refresh_token")).await.is(401);
    client.refresh(&tokens.text("refresh_token")).await.is(400);
    client.redeem(0, &unused).await.is(400);
    assert!(follow(&mut browser, &pushed).await.contains("error=invalid_request_uri"));
}
