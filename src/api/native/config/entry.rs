//! An object in the form that a configuration has: as it is stored, and as it is listed.

use std::collections::{BTreeMap, BTreeSet};

use serde::de::DeserializeOwned;
use serde_json::{Map, Value};

use crate::auth::token;
use crate::domain::configuration::Object;
use crate::http::json;
use crate::http::problem::Problem;
use crate::secret::Secret;

pub(super) type Fields = Map<String, Value>;

/// The entries of a section, by [`super::kind::Kind::key`].
pub(super) type Entries = BTreeMap<String, Entry>;

/// A stored object, with names in place of IDs.
pub(super) struct Entry {
    /// Empty in a section that is one object.
    pub(super) name: String,
    /// `None` in a section that is one object: nobody owns it.
    pub(super) object: Option<Object>,
    /// All fields that have a value.
    pub(super) fields: Fields,
    /// The names of the fields that differ from their default.
    pub(super) distinct: Vec<String>,
    /// The fields of an export: as a rule the distinct ones.
    pub(super) exported: Fields,
    /// The hashed or sealed secrets by field. They only show that a secret has changed.
    pub(super) secrets: BTreeMap<&'static str, Vec<u8>>,
}

/// An object that a configuration lists.
#[derive(Clone, Copy)]
pub(super) struct Item<'i> {
    pub(super) name: &'i str,
    pub(super) fields: &'i Fields,
    pub(super) stored: Option<&'i Entry>,
    /// The keys of all groups that the configuration lists.
    pub(super) listed_groups: &'i BTreeSet<String>,
}

impl Entry {
    pub(super) fn new(name: &str, object: Option<Object>, fields: Value, defaults: &Value) -> Self {
        let mut fields = into_fields(fields);
        fields.retain(|_, value| !value.is_null());
        let mut distinct = fields.clone();
        remove_defaults(&mut distinct, defaults);
        Self {
            name: name.to_owned(),
            object,
            fields,
            distinct: distinct.keys().cloned().collect(),
            exported: distinct,
            secrets: BTreeMap::new(),
        }
    }

    pub(super) fn unexported(mut self, field: &str) -> Self {
        self.exported.remove(field);
        self
    }

    /// Exports a field whose default depends on the release with this value, or not at all.
    pub(super) fn with_switch(mut self, field: &str, value: Option<bool>) -> Self {
        let Some(value) = value else { return self.unexported(field) };
        self.exported.insert(field.to_owned(), value.into());
        self
    }

    pub(super) fn with_secret(mut self, field: &'static str, stored: Option<&[u8]>) -> Self {
        self.secrets.extend(stored.map(|bytes| (field, bytes.to_vec())));
        self
    }
}

impl Item<'_> {
    pub(super) fn parse<T: DeserializeOwned>(&self) -> Result<T, Problem> {
        parse(self.fields)
    }

    pub(super) fn object(&self) -> Option<&Object> {
        self.stored?.object.as_ref()
    }

    /// Whether the field has this secret.
    pub(super) fn has_secret(&self, field: &str, stored: &[u8]) -> bool {
        self.fields
            .get(field)
            .and_then(Value::as_str)
            .is_some_and(|listed| token::is_same_secret(listed.as_bytes(), stored))
    }

    /// Such an object needs no validation: an earlier release may have stored what the API rejects today.
    pub(super) fn is_as_exported(&self) -> bool {
        self.stored.is_some_and(|stored| stored.name == self.name && stored.exported == *self.fields)
    }
}

pub(super) fn parse<T: DeserializeOwned>(fields: &Fields) -> Result<T, Problem> {
    json::from_members(fields)
}

pub(super) fn into_fields(object: Value) -> Fields {
    if let Value::Object(fields) = object { fields } else { Fields::new() }
}

pub(super) fn without(mut fields: Fields, names: &[&str]) -> Fields {
    fields.retain(|name, _| !names.contains(&name.as_str()));
    fields
}

pub(super) fn remove_defaults(fields: &mut Fields, defaults: &Value) {
    fields.retain(|name, value| !is_same(name, value, member(defaults, name)));
}

/// The merge patch from `old` to `new`: the fields that differ, and `null` for those that are gone.
pub(super) fn patch(old: &Fields, new: &Fields) -> Fields {
    let mut patch = Fields::new();
    for name in old.keys().chain(new.keys()) {
        let [old, new] = [old, new].map(|fields| fields.get(name).unwrap_or(&Value::Null));
        if !is_same(name, old, new) {
            patch.insert(name.clone(), new.clone());
        }
    }
    patch
}

/// Compares two opened secrets: the same one is sealed differently each time.
pub(super) fn is_same_secret(old: Option<Secret<String>>, new: Option<Secret<String>>) -> bool {
    old.zip(new)
        .is_some_and(|(old, new)| token::is_same_secret(old.expose().as_bytes(), new.expose().as_bytes()))
}

/// Compares two values of a field. Lists of strings are sets, unless their first entry is preferred. Other lists, such as claim
/// mappings, have an order.
pub(super) fn is_same(field: &str, one: &Value, other: &Value) -> bool {
    if matches!(field, "acs_urls" | "certificates" | "urls") {
        return one == other;
    }
    if let (Value::Object(one), Value::Object(other)) = (one, other) {
        return patch(one, other).is_empty();
    }
    one == other || as_set(one).is_some_and(|one| Some(one) == as_set(other))
}

pub(super) fn as_set(value: &Value) -> Option<BTreeSet<&str>> {
    value.as_array()?.iter().map(Value::as_str).collect()
}

/// `null` if there is no such member.
pub(super) fn member<'v>(object: &'v Value, name: &str) -> &'v Value {
    object.get(name).unwrap_or(&Value::Null)
}
