//! The tab Claims of an application, and the settings for applications with special needs.

use serde_json::json;
use support::console::Visitor;
use support::harness::World;

const TAB: &str = "/applications/wiki?tab=claims";
const EDITOR: &str = "/applications/wiki/claims";

#[tokio::test]
async fn mappings_are_added_ordered_edited_previewed_and_removed() {
    let world = World::new();
    let account = world.account().await;
    let mut ada = Visitor::sign_in(&world, &account, &account.email).await;
    account.send(&world, 0, "POST", "/clients", json!({"id": "wiki", "name": "Wiki"})).await.is(201);
    account.send(&world, 0, "POST", "/groups", json!({"name": "Staff"})).await.is(201);
    let stored = async || account.ask(&world, 1, "GET", "/clients/wiki").await.is(200).json["claims"].take();

    let tab = ada.get(TAB).await.says("Add claim");
    assert!(!tab.text.contains("name=\"from\""), "the form is not part of the tab");
    let form =
        ada.get(EDITOR).await.form("/claims").with(&[("name", "sub"), ("from", "number"), ("number", "ten")]);
    let page = form.submit(&mut ada).await.answers(422, "id=\"number-error\"");
    let form = page.form("/claims").with(&[("number", "10")]);
    let page = form.submit(&mut ada).await.answers(422, "<code>sub</code> is reserved");
    page.form("/claims").with(&[("name", "quota")]).submit(&mut ada).await.says("was saved");
    let stale = ada.post("/applications/wiki/claims/arrange", &[("revision", "1"), ("remove", "0")]).await;
    stale.answers(422, "Someone else has changed");
    let second = [("name", "team"), ("key", "team"), ("if_group", "Staff")];
    let form = ada.get(EDITOR).await.form("/claims").with(&second);
    form.clone().with(&[("if_role", "none")]).submit(&mut ada).await.answers(422, "id=\"if_role-error\"");
    let page = form.submit(&mut ada).await.says("User attribute team for the group Staff");
    let revision = page.field("revision");
    ada.post("/applications/wiki/claims/arrange", &[("revision", &revision), ("raise", "1")])
        .await
        .says("was saved");
    let claims = stored().await;
    assert_eq!((&claims[0]["from"], &claims[1]["value"]), (&json!("attributes.team"), &json!(10)));

    let form = ada.get(&format!("{TAB}&edit=0")).await.form("edit=0");
    form.submit(&mut ada).await.says("no changes");
    let form = ada.get(&format!("{EDITOR}?edit=1")).await.form("edit=1").with(&[("from", "text")]);
    form.clone().with(&[("value", "unlimited")]).submit(&mut ada).await.says("was saved");
    form.with(&[("value", "none")]).submit(&mut ada).await.answers(422, "Someone else has changed");
    ada.get(&format!("{TAB}&user=me&scope=openid"))
        .await
        .says("<ins>  <b>&#34;quota&#34;</b>: <i>&#34;unlimited");
    assert!(!ada.get(&format!("{TAB}&token=access_token")).await.says("client_id").text.contains("<ins>"));
    let revision = ada.get(&format!("{TAB}&user=nobody")).await.says("There is no user").field("revision");

    let page =
        ada.post("/applications/wiki/claims/arrange", &[("revision", &revision), ("remove", "0")]).await;
    assert_eq!(stored().await[0]["name"], "quota");
    page.form("/restore").submit(&mut ada).await.says("was undone");
    assert_eq!(stored().await[0]["name"], "team");
}

#[tokio::test]
async fn the_form_of_earlier_releases_still_adds_mappings() {
    let world = World::new();
    let account = world.account().await;
    let mut ada = Visitor::sign_in(&world, &account, &account.email).await;
    account.send(&world, 0, "POST", "/clients", json!({"id": "wiki", "name": "Wiki"})).await.is(201);

    for (from, value) in [("value", "{\"a\": 1}"), ("attribute", "team")] {
        let revision = ada.get(TAB).await.field("revision");
        let form =
            [("name", from), ("from", from), ("value", value), ("in", "userinfo"), ("revision", &revision)];
        ada.post(EDITOR, &form).await.says("was saved");
    }
    let claims = account.ask(&world, 1, "GET", "/clients/wiki").await.is(200).json["claims"].take();
    assert_eq!((&claims[0]["value"], &claims[1]["from"]), (&json!({"a": 1}), &json!("attributes.team")));

    // The new form cannot express an object, and keeps it.
    ada.get(&format!("{EDITOR}?edit=0")).await.form("edit=0").submit(&mut ada).await.says("no changes");
}

#[tokio::test]
async fn the_preview_finds_a_user_by_name() {
    let world = World::new();
    let account = world.account().await;
    let mut ada = Visitor::sign_in(&world, &account, &account.email).await;
    account.send(&world, 0, "POST", "/clients", json!({"id": "wiki", "name": "Wiki"})).await.is(201);
    for (name, first) in [("crossi", "Carla"), ("mrossi", "Marco")] {
        let user = json!({"name": name, "first_name": first, "last_name": "Rossi", "passwordless": true});
        account.send(&world, 0, "POST", "/users", user).await.is(201);
    }

    ada.get(&format!("{TAB}&user=Carla+Rossi&scope=openid+profile")).await.says("<i>&#34;crossi&#34;</i>");
    let page = ada.get(&format!("{TAB}&user=Rossi")).await.says("Carla Rossi").says("Marco Rossi");
    assert!(!page.text.contains("id=\"claims\""));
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
