//! The delivery status of mails, for operators and metrics.

use std::sync::atomic::Ordering;

use conclave_cluster::state::View;

use super::one_line;
use super::server::MailServerSettings;
use crate::app::{App, Failure};
use crate::domain::mail::outbox::{self, Due, MailState};
use crate::domain::mail::server::{self, MailServer};
use crate::domain::{Label, Lifetime, Timestamp};

/// The delivery status of the mails of the last day. If there are more than some thousands, waiting mails are counted first.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct MailStatus {
    /// Number of mails that wait to be sent.
    pub queued: usize,
    /// Since when the oldest of the waiting mails waits.
    pub oldest_queued_at: Option<Timestamp>,
    pub sent: usize,
    /// Number of mails that were refused or have expired.
    pub failed: usize,
    /// The server's answer to the newest mail that waits or has failed, or why the server cannot be used.
    pub answer: Option<Label>,
}

/// The last connection test of this node, which has failed.
pub(super) struct FailedTest {
    pub(super) server: MailServer,
    pub(super) at: Timestamp,
    pub(super) error: String,
}

const MAX_LOOKED_AT: usize = 5_000;
const DAY: Lifetime = Lifetime::from_secs(86_400);

impl App {
    /// The delivery status of mails, as far as these rows show.
    pub fn mail_status(&self, rows: &View) -> Result<MailStatus, Failure> {
        let now = self.now(rows);
        let mut status = MailStatus::default();
        let mut newest = None;
        let mut last_sent_at = None;
        for Due { account, mail: id, .. } in outbox::due(rows, Timestamp(u64::MAX), MAX_LOOKED_AT)? {
            let Some(mail) = outbox::find(rows, account, id)? else { continue };
            match mail.state {
                MailState::Queued { .. } => {
                    status.queued += 1;
                    let oldest = status.oldest_queued_at.unwrap_or(mail.created_at);
                    status.oldest_queued_at = Some(oldest.min(mail.created_at));
                }
                MailState::Sent { at } => {
                    status.sent += usize::from(now < at.plus(DAY));
                    last_sent_at = last_sent_at.max(Some(at));
                    continue;
                }
                MailState::Failed { at } | MailState::Expired { at } if now < at.plus(DAY) => {
                    status.failed += 1;
                }
                MailState::Failed { .. } | MailState::Expired { .. } | MailState::Shown { .. } => continue,
            }
            if mail.answer.is_some() && newest.is_none_or(|newest| newest < id) {
                (newest, status.answer) = (Some(id), mail.answer);
            }
        }

        if status.answer.is_none() {
            status.answer = self.find_test_error(rows, last_sent_at)?;
        }
        // If the settings cannot be used, no mail is tried, so no mail has an answer that says why.
        if let Some(settings) = MailServerSettings::find(rows)?
            && let Err(failure) = self.transport(settings)
        {
            status.answer = Label::parse(&failure.to_string()).ok();
        }
        Ok(status)
    }

    /// The error of this node's last connection test, unless the settings have changed or an email has been sent since.
    fn find_test_error(
        &self,
        rows: &View,
        last_sent_at: Option<Timestamp>,
    ) -> Result<Option<Label>, Failure> {
        let Some(test) = self.mails.failed_test.load_full() else { return Ok(None) };
        let is_disproved = last_sent_at.is_some_and(|sent_at| sent_at > test.at);
        // Sent emails are kept for a day, so nothing could disprove an older test.
        let is_recent = self.now(rows) < test.at.plus(DAY);
        let is_current = server::find(rows)?.as_ref() == Some(&test.server);

        let applies = is_current && is_recent && !is_disproved;
        Ok(one_line(&test.error).ok().filter(|_| applies))
    }

    /// Number of mails that this node has sent, and that it has given up, since its start.
    pub fn mail_counts(&self) -> (u64, u64) {
        (self.mails.sent.load(Ordering::Relaxed), self.mails.failed.load(Ordering::Relaxed))
    }
}
