//! The pages as people come to them: by bookmarks and the back button, with two tabs, and on the way to a new password.

use conclave::app::Request;
use conclave::domain::openid::Base;
use conclave::domain::{AccountId, Label, Origin};
use conclave::http::query::encode;
use serde_json::json;
use support::browser::{Browser, hidden, posted};
use support::console::Visitor;
use support::harness::{Account, NEW_PASSWORD, OPENID_BASE, Own, PASSWORD, TEST_TIMEOUT, World, eventually};
use support::openid::{Application, CALLBACK, CHALLENGE, code_in};
use tokio::time::Instant;

/// The fields of a form, with what somebody has typed.
pub(super) fn filled<'f>(
    fields: &'f [(String, String)],
    typed: &[(&'f str, &'f str)],
) -> Vec<(&'f str, &'f str)> {
    let fields = fields.iter().map(|(name, value)| (name.as_str(), value.as_str()));
    fields.chain(typed.iter().copied()).collect()
}

/// The path of ours that a link leads to at once.
pub(super) async fn sent_on(browser: &mut Browser, path: &str) -> String {
    let reply = browser.send("GET", path, &[]).await.is(303);
    reply.header("location").unwrap().strip_prefix(OPENID_BASE).unwrap().to_owned()
}

#[tokio::test]
async fn a_form_has_an_address_to_reload_to_keep_and_to_come_back_to() {
    let world = World::new();
    let account = world.account().await;
    let application = Application::make(&world, &account).await;
    let mut browser = Browser::new(&world);
    let form = sent_on(&mut browser, &application.request(&[])).await;
    assert!(form.starts_with(&format!("{}/sign-in?r=", application.issuer)), "{form}");
    for _ in 0..3 {
        assert!(browser.go("GET", &form, &[]).await.unwrap().contains("name=\"password\""));
    }
    application.sign_in(&mut browser, &account.email).await;
    // By the back button: no answer that the application has had already.
    assert!(browser.go("GET", &form, &[]).await.unwrap().contains("name=\"password\""));

    let change = json!({"consent": "ask"});
    account.send(&world, 0, "PATCH", &format!("/clients/{}", application.id), change).await.is(200);
    let question = sent_on(&mut browser, &application.request(&[])).await;
    assert!(question.starts_with(&format!("{}/consent?r=", application.issuer)), "{question}");
    for _ in 0..3 {
        assert!(browser.go("GET", &question, &[]).await.unwrap().contains("value=\"allow\""));
    }
}

/// A node shows the form by what it knows already. That it knows too little yet must be seen nowhere.
#[tokio::test]
async fn a_client_signs_users_in_on_all_nodes_as_soon_as_it_is_made() {
    let world = World::new();
    let account = world.account().await;
    for _ in 0..10 {
        let application = Application::make(&world, &account).await;
        for node in [2, 0] {
            let sent = world.get(node, application.request(&[])).await.is(303);
            let form = sent.header("location").unwrap().strip_prefix(OPENID_BASE).unwrap();
            assert!(form.contains("/sign-in?r="), "{form}");
            world.get(node, form).await.is(200);
        }
    }
}

#[tokio::test]
async fn a_new_password_signs_in_and_leads_on_to_the_application() {
    const THIRD: &str = "yet another horse without any battery";
    let world = World::new();
    let account = world.account().await;
    let application = Application::make(&world, &account).await;
    let mut browser = Browser::new(&world);
    let page = browser.go("GET", &application.request(&[]), &[]).await.unwrap();
    let path = format!("{}/password", application.issuer);
    let fields = hidden(&page);
    let typed = [("login", account.email.as_str()), ("current", PASSWORD), ("new", NEW_PASSWORD)];
    let answer = browser.go("POST", &path, &filled(&fields, &typed)).await.unwrap_err();
    application.redeem(0, &code_in(&answer)).await.is(200);

    // Where no application waits, a page says that it is done, also to who has clicked twice.
    let fields = hidden(&browser.go("GET", &path, &[]).await.unwrap());
    let typed = [("login", account.email.as_str()), ("current", NEW_PASSWORD), ("new", THIRD)];
    for _ in 0..2 {
        let page = browser.go("POST", &path, &filled(&fields, &typed)).await.unwrap();
        assert!(page.contains("has been changed") && page.contains("/me/"), "{page}");
    }
    let silent = browser.go("GET", &application.request(&[("prompt", "none")]), &[]).await.unwrap_err();
    application.redeem(1, &code_in(&silent)).await.is(200);
}

