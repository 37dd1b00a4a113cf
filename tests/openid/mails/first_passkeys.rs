//! A new user joins with a passkey, and needs one email for it.

use conclave::auth::authenticator::Authenticator;
use serde_json::{Value, json};
use support::browser::hidden;
use support::harness::{Account, OPENID_BASE, PASSWORD};

use super::tab::Tab;
use super::way_back::shop;
use super::{Post, address, link_in};

/// Returns the address, and a tab that shows the link.
async fn invite(post: &Post, account: &Account, mut body: Value) -> (String, Tab) {
    let email = address("ann");
    body["emails"] = json!([email]);
    account.send(post, 0, "POST", "/invitations", body).await.is(201);

    let mut tab = Tab::new(post);
    tab.open(&link_in(&post.letter(&email, "Your invitation").await)).await.says("Add a passkey");
    (email, tab)
}

/// Creates a passkey as the script of the page does. Returns the values of `passkey_flow` and `credential`.
async fn create_passkey(post: &Post, account: &Account, tab: &Tab) -> (Authenticator, [String; 2]) {
    let (_, token) = hidden(&tab.page).into_iter().find(|(name, _)| name == "t").unwrap();
    let asked = post.form(1, &format!("/oidc/{}/passkey", account.id), &[("t", &token)]).await.is(200).json;

    let (device, made) = Authenticator::create(OPENID_BASE, &asked["publicKey"]).unwrap();
    (device, [asked["flow"].as_str().unwrap().to_owned(), made.to_string()])
}

async fn submit<'t>(tab: &'t mut Tab, [flow, credential]: &[String; 2]) -> &'t mut Tab {
    tab.submit(&[("passkey_flow", flow), ("credential", credential), ("first_name", "Ann")]).await
}

#[tokio::test]
async fn an_invitation_leads_from_a_passkey_to_the_application() {
    let post = Post::new();
    let account = shop(&post).await;
    account.send(&post, 0, "PATCH", "/settings", json!({"passkeys_enable_mfa": true})).await.is(200);
    let (email, mut tab) = invite(&post, &account, json!({"application": "orders"})).await;
    let link = tab.url.clone();

    let (device, passkey) = create_passkey(&post, &account, &tab).await;
    assert_eq!(
        submit(&mut tab, &passkey).await.says("Recovery codes").way_on(),
        "https://orders.stories.test/"
    );
    tab.open(&link).await.says("no longer valid");
    tab.open(&format!("/me/{}/security", account.id)).await.says("verification is on.</p>").says("Not set");
    assert!(post.letter(&email, "Your invitation").await.text.contains("App: Orders"));

    let factors = format!("/oidc/{}/factors", account.id);
    let factor = tab.page.split("name=\"factor\" value=\"").nth(1).unwrap()[..36].to_owned();
    tab.go("POST", &factors, &[("step", "remove"), ("factor", &factor)]).await.says("You need this passkey");
    tab.open(&format!("/oidc/{}/reset", account.id)).await.says(&format!("value=\"{email}\""));
    let mails = account.ask(&post, 2, "GET", "/mail").await.is(200);
    assert_eq!(mails.items().len(), 1, "her first recovery codes are no alarm: {}", mails.json);

    let asked = post.form(2, &format!("/oidc/{}/passkey", account.id), &[("flow", "")]).await.is(200).json;
    let signed = device.sign(&asked["publicKey"]).unwrap().to_string();
    let mut laptop = Tab::new(&post);
    laptop.open(&format!("/me/{}", account.id)).await;
    laptop
        .submit(&[("passkey_flow", asked["flow"].as_str().unwrap()), ("credential", &signed)])
        .await
        .says("Ann");
    assert_eq!(laptop.url, format!("/me/{}", account.id));
}

#[tokio::test]
async fn a_rejected_passkey_leaves_the_link_valid_and_a_password_needs_no_second_email() {
    let post = Post::new();
    let account = Account::open(&post).await;
    let (_, other) = invite(&post, &account, json!({})).await;
    let (_, mut tab) = invite(&post, &account, json!({})).await;

    let (_, of_other_link) = create_passkey(&post, &account, &other).await;
    assert_eq!(submit(&mut tab, &of_other_link).await.says("Try again").status, 422);

    tab.submit(&[("new", PASSWORD)]).await;
    tab.go("POST", &format!("/oidc/{}/factors", account.id), &[("step", "add_passkey")])
        .await
        .says("data-request=");
}

#[tokio::test]
async fn only_the_link_for_a_first_credential_adds_a_passkey() {
    let post = Post::new();
    let account = Account::open(&post).await;
    let email = address("ann");
    account.send(&post, 0, "POST", "/users", json!({"email": email, "invite": true})).await.is(201);
    let mut tab = Tab::new(&post);
    let link = link_in(&post.letter(&email, "Choose your password").await);
    tab.open(&link).await.says("Add a passkey");

    let (_, passkey) = create_passkey(&post, &account, &tab).await;
    assert_eq!(submit(&mut tab, &passkey).await.url, format!("/me/{}", account.id));
    tab.open(&link).await.says("no longer valid");

    let audit = account.ask(&post, 2, "GET", "/audit?action=factor.*").await.is(200);
    assert_eq!(audit.items().len(), 1, "{}", audit.json);

    post.post(0, account.at("/password-reset")).json(&json!({"login": email})).await.is(202);
    let reset = support::harness::eventually("a second link", async || {
        post.letters(&email).iter().map(link_in).find(|other| *other != link)
    })
    .await;
    assert!(!tab.open(&reset).await.page.contains("Add a passkey"));
    let (_, token) = reset.split_once("?t=").unwrap();
    post.form(1, &format!("/oidc/{}/passkey", account.id), &[("t", token)]).await.is(410);
}
