//! Deletes users whose scheduled deletion is due, on the leader. Until then, they can be kept: see
//! [`crate::domain::user::deletion`].

use std::collections::VecDeque;

use crate::app::scans::run_unqueued;
use crate::app::{App, Failure};
use crate::domain::console::ConsoleCommand;
use crate::domain::leader_work::{self, Work};
use crate::domain::user::deletion::{self, DeletionCommand};
use crate::domain::{AccountId, Action, MAX_TRANSACTION, Rejection, UserId};

impl App {
    /// Deletes all users whose deletion is due, as long as this node is the leader.
    ///
    /// # Errors
    /// If the accounts cannot be read, or a command cannot be committed now.
    pub async fn delete_due_users(&self) -> Result<(), Failure> {
        let mut queue = self.find_due_users().await?;
        while let Some((account, mut users)) = queue.pop_front().filter(|_| self.cluster.is_leader()) {
            let batch = users.split_off(users.len().saturating_sub(MAX_TRANSACTION));
            match self.finish_deletions(account, &batch).await {
                // An error in one account does not stop the others.
                Err(Failure::Rejected(rejection)) => report_failure(account, &rejection),
                Err(failure) => return Err(failure),
                Ok(()) if users.is_empty() => {}
                // Accounts take turns.
                Ok(()) => queue.push_back((account, users)),
            }
        }
        Ok(())
    }

    async fn find_due_users(&self) -> Result<VecDeque<(AccountId, Vec<UserId>)>, Failure> {
        let accounts = leader_work::accounts_with(&self.cluster.view(), Work::Deletions)?;
        let mut found = VecDeque::new();
        for account in accounts {
            let rows = self.cluster.view();
            let now = self.now(&rows);

            // A wait in this account's queue would delay the deletions of all others.
            match run_unqueued(move || deletion::due(&rows, account, now)).await? {
                Ok(users) if users.is_empty() => {}
                Ok(users) => found.push_back((account, users)),
                Err(rejection) => report_failure(account, &rejection),
            }
        }
        Ok(found)
    }

    async fn finish_deletions(&self, account: AccountId, users: &[UserId]) -> Result<(), Failure> {
        let finish = |user: &UserId| {
            let command = DeletionCommand::Finish { user: *user };
            Action::Console(ConsoleCommand::Deletions(command))
        };
        self.execute_as_system(account, Action::Transaction(users.iter().map(finish).collect()))
            .await
            .map(drop)
    }
}

fn report_failure(account: AccountId, rejection: &Rejection) {
    tracing::error!(%account, %rejection, "scheduled user deletions failed");
}
