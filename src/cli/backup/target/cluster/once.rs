//! `backup restore --once`: runs on every node before each start, and restores at most once.
//!
//! It succeeds only when the data directory belongs to a member, so the start that follows never founds an empty cluster.
//!
//! # Why it waits for empty nodes
//! A silent node may still have its data. As for a new cluster, `bootstrap_expect` nodes must say that they have none.
//!
//! # Why a restore can be interrupted at any point
//! The marker in the target cannot be withdrawn, so it is written after the data. A file in the data directory says that the
//! marker is still due, and the node does not start before it is stored.

use std::fs::{self, File};
use std::io;
use std::path::{Path, PathBuf};
use std::time::Duration;

use conclave_cluster::offline::{self, SCRATCH_PREFIX};
use conclave_cluster::pki::Authority;
use conclave_cluster::{Clock, ClusterId, DataFolder, SystemClock};
use serde_json::json;
use tokio::time::{Instant, sleep};

use super::super::open_storage;
use crate::app::backups::storage::Storage;
use crate::app::nodes::{self, Survey};
use crate::backup::RestoreArgs;
use crate::clock::rfc3339;
use crate::config::{Config, Discovery};
use crate::terminal::note;
use crate::{BadInput, Failure, say};

/// The directory of the markers in a target.
const MARKERS: &str = "restores";

struct NamedRestore<'a> {
    config: &'a Config,
    discovery: &'a Discovery,
    args: &'a RestoreArgs,
    name: &'a str,
}

/// `on` is the advertised address of the node that may restore.
pub(super) async fn run(config: &Config, args: &RestoreArgs, name: &str, on: &str) -> Result<(), Failure> {
    let missing = || BadInput("--once requires the settings discover and authority_file".to_owned());
    let discovery = config.discovery.as_ref().ok_or_else(missing)?;
    let restore = NamedRestore { config, discovery, args, name };
    let data = &config.data_dir;

    offline::finish(data)?;
    if DataFolder::owner(data)?.is_none() {
        offline::discard_attempt(data)?;
        match restore.find_reason_to_join(on).await? {
            Some(reason) => restore.join(&reason).await?,
            None => restore.create_cluster().await?,
        }
    }

    let owner = DataFolder::owner(data)?.ok_or("the data directory belongs to no node")?;
    if restore.pending_file().try_exists()? {
        restore.check_no_rival(owner.cluster).await?;
        restore.store_marker(owner.cluster).await?;
        restore.set_pending(false)?;
    }
    say(&format!(
        "{} is node {} of cluster {}: nothing is left to restore",
        data.display(),
        owner.node,
        owner.cluster
    ));
    Ok(())
}

impl NamedRestore<'_> {
    /// Why this empty node must not restore. The target is asked last, so that a node can be replaced while it is down.
    async fn find_reason_to_join(&self, on: &str) -> Result<Option<String>, Failure> {
        let name = self.name;
        if self.config.advertise_address != on {
            return Ok(Some(format!("only the node {on} runs the restore {name}: see its log")));
        }

        let mut said: Option<Instant> = None;
        loop {
            let survey = self.survey().await?;
            if !survey.is_vacant() {
                return Ok(Some(format!(
                    "other nodes still run, so nothing is restored. To replace their data, stop all nodes, delete their \
                     data but no key file, and start them again. Choose a new name if the restore {name} has run before"
                )));
            }

            let missing = self.discovery.expect.saturating_sub(survey.count_empty() + 1);
            if missing == 0 {
                break;
            }
            if said.is_none_or(|last| last.elapsed() >= Duration::from_secs(5)) {
                said = Some(Instant::now());
                note(&format!(
                    "Waiting for {missing} more of the other nodes to report that they have no data"
                ));
            }
            sleep(Duration::from_millis(300)).await;
        }

        let has_run = self.has_marker(&self.storage()?).await?;
        Ok(has_run.then(|| {
            format!(
                "the restore {name} has run before, and never runs again. If all nodes have lost their data since, choose a \
                 new name (--once, or restore.name in the Helm chart) and the newest history, and restart all nodes"
            )
        }))
    }

    async fn join(&self, reason: &str) -> Result<(), Failure> {
        let report = |problems: &[String]| {
            note(&format!("Waiting for a cluster to join: {reason}"));
            for problem in problems {
                note(&format!("warning: {problem}"));
            }
        };

        self.set_pending(false)?;
        let authority = self.authority()?;
        let listener = nodes::announce_empty(self.config.peer_listen, &authority).await?;
        nodes::join_discovered(self.config, self.discovery, &authority, &SystemClock, report).await?;
        listener.close().await;
        Ok(nodes::forget(&self.config.data_dir)?)
    }

    async fn create_cluster(&self) -> Result<(), Failure> {
        self.set_pending(true)?;
        Box::pin(super::restore_now(self.config.clone(), self.args)).await
    }

    /// Nodes with old data may have started while the restore ran.
    async fn check_no_rival(&self, own: ClusterId) -> Result<(), Failure> {
        let survey = self.survey().await?;
        let rivals = survey.clusters.iter().filter(|cluster| cluster.id != own).map(ToString::to_string);
        let Some(rival) = rivals.chain(survey.obstacles.iter().cloned()).next() else { return Ok(()) };

        Err(format!(
            "the restored cluster must not start beside other nodes ({rival}). Stop them and delete their data, or delete \
             that of this node to join them. Keep the key file"
        )
        .into())
    }

    /// By the listing, because some servers deny the request for a missing object.
    async fn has_marker(&self, storage: &Storage) -> Result<bool, Failure> {
        Ok(storage.list(MARKERS).await?.objects.iter().any(|marker| marker == self.name))
    }

    async fn store_marker(&self, cluster: ClusterId) -> Result<(), Failure> {
        let storage = self.storage()?;
        // The bucket may forbid overwrites.
        if self.has_marker(&storage).await? {
            return Ok(());
        }

        let content = json!({"cluster": cluster.to_string(), "restored_at": rfc3339(SystemClock.now())});
        Ok(storage.put(&format!("{MARKERS}/{}", self.name), content.to_string().into()).await?)
    }

    /// Its prefix lets the directory count as empty.
    fn pending_file(&self) -> PathBuf {
        self.config.data_dir.join(format!("{SCRATCH_PREFIX}{}.pending", self.name))
    }

    fn set_pending(&self, is_pending: bool) -> Result<(), Failure> {
        let path = self.pending_file();
        let changed = if is_pending { File::create(&path).map(drop) } else { remove_if_present(&path) };

        let synced = changed.and_then(|()| File::open(&self.config.data_dir)?.sync_all());
        synced.map_err(|error| format!("{}: {error}", path.display()).into())
    }

    async fn survey(&self) -> Result<Survey, Failure> {
        Ok(Survey::take(&self.discovery.addresses, &self.authority()?).await)
    }

    fn authority(&self) -> Result<Authority, String> {
        let path = self.discovery.authority.display();
        nodes::read_authority(self.discovery).map_err(|reason| format!("{path}: {reason}"))
    }

    fn storage(&self) -> Result<Storage, Failure> {
        Ok(open_storage(self.config, Some(&self.args.source))?.patient())
    }
}

fn remove_if_present(path: &Path) -> io::Result<()> {
    match fs::remove_file(path) {
        Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(()),
        result => result,
    }
}
