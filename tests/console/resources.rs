//! Resources are registered, changed and deleted, and every answer of Check access counts their ancestors.

use conclave::http::query::encode;
use serde_json::json;
use support::console::{Page, Visitor};
use support::form::unescape;
use support::harness::World;

/// The URL behind "Next".
#[track_caller]
fn find_next(page: &Page) -> String {
    let (before, _) =
        page.text.split_once(">Next</a>").unwrap_or_else(|| panic!("no next page: {}", page.text));
    unescape(before.rsplit("href=\"").next().unwrap().split('"').next().unwrap())
}

#[tokio::test]
async fn a_resource_with_any_id_is_registered_changed_and_deleted() {
    let world = World::new();
    let account = world.account().await;
    let mut ada = Visitor::sign_in(&world, &account, &account.email).await;
    let id = "../a b&c?<i>#%";
    let query = encode(&[("type", "record"), ("id", id)]);

    ada.get("/resources").await.says("No resources yet").says("/access/v1/evaluation");
    let new = ada.get("/new-resource").await.form("/new-resource").with(&[
        ("type", "record"),
        ("id", id),
        ("parents", " folder/7 "),
        ("attributes.1.name", "status"),
        ("attributes.1.value", "draft"),
    ]);
    for (field, text) in [("type", "user"), ("id", "*"), ("parents", "folder"), ("parents", "folder/*")] {
        let form = new.clone().with(&[(field, text)]);
        form.submit(&mut ada).await.answers(422, &format!("id=\"{field}-error\""));
    }
    let created = new.submit(&mut ada).await.says("was registered").says("<bdi>folder/7</bdi>");
    assert!(!created.says("<bdi>draft</bdi>").text.contains("<i>"));
    ada.post("/new-resource", &[("type", "record"), ("id", id)]).await.answers(422, "already registered");
    ada.get("/resources").await.says("<bdi>folder/7</bdi>");
    ada.get("/resource?type=folder&id=7").await.says("Not registered").says("<bdi>record/../a b");

    let record = format!("record/{id}");
    let cycle = [("type", "folder"), ("id", "7"), ("parents", record.as_str())];
    ada.post("/new-resource", &cycle).await.answers(422, "id=\"parents-error\"");
    ada.post("/new-resource", &[("type", "folder"), ("id", "7")]).await.says("was registered");
    ada.get("/resources/delete?type=folder&id=7").await.answers(409, "move or delete these first");

    let edit = ada.get(&format!("/resources/edit?{query}")).await.form("/edit");
    edit.submit(&mut ada).await.says("Nothing was changed");
    edit.clone().with(&[("parents", "folder/8")]).submit(&mut ada).await.says("was saved");
    let conflict = edit.with(&[("parents", "folder/9")]).submit(&mut ada).await.answers(412, "folder/8");
    conflict.form("/edit").submit(&mut ada).await.says("<bdi>folder/9</bdi>").says("<bdi>draft</bdi>");

    let question = ada.get(&format!("/resources/delete?{query}")).await.says("cannot be undone");
    question.form("/delete").submit(&mut ada).await.says("was deleted");
    ada.get(&format!("/resource?{query}")).await.says("Not registered");

    // Spaces belong to a known ID.
    let actions = json!([
        {"action": "set_resource", "type": "odd", "id": "a"},
        {"action": "set_resource", "type": "odd", "id": "a ", "parents": [{"type": "odd", "id": "z "}]},
    ]);
    account.send(&world, 0, "POST", "/transactions", json!({"actions": actions})).await.is(200);
    ada.get("/resource?type=odd&id=a%20").await.says("<bdi>odd/z </bdi>");
    let edit = ada.get("/resources/edit?type=odd&id=a%20").await.form("/edit");
    edit.submit(&mut ada).await.says("Nothing was changed");
    let question = ada.get("/resources/delete?type=odd&id=a%20").await;
    question.form("/delete").submit(&mut ada).await.says("was deleted");
    ada.get("/resources/edit?type=odd&id=a%20").await.answers(404, "not registered");
    ada.get("/resources/edit?type=odd&id=a").await.says("<bdi>odd/a</bdi>");

    // With `folder:*` alone, nobody registers a record.
    account.role(&world, "filer", &["iam:resources:*", "folder:*"]).await;
    account.user(&world, "ben", &["filer"]).await;
    let mut ben = Visitor::sign_in(&world, &account, "ben").await;
    ben.post("/new-resource", &[("type", "record"), ("id", "1")]).await.answers(422, "record:*");
    assert!(!ben.get("/resource?type=folder&id=7").await.says(">Edit<").text.contains("<h2>Roles</h2>"));
}

