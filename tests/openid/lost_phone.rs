//! The manual's steps for a lost phone sign it out, in Conclave and in its applications.

use serde_json::json;
use support::browser::{Browser, hidden};
use support::console::Visitor;
use support::harness::{Account, Member, OPENID_BASE, Own, TEST_TIMEOUT, World};
use support::openid::{Application, code_in};
use support::phone::Phone;
use support::tokens::claims;
use tokio::net::TcpListener;
use tokio::time::timeout;

use crate::factors::{add_passkey, all_between, begin, enrol, way_on};
use crate::pages::filled;
use crate::realm_issuers::{read_operator_token, receive_logout};

const CHECKED: &str = "name=\"sign_out\" value=\"yes\" checked";

#[tokio::test]
async fn a_lost_phone_is_signed_out_with_its_factor() {
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let receiver = format!("http://{}/logout", listener.local_addr().unwrap());
    let cluster = Own::start(3, "outbound_allow = ['127.0.0.1']\n").await;
    let base = json!({"base": OPENID_BASE});
    cluster.put(0, "/v1/cluster/openid").by(&read_operator_token(&cluster)).json(&base).await.is(200);
    let account = Account::open(&cluster).await;
    let settings =
        json!({"allow_http": true, "backchannel_logout_uri": receiver, "always_scopes": ["offline_access"]});
    let application = Application::of(&cluster, &account, settings).await;
    let factors = format!("{}/factors", application.issuer);
    let second_step = format!("{}/factor", application.issuer);
    account.user(&cluster, "ann", &[]).await;

    // The phone is a remembered device, and its application has an offline refresh token.
    let mut first = Browser::new(&cluster);
    application.sign_in(&mut first, "ann").await;
    let (app, codes) = enrol(&mut first, &factors).await;
    let mut phone = Browser::new(&cluster);
    let fields = hidden(&begin(&mut phone, &application, "ann").await);
    phone
        .go("POST", &second_step, &filled(&fields, &[("code", &app.code(1)), ("remember", "yes")]))
        .await
        .unwrap_err();
    let offline = application.request(&[]);
    let tokens =
        application.redeem(0, &code_in(&phone.go("GET", &offline, &[]).await.unwrap_err())).await.is(200);
    assert!(tokens.text("scope").contains("offline_access"), "{tokens:?}");
    assert_eq!(account.ask(&cluster, 0, "GET", "/users/ann/devices").await.is(200).items().len(), 1);

    // She signs in with a recovery code, adds a passkey, and removes the old factor in My account.
    let mut laptop = Browser::new(&cluster);
    let fields = hidden(&begin(&mut laptop, &application, "ann").await);
    let page =
        laptop.go("POST", &second_step, &filled(&fields, &[("recovery_code", &codes[0])])).await.unwrap();
    laptop.go("GET", &way_on(&page), &[]).await.unwrap_err();
    add_passkey(&mut laptop, &factors).await;
    let security = laptop.go("GET", &format!("/me/{}/security", account.id), &[]).await.unwrap();
    assert!(
        all_between(&security, "name=\"factor\" value=\"", "\"").contains(&app.id.as_str()),
        "{security}"
    );

    let remove = [("step", "remove"), ("factor", app.id.as_str()), ("ui_locales", "de")];
    let question = laptop.go("POST", &factors, &remove).await.unwrap();
    assert!(question.contains(&format!("{CHECKED}>Überall sonst abmelden")), "{question}");
    let fields = hidden(&question);
    let page = laptop
        .go("POST", &factors, &filled(&fields, &[("confirmed", "yes"), ("sign_out", "yes")]))
        .await
        .unwrap();
    assert!(
        page.contains("value=\"remove\"") && !page.contains(&app.id),
        "the laptop stays signed in: {page}"
    );

    for node in 0..3 {
        application.refresh(node, &tokens.text("refresh_token")).await.is(400);
        application.userinfo(node, &tokens.text("access_token")).await.is(401);
    }
    let silent = phone.go("GET", &application.request(&[("prompt", "none")]), &[]).await.unwrap_err();
    assert!(silent.contains("login_required"), "{silent}");
    assert!(phone.go("GET", &factors, &[]).await.unwrap().contains("name=\"password\""));
    assert!(account.ask(&cluster, 0, "GET", "/users/ann/devices").await.is(200).items().is_empty());

    let on_phone = claims(&tokens.text("id_token"))["sid"].clone();
    assert!(on_phone.is_string());
    while timeout(TEST_TIMEOUT, receive_logout(&listener)).await.unwrap()["sid"] != on_phone {}
}

#[tokio::test]
async fn an_administrator_signs_the_user_out_by_default_and_a_program_on_request() {
    let world = World::new();
    let account = world.account().await;
    let mut root = Visitor::sign_in(&world, &account, &account.email).await;

    for (name, is_signed_out) in [("console", true), ("unchecked", false), ("api", true), ("earlier", false)]
    {
        let Member { id, token, .. } = account.user(&world, name, &[]).await;
        let phone = Phone::enrol(&world, &account, &token).await;

        let route = format!("/users/{name}/factors/{}", phone.id);
        let form =
            root.get(&format!("/users/{id}/remove-factor?factor={}", phone.id)).await.form("/remove-factor");
        match name {
            "console" => drop(form.submit(&mut root).await.says("sessions were revoked")),
            "unchecked" => {
                let mut form = form;
                form.values.retain(|(field, _)| field != "sign_out");
                form.submit(&mut root).await.says("No session was revoked");
            }
            "api" => drop(account.ask(&world, 1, "DELETE", &format!("{route}?sign_out=true")).await.is(204)),
            _ => drop(account.ask(&world, 1, "DELETE", &route).await.is(204)),
        }
        world.get(2, account.at("/users/me")).by(&token).await.is(if is_signed_out { 401 } else { 200 });
    }
}
