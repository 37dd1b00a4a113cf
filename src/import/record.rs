//! One JSON object of a file. Its values are read leniently, because tools that convert files change their types.

use serde_json::Value;

use crate::json::Json;
use crate::{Error, Position, date, text};

pub(crate) struct Record<'a> {
    json: Json<'a>,
    value: Value,
}

impl<'a> Record<'a> {
    pub(crate) fn parse(json: Json<'a>) -> Result<Self, Error> {
        if !json.is_object() {
            return Err(json.error("this value should be an object; correct it or export the file again"));
        }
        Ok(Self { json, value: json.parse()? })
    }

    pub(crate) const fn json(&self) -> Json<'a> {
        self.json
    }

    pub(crate) fn position(&self) -> Position {
        self.json.position()
    }

    /// The first of `keys` that has a value, in any letter case.
    pub(crate) fn get(&self, keys: &[&str]) -> &Value {
        let members = || self.value.as_object().into_iter().flatten();
        let exact = keys.iter().filter_map(|key| self.value.get(key));
        let similar = members().filter(|(name, _)| keys.iter().any(|key| key.eq_ignore_ascii_case(name)));

        exact.chain(similar.map(|(_, value)| value)).find(|value| !value.is_null()).unwrap_or(&Value::Null)
    }

    /// Whether there is no such member. `null` says that there is no value.
    pub(crate) fn lacks(&self, keys: &[&str]) -> bool {
        keys.iter().all(|key| self.value.get(key).is_none())
    }

    /// The same for [`attributes`], which may also be unreadable.
    pub(crate) fn lacks_attributes(&self, key: &str) -> bool {
        self.value.get(key).is_none_or(is_unreadable_object)
    }

    pub(crate) fn text(&self, keys: &[&str]) -> Option<String> {
        scalar(self.get(keys))
    }

    /// A string; empty if there is none.
    pub(crate) fn str(&self, keys: &[&str]) -> &str {
        self.get(keys).as_str().map_or("", text::trim)
    }

    /// A value that is neither yes nor no is an error, since it may decide about access.
    pub(crate) fn flag(&self, keys: &[&str]) -> Result<Option<bool>, Error> {
        let value = self.get(keys);
        if value.is_null() || value.as_str() == Some("") {
            return Ok(None);
        }
        flag(value).map(Some).ok_or_else(|| {
            let place = keys.iter().find_map(|key| self.json.get(key)).unwrap_or(self.json);
            place.error("this value should be true or false; correct it or export the file again")
        })
    }

    pub(crate) fn time(&self, keys: &[&str]) -> Option<u64> {
        date::parse(&self.text(keys)?)
    }

    /// The elements of an array, or a single value in its place.
    pub(crate) fn list(&self, keys: &[&str]) -> &[Value] {
        let value = self.get(keys);
        let is_none = value.is_null() || value.as_str() == Some("");
        value.as_array().map_or(if is_none { &[] } else { std::slice::from_ref(value) }, Vec::as_slice)
    }
}

/// A trimmed string or a number, unless it is empty.
pub(crate) fn scalar(value: &Value) -> Option<String> {
    value.as_str().map_or_else(
        || value.as_number().map(|number| text::whole_number(&number.to_string()).to_owned()),
        text::some,
    )
}

/// The same for a member of an object.
pub(crate) fn member(object: &Value, key: &str) -> Option<String> {
    scalar(object.get(key)?)
}

pub(crate) fn flag(value: &Value) -> Option<bool> {
    value.as_bool().or_else(|| text::flag(&scalar(value)?))
}

/// A JSON object with members, as text. `value` may be that text already.
pub(crate) fn attributes(value: &Value) -> Option<String> {
    let parsed = value.as_str().and_then(|json| serde_json::from_str::<Value>(json).ok());
    let value = parsed.as_ref().unwrap_or(value);
    value.as_object().filter(|members| !members.is_empty()).map(|_| value.to_string())
}

/// Whether a value is neither a JSON object, nor its text, nor empty.
pub(crate) fn is_unreadable_object(value: &Value) -> bool {
    let Some(json) = value.as_str().map(text::trim) else { return !value.is_object() && !value.is_null() };
    !json.is_empty() && !serde_json::from_str::<Value>(json).is_ok_and(|value| value.is_object())
}
