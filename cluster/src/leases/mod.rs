//! What a node knows about read leases: the roster in its rows, and the revisions that have settled. It sends nothing;
//! `leasing` does, and explains the protocol.

use std::collections::BTreeMap;
use std::sync::Mutex;
use std::sync::atomic::{AtomicBool, AtomicU64};

use tokio::sync::watch;
use tokio::time::Instant;

use crate::identity::NodeId;

mod roster;

pub use roster::{LeaseChange, LeaseHolder, LeaseRoster};

/// The read leases, as one node sees them.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct LeaseStatus {
    /// The roster in this node's rows.
    pub roster: LeaseRoster,
    /// Whether this node reads locally now.
    pub is_valid: bool,
    /// How often this node has waited until a lease ended, because its holder did not confirm a revision.
    pub expired_waits: u64,
}

/// What one process keeps about read leases. Losing it only makes waits begin again.
#[derive(Default)]
pub(crate) struct Leases {
    /// Whether this node renews a lease. Without one, a read need not look at the roster.
    pub(crate) is_renewing: AtomicBool,
    /// The highest revision that should settle.
    pub(crate) wanted: watch::Sender<WantedRevision>,
    /// No leased view lacks this revision any more, on any node.
    settled: watch::Sender<u64>,
    pub(crate) expired_waits: AtomicU64,
    /// How many changes of the roster this process has proposed.
    pub(crate) proposals: AtomicU64,
    /// The nodes that this one has taken off the roster, and when each last failed.
    pub(crate) on_probation: Mutex<BTreeMap<NodeId, Instant>>,
}

/// A revision that this node has applied, and the holders in a view that shows it.
#[derive(Clone, Default)]
pub(crate) struct WantedRevision {
    pub(crate) revision: u64,
    pub(crate) holders: BTreeMap<NodeId, LeaseHolder>,
}

impl Leases {
    pub(crate) fn settled(&self) -> u64 {
        *self.settled.borrow()
    }

    /// Has a revision settled in the background, unless that or a later one is already on its way.
    pub(crate) fn want(&self, revision: u64, roster: LeaseRoster) {
        self.wanted.send_if_modified(|wanted| {
            let is_newer = revision > wanted.revision;
            if is_newer {
                *wanted = WantedRevision { revision, holders: roster.holders };
            }
            is_newer
        });
    }

    pub(crate) fn record_settled(&self, revision: u64) {
        self.settled.send_if_modified(|settled| {
            let is_newer = revision > *settled;
            if is_newer {
                *settled = revision;
            }
            is_newer
        });
    }

    pub(crate) async fn until_settled(&self, revision: u64) {
        let mut settled = self.settled.subscribe();
        // The sender lives as long as `self`.
        drop(settled.wait_for(|settled| *settled >= revision).await);
    }
}
