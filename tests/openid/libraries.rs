//! What common client libraries send: parallel refreshes, other spellings, and headers of their own.

use std::sync::Arc;
use std::time::Duration;

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use conclave::app::Request;
use conclave::clock::Clock;
use conclave::domain::openid::Base;
use conclave::domain::{Label, Origin};
use conclave::telemetry::Metrics;
use serde_json::json;
use support::client::Client;
use support::clock::Forward;
use support::harness::{Account, OPENID_BASE, Prepared, TEST_TIMEOUT, World, eventually, is_serving};
use support::nodes::start_node_by;
use support::openid::{Application, account_with, tokens};
use support::tokens::claims;
use tokio::time::Instant;

const APIS: [&str; 2] = ["https://mail.stories.test", "https://notes.stories.test"];

#[tokio::test]
async fn a_late_refresh_gets_the_current_token_for_30_seconds() {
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
    let agent = Application::of(&client, &account, json!({"type": "public"})).await;

    let mut current = tokens(&agent, &account.email, "openid").await.text("refresh_token");
    let mut replaced = Vec::new();
    for _ in 0..4 {
        let next = agent.refresh(0, &current).await.is(200).text("refresh_token");
        replaced.push(std::mem::replace(&mut current, next));
    }
    for token in &replaced {
        let late = agent.refresh(0, token).await.is(200);
        assert_eq!(late.text("refresh_token"), current);
        agent.userinfo(0, &late.text("access_token")).await.is(200);
    }

    clock.pass(Duration::from_mins(1));
    let last = agent.refresh(0, &current).await.is(200).text("refresh_token");
    agent.refresh(0, &replaced[0]).await.is(400);
    agent.refresh(0, &last).await.is(400);
}

#[tokio::test]
async fn only_access_tokens_are_exchanged_under_either_type() {
    let world = World::new();
    let (account, application) = account_with(&world, json!({"default_resource": APIS[0]})).await;
    account.service(&world, "mail", &[]).await;
    let settings = json!({"resources": APIS, "exchange_to": [APIS[1]], "service_account": "mail"});
    let api = Application::of(&world, &account, settings).await;
    let issued = tokens(&application, &account.email, "openid").await;
    let actor = api.token(0, &[("grant_type", "client_credentials")]).await.is(200).text("access_token");

    for (member, kind, status) in [
        ("access_token", "access_token", 200),
        ("access_token", "jwt", 200),
        ("access_token", "id_token", 400),
        ("id_token", "jwt", 400),
        ("id_token", "id_token", 400),
        ("refresh_token", "jwt", 400),
    ] {
        let subject = issued.text(member);
        let kind = format!("urn:ietf:params:oauth:token-type:{kind}");
        let form = [
            ("grant_type", "urn:ietf:params:oauth:grant-type:token-exchange"),
            ("subject_token", &subject),
            ("subject_token_type", &kind),
            ("actor_token", &actor),
            ("actor_token_type", &kind),
            ("requested_token_type", &kind),
            ("audience", APIS[1]),
        ];
        assert_eq!(api.token(1, &form).await.status, status, "{member} {kind}");
    }
}

#[tokio::test]
async fn client_credentials_get_the_default_resource_in_every_spelling() {
    let world = World::new();
    let (account, _) = account_with(&world, json!({"resources": APIS})).await;
    account.service(&world, "reports", &[]).await;
    let settings = json!({"id": "a-job", "service_account": "reports", "default_resource": APIS[0]});
    let job = Application::of(&world, &account, settings).await;

    for (scheme, id, media_type) in [
        ("Basic", "a-job", "application/x-www-form-urlencoded;charset=UTF-8"),
        ("bASIC ", "a%2Djob", "Application/X-WWW-Form-URLEncoded ; charset=\"utf-8\""),
    ] {
        let credentials = STANDARD.encode(format!("{id}:{}", job.secret));
        let request = world
            .post(1, format!("{}/token", job.issuer))
            .header("authorization", &format!("{scheme} {credentials}"))
            .header("content-type", media_type);

        let token = request.body("grant_type=client_credentials").await.is(200).text("access_token");
        assert_eq!(claims(&token)["aud"], APIS[0]);
    }
}

#[tokio::test]
async fn a_rejected_http_uri_names_the_setting_that_allows_it() {
    let world = World::new();
    let account = world.account().await;
    for (field, value) in [
        ("backchannel_logout_uri", json!("http://localhost:8080/logout")),
        ("redirect_uris", json!(["http://wiki.stories.test/callback"])),
        ("logout_uris", json!(["http://wiki.stories.test/"])),
    ] {
        let mut body = json!({"name": "Wiki", field: value});
        let rejected = account.send(&world, 0, "POST", "/clients", body.clone()).await.is(400);
        assert!(rejected.json.to_string().contains("allow_http"), "{rejected:?}");

        body["allow_http"] = json!(true);
        account.send(&world, 0, "POST", "/clients", body).await.is(201);
    }
}

#[tokio::test]
async fn public_endpoints_allow_the_requested_headers() {
    let world = World::new();
    let (_, Application { issuer, .. }) = account_with(&world, json!({})).await;
    for (path, is_public) in [
        (format!("/.well-known/oauth-authorization-server{issuer}"), true),
        (format!("{issuer}/.well-known/openid-configuration"), true),
        (format!("{issuer}/register"), true),
        (format!("{issuer}/token"), true),
        (format!("{issuer}/sign-in"), false),
    ] {
        let reply = world
            .ask(0, "OPTIONS", &path)
            .header("origin", "https://agent.stories.test")
            .header("access-control-request-method", "POST")
            .header("access-control-request-headers", "mcp-protocol-version")
            .await;

        let allowed = reply.header("access-control-allow-headers").unwrap_or_default();
        assert_eq!(allowed.contains("mcp-protocol-version"), is_public, "{path}");
    }
}
