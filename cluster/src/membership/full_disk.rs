//! Makes a leader whose disk is nearly full refuse commands and hand over.
//!
//! # Why
//! A log that cannot be written is final: the node stops. Disks of one cluster are alike and fill alike, so all
//! nodes would stop, one after the other, and with them all reads. So the leader reserves the room that elections,
//! membership changes and the next snapshot need. It refuses commands without carrying out any part of them, except
//! those that free space, and all other work continues until there is room. Another node may have room, so the leader
//! hands over to the voters in turn, by their ids. Each new leader does the same, and the first one with enough
//! room keeps leading.

use std::path::PathBuf;
use std::sync::Weak;
use std::time::Duration;

use openraft::async_runtime::watch::WatchReceiver;
use tokio::time::{self, Instant};

use super::handover;
use crate::core::Core;
use crate::identity::NodeId;
use crate::usage;

/// Checks the disk regularly, until the node stops.
pub(crate) async fn watch(core: Weak<Core>, folder: PathBuf) {
    let mut tick = time::interval(BETWEEN_LOOKS);
    let mut next_try = Instant::now();
    tick.set_missed_tick_behavior(time::MissedTickBehavior::Delay);
    loop {
        tick.tick().await;
        let folder = folder.clone();
        // Even this query may block when the disk hangs.
        let looking = tokio::task::spawn_blocking(move || usage::free_bytes(&folder)).await;
        let Some(core) = core.upgrade().filter(|core| !core.is_stopping()) else { return };
        if let Ok(Some(free_bytes)) = looking {
            core.space.see(free_bytes, core.store.next_snapshot_bytes());
        }
        if core.space.is_short() && core.leads() && Instant::now() >= next_try {
            step_aside(&core).await;
            next_try = Instant::now() + BETWEEN_TRIES;
        }
    }
}

async fn step_aside(core: &Core) {
    let voters: Vec<NodeId> = {
        let metrics = core.raft.metrics();
        let metrics = metrics.borrow_watched();
        metrics.membership_config.voter_ids().map(NodeId).collect()
    };
    let (before, after): (Vec<NodeId>, Vec<NodeId>) =
        voters.into_iter().filter(|voter| *voter != core.node()).partition(|voter| *voter < core.node());
    for voter in after.into_iter().chain(before) {
        match handover::transfer(core, Some(voter), Instant::now() + HAND_OVER).await {
            Ok(leader) => return tracing::warn!(%leader, "transferred leadership: the disk is nearly full"),
            Err(error) => tracing::info!(%voter, %error, "leadership transfer failed"),
        }
    }
}

const BETWEEN_LOOKS: Duration = Duration::from_millis(500);
/// If all disks are full, leadership moves from node to node, and must not move fast.
const BETWEEN_TRIES: Duration = Duration::from_secs(10);
const HAND_OVER: Duration = Duration::from_secs(4);
