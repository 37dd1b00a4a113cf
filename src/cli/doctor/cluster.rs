//! Checks the cluster through the running node, which asks all others.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use conclave_cluster::{Clock, Condition, SystemClock};
use serde::Deserialize;
use tokio::time::sleep;

use super::{Check, Health, local, pending, read_lease, sites};
use crate::clock::parse_rfc3339;
use crate::config::Config;
use crate::members::{self, Member, Members};
use crate::{Failure, ask, operator};

/// The answer of `GET /v1/cluster/reports`.
#[derive(Debug, Deserialize)]
#[expect(clippy::struct_field_names, reason = "as the endpoint names them")]
struct Reports {
    node: u64,
    /// Earlier releases do not report it.
    time_ahead_ms: Option<i64>,
    reports: Vec<Report>,
    /// Earlier releases do not report it.
    pending: Option<pending::Pending>,
    /// `None` if the cluster does not ask for a copy.
    key_copy_confirmed: Option<bool>,
}

#[derive(Clone, Debug, Default, Deserialize)]
#[serde(default)]
struct Report {
    node: u64,
    silent: Option<String>,
    round_trip_ms: u64,
    clock_ahead_ms: Option<i64>,
    version: Option<String>,
    revision: Option<u64>,
    digest: Option<String>,
    certificate_expires_at: Option<String>,
    sync_us: Option<u64>,
    disk_free_bytes: Option<u64>,
    open_files: Option<u64>,
    /// `none` if the node has no such file.
    breached_passwords: Option<String>,
}

/// Runs the checks. Also returns whether a node has answered.
pub(super) async fn look(config: &Config) -> (bool, Vec<Check>) {
    let reports = match reports(config).await {
        Ok(reports) => reports,
        Err(error) => {
            let remedy = "only this machine was checked; start the node for the other checks";
            return (false, vec![Check::is("node", Health::Unknown, error.to_string(), remedy)]);
        }
    };
    let mut checks = vec![Check::ok("node", format!("node {} responds", reports.node))];
    match members::fetch(config).await {
        Ok(members) => {
            checks.extend(membership(&members));
            checks.extend(sites::check_zones(&members));
            checks.extend(sites::check_round_trips(&members));
            checks.extend(read_lease::check(config, &members).await);
            checks.extend(confirm_failed_links(config, &members).await);
        }
        Err(error) => {
            checks.push(Check::is("membership", Health::Fail, error.to_string(), "check the node's log"));
        }
    }
    checks.extend([reached(&reports), clocks(&reports), versions(&reports)]);
    checks.extend(cluster_time(&reports));
    checks.push(digests(config, reports.reports.clone()).await);
    checks.extend(others(&reports));
    checks.extend(breached_passwords(&reports));
    let own = reports.reports.iter().find(|report| report.node == reports.node && report.silent.is_none());
    if let Some(own) = own {
        checks.push(local::files(own.open_files, config.max_connections, "of the node"));
    }
    checks.extend(backup(config).await);
    checks.extend(reports.key_copy_confirmed.map(key_copy));
    checks.extend(reports.pending.iter().flat_map(pending::judge));
    (true, checks)
}

fn key_copy(is_confirmed: bool) -> Check {
    const NAME: &str = "key copy";
    if is_confirmed {
        return Check::ok(NAME, "a copy of the key that encrypts is confirmed");
    }
    let figure = "no copy of the key that encrypts is confirmed, and no backup can be restored without it";
    Check::is(NAME, Health::Warn, figure, crate::keys::CONFIRM_COPY)
}

async fn reports(config: &Config) -> Result<Reports, Failure> {
    Ok(serde_json::from_str(&operator::ask(config, "GET", "/v1/cluster/reports").await?)?)
}

/// Looks twice, because a node that has just started may not have connected to all others yet.
async fn confirm_failed_links(config: &Config, members: &Members) -> Option<Check> {
    sites::check_links(members)?;
    sleep(TIME_TO_CONNECT).await;
    sites::check_links(members::fetch(config).await.as_ref().unwrap_or(members))
}

