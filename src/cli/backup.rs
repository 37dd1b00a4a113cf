//! `conclave backup`: saves a backup of a running cluster, verifies it, and restores a cluster or an account from it.
//!
//! ```text
//! conclave backup save FILE                     the node of this machine, while it serves
//! conclave backup verify FILE                   needs the key file and no node
//! conclave backup restore FILE --data-dir DIR   a new cluster of one node, in an empty folder
//! conclave backup restore FILE --account ID     one account of the running cluster
//! ```
//!
//! All but `save` also accept a backup target in place of the file: see [`target`].

mod account;
mod local;
mod save;
mod spool;
mod target;
mod test_copy;

use std::fs::File;
use std::io;
use std::path::{Path, PathBuf};

use clap::{Args, Subcommand};
use conclave_cluster::archive::{self, Archive, ArchiveError, ArchivedFile, Contents, Header};
use conclave_cluster::state::Row;
use serde::Serialize;

use super::{BadInput, Failure, PlaceArgs, say};
use crate::app::KeyRing;
use crate::auth::key_file::KeySource;
use crate::clock::rfc3339;
use crate::config::Config;
use crate::domain::audit::block::{block_of, number_of};
use crate::domain::audit::{Block, Chain};
use crate::domain::{restore, rows};
use crate::output::is_standard_stream;
use crate::terminal::note;
use spool::Spool;

/// What `backup` does.
#[derive(Debug, Subcommand)]
pub(super) enum BackupCommand {
    /// Save a backup from the node on this machine, while it runs. An existing file is replaced only once the
    /// new backup is verified.
    Save {
        #[command(flatten)]
        place: PlaceArgs,
        /// Backup file to write, or `-` for standard output.
        file: PathBuf,
        /// Save only this account.
        #[arg(long, value_name = "ID")]
        account: Option<String>,
        /// Print JSON.
        #[arg(long)]
        json: bool,
    },
    /// Verify a backup file, or replay a backup target and compare its digests. This needs the key file, but no node.
    Verify {
        #[command(flatten)]
        place: PlaceArgs,
        /// Backup file, `-` for standard input, or backup target: `s3://BUCKET/PREFIX` or a directory.
        source: PathBuf,
        /// Verify only this history of the target: its ID or that of its cluster.
        #[arg(long, value_name = "ID")]
        history: Option<String>,
        /// Print JSON.
        #[arg(long)]
        json: bool,
    },
    /// Restore a backup as a new cluster with one node, in an empty data directory. This deletes all sessions, and by default
    /// all API keys and client secrets. With --account, restore one account in the running cluster.
    Restore(RestoreArgs),
    /// List what a backup target can restore, or the backup files in a directory. Nothing is verified.
    List {
        #[command(flatten)]
        place: PlaceArgs,
        /// Backup target, or directory with backup files [default: the setting `backup_target`, or else `backup_folder`].
        #[arg(value_name = "TARGET")]
        location: Option<PathBuf>,
        /// Print JSON.
        #[arg(long)]
        json: bool,
    },
    /// Check that this machine can write, read, list and delete in a backup target. This needs no node.
    Check {
        #[command(flatten)]
        place: PlaceArgs,
        /// `s3://BUCKET/PREFIX` or a directory [default: the setting `backup_target`].
        #[arg(value_name = "TARGET")]
        location: Option<PathBuf>,
        /// Print JSON.
        #[arg(long)]
        json: bool,
    },
}

