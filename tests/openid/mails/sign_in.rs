//! People sign in by a code in a mail.

use serde_json::json;
use support::browser::hidden;
use support::client::Reply;
use support::harness::{Account, eventually};
use support::phone::Phone;

use super::invitations::cookie_in;
use super::{Post, text};

/// What the button says.
const BUTTON: &str = "Email me a code";

impl Post {
    /// Lets the users of an account sign in by mail.
    async fn switch_on(&self, account: &Account) {
        account.send(self, 0, "PATCH", "/settings", json!({"sign_in_by_mail": true})).await.is(200);
    }

    async fn ask_code(&self, account: &Account, node: usize, login: &str) -> Reply {
        self.post(node, account.at("/sign-in/email")).json(&json!({"login": login})).await
    }

    async fn type_code(&self, account: &Account, node: usize, flow: &str, code: &str) -> Reply {
        let body = json!({"flow": flow, "code": code});
        self.post(node, account.at("/sign-in/email/code")).json(&body).await
    }

    /// The code in that mail of all with one to somebody, from 0.
    pub(super) async fn code(&self, to: &str, mail: usize) -> String {
        let letter = eventually(&format!("code {mail} to {to}"), async || {
            let all = self.letters(to).into_iter();
            all.filter(|letter| letter.subject.contains("code to sign in")).nth(mail)
        })
        .await;
        assert!(!letter.text.contains("/link?t=") && !letter.html.contains("<a "), "{letter:?}");
        let is_code = |line: &&str| line.len() == 8 && line.bytes().all(|byte| byte.is_ascii_digit());
        letter.text.lines().find(is_code).unwrap_or_else(|| panic!("{}", letter.text)).to_owned()
    }

    /// Sends the form of a page with that typed into it.
    pub(super) async fn type_in(&self, node: usize, path: &str, page: &str, typed: (&str, &str)) -> Reply {
        let fields = hidden(page);
        let fields = fields.iter().map(|(name, value)| (name.as_str(), value.as_str()));
        self.form(node, path, &fields.chain([typed]).collect::<Vec<_>>()).await
    }
}

#[tokio::test]
async fn a_code_is_good_once_and_only_where_it_was_asked_for() {
    let post = Post::new();
    let account = Account::open(&post).await;
    let (_, email) = post.user(&account, "ann").await;
    post.ask_code(&account, 0, "ann").await.says(400, "misplaced_action");
    post.switch_on(&account).await;

    // Somebody else asks too, and does not get the mail.
    let elsewhere = post.ask_code(&account, 1, "ann").await.is(202).text("flow");
    post.code(&email, 0).await;
    let flow = post.ask_code(&account, 2, &email).await.is(202).text("flow");
    let code = post.code(&email, 1).await;
    post.type_code(&account, 0, &elsewhere, &code).await.says(401, "bad_credentials");
    let (first, second) = code.split_at(4);
    let signed_in = post.type_code(&account, 1, &flow, &format!("{first} {second}")).await.is(200);
    let own = post.get(2, account.at("/users/me")).by(&signed_in.text("access_token")).await.is(200);
    assert_eq!((&own.json["name"], &own.json["email_verified"]), (&json!("ann"), &json!(true)));
    let sessions = account.ask(&post, 0, "GET", "/users/ann/sessions").await.is(200);
    assert!(sessions.items().iter().any(|one| one["method"] == "mail_code"), "{}", sessions.json);
    post.type_code(&account, 2, &flow, &code).await.says(401, "bad_credentials");
    post.type_code(&account, 0, "none", &code).await.says(401, "sign_in_expired");
}

#[tokio::test]
async fn a_wrong_code_says_nothing_and_after_five_the_right_one_is_wrong() {
    let post = Post::new();
    let account = Account::open(&post).await;
    let (_, email) = post.user(&account, "ann").await;
    post.switch_on(&account).await;
    let known = post.ask_code(&account, 0, "ann").await.is(202);
    assert_eq!(known.header("conclave-revision"), None, "it would tell whether a mail was written");
    let known = known.text("flow");
    let unknown = post.ask_code(&account, 1, "nobody").await.is(202).text("flow");
    let code = post.code(&email, 0).await;
    let wrong = if code == "12345678" { "87654321" } else { "12345678" };
    for node in 0..5 {
        let refused = post.type_code(&account, node, &known, wrong).await.says(401, "bad_credentials");
        let other = post.type_code(&account, node, &unknown, wrong).await;
        assert_eq!(refused.body_but_request_id(), other.body_but_request_id());
    }
    post.type_code(&account, 2, &known, &code).await.says(401, "bad_credentials");
}

