//! Clocks that follow the simulated time. The wall clock can be set wrong, and the steady one can run slow.

use std::sync::Mutex;
use std::sync::atomic::{AtomicI64, AtomicU64, Ordering};
use std::time::Duration;

use tokio::time::Instant;

use crate::clock::{Clock, LogTime};

#[derive(Debug)]
pub(crate) struct SimClock {
    start: Instant,
    /// The time that has passed in addition to the simulated time.
    passed_ms: AtomicU64,
    skew_ms: AtomicI64,
    drift: Mutex<Drift>,
}

/// How the steady clock falls behind. Only ratios of rates matter, so none runs fast.
#[derive(Debug, Default)]
struct Drift {
    /// The simulated time of the last change of the rate.
    since: Duration,
    lost_before: Duration,
    loss_per_mille: u32,
}

impl Drift {
    fn lost_at(&self, now: Duration) -> Duration {
        self.lost_before + now.saturating_sub(self.since) * self.loss_per_mille / 1_000
    }
}

impl SimClock {
    pub(crate) fn new() -> Self {
        Self {
            start: Instant::now(),
            passed_ms: AtomicU64::new(0),
            skew_ms: AtomicI64::new(0),
            drift: Mutex::default(),
        }
    }

    /// The right time, without the error that was set.
    pub(crate) fn right(&self) -> LogTime {
        const BEGIN_MS: u64 = 1_000_000_000_000;
        LogTime(BEGIN_MS + u64::try_from(self.elapsed().as_millis()).unwrap())
    }

    /// Lets this much time pass at once.
    pub(crate) fn pass(&self, time: Duration) {
        self.passed_ms.fetch_add(u64::try_from(time.as_millis()).unwrap(), Ordering::Relaxed);
    }

    pub(crate) fn skew(&self, by_ms: i64) {
        self.skew_ms.store(by_ms, Ordering::Relaxed);
    }

    #[cfg(test)]
    pub(crate) fn set_rate(&self, per_mille: u32) {
        let since = self.start.elapsed();
        let mut drift = self.drift.lock().unwrap();
        let lost_before = drift.lost_at(since);
        *drift = Drift { since, lost_before, loss_per_mille: 1_000 - per_mille };
    }

    fn elapsed(&self) -> Duration {
        self.start.elapsed() + Duration::from_millis(self.passed_ms.load(Ordering::Relaxed))
    }
}

impl Clock for SimClock {
    fn now(&self) -> LogTime {
        LogTime(self.right().0.saturating_add_signed(self.skew_ms.load(Ordering::Relaxed)))
    }

    fn steady(&self) -> Duration {
        self.elapsed().saturating_sub(self.drift.lock().unwrap().lost_at(self.start.elapsed()))
    }
}
