//! Runs the continuous backup of a node: the leader uploads, and the others ask it how far it is.
//!
//! It only reads the journal and views, so a target that is down, slow or full delays no write.

use std::path::Path;
use std::sync::Arc;
use std::time::Duration;
use std::{io, mem};

use conclave_cluster::state::View;
use tokio::sync::watch;
use tokio::task::JoinSet;
use tokio::time::{Instant, sleep, sleep_until, timeout_at};
use uuid::Uuid;

use super::format::{Head, full_directory};
use super::restore_check::RestoreChecker;
use super::writer::{Confirmed, Writer};
use super::{Damage, FullBackup, History, Point, Predecessor, Storage, Target, TargetError};
use crate::app::App;
use crate::app::backups::schedule::{FIRST_LOOK, is_due};
use crate::app::console::cluster::SavedBackup;
use crate::clock::rfc3339;
use crate::config::BackupTarget;
use crate::domain::audit::{Observation, Trail};
use crate::domain::{AccountId, Actor, Lifetime, Origin, Timestamp, level, restore, test_copy};

/// The memory for changes that are not stored yet. More of them cause a gap.
pub const JOURNAL_BYTES: usize = 64 << 20;

/// The background job. It ends when it is dropped.
#[derive(Debug)]
pub struct ContinuousBackup {
    task: JoinSet<()>,
    /// Each value starts a round; `true` the last one.
    is_stopping: watch::Sender<bool>,
}

impl ContinuousBackup {
    pub fn start(app: &Arc<App>, settings: Option<BackupTarget>, data_dir: &Path) -> Self {
        let (is_stopping, signal) = watch::channel(false);
        let mut task = JoinSet::new();
        let checker = RestoreChecker::new(Arc::clone(app), settings.clone(), data_dir);
        task.spawn(checker.run());

        if let Some(settings) = settings {
            app.backups.target.configure(String::new());
            let uploader = Uploader {
                app: Arc::clone(app),
                settings,
                target: None,
                tenure: None,
                gap_seen: None,
                checks: JoinSet::new(),
                logged_at: None,
            };
            task.spawn(uploader.run(signal));
        } else {
            task.spawn(follow_leader(Arc::clone(app), signal));
        }
        Self { task, is_stopping }
    }

    /// Starts the next upload now.
    pub fn flush(&self) {
        self.is_stopping.send_replace(false);
    }

    /// Stores the last changes, unless another node has become the leader.
    pub async fn stop(&mut self, deadline: Instant) {
        self.is_stopping.send_replace(true);
        if timeout_at(deadline, self.task.join_next()).await.is_err() {
            tracing::warn!("the node stops before its last changes are stored in the backup target");
        }
        self.task.shutdown().await;
    }
}

struct Uploader {
    app: Arc<App>,
    settings: BackupTarget,
    target: Option<Target>,
    tenure: Option<Tenure>,
    /// The term in which a new tenure would have begun with a gap, and since when.
    gap_seen: Option<(u64, Instant)>,
    /// The check of the target at the start, which repeats until it succeeds.
    checks: JoinSet<()>,
    /// When a failure was last logged.
    logged_at: Option<Instant>,
}

/// The work of one term as the leader.
struct Tenure {
    writer: Writer,
    /// At most one: a sweep would delete the parts of a running backup.
    task: JoinSet<Outcome>,
    /// Waits for the log to pass the revision of its backup.
    outcome: Option<Outcome>,
    /// Waits for the head that names it to be stored.
    unreported: Option<FullBackup>,
    /// The stored head of the round before.
    previous_head: Option<Head>,
    sweep_at: Option<Instant>,
    presence_check_at: Instant,
    /// An object that the newest point needs, until a full backup has replaced it.
    missing: Option<Damage>,
    full_not_before: Instant,
    full_attempts: u64,
    retry_pause: Duration,
    full_error: Option<String>,
    sweep_error: Option<String>,
}

enum Outcome {
    /// With the cluster's histories, for the retention.
    FullBackup(Result<FullBackup, TargetError>, Vec<History>),
    PresenceCheck(Result<Option<Damage>, TargetError>),
    Sweep(Result<Vec<Uuid>, TargetError>),
}

