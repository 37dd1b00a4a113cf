//! Deletes users whose scheduled deletion is due, on the leader. Until then, they can be kept: see
//! [`crate::domain::user::deletion`].

use crate::app::{App, Failure};
use crate::domain::console::ConsoleCommand;
use crate::domain::leader_work::{self, Work};
use crate::domain::user::deletion::{self, DeletionCommand};
use crate::domain::{AccountId, Action, MAX_TRANSACTION, UserId};

impl App {
    /// Deletes all users whose deletion is due, as long as this node is the leader.
    ///
    /// # Errors
    /// If the accounts cannot be read, or a command cannot be committed now.
    pub async fn delete_due_users(&self) -> Result<(), Failure> {
        let accounts = leader_work::accounts_with(&self.cluster.view(), Work::Deletions)?;
        for account in accounts {
            match self.delete_due_users_of(account).await {
                // An error in one account does not stop the others.
                Err(Failure::Rejected(rejection)) => {
                    tracing::error!(%account, %rejection, "scheduled user deletions failed");
                }
                done => done?,
            }
        }
        Ok(())
    }

    async fn delete_due_users_of(&self, account: AccountId) -> Result<(), Failure> {
        let rows = self.cluster.view();
        let now = self.now(&rows);
        let due = self.scans.run(account, move || deletion::due(&rows, account, now)).await??;
        for users in due.chunks(MAX_TRANSACTION) {
            if !self.cluster.is_leader() {
                return Ok(());
            }
            self.finish_deletions(account, users).await?;
        }
        Ok(())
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
