//! Manages a running node's certificate and authority, and refuses removed nodes and revoked certificates.

use std::sync::{Arc, PoisonError};

use openraft::async_runtime::watch::WatchReceiver;
use tokio::sync::watch;

use crate::clock::LogTime;
use crate::core::Core;
use crate::enrol::{EnrolError, EnrolHandler};
use crate::fence::Refused;
use crate::folder::FolderError;
use crate::handle::Cluster;
use crate::identity::NodeId;
use crate::network::tls;
use crate::pki::{Authority, NodeCertificate};

/// The certificate that new connections use.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct CertificateStatus {
    /// Its serial number, in lower-case hexadecimal digits.
    pub serial: String,
    /// Start of its validity.
    pub not_before: LogTime,
    /// End of its validity.
    pub not_after: LogTime,
    /// SHA-256 of its public key.
    pub key_fingerprint: [u8; 32],
    /// The certificates of the authorities that this node accepts, PEM.
    pub authority: String,
    /// The latest end of validity of these authorities.
    pub authority_not_after: LogTime,
}

/// Why a certificate was not installed. The old one stays in use and on the disk.
#[derive(Debug, thiserror::Error)]
pub enum InstallError {
    /// Peers would not accept it.
    #[error("this node cannot use this certificate: {0}")]
    Unusable(String),
    /// It could not be written.
    #[error(transparent)]
    Folder(#[from] FolderError),
    /// The node has closed its data folder.
    #[error("this node is stopping")]
    Stopping,
}

impl Cluster {
    /// The certificate in use; `None` only on simulated nodes, which have none.
    #[must_use]
    pub fn certificate(&self) -> Option<CertificateStatus> {
        let ends = self.node.tls()?.ends();
        let facts = ends.facts.clone();
        Some(CertificateStatus {
            serial: facts.serial,
            not_before: facts.not_before,
            not_after: facts.not_after,
            key_fingerprint: facts.key_fingerprint,
            authority: ends.authority.clone(),
            authority_not_after: ends.authority_not_after,
        })
    }

    /// Installs another certificate: writes it to the disk, uses it for all new connections from then on, and moves
    /// the outgoing connections to it within 5 s, without failing requests in progress. Blocks on the disk.
    ///
    /// Its `authority` replaces the authorities that this node accepts. While an authority is being replaced,
    /// `authority` must contain the old one too, until every node has a certificate of the new one.
    ///
    /// # Errors
    /// See [`InstallError`]: the certificate must name this node, include its key, and be signed by its own
    /// `authority`. Its dates are not checked: a wrong clock must not keep a node from its new certificate.
    pub fn install_certificate(&self, certificate: &NodeCertificate) -> Result<(), InstallError> {
        let tls = self.node.tls().ok_or(InstallError::Stopping)?;
        let identity = self.identity();
        certificate.check(identity).map_err(InstallError::Unusable)?;
        tls::verify(certificate, identity).map_err(InstallError::Unusable)?;
        let ends = tls.ends_of(certificate).map_err(InstallError::Unusable)?;
        let fence = &self.core().fence;
        if let Some(reason) = fence.reason(Some(identity.node), Some(&ends.facts.serial)) {
            return Err(InstallError::Unusable(reason));
        }
        self.node
            .with_folder(|folder, vault| folder.install(certificate, vault))
            .ok_or(InstallError::Stopping)??;
        tracing::info!(serial = ends.facts.serial, "this node has a new certificate");
        tls.replace(ends);
        fence.forget_told();
        Ok(())
    }

    /// The authority, if this node has founded the cluster and its key is still in the data folder.
    ///
    /// # Errors
    /// When it cannot be read.
    pub fn authority(&self) -> Result<Option<Authority>, FolderError> {
        self.node.with_folder(|folder, _| folder.authority()).unwrap_or(Ok(None))
    }

    /// Removes the authority's key from the data folder. Call this once the key is kept elsewhere. Its bytes are
    /// overwritten first, which not every disk does in place. Does nothing if there is no key.
    ///
    /// # Errors
    /// When the file cannot be overwritten or removed.
    pub fn forget_authority_key(&self) -> Result<(), FolderError> {
        self.node.with_folder(|folder, _| folder.forget_authority_key()).unwrap_or(Ok(()))
    }

    /// Applies the node list of the replicated state: closes all connections from and to refused nodes, and makes no
    /// new ones. Call this whenever the list may have changed.
    pub fn follow_roster(&self) {
        follow_roster(self.core());
        self.look_at_itself();
    }

    /// Replaces the refused nodes and certificates until the next [`Cluster::follow_roster`].
    pub fn refuse(&self, refused: Refused) {
        self.core().fence.replace(refused);
        self.look_at_itself();
    }

    /// Why this node would refuse a peer with that certificate; `None` if it would not.
    #[cfg(feature = "testing")]
    #[must_use]
    pub fn find_refusal(&self, node: NodeId, serial: &str) -> Option<String> {
        self.core().fence.reason(Some(node), Some(serial))
    }

    fn look_at_itself(&self) {
        let own = self.node.tls().map(|tls| tls.ends().facts.serial.clone());
        let fence = &self.core().fence;
        if let Some(reason) = fence.reason(Some(self.identity().node), own.as_deref()) {
            fence.told(&reason);
        }
    }

    /// Why the cluster refuses this node: it was removed, or its certificate revoked. `None` while it is accepted. A
    /// refused node is not ready, and reaches no other node.
    #[must_use]
    pub fn refused(&self) -> watch::Receiver<Option<String>> {
        self.core().fence.own()
    }

    /// Sets the handler that answers nodes that want to join, and replaces the previous one. Without a handler, these
    /// nodes are told to try again. The handler is dropped when the node stops.
    pub fn set_enrol_handler(&self, handler: Arc<dyn EnrolHandler>) {
        self.node.enrolment.set_handler(Some(handler));
    }

    /// Lets `handler` answer the candidates of `earlier`, the authority of a cluster that this one replaces. See
    /// [`crate::enrol::Trust::Successor`].
    ///
    /// # Errors
    /// When no certificate can be issued.
    pub fn set_successor_handler(
        &self,
        earlier: &Authority,
        handler: Arc<dyn EnrolHandler>,
    ) -> Result<(), EnrolError> {
        self.node.enrolment.set_successor(earlier, handler)
    }
}

/// See [`Cluster::follow_roster`]. Raft must have read its log, because this needs the newest membership.
pub(crate) fn follow_roster(core: &Core) {
    let _turn = core.fence.take_turn();
    let Some(roster) = core.store.roster() else { return };
    let metrics = core.raft.metrics();
    let members = metrics.borrow_watched().membership_config.nodes().map(|(id, _)| NodeId(*id)).collect();
    core.gone.write().unwrap_or_else(PoisonError::into_inner).clone_from(&roster.removed);
    core.fence.follow(roster, &members);
}
