//! The hosted forms send an email address to the provider of its domain, which may be hidden.

use serde_json::json;
use support::harness::PASSWORD;

use super::mock::parameters;
use super::{CONFIRM, Outcome, Stage, click, come_back, follow_link, open, person, says};

/// Sends the sign-in form of a new browser.
async fn enter(stage: &Stage, typed: &[(&str, &str)]) -> Outcome {
    let mut browser = stage.browser();
    let page = open(&mut browser, &stage.application.request(&[])).await.unwrap();
    stage.submit(&mut browser, &page, typed).await
}

#[tokio::test]
async fn only_the_domain_decides_where_the_form_leads() {
    let stage = Stage::new(1).await;
    stage.provider("oidc", json!({"exclusive": true, "domains": ["acme.test", "xn--bcher-kva.test"]})).await;
    stage.user("ann").await;

    for (login, password, hint) in [
        ("ann@acme.test", PASSWORD, "ann@acme.test"),
        ("ann@acme.test", "wrong", "ann@acme.test"),
        (" nobody@ACME.test ", "", "nobody@acme.test"),
        ("a@b\u{fc}cher.test", "", "a@xn--bcher-kva.test"),
    ] {
        let url = enter(&stage, &[("login", login), ("password", password)]).await.unwrap_err();
        assert!(url.starts_with(&stage.mock.origin), "{url}");
        assert_eq!(parameters(&url)["login_hint"].to_lowercase(), hint);
    }
    for form in ["reset", "email-code"] {
        let outcome = stage.browser().go("POST", &stage.at(form), &[("login", "ann@acme.test")]).await;
        assert!(outcome.unwrap_err().starts_with(&stage.mock.origin), "{form}");
    }
    says(enter(&stage, &[("login", "ann@eu.acme.test")]).await, "Enter your password");
    for login in ["ann", "nobody"] {
        says(enter(&stage, &[("login", login), ("password", "wrong")]).await, "To use SSO");
    }

    stage.provider("google", json!({"exclusive": true, "domains": ["acme.test"]})).await;
    let choice = says(enter(&stage, &[("login", "ann@acme.test")]).await, "Mock google");
    assert!(choice.contains("Mock oidc") && !choice.contains("name=\"password\""), "{choice}");
    stage.api("PATCH", "/identity-providers/google", json!({"enabled": false})).await.is(200);
    assert!(enter(&stage, &[("login", "ann@acme.test")]).await.unwrap_err().starts_with(&stage.mock.origin));
}

#[tokio::test]
async fn without_routing_the_form_takes_the_password_of_an_unlinked_user() {
    let stage = Stage::new(1).await;
    let settings = json!({"exclusive": true, "domains": ["acme.test"], "route_by_domain": false});
    stage.provider("oidc", settings).await;
    let ann = stage.user("ann").await;
    let typed = [("login", "ann@acme.test"), ("password", PASSWORD)];

    let page = open(&mut stage.browser(), &stage.application.request(&[])).await.unwrap();
    assert!(!page.contains("without SSO"), "{page}");
    assert_eq!(stage.id_token(enter(&stage, &typed).await).await["sub"], ann);

    let hinted = stage.application.request(&[("login_hint", "ann@acme.test")]);
    assert!(open(&mut stage.browser(), &hinted).await.unwrap_err().starts_with(&stage.mock.origin));

    let changed = stage.api("PATCH", "/identity-providers/oidc", json!({"route_by_domain": true})).await;
    assert_eq!(changed.is(200).json["route_by_domain"], true);
    assert!(enter(&stage, &typed).await.unwrap_err().starts_with(&stage.mock.origin));
}

#[tokio::test]
async fn a_password_works_until_it_has_confirmed_the_link() {
    let stage = Stage::new(1).await;
    stage.provider("oidc", json!({"exclusive": true, "domains": ["acme.test"]})).await;
    let ann = stage.user("ann").await;
    let typed = [("login", "ann@acme.test"), ("password", PASSWORD)];
    let without_sso = async || {
        let mut browser = stage.browser();
        let page = open(&mut browser, &stage.application.request(&[])).await.unwrap();
        let page = says(follow_link(&mut browser, &page, "local=yes").await, "<h1>Sign in without SSO");
        assert!(!page.contains("Continue with") && page.contains(">Cancel</a>"), "{page}");
        stage.submit(&mut browser, &page, &typed).await
    };
    assert_eq!(stage.id_token(without_sso().await).await["sub"], ann);

    let mut browser = stage.browser();
    let page = says(stage.visit(&mut browser, "oidc", person("ann")).await, CONFIRM);
    stage.submit(&mut browser, &page, &typed).await.ok();
    assert_eq!(stage.subjects(&ann).await, ["sub-ann"]);

    says(without_sso().await, "do not match");
}

