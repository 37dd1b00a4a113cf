//! Counts sign-ins from the audit log.
//!
//! # Why the results are not stored
//! Every node has the log, for as long as the account wants. Records never change, so a node keeps its results in memory and
//! later counts only new records. A long log takes a while; in the meantime, pages show how far the node has counted.
//!
//! # What counts
//! A sign-in is a successful authentication, also with an API key. Opening another application by SSO counts only for
//! that application. A user is active who has signed in, opened an application or refreshed a session. MFA includes
//! passkeys and remembered devices, but not MFA at an identity provider.

#[cfg(test)]
mod tests;
mod totals;

use std::collections::BTreeMap;
use std::sync::atomic::Ordering;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use tokio::time::{Duration, Instant, timeout_at};

use crate::app::permit::ReadAudit;
use crate::app::{App, Failure, Permit};
use crate::clock::{LogTime, moment, rfc3339};
use crate::domain::audit::search::{Order, Wanted, page};
use crate::domain::audit::{self, AuditRecord, Trail};
use crate::domain::{AccountId, Lifetime, Timestamp, UserId, federation};
use totals::Slices;
pub use totals::Totals;

/// The period that is counted. It is divided into parts by UTC.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub enum Period {
    /// 24 hours.
    Day,
    /// 30 days.
    #[default]
    Month,
    /// 12 months.
    Year,
}

/// The result for one period.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Statistics {
    /// The counts of each part with its start, oldest first. The last part is not over yet.
    pub parts: Vec<(Timestamp, Counts)>,
    /// The IP addresses with the most failed sign-ins, and how many.
    pub addresses: Vec<(String, u64)>,
    /// The time up to which the log was counted, if there is more of it.
    pub counted_until: Option<Timestamp>,
    pub totals: Totals,
    /// The totals of the period before, for as much of it as has passed of this one. `None` unless the log covers it.
    pub previous: Option<Totals>,
    /// The time of the oldest record, if the log does not reach back to the start of the period.
    pub begins_at: Option<Timestamp>,
}

/// The counts of one part.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Counts {
    /// The number of sign-ins, by the method in the audit records.
    pub sign_ins: BTreeMap<String, u64>,
    /// The number of failed sign-ins, by the reason.
    pub refused: BTreeMap<String, u64>,
    /// Users who signed in, or whose sessions were used.
    pub active_users: u64,
    pub new_users: u64,
    /// The number of sign-ins to applications, by client ID.
    pub applications: BTreeMap<String, u64>,
    /// The number of failed sign-ins, by IP address.
    addresses: BTreeMap<String, u64>,
}

/// The results of this node, by account and period.
#[derive(Debug, Default)]
pub struct Counters(Mutex<BTreeMap<(AccountId, Period), Remembered>>);

#[derive(Debug)]
struct Remembered {
    counter: Arc<Counter>,
    asked_at: Instant,
}

#[derive(Debug, Default)]
struct Counter {
    counted: Mutex<Counted>,
    /// Locked while a task counts.
    turn: Arc<tokio::sync::Mutex<()>>,
}

#[derive(Debug, Default)]
struct Counted {
    /// The last record that was counted, and its time.
    after: Option<u64>,
    until: Timestamp,
    is_behind: bool,
    /// The time from which no record is missing. `None` until the next record is counted.
    complete_since: Option<Timestamp>,
    /// By their start.
    parts: BTreeMap<Timestamp, Counts>,
    slices: Slices,
    /// The start of the part in which each user was last active, by half of the random ID.
    last_active: BTreeMap<u64, Timestamp>,
}

/// The times of a period that ends now.
struct Window {
    /// The start of the period before.
    previous: Timestamp,
    start: Timestamp,
    /// The start of each part, oldest first.
    parts: Vec<Timestamp>,
    now: Timestamp,
}

