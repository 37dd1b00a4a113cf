//! Stores neighbouring rows in one allocation.

use std::fmt;
use std::iter::Peekable;
use std::ops::Range;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};

use super::pair::{joined, split};
use super::row::RowRef;

/// Some rows, by key: the bytes of each [`Pair`](super::pair::Pair), then the offset of each, u16, then their number, u16.
#[derive(Clone, Default)]
pub(super) struct Leaf(Arc<[u8]>, u64);

/// The numbers of some rows, and the row that replaces them, if any.
pub(super) type Edit<'r> = (Range<usize>, Option<&'r [u8]>);

// The empty default has the ID 0.
static NEXT_ID: AtomicU64 = AtomicU64::new(1);

impl Leaf {
    fn new(bytes: Arc<[u8]>) -> Self {
        Self(bytes, NEXT_ID.fetch_add(1, Ordering::Relaxed))
    }

    /// All leaves so far have a lower ID, and no later one has.
    pub(super) fn next_id() -> u64 {
        NEXT_ID.load(Ordering::Relaxed)
    }

    /// The next rows, as long as they take no more than `most_bytes`, which is below 64 KiB. A longer row gets a leaf
    /// of its own. `None` when there is no row.
    pub(super) fn of_next<R: AsRef<[u8]>>(
        rows: &mut Peekable<impl Iterator<Item = R>>,
        most_bytes: usize,
    ) -> Option<Self> {
        let (mut bytes, mut starts) = (Vec::with_capacity(most_bytes), Vec::new());
        while let Some(row) =
            rows.next_if(|row| starts.is_empty() || bytes.len() + row.as_ref().len() <= most_bytes)
        {
            starts.push(to_u16(bytes.len()));
            bytes.extend_from_slice(row.as_ref());
        }
        bytes.extend_from_slice(starts.as_flattened());
        bytes.extend_from_slice(&to_u16(starts.len()));
        (!starts.is_empty()).then(|| Self::new(bytes.into()))
    }

    /// A copy with these edits, which are in ascending order. It must not exceed 64 KiB.
    pub(super) fn with(&self, edits: &[Edit<'_>]) -> Self {
        let (rows, starts) = self.parts();
        let at = |number| starts.get(number).map_or(rows.len(), |start| to_usize(*start));
        let mut parts = Vec::with_capacity(2 * edits.len() + 1);
        let mut new_starts = Vec::with_capacity(starts.len() + edits.len());

        let mut bytes = 0;
        for (kept, row) in self.kept_between(edits) {
            let (begin, end) = (at(kept.start), at(kept.end));
            let moved = |start: &[u8; 2]| to_u16(to_usize(*start) - begin + bytes);
            new_starts.extend(starts.get(kept).unwrap_or_default().iter().map(moved));
            parts.push(rows.get(begin..end).unwrap_or_default());
            bytes += end - begin;

            if let Some(row) = row {
                new_starts.push(to_u16(bytes));
                parts.push(row);
                bytes += row.len();
            }
        }
        Self::new(joined(&[&parts, &[new_starts.as_flattened(), &to_u16(new_starts.len())]]))
    }

    /// The rows of [`Leaf::with`], for a result that is too long for one leaf.
    pub(super) fn rows_with<'r>(&'r self, edits: &'r [Edit<'r>]) -> impl Iterator<Item = &'r [u8]> {
        self.kept_between(edits).flat_map(|(kept, row)| self.rows(kept).map(RowRef::bytes).chain(row))
    }

    /// Each run of rows that the edits leave, with the new row after it.
    fn kept_between<'r>(&self, edits: &'r [Edit<'r>]) -> impl Iterator<Item = Edit<'r>> + use<'r> {
        let mut next = 0;
        let all = edits.iter().cloned().chain([(self.len()..self.len(), None)]);
        all.map(move |(numbers, row)| (std::mem::replace(&mut next, numbers.end)..numbers.start, row))
    }

    /// No other leaf of this process has it. It is stored beside the pointer, so reading it causes no cache miss.
    pub(super) const fn id(&self) -> u64 {
        self.1
    }

    pub(super) fn len(&self) -> usize {
        self.parts().1.len()
    }

    /// The length of all rows, in bytes.
    pub(super) fn bytes(&self) -> usize {
        self.parts().0.len()
    }

    /// The number of the row with this key; an error with the number of the first row after it if there is none.
    pub(super) fn find(&self, key: &[u8]) -> Result<usize, usize> {
        let (rows, starts) = self.parts();
        starts.binary_search_by(|start| {
            let row = rows.get(to_usize(*start)..).unwrap_or_default();
            split(row).0.cmp(key)
        })
    }

    /// The row of this number.
    pub(super) fn get(&self, number: usize) -> Option<RowRef<'_>> {
        let (rows, starts) = self.parts();
        let start = to_usize(*starts.get(number)?);
        let end = starts.get(number + 1).map_or(rows.len(), |next| to_usize(*next));
        rows.get(start..end).map(RowRef::from_bytes)
    }

    /// The rows of these numbers.
    pub(super) fn rows(&self, numbers: Range<usize>) -> impl Iterator<Item = RowRef<'_>> {
        numbers.map_while(|number| self.get(number))
    }

    pub(super) fn all(&self) -> impl Iterator<Item = RowRef<'_>> {
        self.rows(0..self.len())
    }

    #[cfg(test)]
    pub(super) fn count_holders(&self) -> usize {
        Arc::strong_count(&self.0)
    }

    fn parts(&self) -> (&[u8], &[[u8; 2]]) {
        let Some((bytes, count)) = self.0.split_last_chunk() else { return Default::default() };
        let rows = bytes.len().saturating_sub(2 * to_usize(*count));
        let (rows, starts) = bytes.split_at_checked(rows).unwrap_or_default();
        (rows, starts.as_chunks().0)
    }
}

