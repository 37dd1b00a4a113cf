//! Rows in memory, for tests of the domain rules and of the layers above them.

use core::net::IpAddr;
use std::collections::BTreeMap;
use std::ops::ControlFlow;

use crate::audit::{Observation, Trail};
use crate::level::LEVEL;
use crate::rows::tables;
use crate::{Actor, Command, Origin, RawRow, Read, Rejection, Reply, Rows, Timestamp, apply_from};

/// Rows in a map. By default, the rows of a new cluster at the feature level of this release.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct MemoryRows {
    /// Every row.
    pub rows: BTreeMap<Vec<u8>, MemoryRow>,
    /// The revision of the last command.
    pub revision: u64,
}

/// A row of [`MemoryRows`].
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct MemoryRow {
    /// The revision of the command that wrote it.
    pub revision: u64,
    /// The encoded value.
    pub value: Vec<u8>,
}

impl MemoryRow {
    pub(super) fn raw(&self) -> RawRow<'_> {
        RawRow { revision: self.revision, value: &self.value }
    }
}

impl Default for MemoryRows {
    fn default() -> Self {
        let mut rows = Self::of_the_first_release();
        // The encoding of a number cannot fail.
        drop(tables::LEVEL.put(&mut rows, &[], &LEVEL));
        rows
    }
}

impl Read for MemoryRows {
    fn get(&self, key: &[u8]) -> Option<RawRow<'_>> {
        self.rows.get(key).map(MemoryRow::raw)
    }

    fn scan(
        &self,
        prefix: &[u8],
        after: Option<&[u8]>,
        visit: &mut dyn FnMut(&[u8], RawRow<'_>) -> ControlFlow<()>,
    ) {
        for (key, row) in self.rows.range(after.unwrap_or(prefix).max(prefix).to_vec()..) {
            let is_after = after.is_none_or(|after| key.as_slice() > after);
            if !key.starts_with(prefix) || (is_after && visit(key, row.raw()).is_break()) {
                break;
            }
        }
    }
}

impl Rows for MemoryRows {
    fn put(&mut self, key: &[u8], value: &[u8]) {
        self.rows.insert(key.to_vec(), MemoryRow { revision: self.revision, value: value.to_vec() });
    }

    fn delete(&mut self, key: &[u8]) {
        self.rows.remove(key);
    }

    fn forget(&mut self, key: &[u8]) {
        self.delete(key);
    }
}

impl MemoryRows {
    /// No rows, as in a new cluster of the first release, which had no feature levels.
    pub fn of_the_first_release() -> Self {
        Self { rows: BTreeMap::new(), revision: 0 }
    }

    /// Applies one command with the next revision. A rejected command changes no rows.
    ///
    /// # Errors
    /// The rejection of the command.
    pub fn apply(&mut self, at: Timestamp, command: &Command) -> Result<Reply, Rejection> {
        self.apply_from(at, command, None)
    }

    /// The same for a request from this address.
    pub fn apply_from(
        &mut self,
        at: Timestamp,
        command: &Command,
        address: Option<IpAddr>,
    ) -> Result<Reply, Rejection> {
        self.revision += 1;
        #[cfg(test)]
        crate::tests::decisions::recorder::note(self.revision, at, command);

        let revision = self.revision;
        let (result, before) = self.record_changes(|rows| apply_from(rows, at, revision, command, address));
        if result.is_err() {
            self.undo_changes(before);
        }
        result
    }

    /// Also returns the previous values of the written rows, which costs far less than a copy of all rows.
    pub(crate) fn record_changes<T>(&mut self, write: impl FnOnce(&mut dyn Rows) -> T) -> (T, Before) {
        let mut journal = Journal { rows: self, before: Before::new() };
        let result = write(&mut journal);
        (result, journal.before)
    }

    pub(crate) fn undo_changes(&mut self, before: Before) {
        for (key, row) in before {
            match row {
                Some(row) => self.rows.insert(key, row),
                None => self.rows.remove(&key),
            };
        }
    }
}

/// The rows that a command changed, with their previous values.
pub(crate) type Before = BTreeMap<Vec<u8>, Option<MemoryRow>>;

/// Rows that record the changes of a command, so that they can be hashed or undone.
struct Journal<'r> {
    rows: &'r mut MemoryRows,
    before: Before,
}

impl Journal<'_> {
    fn remember(&mut self, key: &[u8]) {
        let rows = &self.rows.rows;
        self.before.entry(key.to_vec()).or_insert_with(|| rows.get(key).cloned());
    }
}

impl Read for Journal<'_> {
    fn get(&self, key: &[u8]) -> Option<RawRow<'_>> {
        self.rows.get(key)
    }

    fn scan(
        &self,
        prefix: &[u8],
        after: Option<&[u8]>,
        visit: &mut dyn FnMut(&[u8], RawRow<'_>) -> ControlFlow<()>,
    ) {
        self.rows.scan(prefix, after, visit);
    }
}

impl Rows for Journal<'_> {
    fn put(&mut self, key: &[u8], value: &[u8]) {
        self.remember(key);
        self.rows.put(key, value);
    }

    fn delete(&mut self, key: &[u8]) {
        self.remember(key);
        self.rows.delete(key);
    }

    fn forget(&mut self, key: &[u8]) {
        self.delete(key);
    }
}

impl Observation {
    /// An observation with minimal data.
    pub fn seen(trail: Trail) -> Self {
        Self {
            trail,
            by: Actor::System,
            origin: Origin::default(),
            action: "see".to_owned(),
            target: String::new(),
            success: true,
            detail: String::new(),
            count: 1,
            used: None,
        }
    }
}
