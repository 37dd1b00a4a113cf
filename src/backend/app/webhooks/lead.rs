//! The leader's knowledge of all receivers, and which of them have events to send.
//!
//! # Why most accounts are skipped
//! Thousands of accounts may have webhooks, and most of them are idle. So the leader reads an account only when the digest of its
//! rows has changed, or when the pause of one of its receivers is over.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, Mutex, MutexGuard, OnceLock, PoisonError};

use conclave_cluster::state::View;
use tokio::time::{Duration, Instant};

use super::denials::Backlog;
use super::endpoint::{Answer, Change, Endpoint};
use super::event::Formatter;
use crate::app::changed_accounts::ChangedAccounts;
use crate::app::sender::Queue;
use crate::domain::audit::{self, Trail, denials};
use crate::domain::leader_work::{self, Work};
use crate::domain::webhook::{self, Progress, WebhookState};
use crate::domain::{AccountId, Rejection, WebhookId};

/// The state of the receivers while this node is the leader. Clones share it.
#[derive(Clone, Debug, Default)]
pub(in crate::app) struct Sending {
    lead: Arc<Mutex<Lead>>,
    counts: Arc<Counts>,
    pub(super) queue: Queue,
    pub(super) formatter: Arc<OnceLock<Formatter>>,
    /// Locked while progress is stored.
    pub(super) writing: Arc<tokio::sync::Mutex<()>>,
}

/// The number of attempts since this node was started.
#[derive(Debug, Default)]
struct Counts {
    taken: AtomicU64,
    not_taken: AtomicU64,
}

#[derive(Debug, Default)]
pub(super) struct Lead {
    /// The term in which this node leads; `None` while another node is the leader.
    term: Option<u64>,
    accounts: BTreeMap<AccountId, Receivers>,
    changed: ChangedAccounts,
    /// See [`Receivers::is_active`].
    active: BTreeSet<AccountId>,
}

/// The receivers of an account.
#[derive(Debug, Default)]
struct Receivers {
    endpoints: BTreeMap<WebhookId, Endpoint>,
    looked: Option<Look>,
    /// The last time at which progress was stored.
    written: Option<Instant>,
    /// The time since which receivers have only skipped records, without storing that.
    passing: Option<Instant>,
}

/// The result of the last read of an account.
#[derive(Debug)]
struct Look {
    /// The digest of the account's rows.
    digest: u128,
    /// The next time at which a receiver is due, if the rows do not change.
    next: Option<Instant>,
}

/// What the rows say about the progress of a webhook.
type StoredProgress = (WebhookId, WebhookState, Backlog);

/// A webhook, with its account.
pub(super) type Key = (AccountId, WebhookId);

/// Marks a receiver to which events are being sent. Dropping it frees the receiver for the next run, also after a panic.
#[derive(Debug)]
pub(super) struct Busy {
    term: u64,
    pub(super) key: Key,
    sending: Sending,
}

/// The minimum time between two commands that store the progress of an account, while events are sent.
const WRITTEN_EVERY: Duration = Duration::from_secs(30);
/// The same if the receivers have only skipped records.
const PASSED_EVERY: Duration = Duration::from_hours(1);

impl Sending {
    pub(super) fn lock(&self) -> MutexGuard<'_, Lead> {
        self.lead.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Whether events are being sent.
    pub(in crate::app) fn is_busy(&self) -> bool {
        self.lock().is_busy()
    }

    pub(super) fn count(&self, answer: &Answer) {
        let Counts { taken, not_taken } = &*self.counts;
        let count = if matches!(answer, Answer::Taken(_)) { taken } else { not_taken };
        count.fetch_add(1, Ordering::Relaxed);
    }

    /// The number of events that receivers accepted, and of attempts that failed.
    pub(super) fn counts(&self) -> (u64, u64) {
        (self.counts.taken.load(Ordering::Relaxed), self.counts.not_taken.load(Ordering::Relaxed))
    }

    /// The receivers that have events to send. Rows are read without the lock, which all senders need in the meantime.
    pub(super) fn due(&self, rows: &View) -> Vec<Key> {
        let mut due = Vec::new();
        let accounts = self.lock().take_accounts(rows);
        for account in accounts {
            if !leader_work::has(rows, account, Work::Webhooks) {
                self.lock().forget(account);
                continue;
            }
            let digest = rows.group_digest(account.as_bytes());
            if !self.lock().is_at_rest(account, digest) {
                match read(rows, account) {
                    Ok((last, states)) => due.extend(self.lock().look_at(account, digest, last, &states)),
                    // The end of the restore changes the rows.
                    Err(Rejection::Restoring) => {}
                    Err(rejection) => {
                        tracing::error!(%account, %rejection, "the webhooks of an account cannot be read");
                        // A retry would fail too, until the rows change.
                        self.lock().account(account).looked = Some(Look { digest, next: None });
                    }
                }
            }
            self.lock().note_activity(account);
        }
        due
    }
}

