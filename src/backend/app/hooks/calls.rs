//! Sends the requests of hooks from this node, so that a bad receiver costs little and harms only those who wait for it.
//!
//! Each hook has its own connections and its own limit. After five failures in a row it gets one call a second, and the others fail
//! at once. Its recent calls go into the log now and then, for the console.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use bytes::Bytes;
use conclave_cluster::state::View;
use futures_util::{StreamExt, stream};
use tokio::time::{Duration, Instant, sleep};

use super::HookMetrics;
use super::response::{self, MAX_RESPONSE_BYTES, Response};
use crate::app::App;
use crate::app::outbound::{Extent, Line, Message, NotFetched, Outbound};
use crate::app::slots::{Budget, Slot};
use crate::domain::hook::activity::{Call, Outcome, Report};
use crate::domain::hook::{self, HookCommand, HookName, HookSettings, OnFailure, State};
use crate::domain::{AccountId, Action, Timestamp};

pub(in crate::app) struct Calls {
    outbound: Arc<Outbound>,
    metrics: HookMetrics,
    receivers: Mutex<BTreeMap<(AccountId, HookName), Receiver>>,
    /// For the calls beyond [`GUARANTEED_CALLS`].
    awaited: Budget,
    /// Separate, so that report-only hooks cannot make an enforced one fail.
    unawaited: Budget,
}

/// A signed request to one hook.
pub(super) struct PreparedCall {
    pub(super) hook: HookName,
    /// Of the hook's row.
    pub(super) revision: u64,
    pub(super) settings: HookSettings,
    pub(super) message: Message,
    pub(super) application: Option<String>,
    pub(super) at: Timestamp,
}

pub(super) struct Exchange {
    pub(super) status: Option<u16>,
    pub(super) body: Bytes,
    /// The error is for administrators.
    pub(super) response: Result<Response, String>,
    /// `None` if no request was sent.
    pub(super) duration_us: Option<u32>,
    /// Whether it says anything about the receiver. It does not if this node sent nothing, or could not wait for the whole timeout.
    is_conclusive: bool,
}

/// What this node knows about a hook.
#[derive(Default)]
struct Receiver {
    revision: u64,
    is_enforced: bool,
    /// Each waiting call has a clone, so the count is right even if a request is canceled.
    waiting: Arc<()>,
    /// With the time of their last use, the newest last.
    idle: Vec<(Instant, Line)>,
    failures_in_a_row: u32,
    tried_at: Option<Instant>,
    unreported: Report,
    reported_at: Option<Instant>,
}

const MAX_WAITING: usize = 64;
/// What an enforced hook gets, whatever the others hold. Each waits for a request, so `max_connections` limits their sum.
const GUARANTEED_CALLS: usize = 16;
const MAX_AWAITED_ON_NODE: usize = 512;
const MAX_UNAWAITED_ON_NODE: usize = 128;
const MAX_IDLE_CONNECTIONS: usize = 32;
/// A firewall may forget an idle connection silently, and the next request on it would time out.
const MAX_IDLE_TIME: Duration = Duration::from_secs(15);
const FAILURES_UNTIL_FAILING: u32 = 5;
const TRY_INTERVAL: Duration = Duration::from_secs(1);
/// The part of a request's time that is kept for its command and its response.
const RESERVED_TIME: Duration = Duration::from_millis(500);
/// Each report is a write.
const REPORT_INTERVAL: Duration = Duration::from_secs(5);
const REPORTS_AT_ONCE: usize = 16;
const TICK: Duration = Duration::from_millis(500);
const FORGOTTEN_AFTER: Duration = Duration::from_mins(10);

impl Calls {
    pub(in crate::app) fn new(outbound: Arc<Outbound>, metrics: HookMetrics) -> Self {
        Self {
            outbound,
            metrics,
            receivers: Mutex::default(),
            awaited: Budget::default(),
            unawaited: Budget::default(),
        }
    }

