//! Other flows that begin with a sign-in through a provider: forward auth, devices, passkeys, and users of a directory.

use std::time::Duration;

use serde_json::json;
use support::browser::posted;
use support::harness::{OPENID_BASE, PASSWORD};
use support::openid::{Application, code_in};
use support::tokens::claims;

use super::mock::parameters;
use super::{CONFIRM, Stage, click, come_back, open, person, says, with};
use crate::factors::add_passkey;

#[tokio::test]
async fn forward_auth_and_a_device_lose_their_sessions_with_the_provider() {
    const WIKI: &str = "https://wiki.stories.test";
    let stage = Stage::new(1).await;
    stage.provider("oidc", json!({"create": true})).await;
    let wiki =
        json!({"id": "wiki", "name": "Wiki", "access": {"everyone": true}, "proxy": {"origins": [WIKI]}});
    stage.api("POST", "/clients", wiki).await.is(201);
    let check = |uri: &str, cookies: &str| {
        let ask = stage.client.get(0, format!("/forward-auth/{}/wiki", stage.account.id));
        ask.header("x-forwarded-method", "GET")
            .header("x-forwarded-proto", "https")
            .header("x-forwarded-host", "wiki.stories.test")
            .header("x-forwarded-uri", uri)
            .header("sec-fetch-mode", "navigate")
            .header("cookie", cookies)
    };
    let cookie_of = |reply: &support::client::Reply| {
        reply.header("set-cookie").unwrap().split(';').next().unwrap().to_owned()
    };
    let (mut browser, start) = (stage.browser(), check("/", "").await.is(302));
    let page = open(&mut browser, start.header("location").unwrap()).await.unwrap();
    let back = stage.mock.authorize(&click(&mut browser, &page, "oidc").await.unwrap_err(), person("ann"));
    let callback = come_back(&mut browser, &back).await.unwrap_err();
    let cookie = cookie_of(&check(callback.strip_prefix(WIKI).unwrap(), &cookie_of(&start)).await.is(302));
    assert_eq!(check("/", &cookie).await.is(200).header("remote-email"), Some("ann@acme.test"));

    let grants = json!({"grant_types": ["device_code", "authorization_code", "refresh_token"]});
    let tool = Application::of(&stage.client, &stage.account, grants).await;
    let form = [("client_id", &*tool.id), ("client_secret", &tool.secret), ("scope", "openid")];
    let begun = posted(stage.client.post(0, stage.at("device-authorization")), &form).await.is(200);
    let mut browser = stage.browser();
    let page = open(&mut browser, &begun.text("verification_uri_complete")).await.unwrap();
    let back = stage.mock.authorize(&click(&mut browser, &page, "oidc").await.unwrap_err(), person("ann"));
    let question = says(come_back(&mut browser, &back).await, &begun.text("user_code"));
    says(stage.submit(&mut browser, &question, &[("answer", "allow")]).await, "Your device is connected");
    let poll = [
        ("grant_type", "urn:ietf:params:oauth:grant-type:device_code"),
        ("device_code", &begun.text("device_code")),
    ];
    let tokens = tool.token(0, &poll).await.is(200);
    assert_eq!(claims(&tokens.text("id_token"))["amr"], json!(["fed"]));
    let code = code_in(&open(&mut browser, &stage.application.request(&[])).await.unwrap_err());
    let refresh = stage.application.redeem(0, &code).await.is(200).text("refresh_token");

    // Enabling it again revives nothing.
    for enabled in [false, true] {
        stage.api("PATCH", "/identity-providers/oidc", json!({"enabled": enabled})).await.is(200);
        check("/", &cookie).await.is(302);
        tool.userinfo(0, &tokens.text("access_token")).await.is(401);
        stage.application.refresh(0, &refresh).await.is(400);
        says(open(&mut browser, &stage.application.request(&[])).await, "name=\"password\"");
    }
}

