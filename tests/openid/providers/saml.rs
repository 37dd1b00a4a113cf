//! Sign-in through a SAML identity provider, which the tests play with keys of their own.

mod groups;
mod post_binding;
mod rejections;
mod settings;
mod vendors;

use std::time::Duration;

use conclave::clock::{Clock, LogTime, rfc3339};
use conclave_saml::testing::{self, TestIdp, TestSignIn};
use conclave_saml::{Attribute, Form, Kind, NameId, Time, uri};
use futures_util::future::join_all;
use serde_json::{Value, json};
use support::browser::Browser;
use support::client::Reply;
use support::harness::{OPENID_BASE, PASSWORD};
use support::phone::Phone;

use super::{CONFIRM, FAILED, Outcome, Stage, click, follow, follow_link, open, says, with};

const PATH: &str = "/identity-providers/corp";
/// My account shows it.
const MY_ACCOUNT: &str = "ann@acme.test";

impl Stage {
    /// Creates the provider `corp`, which creates users.
    async fn saml(&self, more: Value) -> TestIdp {
        let idp = TestIdp::new("https://idp.stories.test");
        let usual = json!({
            "id": "corp", "kind": "saml", "name": "Mock", "metadata": idp.metadata().to_xml(),
            "create": true, "domains": ["acme.test"],
        });
        self.api("POST", "/identity-providers", with(usual, more)).await.is(201);
        idp
    }

    fn time(&self) -> Time {
        Time(self.clock.now().0)
    }

    /// The sign-in of `NAME@acme.test` that answers the request in this URL.
    fn answer(&self, url: &str, name: &str) -> TestSignIn {
        let sign_in =
            TestSignIn::new(testing::from_url(url).unverified_xml(), &format!("id-{name}"), self.time());
        TestSignIn { attributes: vec![Attribute::new("email", [format!("{name}@acme.test")])], ..sign_in }
    }

    /// Begins at the application.
    async fn asked(&self, browser: &mut Browser, name: &str) -> TestSignIn {
        self.answer(&self.leave(browser, "corp", &[]).await, name)
    }

    /// Posts to the ACS URL as a browser does from another site: without cookies.
    async fn post_response(&self, node: usize, xml: &str) -> Reply {
        let ask = self.client.post(node, format!("/saml/{}/sp/corp/acs", self.account.id));
        let ask = ask
            .header("content-type", "application/x-www-form-urlencoded")
            .header("sec-fetch-site", "cross-site");
        ask.body(Form::new(Kind::Response, xml, "", None).body()).await.is(303)
    }

    async fn respond(&self, browser: &mut Browser, xml: &str) -> Outcome {
        follow(browser, self.post_response(0, xml).await).await
    }

    /// The page with status 400 that this response leads to.
    async fn rejected(&self, browser: &mut Browser, xml: &str, text: &str) -> String {
        let next = self.post_response(0, xml).await;
        let page = browser.send("GET", path_of(&next), &[]).await.is(400);
        says(follow(browser, page).await, text)
    }

    async fn events(&self, action: &str) -> Vec<Value> {
        self.get(&format!("/audit?action={action}")).await.items().to_vec()
    }
}

fn path_of(redirect: &Reply) -> &str {
    redirect.header("location").unwrap().strip_prefix(OPENID_BASE).unwrap()
}

fn is_forced(url: &str) -> bool {
    testing::attributes(testing::from_url(url).unverified_xml(), "AuthnRequest", "ForceAuthn") == ["true"]
}