/// Checks whether the cluster works, and whether it continues to work when a node fails.
fn membership(members: &Members) -> Vec<Check> {
    const NAME: &str = "membership";
    let summary = members.summary();
    let mut checks = Vec::new();
    if let Some(reason) = &members.refused {
        let remedy = "this node is not a member: empty its data directory and join as a new node";
        checks.push(Check::is(NAME, Health::Fail, reason.clone(), remedy));
    }
    let (health, remedy) = match (members.leader, members.tolerance) {
        (None, _) => {
            (Health::Fail, "bring back the unreachable voters; see docs/operate/disaster-recovery.md")
        }
        (Some(_), None) => {
            (Health::Warn, "this node cannot reach the leader: check the network between them")
        }
        (Some(_), Some(0)) => {
            (Health::Warn, "add nodes (`conclave node token create`), or bring back those that are down")
        }
        (Some(_), Some(_)) => (Health::Ok, ""),
    };
    checks.push(Check::is(NAME, health, summary, remedy));
    for member in &members.all {
        if let Some(check) = check_successor(members, member) {
            checks.push(check);
            continue;
        }

        let lag = member.lag.unwrap_or_default();
        let (health, figure, remedy) = if member.is_leaving {
            let remedy = "it is removed once the quorum allows it: see `conclave node members`";
            (Health::Warn, format!("node {} is leaving", member.node), remedy)
        } else if let Some(condition) = member.conditions().next() {
            let (health, remedy) = judge_condition(condition);
            (health, format!("node {} {}", member.node, condition.describe()), remedy)
        } else if member.is_healthy == Some(false) {
            let remedy = "bring it back, or replace it: `conclave node replace`";
            (Health::Warn, format!("node {} is unreachable or slow", member.node), remedy)
        } else if lag > WARN_LAG {
            let remedy = "if the lag does not shrink, its disk or its network is too slow";
            (Health::Warn, format!("node {} is {lag} log entries behind", member.node), remedy)
        } else if let Some(files @ 1..) = member.missing_files {
            let remedy =
                "it is copying them from the other nodes: remove none of those until it has finished";
            (Health::Warn, format!("node {} lacks {}", member.node, members::old_files(files)), remedy)
        } else {
            continue;
        };
        checks.push(Check::is(NAME, health, figure, remedy));
    }
    if let files @ 1.. = members.lost_files() {
        let figure = format!("no node has {} any more", members::old_files(files));
        let remedy = "start a node that has them, or reattach its disk: the others then copy them. If there is \
            none, restore a backup into a new cluster. All other records can still be read";
        checks.push(Check::is("audit log", Health::Warn, figure, remedy));
    }
    checks
}

/// A node that has lost its data joins as a new member, and the old one still counts for the quorum.
fn check_successor(members: &Members, old: &Member) -> Option<Check> {
    let is_successor = |new: &&Member| new.peer_addr == old.peer_addr && new.is_healthy == Some(true);
    let new =
        members.all.iter().find(is_successor).filter(|_| old.is_healthy == Some(false) && !old.is_leaving)?;

    let figure = format!("node {} was at {}, where node {} is now", old.node, old.peer_addr, new.node);
    let remedy = format!("if its data is lost, run `conclave node remove {}`", old.node);
    Some(Check::is("membership", Health::Warn, figure, remedy))
}

const fn judge_condition(condition: Condition) -> (Health, &'static str) {
    match condition {
        Condition::DiskStalled => {
            (Health::Fail, "check its disk and the kernel's log, or replace it: `conclave node replace`")
        }
        Condition::QuorumLost => {
            (Health::Fail, "check the network between it and the leader, and the other voters")
        }
        Condition::DiskFull => (Health::Warn, "free some space, or enlarge its disk"),
        Condition::LogOutputBlocked => {
            (Health::Warn, "restart what reads its standard error, such as journald")
        }
    }
}

