//! Identity providers and the identities of a user.

use serde_json::json;
use support::console::Visitor;
use support::harness::{PASSWORD, World};
use support::providers::settings;
use support::receiver::receiver;

#[tokio::test]
async fn a_provider_is_created_tested_changed_and_deleted() {
    let world = World::new();
    let account = world.account().await;
    let mut ada = Visitor::sign_in(&world, &account, &account.email).await;
    ada.get("/identity-providers").await.says("No identity providers yet");
    let apple =
        ada.get("/new-identity-provider?type=apple").await.says("/providers/apple/callback").form("/apple");
    let apple =
        apple.with(&[("client_id", "c"), ("team_id", "T"), ("key_id", "K"), ("private_key", "hunter2")]);
    let refused = apple.submit(&mut ada).await.answers(422, "content of the .p8 file");
    assert!(!refused.text.contains("hunter2") && refused.text.contains("Enter it again"));

    let (issuer, form) = (receiver(), ada.get("/new-identity-provider?type=oidc").await.form("/oidc"));
    let form = form.with(&[
        ("name", "<b>Corp"),
        ("issuer", &issuer),
        ("client_id", "c"),
        ("client_secret", "hunter2"),
    ]);
    form.clone().with(&[("domains", "@x")]).submit(&mut ada).await.answers(422, "is not a domain");
    let form = form.with(&[("create", "true"), ("update_profile", "")]);
    let page = form
        .submit(&mut ada)
        .await
        .says("/providers/sso/callback")
        .says("gets a user here")
        .says("Not updated");
    assert!(!page.text.contains("hunter2") && !page.text.contains("<b>Corp"));
    form.submit(&mut ada).await.says("was created");
    form.with(&[("name", "Other")]).submit(&mut ada).await.answers(422, "Another provider has this ID");
    ada.get("/new-identity-provider?type=oidc").await.says("/providers/sso-2/callback");
    let path = "/identity-providers/sso";
    ada.post(&format!("{path}/test"), &[]).await.says("The test failed");

    // The Access tab warns of what a provider decides.
    let group =
        account.send(&world, 0, "POST", "/groups", json!({"name": "On call"})).await.is(201).text("id");
    account.send(&world, 0, "POST", "/clients", json!({"id": "wiki", "name": "Wiki"})).await.is(201);
    ada.get("/applications/wiki?tab=access").await.says("Anyone with an account at an identity provider");
    account.send(&world, 0, "PATCH", "/clients/wiki", json!({"access": {"groups": [group]}})).await.is(200);
    let edit = ada.get(&format!("{path}/edit")).await.form("/edit");
    for (name, error) in [("", "Choose a group for"), ("Nobody", "There is no group")] {
        let wrong = edit.clone().with(&[("map.1.value", "ops"), ("map.1.group", name)]);
        wrong.submit(&mut ada).await.answers(422, error).answers(422, "value=\"ops\"");
    }
    // Forms of earlier releases have all rows in one field.
    let saved = edit
        .clone()
        .with(&[("map", "cn=ops,dc=x -> on call\r\n"), ("name", "Corp"), ("structured", "true")])
        .submit(&mut ada)
        .await;
    saved.says("cn=ops,dc=x").says("On call");
    let rows = ada.get(&format!("{path}/edit")).await.form("/edit");
    rows.with(&[("map.2.value", "a->b"), ("map.2.group", "On call")]).submit(&mut ada).await.says("a-&#62;b");
    let rows = ada.get(&format!("{path}/edit")).await.form("/edit");
    let page = rows.with(&[("map.1.remove", "on")]).submit(&mut ada).await.says("was saved");
    assert!(!page.text.contains("a-&#62;b"));
    assert_eq!(account.ask(&world, 1, "GET", path).await.is(200).json["groups"]["structured"], true);
    assert_eq!(
        account.ask(&world, 1, "GET", path).await.is(200).json["groups"]["map"]["cn=ops,dc=x"],
        group.as_str()
    );
    ada.get("/applications/wiki?tab=access").await.says("An identity provider sets the members");
    let stale =
        edit.with(&[("client_secret", "hunter3")]).submit(&mut ada).await.answers(412, "Someone else");
    assert!(!stale.text.contains("hunter3"));

    account.role(&world, "iam", &["iam:*"]).await;
    account.user(&world, "ida", &["iam"]).await;
    let mut ida = Visitor::enter(&world, &account, "ida").await;
    assert!(!ida.get(path).await.says("Redirect URI").text.contains("/edit"));
    for verb in ["edit", "disable", "delete"] {
        ida.post(&format!("{path}/{verb}"), &[]).await.answers(403, "Access denied");
    }

    ada.get(&format!("{path}/disable")).await.says("is signed out at once");
    ada.post(&format!("{path}/disable"), &[]).await.says("Nobody can sign in through");
    ada.post(&format!("{path}/enable"), &[]).await.says("was enabled");
    ada.get("/audit?about=identity-provider/sso").await.says("created the identity provider");
    ada.get(&format!("/groups/{group}")).await.says("An identity provider maps this group");
    account.ask(&world, 0, "PUT", &format!("/groups/{group}/members/users/me")).await.is(200);
    let question = ada.get(&format!("{path}/delete")).await;
    question.says("all its identities are deleted").says("1 membership in its mapped groups stays");
    ada.post(&format!("{path}/delete"), &[]).await.says("was deleted").says("No identity providers yet");
}

