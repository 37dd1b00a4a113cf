//! MFA by SMS, with a mock gateway. The rules are tested in `src/domain/tests/script/sms.txt`.

mod pages;

use std::sync::Arc;
use std::time::Duration;

use conclave::app::factors::Recipient;
use conclave::app::{Failure, Request};
use conclave::clock::Clock;
use conclave::domain::openid::Base;
use conclave::domain::sms::{PhoneNumber, SmsCommand};
use conclave::domain::{AccountId, Action, Actor, Command, Label, Origin};
use conclave::node::Node;
use conclave::telemetry::Metrics;
use conclave_client::Session;
use conclave_client::native::{FactorKind, SettingsChanges};
use futures_util::future::join_all;
use serde_json::{Value, json};
use support::client::{Ask, Client, Reply};
use support::clock::Forward;
use support::harness::{Account, OPENID_BASE, PASSWORD, Prepared, TEST_TIMEOUT, eventually, is_serving};
use support::nodes::start_node_by;
use support::sms_gateway::{Gateway, KEY_SECRET, KEY_SID, SECRET, SILENT, UNREACHABLE};
use support::tokens::claims;
use tempfile::TempDir;
use tokio::time::Instant;

const NUMBER: &str = "+447700900123";
const MASKED: &str = "•••• 0123";
const INTERVAL: Duration = Duration::from_secs(31);

/// A cluster with an account that allows SMS, and its user `ann`.
struct Stage {
    client: Client,
    account: Account,
    /// Ann's access token.
    token: String,
    gateway: Gateway,
    clock: Arc<Forward>,
    nodes: Vec<Node>,
    _folder: TempDir,
}

impl Stage {
    async fn new(nodes: u16, kind: &str) -> Self {
        let (folder, clock) = (tempfile::tempdir().unwrap(), Arc::new(Forward::default()));
        let settings = "outbound_allow = ['127.0.0.1']\n\
                        heartbeat = '100ms'\nelection_min = '1s'\nelection_max = '2s'\n";
        let prepared = Prepared::new(folder.path(), nodes, settings);
        let starting = (0..usize::from(nodes)).map(async |node| {
            let by = Arc::clone(&clock) as Arc<dyn Clock>;
            start_node_by(&prepared.config(node), Arc::new(Metrics::new()), by).await.unwrap()
        });
        let nodes = join_all(starting).await;
        eventually("nodes that serve", async || nodes.iter().all(is_serving).then_some(())).await;
        let request = Request::once(Instant::now() + TEST_TIMEOUT, Origin::default());
        nodes[0]
            .app()
            .set_openid_base(Some(Base::new(Label::parse(OPENID_BASE).unwrap())), &request)
            .await
            .unwrap();
        let client = Client::new(prepared.http.clone());
        let account = Account::open(&client).await;
        let token = account.user(&client, "ann", &[]).await.token;
        let stage = Self { client, account, token, gateway: Gateway::open(), clock, nodes, _folder: folder };
        stage.api("PUT", "/sms", stage.gateway.settings(kind)).await.is(200);
        stage.api("PATCH", "/settings", json!({"second_factor_kinds": ["totp", "sms"]})).await.is(200);
        stage
    }

    async fn api(&self, method: &str, path: &str, body: Value) -> Reply {
        self.account.send(&self.client, 0, method, path, body).await
    }

    async fn get(&self, path: &str) -> Value {
        self.account.ask(&self.client, 0, "GET", path).await.is(200).json
    }

    fn post(&self, node: usize, path: &str, body: &Value) -> Ask {
        self.client.post(node, self.account.at(path)).json(body)
    }

    fn add(&self, node: usize, phone: &str) -> Ask {
        self.post(node, "/users/me/factors/sms", &json!({"phone": phone})).by(&self.token)
    }

    fn confirm(&self, factor: &str, code: &str) -> Ask {
        self.post(1, &format!("/users/me/factors/{factor}/confirm"), &json!({"code": code})).by(&self.token)
    }

    async fn enrol(&self) {
        let id = self.add(0, NUMBER).await.is(201).text("id");
        self.confirm(&id, &self.gateway.code()).await.is(200);
        self.clock.pass(INTERVAL);
    }

    async fn challenge(&self) -> Reply {
        self.account.sign_in(&self.client, 0, "ann", PASSWORD).await.says(401, "second_factor_required")
    }

