//! An application that signs users in by OpenID Connect.

use conclave::auth::kek::Kek;
use conclave::http::query::encode;
use serde_json::{Value, json};

use crate::browser::{Browser, hidden, posted};
use crate::client::{Client, Reply};
use crate::harness::{Account, OPENID_BASE, PASSWORD, World};

/// Of RFC 7636, appendix B.
pub const VERIFIER: &str = "dBjftJeZ4CVP-mB92K27uhbUJU1p1r_wW1gFWFOEjXk";

pub const CHALLENGE: &str = "E9Melhoa2OwvFrEMTJguCHaoeK1t8URWbuGJSstw-cM";

pub const CALLBACK: &str = "https://orders.stories.test/callback";

/// An application of an account.
pub struct Application {
    pub client: Client,
    pub issuer: String,
    pub id: String,
    pub secret: String,
}

impl Application {
    pub async fn make(world: &World, account: &Account) -> Self {
        let operator = Kek::read_file(World::key_file()).unwrap().operator_token().expose().clone();
        let base = json!({"base": OPENID_BASE});
        world.put(0, "/v1/cluster/openid").by(&operator).json(&base).await.is(200);
        Self::of(world, account, json!({})).await
    }

    /// One with these settings, in a cluster that has an address.
    pub async fn of(client: &Client, account: &Account, settings: Value) -> Self {
        let mut body = json!({"name": "Orders", "redirect_uris": [CALLBACK]});
        body.as_object_mut().unwrap().extend(settings.as_object().unwrap().clone());
        let made = account.send(client, 1, "POST", "/clients", body).await.is(201);
        let issuer = made.text("issuer").strip_prefix(OPENID_BASE).unwrap().to_owned();
        let secret = made.json["client_secret"].as_str().unwrap_or_default().to_owned();
        Self { client: client.clone(), issuer, id: made.text("id"), secret }
    }

    /// The path of an authorization request; what is given replaces what is usual.
    pub fn request(&self, more: &[(&str, &str)]) -> String {
        let mut query = vec![
            ("client_id", self.id.as_str()),
            ("redirect_uri", CALLBACK),
            ("response_type", "code"),
            ("scope", "openid email"),
            ("state", "a b&c"),
            ("code_challenge", CHALLENGE),
            ("code_challenge_method", "S256"),
        ];
        for (name, value) in more {
            match query.iter_mut().find(|pair| pair.0 == *name) {
                Some(pair) => pair.1 = value,
                None => query.push((name, value)),
            }
        }
        format!("{}/authorize?{}", self.issuer, encode(&query))
    }

    /// Signs somebody in, and gives the code.
    pub async fn sign_in(&self, browser: &mut Browser, login: &str) -> String {
        let page = browser.go("GET", &self.request(&[]), &[]).await.unwrap();
        let fields = hidden(&page);
        let mut form: Vec<(&str, &str)> =
            fields.iter().map(|(name, value)| (name.as_str(), value.as_str())).collect();
        form.extend([("login", login), ("password", PASSWORD)]);
        let path = format!("{}/sign-in", self.issuer);
        code_in(&browser.go("POST", &path, &form).await.unwrap_err())
    }

    pub async fn token(&self, node: usize, form: &[(&str, &str)]) -> Reply {
        let mut form = form.to_vec();
        form.extend([("client_id", self.id.as_str()), ("client_secret", self.secret.as_str())]);
        posted(self.client.post(node, format!("{}/token", self.issuer)), &form).await
    }

    pub async fn redeem(&self, node: usize, code: &str) -> Reply {
        let form = [
            ("grant_type", "authorization_code"),
            ("code", code),
            ("redirect_uri", CALLBACK),
            ("code_verifier", VERIFIER),
        ];
        self.token(node, &form).await
    }

    pub async fn refresh(&self, node: usize, token: &str) -> Reply {
        self.token(node, &[("grant_type", "refresh_token"), ("refresh_token", token)]).await
    }

    pub async fn introspect(&self, node: usize, token: &str) -> Reply {
        let form = [("client_id", self.id.as_str()), ("client_secret", &self.secret), ("token", token)];
        posted(self.client.post(node, format!("{}/introspect", self.issuer)), &form).await
    }

    pub async fn userinfo(&self, node: usize, token: &str) -> Reply {
        self.client.get(node, format!("{}/userinfo", self.issuer)).by(token).await
    }
}

pub fn code_in(location: &str) -> String {
    let query = location.strip_prefix(CALLBACK).and_then(|rest| rest.strip_prefix('?')).unwrap();
    assert!(query.contains("state=a+b%26c") || query.contains("state=a%20b%26c"), "{location}");
    let code = query.split('&').find_map(|pair| pair.strip_prefix("code="));
    code.unwrap_or_else(|| panic!("no code in {location}")).to_owned()
}

/// Gives the shared cluster an address: without one browsers have no passkeys. Waits until all nodes know it.
pub async fn set_address(client: &Client, account: &Account) {
    let operator = Kek::read_file(World::key_file()).unwrap().operator_token().expose().clone();
    client.put(0, "/v1/cluster/openid").by(&operator).json(&json!({"base": OPENID_BASE})).await.is(200);
    for node in 0..3 {
        account.ask(client, node, "GET", "").await.is(200);
    }
}

pub async fn account_with(world: &World, settings: Value) -> (Account, Application) {
    let account = world.account().await;
    set_address(world, &account).await;
    let application = Application::of(world, &account, settings).await;
    (account, application)
}

/// The tokens of a user who signs in with these scopes.
pub async fn tokens(application: &Application, login: &str, scope: &str) -> Reply {
    let mut browser = Browser::new(&application.client);
    application.sign_in(&mut browser, login).await;
    let back = browser.go("GET", &application.request(&[("scope", scope)]), &[]).await.unwrap_err();
    application.redeem(1, &code_in(&back)).await.is(200)
}

pub async fn access(application: &Application, login: &str) -> String {
    tokens(application, login, "openid conclave").await.text("access_token")
}

pub async fn revoke(application: &Application, token: &str) {
    let form = [("client_id", &*application.id), ("client_secret", &application.secret), ("token", token)];
    posted(application.client.post(0, format!("{}/revoke", application.issuer)), &form).await.is(200);
}
