//! Stores the current rows, by key.

use std::cmp::Ordering;
use std::iter::{from_fn, once_with};
use std::ops::Bound;

use imbl::OrdMap;
use imbl::ordmap::DiffItem;

use super::key::Key;
use super::leaf::{Edit, LEAF_BYTES, Leaf, LeafWriter};
use super::row::{Row, RowRef};

/// One row for each key. A clone is cheap, and shares the data that does not change.
///
/// # Why
/// The data of a row takes some 120 bytes. An allocation and a tree node for each row took 70 more. So neighbouring
/// rows share a leaf, which is written again when one of them changes. A leaf that shrinks stays as it is until the
/// next start, because keys of a kind are added and removed in the same places.
#[derive(Clone, Debug, Default)]
pub(super) struct Rows {
    // The key of a leaf is higher than all keys in the leaf before, and not higher than those in its own.
    leaves: OrdMap<Key, Leaf>,
    len: usize,
    bytes: usize,
    // Leaves with a lower ID existed at the last `mark_shared`.
    first_unshared_id: u64,
    superseded_bytes: u64,
}

/// A key, and its new row or `None`.
pub(super) type Change<'c> = (&'c [u8], Option<&'c Row>);

impl Rows {
    /// Makes rows from the bytes of their pairs, which are sorted by key and have each key once.
    pub(super) fn from_sorted<R: AsRef<[u8]>>(rows: impl Iterator<Item = R>) -> Self {
        let mut leaves = LeafWriter::default();
        for row in rows {
            leaves.push(row.as_ref());
        }
        Self::from_leaves(leaves.finish())
    }

    /// Makes rows from leaves, which are sorted by key and have each key once.
    pub(super) fn from_leaves(leaves: Vec<Leaf>) -> Self {
        let mut all = Self::default();
        for leaf in leaves {
            all.len += leaf.len();
            all.bytes += leaf.bytes();
            all.add(leaf);
        }
        all
    }

    pub(super) fn len(&self) -> usize {
        self.len
    }

    /// The length of all rows.
    pub(super) fn bytes(&self) -> usize {
        self.bytes
    }

    /// The total length of the leaves that were replaced while they counted as shared. It only grows.
    pub(super) fn superseded_bytes(&self) -> u64 {
        self.superseded_bytes
    }

    /// Lets the present leaves count as shared with a clone, which keeps them in memory after they are replaced.
    pub(super) fn mark_shared(&mut self) {
        self.first_unshared_id = Leaf::next_id();
    }

