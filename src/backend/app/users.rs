//! Changes of users and service accounts that need several steps: hashing, minting, proving the old password.

mod deletion;

use super::accounts::Person;
use super::admit::Tried;
use super::passwords::{WantedPassword, password_policy, stored_password};
use super::{App, Caller, Done, Failure, Request};
use crate::auth::hasher::Checked;
use crate::auth::mint::{ApiKeyForm, Mint};
use crate::auth::password::Password;
use crate::auth::token;
use crate::domain::end_date::EndDateCommand;
use crate::domain::lockout::{RefusedSignIn, Why};
use crate::domain::service::{Client, NewApiKey, NewServiceAccount};
use crate::domain::user::{self, Login, NewUser, User, UserChanges};
use crate::domain::{
    AccountId, Action, ApiKeyId, Expectation, Label, Lifetime, Principal, Rejection, Reply, RoleName,
    ServiceId, Timestamp, UserId, UserName, directory, session,
};
use crate::leader::Gate;
use crate::secret::Secret;

/// A key that is shown once.
#[derive(Debug)]
pub struct MintedKey {
    pub id: ApiKeyId,
    pub key: Secret<String>,
}

/// The changes to the names of a user, and to what is edited with them.
#[derive(Clone, Debug, Default)]
pub struct NameChanges {
    pub set: UserChanges,
    /// The logins to remove.
    pub removed: Vec<Login>,
    /// `None` keeps the language, an empty label removes it.
    pub language: Option<Label>,
    /// `None` keeps the end date, `Some(None)` removes it. In the time of the log.
    pub expires_at: Option<Option<Timestamp>>,
}

impl NameChanges {
    /// The actions for the log. A new name comes before the removal of the old address, because a user needs one of the two.
    pub fn actions(self, user: UserId) -> Vec<Action> {
        // The language comes first, so that the emails about the other changes use it.
        let language = self.language.map(|tag| Some(tag).filter(|tag| !tag.as_str().is_empty()));
        let language = language.map(|language| Action::SetLanguage { user, language });
        let end =
            self.expires_at.map(|expires_at| Action::EndDate(EndDateCommand::SetUser { user, expires_at }));
        let has_others = !self.removed.is_empty() || language.is_some() || end.is_some();
        let set = (self.set != UserChanges::default() || !has_others)
            .then_some(Action::UpdateUser { user, changes: self.set });
        let removed = self.removed.into_iter().map(|login| Action::RemoveLogin { user, login });
        language.into_iter().chain(set).chain(removed).chain(end).collect()
    }

    /// Skips the removal of a login that the user does not have. Members of an older release know no removals, and an
    /// unnecessary one would be refused.
    fn drop_needless(&mut self, user: Option<&User>) {
        self.removed.retain(|login| match login {
            Login::Name => user.is_some_and(|user| user.name.is_some()),
            Login::Email => user.is_some_and(|user| user.email.is_some()),
        });
    }
}

/// Every service account starts with an API key. Nobody sees this one, so the same command must revoke it.
pub fn unused_api_key(mint: &mut Mint) -> Result<NewApiKey, Failure> {
    let (id, hash) = (ApiKeyId::new(mint.uuid()?), token::hash(mint.api_key(ApiKeyForm::Prefixed)?.expose()));
    Ok(NewApiKey { id, hash, label: None, lifetime: Lifetime::from_secs(1) })
}

impl App {
    /// Creates a user in the caller's account.
    ///
    /// # Errors
    /// [`Failure::Rejected`] if a rule refuses the user.
    pub async fn create_user(
        &self,
        caller: &Caller,
        person: Person,
        roles: Vec<RoleName>,
        request: &Request,
    ) -> Result<(UserId, Done), Failure> {
        let id = UserId::new(self.draw_id(request)?);
        let new = self.new_user(caller.account(), id, person, roles, request).await?;
        let done =
            self.execute(&caller.command(request, Vec::new(), Action::CreateUser(new)), request).await?;
        Ok((id, done))
    }

