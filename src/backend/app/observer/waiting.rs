//! The observations that are not written yet: by account, limited in number, with equal ones merged.

use std::collections::{BTreeMap, VecDeque};
use std::sync::Arc;

use tokio::time::Instant;

use crate::app::Request;
use crate::domain::audit::{MAX_OBSERVATIONS, Observation, Trail, denials};
use crate::domain::{AccountId, Actor, Origin};

/// With this number of records, an account does not wait for the end of the window.
pub(super) const ENOUGH: usize = 64;
/// The maximum number of waiting records of one account.
pub(super) const PER_ACCOUNT: usize = 1_024;
/// The maximum number of all waiting records. One account has at most as many as there is room left for others, so that even
/// many busy accounts leave some room to the rest.
pub(super) const IN_ALL: usize = 65_536;
/// The size of most observations in their stored form.
const USUAL_BYTES: usize = 256;
/// Well below the maximum size of a command.
const MAX_BATCH_BYTES: usize = 128 * 1024;

/// All waiting observations.
#[derive(Debug, Default)]
pub(super) struct Waiting {
    accounts: BTreeMap<AccountId, Seen>,
    /// The accounts whose turn it is, in order.
    due: VecDeque<AccountId>,
    in_all: usize,
    lost: u64,
    is_closed: bool,
}

/// The waiting observations of one account.
#[derive(Debug, Default)]
struct Seen {
    acts: Queue,
    /// Denied sign-ins. They belong to the trail of checks, but other checks must not displace them.
    denials: Queue,
    checks: Queue,
    /// Whether a batch is being written, or must be tried again.
    is_writing: bool,
    /// Number of records in that batch.
    writing: usize,
    again: Option<Batch>,
    is_due: bool,
}

/// The waiting observations of one trail of an account, oldest first.
#[derive(Debug, Default)]
struct Queue {
    next: u64,
    in_order: BTreeMap<u64, Arc<[u8]>>,
    // The key makes observations equal: their stored form with a count of zero.
    known: BTreeMap<Arc<[u8]>, Observation>,
    /// Number of observations that were dropped since the last record about losses.
    lost: u32,
}

/// Records of an account that one command writes.
#[derive(Clone, Debug)]
pub(super) struct Batch {
    pub(super) account: AccountId,
    pub(super) seen: Vec<Observation>,
    /// Identifies the command, also when it is tried again.
    pub(super) request: Request,
    /// Number of records, without those about losses.
    counted: usize,
}

impl Batch {
    pub(super) fn len(&self) -> usize {
        self.seen.len()
    }
}

impl Waiting {
    /// Adds an observation; returns whether it is now the account's turn because of it.
    pub(super) fn add(&mut self, account: AccountId, mut observation: Observation) -> bool {
        let count = std::mem::replace(&mut observation.count, 0);
        let mut key = Vec::with_capacity(USUAL_BYTES);
        // An observation that cannot be encoded could not be stored either.
        if postcard::to_extend(&observation, &mut key).is_err() {
            return false;
        }
        let seen = self.accounts.entry(account).or_default();
        if let Some(equal) = seen.queue(&observation).known.get_mut(&*key) {
            equal.count = equal.count.saturating_add(count);
            return false;
        }
        observation.count = count;
        let room = PER_ACCOUNT.min(IN_ALL.saturating_sub(self.in_all));
        if seen.len() >= room {
            let (has_room, lost) = seen.make_room(&observation);
            self.lost = self.lost.saturating_add(lost.into());
            if !has_room {
                return false;
            }
            self.in_all = self.in_all.saturating_sub(1);
        }
        seen.queue(&observation).push(key.into(), observation);
        self.in_all += 1;
        if !seen.has_enough() || seen.is_due || seen.is_writing {
            return false;
        }
        seen.is_due = true;
        self.due.push_back(account);
        true
    }

    /// Ends the window: all accounts are due.
    pub(super) fn all_are_due(&mut self) {
        for (account, seen) in &mut self.accounts {
            if !seen.is_due {
                seen.is_due = true;
                self.due.push_back(*account);
            }
        }
    }

    /// The next batch to write.
    pub(super) fn next_due(&mut self) -> Option<Batch> {
        while let Some(account) = self.due.pop_front() {
            let Some(seen) = self.accounts.get_mut(&account) else { continue };
            seen.is_due = false;
            if let Some(batch) = seen.again.take() {
                return Some(batch);
            }
            if seen.is_writing {
                continue;
            }
            match seen.take(account) {
                Some(batch) => return Some(batch),
                None => drop(self.accounts.remove(&account)),
            }
        }
        None
    }

    /// Removes a finished batch.
    pub(super) fn settle(&mut self, batch: &Batch) {
        self.in_all = self.in_all.saturating_sub(batch.counted);
        let Some(seen) = self.accounts.get_mut(&batch.account) else { return };
        (seen.is_writing, seen.writing) = (false, 0);
        if seen.is_empty() {
            self.accounts.remove(&batch.account);
        } else if seen.has_enough() && !seen.is_due {
            seen.is_due = true;
            self.due.push_back(batch.account);
        }
    }

