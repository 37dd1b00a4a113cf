//! `conclave node members`: lists the members of the cluster and their state.

use conclave_cluster::{Condition, NodeId, ZonedMember, Zones};
use serde::Deserialize;

use super::{Failure, operator, say};
use crate::config::Config;

/// The answer of `GET /v1/cluster/members`. Further JSON members are ignored here, but `--json` prints them.
#[derive(Debug, Deserialize)]
pub(super) struct Members {
    /// The node that answers.
    pub(super) node: u64,
    /// The node that leads, if there is one.
    pub(super) leader: Option<u64>,
    pub(super) voters: usize,
    pub(super) tolerance: Option<usize>,
    /// Releases before 0.6 do not report these two.
    pub(super) survives_zone_loss: Option<bool>,
    pub(super) election_timeout_ms: Option<u64>,
    pub(super) refused: Option<String>,
    #[serde(rename = "members")]
    pub(super) all: Vec<Member>,
}

#[derive(Debug, Deserialize)]
pub(super) struct Member {
    pub(super) node: u64,
    pub(super) is_voter: bool,
    pub(super) wanted: Option<String>,
    pub(super) is_leaving: bool,
    pub(super) replaces: Option<u64>,
    pub(super) peer_addr: String,
    pub(super) api_url: String,
    pub(super) version: Option<String>,
    pub(super) lag: Option<u64>,
    pub(super) last_contact_ms: Option<u64>,
    pub(super) is_healthy: Option<bool>,
    /// Earlier releases do not report it.
    pub(super) missing_files: Option<u64>,
    pub(super) lost_files: Option<u64>,
    #[serde(default)]
    conditions: Vec<String>,
    zone: Option<String>,
    leader_priority: Option<u8>,
    #[serde(default)]
    round_trips: Vec<RoundTrip>,
}

#[derive(Debug, Deserialize)]
struct RoundTrip {
    node: u64,
    microseconds: u64,
}

impl Member {
    pub(super) fn conditions(&self) -> impl Iterator<Item = Condition> {
        Condition::ALL
            .into_iter()
            .filter(|condition| self.conditions.iter().any(|name| name == condition.name()))
    }

    /// Whether it reports that another member does not respond. A release before 0.6 reports nothing.
    pub(super) fn misses(&self, node: u64) -> bool {
        !self.round_trips.is_empty() && self.round_trips.iter().all(|round_trip| round_trip.node != node)
    }
}

pub(super) const PATH: &str = "/v1/cluster/members";

/// Requests the members from the node of these settings, and prints them.
pub(super) async fn print(config: &Config, json: bool) -> Result<(), Failure> {
    let answer = operator::ask(config, "GET", PATH).await?;
    if json {
        say(answer.trim_end());
        return Ok(());
    }
    let members: Members = operator::read(&answer)?;
    say(table(&members).trim_end());
    Ok(())
}

/// Requests the members from the node of these settings.
pub(super) async fn fetch(config: &Config) -> Result<Members, Failure> {
    operator::read(&operator::ask(config, "GET", PATH).await?)
}

impl Members {
    /// One line with the number of voters, and how many of them may fail.
    pub(super) fn summary(&self) -> String {
        let voters = self.voters;
        let noun = if voters == 1 { "voter" } else { "voters" };
        let of_voters = self.all.iter().filter(|member| member.is_voter);
        let healthy = of_voters.filter(|member| member.is_healthy == Some(true)).count();
        match (self.leader, self.tolerance) {
            _ if self.is_outdated() => format!(
                "{voters} {noun}; this node has a stalled disk, so this list may be outdated: check another node"
            ),
            (Some(leader), None) if leader == self.node => {
                format!("{voters} {noun}; this node has no quorum")
            }
            (Some(_), Some(_)) if healthy <= voters / 2 => format!(
                "{voters} {noun}, and only {healthy} of them healthy: no quorum, so no reads or writes until {} are",
                voters / 2 + 1
            ),
            (None, _) => format!(
                "{voters} {noun}, no leader now: no reads or writes until {} of them are back",
                voters / 2 + 1
            ),
            (Some(_), Some(lose)) => format!("{voters} {noun}, can lose {lose}"),
            (Some(_), None) => format!("{voters} {noun}; this node cannot reach the leader"),
        }
    }

