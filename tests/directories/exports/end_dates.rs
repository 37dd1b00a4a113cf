//! No export makes temporary access permanent.

use serde_json::json;
use support::harness::{PASSWORD, World};

use super::{exported, importable, user};

const END: &str = "2099-03-31T23:59:59.000Z";

#[tokio::test]
async fn a_contractor_ends_in_a_copy_from_every_format() {
    let world = World::new();
    let source = world.account().await;
    for (path, body, status) in [
        (
            "/users",
            json!({"name": "ida", "email": "ida@example.com", "password": PASSWORD, "expires_at": END}),
            201,
        ),
        ("/groups", json!({"name": "ops"}), 201),
        ("/groups/ops/members", json!({"member": "users/ida", "expires_at": END}), 200),
    ] {
        source.send(&world, 0, "POST", path, body).await.is(status);
    }
    assert!(exported(&world, &source, "").await.contains("\"version\":2"), "an older release must reject it");

    for format in ["conclave", "csv", "keycloak", "auth0", "ldif"] {
        let file = importable(&world, &source, format).await;
        let target = world.account().await;
        target.import(&world, "").file("export", &file).run().await;

        let ida = user(&exported(&world, &target, "").await, "ida");
        assert_eq!(ida["expires_at"], END, "{format}");
        if ["conclave", "csv"].contains(&format) {
            assert_eq!(ida["groups_expire_at"], json!({"ops": END}), "{format}");
        } else {
            let text = String::from_utf8(file).unwrap();
            assert!(ida["groups"].is_null(), "{format}: {ida}");
            assert!(
                text.contains("end_date_not_enforced") && text.contains("temporary_groups_left_out"),
                "{format}"
            );
        }
    }
}
