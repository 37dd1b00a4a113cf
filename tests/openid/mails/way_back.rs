//! A flow that began at an application ends there or at a link to it, and any other at `/me`.

use std::sync::Arc;
use std::time::Duration;

use conclave::http::query::encode;
use serde_json::{Value, json};
use support::clock::Forward;
use support::harness::sending::send_mails_to;
use support::harness::{Account, NEW_PASSWORD, OPENID_BASE, Own, PASSWORD, eventually};
use support::mailbox::Mailbox;

use super::tab::Tab;
use super::{Post, address, link_in};

const HOME: &str = "https://orders.stories.test/";
const CALLBACK: &str = "https://orders.stories.test/callback";
const STAGING: &str = "https://staging.stories.test/callback";

/// An account with open registration, sign-in by email, and the application `orders`.
pub(super) async fn shop(post: &Post) -> Account {
    let account = Account::open(post).await;
    let open = json!({"registration": {"open": true, "roles": []}, "sign_in_by_mail": true});
    account.send(post, 0, "PATCH", "/settings", open).await.is(200);
    let client = json!({"id": "orders", "name": "Orders", "redirect_uris": [CALLBACK, STAGING]});
    account.send(post, 0, "POST", "/clients", client).await.is(201);
    account
}

/// The sign-in page of a request of `orders`.
pub(super) async fn at_application(post: &Post, account: &Account, more: &[(&str, &str)]) -> Tab {
    let mut query =
        vec![("client_id", "orders"), ("response_type", "code"), ("scope", "openid"), ("state", "s1")];
    query.extend([
        ("code_challenge", "E9Melhoa2OwvFrEMTJguCHaoeK1t8URWbuGJSstw-cM"),
        ("code_challenge_method", "S256"),
    ]);
    query.extend(more);
    if more.iter().all(|(name, _)| *name != "redirect_uri") {
        query.push(("redirect_uri", CALLBACK));
    }
    let mut tab = Tab::new(post);
    tab.open(&format!("/oidc/{}/authorize?{}", account.id, encode(&query))).await;
    tab
}

/// Registers a new address on the sign-in page, and returns the link in its email.
async fn register(post: &Post, tab: &mut Tab) -> String {
    let email = address("new");
    tab.follow("Create an account").await.submit(&[("email", &email)]).await.says("Check your email");
    link_in(&post.letter(&email, "registration").await)
}

#[track_caller]
fn has_code(tab: &Tab) {
    assert!(
        tab.url.starts_with(&format!("{CALLBACK}?code=")) && tab.url.contains("state=s1"),
        "{}{}",
        tab.url,
        tab.page
    );
}

#[tokio::test]
async fn the_email_and_its_page_have_the_theme_of_the_application() {
    let post = Post::new();
    let account = shop(&post).await;
    let theme = json!({"brand": {"name": "Trailhead", "color": "#a8482a"}, "layout": "split"});
    account.send(&post, 0, "PUT", "/themes/shop", theme).await.is(201);
    account.send(&post, 0, "PATCH", "/clients/orders", json!({"theme": "shop"})).await.is(200);

    let email = address("new");
    at_application(&post, &account, &[])
        .await
        .follow("Create an account")
        .await
        .submit(&[("email", &email)])
        .await;
    let letter = post.letter(&email, "Trailhead").await;
    assert!(letter.html.contains("bgcolor=\"#a8482a\""), "{}", letter.html);
    Tab::new(&post).open(&link_in(&letter)).await.says("data-layout=\"split\"");
}

#[tokio::test]
async fn the_browser_that_registers_continues_the_request_once() {
    let post = Post::new();
    let account = shop(&post).await;
    let mut tab = at_application(&post, &account, &[]).await;
    let link = register(&post, &mut tab).await;
    tab.open(&link).await.submit(&[("new", "short")]).await.says("at least");
    has_code(tab.submit(&[("new", PASSWORD)]).await);
    assert_eq!(tab.open(&link).await.says("no longer valid").way_on(), HOME);
    let sign_in = format!("/oidc/{}/sign-in?client_id=orders", account.id);
    tab.open(&sign_in).await.submit(&[("login", &account.email), ("password", PASSWORD)]).await;
    assert_eq!(tab.url, HOME, "the application gets no second response");
}

