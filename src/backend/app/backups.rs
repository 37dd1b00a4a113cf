//! Writes backups of the running cluster or of one account, and restores an account from a backup.
//!
//! # Why
//!
//! - **Each backup has its own thread, which reads a view** and writes into a channel of a few parts. A slow client slows down
//!   only this thread. A node writes only a few backups at a time, because each one can hold the whole state.
//! - **The node decrypts an uploaded backup** with its own keys, row by row, and stages the rows through the log. After the end
//!   of the backup was read, one command changes the account. If anything fails before, the account is unchanged and the staged
//!   rows are discarded. For a large account, that command only commits the restore, and the leader finishes it in steps.
//! - **Old audit records are in files**, see [`trails`](super::trails). If the restored account is new to the cluster, a
//!   majority stores its files before the account exists: then they are as safe as the files of any other account.

pub mod aside;
pub mod foreign_secret;
mod incoming;
mod preview;
mod schedule;
mod steps;
pub mod storage;
pub mod target;

use std::io::{self, Write};
use std::sync::Arc;

use bytes::{Bytes, BytesMut};
use conclave_cluster::archive::{self, Archive, ArchiveError, ArchivedFile, Origin as BackupOrigin, Part};
use tokio::sync::{Semaphore, mpsc};
use tokio::time::{Duration, Instant, sleep};

use super::trails::COPY_TIMEOUT;
use super::{App, Done, Failure, Request};
use crate::auth::kek::KeyId;
use crate::auth::seal::key_of;
use crate::domain::level::{HISTORY, STEPPED_RESTORE};
use crate::domain::restore::{self, NewPart, Report, RestoreCommand, RestoreOptions, WholeRestore};
use crate::domain::rows::prefix_of;
use crate::domain::{AccountId, Action, Actor, Command, Noun, Origin, Rejection, RestoreId, account};
use crate::replica::Consistency;
use incoming::{Chunk, In, Summary, read_account};

pub use schedule::BackupStats;

/// The state of the backups that a node writes.
#[derive(Debug)]
pub(super) struct Backups {
    places: Arc<Semaphore>,
    /// One place: a dry run of a restore holds the rows of its backup in memory.
    previews: Arc<Semaphore>,
    stats: schedule::Stats,
    target: target::Shared,
}

impl Default for Backups {
    fn default() -> Self {
        Self {
            places: Arc::new(Semaphore::new(AT_ONCE)),
            previews: Arc::new(Semaphore::new(1)),
            stats: schedule::Stats::default(),
            target: target::Shared::default(),
        }
    }
}

/// A backup that is being sent to a client.
#[derive(Debug)]
pub struct Outgoing {
    /// The revision of the backup.
    pub revision: u64,
    /// The bytes of the backup. They end with an error, or with the end of the backup.
    pub parts: mpsc::Receiver<io::Result<Bytes>>,
}

/// When an account is restored in steps, and how large these are.
#[derive(Clone, Copy, Debug)]
pub struct RestoreLimits {
    /// The most rows, in the backup and in the cluster, for a restore in one command. At most [`restore::MAX_ROWS`].
    pub rows_at_once: u64,
    pub rows_per_step: u32,
}

impl Default for RestoreLimits {
    fn default() -> Self {
        Self { rows_at_once: restore::ROWS_AT_ONCE, rows_per_step: 2_000 }
    }
}

/// The result of a restore.
#[derive(Clone, Debug)]
pub struct Restored {
    /// The revision of the backup, in the cluster that wrote it.
    pub backup_revision: u64,
    /// When the backup was made.
    pub backup_created: crate::domain::Timestamp,
    /// Number of the account's rows in the backup.
    pub rows: u64,
    /// A revision at which the account is restored.
    pub revision: u64,
    /// `None` if the account is restored, but could not be compared with what it was.
    pub report: Option<Report>,
}