/// The number of the last record of an account, and the states of its webhooks.
fn read(rows: &View, account: AccountId) -> Result<(u64, Vec<StoredProgress>), Rejection> {
    let last = denials::head(rows, account)?.sequence;

    let mut states = Vec::new();
    for (id, state) in webhook::states(rows, account)? {
        let backlog = webhook::denial_position(rows, account, id)?.map(|position| Backlog { position, last });
        states.push((id, state, backlog.unwrap_or_default()));
    }
    Ok((audit::head(rows, account, Trail::Acts)?.sequence, states))
}

impl Lead {
    pub(super) fn new(term: Option<u64>) -> Self {
        Self { term, ..Self::default() }
    }

    fn is_busy(&self) -> bool {
        self.accounts.values().flat_map(|account| account.endpoints.values()).any(|endpoint| endpoint.is_busy)
    }

    fn account(&mut self, account: AccountId) -> &mut Receivers {
        self.accounts.entry(account).or_default()
    }

    fn is_at_rest(&self, account: AccountId, digest: u128) -> bool {
        let looked = self.accounts.get(&account).and_then(|account| account.looked.as_ref());
        looked.is_some_and(|look| look.digest == digest && look.next.is_none_or(|at| Instant::now() < at))
    }

    /// The receivers of the account that are due, for an audit log that ends with the record `last`.
    fn look_at(
        &mut self,
        account: AccountId,
        digest: u128,
        last: u64,
        states: &[StoredProgress],
    ) -> Vec<Key> {
        let receivers = self.account(account);
        // The other webhooks were deleted.
        receivers.endpoints.retain(|id, _| states.iter().any(|(known, ..)| known == id));
        let (mut due, mut next) = (Vec::new(), None::<Instant>);
        for (id, state, backlog) in states {
            let endpoint = receivers.endpoints.entry(*id).or_insert_with(|| Endpoint::new(*id, state));
            endpoint.obey(state);
            endpoint.denials.obey(*backlog);
            let at = endpoint.due_at(state, last);
            if !endpoint.is_busy && at.is_some_and(|at| at <= Instant::now()) {
                due.push((account, *id));
            }
            next = next.into_iter().chain(at).min();
        }
        receivers.looked = Some(Look { digest, next });
        due
    }

    /// The accounts that have changed or are active.
    fn take_accounts(&mut self, rows: &View) -> BTreeSet<AccountId> {
        &self.changed.take(rows) | &self.active
    }

    fn note_activity(&mut self, account: AccountId) {
        if self.accounts.get(&account).is_some_and(Receivers::is_active) {
            self.active.insert(account);
        } else {
            self.active.remove(&account);
        }
    }

    /// Drops an account without webhooks.
    fn forget(&mut self, account: AccountId) {
        self.accounts.remove(&account);
        self.active.remove(&account);
    }

    /// The progress that is to be stored now, by account.
    pub(super) fn take_progress(&mut self, is_last: bool) -> Vec<(AccountId, Vec<Progress>)> {
        let take =
            |account: &AccountId| Some((*account, self.accounts.get_mut(account)?.take_progress(is_last)));
        let taken = self.active.iter().filter_map(take);
        taken.filter(|(_, progress)| !progress.is_empty()).collect()
    }

    /// The positions in the log of denials that are not stored yet.
    pub(super) fn list_denial_positions(&self, account: AccountId) -> Vec<(WebhookId, u64)> {
        let endpoints = self.accounts.get(&account).into_iter().flat_map(|receivers| &receivers.endpoints);
        endpoints.filter_map(|(id, endpoint)| Some((*id, endpoint.denials.unstored()?))).collect()
    }

    /// Notes whether `written` was stored. If not, it is tried again.
    pub(super) fn written(&mut self, account: AccountId, written: &[Progress], is_done: bool) {
        let Some(receivers) = self.accounts.get_mut(&account) else { return };
        for progress in written {
            let Some(endpoint) = receivers.endpoints.get_mut(&progress.webhook) else { continue };
            if is_done {
                endpoint.written(progress);
            } else {
                endpoint.change = Change::Sent;
                self.active.insert(account);
            }
        }
    }
}

