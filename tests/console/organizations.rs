//! Organizations: the console's section, and the pages of their own administrators.

use serde_json::{Value, json};
use support::client::Client;
use support::console::{Page, Visitor};
use support::harness::sending::send_mails_to;
use support::harness::{Account, Own, World, eventually};
use support::mailbox::Mailbox;
use support::organizations::verify_domain;

const ACME: &str = "/me/organizations/acme";

/// Creates Acme, with the administrator `ann` and the member `bo`, and Globex. Returns the ID of `bo`.
async fn furnish(client: &Client, account: &Account) -> String {
    for role in ["editor", "viewer", "internal"] {
        account.role(client, role, &[]).await;
    }
    account
        .send(client, 0, "PATCH", "/settings", json!({"organization_roles": ["editor", "viewer"]}))
        .await
        .is(200);
    for (slug, name) in [("acme", "Acme <b>"), ("globex", "Globex")] {
        account.send(client, 0, "POST", "/organizations", json!({"slug": slug, "name": name})).await.is(201);
    }

    for (name, grant) in [("ann", json!({"administrator": true})), ("bo", json!({"roles": ["viewer"]}))] {
        account.user(client, name, &[]).await;
        account.send(client, 0, "PUT", &format!("/organizations/acme/members/{name}"), grant).await.is(200);
    }
    find_user(client, account, "bo").await
}

async fn find_user(client: &Client, account: &Account, name: &str) -> String {
    account.ask(client, 0, "GET", &format!("/users/{name}")).await.is(200).text("id")
}

async fn read(client: &Client, account: &Account, path: &str) -> Value {
    account.ask(client, 0, "GET", &format!("/organizations/acme{path}")).await.is(200).json
}

fn code_in(page: &Page, id: &str) -> String {
    page.text.split(&format!("<code id=\"{id}\">")).nth(1).unwrap().split('<').next().unwrap().to_owned()
}

/// The first link whose URL ends with this.
fn link_in(page: &Page, end: &str) -> String {
    let mut links = page.text.split(" href=\"").skip(1).map(|rest| rest.split('"').next().unwrap());
    links
        .find(|link| link.ends_with(end))
        .unwrap_or_else(|| panic!("no link {end}: {}", page.text))
        .to_owned()
}

#[tokio::test]
async fn staff_create_find_change_and_delete_an_organization() {
    let world = World::new();
    let account = world.account().await;
    account.send(&world, 0, "POST", "/clients", json!({"id": "wiki", "name": "Wiki"})).await.is(201);
    let mut ada = Visitor::sign_in(&world, &account, &account.email).await;
    assert!(!ada.get("/organizations").await.says("No organizations yet").text.contains("Wiki"));

    let form = ada.get("/new-organization").await.form("/new-organization").with(&[("name", "Acme")]);
    form.clone().with(&[("slug", "Not a slug")]).submit(&mut ada).await.answers(422, "lowercase");
    let form = form.with(&[("slug", "acme"), ("attributes.1.name", "plan"), ("attributes.1.value", "pro")]);
    form.submit(&mut ada).await.says("No members yet");
    form.with(&[("name", "Other")]).submit(&mut ada).await.answers(422, "has or had this slug");

    for number in 0..50 {
        let new = json!({"slug": format!("b-{number:02}"), "name": "Customer"});
        account.send(&world, 0, "POST", "/organizations", new).await.is(201);
    }
    let first = ada.get("/organizations").await.says("admit everyone").says("Wiki").says("b-48");
    assert!(!first.text.contains("b-49"));
    ada.get("/organizations?after=b-48").await.says("b-49");
    assert!(!ada.get("/organizations?q=AC").await.says("acme").text.contains("b-00"));

    let settings = ada.get("/organizations/acme/settings").await.says("pro</textarea>").form("/settings");
    settings
        .clone()
        .with(&[("max_members", "5"), ("require", "aal2")])
        .submit(&mut ada)
        .await
        .says("were saved");
    settings.with(&[("name", "Late")]).submit(&mut ada).await.answers(422, "Someone else has changed");
    let stored = read(&world, &account, "").await;
    assert_eq!(
        json!([stored["name"], stored["max_members"], stored["require"], stored["attributes"]]),
        json!(["Acme", 5, "aal2", {"plan": "pro"}])
    );

    ada.get("/organizations/acme/delete")
        .await
        .says("Its users stay")
        .form("/delete")
        .submit(&mut ada)
        .await
        .says("was deleted");
    ada.get("/organizations/acme").await.answers(404, "does not exist");
}

