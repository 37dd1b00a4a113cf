//! Links between identities and users, as browsers make them.

use std::time::Duration;

use serde_json::json;
use support::browser::Browser;
use support::harness::PASSWORD;
use support::phone::Phone;

use super::{
    CONFIRM, FAILED, Outcome, Stage, all_between, click, come_back, follow, follow_link, open, person, says,
    with,
};
use crate::visitors::demand;

async fn password(stage: &Stage, browser: &mut Browser, page: &str, login: &str) -> Outcome {
    stage.submit(browser, page, &[("login", login), ("password", PASSWORD)]).await
}

#[tokio::test]
async fn only_the_sign_in_of_the_user_in_the_same_browser_confirms_a_link() {
    let stage = Stage::new(1).await;
    let (ann, ben) = (stage.user("ann").await, stage.user("ben").await);
    stage.provider("oidc", json!({})).await;
    // The page does not tell who has a user.
    says(stage.visit(&mut stage.browser(), "oidc", person("nobody")).await, CONFIRM);

    // CVE-2026-9087: another subject begins, and ann signs in on that very page in her own browser.
    let mut stranger = stage.browser();
    let page = says(
        stage.visit(&mut stranger, "oidc", with(person("ann"), json!({"sub": "stranger"}))).await,
        CONFIRM,
    );
    password(&stage, &mut stage.browser(), &page, "ann").await.unwrap_err();
    // Another user's sign-in links nothing, and neither does one after "Cancel".
    password(&stage, &mut stranger, &page, "ben").await.unwrap_err();
    let mut browser = stage.browser();
    let page = says(stage.visit(&mut browser, "oidc", person("ann")).await, CONFIRM);
    let page = follow_link(&mut browser, &page, "link=cancel").await.unwrap();
    assert!(!page.contains(CONFIRM));
    password(&stage, &mut browser, &page, "ann").await.unwrap_err();
    assert!(stage.subjects(&ann).await.is_empty() && stage.subjects(&ben).await.is_empty());

    let mut browser = stage.browser();
    let page = says(stage.visit(&mut browser, "oidc", person("ann")).await, "value=\"ann@acme.test\"");
    let page =
        says(stage.submit(&mut browser, &page, &[("login", "ann"), ("password", "wrong")]).await, CONFIRM);
    assert_eq!(stage.id_token(password(&stage, &mut browser, &page, "ann").await).await["sub"], ann);
    assert_eq!(stage.subjects(&ann).await, ["sub-ann"]);
    assert_eq!(stage.sign_in("oidc", person("ann")).await["sub"], ann);
    stage.api("POST", &format!("/users/{ann}/disable"), json!({})).await.is(200);
    says(stage.visit(&mut stage.browser(), "oidc", person("ann")).await, "This user is disabled");
    let failure = stage.account.failure(&stage.client, "ann", "provider_denied").await;
    assert!(failure["message"].as_str().unwrap().ends_with("the user is disabled."), "{failure}");

    let mut browser = stage.browser();
    let page = says(stage.visit(&mut browser, "oidc", person("ben")).await, CONFIRM);
    stage.clock.pass(Duration::from_mins(11));
    password(&stage, &mut browser, &page, "ben").await.unwrap_err();
    assert!(stage.subjects(&ben).await.is_empty(), "too late");
}

/// Another site can send a browser through a provider unnoticed, with a stranger's account there.
#[tokio::test]
async fn a_sign_in_confirms_only_the_link_that_its_form_announced() {
    let stage = Stage::new(1).await;
    let ann = stage.user("ann").await;
    stage.provider("oidc", json!({})).await;
    stage.provider("google", json!({})).await;
    let own = json!({"provider": "google", "subject": "at-google"});
    stage.api("POST", &format!("/users/{ann}/identities"), own).await.is(201);
    let subject = |sub: &str| with(person("ann"), json!({"sub": sub}));

    // The form was open before, without a notice or with that of another identity.
    let mut browser = stage.browser();
    let plain = open(&mut browser, &stage.application.request(&[])).await.unwrap();
    says(stage.visit(&mut browser, "oidc", subject("stranger")).await, CONFIRM);
    password(&stage, &mut browser, &plain, "ann").await.unwrap_err();
    let mut browser = stage.browser();
    let earlier = says(stage.visit(&mut browser, "oidc", person("ann")).await, CONFIRM);
    says(stage.visit(&mut browser, "oidc", subject("stranger")).await, CONFIRM);
    password(&stage, &mut browser, &earlier, "ann").await.unwrap_err();
    // The application skips the form.
    let mut browser = stage.browser();
    says(stage.visit(&mut browser, "oidc", subject("stranger")).await, CONFIRM);
    let url = open(&mut browser, &stage.application.request(&[("idp_hint", "google")])).await.unwrap_err();
    stage.id_token(come_back(&mut browser, &stage.mock.authorize(&url, subject("at-google"))).await).await;
    assert_eq!(stage.subjects(&ann).await, ["at-google"]);

    // The announcement survives the way to another provider.
    let mut browser = stage.browser();
    let page = says(stage.visit(&mut browser, "oidc", person("ann")).await, CONFIRM);
    let url = click(&mut browser, &page, "google").await.unwrap_err();
    stage.id_token(come_back(&mut browser, &stage.mock.authorize(&url, subject("at-google"))).await).await;
    assert_eq!(stage.subjects(&ann).await, ["at-google", "sub-ann"]);
}