#[derive(Debug, Args)]
pub(super) struct RestoreArgs {
    #[command(flatten)]
    place: PlaceArgs,
    /// Backup file, `-` for standard input, or backup target: `s3://BUCKET/PREFIX` or a directory.
    source: PathBuf,
    #[command(flatten)]
    point: target::PointArgs,
    /// Account to restore in the running cluster.
    #[arg(long, value_name = "ID")]
    pub(super) account: Option<String>,
    /// Keep the API keys and client secrets, including those that were revoked after the backup. With --account, this
    /// applies only if the cluster does not have the account.
    #[arg(long)]
    keep_api_keys: bool,
    #[command(flatten)]
    options: account::AccountArgs,
    #[command(flatten)]
    copy: test_copy::TestCopyArgs,
    /// For an init container on all nodes: restore only into an empty data directory, if `discover` finds no cluster and the
    /// target has no restore of this name. Otherwise keep the data, or wait for a cluster and join it.
    #[arg(long, value_name = "NAME", value_parser = parse_restore_name, requires = "on")]
    #[arg(conflicts_with_all = ["account", "dry_run", "test_copy", "json"])]
    once: Option<String>,
    /// With --once, the `advertise_address` of the node that restores.
    #[arg(long, value_name = "HOST:PORT", requires = "once")]
    on: Option<String>,
    /// Print JSON.
    #[arg(long)]
    json: bool,
}

/// The name becomes that of an object and of a file.
fn parse_restore_name(name: &str) -> Result<String, &'static str> {
    let is_valid = name.len() <= 63
        && name.starts_with(|c: char| c.is_ascii_alphanumeric())
        && name.chars().all(|c| c.is_ascii_alphanumeric() || matches!(c, '.' | '_' | '-'));
    is_valid
        .then(|| name.to_owned())
        .ok_or("use up to 63 letters, digits, `.`, `_` and `-`, such as 2026-03-02")
}

impl BackupCommand {
    pub(super) fn place(&self) -> &PlaceArgs {
        match self {
            Self::Save { place, .. }
            | Self::Verify { place, .. }
            | Self::Restore(RestoreArgs { place, .. })
            | Self::List { place, .. }
            | Self::Check { place, .. } => place,
        }
    }
}

pub(super) async fn run(config: Config, command: BackupCommand) -> Result<(), Failure> {
    match command {
        BackupCommand::Save { file, account, json, .. } if is_standard_stream(&file) => {
            let report = save::to_stdout(&config, account.as_deref()).await?;
            note(&if json {
                serde_json::to_string(&report)?
            } else {
                format!("Saved revision {}", report.revision)
            });
            Ok(())
        }
        BackupCommand::Save { file, account, json, .. } => {
            let report = save::run(&config, &file, account.as_deref()).await?;
            print(&report, json, "is saved")
        }
        BackupCommand::Verify { source, history, json, .. } if target::is_named_by(&source) => {
            Box::pin(target::verify(&config, &source, history.as_deref(), json)).await
        }
        BackupCommand::Verify { source, history: Some(_), .. } => Err(not_a_target(&source, "--history")),
        BackupCommand::Verify { source, history: None, json, .. } if is_standard_stream(&source) => {
            let keys = KeyRing::given(KeySource::of(&config))?;
            let spool = Spool::read_stdin(&config)?;
            let report = Report::of(&spool.path(), &keys).map_err(|error| spool.explain(error))?;
            print(&Report { file: source, ..report }, json, "is valid")
        }
        BackupCommand::Verify { source, history: None, json, .. } => {
            let report =
                off_runtime(move || Report::of(&source, &KeyRing::given(KeySource::of(&config))?)).await?;
            print(&report, json, "is valid")
        }
        // With --once, a node that has data must start even if the target's directory is missing.
        BackupCommand::Restore(args) if args.once.is_some() || target::is_named_by(&args.source) => {
            Box::pin(target::restore(config, args)).await
        }
        BackupCommand::Restore(args) if is_standard_stream(&args.source) => {
            let spool = Spool::read_stdin(&config)?;
            Box::pin(restore_file(config, spool.path(), args)).await.map_err(|error| spool.explain(error))
        }
        BackupCommand::Restore(args) => Box::pin(restore_file(config, args.source.clone(), args)).await,
        BackupCommand::List { location, json, .. } => {
            if location.as_deref().map_or(config.backup_target.is_some(), target::may_have_histories) {
                Box::pin(target::list(&config, location.as_deref(), json)).await?;
                // A directory can hold backup files too.
                if !location.as_deref().is_some_and(Path::is_dir) {
                    return Ok(());
                }
            }
            off_runtime(move || local::list(&config, location, json)).await
        }
        BackupCommand::Check { location, json, .. } => {
            Box::pin(target::check(&config, location.as_deref(), json)).await
        }
    }
}

