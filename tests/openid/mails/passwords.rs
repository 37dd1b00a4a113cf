//! People who have forgotten their passwords.

use std::time::{Duration, Instant};

use conclave::auth::authenticator::Authenticator;
use futures_util::future::join_all;
use serde_json::{Value, json};
use support::harness::{Account, NEW_PASSWORD, OPENID_BASE, PASSWORD, eventually};
use support::phone::Phone;

use super::{Post, address, link_in, text};

/// Signs in with the new password and a code.
async fn sign_in_with_code(post: &Post, account: &Account, node: usize, login: &str, phone: &Phone) {
    let asked = account.sign_in(post, node, login, NEW_PASSWORD).await.says(401, "second_factor_required");
    let body = json!({"flow": asked.text("flow"), "code": phone.code(1)});
    post.post(node + 1, account.at("/sign-in/factor")).json(&body).await.is(200);
}

#[tokio::test]
async fn a_link_sets_a_new_password_once_ends_all_sessions_and_replaces_no_second_factor() {
    let post = Post::new();
    let account = Account::open(&post).await;
    let (ann, email) = post.user(&account, "ann").await;
    let phone = Phone::enrol(&post, &account, &ann.token).await;
    let policy = json!({"passwords": {"own": {"history": 1}}});
    account.send(&post, 0, "PATCH", "/settings", policy).await.is(200);
    // What a request says of its host is for the request alone.
    let asked = post.form(0, &format!("/oidc/{}/reset", account.id), &[("login", &email)]);
    let asked = asked.header("host", "evil.test").header("x-forwarded-host", "evil.test");
    let asked = asked.header("forwarded", "host=evil.test;proto=http").await.is(200);
    assert!(text(&asked).contains("Check your email"), "{asked:?}");
    let letter = post.letter(&email, "new password").await;
    assert!(!letter.text.contains("evil") && !letter.html.contains("evil"), "{letter:?}");
    for named in ["the code from your authenticator app", "“Phone”"] {
        assert!(letter.text.contains(named), "{}", letter.text);
    }

    let link = link_in(&letter);
    assert!(post.open_often(&link).await.contains("name=\"new\""));
    let set = |node, new| post.use_link(node, &link, "password", &[("new", new)]);
    let weak = text(&set(1, "password").await.is(422));
    assert!(weak.contains("Choose another one") && weak.contains("name=\"new\""), "{weak}");
    let used = text(&set(0, PASSWORD).await.is(422));
    assert!(used.contains("used this password before"), "{used}");
    post.get(2, account.at("/users/me")).by(&ann.token).await.is(200);
    let done = text(&set(2, NEW_PASSWORD).await.is(200));
    for part in ["has been changed", "/sign-in", "Two-step verification: Phone"] {
        assert!(done.contains(part), "{done}");
    }
    for node in 0..3 {
        post.get(node, account.at("/users/me")).by(&ann.token).await.is(401);
        account.sign_in(&post, node, &email, PASSWORD).await.says(401, "bad_credentials");
    }
    sign_in_with_code(&post, &account, 0, &email, &phone).await;
    assert!(text(&set(1, PASSWORD).await.is(410)).contains("no longer valid"));
    post.letter(&email, "has changed").await;

    // Whoever has the old link gets another one by mail.
    assert!(text(&post.get(2, &link).await.is(410)).contains("Send link"));
    let asked = text(&post.use_link(0, &link, "again", &[]).await.is(200));
    assert!(asked.contains("Check your email") && !asked.contains(&email), "{asked}");
    let links = || post.letters(&email).iter().filter(|one| one.subject.contains("new password")).count();
    eventually("another link", async || (links() == 2).then_some(())).await;
}

#[tokio::test]
async fn a_root_user_needs_the_address_alone() {
    let post = Post::new();
    let account = Account::open(&post).await;
    let ask = |node, email: &str| post.post(node, "/v1/password-reset").json(&json!({"email": email}));
    let unknown = ask(0, &address("nobody")).await.is(202);
    let known = ask(1, &account.email.to_uppercase()).await.is(202);
    assert_eq!((&known.json, known.header("conclave-revision")), (&unknown.json, None));
    ask(2, "no address").await.is(202);
    let link = link_in(&post.letter(&account.email, "new password").await);
    post.use_link(2, &link, "password", &[("new", NEW_PASSWORD)]).await.is(200);
    let body = json!({"email": account.email, "password": NEW_PASSWORD});
    post.post(0, "/v1/sign-in").json(&body).await.is(200);
}

