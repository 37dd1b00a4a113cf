//! Devices that are remembered once their user has shown a second factor there.

use support::browser::{Browser, hidden};
use support::harness::{PASSWORD, World};
use support::openid::{Application, code_in};

use crate::factors::{begin, enrol, text};
use crate::pages::filled;

/// Takes all from a browser but what it is remembered by.
fn sign_out(browser: &mut Browser) {
    browser.cookies.retain(|name, _| name.contains("-device-"));
}

#[tokio::test]
async fn a_remembered_device_is_asked_for_the_password_alone_until_it_is_removed() {
    let world = World::new();
    let account = world.account().await;
    account.user(&world, "ann", &[]).await;
    let application = Application::make(&world, &account).await;
    let [factors, factor, sign_in] =
        ["factors", "factor", "sign-in"].map(|page| format!("{}/{page}", application.issuer));
    let (mut desk, mut laptop) = (Browser::new(&world), Browser::new(&world));
    application.sign_in(&mut desk, "ann").await;
    let (phone, _) = enrol(&mut desk, &factors).await;

    let page = begin(&mut laptop, &application, "ann").await;
    assert!(page.contains("Do not ask again on this device for 30 days"), "{page}");
    let (fields, code) = (hidden(&page), phone.code(1));
    let wrong = filled(&fields, &[("code", "0"), ("remember", "yes")]);
    let wrong = text(&laptop.send("POST", &factor, &wrong).await.is(422));
    assert!(wrong.contains("name=\"remember\" value=\"yes\" checked"), "{wrong}");
    let right = filled(&fields, &[("code", &code), ("remember", "yes")]);
    let reply = laptop.send("POST", &factor, &right).await.is(303);
    let cookies: Vec<&str> =
        reply.headers.get_all("set-cookie").iter().map(|cookie| cookie.to_str().unwrap()).collect();
    let name = format!("__Host-conclave-device-{}=", account.id);
    let rules = "; Path=/; HttpOnly; SameSite=Lax; Secure; Max-Age=2592000";
    assert!(cookies.iter().any(|cookie| cookie.starts_with(&name) && cookie.ends_with(rules)), "{cookies:?}");
    application.redeem(0, &code_in(reply.header("location").unwrap())).await.is(200);

    sign_out(&mut laptop);
    let code = application.sign_in(&mut laptop, "ann").await;
    application.redeem(1, &code).await.is(200);
    // An application that asks for more gets more, although its user is signed in.
    for asked in [("acr_values", "aal2"), ("max_age", "3600"), ("prompt", "login")] {
        let page = laptop.go("GET", &application.request(&[asked]), &[]).await.unwrap();
        let typed = [("login", "ann"), ("password", PASSWORD)];
        let page = laptop.go("POST", &sign_in, &filled(&hidden(&page), &typed)).await.unwrap();
        assert!(page.contains("name=\"flow\""), "{asked:?}: {page}");
    }

    let listed = account.ask(&world, 2, "GET", "/users/ann/devices").await.is(200);
    let device = &listed.items()[0];
    assert!(listed.items().len() == 1 && device["used_at"].is_string(), "{listed:?}");
    let page = desk.go("GET", &factors, &[]).await.unwrap();
    assert!(page.contains("Remembered devices"), "{page}");
    let remove = [("step", "remove_device"), ("device", device["id"].as_str().unwrap())];
    let page = desk.go("POST", &factors, &remove).await.unwrap();
    assert!(!page.contains("Remembered devices"), "{page}");
    sign_out(&mut laptop);
    begin(&mut laptop, &application, "ann").await;
}
