//! Saves backups on a schedule, and removes the oldest ones.
//!
//! # Why
//!
//! - **Each node that has the setting saves backups, whether it is the leader or not.** If only the leader did, each election
//!   would move the backups to another machine. For two copies, the operator sets it on two nodes.
//! - **A test copy saves and removes nothing**: its folder may be that of production.
//! - **The files in the folder show when the last backup was made**, so a restart neither skips nor repeats a backup.
//! - **Old backups are removed after the new one was read back to its end.** A node that cannot save any more keeps the old
//!   ones.
//! - **The clocks of a majority determine when the next backup is due, and the log determines which backup is the newest.** The
//!   clock of this node may be wrong, or may have been wrong when a backup was dated.

use std::cmp::Reverse;
use std::fs::{self, File};
use std::io::{self, Write};
use std::path::{Path, PathBuf};
use std::sync::{Mutex, PoisonError};

use conclave_cluster::archive::{self, Header};
use conclave_cluster::{ClusterId, LogTime};
use tokio::time::{Duration, Instant, sleep};

use super::App;
use super::aside::{Aside, PART};
use crate::app::KeyRing;
use crate::app::console::cluster::SavedBackup;
use crate::clock::rfc3339;
use crate::config::BackupSchedule;
use crate::domain::{AccountId, Lifetime, Timestamp};

/// Statistics of the scheduled backups of a node.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct BackupStats {
    /// When the newest backup was made.
    pub last_success: Option<LogTime>,
    pub saved: u64,
    pub failed: u64,
}

/// [`BackupStats`] behind a lock.
#[derive(Debug, Default)]
pub(super) struct Stats(Mutex<BackupStats>);

impl Stats {
    pub(super) fn now(&self) -> BackupStats {
        *self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }

    pub(super) fn change(&self, how: impl FnOnce(&mut BackupStats)) {
        how(&mut self.0.lock().unwrap_or_else(PoisonError::into_inner));
    }
}

impl App {
    /// Saves backups on the schedule. Never returns.
    pub async fn save_backups(&self, schedule: &BackupSchedule) {
        let newest = kept(&schedule.folder, &self.keyring, self.cluster.identity().cluster)
            .map(|kept| kept.first().map(|newest| newest.header.created));
        self.backups.stats.change(|stats| stats.last_success = newest.unwrap_or_default());
        loop {
            // Also waits before the first check: until other members have reported their clocks, only the clock of this node
            // counts.
            sleep(BETWEEN_LOOKS).await;
            if self.is_test_copy() {
                self.backups.stats.change(|stats| *stats = BackupStats::default());
                return std::future::pending().await;
            }
            if !is_due(self.backups.stats.now().last_success, schedule.every, self.cluster.wall_time()) {
                continue;
            }
            match self.save_backup(schedule).await {
                Ok((file, saved)) => {
                    tracing::info!(file = %file.display(), "saved a backup");
                    // This record tells all nodes about the backup.
                    self.observe(AccountId::CLUSTER, saved.observation());
                    self.backups.stats.change(|stats| {
                        stats.last_success = Some(LogTime(saved.at.0));
                        stats.saved += 1;
                    });
                }
                Err(error) => {
                    tracing::error!(folder = %schedule.folder.display(), error, "the scheduled backup failed");
                    self.backups.stats.change(|stats| stats.failed += 1);
                    sleep(schedule.every.min(AGAIN)).await;
                }
            }
        }
    }

    /// Statistics of the scheduled backups of this node. The newest backup may also be one in the backup target.
    pub fn backup_stats(&self) -> BackupStats {
        let stats = self.backups.stats.now();
        let in_target = self.backup_target_status().and_then(|status| status.last_full_backup);
        BackupStats { last_success: stats.last_success.max(in_target.map(|full| full.created)), ..stats }
    }

    async fn save_backup(&self, schedule: &BackupSchedule) -> Result<(PathBuf, SavedBackup), String> {
        let text = |error: &dyn std::fmt::Display| error.to_string();
        let outgoing = self.backup(None, Instant::now() + FIRST_LOOK).await.map_err(|error| text(&error))?;
        // A node that is joining knows this only now.
        if self.is_test_copy() {
            return Err("this cluster is a test copy".to_owned());
        }

        let (schedule, keys) = (schedule.clone(), std::sync::Arc::clone(&self.keyring));
        let (own, now) = (self.cluster.identity(), self.cluster.wall_time());
        let mut parts = outgoing.parts;
        let saving = move || {
            fs::create_dir_all(&schedule.folder)?;
            remove_unfinished(&schedule.folder)?;
            let file = schedule.folder.join(name(now, outgoing.revision));
            let mut aside = Aside::create(&file)?;
            while let Some(part) = parts.blocking_recv() {
                aside.write_all(&part?)?;
            }
            aside.sync()?;
            let contents = archive::verify(File::open(aside.path())?, &*keys, &mut |_| {});
            let contents = contents.map_err(io::Error::other)?;
            aside.keep()?;
            let all = kept(&schedule.folder, &keys, own.cluster)?;
            for old in all.into_iter().skip(schedule.keep) {
                fs::remove_file(old.path)?;
            }
            let saved = SavedBackup {
                at: Timestamp(contents.header.created.0),
                revision: contents.header.revision,
                node: own.node.0,
                bytes: fs::metadata(&file)?.len(),
                every: Lifetime::from_secs(schedule.every.as_secs()),
            };
            Ok((file, saved))
        };
        let saved: Result<io::Result<_>, _> = tokio::task::spawn_blocking(saving).await;
        saved.map_err(|error| text(&error))?.map_err(|error| text(&error))
    }
}

