//! Changes that are kept apart from the rows below them, until they are committed or dropped.

use std::collections::BTreeMap;
use std::ops::Deref;
use std::ops::{Bound, ControlFlow};

use super::{RawRow, Read, Rows};

/// Written rows by key; `None` for a deleted row.
#[derive(Clone, Debug, Default)]
pub(crate) struct Changes(BTreeMap<Vec<u8>, Option<Vec<u8>>>);

/// Rows that read as `base` with the changes.
pub(crate) struct Overlay<'r, C = &'r mut Changes> {
    pub(crate) base: &'r dyn Read,
    pub(crate) changes: C,
    /// The revision that changed rows report.
    pub(crate) revision: u64,
}

impl Changes {
    pub(crate) fn append(&mut self, later: Self) {
        self.0.extend(later.0);
    }

    /// Stores a value, unless the key has one.
    pub(crate) fn keep_first(&mut self, key: &[u8], value: impl FnOnce() -> Option<Vec<u8>>) {
        self.0.entry(key.to_vec()).or_insert_with(value);
    }

    pub(crate) fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// The keys with this prefix and their values, in key order.
    pub(crate) fn below<'c>(
        &'c self,
        prefix: &'c [u8],
    ) -> impl Iterator<Item = (&'c [u8], Option<&'c [u8]>)> {
        let from = self.0.range::<[u8], _>((Bound::Included(prefix), Bound::Unbounded));
        from.take_while(|(key, _)| key.starts_with(prefix))
            .map(|(key, value)| (key.as_slice(), value.as_deref()))
    }

    pub(crate) fn commit(self, rows: &mut dyn Rows) {
        for (key, value) in self.0 {
            match value {
                Some(value) => rows.put(&key, &value),
                None => rows.delete(&key),
            }
        }
    }
}

impl<C> Overlay<'_, C> {
    const fn row<'v>(&self, value: &'v [u8]) -> RawRow<'v> {
        RawRow { revision: self.revision, value }
    }
}

impl<C: Deref<Target = Changes>> Read for Overlay<'_, C> {
    fn get(&self, key: &[u8]) -> Option<RawRow<'_>> {
        match self.changes.0.get(key) {
            Some(value) => value.as_deref().map(|value| self.row(value)),
            None => self.base.get(key),
        }
    }

    fn scan(
        &self,
        prefix: &[u8],
        after: Option<&[u8]>,
        visit: &mut dyn FnMut(&[u8], RawRow<'_>) -> ControlFlow<()>,
    ) {
        let from = after.filter(|after| *after >= prefix).map_or(Bound::Included(prefix), Bound::Excluded);
        let changed = self.changes.0.range::<[u8], _>((from, Bound::Unbounded));
        let mut changed = changed.take_while(|(key, _)| key.starts_with(prefix)).peekable();
        let mut flow = ControlFlow::Continue(());
        // Visits the changes up to a row of the base, and then that row unless it is changed. `None` is the end.
        let mut merge = |next: Option<(&[u8], RawRow<'_>)>| {
            while let Some((key, value)) =
                changed.next_if(|(key, _)| next.is_none_or(|(end, _)| key.as_slice() <= end))
            {
                if let Some(value) = value {
                    visit(key, self.row(value))?;
                }
            }
            match next {
                Some((key, row)) if !self.changes.0.contains_key(key) => visit(key, row),
                Some(_) | None => ControlFlow::Continue(()),
            }
        };
        self.base.scan(prefix, after, &mut |key, row| {
            flow = merge(Some((key, row)));
            flow
        });
        if flow.is_continue() {
            let _ = merge(None);
        }
    }
}

impl Rows for Overlay<'_> {
    fn put(&mut self, key: &[u8], value: &[u8]) {
        self.changes.0.insert(key.to_vec(), Some(value.to_vec()));
    }

    fn delete(&mut self, key: &[u8]) {
        self.changes.0.insert(key.to_vec(), None);
    }

    fn forget(&mut self, key: &[u8]) {
        self.delete(key);
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;
    use crate::testing::MemoryRows;

    fn key() -> impl Strategy<Value = Vec<u8>> {
        prop::collection::vec(0..3_u8, 0..4)
    }

    fn scanned(rows: &dyn Read, prefix: &[u8], after: Option<&[u8]>, most: usize) -> Vec<(Vec<u8>, Vec<u8>)> {
        let mut found = Vec::new();
        rows.scan(prefix, after, &mut |key, row| {
            found.push((key.to_vec(), row.value.to_vec()));
            if found.len() < most { ControlFlow::Continue(()) } else { ControlFlow::Break(()) }
        });
        found
    }

    proptest! {
        #[test]
        fn an_overlay_reads_like_its_commit(
            stored in prop::collection::vec(key(), 0..20),
            written in prop::collection::vec((key(), any::<bool>()), 0..20),
            prefix in key(), rest in prop::option::of(key()), most in 1..30_usize,
        ) {
            let (mut base, mut changes) = (MemoryRows::of_the_first_release(), Changes::default());
            for key in &stored {
                base.put(key, b"old");
            }
            let mut overlay = Overlay { base: &base, changes: &mut changes, revision: 1 };
            for (key, is_put) in &written {
                if *is_put { overlay.put(key, b"new") } else { overlay.delete(key) }
            }
            let after = rest.map(|rest| [prefix.clone(), rest].concat());
            let seen = scanned(&overlay, &prefix, after.as_deref(), most);
            changes.commit(&mut base);
            prop_assert_eq!(seen, scanned(&base, &prefix, after.as_deref(), most));
        }
    }
}
