//! Users read their emails, and the pages behind the links, in their language.

use serde_json::{Value, json};
use support::harness::{Account, NEW_PASSWORD, PASSWORD, eventually, unique};

use super::tab::Tab;
use super::way_back::{at_application, shop};
use super::{Post, address, link_in};

const GERMAN: &str = "<html lang=\"de\"";

impl Post {
    async fn language(&self, account: &Account, user: &str) -> Value {
        account.ask(self, 0, "GET", &format!("/users/{user}")).await.is(200).json["language"].clone()
    }
}

#[tokio::test]
async fn a_registration_keeps_the_language_and_shows_the_address_as_it_was_typed() {
    let post = Post::new();
    let account = shop(&post).await;
    let name = format!("ann-{}", unique());
    let (typed, stored) = (format!("{name}@bücher.example"), format!("{name}@xn--bcher-kva.example"));
    let mut tab = at_application(&post, &account, &[("ui_locales", "de")]).await;
    tab.follow("Konto erstellen").await.submit(&[("email", &typed)]).await.says(&typed);
    let letter = eventually("the email", async || post.letters(&stored).pop()).await;
    assert!(letter.html.contains("lang=\"de\""), "{letter:?}");
    let mut other = Tab::new(&post);
    other.open(&link_in(&letter)).await.says(GERMAN).says(&typed);
    other.submit(&[("new", PASSWORD)]).await.says(GERMAN).says(&typed);
    assert_eq!(post.language(&account, &stored).await, "de");
    other.open(&format!("/oidc/{}/apps", account.id)).await.says(GERMAN);
    other.open(&format!("/me/{}", account.id)).await.says("Deutsch").says(&typed);
}

#[tokio::test]
async fn a_user_who_was_invited_in_german_gets_german_notices() {
    let post = Post::new();
    let account = Account::open(&post).await;
    let (ann, bob) = (address("ann"), address("bob"));
    account
        .send(&post, 0, "POST", "/invitations", json!({"emails": [ann, bob], "language": "de"}))
        .await
        .is(201);
    let mut tab = Tab::new(&post);
    tab.open(&link_in(&post.letter(&ann, "Ihre Einladung").await)).await.says(GERMAN);
    tab.submit(&[("new", PASSWORD)]).await.open(&format!("/oidc/{}/password", account.id)).await.says(GERMAN);
    tab.submit(&[("login", &ann), ("current", PASSWORD), ("new", NEW_PASSWORD)]).await.says(GERMAN);
    post.letter(&ann, "Passwort").await;

    let link = link_in(&post.letter(&bob, "Ihre Einladung").await);
    let body = json!({"token": link.split_once("?t=").unwrap().1, "password": PASSWORD});
    let accepted = post.post(1, account.at("/invitations/accept")).json(&body).await.is(201);
    assert_eq!(accepted.json["language"], "de");
}

#[tokio::test]
async fn the_first_sign_in_the_menu_and_me_set_the_language() {
    let post = Post::new();
    let account = Account::open(&post).await;
    post.user(&account, "ann").await;
    let (issuer, edit) = (format!("/oidc/{}", account.id), format!("/me/{}/edit", account.id));
    let mut tab = Tab::new(&post);
    for (page, stored) in [("en", Value::Null), ("de", json!("de")), ("fr", json!("de"))] {
        tab.open(&format!("{issuer}/sign-in?ui_locales={page}")).await;
        tab.submit(&[("login", "ann"), ("password", PASSWORD)]).await;
        assert_eq!(post.language(&account, "ann").await, stored, "after a sign-in in {page}");
    }
    tab.open(&format!("{issuer}/apps?chosen=language&ui_locales=he")).await;
    assert_eq!(post.language(&account, "ann").await, "he");
    tab.open(&format!("{issuer}/reset")).await.says("dir=\"rtl\"").says("spellcheck=\"false\" dir=\"ltr\"");

    tab.open(&edit).await.says("value=\"he\" selected");
    let email = account.ask(&post, 0, "GET", "/users/ann").await.is(200).text("email");
    for (typed, stored, page) in [("de", json!("de"), "de"), ("none", Value::Null, "en")] {
        tab.go("POST", &edit, &[("name", "ann"), ("email", &email), ("language", typed)])
            .await
            .says(if page == "de" { "status\">Gespeichert<" } else { "status\">Saved<" })
            .says(&format!("<html lang=\"{page}\""));
        assert_eq!(post.language(&account, "ann").await, stored);
        tab.open(&format!("{issuer}/apps")).await.says(&format!("<html lang=\"{page}\""));
    }
}

#[tokio::test]
async fn the_api_sets_and_removes_the_language() {
    let post = Post::new();
    let account = shop(&post).await;
    let email = address("ann");
    let new = json!({"name": "ann", "email": email, "password": PASSWORD, "language": "DE"});
    assert_eq!(account.send(&post, 0, "POST", "/users", new).await.is(201).json["language"], "de");
    post.post(1, account.at("/password-reset")).json(&json!({"login": "ann"})).await.is(202);
    Tab::new(&post).open(&link_in(&post.letter(&email, "Passwort").await)).await.says(GERMAN);

    let patch = async |body: Value| account.send(&post, 2, "PATCH", "/users/ann", body).await;
    patch(json!({"language": "klingon", "first_name": "Ann"})).await.says(400, "invalid_value");
    assert_eq!(patch(json!({"last_name": "Lee"})).await.is(200).json["language"], "de");
    let changed = patch(json!({"language": "pt-br", "first_name": "Ann"})).await.is(200).json;
    assert_eq!((&changed["language"], &changed["first_name"]), (&json!("pt-BR"), &json!("Ann")));
    assert_eq!(patch(json!({"language": null})).await.is(200).json["language"], Value::Null);

    let person = json!({"name": "bob", "password": PASSWORD, "language": "ja"});
    assert_eq!(post.post(0, account.at("/register")).json(&person).await.is(201).json["language"], "ja");
}

#[tokio::test]
async fn the_stored_language_wins_over_the_page_but_not_over_the_api() {
    let post = Post::new();
    let account = Account::open(&post).await;
    let (_, email) = post.user(&account, "ann").await;
    let reset = format!("/oidc/{}/reset?ui_locales=fr", account.id);
    Tab::new(&post).open(&reset).await.submit(&[("login", "ann")]).await;
    post.letter(&email, "mot de passe").await;
    account.send(&post, 0, "PATCH", "/users/ann", json!({"language": "ar"})).await.is(200);
    Tab::new(&post).open(&reset).await.submit(&[("login", "ann")]).await;
    let arabic = post.letter(&email, "مرور").await;
    assert!(arabic.html.contains("<html lang=\"ar\" dir=\"rtl\""), "{}", arabic.html);
    post.get(1, link_in(&arabic)).await.is(200);
    post.post(2, account.at("/password-reset"))
        .json(&json!({"login": "ann", "language": "ja"}))
        .await
        .is(202);
    post.letter(&email, "パスワード").await;
}

#[tokio::test]
async fn emails_exist_in_all_languages_of_the_pages() {
    let post = Post::new();
    let account = Account::open(&post).await;
    let unknown =
        account.send(&post, 0, "POST", "/mail/test", json!({"language": "xx"})).await.is(400).text("detail");
    let languages: Vec<&str> = conclave::app::mail::languages().collect();
    assert!(unknown.trim_end_matches('.').ends_with(&languages.join(", ")), "{unknown}");
}
