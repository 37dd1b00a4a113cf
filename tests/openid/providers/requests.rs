//! What applications and our own pages ask of a sign-in through a provider: parameters, MFA, and access rules.

use std::time::Duration;

use serde_json::json;
use support::browser::posted;
use support::harness::PASSWORD;
use support::openid::Application;
use support::phone::Phone;

use super::mock::parameters;
use super::{Stage, all_between, click, come_back, follow, open, person, says, with};
use crate::visitors::demand;

#[tokio::test]
async fn prompts_and_hints_reach_the_provider() {
    let stage = Stage::new(1).await;
    stage.provider("oidc", json!({"create": true, "exclusive": true, "domains": ["acme.test"]})).await;
    stage.provider("google", json!({})).await;
    stage.provider("github", json!({})).await;
    for (provider, sent, name, expected) in [
        ("oidc", ("scope", "openid"), "prompt", None),
        ("oidc", ("prompt", "login"), "prompt", Some("login")),
        ("oidc", ("max_age", "90"), "max_age", Some("90")),
        ("oidc", ("login_hint", "a+b@other.test"), "login_hint", Some("a+b@other.test")),
        ("google", ("prompt", "login"), "prompt", Some("select_account")),
        ("google", ("max_age", "90"), "max_age", None),
        ("github", ("login_hint", "cleo"), "login", Some("cleo")),
    ] {
        let url = stage.leave(&mut stage.browser(), provider, &[sent]).await;
        assert_eq!(parameters(&url).get(name).map(String::as_str), expected, "{provider} {sent:?}");
    }
    let begin =
        async |more: &[(&str, &str)]| open(&mut stage.browser(), &stage.application.request(more)).await;
    for (hint, to) in [
        (("idp_hint", "google"), "/google/"),
        (("kc_idp_hint", "github"), "/github/"),
        (("login_hint", "x@ACME.test"), "/oidc/"),
    ] {
        assert!(
            begin(&[hint]).await.unwrap_err().starts_with(&format!("{}{to}", stage.mock.origin)),
            "{hint:?}"
        );
    }
    says(begin(&[("idp_hint", "unknown")]).await, "name=\"password\"");
    assert!(
        begin(&[("idp_hint", "google"), ("prompt", "none")]).await.unwrap_err().contains("login_required")
    );
    let Application { id, secret, .. } = &stage.application;
    let fields = parameters(&stage.application.request(&[("idp_hint", "google"), ("client_secret", secret)]));
    let fields: Vec<(&str, &str)> =
        fields.iter().map(|(name, value)| (name.as_str(), value.as_str())).collect();
    let pushed = posted(stage.client.post(0, stage.at("par")), &fields).await.is(201).text("request_uri");
    let url = format!("{}?client_id={id}&request_uri={pushed}", stage.at("authorize"));
    assert!(open(&mut stage.browser(), &url).await.unwrap_err().contains("/google/authorize"));

    // Our `auth_time` is the provider's. One that is too old ends on a page.
    let (mut browser, hour_ago) = (stage.browser(), stage.mock.now_s() - 3_600);
    let earlier = || with(person("ann"), json!({"auth_time": hour_ago}));
    assert_eq!(
        stage.id_token(stage.visit(&mut browser, "oidc", earlier()).await).await["auth_time"],
        hour_ago
    );
    let url = open(&mut browser, &stage.application.request(&[("max_age", "60"), ("idp_hint", "oidc")]))
        .await
        .unwrap_err();
    let page = says(
        come_back(&mut browser, &stage.mock.authorize(&url, earlier())).await,
        "did not ask you to sign in again",
    );
    let back = stage.mock.authorize(&click(&mut browser, &page, "oidc").await.unwrap_err(), person("ann"));
    assert!(
        stage.id_token(come_back(&mut browser, &back).await).await["auth_time"].as_u64().unwrap() > hour_ago
    );

    // After a sign-out, the provider asks for the account. A long request travels in cookies.
    browser.send("POST", &stage.at("logout"), &[("confirmed", "yes")]).await.is(200);
    let state = "s".repeat(4_000);
    let url = stage.leave(&mut browser, "oidc", &[("state", &state)]).await;
    assert!(url.len() < 1_000 && parameters(&url)["prompt"] == "select_account", "{url}");
    assert!(
        come_back(&mut browser, &stage.mock.authorize(&url, person("ann")))
            .await
            .unwrap_err()
            .contains(&state)
    );
    assert!(browser.cookies().len() < 1_000 && !browser.cookies().contains("=yes"), "{}", browser.cookies());
}

