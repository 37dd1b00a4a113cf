//! Emails say who and what they are about, but repeat no link that somebody has typed.

use serde_json::json;
use support::harness::{Account, PASSWORD};

use super::{Post, address, link_in};

#[tokio::test]
async fn an_invitation_names_its_inviter_and_groups() {
    let post = Post::new();
    let account = Account::open(&post).await;
    account
        .send(&post, 0, "PATCH", "/users/me", json!({"first_name": "Maya", "last_name": "Berg"}))
        .await
        .is(200);
    account.send(&post, 0, "POST", "/groups", json!({"name": "Acme"})).await.is(201);
    let ann = address("ann");

    account
        .send(&post, 0, "POST", "/invitations", json!({"emails": [ann], "groups": ["Acme"]}))
        .await
        .is(201);

    let text = post.letter(&ann, "Your invitation").await.text;
    assert!(text.contains("Invited by: Maya Berg") && text.contains("Group: Acme"), "{text}");
}

#[tokio::test]
async fn an_approver_reads_who_asks_why_and_for_how_long() {
    let post = Post::new();
    let account = Account::open(&post).await;
    account.user(&post, "omar.haddad", &[]).await;
    let token = account.sign_in(&post, 0, "omar.haddad", PASSWORD).await.is(200).text("access_token");

    for (group, reason, is_shown) in [
        ("Ops", "On call tonight", true),
        ("Sales", "See evil.example", false),
        ("Legal", "Call +1 800 555 0100", false),
    ] {
        let terms = json!({"requests": {"eligible": "everyone", "max_duration_s": 7200}});
        account.send(&post, 0, "POST", "/groups", json!({"name": group})).await.is(201);
        account.send(&post, 0, "PATCH", &format!("/groups/{group}"), terms).await.is(200);
        let request = json!({"group": group, "reason": reason, "duration_s": 7200});
        post.post(0, account.at("/access-requests")).by(&token).json(&request).await.is(201);

        let text = post.letter(&account.email, group).await.text;
        assert!(text.contains("Requested by: omar haddad") && text.contains("Duration: 2 h"), "{text}");
        assert_eq!(text.contains(reason), is_shown, "{text}");
    }
}

#[tokio::test]
async fn an_administrator_reads_who_has_registered() {
    let post = Post::new();
    let account = Account::open(&post).await;
    let settings = json!({"registration": {"open": true, "roles": []}, "registration_needs_approval": true});
    account.send(&post, 0, "PATCH", "/settings", settings).await.is(200);
    let ann = address("ann");

    post.form(0, &format!("/oidc/{}/registration", account.id), &[("email", &ann)]).await.is(200);
    let link = link_in(&post.letter(&ann, "registration").await);
    let typed = [("first_name", "Ann"), ("last_name", "Lee"), ("new", PASSWORD)];
    post.use_link(1, &link, "invitation", &typed).await.is(200);

    let text = post.letter(&account.email, "needs approval").await.text;
    assert!(text.contains("Requested by: Ann Lee"), "{text}");
}

#[tokio::test]
async fn a_host_name_with_an_underscore_gets_its_email() {
    let post = Post::new();
    let account = Account::open(&post).await;
    let email = address("ann").replace('@', "@in_house.");

    account.send(&post, 0, "POST", "/invitations", json!({"emails": [email]})).await.is(201);
    post.letter(&email, "Your invitation").await;
}
