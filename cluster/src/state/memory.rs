//! A disk in memory, for simulations: no thread, no clock, and a crash that loses what was not synced.

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::io::{self, Cursor, Read, Write};
use std::path::PathBuf;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use bytes::Bytes;
use tokio::sync::watch;

use crate::machine::Machine;

use super::fault::{Damage, Durability, Fault};
use super::image::{Limits, State};
use super::loader::Loader;
use super::media::{Done, KEPT_SNAPSHOTS, Loaded, Media, Sink};
use super::record::{Record, Space};
use super::snapshot;

/// A disk that outlives the stores on it. Clones are the same disk.
///
/// States wait until [`MemoryDisk::sync_next`] or [`MemoryDisk::sync_all`]; [`MemoryDisk::crash`] loses those
/// that still wait. Installing a snapshot and keeping one are durable when they return, as on a real disk.
#[derive(Clone, Debug, Default)]
pub struct MemoryDisk(Arc<Mutex<Content>>);

#[derive(Debug, Default)]
struct Content {
    copy: Option<Copy>,
    waiting: VecDeque<Arc<State>>,
    snapshots: BTreeMap<String, Bytes>,
    at_once: bool,
    refuses: bool,
    // A simulated bug: entries count as applied before their rows are on the disk.
    runs_ahead: bool,
    // A simulated bug: snapshots lack the rows with this prefix.
    forgets: Option<Forgets>,
    // The number of the open store. Older ones, from before a crash, have no access any more.
    generation: u64,
    report: Option<watch::Sender<Durability>>,
}

struct Forgets {
    prefix: &'static str,
    machine: Arc<dyn Machine>,
    limits: Limits,
}

#[derive(Debug, Default)]
struct Copy {
    state: State,
    // Records with a flipped bit: a damaged place stays damaged, whatever is written there later.
    rotten: BTreeSet<(Space, Vec<u8>)>,
}

impl MemoryDisk {
    /// A disk that syncs when told to.
    #[must_use]
    pub fn new() -> Self {
        Self::default()
    }

    /// A disk that syncs every state at once.
    #[must_use]
    pub fn prompt() -> Self {
        let disk = Self::default();
        disk.content().at_once = true;
        disk
    }

    /// Makes the oldest waiting state durable; false when none waits.
    #[must_use]
    pub fn sync_next(&self) -> bool {
        self.content().sync_next()
    }

    /// Makes all that wait durable.
    pub fn sync_all(&self) {
        while self.sync_next() {}
    }

    /// Loses all states that wait, and disconnects the open store, so that it can change nothing any more.
    pub fn crash(&self) {
        let mut content = self.content();
        content.waiting.clear();
        content.report = None;
        content.generation += 1;
    }

    /// How many states wait.
    #[must_use]
    pub fn waiting(&self) -> usize {
        self.content().waiting.len()
    }

    /// Flips a bit in the state database: in the record that `pick` selects. False when there is none.
    #[must_use]
    pub fn rot(&self, pick: usize) -> bool {
        let mut content = self.content();
        let Some(copy) = &mut content.copy else { return false };
        let Some(at) = pick.checked_rem(copy.state.len()) else { return false };
        let Some(record) = copy.state.records().nth(at) else { return false };
        copy.rotten.insert((record.space, record.key().to_vec()))
    }

    /// Flips a bit in the newest snapshot. False when there is none.
    #[must_use]
    pub fn rot_snapshot(&self, pick: usize) -> bool {
        let mut content = self.content();
        let Some(mut newest) = content.snapshots.last_entry() else { return false };
        let mut bytes = newest.get().to_vec();
        let Some(at) = pick.checked_rem(bytes.len()) else { return false };
        let Some(byte) = bytes.get_mut(at) else { return false };
        *byte ^= 1;
        newest.insert(bytes.into());
        true
    }

    /// From now on every sync fails, as on a disk that dies.
    pub fn die(&self) {
        self.content().refuses = true;
    }

