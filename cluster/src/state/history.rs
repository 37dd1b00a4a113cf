//! The old versions of rows, which `as_of` reads.

use std::ops::Bound;

use crate::clock::LogTime;

use super::row::{Row, RowRef};
use super::rows::Rows;

/// All rows that were overwritten or deleted, and are kept. They are packed like current rows, which takes half the
/// memory of trees.
///
/// ```text
///           key                      in place of a revision   value
/// ended     revision that ended it   its time                 the rows by key, each after its length u32
/// versions  see `version`            offset in that value
/// ```
#[derive(Clone, Debug, Default)]
pub(super) struct History {
    ended: Rows,
    versions: Rows,
}

impl History {
    pub(super) fn len(&self) -> usize {
        self.versions.len()
    }

    /// About its length in a snapshot.
    pub(super) fn bytes(&self) -> usize {
        self.ended.bytes()
    }

    /// Keeps the rows that the command at `ended` replaced then, by key.
    pub(super) fn keep(&mut self, ended: u64, ended_at: LogTime, replaced: &[Row]) {
        if replaced.is_empty() {
            return;
        }
        let mut rows = Vec::with_capacity(replaced.iter().map(|row| LENGTH_BYTES + row.as_ref().len()).sum());
        for row in replaced {
            self.versions.insert(&Row::new(rows.len() as u64, &version(row.key(), ended), &[]));
            rows.extend_from_slice(&u32::try_from(row.as_ref().len()).unwrap_or(u32::MAX).to_le_bytes());
            rows.extend_from_slice(row.as_ref());
        }
        self.ended.insert(&Row::new(ended_at.0, &ended.to_be_bytes(), &rows));
    }

    /// The oldest revision that ended rows, and its time.
    pub(super) fn oldest(&self) -> Option<(u64, LogTime)> {
        let first = self.ended.first()?;
        Some((u64::from_be_bytes(*first.key().first_chunk()?), LogTime(first.revision())))
    }

    /// Forgets every row that the command at `ended` replaced, and returns them.
    pub(super) fn forget(&mut self, ended: u64) -> Vec<Row> {
        let Some(command) = self.ended.put(&ended.to_be_bytes(), None) else { return Vec::new() };
        let rows: Vec<Row> = rows_in(command.get().value()).map(RowRef::to_row).collect();
        let versions: Vec<Vec<u8>> = rows.iter().map(|row| version(row.key(), ended)).collect();
        self.versions.delete_all(versions.iter().map(Vec::as_slice));
        rows
    }

    /// The first version of `key` that ended after `revision`. It was the current one at `revision`, unless
    /// it began later too: then the key had no row.
    pub(super) fn after(&self, key: &[u8], revision: u64) -> Option<RowRef<'_>> {
        self.first_from(Bound::Excluded(&version(key, revision))).filter(|row| row.key() == key)
    }

    /// The first key from `start` on that has old versions.
    pub(super) fn next_key(&self, start: Bound<&[u8]>) -> Option<&[u8]> {
        let from = match start {
            Bound::Included(key) => Bound::Included(version(key, 0)),
            Bound::Excluded(key) => Bound::Excluded(version(key, u64::MAX)),
            Bound::Unbounded => Bound::Unbounded,
        };
        self.first_from(from.as_ref().map(Vec::as_slice)).map(RowRef::key)
    }

    fn first_from(&self, version: Bound<&[u8]>) -> Option<RowRef<'_>> {
        let found = self.versions.range(version).next()?;
        let rows = self.ended.get(found.key().last_chunk::<8>()?)?.value();
        rows_in(rows.get(usize::try_from(found.revision()).ok()?..)?).next()
    }

    /// The rows that ended after this revision, each with that revision and time, in the order of revisions and then by key.
    pub(super) fn ended_after(&self, revision: u64) -> impl Iterator<Item = (u64, LogTime, RowRef<'_>)> {
        self.ended.range(Bound::Excluded(&revision.to_be_bytes())).flat_map(|command| {
            let ended = command.key().first_chunk().map_or(0, |ended| u64::from_be_bytes(*ended));
            rows_in(command.value()).map(move |row| (ended, LogTime(command.revision()), row))
        })
    }

    /// Builds a history from the items of [`History::ended_after`], in any order.
    pub(super) fn from_parts(mut parts: Vec<(u64, LogTime, Row)>) -> Self {
        parts.sort_unstable_by(|a, b| (a.0, &a.2).cmp(&(b.0, &b.2)));
        // Revisions begin with 1. A command has one time, and ends only one row of each key. Other parts are damage,
        // which the caller notices by the length.
        parts.retain(|(ended, ..)| *ended > 0);
        parts.dedup_by(|a, b| a.0 == b.0 && (a.1 != b.1 || a.2.key() == b.2.key()));
        let mut history = Self::default();
        for command in parts.chunk_by(|a, b| a.0 == b.0) {
            let replaced: Vec<Row> = command.iter().map(|(_, _, row)| row.clone()).collect();
            if let Some(&(ended, at, _)) = command.first() {
                history.keep(ended, at, &replaced);
            }
        }
        history
    }
}

/// Bytes that sort by key, then by the revision that ended the row. The key ends with 0 0, and a 0 in it becomes 0 1, so
/// that it sorts before the keys that begin with it.
fn version(key: &[u8], ended: u64) -> Vec<u8> {
    let mut bytes = Vec::with_capacity(key.len() + 16);
    for byte in key {
        bytes.push(*byte);
        if *byte == 0 {
            bytes.push(1);
        }
    }
    bytes.extend_from_slice(&[0, 0]);
    bytes.extend_from_slice(&ended.to_be_bytes());
    bytes
}

fn rows_in(mut bytes: &[u8]) -> impl Iterator<Item = RowRef<'_>> {
    std::iter::from_fn(move || {
        let (length, rest) = bytes.split_first_chunk::<LENGTH_BYTES>()?;
        let (row, rest) = rest.split_at_checked(u32::from_le_bytes(*length) as usize)?;
        bytes = rest;
        Some(RowRef::from_bytes(row))
    })
}

const LENGTH_BYTES: usize = 4;

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn versions_sort_by_key_and_then_by_their_end() {
        let keys: [&[u8]; 8] = [b"", b"\0", b"\0\0", b"\0\x01", b"a", b"a\0", b"a\x01", b"a\xff"];
        let all = keys.iter().flat_map(|key| [0, 1, 256, u64::MAX].map(|ended| version(key, ended)));
        assert!(all.collect::<Vec<_>>().is_sorted_by(|a, b| a < b));
    }
}
