//! Finishes the restores of large accounts, on the leader: see [`RestoreCommand`].

use std::sync::Arc;
use std::sync::atomic::Ordering;

use conclave_cluster::Unavailable;
use conclave_cluster::state::View;
use tokio::time::{Duration, Instant, sleep};

use super::{App, Failure, PAUSE, Request, TRIES};
use crate::domain::leader_work::{self, Work};
use crate::domain::restore::{self, RestoreCommand};
use crate::domain::{AccountId, Action, Origin, Rejection, RestoreId};
use crate::replica::Consistency;

/// The time between two searches for restores.
const IDLE: Duration = Duration::from_secs(1);

impl App {
    /// Sends the steps of all committed restores while this node is the leader, until the future is dropped.
    pub async fn finish_restores(self: Arc<Self>) {
        loop {
            let begun = Instant::now();
            let has_advanced = self.cluster.is_leader() && self.advance_restores().await;
            // Other accounts get at least half of the log's time.
            sleep(if has_advanced { begun.elapsed().min(IDLE) } else { IDLE }).await;
        }
    }

    /// Sends one step of each restore. Returns whether any was applied.
    async fn advance_restores(&self) -> bool {
        let accounts = leader_work::accounts_with(&self.cluster.view(), Work::Restore).unwrap_or_default();
        let mut has_advanced = false;
        for account in accounts {
            match self.execute_as_system(account, Action::Restore(RestoreCommand::Continue)).await {
                Ok(_) => has_advanced = true,
                Err(Failure::Rejected(rejection)) => {
                    tracing::error!(%account, %rejection, "a restore cannot continue: restore the account again to replace it");
                }
                Err(failure) => tracing::debug!(%account, %failure, "a restore continues later"),
            }
        }
        has_advanced
    }

    /// Only a restore whose next step is rejected may be replaced.
    pub(super) async fn check_is_failing(&self, account: AccountId, origin: &Origin) -> Result<(), Failure> {
        match self.execute_step(account, Action::Restore(RestoreCommand::Continue), origin, TRIES).await {
            Err(Failure::Rejected(_)) => Ok(()),
            Err(failure) => Err(failure),
            Ok(_) => Err(Failure::Restoring),
        }
    }

    /// Refuses a change of the voters while a restore brings an account's audit archive into the cluster. No row may name its
    /// files yet, so no node reports that it lacks them. A failing restore does not count: its replacement stores them again.
    pub(in crate::app) async fn check_no_archive_is_restored(
        &self,
        deadline: Instant,
    ) -> Result<(), Failure> {
        let view = self.view(Consistency::Linearizable, deadline).await?;
        let mut new_accounts = Vec::new();
        for account in leader_work::accounts_with(&view, Work::Restore)? {
            let is_running = restore::find_running(&view, account)?.is_some_and(|running| !running.is_halted);
            if is_running && !restore::keeps_trails(&view, account)? {
                new_accounts.push(account);
            }
        }
        drop(view);

        for account in new_accounts {
            // Only a step shows whether a restore is failing.
            let step = Action::Restore(RestoreCommand::Continue);
            let request = Request::once(deadline, Origin::default());
            match self.execute_as_system_for(account, step, &request).await {
                Ok(_) => {
                    return Err(Failure::Endangers(format!(
                        "account {account} is being restored with its audit records; try again when the \
                         restore is finished"
                    )));
                }
                Err(Failure::Rejected(_)) => {}
                Err(failure) => return Err(failure),
            }
        }
        Ok(())
    }

    /// Waits for the end of a restore whose commit this node has applied. Returns a view in which the account is restored.
    pub(super) async fn wait_for_restore(&self, account: AccountId, id: RestoreId) -> Result<View, Failure> {
        while !self.is_stopping.load(Ordering::Relaxed) {
            let view = self.cluster.view();
            match restore::find_running(&view, account)? {
                None => {
                    tracing::info!(%account, "the restore is finished");
                    return Ok(view);
                }
                Some(running) if running.id == id && !running.is_halted => {}
                Some(_) => {
                    return Err(
                        Rejection::Misplaced("another restore has replaced this one".to_owned()).into()
                    );
                }
            }

            drop(view);
            sleep(PAUSE).await;
        }
        Err(Unavailable::Timeout { outcome_unknown: true }.into())
    }
}
