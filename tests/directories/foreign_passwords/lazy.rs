//! Lazy migration.

use std::sync::Arc;
use std::time::{Duration, SystemTime};

use conclave::auth::kek::Kek;
use conclave::clock::{Clock, SystemClock};
use conclave_ldap::ResultCode;
use futures_util::future::{join, join_all};
use serde_json::{Value, json};
use support::browser::{Browser, hidden};
use support::client::Reply;
use support::clock::Forward;
use support::harness::{Account, NEW_PASSWORD, OPENID_BASE, Own, PASSWORD, eventually};
use support::ldap::{Connection, LISTEN};
use support::phone::Phone;

use super::source::{OLD_PASSWORD, SECRET, Source};
use super::{SETTINGS, stored_hash, text};

const SOURCE: &str = "/password-source";

struct Migration {
    cluster: Own,
    account: Account,
    source: Arc<Source>,
    operator: String,
}

impl Migration {
    async fn start(nodes: u16, settings: &str) -> Self {
        let cluster = Own::start(nodes, settings).await;
        let key = Kek::read_file(&cluster.data(0).with_file_name("conclave.kek")).unwrap();
        let operator = key.operator_token().expose().clone();
        cluster.put(0, "/v1/cluster/openid").by(&operator).json(&json!({"base": OPENID_BASE})).await.is(200);
        Self { account: Account::open(&cluster).await, cluster, source: Source::open().await, operator }
    }

    /// Imports users with these names, and sets the source.
    async fn prepare(&self, kind: &str, names: &[&str]) {
        let rows: Vec<_> = names.iter().map(|name| format!("id-{name},{name},{name}@stories.test")).collect();
        self.import("lazy=true", &format!("id,username,email\n{}\n", rows.join("\n"))).await;
        self.send("PUT", SOURCE, self.source.settings(kind)).await.is(200);
    }

    async fn import(&self, query: &str, file: &str) {
        self.account
            .import(&self.cluster, query)
            .file("users.csv", file)
            .field("columns", "id=id")
            .run()
            .await;
    }

    async fn send(&self, method: &str, path: &str, body: Value) -> Reply {
        self.account.send(&self.cluster, 0, method, path, body).await
    }

    async fn call(&self, method: &str, path: &str) -> Reply {
        self.account.ask(&self.cluster, 0, method, path).await
    }

    async fn get(&self, path: &str) -> Value {
        self.call("GET", path).await.is(200).json
    }

    async fn sign_in(&self, login: &str, password: &str) -> Reply {
        self.account.sign_in(&self.cluster, 0, login, password).await
    }

    async fn failures(&self, name: &str) -> Value {
        self.get(&format!("/users/{name}/lockout")).await["strangers"]["failures"].clone()
    }

    /// Signs in with the right password, and runs `meanwhile` between the request to the source and its response.
    async fn sign_in_during(&self, login: &str, meanwhile: impl Future<Output = Reply>) -> Reply {
        let (pause, before) = (self.source.pause().await, self.source.logins().len());
        let interfering = async {
            eventually("a request", async || (self.source.logins().len() > before).then_some(())).await;
            let reply = meanwhile.await;
            assert!(reply.status < 300, "{reply:?}");
            drop(pause);
        };
        join(self.sign_in(login, OLD_PASSWORD), interfering).await.0
    }
}

#[tokio::test]
async fn a_copy_of_the_account_asks_for_the_same_users_by_the_same_logins() {
    let mut it = Migration::start(1, SETTINGS).await;
    it.prepare("okta", &["ann"]).await;
    it.import("lazy=true", "id,username,email\nanother-id,reused,reused@stories.test\n").await;
    it.import("", "id,username,email\nid-eager,eager,eager@stories.test\n").await;
    it.send("PATCH", "/users/ann", json!({"name": "anna"})).await.is(200);
    let file = it.call("GET", "/export").await.is(200).body;

    it.account = Account::open(&it.cluster).await;
    it.account.import(&it.cluster, "").file("export.jsonl", file).run().await;
    it.send("PUT", SOURCE, it.source.settings("okta")).await.is(200);

    it.sign_in("anna", OLD_PASSWORD).await.is(200);
    it.sign_in("reused", OLD_PASSWORD).await.is(401);
    it.sign_in("eager", OLD_PASSWORD).await.is(401);
    assert_eq!(it.source.logins(), ["ann", "reused"]);
}

