//! New passwords: checked by their policy, then hashed. Also changes the password of a user who is not signed in.
//!
//! # Why earlier passwords are checked only if the caller gives the current one
//! The response that a password was used before reveals what a user's password is or was. An administrator who sets it, or a
//! stolen session that does not need the current one, could test any number of guesses. A caller who gives the current one has
//! guessed under the rules of [lockout](crate::domain::lockout). The holder of a link from a mail has one guess with it: see
//! [`App::set_password_by_link`].

use std::sync::Arc;

use conclave_cluster::state::View;

use super::accounts::Person;
use super::factors::{Challenge, Flow};
use super::ldap_source::PasswordChange;
use super::sign_in::Who;
use super::terms::Terms;
use super::tokens::Tokens;
use super::{App, Caller, Done, Failure, Request};
use crate::auth::hasher::Checked;
use crate::auth::password::Password;
use crate::auth::policy::{Breach, breaches};
use crate::domain::level::ORDINARY_LIFE;
use crate::domain::policy::PasswordPolicy;
use crate::domain::session::First;
use crate::domain::user::{User, UserChanges};
use crate::domain::{
    AccountId, Action, Actor, Command, Email, Expectation, Label, PasswordHash, Principal, Rejection,
    Resource, Stored, UserId, UserName, authority, openid, settings, user,
};
use crate::replica::Consistency;
use crate::secret::Secret;

/// The step of a request that sets a password after a sign-in with a second factor.
pub(super) const SETTING: u32 = 102;

/// A new password, and the policy of the surface through which it came. That policy applies unless the account has its own.
#[derive(Clone, Debug)]
pub struct WantedPassword {
    pub password: Password,
    pub of_surface: PasswordPolicy,
}

impl WantedPassword {
    /// Accepts a password within the limits of all policies.
    ///
    /// # Errors
    /// [`Failure::Password`] if it is empty or too long.
    pub fn parse(text: Secret<String>, of_surface: PasswordPolicy) -> Result<Self, Failure> {
        Ok(Self { password: Password::parse(text)?, of_surface })
    }
}

impl App {
    /// The action that sets a user's password, for a command of `caller`. `changes` are the new names of the user; `current` is
    /// the current password, if the caller has proved it.
    ///
    /// # Errors
    /// [`Failure::WeakPassword`] with every rule that the password breaks, but only if the caller may set it: a broken rule
    /// reveals data of the user.
    pub(super) async fn setting(
        &self,
        view: &View,
        caller: &Caller,
        user: UserId,
        wanted: WantedPassword,
        changes: &UserChanges,
        current: Option<(&Password, &user::Password)>,
    ) -> Result<Action, Failure> {
        let account = caller.account();
        let set = |password, history| Action::SetPassword { user, password, history };
        self.must_be_allowed(view, caller, &set(PasswordHash::new(String::new()), 0))?;
        let (password, history) = self.accepted(view, account, user, wanted, changes, current).await?;
        Ok(set(password, history))
    }

    /// The hash of an accepted password, and the number of earlier ones to keep.
    pub(super) async fn accepted(
        &self,
        view: &View,
        account: AccountId,
        user: UserId,
        wanted: WantedPassword,
        changes: &UserChanges,
        current: Option<(&Password, &user::Password)>,
    ) -> Result<(PasswordHash, u8), Failure> {
        let policy = password_policy(view, account, wanted.of_surface)?;
        let found = user::find(view, account, user)?.map(|row| row.value);
        let mut about = found.as_ref().map_or_default(names_of);
        about.extend(new_names(changes));
        let reused = match current {
            Some((current, stored)) => {
                let last = policy.remembered();
                self.is_used(view, account, last, &wanted.password, current, stored)
                    .await?
                    .then_some(Breach::Reused(last))
            }
            None => None,
        };
        let password = self.judged(Some((view, account)), &policy, &wanted.password, &about, reused).await?;
        Ok((password, policy.remembered().saturating_sub(1)))
    }

    /// Changes the password of a user who gives the current one and is not signed in, perhaps because it is too old for a
    /// sign-in. Ends all sessions of the user.
    ///
    /// This is a sign-in for one change: it is limited and recorded like a sign-in, and its session ends with the change.
    ///
    /// If a second factor is needed, nothing changes yet. [`App::sign_in_with_factor`] then changes the password, and opens a
    /// lasting session with these terms.
    ///
    /// # Errors
    /// As [`App::sign_in`]; [`Failure::WeakPassword`] only if the current password is correct.
    pub async fn replace_password(
        self: &Arc<Self>,
        account: AccountId,
        login: String,
        current: Password,
        wanted: WantedPassword,
        terms: Terms,
        request: &Request,
    ) -> Result<Done, Failure> {
        let who = Who::Anyone(account, login);
        let session = match self.sign_in_to_change(&who, current.clone(), terms.gate(), request).await {
            Err(Failure::FactorNeeded(challenge)) => {
                return Err(self.change_later(&challenge, &current, wanted, terms, request).await?);
            }
            opened => opened?,
        };
        // Only an LDAP server's password opens a session that belongs to a provider.
        if session.session.method.via().is_some() {
            let change = PasswordChange::new(&current, &wanted.password);
            return self.change_ldap_password(&session, &change, false, request).await;
        }

        let view = self.rows_for(request).await?;
        let caller = self.authenticate(&view, session.access.expose()).map_err(|failure| {
            // Another change of the password has ended the session in the meantime.
            let is_over = failure == Failure::Rejected(Rejection::Unauthenticated);
            if is_over { Rejection::BadCredentials.into() } else { failure }
        })?;
        let Principal::User(user) = caller.principal() else { return Err(Rejection::BadCredentials.into()) };
        let (stored, expect) = stored_password(&view, account, user)?;
        let proven = Some((&current, &stored.value));
        let set = self.setting(&view, &caller, user, wanted, &UserChanges::default(), proven).await?;
        let end = Action::EndSession { session: caller.session() };
        let action = Action::Transaction(vec![set, end]);
        self.execute(&caller.command(request, vec![expect], action), request).await
    }

