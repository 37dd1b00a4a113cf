//! Merges sorted runs of changes, from the newest to the oldest, while a state is loaded.
//!
//! # Why
//!
//! A run consists of leaves, like the rows, and a merge frees each leaf as soon as it has read it. So the result takes
//! the memory of its inputs, and the rows never exist twice.
//!
//! With the oldest changes first, rows that were deleted much later would all be in memory at once, such as the audit
//! records of a large import. This way, only their keys are.

use std::cmp::{Ordering, Reverse};
use std::collections::BinaryHeap;
use std::collections::binary_heap::PeekMut;
use std::vec;

use super::leaf::{Leaf, LeafWriter};
use super::pair::split;
use super::parallel::{count_threads, map_parts};
use super::row::RowRef;

/// Pairs by key, each key once. A pair that is no row stands for a deletion.
pub(super) type Run = Vec<Leaf>;

/// Makes a run of pairs, which are in the order in which they were written. The last one of a key counts.
pub(super) fn sort_pairs(mut pairs: Vec<&[u8]>) -> Run {
    pairs.sort_by(|a, b| split(a).0.cmp(split(b).0));

    let mut run = LeafWriter::default();
    for last in pairs.chunk_by(|a, b| split(a).0 == split(b).0).filter_map(<[&[u8]]>::last) {
        run.push(last);
    }
    run.finish()
}

/// Adds the keys that `newest` lacks from older runs, of which the first one counts. Each thread takes a range of keys.
pub(super) fn merge_runs(mut newest: Run, mut runs: Vec<Run>) -> Run {
    let mut ranges: Vec<(Run, Vec<Run>)> = Vec::new();
    for key in choose_borders(&runs).iter().rev() {
        ranges.push((split_off(&mut newest, key), runs.iter_mut().map(|run| split_off(run, key)).collect()));
    }
    ranges.push((newest, runs));
    ranges.reverse();

    map_parts(ranges, |(newest, runs)| merge_range(newest, Changes::new(runs)))
        .into_iter()
        .flatten()
        .collect()
}

/// The rows of a run.
pub(super) fn drop_deletions(run: Run) -> Vec<Leaf> {
    let is_row = |pair: &RowRef<'_>| RowRef::of_pair(pair.bytes()).is_some();
    let mut rows = LeafWriter::default();
    for leaf in run {
        if leaf.all().all(|pair| is_row(&pair)) {
            rows.push_leaf(leaf);
        } else {
            leaf.all().filter(is_row).for_each(|row| rows.push(row.bytes()));
        }
    }
    rows.finish()
}

/// Keys that divide the runs evenly among the threads, in ascending order.
fn choose_borders(runs: &[Run]) -> Vec<Vec<u8>> {
    let leaves: usize = runs.iter().map(Vec::len).sum();
    let mut sample: Vec<&[u8]> = runs.iter().flatten().step_by(leaves / SAMPLED + 1).map(first_key).collect();
    sample.sort_unstable();

    let step = sample.len().div_ceil(count_threads()).max(1);
    sample.into_iter().step_by(step).skip(1).map(<[u8]>::to_vec).collect()
}

/// Removes the pairs from `key` on, and returns them.
fn split_off(leaves: &mut Vec<Leaf>, key: &[u8]) -> Vec<Leaf> {
    let border = leaves.partition_point(|leaf| first_key(leaf) < key);
    let mut upper = leaves.split_off(border);
    if let Some(last) = leaves.last_mut() {
        let (Ok(number) | Err(number)) = last.find(key);
        if number < last.len() {
            upper.insert(0, last.with(&[(0..number, None)]));
            *last = last.with(&[(number..last.len(), None)]);
        }
    }
    upper
}

fn merge_range(newest: Run, mut changes: Changes) -> Run {
    let mut merged = LeafWriter::default();
    for leaf in newest {
        if changes.next_key().is_none_or(|key| key > last_key(&leaf)) {
            merged.push_leaf(leaf);
            continue;
        }
        for pair in leaf.all() {
            loop {
                match changes.next_key().map(|key| key.cmp(pair.key())) {
                    Some(Ordering::Less) => changes.write_next(&mut merged),
                    Some(Ordering::Equal) => changes.skip_next(),
                    Some(Ordering::Greater) | None => break,
                }
            }
            merged.push(pair.bytes());
        }
    }
    while changes.next_key().is_some() {
        changes.write_next(&mut merged);
    }
    merged.finish()
}

