//! Sign-ins of users whose password is at an LDAP server: search, bind, then store the user with its groups.
//!
//! A user with a password here never causes a request, so an outage does not concern local users.

mod groups;
mod lockout;
mod login;
mod password;
mod password_change;

use std::time::Duration;

use conclave_cluster::state::View;

use self::login::{Lookup, MAX_MATCHES, Route, with_login};
pub(in crate::app) use self::password::Verdict;
pub(in crate::app) use self::password_change::PasswordChange;
use super::absence::{AbsenceCheck, Reading};
use super::connection::Limits;
use super::entries::{Person, Unusable, with_subject};
use super::failover::{Failover, Purpose};
use super::replication::ServerInfo;
use super::server::Server;
use super::writer::{Target, Writer};
use super::{Error, Step};
use crate::app::sign_in::Who;
use crate::app::{App, Failure, Request};
use crate::auth::password::Password;
use crate::domain::directory::ExternalName;
use crate::domain::directory::ldap::{self, Change, Skip, UserEntry};
use crate::domain::federation::{Provider, provider};
use crate::domain::{AccountId, Rejection, Stored, UserId, user};

/// One sign-in at one provider.
struct SignIn<'s> {
    app: &'s App,
    account: AccountId,
    provider: &'s Provider,
    request: &'s Request,
    server: Server<'s>,
    info: ServerInfo,
    writer: Writer<'s>,
    absence: AbsenceCheck,
}

/// Enough for a thousand groups.
const MAX_BYTES: usize = 2 << 20;
/// What remains of the request's time after the server has had its share.
const FOR_THE_RESPONSE: Duration = Duration::from_millis(700);

impl App {
    /// Asks the providers about a login that has no password here. The first that has an entry decides.
    ///
    /// # Errors
    /// [`Failure::SourceUnavailable`] if none has one, and one of them could not be asked.
    pub(in crate::app) async fn ask_ldap(
        &self,
        view: &View,
        who: &Who,
        password: &Password,
        request: &Request,
    ) -> Result<Verdict, Failure> {
        let (Who::Anyone(account, login) | Who::NotRoot(account, login)) = who else {
            return Ok(Verdict::Unknown);
        };
        let mut result = Ok(Verdict::Unknown);
        let mut is_domain_down = false;
        let mut failed = Vec::new();
        for Route { provider, lookup } in self.route_login(view, *account, login)? {
            // These would be guesses while the provider that comes first cannot be asked.
            let is_guess = is_domain_down || (lookup == Lookup::ImplicitUpn && result.is_err());
            if is_guess || failed.contains(&provider.value.uid) {
                continue;
            }

            let _slot = self.ldap_sources.slots.take(*account).ok_or(Failure::SourceUnavailable)?;
            let asking = async {
                let mut servers = self.list_servers((*account, &provider.value), request)?;
                loop {
                    let mut sign_in =
                        SignIn::begin(self, (*account, &provider), &mut servers, request).await?;
                    let verdict = sign_in.with_password(login, lookup, password).await;
                    sign_in.finish().await;
                    if let Some(verdict) = servers.settle(verdict)? {
                        return Ok(verdict);
                    }
                }
            };
            match Box::pin(asking).await {
                Ok(None) => {}
                Ok(Some(verdict)) => return Ok(verdict),
                Err(error) => {
                    is_domain_down |= lookup == Lookup::ExplicitUpn;
                    failed.push(provider.value.uid);
                    result = Err(self.ldap_failure((*account, &provider.value), error, request).await);
                }
            }
        }
        result
    }

    /// Reads the entry of a user who signs in without the password that an LDAP server holds, so that a leaver's passkey stops
    /// working when the password does.
    ///
    /// # Errors
    /// [`Failure::Disabled`] if the entry is disabled or gone; [`Failure::SourceUnavailable`].
    pub(in crate::app) async fn check_ldap_entry(
        &self,
        view: &View,
        (account, id): (AccountId, UserId),
        request: &Request,
    ) -> Result<(), Failure> {
        let holder = ldap::password_holder(view, account, id)?.filter(|provider| provider.is_enabled);
        let Some(holder) = holder else { return Ok(()) };
        let subject = ldap::subject_of(view, account, holder.uid, id)?;
        let Some((provider, subject)) = provider::find(view, account, &holder.id)?.zip(subject) else {
            return Ok(());
        };
        let _slot = self.ldap_sources.slots.take(account).ok_or(Failure::SourceUnavailable)?;
        let reading = async {
            let mut servers = self.list_servers((account, &provider.value), request)?;
            loop {
                let mut sign_in = SignIn::begin(self, (account, &provider), &mut servers, request).await?;
                let result = sign_in.refresh_with_groups(id, &subject).await;
                sign_in.finish().await;
                if let Some(is_enabled) = servers.settle(result)? {
                    return Ok(is_enabled);
                }
            }
        };
        match Box::pin(reading).await {
            Ok(true) => Ok(()),
            Ok(false) => Err(Failure::Disabled),
            Err(error) => Err(self.ldap_failure((account, &holder), error, request).await),
        }
    }

