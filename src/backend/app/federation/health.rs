//! Tells administrators whether a provider works: by a test, and by its last failure.

use std::sync::PoisonError;
use std::time::Duration;

use tokio::time::Instant;

use super::Fault;
use super::cache::Freshness;
use super::upstream::Upstream;
use crate::app::{App, Failure, Request};
use crate::domain::federation::failure::RejectedResponse;
use crate::domain::federation::{FederationCommand, OAuthKind, Protocol, Provider, options};
use crate::domain::{AccountId, Action};

/// Limits the failures of one provider that this node writes to the log. Anybody can cause them, and choose their texts.
#[derive(Default)]
pub(super) struct Recorded {
    last: Option<(Instant, String)>,
    /// When a whole [`BURST`] is allowed again. Each record postpones that by [`REPEAT_AFTER`].
    refilled_at: Option<Instant>,
}

/// How many different failures are recorded without a pause.
const BURST: u32 = 100;
/// A provider that is down costs each node one log entry in this time.
const REPEAT_AFTER: Duration = Duration::from_secs(10);

impl Recorded {
    /// Whether to record this failure. If so, it is counted.
    fn admit(&mut self, detail: &str, now: Instant) -> bool {
        let is_repeated =
            self.last.as_ref().is_some_and(|(at, known)| known == detail && now < *at + REPEAT_AFTER);
        let refilled_at = self.refilled_at.map_or(now, |at| at.max(now)) + REPEAT_AFTER;
        if is_repeated || refilled_at > now + REPEAT_AFTER * BURST {
            return false;
        }
        *self = Self { last: Some((now, detail.to_owned())), refilled_at: Some(refilled_at) };
        true
    }
}

impl App {
    /// Reads the discovery document and the keys now. Both results are a sentence for the administrator.
    pub async fn test_provider(
        &self,
        account: AccountId,
        provider: &Provider,
        deadline: Instant,
    ) -> Result<Result<String, String>, Failure> {
        let result = match &provider.protocol {
            Protocol::Ldap(ldap) => return self.test_ldap((account, provider), ldap, deadline).await,
            Protocol::OAuth(oauth) => {
                let upstream = Upstream::new(self, account, provider, oauth, deadline);
                upstream.in_slot(upstream.test()).await
            }
            Protocol::Saml(saml) => {
                let binding = options::of(&self.cluster.view(), account, provider.uid)?.sso_binding;
                self.test_saml(account, provider, saml, binding).await
            }
        };
        Ok(result.map_err(|fault| fault.detail))
    }

    /// Stores the last failure, for the console of every node. The user's page does not depend on it.
    pub async fn record_provider_failure(
        &self,
        account: AccountId,
        provider: &Provider,
        detail: &str,
        request: &Request,
    ) {
        let command =
            FederationCommand::RecordFailure { provider: provider.reference(), detail: detail.to_owned() };
        self.record_once((account, provider), detail, command, request).await;
    }

    /// The same with an audit record.
    pub async fn record_rejected_response(
        &self,
        account: AccountId,
        provider: &Provider,
        rejected: &RejectedResponse,
        request: &Request,
    ) {
        let command =
            FederationCommand::RecordRejection { provider: provider.reference(), rejected: rejected.clone() };
        self.record_once((account, provider), &rejected.to_string(), command, request).await;
    }

    async fn record_once(
        &self,
        (account, provider): (AccountId, &Provider),
        detail: &str,
        command: FederationCommand,
        request: &Request,
    ) {
        let remote = self.federation.of((account, provider.uid));
        if !remote.recorded.lock().unwrap_or_else(PoisonError::into_inner).admit(detail, Instant::now()) {
            return;
        }
        tracing::info!(%account, provider = %provider.id, detail, "a sign-in through an identity provider failed");
        let request = Request::once(request.deadline, request.origin.clone());
        if let Err(failure) = self.execute_as_system_for(account, Action::Federation(command), &request).await
        {
            tracing::debug!(%account, %failure, "cannot record the failure of an identity provider");
        }
    }
}

impl Upstream<'_> {
    async fn test(&self) -> Result<String, Fault> {
        const REST: &str = "Only a sign-in verifies the client credentials and the redirect URI.";
        if self.oauth.kind == OAuthKind::GitHub {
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
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn neither_equal_nor_different_failures_flood_the_log() {
        let (mut recorded, start) = (Recorded::default(), Instant::now());
        let mut admitted = |seconds, kinds: u32| {
            let now = start + Duration::from_secs(seconds);
            (0..1_000).filter(|number| recorded.admit(&(number % kinds).to_string(), now)).count()
        };
        assert_eq!([admitted(0, 1), admitted(9, 1), admitted(10, 1)], [1, 0, 1]);
        assert_eq!([admitted(20, 2), admitted(29, 2), admitted(50, 2), admitted(9_000, 2)], [100, 0, 3, 100]);
    }
}
