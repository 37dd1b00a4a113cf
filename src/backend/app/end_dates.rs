//! The job that applies [end dates](crate::domain::end_date) on the leader. Accounts take turns, one command each.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use tokio::time::{Instant, sleep};

use crate::app::{App, Failure};
use crate::domain::end_date::{self, EndDateCommand};
use crate::domain::leader_work::{self, Work};
use crate::domain::{AccountId, Action, Principal, Reply};

/// The principals whose expiry was rejected. They are held back meanwhile, and must not delay the others.
type Skipped = BTreeMap<AccountId, BTreeSet<Principal>>;

/// The pause while no date is due.
const IDLE: Duration = Duration::from_millis(500);
/// How often a rejected expiry is tried again.
const RETRY: Duration = Duration::from_mins(1);

impl App {
    /// Runs until the future is dropped.
    pub async fn apply_end_dates(self: Arc<Self>) {
        let mut skipped = Skipped::new();
        let mut retry_at = Instant::now() + RETRY;
        loop {
            let begun = Instant::now();
            if retry_at <= begun {
                skipped.clear();
                retry_at = begun + RETRY;
            }

            let has_advanced = self.cluster.is_leader() && self.expire_in_turns(&mut skipped).await;
            // Other commands get at least half of the log's time.
            sleep(if has_advanced { begun.elapsed().min(IDLE) } else { IDLE }).await;
        }
    }

    /// Returns whether any date was applied.
    async fn expire_in_turns(&self, skipped: &mut Skipped) -> bool {
        let accounts = leader_work::accounts_with(&self.cluster.view(), Work::EndDates).unwrap_or_default();

        let mut has_advanced = false;
        for account in accounts {
            match self.expire_next(account, skipped.entry(account).or_default()).await {
                Ok(is_changed) => has_advanced |= is_changed,
                Err(failure) => tracing::debug!(%account, %failure, "end dates are applied later"),
            }
        }
        has_advanced
    }

    async fn expire_next(
        &self,
        account: AccountId,
        skipped: &mut BTreeSet<Principal>,
    ) -> Result<bool, Failure> {
        let due = {
            let view = self.cluster.view();
            end_date::list_due(&view, account, self.now(&view), skipped)?
        };
        if due.is_empty() {
            return Ok(false);
        }

        match self.expire(account, due.clone()).await {
            Err(Failure::Rejected(_)) => self.expire_each(account, due, skipped).await,
            outcome => outcome,
        }
    }

    /// Finds the principals for whom a command was rejected.
    async fn expire_each(
        &self,
        account: AccountId,
        due: Vec<Principal>,
        skipped: &mut BTreeSet<Principal>,
    ) -> Result<bool, Failure> {
        let mut is_changed = false;
        for principal in due {
            match self.expire(account, vec![principal]).await {
                Err(Failure::Rejected(rejection)) => {
                    tracing::error!(%account, %principal, %rejection, "an end date cannot be applied");
                    skipped.insert(principal);
                }
                outcome => is_changed |= outcome?,
            }
        }
        Ok(is_changed)
    }

    async fn expire(&self, account: AccountId, principals: Vec<Principal>) -> Result<bool, Failure> {
        let done =
            self.execute_as_system(account, Action::EndDate(EndDateCommand::Expire { principals })).await?;
        Ok(done.reply == Reply::Changed(true))
    }
}
