//! Makes the folder of a new one-node cluster that begins with given rows.

use std::collections::{BTreeMap, BTreeSet};
use std::future::Future;
use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

use super::OfflineError;
use crate::blobs::Blobs;
use crate::clock::LogTime;
use crate::files;
use crate::folder::swap::{self, Unfinished};
use crate::folder::{DataFolder, FolderError};
use crate::identity::{Identity, Member, NodeId};
use crate::log::disk::DiskLog;
use crate::log::{LogDevice, VoteRecord};
use crate::machine::Machine;
use crate::pki::Authority;
use crate::raft::{StoredMembership, convert, membership};
use crate::seal::{KeyWrapper, Vault};
use crate::state::{Folder, Limits, LogPosition, Replay, State, Store, Transaction};

/// Begins the name of a temporary directory, which an empty data folder may contain.
pub const SCRATCH_PREFIX: &str = "conclave-restore-";

/// What a new cluster is made from, beside its rows.
pub struct Seed<'s> {
    /// The empty folder; created if it does not exist.
    pub data: &'s Path,
    /// Wraps the data keys of the folder.
    pub keys: Arc<dyn KeyWrapper>,
    /// Assigns rows to groups.
    pub machine: &'s dyn Machine,
    /// The limits of the cluster's nodes.
    pub limits: Limits,
    /// The addresses of the node; its first start corrects them.
    pub member: Member,
    /// How long the node's first certificate is valid.
    pub certificate_validity: Duration,
    /// The highest revision of the rows: the new cluster continues after it.
    pub revision: u64,
    /// The time that the cluster begins with, if that is later than now.
    pub at: LogTime,
    /// The time now.
    pub now: LogTime,
}