    /// The row with the lowest key.
    pub(super) fn first(&self) -> Option<RowRef<'_>> {
        self.leaves.get_min()?.1.get(0)
    }

    pub(super) fn insert(&mut self, row: &Row) {
        self.put(row.key(), Some(row));
    }

    pub(super) fn get(&self, key: &[u8]) -> Option<RowRef<'_>> {
        let (_, leaf) = self.leaves.get_prev(&Key::from(key))?;
        leaf.get(leaf.find(key).ok()?)
    }

    /// Replaces the row with this key by `row`, or deletes it. Returns the old row.
    pub(super) fn put(&mut self, key: &[u8], row: Option<&Row>) -> Option<Row> {
        self.put_all(&[(key, row)]).pop()
    }

    /// The same for distinct keys in ascending order. Each leaf is written once. Returns the old rows.
    pub(super) fn put_all(&mut self, mut changes: &[Change<'_>]) -> Vec<Row> {
        let mut replaced = Vec::new();
        while let Some((key, _)) = changes.first() {
            let key = Key::from(*key);
            let found = self.leaves.get_prev(&key).map(|(from, leaf)| (from.clone(), leaf.clone()));
            let (from, leaf) = found.unwrap_or_default();

            let end = (changes.len() > 1).then(|| self.find_next_leaf(&key)).flatten();
            let count = changes.iter().take_while(|(key, _)| end.is_none_or(|end| *key < end)).count();
            let (inside, rest) = changes.split_at(count);

            self.rewrite(from, &leaf, inside, &mut replaced);
            changes = rest;
        }
        replaced
    }

    /// Deletes the rows with these keys, and returns them by key.
    pub(super) fn delete_all<'k>(&mut self, keys: impl Iterator<Item = &'k [u8]>) -> Vec<Row> {
        let mut changes: Vec<Change<'_>> = keys.map(|key| (key, None)).collect();
        changes.sort_unstable();
        changes.dedup();
        self.put_all(&changes)
    }

    /// The key of the first leaf that begins above `key`.
    fn find_next_leaf(&self, key: &Key) -> Option<&[u8]> {
        let (from, _) = self.leaves.range::<_, Key>((Bound::Excluded(key), Bound::Unbounded)).next()?;
        Some(from)
    }

    fn rewrite(&mut self, from: Key, leaf: &Leaf, changes: &[Change<'_>], replaced: &mut Vec<Row>) {
        let mut edits = Vec::with_capacity(changes.len());
        let mut bytes = leaf.bytes();
        for (key, row) in changes {
            let place = leaf.find(key);
            let (Ok(number) | Err(number)) = place;
            let before = place.ok().and_then(|number| leaf.get(number));
            let row = row.map(Row::as_ref);

            bytes = bytes + row.map_or(0, <[u8]>::len) - before.map_or(0, |row| row.bytes().len());
            self.len = self.len + usize::from(row.is_some()) - usize::from(before.is_some());
            edits.push((number..number + usize::from(before.is_some()), row));
            replaced.extend(before.map(RowRef::to_row));
        }
        self.bytes = self.bytes + bytes - leaf.bytes();
        if leaf.id() < self.first_unshared_id {
            self.superseded_bytes += leaf.bytes() as u64;
        }

        if bytes == 0 {
            self.leaves.remove(&from);
        } else if bytes <= LEAF_BYTES {
            self.leaves.insert(from, leaf.with(&edits));
        } else {
            self.split(from, leaf, &edits, bytes);
        }
    }

    /// Replaces a leaf by several, because its rows take `bytes` after the edits.
    fn split(&mut self, from: Key, leaf: &Leaf, edits: &[Edit<'_>], bytes: usize) {
        let most_bytes = if edits.first().is_some_and(|(numbers, _)| numbers.start == leaf.len()) {
            // Keys that are added in ascending order leave full leaves.
            LEAF_BYTES
        } else {
            // A little more than an equal share, so that no small rest needs another leaf.
            (bytes / bytes.div_ceil(LEAF_BYTES) + LEAF_BYTES / 8).min(LEAF_BYTES)
        };

        let mut rows = leaf.rows_with(edits).peekable();
        if let Some(first) = Leaf::of_next(&mut rows, most_bytes) {
            self.leaves.insert(from, first);
        }
        while let Some(next) = Leaf::of_next(&mut rows, most_bytes) {
            self.add(next);
        }
    }

    /// All rows, by key.
    pub(super) fn iter(&self) -> impl Iterator<Item = RowRef<'_>> {
        self.leaves.values().flat_map(Leaf::all)
    }

    /// All rows, by key. Each leaf is released as soon as it is reached.
    pub(super) fn into_rows(self) -> impl Iterator<Item = Row> {
        let leaves: Vec<Leaf> = self.leaves.values().cloned().collect();
        leaves.into_iter().flat_map(|leaf| leaf.all().map(RowRef::to_row).collect::<Vec<_>>())
    }

    /// The rows from `start` on, by key.
    pub(super) fn range<'r>(&'r self, start: Bound<&[u8]>) -> impl Iterator<Item = RowRef<'r>> + use<'r> {
        let key = match start {
            Bound::Included(key) | Bound::Excluded(key) => key,
            Bound::Unbounded => &[],
        };
        let first = self.leaves.get_prev(&Key::from(key));
        let number = first.map_or(0, |(_, leaf)| match leaf.find(key) {
            Ok(number) => number + usize::from(start == Bound::Excluded(key)),
            Err(number) => number,
        });
        let behind = first.map_or(Bound::Unbounded, |(from, _)| Bound::Excluded(&**from));
        // Most iterations end in the leaf in which they begin.
        let others = once_with(move || self.leaves.range::<_, [u8]>((behind, Bound::Unbounded)));
        let first = first.into_iter().flat_map(move |(_, leaf)| leaf.rows(number..leaf.len()));
        first.chain(others.flatten().flat_map(|(_, leaf)| leaf.all()))
    }

    /// The number of rows whose keys start with `prefix`, counted up to `most`.
    pub(super) fn count(&self, prefix: &[u8], most: usize) -> usize {
        let has_prefix = |row: &RowRef<'_>| row.key().starts_with(prefix);
        // Nearly every read asks whether a prefix has any row. That takes one search, and the leaves take three.
        if most == 1 {
            return self.range(Bound::Included(prefix)).take(1).filter(has_prefix).count();
        }

        let mut count = 0;
        for leaf in self.leaves_with(prefix) {
            let ends = [leaf.get(0), leaf.get(leaf.len().saturating_sub(1))];
            let is_inside = ends.iter().flatten().all(has_prefix);
            count += if is_inside { leaf.len() } else { leaf.all().filter(has_prefix).count() };
            if count >= most {
                return most;
            }
        }
        count
    }

    /// The leaves that may contain keys with this prefix.
    pub(super) fn leaves_with<'r>(&'r self, prefix: &[u8]) -> impl Iterator<Item = &'r Leaf> {
        let first = self.leaves.get_prev(prefix).map_or(prefix, |(from, _)| &**from);
        // With an end, the keys of the leaves in between are not read. Each would be a cache miss.
        let end = first_after(prefix);
        let end = end.as_deref().map_or(Bound::Unbounded, Bound::Excluded);
        self.leaves.range::<_, [u8]>((Bound::Included(first), end)).map(|(_, leaf)| leaf)
    }

    /// The differences from earlier rows, by key: the current row, or `None` if it was deleted.
    pub(super) fn since<'r>(
        &'r self,
        earlier: &'r Self,
    ) -> impl Iterator<Item = (&'r [u8], Option<RowRef<'r>>)> + use<'r> {
        self.since_within(earlier, &|_, _| true)
    }

    /// As [`Self::since`], but right only for some keys: `overlaps` tells whether one of them may lie between two keys, inclusive.
    pub(super) fn since_within<'r>(
        &'r self,
        earlier: &'r Self,
        overlaps: &dyn Fn(&[u8], &[u8]) -> bool,
    ) -> impl Iterator<Item = (&'r [u8], Option<RowRef<'r>>)> + use<'r> {
        let (mut before, mut now) = (Vec::new(), Vec::new());
        for difference in earlier.leaves.diff(&self.leaves) {
            match difference {
                DiffItem::Add(_, leaf) => now.push(leaf),
                DiffItem::Remove(_, leaf) => before.push(leaf),
                DiffItem::Update { old: (_, old), new: (_, new) } => {
                    before.push(old);
                    now.push(new);
                }
            }
        }

        let is_wanted = |leaf: &&Leaf| {
            let ends = leaf.get(0).zip(leaf.get(leaf.len().saturating_sub(1)));
            ends.is_some_and(|(first, last)| overlaps(first.key(), last.key()))
        };
        before.retain(is_wanted);
        now.retain(is_wanted);

        let mut before = before.into_iter().flat_map(Leaf::all).peekable();
        let mut now = now.into_iter().flat_map(Leaf::all).peekable();
        from_fn(move || {
            loop {
                let order = match (before.peek(), now.peek()) {
                    (Some(old), Some(new)) => old.key().cmp(new.key()),
                    (Some(_), None) => Ordering::Less,
                    (None, _) => Ordering::Greater,
                };
                match order {
                    Ordering::Less => return before.next().map(|old| (old.key(), None)),
                    Ordering::Greater => return now.next().map(|new| (new.key(), Some(new))),
                    Ordering::Equal => {
                        let (old, new) = (before.next(), now.next());
                        if old != new {
                            return new.map(|new| (new.key(), Some(new)));
                        }
                    }
                }
            }
        })
    }

    fn add(&mut self, leaf: Leaf) {
        if let Some(first) = leaf.get(0) {
            self.leaves.insert(first.key().into(), leaf);
        }
    }
}

/// The lowest key above all keys with this prefix, if there is one.
fn first_after(prefix: &[u8]) -> Option<Vec<u8>> {
    let last = prefix.iter().rposition(|byte| *byte < u8::MAX)?;
    let mut key = prefix.get(..=last)?.to_vec();
    *key.last_mut()? += 1;
    Some(key)
}
