//! People without a session: they register, have forgotten their password, come by a link, or need a second factor first.

use std::net::TcpListener;

use conclave::app::mail::NewMailServer;
use conclave::app::{App, Request};
use conclave::domain::openid::Base;
use conclave::domain::sign_in::SignInSetting;
use conclave::domain::{AccountId, Action, Actor, Command, Label, Lifetime, Origin};
use serde_json::json;
use support::browser::{Browser, hidden, posted};
use support::client::Reply;
use support::harness::{Account, NEW_PASSWORD, OPENID_BASE, Own, PASSWORD, TEST_TIMEOUT, World};
use support::openid::{Application, code_in};
use support::phone::Phone;
use tokio::time::Instant;

use crate::factors::{all_between, in_german, text, way_on};
use crate::pages::filled;

fn request() -> Request {
    Request::once(Instant::now() + TEST_TIMEOUT, Origin::default())
}

/// A cluster whose mail server nobody else sets, with pages for an account.
async fn own_cluster() -> (Own, Account) {
    let cluster = Own::start(1, "").await;
    let base = Base::new(Label::parse(OPENID_BASE).unwrap());
    cluster.nodes[0].app().set_openid_base(Some(base), &request()).await.unwrap();
    let account = Account::open(&cluster).await;
    (cluster, account)
}

/// Gives the cluster a mail server that takes connections, and never says a word.
async fn send_mails(cluster: &Own) -> TcpListener {
    let server = TcpListener::bind("127.0.0.1:0").unwrap();
    let wanted = NewMailServer {
        url: format!("smtp+plain://{}", server.local_addr().unwrap()),
        user: None,
        password: None,
        from: "id@stories.test".to_owned(),
        reply_to: None,
        rate: None,
    };
    cluster.nodes[0].app().set_mail_server(wanted, &request()).await.unwrap();
    server
}

#[tokio::test]
async fn people_register_by_a_form_where_the_account_lets_them() {
    let (cluster, account) = own_cluster().await;
    let path = format!("/oidc/{}/registration", account.id);
    let mut browser = Browser::new(&cluster);
    let page = browser.go("GET", &path, &[]).await.unwrap();
    assert!(page.contains("<h1>Sign in</h1>") && !page.contains("Create an account"), "{page}");
    let late = text(&browser.send("POST", &path, &[("email", "grace@stories.test")]).await.is(403));
    assert!(late.contains("Registration is closed"), "{late}");

    account.send(&cluster, 0, "PATCH", "/settings", json!({"registration": {"open": true}})).await.is(200);
    let page = browser.go("GET", &format!("{path}?page=factors"), &[]).await.unwrap();
    let fields = hidden(&page);
    let grace = [("email", "grace@stories.test"), ("name", "grace"), ("new", NEW_PASSWORD)];
    for (name, value, fault) in [
        ("email", "grace", "Enter an email address"),
        ("name", "Grace H", "Use only the letters"),
        ("new", "short", "Use at least"),
    ] {
        let typed = grace.map(|field| if field.0 == name { (name, value) } else { field });
        let refused = text(&browser.send("POST", &path, &filled(&fields, &typed)).await.is(422));
        assert!(refused.contains(fault) && refused.contains("grace"), "{refused}");
    }
    let elsewhere = posted(cluster.post(0, &path), &grace).header("sec-fetch-site", "cross-site");
    assert!(text(&elsewhere.await.is(403)).contains("Nothing was done"));
    account.sign_in(&cluster, 0, "grace", NEW_PASSWORD).await.is(401);

    // A double click sends it twice.
    for _ in 0..2 {
        let page = browser.go("POST", &path, &filled(&fields, &grace)).await.unwrap();
        assert!(page.contains("<bdi>grace</bdi>") && page.contains("verification is off"), "{page}");
    }
    let again = text(&Browser::new(&cluster).send("POST", &path, &grace).await.is(422));
    assert!(again.contains("Somebody else has this already"), "{again}");
}

