//! The messages that an account's actor receives.

use tokio::sync::OwnedSemaphorePermit;

use super::ticket::QueuedProposal;

/// Each variant names its sender.
pub(super) enum TenantMessage {
    /// From [`super::Tenants::submit`]; the proposal contains the channel for the answer.
    Submit(QueuedProposal),
    /// From the task that waits for a turn: the actor may now propose one entry.
    Turn(Turn),
    /// From the task that proposed the entry, after it has answered the callers.
    EntryDone,
    /// From the actor's own timer.
    IdleCheck,
    /// From tests.
    #[cfg(test)]
    Crash,
}

/// The right to have one entry in flight: a permit of the account, and one of those that all accounts share.
pub(super) struct Turn {
    pub(super) _account: OwnedSemaphorePermit,
    pub(super) _all: OwnedSemaphorePermit,
}
