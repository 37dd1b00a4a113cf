//! What administrators write as JSON and the domain reads by hand: tests of conditions, attributes and themes.

use serde_json::{Map, Value};

use super::must;
use crate::api::native::themes::ThemeSettings;
use crate::domain::condition::TestFields;
use crate::domain::user::attributes::Attributes;

/// One test of a condition. It means the same after it was shown and sent again.
pub(super) fn condition(data: &[u8]) {
    let Ok(given) = serde_json::from_slice::<Map<String, Value>>(data) else { return };
    let text = |name: &str| Some(given.get(name)?.as_str()?.to_owned());
    let fields = TestFields {
        path: text("path"),
        op: text("op"),
        value: given.get("value").map(Value::to_string),
        other: text("other"),
        role: text("role"),
        group: None,
        deleted: text("deleted"),
    };

    if let Ok(test) = fields.parse(&|_| Ok(None)) {
        assert_eq!(TestFields::of(&test).parse(&|_| Ok(None)), Ok(test));
    }
}

/// Conditions and the LDAP server read attributes in place. They must find what a JSON parser finds.
pub(super) fn attributes(data: &[u8]) {
    let Ok(given) = serde_json::from_slice::<Map<String, Value>>(data) else { return };
    let Ok(stored) = Attributes::new(must(serde_json::to_string(&given), "JSON is written")) else { return };

    let is_plain = |key: &str| !key.contains(|letter: char| letter.is_control() || "\"\\".contains(letter));
    for (key, value) in given.iter().filter(|(key, _)| is_plain(key)) {
        assert_eq!(stored.member(key), Some(value.to_string().as_str()), "{key}");
    }
    assert_eq!(stored.member("a").is_some(), given.contains_key("a"));
}

/// The settings of a theme. They mean the same after they were shown and sent again.
pub(super) fn theme(data: &[u8]) {
    let Ok(given) = serde_json::from_slice::<ThemeSettings>(data) else { return };
    let Ok(design) = given.parse() else { return };

    assert!(ThemeSettings::new(design.clone()).parse() == Ok(design), "the theme has changed");
}