#[tokio::test]
async fn an_answer_for_a_device_is_that_of_the_user_who_was_asked() {
    let world = World::new();
    let account = world.account().await;
    account.user(&world, "bob", &[]).await;
    let application = Application::make(&world, &account).await;
    let device = json!({"name": "Television", "type": "public", "grant_types":
        ["urn:ietf:params:oauth:grant-type:device_code"]});
    let id = account.send(&world, 0, "POST", "/clients", device).await.is(201).text("id");
    let path = format!("{}/device-authorization", application.issuer);
    let begun = posted(world.post(1, path), &[("client_id", &id), ("scope", "openid")]).await.is(200);
    let mut browser = Browser::new(&world);
    application.sign_in(&mut browser, &account.email).await;
    let link = begun.text("verification_uri_complete");
    let page = browser.go("GET", link.strip_prefix(OPENID_BASE).unwrap(), &[]).await.unwrap();
    let asked = hidden(&page);

    // In another tab.
    let sign_in = format!("{}/sign-in", application.issuer);
    browser.go("POST", &sign_in, &[("login", "bob"), ("password", PASSWORD)]).await.unwrap();
    let path = format!("{}/device", application.issuer);
    let page = browser.go("POST", &path, &filled(&asked, &[("answer", "allow")])).await.unwrap();
    assert!(page.contains("signed in as bob") && page.contains("value=\"allow\""), "{page}");
    let code = begun.text("device_code");
    let form = [
        ("grant_type", "urn:ietf:params:oauth:grant-type:device_code"),
        ("device_code", &code),
        ("client_id", &id),
    ];
    let token = format!("{}/token", application.issuer);
    let waits = posted(world.post(0, &token), &form).await.is(400);
    assert_eq!(waits.json["error"], "authorization_pending");

    let asked = hidden(&page);
    browser.go("POST", &path, &filled(&asked, &[("answer", "allow")])).await.unwrap();
    posted(world.post(1, &token), &form).await.is(200);
}

/// Its document is read once somebody is signed in, so that strangers make no node ask anything.
#[tokio::test]
async fn a_client_that_is_a_document_asks_for_the_password_once_or_not_at_all() {
    let world = World::new();
    let account = world.account().await;
    let application = Application::make(&world, &account).await;
    account.send(&world, 0, "PATCH", "/openid", json!({"client_documents": ["*"]})).await.is(200);
    let request = |prompt| {
        application.request(&[("client_id", "https://editor.stories.test/client.json"), ("prompt", prompt)])
    };
    let silent = world.get(0, request("none")).await.is(400);
    let page = String::from_utf8_lossy(&silent.body);
    assert!(page.contains("You are not signed in yet.") && !page.contains("name=\"password\""), "{page}");

    let mut browser = Browser::new(&world);
    let form = sent_on(&mut browser, &request("login")).await;
    let fields = hidden(&browser.go("GET", &form, &[]).await.unwrap());
    let typed = [("login", account.email.as_str()), ("password", PASSWORD)];
    let path = format!("{}/sign-in", application.issuer);
    let signed = browser.send("POST", &path, &filled(&fields, &typed)).await.is(303);
    let on = signed.header("location").unwrap();
    assert!(on.contains("/authorize?client_id=https") && !on.contains("prompt"), "{on}");
}

/// The address of a pushed request is good for 90 seconds, and people may need longer to sign in.
#[tokio::test]
async fn a_pushed_request_of_such_a_client_is_kept_while_its_user_signs_in() {
    const CLIENT: &str = "https://editor.stories.test/client.json";
    let world = World::new();
    let account = world.account().await;
    let application = Application::make(&world, &account).await;
    account.send(&world, 0, "PATCH", "/openid", json!({"client_documents": ["*"]})).await.is(200);
    let pushed = [
        ("client_id", CLIENT),
        ("redirect_uri", CALLBACK),
        ("response_type", "code"),
        ("scope", "openid"),
        ("code_challenge", CHALLENGE),
        ("code_challenge_method", "S256"),
    ];
    let path = format!("{}/par", application.issuer);
    let uri = posted(world.post(1, path), &pushed).await.is(201).text("request_uri");

    let mut browser = Browser::new(&world);
    let query = encode(&[("client_id", CLIENT), ("request_uri", &uri)]);
    let form = sent_on(&mut browser, &format!("{}/authorize?{query}", application.issuer)).await;
    let fields = hidden(&browser.go("GET", &form, &[]).await.unwrap());
    let again = &fields.iter().find(|(name, _)| name == "authorize").unwrap().1;
    let is_as_pushed = again.contains(&encode(&[("request_uri", &uri)]));
    assert!(again.contains("request_uri=urn") && !is_as_pushed, "{again}");
    let typed = [("login", account.email.as_str()), ("password", PASSWORD)];
    let path = format!("{}/sign-in", application.issuer);
    let signed = browser.send("POST", &path, &filled(&fields, &typed)).await.is(303);
    let on = signed.header("location").unwrap();
    assert!(on.contains("/authorize?client_id=https") && on.contains("request_uri=urn"), "{on}");
    assert!(!on.ends_with(again.as_str()), "it is for the browser that has signed in");
}

