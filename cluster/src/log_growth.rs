//! Remembers how long the leader's log was in the last seconds.
//!
//! # Why
//! A distant member always lacks the entries of the last round trip, and a busy leader writes thousands in that time.
//! If those counted as lag, the member would never be healthy, and could never become a voter.

use std::collections::VecDeque;
use std::sync::{Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use tokio::time::Instant;

/// The last index of the log at several moments, the oldest first.
#[derive(Default)]
pub(crate) struct LogGrowth(Mutex<VecDeque<(Instant, u64)>>);

impl LogGrowth {
    pub(crate) fn record(&self, last_index: u64) {
        let mut samples = self.samples();
        while samples.pop_front_if(|(at, _)| at.elapsed() > KEPT).is_some() {}
        samples.push_back((Instant::now(), last_index));
    }

    /// The last index at the oldest moment within `age`.
    pub(crate) fn find_index_before(&self, age: Duration) -> Option<u64> {
        self.samples().iter().find(|(at, _)| at.elapsed() <= age).map(|(_, index)| *index)
    }

    fn samples(&self) -> MutexGuard<'_, VecDeque<(Instant, u64)>> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

const KEPT: Duration = Duration::from_secs(2);
