//! Access policies for users of identity providers.

use std::time::Duration;

use serde_json::json;
use support::harness::PASSWORD;

use super::mock::parameters;
use super::{CONFIRM, Stage, come_back, person, says, with};

#[tokio::test]
async fn the_provider_is_asked_for_the_sign_in_that_a_policy_requires() {
    let stage = Stage::new(1).await;
    stage.provider("oidc", json!({"create": true, "trust_mfa": true, "domains": ["acme.test"]})).await;
    let policy = json!({"applications": "all", "require": "aal2", "max_age_s": 300, "state": "enforced"});
    stage.api("PUT", "/access-policies/strict", policy).await.is(201);
    let with_mfa =
        |age_s: u64| with(person("ann"), json!({"amr": ["mfa"], "auth_time": stage.mock.now_s() - age_s}));

    says(stage.visit(&mut stage.browser(), "oidc", person("ann")).await, "requires two-step verification");
    says(
        stage.visit(&mut stage.browser(), "oidc", with_mfa(3_600)).await,
        "did not ask you to sign in again",
    );

    let mut browser = stage.browser();
    for _ in 0..2 {
        let url = stage.leave(&mut browser, "oidc", &[]).await;
        assert_eq!(parameters(&url)["max_age"], "240");
        let back = come_back(&mut browser, &stage.mock.authorize(&url, with_mfa(0))).await;
        assert_eq!(stage.id_token(back).await["acr"], "aal2");
        stage.clock.pass(Duration::from_mins(6));
    }
}

#[tokio::test]
async fn a_password_alone_connects_no_provider_whose_mfa_would_meet_a_policy() {
    let stage = Stage::new(1).await;
    let ann = stage.user("ann").await;
    stage.provider("oidc", json!({"trust_mfa": true})).await;
    let unverified = with(person("ann"), json!({"email_verified": false}));

    for (state, status, count) in [("enforced", 201, 0), ("report_only", 200, 1)] {
        let policy = json!({"applications": "all", "require": "aal2", "state": state});
        stage.api("PUT", "/access-policies/mfa", policy).await.is(status);

        let mut browser = stage.browser();
        let page = says(stage.visit(&mut browser, "oidc", unverified.clone()).await, CONFIRM);
        stage.submit(&mut browser, &page, &[("login", "ann"), ("password", PASSWORD)]).await.ok();
        assert_eq!(stage.subjects(&ann).await.len(), count, "{state}");
    }
}
