//! Access rules in each flow, with each request at another node.

mod failures;

use std::sync::Arc;
use std::time::Duration;

use conclave::clock::{Clock, LogTime, SystemClock, rfc3339};
use futures_util::future::join_all;
use serde_json::{Value, json};
use support::browser::{Browser, hidden, posted};
use support::client::Reply;
use support::clock::Forward;
use support::harness::{Account, Own, PASSWORD, World, eventually};
use support::openid::{Application, CALLBACK, code_in};
use support::phone::Phone;

use crate::factors::{begin, enrol, text, way_on};
use crate::pages::filled;

const API: &str = "https://notes.stories.test";
const NO_ACCESS: &str = "You do not have access to Orders";

/// An application that admits the group Staff. Its member is ann; ben is not.
struct Company {
    world: World,
    account: Account,
    orders: Application,
    staff: String,
}

impl Company {
    async fn new() -> Self {
        let world = World::new();
        let account = world.account().await;
        let orders = Application::make(&world, &account).await;
        for name in ["ann", "ben"] {
            account.user(&world, name, &[]).await;
        }
        let staff =
            account.send(&world, 0, "POST", "/groups", json!({"name": "Staff"})).await.is(201).text("id");
        let company = Self { world, account, orders, staff };
        company.ann_in_staff("PUT").await;
        company.change(json!({"access": {"groups": ["Staff"]}})).await.is(200);
        company
    }

    async fn change(&self, patch: Value) -> Reply {
        self.account.send(&self.world, 0, "PATCH", &format!("/clients/{}", self.orders.id), patch).await
    }

    async fn get(&self, path: &str) -> Reply {
        self.account.ask(&self.world, 2, "GET", path).await.is(200)
    }

    async fn ann_in_staff(&self, method: &str) {
        let path = format!("/groups/{}/members/users/ann", self.staff);
        self.account.ask(&self.world, 0, method, &path).await.is(200);
    }

    /// The response to the password of a user.
    async fn sign_in(&self, browser: &mut Browser, login: &str) -> Reply {
        let page = browser.go("GET", &self.orders.request(&[]), &[]).await.unwrap();
        self.submit(browser, "sign-in", &page, &[("login", login), ("password", PASSWORD)]).await
    }

    async fn submit(&self, browser: &mut Browser, to: &str, page: &str, typed: &[(&str, &str)]) -> Reply {
        browser.send("POST", &format!("{}/{to}", self.orders.issuer), &filled(&hidden(page), typed)).await
    }

    async fn silent_error(&self, browser: &mut Browser, error: &str) {
        let back = browser.go("GET", &self.orders.request(&[("prompt", "none")]), &[]).await.unwrap_err();
        assert!(back.starts_with(CALLBACK) && back.contains(&format!("error={error}")), "{back}");
    }
}

#[track_caller]
fn denied(reply: Reply, title: &str) -> String {
    let page = text(&reply.is(403));
    assert!(page.contains(title) && page.contains("Use another account"), "{page}");
    page
}

#[tokio::test]
async fn a_denied_user_gets_a_page_and_can_use_another_account() {
    let company = Company::new().await;
    let Company { world, account, orders, .. } = &company;
    denied(company.sign_in(&mut Browser::new(world), &account.email).await, NO_ACCESS);
    let mut browser = Browser::new(world);
    denied(company.sign_in(&mut browser, "ben").await, NO_ACCESS);
    company.silent_error(&mut browser, "access_denied").await;
    denied(browser.send("GET", &orders.request(&[("prompt", "consent")]), &[]).await, NO_ACCESS);
    let page = denied(browser.send("GET", &orders.request(&[]), &[]).await, NO_ACCESS);

    let form = browser.go("GET", &way_on(&page), &[]).await.unwrap();
    let back =
        company.submit(&mut browser, "sign-in", &form, &[("login", "ann"), ("password", PASSWORD)]).await;
    orders.redeem(1, &code_in(back.is(303).header("location").unwrap())).await.is(200);

    let record = eventually("the record of a denial", async || {
        company.get("/audit?trail=checks&action=client.refuse-access").await.items().first().cloned()
    });
    assert_eq!(record.await["target"], format!("client/{}", orders.id));
}