#[tokio::test]
async fn an_identity_is_linked_and_removed() {
    let world = World::new();
    let account = world.account().await;
    let send = async |path, body| account.send(&world, 0, "POST", path, body).await.is(201);
    send("/identity-providers", settings("corp", &json!({"exclusive": true}))).await;
    send("/users", json!({"name": "ben", "password": PASSWORD})).await;
    send("/users/ben/identities", json!({"provider": "corp", "subject": "taken"})).await;
    let ann =
        format!("/users/{}", send("/users", json!({"name": "ann", "passwordless": true})).await.text("id"));
    let mut ada = Visitor::sign_in(&world, &account, &account.email).await;
    ada.get(&format!("{ann}?tab=security")).await.says("Link identity").says("No password is set");

    let form =
        ada.get(&format!("{ann}/add-identity")).await.form("/add-identity").with(&[("provider", "corp")]);
    form.clone()
        .with(&[("subject", "taken")])
        .submit(&mut ada)
        .await
        .answers(422, "Another user has this identity");
    let page = form
        .with(&[("subject", "<i>42")])
        .submit(&mut ada)
        .await
        .says("only at an identity provider that enforces SSO");
    assert!(!page.text.contains("<i>42") && !page.text.contains("No password is set"));
    ada.get(&format!("{ann}/export")).await.says(r#""subject":"<i>42""#);

    let id =
        account.ask(&world, 1, "GET", &format!("{ann}/identities")).await.is(200).items()[0]["id"].clone();
    let remove = format!("{ann}/identities/{}/remove", id.as_str().unwrap());
    let form = ada.get(&remove).await.says("disable the user too").form("/remove");
    form.submit(&mut ada).await.says("The identity was removed");
    form.submit(&mut ada).await.says("The identity was removed");
    ada.get(&format!("{ann}?tab=activity"))
        .await
        .says("linked an identity at")
        .says("removed the identity of");
}

#[tokio::test]
async fn enforced_sso_covers_whole_domains_unless_a_program_has_set_it_up() {
    const WARNING: &str = "SSO is not enforced for users who have never signed in";

    let world = World::new();
    let account = world.account().await;
    for (name, domain) in [("ann", "acme.test"), ("bo", "globex.test")] {
        let user = json!({"name": name, "email": format!("{name}@{domain}"), "password": PASSWORD});
        account.send(&world, 0, "POST", "/users", user).await.is(201);
    }
    let by_program = settings("acme", &json!({"exclusive": true, "domains": ["acme.test"]}));
    account.send(&world, 0, "POST", "/identity-providers", by_program).await.is(201);
    let mut ada = Visitor::sign_in(&world, &account, &account.email).await;

    let form = ada.get("/identity-providers/acme/edit").await.form("/edit");
    form.with(&[("name", "Acme")]).submit(&mut ada).await.says(WARNING).says("ann@acme.test");
    account.sign_in(&world, 1, "ann", PASSWORD).await.is(200);

    let form = ada.get("/identity-providers/acme/edit").await.form("/edit");
    let saved = form.with(&[("enforce_for_domains", "true")]).submit(&mut ada).await.says("Not linked yet");
    assert!(!saved.text.contains(WARNING));
    account.sign_in(&world, 1, "ann", PASSWORD).await.is(401);

    let form = ada.get("/identity-providers/acme/edit").await.form("/edit");
    form.clone().with(&[("exempt_emails", "ann")]).submit(&mut ada).await.answers(422, "email addresses");
    form.with(&[("exempt_emails", "ann@acme.test")]).submit(&mut ada).await.says("Exempt from SSO");
    account.sign_in(&world, 1, "ann", PASSWORD).await.is(200);

    // Turning it on in the console is enough, also for a provider that a program has created.
    let by_program = settings("globex", &json!({"domains": ["globex.test"]}));
    account.send(&world, 0, "POST", "/identity-providers", by_program).await.is(201);
    let form = ada.get("/identity-providers/globex/edit").await.form("/edit");
    form.with(&[("exclusive", "true")]).submit(&mut ada).await.says("everybody in its domains");
    account.sign_in(&world, 1, "bo", PASSWORD).await.is(401);

    let form = ada.get("/new-identity-provider?type=google").await.form("/google");
    let typed =
        [("client_id", "c"), ("client_secret", "s"), ("domains", "third.test"), ("exclusive", "true")];
    form.with(&typed).submit(&mut ada).await.says("everybody in its domains");
}
