//! Reports of the nodes about themselves, for operators.

use reqwest::Method;
use serde::Deserialize;

use super::{Answer, Call, Client, Read};
use crate::call::answer;
use crate::path::Target;
use crate::proof::Proof;
use crate::secret::Secret;

/// The reports of the nodes.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
pub struct Reports {
    /// The node that collected the reports.
    pub node: u64,
    /// One report for each member.
    pub reports: Vec<NodeReport>,
}

/// The report of a node. If the node did not answer, it contains only the node's id and the reason.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
pub struct NodeReport {
    /// The id of the node.
    pub node: u64,
    /// Why there is no report, if the node did not answer.
    pub silent: Option<String>,
    /// The time until the node answered, in milliseconds.
    pub round_trip_ms: u64,
    /// How far its clock is ahead of that of the collecting node, in milliseconds; negative if it is behind.
    pub clock_ahead_ms: Option<i64>,
    /// The release of the node.
    pub version: Option<String>,
    /// Seconds since it was started.
    pub uptime_s: Option<u64>,
    /// Index of the last log entry that the node has applied.
    pub applied: Option<u64>,
    /// Revision of the last command that the node has applied.
    pub revision: Option<u64>,
    /// Digest of the whole state at that revision, in hex: equal on all nodes.
    pub digest: Option<String>,
    /// The duration of the last sync of its log, in microseconds.
    pub sync_us: Option<u64>,
    /// Free bytes on its disk.
    pub disk_free_bytes: Option<u64>,
    /// Bytes of its data.
    pub disk_used_bytes: Option<u64>,
    /// The limit of open files and connections of its process.
    pub open_files: Option<u64>,
}

impl Client {
    /// Returns the reports of all nodes; the answering node collects them.
    pub fn node_reports(&self, operator_token: impl Into<Secret<String>>) -> Call<Answer<Reports>, Read> {
        let proof = Proof::Token(operator_token.into());
        Call::reading(self, &proof, Method::GET, Target::new("/v1/cluster/reports"), answer)
    }
}
