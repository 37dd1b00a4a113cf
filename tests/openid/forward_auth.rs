//! Forward auth, with the requests that proxies send. `scripts/clients/forward_auth.py` runs the real proxies, except Envoy.

use std::collections::BTreeMap;
use std::fs;

use serde_json::{Value, json};
use support::browser::{Browser, hidden, posted};
use support::client::{Ask, Client, Reply};
use support::harness::{Account, OPENID_BASE, PASSWORD, World};
use support::openid::Application;

use crate::factors::{enrol, text, way_on};
use crate::pages::filled;

pub(super) const WIKI: &str = "https://wiki.stories.test";
const DOCS: &str = "https://docs.elsewhere.test";
const IDENTITY: [&str; 5] = ["remote-user", "remote-id", "remote-email", "remote-name", "remote-groups"];

/// An account in which ann is in the group Staff, which may use the client `wiki`.
struct Setup {
    world: World,
    account: Account,
    ann: String,
    staff: String,
}

/// A browser at one origin, with the proxy in front of it. Each check goes to the next node.
#[derive(Clone)]
pub(super) struct Site<'s> {
    nodes: &'s Client,
    account: &'s Account,
    client: &'static str,
    origin: &'static str,
    cookies: BTreeMap<String, String>,
    asked: usize,
    /// The proxy's `X-Forwarded-For`.
    pub(super) address: Option<&'static str>,
}

impl Setup {
    async fn new() -> Self {
        let world = World::new();
        let account = world.account().await;
        Application::make(&world, &account).await;
        let ann = json!({
            "name": "ann", "email": "ann@stories.test", "first_name": "Änne", "last_name": "Berg", "password": PASSWORD,
        });
        let ann = account.send(&world, 0, "POST", "/users", ann).await.is(201).text("id");
        let mut setup = Self { world, account, ann, staff: String::new() };
        setup.staff = setup.group_of_ann("Staff").await;
        let wiki = json!({
            "id": "wiki", "name": "Wiki", "access": {"groups": ["Staff"]},
            "proxy": {"origins": [WIKI, DOCS], "public_paths": ["/public/"]},
        });
        setup.send("POST", "/clients", wiki).await.is(201);
        setup
    }

    async fn send(&self, method: &str, path: &str, body: Value) -> Reply {
        self.account.send(&self.world, 0, method, path, body).await
    }

    async fn group_of_ann(&self, name: &str) -> String {
        let id = self.send("POST", "/groups", json!({"name": name})).await.is(201).text("id");
        let path = format!("/groups/{id}/members/users/{}", self.ann);
        self.account.ask(&self.world, 0, "PUT", &path).await.is(200);
        id
    }

    fn site(&self, origin: &'static str) -> Site<'_> {
        Site { origin, ..Site::of_wiki(&self.world, &self.account) }
    }

    /// A browser in which ann is signed in at the wiki.
    async fn signed_in(&self) -> (Browser, Site<'_>) {
        let (mut browser, mut wiki) = (Browser::new(&self.world), self.site(WIKI));
        wiki.sign_in(&mut browser, "ann").await;
        (browser, wiki)
    }
}

impl<'s> Site<'s> {
    pub(super) fn of_wiki(nodes: &'s Client, account: &'s Account) -> Self {
        Self {
            nodes,
            account,
            client: "wiki",
            origin: WIKI,
            cookies: BTreeMap::new(),
            asked: 0,
            address: None,
        }
    }

    /// A request to the client's URL with this ending, with the browser's cookies.
    fn call(&mut self, method: &str, ending: &str) -> Ask {
        self.asked += 1;
        let path = format!("/forward-auth/{}/{}{ending}", self.account.id, self.client);
        let cookies: Vec<_> = self.cookies.iter().map(|(name, value)| format!("{name}={value}")).collect();
        let mut ask = self.nodes.ask(self.asked, method, path).header("cookie", &cookies.join("; "));
        if let Some(address) = self.address {
            ask = ask.header("x-forwarded-for", address);
        }
        ask
    }

