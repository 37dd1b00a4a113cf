//! Event feeds: send new records of an account's audit log to programs and pages that stay connected.
//!
//! One task on each node wakes all feeds when entries were applied, at most ten times a second. Each feed checks that its
//! session and permission are still valid, and sends the records that are new to it.
//!
//! # Why the audit log
//! It is replicated, and numbered without gaps. So a client can continue on any node, and no node stores anything for clients
//! that are disconnected. A node applies only committed entries, so no feed reports an event that did not happen.
//!
//! # Why an id contains a part of the hash
//! A cluster that was restored from a backup uses some numbers a second time, for other records. Only the hashes differ.

use std::fmt;
use std::str::FromStr;
use std::sync::{Arc, OnceLock};
use std::time::Duration;

use conclave_cluster::state::View;
use tokio::sync::{mpsc, watch};
use tokio::time::{Instant, sleep, sleep_until, timeout};

use super::read_budget::spawn_stream;
use crate::app::permit::ReadAudit;
use crate::app::record::LogName;
use crate::app::slots::{Budget, Slot, Slots};
use crate::app::{App, Caller, Failure};
use crate::domain::audit::search::{Order, Wanted, page};
use crate::domain::audit::{AuditHead, AuditRecord};
use crate::domain::rows::check_available;
use crate::domain::{AccountId, Principal, Rejection, Timestamp};
use crate::replica::{Consistency, MAX_STALENESS};

/// The feeds of this node.
#[derive(Debug, Default)]
pub struct Feeds {
    of_callers: Slots<MAX_OF_ONE, (AccountId, Principal)>,
    of_node: Budget,
    /// Changes when this node has applied an entry, and closes when the node stops.
    applied: OnceLock<watch::Receiver<()>>,
}

/// What a client requests.
#[derive(Debug)]
pub struct Subscription {
    pub account: AccountId,
    pub listener: Listener,
    pub log: LogName,
    /// Without it, the feed sends [`Event::Record`].
    pub formatter: Option<Formatter>,
    pub wanted: Wanted,
    /// The feed continues after this record. Without it, the feed starts with new events.
    pub after: Option<Position>,
    /// The feed ends with the record of this number.
    pub until: Option<u64>,
}

/// Turns records into events with names. It gets the newest rows, so that a listener loses names with the permission.
pub type Formatter = fn(&View, &Subscription, Vec<AuditRecord>) -> Result<Vec<Event>, Rejection>;

/// The client that receives the events, as long as it may.
#[derive(Debug)]
pub enum Listener {
    /// The feed lasts until the session ends or the token is revoked, and at most until `until`.
    SignedIn {
        caller: Caller,
        until: Timestamp,
    },
    Operator,
}

/// The position of a record: its number and the beginning of its hash.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Position {
    sequence: u64,
    /// `None` where only the number is known.
    hash: Option<u32>,
}

/// The error for a text that is not a [`Position`].
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
#[error("is not an event ID, such as 88213-5f0c2a9e")]
pub struct NoPosition;

/// What a feed sends.
#[derive(Debug)]
pub enum Event {
    Record(Box<AuditRecord>),
    /// A record, as a [`Formatter`] has written it.
    Formatted {
        name: &'static str,
        id: Position,
        json: String,
    },
    /// The feed has read up to this record, and found no other matching ones.
    Reached(Position),
    /// The log does not have the record after which the feed should continue: the cluster was restored. The feed continues after
    /// this one.
    Reset(Position),
    /// The log no longer has the records between these numbers.
    Gap {
        after: u64,
        oldest: u64,
    },
    /// The feed ends.
    End(End),
}

/// Why a feed has ended.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum End {
    SessionEnded,
    /// The listener may no longer read the audit log.
    NotAllowed,
    /// The feed has sent all requested records.
    Complete,
}