    fn send(&self, node: usize, flow: &str) -> Ask {
        self.post(node, "/sign-in/sms", &json!({"flow": flow}))
    }

    fn finish(&self, node: usize, flow: &str, code: &str) -> Ask {
        self.post(node, "/sign-in/factor", &json!({"flow": flow, "code": code}))
    }
}

/// Sends a request to three nodes at once, and sorts the responses by status.
async fn race(ask: impl Fn(usize) -> Ask) -> (Vec<u16>, Reply) {
    let mut replies = join_all((0..3).map(|node| ask(node).into_future())).await;
    replies.sort_by_key(|reply| reply.status);
    (replies.iter().map(|reply| reply.status).collect(), replies.remove(0))
}

#[tokio::test]
async fn racing_nodes_send_one_message_and_accept_its_code_once() {
    let stage = Stage::new(3, "http").await;
    let (statuses, added) = race(|node| stage.add(node, "0044 (0)7700 900-123").key("add")).await;
    assert_eq!((statuses, stage.gateway.count()), (vec![201; 3], 1));
    let text =
        format!("{} is your verification code for id.stories.test. Do not share it.", stage.gateway.code());
    assert_eq!(stage.gateway.last(), json!({"to": NUMBER, "text": text}));
    stage.confirm(&added.text("id"), &stage.gateway.code()).await.is(200);
    let offer = json!({"id": added.text("id"), "kind": "sms", "label": "Phone number", "phone": MASKED});
    assert_eq!(stage.challenge().await.json["factors"], json!([offer]));

    let flows = join_all((0..3).map(async |_| stage.challenge().await.text("flow"))).await;
    stage.clock.pass(INTERVAL);
    assert_eq!(race(|node| stage.send(node, &flows[node])).await.0, [202, 429, 429]);
    let early = stage.send(0, &flows[0]).key("send").await.says(429, "sms_limit_reached");
    assert!(early.header("retry-after").is_some());
    stage.clock.pass(INTERVAL);
    assert_eq!(race(|node| stage.send(node, &flows[0]).key("send")).await.0, [202; 3]);
    stage.clock.pass(INTERVAL);
    stage.send(1, &flows[0]).key("send").await.is(202);
    assert_eq!(stage.gateway.count(), 3);

    let (statuses, won) = race(|node| stage.finish(node, &flows[node], &stage.gateway.code())).await;
    assert_eq!(statuses, [200, 401, 401]);
    let token = claims(&won.text("access_token"));
    assert_eq!((&token["acr"], &token["amr"]), (&json!("aal2"), &json!(["pwd", "sms", "mfa"])));
    for (path, expected) in [
        ("/audit?limit=200", "sms-code.request"),
        ("/users/ann/factors", MASKED),
        ("/sms", "\"sent_today\":3"),
    ] {
        let text = stage.get(path).await.to_string();
        assert!(text.contains(expected) && !text.contains("7700900") && !text.contains(SECRET), "{text}");
    }
}

#[tokio::test]
async fn a_retry_succeeds_only_if_the_gateway_has_accepted_the_message() {
    let stage = Stage::new(1, "twilio").await;
    assert_eq!(race(|node| stage.add(node, UNREACHABLE).key("add")).await.0, [424; 3]);
    stage.clock.pass(INTERVAL);
    stage.enrol().await;
    let (flow, sent) = (stage.challenge().await.text("flow"), stage.gateway.count());

    // A node commits the permission for a message, and stops before it calls the gateway.
    let (app, account) = (stage.nodes[0].app(), AccountId::parse(&stage.account.id).unwrap());
    let request = Request::once(Instant::now() + TEST_TIMEOUT, Origin::default());
    let request = request.keyed(&stage.account.id, "", "send", "sms", b"");
    let permit = SmsCommand::SendTest { message: uuid::Uuid::nil(), to: PhoneNumber::parse(NUMBER).unwrap() };
    let (by, origin, action) = (Actor::System, Origin::default(), Action::Sms(permit));
    app.execute(&Command { account, by, origin, expect: Vec::new(), action }, &request).await.unwrap();
    stage.clock.pass(INTERVAL);
    let retry = app.send_sign_in_sms(account, &flow, Recipient::Factor(None), None, &request).await;
    assert!(matches!(retry, Err(Failure::SmsNotSent(reason)) if reason.contains("interrupted")));
    assert_eq!(stage.gateway.count(), sent);
}

