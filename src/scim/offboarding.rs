//! Reads from a PUT or PATCH only what ends access, and passes over everything that is invalid. A request that is rejected as a
//! whole must still disable its user, or remove its members.

use serde_json::Value;

use crate::path::Path;
use crate::schema::{self, ResourceType};
use crate::{MemberChange, Patch, members, resource, value};

/// How a request changes a resource.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Method {
    Put,
    Patch,
}

/// Whether the last valid value of `active` in the body is false.
pub fn disables_user(method: Method, body: &[u8]) -> bool {
    let active = match method {
        Method::Put => sent(ResourceType::User, body, "active")
            .and_then(|(path, sent)| value::read(path.attribute, &sent).ok()?),
        Method::Patch => Patch::parse_only(ResourceType::User, body, "active").last_value(),
    };
    active == Some(Value::Bool(false))
}

/// The valid changes of members in the body. A list that replaces the members counts only if it is there and all of it can be
/// read: what is missing may be a member who should stay.
pub fn member_changes(method: Method, body: &[u8]) -> Vec<MemberChange> {
    let name = schema::MEMBERS.name;
    match method {
        Method::Put => {
            let ids = sent(ResourceType::Group, body, name).and_then(|(_, sent)| members::ids(&sent).ok());
            ids.map_or_default(|ids| vec![MemberChange::Clear, MemberChange::Add(ids)])
        }
        Method::Patch => Patch::parse_only(ResourceType::Group, body, name).members().to_vec(),
    }
}

/// The value of an attribute in the body of a PUT.
fn sent(of: ResourceType, body: &[u8], name: &str) -> Option<(Path, Value)> {
    resource::parse_object(body).ok()?.into_iter().rev().find_map(|(key, value)| {
        let path =
            Path::resolve(of, &key).filter(|path| path.attribute.name == name && path.sub.is_none())?;
        Some((path, value))
    })
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    fn patch(operations: &[&Value]) -> Vec<u8> {
        json!({"Operations": operations}).to_string().into_bytes()
    }

    fn invalid_operations() -> Vec<Value> {
        vec![
            json!(7),
            json!({"op": "move", "path": "title"}),
            json!({"op": "remove"}),
            json!({"op": "replace", "path": "emails[", "value": "x"}),
            json!({"op": "replace", "path": "active", "value": "maybe"}),
            json!({"op": "replace", "path": "title", "value": "x".repeat(100_000)}),
            json!({"op": "replace", "path": "members", "value": [{"display": "Ann"}]}),
            json!({"op": "remove", "path": "members.value"}),
        ]
    }

    #[test]
    fn a_user_is_disabled_beside_any_invalid_operation() {
        let enable = json!({"op": "replace", "path": "active", "value": true});
        for invalid in &invalid_operations() {
            for disable in &[
                json!({"op": "Replace", "path": "active", "value": "False"}),
                json!({"op": "add", "value": {"[": 1, "Active": false, "name": 7, "~": 1}}),
            ] {
                assert!(disables_user(Method::Patch, &patch(&[invalid, &enable, disable, invalid])));
                assert!(!disables_user(Method::Patch, &patch(&[disable, invalid, &enable])));
                let remove = json!({"op": "remove", "path": "active", "value": false});
                assert!(!disables_user(Method::Patch, &patch(&[disable, invalid, &remove])));
            }
            assert!(!disables_user(Method::Patch, &patch(&[invalid])));
        }
        for (body, expected) in [
            (r#"{"ACTIVE": "false", "name": 7}"#, true),
            (r#"{"active": "no"}"#, false),
            ("{}", false),
            ("{", false),
        ] {
            assert_eq!(disables_user(Method::Put, body.as_bytes()), expected, "{body}");
        }
    }

    #[test]
    fn a_member_is_removed_beside_any_invalid_operation_or_member() {
        let remove = json!({"op": "remove", "path": "members", "value": [{"value": "a"}, {}, true]});
        for invalid in &invalid_operations() {
            let changes = member_changes(Method::Patch, &patch(&[invalid, &remove, invalid]));
            assert_eq!(changes, [MemberChange::Remove(vec!["a".to_owned()])]);
        }
    }

    #[test]
    fn a_list_that_is_absent_or_unreadable_removes_nobody() {
        for body in [r#"{"displayName": []}"#, r#"{"members": [{"value": "a"}, {}]}"#, "{"] {
            assert_eq!(member_changes(Method::Put, body.as_bytes()), [], "{body}");
        }
        let changes = member_changes(Method::Put, br#"{"members": [{"value": "a"}]}"#);
        assert_eq!(changes, [MemberChange::Clear, MemberChange::Add(vec!["a".to_owned()])]);
    }
}
