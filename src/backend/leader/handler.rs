//! Handles the requests that other nodes, and this node itself, send to this node.

use std::sync::{Arc, OnceLock};

use bytes::Bytes;
use conclave_cluster::{Applied, CallHandler, Cluster, NodeId, Unavailable};
use futures_util::future::BoxFuture;
use tokio::time::Instant;
use tracing::Instrument;

use super::limits::AttemptLimits;
use super::wire::{LeaderRequest, LeaderResponse, millis};
use crate::telemetry::trace::{self, Trace};
use crate::tenants::{AccountKey, Refused, Tenants};

/// Handles requests between nodes that only the application layer understands.
pub trait NodeHandler: Send + Sync + 'static {
    /// Answers by `deadline`. The same request may arrive twice.
    fn answer(&self, from: NodeId, request: Vec<u8>, deadline: Instant) -> BoxFuture<'static, Vec<u8>>;
}

pub(super) struct Handler {
    pub(super) cluster: Cluster,
    pub(super) tenants: Tenants,
    pub(super) limits: Arc<AttemptLimits>,
    pub(super) node: OnceLock<Arc<dyn NodeHandler>>,
}

impl CallHandler for Handler {
    fn handle(&self, from: NodeId, request: Bytes) -> BoxFuture<'static, Result<Bytes, Unavailable>> {
        let Some((asked, trace)) = LeaderRequest::decode(&request) else {
            tracing::error!(node = from.0, "a request from another node does not decode");
            return Box::pin(std::future::ready(Err(Unavailable::Overloaded)));
        };
        let node = self.node.get().cloned();
        let answering =
            answer(self.cluster.clone(), self.tenants.clone(), Arc::clone(&self.limits), node, from, asked);
        let Some(Trace { request, parent }) = trace else { return Box::pin(answering) };
        // Keep the id of the caller's request here too, as on the node that received it.
        let span = tracing::debug_span!("handle", from = from.0);
        if let Some(parent) = parent {
            trace::adopt(&span, &parent);
        }
        Box::pin(trace::of_request(request.into(), answering.instrument(span)))
    }
}

async fn answer(
    cluster: Cluster,
    tenants: Tenants,
    limits: Arc<AttemptLimits>,
    node: Option<Arc<dyn NodeHandler>>,
    from: NodeId,
    asked: LeaderRequest,
) -> Result<Bytes, Unavailable> {
    let deadline = Instant::now() + asked.remaining();
    let outcome = match asked {
        // Before the queue: the log would reject its whole entry, with the commands that free space.
        LeaderRequest::Submit { proposal, .. } if !cluster.has_room_for(&proposal) => Err(Refused::NotDone),
        LeaderRequest::Submit { account, proposal, .. } => {
            let (account, begun) = (AccountKey::new(account), Instant::now());
            // Covers the time from the account's queue until a majority has the command and this node has applied it.
            let proposing = tenants.submit(&account, proposal, deadline);
            let outcome = proposing.instrument(tracing::debug_span!("propose", %account)).await;
            let ms = begun.elapsed().as_secs_f64() * 1000.0;
            match &outcome {
                Ok(_) => tracing::debug!(%account, ms, "the command was committed"),
                Err(refused) => tracing::debug!(%account, ms, %refused, "the command was not committed"),
            }
            match outcome {
                Ok(applied) => acknowledge(&cluster, applied, deadline).await,
                Err(refused) => Err(refused),
            }
        }
        LeaderRequest::Count { attempt, .. } => {
            Ok(LeaderResponse::Counted(limits.count(&attempt, Instant::now())))
        }
        LeaderRequest::ToNode { request, .. } => match node {
            Some(node) => Ok(LeaderResponse::FromNode(node.answer(from, request, deadline).await)),
            // The node is still starting.
            None => Err(Refused::NotLeader),
        },
    };
    let response = match outcome {
        Ok(response) => response,
        // Nothing was done: the sending node finds the new leader and tries again.
        Err(Refused::NotLeader) => return Err(Unavailable::NotLeader { leader: None }),
        Err(Refused::Busy { retry_after }) => LeaderResponse::Busy { retry_after_ms: millis(retry_after) },
        Err(Refused::TooLong | Refused::TooLate | Refused::NotDone) => LeaderResponse::NotDone,
        Err(Refused::Unknown) => LeaderResponse::Unknown,
    };
    postcard::to_vec(&response).map(Bytes::from).map_err(|_| Unavailable::Overloaded)
}

/// Holds a result back until no read lease can hide it. That includes rejections and replays: "already revoked" is an
/// acknowledgement too. The account's queue goes on meanwhile.
async fn acknowledge(
    cluster: &Cluster,
    applied: Applied,
    deadline: Instant,
) -> Result<LeaderResponse, Refused> {
    let view = match &applied {
        Applied::Done { revision, .. } => {
            cluster.wait_revision(*revision, deadline).await.map_err(|_| Refused::Unknown)?
        }
        Applied::Mismatch => cluster.view(),
    };

    cluster.settle(&view, deadline).await.map_err(|_| Refused::Unknown)?;
    Ok(LeaderResponse::Applied(applied))
}
