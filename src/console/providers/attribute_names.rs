//! The names of LDAP and SAML attributes: one object in the API, and a field for each of its members in a form.

use std::collections::BTreeMap;

use serde_json::{Map, Value};

use crate::controls::{Field, Rejected, Values};
use crate::http::query;
use crate::members::quoted;

/// The members of `attributes`, each with its field.
#[derive(Clone, Copy)]
pub(super) struct AttributeNames(pub(super) &'static [(&'static str, Field)]);

const MEMBER: &str = "attributes";

impl AttributeNames {
    pub(super) fn fields(self) -> impl Iterator<Item = Field> {
        self.0.iter().map(|(_, field)| *field)
    }

    /// Writes the names in a response of the API into their fields.
    pub(super) fn fill(self, values: &mut Values, view: &Value) {
        for (member, field) in self.0 {
            let name = view.get(MEMBER).and_then(|names| names.get(member)?.as_str());
            values.set(field.name, name.unwrap_or_default());
        }
    }

    /// The same for a form of an earlier release, which has the names as JSON.
    pub(super) fn fill_from_json(self, typed: &mut Values, form: &str) -> Result<(), Rejected> {
        let Some(json) = query::split_off(form, MEMBER).0.pop().filter(|json| !json.trim().is_empty()) else {
            return Ok(());
        };
        let names: BTreeMap<String, String> = serde_json::from_str(&json).map_err(|error| {
            typed.invalid("", format!("The attribute names are not valid JSON: {error}."))
        })?;

        for (key, name) in names {
            let known = self.0.iter().find(|(member, _)| *member == key);
            let (_, field) =
                known.ok_or_else(|| typed.invalid("", format!("There is no attribute {}.", quoted(&key))))?;
            typed.set(field.name, name);
        }
        Ok(())
    }

    /// Replaces changed fields in a patch by the whole object, because the API replaces that.
    pub(super) fn reshape(self, patch: &mut Map<String, Value>, typed: &Values) {
        if self.fields().filter_map(|field| patch.remove(field.name)).count() > 0 {
            let names = self.0.iter().map(|(member, field)| (*member, typed.text(field.name).trim()));
            patch.insert(MEMBER.to_owned(), names.filter(|(_, name)| !name.is_empty()).collect());
        }
    }
}
