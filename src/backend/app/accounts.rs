//! Opens, reopens and recovers accounts, and rotates their signing keys.

use super::keys::KEYS_KEPT;
use super::passwords::{WantedPassword, names_of, password_policy};
use super::{App, Caller, Done, Failure, Request};
use crate::domain::account::{self, NewAccount, Reopening};
use crate::domain::factor::FactorCommand;
use crate::domain::level::ORDINARY_LIFE;
use crate::domain::setup::{SetupCommand, SlugChange};
use crate::domain::sign_up;
use crate::domain::slug::Slug;
use crate::domain::user::{self, NewUser, User};
use crate::domain::{
    AccountId, Action, Actor, Command, Email, Expectation, Label, Lifetime, Noun, Rejection, UserId, UserName,
};
use crate::leader::Gate;

/// The data of a person who becomes a user.
#[derive(Clone, Debug)]
pub struct Person {
    pub name: Option<UserName>,
    pub email: Option<Email>,
    pub first_name: Option<Label>,
    pub last_name: Option<Label>,
    pub password: WantedPassword,
}

/// Number of tries to draw a free account number. With a billion accounts, the chance that all drawn numbers are taken is below
/// one in ten to the eleventh.
const DRAWS: u32 = 5;

/// The same failure whether the node or the cluster has closed sign-up.
const SIGN_UP_CLOSED: Failure = Failure::SwitchedOff { setting: "sign_up" };

impl App {
    /// Opens an account with its root user.
    ///
    /// # Errors
    /// [`Rejection::EmailTaken`] when another root user has the e-mail address; [`Failure::WeakPassword`];
    /// [`Failure::SwitchedOff`] and [`Failure::Limited`] as the settings say.
    pub async fn sign_up(
        &self,
        person: Person,
        request: &Request,
    ) -> Result<(AccountId, UserId, Done), Failure> {
        // The log decides. This check saves the password hash, and confirms a local "closed", which may be out of date.
        if !self.settings().sign_ups.sign_up
            || (!sign_up::of(&self.cluster.view())?.accounts
                && !sign_up::of(&self.rows_for(request).await?)?.accounts)
        {
            return Err(SIGN_UP_CLOSED);
        }
        self.must_be_bootstrapped(request).await?;
        self.admit(Gate::Register, None, request).await?;
        match self.add_account(person, Actor::Anonymous, &Action::CreateAccount, request).await {
            Err(Failure::Rejected(Rejection::RegistrationClosed)) => Err(SIGN_UP_CLOSED),
            created => created,
        }
    }

    /// Creates an account on behalf of an operator: also if sign-up is closed, and without a rate limit.
    ///
    /// # Errors
    /// [`Rejection::EmailTaken`], [`Rejection::SlugTaken`], [`Failure::WeakPassword`].
    pub async fn create_account(
        &self,
        person: Person,
        slug: Option<Slug>,
        has_safe_defaults: bool,
        request: &Request,
    ) -> Result<(AccountId, UserId, Done), Failure> {
        let action = |new| {
            let slug = slug.clone();
            Action::Setup(if has_safe_defaults {
                SetupCommand::CreateSafeAccount { new, slug, secret: None }
            } else {
                SetupCommand::CreateAccount { new, slug }
            })
        };
        self.add_account(person, Actor::System, &action, request).await
    }

    /// Changes the slug of an account, or whether it is the main account, on behalf of an operator.
    pub async fn update_account(
        &self,
        account: AccountId,
        slug: Option<SlugChange>,
        is_main: Option<bool>,
        request: &Request,
    ) -> Result<Done, Failure> {
        let action = Action::Setup(SetupCommand::UpdateAccount { slug, is_main });
        self.execute_as_system_for(account, action, request).await
    }

