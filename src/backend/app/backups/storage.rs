//! Stores small, whole objects in an S3-compatible bucket or a directory.
//!
//! This module must not know what the objects contain. Every operation has a timeout, and its caller decides about retries.

mod bucket;
mod credentials;
mod directory;
mod error;
#[cfg(feature = "fuzzing")]
pub(crate) mod fuzzing;
#[cfg(test)]
mod tests;
mod xml;

use std::fmt;
use std::path::Path;
use std::sync::Arc;

use bytes::Bytes;

use crate::config::{BackupLocation, BackupTarget, OutboundProxy};
use bucket::Bucket;
use directory::Directory;
pub use error::StorageError;

/// The objects of a backup target. Clones share their connections and threads.
#[derive(Clone)]
pub struct Storage(Backend);

#[derive(Clone)]
enum Backend {
    Bucket(Arc<Bucket>),
    Directory(Directory),
}

/// One level of a target: the last parts of the names, sorted.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Listing {
    /// The objects.
    pub objects: Vec<String>,
    /// Some servers still list a directory after its last object was deleted.
    pub directories: Vec<String>,
}

impl Storage {
    /// Sends no request: [`Storage::check`] finds out whether the target works.
    pub fn open(target: &BackupTarget, proxy: Option<&OutboundProxy>) -> Result<Self, StorageError> {
        match &target.location {
            BackupLocation::Directory(path) => Ok(Self::in_directory(path)),
            BackupLocation::Bucket(location) => {
                Ok(Self(Backend::Bucket(Arc::new(Bucket::open(location, proxy)?))))
            }
        }
    }

    /// The first write creates the directory. Until then, reads fail.
    pub fn in_directory(path: &Path) -> Self {
        Self(Backend::Directory(Directory::new(path)))
    }

    /// Creates or replaces an object, atomically and durably. After a timeout, the write may still take effect.
    pub async fn put(&self, name: &str, bytes: Bytes) -> Result<(), StorageError> {
        check_name(name)?;
        let result = match &self.0 {
            _ if bytes.len() > MAX_OBJECT_BYTES => Err(StorageError::too_large()),
            Backend::Bucket(bucket) => bucket.put(name, bytes).await,
            Backend::Directory(directory) => directory.put(name, bytes).await,
        };
        result.map_err(|error| self.locate(&error, "write", name))
    }

    /// Returns `None` only if the target exists, and does not have the object.
    pub async fn get(&self, name: &str) -> Result<Option<Bytes>, StorageError> {
        check_name(name)?;
        let result = match &self.0 {
            Backend::Bucket(bucket) => bucket.get(name).await,
            Backend::Directory(directory) => directory.get(name).await,
        };
        result.map_err(|error| self.locate(&error, "read", name))
    }

    /// Lists a directory such as `a/b`, or the top level for an empty name.
    pub async fn list(&self, directory: &str) -> Result<Listing, StorageError> {
        let name = directory.trim_end_matches('/');
        if !name.is_empty() {
            check_name(name)?;
        }

        let result = match &self.0 {
            Backend::Bucket(bucket) => bucket.list(name).await,
            Backend::Directory(directory) => directory.list(name).await,
        };
        let mut listing = result.map_err(|error| self.locate(&error, "list", name))?;

        for names in [&mut listing.objects, &mut listing.directories] {
            names.retain(|name| is_valid_part(name));
            names.sort_unstable();
            names.dedup();
        }
        Ok(listing)
    }

    /// Deletes an object, if it exists.
    pub async fn delete(&self, name: &str) -> Result<(), StorageError> {
        check_name(name)?;
        let result = match &self.0 {
            Backend::Bucket(bucket) => bucket.delete(name).await,
            Backend::Directory(directory) => directory.delete(name).await,
        };
        result.map_err(|error| self.locate(&error, "delete", name))
    }

    /// Writes, reads, lists and deletes a probe.
    pub async fn check(&self) -> Result<(), StorageError> {
        let name = random_name("probe-")?;
        let content = Bytes::from(name.clone());
        match &self.0 {
            // A write would create a mistyped bucket on some servers, or leave a probe that cannot be deleted.
            Backend::Bucket(bucket) => {
                bucket.delete(&name).await.map_err(|error| self.locate(&error, "use", ""))?;
            }
            Backend::Directory(directory) => {
                directory.delete_abandoned_files().await.map_err(|error| self.locate(&error, "list", ""))?;
            }
        }

        self.put(&name, content.clone()).await?;
        let read = self.get(&name).await;
        let listing = self.list("").await;
        self.delete(&name).await?;

        if read? == Some(content) && listing?.objects.contains(&name) {
            return Ok(());
        }
        Err(StorageError::permanent(format!(
            "{self} does not return or list an object that it has just stored: use storage with read-after-write consistency"
        )))
    }

    fn locate(&self, error: &StorageError, verb: &str, name: &str) -> StorageError {
        error.with_context(&format!("cannot {verb} {}/{name}", self.to_string().trim_end_matches('/')))
    }
}

impl fmt::Display for Storage {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match &self.0 {
            Backend::Bucket(bucket) => f.write_str(&bucket.location()),
            Backend::Directory(directory) => write!(f, "{}", directory.root.display()),
        }
    }
}

impl fmt::Debug for Storage {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "Storage({self})")
    }
}

fn check_name(name: &str) -> Result<(), StorageError> {
    if name.split('/').all(is_valid_part) {
        return Ok(());
    }
    Err(StorageError::permanent(format!("{name:?} is not the name of a backup object")))
}

/// Excludes names that lead out of the target, temporary files, and what file systems add.
fn is_valid_part(part: &str) -> bool {
    !matches!(part, "" | "lost+found")
        && !part.starts_with('.')
        && !part.contains(|c: char| c == '/' || c.is_control())
}

fn random_name(prefix: &str) -> Result<String, StorageError> {
    let mut random = [0; 8];
    aws_lc_rs::rand::fill(&mut random)
        .map_err(|_| StorageError::transient("the random number generator failed"))?;
    Ok(format!("{prefix}{:016x}", u64::from_le_bytes(random)))
}

const MAX_OBJECT_BYTES: usize = 16 << 20;
