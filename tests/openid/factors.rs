//! Second factors on the pages: people add them, sign in with them, and lose them.

use std::sync::Arc;
use std::time::Duration;

use conclave::app::Request;
use conclave::auth::authenticator::Authenticator;
use conclave::clock::Clock;
use conclave::domain::openid::Base;
use conclave::domain::{Label, Origin};
use conclave::telemetry::Metrics;
use serde_json::{Value, json};
use support::browser::{Browser, hidden, posted};
use support::client::{Client, Reply};
use support::clock::Forward;
use support::harness::{
    Account, NEW_PASSWORD, OPENID_BASE, PASSWORD, Prepared, TEST_TIMEOUT, World, eventually, is_serving,
};
use support::nodes::start_node_by;
use support::openid::{Application, code_in};
use support::phone::Phone;
use support::tokens::claims;
use tokio::time::Instant;

use crate::pages::filled;
use crate::visitors::demand;

pub(super) fn text(reply: &Reply) -> String {
    String::from_utf8_lossy(&reply.body).into_owned()
}

/// What stands between these in a page.
pub(super) fn all_between<'p>(page: &'p str, start: &str, end: &str) -> Vec<&'p str> {
    page.split(start).skip(1).map(|rest| rest.split(end).next().unwrap()).collect()
}

/// Where the button of a page leads that asks nothing.
pub(super) fn way_on(page: &str) -> String {
    let address = all_between(page, "class=\"button primary\" href=\"", "\"")[0].replace("&#38;", "&");
    address.strip_prefix(OPENID_BASE).unwrap().to_owned()
}

pub(super) fn codes_in(page: &str) -> Vec<String> {
    all_between(page, "<li><code dir=\"ltr\">", "<").into_iter().map(str::to_owned).collect()
}

/// Adds an authenticator app in a browser that is signed in, and gives it with the recovery codes.
pub(super) async fn enrol(browser: &mut Browser, path: &str) -> (Phone, Vec<String>) {
    let page = browser.go("GET", path, &[]).await.unwrap();
    assert!(page.contains("verification is off"), "{page}");
    let page = browser.go("POST", path, &[("step", "add")]).await.unwrap();
    assert!(page.contains("<svg xmlns="), "the QR code is a part of the page: {page}");
    let fields = hidden(&page);
    let id = &fields.iter().find(|(name, _)| name == "factor").unwrap().1;
    let secret = all_between(&page, "<code class=\"key\" dir=\"ltr\">", "<")[0];
    let phone = Phone::shown(&json!({"id": id, "secret": secret}));

    let wrong = filled(&fields, &[("step", "confirm"), ("code", "0")]);
    let wrong = browser.send("POST", path, &wrong).await.is(422);
    assert!(text(&wrong).contains("This code is wrong") && text(&wrong).contains(secret), "{wrong:?}");
    let code = phone.code(0);
    let right = filled(&fields, &[("step", "confirm"), ("code", &code)]);
    let page = browser.go("POST", path, &right).await.unwrap();
    (phone, codes_in(&page))
}

/// Adds a passkey in a browser that is signed in, and gives its device with the page that follows.
pub(super) async fn add_passkey(browser: &mut Browser, path: &str) -> (Authenticator, String) {
    let page = browser.go("POST", path, &[("step", "add_passkey")]).await.unwrap();
    let request = all_between(&page, "data-request=\"", "\"")[0].replace("&#34;", "\"");
    let request: Value = serde_json::from_str(&request).unwrap();
    let (device, made) = Authenticator::create(OPENID_BASE, &request["publicKey"]).unwrap();
    let (fields, made) = (hidden(&page), made.to_string());
    let typed = [("passkey_flow", request["flow"].as_str().unwrap()), ("credential", &made)];
    (device, send_twice(browser, path, &filled(&fields, &typed)).await)
}

