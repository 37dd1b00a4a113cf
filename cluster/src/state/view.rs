//! The rows as reads see them.

use std::borrow::Cow;
use std::collections::BTreeSet;
use std::ops::Bound;
use std::sync::Arc;

use imbl::OrdMap;
use imbl::ordmap::DiffItem;

use crate::clock::LogTime;
use crate::machine::RequestId;

use super::image::{Group, State};
use super::meta::{LogPosition, Meta};
use super::reads::Recorder;
use super::row::{RowRef, scan, scan_start};
use super::rows::Rows;
use super::transaction::Transaction;

/// The rows at one revision. It does not change, whatever is applied meanwhile, and is cheap to clone.
///
/// It keeps the rows that it shows in memory: hold it for a request, not for a minute.
#[derive(Clone, Debug)]
pub struct View {
    state: Arc<State>,
    // Set in a view of the past.
    as_of: Option<u64>,
    recorder: Option<Recorder>,
}

/// The digests of all groups at one revision. Unlike a view, it keeps no rows in memory.
#[derive(Clone, Debug, Default)]
pub struct Groups(OrdMap<Arc<[u8]>, Group>);

impl Groups {
    /// The groups whose rows differ, in order. Takes time for the differences, not for the other groups.
    pub fn changed_since<'g>(&'g self, earlier: &'g Self) -> impl Iterator<Item = &'g [u8]> {
        earlier.0.diff(&self.0).map(|difference| match difference {
            DiffItem::Add(name, _) | DiffItem::Remove(name, _) | DiffItem::Update { new: (name, _), .. } => {
                &**name
            }
        })
    }
}

/// Why there is no view of a revision.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum AsOfError {
    /// Its rows are no longer kept.
    #[error("revision is too old; the oldest retained is {oldest}")]
    TooOld {
        /// The oldest revision that can be asked for.
        oldest: u64,
    },
    /// This node has not reached it yet.
    #[error("revision is not reached yet; the latest on this node is {newest}")]
    NotYet {
        /// The newest revision that can be asked for.
        newest: u64,
    },
}

impl View {
    pub(super) fn new(state: Arc<State>) -> Self {
        Self { state, as_of: None, recorder: None }
    }

    /// The same rows, as a view that tells `recorder` what is read from it. Digests, comparisons and trials are not recorded.
    #[must_use]
    pub fn recording(&self, recorder: &Recorder) -> Self {
        Self { recorder: Some(recorder.clone()), ..self.clone() }
    }