/// keycloak#51782.
#[tokio::test(flavor = "multi_thread")]
async fn an_assertion_signs_in_once_whichever_nodes_race() {
    let stage = Stage::new(3).await;
    let idp = stage.saml(json!({})).await;
    for (round, name) in ["ann", "ann", "ben"].into_iter().enumerate() {
        let mut browser = stage.browser();
        let xml = idp.response(&stage.asked(&mut browser, name).await);
        let cookies = browser.cookies();
        let finish = async |node: usize| {
            let next = stage.post_response(node + 1, &xml).await;
            stage.client.get(node, path_of(&next)).header("cookie", &cookies).await
        };
        let mut statuses: Vec<u16> =
            join_all((0..6).map(&finish)).await.iter().map(|reply| reply.status).collect();
        statuses.sort_unstable();
        assert_eq!(statuses, [303, 400, 400, 400, 400, 400]);
        let opened = stage.events("session.open").await;
        assert_eq!(
            opened.iter().filter(|event| event["detail"] == "identity provider corp").count(),
            round + 1
        );

        // The end of its session does not free it.
        stage.api("DELETE", &format!("/users/{name}@acme.test/sessions"), Value::Null).await.is(204);
        stage.rejected(&mut browser, &xml, "has already been used").await;
    }
    assert_eq!(stage.events("identity.add").await.len(), 2);
}

#[tokio::test]
async fn a_restore_does_not_free_a_used_assertion() {
    let stage = Stage::new(1).await;
    let idp = stage.saml(json!({})).await;
    let restore = stage.account.backup(&stage.nodes[0]).await;
    let mut browser = stage.browser();
    let xml = idp.response(&stage.asked(&mut browser, "ann").await);
    let cookies = browser.cookies();
    let opens_session = async || {
        let before = stage.events("session.open").await.len();
        let next = stage.post_response(0, &xml).await;
        stage.client.get(0, path_of(&next)).header("cookie", &cookies).await;
        stage.events("session.open").await.len() > before
    };
    assert!(opens_session().await);
    restore.await;
    assert!(!opens_session().await);

    let mut browser = stage.browser();
    let xml = idp.response(&stage.asked(&mut browser, "ann").await);
    stage.respond(&mut browser, &xml).await.unwrap_err();
}

/// onyx#14187: a requested context would turn away users who have a passkey at the provider.
#[tokio::test]
async fn requests_force_a_sign_in_only_when_one_is_needed() {
    let stage = Stage::new(1).await;
    let idp = stage.saml(json!({})).await;
    for (sent, is_needed) in
        [(("scope", "openid"), false), (("prompt", "login"), true), (("max_age", "9000"), true)]
    {
        let url = stage.leave(&mut stage.browser(), "corp", &[sent]).await;
        let request = testing::from_url(&url);
        assert!(url.starts_with(&idp.sso_url) && !url.contains("Signature"), "{url}");
        assert!(
            !["RequestedAuthnContext", "NameIDPolicy"]
                .iter()
                .any(|name| request.unverified_xml().contains(name))
        );
        assert!(request.relay_state.is_some_and(|state| state.len() <= 80 && !state.contains('/')));
        assert_eq!(is_forced(&url), is_needed, "{sent:?}");
    }

    // Our `auth_time` is `AuthnInstant`. A provider that ignores `ForceAuthn` leads to a page, not to a loop.
    let earlier = |url: &str, hours: u64| {
        let authn_instant = stage.time().minus_seconds(hours * 3_600);
        idp.response(&TestSignIn { authn_instant, ..stage.answer(url, "ann") })
    };
    let mut browser = stage.browser();
    let url = stage.leave(&mut browser, "corp", &[]).await;
    let token = stage.id_token(stage.respond(&mut browser, &earlier(&url, 1)).await).await;
    assert!(token["auth_time"].as_u64().unwrap().abs_diff(stage.mock.now_s() - 3_600) < 30, "{token}");
    let mut browser = stage.browser();
    let url = stage.leave(&mut browser, "corp", &[("prompt", "login")]).await;
    says(stage.respond(&mut browser, &earlier(&url, 1)).await, "did not ask you to sign in again");

    // My account takes the session at the provider, unless that is too old.
    let mut browser = stage.browser();
    let page = open(&mut browser, &format!("/me/{}", stage.account.id)).await.unwrap();
    let first = click(&mut browser, &page, "corp").await.unwrap_err();
    let second = stage.respond(&mut browser, &earlier(&first, 13)).await.unwrap_err();
    assert!(!is_forced(&first) && is_forced(&second));
    says(stage.respond(&mut browser, &earlier(&second, 0)).await, MY_ACCOUNT);

    stage.clock.pass(Duration::from_mins(11));
    let reply = browser.send("POST", &stage.at("factors"), &[("step", "add")]).await;
    let page = says(follow(&mut browser, reply).await, "To continue, sign in again.");
    let url = click(&mut browser, &page, "corp").await.unwrap_err();
    assert!(is_forced(&url));
    says(stage.respond(&mut browser, &earlier(&url, 0)).await, "Two-step verification");
}