/// Why an account was not restored. The account is unchanged, unless the failure says that the outcome is unknown.
#[derive(Debug, thiserror::Error)]
pub enum NotRestored {
    /// The upload is no backup, is damaged, or is encrypted with another key.
    #[error(transparent)]
    Unusable(#[from] ArchiveError),
    /// The backup is one of another account.
    #[error("the backup contains only account {0}")]
    OtherAccount(String),
    /// The backup holds no row of the account.
    #[error("the backup does not contain the account")]
    Absent,
    /// A row is too long for the log, or there are too many rows for the feature level of the cluster.
    #[error("the account is too large to be restored into a running cluster")]
    TooLarge,
    /// No majority of the voters has stored the old audit records of the account.
    #[error(
        "no quorum of nodes can store the account's archived audit records: check for full disks and unreachable \
         nodes, then try again"
    )]
    NotStored,
    /// The files with old audit records were stored for other voters.
    #[error("the voters changed while the account's archived audit records were stored: try again")]
    VotersChanged,
    /// This node cannot decrypt a signing key of the account.
    #[error(
        "signing key {kid} of the account is encrypted with key {id}: add that key to the key file of each node"
    )]
    SealedOtherwise {
        /// The signing key.
        kid: String,
        /// The key-encryption key.
        id: KeyId,
    },
    /// A rule refused the restore, or the cluster was not available.
    #[error(transparent)]
    Failed(#[from] Failure),
}

impl App {
    /// Begins a backup of the whole cluster, or of one account, with all changes that were acknowledged before.
    ///
    /// # Errors
    /// If this node cannot read the latest state in time, there is no such account, too many backups are being written, this
    /// node is still copying old audit records, or the backup would contain a half-restored account.
    pub async fn backup(&self, account: Option<AccountId>, deadline: Instant) -> Result<Outgoing, Failure> {
        let retry_after = Duration::from_secs(5);
        let place = Arc::clone(&self.backups.places)
            .try_acquire_owned()
            .map_err(|_| Failure::Busy { retry_after })?;
        let view = self.view(Consistency::Linearizable, deadline).await?;
        if let Some(account) = account {
            account::find(&view, account)?.ok_or(Rejection::NotFound(Noun::Account))?;
        } else {
            restore::check_all_available(&view)?;
        }
        let mut files = self.files_behind(&view, account, deadline).await?;
        let part = account.map(|account| Part { name: account.to_string(), prefix: prefix_of(account) });
        let origin = BackupOrigin {
            identity: self.cluster.identity(),
            program: env!("CARGO_PKG_VERSION").to_owned(),
            created: self.cluster.wall_time(),
        };
        let (keys, (to, parts)) = (Arc::clone(&self.keyring), mpsc::channel(WAITING_PARTS));
        let revision = view.revision();
        tokio::task::spawn_blocking(move || {
            let mut out = Out { to, waiting: BytesMut::new() };
            let written = archive::write(&view, part.as_ref(), &origin, &*keys, &mut files, &mut out);
            if let Err(error) = written.and_then(|_| out.flush()) {
                tracing::warn!(%error, "a backup was not finished");
                // Usually, the client has disconnected.
                drop(out.to.blocking_send(Err(error)));
            }
            drop(place);
        });
        Ok(Outgoing { revision, parts })
    }

    /// Whether this node is writing a backup, which needs the node's audit files.
    pub(in crate::app) fn is_backing_up(&self) -> bool {
        self.backups.places.available_permits() < AT_ONCE
    }

    /// Restores an account to its state in a backup, except for data of which the cluster knows better: see
    /// [`restore`].
    pub async fn restore_account(
        self: &Arc<Self>,
        account: AccountId,
        upload: mpsc::Receiver<io::Result<Bytes>>,
        origin: Origin,
    ) -> Result<Restored, NotRestored> {
        self.restore_account_within(account, upload, origin, RestoreLimits::default()).await
    }

    /// Like [`App::restore_account`], with other limits.
    pub async fn restore_account_within(
        self: &Arc<Self>,
        account: AccountId,
        upload: mpsc::Receiver<io::Result<Bytes>>,
        origin: Origin,
        limits: RestoreLimits,
    ) -> Result<Restored, NotRestored> {
        self.restore_account_with(account, upload, origin, RestoreOptions::default(), limits).await
    }

    /// Like [`App::restore_account_within`], with the operator's options.
    ///
    /// # Errors
    /// Why the account was not restored.
    pub async fn restore_account_with(
        self: &Arc<Self>,
        account: AccountId,
        upload: mpsc::Receiver<io::Result<Bytes>>,
        origin: Origin,
        options: RestoreOptions,
        limits: RestoreLimits,
    ) -> Result<Restored, NotRestored> {
        let id = RestoreId::new(crate::auth::mint::Mint::random().uuid().map_err(Failure::from)?);
        let app = Arc::clone(self);
        // A separate task, which cleans up even if the caller is cancelled.
        let restoring = tokio::spawn(async move {
            let restored = app.stage_and_restore(account, id, upload, &origin, (options, limits)).await;
            if restored.is_err() {
                // If this fails, the next restore removes the staged rows. A committed restore is not affected.
                drop(app.execute_step(account, Action::AbandonRestore { id }, &origin, 1).await);
            }
            restored
        });
        restoring.await.map_err(|_| Failure::Internal("a restore panicked"))?
    }

