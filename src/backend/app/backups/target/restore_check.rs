//! Finds out on every node whether a restore would work. A writer's success does not tell: the settings of the nodes may
//! differ, and a bucket may accept objects that it does not return.

use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;

use conclave_cluster::{ClusterId, LogTime, NodeId};
use futures_util::future::join_all;
use serde::{Deserialize, Serialize};
use tokio::sync::OnceCell;
use tokio::task::spawn_blocking;
use tokio::time::{Instant, sleep, timeout};

use super::catalog::has_ended_by;
use super::{Catalog, FullBackup, Goal, History, Storage, Target, TargetStatus};
use crate::app::App;
use crate::app::nodes::messages::{NodeRequest, NodeResponse};
use crate::config::BackupTarget;

/// The last check of one node. Sent between nodes: no field can be added after a release.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct RestoreCheck {
    pub at: LogTime,
    pub verdict: Verdict,
}

/// Each text says what is wrong, and what to do.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Verdict {
    Restorable,
    /// Restorable, but perhaps not the cluster that the operator means to run.
    BesideOlderCluster(String),
    /// The node's settings do not lead to the leader's target.
    OtherTarget(String),
    Failed(String),
}

/// The checks of all nodes, as one of them knows them.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct RestoreChecks {
    /// `None` until the leader has stored a point, and this node has checked it.
    pub own: Option<RestoreCheck>,
    /// Why other nodes could not restore.
    pub failures: Vec<(NodeId, String)>,
}

impl Verdict {
    pub fn is_restorable(&self) -> bool {
        matches!(self, Self::Restorable | Self::BesideOlderCluster(_))
    }

    pub fn problem(&self) -> Option<&str> {
        match self {
            Self::Restorable => None,
            Self::BesideOlderCluster(text) | Self::OtherTarget(text) | Self::Failed(text) => Some(text),
        }
    }
}

impl RestoreChecks {
    /// This node's problem, or else that of another.
    pub fn describe_problem(&self) -> Option<String> {
        let own = self.own.as_ref().and_then(|check| check.verdict.problem());
        own.map(str::to_owned)
            .or_else(|| self.failures.first().map(|(node, text)| format!("node {node}: {text}")))
    }
}

/// The background job.
pub(super) struct RestoreChecker {
    app: Arc<App>,
    settings: Option<BackupTarget>,
    data_dir: PathBuf,
    /// The same for all checks, because it limits the threads that a hung mount can hold.
    storage: OnceCell<Storage>,
}

impl RestoreChecker {
    pub(super) fn new(app: Arc<App>, settings: Option<BackupTarget>, data_dir: &Path) -> Self {
        Self { app, settings, data_dir: data_dir.to_owned(), storage: OnceCell::new() }
    }

    pub(super) async fn run(self) {
        tokio::join!(self.repeat_own_check(), self.collect_failures());
    }

    async fn repeat_own_check(&self) {
        let mut due = Instant::now();
        let mut checked: Option<(String, Option<FullBackup>, usize)> = None;
        loop {
            sleep(POLL_INTERVAL).await;
            let Some(status) = self.app.backup_target_status().filter(|it| it.stored.is_some()) else {
                continue;
            };
            let key_count = self.app.keyring.sealer().key_ids().count();
            let subject = Some((status.target.clone(), status.last_full_backup.clone(), key_count));
            if subject == checked && Instant::now() < due {
                continue;
            }

            let verdict = self.judge(&status).await;
            let latest = self.app.backup_target_status().and_then(|it| it.last_full_backup);
            // Retention may have deleted what the status named.
            if latest != status.last_full_backup {
                continue;
            }

            due = Instant::now() + if verdict.is_restorable() { CHECK_INTERVAL } else { RETRY_INTERVAL };
            checked = subject;
            self.report(verdict, &status);
        }
    }

    fn report(&self, verdict: Verdict, before: &TargetStatus) {
        let was_fine = before.checks.own.as_ref().is_none_or(|check| check.verdict.problem().is_none());
        if let Some(problem) = verdict.problem().filter(|_| was_fine) {
            tracing::warn!(problem, "the restore check of the backup target has found a problem");
        }

        let check = RestoreCheck { at: self.app.cluster.wall_time(), verdict };
        self.app.backups.target.update(|status| status.checks.own = Some(check));
    }

    async fn judge(&self, leader: &TargetStatus) -> Verdict {
        let Some(settings) = self.settings.clone() else {
            return Verdict::OtherTarget(format!(
                "backup_target is not set, so backups stop when this node leads: set it to {} on all nodes",
                leader.target
            ));
        };
        let storage = match self.storage.get_or_try_init(|| self.open_storage(settings)).await {
            Ok(storage) => storage.clone(),
            Err(problem) => return Verdict::Failed(problem),
        };

        let location = storage.to_string();
        let target = Target::new(storage, Arc::clone(&self.app.keyring));
        match Box::pin(target.check_restore(self.app.cluster.identity().cluster, leader)).await {
            Ok(verdict) => verdict,
            Err(problem) if location == leader.target => Verdict::Failed(problem),
            Err(_) => Verdict::OtherTarget(format!(
                "backup_target is {location}, but the leader stores in {}: set the same on all nodes",
                leader.target
            )),
        }
    }

