//! Watches the [freshness](crate::domain::directory::ldap::freshness) of all providers. It is a job of its own, so that it also
//! works while syncs hang.

use std::sync::Arc;
use std::time::Duration;

use conclave_cluster::state::View;
use tokio::time::sleep;

use crate::app::App;
use crate::domain::directory::ldap::{LdapSourceCommand, freshness};
use crate::domain::federation::{Provider, provider};
use crate::domain::leader_work::{self, Work};
use crate::domain::{AccountId, Action, account, level};

/// The metrics of the providers that have scheduled syncs.
#[derive(Clone, Copy, Debug, Default)]
pub struct SyncAges {
    pub oldest_seconds: u64,
    pub stale: u64,
}

const POLL: Duration = Duration::from_secs(2);

impl App {
    /// Runs until the future is dropped.
    pub async fn report_stale_directories(self: Arc<Self>) {
        loop {
            sleep(POLL).await;
            for (account, provider) in self.list_unreported() {
                let command = LdapSourceCommand::ReportStale { provider: provider.reference() };
                if let Err(failure) = self.execute_as_system(account, Action::LdapSource(command)).await {
                    tracing::debug!(%account, %failure, "a stale LDAP provider is reported later");
                }
            }
        }
    }

    pub fn measure_ldap_syncs(&self) -> SyncAges {
        let view = self.cluster.view();
        let now = self.now(&view);

        let mut ages = SyncAges::default();
        for (account, provider) in list_providers(&view) {
            let Ok(freshness) = freshness::of(&view, account, &provider) else { continue };
            ages.oldest_seconds = ages.oldest_seconds.max(freshness.age_seconds(now).unwrap_or(0));
            ages.stale += u64::from(freshness.is_stale(now));
        }
        ages
    }

    fn list_unreported(&self) -> Vec<(AccountId, Provider)> {
        let view = self.cluster.view();
        if !self.cluster.is_leader() || !level::of(&view).is_ok_and(|now| now >= level::DOMAIN_CONTROLLERS) {
            return Vec::new();
        }

        let now = self.now(&view);
        let mut providers = list_providers(&view);
        providers.retain(|(account, one)| freshness::must_report(&view, *account, one, now).unwrap_or(false));
        providers
    }
}

/// The LDAP providers of all open accounts.
fn list_providers(view: &View) -> Vec<(AccountId, Provider)> {
    let mut found = Vec::new();
    for account in leader_work::accounts_with(view, Work::LdapSources).unwrap_or_default() {
        if account::open_account(view, account).is_ok() {
            let all = provider::list(view, account).unwrap_or_default().into_iter().map(|row| row.value);
            found.extend(all.filter(|one| one.ldap().is_some()).map(|one| (account, one)));
        }
    }
    found
}