/// Checks whether this node can reach the ports of all others.
fn reached(reports: &Reports) -> Check {
    let silent: Vec<String> = reports
        .reports
        .iter()
        .filter_map(|report| Some(format!("node {} {}", report.node, report.silent.as_deref()?)))
        .collect();
    if silent.is_empty() {
        let slowest = reports.reports.iter().map(|report| report.round_trip_ms).max().unwrap_or_default();
        let figure = format!("all {} nodes respond within {slowest} ms", reports.reports.len());
        return Check::ok("nodes", figure);
    }
    let remedy = "check that it is running, and that its peer port is reachable from here";
    Check::is("nodes", Health::Fail, silent.join(", "), remedy)
}

/// Names the clock with the largest certain difference from the median. Half of the round-trip times is uncertain, so
/// it is subtracted.
fn clocks(reports: &Reports) -> Check {
    const NAME: &str = "clocks";
    const REMEDY: &str = "synchronize all clocks with NTP (chrony, systemd-timesyncd)";
    let mut clocks: Vec<(i64, &Report)> =
        reports.reports.iter().filter_map(|report| Some((report.clock_ahead_ms?, report))).collect();
    clocks.sort_unstable_by_key(|(ahead_ms, _)| *ahead_ms);
    let Some((middle_ms, middle)) = clocks.get(clocks.len().saturating_sub(1) / 2).copied() else {
        return Check::is(NAME, Health::Unknown, "no node reported its time", "see `nodes`");
    };
    let from_middle = |(ahead_ms, report): &(i64, &Report)| {
        let unsure_ms = report.round_trip_ms.saturating_add(middle.round_trip_ms) / 2;
        (ahead_ms.abs_diff(middle_ms).saturating_sub(unsure_ms), *ahead_ms > middle_ms, report.node)
    };
    let (ms, is_ahead, node) = clocks.iter().map(from_middle).max().unwrap_or_default();
    let health = if ms <= WARN_CLOCK_MS {
        return Check::ok(NAME, format!("at most {ms} ms apart"));
    } else if ms <= FAIL_CLOCK_MS {
        Health::Warn
    } else {
        Health::Fail
    };
    let span = span(ms);
    let figure = match (clocks.as_slice(), is_ahead) {
        // With two clocks, it is unknown which one is right.
        ([(_, behind), (_, ahead)], _) => {
            format!("the clock of node {} is {span} ahead of that of node {}", ahead.node, behind.node)
        }
        (_, true) => format!("the clock of node {node} is {span} ahead of the others"),
        (_, false) => format!("the clock of node {node} is {span} behind the others"),
    };
    Check::is(NAME, health, figure, REMEDY)
}

/// Checks whether the cluster's time agrees with the clocks, so that everything expires on the right day.
fn cluster_time(reports: &Reports) -> Option<Check> {
    const NAME: &str = "cluster time";
    let ahead_ms = reports.time_ahead_ms?;
    let ms = ahead_ms.unsigned_abs();
    Some(if ms <= FAIL_CLOCK_MS {
        Check::ok(NAME, "matches the clocks")
    } else if ahead_ms < 0 {
        let figure = format!("{} behind the clocks of the nodes", span(ms));
        Check::is(NAME, Health::Warn, figure, "it follows them within two minutes, once a majority agrees")
    } else {
        let figure = format!("{} ahead of the clocks of the nodes", span(ms));
        // The cluster's time then runs 1 % slower.
        let days = ms / (DAY_MS / 100);
        if days <= MAX_DAYS {
            let remedy = format!(
                "correct the clocks; cluster time runs slower until it matches them, in {} days",
                days + 1
            );
            return Some(Check::is(NAME, Health::Warn, figure, remedy));
        }
        let remedy = "save a backup and restore it as a new cluster: see \"A cluster whose time is ahead\" in \
            docs/operate/backups.md";
        Check::is(NAME, Health::Fail, figure, remedy)
    })
}

