//! The organizations of a Keycloak realm.

use serde_json::json;
use support::harness::{Account, World};
use support::scim::column;

const ACME: &str = "724abf18-3d1b-4f72-976d-1439192f1624";

/// In the form that Keycloak 26.7 exports. A file that somebody has written may lack the IDs, as Globex and Cleo do.
fn realm() -> String {
    let user =
        |name: &str| json!({"username": name, "email": format!("{name}@example.com"), "enabled": true});
    let member = |name: &str| json!({"username": name, "membershipType": "UNMANAGED"});
    let mut ann = user("ann");
    ann["id"] = json!("5d0c1f2e-6a1b-4c3d-8e4f-0123456789a1");

    let acme = json!({
        "id": ACME, "name": "Acme Inc.", "alias": "Acme_Inc", "enabled": true, "attributes": {"plan": ["pro"]},
        "domains": [{"name": "acme.example", "verified": true}, {"name": "acme.test", "verified": false}],
        "members": [member("ann"), member("cleo"), member("gone")],
    });
    let globex = json!({"name": "globex", "members": [member("cleo")]});
    let namesake = json!({"name": "Other", "alias": "acme.inc", "members": [member("ann")]});
    let initech = json!({"name": "initech", "enabled": false, "members": [member("ann")]});
    json!({"realm": "shop", "users": [ann, user("cleo")], "organizations": [acme, globex, namesake, initech]})
        .to_string()
}

async fn list(world: &World, account: &Account, path: &str, field: &str) -> Vec<String> {
    let mut values = column(&account.ask(world, 1, "GET", path).await.is(200).json["items"], field);
    values.sort();
    values
}

#[tokio::test]
async fn a_realm_brings_its_organizations_with_domains_and_members() {
    let world = World::new();
    let account = world.account().await;

    account.import(&world, "dry_run=true").file("shop-realm.json", realm()).run().await;
    assert!(list(&world, &account, "/organizations", "slug").await.is_empty());
    let import = account.import(&world, "").file("shop-realm.json", realm()).run().await;

    let acme = account.ask(&world, 2, "GET", "/organizations/acme-inc").await.is(200).json;
    assert_eq!([&acme["id"], &acme["name"], &acme["attributes"]["plan"]], [ACME, "Acme Inc.", "pro"]);
    for (path, field, expected) in [
        ("/organizations", "slug", &["acme-inc", "globex"][..]),
        ("/organizations/acme-inc/members", "email", &["ann@example.com", "cleo@example.com"]),
        ("/organizations/acme-inc/domains", "status", &["pending", "verified"]),
        ("/organizations/globex/members", "email", &["cleo@example.com"]),
    ] {
        assert_eq!(list(&world, &account, path, field).await, expected, "{path}");
    }
    let report = account.report(&world, &import).await;
    for line in [
        "1 slug_changed Acme_Inc",
        "1 organization_left_out gone",
        "1 organization_left_out acme.inc",
        "1 protection_lost initech",
    ] {
        assert!(report.iter().any(|one| one == line), "{line}: {report:?}");
    }
}

#[tokio::test]
async fn an_import_gives_no_members_to_a_namesake_and_undoes_no_removal() {
    let world = World::new();
    let account = world.account().await;
    account
        .send(&world, 0, "POST", "/organizations", json!({"slug": "globex", "name": "Other"}))
        .await
        .is(201);

    let import = account.import(&world, "").file("shop-realm.json", realm()).run().await;
    account.ask(&world, 0, "DELETE", "/organizations/acme-inc/members/cleo").await.is(204);
    account.import(&world, "update=true").file("shop-realm.json", realm()).run().await;

    assert!(account.report(&world, &import).await.contains(&"1 organization_left_out globex".to_owned()));
    assert!(list(&world, &account, "/organizations/globex/members", "email").await.is_empty());
    assert_eq!(list(&world, &account, "/organizations/acme-inc/members", "email").await, ["ann@example.com"]);
}
