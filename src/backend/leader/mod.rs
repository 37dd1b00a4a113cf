//! Sends a write from the node that received the request to the leader, and returns the result.
//!
//! `app` passes a command to [`Leader::submit`], which sends it to the leader ([`wire`]). The leader's `handler` puts it into the
//! queue of its account ([`crate::tenants`]). From there it goes into Raft's log, and every node runs `domain::apply` on it. Only
//! `domain::apply` decides: for example, it refuses a command whose session has ended in the meantime.
//!
//! The leader also counts attempts to sign in ([`limits`]), because only the leader sees those of all nodes.

mod handler;
pub mod limits;
pub mod wire;

use std::net::IpAddr;
use std::sync::{Arc, OnceLock};
use std::time::Duration;

use conclave_cluster::call::Called;
use conclave_cluster::{Applied, Cluster, NodeId, Proposal, RequestId, Unavailable};
use prometheus_client::encoding::EncodeLabelSet;
use prometheus_client::metrics::family::Family;
use prometheus_client::metrics::histogram::Histogram;
use prometheus_client::registry::Registry;
use tokio::time::{Instant, sleep_until};
use tracing::Instrument;

use crate::domain::{Command, Rejection, Reply, Timestamp};
use crate::rate::{Allowance, Exceeded};
use crate::replica;
use crate::tenants::Tenants;
use handler::Handler;
pub use handler::NodeHandler;
pub use limits::Gate;
pub use wire::{Attempt, Login};
use wire::{LeaderRequest, LeaderResponse};

/// Sends requests to the leader, which may be this node.
#[derive(Clone)]
pub struct Leader {
    cluster: Cluster,
    handler: Arc<Handler>,
    times: Family<To, Histogram>,
}

/// Metric label: the target of a request.
#[derive(Clone, Debug, PartialEq, Eq, Hash, EncodeLabelSet)]
struct To {
    to: &'static str,
}

const SELF: &str = "self";
const ANOTHER: &str = "another";

/// Upper bounds in seconds, from a batched write on a fast disk to the longest time that a caller waits.
const BOUNDS_S: [f64; 12] = [0.000_5, 0.001, 0.002, 0.004, 0.008, 0.016, 0.032, 0.064, 0.25, 1.0, 2.5, 5.0];

/// Pause between two attempts to submit a command.
const PAUSE: Duration = Duration::from_millis(50);

/// A command that was committed and applied.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Decided {
    pub revision: u64,
    pub at: Timestamp,
    pub reply: Reply,
    /// Whether an earlier attempt with the same request id had already applied it.
    pub replayed: bool,
}