/// Shows the passkey that a page asks for, and gives what comes then.
pub(super) async fn show_passkey(
    browser: &mut Browser,
    issuer: &str,
    page: &str,
    device: &Authenticator,
) -> String {
    let fields = hidden(page);
    let flow = &fields.iter().find(|(name, _)| name == "flow").unwrap().1;
    let asking = posted(browser.client.post(2, format!("{issuer}/passkey")), &[("flow", flow)]);
    let asked = asking.await.is(200).json;
    let answer = device.sign(&asked["publicKey"]).unwrap().to_string();
    let typed = [("passkey_flow", asked["flow"].as_str().unwrap()), ("credential", &answer)];
    send_twice(browser, &format!("{issuer}/factor"), &filled(&fields, &typed)).await
}

/// Sends a form again because its first answer was lost: the second one must show the same codes.
async fn send_twice(browser: &mut Browser, path: &str, form: &[(&str, &str)]) -> String {
    let lost = browser.go("POST", path, form).await.unwrap();
    let page = browser.go("POST", path, form).await.unwrap();
    assert_eq!(codes_in(&page), codes_in(&lost));
    page
}

/// Gives the right password for an application, and what a page then asks for.
pub(super) async fn begin(browser: &mut Browser, application: &Application, login: &str) -> String {
    let page = browser.go("GET", &application.request(&[]), &[]).await.unwrap();
    let (path, fields) = (format!("{}/sign-in", application.issuer), hidden(&page));
    let typed = [("login", login), ("password", PASSWORD)];
    let page = browser.go("POST", &path, &filled(&fields, &typed)).await.unwrap();
    assert!(page.contains("name=\"flow\"") && page.contains("name=\"recovery_code\""), "{page}");
    page
}

/// Chooses German in the menu of a page that continues a sign-in.
pub(super) async fn in_german(browser: &mut Browser, factor: &str, page: &str) -> String {
    let (_, menu) = page.split_once("action=\"factor?chosen=language\" method=\"post\"").unwrap();
    let (path, fields) = (format!("{factor}?chosen=language"), hidden(menu));
    let page = text(&browser.send("POST", &path, &filled(&fields, &[("ui_locales", "de")])).await.is(200));
    assert!(page.contains("<html lang=\"de\">") && !page.contains("aria-invalid"), "{page}");
    page
}

#[tokio::test]
async fn another_language_keeps_the_sign_in_and_is_no_attempt() {
    let world = World::new();
    let account = world.account().await;
    let application = Application::make(&world, &account).await;
    let mut browser = Browser::new(&world);
    application.sign_in(&mut browser, &account.email).await;
    let (phone, _) = enrol(&mut browser, &format!("{}/factors", application.issuer)).await;
    let (mut other, factor) = (Browser::new(&world), format!("{}/factor", application.issuer));
    let mut page = begin(&mut other, &application, &account.email).await;
    // More often than a code may be wrong.
    for _ in 0..6 {
        page = in_german(&mut other, &factor, &page).await;
    }
    let answer = other.go("POST", &factor, &filled(&hidden(&page), &[("code", &phone.code(1))])).await;
    application.redeem(0, &code_in(&answer.unwrap_err())).await.is(200);
}

#[tokio::test]
async fn a_person_adds_an_app_and_signs_in_with_it_or_with_recovery_codes() {
    let world = World::new();
    let account = world.account().await;
    let application = Application::make(&world, &account).await;
    let mut browser = Browser::new(&world);
    application.sign_in(&mut browser, &account.email).await;
    let path = format!("{}/factors", application.issuer);
    for (kinds, buttons) in [(json!([]), 0), (json!(["passkey"]), 2), (json!(null), 3)] {
        let settings = json!({"second_factor_kinds": kinds});
        account.send(&world, 0, "PATCH", "/settings", settings).await.is(200);
        let page = browser.go("GET", &path, &[]).await.unwrap();
        assert_eq!(page.matches("value=\"add").count(), buttons, "{page}");
    }
    let (phone, codes) = enrol(&mut browser, &path).await;
    assert_eq!(codes.len(), 10);

    let factor = format!("{}/factor", application.issuer);
    // The first field takes both.
    for (field, code) in [("code", &phone.code(1)), ("recovery_code", &codes[0]), ("code", &codes[1])] {
        let mut other = Browser::new(&world);
        let fields = hidden(&begin(&mut other, &application, &account.email).await);
        let mut answer = other.go("POST", &factor, &filled(&fields, &[(field, code)])).await;
        if codes.contains(code) {
            let page = answer.unwrap();
            assert!(page.contains("Codes left: "), "{page}");
            answer = other.go("GET", &way_on(&page), &[]).await;
        }
        application.redeem(0, &code_in(&answer.unwrap_err())).await.is(200);
    }
    let page = browser.go("GET", &path, &[]).await.unwrap();
    assert!(page.contains("verification is on") && page.contains("Codes left: 8"), "{page}");
    // Who comes to the second step by its address begins with the first.
    let page = Browser::new(&world).go("GET", &factor, &[]).await.unwrap();
    assert!(page.contains("name=\"password\""), "{page}");
}

