//! Sends events on the leader: to each receiver one after the other, in the order of the audit log, and to all receivers in
//! parallel. Only committed records are in the rows, so no event reports a change that did not happen.
//!
//! # Why progress is stored rarely
//! The leader keeps the position of each webhook in memory. A command for each event would cost a sync on a majority each time.
//! So one command stores the positions of all webhooks of an account, at most every 30 s. If a leader fails, the next one sends
//! the later events again, with the same ids. A leader that hands over stores all positions first.

use std::collections::VecDeque;
use std::sync::Arc;
use std::sync::atomic::Ordering;

use conclave_cluster::state::View;
use futures_util::{StreamExt, stream};
use tokio::sync::Notify;
use tokio::time::{Duration, Instant, sleep, timeout_at};

use super::ANSWER_TIMEOUT;
use super::endpoint::{Cursor, Endpoint, Next, Source};
use super::event::Event;
use super::lead::{Busy, Lead, Sending};
use crate::app::mail::one_line;
use crate::app::outbound::Line;
use crate::app::record::LogName;
use crate::app::sender::{AT_ONCE, IDLE, Kind, Lease, Queue};
use crate::app::{App, Failure, Request};
use crate::domain::audit::denials::MAX_DENIALS;
use crate::domain::audit::search::{Order, Wanted, page};
use crate::domain::audit::{self, AuditRecord, Trail};
use crate::domain::console::ConsoleCommand;
use crate::domain::webhook::{self, Progress, Webhook, WebhookCommand, WebhookState, WebhookStatus};
use crate::domain::{AccountId, Action, Origin, level};

/// The state of one run that sends events to a receiver.
pub(in crate::app) struct Run {
    receiver: Busy,
    line: Line,
    /// The records that were read ahead: new ones, and replayed ones.
    new: VecDeque<AuditRecord>,
    again: VecDeque<AuditRecord>,
    lease: Lease,
    /// Denials and other events take turns, so that a flood of one kind does not starve the other.
    is_turn_of_denials: bool,
}

/// The result of reading the next record of the audit log.
enum NextRecord {
    Record(Box<AuditRecord>),
    /// The log no longer has the records before this one.
    Gap {
        oldest: u64,
    },
    End,
}

/// The maximum number of records in one read.
const RECORDS: usize = 100;
/// The timeout of one command, one read, or one search for the next event.
const STEP: Duration = Duration::from_secs(5);

impl Kind for Sending {
    type Run = Run;

    const LEVEL: u32 = level::CONSOLE;

    fn begin_term(&self, term: Option<u64>) {
        *self.lock() = Lead::new(term);
    }

    fn begin_due_runs(&self, _: &Arc<App>, rows: &View, lease: Lease) -> Vec<(Run, Queue)> {
        let begin = |key| (Run::new(Busy::new(self, lease.term, key), lease), self.queue.clone());
        self.due(rows).into_iter().map(begin).collect()
    }

    fn account_of(run: &Run) -> AccountId {
        run.receiver.key.0
    }

    async fn advance(app: &Arc<App>, run: &mut Run) -> bool {
        app.send_next(run).await.unwrap_or_else(|failure| {
            let (account, webhook) = run.receiver.key;
            tracing::info!(%account, %webhook, %failure, "webhook deliveries are delayed");
            run.receiver.with(Endpoint::wait);
            false
        })
    }
}

impl App {
    /// Sends events while this node is the leader, until the node stops. Waits for the events that are being sent then.
    pub async fn send_webhooks(self: Arc<Self>) {
        // Only entries and the end of a pause bring new work.
        let never = Notify::new();
        tokio::join!(self.run_sender(&self.webhooks, &never), self.write_down_regularly());
    }

    async fn write_down_regularly(&self) {
        while !self.is_stopping.load(Ordering::Relaxed) {
            sleep(IDLE).await;
            self.write_webhooks_down(false, Instant::now() + STEP).await;
        }
    }

