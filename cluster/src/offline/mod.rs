//! Works on the data folder of a node that does not run: makes a new cluster from the rows of a backup, or continues
//! a cluster from one node alone, when the majority is lost for ever.
//!
//! This module must not know what a row means, nor where the key-encryption key is.
//!
//! # Why
//!
//! - **Both write a folder that any start can open**: a snapshot, a state database, and a log that begins after
//!   them. There is no second way of starting.
//! - **Both make a new cluster**: new id, new authority. The id is a part of every name in a certificate, so nodes
//!   of the old cluster cannot talk to those of the new one, and two histories that have diverged never meet again.
//! - **The new parts are written aside and moved in by renames**, see `folder::swap`. Before that, the old folder is
//!   unchanged; afterwards, the same command finishes an interrupted replacement. A start refuses a folder in
//!   between, because half a folder would look like an empty one, and the start would found an empty cluster.
//! - **The caller changes the rows, in one transaction at a revision of its own.** Only the owner of the machine
//!   knows which rows belong to the old cluster, and several must change together; a function from row to row could
//!   not do that.

mod recover;
mod seed;

use std::path::PathBuf;

pub use crate::folder::swap::finish;
pub use recover::{LastKnown, Recovered, Stopped};
pub use seed::{SCRATCH_PREFIX, Seed, check_empty, discard_attempt, seed};

use crate::files::FileError;
use crate::folder::FolderError;
use crate::log::disk::LogError;
use crate::pki::PkiError;
use crate::seal::DataKeyError;
use crate::start_error::StartError;

/// Why a restore or recovery failed. The next attempt cleans up what this one has left.
#[derive(Debug, thiserror::Error)]
pub enum OfflineError<E> {
    /// A new cluster needs an empty folder.
    #[error("{}: the directory is not empty: a restore creates a new cluster in an empty data directory", .0.display())]
    NotEmpty(PathBuf),
    /// The node has never been a member, so there is nothing to recover.
    #[error("{}: this node has never been a member of a cluster: there is nothing to recover", .0.display())]
    NeverStarted(PathBuf),
    /// The log, state or certificates of the folder cannot be used.
    #[error(transparent)]
    Start(#[from] StartError),
    /// An entry of the log does not decode.
    #[error("cannot read a Raft log entry: {0}")]
    Entry(std::io::Error),
    /// The state could not be read or written.
    #[error("the state: {0}")]
    State(String),
    /// The rows are invalid, or the caller could not change them.
    #[error(transparent)]
    Rows(E),
}

macro_rules! from_start {
    ($($error:ty)*) => {$(
        impl<E> From<$error> for OfflineError<E> {
            fn from(error: $error) -> Self {
                Self::Start(error.into())
            }
        }
    )*};
}
from_start!(FolderError DataKeyError LogError);

impl<E> From<FileError> for OfflineError<E> {
    fn from(error: FileError) -> Self {
        FolderError::from(error).into()
    }
}

impl<E> From<PkiError> for OfflineError<E> {
    fn from(error: PkiError) -> Self {
        FolderError::from(error).into()
    }
}