#[tokio::test]
async fn a_phone_meets_required_mfa_after_the_provider() {
    let (stage, gateway) = (Stage::new(1).await, support::sms_gateway::Gateway::open());
    stage.provider("oidc", json!({"create": true, "domains": ["acme.test"]})).await;
    stage.api("PUT", "/sms", gateway.settings("http")).await.is(200);
    let settings =
        json!({"second_factor": {"required": true}, "confirm": true, "second_factor_kinds": ["totp", "sms"]});
    stage.api("PATCH", "/settings", settings).await.is(200);
    let mut browser = stage.browser();
    let page = says(stage.visit(&mut browser, "oidc", person("ann")).await, "Add a phone number");
    let page =
        stage.submit(&mut browser, &page, &[("sms", "new"), ("phone", "+447700900123")]).await.unwrap();
    says(stage.submit(&mut browser, &page, &[("code", &gateway.code())]).await, "Recovery codes");

    stage.clock.pass(std::time::Duration::from_secs(31));
    let mut browser = stage.browser();
    let page = says(stage.visit(&mut browser, "oidc", person("ann")).await, "Text me a code");
    let page = stage.submit(&mut browser, &page, &[("sms", "newest")]).await.unwrap();
    let token = stage.id_token(stage.submit(&mut browser, &page, &[("code", &gateway.code())]).await).await;
    assert_eq!((&token["acr"], &token["amr"]), (&json!("aal2"), &json!(["fed", "sms", "mfa"])));
}

