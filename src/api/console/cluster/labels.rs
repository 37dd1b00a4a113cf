//! Texts for the figures of the cluster, and what to do about problems.

use std::cmp::Reverse;
use std::time::Duration;

use crate::api::console::numbers::{bytes, grouped, span};
use crate::app::console::cluster::{Member, Overview};
use crate::app::console::cluster_health::{Health, of_backup, of_tolerance};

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

/// The CSS class for a health.
pub(super) const fn class(health: Health) -> &'static str {
    match health {
        Health::Good => "",
        Health::Warning => "warn",
        Health::Bad => "bad",
    }
}

/// The state of the cluster in one or two sentences.
pub(super) fn summary(overview: &Overview) -> String {
    let all = voters(overview);
    let are_all = overview.members.iter().all(|member| member.is_voter);
    let kind = if are_all { "nodes" } else { "voting nodes" };
    match overview.tolerance {
        None => {
            "There is no leader, so nothing can be changed. Start the nodes that are down. If they are lost \
                 for good, see “Lost majority” in the guide."
                .to_owned()
        }
        Some(0) if all == 1 => {
            "The cluster works. Only one node votes: if it fails, all stand still.".to_owned()
        }
        Some(0) => format!("The cluster works, but none of its {} {kind} may fail now.", word(all)),
        Some(spare) => {
            let mut first = word(spare);
            if let Some(letter) = first.get_mut(..1) {
                letter.make_ascii_uppercase();
            }
            let all = word(all);
            format!("The cluster works. {first} of its {all} {kind} can fail without any interruption.")
        }
    }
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
    let mut facts = vec![("Log", log(member), class(health.log))];
    let Ok(report) = &member.report else { return facts };
    if let Some(free) = report.disk_free_bytes {
        facts.push(("Disk", format!("{} free", bytes(free)), class(health.disk)));
    }
    if let Some(us) = report.sync_us {
        let text = if us < 1_000 { "below 1 ms".to_owned() } else { format!("{} ms", grouped(us / 1_000)) };
        facts.push(("Disk sync", text, class(health.sync)));
    }
    facts.push(("Clock", clock(member), class(health.clock)));
    facts.push(("Certificate", format!("{} left", span(member.certificate)), class(health.certificate)));
    facts.push(("Release", report.version.clone(), ""));
    facts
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
        return "right".to_owned();
    }
    let off = span(Duration::from_millis(member.clock_ahead_ms.unsigned_abs()));
    if member.clock_ahead_ms > 0 { format!("{off} ahead") } else { format!("{off} behind") }
}

/// All problems, the worst first.
pub(super) fn needs(overview: &Overview) -> Vec<Need> {
    let mut found: Vec<(Health, String, String)> = Vec::new();
    if of_tolerance(overview.tolerance) == Health::Warning && voters(overview) > 1 {
        let text = "If one more fails, the cluster stops. Bring the missing node back, or replace it.";
        found.push((Health::Warning, "No node may fail".to_owned(), text.to_owned()));
    }
    if overview.states == Health::Bad {
        let text = "Nodes with the same commands have different data. One of them copies it again by itself: \
                    look again in a minute, and keep the logs.";
        found.push((Health::Bad, "Different data".to_owned(), text.to_owned()));
    }
    found.extend(overview.members.iter().flat_map(of_member));
    let newest = overview.backup.map(|backup| {
        let age = overview.at.0.saturating_sub(backup.at.0);
        (Duration::from_millis(age), Duration::from_millis(backup.every.0))
    });
    let how = of_backup(newest);
    if how != Health::Good {
        let text = match newest {
            Some((age, _)) => format!(
                "The newest is {} old. Look for “no backup was saved” in the log of the node that saves them.",
                span(age)
            ),
            None => "No node saves backups by itself. Set backup_folder on one or two of them.".to_owned(),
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
        format!("It is {}. What it answers is right all the same. Look at its disk and network.", log(member))
    } else {
        format!("It {}. Start it, or replace it if its machine is lost.", log(member))
    };
    let disk =
        format!("{} are free. Without room it takes no writes: free some, or give it more.", bytes(free));
    let sync = "Each write waits for the disks of a majority. Give its data folder a local disk of its own.";
    let wrong = format!("It is {}. Have the machine take the time from a server.", clock(member));
    let ends = format!(
        "It ends in {}, and is late to be renewed. Renew it here, and look whether the node reaches the others.",
        span(member.certificate)
    );
    let all = [
        (health.log, format!("Node {node}"), lags),
        (health.disk, format!("Disk of node {node}"), disk),
        (health.sync, format!("Slow disk of node {node}"), sync.to_owned()),
        (health.clock, format!("Clock of node {node}"), wrong),
        (health.certificate, format!("Certificate of node {node}"), ends),
    ];
    all.into_iter().filter(|(how, ..)| *how != Health::Good).collect()
}

/// A small number as a word.
fn word(number: u64) -> String {
    const WORDS: [&str; 10] = ["no", "one", "two", "three", "four", "five", "six", "seven", "eight", "nine"];
    let word = usize::try_from(number).ok().and_then(|number| WORDS.get(number));
    word.map_or_else(|| grouped(number), |word| (*word).to_owned())
}

#[cfg(test)]
mod tests {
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
            report: Err("does not answer".to_owned()),
            clock_ahead_ms: 0,
            certificate: Duration::ZERO,
            health: MemberHealth { log: Health::Bad, ..MemberHealth::default() },
        }
    }

    #[test]
    fn the_first_sentence_is_what_matters_most() {
        let of = |members: Vec<Member>, tolerance| {
            summary(&Overview { at: Timestamp(1), tolerance, members, backup: None, states: Health::Good })
        };
        let three = || (1..4).map(|node| member(node, true)).collect::<Vec<_>>();
        let can_fail = "One of its three nodes can fail without any interruption.";
        assert_eq!(of(three(), Some(1)), format!("The cluster works. {can_fail}"));
        assert!(of(three(), Some(0)).contains("none of its three nodes may fail"));
        assert!(of(three(), None).starts_with("There is no leader"));
        let with_learner = three().into_iter().chain([member(4, false)]).collect();
        assert!(of(with_learner, Some(1)).contains("three voting nodes"));
    }

    #[test]
    fn what_is_not_well_is_named_the_worst_first() {
        let mut slow = member(2, true);
        slow.health = MemberHealth { sync: Health::Warning, ..MemberHealth::default() };
        let members = vec![slow, member(3, true)];
        let overview =
            Overview { at: Timestamp(1), tolerance: Some(1), members, backup: None, states: Health::Good };
        let needs: Vec<(&str, String)> =
            needs(&overview).into_iter().map(|need| (need.class, need.what)).collect();
        let named = ["Node 3", "Backup", "Slow disk of node 2"].map(str::to_owned);
        assert_eq!(needs, ["bad", "bad", "warn"].into_iter().zip(named).collect::<Vec<_>>());
    }
}