#[tokio::test]
async fn a_second_factor_follows_the_code() {
    let post = Post::new();
    let account = Account::open(&post).await;
    let (ann, email) = post.user(&account, "ann").await;
    post.switch_on(&account).await;
    let phone = Phone::enrol(&post, &account, &ann.token).await;
    let flow = post.ask_code(&account, 0, "ann").await.is(202).text("flow");
    let code = post.code(&email, 0).await;
    let asked = post.type_code(&account, 1, &flow, &code).await.says(401, "second_factor_required");
    let body = json!({"flow": asked.text("flow"), "code": phone.code(1)});
    post.post(2, account.at("/sign-in/factor")).json(&body).await.is(200);
}

#[tokio::test]
async fn the_page_that_has_asked_for_a_code_takes_it() {
    let post = Post::new();
    let account = Account::open(&post).await;
    let (_, email) = post.user(&account, "ann").await;
    let at = |page: &str| format!("/oidc/{}/{page}", account.id);
    assert!(!text(&post.get(0, at("sign-in")).await.is(200)).contains(BUTTON));
    post.switch_on(&account).await;
    // What strangers are shown may be a second old.
    eventually("the button for a code", async || {
        text(&post.get(1, at("sign-in")).await.is(200)).contains(BUTTON).then_some(())
    })
    .await;

    let path = at("email-code");
    let nobody = text(&post.form(0, &path, &[("login", "")]).await.is(200));
    assert!(nobody.contains("name=\"login\""), "{nobody}");
    let asked = text(&post.form(1, &path, &[("login", &email), ("keep", "yes")]).await.is(200));
    assert!(asked.contains("Check your email"), "{asked}");
    let fields = hidden(&asked);
    let send = |node, code: &str| {
        let fields = fields.iter().map(|(name, value)| (name.as_str(), value.as_str()));
        post.form(node, &path, &fields.chain([("code", code)]).collect::<Vec<_>>())
    };
    let wrong = text(&send(2, "0").await.is(422));
    assert!(wrong.contains("This code is wrong") && wrong.contains(BUTTON), "{wrong}");
    let code = post.code(&email, 0).await;
    // The answer to the first one was lost.
    send(0, &code).await.is(303);
    let signed_in = send(1, &code).await.is(303);
    let apps = post.get(2, at("apps")).header("cookie", &cookie_in(&signed_in)).await.is(200);
    assert!(text(&apps).contains("signed in as"), "{apps:?}");
}

#[tokio::test]
async fn a_button_that_is_pressed_twice_sends_one_mail() {
    let post = Post::new();
    let account = Account::open(&post).await;
    let (_, email) = post.user(&account, "ann").await;
    post.switch_on(&account).await;
    let path = format!("/oidc/{}/email-code", account.id);
    let page = text(&post.form(0, &path, &[("login", "")]).await.is(200));
    post.type_in(1, &path, &page, ("login", &email)).await.is(200);
    let second = text(&post.type_in(2, &path, &page, ("login", &email)).await.is(200));
    let code = post.code(&email, 0).await;
    post.type_in(0, &path, &second, ("code", &code)).await.is(303);
}

#[tokio::test]
async fn after_five_wrong_codes_the_page_offers_another_mail() {
    let post = Post::new();
    let account = Account::open(&post).await;
    post.switch_on(&account).await;
    let path = format!("/oidc/{}/email-code", account.id);
    // The same for a name that nobody has.
    let mut page = text(&post.form(0, &path, &[("login", "nobody")]).await.is(200));
    for node in 0..5 {
        assert!(page.contains("name=\"code\""), "{page}");
        page = text(&post.type_in(node, &path, &page, ("code", "0")).await.is(422));
    }
    assert!(page.contains("Too many wrong codes.") && page.contains("value=\"nobody\""), "{page}");
    let again = text(&post.type_in(0, &path, &page, ("login", "nobody")).await.is(200));
    assert!(again.contains("Check your email"), "{again}");
}