    fn check_at(&mut self, ending: &str, method: &str, uri: &str) -> Ask {
        self.call("GET", ending)
            .header("x-forwarded-method", method)
            .header("x-forwarded-proto", "https")
            .header("x-forwarded-host", self.origin.trim_start_matches("https://"))
            .header("x-forwarded-uri", uri)
    }

    /// The check of a script's request.
    pub(super) fn fetch(&mut self, uri: &str) -> Ask {
        self.check_at("", "GET", uri)
    }

    /// The check of a navigation, to a path or a URL of this origin.
    pub(super) async fn open(&mut self, url: &str) -> Reply {
        let uri = url.trim_start_matches(self.origin);
        let reply = self.fetch(uri).header("sec-fetch-mode", "navigate").await;
        self.keep_cookie(&reply);
        reply
    }

    fn keep_cookie(&mut self, reply: &Reply) {
        assert!(reply.headers.get_all("set-cookie").iter().count() <= 1, "nginx passes on one cookie");
        if let Some(cookie) = reply.header("set-cookie") {
            let (pair, attributes) = cookie.split_once("; ").unwrap();
            assert!(
                pair.starts_with("__Host-")
                    && attributes.starts_with("Path=/; HttpOnly; SameSite=Lax; Secure")
            );
            let (name, value) = pair.split_once('=').unwrap();
            self.cookies.insert(name.to_owned(), value.to_owned());
        }
    }

    pub(super) async fn sign_in(&mut self, browser: &mut Browser, login: &str) {
        let start = self.open("/").await.is(302);
        let callback = authorize(self.account, browser, &start, login).await;
        assert_eq!(location(&self.open(&callback).await.is(302)), format!("{}/", self.origin));
    }

