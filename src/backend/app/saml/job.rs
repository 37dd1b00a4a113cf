//! The leader's daily work for SAML: it warns of expiring keys, and takes over certificates from metadata URLs.

use std::sync::Arc;
use std::time::Duration;

use futures_util::future::join_all;
use tokio::task::yield_now;
use tokio::time::{Instant, sleep};

use super::ServiceProvider;
use crate::app::{App, Failure};
use crate::domain::federation::provider;
use crate::domain::saml::{SamlCommand, application, key};
use crate::domain::{AccountId, Action, Timestamp, account};

/// How soon a new leader begins. It does not know when the last round was.
const BETWEEN_LOOKS: Duration = Duration::from_hours(1);
const BETWEEN_ROUNDS: Duration = Duration::from_hours(24);

impl App {
    /// Checks all accounts once a day, on the leader, until the future is dropped.
    pub async fn keep_saml(self: Arc<Self>) {
        let mut next_round = Instant::now();
        loop {
            sleep(BETWEEN_LOOKS).await;
            if self.is_open() && self.cluster.is_leader() && next_round <= Instant::now() {
                next_round = Instant::now() + BETWEEN_ROUNDS;
                self.check_saml().await;
            }
        }
    }

    /// Checks all accounts once, as long as this node leads.
    pub async fn check_saml(&self) {
        let mut after = None;
        while self.cluster.is_leader()
            && let Some(account) = account::next(&self.cluster.view(), after)
        {
            if let Err(failure) = self.check_saml_account(account).await {
                tracing::debug!(%failure, %account, "the daily SAML check of an account failed");
            }
            after = Some(account);
            yield_now().await;
        }
    }

    async fn check_saml_account(&self, account: AccountId) -> Result<(), Failure> {
        let (keys, applications, date) = {
            let view = self.cluster.view();
            if account::open_account(&view, account).is_err() {
                return Ok(());
            }
            let mut keys = key::list_all(&view, account)?;
            keys.retain(|key| key.owner.must_exist(&view, account).is_ok());
            (keys, application::list(&view, account)?, Timestamp(self.saml_now(&view).0))
        };
        for key in keys {
            if let Some(days) = key.due_warning(date) {
                let warning = SamlCommand::WarnOfExpiry { owner: key.owner, key: key.id, days };
                self.execute_as_system(account, Action::Saml(warning)).await?;
            }
        }
        for (id, _) in applications.iter().filter(|(_, settings)| settings.metadata_url.is_some()) {
            let found = ServiceProvider::find(&self.cluster.view(), account, id)?;
            if let Some(application) = found.filter(|found| found.client.is_enabled) {
                self.refresh_saml_certificates(&application).await;
            }
        }
        self.refresh_all_provider_certificates(account).await
    }

    /// Several at once, so that the slow servers of a few organizations do not hold back the rest for hours.
    async fn refresh_all_provider_certificates(&self, account: AccountId) -> Result<(), Failure> {
        const AT_ONCE: usize = 16;

        let mut after = None;
        while self.cluster.is_leader() {
            let page = provider::list_all(&self.cluster.view(), account, after.as_ref(), AT_ONCE)?;
            after = page.last().map(|row| row.value.id.clone());
            if after.is_none() {
                break;
            }

            let enabled = page.iter().filter(|row| row.value.is_enabled);
            join_all(enabled.map(|row| self.refresh_provider_certificates(account, &row.value))).await;
            yield_now().await;
        }
        Ok(())
    }
}
