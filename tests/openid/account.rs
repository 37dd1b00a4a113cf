//! What holds for all applications of an account.

use serde_json::{Value, json};
use support::browser::Browser;
use support::harness::World;
use support::openid::{Application, CALLBACK};

#[tokio::test]
async fn after_a_leak_old_tokens_are_worthless_and_applications_go_on_with_new_ones() {
    let world = World::new();
    let account = world.account().await;
    let application = Application::make(&world, &account).await;
    let code = application.sign_in(&mut Browser::new(&world), &account.email).await;
    let tokens = application.redeem(0, &code).await.is(200);
    let kid = |token: &str| jsonwebtoken::decode_header(token).unwrap().kid.unwrap();
    let old = tokens.text("access_token");
    account.send(&world, 1, "POST", "/openid/rotate-keys", json!({"immediately": true})).await.is(200);
    for node in 0..3 {
        application.userinfo(node, &old).await.is(401);
    }
    let new = application.refresh(2, &tokens.text("refresh_token")).await.is(200).text("access_token");
    for node in 0..3 {
        application.userinfo(node, &new).await.is(200);
    }
    // Other nodes may show the keys of a second ago.
    let published = world.get(1, format!("{}/jwks.json", application.issuer)).await.is(200).json;
    let ids: Vec<_> = published["keys"].as_array().unwrap().iter().map(|key| &key["kid"]).collect();
    assert!(ids.contains(&&json!(kid(&new))) && !ids.contains(&&json!(kid(&old))), "{published}");
}

#[tokio::test]
async fn the_audit_log_says_where_a_sign_in_led() {
    let world = World::new();
    let account = world.account().await;
    let application = Application::make(&world, &account).await;
    let code = application.sign_in(&mut Browser::new(&world), &account.email).await;
    application.redeem(0, &code).await.is(200);
    let records = account.ask(&world, 1, "GET", "/audit?action=client.sign-in").await.is(200);
    let [record] = records.items() else { panic!("{}", records.json) };
    assert_eq!((&record["success"], &record["detail"]), (&json!(true), &json!(CALLBACK)), "{record}");
}

#[tokio::test]
async fn of_two_administrators_who_change_the_same_settings_the_second_is_told() {
    let world = World::new();
    let account = world.account().await;
    let tag = account.ask(&world, 0, "GET", "/openid").await.is(200).tag();
    let change = |node, hosts: Value| {
        let body = json!({"client_documents": hosts});
        account.ask(&world, node, "PATCH", "/openid").json(&body).header("if-match", &tag)
    };
    let first = change(1, json!(["a.stories.test"])).await.is(200);
    change(2, json!(["b.stories.test"])).await.says(412, "precondition_failed");
    let shown = account.ask(&world, 0, "GET", "/openid").await.is(200);
    assert_eq!((shown.tag(), &shown.json), (first.tag(), &first.json));
}

#[tokio::test]
async fn an_editor_registers_with_a_scheme_that_the_account_takes() {
    let world = World::new();
    let account = world.account().await;
    let issuer = Application::make(&world, &account).await.issuer;
    let set = async |node, settings: Value| account.send(&world, node, "PATCH", "/openid", settings).await;
    let register = async |node| {
        let editor = json!({"client_name": "Editor", "redirect_uris": ["myeditor://callback"]});
        world.post(node, format!("{issuer}/register")).json(&editor).await
    };
    set(0, json!({"registration": "open"})).await.is(200);
    assert_eq!(register(1).await.is(400).json["error"], "invalid_redirect_uri");
    for bad in ["javascript", "myeditor:", "web+editor"] {
        set(2, json!({"redirect_schemes": [bad]})).await.says(400, "invalid_value");
    }
    set(0, json!({"redirect_schemes": ["myeditor"]})).await.is(200);
    register(1).await.is(201);
}
