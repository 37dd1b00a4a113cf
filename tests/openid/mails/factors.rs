//! First factors: a stolen password is not enough to add one, and so to lock its owner out.

use conclave::auth::authenticator::Authenticator;
use conclave::dev::ParsedMail;
use serde_json::json;
use support::browser::hidden;
use support::harness::{Account, NEW_PASSWORD, OPENID_BASE, PASSWORD};
use support::phone::Phone;

use super::invitations::cookie_in;
use super::{Post, address, link_in, text};

/// A user who has chosen a password by a link in a mail, so that the address is known to be theirs.
async fn confirmed_user(post: &Post, account: &Account) -> String {
    let (_, email) = post.user(account, "ann").await;
    post.post(0, account.at("/password-reset")).json(&json!({"login": email})).await.is(202);
    let link = link_in(&post.letter(&email, "new password").await);
    post.use_link(1, &link, "password", &[("new", NEW_PASSWORD)]).await.is(200);
    email
}

/// The code in the mail to somebody who adds a first factor.
async fn mailed_code(post: &Post, to: &str) -> String {
    code_in(&post.letter(to, "Confirm your email address").await)
}

fn code_in(letter: &ParsedMail) -> String {
    let is_code = |line: &&str| line.len() == 6 && line.bytes().all(|byte| byte.is_ascii_digit());
    letter.text.lines().find(is_code).unwrap().to_owned()
}

#[tokio::test]
async fn a_first_factor_takes_a_code_from_a_mail_in_the_same_session() {
    let post = Post::new();
    let account = Account::open(&post).await;
    let email = confirmed_user(&post, &account).await;
    let sign_in =
        async |node| account.sign_in(&post, node, &email, NEW_PASSWORD).await.is(200).text("access_token");
    let (thief, ann) = (sign_in(0).await, sign_in(1).await);
    let refused = async |token: &str| {
        for (node, kind) in ["totp", "passkeys/options"].into_iter().enumerate() {
            let path = account.at(&format!("/users/me/factors/{kind}"));
            post.post(node, path).by(token).await.says(403, "email_code_needed");
        }
    };
    refused(&ann).await;
    post.put(2, account.at("/users/me/email")).by(&ann).json(&json!({"email": email})).await.is(202);
    let code = json!({"code": mailed_code(&post, &email).await});
    post.post(0, account.at("/email/confirm")).by(&ann).json(&code).await.is(204);
    refused(&thief).await;
    Phone::enrol(&post, &account, &ann).await;
    account.sign_in(&post, 2, &email, NEW_PASSWORD).await.says(401, "second_factor_required");
}

#[tokio::test]
async fn the_page_asks_for_the_code_and_goes_on() {
    let post = Post::new();
    let account = Account::open(&post).await;
    let email = confirmed_user(&post, &account).await;
    let [sign_in, path] = ["sign-in", "factors"].map(|page| format!("/oidc/{}/{page}", account.id));
    let typed = [("login", email.as_str()), ("password", NEW_PASSWORD)];
    let cookie = cookie_in(&post.form(0, &sign_in, &typed).await.is(303));
    let send = |node, fields: &[(&str, &str)]| post.form(node, &path, fields).header("cookie", &cookie);
    let page = text(&send(1, &[("step", "add")]).await.is(200));
    assert!(page.contains("Code from the email") && page.contains(&email), "{page}");

    let fields = hidden(&page);
    let answer = |node, code: &str| {
        let fields = fields.iter().map(|(name, value)| (name.as_str(), value.as_str()));
        send(node, &fields.chain([("code", code)]).collect::<Vec<_>>())
    };
    let wrong = text(&answer(2, "0").await.is(422));
    assert!(wrong.contains("This code is wrong") && wrong.contains("name=\"then\""), "{wrong}");
    let letter = post.letter(&email, "Your code for two-step verification").await;
    assert!(!letter.text.contains("://") && !letter.html.contains("href"), "{}", letter.text);
    let page = text(&answer(0, &code_in(&letter)).await.is(200));
    assert_eq!(hidden(&text(&answer(1, &code_in(&letter)).await.is(200))), hidden(&page), "a reload");
    assert!(page.contains("<svg xmlns="), "the QR code of the new app: {page}");
    let page = text(&send(1, &[("step", "add_passkey")]).await.is(200));
    assert!(page.contains("data-request="), "{page}");
}

#[tokio::test]
async fn whoever_must_have_a_factor_types_a_code_from_a_mail_before_adding_it_on_the_way_in() {
    let post = Post::new();
    let account = Account::open(&post).await;
    let (ann, email) = post.user(&account, "ann").await;
    post.put(2, account.at("/users/me/email")).by(&ann.token).json(&json!({"email": email})).await.is(202);
    let code = json!({"code": mailed_code(&post, &email).await});
    post.post(0, account.at("/email/confirm")).by(&ann.token).json(&code).await.is(204);
    let demand = json!({"second_factor": {"required": true, "grace_days": 0}, "confirm": true});
    account.send(&post, 1, "PATCH", "/settings", demand).await.is(200);

    let [sign_in, factor, passkey] =
        ["sign-in", "factor", "passkey"].map(|page| format!("/oidc/{}/{page}", account.id));
    let typed = [("login", "ann"), ("password", PASSWORD)];
    let page = text(&post.form(0, &sign_in, &typed).await.is(200));
    assert!(page.contains("Code from the email") && !page.contains("<svg xmlns="), "{page}");
    let wrong = text(&post.type_in(1, &factor, &page, ("code", "1")).await.is(422));
    assert!(wrong.contains("This code is wrong") && wrong.contains("Email me a code"), "{wrong}");
    let code = post.code(&email, 0).await;
    let page = text(&post.type_in(2, &factor, &wrong, ("code", &code)).await.is(200));
    assert!(page.contains("<svg xmlns=") && page.contains(" data-passkey hidden"), "{page}");

    // A passkey does as well as an app.
    let fields = hidden(&page);
    let fields: Vec<_> = fields.iter().map(|(name, value)| (name.as_str(), value.as_str())).collect();
    let asked = post.form(0, &passkey, &fields).await.is(200).json;
    let (_, made) = Authenticator::create(OPENID_BASE, &asked["publicKey"]).unwrap();
    let made = made.to_string();
    let typed = [("passkey_flow", asked["flow"].as_str().unwrap()), ("credential", &made)];
    let page = text(&post.form(1, &factor, &[&fields[..], &typed].concat()).await.is(200));
    assert!(page.contains("<li><code"), "the recovery codes: {page}");
    let needed = account.sign_in(&post, 2, "ann", PASSWORD).await.says(401, "second_factor_required");
    assert_eq!(needed.json["factors"][0]["kind"], "passkey");
}

