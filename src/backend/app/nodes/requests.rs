//! Requests between nodes: answers those of other nodes, and sends those of this node.

use std::sync::{Arc, Weak};

use conclave_cluster::{NodeId, Unavailable};
use futures_util::future::BoxFuture;
use tokio::time::Instant;

use super::messages::{self, NodeRequest, NodeResponse};
use super::{App, Failure, Request, said};
use crate::domain::Origin;
use crate::domain::audit::{Chain, Released};
use crate::domain::node::NodeNumber;
use crate::leader::NodeHandler;

/// Answers the requests of other nodes. The node owns the [`App`], so this handler has only a weak reference.
pub struct NodeRequestHandler(pub Weak<App>);

impl NodeHandler for NodeRequestHandler {
    fn answer(&self, from: NodeId, request: Vec<u8>, deadline: Instant) -> BoxFuture<'static, Vec<u8>> {
        let app = self.0.upgrade();
        Box::pin(async move {
            let answer = match (app, messages::decode::<NodeRequest>(&request)) {
                (Some(app), Some(asked)) => app.answer_node(from, asked, deadline).await,
                (None, _) => NodeResponse::NotNow { reason: "the node is starting or stopping".to_owned() },
                (_, None) => NodeResponse::Refused {
                    reason: "the node runs another release, which does not support this".to_owned(),
                },
            };
            messages::encode(&answer)
        })
    }
}

impl App {
    /// Sends a request to a node (which may be this one), or without `node` to the leader.
    pub(in crate::app) async fn ask_node(
        &self,
        node: Option<NodeId>,
        asked: &NodeRequest,
        deadline: Instant,
    ) -> Result<NodeResponse, Failure> {
        self.ask_node_once(node, asked, deadline).await.map(|(answer, _)| answer)
    }

    /// Like [`App::ask_node`]. Also returns whether an earlier leader may have executed the request too.
    pub(super) async fn ask_node_once(
        &self,
        node: Option<NodeId>,
        asked: &NodeRequest,
        deadline: Instant,
    ) -> Result<(NodeResponse, bool), Failure> {
        let (answer, may_have_acted_before) =
            self.leader.ask_node(node, messages::encode(asked), deadline).await?;
        let answer = messages::decode(&answer);
        let answer = answer.ok_or(Failure::Internal("malformed response from a node"))?;
        Ok((answer, may_have_acted_before))
    }

    /// Like [`App::ask_node`], for a long request or response. It fails early if that node is silent.
    pub(in crate::app) async fn ask_node_in_bulk(
        &self,
        node: NodeId,
        asked: &NodeRequest,
        deadline: Instant,
    ) -> Result<NodeResponse, Failure> {
        if node == self.cluster.identity().node {
            return self.ask_node(Some(node), asked, deadline).await;
        }
        let answer = self.leader.ask_node_in_bulk(node, messages::encode(asked), deadline).await?;
        messages::decode(&answer).ok_or(Failure::Internal("malformed response from a node"))
    }

