//! Rows, and iterating over them in key order.

use std::cmp::Ordering;
use std::fmt;
use std::ops::Bound;

use super::key::Key;
use super::pair::{Pair, split};
use super::rows::Rows;

/// A row as a command wrote it. A clone is cheap.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Row(
    // The value of the pair is the revision and, after it, the value of the row.
    Pair,
);

impl Row {
    /// A row that the command at `revision` writes.
    #[must_use]
    pub fn new(revision: u64, key: &[u8], value: &[u8]) -> Self {
        Self(Pair::new(&[key], &[&revision.to_le_bytes(), value]))
    }

    /// The row whose record has this key and value; `None` when they are invalid.
    pub(crate) fn from_parts(key: &[u8], value: &[u8]) -> Option<Self> {
        Self::from_pair(Pair::new(&[key], &[value]))
    }

    pub(super) fn from_pair(pair: Pair) -> Option<Self> {
        (pair.value().len() >= REVISION_BYTES).then_some(Self(pair))
    }

    pub(super) fn pair(&self) -> &Pair {
        &self.0
    }

    /// Its key.
    #[must_use]
    pub fn key(&self) -> &[u8] {
        self.0.key()
    }

    /// The row as a reference.
    #[must_use]
    pub fn get(&self) -> RowRef<'_> {
        RowRef(self.0.bytes())
    }

    fn order(&self) -> (&[u8], u64, &[u8]) {
        let row = self.get();
        (row.key(), row.revision(), row.value())
    }
}

impl Ord for Row {
    /// By key, and those of one key by revision.
    fn cmp(&self, other: &Self) -> Ordering {
        self.order().cmp(&other.order())
    }
}

impl PartialOrd for Row {
    fn partial_cmp(&self, other: &Self) -> Option<Ordering> {
        Some(self.cmp(other))
    }
}

impl AsRef<[u8]> for Row {
    fn as_ref(&self) -> &[u8] {
        self.0.bytes()
    }
}

/// A reference to a row that is stored among others.
#[derive(Clone, Copy, PartialEq, Eq)]
pub struct RowRef<'r>(
    // The bytes of a pair.
    &'r [u8],
);

impl<'r> RowRef<'r> {
    /// The row of a pair; `None` if its value is too short for a row.
    pub(super) fn of_pair(pair: &'r [u8]) -> Option<Self> {
        (split(pair).1.len() >= REVISION_BYTES).then_some(Self(pair))
    }

    /// The row with these [`RowRef::bytes`].
    pub(super) fn from_bytes(bytes: &'r [u8]) -> Self {
        Self(bytes)
    }

    /// The bytes of the row's pair.
    pub(super) fn bytes(self) -> &'r [u8] {
        self.0
    }

    /// A copy of the row in an allocation of its own.
    #[must_use]
    pub fn to_row(self) -> Row {
        let (key, value) = split(self.0);
        Row(Pair::new(&[key], &[value]))
    }

    /// Its key.
    #[must_use]
    pub fn key(self) -> &'r [u8] {
        split(self.0).0
    }

    /// Revision of the command that wrote it: its `ETag`.
    #[must_use]
    pub fn revision(self) -> u64 {
        split(self.0).1.first_chunk().map_or(0, |revision| u64::from_le_bytes(*revision))
    }

    /// The value that was written, in the machine's own encoding.
    #[must_use]
    pub fn value(self) -> &'r [u8] {
        split(self.0).1.get(REVISION_BYTES..).unwrap_or_default()
    }
}

const REVISION_BYTES: usize = 8;

impl fmt::Debug for RowRef<'_> {
    /// Without the value, which may be secret.
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("RowRef")
            .field("revision", &self.revision())
            .field("key", &self.key())
            .finish_non_exhaustive()
    }
}

/// Where iterating over the keys with `prefix` starts: after the key `after`, if that is higher.
pub(super) fn scan_start<'k>(prefix: &'k [u8], after: Option<&'k [u8]>) -> Bound<&'k [u8]> {
    match after {
        Some(after) if after >= prefix => Bound::Excluded(after),
        Some(_) | None => Bound::Included(prefix),
    }
}

/// The rows whose keys start with `prefix` and are higher than `after`, in key order.
pub(super) fn scan<'s>(
    rows: &'s Rows,
    prefix: &[u8],
    after: Option<&[u8]>,
) -> impl Iterator<Item = RowRef<'s>> + use<'s> {
    let prefix_end = Key::from(prefix);
    rows.range(scan_start(prefix, after)).take_while(move |row| row.key().starts_with(&prefix_end))
}
