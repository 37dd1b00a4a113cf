//! Creates and opens the data keys of one data folder, and wraps them again.

use std::fs;
use std::io;
use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use aws_lc_rs::rand;
use zeroize::Zeroizing;

use super::data_key::DataKey;
use super::header::{self, Header, Kind};
use super::{KeyWrapper, WrapError};
use crate::files::{self, BEFORE_RECOVERY, HISTORY};
use crate::identity::Identity;

/// The data keys below one folder, and the wrapper that opens them.
///
/// Only one call at a time changes their files. Otherwise a replacement of the key-encryption key could miss a data
/// key that is created meanwhile.
#[derive(Debug)]
pub struct Vault {
    root: PathBuf,
    /// The node that owns the folder: keys that are wrapped for one node do not open for another.
    owner: Identity,
    wrapper: Arc<dyn KeyWrapper>,
    writing: Mutex<()>,
}

/// The status of a data key's file, which is known without unwrapping the key.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct DataKeyStatus {
    /// The file, below the data folder.
    pub file: PathBuf,
    /// The name of the key that wraps it; `None` when the file is damaged.
    pub key: Option<String>,
    /// Whether it is not wrapped with the current key.
    pub is_outdated: bool,
}

/// Why a data key cannot be used.
#[derive(Debug, thiserror::Error)]
pub enum DataKeyError {
    /// Wrapped with a key-encryption key that this node does not have. The data is intact.
    #[error(
        "{} was encrypted with key {id}, which is not in this node's key file: use the key file that contains \
         that key. Nothing was changed",
        file.display()
    )]
    WrongKey {
        /// The data key's file.
        file: PathBuf,
        /// The name of the key that it needs.
        id: String,
    },
    /// There is data, but the key to it is missing.
    #[error(
        "{} is missing: without it, the data that it encrypts cannot be read. Restore it. If an earlier release \
         wrote this directory unencrypted, join with an empty one",
        .0.display()
    )]
    Missing(PathBuf),
    /// The file is damaged, or belongs to another node.
    #[error("{} is damaged, or belongs to another node", .0.display())]
    Damaged(PathBuf),
    /// The file could not be read or written.
    #[error("{}: {source}", file.display())]
    Io {
        /// The data key's file.
        file: PathBuf,
        /// Why.
        source: io::Error,
    },
}

impl DataKeyError {
    /// Whether the data that the key has sealed is lost on this disk.
    pub(crate) fn is_loss(&self) -> bool {
        match self {
            Self::Missing(_) | Self::Damaged(_) => true,
            Self::WrongKey { .. } | Self::Io { .. } => false,
        }
    }
}

impl Vault {
    /// The data keys below `root`, the data folder of `owner`. Reads nothing yet.
    pub fn new(root: impl Into<PathBuf>, owner: Identity, wrapper: Arc<dyn KeyWrapper>) -> Self {
        Self { root: root.into(), owner, wrapper, writing: Mutex::new(()) }
    }

    /// Whether a data folder has any data key. If so, the key-encryption key must be given, not created.
    ///
    /// # Errors
    /// When the folder cannot be read.
    pub fn holds_anything(root: &Path) -> Result<bool, DataKeyError> {
        Ok(!files_below(root)?.is_empty())
    }

    /// Checks that every data key can be unwrapped, and changes nothing. Ignores damaged files: the data that they
    /// seal is repaired like any other damage.
    ///
    /// # Errors
    /// [`DataKeyError::WrongKey`] for the first that cannot.
    pub fn check(&self) -> Result<(), DataKeyError> {
        for file in self.files()? {
            match read(&file).and_then(|header| self.unwrap(&file, &header)) {
                Err(DataKeyError::Damaged(_) | DataKeyError::Missing(_)) | Ok(_) => {}
                Err(error @ (DataKeyError::WrongKey { .. } | DataKeyError::Io { .. })) => return Err(error),
            }
        }
        Ok(())
    }

