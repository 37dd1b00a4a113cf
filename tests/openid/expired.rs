//! A password that is too old to sign in with is changed on the way.

use std::sync::Arc;
use std::time::Duration;

use conclave::app::Request;
use conclave::clock::Clock;
use conclave::domain::openid::Base;
use conclave::domain::{Label, Origin};
use conclave::telemetry::Metrics;
use serde_json::json;
use support::browser::{Browser, hidden};
use support::client::Client;
use support::clock::Forward;
use support::harness::{
    Account, NEW_PASSWORD, OPENID_BASE, PASSWORD, Prepared, TEST_TIMEOUT, eventually, is_serving,
};
use support::nodes::start_node_by;
use support::openid::{Application, code_in};
use tokio::time::Instant;

use crate::factors::text;
use crate::pages::filled;

#[tokio::test]
async fn an_expired_password_is_changed_on_the_way_to_the_application() {
    let folder = tempfile::tempdir().unwrap();
    let prepared = Prepared::new(folder.path(), 1, "");
    let clock = Arc::new(Forward::default());
    let by = Arc::clone(&clock) as Arc<dyn Clock>;
    let node = start_node_by(&prepared.config(0), Arc::new(Metrics::new()), by).await.unwrap();
    eventually("a node that serves", async || is_serving(&node).then_some(())).await;
    let base = Base::new(Label::parse(OPENID_BASE).unwrap());
    let request = Request::once(Instant::now() + TEST_TIMEOUT, Origin::default());
    node.app().set_openid_base(Some(base), &request).await.unwrap();
    let client = Client::new(prepared.http.clone());
    let account = Account::open(&client).await;
    account.user(&client, "ann", &[]).await;
    let application = Application::of(&client, &account, json!({})).await;
    let policy = json!({"passwords": {"own": {"max_age_s": 90 * 86_400}}});
    account.send(&client, 0, "PATCH", "/settings", policy).await.is(200);
    // A day more: after the machine has stood still for a moment, the cluster's time may go on 1 % slower than clocks.
    clock.pass(Duration::from_hours(91 * 24));

    let [sign_in, password] = ["sign-in", "password"].map(|page| format!("{}/{page}", application.issuer));
    let mut browser = Browser::new(&client);
    let fields = hidden(&browser.go("GET", &application.request(&[]), &[]).await.unwrap());
    let typed = [("login", "ann"), ("password", PASSWORD)];
    let page = text(&browser.send("POST", &sign_in, &filled(&fields, &typed)).await.is(422));
    assert!(page.contains("Your password has expired") && page.contains("value=\"ann\""), "{page}");
    let fields = hidden(&page);
    let typed = [("login", "ann"), ("current", PASSWORD), ("new", PASSWORD)];
    let page = text(&browser.send("POST", &password, &filled(&fields, &typed)).await.is(422));
    assert!(page.contains("You have used this password before"), "{page}");

    let fields = hidden(&page);
    let typed = [("login", "ann"), ("current", PASSWORD), ("new", NEW_PASSWORD)];
    // Telephones send a form again when they have forgotten its answer.
    for _ in 0..2 {
        let answer = browser.go("POST", &password, &filled(&fields, &typed)).await.unwrap_err();
        application.redeem(0, &code_in(&answer)).await.is(200);
        clock.pass(Duration::from_mins(2));
    }
    account.sign_in(&client, 0, "ann", PASSWORD).await.is(401);
    node.stop().await;
}
