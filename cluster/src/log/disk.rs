//! Stores the log in files, with raft-log, on a thread of its own.
//!
//! # Why
//!
//! raft-log's calls may block on the disk, so no runtime worker makes them. The thread takes all queued commands,
//! passes them to raft-log, and asks for **one** sync; while that runs, the next batch gathers. So a sync covers what
//! arrived during the one before, and raft-log need not wait for more writes (its own 1 ms wait cost a fifth of the
//! throughput).
//!
//! Each wake-up of the thread takes as long as its work for a small write. So the thread is woken for a write, but
//! neither for the end of a sync after which no write waits, nor to save the committed position.
//!
//! A failed write or sync is final: the kernel may have dropped the pages, so a retry could report success for lost
//! data. From then on everything fails, and the node stops.

use std::io;
use std::ops::Range;
use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::mpsc::{self, Receiver, Sender};
use std::sync::{Arc, Mutex, PoisonError};
use std::thread;
use std::time::{Duration, Instant};

use futures_util::future::BoxFuture;
use raft_log::api::raft_log_writer::RaftLogWriter;
use tokio::sync::oneshot;

use super::kinds::{Kinds, Position, Vote};
use super::repair;
use super::sealed::{self, Sealed};
use super::{Done, LogDevice, LogEntry, LogState, VoteRecord};
use crate::files;
use crate::seal::{DataKeyError, Vault};
use crate::state::LogPosition;
use crate::usage::{LogSyncs, SyncClock};

/// The log in a folder.
#[derive(Debug)]
pub(crate) struct DiskLog {
    commands: Sender<Command>,
    syncs: Arc<SyncClock>,
    sync_state: Arc<SyncState>,
}

/// Data that is passed to the thread without waking it.
#[derive(Debug, Default)]
struct SyncState {
    /// Written with the next write, because nothing depends on it.
    committed: Mutex<Option<LogPosition>>,
    is_syncing: AtomicBool,
    /// Whether a write waits for the next sync.
    is_waited_for: AtomicBool,
}

/// Why a log cannot be opened.
#[derive(Debug, thiserror::Error)]
pub enum LogError {
    /// The files differ from what was written: the disk or another program changed them. A record that was only half
    /// written when the machine stopped is no such damage: it is cut off.
    #[error(
        "the Raft log in {} is damaged: {source}. It cannot be repaired safely: remove this node from the cluster \
         and join as a new node, with an empty data directory",
        folder.display()
    )]
    Damaged {
        /// The log's folder.
        folder: PathBuf,
        /// The error of the check, with chunk and offset.
        source: io::Error,
    },
    /// The key of its entries cannot be used.
    #[error(transparent)]
    Key(#[from] DataKeyError),
    /// The files could not be read or written.
    #[error("cannot open the Raft log in {}: {source}", folder.display())]
    Io {
        /// The log's folder.
        folder: PathBuf,
        /// Why.
        source: io::Error,
    },
}

impl DiskLog {
    /// Opens the log in `folder`, which is created if it is absent; its key is in `vault`. Blocks: do not call this on
    /// a runtime worker.
    ///
    /// # Errors
    /// When the files are damaged or inaccessible, or sealed with another key.
    pub(crate) fn open(folder: &Path, vault: &Vault) -> Result<Self, LogError> {
        let failed = |source: io::Error| LogError::Io { folder: folder.to_owned(), source };
        let key = sealed::open_key(folder, vault)?;
        files::create_folder(folder).map_err(|error| failed(error.source))?;
        let mut config = raft_log::Config::new(folder.display());
        config.wal.flush_batch_wait = Some(Duration::ZERO);
        config.wal.chunk_max_size = Some(CHUNK_BYTES);
        config.wal.read_buffer_size = Some(READ_BUFFER_BYTES);
        config.log_cache_capacity = Some(CACHE_BYTES);
        let log = repair::open(folder, &Arc::new(config))?;
        let sealed = Sealed { log, key };
        sealed.check().map_err(|source| LogError::Damaged { folder: folder.to_owned(), source })?;
        let (commands, queue) = mpsc::channel();
        let (syncs, sync_state) = (Arc::<SyncClock>::default(), Arc::<SyncState>::default());
        let worker = Worker {
            syncs: Arc::clone(&syncs),
            sync_state: Arc::clone(&sync_state),
            sealed,
            waiting: Vec::new(),
            failed: None,
            commands: commands.clone(),
        };
        thread::Builder::new()
            .name("raft-log".to_owned())
            .spawn(move || worker.run(queue))
            .map_err(failed)?;
        Ok(Self { commands, syncs, sync_state })
    }