/// The maximum number of results in memory. The one that was not requested for the longest time is dropped first.
const REMEMBERED: usize = 64;
/// The number of records that are counted together.
const AT_ONCE: usize = 10_000;
/// How long reading these records may take.
const READ_TIMEOUT: Duration = Duration::from_secs(30);
/// How long a request waits. Then the count continues in the background.
const ANSWER_TIMEOUT: Duration = Duration::from_secs(1);
/// The maximum number of IP addresses, and of applications, in one part: an attacker who guesses passwords may use very many.
const MAX_KEYS: usize = 1_000;
const SHOWN_ADDRESSES: usize = 10;

/// The actions that add a user.
const NEW_USERS: [&str; 5] =
    ["user.create", "user.create-first-admin", "user.register", "invitation.accept", "account.create"];
/// The methods that are a second factor, or include one.
const SECOND_FACTORS: [&str; 12] = [
    "SMS code",
    "new phone number",
    "authenticator app",
    "recovery code",
    "remembered device",
    "code from a mail and second factor",
    "new authenticator app",
    "new passkey",
    "new security key",
    "password and passkey",
    "password and security key",
    "passkey",
];
const PASSKEYS: [&str; 3] = ["passkey", "password and passkey", "new passkey"];
/// The method of programs.
const API_KEY: &str = "API key";
/// The name for sign-ins whose records contain no method.
const UNKNOWN: &str = "unknown";

impl Period {
    const fn parts(self) -> usize {
        match self {
            Self::Day => 24,
            Self::Month => 30,
            Self::Year => 12,
        }
    }

    /// How exactly the previous period is cut off.
    const fn slice(self) -> Lifetime {
        Lifetime::from_secs(match self {
            Self::Day => 300,
            Self::Month => 3_600,
            Self::Year => 86_400,
        })
    }

    /// The start of the hour, day or month that contains this time.
    fn start_of(self, at: Timestamp) -> Timestamp {
        let rounded = |seconds: u64| Timestamp(at.0 - at.0 % Lifetime::from_secs(seconds).0);
        match self {
            Self::Day => rounded(3_600),
            Self::Month => rounded(86_400),
            Self::Year => {
                let month: String = rfc3339(LogTime(at.0)).chars().take(7).collect();
                moment(&format!("{month}-01T00:00:00"), 0).map_or(at, |start| Timestamp(start.0))
            }
        }
    }

    fn window(self, now: Timestamp) -> Window {
        let before = |start: &Timestamp| Some(self.start_of(Timestamp(start.0.checked_sub(1)?)));
        let mut starts = std::iter::successors(Some(self.start_of(now)), before);
        let mut parts: Vec<Timestamp> = starts.by_ref().take(self.parts()).collect();
        parts.reverse();
        let start = parts.first().copied().unwrap_or(now);
        Window { previous: starts.take(self.parts()).last().unwrap_or(start), start, parts, now }
    }
}

impl Counts {
    pub fn all_sign_ins(&self) -> u64 {
        self.sign_ins.values().sum()
    }

    pub fn all_refused(&self) -> u64 {
        self.refused.values().sum()
    }

    fn add(&mut self, other: &Self) {
        for (all, one) in [
            (&mut self.sign_ins, &other.sign_ins),
            (&mut self.refused, &other.refused),
            (&mut self.applications, &other.applications),
            (&mut self.addresses, &other.addresses),
        ] {
            for (name, count) in one {
                *all.entry(name.clone()).or_default() += count;
            }
        }
        self.new_users += other.new_users;
    }
}

impl Statistics {
    /// The sum of all parts. It has no number of active users.
    pub fn sum(&self) -> Counts {
        let mut sum = Counts::default();
        for (_, counts) in &self.parts {
            sum.add(counts);
        }
        sum
    }
}

/// The number of sign-ins by people, of those with a second factor, and of those with a passkey. Sign-ins without a method in
/// their records count in none of them.
pub fn shares(sign_ins: &BTreeMap<String, u64>) -> [u64; 3] {
    let count = |is_meant: &dyn Fn(&str) -> bool| {
        sign_ins.iter().filter(|(method, _)| is_meant(method)).map(|(_, count)| count).sum::<u64>()
    };
    [
        count(&is_by_person),
        count(&has_second_factor),
        count(&|method| PASSKEYS.contains(&after_provider(method).unwrap_or(method))),
    ]
}

