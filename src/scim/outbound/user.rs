//! A user as the application should have them, and as it has them.

use std::collections::BTreeMap;

use serde_json::{Value, json};

use super::exchange::read_id;
use super::field::{assign, to_text};
use super::{Dialect, Error, Field};
use crate::{Object, value};

/// The intended state of an active user.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct User {
    dialect: Dialect,
    external_id: String,
    /// A field without a value is cleared. Fields that are not listed belong to the application.
    values: BTreeMap<Field, Option<String>>,
}

/// A user cannot be sent, because the application requires this attribute.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
#[error("The user has no value for {}, which the application requires.", .0.name())]
pub struct MissingValue(pub Field);

/// A user of the application.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct RemoteUser {
    pub id: String,
    resource: Object,
}

impl User {
    /// A blank value counts as none.
    pub fn new(
        dialect: Dialect,
        external_id: String,
        mut values: BTreeMap<Field, Option<String>>,
    ) -> Result<Self, MissingValue> {
        for (field, value) in &mut values {
            if let Some(text) = value {
                dialect.fit(*field, text);
            }
            value.take_if(|text| text.trim().is_empty());
        }

        let user = Self { dialect, external_id, values };
        match dialect.required_fields().iter().find(|field| user.value(**field).is_none()) {
            Some(field) => Err(MissingValue(*field)),
            None => Ok(user),
        }
    }

    pub fn user_name(&self) -> &str {
        self.value(Field::USER_NAME).unwrap_or_default()
    }

    /// The email address by which the user is found, if the application rewrites `userName`.
    pub fn match_email(&self) -> Option<&str> {
        self.value(Field::EMAIL).filter(|_| self.dialect.matches_by_email())
    }

    pub fn value(&self, field: Field) -> Option<&str> {
        self.values.get(&field)?.as_deref()
    }

    /// All that is sent, as texts in a fixed order, for a digest.
    pub fn texts(&self) -> impl Iterator<Item = &str> {
        let fields = self.values.iter().flat_map(|(field, value)| {
            let [attribute, part] = field.name_parts();
            [attribute, part, value.as_deref().unwrap_or_default()]
        });
        std::iter::once(self.external_id.as_str()).chain(fields)
    }

    /// The operations of a PATCH. `externalId` is the first: django-scim2 responds to it with 501, which leads to a PUT,
    /// but to some other operations with 500.
    pub(super) fn operations(&self) -> Vec<Value> {
        let mut operations = vec![json!({"op": "replace", "path": "externalId", "value": self.external_id})];
        operations.extend(self.values.iter().map(|(field, value)| field.operation(value.as_deref())));
        operations.push(json!({"op": "replace", "path": "active", "value": true}));
        operations
    }

    /// Writes the user into a resource, and keeps its other attributes.
    pub(super) fn merge_into(&self, resource: &mut Object) {
        assign(resource, &["externalId"], Some(self.external_id.as_str().into()));
        assign(resource, &["active"], Some(true.into()));
        for (field, value) in &self.values {
            field.write(resource, value.as_deref());
        }
    }
}

impl RemoteUser {
    /// Whether the application shows `active: true`. Some leave the attribute out when it is false.
    pub fn is_active(&self) -> bool {
        read_active(&self.resource) == Some(true)
    }

    pub fn external_id(&self) -> Option<String> {
        value::member(&self.resource, "externalId").and_then(to_text)
    }

    pub fn has_email(&self, email: &str) -> bool {
        Field::EMAIL.read(&self.resource).iter().any(|shown| is_same_name(shown, email))
    }

    /// Whether somebody has deactivated or changed the user there since the application accepted `intended`.
    ///
    /// Applications drop attributes, fill in defaults and reformat values, and sending the user again would not change that.
    /// So only a different value counts, never a missing one. Do not use this to skip the first update of a linked user.
    pub fn has_drifted_from(&self, intended: &User) -> bool {
        let external_id = self.external_id();
        let has_other_external_id =
            external_id.is_some_and(|id| !id.is_empty() && !id.eq_ignore_ascii_case(&intended.external_id));
        let mut values =
            intended.values.iter().filter_map(|(field, value)| Some((*field, value.as_deref()?)));

        read_active(&self.resource) == Some(false)
            || has_other_external_id
            || values.any(|(field, text)| !self.agrees(intended.dialect, field, text))
    }

    pub(super) fn parse(resource: Object) -> Result<Self, Error> {
        Ok(Self { id: read_id(&resource)?, resource })
    }

    fn agrees(&self, dialect: Dialect, field: Field, intended: &str) -> bool {
        let shown = field.read(&self.resource);
        let is_equivalent = |text: &String| match field {
            Field::USER_NAME => dialect.matches_by_email() || is_same_name(text, intended),
            Field::EMAIL => is_same_name(text, intended),
            Field::DISPLAY_NAME | Field::FORMATTED_NAME => {
                essence(text) == essence(intended) || self.is_derived_name(text)
            }
            _ => essence(text) == essence(intended),
        };
        shown.is_empty() || shown.iter().any(is_equivalent)
    }

    /// Whether the application may have made this name from other attributes.
    fn is_derived_name(&self, name: &str) -> bool {
        let read = |field: Field| field.read(&self.resource).concat();
        let full_name = read(Field::GIVEN_NAME) + &read(Field::FAMILY_NAME);
        [full_name, read(Field::USER_NAME)].iter().any(|derived| essence(derived) == essence(name))
    }
}

pub(super) fn read_active(resource: &Object) -> Option<bool> {
    value::boolean(value::member(resource, "active")?)
}

/// Compares names and email addresses, which SCIM defines as case-insensitive.
pub(super) fn is_same_name(one: &str, other: &str) -> bool {
    // The lower case of the Kelvin sign is `k`, but a name with it is somebody else's.
    one.is_ascii() == other.is_ascii() && one.to_lowercase() == other.to_lowercase()
}

/// What is left of a value however it is formatted: `en_US` is `en-us`, and `+1 555-0100` is `+15550100`.
fn essence(text: &str) -> String {
    text.chars().filter(|c| c.is_alphanumeric()).flat_map(char::to_lowercase).collect()
}
