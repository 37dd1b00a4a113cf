//! The nodes of the cluster: their admission, their votes and certificates, and their removal.
//!
//! `messages` defines the messages between nodes; `admission` admits a new node; `survey` asks who runs at the addresses
//! of the discovery, `discovery` decides who founds a cluster, and `joining` joins one; `successor` lets a restored cluster be
//! discovered; `change` executes the changes that an operator requests, and `keeper` the automatic ones;
//! `certificates` issues certificates; `report` collects the state of all nodes.
//!
//! # Why
//! - **Raft's membership determines which nodes vote.** Only the leader changes it, one node at a time, after it has checked
//!   which members respond. The rows contain what Raft does not know (`domain::node`), and the keeper makes both agree. So the
//!   next leader finishes every change that was interrupted.
//! - **A removal is recorded first, then the membership changes, then the node is fenced.** A node that is fenced earlier could
//!   not confirm its own removal, and a cluster of two nodes would lose its majority.
//! - A node that stops never changes the membership, whatever the reason is.

pub mod admission;
mod certificates;
pub mod change;
mod discovery;
mod enrolment;
mod fencing;
mod joining;
mod keeper;
mod log_output;
pub mod messages;
pub mod report;
mod requests;
mod successor;
mod survey;
mod token_secret;

use conclave_cluster::pki::Authority;
use conclave_cluster::{ChangeError, ClusterId, Unavailable};

use super::{App, Done, Failure, Request};
use crate::auth::seal::AssociatedData;
use crate::domain::node::{self, NodeAuthority, NodeCommand};
use crate::domain::{AccountId, Action, Read, Sealed};

pub use admission::EnrolmentHandler;
pub use discovery::{Found, NotDiscovered, Search, announce_empty, discover, forget, read_authority};
pub use enrolment::{NotEnrolled, Ticket, enrol};
pub use joining::join_discovered;
pub use requests::NodeRequestHandler;
pub use survey::{FoundCluster, Survey};

/// The associated data of the private key of the nodes' authority.
pub(super) const AUTHORITY_KEY: AssociatedData<'_> =
    AssociatedData { account: "", record: "nodes", purpose: "authority key" };

impl App {
    /// Executes a command about nodes, on behalf of the cluster.
    pub(super) async fn execute_node_command(
        &self,
        node_command: NodeCommand,
        request: &Request,
    ) -> Result<Done, Failure> {
        self.execute_as_system_for(AccountId::CLUSTER, Action::Node(node_command), request).await
    }

    /// The authority that issues the nodes' certificates: from the rows, or from the disk of the founder, which keeps it until
    /// it is in the rows.
    fn authority_in(&self, rows: &dyn Read) -> Result<Authority, Failure> {
        let unusable = |_| Failure::Internal("the cluster's CA is damaged");
        let cluster = self.cluster.identity().cluster;
        if let Some(stored) = node::authority(rows)? {
            let NodeAuthority { certificate, key } = stored.value;
            let opened = self.keyring.sealer().open(&AUTHORITY_KEY, key.as_bytes());
            let opened = opened.map_err(|_| Failure::Internal("cannot decrypt the cluster's CA"))?;
            let key = std::str::from_utf8(opened.expose());
            let key = key.map_err(|_| Failure::Internal("the cluster's CA is damaged"))?;
            return Authority::from_pem(cluster, &certificate, key).map_err(unusable);
        }
        let own = self.cluster.authority().map_err(|_| Failure::Internal("the CA on disk is damaged"))?;
        own.ok_or(Failure::NotReady)
    }

    /// Like [`App::authority_in`], with the latest rows. The authority moves from the disk into the rows while the node serves,
    /// so a view from before the move shows it in neither place, and this function tries again.
    pub(super) fn node_authority(&self) -> Result<Authority, Failure> {
        match self.authority_in(&self.cluster.view()) {
            Err(Failure::NotReady) => self.authority_in(&self.cluster.view()),
            found => found,
        }
    }

    /// Stores the authority in the rows if this node still has it on its disk, and removes it from the disk.
    async fn install_authority(&self, request: &Request) -> Result<(), Failure> {
        let view = self.view(crate::replica::Consistency::Linearizable, request.deadline).await?;
        let damaged = |_| Failure::Internal("the CA on disk is damaged");
        let Some(own) = self.cluster.authority().map_err(damaged)? else { return Ok(()) };
        if node::authority(&view)?.is_none() {
            let sealed = self.keyring.sealer().seal(&AUTHORITY_KEY, own.key_pem().as_bytes());
            let key =
                Sealed::new(sealed.map_err(|_| Failure::Internal("the random number generator failed"))?);
            let new = NodeAuthority { certificate: own.certificate_pem().to_owned(), key };
            self.execute_node_command(NodeCommand::InstallAuthority(new), request).await?;
        }
        // The key is removed only if it is in the rows, on a majority of the disks, and can be decrypted: otherwise this copy
        // is the only one.
        let view = self.view(crate::replica::Consistency::Linearizable, request.deadline).await?;
        if self.authority_in(&view)?.fingerprint() == own.fingerprint() && node::authority(&view)?.is_some() {
            let forgotten = self.cluster.forget_authority_key();
            forgotten.map_err(|_| Failure::Internal("the CA key is still on disk"))?;
            tracing::info!(
                "the CA key is now stored encrypted in the replicated state, and was deleted from the data directory"
            );
        }
        Ok(())
    }

    /// The cluster's id, as the authority's certificates name it.
    fn cluster_id(&self) -> ClusterId {
        self.cluster.identity().cluster
    }
}

impl From<ChangeError> for Failure {
    fn from(error: ChangeError) -> Self {
        match error {
            ChangeError::Unavailable(unavailable) => Self::Unavailable(unavailable),
            ChangeError::Refused(reason) => Self::Endangers(reason),
        }
    }
}

/// The text of a failure for an operator, who may learn more than a client.
fn said(failure: &Failure) -> String {
    if let Failure::Unavailable(Unavailable::NoLeader | Unavailable::NotLeader { .. }) = failure {
        return "no leader at the moment".to_owned();
    }
    failure.to_string()
}
