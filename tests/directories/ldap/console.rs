//! LDAP applications in the console, and app passwords in My account.

use serde_json::json;
use support::console::Visitor;
use support::harness::{PASSWORD, World};

use super::Company;

/// The text of the element with this ID.
fn shown(page: &str, id: &str) -> String {
    let (_, rest) =
        page.split_once(&format!("<code id=\"{id}\"")).unwrap_or_else(|| panic!("no {id} in {page}"));
    rest.split(['>', '<']).nth(1).unwrap().to_owned()
}

#[tokio::test]
async fn a_new_application_shows_values_that_bind() {
    let it = Company::new().await;
    let mut ada = Visitor::sign_in(&World::new(), &it.account, &it.account.email).await;
    let form = ada
        .get("/new-application?type=ldap")
        .await
        .form("ldap")
        .with(&[("name", "Mail"), ("allow", "everyone")]);
    form.clone().with(&[("id", "Mail")]).submit(&mut ada).await.answers(422, "lower case");
    let page =
        form.with(&[("id", "mail"), ("posix", "true")]).submit(&mut ada).await.says("Application created");
    let mut reader = it.bound(&shown(&page.text, "ldap-bind-dn"), &shown(&page.text, "client-secret")).await;
    let found =
        reader.search(&shown(&page.text, "ldap-users"), "&(objectClass=posixAccount)(uid=cleo)", &[]).await;
    assert_eq!(found.names(), "cleo");
    ada.get("/applications?type=ldap").await.says("Mail");
}

#[tokio::test]
async fn ldap_is_added_to_an_application_and_removed() {
    let it = Company::new().await;
    let git = json!({"id": "git", "name": "Git", "redirect_uris": ["https://git.stories.test/callback"]});
    it.send("POST", "/clients", git).await.is(201);
    let mut ada = Visitor::sign_in(&World::new(), &it.account, &it.account.email).await;
    let dn = it.dn("cleo").replace("dc=wiki", "dc=git");
    let form = ada.get("/applications/git?tab=ldap").await.form("/settings");
    let page = form.with(&[("ldap", "true")]).submit(&mut ada).await.says("cn=reader,dc=git");
    assert!(it.binds(&dn, PASSWORD).await);
    page.form("/settings").with(&[("ldap", "")]).submit(&mut ada).await.says("was saved");
    assert!(!it.binds(&dn, PASSWORD).await);
}

#[tokio::test]
async fn the_attributes_of_users_are_served_once_both_ranges_are_entered() {
    let it = Company::new().await;
    let mut ada = Visitor::sign_in(&World::new(), &it.account, &it.account.email).await;
    let form = ada.get("/applications/wiki?tab=ldap").await.form("/settings");
    let form = form.with(&[
        ("posix", "true"),
        ("user_attributes", "true"),
        ("min_uid", "1000"),
        ("max_uid", "1999"),
    ]);

    form.clone().submit(&mut ada).await.answers(422, "between 1 and");
    form.with(&[("min_gid", "500"), ("max_gid", "599")]).submit(&mut ada).await.says("was saved");

    let ranges = json!({"min_uid": 1000, "max_uid": 1999, "min_gid": 500, "max_gid": 599});
    assert_eq!(it.call("GET", "/clients/wiki").await.json["ldap"]["user_attributes"], ranges);
}

#[tokio::test]
async fn a_user_creates_an_app_password_and_either_side_revokes_it() {
    let (it, world) = (Company::new().await, World::new());
    let mut cleo = Visitor::sign_in(&world, &it.account, "cleo").await;
    assert!(!cleo.get("/me/applications").await.text.contains("App passwords"));
    let mut ann = Visitor::sign_in(&world, &it.account, "ann").await;
    let mut passwords = Vec::new();
    for label in ["<Phone>", ""] {
        let page = ann
            .post("/me/app-password", &[("client", "wiki"), ("label", label)])
            .await
            .says("not shown again");
        passwords.push(shown(&page.text, "app-password"));
        assert!(it.binds(&it.dn(&shown(&page.text, "login")), passwords.last().unwrap()).await);
    }
    let listed = it.call("GET", "/users/ann/app-passwords").await;
    let [first, second] = [0, 1].map(|index| listed.items()[index]["id"].as_str().unwrap());
    assert!(!ann.get("/me/applications").await.says("App passwords").text.contains("<Phone>"));
    assert_eq!(cleo.post("/me/revoke-app-password", &[("id", first)]).await.status, 404);
    ann.post("/me/revoke-app-password", &[("id", first)]).await.says("App password removed");

    let mut ada = Visitor::sign_in(&world, &it.account, &it.account.email).await;
    let user = format!("/users/{}", it.call("GET", "/users/ann").await.text("id"));
    let revoke = format!("{user}/app-passwords/{second}/revoke");
    ada.get(&format!("{user}?tab=security")).await.says(&revoke);
    ada.get(&revoke).await.form("/revoke").submit(&mut ada).await.says("was revoked");
    for password in passwords {
        assert!(!it.binds(&it.dn("ann"), &password).await);
    }

    it.change_wiki(json!({"access": {"assurance": "aal2"}})).await;
    ann.post("/me/app-password", &[("client", "wiki")])
        .await
        .answers(422, "Wiki requires two-step verification");
}

#[tokio::test]
async fn app_passwords_that_required_mfa_pauses_are_counted_and_marked() {
    let it = Company::new().await;
    let world = World::new();
    let password = it.app_password("ann").await;
    let mut ada = Visitor::sign_in(&world, &it.account, &it.account.email).await;
    let mut ann = Visitor::sign_in(&world, &it.account, "ann").await;
    let security = format!("/users/{}?tab=security", it.call("GET", "/users/ann").await.text("id"));
    ada.get("/settings").await.says("<dt>Paused now</dt><dd>0</dd><dt>Would pause</dt><dd>1</dd>");
    assert!(it.call("GET", "/users/ann/app-passwords").await.items()[0].get("paused_reason").is_none());

    let required = json!({"second_factor": {"required": true, "grace_days": 0}, "confirm": true});
    it.send("PATCH", "/settings", required).await.is(200);

    assert!(!it.binds(&it.dn("ann"), &password).await);
    assert_eq!(it.call("GET", "/users/ann/app-passwords").await.items()[0]["paused_reason"], "mfa_required");
    ada.get("/settings").await.says("<dt>Paused now</dt><dd>1</dd><dt>Would pause</dt><dd>0</dd>");
    ada.get(&security).await.says("Paused").says("created without MFA");
    ann.get("/me/applications").await.says("requires two-step verification");
}

#[tokio::test]
async fn the_page_of_a_group_warns_of_a_name_that_ldap_takes_for_another() {
    let it = Company::new().await;
    let older = it.group("Domain Admins", &[]).await;
    let newer = it.group("Domain  Admins", &[]).await;
    let mut ada = Visitor::sign_in(&World::new(), &it.account, &it.account.email).await;
    ada.get(&format!("/groups/{newer}")).await.says("LDAP cannot tell this name");
    assert!(!ada.get(&format!("/groups/{older}")).await.text.contains("LDAP cannot tell"));
}
