//! Groups in groups, roles of groups and on resources, and the attributes of users.

use serde_json::json;
use support::console::Visitor;
use support::harness::{Account, World};

use crate::user::undo;

/// The path of a new group's page.
async fn group(world: &World, account: &Account, name: &str) -> String {
    let id = account.send(world, 0, "POST", "/groups", json!({"name": name})).await.is(201).text("id");
    format!("/groups/{id}")
}

#[tokio::test]
async fn a_role_of_a_group_reaches_the_members_of_its_groups_and_pages_say_how() {
    let world = World::new();
    let account = world.account().await;
    account.role(&world, "clerk", &["orders:read"]).await;
    let ann = account.user(&world, "ann", &[]).await;
    let (staff, sales) = (group(&world, &account, "Staff").await, group(&world, &account, "Sales").await);
    let shop = json!({"id": "shop", "name": "Shop", "access": {"groups": ["Staff"]}});
    account.send(&world, 0, "POST", "/clients", shop).await.is(201);
    let mut ada = Visitor::sign_in(&world, &account, &account.email).await;
    let check = "/check?who=ann&permission=orders:read";

    ada.post(&format!("{sales}/add"), &[("members", "ann")]).await.says("was added to");
    ada.post_and_confirm(&format!("{staff}/add-group"), &[("group", "Sales")]).await.says("was added to");
    ada.post(&format!("{sales}/add-group"), &[("group", "Staff")]).await.answers(422, "so it cannot contain");
    ada.post(&format!("{sales}/add-group"), &[("group", "Sales")])
        .await
        .answers(422, "cannot contain itself");
    let form = ada.get(&format!("{staff}/bind")).await.form("/bind");
    let question = form.with(&[("role", "clerk")]).submit(&mut ada).await;
    question.confirm(&mut ada).await.says("was assigned to").says("Assigned directly");

    let inherited = ada.get(&sales).await.says("Member of").says("Through ").says("<bdi>Shop</bdi>");
    assert!(!inherited.text.contains("/unbind"));
    let user = format!("/users/{}", ann.id);
    ada.get(&user).await.says("<bdi>Staff</bdi></a></div>").says("<code>orders:read</code>");
    ada.get(check).await.says("Allowed.").says("<bdi>Staff</bdi>");
    ada.get("/check?permission=orders:read").await.says("through <bdi>Staff</bdi>");
    ada.get("/roles/clerk").await.says("<bdi>Staff</bdi>").says("All resources");
    ada.get("/roles/clerk/delete").await.says("Loses:").says("1 binding to a group");
    ada.get(&format!("{sales}/delete")).await.says("<bdi>clerk</bdi>").says("Shop");
    let log = ada.get("/audit").await;
    log.says("added the group <b><bdi>Sales</bdi></b> to the group <b><bdi>Staff</bdi></b>")
        .says("<b><bdi>clerk</bdi></b> to the group <b><bdi>Staff</bdi></b>");

    for (verb, fields) in
        [("unbind", [("role", "clerk"), ("on", "*")].as_slice()), ("remove-group", &[("group", "Sales")])]
    {
        let removed = ada.post_and_confirm(&format!("{staff}/{verb}"), fields).await.says("was removed from");
        ada.get(check).await.says("Denied.");
        undo(&mut ada, &removed).await.says("role=\"status\">The ");
        ada.get(check).await.says("Allowed.");
    }
}

