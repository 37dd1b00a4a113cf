//! Waits until no leased view can lack a revision.
//!
//! # Why
//!
//! A revision settles all before it, so one round of requests serves all callers. Slow rounds overlap, as those of the
//! barrier do. A round goes on when its callers give up: a retry does not wait for a whole lease again.
//!
//! Raft tells the followers of a commit at once, so a round takes one trip to the farthest holder. Followers seldom need
//! one: the leader tells them what has settled with each read index.

use std::sync::atomic::Ordering;
use std::sync::{Arc, Weak};
use std::time::Duration;

use futures_util::future;
use tokio::sync::watch;
use tokio::task::JoinSet;
use tokio::time::{self, Instant};

use crate::core::{Asked, Core};
use crate::error::Unavailable;
use crate::identity::NodeId;
use crate::leases::{LeaseHolder, LeaseRoster, WantedRevision};
use crate::network::Channel;
use crate::state::View;
use crate::wire::{Request, Response};

/// Waits until the waiting commands in a view of this node have settled.
pub(crate) async fn settle(core: &Core, view: &View, deadline: Instant) -> Result<(), Unavailable> {
    let roster = core.store.machine().lease_roster(view).ok_or(UNSETTLED)?;
    if roster.holders.keys().all(|holder| *holder == core.node()) {
        return Ok(());
    }

    let revision = core.store.machine().waiting_revision(view);
    settle_revision(core, revision, roster, deadline).await
}

/// `roster` must be from a view of this node that shows the revision.
pub(super) async fn settle_revision(
    core: &Core,
    revision: u64,
    roster: LeaseRoster,
    deadline: Instant,
) -> Result<(), Unavailable> {
    if core.leases.settled() >= revision {
        return Ok(());
    }

    core.leases.want(revision, roster);
    time::timeout_at(deadline, core.leases.until_settled(revision)).await.map_err(|_| UNSETTLED)
}

/// Starts rounds for the wanted revisions, as long as the node exists.
pub(crate) async fn run_rounds(core: Weak<Core>, mut wishes: watch::Receiver<WantedRevision>) {
    let mut rounds = JoinSet::new();
    while wishes.changed().await.is_ok() {
        let Some(core) = core.upgrade() else { return };
        let wanted = wishes.borrow_and_update().clone();
        let revision = wanted.revision;
        while rounds.try_join_next().is_some() {}
        rounds.spawn(run_round(Arc::clone(&core), wanted));

        // Requests to a holder that hangs must not fill its connection.
        let crowding = u32::try_from(1 + rounds.len() / USUAL_ROUNDS).unwrap_or(u32::MAX);
        let _ = time::timeout(BETWEEN_ROUNDS * crowding, core.leases.until_settled(revision)).await;
    }
}

/// Asks a node once whether it has applied a revision that this node has.
pub(super) async fn confirms(core: &Core, node: NodeId, revision: u64, within: Duration) -> bool {
    if node == core.node() {
        return true;
    }

    let Some(peer) = core.peer(node) else { return false };
    let request = Request::AwaitRevision { revision, within };
    let asked = core.ask(peer, Channel::Call, &request, within, None).await;
    matches!(asked, Asked::Answered(Response::Revision(applied)) if applied >= revision)
}

async fn run_round(core: Arc<Core>, wanted: WantedRevision) {
    let WantedRevision { revision, holders } = wanted;
    let mut waits = Vec::new();
    for (node, holder) in holders {
        waits.push(wait_for_holder(&core, node, holder, revision));
    }

    tokio::select! {
        biased;
        () = core.leases.until_settled(revision) => {}
        _ = future::join_all(waits) => core.leases.record_settled(revision),
    }
}

async fn wait_for_holder(core: &Core, node: NodeId, holder: LeaseHolder, revision: u64) {
    let asking = async {
        while !confirms(core, node, revision, holder.longest_wait()).await {
            time::sleep(BETWEEN_ATTEMPTS).await;
            // Only the newest round asks again.
            let newest = core.leases.wanted.borrow().revision;
            if newest > revision {
                future::pending::<()>().await;
            }
        }
    };

    tokio::select! {
        biased;
        () = asking => {}
        () = sleep_steadily(core, holder.longest_wait()) => {
            core.leases.expired_waits.fetch_add(1, Ordering::Relaxed);
        }
    }
}

/// Sleeps by the steady clock, because the assumption about rates does not cover tokio's.
async fn sleep_steadily(core: &Core, length: Duration) {
    let end = core.clock.steady() + length;
    loop {
        let rest = end.saturating_sub(core.clock.steady());
        if rest.is_zero() {
            return;
        }
        time::sleep(rest).await;
    }
}

pub(super) const BETWEEN_ATTEMPTS: Duration = Duration::from_millis(50);
/// The next round begins when the last one ends, or after this time.
const BETWEEN_ROUNDS: Duration = Duration::from_millis(10);
/// So many are in progress at a round trip of 320 ms.
const USUAL_ROUNDS: usize = 32;
const UNSETTLED: Unavailable = Unavailable::Timeout { outcome_unknown: false };
