//! The rate limit of the mock application, in fixed windows.

use std::time::{Duration, Instant};

use crate::outbound::Response;

#[derive(Clone, Copy, Debug)]
pub struct RateLimit {
    /// In each window. Rejected ones do not count.
    pub requests: usize,
    pub window: Duration,
    /// 429, or 403 as at GitHub.
    pub status: u16,
    pub has_retry_after: bool,
    /// For paused time: `|| tokio::time::Instant::now().into_std()`.
    pub clock: fn() -> Instant,
}

pub(super) struct Window {
    limit: RateLimit,
    ends_at: Instant,
    used: usize,
}

impl Window {
    pub(super) fn new(limit: RateLimit) -> Self {
        Self { limit, ends_at: (limit.clock)() + limit.window, used: 0 }
    }

    /// Counts a request, and returns its rejection if it exceeds the limit.
    pub(super) fn count_request(&mut self) -> Option<Response> {
        let now = (self.limit.clock)();
        while self.ends_at <= now {
            self.ends_at += self.limit.window;
            self.used = 0;
        }
        self.used += 1;

        let left = self.ends_at.duration_since(now);
        let rounded_up = Duration::from_secs(left.as_secs() + u64::from(left.subsec_nanos() > 0));
        let retry_after = self.limit.has_retry_after.then_some(rounded_up);
        (self.used > self.limit.requests)
            .then(|| Response { retry_after, ..Response::new(self.limit.status, "") })
    }
}
