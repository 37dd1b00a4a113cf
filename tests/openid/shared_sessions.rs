//! Many tokens for client credentials from one session.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

use conclave::app::Request;
use conclave::domain::openid::Base;
use conclave::domain::{Label, Origin};
use serde_json::{Value, json};
use support::browser::posted;
use support::client::{Ask, Client, Reply};
use support::clock::Forward;
use support::harness::{Account, OPENID_BASE, Own, TEST_TIMEOUT, World};
use support::openid::{Application, revoke, set_address};
use support::proofs::{Key, assertion};
use support::status_lists::{self, Bit};
use support::tokens::claims;
use tokio::time::Instant;

const API: &str = "https://api.stories.test";
const GRANT: (&str, &str) = ("grant_type", "client_credentials");

struct Machine {
    account: Account,
    job: Application,
}

impl Machine {
    async fn in_world() -> Self {
        let world = World::new();
        let account = world.account().await;
        set_address(&world, &account).await;
        Self::create(&world, account).await
    }

    /// On one node, for which the test is the clock and the trusted proxy.
    async fn on_own_node(clock: &Arc<Forward>) -> (Own, Self) {
        let own = Own::start_by_with(1, clock, "trusted_proxies = ['127.0.0.1']\n").await;
        let request = Request::once(Instant::now() + TEST_TIMEOUT, Origin::default());
        let base = Base::new(Label::parse(OPENID_BASE).unwrap());
        own.nodes[0].app().set_openid_base(Some(base), &request).await.unwrap();

        let machine = Self::create(&own, Account::open(&own).await).await;
        (own, machine)
    }

    async fn create(client: &Client, account: Account) -> Self {
        account.role(client, "clerk", &["notes:read"]).await;
        account.role(client, "editor", &["notes:write"]).await;
        account.service(client, "robot", &["clerk", "editor"]).await;
        Application::of(client, &account, json!({"id": "api", "resources": [API]})).await;

        let settings = json!({
            "id": "job", "service_account": "robot", "algorithm": "ES256", "access_token_seconds": 120, "shared_sessions": true,
        });
        Self { job: Application::of(client, &account, settings).await, account }
    }

    async fn change(&self, method: &str, path: &str, body: Value) -> Reply {
        let ask = self.account.ask(&self.job.client, 0, method, path);
        let reply = if body.is_null() { ask.await } else { ask.json(&body).await };
        assert!(reply.status < 300, "{method} {path}: {reply:?}");
        reply
    }

    fn ask(&self, more: &[(&str, &str)]) -> Ask {
        let mut form = vec![GRANT, ("client_id", "job"), ("client_secret", &self.job.secret)];
        form.extend(more);
        posted(self.job.client.post(1, format!("{}/token", self.job.issuer)), &form)
    }

    async fn token(&self) -> String {
        self.ask(&[]).await.is(200).text("access_token")
    }

    async fn is_active(&self, node: usize, token: &str) -> bool {
        self.job.introspect(node, token).await.is(200).json["active"] == true
    }
}

fn session_of(token: &str) -> String {
    claims(token)["sid"].as_str().unwrap().to_owned()
}

async fn send_for_session(ask: Ask) -> String {
    session_of(&ask.await.is(200).text("access_token"))
}

#[tokio::test]
async fn further_tokens_write_nothing_and_have_a_whole_lifetime() {
    let clock = Arc::new(Forward::default());
    let (own, machine) = Machine::on_own_node(&clock).await;
    let first = machine.token().await;

    clock.pass(Duration::from_secs(70));
    let second = machine.token().await;
    assert_eq!(session_of(&first), session_of(&second));
    assert_ne!(claims(&first)["jti"], claims(&second)["jti"]);
    assert_eq!(machine.ask(&[]).await.is(200).json["expires_in"], 120);

    clock.pass(Duration::from_secs(70));
    assert!(!machine.is_active(0, &first).await && machine.is_active(0, &second).await);
    let next = machine.ask(&[]).await.is(200);
    assert_ne!(session_of(&next.text("access_token")), session_of(&first));
    assert_eq!(next.json["expires_in"], 120);

    let records = machine.change("GET", "/audit?action=client.open-session", Value::Null).await;
    let details: Vec<_> = records.items().iter().map(|record| record["detail"].clone()).collect();
    assert_eq!(details, ["shared session"; 2]);
    let metrics = own.get(0, "/metrics").await.is(200);
    assert!(String::from_utf8_lossy(&metrics.body).contains("conclave_shared_session_reuses_total 2\n"));
}

