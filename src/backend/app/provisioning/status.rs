//! Looks after an application as a whole: its stored error, its syncs, and the email about overdue deactivations.

use tokio::time::{Duration, Instant};

use super::agenda::{Agenda, Pass, RunningSync};
use super::schedule::Priority;
use super::worker::{Halt, Host, Worker};
use crate::domain::provisioning::{
    self, FinishedSync, Progress, ProvisioningCommand, Record, Report, Status,
};
use crate::domain::{Lifetime, Timestamp};

/// A review that finds nothing reads a few rows, and writes none.
const REVIEW_EVERY: Duration = Duration::from_mins(1);
const SYNC_EVERY: Lifetime = Lifetime::from_secs(24 * 3_600);
const LINKS_PER_PAGE: usize = 100;

impl<H: Host> Worker<H> {
    pub(super) async fn review_status(&self) -> Result<(), Halt> {
        let is_due = self.agenda.with(|agenda| {
            let is_due = agenda.review_at <= Instant::now();
            if is_due {
                agenda.review_at = Instant::now() + REVIEW_EVERY;
            }
            is_due
        });
        if !is_due {
            return Ok(());
        }

        let result = self.review().await;
        if result.is_err() {
            self.agenda.with(Agenda::review_now);
        }
        result
    }

    /// Schedules the next page of links for a comparison with the application, or ends the sync.
    pub(super) fn advance_sync(&self) -> Result<(), Halt> {
        let rows = self.current_rows()?;
        let now = self.host.now();
        self.agenda.with(|agenda| {
            let Some(mut sync) = agenda.sync.filter(|_| agenda.is_sync_next()) else { return Ok(()) };
            if !sync.links.is_running {
                agenda.sync = None;
                agenda.finished_sync = Some(FinishedSync { at: now, request: sync.request });
                agenda.review_now();
                return Ok(());
            }

            let page = self.target.list_links(&rows, sync.links.after, LINKS_PER_PAGE)?;
            sync.links.advance(page.get(LINKS_PER_PAGE - 1).map(|(user, _)| *user));
            agenda.sync = Some(sync);
            for (user, row) in page {
                // A first sync would otherwise read all users whom it has just sent.
                if !matches!(row.value.progress, Progress::Active { at, .. } if at > sync.began_at) {
                    // A request that was on its way when the sync began may have failed since.
                    agenda.users.settle(user);
                    agenda.unchecked_users.insert(user);
                    agenda.users.push(user, Priority::Backlog);
                }
            }
            Ok(())
        })
    }

    async fn review(&self) -> Result<(), Halt> {
        let target = &self.target;
        let now = self.host.now();
        let (status, is_overdue) = {
            let rows = self.current_rows()?;
            let status = provisioning::status(&rows, target.account, &target.client)?;
            let is_overdue = provisioning::is_overdue(&rows, target.account, target.settings.id, now)?
                && !provisioning::is_paused_since_restore(&rows, target.account, &target.settings)?;
            (status, is_overdue)
        };

        let report = self.agenda.with(|agenda| {
            agenda.begin_sync_if_due(&status, now);
            Report { error: agenda.error.clone(), sync: agenda.finished_sync }
        });
        let sync = report.sync;
        if report.error != status.error || sync.is_some() {
            self.commit(Record { status: Some(report), ..target.begin_record() }).await?;
            self.agenda.with(|agenda| agenda.finished_sync.take_if(|finished| Some(*finished) == sync));
        }

        if is_overdue && !status.is_notified {
            self.host
                .commit(target.account, ProvisioningCommand::Notify { client: target.client.clone() })
                .await?;
        }
        Ok(())
    }
}

impl Agenda {
    fn begin_sync_if_due(&mut self, status: &Status, now: Timestamp) {
        let last = self.finished_sync.or(status.last_sync);
        let covered = self.sync.map(|sync| sync.request).or(last.map(|sync| sync.request));
        let is_requested = status.requested_sync > covered.unwrap_or(0);
        let is_time = self.sync.is_none() && last.is_none_or(|sync| sync.at.plus(SYNC_EVERY) <= now);
        if !self.target.is_sent_to() || !(is_requested || is_time) {
            return;
        }

        if is_requested {
            self.retry_all();
        }
        self.compare_all();
        for group in self.target.settings.groups.clone() {
            self.check_group(group);
        }

        let mut links = Pass::default();
        links.request();
        self.sync = Some(RunningSync { request: status.requested_sync, began_at: now, links });
    }
}