#[tokio::test]
async fn each_kind_of_source_verifies_a_password_once() {
    let mut it = Migration::start(1, SETTINGS).await;
    for kind in ["cognito", "okta", "oauth", "http"] {
        (it.account, it.source) = (Account::open(&it.cluster).await, Source::open().await);
        it.prepare(kind, &["ann", "mfa"]).await;
        it.import("lazy=true", "id,username,email\nanother-id,reused,reused@stories.test\n").await;
        it.import("", "id,username,email\nid-eager,eager,eager@stories.test\n").await;
        assert_eq!(it.get(SOURCE).await["waiting"], 3);

        it.sign_in("ann", "wrong").await.is(401);
        assert_eq!(it.failures("ann").await, 1, "{kind}");
        it.sign_in("ann@stories.test", OLD_PASSWORD).await.is(200);
        assert!(stored_hash(&it.cluster, &it.account, "ann").starts_with("$argon2id$"));
        it.sign_in("ann", OLD_PASSWORD).await.is(200);
        for login in ["ann", "nobody", "eager", it.account.email.as_str()] {
            it.sign_in(login, "wrong").await.is(401);
        }
        assert_eq!(it.source.logins(), ["ann", "ann"], "{kind}");
        assert_eq!(
            it.get("/audit?action=password-source.migrate").await["items"].as_array().unwrap().len(),
            1
        );

        // This kind has neither challenges nor IDs.
        if kind != "http" {
            for _ in 0..2 {
                it.sign_in("mfa", OLD_PASSWORD).await.says(401, "second_factor_missing");
            }
            it.sign_in("reused", OLD_PASSWORD).await.is(401);
            let shown = it.get(SOURCE).await;
            assert!(
                shown["waiting"] == 1 && shown["last_error"].as_str().unwrap().contains("another ID"),
                "{shown}"
            );
        }
    }
    for (kind, file, login) in [
        ("cognito", "cognito-users.json", "mara.lindqvist"),
        ("okta", "okta.csv", "mara.lindqvist@example.com"),
    ] {
        (it.account, it.source) = (Account::open(&it.cluster).await, Source::open().await);
        it.account.import(&it.cluster, "lazy=true").sample(file).run().await;
        it.send("PUT", SOURCE, it.source.settings(kind)).await.is(200);
        it.sign_in("mara.lindqvist@example.com", OLD_PASSWORD).await.is(200);
        assert_eq!(it.source.logins(), [login]);
    }
}