    /// Stores a new password in the sealed sign-in, until the second factor is proved.
    async fn change_later(
        &self,
        challenge: &Challenge,
        current: &Password,
        wanted: WantedPassword,
        terms: Terms,
        request: &Request,
    ) -> Result<Failure, Failure> {
        let (account, view) = (challenge.account, self.rows_for(request).await?);
        let flow = self.open_flow(&view, account, &challenge.flow)?.ok_or(Rejection::BadCredentials)?;
        if flow.first == First::Ldap {
            let ldap_change = Some(PasswordChange::new(current, &wanted.password));
            return Ok(self.factor_needed(&view, account, &Flow { terms, ldap_change, ..flow }));
        }

        let (stored, _) = stored_password(&view, account, flow.user)?;
        let (none, proven) = (UserChanges::default(), Some((current, &stored.value)));
        let new_password = self.accepted(&view, account, flow.user, wanted, &none, proven).await?;
        Ok(self.factor_needed(&view, account, &Flow { terms, new_password: Some(new_password), ..flow }))
    }

    /// Sets the password that waited for the second factor, in the session that was opened with it.
    pub(super) async fn set_awaited_password(
        &self,
        tokens: Tokens,
        user: UserId,
        (password, history): (PasswordHash, u8),
        request: &Request,
    ) -> Result<Tokens, Failure> {
        let by = Actor::SignedIn { principal: Principal::User(user), session: tokens.session.id };
        let action = Action::SetPassword { user, password, history };
        let (account, origin) = (tokens.account, request.origin.clone());
        let command = Command { account, by, origin, expect: Vec::new(), action };
        let revision = self.execute(&command, &request.step(SETTING)).await?.revision;
        Ok(Tokens { revision, ..tokens })
    }

    /// The rows by which a request is judged: the current ones, or for a retry of an executed request, those of its first try.
    /// Changes by the request itself must not refuse it.
    pub async fn rows_for(&self, request: &Request) -> Result<View, Failure> {
        let view = self.view(Consistency::Linearizable, request.deadline).await?;
        Ok(self.rows_found_first(&view, request).unwrap_or(view))
    }

    /// Refuses on this node what the caller is not allowed to do. The final decision is in `domain::apply`.
    pub(super) fn must_be_allowed(
        &self,
        view: &View,
        caller: &Caller,
        action: &Action,
    ) -> Result<(), Failure> {
        let account = caller.account();
        let known = caller.look_up(view, self.now(view))?;
        Ok(authority::may(view, account, &known, action)?)
    }

    /// Every rule of `policy` that a password breaks, and whether it is known from a breach, if this node has a file of such
    /// passwords. `about` contains the names of its user. The name of the account counts too, if the account exists.
    ///
    /// # Errors
    /// If that file cannot be read any more, or a row does not decode.
    pub async fn breaches(
        &self,
        account: Option<(&View, AccountId)>,
        policy: &PasswordPolicy,
        password: &Password,
        about: &[&str],
    ) -> Result<Vec<Breach>, Failure> {
        let of_account = match account {
            Some((view, account)) => names_of_account(view, account)?,
            None => Vec::new(),
        };
        let about: Vec<&str> = about.iter().copied().chain(of_account.iter().map(String::as_str)).collect();
        let mut broken = breaches(policy, password, &about);
        // For a common password, this would add nothing.
        if !broken.contains(&Breach::Common) && self.is_known(password).await? {
            broken.push(Breach::Known);
        }
        Ok(broken)
    }

    /// Whether a password is known from a breach.
    async fn is_known(&self, password: &Password) -> Result<bool, Failure> {
        let Some(file) = self.settings.breached_passwords.clone() else { return Ok(false) };
        let password = password.clone();
        match tokio::task::spawn_blocking(move || file.has(&password)).await {
            Ok(Ok(is_known)) => Ok(is_known),
            Ok(Err(error)) => {
                tracing::error!(
                    %error,
                    "rejected a new password: the breached password file cannot be read. Copy it again beside \
                     this one, `mv` it into place, and send SIGHUP"
                );
                Err(Failure::Internal("cannot read the breached password file"))
            }
            Err(_) => Err(Failure::Internal("the breached password lookup panicked")),
        }
    }

