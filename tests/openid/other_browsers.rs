//! What is begun in one browser is worth nothing in another, or to who has looked on.

use serde_json::json;
use support::browser::{Browser, hidden};
use support::harness::{OPENID_BASE, PASSWORD, World};
use support::openid::{Application, code_in};

use crate::pages::{filled, sent_on};

#[tokio::test]
async fn an_answer_allows_what_its_page_has_shown() {
    let world = World::new();
    let account = world.account().await;
    let mut browser = Browser::new(&world);
    Application::make(&world, &account).await.sign_in(&mut browser, &account.email).await;
    let application = Application::of(&world, &account, json!({"consent": "ask"})).await;
    let path = format!("{}/consent", application.issuer);
    let fields = hidden(&browser.go("GET", &application.request(&[]), &[]).await.unwrap());
    let shown = &fields.iter().find(|(name, _)| name == "r").unwrap().1;
    let mut changed = shown.clone();
    changed.replace_range(40..41, if shown[40..].starts_with('A') { "B" } else { "A" });
    for other in ["", "x", &changed, &application.request(&[])] {
        browser.send("POST", &path, &[("r", other), ("answer", "allow")]).await.is(400);
    }
    let silent = [("prompt", "none"), ("scope", "openid roles")];
    let refused = browser.go("GET", &application.request(&silent[..1]), &[]).await.unwrap_err();
    assert!(refused.contains("error=consent_required"), "{refused}");

    let more = [("answer", "allow"), ("scope", "openid email roles"), ("client_id", "x")];
    let answer = browser.go("POST", &path, &filled(&fields, &more)).await.unwrap_err();
    let tokens = application.redeem(1, &code_in(&answer)).await.is(200);
    assert_eq!(tokens.text("scope"), "openid email");
    let refused = browser.go("GET", &application.request(&silent), &[]).await.unwrap_err();
    assert!(refused.contains("error=consent_required"), "{refused}");
}

#[tokio::test]
async fn whoever_opens_the_addresses_of_a_sign_in_elsewhere_gets_no_code() {
    let world = World::new();
    let account = world.account().await;
    account.user(&world, "eve", &[]).await;
    let (mut browser, mut stranger, mut eve) =
        (Browser::new(&world), Browser::new(&world), Browser::new(&world));
    Application::make(&world, &account).await.sign_in(&mut eve, "eve").await;
    let application = Application::of(&world, &account, json!({"consent": "ask"})).await;
    let [sign_in, consent] = ["sign-in", "consent"].map(|page| format!("{}/{page}", application.issuer));

    let request = application.request(&[]);
    let form = sent_on(&mut browser, &request).await;
    let fields = hidden(&browser.go("GET", &form, &[]).await.unwrap());
    let typed = [("login", account.email.as_str()), ("password", PASSWORD)];
    let signed = browser.send("POST", &sign_in, &filled(&fields, &typed)).await.is(303);
    let question = signed.header("location").unwrap().strip_prefix(OPENID_BASE).unwrap();
    let fields = hidden(&browser.go("GET", question, &[]).await.unwrap());
    let answer = browser.go("POST", &consent, &filled(&fields, &[("answer", "allow")])).await.unwrap_err();
    assert!(!code_in(&answer).is_empty());

    for other in [&mut stranger, &mut eve] {
        for address in [request.as_str(), &form, question] {
            let page = other.go("GET", address, &[]).await;
            assert!(page.is_ok(), "{address} leads to the application: {page:?}");
        }
    }
}

/// Else whoever puts a cookie into a browser, or has seen it there, is signed in by what its user does then.
#[tokio::test]
async fn a_cookie_from_before_a_sign_in_is_worth_nothing_after_it() {
    let world = World::new();
    let account = world.account().await;
    account.user(&world, "eve", &[]).await;
    let application = Application::make(&world, &account).await;
    let (path, cookie) =
        (format!("{}/sign-in", application.issuer), format!("__Host-conclave-{}", account.id));
    let (mut browser, mut eve) = (Browser::new(&world), Browser::new(&world));
    application.sign_in(&mut eve, "eve").await;
    application.sign_in(&mut browser, &account.email).await;
    let own = browser.cookies[&cookie].clone();
    for before in [own, eve.cookies[&cookie].clone(), "made-up".to_owned()] {
        browser.cookies.insert(cookie.clone(), before.clone());
        let page = browser.go("GET", &application.request(&[("prompt", "login")]), &[]).await.unwrap();
        let typed = [("login", account.email.as_str()), ("password", PASSWORD)];
        browser.go("POST", &path, &filled(&hidden(&page), &typed)).await.unwrap_err();
        assert_ne!(browser.cookies[&cookie], before);
        let mut thief = Browser::new(&world);
        thief.cookies.insert(cookie.clone(), before);
        let refused = thief.go("GET", &application.request(&[("prompt", "none")]), &[]).await.unwrap_err();
        assert!(refused.contains("error=login_required"), "{refused}");
    }
}