#[tokio::test]
async fn staff_offer_roles_add_members_and_find_them_from_the_user() {
    let world = World::new();
    let account = world.account().await;
    let bo = furnish(&world, &account).await;
    account.role(&world, "auditor", &["iam:organizations:read"]).await;
    account.user(&world, "ida", &["auditor"]).await;
    let mut ada = Visitor::sign_in(&world, &account, &account.email).await;

    ada.post("/organization-roles", &[("organization_roles", "auditor")]).await.answers(422, "auditor");
    ada.post("/organization-roles", &[("organization_roles", "editor")]).await.says("were saved");

    let form = ada.get("/organizations/globex/add-member").await.form("/add-member");
    form.clone().with(&[("user", "nobody")]).submit(&mut ada).await.answers(422, "No user has");
    form.with(&[("user", "bo"), ("roles", "editor")]).submit(&mut ada).await.says("is now a member");
    ada.get(&format!("/users/{bo}")).await.says("/organizations/globex\"><bdi>Globex");

    let id = read(&world, &account, "").await["id"].as_str().unwrap().to_owned();
    assert!(ada.get(&format!("/groups/{id}")).await.path.ends_with("/organizations/acme"));

    let mut ida = Visitor::enter(&world, &account, "ida").await;
    for tab in ["", "/domains", "/sso", "/scim", "/audit", "/settings"] {
        let page = ida.get(&format!("/organizations/acme{tab}")).await.says("Acme");
        assert!(!page.text.contains("class=\"primary\"") && !page.text.contains("/invite"), "{tab}");
    }
    ida.post("/organizations/acme/domains", &[("domain", "acme.test")]).await.answers(403, "Access denied");
}

#[tokio::test]
async fn the_pages_of_an_organization_take_the_theme_of_the_application() {
    let world = World::new();
    let account = world.account().await;
    furnish(&world, &account).await;
    let theme = json!({"brand": {"name": "Trailhead"}, "css": "main { display: none }"});
    account.send(&world, 0, "PUT", "/themes/shop", theme).await.is(201);
    let client = json!({"id": "shop", "name": "Shop", "home_page": "https://shop.test/", "theme": "shop"});
    account.send(&world, 0, "POST", "/clients", client).await.is(201);

    let mut ann = Visitor::sign_in(&world, &account, "ann").await;
    ann.get(&format!("{ACME}?client_id=shop")).await.says("Trailhead").says("/_portal.css?theme=shop");
}

#[tokio::test]
async fn an_administrator_manages_the_members_of_her_own_organization_only() {
    let world = World::new();
    let account = world.account().await;
    let bo = furnish(&world, &account).await;
    let mut ann = Visitor::sign_in(&world, &account, "ann").await;

    assert!(!ann.get("/me/organizations").await.says("/organizations/acme\"").text.contains("Globex"));
    assert!(!ann.get(ACME).await.says("Acme &#60;b&#62;").says("2 members").text.contains("<b></bdi>"));
    assert!(!ann.get(&format!("{ACME}?q=bo")).await.says("viewer").text.contains("(you)"));
    for path in ["globex", "globex/settings", "initech"] {
        assert_eq!(ann.get(&format!("/me/organizations/{path}")).await.status, 404);
    }
    assert_eq!(ann.post("/me/organizations/globex/domains", &[("domain", "x.test")]).await.status, 404);
    assert_eq!(ann.get("/organizations/acme").await.status, 403);

    let member = format!("{ACME}/members/{bo}");
    let form = ann.get(&member).await.form(&bo);
    form.clone().with(&[("roles", "internal")]).submit(&mut ann).await.answers(422, "no longer available");
    form.with(&[("roles", "editor")]).submit(&mut ann).await.says("editor");

    let own = format!("{ACME}/members/{}", find_user(&world, &account, "ann").await);
    ann.post(&own, &[]).await.answers(422, "needs an administrator");
    ann.post(&format!("{own}/remove"), &[]).await.answers(422, "needs an administrator");

    // A member who is no administrator gets her list, without a way to manage.
    let page = Visitor::enter(&world, &account, "bo").await.get(ACME).await.says("editor");
    assert!(page.path.ends_with("/organizations") && !page.text.contains("Manage"));

    ann.post(&format!("{member}/remove"), &[]).await.says("bo was removed").says("1 member");
    let log = ann.get(&format!("{ACME}/audit")).await.says("removed").says("Our staff");
    assert!(!log.text.contains(&account.email) && !log.text.contains("Globex"));
}