#[tokio::test]
async fn the_denial_page_links_to_the_contact_and_to_my_apps() {
    let company = Company::new().await;
    for url in ["javascript:alert(1)", "http://desk.example", "https://", "mailto:", "//desk.example"] {
        company.change(json!({"contact_url": url})).await.is(400);
    }

    for url in [Some("https://desk.example/new#orders"), Some("mailto:it@example.com?subject=Orders"), None] {
        company.change(json!({"contact_url": url})).await.is(200);
        let page = denied(company.sign_in(&mut Browser::new(&company.world), "ben").await, NO_ACCESS);
        assert!(page.contains(&format!("/me/{}/applications", company.account.id)), "{page}");
        assert_eq!(page.contains("Contact support"), url.is_some());
        assert!(url.is_none_or(|url| page.contains(url)), "{page}");
    }
}

#[tokio::test]
async fn a_token_ends_only_with_a_membership_that_its_application_uses() {
    let company = Company::new().await;
    let Company { world, account, orders, .. } = &company;
    let end = rfc3339(LogTime(SystemClock.now().0 + 300_000));
    account.send(world, 0, "POST", "/groups", json!({"name": "Ops"})).await.is(201);
    account
        .send(world, 0, "POST", "/groups/Ops/members", json!({"member": "users/ann", "expires_at": end}))
        .await
        .is(200);

    for (group, is_capped) in [("Staff", false), ("Ops", true)] {
        company.change(json!({"access": {"groups": [group]}})).await.is(200);
        let tokens = orders.redeem(0, &orders.sign_in(&mut Browser::new(world), "ann").await).await.is(200);
        assert_eq!(tokens.json["expires_in"].as_u64().unwrap() < 600, is_capped, "{group}");
    }
}

#[tokio::test]
async fn leaving_the_group_ends_tokens_on_all_nodes_and_rejoining_revives_none() {
    let company = Company::new().await;
    let (orders, mut browser) = (&company.orders, Browser::new(&company.world));
    let tokens = orders.redeem(0, &orders.sign_in(&mut browser, "ann").await).await.is(200);
    let (access, refresh) = (tokens.text("access_token"), tokens.text("refresh_token"));
    let unused = code_in(&browser.go("GET", &orders.request(&[]), &[]).await.unwrap_err());
    orders.userinfo(1, &access).await.is(200);
    company.ann_in_staff("DELETE").await;
    assert_eq!(orders.redeem(1, &unused).await.is(400).json["error"], "invalid_grant");
    for _ in ["left", "rejoined"] {
        for node in 0..3 {
            orders.userinfo(node, &access).await.is(401);
            assert_eq!(orders.refresh(node, &refresh).await.is(400).json["error"], "invalid_grant");
        }
        company.ann_in_staff("PUT").await;
    }
    let code = code_in(&browser.go("GET", &orders.request(&[]), &[]).await.unwrap_err());
    let access = orders.redeem(2, &code).await.is(200).text("access_token");

    company.account.ask(&company.world, 0, "DELETE", &format!("/groups/{}", company.staff)).await.is(204);
    orders.userinfo(1, &access).await.is(401);
    denied(browser.send("GET", &orders.request(&[]), &[]).await, NO_ACCESS);
}

