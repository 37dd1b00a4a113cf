//! Access policies on the ways in to an application. The test is the node's trusted proxy.

use std::sync::Arc;
use std::time::Duration;

use conclave::app::Request;
use conclave::domain::openid::Base;
use conclave::domain::{Label, Origin};
use serde_json::{Value, json};
use support::administration;
use support::browser::{Browser, hidden, posted};
use support::client::Reply;
use support::clock::Forward;
use support::console::Visitor;
use support::harness::{Account, OPENID_BASE, Own, PASSWORD, World};
use support::openid::{Application, CALLBACK, VERIFIER, access, account_with, code_in};
use tokio::time::Instant;

use crate::factors::{begin, enrol, text};
use crate::forward_auth::{Site, WIKI, authorize};
use crate::pages::filled;

const OFFICE: &str = "2001:db8::1";
const NEXT_DESK: &str = "2001:db8:7::2";
const HOME: &str = "198.51.100.7";
/// What a proxy that appends makes of a forged header.
const FORGED: &str = "2001:db8::1, 198.51.100.7";

struct Company {
    clock: Arc<Forward>,
    own: Own,
    account: Account,
    orders: Application,
}

impl Company {
    async fn new() -> Self {
        let clock = Arc::new(Forward::default());
        let own = Own::start_by_with(1, &clock, "trusted_proxies = ['127.0.0.1']\n").await;
        let request = Request::once(Instant::now() + Duration::from_secs(30), Origin::default());
        let base = Base::new(Label::parse(OPENID_BASE).unwrap());
        own.nodes[0].app().set_openid_base(Some(base), &request).await.unwrap();

        let account = Account::open(&own).await;
        account.user(&own, "ann", &[]).await;
        let orders = Application::of(&own, &account, json!({})).await;
        let company = Self { clock, own, account, orders };
        company.put("/networks/office", json!({"ranges": ["2001:db8::/32"]})).await;
        company
    }

    async fn put(&self, path: &str, body: Value) {
        let reply = self.account.send(&self.own, 0, "PUT", path, body).await;
        assert!(reply.status == 200 || reply.status == 201, "{reply:?}");
    }

    async fn require_outside(&self, require: &str, state: &str) {
        let policy =
            json!({"applications": "all", "outside": ["office"], "require": require, "state": state});
        self.put("/access-policies/outside", policy).await;
    }

    fn browser_at(&self, address: &'static str) -> Browser {
        Browser { address: Some(address), ..Browser::new(&self.own) }
    }

    /// Where `prompt=none` leads.
    async fn ask_silently(&self, browser: &mut Browser) -> String {
        browser.go("GET", &self.orders.request(&[("prompt", "none")]), &[]).await.unwrap_err()
    }
}

async fn post_from(application: &Application, address: &str, endpoint: &str, form: &[(&str, &str)]) -> Reply {
    let mut form = form.to_vec();
    form.push(("client_id", application.id.as_str()));
    if !application.secret.is_empty() {
        form.push(("client_secret", application.secret.as_str()));
    }
    let ask = application.client.post(0, format!("{}/{endpoint}", application.issuer));
    posted(ask.header("x-forwarded-for", address), &form).await
}

#[tokio::test]
async fn a_sign_in_is_denied_outside_and_a_session_from_the_office_stays() {
    let company = Company::new().await;
    let Company { own, account, orders, .. } = &company;
    let mut browser = company.browser_at(OFFICE);
    let inside = orders.redeem(0, &orders.sign_in(&mut browser, "ann").await).await.is(200);

    company.require_outside("deny", "report_only").await;
    browser.address = Some(HOME);
    let outside = orders.redeem(0, &code_in(&company.ask_silently(&mut browser).await)).await.is(200);
    account.failure(own, "ann", "policy_report").await;

    company.require_outside("deny", "enforced").await;
    for address in [HOME, FORGED] {
        browser.address = Some(address);
        let page = text(&browser.send("GET", &orders.request(&[]), &[]).await.is(403));
        assert!(page.contains(HOME) && !page.contains("office"), "{page}");
        assert!(company.ask_silently(&mut browser).await.contains("error=access_denied"));
    }
    let failure = account.failure(own, "ann", "denied_by_policy").await;
    assert_eq!(failure["message"], "The access policy outside denies access to Orders.");

    orders.refresh(0, &inside.text("refresh_token")).await.is(200);
    orders.userinfo(0, &outside.text("access_token")).await.is(401);
    browser.address = Some(NEXT_DESK);
    orders.redeem(0, &code_in(&company.ask_silently(&mut browser).await)).await.is(200);
}