    /// Hashes a password if it breaks no rule, see [`App::breaches`].
    ///
    /// # Errors
    /// [`Failure::WeakPassword`] with every rule that it breaks.
    pub(super) async fn judged(
        &self,
        account: Option<(&View, AccountId)>,
        policy: &PasswordPolicy,
        password: &Password,
        about: &[&str],
        reused: Option<Breach>,
    ) -> Result<PasswordHash, Failure> {
        let mut broken = self.breaches(account, policy, password, about).await?;
        broken.extend(reused);
        if !broken.is_empty() {
            return Err(Failure::WeakPassword(broken));
        }

        let hasher = self.hasher.for_account(account.map_or(AccountId::CLUSTER, |(_, account)| account));
        Ok(PasswordHash::new(hasher.hash(to_hash(password, self.level()?)).await?))
    }

    /// Whether a new password is one of the `last` ones. The first of these is the current one, which is given in clear.
    async fn is_used(
        &self,
        view: &View,
        account: AccountId,
        last: u8,
        new: &Password,
        current: &Password,
        stored: &user::Password,
    ) -> Result<bool, Failure> {
        let Some(before) = last.checked_sub(1) else { return Ok(false) };
        if new.expose() == current.expose() {
            return Ok(true);
        }
        for hash in stored.previous.iter().take(before.into()) {
            if let Checked::Right { .. } = self.verify_password(view, account, new, hash).await? {
                return Ok(true);
            }
        }
        Ok(false)
    }
}

/// The form in which a password is hashed at that feature level. Nodes of earlier releases compare only the typed form.
fn to_hash(password: &Password, level: u32) -> Password {
    let typed = if level < ORDINARY_LIFE { password.as_typed() } else { None };
    typed.unwrap_or_else(|| password.clone())
}

/// The policy of an account for passwords from a surface.
pub fn password_policy(
    view: &View,
    account: AccountId,
    of_surface: PasswordPolicy,
) -> Result<PasswordPolicy, Failure> {
    Ok(settings::of(view, account)?.passwords.policy(of_surface))
}

/// A user's password, and the expectation that it is unchanged when a command is decided. A user without one cannot prove it.
pub(super) fn stored_password(
    view: &View,
    account: AccountId,
    user: UserId,
) -> Result<(Stored<user::Password>, Expectation), Failure> {
    crate::domain::directory::ldap::check_local_password(view, account, user)?;
    let stored = user::find_password(view, account, user)?.ok_or(Rejection::BadCredentials)?;
    let expect = Expectation { resource: Resource::Password(user), revision: stored.revision };
    Ok((stored, expect))
}

impl Person {
    /// The names from which a password must not be made.
    pub fn names(&self) -> Vec<&str> {
        let Self { name, email, first_name, last_name, .. } = self;
        names(name.as_ref(), email.as_ref(), [first_name.as_ref(), last_name.as_ref()])
    }
}

/// The same names of an existing user.
pub fn names_of(user: &User) -> Vec<&str> {
    let User { name, email, first_name, last_name, .. } = user;
    names(name.as_ref(), email.as_ref(), [first_name.as_ref(), last_name.as_ref()])
}

/// The name of an account on its pages, as it is written and as one word.
fn names_of_account(view: &View, account: AccountId) -> Result<Vec<String>, Rejection> {
    let Some((brand, _)) = openid::settings::brand(view, account)? else { return Ok(Vec::new()) };
    let name = brand.name.to_string();
    Ok(vec![name.split_whitespace().collect(), name])
}

/// The same names from the changes to a user.
fn new_names(changes: &UserChanges) -> Vec<&str> {
    let UserChanges { name, email, first_name, last_name } = changes;
    names(name.as_ref(), email.as_ref(), [first_name.as_ref(), last_name.as_ref()])
}

fn names<'a>(
    name: Option<&'a UserName>,
    email: Option<&'a Email>,
    labels: [Option<&'a Label>; 2],
) -> Vec<&'a str> {
    let logins = [name.map(UserName::as_str), email.map(Email::as_str)];
    logins.into_iter().chain(labels.map(|label| label.map(Label::as_str))).flatten().collect()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::domain::level::OPERATIONS;

    #[test]
    fn passwords_are_hashed_as_typed_while_nodes_may_know_no_other_form() {
        let hashed = |text: &str, level| {
            let password = Password::parse(text.to_owned()).unwrap();
            to_hash(&password, level).expose().to_owned()
        };
        assert_eq!(hashed("Gro\u{308}\u{df}e", OPERATIONS), "Gro\u{308}\u{df}e");
        assert_eq!(hashed("Gro\u{308}\u{df}e", ORDINARY_LIFE), "Gr\u{f6}\u{df}e");
        for level in [OPERATIONS, ORDINARY_LIFE] {
            assert_eq!(hashed("plain", level), "plain");
        }
    }
}