/// Why a feed was not opened.
#[derive(Debug, thiserror::Error)]
pub enum NotOpened {
    #[error("This node has reached its limit of event feeds")]
    Full,
    #[error("You have {} event feeds open on this node, which is the limit", MAX_OF_ONE)]
    TooMany,
    #[error(transparent)]
    Failed(#[from] Failure),
}

const MAX_OF_ONE: usize = 20;
/// The pause between two reads of the log.
const PAUSE: Duration = Duration::from_millis(100);
/// The time between two heartbeats.
const HEARTBEAT: Duration = Duration::from_secs(15);
/// How long it may take to read records, or to detect that this node has lost contact with the leader.
const READ_TIMEOUT: Duration = Duration::from_secs(5);
/// The maximum number of records in one read.
const AT_ONCE: usize = 200;
/// The maximum number of texts that wait for a slow client.
const WAITING: usize = 4;
/// How long a client may read nothing. The connection does not show this, because other requests may use it too (HTTP/2).
pub const SLOWEST: Duration = Duration::from_secs(30);

impl App {
    /// Wakes the feeds when this node has applied an entry. When the node stops, this function returns and the feeds end.
    pub async fn wake_feeds(self: Arc<Self>) {
        let (applied, listening) = watch::channel(());
        if self.feeds.applied.set(listening).is_err() {
            return;
        }
        let mut progress = self.cluster.progress();
        while progress.changed().await.is_ok() {
            applied.send_replace(());
            sleep(PAUSE).await;
        }
    }

    /// Opens a feed. `write` formats the events that are sent together. `rows` must be as new as the request: older ones may
    /// not have the record after which the feed should continue.
    ///
    /// # Errors
    /// If too many feeds are open, or the log cannot be read.
    pub async fn follow<T: Send + 'static>(
        self: &Arc<Self>,
        rows: &View,
        subscription: Subscription,
        write: fn(Vec<Event>) -> T,
        deadline: Instant,
    ) -> Result<mpsc::Receiver<T>, NotOpened> {
        let applied = self.feeds.applied.get().cloned().ok_or(Failure::NotReady)?;
        let by = subscription.listener.principal();
        let slot = self.feeds.add(subscription.account, by, self.settings.max_feeds)?;
        let head = subscription.log.head(rows, subscription.account).map_err(Failure::from)?;
        let end = Position::end(&head);
        let (at, first) = match subscription.after {
            None => (end, Event::Reached(end)),
            Some(after) => {
                let is_known =
                    self.has_had(rows, subscription.account, subscription.log, after, deadline).await?;
                if is_known { (after, Event::Reached(after)) } else { (end, Event::Reset(end)) }
            }
        };
        let (to, texts) = mpsc::channel(WAITING);
        let feed = Feed { subscription, write, to, at, app: Arc::clone(self), _slot: slot };
        spawn_stream(feed.run(first, applied));
        Ok(texts)
    }

    /// Whether the log has the record, or had it before it was deleted for its age.
    pub(super) async fn has_had(
        &self,
        rows: &View,
        account: AccountId,
        log: LogName,
        position: Position,
        deadline: Instant,
    ) -> Result<bool, Failure> {
        let head = log.head(rows, account)?;
        let sequence = position.sequence;
        if position.hash.is_none() {
            return Ok(sequence <= head.sequence);
        }
        if sequence >= head.sequence {
            return Ok(position == Position::end(&head));
        }
        // The next record contains the hash of this one, even if this one was deleted.
        let next = sequence + 1;
        if next < head.first {
            return Ok(true);
        }
        let reading = self.read_log(rows, account, log, deadline, move |records| records.at(next));
        match reading.await {
            Ok(next) => Ok(Position::new(sequence, &next.previous) == position),
            // The feed reports the gap.
            Err(Failure::RecordsLost { .. }) => Ok(true),
            Err(failure) => Err(failure),
        }
    }
}

/// Counts as one open feed of this node until it is dropped.
struct FeedSlot {
    _of_caller: Option<Slot<(AccountId, Principal)>>,
    _of_node: Slot,
}

impl Feeds {
    /// Counts one more feed. Those of operators, who have no principal, count like one more account.
    fn add(&self, account: AccountId, by: Option<Principal>, max: usize) -> Result<FeedSlot, NotOpened> {
        let take_own = |by| self.of_callers.take((account, by)).ok_or(NotOpened::TooMany);
        let account = if by.is_some() { account } else { AccountId::CLUSTER };

        Ok(FeedSlot {
            _of_node: self.of_node.take(account, max).ok_or(NotOpened::Full)?,
            _of_caller: by.map(take_own).transpose()?,
        })
    }
}

struct Feed<T> {
    subscription: Subscription,
    write: fn(Vec<Event>) -> T,
    to: mpsc::Sender<T>,
    /// The feed has read all records up to this one.
    at: Position,
    app: Arc<App>,
    _slot: FeedSlot,
}