    /// The data keys, by file.
    ///
    /// # Errors
    /// When a file cannot be read.
    pub fn status(&self) -> Result<Vec<DataKeyStatus>, DataKeyError> {
        let mut all = Vec::new();
        for path in self.files()? {
            let file = path.strip_prefix(&self.root).unwrap_or(&path).to_owned();
            all.push(match read(&path) {
                Ok(Header { wrapped, .. }) => DataKeyStatus {
                    file,
                    key: self.wrapper.key_of(&wrapped),
                    is_outdated: self.wrapper.is_outdated(&wrapped),
                },
                Err(DataKeyError::Damaged(_)) => DataKeyStatus { file, key: None, is_outdated: false },
                // The state database was replaced meanwhile.
                Err(DataKeyError::Missing(_)) => continue,
                Err(error @ (DataKeyError::WrongKey { .. } | DataKeyError::Io { .. })) => return Err(error),
            });
        }
        Ok(all)
    }

    /// Wraps all data keys again that are not wrapped with the current key, and returns their number. Each file is
    /// replaced atomically. The sealed data is not changed.
    ///
    /// # Errors
    /// When one cannot be unwrapped or written. The keys before it are done.
    pub fn rewrap(&self) -> Result<usize, DataKeyError> {
        let _writing = self.hold();
        let mut count = 0;
        for file in self.files()? {
            let header = match read(&file) {
                Ok(header) => header,
                Err(DataKeyError::Damaged(_) | DataKeyError::Missing(_)) => continue,
                Err(error @ (DataKeyError::WrongKey { .. } | DataKeyError::Io { .. })) => return Err(error),
            };
            if !header.is_worn && !self.wrapper.is_outdated(&header.wrapped) {
                continue;
            }
            let key = match self.unwrap(&file, &header) {
                Err(DataKeyError::Damaged(_)) => continue,
                other => other?,
            };
            self.write(&file, header.kind, &key)?;
            count += 1;
        }
        if count > 0 {
            tracing::info!(count, "rewrapped the data keys");
        }
        Ok(count)
    }

    /// While the guard is held, no data key's file is created or written.
    pub(crate) fn hold(&self) -> MutexGuard<'_, ()> {
        self.writing.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// A file below the data folder.
    pub(crate) fn path(&self, name: &str) -> PathBuf {
        self.root.join(name)
    }

    /// Opens the data key in `file`.
    pub(crate) fn open(&self, file: &Path, kind: Kind) -> Result<DataKey, DataKeyError> {
        let header = read(file)?;
        if header.kind != kind {
            return Err(DataKeyError::Damaged(file.to_owned()));
        }
        let key = self.unwrap(file, &header)?;
        Ok(DataKey::new(&key))
    }

    /// Creates a new data key in `file`, or replaces the one there. It is durable when this returns.
    pub(crate) fn create(&self, file: &Path, kind: Kind) -> Result<DataKey, DataKeyError> {
        let mut key = Zeroizing::new([0; 32]);
        rand::fill(&mut key[..]).map_err(|_| at(file)(no_randomness()))?;
        let _writing = self.hold();
        self.write(file, kind, &key)?;
        Ok(DataKey::new(&key))
    }

    /// Takes over a data key from the vault of another owner: wraps the same key for the owner of this one. Does
    /// nothing when the key is lost there.
    pub(crate) fn take_over(&self, from: &Self, name: &str) -> Result<(), DataKeyError> {
        let file = from.path(name);
        let opened = read(&file).and_then(|header| Ok((header.kind, from.unwrap(&file, &header)?)));
        match opened {
            Ok((kind, key)) => {
                let _writing = self.hold();
                self.write(&self.path(name), kind, &key)
            }
            Err(error) if error.is_loss() => Ok(()),
            Err(error) => Err(error),
        }
    }