#[tokio::test]
async fn required_mfa_is_enrolled_and_asked_for_on_a_remembered_device() {
    const NEEDS_MFA: &str = "Orders requires two-step verification";
    let company = Company::new().await;
    let Company { world, account, orders, .. } = &company;
    company.change(json!({"access": {"assurance": "aal2"}})).await.is(200);
    let mut browser = Browser::new(world);
    let page = denied(company.sign_in(&mut browser, "ann").await, NEEDS_MFA);
    company.silent_error(&mut browser, "access_denied").await;
    assert!(browser.go("GET", &way_on(&page), &[]).await.unwrap().contains("Back to Orders"));
    let (phone, codes) = enrol(&mut browser, &format!("{}/factors", orders.issuer)).await;
    orders
        .redeem(0, &code_in(&browser.go("GET", &orders.request(&[]), &[]).await.unwrap_err()))
        .await
        .is(200);

    let (open, mut laptop) = (Application::of(world, account, json!({})).await, Browser::new(world));
    let page = begin(&mut laptop, &open, "ann").await;
    company
        .submit(&mut laptop, "factor", &page, &[("code", &phone.code(1)), ("remember", "yes")])
        .await
        .is(303);
    laptop.cookies.retain(|name, _| name.contains("-device-"));
    open.sign_in(&mut laptop, "ann").await;
    company.silent_error(&mut laptop, "login_required").await;
    let page = begin(&mut laptop, orders, "ann").await;
    let page =
        text(&company.submit(&mut laptop, "factor", &page, &[("recovery_code", &codes[0])]).await.is(200));
    orders.redeem(1, &code_in(&laptop.go("GET", &way_on(&page), &[]).await.unwrap_err())).await.is(200);

    company.change(json!({"access": {"assurance": "phr"}})).await.is(200);
    let page = denied(laptop.send("GET", &orders.request(&[]), &[]).await, "Orders requires a passkey");
    assert!(page.contains("Add a passkey"), "{page}");
}

#[tokio::test]
async fn a_denied_user_cannot_allow_a_device() {
    const GRANT: &str = "urn:ietf:params:oauth:grant-type:device_code";
    let company = Company::new().await;
    let (orders, mut browser) = (&company.orders, Browser::new(&company.world));
    company.change(json!({"grant_types": ["authorization_code", GRANT]})).await.is(200);
    let form = [("client_id", &*orders.id), ("client_secret", &orders.secret), ("scope", "openid")];
    let path = format!("{}/device-authorization", orders.issuer);
    let begun = posted(company.world.post(0, path), &form).await.is(200);
    let link = format!("{}/device?user_code={}", orders.issuer, begun.text("user_code"));
    orders.sign_in(&mut browser, "ann").await;
    let question = browser.go("GET", &link, &[]).await.unwrap();

    company.ann_in_staff("DELETE").await;
    denied(company.submit(&mut browser, "device", &question, &[("answer", "allow")]).await, NO_ACCESS);
    denied(browser.send("GET", &link, &[]).await, NO_ACCESS);
    let polled = orders.token(1, &[("grant_type", GRANT), ("device_code", &begun.text("device_code"))]).await;
    assert_eq!(polled.is(400).json["error"], "authorization_pending");
    company.account.failure(&company.world, "ann", "not_allowed").await;
}

#[tokio::test]
async fn the_rule_of_an_api_applies_to_sign_ins_and_exchanges() {
    const FRONT: &str = "https://front.stories.test";
    let company = Company::new().await;
    let Company { world, account, .. } = &company;
    company.change(json!({"resources": [API]})).await.is(200);
    let settings =
        json!({"name": "Front", "resources": [FRONT], "default_resource": FRONT, "exchange_to": [API]});
    let front = Application::of(world, account, settings).await;
    for (login, status) in [("ann", 200), ("ben", 400)] {
        let mut browser = Browser::new(world);
        let subject =
            front.redeem(0, &front.sign_in(&mut browser, login).await).await.is(200).text("access_token");
        let form = [
            ("grant_type", "urn:ietf:params:oauth:grant-type:token-exchange"),
            ("subject_token", &subject),
            ("subject_token_type", "urn:ietf:params:oauth:token-type:access_token"),
            ("resource", API),
        ];
        let exchanged = front.token(1, &form).await.is(status);
        let direct = browser.send("GET", &front.request(&[("resource", API)]), &[]).await;
        if status == 200 {
            code_in(direct.header("location").unwrap());
        } else {
            assert_eq!(exchanged.json["error"], "invalid_target");
            denied(direct, "You do not have access to Front");
        }
    }
}

