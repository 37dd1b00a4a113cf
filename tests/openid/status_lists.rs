//! Token status lists of the OpenID Provider: each way to lose access sets the bit on another node.

use conclave::http::query::encode;
use serde_json::json;
use support::browser::{Browser, hidden, posted};
use support::client::Reply;
use support::harness::{Account, OPENID_BASE, World};
use support::openid::{Application, revoke};
use support::status_lists::{Bit, enable};
use support::tokens::claims;

use crate::pages::filled;

const FRONT: &str = "https://front.stories.test";
const API: &str = "https://api.stories.test";

async fn sign_in(application: &Application, browser: &mut Browser) -> Reply {
    application.redeem(0, &application.sign_in(browser, "ann").await).await.is(200)
}

async fn account_with_ann(world: &World) -> (Account, Application) {
    let account = world.account().await;
    account.role(world, "clerk", &["notes:read"]).await;
    account.user(world, "ann", &["clerk"]).await;
    let application = Application::make(world, &account).await;
    (account, application)
}

#[tokio::test]
async fn each_end_of_a_session_revokes_its_tokens_and_those_exchanged_for_them() {
    let world = World::new();
    let (account, _) = account_with_ann(&world).await;
    enable(&world, &account).await;
    Application::of(&world, &account, json!({"name": "API", "resources": [API]})).await;
    for way in
        ["sign-out", "refresh token", "consent", "sessions", "disabled client", "deleted client", "role"]
    {
        let settings = json!({
            "name": way, "resources": [FRONT], "default_resource": FRONT, "exchange_to": [API],
            "access": {"roles": ["clerk"]},
        });
        let (front, mut browser) = (Application::of(&world, &account, settings).await, Browser::new(&world));
        let tokens = sign_in(&front, &mut browser).await;
        let form = [
            ("grant_type", "urn:ietf:params:oauth:grant-type:token-exchange"),
            ("subject_token", &tokens.text("access_token")),
            ("subject_token_type", "urn:ietf:params:oauth:token-type:access_token"),
            ("resource", API),
        ];
        let exchanged = front.token(1, &form).await.is(200);
        let bits = [&tokens, &exchanged].map(|reply| Bit::of(&reply.text("access_token")));
        for bit in &bits {
            assert!(!bit.is_set(&world, 2).await, "{way}");
        }
        let client = format!("/clients/{}", front.id);
        let delete =
            async |path: &str| assert!(account.ask(&world, 0, "DELETE", path).await.status < 300, "{way}");
        match way {
            "sign-out" => {
                let query = encode(&[("id_token_hint", &tokens.text("id_token"))]);
                browser.go("GET", &format!("{}/logout?{query}", front.issuer), &[]).await.unwrap();
            }
            "refresh token" => revoke(&front, &tokens.text("refresh_token")).await,
            "consent" => delete(&format!("/users/ann/consents/{}", front.id)).await,
            "sessions" => delete("/users/ann/sessions").await,
            "disabled client" => {
                drop(account.send(&world, 0, "PATCH", &client, json!({"enabled": false})).await.is(200));
            }
            "deleted client" => delete(&client).await,
            _ => delete("/users/ann/roles/clerk").await,
        }
        for bit in &bits {
            bit.gets_set(&world, 2, way).await;
        }
    }
}