    async fn is_on_all_nodes(&mut self, status: u16) {
        for _ in 0..3 {
            self.fetch("/").await.is(status);
        }
    }
}

/// Follows a redirect to the hosted pages, signs in if they ask, and returns the URL of the callback.
pub(super) async fn authorize(
    account: &Account,
    browser: &mut Browser,
    redirect: &Reply,
    login: &str,
) -> String {
    let page = match browser.go("GET", hosted_path(redirect), &[]).await {
        Ok(page) => page,
        Err(callback) => return callback,
    };
    let fields = hidden(&page);
    let mut form: Vec<_> = fields.iter().map(|(name, value)| (name.as_str(), value.as_str())).collect();
    form.extend([("login", login), ("password", PASSWORD)]);
    browser.go("POST", &format!("/oidc/{}/sign-in", account.id), &form).await.unwrap_err()
}

fn location(reply: &Reply) -> &str {
    reply.header("location").unwrap()
}

fn hosted_path(reply: &Reply) -> &str {
    location(reply).strip_prefix(OPENID_BASE).unwrap()
}

fn identity(reply: Reply) -> [String; 5] {
    let reply = reply.is(200);
    assert_eq!(reply.header("cache-control"), Some("no-store"));
    IDENTITY.map(|name| String::from_utf8(reply.headers[name].as_bytes().to_vec()).unwrap())
}

#[tokio::test]
async fn one_sign_in_serves_two_domains_and_a_cookie_only_its_own() {
    let setup = Setup::new().await;
    setup.group_of_ann("R&D, 100%").await;
    let (mut browser, mut wiki) = setup.signed_in().await;
    let expected = ["ann", &setup.ann, "ann@stories.test", "Änne Berg", "Staff"];
    for _ in 0..3 {
        assert_eq!(identity(wiki.fetch("/page").await), expected);
    }
    setup.send("PATCH", "/clients/wiki", json!({"shared_groups": "all"})).await.is(200);
    assert_eq!(identity(wiki.fetch("/public").await)[4], "R&D%2C 100%25,Staff");

    Site { origin: DOCS, ..wiki.clone() }.fetch("/").await.is(401);
    let mut docs = setup.site(DOCS);
    let start = docs.open("/").await;
    let callback = browser.go("GET", hosted_path(&start), &[]).await.unwrap_err();
    docs.open(&callback).await.is(302);
    docs.is_on_all_nodes(200).await;

    let audit = setup.account.ask(&setup.world, 0, "GET", "/audit?action=client.sign-in").await.is(200);
    assert!(
        audit.items().iter().any(|record| record["detail"] == format!("forward auth at {WIKI}")),
        "{audit:?}"
    );
}

#[tokio::test]
async fn leaving_the_group_denies_at_once_and_leads_to_a_page_instead_of_a_loop() {
    let setup = Setup::new().await;
    let (mut browser, mut wiki) = setup.signed_in().await;
    let membership = format!("/groups/{}/members/users/{}", setup.staff, setup.ann);
    setup.account.ask(&setup.world, 0, "DELETE", &membership).await.is(200);
    wiki.is_on_all_nodes(401).await;
    let page = browser.send("GET", hosted_path(&wiki.open("/").await), &[]).await.is(403);
    assert_eq!(page.header("location"), None);
    assert_eq!(setup.account.failure(&setup.world, "ann", "not_allowed").await["client_id"], "wiki");
}

#[tokio::test]
async fn required_mfa_is_enrolled_and_a_recovery_code_continues_the_sign_in() {
    let setup = Setup::new().await;
    let issuer = format!("/oidc/{}", setup.account.id);
    let (mut browser, mut wiki) = setup.signed_in().await;
    setup.send("PATCH", "/clients/wiki", json!({"access": {"assurance": "aal2"}})).await.is(200);
    let start = wiki.open("/page").await.is(302);
    let denied = text(&browser.send("GET", hosted_path(&start), &[]).await.is(403));
    let factors = browser.go("GET", &way_on(&denied), &[]).await.unwrap();
    assert!(factors.contains(&format!("href=\"{WIKI}/\"")), "{factors}");
    let (_, codes) = enrol(&mut browser, &format!("{issuer}/factors")).await;

    let mut laptop = Browser::new(&setup.world);
    let fields = hidden(&laptop.go("GET", hosted_path(&start), &[]).await.unwrap());
    let form = filled(&fields, &[("login", "ann"), ("password", PASSWORD)]);
    let fields = hidden(&laptop.go("POST", &format!("{issuer}/sign-in"), &form).await.unwrap());
    let form = filled(&fields, &[("recovery_code", &codes[0])]);
    let codes_left = laptop.go("POST", &format!("{issuer}/factor"), &form).await.unwrap();
    let callback = laptop.go("GET", &way_on(&codes_left), &[]).await.unwrap_err();
    assert_eq!(location(&wiki.open(&callback).await), format!("{WIKI}/page"));
    wiki.is_on_all_nodes(200).await;
}

#[tokio::test]
async fn signing_out_invalidates_copies_of_the_cookie() {
    let setup = Setup::new().await;
    let (mut browser, mut wiki) = setup.signed_in().await;
    let mut docs = setup.site(DOCS);
    docs.sign_in(&mut browser, "ann").await;
    let mut copy = wiki.clone();
    let signed_out = wiki.open("/.conclave/sign-out").await.is(302);
    assert!(signed_out.header("set-cookie").unwrap().ends_with("Max-Age=0"));
    copy.is_on_all_nodes(401).await;

    browser.go("GET", hosted_path(&signed_out), &[]).await.unwrap();
    docs.is_on_all_nodes(200).await;
    browser.go("POST", &format!("/oidc/{}/logout", setup.account.id), &[("confirmed", "yes")]).await.unwrap();
    docs.is_on_all_nodes(401).await;
}

#[tokio::test]
async fn ten_tabs_reach_their_own_urls() {
    let setup = Setup::new().await;
    let (mut browser, mut wiki) = (Browser::new(&setup.world), setup.site(WIKI));
    let mut tabs = Vec::new();
    for number in 0..10 {
        // The first tabs open at the same moment, so each gets its own nonce, and the last one stays.
        if number < 3 {
            wiki.cookies.clear();
        }
        let url = format!("{WIKI}//tab/{number}?a=%26+b&a=%zz");
        tabs.push((wiki.open(&url).await.is(302), url));
    }
    for (start, url) in tabs {
        let callback = authorize(&setup.account, &mut browser, &start, "ann").await;
        let mut reply = wiki.open(&callback).await.is(302);
        if location(&reply) != url {
            reply = wiki.open(&authorize(&setup.account, &mut browser, &reply, "ann").await).await;
        }
        assert_eq!(location(&reply), url);
        // The back button.
        assert_eq!(location(&wiki.open(&callback).await), url);
    }
    wiki.is_on_all_nodes(200).await;
}

#[tokio::test]
async fn a_code_needs_its_nonce_and_its_origin_and_blocked_cookies_end_at_a_page() {
    let setup = Setup::new().await;
    let (mut browser, mut wiki) = (Browser::new(&setup.world), setup.site(WIKI));
    let callback = authorize(&setup.account, &mut browser, &wiki.open("/").await, "ann").await;
    let mut docs = Site { origin: DOCS, ..wiki.clone() };
    let elsewhere = docs.open(callback.trim_start_matches(WIKI)).await;
    assert!(hosted_path(&elsewhere).contains("/forward-auth?") && elsewhere.header("set-cookie").is_none());

    let again = setup.site(WIKI).open(&callback).await;
    let second = authorize(&setup.account, &mut browser, &again, "ann").await;
    let end = setup.site(WIKI).open(&second).await;
    let page = browser.send("GET", hosted_path(&end), &[]).await.is(400);
    assert!(String::from_utf8_lossy(&page.body).contains("Allow cookies"));

    let (code, _) = callback.split_once("&state=").unwrap();
    assert_eq!(location(&wiki.open(&format!("{code}&state=.evil.test")).await), format!("{WIKI}/"));
    wiki.open("/.conclave/callback?error=access_denied").await.says(403, "access_denied");
}

#[tokio::test]
async fn any_client_of_an_origin_completes_a_sign_in_with_the_rules_of_the_right_one() {
    let setup = Setup::new().await;
    let admin = json!({
        "id": "admin", "name": "Admin", "proxy": {"origins": [WIKI]}, "access": {"users": [setup.account.root]},
    });
    setup.send("POST", "/clients", admin).await.is(201);
    let (_, mut wiki) = setup.signed_in().await;
    let renamed = wiki.cookies["__Host-conclave-app-wiki"].clone();
    wiki.cookies.insert("__Host-conclave-app-admin".to_owned(), renamed);
    Site { client: "admin", ..wiki }.fetch("/").await.is(401);

    let mut site = Site { client: "admin", ..setup.site(WIKI) };
    let start = site.open("/admin").await;
    let callback =
        authorize(&setup.account, &mut Browser::new(&setup.world), &start, &setup.account.email).await;
    site.client = "wiki";
    assert_eq!(location(&site.open(&callback).await), format!("{WIKI}/admin"));
    site.fetch("/").await.is(401);
    site.client = "admin";
    site.fetch("/admin").await.is(200);
}

#[tokio::test]
async fn only_navigations_are_redirected_and_only_plain_paths_are_public() {
    let setup = Setup::new().await;
    let mut wiki = setup.site(WIKI);
    wiki.fetch("/").header("accept", "text/html,*/*").await.is(302);
    for script in [
        wiki.fetch("/"),
        wiki.fetch("/").header("accept", "text/html").header("sec-fetch-mode", "cors"),
        wiki.check_at("", "POST", "/").header("sec-fetch-mode", "navigate"),
        wiki.check_at("/nginx", "GET", "/"),
        wiki.fetch("/").header("x-original-uri", "/public").header("x_forwarded_uri", "/public"),
        wiki.check_at("?/public&a&a=%zz", "GET", "/").header("host", "wiki.stories.test"),
    ] {
        assert_eq!(script.await.says(401, "sign_in_required").header("location"), None);
    }
    let nginx = wiki.check_at("/nginx", "GET", "/").header("sec-fetch-mode", "navigate").await.is(401);
    assert!(hosted_path(&nginx).contains("/forward-auth?r=") && nginx.header("set-cookie").is_some());

    for path in ["/public", "/public/", "/public/a/b?c=/../d"] {
        assert_eq!(identity(wiki.fetch(path).await), [""; 5], "{path}");
    }
    for path in [
        "/publication",
        "/Public",
        "/public/../a",
        "/public/%2e%2E/a",
        "/public/..%2fa",
        "/public/..;/a",
        "/public/..#",
        "/?/public",
    ] {
        wiki.fetch(path).await.is(401);
    }
}

#[tokio::test]
async fn a_wrong_configuration_or_a_forged_header_never_passes() {
    let setup = Setup::new().await;
    let (_, mut wiki) = setup.signed_in().await;
    wiki.call("GET", "").await.says(403, "missing_header");
    let preflight =
        wiki.call("OPTIONS", "").header("origin", WIKI).header("access-control-request-method", "GET");
    preflight.await.says(403, "missing_header");
    wiki.check_at("/apache", "GET", "/").await.says(403, "unknown_client");
    wiki.fetch("https://wiki.stories.test/public").await.says(403, "invalid_header");
    Site { client: "other", ..wiki.clone() }.open("/").await.says(403, "unknown_client");
    Site { origin: "https://evil.test", ..wiki.clone() }.open("/").await.says(403, "unknown_origin");
    Site { origin: "https://WIKI.stories.test:443", ..wiki.clone() }.open("/").await.is(200);
    for name in ["remote-user", "remote_groups", "remote.email", "remote~user"] {
        wiki.fetch("/public").header(name, "root").await.says(403, "forged_header");
    }
    wiki.fetch("/").header("x-large", &"x".repeat(60_000)).await.is(200);
    setup.send("PATCH", "/clients/wiki", json!({"enabled": false})).await.is(200);
    wiki.open("/").await.says(403, "unknown_client");
}

#[tokio::test]
async fn too_many_groups_are_an_error_that_names_the_setting() {
    let setup = Setup::new().await;
    let (_, mut wiki) = setup.signed_in().await;
    for number in 0..12 {
        setup.group_of_ann(&format!("{number}{}", "%".repeat(90))).await;
    }
    wiki.fetch("/").await.is(200);
    setup.send("PATCH", "/clients/wiki", json!({"shared_groups": "all"})).await.is(200);
    assert!(wiki.fetch("/").await.says(403, "too_many_groups").text("detail").contains("shared_groups"));
}

#[tokio::test]
async fn a_token_for_the_application_passes_and_any_other_authorization_is_ignored() {
    const API: &str = "https://wiki.stories.test/api";
    let setup = Setup::new().await;
    let (_, mut wiki) = setup.signed_in().await;
    for foreign in ["Basic YTpi", "Bearer of-the-application"] {
        wiki.fetch("/").header("authorization", foreign).await.is(200);
    }
    let robot = setup.account.service(&setup.world, "robot", &[]).await;
    let rule = json!({"resources": [API], "access": {"everyone": true}});
    setup.send("PATCH", "/clients/wiki", rule).await.is(200);
    let job = Application::of(&setup.world, &setup.account, json!({"service_account": "robot"})).await;
    let token = job.token(0, &[("grant_type", "client_credentials"), ("resource", API)]).await.is(200);
    let token = token.text("access_token");
    let for_issuer = job.token(0, &[("grant_type", "client_credentials")]).await.is(200).text("access_token");
    let mut script = setup.site(WIKI);
    assert_eq!(identity(script.fetch("/").by(&token).await), [robot.id.as_str(), &robot.id, "", "", ""]);
    for other in [&for_issuer, &setup.account.token] {
        script.fetch("/").by(other).await.is(401);
    }
    setup.send("PATCH", "/clients/wiki", json!({"access": {"everyone": false}})).await.is(200);
    script.fetch("/").by(&token).await.is(401);
}

/// `ext_authz` with `path_prefix` keeps the visitor's method and `Host`, and appends the visitor's path.
#[tokio::test]
async fn envoy_names_the_request_by_its_own_method_host_and_path() {
    fn envoy(site: &mut Site<'_>, method: &str, uri: &str) -> Ask {
        let ask = site.call(method, &format!("/envoy{uri}")).header("host", "wiki.stories.test");
        ask.header("x-forwarded-proto", "https")
            .header("x-forwarded-uri", "/public")
            .header("accept", "text/html")
    }
    let setup = Setup::new().await;
    let mut wiki = setup.site(WIKI);
    envoy(&mut wiki, "DELETE", "/public/a").await.is(200);
    envoy(&mut wiki, "POST", "/").await.is(401);
    envoy(&mut wiki, "POST", "/public/../a").await.is(401);
    let start = envoy(&mut wiki, "GET", "/a//b;c/?d=1&d=2").await.is(302);
    wiki.keep_cookie(&start);
    let callback = authorize(&setup.account, &mut Browser::new(&setup.world), &start, "ann").await;
    let back = envoy(&mut wiki, "GET", callback.trim_start_matches(WIKI)).await.is(302);
    wiki.keep_cookie(&back);
    assert_eq!(location(&back), format!("{WIKI}/a//b;c/?d=1&d=2"));
    assert_eq!(identity(envoy(&mut wiki, "PROPFIND", "/a/").await)[0], "ann");
}

#[tokio::test]
async fn only_true_preflights_pass_and_only_if_they_are_allowed() {
    const PREFLIGHT: [(&str, &str); 2] = [("origin", DOCS), ("access-control-request-method", "PUT")];
    let setup = Setup::new().await;
    let check = async |method: &str, headers: &[(&'static str, &str)]| {
        let ask = setup.site(WIKI).check_at("", method, "/api");
        headers.iter().fold(ask, |ask, (name, value)| ask.header(name, value)).await
    };
    let allow = async |allows: bool| {
        let patch = json!({"proxy": {"allow_preflight": allows}});
        setup.send("PATCH", "/clients/wiki", patch).await.is(200).json["proxy"]["allow_preflight"].clone()
    };
    check("OPTIONS", &PREFLIGHT).await.is(401);

    assert_eq!(allow(true).await, true);
    assert_eq!(identity(check("OPTIONS", &PREFLIGHT).await), [""; 5]);
    check("PUT", &PREFLIGHT).await.is(401);
    check("OPTIONS", &PREFLIGHT[..1]).await.is(401);
    check("OPTIONS", &PREFLIGHT[1..]).await.is(401);
    let [origin, method] = PREFLIGHT;
    check("OPTIONS", &[origin, method, ("x-http-method-override", "DELETE")]).await.is(401);
    check("OPTIONS", &[origin, method, ("remote-user", "ann")]).await.says(403, "forged_header");
    check("PUT", &[origin, method, ("x-original-method", "OPTIONS")]).await.is(401);

    assert_eq!(allow(false).await, Value::Null);
    check("OPTIONS", &PREFLIGHT).await.is(401);
}

#[tokio::test]
async fn a_configuration_without_allow_preflight_disables_it() {
    let setup = Setup::new().await;
    for (proxy, expected) in [
        (json!({"origins": [WIKI], "allow_preflight": true}), json!(true)),
        (json!({"origins": [WIKI]}), Value::Null),
    ] {
        let config =
            json!({"version": 1, "clients": {"api": {"proxy": proxy, "access": {"everyone": true}}}});
        setup.send("POST", "/config/apply", json!({"config": config})).await.is(200);
        let client = setup.account.ask(&setup.world, 0, "GET", "/clients/api").await.is(200).json;
        assert_eq!(client["proxy"]["allow_preflight"], expected);
    }
}

/// ingress-nginx sets `X-Original-*`, removes `X-Forwarded-Proto`, and passes on the visitor's other `X-Forwarded-*`.
#[tokio::test]
async fn the_check_of_ingress_nginx_admits_nobody() {
    let setup = Setup::new().await;
    let ask = setup.site(WIKI).call("GET", "/nginx");
    ask.header("x-original-url", &format!("{WIKI}/secret"))
        .header("x-original-method", "GET")
        .header("x-forwarded-method", "GET")
        .header("x-forwarded-host", "wiki.stories.test")
        .header("x-forwarded-uri", "/public")
        .await
        .says(403, "missing_header");
}

#[tokio::test]
async fn users_cannot_choose_the_identity_that_is_passed_on() {
    let setup = Setup::new().await;
    let (world, account) = (&setup.world, &setup.account);
    let ann = account.member(world, "ann").await;
    let change = |body: Value| world.patch(0, account.at("/users/me")).by(&ann.token).json(&body);
    assert!(change(json!({"name": "boss"})).await.is(403).text("detail").contains("forward auth"));
    change(json!({"name": null})).await.is(403);
    change(json!({"email": "boss@stories.test"})).await.is(200);
    let (_, mut wiki) = setup.signed_in().await;
    assert_eq!(identity(wiki.fetch("/").await)[..3], ["ann", &setup.ann, ""]);
    setup.send("PATCH", &format!("/users/{}", setup.ann), json!({"name": null})).await.is(200);
    assert_eq!(identity(wiki.fetch("/").await)[..3], [setup.ann.as_str(), &setup.ann, ""]);

    setup.send("PATCH", "/settings", json!({"registration": {"open": true}})).await.is(200);
    let register = |name: &str| {
        world.post(0, account.at("/register")).json(&json!({"name": name, "password": PASSWORD}))
    };
    assert!(register("cto@stories.test").await.is(400).text("detail").contains("`@`"));
    register("cto").await.is(201);
    setup.send("PATCH", "/clients/wiki", json!({"proxy": null})).await.is(200);
    change(json!({"name": "boss"})).await.is(200);
}

#[tokio::test]
async fn settings_are_normalized_and_give_no_oauth_grants() {
    let setup = Setup::new().await;
    let patch = json!({"proxy": {"origins": ["HTTPS://Wiki.stories.test:443/"]}});
    let client = setup.send("PATCH", "/clients/wiki", patch).await.is(200).json;
    assert_eq!(
        client["proxy"],
        json!({"origins": [WIKI], "public_paths": ["/public"], "session_seconds": 43_200})
    );
    assert_eq!(client["grant_types"], json!([]));
    for patch in [
        json!({"grant_types": ["device_code"]}),
        json!({"access": null}),
        json!({"proxy": {"origins": []}}),
        json!({"proxy": {"origins": ["https://*.stories.test"]}}),
        json!({"proxy": {"public_paths": ["/"]}}),
        json!({"proxy": {"public_paths": ["/a/../b"]}}),
        json!({"proxy": {"public_paths": ["/static/*"]}}),
    ] {
        setup.send("PATCH", "/clients/wiki", patch).await.is(400);
    }

    // A client with both protocols does not redeem a proxy's code for tokens.
    let both = json!({
        "id": "both", "name": "Both", "type": "public", "redirect_uris": [support::openid::CALLBACK],
        "proxy": {"origins": [WIKI]}, "access": {"everyone": true},
    });
    setup.send("POST", "/clients", both).await.is(201);
    let mut site = Site { client: "both", ..setup.site(WIKI) };
    let callback =
        authorize(&setup.account, &mut Browser::new(&setup.world), &site.open("/").await, "ann").await;
    let code = callback.split(['=', '&']).nth(1).unwrap();
    let nonce = site.cookies["__Host-conclave-proxy-nonce"].as_str();
    let form = [
        ("grant_type", "authorization_code"),
        ("client_id", "both"),
        ("code", code),
        ("code_verifier", nonce),
    ];
    let reply = posted(setup.world.post(0, format!("/oidc/{}/token", setup.account.id)), &form).await.is(400);
    assert_eq!(reply.json["error"], "invalid_grant");
}

#[test]
fn the_manual_prints_the_configurations_of_the_console() {
    let root = env!("CARGO_MANIFEST_DIR");
    let page = fs::read_to_string(format!("{root}/docs/connect/forward-auth.md")).unwrap();
    for file in fs::read_dir(format!("{root}/src/api/forward_auth/configurations")).unwrap() {
        let filled = fs::read_to_string(file.unwrap().path())
            .unwrap()
            .replace("{{conclave}}", "https://id.example.com")
            .replace("{{path}}", "/forward-auth/482916305774/wiki")
            .replace("{{origin}}", "https://wiki.example.com")
            .replace("{{host}}", "wiki.example.com")
            .replace("{{:port}}", "")
            .replace("{{upstream}}", "127.0.0.1:3000");
        assert!(
            page.contains(&format!("\n{filled}```\n")),
            "docs/connect/forward-auth.md must have:\n{filled}"
        );
    }
}