    pub(super) async fn add_account(
        &self,
        person: Person,
        by: Actor,
        action: &(dyn Fn(NewAccount) -> Action + Sync),
        request: &Request,
    ) -> Result<(AccountId, UserId, Done), Failure> {
        let mut mint = self.mint(request)?;
        let id = UserId::new(mint.uuid()?);
        // A new account has no password policy of its own yet.
        let policy = person.password.of_surface;
        let password = self.judged(None, &policy, &person.password.password, &person.names(), None).await?;
        for step in 0..DRAWS {
            let account = AccountId::parse(&mint.account_id()?)?;
            let kid = mint.uuid()?.simple().to_string();
            let root = NewUser {
                id,
                name: person.name.clone(),
                email: person.email.clone(),
                first_name: person.first_name.clone(),
                last_name: person.last_name.clone(),
                password: password.clone(),
                roles: Vec::new(),
            };
            let action = action(NewAccount { root, key: self.new_key(account, kid)? });
            let (by, origin) = (by.clone(), request.origin.clone());
            let command = Command { account, by, origin, expect: Vec::new(), action };
            match self.execute(&command, &request.step(step)).await {
                Ok(done) => return Ok((account, id, done)),
                Err(Failure::Rejected(Rejection::AccountIdTaken)) => {}
                Err(other) => return Err(other),
            }
        }
        Err(Failure::Internal("cannot generate an unused account ID"))
    }

    /// Removes the second factors of an account's root user and ends all sessions of that user, on behalf of the operator of
    /// this machine. No other person can do this when the root user has lost the phone.
    ///
    /// # Errors
    /// [`Rejection::NotFound`] for an account without a root user.
    pub async fn reset_root_factors(&self, account: AccountId, request: &Request) -> Result<Done, Failure> {
        let view = self.rows_for(request).await?;
        let root = account::find(&view, account)?.and_then(|row| row.value.root());
        let user = root.ok_or(Rejection::NotFound(Noun::Account))?;
        let action = Action::Factor(FactorCommand::Reset { user });
        self.execute_as_system_for(account, action, request).await
    }

    /// Reopens an account that its root user closed, on behalf of the operator of this machine.
    ///
    /// # Errors
    /// [`Rejection::Misplaced`] if the account is open or was closed too long ago; [`Rejection::EmailTaken`] if another root
    /// user has the address by now; [`Failure::WeakPassword`].
    pub async fn reopen_account(
        &self,
        account: AccountId,
        email: Option<Email>,
        password: Option<WantedPassword>,
        request: &Request,
    ) -> Result<(User, Done), Failure> {
        let view = self.rows_for(request).await?;
        let found = account::find(&view, account)?.ok_or(Rejection::NotFound(Noun::Account))?;
        let owner =
            found.value.root().ok_or_else(|| Rejection::Misplaced("the account is not closed".to_owned()))?;
        let root = user::find(&view, account, owner)?.ok_or(Rejection::NotFound(Noun::User))?.value;
        let password = match password {
            Some(wanted) => {
                let policy = password_policy(&view, account, wanted.of_surface)?;
                let of = Some((&view, account));
                Some(self.judged(of, &policy, &wanted.password, &names_of(&root), None).await?)
            }
            None => None,
        };
        let action = Action::ReopenAccount(Reopening { email, password });
        let done = self.execute_as_system_for(account, action, request).await?;
        let root = user::find(&done.view, account, owner)?.ok_or(Rejection::NotFound(Noun::User))?.value;
        Ok((root, done))
    }

    /// Creates a new signing key, which signs tokens after [`KEYS_KEPT`]. The old key stays valid for as long as a token that
    /// it signed can live: no setting and no client makes a token live longer than a day. With `immediately`, the new key signs
    /// at once, and all tokens of the old key become invalid.
    ///
    /// # Errors
    /// [`Failure::Rejected`] if a rule refuses; [`Failure::Upgrading`] for `immediately` while some nodes do not support it.
    pub async fn rotate_signing_key(
        &self,
        caller: &Caller,
        immediately: bool,
        expect: Vec<Expectation>,
        request: &Request,
    ) -> Result<Done, Failure> {
        if immediately {
            // Below this feature level, keys that already retire would stay valid.
            self.needs_level(ORDINARY_LIFE, request.deadline).await?;
        }
        let kid = self.mint(request)?.uuid()?.simple().to_string();
        let key = self.new_key(caller.account(), kid)?;
        let retire_after = if immediately { Lifetime(0) } else { Lifetime(86_400_000 + 2 * KEYS_KEPT.0) };
        let action = Action::RotateSigningKey { key, retire_after };
        self.execute(&caller.command(request, expect, action), request).await
    }
}
