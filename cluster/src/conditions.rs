//! What can be wrong with a node that still runs.

use serde::{Deserialize, Serialize};

/// A problem that a node reports about itself.
///
/// Sent between nodes: new variants are added at the end only.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Condition {
    /// Its disk hangs, or is so slow that writes time out.
    DiskStalled,
    /// Its disk is nearly full.
    DiskFull,
    /// Nothing reads its log output.
    LogOutputBlocked,
    /// It has had no contact with a quorum for several election timeouts.
    QuorumLost,
}

impl Condition {
    /// All conditions, the most serious first.
    pub const ALL: [Self; 4] = [Self::DiskStalled, Self::QuorumLost, Self::DiskFull, Self::LogOutputBlocked];

    /// The name in APIs and metrics.
    #[must_use]
    pub const fn name(self) -> &'static str {
        match self {
            Self::DiskStalled => "disk_stalled",
            Self::DiskFull => "disk_full",
            Self::LogOutputBlocked => "log_output_blocked",
            Self::QuorumLost => "quorum_lost",
        }
    }

    /// What it says about a node, as in "node 2 has a stalled disk".
    #[must_use]
    pub const fn describe(self) -> &'static str {
        match self {
            Self::DiskStalled => "has a stalled disk",
            Self::DiskFull => "has a nearly full disk",
            Self::LogOutputBlocked => "cannot write its log output",
            Self::QuorumLost => "has no quorum",
        }
    }

    const fn bit(self) -> u32 {
        1 << self as u32
    }
}

/// Why a running node is not ready for clients.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Unready {
    /// It has this condition.
    Sick(Condition),
    /// The voters that can sync their disks are no quorum.
    CannotCommit,
}

/// The conditions of a node. They are bits, so that a release can decode those of a later one.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Conditions(u32);

impl Conditions {
    /// Whether the node has this condition.
    #[must_use]
    pub const fn contains(self, condition: Condition) -> bool {
        self.0 & condition.bit() != 0
    }

    /// Whether nothing is wrong.
    #[must_use]
    pub const fn is_empty(self) -> bool {
        self.0 == 0
    }

    /// The conditions, the most serious first.
    pub fn iter(self) -> impl Iterator<Item = Condition> {
        Condition::ALL.into_iter().filter(move |condition| self.contains(*condition))
    }

    /// Adds or removes a condition. Returns whether that is a change.
    pub(crate) fn set(&mut self, condition: Condition, is_present: bool) -> bool {
        let is_change = self.contains(condition) != is_present;
        if is_change {
            self.0 ^= condition.bit();
        }
        is_change
    }
}
