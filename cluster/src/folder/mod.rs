//! Manages a node's data folder: its owner, its lock for one process at a time, and the location of each part.
//!
//! | file | what |
//! |---|---|
//! | `identity.toml` | format, cluster, node, whether it was ever a member, until then peers to ask, required level |
//! | `lock` | held by the running process |
//! | `node.key` | the node's certificate with its key, sealed under `node.dek`; before the first start the plain key |
//! | `node.pem`, `ca.pem` | the certificates of node and authority, for anyone to read; see [`crate::pki`] |
//! | `ca.key` | the authority's key, on the node that founded the cluster until it is kept elsewhere |
//! | `log/` | the Raft log, its entries sealed under `log.dek` |
//! | `log.dek` | the log's data key, wrapped; see [`crate::seal`] |
//! | `state/` | state database and snapshots, sealed, each folder with its own wrapped key `dek` |
//! | `history/` | data that is too old for the state, in files sealed under `history.dek`; see [`crate::blobs`] |
//!
//! `identity.toml` is written last, so a folder without it is empty.
//!
//! # Why the level is in the identity file
//! A program that does not know a level must not touch data of that level: it would take a state in a newer format for
//! a damaged one, and could not read newer entries. So the level is in the first file that is read, in plaintext.
//! Format 2 is format 1 with a level: programs from before levels refuse it.

mod certificate;
pub(crate) mod swap;

use std::fs::{File, OpenOptions, TryLockError};
use std::path::{Path, PathBuf};

use serde::{Deserialize, Serialize};

use crate::clock::LogTime;
use crate::files::{self, FileError};
use crate::identity::{ClusterId, Identity, NodeId};
use crate::machine::FIRST_LEVEL;
use crate::pki::{Authority, CertificateFacts, NodeCertificate, PkiError};
use crate::seal::{DataKeyError, Vault};

/// A data folder that this process has locked.
#[derive(Debug)]
pub struct DataFolder {
    path: PathBuf,
    identity: Identity,
    was_started: bool,
    peers: Vec<String>,
    level: u32,
    // Kept open for its lock, which ends with the process, even when the process is killed.
    _lock: File,
}

