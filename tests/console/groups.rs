//! Groups, and the form of earlier releases that assigns a role to each member.

use serde_json::json;
use support::console::Visitor;
use support::harness::World;

use crate::user::undo;

#[tokio::test]
async fn a_role_is_given_to_a_whole_group_and_taken_back_from_those_who_got_it() {
    let world = World::new();
    let account = world.account().await;
    account.role(&world, "clerk", &["orders:read"]).await;
    account.user(&world, "ann", &["clerk"]).await;
    account.user(&world, "ben", &[]).await;
    let mut ada = Visitor::sign_in(&world, &account, &account.email).await;
    let page = ada.post("/new-group", &[("name", "<b>Sales</b>")]).await.says("&#60;b&#62;Sales");
    let group = page.path.strip_prefix(&format!("/console/{}", account.id)).unwrap().to_owned();
    ada.post("/new-group", &[("name", "<B>sales</B>")])
        .await
        .answers(422, "A group with this name already exists");
    ada.get("/groups").await.says("&#60;b&#62;Sales");
    let at = |verb: &str| format!("{group}/{verb}");
    ada.post(&at("add"), &[("members", "ann")]).await.says("was added to");
    let added = ada.post(&at("add"), &[("who", "ben")]).await.says("was added to");

    let page = ada.post(&at("add-role"), &[("role", "clerk")]).await.says("assigned to 1 member");
    ada.get("/check?who=ben&permission=orders:read").await.says("Allowed.");
    let before = [("role", page.field("role")), ("then", page.field("then"))];
    let before = before.each_ref().map(|(name, value)| (*name, value.as_str()));
    ada.post(&at("restore-role"), &before).await.says("were restored");
    ada.get("/check?who=ben&permission=orders:read").await.says("Denied.");
    ada.post(&at("remove-role"), &[("role", "clerk")]).await.says("removed from 1 member");
    ada.post(&at("add-role"), &[("role", "clrek")]).await.answers(422, "Did you mean");

    let revision = ada.get(&at("edit")).await.says("curl -X PATCH").field("revision");
    let change = |name| [("revision", revision.as_str()), ("name", name)];
    ada.post(&at("edit"), &change("Sales")).await.says("The group was saved");
    ada.post(&at("edit"), &change("Shop")).await.answers(412, "Save my version");
    // Another name of the group says nothing of its members.
    undo(&mut ada, &added).await.says("was removed from");
    ada.get(&at("delete")).await.says("Its members are not deleted");
    ada.post(&at("delete"), &[]).await.says("was deleted");
    ada.get(&group).await.answers(404, "This group does not exist");
}

#[tokio::test]
async fn groups_are_for_those_who_may_see_them() {
    let world = World::new();
    let account = world.account().await;
    account.user(&world, "ben", &[]).await;
    let mut ben = Visitor::sign_in(&world, &account, "ben").await;
    assert!(!ben.get("/me").await.text.contains("/groups\""));
    ben.get("/groups").await.answers(403, "Access denied");
    ben.post("/new-group", &[("name", "Mine")]).await.answers(403, "iam:groups:write");
}

/// A group may be called like the id of another one.
#[tokio::test]
async fn no_group_is_taken_for_another() {
    let world = World::new();
    let account = world.account().await;
    let ann = account.user(&world, "ann", &[]).await;
    let sales = account.send(&world, 0, "POST", "/groups", json!({"name": "Sales"})).await.is(201).text("id");
    account.send(&world, 1, "POST", "/groups", json!({"name": sales})).await.is(201);
    let mut ada = Visitor::sign_in(&world, &account, &account.email).await;
    let add = format!("/users/{}/add-group", ann.id);
    ada.post(&add, &[("group", &sales)]).await.answers(422, "matches two groups");
}
