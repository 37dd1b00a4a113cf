//! A directory that provisions users and groups over SCIM.

use std::sync::atomic::{AtomicUsize, Ordering};

use conclave::http::query::encode;
use serde_json::{Value, json};

use crate::client::{Ask, Client};
use crate::harness::Account;

pub const MEDIA_TYPE: &str = "application/scim+json";

/// A SCIM client with the key of a directory.
pub struct Directory {
    client: Client,
    pub id: String,
    pub key: String,
    asked: AtomicUsize,
}

impl Directory {
    /// `settings` is the body for `POST …/directories`.
    pub async fn create(client: &Client, account: &Account, settings: Value) -> Self {
        let made = account.send(client, 0, "POST", "/directories", settings).await.is(201);
        Self::new(client, made.text("id"), made.text("api_key"))
    }

    pub fn new(client: &Client, id: String, key: String) -> Self {
        Self { client: client.clone(), id, key, asked: AtomicUsize::new(1) }
    }

    /// A request to the next node.
    pub fn ask(&self, method: &str, path: &str) -> Ask {
        let node = self.asked.fetch_add(1, Ordering::Relaxed);
        self.client.ask(node, method, format!("/scim/v2{path}")).by(&self.key)
    }

    pub fn send(&self, method: &str, path: &str, body: &Value) -> Ask {
        self.ask(method, path).header("content-type", MEDIA_TYPE).body(body.to_string())
    }

    /// `operations` is one operation, or a list.
    pub fn patch(&self, path: &str, operations: &Value) -> Ask {
        let operations = operations.as_array().map_or(std::slice::from_ref(operations), Vec::as_slice);
        let schemas = ["urn:ietf:params:scim:api:messages:2.0:PatchOp"];
        self.send("PATCH", path, &json!({"schemas": schemas, "Operations": operations}))
    }

    pub fn set_active(&self, user: &str, is_active: bool) -> Ask {
        self.patch(&format!("/Users/{user}"), &json!({"op": "replace", "value": {"active": is_active}}))
    }

    /// Creates a user, and returns the ID.
    pub async fn user(&self, body: &Value) -> String {
        self.send("POST", "/Users", body).await.is(201).text("id")
    }

    /// Creates a group, and returns the ID.
    pub async fn group(&self, name: &str, users: &[&str]) -> String {
        let body = json!({"displayName": name, "members": members(users)});
        self.send("POST", "/Groups", &body).await.is(201).text("id")
    }

    pub async fn get(&self, path: &str) -> Value {
        self.ask("GET", path).await.is(200).json
    }

    pub async fn members_of(&self, group: &str) -> Vec<String> {
        column(&self.get(&format!("/Groups/{group}")).await["members"], "value")
    }

    pub fn filter(&self, endpoint: &str, filter: &str) -> Ask {
        self.ask("GET", &format!("{endpoint}?{}", encode(&[("filter", filter)])))
    }

    /// The IDs of the matches.
    pub async fn find(&self, endpoint: &str, filter: &str) -> Vec<String> {
        let page = self.filter(endpoint, filter).await.is(200).json;
        let ids = column(&page["Resources"], "id");
        assert_eq!(page["totalResults"], ids.len(), "{filter}");
        ids
    }
}

pub fn members(users: &[&str]) -> Value {
    users.iter().map(|id| json!({"value": id})).collect()
}

/// One text of each item of a list.
#[track_caller]
pub fn column(list: &Value, name: &str) -> Vec<String> {
    let items = list.as_array().unwrap_or_else(|| panic!("no list: {list}"));
    items.iter().map(|item| item[name].as_str().unwrap().to_owned()).collect()
}

/// In the order of responses.
pub fn sorted(ids: &[&str]) -> Vec<String> {
    let mut ids: Vec<String> = ids.iter().map(|id| (*id).to_owned()).collect();
    ids.sort();
    ids
}