#[tokio::test]
async fn whoever_takes_over_an_address_adds_no_first_factor_for_a_week() {
    let post = Post::new();
    let account = Account::open(&post).await;
    let (email, thief) = (confirmed_user(&post, &account).await, address("thief"));
    let token = account.sign_in(&post, 0, &email, NEW_PASSWORD).await.is(200).text("access_token");
    post.patch(1, account.at("/users/me")).by(&token).json(&json!({"email": thief})).await.is(200);
    let adding = post.post(2, account.at("/users/me/factors/totp")).by(&token);
    let refused = adding.await.says(403, "email_changed_recently");
    assert!(refused.json["until"].is_string(), "{}", refused.json);

    let [sign_in, path] = ["sign-in", "factors"].map(|page| format!("/oidc/{}/{page}", account.id));
    let typed = [("login", thief.as_str()), ("password", NEW_PASSWORD)];
    let cookie = cookie_in(&post.form(0, &sign_in, &typed).await.is(303));
    for step in ["add", "add_passkey", "add_security_key"] {
        let page = post.form(1, &path, &[("step", step)]).header("cookie", &cookie).await.is(403);
        assert!(text(&page).contains("Your email address was changed recently."), "{step}: {page:?}");
    }
}

#[tokio::test]
async fn a_code_from_an_email_replaces_a_lost_passkey() {
    let post = Post::new();
    let account = Account::open(&post).await;
    let (ann, email) = post.user(&account, "ann").await;
    support::passkeys::enrol(&post, &account, &ann.token).await;
    post.put(0, account.at("/users/me/email")).by(&ann.token).json(&json!({"email": email})).await.is(202);
    let link = link_in(&post.letter(&email, "Confirm your email address").await);
    post.use_link(1, &link, "address", &[]).await.is(200);
    let weak = account.sign_in(&post, 2, "ann", PASSWORD).await.is(200).text("access_token");
    post.post(0, account.at("/users/me/factors/recovery-codes"))
        .by(&weak)
        .await
        .says(403, "email_code_needed");

    let factors = account.ask(&post, 1, "GET", "/users/ann/factors").await.is(200);
    let id = factors.items()[0]["id"].as_str().unwrap().to_owned();
    let [sign_in, path] = ["sign-in", "factors"].map(|page| format!("/oidc/{}/{page}", account.id));
    let cookie =
        cookie_in(&post.form(0, &sign_in, &[("login", "ann"), ("password", PASSWORD)]).await.is(303));
    let remove = [("step", "remove"), ("factor", &id), ("confirmed", "yes")];
    let page = text(&post.form(1, &path, &remove).header("cookie", &cookie).await.is(200));
    assert!(page.contains("Code from the email") && page.contains("Sign in with a passkey"), "{page}");
    let code = code_in(&post.letter(&email, "Your code for two-step verification").await);
    let fields = hidden(&page);
    let fields = fields.iter().map(|(name, value)| (name.as_str(), value.as_str()));
    let fields: Vec<_> = fields.chain([("code", code.as_str())]).collect();
    post.form(2, &path, &fields).header("cookie", &cookie).await.is(303);
    assert!(account.ask(&post, 0, "GET", "/users/ann/factors").await.is(200).items().is_empty());
}

#[tokio::test]
async fn the_page_says_when_no_email_was_sent() {
    let post = Post::new();
    let account = Account::open(&post).await;
    let email = confirmed_user(&post, &account).await;
    let [sign_in, path] = ["sign-in", "factors"].map(|page| format!("/oidc/{}/{page}", account.id));
    let typed = [("login", email.as_str()), ("password", NEW_PASSWORD)];
    let cookie = cookie_in(&post.form(0, &sign_in, &typed).await.is(303));
    let send = |fields: &[(&str, &str)]| post.form(1, &path, fields).header("cookie", &cookie);
    for _ in 0..3 {
        send(&[("step", "confirm_address"), ("email", &address("new"))]).await.is(200);
    }
    let fourth = address("fourth");
    for (step, kept) in [("confirm_address", &fourth), ("add", &email)] {
        let rejected = send(&[("step", step), ("email", &fourth)]).await.is(429);
        let seconds: u64 = rejected.header("retry-after").unwrap().parse().unwrap();
        let (page, wait) = (text(&rejected), format!("Try again in {} min", seconds.div_ceil(60)));
        assert!((600..=900).contains(&seconds), "{seconds}");
        assert!(page.contains("No email was sent") && page.contains(&wait) && page.contains(kept), "{page}");
    }
}
