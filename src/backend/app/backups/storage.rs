//! Stores small, whole objects in an S3-compatible bucket or a directory.
//!
//! This module must not know what the objects contain. Every request has a timeout, and is retried within the patience that
//! the caller has chosen.

mod bucket;
mod credentials;
mod directory;
mod error;
#[cfg(feature = "fuzzing")]
pub(crate) mod fuzzing;
mod retries;
#[cfg(test)]
mod tests;
mod xml;

use std::fmt;
use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use futures_util::TryFutureExt;

use crate::config::{BackupLocation, BackupTarget, OutboundProxy};
use bucket::Bucket;
use directory::Directory;
pub use error::StorageError;
pub use retries::OnRetry;
use retries::{Retries, hedge};

/// The objects of a backup target. Clones share their connections and threads.
#[derive(Clone)]
pub struct Storage {
    backend: Backend,
    retries: Retries,
}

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

/// The result of a deletion.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Deletion {
    Done,
    /// A retention policy or a lock of the bucket keeps the object for now.
    Protected,
}

/// The part of a directory that a listing needs. A server may return more.
#[derive(Clone, Copy, Default)]
struct Selection<'n> {
    after: Option<&'n str>,
    is_first_enough: bool,
}

impl Storage {
    /// Sends no request: [`Storage::check`] finds out whether the target works.
    pub fn open(target: &BackupTarget, proxy: Option<&OutboundProxy>) -> Result<Self, StorageError> {
        match &target.location {
            BackupLocation::Directory(path) => Ok(Self::in_directory(path)),
            BackupLocation::Bucket(location) => {
                Ok(Self::new(Backend::Bucket(Arc::new(Bucket::open(location, proxy)?))))
            }
        }
    }

    /// The first write creates the directory. Until then, reads fail.
    pub fn in_directory(path: &Path) -> Self {
        Self::new(Backend::Directory(Directory::new(path)))
    }

    fn new(backend: Backend) -> Self {
        Self { backend, retries: Retries::new(BRIEF_PATIENCE) }
    }

    /// For a long transfer, which an error would start over: retries each request for minutes.
    #[must_use]
    pub fn patient(self) -> Self {
        self.with_patience(LONG_PATIENCE)
    }

    /// For a request that will be repeated anyway, or for which another object can stand in.
    #[must_use]
    pub fn impatient(self) -> Self {
        let patience = self.retries.patience.min(BRIEF_PATIENCE);
        self.with_patience(patience)
    }

    #[must_use]
    pub fn reporting_retries(mut self, on_retry: OnRetry) -> Self {
        self.retries.on_retry = on_retry;
        self
    }

    pub(super) fn with_patience(mut self, patience: Duration) -> Self {
        self.retries.patience = patience;
        self
    }

    /// Creates an object, atomically and durably. After an error, the write may still take effect. A name must get the
    /// same bytes at each call, because a bucket may forbid overwrites.
    pub async fn put(&self, name: &str, bytes: Bytes) -> Result<(), StorageError> {
        check_name(name)?;
        if bytes.len() > MAX_OBJECT_BYTES {
            return Err(self.locate(&StorageError::too_large(), "write", name));
        }

        let delay = HEDGE_DELAY + Duration::from_secs(bytes.len() as u64 / SLOW_BYTES_PER_SECOND);
        let write = || hedge(delay, || self.backend.put(name, bytes.clone()));
        let Err(error) = self.retry("write", name, write).await else { return Ok(()) };

        // If only the response to an earlier attempt was lost, this one was an overwrite.
        let is_stored = !error.is_transient() && self.get(name).await == Ok(Some(bytes));
        if is_stored { Ok(()) } else { Err(error) }
    }

    /// Returns `None` only if the target exists, and does not have the object. Some buckets deny that request instead, so
    /// only a listing tells whether an object exists.
    pub async fn get(&self, name: &str) -> Result<Option<Bytes>, StorageError> {
        check_name(name)?;
        // Not hedged: a large object on a slow link looks like a hung request.
        self.retry("read", name, || self.backend.get(name)).await
    }

    /// Lists a directory such as `a/b`, or the top level for an empty name.
    pub async fn list(&self, directory: &str) -> Result<Listing, StorageError> {
        self.list_selection(directory, Selection::default()).await
    }

    /// The objects of a directory that are sorted after `name`.
    pub async fn list_after(&self, directory: &str, name: &str) -> Result<Vec<String>, StorageError> {
        let selection = Selection { after: Some(name), ..Selection::default() };
        let mut objects = self.list_selection(directory, selection).await?.objects;
        objects.retain(|object| object.as_str() > name);
        Ok(objects)
    }

    /// At least the first object of a directory, if it has any.
    pub async fn list_first(&self, directory: &str) -> Result<Vec<String>, StorageError> {
        let selection = Selection { is_first_enough: true, ..Selection::default() };
        Ok(self.list_selection(directory, selection).await?.objects)
    }