    fn write(&self, file: &Path, kind: Kind, key: &Zeroizing<[u8; 32]>) -> Result<(), DataKeyError> {
        let wrapped = self.wrapper.wrap(&self.associated_data(kind), key);
        let wrapped = wrapped.map_err(|error| at(file)(io::Error::other(error)))?;
        let bytes = header::encode(kind, &wrapped);
        let bytes = bytes.ok_or_else(|| at(file)(io::Error::other("the wrapped key is too long")))?;
        files::write_secret(file, &bytes).map_err(|error| at(file)(error.source))
    }

    fn unwrap(&self, file: &Path, header: &Header) -> Result<Zeroizing<[u8; 32]>, DataKeyError> {
        let key = self.wrapper.unwrap(&self.associated_data(header.kind), &header.wrapped);
        key.map_err(|error| match error {
            WrapError::UnknownKey { id } => DataKeyError::WrongKey { file: file.to_owned(), id },
            WrapError::Damaged => DataKeyError::Damaged(file.to_owned()),
            WrapError::NoRandomness => at(file)(no_randomness()),
        })
    }

    fn associated_data(&self, kind: Kind) -> String {
        format!("cluster {} node {} {}", self.owner.cluster, self.owner.node, kind.name())
    }

    fn files(&self) -> Result<Vec<PathBuf>, DataKeyError> {
        files_below(&self.root)
    }
}

fn read(file: &Path) -> Result<Header, DataKeyError> {
    match fs::read(file) {
        Ok(bytes) => header::decode(&bytes).ok_or_else(|| DataKeyError::Damaged(file.to_owned())),
        Err(error) if error.kind() == io::ErrorKind::NotFound => Err(DataKeyError::Missing(file.to_owned())),
        Err(source) => Err(at(file)(source)),
    }
}

/// The files of all data keys, except those of state databases that were set aside, and of the cluster before a
/// recovery. Skips the folder that may hold very many files, and `lost+found`, which only root can read.
fn files_below(root: &Path) -> Result<Vec<PathBuf>, DataKeyError> {
    let mut found = Vec::new();
    let mut folders = vec![(root.to_owned(), 0)];
    while let Some((folder, depth)) = folders.pop() {
        let entries = match fs::read_dir(&folder) {
            // The folder was replaced meanwhile, or does not exist yet.
            Err(error) if error.kind() == io::ErrorKind::NotFound => continue,
            other => other.map_err(at(&folder))?,
        };
        for entry in entries {
            let entry = entry.map_err(at(&folder))?;
            let name = entry.file_name();
            let name = name.to_string_lossy();
            if entry.file_type().map_err(at(&entry.path()))?.is_dir() {
                let holds_none = name.starts_with(GIVEN_UP)
                    || name.starts_with(BEFORE_RECOVERY)
                    || name == HISTORY
                    || name == "lost+found";
                if depth < DEEPEST && !holds_none {
                    folders.push((entry.path(), depth + 1));
                }
            } else if name == DATA_KEY_FILE || name.ends_with(".dek") {
                found.push(entry.path());
            }
        }
    }
    found.sort_unstable();
    Ok(found)
}

fn at(file: &Path) -> impl Fn(io::Error) -> DataKeyError {
    let file = file.to_owned();
    move |source| DataKeyError::Io { file: file.clone(), source }
}

fn no_randomness() -> io::Error {
    io::Error::other("the random number generator failed")
}

pub(crate) const DATA_KEY_FILE: &str = "dek";
pub(crate) const GIVEN_UP: &str = "bad-";
/// `state/copy-<n>/dek`.
const DEEPEST: usize = 2;

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn lost_and_found_is_not_searched() {
        let root = tempfile::tempdir().unwrap();
        for (name, is_searched) in [("lost+found", false), ("state", true)] {
            let folder = root.path().join(name);
            fs::create_dir(&folder).unwrap();
            fs::write(folder.join(DATA_KEY_FILE), "").unwrap();
            assert_eq!(Vault::holds_anything(root.path()).unwrap(), is_searched, "{name}");
        }
    }
}
