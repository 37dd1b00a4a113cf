//! Fits the requests of both lanes into an application's rate limit. Those that end access go first.
//!
//! # Why a request waits here
//! An operation may have more requests than a window allows, so beginning it anew would never finish it. The same request is
//! sent again instead, unless something more urgent has come up.

use std::collections::BTreeSet;

use conclave_scim::outbound::{Document, Error, Method, NoResponse, Request, Response, Transport};
use futures_util::future::BoxFuture;
use tokio::time::{Duration, Instant, sleep, timeout};

use super::agenda::{Agenda, Lane};
use super::worker::{Halt, Host, Worker};
use crate::app::sender::without_place;

/// What is known about the rate limit of one application.
#[derive(Debug, Default)]
pub(super) struct Pace {
    /// Between two requests. Zero while no limit is known.
    interval: Duration,
    next_at: Option<Instant>,
    /// The lanes whose round holds a user whom the other lane needs.
    pub(super) overtaken: BTreeSet<Lane>,
    /// The lanes whose last request was given up here, which says nothing about the application.
    pub(super) withheld: BTreeSet<Lane>,
}

/// The transport of one lane.
pub(super) struct PacedTransport<H: Host> {
    pub(super) worker: Worker<H>,
    pub(super) inner: H::Transport,
}

const SECOND: Duration = Duration::from_secs(1);
const FIRST_INTERVAL: Duration = Duration::from_millis(20);
/// Below this, the limit is forgotten.
const MIN_INTERVAL: Duration = Duration::from_millis(2);
/// When to look again whether the deactivations are done.
const BEHIND_DEACTIVATIONS: Duration = Duration::from_millis(100);
const MAX_DELAY: Duration = Duration::from_hours(1);
/// A longer delay is shown as the application's error.
const MAX_SILENT_DELAY: Duration = Duration::from_secs(5);
/// Then the request counts as an outage, so that others get their turn.
const MAX_REPEATS: u32 = 12;

impl Pace {
    pub(super) const fn is_limited(&self) -> bool {
        !self.interval.is_zero()
    }

    pub(super) const fn end_delay(&mut self) {
        self.next_at = None;
    }

    fn delay_for(&mut self, delay: Duration) {
        self.next_at = self.next_at.max(Some(Instant::now() + delay));
    }

    /// It takes 45 requests to undo one `slow_down`, so about 2% meet the limit.
    fn note_request(&mut self) {
        self.delay_for(self.interval);
        self.interval = if self.interval < MIN_INTERVAL { Duration::ZERO } else { self.interval * 199 / 200 };
    }

    fn slow_down(&mut self, delay: Duration) {
        self.delay_for(delay);
        self.interval = (self.interval * 5 / 4).clamp(FIRST_INTERVAL, SECOND);
    }
}

impl<H: Host> Transport for PacedTransport<H> {
    fn send(&mut self, request: Request) -> impl Future<Output = Result<Response, NoResponse>> + Send {
        let sending: BoxFuture<'_, Result<Response, NoResponse>> = Box::pin(async move {
            let sent = self.send_within_limit(request).await;
            sent.unwrap_or_else(|_| {
                self.worker.agenda.with(|agenda| agenda.pace.withheld.insert(self.worker.lane));
                Err(NoResponse("the request was not sent".to_owned()))
            })
        });
        sending
    }

    async fn parse(&mut self, body: Vec<u8>) -> Result<Document, Error> {
        self.inner.parse(body).await
    }

    fn redact(&self, text: &str) -> String {
        self.inner.redact(text)
    }
}

impl<H: Host> PacedTransport<H> {
    async fn send_within_limit(&mut self, request: Request) -> Result<Result<Response, NoResponse>, Halt> {
        let mut repeats = 0;
        let mut not_before = Instant::now();
        loop {
            self.worker.take_slot(not_before).await?;
            let response = match self.inner.send(request.clone()).await {
                Ok(response) if repeats < MAX_REPEATS && can_repeat(&request, &response) => response,
                other => return Ok(other),
            };

            // The application may name no delay, or one that is too short. A guess holds back only this request.
            let requested = response.retry_after.unwrap_or(SECOND).clamp(SECOND, MAX_DELAY);
            let guessed = SECOND * 2_u32.pow(repeats.saturating_sub(2).min(6));
            not_before = Instant::now() + guessed;
            repeats += 1;

            self.worker.agenda.with(|agenda| agenda.pace.slow_down(requested));
            if requested.max(guessed) > MAX_SILENT_DELAY {
                self.worker
                    .report_error(&format!("HTTP {}: the application asks to wait.", response.status))?;
            }
        }
    }
}

impl<H: Host> Worker<H> {
    async fn take_slot(&self, not_before: Instant) -> Result<(), Halt> {
        loop {
            if let Ok(waited) = timeout(SECOND, self.wait_for_slot(not_before)).await {
                waited?;
                self.agenda.with(|agenda| agenda.pace.note_request());
                return Ok(());
            }

            without_place(self.wait_for_slot(not_before)).await?;
            self.check_precedence()?;
        }
    }

    async fn wait_for_slot(&self, not_before: Instant) -> Result<(), Halt> {
        loop {
            let delay = self.agenda.with(|agenda| agenda.time_to_slot(self.lane, not_before));
            if delay.is_zero() {
                return Ok(());
            }

            sleep(delay.min(SECOND / 2)).await;
            self.check_precedence()?;
        }
    }

    /// Ends a round that has waited, if something else must go first by now.
    pub(super) fn check_precedence(&self) -> Result<(), Halt> {
        let is_overtaken = self.agenda.with(|agenda| {
            agenda.pace.overtaken.contains(&self.lane)
                || (self.lane == Lane::Update && agenda.users.urgency() < agenda.round_urgency)
        });
        if is_overtaken { Err(Halt::Interrupted) } else { self.check_turn() }
    }
}

impl Agenda {
    fn time_to_slot(&mut self, lane: Lane, not_before: Instant) -> Duration {
        let at = self.pace.next_at.map_or(not_before, |at| at.max(not_before));
        let delay = at.saturating_duration_since(Instant::now());

        let gives_way = lane == Lane::Update
            && self.pace.is_limited()
            && (self.busy.contains(&Lane::Deactivate) || self.has_work(Lane::Deactivate));
        if gives_way { delay.max(BEHIND_DEACTIVATIONS) } else { delay }
    }
}

/// A gateway may respond with 503 to a creation that has arrived.
fn can_repeat(request: &Request, response: &Response) -> bool {
    response.is_rate_limit() && (request.method != Method::Post || response.status != 503)
}