#[tokio::test]
async fn another_browser_gets_a_link_to_the_site_where_the_flow_began() {
    let post = Post::new();
    let account = shop(&post).await;
    let mut first = at_application(&post, &account, &[("redirect_uri", STAGING)]).await;
    let link = register(&post, &mut first).await;
    let mut other = Tab::new(&post);
    other.open(&link).await.submit(&[("new", PASSWORD)]).await.says("Back to Orders");
    assert_eq!(other.way_on(), "https://staging.stories.test/");

    let (used, _) = link.split_once('&').unwrap();
    for site in ["https://other.test", "https://orders.stories.test@other.test", "javascript:x", "https://"] {
        let query = encode(&[("client_id", "orders"), ("site", site)]);
        assert_eq!(other.open(&format!("{used}&{query}")).await.way_on(), HOME, "{site} is not registered");
    }
    let me = format!("{OPENID_BASE}/me/{}", account.id);
    assert_eq!(other.open(&format!("{used}&client_id=unknown")).await.way_on(), me);
    let home = json!({"home_page": "https://orders.stories.test/start"});
    account.send(&post, 0, "PATCH", "/clients/orders", home).await.is(200);
    assert_eq!(other.open(&link).await.way_on(), "https://orders.stories.test/start");
}

#[tokio::test]
async fn a_flow_that_began_elsewhere_ends_at_me() {
    let post = Post::new();
    let account = shop(&post).await;
    // The request of an earlier flow is not continued.
    let mut tab = at_application(&post, &account, &[]).await;
    register(&post, &mut tab).await;
    let email = address("invited");
    account.send(&post, 0, "POST", "/invitations", json!({"emails": [email]})).await.is(201);
    tab.open(&link_in(&post.letter(&email, "invitation").await)).await.submit(&[("new", PASSWORD)]).await;
    assert_eq!(tab.says("My account").url, format!("/me/{}", account.id));
    for page in ["link?t=none", "consent?r=none", "authorize", "no-such-page"] {
        tab.open(&format!("/oidc/{}/{page}", account.id)).await.go_on().await.says("My account");
    }
}

#[tokio::test]
async fn a_password_reset_leads_back_in_both_browsers() {
    let post = Post::new();
    let account = shop(&post).await;
    for name in ["first", "second"] {
        let (_, email) = post.user(&account, name).await;
        let mut tab = at_application(&post, &account, &[]).await;
        tab.follow("Forgot your password?").await.submit(&[("login", name)]).await;
        if name == "second" {
            tab = Tab::new(&post);
        }
        let link = link_in(&post.letter(&email, "new password").await);
        tab.open(&link).await.submit(&[("new", NEW_PASSWORD)]).await.go_on().await.says("Sign in to Orders");
        tab.submit(&[("login", name), ("password", NEW_PASSWORD)]).await;
        if name == "second" { assert_eq!(tab.url, HOME) } else { has_code(&tab) }
    }
}

#[tokio::test]
async fn the_newest_code_signs_in_however_often_the_button_was_pressed() {
    let post = Post::new();
    let account = shop(&post).await;
    // The fourth press sends no email.
    for (name, presses, newest) in [("ann", 1, 1), ("bob", 3, 2)] {
        let (_, email) = post.user(&account, name).await;
        let mut tab = Tab::new(&post);
        tab.open(&format!("/me/{}", account.id)).await.submit_to("email-code", &[("login", name)]).await;
        for press in 0..presses {
            post.code(&email, press).await;
            tab.submit(&[("again", "yes")]).await;
        }
        tab.submit(&[("code", &post.code(&email, newest).await)]).await.says("My account");
    }
    // A phone loads the page anew when its user returns from the email.
    let mut tab = at_application(&post, &account, &[]).await;
    let url = tab.submit_to("email-code", &[("login", "ann")]).await.url.clone();
    has_code(tab.open(&url).await.submit(&[("login", "ann"), ("password", PASSWORD)]).await);
}

