//! The leader's knowledge of a receiver: its position, and the time of the next attempt. If a receiver is away, its events wait.
//! If it refuses a single event, the event is given up after some attempts: one event that crashes the receiver must not block
//! the others.

use std::collections::BTreeMap;
use std::hash::{BuildHasher, RandomState};

use tokio::time::{Duration, Instant};

use super::denials::DenialProgress;
use super::event::Event;
use crate::app::mail::one_line;
use crate::app::outbound::{Fetched, NotFetched};
use crate::domain::webhook::{DeadLetter, Progress, Replay, SendingError, WebhookState, WebhookStatus};
use crate::domain::{Label, Rejection, Timestamp, WebhookId};

/// The receiver's response to an event.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum Answer {
    Taken(Label),
    /// The receiver refuses this event.
    Refused {
        status: u16,
        answer: Label,
    },
    /// The receiver accepts nothing now.
    Away {
        answer: Label,
        retry_after: Option<Duration>,
    },
    /// The receiver will never accept anything again.
    Gone(Label),
}

/// The next event for a receiver.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Next {
    pub(super) event: Event,
    pub(super) source: Source,
    /// The position after this event: the number of its record, or of the last record that it is about.
    pub(super) upto: u64,
    /// The values of the dead letter if the event is given up: the hash of its record, or zeros, and its action.
    pub(super) letter: ([u8; 32], Label),
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Source {
    Trail,
    /// A replay, by the revision of its command.
    Replay(u64),
    /// The event `reset`: the cluster was restored or recovered.
    Renewal(Timestamp),
    Denials,
}

/// The position from which a webhook continues.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Cursor {
    pub(super) position: u64,
    pub(super) replay: Option<Replay>,
    pub(super) renewed_at: Option<Timestamp>,
}

/// Whether there is progress to store. If a receiver has only skipped records, storing it can wait.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Change {
    None,
    Passed,
    Sent,
}

/// A receiver, as the leader knows it.
#[derive(Debug)]
pub(super) struct Endpoint {
    pub(super) progress: Progress,
    pub(super) denials: DenialProgress,
    pub(super) change: Change,
    /// Whether events are being sent to it.
    pub(super) is_busy: bool,
    /// Nothing is sent before this time.
    next: Instant,
    /// The number of attempts since the last success at which the receiver was away.
    away: usize,
    /// How often the receiver refused the next event of each source. New events are sent between the replayed ones.
    refusals: BTreeMap<Source, usize>,
    /// The number of events in a row that were given up.
    given_up: usize,
}

/// The pauses between attempts while a receiver is away; after these, one hour.
const AWAY: [Duration; 4] =
    [Duration::from_secs(5), Duration::from_mins(1), Duration::from_mins(5), Duration::from_mins(30)];
const HOUR: Duration = Duration::from_hours(1);
/// The pauses before a refused event is sent again. After the last attempt, it is given up.
pub(super) const AGAIN: [Duration; 3] =
    [Duration::from_secs(5), Duration::from_mins(1), Duration::from_mins(5)];
/// The maximum number of events in a row that are given up. After that, the fault is in the receiver, not in the events.
const MAX_GIVEN_UP: usize = 5;
/// After so many skipped records, the position is stored soon, because pages count the waiting events from there.
const FAR: u64 = 500;
/// The maximum number of replays whose progress is kept in memory. Fewer can wait at the same time.
const MAX_REPLAYED: usize = 20;
/// The maximum pause that a receiver can request with `Retry-After`.
const LONGEST: Duration = Duration::from_hours(24);

impl Answer {
    /// What a response means, or the lack of one.
    pub(super) fn of(answer: Result<Fetched, NotFetched>) -> Result<Self, Rejection> {
        let Fetched { status, body, retry_after, .. } = match answer {
            Ok(fetched) => fetched,
            Err(none) => {
                return Ok(Self::Away { answer: one_line(&none.to_string())?, retry_after: None });
            }
        };
        let answer = one_line(&format!("{status} {}", String::from_utf8_lossy(&body)))?;
        Ok(match status {
            200..=299 => Self::Taken(answer),
            410 => Self::Gone(answer),
            429 | 502..=504 => Self::Away { answer, retry_after },
            _ => Self::Refused { status, answer },
        })
    }
}