/// keycloak#53041.
#[tokio::test]
async fn a_stranger_who_entered_the_address_loses_the_user() {
    let stage = Stage::new(1).await;
    stage.provider("oidc", json!({"link": "verified-email", "domains": ["acme.test"]})).await;
    let stranger = stage.account.user(&stage.client, "stranger", &[]).await;
    let me = || stage.account.at("/users/me");
    let claim = json!({"email": "mara@acme.test"});
    stage.client.patch(0, me()).by(&stranger.token).json(&claim).await.is(200);
    assert_eq!(stage.sign_in("oidc", person("mara")).await["sub"], stranger.id);
    stage.client.get(0, me()).by(&stranger.token).await.is(401);
    stage.account.sign_in(&stage.client, 0, "stranger", PASSWORD).await.is(401);
}

#[tokio::test]
async fn users_connect_and_remove_providers_on_their_own_page() {
    let stage = Stage::new(1).await;
    let ann = stage.user("ann").await;
    stage.provider("google", json!({"create": true})).await;
    let (identities, connect) = (stage.at("identities"), stage.at("providers/google/connect"));
    let post = async |browser: &mut Browser, path: &str, form: &[(&str, &str)]| {
        let reply = browser.send("POST", path, form).await;
        follow(browser, reply).await
    };
    let remove = async |browser: &mut Browser| {
        let page = open(browser, &identities).await.unwrap();
        let id = all_between(&page, "name=\"identity\" value=\"", "\"")[0];
        let question = says(
            post(browser, &identities, &[("identity", id)]).await,
            "Remove the connection to Mock google?",
        );
        stage.submit(browser, &question, &[("confirmed", "yes")]).await
    };

    // A user without a password cannot remove the only way in.
    let mut ben = stage.browser();
    let page = open(&mut ben, &identities).await.unwrap();
    let url = click(&mut ben, &page, "google").await.unwrap_err();
    says(come_back(&mut ben, &stage.mock.authorize(&url, person("ben"))).await, "Connected accounts");
    says(remove(&mut ben).await, "you need it to sign in");

    let mut browser = stage.browser();
    let page = open(&mut browser, &identities).await.unwrap();
    says(password(&stage, &mut browser, &page, "ann").await, "providers/google/connect");
    let url = post(&mut browser, &connect, &[]).await.unwrap_err();
    says(
        come_back(&mut browser, &stage.mock.authorize(&url, person("ben"))).await,
        "already connected to another user",
    );
    // Any address will do, but only in the browser that asked.
    let back = stage.mock.authorize(&post(&mut browser, &connect, &[]).await.unwrap_err(), person("private"));
    says(come_back(&mut ben, &back).await, FAILED);
    says(come_back(&mut browser, &back).await, "name=\"identity\"");
    assert_eq!(stage.subjects(&ann).await, ["sub-private"]);
    says(open(&mut browser, &format!("/me/{}/security", stage.account.id)).await, "Mock google");

    // The sessions that an identity opened end with it.
    let mut other = stage.browser();
    stage.visit(&mut other, "google", person("private")).await.unwrap_err();
    says(remove(&mut browser).await, "providers/google/connect");
    says(open(&mut other, &identities).await, "name=\"password\"");

    stage.clock.pass(Duration::from_mins(11));
    let page = says(post(&mut browser, &connect, &[]).await, "To continue, sign in again.");
    says(password(&stage, &mut browser, &page, "ann").await, "Connected accounts");
    post(&mut browser, &connect, &[]).await.unwrap_err();
}

/// zitadel#10457.
#[tokio::test]
async fn a_callback_on_two_nodes_at_once_makes_one_user_and_one_session() {
    let stage = Stage::new(2).await;
    stage.provider("oidc", json!({"create": true})).await;
    let mut browser = stage.browser();
    // A form for strangers may be a second old.
    let start = stage.application.request(&[]);
    let has_button =
        async || open(&mut stage.browser(), &start).await.ok().filter(|page| page.contains("Mock oidc"));
    let page = support::harness::eventually("the button", has_button).await;
    let back = stage.mock.authorize(&click(&mut browser, &page, "oidc").await.unwrap_err(), person("ann"));
    let copy = |asked| Browser { cookies: browser.cookies.clone(), asked, ..Browser::new(&stage.client) };
    let (mut one, mut other, mut late) = (copy(0), copy(1), copy(0));
    let (first, second) = tokio::join!(come_back(&mut one, &back), come_back(&mut other, &back));
    let (first, second) = (stage.id_token(first).await, stage.id_token(second).await);
    assert_eq!((&first["sub"], &first["sid"]), (&second["sub"], &second["sid"]));
    assert_eq!(stage.subjects(first["sub"].as_str().unwrap()).await.len(), 1);
    assert_eq!(stage.get("/users").await.items().len(), 2, "with the root user");
    come_back(&mut one, &back).await.unwrap_err();

    // It works in no other browser, and not after the session has ended.
    says(come_back(&mut stage.browser(), &back).await, FAILED);
    one.send("POST", &stage.at("logout"), &[("confirmed", "yes")]).await.is(200);
    says(come_back(&mut late, &back).await, FAILED);
}