async fn restore_file(config: Config, file: PathBuf, args: RestoreArgs) -> Result<(), Failure> {
    let RestoreArgs { source, point, account, keep_api_keys, options, copy, json, .. } = args;
    if point.is_any_set() {
        return Err(not_a_target(&file, "--to, --history and --accept-loss"));
    }
    if let Some(account) = account {
        return account::restore(&config, (&file, &source), &account, &options, keep_api_keys, json).await;
    }
    if options.is_any_set() {
        return Err(not_a_target(&file, "--dry-run and --keep-disabled without --account"));
    }

    let test_url = copy.url(&config)?;
    off_runtime(move || local::restore(&config, &file, keep_api_keys, test_url.as_ref(), json)).await
}

fn not_a_target(source: &Path, flags: &str) -> Failure {
    let source = source.display();
    BadInput(format!("{source} is no directory or s3:// URL, and only a backup target supports {flags}"))
        .into()
}

/// For a cluster or an account that knows only what the backup knows.
fn describe_left_to_do(keep_api_keys: bool) -> String {
    let keys = if keep_api_keys { WITH_KEPT_KEYS } else { WITHOUT_KEYS };
    format!("The backup knows nothing of later changes. Left to do:\n{keys}{LEFT_TO_DO}")
}

const WITH_KEPT_KEYS: &str =
    "  - Revoke again the API keys and client secrets that were revoked after the backup.
  - Restart provisioning in SCIM directories: they send only changes.
";
const WITHOUT_KEYS: &str = "  - Create new API keys, client secrets and federated credentials.
  - Create new keys for SCIM directories, and restart provisioning there: they send only changes.
";
const LEFT_TO_DO: &str = "  - Resume the webhooks.
  - Send open invitations again.
  - Repeat open access reviews. A restore cancels them, and pending access requests and activations.
  - Disable and delete again whoever has left since the backup, and recover users who were taken over.
  - Then preview and start the provisioning of applications. Review its held users and orphaned accounts.
  - Repeat later changes of identity providers, their certificates, identities and SAML keys.
";

/// The description of a backup that is printed.
#[derive(Clone, Debug, Serialize)]
struct Report {
    file: PathBuf,
    bytes: u64,
    cluster: String,
    node: u64,
    program: String,
    revision: u64,
    /// Log time of the revision.
    at: String,
    created_at: String,
    /// The account of the backup, if it does not contain the whole cluster.
    account: Option<String>,
    /// The id of the key-encryption key that decrypts it.
    key: Option<String>,
    rows: u64,
    accounts: u64,
    /// Files with old audit records.
    files: u64,
    /// Rows that this version of the program does not know.
    unknown_rows: u64,
}

impl Report {
    /// Reads a whole backup.
    fn of(file: &Path, keys: &KeyRing) -> Result<Self, Failure> {
        let failed = |error: &dyn std::fmt::Display| format!("{}: {error}", file.display());
        let open = || File::open(file).map_err(|error| failed(&error));
        let (_, key) = archive::read_header(open()?, keys).map_err(|error| failed(&error))?;
        let (mut accounts, mut unknown_rows, mut last) = (0, 0, Vec::new());
        let look = |row: &Row| {
            unknown_rows += u64::from(!restore::is_known(row.key(), row.get().value()));
            if let Some(account) = rows::account_of(row.key()).filter(|account| **account != *last) {
                last = account.to_vec();
                accounts += u64::from(account != crate::domain::AccountId::CLUSTER.as_bytes());
            }
        };
        let read = read_all(open()?, keys, look).map_err(|error| failed(&error))?;
        let Contents { header, rows, files, .. } = read;
        let bytes = file.metadata()?.len();
        Ok(Self { bytes, rows, accounts, files, unknown_rows, ..Self::of_header(file, header, key) })
    }

