//! What applications read before they begin, compared with what then happens.

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use serde_json::{Value, json};
use support::browser::{Browser, posted};
use support::client::Reply;
use support::harness::{Account, OPENID_BASE, PASSWORD, World, eventually, unique};
use support::openid::{Application, CALLBACK, VERIFIER, code_in};
use support::proofs::{Key, assertion};
use support::tokens::claims;

use crate::factors::text;

/// The path of an address in the metadata.
fn path(address: &Value) -> &str {
    address.as_str().unwrap().strip_prefix(OPENID_BASE).unwrap()
}

/// Applications that try what the metadata say, and a browser whose user is signed in.
struct Provider {
    world: World,
    account: Account,
    application: Application,
    browser: Browser,
}

impl Provider {
    async fn new() -> Self {
        let world = World::new();
        let account = world.account().await;
        let ann = json!({
            "name": "ann", "email": format!("ann-{}@stories.test", unique()), "password": PASSWORD,
            "first_name": "Ann", "last_name": "Bee", "language": "en",
        });
        account.send(&world, 0, "POST", "/users", ann).await.is(201);
        let application = Application::make(&world, &account).await;
        let mut browser = Browser::new(&world);
        application.sign_in(&mut browser, "ann").await;
        Self { world, account, application, browser }
    }

    /// What an authorization request leads to at once.
    async fn ask(&mut self, more: &[(&str, &str)]) -> Reply {
        self.browser.send("GET", &self.application.request(more), &[]).await
    }

    async fn tokens(&mut self, more: &[(&str, &str)]) -> Reply {
        let answer = self.ask(more).await.is(303);
        self.application.redeem(1, &code_in(answer.header("location").unwrap())).await.is(200)
    }

    /// Fails the test unless an endpoint knows a client that proves in this way who it is.
    async fn knows_client(&self, endpoint: &str, way: &str, algorithm: &str) {
        let Application { issuer, id, secret, .. } = &self.application;
        let key = Key::of(algorithm);
        let settings = match way {
            "none" => json!({"type": "public"}),
            _ => json!({"jwks": {"keys": [key.jwk]}}),
        };
        let other = Application::of(&self.world, &self.account, settings).await;
        let assertion = assertion(&key, &other.id, &json!(format!("{OPENID_BASE}{issuer}")));
        let mut form = vec![("token", "x"), ("grant_type", "refresh_token"), ("refresh_token", "x")];
        match way {
            "client_secret_basic" => {}
            "client_secret_post" => form.extend([("client_id", id.as_str()), ("client_secret", secret)]),
            "private_key_jwt" => form.extend([
                ("client_assertion_type", "urn:ietf:params:oauth:client-assertion-type:jwt-bearer"),
                ("client_assertion", assertion.as_str()),
            ]),
            "none" => form.push(("client_id", &other.id)),
            other => panic!("{other} is not tried"),
        }
        let mut ask = posted(self.world.post(2, endpoint), &form);
        if way == "client_secret_basic" {
            let shown = STANDARD.encode(format!("{id}:{secret}"));
            ask = ask.header("authorization", &format!("Basic {shown}"));
        }
        let reply = ask.await;
        assert!([200, 400].contains(&reply.status), "{way}, {algorithm}: {reply:?}");
        assert_ne!(reply.json["error"], "invalid_client", "{way}, {algorithm}");
    }

    async fn answers_by(&mut self, mode: &str) {
        let reply = self.ask(&[("response_mode", mode)]).await;
        let (to, page) = (reply.header("location").unwrap_or_default(), text(&reply));
        let is_answer = match mode {
            "query" => to.starts_with(&format!("{CALLBACK}?code=")),
            "fragment" => to.starts_with(&format!("{CALLBACK}#code=")),
            "form_post" => page.contains(&format!("action=\"{CALLBACK}\"")) && page.contains("name=\"code\""),
            other => panic!("{other} is not tried"),
        };
        assert!(is_answer, "{mode}: {reply:?}");
    }

    async fn follows_prompt(&mut self, prompt: &str) {
        let reply = self.ask(&[("prompt", prompt)]).await.is(303);
        let page = match prompt {
            "none" => "/callback?code=",
            "login" | "select_account" => "/sign-in?r=",
            "consent" => "/consent?r=",
            "create" => "/registration?r=",
            other => panic!("{other} is not tried"),
        };
        assert!(reply.header("location").unwrap().contains(page), "{prompt}: {reply:?}");
    }

