//! The cluster as this node sees it, for operators of this machine.

use std::collections::BTreeMap;
use std::time::Duration;

use serde::Serialize;
use tokio::time::Instant;
use utoipa::ToSchema;

use super::{Api, Call, Operation, route};
use crate::access::Operator;
use crate::app::nodes::messages::Seen;
use crate::app::nodes::report::Reported;
use crate::app::trails::TrailStatus;
use crate::clock::LogTime;
use crate::domain::node::{self, MemberRole, Node, NodeNumber};
use crate::fields::Rfc3339;
use crate::handler::Shown;
use crate::http::problem::Problem;
use conclave_cluster::{Condition, MemberStatus, Role, Status};

pub(super) fn operations() -> Vec<Operation> {
    vec![
        route!(GET "/v1/cluster/members" => members)
            .local("listMembers", "Shows the members of the cluster")
            .about("Works without a leader too. If a member does not respond within two seconds, some fields are \
                missing."),
    ]
}

#[derive(Serialize, ToSchema)]
#[schema(as = Cluster)]
struct MembersView {
    /// The cluster ID.
    cluster: String,
    /// The ID of the node that responds.
    node: u64,
    /// That node's Raft role: `leader`, `follower`, `candidate`, `learner` or `stopped`.
    role: &'static str,
    /// The ID of the leader, if the node knows one.
    leader: Option<u64>,
    /// The current Raft term.
    term: u64,
    /// The index of the last Raft log entry that this node has applied.
    applied: u64,
    /// The revision that this node has applied.
    revision: u64,
    /// Digest of the whole state at that revision, in hex: equal on all nodes.
    digest: String,
    /// The index of the last Raft log entry that the state on disk includes.
    durable: u64,
    /// The number of voters.
    voters: usize,
    /// How many more voters can fail without quorum loss. Missing while there is no leader.
    tolerance: Option<usize>,
    /// Whether the cluster keeps its quorum if all nodes of any one zone fail now. Missing while there is no leader, and
    /// if no voter has a zone.
    survives_zone_loss: Option<bool>,
    /// How long the leader may be silent before this node starts an election. It follows the round trips between voters.
    election_timeout_ms: u64,
    /// Why this node is no longer a member, if the others reject it.
    refused: Option<String>,
    /// All members of the cluster.
    members: Vec<MemberView>,
}

#[derive(Serialize, ToSchema)]
#[schema(as = Member)]
struct MemberView {
    /// The node ID.
    node: u64,
    /// Whether the node is a Raft voter, not a learner.
    is_voter: bool,
    /// The intended role: `voter` or `learner`. Missing if it is not recorded yet.
    wanted: Option<&'static str>,
    /// Whether its removal is in progress.
    is_leaving: bool,
    /// The node that is removed once this one has replaced it.
    replaces: Option<u64>,
    /// The host and port for Raft connections.
    peer_addr: String,
    /// The URL of the node's HTTP API.
    api_url: String,
    /// The release that it runs, if it responds.
    version: Option<String>,
    /// How many Raft log entries it is behind the leader.
    lag: Option<u64>,
    /// Milliseconds since it last responded to the leader.
    last_contact_ms: Option<u64>,
    /// Whether it is reachable and caught up, and its disk is not stalled.
    is_healthy: Option<bool>,
    /// The problems that it reports: `disk_stalled`, `quorum_lost`, `disk_full` or `log_output_blocked`.
    conditions: Vec<&'static str>,
    /// Its setting `zone`. Missing if it has none, or has not responded since this node started.
    zone: Option<String>,
    /// Its setting `leader_priority`, from 0 to 100. Missing if it has not responded since this node started.
    leader_priority: Option<u8>,
    /// Its round trips to the other members, as it last reported them.
    round_trips: Vec<RoundTripView>,
    /// When its peer certificate expires (RFC 3339), if it responds.
    certificate_expires_at: Option<Rfc3339>,
    /// The number of audit archive files that it has yet to copy from other nodes.
    missing_files: Option<u64>,
    /// The number of audit archive files that no member has: their records are lost.
    lost_files: Option<u64>,
}

#[derive(Serialize, ToSchema)]
#[schema(as = RoundTrip)]
struct RoundTripView {
    /// The ID of the other member.
    node: u64,
    /// The median of the last pings.
    microseconds: u64,
}

/// Data about the members beside the membership itself.
struct Known {
    seen: Option<Vec<Seen>>,
    reports: Vec<Reported>,
    trails: BTreeMap<u64, Option<TrailStatus>>,
    rows: Vec<(NodeNumber, Node)>,
}

