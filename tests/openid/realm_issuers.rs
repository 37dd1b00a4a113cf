//! An account that has taken over the issuer of a Keycloak realm.

use conclave::auth::kek::Kek;
use conclave::http::query::{all_pairs, encode};
use serde_json::{Value, json};
use support::browser::{Browser, hidden, posted};
use support::client::{Ask, Reply};
use support::harness::{Account, OPENID_BASE, Own, PASSWORD, TEST_TIMEOUT};
use support::openid::{Application, CALLBACK, VERIFIER, tokens};
use support::proofs::Key;
use support::tokens::claims;
use tokio::io::{AsyncBufReadExt, AsyncReadExt, AsyncWriteExt, BufReader};
use tokio::net::TcpListener;
use tokio::time::timeout;

const HOST: &str = "https://sso.stories.test";
const ORIGIN: &str = "https://orders.stories.test";

struct Realm {
    cluster: Own,
    account: Account,
    application: Application,
    path: String,
    issuer: String,
}

impl Realm {
    async fn create(prefix: &str, settings: Value) -> Self {
        let cluster = Own::start(3, "outbound_allow = ['127.0.0.1']\n").await;
        let base = json!({"base": OPENID_BASE});
        cluster.put(0, "/v1/cluster/openid").by(&read_operator_token(&cluster)).json(&base).await.is(200);
        let account = Account::open(&cluster).await;
        let application = Application::of(&cluster, &account, settings).await;

        let path = format!("{prefix}/demo");
        let issuer = format!("{HOST}{path}");
        operate(&cluster, "PUT", &account).json(&json!({"issuer": issuer})).await.is(200);
        Self { cluster, account, application, path, issuer }
    }

    fn at(&self, endpoint: &str) -> String {
        format!("{}/protocol/openid-connect/{endpoint}", self.path)
    }

    fn post(&self, endpoint: &str, form: &[(&str, &str)]) -> Ask {
        let mut form = form.to_vec();
        form.push(("client_id", self.application.id.as_str()));
        form.push(("client_secret", self.application.secret.as_str()));
        posted(self.cluster.post(1, self.at(endpoint)), &form)
    }

    fn refresh(&self, token: &str) -> Ask {
        self.post("token", &[("grant_type", "refresh_token"), ("refresh_token", token)])
    }

    fn request(&self, prompt: &str) -> String {
        let own = self.application.request(&[("response_mode", "fragment"), ("prompt", prompt)]);
        format!("{}?{}", self.at("auth"), own.split_once('?').unwrap().1)
    }

    async fn sign_in(&self, browser: &mut Browser) -> Reply {
        let fields = hidden(&browser.go("GET", &self.request("login"), &[]).await.unwrap());
        let mut form: Vec<_> = fields.iter().map(|(name, value)| (name.as_str(), value.as_str())).collect();
        form.extend([("login", self.account.email.as_str()), ("password", PASSWORD)]);
        let back =
            browser.go("POST", &format!("{}/sign-in", self.application.issuer), &form).await.unwrap_err();
        assert_eq!(read_fragment(&back, "iss"), self.issuer);

        let code = read_fragment(&back, "code");
        let form =
            [("grant_type", "authorization_code"), ("code", code.as_str()), ("code_verifier", VERIFIER)];
        self.post("token", &form).await.is(200)
    }
}

pub(super) fn read_operator_token(cluster: &Own) -> String {
    Kek::read_file(&cluster.data(0).with_file_name("conclave.kek")).unwrap().operator_token().expose().clone()
}

fn operate(cluster: &Own, method: &str, account: &Account) -> Ask {
    cluster
        .ask(0, method, format!("/v1/cluster/openid/realms/{}", account.id))
        .by(&read_operator_token(cluster))
}

fn read_fragment(url: &str, name: &str) -> String {
    all_pairs(url.split_once('#').unwrap().1).into_iter().find(|pair| pair.0 == name).unwrap().1
}

pub(super) async fn receive_logout(listener: &TcpListener) -> Value {
    let mut stream = BufReader::new(listener.accept().await.unwrap().0);
    let mut head = String::new();
    while !head.ends_with("\r\n\r\n") {
        assert_ne!(stream.read_line(&mut head).await.unwrap(), 0);
    }
    head.make_ascii_lowercase();
    let length = head.lines().find_map(|line| line.strip_prefix("content-length: ")).unwrap();
    let mut body = vec![0; length.parse().unwrap()];
    stream.read_exact(&mut body).await.unwrap();

    stream.write_all(b"HTTP/1.1 204 No Content\r\nconnection: close\r\n\r\n").await.unwrap();
    claims(String::from_utf8(body).unwrap().strip_prefix("logout_token=").unwrap())
}

