//! An account with resources, and all routes that decide about them.

use futures_util::future::join_all;
use serde_json::{Value, json};
use support::client::{Ask, Client, Reply};
use support::harness::{Account, eventually, unique};

/// A search ignores the part that it looks for.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Question<'a> {
    /// The type and the name.
    pub(super) subject: (&'a str, &'a str),
    pub(super) action: &'a str,
    /// `TYPE/ID`.
    pub(super) resource: &'a str,
}

/// The root user of an account in which `ann` is a member of `staff`, which may read what is in `folder/1`.
pub(super) struct Tenant<'c> {
    pub(super) client: &'c Client,
    pub(super) account: Account,
}

impl Question<'_> {
    pub(super) fn to_check(self) -> Value {
        let (kind, name) = self.subject;
        json!({kind: name, "permission": self.action, "resource": to_entity(self.resource)})
    }

    pub(super) fn to_evaluation(self) -> Value {
        let (kind, name) = self.subject;
        json!({
            "subject": {"type": kind, "id": name},
            "action": {"name": self.action},
            "resource": to_entity(self.resource),
        })
    }
}

impl<'c> Tenant<'c> {
    pub(super) async fn open(client: &'c Client) -> Self {
        let tenant = Self { client, account: Account::open(client).await };
        tenant.create("/users", json!({"name": "ann", "passwordless": true})).await;
        tenant.create("/groups", json!({"name": "staff"})).await;
        tenant.account.role(client, "reader", &["record:read", "folder:read"]).await;
        tenant
            .commit(0, &[change_member("add_group_member"), bind("groups/staff", "reader", "folder/1")])
            .await;
        tenant
    }

    /// A request to a path below the account.
    pub(super) fn post(&self, node: usize, path: &str, body: &Value) -> Ask {
        self.account.ask(self.client, node, "POST", path).json(body)
    }

    /// A request to a route of AuthZEN.
    pub(super) fn ask(&self, node: usize, route: &str, body: &Value) -> Ask {
        self.client.post(node, format!("/access/v1/{route}")).by(&self.account.token).json(body)
    }

    /// Returns the ID of the new object, if it has one.
    pub(super) async fn create(&self, path: &str, body: Value) -> String {
        self.post(0, path, &body).await.is(201).json["id"].as_str().unwrap_or_default().to_owned()
    }

    /// Sends a transaction until it is acknowledged.
    pub(super) async fn commit(&self, node: usize, actions: &[Value]) {
        let key = format!("decisions-{}", unique());
        let request = self.post(node, "/transactions", &json!({"actions": actions})).key(&key);
        eventually("an acknowledged transaction", async || {
            let response = request.clone().await;
            (response.status != 503).then(|| drop(response.is(200)))
        })
        .await;
    }

    /// One page of a search for a `subject`, `resource` or `action`.
    pub(super) fn search(&self, node: usize, what: &str, question: Question<'_>, page: Value) -> Ask {
        let mut body = question.to_evaluation();
        body["page"] = page;
        self.ask(node, &format!("search/{what}"), &body)
    }

    /// All results, from small pages of different nodes.
    pub(super) async fn search_all(
        &self,
        mut node: usize,
        what: &str,
        question: Question<'_>,
    ) -> Vec<String> {
        let mut names = Vec::new();
        let mut page = json!({"limit": 2});
        loop {
            let response = self.search(node, what, question, page).await.is(200).json;
            names.extend(list_names(&response));

            let token = &response["page"]["next_token"];
            if token.as_str().unwrap().is_empty() {
                return names;
            }
            page = json!({"limit": 2, "token": token});
            node += 1;
        }
    }

    /// Asks all routes at once. Returns each with its decision, which is `None` for the status 503.
    pub(super) async fn decide_every_way(
        &self,
        node: usize,
        question: Question<'_>,
    ) -> Vec<(&'static str, Option<bool>)> {
        let check = question.to_check();
        let evaluation = question.to_evaluation();
        let evaluations = json!({"evaluations": [evaluation]});
        let decisions = [
            ("check", self.post(node, "/check", &check), "/allowed"),
            ("batch", self.post(node, "/check/batch", &json!({"checks": [check]})), "/results/0/allowed"),
            ("explain", self.post(node, "/explain", &evaluation), "/decision"),
            ("evaluation", self.ask(node, "evaluation", &evaluation), "/decision"),
            ("evaluations", self.ask(node, "evaluations", &evaluations), "/evaluations/0/decision"),
        ];
        let decisions = decisions.map(async |(route, request, pointer)| {
            (route, read_body(request.await).map(|body| body.pointer(pointer).unwrap().as_bool().unwrap()))
        });

        let (kind, id) = question.resource.split_once('/').unwrap();
        let mut searches = vec![("subject", question.subject.1), ("resource", id)];
        // An action search finds only permissions of the resource's own type, and only those that a role names.
        searches.extend((kind == "record").then_some(("action", question.action)));
        let searches = searches.into_iter().map(async |(what, wanted)| {
            let body = read_body(self.search(node, what, question, json!({})).await);
            (what, body.map(|body| list_names(&body).iter().any(|name| name == wanted)))
        });

        let (decided, found) = tokio::join!(join_all(decisions), join_all(searches));
        [decided, found].concat()
    }

    /// Waits until no route responds with 503. None may give another decision meanwhile.
    pub(super) async fn await_decision(&self, node: usize, question: Question<'_>, is_allowed: bool) {
        eventually("a decision of every route", async || {
            let answers = self.decide_every_way(node, question).await;
            assert!(
                answers.iter().all(|(_, answer)| *answer != Some(!is_allowed)),
                "{question:?}: {answers:?}"
            );
            answers.iter().all(|(_, answer)| answer.is_some()).then_some(())
        })
        .await;
    }
}

/// The action that registers a resource with one parent.
pub(super) fn register(resource: &str, parent: &str) -> Value {
    let mut action = to_entity(resource);
    action["action"] = json!("set_resource");
    action["parents"] = json!([to_entity(parent)]);
    action
}

pub(super) fn bind(principal: &str, role: &str, on: &str) -> Value {
    json!({"action": "create_binding", "principal": principal, "role": role, "on": on})
}

/// The action with this name, for `ann` in `staff`.
pub(super) fn change_member(action: &str) -> Value {
    json!({"action": action, "group": "staff", "member": "users/ann"})
}

/// The IDs of the subjects or resources on a page, or the names of the actions.
pub(super) fn list_names(page: &Value) -> Vec<String> {
    let results = page["results"].as_array().unwrap().iter();
    results.map(|one| one["id"].as_str().or(one["name"].as_str()).unwrap().to_owned()).collect()
}

fn to_entity(resource: &str) -> Value {
    let (kind, id) = resource.split_once('/').unwrap();
    json!({"type": kind, "id": id})
}

/// `None` for the status 503.
fn read_body(response: Reply) -> Option<Value> {
    (response.status != 503).then(|| response.is(200).json)
}