    async fn signs_with(&mut self, algorithm: &str) {
        let application = Application::of(&self.world, &self.account, json!({"algorithm": algorithm})).await;
        let answer = self.browser.go("GET", &application.request(&[]), &[]).await.unwrap_err();
        let token = application.redeem(0, &code_in(&answer)).await.is(200).text("id_token");
        let used = jsonwebtoken::decode_header(&token).unwrap().alg;
        assert_eq!(format!("{used:?}"), algorithm);
    }

    async fn takes_proofs_by(&mut self, algorithm: &str) {
        let answer = self.ask(&[]).await.is(303);
        let code = code_in(answer.header("location").unwrap());
        let Application { issuer, id, secret, .. } = &self.application;
        let form = [
            ("grant_type", "authorization_code"),
            ("code", code.as_str()),
            ("redirect_uri", CALLBACK),
            ("code_verifier", VERIFIER),
            ("client_id", id),
            ("client_secret", secret),
        ];
        let proof = Key::of(algorithm).proof("POST", &format!("{OPENID_BASE}{issuer}/token"), None);
        let ask = posted(self.world.post(0, format!("{issuer}/token")), &form).header("dpop", &proof);
        assert_eq!(ask.await.is(200).json["token_type"], "DPoP", "{algorithm}");
    }

    /// Claims stand in the ID token or in the reply of the endpoint for them.
    async fn tells(&mut self, names: &[&str]) {
        let send =
            async |method, path: &str, body| self.account.send(&self.world, 0, method, path, body).await;
        send("POST", "/organizations", json!({"slug": "acme", "name": "Acme"})).await.is(201);
        send("PUT", "/organizations/acme/members/ann", json!({})).await.is(200);
        send("PATCH", &format!("/clients/{}", self.application.id), json!({"organizations": "optional"}))
            .await
            .is(200);

        let scope = "openid profile email roles groups";
        let tokens = self.tokens(&[("scope", scope), ("nonce", "n")]).await;
        let told = self.application.userinfo(2, &tokens.text("access_token")).await.is(200).json;
        let token = claims(&tokens.text("id_token"));
        for name in names {
            assert!(token.get(name).or(told.get(name)).is_some(), "{name}: {token} {told}");
        }
    }

    /// Fails the test unless what a member says is so, or if no test knows it.
    async fn is_so(&mut self, name: &str, value: &Value) {
        let list = value.as_array().into_iter().flatten().map(|one| one.as_str().unwrap());
        let list: Vec<&str> = list.collect();
        match name {
            "issuer" => assert_eq!(*value, format!("{OPENID_BASE}{}", self.application.issuer)),
            "jwks_uri" => drop(self.world.get(1, path(value)).await.is(200)),
            // As in every request here.
            "response_types_supported" => assert_eq!(list, ["code"]),
            "code_challenge_methods_supported" => assert_eq!(list, ["S256"]),
            // `sub` is the id of the user for all applications.
            "subject_types_supported" => assert_eq!(list, ["public"]),
            "claims_parameter_supported"
            | "backchannel_logout_supported"
            | "backchannel_logout_session_supported" => {
                assert_eq!(*value, true);
            }
            "authorization_response_iss_parameter_supported" => {
                assert!(self.ask(&[]).await.header("location").unwrap().contains("&iss=https"));
            }
            "request_parameter_supported" | "request_uri_parameter_supported" => {
                let parameter = name.strip_suffix("_parameter_supported").unwrap();
                let reply = self.ask(&[(parameter, "https://orders.stories.test/request")]).await.is(303);
                let error = format!("error={parameter}_not_supported");
                assert!(reply.header("location").unwrap().contains(&error), "{reply:?}");
            }
            "scopes_supported" => {
                let scope = list.join(" ");
                assert_eq!(self.tokens(&[("scope", &scope)]).await.text("scope"), scope);
            }
            "claims_supported" => self.tells(&list).await,
            "grant_types_supported" => {
                for grant in list.into_iter().chain(["password"]) {
                    let reply = self.application.token(0, &[("grant_type", grant)]).await.is(400);
                    let is_unknown = reply.json["error"] == "unsupported_grant_type";
                    assert_eq!(is_unknown, grant == "password", "{grant}: {}", reply.json);
                }
            }
            "acr_values_supported" => {
                for acr in &list {
                    let tokens = self.tokens(&[("acr_values", acr), ("prompt", "none")]).await;
                    let told = claims(&tokens.text("id_token"));
                    assert!(list.contains(&told["acr"].as_str().unwrap()), "{acr}: {told}");
                }
            }
            "ui_locales_supported" => {
                for tag in list {
                    let path = format!("{}/sign-in?ui_locales={tag}", self.application.issuer);
                    let page = text(&self.world.get(0, path).await.is(200));
                    assert!(page.contains(&format!("<html lang=\"{tag}\"")), "{tag}: {page}");
                }
            }
            other => self.does_each(other, &list).await,
        }
    }

