//! A transaction over other rows: changes are kept separately until they are committed.

use std::collections::BTreeMap;
use std::ops::ControlFlow;

use crate::testing::{MemoryRow, MemoryRows};
use crate::{RawRow, Read, Rows};

pub(super) struct Overlay<'a> {
    base: &'a MemoryRows,
    revision: u64,
    changes: Changes,
}

/// The changes of a command; `None` for a deleted row.
#[derive(Default)]
pub(super) struct Changes(BTreeMap<Vec<u8>, Option<MemoryRow>>);

impl<'a> Overlay<'a> {
    pub(super) fn new(base: &'a MemoryRows, revision: u64) -> Self {
        Self { base, revision, changes: Changes::default() }
    }

    pub(super) fn into_changes(self) -> Changes {
        self.changes
    }
}

impl Changes {
    pub(super) fn commit(self, rows: &mut MemoryRows) {
        for (key, row) in self.0 {
            match row {
                Some(row) => rows.rows.insert(key, row),
                None => rows.rows.remove(&key),
            };
        }
    }
}

impl Read for Overlay<'_> {
    fn get(&self, key: &[u8]) -> Option<RawRow<'_>> {
        match self.changes.0.get(key) {
            Some(change) => change.as_ref().map(MemoryRow::raw),
            None => self.base.get(key),
        }
    }

    fn scan(
        &self,
        prefix: &[u8],
        after: Option<&[u8]>,
        visit: &mut dyn FnMut(&[u8], RawRow<'_>) -> ControlFlow<()>,
    ) {
        let mut found: BTreeMap<&[u8], &MemoryRow> =
            self.base.rows.iter().map(|(key, row)| (key.as_slice(), row)).collect();
        for (key, change) in &self.changes.0 {
            match change {
                Some(row) => found.insert(key, row),
                None => found.remove(key.as_slice()),
            };
        }
        for (key, row) in found {
            let is_wanted = key.starts_with(prefix) && after.is_none_or(|after| key > after);
            if is_wanted && visit(key, row.raw()).is_break() {
                return;
            }
        }
    }
}

impl Rows for Overlay<'_> {
    fn put(&mut self, key: &[u8], value: &[u8]) {
        let row = MemoryRow { revision: self.revision, value: value.to_vec() };
        self.changes.0.insert(key.to_vec(), Some(row));
    }

    fn delete(&mut self, key: &[u8]) {
        self.changes.0.insert(key.to_vec(), None);
    }

    fn forget(&mut self, key: &[u8]) {
        self.delete(key);
    }
}
