//! Points in time and durations. `apply` has no clock: each time comes from the leader's timestamp of a log
//! entry.

use serde::{Deserialize, Serialize};

/// Milliseconds since 1970-01-01T00:00:00Z.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct Timestamp(pub u64);

/// A duration in milliseconds.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct Lifetime(pub u64);

/// The times from `since` on, and before `until`. By default, all.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct TimeRange {
    pub since: Option<Timestamp>,
    pub until: Option<Timestamp>,
}

impl TimeRange {
    pub fn contains(self, at: Timestamp) -> bool {
        self.since.is_none_or(|since| since <= at) && self.until.is_none_or(|until| at < until)
    }

    /// Whether it has a beginning or an end.
    pub const fn is_limited(self) -> bool {
        self.since.is_some() || self.until.is_some()
    }
}

impl Timestamp {
    /// The time `lifetime` later, at most the largest timestamp.
    #[must_use]
    pub const fn plus(self, lifetime: Lifetime) -> Self {
        Self(self.0.saturating_add(lifetime.0))
    }

    /// Whole seconds since 1970, as tokens carry them (RFC 7519 section 2, `NumericDate`).
    pub const fn seconds(self) -> u64 {
        self.0 / 1_000
    }
}

impl Lifetime {
    /// A duration of whole seconds.
    pub const fn from_secs(seconds: u64) -> Self {
        Self(seconds.saturating_mul(1_000))
    }

    /// Whole seconds.
    pub const fn seconds(self) -> u64 {
        self.0 / 1_000
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn seconds_are_whole() {
        for (ms, seconds) in [(0, 0), (999, 0), (1_000, 1), (61_999, 61)] {
            assert_eq!((Timestamp(ms).seconds(), Lifetime(ms).seconds()), (seconds, seconds));
        }
        assert_eq!(Lifetime::from_secs(61), Lifetime(61_000));
    }
}