    async fn answer_node(
        self: Arc<Self>,
        from: NodeId,
        asked: NodeRequest,
        deadline: Instant,
    ) -> NodeResponse {
        let request = Request::once(deadline, Origin::default());
        let done = match asked {
            NodeRequest::Change(change) => {
                self.execute_change(change, &request).await.map(NodeResponse::Changed)
            }
            NodeRequest::Sign { certificate_request } => {
                let signed = self.sign_certificate(NodeNumber(from.0), &certificate_request, &request).await;
                signed.map(|signed| NodeResponse::Signed {
                    certificate: signed.certificate,
                    authority: signed.authority,
                    serial: signed.serial,
                })
            }
            NodeRequest::Members => Ok(NodeResponse::Members(self.members_seen_here())),
            NodeRequest::Rotate => self
                .rotate_certificate(deadline)
                .await
                .map(|facts| NodeResponse::Rotated { serial: facts.serial, expires_ms: facts.not_after.0 }),
            NodeRequest::Report => Ok(NodeResponse::Report(Box::new(self.report().await))),
            NodeRequest::Describe => Ok(Self::described()),
            NodeRequest::Promise { level } => self.promise(level).await,
            NodeRequest::TokenSecret => Ok(NodeResponse::TokenSecret { hash: self.token_secret() }),
            NodeRequest::StoreTrail { account, trail, upto, hash } => {
                let upto = Released { sequence: upto, hash };
                let stored = self.store_trail(Chain { account, trail }, upto, deadline).await;
                stored.map(|()| NodeResponse::TrailStored)
            }
            NodeRequest::ReadBlock { account, trail, sequence } => {
                self.read_block(Chain { account, trail }, sequence).await.map(NodeResponse::Block)
            }
            NodeRequest::TrailStatus => Ok(NodeResponse::TrailStatus(self.trail_status())),
            NodeRequest::LackedBlocks { anew } => {
                Ok(NodeResponse::LackedBlocks(self.lacked_blocks(anew, deadline).await))
            }
            NodeRequest::KeepBlock { account, trail, number, bytes } => {
                let kept = self.keep_block(Chain { account, trail }, number, bytes, deadline).await;
                kept.map(|()| NodeResponse::TrailStored)
            }
            NodeRequest::BreachedPasswords => {
                let file = self.settings.breached_passwords.as_ref().map(|file| file.summary().to_string());
                Ok(NodeResponse::BreachedPasswords { file })
            }
            NodeRequest::BackupTarget => {
                Ok(NodeResponse::BackupTarget(self.own_target_status().map(Box::new)))
            }
            NodeRequest::PreviewRemoval { node } => {
                self.foresee_removal(node, deadline).await.map(NodeResponse::Changed)
            }
            NodeRequest::RestoreCheck => Ok(NodeResponse::RestoreCheck(self.own_restore_check())),
            NodeRequest::FollowRoster => self.follow_committed_roster(deadline).await,
        };
        done.unwrap_or_else(|failure| answer_of(&failure))
    }
}

/// The response to the requesting node.
fn answer_of(failure: &Failure) -> NodeResponse {
    if let Failure::Endangers(_) | Failure::Rejected(_) = failure {
        return NodeResponse::Refused { reason: failure.to_string() };
    }
    NodeResponse::NotNow { reason: said(failure) }
}

/// The failure that a response means if it is not the expected one.
pub(super) fn refusal(answer: NodeResponse) -> Failure {
    match answer {
        NodeResponse::Refused { reason } => Failure::Endangers(reason),
        NodeResponse::NotNow { reason } => {
            tracing::info!(reason, "a request to another node failed");
            // The other node does not say how far it came.
            Failure::Unavailable(Unavailable::Timeout { outcome_unknown: true })
        }
        NodeResponse::Changed(_)
        | NodeResponse::Signed { .. }
        | NodeResponse::Members(_)
        | NodeResponse::Rotated { .. }
        | NodeResponse::Report(_)
        | NodeResponse::Described { .. }
        | NodeResponse::Promised { .. }
        | NodeResponse::TokenSecret { .. }
        | NodeResponse::TrailStored
        | NodeResponse::Block(_)
        | NodeResponse::TrailStatus(_)
        | NodeResponse::LackedBlocks(_)
        | NodeResponse::BackupTarget(_)
        | NodeResponse::RosterFollowed
        | NodeResponse::RestoreCheck(_)
        | NodeResponse::BreachedPasswords { .. } => Failure::Internal("unexpected response from a node"),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_node_that_could_not_finish_may_have_begun() {
        let unknown = Failure::Unavailable(Unavailable::Timeout { outcome_unknown: true });
        assert_eq!(refusal(NodeResponse::NotNow { reason: "no leader at the moment".to_owned() }), unknown);
        let reason = || "node 3 is the last voter".to_owned();
        assert_eq!(refusal(NodeResponse::Refused { reason: reason() }), Failure::Endangers(reason()));
    }
}