impl Uploader {
    async fn run(mut self, mut signal: watch::Receiver<bool>) {
        let app = Arc::clone(&self.app);
        // Opened early for the status. The first round reports an error.
        if let Ok(storage) = self.open_storage() {
            app.backups.target.update(|status| status.target = storage.to_string());
        }

        loop {
            let begun = Instant::now();
            let is_last = *signal.borrow_and_update();
            // A node that joins knows only after it has caught up whether this is a test copy.
            let is_open = app.is_open();
            if test_copy::is_active(&app.cluster.view()) {
                tracing::info!("this cluster is a test copy, so it ignores `backup_target`");
                app.backups.target.clear();
                return;
            }
            if is_open && let Err(error) = self.run_round(is_last).await {
                self.report_failure(&error);
                if is_last {
                    tracing::warn!(%error, "the node stops, and its last changes may be missing in the backup target");
                }
            }
            if is_last {
                return;
            }

            let pause = if self.tenure.is_some() { UPLOAD_INTERVAL } else { POLL_INTERVAL };
            tokio::select! {
                () = async { app.refresh_target_status().await; sleep_until(begun + pause).await; } => {}
                changed = signal.changed() => if changed.is_err() { return },
            }
        }
    }

    async fn run_round(&mut self, is_last: bool) -> Result<(), TargetError> {
        let target = self.open_target()?;
        // Before the rows are read, so that they include the revision of a finished backup.
        if let Some(tenure) = &mut self.tenure {
            tenure.collect_outcome();
        }
        let Some(now) = self.confirm(is_last).await else { return Ok(()) };

        if self.tenure.is_none() {
            self.tenure = self.begin_tenure(&target, now, is_last).await?;
        }
        let Some(tenure) = &mut self.tenure else { return Ok(()) };

        let confirmed_head = tenure.previous_head.take();
        tenure.writer.origin.url =
            Some(self.app.openid_address().unwrap_or_else(|| self.app.settings.base_url.clone()));
        tenure.writer.store_log(now).await?;
        let has_outcome = tenure.apply_outcome(&self.app, &self.settings);
        tenure.writer.store_head().await?;
        if !self.app.level().is_ok_and(|reached| reached >= level::NUMBERED_HEADS) {
            tenure.writer.replace_first_head().await?;
        }
        tenure.previous_head = Some(tenure.writer.head.clone());
        tenure.report(&self.app, &self.settings, &target);

        if !is_last && !has_outcome && tenure.task.is_empty() {
            tenure.start_task(&self.app, &self.settings, target.patient(), confirmed_head);
        }
        Ok(())
    }

    /// `None` while the last upload of the previous leader may still prevent a gap, as in a rolling restart.
    async fn begin_tenure(
        &mut self,
        target: &Target,
        now: Confirmed,
        is_last: bool,
    ) -> Result<Option<Tenure>, TargetError> {
        // A new directory can be listed only after the check has created it.
        drop(timeout_at(Instant::now() + POLL_INTERVAL, self.checks.join_next()).await);
        let cluster = &self.app.cluster;
        let mut writer =
            Writer::begin(target.clone(), cluster.identity().cluster, cluster.journal(), now).await?;

        if writer.new_gap.is_some() && !is_last {
            self.gap_seen.take_if(|(term, _)| *term != now.term);
            let (_, since) = self.gap_seen.get_or_insert((now.term, Instant::now()));
            if since.elapsed() < UPLOAD_INTERVAL {
                return Ok(None);
            }
        }

        writer.origin.restored_from =
            writer.origin.restored_from.or_else(|| Predecessor::find(&cluster.view()));
        Ok(Some(Tenure::new(writer)))
    }

    /// The rows to store, if this node is the leader. Ends the tenure of an earlier term.
    async fn confirm(&mut self, is_last: bool) -> Option<Confirmed> {
        let cluster = &self.app.cluster;
        // Before the read, so that a deposed leader claims nothing.
        let complete_at = cluster.wall_time();
        let deadline = Instant::now() + POLL_INTERVAL + cluster.network_delay();
        let latest = if cluster.is_leader() { cluster.read_barrier(deadline).await.ok() } else { None };
        let is_confirmed = latest.is_some() && cluster.is_leader();
        let view = latest.unwrap_or_else(|| cluster.view());

        let term = term_of(&view);
        self.tenure.take_if(|tenure| tenure.writer.head.term != term);
        let point = view.state().point();
        if is_confirmed {
            return Some(Confirmed { term, point, complete_at });
        }

        // Applied changes are committed, so the last leader stores them without a quorum, even if it has never had a round.
        let Some(tenure) = &mut self.tenure else {
            let was_leader =
                view.applied().is_some_and(|position| position.node == cluster.identity().node.0);
            return was_leader.then(|| Confirmed { term, point, complete_at: complete_at.min(point.at) });
        };
        tenure.previous_head = None;
        let stored = &tenure.writer.head.current;
        (is_last || stored.end.digest != point.digest).then_some(Confirmed {
            term,
            point,
            complete_at: stored.complete_at,
        })
    }

    fn open_storage(&self) -> Result<Storage, TargetError> {
        Ok(Storage::open(&self.settings, self.app.settings.outbound_proxy.as_ref())?)
    }

