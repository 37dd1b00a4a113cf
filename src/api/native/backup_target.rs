//! The status of the continuous backup, for operators.

use serde::Serialize;
use utoipa::ToSchema;

use super::{Api, Operation, route};
use crate::access::Operator;
use crate::app::backups::target::{Point, TargetStatus};
use crate::app::console::cluster_health::{Health, of_backup_target};
use crate::fields::Rfc3339;
use crate::handler::Shown;
use crate::http::problem::Problem;

pub(super) fn operations() -> Vec<Operation> {
    vec![
        route!(GET "/v1/cluster/backup-target" => show)
            .local("getBackupStatus", "Shows the status of the continuous backup")
            .about("Shows what the leader last reported, and the last restore check, without reading the target. Works without a leader too."),
    ]
}

#[derive(Serialize, ToSchema)]
#[schema(as = BackupStatus)]
struct BackupStatusView {
    /// `null` if neither this node nor the leader has a `backup_target`, and in a test copy.
    target: Option<BackupTargetView>,
}

/// The state of a backup target.
#[derive(Serialize, ToSchema)]
#[schema(as = BackupTarget)]
struct BackupTargetView {
    /// The bucket or directory. Empty if its settings cannot be used.
    location: String,
    /// `ok`, `warn` or `fail`, as in `conclave doctor`.
    health: &'static str,
    /// The age of the oldest change that is not stored, or 0. It also grows while the leader is silent. Without `newest`, more may be lost.
    unstored_age_ms: u64,
    /// The oldest point that can be restored.
    oldest: Option<BackupPointView>,
    /// The newest point that can be restored. `null` before the first full backup, and until the target has been reached.
    newest: Option<BackupPointView>,
    /// The target has every change that was acknowledged before this time (RFC 3339).
    complete_at: Option<Rfc3339>,
    /// The newest full backup in the target.
    last_full_backup: Option<FullBackupView>,
    /// The newest gap within the retention.
    last_gap: Option<BackupGapView>,
    /// The cause of the current failure, for people. `null` once the target works again.
    error: Option<String>,
    /// This node's last attempt to plan a restore from its own settings, and to read from the target. `null` before the first.
    restore_check: Option<RestoreCheckView>,
}

/// Whether a restore would work.
#[derive(Serialize, ToSchema)]
#[schema(as = RestoreCheck)]
struct RestoreCheckView {
    /// When this node checked (RFC 3339).
    checked_at: Rfc3339,
    /// Whether this node could restore all that the leader had stored.
    restorable: bool,
    /// What this node or another one has found, and what to do, for people.
    problem: Option<String>,
}

/// A point that can be restored.
#[derive(Serialize, ToSchema)]
#[schema(as = BackupPoint)]
struct BackupPointView {
    /// The revision of the data.
    revision: u64,
    /// The time of that revision (RFC 3339).
    at: Rfc3339,
}

/// A full backup in a target.
#[derive(Serialize, ToSchema)]
#[schema(as = FullBackup)]
struct FullBackupView {
    /// The revision of the data.
    revision: u64,
    /// When it was saved (RFC 3339).
    created_at: Rfc3339,
    /// Its size in bytes.
    size_bytes: u64,
}

/// A period in which no point can be restored.
#[derive(Serialize, ToSchema)]
#[schema(as = BackupGap)]
struct BackupGapView {
    /// When it began (RFC 3339).
    since: Rfc3339,
    /// When a full backup closed it (RFC 3339). `null` while it is open.
    until: Option<Rfc3339>,
}

impl From<TargetStatus> for BackupTargetView {
    fn from(status: TargetStatus) -> Self {
        let health = match of_backup_target(&status) {
            Health::Good => "ok",
            Health::Warning => "warn",
            Health::Bad => "fail",
        };
        let view_of = |point: Point| BackupPointView { revision: point.revision, at: point.at.into() };
        let restore_check = status.checks.own.as_ref().map(|check| RestoreCheckView {
            checked_at: check.at.into(),
            restorable: status.is_restorable(),
            problem: status.checks.describe_problem(),
        });

        Self {
            restore_check,
            location: status.target,
            health,
            unstored_age_ms: u64::try_from(status.unstored_age.as_millis()).unwrap_or(u64::MAX),
            oldest: status.oldest.map(view_of),
            newest: status.stored.map(view_of),
            complete_at: status.complete_at.map(Rfc3339::from),
            last_full_backup: status.last_full_backup.map(|full| FullBackupView {
                revision: full.point.revision,
                created_at: full.created.into(),
                size_bytes: full.bytes,
            }),
            last_gap: status.last_gap.map(|gap| BackupGapView {
                since: gap.since.into(),
                until: gap.until.map(|point| point.at.into()),
            }),
            error: status.last_error,
        }
    }
}

async fn show(_: Operator, api: &Api) -> Result<Shown<BackupStatusView>, Problem> {
    let target = api.app.backup_target_status().map(BackupTargetView::from);
    Ok(Shown::new(api.app.cluster.status().revision, &BackupStatusView { target }))
}