#[tokio::test]
async fn every_answer_counts_ancestors_and_lists_are_paged() {
    let world = World::new();
    let account = world.account().await;
    account.role(&world, "reader", &["record:read"]).await;
    account.role(&world, "owner-of-all", &["*"]).await;
    for name in ["ann", "ben"] {
        account.user(&world, name, &[]).await;
    }
    let inside = |kind: &str, id: String, folder: &str| {
        let parents = json!([{"type": "folder", "id": folder}]);
        json!({"action": "set_resource", "type": kind, "id": id, "parents": parents})
    };
    let mut actions: Vec<_> = (0..51).map(|n| inside("record", format!("{n:02}"), "inner")).collect();
    actions.extend([
        inside("folder", "inner".to_owned(), "top"),
        inside("record", "apart".to_owned(), "other"),
        json!({"action": "create_binding", "principal": "users/ann", "role": "reader", "on": "folder/top"}),
        json!({"action": "create_binding", "principal": "users/ben", "role": "owner-of-all", "on": "folder/other"}),
    ]);
    account.send(&world, 0, "POST", "/transactions", json!({"actions": actions})).await.is(200);
    let mut ada = Visitor::sign_in(&world, &account, &account.email).await;

    let allowed = ada.get("/check?who=ann&permission=read&resource=record/07").await.says("Allowed.");
    allowed.says("<bdi>folder/top</bdi>").says(">Inherited<");
    let denied = ada.get("/check?who=ann&permission=read&resource=record/apart").await.says("Denied.");
    denied.says("“folder/top” does not apply here").says("Roles that have the permission");
    ada.get("/check?who=ann&resource=record/07").await.says("<code>record:read</code>").says("folder/top");
    ada.get("/check?who=ann&resource=record/apart")
        .await
        .says("has no permissions")
        .says("/v1/search/action");
    ada.get("/check?who=ben&resource=folder/other").await.says("<code>*</code>").says("never grants");
    ada.get("/check?who=ben&resource=record/apart").await.says("<code>record:*</code>");

    let holders = ada.get("/check?permission=read&resource=record/07").await.says("1 role binding grants");
    assert!(
        !holders.says("/access/v1/search/subject").says("<bdi>ann</bdi>").text.contains("<bdi>ben</bdi>")
    );
    let file = ada.get("/check.csv?permission=read&resource=record/07").await;
    assert!(!file.says(r#""ann","reader","folder/top""#).text.contains("owner-of-all"));
    ada.get("/resource?type=record&id=07").await.says("Inherited roles").says("<bdi>ann</bdi>");

    for (path, prefix) in [
        ("/check?who=ann&permission=read&resource=record", "record/"),
        ("/check?who=ann&permission=record:read&resource=record/*", "record/"),
        ("/resource?type=folder&id=inner", "record/"),
        ("/resources?type=record", ""),
    ] {
        let [last, following] = [49, 50].map(|n| format!("<bdi>{prefix}{n}</bdi>"));
        let first = ada.get(path).await.says(&last);
        let second = ada.get(&find_next(&first)).await.says(&following);

        assert!(!first.text.contains(&following) && !second.text.contains(&last), "{path}");
        assert!(!second.text.contains(">Next</a>") && !second.text.contains("record/apart"), "{path}");
    }
    ada.get("/check?who=ann&permission=write&resource=record").await.says("Denied.");
}

#[tokio::test]
async fn a_deletion_can_remove_the_roles_on_the_resource() {
    let world = World::new();
    let account = world.account().await;
    account.role(&world, "reader", &["record:read"]).await;
    account.user(&world, "ann", &[]).await;
    let actions = json!([
        {"action": "set_resource", "type": "record", "id": "1"},
        {"action": "create_binding", "principal": "users/ann", "role": "reader", "on": "record/1"},
    ]);
    account.send(&world, 0, "POST", "/transactions", json!({"actions": actions})).await.is(200);
    let mut ada = Visitor::sign_in(&world, &account, &account.email).await;

    ada.get("/resources/delete?type=record&id=1").await.says("name=\"delete_bindings\"");
    let fields = [("type", "record"), ("id", "1"), ("delete_bindings", "true")];
    ada.post("/resources/delete", &fields).await.says("was deleted");

    ada.get("/check?who=ann&permission=read&resource=record/1").await.says("Denied.");
}
