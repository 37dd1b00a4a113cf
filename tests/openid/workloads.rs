//! Workload identity federation: jobs sign in with the token of their platform.
//!
//! The shared cluster may not call loopback, so its stories use inline keys. Those in `keys` have a cluster that may.

mod configuration;
mod keys;
mod mock;
mod revocation;
mod rules;

use futures_util::future::join_all;
use serde_json::{Value, json};
use support::browser::posted;
use support::client::{Client, Reply};
use support::harness::{Account, OPENID_BASE, World, eventually};
use support::openid::{Application, set_address};
use support::proofs::{Key, assertion};

use mock::{GITHUB, GITLAB, Issuer};

const NODES: usize = 3;
const JWT_BEARER: &str = "urn:ietf:params:oauth:client-assertion-type:jwt-bearer";

/// An account whose clients call the API as the service account `deployer`.
struct Tenant {
    client: Client,
    account: Account,
    /// The account's issuer, which is the default audience.
    audience: String,
    token_path: String,
}

impl Tenant {
    async fn new() -> Self {
        let world = World::new();
        let account = world.account().await;
        set_address(&world, &account).await;
        Self::of(&world, account).await
    }

    async fn of(client: &Client, account: Account) -> Self {
        let issuer_path = Application::of(client, &account, json!({})).await.issuer;
        account.role(client, "deployer", &["iam:users:read"]).await;
        let deployer = json!({"name": "deployer", "roles": ["deployer"]});
        account.send(client, 0, "POST", "/service-accounts", deployer).await.is(201);

        Self {
            client: client.clone(),
            account,
            audience: format!("{OPENID_BASE}{issuer_path}"),
            token_path: format!("{issuer_path}/token"),
        }
    }

    async fn post(&self, path: &str, body: Value) -> Reply {
        self.account.send(&self.client, 0, "POST", path, body).await
    }

    async fn get(&self, path: &str) -> Reply {
        self.account.ask(&self.client, 1, "GET", path).await.is(200)
    }

    async fn create_client(&self, id: &str, credentials: &[Value]) -> Reply {
        let mut body = describe_client(credentials);
        body["id"] = json!(id);
        self.post("/clients", body).await.is(201)
    }

    async fn add_credential(&self, client: &str, credential: Value) -> Reply {
        self.post(&credentials_path(client), credential).await
    }

    async fn list_credentials(&self, client: &str) -> Vec<Value> {
        self.get(&credentials_path(client)).await.items().to_vec()
    }

    async fn delete_credential(&self, client: &str, id: &str) -> Reply {
        self.account.ask(&self.client, 0, "DELETE", &format!("{}/{id}", credentials_path(client))).await
    }

    /// The result of the test for the client's only credential.
    async fn test_token(&self, client: &str, token: &str) -> Value {
        let path = format!("{}/test", credentials_path(client));
        let outcome = self.post(&path, json!({"token": token})).await.is(200).json;
        assert_eq!(outcome["results"].as_array().unwrap().len(), 1, "{outcome}");
        assert_eq!(outcome["accepted"], outcome["results"][0]["accepted"], "{outcome}");
        outcome["results"][0].clone()
    }

    async fn request_token(&self, node: usize, client: &str, proof: &[(&str, &str)]) -> Reply {
        let mut form =
            vec![("grant_type", "client_credentials"), ("scope", "conclave"), ("client_id", client)];
        form.extend_from_slice(proof);
        posted(self.client.post(node, &self.token_path), &form).await
    }

    async fn sign_in(&self, node: usize, client: &str, token: &str) -> Reply {
        let proof = [("client_assertion_type", JWT_BEARER), ("client_assertion", token)];
        self.request_token(node, client, &proof).await
    }

    async fn obtain_access(&self, node: usize, client: &str, token: &str) -> String {
        self.sign_in(node, client, token).await.is(200).text("access_token")
    }

    /// The status of an API call on each node. Node 0 takes the changes, so it comes last.
    async fn call_api(&self, access_token: &str) -> [u16; NODES] {
        let mut statuses = [0; NODES];
        for (node, status) in statuses.iter_mut().enumerate().rev() {
            *status = self.client.get(node, self.account.at("/users")).by(access_token).await.status;
        }
        statuses
    }
}

fn describe_client(credentials: &[Value]) -> Value {
    json!({
        "name": "Pipeline", "grant_types": [], "service_account": "deployer", "api_access": {"service": true},
        "federated_credentials": credentials,
    })
}

fn credentials_path(client: &str) -> String {
    format!("/clients/{client}/federated-credentials")
}

/// Replaces members of an object. `null` removes one.
fn with(mut object: Value, changes: &Value) -> Value {
    let members = object.as_object_mut().unwrap();
    members.extend(changes.as_object().unwrap().clone());
    members.retain(|_, value| !value.is_null());
    object
}

