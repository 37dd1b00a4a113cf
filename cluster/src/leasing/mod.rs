//! Lets nodes read from their own rows, although an acknowledged revocation holds on all of them.
//!
//! A node on the roster holds a lease of length L while a barrier round that *began* less than L ago has succeeded
//! (`holding`). A waiting command is acknowledged once it has settled: each holder has applied it, or 1.1 L have passed
//! (`settling`). By then every valid lease comes from a round that began after the commit. The leader keeps the roster to
//! the nodes that respond (`upkeep`). This assumes that no steady clock runs more than 10 % faster than another.
//!
//! # Why
//!
//! - **A holder leaves in two steps.** It may not know that it has left, so it is waited for until that entry has settled.
//!   A timer from its removal would be lost with the leader; the rows are not.
//! - **Each holder keeps the length with which it entered.** So a new setting needs no rule of its own: all leave, and
//!   enter again.
//! - **Linearizable reads settle too.** A response that says "already gone" is an acknowledgement.
//! - **No lease is stored.** A node may restart with fewer entries than it has confirmed. It needs a new round then,
//!   which brings them back.
//!
//! After a forced recovery, the lost holders are no members. They are waited for like any silent holder, and dropped.

use std::sync::Weak;

use tokio::time;

use crate::barrier::Barrier;
use crate::core::Core;

pub(crate) mod holding;
pub(crate) mod settling;
pub(crate) mod upkeep;

/// Renews this node's lease, and keeps the roster while it leads. While leases are off, only a new roster wakes it.
pub(crate) async fn follow_roster(core: Weak<Core>, barrier: Weak<Barrier>) {
    let Some(mut rosters) = core.upgrade().map(|core| core.store.watch_lease_roster()) else { return };
    let mut reviews = upkeep::Reviews::default();

    loop {
        let roster = rosters.borrow_and_update().clone();
        {
            let Some(core) = core.upgrade().filter(|core| !core.is_stopping()) else { return };
            let Some(barrier) = barrier.upgrade() else { return };
            holding::renew(&core, &barrier, &roster);
            if roster.find_pace().is_some() && core.leads() {
                reviews.start(&core, &roster);
            }
        }

        let changed = match roster.find_pace() {
            Some(pace) => time::timeout(pace, rosters.changed()).await.unwrap_or(Ok(())),
            None => rosters.changed().await,
        };
        if changed.is_err() {
            return;
        }
    }
}
