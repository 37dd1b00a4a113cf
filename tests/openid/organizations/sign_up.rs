//! Users who create their own organization.

use serde_json::{Value, json};
use support::harness::{Account, OPENID_BASE, Own, PASSWORD};

use super::{DENIED, Product, required};
use crate::providers::set_base;

const CREATE: &str = "Create your organization";

fn with_sign_up(mode: &str) -> Value {
    json!({"organizations": mode, "organization_sign_up": true})
}

#[tokio::test]
async fn a_new_user_names_an_organization_and_becomes_its_administrator() {
    let product = Product::new(with_sign_up("optional")).await;
    product.send("PATCH", "/settings", json!({"registration": {"open": true, "roles": []}})).await.is(200);

    let mut slugs = Vec::new();
    for (user, name) in [("nia", "Müller & Söhne GmbH"), ("omar", "Acme"), ("yui", "株式会社")] {
        let email = format!("{user}@new.test");
        let mut tab = product.begin(&[("prompt", "create")]).await;
        tab.says("Create an account").submit(&[("email", &email), ("new", PASSWORD)]).await.says(CREATE);
        assert_eq!(tab.submit(&[("name", " ")]).await.says("Enter a name.").status, 422);
        tab.submit(&[("name", name)]).await;

        let slug = product.signed_in_to(&tab).await.as_str().unwrap().to_owned();
        assert_eq!(product.get(&format!("/organizations/{slug}")).await.is(200).json["name"], name);
        let members = product.get(&format!("/organizations/{slug}/members")).await.is(200);
        assert_eq!(members.items()[0]["administrator"], true, "{members:?}");
        slugs.push(slug);
    }
    assert_eq!(slugs[0], "muller-sohne-gmbh");
    assert!(slugs[1].starts_with("acme-"), "{slugs:?}");
}

#[tokio::test]
async fn the_page_is_only_for_users_without_an_organization_at_a_client_that_allows_it() {
    let product = Product::new(with_sign_up("required")).await;
    assert_eq!(product.signed_in_to(&product.sign_in("ann", &[]).await).await, "acme");
    product.sign_in("sam", &[("organization", "acme")]).await.says(DENIED);

    let mut tab = product.sign_in("sam", &[]).await;
    tab.says(CREATE);
    let path = format!("/clients/{}", product.application.id);
    product.send("PATCH", &path, json!({"organization_sign_up": false})).await.is(200);
    assert_eq!(tab.submit(&[("name", "Initech")]).await.status, 403);
    product.get("/organizations/initech").await.is(404);

    product.send("PATCH", &path, with_sign_up("off")).await.is(400);
    product.send("PATCH", &path, required()).await.is(200);
}

#[tokio::test]
async fn a_form_that_is_sent_twice_creates_one_organization() {
    let product = Product::new(with_sign_up("required")).await;
    let mut tab = product.sign_in("sam", &[]).await;
    let (url, page) = (tab.url.clone(), tab.page.clone());
    for _ in 0..2 {
        (tab.url, tab.page) = (url.clone(), page.clone());
        tab.submit(&[("name", "Initech")]).await;
        assert_eq!(product.signed_in_to(&tab).await, "initech");
    }
    assert_eq!(product.get("/organizations").await.items().len(), 3);
}

#[tokio::test]
async fn an_ip_address_creates_few_organizations() {
    let cluster = Own::start(1, "rate_limit_register = '1/hour'\n").await;
    set_base(&cluster.nodes[0], OPENID_BASE).await;
    let product = Product::of(&cluster, Account::open(&cluster).await, with_sign_up("required")).await;
    product.account.user(&cluster, "tom", &[]).await;

    let mut tab = product.sign_in("sam", &[]).await;
    assert_eq!(product.signed_in_to(tab.submit(&[("name", "Initech")]).await).await, "initech");
    let mut tab = product.sign_in("tom", &[]).await;
    assert_eq!(tab.submit(&[("name", "Hooli")]).await.says("Too many attempts").status, 429);
}