#[tokio::test]
async fn a_twilio_api_key_is_the_username_and_has_its_own_secret() {
    let stage = Stage::new(1, "twilio").await;
    let set = async |key: Value, secret: Value| {
        let mut settings = stage.gateway.settings("twilio");
        (settings["api_key_sid"], settings["auth_token"]) = (key, secret);
        stage.api("PUT", "/sms", settings).await
    };
    assert!(set(json!(KEY_SID), Value::Null).await.is(400).text("detail").contains("entered again"));
    set(json!("SK1:other"), json!(KEY_SECRET)).await.is(400);

    set(json!(KEY_SID), json!(KEY_SECRET)).await.is(200);
    assert_eq!(set(json!(KEY_SID), Value::Null).await.is(200).text("api_key_sid"), KEY_SID);
    stage.api("POST", "/sms/test", json!({"phone": NUMBER})).await.is(202);

    set(Value::Null, Value::Null).await.is(400);
    assert_eq!(set(Value::Null, json!(SECRET)).await.is(200).json["api_key_sid"], Value::Null);
    stage.api("POST", "/sms/test", json!({"phone": NUMBER})).await.is(202);
}

#[tokio::test]
async fn twilio_gets_one_try_and_only_administrators_learn_why_it_failed() {
    let stage = Stage::new(1, "twilio").await;
    let test = async |phone: &str| stage.api("POST", "/sms/test", json!({"phone": phone})).await;
    assert_eq!(test(NUMBER).await.is(202).text("phone"), MASKED);
    assert_eq!(
        (&stage.gateway.last()["To"], &stage.gateway.last()["From"]),
        (&json!(NUMBER), &json!("+15005550006"))
    );
    for _ in 0..2 {
        assert!(
            !stage
                .add(0, UNREACHABLE)
                .key("add")
                .await
                .says(424, "sms_not_sent")
                .text("detail")
                .contains("21211")
        );
    }
    assert_eq!(
        stage.get("/sms").await["last_error"],
        "the gateway responded with status 400 (Twilio error 21211)"
    );
    let failed = stage.get("/audit?action=sms-gateway.fail&success=false").await;
    assert_eq!(
        failed["items"][0]["detail"], "the gateway responded with status 400 (Twilio error 21211)",
        "{failed}"
    );
    assert!(test(SILENT).await.says(424, "sms_not_sent").text("detail").contains("within 3 s"));
    for (phone, cause) in
        [("+1 202 555 0123", "does not allow"), ("07700 900123", "must begin with a country code")]
    {
        assert!(test(phone).await.is(400).text("detail").contains(cause), "{phone}");
    }
    assert_eq!(stage.gateway.count(), 3);

    let put = async |changes: Value| {
        let mut body = stage.gateway.settings("twilio");
        body.as_object_mut().unwrap().extend(changes.as_object().unwrap().clone());
        stage.api("PUT", "/sms", body).await
    };
    for (changes, field) in [
        (json!({"auth_token": null, "url": Gateway::open().url}), "auth_token"),
        (json!({"auth_token": "two\nlines"}), "auth_token"),
        (json!({"account_sid": "AC/1"}), "account_sid"),
        (json!({"authorization": SECRET}), "authorization"),
        (json!({"from": null}), "from"),
        (json!({"prefixes": []}), "prefixes"),
        (json!({"daily_limit": 0}), "daily_limit"),
    ] {
        assert_eq!(put(changes).await.is(400).text("field"), field);
    }
    let service = "MG00000000000000000000000000000001";
    put(json!({"auth_token": null, "from": service})).await.is(200);
    test(NUMBER).await.is(202);
    assert_eq!(stage.gateway.last()["MessagingServiceSid"], service);
    put(json!({"auth_token": "wrong", "daily_limit": 5})).await.is(200);
    assert!(test(NUMBER).await.is(424).text("detail").contains("20003"));
    assert!(test(NUMBER).await.is(429).text("detail").contains("daily_limit"));
}