#[tokio::test]
async fn our_mfa_and_access_rules_follow_the_provider() {
    let stage = Stage::new(1).await;
    stage.provider("oidc", json!({"create": true, "link": "verified-email", "domains": ["acme.test"]})).await;
    let ann = stage.user("ann").await;
    let phone =
        Phone::enrol(&stage.client, &stage.account, &stage.account.member(&stage.client, "ann").await.token)
            .await;
    let with_mfa = |name| with(person(name), json!({"amr": ["pwd", "mfa"]}));

    // The link is stored only with the session.
    let mut browser = stage.browser();
    let back = stage.mock.authorize(&stage.leave(&mut browser, "oidc", &[]).await, with_mfa("ann"));
    says(come_back(&mut browser, &back).await, "Code from your authenticator app");
    // A reload of that page gets a new code from the provider, but only once.
    let url = come_back(&mut browser, &back).await.unwrap_err();
    let back = stage.mock.authorize(&url, with_mfa("ann"));
    let page = says(come_back(&mut browser, &back).await, "Code from your authenticator app");
    says(come_back(&mut browser, &back).await, super::FAILED);
    let page =
        says(stage.submit(&mut browser, &page, &[("code", &phone.wrong_code())]).await, "This code is wrong");
    assert!(stage.subjects(&ann).await.is_empty());
    stage.submit(&mut browser, &page, &[("code", &phone.code(1)), ("remember", "yes")]).await.ok();
    let token = stage.id_token(open(&mut browser, &stage.application.request(&[])).await).await;
    assert_eq!((&token["acr"], &token["amr"]), (&json!("aal2"), &json!(["fed", "otp", "mfa"])));
    assert_eq!(stage.subjects(&ann).await, ["sub-ann"]);
    browser.send("POST", &stage.at("logout"), &[("confirmed", "yes")]).await.is(200);
    let token = stage.id_token(stage.visit(&mut browser, "oidc", person("ann")).await).await;
    assert_eq!((&token["acr"], &token["amr"]), (&json!("aal1"), &json!(["fed"])), "on a remembered device");

    stage.api("PATCH", "/identity-providers/oidc", json!({"trust_mfa": true})).await.is(200);
    let token = stage.sign_in("oidc", with_mfa("ann")).await;
    assert_eq!((&token["acr"], &token["amr"]), (&json!("aal2"), &json!(["fed", "mfa"])));
    says(stage.visit(&mut stage.browser(), "oidc", person("ann")).await, "Code from your authenticator app");
    let mut browser = stage.browser();
    let url = stage.leave(&mut browser, "oidc", &[("acr_values", "phr")]).await;
    says(come_back(&mut browser, &stage.mock.authorize(&url, with_mfa("ann"))).await, "name=\"flow\"");

    let client = format!("/clients/{}", stage.application.id);
    stage.api("PATCH", &client, json!({"access": {"users": ["ann"]}})).await.is(200);
    says(stage.visit(&mut stage.browser(), "oidc", person("ben")).await, "You do not have access to Orders");
    stage.api("PATCH", &client, json!({"access": null})).await.is(200);

    // A required first factor is added on the way in.
    demand(stage.nodes[0].app(), &stage.account).await;
    stage.sign_in("oidc", with_mfa("ben")).await;
    let mut browser = stage.browser();
    let page =
        says(stage.visit(&mut browser, "oidc", person("cleo")).await, "requires two-step verification");
    let phone = Phone::shown(
        &json!({"id": "", "secret": all_between(&page, "<code class=\"key\" dir=\"ltr\">", "<")[0]}),
    );
    says(stage.submit(&mut browser, &page, &[("code", &phone.code(0))]).await, "Recovery codes");
    assert_eq!(
        stage.id_token(open(&mut browser, &stage.application.request(&[])).await).await["acr"],
        "aal2"
    );
}

#[tokio::test]
async fn the_console_and_step_up_go_through_the_provider() {
    let stage = Stage::new(1).await;
    stage.provider("oidc", json!({"trust_mfa": true, "exclusive": true})).await;
    stage.account.role(&stage.client, "reader", &["iam:users:read"]).await;
    let ann = stage.account.user(&stage.client, "ann", &["reader"]).await.id;
    stage
        .api("POST", &format!("/users/{ann}/identities"), json!({"provider": "oidc", "subject": "sub-ann"}))
        .await
        .is(201);
    stage.account.sign_in(&stage.client, 0, "ann", PASSWORD).await.is(401);
    demand(stage.nodes[0].app(), &stage.account).await;
    let now = || with(person("ann"), json!({"amr": ["mfa"], "auth_time": stage.mock.now_s()}));

    let mut browser = stage.browser();
    let page = open(&mut browser, &format!("/console/{}/users", stage.account.id)).await.unwrap();
    let url = click(&mut browser, &page, "oidc").await.unwrap_err();
    assert_eq!(parameters(&url)["max_age"], "39600");
    says(come_back(&mut browser, &stage.mock.authorize(&url, now())).await, &stage.account.email);

    stage.clock.pass(Duration::from_mins(11));
    let reply = browser.send("POST", &stage.at("factors"), &[("step", "add")]).await;
    let page = says(follow(&mut browser, reply).await, "To continue, sign in again.");
    let url = click(&mut browser, &page, "oidc").await.unwrap_err();
    assert_eq!(parameters(&url)["max_age"], "120");
    says(come_back(&mut browser, &stage.mock.authorize(&url, now())).await, "Two-step verification");
    let reply = browser.send("POST", &stage.at("factors"), &[("step", "add")]).await;
    says(follow(&mut browser, reply).await, "Scan this code");
}