#[tokio::test]
async fn enforced_sso_binds_a_user_who_never_visits_the_provider() {
    let stage = Stage::new(3).await;
    let ann = stage.user("ann").await;
    let glass = stage.user("glass").await;
    stage.api("PATCH", "/settings", json!({"registration": {"open": true}})).await.is(200);
    let without_sso = async |login: &str| {
        let mut browser = stage.browser();
        let page = open(&mut browser, &stage.application.request(&[])).await.unwrap();
        let page = follow_link(&mut browser, &page, "local=yes").await.unwrap();
        stage.submit(&mut browser, &page, &[("login", login), ("password", PASSWORD)]).await
    };
    let mut earlier = stage.browser();
    stage.application.sign_in(&mut earlier, "ann").await;

    let settings = json!({
        "exclusive": true, "domains": ["acme.test"], "enforce_for_domains": true, "exempt_emails": ["glass@acme.test"],
    });
    stage.provider("oidc", settings).await;

    for login in ["ann", "ann@acme.test"] {
        says(without_sso(login).await, "do not match");
    }
    for node in 0..3 {
        stage.account.sign_in(&stage.client, node, "ann", PASSWORD).await.says(401, "bad_credentials");
    }
    let next = open(&mut earlier, &stage.application.request(&[])).await.unwrap_err();
    assert!(next.starts_with(&stage.mock.origin), "her earlier session opens no application: {next}");
    assert_eq!(stage.id_token(without_sso("glass@acme.test").await).await["sub"], glass);

    let stranger = json!({"email": "eve@acme.test", "password": PASSWORD});
    stage.client.post(1, stage.account.at("/register")).json(&stranger).await.says(400, "invalid_value");
    let mut browser = stage.browser();
    let page = open(&mut browser, &stage.at("registration?local=yes")).await.unwrap();
    let typed = [("email", "eve@acme.test"), ("new", PASSWORD)];
    says(stage.submit(&mut browser, &page, &typed).await, "cannot be used here");

    assert_eq!(stage.sign_in("oidc", person("ann")).await["sub"], ann);
    assert_eq!(stage.subjects(&ann).await, ["sub-ann"]);
}

#[tokio::test]
async fn a_hidden_provider_is_named_only_to_its_users() {
    let stage = Stage::new(1).await;
    stage.provider("oidc", json!({"hidden": true, "create": true, "domains": ["acme.test"]})).await;
    stage.provider("google", json!({"hidden": true, "domains": ["other.test"]})).await;
    let mut browser = stage.browser();
    for url in [stage.at("sign-in"), stage.at("sign-in?problem=failed&provider=oidc")] {
        assert!(!says(open(&mut browser, &url).await, "Continue with SSO").contains("Mock"));
    }
    says(enter(&stage, &[("login", "ann@acme.test")]).await, "Enter your password");
    says(enter(&stage, &[("login", "ann@third.test"), ("sso", "yes")]).await, "SSO is not available");

    let page = open(&mut browser, &stage.application.request(&[])).await.unwrap();
    let page = says(stage.submit(&mut browser, &page, &[("sso", "yes")]).await, "work email address");
    assert!(page.contains("sign-in?chosen=language"), "{page}");
    let url = stage.submit(&mut browser, &page, &[("login", "ann@acme.test")]).await.unwrap_err();
    stage.id_token(come_back(&mut browser, &stage.mock.authorize(&url, person("ann"))).await).await;
    let factors = says(open(&mut browser, &stage.at("factors")).await, "verification is off.</p>");
    assert!(!factors.contains("Admin console"), "{factors}");
    for page in ["sign-in", "identities"] {
        assert!(!says(open(&mut browser, &stage.at(page)).await, "Mock oidc").contains("Mock google"));
    }

    let changed = stage.api("PATCH", "/identity-providers/google", json!({"hidden": false})).await.is(200);
    assert_eq!(changed.json["hidden"], false);
    says(open(&mut stage.browser(), &stage.at("sign-in")).await, "Mock google");
}

#[tokio::test]
async fn an_invitation_is_accepted_at_the_provider() {
    let stage = Stage::new(1).await;
    stage.provider("oidc", json!({"exclusive": true, "create": true, "domains": ["acme.test"]})).await;
    let group = stage.group("Contractors").await;
    let body = json!({"emails": ["ann@acme.test"], "groups": [group], "user_expires_at": "2099-03-31"});
    let invited = stage.api("POST", "/invitations", body).await.is(201);

    let mut browser = stage.browser();
    let page = says(open(&mut browser, invited.items()[0]["link"].as_str().unwrap()).await, "Mock oidc");
    assert!(!page.contains("name=\"new\""));
    says(follow_link(&mut browser, &page, "local=yes").await, "name=\"new\"");
    let url = click(&mut browser, &page, "oidc").await.unwrap_err();
    come_back(&mut browser, &stage.mock.authorize(&url, person("ann"))).await.ok();

    let members = stage.get(&format!("/users?group={group}")).await;
    assert!(members.items()[0]["expires_at"].as_str().unwrap().starts_with("2099-"));
    assert!(stage.get("/invitations").await.items().is_empty());
}

#[tokio::test]
async fn a_routed_registration_does_not_loop_at_a_provider_that_creates_no_users() {
    let stage = Stage::new(1).await;
    stage.provider("oidc", json!({"exclusive": true, "domains": ["acme.test"]})).await;
    stage.api("PATCH", "/settings", json!({"registration": {"open": true}})).await.is(200);

    let mut browser = stage.browser();
    let page = open(&mut browser, &stage.at("registration")).await.unwrap();
    let url = stage.submit(&mut browser, &page, &[("email", "ann@acme.test")]).await.unwrap_err();
    let page = says(come_back(&mut browser, &stage.mock.authorize(&url, person("ann"))).await, CONFIRM);
    says(follow_link(&mut browser, &page, "/registration").await, "name=\"local\"");
}

#[tokio::test]
async fn a_disabled_provider_is_explained_to_its_whole_domain() {
    let stage = Stage::new(1).await;
    stage.provider("oidc", json!({"exclusive": true, "enabled": false, "domains": ["acme.test"]})).await;
    stage.user("ann").await;

    for (login, is_explained) in
        [("ann@acme.test", true), ("nobody@acme.test", true), ("a@other.test", false)]
    {
        let page = enter(&stage, &[("login", login), ("password", "wrong")]).await.unwrap();
        assert_eq!(page.contains("SSO is not available"), is_explained, "{login}");
    }
}
