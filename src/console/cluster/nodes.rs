//! The first page of the cluster: its health, its nodes, and the join tokens that wait for a node.

use std::sync::Arc;

use askama::Template;

use super::data_loss::DataLoss;
use super::labels::{
    Fact, Need, Summary, capitalize, class, facts, needs, online_voters, quorum, round_trip, summary, voters,
    with_another, zone_tolerance,
};
use super::{Operator, Tabs, tabs};
use crate::api::openid::visit::host_of;
use crate::api::{Answer, reply};
use crate::app::console::cluster::Member;
use crate::app::console::cluster_health::Health;
use crate::domain::node;
use crate::frame::{Frame, Section};
use crate::numbers::grouped;
use crate::page::Page;
use crate::time::Moment;

#[derive(Template)]
#[template(path = "cluster.html", config = "pages/askama.toml")]
struct Nodes {
    frame: Frame,
    tabs: Tabs,
    host: String,
    summary: Summary,
    quorum: String,
    zones: Option<String>,
    /// The position of this node in the Raft log.
    log: String,
    /// The time of the state, if there is no leader: exact, and as the time of day.
    as_of: Option<(String, String)>,
    /// The time and the node of the last scheduled backup.
    backup: Option<(Moment, u64)>,
    /// `None` without a backup target.
    target_loss: Option<DataLoss>,
    map: Vec<Dot>,
    needs: Vec<Need>,
    cards: Vec<Card>,
    /// For each node, its round trip to each node, in the order of `cards`.
    round_trips: Vec<(u64, Vec<Option<String>>)>,
    election_timeout: String,
    /// The ID and the expiry of each join token that can still be used.
    tokens: Vec<(String, Moment)>,
    may_order: bool,
    /// The effect of adding a node.
    afterwards: Option<String>,
    zone_warning: Option<String>,
}

/// A node.
struct Card {
    node: u64,
    address: String,
    role: String,
    is_voter: bool,
    status: &'static str,
    class: &'static str,
    facts: Vec<Fact>,
}

/// A node in the picture of the cluster: `x` in percent, `y` in pixels.
struct Dot {
    node: u64,
    x: usize,
    y: usize,
    class: &'static str,
    is_leader: bool,
    /// Whether the leader replicates to it.
    follows: bool,
}

impl Card {
    fn new(member: &Member) -> Self {
        let role = match (member.is_leader, member.is_voter, member.replaces) {
            (true, ..) => "Leader".to_owned(),
            (false, _, Some(old)) => format!("Replaces node {old}"),
            (false, false, None) => "Learner".to_owned(),
            (false, true, None) => "Follower".to_owned(),
        };
        let health = if member.report.is_ok() { member.health.worst() } else { Health::Bad };
        let status = match health {
            _ if member.report.is_err() => "Offline",
            Health::Good => "Healthy",
            Health::Warning => "Warning",
            Health::Bad => "Critical",
        };
        let (node, address, is_voter) = (member.node, member.address.clone(), member.is_voter);
        Self { node, address, role, is_voter, status, class: class(health), facts: facts(member) }
    }
}

/// The leader stands above the others. Without a leader, or without others, there is one row.
fn map(members: &[Member]) -> Vec<Dot> {
    let others = members.iter().filter(|member| !member.is_leader).count();
    let has_two_rows = others > 0 && others < members.len();
    let mut placed = 0;
    let dots = members.iter().map(|member| {
        let (x, y) = if member.is_leader {
            (50, 52)
        } else {
            placed += 1;
            ((2 * placed - 1) * 50 / others, 126)
        };
        Dot {
            node: member.node,
            x,
            y: if has_two_rows { y } else { 88 },
            class: class(if member.report.is_ok() { member.health.worst() } else { Health::Bad }),
            is_leader: member.is_leader,
            follows: has_two_rows && !member.is_leader && member.report.is_ok(),
        }
    });
    dots.collect()
}

/// Leaves out offline nodes, whose last round trips may be old.
fn list_round_trips(members: &[Member]) -> Vec<(u64, Vec<Option<String>>)> {
    let measure = |from: &Member, to: &Member| {
        let measured = from.round_trips.get(&to.node).or_else(|| to.round_trips.get(&from.node));
        measured.filter(|_| from.report.is_ok() && to.report.is_ok()).copied().map(round_trip)
    };
    members.iter().map(|from| (from.node, members.iter().map(|to| measure(from, to)).collect())).collect()
}

pub(super) async fn show(page: &Page<'_>, operator: &Operator) -> Answer {
    let mut overview = Arc::unwrap_or_clone(page.app.cluster_overview(page.deadline).await?);
    if !operator.has_leader {
        // A leader without contact to a quorum may not know yet that it is no longer the leader.
        overview.tolerance = None;
        overview.members.iter_mut().for_each(|member| member.is_leader = false);
    }
    // The leader counts a silent voter as healthy for two election timeouts, but the page already shows it as offline.
    let spare = online_voters(&overview).saturating_sub(voters(&overview) / 2 + 1);
    overview.tolerance = overview.tolerance.map(|tolerance| tolerance.min(spare));
    let as_of = overview.tolerance.is_none().then(|| {
        let exact = reply::time(overview.at);
        let time: String = exact.chars().skip(11).take(8).collect();
        (exact, format!("{time} UTC"))
    });
    let (status, now) = (page.app.cluster.status(), page.now());
    let index = status.applied.map_or(0, |position| position.index);
    let tokens = node::tokens(page.view)?.into_iter();
    let tokens = tokens.filter(|(_, token)| token.used_by.is_none() && now < token.expires_at);
    let target_loss = page.app.backup_target_status().as_ref().map(DataLoss::with_target);
    let template = Nodes {
        frame: Frame::new(page, Section::Cluster, "Cluster")?,
        tabs: tabs("Nodes"),
        host: host_of(&page.issuer.endpoints).to_owned(),
        summary: summary(&overview),
        quorum: quorum(&overview),
        zones: overview.tolerance.and_then(|_| zone_tolerance(&overview)),
        log: format!("Term {}, index {}", grouped(status.term), grouped(index)),
        as_of,
        backup: overview.backup.map(|backup| (Moment::new(backup.at, overview.at), backup.node)),
        map: map(&overview.members),
        needs: needs(&overview, target_loss.as_ref()).into_iter().chain(key_copy(page)).collect(),
        target_loss,
        cards: overview.members.iter().map(Card::new).collect(),
        round_trips: list_round_trips(&overview.members),
        election_timeout: round_trip(status.election_timeout),
        tokens: tokens.map(|(id, token)| (id.0.to_string(), Moment::new(token.expires_at, now))).collect(),
        may_order: operator.may_order(),
        afterwards: with_another(&overview),
        zone_warning: overview.zones.warn_of_join(None).map(capitalize),
    };
    page.show(&template)
}

fn key_copy(page: &Page<'_>) -> Option<Need> {
    let text = "Without this key, no backup can be restored. Copy the keys to a safe place away from the nodes, and run \
                conclave keys confirm with that copy on a node.";
    (page.app.is_key_copy_confirmed() == Some(false)).then(|| Need {
        class: class(Health::Warning),
        what: "No confirmed copy of the encryption key".to_owned(),
        text: text.to_owned(),
    })
}