#[tokio::test]
async fn an_administrator_changes_only_the_name_and_the_requirement_which_then_binds_her() {
    let world = World::new();
    let account = world.account().await;
    furnish(&world, &account).await;
    let limits = json!({"max_members": 5, "attributes": {"plan": "secret-plan"}});
    account.send(&world, 0, "PATCH", "/organizations/acme", limits).await.is(200);
    let mut ann = Visitor::sign_in(&world, &account, "ann").await;

    let page = ann.get(&format!("{ACME}/settings")).await;
    assert!(!page.text.contains("secret-plan"));
    let mut form = page.form("/settings").with(&[("name", "Acme Ltd"), ("require", "aal2")]);
    form.values.extend(
        [("max_members", "9"), ("attributes", "{}")].map(|(name, value)| (name.to_owned(), value.to_owned())),
    );
    form.submit(&mut ann)
        .await
        .answers(403, "Acme Ltd requires two-step verification")
        .answers(403, "Set it up");

    let stored = read(&world, &account, "").await;
    assert_eq!(json!([stored["max_members"], stored["attributes"]]), json!([5, {"plan": "secret-plan"}]));
}

#[tokio::test]
async fn invitations_are_sent_and_revoked() {
    let own = Own::start(1, "").await;
    let mailbox = Mailbox::open().await;
    send_mails_to(&own.nodes[0], &mailbox.url()).await;
    let account = Account::open(&own).await;
    furnish(&own, &account).await;
    let mut ann = Visitor::enter(&own, &account, "ann").await;

    let form = ann.get(&format!("{ACME}/invite")).await.form("/invite").with(&[("roles", "editor")]);
    form.clone()
        .with(&[("emails", "cy@x.example, <i>")])
        .submit(&mut ann)
        .await
        .answers(422, "&#60;i&#62; is not an email");
    let many: Vec<_> = (0..101).map(|number| format!("p{number}@x.example")).collect();
    form.clone()
        .with(&[("emails", &many.join(" "))])
        .submit(&mut ann)
        .await
        .answers(422, "No more invitations");

    let page = form.with(&[("emails", "cy@x.example")]).submit(&mut ann).await.says("cy@x.example");
    assert!(!page.text.contains("/link?"));
    eventually("the invitation", async || mailbox.mails().pop()).await;

    let id = read(&own, &account, "/invitations").await["items"][0]["id"].as_str().unwrap().to_owned();
    let page =
        ann.post(&format!("{ACME}/revoke-invitation"), &[("invitation", &id)]).await.says("was revoked");
    assert!(!page.text.contains("cy@x.example"));
}

