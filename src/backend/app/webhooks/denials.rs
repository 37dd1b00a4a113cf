//! A receiver's progress in the log of denials.
//!
//! # Why denials have their own pause
//! A receiver that rejects denials still gets all other events. After four rejections it is offered a `gap` in place of the
//! denial. So one denial does not block the next, and none is skipped without the receiver knowing.

use tokio::time::Instant;

use super::endpoint::AGAIN;

/// The denials after `position` and up to `last` wait, by the rows. Both are 0 for a webhook that gets none.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct Backlog {
    pub(super) position: u64,
    pub(super) last: u64,
}

#[derive(Debug, Default)]
pub(super) struct DenialProgress {
    stored: Backlog,
    /// The last denial that the receiver has accepted from this leader.
    sent: u64,
    /// How often the receiver has rejected the next one.
    refusals: usize,
    paused_until: Option<Instant>,
}

impl DenialProgress {
    pub(super) fn obey(&mut self, stored: Backlog) {
        if self.position() < stored.position {
            self.retry_now();
        }
        self.stored = stored;
    }

    pub(super) fn position(&self) -> u64 {
        self.sent.max(self.stored.position)
    }

    /// The time of the next attempt, not before `earliest`. `None` if no denial waits.
    pub(super) fn due_at(&self, earliest: Instant) -> Option<Instant> {
        (self.position() < self.stored.last)
            .then(|| self.paused_until.map_or(earliest, |at| at.max(earliest)))
    }

    pub(super) fn is_paused(&self) -> bool {
        self.paused_until.is_some_and(|at| Instant::now() < at)
    }

    /// Whether the next attempt is a `gap` in place of the denial.
    pub(super) fn offers_gap(&self) -> bool {
        self.refusals > AGAIN.len()
    }

    /// The position, if the rows have an older one.
    pub(super) fn unstored(&self) -> Option<u64> {
        (self.stored.last > 0 && self.stored.position < self.sent).then_some(self.sent)
    }

    pub(super) fn pass(&mut self, upto: u64) {
        self.sent = self.sent.max(upto);
        self.retry_now();
    }

    pub(super) fn note_refusal(&mut self) {
        if self.offers_gap() {
            // The receiver rejects everything, so the denial is tried again.
            self.refusals = AGAIN.len() - 1;
        }
        self.paused_until = AGAIN.get(self.refusals).map(|pause| Instant::now() + *pause);
        self.refusals += 1;
    }

    pub(super) fn retry_now(&mut self) {
        self.refusals = 0;
        self.paused_until = None;
    }
}
