//! Texts for the figures of the cluster, and what to do about problems.

use std::cmp::Reverse;
use std::time::Duration;

use conclave_cluster::{Condition, Placement};

use super::data_loss::DataLoss;
use crate::app::console::cluster::{Member, Overview};
use crate::app::console::cluster_health::{Health, of_backup, of_condition, of_tolerance};
use crate::numbers::{bytes, grouped, span};

/// A problem that an operator should look at.
pub(super) struct Need {
    /// The class that shows how urgent it is.
    pub(super) class: &'static str,
    pub(super) what: String,
    /// The consequence, and what to do.
    pub(super) text: String,
}

/// A figure of a node: its name, its value, and the CSS class for its health.
pub(super) type Fact = (&'static str, String, &'static str);

/// The class of a figure that is not rated.
const PLAIN: &str = "";

/// The CSS class for a health.
pub(super) const fn class(health: Health) -> &'static str {
    match health {
        Health::Good => "",
        Health::Warning => "warn",
        Health::Bad => "bad",
    }
}

/// The state of the cluster at a glance.
pub(super) struct Summary {
    pub(super) class: &'static str,
    pub(super) title: &'static str,
    pub(super) text: String,
}

pub(super) fn is_degraded(overview: &Overview) -> bool {
    overview.states != Health::Good
        || overview
            .members
            .iter()
            .any(|member| member.report.is_err() || member.health.worst() == Health::Bad)
}

pub(super) fn summary(overview: &Overview) -> Summary {
    let all = voters(overview);
    let kind = if overview.members.iter().all(|member| member.is_voter) { "nodes" } else { "voters" };
    let (class, title) = match overview.tolerance {
        None => ("bad", "The cluster has no leader"),
        Some(_) if is_degraded(overview) => ("warn", "The cluster is degraded"),
        Some(0) => ("warn", "The cluster is not highly available"),
        Some(_) => ("good", "The cluster is healthy"),
    };
    let text = match overview.tolerance {
        None => "Start the nodes that are offline. If they are lost, recover with conclave node recover."
            .to_owned(),
        Some(0) if all == 1 => {
            "It stops if its only voter fails. High availability requires 3 nodes.".to_owned()
        }
        Some(0) => format!("None of its {all} {kind} can fail without downtime."),
        Some(1) => format!("One of its {all} {kind} can fail without downtime."),
        Some(spare) => format!("{spare} of its {all} {kind} can fail without downtime."),
    };
    Summary { class, title, text }
}

/// The number of voters that respond.
pub(super) fn online_voters(overview: &Overview) -> u64 {
    overview.members.iter().map(|member| u64::from(member.is_voter && member.report.is_ok())).sum()
}

/// How many voters respond, and how many must.
pub(super) fn quorum(overview: &Overview) -> String {
    let online = online_voters(overview);
    let kind = if online == 1 { "voter" } else { "voters" };
    format!("{online} {kind} online, {} needed", voters(overview) / 2 + 1)
}

/// Whether a zone can fail; `None` if that is unknown.
pub(super) fn zone_tolerance(overview: &Overview) -> Option<String> {
    Some(match (overview.zones.survives_any_loss()?, overview.zones.describe_needed()) {
        (true, _) => "Any one zone can fail".to_owned(),
        (false, Some(needed)) => format!("Does not survive the loss of {needed}"),
        (false, None) => "No zone can fail".to_owned(),
    })
}

pub(super) fn round_trip(time: Duration) -> String {
    let ms = u64::try_from(time.as_millis()).unwrap_or(u64::MAX);
    if ms == 0 { "<1 ms".to_owned() } else { format!("{} ms", grouped(ms)) }
}

/// Makes a sentence of a text that begins in lower case.
pub(super) fn capitalize(mut text: String) -> String {
    if let Some(letter) = text.get_mut(..1) {
        letter.make_ascii_uppercase();
    }
    text
}

/// How many nodes may fail after one healthy voter is added.
pub(super) fn with_another(overview: &Overview) -> Option<String> {
    let (all, spare) = (voters(overview), overview.tolerance?);
    let healthy = spare + all / 2 + 1;
    Some(standing("Afterwards", all + 1, (healthy + 1).saturating_sub(all.div_ceil(2) + 1)))
}

/// The number of voters.
pub(super) fn voters(overview: &Overview) -> u64 {
    u64::try_from(overview.members.iter().filter(|member| member.is_voter).count()).unwrap_or(u64::MAX)
}

/// The number of voters, and how many of them may fail: now, or after a change.
pub(super) fn standing(when: &str, voters: u64, tolerance: u64) -> String {
    let nodes = if voters == 1 { "node votes" } else { "nodes vote" };
    let may = if tolerance == 0 { "none".to_owned() } else { grouped(tolerance) };
    format!("{when} {} {nodes}, and {may} may fail.", grouped(voters))
}

