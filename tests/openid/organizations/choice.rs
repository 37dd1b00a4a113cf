//! Which organization a request is for.

use conclave::http::query::encode;
use serde_json::json;
use support::browser::posted;
use support::harness::PASSWORD;
use support::openid::{CALLBACK, CHALLENGE};
use support::tokens::claims;

use super::{CHOOSE, DENIED, Product, required};
use crate::factors::{all_between, enrol};
use crate::mails::tab::Tab;

/// keycloak#43635.
#[tokio::test]
async fn one_membership_needs_no_click_and_a_second_one_keeps_the_claim() {
    let product = Product::new(required()).await;
    let mut tab = product.sign_in("ann", &[]).await;
    assert_eq!(product.signed_in_to(&tab).await, "acme");

    product.set_member("globex", "ann", "viewer").await;
    tab.open(&product.application.request(&[("prompt", "none")])).await;
    assert!(tab.url.contains("error=interaction_required"), "{}", tab.url);

    tab.open(&product.application.request(&[])).await.says(CHOOSE).says("Acme").says("Globex");
    tab.submit(&[("organization", &product.globex)]).await;
    assert_eq!(product.signed_in_to(&tab).await, "globex");
}

#[tokio::test]
async fn a_user_without_an_organization_passes_only_where_it_is_optional() {
    let product = Product::new(required()).await;
    let mut tab = product.sign_in("sam", &[]).await;
    assert_eq!(tab.says("You do not have access to Orders").says("Ask for an invitation").status, 403);
    tab.open(&product.application.request(&[("prompt", "none")])).await;
    assert!(tab.url.contains("error=access_denied"), "{}", tab.url);

    let path = format!("/clients/{}", product.application.id);
    product.send("PATCH", &path, json!({"organizations": "optional"})).await.is(200);
    tab.open(&product.application.request(&[])).await;
    assert!(product.signed_in_to(&tab).await.is_null());
    tab.open(&product.application.request(&[("organization", "acme")])).await.says(DENIED);
}

#[tokio::test]
async fn a_client_without_organizations_ignores_the_parameter() {
    let product = Product::new(json!({})).await;
    let tab = product.sign_in("carla", &[("organization", "nowhere")]).await;
    assert!(product.signed_in_to(&tab).await.is_null());
}

#[tokio::test]
async fn a_stranger_and_an_unknown_organization_get_the_same_page() {
    let product = Product::new(required()).await;
    let mut tab = product.sign_in("ann", &[]).await;
    let mut pages = Vec::new();
    for organization in ["globex", &product.globex, "nowhere", "not a slug"] {
        let parameter = ("organization", organization);
        assert_eq!(tab.open(&product.application.request(&[parameter])).await.says(DENIED).status, 403);
        let sealed = all_between(&tab.page, "sign-in?r=", "\"")[0];
        pages.push(tab.page.replace(sealed, ""));

        tab.open(&product.application.request(&[parameter, ("prompt", "none")])).await;
        assert!(tab.url.contains("error=access_denied"), "{}", tab.url);
    }
    pages.dedup();
    assert_eq!(pages.len(), 1, "{pages:#?}");
}

/// zitadel#8588.
#[tokio::test]
async fn no_parameter_or_page_changes_a_requested_organization() {
    let product = Product::new(json!({"organizations": "required", "consent": "ask"})).await;
    let mut tab = product.begin(&[("organization", "globex"), ("login_hint", "carla@acme.test")]).await;
    let other = ("organization", product.acme.as_str());
    tab.submit(&[("login", "carla"), ("password", PASSWORD), other]).await.says("Allow Orders");
    tab.submit_to("organization", &[other]).await.says("Allow Orders");
    tab.submit(&[("answer", "allow"), other]).await;
    assert_eq!(product.signed_in_to(&tab).await, "globex");
}

#[tokio::test]
async fn the_choice_is_limited_to_the_users_own_organizations() {
    let product = Product::new(required()).await;
    let initech = product.send("POST", "/organizations", json!({"slug": "initech", "name": "Initech"})).await;
    let mut tab = product.sign_in("carla", &[]).await;
    assert!(!tab.says(CHOOSE).page.contains("Initech"));
    tab.submit(&[("organization", &initech.is(201).text("id"))]).await.says(CHOOSE);
}

#[tokio::test]
async fn a_pushed_request_keeps_its_organization() {
    let product = Product::new(required()).await;
    let application = &product.application;
    let form = [
        ("client_id", application.id.as_str()),
        ("client_secret", &application.secret),
        ("redirect_uri", CALLBACK),
        ("response_type", "code"),
        ("scope", "openid"),
        ("state", "a b&c"),
        ("code_challenge", CHALLENGE),
        ("code_challenge_method", "S256"),
        ("organization", "globex"),
    ];
    let pushed = posted(product.client.post(0, format!("{}/par", application.issuer)), &form).await.is(201);

    let uri = pushed.text("request_uri");
    let query = encode(&[("client_id", &application.id), ("request_uri", &uri), ("organization", "acme")]);
    let mut tab = Tab::new(&product.client);
    tab.open(&format!("{}/authorize?{query}", application.issuer)).await;
    tab.submit(&[("login", "carla"), ("password", PASSWORD)]).await;
    assert_eq!(product.signed_in_to(&tab).await, "globex");
}

#[tokio::test]
async fn switching_needs_a_factor_only_where_the_organization_requires_one() {
    let product = Product::new(required()).await;
    product.send("PATCH", "/organizations/globex", json!({"require": "aal2"})).await.is(200);
    let of_globex = product.application.request(&[("organization", "globex")]);
    let mut tab = product.sign_in("carla", &[("organization", "acme")]).await;
    assert_eq!(product.signed_in_to(&tab).await, "acme");
    assert_eq!(tab.open(&of_globex).await.says("two-step verification").status, 403);

    let (phone, _) = enrol(&mut tab.browser, &format!("{}/factors", product.application.issuer)).await;
    let mut tab = product.sign_in("carla", &[("organization", "globex")]).await;
    tab.submit(&[("code", &phone.code(1))]).await;
    let token = claims(&product.redeem(&tab).await.text("id_token"));
    assert_eq!((&token["org_name"], &token["acr"]), (&json!("globex"), &json!("aal2")));
}
