//! Sends mails: the leader hands due mails to the mail server, and stores the results.
//!
//! # Why the leader asks a majority first
//! A leader that is cut off does not know at once that there is a new one, and both would send the same mails. So a
//! linearizable read precedes each batch. The read alone proves nothing, because it succeeds on followers too. But if this node
//! leads in the same term before and after the read, a majority has confirmed its leadership in between.
//!
//! # Why a new leader waits
//! The results of mails that the previous leader sent may not be in the log yet. So mails that were due before the new term
//! wait 10 s, and others are sent at once.
//!
//! # Guarantees
//! Each mail is handed over at least once, or ends as failed or expired. A mail is sent twice only in these cases: the
//! connection breaks when the mail server has the whole mail and has not answered yet; this process dies between that answer
//! and the commit of the result; or this node is cut off, or delayed by the server, for 10 s while the leader changes.

mod details;
mod device;
mod line_by_line;
mod look;
mod message;
mod oauth;
mod preview;
pub mod recipient;
mod render;
mod round_robin;
mod safe_text;
mod sender_fault;
mod server;
mod smtp;
mod status;
mod texts;

pub(super) use texts::sms_text;

use std::collections::{BTreeSet, VecDeque};
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use arc_swap::ArcSwapOption;
use conclave_cluster::Role;
use conclave_cluster::state::View;
use futures_util::future::join_all;
use futures_util::{Stream, StreamExt, stream};
use lettre::Message;
use tokio::sync::{OwnedSemaphorePermit, Semaphore};
use tokio::time::{Instant, Interval, MissedTickBehavior, interval, sleep, timeout_at};

use super::system::by_system;
use super::{App, Failure};
use crate::domain::mail::ItemId;
use crate::domain::mail::outbox::{self, Due, Mail, MailCommand, MailState, Outcome};
use crate::domain::{AccountId, Action, Label, Rejection, Timestamp, account, level};
use server::{MailServerSettings, Transport};
use smtp::Attempt;

pub use oauth::NewOAuthClient;
pub use preview::{Preview, built_in_text, fallback_language, languages};
pub use server::NewMailServer;
pub(super) use server::PASSWORD;
pub use status::MailStatus;

/// What this node keeps in memory about emails.
#[derive(Default)]
pub(super) struct Mailer {
    /// The number of emails since the start of this node.
    sent: AtomicU64,
    failed: AtomicU64,
    token: oauth::TokenCache,
    failed_test: ArcSwapOption<status::FailedTest>,
}

/// A mail that is ready to be handed over.
struct Written {
    account: AccountId,
    mail: ItemId,
    /// Removed from the server's answer before the answer is stored.
    recipient: String,
    message: Message,
    transport: Arc<Transport>,
}

/// The result of a mail: that of an attempt, or none if the mail does not have to be sent any more.
struct DeliveryResult {
    account: AccountId,
    mail: ItemId,
    attempt: Option<Attempt>,
    /// Held until the result is stored.
    _room: Option<OwnedSemaphorePermit>,
}

/// The next step for a mail.
enum Next {
    HandOver(Box<Written>, OwnedSemaphorePermit),
    Record(DeliveryResult),
}

/// Mails that were taken from the rows, and whose result is not stored yet.
struct InFlight {
    named: Mutex<BTreeSet<(AccountId, ItemId)>>,
    /// Limits the mails that are being sent: while results cannot be stored, no more mails are sent.
    room: Arc<Semaphore>,
}

impl InFlight {
    fn new() -> Self {
        Self { named: Mutex::default(), room: Arc::new(Semaphore::new(MAX_IN_FLIGHT)) }
    }

