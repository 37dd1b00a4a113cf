//! Who has set a credential, and how an administrator keeps it through a promotion.

use serde_json::json;
use support::console::Visitor;
use support::harness::{PASSWORD, World};

use crate::user::undo;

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

#[tokio::test]
async fn undo_asks_before_it_revokes_credentials() {
    let world = World::new();
    let account = world.account().await;
    account.role(&world, "desk", &["iam:users:*"]).await;
    account.role(&world, "auditor", &["iam:audit:read"]).await;
    account.send(&world, 0, "PATCH", "/settings", json!({"review_manual_grants": true})).await.is(200);
    let desk = account.user(&world, "desk", &["desk", "auditor"]).await;
    let mut admin = Visitor::sign_in(&world, &account, &account.email).await;

    let mut users = Vec::new();
    for name in ["single", "bulk"] {
        let body = json!({"name": name, "password": PASSWORD});
        let id = world.post(0, account.at("/users")).by(&desk.token).json(&body).await.is(201).text("id");
        account.ask(&world, 0, "PUT", &format!("/users/{id}/roles/auditor")).await.is(200);
        users.push((name, id));
    }

    // Nobody else has set the password of the help desk.
    let demotion = format!("/users/{}/remove-role", desk.id);
    let demoted = admin.post_and_confirm(&demotion, &[("role", "auditor")]).await;
    undo(&mut admin, &demoted).await.says("was assigned");
    admin.post_and_confirm(&demotion, &[("role", "auditor")]).await;

    for (name, id) in users {
        let question = if name == "bulk" {
            let form = [("user", id.as_str()), ("do", "remove-role"), ("with", "auditor")];
            let preview = admin.post("/bulk", &form).await;
            let removed = preview.form("/bulk/run").submit(&mut admin).await;
            removed.form("/bulk/run").submit(&mut admin).await
        } else {
            let removed =
                admin.post_and_confirm(&format!("/users/{id}/remove-role"), &[("role", "auditor")]).await;
            undo(&mut admin, &removed).await
        };
        let question = question.says("credential or email address");
        assert!(!question.text.contains("Something has changed"));

        let keep = format!("keep.user/{id}");
        question.form(&question.path).with(&[(keep.as_str(), "true")]).submit(&mut admin).await;
        let roles = account.ask(&world, 0, "GET", &format!("/users/{id}/roles")).await.is(200);
        assert!(roles.json.to_string().contains("auditor"), "{name}");
        account.sign_in(&world, 1, name, PASSWORD).await.is(200);
    }
}

#[tokio::test]
async fn more_api_access_asks_before_it_revokes_a_client_secret() {
    let world = World::new();
    let account = world.account().await;
    account.role(&world, "developer", &["iam:clients:*"]).await;
    account.send(&world, 0, "PATCH", "/settings", json!({"review_manual_grants": true})).await.is(200);
    let developer = account.user(&world, "developer", &["developer"]).await;
    let body = json!({"id": "wiki", "name": "Wiki", "redirect_uris": ["https://wiki.example.com/back"]});
    world.post(0, account.at("/clients")).by(&developer.token).json(&body).await.is(201);
    let mut admin = Visitor::sign_in(&world, &account, &account.email).await;

    let forms = admin.get("/applications/wiki?tab=api-access").await.forms();
    let form =
        forms.into_iter().find(|form| form.controls.iter().any(|name| name == "api_access_user")).unwrap();
    let form = form.with(&[("api_access_users", "true"), ("api_access_user", "iam:users:read")]);

    let question = form.submit(&mut admin).await.says("loses the credentials");
    question.confirm(&mut admin).await.says("was saved");
}
