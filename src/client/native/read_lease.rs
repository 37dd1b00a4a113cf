//! Read leases, with which nodes check permissions and tokens without a round trip.

use reqwest::Method;
use serde::Deserialize;

use super::{Answer, Call, Client, Read, Write};
use crate::call::answer;
use crate::path::Target;
use crate::proof::Proof;
use crate::secret::Secret;

/// The read leases of a cluster.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
#[non_exhaustive]
pub struct ReadLease {
    /// Whether nodes get read leases.
    pub enabled: bool,
    /// The length of a lease, if they are enabled.
    pub length_ms: Option<u32>,
    /// The nodes that a revocation waits for.
    pub holders: Vec<ReadLeaseHolder>,
    /// Whether the responding node has a valid lease now.
    pub is_valid: bool,
}

/// A node with a read lease.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize)]
#[non_exhaustive]
pub struct ReadLeaseHolder {
    /// The node ID.
    pub node: u64,
    /// The length of its lease.
    pub length_ms: u32,
    /// Whether its lease is ending.
    pub is_leaving: bool,
}

impl Client {
    /// Shows the length and the holders of read leases.
    pub fn read_lease(&self, operator_token: impl Into<Secret<String>>) -> Call<Answer<ReadLease>, Read> {
        Call::reading(self, &Proof::Token(operator_token.into()), Method::GET, Target::new(PATH), answer)
    }

    /// Sets the length of read leases, from 100 to 2000 ms. `None` turns them off.
    pub fn set_read_lease(
        &self,
        operator_token: impl Into<Secret<String>>,
        length_ms: Option<u32>,
    ) -> Call<Answer<ReadLease>, Write> {
        let body = serde_json::json!({"enabled": length_ms.is_some(), "length_ms": length_ms});
        Call::writing(self, &Proof::Token(operator_token.into()), Method::PUT, Target::new(PATH), answer)
            .json(&body)
    }
}

const PATH: &str = "/v1/cluster/read-lease";
