//! Sign-in through identity providers, with a mock on this machine and with another Conclave.

mod broken;
mod by_domain;
mod flows;
mod gaps;
mod hooks;
mod imported;
mod kinds;
mod linking;
mod mock;
mod organizations;
mod policies;
mod removed;
mod requests;
mod saml;
mod ways_in;

use std::sync::Arc;

use conclave::app::Request;
use conclave::clock::Clock;
use conclave::domain::openid::Base;
use conclave::domain::{Label, Origin};
use conclave::http::query::encode;
use conclave::node::Node;
use conclave::telemetry::Metrics;
use futures_util::future::join_all;
use serde_json::{Value, json};
use support::browser::{Browser, hidden, posted};
use support::client::{Client, Reply};
use support::clock::Forward;
use support::harness::{Account, OPENID_BASE, PASSWORD, Prepared, TEST_TIMEOUT, eventually, is_serving};
use support::nodes::start_node_by;
use support::openid::{Application, code_in};
use support::tokens::claims;
use tempfile::TempDir;
use tokio::time::Instant;

use crate::factors::{all_between, text};
use crate::pages::filled;
use mock::{Mock, Return};

/// A page of ours, or the URL at which the browser leaves.
type Outcome = Result<String, String>;

/// A cluster that may reach the mock, with an account and its application.
struct Stage {
    client: Client,
    account: Account,
    application: Application,
    mock: Mock,
    clock: Arc<Forward>,
    nodes: Vec<Node>,
    _folder: TempDir,
}

impl Stage {
    async fn new(nodes: u16) -> Self {
        let (folder, clock) = (tempfile::tempdir().unwrap(), Arc::new(Forward::default()));
        let settings = "outbound_allow = ['127.0.0.1']\norganization_outbound_allow = ['127.0.0.1']\n\
            heartbeat = '100ms'\nelection_min = '1s'\nelection_max = '2s'\n";
        let prepared = Prepared::new(folder.path(), nodes, &format!("{settings}{}", support::ldap::LISTEN));
        let starting = (0..usize::from(nodes)).map(async |node| {
            let by = Arc::clone(&clock) as Arc<dyn Clock>;
            start_node_by(&prepared.config(node), Arc::new(Metrics::new()), by).await.unwrap()
        });
        let nodes = join_all(starting).await;
        eventually("nodes that serve", async || nodes.iter().all(is_serving).then_some(())).await;
        set_base(&nodes[0], OPENID_BASE).await;
        let client = Client::new(prepared.http.clone());
        let account = Account::open(&client).await;
        let application = Application::of(&client, &account, json!({})).await;
        Self { client, account, application, mock: Mock::open(&clock).await, clock, nodes, _folder: folder }
    }

    async fn api(&self, method: &str, path: &str, body: Value) -> Reply {
        self.account.send(&self.client, 0, method, path, body).await
    }

    async fn get(&self, path: &str) -> Reply {
        self.account.ask(&self.client, 0, "GET", path).await.is(200)
    }

    /// Creates the mock's provider of this kind, whose ID is the kind.
    async fn provider(&self, kind: &str, more: Value) {
        let mut body = self.mock.settings(kind);
        body.as_object_mut().unwrap().extend(more.as_object().unwrap().clone());
        self.api("POST", "/identity-providers", body).await.is(201);
    }

    /// Creates a user with a password, and the email address `NAME@acme.test`.
    async fn user(&self, name: &str) -> String {
        let body = json!({"name": name, "email": format!("{name}@acme.test"), "password": PASSWORD});
        self.api("POST", "/users", body).await.is(201).text("id")
    }

    async fn subjects(&self, user: &str) -> Vec<String> {
        let found = self.get(&format!("/users/{user}/identities")).await;
        found.items().iter().map(|item| item["subject"].as_str().unwrap().to_owned()).collect()
    }

    async fn last_failure(&self, provider: &str) -> String {
        self.get(&format!("/identity-providers/{provider}")).await.json["last_failure"].to_string()
    }

    async fn count_members(&self, group: &str) -> usize {
        self.get(&format!("/groups/{group}/members")).await.items().len()
    }

    async fn group(&self, name: &str) -> String {
        self.api("POST", "/groups", json!({"name": name})).await.is(201).text("id")
    }

    fn browser(&self) -> Browser {
        Browser::new(&self.client)
    }

    fn at(&self, page: &str) -> String {
        format!("{}/{page}", self.application.issuer)
    }

