//! The AuthZEN Authorization API.

mod callers;
mod certification;
mod conditions;
mod interop;
mod paging;
mod subjects;

use serde_json::{Value, json};
use support::client::{Ask, Client, Reply};
use support::harness::{Account, PASSWORD, World};

/// An account, which its root user fills and asks about.
struct Pdp {
    world: World,
    account: Account,
}

/// A request to an endpoint, without a token or a body.
fn post(client: &Client, node: usize, endpoint: &str) -> Ask {
    client.post(node, format!("/access/v1/{endpoint}"))
}

/// `TYPE/ID` as a subject or a resource, and `TYPE` as what is searched.
fn entity(text: &str) -> Value {
    text.split_once('/').map_or_else(|| json!({"type": text}), |(kind, id)| json!({"type": kind, "id": id}))
}

fn request(subject: &str, action: &str, resource: &str) -> Value {
    json!({"subject": entity(subject), "action": {"name": action}, "resource": entity(resource)})
}

/// `body` with one more member, or another value of it.
fn with(body: &Value, member: &str, value: Value) -> Value {
    let mut body = body.clone();
    body[member] = value;
    body
}

/// The IDs or names on a page of a search.
fn results(page: &Reply) -> Vec<String> {
    let name = |result: &Value| {
        result.get("id").or_else(|| result.get("name")).unwrap().as_str().unwrap().to_owned()
    };
    page.json["results"].as_array().unwrap().iter().map(name).collect()
}

/// The message of an error.
#[track_caller]
fn message(error: &Reply) -> String {
    assert_eq!(error.header("content-type"), Some("text/plain; charset=utf-8"));
    String::from_utf8(error.body.to_vec()).unwrap()
}

impl Pdp {
    async fn new() -> Self {
        let world = World::new();
        let account = world.account().await;
        Self { world, account }
    }

    /// alice may read and write `record-1`, and bob may read it.
    async fn with_records() -> Self {
        let pdp = Self::new().await;
        pdp.create_role("reader", &["record:read"]).await;
        pdp.create_role("writer", &["record:read", "record:write"]).await;
        for (name, role) in [("alice", "writer"), ("bob", "reader")] {
            pdp.create_user(name).await;
            pdp.bind(&format!("users/{name}"), role, "record/record-1").await;
        }
        pdp
    }

    /// A request to `/v1`.
    async fn manage(&self, method: &str, path: &str, body: Value) -> Reply {
        self.account.send(&self.world, 0, method, path, body).await
    }

    async fn create_role(&self, name: &str, permissions: &[&str]) {
        self.account.role(&self.world, name, permissions).await;
    }

    /// Returns the user's ID.
    async fn create_user(&self, name: &str) -> String {
        self.manage("POST", "/users", json!({"name": name, "password": PASSWORD})).await.is(201).text("id")
    }

    /// Returns the binding's path.
    async fn bind(&self, principal: &str, role: &str, on: &str) -> String {
        let binding = json!({"principal": principal, "role": role, "on": on});
        format!("/bindings/{}", self.manage("POST", "/bindings", binding).await.is(201).text("id"))
    }

    async fn delete(&self, path: &str) {
        self.account.ask(&self.world, 0, "DELETE", path).await.is(204);
    }

    /// A request of the root user, without a body.
    fn post(&self, node: usize, endpoint: &str) -> Ask {
        post(&self.world, node, endpoint).by(&self.account.token)
    }

    async fn ask(&self, endpoint: &str, body: &Value) -> Reply {
        self.post(1, endpoint).json(body).await
    }

    async fn allows(&self, subject: &str, action: &str, resource: &str) -> bool {
        let response = self.ask("evaluation", &request(subject, action, resource)).await.is(200);
        response.json["decision"].as_bool().unwrap()
    }

    async fn decide_many(&self, body: &Value) -> Vec<bool> {
        let response = self.ask("evaluations", body).await.is(200);
        assert_eq!(response.json.get("decision"), None);
        let items = response.json["evaluations"].as_array().unwrap();
        items.iter().map(|item| item["decision"].as_bool().unwrap()).collect()
    }

    /// The sorted results of a search with one page, except for the root user.
    async fn search(&self, kind: &str, body: &Value) -> Vec<String> {
        let page = self.ask(&format!("search/{kind}"), body).await.is(200);
        assert_eq!(page.json["page"]["next_token"], "");

        let mut found = results(&page);
        found.retain(|id| *id != self.account.root);
        found.sort();
        found
    }
}