#[tokio::test]
async fn whoever_types_too_many_wrong_codes_is_told_when_to_try_again() {
    let world = World::new();
    let account = world.account().await;
    let application = Application::make(&world, &account).await;
    let mut browser = Browser::new(&world);
    application.sign_in(&mut browser, &account.email).await;
    let (phone, codes) = enrol(&mut browser, &format!("{}/factors", application.issuer)).await;

    let factor = format!("{}/factor", application.issuer);
    let mut other = Browser::new(&world);
    let fields = hidden(&begin(&mut other, &application, &account.email).await);
    for typed in [&[("code", "0")][..], &[("recovery_code", "0")], &[], &[("code", "1")], &[("code", "2")]] {
        let wrong = text(&other.send("POST", &factor, &filled(&fields, typed)).await.is(422));
        assert!(wrong.contains("This code is wrong") && wrong.contains("name=\"flow\""), "{wrong}");
    }
    let locked = other.send("POST", &factor, &filled(&fields, &[("code", "3")])).await.is(429);
    assert!(locked.header("retry-after").is_some(), "{locked:?}");
    let wait = "Too many wrong codes. Try again in 1";
    let (locked, login) = (text(&locked), format!("value=\"{}\"", account.email));
    assert!(locked.contains(wait) && locked.contains("name=\"password\""), "{locked}");
    assert!(locked.contains(&login) && locked.contains("name=\"r\""), "all else is kept: {locked}");
    let over = other.send("POST", &factor, &filled(&fields, &[("code", &phone.code(1))])).await.is(422);
    assert!(text(&over).contains("That took too long"), "{over:?}");

    let page = begin(&mut other, &application, &account.email).await;
    assert!(page.contains(wait), "{page}");
    let fields = hidden(&page);
    let typed = filled(&fields, &[("recovery_code", &codes[0])]);
    let page = other.go("POST", &factor, &typed).await.unwrap();
    let answer = other.go("GET", &way_on(&page), &[]).await.unwrap_err();
    application.redeem(1, &code_in(&answer)).await.is(200);
}

#[tokio::test]
async fn a_new_password_waits_for_the_code() {
    let world = World::new();
    let account = world.account().await;
    let application = Application::make(&world, &account).await;
    let mut browser = Browser::new(&world);
    application.sign_in(&mut browser, &account.email).await;
    let (phone, _) = enrol(&mut browser, &format!("{}/factors", application.issuer)).await;

    let mut stranger = Browser::new(&world);
    let typed = [("login", account.email.as_str()), ("current", PASSWORD), ("new", NEW_PASSWORD)];
    let path = format!("{}/password", application.issuer);
    let fields = hidden(&stranger.go("POST", &path, &typed).await.unwrap());
    account.sign_in(&world, 0, &account.email, PASSWORD).await.says(401, "second_factor_required");
    let (path, code) = (format!("{}/factor", application.issuer), phone.code(1));
    let page = stranger.go("POST", &path, &filled(&fields, &[("code", &code)])).await.unwrap();
    assert!(page.contains("has been changed") && page.contains("signed in as"), "{page}");
    account.sign_in(&world, 1, &account.email, NEW_PASSWORD).await.says(401, "second_factor_required");
    account.sign_in(&world, 2, &account.email, PASSWORD).await.says(401, "bad_credentials");
    let silent = stranger.go("GET", &application.request(&[("prompt", "none")]), &[]).await.unwrap_err();
    application.redeem(0, &code_in(&silent)).await.is(200);
}

