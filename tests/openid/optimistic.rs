//! Client credentials without a linearizable read. A view that is kept from before a change stands for a follower that lags.

use conclave::app::Request;
use conclave::app::openid::clients::ClientProof;
use conclave::app::openid::grants::Wanted;
use conclave::domain::audit::{self, Trail};
use conclave::domain::openid::Base;
use conclave::domain::{AccountId, Label, Origin};
use conclave::secret::Secret;
use conclave_cluster::state::View;
use serde_json::{Value, json};
use support::browser::posted;
use support::harness::{Account, OPENID_BASE, Own, TEST_TIMEOUT, World};
use support::openid::Application;
use support::proofs::{Key, assertion};
use support::tokens::claims;
use tokio::time::Instant;

const API: &str = "https://api.stories.test";
const GRANT: (&str, &str) = ("grant_type", "client_credentials");

/// A client whose service account has one role directly, and one through a group.
struct Machine {
    world: World,
    account: Account,
    job: Application,
    api: Application,
    service: String,
    group: String,
}

impl Machine {
    async fn new() -> Self {
        let world = World::new();
        let account = world.account().await;
        let api = Application::make(&world, &account).await;
        account
            .send(&world, 0, "PATCH", &format!("/clients/{}", api.id), json!({"resources": [API]}))
            .await
            .is(200);
        account.role(&world, "clerk", &["notes:read"]).await;
        account.role(&world, "editor", &["notes:write"]).await;
        account.role(&world, "nobody", &["notes:delete"]).await;
        let service = account.service(&world, "robot", &["clerk"]).await.id;

        let group =
            account.send(&world, 0, "POST", "/groups", json!({"name": "Robots"})).await.is(201).text("id");
        account
            .ask(&world, 0, "PUT", &format!("/groups/{group}/members/service-accounts/{service}"))
            .await
            .is(200);
        let binding = json!({"principal": format!("groups/{group}"), "role": "editor", "on": "*"});
        account.send(&world, 0, "POST", "/bindings", binding).await.is(201);

        let settings = json!({"service_account": "robot", "default_resource": API, "algorithm": "ES256"});
        let job = Application::of(&world, &account, settings).await;
        Self { world, account, job, api, service, group }
    }

    fn account_id(&self) -> AccountId {
        AccountId::parse(&self.account.id).unwrap()
    }

    async fn change(&self, method: &str, path: &str, body: &Value) {
        let ask = self.account.ask(&self.world, 0, method, path);
        let reply = if body.is_null() { ask.await } else { ask.json(body).await };
        assert!(reply.status < 300, "{method} {path}: {reply:?}");
    }

    fn secret(&self, secret: &str) -> ClientProof {
        let secret = Some(Secret::new(secret.to_owned()));
        ClientProof { id: self.job.id.clone(), secret, undecoded_secret: None, assertion: None }
    }

    /// The claims of the token that node 1 issues if it has these rows, without its fallback.
    async fn grant(&self, rows: &View, proof: &ClientProof, dpop: Option<&str>) -> Option<Value> {
        let request = Request::once(Instant::now() + TEST_TIMEOUT, Origin::default());
        let wanted = Wanted { scope: None, resources: &[], proof: dpop, is_at_realm: false };
        let tokens =
            World::node(1).app().grant_optimistically(rows, self.account_id(), proof, wanted, &request).await;
        tokens.unwrap().map(|tokens| claims(tokens.access.expose()))
    }

    async fn count_recorded_sessions(&self) -> usize {
        let records =
            audit::list(&World::view(1).await, self.account_id(), Trail::Acts, 0, usize::MAX).unwrap();
        records.iter().filter(|record| record.action == "client.open-session").count()
    }
}

#[tokio::test]
async fn a_lagging_node_issues_nothing_after_any_change_of_what_it_has_read() {
    let machine = Machine::new().await;
    let Machine { job, api, service, group, .. } = &machine;
    let proof = machine.secret(&job.secret);
    let (job, api) = (format!("/clients/{}", job.id), format!("/clients/{}", api.id));
    let member = format!("/groups/{group}/members/service-accounts/{service}");
    let role = format!("/service-accounts/{service}/roles/clerk");
    let status = |verb: &str| format!("/service-accounts/{service}/{verb}");
    let permissions = |field: &str| json!({field: ["notes:write"]});
    let none = Value::Null;

    // Each change is followed by the one that undoes it, if it would stop the next grant.
    let changes = [
        (("PATCH", job.clone(), json!({"access_token_seconds": 60})), None),
        (
            ("PATCH", job.clone(), json!({"enabled": false})),
            Some(("PATCH", job.clone(), json!({"enabled": true}))),
        ),
        (("POST", format!("{job}/secrets"), json!({})), None),
        (("DELETE", role.clone(), none.clone()), None),
        (("PUT", role, none.clone()), None),
        (("PATCH", "/roles/editor".to_owned(), permissions("remove_permissions")), None),
        (("PATCH", "/roles/editor".to_owned(), permissions("add_permissions")), None),
        (("DELETE", member.clone(), none.clone()), None),
        (("PUT", member, none.clone()), None),
        (("DELETE", "/roles/editor".to_owned(), none.clone()), None),
        (("DELETE", format!("/groups/{group}"), none.clone()), None),
        (("POST", status("disable"), none.clone()), Some(("POST", status("enable"), none.clone()))),
        (
            ("PATCH", api.clone(), json!({"resources": []})),
            Some(("PATCH", api.clone(), json!({"resources": [API]}))),
        ),
        (("PATCH", api, json!({"access": {"roles": ["nobody"]}})), None),
    ];
    let count = changes.len();
    for ((method, path, body), undo) in changes {
        let rows = World::view(1).await;
        assert!(machine.grant(&rows, &proof, None).await.is_some(), "before {method} {path} {body}");

        machine.change(method, &path, &body).await;
        assert_eq!(machine.grant(&rows, &proof, None).await, None, "{method} {path} {body}");
        if let Some((method, path, body)) = undo {
            machine.change(method, &path, &body).await;
        }
    }
    assert_eq!(machine.count_recorded_sessions().await, count);
}

