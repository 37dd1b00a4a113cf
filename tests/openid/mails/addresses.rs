//! E-mail addresses: confirmed, changed, and given back.

use serde_json::{Value, json};
use support::browser::hidden;
use support::client::Ask;
use support::harness::{Account, Member, NEW_PASSWORD, PASSWORD};

use super::invitations::cookie_in;
use super::{Post, address, link_in, text};

impl Post {
    fn ask_address(&self, account: &Account, whose: &Member, email: &str) -> Ask {
        let ask = self.put(1, account.at("/users/me/email")).by(&whose.token);
        ask.json(&json!({"email": email}))
    }

    /// The address that a user has, and whether it is known to be theirs, as a node knows it.
    async fn shown(&self, node: usize, account: &Account, name: &str) -> (Value, Value) {
        let user = account.ask(self, node, "GET", &format!("/users/{name}")).await.is(200).json;
        (user["email"].clone(), user["email_verified"].clone())
    }
}

#[tokio::test]
async fn an_address_is_confirmed_by_a_code_or_by_the_link_beside_it() {
    let post = Post::new();
    let account = Account::open(&post).await;
    for is_guessed in [false, true] {
        let name = if is_guessed { "guessed" } else { "typed" };
        let (user, email) = post.user(&account, name).await;
        post.ask_address(&account, &user, &email).await.is(202);
        let letter = post.letter(&email, "Confirm your email address").await;
        let is_code = |line: &&str| line.len() == 6 && line.bytes().all(|byte| byte.is_ascii_digit());
        let code = letter.text.lines().find(is_code).unwrap();
        let send = |node, code: &str| {
            let ask = post.post(node, account.at("/email/confirm")).by(&user.token);
            ask.json(&json!({"code": code}))
        };
        let wrong = if code == "123456" { "654321" } else { "123456" };
        let tries = if is_guessed { 5 } else { 1 };
        for node in 0..tries {
            send(node, wrong).await.says(400, "wrong_code");
        }
        assert_eq!(post.shown(2, &account, name).await, (json!(email), json!(false)));
        let (first, second) = code.split_at(3);
        let spaced = send(2, &format!("{first} {second}")).await;
        if is_guessed {
            spaced.says(410, "link_expired");
            let link = link_in(&letter);
            assert!(post.open_often(&link).await.contains("Confirm your email address"));
            let done = text(&post.use_link(0, &link, "address", &[]).await.is(200));
            assert!(done.contains("has been confirmed"), "{done}");
        } else {
            spaced.is(204);
        }
        for node in 0..3 {
            assert_eq!(post.shown(node, &account, name).await, (json!(email), json!(true)));
        }
        send(1, code).await.says(410, "link_expired");
    }
}

#[tokio::test]
async fn whoever_loses_an_address_to_somebody_else_takes_it_back() {
    let post = Post::new();
    let account = Account::open(&post).await;
    let (ann, old) = post.user(&account, "ann").await;
    let new = address("thief");
    post.ask_address(&account, &ann, &new).await.is(202);
    let confirm = link_in(&post.letter(&new, "Confirm your email address").await);
    post.open_often(&confirm).await;
    assert_eq!(post.shown(0, &account, "ann").await, (json!(old), json!(false)));
    post.use_link(1, &confirm, "address", &[]).await.is(200);
    assert_eq!(post.shown(2, &account, "ann").await, (json!(new), json!(true)));

    let letter = post.letter(&old, "has changed").await;
    assert!(letter.text.contains(&new), "{}", letter.text);
    let undo = link_in(&letter);
    assert!(post.open_often(&undo).await.contains(&format!("Use {old} again")));
    post.get(0, account.at("/users/me")).by(&ann.token).await.is(200);
    let mail = json!({"id": "mail", "name": "Mail", "ldap": {}, "access": {"everyone": true}});
    account.send(&post, 0, "POST", "/clients", mail).await.is(201);
    let thief = json!({"client": "mail", "label": "Thief"});
    post.post(1, account.at("/users/me/app-passwords")).by(&ann.token).json(&thief).await.is(201);
    let undone = text(&post.use_link(2, &undo, "undo", &[]).await.is(200));
    assert!(account.ask(&post, 0, "GET", "/users/ann/app-passwords").await.is(200).items().is_empty());
    assert!(undone.contains(&format!("the email to {old}")), "{undone}");
    for node in 0..3 {
        assert_eq!(post.shown(node, &account, "ann").await, (json!(old), json!(true)));
        post.get(node, account.at("/users/me")).by(&ann.token).await.is(401);
        account.sign_in(&post, node, &new, PASSWORD).await.is(401);
    }
    // Somebody else may know the old password.
    account.sign_in(&post, 0, &old, PASSWORD).await.says(401, "bad_credentials");
    let reset = link_in(&post.letter(&old, "new password").await);
    post.use_link(2, &reset, "password", &[("new", NEW_PASSWORD)]).await.is(200);
    account.sign_in(&post, 1, &old, NEW_PASSWORD).await.is(200);
    for link in [&confirm, &undo] {
        post.get(0, link).await.is(410);
    }
}

