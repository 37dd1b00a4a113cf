//! Refuses removed nodes and revoked certificates, and accepts the known certificates of members, whatever their
//! dates are.
//!
//! # Why
//!
//! A removed node still has a certificate that TLS accepts, and disks with votes on them. Its id is refused for ever,
//! so that it can neither disturb an election nor come back as if it were new. Certificate revocation lists (CRL)
//! would have to be signed, fetched and renewed. Here every node already has the list in the replicated state: it is
//! read before a node listens, and whenever it changes ([`crate::Machine::roster`]).

use std::collections::{BTreeMap, BTreeSet};
use std::future;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError, RwLock};

use tokio::sync::watch;

use crate::clock::LogTime;
use crate::identity::NodeId;
use crate::pki::{self, CertificateFacts};

/// The removed nodes, and the revoked and known certificates, of the replicated state.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Roster {
    /// Removed nodes. A node that is still a member is refused only once it has left the membership, because it must
    /// be able to confirm its own removal.
    pub removed: BTreeSet<NodeId>,
    /// Serial numbers of certificates that were revoked, as in [`Refused::certificates`].
    pub revoked: BTreeSet<String>,
    /// The known certificates of each node. For a member that is missing here, any certificate is accepted.
    pub known: BTreeMap<NodeId, Known>,
}

/// The certificates of a node that are accepted, whatever their dates are.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Known {
    /// Any that the authority has signed for the node: none is recorded yet.
    ByAny,
    /// The recorded ones, and any newer one: this node may not have received its record yet.
    ByGiven {
        /// Their serial numbers.
        serials: BTreeSet<String>,
        /// When the newest certificate of the node was signed, revoked ones included: see [`pki::signed_at`].
        newest: LogTime,
        /// The latest end of validity of all its certificates, for those that do not state when they were signed.
        last_end: LogTime,
    },
}

impl Known {
    fn covers(&self, facts: &CertificateFacts) -> bool {
        match self {
            Self::ByAny => true,
            Self::ByGiven { serials, newest, last_end } => {
                let is_newer = match pki::signed_at(&facts.serial) {
                    Some(signed_at) => signed_at >= *newest,
                    // Releases before 0.3 date certificates by the time of the log.
                    None => facts.not_after > *last_end,
                };
                is_newer || serials.contains(&facts.serial)
            }
        }
    }

    /// Keeps accepting certificates that have left the list: the cluster does not know which certificate a node uses,
    /// and the old one leaves the list before the next one has reached the node. Revoked certificates are not kept.
    fn remember(&mut self, before: Self, revoked: &BTreeSet<String>) {
        if let (Self::ByGiven { serials, .. }, Self::ByGiven { serials: old, .. }) = (self, before) {
            serials.extend(old.into_iter().filter(|serial| !revoked.contains(serial)));
        }
    }
}

/// All refused nodes and certificates, as of some revision.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Refused {
    /// Nodes that were removed. Their ids are never used again.
    pub nodes: BTreeSet<NodeId>,
    /// Serial numbers of certificates that were revoked, in lower-case hexadecimal digits as
    /// [`crate::pki::CertificateFacts`] has them.
    pub certificates: BTreeSet<String>,
}

impl Refused {
    /// The error message for a removed node.
    #[must_use]
    pub fn removal(node: NodeId) -> String {
        format!(
            "node {node} was removed from this cluster, and node IDs are never reused: join as a new node, with \
             an empty data directory"
        )
    }

    /// Why a node with this certificate is refused; `None` if it is not. Pass `None` for what is unknown.
    #[must_use]
    pub fn reason(&self, node: Option<NodeId>, serial: Option<&str>) -> Option<String> {
        match (node, serial) {
            (Some(node), _) if self.nodes.contains(&node) => Some(Self::removal(node)),
            (node, Some(serial)) if self.certificates.contains(serial) => Some(match node {
                Some(node) => format!("this certificate of node {node}, serial number {serial}, was revoked"),
                None => format!("this certificate, serial number {serial}, was revoked"),
            }),
            _ => None,
        }
    }
}

/// The refused nodes and certificates, shared by all parts of a node. Clones are the same fence.
#[derive(Clone)]
pub(crate) struct Fence(Arc<Inner>);

struct Inner {
    refused: watch::Sender<Refused>,
    known: RwLock<BTreeMap<NodeId, Known>>,
    /// Why this node itself is refused.
    own: watch::Sender<Option<String>>,
    logged: Mutex<BTreeSet<String>>,
    turn: Mutex<()>,
}

impl Fence {
    pub(crate) fn new() -> Self {
        Self(Arc::new(Inner {
            refused: watch::Sender::default(),
            known: RwLock::default(),
            own: watch::Sender::new(None),
            logged: Mutex::default(),
            turn: Mutex::default(),
        }))
    }

    /// Replaces the refused nodes and certificates. Their connections end at once.
    pub(crate) fn replace(&self, refused: Refused) {
        self.0.refused.send_if_modified(|now| {
            let is_new = *now != refused;
            *now = refused;
            is_new
        });
    }

