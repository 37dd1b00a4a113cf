//! The whole state at one position of the log.

use std::sync::Arc;

use imbl::OrdMap;

use crate::clock::LogTime;
use crate::machine::RequestId;

use super::history::History;
use super::journal::Point;
use super::meta::{LogPosition, Meta};
use super::record::{Record, Space};
use super::requests::{Remembered, Requests};
use super::rows::Rows;
use super::view::View;

/// How much history and how many requests are kept, and for how long. All nodes of a cluster must have the
/// same limits, because they decide what is forgotten at which revision.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Limits {
    /// How long a row that was replaced or deleted can be read with `as_of`, in milliseconds of log time.
    pub history_ms: u64,
    /// How many ended rows are kept at most; the oldest go first.
    pub history_rows: usize,
    /// How long a request is remembered, in milliseconds of log time.
    pub requests_ms: u64,
    /// The same of a request that is forgotten early.
    pub brief_requests_ms: u64,
    /// How many requests of either kind are remembered at most; the oldest go first.
    pub requests: usize,
    /// How many ended rows a command forgets, in addition to the number of rows that it ended itself;
    /// likewise requests. Limits the time of a command after a long pause.
    pub forget_per_command: usize,
}

impl Default for Limits {
    fn default() -> Self {
        const HOUR_MS: u64 = 3_600_000;
        Self {
            history_ms: HOUR_MS,
            history_rows: 1_000_000,
            requests_ms: 24 * HOUR_MS,
            brief_requests_ms: HOUR_MS / 6,
            requests: 1_000_000,
            forget_per_command: 64,
        }
    }
}

/// Rows, their history, the remembered requests and the meta at one position of the log. Cheap to clone.
#[derive(Clone, Debug, Default)]
pub struct State {
    pub(super) limits: Limits,
    pub(super) rows: Rows,
    pub(super) history: History,
    pub(super) requests: Requests,
    pub(super) brief_requests: Requests,
    pub(super) groups: OrdMap<Arc<[u8]>, Group>,
    pub(super) meta: Meta,
    // The part of the digest that the rows contribute. It is not stored.
    pub(super) rows_digest: u128,
    // The approximate bytes of all commands that this process has applied.
    pub(super) brought: u64,
    // The approximate bytes of their entries in the log.
    pub(super) logged: u64,
    // The position of the state database when the rows were last marked as shared with it.
    pub(super) shared_at: Option<LogPosition>,
}

/// The digest of a group, and the number of its rows: a group without rows is removed.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(super) struct Group {
    pub(super) digest: u128,
    pub(super) rows: u64,
}

impl State {
    /// The state before the first entry.
    #[must_use]
    pub fn empty(limits: Limits) -> Self {
        Self { limits, ..Self::default() }
    }

    /// The view of this state for reads.
    #[must_use]
    pub fn view(&self) -> View {
        View::new(Arc::new(self.clone()))
    }

    /// The facts that are kept beside the rows.
    #[must_use]
    pub fn meta(&self) -> &Meta {
        &self.meta
    }

    /// The last entry applied.
    #[must_use]
    pub fn applied(&self) -> Option<LogPosition> {
        self.meta.applied
    }

    /// Commands decided so far.
    #[must_use]
    pub fn revision(&self) -> u64 {
        self.meta.revision
    }

    /// Log time of the last entry applied.
    #[must_use]
    pub fn at(&self) -> LogTime {
        self.meta.at
    }

    /// The membership last applied, in the Raft layer's own encoding; empty before the first.
    #[must_use]
    pub fn membership(&self) -> &[u8] {
        &self.meta.membership
    }

    /// Digest of all rows, their history and the remembered requests. Equal on all nodes at equal revision.
    #[must_use]
    pub fn digest(&self) -> u128 {
        self.meta.digest
    }

    /// The revision, its time, and the digest of the rows alone.
    #[must_use]
    pub fn point(&self) -> Point {
        Point { revision: self.meta.revision, at: self.meta.at, digest: self.rows_digest }
    }

    /// Digest of the rows of one group; 0 when it has none.
    #[must_use]
    pub fn group_digest(&self, group: &[u8]) -> u128 {
        self.groups.get(group).map_or(0, |group| group.digest)
    }

    /// How many records the state has: rows, ended rows and requests.
    #[must_use]
    pub fn len(&self) -> usize {
        self.rows.len() + self.history.len() + self.requests.len() + self.brief_requests.len()
    }

    /// About the length of a snapshot.
    pub(super) fn bytes(&self) -> u64 {
        (self.rows.bytes() + self.history.bytes() + self.requests.bytes() + self.brief_requests.bytes())
            as u64
    }

    /// [`State::bytes`] with what a snapshot adds to each record.
    pub(super) fn snapshot_bytes(&self) -> u64 {
        const ROW_BYTES: usize = 5;
        const OTHER_BYTES: usize = 17;
        let others = self.len() - self.rows.len();
        self.bytes() + (self.rows.len() * ROW_BYTES + others * OTHER_BYTES) as u64
    }

    /// Whether the state has no record.
    #[must_use]
    pub fn is_empty(&self) -> bool {
        self.len() == 0
    }

    /// The result of a request, as long as it is remembered.
    pub(super) fn remembered(&self, id: RequestId) -> Option<Remembered<'_>> {
        self.requests.get(id).or_else(|| self.brief_requests.get(id))
    }

    /// The requests of one space.
    pub(super) fn requests_in(&mut self, space: Space) -> &mut Requests {
        if space == Space::BriefRequests { &mut self.brief_requests } else { &mut self.requests }
    }

    pub(super) fn all_requests(&self) -> [(Space, &Requests); 2] {
        [(Space::Requests, &self.requests), (Space::BriefRequests, &self.brief_requests)]
    }

    /// For each space of requests, the revision up to which all are forgotten.
    pub(super) fn forgotten_requests(&self) -> [(Space, u64); 2] {
        self.all_requests().map(|(space, requests)| {
            let oldest = requests.oldest().map(|(revision, _)| revision.saturating_sub(1));
            (space, oldest.unwrap_or(self.meta.revision))
        })
    }

    /// All records, by space and key.
    pub(super) fn records(&self) -> impl Iterator<Item = Record> + '_ {
        let rows = self.rows.iter().map(|row| Record::row(&row.to_row()));
        let history =
            self.history.ended_after(0).map(|one| Record::past(one.ended, one.ended_at, one.row.get()));
        let requests = self.all_requests().into_iter().flat_map(|(space, requests)| {
            requests.iter().map(move |(id, remembered)| Record::request(space, id, remembered))
        });
        rows.chain(history).chain(requests)
    }

    /// The records that are new since an earlier state; a row that was deleted since is a record without a value.
    pub(super) fn records_since<'s>(&'s self, earlier: &'s Self) -> impl Iterator<Item = Record> + 's {
        let rows = self.rows.since(&earlier.rows);
        let rows =
            rows.map(|(key, row)| row.map_or_else(|| Record::gone(key), |row| Record::row(&row.to_row())));
        let known = earlier.revision();
        let history =
            self.history.ended_after(known).map(|one| Record::past(one.ended, one.ended_at, one.row.get()));
        let requests = self.all_requests().into_iter().flat_map(move |(space, requests)| {
            requests.after(known).map(move |(id, remembered)| Record::request(space, id, remembered))
        });
        rows.chain(history).chain(requests)
    }
}
