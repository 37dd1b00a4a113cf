//! Binds as `bind_dn`, without locking that account if its password is wrong: see [`bind_failure`].

use std::sync::{Arc, Mutex, MutexGuard, PoisonError, Weak};
use std::time::Duration;

use conclave_ldap::ResultCode;
use tokio::time::{Instant, timeout, timeout_at};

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
pub(super) struct BindGate {
    turn: tokio::sync::Mutex<()>,
    binds: Mutex<Binds>,
}

#[derive(Default)]
struct Binds {
    /// The `updated_at` of the settings with which a bind has last succeeded, and when.
    accepted: Option<(Timestamp, Instant)>,
    /// A failure that the cluster has not stored.
    unstored: Option<BindFailure>,
    /// The turns at single servers.
    turns: Vec<(LdapUrl, Weak<tokio::sync::Mutex<()>>)>,
}

/// For so long after a successful bind, others need not take turns.
const TRUSTED_FOR: Duration = Duration::from_secs(1);
/// The longest wait for a bind at another server, which may hang.
const MAX_WAIT_FOR_OTHERS: Duration = Duration::from_millis(500);

impl BindGate {
    fn binds(&self) -> MutexGuard<'_, Binds> {
        self.binds.lock().unwrap_or_else(PoisonError::into_inner)
    }

    fn is_trusted(&self, provider: &Provider) -> bool {
        self.binds()
            .accepted
            .is_some_and(|(settings, at)| settings == provider.updated_at && at.elapsed() < TRUSTED_FOR)
    }

    fn turn_at(&self, url: &LdapUrl) -> Arc<tokio::sync::Mutex<()>> {
        let turns = &mut self.binds().turns;
        turns.retain(|(_, turn)| turn.strong_count() > 0);

        let known = turns.iter().find(|(other, _)| other == url).and_then(|(_, turn)| turn.upgrade());
        known.unwrap_or_else(|| {
            let turn = Arc::default();
            turns.push((url.clone(), Arc::downgrade(&turn)));
            turn
        })
    }
}

impl App {
    pub(super) async fn bind_service_account(
        &self,
        connection: &mut Connection,
        (account, provider): (AccountId, &Provider),
        url: &LdapUrl,
        purpose: Purpose,
    ) -> Result<(), Error> {
        let dn = provider.ldap().map_or_default(|ldap| ldap.bind_dn.as_str());
        if dn.is_empty() {
            return Ok(());
        }
        let password = self.open_provider_secret(account, provider)?;
        if password.expose().is_empty() {
            return Err(Step::Bind.fault("`bind_password` is not set").into());
        }

        let memory = self.ldap_sources.of(provider.uid);
        let gate = &memory.bind_gate;
        let own_turn = timeout_at(connection.limits.deadline, gate.turn_at(url).lock_owned()).await;
        let own_turn =
            own_turn.map_err(|_| Step::Bind.fault("an earlier bind has had no response in time"))?;
        let _turns = if gate.is_trusted(provider) {
            drop(own_turn);
            None
        } else {
            Some((own_turn, timeout(MAX_WAIT_FOR_OTHERS, gate.turn.lock()).await))
        };

        let view = self.cluster.view();
        let unstored =
            gate.binds().unstored.clone().filter(|failure| failure.settings_at == provider.updated_at);
        let earlier = unstored.or(bind_failure::find(&view, account, provider)?);
        if let Some(failure) = &earlier
            && failure.prevents(url, self.now(&view), purpose == Purpose::Request)
        {
            return Err(Step::Bind.fault(describe_pause(failure)).into());
        }

        let result = connection.bind(dn, password.expose()).await?;
        if result.code == ResultCode::SUCCESS {
            gate.binds().accepted = Some((provider.updated_at, Instant::now()));
            if earlier.is_some_and(|failure| failure.affects(url)) {
                gate.binds().unstored = None;
                self.record_service_bind((account, provider), url, None).await;
            }
            return Ok(());
        }

        let fault = Step::Bind.fault(format!("for {dn}, {}", describe(&result)));
        gate.binds().accepted = None;
        // Active Directory does not count the attempts of a locked or disabled account.
        if Bound::of(&result) == Some(Bound::Wrong) {
            gate.binds().unstored =
                Some(BindFailure::after(earlier, provider, url, self.now(&view), &fault.detail));
            if self.record_service_bind((account, provider), url, Some(&fault.detail)).await {
                gate.binds().unstored = None;
            }
        }
        Err(fault.into())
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

/// It comes first, because a fault is shortened.
fn describe_pause(failure: &BindFailure) -> String {
    format!(
        "binds are paused so that the service account is not locked; enter `bind_password` again to resume them. At the last one, {}",
        failure.detail
    )
}