    async fn open_storage(&self, settings: BackupTarget) -> Result<Storage, String> {
        let storage = Storage::open(&settings, self.app.settings.outbound_proxy.as_ref())
            .map_err(|error| error.to_string())?;
        let data_dir = self.data_dir.clone();
        let checking = spawn_blocking(move || settings.check_outside(&data_dir));

        // The reads of the check report a hung mount.
        if let Ok(Ok(result)) = timeout(RETRY_INTERVAL, checking).await {
            result?;
        }
        Ok(storage)
    }

    /// So that `doctor` on any node shows what a change of the leader would bring.
    async fn collect_failures(&self) {
        loop {
            sleep(COLLECT_INTERVAL).await;
            if self.app.backup_target_status().is_none() {
                continue;
            }

            let own = self.app.cluster.identity().node;
            let members = self.app.cluster.status().members;
            let others = members.iter().map(|member| member.node).filter(|node| *node != own);
            let requests: Vec<_> = others.map(|node| self.fetch_failure(node)).collect();
            let failures = join_all(requests).await.into_iter().flatten().collect();
            self.app.backups.target.update(|status| status.checks.failures = failures);
        }
    }

    async fn fetch_failure(&self, node: NodeId) -> Option<(NodeId, String)> {
        let deadline = Instant::now() + COLLECT_INTERVAL;
        let response = self.app.ask_node(Some(node), &NodeRequest::RestoreCheck, deadline).await;
        let Ok(NodeResponse::RestoreCheck(Some(RestoreCheck { verdict, .. }))) = response else {
            return None;
        };

        verdict.problem().filter(|_| !verdict.is_restorable()).map(|problem| (node, problem.to_owned()))
    }
}

impl Target {
    /// Plans the restore of the newest point as the command does, and reads a sample of the objects that it needs.
    pub(super) async fn check_restore(
        &self,
        cluster: ClusterId,
        leader: &TargetStatus,
    ) -> Result<Verdict, String> {
        let catalog =
            self.read_catalog(Some(&cluster.to_string())).await.map_err(|error| error.to_string())?;
        let stored = leader.stored.map_or(0, |point| point.revision);
        let own = || catalog.histories.iter().filter(|history| history.cluster == cluster);

        let is_current = |history: &&History| {
            find_newest_revision(history) >= stored
                && history.full_backups.iter().any(|full| Some(full) == leader.last_full_backup.as_ref())
        };
        let Some(history) = own().find(is_current) else {
            let found = own().map(find_newest_revision).max();
            return Err(catalog
                .damage
                .first()
                .map_or_else(|| describe_lag(found, stored), ToString::to_string));
        };

        let plan = history.plan(Goal::Newest).map_err(|error| error.to_string())?;
        if let Some(damage) = plan.doubt {
            return Err(damage.to_string());
        }
        self.read_sample(&plan.head).await.map_err(|error| error.to_string())?;

        Ok(find_abandoned(&catalog, history).map_or(Verdict::Restorable, |older| {
            Verdict::BesideOlderCluster(format!(
                "the target also has an older cluster, which this one does not continue: {older}. If this cluster has \
                 started empty by mistake, restore that one. Otherwise delete its directory, or use another prefix"
            ))
        }))
    }
}

fn find_newest_revision(history: &History) -> u64 {
    history.ranges.last().map_or(0, |range| range.to.revision)
}

fn describe_lag(found: Option<u64>, stored: u64) -> String {
    let content =
        found.map_or_else(|| "no backup of this cluster".to_owned(), |it| format!("only revision {it}"));
    format!(
        "the leader has stored revision {stored}, but this node finds {content} in the target: give all nodes the same \
         endpoint, or the same mount"
    )
}

/// A cluster that had stopped when `own` began without a restore, as after the loss of all volumes.
fn find_abandoned<'c>(catalog: &'c Catalog, own: &History) -> Option<&'c History> {
    let began_at = own.head.spans().next().filter(|_| own.origin.restored_from.is_none())?.began_at;
    let is_abandoned = |other: &&History| {
        other.cluster != own.cluster
            && !other.ranges.is_empty()
            && has_ended_by(&other.head.current, began_at)
    };
    catalog.histories.iter().find(is_abandoned)
}

const POLL_INTERVAL: Duration = Duration::from_millis(500);
const CHECK_INTERVAL: Duration = Duration::from_mins(5);
const RETRY_INTERVAL: Duration = Duration::from_secs(20);
const COLLECT_INTERVAL: Duration = Duration::from_secs(5);
