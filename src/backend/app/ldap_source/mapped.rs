//! Turns the attributes of an entry into those of its user, by the provider's `user_attributes`.

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use conclave_ldap::Entry;
use serde_json::Value;
use uuid::Uuid;

use super::entries::OBJECT_GUID;
use crate::domain::credential::ssh_key;
use crate::domain::directory::ldap::{LdapOptions, MappedAttribute};
use crate::domain::user::attributes::{self, Attributes};

/// The value for one key of the map.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum MappedValue {
    /// As JSON text.
    Present(String),
    Absent,
    TooLarge,
    /// The stored value stays, because it could not be read.
    Unknown,
}

/// One value for each key of the map, in its order.
pub(super) fn read_values(options: &LdapOptions, entry: &Entry) -> Vec<MappedValue> {
    let mut values: Vec<_> =
        options.user_attributes.iter().map(|(key, mapped)| read_value(key, mapped, entry)).collect();

    // A key takes its quotes, a colon and a comma.
    let measure =
        |(key, value): (&String, &MappedValue)| value.text().map_or(0, |text| key.len() + text.len() + 4);
    while options.user_attributes.keys().zip(&values).map(measure).sum::<usize>() >= attributes::MAX_BYTES
        && let Some(largest) = values.iter_mut().max_by_key(|value| value.text().map(str::len))
    {
        *largest = MappedValue::TooLarge;
    }
    values
}

/// The values that the user gets, and the keys that she loses.
pub(super) fn split_values(options: &LdapOptions, values: &[MappedValue]) -> (Attributes, Vec<String>) {
    let (mut members, mut deleted) = (Vec::new(), Vec::new());
    for (key, value) in options.user_attributes.keys().zip(values) {
        match value {
            MappedValue::Present(text) => members.push(format!("\"{key}\":{text}")),
            MappedValue::Absent | MappedValue::TooLarge => deleted.push(key.clone()),
            MappedValue::Unknown => {}
        }
    }
    (Attributes::new(format!("{{{}}}", members.join(","))).unwrap_or_default(), deleted)
}

impl MappedValue {
    fn text(&self) -> Option<&str> {
        if let Self::Present(text) = self { Some(text) } else { None }
    }
}

/// The order of an attribute's values means nothing, and differs between servers. So they are sorted.
fn read_value(key: &str, mapped: &MappedAttribute, entry: &Entry) -> MappedValue {
    let range = format!("{};range=", mapped.name.to_ascii_lowercase());
    let values = entry.values(&mapped.name);
    if values.iter().map(Vec::len).sum::<usize>() > attributes::MAX_BYTES
        || entry.attributes.iter().any(|attribute| attribute.name.to_ascii_lowercase().starts_with(&range))
    {
        return MappedValue::TooLarge;
    }

    let mut texts: Vec<String> = values.iter().map(|value| to_text(&mapped.name, value)).collect();
    texts.sort();
    match texts.first() {
        None => MappedValue::Absent,
        Some(_) if mapped.is_list || key == ssh_key::KEY => {
            MappedValue::Present(Value::from(texts).to_string())
        }
        Some(first) => MappedValue::Present(Value::from(first.as_str()).to_string()),
    }
}

/// A GUID is written as Windows shows it, and any other binary value in Base64.
fn to_text(name: &str, value: &[u8]) -> String {
    if let Some(guid) = Uuid::from_slice_le(value).ok().filter(|_| name.eq_ignore_ascii_case(OBJECT_GUID)) {
        return guid.to_string();
    }
    let is_binary = |text: &str| {
        text.contains('\0') || (value.len() == 16 && name.to_ascii_lowercase().ends_with("guid"))
    };
    str::from_utf8(value)
        .ok()
        .filter(|text| !is_binary(text))
        .map_or_else(|| STANDARD.encode(value), str::to_owned)
}

#[cfg(test)]
mod tests {
    use conclave_ldap::Attribute;

    use super::*;

    #[test]
    fn values_become_sorted_json_and_the_largest_give_way() {
        let map = [
            ("a", "Title"),
            ("b", "title[]"),
            ("c", "none"),
            ("d", "info"),
            ("e", "notes"),
            ("f", "objectSid"),
            ("sshPublicKey", "key"),
        ];
        let user_attributes = map.map(|(key, name)| (key.to_owned(), MappedAttribute::parse(name))).into();
        let options = LdapOptions { user_attributes, ..LdapOptions::default() };
        let attributes = [
            ("title", vec![b"z".to_vec(), b"\"x".to_vec()]),
            ("info", vec![vec![b'i'; 5_000]]),
            ("notes", vec![vec![b'n'; 4_000]]),
            ("objectSid", vec![vec![1, 0]]),
            ("key", vec![b"k".to_vec()]),
        ];
        let attributes = attributes.map(|(name, values)| Attribute { name: name.to_owned(), values }).into();

        let (kept, deleted) =
            split_values(&options, &read_values(&options, &Entry { dn: String::new(), attributes }));

        let expected = serde_json::json!({"a": "\"x", "b": ["\"x", "z"], "e": "n".repeat(4_000), "f": "AQA=", "sshPublicKey": ["k"]});
        assert_eq!(kept.as_str(), expected.to_string());
        assert_eq!(deleted, ["c", "d"]);
    }
}
