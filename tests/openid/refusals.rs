//! What is refused at the endpoints that a browser comes to, and how.

use serde_json::json;
use support::browser::{Browser, hidden, posted};
use support::harness::{OPENID_BASE, PASSWORD, World, eventually};
use support::openid::{Application, CALLBACK, CHALLENGE, VERIFIER, code_in};

use crate::pages::filled;

#[tokio::test]
async fn a_wrong_client_or_address_is_shown_and_never_redirected() {
    let world = World::new();
    let account = world.account().await;
    let application = Application::make(&world, &account).await;
    let attempts = [
        ("client_id", "nobody"),
        ("redirect_uri", "https://orders.stories.test/callback/"),
        ("redirect_uri", "https://orders.stories.test/callback?x"),
        ("redirect_uri", "https://ORDERS.stories.test/callback"),
        ("redirect_uri", "https://orders.stories.test:443/callback"),
        ("redirect_uri", "https://orders.stories.test@evil.test/callback"),
        ("redirect_uri", "http://orders.stories.test/callback"),
        ("redirect_uri", "javascript:alert(1)"),
        ("redirect_uri", "//orders.stories.test/callback"),
        ("redirect_uri", "https://orders.stories.test/callback\r\nset-cookie: a=b"),
    ];
    for (node, (name, value)) in attempts.into_iter().enumerate() {
        let reply = world.get(node, application.request(&[(name, value)])).await.is(400);
        assert!(reply.header("location").is_none() && reply.header("refresh").is_none(), "{value}");
        assert!(reply.header("content-type").unwrap().starts_with("text/html"), "{value}");
    }
    // All else is for the developer of the application.
    for (name, value, error) in [
        ("response_type", "token", "unsupported_response_type"),
        ("code_challenge_method", "plain", "invalid_request"),
        ("code_challenge", "", "invalid_request"),
        ("prompt", "none login", "invalid_request"),
    ] {
        let reply = world.get(0, application.request(&[(name, value)])).await.is(303);
        let location = reply.header("location").unwrap();
        assert!(location.starts_with(CALLBACK) && location.contains(&format!("error={error}")), "{location}");
        assert!(location.contains("&iss=") && location.contains("state=a"), "{location}");
    }
}

#[tokio::test]
async fn a_code_is_for_who_asked_for_it() {
    let world = World::new();
    let account = world.account().await;
    let application = Application::make(&world, &account).await;
    let other = Application::make(&world, &account).await;
    let mut browser = Browser::new(&world);
    let mut code = application.sign_in(&mut browser, &account.email).await;
    let good =
        [("grant_type", "authorization_code"), ("redirect_uri", CALLBACK), ("code_verifier", VERIFIER)];
    for (name, value) in
        [("redirect_uri", "https://a.test/"), ("code_verifier", CHALLENGE), ("code_verifier", "")]
    {
        let mut form: Vec<(&str, &str)> =
            good.iter().map(|pair| if pair.0 == name { (name, value) } else { *pair }).collect();
        form.push(("code", &code));
        let refused = application.token(1, &form).await.is(400);
        assert_eq!(refused.json["error"], "invalid_grant", "{name} {value}: {}", refused.json);
        code = code_in(&browser.go("GET", &application.request(&[]), &[]).await.unwrap_err());
    }
    assert_eq!(other.redeem(2, &code).await.is(400).json["error"], "invalid_grant");
    application.redeem(0, &code).await.is(200);
}

#[tokio::test]
async fn refused_clients_and_grants_are_written_down() {
    let world = World::new();
    let account = world.account().await;
    let application = Application::make(&world, &account).await;
    let wrong = Application { secret: "ccs_wrong".to_owned(), ..Application::make(&world, &account).await };
    wrong.refresh(0, "crt_wrong").await.is(401);
    let why = application.refresh(1, "crt_wrong").await.is(400).text("error_description");
    for (action, id, detail) in
        [("client.refuse", &wrong.id, ""), ("client.refuse-grant", &application.id, why.as_str())]
    {
        let path = format!("/audit?trail=checks&limit=200&action={action}");
        let record = eventually("the record", async || {
            account.ask(&world, 1, "GET", &path).await.is(200).items().first().cloned()
        })
        .await;
        assert_eq!(record["target"], format!("client/{id}"));
        assert_eq!(record["detail"].as_str().unwrap_or_default(), detail);
    }
}

