//! Rates the figures of a cluster. The functions are pure, so that one table of tests covers all limits.

use std::time::Duration;

use conclave_cluster::Condition;

use crate::app::backups::target::{TargetStatus, Verdict};

/// A rating, the worst last.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub enum Health {
    #[default]
    Good,
    /// An administrator should look at it in the next days.
    Warning,
    /// An administrator should look at it now.
    Bad,
}

/// A node that lacks more log entries than this is behind.
pub(super) const BEHIND: u64 = 1_000;
/// How long a node may be behind before there is a warning.
pub(super) const BEHIND_FOR: Duration = Duration::from_secs(10);

/// Rates how many voters may fail before the cluster stops; `None` without a leader.
pub fn of_tolerance(tolerance: Option<u64>) -> Health {
    match tolerance {
        Some(1..) => Health::Good,
        Some(0) => Health::Warning,
        None => Health::Bad,
    }
}

/// Rates how long a node has been behind, and how long it has been silent.
pub fn of_log(behind: Duration, silent: Duration) -> Health {
    if silent >= Duration::from_secs(5) {
        return Health::Bad;
    }
    rising(behind, BEHIND_FOR, Duration::from_mins(1))
}

/// Rates a problem that a node reports.
pub fn of_condition(condition: Condition) -> Health {
    match condition {
        Condition::DiskStalled | Condition::QuorumLost | Condition::DiskFull => Health::Bad,
        Condition::LogOutputBlocked => Health::Warning,
    }
}

/// Rates the free bytes. The leader hands over when there is too little space for another snapshot and a reserve.
pub fn of_disk(free: u64, snapshot: u64) -> Health {
    if free < snapshot.saturating_add(64 << 20) {
        Health::Bad
    } else if free < 5_000_000_000 {
        Health::Warning
    } else {
        Health::Good
    }
}

/// Rates the duration of the last sync of the log.
pub fn of_sync(took: Duration) -> Health {
    rising(took, Duration::from_millis(20), Duration::from_millis(200))
}

/// Rates how far a clock is off, in either direction.
pub fn of_clock(off: Duration) -> Health {
    rising(off, Duration::from_millis(100), Duration::from_secs(1))
}

/// Rates how long a certificate is still valid. It is renewed when 30 of its 90 days are left.
pub fn of_certificate(left: Duration) -> Health {
    if left < Duration::from_hours(3 * 24) {
        Health::Bad
    } else if left < Duration::from_hours(25 * 24) {
        Health::Warning
    } else {
        Health::Good
    }
}

/// Rates the age of the newest backup, compared to the interval of the backups.
pub fn of_backup(newest: Option<(Duration, Duration)>) -> Health {
    newest.map_or(Health::Bad, |(age, every)| rising(age, every * 3 / 2, every * 3))
}

/// Rates the continuous backup, for the console, the API and `conclave doctor`.
pub fn of_backup_target(status: &TargetStatus) -> Health {
    let needs_full_backup = status.stored.is_none() || status.last_gap.is_some_and(|gap| gap.until.is_none());
    let at_least = match (needs_full_backup, status.last_error.is_some()) {
        (false, false) => Health::Good,
        (true, false) | (false, true) => Health::Warning,
        (true, true) => Health::Bad,
    };
    let checked = match status.checks.own.as_ref().map(|check| &check.verdict) {
        Some(Verdict::Restorable) if status.checks.failures.is_empty() => Health::Good,
        Some(Verdict::Failed(_)) => Health::Bad,
        Some(Verdict::Restorable | Verdict::BesideOlderCluster(_) | Verdict::OtherTarget(_)) | None => {
            Health::Warning
        }
    };
    rising(status.unstored_age, Duration::from_secs(30), Duration::from_mins(5)).max(at_least).max(checked)
}

/// Compares the digests that nodes report, each with its revision: at the same revision, they must be equal.
pub fn of_states(told: &[(u64, &str)]) -> Health {
    let differs = |(revision, digest): &(u64, &str)| {
        told.iter().any(|(other, another)| other == revision && another != digest)
    };
    if told.iter().any(differs) { Health::Bad } else { Health::Good }
}