    /// Sends the next event. Returns whether another one may follow at once.
    async fn send_next(&self, run: &mut Run) -> Result<bool, Failure> {
        let (account, id) = run.receiver.key;
        let rows = self.cluster.view();
        let found = (webhook::find(&rows, account, id)?, webhook::state(&rows, account, id)?);
        let (Some(webhook), Some(state)) = found else { return Ok(false) };
        if state.status != WebhookStatus::Active {
            return Ok(false);
        }

        let mut next =
            if run.is_turn_of_denials { self.next_denial(&rows, &run.receiver).await? } else { None };
        if next.is_none() {
            next = self.next_event(&rows, run, &webhook.value, &state).await?;
        }
        if next.is_none() && !run.is_turn_of_denials {
            next = self.next_denial(&rows, &run.receiver).await?;
        }
        let Some(next) = next else { return Ok(false) };
        run.is_turn_of_denials = next.source != Source::Denials;

        let options = webhook::options(&rows, account, id)?;
        let message = self.webhook_message(&rows, account, &webhook.value, &next.event)?;
        // A slow receiver must not keep old rows in memory.
        drop(rows);
        if !self.may_send(&mut run.lease).await? {
            return Ok(false);
        }
        let answer = self.post_event(&mut run.line, message, options, ANSWER_TIMEOUT).await?;
        self.webhooks.count(&answer);
        let at = self.now(&self.cluster.view());
        let noted = run.receiver.with(|endpoint| endpoint.note(&next, state.ordered, answer, at));
        Ok(noted.unwrap_or(false))
    }

    /// Finds the next event: first that the cluster was restored or recovered, then new events, then replayed ones.
    async fn next_event(
        &self,
        rows: &View,
        run: &mut Run,
        webhook: &Webhook,
        state: &WebhookState,
    ) -> Result<Option<Next>, Failure> {
        let account = run.receiver.key.0;
        let place = run.receiver.with(|endpoint| {
            endpoint.obey(state);
            endpoint.place(state)
        });
        let Some(Cursor { position, replay, renewed_at }) = place else { return Ok(None) };
        if let Some(at) = renewed_at {
            self.cluster.settle(rows, Instant::now() + STEP).await?;
            let event = Event::reset(account, LogName::Acts, position, at);
            let letter = ([0; 32], one_line("reset")?);
            return Ok(Some(Next { event, source: Source::Renewal(at), upto: position, letter }));
        }
        let new = (Source::Trail, position, u64::MAX);
        let again = replay.map(|part| (Source::Replay(part.ordered), part.next.saturating_sub(1), part.to));
        let begun = Instant::now();
        for (source, mut after, last) in [Some(new), again].into_iter().flatten() {
            while after < last {
                let ahead = if source == Source::Trail { &mut run.new } else { &mut run.again };
                match self.next_record(rows, account, ahead, after).await? {
                    NextRecord::Record(record) if record.sequence > last => break,
                    NextRecord::Record(record) if webhook.takes(&record.action) => {
                        return Next::of_record(account, source, *record).map(Some);
                    }
                    NextRecord::Record(record) => after = record.sequence,
                    NextRecord::Gap { oldest } => {
                        let event = Event::gap(account, LogName::Acts, after, oldest, self.now(rows));
                        let letter = ([0; 32], one_line("gap")?);
                        return Ok(Some(Next { event, source, upto: oldest - 1, letter }));
                    }
                    NextRecord::End => break,
                }
                run.receiver.with(|endpoint| endpoint.pass(source, after));
                // There may be years of records that the webhook does not receive. The next run continues from here with newer
                // rows, so that old rows do not stay in memory for so long.
                if begun.elapsed() > STEP {
                    return Ok(None);
                }
            }
        }
        Ok(None)
    }

