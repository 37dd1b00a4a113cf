//! An administrator writes what mails say, looks at one first, and goes back to the built-in text.

use serde_json::json;
use support::harness::Account;

use super::{Post, address, link_in};

#[tokio::test]
async fn people_get_what_an_administrator_has_written() {
    let post = Post::new();
    let account = Account::open(&post).await;
    let path = "/mail/texts/invitation/en";
    let built_in = account.ask(&post, 0, "GET", path).await.is(200).json;
    let wrong = json!({"subject": "Hi", "text": "Join {{team}}!"});
    let refused = account.send(&post, 1, "PUT", path, wrong).await.says(400, "invalid_value").text("detail");
    assert!(refused.contains("unknown: {{team}}; missing: {{link}}; there are {{site}}"), "{refused}");

    let new = json!({"subject": "Come to {{site}}", "text": "<b>Hi</b> {{address}}\n{{link}}\nSee you"});
    let mut tried = new.clone();
    tried["send"] = json!(true);
    // The root user says only that the address is theirs.
    let refused = account.send(&post, 0, "POST", &format!("{path}/preview"), tried.clone()).await;
    assert_eq!(refused.says(400, "invalid_value").json["field"], "email");
    let own = json!({"email": account.email});
    account.send(&post, 1, "PUT", "/users/me/email", own).await.is(202);
    let confirm = link_in(&post.letter(&account.email, "Confirm your email address").await);
    post.use_link(0, &confirm, "address", &[]).await.is(200);
    let preview = account.send(&post, 2, "POST", &format!("{path}/preview"), tried).await.is(200);
    let own = post.letter(&account.email, "Come to").await;
    assert_eq!(preview.text("subject"), own.subject);
    for page in [preview.text("html"), own.html.clone()] {
        assert!(page.contains("See you") && !page.contains("<b>"), "{page}");
    }
    // Nobody was invited, so the example of a link leads nowhere.
    post.get(0, link_in(&own)).await.is(410);

    assert_eq!(account.send(&post, 0, "PUT", path, new).await.is(200).json["is_built_in"], false);
    let invite = async |language: &str, subject: &str| {
        let email = address("ann");
        let body = json!({"emails": [email], "language": language});
        account.send(&post, 1, "POST", "/invitations", body).await.is(201);
        (post.letter(&email, subject).await, email)
    };
    let (letter, email) = invite("en", "Come to").await;
    assert!(letter.text.contains(&format!("<b>Hi</b> {email}")), "{}", letter.text);
    post.get(2, link_in(&letter)).await.is(200);
    invite("de", "Ihre Einladung").await;

    assert_eq!(account.ask(&post, 2, "DELETE", path).await.is(200).json, built_in);
    invite("en", "Your invitation").await;
}

#[tokio::test]
async fn a_brand_name_forms_no_link_in_the_text_or_the_subject() {
    let post = Post::new();
    let account = Account::open(&post).await;
    let invite = async |brand: &str| {
        account.send(&post, 0, "PATCH", "/openid", json!({"brand": {"name": brand}})).await.is(200);
        let email = address("ann");
        account.send(&post, 1, "POST", "/invitations", json!({"emails": [email]})).await.is(201);
        post.letter(&email, "").await
    };
    let encoded = "=?utf-8?q?shop=2Eexample?=";
    assert_eq!(invite(encoded).await.subject, format!("Your invitation to {encoded}"));

    let own = json!({"subject": "Hi", "text": "Open https:/{{site}}com/login\n{{link}}"});
    account.send(&post, 2, "PUT", "/mail/texts/invitation/en", own).await.is(200);
    let letter = invite("/example.").await;
    assert!(
        letter.subject.starts_with("Your invitation") && !letter.text.contains("com/login"),
        "{}",
        letter.text
    );
    assert_eq!(invite("Acme").await.subject, "Hi");
}