impl Endpoint {
    /// Starts from the stored state.
    pub(super) fn new(webhook: WebhookId, state: &WebhookState) -> Self {
        let progress = Progress {
            webhook,
            position: state.position,
            replayed: Vec::new(),
            last_success: state.last_success,
            last_error: None,
            failing_since: state.failing_since,
            dead: Vec::new(),
            renewed_at: None,
            is_gone: false,
            ordered: state.ordered,
        };
        Self {
            progress,
            denials: DenialProgress::default(),
            change: Change::None,
            is_busy: false,
            next: Instant::now(),
            away: 0,
            refusals: BTreeMap::new(),
            given_up: 0,
        }
    }

    /// Takes over the stored state. If it has a newer command to continue, the next attempt is at once. The progress of the
    /// previous leader may be stored late; its events are not sent again.
    pub(super) fn obey(&mut self, state: &WebhookState) {
        if self.progress.position < state.position {
            self.progress.position = state.position;
            // The refusals were of an event that the receiver has accepted.
            self.refusals.remove(&Source::Trail);
        }
        self.progress.last_success = self.progress.last_success.max(state.last_success);
        if self.progress.ordered < state.ordered {
            (self.progress.ordered, self.next) = (state.ordered, Instant::now());
            (self.away, self.given_up) = (0, 0);
            self.refusals.clear();
            self.denials.retry_now();
            // The receiver may have accepted an event whose success is not stored yet.
            self.progress.failing_since = self.progress.failing_since.and(state.failing_since);
            self.progress.is_gone = false;
        }
    }

    pub(super) fn place(&self, state: &WebhookState) -> Cursor {
        let next = |replay: &Replay| {
            let sent = self.progress.replayed.iter().find(|(ordered, _)| *ordered == replay.ordered);
            let next = sent.map_or(replay.next, |(_, next)| replay.next.max(*next));
            (next <= replay.to).then_some(Replay { next, ..*replay })
        };
        Cursor {
            position: self.progress.position,
            replay: state.replays.iter().find_map(next),
            renewed_at: state.renewed_at.filter(|at| self.progress.renewed_at != Some(*at)),
        }
    }

    /// The time of the next attempt, for an audit log that ends with the record `last`. `None` if no event waits, or if the
    /// webhook is not active.
    pub(super) fn due_at(&self, state: &WebhookState, last: u64) -> Option<Instant> {
        let Cursor { position, replay, renewed_at } = self.place(state);
        let has_more = position < last || replay.is_some() || renewed_at.is_some();
        let is_open = state.status == WebhookStatus::Active && !self.progress.is_gone;
        let due = if has_more { Some(self.next) } else { self.denials.due_at(self.next) };
        due.filter(|_| is_open)
    }

    /// Pauses before the next attempt, for a reason that is not the receiver's fault.
    pub(super) fn wait(&mut self) {
        self.next = Instant::now() + AWAY[0];
    }

    /// Moves the position of a source past the record `upto`.
    pub(super) fn pass(&mut self, source: Source, upto: u64) {
        let is_far = source == Source::Trail && self.progress.position / FAR < upto / FAR;
        self.change = self.change.max(if is_far { Change::Sent } else { Change::Passed });
        self.refusals.remove(&source);
        match source {
            Source::Trail => self.progress.position = self.progress.position.max(upto),
            Source::Renewal(at) => self.progress.renewed_at = Some(at),
            Source::Denials => self.denials.pass(upto),
            Source::Replay(order) => {
                let next = upto.saturating_add(1);
                let replayed = &mut self.progress.replayed;
                if let Some(known) = replayed.iter_mut().find(|(ordered, _)| *ordered == order) {
                    known.1 = next;
                    return;
                }
                if replayed.len() >= MAX_REPLAYED {
                    replayed.remove(0);
                }
                replayed.push((order, next));
            }
        }
    }

