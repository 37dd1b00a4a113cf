//! Replaces the crate of the same name, which raft-log uses for statistics of batch sizes and waiting times. openraft
//! depends on it too.
//!
//! # Why
//! The first histogram of the original crate allocates tables for all of its sixteen resolutions, though one is used:
//! 26 MB per node, two fifths of the memory of an idle node. Conclave reads none of these statistics; here they cost 2
//! kB each. Remove this folder, and its line under `[patch.crates-io]`, once a release allocates only the table that is
//! used.

use std::fmt;
use std::marker::PhantomData;

/// Counts values in buckets. The lower bound of a bucket is at most a fifth below its values.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Histogram<T = ()> {
    counts: Vec<u64>,
    // The original type can store more than counts.
    slots: PhantomData<T>,
}

/// Percentiles of the recorded values. Each is the lower bound of its bucket.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct PercentileStats {
    /// How many values there are.
    pub samples: u64,
    /// The 0.1st percentile.
    pub p0_1: u64,
    pub p1: u64,
    pub p5: u64,
    pub p10: u64,
    pub p50: u64,
    pub p90: u64,
    pub p99: u64,
    /// The 99.9th percentile.
    pub p99_9: u64,
}

/// Draws histograms in the original crate, for a feature of openraft that Conclave does not enable.
#[derive(Debug, Default)]
pub struct AsciiChart;

/// Number of buckets from one power of two to the next.
const STEPS: u64 = 4;
const STEP_BITS: u32 = STEPS.ilog2();
const COUNTS: usize = 252;

impl<T> Histogram<T> {
    /// An empty histogram.
    #[must_use]
    pub fn new() -> Self {
        Self { counts: vec![0; COUNTS], slots: PhantomData }
    }

    /// Counts a value.
    pub fn record(&mut self, value: u64) {
        self.record_n(value, 1);
    }

    /// Counts a value `times` times.
    pub fn record_n(&mut self, value: u64, times: u64) {
        if let Some(count) = self.counts.get_mut(place(value)) {
            *count += times;
        }
    }

    /// Percentiles of the values recorded so far.
    #[must_use]
    pub fn percentile_stats(&self) -> PercentileStats {
        let samples: u64 = self.counts.iter().sum();
        let below = |permille: u64| {
            let mut left = (samples * permille).div_ceil(1000);
            let reached = self.counts.iter().position(|count| {
                left = left.saturating_sub(*count);
                left == 0
            });
            reached.map_or(0, least)
        };
        let [p0_1, p1, p5, p10, p50, p90, p99, p99_9] = [1, 10, 50, 100, 500, 900, 990, 999].map(below);
        PercentileStats { samples, p0_1, p1, p5, p10, p50, p90, p99, p99_9 }
    }
}

impl<T> Default for Histogram<T> {
    fn default() -> Self {
        Self::new()
    }
}

impl fmt::Display for PercentileStats {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { samples, p50, p90, p99, p99_9, .. } = self;
        write!(f, "{samples} values, p50 {p50}, p90 {p90}, p99 {p99}, p99.9 {p99_9}")
    }
}

impl AsciiChart {
    /// An empty chart.
    #[must_use]
    pub const fn new() -> Self {
        Self
    }

    /// Ignores the histogram: the chart stays empty.
    #[must_use]
    pub fn add(self, _: &str, _: Histogram) -> Self {
        self
    }
}

/// The bucket of a value: its highest bit and the two below it.
fn place(value: u64) -> usize {
    let shift = value.checked_ilog2().unwrap_or(0).saturating_sub(STEP_BITS);
    usize::try_from(u64::from(shift) * STEPS + (value >> shift)).unwrap_or(COUNTS)
}

/// The lowest value of a bucket.
fn least(place: usize) -> u64 {
    let place = place as u64;
    match (place / STEPS).checked_sub(1) {
        Some(shift) => (place % STEPS + STEPS) << shift,
        None => place,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_count_begins_where_the_one_before_ends() {
        for at in 0..COUNTS {
            assert_eq!(place(least(at)), at);
            assert!(at == 0 || place(least(at) - 1) == at - 1, "{at}");
        }
        assert_eq!(place(u64::MAX), COUNTS - 1);
    }

    #[test]
    fn percentiles_are_of_what_was_counted() {
        let mut histogram = Histogram::<()>::new();
        assert_eq!(histogram.percentile_stats(), PercentileStats::default());
        (1..=100).for_each(|value| histogram.record(value));
        let expected = PercentileStats {
            samples: 100,
            p0_1: 1,
            p1: 1,
            p5: 5,
            p10: 10,
            p50: 48,
            p90: 80,
            p99: 96,
            p99_9: 96,
        };
        assert_eq!(histogram.percentile_stats(), expected);
        histogram.record_n(1_000, 900);
        assert_eq!(histogram.percentile_stats().p50, 896);
    }
}
