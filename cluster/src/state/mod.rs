//! Keeps the rows of the state machine: for reads and for writes of commands, with their history, their digest,
//! and the state database on the disk.
//!
//! [`State`] is the whole state at one position of the log: a value that is cheap to clone. Applying an entry
//! makes the next one. Two states share all data that did not change, so the state database can find the changes
//! by itself. Reads get a [`View`].
//!
//! This module must not know Raft's own types, the network, or what a row means.
//!
//! # Why
//!
//! - **A revision counts decided commands, not log entries.** An entry may contain several commands, and each
//!   needs an `ETag` of its own. A repeated or mismatched request decides nothing and uses no revision, so the
//!   digest is a function of the revision.
//! - **A refusal is remembered like a success.** A caller whose reply was lost must get the first answer, and not
//!   a second decision by rows that have changed meanwhile.
//! - **A command that recognises its own retry is not remembered** if it succeeds: see [`crate::Verdict::is_idempotent`].
//! - **Forgetting is part of applying.** Each command removes old history and requests by log time, with bounded
//!   work, so every node forgets the same records at the same revision. When no commands come, the entries that carry
//!   only the time do it. Such an entry then uses a revision too.
//! - **The digest is a wrapping sum of keyed hashes.** Each write updates it in constant time, and the order does
//!   not matter. Its keys are fixed, so it detects damage and bugs, but no attacker who can already write rows.

mod access;
mod apply;
mod copy;
pub(crate) mod fault;
mod files;
mod folder;
mod history;
mod image;
mod journal;
mod key;
mod key_set;
mod leaf;
mod loader;
mod media;
#[cfg(any(test, feature = "testing"))]
mod memory;
mod merge;
pub(crate) mod meta;
mod meter;
pub(crate) mod packs;
mod pair;
mod parallel;
mod reads;
mod record;
mod recovery;
mod replay;
mod requests;
mod row;
mod rows;
mod schedule;
mod segment;
pub(crate) mod snapshot;
mod store;
mod tally;
mod timing;
mod transaction;
mod transfer;
mod view;
mod writer;

#[cfg(test)]
mod tests;

pub use fault::{Durability, Fault};
pub use folder::Folder;
pub use image::{Limits, State};
pub use journal::{Change, Journal, Point};
pub use key_set::KeySet;
#[cfg(any(test, feature = "testing"))]
pub use memory::MemoryDisk;
pub use meta::{LogPosition, Meta};
pub use meter::{ReadMeter, set_read_meter};
pub use reads::{Reads, Recorder};
pub(crate) use record::Record;
pub use record::Space;
pub use recovery::Recovery;
pub use replay::Replay;
pub use row::{Row, RowRef};
pub use snapshot::SnapshotInfo;
pub use store::{Disk, Entry, InstallError, Progress, Store};
#[cfg(any(test, feature = "testing"))]
pub use tally::count_rows_read;
pub use timing::ApplyTimes;
pub use transaction::Transaction;
pub use transfer::{SnapshotReader, SnapshotWriter};
pub use view::{AsOfError, Groups, View};