impl<T: Send> Feed<T> {
    /// If the feed ends without an event, the client connects again, perhaps to another node.
    async fn run(mut self, first: Event, mut applied: watch::Receiver<()>) {
        if !self.send(vec![first]).await {
            return;
        }
        let mut next_beat = Instant::now() + HEARTBEAT;
        loop {
            if !self.catch_up().await {
                return;
            }
            tokio::select! {
                () = self.to.closed() => return,
                changed = applied.changed() => if changed.is_err() {
                    return;
                },
                () = sleep_until(next_beat) => {
                    next_beat = Instant::now() + HEARTBEAT;
                    let Some(event) = self.beat().await else { return };
                    if !self.send(vec![event]).await {
                        return;
                    }
                }
            }
        }
    }

    /// Sends all new events. Returns whether the feed continues.
    async fn catch_up(&mut self) -> bool {
        loop {
            match self.look().await {
                Ok((events, at)) => {
                    let is_done = events.is_empty() && at == self.at;
                    if !self.send(events).await {
                        return false;
                    }
                    self.at = at;
                    if is_done {
                        return true;
                    }
                }
                Err(failure) => {
                    tracing::info!(%failure, "an event feed ends: the audit log cannot be read");
                    return false;
                }
            }
        }
    }

    /// The next events, and the position after them.
    async fn look(&self) -> Result<(Vec<Event>, Position), Failure> {
        let (account, after) = (self.subscription.account, self.at.sequence);
        let until = self.subscription.until.unwrap_or(u64::MAX);
        if after >= until {
            return Ok((vec![Event::End(End::Complete)], self.at));
        }
        // A new view each time: an old one would keep old rows in the memory.
        let rows = self.app.cluster.view();
        let log = self.subscription.log;
        let head = log.head(&rows, account)?;
        let end = Position::end(&head);
        if end.sequence <= after {
            return Ok((Vec::new(), if end.sequence == after { end } else { self.at }));
        }
        // An event acknowledges its change.
        self.app.cluster.settle(&rows, Instant::now() + READ_TIMEOUT).await?;
        if let Some(why) = self.subscription.listener.is_over(&self.app, &rows) {
            return Ok((vec![Event::End(why)], self.at));
        }
        if after + 1 < head.first {
            let gap = Event::Gap { after, oldest: head.first };
            return Ok((vec![gap], Position::new(head.first - 1, &head.anchor)));
        }
        let (wanted, deadline) = (self.subscription.wanted.clone(), Instant::now() + READ_TIMEOUT);
        let reading = self.app.read_log(&rows, account, log, deadline, move |records| {
            page(records, &head, &wanted, (Order::OldestFirst, Some(after)), AT_ONCE)
        });
        match reading.await {
            Ok(found) => {
                let records = found.records.into_iter().filter(|record| record.sequence <= until);
                let events = match self.subscription.formatter {
                    Some(format) => format(&rows, &self.subscription, records.collect())?,
                    None => records.map(|record| Event::Record(Box::new(record))).collect(),
                };
                let at = found.next.map_or(end, Position::bare);
                Ok((events, at))
            }
            Err(Failure::RecordsLost { last, .. }) => {
                let gap = Event::Gap { after, oldest: last + 1 };
                Ok((vec![gap], Position::bare(last)))
            }
            Err(failure) => Err(failure),
        }
    }

    /// The heartbeat. A node without contact to the leader sends none, so that its clients connect to another one.
    async fn beat(&self) -> Option<Event> {
        let app = &self.app;
        let rows = app.view(Consistency::Bounded(MAX_STALENESS), Instant::now() + READ_TIMEOUT).await.ok()?;
        // The session has not ended, so the feed ends without an event.
        check_available(&rows, self.subscription.account).ok()?;
        let over = self.subscription.listener.is_over(app, &rows);
        if over.is_some() {
            app.cluster.settle(&rows, Instant::now() + READ_TIMEOUT).await.ok()?;
        }
        Some(over.map_or(Event::Reached(self.at), Event::End))
    }

    /// Sends events. Returns whether the feed continues.
    async fn send(&self, events: Vec<Event>) -> bool {
        if events.is_empty() {
            return true;
        }
        let is_over = events.iter().any(|event| matches!(event, Event::End(_)));
        hand_over(&self.to, (self.write)(events)).await && !is_over
    }
}

