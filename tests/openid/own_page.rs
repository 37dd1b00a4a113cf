//! An application's own sign-in page.

use std::sync::Arc;
use std::time::Duration;

use serde_json::{Value, json};
use support::browser::Browser;
use support::client::Reply;
use support::clock::Forward;
use support::harness::{Account, OPENID_BASE, Own, PASSWORD, World};
use support::openid::{Application, CALLBACK, account_with, code_in};
use support::phone::Phone;
use support::themes::{OWN_PAGE, begin, complete, pass, path_of, sign_in};

use crate::factors::text;
use crate::mails::tab::Tab;
use crate::providers::set_base;

const ORIGIN: &str = "https://login.stories.test";

struct Product {
    world: World,
    account: Account,
    application: Application,
    browser: Browser,
    /// Of an ordinary sign-in of ann.
    token: String,
}

impl Product {
    async fn new(mut settings: Value) -> Self {
        let world = World::new();
        settings["sign_in_url"] = OWN_PAGE.into();
        let (account, application) = account_with(&world, settings).await;
        let token = account.user(&world, "ann", &[]).await.token;
        Self { browser: Browser::new(&world), world, account, application, token }
    }

    async fn send(&self, method: &str, path: &str, body: Value) -> Reply {
        self.account.send(&self.world, 0, method, path, body).await
    }

    async fn change(&self, body: Value) -> Reply {
        self.send("PATCH", &format!("/clients/{}", self.application.id), body).await
    }

    async fn begin(&mut self, more: &[(&str, &str)]) -> String {
        begin(&mut self.browser, &self.application.request(more)).await
    }

    async fn show(&self, handle: &str) -> Reply {
        self.world.get(1, self.account.at(&format!("/sign-in-requests/{handle}"))).await
    }

    /// Begins a request, signs ann in, and returns the path of `continue_url`.
    async fn pass(&mut self, more: &[(&str, &str)]) -> String {
        let handle = self.begin(more).await;
        pass(&self.world, &self.account, &handle, "ann").await
    }

    /// The claims of the ID token that the application gets after this page.
    async fn arrive(&mut self, path: &str) -> Value {
        let back = self.browser.go("GET", path, &[]).await.unwrap_err();
        let tokens = self.application.redeem(0, &code_in(&back)).await.is(200);
        support::tokens::claims(&tokens.text("id_token"))
    }

    async fn open(&self, path: &str) -> Tab {
        let mut tab = Tab::new(&self.world);
        tab.browser.cookies = self.browser.cookies.clone();
        tab.open(path).await;
        tab
    }
}

#[tokio::test]
async fn the_page_continues_the_flow_once_and_the_browser_then_has_sso() {
    let mut product = Product::new(json!({})).await;
    let handle = product.begin(&[("login_hint", "ann"), ("ui_locales", "de")]).await;
    let request = product.show(&handle).await.is(200).json;
    assert_eq!(
        [&request["application"]["name"], &request["login_hint"], &request["language"]],
        ["Orders", "ann", "de"]
    );

    let token = sign_in(&product.world, &product.account, &handle, "ann").await.is(200).text("access_token");
    let path = path_of(
        &complete(&product.world, &product.account, &handle, &token).await.is(200).json["continue_url"],
    );
    let cookies = product.browser.cookies.clone();
    assert_eq!(product.arrive(&path).await["amr"], json!(["pwd"]));

    product.world.get(1, product.account.at("/users/me")).by(&token).await.is(401);
    product.show(&handle).await.says(410, "link_expired");
    sign_in(&product.world, &product.account, &handle, "ann").await.says(410, "link_expired");
    let other = Application::of(&product.world, &product.account, json!({})).await;
    assert!(product.browser.go("GET", &other.request(&[]), &[]).await.unwrap_err().contains("code="));

    product.browser.cookies = cookies;
    assert_eq!(product.open(&path).await.status, 410);
    let events = product.account.ask(&product.world, 0, "GET", "/audit?action=session.open").await;
    assert!(text(&events).contains(&format!("own sign-in page of {}", product.application.id)), "{events:?}");
}

