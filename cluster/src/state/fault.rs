//! Errors of the state database, and the position up to which it is durable.

use std::io;
use std::sync::Arc;

use super::image::State;
use super::meta::LogPosition;

/// The state database can no longer be written. The node must stop: after a failed write the content of the
/// disk is unknown, so there is no retry. A restart reads and checks everything.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("state database: {what}")]
pub struct Fault {
    what: Arc<str>,
}

impl Fault {
    pub(super) fn new(what: impl AsRef<str>) -> Self {
        Self { what: what.as_ref().into() }
    }

    pub(super) fn io(doing: &str, error: &io::Error) -> Self {
        Self::new(format!("{doing}: {error}"))
    }
}

/// Stored bytes differ from what was written; says how that was noticed.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("damaged: {0}")]
pub(crate) struct Damage(pub(super) String);

impl Damage {
    pub(super) fn new(what: impl Into<String>) -> Self {
        Self(what.into())
    }
}

impl From<io::Error> for Damage {
    fn from(error: io::Error) -> Self {
        Self(error.to_string())
    }
}

/// The position up to which the state database is durable.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Durability {
    /// Everything up to this entry survives a power failure. The log may be purged up to here, and no further
    /// than the newest snapshot.
    pub durable: Option<LogPosition>,
    // `State::brought` at that entry.
    pub(super) brought: u64,
    // `Rows::superseded_bytes` at that entry.
    superseded_bytes: u64,
    /// Set once, when writing has failed; the node must stop.
    pub fault: Option<Fault>,
}

impl Durability {
    pub(super) fn of(state: &State) -> Self {
        let mut durability = Self::default();
        durability.reach(state);
        durability
    }

    /// Records that `state` is durable now.
    pub(super) fn reach(&mut self, state: &State) {
        (self.durable, self.brought) = (state.applied(), state.brought);
        self.superseded_bytes = state.rows.superseded_bytes();
    }

    /// About the length of the leaves that a later state has replaced, and that the state database keeps in memory to find the
    /// changes.
    pub(super) fn retained_bytes(&self, later: &State) -> u64 {
        later.rows.superseded_bytes().saturating_sub(self.superseded_bytes)
    }
}