#[tokio::test]
async fn every_way_in_migrates_the_password() {
    let it = Migration::start(1, SETTINGS).await;
    let names = ["keystone", "iam", "change", "page", "changepage", "mfa"];
    it.prepare("oauth", &names).await;
    let (cluster, id) = (&it.cluster, it.account.id.as_str());

    let body = json!({"grant_type": "password", "username": "keystone", "password": OLD_PASSWORD});
    cluster.post(0, "/api/v1/auth/token").header("x-account-id", id).json(&body).await.is(200);
    let body = json!({"accountId": id, "email": "iam@stories.test", "password": OLD_PASSWORD});
    cluster.post(0, "/iam/v1/SignInAsIAMUser").json(&body).await.is(200);
    let body = json!({"login": "change", "current_password": OLD_PASSWORD, "new_password": NEW_PASSWORD});
    cluster.post(0, it.account.at("/password")).json(&body).await.is(204);

    let page = |name: &str| format!("/oidc/{id}/{name}");
    let mut browser = Browser::new(cluster);
    browser.send("POST", &page("sign-in"), &[("login", "page"), ("password", OLD_PASSWORD)]).await.is(303);
    assert!(browser.go("GET", &page("factors"), &[]).await.unwrap().contains("<bdi>page</bdi>"));
    let form = [("login", "changepage"), ("current", OLD_PASSWORD), ("new", NEW_PASSWORD)];
    Browser::new(cluster).send("POST", &page("password"), &form).await;
    for login in ["change", "changepage"] {
        it.sign_in(login, NEW_PASSWORD).await.is(200);
        it.sign_in(login, OLD_PASSWORD).await.is(401);
    }

    // After a challenge at the source, the password alone opens no session anywhere.
    let mut browser = Browser::new(cluster);
    let form = [("login", "mfa"), ("password", OLD_PASSWORD)];
    let enrollment = text(&browser.send("POST", &page("sign-in"), &form).await.is(200));
    let body = json!({"grant_type": "password", "username": "mfa", "password": OLD_PASSWORD});
    cluster.post(0, "/api/v1/auth/token").header("x-account-id", id).json(&body).await.is(401);
    let body = json!({"accountId": id, "email": "mfa@stories.test", "password": OLD_PASSWORD});
    cluster.post(0, "/iam/v1/SignInAsIAMUser").json(&body).await.is(401);
    let key = enrollment.split("<code class=\"key\" dir=\"ltr\">").nth(1).unwrap().split('<').next().unwrap();
    let (code, fields) = (Phone::shown(&json!({"id": "", "secret": key})).code(0), hidden(&enrollment));
    let fields = fields.iter().map(|(name, value)| (name.as_str(), value.as_str()));
    let form: Vec<_> = fields.chain([("code", code.as_str())]).collect();
    assert!(text(&browser.send("POST", &page("factor"), &form).await).contains("Recovery codes"));
    it.sign_in("mfa", OLD_PASSWORD).await.says(401, "second_factor_required");
    it.call("POST", "/users/mfa/factors/reset").await.is(204);
    it.sign_in("mfa", OLD_PASSWORD).await.says(401, "second_factor_missing");

    assert_eq!(it.source.logins(), names);
    assert_eq!(it.get(SOURCE).await["waiting"], 0);
}

#[tokio::test]
async fn a_failing_source_counts_against_nobody_and_is_reported() {
    let it = Migration::start(1, SETTINGS).await;
    it.prepare("oauth", &["ann"]).await;
    let fails_with = async |reason: &str| {
        it.sign_in("ann", OLD_PASSWORD).await.says(503, "password_source_unavailable");
        let shown = it.get(SOURCE).await;
        assert!(shown["last_error"].as_str().unwrap().contains(reason), "{shown}");
        assert!(!shown.to_string().contains(SECRET) && !shown.to_string().contains("Köln"), "{shown}");
    };
    let pause = it.source.pause().await;
    let others = async { it.sign_in(&it.account.email, PASSWORD).await.is(200) };
    join(fails_with("no response within 3 s"), others).await;
    drop(pause);
    for (kind, field, value, reason) in [
        ("oauth", "client_secret", json!("old"), "status 401 invalid_client"),
        ("cognito", "client_secret", json!(""), "status 400 NotAuthorizedException"),
        ("http", "client_secret", json!("old"), "status 403"),
        ("missing", "kind", json!("http"), "status 500"),
    ] {
        let mut settings = it.source.settings(kind);
        settings[field] = value;
        assert!(it.send("PUT", SOURCE, settings).await.is(200).json["last_error"].is_null());
        fails_with(reason).await;
    }
    let (path, form) =
        (format!("/oidc/{}/sign-in", it.account.id), [("login", "ann"), ("password", OLD_PASSWORD)]);
    assert!(text(&Browser::new(&it.cluster).send("POST", &path, &form).await.is(503)).contains("Try again"));
    assert_eq!(it.failures("ann").await, 0);

    let closed = Migration::start(1, "").await;
    closed.prepare("http", &["ann"]).await;
    closed.sign_in("ann", OLD_PASSWORD).await.is(503);
    assert!(closed.get(SOURCE).await["last_error"].as_str().unwrap().contains("outbound_allow"));
    assert!(closed.source.logins().is_empty());
}