#[tokio::test]
async fn a_role_on_a_resource_counts_only_there_and_undo_keeps_its_expiry() {
    let world = World::new();
    let account = world.account().await;
    account.role(&world, "writer", &["record:write", "iam:users:read"]).await;
    let ann = account.user(&world, "ann", &[]).await;
    let mut ada = Visitor::sign_in(&world, &account, &account.email).await;
    let [bind, unbind] = ["bind", "unbind"].map(|verb| format!("/users/{}/{verb}", ann.id));
    let fields = |role, on, day| [("role", role), ("on", on), ("expires_at", day)];

    for (role, on, day, error) in [
        ("wirter", "record/42", "", "There is no role"),
        ("writer", "record", "", "id=\"on-error\""),
        ("writer", "user/1", "", "is reserved"),
        ("writer", "*", "2099-03-31", "can expire"),
        ("writer", "record/42", "soon", "This is not a date"),
        ("writer", "record/42", "2020-01-01", "must be in the future"),
    ] {
        ada.post(&bind, &fields(role, on, day)).await.answers(422, error);
    }
    let end = "2099-03-31T23:59:59.000Z";
    let added = ada.post_and_confirm(&bind, &fields("writer", "record/42", "2099-03-31")).await;
    added.says("<bdi>record/42</bdi>").says(end);
    ada.get("/check?who=ann&permission=write&resource=record/42").await.says("Allowed.").says("Granted by");
    ada.get("/check?who=ann&permission=write&resource=record/41").await.says("Denied.").says("do not apply");
    ada.get("/check?who=ann&permission=record:write").await.says("Denied.");
    ada.get("/check?who=ann&permission=iam:users:read&resource=record/42").await.says("never grants");
    ada.get("/check?who=ann&resource=record/42").await.says("<code>record:write</code>");
    ada.get("/check?permission=write&resource=record/42").await.says("<bdi>ann</bdi>");
    ada.get("/check?who=ann&permission=write&resource=42").await.answers(422, "a type and an ID");

    let removed =
        ada.post_and_confirm(&unbind, &[("role", "writer"), ("on", "record/42")]).await.says("No roles yet");
    undo(&mut ada, &removed).await.says(end);

    let mut own = Visitor::sign_in(&world, &account, "ann").await;
    own.post(&bind, &fields("writer", "record/*", "")).await.answers(403, "iam:roles:assign");
}

#[tokio::test]
async fn attributes_are_edited_as_rows_and_a_change_of_somebody_else_is_not_lost() {
    let world = World::new();
    let account = world.account().await;
    let ann = account.user(&world, "ann", &[]).await;
    let mut ada = Visitor::sign_in(&world, &account, &account.email).await;
    let path = format!("/users/{}/attributes", ann.id);
    // Forms of earlier releases have one field with JSON.
    let first = |json| [("revision", "0"), ("attributes", json)];

    ada.post(&path, &first("{")).await.answers(422, "not a JSON object");
    ada.post(&path, &first("[1]")).await.answers(422, "not a JSON object");
    let saved = ada.post(&path, &first(r#"{"team": "<b>Sales", "floor": 3}"#)).await;
    let saved = saved.says("<bdi>&#60;b&#62;Sales</bdi>").says("<bdi>3</bdi>");
    ada.post(&path, &first("{}")).await.answers(412, "Save my version");

    let same = ada.get(&path).await.form("/attributes");
    same.submit(&mut ada).await.says("Nothing was changed");
    assert!(!undo(&mut ada, &saved).await.says("was undone").text.contains("Sales</bdi>"));

    let form = ada.get(&path).await.form("/attributes").with(&[
        ("attributes.1.name", "sites"),
        ("attributes.1.type", "List"),
        ("attributes.1.value", "Oslo\r\nBergen"),
        ("attributes.2.name", "floor"),
        ("attributes.2.type", "Number"),
    ]);
    form.submit(&mut ada).await.answers(422, "Enter a number").answers(422, "Bergen");
    form.with(&[("attributes.2.value", "4")]).submit(&mut ada).await.says("were saved");
    let form = ada.get(&path).await.form("/attributes");
    form.with(&[("attributes.1.remove", "on")]).submit(&mut ada).await.says("were saved");
    assert_eq!(account.ask(&world, 1, "GET", &path).await.is(200).json, json!({"sites": ["Oslo", "Bergen"]}));
}

#[tokio::test]
async fn a_removal_from_a_group_lists_the_direct_grants_that_stay() {
    let world = World::new();
    let account = world.account().await;
    account.role(&world, "deployer", &["deploy:production"]).await;
    let ann = account.user(&world, "ann", &["deployer"]).await;
    let team = account.send(&world, 0, "POST", "/groups", json!({"name": "Team"})).await.is(201).text("id");
    account.ask(&world, 0, "PUT", "/groups/Team/members/users/ann").await.is(200);
    let binding = json!({"principal": "users/ann", "role": "deployer", "on": "site/shop"});
    account.send(&world, 0, "POST", "/bindings", binding).await.is(201);
    let client = json!({"name": "Ledger", "access": {"users": ["ann"]}});
    account.send(&world, 0, "POST", "/clients", client).await.is(201);

    let mut ada = Visitor::sign_in(&world, &account, &account.email).await;
    let question = ada.post(&format!("/users/{}/remove-group", ann.id), &[("group", &team)]).await;
    let question = question.says("which stay: deployer, deployer on ").says("site/shop").says("Ledger");
    question.confirm(&mut ada).await.says("was removed from");
}
