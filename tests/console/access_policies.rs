//! Networks and access policies, from a template to enforcement.

use serde_json::json;
use support::browser::posted;
use support::console::Visitor;
use support::harness::World;

use super::applications::copied;

#[tokio::test]
async fn pasted_ranges_are_split_and_a_bad_one_is_named() {
    let world = World::new();
    let account = world.account().await;
    let mut ada = Visitor::sign_in(&world, &account, &account.email).await;
    ada.get("/networks").await.says("<code>127.0.0.1</code>, which is in no network");

    let bad = [("name", "office"), ("ranges", "192.0.2.1, 10.0.0.1/8 # Lisbon")];
    ada.post("/new-network", &bad)
        .await
        .answers(422, "“10.0.0.1/8” has host bits")
        .answers(422, "# Lisbon</textarea>");

    let pasted = "# Lisbon, Porto\r\n\u{feff}192.0.2.1,192.0.2.2; 10.0.0.0/8\t127.0.0.1 # here\n\n192.0.2.1";
    let page = ada.post("/new-network", &[("name", "office"), ("ranges", pasted)]).await;
    page.says("has no IPv6 range").says("which is in the network office");
    let stored = account.ask(&world, 1, "GET", "/networks/office").await.is(200).json;
    assert_eq!(stored["ranges"], json!(["10.0.0.0/8", "127.0.0.1/32", "192.0.2.1/32", "192.0.2.2/32"]));
    ada.get("/search?q=10.1.2.3").await.says("/networks/office");

    ada.post("/new-network", &[("name", "office"), ("ranges", "::1")]).await.answers(422, "Another network");
    ada.post("/networks/office/delete", &[]).await.says("No networks yet");
}

#[tokio::test]
async fn the_template_for_administration_cannot_lock_its_author_out() {
    let world = World::new();
    let account = world.account().await;
    let mut ada = Visitor::sign_in(&world, &account, &account.email).await;
    let start = "/new-network?template=admin-networks";
    ada.get("/access-policies").await.says("No access policies yet").says(start);

    let network =
        ada.get(start).await.form("/new-network").with(&[("name", "vpn"), ("ranges", "192.0.2.0/24")]);
    let policy = network.submit(&mut ada).await.form("/new-access-policy");
    policy
        .submit(&mut ada)
        .await
        .says("Deny access to administration outside the network vpn.")
        .says("Report-only");

    let enforce = "/access-policies/admin-networks/enforce";
    let form = ada.get(enforce).await.says("would lock you out").form("/enforce");
    form.submit(&mut ada).await.answers(409, "lock you out");

    let form = ada.get("/networks/vpn/edit").await.form("/edit");
    form.with(&[("ranges", "127.0.0.1")]).submit(&mut ada).await.says("was saved");
    let form = ada.get(enforce).await.says("No application session will end").form("/enforce");
    let stop = form.submit(&mut ada).await.says("is now enforced").form("/report-only");

    let form = ada.get("/networks/vpn/edit").await.says("takes effect at once").form("/edit");
    form.with(&[("ranges", "192.0.2.9")]).submit(&mut ada).await.answers(422, "Nothing was saved");
    let test = "/policy-test?target=administration&assurance=aal1&address=";
    for (address, text) in [("127.0.0.1", "Allowed."), ("", "Stops it"), ("nowhere", "Enter one IP address")]
    {
        ada.get(&format!("{test}{address}")).await.says(text);
    }

    stop.submit(&mut ada).await.says("now only reports");
    ada.get(test).await.says("Allowed.").says("Would stop it");
    ada.post("/access-policies/admin-networks/delete", &[]).await.says("No access policies yet");
}

