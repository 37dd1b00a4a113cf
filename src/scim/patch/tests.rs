use serde_json::json;

use super::*;
use crate::MemberChange::{Add, Clear, Remove};
use crate::schema::ENTERPRISE_USER;

fn parse(of: ResourceType, operations: &Value) -> Result<Patch, Error> {
    Patch::parse(of, json!({"Operations": value::items(operations)}).to_string().as_bytes())
}

fn mara() -> Value {
    json!({
        "id": "U", "userName": "mara", "active": true, "name": {"givenName": "M", "familyName": "K"},
        "emails": [{"value": "h@x", "type": "home", "primary": true}], "department": "Sales",
    })
}

fn patched(operations: &Value) -> Result<Value, ErrorKind> {
    let user = mara().as_object().unwrap().clone();
    let patched = parse(ResourceType::User, operations).and_then(|patch| patch.apply(user));
    patched.map(Value::from).map_err(|error| error.kind)
}

/// Checks that exactly these attributes change; `null` stands for a removed one.
#[track_caller]
fn changes(operations: &Value, changed: &Value) {
    let mut expected = mara().as_object().unwrap().clone();
    expected.extend(changed.as_object().unwrap().clone());
    expected.retain(|_, value| !value.is_null());
    assert_eq!(patched(operations), Ok(expected.into()));
}

fn members(operations: &Value) -> Vec<MemberChange> {
    parse(ResourceType::Group, operations).unwrap().members
}

fn ids(ids: &[&str]) -> Vec<String> {
    ids.iter().map(|id| (*id).to_owned()).collect()
}

#[test]
fn entra_sends_booleans_as_text() {
    changes(&json!({"op": "Replace", "path": "active", "value": "False"}), &json!({"active": false}));
}

#[test]
fn entra_removes_only_the_members_that_it_names() {
    let listed = json!({"op": "Remove", "path": "members", "value": [{"$ref": null, "value": "A"}]});
    assert_eq!(members(&listed), [Remove(ids(&["A"]))]);
    assert_eq!(members(&json!({"op": "remove", "path": "members[value eq \"A\"]"})), [Remove(ids(&["A"]))]);
    assert_eq!(members(&json!({"op": "remove", "path": "members", "value": []})), [Remove(vec![])]);
    assert_eq!(members(&json!({"op": "remove", "path": "members"})), [Clear]);
    let nameless = json!({"op": "remove", "path": "members", "value": [{"$ref": null}]});
    assert!(parse(ResourceType::Group, &nameless).is_err());
}

#[test]
fn entra_uses_paths_as_keys() {
    let value =
        json!({"displayName": "B", "name.givenName": "N", format!("{ENTERPRISE_USER}:employeeNumber"): "7"});
    changes(
        &json!({"op": "replace", "value": value}),
        &json!({"displayName": "B", "name": {"givenName": "N", "familyName": "K"}, "employeeNumber": "7"}),
    );
}

#[test]
fn entra_replaces_an_email_address_that_does_not_exist() {
    let work = |sub: &str, value: Value| json!({"op": "Replace", "path": format!("emails[type eq \"work\"].{sub}"), "value": value});
    let home = |primary: bool| json!({"value": "h@x", "type": "home", "primary": primary});
    changes(&work("value", json!("n@x")), &json!({"emails": [home(true), {"value": "n@x", "type": "work"}]}));
    changes(
        &json!([work("primary", json!("True")), work("value", json!("n@x"))]),
        &json!({"emails": [home(false), {"value": "n@x", "type": "work", "primary": true}]}),
    );
    changes(&json!({"op": "Remove", "path": "emails[type eq \"home\"].value"}), &json!({"emails": null}));
}

#[test]
fn entra_sends_a_manager_in_three_forms() {
    for value in [json!("M"), json!({"value": "M"}), json!([{"$ref": "http://x/Users/M", "value": "M"}])] {
        for path in ["manager".to_owned(), format!("{ENTERPRISE_USER}:manager")] {
            changes(&json!({"op": "Add", "path": path, "value": value}), &json!({"manager": {"value": "M"}}));
        }
    }
}

#[test]
fn okta_sends_no_path() {
    changes(&json!({"op": "replace", "value": {"active": false}}), &json!({"active": false}));
    let rename = json!({"op": "replace", "value": {"id": "G", "displayName": "g", "members": []}});
    let patch = parse(ResourceType::Group, &rename).unwrap();
    let group = |id: &str, name: &str| json!({"id": id, "displayName": name}).as_object().unwrap().clone();
    assert_eq!(patch.apply(group("G", "old")), Ok(group("G", "g")));
    assert_eq!(patch.members(), [Clear, Add(vec![])]);
    assert_eq!(patch.apply(group("other", "old")).unwrap_err().kind, ErrorKind::Mutability);
}