    /// A leader whose disk hangs does not learn of its successor.
    fn is_outdated(&self) -> bool {
        let mut own = self.all.iter().filter(|member| member.node == self.node).flat_map(Member::conditions);
        self.leader.is_none_or(|leader| leader == self.node)
            && own.any(|condition| condition == Condition::DiskStalled)
    }

    pub(super) fn zones(&self) -> Zones {
        let members = self.all.iter().map(|member| ZonedMember {
            node: NodeId(member.node),
            zone: member.zone.clone(),
            is_voter: member.is_voter,
            is_healthy: member.is_healthy == Some(true),
        });
        Zones(members.collect())
    }

    /// One line on whether a zone may fail; `None` if that is unknown.
    pub(super) fn describe_zones(&self) -> Option<String> {
        let verdict = match (self.survives_zone_loss?, self.zones().describe_needed()) {
            (true, _) => "yes".to_owned(),
            (false, Some(needed)) => format!("no, not {needed}"),
            (false, None) => "no".to_owned(),
        };
        Some(format!("can lose any one zone: {verdict}"))
    }

    /// The round trip between two members, as either has measured it.
    pub(super) fn round_trip_us(&self, one: u64, other: u64) -> Option<u64> {
        let measure = |from: u64, to: u64| {
            let round_trips = &self.all.iter().find(|member| member.node == from)?.round_trips;
            round_trips
                .iter()
                .find(|round_trip| round_trip.node == to)
                .map(|round_trip| round_trip.microseconds)
        };
        measure(one, other).or_else(|| measure(other, one))
    }

    /// The number of files with old audit records that no node has, as far as the members know.
    pub(super) fn lost_files(&self) -> u64 {
        self.all.iter().filter_map(|member| member.lost_files).max().unwrap_or_default()
    }
}

fn table(members: &Members) -> String {
    // Scripts read the columns by position, so new ones go last.
    let header =
        ["NODE", "ROLE", "HEALTHY", "LAG", "CONTACT", "VERSION", "PEERS", "HTTP", "RTT", "PRIORITY", "ZONE"];
    let mut rows = vec![header.map(str::to_owned)];
    rows.extend(members.all.iter().map(|member| cells(members, member)));
    let mut lines = align(&rows);

    lines.push(format!("\n{}", members.summary()));
    lines.extend(members.describe_zones().filter(|_| !members.is_outdated()));
    for member in &members.all {
        lines.extend(
            member.conditions().map(|condition| format!("node {} {}", member.node, condition.describe())),
        );
    }
    for member in &members.all {
        if let Some(files @ 1..) = member.missing_files {
            lines.push(format!("node {} is still copying {}", member.node, old_files(files)));
        }
    }
    if let files @ 1.. = members.lost_files() {
        lines.push(format!("the cluster has lost {}: see `conclave doctor`", old_files(files)));
    }
    if let Some(refused) = &members.refused {
        lines.push(format!("the others reject this node: {refused}"));
    }
    lines.join("\n") + "\n"
}

/// Names a number of files with old audit records.
pub(super) fn old_files(count: u64) -> String {
    format!("{count} {} of archived audit records", if count == 1 { "file" } else { "files" })
}

pub(super) fn format_round_trip(microseconds: u64) -> String {
    if microseconds < 1_000 { "<1 ms".to_owned() } else { format!("{} ms", microseconds / 1_000) }
}

fn cells(members: &Members, member: &Member) -> [String; COLUMNS] {
    let role = match (Some(member.node) == members.leader, member.is_voter) {
        (_, _) if member.is_leaving => "leaving",
        (true, _) => "leader",
        (false, true) => "voter",
        (false, false) if member.wanted.as_deref() == Some("voter") => "joining",
        (false, false) => "learner",
    };
    let round_trip_us = members.round_trip_us(members.leader.unwrap_or(members.node), member.node);

    let cells = [
        Some(member.node.to_string()),
        Some(role.to_owned()),
        member.is_healthy.map(|is_healthy| if is_healthy { "yes" } else { "NO" }.to_owned()),
        member.lag.map(|lag| lag.to_string()),
        member.last_contact_ms.map(|ms| format!("{ms} ms")),
        Some(member.version.clone().unwrap_or_else(|| "unknown".to_owned())),
        Some(member.peer_addr.clone()),
        Some(member.api_url.clone()),
        round_trip_us.map(format_round_trip),
        member.leader_priority.map(|priority| priority.to_string()),
        member.zone.clone(),
    ];
    cells.map(|cell| cell.unwrap_or_else(|| "-".to_owned()))
}

