//! Knows where the members are.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, PoisonError};

use crate::identity::{Member, NodeId};
use crate::network::Peer;

/// The current addresses of the members. openraft keeps a connection when a member's address changes, so a connection
/// looks up the address here for each request.
///
/// The membership can record a new address only once there is a leader. When all members have moved, there is none
/// before they reach each other. So an address at which a member has answered takes precedence over the one in the
/// membership.
#[derive(Clone, Default)]
pub(crate) struct AddressBook(Arc<Mutex<BTreeMap<u64, Addresses>>>);

struct Addresses {
    /// The address in the membership.
    listed: String,
    /// The address to try first.
    first: String,
    /// The address to try when the first one fails.
    second: Option<String>,
}

impl AddressBook {
    /// Takes the addresses from the membership. A changed one replaces those that were found before.
    pub(crate) fn learn<'m>(&self, members: impl Iterator<Item = (&'m u64, &'m Member)>) {
        let mut book = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        for (id, member) in members {
            let listed = &member.peer_addr;
            if book.get(id).is_none_or(|known| known.listed != *listed) {
                let addresses = Addresses { listed: listed.clone(), first: listed.clone(), second: None };
                book.insert(*id, addresses);
            }
        }
    }

    /// Records that the node has answered at `addr`.
    pub(crate) fn find(&self, node: NodeId, addr: &str) {
        let mut book = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        if let Some(known) = book.get_mut(&node.0).filter(|known| known.first != addr) {
            known.second = Some(std::mem::replace(&mut known.first, addr.to_owned()));
        }
    }

    /// Records that the node was not reached at `addr`: its other address is next.
    pub(super) fn fail(&self, node: u64, addr: &str) {
        let mut book = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        if let Some(Addresses { first, second: Some(second), .. }) = book.get_mut(&node)
            && *first == *addr
        {
            std::mem::swap(first, second);
        }
    }

    /// The address of a node; `otherwise` when it is not in the book.
    pub(crate) fn peer(&self, node: NodeId, otherwise: &str) -> Peer {
        let book = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        let addr = book.get(&node.0).map_or(otherwise, |known| known.first.as_str()).to_owned();
        Peer { node: Some(node), addr }
    }
}