    async fn does_each(&mut self, name: &str, list: &[&str]) {
        for one in list {
            match name {
                "response_modes_supported" => self.answers_by(one).await,
                "prompt_values_supported" => self.follows_prompt(one).await,
                "id_token_signing_alg_values_supported" => self.signs_with(one).await,
                "dpop_signing_alg_values_supported" => self.takes_proofs_by(one).await,
                other => panic!("{other} is not tried"),
            }
        }
        assert!(!list.is_empty(), "{name} is not tried");
    }
}

#[tokio::test]
async fn what_the_metadata_say_is_so() {
    let mut provider = Provider::new().await;
    let document = format!("{}/.well-known/openid-configuration", provider.application.issuer);
    let told = provider.world.get(1, document).await.is(200).json;
    for (name, value) in told.as_object().unwrap() {
        let ways = name.strip_suffix("_auth_methods_supported");
        let algorithms = name.strip_suffix("_auth_signing_alg_values_supported");
        if let Some(endpoint) = ways.or(algorithms) {
            for one in value.as_array().unwrap() {
                let one = one.as_str().unwrap();
                let (way, algorithm) = if ways.is_some() { (one, "ES256") } else { ("private_key_jwt", one) };
                provider.knows_client(path(&told[endpoint]), way, algorithm).await;
            }
        } else if name.ends_with("_endpoint") {
            let reply = posted(provider.world.post(0, path(value)), &[]).await;
            assert!(![404, 405].contains(&reply.status) && reply.status < 500, "{name}: {reply:?}");
        } else {
            provider.is_so(name, value).await;
        }
    }
}

#[tokio::test]
async fn metadata_are_kept_until_something_is_switched_on() {
    let world = World::new();
    let account = world.account().await;
    let issuer = Application::make(&world, &account).await.issuer;
    let document = format!("{issuer}/.well-known/openid-configuration");
    let first = world.get(0, &document).await.is(200);
    assert_eq!(first.header("cache-control"), Some("public, max-age=300"));
    let ask = |node| world.get(node, &document).header("if-none-match", &first.tag());
    let known = ask(1).await.is(304);
    assert!(known.body.is_empty() && known.tag() == first.tag(), "{known:?}");
    let optional = ["registration_endpoint", "client_id_metadata_document_supported"];
    assert!(optional.iter().all(|name| first.json.get(name).is_none()), "{}", first.json);

    account.send(&world, 0, "PATCH", "/openid", json!({"mcp": "on"})).await.is(200);
    let told = eventually("other metadata", async || {
        let reply = ask(2).await;
        (reply.status == 200).then_some(reply.json)
    })
    .await;
    assert!(optional.iter().all(|name| told.get(name).is_some()), "{told}");
    let body = json!({"redirect_uris": ["http://127.0.0.1/callback"]});
    world.post(1, path(&told["registration_endpoint"])).json(&body).await.is(201);
}

/// Whoever has made an account or a client may start the application at once.
#[tokio::test]
async fn new_accounts_have_metadata_and_keys_on_all_nodes() {
    let world = World::new();
    for node in 0..3 {
        let account = world.account().await;
        let issuer = Application::make(&world, &account).await.issuer;
        let keys = world.get(node, format!("{issuer}/jwks.json")).await.is(200).json;
        assert_eq!(keys["keys"].as_array().unwrap().len(), 2, "{keys}");
        let document = format!("{issuer}/.well-known/openid-configuration");
        assert_eq!(world.get(node, document).await.is(200).json["issuer"], format!("{OPENID_BASE}{issuer}"));
    }
}
