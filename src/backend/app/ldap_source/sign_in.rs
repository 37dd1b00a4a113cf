//! Sign-ins of users whose password is at an LDAP server: search, bind, then store the user with its groups.
//!
//! A user with a password here never causes a request, so an outage does not concern local users.

mod groups;
mod password;

use std::time::Duration;

use conclave_cluster::state::View;

pub(in crate::app) use self::password::Verdict;
use super::absence::{AbsenceCheck, Reading};
use super::connection::Limits;
use super::entries::{Person, Unusable, with_login, with_login_or_email, with_subject};
use super::server::Server;
use super::writer::{Target, Writer};
use super::{Error, Step};
use crate::app::sign_in::Who;
use crate::app::{App, Failure, Request};
use crate::auth::password::Password;
use crate::domain::directory::ldap::{self, Change, Skip};
use crate::domain::directory::{self, ExternalName};
use crate::domain::federation::{Provider, provider};
use crate::domain::{AccountId, Rejection, Stored, UserId, account, user};

/// One sign-in at one provider.
struct SignIn<'s> {
    app: &'s App,
    account: AccountId,
    provider: &'s Provider,
    request: &'s Request,
    server: Server<'s>,
    writer: Writer<'s>,
    absence: AbsenceCheck,
}

const MAX_LOGIN_BYTES: usize = 512;
/// So many entries with one login are ambiguous, even if most are disabled.
const MAX_MATCHES: u32 = 20;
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
        for provider in providers_for(view, *account, login)? {
            let _slot = self.ldap_sources.slots.take(*account).ok_or(Failure::SourceUnavailable)?;
            let asking = async {
                let mut sign_in = SignIn::begin(self, (*account, &provider), request).await?;
                let verdict = sign_in.with_password(login, password).await;
                sign_in.finish().await;
                verdict
            };
            match Box::pin(asking).await {
                Ok(None) => {}
                Ok(Some(verdict)) => return Ok(verdict),
                Err(error) => {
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
            let mut sign_in = SignIn::begin(self, (account, &provider), request).await?;
            let person = sign_in.refresh(id, &subject).await?;
            if let Some(person) = &person {
                sign_in.store_groups(id, person).await?;
            }
            sign_in.finish().await;
            Ok(person.is_some())
        };
        match Box::pin(reading).await {
            Ok(true) => Ok(()),
            Ok(false) => Err(Failure::Disabled),
            Err(error) => Err(self.ldap_failure((account, &holder), error, request).await),
        }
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
        request: &'s Request,
    ) -> Result<Self, Error> {
        let writer = Writer::new(app, (account, provider), Target::SignIn(request));
        let deadline = request.deadline.checked_sub(FOR_THE_RESPONSE).unwrap_or(request.deadline);
        let server =
            Server::connect(app, (account, &provider.value), Limits { deadline, bytes: MAX_BYTES }).await?;
        let absence = AbsenceCheck::new(writer.start.clone(), (account, provider.value.uid), Reading::SignIn);
        Ok(Self { app, account, provider: &provider.value, request, server, writer, absence })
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
    async fn with_password(&mut self, login: &str, password: &Password) -> Result<Option<Verdict>, Error> {
        let ldap = self.server.ldap;
        let found = self.server.find_people(with_login_or_email(ldap, login), MAX_MATCHES).await?;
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
            [] if is_complete => Verdict::Unknown,
            [Ok(person)] if is_complete => self.check_password(person, password).await?,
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
                    self.store(&person).await?;
                }
                Err(Unusable { leaver: Some(subject), .. }) => {
                    if let Some(id) =
                        self.writer.read(|rows| ldap::find_user(rows, account, uid, &subject))?
                    {
                        self.writer.push(Change::MissingUser(id)).await?;
                        self.writer.flush().await?;
                    }
                }
                Ok(_) | Err(_) => others.push(entry),
            }
        }
        Ok(others)
    }

    async fn store(&mut self, person: &Person) -> Result<Option<Skip>, Failure> {
        let skip = self.writer.store_user(&person.entry).await?;
        self.writer.flush().await?;
        Ok(skip)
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
            Some(Err(_)) | None => {
                self.writer.push(Change::MissingUser(id)).await?;
                self.writer.flush().await?;
            }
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

/// The providers that may know this login, ordered by ID.
fn providers_for(view: &View, account: AccountId, login: &str) -> Result<Vec<Stored<Provider>>, Rejection> {
    if !(1..=MAX_LOGIN_BYTES).contains(&login.len())
        || login.contains(char::is_control)
        || account::open_account(view, account).is_err()
    {
        return Ok(Vec::new());
    }
    let mut all = provider::list(view, account)?;
    all.retain(|row| row.value.is_enabled && row.value.ldap().is_some());
    if let Some(id) = user::find_by_login(view, account, login)?.filter(|_| !all.is_empty()) {
        let manager = directory::users::manager_of(view, account, id)?;
        let is_local = has_own_password(view, account, id)?;
        all.retain(|row| !is_local && manager.is_none_or(|one| one == ldap::directory_id(row.value.uid)));
    }
    Ok(all)
}

fn has_own_password(view: &View, account: AccountId, id: UserId) -> Result<bool, Rejection> {
    Ok(user::find_password(view, account, id)?.is_some()
        && ldap::password_holder(view, account, id)?.is_none())
}
