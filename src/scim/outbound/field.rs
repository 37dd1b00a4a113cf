//! The attributes of a user that can be sent, and where each stands in a resource.

use std::borrow::Cow;

use serde_json::{Value, json};

use crate::path::{self, Path};
use crate::schema::{ENTERPRISE_USER, ResourceType, USER};
use crate::{Object, resource, value};

/// An attribute such as `title` or `name.givenName`. `emails` and `phoneNumbers` stand for their only value.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Field {
    // Stored digests depend on the order of fields.
    attribute: Cow<'static, str>,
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
    /// The same without a `type`, because `work` is none of its types.
    UntypedList,
    /// A sub-attribute of the only item of `addresses`.
    AddressPart(&'static str),
    /// A list of any number of objects with a `value`.
    Set,
    /// Any value in a vendor's extension. The attribute begins with its URN.
    Custom,
}

/// The writable attributes of RFC 7643 that Conclave's own schema lacks.
const FURTHER_ATTRIBUTES: [(&str, Shape); 13] = [
    ("userType", Shape::Text),
    ("profileUrl", Shape::Text),
    ("ims", Shape::UntypedList),
    ("photos", Shape::UntypedList),
    ("roles", Shape::Set),
    ("entitlements", Shape::Set),
    ("x509Certificates", Shape::Set),
    ("addresses", Shape::AddressPart("formatted")),
    ("addresses", Shape::AddressPart("streetAddress")),
    ("addresses", Shape::AddressPart("locality")),
    ("addresses", Shape::AddressPart("region")),
    ("addresses", Shape::AddressPart("postalCode")),
    ("addresses", Shape::AddressPart("country")),
];

/// The name is not that of an attribute that can be mapped.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
#[error(
    "This is not a SCIM attribute that can be mapped. Examples are userName, name.givenName, emails, title, roles and department. An attribute of an extension begins with its URN."
)]
pub struct UnknownAttribute;

/// The canonical name of an attribute that can be mapped. The text may have any letter case, and the URN of its schema.
pub fn attribute_name(text: &str) -> Result<String, UnknownAttribute> {
    Field::parse(text).map(|field| field.name())
}

impl Field {
    pub const USER_NAME: Self = Self::core("userName", Shape::Text);
    pub const DISPLAY_NAME: Self = Self::core("displayName", Shape::Text);
    pub const GIVEN_NAME: Self = Self::core("name", Shape::Part("givenName"));
    pub const FAMILY_NAME: Self = Self::core("name", Shape::Part("familyName"));
    pub const EMAIL: Self = Self::core("emails", Shape::List);
    pub const MANAGER: Self =
        Self { attribute: Cow::Borrowed("manager"), shape: Shape::Object, is_extension: true };
    pub(super) const FORMATTED_NAME: Self = Self::core("name", Shape::Part("formatted"));

    /// Accepts what [`attribute_name`] accepts.
    pub fn parse(text: &str) -> Result<Self, UnknownAttribute> {
        let text = text.trim();
        let Some(Path { attribute, sub }) = Path::resolve(ResourceType::User, text) else {
            return Self::parse_further(text).ok_or(UnknownAttribute);
        };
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
        Ok(Self { attribute: Cow::Borrowed(attribute.name), shape, is_extension })
    }

    /// The canonical name. Only that of a vendor's attribute has a URN.
    pub fn name(&self) -> String {
        match self.name_parts() {
            [attribute, ""] => attribute.to_owned(),
            [attribute, part] => format!("{attribute}.{part}"),
        }
    }

    /// Whether its text is JSON, so that lists, numbers and booleans keep their type.
    pub const fn holds_json(&self) -> bool {
        matches!(self.shape, Shape::Set | Shape::Custom)
    }

    /// Whether it only says who the user is. Any other attribute may grant something.
    pub fn is_identity(&self) -> bool {
        matches!(&*self.attribute, "userName" | "emails" | "name" | "displayName")
    }

    /// Whether a value that differs there is an error. Applications fill in and rewrite contact details and preferences.
    pub(super) fn is_verified(&self) -> bool {
        self.is_extension || self.holds_json() || matches!(&*self.attribute, "title" | "userType")
    }

    /// The name in two parts, which takes no allocation. The second part may be empty.
    pub(super) fn name_parts(&self) -> [&str; 2] {
        let part = if let Shape::Part(part) | Shape::AddressPart(part) = self.shape { part } else { "" };
        [&*self.attribute, part]
    }