fn align(rows: &[[String; COLUMNS]]) -> Vec<String> {
    let measure = |column| {
        rows.iter().filter_map(|row| row.get(column)).map(|cell: &String| cell.chars().count()).max()
    };
    let widths: Vec<usize> = (0..COLUMNS).map(|column| measure(column).unwrap_or_default()).collect();
    let join = |row: &[String; COLUMNS]| {
        let padded: Vec<String> =
            row.iter().zip(&widths).map(|(cell, width)| format!("{cell:<width$}")).collect();
        padded.join("  ").trim_end().to_owned()
    };
    rows.iter().map(join).collect()
}

const COLUMNS: usize = 11;

#[cfg(test)]
mod tests {
    use super::*;

    fn member(node: u64, is_voter: bool) -> Member {
        Member {
            node,
            is_voter,
            wanted: Some("voter".to_owned()),
            is_leaving: false,
            replaces: None,
            peer_addr: format!("127.0.0.1:908{node}"),
            api_url: format!("http://127.0.0.1:808{node}"),
            version: (node != 1).then(|| "0.1.0".to_owned()),
            lag: Some(7),
            last_contact_ms: Some(12),
            is_healthy: Some(node != 1),
            missing_files: (node != 2).then_some(node - 1),
            lost_files: (node != 2).then_some(node),
            conditions: Vec::from_iter((node == 1).then(|| "disk_stalled".to_owned())),
            zone: (node != 3).then(|| format!("site-{node}")),
            leader_priority: Some(50),
            round_trips: vec![RoundTrip { node: 2, microseconds: 35_000 * (node - 1) }],
        }
    }

    fn cluster(leader: Option<u64>, voters: usize, all: Vec<Member>) -> Members {
        let (tolerance, survives_zone_loss) = (leader.map(|_| 0), leader.map(|_| false));
        Members {
            node: 1,
            leader,
            voters,
            tolerance,
            survives_zone_loss,
            election_timeout_ms: None,
            refused: None,
            all,
        }
    }

    #[test]
    fn the_table_says_who_leads_who_is_ill_and_what_can_be_lost() {
        let mut all = cluster(Some(2), 2, vec![member(1, true), member(2, true), member(3, false)]);
        all.all[1].round_trips.clear();
        let expected = "\
NODE  ROLE     HEALTHY  LAG  CONTACT  VERSION  PEERS           HTTP                   RTT    PRIORITY  ZONE
1     voter    NO       7    12 ms    unknown  127.0.0.1:9081  http://127.0.0.1:8081  <1 ms  50        site-1
2     leader   yes      7    12 ms    0.1.0    127.0.0.1:9082  http://127.0.0.1:8082  -      50        site-2
3     joining  yes      7    12 ms    0.1.0    127.0.0.1:9083  http://127.0.0.1:8083  70 ms  50        -

2 voters, and only 1 of them healthy: no quorum, so no reads or writes until 2 are
can lose any one zone: no, not zone site-2
node 1 has a stalled disk
node 3 is still copying 2 files of archived audit records
the cluster has lost 3 files of archived audit records: see `conclave doctor`
";
        assert_eq!(table(&all), expected);
        let alone = cluster(Some(2), 3, vec![member(1, true), member(2, true)]);
        assert!(alone.summary().contains("only 1 of them healthy"), "{}", alone.summary());
        let stalled = cluster(Some(1), 3, vec![member(1, true)]);
        assert!(stalled.summary().ends_with("check another node"), "{}", stalled.summary());
        let none = cluster(None, 3, Vec::new());
        assert!(none.summary().starts_with("3 voters, no leader now"), "{}", none.summary());
    }
}