/// Formats a duration in its largest suitable unit.
fn span(ms: u64) -> String {
    let (unit_ms, unit) = match ms {
        0..10_000 => (1, "ms"),
        10_000..600_000 => (1_000, "s"),
        600_000..36_000_000 => (60_000, "minutes"),
        36_000_000..172_800_000 => (3_600_000, "hours"),
        _ => (DAY_MS, "days"),
    };
    format!("{} {unit}", (ms + unit_ms / 2) / unit_ms)
}

fn versions(reports: &Reports) -> Check {
    let versions: BTreeSet<&str> =
        reports.reports.iter().filter_map(|report| report.version.as_deref()).collect();
    let figure = versions.iter().copied().collect::<Vec<_>>().join(", ");
    let health = if versions.len() > 1 { Health::Warn } else { Health::Ok };
    Check::is("releases", health, figure, "finish the upgrade: see docs/operate/upgrades.md")
}

/// Compares the states of the nodes. Under load, nodes are seldom at the same revision at the same time. So they are
/// asked several times, and all answers for the same revision are compared.
async fn digests(config: &Config, first: Vec<Report>) -> Check {
    const NAME: &str = "states";
    let nodes = first.iter().filter(|report| report.silent.is_none()).count();
    let mut seen: BTreeMap<u64, BTreeMap<String, BTreeSet<u64>>> = BTreeMap::new();
    let mut reports = first;
    for round in 0..ROUNDS {
        for report in &reports {
            if let (Some(revision), Some(digest)) = (report.revision, &report.digest) {
                seen.entry(revision).or_default().entry(digest.clone()).or_default().insert(report.node);
            }
        }
        if let Some((revision, digests)) = seen.iter().find(|(_, digests)| digests.len() > 1) {
            let sides: Vec<String> =
                digests.iter().map(|(digest, nodes)| format!("{digest} on {nodes:?}")).collect();
            let remedy =
                "stop using the node that differs, keep its data directory and logs, and report a bug";
            let figure = format!("differ at revision {revision}: {}", sides.join(", "));
            return Check::is(NAME, Health::Fail, figure, remedy);
        }
        let met = seen.iter().rev().find(|(_, digests)| digests.values().any(|at| at.len() == nodes));
        if let Some((revision, _)) = met {
            return Check::ok(NAME, format!("equal on {nodes} nodes at revision {revision}"));
        }
        if round + 1 < ROUNDS {
            sleep(BETWEEN_ROUNDS).await;
            reports = self::reports(config).await.map_or_default(|all| all.reports);
        }
    }
    let figure = "not comparable now: the nodes were never all at the same revision";
    Check::is(NAME, Health::Unknown, figure, "run it again when there are fewer writes")
}

/// Checks the disks and certificates of the other nodes; `local` checks those of this one.
fn others(reports: &Reports) -> Vec<Check> {
    let mut checks = Vec::new();
    let now = SystemClock.now();
    for report in reports.reports.iter().filter(|report| report.node != reports.node) {
        let node = report.node;
        if let Some(free) = report.disk_free_bytes {
            checks.push(local::free("disk room", free, &format!("node {node}")));
        }
        if let Some(us) = report.sync_us.filter(|us| *us > WARN_SYNC_US) {
            let figure = format!("{} ms on node {node}, the last one", us / 1000);
            checks.push(Check::is("disk sync", Health::Warn, figure, "run `conclave doctor` there"));
        }
        let until = report.certificate_expires_at.as_deref().and_then(parse_rfc3339);
        if let Some(until) = until {
            let remedy = format!("`conclave node certs rotate {node}`");
            let mut check = local::expiry("node certificate", until, now, &remedy);
            check.figure = format!("{} on node {node}", check.figure);
            checks.push(check);
        }
    }
    checks
}

