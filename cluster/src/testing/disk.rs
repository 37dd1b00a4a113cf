//! A simulated log device that loses unsynced writes at a crash: all of them, or all after some point, which may be
//! within an append. Its syncs can be made to fail or to hang. It does not simulate damage: its entries have no checksum,
//! so the tests of the real log cover that.

use std::collections::{BTreeMap, VecDeque};
use std::io;
use std::ops::Range;
use std::sync::{Arc, Mutex, MutexGuard};
use std::time::Duration;

use futures_util::future::{self, BoxFuture};
use tokio::time;

use super::bug::Bug;
use super::random::Random;
use crate::log::{Done, LogDevice, LogEntry, LogState, VoteRecord};
use crate::state::LogPosition;

/// A disk for one node's log; it outlives the node.
#[derive(Clone)]
pub(crate) struct SimDisk(Arc<Mutex<Content>>);

/// The device for one run of the node. After a crash, it has no access to the disk any more.
pub(crate) struct SimLog {
    disk: SimDisk,
    run: u64,
}

#[expect(clippy::struct_excessive_bools, reason = "each is a thing of its own that may be so")]
struct Content {
    random: Random,
    /// The content after a crash.
    synced: Image,
    /// The content that the node sees.
    seen: Image,
    /// The difference of the two.
    unsynced: VecDeque<(Write, Option<Done>)>,
    is_syncing: bool,
    run: u64,
    bug: Bug,
    /// The next sync fails.
    fails: bool,
    /// A sync has failed in this run of the node.
    has_failed: bool,
    /// The node was told of a failed sync.
    has_told: bool,
    /// The newest vote that was reported as synced.
    promised: Option<VoteRecord>,
    /// A rule of Raft that the node has broken.
    broken: Option<String>,
    /// Longest sync, in milliseconds.
    slowness: u64,
    /// No sync ends.
    is_hung: bool,
}

#[derive(Clone, Default)]
struct Image {
    vote: Option<VoteRecord>,
    committed: Option<LogPosition>,
    purged: Option<LogPosition>,
    entries: BTreeMap<u64, LogEntry>,
}

enum Write {
    Append(Vec<LogEntry>),
    Vote(VoteRecord),
    Committed(LogPosition),
    Truncate(Option<LogPosition>),
    Purge(LogPosition),
}

impl SimDisk {
    pub(crate) fn new(random: Random, bug: Bug) -> Self {
        Self(Arc::new(Mutex::new(Content {
            random,
            synced: Image::default(),
            seen: Image::default(),
            unsynced: VecDeque::new(),
            is_syncing: false,
            run: 0,
            bug,
            fails: false,
            has_failed: false,
            has_told: false,
            promised: None,
            broken: None,
            slowness: USUAL_SYNC_MS,
            is_hung: false,
        })))
    }

    /// Makes the next sync of this run of the node fail.
    pub(crate) fn fail(&self) {
        self.content().fails = true;
    }

    /// Whether a sync has failed in this run of the node.
    pub(crate) fn has_failed(&self) -> bool {
        self.content().has_failed
    }

    /// Whether a sync has failed in this run of the node, and a waiting write was told so.
    pub(crate) fn has_told_of_failure(&self) -> bool {
        self.content().has_told
    }

    /// A rule of Raft that the node has broken on this disk, if it has.
    pub(crate) fn broken(&self) -> Option<String> {
        self.content().broken.clone()
    }

    /// The entry at `index` as the node sees it.
    pub(crate) fn entry(&self, index: u64) -> Option<LogEntry> {
        self.content().seen.entries.get(&index).cloned()
    }

    /// The last entry purged, as the node sees it.
    pub(crate) fn purged(&self) -> Option<LogPosition> {
        self.content().seen.purged
    }

    /// A copy of this disk, as it would be after a power failure now.
    #[cfg(test)]
    pub(crate) fn copy(&self) -> Self {
        let content = self.content();
        let copy = Self::new(content.random.fork(), content.bug);
        (copy.content().synced, copy.content().seen) = (content.synced.clone(), content.synced.clone());
        copy
    }

    /// Empties the disk, as if a new one had replaced it.
    pub(crate) fn empty(&self) {
        let mut content = self.content();
        (content.synced, content.seen, content.promised) = (Image::default(), Image::default(), None);
    }

    pub(crate) fn slow_down(&self, most_ms: u64) {
        self.content().slowness = most_ms;
    }

    pub(crate) fn hang(&self, is_hung: bool) {
        self.content().is_hung = is_hung;
    }