    fn open_target(&mut self) -> Result<Target, TargetError> {
        if let Some(target) = &self.target {
            return Ok(target.clone());
        }

        let opened = self.open_storage();
        self.app.backups.target.set_access_error(opened.as_ref().err().map(ToString::to_string));

        let storage = opened?;
        let keys = Arc::clone(&self.app.keyring);
        let target = Target::new(storage.clone(), keys);
        self.checks.spawn(check_access(Arc::clone(&self.app), storage));
        Ok(self.target.insert(target).clone())
    }

    fn report_failure(&mut self, error: &TargetError) {
        if self.logged_at.is_none_or(|at| at.elapsed() >= MAX_RETRY_PAUSE) {
            tracing::error!(%error, "changes cannot be stored in the backup target");
            self.logged_at = Some(Instant::now());
        }
        self.app.backups.target.update(|status| {
            status.counters.failures += 1;
            status.last_error = Some(error.to_string());
        });
    }
}

impl Tenure {
    fn new(writer: Writer) -> Self {
        Self {
            writer,
            task: JoinSet::new(),
            outcome: None,
            unreported: None,
            previous_head: None,
            sweep_at: Some(Instant::now()),
            presence_check_at: Instant::now(),
            missing: None,
            full_not_before: Instant::now(),
            full_attempts: 0,
            retry_pause: UPLOAD_INTERVAL,
            full_error: None,
            sweep_error: None,
        }
    }

    fn collect_outcome(&mut self) {
        if let Some(joined) = self.task.try_join_next() {
            self.outcome = Some(joined.unwrap_or_else(|error| {
                Outcome::FullBackup(Err(io::Error::other(error).into()), Vec::new())
            }));
        }
    }

    /// Returns whether a task had finished.
    fn apply_outcome(&mut self, app: &App, settings: &BackupTarget) -> bool {
        let Some(outcome) = self.outcome.take() else { return false };
        match outcome {
            Outcome::FullBackup(Ok(full), histories) => {
                self.writer.add_full(full.clone());
                self.expire(settings, &histories);
                self.missing = None;
                self.unreported = Some(full);
                self.retry_pause = UPLOAD_INTERVAL;
                self.full_error = None;
            }
            Outcome::FullBackup(Err(error), histories) => {
                // A lower `backup_keep` must free a target that has no room for another backup.
                self.expire(settings, if self.missing.is_none() { histories.as_slice() } else { &[] });
                tracing::error!(%error, "a full backup cannot be stored in the backup target");
                app.backups.stats.change(|stats| stats.failed += 1);
                self.writer.counters.failures += 1;
                self.full_not_before = Instant::now() + self.retry_pause;
                self.retry_pause = (self.retry_pause * 2).min(MAX_RETRY_PAUSE);
                self.full_error = Some(format!("the full backup failed: {error}"));
            }
            Outcome::PresenceCheck(Ok(None)) => {}
            Outcome::PresenceCheck(Ok(Some(damage))) => {
                tracing::error!(%damage, "the backup target has lost an object, so a full backup follows");
                self.writer.counters.failures += 1;
                self.missing = Some(damage);
            }
            Outcome::PresenceCheck(Err(error)) => {
                tracing::warn!(%error, "the backup target cannot be checked for missing objects");
                self.writer.counters.failures += 1;
            }
            Outcome::Sweep(Ok(deleted)) => {
                self.writer.head.expired.retain(|timeline| !deleted.contains(timeline));
                self.sweep_at = None;
                self.sweep_error = None;
            }
            Outcome::Sweep(Err(error)) => {
                tracing::warn!(%error, "old backups cannot be deleted from the backup target");
                self.writer.counters.failures += 1;
                self.sweep_at = Some(Instant::now() + MAX_RETRY_PAUSE);
                self.sweep_error = Some(format!("old backups cannot be deleted: {error}"));
            }
        }
        true
    }

    fn expire(&mut self, settings: &BackupTarget, histories: &[History]) {
        self.writer.edit_head().expire(settings.keep, settings.every, histories);
        self.sweep_at = Some(Instant::now());
    }

    /// `confirmed_head` was stored before the leadership was last confirmed, and names all full backups.
    fn start_task(
        &mut self,
        app: &Arc<App>,
        settings: &BackupTarget,
        target: Target,
        confirmed_head: Option<Head>,
    ) {
        if let Some(head) = confirmed_head.filter(|_| self.sweep_at.is_some_and(|at| at <= Instant::now())) {
            self.task.spawn(async move { Outcome::Sweep(target.sweep(&head).await) });
        } else if self.is_full_due(app, settings) {
            self.full_attempts += 1;
            let cluster = self.writer.head.cluster;
            let saving =
                save_full(Arc::clone(app), target.clone(), self.writer.head.clone(), self.full_attempts);
            self.task.spawn(async move {
                let result = saving.await;
                // Without them, the retention waits for the next backup.
                let histories = target.read_histories(cluster).await.unwrap_or_default();
                Outcome::FullBackup(result, histories)
            });
        } else if self.missing.is_none() && self.presence_check_at <= Instant::now() {
            let head = self.writer.head.clone();
            self.presence_check_at = Instant::now() + head.presence_interval();
            self.task.spawn(async move { Outcome::PresenceCheck(target.find_missing(&head).await) });
        }
    }