    fn lock(&self) -> MutexGuard<'_, BTreeSet<(AccountId, ItemId)>> {
        self.named.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

/// The mails that the leader hands over next.
struct Queue {
    batch: VecDeque<(AccountId, ItemId)>,
    /// Mails that do not have to be sent any more.
    over: Vec<DeliveryResult>,
    /// The account of the last mail in the previous batch.
    last: Option<AccountId>,
    /// The last logged reason why no mails can be sent.
    fault: Option<Failure>,
    /// When a majority last confirmed that this node leads.
    confirmed_at: Instant,
    term: Option<Term>,
    transport: Option<Arc<Transport>>,
    /// Keeps to the rate limit of the server.
    pace: Interval,
}

/// The term in which this node leads, and when it began.
#[derive(Clone, Copy)]
struct Term {
    number: u64,
    began_at: Timestamp,
    since: Instant,
}

/// Number of mails that are handed over at the same time. Microsoft 365 responds with 432 to a fourth.
const AT_ONCE: usize = 3;
const MAX_IN_FLIGHT: usize = 1_000;
/// The maximum number of results in one command.
const MAX_RESULTS: usize = 100;
/// Results within this time go into one command, because each command is an entry in the log of all nodes.
const GATHERED_FOR: Duration = Duration::from_millis(250);
/// Number of due mails that are considered for a batch, so that the accounts can take turns.
const MAX_LOOKED_AT: usize = 5_000;
/// The pause between two checks while no mail is due.
const PAUSE: Duration = Duration::from_millis(250);
/// The pause after an error.
const LONG_PAUSE: Duration = Duration::from_secs(2);
/// The timeout of one command, and of the linearizable read.
const STEP_TIMEOUT: Duration = Duration::from_secs(5);
/// Mails of a batch are sent only within this time after a majority confirmed the leader.
const CONFIRMED_FOR: Duration = Duration::from_secs(2);
/// How long a new leader does not send older mails.
const RECORDING_TIME: Duration = Duration::from_secs(10);

impl Queue {
    fn new() -> Self {
        Self {
            batch: VecDeque::new(),
            over: Vec::new(),
            last: None,
            fault: None,
            confirmed_at: Instant::now(),
            term: None,
            transport: None,
            pace: pace(1),
        }
    }
}

fn pace(rate: u32) -> Interval {
    let mut pace = interval(Duration::from_secs(1) / rate.max(1));
    pace.set_missed_tick_behavior(MissedTickBehavior::Delay);
    pace
}

impl Term {
    /// Whether the result of a mail may still arrive from the previous leader.
    fn leaves_alone(&self, due: &Due) -> bool {
        due.since < self.began_at && self.since.elapsed() < RECORDING_TIME
    }
}

impl App {
    /// Sends mails until the node stops. Mails that are being handed over then are finished.
    pub async fn send_mails(self: Arc<Self>) {
        let in_flight = Arc::new(InFlight::new());
        let next = stream::unfold(Queue::new(), |mut queue| {
            let (app, in_flight) = (Arc::clone(&self), Arc::clone(&in_flight));
            async move {
                let next = app.next_mail(&mut queue, &in_flight).await?;
                Some((next, queue))
            }
        });
        let handing_over = next.map(|next| {
            let app = Arc::clone(&self);
            async move {
                match next {
                    Next::HandOver(written, room) => app.hand_over(*written, room).await,
                    Next::Record(result) => result,
                }
            }
        });
        let ends = Box::pin(handing_over.buffer_unordered(AT_ONCE));
        let ends = stream::unfold(ends, |mut ends| async move {
            let gathered = gather(&mut ends).await?;
            Some((gathered, ends))
        });
        // The next mails do not wait until results are stored, which can take long.
        ends.for_each_concurrent(None, |result| {
            let (app, in_flight) = (Arc::clone(&self), Arc::clone(&in_flight));
            async move { app.record_results(result, &in_flight).await }
        })
        .await;
    }

