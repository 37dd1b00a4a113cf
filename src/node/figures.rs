//! Reads the metrics of the parts of a node, at each scrape.
//!
//! # Why a weak reference
//! The registry may outlive the node. It must not keep a stopped node's data folder open.

use std::fmt;
use std::sync::{Arc, Weak};
use std::time::Duration;

use conclave_cluster::pki::CertificateFacts;
use conclave_cluster::{
    ApplyTimes, ClockStatus, Cluster, Condition, DiskUsage, LeaseStatus, LogSyncs, LogTime, MemberStatus,
    Role, Status,
};
use prometheus_client::collector::Collector;
use prometheus_client::encoding::{DescriptorEncoder, EncodeMetric, NoLabelSet};
use prometheus_client::metrics::MetricType;
use prometheus_client::metrics::counter::ConstCounter;
use prometheus_client::metrics::gauge::ConstGauge;

use crate::app::App;
use crate::app::backups::BackupStats;
use crate::app::backups::target::TargetStatus;
use crate::app::observer::ObserverStats;
use crate::auth::hasher::HasherStats;
use crate::domain::level;
use crate::http::tls::Tls;
use crate::telemetry::{self, ExportStats};
use crate::tenants::{Tenants, TenantsStats};

/// The parts of a node that have metrics.
pub(super) struct Sources {
    pub(super) cluster: Cluster,
    pub(super) tenants: Tenants,
    pub(super) app: Arc<App>,
    /// The certificate of the HTTP port, if it has one.
    pub(super) tls: Option<Arc<Tls>>,
}

/// Reads the metrics when the registry is scraped.
pub(super) struct Figures(pub(super) Weak<Sources>);

const ROLES: [(Role, &str); 5] = [
    (Role::Learner, "learner"),
    (Role::Follower, "follower"),
    (Role::Candidate, "candidate"),
    (Role::Leader, "leader"),
    (Role::Stopped, "stopped"),
];

impl Collector for Figures {
    fn encode(&self, encoder: DescriptorEncoder<'_>) -> fmt::Result {
        let Some(sources) = self.0.upgrade() else { return Ok(()) };
        let mut page = Page(encoder);
        let status = sources.cluster.status();
        page.raft(&status)?;
        if let Ok(level) = level::of(&sources.cluster.view()) {
            let help = "The feature level of the cluster, which all nodes support";
            page.gauge("conclave_level", help, u64::from(level))?;
        }
        page.members(&status.members)?;
        page.conditions(&status)?;
        page.placement(&status)?;
        page.read_lease(&sources.cluster.lease_status())?;
        page.clocks(&sources.cluster.clocks())?;
        page.certificates(&sources)?;
        page.disk(sources.cluster.disk_usage().unwrap_or_default())?;
        page.syncs(sources.cluster.log_syncs())?;
        page.applies(&sources.cluster.apply_times())?;
        page.spans(telemetry::export_stats())?;
        page.hasher(sources.app.hasher.stats())?;
        page.tenants(sources.tenants.stats())?;
        page.observer(sources.app.observer_stats())?;
        page.backups(sources.app.backup_stats(), sources.cluster.wall_time())?;
        if let Some(target) = sources.app.backup_target_status() {
            page.backup_target(&target)?;
        }
        if let Some(is_confirmed) = sources.app.is_key_copy_confirmed() {
            page.gauge(
                "conclave_key_copy_confirmed",
                "Whether an operator has confirmed an off-site copy of the key that encrypts",
                u64::from(is_confirmed),
            )?;
        }
        page.trails(&sources.app)?;
        page.mails(&sources.app)?;
        page.webhooks(&sources.app)?;
        page.provisioning(&sources.app)?;
        page.ldap_syncs(&sources.app)?;
        page.gauge(
            "conclave_purges_pending",
            "Accounts with obsolete rows that the leader still has to delete",
            count(sources.app.count_pending_purges()),
        )?;
        page.gauge(
            "conclave_verifier_cached_tokens",
            "Access tokens in the signature cache",
            count(sources.app.remembered_tokens()),
        )
    }
}

impl fmt::Debug for Figures {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("Figures")
    }
}

/// Writes one metric after the other.
struct Page<'e>(DescriptorEncoder<'e>);