/// Why a data folder cannot be used.
#[derive(Debug, thiserror::Error)]
pub enum FolderError {
    /// Another process uses it.
    #[error("{}: another process is using this data directory", .0.display())]
    InUse(PathBuf),
    /// Written by a newer release.
    #[error("{}: format {found} is newer than this binary, which supports format {known}", path.display())]
    NewerFormat {
        /// The folder's identity file.
        path: PathBuf,
        /// The format it states.
        found: u32,
        /// The newest format that this program knows.
        known: u32,
    },
    /// The identity file is damaged.
    #[error("{}: not an identity file: {reason}", path.display())]
    BadIdentity {
        /// The folder's identity file.
        path: PathBuf,
        /// What is wrong with it.
        reason: String,
    },
    /// The folder holds data, but no identity: it was never a data folder, or has lost its identity file.
    #[error("{}: the directory contains data but no identity.toml; a new node will not overwrite it", .0.display())]
    NoIdentity(PathBuf),
    /// The folder already belongs to a node.
    #[error("{}: already belongs to node {} of cluster {}", path.display(), owner.node, owner.cluster)]
    Taken {
        /// The folder.
        path: PathBuf,
        /// The node that it belongs to.
        owner: Identity,
    },
    /// The certificate in it is for another node or cluster.
    #[error("{}: the certificate is not for node {} of cluster {}: {reason}", path.display(), expected.node, expected.cluster)]
    ForeignCertificate {
        /// The folder.
        path: PathBuf,
        /// The node that the identity file names.
        expected: Identity,
        /// Why the check failed.
        reason: String,
    },
    /// The node's sealed certificate is damaged.
    #[error(
        "{}: the file is damaged, so this node cannot authenticate to its peers. Restore it from a copy, or \
         remove the node from its cluster and join as a new node, with an empty data directory",
        .0.display()
    )]
    DamagedKey(PathBuf),
    /// The data key of the node's sealed certificate cannot be used.
    #[error(transparent)]
    Key(#[from] DataKeyError),
    /// A restore or recovery was interrupted: some parts of the folder are old, and others new.
    #[error(
        "{}: a restore or recovery of this directory was interrupted: run the same command again to resume it. No \
         data was lost",
        .0.display()
    )]
    Interrupted(PathBuf),
    /// A file could not be read or written.
    #[error(transparent)]
    File(#[from] FileError),
    /// A certificate could not be made, read or written.
    #[error(transparent)]
    Pki(#[from] PkiError),
}

impl DataFolder {
    /// The file that names the node of the folder.
    pub const IDENTITY_FILE: &'static str = "identity.toml";
    /// The file in which a node that is no member yet keeps the state of its discovery.
    pub const SEEKING_FILE: &'static str = "seeking.toml";
    /// The file in which such a node keeps the key that it joins with.
    pub const JOINING_FILE: &'static str = "joining.pem";
    /// The newest format that this program reads. It writes this format only to require a level.
    pub const FORMAT: u32 = 2;
    /// The format of a folder that programs from before levels can use.
    const FORMAT_WITHOUT_LEVEL: u32 = 1;
    pub(crate) const LOG: &'static str = "log";
    pub(crate) const STATE: &'static str = files::STATE;

    /// Makes `path` the folder of `node`, with a certificate from `authority`. This is for setting up several nodes at
    /// once; a node that founds a cluster does it by itself at its first start. It may be repeated: it then replaces
    /// only a certificate that is outside its dates, and only before the node's first start.
    ///
    /// # Errors
    /// When the folder belongs to another node, or a file cannot be written.
    pub fn prepare(
        path: &Path,
        authority: &Authority,
        node: NodeId,
        now: LogTime,
    ) -> Result<(), FolderError> {
        let identity = Identity { cluster: authority.cluster(), node };
        files::create_folder(path)?;
        match read_file(path)? {
            // Members do not know this node before it has joined, so they check the dates of its certificate.
            Some(file) if file.identity() == identity => {
                if !file.started && !is_valid(path, now) {
                    authority.issue(node, now)?.save(path)?;
                }
                Ok(())
            }
            Some(file) => Err(FolderError::Taken { path: path.to_owned(), owner: file.identity() }),
            None => {
                authority.issue(node, now)?.save(path)?;
                IdentityFile::new(identity).write(path)
            }
        }
    }

    /// Makes an empty `path` the folder of a node that has received a certificate from the cluster. `peers`, as
    /// `host:port`, are stored until the node is a member: a start without other peers asks them for admission. It may
    /// be repeated after an interruption.
    ///
    /// # Errors
    /// When the folder belongs to a node already, holds other data, the certificate is not for `identity`, or a
    /// file cannot be written.
    pub fn adopt(
        path: &Path,
        identity: Identity,
        certificate: &NodeCertificate,
        peers: &[String],
    ) -> Result<(), FolderError> {
        check_empty(path)?;
        check_certificate(path, identity, certificate)?;
        certificate.save(path)?;
        IdentityFile { peers: peers.to_vec(), ..IdentityFile::new(identity) }.write(path)
    }

    /// Makes an empty `path` the folder of the first node of a new cluster, with the authority's key.
    ///
    /// # Errors
    /// When the folder belongs to a node already, holds other data, or a file cannot be written.
    pub fn found(path: &Path, now: LogTime) -> Result<Identity, FolderError> {
        check_empty(path)?;
        Self::found_with(path, &Authority::create(now)?, now)
    }

    /// As [`DataFolder::found`], with an existing authority. Its key is written into the folder too.
    ///
    /// # Errors
    /// As [`DataFolder::found`].
    pub fn found_with(path: &Path, authority: &Authority, now: LogTime) -> Result<Identity, FolderError> {
        check_empty(path)?;
        authority.save(path)?;
        Self::prepare(path, authority, NodeId(1), now)?;
        Ok(Identity { cluster: authority.cluster(), node: NodeId(1) })
    }

    /// Creates the folder, which only its owner may enter, and locks it until the result is dropped.
    ///
    /// # Errors
    /// When another process holds the lock, or the folder cannot be written.
    pub fn reserve(path: &Path) -> Result<File, FolderError> {
        files::create_folder(path)?;
        take_lock(path)
    }

    /// The node that the folder `path` belongs to; `None` if there is none.
    ///
    /// # Errors
    /// When the identity file is damaged, too new, or unreadable.
    pub fn owner(path: &Path) -> Result<Option<Identity>, FolderError> {
        read_identity(path)
    }

    /// Locks the folder and reads the identity.
    ///
    /// # Errors
    /// When another process holds the lock, the folder belongs to no node, or its certificate is for another node. A
    /// sealed certificate is not checked here.
    pub fn open(path: &Path) -> Result<Self, FolderError> {
        let lock = take_lock(path)?;
        swap::check(path)?;
        let file = read_file(path)?.ok_or_else(|| FolderError::NoIdentity(path.to_owned()))?;
        let identity = file.identity();
        if !certificate::is_sealed(path)? {
            check_certificate(path, identity, &NodeCertificate::load(path)?)?;
        }
        Ok(Self {
            path: path.to_owned(),
            identity,
            was_started: file.started,
            peers: file.peers,
            level: file.level.unwrap_or(FIRST_LEVEL),
            _lock: lock,
        })
    }

    /// Whether the node has been a member before. If so, an empty log means that the log was lost.
    #[must_use]
    pub fn was_started(&self) -> bool {
        self.was_started
    }

    /// Records that the node has become a member.
    ///
    /// # Errors
    /// When the identity file cannot be written.
    pub fn mark_started(&self) -> Result<(), FolderError> {
        if self.was_started {
            return Ok(());
        }
        let file = read_file(&self.path)?.unwrap_or_else(|| IdentityFile::new(self.identity));
        IdentityFile { started: true, peers: Vec::new(), ..file }.write(&self.path)
    }

    /// The level that a program must know to use the folder.
    #[must_use]
    pub fn level(&self) -> u32 {
        self.level
    }

    /// Makes programs that do not know `level` refuse the folder from now on. A lower level than before changes nothing.
    ///
    /// # Errors
    /// When the identity file cannot be written.
    pub fn require_level(&mut self, level: u32) -> Result<(), FolderError> {
        if level <= self.level {
            return Ok(());
        }
        let file = read_file(&self.path)?.unwrap_or_else(|| IdentityFile::new(self.identity));
        IdentityFile { format: Self::FORMAT, level: Some(level), ..file }.write(&self.path)?;
        self.level = level;
        Ok(())
    }

    /// The path of the folder.
    #[must_use]
    pub fn path(&self) -> &Path {
        &self.path
    }

    /// The node that the folder belongs to.
    #[must_use]
    pub fn identity(&self) -> Identity {
        self.identity
    }

    /// The peers that a node can ask for admission before it is a member, as `host:port`; see [`DataFolder::adopt`].
    #[must_use]
    pub fn peers(&self) -> &[String] {
        &self.peers
    }

    /// Checks that the folder's certificate is for the node that the identity file names.
    ///
    /// # Errors
    /// When it is for another node, damaged, or sealed with another key.
    pub(crate) fn check_certificate(&self, vault: &Vault) -> Result<(), FolderError> {
        check_certificate(&self.path, self.identity, &certificate::read(&self.path, vault)?)
    }

    /// The node's certificate. Seals a plain one, unless a program from before levels may still use the folder, because
    /// such a program reads only plain ones.
    pub(crate) fn certificate(&self, vault: &Vault) -> Result<NodeCertificate, FolderError> {
        let certificate = certificate::read(&self.path, vault)?;
        check_certificate(&self.path, self.identity, &certificate)?;
        let is_for_older = self.was_started && self.level == FIRST_LEVEL;
        if !is_for_older && !certificate::is_sealed(&self.path)? {
            certificate::write(&self.path, vault, &certificate)?;
        }
        Ok(certificate)
    }

    /// Replaces the node's certificate atomically.
    pub(crate) fn install(&self, certificate: &NodeCertificate, vault: &Vault) -> Result<(), FolderError> {
        check_certificate(&self.path, self.identity, certificate)?;
        certificate::write(&self.path, vault, certificate)?;
        if let Err(error) = certificate.save_public(&self.path) {
            // They are copies, and written again at the next start.
            tracing::warn!(%error, "the new certificate is in use, but its readable copy could not be written");
        }
        Ok(())
    }

    /// The authority, if its key is in this folder.
    pub(crate) fn authority(&self) -> Result<Option<Authority>, FolderError> {
        if !files::exists(&self.path.join(Authority::KEY_FILE))? {
            return Ok(None);
        }
        Ok(Some(Authority::load(&self.path, self.identity.cluster)?))
    }

    /// Removes the authority's key, if it is in this folder.
    pub(crate) fn forget_authority_key(&self) -> Result<(), FolderError> {
        Ok(files::erase(&self.path.join(Authority::KEY_FILE))?)
    }

    /// The folder of the Raft log. It exists only if the node has run before.
    #[must_use]
    pub fn log(&self) -> PathBuf {
        self.path.join(Self::LOG)
    }

    /// The folder of the state database and its snapshots.
    #[must_use]
    pub fn state(&self) -> PathBuf {
        self.path.join(Self::STATE)
    }
}

#[derive(Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct IdentityFile {
    format: u32,
    cluster: ClusterId,
    node: NodeId,
    started: bool,
    // Only until the node is a member, because releases up to 0.1 do not know this field.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    peers: Vec<String>,
    /// Only in format 2.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    level: Option<u32>,
}

