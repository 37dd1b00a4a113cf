//! Sends one call to several nodes: tries a node, pauses, and tries the next, until there is an answer or the deadline
//! has passed.
//!
//! # Why a write can be repeated
//! Every write has an `Idempotency-Key`, which the cluster stores in its log. If the same write is repeated on any
//! node, it gets the answer of the first attempt. A write without such a key is repeated only if it is certain that
//! nothing was done.

use std::collections::BTreeSet;
use std::time::Duration;

use backon::{BackoffBuilder, ExponentialBuilder};
use reqwest::StatusCode;
use tokio::time::{Instant, sleep_until};

use super::error::{Error, Refusal};
use super::nodes::{Nodes, Tour};
use super::transport::{Lost, Raw};

/// When an attempt may follow one with an unknown outcome.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Repeat {
    /// Always: the call is a read, or a write with an idempotency key.
    Safe,
    /// Never, because a repeated call would take effect twice.
    OnlyIfNotDone,
}

/// The time limits of a call.
#[derive(Clone, Copy, Debug)]
pub(super) struct Limits {
    /// The deadline of the call with all its attempts.
    pub(super) deadline: Instant,
    /// The time limit of one attempt.
    pub(super) attempt: Duration,
}

/// The pause before the second attempt. Each later pause is twice as long, plus a random part, so that clients that
/// failed at the same time do not return at the same time.
const FIRST_PAUSE: Duration = Duration::from_millis(20);
const LONGEST_PAUSE: Duration = Duration::from_secs(1);

/// Asks nodes until one answers. `attempt` gets the node's index and its time limit.
pub(super) async fn ask<F>(
    nodes: &Nodes,
    limits: Limits,
    repeat: Repeat,
    attempt: impl Fn(usize, Duration) -> F + Send,
) -> Result<Raw, Error>
where
    F: Future<Output = Result<Raw, Lost>> + Send,
{
    let mut tour = nodes.tour();
    let mut pauses = ExponentialBuilder::default()
        .with_min_delay(FIRST_PAUSE)
        .with_max_delay(LONGEST_PAUSE)
        .with_factor(2.0)
        .with_jitter()
        .without_max_times()
        .build();
    let mut outcome_unknown = false;
    let mut last = None;
    let mut hopeless = BTreeSet::new();
    loop {
        let now = Instant::now();
        let (node, at) = tour.next(now);
        // Meanwhile other calls may have failed on the node that was next, and the remaining node has asked for more time.
        if at >= limits.deadline
            && let Some(error) = last.take()
        {
            return Err(error);
        }
        if at > now {
            sleep_until(at).await;
        }
        if !tour.admit(node, Instant::now()) {
            continue;
        }
        let left = limits.deadline.saturating_duration_since(Instant::now());
        let failure = match attempt(node, limits.attempt.min(left)).await {
            Ok(raw) => match judge(&mut tour, node, raw) {
                Ok(raw) => return Ok(raw),
                Err(refusal) => Failure::Declined(refusal),
            },
            Err(lost) => {
                tour.failed(node, Instant::now());
                hopeless.extend(lost.is_permanent.then_some(node));
                Failure::Lost(lost)
            }
        };
        outcome_unknown |= failure.may_have_acted();
        let now = Instant::now();
        let earliest = now + pauses.next().unwrap_or(LONGEST_PAUSE);
        let next_at = tour.next(now).1.max(earliest);
        let must_stop =
            (outcome_unknown && repeat == Repeat::OnlyIfNotDone) || hopeless.len() == nodes.count();
        tracing::debug!(node, %failure, "an attempt failed");
        let error = failure.into_error(outcome_unknown);
        // If the next attempt is too late, return the error now instead of waiting.
        if must_stop || next_at >= limits.deadline {
            return Err(error);
        }
        last = Some(error);
        sleep_until(earliest).await;
    }
}

/// Returns an answer, unless it is a temporary failure.
fn judge(tour: &mut Tour<'_>, node: usize, raw: Raw) -> Result<Raw, Box<Refusal>> {
    let is_not_now = matches!(
        raw.status,
        StatusCode::TOO_MANY_REQUESTS
            | StatusCode::BAD_GATEWAY
            | StatusCode::SERVICE_UNAVAILABLE
            | StatusCode::GATEWAY_TIMEOUT
    );
    let now = Instant::now();
    if !is_not_now {
        if raw.status.is_server_error() {
            tour.failed(node, now);
        } else {
            tour.succeeded(node);
        }
        return Ok(raw);
    }
    let refusal = Refusal::read(&raw);
    let until = refusal.retry_after.map(|after| now + after);
    if raw.status == StatusCode::TOO_MANY_REQUESTS {
        tour.declined(node);
        // The nodes count requests together, so the next node would give the same answer.
        if let Some(until) = until {
            tour.spare_all(until);
        }
    } else {
        tour.failed(node, now);
        if let Some(until) = until {
            tour.spare(node, until);
        }
    }
    Err(Box::new(refusal))
}

/// Why an attempt gave no answer.
#[derive(Debug)]
enum Failure {
    Declined(Box<Refusal>),
    Lost(Lost),
}

impl Failure {
    fn may_have_acted(&self) -> bool {
        match self {
            Self::Declined(refusal) => refusal.is_outcome_unknown(),
            Self::Lost(lost) => lost.may_have_acted,
        }
    }

    fn into_error(self, outcome_unknown: bool) -> Error {
        match self {
            Self::Declined(reason) => Error::NotNow { reason, outcome_unknown },
            Self::Lost(lost) => Error::Transport { reason: lost.reason, outcome_unknown },
        }
    }
}

impl std::fmt::Display for Failure {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        match self {
            Self::Declined(refusal) => refusal.fmt(f),
            Self::Lost(lost) => f.write_str(&lost.reason),
        }
    }
}

#[cfg(test)]
#[path = "failover_tests.rs"]
mod tests;
