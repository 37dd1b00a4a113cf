//! The state of one proposal: it waits, then is either packed or withdrawn, never both.

use std::fmt;
use std::sync::Arc;
use std::sync::atomic::{AtomicU8, Ordering};

use conclave_cluster::{Applied, Proposal};
use tokio::sync::oneshot;
use tokio::time::Instant;

use super::Refused;
use super::admission::Admitted;

/// The state of a proposal, shared by its caller and the queue.
#[derive(Default)]
pub(super) struct Ticket(AtomicU8);

const WAITING: u8 = 0;
const PACKED: u8 = 1;
const WITHDRAWN: u8 = 2;

impl Ticket {
    /// Withdraws the proposal. Returns `false` if it was packed before, so that it may happen.
    pub(super) fn withdraw(&self) -> bool {
        self.step_to(WITHDRAWN)
    }

    fn pack(&self) -> bool {
        self.step_to(PACKED)
    }

    fn step_to(&self, next: u8) -> bool {
        match self.0.compare_exchange(WAITING, next, Ordering::AcqRel, Ordering::Acquire) {
            Ok(_) => true,
            Err(now) => now == next,
        }
    }
}

/// Withdraws the proposal when its caller is dropped.
pub(super) struct Caller(pub(super) Arc<Ticket>);

impl Drop for Caller {
    fn drop(&mut self) {
        self.0.withdraw();
    }
}

/// A proposal in a queue.
pub(super) struct QueuedProposal {
    pub(super) proposal: Proposal,
    pub(super) deadline: Instant,
    pub(super) caller: Waiting,
}

/// A caller that waits for an answer.
pub(super) struct Waiting {
    ticket: Arc<Ticket>,
    reply: oneshot::Sender<Result<Applied, Refused>>,
    admitted: Admitted,
}

impl Waiting {
    pub(super) fn new(
        ticket: Arc<Ticket>,
        reply: oneshot::Sender<Result<Applied, Refused>>,
        admitted: Admitted,
    ) -> Self {
        Self { ticket, reply, admitted }
    }

    /// Marks the proposal as packed: from here on it may happen. Returns `false` if it was withdrawn.
    pub(super) fn pack(&mut self) -> bool {
        let may_happen = self.ticket.pack();
        if may_happen {
            self.admitted.packed();
        }
        may_happen
    }

    /// Releases the place in the counters, then answers, so that the caller can submit again at once.
    pub(super) fn answer(self, result: Result<Applied, Refused>) {
        drop(self.admitted);
        // The caller may be gone.
        let _ = self.reply.send(result);
    }
}

impl fmt::Debug for QueuedProposal {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("QueuedProposal").field("request", &self.proposal.request).finish_non_exhaustive()
    }
}
