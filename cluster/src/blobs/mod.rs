//! Stores sealed files beside the state, by name, for data that is too old to be kept in memory.
//!
//! ```text
//! history/123456789012/a/0000002a         version u8, sealed message (see `seal::data_key`)
//! history/123456789012/a/0000002arotten   a damaged file
//! history/123456789012.lost               files whose key was lost
//! history/file.new                        a file that is being written
//! history.dek                             the key of all files, wrapped
//! ```
//!
//! This module must not know what a file contains, nor which files a node should have.
//!
//! # Why
//!
//! - **Damage costs files, but never prevents a start.** Other nodes usually have the same files. So a damaged file is
//!   set aside, and without their key all files are: the node notices what is missing, and copies it again.
//! - **Damaged files are kept.** There may be no other copy: in a cluster of one node, or after a recovery. The disk
//!   may read the file the next time, and a lost key may be found.
//! - **The key is stored beside the folder.** Recovering a cluster from one node gives that node a new identity, for
//!   which its keys are wrapped. So the key is replaced with the other parts of the data folder, and no file moves.
//! - **One file is written at a time.** Otherwise two writers of the same file would mix its bytes, and many writers at
//!   once would delay the syncs of the log.

mod folder;
#[cfg(test)]
mod tests;

use std::fmt;
use std::io;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

pub(crate) use folder::take_over;

use crate::seal::{DataKey, DataKeyError, NotOpened, Vault};

/// Sealed files of this node, by name. Clones share the same files. All calls block: do not call them on a runtime worker.
///
/// A name is like `123456789012/a/0000002a`: lower-case letters and digits, and at most two folders.
#[derive(Clone, Debug)]
pub struct Blobs(Arc<Inner>);

#[derive(Debug)]
struct Inner {
    device: Box<dyn BlobDevice>,
    /// Whether the files are closed. Locked while a file is written or removed.
    is_closed: Mutex<bool>,
}

/// The storage of the files.
pub(crate) trait BlobDevice: fmt::Debug + Send + Sync {
    /// The key that seals the files; created if there is none.
    fn key(&self) -> io::Result<Arc<DataKey>>;

    /// The bytes of a file, damaged or not; `None` if there is no file.
    fn read(&self, name: &str) -> io::Result<Option<Vec<u8>>>;

    /// Whether the disk has room for another file.
    fn has_room(&self, _frees_space: bool) -> bool {
        true
    }

    /// Writes a file, or replaces it; durable when this returns. After a power failure, either the old or the new file
    /// exists.
    fn write(&self, name: &str, sealed: &[u8]) -> io::Result<()>;

    /// The names of the files below a folder, sorted. An empty `folder` means all folders.
    fn names(&self, folder: &str) -> io::Result<Vec<String>>;

    /// Removes a file; durable when this returns. Does nothing if there is no file.
    fn remove(&self, name: &str) -> io::Result<()>;

    /// Moves a damaged file out of the way. Keeps the file if the device can.
    fn set_aside(&self, name: &str) -> io::Result<()> {
        self.remove(name)
    }

    /// Bytes of all files.
    fn bytes(&self) -> u64;
}

impl Blobs {
    /// Opens the files of a data folder. If their key is lost, they are set aside.
    pub(crate) fn open(vault: &Arc<Vault>) -> Result<Self, DataKeyError> {
        Ok(Self::on(folder::Folder::open(vault)?))
    }

    pub(crate) fn on(device: impl BlobDevice + 'static) -> Self {
        Self(Arc::new(Inner { device: Box::new(device), is_closed: Mutex::new(false) }))
    }

    /// Writes a file, or replaces it. It is durable when this returns.
    ///
    /// # Errors
    /// When the disk fails or is nearly full, or the node has stopped. Then either the old or the new file exists.
    pub fn put(&self, name: &str, bytes: &[u8]) -> io::Result<()> {
        self.write(name, bytes, false)
    }

