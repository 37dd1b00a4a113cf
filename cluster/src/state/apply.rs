//! Applies log entries to the state, with the same result on every node.

use std::collections::BTreeMap;
use std::sync::Arc;

use bytes::Bytes;

use crate::clock::LogTime;
use crate::machine::{Applied, Machine, Proposal};

use super::image::{Group, Limits, State};
use super::journal::Point;
use super::key::Key;
use super::meta::LogPosition;
use super::record::{Record, Space};
use super::requests::Remembered;
use super::row::Row;
#[cfg(any(test, feature = "testing"))]
use super::row::{RowRef, scan};
use super::transaction::{Transaction, Write};

impl State {
    /// Applies an entry with commands, and returns the result of each.
    ///
    /// `at` is the time that the leader has stamped on the entry. If it is earlier than the last one, the last one is used again.
    pub fn apply_entry(
        &mut self,
        machine: &dyn Machine,
        position: LogPosition,
        at: LogTime,
        proposals: &[Proposal],
    ) -> Vec<Applied> {
        self.apply_recording(machine, position, at, proposals, &|_, _| {})
    }

    /// Like [`State::apply_entry`], and calls `record` after each command that has changed rows.
    pub(super) fn apply_recording(
        &mut self,
        machine: &dyn Machine,
        position: LogPosition,
        at: LogTime,
        proposals: &[Proposal],
        record: &dyn Fn(Point, &[u8]),
    ) -> Vec<Applied> {
        self.meta.at = self.meta.at.max(at);
        let bytes = proposals.iter().map(|proposal| proposal.command.len() as u64 + FRAME_BYTES);
        self.logged += FRAME_BYTES + bytes.sum::<u64>();
        if proposals.is_empty() && self.is_overdue(machine) {
            // The digest changes, so this needs a revision.
            self.meta.revision += 1;
            self.forget(FORGOTTEN_WHEN_IDLE, 0);
        }
        // By the rows before the entry.
        let has_brief = machine.has_brief_requests(&self.view());
        let applied = proposals.iter().map(|proposal| {
            let is_brief = has_brief && proposal.fingerprint == 0;
            let space = if is_brief { Space::BriefRequests } else { Space::Requests };
            let before = self.rows_digest;
            let applied = self.decide(machine, proposal, space);
            if self.rows_digest != before {
                record(self.point(), &proposal.command);
            }
            applied
        });
        let applied = applied.collect();
        self.arrive(position);
        applied
    }

    /// Applies an entry that changes the membership.
    pub fn apply_membership(&mut self, position: LogPosition, membership: &[u8]) {
        self.meta.membership = Bytes::copy_from_slice(membership);
        self.arrive(position);
    }

    /// Applies an entry without content.
    pub fn apply_blank(&mut self, position: LogPosition) {
        self.arrive(position);
    }