impl Page<'_> {
    fn raft(&mut self, status: &Status) -> fmt::Result {
        let roles = ROLES.map(|(role, name)| (name, u64::from(status.role == role)));
        self.labelled("conclave_raft_role", "1 for this node's current Raft role", "role", &roles)?;
        let voters = status.members.iter().filter(|member| member.is_voter).count();
        let learners = status.members.len() - voters;
        let members = [("voter", count(voters)), ("learner", count(learners))];
        self.labelled(
            "conclave_raft_members",
            "Members of the cluster, as this node knows them",
            "kind",
            &members,
        )?;
        let behind = status.members.iter().filter_map(|member| member.lag).max();
        let applied = status.applied.map_or(0, |position| position.index);
        for (name, help, value) in [
            (
                "conclave_ready",
                "Whether this node has caught up, knows a leader, and has no condition that makes it step aside",
                u64::from(status.is_ready),
            ),
            ("conclave_raft_term", "Current Raft term", status.term),
            (
                "conclave_raft_leader_known",
                "Whether this node knows a leader",
                u64::from(status.leader.is_some()),
            ),
            ("conclave_raft_last", "Index of the last entry in the Raft log", status.last_index.unwrap_or(0)),
            ("conclave_raft_applied", "Index of the last entry applied", applied),
            (
                "conclave_raft_durable",
                "Index of the last entry that the state on disk includes",
                status.durable_index.unwrap_or(0),
            ),
            (
                "conclave_raft_snapshot",
                "Index of the last entry in the newest snapshot",
                status.snapshot_index.unwrap_or(0),
            ),
            (
                "conclave_raft_lag_max",
                "On a leader: entries that the slowest member has yet to confirm",
                behind.unwrap_or(0),
            ),
            ("conclave_raft_revision", "Commands committed so far", status.revision),
        ] {
            self.gauge(name, help, value)?;
        }
        match status.tolerance {
            Some(tolerance) => self.gauge(
                "conclave_raft_tolerance",
                "On a leader: how many more voters can fail without quorum loss",
                count(tolerance),
            ),
            None => Ok(()),
        }
    }

    /// What the leader knows about each member. Other nodes do not know it and have no such series.
    fn members(&mut self, members: &[MemberStatus]) -> fmt::Result {
        let each = |figure: fn(&MemberStatus) -> Option<u64>| {
            let known =
                members.iter().filter_map(|member| Some((member.node.0.to_string(), figure(member)?)));
            known.collect::<Vec<_>>()
        };
        for (name, help, values) in [
            (
                "conclave_member_lag_entries",
                "On a leader: log entries that a member has yet to confirm",
                each(|member| member.lag),
            ),
            (
                "conclave_member_healthy",
                "On a leader: whether a member is reachable and caught up, and its disk is not stalled",
                each(|member| member.is_healthy.map(u64::from)),
            ),
            (
                "conclave_member_silence_seconds",
                "On a leader: seconds since a member last responded",
                each(|member| member.last_contact.map(|silence| silence.as_secs())),
            ),
        ] {
            if !values.is_empty() {
                let values = values.iter().map(|(node, value)| (node.as_str(), *value)).collect::<Vec<_>>();
                self.labelled(name, help, "node", &values)?;
            }
        }
        Ok(())
    }

    fn conditions(&mut self, status: &Status) -> fmt::Result {
        for (condition, name, help) in [
            (Condition::DiskStalled, "conclave_disk_stalled", "Whether the disk hangs or is very slow"),
            (
                Condition::QuorumLost,
                "conclave_quorum_lost",
                "Whether this node has lost contact with a quorum",
            ),
            (
                Condition::LogOutputBlocked,
                "conclave_log_output_blocked",
                "Whether nothing reads the log output",
            ),
        ] {
            self.gauge(name, help, u64::from(status.conditions.contains(condition)))?;
        }

        let help = "How long the oldest pending write of the Raft log has waited for the disk";
        self.seconds("conclave_disk_wait_seconds", help, status.disk_wait)?;
        let help = "Log lines that were dropped, because the log output was blocked, too slow or closed";
        self.counter("conclave_log_lines_dropped", help, telemetry::log_output().dropped_lines)
    }

    /// Where this node is, and how far from the others.
    fn placement(&mut self, status: &Status) -> fmt::Result {
        let help = "How long the leader may be silent before this node starts an election";
        self.seconds("conclave_raft_election_timeout_seconds", help, status.election_timeout)?;
        let zones = status.zones(|member| member.is_healthy == Some(true));
        if let Some(survives) = zones.survives_any_loss().filter(|_| status.tolerance.is_some()) {
            let help = "On a leader: whether the cluster survives the loss of any one zone";
            self.gauge("conclave_raft_zone_tolerance", help, u64::from(survives))?;
        }

        let Some(own) = status.members.iter().find(|member| member.node == status.node) else {
            return Ok(());
        };
        if let Some(placement) = &own.placement {
            let priority = u64::from(placement.leader_priority);
            self.gauge("conclave_leader_priority", "This node's setting leader_priority", priority)?;
        }
        if let Some(zone) = own.zone() {
            self.labelled("conclave_zone_info", "1 for this node's zone", "zone", &[(zone, 1)])?;
        }

        let name = "conclave_member_round_trip_seconds";
        let help = "The round trip from this node to a member";
        let mut family = self.0.encode_descriptor(name, help, None, MetricType::Gauge)?;
        for (node, round_trip) in &own.round_trips {
            let labels = [("node", node.0)];
            ConstGauge::new(round_trip.as_secs_f64()).encode(family.encode_family(&labels)?)?;
        }
        Ok(())
    }

    fn read_lease(&mut self, status: &LeaseStatus) -> fmt::Result {
        let help = "Whether this node has a valid read lease";
        self.gauge("conclave_read_lease_valid", help, u64::from(status.is_valid))?;

        let help = "Waits that lasted until the read lease of a silent node had expired";
        self.counter("conclave_read_lease_expired_waits", help, status.expired_waits)
    }

    /// Differences of clocks in whole seconds, negative if a clock is behind.
    fn clocks(&mut self, clocks: &ClockStatus) -> fmt::Result {
        let help = "Seconds that the cluster's time is ahead of the majority's clocks";
        let gauge = ConstGauge::new(clocks.time_ahead_ms / 1_000);
        let name = "conclave_cluster_time_ahead_seconds";
        gauge.encode(self.0.encode_descriptor(name, help, None, gauge.metric_type())?)?;
        let help = "Seconds that a member's clock is ahead of the majority's clocks";
        let name = "conclave_member_clock_ahead_seconds";
        let mut family = self.0.encode_descriptor(name, help, None, MetricType::Gauge)?;
        for (node, ahead_ms) in &clocks.members {
            let labels = [("node", node.0)];
            ConstGauge::new(ahead_ms / 1_000).encode(family.encode_family(&labels)?)?;
        }
        Ok(())
    }

    /// Seconds until each certificate expires, by this node's clock; 0 if it has expired.
    fn certificates(&mut self, sources: &Sources) -> fmt::Result {
        let left = |until_ms: u64| until_ms.saturating_sub(sources.app.clock_now().0) / 1000;
        if let Some(own) = sources.cluster.certificate() {
            self.gauge(
                "conclave_certificate_expiry_seconds",
                "Seconds until this node's peer certificate expires; it is renewed automatically",
                left(own.not_after.0),
            )?;
            self.gauge(
                "conclave_authority_expiry_seconds",
                "Seconds until the cluster's CA expires",
                left(own.authority_not_after.0),
            )?;
        }
        let http = sources.tls.as_ref().and_then(|tls| CertificateFacts::of_pem(&tls.certificates()).ok());
        match http {
            Some(http) => self.gauge(
                "conclave_http_certificate_expiry_seconds",
                "Seconds until the TLS certificate of the HTTP port expires; it is not renewed automatically",
                left(http.not_after.0),
            ),
            None => Ok(()),
        }
    }

    fn syncs(&mut self, syncs: LogSyncs) -> fmt::Result {
        self.counter("conclave_log_syncs", "Syncs (fsync) of the Raft log", syncs.count)?;
        let total = ConstCounter::new(syncs.total.as_secs_f64());
        let help = "Time spent syncing the Raft log: each write waits for a sync on a quorum of nodes";
        let name = "conclave_log_sync_seconds";
        total.encode(self.0.encode_descriptor(name, help, None, total.metric_type())?)
    }

    fn applies(&mut self, times: &ApplyTimes) -> fmt::Result {
        let help = "The longest time to apply a log entry in the last one to two minutes: all other writes wait for it";
        self.seconds("conclave_apply_longest_seconds", help, times.longest)?;

        let seconds =
            |bound: Duration| if bound == Duration::MAX { f64::INFINITY } else { bound.as_secs_f64() };
        let buckets: Vec<(f64, u64)> =
            ApplyTimes::BOUNDS.into_iter().map(seconds).zip(times.counts).collect();
        let name = "conclave_apply_duration_seconds";
        let help = "Time to apply a log entry";
        let mut histogram = self.0.encode_descriptor(name, help, None, MetricType::Histogram)?;
        histogram.encode_histogram::<NoLabelSet>(
            times.total.as_secs_f64(),
            times.counts.iter().sum(),
            &buckets,
            None,
        )
    }

    fn spans(&mut self, stats: ExportStats) -> fmt::Result {
        self.counter("conclave_spans_exported", "Spans that the collector accepted", stats.exported)?;
        self.counter("conclave_spans_dropped", "Spans dropped because the queue was full", stats.dropped)?;
        self.counter("conclave_spans_failed", "Spans that the collector did not accept", stats.failed)
    }

    fn disk(&mut self, usage: DiskUsage) -> fmt::Result {
        if let Some(free) = usage.free_bytes {
            self.gauge("conclave_disk_free_bytes", "Free bytes on the disk of the data directory", free)?;
        }
        for (name, help, value) in [
            ("conclave_log_bytes", "Bytes of the Raft log files", usage.log_bytes),
            ("conclave_state_bytes", "Bytes of the files of the state database", usage.state_bytes),
            ("conclave_snapshot_bytes", "Bytes of the snapshots", usage.snapshot_bytes),
            ("conclave_history_bytes", "Bytes of the audit archive files", usage.history_bytes),
        ] {
            self.gauge(name, help, value)?;
        }
        Ok(())
    }

    fn hasher(&mut self, stats: HasherStats) -> fmt::Result {
        self.gauge("conclave_hash_pool_waiting", "Passwords queued for hashing", count(stats.waiting))?;
        self.gauge("conclave_hash_pool_running", "Passwords being hashed", count(stats.running))?;
        self.counter("conclave_hash_pool_done", "Passwords hashed", stats.done)?;
        self.counter(
            "conclave_hash_pool_refused",
            "Passwords rejected because the hash queue was full",
            stats.refused,
        )
    }

    fn tenants(&mut self, stats: TenantsStats) -> fmt::Result {
        for (name, help, value) in [
            ("conclave_tenants_actors", "Accounts with an actor on this node", stats.actors),
            ("conclave_tenants_admitted", "Proposals in flight", stats.admitted),
            ("conclave_tenants_waiting", "Proposals queued in their accounts", stats.waiting),
            ("conclave_tenants_admitted_bytes", "Bytes of the proposals in flight", stats.admitted_bytes),
            ("conclave_tenants_in_flight", "Entries proposed and not yet committed", stats.in_flight),
        ] {
            self.gauge(name, help, count(value))?;
        }
        self.counter("conclave_tenants_refused", "Proposals rejected as busy", stats.refused)?;
        self.counter("conclave_tenants_crashes", "Actors that crashed", stats.crashes)
    }

    fn observer(&mut self, stats: ObserverStats) -> fmt::Result {
        self.gauge(
            "conclave_observations_waiting",
            "Audit records of checks and denials that are not written yet",
            count(stats.waiting),
        )?;
        self.counter(
            "conclave_observations_written",
            "Audit records of checks and denials written",
            stats.written,
        )?;
        self.counter(
            "conclave_observations_lost",
            "Audit records of checks and denials that were dropped",
            stats.lost,
        )
    }

    /// Reports the age only after the first backup, so that no alert fires for an age that does not exist.
    fn backups(&mut self, stats: BackupStats, now: LogTime) -> fmt::Result {
        if let Some(last) = stats.last_success {
            let age = now.0.saturating_sub(last.0) / 1_000;
            self.gauge(
                "conclave_backup_age_seconds",
                "Seconds since the newest backup of this node or in the backup target",
                age,
            )?;
            self.gauge(
                "conclave_backup_last_success_timestamp_seconds",
                "Unix time of the newest backup of this node or in the backup target",
                last.0 / 1_000,
            )?;
        }
        self.counter("conclave_backup_saved", "Backups saved by the schedule", stats.saved)?;
        self.counter("conclave_backup_failures", "Scheduled backups that failed", stats.failed)
    }

    fn backup_target(&mut self, status: &TargetStatus) -> fmt::Result {
        self.seconds(
            "conclave_backup_unstored_age_seconds",
            "Age of the oldest change that is not in the backup target, 0 if there is none",
            status.unstored_age,
        )?;
        self.gauge(
            "conclave_backup_target_failing",
            "Whether the continuous backup reports an error",
            u64::from(status.last_error.is_some()),
        )?;
        self.gauge(
            "conclave_backup_restorable",
            "Whether this node's last check found that it could restore the newest point",
            u64::from(status.is_restorable()),
        )?;

        let counters = status.counters;
        self.counter("conclave_backup_target_segments", "Log segments stored", counters.segments)?;
        self.counter("conclave_backup_target_full_backups", "Full backups stored", counters.full_backups)?;
        self.counter("conclave_backup_target_bytes", "Bytes stored in the backup target", counters.bytes)?;
        self.counter(
            "conclave_backup_target_failures",
            "Failed uses of the backup target",
            counters.failures,
        )?;
        self.counter("conclave_backup_target_gaps", "Gaps in the stored log", counters.gaps)
    }

    /// The state of the files is known only if audit records leave the memory, and after the node's first check of
    /// them. A broken disk may prevent this check, so the number of waiting audit logs is always reported.
    fn trails(&mut self, app: &App) -> fmt::Result {
        self.gauge(
            "conclave_history_waiting_trails",
            "On a leader: audit logs whose old records stay in memory, because no quorum has archived them",
            app.waiting_trails(),
        )?;
        let Some(status) = app.trail_status() else { return Ok(()) };
        self.gauge(
            "conclave_history_missing_files",
            "Audit archive files that this node has yet to copy from others",
            status.lacks,
        )?;
        self.gauge(
            "conclave_history_lost_files",
            "Audit archive files that are lost on all nodes",
            status.lost,
        )
    }

    /// All nodes know the queued mails. Only the node that sent a mail counts it as sent or failed.
    fn mails(&mut self, app: &App) -> fmt::Result {
        let rows = app.cluster.view();
        let status = app.mail_status(&rows).unwrap_or_default();
        let age_ms = status.oldest_queued_at.map_or(0, |since| app.now(&rows).0.saturating_sub(since.0));
        self.gauge("conclave_mails_queued", "Emails in the queue", count(status.queued))?;
        self.gauge(
            "conclave_mail_oldest_seconds",
            "Age in seconds of the oldest queued email, 0 if the queue is empty",
            age_ms / 1_000,
        )?;
        let (sent, failed) = app.mail_counts();
        self.counter("conclave_mails_sent", "Emails that the SMTP server accepted from this node", sent)?;
        self.counter("conclave_mails_failed", "Emails that this node failed to deliver permanently", failed)
    }

    fn webhooks(&mut self, app: &App) -> fmt::Result {
        let (taken, not_taken) = app.webhook_counts();
        self.counter("conclave_webhook_events", "Webhook events that this node delivered", taken)?;
        self.counter("conclave_webhook_failures", "Failed webhook delivery attempts", not_taken)
    }

    /// All nodes know the waiting deactivations. Only the node that sent a request counts it.
    fn provisioning(&mut self, app: &App) -> fmt::Result {
        self.gauge(
            "conclave_provisioning_oldest_deactivation_seconds",
            "Age in seconds of the oldest deactivation that an application has not confirmed, 0 if none waits",
            app.oldest_deactivation_seconds(),
        )?;

        let help = "SCIM requests that this node sent to applications";
        let mut family =
            self.0.encode_descriptor("conclave_provisioning_requests", help, None, MetricType::Counter)?;
        for (outcome, number) in app.count_provisioning_requests() {
            let labels = [("outcome", outcome)];
            ConstCounter::new(number).encode(family.encode_family(&labels)?)?;
        }
        Ok(())
    }

    fn ldap_syncs(&mut self, app: &App) -> fmt::Result {
        let ages = app.measure_ldap_syncs();
        self.gauge(
            "conclave_ldap_sync_age_seconds",
            "Greatest age in seconds of the last complete sync among LDAP providers with scheduled syncs, 0 without any",
            ages.oldest_seconds,
        )?;
        self.gauge(
            "conclave_ldap_stale_providers",
            "LDAP providers without a complete sync for three intervals, or for their maximum sync age",
            ages.stale,
        )
    }

    fn gauge(&mut self, name: &str, help: &str, value: u64) -> fmt::Result {
        let gauge = ConstGauge::new(value);
        gauge.encode(self.0.encode_descriptor(name, help, None, gauge.metric_type())?)
    }

    fn seconds(&mut self, name: &str, help: &str, value: Duration) -> fmt::Result {
        let gauge = ConstGauge::new(value.as_secs_f64());
        gauge.encode(self.0.encode_descriptor(name, help, None, gauge.metric_type())?)
    }

    fn counter(&mut self, name: &str, help: &str, value: u64) -> fmt::Result {
        let counter = ConstCounter::new(value);
        counter.encode(self.0.encode_descriptor(name, help, None, counter.metric_type())?)
    }

    fn labelled(&mut self, name: &str, help: &str, label: &str, values: &[(&str, u64)]) -> fmt::Result {
        let mut family = self.0.encode_descriptor(name, help, None, MetricType::Gauge)?;
        for (value, number) in values {
            let labels = [(label, *value)];
            ConstGauge::new(*number).encode(family.encode_family(&labels)?)?;
        }
        Ok(())
    }
}

fn count(number: usize) -> u64 {
    u64::try_from(number).unwrap_or(u64::MAX)
}