    /// A new user of an account, with a checked and hashed password, ready for the command of that request.
    pub async fn new_user(
        &self,
        account: AccountId,
        id: UserId,
        person: Person,
        roles: Vec<RoleName>,
        request: &Request,
    ) -> Result<NewUser, Failure> {
        let view = self.rows_for(request).await?;
        let policy = password_policy(&view, account, person.password.of_surface)?;
        let of = Some((&view, account));
        let password = self.judged(of, &policy, &person.password.password, &person.names(), None).await?;
        let Person { name, email, first_name, last_name, .. } = person;
        Ok(NewUser { id, name, email, first_name, last_name, password, roles })
    }

    /// Changes a user's names and, if given, the password: both or neither.
    ///
    /// # Errors
    /// [`Failure::Rejected`] if a rule refuses the change; [`Failure::WeakPassword`].
    pub async fn update_user(
        &self,
        caller: &Caller,
        user: UserId,
        changes: NameChanges,
        password: Option<WantedPassword>,
        expect: Vec<Expectation>,
        request: &Request,
    ) -> Result<Done, Failure> {
        let mut set = None;
        if let Some(password) = password {
            let view = self.rows_for(request).await?;
            set = Some(self.setting(&view, caller, user, password, &changes.set, None).await?);
        }
        let mut actions = self.naming(caller, user, changes, request).await?;
        actions.extend(set);
        let only = if actions.len() == 1 { actions.pop() } else { None };
        let action = only.unwrap_or(Action::Transaction(actions));
        self.execute(&caller.command(request, expect, action), request).await
    }

    /// Whether the caller needs the current password to set a new one for this user.
    pub async fn needs_current_password(
        &self,
        caller: &Caller,
        user: UserId,
        request: &Request,
    ) -> Result<bool, Failure> {
        if caller.principal() != Principal::User(user) {
            return Ok(false);
        }
        let own = session::find(&self.rows_for(request).await?, caller.account(), caller.session())?;
        Ok(!own.is_some_and(|row| row.value.grant.skips_current_password()))
    }

    /// The actions that change a user's names, without the removal of logins that the user does not have.
    pub async fn naming(
        &self,
        caller: &Caller,
        user: UserId,
        mut changes: NameChanges,
        request: &Request,
    ) -> Result<Vec<Action>, Failure> {
        if !changes.removed.is_empty() {
            let found = user::find(&self.rows_for(request).await?, caller.account(), user)?;
            changes.drop_needless(found.as_ref().map(|row| &row.value));
        }
        Ok(changes.actions(user))
    }

    /// Replaces a password. Users who change their own must give the current one, which must still be the same when the change
    /// is decided.
    ///
    /// # Errors
    /// [`Rejection::BadCredentials`] if the current password is wrong or missing; [`Failure::WeakPassword`].
    pub async fn change_password(
        &self,
        caller: &Caller,
        user: UserId,
        current: Option<Password>,
        new: WantedPassword,
        request: &Request,
    ) -> Result<Done, Failure> {
        let view = self.rows_for(request).await?;
        let none = UserChanges::default();
        if caller.principal() != Principal::User(user) {
            let action = self.setting(&view, caller, user, new, &none, None).await?;
            return self.execute(&caller.command(request, Vec::new(), action), request).await;
        }
        caller.must_act_in_person()?;
        let current = current.ok_or(Rejection::BadCredentials)?;
        let tried = Tried { account: Some(caller.account()), login: caller.name() };
        self.admit(Gate::SignIn, Some(tried), request).await?;
        let (stored, expect) = stored_password(&view, caller.account(), user)?;
        match self.verify_password(&view, caller.account(), &current, &stored.value.hash).await? {
            Checked::Right { .. } => {
                let action = Action::ProvePassword { user, revision: stored.revision };
                let command = caller.command(request, Vec::new(), action);
                proven(&self.execute(&command, &request.attempt(PROOF)).await?.reply)?;
            }
            Checked::Wrong => {
                let refused = RefusedSignIn::new(Some(user), caller.name(), Why::WrongPassword);
                return Err(self.refuse(&view, Some(caller.account()), refused, request).await);
            }
        }
        let proven = Some((&current, &stored.value));
        let action = self.setting(&view, caller, user, new, &none, proven).await?;
        self.execute(&caller.command(request, vec![expect], action), request).await
    }

