//! `backup check`, `list` and `verify` for a target.

use std::collections::BTreeSet;
use std::path::Path;

use serde_json::{Value, json};

use super::{OpenTarget, open_storage, progress, select_target};
use crate::app::backups::storage::Deletion;
use crate::app::backups::target::{History, TargetError, Verified};
use crate::clock::rfc3339;
use crate::config::Config;
use crate::terminal::{counted, note, printable, size};
use crate::{Failure, operator, say};

pub(crate) async fn check(config: &Config, location: Option<&Path>, as_json: bool) -> Result<(), Failure> {
    let storage = open_storage(config, location)?;
    if is_test_copy(config).await {
        return Err("this cluster is a test copy, which writes to no backup target: `conclave backup list` only reads".into());
    }
    select_target(config, location)?.check_outside(&config.data_dir)?;
    let is_protected = storage.check().await? == Deletion::Protected;

    if as_json {
        say(&json!({"target": storage.to_string(), "usable": true, "protected": is_protected}).to_string());
    } else if is_protected {
        say(&format!(
            "{storage} is usable: this machine can write, read and list there, and the bucket protects new objects from deletion"
        ));
    } else {
        say(&format!("{storage} is usable: this machine can write, read, list and delete there"));
    }
    Ok(())
}

/// Only a running node can tell. The check must work without one, too.
async fn is_test_copy(config: &Config) -> bool {
    let Ok(response) = operator::ask(config, "GET", "/v1/cluster/reports").await else { return false };
    operator::read::<Value>(&response)
        .is_ok_and(|reports| reports.pointer("/pending/is_test_copy") == Some(&Value::Bool(true)))
}

pub(crate) async fn list(config: &Config, location: Option<&Path>, as_json: bool) -> Result<(), Failure> {
    let target = OpenTarget::open(config, location, None).await?;
    if target.catalog.histories.is_empty() {
        note(&format!("{} has no backups yet, or they are below a prefix", target.name));
    }

    for history in &target.catalog.histories {
        if as_json {
            say(&history_to_json(history).to_string());
        } else {
            print_history(history);
        }
    }
    if !as_json && !target.catalog.histories.is_empty() {
        note("This list does not check the objects: `conclave backup verify` does.");
    }
    Ok(())
}

/// Verifies all histories, unless `id` names one.
pub(crate) async fn verify(
    config: &Config,
    location: &Path,
    id: Option<&str>,
    as_json: bool,
) -> Result<(), Failure> {
    let target = OpenTarget::open(config, Some(location), id).await?;
    let mut damage = BTreeSet::new();
    let histories = if id.is_some() || target.catalog.histories.is_empty() {
        std::slice::from_ref(target.select_history(id)?)
    } else {
        damage.extend(target.catalog.damage.iter().map(ToString::to_string));
        target.catalog.histories.as_slice()
    };

    let mut results = Vec::new();
    let mut is_restorable = false;
    for history in histories {
        let verified = match target.reader.verify(history, progress::show()).await {
            Err(TargetError::Empty) => {
                note(&format!("warning: history {} has no full backup yet", history.id));
                continue;
            }
            result => result?,
        };
        if !as_json {
            print_verified(history, &verified);
        }
        is_restorable |= verified.reached.is_some();
        damage.extend(verified.damage.iter().map(ToString::to_string));
        results.push(json!({
            "history": history.id.to_string(), "cluster": history.cluster.to_string(), "full_backups": verified.full_backups,
            "changes": verified.changes, "revision": verified.reached.map(|point| point.revision), "gaps": history.gaps.len(),
        }));
    }

    let name = &target.name;
    let is_valid = is_restorable && damage.is_empty();
    if as_json {
        say(&json!({"target": name, "valid": is_valid, "histories": results, "damage": damage}).to_string());
    } else if is_valid {
        say(&format!("{name} is valid"));
    }

    if !damage.is_empty() {
        return Err(format!("{name} is damaged:\n  {}", Vec::from_iter(damage).join("\n  ")).into());
    }
    if is_restorable { Ok(()) } else { Err(format!("{name} has no full backup yet").into()) }
}

fn print_verified(history: &History, verified: &Verified) {
    print_name(history);
    say(&format!(
        "verified  {} and {}",
        counted(verified.full_backups, "full backup"),
        counted(verified.changes, "change")
    ));
    if let Some(point) = verified.reached {
        say(&format!("reached   revision {} of {}", point.revision, rfc3339(point.at)));
    }
    print_gaps(history);
    say("");
}

fn print_history(history: &History) {
    print_name(history);
    for range in &history.ranges {
        say(&format!("range     {range}"));
    }
    if history.ranges.is_empty() {
        say("range     none before the first full backup");
    }
    print_gaps(history);
    for backup in &history.full_backups {
        let created = rfc3339(backup.created);
        let key = printable(&backup.key);
        say(&format!(
            "full      {created}, revision {}, {}, key {key}",
            backup.point.revision,
            size(backup.bytes)
        ));
    }
    say("");
}

fn print_name(history: &History) {
    let remark = if history.is_fork { " (forked: another history has the same cluster ID)" } else { "" };
    say(&format!("history   {} of cluster {}{remark}", history.id, history.cluster));
    if let Some(url) = &history.origin.url {
        say(&format!("url       {}", printable(url)));
    }
    if let Some(predecessor) = history.origin.restored_from {
        say(&format!("origin    {predecessor}"));
    }
}

fn print_gaps(history: &History) {
    for gap in &history.gaps {
        let until = gap.until.map_or_else(|| "the next full backup".to_owned(), |point| rfc3339(point.at));
        say(&format!("gap       {} to {until}, after revision {}", rfc3339(gap.since), gap.after.revision));
    }
}

fn history_to_json(history: &History) -> Value {
    let ranges = history.ranges.iter().map(|range| {
        json!({"from_revision": range.from.revision, "to_revision": range.to.revision,
            "from": rfc3339(range.from.at), "to": rfc3339(range.complete_at)})
    });
    let gaps = history.gaps.iter().map(|gap| {
        json!({"after_revision": gap.after.revision, "since": rfc3339(gap.since),
            "until": gap.until.map(|point| rfc3339(point.at))})
    });
    let full_backups = history.full_backups.iter().map(|backup| {
        json!({"revision": backup.point.revision, "created_at": rfc3339(backup.created), "bytes": backup.bytes,
            "key": backup.key})
    });
    let predecessor = history.origin.restored_from;

    json!({
        "history": history.id.to_string(), "cluster": history.cluster.to_string(), "fork": history.is_fork,
        "url": history.origin.url, "restored_from": predecessor.map(|it| it.cluster.to_string()),
        "restored_at": predecessor.map(|it| rfc3339(it.at)),
        "revision": history.end.revision, "complete_at": rfc3339(history.complete_at),
        "ranges": ranges.collect::<Vec<_>>(), "gaps": gaps.collect::<Vec<_>>(),
        "full_backups": full_backups.collect::<Vec<_>>(),
    })
}