#[tokio::test]
async fn the_factor_is_enrolled_inside_and_asked_for_outside() {
    let company = Company::new().await;
    let orders = &company.orders;
    let factors = format!("{}/factors", orders.issuer);
    company.require_outside("aal2", "enforced").await;
    let mut browser = company.browser_at(OFFICE);
    orders.sign_in(&mut browser, "ann").await;

    browser.address = Some(HOME);
    let silent = company.ask_silently(&mut browser).await;
    assert!(silent.contains("error=access_denied") && silent.contains("MFA"), "{silent}");
    let page = text(&browser.send("POST", &factors, &[("step", "add")]).await.is(403));
    assert!(page.contains("You cannot set this up from here."), "{page}");
    browser.address = Some(OFFICE);
    let (phone, _) = enrol(&mut browser, &factors).await;

    let mut laptop = company.browser_at(OFFICE);
    let fields = hidden(&begin(&mut laptop, orders, "ann").await);
    let code = phone.code(1);
    let typed = [("code", code.as_str()), ("remember", "yes")];
    laptop.send("POST", &format!("{}/factor", orders.issuer), &filled(&fields, &typed)).await.is(303);
    laptop.cookies.retain(|name, _| name.contains("-device-"));
    orders.sign_in(&mut laptop, "ann").await;

    laptop.address = Some(HOME);
    assert!(company.ask_silently(&mut laptop).await.contains("error=login_required"));
    begin(&mut laptop, orders, "ann").await;
}

#[tokio::test]
async fn tokens_end_with_the_maximum_age_and_one_sign_in_is_enough() {
    let company = Company::new().await;
    let orders = &company.orders;
    company
        .put("/access-policies/recent", json!({"applications": "all", "max_age_s": 300, "state": "enforced"}))
        .await;
    let mut browser = company.browser_at(OFFICE);
    let tokens = orders.redeem(0, &orders.sign_in(&mut browser, "ann").await).await.is(200);
    assert!(tokens.json["expires_in"].as_u64().unwrap() <= 300);

    company.clock.pass(Duration::from_mins(6));
    orders.refresh(0, &tokens.text("refresh_token")).await.is(400);
    assert!(company.ask_silently(&mut browser).await.contains("error=login_required"));
    orders.redeem(0, &orders.sign_in(&mut browser, "ann").await).await.is(200);
}

#[tokio::test]
async fn public_clients_and_machines_are_judged_by_their_requests() {
    let company = Company::new().await;
    let Company { own, account, .. } = &company;
    account.service(own, "robot", &[]).await;
    let robot = Application::of(own, account, json!({"service_account": "robot"})).await;
    let mobile = Application::of(own, account, json!({"type": "public"})).await;
    let code = mobile.sign_in(&mut company.browser_at(OFFICE), "ann").await;
    let form = [
        ("grant_type", "authorization_code"),
        ("code", code.as_str()),
        ("redirect_uri", CALLBACK),
        ("code_verifier", VERIFIER),
    ];
    let mut refresh = post_from(&mobile, OFFICE, "token", &form).await.is(200).text("refresh_token");

    for (state, address, status) in [
        ("report_only", HOME, 200),
        ("enforced", HOME, 400),
        ("enforced", FORGED, 400),
        ("enforced", NEXT_DESK, 200),
    ] {
        company.require_outside("deny", state).await;
        let granted =
            post_from(&robot, address, "token", &[("grant_type", "client_credentials")]).await.is(status);
        let form = [("grant_type", "refresh_token"), ("refresh_token", refresh.as_str())];
        let refreshed = post_from(&mobile, address, "token", &form).await.is(status);

        if status == 200 {
            assert_eq!(robot.introspect(0, &granted.text("access_token")).await.json["active"], true);
            refresh = refreshed.text("refresh_token");
        } else {
            assert_eq!(refreshed.json["error"], "invalid_grant");
        }
    }
}

#[tokio::test]
async fn forward_auth_judges_each_request_if_the_proxy_sends_its_address() {
    let company = Company::new().await;
    let Company { own, account, .. } = &company;
    let new =
        json!({"id": "wiki", "name": "Wiki", "access": {"everyone": true}, "proxy": {"origins": [WIKI]}});
    account.send(own, 0, "POST", "/clients", new).await.is(201);
    company.require_outside("deny", "enforced").await;
    let mut browser = company.browser_at(OFFICE);
    let mut wiki = Site::of_wiki(own, account);
    wiki.address = Some(HOME);
    wiki.sign_in(&mut browser, "ann").await;
    wiki.fetch("/").await.is(200);

    account.send(own, 0, "PATCH", "/clients/wiki", json!({"proxy": {"sends_address": true}})).await.is(200);
    for (address, status) in [(Some(HOME), 403), (Some(FORGED), 403), (Some(NEXT_DESK), 200), (None, 403)] {
        wiki.address = address;
        wiki.fetch("/").await.is(status);
    }

    // The hosted pages see the office and the proxy does not, which must not loop.
    let start = wiki.open("/").await.is(302);
    let callback = authorize(account, &mut browser, &start, "ann").await;
    wiki.open(&callback).await.says(403, "denied_by_policy");

    company.require_outside("deny", "report_only").await;
    wiki.fetch("/").await.is(200);
}

