//! Makes the members reject a revoked certificate or a removed node before the command returns.
//!
//! A commit is not enough: a follower learns of it later, and applies the roster to its connections only in the next round of
//! its keeper.

use std::time::Duration;

use conclave_cluster::NodeId;
use futures_util::future;
use tokio::time::Instant;

use super::messages::{NodeRequest, NodeResponse};
use super::{App, Failure};
use crate::replica::Consistency;

impl App {
    /// Waits until the members except `shut_out` enforce the committed roster. Returns those that did not confirm it: they
    /// follow when they have caught up.
    pub(super) async fn enforce_roster(&self, shut_out: Option<u64>, deadline: Instant) -> Vec<u64> {
        // The change is committed, so a silent member must leave time for the response.
        let now = Instant::now();
        let until = now + deadline.saturating_duration_since(now) / 2;

        let members = self.cluster.status().members.into_iter().map(|member| member.node);
        let requests = members
            .filter(|node| Some(node.0) != shut_out)
            .map(|node| async move { (!self.confirm_roster(node, until).await).then_some(node.0) });
        future::join_all(requests).await.into_iter().flatten().collect()
    }

    async fn confirm_roster(&self, node: NodeId, until: Instant) -> bool {
        let mut failed_connections = 0;
        loop {
            let may_succeed = match self.ask_node(Some(node), &NodeRequest::FollowRoster, until).await {
                Ok(NodeResponse::RosterFollowed) => return true,
                Ok(NodeResponse::NotNow { .. }) => true,
                // The request itself closes its connection, if that has a revoked certificate.
                Err(Failure::Unavailable(cause)) => {
                    failed_connections += u32::from(!cause.is_outcome_unknown());
                    failed_connections < MAX_FAILED_CONNECTIONS
                }
                Ok(_) | Err(_) => false,
            };
            if !may_succeed || Instant::now() + PAUSE >= until {
                return false;
            }
            tokio::time::sleep(PAUSE).await;
        }
    }

    /// Answers [`NodeRequest::FollowRoster`].
    pub(super) async fn follow_committed_roster(&self, deadline: Instant) -> Result<NodeResponse, Failure> {
        self.view(Consistency::Linearizable, deadline).await?;
        self.cluster.follow_roster();
        Ok(NodeResponse::RosterFollowed)
    }
}

const PAUSE: Duration = Duration::from_millis(20);
/// A member that is down must not delay the command, but a busy one can miss the first handshake after a revocation.
const MAX_FAILED_CONNECTIONS: u32 = 4;
