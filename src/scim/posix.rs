//! The extension with the POSIX attributes of a user. In canonical form, they stay in an object under its URN.
//!
//! Nothing here fails: the server ignores the extension unless the client may write it, so it must not reject a request either.

use serde_json::Value;

use crate::patch::Op;
use crate::{Object, value};

/// The URN of the extension.
pub const URN: &str = "urn:conclave:params:scim:schemas:extension:posix:2.0:User";
/// Its attributes.
pub const NAMES: [&str; 5] = ["uidNumber", "gidNumber", "homeDirectory", "loginShell", KEYS];

/// The only list.
const KEYS: &str = "sshPublicKey";
/// More than the attributes of a user can hold. It bounds the work of a patch.
const MAX_KEYS: usize = 128;

/// An operation of a PATCH on one attribute.
pub(crate) struct PosixEdit {
    op: Op,
    name: &'static str,
    value: Option<Value>,
}

/// The attributes of the extension among these members, in canonical form.
pub fn read(members: &Object) -> Object {
    let read_one = |name: &str| Some((name.to_owned(), read_value(name, value::member(members, name)?)?));
    NAMES.into_iter().filter_map(read_one).collect()
}

/// Puts the attributes into a resource. Without any, it has no extension.
pub fn insert(resource: &mut Object, attributes: Object) {
    if !attributes.is_empty() {
        resource.insert(URN.to_owned(), attributes.into());
    }
}

/// The attributes in a resource.
pub fn of(resource: &Object) -> Object {
    value::member(resource, URN).and_then(Value::as_object).map_or_default(read)
}

impl PosixEdit {
    /// Empty unless the path is the extension or one of its attributes.
    pub(crate) fn parse(op: Op, path: &str, value: &Value) -> Vec<Self> {
        let Some((_, rest)) =
            path.split_at_checked(URN.len()).filter(|(urn, _)| urn.eq_ignore_ascii_case(URN))
        else {
            return Vec::new();
        };
        let edit =
            |op: Op, name: &'static str, value: &Value| Self { op, name, value: read_value(name, value) };

        if rest.is_empty() {
            let Some(members) = value.as_object().filter(|_| op != Op::Remove) else {
                let removes_all = op == Op::Remove || value.is_null();
                return NAMES
                    .into_iter()
                    .filter(|_| removes_all)
                    .map(|name| edit(Op::Remove, name, &Value::Null))
                    .collect();
            };
            return NAMES
                .into_iter()
                .filter_map(|name| Some(edit(op, name, value::member(members, name)?)))
                .collect();
        }

        let rest = rest.strip_prefix(':').unwrap_or_default();
        let (sent, filter) = rest.split_once('[').map_or((rest, None), |(name, filter)| (name, Some(filter)));
        let Some(name) = NAMES.into_iter().find(|name| name.eq_ignore_ascii_case(sent)) else {
            return Vec::new();
        };
        let Some(filter) = filter else { return vec![edit(op, name, value)] };

        // `[value eq "KEY"]`. Any other filter selects all keys: one that was meant to go must not stay.
        let selected = filter.strip_suffix(']').and_then(|filter| filter.strip_prefix("value eq "));
        let selected: Value = selected.and_then(|json| serde_json::from_str(json).ok()).unwrap_or_default();
        match op {
            Op::Add => vec![edit(Op::Add, name, value)],
            Op::Remove => vec![edit(Op::Remove, name, &selected)],
            Op::Replace => vec![edit(Op::Remove, name, &selected), edit(Op::Add, name, value)],
        }
    }

    pub(crate) fn apply_all(edits: &[Self], resource: &mut Object) {
        let mut attributes = of(resource);
        for edit in edits {
            let before = attributes.remove(edit.name);
            attributes.extend(edit.applied_to(before).map(|after| (edit.name.to_owned(), after)));
        }

        resource.remove(URN);
        insert(resource, attributes);
    }

    fn applied_to(&self, before: Option<Value>) -> Option<Value> {
        let (Some(Value::Array(mut keys)), Op::Add | Op::Remove) = (before, self.op) else {
            return self.value.clone().filter(|_| self.op != Op::Remove);
        };

        let sent = self.value.as_ref().and_then(Value::as_array).map_or_default(Vec::as_slice);
        keys.retain(|key| !sent.contains(key));
        if self.op == Op::Add {
            keys.extend_from_slice(sent);
            keys.truncate(MAX_KEYS);
        } else if sent.is_empty() {
            keys.clear();
        }
        (!keys.is_empty()).then_some(Value::Array(keys))
    }
}

/// A number or a text. Keys become a list of texts, also from one text or from items with a `value`.
fn read_value(name: &str, value: &Value) -> Option<Value> {
    let is_text = |value: &&Value| value.as_str().is_some_and(|text| !text.is_empty());
    if name != KEYS {
        return Some(value).filter(|value| value.is_number() || is_text(value)).cloned();
    }

    let items = value.as_array().map_or(std::slice::from_ref(value), Vec::as_slice);
    let texts = items.iter().map(|item| item.get("value").unwrap_or(item)).filter(is_text);
    let keys: Vec<Value> = texts.take(MAX_KEYS).cloned().collect();
    (!keys.is_empty()).then_some(Value::Array(keys))
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;
    use crate::{Patch, ResourceType, resource};

    fn patched(op: &str, path: &str, value: &Value) -> Value {
        let user = json!({"userName": "ann", URN: {"UIDNumber": 7, "loginShell": true, "sshPublicKey": [{"value": "a"}, "b"]}});
        let (user, _) = resource::parse(ResourceType::User, user.to_string().as_bytes()).unwrap();

        let body = json!({"Operations": [{"op": op, "path": format!("{URN}{path}"), "value": value}]});
        let patch = Patch::parse(ResourceType::User, body.to_string().as_bytes()).unwrap();
        of(&patch.apply(user).unwrap()).into()
    }

    #[test]
    fn a_patch_changes_single_values_and_the_list_of_keys() {
        for (op, path, value, after) in [
            ("replace", ":uidNumber", json!("8"), json!({"uidNumber": "8", "sshPublicKey": ["a", "b"]})),
            (
                "add",
                "",
                json!({"sshPublicKey": ["a", "c"]}),
                json!({"uidNumber": 7, "sshPublicKey": ["b", "a", "c"]}),
            ),
            ("replace", ":sshPublicKey", json!("c"), json!({"uidNumber": 7, "sshPublicKey": ["c"]})),
            ("remove", ":sshPublicKey", json!(["a"]), json!({"uidNumber": 7, "sshPublicKey": ["b"]})),
            (
                "remove",
                r#":sshPublicKey[value eq "b"]"#,
                Value::Null,
                json!({"uidNumber": 7, "sshPublicKey": ["a"]}),
            ),
            ("remove", ":sshPublicKey", Value::Null, json!({"uidNumber": 7})),
            ("remove", "", Value::Null, json!({})),
            ("replace", ":gecos", json!("x"), json!({"uidNumber": 7, "sshPublicKey": ["a", "b"]})),
        ] {
            assert_eq!(patched(op, path, &value), after, "{op} {path}");
        }
    }
}
