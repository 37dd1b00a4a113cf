//! Starts the background jobs of a node. They are spawned here, so that this crate compiles them, not the last one.
//!
//! A job runs on every node, and checks for itself whether the node leads. It finds its accounts in
//! [`leader_work`](crate::domain::leader_work), or by `ChangedAccounts`. It walks over all accounts at most once an hour.

use std::sync::Arc;

use tokio::task::{JoinHandle, JoinSet};

use super::App;
use crate::config::{BackupSchedule, ReadLease};

/// Starts the jobs that can be aborted at any point. They end with the set, and so do all event feeds.
pub fn start(app: &Arc<App>, backups: Option<BackupSchedule>, read_lease: Option<ReadLease>) -> JoinSet<()> {
    let app = || Arc::clone(app);
    let mut jobs = JoinSet::new();
    jobs.spawn(app().keep_nodes());
    jobs.spawn(app().keep_level());
    jobs.spawn(app().watch_log_output());
    jobs.spawn(app().compare_token_secrets());
    jobs.spawn(app().send_notices());
    jobs.spawn(app().continue_sweeps());
    jobs.spawn(app().apply_end_dates());
    jobs.spawn(app().advance_reviews());
    jobs.spawn(app().sweep_directories());
    jobs.spawn(app().sync_ldap_sources());
    jobs.spawn(app().poll_ldap_sources());
    jobs.spawn(app().report_stale_directories());
    jobs.spawn(app().keep_trails());
    jobs.spawn(app().keep_tidy());
    jobs.spawn(app().keep_imports());
    jobs.spawn(app().keep_saml());
    jobs.spawn(app().keep_domains());
    jobs.spawn(app().report_hook_calls());
    jobs.spawn(app().finish_restores());
    jobs.spawn(app().watch_cluster());
    jobs.spawn(app().wake_feeds());
    jobs.spawn(app().drop_idle_indexes());
    if let Some(setting) = read_lease {
        jobs.spawn(app().configure_read_lease(setting));
    }
    if let Some(schedule) = backups {
        let app = app();
        jobs.spawn(async move { app.save_backups(&schedule).await });
    }
    jobs
}

/// The jobs that a node stops in order, so that they finish what they have begun.
#[derive(Debug)]
pub struct Senders {
    pub audit: JoinHandle<()>,
    pub emails: JoinHandle<()>,
    pub webhooks: JoinHandle<()>,
    pub provisioning: JoinHandle<()>,
}

impl Senders {
    pub fn start(app: &Arc<App>) -> Self {
        let weak = Arc::downgrade(app);
        app.cluster.prepare_handovers_with(move |deadline| {
            let app = weak.upgrade();
            Box::pin(async move {
                if let Some(app) = app {
                    app.hand_over_sending(deadline).await;
                }
            })
        });

        Self {
            audit: tokio::spawn(Arc::clone(app).record()),
            emails: tokio::spawn(Arc::clone(app).send_mails()),
            webhooks: tokio::spawn(Arc::clone(app).send_webhooks()),
            provisioning: tokio::spawn(Arc::clone(app).provision_applications()),
        }
    }
}
