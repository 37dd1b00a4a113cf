//! Tells a slow connection from a dead one.
//!
//! # Why
//! The sender of a long message sees no progress: the message sits in the buffers of its kernel. So the receiver reports
//! it. TCP alone would notice an interrupted network late, and recover only seconds after the network does.

use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use tokio::time::{self, Instant, Interval, MissedTickBehavior};

/// Whether bytes have arrived since the last check.
#[derive(Debug, Default)]
pub(super) struct Progress(AtomicBool);

impl Progress {
    pub(super) fn note(&self) {
        self.0.store(true, Ordering::Relaxed);
    }

    pub(super) fn take(&self) -> bool {
        self.0.swap(false, Ordering::Relaxed)
    }
}

/// The ticks at which one side sends notices, and the other checks for them. Silence is counted in ticks, so that a pause
/// of this process is not blamed on the peer.
pub(super) fn start_ticks() -> Interval {
    let mut ticks = time::interval_at(Instant::now() + TICK, TICK);
    ticks.set_missed_tick_behavior(MissedTickBehavior::Delay);
    ticks
}

/// How long a connection may be silent. TCP waits a round trip and more for a lost packet, and twice as long if that
/// is lost too. Each of the `false_alarms`, after which the peer could be reached at once, doubles the result: the link is
/// very narrow, or the peer is a release before 0.6, which sends no notices.
pub(super) fn find_patience(round_trip: Duration, false_alarms: u32) -> Duration {
    (LEAST_PATIENCE + round_trip * 8) * (1 << false_alarms.min(MAX_DOUBLINGS))
}

pub(super) const TICK: Duration = Duration::from_millis(250);
const LEAST_PATIENCE: Duration = Duration::from_millis(1_500);
const MAX_DOUBLINGS: u32 = 5;