#[tokio::test]
async fn the_pages_speak_as_their_reader_has_chosen_else_as_the_account_says() {
    let world = World::new();
    let account = world.account().await;
    let application = Application::make(&world, &account).await;
    let refused = account.send(&world, 0, "PATCH", "/openid", json!({"language": "xx"})).await;
    assert!(refused.says(400, "invalid_value").text("detail").contains("pt-BR, "));
    let told = account.send(&world, 0, "PATCH", "/openid", json!({"language": "FR"})).await.is(200);
    assert_eq!(told.json["language"], "fr");
    let path = format!("{}/sign-in", application.issuer);
    // What strangers are shown may be a second old.
    eventually("a page in French", async || {
        let page = world.get(1, &path).await.is(200);
        String::from_utf8_lossy(&page.body).contains("<html lang=\"fr\">").then_some(())
    })
    .await;

    let chosen = format!("{path}?chosen=language&ui_locales=de");
    let elsewhere = world.get(0, &chosen).header("sec-fetch-site", "cross-site").await.is(200);
    assert_eq!(elsewhere.header("set-cookie"), None);
    let linked = world.get(0, format!("{path}?ui_locales=de")).await.is(200);
    assert_eq!(linked.header("set-cookie"), None, "an application may have named it");
    let reply = world.get(0, &chosen).header("sec-fetch-site", "same-origin").await.is(200);
    let cookie = reply.header("set-cookie").unwrap();
    let rules = "__Host-conclave-lang=de; Path=/; HttpOnly; SameSite=Lax; Secure; Max-Age=31536000";
    assert_eq!(cookie, rules);
    for (query, language) in [("", "de"), ("?ui_locales=ja", "ja"), ("?ui_locales=xx", "de")] {
        let ask = world.get(2, format!("{path}{query}")).header("accept-language", "es");
        let page = ask.header("cookie", "__Host-conclave-lang=de").await.is(200);
        let page = String::from_utf8_lossy(&page.body);
        assert!(page.contains(&format!("<html lang=\"{language}\">")), "{query}: {page}");
    }
}

#[tokio::test]
async fn a_user_disconnects_an_application_under_my_account() {
    let world = World::new();
    let account = world.account().await;
    let application = Application::make(&world, &account).await;
    let mut browser = Browser::new(&world);
    let code = application.sign_in(&mut browser, &account.email).await;
    application.redeem(0, &code).await.is(200);
    let mut me = Visitor { browser, account: account.id.clone() };
    me.get("/me/applications").await.says("know who you are").says(&format!("value=\"{}\"", application.id));
    let page = me.post("/me/disconnect", &[("client", &application.id)]).await;
    page.says("Application disconnected").says("No application uses your account");
    me.get("/me/activity").await.says("Application disconnected");
}

#[tokio::test]
async fn the_style_sheet_and_the_script_are_compressed_on_request() {
    let world = World::new();
    for file in ["/oidc/ui.css", "/oidc/ui.js"] {
        let plain = world.get(0, file).await.is(200);
        let compressed = world.get(0, file).header("accept-encoding", "gzip").await.is(200);
        assert_eq!(
            (plain.header("content-encoding"), compressed.header("content-encoding")),
            (None, Some("gzip"))
        );
        assert!(compressed.body.len() < plain.body.len() / 2, "{file}");
    }
}

#[tokio::test]
async fn an_old_page_leads_back_into_the_application() {
    let world = World::new();
    let account = world.account().await;
    let application = Application::make(&world, &account).await;
    let old = application.request(&[("request_uri", "urn:ietf:params:oauth:request_uri:of-yesterday")]);
    for home_page in [None, Some("https://orders.stories.test/start")] {
        if let Some(page) = home_page {
            let path = format!("/clients/{}", application.id);
            account.send(&world, 0, "PATCH", &path, json!({"home_page": page})).await.is(200);
        }
        let reply = world.get(1, &old).await.is(400);
        let page = String::from_utf8_lossy(&reply.body);
        let link = format!("href=\"{}\"", home_page.unwrap_or("https://orders.stories.test/"));
        assert!(page.contains("This page has expired") && page.contains(&link), "{page}");
    }
}

