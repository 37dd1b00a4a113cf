//! Checks what waits for an administrator, as after a restore.

use serde::Deserialize;

use super::{Check, Health};

/// A part of the response of `GET /v1/cluster/reports`.
#[derive(Debug, Deserialize)]
pub(super) struct Pending {
    directories_without_key: u64,
    first_directories: Vec<String>,
    paused_webhooks: u64,
    /// An older node does not send it.
    #[serde(default)]
    stopped_provisioning: u64,
    #[serde(default)]
    is_test_copy: bool,
}

/// The name of the check that only a test copy gets.
pub(super) const TEST_COPY: &str = "test copy";

pub(super) fn judge(pending: &Pending) -> Vec<Check> {
    if pending.is_test_copy {
        let figure =
            "this cluster contacts only the hosts in test_copy_allow, and saves no scheduled backups";
        let remedy = "for production, restore a backup of the original without --test-copy";
        return vec![Check::is(TEST_COPY, Health::Warn, figure, remedy)];
    }

    let mut checks = Vec::new();
    if let count @ 1.. = pending.directories_without_key {
        let names = crate::terminal::printable(&pending.first_directories.join(", "));
        let figure = format!("{count} without a valid key, so people who leave keep their access: {names}");
        let remedy = "create a key in the console, enter it in the directory, and restart provisioning there";
        checks.push(Check::is("directories", Health::Warn, figure, remedy));
    }

    if let count @ 1.. = pending.paused_webhooks {
        let remedy = "resume or delete them in the console, unless this cluster is a test copy";
        checks.push(Check::is("webhooks", Health::Warn, format!("{count} paused since a restore"), remedy));
    }

    if let count @ 1.. = pending.stopped_provisioning {
        let figure =
            format!("{count} applications with provisioned users are disabled, paused or sent only removals");
        let remedy = "disable whoever has left, preview and start provisioning in the console, unless this cluster is a test copy";
        checks.push(Check::is("provisioning", Health::Warn, figure, remedy));
    }
    checks
}