#[tokio::test]
async fn a_response_counts_only_in_its_browser_and_each_tab_keeps_its_request() {
    let stage = Stage::new(1).await;
    let (idp, mut browser) = (stage.saml(json!({})).await, stage.browser());
    let mut tabs = Vec::new();
    for tab in 0..20 {
        tabs.push(stage.leave(&mut browser, "corp", &[("state", &format!("tab-{tab}"))]).await);
        stage.clock.pass(Duration::from_secs(1));
    }
    let kept =
        browser.cookies().split("; ").filter(|cookie| !cookie.ends_with('=')).map(str::len).sum::<usize>();
    assert!(kept < 7_000, "{kept} bytes of cookies");
    let stranger = idp.response(&stage.asked(&mut stage.browser(), "eve").await);
    stage.rejected(&mut browser, &stranger, "this browser has not sent").await;

    // A sign-in at the provider may take 30 minutes.
    stage.clock.pass(Duration::from_mins(29));
    for tab in [17, 19, 16] {
        let back = stage.respond(&mut browser, &idp.response(&stage.answer(&tabs[tab], "ann"))).await;
        assert!(back.unwrap_err().contains(&format!("state=tab-{tab}")));
    }
    stage.clock.pass(Duration::from_mins(2));
    stage
        .rejected(&mut browser, &idp.response(&stage.answer(&tabs[18], "ann")), "in the last 30 minutes")
        .await;
}

#[tokio::test]
async fn an_unsolicited_response_signs_nobody_in_and_starts_one_request() {
    let stage = Stage::new(1).await;
    let idp = stage.saml(json!({})).await;
    let unsolicited =
        idp.response(&TestSignIn { in_response_to: None, ..stage.asked(&mut stage.browser(), "eve").await });
    let mut browser = stage.browser();
    stage.respond(&mut browser, &unsolicited).await.unwrap_err();
    stage.rejected(&mut browser, &unsolicited, "no InResponseTo").await;
    assert!(stage.events("identity.add").await.is_empty());

    let url = stage.respond(&mut browser, &unsolicited).await.unwrap_err();
    assert!(!is_forced(&url));
    let cookies = browser.cookies();
    says(stage.respond(&mut browser, &idp.response(&stage.answer(&url, "ann"))).await, MY_ACCOUNT);

    // After MFA, the browser still has the cookie of that request. The next click on the tile is no loop.
    let next = stage.post_response(0, &unsolicited).await;
    stage.client.get(0, path_of(&next)).header("cookie", &cookies).await.is(303);
}

#[tokio::test]
async fn a_subject_or_an_address_that_only_looks_like_anothers_is_not_that_user() {
    let stage = Stage::new(1).await;
    let idp = stage.saml(json!({"link": "verified-email"})).await;
    let ann = stage.user("ann").await;
    let sign_in = async |name_id: &str, subject_id: &[&str], emails: &[&str]| {
        let mut browser = stage.browser();
        let attributes = vec![
            Attribute::new("urn:oasis:names:tc:SAML:attribute:subject-id", subject_id.iter().copied()),
            Attribute::new("email", emails.iter().copied()),
        ];
        let name_id = NameId::new(uri::NAME_ID_EMAIL, name_id);
        let xml = idp.response(&TestSignIn { name_id, attributes, ..stage.asked(&mut browser, "").await });
        stage.respond(&mut browser, &xml).await
    };
    says(sign_in("eve", &[], &["\u{a0}ann@acme.test"]).await, super::REFUSED);
    says(sign_in("\u{2003}ann@acme.test", &[], &[]).await, super::REFUSED);

    // Indentation does not count, and neither does the order of several addresses.
    stage.id_token(sign_in("\n  ann\n", &[], &["ann@private.test", "\n  ann@acme.test\n"]).await).await;
    assert_eq!(stage.subjects(&ann).await, ["ann"]);
    says(sign_in("ann\u{a0}", &[], &[]).await, super::REFUSED);
    says(sign_in("eve", &["\u{3000}ann"], &[]).await, super::REFUSED);
}

