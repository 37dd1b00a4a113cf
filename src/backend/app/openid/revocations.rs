//! The job that continues the sweeps of [`revocation`](crate::domain::openid::revocation).

use std::sync::Arc;
use std::time::Duration;

use tokio::time::{Instant, sleep};

use crate::app::App;
use crate::domain::Action;
use crate::domain::leader_work::{self, Work};
use crate::domain::openid::OpenIdCommand;

/// The pause while there is no work.
const IDLE: Duration = Duration::from_millis(500);

impl App {
    /// Ends the sessions of users who have lost access, until the future is dropped.
    pub async fn revoke_lost_access(self: Arc<Self>) {
        loop {
            let begun = Instant::now();
            let has_advanced = self.cluster.is_leader() && self.advance_revocations().await;
            // Other commands get at least half of the log's time.
            sleep(if has_advanced { begun.elapsed().min(IDLE) } else { IDLE }).await;
        }
    }

    /// Sends one step of each sweep. Returns whether any was applied.
    async fn advance_revocations(&self) -> bool {
        let accounts =
            leader_work::accounts_with(&self.cluster.view(), Work::Revocations).unwrap_or_default();
        let mut has_advanced = false;
        for account in accounts {
            match self.execute_as_system(account, Action::OpenId(OpenIdCommand::ContinueRevocation)).await {
                Ok(_) => has_advanced = true,
                Err(failure) => tracing::debug!(%account, %failure, "a revocation continues later"),
            }
        }
        has_advanced
    }
}