    /// `deadline` is that of the request which waits. Returns also what a failure does: an invalid denial must admit nobody.
    pub(super) async fn send(
        &self,
        call: PreparedCall,
        deadline: Option<Instant>,
    ) -> (Result<Response, String>, OnFailure) {
        let PreparedCall { hook, revision, settings, message, application, at } = call;
        let key = (message.account, hook);

        let begun = self.lock().entry(key.clone()).or_default().begin(revision, &settings, Instant::now());
        let admitted = begun.and_then(|(waiting, line)| {
            Ok((self.take_slot(key.0, settings.state, &waiting)?, waiting, line))
        });
        let (exchange, line) = match admitted {
            Ok((_slot, _waiting, mut line)) => {
                (self.exchange(&mut line, &settings, message, deadline).await, line)
            }
            Err(reason) => (Exchange::unsent(reason), Line::default()),
        };

        let (outcome, error) = (exchange.outcome(), exchange.response.as_ref().err().cloned());
        let record = Call { at, outcome, duration_us: exchange.duration_us, application, error };
        self.metrics.count(settings.point, &record);
        if let Some(receiver) = self.lock().get_mut(&key) {
            receiver.finish(revision, (record, exchange.is_conclusive), line, Instant::now());
        }

        let is_bad_denial = exchange.response.is_err()
            && exchange.status == Some(200)
            && response::has_denial(&exchange.body);
        (exchange.response, if is_bad_denial { OnFailure::Deny } else { settings.on_failure })
    }

    /// Over a new connection, and also while the hook is failing.
    pub(super) async fn test(&self, call: PreparedCall, deadline: Instant) -> Exchange {
        self.exchange(&mut Line::default(), &call.settings, call.message, Some(deadline)).await
    }

