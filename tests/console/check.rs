//! "May she do that?", and who else may.

use support::console::Visitor;
use support::harness::World;

#[tokio::test]
async fn a_check_says_by_which_role() {
    let world = World::new();
    let account = world.account().await;
    account.role(&world, "clerk", &["orders:*"]).await;
    account.user(&world, "annika", &["clerk"]).await;
    account.service(&world, "till", &["clerk"]).await;
    account.user(&world, "ben", &[]).await;
    let mut ada = Visitor::sign_in(&world, &account, &account.email).await;

    ada.get("/check").await.says("<label for=\"who\">");
    ada.get("/check?who=annika&permission=orders:read").await.says("Allowed.").says("/roles/clerk\"");
    ada.get("/check?who=till&permission=orders:read").await.says("Allowed.");
    ada.get("/check?who=ben&permission=orders:read").await.says("Denied.");
    ada.get(&format!("/check?who={}&permission=anything", account.email)).await.says("is the root user");
    let page = ada.get("/check?permission=orders:read").await;
    let page = page.says("2 users and service accounts have orders:read");
    assert!(page.text.contains("<bdi>annika</bdi>") && page.text.contains("<bdi>till</bdi>"));
    ada.get("/check?who=annika").await.says("<code>orders:*</code>");

    let page = ada.get("/check?who=anikka&permission=orders:read").await;
    page.answers(422, "who=annika&#38;permission=orders%3Aread");
    ada.get("/check?who=ben&permission=iam:user:read").await.says("permission=iam%3Ausers%3Aread");
    ada.get("/check?permission=a%20b").await.answers(422, "A permission has ASCII letters");
}

#[tokio::test]
async fn checks_are_for_those_who_may_ask() {
    let world = World::new();
    let account = world.account().await;
    account.user(&world, "ben", &[]).await;
    let mut ben = Visitor::sign_in(&world, &account, "ben").await;
    assert!(!ben.get("/me").await.text.contains("/check\""));
    ben.get("/check?permission=orders:read").await.answers(403, "iam:checks:read");
}
