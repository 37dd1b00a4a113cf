//! The number of a table of accounts, and its bytes in keys.
//!
//! | tag | bytes |
//! |---|---|
//! | below `0xfe` | the tag |
//! | from `0x100`, a wide tag | `0xfe`, then the tag in two bytes, big-endian |
//!
//! So tags sort like their bytes, no tag's bytes begin with those of another, and `0xff` is above every key of an account.
//! A path is a key without its account: a tag, and the rest.

use std::fmt;

use serde::de::{self, SeqAccess, Visitor};
use serde::ser::SerializeTuple;
use serde::{Deserialize, Deserializer, Serialize, Serializer};

/// Identifies a table of accounts. It deliberately does not convert to a byte, which would lose a wide tag.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct TableTag(u16);

impl TableTag {
    /// No table has it, and its byte is above those of all tables.
    pub(crate) const END: Self = Self(0xff);

    /// Only for `tables!`, which checks the number.
    pub(super) const fn new(number: u16) -> Self {
        Self(number)
    }

    pub(crate) fn append_to(self, key: &mut Vec<u8>) {
        match self.0.to_be_bytes() {
            [0, low] => key.push(low),
            [high, low] => key.extend_from_slice(&[ESCAPE, high, low]),
        }
    }

    /// The tag that a path begins with, and the rest.
    pub(crate) const fn split(path: &[u8]) -> Option<(Self, &[u8])> {
        match path {
            [ESCAPE, high @ 1..=0xff, low, rest @ ..] => {
                Some((Self(u16::from_be_bytes([*high, *low])), rest))
            }
            // A second spelling of a narrow tag would let a backup bring rows that no table can read or delete.
            [] | [ESCAPE, ..] => None,
            [low, rest @ ..] => Some((Self(u16::from_be_bytes([0, *low])), rest)),
        }
    }

    /// The path of the row whose rest consists of these parts.
    pub(crate) fn path(self, parts: &[&[u8]]) -> Vec<u8> {
        let mut path = Vec::with_capacity(MAX_BYTES + parts.iter().map(|part| part.len()).sum::<usize>());
        self.append_to(&mut path);
        for part in parts {
            path.extend_from_slice(part);
        }
        path
    }

    /// The rest of a path, if it belongs to this table.
    pub(crate) fn strip_from(self, path: &[u8]) -> Option<&[u8]> {
        Self::split(path).filter(|(tag, _)| *tag == self).map(|(_, rest)| rest)
    }
}

/// Panics unless tables can have these tags, each from its feature level on. `tables!` calls it at compile time.
pub(super) const fn check_tags(mut tables: &[(u16, u32)]) {
    while let [(tag, since), later @ ..] = tables {
        assert!(!matches!(*tag, 0xfe | 0xff), "0xfe and 0xff are no tags");
        assert!(
            (*tag > 0xff) == (*since >= crate::level::WIDE_TAGS),
            "tables from level 9 on, and only those, have tags from 0x100"
        );

        let mut others = later;
        while let [(other, _), rest @ ..] = others {
            assert!(*tag != *other, "two tables have the same tag");
            others = rest;
        }
        tables = later;
    }
}

impl fmt::LowerHex for TableTag {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.0.fmt(formatter)
    }
}

/// A stored tag has the bytes that it has in keys. As a `u16`, postcard would give the released tags from `0x80` a second byte.
impl Serialize for TableTag {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        let bytes = self.path(&[]);
        let mut tuple = serializer.serialize_tuple(bytes.len())?;
        for byte in &bytes {
            tuple.serialize_element(byte)?;
        }
        tuple.end()
    }
}

impl<'de> Deserialize<'de> for TableTag {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        deserializer.deserialize_tuple(MAX_BYTES, TagBytes)
    }
}

/// Reads only as many bytes as the tag has.
struct TagBytes;

impl<'de> Visitor<'de> for TagBytes {
    type Value = TableTag;

    fn expecting(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.write_str("the tag of a table")
    }

    fn visit_seq<A: SeqAccess<'de>>(self, mut bytes: A) -> Result<TableTag, A::Error> {
        let mut path = Vec::new();
        while let Some(byte) = bytes.next_element()? {
            path.push(byte);
            if let Some((tag, _)) = TableTag::split(&path) {
                return Ok(tag);
            }
        }
        Err(de::Error::invalid_value(de::Unexpected::Bytes(&path), &self))
    }
}

const ESCAPE: u8 = 0xfe;
/// The length of a wide tag.
pub(super) const MAX_BYTES: usize = 3;

#[cfg(test)]
mod tests {
    use super::*;

    fn all_tags() -> impl Iterator<Item = TableTag> {
        (0..0xfe).chain(0x100..=u16::MAX).map(TableTag)
    }

    #[test]
    fn each_tag_is_split_off_its_path_again() {
        for tag in all_tags() {
            assert_eq!(TableTag::split(&tag.path(&[b"re", b"st"])), Some((tag, &b"rest"[..])));
        }
    }

    #[test]
    fn all_rows_of_a_table_sort_before_the_next_table_and_before_the_end() {
        for (tag, next) in all_tags().zip(all_tags().skip(1).chain([TableTag::END])) {
            assert!(tag.path(&[&[0xff; 4]]) < next.path(&[]), "{tag:x}");
        }
    }

    #[test]
    fn a_narrow_tag_has_one_spelling_and_a_wide_one_needs_all_its_bytes() {
        for path in [&[][..], &[0xfe], &[0xfe, 1], &[0xfe, 0, 0x10, 7]] {
            assert_eq!(TableTag::split(path), None, "{path:x?}");
            assert!(postcard::from_bytes::<TableTag>(path).is_err(), "{path:x?}");
        }
    }

    #[test]
    fn a_stored_tag_has_the_bytes_of_its_keys() {
        for (number, bytes) in [(0x10, &[0x10][..]), (0x80, &[0x80]), (0xff, &[0xff]), (0x102, &[0xfe, 1, 2])]
        {
            let stored = postcard::to_vec(&(TableTag(number), 7_u8)).unwrap();

            assert_eq!(stored, [bytes, &[7]].concat());
            assert_eq!(postcard::from_bytes(&stored), Ok((TableTag(number), 7_u8)));
        }
    }

    #[test]
    fn a_reserved_repeated_or_misplaced_tag_does_not_pass() {
        check_tags(&[(0x01, 1), (0xfd, 8), (0x100, 9)]);

        for wrong in [(0xfe, 8), (0xff, 8), (0x100, 8), (0x4f, 9), (0x01, 8)] {
            let outcome = std::panic::catch_unwind(|| check_tags(&[(0x01, 1), (0x02, 1), wrong]));
            assert!(outcome.is_err(), "{wrong:x?}");
        }
    }
}
