//! Which sessions a sign-out ends, who is notified, and where the browser goes.

use std::sync::Arc;
use std::time::Duration;

use conclave::app::Request;
use conclave::clock::Clock;
use conclave::domain::openid::Base;
use conclave::domain::{Label, Origin};
use conclave::http::query::encode;
use conclave::telemetry::Metrics;
use serde_json::json;
use support::browser::{Browser, posted};
use support::client::Client;
use support::clock::Forward;
use support::harness::{Account, OPENID_BASE, Prepared, TEST_TIMEOUT, World, eventually, is_serving};
use support::nodes::start_node_by;
use support::openid::{Application, CALLBACK};
use tokio::net::TcpListener;
use tokio::time::{Instant, timeout};

const AFTER: &str = "https://orders.stories.test/bye";

async fn application(world: &World, account: &Account) -> Application {
    let application = Application::make(world, account).await;
    let path = format!("/clients/{}", application.id);
    account.send(world, 0, "PATCH", &path, json!({"logout_uris": [AFTER]})).await.is(200);
    application
}

/// Where an application sends a browser to be signed out.
fn leaving(application: &Application, back: &str, more: &[(&str, &str)]) -> String {
    let back = [("post_logout_redirect_uri", back), ("state", "1")];
    format!("{}/logout?{}", application.issuer, encode(&[&back[..], more].concat()))
}

#[tokio::test]
async fn an_old_id_token_leads_back_and_to_registered_addresses_alone() {
    let world = World::new();
    let account = world.account().await;
    let application = application(&world, &account).await;
    let mut browser = Browser::new(&world);
    let code = application.sign_in(&mut browser, &account.email).await;
    let old = application.redeem(0, &code).await.is(200).text("id_token");
    let hint = [("id_token_hint", old.as_str())];
    let back = leaving(&application, AFTER, &hint);
    // Twice, and from another session: that of the token is over.
    for _ in 0..2 {
        assert_eq!(browser.go("GET", &back, &[]).await.unwrap_err(), format!("{AFTER}?state=1"));
    }
    application.sign_in(&mut browser, &account.email).await;
    assert_eq!(browser.go("GET", &back, &[]).await.unwrap_err(), format!("{AFTER}?state=1"));

    for other in [
        "https://other.stories.test/",
        CALLBACK,
        &AFTER[..AFTER.len() - 1],
        &format!("{AFTER}/"),
        &format!("{AFTER}/../x"),
        "//orders.stories.test/bye",
    ] {
        application.sign_in(&mut browser, &account.email).await;
        let page = browser.go("GET", &leaving(&application, other, &hint), &[]).await.unwrap();
        assert!(page.contains("You are signed out") && !page.contains("Back to Orders"), "{other}: {page}");
        assert!(
            page.contains("post-logout redirect URI") && page.contains("is not registered"),
            "{other}: {page}"
        );
        assert!(!is_signed_in(&application, &mut browser).await, "{other}");
    }
}

#[tokio::test]
async fn who_is_signed_out_already_goes_back_to_a_registered_uri() {
    let world = World::new();
    let account = world.account().await;
    let (here, other) = (application(&world, &account).await, Application::make(&world, &account).await);
    for (client, back, goes_back) in [
        (here.id.as_str(), AFTER, true),
        (&here.id, CALLBACK, false),
        (&other.id, AFTER, false),
        ("nobody", AFTER, false),
        ("", AFTER, false),
    ] {
        let path = leaving(&here, back, &[("client_id", client)]);
        let location = Browser::new(&world).go("GET", &path, &[]).await.err();
        assert_eq!(location, goes_back.then(|| format!("{AFTER}?state=1")), "{client} {back}");
    }
}

/// A browser in which this user is signed in, and its ID token.
async fn signed_in(application: &Application, login: &str) -> (Browser, String) {
    let mut browser = Browser::new(&application.client);
    let code = application.sign_in(&mut browser, login).await;
    (browser, application.redeem(0, &code).await.is(200).text("id_token"))
}

async fn is_signed_in(application: &Application, browser: &mut Browser) -> bool {
    let back = browser.go("GET", &application.request(&[("prompt", "none")]), &[]).await.unwrap_err();
    !back.contains("login_required")
}