    /// The row with this key, if there is one.
    #[must_use]
    pub fn get(&self, key: &[u8]) -> Option<RowRef<'_>> {
        if let Some(recorder) = &self.recorder {
            recorder.record_key(key);
        }
        match self.as_of {
            None => self.state.rows.get(key),
            Some(revision) => self.past_row(key, revision),
        }
    }

    /// The rows whose keys start with `prefix` and are higher than `after` (a whole key, not a suffix), in key order.
    pub fn scan<'v>(
        &'v self,
        prefix: &[u8],
        after: Option<&[u8]>,
    ) -> Box<dyn Iterator<Item = RowRef<'v>> + Send + 'v> {
        self.record_prefix(prefix);
        match self.as_of {
            None => Box::new(scan(&self.state.rows, prefix, after)),
            Some(revision) => Box::new(PastScan {
                view: self,
                revision,
                prefix: prefix.to_vec(),
                start: scan_start(prefix, after).map(|key| Cow::Owned(key.to_vec())),
            }),
        }
    }

    /// The number of rows whose keys start with `prefix`, counted up to `most`. Much faster than a scan.
    #[must_use]
    pub fn count(&self, prefix: &[u8], most: usize) -> usize {
        self.record_prefix(prefix);
        match self.as_of {
            None => self.state.rows.count(prefix, most),
            Some(_) => self.scan(prefix, None).take(most).count(),
        }
    }

    /// `None` in a view of the past, whose rows are not stored together.
    pub(super) fn current_rows(&self) -> Option<&Rows> {
        self.as_of.is_none().then_some(&self.state.rows)
    }

    /// The rows right after the command at `revision`, without those that were forgotten since
    /// ([`Transaction::forget`]).
    ///
    /// # Errors
    /// When the revision is older than the history that is kept, or newer than this view.
    pub fn as_of(&self, revision: u64) -> Result<Self, AsOfError> {
        let oldest = self.state.meta.oldest;
        let newest = self.revision();
        if revision > newest {
            return Err(AsOfError::NotYet { newest });
        }
        if revision < oldest {
            return Err(AsOfError::TooOld { oldest });
        }
        Ok(Self {
            state: Arc::clone(&self.state),
            as_of: (revision < self.state.meta.revision).then_some(revision),
            recorder: self.recorder.clone(),
        })
    }

    /// The revision at which a request was decided, as long as that is remembered.
    #[must_use]
    pub fn decided_at(&self, request: RequestId) -> Option<u64> {
        self.state.remembered(request).map(|remembered| remembered.revision)
    }

    /// The revision whose rows this shows.
    #[must_use]
    pub fn revision(&self) -> u64 {
        self.as_of.unwrap_or(self.state.meta.revision)
    }

    /// The oldest revision that [`View::as_of`] can show.
    #[must_use]
    pub fn oldest(&self) -> u64 {
        self.state.meta.oldest
    }

    /// Log time of the last entry applied. In a view of the past, it is that of the original view.
    #[must_use]
    pub fn at(&self) -> LogTime {
        self.state.meta.at
    }

    /// The last entry applied. In a view of the past, it is that of the original view.
    #[must_use]
    pub fn applied(&self) -> Option<LogPosition> {
        self.state.meta.applied
    }

    /// All facts that are kept beside the rows. In a view of the past, they are those of the original view.
    #[must_use]
    pub fn meta(&self) -> &Meta {
        &self.state.meta
    }

    /// Digest of all rows, their history and the remembered requests. Equal on all nodes at equal revision. In a view
    /// of the past, it is that of the original view.
    #[must_use]
    pub fn digest(&self) -> u128 {
        self.state.digest()
    }

    /// Digest of the rows of one group; 0 when it has none. As for [`View::digest`].
    #[must_use]
    pub fn group_digest(&self, group: &[u8]) -> u128 {
        self.state.group_digest(group)
    }

    /// The digests of all groups, to find out later which have changed. As for [`View::digest`].
    #[must_use]
    pub fn groups(&self) -> Groups {
        Groups(self.state.groups.clone())
    }

    /// The keys with one of `prefixes` whose rows differ in `other`, in order. No prefix may start with another. Takes time for
    /// all differences, but not for the rows that the views share. It compares the present rows, even in views of the past.
    #[must_use]
    pub fn changed_keys<'v>(&'v self, other: &'v Self, prefixes: &BTreeSet<Vec<u8>>) -> Vec<&'v [u8]> {
        let overlaps = |first: &[u8], last: &[u8]| {
            let nearest = prefixes.range::<[u8], _>((Bound::Unbounded, Bound::Included(last))).next_back();
            nearest.is_some_and(|prefix| first <= prefix.as_slice() || first.starts_with(prefix))
        };
        let changes = self.state.rows.since_within(&other.state.rows, &overlaps);
        changes.map(|(key, _)| key).filter(|key| overlaps(key, key)).collect()
    }

    /// A transaction over these rows that is never kept, to find out how a machine would decide. It shows the present
    /// rows, even in a view of the past.
    #[must_use]
    pub fn trial(&self) -> Transaction<'_> {
        Transaction::new(&self.state.rows, self.state.meta.revision + 1)
    }

    /// The state behind the view.
    #[must_use]
    pub fn state(&self) -> &Arc<State> {
        &self.state
    }

    pub(super) fn record_prefix(&self, prefix: &[u8]) {
        if let Some(recorder) = &self.recorder {
            recorder.record_prefix(prefix);
        }
    }

    fn past_row(&self, key: &[u8], revision: u64) -> Option<RowRef<'_>> {
        let existed = |row: &RowRef<'_>| row.revision() <= revision;
        let current = self.state.rows.get(key).filter(existed);
        current.or_else(|| self.state.history.after(key, revision).filter(existed))
    }
}

/// Iterates over the keys with a current or an old row, and returns those that had a row at `revision`.
struct PastScan<'v> {
    view: &'v View,
    revision: u64,
    prefix: Vec<u8>,
    start: Bound<Cow<'v, [u8]>>,
}

impl<'v> Iterator for PastScan<'v> {
    type Item = RowRef<'v>;

    fn next(&mut self) -> Option<Self::Item> {
        loop {
            let state = &self.view.state;
            let start = self.start.as_ref().map(|key| &**key);
            let standing = state.rows.range(start).next().map(|row| Cow::Borrowed(row.key()));
            let key = match (standing, state.history.next_key(start).map(Cow::Owned)) {
                (Some(a), Some(b)) => a.min(b),
                (Some(key), None) | (None, Some(key)) => key,
                (None, None) => return None,
            };
            if !key.starts_with(&self.prefix) {
                return None;
            }
            let row = self.view.past_row(&key, self.revision);
            self.start = Bound::Excluded(key);
            if row.is_some() {
                return row;
            }
        }
    }
}