    async fn stage_and_restore(
        &self,
        account: AccountId,
        id: RestoreId,
        upload: mpsc::Receiver<io::Result<Bytes>>,
        origin: &Origin,
        (options, limits): (RestoreOptions, RestoreLimits),
    ) -> Result<Restored, NotRestored> {
        let has_options = options != RestoreOptions::default();
        if has_options {
            self.needs_level(options.level(), Instant::now() + STEP).await?;
        }
        let view = self.view(Consistency::Linearizable, Instant::now() + STEP).await?;
        let keeps_trails = restore::keeps_trails(&view, account).map_err(Failure::from)?;
        let replaces = restore::find_running(&view, account).map_err(Failure::from)?.is_some();
        // An old view would keep all replaced rows in memory.
        drop(view);
        if replaces {
            self.check_is_failing(account, origin).await?;
        }

        let level = self.level()?;
        let has_steps = level >= STEPPED_RESTORE;
        let max_rows = if has_steps { u64::MAX } else { restore::MAX_ROWS };
        let keys = Arc::clone(&self.keyring);
        let (to, chunks) = mpsc::channel(1);
        let wanted = options.clone();
        let reading = tokio::task::spawn_blocking(move || {
            let archive = Archive::open(In::new(upload), &*keys)?;
            read_account(archive, account, (keeps_trails, &wanted), (max_rows, level), &to)
        });

        let begin = if replaces {
            Action::Restore(RestoreCommand::Replace { id })
        } else {
            Action::BeginRestore { id }
        };
        self.execute_step(account, begin, origin, TRIES).await?;
        let rows_at_once = match (replaces, has_steps) {
            (true, _) => 0,
            (false, true) => limits.rows_at_once,
            (false, false) => restore::MAX_ROWS,
        };
        let parts = self.stage(account, id, chunks, origin, rows_at_once).await?;
        let read = reading.await.map_err(|_| Failure::Internal("reading a backup panicked"))??;

        let before = self.cluster.view();
        // After an error, the command below is rejected too, with a better reason.
        self.check_sealed(
            &read,
            restore::takes_everything(&before, account, parts).unwrap_or(!keeps_trails),
        )?;

        let whole = WholeRestore { id, parts, rows: read.sent_rows, backup: read.header.revision };
        let most = usize::try_from(rows_at_once).unwrap_or(usize::MAX);
        let is_large =
            read.sent_rows > rows_at_once || before.count(&prefix_of(account), most.saturating_add(1)) > most;
        let rows_per_step = (has_steps && is_large).then_some(limits.rows_per_step);
        let action = match rows_per_step {
            _ if has_options => Action::Restore(RestoreCommand::complete(whole, options, rows_per_step)),
            Some(rows_per_step) => Action::Restore(RestoreCommand::Commit { whole, rows_per_step }),
            None => Action::FinishRestore(whole),
        };

        let done = self.execute_step(account, action, origin, TRIES).await?;
        let (revision, after) = if rows_per_step.is_some() {
            drop(done);
            tracing::info!(%account, rows = read.rows, "the account is unavailable until its restore is finished");
            let after = self.wait_for_restore(account, id).await?;
            (after.revision(), after)
        } else {
            (done.revision, done.view)
        };

        let now = self.now(&after);
        let report =
            tokio::task::spawn_blocking(move || restore::report(&before, &after, account, now, parts)).await;
        let report = report.ok().and_then(|report| {
            report.inspect_err(|error| tracing::warn!(%account, %error, "a restore has no report")).ok()
        });
        Ok(Restored {
            backup_revision: read.header.revision,
            backup_created: crate::domain::Timestamp(read.header.created.0),
            rows: read.rows,
            revision,
            report,
        })
    }

