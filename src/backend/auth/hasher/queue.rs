//! Decides which hash runs next, and which is rejected.
//!
//! Hashes are ordered by start-time fair queuing: on a virtual clock, each job starts when the previous job of its account is
//! expected to end. So accounts get equal time, however many jobs they queue and however slow those are. A running hash cannot
//! be interrupted, so the slow hashes of one account never get the last thread.

use std::collections::{BTreeMap, VecDeque};
use std::time::Duration;

use conclave_import::hash::Cost;

use super::{HashError, HasherStats};
use crate::domain::AccountId;

#[derive(Clone, Copy)]
pub(super) enum Class {
    Usual(AccountId),
    Slow {
        account: AccountId,
        cost: Cost,
    },
    /// Starts only while nothing else waits. Its callers limit their own number.
    Background,
}

#[derive(Clone, Copy)]
pub(super) struct Limits {
    pub(super) threads: usize,
    /// How many callers may wait.
    pub(super) queue: usize,
}

pub(super) struct Queue<W> {
    limits: Limits,
    /// Ordered by virtual start.
    waiting: VecDeque<(Ticket, W)>,
    background: VecDeque<(Ticket, W)>,
    running: Vec<Ticket>,
    /// A little after the virtual start of the job that began last.
    clock: Duration,
    last_id: u64,
    last_hash: Duration,
    done: u64,
    refused: u64,
}

#[derive(Clone, Copy, Default)]
struct Ticket {
    id: u64,
    /// `None` in the background.
    account: Option<AccountId>,
    is_slow: bool,
    start: Duration,
    time: Duration,
    memory_kib: u64,
}

/// Ordinary hashes all cost about the same, and have a queue of their own, so any time will do.
const USUAL_TIME: Duration = Duration::from_millis(1);
/// The memory of all running slow hashes: two of the largest that can be imported.
const SLOW_MEMORY_KIB: u64 = 512 * 1024;
/// The expected time of one account's waiting slow hashes, for each thread.
const ACCOUNT_BACKLOG: Duration = Duration::from_secs(2);

impl<W> Queue<W> {
    pub(super) fn new(limits: Limits) -> Self {
        Self {
            limits,
            waiting: VecDeque::new(),
            background: VecDeque::new(),
            running: Vec::new(),
            clock: Duration::ZERO,
            last_id: 0,
            last_hash: Duration::ZERO,
            done: 0,
            refused: 0,
        }
    }

    /// Adds a job, and returns its ID.
    pub(super) fn push(&mut self, class: Class, work: W) -> Result<u64, HashError> {
        self.last_id += 1;
        let plain = Ticket { id: self.last_id, start: self.clock, ..Ticket::default() };
        let admitted = match class {
            Class::Background => {
                self.background.push_back((plain, work));
                return Ok(plain.id);
            }
            Class::Usual(account) => self.admit_usual(account).map(|start| Ticket {
                account: Some(account),
                start,
                time: USUAL_TIME,
                ..plain
            }),
            Class::Slow { account, cost } => self.admit_slow(account, cost.time).map(|start| Ticket {
                account: Some(account),
                is_slow: true,
                start,
                time: cost.time,
                memory_kib: cost.memory_kib,
                ..plain
            }),
        };
        let ticket = admitted.map_err(|wait| {
            self.refused += 1;
            HashError::Busy { retry_after: Duration::from_secs(wait.as_secs() + 1) }
        })?;
        let place = self.waiting.partition_point(|(other, _)| other.start <= ticket.start);
        self.waiting.insert(place, (ticket, work));
        Ok(ticket.id)
    }

    /// Takes the next job. If it does not fit into memory, none is taken: smaller ones could otherwise pass it for ever.
    pub(super) fn start(&mut self) -> Option<(u64, W)> {
        let in_use: u64 = self.running.iter().map(|ticket| ticket.memory_kib).sum();
        let (ticket, work) = match self.waiting.iter().position(|(next, _)| self.has_thread_for(next)) {
            Some(place) if in_use > 0 && in_use + self.waiting.get(place)?.0.memory_kib > SLOW_MEMORY_KIB => {
                return None;
            }
            Some(place) => self.waiting.remove(place)?,
            None => self.background.pop_front()?,
        };

        // An account without jobs starts at the clock. If that stood still, such accounts would pass a waiting job for ever.
        let shares = u32::try_from(self.waiting.len() + 2).unwrap_or(u32::MAX);
        self.clock = self.clock.max(ticket.start) + USUAL_TIME / shares;
        self.running.push(ticket);
        Some((ticket.id, work))
    }

