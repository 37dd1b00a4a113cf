//! The interface of a replicated state machine.

use bytes::Bytes;
use serde::{Deserialize, Serialize};

use crate::clock::LogTime;
use crate::fence::Roster;
use crate::leases::{LeaseChange, LeaseRoster};
use crate::state::{Transaction, View};

/// A deterministic state machine over rows.
///
/// Every node applies the same commands in the same order and must end with the same rows and replies.
/// So an implementation uses no clock, randomness, environment, float, I/O, or map with a random order.
pub trait Machine: Send + Sync + 'static {
    /// Decides one command. `at` is the time that the leader has stamped on the entry; `revision` is the position of
    /// this command in the order of all commands (from 1), unique even when an entry contains several.
    ///
    /// A command that the machine cannot decode gets an error as its reply; it is never skipped.
    fn apply(&self, at: LogTime, revision: u64, rows: &mut Transaction<'_>, command: &[u8]) -> Verdict;

    /// The group that a row belongs to, as a part of its key; the state keeps a digest for each group.
    /// `None` for rows outside all groups.
    fn group<'k>(&self, key: &'k [u8]) -> Option<&'k [u8]>;

    /// The newest feature level that this program knows. A level covers all commands and all formats of rows that were
    /// introduced with it or before it. Levels are numbered from 1.
    fn known_level(&self) -> u32 {
        FIRST_LEVEL
    }

    /// The feature level of the rows. It must not decrease. A node whose program does not know the level stops, and
    /// does not start: it would misread rows, and answer commands differently from the other nodes.
    fn level(&self, _rows: &View) -> u32 {
        FIRST_LEVEL
    }

    /// Whether requests with the fingerprint 0 are forgotten early, see [`crate::state::Limits`]: their callers retry
    /// them only for some seconds.
    fn has_brief_requests(&self, _rows: &View) -> bool {
        false
    }

    /// Whether entries without commands forget expired history and requests, each at a revision of its own. Otherwise
    /// only commands do, and an idle cluster keeps what a burst has left.
    fn forgets_when_idle(&self, _rows: &View) -> bool {
        false
    }

    /// Whether this reply to a command that changed nothing means "try again later". The request is then not remembered, so
    /// that a retry is decided anew.
    fn is_transient(&self, _reply: &[u8]) -> bool {
        false
    }

    /// Whether a command only deletes or revokes. A leader whose disk is nearly full accepts no others.
    fn frees_space(&self, _command: &[u8]) -> bool {
        false
    }

    /// The kind of a command and its group, for the node's log: without any data of users.
    fn describe(&self, _command: &[u8]) -> String {
        String::new()
    }

    /// The removed nodes and the certificates that the rows record; `None` if they cannot be read. Called before the
    /// node listens, and at each [`crate::Cluster::follow_roster`].
    fn roster(&self, _rows: &View) -> Option<Roster> {
        Some(Roster::default())
    }

    /// The holders of read leases; `None` if they cannot be read: then no read is local, and nothing settles. Called for
    /// each entry and each read.
    fn lease_roster(&self, _rows: &View) -> Option<LeaseRoster> {
        Some(LeaseRoster::default())
    }

    /// The revision of the latest command that must settle before it is acknowledged; 0 if there is none. It is never
    /// above the revision of the rows.
    fn waiting_revision(&self, _rows: &View) -> u64 {
        0
    }

    /// The command that does [`LeaseRoster::apply`]. It waits, and counts for [`Machine::frees_space`].
    fn encode_lease_change(&self, _change: LeaseChange) -> Option<Bytes> {
        None
    }
}

/// The level of a machine that has never changed.
pub(crate) const FIRST_LEVEL: u32 = 1;

/// The data is of a level that this program does not know.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
#[error(
    "this data was written by a newer release (feature level {found}; this binary supports {known}): start the \
     newer release again"
)]
pub struct NewerLevel {
    /// The level of the data.
    pub found: u32,
    /// The newest level that this program knows.
    pub known: u32,
}

impl NewerLevel {
    /// Returns an error if the level `found` is newer than the level `known`.
    pub(crate) fn check(found: u32, known: u32) -> Result<(), Self> {
        if found > known { Err(Self { found, known }) } else { Ok(()) }
    }
}

/// The result of a command.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Verdict {
    /// The reply, in the machine's own encoding. It is stored for retries, so it must not contain secrets in plaintext.
    pub reply: Bytes,
    /// Whether the rows written by the transaction are kept; `false` for a refusal.
    pub keep: bool,
    /// Whether the machine recognises a retry of this command by the rows that it has written. Then the request is not
    /// remembered, which saves memory. Ignored for a refusal.
    pub is_idempotent: bool,
}

/// Identifies one request of one caller. A repeated id gets the first reply and changes nothing.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct RequestId(pub [u8; 16]);

/// A command on its way to the log.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Proposal {
    /// The id of the request.
    pub request: RequestId,
    /// Hash of the caller's request. A stored id with another fingerprint is refused with [`Applied::Mismatch`],
    /// because it is a different request with a used id. 0 can have a meaning of its own: see
    /// [`Machine::has_brief_requests`].
    pub fingerprint: u64,
    /// The command in the machine's own encoding; at most [`Proposal::MAX_COMMAND_BYTES`].
    pub command: Bytes,
}

impl Proposal {
    /// The longest command, in bytes. An HTTP body is at most 64 KiB; the rest is room for what the
    /// front end adds.
    pub const MAX_COMMAND_BYTES: usize = 256 * 1024;
}

/// The result of a proposal.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Applied {
    /// Decided at `revision`. With `replayed`, an earlier proposal with this id was decided there, and this one changed
    /// nothing.
    Done { revision: u64, at: LogTime, reply: Bytes, replayed: bool },
    /// The id was used before for another request.
    Mismatch,
}
