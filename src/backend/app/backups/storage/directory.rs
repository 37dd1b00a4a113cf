//! Stores objects as files in a directory, which is usually a network mount.

use std::fs::{self, File, OpenOptions};
use std::io::{self, ErrorKind, Read, Write};
use std::os::unix::fs::OpenOptionsExt;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use tokio::sync::{Semaphore, oneshot};
use tokio::time::timeout;

use super::{Listing, MAX_OBJECT_BYTES, StorageError, random_name};

#[derive(Clone)]
pub(super) struct Directory {
    pub(super) root: PathBuf,
    threads: FileThreads,
}

/// Runs file operations on a limited number of threads. On Tokio's blocking pool, a hung mount would keep the node from stopping.
#[derive(Clone)]
pub(super) struct FileThreads(Arc<Semaphore>);

impl Directory {
    pub(super) fn new(root: &Path) -> Self {
        Self { root: root.to_owned(), threads: FileThreads::new() }
    }

    pub(super) async fn put(&self, name: &str, bytes: Bytes) -> Result<(), StorageError> {
        // At the top level, what a crash leaves behind is easy to find.
        let temporary = self.root.join(random_name(TEMPORARY_PREFIX)?);
        let (caller, _waiting) = oneshot::channel::<()>();

        self.run(name, move |root, path| {
            let result = write_synced(root, &temporary, &bytes).and_then(|()| {
                // After a timeout, the caller may have cleaned up.
                if caller.is_closed() {
                    Err(ErrorKind::TimedOut.into())
                } else {
                    rename_synced(root, &temporary, path)
                }
            });
            if result.is_err() {
                let _ = fs::remove_file(&temporary);
            }
            result
        })
        .await
    }

    pub(super) async fn get(&self, name: &str) -> Result<Option<Bytes>, StorageError> {
        self.run(name, read_object).await
    }

    pub(super) async fn list(&self, name: &str) -> Result<Listing, StorageError> {
        self.run(name, list_entries).await
    }

    pub(super) async fn delete(&self, name: &str) -> Result<(), StorageError> {
        self.run(name, delete_object).await
    }

    /// Deletes the temporary files of writers that have crashed.
    pub(super) async fn delete_abandoned_files(&self) -> Result<(), StorageError> {
        let root = self.root.clone();
        let delete = move || {
            let Ok(listing) = list_entries(&root, &root) else { return };
            for name in listing.objects.iter().filter(|name| name.starts_with(TEMPORARY_PREFIX)) {
                let path = root.join(name);
                let modified = fs::metadata(&path).and_then(|metadata| metadata.modified());
                if modified.is_ok_and(|time| time.elapsed().is_ok_and(|age| age > ABANDONED_AFTER)) {
                    let _ = fs::remove_file(path);
                }
            }
        };
        self.threads.run(delete).await
    }

    /// `work` gets the root, and the path of `name`.
    async fn run<T: Send + 'static>(
        &self,
        name: &str,
        work: impl FnOnce(&Path, &Path) -> io::Result<T> + Send + 'static,
    ) -> Result<T, StorageError> {
        let root = self.root.clone();
        let path = root.join(name);

        let result = self.threads.run(move || work(&root, &path)).await?;
        result.map_err(|error| StorageError::from_file_system(&error))
    }
}

impl FileThreads {
    pub(super) fn new() -> Self {
        Self(Arc::new(Semaphore::new(MAX_THREADS)))
    }

    pub(super) async fn run<T: Send + 'static>(
        &self,
        work: impl FnOnce() -> T + Send + 'static,
    ) -> Result<T, StorageError> {
        let running = async move {
            let permit = Arc::clone(&self.0).acquire_owned().await.map_err(io::Error::other)?;
            let (sender, receiver) = oneshot::channel::<T>();
            std::thread::Builder::new().name("backup-storage".to_owned()).spawn(move || {
                let _ = sender.send(work());
                drop(permit);
            })?;
            receiver.await.map_err(io::Error::other)
        };

        let result: io::Result<T> = timeout(TIMEOUT, running)
            .await
            .map_err(|_| StorageError::transient("the file system does not respond: check its mount"))?;
        result.map_err(|error| StorageError::transient(error.to_string()))
    }
}

