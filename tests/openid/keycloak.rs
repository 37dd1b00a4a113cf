//! A Keycloak realm moves in, and its applications change only the issuer.

mod clients;
mod mappers;
mod saml;
mod subjects;
mod tokens;
mod users;
mod verifier;

use conclave::app::Request;
use conclave::domain::openid::Base;
use conclave::domain::{Label, Origin};
use conclave::http::query::encode;
use serde_json::{Value, json};
use support::browser::{Browser, hidden};
use support::client::{Client, Reply};
use support::harness::{Account, OPENID_BASE, Own, TEST_TIMEOUT};
use support::openid::{Application, VERIFIER};
use support::tokens::claims;
use tokio::time::Instant;

use crate::pages::filled;

const MARA: &str = "mara.lindqvist";
const MARA_ID: &str = "5d0c1f2e-6a1b-4c3d-8e4f-0123456789a1";
const MARA_PASSWORD: &str = "KettleOnShelf9";
const SHOP_SECRET: &str = "Zk3vQm8rT1xWc6yBn0LpHs5dJa9uEg2f";
const SHOP_CALLBACK: &str = "https://shop.example.com/app/login/oauth2/code/keycloak";

/// The sample realm with its three applications: `shop`, `billing` and `dashboard`.
pub(super) fn realm() -> Value {
    let parse = |text: &str| serde_json::from_str::<Value>(text).unwrap();
    let mut realm = parse(include_str!("../data/import/keycloak-realm.json"));
    merge(&mut realm, &parse(include_str!("../data/import/keycloak-applications.json")));
    realm
}

fn merge(object: &mut Value, members: &Value) {
    object.as_object_mut().unwrap().extend(members.as_object().unwrap().clone());
}

/// The counts of a finished import, and its report with one "CODE LOGIN" for each line.
pub(super) async fn import(client: &Client, account: &Account, realm: &Value) -> (Value, Vec<String>) {
    let import = account.import(client, "").file("realm.json", realm.to_string()).run().await;
    let report = account.report(client, &import).await;
    (import, report.iter().map(|line| line.split_once(' ').unwrap().1.to_owned()).collect())
}

/// An account on a node of its own, with these settings.
struct Company {
    node: Own,
    account: Account,
}

impl Company {
    async fn new(settings: &str) -> Self {
        let node = Own::start(1, settings).await;
        let request = Request::once(Instant::now() + TEST_TIMEOUT, Origin::default());
        let base = Base::new(Label::parse(OPENID_BASE).unwrap());
        node.nodes[0].app().set_openid_base(Some(base), &request).await.unwrap();
        let account = Account::open(&node).await;
        Self { node, account }
    }

    async fn import(&self, realm: &Value) -> (Value, Vec<String>) {
        import(&self.node, &self.account, realm).await
    }

    async fn get(&self, path: &str) -> Reply {
        self.account.ask(&self.node, 0, "GET", path).await
    }

    async fn send(&self, method: &str, path: &str, body: Value) -> Reply {
        self.account.send(&self.node, 0, method, path, body).await
    }

    async fn change(&self, client: &str, changes: Value) {
        self.send("PATCH", &format!("/clients/{client}"), changes).await.is(200);
    }

    fn application(&self, id: &str, secret: &str) -> Application {
        let issuer = format!("/oidc/{}", self.account.id);
        Application { client: (*self.node).clone(), issuer, id: id.to_owned(), secret: secret.to_owned() }
    }

    /// A browser in which Mara is signed in, and the tokens of the shop.
    async fn sign_in(&self) -> (Browser, Reply) {
        let (shop, mut browser) = (self.application("shop", SHOP_SECRET), Browser::new(&self.node));
        let page = browser.go("GET", &request_of_shop(&shop, SHOP_CALLBACK), &[]).await.unwrap();
        let (fields, typed) = (hidden(&page), [("login", MARA), ("password", MARA_PASSWORD)]);
        let back = browser.go("POST", &format!("{}/sign-in", shop.issuer), &filled(&fields, &typed)).await;
        let tokens = redeem(&shop, &back.unwrap_err(), &[]).await;
        (browser, tokens)
    }
}

/// As Keycloak's older adapters send it: without PKCE, and with no scope but `openid`.
fn request_of_shop(shop: &Application, callback: &str) -> String {
    let query =
        [("client_id", "shop"), ("response_type", "code"), ("scope", "openid"), ("redirect_uri", callback)];
    format!("{}/authorize?{}", shop.issuer, encode(&query))
}

/// Exchanges the code in the URL at which a browser has come back.
async fn redeem(application: &Application, back: &str, more: &[(&str, &str)]) -> Reply {
    let (callback, query) = back.split_once('?').unwrap();
    let code =
        query.split('&').find_map(|pair| pair.strip_prefix("code=")).unwrap_or_else(|| panic!("{back}"));
    let form = [("grant_type", "authorization_code"), ("code", code), ("redirect_uri", callback)];
    application.token(0, &[&form[..], more].concat()).await.is(200)
}

/// The tokens of another application, for a browser that is signed in.
async fn tokens_of(application: &Application, browser: &mut Browser, request: &[(&str, &str)]) -> Reply {
    let back = browser.go("GET", &application.request(request), &[]).await.unwrap_err();
    redeem(application, &back, &[("code_verifier", VERIFIER)]).await
}

