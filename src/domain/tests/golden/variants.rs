//! Lists the variants of an enum by means of its deserializer.

use std::fmt;

use serde::de::{DeserializeOwned, Deserializer, Error as _, Visitor};

/// The names of the variants of `V`, in order; empty if `V` is not an enum.
pub(super) fn of<V: DeserializeOwned>() -> &'static [&'static str] {
    let mut variants: &'static [&'static str] = &[];
    let stopped = V::deserialize(Asker(&mut variants));
    assert!(stopped.is_err(), "there is nothing to read");
    variants
}

/// The values of an enum whose variants have no fields.
pub(super) fn all<V: DeserializeOwned>() -> Vec<V> {
    (0..).take(of::<V>().len()).map(|number: u8| postcard::from_bytes(&[number]).unwrap()).collect()
}

struct Asker<'a>(&'a mut &'static [&'static str]);

/// The error that stops the deserializer as soon as the names are known.
#[derive(Debug)]
struct Stopped;

impl fmt::Display for Stopped {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("stopped")
    }
}

impl std::error::Error for Stopped {}

impl serde::de::Error for Stopped {
    fn custom<T: fmt::Display>(_: T) -> Self {
        Self
    }
}

impl<'de> Deserializer<'de> for Asker<'_> {
    type Error = Stopped;

    fn deserialize_any<V: Visitor<'de>>(self, _: V) -> Result<V::Value, Stopped> {
        Err(Stopped::custom("not an enum"))
    }

    fn deserialize_enum<V: Visitor<'de>>(
        self,
        _: &'static str,
        variants: &'static [&'static str],
        _: V,
    ) -> Result<V::Value, Stopped> {
        *self.0 = variants;
        Err(Stopped)
    }

    serde::forward_to_deserialize_any! {
        bool i8 i16 i32 i64 i128 u8 u16 u32 u64 u128 f32 f64 char str string bytes byte_buf option unit
        unit_struct newtype_struct seq tuple tuple_struct map struct identifier ignored_any
    }
}