#[tokio::test]
async fn our_factor_is_asked_unless_the_providers_mfa_is_trusted() {
    let stage = Stage::new(1).await;
    let idp = stage.saml(json!({"link": "verified-email"})).await;
    let ann = stage.user("ann").await;
    let token = stage.account.sign_in(&stage.client, 0, "ann", PASSWORD).await.is(200).text("access_token");
    let phone = Phone::enrol(&stage.client, &stage.account, &token).await;
    let with_mfa = async |browser: &mut Browser| {
        let authn_context = uri::CONTEXT_REFEDS_MFA.to_owned();
        idp.response(&TestSignIn { authn_context, ..stage.asked(browser, "ann").await })
    };

    // A reload asks for the code again, but both pages together open one session.
    let mut browser = stage.browser();
    let xml = with_mfa(&mut browser).await;
    let first = says(stage.respond(&mut browser, &xml).await, "Code from your authenticator app");
    let second = says(stage.respond(&mut browser, &xml).await, "Code from your authenticator app");
    assert!(stage.subjects(&ann).await.is_empty());
    stage.submit(&mut browser, &first, &[("code", &phone.code(1)), ("remember", "yes")]).await.ok();
    let token = stage.id_token(open(&mut browser, &stage.application.request(&[])).await).await;
    assert_eq!((&token["sub"], &token["amr"]), (&json!(ann), &json!(["fed", "otp", "mfa"])));
    says(stage.submit(&mut stage.browser(), &second, &[("code", &phone.code(1))]).await, "name=\"password\"");
    browser.send("POST", &stage.at("logout"), &[("confirmed", "yes")]).await.is(200);
    stage.rejected(&mut browser, &xml, "has already been used").await;

    stage.api("PATCH", PATH, json!({"trust_mfa": true})).await.is(200);
    let mut browser = stage.browser();
    let xml = with_mfa(&mut browser).await;
    let token = stage.id_token(stage.respond(&mut browser, &xml).await).await;
    assert_eq!((&token["acr"], &token["amr"]), (&json!("aal2"), &json!(["fed", "mfa"])));
    let mut browser = stage.browser();
    let xml = idp.response(&stage.asked(&mut browser, "ann").await);
    says(stage.respond(&mut browser, &xml).await, "Code from your authenticator app");
}

