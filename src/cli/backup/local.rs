//! Commands that need no node: creating a new cluster from a backup, and listing the backups in a folder.

use std::cell::{Cell, RefCell};
use std::collections::BTreeMap;
use std::fmt::Write as _;
use std::fs::{self, File};
use std::io;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use conclave_cluster::archive::{self, Archive, ArchiveError, ArchivedFile};
use conclave_cluster::offline::{self, Seed, seed};
use conclave_cluster::state::{Limits, Replay, Transaction};
use conclave_cluster::{Blobs, Clock, ClusterId, Identity, LogTime, Member, SystemClock};
use serde_json::{Value, json};

use super::{Report, describe_left_to_do, records_in, test_copy};
use crate::app::backups::foreign_secret::ForeignSecret;
use crate::app::{self, KeyRing};
use crate::auth::key_file::KeySource;
use crate::auth::seal::Sealer;
use crate::config::Config;
use crate::domain::audit::{Block, Trail};
use crate::domain::restore::{self, Dropped, MovedTrail, Pending, Renewal};
use crate::domain::{AccountId, Label, Read, Rejection, Timestamp, level};
use crate::replica::Rules;
use crate::{Failure, say};

/// Why a backup cannot be restored as a cluster.
#[derive(Debug, thiserror::Error)]
pub(super) enum Unusable {
    #[error(transparent)]
    Backup(#[from] ArchiveError),
    #[error("the archived audit records cannot be written: {0}")]
    Files(#[from] io::Error),
    #[error("the rows of the backup: {0}")]
    Rows(#[from] Rejection),
    #[error("the test copy cannot be created: {0}")]
    TestCopy(app::Failure),
    #[error("{0}: set it with --test-url")]
    TestUrl(String),
    #[error("{what} is encrypted with key {id}: add that key to the key file")]
    SealedOtherwise { what: String, id: String },
    #[error(
        "the backup is of a newer release (feature level {found}; this binary supports {known}): restore it with that release"
    )]
    NewerLevel { found: u32, known: u32 },
}

impl From<app::Failure> for Unusable {
    fn from(failure: app::Failure) -> Self {
        if let app::Failure::Rejected(Rejection::Invalid { field, rule }) = &failure
            && field == "url"
        {
            return Self::TestUrl(rule.clone());
        }
        Self::TestCopy(failure)
    }
}

/// Where the rows of a new cluster come from.
pub(super) struct RowSource {
    pub(super) cluster: ClusterId,
    /// The point that is restored.
    pub(super) backup_revision: u64,
    /// The revision of the rows, which is higher if they were taken back to that point.
    pub(super) revision: u64,
    /// The log time of the rows.
    pub(super) at: LogTime,
    /// When they were stored, by the node's clock.
    pub(super) created: LogTime,
    /// Whether kept API keys also keep the issuer. A file gets a new one, as scripts for earlier releases expect.
    pub(super) may_keep_issuer: bool,
}

/// A cluster that a restore has created.
pub(super) struct NewCluster {
    data: PathBuf,
    identity: Identity,
    source: RowSource,
    dropped: Dropped,
    pending: Pending,
    ahead_ms: u64,
    test_url: Option<Label>,
}

/// Creates a new cluster with one node; with `test_url`, a test copy.
pub(super) fn restore(
    config: &Config,
    file: &Path,
    keep_api_keys: bool,
    test_url: Option<&Label>,
    json: bool,
) -> Result<(), Failure> {
    if offline::finish(&config.data_dir)?.is_some() {
        return report_finished(config, test_url.is_some(), json);
    }
    let keys = Arc::new(KeyRing::given(KeySource::of(config))?);
    let failed = |error: &dyn std::fmt::Display| format!("{}: {error}", file.display());
    let input = File::open(file).map_err(|error| failed(&error))?;
    let archive = Archive::open(input, &*keys).map_err(|error| failed(&error))?;
    let header = archive.header().clone();
    if let Some(account) = &header.part {
        let what = format!("it is a backup of account {account} only: restore it with --account {account}");
        return Err(failed(&what).into());
    }

    let archive = RefCell::new(archive);
    let files = std::iter::from_fn(|| archive.borrow_mut().next_file().map_err(Unusable::from).transpose());
    let rows = std::iter::from_fn(|| archive.borrow_mut().next_row().map_err(Unusable::from).transpose());
    let archive::Header { cluster, revision, at, created, .. } = header;
    let source =
        RowSource { cluster, backup_revision: revision, revision, at, created, may_keep_issuer: false };
    let load_rows = || Replay::load(&Rules, revision, at, rows);
    let new = create_cluster(config, keys, source, files, load_rows, keep_api_keys, test_url)
        .map_err(|error| failed(&error))?;

    if json {
        say(&new.to_json().to_string());
    } else {
        new.print(&describe_left_to_do(keep_api_keys));
    }
    Ok(())
}

/// Writes the data directory. Reads all `files` before it loads the rows.
pub(super) fn create_cluster(
    config: &Config,
    keys: Arc<KeyRing>,
    source: RowSource,
    files: impl Iterator<Item = Result<ArchivedFile, Unusable>>,
    load_rows: impl FnOnce() -> Result<Replay, Unusable>,
    keep_api_keys: bool,
    test_url: Option<&Label>,
) -> Result<NewCluster, Failure> {
    let sealer = keys.sealer();
    let plan = Seed {
        data: &config.data_dir,
        keys,
        machine: &Rules,
        limits: Limits::default(),
        member: Member { peer_addr: config.advertise_address.clone(), api_url: config.base_url() },
        certificate_validity: config.nodes.certificate_lifetime,
        revision: source.revision,
        // The log time of the old cluster can be far ahead of the clocks, so the new cluster does not continue it. The
        // time when the backup was made is the minimum, because this machine's clock may be behind.
        at: source.at.min(source.created),
        now: SystemClock.now(),
    };
    let ahead_ms = source.at.0.saturating_sub(plan.at.max(plan.now).0);
    // The files are restored first, because some rows change with them.
    let moving = Cell::new(Moving::new());
    let put_files = |at: LogTime, blobs: &Blobs| {
        let moved = write_files(files, blobs, Timestamp(source.at.0), Timestamp(at.0));
        moved.map(|moved| moving.set(moved))
    };
    let mut detail = format!("backup of cluster {} at revision {}", source.cluster, source.backup_revision);
    if ahead_ms > 0 {
        let _ = write!(detail, "; its time was {} s ahead and is moved back", ahead_ms.div_ceil(1_000));
    }
    if test_url.is_some() {
        detail.push_str("; test copy");
    }
    let change = |at: LogTime, revision: u64, rows: &mut Transaction<'_>| {
        check_level(rows, level::LEVEL)?;
        check_sealed(rows, &sealer)?;
        for trail in moving.take().into_values() {
            trail.finish(rows)?;
        }
        restore::move_back(rows, Timestamp(source.at.0), Timestamp(at.0))?;
        let why = Renewal::Restored { keep_api_keys };
        let dropped = restore::renew(rows, Timestamp(at.0), revision, why, &detail)?;
        let original =
            (source.may_keep_issuer && keep_api_keys && test_url.is_none()).then_some(source.cluster.0);
        restore::inherit_issuer(rows, original)?;
        if let Some(url) = test_url {
            app::test_copy::create(rows, Timestamp(at.0), revision, url, &sealer)?;
        }
        Ok((dropped, restore::find_pending(rows, Timestamp(at.0))?))
    };

