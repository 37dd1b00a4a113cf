//! Proves the domains of organizations by their TXT records, and checks those again each day.

use std::sync::Arc;
use std::time::Duration;

use futures_util::future::join_all;
use tokio::task::yield_now;
use tokio::time::{Instant, sleep, timeout_at};

use super::dns::{self, LookupError};
use crate::app::{App, Caller, Done, Failure, Request};
use crate::domain::organization::domains::{self, Domain, DomainCheck, DomainProof, DomainState};
use crate::domain::organization::{Change, OrganizationCommand, authority};
use crate::domain::{AccountId, Action, GroupId, Label, Noun, Rejection, account};
use crate::replica::Consistency;

/// How soon a new leader begins. It does not know when the last round was.
const BETWEEN_LOOKS: Duration = Duration::from_hours(1);
const BETWEEN_ROUNDS: Duration = Duration::from_hours(24);
/// The part of a request's time that is left for the log.
const RESERVE: Duration = Duration::from_secs(1);

impl App {
    /// Claims a domain, with a new random value for its record.
    pub async fn add_domain(
        &self,
        caller: &Caller,
        organization: GroupId,
        domain: &Label,
        request: &Request,
    ) -> Result<Done, Failure> {
        let token = Label::parse(&self.mint(request)?.uuid()?.simple().to_string())?;

        let action = Change::AddDomain { domain: domain.clone(), token }.to(organization);
        self.execute(&caller.command(request, Vec::new(), action), request).await
    }

    /// Looks the record up, and verifies the domain if it is there.
    ///
    /// # Errors
    /// [`Rejection::DomainNotVerified`] if the record is missing, and [`Failure::DnsUnavailable`] if the DNS gives no answer.
    pub async fn verify_domain(
        &self,
        caller: &Caller,
        organization: GroupId,
        name: &Label,
        request: &Request,
    ) -> Result<Done, Failure> {
        let account = caller.account();
        let view = self.view(Consistency::Linearizable, request.deadline).await?;
        authority::may_administer(&view, account, &caller.look_up(&view, self.now(&view))?, organization)?;
        let found = domains::find(&view, account, organization, name.as_str())?;
        let domain = found.ok_or(Rejection::NotFound(Noun::Domain))?;

        let busy = Failure::Busy { retry_after: Duration::from_secs(5) };
        let _slots = self.organization_slots.take(account, organization).ok_or(busy)?;
        match timeout_at(request.deadline - RESERVE, self.has_record(&domain)).await {
            Ok(Ok(true)) => {}
            // A resolver fails like this for a domain whose own servers are wrong, which its owner must repair.
            Ok(Ok(false) | Err(LookupError::Rejected(_))) => return Err(Rejection::DomainNotVerified.into()),
            Ok(Err(error)) => {
                tracing::warn!(%error, "cannot look up the TXT record of a domain: check `dns_servers`");
                return Err(Failure::DnsUnavailable);
            }
            Err(_) => return Err(Failure::DnsUnavailable),
        }

        let proof = DomainProof::Dns { token: domain.token };
        let action = Change::VerifyDomain { domain: domain.name, proof }.to(organization);
        self.execute(&caller.command(request, Vec::new(), action), request).await
    }

    /// Checks all domains once a day, on the leader, until the future is dropped.
    pub async fn keep_domains(self: Arc<Self>) {
        let mut next_round = Instant::now();
        loop {
            sleep(BETWEEN_LOOKS).await;
            if self.is_open() && self.cluster.is_leader() && next_round <= Instant::now() {
                next_round = Instant::now() + BETWEEN_ROUNDS;
                self.check_domains().await;
            }
        }
    }

    /// Checks the domains of all accounts once, as long as this node leads.
    pub async fn check_domains(&self) {
        let mut after = None;
        while self.cluster.is_leader()
            && let Some(account) = account::next(&self.cluster.view(), after)
        {
            if let Err(failure) = self.check_domains_of(account).await {
                tracing::debug!(%failure, %account, "the daily check of an account's domains failed");
            }
            after = Some(account);
            yield_now().await;
        }
    }

    async fn check_domains_of(&self, account: AccountId) -> Result<(), Failure> {
        let mut after: Option<Label> = None;
        while self.cluster.is_leader() {
            let last = after.as_ref().map(Label::as_str);
            let page =
                domains::list_all_verified(&self.cluster.view(), account, last, domains::MAX_CHECKS_AT_ONCE)?;
            after = page.last().map(|domain| domain.name.clone());
            if after.is_none() {
                break;
            }

            let results = join_all(page.into_iter().map(|domain| self.check_domain(domain))).await;
            let checks: Vec<_> = results.into_iter().flatten().collect();
            if !checks.is_empty() {
                let action = Action::Organization(OrganizationCommand::RecordDomainChecks { checks });
                self.execute_as_system(account, action).await?;
            }
            yield_now().await;
        }
        Ok(())
    }

    /// `None` if nothing changes. No answer is no absence: an outage of the resolver must not suspend every domain.
    async fn check_domain(&self, domain: Domain) -> Option<DomainCheck> {
        let DomainState::Verified { missing_since, .. } = domain.state else { return None };
        let is_found = self.has_record(&domain).await.ok()?;

        let check = DomainCheck { domain: domain.name, token: domain.token, is_found };
        (!is_found || missing_since.is_some()).then_some(check)
    }

    async fn has_record(&self, domain: &Domain) -> Result<bool, LookupError> {
        let configured = &self.settings().dns_servers;
        let servers = if configured.is_empty() { dns::read_system_servers()? } else { configured.clone() };

        let values = dns::look_up_txt(&servers, &domain.record_name()).await?;
        // Some DNS consoles keep the quotes and spaces that were pasted with the value.
        Ok(values.iter().any(|value| value.trim_matches(['"', ' ']) == domain.record_value()))
    }
}
