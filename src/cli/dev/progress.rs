//! Tells a slow start from one that hangs. On a busy machine, no fixed time is long enough for a start.

use std::fs;
use std::time::Duration;

use tokio::time::Instant;

use super::nodes::Started;
use crate::ask::ask;

/// How far a node is that is not ready yet.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum Stage {
    /// It does not respond yet, and has used so many ticks of CPU time.
    Loading(Option<u64>),
    /// It responds, and has applied so many log entries.
    Applying(Option<u64>),
}

impl Stage {
    pub(super) async fn read(node: &Started) -> Self {
        match ask(node.http, "GET", "/metrics", None).await {
            Ok(metrics) => Self::Applying(parse_applied(&metrics.body)),
            Err(_) => Self::Loading(read_cpu_ticks(node.pid)),
        }
    }
}

/// Remembers when the stages of the nodes last changed.
pub(super) struct Progress {
    stages: Vec<Stage>,
    changed_at: Instant,
}

impl Progress {
    pub(super) fn new(now: Instant) -> Self {
        Self { stages: Vec::new(), changed_at: now }
    }

    /// Returns how long the stages have been the same.
    pub(super) fn record_stages(&mut self, stages: Vec<Stage>, now: Instant) -> Duration {
        if stages != self.stages {
            *self = Self { stages, changed_at: now };
        }
        now - self.changed_at
    }
}

fn parse_applied(metrics: &str) -> Option<u64> {
    metrics.lines().find_map(|line| line.strip_prefix("conclave_raft_applied "))?.parse().ok()
}

fn read_cpu_ticks(pid: u32) -> Option<u64> {
    /// The place of `utime` after the name of the process, which may contain spaces. See `proc_pid_stat(5)`.
    const USER_TIME: usize = 11;

    let stat = fs::read_to_string(format!("/proc/{pid}/stat")).ok()?;
    let (_, fields) = stat.rsplit_once(')')?;
    fields.split_whitespace().nth(USER_TIME)?.parse().ok()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_time_without_progress_counts() {
        let start = Instant::now();
        let mut progress = Progress::new(start);
        let mut record = |minutes, stage| {
            let now = start + Duration::from_mins(minutes);
            progress.record_stages(vec![Stage::Applying(Some(9)), stage], now).as_secs() / 60
        };

        assert_eq!(record(10, Stage::Loading(Some(5))), 0);
        assert_eq!(record(20, Stage::Loading(Some(6))), 0);
        assert_eq!(record(23, Stage::Loading(Some(6))), 3);
        assert_eq!(record(30, Stage::Applying(Some(6))), 0);
        assert_eq!(record(40, Stage::Applying(Some(700))), 0);
        assert_eq!(record(45, Stage::Applying(Some(700))), 5);
    }

    #[test]
    fn both_measures_are_read() {
        let metrics =
            "# TYPE conclave_raft_applied gauge\nconclave_raft_applied 41\nconclave_raft_revision 7\n";
        assert_eq!(parse_applied(metrics), Some(41));
        assert!(read_cpu_ticks(std::process::id()).is_some());
    }
}
