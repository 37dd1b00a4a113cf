//! Adds the bounds that are not in a derived schema: those of `client_fields!`, and some that are kept only because they are
//! published. A new field declares its bounds itself: see `crate::fields`.

use serde_json::{Value, json};

use crate::fields::patterns::{NO_CONTROLS, PERMISSION, ROLE_NAME};
use crate::fields::remove_bounds;
use crate::native::{CLIENT_BOUNDS, Shape};

pub(super) fn apply(name: &str, schema: &mut Value) {
    if ["NewClient", "ClientPatch"].contains(&name) {
        add_client_bounds(schema);
    }
    keep_as_published(name, schema);
}

fn add_client_bounds(schema: &mut Value) {
    for (member, bounds) in CLIENT_BOUNDS {
        if let Some(most) = bounds.max_items {
            add_bounds(schema, member, json!({"minItems": 0, "maxItems": most}));
        }

        let of_value = match bounds.shape {
            Shape::Any => continue,
            Shape::Label => json!({"maxLength": 200}),
            Shape::Uri => json!({"minLength": 1, "maxLength": 2_000}),
            Shape::Permission => json!({"pattern": PERMISSION}),
            Shape::Seconds(least, most) => json!({"minimum": least, "maximum": most}),
        };
        let items = format!("{member}/items");
        let is_list = find_member(schema, &items).is_some();
        add_bounds(schema, if is_list { &items } else { member }, of_value);
    }
}

/// Repeats the mistakes of the specification of 0.5.0, such as a pattern on a number. Do not add to them.
fn keep_as_published(name: &str, schema: &mut Value) {
    match name {
        "AccessPath" => {
            add_bounds(schema, "steps", json!({"minItems": 1, "maxItems": 50}));
            add_bounds(schema, "steps/items", json!({"pattern": PERMISSION}));
        }
        "AuditRecord" => add_bounds(schema, "description", json!({"pattern": NO_CONTROLS, "maxLength": 200})),
        "AuthzMigrated" => {
            add_bounds(schema, "permissions", json!({"pattern": PERMISSION}));
            add_bounds(schema, "roles", json!({"pattern": ROLE_NAME}));
        }
        "AuthzUserPermissions" => add_bounds(schema, "permissions/items", json!({"pattern": PERMISSION})),
        "UserAccess" => add_bounds(schema, "roles/items", json!({"pattern": ROLE_NAME})),
        "Step" | "PreviewStep" => remove_bounds_of_bodies(schema),
        _ => {}
    }
}

/// An action has the members of a request body without their bounds. `action` and `members` are not from a body.
fn remove_bounds_of_bodies(step: &mut Value) {
    let actions = step.get_mut("oneOf").and_then(Value::as_array_mut).into_iter().flatten();
    for (name, member) in actions.filter_map(|action| action.get_mut("properties")?.as_object_mut()).flatten()
    {
        if name != "action" && name != "members" {
            remove_bounds(member);
        }
    }
}

fn add_bounds(schema: &mut Value, path: &str, bounds: Value) {
    if let (Some(Value::Object(member)), Value::Object(bounds)) = (find_member(schema, path), bounds) {
        member.extend(bounds);
    }
}

fn find_member<'s>(schema: &'s mut Value, path: &str) -> Option<&'s mut Value> {
    schema.pointer_mut(&format!("/properties/{path}"))
}
