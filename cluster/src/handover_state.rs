//! Remembers whether this leader has begun to hand over, and what must happen before it does.

use std::sync::{Mutex, OnceLock, PoisonError};

use futures_util::future::BoxFuture;
use tokio::time::{self, Instant};

use crate::log::VoteRecord;

/// The state of this node's hand-overs.
#[derive(Default)]
pub(crate) struct Handover {
    /// The vote with which this node led when it last began one. Raft does not resume after that.
    begun: Mutex<Option<VoteRecord>>,
    preparation: OnceLock<Preparation>,
}

type Preparation = Box<dyn Fn(Instant) -> BoxFuture<'static, ()> + Send + Sync>;

impl Handover {
    pub(crate) fn has_begun(&self, vote: VoteRecord) -> bool {
        *self.begun.lock().unwrap_or_else(PoisonError::into_inner) == Some(vote)
    }

    pub(crate) fn set_preparation(&self, preparation: Preparation) {
        drop(self.preparation.set(preparation));
    }

    /// Lets the layer above finish what only a leader does.
    pub(crate) async fn prepare(&self, deadline: Instant) {
        if let Some(prepare) = self.preparation.get() {
            drop(time::timeout_at(deadline, prepare(deadline)).await);
        }
    }

    pub(crate) fn begin(&self, vote: VoteRecord) {
        *self.begun.lock().unwrap_or_else(PoisonError::into_inner) = Some(vote);
    }
}
