//! Restores one account from a target: writes it as a backup file, and uploads that to the running cluster.

use std::fs::File;
use std::io::{BufWriter, Write};
use std::path::Path;

use conclave_cluster::archive::{self, Origin, Part};
use conclave_cluster::{Identity, NodeId};
use serde::Deserialize;
use serde_json::Value;

use super::OpenTarget;
use super::point::RestorePoint;
use super::scratch::Scratch;
use super::summary::Summary;
use crate::app::KeyRing;
use crate::app::backups::target::{Goal, History};
use crate::backup::account::{Changes, DRY_RUN, prepare_route};
use crate::backup::{RestoreArgs, off_runtime};
use crate::clock::parse_rfc3339;
use crate::config::Config;
use crate::domain::restore::Rewound;
use crate::domain::rows::prefix_of;
use crate::domain::{AccountId, account};
use crate::{Failure, operator, say, transfer};

#[derive(Deserialize)]
struct RunningCluster {
    cluster: String,
    revision: u64,
}

#[derive(Deserialize)]
struct RestoredAccount {
    changes: Option<Changes>,
}

pub(super) async fn restore(config: &Config, account: AccountId, args: &RestoreArgs) -> Result<(), Failure> {
    let options = args.options.to_options()?;
    let cluster = fetch_cluster(config).await?.cluster;
    let scratch = Scratch::create(&config.data_dir)?;
    let (target, name) = open_target(config, args, &cluster).await?;

    let history = target.select_history(name.as_deref())?;
    // The running cluster has the newest state of its own history, with all revocations and audit files.
    let is_own = history.cluster.to_string() == cluster && !history.is_fork;
    let mut point = if is_own {
        target.replay(history, args.point.to.unwrap_or(Goal::Newest), None).await?
    } else {
        target.replay_and_rewind(history, args.point.to, Some(account), options, Some(scratch.path())).await?
    };

    if !is_own {
        target.report_later_histories(history, Some(&cluster), args.point.to.is_some(), &mut point.summary);
    }
    point.summary.confirm(args).await?;
    check_has_account(&point, account)?;
    let keep_api_keys = !is_own && point.summary.offer_api_keys(args).await?;
    let route = prepare_route(config, account.as_str(), &args.options, keep_api_keys).await?;

    let file = scratch.path().join("account.backup");
    let path = file.clone();
    let keys = target.keys;
    let summary = off_runtime(move || write_backup(point, account, &keys, &path)).await?;
    // The revision in the response is too late: a large account is restored in many steps.
    let undo_revision = fetch_cluster(config).await?.revision;
    let response = transfer::post_file(config, &route, &file).await?;

    let is_dry_run = args.options.dry_run;
    if args.json {
        say(&summary.add_to_json(operator::read(&response)?, is_dry_run).to_string());
        return Ok(());
    }
    let (verb, end) = if is_dry_run { ("would be", DRY_RUN) } else { ("is", "") };
    let mut text = format!("account {account} {verb} restored to revision {}\n", summary.point.revision);
    let changes = operator::read::<RestoredAccount>(&response)?.changes;
    if let Some(changes) = &changes {
        changes.describe(&summary.describe_left_to_do(keep_api_keys), &mut text);
    }
    if changes.is_none_or(|changes| !changes.new_account) {
        text.push_str(&describe_undo(undo_revision, is_own));
    }
    say(format!("{text}{end}").trim_end());
    Ok(())
}

/// Also returns the name of the history to select. Without `--history`, that is the running cluster's, if it has one.
async fn open_target(
    config: &Config,
    args: &RestoreArgs,
    cluster: &str,
) -> Result<(OpenTarget, Option<String>), Failure> {
    let source = Some(args.source.as_path());
    if let Some(name) = &args.point.history {
        return Ok((OpenTarget::open(config, source, Some(name)).await?, Some(name.clone())));
    }

    let target = OpenTarget::open(config, source, Some(cluster)).await?;
    let own: Vec<&History> =
        target.catalog.histories.iter().filter(|it| it.cluster.to_string() == cluster).collect();
    if own.is_empty() && target.catalog.damage.is_empty() {
        return Ok((OpenTarget::open(config, source, None).await?, None));
    }

    let running = if own.len() > 1 { find_running_fork(config, &own).await? } else { None };
    Ok((target, Some(running.unwrap_or_else(|| cluster.to_owned()))))
}

/// Each fork stores a full backup of its own, and the cluster knows its last one.
async fn find_running_fork(config: &Config, forks: &[&History]) -> Result<Option<String>, Failure> {
    let status: Value = operator::read(&operator::ask(config, "GET", "/v1/cluster/backup-target").await?)?;
    let created =
        status.pointer("/target/last_full_backup/created_at").and_then(Value::as_str).and_then(parse_rfc3339);

    let is_running =
        |fork: &&&History| fork.full_backups.last().is_some_and(|full| Some(full.created) == created);
    let running: Vec<_> = forks.iter().filter(is_running).collect();
    Ok(if let [only] = running.as_slice() { Some(only.id.to_string()) } else { None })
}

async fn fetch_cluster(config: &Config) -> Result<RunningCluster, Failure> {
    operator::read(&operator::ask(config, "GET", "/v1/cluster/members").await?)
}

fn describe_undo(revision: u64, is_own: bool) -> String {
    let source =
        if is_own { "" } else { " from the running cluster's own history, if it has a backup target" };
    format!(
        "\nTo undo the restore, restore the account with --to {revision}{source}.\n\
         That does not bring back sessions, invitations, or deleted API keys, client secrets, federated credentials,\n\
         app passwords, recovery codes and SAML keys.\n"
    )
}

/// An account that has not gone back would be uploaded in its newest state.
fn check_has_account(point: &RestorePoint, account: AccountId) -> Result<(), Failure> {
    let absent =
        "it does not exist at that point. Select another with --to, or another history with --history";
    let why = match point.summary.rewound.get(&account) {
        Some(Rewound::Rejected(why)) => why.to_string(),
        Some(Rewound::KeptClosed) => "it was closed since, and --keep-disabled keeps it closed".to_owned(),
        Some(Rewound::Newer) => absent.to_owned(),
        Some(Rewound::Restored(_) | Rewound::Reopened(_)) | None => {
            match account::find(&point.state.view(), account) {
                Ok(Some(_)) => return Ok(()),
                Ok(None) => absent.to_owned(),
                Err(why) => format!("it is unavailable at that point ({why}). Select another with --to"),
            }
        }
    };
    Err(format!("account {account} cannot be restored: {why}").into())
}

/// Consumes the rows, because the node on this machine needs the memory next.
fn write_backup(
    point: RestorePoint,
    account: AccountId,
    keys: &KeyRing,
    path: &Path,
) -> Result<Summary, Failure> {
    let RestorePoint { state, audit_files, summary } = point;
    let view = state.view();
    let part = Part { name: account.to_string(), prefix: prefix_of(account) };
    let origin = Origin {
        identity: Identity { cluster: summary.cluster, node: NodeId(1) },
        program: env!("CARGO_PKG_VERSION").to_owned(),
        created: summary.complete_at,
    };

    let written = File::create_new(path).map(BufWriter::new).and_then(|mut out| {
        archive::write(
            &view,
            Some(&part),
            &origin,
            keys,
            &mut audit_files.read(&view, Some(account)),
            &mut out,
        )?;
        out.flush()
    });
    written.map_err(|error| {
        format!("cannot write {}: {error}. TMPDIR selects another directory", path.display())
    })?;
    Ok(summary)
}
