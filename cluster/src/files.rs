//! Writes small files atomically: to a temporary file, which is synced and renamed. Then the folder is synced.

use std::fs::{self, File, OpenOptions};
use std::io::{self, Read, Write};
use std::path::{Path, PathBuf};

/// A file or folder could not be read or written.
#[derive(Debug, thiserror::Error)]
#[error("{}: {source}", path.display())]
pub struct FileError {
    /// The file or folder.
    pub path: PathBuf,
    /// Why.
    pub source: io::Error,
}

impl From<FileError> for io::Error {
    fn from(error: FileError) -> Self {
        Self::new(error.source.kind(), error)
    }
}

pub(crate) fn read_text(path: &Path) -> Result<String, FileError> {
    fs::read_to_string(path).map_err(at(path))
}

/// Whether there is such a file or folder. Unlike [`Path::exists`], it does not take a failed read for a missing file.
pub(crate) fn exists(path: &Path) -> Result<bool, FileError> {
    path.try_exists().map_err(at(path))
}

/// Writes a file that anyone may read.
pub(crate) fn write(path: &Path, contents: &[u8]) -> Result<(), FileError> {
    replace(&path.with_extension("new"), path, contents, 0o644)
}

/// Writes a file that only its owner may read.
pub(crate) fn write_secret(path: &Path, contents: &[u8]) -> Result<(), FileError> {
    write_secret_by(&path.with_extension("new"), path, contents)
}

/// The same with a temporary file that the caller names, on the same disk.
pub(crate) fn write_secret_by(aside: &Path, path: &Path, contents: &[u8]) -> Result<(), FileError> {
    replace(aside, path, contents, 0o600)
}

/// Creates a folder that only its owner may enter, and its parents; does nothing if it exists.
pub(crate) fn create_folder(path: &Path) -> Result<(), FileError> {
    if path.is_dir() {
        return Ok(());
    }
    let parent = path.parent().filter(|parent| !parent.as_os_str().is_empty());
    // One by one, because each must be durable in its parent.
    parent.map_or(Ok(()), create_folder)?;
    let mut builder = fs::DirBuilder::new();
    builder.recursive(true);
    #[cfg(unix)]
    std::os::unix::fs::DirBuilderExt::mode(&mut builder, 0o700);
    builder.create(path).map_err(at(path))?;
    parent.map_or(Ok(()), sync_folder)
}

/// Overwrites a file and removes it; does nothing if it does not exist.
pub(crate) fn erase(path: &Path) -> Result<(), FileError> {
    let mut file = match OpenOptions::new().write(true).open(path) {
        Err(error) if error.kind() == io::ErrorKind::NotFound => return Ok(()),
        other => other.map_err(at(path))?,
    };
    let overwriting = file.metadata().and_then(|metadata| {
        io::copy(&mut io::repeat(0).take(metadata.len()), &mut file)?;
        file.sync_all()
    });
    overwriting.map_err(at(path))?;
    fs::remove_file(path).map_err(at(path))?;
    path.parent().map_or(Ok(()), sync_folder)
}

/// Syncs a folder, so that the names in it survive a power failure.
pub(crate) fn sync_folder(path: &Path) -> Result<(), FileError> {
    File::open(path).and_then(|folder| folder.sync_all()).map_err(at(path))
}

pub(crate) fn at(path: &Path) -> impl FnOnce(io::Error) -> FileError {
    let path = path.to_owned();
    move |source| FileError { path, source }
}

fn replace(aside: &Path, path: &Path, contents: &[u8], mode: u32) -> Result<(), FileError> {
    let mut options = OpenOptions::new();
    options.write(true).create(true).truncate(true);
    #[cfg(unix)]
    std::os::unix::fs::OpenOptionsExt::mode(&mut options, mode);
    let mut file = options.open(aside).map_err(at(aside))?;
    file.write_all(contents).and_then(|()| file.sync_all()).map_err(at(aside))?;
    fs::rename(aside, path).map_err(at(path))?;
    match path.parent() {
        Some(parent) => sync_folder(parent),
        None => Ok(()),
    }
}

/// Name of the folder of the state.
pub(crate) const STATE: &str = "state";
/// Name of the folder of the old parts; the time in seconds since 1970 follows.
pub(crate) const BEFORE_RECOVERY: &str = "before-recovery-";
/// Name of the folder of [`crate::blobs`]. It contains no key, and may contain very many files.
pub(crate) const HISTORY: &str = "history";