    /// Applies a response to the state. Returns whether the next event may follow at once. `ordered` is [`WebhookState::ordered`]
    /// from the time when the event was sent.
    pub(super) fn note(&mut self, sent: &Next, ordered: u64, answer: Answer, at: Timestamp) -> bool {
        // The webhook was resumed or got another address since: the response says nothing about the receiver now.
        if ordered < self.progress.ordered && !matches!(answer, Answer::Taken(_)) {
            return true;
        }
        self.change = Change::Sent;
        let (what, pause) = match answer {
            Answer::Taken(_) => {
                (self.away, self.given_up) = (0, 0);
                self.progress.failing_since = None;
                self.progress.last_success = self.progress.last_success.max(Some(at));
                self.pass(sent.source, sent.upto);
                return true;
            }
            Answer::Gone(answer) => {
                self.progress.is_gone = true;
                (answer, HOUR)
            }
            Answer::Away { answer, retry_after } => (answer, self.is_away(at, retry_after)),
            Answer::Refused { answer, .. } if sent.source == Source::Denials => {
                self.denials.note_refusal();
                (answer, Duration::ZERO)
            }
            Answer::Refused { answer, .. } if self.given_up >= MAX_GIVEN_UP => {
                (answer, self.is_away(at, None))
            }
            Answer::Refused { status, answer } => {
                let refusals = self.refusals.entry(sent.source).or_default();
                let pause = AGAIN.get(*refusals).copied();
                *refusals += 1;
                if pause.is_none() {
                    self.give_up(sent, status, &answer, at);
                }
                (answer, pause.unwrap_or_default())
            }
        };
        self.progress.last_error = Some(SendingError { at, what });
        self.next = Instant::now() + longer(pause);
        pause.is_zero()
    }

    fn is_away(&mut self, at: Timestamp, retry_after: Option<Duration>) -> Duration {
        self.progress.failing_since.get_or_insert(at);
        let pause = AWAY.get(self.away).copied().unwrap_or(HOUR);
        self.away += 1;
        retry_after.map_or(pause, |after| after.clamp(Duration::from_secs(1), LONGEST))
    }

    fn give_up(&mut self, sent: &Next, status: u16, answer: &Label, at: Timestamp) {
        let (hash, action) = sent.letter.clone();
        let letter = DeadLetter { hash, action, at, status, answer: answer.clone() };
        self.progress.dead.push((sent.upto, letter));
        self.given_up += 1;
        self.pass(sent.source, sent.upto);
    }

    /// Removes what is now stored, so that it is not stored twice. The progress of replays stays: the next run may read older
    /// rows, in which they still wait.
    pub(super) fn written(&mut self, written: &Progress) {
        self.progress.dead.retain(|letter| !written.dead.contains(letter));
        self.progress.is_gone &= !written.is_gone;
    }
}