    /// Begins at the application, and returns the URL of the provider.
    async fn leave(&self, browser: &mut Browser, provider: &str, more: &[(&str, &str)]) -> String {
        let page = open(browser, &self.application.request(more)).await.unwrap();
        click(browser, &page, provider).await.unwrap_err()
    }

    /// A whole visit to the provider, from the application.
    async fn visit(&self, browser: &mut Browser, provider: &str, claims: Value) -> Outcome {
        let url = self.leave(browser, provider, &[]).await;
        come_back(browser, &self.mock.authorize(&url, claims)).await
    }

    /// The same in a new browser, with the claims of the ID token that the application gets.
    async fn sign_in(&self, provider: &str, claims: Value) -> Value {
        self.id_token(self.visit(&mut self.browser(), provider, claims).await).await
    }

    async fn id_token(&self, outcome: Outcome) -> Value {
        claims(&self.application.redeem(0, &code_in(&outcome.unwrap_err())).await.is(200).text("id_token"))
    }

    /// Sends the first form of a page.
    async fn submit(&self, browser: &mut Browser, page: &str, typed: &[(&str, &str)]) -> Outcome {
        let (action, fields) = (all_between(page, "<form method=\"post\" action=\"", "\"")[0], hidden(page));
        let reply = browser.send("POST", &self.at(action), &filled(&fields, typed)).await;
        follow(browser, reply).await
    }
}

pub(super) async fn set_base(node: &Node, url: &str) {
    let request = Request::once(Instant::now() + TEST_TIMEOUT, Origin::default());
    node.app().set_openid_base(Some(Base::new(Label::parse(url).unwrap())), &request).await.unwrap();
}

/// The claims of a user whose email address `NAME@acme.test` is verified.
fn person(name: &str) -> Value {
    json!({"sub": format!("sub-{name}"), "email": format!("{name}@acme.test"), "email_verified": true})
}

fn with(mut claims: Value, more: Value) -> Value {
    let Value::Object(more) = more else { panic!("not an object") };
    claims.as_object_mut().unwrap().extend(more);
    claims
}

async fn open(browser: &mut Browser, url: &str) -> Outcome {
    let reply = browser.send("GET", url.strip_prefix(OPENID_BASE).unwrap_or(url), &[]).await;
    follow(browser, reply).await
}

async fn follow(browser: &mut Browser, mut reply: Reply) -> Outcome {
    for _ in 0..10 {
        assert!(reply.status < 500, "{reply:?}");
        let Some(location) = reply.header("location").map(str::to_owned) else { return Ok(text(&reply)) };
        let Some(path) = location.strip_prefix(OPENID_BASE) else { return Err(location) };
        reply = browser.send("GET", path, &[]).await;
    }
    panic!("a loop of redirects: {reply:?}");
}

/// Follows the link of the page that contains this text.
async fn follow_link(browser: &mut Browser, page: &str, part: &str) -> Outcome {
    let link = all_between(page, "href=\"", "\"").into_iter().find(|link| link.contains(part));
    open(browser, &link.unwrap_or_else(|| panic!("no {part} in {page}")).replace("&#38;", "&")).await
}

async fn click(browser: &mut Browser, page: &str, provider: &str) -> Outcome {
    follow_link(browser, page, &format!("/providers/{provider}/start")).await
}

async fn come_back(browser: &mut Browser, back: &Return) -> Outcome {
    let fields: Vec<(&str, &str)> =
        back.fields.iter().map(|(name, value)| (name.as_str(), value.as_str())).collect();
    if back.method == "GET" {
        return open(browser, &format!("{}?{}", back.url, encode(&fields))).await;
    }
    // A browser sends no cookies with a form from another site.
    let ask = posted(browser.client.post(0, back.url.strip_prefix(OPENID_BASE).unwrap()), &fields);
    follow(browser, ask.header("sec-fetch-site", "cross-site").await).await
}

/// The page, which must contain this text.
#[track_caller]
fn says(outcome: Outcome, part: &str) -> String {
    let page = outcome.unwrap();
    assert!(page.contains(part), "no {part:?} in {}", page.split("<footer>").next().unwrap());
    page
}

const FAILED: &str = "If this keeps happening";
const CANCELED: &str = "The sign-in was canceled or denied at Mock";
const REFUSED: &str = "This account cannot be used here";
const CONFIRM: &str = "to connect Mock";