#[tokio::test]
async fn a_new_secret_works_on_every_node_at_once_and_a_revoked_one_on_none() {
    let mut machine = Machine::new().await;
    let path = format!("/clients/{}/secrets", machine.job.id);
    let without = World::view(1).await;
    let created = machine.account.send(&machine.world, 0, "POST", &path, json!({})).await.is(201);
    machine.job.secret = created.text("client_secret");
    let proof = machine.secret(&machine.job.secret);

    for node in 0..3 {
        machine.job.token(node, &[GRANT]).await.is(200);
    }
    assert_eq!(machine.grant(&without, &proof, None).await, None);

    let with = World::view(1).await;
    machine.change("DELETE", &format!("{path}/{}", created.text("secret_id")), &Value::Null).await;
    for node in 0..3 {
        machine.job.token(node, &[GRANT]).await.is(401);
    }
    assert_eq!(machine.grant(&with, &proof, None).await, None);
    assert_eq!(machine.count_recorded_sessions().await, 3);
}

#[tokio::test]
async fn a_token_shows_the_rows_of_its_command_and_other_writes_do_not_stop_it() {
    let machine = Machine::new().await;
    let proof = machine.secret(&machine.job.secret);
    let rows = World::view(1).await;

    machine.account.user(&machine.world, "ann", &["clerk"]).await;
    machine.change("POST", "/openid/rotate-keys", &json!({"immediately": true})).await;
    machine.change("PATCH", "/settings", &json!({"status_lists": true})).await;

    let token = machine.grant(&rows, &proof, None).await.unwrap();
    assert_eq!(token["scope"], "notes:read notes:write");
    assert!(token["status"].is_object());
}

#[tokio::test]
async fn assertion_and_dpop_proof_work_once_and_survive_the_fallback() {
    let machine = Machine::new().await;
    let Machine { world, job, .. } = &machine;
    let (key, other) = (Key::new(), Key::new());
    let client = format!("/clients/{}", job.id);
    let path = format!("{}/token", job.issuer);
    let sign = || assertion(&key, &job.id, &json!(format!("{OPENID_BASE}{}", job.issuer)));
    let prove = || key.proof("POST", &format!("{OPENID_BASE}{path}"), None);
    let as_proof = |signed: &str| {
        let assertion = Some(Secret::new(signed.to_owned()));
        ClientProof { id: job.id.clone(), secret: None, undecoded_secret: None, assertion }
    };
    let send = async |signed: &str, dpop: &str| {
        let kind = ("client_assertion_type", "urn:ietf:params:oauth:client-assertion-type:jwt-bearer");
        posted(world.post(1, &path), &[GRANT, kind, ("client_assertion", signed)]).header("dpop", dpop).await
    };
    machine.change("PATCH", &client, &json!({"jwks": {"keys": [key.jwk]}})).await;
    let rows = World::view(1).await;

    let (signed, dpop) = (sign(), prove());
    assert!(machine.grant(&rows, &as_proof(&signed), Some(&dpop)).await.unwrap()["cnf"].is_object());
    assert_eq!(machine.grant(&rows, &as_proof(&signed), None).await, None);
    assert_eq!(machine.grant(&rows, &as_proof(&sign()), Some(&dpop)).await, None);
    send(&signed, &prove()).await.is(401);
    send(&sign(), &dpop).await.is(400);

    machine.change("PATCH", &client, &json!({"name": "Renamed"})).await;
    let (signed, dpop) = (sign(), prove());
    assert_eq!(machine.grant(&rows, &as_proof(&signed), Some(&dpop)).await, None);
    send(&signed, &dpop).await.is(200);

    let rows = World::view(1).await;
    machine.change("PATCH", &client, &json!({"jwks": {"keys": [other.jwk]}})).await;
    assert_eq!(machine.grant(&rows, &as_proof(&sign()), None).await, None);
    assert_eq!(machine.count_recorded_sessions().await, 2);
}

#[tokio::test(flavor = "multi_thread")]
async fn the_token_endpoint_falls_back_only_for_a_rejection() {
    let cluster = Own::start(1, "").await;
    let request = Request::once(Instant::now() + TEST_TIMEOUT, Origin::default());
    let base = Base::new(Label::parse(OPENID_BASE).unwrap());
    cluster.nodes[0].app().set_openid_base(Some(base), &request).await.unwrap();
    let account = Account::open(&cluster).await;
    account.service(&cluster, "robot", &[]).await;
    account.role(&cluster, "clerk", &["notes:read"]).await;
    Application::of(&cluster, &account, json!({"resources": [API], "access": {"roles": ["clerk"]}})).await;
    let mut job = Application::of(&cluster, &account, json!({"service_account": "robot"})).await;

    job.token(0, &[GRANT]).await.is(200);
    job.token(0, &[GRANT]).await.is(200);
    assert_eq!(job.token(0, &[GRANT, ("resource", API)]).await.is(400).json["error"], "invalid_target");
    // A wrong secret does not reach the log.
    job.secret.push('x');
    job.token(0, &[GRANT]).await.is(401);

    let metrics = cluster.get(0, "/metrics").await.is(200);
    let text = String::from_utf8_lossy(&metrics.body);
    for series in ["{result=\"success\"} 2\n", "{result=\"refused\"} 1\n"] {
        assert!(text.contains(&format!("conclave_optimistic_grants_total{series}")), "{series}: {text}");
    }
}
