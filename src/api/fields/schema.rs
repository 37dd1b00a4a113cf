//! Turns derived schemas into JSON that shows field types inline. utoipa writes a reference for each type that it does not know.

use std::borrow::Cow;

use serde::Serialize;
use serde_json::{Value, json};
use utoipa::openapi::{RefOr, Schema};

use super::find_keywords;

/// Encodes a schema or a parameter. Derived ones always encode.
pub(crate) fn encode_schema(schema: &impl Serialize) -> Value {
    let mut schema = serde_json::to_value(schema).unwrap_or_default();
    inline_fields(&mut schema);
    schema
}

/// Encodes named schemas, and leaves out the field types among them.
pub(crate) fn encode_components(
    schemas: Vec<(String, RefOr<Schema>)>,
) -> impl Iterator<Item = (String, Value)> {
    let components = schemas.into_iter().filter(|(name, _)| !name.starts_with(PREFIX));
    components.map(|(name, schema)| (name, encode_schema(&schema)))
}

/// Removes the bounds of an encoded field and of its items. The format stays.
pub(crate) fn remove_bounds(field: &mut Value) {
    let Value::Object(keywords) = field else { return };
    for bound in ["enum", "pattern", "minLength", "maxLength", "maximum", "minItems", "maxItems"] {
        keywords.remove(bound);
    }
    // All numbers with a minimum are unsigned.
    if let Some(minimum) = keywords.get_mut("minimum") {
        *minimum = 0.into();
    }
    if let Some(items) = keywords.get_mut("items") {
        remove_bounds(items);
    }
}

pub(super) fn name_field_type(name: &str) -> Cow<'static, str> {
    format!("{PREFIX}{name}").into()
}

fn inline_fields(schema: &mut Value) {
    if let Some(inlined) = resolve_field(schema).or_else(|| resolve_nullable_field(schema)) {
        *schema = inlined;
    } else if let Value::Object(members) = schema {
        members.values_mut().for_each(inline_fields);
    } else if let Value::Array(items) = schema {
        items.iter_mut().for_each(inline_fields);
    }
}

fn resolve_field(schema: &Value) -> Option<Value> {
    let (_, name) = schema.get("$ref")?.as_str()?.split_once(PREFIX)?;
    let mut field = find_keywords(name)?;

    let keywords = field.as_object_mut()?;
    keywords.entry("type").or_insert_with(|| "string".into());
    keywords.extend(schema.as_object()?.clone());
    keywords.remove("$ref");
    Some(field)
}

/// An `Option` is derived as one of the reference and `null`.
fn resolve_nullable_field(schema: &Value) -> Option<Value> {
    let [reference, other] = schema.get("oneOf")?.as_array()?.as_slice() else { return None };
    let mut field = resolve_field(reference).filter(|_| *other == json!({"type": "null"}))?;

    let keywords = field.as_object_mut()?;
    keywords.entry("type").and_modify(|kind| *kind = json!([kind, "null"]));
    if let Some(Value::Array(values)) = keywords.get_mut("enum") {
        values.push(Value::Null);
    }
    keywords.extend(schema.as_object()?.clone());
    keywords.remove("oneOf");
    Some(field)
}

/// Sets the names of field types apart from those of components.
const PREFIX: &str = "field:";

#[cfg(test)]
mod tests {
    use utoipa::{PartialSchema, ToSchema};

    use super::*;
    use crate::fields::{Rfc3339, SmsGatewayKindText, StoredEmailText};

    #[derive(Default, Serialize, ToSchema)]
    struct Sample {
        /// When.
        at: Rfc3339,
        /// Which.
        kind: Option<SmsGatewayKindText>,
        emails: Vec<StoredEmailText>,
    }

    #[test]
    fn field_types_are_plain_text_with_an_inline_schema() {
        assert_eq!(json!(Sample::default()), json!({"at": "", "kind": null, "emails": []}));

        let expected = json!({
            "at": {"type": "string", "format": "date-time", "description": "When."},
            "kind": {"type": ["string", "null"], "enum": ["http", "twilio", null], "description": "Which."},
            "emails": {"type": "array", "items": {"type": "string", "maxLength": 254}},
        });
        assert_eq!(encode_schema(&Sample::schema())["properties"], expected);

        let mut used = Vec::new();
        Sample::schemas(&mut used);
        assert_eq!(encode_components(used).count(), 0);
    }
}
