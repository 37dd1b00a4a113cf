//! Keeps the newest commands that have changed rows, so that they can be copied elsewhere and replayed there.
//!
//! The Raft log would not do: its replay needs the remembered requests, which backups lack, and a slow reader must not
//! delay its purge.

use std::collections::VecDeque;
use std::fmt;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use bytes::Bytes;
use serde::{Deserialize, Serialize};

use crate::clock::LogTime;

/// Identifies the rows at one revision. Stored in backups: no field can be added.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Point {
    pub revision: u64,
    pub at: LogTime,
    /// Digest of the rows, without history and requests.
    pub digest: u128,
}

/// A command that has changed rows. Stored in backups: no field can be added.
#[derive(Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Change {
    /// The command's revision and time, and the digest after it.
    pub point: Point,
    pub command: Bytes,
}

/// The newest changes, in bounded memory. Clones are the same journal.
#[derive(Clone, Debug, Default)]
pub struct Journal(Arc<Mutex<Content>>);

#[derive(Debug, Default)]
struct Content {
    max_bytes: usize,
    bytes: usize,
    /// The rows before the first change.
    start: Point,
    changes: VecDeque<Change>,
}

impl Journal {
    /// The point from which on all changes are kept.
    #[must_use]
    pub fn start(&self) -> Point {
        self.content().start
    }

    /// The changes after `from` up to revision `until`, ending with the one that reaches `max_bytes`. `None` if some were
    /// dropped, or if this node never had the rows of `from`.
    #[must_use]
    pub fn read(&self, from: Point, until: u64, max_bytes: usize) -> Option<Vec<Change>> {
        let content = self.content();
        let first = content.changes.partition_point(|change| change.point.revision <= from.revision);
        let previous = first.checked_sub(1).and_then(|index| content.changes.get(index));
        // Rows contain their revisions, so the digest also matches across revisions that have changed nothing.
        if from.revision > until
            || previous.map_or(content.start, |change| change.point).digest != from.digest
        {
            return None;
        }

        let mut bytes = 0;
        let changes = content.changes.range(first..).take_while(|change| {
            let has_room = bytes < max_bytes;
            bytes += change.bytes();
            has_room && change.point.revision <= until
        });
        Some(changes.cloned().collect())
    }

    /// Drops the changes up to `revision` that are older than `before`.
    pub fn trim(&self, revision: u64, before: LogTime) {
        let is_obsolete = |change: &Change| change.point.revision <= revision && change.point.at < before;
        // Locks for each change, so that applying does not wait for all of them.
        loop {
            let mut content = self.content();
            if !content.changes.front().is_some_and(is_obsolete) {
                return;
            }
            content.drop_oldest();
        }
    }

    pub(super) fn max_bytes(&self) -> usize {
        self.content().max_bytes
    }

    pub(super) fn reset(&self, start: Point, max_bytes: usize) {
        *self.content() = Content { max_bytes, start, ..Content::default() };
    }

    pub(super) fn record(&self, point: Point, command: &[u8]) {
        let mut content = self.content();
        if content.max_bytes == 0 {
            content.start = point;
            return;
        }

        // A copy, because the command may be part of a larger allocation.
        let change = Change { point, command: Bytes::copy_from_slice(command) };
        content.bytes += change.bytes();
        content.changes.push_back(change);
        while content.bytes > content.max_bytes {
            content.drop_oldest();
        }
    }

    fn content(&self) -> MutexGuard<'_, Content> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl Content {
    fn drop_oldest(&mut self) {
        if let Some(oldest) = self.changes.pop_front() {
            self.bytes -= oldest.bytes();
            self.start = oldest.point;
        }
    }
}

impl Change {
    fn bytes(&self) -> usize {
        size_of::<Self>() + self.command.len()
    }
}

impl fmt::Debug for Change {
    /// Without the command, which may be secret.
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Change").field("point", &self.point).finish_non_exhaustive()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_journal_continues_only_rows_that_it_has_seen() {
        let point = |revision| Point { revision, at: LogTime(revision), digest: u128::from(revision / 2) };
        let journal = Journal::default();
        journal.reset(point(0), 3_500);
        for revision in [2, 4, 6, 8] {
            journal.record(point(revision), &[0; 1_000]);
        }
        let count = |from, until, max_bytes| journal.read(from, until, max_bytes).map(|all| all.len());

        assert_eq!(count(point(0), 8, 9_999), None, "dropped");
        assert_eq!(count(point(2), 8, 9_999), Some(3));
        assert_eq!(count(point(5), 7, 9_999), Some(1));
        assert_eq!(count(point(2), 8, 1), Some(1));
        assert_eq!(count(point(9), 8, 9_999), None, "ahead");
        assert_eq!(count(Point { digest: 99, ..point(4) }, 8, 9_999), None, "forked");

        journal.trim(8, LogTime(5));
        assert_eq!(journal.start(), point(4));
    }
}