impl Counters {
    /// The results for the period, which may be incomplete.
    fn of(&self, account: AccountId, period: Period) -> Arc<Counter> {
        let mut counters = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        let asked_at = Instant::now();
        let found = counters
            .entry((account, period))
            .or_insert_with(|| Remembered { counter: Arc::default(), asked_at });
        found.asked_at = asked_at;
        let counter = Arc::clone(&found.counter);
        if counters.len() > REMEMBERED {
            let oldest = counters.iter().min_by_key(|(_, remembered)| remembered.asked_at);
            if let Some(oldest) = oldest.map(|(key, _)| *key) {
                counters.remove(&oldest);
            }
        }
        counter
    }
}

impl Counter {
    fn counted(&self) -> MutexGuard<'_, Counted> {
        self.counted.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl App {
    /// The statistics of the period, as far as the log was counted.
    ///
    /// # Errors
    /// When the log cannot be read now.
    pub async fn statistics(
        self: &Arc<Self>,
        permit: &Permit<ReadAudit>,
        period: Period,
        deadline: Instant,
    ) -> Result<Statistics, Failure> {
        let (account, now) = (permit.account(), self.now(permit.rows()));
        let (window, counter) = (period.window(now), self.statistics.of(account, period));
        let until = deadline.min(Instant::now() + ANSWER_TIMEOUT);
        // A long count is in progress. Waiting for it would slow every page, and seldom see its end.
        let is_busy = counter.counted().is_behind && counter.turn.try_lock().is_err();
        if !is_busy && let Ok(turn) = timeout_at(until, Arc::clone(&counter.turn).lock_owned()).await {
            let since = window.previous;
            let (app, counter) = (Arc::clone(self), Arc::clone(&counter));
            let counting = tokio::spawn(async move {
                let counted = app.count(account, period, &counter, since).await;
                drop(turn);
                counted
            });
            if let Ok(counted) = timeout_at(until, counting).await {
                counted.map_err(|_| Failure::Internal("counting sign-ins panicked"))??;
            }
        }
        Ok(counter.counted().shown(&window))
    }

    /// Counts all new records.
    async fn count(
        &self,
        account: AccountId,
        period: Period,
        counter: &Counter,
        since: Timestamp,
    ) -> Result<(), Failure> {
        while !self.is_stopping.load(Ordering::Relaxed) {
            // A new view each time: an old one would keep old rows in the memory.
            let rows = self.cluster.view();
            let head = audit::head(&rows, account, Trail::Acts)?;
            let after = counter.counted().after;
            if after.unwrap_or_default() >= head.sequence {
                return Ok(());
            }
            let wanted = Wanted { since: after.is_none().then_some(since), ..Wanted::default() };
            let deadline = Instant::now() + READ_TIMEOUT;
            let reading = self.read_trail(&rows, account, Trail::Acts, deadline, move |records| {
                page(records, &head, &wanted, (Order::OldestFirst, after), AT_ONCE)
            });
            let (records, reached) = match reading.await {
                Ok(found) => {
                    if after.is_none()
                        && found.records.first().is_none_or(|first| first.sequence > head.first)
                    {
                        // The log has older records, so it covers both periods.
                        counter.counted().complete_since = Some(since);
                    }
                    (found.records, found.next.unwrap_or(head.sequence))
                }
                // Records that no node has any more are skipped.
                Err(Failure::RecordsLost { last, .. }) => {
                    counter.counted().complete_since = None;
                    (Vec::new(), last)
                }
                Err(failure) => return Err(failure),
            };
            drop(rows);
            counter.counted().add(period, &records, reached, reached < head.sequence);
        }
        Ok(())
    }
}

impl Counted {
    fn add(&mut self, period: Period, records: &[AuditRecord], reached: u64, is_behind: bool) {
        let parts = self.parts.len();
        for record in records {
            self.until = record.at;
            self.complete_since.get_or_insert(record.at);
            self.count_one(period, record);
        }
        if self.parts.len() > parts && !is_behind {
            let oldest = period.window(self.until).previous;
            self.last_active.retain(|_, part| *part >= oldest);
        }
        (self.after, self.is_behind) = (Some(reached), is_behind);
    }

