//! SMS on the hosted pages, in My account and in the console.

use std::time::Duration;

use serde_json::json;
use support::browser::{Browser, hidden};
use support::console::Visitor;
use support::harness::{OPENID_BASE, PASSWORD};
use support::sms_gateway::{SECRET, SID, UNREACHABLE};

use super::{INTERVAL, MASKED, NUMBER, Stage};

/// A browser with the page that it shows.
struct Tab {
    browser: Browser,
    issuer: String,
    page: String,
}

impl Tab {
    async fn after_password(stage: &Stage, expected: &str) -> Self {
        let mut tab = Self {
            browser: Browser::new(&stage.client),
            issuer: format!("/oidc/{}", stage.account.id),
            page: String::new(),
        };
        tab.post("sign-in", &[("login", "ann"), ("password", PASSWORD)], expected).await;
        tab
    }

    async fn post(&mut self, action: &str, form: &[(&str, &str)], expected: &str) {
        let mut reply = self.browser.send("POST", &format!("{}/{action}", self.issuer), form).await;
        while let Some(location) = reply.header("location").map(str::to_owned) {
            reply = self.browser.send("GET", location.trim_start_matches(OPENID_BASE), &[]).await;
        }
        self.page = String::from_utf8_lossy(&reply.body).into_owned();
        assert!(self.page.contains(expected), "{expected}: {}", self.page);
    }

    /// Sends the first form of the page.
    async fn submit(&mut self, typed: &[(&str, &str)], expected: &str) {
        let fields = hidden(&self.page);
        let form: Vec<_> = fields
            .iter()
            .map(|(name, value)| (name.as_str(), value.as_str()))
            .chain(typed.iter().copied())
            .collect();
        self.post(&self.after("<form method=\"post\" action=\""), &form, expected).await;
    }

    async fn request_sms(&mut self, expected: &str) {
        self.submit(&[("sms", &self.after("name=\"sms\" value=\"")), ("recovery_code", "")], expected).await;
    }

    fn after(&self, start: &str) -> String {
        self.page.split_once(start).unwrap().1.split(['"', '<']).next().unwrap().to_owned()
    }
}

#[tokio::test]
async fn a_user_adds_a_phone_and_steps_up_with_it() {
    let stage = Stage::new(1, "http").await;
    let mut tab = Tab::after_password(&stage, "ann").await;
    tab.post("factors", &[("step", "add_phone")], "can be intercepted").await;
    tab.submit(&[("phone", "07700 900123")], "starting with +").await;
    tab.submit(&[("phone", "+1 202 555 0123")], "cannot be used here").await;
    tab.submit(&[("phone", NUMBER)], "Code from the text message").await;
    tab.submit(&[("code", "1")], "This code is wrong").await;
    stage.clock.pass(INTERVAL);
    tab.submit(&[("again", "yes")], "Code from the text message").await;
    tab.submit(&[("again", "yes")], "a new code in 1 min").await;
    tab.submit(&[("code", &stage.gateway.code())], "<h1>Recovery codes").await;
    let security = tab.browser.send("GET", &format!("/me/{}/security", stage.account.id), &[]).await;
    let security = String::from_utf8_lossy(&security.body);
    assert!(security.contains(MASKED) && security.contains("verification is on"), "{security}");

    stage.clock.pass(Duration::from_mins(11));
    tab.post("factors", &[("step", "add_phone")], "enter your password again").await;
    tab.submit(&[("login", "ann"), ("password", PASSWORD)], "Text me a code").await;
    let before = tab.page.clone();
    for _reload in 0..2 {
        tab.page.clone_from(&before);
        tab.request_sms("Code from the text message").await;
        stage.clock.pass(INTERVAL);
    }
    assert_eq!(stage.gateway.count(), 3);
    tab.submit(&[("code", "1")], "This code is wrong").await;
    tab.submit(&[("code", &stage.gateway.code()), ("remember", "yes")], "Remembered").await;
    tab.post(
        "factors",
        &[("step", "add_phone"), ("phone", "+447700900124"), ("ui_locales", "de")],
        "Code aus der SMS",
    )
    .await;
    assert!(stage.gateway.last()["text"].to_string().contains("Bestätigungscode"));
}

#[tokio::test]
async fn required_mfa_takes_a_phone_and_a_recovery_code_outlasts_the_gateway() {
    let stage = Stage::new(1, "twilio").await;
    stage
        .api("PATCH", "/settings", json!({"second_factor": {"required": true}, "confirm": true}))
        .await
        .is(200);
    let mut tab = Tab::after_password(&stage, "Add a phone number").await;
    tab.request_sms("can be intercepted").await;
    tab.submit(&[("phone", UNREACHABLE)], "could not be sent").await;
    stage.clock.pass(INTERVAL);
    tab.submit(&[("phone", NUMBER)], "Code from the text message").await;
    tab.submit(&[("code", "1")], "This code is wrong").await;
    tab.submit(&[("code", &stage.gateway.code())], "<h1>Recovery codes").await;
    let recovery_code = tab.after("<li><code dir=\"ltr\">");

    // A user who has a factor cannot name another number instead.
    stage.clock.pass(INTERVAL);
    let flow = stage.challenge().await.text("flow");
    tab.post(
        "factor",
        &[("flow", &flow), ("ways", "new_phone"), ("phone", "+447700900124")],
        "name=\"password\"",
    )
    .await;
    assert_eq!(stage.gateway.count(), 2);

    stage.account.ask(&stage.client, 0, "DELETE", "/sms").await.is(204);
    let mut tab = Tab::after_password(&stage, MASKED).await;
    tab.request_sms("could not be sent").await;
    tab.submit(&[("sms", "pressed by the Enter key"), ("recovery_code", &recovery_code)], "Codes left: 9")
        .await;
}

#[tokio::test]
async fn an_administrator_changes_and_tests_the_gateway() {
    let stage = Stage::new(1, "http").await;
    stage.enrol().await;
    let mut root = Visitor::enter(&stage.client, &stage.account, &stage.account.email).await;
    let ann = stage.get("/users/ann").await;
    root.get(&format!("/users/{}", ann["id"].as_str().unwrap())).await.says(MASKED);
    root.get("/sms").await.says("1 of 1,000");
    let mut form = vec![
        ("kind", "twilio"),
        ("url", stage.gateway.url.as_str()),
        ("account_sid", SID),
        ("from", "Acme"),
        ("prefixes", "+44 77 +49; 0033"),
        ("daily_limit", "20"),
    ];
    root.post("/sms", &form).await.answers(422, "is required for");
    form.push(("auth_token", SECRET));
    assert!(!root.post("/sms", &form).await.says("+33, +4477, +49").text.contains(SECRET));
    root.post("/sms/test", &[("phone", NUMBER)]).await.says("accepted the test message");
    root.post("/sms/test", &[("phone", UNREACHABLE)]).await.answers(422, "Twilio error 21211");
    form.pop();
    form.push(("api_key_sid", super::KEY_SID));
    root.post("/sms", &form).await.answers(422, "entered again");
    form.push(("auth_token", super::KEY_SECRET));
    assert!(root.post("/sms", &form).await.says("was saved").text.contains(super::KEY_SID));
    root.post("/sms/test", &[("phone", NUMBER)]).await.says("accepted the test message");
    root.post("/sms/delete", &[]).await.says("Not set");
}