    let (identity, (dropped, pending)) =
        seed(&plan, put_files, load_rows, change).map_err(|error| error.to_string())?;
    // The node may have searched for a cluster before. A member never reads those files.
    drop(app::nodes::forget(&config.data_dir));
    let data = config.data_dir.clone();
    Ok(NewCluster { data, identity, source, dropped, pending, ahead_ms, test_url: test_url.cloned() })
}

impl NewCluster {
    pub(super) fn to_json(&self) -> Value {
        let Self { data, identity, source, pending, ahead_ms, test_url, .. } = self;
        let Dropped { accounts, sessions, api_keys, recovery_secrets, invitations } = self.dropped;

        let dropped = json!({"sessions": sessions, "api_keys": api_keys, "recovery_secrets": recovery_secrets, "invitations": invitations});
        json!({
            "cluster": identity.cluster.to_string(), "node": identity.node.0, "data": data,
            "revision": source.revision + 1, "accounts": accounts, "dropped": dropped,
            "moved_back_ms": ahead_ms, "test_copy": pending.is_test_copy, "test_url": test_url.as_ref().map(Label::as_str),
            "directories_without_key": pending.directories_without_key, "paused_webhooks": pending.paused_webhooks,
            "stopped_provisioning": pending.stopped_provisioning,
        })
    }