#[tokio::test]
async fn the_server_of_an_application_ends_a_session_without_its_cookie() {
    let world = World::new();
    let account = world.account().await;
    let application = application(&world, &account).await;
    let path = format!("{}/logout", application.issuer);
    let get = |form: &[(&str, &str)]| world.get(1, format!("{path}?{}", encode(form)));
    let (mut browser, hint) = signed_in(&application, &account.email).await;
    let forged = format!("{}AAAA", &hint[..hint.len() - 4]);
    for form in
        [&[("id_token_hint", forged.as_str())][..], &[("id_token_hint", &hint), ("client_id", "other")]]
    {
        let page = get(form).await.is(400);
        assert!(!String::from_utf8_lossy(&page.body).contains("You are signed out"));
        assert!(is_signed_in(&application, &mut browser).await);
    }
    let page = get(&[("id_token_hint", &hint)]).await.is(200);
    assert!(String::from_utf8_lossy(&page.body).contains("You are signed out"));
    assert!(!is_signed_in(&application, &mut browser).await);

    // It need not follow the redirect.
    let (mut browser, hint) = signed_in(&application, &account.email).await;
    posted(world.post(2, &path), &[("id_token_hint", &hint)]).await.is(303);
    assert!(!is_signed_in(&application, &mut browser).await);
}

#[tokio::test]
async fn a_hint_ends_another_session_only_as_the_successor_of_its_own() {
    let world = World::new();
    let account = world.account().await;
    let application = application(&world, &account).await;
    for name in ["ada", "bob"] {
        account.user(&world, name, &[]).await;
    }
    let path = format!("{}/logout", application.issuer);
    for method in ["GET", "POST"] {
        for (owner, is_over, is_asked) in
            [("bob", true, true), ("bob", false, true), ("ada", false, true), ("ada", true, false)]
        {
            let ((mut hinted, hint), (mut ada, _)) =
                (signed_in(&application, owner).await, signed_in(&application, "ada").await);
            let form = [("id_token_hint", hint.as_str())];
            let url = format!("{path}?{}", encode(&form));
            if is_over {
                hinted.go("GET", &url, &[]).await.unwrap();
            }
            let page = ada.go(method, if method == "GET" { &url } else { &path }, &form).await.unwrap();
            let seen = (page.contains("Sign out?"), is_signed_in(&application, &mut ada).await);
            assert_eq!(seen, (is_asked, is_asked), "{method} {owner} {is_over}");
            assert!(!is_signed_in(&application, &mut hinted).await, "{method} {owner} {is_over}");
        }
    }
}

/// `scripts/clients.sh flows` reads the logout token itself, which takes a certificate that the nodes trust.
#[tokio::test]
async fn an_application_is_called_long_after_the_browser_session_expired() {
    let folder = tempfile::tempdir().unwrap();
    let prepared = Prepared::new(folder.path(), 1, "outbound_allow = ['127.0.0.1']\n");
    let clock = Arc::new(Forward::default());
    let by = Arc::clone(&clock) as Arc<dyn Clock>;
    let node = start_node_by(&prepared.config(0), Arc::new(Metrics::new()), by).await.unwrap();
    eventually("a node that serves", async || is_serving(&node).then_some(())).await;
    let base = Base::new(Label::parse(OPENID_BASE).unwrap());
    let request = Request::once(Instant::now() + TEST_TIMEOUT, Origin::default());
    node.app().set_openid_base(Some(base), &request).await.unwrap();
    let client = Client::new(prepared.http.clone());
    let account = Account::open(&client).await;
    let listening = async |user: &str| {
        let server = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let uri = format!("https://{}/logout", server.local_addr().unwrap());
        account.user(&client, user, &[]).await;
        let application = Application::of(&client, &account, json!({"backchannel_logout_uri": uri})).await;
        (server, signed_in(&application, user).await.1)
    };
    let ((of_dan, _), (of_eve, hint)) = (listening("dan").await, listening("eve").await);
    clock.pass(Duration::from_hours(14));

    let root = account.sign_in(&client, 0, &account.email, support::harness::PASSWORD).await.is(200);
    client.ask(0, "DELETE", account.at("/users/dan")).by(&root.text("access_token")).await.is(204);
    timeout(TEST_TIMEOUT, of_dan.accept()).await.unwrap().unwrap();
    client.get(0, format!("/oidc/{}/logout?id_token_hint={hint}", account.id)).await.is(200);
    timeout(TEST_TIMEOUT, of_eve.accept()).await.unwrap().unwrap();
    node.stop().await;
}
