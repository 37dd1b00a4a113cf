//! Exchanges reports between members, without a leader: their clocks, which process runs as each node, and their
//! addresses. Each member sends its report to all others, and each answer contains the report of the other member.
//!
//! Earlier releases do not know this request, and answer [`Response::Failed`]. Nothing is known of such a member, and
//! it is asked less often, because it logs a warning each time.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::{Arc, Weak};
use std::time::Duration;

use futures_util::future;
use tokio::time::{self, Instant};

use crate::core::{Asked, Core};
use crate::identity::NodeId;
use crate::membership::duplicate;
use crate::network::{Channel, Peer};
use crate::reports::HeardReport;
use crate::wire::{KnownNode, NodeReport, Request, Response};

/// The current report of this node.
pub(crate) fn report(core: &Core) -> NodeReport {
    let heard = core.reports.all().into_iter().chain(core.reports.lately(core.clock.steady()));
    let others = heard.map(|(node, heard)| KnownNode {
        node,
        run: Some(heard.report.run),
        peer_addr: heard.report.member.peer_addr,
    });
    NodeReport {
        node: core.node(),
        clock: core.clock.now(),
        log_time: core.time_to_tell(),
        run: core.reports.run,
        member: core.member.clone(),
        others: others.collect(),
    }
}

/// Stores the report of another member, and answers with that of this node.
pub(crate) fn answer(core: &Core, from: NodeId, report: NodeReport) -> NodeReport {
    // A name in the settings may resolve to this node itself.
    if from != core.node() {
        let is_elsewhere = core.peer(from).is_some_and(|peer| peer.addr != report.member.peer_addr);
        if hear(core, from, report, core.clock.steady()) && is_elsewhere {
            core.reports.moved.notify_one();
        }
    }
    self::report(core)
}

/// Stores a report. Returns whether the node runs in another process than before, or at another address.
fn hear(core: &Core, node: NodeId, report: NodeReport, at: Duration) -> bool {
    if let Some(time) = report.log_time {
        core.hear_time(time, at);
    }
    core.reports.hear(node, HeardReport { at, report })
}

/// Asks all members at the start, each second while there is no leader, and every ten seconds from then on; and at
/// once when a member reports a new address, the leader changes, or the membership changes.
pub(crate) async fn keep_asking(core: Weak<Core>) {
    let mut released = BTreeMap::new();
    // The members are known only once Raft runs. If Raft does not run, there is no member to ask.
    if let Some(core) = core.upgrade() {
        drop(core.raft.with_raft_state(|_| ()).await);
    }
    loop {
        let Some(running) = core.upgrade().filter(|core| !core.is_stopping()) else { return };
        let mut changes = running.leadership.subscribe();
        ask_all(&running, &mut released).await;
        // A node that has just joined has no reports yet.
        let has_met = !running.reports.all().is_empty();
        let pause = if running.leader().is_some() && has_met { BETWEEN } else { BETWEEN_WITHOUT_LEADER };
        let moved = Arc::clone(&running.reports.moved);
        drop(running);
        // A new leader needs the clocks of all members, and they need the time from it; so does a new member.
        let is_another = std::pin::pin!(changes.changed());
        let is_elsewhere = std::pin::pin!(moved.notified());
        // Usually the timeout elapses.
        drop(time::timeout(pause, future::select(is_elsewhere, is_another)).await);
    }
}

/// Peers whose release does not know this request, and when they are asked again.
type Released = BTreeMap<Peer, Instant>;

/// Asks every other member at its known address. Those that do not answer there are tried at the addresses that other
/// members, and the nodes behind the names in the settings, report for them. So members find each other even if all
/// have moved.
async fn ask_all(core: &Core, released: &mut Released) {
    let mut others = core.other_members();
    let usual: BTreeSet<Peer> = others.iter().filter_map(|node| core.peer(*node)).collect();
    let met = ask(core, usual.clone(), released).await;
    duplicate::check_again(core, met.iter().filter_map(|(_, report)| report.as_ref())).await;
    let met: BTreeSet<_> = met.into_iter().map(|(peer, _)| peer.node).collect();
    others.retain(|node| !met.contains(&Some(*node)));
    if others.is_empty() {
        return;
    }
    let names =
        core.names.iter().map(|name| time::timeout(LOOKUP_TIMEOUT, core.transport.resolve(name.clone())));
    let names = future::join_all(names).await.into_iter().flatten().flatten();
    let unknown = ask(core, names.map(|addr| Peer { node: None, addr }).collect(), released).await;
    let heard = core.reports.all().into_values().map(|heard| heard.report);
    let said = unknown.into_iter().filter_map(|(_, report)| report).chain(heard);
    let addresses = said.flat_map(|NodeReport { node, member, others, .. }| {
        let others = others.into_iter().map(|other| (other.node, other.peer_addr));
        others.chain([(node, member.peer_addr)]).map(|(node, addr)| Peer { node: Some(node), addr })
    });
    let is_missing =
        |peer: &Peer| peer.node.is_some_and(|node| others.contains(&node)) && !usual.contains(peer);
    ask(core, addresses.filter(is_missing).collect(), released).await;
}

/// Asks all of these peers at once. Returns those that answered, with their report if their release knows the request.
async fn ask(core: &Core, peers: BTreeSet<Peer>, released: &mut Released) -> Vec<(Peer, Option<NodeReport>)> {
    let now = Instant::now();
    let (known, due): (Vec<Peer>, Vec<Peer>) =
        peers.into_iter().partition(|peer| released.get(peer).is_some_and(|until| *until > now));
    let begun = core.clock.steady();
    let asked = due.into_iter().map(|peer| async {
        let timeouts = peer.node.map_or_else(|| core.timeouts(), |node| core.timeouts_to(node));
        let request = Request::Gossip(report(core));
        let answer = core.ask(peer.clone(), Channel::Call, &request, timeouts.request(), None).await;
        (peer, answer, begun + core.clock.steady().saturating_sub(begun) / 2)
    });
    let mut answered: Vec<_> = known.into_iter().map(|peer| (peer, None)).collect();
    for (peer, answer, at) in future::join_all(asked).await {
        let report = match answer {
            Asked::Answered(Response::Gossip(report)) => Some(report),
            Asked::Answered(_) => None,
            Asked::NotSent | Asked::Unknown | Asked::TimedOut => continue,
        };
        if let Some(node) = peer.node {
            core.addresses.find(node, &peer.addr);
            if let Some(report) = &report {
                hear(core, node, report.clone(), at);
            } else {
                core.reports.set_released(node, true);
            }
        }
        if report.is_some() {
            released.remove(&peer);
        } else {
            released.insert(peer.clone(), Instant::now() + BETWEEN_RELEASED);
        }
        answered.push((peer, report));
    }
    answered
}

const BETWEEN_WITHOUT_LEADER: Duration = Duration::from_secs(1);
const BETWEEN: Duration = Duration::from_secs(10);
const BETWEEN_RELEASED: Duration = Duration::from_mins(1);
const LOOKUP_TIMEOUT: Duration = Duration::from_secs(1);
