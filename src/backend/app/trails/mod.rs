//! Moves old audit records out of the memory of the nodes into files on each of them, and reads them from there.
//!
//! `keeper` runs on the leader: it makes all members store records, and removes these from the rows once a majority of the
//! voters has them. `copies` maintains the files of every node, `files` defines their layout on the disk, `known` tracks which
//! are missing or lost, `reader` reads records from rows and files, `membership` delays changes of the voters for copies,
//! `carried` copies records into backups and out of them, `offline` counts what a stopped node lacks.
//!
//! # Why errors lose no records
//! The log decides which records exist; which node has which file is not part of the state. Each step checks the actual
//! situation, and the next leader can repeat it. If no majority stores anything, because disks are full, the records stay in
//! the rows: memory use grows, and everything else continues.

mod carried;
mod copies;
mod files;
mod keeper;
mod known;
mod membership;
pub mod offline;
mod reader;

use std::collections::BTreeMap;
use std::io;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use conclave_cluster::NodeId;
use serde::{Deserialize, Serialize};
use tokio::sync::Notify;
use tokio::time::Instant;

use super::changed_accounts::ChangedAccounts;
use super::nodes::messages::{NodeRequest, NodeResponse};
use super::{App, Failure};
use crate::domain::AccountId;
use crate::domain::audit::{Chain, Trail};
use crate::domain::level::HISTORY;
use files::TrailFiles;
use known::{Key, KnownTrails};

pub use membership::LackedBlocks;

/// The state of a node's files.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct TrailStatus {
    /// Number of files that the node lacks and that others may have.
    pub lacks: u64,
    /// Number of files that no member has.
    pub lost: u64,
}

/// What a node remembers of its files, and of the trails whose records wait in the rows.
#[derive(Debug)]
pub(super) struct Trails {
    /// Only trails with records that have left the rows.
    known: Mutex<KnownTrails>,
    /// Held during a check of the files.
    changed: Mutex<ChangedAccounts>,
    /// Whether all trails were checked since the start.
    is_complete: AtomicBool,
    /// Notified after each check.
    has_looked: Notify,
    /// Which members were last asked for lost files, and when.
    sought_lost: Mutex<Option<(Vec<NodeId>, Instant)>>,
    /// Held during the write of a file that depends on existing ones.
    writing: Arc<Mutex<()>>,
    /// Held while a file from a backup is written.
    restoring: tokio::sync::Mutex<()>,
    /// The last file that the regular check has read.
    read_last: Mutex<Option<(Key, u64)>>,
    /// Limits the concurrent reads of files.
    readers: super::slots::Turns,
    /// On the leader: number of trails whose older records no majority has stored.
    waiting: AtomicU64,
    /// Whether the node has logged that records cannot be written here: once is enough.
    has_warned: AtomicBool,
}

impl Default for Trails {
    fn default() -> Self {
        Self {
            known: Mutex::default(),
            changed: Mutex::default(),
            is_complete: AtomicBool::new(false),
            has_looked: Notify::new(),
            sought_lost: Mutex::default(),
            writing: Arc::default(),
            restoring: tokio::sync::Mutex::default(),
            read_last: Mutex::default(),
            readers: super::slots::Turns::new(READERS),
            waiting: AtomicU64::new(0),
            has_warned: AtomicBool::new(false),
        }
    }
}

impl Trails {
    fn known(&self) -> MutexGuard<'_, KnownTrails> {
        self.known.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl App {
    /// Maintains the trails until the future is dropped: their files on every node, their rows on the leader.
    pub async fn keep_trails(self: Arc<Self>) {
        let ((), (), ()) = futures_util::join!(self.keep_files(), self.copy_files(), self.keep_rows());
    }

    /// The state of this node's files; `None` before the first check of all trails, and in a cluster without such files. The
    /// last check was some seconds ago.
    pub fn trail_status(&self) -> Option<TrailStatus> {
        let is_known = self.has_history() && self.trails.is_complete.load(Ordering::Relaxed);
        is_known.then(|| self.trails.status())
    }

    /// The state of the files of every member that responds within a second. In a cluster without such files, no member is
    /// asked.
    pub async fn trail_statuses(&self, deadline: Instant) -> BTreeMap<u64, Option<TrailStatus>> {
        if !self.has_history() {
            return BTreeMap::new();
        }
        let until = deadline.min(Instant::now() + ANSWER);
        let members = self.cluster.status().members.iter().map(|member| member.node).collect();
        let mut statuses = BTreeMap::new();
        for (node, answer) in self.ask_nodes(members, &NodeRequest::TrailStatus, until).await {
            if let NodeResponse::TrailStatus(status) = answer {
                statuses.insert(node.0, status);
            }
        }
        statuses
    }

    /// The responses of these nodes that arrive in time.
    pub(super) async fn ask_nodes(
        &self,
        nodes: Vec<NodeId>,
        asked: &NodeRequest,
        deadline: Instant,
    ) -> Vec<(NodeId, NodeResponse)> {
        let asking = nodes.into_iter().map(|node| async move {
            let answer = self.ask_node(Some(node), asked, deadline).await.ok()?;
            Some((node, answer))
        });
        futures_util::future::join_all(asking).await.into_iter().flatten().collect()
    }

    /// On the leader: number of trails with records that should have left the rows, but that no majority has stored.
    pub fn waiting_trails(&self) -> u64 {
        self.trails.waiting.load(Ordering::Relaxed)
    }

    /// Whether records leave the rows at all.
    fn has_history(&self) -> bool {
        self.is_open() && self.level().is_ok_and(|level| level >= HISTORY)
    }

    fn files_of(&self, chain: Chain) -> TrailFiles {
        TrailFiles::new(self.cluster.blobs(), chain, Arc::clone(&self.trails.writing))
    }

    /// The other members, beginning with the next higher id, so that not all nodes ask the same one first. Sick and
    /// unreachable ones come last, because they may hang.
    fn other_members(&self) -> Vec<NodeId> {
        let own = self.cluster.identity().node;
        let mut members = self.cluster.status().members;
        members.sort_unstable_by_key(|member| {
            (!member.is_reachable, !member.conditions.is_empty(), member.node < own, member.node)
        });
        members.into_iter().map(|member| member.node).filter(|node| *node != own).collect()
    }
}

/// Both trails of an account.
fn chains_of(account: AccountId) -> [Chain; 2] {
    [Trail::Acts, Trail::Checks].map(|trail| Chain { account, trail })
}

/// Runs work that waits for the disk on a thread for blocking work.
async fn on_disk<T: Send + 'static>(
    work: impl FnOnce() -> io::Result<T> + Send + 'static,
) -> Result<T, Failure> {
    match tokio::task::spawn_blocking(work).await {
        Ok(Ok(done)) => Ok(done),
        Ok(Err(error)) => {
            tracing::debug!(%error, "an audit archive file cannot be used");
            Err(Failure::Internal("the audit archive files cannot be used"))
        }
        Err(_) => Err(Failure::Internal("reading audit archive files panicked")),
    }
}

/// The time between two checks of the trails that have changed.
const ROUND: Duration = Duration::from_secs(10);
/// The timeout for a response of another node.
const ANSWER: Duration = Duration::from_secs(1);
/// The maximum number of concurrent reads of files; others wait. Few, so that they leave room for Raft on a small machine.
const READERS: usize = 2;
/// The time to copy a file from or to all members. It allows for a narrow link; a silent member fails long before.
pub(super) const COPY_TIMEOUT: Duration = Duration::from_mins(5);
