//! The recent calls of each hook, from all nodes. Administrators of an account cannot read the metrics of the nodes.

use std::cmp::Reverse;
use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

use super::{HookName, find};
use crate::rows::tables;
use crate::{AccountId, Context, Read, Rejection, Reply, Timestamp};

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Activity {
    /// The newest first: see [`keep_recent`].
    pub recent: Vec<Call>,
    /// By the number of hours since 1970.
    pub hours: BTreeMap<u64, Tally>,
    /// Since when a node calls the hook only once a second.
    pub failing_since: Option<Timestamp>,
}

/// The calls of one node since its last report.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Report {
    pub recent: Vec<Call>,
    pub tally: Tally,
    pub is_failing: bool,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Call {
    pub at: Timestamp,
    pub outcome: Outcome,
    /// `None` if no request was sent.
    pub duration_us: Option<u32>,
    pub application: Option<String>,
    /// Why it has failed. It never quotes the response.
    pub error: Option<String>,
}

/// New variants go at the end.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub enum Outcome {
    Continued,
    Denied,
    Redirected,
    Failed,
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Tally {
    pub outcomes: BTreeMap<Outcome, u64>,
    /// The number of requests that were sent. The durations are theirs.
    pub sent: u64,
    pub total_us: u64,
    pub slowest_us: u32,
}

/// For each outcome, so that the successes of a busy hook do not push out its failures.
const KEPT_PER_OUTCOME: usize = 5;
const KEPT_HOURS: u64 = 24;
const HOUR_MS: u64 = 3_600_000;

impl Outcome {
    pub const ALL: [Self; 4] = [Self::Continued, Self::Denied, Self::Redirected, Self::Failed];

    pub const fn name(self) -> &'static str {
        match self {
            Self::Continued => "continued",
            Self::Denied => "denied",
            Self::Redirected => "redirected",
            Self::Failed => "failed",
        }
    }
}

impl Activity {
    /// The calls of the last 24 hours.
    pub fn sum_day(&self, now: Timestamp) -> Tally {
        let mut sum = Tally::default();
        for (_, hour) in self.hours.range(first_hour(now)..) {
            sum.add(hour);
        }
        sum
    }
}

impl Report {
    pub fn add(&mut self, call: Call) {
        let duration_us = call.duration_us.unwrap_or_default();
        self.tally.add(&Tally {
            outcomes: BTreeMap::from([(call.outcome, 1)]),
            sent: call.duration_us.is_some().into(),
            total_us: duration_us.into(),
            slowest_us: duration_us,
        });

        self.recent.insert(0, call);
        keep_recent(&mut self.recent);
    }
}

impl Tally {
    pub fn count(&self, outcome: Outcome) -> u64 {
        self.outcomes.get(&outcome).copied().unwrap_or_default()
    }

    pub fn mean_us(&self) -> Option<u32> {
        self.total_us.checked_div(self.sent).and_then(|mean| u32::try_from(mean).ok())
    }

    fn add(&mut self, other: &Self) {
        for (outcome, count) in &other.outcomes {
            self.outcomes.insert(*outcome, self.count(*outcome).saturating_add(*count));
        }
        self.sent = self.sent.saturating_add(other.sent);
        self.total_us = self.total_us.saturating_add(other.total_us);
        self.slowest_us = self.slowest_us.max(other.slowest_us);
    }
}

pub fn of(rows: &dyn Read, account: AccountId, hook: &HookName) -> Result<Activity, Rejection> {
    Ok(tables::HOOK_ACTIVITY.get(rows, account, hook.as_str().as_bytes())?.map_or_default(|row| row.value))
}

pub(super) fn add(context: &mut Context<'_>, reports: &[(HookName, Report)]) -> Result<Reply, Rejection> {
    for (hook, report) in reports {
        // It may have been deleted since its calls.
        if find(context.rows, context.account, hook)?.is_none() {
            continue;
        }
        let mut activity = of(context.rows, context.account, hook)?;

        activity.recent.splice(0..0, report.recent.iter().cloned());
        keep_recent(&mut activity.recent);
        activity.hours.retain(|hour, _| *hour >= first_hour(context.at));
        activity.hours.entry(context.at.0 / HOUR_MS).or_default().add(&report.tally);
        if report.is_failing {
            activity.failing_since.get_or_insert(context.at);
        } else if report.recent.first().is_some_and(|last| last.outcome != Outcome::Failed) {
            activity.failing_since = None;
        }

        tables::HOOK_ACTIVITY.put(context.rows, context.account, hook.as_str().as_bytes(), &activity)?;
    }
    Ok(Reply::Done)
}

/// Nodes try a hook afresh after each change of it.
pub(super) fn end_failing(context: &mut Context<'_>, hook: &HookName) -> Result<(), Rejection> {
    let mut activity = of(context.rows, context.account, hook)?;
    if activity.failing_since.take().is_none() {
        return Ok(());
    }
    tables::HOOK_ACTIVITY.put(context.rows, context.account, hook.as_str().as_bytes(), &activity)
}

/// Keeps the newest calls of each outcome.
fn keep_recent(calls: &mut Vec<Call>) {
    calls.sort_by_key(|call| Reverse(call.at));

    let mut seen = BTreeMap::<Outcome, usize>::new();
    calls.retain(|call| {
        let count = seen.entry(call.outcome).or_default();
        *count += 1;
        *count <= KEPT_PER_OUTCOME
    });
}

const fn first_hour(now: Timestamp) -> u64 {
    (now.0 / HOUR_MS).saturating_sub(KEPT_HOURS - 1)
}