#[tokio::test]
async fn an_address_links_only_within_the_domains_and_an_exclusive_provider_ends_the_password() {
    let stage = Stage::new(1).await;
    let idp = stage.saml(json!({"link": "verified-email", "domains": []})).await;
    let (ann, ben) = (stage.user("ann").await, stage.user("ben").await);
    let sign_in = async |browser: &mut Browser, name: &str| {
        let xml = idp.response(&stage.asked(browser, name).await);
        stage.respond(browser, &xml).await
    };
    let mut browser = stage.browser();
    let page = says(sign_in(&mut browser, "ann").await, CONFIRM);
    stage.submit(&mut browser, &page, &[("login", "ann"), ("password", PASSWORD)]).await.unwrap_err();
    assert_eq!(stage.subjects(&ann).await, ["id-ann"]);

    // A signed-in user connects any identity.
    let reply = browser.send("POST", &stage.at("providers/corp/connect"), &[]).await;
    let url = follow(&mut browser, reply).await.unwrap_err();
    says(
        stage.respond(&mut browser, &idp.response(&stage.answer(&url, "other"))).await,
        "Connected accounts",
    );
    assert_eq!(stage.subjects(&ann).await.len(), 2);

    stage.api("PATCH", PATH, json!({"domains": ["other.test"]})).await.is(200);
    says(sign_in(&mut stage.browser(), "ben").await, super::REFUSED);
    stage.api("PATCH", PATH, json!({"domains": ["ACME.test"], "exclusive": true})).await.is(200);
    assert_eq!(stage.id_token(sign_in(&mut stage.browser(), "ben").await).await["sub"], ben);
    stage.account.sign_in(&stage.client, 0, "ben", PASSWORD).await.is(401);
    stage.account.failure(&stage.client, "ben", "provider_required").await;
    let hinted =
        open(&mut stage.browser(), &stage.application.request(&[("login_hint", "x@acme.test")])).await;
    assert!(hinted.unwrap_err().starts_with(&idp.sso_url));
    let url =
        stage.browser().go("POST", &stage.at("sign-in"), &[("login", "x@acme.test")]).await.unwrap_err();
    assert!(url.starts_with(&idp.sso_url) && url.contains("&login_hint=x"), "{url}");
}

#[tokio::test]
async fn an_end_date_holds_for_the_next_user_of_a_name_id() {
    let stage = Stage::new(1).await;
    let idp = stage.saml(json!({})).await;
    let sign_in = async || {
        let mut browser = stage.browser();
        let xml = idp.response(&stage.asked(&mut browser, "ida").await);
        stage.respond(&mut browser, &xml).await
    };
    let path = "/users/ida@acme.test";
    stage.id_token(sign_in().await).await;
    let end = rfc3339(LogTime(stage.clock.now().0 + 300_000));
    let first = stage.api("PATCH", path, json!({"expires_at": end})).await.is(200);

    stage.account.ask(&stage.client, 0, "DELETE", path).await.is(204);
    stage.id_token(sign_in().await).await;
    let second = stage.get(path).await;
    assert_ne!(second.text("id"), first.text("id"));
    assert_eq!(second.text("expires_at"), first.text("expires_at"));

    stage.account.ask(&stage.client, 0, "DELETE", path).await.is(204);
    stage.clock.pass(Duration::from_mins(6));
    // A write moves the time of the log.
    stage.user("ben").await;
    says(sign_in().await, super::REFUSED);
}

/// keycloak#46911 and keycloak#52106.
#[tokio::test]
async fn a_disabled_provider_and_a_replaced_certificate_count_at_once() {
    let stage = Stage::new(1).await;
    let idp = stage.saml(json!({})).await;
    let mut signed_in = stage.browser();
    let xml = idp.response(&stage.asked(&mut signed_in, "ann").await);
    stage.respond(&mut signed_in, &xml).await.unwrap_err();

    let other = json!({"certificates": [testing::key(1).certificate().base64()]});
    for (change, cause) in [(json!({"enabled": false}), "is disabled"), (other, "signature")] {
        // One response has passed the ACS URL before the change, and one arrives after it.
        let mut browser = stage.browser();
        let early = idp.response(&stage.asked(&mut browser, "ben").await);
        let late = idp.response(&stage.asked(&mut browser, "ben").await);
        let verified = stage.post_response(0, &early).await;
        stage.api("PATCH", PATH, change).await.is(200);
        says(follow(&mut browser, verified).await, FAILED);
        let page = stage.rejected(&mut browser, &late, cause).await;
        says(follow_link(&mut browser, &page, "/sign-in?r=").await, "name=\"password\"");
        stage.api("PATCH", PATH, json!({"enabled": true})).await.is(200);
    }
    assert_eq!(stage.events("identity.add").await.len(), 1);
    says(open(&mut signed_in, &stage.application.request(&[])).await, "name=\"password\"");
}
