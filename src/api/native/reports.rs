//! Status reports of all nodes, each from the node itself. For operators.

use serde::Serialize;
use utoipa::ToSchema;

use super::{Api, Call, Operation, route};
use crate::access::Operator;
use crate::app::nodes::report::Reported;
use crate::clock::LogTime;
use crate::domain::AccountId;
use crate::domain::restore::{self, Pending};
use crate::fields::Rfc3339;
use crate::handler::Shown;
use crate::http::problem::Problem;

pub(super) fn operations() -> Vec<Operation> {
    vec![
        route!(GET "/v1/cluster/reports" => reports)
            .local("listReports", "Shows a diagnostic report of each node")
            .about("Works without a leader too. Members that do not respond within two seconds have none."),
    ]
}

#[derive(Serialize, ToSchema)]
#[schema(as = Reports)]
struct ReportsView {
    /// The ID of the node that collected the reports.
    node: u64,
    /// Milliseconds that the cluster's time, which decides all expiry, is ahead of the clocks of a majority of the
    /// voters; negative if behind.
    time_ahead_ms: i64,
    /// One report for each member.
    reports: Vec<ReportView>,
    /// What waits for an administrator, as after a restore. `null` if the node could not read it.
    pending: Option<PendingView>,
    /// Whether an operator has confirmed a copy of the key that this node encrypts with. Absent under `conclave dev`, in a
    /// test copy, and until an upgrade from 0.6.0 is complete.
    #[serde(skip_serializing_if = "Option::is_none")]
    key_copy_confirmed: Option<bool>,
}

/// What waits for an administrator, in all accounts.
#[derive(Serialize, ToSchema)]
#[schema(as = PendingWork)]
struct PendingView {
    /// The number of enabled SCIM directories without a valid key.
    directories_without_key: u64,
    /// The first five of them, as `ACCOUNT/NAME`.
    first_directories: Vec<String>,
    /// The number of webhooks that are still paused after a restore.
    paused_webhooks: u64,
    /// The number of applications with provisioned users that are disabled, paused, or sent only removals.
    stopped_provisioning: u64,
    /// Whether the cluster is a test copy, in which nobody needs to act on these.
    is_test_copy: bool,
}

#[derive(Serialize, ToSchema)]
#[schema(as = Report)]
struct ReportView {
    /// The node ID.
    node: u64,
    /// Why the node sent no report, if it did not.
    silent: Option<String>,
    /// The round-trip time of the request to it, in milliseconds.
    round_trip_ms: u64,
    /// Milliseconds that its clock is ahead of that of the collecting node, negative if behind; accurate to half the
    /// round trip.
    clock_ahead_ms: Option<i64>,
    /// The release it runs.
    version: Option<String>,
    /// Seconds since it was started.
    uptime_s: Option<u64>,
    /// The index of the last Raft log entry that it has applied.
    applied: Option<u64>,
    /// The revision that it has applied.
    revision: Option<u64>,
    /// Digest of its whole state at that revision, in hex: equal on all nodes.
    digest: Option<String>,
    /// When its peer certificate expires (RFC 3339).
    certificate_expires_at: Option<Rfc3339>,
    /// How long the last sync of its log took, in microseconds.
    sync_us: Option<u64>,
    /// Free bytes on the disk of its data directory.
    disk_free_bytes: Option<u64>,
    /// Bytes that its data occupies on disk.
    disk_used_bytes: Option<u64>,
    /// The open file limit of its process.
    open_files: Option<u64>,
    /// The size and checksum of its breached password file; `none` if it has none.
    breached_passwords: Option<String>,
}

impl From<Reported> for ReportView {
    fn from(reported: Reported) -> Self {
        let (report, silent) = match reported.report {
            Ok(report) => (Some(report), None),
            Err(reason) => (None, Some(reason)),
        };
        let certificate = report.as_ref().map(|report| Rfc3339::from(LogTime(report.certificate_expires_ms)));
        Self {
            node: reported.node,
            silent,
            round_trip_ms: u64::try_from(reported.round_trip.as_millis()).unwrap_or(u64::MAX),
            clock_ahead_ms: reported.clock_ahead_ms,
            uptime_s: report.as_ref().map(|report| report.uptime_s),
            applied: report.as_ref().map(|report| report.applied),
            revision: report.as_ref().map(|report| report.revision),
            sync_us: report.as_ref().and_then(|report| report.sync_us),
            disk_free_bytes: report.as_ref().and_then(|report| report.disk_free_bytes),
            disk_used_bytes: report.as_ref().and_then(|report| report.disk_used_bytes),
            open_files: report.as_ref().and_then(|report| report.open_files),
            breached_passwords: None,
            certificate_expires_at: certificate,
            version: report.as_ref().map(|report| report.version.clone()),
            digest: report.map(|report| report.digest),
        }
    }
}

async fn reports(_: Operator, api: &Api, call: &Call) -> Result<Shown<ReportsView>, Problem> {
    let deadline = call.context.deadline;
    let (reports, mut files) =
        tokio::join!(api.app.reports(deadline), api.app.breached_password_files(deadline));
    let view_of = |reported: Reported| {
        let file = files.remove(&reported.node);
        let breached_passwords = file.map(|file| file.unwrap_or_else(|| "none".to_owned()));
        ReportView { breached_passwords, ..reported.into() }
    };
    let status = api.app.cluster.status();
    let view = ReportsView {
        node: status.node.0,
        time_ahead_ms: api.app.cluster.clocks().time_ahead_ms,
        reports: reports.into_iter().map(view_of).collect(),
        pending: find_pending(api).await,
        key_copy_confirmed: api.app.is_key_copy_confirmed(),
    };
    Ok(Shown::new(status.revision, &view))
}

async fn find_pending(api: &Api) -> Option<PendingView> {
    let view = api.app.cluster.view();
    let now = api.app.now(&view);

    let pending =
        api.app.scans.run(AccountId::CLUSTER, move || restore::find_pending(&view, now)).await.ok()?.ok()?;
    let Pending {
        directories_without_key,
        first_directories,
        paused_webhooks,
        stopped_provisioning,
        is_test_copy,
    } = pending;
    Some(PendingView {
        directories_without_key,
        first_directories,
        paused_webhooks,
        stopped_provisioning,
        is_test_copy,
    })
}
