//! Roles, addresses, and the extensions of vendors.

use serde_json::json;

use super::{AMARA, amara, connect, respond, run};
use crate::outbound::mock::Quirk;
use crate::outbound::{Dialect, Error, attribute_name};
use crate::schema::{ENTERPRISE_USER, USER};

const VENDOR: &str = "urn:example:wiki:2.0:User";

#[test]
fn roles_addresses_and_extensions_have_their_own_shapes() {
    let (application, mut client) = connect(Dialect::Generic, &[]);
    let is_admin = format!("{VENDOR}:rights.isAdmin");
    let user = amara(&[
        ("ROLES", r#"["a", "b"]"#),
        ("addresses.country", "NG"),
        ("addresses.locality", "Lagos"),
        (is_admin.as_str(), "false"),
    ]);
    application
        .set_fault(Some(respond(201, &json!({"id": "1", "roles": [{"value": "a"}, {"value": "owner"}]}))));
    assert!(run(client.create_user(&user)).unwrap().has_drifted_from(&user));

    let body = application.take_writes().remove(0).body.unwrap();
    assert_eq!(body["schemas"], json!([USER, VENDOR]));
    assert_eq!(body["roles"], json!([{"value": "a"}, {"value": "b"}]));
    assert_eq!(
        body["addresses"],
        json!([{"country": "NG", "locality": "Lagos", "type": "work", "primary": true}])
    );
    assert_eq!(body[VENDOR], json!({"rights": {"isAdmin": false}}));

    let operations = user.operations();
    assert!(operations.contains(&json!({"op": "replace", "path": is_admin, "value": false})));
    assert_eq!(operations.iter().filter(|operation| operation["path"] == "addresses").count(), 1);
}

#[test]
fn no_urn_leads_to_a_reserved_attribute() {
    for urn in [USER, ENTERPRISE_USER, "urn:scim:schemas:core:1.0", "urn:a[b]", "wiki"] {
        assert!(attribute_name(&format!("{urn}:active")).is_err(), "{urn}");
    }
}

#[test]
fn a_rejected_name_holds_back_no_demotion() {
    let (application, mut client) = connect(Dialect::Generic, &[]);
    let id = run(client.create_user(&amara(&[("title", "admin")]))).unwrap().id;
    application.insert_user("taken");

    let result = run(client.update_user(&id, &amara(&[("userName", "taken"), ("title", "")])));
    assert!(matches!(result, Err(Error::Conflict { .. })));
    assert!(!application.user(AMARA).unwrap().contains_key("title"));
}

#[test]
fn a_cleared_grant_is_read_back_and_sent_as_a_put() {
    let level = format!("{VENDOR}:rights.level");
    for name in ["title", "roles", level.as_str()] {
        for quirks in [&[][..], &[Quirk::NoContent, Quirk::IgnoresPatch][..]] {
            let (_, mut client) = connect(Dialect::Generic, quirks);
            let demoted = amara(&[(name, "")]);
            let created = run(client.create_user(&amara(&[(name, "admin")]))).unwrap();
            assert_eq!(created.find_excess_grant(&demoted).unwrap().name(), name);

            let shown = run(client.update_user(&created.id, &demoted)).unwrap().unwrap();
            assert_eq!(shown.find_excess_grant(&demoted), None);
        }
    }
}

#[test]
fn a_reformatted_value_grants_nothing_more() {
    let long = "engineer ".repeat(10);
    for (name, sent, shown, is_excess) in [
        ("title", "team-lead, editor", json!("Editor;Team Lead"), false),
        ("title", long.as_str(), json!(long[..64]), false),
        ("roles", r#"["read-only", "unknown"]"#, json!([{"value": "READ_ONLY"}]), false),
        ("timezone", "", json!("UTC"), false),
        ("title", "admin-readonly", json!("admin"), true),
        ("title", "editor", json!("admin, editor"), true),
    ] {
        let (application, mut client) = connect(Dialect::Generic, &[]);
        let id = application.insert_user(AMARA);
        application.set_attribute(&id, name, shown);

        let account = run(client.get_user(&id)).unwrap();
        assert_eq!(account.find_excess_grant(&amara(&[(name, sent)])).is_some(), is_excess, "{sent}");
    }
}