fn write_synced(root: &Path, path: &Path, bytes: &[u8]) -> io::Result<()> {
    if !root.try_exists()? {
        fs::create_dir_all(root)?;
        sync_directory(&root.join(".."))?;
    }

    let mut file = OpenOptions::new().write(true).create_new(true).mode(0o600).open(path)?;
    file.write_all(bytes)?;
    file.sync_all()
}

fn rename_synced(root: &Path, from: &Path, to: &Path) -> io::Result<()> {
    let rename = || fs::create_dir_all(to.parent().unwrap_or(root)).and_then(|()| fs::rename(from, to));
    // A concurrent deletion may remove the directory while it is still empty.
    rename().or_else(|_| rename()).or_else(|_| rename())?;

    to.ancestors().skip(1).take_while(|parent| parent.starts_with(root)).try_for_each(sync_directory)
}

fn sync_directory(path: &Path) -> io::Result<()> {
    match File::open(path)?.sync_all() {
        // Some network file systems cannot sync a directory.
        Err(error) if matches!(error.kind(), ErrorKind::InvalidInput | ErrorKind::Unsupported) => Ok(()),
        result => result,
    }
}

fn read_object(root: &Path, path: &Path) -> io::Result<Option<Bytes>> {
    let Some(file) = allow_missing(root, File::open(path))? else { return Ok(None) };

    let mut bytes = Vec::new();
    if file.take(MAX_OBJECT_BYTES as u64 + 1).read_to_end(&mut bytes)? > MAX_OBJECT_BYTES {
        return Err(ErrorKind::FileTooLarge.into());
    }
    bytes.shrink_to_fit();
    Ok(Some(bytes.into()))
}

fn list_entries(root: &Path, path: &Path) -> io::Result<Listing> {
    let mut listing = Listing::default();
    for entry in allow_missing(root, fs::read_dir(path))?.into_iter().flatten() {
        let entry = entry?;
        let is_directory = !entry.file_type().is_ok_and(|kind| kind.is_file()) && entry.path().is_dir();
        let names = if is_directory { &mut listing.directories } else { &mut listing.objects };
        names.extend(entry.file_name().into_string().ok());
    }
    Ok(listing)
}

fn delete_object(root: &Path, path: &Path) -> io::Result<()> {
    allow_missing(root, fs::remove_file(path))?;

    // This stops at the first directory that is not empty.
    let _ = path.ancestors().skip(1).take_while(|parent| *parent != root).try_for_each(fs::remove_dir);
    Ok(())
}

/// A missing root stays an error: a mistyped path must not look like an empty target.
fn allow_missing<T>(root: &Path, result: io::Result<T>) -> io::Result<Option<T>> {
    match result {
        Err(error) if error.kind() == ErrorKind::NotFound && root.is_dir() => Ok(None),
        result => result.map(Some),
    }
}

const MAX_THREADS: usize = 16;
const TIMEOUT: Duration = Duration::from_mins(1);
const TEMPORARY_PREFIX: &str = ".conclave-upload-";
const ABANDONED_AFTER: Duration = Duration::from_hours(1);

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test(start_paused = true)]
    async fn a_hung_mount_holds_a_limited_number_of_threads() {
        let threads = FileThreads::new();
        let mut releases = Vec::new();
        for _ in 0..MAX_THREADS + 3 {
            let (release, blocked) = std::sync::mpsc::channel::<()>();
            releases.push(release);
            assert!(threads.run(move || blocked.recv()).await.unwrap_err().is_transient());
        }

        assert_eq!(releases.iter().filter(|release| release.send(()).is_ok()).count(), MAX_THREADS);
    }
}
