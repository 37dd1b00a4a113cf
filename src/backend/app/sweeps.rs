//! The job that continues the sweeps of [`revocation`](crate::domain::openid::revocation), of identity providers and of POSIX
//! numbers, and the [purges](crate::domain::purge). Accounts take turns, one page each.
//!
//! Other commands get at least half of the log's time.

use std::sync::Arc;
use std::time::Duration;

use tokio::time::{Instant, sleep};

use crate::app::App;
use crate::domain::Action;
use crate::domain::federation::FederationCommand;
use crate::domain::ldap::LdapCommand;
use crate::domain::leader_work::{self, Work};
use crate::domain::openid::OpenIdCommand;
use crate::domain::purge::PurgeCommand;

/// The pause while there is no work.
const IDLE: Duration = Duration::from_millis(500);

impl App {
    /// Runs until the future is dropped.
    pub async fn continue_sweeps(self: Arc<Self>) {
        loop {
            let begun = Instant::now();
            let has_advanced = self.cluster.is_leader() && self.advance_sweeps().await;
            // Other commands get at least half of the log's time.
            sleep(if has_advanced { begun.elapsed().min(IDLE) } else { IDLE }).await;
        }
    }

    /// The accounts that have obsolete rows to delete.
    pub fn count_pending_purges(&self) -> usize {
        leader_work::accounts_with(&self.cluster.view(), Work::Purges).map_or(0, |accounts| accounts.len())
    }

    /// Sends one step of each sweep. Returns whether any was applied.
    async fn advance_sweeps(&self) -> bool {
        let mut steps = Vec::new();
        for (work, action) in [
            (Work::Revocations, Action::OpenId(OpenIdCommand::ContinueRevocation)),
            (Work::PosixNumbers, Action::Ldap(LdapCommand::ContinueNumbering)),
            (Work::Providers, Action::Federation(FederationCommand::ContinueSweep)),
            (Work::Purges, Action::Purge(PurgeCommand::Continue)),
        ] {
            let accounts = leader_work::accounts_with(&self.cluster.view(), work).unwrap_or_default();
            steps.extend(accounts.into_iter().map(|account| (account, action.clone())));
        }
        let mut has_advanced = false;
        for (account, action) in steps {
            match self.execute_as_system(account, action).await {
                Ok(_) => has_advanced = true,
                Err(failure) => tracing::debug!(%account, %failure, "a sweep continues later"),
            }
        }
        has_advanced
    }
}
