//! An app password outlives a sign-out, so its user is told of it.

use serde_json::json;
use support::harness::Account;

use super::Post;

#[tokio::test]
async fn a_new_app_password_is_reported_without_its_value() {
    let post = Post::new();
    let account = Account::open(&post).await;
    let (ann, email) = post.user(&account, "ann").await;
    let imap = json!({"id": "imap", "name": "IMAP", "ldap": {}, "access": {"everyone": true}});
    account.send(&post, 0, "POST", "/clients", imap).await.is(201);
    let new = json!({"client": "imap", "label": "Thunderbird"});
    post.post(1, account.at("/users/me/app-passwords")).by(&ann.token).json(&new).await.is(201);
    let text = post.letter(&email, "New way to sign in").await.text;
    assert!(text.contains("Thunderbird") && !text.contains("cap_"), "{text}");
}
