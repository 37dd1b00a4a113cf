//! Configuration as code: export, plan and apply, by the API and by `conclave config`.

mod access_policies;
mod access_requests;
mod commands;
mod coverage;
mod errors;
mod ownership;
mod provisioning;
mod rights;
mod round_trip;
mod secrets;
mod workloads;

use serde_json::{Value, json};
use support::client::{Ask, Client, Reply};
use support::harness::{Account, World};
use support::openid::set_address;

/// A caller in an account.
#[derive(Clone)]
struct Pipeline {
    client: Client,
    account: Account,
    root_token: String,
}

impl Pipeline {
    /// The root user of a new account.
    async fn new() -> Self {
        let world = World::new();
        let account = world.account().await;
        set_address(&world, &account).await;
        Self::of(&world, account)
    }

    fn of(client: &Client, account: Account) -> Self {
        Self { client: client.clone(), root_token: account.token.clone(), account }
    }

    fn by(&self, token: &str) -> Self {
        Self { account: Account { token: token.to_owned(), ..self.account.clone() }, ..self.clone() }
    }

    /// A service account with a role of the same name.
    async fn with(&self, name: &str, permissions: &[&str]) -> Self {
        self.account.role(&self.client, name, permissions).await;
        self.by(&self.account.service(&self.client, name, &[name]).await.token)
    }

    fn ask(&self, method: &str, path: &str) -> Ask {
        self.account.ask(&self.client, 2, method, path)
    }

    /// `options` are the other members of the body.
    fn send(&self, verb: &str, config: &Value, mut options: Value) -> Ask {
        options["config"] = config.clone();
        options["config"]["version"] = 1.into();
        self.account
            .ask(&self.client, usize::from(verb == "plan"), "POST", &format!("/config/{verb}"))
            .json(&options)
    }

    fn plan(&self, config: &Value) -> Ask {
        self.send("plan", config, json!({}))
    }

    fn apply(&self, config: &Value) -> Ask {
        self.send("apply", config, json!({}))
    }

    fn prune(&self, config: &Value) -> Ask {
        self.send("apply", config, json!({"prune": true}))
    }

    async fn export(&self) -> Value {
        self.ask("GET", "/config").await.is(200).json
    }

    /// Applying the configuration shows no change, and leaves no audit record. Not the digest, which background jobs change.
    async fn must_match(&self, config: &Value) {
        let auditor = self.by(&self.root_token);
        let applies =
            async || auditor.ask("GET", "/audit?action=config.apply&limit=200").await.is(200).items().len();
        let before = applies().await;
        let again = self.prune(config).await.is(200);
        assert_eq!(again.json["changes"], json!([]), "{config}");
        assert_eq!(applies().await, before, "something was written for {config}");
    }
}

/// Every field with another value than its default, in the form of an export. Each secret contains `hunter2`.
fn everything() -> Value {
    let certificate = json!(conclave_saml::testing::key(0).certificate().pem()).to_string();
    serde_json::from_str(
        &include_str!("configuration/everything.json").replace("\"CERTIFICATE\"", &certificate),
    )
    .unwrap()
}

/// Such as `create roles.ops`.
#[track_caller]
fn changes(reply: Reply) -> Vec<String> {
    let line = |change: &Value| {
        format!("{} {}.{}", change["action"], change["kind"], change["name"]).replace('"', "")
    };
    reply.is(200).json["changes"].as_array().unwrap().iter().map(line).collect()
}

#[track_caller]
fn warns(reply: Reply, text: &str) -> Reply {
    assert!(reply.json["warnings"].to_string().contains(text), "no {text:?} in {}", reply.json);
    reply.is(200)
}

/// The errors are exactly these: each a path, and a part of its detail.
#[track_caller]
fn has_errors(reply: Reply, expected: &[(&str, &str)]) {
    let errors = reply.says(422, "invalid_config").json["errors"].take();
    let found = errors.as_array().unwrap();
    let is_found = |(path, detail): &&(&str, &str)| {
        found.iter().any(|one| one["path"] == *path && one["detail"].as_str().unwrap().contains(detail))
    };
    let missing: Vec<_> = expected.iter().filter(|one| !is_found(one)).collect();
    assert!(missing.is_empty() && found.len() == expected.len(), "missing {missing:?} in {errors:#}");
}