    pub(super) fn print(&self, left_to_do: &str) {
        let Self { data, identity, source, pending, ahead_ms, .. } = self;
        let Dropped { accounts, sessions, api_keys, recovery_secrets, invitations } = self.dropped;

        say(&format!("{} is node {} of the new cluster {}", data.display(), identity.node, identity.cluster));
        say(&format!("revision  {} (backup revision {})", source.revision + 1, source.backup_revision));
        say(&format!("holds     {accounts} accounts"));
        say(&format!(
            "dropped   {sessions} sessions, {api_keys} API keys and client secrets, {recovery_secrets} recovery secrets, \
         {invitations} open invitations"
        ));
        say(&format!(
            "waiting   {} directories without a key, {} paused webhooks, {} applications with stopped provisioning",
            pending.directories_without_key, pending.paused_webhooks, pending.stopped_provisioning
        ));
        if *ahead_ms >= 1_000 {
            say(&format!(
                "time      moved back by {} s, to the present: the cluster was ahead of it",
                ahead_ms / 1_000
            ));
        }
        print_next_steps(pending.is_test_copy, self.test_url.as_ref(), left_to_do);
    }
}

fn print_next_steps(is_test_copy: bool, test_url: Option<&Label>, left_to_do: &str) {
    if let Some(url) = test_url {
        say(&format!("url       {url}"));
    }
    if is_test_copy {
        say(format!("\n{}", test_copy::NOTES).trim_end());
        return;
    }

    say("Start it with the same configuration; other nodes join as new nodes, with empty data directories.");
    say(format!("\n{left_to_do}").trim_end());
}

/// The interrupted command had its own flags.
pub(super) fn report_finished(config: &Config, wants_test_copy: bool, json: bool) -> Result<(), Failure> {
    let folder = config.data_dir.display().to_string();
    if wants_test_copy {
        let why = "has an earlier restore, which may not be a test copy: use an empty data directory";
        return Err(format!("{folder} {why}").into());
    }

    if json {
        say(&json!({"finished": true, "data": folder}).to_string());
    } else {
        say(&format!(
            "An interrupted restore or recovery is now complete: {folder} is a node's data directory."
        ));
    }
    Ok(())
}

/// Audit logs whose records in files got earlier times, before those in rows do. `false` is for acts, `true` for checks.
type Moving = BTreeMap<(AccountId, bool), MovedTrail>;

/// Writes the files of a backup into the folder of a cluster that begins at `present`. The old cluster had reached the
/// time `was`.
fn write_files(
    files: impl Iterator<Item = Result<ArchivedFile, Unusable>>,
    blobs: &Blobs,
    was: Timestamp,
    present: Timestamp,
) -> Result<Moving, Unusable> {
    let mut moving = Moving::new();
    for file in files {
        let file = file?;
        let (chain, block) = records_in(&file)?;
        if was <= present {
            blobs.put(&file.name, &file.bytes)?;
            continue;
        }
        let trail = moving.entry((chain.account, chain.trail == Trail::Checks));
        let trail = trail.or_insert_with(|| MovedTrail::new(chain, was, present));
        let records = block.records.into_iter().map(|record| trail.moved(record)).collect();
        blobs.put(&file.name, &Block { records }.encode())?;
    }
    Ok(moving)
}

/// Rejects rows that a node of level `known` cannot start on. The header of a backup has no level.
fn check_level(rows: &dyn Read, known: u32) -> Result<(), Unusable> {
    let found = level::of(rows)?;
    if found > known { Err(Unusable::NewerLevel { found, known }) } else { Ok(()) }
}

/// Checks whether the available keys decrypt the secrets in the rows. Otherwise the node would notice it only after its start.
fn check_sealed(rows: &dyn Read, sealer: &Sealer) -> Result<(), Unusable> {
    let Some(ForeignSecret { account, secret, key }) = ForeignSecret::find(rows, sealer)? else {
        return Ok(());
    };
    Err(Unusable::SealedOtherwise { what: format!("{secret:?} of account {account}"), id: key.to_string() })
}

