//! Emails name a support address only after it is confirmed.

use futures_util::future::join_all;
use serde_json::json;
use support::harness::Account;

use super::{Post, address, link_in};

const SUPPORT: &str = "/mail/support";

#[tokio::test]
async fn a_support_address_is_used_after_its_link_which_works_once() {
    let post = Post::new();
    let account = Account::open(&post).await;
    let invite = async || {
        let email = address("ann");
        account.send(&post, 1, "POST", "/invitations", json!({"emails": [email]})).await.is(201);
        post.letter(&email, "").await.text
    };
    let (typo, help) = (address("typo"), address("help"));
    let mut links = Vec::new();
    for email in [&typo, &help] {
        let pending = account.send(&post, 0, "PUT", SUPPORT, json!({"email": email})).await.is(200).json;
        assert_eq!((pending.get("email"), &pending["pending_email"]), (None, &json!(email)));
        links.push(link_in(&post.letter(email, "Confirm the support address").await));
    }
    post.use_link(1, &links[0], "address", &[]).await.is(410);
    assert!(post.open_often(&links[1]).await.contains(&help));
    assert!(!invite().await.contains(&help));

    let token = json!({"token": links[1].split_once("?t=").unwrap().1});
    let racing =
        (0..3).map(async |node| post.post(node, account.at("/email/confirm")).json(&token).await.status);
    let mut statuses = join_all(racing).await;
    statuses.sort_unstable();
    assert_eq!(statuses, [204, 410, 410]);
    assert_eq!(account.ask(&post, 2, "GET", SUPPORT).await.is(200).json, json!({"email": help}));
    assert!(invite().await.contains(&format!("Questions? Write to {help}.")));

    let template = async |text: &str| {
        account
            .send(&post, 0, "PUT", "/mail/texts/invitation/en", json!({"subject": "Hi", "text": text}))
            .await
            .is(200);
    };
    template("{{link}}\nAsk{{support}}").await;
    assert!(invite().await.starts_with("Your invitation"));
    template("{{link}}\nAsk {{support}}.\nBye").await;
    let text = invite().await;
    assert!(text.contains(&format!("Ask {help}.")) && !text.contains("Questions?"), "{text}");
    account.ask(&post, 2, "DELETE", SUPPORT).await.is(200);
    let text = invite().await;
    assert!(text.contains("Bye") && !text.contains("Ask"), "{text}");
}
