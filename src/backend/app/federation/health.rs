//! Tells administrators whether a provider works: by a test, and by its last failure.

use std::sync::PoisonError;
use std::time::Duration;

use tokio::time::Instant;

use super::Fault;
use super::cache::Freshness;
use super::upstream::Upstream;
use crate::app::{App, Failure, Request};
use crate::domain::federation::{FederationCommand, Provider, ProviderKind};
use crate::domain::{AccountId, Action};

/// A provider that is down costs each node one log entry in this time.
const REPEAT_AFTER: Duration = Duration::from_secs(10);

impl App {
    /// Reads the discovery document and the keys now. Both results are a sentence for the administrator.
    pub async fn test_provider(
        &self,
        account: AccountId,
        provider: &Provider,
        deadline: Instant,
    ) -> Result<Result<String, String>, Failure> {
        let upstream = Upstream::new(self, account, provider, deadline);
        Ok(upstream.in_slot(upstream.test()).await.map_err(|fault| fault.detail))
    }
}

impl Upstream<'_> {
    async fn test(&self) -> Result<String, Fault> {
        const REST: &str = "Only a sign-in verifies the client credentials and the redirect URI.";
        if self.provider.kind == ProviderKind::GitHub {
            // It has no discovery. The API responds without a token, if only with 401.
            let status =
                self.status_of("The API", &format!("{}/user", self.api_url().unwrap_or_default())).await?;
            return match status {
                200 | 401 | 403 => Ok(format!("The API responds. {REST}")),
                _ => Err(Fault::new(format!("The API endpoint /user responded with status {status}."))),
            };
        }
        let metadata = self.metadata(Freshness::Now).await?;
        let count = self.keys(&metadata, Freshness::Now).await?.count();
        let keys = if count == 1 { "key" } else { "keys" };
        Ok(format!("Found the discovery document and {count} signing {keys}. {REST}"))
    }

    /// Stores the last failure, for the console of every node. The user's page does not depend on it.
    pub(super) async fn record(&self, detail: &str, request: &Request) {
        {
            let mut last = self.remote.recorded.lock().unwrap_or_else(PoisonError::into_inner);
            if last.as_ref().is_some_and(|(at, known)| known == detail && at.elapsed() < REPEAT_AFTER) {
                return;
            }
            *last = Some((Instant::now(), detail.to_owned()));
        }
        let (account, id) = (self.account, &self.provider.id);
        tracing::info!(%account, provider = %id, detail, "a sign-in through an identity provider failed");
        let command = FederationCommand::RecordFailure {
            provider: self.provider.reference(),
            detail: detail.to_owned(),
        };
        let request = Request::once(request.deadline, request.origin.clone());
        if let Err(failure) =
            self.app.execute_as_system_for(account, Action::Federation(command), &request).await
        {
            tracing::debug!(%account, %failure, "cannot record the failure of an identity provider");
        }
    }
}