    fn take_slot(
        &self,
        account: AccountId,
        state: State,
        waiting: &Arc<()>,
    ) -> Result<Option<Slot>, &'static str> {
        let slot = match state {
            State::Enforced if Arc::strong_count(waiting) <= GUARANTEED_CALLS + 1 => return Ok(None),
            State::Enforced => self.awaited.take(account, MAX_AWAITED_ON_NODE),
            State::ReportOnly | State::Paused => self.unawaited.take(account, MAX_UNAWAITED_ON_NODE),
        };
        slot.map(Some).ok_or("too many calls of hooks are waiting on this node")
    }

    async fn exchange(
        &self,
        line: &mut Line,
        settings: &HookSettings,
        message: Message,
        deadline: Option<Instant>,
    ) -> Exchange {
        let mut memory = self.outbound.memory.open(message.account);
        if let Err(why) = memory.resize(message.json.len()) {
            return Exchange::unsent(&why.to_string());
        }

        let begun = Instant::now();
        let left = deadline
            .map_or(Duration::MAX, |deadline| deadline.saturating_duration_since(begun + RESERVED_TIME));
        let timeout = Duration::from_millis(settings.timeout_ms.into());
        let within = timeout.min(left);
        if within.is_zero() {
            return Exchange::unsent("the request had no time left: see `request_timeout`");
        }
        let sent = self.outbound.ask_json(line, message, MAX_RESPONSE_BYTES, within).await;
        let duration_us = Some(u32::try_from(begun.elapsed().as_micros()).unwrap_or(u32::MAX));

        let (fetched, extent) = match sent {
            Ok(received) => received,
            Err(NotFetched::TooSlow(_)) => {
                let reason = format!("no response within {} ms", within.as_millis());
                return Exchange {
                    duration_us,
                    is_conclusive: within == timeout,
                    ..Exchange::unsent(&reason)
                };
            }
            Err(error) => {
                return Exchange { duration_us, is_conclusive: true, ..Exchange::unsent(&error.to_string()) };
            }
        };
        let response = match extent {
            Extent::TooLong if fetched.status == 200 => Err("the body has more than 16 KiB".to_owned()),
            Extent::Whole | Extent::TooLong => response::parse(settings, fetched.status, &fetched.body),
            Extent::Cut => Err("the connection was closed before the end of the body".to_owned()),
            Extent::NoMemory(why) => Err(why.to_string()),
        };
        Exchange {
            status: Some(fetched.status),
            body: fetched.body,
            response,
            duration_us,
            is_conclusive: true,
        }
    }

    /// Closes idle connections, forgets hooks that are gone or unused, and returns the reports that are due.
    fn tidy(&self, view: &View, now: Instant) -> BTreeMap<AccountId, Vec<(HookName, Report)>> {
        let mut due = BTreeMap::<_, Vec<_>>::new();
        let mut receivers = self.lock();

        receivers.retain(|(account, name), receiver| {
            receiver.idle.retain(|(since, _)| now.duration_since(*since) < MAX_IDLE_TIME);
            if receiver.is_failing()
                && let Ok(row) = hook::find(view, *account, name)
            {
                receiver.follow(row.map_or(u64::MAX, |row| row.revision));
            }
            if let Some(report) = receiver.take_report(now) {
                due.entry(*account).or_default().push((name.clone(), report));
            }
            receiver.is_in_use(now)
        });

        let failing =
            receivers.values().filter(|receiver| receiver.is_enforced && receiver.is_failing()).count();
        self.metrics.failing.set(i64::try_from(failing).unwrap_or(i64::MAX));
        due
    }

    fn lock(&self) -> MutexGuard<'_, BTreeMap<(AccountId, HookName), Receiver>> {
        self.receivers.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl Exchange {
    fn unsent(reason: &str) -> Self {
        Self {
            status: None,
            body: Bytes::new(),
            response: Err(reason.to_owned()),
            duration_us: None,
            is_conclusive: false,
        }
    }

    pub(super) const fn outcome(&self) -> Outcome {
        match &self.response {
            Ok(Response::Continue | Response::Values(_)) => Outcome::Continued,
            Ok(Response::Deny(_)) => Outcome::Denied,
            Ok(Response::Redirect(_)) => Outcome::Redirected,
            Err(_) => Outcome::Failed,
        }
    }
}

impl Receiver {
    /// A changed hook may have another URL, or be repaired.
    fn follow(&mut self, revision: u64) {
        if revision != self.revision {
            self.revision = revision;
            self.idle.clear();
            self.failures_in_a_row = 0;
        }
    }

    fn begin(
        &mut self,
        revision: u64,
        settings: &HookSettings,
        now: Instant,
    ) -> Result<(Arc<()>, Line), &'static str> {
        self.follow(revision);
        self.is_enforced = settings.state == State::Enforced;

        if self.is_failing() && self.tried_at.is_some_and(|at| now.duration_since(at) < TRY_INTERVAL) {
            return Err("not called, because its last five calls have failed");
        }
        if Arc::strong_count(&self.waiting) > MAX_WAITING {
            return Err("64 calls are waiting already");
        }

        self.tried_at = Some(now);
        Ok((Arc::clone(&self.waiting), self.idle.pop().map_or_default(|(_, line)| line)))
    }

    fn finish(&mut self, revision: u64, (call, is_conclusive): (Call, bool), line: Line, now: Instant) {
        if revision == self.revision && is_conclusive {
            let has_failed = call.outcome == Outcome::Failed;
            self.failures_in_a_row = if has_failed { self.failures_in_a_row.saturating_add(1) } else { 0 };
        }
        if revision == self.revision && line.is_open() && self.idle.len() < MAX_IDLE_CONNECTIONS {
            self.idle.push((now, line));
        }
        self.unreported.add(call);
    }

    fn take_report(&mut self, now: Instant) -> Option<Report> {
        let is_early = self.reported_at.is_some_and(|at| now.duration_since(at) < REPORT_INTERVAL);
        if is_early || self.unreported.recent.is_empty() {
            return None;
        }

        self.reported_at = Some(now);
        Some(Report { is_failing: self.is_failing(), ..std::mem::take(&mut self.unreported) })
    }

    const fn is_failing(&self) -> bool {
        self.failures_in_a_row >= FAILURES_UNTIL_FAILING
    }

    fn is_in_use(&self, now: Instant) -> bool {
        self.tried_at.is_some_and(|at| now.duration_since(at) < FORGOTTEN_AFTER)
    }
}

