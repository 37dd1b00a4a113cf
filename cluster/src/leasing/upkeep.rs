//! On the leader: enters the members that keep up into the roster, and takes the others off it.
//!
//! # Why not by heartbeats
//!
//! A node whose disk hangs still responds to them. So the leader asks what a waiting command would ask: to confirm the
//! newest revision within a lease. That also keeps out a node that is too far away ever to have a valid lease.

use std::collections::BTreeMap;
use std::sync::atomic::Ordering;
use std::sync::{Arc, MutexGuard, PoisonError};
use std::time::Duration;

use tokio::task::JoinHandle;
use tokio::time::{self, Instant};

use super::settling::{self, BETWEEN_ATTEMPTS};
use crate::core::Core;
use crate::error::Unavailable;
use crate::identity::NodeId;
use crate::leases::{LeaseChange, LeaseRoster};
use crate::machine::{Proposal, RequestId};
use crate::membership::health;

/// The reviews in progress. Each node has its own, so that a silent one delays no other.
#[derive(Default)]
pub(super) struct Reviews(BTreeMap<NodeId, JoinHandle<()>>);

impl Reviews {
    /// Reviews each member and holder whose last review has ended.
    pub(super) fn start(&mut self, core: &Arc<Core>, roster: &LeaseRoster) {
        self.0.retain(|_, task| !task.is_finished());
        for node in
            core.other_members().into_iter().chain([core.node()]).chain(roster.holders.keys().copied())
        {
            self.0.entry(node).or_insert_with(|| tokio::spawn(review(Arc::clone(core), node)));
        }

        // Commands without a caller must settle too, or the next linearizable read would pay for it.
        let view = core.store.view();
        if let Some(current) = core.store.machine().lease_roster(&view) {
            core.leases.want(core.store.machine().waiting_revision(&view), current);
        }
    }
}

/// Takes a node off the roster, and keeps it off until it has worked for a while.
pub(crate) async fn dismiss(core: &Core, node: NodeId) -> Result<(), Unavailable> {
    lock_probation(core).insert(node, Instant::now());
    propose(core, LeaseChange::Leave(node)).await?;
    drop_when_settled(core, node).await
}

async fn review(core: Arc<Core>, node: NodeId) {
    let roster = core.store.lease_roster();
    let outcome = match (roster.holders.get(&node).copied(), roster.length()) {
        (Some(holder), _) if holder.left_in.is_some() => drop_when_settled(&core, node).await,
        (Some(holder), _) => review_holder(&core, node, holder.length()).await,
        (None, Some(length)) => review_candidate(&core, node, length).await,
        (None, None) => Ok(()),
    };
    if let Err(error) = outcome {
        tracing::debug!(%node, %error, "cannot change the holders of read leases");
    }
}

async fn review_holder(core: &Core, node: NodeId, length: Duration) -> Result<(), Unavailable> {
    let is_member = core.member_of(node).is_some() && !core.gone().contains(&node);
    if is_member {
        for _ in 0..CHANCES {
            if keeps_up(core, node, length).await {
                return Ok(());
            }
        }
    }

    dismiss(core, node).await?;
    tracing::info!(%node, "a node has lost its read lease: it was removed, or does not keep up");
    Ok(())
}

async fn review_candidate(core: &Core, node: NodeId, length: Duration) -> Result<(), Unavailable> {
    let has_caught_up = health::now(core).is_some_and(|situation| situation.has_caught_up(node));
    let is_fit = has_caught_up && keeps_up(core, node, length).await;
    if !is_fit {
        lock_probation(core).entry(node).and_modify(|failed_at| *failed_at = Instant::now());
        return Ok(());
    }

    let failed_at = lock_probation(core).get(&node).copied();
    if failed_at.is_some_and(|at| at.elapsed() < length * PROBATION_LENGTHS) {
        return Ok(());
    }

    lock_probation(core).remove(&node);
    propose(core, LeaseChange::Enter(node)).await
}

/// Whether a node confirms the newest revision within a lease.
async fn keeps_up(core: &Core, node: NodeId, length: Duration) -> bool {
    let revision = core.store.view().revision();
    let asking = async {
        while !settling::confirms(core, node, revision, length).await {
            time::sleep(BETWEEN_ATTEMPTS).await;
        }
    };
    time::timeout(length, asking).await.is_ok()
}

async fn drop_when_settled(core: &Core, node: NodeId) -> Result<(), Unavailable> {
    let view = core.store.view();
    let roster = core.store.machine().lease_roster(&view).unwrap_or_default();
    let Some(holder) = roster.holders.get(&node).copied() else { return Ok(()) };
    let Some(left_in) = holder.left_in else { return Ok(()) };

    let deadline = Instant::now() + holder.longest_wait() + TIMEOUT;
    settling::settle_revision(core, left_in.min(view.revision()), roster, deadline).await?;
    propose(core, LeaseChange::Drop { node, left_in }).await
}

/// Proposes a change, unless it has become needless.
async fn propose(core: &Core, change: LeaseChange) -> Result<(), Unavailable> {
    if !core.store.lease_roster().apply(change, 0) {
        return Ok(());
    }
    let Some(command) = core.store.machine().encode_lease_change(change) else { return Ok(()) };

    // The id of this process is random. The number counts down, away from the small ids of simulations.
    let number = u64::MAX - core.leases.proposals.fetch_add(1, Ordering::Relaxed);
    let id = u128::from_be_bytes(core.reports.run.0) ^ (u128::from(number) << 64);
    let proposal = Proposal { request: RequestId(id.to_be_bytes()), fingerprint: 0, command };
    core.propose(vec![proposal], Instant::now() + TIMEOUT).await.map(drop)
}

fn lock_probation(core: &Core) -> MutexGuard<'_, BTreeMap<NodeId, Instant>> {
    core.leases.on_probation.lock().unwrap_or_else(PoisonError::into_inner)
}

/// A holder leaves after so many leases without a confirmation.
const CHANCES: u32 = 2;
/// It enters again after so many without a failure.
const PROBATION_LENGTHS: u32 = 4;
const TIMEOUT: Duration = Duration::from_secs(5);
