//! Providers that are down, slow, or respond with nonsense.

use futures_util::future::{join_all, select_all};
use serde_json::json;
use support::harness::eventually;

use super::mock::SECRET;
use super::{FAILED, Stage, click, come_back, open, person, says, with};

#[tokio::test]
async fn nonsense_leads_back_to_the_form_and_tells_the_administrator() {
    let stage = Stage::new(1).await;
    stage.provider("oidc", json!({"create": true})).await;
    let mut browser = stage.browser();
    let mut fails = async |claims, detail: &str| {
        says(stage.visit(&mut browser, "oidc", claims).await, FAILED);
        let failure = stage.last_failure("oidc").await;
        assert!(failure.contains(detail) && !failure.contains(SECRET), "no {detail} in {failure}");
    };
    let echo = json!({"error": "invalid_client", "error_description": SECRET}).to_string();
    for (status, body, detail) in [
        (502, "<html>".to_owned(), "status 502"),
        (302, String::new(), "status 302"),
        (200, "<html>".to_owned(), "JSON"),
        (200, "[]".to_owned(), "without `id_token`"),
        (401, echo, "`invalid_client`"),
        (400, json!({"error": SECRET}).to_string(), "`unknown`"),
        (200, " ".repeat((1 << 20) + 1), "could not be read"),
        (200, json!({"id_token": "eyJhbGciOiJub25lIn0.e30."}).to_string(), "asymmetric"),
    ] {
        stage.mock.state().broken = Some(("/oidc/token", status, body));
        fails(person("ann"), detail).await;
    }
    stage.mock.state().broken = None;
    for (claims, detail) in [
        (json!({"aud": "other"}), "another client"),
        (json!({"nonce": "other"}), "`nonce`"),
        (json!({"iss": "https://other.test"}), "another issuer"),
        (json!({"exp": 1}), "expired"),
        (json!({"sub": ""}), "subject"),
        (json!({"email": null, "userinfo": person("ben")}), "another subject"),
    ] {
        fails(with(person("ann"), claims), detail).await;
    }
    for (name, value, part) in [
        ("iss", "https://other.test", FAILED),
        ("error", "<b>", FAILED),
        ("error", "access_denied", super::CANCELED),
        ("state", "changed", "This page cannot be used here"),
    ] {
        let mut back = stage.mock.authorize(&stage.leave(&mut browser, "oidc", &[]).await, person("ann"));
        back.fields.insert(name.into(), value.into());
        says(come_back(&mut browser, &back).await, part);
    }
    assert_eq!(stage.get("/users").await.items().len(), 1, "only the root user");

    // One provider's `state` is worthless at another's redirect URI, and with a disabled provider.
    stage.provider("google", json!({})).await;
    let mut back = stage.mock.authorize(&stage.leave(&mut browser, "oidc", &[]).await, person("ann"));
    let own = back.url.clone();
    back.url = own.replace("/providers/oidc/", "/providers/google/");
    says(come_back(&mut browser, &back).await, "This page cannot be used here");
    back.url = own;
    stage.api("PATCH", "/identity-providers/oidc", json!({"enabled": false})).await.is(200);
    assert!(!says(come_back(&mut browser, &back).await, FAILED).contains("/providers/oidc/"));
    stage.api("PATCH", "/identity-providers/oidc", json!({"enabled": true})).await.is(200);

    // Without discovery, the form comes back at once. It still leads to the application.
    stage.mock.state().broken = Some(("/google", 503, String::new()));
    let page = says(open(&mut browser, &stage.application.request(&[("idp_hint", "google")])).await, FAILED);
    let tested = stage.api("POST", "/identity-providers/google/test", json!({})).await.is(200);
    assert!(tested.json["ok"] == false && tested.text("detail").contains("503"), "{tested:?}");
    let back = stage.mock.authorize(&click(&mut browser, &page, "oidc").await.unwrap_err(), person("ann"));
    stage.id_token(come_back(&mut browser, &back).await).await;
}

#[tokio::test]
async fn a_provider_that_hangs_delays_only_a_bounded_number_of_its_own_users() {
    const SLOTS: usize = 64;
    let stage = Stage::new(1).await;
    stage.provider("oidc", json!({"create": true})).await;
    stage.provider("google", json!({"create": true})).await;
    let visits = (0..=SLOTS).map(async |_| {
        let mut browser = stage.browser();
        let back = stage.mock.authorize(&stage.leave(&mut browser, "oidc", &[]).await, person("ann"));
        (browser, back)
    });
    // The first fetches the discovery document, which would fill the slots too.
    stage.leave(&mut stage.browser(), "oidc", &[]).await;
    let mut visits = join_all(visits).await;
    stage.mock.state().broken = Some(("/oidc/token", 0, String::new()));
    let (first, _, waiting) =
        select_all(visits.iter_mut().map(|(browser, back)| Box::pin(come_back(browser, back)))).await;
    says(first, FAILED);
    assert!(stage.last_failure("oidc").await.contains("slow"));
    let asked = || stage.mock.state().seen.iter().filter(|path| *path == "/oidc/token").count();
    eventually("full slots", async || (asked() == SLOTS).then_some(())).await;
    stage.sign_in("google", person("ben")).await;
    drop(waiting);
}