fn first_key(leaf: &Leaf) -> &[u8] {
    leaf.get(0).map_or_default(RowRef::key)
}

fn last_key(leaf: &Leaf) -> &[u8] {
    leaf.get(leaf.len().saturating_sub(1)).map_or_default(RowRef::key)
}

/// The newest pair of each key in several runs, by key.
struct Changes {
    /// The newest run first.
    cursors: Vec<Cursor>,
    /// The key at each cursor that has not ended, with the cursor's number.
    heads: BinaryHeap<Reverse<(Vec<u8>, usize)>>,
    /// The key that was passed last.
    skipped: Vec<u8>,
}

impl Changes {
    fn new(runs: Vec<Run>) -> Self {
        let cursors: Vec<Cursor> = runs.into_iter().map(Cursor::new).collect();
        let heads = cursors.iter().enumerate();
        let heads =
            heads.filter_map(|(number, cursor)| Some(Reverse((cursor.pair()?.key().to_vec(), number))));
        Self { heads: heads.collect(), cursors, skipped: Vec::new() }
    }

    fn next_key(&self) -> Option<&[u8]> {
        self.heads.peek().map(|Reverse((key, _))| key.as_slice())
    }

    fn write_next(&mut self, merged: &mut LeafWriter) {
        let cursor = self.heads.peek().and_then(|Reverse((_, number))| self.cursors.get(*number));
        if let Some(pair) = cursor.and_then(Cursor::pair) {
            merged.push(pair.bytes());
        }
        self.skip_next();
    }

    /// Passes all pairs of the next key.
    fn skip_next(&mut self) {
        let Some(Reverse((key, _))) = self.heads.peek() else { return };
        self.skipped.clone_from(key);

        while let Some(mut head) = self.heads.peek_mut().filter(|head| head.0.0 == self.skipped) {
            let Reverse((key, number)) = &mut *head;
            if let Some(next) = self.cursors.get_mut(*number).and_then(Cursor::advance) {
                key.clear();
                key.extend_from_slice(next.key());
            } else {
                PeekMut::pop(head);
            }
        }
    }
}

/// A position in a run. It frees the leaves that it has passed.
struct Cursor {
    leaf: Option<Leaf>,
    number: usize,
    rest: vec::IntoIter<Leaf>,
}

impl Cursor {
    fn new(run: Run) -> Self {
        let mut rest = run.into_iter();
        Self { leaf: rest.next(), number: 0, rest }
    }

    fn pair(&self) -> Option<RowRef<'_>> {
        self.leaf.as_ref()?.get(self.number)
    }

    fn advance(&mut self) -> Option<RowRef<'_>> {
        self.number += 1;
        if self.number >= self.leaf.as_ref()?.len() {
            self.leaf = self.rest.next();
            self.number = 0;
        }
        self.pair()
    }
}

/// About this many keys decide the borders.
const SAMPLED: usize = 1_024;

#[cfg(test)]
mod tests {
    use std::collections::BTreeMap;

    use proptest::collection::vec;
    use proptest::prelude::*;

    use super::*;
    use crate::state::{Record, Row};

    proptest! {
        #[test]
        fn the_newest_change_of_each_key_counts(
            rounds in vec(vec(vec((0..90_u8, prop::option::weighted(0.7, 0..80_usize)), 0..30), 0..5), 1..5),
        ) {
            let mut model: BTreeMap<u8, Option<Row>> = BTreeMap::new();
            let mut newest = Vec::new();
            let mut revision = 0;
            for round in rounds {
                let mut runs = Vec::new();
                for changes in round {
                    let mut records = Vec::new();
                    let mut last = BTreeMap::new();
                    for (key, bytes) in changes {
                        revision += 1;
                        // Some rows are longer than a leaf.
                        let row = bytes.map(|bytes| Row::new(revision, &[key], &vec![0; bytes]));
                        records.push(row.as_ref().map_or_else(|| Record::gone(&[key]), Record::row));
                        last.insert(key, row);
                    }
                    last.append(&mut model);
                    model = last;
                    runs.push(sort_pairs(records.iter().map(|record| record.pair.bytes()).collect()));
                }
                newest = merge_runs(newest, runs);

                let rows = drop_deletions(newest.clone());
                prop_assert!(rows.iter().flat_map(Leaf::all).eq(model.values().flatten().map(Row::get)));
                prop_assert!(rows.iter().all(|leaf| leaf.len() > 0));
            }
        }
    }
}