#[tokio::test]
async fn each_secret_scope_audience_key_and_address_has_its_own_session() {
    let (_own, mut machine) = Machine::on_own_node(&Arc::default()).await;
    let url = format!("{OPENID_BASE}{}/token", machine.job.issuer);
    let keys = [Key::new(), Key::new()];
    let list_sessions = async |machine: &Machine| {
        let mut sessions = Vec::new();
        for ask in [
            machine.ask(&[]),
            machine.ask(&[("scope", "notes:read")]),
            machine.ask(&[("resource", API)]),
            machine.ask(&[]).header("dpop", &keys[0].proof("POST", &url, None)),
            machine.ask(&[]).header("dpop", &keys[1].proof("POST", &url, None)),
            machine.ask(&[]).header("x-forwarded-for", "198.51.100.7"),
        ] {
            sessions.push(send_for_session(ask).await);
        }
        sessions
    };

    let mut sessions = list_sessions(&machine).await;
    assert_eq!(list_sessions(&machine).await, sessions);
    machine.job.secret =
        machine.change("POST", "/clients/job/secrets", json!({})).await.text("client_secret");
    sessions.extend(list_sessions(&machine).await);
    assert_eq!(BTreeSet::from_iter(sessions).len(), 12);

    let proof = keys[0].proof("POST", &url, None);
    machine.ask(&[]).header("dpop", &proof).await.is(200);
    machine.ask(&[]).header("dpop", &proof).await.is(400);
}

#[tokio::test]
async fn whatever_ends_the_session_ends_all_its_tokens_on_every_node_and_in_status_lists() {
    let machine = Machine::in_world().await;
    let client = &machine.job.client;
    let unlisted = machine.token().await;
    status_lists::enable(client, &machine.account).await;
    assert_ne!(session_of(&machine.token().await), session_of(&unlisted));

    for way in ["token", "session", "service account", "client"] {
        let tokens = [machine.token().await, machine.token().await];
        let session = session_of(&tokens[0]);
        assert_eq!(session, session_of(&tokens[1]));
        assert!(!Bit::of(&tokens[1]).is_set(client, 2).await);

        match way {
            "token" => revoke(&machine.job, &tokens[0]).await,
            "session" => drop(machine.change("DELETE", &format!("/sessions/{session}"), Value::Null).await),
            "service account" => {
                machine.change("POST", "/service-accounts/robot/disable", Value::Null).await;
                for more in [[].as_slice(), &[("scope", "notes:read")], &[("resource", API)]] {
                    assert_eq!(machine.ask(more).await.is(401).json["error"], "invalid_client");
                }
                machine.change("POST", "/service-accounts/robot/enable", Value::Null).await;
            }
            _ => {
                machine.change("PATCH", "/clients/job", json!({"enabled": false})).await;
                machine.ask(&[]).await.is(401);
                machine.change("PATCH", "/clients/job", json!({"enabled": true})).await;
            }
        }

        for (node, token) in [0, 1, 2].into_iter().zip(tokens.iter().cycle()) {
            assert!(!machine.is_active(node, token).await, "{way}");
            Bit::of(token).gets_set(client, node, way).await;
        }
        assert!(machine.is_active(2, &machine.token().await).await, "{way}");
    }
}

#[tokio::test]
async fn every_grant_is_judged_although_its_session_is_open() {
    let mut machine = Machine::in_world().await;
    let created = machine.change("POST", "/clients/job/secrets", json!({})).await;
    machine.job.secret = created.text("client_secret");
    let for_api = [("resource", API)];
    assert_eq!(machine.ask(&for_api).await.is(200).text("scope"), "notes:read notes:write");

    machine.change("DELETE", "/service-accounts/robot/roles/editor", Value::Null).await;
    assert_eq!(machine.ask(&for_api).await.is(200).text("scope"), "notes:read");

    machine.change("PATCH", "/clients/api", json!({"access": {"roles": ["editor"]}})).await;
    assert_eq!(machine.ask(&for_api).await.is(400).json["error"], "invalid_target");

    machine.token().await;
    machine
        .change("DELETE", &format!("/clients/job/secrets/{}", created.text("secret_id")), Value::Null)
        .await;
    machine.ask(&[]).await.is(401);
}

#[tokio::test]
async fn assertions_and_clients_without_the_setting_get_a_session_for_each_token() {
    let machine = Machine::in_world().await;
    let (job, key) = (&machine.job, Key::new());
    machine.change("PATCH", "/clients/job", json!({"jwks": {"keys": [key.jwk]}})).await;
    let sign = || assertion(&key, "job", &json!(format!("{OPENID_BASE}{}", job.issuer)));
    let ask = |signed: &str| {
        let kind = ("client_assertion_type", "urn:ietf:params:oauth:client-assertion-type:jwt-bearer");
        posted(
            job.client.post(1, format!("{}/token", job.issuer)),
            &[GRANT, kind, ("client_assertion", signed)],
        )
    };
    let signed = sign();
    assert_ne!(send_for_session(ask(&signed)).await, send_for_session(ask(&sign())).await);
    ask(&signed).await.is(401);

    let shared = [machine.token().await, machine.token().await];
    machine.change("PATCH", "/clients/job", json!({"shared_sessions": false})).await;
    let own = [machine.token().await, machine.token().await];
    revoke(job, &shared[0]).await;
    revoke(job, &own[0]).await;
    assert!(!machine.is_active(2, &shared[1]).await && machine.is_active(2, &own[1]).await);
}
