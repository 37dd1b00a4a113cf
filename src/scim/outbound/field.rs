//! The attributes of a user that can be sent, and where each stands in a resource. Each holds one text.

use serde_json::{Value, json};

use crate::path::Path;
use crate::schema::{ENTERPRISE_USER, ResourceType};
use crate::{Object, resource, value};

/// An attribute such as `title` or `name.givenName`. `emails` and `phoneNumbers` stand for their only value.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Field {
    attribute: &'static str,
    shape: Shape,
    is_extension: bool,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum Shape {
    Text,
    /// A sub-attribute of `name`.
    Part(&'static str),
    /// An object with a `value`.
    Object,
    /// A list of one object with a `value`.
    List,
}

/// The name is not that of an attribute that can be mapped.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
#[error(
    "This is not a SCIM attribute that can be mapped. Examples are userName, name.givenName, emails, title and department."
)]
pub struct UnknownAttribute;

/// The canonical name of an attribute that can be mapped. The text may have any letter case, and the URN of its schema.
pub fn attribute_name(text: &str) -> Result<String, UnknownAttribute> {
    Field::parse(text).map(Field::name)
}

impl Field {
    pub const USER_NAME: Self = Self::core("userName", Shape::Text);
    pub const DISPLAY_NAME: Self = Self::core("displayName", Shape::Text);
    pub const GIVEN_NAME: Self = Self::core("name", Shape::Part("givenName"));
    pub const FAMILY_NAME: Self = Self::core("name", Shape::Part("familyName"));
    pub const EMAIL: Self = Self::core("emails", Shape::List);
    pub(super) const FORMATTED_NAME: Self = Self::core("name", Shape::Part("formatted"));

    /// Accepts what [`attribute_name`] accepts.
    pub fn parse(text: &str) -> Result<Self, UnknownAttribute> {
        let Path { attribute, sub } =
            Path::resolve(ResourceType::User, text.trim()).ok_or(UnknownAttribute)?;
        if attribute.name != "userName" && !resource::profile_names().any(|name| name == attribute.name) {
            return Err(UnknownAttribute);
        }

        let has_value = attribute.sub_attribute("value").is_some();
        let shape = match sub.map(|sub| sub.name) {
            None if attribute.sub_attributes().is_empty() => Shape::Text,
            None | Some("value") if attribute.is_list() => Shape::List,
            None | Some("value") if has_value => Shape::Object,
            Some(part) if !has_value => Shape::Part(part),
            None | Some(_) => return Err(UnknownAttribute),
        };
        let is_extension = ResourceType::User.extension().contains(attribute);
        Ok(Self { attribute: attribute.name, shape, is_extension })
    }

    /// The canonical name, without a URN.
    pub fn name(self) -> String {
        match self.shape {
            Shape::Part(part) => format!("{}.{part}", self.attribute),
            Shape::Text | Shape::Object | Shape::List => self.attribute.to_owned(),
        }
    }

    /// The name in two parts, which takes no allocation. The second part may be empty.
    pub(super) const fn name_parts(self) -> [&'static str; 2] {
        match self.shape {
            Shape::Part(part) => [self.attribute, part],
            Shape::Text | Shape::Object | Shape::List => [self.attribute, ""],
        }
    }

    /// The operation of a PATCH that sets or clears the attribute.
    pub(super) fn operation(self, text: Option<&str>) -> Value {
        let path = if self.is_extension { format!("{ENTERPRISE_USER}:{}", self.name()) } else { self.name() };
        match text {
            Some(text) => json!({"op": "replace", "path": path, "value": self.wrap(text)}),
            None => json!({"op": "remove", "path": path}),
        }
    }

    /// Sets or clears the attribute in a resource as it is sent.
    pub(super) fn write(self, resource: &mut Object, text: Option<&str>) {
        assign(resource, &self.keys(), text.map(|text| self.wrap(text)));
    }

    /// The texts that a resource of an application has for the attribute, without empty ones.
    pub(super) fn read(self, resource: &Object) -> Vec<String> {
        let found = find(resource, &self.keys()).map(value::items).unwrap_or_default();
        let read_item = |item: &Value| match item.as_object() {
            Some(object) => to_text(value::member(object, "value")?),
            None => to_text(item),
        };
        found.iter().filter_map(read_item).filter(|text| !text.is_empty()).collect()
    }

    const fn core(attribute: &'static str, shape: Shape) -> Self {
        Self { attribute, shape, is_extension: false }
    }

    /// The keys that lead from the resource to the value.
    fn keys(self) -> Vec<&'static str> {
        let urn = self.is_extension.then_some(ENTERPRISE_USER);
        urn.into_iter().chain(self.name_parts()).filter(|key| !key.is_empty()).collect()
    }

    fn wrap(self, text: &str) -> Value {
        match self.shape {
            Shape::Text | Shape::Part(_) => text.into(),
            Shape::Object => json!({"value": text}),
            Shape::List => json!([{"value": text, "type": "work", "primary": true}]),
        }
    }
}

/// Sets or clears the value below these keys, in whatever letter case the object has them. Leaves no empty object behind.
pub(super) fn assign(object: &mut Object, keys: &[&str], new: Option<Value>) {
    let Some((key, rest)) = keys.split_first() else { return };
    let new = if rest.is_empty() {
        new
    } else {
        let mut inner = value::member(object, key).and_then(Value::as_object).cloned().unwrap_or_default();
        assign(&mut inner, rest, new);
        (!inner.is_empty()).then_some(Value::Object(inner))
    };

    object.retain(|other, _| !other.eq_ignore_ascii_case(key));
    object.extend(new.map(|new| ((*key).to_owned(), new)));
}

/// Applications send some IDs and employee numbers as numbers.
pub(super) fn to_text(value: &Value) -> Option<String> {
    match value {
        Value::String(text) => Some(text.clone()),
        Value::Number(number) if !number.is_f64() => Some(number.to_string()),
        Value::Null | Value::Bool(_) | Value::Number(_) | Value::Array(_) | Value::Object(_) => None,
    }
}

fn find<'o>(object: &'o Object, keys: &[&str]) -> Option<&'o Value> {
    let (key, rest) = keys.split_first()?;
    let found = value::member(object, key)?;
    if rest.is_empty() { Some(found) } else { find(found.as_object()?, rest) }
}
