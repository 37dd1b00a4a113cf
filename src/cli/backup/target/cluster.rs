//! Restores a target as a new cluster.

mod once;

use std::convert::Infallible;

use conclave_cluster::offline;
use serde_json::json;

use super::OpenTarget;
use super::point::RestorePoint;
use super::scratch::Scratch;
use crate::app::backups::target::History;
use crate::backup::account::DRY_RUN;
use crate::backup::local::{self, RowSource, Unusable};
use crate::backup::{RestoreArgs, off_runtime};
use crate::config::Config;
use crate::terminal::note;
use crate::{Failure, say};

pub(super) async fn restore(config: Config, args: &RestoreArgs) -> Result<(), Failure> {
    match args.once.as_deref().zip(args.on.as_deref()) {
        Some((name, on)) => once::run(&config, args, name, on).await,
        None => restore_now(config, args).await,
    }
}

async fn restore_now(config: Config, args: &RestoreArgs) -> Result<(), Failure> {
    let test_url = args.copy.url(&config)?;
    if args.options.dry_run {
        return preview(&config, args).await;
    }
    if offline::finish(&config.data_dir)?.is_some() {
        return local::report_finished(&config, test_url.is_some(), args.json);
    }
    offline::check_empty::<Infallible>(&config.data_dir)?;

    let scratch = Scratch::create(&config.data_dir)?;
    let target = OpenTarget::open(&config, Some(&args.source), args.point.history.as_deref()).await?;
    let RestorePoint { state, audit_files, summary } = reach_point(&target, args, Some(&scratch)).await?;
    let keep_api_keys =
        if test_url.is_some() { args.keep_api_keys } else { summary.offer_api_keys(args).await? };

    note(&format!("Writing {}", config.data_dir.display()));
    let source = RowSource {
        cluster: summary.cluster,
        backup_revision: summary.point.revision,
        revision: state.point().revision,
        at: state.point().at,
        created: summary.revocations_until,
        may_keep_issuer: true,
    };
    let keys = target.keys;
    let new = off_runtime(move || {
        let view = state.view();
        let files = audit_files.read(&view, None).map(|file| file.map_err(Unusable::from));
        local::create_cluster(&config, keys, source, files, || Ok(state), keep_api_keys, test_url.as_ref())
    })
    .await?;

    if args.json {
        say(&summary.add_to_json(new.to_json(), false).to_string());
    } else {
        new.print(&summary.describe_left_to_do(keep_api_keys));
    }
    Ok(())
}

async fn preview(config: &Config, args: &RestoreArgs) -> Result<(), Failure> {
    let target = OpenTarget::open(config, Some(&args.source), args.point.history.as_deref()).await?;
    let point = reach_point(&target, args, None).await?;

    if args.json {
        say(&point.summary.add_to_json(json!({}), true).to_string());
    } else {
        say(DRY_RUN.trim());
    }
    Ok(())
}

async fn reach_point(
    target: &OpenTarget,
    args: &RestoreArgs,
    scratch: Option<&Scratch>,
) -> Result<RestorePoint, Failure> {
    let history = target.select_history(args.point.history.as_deref())?;
    let options = args.options.to_options()?;
    warn_of_retired_key(target, history);

    let mut point =
        target.replay_and_rewind(history, args.point.to, None, options, scratch.map(Scratch::path)).await?;
    target.report_later_histories(history, None, args.point.to.is_some(), &mut point.summary);
    point.summary.confirm(args).await?;
    Ok(point)
}

/// A copy of the key file from before `keys promote` opens everything, but would undo the rotation.
fn warn_of_retired_key(target: &OpenTarget, history: &History) {
    let Some(full) = history.full_backups.last() else { return };

    if target.keys.sealer().key_ids().skip(1).any(|id| id.to_string() == full.key) {
        note(&format!(
            "warning: the cluster encrypted with key {}, but the new one encrypts with the first key of the key file. If that \
             is an older key, run `conclave keys promote` before you start a node",
            full.key
        ));
    }
}