    /// Creates a service account with its first API key.
    ///
    /// # Errors
    /// [`Failure::Rejected`] if a rule refuses the service account.
    pub async fn create_service_account(
        &self,
        caller: &Caller,
        name: UserName,
        roles: Vec<RoleName>,
        form: ApiKeyForm,
        client: Option<Client>,
        request: &Request,
    ) -> Result<(ServiceId, MintedKey, Done), Failure> {
        let mut mint = self.mint(request)?;
        let id = ServiceId::new(mint.uuid()?);
        let minted = MintedKey { id: ApiKeyId::new(mint.uuid()?), key: mint.api_key(form)? };
        let key = self.new_api_key(&minted, None, None);
        let action = Action::CreateServiceAccount(NewServiceAccount { id, name, roles, key, client });
        let done = self.execute(&caller.command(request, Vec::new(), action), request).await?;
        Ok((id, minted, done))
    }

    /// Adds an API key to a service account.
    ///
    /// # Errors
    /// [`Failure::Rejected`] if a rule refuses the key.
    pub async fn add_api_key(
        &self,
        caller: &Caller,
        service: ServiceId,
        label: Option<Label>,
        lifetime: Option<Lifetime>,
        request: &Request,
    ) -> Result<(MintedKey, Done), Failure> {
        let is_directory = directory::exists(&self.rows_for(request).await?, caller.account(), service);
        let mut mint = self.mint(request)?;
        let minted = MintedKey { id: ApiKeyId::new(mint.uuid()?), key: mint.api_key(ApiKeyForm::Prefixed)? };
        let (key, minted) = if is_directory {
            self.new_directory_key(caller.account(), &minted, label, lifetime)
        } else {
            (self.new_api_key(&minted, label, lifetime), minted)
        };
        let action = Action::AddApiKey { service, key };
        let done = self.execute(&caller.command(request, Vec::new(), action), request).await?;
        Ok((minted, done))
    }

    fn new_api_key(&self, minted: &MintedKey, label: Option<Label>, lifetime: Option<Lifetime>) -> NewApiKey {
        let longest = self.settings().api_key;
        let lifetime = lifetime.map_or(longest, |asked| asked.min(longest));
        NewApiKey { id: minted.id, hash: token::hash(minted.key.expose()), label, lifetime }
    }
}

/// The step of a request that proves the current password.
const PROOF: u32 = 101;

/// The result of the log for a correct password, which may be locked.
fn proven(reply: &Reply) -> Result<(), Failure> {
    match reply {
        Reply::SignInLocked { until } => Err(Failure::Locked { until: *until }),
        Reply::SignInRefused { .. } => Err(Rejection::BadCredentials.into()),
        Reply::Done
        | Reply::Changed(_)
        | Reply::SessionOpened { .. }
        | Reply::ReuseEndedSession { .. }
        | Reply::FactorNeeded { .. }
        | Reply::TooManyGuesses { .. } => Ok(()),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::domain::level;
    use crate::domain::user::UserStatus;

    #[test]
    fn only_a_login_that_is_there_is_taken_away() {
        let id = UserId::new(uuid::Uuid::nil());
        let ann = User {
            id,
            is_root: false,
            name: Some(UserName::parse("ann").unwrap()),
            email: None,
            first_name: None,
            last_name: None,
            status: UserStatus::Active,
            epoch: 0,
            created_at: Timestamp(1),
            updated_at: Timestamp(1),
        };
        for (removed, user, level) in [
            (Login::Email, Some(&ann), level::FIRST),
            (Login::Name, Some(&ann), level::ORDINARY_LIFE),
            (Login::Name, None, level::FIRST),
        ] {
            let mut changes = NameChanges { removed: vec![removed], ..NameChanges::default() };
            changes.drop_needless(user);
            let actions = changes.actions(id);
            assert_eq!(actions.iter().map(Action::level).collect::<Vec<_>>(), [level], "{removed:?}");
        }
    }
}
