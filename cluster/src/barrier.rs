//! Linearizable reads on any node.
//!
//! # Why
//!
//! A barrier asks the leader for its commit index, after a majority has confirmed that it still leads, and waits
//! until this node has applied that index. One round serves all callers that were waiting when it began. Later
//! callers wait for the next round, because the answer of the current round may be too old for them. So a thousand
//! readers cost two rounds, not a thousand. Slow rounds overlap: otherwise a read far from the leader would wait for up
//! to twice its round trips.
//!
//! A round does not wait for more callers. That would save some processor time, but no more reads would be answered.

use std::sync::Arc;
use std::time::Duration;

use futures_util::stream::{FuturesUnordered, StreamExt};
use tokio::sync::{mpsc, oneshot, watch};
use tokio::time::{self, Instant};

use crate::clock::Clock;
use crate::core::{Asked, Core};
use crate::error::Unavailable;
use crate::network::Channel;
use crate::read_index;
use crate::state::View;
use crate::wire::{Request, Response};

/// The queue of callers that wait for the next round. Its task ends when the barrier is dropped.
pub(crate) struct Barrier {
    callers: mpsc::Sender<Caller>,
    /// Start of the last successful round, by the steady clock, which also runs while the machine sleeps.
    last: watch::Receiver<Option<Duration>>,
    clock: Arc<dyn Clock>,
}

struct Caller {
    deadline: Instant,
    reply: oneshot::Sender<Result<View, Unavailable>>,
}

impl Barrier {
    pub(crate) fn start(core: Arc<Core>) -> Self {
        let (callers, queue) = mpsc::channel(MAX_CALLERS);
        let (began, last) = watch::channel(None);
        let clock = Arc::clone(&core.clock);
        tokio::spawn(run(core, queue, began));
        Self { callers, last, clock }
    }

    /// A view that shows everything acknowledged anywhere before this call.
    pub(crate) fn pass(&self, deadline: Instant) -> impl Future<Output = Result<View, Unavailable>> + use<> {
        let (reply, passed) = oneshot::channel();
        let queued = self.callers.try_send(Caller { deadline, reply }).map_err(|error| match error {
            mpsc::error::TrySendError::Full(_) => Unavailable::Overloaded,
            mpsc::error::TrySendError::Closed(_) => Unavailable::Stopping,
        });

        async move {
            queued?;
            match time::timeout_at(deadline, passed).await {
                Ok(Ok(result)) => result,
                Ok(Err(_)) => Err(Unavailable::Stopping),
                Err(_) => Err(Unavailable::Timeout { outcome_unknown: false }),
            }
        }
    }

    /// Whether a round that began at most `age` ago has succeeded.
    pub(crate) fn is_younger_than(&self, age: Duration) -> bool {
        self.age().is_some_and(|since| since <= age)
    }

    /// How long ago the last successful round began.
    pub(crate) fn age(&self) -> Option<Duration> {
        self.last.borrow().map(|began| self.clock.steady().saturating_sub(began))
    }
}

async fn run(core: Arc<Core>, mut queue: mpsc::Receiver<Caller>, began: watch::Sender<Option<Duration>>) {
    let mut rounds = FuturesUnordered::new();
    let mut next_at = Instant::now();
    loop {
        let not_before = (!rounds.is_empty()).then_some(next_at);
        tokio::select! {
            biased;
            Some(()) = rounds.next() => {}
            callers = gather(&mut queue, not_before), if rounds.len() < MAX_ROUNDS => {
                if callers.is_empty() {
                    return;
                }
                next_at = Instant::now() + BETWEEN_ROUNDS;
                rounds.push(serve(&core, callers, &began));
            }
        }
    }
}

/// The waiting callers, once there is one; none if the barrier was dropped. Cancelling this loses no caller.
async fn gather(queue: &mut mpsc::Receiver<Caller>, not_before: Option<Instant>) -> Vec<Caller> {
    if let Some(at) = not_before {
        time::sleep_until(at).await;
    }
    let mut callers = Vec::new();
    queue.recv_many(&mut callers, MAX_CALLERS).await;
    callers
}

/// Repeats a round until it succeeds, or until that is of no use to these callers.
async fn serve(core: &Arc<Core>, mut callers: Vec<Caller>, began: &watch::Sender<Option<Duration>>) {
    let mut attempt = 0;
    let result = loop {
        callers.retain(|caller| !caller.reply.is_closed());
        let Some(latest) = callers.iter().map(|caller| caller.deadline).max() else { return };

        let start = core.clock.steady();
        let Err(error) = round(core, latest).await else {
            began.send_modify(|began| *began = Some(start).max(*began));
            break Ok(core.store.view());
        };
        if error == Unavailable::Stopping || !core.pause(attempt, latest).await {
            break Err(error);
        }
        attempt += 1;
    };

    for caller in callers {
        // A caller may have given up.
        drop(caller.reply.send(result.clone()));
    }
}

async fn round(core: &Arc<Core>, deadline: Instant) -> Result<(), Unavailable> {
    if core.is_stopping() {
        return Err(Unavailable::Stopping);
    }
    // A leader that has failed must not block all callers until their deadlines.
    let until = deadline.min(Instant::now() + core.timeouts().read());
    let index = match core.reachable_leader() {
        None => return Err(Unavailable::NoLeader),
        Some(leader) if leader == core.node() => {
            match time::timeout_at(until, read_index::find(core)).await {
                Ok(position) => position?.index,
                Err(_) => return Err(Unavailable::Timeout { outcome_unknown: false }),
            }
        }
        Some(leader) => {
            let peer = core.peer(leader).ok_or(Unavailable::NoLeader)?;
            let within = until.saturating_duration_since(Instant::now());
            match core.ask(peer, Channel::Call, &Request::ReadIndex, within, Some(leader)).await {
                Asked::Answered(Response::ReadIndex(position)) => position?.index,
                Asked::Answered(Response::SettledReadIndex { position, settled }) => {
                    core.leases.record_settled(settled);
                    position.index
                }
                Asked::Answered(_) | Asked::NotSent | Asked::Unknown | Asked::TimedOut => {
                    return Err(Unavailable::NoLeader);
                }
            }
        }
    };
    core.applied(index, deadline).await?;
    // The view must not be used with an outdated time. This waits for a quarter of the remaining time at most.
    core.learn_time(Instant::now() + until.saturating_duration_since(Instant::now()) / 4).await;
    Ok(())
}

/// The next round begins when the last one ends, or after this time.
const BETWEEN_ROUNDS: Duration = Duration::from_millis(10);
const MAX_ROUNDS: usize = 128;
const MAX_CALLERS: usize = 16_384;