    /// Changes rows like one command at the next revision, but without a log: for the first state of a new cluster.
    /// Nothing changes when `change` fails.
    pub(crate) fn amend<T, E>(
        &mut self,
        machine: &dyn Machine,
        at: LogTime,
        change: impl FnOnce(LogTime, u64, &mut Transaction<'_>) -> Result<T, E>,
    ) -> Result<T, E> {
        let (at, revision) = (self.meta.at.max(at), self.meta.revision + 1);
        let mut transaction = Transaction::new(&self.rows, revision);
        let done = change(at, revision, &mut transaction)?;
        let writes = transaction.into_writes();
        (self.meta.at, self.meta.revision) = (at, revision);
        self.write(machine, &writes);
        Ok(done)
    }

    /// Removes rows without keeping them as history: for a simulated disk with a bug.
    #[cfg(any(test, feature = "testing"))]
    pub(super) fn forget_rows(&mut self, machine: &dyn Machine, prefix: &[u8]) {
        let rows: Vec<Row> = scan(&self.rows, prefix, None).map(RowRef::to_row).collect();
        for row in self.rows.delete_all(rows.iter().map(Row::key)) {
            self.count_row(machine, &row, false);
        }
    }

    fn arrive(&mut self, position: LogPosition) {
        // Replaying the log from its first entry restores all that was lost before.
        if self.meta.applied.is_none() && position.index == 0 {
            self.meta.lost = false;
        }
        self.meta.applied = Some(position);
    }

    /// Applies a command, unless its request is remembered, and remembers the request in `space`.
    fn decide(&mut self, machine: &dyn Machine, proposal: &Proposal, space: Space) -> Applied {
        if let Some(first) = self.remembered(proposal.request) {
            if first.fingerprint != proposal.fingerprint {
                return Applied::Mismatch;
            }
            return Applied::Done {
                revision: first.revision,
                at: first.at,
                reply: Bytes::copy_from_slice(first.reply),
                replayed: true,
            };
        }
        self.meta.revision += 1;
        self.brought += proposal.command.len() as u64 + RECORDS_BYTES;
        let (revision, at) = (self.meta.revision, self.meta.at);
        let mut transaction = Transaction::new(&self.rows, revision);
        let verdict = machine.apply(at, revision, &mut transaction, &proposal.command);
        let writes = transaction.into_writes();
        if !verdict.keep && machine.is_transient(&verdict.reply) {
            return Applied::Done { revision, at, reply: verdict.reply, replayed: false };
        }
        let ended = if verdict.keep { self.write(machine, &writes) } else { 0 };
        if !(verdict.keep && verdict.is_idempotent) {
            let remembered =
                Remembered { fingerprint: proposal.fingerprint, revision, at, reply: &verdict.reply };
            self.count(&Record::request(space, proposal.request, remembered), true);
            self.requests_in(space).remember(proposal.request, remembered);
        }
        self.forget(self.limits.forget_per_command, ended);
        Applied::Done { revision, at, reply: verdict.reply, replayed: false }
    }

    /// Applies the writes of the command of this revision, and returns how many rows it has put into the history.
    fn write(&mut self, machine: &dyn Machine, writes: &BTreeMap<Key, Write>) -> usize {
        let replaced = self.write_rows(machine, writes);
        self.keep_history(&replaced);
        replaced.len()
    }

    /// Changes the rows and their digests. Returns the old rows that belong into the history.
    pub(super) fn write_rows(&mut self, machine: &dyn Machine, writes: &BTreeMap<Key, Write>) -> Vec<Row> {
        let (mut changes, mut forgotten) = (Vec::with_capacity(writes.len()), Vec::new());
        for (key, write) in writes {
            match write {
                Write::Put(_) | Write::Delete => changes.push((&**key, write.row())),
                Write::Forget => forgotten.push(&**key),
            }
        }

        for row in writes.values().filter_map(Write::row) {
            self.count_row(machine, row, true);
        }
        let replaced = self.rows.put_all(&changes);
        let forgotten = self.rows.delete_all(forgotten.into_iter());
        for row in replaced.iter().chain(&forgotten) {
            self.count_row(machine, row, false);
        }
        replaced
    }

    /// Adds a row to the digests of the state and of its group, or removes it.
    fn count_row(&mut self, machine: &dyn Machine, row: &Row, is_in: bool) {
        let hash = self.count(&Record::row(row), is_in);
        self.count_in_group(machine, row.key(), hash, is_in);
    }

    fn keep_history(&mut self, replaced: &[Row]) {
        let (ended, ended_at) = (self.meta.revision, self.meta.at);
        for row in replaced {
            self.count(&Record::past(ended, ended_at, row.get()), true);
        }
        self.history.keep(ended, ended_at, replaced);
    }

    /// Whether expired records have been waiting for a command to forget them, so that an entry without commands does it.
    pub(crate) fn is_overdue(&self, machine: &dyn Machine) -> bool {
        let Limits { history_ms, requests_ms, brief_requests_ms, .. } = self.limits;
        let oldest = [
            (self.history.oldest(), history_ms),
            (self.requests.oldest(), requests_ms),
            (self.brief_requests.oldest(), brief_requests_ms),
        ];
        let is_overdue = |(oldest, kept_ms): (Option<(u64, LogTime)>, u64)| {
            oldest.is_some_and(|(_, at)| self.is_over(at, kept_ms.saturating_add(OVERDUE_MS)))
        };
        oldest.into_iter().any(is_overdue) && machine.forgets_when_idle(&self.view())
    }

    /// Forgets about `most` expired records of each space, and as many more old rows as the command has ended.
    fn forget(&mut self, most: usize, ended_now: usize) {
        self.forget_history(most + ended_now);
        self.forget_requests(Space::Requests, self.limits.requests_ms, most);
        self.forget_requests(Space::BriefRequests, self.limits.brief_requests_ms, most);
    }

    /// Forgets the history of whole commands, so that the rest is complete from `oldest` on.
    fn forget_history(&mut self, mut left: usize) {
        while left > 0
            && let Some((ended, at)) = self.history.oldest()
            && (self.is_over(at, self.limits.history_ms) || self.history.len() > self.limits.history_rows)
        {
            let forgotten = self.history.forget(ended);
            left = left.saturating_sub(forgotten.len().max(1));
            for row in &forgotten {
                self.count(&Record::past(ended, at, row.get()), false);
            }
            self.meta.oldest = self.meta.oldest.max(ended);
        }
    }

    fn forget_requests(&mut self, space: Space, kept_ms: u64, most: usize) {
        for _ in 0..=most {
            let requests = self.requests_in(space);
            let count = requests.len();
            let Some((revision, at)) = requests.oldest() else { return };
            if !self.is_over(at, kept_ms) && count <= self.limits.requests {
                return;
            }
            let forgotten = self.requests_in(space).forget(revision, |id, it| Record::request(space, id, it));
            if let Some(record) = forgotten {
                self.count(&record, false);
            }
        }
    }

    fn is_over(&self, at: LogTime, kept_ms: u64) -> bool {
        self.meta.at.0.saturating_sub(at.0) > kept_ms
    }

    /// Adds a record to the digest, or removes it, and returns its hash.
    fn count(&mut self, record: &Record, is_in: bool) -> u128 {
        let hash = record.hash();
        self.meta.digest = add_or_subtract(self.meta.digest, hash, is_in);
        hash
    }

    /// Adds a row to the digests of all rows and of its group, or removes it.
    pub(super) fn count_in_group(&mut self, machine: &dyn Machine, key: &[u8], hash: u128, is_in: bool) {
        self.rows_digest = add_or_subtract(self.rows_digest, hash, is_in);
        let Some(name) = machine.group(key) else { return };
        if let Some(group) = self.groups.get_mut(name) {
            group.digest = add_or_subtract(group.digest, hash, is_in);
            group.rows = if is_in { group.rows + 1 } else { group.rows.saturating_sub(1) };
            if group.rows == 0 {
                self.groups.remove(name);
            }
        } else if is_in {
            self.groups.insert(Arc::from(name), Group { digest: hash, rows: 1 });
        }
    }
}

fn add_or_subtract(sum: u128, hash: u128, is_in: bool) -> u128 {
    if is_in { sum.wrapping_add(hash) } else { sum.wrapping_sub(hash) }
}

/// The bytes that a command adds beside its own: its audit record, the rows that it replaces, the remembered request.
const RECORDS_BYTES: u64 = 1024;
/// The bytes around an entry in the log, and around each of its commands.
const FRAME_BYTES: u64 = 48;
/// How long expired records wait for a command. Like the next constant, this is part of the digest.
const OVERDUE_MS: u64 = 60_000;
/// Takes some milliseconds. With an entry each second, a million records are gone in four minutes.
const FORGOTTEN_WHEN_IDLE: usize = 4_096;
