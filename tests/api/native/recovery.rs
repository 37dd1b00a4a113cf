//! Recovery after a takeover, in a cluster that sends no email.

use serde_json::{Value, json};
use support::client::Reply;
use support::harness::{NEW_PASSWORD, PASSWORD, World};
use support::phone::Phone;
use support::providers::settings;

fn next_steps(reply: &Reply) -> Vec<&Value> {
    reply.json["next_steps"].as_array().unwrap().iter().map(|step| &step["code"]).collect()
}

#[tokio::test]
async fn one_request_revokes_every_credential_on_all_nodes() {
    let world = World::new();
    let account = world.account().await;
    let create = async |path, body| account.send(&world, 0, "POST", path, body).await.is(201);
    let ann = account.user(&world, "ann", &[]).await;
    create("/clients", json!({"id": "mail", "name": "Mail", "ldap": {}, "access": {"everyone": true}})).await;
    create("/identity-providers", settings("corp", &json!({}))).await;
    create("/users/ann/identities", json!({"provider": "corp", "subject": "1"})).await;
    Phone::enrol(&world, &account, &ann.token).await;
    let app_password = json!({"client": "mail", "label": "Phone"});
    world.post(1, account.at("/users/me/app-passwords")).by(&ann.token).json(&app_password).await.is(201);

    let body = json!({"password": NEW_PASSWORD});
    let recovered = account.send(&world, 2, "POST", "/users/ann/recover", body).await.is(200);

    let revoked = json!({"sessions": 1, "factors": 1, "identities": 1, "app_passwords": 1, "devices": 0, "consents": 0});
    assert_eq!(recovered.json["revoked"], revoked);
    assert_eq!(recovered.json["password_state"], "set");
    assert_eq!(next_steps(&recovered), ["secure_provider_accounts", "review_audit_log"]);
    for (node, list) in ["factors", "identities", "app-passwords"].into_iter().enumerate() {
        world.get(node, account.at("/users/me")).by(&ann.token).await.is(401);
        assert!(
            account.ask(&world, node, "GET", &format!("/users/ann/{list}")).await.is(200).items().is_empty()
        );
    }
    account.sign_in(&world, 0, "ann", PASSWORD).await.is(401);
    account.sign_in(&world, 1, "ann", NEW_PASSWORD).await.is(200);
    let records = account.ask(&world, 0, "GET", "/audit?action=recovery.complete").await.is(200);
    assert_eq!(records.items()[0]["target"], format!("user/{}", ann.id));
}

#[tokio::test]
async fn the_response_says_what_is_left_to_do() {
    let world = World::new();
    let account = world.account().await;
    account.user(&world, "ann", &[]).await;

    let without_address = account.ask(&world, 0, "POST", "/users/ann/recover").await.is(200);
    assert_eq!(without_address.json["password_state"], "missing");
    assert_eq!(next_steps(&without_address), ["set_password", "review_audit_log"]);
    account.sign_in(&world, 1, "ann", PASSWORD).await.is(401);

    account.ask(&world, 0, "POST", "/users/ann/disable").await.is(200);
    let body = json!({"email": "ann@stories.test"});
    let disabled = account.send(&world, 2, "POST", "/users/ann/recover", body).await.is(200);
    assert_eq!(next_steps(&disabled), ["enable_user", "create_password_link", "review_audit_log"]);
}

#[tokio::test]
async fn a_rejected_recovery_revokes_nothing() {
    let world = World::new();
    let account = world.account().await;
    account.role(&world, "helpdesk", &["iam:users:*"]).await;
    let ann = account.user(&world, "ann", &[]).await;
    let help = account.user(&world, "help", &["helpdesk"]).await;
    let recover = |user: &str, token: &str, body: Value| {
        world.post(1, account.at(&format!("/users/{user}/recover"))).by(token).json(&body)
    };

    recover("ann", &help.token, json!({"password": "x"})).await.says(400, "weak_password");
    recover("ann", &help.token, json!({"email": "nonsense"})).await.is(400);
    recover("ann", &help.token, json!({"email": account.email})).await.is(409);
    recover("ann", &help.token, json!({"new_password": NEW_PASSWORD})).await.is(400);
    recover("me", &help.token, json!({})).await.says(403, "forbidden");
    recover("help", &ann.token, json!({})).await.says(403, "forbidden");
    recover("nobody", &help.token, json!({})).await.is(404);

    for token in [&ann.token, &help.token] {
        world.get(2, account.at("/users/me")).by(token).await.is(200);
    }
    account.sign_in(&world, 0, "ann", PASSWORD).await.is(200);
}