    /// Opens the disk for a new run of the node.
    pub(crate) fn open(&self) -> SimLog {
        let mut content = self.content();
        content.run += 1;
        (content.fails, content.has_failed, content.has_told) = (false, false, false);
        let (held, promised) = (content.seen.vote, content.promised);
        // Not checked on a disk with these bugs: the cluster must reveal them.
        if held < promised && !matches!(content.bug, Bug::LyingLog | Bug::IgnoredSyncError) {
            content.broken = Some(format!("a vote was lost: {promised:?} was synced, and {held:?} is there"));
        }
        SimLog { disk: self.clone(), run: content.run }
    }

    /// Loses the unsynced writes, except for the first ones, which the disk may have written by itself. Of an
    /// append, it may have written the first entries only.
    pub(crate) fn crash(&self) {
        let mut content = self.content();
        content.run += 1;
        content.is_syncing = false;
        // After a failed sync that was ignored, there is a gap, so no later write is kept.
        let is_cut = content.has_failed && content.bug == Bug::IgnoredSyncError;
        let count = content.unsynced.len() as u64;
        let keeps = !is_cut && content.random.per_mille(500);
        let kept = if keeps { content.random.below(count + 1) } else { 0 };
        let mut unsynced = std::mem::take(&mut content.unsynced).into_iter().map(|(write, _)| write);
        for write in unsynced.by_ref().take(usize::try_from(kept).unwrap()) {
            content.synced.write(&write);
        }
        if keeps && let Some(Write::Append(mut torn)) = unsynced.next() {
            let whole = content.random.below(torn.len() as u64 + 1);
            torn.truncate(usize::try_from(whole).unwrap());
            content.synced.write(&Write::Append(torn));
        }
        content.seen = content.synced.clone();
    }

    fn content(&self) -> MutexGuard<'_, Content> {
        self.0.lock().unwrap()
    }

    /// Syncs the writes that exist when it begins, and repeats that while there are more.
    async fn sync(self, run: u64) {
        loop {
            let (batch, delay) = {
                let content = self.content();
                if content.run != run {
                    return;
                }
                // The disk with this bug has a cache, and takes longer to write it.
                let slowness = if content.bug == Bug::LyingLog { 200 } else { content.slowness };
                (content.unsynced.len(), content.random.micros(100, slowness * 1000))
            };
            time::sleep(delay).await;
            while self.content().is_hung {
                time::sleep(HANG_STEP).await;
            }
            let dones = {
                let mut content = self.content();
                if content.run != run {
                    return;
                }
                // To test ignored errors, some syncs must fail.
                let is_bad = content.bug == Bug::IgnoredSyncError && content.random.per_mille(5);
                content.has_failed |= std::mem::take(&mut content.fails) || is_bad;
                if content.has_failed && content.bug != Bug::IgnoredSyncError {
                    let waiting = content.fail_all();
                    drop(content);
                    for done in waiting {
                        done(Err(broken()));
                    }
                    return;
                }
                content.sync(batch)
            };
            for done in dones {
                done(Ok(()));
            }
            if !self.content().is_syncing {
                return;
            }
        }
    }
}

impl Content {
    fn sync(&mut self, batch: usize) -> Vec<Done> {
        let mut dones = Vec::new();
        for _ in 0..batch {
            let Some((write, done)) = self.unsynced.pop_front() else { break };
            if !self.has_failed {
                self.synced.write(&write);
            }
            if let Write::Vote(vote) = write {
                self.promised = Some(vote);
            }
            dones.extend(done);
        }
        if self.unsynced.is_empty() {
            self.is_syncing = false;
        }
        dones
    }

    /// Reports the failure to all waiting writes. The writes are kept, because some may have reached the disk.
    fn fail_all(&mut self) -> Vec<Done> {
        self.is_syncing = false;
        let waiting: Vec<Done> = self.unsynced.iter_mut().filter_map(|(_, done)| done.take()).collect();
        self.has_told |= !waiting.is_empty();
        waiting
    }

    /// Whether the device still works for this run of the node.
    fn check(&self, run: u64) -> io::Result<()> {
        if self.run != run {
            return Err(gone());
        }
        if self.has_failed && self.bug != Bug::IgnoredSyncError { Err(broken()) } else { Ok(()) }
    }
}