/// Makes the folder of a new one-node cluster whose state is these rows, after `change` has changed them at the next
/// revision. After a crash, no start accepts the folder, and this call can be repeated. Blocks: do not call this on a
/// runtime worker. All rows are in memory, as in every node, and are not copied.
///
/// `write_files` writes the files beside the rows, before `load_rows` runs. It gets the same time as `change`.
///
/// # Errors
/// See [`OfflineError`]; the rows' own errors and those of the closures are passed on.
pub fn seed<T, E>(
    seed: &Seed<'_>,
    write_files: impl FnOnce(LogTime, &Blobs) -> Result<(), E>,
    load_rows: impl FnOnce() -> Result<Replay, E>,
    change: impl FnOnce(LogTime, u64, &mut Transaction<'_>) -> Result<T, E>,
) -> Result<(Identity, T), OfflineError<E>> {
    let data = seed.data;
    check_empty(data)?;
    let _lock = DataFolder::reserve(data)?;
    let unfinished = Unfinished::begin(data)?;
    let authority = Authority::create(seed.now)?.issuing_for(seed.certificate_validity);
    let node = NodeId(1);
    let identity = Identity { cluster: authority.cluster(), node };
    let vault = Vault::new(unfinished.path(), identity, Arc::clone(&seed.keys));
    let at = seed.at.max(seed.now);
    write_files(at, &Blobs::open(&Arc::new(vault))?).map_err(OfflineError::Rows)?;

    // A replay has no history, so the new cluster cannot show the old values of the rows that `change` changes.
    let mut rows = load_rows().map_err(OfflineError::Rows)?;
    rows.restart_at(seed.revision, at);
    let done = rows.amend(seed.machine, at, change).map_err(OfflineError::Rows)?;

    let mut state = rows.into_state(seed.limits);
    let position = LogPosition { term: 1, node: node.0, index: 0 };
    become_alone(&mut state, position, seed.member.clone())?;
    build(&unfinished.path(), node, &state, &seed.keys, &authority, seed.now)?;
    unfinished.settle(None)?;
    Ok((identity, done))
}

/// Makes the node of `position` the only member, by an entry at `position` that the log need not have.
pub(super) fn become_alone<E>(
    state: &mut State,
    position: LogPosition,
    member: Member,
) -> Result<(), OfflineError<E>> {
    let members = BTreeMap::from([(position.node, member)]);
    let membership = membership(vec![BTreeSet::from([position.node])], members);
    let membership = membership.map_err(|error| OfflineError::State(error.to_string()))?;
    let stored = StoredMembership::new(Some(convert::log_id(position)), membership);
    let bytes = convert::encode_membership(&stored).map_err(OfflineError::Entry)?;
    state.apply_membership(position, &bytes);
    Ok(())
}

/// Makes a complete data folder for `node`, in the new cluster of `authority`, with this state.
pub(super) fn build<E>(
    path: &Path,
    node: NodeId,
    state: &State,
    keys: &Arc<dyn KeyWrapper>,
    authority: &Authority,
    now: LogTime,
) -> Result<Identity, OfflineError<E>> {
    authority.save(path)?;
    let identity = Identity { cluster: authority.cluster(), node };
    let vault = Arc::new(Vault::new(path, identity, Arc::clone(keys)));
    let folder = Folder::new(path.join(DataFolder::STATE), Arc::clone(&vault));
    Store::lay_down(&folder, state).map_err(|fault| OfflineError::State(fault.to_string()))?;
    let begins_behind = state.applied().unwrap_or_default();
    let log = DiskLog::open(&path.join(DataFolder::LOG), &vault)?;
    let written = wait(async {
        let (done, voted) = tokio::sync::oneshot::channel();
        let vote = VoteRecord { term: begins_behind.term, node: node.0, committed: false };
        log.save_vote(vote, Box::new(move |outcome| drop(done.send(outcome))));
        log.purge(begins_behind).await?;
        log.close().await?;
        voted.await.unwrap_or_else(|_| Err(std::io::ErrorKind::BrokenPipe.into()))
    });
    written.and_then(|written| written).map_err(|error| OfflineError::State(error.to_string()))?;
    DataFolder::prepare(path, authority, node, now)?;
    files::sync_folder(path)?;
    Ok(identity)
}

/// Runs a future that waits for another thread, and needs neither timers nor I/O of tokio.
pub(super) fn wait<T>(future: impl Future<Output = T>) -> std::io::Result<T> {
    Ok(tokio::runtime::Builder::new_current_thread().build()?.block_on(future))
}

/// Deletes the directories that an interrupted restore has left, so that the node can join a cluster instead. Call
/// [`super::finish`] first.
///
/// # Errors
/// When another process uses the folder, or it cannot be written.
pub fn discard_attempt(data: &Path) -> Result<(), FolderError> {
    let _lock = DataFolder::reserve(data)?;

    for entry in std::fs::read_dir(data).map_err(files::at(data))? {
        let entry = entry.map_err(files::at(data))?;
        let path = entry.path();
        if is_of_attempt(&entry.file_name().to_string_lossy()) && path.is_dir() {
            std::fs::remove_dir_all(&path).map_err(files::at(&path))?;
        }
    }
    Ok(())
}

fn is_of_attempt(name: &str) -> bool {
    swap::is_ours(name) || name.starts_with(SCRATCH_PREFIX)
}

/// Refuses a folder that is not empty. Ignores `lost+found`, and the files that an interrupted attempt has left, or a
/// node that has never found its cluster.
///
/// # Errors
/// [`OfflineError::NotEmpty`], or if the folder cannot be read.
pub fn check_empty<E>(data: &Path) -> Result<(), OfflineError<E>> {
    let entries = match std::fs::read_dir(data) {
        Ok(entries) => entries,
        Err(error) if error.kind() == std::io::ErrorKind::NotFound => return Ok(()),
        Err(error) => return Err(files::at(data)(error).into()),
    };
    for entry in entries {
        let name = entry.map_err(files::at(data))?.file_name();
        let name = name.to_string_lossy();
        let ignored = ["lock", "lost+found", DataFolder::SEEKING_FILE, DataFolder::JOINING_FILE];
        // If the folder is a container's only volume, it holds the key file too, and the mark beside that.
        let is_of_key = Path::new(&*name).extension().is_some_and(|end| end == "kek" || end == "member");
        if !(ignored.contains(&&*name) || is_of_key || is_of_attempt(&name)) {
            return Err(OfflineError::NotEmpty(data.to_owned()));
        }
    }
    Ok(())
}
