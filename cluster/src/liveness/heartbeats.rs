//! Sends the leader's heartbeats, without waiting for the responses to earlier ones.

use std::collections::BTreeMap;
use std::sync::{Arc, Weak};

use tokio::sync::{OwnedSemaphorePermit, Semaphore};
use tokio::time::{self, Instant, MissedTickBehavior};

use crate::core::Core;
use crate::identity::NodeId;
use crate::log::VoteRecord;
use crate::network::{Channel, UNTIL_SILENT};
use crate::raft::convert;
use crate::wire::{AppendAnswer, Request, Response};

/// Sends heartbeats whenever this node leads, until it stops.
pub(crate) async fn send_heartbeats(core: Weak<Core>) {
    let Some(mut changes) = core.upgrade().map(|core| core.leadership.subscribe()) else { return };
    loop {
        let Some(running) = core.upgrade().filter(|core| !core.is_stopping()) else { return };
        if let Some(vote) = running.leading_vote() {
            lead(&running, vote).await;
            running.peers.set_isolated(false);
            continue;
        }

        drop(running);
        if changes.changed().await.is_err() {
            return;
        }
    }
}

/// Sends heartbeats until this node no longer leads with `vote`.
async fn lead(core: &Arc<Core>, vote: VoteRecord) {
    let elected_at = Instant::now();
    let mut slots: BTreeMap<NodeId, Arc<Semaphore>> = BTreeMap::new();
    let mut ticks = time::interval(core.timeouts().heartbeat());
    ticks.set_missed_tick_behavior(MissedTickBehavior::Delay);

    loop {
        ticks.tick().await;
        if core.is_stopping() {
            return;
        }
        // If Raft hangs, on a disk for instance, the heartbeats must stop too.
        drop(core.raft.with_raft_state(|_| ()).await);
        if core.leading_vote() != Some(vote) {
            return;
        }
        core.log_growth.record(core.last_index());

        let timeout = core.timeouts().election();
        let has_quorum = core.is_quorum_with(|observed| observed.has_responded_within(timeout));
        core.peers.set_isolated(!has_quorum && elected_at.elapsed() > timeout);
        if core.peers.is_isolated() || core.handover.has_begun(vote) {
            continue;
        }

        for node in core.other_members() {
            let slots = slots.entry(node).or_insert_with(|| {
                core.peers.record_first_heartbeat(node, vote);
                Arc::new(Semaphore::new(MAX_IN_FLIGHT))
            });
            if let Ok(slot) = Arc::clone(slots).try_acquire_owned() {
                tokio::spawn(send_heartbeat(Arc::downgrade(core), node, vote, slot));
            }
        }
    }
}

async fn send_heartbeat(core: Weak<Core>, node: NodeId, vote: VoteRecord, _slot: OwnedSemaphorePermit) {
    let answer = ask(&core, node, vote).await;
    let Some(core) = core.upgrade() else { return };
    // A restart can be shorter than a lease. The member would then get no entries until replication's backoff ends.
    let Some(answer) = answer else { return core.peers.record_missed_heartbeat(node) };

    if answer == AppendAnswer::Success {
        let before = core.peers.record_acknowledgement(node, vote);
        if before.is_some_and(|before| before.elapsed() <= core.timeouts_to(node).lease()) {
            return;
        }
        drop(core.raft.trigger().reset_backoff([node.0]).await);
    }
    // The member is back or follows another leader. openraft learns either from a heartbeat of its own.
    drop(core.raft.trigger().heartbeat().await);
}

/// Sends one heartbeat, and returns the response.
pub(crate) async fn ask(core: &Weak<Core>, node: NodeId, vote: VoteRecord) -> Option<AppendAnswer> {
    let request = Request::Append { vote, prev: None, entries: Vec::new(), committed: None };
    let request = convert::encode(&request).ok()?;
    let calling = {
        let core = core.upgrade()?;
        core.transport.call(core.peer(node)?, Channel::Beat, request, UNTIL_SILENT)
    };

    let Ok(Response::Append(answer)) = convert::decode(&calling.await.ok()?) else { return None };
    Some(answer)
}

/// For each member. One whose Raft hangs must still have room for pings on the same connection.
const MAX_IN_FLIGHT: usize = 64;
