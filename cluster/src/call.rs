//! Carries calls between nodes for the layers above, without knowing their content.

use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use futures_util::future::BoxFuture;
use tokio::time::{self, Instant};

use crate::core::{Asked, Core};
use crate::error::Unavailable;
use crate::identity::NodeId;
use crate::network::{Channel, MAX_FRAME_BYTES};
use crate::wire::{Request, Response};

/// Answers calls from other nodes, and from this one.
pub trait CallHandler: Send + Sync + 'static {
    /// Answers `request` of node `from`.
    ///
    /// The same call may arrive twice: when its answer was lost, and the leader has changed meanwhile. So a call that
    /// changes something carries a request id.
    fn handle(&self, from: NodeId, request: Bytes) -> BoxFuture<'static, Result<Bytes, Unavailable>>;
}

/// The maximum length of a call, and of its answer. Longer ones are refused with [`Unavailable::TooLong`]: their frame
/// would end the connection, and with it all other calls.
pub const MAX_BYTES: usize = MAX_FRAME_BYTES - AROUND;
/// Reserved for the rest of the frame around a call.
const AROUND: usize = 1_024;

/// Answers a call on this node.
pub(crate) async fn answer(
    core: &Core,
    handler: Option<Arc<dyn CallHandler>>,
    from: NodeId,
    to_leader: bool,
    request: Bytes,
) -> Result<Bytes, Unavailable> {
    if core.is_stopping() {
        return Err(Unavailable::Stopping);
    }
    // At most one hop: a node that does not lead names the leader, and does not forward the call.
    if to_leader && !core.leads() {
        return Err(core.not_leader());
    }
    match handler {
        Some(handler) => handler.handle(from, request).await.and_then(fitting),
        // This node is still starting.
        None => Err(Unavailable::NoLeader),
    }
}

/// The answer of a leader.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Called {
    /// The answer of its handler.
    pub answer: Bytes,
    /// Whether a previous leader received the same call and may have carried it out. Then a refusal here does not mean
    /// that nothing was done.
    pub may_have_acted_before: bool,
}

/// Calls the leader until the deadline, and calls the new one after a leader change. Each attempt has a new `request`.
pub(crate) async fn leader(
    core: &Core,
    handler: Option<Arc<dyn CallHandler>>,
    mut request: impl FnMut() -> Bytes,
    deadline: Instant,
) -> Result<Called, Unavailable> {
    // A node may have started to carry out the call before it found that it does not lead. So only `NoLeader` means for
    // certain that nothing was done.
    let mut may_have_acted = false;
    for attempt in 0.. {
        let Some(leader) = core.reachable_leader() else {
            if core.pause(attempt, deadline).await {
                continue;
            }
            break;
        };
        let answer = if leader == core.node() {
            let answering = answer(core, handler.clone(), core.node(), true, request());
            let late = Unavailable::Timeout { outcome_unknown: true };
            time::timeout_at(deadline, answering).await.unwrap_or(Err(late))
        } else {
            remote(core, leader, Route::ToLeader, request(), deadline).await
        };
        match answer {
            Err(
                again @ (Unavailable::NoLeader
                | Unavailable::NotLeader { .. }
                | Unavailable::Unreachable
                | Unavailable::Stopping),
            ) if !core.is_stopping() => may_have_acted |= again != Unavailable::NoLeader,
            last => return conclude(last, may_have_acted),
        }
        if !core.pause(attempt, deadline).await {
            break;
        }
    }
    conclude(Err(Unavailable::NoLeader), may_have_acted)
}

/// The result after the last attempt: it claims that nothing was done only if that is true of all attempts.
fn conclude(last: Result<Bytes, Unavailable>, may_have_acted_before: bool) -> Result<Called, Unavailable> {
    match last {
        Ok(answer) => Ok(Called { answer, may_have_acted_before }),
        Err(_) if may_have_acted_before => Err(Unavailable::Timeout { outcome_unknown: true }),
        Err(refusal) => Err(refusal),
    }
}

/// How a call travels.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Route {
    /// Only a leader may answer it.
    ToLeader,
    ToNode,
    /// It or its answer is long, and must not hold up reads and writes on a narrow link.
    Bulk,
}

/// Calls one other node.
pub(crate) async fn remote(
    core: &Core,
    node: NodeId,
    route: Route,
    request: Bytes,
    deadline: Instant,
) -> Result<Bytes, Unavailable> {
    let Some(peer) = core.peer(node) else { return Err(Unavailable::Unreachable) };
    let within = deadline.saturating_duration_since(Instant::now());
    if within < SHORTEST {
        return Err(Unavailable::Timeout { outcome_unknown: false });
    }
    let to_leader = route == Route::ToLeader;
    let channel = if route == Route::Bulk { Channel::Snapshot } else { Channel::Call };
    let request = Request::Call { to_leader, request: fitting(request)? };
    match core.ask(peer, channel, &request, within, to_leader.then_some(node)).await {
        Asked::Answered(Response::Call(answer)) => answer,
        Asked::Answered(_) | Asked::Unknown => Err(Unavailable::Unreachable),
        // The call was certainly not carried out.
        Asked::NotSent => Err(Unavailable::NoLeader),
        Asked::TimedOut => Err(Unavailable::Timeout { outcome_unknown: true }),
    }
}

fn fitting(body: Bytes) -> Result<Bytes, Unavailable> {
    if body.len() > MAX_BYTES { Err(Unavailable::TooLong) } else { Ok(body) }
}

/// A call with less time than this is not sent.
const SHORTEST: Duration = Duration::from_millis(1);

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn what_is_longer_than_a_frame_is_refused_before_it_is_sent() {
        for (bytes, fits) in [(MAX_BYTES, true), (MAX_BYTES + 1, false)] {
            assert_eq!(fitting(Bytes::from(vec![0; bytes])).is_ok(), fits);
        }
    }

    #[test]
    fn a_refusal_is_certain_only_if_no_leader_before_may_have_acted() {
        let refusals =
            [Unavailable::NoLeader, Unavailable::Overloaded, Unavailable::Stopping, Unavailable::TooLong];
        for refusal in refusals {
            assert_eq!(conclude(Err(refusal), false), Err(refusal));
            assert!(conclude(Err(refusal), true).unwrap_err().is_outcome_unknown(), "{refusal}");
        }
        for may_have_acted_before in [false, true] {
            let called = conclude(Ok(Bytes::new()), may_have_acted_before).unwrap();
            assert_eq!(called.may_have_acted_before, may_have_acted_before);
        }
    }
}
