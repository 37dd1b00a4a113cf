//! The status of the continuous backup, for operators.

use std::time::SystemTime;

use reqwest::Method;
use serde::Deserialize;

use super::{Answer, Call, Client, Read};
use crate::call::answer;
use crate::path::Target;
use crate::proof::Proof;
use crate::secret::Secret;
use crate::wire;

/// The status of the continuous backup.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
#[non_exhaustive]
pub struct BackupStatus {
    /// `None` without a `backup_target`, and in a test copy.
    pub target: Option<BackupTarget>,
}

/// The state of a backup target.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
#[non_exhaustive]
pub struct BackupTarget {
    /// The bucket or directory.
    pub location: String,
    /// `ok`, `warn` or `fail`.
    pub health: String,
    /// The age of the oldest change that is not stored, or 0. Without `newest`, more may be lost.
    pub unstored_age_ms: u64,
    pub oldest: Option<BackupPoint>,
    pub newest: Option<BackupPoint>,
    /// The target has every change that was acknowledged before this time.
    #[serde(default, deserialize_with = "wire::maybe_time")]
    pub complete_at: Option<SystemTime>,
    pub last_full_backup: Option<FullBackup>,
    pub last_gap: Option<BackupGap>,
    /// The cause of the current failure.
    pub error: Option<String>,
    /// `None` before the node's first check, and from earlier releases.
    pub restore_check: Option<RestoreCheck>,
}

/// A node's last attempt to plan a restore, and to read from the target.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
#[non_exhaustive]
pub struct RestoreCheck {
    #[serde(deserialize_with = "wire::time")]
    pub checked_at: SystemTime,
    pub restorable: bool,
    /// What this node or another one has found.
    pub problem: Option<String>,
}

/// A point that can be restored.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize)]
#[non_exhaustive]
pub struct BackupPoint {
    pub revision: u64,
    #[serde(deserialize_with = "wire::time")]
    pub at: SystemTime,
}

/// A full backup in a target.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize)]
#[non_exhaustive]
pub struct FullBackup {
    pub revision: u64,
    #[serde(deserialize_with = "wire::time")]
    pub created_at: SystemTime,
    pub size_bytes: u64,
}

/// A period in which no point can be restored.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize)]
#[non_exhaustive]
pub struct BackupGap {
    #[serde(deserialize_with = "wire::time")]
    pub since: SystemTime,
    /// `None` until a full backup closes it.
    #[serde(default, deserialize_with = "wire::maybe_time")]
    pub until: Option<SystemTime>,
}

impl Client {
    /// Shows how much a loss of all nodes would lose now.
    pub fn backup_status(
        &self,
        operator_token: impl Into<Secret<String>>,
    ) -> Call<Answer<BackupStatus>, Read> {
        let proof = Proof::Token(operator_token.into());
        Call::reading(self, &proof, Method::GET, Target::new("/v1/cluster/backup-target"), answer)
    }
}