impl fmt::Debug for Leaf {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_list().entries(self.all()).finish()
    }
}

impl PartialEq for Leaf {
    fn eq(&self, other: &Self) -> bool {
        // Two states share most leaves, so comparing the states mostly compares pointers.
        Arc::ptr_eq(&self.0, &other.0) || self.0 == other.0
    }
}

/// Collects rows, which arrive by key, in full leaves.
#[derive(Default)]
pub(super) struct LeafWriter {
    leaves: Vec<Leaf>,
    bytes: Vec<u8>,
    starts: Vec<[u8; 2]>,
}

impl LeafWriter {
    pub(super) fn push(&mut self, row: &[u8]) {
        if self.bytes.len() + row.len() > LEAF_BYTES {
            self.close_leaf();
        }
        self.starts.push(to_u16(self.bytes.len()));
        self.bytes.extend_from_slice(row);
    }

    /// Adds all rows of a leaf without copying them.
    pub(super) fn push_leaf(&mut self, leaf: Leaf) {
        self.close_leaf();
        self.leaves.push(leaf);
    }

    pub(super) fn finish(mut self) -> Vec<Leaf> {
        self.close_leaf();
        self.leaves
    }

    fn close_leaf(&mut self) {
        if self.starts.is_empty() {
            return;
        }
        self.bytes.extend_from_slice(self.starts.as_flattened());
        self.bytes.extend_from_slice(&to_u16(self.starts.len()));
        self.leaves.push(Leaf::new(self.bytes.as_slice().into()));
        self.bytes.clear();
        self.starts.clear();
    }
}

/// Maximum length of a leaf's rows, so that the whole leaf takes 4 kB; a longer row has a leaf of its own. By
/// calculation, twice as much would save 2 % of the memory, and each change would copy twice as much. Small in tests,
/// which have few rows.
pub(super) const LEAF_BYTES: usize = if cfg!(test) { 64 } else { 3900 };

fn to_u16(number: usize) -> [u8; 2] {
    u16::try_from(number).unwrap_or(u16::MAX).to_le_bytes()
}

fn to_usize(number: [u8; 2]) -> usize {
    u16::from_le_bytes(number).into()
}
