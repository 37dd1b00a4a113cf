//! Keeps wrong passwords here from locking a Windows account, like the extranet lockout of AD FS: the last attempt before the
//! domain's threshold is never sent. It remains for the user's own computer.
//!
//! The count is the controller's, so it includes failures elsewhere, and protects entries that have no user here. A node sends one
//! password at a time to an entry. After a failure, the whole cluster does: see [`crate::domain::directory::ldap::password`].

use std::time::Duration;

use tokio::time::{Instant, sleep, timeout_at};

use super::SignIn;
use crate::app::ldap_source::entries::Person;
use crate::app::ldap_source::password::Bound;
use crate::app::ldap_source::password_policy::{Lockout, PasswordState};
use crate::app::ldap_source::{Error, Fault};
use crate::app::{Failure, Request};
use crate::auth::password::Password;
use crate::domain::directory::ldap::{self, LdapSourceCommand, Preset, Restriction};
use crate::domain::{Action, Reply, level};

/// What must remain of the request's time after the wait for other attempts.
const FOR_THE_BIND: Duration = Duration::from_millis(1_500);
const LEASE_POLL: Duration = Duration::from_millis(20);
const BUSY: Failure = Failure::Busy { retry_after: Duration::from_secs(1) };

impl SignIn<'_> {
    /// Every password of a user reaches the server through this.
    pub(super) async fn bind(&mut self, person: &Person, password: &Password) -> Result<Bound, Error> {
        if self.server.ldap.preset != Preset::ActiveDirectory {
            return Ok(self.server.check_password(&person.dn, password).await?);
        }

        let patience = self.request.deadline.checked_sub(FOR_THE_BIND).unwrap_or(self.request.deadline);
        let lock = self.app.ldap_sources.entry_locks.of(self.provider.uid, &person.entry.subject);
        let _turn = timeout_at(patience, lock.lock()).await.map_err(|_| BUSY)?;

        let state = self.server.read_password_state(&person.dn).await?;
        if state.failures.unwrap_or(0) == 0 {
            return Ok(self.server.check_password(&person.dn, password).await?);
        }

        let policy = self.server.read_policy(&person.dn, &state).await?;
        let lockout = policy.lockout(self.server.options.assumes_strict_lockout);
        if let Some(restriction) = self.find_restriction(&state, lockout).await? {
            return Ok(Bound::Denied(restriction));
        }
        if lockout.threshold == 0 || self.app.level()? < level::DIRECTORY_PASSWORDS {
            return Ok(self.server.check_password(&person.dn, password).await?);
        }

        self.acquire_lease(person, patience).await?;
        let bound = self.bind_with_lease(person, password, lockout).await;
        let subject = person.entry.subject.clone();
        let release = LdapSourceCommand::ReleaseBindLease { provider: self.provider.reference(), subject };
        if let Err(failure) = self.execute_lease_command(release).await {
            tracing::debug!(account = %self.account, %failure, "the lease of an LDAP entry is left to expire");
        }
        Ok(bound?)
    }

    async fn bind_with_lease(
        &mut self,
        person: &Person,
        password: &Password,
        lockout: Lockout,
    ) -> Result<Bound, Fault> {
        // The previous holder may have added a failure.
        let state = self.server.read_password_state(&person.dn).await?;
        match self.find_restriction(&state, lockout).await? {
            Some(restriction) => Ok(Bound::Denied(restriction)),
            None => self.server.check_password(&person.dn, password).await,
        }
    }

    /// Why no password may be sent now.
    async fn find_restriction(
        &mut self,
        state: &PasswordState,
        lockout: Lockout,
    ) -> Result<Option<Restriction>, Fault> {
        if state.is_locked {
            return Ok(Some(Restriction::Locked));
        }
        let failures = state.failures.unwrap_or(0);
        if failures == 0 || lockout.threshold == 0 || failures + 1 < lockout.threshold {
            return Ok(None);
        }

        // The controller resets the count only at the next attempt, so without this time a pause would never end.
        let Some(last_failure) = state.last_failure else { return Ok(None) };
        let now = self.server.read_clock().await?;
        Ok((now.0 <= last_failure.0.saturating_add(lockout.window_ms)).then_some(Restriction::NearLockout))
    }

    async fn acquire_lease(&mut self, person: &Person, patience: Instant) -> Result<(), Failure> {
        let subject = &person.entry.subject;
        loop {
            let view = self.app.cluster.view();
            if !ldap::password::is_leased(
                &view,
                (self.account, self.provider.uid),
                subject,
                self.app.now(&view),
            )? {
                let provider = self.provider.reference();
                let acquire = LdapSourceCommand::AcquireBindLease { provider, subject: subject.clone() };
                if self.execute_lease_command(acquire).await? == Reply::Changed(true) {
                    return Ok(());
                }
            }
            if patience <= Instant::now() {
                return Err(BUSY);
            }
            sleep(LEASE_POLL).await;
        }
    }

    async fn execute_lease_command(&mut self, command: LdapSourceCommand) -> Result<Reply, Failure> {
        let own = Request::once(self.request.deadline, self.request.origin.clone());
        Ok(self.app.execute_as_system_for(self.account, Action::LdapSource(command), &own).await?.reply)
    }
}
