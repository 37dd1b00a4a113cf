//! Roles, addresses, and the extensions of vendors.

use serde_json::json;

use super::{AMARA, amara, connect, respond, run};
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