#[tokio::test]
async fn a_forgotten_password_is_answered_alike_for_everybody() {
    let (cluster, account) = own_cluster().await;
    let path = format!("/oidc/{}/reset", account.id);
    let mut browser = Browser::new(&cluster);
    let page = browser.go("GET", &path, &[]).await.unwrap();
    assert!(page.contains("<h1>Sign in</h1>") && !page.contains("Forgot"), "without mails: {page}");

    let _server = send_mails(&cluster).await;
    let fields = hidden(&browser.go("GET", &path, &[]).await.unwrap());
    let mut answers = Vec::new();
    for login in [account.email.as_str(), "nobody", "nobody@stories.test", "\u{fffd}", &"x".repeat(300)] {
        let typed = filled(&fields, &[("login", login)]);
        answers.push(text(&browser.send("POST", &path, &typed).await.is(200)));
    }
    assert!(answers[0].contains("If there is such an account"), "{}", answers[0]);
    assert!(answers.iter().all(|answer| *answer == answers[0]), "{answers:?}");
    let elsewhere = posted(cluster.post(0, &path), &[("login", &account.email)]);
    let refused = text(&elsewhere.header("sec-fetch-site", "cross-site").await.is(403));
    assert!(refused.contains("Nothing was done") && refused.contains("name=\"login\""), "{refused}");
}

#[tokio::test]
async fn after_too_many_wrong_codes_of_a_mail_there_is_another_mail() {
    let (cluster, account) = own_cluster().await;
    let _server = send_mails(&cluster).await;
    let [path, sign_in] = ["factors", "sign-in"].map(|page| format!("/oidc/{}/{page}", account.id));
    let mut browser = Browser::new(&cluster);
    let typed = [("login", account.email.as_str()), ("password", PASSWORD)];
    browser.go("POST", &sign_in, &typed).await.unwrap();
    let page = browser.go("POST", &path, &[("step", "confirm_address")]).await.unwrap();
    assert!(page.contains("Code from the email") && page.contains("inputmode=\"numeric\""), "{page}");
    let fields = hidden(&page);
    let wrong = filled(&fields, &[("code", "0")]);
    for _ in 0..5 {
        let refused = text(&browser.send("POST", &path, &wrong).await.is(422));
        assert!(refused.contains("This code is wrong"), "{refused}");
    }
    let page = browser.go("POST", &path, &wrong).await.unwrap();
    assert!(page.contains("This code is wrong") && page.contains("Send link"), "{page}");
    let page = browser.go("POST", &path, &filled(&hidden(&page), &[("confirmed", "yes")])).await.unwrap();
    assert!(page.contains("Code from the email"), "{page}");
}

#[tokio::test]
async fn a_link_that_nobody_was_sent_opens_nothing() {
    let world = World::new();
    let account = world.account().await;
    let path = format!("{}/link", Application::make(&world, &account).await.issuer);
    let shown = text(&world.get(0, format!("{path}?t=x")).await.is(410));
    assert!(shown.contains("no longer valid") && shown.contains("/sign-in?"), "{shown}");
    for step in ["password", "address", "undo", "invitation"] {
        let form = [("t", "x"), ("step", step), ("login", &account.email), ("new", NEW_PASSWORD)];
        let used = text(&posted(world.post(1, &path), &form).await.is(410));
        assert!(used.contains("no longer valid"), "{step}: {used}");
    }
    account.sign_in(&world, 2, &account.email, PASSWORD).await.is(200);
}

#[tokio::test]
async fn pages_run_the_script_for_passkeys_and_no_other() {
    let world = World::new();
    let account = world.account().await;
    let issuer = Application::make(&world, &account).await.issuer;
    let page = world.get(0, format!("{issuer}/sign-in")).await.is(200);
    let policy = page.header("content-security-policy").unwrap();
    assert!(policy.ends_with("; script-src 'self'; connect-src 'self'"), "{policy}");
    // Forms name their origin, no site has a page in a frame, and a pop-up can answer the application that has opened it.
    for (name, value) in [
        ("referrer-policy", Some("strict-origin")),
        ("x-frame-options", Some("DENY")),
        ("cross-origin-opener-policy", None),
    ] {
        assert_eq!(page.header(name), value, "{name}");
    }
    let page = text(&page);
    assert!(page.contains("autocomplete=\"username webauthn\"") && page.contains(" data-passkey hidden"));
    // Without it nobody sees its buttons. Where the page was opened by another address, it leads to this one.
    assert!(page.contains("aria-label=\"Show: Password\" hidden"), "{page}");
    assert!(page.contains(&format!(" data-elsewhere href=\"{OPENID_BASE}{issuer}/sign-in?")), "{page}");
    let script = all_between(&page, "<script type=\"module\" src=\"", "\"")[0];
    let own = world.get(1, script).await.is(200);
    assert_eq!(own.header("content-type"), Some("text/javascript; charset=utf-8"));
    assert_eq!(own.header("cache-control"), Some("public, max-age=86400"));
    // The page of another release names it so, while nodes are upgraded.
    let other = world.get(1, format!("{script}.1")).await.is(200);
    assert_eq!(other.header("cache-control"), Some("no-store"));
    let asked = posted(world.post(2, format!("{issuer}/passkey")), &[]).await.is(200);
    assert!(asked.json["publicKey"]["challenge"].is_string(), "{}", asked.json);

    let typed = [("passkey_flow", "x"), ("credential", "{"), ("login", "ann")];
    let refused = text(&posted(world.post(0, format!("{issuer}/sign-in")), &typed).await.is(422));
    assert!(
        refused.contains("This passkey was not accepted") && refused.contains("value=\"ann\""),
        "{refused}"
    );
}

