//! A copy of an account has its organizations.

use serde_json::json;
use support::harness::{Account, World};

use super::{exported, importable, records};

async fn account_with_member(world: &World) -> Account {
    let source = world.account().await;
    let member =
        json!({"roles": ["editor"], "administrator": true, "expires_at": "2099-03-31T23:59:59.000Z"});
    let acme = json!({"slug": "acme", "name": "Acme", "require": "aal2", "attributes": {"plan": "pro"}});
    for (method, path, body, status) in [
        ("POST", "/users", json!({"name": "ida", "passwordless": true}), 201),
        ("POST", "/roles", json!({"name": "editor", "permissions": ["project:write"]}), 201),
        ("PATCH", "/settings", json!({"organization_roles": ["editor"]}), 200),
        ("POST", "/organizations", acme, 201),
        ("PUT", "/organizations/acme/members/ida", member, 200),
    ] {
        source.send(world, 0, method, path, body).await.is(status);
    }
    source
}

#[tokio::test]
async fn a_copy_has_the_same_organizations_members_and_roles() {
    let world = World::new();
    let source = account_with_member(&world).await;
    let acme = source.ask(&world, 0, "GET", "/organizations/acme").await.text("id");
    let to_all = json!({"principal": format!("groups/{acme}"), "role": "editor", "on": format!("organization/{acme}")});
    source.send(&world, 0, "POST", "/bindings", to_all).await.is(201);

    let target = world.account().await;
    target.import(&world, "").file("export", importable(&world, &source, "conclave").await).run().await;

    let (original, copy) = (exported(&world, &source, "").await, exported(&world, &target, "").await);
    for (kind, count) in [("organization", 1), ("member", 1), ("binding", 2)] {
        assert_eq!(records(&original, kind).len(), count, "{kind}");
        assert_eq!(records(&copy, kind), records(&original, kind));
    }
    let member = target.ask(&world, 1, "GET", "/organizations/acme/members/ida").await.is(200);
    assert_eq!(member.json["roles"], json!(["editor"]));

    let stranger = json!({"name": "max", "passwordless": true});
    target.send(&world, 0, "POST", "/users", stranger).await.is(201);
    target
        .send(&world, 0, "PUT", "/organizations/acme/members/max", json!({"administrator": true}))
        .await
        .is(200);
    target.ask(&world, 0, "DELETE", "/organizations/acme/members/ida").await.is(204);
    let changes = target.ask(&world, 0, "GET", "/export?changes_since_import=true").await.is(200).json;
    assert_eq!([&changes[0]["change"], &changes[0]["name"]], ["organization_removed", "acme"]);

    target.ask(&world, 0, "DELETE", "/organizations/acme").await.is(204);
    let changes = target.ask(&world, 0, "GET", "/export?changes_since_import=true").await.is(200).json;
    assert_eq!([&changes[0]["change"], &changes[0]["name"]], ["organization_deleted", "acme"]);
}

#[tokio::test]
async fn an_organization_that_is_left_out_leaves_no_roles() {
    let world = World::new();
    let source = account_with_member(&world).await;
    let target = world.account().await;
    target
        .send(&world, 0, "POST", "/organizations", json!({"slug": "acme", "name": "Another"}))
        .await
        .is(201);

    target.import(&world, "").file("export", importable(&world, &source, "conclave").await).run().await;

    let copy = exported(&world, &target, "").await;
    assert_eq!(["organization", "member", "binding"].map(|kind| records(&copy, kind).len()), [1, 0, 0]);
}

#[tokio::test]
async fn a_member_who_is_left_out_gets_no_role_in_the_organization() {
    let world = World::new();
    let source = account_with_member(&world).await;
    let file = String::from_utf8(importable(&world, &source, "conclave").await).unwrap();
    assert_eq!(file.matches("2099-").count(), 1);

    let target = world.account().await;
    let import = target.import(&world, "").file("export", file.replace("2099-", "2020-")).run().await;

    let copy = exported(&world, &target, "").await;
    assert_eq!(["organization", "member", "binding"].map(|kind| records(&copy, kind).len()), [1, 0, 0]);
    let report = target.report(&world, &import).await.join("\n");
    assert!(report.contains("role_left_out"), "{report}");
}

#[tokio::test]
async fn organizations_are_exported_only_with_the_permission_to_read_them() {
    let world = World::new();
    let source = account_with_member(&world).await;
    source
        .role(&world, "reader", &["iam:users:read", "iam:groups:read", "iam:roles:read", "iam:clients:read"])
        .await;
    let token = source.user(&world, "rex", &["reader"]).await.token;

    world.get(0, source.at("/export")).by(&token).await.is(403);
    world.get(0, source.at("/export?format=csv")).by(&token).await.is(200);
}

#[tokio::test]
async fn a_realm_disables_a_client_that_requires_an_organization() {
    let world = World::new();
    let source = world.account().await;
    let client = json!({"id": "portal", "name": "Portal", "organizations": "required"});
    source.send(&world, 0, "POST", "/clients", client).await.is(201);

    let realm = source.ask(&world, 0, "GET", "/export?format=keycloak&realm=acme").await.is(200).json;

    let portal = realm["clients"].as_array().unwrap().iter().find(|one| one["clientId"] == "portal").unwrap();
    assert_eq!(portal["enabled"], false);
}
