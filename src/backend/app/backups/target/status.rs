//! Tells on every node how much a loss of the cluster would lose now.

use std::sync::{Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use conclave_cluster::LogTime;
use serde::{Deserialize, Serialize};
use tokio::time::Instant;

use super::{Damage, FullBackup, Gap, History, Point, RestoreCheck, RestoreChecks};
use crate::app::App;
use crate::app::nodes::messages::{NodeRequest, NodeResponse};

/// The state of the continuous backup. Sent between nodes: no field can be added after a release.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct TargetStatus {
    pub target: String,
    /// The newest point that can be restored.
    pub stored: Option<Point>,
    pub complete_at: Option<LogTime>,
    /// The age of the oldest change after `stored`; zero if there is none.
    pub unstored_age: Duration,
    pub last_full_backup: Option<FullBackup>,
    /// The oldest point that can be restored.
    pub oldest: Option<Point>,
    pub last_gap: Option<Gap>,
    /// `None` once the target works again.
    pub last_error: Option<String>,
    pub counters: TargetCounters,
    /// Each node keeps its own.
    #[serde(skip)]
    pub checks: RestoreChecks,
}

/// What this node has done since its start.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct TargetCounters {
    pub segments: u64,
    pub full_backups: u64,
    pub bytes: u64,
    pub failures: u64,
    pub gaps: u64,
}

/// What a node knows about the target.
#[derive(Debug, Default)]
pub(in crate::app::backups) struct Shared(Mutex<Option<Known>>);

#[derive(Clone, Debug)]
struct Known {
    status: TargetStatus,
    /// When `status.unstored_age` was true.
    measured_at: Instant,
    /// Whether this node has the setting.
    is_configured: bool,
    /// Why this node could not use the target if it became the leader.
    access_error: Option<String>,
}

impl TargetStatus {
    /// Whether this node has found that it could restore the newest point.
    pub fn is_restorable(&self) -> bool {
        self.stored.is_some() && self.checks.own.as_ref().is_some_and(|check| check.verdict.is_restorable())
    }

    pub(super) fn describe(&mut self, history: &History) {
        self.stored = history.ranges.last().map(|range| range.to);
        self.complete_at = history.ranges.last().map(|range| range.complete_at);
        self.oldest = history.ranges.first().map(|range| range.from);
        self.last_full_backup = history.full_backups.last().cloned();
        self.last_gap = history.gaps.last().copied();
    }

    /// Claims no restorable point, because the target has lost an object.
    pub(super) fn withdraw(&mut self, damage: &Damage) {
        self.stored = None;
        self.complete_at = None;
        self.oldest = None;
        self.last_error.get_or_insert_with(|| format!("{damage}: check the lifecycle rules or the mount"));
    }
}

impl Shared {
    pub(super) fn configure(&self, target: String) {
        let status = TargetStatus { target, ..TargetStatus::default() };
        *self.lock() =
            Some(Known { status, measured_at: Instant::now(), is_configured: true, access_error: None });
    }

    pub(super) fn clear(&self) {
        *self.lock() = None;
    }

    pub(super) fn update(&self, change: impl FnOnce(&mut TargetStatus)) {
        if let Some(known) = self.lock().as_mut() {
            change(&mut known.status);
        }
    }

    pub(super) fn set_access_error(&self, error: Option<String>) {
        if let Some(known) = self.lock().as_mut() {
            known.access_error = error.map(|error| format!("this node cannot use the target: {error}"));
        }
    }

    fn is_configured(&self) -> bool {
        self.lock().as_ref().is_some_and(|known| known.is_configured)
    }

    fn accept(&self, status: TargetStatus) {
        let is_configured = self.is_configured();
        let mut known = self.lock();
        let TargetStatus { counters, checks, .. } = known.as_ref().map_or_default(|it| it.status.clone());
        let access_error = known.take().and_then(|known| known.access_error);
        *known = Some(Known {
            status: TargetStatus { counters, checks, ..status },
            measured_at: Instant::now(),
            is_configured,
            access_error,
        });
    }

