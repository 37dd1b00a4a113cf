//! Sign-ins of users whose password is at an LDAP server: search, bind, then store the user with its groups.
//!
//! A user with a password here never causes a request, so an outage does not concern local users.

mod groups;

use std::time::Duration;

use conclave_cluster::state::View;

use super::absence::{AbsenceCheck, Reading};
use super::connection::Limits;
use super::entries::{Person, Unusable, with_login, with_login_or_email, with_subject};
use super::server::{Bound, Server};
use super::writer::{Target, Writer};
use super::{Error, Step};
use crate::app::sign_in::Who;
use crate::app::{App, Failure, Request};
use crate::auth::password::Password;
use crate::domain::directory::ldap::{self, Change, LdapProof, LdapSourceCommand, Skip};
use crate::domain::directory::{self, ExternalName};
use crate::domain::federation::{Provider, provider};
use crate::domain::{AccountId, Action, PasswordHash, Rejection, Stored, UserId, account, lockout, user};

/// What the LDAP providers of an account say about a login and a password.
pub(in crate::app) enum Verdict {
    /// No entry has this login, or it cannot be a user.
    Unknown,
    Wrong(Option<UserId>),
    Disabled(UserId),
    /// The password is right, but must be changed in the directory first.
    Expired(Option<UserId>),
    Right(LdapProof),
    /// The entry's user has a password here, which decides. The sign-in begins again with this login.
    Local(String),
}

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

    async fn check_password(&mut self, person: &Person, password: &Password) -> Result<Verdict, Error> {
        let known = self.user_of(person)?;
        if let Some(id) = known {
            let (view, account) = (self.app.cluster.view(), self.account);
            if has_own_password(&view, account, id)? {
                let user = user::find(&view, account, id)?;
                return Ok(user.map_or(Verdict::Unknown, |row| Verdict::Local(row.value.login())));
            }
            // The server would count the guess too, and lock the user out of everything else.
            if lockout::is_locked_for(&view, account, id, &self.request.origin, self.app.now(&view))? {
                return Ok(Verdict::Wrong(known));
            }
        } else if let Some(skip @ (Skip::NotCreated | Skip::DomainNotAllowed | Skip::Ended(_))) =
            self.writer.preview(&person.entry)?.skip
        {
            // No lockout here would ever protect this entry from guesses.
            return Ok(self.deny(&skip.to_string()).await);
        }
        let verdict = match self.server.check_password(&person.dn, password).await? {
            Bound::Right => return self.admit(person, password).await,
            Bound::Wrong => Verdict::Wrong(known),
            Bound::Expired => Verdict::Expired(known),
        };
        // The password may have been reset.
        if known.is_some() {
            self.store(person).await?;
        }
        Ok(verdict)
    }

    /// Stores a person whose password is right.
    async fn admit(&mut self, person: &Person, password: &Password) -> Result<Verdict, Error> {
        let (account, uid) = (self.account, self.provider.uid);
        let known = self.user_of(person)?;
        for (id, subject) in self.writer.read(|rows| ldap::name_holders(rows, account, uid, &person.entry))? {
            // The name may have passed to this person since the last sync.
            if Some(id) != known {
                self.refresh(id, &subject).await?;
            }
        }
        let skip = self.store(person).await?;
        let Some(id) = self.user_of(person)? else {
            return Ok(self.deny(&skip.map(|skip| skip.to_string()).unwrap_or_default()).await);
        };
        self.store_groups(id, person).await?;
        let found = self.writer.read(|rows| user::find(rows, account, id))?.map(|row| row.value);
        let Some(user) = found.filter(user::User::is_active) else { return Ok(Verdict::Disabled(id)) };
        // A newer password that was stored during the bind has revoked this one.
        let version = self.writer.read(|rows| ldap::password_version(rows, account, id))?;
        if version != Some(person.entry.password_version)
            && version != ldap::password_version(&self.writer.start, account, id)?
        {
            return Ok(Verdict::Wrong(Some(id)));
        }
        let proof = LdapProof { provider: uid, user: id, epoch: user.epoch, wants_more: false };
        // The password from before a reset must not become the user's own.
        let ldap = self.server.ldap;
        if ldap.migrates_passwords && !person.may_have_two_passwords(ldap, self.server.now()) {
            let hasher = self.app.hasher.for_account(account);
            let password = PasswordHash::new(hasher.hash(password.clone()).await.map_err(Failure::from)?);
            let command =
                LdapSourceCommand::MigratePassword { provider: self.provider.reference(), proof, password };
            let own = Request::once(self.request.deadline, self.request.origin.clone());
            self.app.execute_as_system_for(account, Action::LdapSource(command), &own).await?;
            if has_own_password(&self.app.cluster.view(), account, id)? {
                return Ok(Verdict::Local(user.login()));
            }
        }
        Ok(Verdict::Right(proof))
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