#[tokio::test]
async fn sso_is_set_up_after_a_domain_and_required_only_after_a_sign_in_through_it() {
    let world = World::new();
    let account = world.account().await;
    furnish(&world, &account).await;
    let mut ann = Visitor::sign_in(&world, &account, "ann").await;
    let mut ada = Visitor::enter(&world, &account, &account.email).await;

    ann.get(&format!("{ACME}/new-sso/entra/oidc")).await.says("Verify a domain first");
    ann.post(&format!("{ACME}/domains"), &[("domain", "not a domain")]).await.answers(422, "Enter a domain");
    let page = ann.post(&format!("{ACME}/domains"), &[("domain", "@Acme.test")]).await.says("Not verified");
    assert_eq!(code_in(&page, "record-name-1"), "_domain-verification.acme.test");
    assert!(!page.text.contains("skip_dns"));
    assert_eq!(
        ann.post(&format!("{ACME}/domains/acme.test/verify"), &[("skip_dns", "true")]).await.status,
        403
    );
    ada.post("/organizations/acme/domains/acme.test/verify", &[("skip_dns", "true")])
        .await
        .says("is verified");

    for guide in ["entra", "okta", "google", "other"] {
        ann.get(&format!("{ACME}/new-sso/{guide}/saml")).await.says("ACS URL");
    }
    let setup = ann.get(&format!("{ACME}/new-sso/entra/oidc")).await.says("App registrations");
    let form = setup.form("/oidc").with(&[("client_id", "app"), ("client_secret", "a-secret-value")]);
    let rejected =
        form.clone().with(&[("tenant", "../x")]).submit(&mut ann).await.answers(422, "Enter the tenant ID");
    assert!(!rejected.text.contains("a-secret-value"));
    let page = form
        .with(&[("tenant", "72f988bf-0000-41af-91ab-2d7cd011db47")])
        .submit(&mut ann)
        .await
        .says("Test sign-in");
    assert_eq!(code_in(&page, "redirect-uri"), code_in(&setup, "redirect-uri"));

    let mapping = page.form("/mapping").with(&[("map.1.value", "Writers"), ("map.1.role", "internal")]);
    mapping.submit(&mut ann).await.answers(422, "no longer available");
    mapping.with(&[("map.1.role", "editor")]).submit(&mut ann).await.says("were saved");
    let edit = ann.get(&format!("{ACME}/sso/sso/edit")).await.form("/edit");
    edit.with(&[("name", "Acme SSO"), ("create", "")]).submit(&mut ann).await.says("Acme SSO");
    let stored = read(&world, &account, "/identity-providers/sso").await;
    assert_eq!(json!([stored["create"], stored["groups"]["map"]]), json!([false, {"Writers": "editor"}]));

    ann.post(&format!("{ACME}/require-sso"), &[("require_sso", "true")])
        .await
        .answers(422, "first sign in with SSO");
    ada.post("/organizations/acme/require-sso", &[("require_sso", "true")]).await.says("SSO is now required");
    ann.post(&format!("{ACME}/sso/sso/delete"), &[]).await.answers(422, "Stop requiring SSO first");
}

#[tokio::test]
async fn a_scim_key_is_shown_once_and_its_groups_get_roles() {
    let world = World::new();
    let account = world.account().await;
    furnish(&world, &account).await;
    verify_domain(&world, &account, "acme", "acme.test").await;
    let mut ann = Visitor::sign_in(&world, &account, "ann").await;

    let form = ann.get(&format!("{ACME}/scim")).await.says("Set up SCIM").form("/scim");
    let key = code_in(&form.submit(&mut ann).await.says("/scim/v2"), "key");
    assert_eq!(code_in(&form.submit(&mut ann).await, "key"), key, "sent twice, it creates one");

    let group = world
        .post(1, "/scim/v2/Groups")
        .by(&key)
        .json(&json!({"displayName": "Writers"}))
        .await
        .is(201)
        .text("id");
    let page = ann.get(&format!("{ACME}/scim")).await.says("Writers");
    assert!(!page.text.contains(&key));
    ann.post(&link_in(&page, &group), &[("roles", "editor")]).await.says("editor");

    ann.post(&link_in(&page, "/revoke"), &[]).await.says("No valid key");
    world.get(2, "/scim/v2/Users").by(&key).await.is(401);
    ann.post(&link_in(&page, "/delete"), &[]).await.says("Set up SCIM");
    assert!(!ann.get(&format!("{ACME}/audit")).await.says("Writers").text.contains("directory"));
}

#[tokio::test]
async fn the_way_back_to_an_application_survives_tabs_and_forms() {
    let world = World::new();
    let account = world.account().await;
    furnish(&world, &account).await;
    let client = json!({"id": "orders", "name": "Orders", "home_page": "https://orders.example/home"});
    account.send(&world, 0, "POST", "/clients", client).await.is(201);
    let mut ann = Visitor::sign_in(&world, &account, "ann").await;

    assert!(!ann.get(&format!("{ACME}?client_id=unknown")).await.says("Members").text.contains("Back to"));
    ann.get(&format!("{ACME}?client_id=orders")).await.says("Back to Orders");
    ann.post(&format!("{ACME}/domains"), &[("domain", "acme.test")])
        .await
        .says("https://orders.example/home\">Back to Orders");
}
