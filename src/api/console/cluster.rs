//! `/console/cluster`: the nodes, for operators. Operators are users of the account `default`, but these pages belong to no
//! account.

mod commands;
mod labels;
mod lists;
mod operators;

use std::sync::Arc;
use std::time::Duration;

use askama::Template;
use conclave_cluster::Unavailable;
use tokio::time::Instant;

use super::frame::{Frame, Section};
use super::page::{Page, page};
use super::signed_in::{SignedIn, keep_own_form};
use super::time::Moment;
use crate::api::access::{Access, Authorized};
use crate::api::call::Call;
use crate::api::openid::not_configured;
use crate::api::{Answer, Api, Route, reply};
use crate::app::Failure;
use crate::app::console::cluster::{Member, Overview};
use crate::app::console::cluster_health::{Health, of_tolerance};
use crate::domain::operator::{self, Rights};
use crate::domain::{AccountId, Rejection};
use crate::http::problem::Problem;
use crate::replica::Consistency;
use labels::{Fact, Need, class, facts, needs, standing, summary, voters};

/// A user who may see the cluster.
#[derive(Debug)]
pub(super) struct Operator {
    pub(super) signed: SignedIn,
    rights: Rights,
    /// Without a leader, pages show the last state that this node knows, and nothing can be changed.
    has_leader: bool,
}

#[derive(Template)]
#[template(path = "cluster.html", config = "src/api/console/pages/askama.toml")]
struct Cluster {
    frame: Frame,
    tabs: Tabs,
    summary: String,
    is_bad: bool,
    /// The time of the state, if there is no leader: exact, and as the time of day.
    as_of: Option<(String, String)>,
    /// The time and the node of the last scheduled backup.
    backup: Option<(Moment, u64)>,
    needs: Vec<Need>,
    cards: Vec<Card>,
    may_order: bool,
    /// The effect of adding a node.
    afterwards: Option<String>,
}

/// A node.
struct Card {
    node: u64,
    address: String,
    /// The role of the node, unless it is a voter that follows.
    tag: Option<String>,
    class: &'static str,
    facts: Vec<Fact>,
}

/// The tabs of the cluster pages: address, label, and whether it is the current one.
pub(super) type Tabs = [(&'static str, &'static str, bool); 6];

/// How long a page waits for the leader before it shows the state that this node knows.
const LEADER_TIMEOUT: Duration = Duration::from_secs(1);

pub(super) fn routes() -> Vec<Route> {
    vec![
        page!(GET "/console/cluster", operator => cluster),
        page!(GET "/console/cluster/accounts", operator => lists::accounts),
        page!(GET "/console/cluster/backups", operator => lists::backups),
        page!(GET "/console/cluster/audit", operator => lists::audit_log),
        page!(GET "/console/cluster/operators", operator => operators::list),
        page!(POST "/console/cluster/operators/set", operator => operators::set),
        page!(POST "/console/cluster/operators/remove", operator => operators::remove),
        page!(GET "/console/cluster/add", operator => commands::ask, "add"),
        page!(POST "/console/cluster/add", operator => commands::execute, "add"),
        page!(GET "/console/cluster/step-down", operator => commands::ask, "step-down"),
        page!(POST "/console/cluster/step-down", operator => commands::execute, "step-down"),
        page!(GET "/console/cluster/members/{node}/replace", operator => commands::ask, "replace"),
        page!(POST "/console/cluster/members/{node}/replace", operator => commands::execute, "replace"),
        page!(GET "/console/cluster/members/{node}/remove", operator => commands::ask, "remove"),
        page!(POST "/console/cluster/members/{node}/remove", operator => commands::execute, "remove"),
        page!(GET "/console/cluster/members/{node}/renew", operator => commands::ask, "renew"),
        page!(POST "/console/cluster/members/{node}/renew", operator => commands::execute, "renew"),
        page!(GET "/console/cluster/joining/{id}", operator => commands::joining, id),
    ]
}

impl Authorized for Operator {
    const ACCESS: Access = Access::Open;

