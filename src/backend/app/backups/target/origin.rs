//! Tells an operator which cluster has written a history, because its ID says nothing on the day of a restore.

use std::fmt;

use conclave_cluster::state::View;
use conclave_cluster::{ClusterId, LogTime};
use serde::{Deserialize, Serialize};

use crate::clock::rfc3339;
use crate::domain::AccountId;
use crate::domain::audit::{self, Trail};

/// Stored in heads: no field can be added. Empty for a history that only release 0.6.0 has written.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct HistoryOrigin {
    pub url: Option<String>,
    pub restored_from: Option<Predecessor>,
}

/// The cluster that a restore or a recovery has continued.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Predecessor {
    pub cluster: ClusterId,
    /// The time of the restore.
    pub at: LogTime,
}

impl Predecessor {
    /// Reads it from the cluster's audit log. The record leaves the rows some day, so each head passes the result on.
    pub(super) fn find(rows: &View) -> Option<Self> {
        let records = audit::list(rows, AccountId::CLUSTER, Trail::Acts, 0, usize::MAX).ok()?;
        let record =
            records.iter().rfind(|it| ["cluster.restore", "cluster.recover"].contains(&&*it.action))?;

        let cluster = record.detail.split([' ', ',', ';']).find_map(|word| word.parse().ok())?;
        Some(Self { cluster, at: LogTime(record.at.0) })
    }
}

impl fmt::Display for Predecessor {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "restored from cluster {} at {}", self.cluster, rfc3339(self.at))
    }
}