#[tokio::test]
async fn a_question_comes_before_codes_or_an_app_are_gone() {
    let world = World::new();
    let account = world.account().await;
    let application = Application::make(&world, &account).await;
    let mut browser = Browser::new(&world);
    application.sign_in(&mut browser, &account.email).await;
    let path = format!("{}/factors", application.issuer);
    let (phone, codes) = enrol(&mut browser, &path).await;

    let question = browser.go("POST", &path, &[("step", "new_codes")]).await.unwrap();
    assert!(question.contains("will stop working"), "{question}");
    let fields = hidden(&question);
    let page = browser.go("POST", &path, &filled(&fields, &[("confirmed", "yes")])).await.unwrap();
    assert!(page.contains("<li><code") && !page.contains(&codes[0]), "{page}");

    let remove = [("step", "remove"), ("factor", &phone.id), ("confirmed", "yes")];
    let cookies: Vec<_> = browser.cookies.iter().map(|(name, value)| format!("{name}={value}")).collect();
    let elsewhere = posted(world.post(0, &path), &remove).header("sec-fetch-site", "cross-site");
    let refused = text(&elsewhere.header("cookie", &cookies.join("; ")).await.is(403));
    assert!(refused.contains("Nothing was done"), "{refused}");
    let question = browser.go("POST", &path, &remove[..2]).await.unwrap();
    assert!(question.contains("Remove this authenticator app?"), "{question}");
    let fields = hidden(&question);
    for _ in 0..2 {
        let page = browser.go("POST", &path, &filled(&fields, &[("confirmed", "yes")])).await.unwrap();
        assert!(page.contains("verification is off"), "{page}");
    }
    account.sign_in(&world, 1, &account.email, PASSWORD).await.is(200);
}

#[tokio::test]
async fn a_passkey_brings_recovery_codes_once_a_second_factor_is_asked_for() {
    let world = World::new();
    let account = world.account().await;
    let application = Application::make(&world, &account).await;
    account.user(&world, "ann", &[]).await;
    let [path, sign_in] = ["factors", "sign-in"].map(|page| format!("{}/{page}", application.issuer));
    let (mut root, mut ann) = (Browser::new(&world), Browser::new(&world));
    application.sign_in(&mut root, &account.email).await;
    application.sign_in(&mut ann, "ann").await;
    add_passkey(&mut root, &path).await;
    let (device, page) = add_passkey(&mut ann, &path).await;
    assert!(page.contains("verification is off") && !page.contains("Recovery codes"), "{page}");

    demand(World::node(0).app(), &account).await;
    let (_, page) = add_passkey(&mut root, &path).await;
    assert_eq!(codes_in(&page).len(), 10, "{page}");

    let mut ann = Browser::new(&world);
    let page = ann.go("GET", &application.request(&[]), &[]).await.unwrap();
    let typed = [("login", "ann"), ("password", PASSWORD)];
    let page = ann.go("POST", &sign_in, &filled(&hidden(&page), &typed)).await.unwrap();
    assert!(page.contains(" data-passkey hidden") && page.contains("/sign-in?r="), "{page}");
    let page = show_passkey(&mut ann, &application.issuer, &page, &device).await;
    let codes = codes_in(&page);
    assert_eq!(codes.len(), 10, "{page}");
    let file = format!("href=\"data:text/plain,{}%0A{}%0A", codes[0], codes[1]);
    assert!(page.contains(&file) && page.contains(" download=\"Recovery codes - "), "{page}");
    let answer = ann.go("GET", &way_on(&page), &[]).await.unwrap_err();
    application.redeem(1, &code_in(&answer)).await.is(200);
    // They are the last way in, and not the first that people see.
    let page = begin(&mut Browser::new(&world), &application, "ann").await;
    assert!(page.find(" data-passkey ").unwrap() < page.find("<details>").unwrap(), "{page}");
}