#[tokio::test]
async fn an_application_links_to_the_pages_of_a_user_with_its_id() {
    let post = Post::new();
    let account = shop(&post).await;
    post.user(&account, "ann").await;
    let (mut tab, new, factors) = (Tab::new(&post), address("new"), format!("/oidc/{}/factors", account.id));
    tab.open(&format!("{factors}?client_id=orders"))
        .await
        .submit(&[("login", "ann"), ("password", PASSWORD)])
        .await;
    assert_eq!(tab.says("Two-step verification").way_on(), HOME);
    tab.go("POST", &factors, &[("step", "confirm_address"), ("email", &new)]).await;
    let link = link_in(&post.letter(&new, "Confirm").await);
    assert_eq!(Tab::new(&post).open(&link).await.submit(&[]).await.says("has been confirmed").way_on(), HOME);
    tab.open(&format!("/me/{}", account.id)).await.open(&factors).await;
    assert!(!tab.page.contains("Back to Orders"), "{}", tab.page);
}

#[tokio::test]
async fn a_form_that_is_sent_again_sends_one_email() {
    let post = Post::new();
    let account = shop(&post).await;
    post.user(&account, "ann").await;
    for (page, field, typed) in
        [("registration", "email", address("new")), ("reset", "login", "ann".to_owned())]
    {
        let mut tab = Tab::new(&post);
        let form = tab.open(&format!("/oidc/{}/{page}", account.id)).await.page.clone();
        for _ in 0..2 {
            tab.page.clone_from(&form);
            tab.submit(&[(field, &typed)]).await.says("Check your email");
        }
    }
    let listed = account.ask(&post, 0, "GET", "/mail").await.is(200);
    let kinds: Vec<&Value> = listed.items().iter().map(|mail| &mail["kind"]).collect();
    assert_eq!(kinds, ["new_password", "registration"]);
}

#[tokio::test]
async fn after_a_long_wait_every_page_still_links_to_the_application() {
    let clock = Arc::new(Forward::default());
    let (own, mailbox) = (Own::start_by(1, &clock).await, Mailbox::open().await);
    send_mails_to(&own.nodes[0], &mailbox.url()).await;
    let post = Post { client: support::client::Client::clone(&own), mailbox };
    let account = shop(&post).await;
    let mut tab = at_application(&post, &account, &[]).await;
    let link = register(&post, &mut tab).await;
    let mut late = at_application(&post, &account, &[("redirect_uri", STAGING)]).await;
    let unused = register(&post, &mut late).await;
    tab.open(&link).await;

    clock.pass(Duration::from_hours(2));
    // The time of the cluster passes with its next command.
    account.sign_in(&post, 0, &account.email, PASSWORD).await.is(200);
    assert_eq!(tab.submit(&[("new", PASSWORD)]).await.says("has been created").way_on(), HOME);
    assert_eq!(late.go_on().await.says("This page has expired").way_on(), "https://staging.stories.test/");

    clock.pass(Duration::from_hours(9 * 24));
    account.sign_in(&post, 0, &account.email, PASSWORD).await.is(200);
    late.open(&unused)
        .await
        .says("no longer valid")
        .go_on()
        .await
        .follow("Cancel")
        .await
        .says("Sign in to Orders");
    assert_eq!(late.status, 200);
}

#[tokio::test]
async fn the_email_about_an_approval_leads_back_too() {
    let post = Post::new();
    let account = shop(&post).await;
    account.send(&post, 0, "PATCH", "/settings", json!({"registration_needs_approval": true})).await.is(200);
    let (mut tab, email) = (at_application(&post, &account, &[]).await, address("new"));
    tab.follow("Create an account").await.submit(&[("email", &email)]).await;
    tab.open(&link_in(&post.letter(&email, "registration").await)).await.submit(&[("new", PASSWORD)]).await;
    assert_eq!(tab.says("An administrator has to").way_on(), HOME);
    account.ask(&post, 1, "POST", &format!("/users/{email}/enable")).await.is(200);
    let link = eventually("the email about the approval", async || {
        let texts = post.letters(&email).into_iter().map(|letter| letter.text).collect::<Vec<_>>().join("\n");
        texts.lines().find(|line| line.contains("/sign-in?")).map(str::to_owned)
    })
    .await;
    let typed = [("login", email.as_str()), ("password", PASSWORD)];
    assert_eq!(Tab::new(&post).open(&link).await.submit(&typed).await.url, HOME);
    has_code(tab.open(&link).await.submit(&typed).await);
}