    fn ask<T: Send + 'static>(
        &self,
        command: impl FnOnce(oneshot::Sender<io::Result<T>>) -> Command,
    ) -> BoxFuture<'static, io::Result<T>> {
        let (reply, answer) = oneshot::channel();
        let sent = self.commands.send(command(reply));
        Box::pin(async move {
            match sent {
                Ok(()) => answer.await.unwrap_or_else(|_| Err(closed())),
                Err(_) => Err(closed()),
            }
        })
    }
}

impl LogDevice for DiskLog {
    fn state(&self) -> BoxFuture<'static, io::Result<LogState>> {
        self.ask(Command::State)
    }

    fn append(&self, entries: Vec<LogEntry>, done: Done) {
        if let Err(mpsc::SendError(command)) = self.commands.send(Command::Append(entries, done)) {
            command.refuse();
        }
    }

    fn save_vote(&self, vote: VoteRecord, done: Done) {
        if let Err(mpsc::SendError(command)) = self.commands.send(Command::Vote(vote, done)) {
            command.refuse();
        }
    }

    fn save_committed(&self, committed: LogPosition) {
        *self.sync_state.committed.lock().unwrap_or_else(PoisonError::into_inner) = Some(committed);
    }

    fn truncate_after(&self, after: Option<LogPosition>) -> BoxFuture<'static, io::Result<()>> {
        self.ask(|reply| Command::Truncate(after, reply))
    }

    fn purge(&self, upto: LogPosition) -> BoxFuture<'static, io::Result<()>> {
        self.ask(|reply| Command::Purge(upto, reply))
    }

    fn read(
        &self,
        range: Range<u64>,
        most_bytes: Option<usize>,
    ) -> BoxFuture<'static, io::Result<Vec<LogEntry>>> {
        self.ask(|reply| Command::Read(range, most_bytes, reply))
    }

    fn syncs(&self) -> LogSyncs {
        self.syncs.read()
    }

    fn close(&self) -> BoxFuture<'static, io::Result<()>> {
        self.ask(Command::Close)
    }
}

impl Drop for DiskLog {
    fn drop(&mut self) {
        drop(self.commands.send(Command::Abandon));
    }
}

type Reply<T> = oneshot::Sender<io::Result<T>>;

enum Command {
    Append(Vec<LogEntry>, Done),
    Vote(VoteRecord, Done),
    Truncate(Option<LogPosition>, Reply<()>),
    Purge(LogPosition, Reply<()>),
    Read(Range<u64>, Option<usize>, Reply<Vec<LogEntry>>),
    State(Reply<LogState>),
    Close(Reply<()>),
    /// A sync has ended: it failed, or a write waits for the next one.
    Synced(io::Result<()>),
    /// The handle was dropped.
    Abandon,
}

impl Command {
    /// Reports an error to the [`Done`] of a command that could not be sent.
    fn refuse(self) {
        if let Self::Append(_, done) | Self::Vote(_, done) = self {
            done(Err(closed()));
        }
    }
}

struct Worker {
    syncs: Arc<SyncClock>,
    sealed: Sealed,
    /// The callbacks of the writes that wait for the next sync.
    waiting: Vec<Done>,
    sync_state: Arc<SyncState>,
    failed: Option<io::Error>,
    commands: Sender<Command>,
}