    fn count_one(&mut self, period: Period, record: &AuditRecord) {
        let part = period.start_of(record.at);
        let (counts, slice) =
            (self.parts.entry(part).or_default(), self.slices.at(record.at, period.slice()));
        // `wrong password; locked`
        let why = record.detail.split(';').next().filter(|why| !why.is_empty()).unwrap_or(UNKNOWN);
        match record.action.as_str() {
            // The sign-in on that page has been counted, with its method.
            "session.open" if why.starts_with(crate::domain::openid::own_page::DETAIL) => {}
            "session.open" => {
                increment(&mut counts.sign_ins, why);
                slice.totals.sign_ins += 1;
                slice.totals.by_people += u64::from(is_by_person(why));
                slice.totals.with_mfa += u64::from(has_second_factor(why));
            }
            "session.refuse" | "factor.refuse" => {
                increment(&mut counts.refused, why);
                slice.totals.failed += 1;
                if let Some(address) = &record.origin.address {
                    increment(&mut counts.addresses, address);
                }
            }
            // `client/… session/… of user/…`
            "client.sign-in" => {
                let client = record.target.strip_prefix("client/").and_then(|rest| rest.split(' ').next());
                increment(&mut counts.applications, client.unwrap_or(UNKNOWN));
            }
            "session.refresh" => {}
            // This record follows the one that its detail names, and the user must count once.
            "user.create" if !record.detail.is_empty() => return,
            action if NEW_USERS.contains(&action) && record.target.starts_with("user/") => {
                counts.new_users += 1;
                slice.totals.new_users += 1;
                return;
            }
            _ => return,
        }
        // `session/… of user/…`
        let user = record.target.rsplit_once("user/").and_then(|(_, id)| id.parse::<UserId>().ok());
        if let Some(user) = user.filter(|_| record.success) {
            let before = self.last_active.insert(user.uuid().as_u64_pair().0, part);
            if before != Some(part) {
                counts.active_users += 1;
                slice.add_user(before);
            }
        }
    }

    /// The statistics of the window. Drops what is older.
    fn shown(&mut self, window: &Window) -> Statistics {
        let Window { previous, start, now, .. } = *window;
        self.parts.retain(|part, _| *part >= start);
        self.slices.drop_before(previous);
        let counts = |part: &Timestamp| (*part, self.parts.get(part).cloned().unwrap_or_default());
        let is_counting = self.is_behind || self.after.is_none();
        // The current period is not over, so the whole previous one would always look larger.
        let same_point = start.min(previous.plus(Lifetime(now.0.saturating_sub(start.0))));
        let is_comparable = !is_counting && self.complete_since.is_some_and(|since| since <= previous);
        let mut statistics = Statistics {
            parts: window.parts.iter().map(counts).collect(),
            addresses: Vec::new(),
            counted_until: is_counting.then(|| self.until.max(start)),
            totals: self.slices.sum(start, Timestamp(u64::MAX)),
            previous: is_comparable.then(|| self.slices.sum(previous, same_point)),
            begins_at: self.complete_since.filter(|since| *since > start),
        };
        let mut addresses: Vec<_> = statistics.sum().addresses.into_iter().collect();
        addresses.sort_by(|(one, of_one), (other, of_other)| of_other.cmp(of_one).then(one.cmp(other)));
        addresses.truncate(SHOWN_ADDRESSES);
        statistics.addresses = addresses;
        statistics
    }
}

fn increment(counts: &mut BTreeMap<String, u64>, key: &str) {
    if let Some(count) = counts.get_mut(key) {
        *count += 1;
    } else if counts.len() < MAX_KEYS {
        counts.insert(key.to_owned(), 1);
    }
}

fn has_second_factor(method: &str) -> bool {
    SECOND_FACTORS.contains(&method) || after_provider(method).is_some()
}

/// The factor that a user verified here after a sign-in at an identity provider.
fn after_provider(method: &str) -> Option<&str> {
    federation::parse_detail(method)?.1
}

fn is_by_person(method: &str) -> bool {
    method != API_KEY && method != UNKNOWN
}