/// The figures of a node.
pub(super) fn facts(member: &Member) -> Vec<Fact> {
    let health = member.health;
    let mut facts = Vec::new();
    if let Some(placement) = &member.placement {
        facts.extend(placement.zone.clone().map(|zone| ("Zone", zone, PLAIN)));
        if *placement != Placement::default() {
            facts.push(("Leader priority", placement.leader_priority.to_string(), PLAIN));
        }
    }
    facts.push(("Replication", replication(member), class(health.log)));
    let Ok(report) = &member.report else { return facts };
    if let Some(free) = report.disk_free_bytes {
        facts.push(("Disk", format!("{} free", bytes(free)), class(health.disk)));
    }
    if member.conditions.contains(Condition::DiskStalled) {
        facts.push(("Disk sync", "Stalled".to_owned(), class(Health::Bad)));
    } else if let Some(us) = report.sync_us {
        let text = if us < 1_000 { "Below 1 ms".to_owned() } else { format!("{} ms", grouped(us / 1_000)) };
        facts.push(("Disk sync", text, class(health.sync)));
    }
    facts.push(("Clock", clock(member), class(health.clock)));
    facts.push((
        "Certificate",
        format!("Expires in {}", span(member.certificate)),
        class(health.certificate),
    ));
    facts.push(("Version", report.version.clone(), PLAIN));
    facts
}

fn replication(member: &Member) -> String {
    capitalize(if member.report.is_ok() { log(member) } else { "no response".to_owned() })
}

fn log(member: &Member) -> String {
    match (&member.report, member.lag) {
        (Err(why), _) => why.clone(),
        (Ok(_), Some(0)) => "up to date".to_owned(),
        (Ok(_), Some(1)) => "1 entry behind".to_owned(),
        (Ok(_), Some(lag)) => format!("{} entries behind", grouped(lag)),
        (Ok(report), None) => format!("at revision {}", grouped(report.revision)),
    }
}

fn clock(member: &Member) -> String {
    if member.health.clock == Health::Good {
        return "In sync".to_owned();
    }
    let off = span(Duration::from_millis(member.clock_ahead_ms.unsigned_abs()));
    if member.clock_ahead_ms > 0 { format!("{off} ahead") } else { format!("{off} behind") }
}

/// All problems, the worst first.
pub(super) fn needs(overview: &Overview, target_loss: Option<&DataLoss>) -> Vec<Need> {
    let mut found: Vec<(Health, String, String)> = Vec::new();
    if of_tolerance(overview.tolerance) == Health::Warning && voters(overview) > 1 {
        let text = "If one more node fails, the cluster loses quorum. Restart or replace nodes that are offline, or add one.";
        found.push((Health::Warning, "No fault tolerance".to_owned(), text.to_owned()));
    }
    if let Some(needed) = overview.zones.describe_needed() {
        let text = format!("The loss of {needed} stops the cluster. Spread healthy voters over three zones.");
        found.push((Health::Warning, "No zone tolerance".to_owned(), text));
    }
    if overview.states == Health::Bad {
        let text = "Nodes at the same revision have different data. One of them resynchronizes automatically: \
                    check again in a minute, and keep the logs.";
        found.push((Health::Bad, "Diverged state".to_owned(), text.to_owned()));
    }
    found.extend(overview.members.iter().flat_map(of_member));
    let newest = overview.backup.map(|backup| {
        let age = overview.at.0.saturating_sub(backup.at.0);
        (Duration::from_millis(age), Duration::from_millis(backup.every.0))
    });
    let how = of_backup(newest);
    if let Some(loss) = target_loss.filter(|loss| loss.health != Health::Good) {
        found.push((loss.health, "Continuous backup".to_owned(), format!("{}. {}", loss.title, loss.text)));
    } else if how != Health::Good && (newest.is_some() || target_loss.is_none()) {
        let text = match newest {
            Some((age, _)) => {
                format!("The last backup is {} old. Check the log of the node that saves them.", span(age))
            }
            None => "No backups are scheduled. Set backup_target on all nodes.".to_owned(),
        };
        found.push((how, "Backup".to_owned(), text));
    }
    found.sort_by_key(|(how, ..)| Reverse(*how));
    found.into_iter().map(|(how, what, text)| Need { class: class(how), what, text }).collect()
}