#[tokio::test]
async fn an_application_that_expects_a_user_is_told_of_no_other() {
    let world = World::new();
    let account = world.account().await;
    let application = Application::make(&world, &account).await;
    let code = application.sign_in(&mut Browser::new(&world), &account.email).await;
    let hint = application.redeem(0, &code).await.is(200).text("id_token");
    account.user(&world, "grace", &[]).await;
    let mut browser = Browser::new(&world);
    application.sign_in(&mut browser, "grace").await;
    let silent = application.request(&[("id_token_hint", hint.as_str()), ("prompt", "none")]);
    let told = browser.go("GET", &silent, &[]).await.unwrap_err();
    assert!(told.starts_with(CALLBACK) && told.contains("error=login_required"), "{told}");

    let request = application.request(&[("id_token_hint", hint.as_str())]);
    let path = format!("{}/sign-in", application.issuer);
    for (login, is_expected) in [("grace", false), (account.email.as_str(), true)] {
        let fields = hidden(&browser.go("GET", &request, &[]).await.unwrap());
        let typed = filled(&fields, &[("login", login), ("password", PASSWORD)]);
        let told = browser.go("POST", &path, &typed).await.unwrap_err();
        assert_eq!(told.contains("error=login_required"), !is_expected, "{told}");
        assert_eq!(told.contains("code="), is_expected, "{told}");
    }
}

/// Many proxies take headers of at most 8 KiB.
#[tokio::test]
async fn an_access_token_fits_into_a_header() {
    let world = World::new();
    let account = world.account().await;
    let application = Application::make(&world, &account).await;
    let scopes: Vec<String> = (0..31).map(|number| format!("orders:{number:0>93}")).collect();
    let client = format!("/clients/{}", application.id);
    account.send(&world, 0, "PATCH", &client, json!({"scopes": scopes})).await.is(200);
    let mut browser = Browser::new(&world);
    application.sign_in(&mut browser, &account.email).await;
    let request = |count: usize| {
        let scope = format!("openid {}", scopes[..count].join(" "));
        application.request(&[("scope", scope.as_str())])
    };
    let back = browser.go("GET", &request(30), &[]).await.unwrap_err();
    let token = application.redeem(1, &code_in(&back)).await.is(200).text("access_token");
    assert!(token.len() < 8_000, "{}", token.len());
    application.userinfo(2, &token).await.is(200);
    let back = browser.go("GET", &request(31), &[]).await.unwrap_err();
    assert!(back.contains("error=invalid_scope") && back.contains("3072"), "{back}");
}

/// Otherwise a page of somebody else could sign a visitor in as its own user, who would then type secrets there.
#[tokio::test]
async fn a_form_of_another_site_signs_nobody_in() {
    let world = World::new();
    let account = world.account().await;
    let application = Application::make(&world, &account).await;
    let mut browser = Browser::new(&world);
    let page = browser.go("GET", &application.request(&[]), &[]).await.unwrap();
    let fields = hidden(&page);
    let mut form: Vec<(&str, &str)> =
        fields.iter().map(|(name, value)| (name.as_str(), value.as_str())).collect();
    form.extend([("login", account.email.as_str()), ("password", PASSWORD)]);
    let path = format!("{}/sign-in", application.issuer);
    for origin in ["https://evil.test", "null", "http://id.stories.test"] {
        let reply = posted(world.post(0, &path), &form).header("origin", origin).await;
        assert!(reply.status == 403 && reply.header("set-cookie").is_none(), "{origin}: {reply:?}");
        let page = String::from_utf8_lossy(&reply.body);
        let is_same = page.contains("name=\"password\"") && !page.contains(&account.email);
        assert!(is_same && page.contains("came from another site"), "{page}");
    }
    let signed = posted(world.post(1, &path), &form).header("origin", OPENID_BASE).await.is(303);
    let cookie = signed.header("set-cookie").unwrap();
    assert!(cookie.starts_with("__Host-"), "{cookie}");
    for rule in ["Secure", "HttpOnly", "SameSite=Lax", "Path=/"] {
        assert!(cookie.contains(rule), "{cookie}");
    }
}

#[tokio::test]
async fn applications_that_nobody_made_come_only_where_an_account_lets_them() {
    let world = World::new();
    let account = world.account().await;
    let application = Application::make(&world, &account).await;
    let path = format!("{}/register", application.issuer);
    // Some write `null` for what they do not say.
    let body = json!({
        "redirect_uris": ["http://127.0.0.1/callback"], "client_name": "Editor",
        "grant_types": null, "response_types": null,
    });
    assert!(world.post(0, &path).json(&body).await.status >= 400);
    account.send(&world, 0, "PATCH", "/openid", json!({"registration": "open"})).await.is(200);
    let made = world.post(1, &path).json(&body).await.is(201);
    assert!(made.json["client_id"].is_string(), "{}", made.json);
    let body = json!({"redirect_uris": ["javascript:alert(1)"]});
    assert_eq!(world.post(2, &path).json(&body).await.is(400).json["error"], "invalid_redirect_uri");
}