#[tokio::test]
async fn a_refused_address_is_written_down_with_what_is_wrong_about_it() {
    let world = World::new();
    let account = world.account().await;
    let application = Application::make(&world, &account).await;
    let asked = format!("{CALLBACK}/{}", "x".repeat(250));
    world.get(0, application.request(&[("redirect_uri", &asked)])).await.is(400);
    let record = eventually("the record", async || {
        let path = "/audit?trail=checks&limit=200&action=client.refuse-redirect";
        account.ask(&world, 1, "GET", path).await.is(200).items().first().cloned()
    })
    .await;
    assert_eq!(record["target"], format!("client/{} {asked}", application.id));
    assert_eq!(record["detail"], format!("{CALLBACK} is registered, with another path"));
    assert_eq!(record["count"], 1);
}

#[tokio::test]
async fn the_root_account_has_a_short_address_for_devices_where_guesses_have_an_end() {
    let cluster = Own::start(1, "rate_limit_login = '1/hour'\n").await;
    let account = Account::open(&cluster).await;
    let root = Some(AccountId::parse(&account.id).unwrap());
    let base = Base { root, ..Base::new(Label::parse(OPENID_BASE).unwrap()) };
    let request = Request::once(Instant::now() + TEST_TIMEOUT, Origin::default());
    cluster.nodes[0].app().set_openid_base(Some(base), &request).await.unwrap();

    let television = json!({"name": "Television", "type": "public", "grant_types": ["device_code"]});
    let id = account.send(&cluster, 0, "POST", "/clients", television).await.is(201).text("id");
    let path = format!("/oidc/{}/device-authorization", account.id);
    for _ in 0..3 {
        posted(cluster.post(0, &path), &[("client_id", id.as_str())]).await.is(200);
    }

    let mut browser = Browser::new(&cluster);
    let device = format!("/oidc/{}/device?user_code=BCDF-GHJK", account.id);
    assert_eq!(sent_on(&mut browser, "/device?user_code=BCDF-GHJK").await, device);
    let fields = hidden(&browser.go("GET", &device, &[]).await.unwrap());
    let typed = [("login", account.email.as_str()), ("password", PASSWORD)];
    let path = format!("/oidc/{}/sign-in", account.id);
    let signed = browser.send("POST", &path, &filled(&fields, &typed)).await.is(303);
    assert_eq!(signed.header("location"), Some(format!("{OPENID_BASE}{device}").as_str()));
    // Pages may be tried twelve times as often as the API, and the sign-in was one time. What devices ask does not count.
    for _ in 0..11 {
        browser.send("GET", &device, &[]).await.is(422);
    }
    let limited = browser.send("GET", &device, &[]).await.is(429);
    assert!(limited.header("retry-after").is_some(), "{limited:?}");
    let page = String::from_utf8_lossy(&limited.body);
    assert!(page.contains("name=\"user_code\"") && page.contains("Too many attempts"), "{page}");
}

#[tokio::test]
async fn keep_me_signed_in_lasts_as_long_as_the_account_allows() {
    let world = World::new();
    let account = world.account().await;
    let application = Application::make(&world, &account).await;

    for (days, max_age) in [(7, Some("Max-Age=604800")), (0, None)] {
        account.send(&world, 0, "PATCH", "/settings", json!({"keep_signed_in_days": days})).await.is(200);
        let mut browser = Browser::new(&world);
        let page = browser.go("GET", &application.request(&[]), &[]).await.unwrap();
        assert_eq!(page.contains("Keep me signed in"), days > 0);

        let typed = [("login", account.email.as_str()), ("password", PASSWORD), ("keep", "yes")];
        let form = format!("{}/sign-in", application.issuer);
        let reply = browser.send("POST", &form, &filled(&hidden(&page), &typed)).await.is(303);
        let cookie = reply.header("set-cookie").unwrap();
        assert_eq!(cookie.split("; ").find(|part| part.starts_with("Max-Age")), max_age, "{cookie}");
    }

    let log = account.ask(&world, 0, "GET", "/audit?action=settings.update").await.is(200).json.to_string();
    assert!(log.contains("keep_signed_in_days: 30 -> 7"), "{log}");
}
