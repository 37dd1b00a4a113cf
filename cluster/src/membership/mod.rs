//! Manages the members of the cluster: founding it, joining it, voting in it, leaving it.
//!
//! # Why
//!
//! The membership is stored in the log; settings only name the peers to ask first. The leader makes one change at a
//! time, and only one that leaves a working majority (`safety`). It refuses any other, and says what to do. A change
//! continues even if its caller stops waiting, so it is done or not done (`change`).
//!
//! A node joins by repeating its request (`join`): first it becomes a learner, then, once it has caught up, a voter.
//! The leader promotes it, or the layer above does ([`crate::Config::promotes`]). Each step is safe to repeat, so a
//! lost answer does no harm. The leader adds a node, or changes its address, only after it has reached the node there:
//! a wrong address in the membership could cost a majority.
//!
//! A voter that comes back with an empty disk has lost its vote and the entries that it has acknowledged. If it could
//! join under its old id, the cluster could elect a leader that lacks acknowledged entries, so that is always refused.
//!
//! Two processes must never run as one node, as they would on two copies of a data folder: `duplicate` checks this
//! before a node can vote.
//!
//! A node that stops leaves the membership as it is; a leader hands over first (`handover`). It also does so
//! when it is sick, or when another voter has a higher priority (`succession`).

use std::collections::BTreeMap;

use crate::core::Core;
use crate::error::Unavailable;
use crate::start_error::StartError;

pub(crate) mod change;
pub(crate) mod duplicate;
pub(crate) mod full_disk;
pub(crate) mod handover;
pub(crate) mod health;
pub(crate) mod join;
pub(crate) mod safety;
pub(crate) mod succession;

pub use safety::{MembershipChange, ResultingMembership};

/// Why a membership was not changed.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum ChangeError {
    /// The cluster cannot make the change now.
    #[error(transparent)]
    Unavailable(#[from] Unavailable),
    /// The change is not safe in the present state of the cluster; says why, and what to do.
    #[error("{0}")]
    Refused(String),
}

/// Makes this node the only member of a new cluster.
pub(crate) async fn found(core: &Core) -> Result<(), StartError> {
    let members = BTreeMap::from([(core.node().0, core.member.clone())]);
    core.raft.initialize(members).await.map_err(|error| StartError::Raft(error.to_string()))
}