#[tokio::test]
async fn of_racing_nodes_only_one_opens_the_session() {
    let mut product = Product::new(json!({})).await;
    let path = product.pass(&[]).await;
    let cookies = product.browser.cookies();

    let asks =
        (0..6).map(async |node| product.world.get(node, &path).header("cookie", &cookies).await.status);
    let mut statuses = futures_util::future::join_all(asks).await;
    statuses.sort_unstable();
    assert_eq!(statuses, [303, 410, 410, 410, 410, 410]);
}

#[tokio::test]
async fn only_the_session_that_a_request_has_opened_completes_it() {
    let mut product = Product::new(json!({})).await;
    let (first, second) = (product.begin(&[]).await, product.begin(&[]).await);
    let of_second =
        sign_in(&product.world, &product.account, &second, "ann").await.is(200).text("access_token");

    for token in [&product.token, &of_second, &product.account.token] {
        complete(&product.world, &product.account, &first, token).await.is(401);
    }
    let (other, _) = account_with(&product.world, json!({"sign_in_url": OWN_PAGE})).await;
    product.world.get(0, other.at(&format!("/sign-in-requests/{first}"))).await.says(410, "link_expired");
    product.show("x").await.says(410, "link_expired");
}

#[tokio::test]
async fn two_tabs_work_and_another_browser_gets_a_way_back_but_no_session() {
    let mut product = Product::new(json!({"home_page": "https://orders.stories.test/"})).await;
    let (first, second) = (product.pass(&[("nonce", "1")]).await, product.pass(&[("nonce", "2")]).await);

    let mut stranger = Tab::new(&product.world);
    begin(&mut stranger.browser, &product.application.request(&[])).await;
    assert_eq!(stranger.open(&first).await.status, 410);
    assert_eq!(stranger.way_on(), "https://orders.stories.test/");
    assert!(
        stranger
            .open(&product.application.request(&[("prompt", "none")]))
            .await
            .url
            .contains("login_required")
    );

    assert_eq!(product.arrive(&second).await["nonce"], "2");
    assert_eq!(product.arrive(&first).await["nonce"], "1");
}

#[tokio::test]
async fn abandoned_requests_do_not_fill_the_cookies() {
    let mut product = Product::new(json!({})).await;
    for _ in 0..30 {
        product.begin(&[]).await;
        product.browser.cookies.retain(|_, value| !value.is_empty());
    }
    assert!(product.browser.cookies().len() < 7_000, "{}", product.browser.cookies());
}

#[tokio::test]
async fn a_revocation_before_the_last_step_holds() {
    for (method, path) in [("DELETE", "/users/ann/sessions"), ("POST", "/users/ann/disable")] {
        let mut product = Product::new(json!({})).await;
        let url = product.pass(&[]).await;
        assert!(product.account.ask(&product.world, 0, method, path).await.status < 300);
        assert_eq!(product.open(&url).await.status, 410, "{path}");
    }

    let mut product = Product::new(json!({})).await;
    let url = product.pass(&[]).await;
    product.change(json!({"sign_in_url": null})).await.is(200);
    assert_eq!(product.open(&url).await.status, 410);
}

#[tokio::test]
async fn the_browser_gets_the_factors_that_the_cluster_has_verified() {
    let mut product = Product::new(json!({"access": {"everyone": true, "assurance": "aal2"}})).await;
    let without_factor = product.pass(&[]).await;
    let tab = product.open(&without_factor).await;
    assert!(!tab.url.starts_with(CALLBACK), "{}", tab.url);

    let phone = Phone::enrol(&product.world, &product.account, &product.token).await;
    let handle = product.begin(&[]).await;
    let flow = sign_in(&product.world, &product.account, &handle, "ann")
        .await
        .says(401, "second_factor_required")
        .text("flow");
    let body = json!({"flow": flow, "code": phone.code(1)});
    let token = product
        .world
        .post(0, product.account.at("/sign-in/factor"))
        .json(&body)
        .await
        .is(200)
        .text("access_token");

    let url = complete(&product.world, &product.account, &handle, &token).await.is(200).json;
    let claims = product.arrive(&path_of(&url["continue_url"])).await;
    assert!(claims["acr"] == "aal2" && claims["amr"].as_array().unwrap().contains(&json!("otp")), "{claims}");
}