#[tokio::test]
async fn an_application_that_wants_more_than_a_password_gets_the_passkey_too() {
    let world = World::new();
    let account = world.account().await;
    let application = Application::make(&world, &account).await;
    account.user(&world, "ann", &[]).await;
    let mut ann = Browser::new(&world);
    application.sign_in(&mut ann, "ann").await;
    let (device, _) = add_passkey(&mut ann, &format!("{}/factors", application.issuer)).await;
    let mut ann = Browser::new(&world);
    application.sign_in(&mut ann, "ann").await;

    let page = ann.go("GET", &application.request(&[("acr_values", "phr")]), &[]).await.unwrap();
    let (fields, typed) = (hidden(&page), [("login", "ann"), ("password", PASSWORD)]);
    let path = format!("{}/sign-in", application.issuer);
    let page = ann.go("POST", &path, &filled(&fields, &typed)).await.unwrap();
    let page = show_passkey(&mut ann, &application.issuer, &page, &device).await;
    let answer = ann.go("GET", &way_on(&page), &[]).await.unwrap_err();
    let tokens = application.redeem(1, &code_in(&answer)).await.is(200);
    assert_eq!(claims(&tokens.text("id_token"))["acr"], "phr");
    // It is not asked for again.
    let again = ann.go("GET", &application.request(&[("acr_values", "phr")]), &[]).await.unwrap_err();
    application.redeem(2, &code_in(&again)).await.is(200);
}

#[tokio::test]
async fn whoever_has_no_recovery_codes_gets_some_at_the_next_sign_in() {
    let world = World::new();
    let account = world.account().await;
    let application = Application::make(&world, &account).await;
    let ann = account.user(&world, "ann", &[]).await;
    let phone = Phone::enrol(&world, &account, &ann.token).await;
    let mut browser = Browser::new(&world);
    let page = browser.go("GET", &application.request(&[]), &[]).await.unwrap();
    let (fields, typed) = (hidden(&page), [("login", "ann"), ("password", PASSWORD)]);
    let [sign_in, factor] = ["sign-in", "factor"].map(|page| format!("{}/{page}", application.issuer));
    let page = browser.go("POST", &sign_in, &filled(&fields, &typed)).await.unwrap();
    let (fields, code) = (hidden(&page), phone.code(1));
    let page = browser.go("POST", &factor, &filled(&fields, &[("code", &code)])).await.unwrap();
    assert_eq!(codes_in(&page).len(), 10, "{page}");
}

#[tokio::test]
async fn a_first_app_takes_the_password_again_after_a_while() {
    let folder = tempfile::tempdir().unwrap();
    let prepared = Prepared::new(folder.path(), 1, "");
    let clock = Arc::new(Forward::default());
    let by = Arc::clone(&clock) as Arc<dyn Clock>;
    let node = start_node_by(&prepared.config(0), Arc::new(Metrics::new()), by).await.unwrap();
    eventually("a node that serves", async || is_serving(&node).then_some(())).await;
    let base = Base::new(Label::parse(OPENID_BASE).unwrap());
    let request = Request::once(Instant::now() + TEST_TIMEOUT, Origin::default());
    node.app().set_openid_base(Some(base), &request).await.unwrap();
    let client = Client::new(prepared.http.clone());
    let account = Account::open(&client).await;

    let mut browser = Browser::new(&client);
    let [path, sign_in] = ["factors", "sign-in"].map(|page| format!("/oidc/{}/{page}", account.id));
    let typed = [("login", account.email.as_str()), ("password", PASSWORD)];
    browser.go("POST", &sign_in, &typed).await.unwrap();
    clock.pass(Duration::from_mins(11));
    let page = browser.go("POST", &path, &[("step", "add")]).await.unwrap();
    assert!(page.contains("enter your password again") && page.contains(&account.email), "{page}");
    let page = browser.go("POST", &sign_in, &filled(&hidden(&page), &typed)).await.unwrap();
    assert!(page.contains("verification is off"), "{page}");
    let page = browser.go("POST", &path, &[("step", "add")]).await.unwrap();
    assert!(page.contains("<svg xmlns="), "{page}");
    node.stop().await;
}