    /// As [`SignedIn::authorize`], and 403 for a user who is not an operator.
    async fn authorize(api: &Api, call: &Call) -> Result<Self, Problem> {
        let is_read = call.route.starts_with("GET ");
        let deadline = call.context.deadline;
        let soon = if is_read { deadline.min(Instant::now() + LEADER_TIMEOUT) } else { deadline };
        let (view, has_leader) = match api.app.view(Consistency::Linearizable, soon).await {
            Ok(view) => (view, true),
            // Operators need these pages most when there is no leader.
            Err(Failure::Unavailable(_)) if is_read => (api.app.cluster.view(), false),
            Err(failure) => return Err(keep_own_form(api, call, failure.into())),
        };
        let account = AccountId::DEFAULT;
        let issuer = api.app.openid_place(&view, account)?.ok_or_else(not_configured)?;
        let signed = SignedIn::by_rows(api, call, view, account, issuer)?;
        let rights = operator::rights(&signed.view, account, &signed.caller.principal())?;
        let rights = rights.ok_or_else(|| Rejection::Forbidden("an operator".to_owned()))?;
        Ok(Self { signed, rights, has_leader })
    }
}

impl Operator {
    /// Whether the page offers changes.
    pub(super) fn may_order(&self) -> bool {
        self.must_order().is_ok()
    }

    /// Rejects users who may only read, and all users while there is no leader.
    pub(super) fn must_order(&self) -> Result<(), Problem> {
        if self.rights != Rights::Operate {
            return Err(Rejection::Forbidden("an operator who may do more than look".to_owned()).into());
        }
        if self.has_leader { Ok(()) } else { Err(Failure::from(Unavailable::NoLeader).into()) }
    }
}

impl Card {
    fn new(member: &Member) -> Self {
        let tag = match (member.is_leader, member.is_voter, member.replaces) {
            (true, ..) => Some("leader".to_owned()),
            (false, _, Some(old)) => Some(format!("replaces node {old}")),
            (false, false, None) => Some("does not vote".to_owned()),
            (false, true, None) => None,
        };
        let (node, address) = (member.node, member.address.clone());
        Self { node, address, tag, class: class(member.health.worst()), facts: facts(member) }
    }
}

/// The tabs of the cluster pages. `here` is the current one.
pub(super) fn tabs(here: &str) -> Tabs {
    [
        ("/console/cluster", "Nodes"),
        ("/console/cluster/accounts", "Accounts"),
        ("/console/cluster/backups", "Backups"),
        ("/console/cluster/audit", "Audit log"),
        ("/console/cluster/mail", "Mail"),
        ("/console/cluster/operators", "Operators"),
    ]
    .map(|(to, label)| (to, label, label == here))
}

/// How many nodes may fail after one healthy voter is added.
fn with_another(overview: &Overview) -> Option<String> {
    let (all, spare) = (voters(overview), overview.tolerance?);
    let healthy = spare + all / 2 + 1;
    Some(standing("Afterwards", all + 1, (healthy + 1).saturating_sub(all.div_ceil(2) + 1)))
}

async fn cluster(page: &Page<'_>, operator: &Operator) -> Answer {
    let mut overview = Arc::unwrap_or_clone(page.app.cluster_overview(page.deadline).await?);
    if !operator.has_leader {
        // A leader without contact to the majority may not know yet that it is no longer the leader.
        overview.tolerance = None;
        overview.members.iter_mut().for_each(|member| member.is_leader = false);
    }
    let as_of = overview.tolerance.is_none().then(|| {
        let exact = reply::time(overview.at);
        let time: String = exact.chars().skip(11).take(8).collect();
        (exact, format!("{time} UTC"))
    });
    let template = Cluster {
        frame: Frame::new(page, Section::Cluster, "Cluster")?,
        tabs: tabs("Nodes"),
        summary: summary(&overview),
        is_bad: of_tolerance(overview.tolerance) == Health::Bad,
        as_of,
        backup: overview.backup.map(|backup| (Moment::new(backup.at, overview.at), backup.node)),
        needs: needs(&overview),
        cards: overview.members.iter().map(Card::new).collect(),
        may_order: operator.may_order(),
        afterwards: with_another(&overview),
    };
    page.show(&template)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::domain::Timestamp;

    #[test]
    fn a_fourth_node_lets_no_more_fail_and_a_fifth_does() {
        let of = |nodes: u64, tolerance| {
            let member = |node| Member {
                node,
                address: String::new(),
                is_voter: true,
                is_leader: false,
                replaces: None,
                lag: None,
                report: Err(String::new()),
                clock_ahead_ms: 0,
                certificate: Duration::ZERO,
                health: crate::app::console::cluster::MemberHealth::default(),
            };
            let members = (0..nodes).map(member).collect();
            let (at, backup, states) = (Timestamp(1), None, Health::Good);
            with_another(&Overview { at, tolerance, members, backup, states })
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
}