#[tokio::test]
async fn a_device_and_the_browser_that_allows_it_must_both_be_inside() {
    const GRANT: &str = "urn:ietf:params:oauth:grant-type:device_code";
    let company = Company::new().await;
    let printer = Application::of(
        &company.own,
        &company.account,
        json!({"grant_types": ["authorization_code", GRANT]}),
    )
    .await;
    let mut browser = company.browser_at(OFFICE);
    printer.sign_in(&mut browser, "ann").await;
    company.require_outside("deny", "enforced").await;

    for (of_browser, of_start, of_poll, error) in [
        (HOME, OFFICE, OFFICE, Some("authorization_pending")),
        (OFFICE, HOME, OFFICE, Some("authorization_pending")),
        (OFFICE, OFFICE, HOME, Some("access_denied")),
        (OFFICE, OFFICE, NEXT_DESK, None),
    ] {
        let begun =
            post_from(&printer, of_start, "device-authorization", &[("scope", "openid")]).await.is(200);
        let path = format!("{}/device", printer.issuer);
        browser.address = Some(of_browser);
        let page = browser.send("GET", &format!("{path}?user_code={}", begun.text("user_code")), &[]).await;
        if of_browser == of_start {
            let fields = hidden(&text(&page.is(200)));
            browser.send("POST", &path, &filled(&fields, &[("answer", "allow")])).await;
        } else {
            page.is(403);
        }

        let code = begun.text("device_code");
        let polled =
            post_from(&printer, of_poll, "token", &[("grant_type", GRANT), ("device_code", &code)]).await;
        assert_eq!(polled.json["error"].as_str(), error, "{polled:?}");
    }
}

#[tokio::test]
async fn an_application_administers_and_downloads_only_from_inside() {
    let world = World::new();
    let (account, desk) = account_with(&world, json!({"api_access": {"user": ["iam:*"]}})).await;
    let token = access(&desk, &account.email).await;
    administration::restrict(&world, &account, &json!({})).await;
    let get = |path: &str| world.get(0, account.at(path)).by(&token);

    for path in ["/users", "/export"] {
        administration::outside(get(path)).await.says(403, "denied_by_policy");
        get(path).await.is(200);
    }
    administration::outside(get("/users/me")).await.is(200);
}

#[tokio::test]
async fn the_console_asks_for_one_new_sign_in_after_the_maximum_age() {
    let company = Company::new().await;
    let Company { own, account, .. } = &company;
    let policy = json!({"applications": [], "administration": true, "max_age_s": 300, "state": "enforced"});
    company.put("/access-policies/recent", policy).await;
    let mut ada = Visitor::enter(own, account, &account.email).await;

    company.clock.pass(Duration::from_mins(6));
    ada.get("/me").await.says("My account");
    let fields = hidden(&ada.get("/users").await.says("console_step_up").text);
    let typed = [("login", account.email.as_str()), ("password", PASSWORD)];
    let page = ada.post(&format!("/oidc/{}/sign-in", account.id), &filled(&fields, &typed)).await;
    assert_eq!((page.status, page.path), (200, format!("/console/{}/users", account.id)));
}

#[tokio::test]
async fn the_console_warns_that_nobody_can_enroll_without_email() {
    let company = Company::new().await;
    company.put("/access-policies/mfa", json!({"applications": "all", "require": "aal2"})).await;
    let mut ada = Visitor::enter(&company.own, &company.account, &company.account.email).await;

    ada.get("/access-policies/mfa/enforce").await.says("cannot add the required factor anywhere");
}

#[tokio::test]
async fn the_address_of_a_proxy_is_called_unknown() {
    let company = Company::new().await;
    let Company { own, account, orders, .. } = &company;
    company.put("/networks/office", json!({"ranges": [OFFICE, "127.0.0.0/8"]})).await;
    let mut browser = company.browser_at("127.0.0.1");
    orders.sign_in(&mut browser, "ann").await;
    company.require_outside("deny", "enforced").await;

    let page = text(&browser.send("GET", &orders.request(&[]), &[]).await.is(403));
    assert!(page.contains("Your IP address is unknown."), "{page}");
    let path = format!("/clients/{}/access?user=ann&address=127.0.0.1", orders.id);
    let tested = account.ask(own, 0, "GET", &path).await.is(200);
    assert_eq!(tested.json["allowed"], false);
    assert!(tested.text("reason").contains("trusted proxy"));

    let policy =
        json!({"administration": true, "outside": ["office"], "require": "deny", "state": "enforced"});
    account
        .ask(own, 0, "PUT", "/access-policies/admin")
        .json(&policy)
        .header("x-forwarded-for", OFFICE)
        .await
        .is(201);
    for (address, shown) in [(HOME, HOME), ("127.0.0.1", "unknown")] {
        let denied = account.ask(own, 0, "GET", "/users").header("x-forwarded-for", address).await.is(403);
        assert!(denied.text("detail").contains(shown), "{denied:?}");
    }
}
