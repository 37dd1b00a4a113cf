//! Shows how far a replay has come, and what it waits for.

use std::io::{self, IsTerminal};
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};

use tokio::time::Instant;

use crate::app::backups::storage::OnRetry;
use crate::app::backups::target::{OnProgress, Progress};
use crate::clock::rfc3339;
use crate::terminal::{self, note, size};

/// A terminal gets one line, which is erased when the result is dropped. The log of a script gets a line now and then.
pub(super) fn show() -> OnProgress {
    let line = terminal::Progress::new();
    let is_logged = !io::stderr().is_terminal();
    let started = Instant::now();
    let logged_interval = AtomicU64::new(0);

    Arc::new(move |progress: Progress| {
        let text = match progress {
            Progress::FullBackup { bytes, total_bytes } => {
                format!("full backup: {} of {}", size(bytes), size(total_bytes))
            }
            Progress::Log { revision, at, last_revision } => {
                format!("log: revision {revision} of {last_revision}, {}", rfc3339(at))
            }
        };
        line.show(&text);

        let interval = started.elapsed().as_secs() / LOG_INTERVAL_S;
        if is_logged && logged_interval.swap(interval, Ordering::Relaxed) != interval {
            note(&text);
        }
    })
}

/// One line now and then, because many requests may be retried at once.
pub(super) fn show_retries() -> OnRetry {
    let started = Instant::now();
    let logged_interval = AtomicU64::new(0);

    Arc::new(move |error, left| {
        let interval = started.elapsed().as_secs() / LOG_INTERVAL_S;
        if logged_interval.swap(interval, Ordering::Relaxed) != interval {
            note(&format!("warning: {error}. Retrying for up to {} s", left.as_secs() + 1));
        }
    })
}

const LOG_INTERVAL_S: u64 = 5;
