//! The lease of this node: renews it, reads under it, and gives it up.

use std::sync::atomic::Ordering;
use std::time::Duration;

use tokio::time::{self, Instant};

use crate::barrier::Barrier;
use crate::core::Core;
use crate::leases::LeaseRoster;
use crate::network::Channel;
use crate::state::View;
use crate::wire::Request;

/// The current rows, if this node holds a valid lease.
pub(crate) fn find_view(core: &Core, barrier: &Barrier) -> Option<View> {
    if !core.leases.is_renewing.load(Ordering::Relaxed) || core.is_stopping() {
        return None;
    }

    // The age comes first: a round that ends in between says nothing about an earlier view.
    let age = barrier.age()?;
    let view = core.store.view();
    let length = core.store.machine().lease_roster(&view)?.find_length(core.node())?;
    (age < length).then_some(view)
}

/// Starts a barrier round if this node is a holder, whether or not the last one has ended.
pub(super) fn renew(core: &Core, barrier: &Barrier, roster: &LeaseRoster) {
    let length = roster.find_length(core.node()).filter(|_| may_hold(core));
    core.leases.is_renewing.store(length.is_some(), Ordering::Relaxed);
    if let Some(length) = length {
        tokio::spawn(barrier.pass(Instant::now() + length));
    }
}

/// The revision of this node, once it has reached `revision` or the time is over.
pub(crate) async fn await_revision(core: &Core, revision: u64, within: Duration) -> u64 {
    let mut progress = core.store.progress();
    drop(time::timeout(within.min(LONGEST_WAIT), progress.wait_for(|now| now.revision >= revision)).await);
    core.store.view().revision()
}

/// Asks the leader to take this node off the roster, so that no command waits for it after its stop.
pub(crate) async fn resign(core: &Core) {
    if !core.store.lease_roster().holders.contains_key(&core.node()) {
        return;
    }

    let leader = core.reachable_leader().filter(|leader| *leader != core.node());
    if let Some(peer) = leader.and_then(|leader| core.peer(leader)) {
        let within = core.timeouts().request().min(LONGEST_RESIGNATION);
        // If this fails, the leader notices the silence.
        core.ask(peer, Channel::Call, &Request::ResignLease, within, leader).await;
    }
}

fn may_hold(core: &Core) -> bool {
    let is_refused = core.fence.own().borrow().is_some();
    let has_failed = core.fatal.borrow().is_some();
    !is_refused && !has_failed && core.member_of(core.node()).is_some()
}

const LONGEST_WAIT: Duration = Duration::from_mins(1);
/// The rest of a stop is for the hand-over and the disk.
const LONGEST_RESIGNATION: Duration = Duration::from_secs(2);
