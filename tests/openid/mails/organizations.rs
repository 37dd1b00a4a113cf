//! Invitations to an organization, and a sign-up that goes through an email.

use conclave::dev::ParsedMail;
use serde_json::{Value, json};
use support::harness::{Account, NEW_PASSWORD, PASSWORD};

use super::tab::Tab;
use super::{Post, address, link_in};
use crate::organizations::{Product, required};

const HOME: &str = "https://orders.stories.test/";

async fn open_product(post: &Post, settings: Value) -> Product {
    Product::of(post, Account::open(post).await, settings).await
}

/// Grace, an administrator of Globex, invites this address.
async fn invite(post: &Post, product: &Product, email: &str) -> ParsedMail {
    let grace = json!({"name": "grace", "first_name": "Grace", "last_name": "Otieno", "password": PASSWORD});
    product.send("POST", "/users", grace).await.is(201);
    product.send("PUT", "/organizations/globex/members/grace", json!({"administrator": true})).await;

    let grace = product.account.member(post, "grace").await;
    let request = post.post(1, product.account.at("/organizations/globex/invitations")).by(&grace.token);
    let reply = request.json(&json!({"emails": [email], "roles": ["editor"]})).await;
    assert!(reply.status < 300, "{reply:?}");
    post.letter(email, "Your invitation").await
}

#[tokio::test]
async fn a_new_user_joins_and_gets_a_way_to_the_product() {
    let post = Post::new();
    let product = open_product(&post, required()).await;
    let letter = invite(&post, &product, &address("new")).await;
    assert_eq!(letter.subject, "Your invitation to Globex");
    assert!(letter.text.contains("Invited by: Grace Otieno"), "{}", letter.text);

    let mut tab = Tab::new(&post);
    tab.open(&link_in(&letter)).await.says("Join Globex").submit(&[("new", PASSWORD)]).await;
    assert_eq!(tab.way_on(), HOME);
    assert_eq!(product.signed_in_to(tab.open(&product.application.request(&[])).await).await, "globex");
}

#[tokio::test]
async fn an_existing_user_accepts_after_her_own_sign_in() {
    let post = Post::new();
    let product = open_product(&post, required()).await;
    let (_, email) = post.user(&product.account, "eve").await;
    let link = link_in(&invite(&post, &product, &email).await);
    post.open_often(&link).await;

    // Neither the link alone nor another user accepts it, and it sets no password.
    let (path, query) = link.split_once("?t=").unwrap();
    let token = query.split('&').next().unwrap();
    let mut other = product.sign_in("ann", &[]).await;
    for tab in [&mut Tab::new(&post), &mut other] {
        for step in ["invitation", "join"] {
            tab.go("POST", path, &[("t", token), ("step", step), ("new", NEW_PASSWORD)]).await;
            assert!(!tab.page.contains("You are now a member"), "{}", tab.page);
        }
    }
    assert_eq!(product.get("/organizations/globex/members").await.items().len(), 2);

    let mut tab = Tab::new(&post);
    tab.open(&link).await.says("Join Globex").go_on().await;
    tab.submit(&[("login", &email), ("password", PASSWORD)]).await.says("Accept the invitation");
    assert_eq!(tab.submit(&[]).await.says("You are now a member of Globex").way_on(), HOME);
    assert_eq!(product.signed_in_to(tab.open(&product.application.request(&[])).await).await, "globex");
    tab.open(&link).await.says("no longer valid");
}

#[tokio::test]
async fn the_name_of_an_organization_forms_no_link() {
    let post = Post::new();
    let product = open_product(&post, required()).await;
    let name = json!({"name": "<b>Pay at billing.stories.test</b>"});
    product.send("PATCH", "/organizations/globex", name).await.is(200);

    let letter = invite(&post, &product, &address("new")).await;
    assert_eq!(letter.subject, "Your invitation to globex");
    assert!(!letter.text.contains("billing"), "{}", letter.text);
    assert!(!Tab::new(&post).open(&link_in(&letter)).await.says("Pay at").page.contains("<b>Pay"));
}

#[tokio::test]
async fn a_sign_up_survives_the_link_in_this_browser_and_in_another() {
    let post = Post::new();
    let product =
        open_product(&post, json!({"organizations": "optional", "organization_sign_up": true})).await;
    product.send("PATCH", "/settings", json!({"registration": {"open": true, "roles": []}})).await.is(200);

    for (name, is_same_browser) in [("initech", true), ("hooli", false)] {
        let email = address(name);
        let mut tab = product.begin(&[("prompt", "create")]).await;
        tab.submit(&[("email", &email)]).await.says("Check your email");
        if !is_same_browser {
            tab = Tab::new(&post);
        }

        tab.open(&link_in(&post.letter(&email, "registration").await)).await;
        tab.submit(&[("new", PASSWORD)]).await.says("Create your organization");
        tab.submit(&[("name", name)]).await;
        if !is_same_browser {
            assert_eq!(tab.url, HOME);
            tab.open(&product.application.request(&[])).await;
        }
        assert_eq!(product.signed_in_to(&tab).await, name);
    }
}

#[tokio::test]
async fn an_invitation_leads_to_the_application_that_it_names() {
    const OTHER_HOME: &str = "https://projects.stories.test/";
    let post = Post::new();
    let product = open_product(&post, required()).await;
    let callback = format!("{OTHER_HOME}callback");
    let projects = json!({"id": "projects", "name": "Projects", "redirect_uris": [callback], "organizations": "required"});
    product.send("POST", "/clients", projects).await.is(201);

    let email = address("named");
    let invitation = json!({"emails": [email], "application": "projects"});
    product.send("POST", "/organizations/globex/invitations", invitation).await.is(201);

    let letter = post.letter(&email, "Your invitation").await;
    assert!(letter.text.contains("Projects"), "{}", letter.text);
    let mut tab = Tab::new(&post);
    tab.open(&link_in(&letter)).await.submit(&[("new", PASSWORD)]).await;
    assert_eq!(tab.way_on(), OTHER_HOME);
}
