//! Who has set a credential, and how an administrator keeps it through a promotion.

use serde_json::json;
use support::console::Visitor;
use support::harness::{PASSWORD, World};

#[tokio::test]
async fn the_question_before_a_promotion_offers_to_keep_the_credentials() {
    let world = World::new();
    let account = world.account().await;
    account.role(&world, "desk", &["iam:users:*", "iam:service-accounts:*"]).await;
    account.role(&world, "auditor", &["iam:audit:read"]).await;
    account.send(&world, 0, "PATCH", "/settings", json!({"review_manual_grants": true})).await.is(200);
    let desk = account.user(&world, "desk", &["desk"]).await;
    let mut admin = Visitor::sign_in(&world, &account, &account.email).await;

    for (name, is_kept) in [("kept", true), ("revoked", false)] {
        let id = account.service(&world, name, &[]).await.id;
        let page = format!("/service-accounts/{id}");
        world.post(0, account.at(&format!("{page}/keys"))).by(&desk.token).await.is(201);
        admin.get(&page).await.says("were set by <bdi>desk</bdi>");

        let add_role = format!("{page}/add-role");
        let keep = format!("keep.service-account/{id}");
        let confirmed = admin.post(&add_role, &[("role", "auditor")]).await.says(&keep).field("confirmed");
        let mut form = vec![("role", "auditor"), ("confirmed", confirmed.as_str())];
        form.extend(is_kept.then_some((keep.as_str(), "true")));

        let after = admin.post(&add_role, &form).await.says("was assigned");
        assert_eq!(after.text.contains("Revoked"), !is_kept, "{name}");
    }

    let body = json!({"name": "ann", "password": PASSWORD});
    let ann = world.post(0, account.at("/users")).by(&desk.token).json(&body).await.is(201).text("id");
    admin.get(&format!("/users/{ann}?tab=security")).await.says("Confirm credentials");
    admin.post(&format!("/users/{ann}/confirm-credentials"), &[]).await.says("were confirmed");
    account.ask(&world, 0, "PUT", "/users/ann/roles/auditor").await.is(200);
    account.sign_in(&world, 1, "ann", PASSWORD).await.is(200);
}
