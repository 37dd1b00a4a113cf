//! A sorted set of keys, for indexes that a node derives from its rows.

use super::row::{Row, RowRef, scan};
use super::rows::Rows;

/// Keys, packed like rows. A clone is cheap, and shares the data that does not change.
#[derive(Clone, Debug, Default)]
pub struct KeySet(Rows);

impl KeySet {
    /// Makes a set from keys in ascending order, each of them once.
    #[must_use]
    pub fn from_sorted<'k>(keys: impl Iterator<Item = &'k [u8]>) -> Self {
        Self(Rows::from_sorted(keys.map(|key| Row::new(0, key, &[]))))
    }

    /// The number of keys.
    #[must_use]
    pub fn len(&self) -> usize {
        self.0.len()
    }

    /// Whether it has no key.
    #[must_use]
    pub fn is_empty(&self) -> bool {
        self.len() == 0
    }

    /// Adds a key.
    pub fn insert(&mut self, key: &[u8]) {
        self.0.insert(&Row::new(0, key, &[]));
    }

    /// Removes a key, if the set has it.
    pub fn remove(&mut self, key: &[u8]) {
        self.0.put(key, None);
    }

    /// The keys that start with `prefix`, in order.
    pub fn scan<'s>(&'s self, prefix: &[u8]) -> impl Iterator<Item = &'s [u8]> + use<'s> {
        scan(&self.0, prefix, None).inspect(|_| super::tally::add_row()).map(RowRef::key)
    }

    /// The number of keys that start with `prefix`, counted up to `most`. Much faster than a scan.
    #[must_use]
    pub fn count(&self, prefix: &[u8], most: usize) -> usize {
        self.0.count(prefix, most)
    }
}