#[tokio::test]
async fn access_rules_policies_organizations_and_consent_follow_on_the_hosted_pages() {
    for (settings, words) in [
        (json!({"access": {"groups": []}}), "data-page=\"denied\""),
        (json!({"organizations": "required"}), "data-page=\"denied\""),
        (json!({"consent": "ask"}), "data-page=\"consent\""),
    ] {
        let mut product = Product::new(settings).await;
        product.send("PUT", "/themes/plain", json!({})).await.is(201);
        product.change(json!({"theme": "plain"})).await.is(200);
        let url = product.pass(&[]).await;
        product.open(&url).await.says(words);
    }

    let mut product = Product::new(json!({})).await;
    let url = product.pass(&[]).await;
    product.send("PUT", "/networks/office", json!({"ranges": ["203.0.113.0/24"]})).await.is(201);
    let policy =
        json!({"applications": "all", "outside": ["office"], "require": "deny", "state": "enforced"});
    product.send("PUT", "/access-policies/office", policy).await.is(201);
    assert_eq!(product.open(&url).await.status, 403);
}

#[tokio::test]
async fn a_demand_for_a_new_sign_in_leads_to_the_page_again() {
    let mut product = Product::new(json!({})).await;
    for more in [&[][..], &[("prompt", "login")], &[("max_age", "0")]] {
        let url = product.pass(more).await;
        product.arrive(&url).await;
    }
}

#[tokio::test]
async fn the_console_and_my_account_ask_for_a_new_sign_in() {
    let mut product = Product::new(json!({})).await;
    let url = product.pass(&[]).await;
    product.arrive(&url).await;

    for area in ["console", "me"] {
        let mut tab = product.open(&format!("/{area}/{}", product.account.id)).await;
        assert!(tab.says("name=\"password\"").url.contains("/sign-in"), "{}", tab.url);
    }
    let mut tab = product.open(&format!("/me/{}", product.account.id)).await;
    assert!(
        tab.submit(&[("login", "ann"), ("password", PASSWORD)]).await.url.starts_with("/me/"),
        "{}",
        tab.url
    );
}

#[tokio::test]
async fn the_hosted_page_takes_over_the_same_request() {
    let mut product = Product::new(json!({})).await;
    let handle = product.begin(&[]).await;
    let hosted = path_of(&product.show(&handle).await.is(200).json["hosted_url"]);

    let mut tab = product.open(&hosted).await;
    code_in(&tab.submit(&[("login", "ann"), ("password", PASSWORD)]).await.url);
    assert_eq!(Tab::new(&product.world).open(&hosted).await.status, 410);
}

#[tokio::test]
async fn only_the_origin_of_the_page_may_call_only_its_routes() {
    let product = Product::new(json!({})).await;
    let (other, _) = account_with(&product.world, json!({})).await;
    for (path, origin, is_allowed) in [
        (product.account.at("/sign-in"), ORIGIN, true),
        (product.account.at("/sign-in/factor"), ORIGIN, true),
        (product.account.at("/register"), ORIGIN, true),
        (product.account.at("/sign-in-requests/x/complete"), ORIGIN, true),
        (product.account.at("/users"), ORIGIN, false),
        (product.account.at("/sign-in"), "https://login.stories.test.evil.test", false),
        (other.at("/sign-in"), ORIGIN, false),
    ] {
        let preflight = product
            .world
            .ask(0, "OPTIONS", &path)
            .header("origin", origin)
            .header("access-control-request-method", "POST");
        for reply in
            [preflight.await, product.world.post(0, &path).header("origin", origin).json(&json!({})).await]
        {
            assert_eq!(
                reply.header("access-control-allow-origin"),
                is_allowed.then_some(origin),
                "{path} from {origin}"
            );
        }
    }
}

