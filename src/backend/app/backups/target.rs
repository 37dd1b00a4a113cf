//! Stores full backups and the changes between them in a backup target, and replays them from there.
//!
//! ```text
//! CLUSTER/heads/TIMELINE                     the first head of a timeline
//! CLUSTER/TIMELINE/heads/999999999957        a later head: what can be restored; also the heartbeat
//! CLUSTER/TIMELINE/log/00000042              a segment: changes, and a copy of the head
//! CLUSTER/TIMELINE/full/REVISION-N/00000003  a part of an ordinary backup file
//! ```
//! Only `uploader`, `restore_check` and `status` know the running node.
//!
//! # Why
//!
//! - **Each leader writes its own timeline, with a random ID.** So nobody overwrites another's object, on any server.
//! - **No object is written twice.** So a bucket may forbid overwrites, and an old key still opens its own points. Heads count
//!   down, so that the first name of a listing is the newest.
//! - **Release 0.6.0 knows only the first head**, which it overwrote. From there it follows the segments, so the leaders of
//!   both releases continue each other. Only while it may still lead, that head is replaced now and then.
//! - **A head describes its whole history**, also the part that earlier leaders wrote. A restore needs only the newest one,
//!   and retention changes no head but its own.
//! - **Each segment repeats the head**, so a lost or outdated head loses no change.
//! - **Each change has the digest of the rows after it.** So every point is verified, and forks are told apart.

mod audit_files;
mod catalog;
mod error;
mod format;
mod full;
mod heads;
mod history;
mod origin;
mod presence;
mod replay;
mod restore_check;
mod retention;
mod status;
mod uploader;
mod writer;

#[cfg(test)]
mod tests;

use std::collections::VecDeque;
use std::io;
use std::sync::Arc;

use bytes::Bytes;
use serde::de::DeserializeOwned;
use tokio::runtime::Handle;
use tokio::task::{JoinHandle, spawn_blocking};

use super::storage::{Storage, StorageError};
use crate::app::KeyRing;

pub use audit_files::AuditFiles;
pub use catalog::Catalog;
pub use conclave_cluster::state::{Point, Replay};
pub use error::{Damage, DamageCause, Loss, TargetError};
pub use format::FullBackup;
pub use history::{Gap, Goal, History, Plan, RestorableRange};
pub use origin::{HistoryOrigin, Predecessor};
pub use replay::{OnProgress, Progress, Replayed, Verified};
pub use restore_check::{RestoreCheck, RestoreChecks, Verdict};
pub(super) use status::Shared;
pub use status::{TargetCounters, TargetStatus};
pub use uploader::{ContinuousBackup, JOURNAL_BYTES};

/// A backup target, and the keys of its objects.
#[derive(Clone)]
pub struct Target {
    storage: Storage,
    keys: Arc<KeyRing>,
}

impl Target {
    pub fn new(storage: Storage, keys: Arc<KeyRing>) -> Self {
        Self { storage, keys }
    }

    fn impatient(&self) -> Self {
        Self::new(self.storage.clone().impatient(), Arc::clone(&self.keys))
    }

    fn patient(&self) -> Self {
        Self::new(self.storage.clone().patient(), Arc::clone(&self.keys))
    }

    /// An object is unreadable only while the rest of the target works. An outage must not pass as a loss that can be accepted.
    async fn download(&self, name: &str) -> Result<Bytes, TargetError> {
        let mut result = self.storage.get(name).await;
        if result.is_err() {
            let storage = self.storage.clone().impatient();
            storage.list_first(name.rsplit_once('/').unwrap_or_default().0).await?;
            result = storage.get(name).await;
        }

        let bytes = result.map_err(|error| TargetError::damaged(name, DamageCause::Unreadable(error)))?;
        bytes.ok_or_else(|| TargetError::damaged(name, DamageCause::Missing))
    }

    /// Reads a head or a segment. The inner error is a fault of the object, the outer one says nothing about it.
    async fn read<T: DeserializeOwned + Send + 'static>(
        &self,
        name: String,
    ) -> Result<Result<T, Damage>, TargetError> {
        let keys = Arc::clone(&self.keys);
        let opened = match self.download(&name).await {
            Ok(bytes) => run_blocking(move || format::open(&name, &bytes, &*keys)).await,
            Err(error) => Err(error),
        };
        error::catch_damage(opened)
    }
}

/// Downloads objects in order for a blocking reader, a few ahead of it.
struct Prefetch {
    target: Target,
    names: Box<dyn Iterator<Item = String>>,
    depth: usize,
    running: VecDeque<(String, Download)>,
}

type Download = JoinHandle<Result<Bytes, TargetError>>;

impl Prefetch {
    fn new(target: &Target, names: impl Iterator<Item = String> + 'static, depth: usize) -> Self {
        Self { target: target.clone(), names: Box::new(names), depth, running: VecDeque::new() }
    }
}

impl Iterator for Prefetch {
    type Item = Result<(String, Bytes), TargetError>;

    fn next(&mut self) -> Option<Self::Item> {
        while self.running.len() < self.depth
            && let Some(name) = self.names.next()
        {
            let target = self.target.clone();
            self.running.push_back((name.clone(), tokio::spawn(async move { target.download(&name).await })));
        }

        let (name, download) = self.running.pop_front()?;
        let bytes =
            Handle::current().block_on(download).unwrap_or_else(|error| Err(io::Error::other(error).into()));
        Some(bytes.map(|bytes| (name, bytes)))
    }
}

async fn run_blocking<T: Send + 'static>(
    work: impl FnOnce() -> Result<T, TargetError> + Send + 'static,
) -> Result<T, TargetError> {
    spawn_blocking(work).await.map_err(io::Error::other)?
}
