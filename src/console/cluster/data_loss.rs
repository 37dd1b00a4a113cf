//! Describes how much a loss of all nodes would lose now.

use std::time::Duration;

use conclave_cluster::LogTime;

use super::labels::class;
use crate::app::backups::target::TargetStatus;
use crate::app::console::cluster::SavedBackup;
use crate::app::console::cluster_health::{Health, of_backup, of_backup_target};
use crate::clock::rfc3339;
use crate::domain::Timestamp;
use crate::numbers::{bytes, grouped, span};
use crate::time::Moment;

/// The headline of the Backups page.
pub(super) struct DataLoss {
    pub(super) health: Health,
    pub(super) title: String,
    pub(super) text: String,
}

/// What a backup target contains.
pub(super) struct TargetFacts {
    pub(super) location: String,
    /// The location as an argument of a command.
    pub(super) argument: String,
    pub(super) range: Option<(String, String)>,
    pub(super) full_backup: Option<(Moment, String)>,
    pub(super) gap: Option<(String, Option<String>)>,
    /// When this node checked, and whether it could restore.
    pub(super) check: Option<(Moment, bool)>,
}

impl DataLoss {
    pub(super) fn with_target(status: &TargetStatus) -> Self {
        let health = of_backup_target(status);
        let title = match (status.stored, &status.checks.own) {
            (None, _) => EVERYTHING.to_owned(),
            (Some(_), Some(check)) if status.last_error.is_none() && !check.verdict.is_restorable() => {
                "This node could not restore the backup".to_owned()
            }
            (Some(_), _) => describe_age(status.unstored_age),
        };

        let error = status.last_error.as_ref().map(|error| format!("Error: {error}"));
        let problem = status.checks.describe_problem().map(|problem| format!("Restore check: {problem}"));
        let text = match error.or(problem) {
            Some(text) => return Self { health, title, text },
            None if status.stored.is_none() => "Waiting for the target, or for its first full backup.",
            None if status.checks.own.is_none() => "Waiting for the first restore check.",
            None if status.last_gap.is_some_and(|gap| gap.until.is_none()) => {
                "The stored log has a gap. The leader closes it with a full backup."
            }
            None if health == Health::Good => {
                "If all nodes are lost, you need only the target and the key file."
            }
            None => "The target is slow, or this node cannot reach the leader.",
        };
        Self { health, title, text: text.to_owned() }
    }

    pub(super) fn without_target(newest: Option<&SavedBackup>, now: Timestamp) -> Self {
        let Some(backup) = newest else {
            let text = "The audit log shows no recent scheduled backup.".to_owned();
            return Self { health: Health::Bad, title: EVERYTHING.to_owned(), text };
        };

        let age = Duration::from_millis(now.0.saturating_sub(backup.at.0).max(1));
        Self {
            health: of_backup(Some((age, Duration::from_millis(backup.every.0)))).max(Health::Warning),
            title: describe_age(age),
            text: "This counts from the last full backup, and assumes that it exists outside the cluster."
                .to_owned(),
        }
    }

    pub(super) fn class(&self) -> &'static str {
        if self.health == Health::Good { "good" } else { class(self.health) }
    }
}

impl TargetFacts {
    pub(super) fn new(status: &TargetStatus, now: Timestamp) -> Self {
        let moment = |at: LogTime| Moment::new(Timestamp(at.0), Timestamp(now.0.max(at.0)));
        let full_backup = status.last_full_backup.as_ref().map(|full| {
            (
                moment(full.created),
                format!("revision {}, {}", grouped(full.point.revision), bytes(full.bytes)),
            )
        });

        Self {
            location: status.target.clone(),
            argument: format_argument(&status.target),
            range: status.oldest.zip(status.complete_at).map(|(from, to)| format_range(from.at, to)),
            full_backup,
            check: status.checks.own.as_ref().map(|check| (moment(check.at), status.is_restorable())),
            gap: status.last_gap.map(|gap| (rfc3339(gap.since), gap.until.map(|point| rfc3339(point.at)))),
        }
    }
}

/// Not rounded, because `--to` refuses a time just outside the range or in a gap.
fn format_range(from: LogTime, to: LogTime) -> (String, String) {
    (rfc3339(from), rfc3339(to.max(from)))
}

/// One word for a shell, or a placeholder if the location is unknown.
fn format_argument(location: &str) -> String {
    if location.is_empty() {
        "TARGET".to_owned()
    } else if location.chars().all(|c| c.is_ascii_alphanumeric() || "/:._-".contains(c)) {
        location.to_owned()
    } else {
        format!("'{}'", location.replace('\'', r"'\''"))
    }
}

fn describe_age(age: Duration) -> String {
    if age.is_zero() {
        return "Nothing would be lost now".to_owned();
    }
    // Rounded up, because `span` shows less in milliseconds.
    format!("The last {} of changes would be lost now", span(age.max(Duration::from_secs(2))))
}

const EVERYTHING: &str = "Everything could be lost now";

#[cfg(test)]
mod tests {
    use super::*;
    use crate::domain::Lifetime;

    #[test]
    fn without_a_target_the_loss_is_the_age_of_the_last_backup() {
        let every = Lifetime::from_secs(86_400);
        let backup = SavedBackup { at: Timestamp(0), revision: 1, node: 2, bytes: 1, every };

        let loss = DataLoss::without_target(Some(&backup), Timestamp(7 * 3_600_000));
        assert_eq!(loss.title, "The last 7 hours of changes would be lost now");
        assert_eq!(loss.health, Health::Warning);
        assert!(loss.text.contains("from the last full backup"), "{}", loss.text);
    }

    #[test]
    fn both_ends_of_the_range_are_exact() {
        let (from, to) = format_range(LogTime(1_200), LogTime(1_900));

        assert_eq!(from, "1970-01-01T00:00:01.200Z");
        assert_eq!(to, "1970-01-01T00:00:01.900Z");
        assert_eq!(format_range(LogTime(1_200), LogTime(1_100)).1, from);
    }

    #[test]
    fn the_target_is_one_word_for_a_shell() {
        assert_eq!(format_argument("s3://backups/prod"), "s3://backups/prod");
        assert_eq!(format_argument("/mnt/Jo's $disk"), r"'/mnt/Jo'\''s $disk'");
        assert_eq!(format_argument(""), "TARGET");
    }

    #[test]
    fn an_empty_target_protects_nothing() {
        assert_eq!(DataLoss::with_target(&TargetStatus::default()).title, EVERYTHING);
    }
}