#[tokio::test]
async fn errors_tell_a_user_with_only_a_phone_what_to_do() {
    let stage = Stage::new(1, "http").await;
    let set = async |field: &str, value: Value| {
        let mut settings = stage.gateway.settings("http");
        settings[field] = value;
        stage.api("PUT", "/sms", settings).await.is(200);
    };
    stage.enrol().await;
    let flow = stage.challenge().await.text("flow");
    let wrong = stage.finish(0, &flow, "1").await.says(401, "bad_credentials");
    assert!(!wrong.text("detail").contains("app"), "{wrong:?}");

    set("prefixes", json!(["+49"])).await;
    let barred = stage.send(0, &flow).await.says(409, "sms_not_configured");
    assert!(barred.json["field"].is_null() && barred.text("detail").contains("another factor"), "{barred:?}");

    set("authorization", json!("wrong")).await;
    let failed = stage.send(0, &flow).await.says(424, "sms_not_sent");
    assert!(failed.text("detail").contains("Earlier SMS codes are no longer valid"), "{failed:?}");
    stage.send(0, &flow).await.says(429, "sms_limit_reached");
}

#[tokio::test]
async fn wrong_codes_are_counted_and_nothing_lets_the_password_suffice() {
    let stage = Stage::new(1, "twilio").await;
    let id = stage.add(0, NUMBER).await.is(201).text("id");
    for code in ["1", "2", "3", "4", "5", &stage.gateway.code()] {
        stage.confirm(&id, code).key("one-for-all").await.says(400, "wrong_code");
    }
    stage.clock.pass(INTERVAL);
    stage.enrol().await;
    let flow = stage.challenge().await.text("flow");
    stage.send(0, &flow).await.is(202);
    for code in ["1", "2", "3", "4", "5"] {
        stage.finish(0, &flow, code).await.says(401, "bad_credentials");
    }
    let flow = stage.challenge().await.text("flow");
    for ask in [stage.finish(0, &flow, &stage.gateway.code()), stage.send(0, &flow)] {
        assert!(ask.await.is(401).json["locked_until"].is_string());
    }
    for path in ["/users/ann/lockout", "/sms"] {
        assert!(stage.account.ask(&stage.client, 0, "DELETE", path).await.status < 300);
    }
    stage.api("PATCH", "/settings", json!({"second_factor_kinds": []})).await.is(200);
    stage.send(0, &stage.challenge().await.text("flow")).await.says(409, "sms_not_configured");
    let body = json!({"grant_type": "password", "username": "ann", "password": PASSWORD});
    let older = stage
        .client
        .post(0, "/api/v1/auth/token")
        .header("x-account-id", &stage.account.id)
        .json(&body)
        .await;
    assert!(older.status == 401 && older.json.to_string().contains("MFA"), "{older:?}");
    let export = stage.account.ask(&stage.client, 0, "GET", "/export").await.is(200);
    let export = String::from_utf8_lossy(&export.body);
    assert!(export.contains("\"mfa\":true") && !export.contains("7700900"), "{export}");
}

#[tokio::test]
async fn the_rust_client_enrolls_and_signs_in_and_its_released_types_still_parse() {
    let stage = Stage::new(1, "http").await;
    let url = format!("http://{}", stage.nodes[0].http_address());
    let client = conclave_client::Client::builder([url]).attempt_timeout(TEST_TIMEOUT).build().unwrap();
    let sign_in = async || client.sign_in_as_root(&stage.account.email, PASSWORD).await;
    let account = Session::new(&client, sign_in().await.unwrap().value).account();
    let settings = account.set_second_factor_kinds(&["passkey", "sms"]).await.unwrap();
    assert_eq!(settings.second_factor_kinds, [FactorKind::Passkey, FactorKind::Unknown]);
    let kinds = [settings.second_factor_kinds.as_slice(), &[FactorKind::Totp]].concat();
    let changes = SettingsChanges { second_factor_kinds: Some(kinds), ..SettingsChanges::default() };
    account.change_settings(&changes).await.unwrap();
    assert_eq!(stage.get("/settings").await["second_factor_kinds"], json!(["totp", "passkey", "sms"]));
    let phone = account.factors().add_phone(NUMBER).await.unwrap().value;
    assert!(account.factors().confirm(phone.id, stage.gateway.code()).await.unwrap().is_active);
    account.factors().new_recovery_codes().await.unwrap();
    stage.clock.pass(INTERVAL);
    let error = sign_in().await.unwrap_err();
    assert_eq!(error.phones(), account.factors().phones("me").await.unwrap().items);
    let flow = error.second_factor().unwrap().flow;
    assert_eq!(account.send_sign_in_sms(flow.clone(), error.phones()[0].id).await.unwrap().phone, MASKED);
    account.sign_in_with_factor(flow, stage.gateway.code()).await.unwrap();
}