#[tokio::test]
async fn the_source_is_not_asked_about_everybody() {
    let mut it = Migration::start(1, SETTINGS).await;
    it.prepare("http", &["locked", "disabled", "reset", "deleted", "federated", "renamed", "late"]).await;
    for _ in 0..5 {
        it.sign_in("locked", "wrong").await.is(401);
    }
    it.call("POST", "/users/disabled/disable").await.is(200);
    it.send("PUT", "/users/reset/password", json!({"new_password": NEW_PASSWORD})).await.is(204);
    it.call("DELETE", "/users/deleted").await.is(204);
    let issuer = it.source.settings("oidc")["url"].clone();
    let provider = json!({
        "id": "sso", "name": "SSO", "kind": "oidc", "issuer": issuer, "client_id": "a", "client_secret": "b", "exclusive": true,
    });
    it.send("POST", "/identity-providers", provider).await.is(201);
    it.send("POST", "/users/federated/identities", json!({"provider": "sso", "subject": "1"})).await.is(201);
    for login in ["locked", "disabled", "reset", "deleted", "federated"] {
        it.sign_in(login, OLD_PASSWORD).await.is(401);
    }
    assert_eq!(it.source.logins(), ["locked"; 5]);
    it.call("DELETE", "/users/locked/lockout").await.is(204);
    it.sign_in("locked", OLD_PASSWORD).await.is(200);
    it.send("PATCH", "/users/renamed", json!({"name": "boss"})).await.is(200);
    it.sign_in("boss", OLD_PASSWORD).await.is(200);
    assert_eq!(it.source.logins()[5..], ["locked", "renamed"]);

    let mut settings = it.source.settings("http");
    settings["until"] = in_future(Duration::from_secs(1));
    it.send("PUT", SOURCE, settings).await.is(200);
    eventually("the end", async || (it.get(SOURCE).await["state"] == "expired").then_some(())).await;
    it.sign_in("late", OLD_PASSWORD).await.is(401);
    it.call("DELETE", SOURCE).await.is(204);
    assert_eq!(it.get(SOURCE).await, json!({"state": "none", "waiting": 3}));

    let admin = json!({"username": "boss", "password": PASSWORD});
    it.cluster.post(0, "/v1/cluster/admins").by(&it.operator).json(&admin).await.is(201);
    "000000000001".clone_into(&mut it.account.id);
    it.account.token = it.sign_in("boss", PASSWORD).await.is(200).text("access_token");
    it.prepare("http", &["ops"]).await;
    it.cluster
        .put(0, "/v1/cluster/operators/ops")
        .by(&it.operator)
        .json(&json!({"rights": "read"}))
        .await
        .is(204);
    it.sign_in("ops", OLD_PASSWORD).await.is(401);
    assert_eq!(it.source.logins().len(), 7);
}

#[tokio::test]
async fn a_change_here_wins_over_a_response_that_is_on_its_way() {
    let it = Migration::start(3, SETTINGS).await;
    it.prepare("okta", &["ann", "reset", "disabled", "guessed", "late"]).await;
    let all = join_all((0..3).map(|node| it.account.sign_in(&it.cluster, node, "ann", OLD_PASSWORD))).await;
    assert!(all.iter().all(|reply| reply.status == 200), "{all:?}");

    let reset = it.send("PUT", "/users/reset/password", json!({"new_password": NEW_PASSWORD}));
    it.sign_in_during("reset", reset).await.is(401);
    it.sign_in("reset", NEW_PASSWORD).await.is(200);
    it.sign_in_during("disabled", it.call("POST", "/users/disabled/disable")).await.is(401);
    let guessing = async {
        join_all((0..5).map(|node| it.account.sign_in(&it.cluster, node, "guessed", "wrong"))).await;
        it.call("GET", SOURCE).await
    };
    it.sign_in_during("guessed", guessing).await.is(401);
    it.sign_in_during("late", it.call("DELETE", SOURCE)).await.is(401);
    assert_eq!(it.get(SOURCE).await["waiting"], 3);
    assert_eq!(it.get("/audit?action=password-source.migrate").await["items"].as_array().unwrap().len(), 1);
}

