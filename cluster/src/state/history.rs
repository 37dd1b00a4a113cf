//! The old versions of rows, which `as_of` reads.
//!
//! # Why they are compressed
//! Every audited command replaces the head of its audit log, so under load the history is mostly versions of a few rows that
//! differ in a few bytes, and is hardly ever read. Compressed, such a version takes a third of the memory.

use std::collections::BTreeSet;
use std::ops::Bound;
use std::sync::Arc;

use imbl::OrdMap;

use crate::clock::LogTime;

use super::row::{Row, RowRef};
use super::rows::Rows;
use super::segment::{Segment, Version};

/// All rows that were overwritten or deleted, and are kept: by the revision that ended them, then by key.
#[derive(Clone, Debug, Default)]
pub(super) struct History {
    /// By number. The first one may begin with versions that are forgotten.
    segments: OrdMap<u64, Arc<Segment>>,
    /// The versions that will be the next segment, with its number and their length.
    newest: Arc<Vec<Version>>,
    newest_number: u64,
    newest_bytes: usize,
    /// Has each of `newest`, and of a segment the last version of each key. The key is that of [`version`], and in place of a
    /// revision there is the number of the segment.
    index: Rows,
    /// Versions that ended up to this revision are forgotten.
    forgotten: u64,
    len: usize,
    bytes: usize,
}

impl History {
    pub(super) fn len(&self) -> usize {
        self.len
    }

    /// About its length in a snapshot.
    pub(super) fn bytes(&self) -> usize {
        self.bytes
    }

    /// Keeps the rows that the command at `ended` replaced then, by key.
    pub(super) fn keep(&mut self, ended: u64, ended_at: LogTime, replaced: &[Row]) {
        for row in replaced {
            let kept = Version { ended, ended_at, row: row.clone() };
            self.index.insert(&Row::new(self.newest_number, &version(row.key(), ended), &[]));
            self.len += 1;
            self.bytes += kept.bytes();
            self.newest_bytes += kept.bytes();
            Arc::make_mut(&mut self.newest).push(kept);

            if self.newest_bytes >= SEGMENT_BYTES {
                self.compress_newest();
            }
        }
    }

    fn compress_newest(&mut self) {
        let versions = std::mem::take(&mut self.newest);
        self.segments.insert(self.newest_number, Arc::new(Segment::new(&versions)));
        self.newest_number += 1;
        self.newest_bytes = 0;

        let mut seen = BTreeSet::new();
        self.unindex(versions.iter().rev().filter(|&one| !seen.insert(one.row.key())));
    }

    fn unindex<'v>(&mut self, versions: impl Iterator<Item = &'v Version>) {
        let keys: Vec<Vec<u8>> = versions.map(|one| version(one.row.key(), one.ended)).collect();
        self.index.delete_all(keys.iter().map(Vec::as_slice));
    }

    /// The oldest revision that ended rows, and its time.
    pub(super) fn oldest(&self) -> Option<(u64, LogTime)> {
        let first = self.segments.get_min().map_or(self.newest.as_slice(), |(_, segment)| segment.open());
        ended_after(first, self.forgotten).first().map(|one| (one.ended, one.ended_at))
    }

    /// Forgets every row that the command at `ended` replaced, and returns them. It must be the oldest command.
    pub(super) fn forget(&mut self, ended: u64) -> Vec<Row> {
        let mut versions = Vec::new();
        while let Some((number, segment)) = self.segments.get_min().cloned() {
            let kept = ended_after(segment.open(), self.forgotten);
            versions.extend(kept.iter().take_while(|one| one.ended <= ended).cloned());
            if segment.last > ended {
                break;
            }
            self.segments.remove(&number);
        }

        let in_newest = self.newest.partition_point(|one| one.ended <= ended);
        if in_newest > 0 {
            self.newest_bytes -= self.newest.iter().take(in_newest).map(Version::bytes).sum::<usize>();
            versions.extend(Arc::make_mut(&mut self.newest).drain(..in_newest));
        }

        self.forgotten = ended;
        self.len -= versions.len();
        self.bytes -= versions.iter().map(Version::bytes).sum::<usize>();
        self.unindex(versions.iter());
        versions.into_iter().map(|one| one.row).collect()
    }

    /// The first version of `key` that ended after `revision`. It was the current one at `revision`, unless
    /// it began later too: then the key had no row.
    pub(super) fn after(&self, key: &[u8], revision: u64) -> Option<RowRef<'_>> {
        let from = version(key, revision);
        let entry = self.index.range(Bound::Excluded(&from)).next()?;
        if without_end(entry.key()) != without_end(&from) {
            return None;
        }

        let versions =
            self.segments.get(&entry.revision()).map_or(self.newest.as_slice(), |segment| segment.open());
        ended_after(versions, revision).iter().find(|one| one.row.key() == key).map(|one| one.row.get())
    }

    /// The first key from `start` on that has old versions.
    pub(super) fn next_key(&self, start: Bound<&[u8]>) -> Option<Vec<u8>> {
        let from = match start {
            Bound::Included(key) => Bound::Included(version(key, 0)),
            Bound::Excluded(key) => Bound::Excluded(version(key, u64::MAX)),
            Bound::Unbounded => Bound::Unbounded,
        };
        let entry = self.index.range(from.as_ref().map(Vec::as_slice)).next()?;
        Some(key_of(entry.key()))
    }

    /// The rows that ended after this revision, in the order of revisions and then by key. Leaves the segments compressed.
    pub(super) fn ended_after(&self, revision: u64) -> impl Iterator<Item = Version> + '_ {
        let revision = revision.max(self.forgotten);
        let segments: Vec<_> =
            self.segments.values().rev().take_while(|segment| segment.last > revision).collect();
        let compressed = segments.into_iter().rev().flat_map(|segment| segment.decompress());
        compressed.chain(self.newest.iter().cloned()).filter(move |one| one.ended > revision)
    }

    /// Builds a history from rows with the revision and time of their end, in any order.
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