/// Passes a text to the client. Returns whether the client still reads.
async fn hand_over<T>(to: &mpsc::Sender<T>, text: T) -> bool {
    matches!(timeout(SLOWEST, to.send(text)).await, Ok(Ok(())))
}

impl Listener {
    fn principal(&self) -> Option<Principal> {
        match self {
            Self::SignedIn { caller, .. } => Some(caller.principal()),
            Self::Operator => None,
        }
    }

    /// Why the listener may receive no more events, if so.
    fn is_over(&self, app: &App, rows: &View) -> Option<End> {
        let Self::SignedIn { caller, until } = self else { return None };
        let now = app.now(rows);
        if now >= *until || caller.is_revoked(rows, now) {
            return Some(End::SessionEnded);
        }
        caller.authorize::<ReadAudit>(rows, rows).is_err().then_some(End::NotAllowed)
    }
}

impl Position {
    fn new(sequence: u64, hash: &[u8; 32]) -> Self {
        Self { sequence, hash: hash.first_chunk().map(|first| u32::from_be_bytes(*first)) }
    }

    pub(super) const fn bare(sequence: u64) -> Self {
        Self { sequence, hash: None }
    }

    pub(super) const fn sequence(self) -> u64 {
        self.sequence
    }

    pub(super) const fn has_hash(self) -> bool {
        self.hash.is_some()
    }

    /// The newest record of a log.
    pub fn end(head: &AuditHead) -> Self {
        Self::new(head.sequence, &head.hash)
    }

    pub fn of(record: &AuditRecord) -> Self {
        Self::new(record.sequence, &record.hash)
    }
}

impl fmt::Display for Position {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.hash {
            Some(hash) => write!(f, "{}-{hash:08x}", self.sequence),
            None => write!(f, "{}", self.sequence),
        }
    }
}

impl FromStr for Position {
    type Err = NoPosition;

    fn from_str(text: &str) -> Result<Self, NoPosition> {
        let (sequence, hash) = match text.split_once('-') {
            None => (text, None),
            Some((sequence, hash)) if hash.len() == 8 => {
                (sequence, Some(u32::from_str_radix(hash, 16).map_err(|_| NoPosition)?))
            }
            Some(_) => return Err(NoPosition),
        };
        Ok(Self { sequence: sequence.parse().map_err(|_| NoPosition)?, hash })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_user_and_each_account_has_a_limit_of_feeds() {
        let feeds = Feeds::default();
        let add = |account, id| {
            let user = Principal::User(crate::domain::UserId::new(uuid::Uuid::from_u128(id)));
            feeds.add(account, Some(user), MAX_OF_ONE + 1)
        };
        let _own: Vec<_> = (0..MAX_OF_ONE).map(|_| add(AccountId::DEFAULT, 1).unwrap()).collect();
        assert!(matches!(add(AccountId::DEFAULT, 1), Err(NotOpened::TooMany)));

        let _last = add(AccountId::DEFAULT, 2).unwrap();
        assert!(matches!(add(AccountId::DEFAULT, 3), Err(NotOpened::Full)));

        add(AccountId::parse("100000000001").unwrap(), 1).unwrap();
        feeds.add(AccountId::DEFAULT, None, MAX_OF_ONE + 1).unwrap();
    }

    #[tokio::test(start_paused = true)]
    async fn a_reader_who_takes_nothing_loses_the_feed() {
        let (to, mut texts) = mpsc::channel(1);
        assert!(hand_over(&to, "first".to_owned()).await);
        assert!(!hand_over(&to, "second".to_owned()).await);
        assert_eq!(texts.recv().await.unwrap(), "first");
        assert!(hand_over(&to, "third".to_owned()).await);
    }

    #[test]
    fn an_id_is_read_as_it_was_written() {
        let mut hash = [0; 32];
        hash[..4].copy_from_slice(&[0x0f, 0x0c, 0x2a, 0x9e]);
        let position = Position::new(88_213, &hash);
        assert_eq!(position.to_string(), "88213-0f0c2a9e");
        assert_eq!(position.to_string().parse::<Position>(), Ok(position));
        assert_eq!("7".parse::<Position>(), Ok(Position { sequence: 7, hash: None }));
        for bad in ["", "x", "-5f0c2a9e", "7-", "7-5f0c2a9", "7-5f0c2a9e0", "7-5f0c2a9x", "-7"] {
            assert_eq!(bad.parse::<Position>(), Err(NoPosition), "{bad}");
        }
    }
}
