//! A copy of an account has its organizations.

use serde_json::json;
use support::harness::World;

use super::{exported, importable, records};

#[tokio::test]
async fn a_copy_has_the_same_organizations_members_and_roles() {
    let world = World::new();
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
        source.send(&world, 0, method, path, body).await.is(status);
    }

    let target = world.account().await;
    target.import(&world, "").file("export", importable(&world, &source, "conclave").await).run().await;

    let (original, copy) = (exported(&world, &source, "").await, exported(&world, &target, "").await);
    for kind in ["organization", "member", "binding"] {
        assert_eq!(records(&original, kind).len(), 1, "{kind}");
        assert_eq!(records(&copy, kind), records(&original, kind));
    }
    let member = target.ask(&world, 1, "GET", "/organizations/acme/members/ida").await.is(200);
    assert_eq!(member.json["roles"], json!(["editor"]));
}