#[tokio::test]
async fn the_requests_of_keycloak_js_work() {
    let realm = Realm::create("/realms", json!({"logout_uris": [CALLBACK]})).await;
    let mut browser = Browser::new(&realm.cluster);
    let frame = realm.cluster.get(2, realm.at("3p-cookies/step1.html")).await.is(200);
    assert!(!frame.header("content-security-policy").unwrap().contains("frame-ancestors"));
    let silent = browser.go("GET", &realm.request("none"), &[]).await.unwrap_err();
    assert_eq!(read_fragment(&silent, "error"), "login_required");
    assert_eq!(read_fragment(&silent, "iss"), realm.issuer);

    let issued = realm.sign_in(&mut browser).await;
    for name in ["access_token", "id_token", "refresh_token"] {
        assert_eq!(claims(&issued.text(name))["iss"], realm.issuer);
    }
    let id = issued.text("id_token");
    assert_eq!(issued.json["session_state"], claims(&id)["sid"]);
    for path in [realm.at("userinfo"), format!("{}/account", realm.path)] {
        let user = realm.cluster.get(2, path).by(&issued.text("access_token")).await.is(200);
        assert_eq!(user.text("email"), realm.account.email);
    }

    let refresh = issued.text("refresh_token");
    for (origin, allowed) in [(ORIGIN, ORIGIN), ("https://orders.stories", "*"), ("null", "*")] {
        let response = realm.refresh(&refresh).header("origin", origin).await.is(200);
        assert_eq!(response.header("access-control-allow-origin"), Some(allowed));
        assert_eq!(response.header("access-control-allow-credentials").is_some(), origin == ORIGIN);
    }
    for (origin, allowed) in [(ORIGIN, Some(ORIGIN)), ("https://orders.stories", None)] {
        let response =
            realm.post("logout", &[("refresh_token", "unknown")]).header("origin", origin).await.is(400);
        assert_eq!(response.header("access-control-allow-origin"), allowed);
    }
    let proof = Key::new().proof("POST", &format!("{HOST}{}", realm.at("token")), None);
    assert_eq!(realm.refresh(&refresh).header("dpop", &proof).await.is(200).json["token_type"], "DPoP");

    let back = format!("{CALLBACK}#/orders");
    let query = encode(&[("id_token_hint", id.as_str()), ("post_logout_redirect_uri", back.as_str())]);
    assert_eq!(browser.go("GET", &format!("{}?{query}", realm.at("logout")), &[]).await, Err(back));
    let ended = realm.refresh(&refresh).header("origin", ORIGIN).await.is(400);
    assert_eq!(ended.header("access-control-allow-origin"), Some(ORIGIN));
}

#[tokio::test]
async fn both_issuers_work_until_the_realm_is_removed() {
    let realm = Realm::create("/auth/realms", json!({})).await;
    let Realm { cluster, account, application, path, issuer } = &realm;
    let discovery = cluster.get(2, format!("{path}/.well-known/openid-configuration")).await.is(200);
    assert_eq!(discovery.text("issuer"), *issuer);
    for url in discovery.json.as_object().unwrap().values().filter_map(Value::as_str) {
        assert_ne!(cluster.get(2, url.strip_prefix(HOST).unwrap()).await.status, 404, "{url}");
    }
    assert!(cluster.get(2, path).await.is(200).text("public_key").starts_with("MIIBIjAN"));
    cluster.get(2, path.strip_prefix("/auth").unwrap()).await.is(404);

    let own = tokens(application, &account.email, "openid").await;
    let own_access = own.text("access_token");
    assert!(own.text("refresh_token").starts_with("crt_"));
    assert_eq!(claims(&own_access)["iss"], format!("{OPENID_BASE}{}", application.issuer));
    let inspected = realm.post("token/introspect", &[("token", own_access.as_str())]).await.is(200);
    assert_eq!(inspected.text("iss"), *issuer);
    let access = realm.sign_in(&mut Browser::new(cluster)).await.text("access_token");
    application.userinfo(2, &access).await.is(200);

    let other = Account::open(cluster).await;
    let same_path = json!({"issuer": format!("https://other.stories.test{path}")});
    operate(cluster, "PUT", &other).json(&same_path).await.is(400);
    operate(cluster, "PUT", account).json(&same_path).await.is(400);

    operate(cluster, "DELETE", account).await.is(200);
    application.userinfo(2, &access).await.is(401);
    application.userinfo(2, &own_access).await.is(200);
    assert_eq!(cluster.get(0, realm.at("certs")).await.is(404).json["error"], "realm_not_found");
}

#[tokio::test]
async fn a_logout_token_names_the_issuer_of_its_sign_in() {
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let url = format!("http://{}/logout", listener.local_addr().unwrap());
    let realm = Realm::create("/realms", json!({"allow_http": true, "backchannel_logout_uri": url})).await;
    let at_realm = realm.sign_in(&mut Browser::new(&realm.cluster)).await;
    let at_own = tokens(&realm.application, &realm.account.email, "openid").await;

    for issued in [at_realm, at_own] {
        realm.post("logout", &[("refresh_token", issued.text("refresh_token").as_str())]).await.is(204);
        let logout = timeout(TEST_TIMEOUT, receive_logout(&listener)).await.unwrap();
        assert_eq!(logout["iss"], claims(&issued.text("id_token"))["iss"]);
    }
}

#[tokio::test]
async fn an_import_reports_a_new_issuer_only_for_saml() {
    let realm = Realm::create("/realms", json!({})).await;
    let Realm { cluster, account, .. } = &realm;
    let (import, _) = crate::keycloak::import(cluster, account, &crate::keycloak::realm()).await;

    let path = format!("/imports/{}/report?limit=200", import["id"].as_str().unwrap());
    let report = account.ask(cluster, 0, "GET", &path).await.is(200);
    let details: Vec<String> =
        report.items().iter().filter(|line| line["code"] == "issuer_changes").map(Value::to_string).collect();
    assert_eq!(details.len(), 1, "{details:?}");
    assert!(details[0].contains(&format!("/saml/{}/idp/", account.id)));
}
