//! Detects another process that runs as this node: on a copy of its data folder, or of the whole machine.
//!
//! # Why before Raft starts
//! Two processes would share one node's vote. Each could help to elect a leader, and one of these leaders would lack
//! entries that the other has acknowledged. So a node asks before it can vote: at its own address, where no process
//! answers as this node unless another one runs, and with the other members, which may reach addresses that this
//! machine does not. There is no lease to wait for: after a crash the address refuses connections at once. Two
//! processes that start at the same moment do not find each other; the other members notice, and the later one stops.

use std::collections::BTreeSet;
use std::io;
use std::time::Duration;

use futures_util::stream::{FuturesUnordered, StreamExt};
use openraft::EntryPayload;
use tokio::time::{self, Instant};

use crate::core::Core;
use crate::fence::Fence;
use crate::identity::NodeId;
use crate::log::LogDevice;
use crate::network::{Channel, Peer, Transport};
use crate::raft::{Membership, convert};
use crate::start_error::StartError;
use crate::state::Store;
use crate::wire::{NodeReport, Request, Response, RunId, RunningNode};

/// Refuses the start when another process runs as `node`. `names` resolve to members, in case their addresses changed.
pub(crate) async fn check(
    transport: &dyn Transport,
    node: NodeId,
    run: RunId,
    store: &Store,
    log: &dyn LogDevice,
    fence: &Fence,
    names: &[String],
) -> Result<(), StartError> {
    let membership =
        last_membership(store, log).await.map_err(|error| StartError::State(error.to_string()))?;
    // After a long stop of the whole cluster, the certificates of members may have expired, and are still accepted.
    if let Some(roster) = store.roster() {
        fence.follow(roster, &membership.nodes().map(|(id, _)| NodeId(*id)).collect());
    }
    let members = membership.nodes().map(|(id, member)| (Some(NodeId(*id)), &member.peer_addr));
    let peers = members.chain(names.iter().map(|name| (None, name)));
    let peers: Vec<Peer> = peers.map(|(node, addr)| Peer { node, addr: addr.clone() }).collect();
    match find(transport, peers, node, run, SEARCH_TIMEOUT).await {
        Some(RunningNode { peer_addr, since, .. }) => Err(StartError::Twice { node, peer_addr, since }),
        None => Ok(()),
    }
}

/// The membership that Raft will start with. After a crash, the state may be behind the log, and may not even know the
/// address of this node.
async fn last_membership(store: &Store, log: &dyn LogDevice) -> io::Result<Membership> {
    let view = store.view();
    let mut last = convert::decode_membership(&view.meta().membership)?.membership().clone();
    let mut next = view.applied().map_or(0, |applied| applied.index + 1);
    let end = log.state().await?.last.map_or(0, |last| last.index + 1);
    while next < end {
        let entries = log.read(next..end, Some(READ_BYTES)).await?;
        next = entries.last().map_or(end, |entry| entry.position.index + 1);
        for entry in &entries {
            if let EntryPayload::Membership(membership) = convert::decode_entry(entry)?.payload {
                last = membership;
            }
        }
    }
    Ok(last)
}

/// Stops this node when a member reports another process that runs as the same node, and that process still answers and
/// is older. Both were started at the same moment, or could not reach each other.
pub(crate) async fn check_again(core: &Core, met: impl Iterator<Item = &NodeReport>) {
    let (node, own) = (core.node(), core.reports.run);
    let heard = met.flat_map(|report| &report.others).filter(|other| other.node == node);
    let others: BTreeSet<(RunId, String)> = heard
        .filter_map(|other| Some((other.run.filter(|run| *run != own)?, other.peer_addr.clone())))
        .collect();
    for (run, addr) in others {
        let peer = Peer { node: Some(node), addr };
        // An earlier process of this node no longer answers.
        let Some(found) = find(&*core.transport, [peer], node, own, SEARCH_TIMEOUT).await else { continue };
        let age = core.reports.age(core.clock.steady());
        // The answer has taken a while. If the ages are too close, the run ids decide, so that both processes agree
        // which one stops.
        let is_younger = if age.abs_diff(found.age) > SAME_AGE { age < found.age } else { own > run };
        if is_younger {
            let RunningNode { peer_addr, since, .. } = found;
            core.fail(StartError::Twice { node, peer_addr, since }.to_string());
            // This node must neither vote nor lead any more.
            drop(core.raft.shutdown().await);
            return;
        }
    }
}

/// Answers whether a process other than `besides` runs as `node`, as far as this member can tell.
pub(crate) async fn answer(core: &Core, from: NodeId, node: NodeId, besides: RunId) -> Option<RunningNode> {
    if node == core.node() {
        let own = RunningNode {
            peer_addr: core.member.peer_addr.clone(),
            since: Some(core.reports.since),
            age: core.reports.age(core.clock.steady()),
        };
        return (core.reports.run != besides).then_some(own);
    }
    // Only a request from `node` itself is passed on, so it is passed on once.
    if from != node {
        return None;
    }
    find(&*core.transport, core.peer(node), node, besides, core.timeouts_to(node).request()).await
}

/// Asks all peers at once, and returns the first such process that one of them reports.
async fn find(
    transport: &dyn Transport,
    peers: impl IntoIterator<Item = Peer>,
    node: NodeId,
    besides: RunId,
    within: Duration,
) -> Option<RunningNode> {
    let request = convert::encode(&Request::FindRun { node, besides }).ok()?;
    let deadline = Instant::now() + within;
    let mut asked: FuturesUnordered<_> = peers
        .into_iter()
        .map(|peer| {
            let (asked, addr) = (peer.node, peer.addr.clone());
            let answering = transport.call(peer, Channel::Call, request.clone(), within);
            async move {
                match convert::decode(&answering.await.ok()?) {
                    Ok(Response::FindRun(found)) => found,
                    // An earlier release does not know this request. But it is a process, and answers as this node.
                    Ok(_) | Err(_) if asked == Some(node) => {
                        Some(RunningNode { peer_addr: addr, since: None, age: Duration::ZERO })
                    }
                    Ok(_) | Err(_) => None,
                }
            }
        })
        .collect();
    while let Ok(Some(found)) = time::timeout_at(deadline, asked.next()).await {
        if found.is_some() {
            return found;
        }
    }
    None
}

/// Enough for a distant member that has to ask another node. One that does not run fails to connect long before.
const SEARCH_TIMEOUT: Duration = Duration::from_secs(4);
/// Longer than an answer travels.
const SAME_AGE: Duration = Duration::from_millis(700);
/// The most that is read from the log at once.
const READ_BYTES: usize = 1024 * 1024;
