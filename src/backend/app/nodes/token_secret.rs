//! Checks whether all members sign tokens with the same `jwt_secret`, or all without one. Otherwise each refuses the tokens of
//! the others.
//!
//! A difference is logged and not refused, because operators replace a secret on one node after the other.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

use aws_lc_rs::constant_time::verify_slices_are_equal;
use conclave_cluster::NodeId;
use sha2::{Digest, Sha256};
use tokio::time::{Instant, sleep};

use super::messages::{NodeRequest, NodeResponse};
use super::{App, Failure};

impl App {
    /// A hash of this node's secret, for the comparison.
    pub(super) fn token_secret(&self) -> Option<[u8; 32]> {
        let secret = self.settings.jwt_secret.as_ref()?;
        Some(
            Sha256::new()
                .chain_update("conclave jwt_secret\0")
                .chain_update(secret.expose())
                .finalize()
                .into(),
        )
    }

    /// Asks each other member once, and logs which of them have another secret. A node that joins later asks by itself.
    pub async fn compare_token_secrets(self: Arc<Self>) {
        let own = self.cluster.identity().node;
        let mut asked = BTreeSet::from([own]);
        loop {
            let members: BTreeSet<NodeId> =
                self.cluster.status().members.iter().map(|member| member.node).collect();
            for node in members.difference(&asked.clone()) {
                match self.ask_node(Some(*node), &NodeRequest::TokenSecret, Instant::now() + ANSWER).await {
                    Ok(NodeResponse::TokenSecret { hash }) if !is_same(hash, self.token_secret()) => {
                        tracing::error!(
                            other = node.0,
                            "jwt_secret differs from that of another node, or is set on only one of them: each \
                             rejects the other's tokens. Use the same on all nodes"
                        );
                    }
                    // The member does not respond, or not yet.
                    Err(Failure::Unavailable(_)) | Ok(NodeResponse::NotNow { .. }) => continue,
                    // The secret is the same, or the member runs a release that does not report it.
                    Ok(_) | Err(_) => {}
                }
                asked.insert(*node);
            }
            if !members.is_empty() && members.is_subset(&asked) {
                return;
            }
            sleep(PAUSE).await;
        }
    }
}

fn is_same(one: Option<[u8; 32]>, other: Option<[u8; 32]>) -> bool {
    match (one, other) {
        (Some(one), Some(other)) => verify_slices_are_equal(&one, &other).is_ok(),
        (None, None) => true,
        (Some(_), None) | (None, Some(_)) => false,
    }
}

const ANSWER: Duration = Duration::from_secs(2);
const PAUSE: Duration = Duration::from_secs(1);