    /// The next mail that this node may send, or that has expired. `None` when the node stops.
    async fn next_mail(&self, queue: &mut Queue, in_flight: &InFlight) -> Option<Next> {
        loop {
            if self.is_stopping.load(Ordering::Relaxed) {
                return None;
            }
            if let Some(result) = queue.over.pop() {
                return Some(Next::Record(result));
            }
            if !queue.batch.is_empty() {
                queue.pace.tick().await;
                let room = Arc::clone(&in_flight.room).acquire_owned().await.ok()?;
                if !self.cluster.is_leader() || queue.confirmed_at.elapsed() > CONFIRMED_FOR {
                    queue.batch.clear();
                }
                if let Some((account, mail)) = queue.batch.pop_front()
                    && let Some(transport) = &queue.transport
                {
                    in_flight.lock().insert((account, mail));
                    return Some(self.write_message(account, mail, transport, room));
                }
            }
            if let Err(failure) = self.take_batch(queue, in_flight).await {
                if queue.fault.as_ref() != Some(&failure) {
                    tracing::warn!(%failure, "cannot send emails");
                }
                queue.fault = Some(failure);
                sleep(LONG_PAUSE).await;
            }
            if queue.batch.is_empty() && queue.over.is_empty() {
                sleep(PAUSE).await;
            }
        }
    }

    /// Takes the next batch: about as many mails as the server accepts in a second.
    async fn take_batch(&self, queue: &mut Queue, in_flight: &InFlight) -> Result<(), Failure> {
        let Some(number) = self.term_if_leader() else {
            (queue.term, queue.transport) = (None, None);
            return Ok(());
        };
        let rows = self.cluster.view();
        let known = queue.term.filter(|term| term.number == number);
        let term = known.unwrap_or_else(|| Term { number, began_at: self.now(&rows), since: Instant::now() });
        queue.term = Some(term);
        self.find_transport(&rows, queue)?;
        let (due, now) = (self.due_mails(&rows, queue, in_flight)?, self.now(&rows));
        drop(rows);
        if due.is_empty() {
            if let Some(transport) = &queue.transport {
                transport.client.close_unused().await;
            }
            return Ok(());
        }
        let asked_at = Instant::now();
        self.cluster.read_barrier(asked_at + STEP_TIMEOUT).await?;
        if self.term_if_leader() != Some(number) {
            return Ok(());
        }
        queue.confirmed_at = asked_at;
        self.choose(due, now, queue);
        in_flight.lock().extend(queue.over.iter().map(|result| (result.account, result.mail)));
        queue.fault = None;
        Ok(())
    }

    /// The current term, if this node is its leader as far as it knows, and if the cluster can have mails.
    fn term_if_leader(&self) -> Option<u64> {
        let may_have_mails = self.is_open() && self.level().is_ok_and(|level| level >= level::MAILS);
        if !may_have_mails || !self.cluster.is_leader() {
            return None;
        }
        let status = self.cluster.status();
        (status.role == Role::Leader).then_some(status.term)
    }

    /// Creates a client for the mail server if the settings have changed.
    fn find_transport(&self, rows: &View, queue: &mut Queue) -> Result<(), Failure> {
        let settings = MailServerSettings::find(rows)?;
        let is_same = queue.transport.as_ref().map(|transport| &transport.settings) == settings.as_ref();
        if !is_same {
            queue.transport = settings.map(|settings| self.transport(settings)).transpose()?.map(Arc::new);
            queue.pace = pace(queue.transport.as_ref().map_or(1, |transport| transport.settings.server.rate));
        }
        Ok(())
    }

    /// The due mails that are not in flight: expired ones, and those that can be sent now.
    fn due_mails(&self, rows: &View, queue: &Queue, in_flight: &InFlight) -> Result<Vec<Due>, Failure> {
        let now = self.now(rows);
        let mut found = outbox::due(rows, now, MAX_LOOKED_AT)?;
        let in_flight = in_flight.lock();
        found.retain(|due| {
            let waits = queue.transport.is_none() || queue.term.is_some_and(|term| term.leaves_alone(due));
            (due.expires_at <= now || !waits) && !in_flight.contains(&(due.account, due.mail))
        });
        Ok(found)
    }