impl Worker {
    fn run(mut self, queue: Receiver<Command>) {
        while let Ok(first) = queue.recv() {
            for command in std::iter::once(first).chain(queue.try_iter().take(MAX_COMMANDS)) {
                match command {
                    Command::Close(reply) => {
                        let outcome = self.close();
                        // The queue is dropped before the answer is sent: later commands then fail at the sender,
                        // instead of waiting in a queue that no thread reads.
                        queue.try_iter().for_each(Command::refuse);
                        drop(queue);
                        drop(reply.send(outcome));
                        return;
                    }
                    Command::Abandon => {
                        drop(self.close());
                        return;
                    }
                    command @ (Command::Append(..)
                    | Command::Vote(..)
                    | Command::Truncate(..)
                    | Command::Purge(..)
                    | Command::Read(..)
                    | Command::State(_)
                    | Command::Synced(_)) => self.take(command),
                }
            }
            self.commit();
            self.sync();
        }
    }

    fn take(&mut self, command: Command) {
        match command {
            Command::Append(entries, done) => {
                let outcome = self.check().and_then(|()| self.sealed.seal(&entries));
                let outcome = outcome.and_then(|entries| self.write(|log| log.append(entries).map(drop)));
                self.wait(outcome, done);
            }
            Command::Vote(vote, done) => {
                let outcome = self.write(|log| log.save_vote(Vote(vote)).map(drop));
                self.wait(outcome, done);
            }
            Command::Truncate(after, reply) => {
                let first = after.map_or(0, |position| position.index + 1);
                drop(reply.send(self.write(|log| {
                    if first >= Position::next(log.log_state().last()) {
                        return Ok(());
                    }
                    log.truncate(first).map(drop)
                })));
            }
            Command::Purge(upto, reply) => {
                drop(reply.send(self.write(|log| log.purge(Position::from(upto)).map(drop))));
            }
            Command::Read(range, most_bytes, reply) => drop(reply.send(self.read(range, most_bytes))),
            Command::State(reply) => {
                self.commit();
                drop(reply.send(self.state()));
            }
            Command::Synced(Err(error)) => self.fail(&error),
            // `run` starts the next sync after this.
            Command::Synced(Ok(())) | Command::Close(_) | Command::Abandon => {}
        }
    }

    fn write(
        &mut self,
        write: impl FnOnce(&mut raft_log::RaftLog<Kinds>) -> io::Result<()>,
    ) -> io::Result<()> {
        self.check()?;
        let outcome = write(&mut self.sealed.log);
        if let Err(error) = &outcome {
            self.fail(error);
        }
        outcome
    }

    fn wait(&mut self, outcome: io::Result<()>, done: Done) {
        match outcome {
            Ok(()) => self.waiting.push(done),
            Err(error) => done(Err(error)),
        }
    }

    /// Writes the committed position, without asking for a sync.
    fn commit(&mut self) {
        let committed = self.sync_state.committed.lock().unwrap_or_else(PoisonError::into_inner).take();
        let Some(committed) = committed.map(Position::from) else { return };
        // After a snapshot from the leader, this position may be higher than the last entry, which raft-log refuses.
        if self.sealed.log.log_state().last() >= Some(&committed) {
            // An error here is reported by the next append.
            drop(self.write(|log| log.commit(committed).map(drop)));
        }
    }

    fn sync(&mut self) {
        if self.waiting.is_empty() {
            return;
        }
        // `Synced::tell` uses these two flags in the opposite order, so one of the two threads sees the change of the other.
        self.sync_state.is_waited_for.store(true, Ordering::SeqCst);
        if self.sync_state.is_syncing.load(Ordering::SeqCst) {
            return;
        }
        self.sync_state.is_waited_for.store(false, Ordering::SeqCst);
        self.sync_state.is_syncing.store(true, Ordering::SeqCst);
        let callback = self.callback();
        if let Err(error) = self.sealed.log.flush(true, Some(callback)) {
            // The callback was dropped with the request, and has reported the error to its callers.
            self.fail(&error);
        }
    }