impl Receivers {
    /// Whether they need the leader without a change of the rows: one is due, is being sent to, or has progress to store.
    fn is_active(&self) -> bool {
        self.looked.as_ref().is_some_and(|look| look.next.is_some())
            || self.endpoints.values().any(|endpoint| endpoint.is_busy || endpoint.change > Change::None)
    }

    fn take_progress(&mut self, is_last: bool) -> Vec<Progress> {
        let change = self.endpoints.values().map(|endpoint| endpoint.change).max().unwrap_or(Change::None);
        let is_time = match change {
            Change::None => false,
            // The next leader can skip the same records quickly.
            Change::Passed => self.passing.get_or_insert_with(Instant::now).elapsed() >= PASSED_EVERY,
            Change::Sent => is_last || self.written.is_none_or(|at| at.elapsed() >= WRITTEN_EVERY),
        };
        if !is_time {
            return Vec::new();
        }
        (self.written, self.passing) = (Some(Instant::now()), None);
        let changed = self.endpoints.values_mut().filter(|endpoint| endpoint.change > Change::None);
        let taken = changed.map(|endpoint| {
            endpoint.change = Change::None;
            endpoint.progress.clone()
        });
        taken.collect()
    }
}

impl Busy {
    pub(super) fn new(sending: &Sending, term: u64, key: Key) -> Self {
        let busy = Self { term, key, sending: sending.clone() };
        busy.with(|endpoint| endpoint.is_busy = true);
        busy
    }

    /// Runs `act` on the receiver, if this node still leads in the same term and the webhook still exists.
    pub(super) fn with<T>(&self, act: impl FnOnce(&mut Endpoint) -> T) -> Option<T> {
        let mut lead = self.sending.lock();
        if lead.term != Some(self.term) {
            return None;
        }
        let (account, webhook) = self.key;
        let done = lead.accounts.get_mut(&account)?.endpoints.get_mut(&webhook).map(act);
        lead.note_activity(account);
        done
    }
}

impl Drop for Busy {
    fn drop(&mut self) {
        self.with(|endpoint| {
            if std::thread::panicking() {
                endpoint.wait();
            }
            endpoint.is_busy = false;
        });
    }
}

#[cfg(test)]
mod tests {
    use std::panic::{AssertUnwindSafe, catch_unwind};

    use conclave_cluster::state::{Limits, State};
    use tokio::time::advance;

    use super::*;
    use crate::app::webhooks::endpoint::Source;
    use crate::domain::console::ConsoleCommand;
    use crate::domain::level::LEVEL;
    use crate::domain::webhook::{NewWebhook, WebhookCommand, WebhookUrl};
    use crate::domain::{Action, Sealed, SecretHash};
    use crate::replica::testing::apply;

    const TERM: u64 = 3;

    fn order(state: &mut State, account: AccountId, command: WebhookCommand) {
        apply(state, account, Action::Console(ConsoleCommand::Webhooks(command)));
    }

    fn create(state: &mut State, account: AccountId, n: u8) -> Key {
        let id = WebhookId::new(uuid::Uuid::from_u128(n.into()));
        let (url, secret) = (WebhookUrl::parse("https://a.example/").unwrap(), Sealed::new(vec![n]));
        order(state, account, WebhookCommand::Create(NewWebhook { id, url, types: Vec::new(), secret }));
        (account, id)
    }

    /// Two accounts with one webhook each. Nothing was sent yet, and the leader has not read the accounts.
    fn begin() -> (State, Sending, [Key; 2]) {
        let (mut state, sending) = (State::empty(Limits::default()), Sending::default());
        sending.lock().term = Some(TERM);
        apply(&mut state, AccountId::CLUSTER, Action::RaiseLevel { to: LEVEL });
        let keys = [1, 2].map(|n: u8| {
            let account = AccountId::parse(&format!("12345678901{n}")).unwrap();
            apply(&mut state, account, Action::OpenKeyAccount { key: SecretHash::new([n; 32]) });
            create(&mut state, account, n)
        });
        (state, sending, keys)
    }

    /// Acts as if the receiver had accepted all events.
    fn send(state: &State, sending: &Sending, key: Key) {
        let last = audit::head(&state.view(), key.0, Trail::Acts).unwrap().sequence;
        let run = Busy::new(sending, TERM, key);
        assert!(!sending.due(&state.view()).contains(&key), "it is busy");
        run.with(|endpoint| endpoint.pass(Source::Trail, last)).unwrap();
    }

