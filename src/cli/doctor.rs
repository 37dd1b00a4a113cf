//! `conclave doctor`: diagnoses common problems of a node or its cluster, and suggests remedies.
//!
//! `local` checks this machine, and needs no node. `cluster` asks the running node, which asks all others. `mails` asks
//! the node whether mails are delivered.
//!
//! # Why checks show figures
//! "Ok" alone is an opinion. So each check also shows the measured values, and an operator can judge them.

mod backup_target;
mod cluster;
mod local;
mod mails;
mod pending;
mod read_lease;
mod sign_up;
mod sites;

use serde::{Deserialize, Serialize};

use super::{Failure, say};
use crate::config::Config;

/// The result of a check.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
enum Health {
    Ok,
    /// The check was not possible, which alone is not a fault.
    Unknown,
    Warn,
    Fail,
}

/// One check.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
struct Check {
    name: &'static str,
    health: Health,
    /// The measured values.
    figure: String,
    /// The remedy; `None` if all is well.
    remedy: Option<String>,
}

impl Check {
    fn ok(name: &'static str, figure: impl Into<String>) -> Self {
        Self { name, health: Health::Ok, figure: figure.into(), remedy: None }
    }

    fn is(name: &'static str, health: Health, figure: impl Into<String>, remedy: impl Into<String>) -> Self {
        let remedy = (health != Health::Ok).then(|| remedy.into());
        Self { name, health, figure: figure.into(), remedy }
    }
}

/// All results, as `--json` prints them.
#[derive(Debug, Serialize)]
struct Findings {
    /// The worst result.
    health: Health,
    /// Whether a node answered; otherwise only this machine was checked.
    node_answers: bool,
    checks: Vec<Check>,
}

/// Runs the checks and prints the results. `config` may be an error, because invalid settings are a result too.
///
/// # Errors
/// When a check has failed.
pub(super) async fn run(
    config: Result<Config, crate::config::ConfigError>,
    json: bool,
) -> Result<(), Failure> {
    let (node_answers, checks) = match config {
        Ok(config) => {
            let mut checks = local::look(&config).await;
            let (node_answers, of_cluster) = cluster::look(&config).await;
            checks.extend(of_cluster);
            if node_answers {
                // A test copy ignores `backup_target`.
                if !checks.iter().any(|check| check.name == pending::TEST_COPY) {
                    checks.extend(backup_target::check(&config).await);
                }
                let (emails, sign_up) = tokio::join!(mails::look(&config), sign_up::look(&config));
                checks.extend(emails.into_iter().chain(sign_up.into_iter().flatten()));
            }
            (node_answers, checks)
        }
        Err(error) => {
            let remedy = "`conclave settings` prints every setting with its default";
            (false, vec![Check::is("settings", Health::Fail, error.to_string(), remedy)])
        }
    };
    let health = checks.iter().map(|check| check.health).max().unwrap_or(Health::Ok);
    let findings = Findings { health, node_answers, checks };
    if json {
        say(&serde_json::to_string(&findings)?);
    } else {
        say(text(&findings).trim_end());
    }
    let failed = findings.checks.iter().filter(|check| check.health == Health::Fail).count();
    if failed == 0 { Ok(()) } else { Err(format!("{failed} checks failed").into()) }
}

fn text(findings: &Findings) -> String {
    let mut lines = Vec::new();
    for check in &findings.checks {
        let health = match check.health {
            Health::Ok => "ok",
            Health::Unknown => "?",
            Health::Warn => "WARN",
            Health::Fail => "FAIL",
        };
        lines.push(format!("{health:<5} {:<20} {}", title(check.name), check.figure));
        lines.extend(check.remedy.iter().map(|remedy| format!("{:<26} -> {remedy}", "")));
    }
    lines.join("\n")
}

/// The name of a check as people read it. `--json` has the name itself, which scripts look for.
fn title(name: &str) -> &str {
    match name {
        "data folder" => "data directory",
        "rights on it" => "permissions",
        "disk room" => "disk space",
        "mails" => "email",
        other => other,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn what_is_not_well_comes_with_a_remedy() {
        let checks = vec![
            Check::ok("settings", "loaded"),
            Check::is("disk room", Health::Warn, "1.2 GB free", "free up space"),
            Check::is("clock", Health::Ok, "3 ms apart", "never said"),
        ];
        let findings = Findings { health: Health::Warn, node_answers: false, checks };
        let expected = "\
ok    settings             loaded
WARN  disk space           1.2 GB free
                           -> free up space
ok    clock                3 ms apart";
        assert_eq!(text(&findings), expected);
        assert_eq!(Health::Fail.max(Health::Unknown), Health::Fail);
    }
}