    fn fail(&mut self, error: &io::Error) {
        tracing::error!(%error, "cannot write the Raft log; this node must stop");
        for done in self.waiting.drain(..) {
            done(Err(copy(error)));
        }
        self.failed.get_or_insert_with(|| copy(error));
    }

    fn check(&self) -> io::Result<()> {
        match &self.failed {
            Some(error) => Err(copy(error)),
            None => Ok(()),
        }
    }

    fn state(&self) -> io::Result<LogState> {
        self.check()?;
        let state = self.sealed.log.log_state();
        let position = |position: Option<&Position>| position.map(|position| LogPosition::from(*position));
        Ok(LogState {
            vote: state.vote().map(|vote| vote.0),
            committed: position(state.committed()),
            purged: position(state.purged()),
            last: position(state.last()),
        })
    }

    fn read(&self, range: Range<u64>, most_bytes: Option<usize>) -> io::Result<Vec<LogEntry>> {
        self.check()?;
        let mut entries = Vec::new();
        let mut bytes = 0_usize;
        if range.is_empty() {
            return Ok(entries);
        }
        for entry in self.sealed.read(range) {
            let entry = entry?;
            bytes = bytes.saturating_add(entry.payload.len());
            if !entries.is_empty() && most_bytes.is_some_and(|most| bytes > most) {
                break;
            }
            entries.push(entry);
        }
        Ok(entries)
    }

    fn close(mut self) -> io::Result<()> {
        self.commit();
        self.check()?;
        let synced = self.callback();
        self.sealed.log.flush(true, Some(synced))?;
        self.sealed.log.wait_worker_idle()
    }

    /// The callback of the sync that begins now: it covers all waiting writes.
    fn callback(&mut self) -> Synced {
        Synced {
            waiting: Some(std::mem::take(&mut self.waiting)),
            sync_state: Arc::clone(&self.sync_state),
            commands: self.commands.clone(),
            begun: Instant::now(),
            syncs: Arc::clone(&self.syncs),
        }
    }
}

/// The callbacks of the writes that one sync covers. If it is dropped without a result, it reports an error to them.
pub(super) struct Synced {
    /// `None` once they were called.
    waiting: Option<Vec<Done>>,
    sync_state: Arc<SyncState>,
    commands: Sender<Command>,
    begun: Instant,
    syncs: Arc<SyncClock>,
}

impl Synced {
    fn tell(&mut self, outcome: io::Result<()>) {
        let Some(waiting) = self.waiting.take() else { return };
        for done in waiting {
            done(match &outcome {
                Ok(()) => Ok(()),
                Err(error) => Err(copy(error)),
            });
        }
        self.sync_state.is_syncing.store(false, Ordering::SeqCst);
        if outcome.is_err() || self.sync_state.is_waited_for.load(Ordering::SeqCst) {
            drop(self.commands.send(Command::Synced(outcome)));
        }
    }
}

impl raft_log::Callback for Synced {
    fn send(mut self, outcome: io::Result<()>) {
        self.syncs.took(self.begun.elapsed());
        self.tell(outcome);
    }
}

impl Drop for Synced {
    fn drop(&mut self) {
        self.tell(Err(closed()));
    }
}

fn closed() -> io::Error {
    io::Error::new(io::ErrorKind::BrokenPipe, "the log is closed")
}

fn copy(error: &io::Error) -> io::Error {
    io::Error::new(error.kind(), error.to_string())
}

/// Size of a file of the log. Its entries stay in memory until it is full.
const CHUNK_BYTES: usize = 16 << 20;
const READ_BUFFER_BYTES: usize = 4 << 20;
/// Small, because the layer above caches the entries that are read again soon.
const CACHE_BYTES: usize = 1 << 20;
/// Commands handed to raft-log before a sync is asked for.
const MAX_COMMANDS: usize = 4096;

#[cfg(test)]
mod tests;