/// Checks whether all nodes refuse the same new passwords. `None` if no node has a file of breached passwords.
fn breached_passwords(reports: &Reports) -> Option<Check> {
    const NAME: &str = "breached passwords";
    let mut files: BTreeMap<&str, Vec<u64>> = BTreeMap::new();
    for report in &reports.reports {
        if let Some(file) = &report.breached_passwords {
            files.entry(file).or_default().push(report.node);
        }
    }
    if files.len() > 1 {
        let sides: Vec<String> = files.iter().map(|(file, nodes)| format!("{file} on {nodes:?}")).collect();
        let figure = format!("the nodes differ: {}", sides.join(", "));
        let remedy = "on each node, copy the same file beside the old one, `mv` it into place, then `systemctl reload \
                      conclave` (SIGHUP); a node without a file needs the setting breached_passwords and a restart";
        return Some(Check::is(NAME, Health::Warn, figure, remedy));
    }
    let (file, nodes) = files.into_iter().find(|(file, _)| *file != "none")?;
    Some(Check::ok(NAME, format!("{file} on {nodes:?}")))
}

/// Checks the age of the newest backup from the node's schedule, if there is one.
async fn backup(config: &Config) -> Option<Check> {
    const NAME: &str = "backups";
    let schedule = config.backup.as_ref()?;
    let every_s = schedule.every.as_secs();
    let figures = ask::ask_plainly(config, "GET", "/metrics").await.ok()?.body;
    let age = figures.lines().find_map(|line| line.strip_prefix("conclave_backup_age_seconds "));
    let Some(age_s) = age.and_then(|age| age.trim().parse::<u64>().ok()) else {
        let figure = "none since the node was started";
        return Some(Check::is(NAME, Health::Warn, figure, "check the node's log for the cause"));
    };
    let health = if age_s > every_s.saturating_mul(2) { Health::Warn } else { Health::Ok };
    let figure = format!("the newest is {age_s} s old, one is due every {every_s} s");
    Some(Check::is(NAME, health, figure, "check the node's log for the cause"))
}

