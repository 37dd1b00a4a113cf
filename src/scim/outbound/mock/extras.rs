//! Stores roles and the extensions of vendors, which this crate's parsers drop.

use serde_json::Value;

use crate::outbound::field::assign;
use crate::schema::ENTERPRISE_USER;
use crate::{Object, Selection, value};

/// Copies them from the body of a POST or PUT, or applies the operations of a PATCH to them.
pub(super) fn apply(mut user: Object, body: &str) -> Object {
    let body: Object = serde_json::from_str(body).unwrap_or_default();
    user.extend(select(&body));

    for operation in body.get("Operations").map_or_default(value::items) {
        let path = operation.get("path").and_then(Value::as_str);
        let Some(path) = path.filter(|path| is_extra(path)) else { continue };

        let keys: Vec<&str> = match path.rsplit_once(':') {
            Some((urn, names)) => std::iter::once(urn).chain(names.split('.')).collect(),
            None => vec![path],
        };
        assign(&mut user, &keys, operation.get("value").cloned());
    }
    user
}

pub(super) fn render(selection: &Selection, resource: Object) -> Value {
    let extras = select(&resource);
    let mut rendered = selection.render(resource);
    if let Some(object) = rendered.as_object_mut() {
        object.extend(extras);
    }
    rendered
}

fn select(resource: &Object) -> Object {
    resource
        .iter()
        .filter(|(name, _)| is_extra(name))
        .map(|(name, value)| (name.clone(), value.clone()))
        .collect()
}

fn is_extra(name: &str) -> bool {
    matches!(name, "roles" | "entitlements" | "userType")
        || (name.starts_with("urn:") && !name.starts_with(ENTERPRISE_USER))
}
