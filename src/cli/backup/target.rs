//! The commands for a backup target. They need only the key file and the bucket, except for the restore of one account.
//!
//! Results go to standard output; progress, warnings and questions to standard error.

mod account;
mod cluster;
mod goal;
mod inspect;
mod point;
mod progress;
mod scratch;
mod summary;

use std::fs;
use std::path::Path;
use std::sync::Arc;

use clap::Args;

use super::RestoreArgs;
use crate::Failure;
use crate::app::KeyRing;
use crate::app::backups::storage::Storage;
use crate::app::backups::target::{Catalog, Goal, History, Target, TargetError};
use crate::auth::key_file::KeySource;
use crate::clock::{Clock, SystemClock};
use crate::config::{BackupTarget, Config};
use crate::domain::AccountId;
use crate::terminal::note;

pub(super) use inspect::{check, list, verify};

/// The flags that select a point of a target.
#[derive(Debug, Args)]
pub(crate) struct PointArgs {
    /// Point of the target: a revision, a time with a zone such as `2026-03-02 09:14Z`, or `10m ago` [default: the newest].
    #[arg(long, value_name = "POINT", value_parser = parse_goal)]
    to: Option<Goal>,
    /// History of the target, if it has several: its ID or that of its cluster. With --account, the default is the running
    /// cluster's.
    #[arg(long, value_name = "ID")]
    history: Option<String>,
    /// Continue without a question if damage or a gap in the target loses changes, an account cannot go back, or --to
    /// ignores a newer history.
    #[arg(long)]
    accept_loss: bool,
}

impl PointArgs {
    pub(super) fn is_any_set(&self) -> bool {
        self.to.is_some() || self.history.is_some() || self.accept_loss
    }
}

/// Whether the argument is a target instead of a backup file.
pub(super) fn is_named_by(source: &Path) -> bool {
    is_url(source) || source.is_dir()
}

/// Tells a target from a directory that has only backup files.
pub(super) fn may_have_histories(location: &Path) -> bool {
    let has_heads = |entries: fs::ReadDir| entries.flatten().any(|entry| entry.path().join("heads").is_dir());
    is_url(location) || fs::read_dir(location).is_ok_and(has_heads)
}

pub(super) async fn restore(config: Config, args: RestoreArgs) -> Result<(), Failure> {
    match args.account.as_deref().map(AccountId::parse).transpose()? {
        Some(account) => account::restore(&config, account, &args).await,
        None => cluster::restore(config, &args).await,
    }
}

/// A target whose catalog has been read.
struct OpenTarget {
    name: String,
    keys: Arc<KeyRing>,
    reader: Target,
    catalog: Catalog,
}

impl OpenTarget {
    /// With the ID of a history or cluster, the objects of other clusters do not matter.
    async fn open(config: &Config, location: Option<&Path>, history: Option<&str>) -> Result<Self, Failure> {
        let storage = open_storage(config, location)?.patient();
        let name = storage.to_string();
        let keys = Arc::new(KeyRing::given(KeySource::of(config))?);
        let reader = Target::new(storage, Arc::clone(&keys));

        let catalog = reader.read_catalog(history).await?;
        // Without a readable history, no command can continue.
        if catalog.histories.is_empty() && !catalog.damage.is_empty() {
            let causes: Vec<String> = catalog.damage.iter().map(ToString::to_string).collect();
            return Err(format!("{name} has no readable history:\n  {}", causes.join("\n  ")).into());
        }
        for damage in &catalog.damage {
            note(&format!("warning: {damage}"));
        }
        for cluster in &catalog.ignored {
            note(&format!("warning: cluster {cluster} has no readable history, and is ignored"));
        }
        Ok(Self { name, keys, reader, catalog })
    }

    fn select_history(&self, id: Option<&str>) -> Result<&History, Failure> {
        self.catalog.select(id).map_err(|error| {
            let needs_choice =
                matches!(error, TargetError::SeveralHistories(_) | TargetError::NoSuchHistory(_));
            let remedy = if needs_choice {
                "\nSelect one with --history ID. `conclave backup list` shows them."
            } else {
                ""
            };
            format!("{}: {error}{remedy}", self.name).into()
        })
    }
}

/// Without a location, opens the target of the settings.
fn open_storage(config: &Config, location: Option<&Path>) -> Result<Storage, Failure> {
    let target = select_target(config, location)?;
    Ok(Storage::open(&target, config.outbound_proxy.as_ref())?.reporting_retries(progress::show_retries()))
}

fn select_target(config: &Config, location: Option<&Path>) -> Result<BackupTarget, Failure> {
    match location {
        Some(location) => {
            Ok(config.backup_target_at(location.to_str().ok_or("the target is not valid UTF-8")?)?)
        }
        None => Ok(config.backup_target.clone().ok_or("specify a target, or set backup_target")?),
    }
}

fn is_url(location: &Path) -> bool {
    location.to_string_lossy().contains("://")
}

fn parse_goal(text: &str) -> Result<Goal, &'static str> {
    goal::parse(text, SystemClock.now())
}
