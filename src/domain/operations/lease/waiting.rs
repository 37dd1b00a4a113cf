//! Marks the commands that are acknowledged only when every holder of a read lease has them.
//!
//! No list of commands could decide this: a sign-in can revoke too, by a group mapping or a reused token. So every write waits,
//! unless its table has an exemption.

use std::ops::ControlFlow;

use super::exemptions::{Exemption, Originals, RowChange};
use crate::rows::{split_key, tables};
use crate::{RawRow, Read, Rejection, Reply, Rows, Timestamp};

/// Runs a command, and marks it if it waits. Without holders, this costs one lookup.
pub(crate) fn mark(
    rows: &mut dyn Rows,
    at: Timestamp,
    command: impl FnOnce(&mut dyn Rows) -> Result<Reply, Rejection>,
) -> Result<Reply, Rejection> {
    if !has_holders(rows) {
        return command(rows);
    }

    let mut watched = WatchedRows { rows: &mut *rows, originals: Originals::new(), is_waiting: false };
    let reply = command(&mut watched)?;
    let is_waiting = watched.is_waiting || !watched.are_changes_exempt(at);

    // The command may have dropped the last holder.
    if is_waiting && has_holders(rows) {
        tables::LEASE_WAITING.put(rows, &[], &())?;
    }
    Ok(reply)
}

fn has_holders(rows: &dyn Read) -> bool {
    tables::LEASE_WAITING.revision(rows, &[]).is_some()
}

fn exemption_of(key: &[u8]) -> Exemption {
    if let [b'g', tag, ..] = key {
        return if tables::EXEMPT_GLOBALS.contains(tag) { Exemption::Always } else { Exemption::None };
    }

    let table =
        split_key(key).and_then(|(_, tag, _)| tables::OF_ACCOUNTS.iter().find(|table| table.tag == tag));
    table.map_or(Exemption::None, |table| table.exemption)
}

struct WatchedRows<'r> {
    rows: &'r mut dyn Rows,
    originals: Originals,
    /// A table without an exemption was written.
    is_waiting: bool,
}

impl WatchedRows<'_> {
    fn note_write(&mut self, key: &[u8]) {
        if self.is_waiting {
            return;
        }

        match exemption_of(key) {
            Exemption::None => self.is_waiting = true,
            Exemption::Always => {}
            Exemption::If(_) => {
                let rows = &*self.rows;
                self.originals
                    .entry(key.to_vec())
                    .or_insert_with(|| rows.get(key).map(|row| row.value.to_vec()));
            }
        }
    }

    fn note_deletion(&mut self, key: &[u8]) {
        if !self.is_waiting && self.rows.get(key).is_some() {
            self.note_write(key);
        }
    }

    /// A row that does not decode is not exempt.
    fn are_changes_exempt(&self, at: Timestamp) -> bool {
        self.originals.keys().all(|key| {
            let change = RowChange { rows: self, originals: &self.originals, key, at };
            matches!(exemption_of(key), Exemption::If(rule) if rule(&change) == Ok(true))
        })
    }
}

impl Read for WatchedRows<'_> {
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

    fn count(&self, prefix: &[u8], most: usize) -> usize {
        self.rows.count(prefix, most)
    }
}

impl Rows for WatchedRows<'_> {
    fn put(&mut self, key: &[u8], value: &[u8]) {
        self.note_write(key);
        self.rows.put(key, value);
    }

    fn delete(&mut self, key: &[u8]) {
        self.note_deletion(key);
        self.rows.delete(key);
    }

    fn forget(&mut self, key: &[u8]) {
        self.note_deletion(key);
        self.rows.forget(key);
    }
}