/// Why a command was not carried out.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum LeaderError {
    /// A rule of the domain rejects the command.
    #[error(transparent)]
    Rejected(#[from] Rejection),
    /// The request id was already used for another request.
    #[error("the request ID was used for another request")]
    Mismatch,
    /// Too many requests wait at the leader. Nothing was done.
    #[error("the leader is overloaded")]
    Busy { retry_after: Duration },
    /// The leader gave no result in time; see [`Unavailable`] for whether the command may have been applied.
    #[error(transparent)]
    Unavailable(#[from] Unavailable),
    /// The answer of a node cannot be decoded.
    #[error("malformed response from a node")]
    InvalidResponse,
}

impl Leader {
    /// Sends requests through `cluster`, and handles the requests that other nodes send to this node.
    pub fn new(cluster: Cluster, tenants: Tenants) -> Self {
        let handler = Arc::new(Handler {
            cluster: cluster.clone(),
            tenants,
            limits: Arc::default(),
            node: OnceLock::new(),
        });
        cluster.set_call_handler(Arc::<Handler>::clone(&handler));
        let times = Family::new_with_constructor(Self::histogram as fn() -> Histogram);
        for to in [SELF, ANOTHER] {
            drop(times.get_or_create(&To { to }));
        }
        Self { cluster, handler, times }
    }

    /// Sets the handler of requests for the application layer. Only the first call has an effect.
    pub fn serve(&self, node: Arc<dyn NodeHandler>) {
        let _ = self.handler.node.set(node);
    }

    /// Sends a request to the application layer of `node`, or of the leader. Also returns whether an earlier leader may
    /// have acted on it.
    ///
    /// # Errors
    /// When the node does not answer in time. The error says whether the request may have been carried out.
    pub async fn ask_node(
        &self,
        node: Option<NodeId>,
        request: Vec<u8>,
        deadline: Instant,
    ) -> Result<(Vec<u8>, bool), LeaderError> {
        let mut asked = LeaderRequest::ToNode { request, remaining_ms: 0 };
        let (answer, may_have_acted_before) = match node {
            None => self.send(asked, deadline).await?,
            Some(node) => {
                let asking = self.cluster.call_node(node, asked.encode(deadline), deadline);
                let answer = asking.instrument(tracing::debug_span!("forward", to = node.0)).await?;
                (postcard::from_bytes(&answer).map_err(|_| LeaderError::InvalidResponse)?, false)
            }
        };
        Ok((from_node(answer)?, may_have_acted_before))
    }

    /// Like [`Leader::ask_node`], for a long request or response: see [`Cluster::call_in_bulk`].
    pub async fn ask_node_in_bulk(
        &self,
        node: NodeId,
        request: Vec<u8>,
        deadline: Instant,
    ) -> Result<Vec<u8>, LeaderError> {
        let request = LeaderRequest::ToNode { request, remaining_ms: 0 }.encode(deadline);
        let answer = self.cluster.call_in_bulk(node, request, deadline).await?;
        from_node(postcard::from_bytes(&answer).map_err(|_| LeaderError::InvalidResponse)?)
    }

    fn histogram() -> Histogram {
        Histogram::new(BOUNDS_S)
    }

    /// Registers the durations of requests in `registry`.
    pub fn register(&self, registry: &mut Registry) {
        registry.register(
            "conclave_forward_duration_seconds",
            "Duration of requests to the leader, by whether that is this node",
            self.times.clone(),
        );
    }

    /// Submits a command to the leader and returns its result.
    ///
    /// # Errors
    /// See [`LeaderError`]; only [`Unavailable`] can leave open whether the command was applied.
    pub async fn submit(
        &self,
        command: &Command,
        address: Option<IpAddr>,
        request: RequestId,
        fingerprint: u64,
        deadline: Instant,
    ) -> Result<Decided, LeaderError> {
        let bytes = replica::encode_with_address(command, address)?;
        if bytes.len() > Proposal::MAX_COMMAND_BYTES {
            return Err(Rejection::invalid("body", "the command is too long").into());
        }
        let account = command.account.to_string();
        let proposal = Proposal { request, fingerprint, command: bytes };
        until_known(deadline, || async {
            let (account, proposal) = (account.clone(), proposal.clone());
            self.send(LeaderRequest::Submit { account, proposal, remaining_ms: 0 }, deadline).await
        })
        .await
    }

    /// Counts an attempt, first against its source, then, if the source may try, against its login. Returns whether it
    /// is allowed. The counters hold for all nodes, until the leader changes.
    ///
    /// # Errors
    /// When the leader does not answer in time. The attempt may have been counted nevertheless.
    pub async fn count(
        &self,
        attempt: Attempt,
        deadline: Instant,
    ) -> Result<Result<Allowance, Exceeded>, LeaderError> {
        let asked = LeaderRequest::Count { attempt, remaining_ms: 0 };
        match self.send(asked, deadline).await.map(|(answer, _)| answer) {
            Ok(LeaderResponse::Counted(result)) => Ok(result),
            Ok(LeaderResponse::Busy { retry_after_ms }) => {
                Err(LeaderError::Busy { retry_after: Duration::from_millis(retry_after_ms) })
            }
            Ok(LeaderResponse::Applied(_) | LeaderResponse::FromNode(_)) => Err(LeaderError::InvalidResponse),
            // The action that the caller wants to try was not carried out, even if the attempt was counted.
            Ok(LeaderResponse::NotDone | LeaderResponse::Unknown)
            | Err(LeaderError::Unavailable(Unavailable::Timeout { .. } | Unavailable::Unreachable)) => {
                Err(Unavailable::Timeout { outcome_unknown: false }.into())
            }
            Err(other) => Err(other),
        }
    }

    /// Returns the leader's answer, and whether an earlier leader may have acted on the request too.
    async fn send(
        &self,
        mut asked: LeaderRequest,
        deadline: Instant,
    ) -> Result<(LeaderResponse, bool), LeaderError> {
        let (to, begun) = (if self.cluster.is_leader() { SELF } else { ANOTHER }, Instant::now());
        let asking = self.cluster.call_leader(|| asked.encode(deadline), deadline);
        let answer = asking.instrument(tracing::debug_span!("forward", to)).await;
        self.times.get_or_create(&To { to }).observe(begun.elapsed().as_secs_f64());
        let Called { answer, may_have_acted_before } = answer?;
        let answer = postcard::from_bytes(&answer).map_err(|_| LeaderError::InvalidResponse)?;
        Ok((answer, may_have_acted_before))
    }
}

fn from_node(answer: LeaderResponse) -> Result<Vec<u8>, LeaderError> {
    if let LeaderResponse::FromNode(answer) = answer { Ok(answer) } else { Err(LeaderError::InvalidResponse) }
}

/// Submits a command with `ask` until its outcome is known or the deadline passes. Each attempt has the same request
/// id, so the command is applied once.
async fn until_known<F>(deadline: Instant, mut ask: impl FnMut() -> F) -> Result<Decided, LeaderError>
where
    F: Future<Output = Result<(LeaderResponse, bool), LeaderError>>,
{
    let mut may_have_acted = false;
    loop {
        let outcome = match ask().await {
            Ok((answer, may_have_acted_before)) => decided(answer, may_have_acted || may_have_acted_before),
            // This attempt did nothing, but an earlier one may have.
            Err(LeaderError::Unavailable(_)) if may_have_acted => {
                Err(Unavailable::Timeout { outcome_unknown: true }.into())
            }
            Err(error) => Err(error),
        };
        let is_unknown = matches!(&outcome, Err(LeaderError::Unavailable(no)) if no.is_outcome_unknown());
        let again_at = Instant::now() + PAUSE;
        if !is_unknown || again_at >= deadline {
            return outcome;
        }
        may_have_acted = true;
        sleep_until(again_at).await;
    }
}

/// Converts the leader's answer. "Nothing was done" is certain only if no earlier leader may have proposed the command.
fn decided(answer: LeaderResponse, may_have_acted_before: bool) -> Result<Decided, LeaderError> {
    match answer {
        LeaderResponse::Applied(Applied::Done { revision, at, reply, replayed }) => {
            let reply = replica::decode_reply(&reply)?;
            Ok(Decided { revision, at: Timestamp(at.0), reply, replayed })
        }
        LeaderResponse::Applied(Applied::Mismatch) => Err(LeaderError::Mismatch),
        LeaderResponse::Busy { retry_after_ms } if !may_have_acted_before => {
            Err(LeaderError::Busy { retry_after: Duration::from_millis(retry_after_ms) })
        }
        LeaderResponse::NotDone if !may_have_acted_before => {
            Err(Unavailable::Timeout { outcome_unknown: false }.into())
        }
        LeaderResponse::Busy { .. } | LeaderResponse::NotDone | LeaderResponse::Unknown => {
            Err(Unavailable::Timeout { outcome_unknown: true }.into())
        }
        LeaderResponse::Counted(_) | LeaderResponse::FromNode(_) => Err(LeaderError::InvalidResponse),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn nothing_was_done_only_if_no_earlier_leader_may_have_proposed_it() {
        for refusal in [|| LeaderResponse::NotDone, || LeaderResponse::Busy { retry_after_ms: 1 }] {
            let unknown = LeaderError::Unavailable(Unavailable::Timeout { outcome_unknown: true });
            assert_ne!(decided(refusal(), false).unwrap_err(), unknown);
            assert_eq!(decided(refusal(), true).unwrap_err(), unknown);
        }
    }

    /// Returns the result of `until_known` for these answers, the last of which repeats, and the number of attempts.
    async fn told(
        attempts: &[fn() -> Result<LeaderResponse, LeaderError>],
    ) -> (Result<Decided, LeaderError>, usize) {
        let mut count = 0_usize;
        let asking = until_known(Instant::now() + Duration::from_secs(1), || {
            let attempt = attempts[count.min(attempts.len() - 1)];
            count += 1;
            std::future::ready(attempt().map(|answer| (answer, false)))
        });
        (asking.await, count)
    }

    #[tokio::test(start_paused = true)]
    async fn a_command_is_sent_again_until_it_is_known_what_became_of_it() {
        let unknown = || Ok(LeaderResponse::Unknown);
        let lost = || Err(Unavailable::Timeout { outcome_unknown: true }.into());
        let no_leader = || Err(Unavailable::NoLeader.into());
        let busy = || Ok(LeaderResponse::Busy { retry_after_ms: 1 });
        let known = || Ok(LeaderResponse::Applied(Applied::Mismatch));

        let not_done = LeaderError::Unavailable(Unavailable::NoLeader);
        assert_eq!(told(&[no_leader, known]).await, (Err(not_done), 1));
        assert_eq!(told(&[unknown, no_leader, busy, known]).await, (Err(LeaderError::Mismatch), 4));
        assert_eq!(told(&[lost, known]).await, (Err(LeaderError::Mismatch), 2));
        for refusal in [no_leader, busy] {
            let (outcome, count) = told(&[unknown, refusal]).await;
            let unknown = LeaderError::Unavailable(Unavailable::Timeout { outcome_unknown: true });
            assert_eq!((outcome, count > 2), (Err(unknown), true));
        }
    }
}