impl SimLog {
    fn write(&self, write: Write, done: Option<Done>) -> io::Result<()> {
        let mut content = self.disk.content();
        if let Err(error) = content.check(self.run) {
            content.has_told |= content.run == self.run && done.is_some();
            drop(content);
            if let Some(done) = done {
                done(Err(io::Error::new(error.kind(), "the log takes no more")));
            }
            return Err(error);
        }
        if let Write::Vote(vote) = &write
            && content.seen.vote.is_some_and(|before| before > *vote)
        {
            content.broken = Some(format!("a vote went back: {:?}, then {vote:?}", content.seen.vote));
        }
        content.seen.write(&write);
        let (now, later) = if content.bug == Bug::LyingLog { (done, None) } else { (None, done) };
        content.unsynced.push_back((write, later));
        if !content.is_syncing {
            content.is_syncing = true;
            tokio::spawn(self.disk.clone().sync(self.run));
        }
        drop(content);
        if let Some(done) = now {
            done(Ok(()));
        }
        Ok(())
    }
}

impl LogDevice for SimLog {
    fn state(&self) -> BoxFuture<'static, io::Result<LogState>> {
        let content = self.disk.content();
        let check = content.check(self.run);
        let Image { vote, committed, purged, entries } = &content.seen;
        let last = entries.last_key_value().map(|(_, entry)| entry.position).or(*purged);
        let state = LogState { vote: *vote, committed: *committed, purged: *purged, last };
        Box::pin(future::ready(check.map(|()| state)))
    }

    fn append(&self, entries: Vec<LogEntry>, done: Done) {
        let _ = self.write(Write::Append(entries), Some(done));
    }

    fn save_vote(&self, vote: VoteRecord, done: Done) {
        let _ = self.write(Write::Vote(vote), Some(done));
    }

    fn save_committed(&self, committed: LogPosition) {
        let _ = self.write(Write::Committed(committed), None);
    }

    fn truncate_after(&self, after: Option<LogPosition>) -> BoxFuture<'static, io::Result<()>> {
        Box::pin(future::ready(self.write(Write::Truncate(after), None)))
    }

    fn purge(&self, upto: LogPosition) -> BoxFuture<'static, io::Result<()>> {
        Box::pin(future::ready(self.write(Write::Purge(upto), None)))
    }

    fn read(
        &self,
        range: Range<u64>,
        most_bytes: Option<usize>,
    ) -> BoxFuture<'static, io::Result<Vec<LogEntry>>> {
        let content = self.disk.content();
        if let Err(error) = content.check(self.run) {
            return Box::pin(future::ready(Err(error)));
        }
        let mut bytes = 0;
        let mut entries = Vec::new();
        if !range.is_empty() {
            for entry in content.seen.entries.range(range).map(|(_, entry)| entry) {
                bytes += entry.payload.len();
                if !entries.is_empty() && most_bytes.is_some_and(|most| bytes > most) {
                    break;
                }
                entries.push(entry.clone());
            }
        }
        Box::pin(future::ready(Ok(entries)))
    }

    fn close(&self) -> BoxFuture<'static, io::Result<()>> {
        Box::pin(future::ready(Ok(())))
    }
}

impl Image {
    fn write(&mut self, write: &Write) {
        match write {
            Write::Append(entries) => {
                for entry in entries {
                    let next = self.entries.last_key_value().map(|(index, _)| index + 1);
                    let next = next.or(self.purged.map(|purged| purged.index + 1));
                    // openraft's test suite begins an empty log at any index.
                    assert!(next.is_none_or(|next| next == entry.position.index), "a gap before {entry:?}");
                    self.entries.insert(entry.position.index, entry.clone());
                }
            }
            Write::Vote(vote) => self.vote = Some(*vote),
            Write::Committed(committed) => self.committed = Some(*committed),
            Write::Truncate(after) => {
                let first = after.map_or(0, |after| after.index + 1);
                self.entries.split_off(&first);
            }
            Write::Purge(upto) => {
                self.entries = self.entries.split_off(&(upto.index + 1));
                if self.purged.is_none_or(|purged| purged.index < upto.index) {
                    self.purged = Some(*upto);
                }
            }
        }
    }
}

fn gone() -> io::Error {
    io::Error::new(io::ErrorKind::BrokenPipe, "this run of the node is over")
}

fn broken() -> io::Error {
    io::Error::other("the simulated disk reports an error")
}

/// How often a hung sync checks whether it may end.
const HANG_STEP: Duration = Duration::from_millis(20);
/// Longest sync of a healthy disk, in milliseconds.
pub(crate) const USUAL_SYNC_MS: u64 = 3;