#[tokio::test]
async fn a_person_changes_the_address_on_a_page() {
    let post = Post::new();
    let account = Account::open(&post).await;
    let ((_, old), new) = (post.user(&account, "ann").await, address("ann"));
    let [sign_in, path] = ["sign-in", "factors"].map(|page| format!("/oidc/{}/{page}", account.id));
    let typed = [("login", "ann"), ("password", PASSWORD)];
    let cookie = cookie_in(&post.form(0, &sign_in, &typed).await.is(303));
    let page =
        text(&post.get(1, format!("/me/{}/security", account.id)).header("cookie", &cookie).await.is(200));
    assert!(page.contains(&old) && page.contains("Send link"), "{page}");

    let send = |node, more: &[(&str, &str)]| {
        let fields = [&[("step", "confirm_address")][..], more].concat();
        post.form(node, &path, &fields).header("cookie", &cookie)
    };
    let wrong = text(&send(2, &[("email", "ann at home")]).await.is(422));
    assert!(
        wrong.contains("Enter an email address like") && wrong.contains("value=\"ann at home\""),
        "{wrong}"
    );
    // Programs paste more than one sees.
    let page = text(&send(0, &[("email", &format!("\u{202a}{new}\u{202c} "))]).await.is(200));
    assert!(page.contains(&format!("the email to {new}")), "{page}");
    assert_eq!(post.shown(1, &account, "ann").await, (json!(old), json!(false)));
    let letter = post.letter(&new, "Confirm your email address").await;
    let is_code = |line: &&str| line.len() == 6 && line.bytes().all(|byte| byte.is_ascii_digit());
    let code = letter.text.lines().find(is_code).unwrap();
    let email = hidden(&page).into_iter().find(|(name, _)| name == "email").unwrap().1;
    send(2, &[("email", &email), ("code", code)]).await.is(303);
    assert_eq!(post.shown(0, &account, "ann").await, (json!(new), json!(true)));
}

#[tokio::test]
async fn a_recovery_needs_the_owners_address_and_sends_it_a_link() {
    let post = Post::new();
    let account = Account::open(&post).await;
    let (ann, owner) = post.user(&account, "ann").await;
    let intruder = address("intruder");
    post.ask_address(&account, &ann, &intruder).await.is(202);
    let confirm = link_in(&post.letter(&intruder, "Confirm your email address").await);
    post.use_link(1, &confirm, "address", &[]).await.is(200);
    let undo = link_in(&post.letter(&owner, "has changed").await);

    let rejected = account.ask(&post, 0, "POST", "/users/ann/recover").await.is(400);
    assert_eq!(rejected.json["field"], "email");
    let recovered =
        account.send(&post, 2, "POST", "/users/ann/recover", json!({"email": owner})).await.is(200);
    assert_eq!(recovered.json["password_state"], "link_sent");

    post.get(0, &undo).await.is(410);
    account.sign_in(&post, 0, "ann", PASSWORD).await.is(401);
    let reset = link_in(&post.letter(&owner, "new password").await);
    post.use_link(1, &reset, "password", &[("new", NEW_PASSWORD)]).await.is(200);
    account.sign_in(&post, 2, &owner, NEW_PASSWORD).await.is(200);
}
