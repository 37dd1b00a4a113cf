//! Collects the state of all members. Each member reports its own.

use std::collections::BTreeMap;
use std::time::Duration;

use conclave_cluster::{NodeId, Unavailable};
use futures_util::future::join_all;
use tokio::time::Instant;

use super::messages::{NodeRequest, NodeResponse, Report};
use super::{App, Failure, said};
use crate::domain::Read;
use crate::domain::level::RELEASE;
use crate::domain::node::{self, MemberRole, NodeNumber};

/// The report of a node, or why it did not respond.
#[derive(Clone, Debug)]
pub struct Reported {
    pub node: u64,
    pub report: Result<Report, String>,
    /// The duration of the request. The node read its clock at some time in between.
    pub round_trip: Duration,
    /// How far the node's clock is ahead of this node's, in milliseconds; negative if it is behind. Exact to half the round
    /// trip.
    pub clock_ahead_ms: Option<i64>,
}

impl App {
    /// Whether this node has its final role: a voter, or a permanent learner.
    ///
    /// # Errors
    /// If a row is damaged.
    pub fn has_place(&self, rows: &dyn Read) -> Result<bool, Failure> {
        let own = self.cluster.identity().node;
        if self.is_voter(own.0) {
            return Ok(true);
        }
        let row = node::find(rows, NodeNumber(own.0))?;
        Ok(row.is_some_and(|row| row.value.role == MemberRole::Learner))
    }

    /// The state of this node.
    pub async fn report(&self) -> Report {
        let status = self.cluster.status();
        let certificate = self.cluster.certificate();
        let syncs = self.cluster.log_syncs();
        let usage = self.cluster.measure_disk().await;
        Report {
            node: status.node.0,
            version: RELEASE.to_owned(),
            now_ms: self.clock.now().0,
            uptime_s: self.started.elapsed().as_secs(),
            applied: status.applied.map_or(0, |position| position.index),
            revision: status.revision,
            digest: format!("{:032x}", status.digest),
            certificate_expires_ms: certificate.as_ref().map_or(0, |own| own.not_after.0),
            certificate_serial: certificate.map_or_default(|own| own.serial),
            sync_us: (syncs.count > 0).then(|| u64::try_from(syncs.last.as_micros()).unwrap_or(u64::MAX)),
            disk_free_bytes: usage.and_then(|usage| usage.free_bytes),
            open_files: open_files(),
            disk_used_bytes: usage.map(|usage| {
                usage.log_bytes.saturating_add(usage.state_bytes).saturating_add(usage.history_bytes)
            }),
        }
    }

    /// Asks every member for its report. A member that does not respond within two seconds is reported as silent.
    pub async fn reports(&self, deadline: Instant) -> Vec<Reported> {
        let until = deadline.min(Instant::now() + ANSWER);
        let members: Vec<NodeId> = self.cluster.status().members.iter().map(|member| member.node).collect();
        join_all(members.into_iter().map(|node| async move {
            let (begun, at_begin) = (Instant::now(), self.clock.now());
            let report = match self.ask_node(Some(node), &NodeRequest::Report, until).await {
                Ok(NodeResponse::Report(report)) => Ok(*report),
                Ok(NodeResponse::NotNow { reason }) => Err(reason),
                Ok(other) => Err(said(&super::requests::refusal(other))),
                Err(Failure::Unavailable(_)) => Err("does not respond".to_owned()),
                Err(failure) => Err(said(&failure)),
            };
            let round_trip = begun.elapsed();
            let half_ms = u64::try_from(round_trip.as_millis() / 2).unwrap_or(u64::MAX);
            let here_ms = at_begin.0.saturating_add(half_ms);
            let clock_ahead_ms = report.as_ref().ok().map(|report| ahead(report.now_ms, here_ms));
            Reported { node: node.0, report, round_trip, clock_ahead_ms }
        }))
        .await
    }

    /// Whether a member that serves has yet to apply this revision. One that is reachable and responds late counts too: the log
    /// may fill its link.
    pub async fn has_member_behind(&self, revision: u64) -> bool {
        let until = Instant::now() + ANSWER;
        let members = self.cluster.status().members;
        let serving = members.iter().filter(|member| member.is_reachable && member.conditions.is_empty());
        let requests = serving.map(|member| self.ask_node(Some(member.node), &NodeRequest::Report, until));

        join_all(requests).await.into_iter().any(|response| match response {
            Ok(NodeResponse::Report(report)) => report.revision < revision,
            Err(Failure::Unavailable(Unavailable::Timeout { .. })) => true,
            Ok(_) | Err(_) => false,
        })
    }

    /// The file of breached passwords on each member that responds and whose release supports such files.
    pub async fn breached_password_files(&self, deadline: Instant) -> BTreeMap<u64, Option<String>> {
        let until = deadline.min(Instant::now() + ANSWER);
        let members = self.cluster.status().members.iter().map(|member| member.node).collect();
        let mut files = BTreeMap::new();
        for (node, answer) in self.ask_nodes(members, &NodeRequest::BreachedPasswords, until).await {
            if let NodeResponse::BreachedPasswords { file } = answer {
                files.insert(node.0, file);
            }
        }
        files
    }
}

/// The difference of two times, limited to the range of `i64`.
fn ahead(there_ms: u64, here_ms: u64) -> i64 {
    let far = i64::try_from(there_ms.abs_diff(here_ms)).unwrap_or(i64::MAX);
    if there_ms >= here_ms { far } else { -far }
}

/// The maximum number of files and connections that this process may have open; `None` without a limit.
pub fn open_files() -> Option<u64> {
    rustix::process::getrlimit(rustix::process::Resource::Nofile).current
}

const ANSWER: Duration = Duration::from_secs(2);