    /// Adds a bug: the last applied position reaches the disk before the rows of that entry.
    pub(crate) fn run_ahead(&self) {
        self.content().runs_ahead = true;
    }

    /// Adds a bug: snapshots lack the rows whose keys begin with `prefix`, and look complete.
    pub(crate) fn forget_in_snapshots(
        &self,
        prefix: &'static str,
        machine: Arc<dyn Machine>,
        limits: Limits,
    ) {
        self.content().forgets = Some(Forgets { prefix, machine, limits });
    }

    /// A copy of this disk, as it would be after a power failure now.
    #[cfg(test)]
    pub(crate) fn copy(&self) -> Self {
        let content = self.content();
        let copy = Self::default();
        let state = content.copy.as_ref().map(|copy| copy.state.clone());
        copy.content().copy = state.map(|state| Copy { state, rotten: BTreeSet::new() });
        copy.content().snapshots = content.snapshots.clone();
        copy
    }

    /// Empties the disk, as if a new one had replaced it.
    pub(crate) fn empty(&self) {
        let mut content = self.content();
        content.copy = None;
        content.snapshots.clear();
    }

    pub(super) fn attach(&self, report: watch::Sender<Durability>) -> AttachedDisk {
        let mut content = self.content();
        content.generation += 1;
        content.waiting.clear();
        content.report = Some(report);
        AttachedDisk { disk: self.clone(), generation: content.generation }
    }

    fn content(&self) -> MutexGuard<'_, Content> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl Content {
    fn sync_next(&mut self) -> bool {
        if self.refuses {
            self.tell(|durability| durability.fault = Some(Fault::new("the simulated disk died")));
            return false;
        }
        let Some(state) = self.waiting.pop_front() else { return false };
        let copy = self.copy.get_or_insert_default();
        let ahead = copy.state.applied();
        copy.state = (*state).clone();
        if self.runs_ahead {
            copy.state.meta.applied = ahead;
        }
        self.tell(|durability| durability.reach(&state));
        true
    }

    fn put(&mut self, state: &State) {
        self.waiting.clear();
        self.copy = Some(Copy { state: state.clone(), rotten: BTreeSet::new() });
        self.tell(|durability| durability.reach(state));
    }

    fn tell(&self, how: impl FnOnce(&mut Durability)) {
        if let Some(report) = &self.report {
            report.send_modify(how);
        }
    }
}

/// A [`MemoryDisk`] as one store sees it, until the next crash.
pub(super) struct AttachedDisk {
    disk: MemoryDisk,
    generation: u64,
}

impl AttachedDisk {
    fn content(&self) -> Option<MutexGuard<'_, Content>> {
        Some(self.disk.content()).filter(|content| content.generation == self.generation)
    }

    fn content_or_gone(&self) -> io::Result<MutexGuard<'_, Content>> {
        self.content().ok_or_else(|| io::Error::other("the simulated node has crashed"))
    }
}

impl Media for AttachedDisk {
    fn load(&self, machine: &dyn Machine, limits: Limits) -> Result<Loaded, Fault> {
        let content = self.content_or_gone().map_err(|error| Fault::io("open", &error))?;
        let Some(copy) = &content.copy else { return Ok(Loaded::Nothing) };
        let mut loader = Loader::new(machine, limits);
        for mut record in copy.state.records() {
            if copy.rotten.contains(&(record.space, record.key().to_vec())) {
                let mut value = record.value().to_vec();
                if let Some(byte) = value.last_mut() {
                    *byte ^= 1;
                }
                record = Record::new(record.space, record.key(), &value);
            }
            if loader.add(record).is_none() {
                return Ok(Loaded::Damaged(Damage::new("record")));
            }
        }
        let state = loader.finish(copy.state.meta().clone());
        Ok(state
            .map_or_else(|| Loaded::Damaged(Damage::new("digest")), |state| Loaded::Whole(Box::new(state))))
    }