#[tokio::test]
async fn nobody_learns_who_has_an_account() {
    let post = Post::new();
    let account = Account::open(&post).await;
    let (_, email) = post.user(&account, "ann").await;
    account.user(&post, "without-address", &[]).await;
    post.user(&account, "disabled").await;
    account.ask(&post, 1, "POST", "/users/disabled/disable").await.is(200);

    let own = account.at("/password-reset");
    let ask = |node, path: &str, login: &str| post.post(node, path).json(&json!({"login": login}));
    let unknown = ask(0, &own, "nobody").await.is(202);
    let endless = "x".repeat(1_000);
    for (node, login) in ["ann", "without-address", "disabled", "", &endless].into_iter().enumerate() {
        assert_eq!(ask(node, &own, login).await.is(202).json, unknown.json, "{login}");
    }
    let elsewhere = ask(1, "/v1/accounts/100000000009/password-reset", "ann").await.is(202);
    assert_eq!(elsewhere.json, unknown.json);
    assert_eq!(elsewhere.header("conclave-revision"), None, "it would tell whether a mail was written");
    let page = format!("/oidc/{}/reset", account.id);
    let [known, unknown] = [email.as_str(), "nobody"].map(|login| post.form(2, &page, &[("login", login)]));
    assert_eq!(text(&known.await.is(200)), text(&unknown.await.is(200)));

    // What is sent at all is listed by now.
    let sent = account.ask(&post, 0, "GET", "/mail").await.is(200);
    let to: Vec<&Value> = sent.items().iter().map(|mail| &mail["to"]).collect();
    assert_eq!(to, ["a...@stories.test"; 2], "{}", sent.json);
}

/// Users of other systems with passkeys could get no new password.
#[tokio::test]
async fn whatever_a_user_signs_in_with_works_after_a_new_password() {
    let post = Post::new();
    let account = Account::open(&post).await;
    join_all((0..8).map(async |case| {
        let [has_app, has_passkey, is_locked] = [1, 2, 4].map(|bit| case & bit != 0);
        let (user, email) = post.user(&account, &format!("user{case}")).await;
        let mut passkey = None;
        if has_passkey {
            passkey = Some(make_passkey(&post, &account, &user.token).await);
        }
        let mut phone = None;
        if has_app {
            phone = Some(Phone::enrol(&post, &account, &user.token).await);
        }
        if is_locked {
            for node in 0..5 {
                account.sign_in(&post, node, &email, "wrong").await.is(401);
            }
        }
        let asked = post.post(case, account.at("/password-reset")).json(&json!({"login": email}));
        asked.await.is(202);
        let link = link_in(&post.letter(&email, "new password").await);
        post.use_link(case + 1, &link, "password", &[("new", NEW_PASSWORD)]).await.is(200);
        match phone {
            Some(phone) => sign_in_with_code(&post, &account, case, &email, &phone).await,
            None => {
                account.sign_in(&post, case, &email, NEW_PASSWORD).await.is(200);
            }
        }
        if let Some(passkey) = passkey {
            let path = account.at("/sign-in/passkey");
            let asked = post.post(case, format!("{path}/options")).await.is(200).json;
            let answer = passkey.sign(&asked["publicKey"]).unwrap();
            let body = json!({"flow": asked["flow"], "credential": answer});
            post.post(case + 1, path).json(&body).await.is(200);
        }
    }))
    .await;
}

async fn make_passkey(post: &Post, account: &Account, token: &str) -> Authenticator {
    let path = account.at("/users/me/factors/passkeys");
    let asked = post.post(0, format!("{path}/options")).by(token).await.is(200).json;
    let (device, made) = Authenticator::create(OPENID_BASE, &asked["publicKey"]).unwrap();
    post.post(1, path).by(token).json(&json!({"flow": asked["flow"], "credential": made})).await.is(201);
    device
}

#[tokio::test]
async fn the_response_time_is_padded_whether_or_not_the_user_exists() {
    let post = Post::new();
    let account = Account::open(&post).await;
    post.user(&account, "ann").await;
    account.send(&post, 0, "PATCH", "/settings", json!({"sign_in_by_mail": true})).await.is(200);

    for path in ["/password-reset", "/sign-in/email"] {
        for login in ["ann", "nobody"] {
            let started = Instant::now();
            post.post(0, account.at(path)).json(&json!({"login": login})).await.is(202);
            assert!(started.elapsed() >= Duration::from_millis(50), "{path} for {login}");
        }
    }
}