impl App {
    /// Reports the calls of this node until it stops. They are only statistics, so a report that fails is lost.
    pub async fn report_hook_calls(self: Arc<Self>) {
        loop {
            sleep(TICK).await;
            let due = self.hooks.tidy(&self.cluster.view(), Instant::now());

            let app = &self;
            let reporting =
                stream::iter(due).for_each_concurrent(REPORTS_AT_ONCE, |(account, reports)| async move {
                    if let Err(failure) =
                        app.execute_as_system(account, Action::Hook(HookCommand::Report(reports))).await
                    {
                        tracing::debug!(%account, %failure, "cannot record the calls of hooks");
                    }
                });
            reporting.await;
        }
    }
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use super::*;
    use crate::domain::hook::Point;
    use crate::domain::webhook::WebhookUrl;

    fn settings() -> HookSettings {
        HookSettings {
            point: Point::Token,
            url: WebhookUrl::parse("https://hooks.example").unwrap(),
            applications: None,
            timeout_ms: 1_000,
            on_failure: OnFailure::Deny,
            state: State::Enforced,
            redirect_origins: BTreeSet::new(),
        }
    }

    /// Whether the call was sent.
    fn call(receiver: &mut Receiver, revision: u64, outcome: Outcome, now: Instant) -> bool {
        let is_sent = receiver.begin(revision, &settings(), now).is_ok();
        let outcome = if is_sent { outcome } else { Outcome::Failed };
        let call = Call {
            at: Timestamp(0),
            outcome,
            duration_us: is_sent.then_some(1),
            application: None,
            error: None,
        };
        receiver.finish(revision, (call, is_sent), Line::default(), now);
        is_sent
    }

    #[test]
    fn after_five_failures_one_call_a_second_is_sent_until_one_succeeds() {
        let (mut receiver, start) = (Receiver::default(), Instant::now());
        let mut at = |ms, outcome| call(&mut receiver, 1, outcome, start + Duration::from_millis(ms));

        assert!((0..4).all(|_| at(0, Outcome::Failed)) && at(0, Outcome::Denied));
        assert!((0..5).all(|_| at(0, Outcome::Failed)));
        assert_eq!(
            [1, 999, 1_000, 1_001, 1_999].map(|ms| at(ms, Outcome::Failed)),
            [false, false, true, false, false]
        );
        assert!(at(2_000, Outcome::Continued) && at(2_000, Outcome::Continued));
    }

    #[test]
    fn a_changed_hook_is_called_at_once() {
        let (mut receiver, now) = (Receiver::default(), Instant::now());
        let sent = (0..9).filter(|_| call(&mut receiver, 1, Outcome::Failed, now)).count();

        assert_eq!(sent, 5);
        assert!(call(&mut receiver, 2, Outcome::Continued, now));
    }

    #[test]
    fn calls_beyond_the_limit_fail_alone_and_a_canceled_one_makes_room() {
        let (mut receiver, now) = (Receiver::default(), Instant::now());
        let mut waiting: Vec<_> =
            (0..MAX_WAITING).map(|_| receiver.begin(1, &settings(), now).ok().unwrap()).collect();

        assert!((0..9).all(|_| !call(&mut receiver, 1, Outcome::Continued, now)));
        waiting.pop();
        assert!(call(&mut receiver, 1, Outcome::Continued, now));
    }
}
