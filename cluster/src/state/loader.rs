//! Builds a state from its records, and checks them against its digest.

use std::mem;
use std::sync::Arc;

use crate::clock::LogTime;
use crate::machine::Machine;

use super::history::History;
use super::image::{Group, Limits, State};
use super::leaf::{Leaf, LeafWriter};
use super::merge::{merge_runs, sort_pairs};
use super::meta::Meta;
use super::pair::split;
use super::parallel::{count_threads, map_parts};
use super::record::{Record, Space, decode_past, decode_request, hash};
use super::row::Row;
use super::rows::Rows;

/// Takes records in any order. Rows that arrive by key, as those of a snapshot do, need no more memory than in the state.
pub(super) struct Loader<'m> {
    machine: &'m dyn Machine,
    state: State,
    /// The rows of [`Loader::set_rows`].
    leaves: Vec<Leaf>,
    /// The rows that have arrived in order, and the last of them.
    ascending: LeafWriter,
    highest: Option<Row>,
    unordered: Vec<Row>,
    history: Vec<(u64, LogTime, Row)>,
    /// The digest of all records but rows.
    digest: u128,
    taken: usize,
}

impl<'m> Loader<'m> {
    pub(super) fn new(machine: &'m dyn Machine, limits: Limits) -> Self {
        Self {
            machine,
            state: State::empty(limits),
            leaves: Vec::new(),
            ascending: LeafWriter::default(),
            highest: None,
            unordered: Vec::new(),
            history: Vec::new(),
            digest: 0,
            taken: 0,
        }
    }

    /// Adds one record; `None` when it is invalid.
    pub(super) fn add(&mut self, record: Record) -> Option<()> {
        self.taken += 1;
        match record.space {
            Space::Rows => self.add_row(Row::from_pair(record.pair)?),
            Space::History => {
                self.digest = self.digest.wrapping_add(record.hash());
                self.history.push(decode_past(record.key(), record.value())?);
            }
            Space::Requests | Space::BriefRequests => {
                self.digest = self.digest.wrapping_add(record.hash());
                let (id, remembered) = decode_request(record.key(), record.value())?;
                self.state.requests_in(record.space).remember(id, remembered);
            }
        }
        Some(())
    }

    /// Packs the history, which frees memory for what is read next. No record of the history may follow.
    pub(super) fn pack_history(&mut self) {
        if !self.history.is_empty() {
            self.state.history = History::from_parts(mem::take(&mut self.history));
        }
    }

    /// Sets all rows at once: by key, each key once.
    pub(super) fn set_rows(&mut self, leaves: Vec<Leaf>) {
        self.taken += leaves.iter().map(Leaf::len).sum::<usize>();
        self.leaves = leaves;
    }

    /// The state, if its records match the digest of `meta`, and none is there twice.
    pub(super) fn finish(mut self, meta: Meta) -> Option<State> {
        self.pack_history();
        let leaves = self.take_leaves();
        self.digest_rows(&leaves);
        if self.digest != meta.digest {
            return None;
        }

        self.state.rows = Rows::from_leaves(leaves);
        self.state.meta = meta;
        // Of two records with the same key, the state holds only one.
        (self.state.len() == self.taken).then_some(self.state)
    }

    fn add_row(&mut self, row: Row) {
        if self.highest.as_ref().is_some_and(|highest| highest.key() >= row.key()) {
            self.unordered.push(row);
        } else {
            self.ascending.push(row.as_ref());
            self.highest = Some(row);
        }
    }

    fn take_leaves(&mut self) -> Vec<Leaf> {
        let leaves = if self.leaves.is_empty() {
            mem::take(&mut self.ascending).finish()
        } else {
            mem::take(&mut self.leaves)
        };
        if self.unordered.is_empty() {
            return leaves;
        }

        let run = sort_pairs(mem::take(&mut self.unordered).iter().map(AsRef::as_ref).collect());
        merge_runs(leaves, vec![run])
    }

    /// Adds the rows to the digests of the state and of their groups.
    fn digest_rows(&mut self, leaves: &[Leaf]) {
        let machine = self.machine;
        let parts = leaves.chunks(leaves.len().div_ceil(count_threads()).max(LEAVES_FOR_A_THREAD));
        let sums = map_parts(parts.collect(), |leaves| sum_groups(machine, leaves));

        for (name, sum) in sums.into_iter().flatten() {
            self.digest = self.digest.wrapping_add(sum.digest);
            self.state.rows_digest = self.state.rows_digest.wrapping_add(sum.digest);
            if let Some(name) = name {
                let group = self.state.groups.entry(Arc::from(name)).or_default();
                group.digest = group.digest.wrapping_add(sum.digest);
                group.rows += sum.rows;
            }
        }
    }
}

/// One sum for each sequence of rows that have the same group, or none.
fn sum_groups<'l>(machine: &dyn Machine, leaves: &'l [Leaf]) -> Vec<(Option<&'l [u8]>, Group)> {
    let mut sums: Vec<(Option<&[u8]>, Group)> = Vec::new();
    for row in leaves.iter().flat_map(Leaf::all) {
        let (key, value) = split(row.bytes());
        let name = machine.group(key);
        let digest = hash(Space::Rows, key, value);
        if let Some((_, sum)) = sums.last_mut().filter(|(last, _)| *last == name) {
            sum.digest = sum.digest.wrapping_add(digest);
            sum.rows += 1;
        } else {
            sums.push((name, Group { digest, rows: 1 }));
        }
    }
    sums
}

/// Fewer are hashed in a millisecond.
const LEAVES_FOR_A_THREAD: usize = 256;
