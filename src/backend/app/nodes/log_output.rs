//! Tells the cluster when the log output of this process is blocked.

use std::sync::Arc;
use std::time::Duration;

use super::App;
use crate::telemetry;

impl App {
    /// Runs until the future is dropped. Its lines appear once the output is read again.
    pub async fn watch_log_output(self: Arc<Self>) {
        let mut reported_lines = 0;
        loop {
            tokio::time::sleep(BETWEEN_CHECKS).await;

            let output = telemetry::log_output();
            let is_blocked = output.wait >= BLOCKED_AFTER;
            match (self.cluster.report_log_output(is_blocked), is_blocked) {
                (true, true) => tracing::warn!("the log output is blocked: nothing reads standard error"),
                (true, false) => {
                    let dropped_lines = output.dropped_lines - reported_lines;
                    reported_lines = output.dropped_lines;
                    tracing::info!(dropped_lines, "the log output is no longer blocked");
                }
                (false, _) => {}
            }
        }
    }
}

const BETWEEN_CHECKS: Duration = Duration::from_millis(500);
const BLOCKED_AFTER: Duration = Duration::from_secs(5);