    #[tokio::test(start_paused = true)]
    async fn an_account_is_looked_at_when_it_has_changed_or_a_receiver_is_due() {
        let (mut state, sending, [one, other]) = begin();
        let rests = |state: &State, key: Key| {
            let digest = state.view().group_digest(key.0.as_bytes());
            sending.lock().is_at_rest(key.0, digest)
        };
        assert_eq!(sending.due(&state.view()), [one, other]);
        send(&state, &sending, one);
        assert_eq!(sending.due(&state.view()), [other], "it was not sent to");
        send(&state, &sending, other);
        assert!(sending.due(&state.view()).is_empty());
        assert!(rests(&state, one) && rests(&state, other));

        order(&mut state, one.0, WebhookCommand::Test { webhook: one.1 });
        assert!(!rests(&state, one) && rests(&state, other));
        assert_eq!(sending.due(&state.view()), [one]);
        Busy::new(&sending, TERM, one).with(Endpoint::wait);
        assert!(sending.due(&state.view()).is_empty());
        assert!(rests(&state, one));
        advance(Duration::from_secs(5)).await;
        assert!(!rests(&state, one) && rests(&state, other));
        assert_eq!(sending.due(&state.view()), [one]);
    }

    #[test]
    fn a_receiver_is_free_after_a_panic_and_waits() {
        let (state, sending, [one, other]) = begin();
        assert_eq!(sending.due(&state.view()), [one, other]);
        let run = AssertUnwindSafe(|| {
            let run = Busy::new(&sending, TERM, one);
            assert_eq!(run.with(|endpoint| endpoint.is_busy), None, "a fault");
        });
        assert!(catch_unwind(run).is_err());
        assert!(!sending.lock().is_busy());
        assert_eq!(sending.due(&state.view()), [other]);
    }

    #[test]
    fn idle_accounts_are_not_visited() {
        let (state, sending, keys) = begin();
        assert_eq!(sending.due(&state.view()), keys);
        for key in keys {
            send(&state, &sending, key);
            Busy::new(&sending, TERM, key).with(|endpoint| endpoint.change = Change::Sent);
        }
        assert_eq!(sending.lock().take_progress(true).len(), 2);
        assert!(sending.due(&state.view()).is_empty());
        assert!(sending.lock().take_accounts(&state.view()).is_empty());
    }

    #[test]
    fn webhooks_that_are_deleted_are_forgotten() {
        let (mut state, sending, [one, other]) = begin();
        let third = create(&mut state, other.0, 3);
        assert_eq!(sending.due(&state.view()), [one, other, third]);
        let runs = [one, third].map(|key| Busy::new(&sending, TERM, key));
        for (account, webhook) in [one, third] {
            order(&mut state, account, WebhookCommand::Delete { webhook });
        }
        assert_eq!(sending.due(&state.view()), [other]);
        assert!(runs.iter().all(|run| run.with(|_| ()).is_none()));
        let lead = sending.lock();
        let left = lead.accounts.iter().map(|(account, known)| (*account, known.endpoints.len()));
        assert_eq!(left.collect::<Vec<_>>(), [(other.0, 1)]);
    }

    #[tokio::test(start_paused = true)]
    async fn how_far_webhooks_have_come_is_written_down_now_and_then() {
        let (state, sending, [one, other]) = begin();
        assert_eq!(sending.due(&state.view()), [one, other]);
        let note = |key, change| Busy::new(&sending, TERM, key).with(|endpoint| endpoint.change = change);
        let take = |is_last: bool| sending.lock().take_progress(is_last);
        let accounts = |taken: &[(AccountId, Vec<Progress>)]| {
            taken.iter().map(|(account, _)| *account).collect::<Vec<_>>()
        };
        note(one, Change::Sent);
        note(other, Change::Passed);
        assert_eq!(accounts(&take(false)), [one.0]);
        note(one, Change::Sent);
        assert!(take(false).is_empty());
        let last = take(true);
        assert_eq!(accounts(&last), [one.0]);
        // Storing it failed, so it is returned again.
        sending.lock().written(one.0, &last[0].1, false);
        assert!(take(false).is_empty());
        advance(WRITTEN_EVERY).await;
        assert_eq!(accounts(&take(false)), [one.0]);
        advance(PASSED_EVERY).await;
        assert_eq!(accounts(&take(false)), [other.0]);
    }
}
