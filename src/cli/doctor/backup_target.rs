//! Checks whether a restore would work, and how much a loss of all nodes would lose now.
//! A cluster without a backup target gets no such check.

use serde::Deserialize;

use super::{Check, Health};
use crate::config::Config;
use crate::terminal::printable;
use crate::{Failure, operator};

/// The response of `GET /v1/cluster/backup-target`.
#[derive(Deserialize)]
struct BackupStatus {
    target: Option<TargetState>,
}

#[derive(Deserialize)]
struct TargetState {
    location: String,
    health: Health,
    unstored_age_ms: u64,
    complete_at: Option<String>,
    last_gap: Option<BackupGap>,
    error: Option<String>,
    restore_check: Option<RestoreCheck>,
}

#[derive(Deserialize)]
struct RestoreCheck {
    checked_at: String,
    restorable: bool,
    problem: Option<String>,
}

#[derive(Deserialize)]
struct BackupGap {
    since: String,
    until: Option<String>,
}

pub(super) async fn check(config: &Config) -> Option<Check> {
    match fetch_state(config).await {
        Ok(Some(state)) => Some(judge(&state)),
        _ if config.backup_target.is_none() => None,
        Ok(None) => {
            let remedy = "restart the node";
            Some(Check::is(NAME, Health::Warn, "configured, but the running node does not use it", remedy))
        }
        Err(error) => {
            let remedy = "if the node runs an older release, restart it with this binary";
            Some(Check::is(NAME, Health::Unknown, error.to_string(), remedy))
        }
    }
}

async fn fetch_state(config: &Config) -> Result<Option<TargetState>, Failure> {
    let body = operator::ask(config, "GET", "/v1/cluster/backup-target").await?;
    Ok(serde_json::from_str::<BackupStatus>(&body)?.target)
}

fn judge(state: &TargetState) -> Check {
    let check = state.restore_check.as_ref();
    let loss = match (&state.complete_at, state.unstored_age_ms.div_ceil(1_000)) {
        (None, _) => "no restorable point is known".to_owned(),
        _ if check.is_some_and(|check| !check.restorable) => {
            "this node could not restore the newest point".to_owned()
        }
        (Some(_), 0) => "nothing would be lost now".to_owned(),
        (Some(at), age_s) => format!("the last {age_s} s would be lost now, complete up to {at}"),
    };
    let gap = state.last_gap.as_ref().map(|gap| {
        format!("gap from {} to {}", gap.since, gap.until.as_deref().unwrap_or("the next full backup"))
    });
    let checked =
        check.map_or_else(|| "no restore check yet".to_owned(), |it| format!("checked at {}", it.checked_at));

    let mut parts = vec![loss, gap.unwrap_or_default(), checked, state.location.clone()];
    parts.retain(|part| !part.is_empty());
    let cause = state.error.as_deref().or(check.and_then(|check| check.problem.as_deref()));
    let remedy = cause.unwrap_or("see docs/operate/monitoring.md#continuous-backup-lags");
    Check::is(NAME, state.health, printable(&parts.join("; ")), printable(remedy))
}

const NAME: &str = "backup target";