const WARN_LAG: u64 = 1000;
const TIME_TO_CONNECT: Duration = Duration::from_secs(3);
const WARN_CLOCK_MS: u64 = 500;
const FAIL_CLOCK_MS: u64 = 5000;
const DAY_MS: u64 = 86_400_000;
/// If the clocks are right again, a cluster whose time is ahead corrects itself within this number of days.
const MAX_DAYS: u64 = 14;
/// A single slow sync says less than a median, so the limit is higher.
const WARN_SYNC_US: u64 = 50_000;
const ROUNDS: usize = 8;
const BETWEEN_ROUNDS: Duration = Duration::from_millis(250);

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    fn reports(reports: Vec<Report>) -> Reports {
        Reports { node: 1, time_ahead_ms: None, reports, pending: None, key_copy_confirmed: None }
    }

    fn clock(ahead_ms: i64, round_trip_ms: u64) -> Health {
        let other = Report { node: 2, clock_ahead_ms: Some(ahead_ms), round_trip_ms, ..Report::default() };
        let own = Report { node: 1, clock_ahead_ms: Some(0), ..Report::default() };
        clocks(&reports(vec![own, other])).health
    }

    #[test]
    fn clocks_are_judged_by_what_is_sure() {
        assert_eq!(clock(500, 0), Health::Ok);
        assert_eq!(clock(-501, 0), Health::Warn);
        assert_eq!(clock(-600, 200), Health::Ok);
        assert_eq!(clock(5001, 1), Health::Fail);
        assert_eq!(clocks(&reports(vec![Report::default()])).health, Health::Unknown);
    }

    #[test]
    fn the_clock_that_is_off_is_named() {
        const HOUR: i64 = 3_600_000;
        let figure = |ahead_ms: &[i64]| {
            let report = |(ahead_ms, node): (&i64, u64)| Report {
                node,
                clock_ahead_ms: Some(*ahead_ms),
                ..Report::default()
            };
            clocks(&reports(ahead_ms.iter().zip(1..).map(report).collect())).figure
        };
        // Seen from the node with the wrong clock, from another node, and with only two nodes.
        assert_eq!(
            figure(&[0, -20 * HOUR, -20 * HOUR]),
            "the clock of node 1 is 20 hours ahead of the others"
        );
        assert_eq!(figure(&[0, 40, -60 * 24 * HOUR]), "the clock of node 3 is 60 days behind the others");
        assert_eq!(figure(&[0, -HOUR]), "the clock of node 1 is 60 minutes ahead of that of node 2");
    }

    #[test]
    fn a_cluster_that_is_far_ahead_is_shown_the_way_back() {
        let check = |ahead_ms| cluster_time(&Reports { time_ahead_ms: ahead_ms, ..reports(Vec::new()) });
        assert!(check(None).is_none());
        for (ahead_ms, health, remedy) in [
            (300, Health::Ok, ""),
            (-7_200_000, Health::Warn, "it follows"),
            (7_200_000, Health::Warn, "matches them, in 9 days"),
            (365 * 86_400_000, Health::Fail, "backup"),
        ] {
            let found = check(Some(ahead_ms)).unwrap();
            let told = found.remedy.unwrap_or_default();
            assert!(found.health == health && told.contains(remedy), "{ahead_ms}: {told}");
        }
    }

    #[test]
    fn a_node_that_lacks_old_records_is_named() {
        let member = |node: u64, missing: u64| {
            json!({
                "node": node, "is_voter": true, "is_leaving": false, "peer_addr": "", "api_url": "",
                "missing_files": missing
            })
        };
        let members = json!({"node": 1, "voters": 2, "members": [member(1, 0), member(2, 5)]});
        let checks = membership(&serde_json::from_value(members).unwrap());
        let figures: Vec<&str> = checks.iter().map(|check| check.figure.as_str()).collect();
        // The first check shows the number of voters.
        assert_eq!(figures[1..], ["node 2 lacks 5 files of archived audit records"]);
    }

    #[test]
    fn records_that_are_lost_everywhere_are_told_once() {
        let member = |node: u64, lost: u64| {
            json!({
                "node": node, "is_voter": true, "is_leaving": false, "peer_addr": "", "api_url": "",
                "lost_files": lost
            })
        };
        for (lost, told) in [(0, 0), (3, 1)] {
            let members = json!({"node": 1, "voters": 2, "members": [member(1, 0), member(2, lost)]});
            let checks = membership(&serde_json::from_value(members).unwrap());
            let lines = checks.iter().filter(|check| check.name == "audit log");
            assert_eq!(lines.filter(|check| check.figure.contains(" 3 files")).count(), told, "{checks:?}");
        }
    }

    #[test]
    fn nodes_that_refuse_other_passwords_are_named() {
        let check = |files: [Option<&str>; 3]| {
            let report = |(file, node): (Option<&str>, u64)| Report {
                node,
                breached_passwords: file.map(str::to_owned),
                ..Report::default()
            };
            breached_passwords(&reports(files.into_iter().zip(1..).map(report).collect()))
        };
        for silent in [[None; 3], [Some("none"), None, Some("none")]] {
            assert_eq!(check(silent), None);
        }
        let same = check([Some("5 a"), None, Some("5 a")]).unwrap();
        assert_eq!((same.health, same.figure.as_str()), (Health::Ok, "5 a on [1, 3]"));
        let differ = check([Some("5 a"), Some("none"), Some("5 a")]).unwrap();
        let figure = "the nodes differ: 5 a on [1, 3], none on [2]";
        assert_eq!((differ.health, differ.figure.as_str()), (Health::Warn, figure));
    }

    #[test]
    fn who_is_silent_is_named_and_releases_must_be_one() {
        let silent = Report { node: 3, silent: Some("does not answer".to_owned()), ..Report::default() };
        let found = reached(&reports(vec![Report { node: 1, ..Report::default() }, silent]));
        assert_eq!((found.health, found.figure.as_str()), (Health::Fail, "node 3 does not answer"));
        let at = |version: &str| Report { version: Some(version.to_owned()), ..Report::default() };
        assert_eq!(versions(&reports(vec![at("1"), at("1")])).health, Health::Ok);
        assert_eq!(versions(&reports(vec![at("1"), at("2")])).health, Health::Warn);
    }
}
