//! The JSON Schema of a configuration, for editors. It is made from the request bodies of the API, so it has every new field.

use std::sync::LazyLock;

use serde_json::{Value, json};
use utoipa::ToSchema;

use super::document::{NAME_PATTERN, VERSION};
use super::entry::{Fields, into_fields, member, without};
use super::kinds::KINDS;
use crate::fields::{encode_components, encode_schema, remove_bounds};
use crate::http::json::set;

/// The fields of one kind of object.
pub(super) struct Schema {
    properties: Fields,
    /// The schemas that they refer to.
    definitions: Fields,
}

impl Schema {
    pub(super) fn of<T: ToSchema>() -> Self {
        let mut definitions = Vec::new();
        T::schemas(&mut definitions);
        Self {
            properties: into_fields(member(&encode_schema(&T::schema()), "properties").clone()),
            definitions: encode_components(definitions).collect(),
        }
    }

    pub(super) fn and<T: ToSchema>(mut self) -> Self {
        let more = Self::of::<T>();
        self.properties.extend(more.properties);
        self.definitions.extend(more.definitions);
        self
    }

    pub(super) fn without(self, fields: &[&str]) -> Self {
        Self { properties: without(self.properties, fields), ..self }
    }

    pub(super) fn field_names(&self) -> Vec<&str> {
        self.properties.keys().map(String::as_str).collect()
    }
}

/// The JSON Schema of a configuration.
pub fn document() -> &'static Value {
    static DOCUMENT: LazyLock<Value> = LazyLock::new(build);
    &DOCUMENT
}

fn build() -> Value {
    let mut sections = into_fields(json!({
        "$schema": {"type": "string", "description": "The URL of this schema, for editors."},
        "version": {"const": VERSION, "description": "The version of this format. One file of a configuration must have it."},
        "name": {
            "type": "string",
            "pattern": NAME_PATTERN,
            "description": "A configuration prunes only the objects that its name applied last. Default: `default`.",
        },
    }));
    let mut all_definitions = Fields::new();
    for kind in KINDS {
        let (section, Schema { properties, definitions }) = (kind.section(), kind.schema());
        let mut schema =
            json!({"type": ["object", "null"], "properties": properties, "additionalProperties": false});
        if !section.is_single {
            schema = json!({"type": ["object", "null"], "additionalProperties": schema});
        }
        set(&mut schema, "description", section.about);
        sections.insert(section.name.to_owned(), schema);
        all_definitions.extend(definitions);
    }
    sections.values_mut().chain(all_definitions.values_mut()).for_each(adapt);
    let substitution = json!({
        "description": "The CLI replaces this by the value of an environment variable, or by the content of a file.",
        "type": "object",
        "properties": {"$env": {"type": "string"}, "$file": {"type": "string"}},
        "additionalProperties": false,
        "minProperties": 1,
        "maxProperties": 1,
    });
    all_definitions.insert("Substitution".to_owned(), substitution);
    json!({
        "$schema": "https://json-schema.org/draft/2020-12/schema",
        "title": "Conclave configuration",
        "description": "Fields are those of the API. Groups and service accounts are referred to by name, not by ID.",
        "type": "object",
        "properties": sections,
        "additionalProperties": false,
        "$defs": all_definitions,
    })
}

/// Points references into this document, leaves out the bounds of fields, and allows a substitution for each string.
fn adapt(schema: &mut Value) {
    if let Value::Array(schemas) = schema {
        schemas.iter_mut().for_each(adapt);
    }
    let Value::Object(members) = schema else { return };
    if let Some(Value::Object(fields)) = members.get_mut("properties") {
        fields.values_mut().for_each(remove_bounds);
    }
    members.values_mut().for_each(adapt);
    members.remove("propertyNames");
    if let Some(Value::String(reference)) = members.get_mut("$ref") {
        *reference = reference.replace("#/components/schemas/", "#/$defs/");
    }
    if members.get("type").is_some_and(|kind| kind == "string" || *kind == json!(["string", "null"])) {
        let description = members.remove("description");
        *schema = json!({"anyOf": [schema, {"$ref": "#/$defs/Substitution"}]});
        if let Some(text) = description {
            set(schema, "description", text);
        }
    }
}