#[tokio::test]
async fn a_template_goes_to_other_languages_until_they_have_their_own() {
    let post = Post::new();
    let account = Account::open(&post).await;
    let write = async |language: &str| {
        let own = json!({"subject": format!("In {language}"), "text": "{{link}}"});
        account.send(&post, 0, "PUT", &format!("/mail/texts/invitation/{language}"), own).await.is(200);
    };
    let invite = async |language: &str| {
        let email = address("ann");
        account
            .send(&post, 1, "POST", "/invitations", json!({"emails": [email], "language": language}))
            .await
            .is(201);
        post.letter(&email, "").await
    };
    assert!(invite("fr").await.subject.starts_with("Votre invitation"));
    write("en").await;
    let letter = invite("fr").await;
    assert!(letter.subject == "In en" && letter.text.contains("Accept the invitation"), "{letter:?}");
    account.send(&post, 2, "PATCH", "/openid", json!({"language": "de"})).await.is(200);
    assert!(invite("fr").await.subject.starts_with("Votre invitation"));
    write("de").await;
    assert_eq!(invite("fr").await.subject, "In de");
    write("fr").await;
    let letter = invite("fr").await;
    assert!(letter.subject == "In fr" && letter.text.contains("Accepter"), "{letter:?}");
    assert_eq!(invite("ja").await.subject, "In de");
}

#[tokio::test]
async fn names_are_filled_in_unless_they_form_a_link() {
    let post = Post::new();
    let account = Account::open(&post).await;
    let own = json!({"subject": "From {{inviter}}", "text": "Node.js, by {{inviter}}com\n{{link}}"});
    account.send(&post, 0, "PUT", "/mail/texts/invitation/en", own).await.is(200);
    account.send(&post, 0, "PATCH", "/openid", json!({"brand": {"name": "Acme"}})).await.is(200);
    for (name, subject) in [
        ("Maya <b>", "From Maya <b>"),
        ("see evil.example", "From Acme"),
        ("evil.", "Your invitation to Acme"),
    ] {
        account.send(&post, 1, "PATCH", "/users/me", json!({"first_name": name})).await.is(200);
        let email = address("ann");
        account.send(&post, 2, "POST", "/invitations", json!({"emails": [email]})).await.is(201);
        let letter = post.letter(&email, "").await;
        assert_eq!(letter.subject, subject);
        let has_link = ["evil.example", "evil.com"].iter().any(|host| letter.text.contains(host));
        assert!(!letter.html.contains("<b>") && !has_link, "{letter:?}");
    }

    let own = json!({"subject": "Hello {{name}}", "text": "{{link}}"});
    account.send(&post, 0, "PUT", "/mail/texts/new_password/en", own).await.is(200);
    let (_, email) = post.user(&account, "ann").await;
    for (name, shown) in [("", "ann"), ("Ann", "Ann"), ("evil.example", email.as_str())] {
        account.send(&post, 1, "PATCH", "/users/ann", json!({"first_name": name})).await.is(200);
        post.post(2, account.at("/password-reset")).json(&json!({"login": "ann"})).await.is(202);
        post.letter(&email, &format!("Hello {shown}")).await;
    }
}

#[tokio::test]
async fn an_email_has_the_color_and_the_logo_of_the_brand() {
    let post = Post::new();
    let account = Account::open(&post).await;
    // The header of a PNG file of 96 by 48 pixels.
    let logo = "iVBORw0KGgoAAAANSUhEUgAAAGAAAAAw";
    let brand = json!({"brand": {"name": "Acme", "color": "#ffee00", "logo": logo}});
    account.send(&post, 0, "PATCH", "/openid", brand).await.is(200);
    let email = address("ann");
    account.send(&post, 1, "POST", "/invitations", json!({"emails": [email]})).await.is(201);
    let letter = post.letter(&email, "Acme").await;
    for part in
        [format!("base64,{logo}\" alt=\"Acme\" width=\"80\" height=\"40\""), "bgcolor=\"#ffee00\"".to_owned()]
    {
        assert!(letter.html.contains(&part), "{part} in {}", letter.html);
    }
    post.get(2, link_in(&letter)).await.is(200);
}