    fn set_aside(&self) -> Result<Option<PathBuf>, Fault> {
        if let Some(mut content) = self.content() {
            content.copy = None;
        }
        Ok(None)
    }

    fn begin(&self, state: &State, afresh: bool) -> Result<(), Fault> {
        let mut content = self.content_or_gone().map_err(|error| Fault::io("open", &error))?;
        if afresh {
            content.put(state);
        }
        content.tell(|durability| durability.reach(state));
        Ok(())
    }

    fn follow(&self, state: Arc<State>) {
        let Some(mut content) = self.content() else { return };
        if content.runs_ahead
            && let Some(copy) = &mut content.copy
        {
            copy.state.meta.applied = state.applied();
        }
        content.waiting.push_back(state);
        if content.at_once {
            content.sync_next();
        }
    }

    fn hurry(&self) {
        if let Some(mut content) = self.content() {
            while content.sync_next() {}
        }
    }

    fn replace(&self, state: State, done: Done) {
        let result = match self.content() {
            None => Err(Fault::new("the simulated node has crashed")),
            Some(content) if content.refuses => Err(Fault::new("the simulated disk died")),
            Some(mut content) => {
                content.put(&state);
                Ok(())
            }
        };
        // The receiver may be gone.
        drop(done.send(result));
    }

    fn run(&self, job: Box<dyn FnOnce() + Send>) -> Result<(), Fault> {
        job();
        Ok(())
    }

    fn create_snapshot(&self) -> io::Result<Box<dyn Sink>> {
        Ok(Box::new(MemorySink { disk: self.disk.clone(), generation: self.generation, bytes: Vec::new() }))
    }

    fn snapshots(&self) -> io::Result<Vec<String>> {
        Ok(self.content_or_gone()?.snapshots.keys().rev().cloned().collect())
    }

    fn open_snapshot(&self, id: &str) -> io::Result<(Box<dyn Read + Send>, u64)> {
        let content = self.content_or_gone()?;
        let bytes = content.snapshots.get(id).ok_or(io::ErrorKind::NotFound)?.clone();
        let length = bytes.len() as u64;
        Ok((Box::new(Cursor::new(bytes)), length))
    }

    fn reject_snapshot(&self, id: &str) -> io::Result<()> {
        self.content_or_gone()?.snapshots.remove(id);
        Ok(())
    }

    fn close(&self) {
        self.hurry();
    }
}

struct MemorySink {
    disk: MemoryDisk,
    generation: u64,
    bytes: Vec<u8>,
}

impl Write for MemorySink {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        self.bytes.extend_from_slice(bytes);
        Ok(bytes.len())
    }

    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}

impl Sink for MemorySink {
    fn reopen(&mut self) -> io::Result<Box<dyn Read + Send>> {
        Ok(Box::new(Cursor::new(self.bytes.clone())))
    }

    fn keep(self: Box<Self>, id: &str) -> io::Result<()> {
        let mut content = self.disk.content();
        if content.generation != self.generation || content.refuses {
            return Err(io::Error::other("the simulated disk is gone"));
        }
        let bytes = match &content.forgets {
            Some(forgets) => forgets.rewrite(&self.bytes)?,
            None => self.bytes,
        };
        content.snapshots.insert(id.to_owned(), bytes.into());
        while content.snapshots.len() > KEPT_SNAPSHOTS {
            content.snapshots.pop_first();
        }
        Ok(())
    }
}

impl Forgets {
    fn rewrite(&self, bytes: &[u8]) -> io::Result<Vec<u8>> {
        let state = snapshot::read(bytes, &*self.machine, self.limits);
        let mut state = state.map_err(|Damage(why)| io::Error::other(why))?;
        state.forget_rows(&*self.machine, self.prefix.as_bytes());
        let mut without = Vec::new();
        snapshot::write(state, &mut without)?;
        Ok(without)
    }
}

impl std::fmt::Debug for Forgets {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Forgets").field("prefix", &self.prefix).finish_non_exhaustive()
    }
}
