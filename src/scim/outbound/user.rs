//! A user as the application should have them, and as it has them.

use std::collections::{BTreeMap, BTreeSet};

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
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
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
        values: BTreeMap<Field, Option<String>>,
    ) -> Result<Self, MissingValue> {
        let user = Self::fit(dialect, external_id, values);
        let missing = dialect.required_fields().into_iter().find(|field| user.value(field).is_none());
        missing.map_or(Ok(user), |field| Err(MissingValue(field)))
    }

    /// For an update despite a [`MissingValue`]: the account keeps the names and the email address that the user lacks.
    pub fn partial(dialect: Dialect, external_id: String, values: BTreeMap<Field, Option<String>>) -> Self {
        let mut user = Self::fit(dialect, external_id, values);
        user.values.retain(|field, value| value.is_some() || !field.is_identity());
        user
    }

    /// Empty if a partial user has none.
    pub fn user_name(&self) -> &str {
        self.value(&Field::USER_NAME).unwrap_or_default()
    }

    /// The email address by which the user is found, if the application rewrites `userName`.
    pub fn match_email(&self) -> Option<&str> {
        self.value(&Field::EMAIL).filter(|_| self.dialect.matches_by_email())
    }

    pub fn value(&self, field: &Field) -> Option<&str> {
        self.values.get(field)?.as_deref()
    }

    /// The same user with `alias` as `userName` and email address, each in its present domain.
    #[must_use]
    pub fn with_alias(&self, alias: &str) -> Self {
        let mut values = self.values.clone();
        for field in [Field::USER_NAME, Field::EMAIL] {
            if let Some(Some(text)) = values.get_mut(&field) {
                let end = text.rfind('@').unwrap_or(text.len());
                text.replace_range(..end, alias);
            }
        }
        Self::fit(self.dialect, self.external_id.clone(), values)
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
        let mut intended = Object::new();
        self.merge_into(&mut intended);

        operations.extend(self.values.keys().map(|field| field.operation(&intended)));
        operations.dedup();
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

    pub(super) fn has_verified_fields(&self) -> bool {
        self.values.keys().any(Field::is_verified)
    }

    /// One partial user for each attribute that may grant something.
    pub(super) fn split_grants(&self) -> Vec<Self> {
        let mut parts: BTreeMap<&str, Self> = BTreeMap::new();
        for (field, value) in self.values.iter().filter(|(field, _)| !field.is_identity()) {
            let [attribute, _] = field.name_parts();
            let blank = || Self::fit(self.dialect, self.external_id.clone(), BTreeMap::new());
            parts.entry(attribute).or_insert_with(blank).values.insert(field.clone(), value.clone());
        }
        parts.into_values().collect()
    }

    fn fit(dialect: Dialect, external_id: String, mut values: BTreeMap<Field, Option<String>>) -> Self {
        for (field, value) in &mut values {
            if let Some(text) = value {
                dialect.fit(field, text);
            }
            value.take_if(|text| text.trim().is_empty());
        }
        Self { dialect, external_id, values }
    }
}

impl RemoteUser {
    /// `None` if the application does not show the attribute, which is optional.
    pub fn active(&self) -> Option<bool> {
        read_active(&self.resource)
    }

    /// Whether the application shows `active: true`. Some leave the attribute out when it is false.
    pub fn is_active(&self) -> bool {
        self.active() == Some(true)
    }

    pub fn user_name(&self) -> Option<String> {
        Field::USER_NAME.read(&self.resource).pop()
    }

    /// `displayName`, or else the full name.
    pub fn display_name(&self) -> Option<String> {
        let read = |field: &Field| field.read(&self.resource);
        let parts = [read(&Field::GIVEN_NAME), read(&Field::FAMILY_NAME)].concat();
        let names = [read(&Field::DISPLAY_NAME), read(&Field::FORMATTED_NAME), parts];
        names.into_iter().find(|texts| !texts.is_empty()).map(|texts| texts.join(" "))
    }

    pub fn emails(&self) -> Vec<String> {
        Field::EMAIL.read(&self.resource)
    }

    pub fn external_id(&self) -> Option<String> {
        value::member(&self.resource, "externalId").and_then(to_text)
    }