    /// As [`Blobs::put`], for a file that takes the place of rows or of a longer file. It may use the disk's reserve.
    ///
    /// # Errors
    /// As [`Blobs::put`].
    pub fn put_to_free_space(&self, name: &str, bytes: &[u8]) -> io::Result<()> {
        self.write(name, bytes, true)
    }

    fn write(&self, name: &str, bytes: &[u8], frees_space: bool) -> io::Result<()> {
        check(name, MAX_PARTS)?;
        let _writing = self.0.hold()?;
        if !self.0.device.has_room(frees_space) {
            return Err(io::Error::new(io::ErrorKind::StorageFull, "the disk is nearly full"));
        }
        let sealed = self.0.device.key()?.seal(name.as_bytes(), bytes)?;
        self.0.device.write(name, &[&[VERSION][..], &sealed].concat())
    }

    /// The content of a file; `None` if there is no file, or it is damaged: then it is set aside, to be copied again.
    ///
    /// # Errors
    /// When the disk fails. The file may still be intact.
    pub fn get(&self, name: &str) -> io::Result<Option<Vec<u8>>> {
        check(name, MAX_PARTS)?;
        if let Ok(found) = self.0.read(name)? {
            return Ok(found);
        }
        let _writing = self.0.hold()?;
        // It may have been replaced since.
        if let Ok(found) = self.0.read(name)? {
            return Ok(found);
        }
        tracing::warn!(file = name, "an audit archive file is damaged and was moved aside");
        self.0.device.set_aside(name)?;
        Ok(None)
    }

    /// The full names of the files below a folder (`123456789012/a`), sorted. An empty name means all folders.
    ///
    /// # Errors
    /// When the disk fails.
    pub fn names(&self, folder: &str) -> io::Result<Vec<String>> {
        if !folder.is_empty() {
            check(folder, MAX_PARTS - 1)?;
        }
        self.0.device.names(folder)
    }

    /// Removes a file; does nothing if there is none.
    ///
    /// # Errors
    /// When the disk fails, or the node has stopped.
    pub fn remove(&self, name: &str) -> io::Result<()> {
        check(name, MAX_PARTS)?;
        let _writing = self.0.hold()?;
        self.0.device.remove(name)
    }

    /// Bytes of all files; 0 once they are closed. The first call measures each file.
    pub(crate) fn bytes(&self) -> u64 {
        // The holder of this lock may wait for the disk; the caller of this function must not wait.
        let is_closed = self.0.is_closed.try_lock().is_ok_and(|is_closed| *is_closed);
        if is_closed { 0 } else { self.0.device.bytes() }
    }

    /// Waits for the write in progress, and closes the files. Nothing is written or removed afterwards.
    pub(crate) fn close(&self) {
        *self.0.is_closed.lock().unwrap_or_else(PoisonError::into_inner) = true;
    }
}

impl Inner {
    fn hold(&self) -> io::Result<MutexGuard<'_, bool>> {
        let is_closed = self.is_closed.lock().unwrap_or_else(PoisonError::into_inner);
        if *is_closed { Err(io::Error::other("this node has stopped")) } else { Ok(is_closed) }
    }

    fn read(&self, name: &str) -> io::Result<Result<Option<Vec<u8>>, NotOpened>> {
        let Some(bytes) = self.device.read(name)? else { return Ok(Ok(None)) };
        let Some((&VERSION, sealed)) = bytes.split_first() else { return Ok(Err(NotOpened)) };
        Ok(self.device.key()?.open(name.as_bytes(), sealed).map(Some))
    }
}

/// Refuses invalid names, because names become paths.
fn check(name: &str, most_parts: usize) -> io::Result<()> {
    if name.split('/').all(is_part) && name.split('/').count() <= most_parts {
        return Ok(());
    }
    Err(io::Error::new(io::ErrorKind::InvalidInput, format!("{name:?} is not a valid file name")))
}

fn is_part(part: &str) -> bool {
    !part.is_empty() && part.bytes().all(|byte| byte.is_ascii_lowercase() || byte.is_ascii_digit())
}

const VERSION: u8 = 1;
const MAX_PARTS: usize = 3;
