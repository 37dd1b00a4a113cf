//! Implements openraft's log storage on a [`LogDevice`].

use std::fmt::Debug;
use std::io;
use std::ops::{Bound, RangeBounds};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use openraft::storage::{IOFlushed, LogState, RaftLogStorage};
use openraft::{OptionalSend, RaftLogReader};
use tokio::sync::oneshot;

use super::recent::Recent;
use super::{Entry, LogId, MAX_READ_BYTES, Types, Vote, convert};
use crate::disk_waits::DiskWaits;
use crate::log::{Done, LogDevice, LogEntry};
use crate::state::LogPosition;

/// Returns the index up to which the state database no longer needs the log.
pub(crate) type DurableIndex = Arc<dyn Fn() -> Option<u64> + Send + Sync>;

/// The log as openraft sees it; clones share it.
#[derive(Clone)]
pub(crate) struct LogStore {
    device: Arc<dyn LogDevice>,
    durable: DurableIndex,
    waits: DiskWaits,
    /// The position up to which entries are purged for openraft, but still on the device, because the state
    /// database may need them after a crash.
    hidden: Arc<Mutex<Option<LogPosition>>>,
    recent: Arc<Mutex<Recent>>,
}

impl LogStore {
    pub(crate) fn new(device: Arc<dyn LogDevice>, durable: DurableIndex, waits: DiskWaits) -> Self {
        Self { device, durable, waits, hidden: Arc::default(), recent: Arc::default() }
    }

    /// The callback of a write, which counts as waiting for the disk until it is called.
    fn watch_sync(&self, done: impl FnOnce(io::Result<()>) + Send + 'static) -> Done {
        let wait = self.waits.begin();
        Box::new(move |outcome| {
            drop(wait);
            done(outcome);
        })
    }

    fn hidden(&self) -> Option<LogPosition> {
        *self.hidden.lock().unwrap_or_else(PoisonError::into_inner)
    }

    fn hide(&self, upto: Option<LogPosition>) {
        *self.hidden.lock().unwrap_or_else(PoisonError::into_inner) = upto;
    }

    fn recent(&self) -> MutexGuard<'_, Recent> {
        self.recent.lock().unwrap_or_else(PoisonError::into_inner)
    }

    async fn read(&self, start: u64, end: u64, most_bytes: Option<usize>) -> io::Result<Vec<Entry>> {
        let start = self.hidden().map_or(start, |hidden| start.max(hidden.index + 1));
        let recent = self.recent().read(&(start..end), most_bytes);
        if let Some(entries) = recent {
            return Ok(entries);
        }
        let entries = self.device.read(start..end, most_bytes).await?;
        entries.iter().map(convert::decode_entry).collect()
    }

    /// Purges the hidden entries from the device, once the state database no longer needs them.
    async fn purge_hidden(&self) -> io::Result<()> {
        let Some(hidden) = self.hidden() else { return Ok(()) };
        if (self.durable)().is_some_and(|durable| durable >= hidden.index) {
            self.device.purge(hidden).await?;
            self.hide(None);
        }
        Ok(())
    }
}

impl RaftLogReader<Types> for LogStore {
    async fn try_get_log_entries<RB: RangeBounds<u64> + Clone + Debug + OptionalSend>(
        &mut self,
        range: RB,
    ) -> io::Result<Vec<Entry>> {
        let start = match range.start_bound() {
            Bound::Included(start) => *start,
            Bound::Excluded(start) => start.saturating_add(1),
            Bound::Unbounded => 0,
        };
        let end = match range.end_bound() {
            Bound::Included(end) => end.saturating_add(1),
            Bound::Excluded(end) => *end,
            Bound::Unbounded => u64::MAX,
        };
        self.read(start, end, None).await
    }

    async fn limited_get_log_entries(&mut self, start: u64, end: u64) -> io::Result<Vec<Entry>> {
        self.read(start, end, Some(MAX_READ_BYTES)).await
    }

    async fn read_vote(&mut self) -> io::Result<Option<Vote>> {
        Ok(self.device.state().await?.vote.map(convert::vote))
    }
}

impl RaftLogStorage<Types> for LogStore {
    type LogReader = Self;

    async fn get_log_state(&mut self) -> io::Result<LogState<Types>> {
        let state = self.device.state().await?;
        let purged = latest(state.purged, self.hidden());
        Ok(LogState {
            last_purged_log_id: purged.map(convert::log_id),
            last_log_id: latest(state.last, purged).map(convert::log_id),
        })
    }

    async fn get_log_reader(&mut self) -> Self {
        self.clone()
    }

    async fn save_vote(&mut self, vote: &Vote) -> io::Result<()> {
        let (done, saved) = oneshot::channel();
        self.device.save_vote(
            convert::vote_record(vote),
            self.watch_sync(move |outcome| {
                // The receiver may be gone when the node is stopping.
                drop(done.send(outcome));
            }),
        );
        saved.await.unwrap_or_else(|_| Err(io::ErrorKind::BrokenPipe.into()))
    }

    async fn save_committed(&mut self, committed: Option<LogId>) -> io::Result<()> {
        if let Some(committed) = committed {
            self.device.save_committed(convert::position(committed));
        }
        Ok(())
    }

    async fn read_committed(&mut self) -> io::Result<Option<LogId>> {
        Ok(self.device.state().await?.committed.map(convert::log_id))
    }

    async fn append<I>(&mut self, entries: I, callback: IOFlushed<Types>) -> io::Result<()>
    where
        I: IntoIterator<Item = Entry> + OptionalSend,
        I::IntoIter: OptionalSend,
    {
        let entries: Vec<Entry> = entries.into_iter().collect();
        let encoded: Vec<LogEntry> = entries.iter().map(convert::encode_entry).collect::<io::Result<_>>()?;
        {
            let mut recent = self.recent();
            for (entry, encoded) in entries.into_iter().zip(&encoded) {
                recent.push(entry, encoded.payload.len());
            }
        }
        self.device.append(encoded, self.watch_sync(move |outcome| callback.io_completed(outcome)));
        self.purge_hidden().await
    }

    async fn truncate_after(&mut self, last: Option<LogId>) -> io::Result<()> {
        let _wait = self.waits.begin();
        self.recent().truncate_after(last.map(|last| last.index));
        self.device.truncate_after(last.map(convert::position)).await
    }

    async fn purge(&mut self, upto: LogId) -> io::Result<()> {
        let _wait = self.waits.begin();
        self.recent().purge(upto.index);
        self.hide(latest(self.hidden(), Some(convert::position(upto))));
        // Entries that the state database does not have yet stay on the device. But a purge beyond the last
        // entry must be carried out, or the next append would leave a gap.
        let last = self.device.state().await?.last;
        if last.is_none_or(|last| last.index < upto.index) {
            self.device.purge(convert::position(upto)).await?;
            self.hide(None);
            return Ok(());
        }
        self.purge_hidden().await
    }
}

fn latest(a: Option<LogPosition>, b: Option<LogPosition>) -> Option<LogPosition> {
    match (a, b) {
        (Some(a), Some(b)) => Some(if a.index >= b.index { a } else { b }),
        (Some(only), None) | (None, Some(only)) => Some(only),
        (None, None) => None,
    }
}
