//! Remembers requests and their replies, so that a retry never acts twice.

use std::fmt;
use std::ops::Bound;

use crate::clock::LogTime;
use crate::machine::RequestId;

use super::row::{Row, RowRef};
use super::rows::Rows;

/// The result of a request.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) struct Remembered<'r> {
    pub(super) fingerprint: u64,
    pub(super) revision: u64,
    pub(super) at: LogTime,
    pub(super) reply: &'r [u8],
}

impl fmt::Debug for Remembered<'_> {
    /// Without the reply, which may be secret.
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Remembered").field("revision", &self.revision).finish_non_exhaustive()
    }
}

/// Requests that are remembered for the same time. They are packed like rows, which takes half the memory of trees.
///
/// ```text
///           key       in place of a revision   value
/// by_id     id        revision                 fingerprint u64, reply
/// by_age    revision  time                     id
/// ```
#[derive(Clone, Debug, Default)]
pub(super) struct Requests {
    by_id: Rows,
    // Each decided command has a revision of its own, so each revision has one request.
    by_age: Rows,
}

impl Requests {
    /// How many there are. Two with the same id or revision, which no valid state has, count as one.
    pub(super) fn len(&self) -> usize {
        self.by_id.len().min(self.by_age.len())
    }

    /// About their length in a snapshot.
    pub(super) fn bytes(&self) -> usize {
        self.by_id.bytes()
    }

    pub(super) fn get(&self, id: RequestId) -> Option<Remembered<'_>> {
        let request = self.by_id.get(&id.0)?;
        join(request, self.by_age.get(&request.revision().to_be_bytes())?).map(|(_, remembered)| remembered)
    }

    pub(super) fn remember(&mut self, id: RequestId, remembered: Remembered<'_>) {
        let Remembered { fingerprint, revision, at, reply } = remembered;
        self.by_id.insert(&Row::new(revision, &id.0, &[&fingerprint.to_le_bytes(), reply].concat()));
        self.by_age.insert(&Row::new(at.0, &revision.to_be_bytes(), &id.0));
    }

    /// The revision and time of the oldest.
    pub(super) fn oldest(&self) -> Option<(u64, LogTime)> {
        let age = self.by_age.first()?;
        Some((u64::from_be_bytes(*age.key().first_chunk()?), LogTime(age.revision())))
    }

    /// Forgets the request that was decided at this revision, and passes it to `last_look`.
    pub(super) fn forget<T>(
        &mut self,
        revision: u64,
        last_look: impl FnOnce(RequestId, Remembered<'_>) -> T,
    ) -> Option<T> {
        let age = self.by_age.put(&revision.to_be_bytes(), None)?;
        let request = self.by_id.put(age.get().value(), None)?;
        join(request.get(), age.get()).map(|(id, remembered)| last_look(id, remembered))
    }

    /// The requests that were decided after this revision, the oldest first.
    pub(super) fn after(&self, revision: u64) -> impl Iterator<Item = (RequestId, Remembered<'_>)> {
        let ages = self.by_age.range(Bound::Excluded(&revision.to_be_bytes()));
        ages.filter_map(|age| join(self.by_id.get(age.value())?, age))
    }

    /// All, by id.
    pub(super) fn iter(&self) -> impl Iterator<Item = (RequestId, Remembered<'_>)> {
        self.by_id
            .iter()
            .filter_map(|request| join(request, self.by_age.get(&request.revision().to_be_bytes())?))
    }
}

fn join<'r>(request: RowRef<'r>, age: RowRef<'_>) -> Option<(RequestId, Remembered<'r>)> {
    let (fingerprint, reply) = request.value().split_first_chunk()?;
    let fingerprint = u64::from_le_bytes(*fingerprint);
    let remembered =
        Remembered { fingerprint, revision: request.revision(), at: LogTime(age.revision()), reply };
    Some((RequestId(*request.key().first_chunk()?), remembered))
}