#[tokio::test]
async fn a_revoked_access_token_stays_revoked_while_its_session_continues() {
    let world = World::new();
    let (account, application) = account_with_ann(&world).await;
    let refresh = sign_in(&application, &mut Browser::new(&world)).await.text("refresh_token");
    enable(&world, &account).await;
    let tokens = application.refresh(1, &refresh).await.is(200);
    let first = tokens.text("access_token");
    assert_eq!(claims(&tokens.text("id_token")).get("status"), None);
    let uri = format!("{OPENID_BASE}{}", Bit::of(&first).path);
    assert_eq!(claims(&first)["status"], json!({"status_list": {"idx": 0, "uri": uri}}));
    let newer = application.refresh(0, &refresh).await.is(200).text("access_token");
    assert_eq!(Bit::of(&newer), Bit::of(&first), "a refresh writes nothing, so the tokens share their bit");
    revoke(&application, &first).await;
    let second = application.refresh(2, &refresh).await.is(200).text("access_token");
    assert!(Bit::of(&first).is_set(&world, 1).await && !Bit::of(&second).is_set(&world, 1).await);

    let path = format!("/clients/{}/preview", application.id);
    let preview =
        account.send(&world, 0, "POST", &path, json!({"user": "ann", "scope": "openid"})).await.is(200);
    assert!(preview.json["access_token"]["status"]["status_list"]["uri"].is_string());
}

#[tokio::test]
async fn each_token_of_a_machine_has_its_own_bit() {
    let world = World::new();
    let (account, application) = account_with_ann(&world).await;
    enable(&world, &account).await;
    account.service(&world, "robot", &["clerk"]).await;
    let robot = Application::of(&world, &account, json!({"service_account": "robot"})).await;
    let token =
        async |node| robot.token(node, &[("grant_type", "client_credentials")]).await.text("access_token");
    let (first, second) = tokio::join!(token(0), token(1));
    revoke(&robot, &first).await;
    assert!(Bit::of(&first).is_set(&world, 1).await && !Bit::of(&second).is_set(&world, 1).await);
    account.ask(&world, 0, "POST", "/service-accounts/robot/disable").await.is(200);
    assert!(Bit::of(&second).is_set(&world, 2).await);
    let of_user = sign_in(&application, &mut Browser::new(&world)).await.text("access_token");
    assert_ne!(Bit::of(&of_user).path, Bit::of(&first).path);
}

#[tokio::test]
async fn the_token_of_a_device_has_a_bit() {
    const GRANT: &str = "urn:ietf:params:oauth:grant-type:device_code";
    let world = World::new();
    let (account, _) = account_with_ann(&world).await;
    enable(&world, &account).await;
    let tool = Application::of(&world, &account, json!({"grant_types": ["authorization_code", GRANT]})).await;
    let form = [("client_id", &*tool.id), ("client_secret", &tool.secret), ("scope", "openid")];
    let begun = posted(world.post(0, format!("{}/device-authorization", tool.issuer)), &form).await.is(200);
    let (mut browser, path) = (Browser::new(&world), format!("{}/device", tool.issuer));
    tool.sign_in(&mut browser, "ann").await;
    let link = format!("{path}?user_code={}", begun.text("user_code"));
    let question = hidden(&browser.go("GET", &link, &[]).await.unwrap());
    browser.go("POST", &path, &filled(&question, &[("answer", "allow")])).await.unwrap();
    let tokens = tool.token(1, &[("grant_type", GRANT), ("device_code", &begun.text("device_code"))]).await;
    let bit = Bit::of(&tokens.is(200).text("access_token"));
    assert!(!bit.is_set(&world, 1).await);
    account.ask(&world, 0, "DELETE", "/users/ann/sessions").await.is(204);
    assert!(bit.is_set(&world, 2).await);
}

#[tokio::test]
async fn lists_follow_the_rotation_of_keys() {
    let world = World::new();
    let (account, application) = account_with_ann(&world).await;
    enable(&world, &account).await;
    let bit = Bit::of(&sign_in(&application, &mut Browser::new(&world)).await.text("access_token"));
    for (node, immediately) in [false, true].into_iter().enumerate() {
        let rotation = json!({"immediately": immediately});
        assert!(account.send(&world, 2, "POST", "/openid/rotate-keys", rotation).await.status < 300);
        assert!(!bit.is_set(&world, node).await);
    }
    account.ask(&world, 0, "DELETE", "/users/ann/sessions").await.is(204);
    assert!(bit.is_set(&world, 2).await);
}