    fn is_full_due(&self, app: &App, settings: &BackupTarget) -> bool {
        let head = &self.writer.head;
        let key = app.keyring.sealer().key_ids().next().map_or_default(|id| id.to_string());
        let last = head.full_backups().last().filter(|full| {
            self.missing.is_none() && full.point.revision >= head.full_needed_from && full.key == key
        });

        self.full_not_before <= Instant::now()
            && is_due(last.map(|full| full.created), settings.every, app.cluster.wall_time())
            && restore::check_all_available(&app.cluster.view()).is_ok()
    }

    /// Only full backups and gaps get audit records: one for each segment would cause the next segment.
    fn report(&mut self, app: &App, settings: &BackupTarget, target: &Target) {
        if let Some(full) = self.unreported.take() {
            tracing::info!(revision = full.point.revision, "stored a full backup in the backup target");
            let saved = SavedBackup {
                at: Timestamp(full.created.0),
                revision: full.point.revision,
                node: app.cluster.identity().node.0,
                bytes: full.bytes,
                every: Lifetime::from_secs(settings.every.as_secs()),
            };
            app.observe(AccountId::CLUSTER, saved.observation());
            app.backups.stats.change(|stats| stats.saved += 1);
        }
        let gap = self.writer.new_gap.take();
        if let Some(after) = gap {
            tracing::warn!(
                after = after.revision,
                "the continuous backup has a gap, which a full backup will close"
            );
            app.observe(AccountId::CLUSTER, describe_gap(after));
        }

        let added = mem::take(&mut self.writer.counters);
        app.backups.target.update(|status| {
            if let Some(head) = self.writer.newly_stored.take() {
                status.describe(&History::new(head));
            }
            status.target = target.storage.to_string();
            status.last_error = self.full_error.as_ref().or(self.sweep_error.as_ref()).cloned();
            if let Some(damage) = &self.missing {
                status.withdraw(damage);
            }
            status.counters.segments += added.segments;
            status.counters.full_backups += added.full_backups;
            status.counters.bytes += added.bytes;
            status.counters.failures += added.failures;
            status.counters.gaps += u64::from(gap.is_some());
        });
    }
}

async fn check_access(app: Arc<App>, storage: Storage) {
    let mut pause = UPLOAD_INTERVAL;
    while let Err(error) = storage.check().await {
        tracing::error!(%storage, %error, "this node cannot use the backup target");
        app.backups.target.set_access_error(Some(error.to_string()));
        sleep(pause).await;
        pause = (pause * 2).min(MAX_RETRY_PAUSE);
    }
    app.backups.target.set_access_error(None);
}

async fn save_full(
    app: Arc<App>,
    target: Target,
    head: Head,
    attempt: u64,
) -> Result<FullBackup, TargetError> {
    let outgoing = app.backup(None, Instant::now() + FIRST_LOOK).await.map_err(io::Error::other)?;
    let parent = full_directory(head.cluster, head.current.timeline);
    let directory = format!("{parent}/{}-{attempt}", outgoing.revision);

    target.store_full(directory, head.current.next_segment, outgoing.parts).await
}

/// The job of a node without the setting.
async fn follow_leader(app: Arc<App>, mut signal: watch::Receiver<bool>) {
    let following = async {
        loop {
            sleep(UPLOAD_INTERVAL).await;
            app.refresh_target_status().await;
        }
    };
    tokio::select! {
        () = following => {}
        _ = signal.changed() => {}
    }
}

fn term_of(view: &View) -> u64 {
    view.applied().map_or(0, |position| position.term)
}

fn describe_gap(after: Point) -> Observation {
    Observation {
        trail: Trail::Acts,
        by: Actor::System,
        origin: Origin::default(),
        action: "backup.gap".to_owned(),
        target: format!("backup/{}", after.revision),
        success: true,
        detail: format!("no point between {} and the next full backup can be restored", rfc3339(after.at)),
        count: 1,
        used: None,
    }
}

const UPLOAD_INTERVAL: Duration = Duration::from_secs(3);
/// How soon a new leader begins to upload.
const POLL_INTERVAL: Duration = Duration::from_secs(1);
const MAX_RETRY_PAUSE: Duration = Duration::from_mins(1);
