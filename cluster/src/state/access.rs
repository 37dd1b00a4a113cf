//! The rows of a view and of a transaction, as rules access them.

use std::ops::ControlFlow;

use conclave_rows::{Block, RawRow, Read, Rows};

use super::leaf::Leaf;
use super::meter::count_read;
use super::row::RowRef;
use super::transaction::Transaction;
use super::view::View;

fn raw(row: RowRef<'_>) -> RawRow<'_> {
    super::tally::add_row();
    RawRow { revision: row.revision(), value: row.value() }
}

fn visit_each<'r>(
    rows: impl Iterator<Item = RowRef<'r>>,
    visit: &mut dyn FnMut(&[u8], RawRow<'_>) -> ControlFlow<()>,
) {
    for row in rows {
        if visit(row.key(), raw(row)).is_break() {
            break;
        }
    }
}

impl Read for View {
    fn get(&self, key: &[u8]) -> Option<RawRow<'_>> {
        let row = self.get(key).map(raw);
        count_read(key, row.map_or(0, |row| row.value.len()));
        row
    }

    fn scan(
        &self,
        prefix: &[u8],
        after: Option<&[u8]>,
        visit: &mut dyn FnMut(&[u8], RawRow<'_>) -> ControlFlow<()>,
    ) {
        count_read(prefix, 0);
        let rows = Self::scan(self, prefix, after);
        visit_each(rows.inspect(|row| count_read(row.key(), row.value().len())), visit);
    }

    fn count(&self, prefix: &[u8], most: usize) -> usize {
        count_read(prefix, 0);
        Self::count(self, prefix, most)
    }

    fn visit_blocks(&self, prefix: &[u8], visit: &mut dyn FnMut(&dyn Block)) -> bool {
        self.record_prefix(prefix);
        let Some(rows) = self.current_rows() else { return false };
        for leaf in rows.leaves_with(prefix) {
            visit(leaf);
        }
        true
    }
}

impl Block for Leaf {
    fn id(&self) -> u64 {
        self.id()
    }

    fn rows(&self) -> Vec<(&[u8], RawRow<'_>)> {
        let mut rows = Vec::with_capacity(self.len());
        rows.extend(self.all().map(|row| (row.key(), raw(row))));
        rows
    }
}

impl Read for Transaction<'_> {
    fn get(&self, key: &[u8]) -> Option<RawRow<'_>> {
        self.get(key).map(raw)
    }

    fn scan(
        &self,
        prefix: &[u8],
        after: Option<&[u8]>,
        visit: &mut dyn FnMut(&[u8], RawRow<'_>) -> ControlFlow<()>,
    ) {
        visit_each(Self::scan(self, prefix, after), visit);
    }
}

impl Rows for Transaction<'_> {
    fn put(&mut self, key: &[u8], value: &[u8]) {
        self.put(key, value);
    }

    fn delete(&mut self, key: &[u8]) {
        self.delete(key);
    }

    fn forget(&mut self, key: &[u8]) {
        self.forget(key);
    }
}
