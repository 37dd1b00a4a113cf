//! The console says who gains and loses what before it changes memberships.

use serde_json::json;
use support::access_preview::Company;
use support::console::Visitor;
use support::harness::World;

#[tokio::test]
async fn joining_a_group_shows_what_its_outer_groups_give_and_waits_for_the_confirmation() {
    let world = World::new();
    let Company { account, cy, .. } = Company::new(&world).await;
    let mut ada = Visitor::sign_in(&world, &account, &account.email).await;
    let check = "/check?who=cy&permission=iam:users:write";

    let question = ada.post(&format!("/users/{}/add-group", cy.id), &[("group", "Ops")]).await;
    let question = question.says("Administrator rights").says("<bdi>Vault</bdi>").says("<bdi>boss</bdi>");
    let question = question.says("Gains:").says("What changes for <bdi>cy</bdi>");
    assert_eq!(question.text.matches("<bdi>cy</bdi></p>").count(), 1);
    ada.get(check).await.says("Denied.");

    let done = question.confirm(&mut ada).await.says("was added to the group");
    ada.get(check).await.says("Allowed.");
    crate::user::undo(&mut ada, &done).await.says("was removed from the group");
}

#[tokio::test]
async fn deleting_a_group_says_who_loses_and_who_keeps_access() {
    let world = World::new();
    let Company { account, ops, .. } = Company::new(&world).await;
    account.role(&world, "keeper", &["iam:groups:*", "iam:roles:read"]).await;
    account.user(&world, "kim", &["keeper"]).await;
    let path = format!("/groups/{ops}/delete");

    let mut ada = Visitor::sign_in(&world, &account, &account.email).await;
    let page = ada.get(&path).await.says("<bdi>Vault</bdi>").says("Loses:").says("<bdi>ann</bdi></p>");
    page.says("Keeps:").says("<bdi>ben</bdi>, through the group “\u{2068}Night\u{2069}”");

    let mut kim = Visitor::sign_in(&world, &account, "kim").await;
    let page = kim.get(&path).await.says("Delete the group");
    assert!(!["Vault", "<bdi>ann"].iter().any(|name| page.text.contains(name)), "{}", page.text);
}

#[tokio::test]
async fn a_bulk_change_names_what_is_gained_and_who_keeps_a_role() {
    let world = World::new();
    let Company { account, ann, ben, cy, ops } = Company::new(&world).await;
    account.ask(&world, 0, "PUT", "/users/ann/roles/boss").await.is(200);
    let mut ada = Visitor::sign_in(&world, &account, &account.email).await;

    let join = ada.post("/bulk", &[("user", &cy.id), ("do", "add-group"), ("with", "Ops")]).await;
    join.says("Administrator rights").says("<bdi>Vault</bdi>").says("add_group_member").says(&ops);

    let removal = [("user", ann.id.as_str()), ("user", &ben.id), ("do", "remove-role"), ("with", "boss")];
    let question = ada.post("/bulk", &removal).await.says("unassign_role");
    let question = question.says("Keeps:").says("through the group").says("Keep the role boss");
    let question = question.says("1 user: not assigned directly, but through a group");

    let done = question.form("/bulk/run").submit(&mut ada).await.says("Role boss removed from 1 user");
    done.says("Keep the role boss").says("<bdi>ann</bdi>").says("<bdi>ben</bdi>").says("<bdi>Ops</bdi>");
}

#[tokio::test]
async fn removing_the_last_permission_of_a_role_has_a_preview() {
    let world = World::new();
    let Company { account, .. } = Company::new(&world).await;
    let mut ada = Visitor::sign_in(&world, &account, &account.email).await;

    let form = ada.get("/roles/boss/edit").await.form("/edit").with(&[("permissions", "")]);
    let page = form.submit(&mut ada).await.says("Administrator rights").says("2 users lose:");
    page.confirm(&mut ada).await.says("The role boss was saved");
}

#[tokio::test]
async fn a_confirmation_does_not_hold_for_a_rule_that_has_changed() {
    let world = World::new();
    let Company { account, .. } = Company::new(&world).await;
    let mut ada = Visitor::sign_in(&world, &account, &account.email).await;

    let question = ada.post("/applications/vault/assign", &[("assignee", "cy")]).await.says("Gains:");
    account.send(&world, 0, "PATCH", "/clients/vault", json!({"access": {"everyone": true}})).await.is(200);

    let again = question.confirm(&mut ada).await.says("since the last preview").says("Loses:");
    again.confirm(&mut ada).await.says("was saved");
}

#[tokio::test]
async fn copying_roles_asks_again_if_those_of_either_user_have_changed() {
    let world = World::new();
    let Company { account, cy, .. } = Company::new(&world).await;
    for role in ["one", "two", "three"] {
        account.role(&world, role, &[]).await;
    }
    account.user(&world, "dee", &["one"]).await;
    let mut ada = Visitor::sign_in(&world, &account, &account.email).await;

    let mut question = ada.post(&format!("/users/{}/same-roles", cy.id), &[("colleague", "dee")]).await;
    for (user, role) in [("dee", "two"), ("cy", "three")] {
        account.ask(&world, 0, "PUT", &format!("/users/{user}/roles/{role}")).await.is(200);
        question = question.confirm(&mut ada).await.says("since the last preview").says(role);
    }
    question.confirm(&mut ada).await.says("now has the same roles");
}