    /// Like [`Waiting::settle`], for a batch that can never be written.
    pub(super) fn give_up(&mut self, batch: &Batch) {
        let lost: u64 = batch.seen.iter().map(|observation| u64::from(observation.count)).sum();
        self.lost = self.lost.saturating_add(lost);
        self.settle(batch);
    }

    /// Keeps the batch for another try in the next turn of its account.
    pub(super) fn put_back(&mut self, batch: Batch) {
        if let Some(seen) = self.accounts.get_mut(&batch.account) {
            seen.again = Some(batch);
        }
    }

    pub(super) fn close(&mut self) {
        self.is_closed = true;
        self.all_are_due();
    }

    /// Whether it was closed and nothing waits any more.
    pub(super) fn is_over(&self) -> bool {
        self.is_closed && self.accounts.is_empty()
    }

    pub(super) const fn len(&self) -> usize {
        self.in_all
    }

    /// Number of dropped observations.
    pub(super) const fn lost(&self) -> u64 {
        self.lost
    }
}

impl Seen {
    fn queue(&mut self, observation: &Observation) -> &mut Queue {
        match observation.trail {
            Trail::Acts => &mut self.acts,
            Trail::Checks if is_denial(observation) => &mut self.denials,
            Trail::Checks => &mut self.checks,
        }
    }

    fn len(&self) -> usize {
        self.acts.len() + self.denials.len() + self.checks.len() + self.writing
    }

    fn has_enough(&self) -> bool {
        self.acts.len() + self.denials.len() + self.checks.len() >= ENOUGH
    }

    fn is_empty(&self) -> bool {
        self.len() == 0 && self.acts.lost == 0 && self.denials.lost == 0 && self.checks.lost == 0
    }

    /// Drops the oldest check to make room. Then come denied sign-ins, and then acts, but never for a newcomer of a lower
    /// rank: that is dropped itself. Returns whether it has room, and how many observations are lost.
    fn make_room(&mut self, newcomer: &Observation) -> (bool, u32) {
        if let Some(lost) = self.checks.drop_oldest() {
            return (true, lost);
        }
        if (newcomer.trail == Trail::Acts || is_denial(newcomer))
            && let Some(lost) = self.denials.drop_oldest()
        {
            return (true, lost);
        }
        if newcomer.trail == Trail::Acts
            && let Some(lost) = self.acts.drop_oldest()
        {
            return (true, lost);
        }
        let queue = self.queue(newcomer);
        queue.lost = queue.lost.saturating_add(newcomer.count);
        (false, newcomer.count)
    }

    /// The records about losses, and as many observations as one command holds.
    fn take(&mut self, account: AccountId) -> Option<Batch> {
        let mut seen = Vec::new();
        for (queue, trail, target) in [
            (&mut self.acts, Trail::Acts, ""),
            (&mut self.denials, Trail::Checks, denials::LOST_TARGET),
            (&mut self.checks, Trail::Checks, ""),
        ] {
            let lost = std::mem::take(&mut queue.lost);
            seen.extend((lost > 0).then(|| Observation { target: target.to_owned(), ..loss(trail, lost) }));
        }
        let (losses, mut bytes) = (seen.len(), 0);
        for queue in [&mut self.acts, &mut self.denials, &mut self.checks] {
            while seen.len() < MAX_OBSERVATIONS && bytes < MAX_BATCH_BYTES {
                let Some((key, observation)) = queue.pop() else { break };
                bytes += key.len();
                seen.push(observation);
            }
        }
        if seen.is_empty() {
            return None;
        }
        (self.is_writing, self.writing) = (true, seen.len() - losses);
        let request = Request::once(Instant::now(), Origin::default());
        // There are too many checks for the cluster to remember their requests for long.
        let has_acts = seen.iter().any(|one| one.trail == Trail::Acts);
        let request = if has_acts { request.lasting() } else { request };
        Some(Batch { account, counted: self.writing, seen, request })
    }
}

impl Queue {
    fn len(&self) -> usize {
        self.in_order.len()
    }

    fn push(&mut self, key: Arc<[u8]>, observation: Observation) {
        self.in_order.insert(self.next, Arc::clone(&key));
        self.known.insert(key, observation);
        self.next += 1;
    }

    fn pop(&mut self) -> Option<(Arc<[u8]>, Observation)> {
        let (_, key) = self.in_order.pop_first()?;
        self.known.remove_entry(&key)
    }

    /// Drops the oldest record, and returns how many observations it counts.
    fn drop_oldest(&mut self) -> Option<u32> {
        let (_, dropped) = self.pop()?;
        self.lost = self.lost.saturating_add(dropped.count);
        Some(dropped.count)
    }
}

fn is_denial(observation: &Observation) -> bool {
    denials::is_denial(&observation.action, &observation.target, observation.success)
}

/// The record about the number of dropped observations of a trail.
fn loss(trail: Trail, count: u32) -> Observation {
    Observation {
        trail,
        by: Actor::System,
        origin: Origin::default(),
        action: "audit.lose".to_owned(),
        target: String::new(),
        success: false,
        detail: "the queue of audit records for permission checks overflowed, so some were dropped"
            .to_owned(),
        count,
        used: None,
    }
}
