//! A clock that a test moves forward, or sets wrong.

use std::sync::atomic::{AtomicI64, AtomicU64, Ordering};
use std::time::Duration;

use conclave::clock::{Clock, LogTime, SystemClock};

/// The system's clocks. Time can pass at once, and the wall clock can be set wrong.
#[derive(Debug, Default)]
pub struct Forward {
    passed_ms: AtomicU64,
    off_ms: AtomicI64,
}

impl Forward {
    /// Lets so much time go by at once.
    pub fn pass(&self, time: Duration) {
        self.passed_ms.fetch_add(u64::try_from(time.as_millis()).unwrap(), Ordering::Relaxed);
    }

    /// Sets the wall clock ahead by so much, or behind. No time passes.
    pub fn set_off(&self, by_s: i64) {
        self.off_ms.store(by_s * 1_000, Ordering::Relaxed);
    }

    pub fn passed(&self) -> Duration {
        Duration::from_millis(self.passed_ms.load(Ordering::Relaxed))
    }
}

impl Clock for Forward {
    fn now(&self) -> LogTime {
        let now = SystemClock.now().0 + self.passed_ms.load(Ordering::Relaxed);
        LogTime(now.saturating_add_signed(self.off_ms.load(Ordering::Relaxed)))
    }

    fn steady(&self) -> Duration {
        SystemClock.steady() + self.passed()
    }
}
