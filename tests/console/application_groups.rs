//! Who may sign in to a new application, and which groups it gets.

use serde_json::{Value, json};
use support::console::{Page, Visitor};
use support::form::Form;
use support::harness::{Account, World};

const URL: &str = "https://product.stories.test";

async fn create_group(world: &World, account: &Account, name: &str) -> String {
    account.send(world, 0, "POST", "/groups", json!({"name": name})).await.is(201).text("id")
}

async fn stored(world: &World, account: &Account, id: &str) -> Value {
    account.ask(world, 1, "GET", &format!("/clients/{id}")).await.is(200).json
}

fn form_with(page: &Page, control: &str) -> Form {
    page.forms().into_iter().find(|form| form.controls.iter().any(|name| name == control)).unwrap()
}

#[tokio::test]
async fn each_new_application_gets_its_home_page_and_its_groups() {
    let world = World::new();
    let account = world.account().await;
    let sales = create_group(&world, &account, "Sales, North").await;
    let mut ada = Visitor::sign_in(&world, &account, &account.email).await;

    let home = ("home_page", URL);
    for (kind, own) in [
        ("web", &[home, ("redirect_uris", URL)][..]),
        ("browser", &[home, ("redirect_uris", URL)]),
        ("device", &[home]),
        ("saml", &[home, ("source", "later")]),
        ("ldap", &[home]),
        ("proxy", &[("origins", URL)]),
        ("grafana", &[home]),
        ("aws", &[home]),
    ] {
        let form = ada.get(&format!("/new-application?type={kind}")).await.form(kind);
        let form = form.with(own).with(&[("name", kind), ("id", kind), ("allow", "groups")]);
        form.submit(&mut ada).await.answers(422, "Select at least one group");
        form.with(&[("groups", &sales)]).submit(&mut ada).await.says("created");

        let client = stored(&world, &account, kind).await;
        let rule = &client["access"];
        assert_eq!((&rule["everyone"], &rule["groups"]), (&json!(false), &json!([sales])), "{kind}");
        assert_eq!(client["home_page"], URL, "{kind}");
    }
}

#[tokio::test]
async fn forms_of_earlier_releases_allow_the_same_users() {
    let world = World::new();
    let account = world.account().await;
    let mut ada = Visitor::sign_in(&world, &account, &account.email).await;

    for (kind, id, switch, everyone, users) in [
        ("web", "web", "", Value::Null, Value::Null),
        ("grafana", "grafana", "", Value::Null, Value::Null),
        ("ldap", "closed", "", json!(false), json!([account.root])),
        ("ldap", "open", "true", json!(true), json!([])),
    ] {
        let form =
            [("name", id), ("id", id), ("everyone", switch), ("redirect_uris", URL), ("home_page", URL)];
        ada.post(&format!("/new-application/{kind}"), &form).await.says("Application created");

        let rule = stored(&world, &account, id).await["access"].take();
        assert_eq!((&rule["everyone"], &rule["users"]), (&everyone, &users), "{id}");
    }
}

#[tokio::test]
async fn a_warning_stays_until_the_groups_of_the_recipe_are_shared() {
    const WARNING: &str = "does not get the group “\u{2068}grafana-admins";
    let world = World::new();
    let account = world.account().await;
    let platform = create_group(&world, &account, "Platform").await;
    let admins = create_group(&world, &account, "grafana-admins").await;
    let mut ada = Visitor::sign_in(&world, &account, &account.email).await;

    let form = ada.get("/new-application?type=grafana").await.says("grants rights to").form("grafana");
    let typed = [("id", "grafana"), ("home_page", URL), ("allow", "groups"), ("groups", &platform)];
    form.with(&typed).submit(&mut ada).await.says(WARNING);
    ada.get("/applications/grafana?tab=access").await.says(WARNING).says("?tab=claims#groups");

    let page = ada.get("/applications/grafana?tab=claims").await.says(WARNING).says("Groups in tokens");
    let form = form_with(&page, "share");
    form.submit(&mut ada).await.says("no changes");
    let unknown = form.clone().with(&[("share", "only"), ("shared_groups", "Nobody")]);
    unknown.submit(&mut ada).await.answers(422, "id=\"shared_groups-error\"");

    let both = [("share", "only"), ("shared_groups", &platform), ("shared_groups", &admins)];
    let page = form.with(&both).submit(&mut ada).await.says("was saved");
    assert!(!page.text.contains(WARNING));
    assert_eq!(stored(&world, &account, "grafana").await["shared_groups"].as_array().unwrap().len(), 2);

    page.form("/restore").submit(&mut ada).await.says(WARNING);
}

#[tokio::test]
async fn the_tile_is_saved_with_the_settings_and_by_the_access_form_of_earlier_releases() {
    let world = World::new();
    let account = world.account().await;
    account.send(&world, 0, "POST", "/clients", json!({"id": "wiki", "name": "Wiki"})).await.is(201);
    let mut ada = Visitor::sign_in(&world, &account, &account.email).await;

    let page = ada.get("/applications/wiki").await.says("has no tile");
    let form = form_with(&page, "hidden").with(&[("description", "Notes"), ("hidden", "true")]);
    let page = form.submit(&mut ada).await.says("was saved");
    let launcher = stored(&world, &account, "wiki").await["launcher"].take();
    assert_eq!((&launcher["description"], &launcher["hidden"]), (&json!("Notes"), &json!(true)));

    let revision = ada.get(&page.path).await.field("revision");
    let released = [
        ("everyone", "true"),
        ("assurance", "aal1"),
        ("share", "all"),
        ("description", "Pages"),
        ("revision", &revision),
    ];
    ada.post("/applications/wiki/access", &released).await.says("was saved");
    let client = stored(&world, &account, "wiki").await;
    assert_eq!(
        (&client["shared_groups"], &client["launcher"]["description"]),
        (&json!("all"), &json!("Pages"))
    );
    assert_ne!(client["launcher"]["hidden"], true);
}