#[tokio::test]
async fn a_job_calls_the_api_without_a_secret_and_the_audit_log_names_it() {
    let tenant = Tenant::new().await;
    let github = Issuer::start(&GITHUB).await;
    let created = tenant.create_client("deploy", &[github.inline_credential()]).await;
    assert_eq!(created.json["client_secret"], Value::Null);
    assert!(tenant.get("/clients/deploy/secrets").await.items().is_empty());

    let token = github.issue(&tenant.audience);
    let access = tenant.obtain_access(1, "deploy", &token).await;
    assert_eq!(tenant.call_api(&access).await, [200; NODES]);
    tenant.client.get(2, tenant.account.at("/roles")).by(&access).await.is(403);
    // The platform's token is no access token, and no secret.
    assert_eq!(tenant.call_api(&token).await, [401; NODES]);
    tenant.request_token(0, "deploy", &[("client_secret", &token)]).await.is(401);
    tenant.request_token(0, "deploy", &[]).await.is(401);

    let credential = tenant.list_credentials("deploy").await.remove(0);
    let record = tenant.get("/audit?action=client.open-session").await.items()[0].to_string();
    assert!(record.contains(credential["id"].as_str().unwrap()), "{record}");
    assert!(record.contains(github.claims(&tenant.audience)["sub"].as_str().unwrap()), "{record}");

    let rejected = github.issue("https://elsewhere.stories.test");
    tenant.sign_in(0, "deploy", &rejected).await.is(401);
    tenant.test_token("deploy", &token).await;
    eventually("the record of the rejection", async || {
        tenant.get("/audit?trail=checks&action=client.refuse").await.items().first().cloned()
    })
    .await;
    for trail in ["", "&trail=checks"] {
        let log = tenant.get(&format!("/audit?describe=true&limit=200{trail}")).await.json.to_string();
        let mut parts = token.split('.').chain(rejected.split('.'));
        assert!(!parts.any(|part| log.contains(part)), "{log}");
    }
}

/// keycloak-community#180, keycloak#38146.
#[tokio::test]
async fn a_token_needs_no_jti_and_serves_each_client_that_trusts_it() {
    let tenant = Tenant::new().await;
    let gitlab = Issuer::start(&GITLAB).await;
    let other_project = with(gitlab.inline_credential(), &json!({"claims": {"project_id": "21"}}));
    tenant.create_client("plan", &[gitlab.inline_credential()]).await;
    tenant.create_client("apply", &[gitlab.inline_credential()]).await;
    tenant.create_client("other", &[other_project]).await;

    let token = gitlab.issue_with(&tenant.audience, &json!({"jti": null}));
    for node in 0..NODES {
        for (client, status) in [("plan", 200), ("apply", 200), ("other", 401), ("unknown", 401)] {
            tenant.sign_in(node, client, &token).await.is(status);
        }
    }

    // The default audience keeps it out of another account that trusts the same project.
    let neighbor = Tenant::new().await;
    neighbor.create_client("plan", &[gitlab.inline_credential()]).await;
    neighbor.sign_in(0, "plan", &token).await.is(401);
}

#[tokio::test]
async fn a_single_use_token_is_used_once_whichever_nodes_race() {
    let tenant = Tenant::new().await;
    let github = Issuer::start(&GITHUB).await;
    tenant.create_client("deploy", &[with(github.inline_credential(), &json!({"single_use": true}))]).await;

    for _ in 0..3 {
        let token = github.issue(&tenant.audience);
        assert_eq!(tenant.test_token("deploy", &token).await["accepted"], true);

        let replies = join_all((0..2 * NODES).map(|node| tenant.sign_in(node, "deploy", &token))).await;
        let (accepted, rejected): (Vec<_>, Vec<_>) = replies.iter().partition(|reply| reply.status == 200);
        assert_eq!(accepted.len(), 1, "{replies:?}");
        assert!(rejected.iter().all(|reply| reply.json["error"] == "invalid_client"), "{rejected:?}");
        assert_eq!(tenant.test_token("deploy", &token).await["failed_rule"], "single_use");
    }
}

#[tokio::test]
async fn private_key_jwt_keeps_its_rules_beside_a_federated_credential() {
    let tenant = Tenant::new().await;
    let github = Issuer::start(&GITHUB).await;
    let key = Key::new();
    tenant.create_client("deploy", &[github.inline_credential()]).await;
    let keys = json!({"jwks": {"keys": [key.jwk]}});
    tenant.account.send(&tenant.client, 0, "PATCH", "/clients/deploy", keys).await.is(200);

    let own = assertion(&key, "deploy", &json!(tenant.audience));
    tenant.sign_in(1, "deploy", &own).await.is(200);
    tenant.sign_in(2, "deploy", &own).await.is(401);
    let for_two = assertion(&key, "deploy", &json!([tenant.audience, "https://elsewhere.stories.test"]));
    tenant.sign_in(0, "deploy", &for_two).await.is(401);
    tenant.sign_in(0, "deploy", &github.issue(&tenant.audience)).await.is(200);

    // Neither key signs for the other.
    let as_client = github.issue_with(&tenant.audience, &json!({"iss": "deploy", "sub": "deploy"}));
    tenant.sign_in(1, "deploy", &as_client).await.is(401);
    tenant.sign_in(2, "deploy", &mock::sign(&key, None, &github.claims(&tenant.audience))).await.is(401);
}