#[tokio::test]
async fn only_a_full_administrator_sets_a_source_and_nobody_reads_its_secret() {
    let it = Migration::start(1, SETTINGS).await;
    it.prepare("oauth", &["ann"]).await;
    it.account.role(&it.cluster, "almost", &["iam:*"]).await;
    let almost = it.account.user(&it.cluster, "almost", &["almost"]).await;
    let with = |field: &str, value: Value| {
        let mut settings = it.source.settings("oauth");
        settings[field] = value;
        settings
    };
    it.cluster
        .put(0, it.account.at(SOURCE))
        .by(&almost.token)
        .json(&it.source.settings("http"))
        .await
        .is(403);
    for (field, value) in [
        ("kind", json!("ldap")),
        ("url", json!("http://login.stories.test/token")),
        ("client_id", Value::Null),
        ("client_secret", json!("two\nlines")),
        ("until", json!("2020-01-01T00:00:00Z")),
        ("until", in_future(Duration::from_hours(24 * 367))),
        ("until", json!("tomorrow")),
    ] {
        assert_eq!(it.send("PUT", SOURCE, with(field, value)).await.is(400).json["field"], field);
    }
    let kept = it.send("PUT", SOURCE, with("client_secret", Value::Null)).await.is(200);
    assert!(kept.json["has_client_secret"] == true && !text(&kept).contains(SECRET));
    it.sign_in("ann", OLD_PASSWORD).await.is(200);
    let mut elsewhere = it.source.settings("http");
    elsewhere["client_secret"] = Value::Null;
    assert_eq!(it.send("PUT", SOURCE, elsewhere).await.is(200).json["has_client_secret"], false);
}

#[tokio::test]
async fn a_change_of_the_source_requires_a_step_up() {
    let clock = Arc::new(Forward::default());
    let cluster = Own::start_by(1, &clock).await;
    let (account, source) = (Account::open(&cluster).await, Source::open().await);
    Phone::enrol(&cluster, &account, &account.token).await;
    clock.pass(Duration::from_mins(11));
    for method in ["PUT", "DELETE"] {
        let denied = account.send(&cluster, 0, method, SOURCE, source.settings("http")).await;
        denied.says(401, "insufficient_user_authentication");
    }
}

fn in_future(ahead: Duration) -> Value {
    let now = SystemTime::UNIX_EPOCH + Duration::from_millis(SystemClock.now().0);
    humantime::format_rfc3339_millis(now + ahead).to_string().into()
}

#[tokio::test]
async fn an_ldap_bind_asks_the_source_and_respects_its_mfa() {
    let it = Migration::start(1, &format!("{SETTINGS}{LISTEN}")).await;
    it.prepare("okta", &["ann", "mfa"]).await;
    let mail = json!({"id": "mail", "name": "Mail", "ldap": {}, "access": {"everyone": true}});
    it.send("POST", "/clients", mail).await.is(201);
    let mut connection = Connection::to(&it.cluster.nodes[0]).await;
    for (name, password, code) in [
        ("ann", "wrong", ResultCode::INVALID_CREDENTIALS),
        ("ann", OLD_PASSWORD, ResultCode::SUCCESS),
        ("mfa", OLD_PASSWORD, ResultCode::INVALID_CREDENTIALS),
    ] {
        let dn = format!("uid={name},ou=people,dc=mail,dc={}", it.account.id);
        assert_eq!(connection.bind(&dn, password).await, code, "{name}");
    }
    assert!(stored_hash(&it.cluster, &it.account, "ann").starts_with("$argon2id$"));
}
