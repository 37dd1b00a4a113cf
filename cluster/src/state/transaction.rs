//! The rows as one command sees them: the current ones, and its own writes over them.

use std::collections::BTreeMap;
use std::iter::Peekable;
use std::ops::Bound;

use super::key::Key;
use super::row::{Row, RowRef, scan, scan_start};
use super::rows::Rows;

/// The rows as one command sees them.
///
/// It reads its own writes. Nothing is written until the machine's verdict says `keep`.
#[derive(Debug)]
pub struct Transaction<'a> {
    rows: &'a Rows,
    revision: u64,
    writes: BTreeMap<Key, Write>,
}

/// The change that a command makes to the row of a key. The last one counts.
#[derive(Debug)]
pub(super) enum Write {
    Put(Row),
    Delete,
    /// A deletion that does not keep the row as history.
    Forget,
}

impl Write {
    /// The row after the change.
    pub(super) fn row(&self) -> Option<&Row> {
        match self {
            Self::Put(row) => Some(row),
            Self::Delete | Self::Forget => None,
        }
    }
}

impl<'a> Transaction<'a> {
    pub(super) fn new(rows: &'a Rows, revision: u64) -> Self {
        Self { rows, revision, writes: BTreeMap::new() }
    }

    /// The row with this key, if there is one.
    #[must_use]
    pub fn get(&self, key: &[u8]) -> Option<RowRef<'_>> {
        match self.writes.get(&Key::from(key)) {
            Some(written) => written.row().map(Row::get),
            None => self.rows.get(key),
        }
    }

    /// Writes the row with this key, whether it exists or not.
    pub fn put(&mut self, key: &[u8], value: &[u8]) {
        self.writes.insert(key.into(), Write::Put(Row::new(self.revision, key, value)));
    }

    /// Deletes the row with this key, if it exists.
    pub fn delete(&mut self, key: &[u8]) {
        self.writes.insert(key.into(), Write::Delete);
    }

    /// Deletes the row with this key, if it exists, and does not keep it as history: a view of the past
    /// ([`View::as_of`]) does not show it either. For rows that are stored elsewhere, too.
    ///
    /// [`View::as_of`]: super::View::as_of
    pub fn forget(&mut self, key: &[u8]) {
        self.writes.insert(key.into(), Write::Forget);
    }

    /// The rows whose keys start with `prefix` and are higher than `after` (a whole key, not a suffix), in key
    /// order.
    pub fn scan(&self, prefix: &[u8], after: Option<&[u8]>) -> impl Iterator<Item = RowRef<'_>> {
        let end = Key::from(prefix);
        let writes = self
            .writes
            .range((scan_start(prefix, after).map(Key::from), Bound::Unbounded))
            .take_while(move |(key, _)| key.starts_with(&end))
            .map(|(key, written)| (&**key, written.row().map(Row::get)));
        Overlay { below: scan(self.rows, prefix, after).peekable(), above: writes.peekable() }
    }

    pub(super) fn into_writes(self) -> BTreeMap<Key, Write> {
        self.writes
    }
}

/// Merges two iterators in key order; where both have a key, `above` counts.
struct Overlay<B: Iterator, A: Iterator> {
    below: Peekable<B>,
    above: Peekable<A>,
}

impl<'a, B, A> Iterator for Overlay<B, A>
where
    B: Iterator<Item = RowRef<'a>>,
    A: Iterator<Item = (&'a [u8], Option<RowRef<'a>>)>,
{
    type Item = RowRef<'a>;

    fn next(&mut self) -> Option<Self::Item> {
        loop {
            if let Some(below) = self.below.peek()
                && self.above.peek().is_none_or(|(above, _)| below.key() < *above)
            {
                return self.below.next();
            }
            let (key, written) = self.above.next()?;
            self.below.next_if(|below| below.key() == key);
            if written.is_some() {
                return written;
            }
        }
    }
}