#[tokio::test]
async fn only_our_passkey_gives_phr_and_a_lockout_does_not_apply() {
    let stage = Stage::new(1).await;
    let trusted = json!({"trust_mfa": true, "link": "verified-email", "domains": ["acme.test"]});
    stage.provider("oidc", trusted).await;
    stage.user("ann").await;
    for _ in 0..10 {
        stage.account.sign_in(&stage.client, 0, "ann", "a wrong guess").await;
    }
    assert_ne!(stage.account.sign_in(&stage.client, 0, "ann", PASSWORD).await.status, 200);
    let ann = || with(person("ann"), json!({"amr": ["mfa"], "auth_time": stage.mock.now_s()}));
    let mut browser = stage.browser();
    stage.visit(&mut browser, "oidc", ann()).await.unwrap_err();
    let (device, _) = add_passkey(&mut browser, &stage.at("factors")).await;

    let mut browser = stage.browser();
    let url = stage.leave(&mut browser, "oidc", &[("acr_values", "phr")]).await;
    let page = says(come_back(&mut browser, &stage.mock.authorize(&url, ann())).await, "name=\"flow\"");
    let value = |name: &str| super::hidden(&page).into_iter().find(|(one, _)| one == name).unwrap().1;
    let asked = posted(stage.client.post(0, stage.at("passkey")), &[("flow", &value("flow"))]).await.is(200);
    let credential = device.sign(&asked.json["publicKey"]).unwrap().to_string();
    let flow = asked.text("flow");
    let typed = [("passkey_flow", flow.as_str()), ("credential", credential.as_str())];
    stage.submit(&mut browser, &page, &typed).await.ok();
    let token = stage.id_token(open(&mut browser, &stage.application.request(&[])).await).await;
    assert_eq!((&token["acr"], &token["amr"]), (&json!("phr"), &json!(["fed", "pop", "user", "mfa"])));
}

#[tokio::test]
async fn a_directory_links_its_users_and_ends_the_sessions_of_a_leaver() {
    const TENANT: &str = "11111111-1111-4111-8111-111111111111";
    let stage = Stage::new(1).await;
    stage.provider("entra", json!({"tenants": [TENANT], "exclusive": true})).await;
    let made =
        stage.api("POST", "/directories", json!({"name": "Contoso", "provider": "entra"})).await.is(201);
    let key = made.text("api_key");
    let new = json!({
        "schemas": ["urn:ietf:params:scim:schemas:core:2.0:User"], "userName": "ann@contoso.test",
        "name": {"givenName": "Ann"}, "emails": [{"value": "ann@acme.test"}],
    });
    let ann = stage.client.post(0, "/scim/v2/Users").by(&key).json(&new).await.is(201).text("id");
    let member = json!({
        "sub": "pairwise", "tid": TENANT, "oid": "o1", "preferred_username": "Ann@contoso.test",
        "email": "ann@acme.test", "given_name": "Annie",
    });
    let guest = with(member.clone(), json!({"oid": "o2", "idp": "live.com"}));
    says(stage.visit(&mut stage.browser(), "entra", guest).await, CONFIRM);

    let (mut browser, me) = (stage.browser(), format!("{OPENID_BASE}/me/{}", stage.account.id));
    assert_eq!(stage.id_token(stage.visit(&mut browser, "entra", member.clone()).await).await["sub"], ann);
    assert!(!says(open(&mut browser, &me).await, "Managed by Contoso").contains("Annie"));
    assert!(
        !says(open(&mut browser, &format!("{me}/security")).await, "Mock entra")
            .contains("Change your password")
    );

    // Our own pages need a sign-in of the last 12 hours, and an older one at the provider ends on a page.
    let mut other = stage.browser();
    let page = open(&mut other, &me).await.unwrap();
    let url = click(&mut other, &page, "entra").await.unwrap_err();
    assert!(parameters(&url).contains_key("max_age"));
    let before = |hours| {
        with(member.clone(), json!({"auth_time": stage.mock.now_s() - Duration::from_hours(hours).as_secs()}))
    };
    let back = stage.mock.authorize(&url, before(13));
    let page = says(come_back(&mut other, &back).await, "did not ask you to sign in again");
    // The hour after which an unused page asks for a sign-in begins here, not at the provider.
    let back = stage.mock.authorize(&click(&mut other, &page, "entra").await.unwrap_err(), before(3));
    says(come_back(&mut other, &back).await, "Managed by Contoso");

    let leave = json!({
        "schemas": ["urn:ietf:params:scim:api:messages:2.0:PatchOp"],
        "Operations": [{"op": "Replace", "path": "active", "value": "False"}],
    });
    stage.client.patch(0, format!("/scim/v2/Users/{ann}")).by(&key).json(&leave).await.is(200);
    says(stage.visit(&mut browser, "entra", member).await, "This user is disabled");
}