    /// Fills the batch, and separates the mails that have expired.
    fn choose(&self, due: Vec<Due>, now: Timestamp, queue: &mut Queue) {
        let (over, due): (Vec<_>, Vec<_>) = due.into_iter().partition(|due| due.expires_at <= now);
        let end = |due: Due| {
            if due.is_waiting() {
                self.mails.failed.fetch_add(1, Ordering::Relaxed);
            }
            DeliveryResult { account: due.account, mail: due.mail, attempt: None, _room: None }
        };
        queue.over = over.into_iter().map(end).collect();
        let most = queue
            .transport
            .as_ref()
            .map_or(0, |transport| usize::try_from(transport.settings.server.rate).unwrap_or(1));
        let next = round_robin::arrange(due, queue.last).into_iter().take(most);
        queue.batch = next.map(|due| (due.account, due.mail)).collect();
        queue.last = queue.batch.back().map(|(account, _)| *account).or(queue.last);
    }

    /// Renders a mail just before it is handed over. A whole batch at once would delay requests. Since the mail was chosen, it
    /// may also have got a result, or its link may have been used.
    fn write_message(
        &self,
        account: AccountId,
        id: ItemId,
        transport: &Arc<Transport>,
        room: OwnedSemaphorePermit,
    ) -> Next {
        let rows = self.cluster.view();
        let written = match outbox::find(&rows, account, id) {
            Ok(Some(mail)) if is_to_be_sent(&mail, self.now(&rows)) => {
                if is_stopped(&rows, account, &mail) {
                    let attempt =
                        Some(Attempt::Refused("not sent: the account is suspended or closed".to_owned()));
                    return Next::Record(DeliveryResult { account, mail: id, attempt, _room: Some(room) });
                }
                let message = self.message(&rows, account, &mail, &transport.sender);
                message.map(|message| Some((mail.to.to_string(), message)))
            }
            Ok(_) => Ok(None),
            Err(rejection) => Err(rejection.into()),
        };
        let attempt = match written {
            Ok(Some((recipient, message))) => {
                let written =
                    Written { account, mail: id, recipient, message, transport: Arc::clone(transport) };
                return Next::HandOver(Box::new(written), room);
            }
            Ok(None) => None,
            Err(failure) => {
                self.mails.failed.fetch_add(1, Ordering::Relaxed);
                Some(Attempt::Refused(format!("not sent: {failure}")))
            }
        };
        Next::Record(DeliveryResult { account, mail: id, attempt, _room: Some(room) })
    }

    async fn hand_over(&self, written: Written, room: OwnedSemaphorePermit) -> DeliveryResult {
        let Written { account, mail, recipient, message, transport } = written;
        let attempt = match self.authorize_smtp(&transport).await {
            Ok(()) => transport.client.send(&message).await.without(&recipient),
            Err(why) => Attempt::Delayed(why),
        };
        match &attempt {
            Attempt::Sent(_) => {
                self.mails.sent.fetch_add(1, Ordering::Relaxed);
            }
            Attempt::Refused(answer) => {
                self.mails.failed.fetch_add(1, Ordering::Relaxed);
                tracing::info!(%account, %mail, answer, "the SMTP server rejected an email");
            }
            Attempt::Delayed(answer) => tracing::info!(%account, %mail, answer, "an email is deferred"),
        }
        DeliveryResult { account, mail, attempt: Some(attempt), _room: Some(room) }
    }

    /// Stores the results of mails through the current leader. Retries until this succeeds: a mail without a stored result
    /// would be sent again.
    async fn record_results(&self, mut result: Vec<DeliveryResult>, in_flight: &InFlight) {
        result.sort_by_key(|result| result.account);
        let of_accounts = result.chunk_by(|one, other| one.account == other.account);
        join_all(of_accounts.map(|part| self.record_results_of_account(part, in_flight))).await;
    }