fn rising(figure: Duration, warning: Duration, bad: Duration) -> Health {
    if figure >= bad {
        Health::Bad
    } else if figure >= warning {
        Health::Warning
    } else {
        Health::Good
    }
}

#[cfg(test)]
mod tests {
    use super::Health::{Bad, Good, Warning};
    use super::*;
    use crate::app::backups::target::{Gap, Point, RestoreCheck, RestoreChecks};

    #[test]
    fn a_backup_target_is_rated_by_age_error_gap_and_restore_check() {
        let point = Point::default();
        let checked = |verdict: Option<Verdict>, failures| TargetStatus {
            stored: Some(point),
            checks: RestoreChecks {
                own: verdict.map(|verdict| RestoreCheck { at: point.at, verdict }),
                failures,
            },
            ..TargetStatus::default()
        };
        let aged = |seconds| TargetStatus {
            unstored_age: Duration::from_secs(seconds),
            ..checked(Some(Verdict::Restorable), Vec::new())
        };
        let with_gap =
            |until| TargetStatus { last_gap: Some(Gap { after: point, since: point.at, until }), ..aged(0) };
        let failing = |status: TargetStatus| TargetStatus { last_error: Some("full".to_owned()), ..status };

        for (status, expected) in [
            (aged(29), Good),
            (aged(30), Warning),
            (aged(300), Bad),
            (failing(aged(0)), Warning),
            (with_gap(Some(point)), Good),
            (with_gap(None), Warning),
            (failing(with_gap(None)), Bad),
            (checked(None, Vec::new()), Warning),
            (checked(Some(Verdict::OtherTarget(String::new())), Vec::new()), Warning),
            (checked(Some(Verdict::Failed(String::new())), Vec::new()), Bad),
            (checked(Some(Verdict::Restorable), vec![(conclave_cluster::NodeId(2), String::new())]), Warning),
            (TargetStatus::default(), Warning),
            (failing(TargetStatus::default()), Bad),
        ] {
            assert_eq!(of_backup_target(&status), expected, "{status:?}");
        }
    }

    #[test]
    fn the_limits_are_where_they_are_said_to_be() {
        let (ms, s, none) = (Duration::from_millis, Duration::from_secs, Duration::ZERO);
        let day = |days: u64| Duration::from_hours(24 * days);
        let gb = |gb: u64| gb * 1_000_000_000;
        for (judged, expected) in [
            (of_tolerance(Some(2)), Good),
            (of_tolerance(Some(0)), Warning),
            (of_tolerance(None), Bad),
            (of_log(s(9), ms(4_999)), Good),
            (of_log(s(10), none), Warning),
            (of_log(s(60), none), Bad),
            (of_log(none, s(5)), Bad),
            (of_disk(gb(5), gb(1)), Good),
            (of_disk(gb(5) - 1, gb(1)), Warning),
            (of_disk(gb(1) + (64 << 20), gb(1)), Warning),
            (of_disk(gb(1) + (64 << 20) - 1, gb(1)), Bad),
            (of_sync(ms(19)), Good),
            (of_sync(ms(20)), Warning),
            (of_sync(ms(200)), Bad),
            (of_clock(ms(99)), Good),
            (of_clock(ms(100)), Warning),
            (of_clock(s(1)), Bad),
            (of_certificate(day(25)), Good),
            (of_certificate(day(24)), Warning),
            (of_certificate(day(3)), Warning),
            (of_certificate(day(2)), Bad),
            (of_backup(Some((day(2), day(2)))), Good),
            (of_backup(Some((day(3), day(2)))), Warning),
            (of_backup(Some((day(6), day(2)))), Bad),
            (of_backup(None), Bad),
            (of_states(&[(7, "a"), (8, "b"), (7, "a")]), Good),
            (of_states(&[(7, "a"), (8, "b"), (7, "c")]), Bad),
        ] {
            assert_eq!(judged, expected);
        }
    }
}