    pub(super) fn finish(&mut self, id: u64, took: Duration) {
        self.running.retain(|ticket| ticket.id != id);
        self.done += 1;
        self.last_hash = took;
    }

    /// Removes a job that has not started. Returns whether there was one.
    pub(super) fn cancel(&mut self, id: u64) -> bool {
        [&mut self.waiting, &mut self.background].into_iter().any(|jobs| {
            let place = jobs.iter().position(|(ticket, _)| ticket.id == id);
            place.and_then(|place| jobs.remove(place)).is_some()
        })
    }

    pub(super) fn stats(&self) -> HasherStats {
        HasherStats {
            waiting: self.waiting.len(),
            running: self.running.len(),
            done: self.done,
            refused: self.refused,
        }
    }

    /// The virtual start of the job, or the expected wait.
    fn admit_usual(&self, account: AccountId) -> Result<Duration, Duration> {
        if !self.is_full() || self.is_filled_by_another(account) {
            return Ok(self.find_start(account));
        }
        let rounds = u32::try_from(self.waiting.len() / self.limits.threads + 1).unwrap_or(u32::MAX);
        Err(self.last_hash.saturating_mul(rounds))
    }

    /// The virtual start of the job, or the expected wait. An account with no waiting job always gets a place, so that
    /// others cannot keep it out by filling the queue.
    fn admit_slow(&self, account: AccountId, time: Duration) -> Result<Duration, Duration> {
        let is_own = |ticket: &&Ticket| ticket.account == Some(account);
        let waiting = || self.waiting.iter().map(|(ticket, _)| ticket).filter(is_own);
        let backlog: Duration = waiting().map(|ticket| ticket.time).sum();
        let threads = u32::try_from(self.account_threads()).unwrap_or(u32::MAX);
        if !backlog.is_zero() && (self.is_full() || backlog + time > ACCOUNT_BACKLOG.saturating_mul(threads))
        {
            return Err(backlog / threads);
        }
        Ok(self.find_start(account))
    }

    /// Whether the queue would have room without the account that has the most jobs in it, and that is another one.
    fn is_filled_by_another(&self, account: AccountId) -> bool {
        let mut counts = BTreeMap::<_, usize>::new();
        for (ticket, _) in &self.waiting {
            *counts.entry(ticket.account).or_default() += 1;
        }

        let own = counts.get(&Some(account)).copied().unwrap_or_default();
        let most = counts.into_values().max().unwrap_or_default();
        own < most && self.waiting.len() - most < self.limits.queue
    }

    fn find_start(&self, account: AccountId) -> Duration {
        let all = self.waiting.iter().map(|(ticket, _)| ticket).chain(&self.running);
        let own = all.filter(|ticket| ticket.account == Some(account));
        own.map(|ticket| ticket.start + ticket.time).fold(self.clock, Duration::max)
    }

    fn has_thread_for(&self, ticket: &Ticket) -> bool {
        let running = self.running.iter().filter(|other| other.account == ticket.account);
        !ticket.is_slow || running.count() < self.account_threads()
    }

    fn account_threads(&self) -> usize {
        self.limits.threads.saturating_sub(1).max(1)
    }

    fn is_full(&self) -> bool {
        // An idle thread takes a job at once, so such a job does not count as waiting.
        let idle = self.limits.threads.saturating_sub(self.running.len());
        self.waiting.len() >= self.limits.queue.saturating_add(idle)
    }

