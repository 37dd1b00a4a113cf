//! Repeats a request after a transient error, and overtakes one that hangs. No caller of a storage has a rule of its own.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use tokio::time::{Instant, sleep, timeout};

use super::StorageError;

/// Called before each retry, with the error and the time that is left.
pub type OnRetry = Arc<dyn Fn(&StorageError, Duration) + Send + Sync>;

#[derive(Clone)]
pub(super) struct Retries {
    /// No attempt of a request begins later than this after its first one.
    pub(super) patience: Duration,
    pub(super) on_retry: OnRetry,
    has_reached_server: Arc<AtomicBool>,
}

impl Retries {
    pub(super) fn new(patience: Duration) -> Self {
        Self { patience, on_retry: Arc::new(|_, _| {}), has_reached_server: Arc::default() }
    }

    pub(super) async fn run<T, F>(&self, request: impl Fn() -> F) -> Result<T, StorageError>
    where
        F: Future<Output = Result<T, StorageError>>,
    {
        let begun = Instant::now();
        let max_pause = (self.patience / 20).max(Duration::from_secs(1));
        let mut pause = FIRST_PAUSE;

        loop {
            let result = Box::pin(request()).await;
            if !result.as_ref().is_err_and(StorageError::is_unreachable) {
                self.has_reached_server.store(true, Ordering::Relaxed);
            }

            let left = self.limit_patience().saturating_sub(begun.elapsed());
            match result {
                Err(error) if error.is_transient() && !left.is_zero() => (self.on_retry)(&error, left),
                result => return result,
            }
            sleep(add_jitter(pause).min(left)).await;
            pause = (pause * 2).min(max_pause);
        }
    }

    /// A server that has never responded is more likely mistyped than down.
    fn limit_patience(&self) -> Duration {
        if self.has_reached_server.load(Ordering::Relaxed) {
            self.patience
        } else {
            self.patience.min(FIRST_CONTACT)
        }
    }
}

/// Sends a second request if the first takes longer than `delay`. A dead connection would block until its timeout.
pub(super) async fn hedge<F: Future>(delay: Duration, request: impl Fn() -> F) -> F::Output {
    let mut first = Box::pin(request());
    if let Ok(result) = timeout(delay, &mut first).await {
        return result;
    }

    let second = Box::pin(request());
    tokio::select! {
        result = first => result,
        result = second => result,
    }
}

/// Between half and all of `pause`, so that requests that were throttled together do not return together.
fn add_jitter(pause: Duration) -> Duration {
    let mut random = [0];
    let _ = aws_lc_rs::rand::fill(&mut random);
    pause * (256 + u32::from(u8::from_le_bytes(random))) / 512
}

const FIRST_PAUSE: Duration = Duration::from_millis(50);
const FIRST_CONTACT: Duration = Duration::from_secs(3);

#[cfg(test)]
mod tests {
    use std::cell::Cell;
    use std::io;

    use super::*;

    /// The seconds until a request has succeeded or failed for good, if it fails with `error` for `outage_s`.
    async fn measure(retries: &Retries, error: &StorageError, outage_s: u64) -> (bool, u64) {
        let begun = Instant::now();
        let is_down = || begun.elapsed().as_secs() < outage_s;

        let result = retries.run(|| async { if is_down() { Err(error.clone()) } else { Ok(()) } }).await;
        (result.is_ok(), begun.elapsed().as_secs())
    }

    #[tokio::test(start_paused = true)]
    async fn only_a_transient_error_is_retried_and_only_within_the_patience() {
        let retries = Retries::new(Duration::from_mins(2));
        let throttled = StorageError::transient("slow down");

        assert!(matches!(measure(&retries, &throttled, 100).await, (true, 100..=106)));
        assert_eq!(measure(&retries, &throttled, 999).await, (false, 120));
        assert_eq!(measure(&retries, &StorageError::permanent("denied"), 1).await, (false, 0));
    }

    #[tokio::test(start_paused = true)]
    async fn a_server_that_has_never_responded_fails_early() {
        let retries = Retries::new(Duration::from_mins(2));
        let refused = StorageError::from_network(&io::ErrorKind::ConnectionRefused.into(), "s3", "it");

        assert_eq!(measure(&retries, &refused, 60).await, (false, 3));
        assert_eq!(measure(&retries, &refused, 0).await, (true, 0));
        assert!(matches!(measure(&retries, &refused, 60).await, (true, 60..=66)));
    }

    #[tokio::test(start_paused = true)]
    async fn a_second_request_overtakes_only_a_hung_one() {
        for (first_s, expected_s) in [(2, 2), (4, 4), (20, 5)] {
            let next_s = Cell::new(first_s);
            let begun = Instant::now();
            hedge(Duration::from_secs(3), || sleep(Duration::from_secs(next_s.replace(2)))).await;
            assert_eq!(begun.elapsed().as_secs(), expected_s);
        }
    }
}