    /// The operation of a PATCH that makes the attribute what it is in `intended`. The parts of an address share one.
    pub(super) fn operation(&self, intended: &Object) -> Value {
        let path = if self.is_extension {
            format!("{ENTERPRISE_USER}:{}", self.name())
        } else if matches!(self.shape, Shape::AddressPart(_)) {
            self.attribute.to_string()
        } else {
            self.name()
        };
        match find(intended, &self.keys()) {
            Some(value) => json!({"op": "replace", "path": path, "value": value}),
            None => json!({"op": "remove", "path": path}),
        }
    }

    /// Sets or clears the attribute in a resource as it is sent.
    pub(super) fn write(&self, resource: &mut Object, text: Option<&str>) {
        let keys = self.keys();
        let mut new = text.map(|text| self.wrap(text));
        if let Shape::AddressPart(part) = self.shape {
            new = merge_address(find(resource, &keys), part, new);
        }
        assign(resource, &keys, new);
    }

    /// The texts that a resource of an application has for the attribute, without empty ones.
    pub(super) fn read(&self, resource: &Object) -> Vec<String> {
        find(resource, &self.keys()).map_or_default(|found| self.list_texts(found))
    }

    /// What [`Self::read`] returns once `text` is written.
    pub(super) fn expected_texts(&self, text: Option<&str>) -> Vec<String> {
        text.map_or_default(|text| self.list_texts(&self.wrap(text)))
    }

    const fn core(attribute: &'static str, shape: Shape) -> Self {
        Self { attribute: Cow::Borrowed(attribute), shape, is_extension: false }
    }

    fn parse_further(text: &str) -> Option<Self> {
        let (urn, name) = text.rsplit_once(':').unwrap_or((USER, text));
        if urn.eq_ignore_ascii_case(USER) {
            let name = name.strip_suffix(".value").unwrap_or(name);
            let mut fields =
                FURTHER_ATTRIBUTES.into_iter().map(|(attribute, shape)| Self::core(attribute, shape));
            return fields.find(|field| field.name().eq_ignore_ascii_case(name));
        }

        // Under a standard URN, an application might take `active` or `password` for the real one.
        let is_standard = [":schemas:core:", ":schemas:extension:enterprise:2.0"]
            .into_iter()
            .any(|part| text.to_ascii_lowercase().contains(part));
        let is_urn =
            urn.starts_with("urn:") && urn.chars().all(|c| c.is_ascii_alphanumeric() || ":.-_".contains(c));
        (is_urn && !is_standard && path::is_well_formed(text)).then(|| Self {
            attribute: Cow::Owned(text.to_owned()),
            shape: Shape::Custom,
            is_extension: false,
        })
    }

    /// The keys that lead from the resource to the value.
    fn keys(&self) -> Vec<&str> {
        if let Some((urn, names)) = self.attribute.rsplit_once(':') {
            return std::iter::once(urn).chain(names.split('.')).collect();
        }

        let urn = self.is_extension.then_some(ENTERPRISE_USER);
        let part = if let Shape::Part(part) = self.shape { Some(part) } else { None };
        [urn, Some(&*self.attribute), part].into_iter().flatten().collect()
    }

    fn list_texts(&self, found: &Value) -> Vec<String> {
        let key = if let Shape::AddressPart(part) = self.shape { part } else { "value" };
        let read_item = |item: &Value| match item.as_object() {
            Some(object) => to_text(value::member(object, key)?),
            None if item.is_boolean() && self.holds_json() => Some(item.to_string()),
            None => to_text(item),
        };
        value::items(found).iter().filter_map(read_item).filter(|text| !text.is_empty()).collect()
    }

    fn wrap(&self, text: &str) -> Value {
        let parse = || serde_json::from_str::<Value>(text).unwrap_or_else(|_| text.into());
        let wrap_item = |item: &Value| if item.is_object() { item.clone() } else { json!({"value": item}) };
        match self.shape {
            Shape::Text | Shape::Part(_) | Shape::AddressPart(_) => text.into(),
            Shape::Object => json!({"value": text}),
            Shape::List => json!([{"value": text, "type": "work", "primary": true}]),
            Shape::UntypedList => json!([{"value": text, "primary": true}]),
            Shape::Set => value::items(&parse()).iter().map(wrap_item).collect(),
            Shape::Custom => parse(),
        }
    }
}

/// A list of the first address, with one part set or cleared. `None` if no part is left.
fn merge_address(addresses: Option<&Value>, part: &str, new: Option<Value>) -> Option<Value> {
    let first = addresses.and_then(|addresses| value::items(addresses).first()?.as_object());
    let mut address = first.cloned().unwrap_or_default();
    assign(&mut address, &[part], new);
    assign(&mut address, &["type"], Some("work".into()));
    assign(&mut address, &["primary"], Some(true.into()));
    (address.len() > 2).then(|| json!([address]))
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
