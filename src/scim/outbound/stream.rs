//! Walks through a JSON object or array without building its values.

use std::fmt;

use serde::de::{Deserializer, Error as _, MapAccess, SeqAccess, Visitor};
use serde_json::value::RawValue;

type Visit<'v, 'j> = &'v mut dyn FnMut(&str, &'j str) -> serde_json::Result<()>;

/// Passes the key and the JSON of each child to `visit`. The items of an array have an empty key.
pub(super) fn visit_children<'j>(json: &'j str, visit: Visit<'_, 'j>) -> serde_json::Result<()> {
    let mut parser = serde_json::Deserializer::from_str(json);
    Deserializer::deserialize_any(&mut parser, Children(visit))?;
    parser.end()
}

struct Children<'v, 'j>(Visit<'v, 'j>);

impl<'j> Visitor<'j> for Children<'_, 'j> {
    type Value = ();

    fn expecting(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.write_str("an object or an array")
    }

    fn visit_map<A: MapAccess<'j>>(self, mut map: A) -> Result<(), A::Error> {
        while let Some((key, value)) = map.next_entry::<String, &'j RawValue>()? {
            (self.0)(&key, value.get()).map_err(A::Error::custom)?;
        }
        Ok(())
    }

    fn visit_seq<A: SeqAccess<'j>>(self, mut seq: A) -> Result<(), A::Error> {
        while let Some(item) = seq.next_element::<&'j RawValue>()? {
            (self.0)("", item.get()).map_err(A::Error::custom)?;
        }
        Ok(())
    }
}
