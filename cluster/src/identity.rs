//! The ids of nodes and clusters, and their DNS names in certificates.

use std::fmt;
use std::str::FromStr;

use serde::{Deserialize, Serialize};
use uuid::Uuid;

/// The number of a node within its cluster, from 1. It is never used again, not even after the node was
/// removed: a node that lost its disk joins under a new one.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[serde(transparent)]
pub struct NodeId(pub u64);

impl fmt::Display for NodeId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.0.fmt(f)
    }
}

/// Identifies one cluster for ever. Nodes of different clusters refuse to talk to each other.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[serde(transparent)]
pub struct ClusterId(pub Uuid);

impl ClusterId {
    /// A new id from 16 random bytes.
    #[must_use]
    pub fn from_random(bytes: [u8; 16]) -> Self {
        Self(uuid::Builder::from_random_bytes(bytes).into_uuid())
    }

    /// The DNS name that the certificate of this one node carries.
    #[must_use]
    pub fn node_name(&self, node: NodeId) -> String {
        format!("node-{node}.{}.{DOMAIN}", self.0.as_hyphenated())
    }

    /// The DNS name in the certificate of every node. A node that joins checks this name, because it only
    /// knows the addresses of its peers.
    #[must_use]
    pub fn member_name(&self) -> String {
        format!("member.{}.{DOMAIN}", self.0.as_hyphenated())
    }

    /// The DNS name in the certificate of a candidate: a machine that may request to become a node.
    #[must_use]
    pub fn candidate_name(&self) -> String {
        format!("candidate.{}.{DOMAIN}", self.0.as_hyphenated())
    }

    /// The DNS name with which a member of another cluster proves that it holds the authority of this one. No node
    /// certificate has it.
    #[must_use]
    pub fn successor_name(&self) -> String {
        format!("successor.{}.{DOMAIN}", self.0.as_hyphenated())
    }
}

impl fmt::Display for ClusterId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.0.as_hyphenated().fmt(f)
    }
}

impl FromStr for ClusterId {
    type Err = uuid::Error;

    fn from_str(text: &str) -> Result<Self, Self::Err> {
        Uuid::parse_str(text).map(Self)
    }
}

/// Which node of which cluster a data folder belongs to.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Identity {
    /// The cluster.
    pub cluster: ClusterId,
    /// The node within it.
    pub node: NodeId,
}

/// The `.internal` domain is reserved for private use, so these names never mean a public host.
const DOMAIN: &str = "conclave.internal";

/// How others reach a node.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Member {
    /// Host and port on which its peers reach it.
    pub peer_addr: String,
    /// The base URL of its HTTP API, as clients should see it.
    pub api_url: String,
}