#[tokio::test]
async fn a_policy_shows_where_it_matters_and_survives_its_form() {
    let world = World::new();
    let account = world.account().await;
    let mut ada = Visitor::sign_in(&world, &account, &account.email).await;
    let mail = json!({"id": "imap", "name": "Mail", "ldap": {}, "access": {"everyone": true}});
    account.send(&world, 0, "POST", "/clients", mail).await.is(201);
    let group = account.send(&world, 0, "POST", "/groups", json!({"name": "Staff"})).await.is(201).text("id");

    let form = ada.get("/new-access-policy?template=recent-sign-in").await.form("/new-access-policy");
    form.submit(&mut ada).await.answers(422, "Choose an application");
    let form = form.with(&[
        ("name", "hourly"),
        ("applications", "Mail"),
        ("except_groups", "Staff"),
        ("require", "aal2"),
    ]);
    let sentence = "Require MFA and a sign-in every hour for Mail, except for members of Staff.";
    form.submit(&mut ada).await.says(sentence).says("stops LDAP binds");
    for path in ["/applications/imap?tab=access", "/search?q=hour", &format!("/groups/{group}")] {
        ada.get(path).await.says(sentence);
    }
    ada.get("/applications/imap/delete").await.says("listed in the access policy hourly");
    ada.get("/policy-test?application=imap&assurance=aal2&age=2h").await.says("more recent sign-in");

    let edit = ada.get("/access-policies/hourly/edit").await.form("/edit");
    edit.submit(&mut ada).await.says(sentence);
    let enforce = ada.get("/access-policies/hourly/enforce").await.form("/enforce");
    let config =
        json!({"version": 1, "access_policies": {"hourly": {"applications": "all", "require": "phr"}}});
    account.send(&world, 0, "POST", "/config/apply", json!({"config": config})).await.is(200);
    enforce.submit(&mut ada).await.answers(412, "Someone else");
    let conflict = edit.with(&[("require", "deny")]).submit(&mut ada).await;
    conflict.answers(412, "Require a passkey for all applications.").answers(412, "Managed as code");
}

#[tokio::test]
async fn a_reader_of_settings_sees_no_other_names_and_changes_nothing() {
    let world = World::new();
    let account = world.account().await;
    account.role(&world, "reader", &["iam:settings:read"]).await;
    account.user(&world, "ann", &["reader"]).await;
    account.send(&world, 0, "POST", "/groups", json!({"name": "Merger"})).await.is(201);
    let policy = json!({"applications": "all", "except_groups": ["Merger"], "require": "aal2"});
    account.send(&world, 0, "PUT", "/access-policies/mfa", policy).await.is(201);

    let mut ann = Visitor::sign_in(&world, &account, "ann").await;
    let page = ann.get("/access-policies/mfa").await.says("Require MFA for all applications");
    assert!(!page.text.contains("Merger") && !page.text.contains("/enforce"));
    ann.post("/access-policies/mfa/delete", &[]).await.answers(403, "iam:settings:write");
}

#[tokio::test]
async fn an_edit_asks_before_it_ends_sessions() {
    for (path, change) in [
        ("/networks/office/edit", ("ranges", "192.0.2.9")),
        ("/access-policies/inside/edit", ("place", "everywhere")),
    ] {
        let world = World::new();
        let account = world.account().await;
        let mut ada = Visitor::sign_in(&world, &account, &account.email).await;
        account.send(&world, 0, "PUT", "/networks/office", json!({"ranges": ["127.0.0.1"]})).await.is(201);
        let policy =
            json!({"applications": "all", "outside": ["office"], "require": "deny", "state": "enforced"});
        account.send(&world, 0, "PUT", "/access-policies/inside", policy).await.is(201);

        account.role(&world, "billing", &["invoices:write"]).await;
        let form = ada.get("/new-application?type=machine").await.form("machine");
        let page = form.with(&[("name", "Worker"), ("roles", "billing")]).submit(&mut ada).await;
        let [id, secret] = ["Client ID", "Client secret"].map(|label| copied(&page, label));
        let grant = [
            ("client_id", id.as_str()),
            ("client_secret", secret.as_str()),
            ("grant_type", "client_credentials"),
        ];
        posted(world.post(1, format!("/oidc/{}/token", account.id)), &grant).await.is(200);
        ada.get(path).await.form("/edit").submit(&mut ada).await.says("was saved");

        let mut edit = ada.get(path).await.form("/edit").with(&[change]);
        for _ in 0..2 {
            edit = edit.submit(&mut ada).await.answers(422, "1 application session of").form("/edit");
        }
        edit.with(&[("ends_sessions", "true")]).submit(&mut ada).await.says("was saved");
    }
}
