//! Stores the files of a real node in its data folder.

use std::fs;
use std::io;
use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex, PoisonError};

use super::{BlobDevice, is_part};
use crate::disk_space::{has_room_for_files, has_room_to_free};
use crate::files::{self, HISTORY};
use crate::seal::{DataKey, DataKeyError, Kind, Vault};
use crate::usage;

#[derive(Debug)]
pub(super) struct Folder {
    path: PathBuf,
    vault: Arc<Vault>,
    /// `None` until the first file is written.
    key: Mutex<Option<Arc<DataKey>>>,
    /// Size of all files, kept after the first request: there may be too many files to measure them again.
    bytes: Mutex<Option<u64>>,
}

/// Wraps the key of the files of `from` for the node of `to`, which replaces that node and keeps its files.
pub(crate) fn take_over(from: &Vault, to: &Vault) -> Result<(), DataKeyError> {
    to.take_over(from, KEY_FILE)
}

impl Folder {
    pub(super) fn open(vault: &Arc<Vault>) -> Result<Self, DataKeyError> {
        let path = vault.path(HISTORY);
        let key = match vault.open(&vault.path(KEY_FILE), Kind::History) {
            Ok(key) => Some(Arc::new(key)),
            Err(error) if error.is_loss() => {
                set_all_aside(&path).map_err(|source| DataKeyError::Io { file: path.clone(), source })?;
                None
            }
            Err(error) => return Err(error),
        };
        Ok(Self { path, vault: Arc::clone(vault), key: Mutex::new(key), bytes: Mutex::default() })
    }

    fn count(&self, before: u64, now: u64) {
        if let Some(bytes) = &mut *self.bytes.lock().unwrap_or_else(PoisonError::into_inner) {
            *bytes = bytes.saturating_add(now).saturating_sub(before);
        }
    }
}

impl BlobDevice for Folder {
    fn key(&self) -> io::Result<Arc<DataKey>> {
        let mut held = self.key.lock().unwrap_or_else(PoisonError::into_inner);
        if let Some(key) = &*held {
            return Ok(Arc::clone(key));
        }
        let made = self.vault.create(&self.vault.path(KEY_FILE), Kind::History).map_err(io::Error::other)?;
        Ok(Arc::clone(held.insert(Arc::new(made))))
    }

    fn read(&self, name: &str) -> io::Result<Option<Vec<u8>>> {
        match fs::read(self.path.join(name)) {
            Ok(bytes) => Ok(Some(bytes)),
            Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(None),
            // The disk itself reports the damage. Empty bytes do not open, so the caller treats the file as damaged.
            Err(error) if error.raw_os_error() == Some(INPUT_OUTPUT_ERROR) => Ok(Some(Vec::new())),
            Err(error) => Err(error),
        }
    }

    fn has_room(&self, frees_space: bool) -> bool {
        let snapshots = usage::below(&self.vault.path(files::STATE).join("snapshots"));
        // The folder of the files may not exist yet.
        let Some(free) = self.path.ancestors().find_map(usage::free_bytes) else { return true };
        // A node keeps two snapshots, and its reserve has room for one.
        if frees_space { has_room_to_free(free, snapshots / 2) } else { has_room_for_files(free, snapshots) }
    }

    fn write(&self, name: &str, sealed: &[u8]) -> io::Result<()> {
        let path = self.path.join(name);
        path.parent().map_or(Ok(()), files::create_folder)?;
        let before = length(&path);
        files::write_secret_by(&self.path.join(ASIDE), &path, sealed)?;
        self.count(before, sealed.len() as u64);
        Ok(())
    }

    fn names(&self, folder: &str) -> io::Result<Vec<String>> {
        let (mut names, mut folders) = (Vec::new(), vec![folder.to_owned()]);
        while let Some(folder) = folders.pop() {
            let entries = match fs::read_dir(self.path.join(&folder)) {
                // The folder has no files, or no longer exists.
                Err(error) if error.kind() == io::ErrorKind::NotFound => continue,
                other => other?,
            };
            for entry in entries {
                let entry = entry?;
                let part = entry.file_name().into_string().unwrap_or_default();
                if !is_part(&part) {
                    continue;
                }
                let name = if folder.is_empty() { part } else { format!("{folder}/{part}") };
                if entry.file_type()?.is_dir() {
                    folders.push(name);
                } else {
                    names.push(name);
                }
            }
        }
        names.sort_unstable();
        Ok(names)
    }

    fn remove(&self, name: &str) -> io::Result<()> {
        let path = self.path.join(name);
        let before = length(&path);
        match fs::remove_file(&path) {
            Err(error) if error.kind() == io::ErrorKind::NotFound => return Ok(()),
            other => other?,
        }
        self.count(before, 0);
        // A folder is removed with its last file: accounts come and go.
        let mut folders = path.ancestors().skip(1).take_while(|folder| *folder != self.path);
        let rest = folders.find(|folder| fs::remove_dir(folder).is_err());
        Ok(files::sync_folder(rest.unwrap_or(&self.path))?)
    }

    fn set_aside(&self, name: &str) -> io::Result<()> {
        let (path, aside) = (self.path.join(name), self.path.join(rotten(name)));
        let before = length(&aside);
        fs::rename(&path, &aside)?;
        self.count(before, 0);
        Ok(path.parent().map_or(Ok(()), files::sync_folder)?)
    }

    fn bytes(&self) -> u64 {
        let mut bytes = self.bytes.lock().unwrap_or_else(PoisonError::into_inner);
        *bytes.get_or_insert_with(|| usage::below(&self.path))
    }
}

/// The new name of a damaged file. It is a valid file name, so that code that clears a folder finds it.
fn rotten(name: &str) -> String {
    format!("{name}rotten")
}

/// Renames files that no key opens any more. The folder itself stays: it may be a mount point.
fn set_all_aside(path: &Path) -> io::Result<()> {
    let entries = match fs::read_dir(path) {
        Err(error) if error.kind() == io::ErrorKind::NotFound => return Ok(()),
        other => other?,
    };
    let mut count = 0;
    for entry in entries {
        let entry = entry?;
        if !is_part(&entry.file_name().to_string_lossy()) {
            continue;
        }
        let mut aside = entry.path().with_extension("lost");
        while aside.try_exists()? {
            aside.as_mut_os_string().push("1");
        }
        fs::rename(entry.path(), aside)?;
        count += 1;
    }
    if count > 0 {
        tracing::warn!(
            folder = %path.display(),
            "the key of the audit archive is lost: its files were moved aside, and can be deleted once they are \
             copied from other nodes"
        );
        files::sync_folder(path)?;
    }
    Ok(())
}

fn length(path: &Path) -> u64 {
    fs::metadata(path).map_or(0, |metadata| metadata.len())
}

const KEY_FILE: &str = "history.dek";
/// Names of stored files have no dot, so none can be equal to this one.
const ASIDE: &str = "file.new";
/// `EIO`.
const INPUT_OUTPUT_ERROR: i32 = 5;
