//! Roles: made, changed after the effect was told, given, taken back and deleted.

use support::console::Visitor;
use support::harness::World;

#[tokio::test]
async fn who_loses_something_is_told_before_a_role_is_saved() {
    let world = World::new();
    let account = world.account().await;
    let mut ada = Visitor::sign_in(&world, &account, &account.email).await;
    let new = [("name", "clerk"), ("permissions", "orders:read\r\norders:write")];
    ada.post("/new-role", &new).await.says("The role clerk was created");
    ada.post("/new-role", &new).await.answers(422, "A role with this name already exists");
    account.role(&world, "reader", &["orders:read"]).await;
    account.user(&world, "ann", &["clerk"]).await;
    account.user(&world, "ben", &["clerk", "reader"]).await;

    let revision = ada.get("/roles/clerk/edit").await.says("orders:write").field("revision");
    let change = [("revision", revision.as_str()), ("permissions", "orders:write")];
    let page = ada.post("/roles/clerk/edit", &change).await.says("<bdi>orders:read</bdi>");
    let page = page.says("Loses:").says("<bdi>ann</bdi></p>").says("<bdi>ben</bdi>, through the role reader");
    ada.get("/roles/clerk").await.says("?permission=orders:read");
    let told = page.field("told");
    let page = ada.post("/roles/clerk/edit", &[&change[..], &[("told", told.as_str())]].concat()).await;
    let page = page.says("The role clerk was saved");
    assert!(!page.text.contains("?permission=orders:read"));

    let undo = page.field("revision");
    let page = ada.post("/roles/clerk/restore", &[("revision", &undo)]).await;
    page.says("was undone").says("?permission=orders:read");
    // Another change was made since: that one is not taken back.
    let late = ada.post("/roles/clerk/restore", &[("revision", &undo)]).await;
    late.answers(412, "Someone else has changed this").answers(412, "/roles/clerk\">View current state");

    let page = ada.get("/roles/clerk/delete").await.says("<bdi>orders:write</bdi>").says("2 users lose:");
    let revision = page.field("revision");
    ada.post("/roles/clerk/delete", &[("revision", &revision)]).await.says("The role clerk was deleted");
    ada.get("/roles/clerk").await.answers(404, "There is no role");
}

#[tokio::test]
async fn two_who_edit_a_role_see_both_versions() {
    let world = World::new();
    let account = world.account().await;
    account.role(&world, "clerk", &["orders:read"]).await;
    let mut ada = Visitor::sign_in(&world, &account, &account.email).await;
    let mut eve = Visitor::sign_in(&world, &account, &account.email).await;
    let revision = ada.get("/roles/clerk/edit").await.field("revision");
    let change = |permissions| [("revision", revision.as_str()), ("permissions", permissions)];
    eve.post("/roles/clerk/edit", &change("orders:read orders:list")).await.says("The role clerk was saved");
    let page = ada.post("/roles/clerk/edit", &change("orders:read, orders:print")).await;
    let page = page.answers(412, "Save my version");
    let page = page.answers(412, "<code>orders:list</code> <span class=\"tag\">not in yours</span>");
    assert!(page.text.contains("orders:read, orders:print</textarea>"));
    let mine = [("revision", page.field("revision")), ("permissions", "orders:print".to_owned())];
    let mine = mine.each_ref().map(|(name, value)| (*name, value.as_str()));
    let page = ada.post("/roles/clerk/edit", &mine).await.says("The role clerk was saved");
    assert!(page.text.contains("orders:print") && !page.text.contains("orders:list"));
}

#[tokio::test]
async fn the_nearest_name_is_offered_for_a_misspelt_one() {
    let world = World::new();
    let account = world.account().await;
    account.role(&world, "clerk", &["orders:read"]).await;
    let annika = account.user(&world, "annika", &[]).await;
    let mut ada = Visitor::sign_in(&world, &account, &account.email).await;

    let typed = [("name", "helper"), ("permissions", "iam:user:read")];
    ada.post("/new-role", &typed).await.answers(422, "is not a built-in permission. Did you mean");
    let typed = [("name", "helper"), ("permissions", "orders:raed")];
    let page = ada.post("/new-role", &typed).await.says("Did you mean <code>orders:read</code>?");
    let told = page.field("told");
    // Whoever means it sends it again.
    let page = ada.post("/new-role", &[&typed[..], &[("told", told.as_str())]].concat()).await;
    page.says("The role helper was created");

    ada.get("/roles/clrek").await.answers(404, "clerk");
    let page = ada.post("/roles/clerk/add", &[("members", "anikka")]).await.answers(422, "<bdi>annika</bdi>");
    let meant = format!("user/{}", annika.id);
    page.answers(422, &format!("type=\"radio\" name=\"members.picked\" value=\"{meant}\""));
    let page =
        ada.post_and_confirm("/roles/clerk/add", &[("members", &meant)]).await.says("clerk was assigned to");
    let undo = ["members", "revision", "confirmed"].map(|name| (name, page.field(name)));
    let undo = undo.each_ref().map(|(name, value)| (*name, value.as_str()));
    ada.post("/roles/clerk/remove", &undo).await.says("clerk was removed from");
    // Somebody gives it once more: the old page does not take that back.
    ada.post_and_confirm("/roles/clerk/add", &[("members", "annika")]).await.says("clerk was assigned to");
    ada.post("/roles/clerk/remove", &undo).await.answers(412, "Someone else has changed this");
}

#[tokio::test]
async fn roles_are_for_those_who_may_see_them() {
    let world = World::new();
    let account = world.account().await;
    account.role(&world, "auditor", &["iam:roles:read"]).await;
    account.user(&world, "ann", &["auditor"]).await;
    account.user(&world, "ben", &[]).await;
    let mut ann = Visitor::sign_in(&world, &account, "ann").await;
    let page = ann.get("/roles").await.says("/roles/auditor\"");
    assert!(!page.text.contains("/new-role"));
    ann.get("/new-role").await.answers(403, "iam:roles:write");
    ann.post("/new-role", &[("name", "mine"), ("permissions", "*")]).await.answers(403, "iam:roles:write");
    let mut ben = Visitor::sign_in(&world, &account, "ben").await;
    assert!(!ben.get("/me").await.text.contains("/roles\""));
    for path in ["/roles", "/roles/auditor", "/roles/auditor/edit", "/roles/auditor/delete"] {
        ben.get(path).await.answers(403, "Access denied");
    }
}
