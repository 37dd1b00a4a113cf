//! Whoever leaves the console alone for an hour is signed out of it.

use std::sync::Arc;

use conclave::auth::kek::Kek;
use conclave::clock::Clock;
use conclave::config::{Config, Flags};
use conclave::telemetry::Metrics;
use serde_json::json;
use support::browser::hidden;
use support::clock::Forward;
use support::console::Visitor;
use support::harness::{Account, OPENID_BASE, Own, PASSWORD};
use support::nodes::start_node_by;
use tokio::time::Duration;

use crate::cluster::{admin, enter, token};

#[tokio::test]
async fn whoever_opens_no_page_for_an_hour_signs_in_again() {
    let clock = Arc::new(Forward::default());
    let own = Own::start_by(3, &clock).await;
    let key = Kek::read_file(&own.data(0).with_file_name("conclave.kek")).unwrap();
    let base = json!({"base": OPENID_BASE});
    own.put(0, "/v1/cluster/openid").by(key.operator_token().expose()).json(&base).await.is(200);
    let account = Account::open(&own).await;
    let mut ada = Visitor::enter(&own, &account, &account.email).await;
    // Each node knows when another one has shown a page.
    for _ in 0..3 {
        own.pass(&clock, Duration::from_mins(50)).await;
        ada.get("/me").await.says("My account");
    }

    // Neither a page that refreshes itself nor a feed counts as use.
    own.pass(&clock, Duration::from_mins(50)).await;
    let cookies = ada.browser.cookies();
    let ask = |node, path: &str| own.get(node, path).header("cookie", &cookies);
    let page = format!("/me/{}", account.id);
    let feed = format!("/console/{}/events?after=0&until=1", account.id);
    for reply in [ask(0, &page).header("conclave-refresh", "1").await, ask(1, &feed).await] {
        assert_eq!(reply.is(200).header("set-cookie"), None);
    }
    own.pass(&clock, Duration::from_mins(11)).await;
    ask(2, &page).await.is(303);

    // What was typed is kept, and whoever signs in goes on.
    let late = ada.post("/me/edit", &[("first_name", "Augusta")]).await;
    late.answers(401, "name=\"first_name\" value=\"Augusta\"");
    let fields = hidden(&ada.get("/me").await.says("Sign in").text);
    let fields = fields.iter().map(|(name, value)| (name.as_str(), value.as_str()));
    let typed = [("login", account.email.as_str()), ("password", PASSWORD)];
    let form: Vec<(&str, &str)> = fields.chain(typed).collect();
    ada.post(&format!("/oidc/{}/sign-in", account.id), &form).await.says("My account");
}

#[tokio::test]
async fn the_hour_also_counts_on_a_node_that_has_had_no_leader_since_its_start() {
    let clock = Arc::new(Forward::default());
    let mut own = Own::start_by(3, &clock).await;
    let account = admin(&own, &token(&own.data(0).with_file_name("conclave.kek"))).await;
    let (mut operator, _) = enter(&own, &account, None).await;
    let forgotten = operator.browser.cookies();
    own.pass(&clock, Duration::from_mins(50)).await;
    operator.get("/me").await.says("My account");
    own.pass(&clock, Duration::from_mins(11)).await;

    while let Some(node) = own.nodes.pop() {
        node.stop().await;
    }
    let settings = own.data(0).with_extension("toml");
    let config = Config::load(Flags::default(), Some(&settings), Vec::new()).unwrap();
    let alone = start_node_by(&config, Arc::new(Metrics::new()), clock as Arc<dyn Clock>).await.unwrap();

    let open_page = |cookies: &str| own.get(0, "/console/cluster").header("cookie", cookies);
    open_page(&operator.browser.cookies()).await.is(200);
    open_page(&forgotten).await.is(303);
    assert!(!alone.app().is_open());
}