/// The inverse of [`version`].
fn key_of(version: &[u8]) -> Vec<u8> {
    let mut is_escape = false;
    let is_of_key = |byte: &u8| !std::mem::replace(&mut is_escape, *byte == 0);
    without_end(version).iter().copied().filter(is_of_key).collect()
}

/// The escaped key in a [`version`].
fn without_end(version: &[u8]) -> &[u8] {
    version.split_last_chunk::<END_BYTES>().map_or(&[], |(key, _)| key)
}

fn ended_after(versions: &[Version], revision: u64) -> &[Version] {
    versions.get(versions.partition_point(|one| one.ended <= revision)..).unwrap_or_default()
}

/// The two zeros and the revision.
const END_BYTES: usize = 2 + 8;
/// The window of the compression; a read decompresses and searches this much. Small in tests, which have few rows.
const SEGMENT_BYTES: usize = if cfg!(test) { 256 } else { 32 << 10 };

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn versions_sort_by_key_and_then_by_their_end() {
        let keys: [&[u8]; 8] = [b"", b"\0", b"\0\0", b"\0\x01", b"a", b"a\0", b"a\x01", b"a\xff"];
        let all = keys.iter().flat_map(|key| [0, 1, 256, u64::MAX].map(|ended| version(key, ended)));
        assert!(all.collect::<Vec<_>>().is_sorted_by(|a, b| a < b));
        assert!(keys.iter().all(|key| key_of(&version(key, 256)) == *key));
    }

    #[test]
    fn a_row_that_every_command_replaces_is_compressed_until_it_is_read() {
        let row = |revision: u64| Row::new(revision, b"head", &revision.to_le_bytes());
        let count_open = |history: &History| history.segments.values().filter(|one| one.is_open()).count();
        let mut history = History::default();
        for ended in 1..=600 {
            history.keep(ended, LogTime(ended), &[row(ended - 1)]);
        }
        assert_eq!(history.index.len(), history.segments.len() + history.newest.len());

        assert_eq!(history.ended_after(0).count(), 600);
        assert_eq!(history.next_key(Bound::Unbounded), Some(b"head".to_vec()));
        assert_eq!(history.after(b"hea", 0), None);
        assert_eq!(count_open(&history), 0);

        for revision in 0..600 {
            assert_eq!(history.after(b"head", revision), Some(row(revision).get()));
            assert_eq!(history.oldest(), Some((revision + 1, LogTime(revision + 1))));
            assert_eq!(history.forget(revision + 1), [row(revision)]);
        }
        assert_eq!(
            (history.len(), history.bytes(), history.index.len(), history.segments.len()),
            (0, 0, 0, 0)
        );
    }
}