    async fn record_results_of_account(&self, part: &[DeliveryResult], in_flight: &InFlight) {
        let Some(DeliveryResult { account, .. }) = part.first() else { return };
        let account = *account;
        let outcomes = part.iter().map(|result| Ok((result.mail, outcome(result.attempt.as_ref())?)));
        let outcomes = match outcomes.collect::<Result<Vec<_>, Rejection>>() {
            Ok(outcomes) => outcomes,
            Err(rejection) => {
                tracing::error!(%account, %rejection, "cannot store delivery results");
                return;
            }
        };
        let action = Action::Mail(MailCommand::RecordResults(outcomes));
        let mut request = Self::own_request(STEP_TIMEOUT).lasting();
        let command = by_system(account, action, &request);
        loop {
            match self.execute(&command, &request).await {
                // A restore deletes the emails of its account, so their results are not needed.
                Ok(_) | Err(Failure::Restoring) => {
                    let mut in_flight = in_flight.lock();
                    for result in part {
                        in_flight.remove(&(account, result.mail));
                    }
                    return;
                }
                // These mails stay in flight, so that they are not sent again and again.
                Err(Failure::Rejected(rejection)) => {
                    tracing::error!(%account, %rejection, "cannot store delivery results");
                    return;
                }
                Err(failure) => {
                    tracing::debug!(%account, %failure, "cannot store delivery results yet");
                    sleep(LONG_PAUSE).await;
                    request.deadline = Instant::now() + STEP_TIMEOUT;
                }
            }
        }
    }
}

/// Collects results for a short time; `None` after the last one.
async fn gather(ends: &mut (impl Stream<Item = DeliveryResult> + Unpin)) -> Option<Vec<DeliveryResult>> {
    let mut gathered = vec![ends.next().await?];
    let until = Instant::now() + GATHERED_FOR;
    while gathered.len() < MAX_RESULTS
        && let Ok(Some(result)) = timeout_at(until, ends.next()).await
    {
        gathered.push(result);
    }
    Some(gathered)
}

/// A suspended account may be abusing the SMTP server. A closed one still sends notices, which may tell of an intruder, but its links
/// do not work.
fn is_stopped(rows: &View, id: AccountId, mail: &Mail) -> bool {
    let Ok(Some(row)) = account::find(rows, id) else { return false };
    row.value.is_suspended() || (row.value.is_closed() && mail.content.purpose().is_some())
}

fn is_to_be_sent(mail: &Mail, now: Timestamp) -> bool {
    matches!(mail.state, MailState::Queued { next } if next <= now) && now < mail.expires_at
}

/// The result of a mail, as the log stores it.
fn outcome(attempt: Option<&Attempt>) -> Result<Outcome, Rejection> {
    Ok(match attempt {
        Some(Attempt::Sent(answer)) => Outcome::Sent { answer: one_line(answer)? },
        Some(Attempt::Refused(answer)) => Outcome::Refused { answer: one_line(answer)? },
        Some(Attempt::Delayed(answer)) => Outcome::Delayed { answer: one_line(answer)? },
        None => Outcome::Expired,
    })
}

/// The answer of a server, which may contain any character, as one short line.
pub(super) fn one_line(answer: &str) -> Result<Label, Rejection> {
    let words = answer.split(|c: char| c.is_control() || c.is_whitespace());
    let line = words.filter(|word| !word.is_empty()).collect::<Vec<_>>().join(" ");
    Label::parse(&line.chars().take(200).collect::<String>())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_answer_is_one_short_line() {
        for (said, kept) in [
            ("250 2.0.0 ok", "250 2.0.0 ok"),
            ("451 4.7.1  try\r\n later\u{0}\u{1b}[31m", "451 4.7.1 try later [31m"),
            ("", ""),
        ] {
            assert_eq!(one_line(said).unwrap().as_str(), kept);
        }
        assert_eq!(one_line(&"é".repeat(300)).unwrap().as_str(), "é".repeat(200));
    }
}