#[tokio::test]
async fn a_remembered_device_does_not_confirm_a_link() {
    const ASKS_FOR_CODE: &str = "Code from your authenticator app";
    let stage = Stage::new(1).await;
    stage.provider("oidc", json!({})).await;
    let ann = stage.user("ann").await;
    let token = stage.account.member(&stage.client, "ann").await.token;
    let phone = Phone::enrol(&stage.client, &stage.account, &token).await;

    let mut browser = stage.browser();
    let page = open(&mut browser, &stage.application.request(&[])).await.unwrap();
    let page = says(password(&stage, &mut browser, &page, "ann").await, ASKS_FOR_CODE);
    stage.submit(&mut browser, &page, &[("code", &phone.code(1)), ("remember", "yes")]).await.ok();
    browser.send("POST", &stage.at("logout"), &[("confirmed", "yes")]).await.is(200);

    let page = says(stage.visit(&mut browser, "oidc", person("ann")).await, CONFIRM);
    says(password(&stage, &mut browser, &page, "ann").await, ASKS_FOR_CODE);
    assert!(stage.subjects(&ann).await.is_empty());
}

/// Ann has a password, no factor, and has signed in with MFA at the provider `oidc`. The cluster sends no emails.
async fn with_mfa_at_the_provider() -> (Stage, String) {
    let stage = Stage::new(1).await;
    let trusted = json!({"trust_mfa": true, "link": "verified-email", "domains": ["acme.test"]});
    stage.provider("oidc", trusted).await;
    stage.provider("google", json!({})).await;
    let ann = stage.user("ann").await;
    stage.sign_in("oidc", with_mfa(&stage)).await;
    (stage, ann)
}

fn with_mfa(stage: &Stage) -> serde_json::Value {
    with(person("ann"), json!({"amr": ["mfa"], "auth_time": stage.mock.now_s()}))
}

const USE_PROVIDER: &str = "sign in with Mock oidc and complete two-step verification there";

#[tokio::test]
async fn a_link_without_enough_proof_is_explained_before_the_application() {
    let (stage, ann) = with_mfa_at_the_provider().await;
    let mut other = stage.mock.settings("oidc");
    other["id"] = "other".into();
    stage.api("POST", "/identity-providers", other).await.is(201);

    // A verified address would be proof enough.
    let mut browser = stage.browser();
    let unverified = with(person("ann"), json!({"sub": "other", "email_verified": false}));
    let page = says(stage.visit(&mut browser, "other", unverified).await, CONFIRM);
    let page = says(password(&stage, &mut browser, &page, "ann").await, "Mock oidc was not connected");

    assert_eq!(stage.id_token(follow_link(&mut browser, &page, "/authorize?").await).await["sub"], ann);
    assert_eq!(stage.subjects(&ann).await, ["sub-ann"]);
}

#[tokio::test]
async fn the_password_leads_to_the_provider_that_has_the_mfa_of_the_user() {
    let (stage, _) = with_mfa_at_the_provider().await;
    let mut browser = stage.browser();
    let page = open(&mut browser, &stage.application.request(&[])).await.unwrap();
    password(&stage, &mut browser, &page, "ann").await.unwrap_err();

    let connect = [("step", "connect")];
    let redirected = browser.send("POST", &stage.at("providers/google/connect"), &connect).await.is(307);
    assert!(redirected.header("location").unwrap().ends_with("/factors"));
    let mut page = String::new();
    for step in ["connect", "add"] {
        let reply = browser.send("POST", &stage.at("factors"), &[("step", step)]).await;
        page = says(follow(&mut browser, reply).await, USE_PROVIDER);
        assert!(!page.contains("name=\"password\""));
    }
    let url = click(&mut browser, &page, "oidc").await.unwrap_err();
    come_back(&mut browser, &stage.mock.authorize(&url, with_mfa(&stage))).await.unwrap();
    let reply = browser.send("POST", &stage.at("factors"), &[("step", "add")]).await;
    says(follow(&mut browser, reply).await, "Scan this code");

    // An app that is not confirmed is no factor, and the password cannot enroll one.
    demand(stage.nodes[0].app(), &stage.account).await;
    let mut browser = stage.browser();
    let page = open(&mut browser, &stage.application.request(&[])).await.unwrap();
    says(password(&stage, &mut browser, &page, "ann").await, USE_PROVIDER);
    let missing =
        stage.account.sign_in(&stage.client, 0, "ann", PASSWORD).await.says(401, "second_factor_missing");
    assert!(missing.text("detail").contains("only at the identity provider Mock oidc"));
}