#[tokio::test]
async fn only_an_owner_sets_the_url_and_a_restore_keeps_it_only_if_unchanged() {
    let product = Product::new(json!({})).await;
    let path = product.account.at(&format!("/clients/{}", product.application.id));
    product.account.role(&product.world, "apps", &["iam:clients:*"]).await;
    let ada = product.account.user(&product.world, "ada", &["apps"]).await;
    let elsewhere = json!({"sign_in_url": "https://elsewhere.test/"});
    product.world.patch(1, &path).by(&ada.token).json(&elsewhere).await.is(403);
    assert_eq!(
        product.change(json!({"sign_in_url": "http://login.test/"})).await.is(400).json["field"],
        "sign_in_url"
    );

    let show = async || {
        product.world.get(1, &path).by(&product.account.token).await.is(200).json["sign_in_url"].clone()
    };
    product.account.backup(World::node(0)).await.await;
    assert_eq!(show().await, OWN_PAGE);

    let restore = product.account.backup(World::node(0)).await;
    product.change(elsewhere).await.is(200);
    restore.await;
    assert_eq!(show().await, Value::Null);
}

#[tokio::test]
async fn a_new_user_registers_on_the_page_and_continues() {
    let mut product = Product::new(json!({})).await;
    product.send("PATCH", "/settings", json!({"registration": {"open": true, "roles": []}})).await.is(200);
    let handle = product.begin(&[("prompt", "create")]).await;
    let request = product.show(&handle).await.is(200).json;
    assert_eq!(request["sign_up"], true);
    product.open(&path_of(&request["registration_url"])).await.says("<h1>Create an account");

    let person = json!({"name": "nia", "email": "nia@new.test", "password": PASSWORD, "request": handle});
    let id = product.world.post(0, product.account.at("/register")).json(&person).await.is(201).text("id");
    let url = pass(&product.world, &product.account, &handle, "nia").await;
    assert_eq!(product.arrive(&url).await["sub"], id);
}

#[tokio::test]
async fn an_export_has_neither_the_page_nor_the_theme() {
    let product = Product::new(json!({})).await;
    product.send("PUT", "/themes/shop", json!({})).await.is(201);
    product.change(json!({"theme": "shop"})).await.is(200);

    let export = text(&product.account.ask(&product.world, 0, "GET", "/export").await.is(200));
    assert!(
        export.contains(&product.application.id) && !export.contains(OWN_PAGE) && !export.contains("theme"),
        "{export}"
    );
}

#[tokio::test]
async fn the_link_the_handle_and_recent_mfa_expire() {
    let clock = Arc::new(Forward::default());
    let own = Own::start_by(1, &clock).await;
    set_base(&own.nodes[0], OPENID_BASE).await;
    let account = Account::open(&own).await;
    account.user(&own, "ann", &[]).await;
    let application = Application::of(&own, &account, json!({"sign_in_url": OWN_PAGE})).await;
    Phone::enrol(&own, &account, &account.token).await;
    let wait = async |seconds| {
        clock.pass(Duration::from_secs(seconds));
        // The time of the cluster passes with its next command.
        account.sign_in(&own, 0, "ann", PASSWORD).await.is(200);
    };

    let mut tab = Tab::new(&own);
    let handle = begin(&mut tab.browser, &application.request(&[("max_age", "30")])).await;
    let token = sign_in(&own, &account, &handle, "ann").await.is(200).text("access_token");
    let other = begin(&mut tab.browser, &application.request(&[])).await;
    let url = pass(&own, &account, &other, "ann").await;
    wait(61).await;
    assert_eq!(tab.open(&url).await.status, 410);
    complete(&own, &account, &handle, &token).await.is(401);

    wait(600).await;
    let client = format!("/clients/{}", application.id);
    for (method, path, body) in [
        ("PATCH", client.as_str(), json!({"sign_in_url": "https://elsewhere.test/"})),
        ("PUT", "/themes/shop", json!({"css": "a{}"})),
    ] {
        account.send(&own, 0, method, path, body).await.says(401, "insufficient_user_authentication");
    }
    account.send(&own, 0, "PUT", "/themes/shop", json!({"layout": "left"})).await.is(201);

    sign_in(&own, &account, &handle, "ann").await.is(200);
    wait(3_000).await;
    sign_in(&own, &account, &handle, "ann").await.says(410, "link_expired");
}
