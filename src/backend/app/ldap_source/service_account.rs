//! Binds as `bind_dn`, without locking that account if its password is wrong: see [`bind_failure`].

use std::time::Duration;

use conclave_ldap::{LdapResult, ResultCode};
use tokio::sync::Mutex;
use tokio::time::{Instant, timeout_at};

use super::connection::{Connection, describe};
use super::failover::Purpose;
use super::password::Bound;
use super::{Error, Step};
use crate::app::App;
use crate::domain::directory::ldap::bind_failure::{self, BindFailure};
use crate::domain::directory::ldap::{LdapSourceCommand, LdapUrl};
use crate::domain::federation::Provider;
use crate::domain::{AccountId, Action, Timestamp, level};

/// Lets one bind at a time find out whether the password is right. Otherwise a burst of sign-ins would all send a wrong one.
#[derive(Default)]
pub(super) struct BindGate(Mutex<Binds>);

#[derive(Default)]
struct Binds {
    /// The `updated_at` of the settings with which a bind has last succeeded, and when.
    accepted: Option<(Timestamp, Instant)>,
    /// A failure that the cluster could not store.
    unstored: Option<BindFailure>,
}

/// For so long after a successful bind, others need not take turns.
const TRUSTED_FOR: Duration = Duration::from_secs(1);

impl App {
    pub(super) async fn bind_service_account(
        &self,
        connection: &mut Connection,
        (account, provider): (AccountId, &Provider),
        url: &LdapUrl,
        purpose: Purpose,
    ) -> Result<(), Error> {
        let dn = provider.ldap().map(|ldap| ldap.bind_dn.as_str()).unwrap_or_default();
        if dn.is_empty() {
            return Ok(());
        }
        let password = self.open_provider_secret(account, provider)?;
        if password.expose().is_empty() {
            return Err(Step::Bind.fault("`bind_password` is not set").into());
        }

        let memory = self.ldap_sources.of(provider.uid);
        let deadline = connection.limits.deadline;
        let waited = |_| Step::Bind.fault("an earlier bind has had no response in time");
        let binds = timeout_at(deadline, memory.bind_gate.0.lock()).await.map_err(waited)?;

        let view = self.cluster.view();
        let unstored = binds.unstored.clone().filter(|failure| failure.settings_at == provider.updated_at);
        let earlier = unstored.or(bind_failure::find(&view, account, provider)?);
        if let Some(failure) = &earlier
            && failure.prevents(url, self.now(&view), purpose == Purpose::Request)
        {
            return Err(Step::Bind.fault(describe_pause(failure)).into());
        }

        let is_trusted = binds
            .accepted
            .is_some_and(|(settings, at)| settings == provider.updated_at && at.elapsed() < TRUSTED_FOR);
        let turn = (!is_trusted || earlier.is_some()).then_some(binds);
        let result = connection.bind(dn, password.expose()).await?;
        let is_accepted = result.code == ResultCode::SUCCESS;
        if is_accepted && turn.is_none() {
            return Ok(());
        }

        let detail = Step::Bind.fault(format!("for {dn}, {}", describe(&result))).detail;
        let mut binds = match turn {
            Some(binds) => binds,
            None => memory.bind_gate.0.lock().await,
        };
        binds.accepted = is_accepted.then(|| (provider.updated_at, Instant::now()));
        if is_wrong_password(&result) {
            let is_stored = self.record_service_bind((account, provider), url, Some(&detail)).await;
            binds.unstored =
                (!is_stored).then(|| BindFailure::after(earlier, provider, url, self.now(&view), &detail));
        } else if is_accepted
            && earlier.is_some_and(|failure| failure.urls.len() > 1 || failure.urls.contains(url))
        {
            binds.unstored = None;
            self.record_service_bind((account, provider), url, None).await;
        }
        if is_accepted { Ok(()) } else { Err(Step::Bind.fault(detail).into()) }
    }

    /// Returns whether it is stored.
    async fn record_service_bind(
        &self,
        (account, provider): (AccountId, &Provider),
        url: &LdapUrl,
        rejection: Option<&str>,
    ) -> bool {
        let command = LdapSourceCommand::RecordBind {
            provider: provider.reference(),
            settings_at: provider.updated_at,
            url: url.clone(),
            rejection: rejection.map(str::to_owned),
        };
        self.level().is_ok_and(|level| level >= level::DOMAIN_CONTROLLERS)
            && self.execute_as_system(account, Action::LdapSource(command)).await.is_ok()
    }
}

/// Active Directory has the same result for a locked or disabled account, which it does not count.
fn is_wrong_password(result: &LdapResult) -> bool {
    Bound::of(result) == Some(Bound::Wrong)
}

/// It comes first, because a fault is shortened.
fn describe_pause(failure: &BindFailure) -> String {
    format!(
        "binds are paused so that the service account is not locked; enter `bind_password` again to resume them. At the last one, {}",
        failure.detail
    )
}