    fn of_header(file: &Path, header: Header, key: Option<String>) -> Self {
        Self {
            file: file.to_owned(),
            bytes: 0,
            cluster: header.cluster.to_string(),
            node: header.node.0,
            program: header.program,
            revision: header.revision,
            at: rfc3339(header.at),
            created_at: rfc3339(header.created),
            account: header.part,
            key,
            rows: 0,
            accounts: 0,
            files: 0,
            unknown_rows: 0,
        }
    }
}

/// Reads a whole backup: checks each file in it, and passes each row to `look`.
fn read_all(input: File, keys: &KeyRing, mut look: impl FnMut(&Row)) -> Result<Contents, ArchiveError> {
    let mut archive = Archive::open(input, keys)?;
    while let Some(file) = archive.next_file()? {
        records_in(&file)?;
    }
    while let Some(row) = archive.next_row()? {
        look(&row);
    }
    Ok(archive.contents().clone())
}

/// Reads the old audit records in a file of a backup, and the audit log that they belong to.
fn records_in(file: &ArchivedFile) -> Result<(Chain, Block), ArchiveError> {
    let read = |(chain, number): (Chain, u64)| {
        let block = Block::decode(chain, &file.bytes)?;
        (number_of(block.first().sequence) == number).then_some((chain, block))
    };
    let damaged =
        || ArchiveError::Damaged(format!("the file {} in it does not match its checksum", file.name));
    block_of(&file.name).and_then(read).ok_or_else(damaged)
}

fn print(report: &Report, json: bool, what: &str) -> Result<(), Failure> {
    if json {
        say(&serde_json::to_string(report)?);
        return Ok(());
    }
    let Report { revision, at, rows, accounts, files, bytes, cluster, node, created_at, .. } = report;
    say(&format!("{} {what}", report.file.display()));
    say(&format!("revision  {revision} of {at}"));
    say(&format!("holds     {rows} rows of {accounts} accounts, {bytes} bytes"));
    if *files > 0 {
        say(&format!("files     {files} with archived audit records"));
    }
    say(&format!("made      {created_at} by node {node} of cluster {cluster}"));
    if let Some(account) = &report.account {
        say(&format!("account   {account} only"));
    }
    if let Some(key) = &report.key {
        say(&format!("key       {key}"));
    }
    if report.unknown_rows > 0 {
        say(&format!(
            "unknown   {} rows that this version does not read: restore with a newer one",
            report.unknown_rows
        ));
    }
    Ok(())
}

/// Runs file operations outside the runtime's worker threads.
async fn off_runtime<T: Send + 'static>(
    job: impl FnOnce() -> Result<T, Failure> + Send + 'static,
) -> Result<T, Failure> {
    tokio::task::spawn_blocking(job).await?
}

/// Returns an account for a path or query, and refuses any other text.
fn in_path(account: &str) -> Result<String, Failure> {
    Ok(crate::domain::AccountId::parse(account)?.to_string())
}

/// Returns the message for the operator when a write has failed.
fn writing(file: &Path, error: &io::Error) -> String {
    let file = file.display();
    if matches!(
        error.kind(),
        io::ErrorKind::StorageFull | io::ErrorKind::QuotaExceeded | io::ErrorKind::FileTooLarge
    ) {
        format!(
            "{file}: not enough disk space ({error}). The partial file was deleted; an existing backup is unchanged"
        )
    } else {
        format!("{file} cannot be written: {error}. An existing backup is unchanged")
    }
}
