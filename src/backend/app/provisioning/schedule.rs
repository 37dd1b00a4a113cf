//! Which users or groups are next, and when those that have failed are tried again. Nothing is given up.

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::hash::{BuildHasher, Hash, RandomState};
use std::mem::discriminant;
use std::sync::LazyLock;

use conclave_scim::outbound::Error;
use tokio::time::{Duration, Instant};
use uuid::Uuid;

/// The objects that may need a request. One that needs none costs only a look at the rows.
#[derive(Debug)]
pub(super) struct Schedule<K> {
    /// Empty lines are removed.
    lines: BTreeMap<Priority, Line<K>>,
    waits: BTreeMap<K, Wait>,
    /// The waits that have not ended yet, by their end.
    alarms: BTreeSet<(Instant, K)>,
}

/// A single change must not wait for a first sync.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Priority {
    /// A removal from a group, or a change of one user that may be a demotion.
    Urgent,
    /// A change of many users that may demote them.
    Demotion,
    /// Under a rate limit, a creation follows its search before the next search.
    Begun,
    Recent,
    Backlog,
}

/// What has gone wrong, which decides the delay.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Retry {
    /// The application is unavailable, and may have said for how long.
    Outage(Option<Duration>),
    Rejected,
    /// An internal error of the application.
    Transient,
    /// The application has or lacks something unexpectedly, which the next step usually clears up.
    Stale,
    /// Access has not ended.
    Removal,
}

/// Stands for what an attempt was meant to achieve. Something else is tried at once.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Fingerprint(u64);

/// The delay of all requests of a lane.
#[derive(Debug, Default)]
pub(super) struct Backoff {
    until: Option<Instant>,
    failures: usize,
    /// The user or group that met the last outage.
    last_failed: Option<Uuid>,
}

#[derive(Debug)]
struct Wait {
    until: Instant,
    failure: Option<(Retry, Fingerprint)>,
    /// The failures of this kind in a row.
    attempts: usize,
}

/// First in, first out, without duplicates.
#[derive(Debug)]
struct Line<K> {
    order: VecDeque<K>,
    members: BTreeSet<K>,
}

const SECOND: Duration = Duration::from_secs(1);
const FIVE_SECONDS: Duration = Duration::from_secs(5);
const MINUTE: Duration = Duration::from_mins(1);
const FIVE_MINUTES: Duration = Duration::from_mins(5);
const HOUR: Duration = Duration::from_hours(1);

impl<K: Copy + Ord> Schedule<K> {
    pub(super) const fn new() -> Self {
        Self { lines: BTreeMap::new(), waits: BTreeMap::new(), alarms: BTreeSet::new() }
    }

    pub(super) fn push(&mut self, key: K, priority: Priority) {
        self.lines.entry(priority).or_insert_with(Line::new).push(key);
    }

    pub(super) fn pop(&mut self) -> Option<K> {
        while self.has_due_alarm()
            && let Some((_, key)) = self.alarms.pop_first()
        {
            // An object that always fails must not stay ahead of the others.
            let has_failed_again = self.waits.get(&key).is_some_and(|wait| wait.attempts > 1);
            self.push(key, if has_failed_again { Priority::Backlog } else { Priority::Recent });
        }

        let mut first = self.lines.first_entry()?;
        let key = first.get_mut().pop();
        if first.get().order.is_empty() {
            first.remove();
        }
        key
    }

    /// The priority of the next object if it may lose access, and otherwise [`Priority::Recent`].
    pub(super) fn urgency(&self) -> Priority {
        self.lines
            .keys()
            .next()
            .copied()
            .filter(|first| *first <= Priority::Demotion)
            .unwrap_or(Priority::Recent)
    }

    /// How many of the next objects have [`Priority::Recent`].
    pub(super) fn count_recent(&self) -> usize {
        self.lines.get(&Priority::Recent).map_or(0, |line| line.order.len())
    }

    /// Whether [`Self::pop`] would return an object.
    pub(super) fn is_due(&self) -> bool {
        !self.lines.is_empty() || self.has_due_alarm()
    }

    /// Whether the same attempt has failed, and its delay is not over.
    pub(super) fn is_waiting(&self, key: K, fingerprint: Fingerprint) -> bool {
        self.waits.get(&key).is_some_and(|wait| {
            Instant::now() < wait.until && wait.failure.is_some_and(|(_, failed)| failed == fingerprint)
        })
    }

    /// Whether the object has met several outages in a row, and so may be their cause.
    pub(super) fn is_suspect(&self, key: K) -> bool {
        let wait = self.waits.get(&key);
        wait.is_some_and(|wait| wait.attempts > 1 && matches!(wait.failure, Some((Retry::Outage(None), _))))
    }