    fn list_servers<'f>(
        &'f self,
        provider: (AccountId, &'f Provider),
        request: &Request,
    ) -> Result<Failover<'f>, Rejection> {
        let deadline = request.deadline.checked_sub(FOR_THE_RESPONSE).unwrap_or(request.deadline);
        Failover::new(self, provider, Purpose::SignIn, Limits::new(deadline, MAX_BYTES))
    }

    async fn ldap_failure(
        &self,
        (account, provider): (AccountId, &Provider),
        error: Error,
        request: &Request,
    ) -> Failure {
        match error {
            Error::Server(fault) => {
                self.record_provider_failure(account, provider, &fault.to_string(), request).await;
                Failure::SourceUnavailable
            }
            // The provider was changed meanwhile, or sessions are being revoked. Another attempt will work.
            Error::Cluster(Failure::Rejected(_)) => Failure::SourceUnavailable,
            Error::Cluster(failure) => failure,
        }
    }
}

impl<'s> SignIn<'s> {
    async fn begin(
        app: &'s App,
        (account, provider): (AccountId, &'s Stored<Provider>),
        servers: &mut Failover<'s>,
        request: &'s Request,
    ) -> Result<Self, Error> {
        let mut writer = Writer::new(app, (account, provider), Target::SignIn(request));
        let (server, info) = servers.connect().await?;
        writer.follow(&server, &info, false)?;

        let absence = AbsenceCheck::new(writer.start.clone(), (account, provider.value.uid), Reading::SignIn);
        Ok(Self { app, account, provider: &provider.value, request, server, info, writer, absence })
    }

    /// Shows administrators what could not be read.
    async fn finish(self) {
        self.server.close().await;
        if !self.absence.warnings.is_empty() {
            let detail = self.absence.warnings.join(" ");
            self.app.record_provider_failure(self.account, self.provider, &detail, self.request).await;
        }
    }

    /// `None` if no entry has this login.
    async fn with_password(
        &mut self,
        login: &str,
        lookup: Lookup,
        password: &Password,
    ) -> Result<Option<Verdict>, Error> {
        let ldap = self.server.ldap;
        let found = self.find_entries(login, lookup).await?;
        if found.is_empty() {
            return Ok(None);
        }

        let is_complete = found.len() < MAX_MATCHES as usize;
        let mut enabled = self.disable_leavers(found).await?;
        if enabled.len() > 1 && login.contains('@') {
            // One entry's login counts for more than the email address of others.
            let found = self.server.find_people(with_login(ldap, login), 2).await?;
            if let [Ok(owner)] = found.as_slice() {
                enabled.retain(|one| one.as_ref().is_ok_and(|one| one.entry.subject == owner.entry.subject));
            }
        }

        Ok(Some(match enabled.as_slice() {
            // Somebody who has moved to another domain may have kept it as her email address.
            [] if lookup == Lookup::ExplicitUpn => return Ok(None),
            [] if is_complete => Verdict::Unknown,
            [Ok(person)] if is_complete => {
                self.check_password_version(person)?;
                self.check_password(person, password).await?
            }
            [Err(unusable)] if is_complete => self.deny(&unusable.reason).await,
            _ => self.deny("several entries have its login").await,
        }))
    }

    /// Stores the entries that are disabled. Returns the others, with the stored values in place of unreadable ones.
    async fn disable_leavers(
        &mut self,
        found: Vec<Result<Person, Unusable>>,
    ) -> Result<Vec<Result<Person, Unusable>>, Error> {
        let (account, uid) = (self.account, self.provider.uid);
        let mut others = Vec::new();
        for mut entry in found {
            if let Ok(person) = &mut entry {
                self.absence.complete_people(&mut self.server, std::slice::from_mut(person)).await?;
            }
            match entry {
                Ok(person) if person.entry.is_disabled => {
                    let skip = self.store(&person).await?;
                    if skip == Some(Skip::MayBeOutdated) && self.is_active(&person)? {
                        return Err(self.lagging("shows a user as disabled who has been enabled since"));
                    }
                }
                Err(Unusable { leaver: Some(subject), .. }) => {
                    if let Some(id) =
                        self.writer.read(|rows| ldap::find_user(rows, account, uid, &subject))?
                    {
                        self.writer.disable_user(id, 0).await?;
                        self.flush().await?;
                    }
                }
                Ok(_) | Err(_) => others.push(entry),
            }
        }
        Ok(others)
    }

    /// A server that has not received a new password yet would accept the old one.
    fn check_password_version(&mut self, person: &Person) -> Result<(), Error> {
        let Some(id) = self.user_of(person)? else { return Ok(()) };
        let account = self.account;
        let shown = person.entry.password_version;
        let known = self.writer.read(|rows| ldap::password_version(rows, account, id))?.unwrap_or(shown);
        if shown == known || shown == UserEntry::UNKNOWN_PASSWORD || known == UserEntry::UNKNOWN_PASSWORD {
            return Ok(());
        }

        // Temporary passwords have no order. And the only server of a directory goes back only when it is restored.
        let is_temporary = [shown, known].contains(&UserEntry::TEMPORARY_PASSWORD);
        let is_current = self.writer.is_current(&person.entry.subject)?;
        let has_others = self.server.ldap.urls.len() > 1;
        let may_be_old =
            if is_temporary { !is_current } else { shown < known && (has_others || !is_current) };
        if may_be_old { Err(self.lagging("has not received the newest password of a user")) } else { Ok(()) }
    }

    /// The next server is asked instead.
    fn lagging(&self, what: &str) -> Error {
        Step::Search.fault(format!("{} may lag behind: it {what}", self.server.url)).into()
    }

    async fn store(&mut self, person: &Person) -> Result<Option<Skip>, Error> {
        let skip = self.writer.store_user(person).await?;
        self.flush().await?;
        Ok(skip)
    }

    async fn disable_missing(&mut self, id: UserId) -> Result<(), Error> {
        if self.writer.push(Change::MissingUser(id)).await? == Some(Skip::MayBeOutdated) {
            return Err(self.lagging("lacks a user whom another server has shown"));
        }
        self.flush().await
    }

    async fn flush(&mut self) -> Result<(), Error> {
        // Most sign-ins change nothing, and are spared the request. A leaver is disabled even if it fails.
        let mut updated = Ok(());
        if self.writer.has_changes() {
            updated = self.writer.update_position(&mut self.server, &self.info).await;
        }
        self.writer.flush().await?;
        Ok(updated?)
    }

    /// Returns whether the entry is enabled.
    async fn refresh_with_groups(&mut self, id: UserId, subject: &ExternalName) -> Result<bool, Error> {
        let Some(person) = self.refresh(id, subject).await? else { return Ok(false) };
        self.store_groups(id, &person).await?;
        Ok(true)
    }

    fn is_active(&mut self, person: &Person) -> Result<bool, Rejection> {
        let Some(id) = self.user_of(person)? else { return Ok(false) };
        let account = self.account;
        Ok(self.writer.read(|rows| user::find(rows, account, id))?.is_some_and(|row| row.value.is_active()))
    }

    /// Reads the entry of a linked user, and stores it. Its absence is stored too, unless a sync is held. Returns the entry if it is
    /// enabled.
    async fn refresh(&mut self, id: UserId, subject: &ExternalName) -> Result<Option<Person>, Error> {
        let found = self.server.find_people(with_subject(self.server.ldap, subject), 2).await?;
        if found.len() > 1 {
            return Err(Step::Search.fault(format!("several entries have the ID of user {id}")).into());
        }

        let is_found = !found.is_empty();
        match self.disable_leavers(found).await?.pop() {
            Some(Ok(person)) => {
                self.store(&person).await?;
                return Ok(Some(person));
            }
            None if is_found => {}
            _ if ldap::sync::is_held(&self.writer.start, self.account, self.provider.uid)? => {}
            Some(Err(_)) | None => self.disable_missing(id).await?,
        }
        Ok(None)
    }

    fn user_of(&mut self, person: &Person) -> Result<Option<UserId>, Rejection> {
        let (account, uid) = (self.account, self.provider.uid);
        self.writer.read(|rows| ldap::find_user(rows, account, uid, &person.entry.subject))
    }

    /// The person learns nothing, but an administrator can fix this.
    async fn deny(&mut self, reason: &str) -> Verdict {
        let detail = format!("An entry could not sign in: {reason}.");
        self.app.record_provider_failure(self.account, self.provider, &detail, self.request).await;
        Verdict::Unknown
    }
}

fn has_own_password(view: &View, account: AccountId, id: UserId) -> Result<bool, Rejection> {
    Ok(user::find_password(view, account, id)?.is_some()
        && ldap::password_holder(view, account, id)?.is_none())
}