fn of_member(member: &Member) -> Vec<(Health, String, String)> {
    let (health, node) = (member.health, member.node);
    let free = member.report.as_ref().ok().and_then(|report| report.disk_free_bytes).unwrap_or_default();
    let lags = if member.report.is_ok() {
        format!("It is {}. Its responses are still correct. Check its disk and network.", log(member))
    } else {
        format!("It {}. Start it, or replace it if its machine is lost.", log(member))
    };
    let disk =
        format!("{} free. A full disk accepts no writes: free some space, or enlarge it.", bytes(free));
    let sync =
        "Each write waits for the disks of a quorum. Put its data directory on a dedicated local disk.";
    let wrong = format!("It is {}. Synchronize the machine with an NTP server.", clock(member));
    let ends = format!(
        "It expires in {}, and its renewal is overdue. Renew it here, and check that the node reaches the others.",
        span(member.certificate)
    );
    let all = [
        (health.log, format!("Node {node}"), lags),
        (health.disk, format!("Disk of node {node}"), disk),
        (health.sync, format!("Slow disk of node {node}"), sync.to_owned()),
        (health.clock, format!("Clock of node {node}"), wrong),
        (health.certificate, format!("Certificate of node {node}"), ends),
    ];
    let conditions = member.conditions.iter().filter_map(|condition| {
        let what = format!("Node {node} {}", condition.describe());
        Some((of_condition(condition), what, advise(condition)?.to_owned()))
    });
    conditions.chain(all).filter(|(how, ..)| *how != Health::Good).collect()
}

/// `None` if a figure of the node shows the problem already.
const fn advise(condition: Condition) -> Option<&'static str> {
    match condition {
        Condition::DiskStalled => Some(
            "It is not ready, and does not count toward fault tolerance. Check its disk, or replace the node.",
        ),
        Condition::QuorumLost => {
            Some("It rejects requests. Check the network between it and the other nodes.")
        }
        Condition::LogOutputBlocked => {
            Some("Its log lines may be dropped. Restart what reads its standard error, such as journald.")
        }
        Condition::DiskFull => None,
    }
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeMap;

    use conclave_cluster::{Conditions, Zones};

    use super::*;
    use crate::app::console::cluster::MemberHealth;
    use crate::domain::Timestamp;

    fn member(node: u64, is_voter: bool) -> Member {
        Member {
            node,
            address: "10.0.0.1:9080".to_owned(),
            is_voter,
            is_leader: node == 1,
            replaces: None,
            lag: Some(0),
            placement: None,
            conditions: Conditions::default(),
            round_trips: BTreeMap::new(),
            report: Err("does not answer".to_owned()),
            clock_ahead_ms: 0,
            certificate: Duration::ZERO,
            health: MemberHealth { log: Health::Bad, ..MemberHealth::default() },
        }
    }

    fn overview(members: Vec<Member>, tolerance: Option<u64>) -> Overview {
        Overview {
            at: Timestamp(1),
            tolerance,
            members,
            zones: Zones::default(),
            backup: None,
            states: Health::Good,
        }
    }

    #[test]
    fn the_first_sentence_is_what_matters_most() {
        let of = |members, tolerance| summary(&overview(members, tolerance));
        let three = || (1..4).map(|node| member(node, true)).collect::<Vec<_>>();
        assert_eq!(of(three(), Some(1)).text, "One of its 3 nodes can fail without downtime.");
        assert_eq!(of(three(), Some(1)).title, "The cluster is degraded", "no member responds");
        assert!(of(three(), Some(0)).text.starts_with("None of its 3 nodes can fail"));
        assert_eq!(of(three(), None).title, "The cluster has no leader");
        let with_learner = three().into_iter().chain([member(4, false)]).collect();
        assert!(of(with_learner, Some(1)).text.contains("3 voters"));
    }

    #[test]
    fn a_fourth_node_lets_no_more_fail_and_a_fifth_does() {
        let of = |nodes: u64, tolerance| {
            let members = (0..nodes).map(|node| member(node, true)).collect();
            with_another(&overview(members, tolerance))
        };
        for (nodes, tolerance, after) in [
            (1, 0, "2 nodes vote, and none"),
            (2, 0, "3 nodes vote, and 1"),
            (3, 1, "4 nodes vote, and 1"),
            (4, 1, "5 nodes vote, and 2"),
        ] {
            let message = of(nodes, Some(tolerance)).unwrap();
            assert!(message.contains(after), "{nodes}: {message}");
        }
        assert_eq!(of(3, None), None);
    }

    #[test]
    fn what_is_not_well_is_named_the_worst_first() {
        let mut slow = member(2, true);
        slow.health = MemberHealth { sync: Health::Warning, ..MemberHealth::default() };
        let members = vec![slow, member(3, true)];
        let overview = overview(members, Some(1));
        let needs: Vec<(&str, String)> =
            needs(&overview, None).into_iter().map(|need| (need.class, need.what)).collect();
        let named = ["Node 3", "Backup", "Slow disk of node 2"].map(str::to_owned);
        assert_eq!(needs, ["bad", "bad", "warn"].into_iter().zip(named).collect::<Vec<_>>());
    }
}
