//! An account, and the requests of its root user.

use serde_json::json;

use crate::client::{Ask, Client};
use crate::crew::eventually;

/// Every password here.
pub(crate) const PASSWORD: &str = "correct horse battery staple";

#[derive(Debug)]
pub(crate) struct Account {
    pub(crate) id: String,
    pub(crate) email: String,
    token: String,
}

impl Account {
    pub(crate) async fn create(machine: usize, email: &str) -> Self {
        let client = Client::new();
        let body = json!({"email": email, "password": PASSWORD});

        let created = eventually("an account", async || {
            let reply = client.ask(machine, "POST", "/v1/accounts").key(email).json(&body).send().await;
            (reply.status == 201).then_some(reply)
        })
        .await;
        let session = eventually("a sign-in", async || {
            let reply = client.ask(machine, "POST", "/v1/sign-in").json(&body).send().await;
            reply.is_done().then_some(reply)
        })
        .await;

        let id = created.json["account"]["id"].as_str().unwrap().to_owned();
        Self { id, email: email.to_owned(), token: session.text("access_token") }
    }

    pub(crate) fn resolve_path(&self, path: &str) -> String {
        format!("/v1/accounts/{}{path}", self.id)
    }

    pub(crate) fn ask(&self, client: &Client, machine: usize, method: &str, path: &str) -> Ask {
        client.ask(machine, method, &self.resolve_path(path)).by(&self.token)
    }
}