impl MemberView {
    fn new(member: &MemberStatus, leader: Option<u64>, known: &Known) -> Self {
        let node = member.node.0;
        let seen = known.seen.iter().flatten().find(|seen| seen.node == node);
        let report = known.reports.iter().find(|reported| reported.node == node);
        let report = report.and_then(|reported| reported.report.as_ref().ok());
        let row = known.rows.iter().find(|(number, _)| number.0 == node).map(|(_, row)| row);
        let trails = known.trails.get(&node).copied().flatten();
        let is_leader = leader == Some(node);
        let round_trips = member.round_trips.iter().map(|(other, round_trip)| RoundTripView {
            node: other.0,
            microseconds: u64::try_from(round_trip.as_micros()).unwrap_or(u64::MAX),
        });
        Self {
            node,
            is_voter: member.is_voter,
            wanted: row.map(|row| role_of(row.role)),
            is_leaving: row.is_some_and(Node::is_removed),
            replaces: row.and_then(|row| row.replaces).map(|node| node.0),
            peer_addr: member.member.peer_addr.clone(),
            api_url: member.member.api_url.clone(),
            version: report.map(|report| report.version.clone()),
            lag: if is_leader { Some(0) } else { seen.and_then(|seen| seen.lag) },
            last_contact_ms: if is_leader { Some(0) } else { seen.and_then(|seen| seen.contact_ms) },
            is_healthy: seen.and_then(|seen| seen.is_healthy),
            conditions: member.conditions.iter().map(Condition::name).collect(),
            zone: member.zone().map(str::to_owned),
            leader_priority: member.placement.as_ref().map(|placement| placement.leader_priority),
            round_trips: round_trips.collect(),
            certificate_expires_at: report
                .map(|report| Rfc3339::from(LogTime(report.certificate_expires_ms))),
            missing_files: trails.map(|status| status.lacks),
            lost_files: trails.map(|status| status.lost),
        }
    }
}

impl MembersView {
    fn new(status: &Status, known: &Known) -> Self {
        let role = match status.role {
            Role::Learner => "learner",
            Role::Follower => "follower",
            Role::Candidate => "candidate",
            Role::Leader => "leader",
            Role::Stopped => "stopped",
        };
        let leader = status.leader.as_ref().map(|leader| leader.node.0);
        let members: Vec<MemberView> =
            status.members.iter().map(|member| MemberView::new(member, leader, known)).collect();
        let voters = members.iter().filter(|member| member.is_voter).count();
        let healthy =
            members.iter().filter(|member| member.is_voter && member.is_healthy == Some(true)).count();
        Self {
            cluster: status.cluster.to_string(),
            node: status.node.0,
            role,
            leader,
            term: status.term,
            applied: status.applied.map_or(0, |position| position.index),
            revision: status.revision,
            digest: format!("{:032x}", status.digest),
            durable: status.durable_index.unwrap_or_default(),
            voters,
            tolerance: known.seen.is_some().then(|| healthy.saturating_sub(voters / 2 + 1)),
            survives_zone_loss: known
                .seen
                .as_ref()
                .and_then(|seen| Seen::zones(seen, status).survives_any_loss()),
            election_timeout_ms: u64::try_from(status.election_timeout.as_millis()).unwrap_or(u64::MAX),
            refused: status.refused.clone(),
            members,
        }
    }
}

/// `voter` or `learner`.
pub(super) const fn role_of(role: MemberRole) -> &'static str {
    match role {
        MemberRole::Voter => "voter",
        MemberRole::Learner => "learner",
    }
}

/// Reports what this node knows, and what the other nodes answer within two seconds. It needs no leader, because
/// operators ask most when there is none.
async fn members(_: Operator, api: &Api, call: &Call) -> Result<Shown<MembersView>, Problem> {
    let deadline = call.context.deadline.min(Instant::now() + REPORT_TIMEOUT);
    let (seen, reports, trails) = tokio::join!(
        api.app.seen_members(deadline),
        api.app.reports(deadline),
        api.app.trail_statuses(deadline)
    );
    let rows = node::list(&api.app.cluster.view())?;
    let status = api.app.cluster.status();
    let known = Known { seen, reports, trails, rows };
    Ok(Shown::new(status.revision, &MembersView::new(&status, &known)))
}

const REPORT_TIMEOUT: Duration = Duration::from_secs(2);