impl IdentityFile {
    fn new(identity: Identity) -> Self {
        let Identity { cluster, node } = identity;
        Self {
            format: DataFolder::FORMAT_WITHOUT_LEVEL,
            cluster,
            node,
            started: false,
            peers: Vec::new(),
            level: None,
        }
    }

    fn identity(&self) -> Identity {
        Identity { cluster: self.cluster, node: self.node }
    }

    fn write(&self, folder: &Path) -> Result<(), FolderError> {
        let path = folder.join(DataFolder::IDENTITY_FILE);
        let text = toml::to_string(self)
            .map_err(|error| FolderError::BadIdentity { path: path.clone(), reason: error.to_string() })?;
        files::write(&path, text.as_bytes())?;
        Ok(())
    }
}

/// Creates the folder if necessary, and refuses one that holds data.
fn check_empty(path: &Path) -> Result<(), FolderError> {
    swap::check(path)?;
    files::create_folder(path)?;
    if let Some(owner) = read_identity(path)? {
        return Err(FolderError::Taken { path: path.to_owned(), owner });
    }
    for part in [DataFolder::LOG, DataFolder::STATE, files::HISTORY] {
        if files::exists(&path.join(part))? {
            return Err(FolderError::NoIdentity(path.to_owned()));
        }
    }
    Ok(())
}

