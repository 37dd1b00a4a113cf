//! Counts sign-ins from the audit log.
//!
//! # Why the results are not stored
//! Every node has the log, for as long as the account wants. Records never change, so a node keeps its results in memory and
//! later counts only new records. A long log takes a while; in the meantime, pages show how far the node has counted.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::atomic::Ordering;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use tokio::time::{Duration, Instant, timeout_at};

use crate::app::permit::ReadAudit;
use crate::app::{App, Failure, Permit};
use crate::clock::{LogTime, moment, rfc3339};
use crate::domain::audit::search::{Order, Wanted, page};
use crate::domain::audit::{self, AuditRecord, Trail};
use crate::domain::{AccountId, Lifetime, Timestamp, UserId};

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
    /// The addresses with the most refused sign-ins, and how many.
    pub addresses: Vec<(String, u64)>,
    /// The time up to which the log was counted, if there is more of it.
    pub counted_until: Option<Timestamp>,
}

/// The counts of one part.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Counts {
    /// The number of sign-ins, by the method in the audit records.
    pub sign_ins: BTreeMap<String, u64>,
    /// The number of refused sign-ins, by the reason.
    pub refused: BTreeMap<String, u64>,
    /// Users who signed in, or whose sessions were used.
    pub active_users: u64,
    pub new_users: u64,
    /// The number of refused sign-ins, by address.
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
    /// By the prefix that all times in the part have.
    parts: BTreeMap<String, Counts>,
    /// The users who were active in the newest part, each by half of the random id.
    active: BTreeSet<u64>,
}

/// The maximum number of results in memory. The one that was not requested for the longest time is dropped first.
const REMEMBERED: usize = 64;
/// The number of records that are counted together.
const AT_ONCE: usize = 10_000;
/// How long reading these records may take.
const READ_TIMEOUT: Duration = Duration::from_secs(30);
/// How long a request waits. Then the count continues in the background.
const ANSWER_TIMEOUT: Duration = Duration::from_secs(1);
/// The maximum number of addresses in one part: an attacker who guesses passwords may use very many.
const MAX_ADDRESSES: usize = 1_000;
const SHOWN_ADDRESSES: usize = 10;

/// The actions that add a user.
const NEW_USERS: [&str; 5] =
    ["user.create", "user.create-first-admin", "user.register", "invitation.accept", "account.create"];
