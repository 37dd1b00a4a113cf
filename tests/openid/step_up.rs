//! The page of second factors: step-up with a passkey, reloads of pages that show a secret, and the names of factors.

use serde_json::json;
use support::browser::{Browser, hidden};
use support::harness::{Account, PASSWORD, World};
use support::openid::Application;
use support::phone::Phone;

use crate::factors::{add_passkey, all_between, codes_in, enrol, show_passkey, way_on};
use crate::pages::filled;

fn key_in(page: &str) -> &str {
    all_between(page, "<code class=\"key\" dir=\"ltr\">", "<")[0]
}

/// A browser in which the user "ann" has signed in with the password.
async fn browser_of_ann(world: &World, application: &Application) -> Browser {
    let mut browser = Browser::new(world);
    application.sign_in(&mut browser, "ann").await;
    browser
}

async fn account_with_ann(world: &World) -> (Account, Application, String) {
    let account = world.account().await;
    let application = Application::make(world, &account).await;
    account.user(world, "ann", &[]).await;
    let path = format!("{}/factors", application.issuer);
    (account, application, path)
}

#[tokio::test]
async fn a_user_with_only_a_passkey_is_asked_for_it_before_a_change() {
    let world = World::new();
    let (_, application, path) = account_with_ann(&world).await;
    let (device, _) = add_passkey(&mut browser_of_ann(&world, &application).await, &path).await;

    let mut browser = browser_of_ann(&world, &application).await;
    let id = all_between(&browser.go("GET", &path, &[]).await.unwrap(), "name=\"factor\" value=\"", "\"")[0]
        .to_owned();
    let mut page = String::new();
    for step in ["add", "add_passkey", "new_codes", "remove"] {
        page = browser
            .go("POST", &path, &[("step", step), ("factor", &id), ("confirmed", "yes")])
            .await
            .unwrap();
        assert!(page.contains("enter your password again"), "{step}: {page}");
    }
    let (sign_in, typed) =
        (format!("{}/sign-in", application.issuer), [("login", "ann"), ("password", PASSWORD)]);
    let page = browser.go("POST", &sign_in, &filled(&hidden(&page), &typed)).await.unwrap();
    let page = show_passkey(&mut browser, &application.issuer, &page, &device).await;
    let page = browser.go("GET", &way_on(&page), &[]).await.unwrap();
    assert!(page.contains("Codes left: 10"), "{page}");
    let page = browser.go("POST", &path, &[("step", "add")]).await.unwrap();
    assert!(page.contains("<svg xmlns="), "{page}");
}

#[tokio::test]
async fn a_reload_shows_the_same_key_but_only_in_that_session() {
    let world = World::new();
    let (account, application, path) = account_with_ann(&world).await;
    let mut browser = browser_of_ann(&world, &application).await;
    let first = browser.go("POST", &path, &[("step", "add")]).await.unwrap();
    let reloaded = browser.go("POST", &path, &[("step", "add")]).await.unwrap();
    assert_eq!(hidden(&first), hidden(&reloaded));
    let uri = all_between(&first, "otpauth://totp/", "?")[0];
    assert!(uri.contains(&account.id), "the label tells accounts apart: {uri}");
    let other =
        browser_of_ann(&world, &application).await.go("POST", &path, &[("step", "add")]).await.unwrap();
    assert_ne!(key_in(&other), key_in(&first));
}

#[tokio::test]
async fn a_reload_shows_the_same_key_but_only_in_that_sign_in() {
    let world = World::new();
    let (account, application, _) = account_with_ann(&world).await;
    let required = json!({"second_factor": {"required": true, "grace_days": 0}, "confirm": true});
    account.send(&world, 0, "PATCH", "/settings", required).await.is(200);
    let (sign_in, typed) =
        (format!("{}/sign-in", application.issuer), [("login", "ann"), ("password", PASSWORD)]);
    let (mut browser, mut other) = (Browser::new(&world), Browser::new(&world));
    let form = hidden(&browser.go("GET", &sign_in, &[]).await.unwrap());
    let first = browser.go("POST", &sign_in, &filled(&form, &typed)).await.unwrap();
    let reloaded = browser.go("POST", &sign_in, &filled(&form, &typed)).await.unwrap();
    let form = hidden(&other.go("GET", &sign_in, &[]).await.unwrap());
    assert_ne!(key_in(&other.go("POST", &sign_in, &filled(&form, &typed)).await.unwrap()), key_in(&first));

    let code = Phone::shown(&json!({"id": "", "secret": key_in(&first)})).code(0);
    let (factor, typed) =
        (format!("{}/factor", application.issuer), [("code", code.as_str()), ("label", "Pixel")]);
    let page = browser.go("POST", &factor, &filled(&hidden(&reloaded), &typed)).await.unwrap();
    assert_eq!(codes_in(&page).len(), 10, "{page}");
    let factors = account.ask(&world, 1, "GET", "/users/ann/factors").await.is(200);
    assert_eq!(factors.items()[0]["label"], "Pixel");
}

#[tokio::test]
async fn a_reload_shows_the_same_recovery_codes_or_none() {
    let world = World::new();
    let (_, application, path) = account_with_ann(&world).await;
    let mut browser = browser_of_ann(&world, &application).await;
    enrol(&mut browser, &path).await;
    let mut sets = Vec::new();
    for _ in 0..2 {
        let fields = hidden(&browser.go("POST", &path, &[("step", "new_codes")]).await.unwrap());
        let form = filled(&fields, &[("confirmed", "yes")]);
        let codes = codes_in(&browser.go("POST", &path, &form).await.unwrap());
        assert_eq!(codes.len(), 10);
        assert_eq!(codes_in(&browser.go("POST", &path, &form).await.unwrap()), codes);
        sets.push((fields, codes));
    }
    assert_ne!(sets[0].1, sets[1].1);
    let replaced = browser.go("POST", &path, &filled(&sets[0].0, &[("confirmed", "yes")])).await.unwrap();
    assert!(codes_in(&replaced).is_empty() && replaced.contains("Codes left: 10"), "{replaced}");
}

#[tokio::test]
async fn an_app_gets_a_name_and_can_be_renamed() {
    let world = World::new();
    let (_, application, path) = account_with_ann(&world).await;
    let mut browser = browser_of_ann(&world, &application).await;
    let (first, _) = enrol(&mut browser, &path).await;
    let page = browser.go("POST", &path, &[("step", "add")]).await.unwrap();
    assert!(page.contains("value=\"Authenticator app 2\""), "{page}");
    let (fields, code) = (hidden(&page), Phone::shown(&json!({"id": "", "secret": key_in(&page)})).code(0));
    let form = |code| filled(&fields, &[("step", "confirm"), ("label", " Work\tphone "), ("code", code)]);
    let wrong = browser.send("POST", &path, &form("0")).await.is(422);
    assert!(String::from_utf8_lossy(&wrong.body).contains("value=\"Work phone\""), "{wrong:?}");
    browser.go("POST", &path, &form(&code)).await.unwrap();

    let page = browser.go("POST", &path, &[("step", "rename"), ("factor", &first.id)]).await.unwrap();
    assert!(page.contains("value=\"Authenticator app\""), "{page}");
    let page = browser.go("POST", &path, &filled(&hidden(&page), &[("label", "Tablet")])).await.unwrap();
    assert_eq!(all_between(&page, "<b><bdi>", "<"), ["Tablet", "Work phone"]);
}