/// Lists the backups in a folder, newest first.
pub(super) fn list(config: &Config, folder: Option<PathBuf>, as_json: bool) -> Result<(), Failure> {
    let folder = folder.or_else(|| config.backup.as_ref().map(|backup| backup.folder.clone()));
    let folder = folder.ok_or("specify a directory, or set backup_folder or backup_target")?;
    let keys = KeyRing::given(KeySource::of(config))?;
    let failed = |error: std::io::Error| format!("{}: {error}", folder.display());
    let mut found = Vec::new();
    for entry in fs::read_dir(&folder).map_err(failed)? {
        let path = entry.map_err(failed)?.path();
        let Ok(file) = File::open(&path) else { continue };
        if let Ok((header, key)) = archive::read_header(file, &keys) {
            let bytes = path.metadata().map_err(failed)?.len();
            found.push(Report { bytes, ..Report::of_header(&path, header, key) });
        }
    }
    found.sort_by(|a, b| (&b.created_at, b.revision).cmp(&(&a.created_at, a.revision)));
    for report in &found {
        if as_json {
            let Report { file, bytes, cluster, revision, created_at, account, .. } = report;
            say(&json!({"file": file, "bytes": bytes, "cluster": cluster, "revision": revision,
                    "created_at": created_at, "account": account})
            .to_string());
        } else {
            let of = report.account.as_deref().unwrap_or("whole cluster");
            let Report { created_at, revision, bytes, file, .. } = report;
            say(&format!("{created_at}  {revision:>12}  {bytes:>12}  {of}  {}", file.display()));
        }
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use conclave_cluster::testing::files_in_memory;

    use super::*;
    use crate::domain::audit::block::{RECORDS, name_of};
    use crate::domain::audit::{AuditRecord, Chain};
    use crate::domain::testing::MemoryRows;
    use crate::domain::{Actor, Origin};

    const CHAIN: Chain = Chain { account: AccountId::DEFAULT, trail: Trail::Acts };

    fn name(number: u64) -> String {
        name_of(CHAIN.account, CHAIN.trail, number)
    }

    /// Two files of an audit log, with one record per millisecond.
    fn files() -> Vec<ArchivedFile> {
        let (mut records, mut previous) = (Vec::new(), [0; 32]);
        for sequence in 1..=RECORDS + 10 {
            let mut record = AuditRecord {
                sequence,
                at: Timestamp(sequence),
                revision: sequence,
                by: Actor::System,
                origin: Origin::default(),
                action: "see".to_owned(),
                target: String::new(),
                success: true,
                detail: String::new(),
                count: 1,
                previous,
                hash: [0; 32],
            };
            record.hash = CHAIN.hash_of(&record);
            previous = record.hash;
            records.push(record);
        }
        let newer = Block { records: records.split_off(1_024) };
        let blocks = [Block { records }, newer];
        (0..).zip(blocks).map(|(at, block)| ArchivedFile { name: name(at), bytes: block.encode() }).collect()
    }

    #[test]
    fn records_in_files_move_back_as_one_trail() {
        for (was, present, newest) in [(2_000, 2_000, RECORDS + 10), (RECORDS + 10, 500, 500)] {
            let blobs = files_in_memory();
            let moving =
                write_files(files().into_iter().map(Ok), &blobs, Timestamp(was), Timestamp(present)).unwrap();
            assert_eq!(moving.len(), usize::from(was > present));
            let read = |at| Block::decode(CHAIN, &blobs.get(&name(at)).unwrap().unwrap()).unwrap().records;
            let records = [read(0), read(1)].concat();
            assert_eq!(CHAIN.first_break(0, [0; 32], &records), None);
            assert_eq!((records.len(), records[1_033].at), (1_034, Timestamp(newest)));
        }
    }

    #[test]
    fn a_file_that_is_not_what_its_name_says_is_refused() {
        for wrong in [name(1), name_of(AccountId::CLUSTER, CHAIN.trail, 0), "file".to_owned()] {
            let file = ArchivedFile { name: wrong, ..files().remove(0) };
            let written = write_files([Ok(file)].into_iter(), &files_in_memory(), Timestamp(1), Timestamp(1));
            assert!(matches!(written, Err(Unusable::Backup(ArchiveError::Damaged(_)))));
        }
    }

    #[test]
    fn rows_of_a_later_level_are_rejected() {
        let rows = MemoryRows::of_the_first_release();
        check_level(&rows, level::FIRST).unwrap();
        check_level(&rows, level::LEVEL).unwrap();
        assert!(matches!(check_level(&rows, 0), Err(Unusable::NewerLevel { found: 1, known: 0 })));
    }
}
