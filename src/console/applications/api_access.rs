//! The fields for `api_access`. The API nests them, and tells a missing list from an empty one, for which the form has a switch.

use serde_json::{Map, Value, json};

use crate::controls::Input::Lines;
use crate::controls::{FLAG, Field, ON, Values, words};
use crate::domain::Rejection;

pub(super) const SERVICE: Field = Field::new(
    "api_access_service",
    "Call the Conclave API as its service account",
    FLAG,
    "Tokens from client credentials with the scope conclave can do what an API key of the service account can.",
);
pub(super) const USERS: Field = Field::new(
    "api_access_users",
    "Call the Conclave API for its users",
    FLAG,
    "Tokens with the scope conclave can read their user’s data, and use the permissions below.",
);
pub(super) const PERMISSIONS: Field = Field::new(
    "api_access_user",
    "Conclave API permissions",
    Lines("iam:users:read"),
    "The most that it may do for a user. A token has only those that its user holds. One per line.",
);

/// Sets the values of these fields from a client as the API shows it.
pub(super) fn show(values: &mut Values, client: &Value) {
    let flag = |is_on| if is_on { ON } else { "" };
    let list = client.pointer("/api_access/user").and_then(Value::as_array);
    values.set(SERVICE.name, flag(client.pointer("/api_access/service") == Some(&Value::Bool(true))));
    values.set(USERS.name, flag(list.is_some()));
    let permissions: Vec<&str> = list.into_iter().flatten().filter_map(Value::as_str).collect();
    values.set(PERMISSIONS.name, permissions.join("\n"));
}

/// Replaces the changed fields in a patch by the member `api_access`.
pub(super) fn nest(patch: &mut Map<String, Value>, typed: &Values) -> Result<(), Rejection> {
    let mut access = Map::from_iter(patch.remove(SERVICE.name).map(|is_on| ("service".to_owned(), is_on)));
    let (switch, list) = (patch.remove(USERS.name), patch.remove(PERMISSIONS.name));
    if switch.is_some() || list.is_some() {
        let user = if typed.text(USERS.name) == ON {
            list.unwrap_or_else(|| words(typed.text(PERMISSIONS.name)).collect())
        } else if list.is_none_or(|list| list == json!([])) {
            Value::Null
        } else {
            return Err(Rejection::invalid(PERMISSIONS.name, &format!("turn on “{}” too", USERS.label)));
        };
        access.insert("user".to_owned(), user);
    }
    if !access.is_empty() {
        patch.insert("api_access".to_owned(), Value::Object(access));
    }
    Ok(())
}