/// Has the account demand a second factor of everybody from now on.
pub(super) async fn demand(app: &App, account: &Account) {
    let demand = SignInSetting::Demand { roles: Vec::new(), grace: Lifetime(0) };
    let (account, origin) = (AccountId::parse(&account.id).unwrap(), Origin::default());
    let action = Action::ChangeSignIn(vec![demand]);
    let command = Command { account, by: Actor::System, origin, expect: Vec::new(), action };
    app.execute(&command, &request()).await.unwrap();
}

#[tokio::test]
async fn whoever_must_have_a_second_factor_gets_one_on_the_way_in() {
    let world = World::new();
    let account = world.account().await;
    let application = Application::make(&world, &account).await;
    demand(World::node(0).app(), &account).await;
    let [sign_in, factor] = ["sign-in", "factor"].map(|page| format!("{}/{page}", application.issuer));
    let mut browser = Browser::new(&world);
    let fields = hidden(&browser.go("GET", &application.request(&[]), &[]).await.unwrap());
    let typed = [("login", account.email.as_str()), ("password", PASSWORD)];
    let page = browser.go("POST", &sign_in, &filled(&fields, &typed)).await.unwrap();
    assert!(page.contains("requires two-step verification") && page.contains("<svg xmlns="), "{page}");
    let key = all_between(&page, "<code class=\"key\" dir=\"ltr\">", "<")[0];

    assert!(page.contains("href=\"otpauth://totp/") && page.contains("data-copy="), "{page}");
    let german = in_german(&mut browser, &factor, &page).await;
    assert!(german.contains(&format!("dir=\"ltr\">{key}<")), "another key: {german}");

    let fields = hidden(&page);
    let wrong = text(&browser.send("POST", &factor, &filled(&fields, &[("code", "0")])).await.is(422));
    assert!(wrong.contains("This code is wrong") && wrong.contains(key), "{wrong}");
    assert!(wrong.contains(all_between(&page, "<svg xmlns=", "</svg>")[0]), "another QR code: {wrong}");
    let code = Phone::shown(&json!({"id": "", "secret": key})).code(0);
    let fields = hidden(&wrong);
    let page = browser.go("POST", &factor, &filled(&fields, &[("code", &code)])).await.unwrap();
    assert_eq!(all_between(&page, "<li><code dir=\"ltr\">", "<").len(), 10, "{page}");
    let answer = browser.go("GET", &way_on(&page), &[]).await.unwrap_err();
    application.redeem(1, &code_in(&answer)).await.is(200);
    account.sign_in(&world, 2, &account.email, PASSWORD).await.says(401, "second_factor_required");
}

#[tokio::test]
async fn pages_say_the_same_of_right_and_wrong_passwords_while_a_user_is_locked() {
    let world = World::new();
    let account = world.account().await;
    let issuer = Application::make(&world, &account).await.issuer;
    account.user(&world, "ann", &[]).await;
    // Some forms have a random number.
    let seen = |reply: &Reply| {
        let page = text(reply);
        let (before, rest) = page.split_once("name=\"once\" value=\"").unwrap_or((page.as_str(), ""));
        let after = rest.split_once('"').map_or("", |(_, after)| after);
        (reply.status, reply.header("retry-after").map(str::to_owned), format!("{before}{after}"))
    };
    let tried = async |node, page: &str, password: &str| {
        let typed = [("login", "ann"), ("password", password), ("current", password), ("new", NEW_PASSWORD)];
        seen(&posted(world.post(node, format!("{issuer}/{page}")), &typed).await.is(422))
    };
    for node in 0..5 {
        let (.., page) = tried(node, "sign-in", "wrong").await;
        assert!(page.contains("do not match") && page.contains("pauses for 15 min."), "{page}");
    }
    for page in ["sign-in", "password"] {
        let wrong = tried(0, page, "wrong").await;
        assert_eq!(tried(1, page, PASSWORD).await, wrong, "{page}");
    }
}