#[test]
fn what_is_not_kept_is_ignored() {
    let operations = json!([
        {"op": "Add", "path": "addresses[type eq \"work\"].locality", "value": "Kiel"},
        {"op": "Add", "path": "urn:example:2.0:User:department", "value": "x"},
        {"op": "replace", "value": {"schemas": [], "groups": [], "meta": {}, "name.unknown": 1}},
    ]);
    changes(&operations, &json!({}));
}

#[test]
fn operations_follow_the_standard() {
    let home = json!({"value": "h@x", "type": "home", "primary": true});
    for (operation, changed) in [
        (json!({"op": "add", "path": "emails", "value": [home]}), json!({})),
        (
            json!({"op": "add", "path": "emails", "value": {"value": "n@x"}}),
            json!({"emails": [home, {"value": "n@x"}]}),
        ),
        (
            json!({"op": "replace", "path": "emails", "value": [{"value": "n@x"}]}),
            json!({"emails": [{"value": "n@x"}]}),
        ),
        (json!({"op": "remove", "path": "emails[value co \"]\"]"}), json!({})),
        (json!({"op": "remove", "path": "emails", "value": [{"value": "other@x"}]}), json!({})),
        (json!({"op": "remove", "path": "emails"}), json!({"emails": null})),
        (json!({"op": "remove", "path": "name.givenName"}), json!({"name": {"familyName": "K"}})),
        (
            json!({"op": "replace", "path": "name", "value": {"givenName": null}}),
            json!({"name": {"familyName": "K"}}),
        ),
        (json!({"op": "replace", "path": "name", "value": null}), json!({"name": null})),
        (json!({"op": "remove", "path": ENTERPRISE_USER}), json!({"department": null})),
        (json!({"op": "add", "value": {ENTERPRISE_USER: {"division": "D"}}}), json!({"division": "D"})),
    ] {
        changes(&operation, &changed);
    }
}

#[test]
fn a_bad_operation_has_its_error_type() {
    for (operation, kind) in [
        (json!([]), ErrorKind::InvalidSyntax),
        (json!({"op": "move", "path": "title"}), ErrorKind::InvalidSyntax),
        (json!({"op": "add", "path": "title"}), ErrorKind::InvalidValue),
        (json!({"op": "add", "value": "x"}), ErrorKind::InvalidValue),
        (json!({"op": "add", "path": "active", "value": "no"}), ErrorKind::InvalidValue),
        (json!({"op": "add", "path": "active", "value": ""}), ErrorKind::InvalidValue),
        (json!({"op": "remove"}), ErrorKind::NoTarget),
        (json!({"op": "replace", "path": "emails[value co \"z\"].type", "value": "x"}), ErrorKind::NoTarget),
        (json!({"op": "remove", "path": "userName"}), ErrorKind::Mutability),
        (json!({"op": "remove", "path": "id"}), ErrorKind::Mutability),
        (json!({"op": "add", "path": "groups", "value": []}), ErrorKind::Mutability),
        (json!({"op": "remove", "path": "emails[type"}), ErrorKind::InvalidPath),
        (json!({"op": "remove", "path": "a b"}), ErrorKind::InvalidPath),
        (json!({"op": "remove", "path": "title[value pr]"}), ErrorKind::InvalidPath),
        (json!({"op": "remove", "path": "emails[type]"}), ErrorKind::InvalidFilter),
    ] {
        assert_eq!(patched(&operation), Err(kind), "{operation}");
    }
    let add =
        |count: usize| json!({"op": "add", "path": "members", "value": vec![json!({"value": "A"}); count]});
    assert!(parse(ResourceType::Group, &add(10_000)).is_ok());
    let too_many = parse(ResourceType::Group, &json!([add(10_000), add(1)]));
    assert_eq!(too_many.err().map(|error| error.kind), Some(ErrorKind::TooLarge));
}

#[test]
fn a_request_cannot_multiply_its_size() {
    let emails: Vec<String> = (0..99).map(|number| format!("{number}@x")).collect();
    let fill = json!({"op": "add", "path": "emails", "value": emails});
    let set_all = |bytes: usize| json!({"op": "add", "path": "emails.type", "value": "x".repeat(bytes)});
    let clear = json!({"op": "remove", "path": "emails"});
    let long = json!({"op": "remove", "path": format!("emails[{}]", ["type pr"; 700].join(" or "))});
    assert!(patched(&json!([fill, set_all(10), long])).is_ok());
    assert_eq!(patched(&json!([fill, set_all(100), clear])), Err(ErrorKind::InvalidValue));
    assert_eq!(patched(&set_all(70_000)), Err(ErrorKind::TooLarge));
    assert_eq!(patched(&json!(vec![long; 10])), Err(ErrorKind::TooLarge));
    let remove_extension = json!({"op": "remove", "path": ENTERPRISE_USER});
    assert_eq!(patched(&json!(vec![remove_extension; 200])), Err(ErrorKind::TooLarge));
}