    /// Schedules the next attempt after a failure.
    pub(super) fn defer(&mut self, key: K, retry: Retry, fingerprint: Fingerprint) {
        let is_same_kind =
            |wait: &Wait| wait.failure.is_some_and(|(last, _)| discriminant(&last) == discriminant(&retry));
        let earlier = self.take_wait(key).filter(is_same_kind).map_or(0, |wait| wait.attempts);

        let until = Instant::now() + retry.delay(earlier);
        self.set_wait(key, Wait { until, failure: Some((retry, fingerprint)), attempts: earlier + 1 });
    }

    /// Returns to an object later, although nothing has failed.
    pub(super) fn postpone(&mut self, key: K, delay: Duration) {
        self.take_wait(key);
        self.set_wait(key, Wait { until: Instant::now() + delay, failure: None, attempts: 0 });
    }

    /// Forgets the failures of an object that needs nothing more.
    pub(super) fn settle(&mut self, key: K) {
        self.take_wait(key);
    }

    /// Ends all delays.
    pub(super) fn retry_all(&mut self) {
        self.alarms.clear();
        for key in std::mem::take(&mut self.waits).into_keys() {
            self.push(key, Priority::Backlog);
        }
    }

    fn has_due_alarm(&self) -> bool {
        self.alarms.first().is_some_and(|(at, _)| *at <= Instant::now())
    }

    fn take_wait(&mut self, key: K) -> Option<Wait> {
        let wait = self.waits.remove(&key)?;
        self.alarms.remove(&(wait.until, key));
        Some(wait)
    }

    fn set_wait(&mut self, key: K, wait: Wait) {
        self.alarms.insert((wait.until, key));
        self.waits.insert(key, wait);
    }
}

impl Retry {
    /// For a request that creates, changes or reads.
    pub(super) const fn after(error: &Error) -> Self {
        match error {
            Error::Unavailable { retry_after, .. } => Self::Outage(*retry_after),
            Error::Rejected { .. } => Self::Rejected,
            Error::Uncertain { .. } => Self::Transient,
            Error::Conflict { .. } | Error::NotFound => Self::Stale,
        }
    }

    /// The same kind for each error that concerns one object.
    pub(super) const fn after_any(error: &Error, kind: Self) -> Self {
        if matches!(error, Error::Unavailable { .. }) { Self::after(error) } else { kind }
    }

    pub(super) const fn is_outage(self) -> bool {
        matches!(self, Self::Outage(_))
    }

    fn delay(self, earlier_failures: usize) -> Duration {
        let (first, then): (&[Duration], Duration) = match self {
            Self::Outage(Some(requested)) => (&[], requested.clamp(SECOND, HOUR)),
            Self::Outage(None) => (&[FIVE_SECONDS, MINUTE], FIVE_MINUTES),
            Self::Rejected => (&[], HOUR),
            Self::Stale => (&[Duration::ZERO, SECOND, FIVE_SECONDS], HOUR),
            Self::Removal | Self::Transient => {
                (&[SECOND, FIVE_SECONDS, MINUTE, FIVE_MINUTES, FIVE_MINUTES], HOUR)
            }
        };
        first.get(earlier_failures).copied().unwrap_or(then)
    }
}

impl Fingerprint {
    pub(super) fn of(intent: &impl Hash) -> Self {
        static KEY: LazyLock<RandomState> = LazyLock::new(RandomState::new);
        Self(KEY.hash_one(intent))
    }
}

impl Backoff {
    pub(super) fn is_delayed(&self) -> bool {
        self.until.is_some_and(|until| Instant::now() < until)
    }

    pub(super) fn delay_for(&mut self, delay: Duration) {
        self.until = self.until.max(Some(Instant::now() + delay));
    }

    /// Obeys `Retry-After`.
    pub(super) fn note_requested_delay(&mut self, requested: Duration) {
        self.delay_for(Retry::Outage(Some(requested)).delay(0));
    }

    /// If the same object fails again, the fault may be its own. Then only that object waits, and the next one shows more.
    pub(super) fn note_outage(&mut self, object: Uuid) {
        if self.last_failed.replace(object) != Some(object) {
            self.delay_for(Retry::Outage(None).delay(self.failures));
            self.failures += 1;
        }
    }

    pub(super) const fn note_response(&mut self) {
        self.failures = 0;
    }
}

impl<K: Copy + Ord> Line<K> {
    const fn new() -> Self {
        Self { order: VecDeque::new(), members: BTreeSet::new() }
    }

    fn push(&mut self, key: K) {
        if self.members.insert(key) {
            self.order.push_back(key);
        }
    }

    fn pop(&mut self) -> Option<K> {
        let key = self.order.pop_front()?;
        self.members.remove(&key);
        Some(key)
    }
}
