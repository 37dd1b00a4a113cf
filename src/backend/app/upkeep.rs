//! Deletes leftovers in accounts, on the leader. [`crate::domain::upkeep`] says what they are, and why they need this step.
//! Also deletes users whose deletion is due.
//!
//! # Why slowly
//! No request waits for this. And deleted rows are kept for an hour, up to a maximum number, for reads of older revisions: many
//! deletions at once would displace rows that other reads need.

use std::sync::Arc;
use std::time::Duration;

use tokio::time::sleep;

use super::scans::run_unqueued;
use super::{App, Failure};
use crate::domain::level::HISTORY;
use crate::domain::upkeep;
use crate::domain::{AccountId, Action, Reply, account};

/// An account with leftovers.
struct Untidy {
    /// The account before it.
    after: Option<AccountId>,
    account: AccountId,
    action: Action,
}

impl App {
    /// Cleans up accounts from time to time, on the leader, until the future is dropped.
    pub async fn keep_tidy(self: Arc<Self>) {
        loop {
            sleep(BETWEEN_ROUNDS).await;
            if self.is_open()
                && self.cluster.is_leader()
                && let Err(failure) = self.delete_due_users().await
            {
                tracing::debug!(%failure, "scheduled user deletions are postponed");
            }
            if self.is_open()
                && self.level().is_ok_and(|level| level >= HISTORY)
                && let Err(failure) = self.clear_up(BETWEEN_COMMANDS).await
            {
                tracing::debug!(%failure, "cleanup of accounts failed");
            }
        }
    }

    /// Checks all accounts once, as long as this node leads. After each command, it pauses.
    ///
    /// # Errors
    /// If the check panics.
    pub async fn clear_up(&self, pause: Duration) -> Result<(), Failure> {
        let mut next = None;
        while self.cluster.is_leader()
            && let Some(Untidy { after, account, action }) = self.next_untidy(next).await?
        {
            let may_have_more = match self.execute_as_system(account, action).await {
                Ok(done) => done.reply == Reply::Changed(true),
                Err(failure) => {
                    tracing::debug!(%failure, %account, "cleanup of an account failed");
                    false
                }
            };
            next = if may_have_more { after } else { Some(account) };
            sleep(pause).await;
        }
        Ok(())
    }

    /// The first such account after `after`. Reads many accounts, so it runs as a scan.
    async fn next_untidy(&self, mut after: Option<AccountId>) -> Result<Option<Untidy>, Failure> {
        let cluster = self.cluster.clone();
        let now = self.now(&cluster.view());
        let look = move || -> Option<Untidy> {
            loop {
                // The current rows: the whole check may take longer than a view should be held.
                let rows = cluster.view();
                let account = account::next(&rows, after)?;
                match upkeep::find_action(&rows, account, now) {
                    Ok(Some(action)) => return Some(Untidy { after, account, action }),
                    Ok(None) => {}
                    Err(rejection) => tracing::debug!(%rejection, %account, "expired data of an account"),
                }
                after = Some(account);
            }
        };
        run_unqueued(look).await
    }
}

const BETWEEN_ROUNDS: Duration = Duration::from_hours(1);
/// One command can delete thousands of rows. Deleted rows are kept for reads of older revisions, up to a million.
const BETWEEN_COMMANDS: Duration = Duration::from_secs(30);