/// More sessions than one command reviews, so the leader must finish.
#[tokio::test]
async fn the_leader_ends_all_tokens_of_a_service_account_that_lost_its_role() {
    let company = Company::new().await;
    let Company { world, account, .. } = &company;
    account.role(world, "clerk", &["notes:read"]).await;
    account.service(world, "robot", &["clerk"]).await;
    company.change(json!({"resources": [API], "access": {"roles": ["clerk"]}})).await.is(200);
    let robot =
        Application::of(world, account, json!({"service_account": "robot", "algorithm": "ES256"})).await;
    let form = [("grant_type", "client_credentials"), ("resource", API)];
    let mut tokens = Vec::new();
    for _ in 0..11 {
        let replies = join_all((0..50).map(|node| robot.token(node, &form))).await;
        tokens.extend(replies.into_iter().map(|reply| reply.is(200).text("access_token")));
    }
    assert_eq!(robot.introspect(1, &tokens[0]).await.json["active"], true);

    company.change(json!({"access": {"roles": []}})).await.is(200);
    assert_eq!(robot.token(1, &form).await.is(400).json["error"], "invalid_target");
    eventually("the end of the sweep", async || {
        let reply = company.change(json!({"access": null})).await;
        assert!(reply.status == 200 || reply.json["code"] == "revocation_pending", "{reply:?}");
        (reply.status == 200).then_some(())
    })
    .await;
    for some in tokens.chunks(50) {
        let replies =
            join_all(some.iter().enumerate().map(|(node, token)| robot.introspect(node, token))).await;
        assert!(replies.iter().all(|reply| reply.json["active"] == false), "{replies:?}");
    }
}

#[tokio::test]
async fn the_api_explains_decisions_and_rejects_bad_rules() {
    let company = Company::new().await;
    let id = &company.orders.id;
    company.change(json!({"home_page": "https://orders.stories.test"})).await.is(200);
    for (user, allowed, reason) in [("ann", true, "in the group Staff"), ("ben", false, "matches no group")] {
        let decision = company.get(&format!("/clients/{id}/access?user={user}")).await;
        assert!(
            decision.json["allowed"] == allowed && decision.text("reason").contains(reason),
            "{decision:?}"
        );
        let own = company.account.member(&company.world, user).await.token;
        let tiles = company.world.get(1, company.account.at("/users/me/applications")).by(&own).await.is(200);
        let tile = json!({"id": id, "name": "Orders", "url": "https://orders.stories.test"});
        assert_eq!(tiles.items(), Vec::from_iter(allowed.then_some(tile)));
    }
    company.account.ask(&company.world, 1, "GET", &format!("/clients/{id}/access?user=nobody")).await.is(404);
    company.change(json!({"launcher": {"hidden": true}})).await.is(200);
    assert!(company.get("/users/ann/applications").await.items().is_empty());

    let before = company.get(&format!("/clients/{id}")).await.json;
    for (field, value) in [
        ("groups", json!(["Nobody"])),
        ("groups", json!(vec!["Staff"; 51])),
        ("roles", json!(["none"])),
        ("users", json!(["nobody"])),
        ("assurance", json!("aal9")),
    ] {
        let rejected = company.change(json!({"name": "Changed", "access": {field: value}})).await.is(400);
        assert_eq!(rejected.json["field"], format!("access.{field}"));
    }
    assert_eq!(company.get(&format!("/clients/{id}")).await.json, before);
}

#[tokio::test]
async fn only_a_wider_rule_requires_step_up() {
    let clock = Arc::new(Forward::default());
    let own = Own::start_by(1, &clock).await;
    let account = Account::open(&own).await;
    account.user(&own, "ann", &[]).await;
    let new = json!({"id": "orders", "name": "Orders", "access": {"users": ["me"], "assurance": "aal2"}});
    account.send(&own, 0, "POST", "/clients", new).await.is(201);
    Phone::enrol(&own, &account, &account.token).await;
    clock.pass(Duration::from_mins(11));
    let change = |access: Value| account.send(&own, 0, "PATCH", "/clients/orders", json!({"access": access}));
    for wider in
        [json!(null), json!({"everyone": true}), json!({"users": ["ann"]}), json!({"assurance": "aal1"})]
    {
        change(wider).await.says(401, "insufficient_user_authentication");
    }
    change(json!({"users": [], "assurance": "phr"})).await.is(200);
}