    /// Pretends that all threads are busy.
    #[cfg(test)]
    pub(super) fn occupy(&mut self, last_hash: Duration) {
        self.running = vec![Ticket::default(); self.limits.threads];
        self.last_hash = last_hash;
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn slow(account: &str, millis: u64, memory_mib: u64) -> Class {
        let cost = Cost { time: Duration::from_millis(millis), memory_kib: memory_mib * 1024 };
        Class::Slow { account: AccountId::parse(&account.repeat(12)).unwrap(), cost }
    }

    fn usual(account: &str) -> Class {
        Class::Usual(AccountId::parse(&account.repeat(12)).unwrap())
    }

    fn order(queue: &mut Queue<char>) -> String {
        let mut names = String::new();
        while let Some((id, name)) = queue.start() {
            queue.finish(id, Duration::ZERO);
            names.push(name);
        }
        names
    }

    #[test]
    fn accounts_get_equal_time_and_each_has_its_own_limit() {
        let mut queue = Queue::new(Limits { threads: 1, queue: 9 });
        let admitted = (0..100).filter(|_| queue.push(slow("1", 500, 0), 'A').is_ok()).count();
        assert_eq!((admitted, queue.stats().refused), (4, 96));
        let admitted = (0..100).filter(|_| queue.push(slow("2", 100, 0), 'b').is_ok()).count();
        assert_eq!(admitted, 6, "the queue is full");
        queue.push(slow("3", 100, 0), 'c').unwrap();
        assert_eq!(order(&mut queue), "AbcbbbbAbAA");
    }

    #[test]
    fn a_storm_of_sign_ins_neither_rejects_nor_delays_those_of_other_accounts() {
        let mut queue = Queue::new(Limits { threads: 1, queue: 4 });
        let mut push =
            |account, name, count| (0..count).filter(|_| queue.push(usual(account), name).is_ok()).count();
        assert_eq!(
            [push("1", 'A', 100), push("2", 'b', 2), push("3", 'c', 100), push("4", 'd', 1)],
            [5, 2, 2, 0]
        );
        assert_eq!(order(&mut queue), "AbcAbcAAA");
    }

    #[test]
    fn accounts_with_one_job_at_a_time_do_not_starve_one_with_two() {
        let mut queue = Queue::new(Limits { threads: 1, queue: 4 });
        for account in ["1", "1", "2", "3"] {
            queue.push(usual(account), account).unwrap();
        }

        for _ in 0..12 {
            let (id, account) = queue.start().unwrap();
            queue.finish(id, Duration::ZERO);
            if account != "1" {
                queue.push(usual(account), account).unwrap();
            }
        }
        assert!(queue.waiting.iter().all(|(_, account)| *account != "1"));
    }

    #[test]
    fn one_account_leaves_a_thread_for_the_others() {
        let mut queue = Queue::new(Limits { threads: 3, queue: 64 });
        for _ in 0..4 {
            queue.push(slow("1", 1000, 0), 'A').unwrap();
        }
        let started: Vec<_> = std::iter::from_fn(|| queue.start()).collect();
        assert_eq!(started.len(), 2);
        queue.push(slow("2", 100, 0), 'b').unwrap();
        assert_eq!(queue.start().unwrap().1, 'b');
        queue.finish(started[0].0, Duration::ZERO);
        assert_eq!(order(&mut queue), "AA");
    }

    #[test]
    fn running_hashes_stay_within_the_memory_limit() {
        let mut queue = Queue::new(Limits { threads: 8, queue: 64 });
        for (account, memory) in [("1", 256), ("2", 256), ("3", 256), ("4", 1024)] {
            queue.push(slow(account, 100, memory), 'x').unwrap();
        }
        let (first, _) = queue.start().unwrap();
        let (second, _) = queue.start().unwrap();
        assert!(queue.start().is_none());
        queue.finish(first, Duration::ZERO);
        queue.finish(second, Duration::ZERO);
        assert_eq!(order(&mut queue), "xx", "a larger one runs alone");
    }

    #[test]
    fn an_import_waits_for_all_sign_ins_and_takes_none_of_their_places() {
        let mut queue = Queue::new(Limits { threads: 1, queue: 1 });
        let ids: Vec<_> = (0..3).map(|_| queue.push(Class::Background, 'i').unwrap()).collect();
        assert_eq!((0..3).filter(|_| queue.push(usual("1"), 's').is_ok()).count(), 2);
        assert!(queue.cancel(ids[1]) && !queue.cancel(ids[1]));
        assert_eq!(order(&mut queue), "ssii");
    }
}
