//! LDAP and Active Directory as a source of users, groups and passwords. `tests/run ldap_source` uses the real servers.

mod accounts;
mod app_passwords;
mod attributes;
mod controllers;
mod domains;
mod freshness;
mod hidden;
mod imported;
mod passwords;
mod polls;
mod server;
mod settings;
mod sign_in;
mod sync;

use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};

use conclave::auth::kek::Kek;
use serde_json::{Value, json};
use support::client::Reply;
use support::harness::{Account, OPENID_BASE, Own, eventually};

use server::{BASE, PASSWORD, READER, READER_PASSWORD, Server};

/// The servers listen on loopback. The timeout is for a busy machine.
const SETTINGS: &str = "outbound_allow = ['127.0.0.1']\n";
const PROVIDER: &str = "/identity-providers/corp";

/// An account with the provider `corp`. Each request goes to the next node.
struct Corp {
    cluster: Own,
    account: Account,
    server: Arc<Server>,
    operator: String,
    requests: AtomicUsize,
}

impl Corp {
    async fn open_ldap(nodes: u16) -> Self {
        Self::on(Own::start(nodes, SETTINGS).await, false).await
    }

    async fn active_directory(nodes: u16) -> Self {
        Self::on(Own::start(nodes, SETTINGS).await, true).await
    }

    async fn on(cluster: Own, is_active_directory: bool) -> Self {
        let key = Kek::read_file(&cluster.data(0).with_file_name("conclave.kek")).unwrap();
        let operator = key.operator_token().expose().clone();
        cluster.put(0, "/v1/cluster/openid").by(&operator).json(&json!({"base": OPENID_BASE})).await.is(200);
        let (account, server) = (Account::open(&cluster).await, Server::start(is_active_directory).await);
        let corp = Self { cluster, account, server, operator, requests: AtomicUsize::new(0) };
        corp.send("POST", "/identity-providers", corp.settings()).await.is(201);
        corp
    }

    fn settings(&self) -> Value {
        json!({
            "id": "corp", "kind": "ldap", "name": "Corp", "urls": [format!("ldap://{}", self.server.plain)], "create": true,
            "preset": if self.server.is_active_directory { "active_directory" } else { "openldap" },
            "bind_dn": READER, "bind_password": READER_PASSWORD, "users_base": BASE, "groups_base": BASE,
            "poll_seconds": 0,
        })
    }

    fn node(&self) -> usize {
        self.requests.fetch_add(1, Ordering::Relaxed) % self.cluster.nodes.len()
    }

    async fn send(&self, method: &str, path: &str, body: Value) -> Reply {
        self.account.send(&self.cluster, self.node(), method, path, body).await
    }

    async fn call(&self, method: &str, path: &str) -> Reply {
        self.account.ask(&self.cluster, self.node(), method, path).await
    }

    async fn get(&self, path: &str) -> Value {
        self.call("GET", path).await.is(200).json
    }

    async fn change(&self, changes: Value) {
        self.send("PATCH", PROVIDER, changes).await.is(200);
    }

    async fn try_password(&self, login: &str, password: &str) -> Reply {
        self.account.sign_in(&self.cluster, self.node(), login, password).await
    }

    async fn sign_in(&self, login: &str) -> Reply {
        self.try_password(login, PASSWORD).await
    }

    async fn token(&self, login: &str) -> String {
        self.sign_in(login).await.is(200).text("access_token")
    }

    async fn me(&self, token: &str) -> Reply {
        self.cluster.get(self.node(), self.account.at("/users/me")).by(token).await
    }

    async fn status(&self, user: &str) -> Value {
        self.get(&format!("/users/{user}")).await["status"].clone()
    }

    async fn last_failure(&self) -> String {
        self.get(PROVIDER).await["last_failure"]["detail"].as_str().unwrap_or_default().to_owned()
    }

    async fn groups_of(&self, user: &str) -> Vec<String> {
        let groups = self.call("GET", &format!("/users/{user}/groups")).await.is(200);
        let mut names: Vec<String> =
            groups.items().iter().map(|one| one["name"].as_str().unwrap().to_owned()).collect();
        names.sort();
        names
    }

    async fn sync(&self, options: Value) -> Value {
        assert_eq!(
            self.send("POST", &format!("{PROVIDER}/sync"), options).await.is(202).text("state"),
            "running"
        );
        self.finished().await
    }

    async fn finished(&self) -> Value {
        let path = format!("{PROVIDER}/sync");
        eventually("the end of the sync", async || {
            Some(self.call("GET", &path).await)
                .filter(|run| run.status == 200 && run.json["state"] != "running")
        })
        .await
        .json
    }

    /// The details of the records with this action.
    async fn records(&self, action: &str) -> Vec<String> {
        let page = self.call("GET", &format!("/audit?action={action}&limit=200")).await.is(200);
        page.items().iter().map(|record| record["detail"].as_str().unwrap_or_default().to_owned()).collect()
    }
}

fn add_users(corp: &Corp, count: usize) -> Vec<String> {
    let names: Vec<String> = (0..count).map(|number| format!("user{number}")).collect();
    for name in &names {
        corp.server.add_user(name);
    }
    names
}

/// The counts of a sync that are not 0.
fn counts(run: &Value) -> Value {
    run["counts"].as_object().unwrap().clone().into_iter().filter(|(_, count)| count != 0).collect()
}

fn text(reply: &Reply) -> String {
    String::from_utf8_lossy(&reply.body).into_owned()
}