    /// Hold this from reading a roster until it is applied. Otherwise an older one could undo a revocation.
    pub(crate) fn take_turn(&self) -> MutexGuard<'_, ()> {
        self.0.turn.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Applies the roster of the replicated state. `members` are the current members.
    pub(crate) fn follow(&self, roster: Roster, members: &BTreeSet<NodeId>) {
        let Roster { removed, revoked, mut known } = roster;
        for member in members {
            known.entry(*member).or_insert(Known::ByAny);
        }
        let mut now = self.0.known.write().unwrap_or_else(PoisonError::into_inner);
        for (node, before) in std::mem::take(&mut *now) {
            known.entry(node).and_modify(|known| known.remember(before, &revoked));
        }
        *now = known;
        drop(now);
        self.replace(Refused { nodes: &removed - members, certificates: revoked });
    }

    /// The node that is accepted with this certificate, whatever its dates are. `is_of` tells whether it names a node.
    pub(crate) fn knows(&self, facts: &CertificateFacts, is_of: impl Fn(NodeId) -> bool) -> Option<NodeId> {
        let known = self.0.known.read().unwrap_or_else(PoisonError::into_inner);
        known.iter().find(|(node, known)| is_of(**node) && known.covers(facts)).map(|(node, _)| *node)
    }

    /// Whether this node does not know any member yet.
    pub(crate) fn knows_nobody(&self) -> bool {
        self.0.known.read().unwrap_or_else(PoisonError::into_inner).is_empty()
    }

    /// Whether the certificate with this serial number, or the node that it names, is refused.
    pub(crate) fn is_refused(&self, serial: &str, is_of: impl Fn(NodeId) -> bool) -> bool {
        let refused = self.0.refused.borrow();
        refused.certificates.contains(serial) || refused.nodes.iter().any(|node| is_of(*node))
    }

    pub(crate) fn reason(&self, node: Option<NodeId>, serial: Option<&str>) -> Option<String> {
        self.0.refused.borrow().reason(node, serial)
    }

    /// Waits until this node or certificate is refused, and returns the reason.
    pub(crate) async fn until_refused(&self, node: Option<NodeId>, serial: Option<String>) -> String {
        let mut refused = self.0.refused.subscribe();
        loop {
            let reason = refused.borrow_and_update().reason(node, serial.as_deref());
            match reason {
                Some(reason) => return reason,
                // The sender lives as long as this fence.
                None if refused.changed().await.is_err() => return future::pending().await,
                None => {}
            }
        }
    }

    /// Whether to log this refusal: only the first time, because a refused peer tries again and again.
    pub(crate) fn is_news(&self, reason: &str) -> bool {
        let mut logged = self.0.logged.lock().unwrap_or_else(PoisonError::into_inner);
        logged.insert(reason.to_owned())
    }

    /// Records that this node itself is refused.
    pub(crate) fn told(&self, reason: &str) {
        let is_first = self.0.own.send_if_modified(|own| {
            let is_first = own.is_none();
            own.get_or_insert_with(|| reason.to_owned());
            is_first
        });
        if is_first {
            tracing::error!(reason, "the cluster rejects this node");
        }
    }

    /// Clears the recorded refusal, because the cluster may accept a new certificate.
    pub(crate) fn forget_told(&self) {
        self.0.own.send_replace(None);
    }

    pub(crate) fn own(&self) -> watch::Receiver<Option<String>> {
        self.0.own.subscribe()
    }

    /// Waits until this node itself is refused, and returns the reason.
    pub(crate) async fn until_told(&self) -> String {
        let mut own = self.own();
        let told = own.wait_for(Option::is_some).await.ok().and_then(|reason| reason.clone());
        match told {
            Some(reason) => reason,
            None => future::pending().await,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn refused() -> Refused {
        let certificates = BTreeSet::from(["ab".to_owned()]);
        Refused { nodes: BTreeSet::from([NodeId(3)]), certificates }
    }

    #[test]
    fn nodes_and_certificates_are_refused_and_nobody_else() {
        let refused = refused();
        let removed = refused.reason(Some(NodeId(3)), Some("cd")).unwrap();
        assert!(removed.contains("node 3 was removed from this cluster, and node IDs are never reused"));
        assert!(refused.reason(Some(NodeId(2)), Some("ab")).unwrap().contains("was revoked"));
        assert!(refused.reason(None, Some("ab")).unwrap().contains("was revoked"));
        assert_eq!(refused.reason(Some(NodeId(2)), Some("cd")), None);
        assert_eq!(refused.reason(None, None), None);
    }

    #[tokio::test]
    async fn whoever_waits_for_a_refusal_gets_it() {
        let fence = Fence::new();
        let waiting = tokio::spawn({
            let fence = fence.clone();
            async move { fence.until_refused(Some(NodeId(3)), None).await }
        });
        fence.replace(Refused { nodes: BTreeSet::from([NodeId(2)]), ..Refused::default() });
        fence.replace(refused());
        assert!(waiting.await.unwrap().contains("node 3"));
    }

    #[tokio::test]
    async fn the_first_reason_stays_until_the_certificate_changes() {
        let fence = Fence::new();
        fence.told("one");
        fence.told("two");
        assert_eq!(fence.until_told().await, "one");
        fence.forget_told();
        assert_eq!(*fence.own().borrow(), None);
    }
}