/// The methods that are a second factor, or include one.
const SECOND_FACTORS: [&str; 10] = [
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
    /// The length of the period, the number of parts, and the minimum length of a part.
    const fn lengths(self) -> (Lifetime, usize, Lifetime) {
        const HOUR: u64 = 3_600;
        let (long, parts, part) = match self {
            Self::Day => (24 * HOUR, 24, HOUR),
            Self::Month => (30 * 24 * HOUR, 30, 24 * HOUR),
            // The parts are months, which differ in length. Steps of one day reach each of them.
            Self::Year => (366 * 24 * HOUR, 12, 24 * HOUR),
        };
        (Lifetime::from_secs(long), parts, Lifetime::from_secs(part))
    }

    /// The prefix that all times in one part have: `2026-12-24T15`, `2026-12-24` or `2026-12`.
    fn part_of(self, at: Timestamp) -> String {
        let length = match self {
            Self::Day => 13,
            Self::Month => 10,
            Self::Year => 7,
        };
        rfc3339(LogTime(at.0)).chars().take(length).collect()
    }

    /// The parts up to now, each with its start.
    fn parts(self, now: Timestamp) -> BTreeMap<String, Timestamp> {
        let (long, parts, part) = self.lengths();
        let (mut at, mut found) = (Timestamp(now.0.saturating_sub(long.0)), BTreeSet::new());
        while at < now {
            found.insert(self.part_of(at));
            at = at.plus(part);
        }
        found.insert(self.part_of(now));
        let newest = found.into_iter().rev().take(parts);
        let rest = match self {
            Self::Day => ":00:00",
            Self::Month => "T00:00:00",
            Self::Year => "-01T00:00:00",
        };
        let beginning = |part: &str| moment(&format!("{part}{rest}"), 0).map(|at| Timestamp(at.0));
        newest.filter_map(|part| Some((part.clone(), beginning(&part)?))).collect()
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
        count(&|method| method != API_KEY && method != UNKNOWN),
        count(&|method| SECOND_FACTORS.contains(&method)),
        count(&|method| PASSKEYS.contains(&method)),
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
        let (parts, counter) = (period.parts(now), self.statistics.of(account, period));
        let until = deadline.min(Instant::now() + ANSWER_TIMEOUT);
        // A long count is in progress. Waiting for it would slow every page, and seldom see its end.
        let is_busy = counter.counted().is_behind && counter.turn.try_lock().is_err();
        if !is_busy && let Ok(turn) = timeout_at(until, Arc::clone(&counter.turn).lock_owned()).await {
            let since = parts.values().min().copied().unwrap_or(now);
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
        Ok(counter.counted().shown(&parts))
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
            let wanted = Wanted { since: Some(since).filter(|_| after.is_none()), ..Wanted::default() };
            let deadline = Instant::now() + READ_TIMEOUT;
            let reading = self.read_trail(&rows, account, Trail::Acts, deadline, move |records| {
                page(records, &head, &wanted, (Order::OldestFirst, after), AT_ONCE)
            });
            let (records, reached) = match reading.await {
                Ok(found) => (found.records, found.next.unwrap_or(head.sequence)),
                // Records that no node has any more are skipped.
                Err(Failure::RecordsLost { last, .. }) => (Vec::new(), last),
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
        for record in records {
            self.until = record.at;
            let part = period.part_of(record.at);
            if self.parts.last_key_value().is_none_or(|(newest, _)| *newest < part) {
                self.active.clear();
            }
            let (counts, active) = (self.parts.entry(part).or_default(), &mut self.active);
            count_one(counts, active, record);
        }
        (self.after, self.is_behind) = (Some(reached), is_behind);
    }

    /// The statistics of the requested parts. Drops older parts.
    fn shown(&mut self, wanted: &BTreeMap<String, Timestamp>) -> Statistics {
        let mut until = self.until;
        if let Some((oldest, beginning)) = wanted.first_key_value() {
            self.parts.retain(|part, _| part >= oldest);
            // The count starts with the first part.
            until = until.max(*beginning);
        }
        let counts = |part: &String| self.parts.get(part).cloned().unwrap_or_default();
        let parts: Vec<_> = wanted.iter().map(|(part, beginning)| (*beginning, counts(part))).collect();
        let mut statistics = Statistics {
            parts,
            addresses: Vec::new(),
            counted_until: Some(until).filter(|_| self.is_behind || self.after.is_none()),
        };
        let mut addresses: Vec<_> = statistics.sum().addresses.into_iter().collect();
        addresses.sort_by(|(one, of_one), (other, of_other)| of_other.cmp(of_one).then(one.cmp(other)));
        addresses.truncate(SHOWN_ADDRESSES);
        statistics.addresses = addresses;
        statistics
    }
}

fn count_one(counts: &mut Counts, active: &mut BTreeSet<u64>, record: &AuditRecord) {
    // `wrong password; locked`
    let why = record.detail.split(';').next().unwrap_or_default();
    let named = || if why.is_empty() { UNKNOWN.to_owned() } else { why.to_owned() };
    match record.action.as_str() {
        "session.open" => *counts.sign_ins.entry(named()).or_default() += 1,
        "session.refuse" | "factor.refuse" => {
            *counts.refused.entry(named()).or_default() += 1;
            if let Some(address) = &record.origin.address
                && (counts.addresses.len() < MAX_ADDRESSES || counts.addresses.contains_key(address))
            {
                *counts.addresses.entry(address.clone()).or_default() += 1;
            }
        }
        "session.refresh" => {}
        // This record follows the one that its detail names, and the user must count once.
        "user.create" if !record.detail.is_empty() => return,
        action if NEW_USERS.contains(&action) && record.target.starts_with("user/") => {
            counts.new_users += 1;
            return;
        }
        _ => return,
    }
    // `session/… of user/…`
    let user = record.target.rsplit_once("user/").and_then(|(_, id)| id.parse::<UserId>().ok());
    if let Some(user) = user.filter(|_| record.success)
        && active.insert(user.uuid().as_u64_pair().0)
    {
        counts.active_users += 1;
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::domain::{Actor, Origin};

    fn at(text: &str) -> Timestamp {
        Timestamp(moment(text, 0).unwrap().0)
    }

    fn record(time: &str, action: &str, target: &str, detail: &str) -> AuditRecord {
        AuditRecord {
            sequence: 1,
            at: at(time),
            revision: 1,
            by: Actor::Anonymous,
            origin: Origin { address: Some("198.51.100.7".to_owned()), agent: None },
            action: action.to_owned(),
            target: target.to_owned(),
            success: !action.ends_with("refuse"),
            detail: detail.to_owned(),
            count: 1,
            previous: [0; 32],
            hash: [0; 32],
        }
    }

    #[test]
    fn a_period_has_all_its_parts() {
        for (period, now, count, first, last) in [
            (Period::Day, "2026-03-01T00:30:00", 24, "2026-02-28T01:00:00", "2026-03-01T00:00:00"),
            (Period::Month, "2026-03-01T12:00:00", 30, "2026-01-31T00:00:00", "2026-03-01T00:00:00"),
            (Period::Year, "2026-03-31T12:00:00", 12, "2025-04-01T00:00:00", "2026-03-01T00:00:00"),
            (Period::Year, "2025-01-01T00:00:00", 12, "2024-02-01T00:00:00", "2025-01-01T00:00:00"),
        ] {
            let parts: Vec<Timestamp> = period.parts(at(now)).into_values().collect();
            assert_eq!((parts.len(), parts[0], parts[count - 1]), (count, at(first), at(last)), "{period:?}");
        }
    }

    #[test]
    fn each_part_counts_its_users_once() {
        let [ann, ben] = [1, 2].map(|n: u128| format!("user/{}", uuid::Uuid::from_u128(n << 64)));
        let session = |user: &str| format!("session/{} of {user}", uuid::Uuid::from_u128(9));
        let records = [
            record("2026-03-01T10:00:00", "invitation.accept", &ann, ""),
            record("2026-03-01T10:00:00", "user.create", &ann, "invitation.accept"),
            record("2026-03-01T10:01:00", "session.open", &session(&ann), "password"),
            record("2026-03-01T11:00:00", "session.refresh", &session(&ann), ""),
            record("2026-03-01T12:00:00", "session.refuse", &ben, "wrong password; locked"),
            record("2026-03-02T10:00:00", "session.open", &session(&ann), "passkey"),
            record("2026-03-02T10:00:01", "session.open", &session(&ben), ""),
            record("2026-03-02T10:00:02", "role.assign", "role/ops to user/x", ""),
        ];
        let (mut counted, period) = (Counted::default(), Period::Month);
        let now = at("2026-03-02T11:00:00");
        assert_eq!(counted.shown(&period.parts(now)).counted_until, Some(at("2026-02-01T00:00:00")));
        counted.add(period, &records[..5], 5, true);
        assert_eq!(counted.shown(&period.parts(now)).counted_until, Some(at("2026-03-01T12:00:00")));
        counted.add(period, &records[5..], 8, false);
        let statistics = counted.shown(&period.parts(now));
        let [.., (_, first), (_, second)] = &statistics.parts[..] else { panic!("two days") };
        let told = |counts: &Counts| {
            [counts.all_sign_ins(), counts.all_refused(), counts.active_users, counts.new_users]
        };
        assert_eq!((told(first), told(second)), ([1, 1, 1, 1], [2, 0, 2, 0]));
        assert_eq!(statistics.addresses, [("198.51.100.7".to_owned(), 1)]);
        assert_eq!(first.refused.keys().collect::<Vec<_>>(), ["wrong password"]);
        assert_eq!((shares(&statistics.sum().sign_ins), statistics.counted_until), ([2, 1, 1], None));
        // Old parts are dropped.
        let later = counted.shown(&period.parts(at("2026-04-20T00:00:00")));
        assert_eq!(later.sum(), Counts::default());
    }
}