/// A backup that a schedule saved.
struct Kept {
    path: PathBuf,
    header: Header,
}

impl Kept {
    /// The sort key, greater for newer backups. A backup of another cluster, from which this one may have been restored, is
    /// older than all backups of this cluster. The date counts only between backups of the same revision and log time.
    fn order(&self, cluster: ClusterId) -> (bool, u64, LogTime, LogTime) {
        let Header { revision, at, created, .. } = self.header;
        (self.header.cluster == cluster, revision, at, created)
    }
}

/// Whether the next backup is due.
pub(super) fn is_due(last: Option<LogTime>, every: Duration, now: LogTime) -> bool {
    let Some(last) = last else { return true };
    // The age of a backup that a wrong clock dated is unknown.
    let is_ahead = last.0 > now.0.saturating_add(millis(CLOCKS_DIFFER));
    is_ahead || now.0 >= last.0.saturating_add(millis(every))
}

/// Removes the files that a killed node has left: a process saves one backup at a time.
fn remove_unfinished(folder: &Path) -> io::Result<()> {
    for entry in fs::read_dir(folder)? {
        let entry = entry?;
        if entry.file_name().to_str().is_some_and(|name| name.starts_with(FIRST) && name.ends_with(PART)) {
            drop(fs::remove_file(entry.path()));
        }
    }
    Ok(())
}

/// The scheduled backups in the folder, newest first. Other files belong to the operator: they are neither counted nor removed.
fn kept(folder: &Path, keys: &KeyRing, cluster: ClusterId) -> io::Result<Vec<Kept>> {
    let mut found = Vec::new();
    for entry in fs::read_dir(folder)? {
        let path = entry?.path();
        let name = path.file_name().and_then(|name| name.to_str()).unwrap_or_default();
        if !(name.starts_with(FIRST) && name.ends_with(LAST)) {
            continue;
        }
        if let Ok((header @ Header { part: None, .. }, _)) = archive::read_header(File::open(&path)?, keys) {
            found.push(Kept { path, header });
        }
    }
    found.sort_by_key(|kept| Reverse(kept.order(cluster)));
    Ok(found)
}

/// Sorted as text, the names are in the order of their age.
fn name(now: LogTime, revision: u64) -> String {
    let time: String = rfc3339(now).chars().filter(|c| !matches!(c, ':' | '-' | '.')).collect();
    format!("{FIRST}{time}-{revision}{LAST}")
}

pub(super) fn millis(span: Duration) -> u64 {
    u64::try_from(span.as_millis()).unwrap_or(u64::MAX)
}

const FIRST: &str = "conclave-";
const LAST: &str = ".backup";
/// Short, because a clock can be corrected at any time.
const BETWEEN_LOOKS: Duration = Duration::from_secs(1);
/// The maximum difference between correct clocks.
pub(super) const CLOCKS_DIFFER: Duration = Duration::from_mins(1);
/// Time to check all files with old audit records, which may take longer after a start.
pub(super) const FIRST_LOOK: Duration = Duration::from_mins(1);
/// The pause after a failure.
const AGAIN: Duration = Duration::from_mins(1);

#[cfg(test)]
mod tests {
    use conclave_cluster::NodeId;
    use uuid::Uuid;

    use super::*;

    #[test]
    fn the_next_is_due_after_a_while_and_when_the_last_lies_ahead() {
        let (every, last) = (Duration::from_hours(24), 1_790_000_000_000);
        let (second, day) = (1_000, 24 * 3_600_000);
        for (now, expected) in [
            (last + day, true),
            (last + day - 1, false),
            (last, false),
            // Correct clocks of members differ a little.
            (last - second, false),
            (last - day / 2, true),
            (last - 365 * day, true),
        ] {
            assert_eq!(is_due(Some(LogTime(last)), every, LogTime(now)), expected, "{now}");
        }
        assert!(is_due(None, every, LogTime(0)));
    }

    #[test]
    fn the_log_says_which_backup_is_newer_and_not_its_date() {
        let kept = |cluster: u128, revision, at, created| {
            let header = Header {
                cluster: ClusterId(Uuid::from_u128(cluster)),
                node: NodeId(1),
                program: String::new(),
                revision,
                at: LogTime(at),
                created: LogTime(created),
                digest: 0,
                part: None,
            };
            Kept { path: PathBuf::new(), header }.order(ClusterId(Uuid::from_u128(1)))
        };
        let old = kept(1, 7, 100, 9_999);
        assert!(kept(1, 8, 100, 100) > old, "written since, whatever the date says");
        assert!(kept(1, 7, 200, 200) > old, "nothing written since, and later in the log");
        assert!(kept(1, 7, 100, 10_000) > old);
        assert!(kept(2, 900, 900, 900) < old, "the cluster was restored from an older backup");
    }

    #[test]
    fn names_sort_by_age() {
        assert_eq!(name(LogTime(1_790_000_000_123), 7), "conclave-20260921T141320123Z-7.backup");
        assert!(name(LogTime(1_790_000_000_123), 9) < name(LogTime(1_790_000_001_123), 1));
    }
}