    async fn list_selection(
        &self,
        directory: &str,
        selection: Selection<'_>,
    ) -> Result<Listing, StorageError> {
        let name = directory.trim_end_matches('/');
        if !name.is_empty() {
            check_name(name)?;
        }

        let mut listing = Listing::default();
        let mut cursor: Option<String> = None;
        for _ in 0..MAX_PAGES {
            let read = || hedge(HEDGE_DELAY, || self.backend.list(name, selection, cursor.as_deref()));
            let (page, next) = self.retry("list", name, read).await?;
            listing.objects.extend(page.objects.into_iter().filter(|name| is_valid_part(name)));
            listing.directories.extend(page.directories.into_iter().filter(|name| is_valid_part(name)));

            if next.is_none() || (selection.is_first_enough && !listing.objects.is_empty()) {
                return Ok(listing.sorted());
            }
            if next == cursor {
                break;
            }
            cursor = next;
        }
        Err(self.locate(&StorageError::incomplete_listing(), "list", name))
    }

    /// Deletes an object, if it exists.
    pub async fn delete(&self, name: &str) -> Result<Deletion, StorageError> {
        check_name(name)?;
        let error = match self.retry("delete", name, || self.backend.delete(name)).await {
            Err(error) if !error.is_transient() && matches!(self.backend, Backend::Bucket(_)) => error,
            result => return result,
        };

        // Some servers deny this as they do without the permission. With it, they delete a name that has no object.
        let absent = format!("{name}-absent");
        let is_allowed = self.retry("delete", &absent, || self.backend.delete(&absent)).await.is_ok();
        if is_allowed { Ok(Deletion::Protected) } else { Err(error) }
    }

    /// Writes, reads, lists and deletes a probe.
    pub async fn check(&self) -> Result<Deletion, StorageError> {
        let name = random_name("probe-")?;
        let content = Bytes::from(name.clone());
        match &self.backend {
            // A write would create a mistyped bucket on some servers, or leave a probe that cannot be deleted.
            Backend::Bucket(bucket) => {
                self.retry("use", "", || bucket.delete(&name)).await?;
            }
            Backend::Directory(directory) => {
                self.retry("list", "", || directory.delete_abandoned_files()).await?;
            }
        }

        self.put(&name, content.clone()).await?;
        let read = self.get(&name).await;
        let listing = self.list("").await;
        let deletion = self.delete(&name).await?;

        if read? == Some(content) && listing?.objects.contains(&name) {
            return Ok(deletion);
        }
        Err(StorageError::permanent(format!(
            "{self} does not return or list an object that it has just stored: use storage with read-after-write consistency"
        )))
    }

    async fn retry<T, F>(&self, verb: &str, name: &str, request: impl Fn() -> F) -> Result<T, StorageError>
    where
        F: Future<Output = Result<T, StorageError>>,
    {
        self.retries.run(|| request().map_err(|error| self.locate(&error, verb, name))).await
    }

    fn locate(&self, error: &StorageError, verb: &str, name: &str) -> StorageError {
        error.with_context(&format!("cannot {verb} {}/{name}", self.to_string().trim_end_matches('/')))
    }
}

/// Each method is one attempt.
impl Backend {
    async fn put(&self, name: &str, bytes: Bytes) -> Result<(), StorageError> {
        match self {
            Self::Bucket(bucket) => bucket.put(name, bytes).await,
            Self::Directory(directory) => directory.put(name, bytes).await,
        }
    }

    async fn get(&self, name: &str) -> Result<Option<Bytes>, StorageError> {
        match self {
            Self::Bucket(bucket) => bucket.get(name).await,
            Self::Directory(directory) => directory.get(name).await,
        }
    }

    /// Returns a page, and the cursor of the next one.
    async fn list(
        &self,
        name: &str,
        selection: Selection<'_>,
        cursor: Option<&str>,
    ) -> Result<(Listing, Option<String>), StorageError> {
        match self {
            Self::Bucket(bucket) => bucket.list(name, selection, cursor).await,
            Self::Directory(directory) => Ok((directory.list(name).await?, None)),
        }
    }

    async fn delete(&self, name: &str) -> Result<Deletion, StorageError> {
        match self {
            Self::Bucket(bucket) => bucket.delete(name).await,
            Self::Directory(directory) => directory.delete(name).await.map(|()| Deletion::Done),
        }
    }
}

impl Listing {
    fn sorted(mut self) -> Self {
        for names in [&mut self.objects, &mut self.directories] {
            names.sort_unstable();
            names.dedup();
        }
        self
    }
}

impl fmt::Display for Storage {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match &self.backend {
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
/// More than a year of log segments.
const MAX_PAGES: usize = 20_000;
const BRIEF_PATIENCE: Duration = Duration::from_secs(10);
const LONG_PATIENCE: Duration = Duration::from_mins(2);
const HEDGE_DELAY: Duration = Duration::from_secs(3);
const SLOW_BYTES_PER_SECOND: u64 = 128 << 10;