    fn lock(&self) -> MutexGuard<'_, Option<Known>> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl Known {
    /// Without news from the leader, any moment since may have brought a change.
    fn estimate_age(&self) -> Duration {
        let silence = self.measured_at.elapsed();
        let is_current = self.status.stored.is_some() && silence < MAX_SILENCE;
        self.status.unstored_age + if is_current { Duration::ZERO } else { silence }
    }
}

impl App {
    /// `None` if neither this node nor the leader has a backup target, and in a test copy.
    pub fn backup_target_status(&self) -> Option<TargetStatus> {
        let known = self.backups.target.lock().clone()?;
        let measured = self.cluster.is_leader().then(|| self.measure_unstored_age(&known.status)).flatten();
        let unstored_age = measured.unwrap_or_else(|| known.estimate_age());
        // The leader's uploads are more recent than its check.
        let access_error = known.access_error.filter(|_| !self.cluster.is_leader());
        let last_error = known.status.last_error.clone().or(access_error);
        Some(TargetStatus { unstored_age, last_error, ..known.status })
    }

    /// The leader's response to other nodes.
    pub(in crate::app) fn own_target_status(&self) -> Option<TargetStatus> {
        self.backup_target_status().filter(|_| self.backups.target.is_configured())
    }

    /// The response to other nodes.
    pub(in crate::app) fn own_restore_check(&self) -> Option<RestoreCheck> {
        self.backup_target_status()?.checks.own
    }

    /// Asks the leader, which may be this node, and drops from the journal what is stored.
    pub(super) async fn refresh_target_status(&self) {
        // Asked by its ID, so that the metric of forwarded writes does not count this.
        let Some(leader) = self.cluster.leader() else { return };
        let shared = &self.backups.target;
        let deadline = Instant::now() + MAX_SILENCE;
        match self.ask_node(Some(leader), &NodeRequest::BackupTarget, deadline).await {
            Ok(NodeResponse::BackupTarget(Some(status))) => shared.accept(*status),
            Ok(NodeResponse::BackupTarget(None) | NodeResponse::Refused { .. }) => {
                if shared.is_configured() {
                    shared.update(|status| status.last_error = Some(LEADER_WITHOUT_TARGET.to_owned()));
                } else {
                    shared.clear();
                }
            }
            Ok(_) | Err(_) => {}
        }

        let stored = shared.lock().as_ref().and_then(|known| known.status.stored);
        if let Some(stored) = stored {
            let before = LogTime(self.cluster.now().0.saturating_sub(JOURNAL_MARGIN_MS));
            self.cluster.journal().trim(stored.revision, before);
        }
    }

    fn measure_unstored_age(&self, status: &TargetStatus) -> Option<Duration> {
        let age_ms = match self.cluster.journal().read(status.stored?, u64::MAX, 1) {
            Some(changes) => {
                changes.first().map_or(0, |change| self.cluster.now().0.saturating_sub(change.point.at.0))
            }
            None => self.cluster.wall_time().0.saturating_sub(status.complete_at?.0),
        };
        Some(Duration::from_millis(age_ms))
    }
}

const MAX_SILENCE: Duration = Duration::from_secs(5);
/// Stored changes stay this long, in case a new leader reads an outdated head.
const JOURNAL_MARGIN_MS: u64 = 30_000;
const LEADER_WITHOUT_TARGET: &str =
    "the leader has no `backup_target`, or runs an older release: upgrade all nodes, and set it on each";

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_status_of_the_leader_does_not_hide_the_error_of_a_follower() {
        let shared = Shared::default();
        shared.configure(String::new());
        shared.set_access_error(Some("denied".to_owned()));

        shared.accept(TargetStatus::default());
        assert!(shared.lock().as_ref().unwrap().access_error.is_some());
    }

    #[tokio::test(start_paused = true)]
    async fn the_age_grows_while_the_leader_is_silent() {
        let status = TargetStatus { stored: Some(Point::default()), ..TargetStatus::default() };
        let known = Known { status, measured_at: Instant::now(), is_configured: true, access_error: None };

        tokio::time::advance(Duration::from_secs(2)).await;
        assert_eq!(known.estimate_age(), Duration::ZERO);
        tokio::time::advance(Duration::from_secs(40)).await;
        assert_eq!(known.estimate_age(), Duration::from_secs(42));
    }
}