    /// Stages all rows and stores all files. Returns the number of parts.
    async fn stage(
        &self,
        account: AccountId,
        id: RestoreId,
        mut chunks: mpsc::Receiver<Chunk>,
        origin: &Origin,
        rows_at_once: u64,
    ) -> Result<u32, NotRestored> {
        let mut parts = 0;
        let mut staged = 0;
        let mut voters_with_files = None;
        while let Some(chunk) = chunks.recv().await {
            match chunk {
                Chunk::File(file) => {
                    voters_with_files.get_or_insert_with(|| self.voters());
                    self.keep_file(file).await?;
                }
                Chunk::Rows(rows) => {
                    staged += rows.len() as u64;
                    let part = NewPart { id, number: parts, rows };
                    let action = if staged > rows_at_once {
                        Action::Restore(RestoreCommand::Stage(part))
                    } else {
                        Action::RestoreRows(part)
                    };
                    self.execute_step(account, action, origin, TRIES).await?;
                    parts += 1;
                }
            }
        }

        // No row names the files yet, so a change of the voters has not waited for copies of them. After the commit, changes
        // wait for the restore. A single change between the two still leaves one copy more than the voters that may fail.
        if voters_with_files.is_some_and(|voters| voters != self.voters()) {
            return Err(NotRestored::VotersChanged);
        }
        Ok(parts)
    }

    /// Stores old audit records of the account on a majority of the nodes. Tries again while a node is unavailable for a
    /// moment.
    async fn keep_file(&self, file: ArchivedFile) -> Result<(), NotRestored> {
        self.needs_level(HISTORY, Instant::now() + STEP).await?;
        let bytes = Bytes::from(file.bytes);
        let deadline = Instant::now() + COPY_TIMEOUT;
        for _ in 0..TRIES {
            if self.spread(&file.name, bytes.clone(), deadline).await? {
                return Ok(());
            }
            sleep(PAUSE).await;
        }
        Err(NotRestored::NotStored)
    }

    /// This node must be able to decrypt the secrets that come from the backup: all for a new account, and otherwise those of
    /// the providers that come back. A test copy takes none, because it would sign with the keys of production.
    fn check_sealed(&self, read: &Summary, is_new: bool) -> Result<(), NotRestored> {
        let sealed = if is_new { &read.sealed } else { &read.sealed_of_providers };
        if !sealed.is_empty() && self.is_test_copy() {
            let why = "a test copy cannot take the keys of an account or identity provider that it lacks: create a new copy";
            return Err(Failure::from(Rejection::invalid("backup", why)).into());
        }

        let sealer = self.keyring.sealer();
        for (kid, sealed) in sealed {
            match key_of(sealed.as_bytes()) {
                Some(id) if !sealer.key_ids().any(|known| known == id) => {
                    return Err(NotRestored::SealedOtherwise { kid: kid.clone(), id });
                }
                Some(_) | None => {}
            }
        }
        Ok(())
    }

    /// Executes a step, and tries again while a leader is elected. All tries are the same request, so the step takes effect
    /// once.
    async fn execute_step(
        &self,
        account: AccountId,
        action: Action,
        origin: &Origin,
        tries: u32,
    ) -> Result<Done, Failure> {
        let mut request = Request::once(Instant::now() + STEP, origin.clone());
        let command =
            Command { account, by: Actor::System, origin: origin.clone(), expect: Vec::new(), action };
        let mut may_be_done = false;
        for _ in 1..tries {
            match self.execute(&command, &request).await {
                Err(Failure::Unavailable(no)) => may_be_done |= no.is_outcome_unknown(),
                Err(Failure::Busy { .. }) => {}
                other => return other,
            }
            sleep(PAUSE).await;
            request.deadline = Instant::now() + STEP;
        }
        let last = self.execute(&command, &request).await;
        last.map_err(|failure| if may_be_done { failure.after_the_fact() } else { failure })
    }
}

/// Collects the written bytes into parts.
struct Out {
    to: mpsc::Sender<io::Result<Bytes>>,
    waiting: BytesMut,
}

impl Write for Out {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        self.waiting.extend_from_slice(bytes);
        if self.waiting.len() >= OUT_BYTES {
            self.flush()?;
        }
        Ok(bytes.len())
    }

    fn flush(&mut self) -> io::Result<()> {
        let part = self.waiting.split().freeze();
        if part.is_empty() {
            return Ok(());
        }
        self.to.blocking_send(Ok(part)).map_err(|_| io::ErrorKind::BrokenPipe.into())
    }
}

/// Number of backups that a node writes at the same time.
const AT_ONCE: usize = 2;
const WAITING_PARTS: usize = 4;
const OUT_BYTES: usize = 128 * 1024;
const STEP: Duration = Duration::from_secs(5);
const PAUSE: Duration = Duration::from_millis(200);
const TRIES: u32 = 6;
