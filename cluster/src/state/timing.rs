//! Measures how long log entries take to apply. Meanwhile, the writes of all accounts wait.

use std::time::{Duration, Instant};

/// The durations of applying entries on this node.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct ApplyTimes {
    /// Since the start: how many entries took up to each of [`ApplyTimes::BOUNDS`], and longer than the bound before.
    pub counts: [u64; BUCKETS],
    /// Since the start: how long all entries took together.
    pub total: Duration,
    /// The longest entry of this minute and the one before.
    pub longest: Duration,
}

impl ApplyTimes {
    /// The upper bounds of the buckets.
    pub const BOUNDS: [Duration; BUCKETS] = [
        Duration::from_millis(1),
        Duration::from_millis(5),
        Duration::from_millis(10),
        Duration::from_millis(25),
        Duration::from_millis(50),
        Duration::from_millis(100),
        Duration::from_millis(250),
        Duration::from_secs(1),
        Duration::from_secs(5),
        Duration::MAX,
    ];
}

/// Collects [`ApplyTimes`]. Reading them resets nothing, so several scrapers see the same.
#[derive(Debug)]
pub(super) struct ApplyClock {
    started: Instant,
    times: ApplyTimes,
    /// The minute since the start to which `times.longest` belongs.
    minute: u64,
    longest_before: Duration,
}

impl ApplyClock {
    pub(super) fn new(started: Instant) -> Self {
        Self { started, times: ApplyTimes::default(), minute: 0, longest_before: Duration::ZERO }
    }

    /// Counts an entry, and returns whether it deserves a warning: it is slow, and the slowest of this minute so far.
    pub(super) fn record(&mut self, took: Duration, now: Instant) -> bool {
        self.advance(now);
        let bucket = ApplyTimes::BOUNDS.partition_point(|bound| *bound < took);
        if let Some(count) = self.times.counts.get_mut(bucket) {
            *count += 1;
        }
        self.times.total += took;

        let is_slowest = took > self.times.longest;
        self.times.longest = self.times.longest.max(took);
        is_slowest && took > SLOW
    }

    pub(super) fn read(&mut self, now: Instant) -> ApplyTimes {
        self.advance(now);
        ApplyTimes { longest: self.times.longest.max(self.longest_before), ..self.times }
    }

    fn advance(&mut self, now: Instant) {
        let minute = now.duration_since(self.started).as_secs() / 60;
        if minute > self.minute {
            self.longest_before = if minute == self.minute + 1 { self.times.longest } else { Duration::ZERO };
            self.times.longest = Duration::ZERO;
            self.minute = minute;
        }
    }
}

const BUCKETS: usize = 10;
const SLOW: Duration = Duration::from_millis(100);

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_longest_entry_is_shown_for_one_to_two_minutes() {
        let started = Instant::now();
        let at = |seconds| started + Duration::from_secs(seconds);
        let ms = Duration::from_millis;
        let mut clock = ApplyClock::new(started);

        assert!(!clock.record(ms(50), at(1)), "not slow");
        assert!(clock.record(ms(300), at(59)));
        assert!(!clock.record(ms(200), at(59)), "not the slowest");
        assert!(clock.record(ms(200), at(60)));

        for (seconds, longest) in [(60, 300), (119, 300), (120, 200), (179, 200), (180, 0)] {
            assert_eq!(clock.read(at(seconds)).longest, ms(longest), "after {seconds} s");
        }
        clock.record(ms(9_000), at(200));
        let counts = [0, 0, 0, 0, 1, 0, 2, 1, 0, 1];
        assert_eq!(clock.read(at(300)), ApplyTimes { counts, total: ms(9_750), longest: Duration::ZERO });
    }
}
