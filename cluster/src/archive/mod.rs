//! Writes, reads and verifies backups: files and the rows of one revision, in a sealed stream.
//!
//! ```text
//! magic 8, version u8, header length u32, header, wrapped key length u16, wrapped key, CRC u32 of all that
//! a sealed stream (`seal::stream`), in which:
//!   file: 2, name length u32, length of the bytes u32, name, bytes
//!   row:  1, key length u32, length of the rest u32, key, revision u64, value
//!   end:  0, number of rows u64, digest of the rows u128, from version 2 on number of files u64; then the end
//! ```
//! Numbers are little endian. All files precede the first row, and rows are sorted by key. Version 2 has files; a
//! backup without files is written in version 1, so that older releases can read it.
//!
//! This module must not know where a backup is stored, HTTP, or what a row or a file means.
//!
//! # Why
//!
//! - **A backup is made from a view.** A view shows one revision however long it is read, so a backup is consistent and
//!   delays no other request. It holds only current rows: history and remembered requests belong to the cluster that
//!   made them.
//! - **Each backup has its own key**, wrapped like the data keys of a folder: the key-encryption key opens it on any
//!   machine, and no other key does. The associated data of the wrapped key is the hash of the header, so a backup
//!   opens neither with a changed header nor with the header of another backup.
//! - **The header is plaintext**, because an operator has to find the right file without a key. It states the cluster,
//!   the time and the revision, and has no personal data.
//! - **Files come first**, so that a reader of the rows can already use the files. They are stored as `Blobs` returns
//!   them, without the seal of the node that had them.
//! - **Each block is sealed with its number, and the last is marked** (`seal::stream`): a block that was changed, cut,
//!   moved or left out does not open. The end repeats the number of rows and files, to detect bugs of Conclave.

pub(crate) mod format;
mod object;
mod reader;
mod writer;

#[cfg(test)]
mod tests;

use std::{fmt, io};

pub use format::Header;
pub use object::{open_object, seal_object};
pub use reader::{Archive, Contents, read_header, verify};
pub use writer::{Origin, Part, write};

use crate::seal::WrapError;

/// A file beside the rows.
#[derive(Clone, PartialEq, Eq)]
pub struct ArchivedFile {
    /// Its name, as in [`crate::Blobs`]. The code that writes the file checks that the name is valid.
    pub name: String,
    /// Its content.
    pub bytes: Vec<u8>,
}

impl fmt::Debug for ArchivedFile {
    /// Without the bytes, which may be secret.
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("ArchivedFile").field("name", &self.name).finish_non_exhaustive()
    }
}

/// Why a backup cannot be used.
#[derive(Debug, thiserror::Error)]
pub enum ArchiveError {
    /// The file does not begin like a backup.
    #[error("this is not a backup")]
    NotABackup,
    /// Written by a newer release.
    #[error(
        "the backup has format {found}, and this binary supports formats up to {known}: use a newer release"
    )]
    NewerFormat {
        /// The format of the backup.
        found: u8,
        /// The newest format that this program knows.
        known: u8,
    },
    /// The backup's key is wrapped with a key-encryption key that is not available. The backup itself may be intact.
    #[error("the backup is encrypted with key {id}: use the key file that contains that key")]
    WrongKey {
        /// The name of that key.
        id: String,
    },
    /// The content differs from what was written.
    #[error("the backup is damaged: {0}")]
    Damaged(String),
    /// It could not be read.
    #[error("the backup cannot be read: {0}")]
    Io(io::Error),
}

impl ArchiveError {
    fn damaged(what: impl Into<String>) -> Self {
        Self::Damaged(what.into())
    }

    /// Classifies an error of reading `what`: some I/O errors mean that the content is damaged.
    fn reading(what: &str, error: io::Error) -> Self {
        if error.kind() == io::ErrorKind::InvalidData {
            Self::Damaged(what.to_owned())
        } else if error.kind() == io::ErrorKind::UnexpectedEof {
            Self::Damaged(format!("it is truncated in {what}"))
        } else {
            Self::Io(error)
        }
    }

    fn wrapped(error: &WrapError) -> Self {
        match error {
            WrapError::UnknownKey { id } => Self::WrongKey { id: id.clone() },
            WrapError::Damaged | WrapError::NoRandomness => Self::damaged("its header"),
        }
    }
}