    pub fn has_user_name(&self, name: &str) -> bool {
        self.user_name().is_some_and(|shown| is_same_name(&shown, name))
    }

    /// Whether the account has an `externalId`, and it is not this one.
    pub fn has_other_external_id(&self, own: &str) -> bool {
        self.external_id().is_some_and(|id| !id.is_empty() && !id.eq_ignore_ascii_case(own))
    }

    /// An attribute such as `roles` or `title` in which the account has a value that `intended` lacks.
    pub fn find_excess_grant<'u>(&self, intended: &'u User) -> Option<&'u Field> {
        let mut values = intended.values.iter();
        let found = values.find(|(field, text)| field.is_verified() && self.exceeds(field, text.as_deref()));
        found.map(|(field, _)| field)
    }

    pub fn has_email(&self, email: &str) -> bool {
        self.emails().iter().any(|shown| is_same_name(shown, email))
    }

    /// Whether somebody has deactivated or changed the user there since the application accepted `intended`.
    ///
    /// Applications drop attributes, fill in defaults and reformat values, and sending the user again would not change that.
    /// So only a different value counts, never a missing one. Do not use this to skip the first update of a linked user.
    pub fn has_drifted_from(&self, intended: &User) -> bool {
        read_active(&self.resource) == Some(false)
            || self.has_other_external_id(&intended.external_id)
            || self.find_excess_grant(intended).is_some()
            || intended
                .values
                .iter()
                .any(|(field, text)| !self.agrees(intended.dialect, field, text.as_deref()))
    }

    pub(super) fn parse(resource: Object) -> Result<Self, Error> {
        Ok(Self { id: read_id(&resource)?, resource })
    }

    /// Whether the account shows exactly these values. A missing one may only be hidden.
    pub(super) fn shows(&self, intended: &User) -> bool {
        intended.values.iter().all(|(field, text)| {
            let shown = field.read(&self.resource);
            !shown.is_empty() && shown == field.expected_texts(text.as_deref())
        })
    }

    fn exceeds(&self, field: &Field, intended: Option<&str>) -> bool {
        let expected = field.expected_texts(intended);
        let items: BTreeSet<String> = expected.iter().flat_map(|text| list_items(text)).collect();

        let is_covered = |shown: &String| {
            let is_unset = expected.is_empty() && matches!(shown.as_str(), "false" | "0");
            is_unset
                || list_items(shown).is_subset(&items)
                || expected.iter().any(|sent| is_reformatted(shown, sent))
        };
        !field.read(&self.resource).iter().all(is_covered)
    }

    fn agrees(&self, dialect: Dialect, field: &Field, intended: Option<&str>) -> bool {
        let shown = field.read(&self.resource);
        // A list may lack the items that the application does not know.
        let Some(intended) = intended.filter(|_| !field.holds_json()) else { return true };
        let is_equivalent = |text: &String| match field.name_parts() {
            ["userName", _] => dialect.matches_by_email() || is_same_name(text, intended),
            ["emails", _] => is_same_name(text, intended),
            ["displayName", _] | ["name", "formatted"] => {
                essence(text) == essence(intended) || self.is_derived_name(text)
            }
            _ => is_reformatted(text, intended),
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

/// Whether `shown` is `sent` in another spelling or order, or cut to the length of a column.
fn is_reformatted(shown: &str, sent: &str) -> bool {
    let is_cut = shown.len() >= MIN_CUT_BYTES && sent.starts_with(shown);
    is_cut || essence(shown) == essence(sent) || list_items(shown) == list_items(sent)
}

/// The roles or groups that are joined in one text.
fn list_items(text: &str) -> BTreeSet<String> {
    text.split([',', ';']).map(essence).filter(|item| !item.is_empty()).collect()
}

/// What is left of a value however it is formatted: `en_US` is `en-us`, and `+1 555-0100` is `+15550100`.
fn essence(text: &str) -> String {
    text.chars().filter(|c| c.is_alphanumeric()).flat_map(char::to_lowercase).collect()
}

/// A shorter beginning may be another role: `admin` is not `admin-readonly`.
const MIN_CUT_BYTES: usize = 50;
