//! The tab Claims of an application, and the settings for applications with special needs.

use serde_json::json;

use super::Visitor;
use crate::harness::World;

const TAB: &str = "/applications/wiki?tab=claims";

#[tokio::test]
async fn mappings_are_added_ordered_edited_previewed_and_removed() {
    let world = World::new();
    let account = world.account().await;
    let mut ada = Visitor::sign_in(&world, &account, &account.email).await;
    account.send(&world, 0, "POST", "/clients", json!({"id": "wiki", "name": "Wiki"})).await.is(201);
    account.send(&world, 0, "POST", "/groups", json!({"name": "Staff"})).await.is(201);
    let stored = async || account.ask(&world, 1, "GET", "/clients/wiki").await.is(200).json["claims"].take();

    let form = ada.get(TAB).await.form("/claims").with(&[("name", "sub"), ("value", "10")]);
    let page = form.submit(&mut ada).await.answers(422, "<code>sub</code> is reserved");
    let page = page.form("/claims").with(&[("name", "quota")]).submit(&mut ada).await.says("was saved");
    let stale = ada.post("/applications/wiki/claims/arrange", &[("revision", "1"), ("remove", "0")]).await;
    stale.answers(422, "Someone else has changed");
    let second = [("name", "team"), ("from", "attribute"), ("value", "team"), ("if_group", "Staff")];
    let page = page.form("/claims").with(&second).submit(&mut ada).await.says("Group: Staff");
    let revision = page.field("revision");
    ada.post("/applications/wiki/claims/arrange", &[("revision", &revision), ("raise", "1")])
        .await
        .says("was saved");
    let claims = stored().await;
    assert_eq!((&claims[0]["from"], &claims[1]["value"]), (&json!("attributes.team"), &json!(10)));

    let form = ada.get(&format!("{TAB}&edit=0")).await.form("edit=0");
    form.submit(&mut ada).await.says("no changes");
    let form = ada.get(&format!("{TAB}&edit=1")).await.form("edit=1");
    form.with(&[("value", "unlimited")]).submit(&mut ada).await.says("was saved");
    ada.get(&format!("{TAB}&user=me&scope=openid")).await.says("quota&#34;: &#34;unlimited");
    let revision = ada.get(&format!("{TAB}&user=nobody")).await.says("There is no user").field("revision");

    let page =
        ada.post("/applications/wiki/claims/arrange", &[("revision", &revision), ("remove", "0")]).await;
    assert_eq!(stored().await[0]["name"], "quota");
    page.form("/restore").submit(&mut ada).await.says("was undone");
    assert_eq!(stored().await[0]["name"], "team");
}

#[tokio::test]
async fn an_application_in_a_private_network_keeps_its_old_secret() {
    const SECRET: &str = "the-secret-from-another-provider";
    let world = World::new();
    let account = world.account().await;
    let mut ada = Visitor::sign_in(&world, &account, &account.email).await;
    let typed = [("name", "Wiki"), ("id", "wiki"), ("redirect_uris", "http://wiki.stories.test/callback")];
    let form = ada.get("/new-application?type=web").await.form("web").with(&typed);
    let page = form.submit(&mut ada).await.answers(422, "allow_http");
    let form = page.form("web").with(&[("allow_http", "true"), ("client_secret", "short")]);
    let page = form.submit(&mut ada).await.answers(422, "id=\"client_secret-error\"");
    page.form("web")
        .with(&[("client_secret", SECRET)])
        .submit(&mut ada)
        .await
        .says("Application created")
        .says(SECRET);

    let page = ada.get("/applications/wiki").await.says("unverified email addresses");
    let form = page.form("/settings").with(&[("logout_uris", "http://wiki.stories.test/")]);
    form.submit(&mut ada).await.says("was saved");
    let form = ada.get("/applications/wiki?tab=flows").await.form("/settings").with(&[("allow_http", "")]);
    form.submit(&mut ada).await.answers(422, "id=\"allow_http-error\"");
}
