//! Measures the free space of the disk, so that a leader whose disk is nearly full refuses commands and hands over.
//!
//! # Why
//! A log that cannot be written is final: the node stops. Disks of one cluster are alike and fill alike, so all
//! nodes would stop, one after the other, and with them all reads. So the leader reserves the room that elections,
//! membership changes and the next snapshot need. It refuses commands without carrying out any part of them, except
//! those that free space, and all other work continues until there is room. If another voter has room, that one takes
//! over (`succession`).

use std::path::PathBuf;
use std::sync::Weak;
use std::time::Duration;

use tokio::time;

use crate::core::Core;
use crate::usage;

/// Checks the disk regularly, until the node stops.
pub(crate) async fn watch(core: Weak<Core>, folder: PathBuf) {
    let mut tick = time::interval(BETWEEN_LOOKS);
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
    }
}

const BETWEEN_LOOKS: Duration = Duration::from_millis(500);