/// Fails unless the object has these members. `null` stands for a missing one.
#[track_caller]
fn assert_has(object: &Value, members: &Value) {
    for (name, value) in members.as_object().unwrap() {
        assert_eq!(&object[name], value, "{name} in {object}");
    }
}

#[tokio::test]
async fn an_application_signs_mara_in_with_its_old_secret_and_a_wildcard_uri() {
    let company = Company::new("").await;
    let (counts, _) = company.import(&realm()).await;
    assert_has(&counts, &json!({"created": 4, "clients_created": 4}));
    let shop = company.application("shop", SHOP_SECRET);
    let (mut browser, tokens) = company.sign_in().await;
    let access = tokens.text("access_token");
    let mara = json!({
        "sub": MARA_ID, "preferred_username": MARA, "email": "mara.lindqvist@example.com", "email_verified": true,
        "name": "Mara Lindqvist", "groups": ["/staff/engineering"], "roles": null,
        "realm_access": {"roles": ["Release Manager"]}, "resource_access": {"shop": {"roles": ["orders-read"]}},
    });
    let (userinfo, introspection) =
        (shop.userinfo(0, &access).await.is(200), shop.introspect(0, &access).await);
    for told in [claims(&access), claims(&tokens.text("id_token")), userinfo.json, introspection.json] {
        assert_has(&told, &mara);
    }
    assert_has(&claims(&access), &json!({"typ": "Bearer", "azp": "shop", "aud": ["billing", "account"]}));
    assert_has(&claims(&tokens.text("id_token")), &json!({"typ": "ID", "azp": "shop", "aud": "shop"}));
    let mut scopes: Vec<String> = tokens.text("scope").split(' ').map(str::to_owned).collect();
    scopes.sort();
    assert_eq!(scopes, ["email", "openid", "orders", "profile"]);
    assert_eq!(tokens.json["expires_in"], 300);
    let refreshed = shop.refresh(0, &tokens.text("refresh_token")).await.is(200);
    assert_has(&claims(&refreshed.text("access_token")), &mara);
    assert_eq!(refreshed.text("scope"), tokens.text("scope"));

    let logout = |uri: &str| {
        let hint = tokens.text("id_token");
        format!(
            "{}/logout?{}",
            shop.issuer,
            encode(&[("id_token_hint", &hint), ("post_logout_redirect_uri", uri)])
        )
    };
    for rest in LEAVING_THE_PREFIX {
        let uri = format!("https://shop.example.com{rest}");
        let reply = browser.send("GET", &request_of_shop(&shop, &uri), &[]).await.is(400);
        assert_eq!(reply.header("location"), None, "{uri}");
    }
    for (rest, cause) in
        [("app/x?state=1", "in its query"), ("app/x;a", "semicolon"), ("x;a", "not registered")]
    {
        let request = request_of_shop(&shop, &format!("https://shop.example.com/{rest}"));
        let page = browser.send("GET", &request, &[]).await.is(400);
        assert!(String::from_utf8_lossy(&page.body).contains(cause), "{rest}");
    }
    // A code is bound to the whole URI, not to the prefix.
    let back = browser.go("GET", &request_of_shop(&shop, SHOP_CALLBACK), &[]).await.unwrap_err();
    let code = back.split(['?', '&']).find_map(|pair| pair.strip_prefix("code=")).unwrap();
    let other = [
        ("grant_type", "authorization_code"),
        ("code", code),
        ("redirect_uri", "https://shop.example.com/app/x"),
    ];
    assert_eq!(shop.token(0, &other).await.is(400).json["error"], "invalid_grant");
    // keycloak-js keeps the fragment of its page in a post-logout URI.
    for rest in LEAVING_THE_PREFIX.into_iter().filter(|rest| *rest != "/app/x#y") {
        let page = browser.go("GET", &logout(&format!("https://shop.example.com{rest}")), &[]).await.unwrap();
        assert!(page.contains("You are signed out"), "{rest}");
    }
    for uri in ["https://shop.example.com/app/bye", "https://www.example.com/bye"] {
        assert!(browser.go("GET", &logout(uri), &[]).await.unwrap_err().starts_with(uri));
    }
    shop.userinfo(0, &access).await.is(401);

    // The same file brings back neither a deleted client nor an old setting.
    company.account.ask(&company.node, 0, "DELETE", "/clients/dashboard").await.is(204);
    company.change("shop", json!({"redirect_prefixes": null})).await;
    assert_has(
        &company.import(&realm()).await.0,
        &json!({"created": 0, "unchanged": 4, "clients_created": 0}),
    );
    company.get("/clients/dashboard").await.is(404);
    browser.send("GET", &request_of_shop(&shop, SHOP_CALLBACK), &[]).await.is(400);
}

/// What may follow the host without being under `/app/`, for some browser or server.
const LEAVING_THE_PREFIX: [&str; 13] = [
    "/other",
    "/application",
    ".other.example/app/",
    "@other.example/app/",
    ":8443/app/",
    "/app/../other",
    "/app/%2e%2e/other",
    "/app/%252e%252e/other",
    "/app/..;/other",
    "/app/..\\other",
    "/app//other.example",
    "/app/x#y",
    "/app/x?code=1",
];