    /// Finds the next denial, if the webhook gets denials.
    async fn next_denial(&self, rows: &View, receiver: &Busy) -> Result<Option<Next>, Failure> {
        let (account, id) = receiver.key;
        let Some(stored) = webhook::denial_position(rows, account, id)? else { return Ok(None) };
        let progress = receiver.with(|endpoint| {
            let denials = &endpoint.denials;
            (!denials.is_paused()).then(|| (denials.position().max(stored), denials.offers_gap()))
        });
        let Some((after, offers_gap)) = progress.flatten() else { return Ok(None) };

        let log = LogName::Denials;
        let head = log.head(rows, account)?;
        if head.sequence <= after {
            return Ok(None);
        }

        // A denial can show that access was removed.
        let deadline = Instant::now() + STEP;
        self.cluster.settle(rows, deadline).await?;

        // In a flood, the oldest denial expires during each request. Without a lead, the receiver would get only gaps.
        let is_overrun = after + 1 < head.first;
        let lead = if head.sequence - head.first + 1 < MAX_DENIALS { 0 } else { MAX_DENIALS / 100 };
        let upto = if is_overrun { head.first - 1 + lead } else { after + 1 };
        let event = if offers_gap || is_overrun {
            Event::gap(account, log, after, upto + 1, self.now(rows))
        } else {
            let record = self.read_log(rows, account, log, deadline, move |records| records.at(upto)).await?;
            Event::of_record(account, log, record)
        };
        Ok(Some(Next { event, source: Source::Denials, upto, letter: ([0; 32], one_line("denial")?) }))
    }

    /// The record after the record `after`.
    async fn next_record(
        &self,
        rows: &View,
        account: AccountId,
        ahead: &mut VecDeque<AuditRecord>,
        after: u64,
    ) -> Result<NextRecord, Failure> {
        if ahead.front().is_none_or(|record| record.sequence != after + 1) {
            let head = audit::head(rows, account, Trail::Acts)?;
            if head.sequence <= after {
                return Ok(NextRecord::End);
            }
            if after + 1 < head.first {
                return Ok(NextRecord::Gap { oldest: head.first });
            }
            // An event acknowledges its change. One wait covers all records that are read ahead.
            self.cluster.settle(rows, Instant::now() + STEP).await?;
            let (deadline, behind) = (Instant::now() + STEP, (Order::OldestFirst, Some(after)));
            let reading = self.read_trail(rows, account, Trail::Acts, deadline, move |records| {
                page(records, &head, &Wanted::default(), behind, RECORDS)
            });
            *ahead = match reading.await {
                Ok(found) => found.records.into(),
                Err(Failure::RecordsLost { last, .. }) => return Ok(NextRecord::Gap { oldest: last + 1 }),
                Err(failure) => return Err(failure),
            };
        }
        Ok(ahead.pop_front().map_or(NextRecord::End, |record| NextRecord::Record(Box::new(record))))
    }

    /// Stores the progress of the webhooks for which it is time, or of all.
    pub(in crate::app) async fn write_webhooks_down(&self, is_last: bool, deadline: Instant) {
        // A leader that hands over waits here for a command in progress. If that command fails, the progress is stored again.
        let _writing = timeout_at(deadline, self.webhooks.writing.lock()).await;
        let due = self.webhooks.lock().take_progress(is_last);
        let writing = stream::iter(due).map(|(account, progress)| async move {
            let done = self.store_webhook_progress(account, progress.clone(), deadline).await;
            if let Err(failure) = &done {
                tracing::info!(%account, %failure, "the webhook delivery position is not stored yet");
            }
            self.webhooks.lock().written(account, &progress, done.is_ok());
        });
        writing.buffer_unordered(AT_ONCE).collect::<()>().await;
    }

    async fn store_webhook_progress(
        &self,
        account: AccountId,
        progress: Vec<Progress>,
        deadline: Instant,
    ) -> Result<(), Failure> {
        let positions = self.webhooks.lock().list_denial_positions(account);
        let mut commands = vec![WebhookCommand::Settle(progress)];
        if !positions.is_empty() {
            commands.push(WebhookCommand::SettleDenials(positions));
        }

        for command in commands {
            let action = Action::Console(ConsoleCommand::Webhooks(command));
            self.execute_as_system_for(account, action, &Request::once(deadline, Origin::default())).await?;
        }
        Ok(())
    }
}

impl Run {
    fn new(receiver: Busy, lease: Lease) -> Self {
        let (new, again) = (VecDeque::new(), VecDeque::new());
        Self { receiver, line: Line::default(), new, again, lease, is_turn_of_denials: false }
    }
}

impl Next {
    fn of_record(account: AccountId, source: Source, record: AuditRecord) -> Result<Self, Failure> {
        let (upto, letter) = (record.sequence, (record.hash, one_line(&record.action)?));
        Ok(Self { event: Event::of_record(account, LogName::Acts, record), source, upto, letter })
    }
}