/// Adds up to a tenth, so that receivers that failed together are not tried together.
fn longer(pause: Duration) -> Duration {
    let random = RandomState::new().hash_one(0_u8).to_le_bytes()[0];
    pause.mul_f64(1.0 + f64::from(random) / 2_560.0)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::app::record::LogName;
    use crate::app::webhooks::denials::Backlog;
    use crate::domain::AccountId;

    const AT: Timestamp = Timestamp(1_000);

    fn state() -> WebhookState {
        WebhookState {
            status: WebhookStatus::Active,
            position: 7,
            replays: vec![Replay { ordered: 3, next: 2, to: 4 }],
            last_success: None,
            last_error: None,
            failing_since: None,
            is_told: false,
            renewed_at: None,
            ordered: 1,
        }
    }

    fn endpoint() -> Endpoint {
        Endpoint::new(WebhookId::new(uuid::Uuid::nil()), &state())
    }

    fn next(upto: u64) -> Next {
        let event = Event::gap(AccountId::DEFAULT, LogName::Acts, upto, upto, AT);
        let letter = ([1; 32], Label::parse("user.create").unwrap());
        Next { event, source: Source::Trail, upto, letter }
    }

    fn is_due(endpoint: &Endpoint, state: &WebhookState, last: u64) -> bool {
        endpoint.due_at(state, last).is_some_and(|at| at <= Instant::now())
    }

    fn answer(status: u16) -> Answer {
        let memory = crate::app::outbound::ResponseMemory::default().open(crate::domain::AccountId::DEFAULT);
        Answer::of(Ok(Fetched { status, body: "so".into(), max_age: None, retry_after: None, memory }))
            .unwrap()
    }

    /// The pause after a response, in seconds, without the random part.
    fn pause_after(endpoint: &mut Endpoint, upto: u64, answer: Answer) -> u64 {
        let begun = Instant::now();
        let goes_on = endpoint.note(&next(upto), endpoint.progress.ordered, answer, AT);
        let pause = endpoint.next.saturating_duration_since(begun);
        assert_eq!(goes_on, pause < Duration::from_secs(1));
        if goes_on { 0 } else { pause.as_secs() * 10 / 11 + 1 }
    }

    #[test]
    fn what_an_answer_means() {
        let so = |status: u16| Label::parse(&format!("{status} so")).unwrap();
        for (status, expected) in [
            (200, Answer::Taken(so(200))),
            (204, Answer::Taken(so(204))),
            (302, Answer::Refused { status: 302, answer: so(302) }),
            (404, Answer::Refused { status: 404, answer: so(404) }),
            (410, Answer::Gone(so(410))),
            (429, Answer::Away { answer: so(429), retry_after: None }),
            (500, Answer::Refused { status: 500, answer: so(500) }),
            (503, Answer::Away { answer: so(503), retry_after: None }),
        ] {
            assert_eq!(answer(status), expected);
        }
        let late = Answer::of(Err(NotFetched::TooSlow(Duration::from_secs(15)))).unwrap();
        let expected = Label::parse("no response within 15 s").unwrap();
        assert_eq!(late, Answer::Away { answer: expected, retry_after: None });
    }

    #[test]
    fn a_receiver_that_is_away_is_asked_less_and_less_and_keeps_its_place() {
        let mut endpoint = endpoint();
        let within = |pause: u64, expected: u64| pause >= expected * 9 / 10 && pause <= expected + 1;
        for expected in [5, 60, 300, 1_800, 3_600, 3_600] {
            let pause = pause_after(&mut endpoint, 8, answer(503));
            assert!(within(pause, expected), "{pause} {expected}");
        }
        assert_eq!((endpoint.progress.position, endpoint.progress.failing_since), (7, Some(AT)));
        let retry_after = Some(Duration::from_secs(100));
        let busy = Answer::Away { answer: Label::parse("later").unwrap(), retry_after };
        assert!(within(pause_after(&mut endpoint, 8, busy), 100));
        // A user has repaired the receiver and resumed the webhook.
        endpoint.obey(&WebhookState { ordered: 2, ..state() });
        assert!(is_due(&endpoint, &state(), 8));
        assert_eq!(pause_after(&mut endpoint, 8, answer(200)), 0);
        assert_eq!((endpoint.progress.position, endpoint.progress.failing_since), (8, None));
    }

    #[test]
    fn one_event_that_is_refused_holds_up_others_for_some_minutes_only() {
        let mut endpoint = endpoint();
        for upto in 8..13 {
            for _ in 0..3 {
                assert!(pause_after(&mut endpoint, upto, answer(500)) > 0);
                assert_eq!(endpoint.progress.position, upto - 1);
            }
            assert_eq!(pause_after(&mut endpoint, upto, answer(500)), 0);
            assert_eq!(endpoint.progress.position, upto);
        }
        let dead: Vec<u64> = endpoint.progress.dead.iter().map(|(sequence, _)| *sequence).collect();
        assert_eq!(dead, [8, 9, 10, 11, 12]);
        // From here on, the receiver counts as away.
        for _ in 0..9 {
            assert!(pause_after(&mut endpoint, 13, answer(500)) > 0);
        }
        assert_eq!((endpoint.progress.position, endpoint.progress.dead.len()), (12, 5));
        let written = endpoint.progress.clone();
        endpoint.written(&written);
        assert!(endpoint.progress.dead.is_empty());
    }

    #[test]
    fn a_rejected_denial_delays_no_other_event_and_is_not_skipped_silently() {
        let state = WebhookState { replays: Vec::new(), ..state() };
        let denial = Next { source: Source::Denials, ..next(3) };
        let mut endpoint = endpoint();
        endpoint.denials.obey(Backlog { position: 2, last: 3 });
        assert!(is_due(&endpoint, &state, 7));

        for offers_gap in [false, false, false, true, false, true] {
            assert!(endpoint.note(&denial, 1, answer(400), AT));
            assert!(is_due(&endpoint, &state, 8));
            assert_eq!(is_due(&endpoint, &state, 7), offers_gap);
            assert_eq!(endpoint.denials.offers_gap(), offers_gap);
            assert_eq!(endpoint.denials.unstored(), None);
        }

        endpoint.note(&denial, 1, answer(200), AT);
        assert_eq!((endpoint.denials.unstored(), endpoint.progress.position), (Some(3), 7));
        assert!(!is_due(&endpoint, &state, 7) && endpoint.progress.dead.is_empty());
    }

    /// The receiver may only have been away.
    #[test]
    fn a_new_leader_gives_up_one_event_and_not_the_receiver() {
        let was_away = WebhookState { failing_since: Some(AT), ..state() };
        let mut endpoint = Endpoint::new(WebhookId::new(uuid::Uuid::nil()), &was_away);
        for _ in 0..3 {
            assert!(pause_after(&mut endpoint, 8, answer(500)) > 0);
        }
        assert_eq!(pause_after(&mut endpoint, 8, answer(500)), 0);
        assert_eq!(endpoint.progress.position, 8);
    }

    #[test]
    fn a_receiver_that_has_passed_over_many_records_is_in_a_hurry_to_have_that_written_down() {
        let mut endpoint = endpoint();
        for (upto, change) in [(8, Change::Passed), (FAR - 1, Change::Passed), (FAR, Change::Sent)] {
            endpoint.pass(Source::Trail, upto);
            assert_eq!(endpoint.change, change, "{upto}");
        }
    }

    #[test]
    fn what_is_sent_again_ends_with_its_last_record() {
        let mut endpoint = endpoint();
        let replay = |next| Some(Replay { ordered: 3, next, to: 4 });
        for upto in 2..=4 {
            assert_eq!(endpoint.place(&state()).replay, replay(upto));
            endpoint.pass(Source::Replay(3), upto);
        }
        assert_eq!(endpoint.place(&state()).replay, None);
        assert!(!is_due(&endpoint, &state(), 7) && is_due(&endpoint, &state(), 8));
        let renewed = WebhookState { renewed_at: Some(AT), ..state() };
        assert!(is_due(&endpoint, &renewed, 7));
        endpoint.pass(Source::Renewal(AT), 7);
        assert!(!is_due(&endpoint, &renewed, 7));
        // The replay also stays finished if the progress is stored and a run still reads older rows.
        endpoint.written(&endpoint.progress.clone());
        assert_eq!(endpoint.place(&state()).replay, None);
        // Later replays follow, and only the newest are kept in memory.
        for order in 4..90 {
            endpoint.pass(Source::Replay(order), 1);
        }
        assert_eq!(endpoint.progress.replayed.len(), MAX_REPLAYED);
        assert_eq!(endpoint.progress.replayed.last(), Some(&(89, 2)));
    }

    /// Otherwise a replayed event that is always refused would block the events after it for as long as new events are accepted.
    #[test]
    fn new_events_do_not_make_up_for_the_refusal_of_an_old_one() {
        let mut endpoint = endpoint();
        let old = Next { source: Source::Replay(3), ..next(2) };
        for upto in 8..12 {
            assert!(endpoint.progress.dead.is_empty());
            endpoint.note(&old, 1, answer(500), AT);
            assert!(endpoint.note(&next(upto), 1, answer(200), AT));
        }
        assert_eq!(endpoint.progress.dead.len(), 1);
        assert_eq!(endpoint.progress.replayed, [(3, 3)]);
    }

    #[test]
    fn an_answer_from_before_somebody_mended_the_receiver_does_not_count() {
        let mut endpoint = endpoint();
        let mended = WebhookState { ordered: 2, ..state() };
        endpoint.obey(&mended);
        for status in [410, 500, 503] {
            assert!(endpoint.note(&next(8), 1, answer(status), AT), "it is asked again at once");
            assert!(is_due(&endpoint, &mended, 8) && endpoint.change == Change::None);
        }
        assert!(endpoint.note(&next(8), 1, answer(200), AT));
        assert_eq!(endpoint.progress.position, 8);
        endpoint.note(&next(9), 2, answer(410), AT);
        assert!(endpoint.progress.is_gone && !is_due(&endpoint, &mended, 9));
        // An older command, from rows that were read earlier, changes nothing.
        endpoint.obey(&state());
        assert!(endpoint.progress.is_gone && endpoint.progress.ordered == 2);
    }

    #[test]
    fn what_the_last_leader_writes_down_late_is_not_sent_again() {
        let mut endpoint = endpoint();
        let late = WebhookState { position: 20, replays: Vec::new(), last_success: Some(AT), ..state() };
        endpoint.obey(&late);
        assert!(!is_due(&endpoint, &late, 20) && is_due(&endpoint, &late, 21));
        // Otherwise the progress of this leader would seem older than the stored one.
        assert_eq!(endpoint.progress.last_success, Some(AT));
        // This event was being sent in the meantime.
        assert!(endpoint.note(&next(8), 1, answer(200), AT));
        assert_eq!(endpoint.progress.position, 20);
        endpoint.note(&next(21), 1, answer(500), AT);
        endpoint.obey(&WebhookState { position: 21, ..late });
        assert!(endpoint.refusals.is_empty());
    }
}