fn check_certificate(
    path: &Path,
    identity: Identity,
    certificate: &NodeCertificate,
) -> Result<(), FolderError> {
    certificate.check(identity).map_err(|reason| FolderError::ForeignCertificate {
        path: path.to_owned(),
        expected: identity,
        reason,
    })
}

/// Whether the folder's certificate is within its dates.
fn is_valid(path: &Path, now: LogTime) -> bool {
    let facts = NodeCertificate::load_public(path).and_then(|(_, own)| CertificateFacts::of_pem(&own));
    facts.is_ok_and(|facts| (facts.not_before..=facts.not_after).contains(&now))
}

fn read_identity(path: &Path) -> Result<Option<Identity>, FolderError> {
    Ok(read_file(path)?.map(|file| file.identity()))
}

fn read_file(path: &Path) -> Result<Option<IdentityFile>, FolderError> {
    let path = path.join(DataFolder::IDENTITY_FILE);
    if !files::exists(&path)? {
        return Ok(None);
    }
    parse_file(&path, &files::read_text(&path)?).map(Some)
}

/// Parses an identity file.
pub(crate) fn parse_file(path: &Path, text: &str) -> Result<IdentityFile, FolderError> {
    let bad = |reason: String| FolderError::BadIdentity { path: path.to_owned(), reason };
    // The format comes first: a newer one may have other fields.
    let table: toml::Table = text.parse().map_err(|error: toml::de::Error| bad(error.to_string()))?;
    let format = table.get("format").and_then(toml::Value::as_integer).and_then(|n| u32::try_from(n).ok());
    match format {
        Some(DataFolder::FORMAT_WITHOUT_LEVEL | DataFolder::FORMAT) => {}
        Some(found) if found > DataFolder::FORMAT => {
            return Err(FolderError::NewerFormat { path: path.to_owned(), found, known: DataFolder::FORMAT });
        }
        Some(_) | None => return Err(bad("unknown format number".to_owned())),
    }
    table.try_into().map_err(|error: toml::de::Error| bad(error.to_string()))
}

pub(crate) fn take_lock(path: &Path) -> Result<File, FolderError> {
    if !files::exists(path)? || !path.is_dir() {
        return Err(FolderError::NoIdentity(path.to_owned()));
    }
    let name = path.join("lock");
    let file =
        OpenOptions::new().create(true).truncate(false).write(true).open(&name).map_err(files::at(&name))?;
    match file.try_lock() {
        Ok(()) => Ok(file),
        Err(TryLockError::WouldBlock) => Err(FolderError::InUse(path.to_owned())),
        Err(TryLockError::Error(source)) => Err(FileError { path: name, source }.into()),
    }
}
