//! The `properties` and `context` of a check, which conditions read. They are never logged.

use serde::{Deserialize, Deserializer};
use serde_json::{Map, Value};

use crate::domain::decision::Properties;

/// A JSON object; `null` is an empty one. Fields of this type need `#[serde(default)]`.
#[derive(Clone, Debug, Default)]
pub struct JsonProperties(pub Properties);

impl JsonProperties {
    /// Takes any other value for an empty object, where earlier releases ignored the field.
    pub(crate) fn deserialize_any<'de, D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        Ok(Self::of(&Value::deserialize(deserializer)?))
    }

    fn of(value: &Value) -> Self {
        Self(if value.is_object() { Properties::new(&value.to_string()) } else { Properties::default() })
    }
}

impl<'de> Deserialize<'de> for JsonProperties {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        let members = Option::<Map<String, Value>>::deserialize(deserializer)?;
        Ok(Self::of(&members.map_or_default(Value::Object)))
    }
}
