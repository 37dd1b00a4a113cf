//! The settings for applications that cannot be configured otherwise.

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use conclave::http::query::encode;
use serde_json::json;
use support::browser::{Browser, posted};
use support::harness::World;
use support::openid::Application;

const SECRET: &str = "from another provider: 100%25 + more";

#[tokio::test]
async fn always_scopes_are_added_to_each_request_within_the_allowed_ones() {
    let world = World::new();
    let account = world.account().await;
    Application::make(&world, &account).await;
    let settings = json!({"always_scopes": ["groups", "orders:read"], "refresh_idle_seconds": 600});
    let application = Application::of(&world, &account, settings).await;
    let code = application.sign_in(&mut Browser::new(&world), &account.email).await;
    let tokens = application.redeem(0, &code).await.is(200);
    assert_eq!(tokens.json["scope"], "openid email groups");
    let refresh = tokens.text("refresh_token");
    let form = [("grant_type", "refresh_token"), ("refresh_token", &refresh), ("scope", "openid")];
    let refreshed = application.token(1, &form).await.is(200);
    assert_eq!(
        (&refreshed.json["scope"], &refreshed.json["expires_in"]),
        (&json!("openid groups"), &json!(600))
    );
}

#[tokio::test]
async fn a_chosen_secret_works_in_each_spelling_and_for_a_public_client() {
    let world = World::new();
    let account = world.account().await;
    Application::make(&world, &account).await;
    let server = Application::of(&world, &account, json!({"client_secret": SECRET})).await;
    server.introspect(0, "none").await.is(200);
    let encoded = encode(&[("", SECRET)]);
    for (spelling, status) in [(SECRET, 200), (&encoded[1..], 200), (&SECRET[1..], 401)] {
        let header = format!("Basic {}", STANDARD.encode(format!("{}:{spelling}", server.id)));
        let ask = world.post(1, format!("{}/introspect", server.issuer)).header("authorization", &header);
        posted(ask, &[("token", "none")]).await.is(status);
    }

    let mut app = Application::of(&world, &account, json!({"type": "public", "client_secret": SECRET})).await;
    let code = app.sign_in(&mut Browser::new(&world), &account.email).await;
    let refresh = app.redeem(0, &code).await.is(200).text("refresh_token");
    app.introspect(1, &refresh).await.is(401);
    for (secret, status) in [("wrong", 401), ("", 200)] {
        app.secret = secret.to_owned();
        app.refresh(2, &refresh).await.is(status);
    }
    for secret in ["x".repeat(31), "x".repeat(257), "é".repeat(32)] {
        let body = json!({"name": "Wiki", "client_secret": secret});
        assert_eq!(
            account.send(&world, 0, "POST", "/clients", body).await.is(400).json["field"],
            "client_secret"
        );
    }
}

#[tokio::test]
async fn http_uris_require_allow_http_for_as_long_as_they_exist() {
    const URI: &str = "http://wiki.stories.test/callback";
    let world = World::new();
    let account = world.account().await;
    account.send(&world, 0, "POST", "/clients", json!({"id": "wiki", "name": "Wiki"})).await.is(201);
    for (body, field) in [
        (json!({"redirect_uris": [URI]}), Some("redirect_uris")),
        (json!({"backchannel_logout_uri": URI}), Some("backchannel_logout_uri")),
        (json!({"allow_http": true, "redirect_uris": [URI]}), None),
        (json!({"logout_uris": [URI], "backchannel_logout_uri": URI}), None),
        (json!({"logout_uris": ["http://user@wiki.stories.test/"]}), Some("logout_uris")),
        (json!({"jwks_uri": URI}), Some("jwks_uri")),
        (json!({"allow_http": false, "redirect_uris": [], "logout_uris": []}), Some("allow_http")),
        (
            json!({"allow_http": false, "redirect_uris": [], "logout_uris": [], "backchannel_logout_uri": null}),
            None,
        ),
    ] {
        let reply = account.send(&world, 0, "PATCH", "/clients/wiki", body).await;
        assert_eq!(reply.is(if field.is_some() { 400 } else { 200 }).json["field"].as_str(), field);
    }
    let public = json!({"name": "App", "type": "public", "allow_http": true});
    assert_eq!(account.send(&world, 0, "POST", "/clients", public).await.is(400).json["field"], "allow_http");
}

#[tokio::test]
async fn a_client_signs_its_user_out_by_the_refresh_token() {
    let world = World::new();
    let account = world.account().await;
    let other = Application::make(&world, &account).await;
    let application = Application::of(&world, &account, json!({"always_scopes": ["offline_access"]})).await;
    let mut browser = Browser::new(&world);
    let code = application.sign_in(&mut browser, &account.email).await;
    let refresh = application.redeem(0, &code).await.is(200).text("refresh_token");
    for (id, secret, status) in [
        (&application.id, &other.secret, 401),
        (&other.id, &other.secret, 400),
        (&application.id, &application.secret, 204),
        (&application.id, &application.secret, 204),
    ] {
        let form = [("client_id", id.as_str()), ("client_secret", secret), ("refresh_token", &refresh)];
        posted(world.post(1, format!("{}/logout", application.issuer)), &form).await.is(status);
        let is_out = status == 204;
        application.refresh(2, &refresh).await.is(if is_out { 400 } else { 200 });
        let back = browser.go("GET", &other.request(&[("prompt", "none")]), &[]).await.unwrap_err();
        assert_eq!(back.contains("login_required"), is_out, "{back}");
    }
}
