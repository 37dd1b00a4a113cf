//! Which principal the ID of a subject identifies.

use serde_json::json;
use support::harness::PASSWORD;
use support::openid::set_address;

use super::{Pdp, request};

const RECORD: &str = "record/1";

#[tokio::test]
async fn a_chosen_login_is_never_taken_for_another_user() {
    let pdp = Pdp::new().await;
    pdp.create_role("reader", &["record:read"]).await;
    let file = "id,username,email,email_verified,password_hash\nold-7,ann,ann@example.com,true,\n";
    pdp.account.import(&pdp.world, "").file("users.csv", file).run().await;
    let ann = pdp.account.ask(&pdp.world, 0, "GET", "/users/ann").await.is(200).text("id");
    pdp.bind("users/ann", "reader", RECORD).await;
    let allows = async |id: &str| pdp.allows(&format!("user/{id}"), "read", RECORD).await;

    for id in [ann.as_str(), "old-7", "ann", "ANN@example.com", pdp.account.email.as_str()] {
        assert!(allows(id).await, "{id}");
    }
    for id in ["me", "", "old-8"] {
        assert!(!allows(id).await, "{id}");
    }

    // This user cannot take ann's legacy ID as a name, but an address that may be anybody's.
    pdp.manage("PATCH", "/settings", json!({"registration": {"open": true}})).await.is(200);
    let register = |name: &str| {
        let body = json!({"name": name, "email": "chief@example.com", "password": PASSWORD});
        pdp.world.post(0, pdp.account.at("/register")).json(&body)
    };
    register("OLD-7").await.is(409);
    let newcomer = register("newcomer").await.is(201).text("id");

    // If an administrator sets that name, only the type of a `sub` tells who is meant.
    pdp.manage("PATCH", "/users/newcomer", json!({"name": "old-7"})).await.is(200);
    assert!(!allows("old-7").await && pdp.allows("identity/old-7", "read", RECORD).await);

    pdp.bind(&format!("users/{newcomer}"), "reader", RECORD).await;
    assert!(allows(&newcomer).await && !allows("old-7").await && !allows("chief@example.com").await);
    let mut expected = ["ann", newcomer.as_str()];
    expected.sort_unstable();
    assert_eq!(pdp.search("subject", &request("user", "read", RECORD)).await, expected);
}

#[tokio::test]
async fn the_type_tells_a_service_account_from_a_user_of_the_same_name() {
    let pdp = Pdp::new().await;
    pdp.create_role("reader", &["record:read", "record:history.read"]).await;
    pdp.create_user("sync").await;
    let service = pdp.account.service(&pdp.world, "sync", &["reader"]).await;

    for (kind, expected) in [("service_account", true), ("user", false)] {
        for id in ["sync", service.id.as_str()] {
            assert_eq!(pdp.allows(&format!("{kind}/{id}"), "read", RECORD).await, expected, "{kind} {id}");
        }
        let found = pdp.search("subject", &request(kind, "read", RECORD)).await;
        assert_eq!(found == ["sync"], expected, "{kind}: {found:?}");
    }

    // `history.read` would be another permission.
    let actions = pdp.search("action", &request("service_account/sync", "", RECORD)).await;
    assert_eq!(actions, ["read", "record:history.read"]);
}

#[tokio::test]
async fn a_client_id_identifies_its_service_account_whoever_has_that_name() {
    let pdp = Pdp::new().await;
    set_address(&pdp.world, &pdp.account).await;
    pdp.create_role("reader", &["record:read"]).await;
    pdp.create_role("writer", &["record:write"]).await;
    let service = pdp.account.service(&pdp.world, "robot", &["reader"]).await;
    let client = json!({"id": "sync", "name": "Sync", "grant_types": ["client_credentials"], "service_account": service.id});
    pdp.manage("POST", "/clients", client).await.is(201);
    pdp.create_user("sync").await;
    pdp.bind("users/sync", "writer", RECORD).await;
    pdp.account.service(&pdp.world, "sync", &["writer"]).await;

    let by_id = format!("identity/{}", service.id);
    for (subject, action) in [
        ("identity/sync", "read"),
        (by_id.as_str(), "read"),
        ("service_account/sync", "read"),
        ("user/sync", "write"),
    ] {
        assert!(pdp.allows(subject, action, RECORD).await, "{subject}");
        assert_eq!(pdp.search("action", &request(subject, "", RECORD)).await, [action], "{subject}");
    }
}
