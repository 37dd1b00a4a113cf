//! Rows in memory, for tests of the domain rules and of the layers above them.

use std::collections::BTreeMap;
use std::ops::ControlFlow;

use crate::audit::{Observation, Trail};
use crate::level::LEVEL;
use crate::rows::tables;
use crate::{Actor, Command, Origin, RawRow, Read, Rejection, Reply, Rows, Timestamp, apply};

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
        self.revision += 1;
        #[cfg(test)]
        crate::tests::decisions::recorder::note(self.revision, at, command);
        let mut next = self.clone();
        let reply = apply(&mut next, at, self.revision, command)?;
        *self = next;
        Ok(reply)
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
