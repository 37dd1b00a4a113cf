//! Verifies the credential of a bind, and again before each operation of the connection.
//!
//! A client secret or an app password is random, so it is compared first, at once, and no limit or lockout applies to it. Every
//! other bind costs a password hash and a command, whatever is wrong with it: its duration reveals no tree and no user.

use std::net::IpAddr;
use std::sync::Arc;

use conclave_cluster::state::View;
use conclave_ldap::{Dn, ResultCode};
use tokio::time::Instant;

use super::Error;
use super::tree::{Name, Person, Tree};
use crate::app::admit::Left;
use crate::app::hooks::{self, Flow, HookCase};
use crate::app::sign_in::{Goal, Who};
use crate::app::sign_in_failures::detail;
use crate::app::{App, Done, Failure, Request};
use crate::auth::password::Password;
use crate::auth::token;
use crate::domain::access_policy::{self, Circumstances, Violation};
use crate::domain::audit::{Observation, Trail};
use crate::domain::credential::Basis;
use crate::domain::hook::Point;
use crate::domain::ldap::LdapCommand;
use crate::domain::ldap::app_password::{self, AppPassword};
use crate::domain::ldap::bind::{self, PasswordBind, PasswordState};
use crate::domain::lockout::{RefusedSignIn, Why};
use crate::domain::openid::assurance::Assurance;
use crate::domain::openid::client::{ClientId, ClientType};
use crate::domain::openid::client_case::ClientCase;
use crate::domain::openid::imported;
use crate::domain::openid::secret::{self, ClientSecret, ClientSecretId};
use crate::domain::session::Proof;
use crate::domain::sign_in::failures;
use crate::domain::user::UserStatus;
use crate::domain::{
    AccountId, Action, Actor, AppPasswordId, Command, Origin, Principal, Rejection, Reply, SecretHash,
    SessionId, UserId, end_date, level, user,
};
use crate::leader::Gate;
use crate::replica::Consistency;

/// The identity of a connection.
pub(super) struct Bound {
    pub(super) dn: String,
    account: AccountId,
    client: ClientId,
    credential: Credential,
}

#[derive(Clone)]
enum Credential {
    Secret(ClientSecretId),
    AppPassword(UserId, AppPasswordId),
    Password(UserId, PasswordState),
}

/// Whom a DN names in its tree.
enum Target {
    Reader,
    User(Box<Person>),
    /// A user who is not in the tree, with the reason.
    Outsider(UserId, &'static str),
    Nobody,
}

/// A bind with a user's own password. It takes the steps of a sign-in, so it also asks a password source or a directory.
struct UserBind<'b> {
    client: &'b ClientId,
    user: UserId,
}

/// A credential, or why there is none. Only the audit log has the reason.
type Verdict = Result<Credential, &'static str>;

/// The event of a bind, in the trail of checks.
pub const BIND_EVENT: &str = failures::LDAP_BIND;

const READER: &str = "reader";

/// The DN with which an application reads its tree.
pub fn reader_dn(base: &str) -> String {
    format!("cn={READER},{base}")
}

impl App {
    pub(super) async fn ldap_bind(
        self: &Arc<Self>,
        dn: &str,
        password: &[u8],
        peer: IpAddr,
        deadline: Instant,
    ) -> Result<Bound, Error> {
        self.needs_level(level::LDAP, deadline).await?;
        let view = self.view(Consistency::Linearizable, deadline).await?;
        let parsed = dn.parse::<Dn>().unwrap_or_default();
        let (name, now) = (Name::of(&parsed), self.now(&view));
        let named = name.as_ref().map_or(AccountId::CLUSTER, |name| name.account);
        let tree = name.as_ref().map(|name| Tree::open(view, now, name.account, &name.client));
        let tree = tree.transpose()?.flatten();
        let target =
            tree.as_ref().zip(name).map_or(Ok(Target::Nobody), |(tree, name)| Target::of(tree, &name))?;
        // No password is empty, so bytes that are not text match none.
        let password = str::from_utf8(password).unwrap_or_default();
        let random = tree.as_ref().map(|tree| target.random_credential(tree, &token::hash(password)));
        let request = Request::once(deadline, bind::origin(&peer.to_string()));
        let usage = tree.as_ref().map(|tree| target.find_case(tree, password)).transpose()?.flatten();
        let by_policies =
            tree.as_ref().zip(usage).map(|(tree, usage)| usage.verdict(&tree.rows, tree.account));
        let violation = by_policies.transpose()?.and_then(|verdict| verdict.violation);

        let mut verdict = match random.transpose()?.flatten() {
            Some(credential) => Ok(credential),
            None if self.ldap.throttle.is_blocked(peer) => {
                self.counts.limited(Gate::Bind.name());
                return Err(Error::new(
                    ResultCode::BUSY,
                    "Too many failed binds from this IP address. Try again later.",
                ));
            }
            // The password is not compared, so that a denied user is not locked out either.
            None if violation.is_some() => {
                self.try_own_password(named, tree.as_ref(), &Target::Nobody, (dn, password), &request).await?
            }
            None => self.try_own_password(named, tree.as_ref(), &target, (dn, password), &request).await?,
        };
        if let (Some(tree), Ok(credential)) = (&tree, &verdict) {
            let hooks = self.run_bind_hooks(tree, credential, peer, deadline).await;
            if let Err(Failure::DeniedByHook(message)) = &hooks {
                self.record_bind(tree, &target, &Err(detail::DENIED_BY_HOOK), None, peer);
                return Err(Error::new(ResultCode::INVALID_CREDENTIALS, message.clone()));
            }
            if !hooks? {
                verdict = Err(detail::NOT_ADMITTED);
            }
        }
        if let Some(tree) = &tree {
            self.record_bind(tree, &target, &verdict, violation.as_ref(), peer);
            if let Some(usage) = usage.filter(|_| verdict.is_ok()) {
                let no_session = SessionId::new(uuid::Uuid::nil());
                self.record_decision(&tree.rows, tree.account, &usage, no_session, &origin_of(peer), None);
            }
        }
        let (Ok(credential), Some(tree)) = (verdict, tree) else {
            self.count_failure(peer, request).await;
            return Err(Error::new(ResultCode::INVALID_CREDENTIALS, ""));
        };
        let dn = if let Target::User(person) = target {
            tree.user_dn(&person.login)
        } else {
            reader_dn(&tree.base)
        };
        Ok(Bound { dn, account: tree.account, client: tree.client, credential })
    }

    /// Runs the `sign_in` hooks for a user. Returns whether the credential is still valid afterwards.
    async fn run_bind_hooks(
        &self,
        tree: &Tree,
        credential: &Credential,
        peer: IpAddr,
        deadline: Instant,
    ) -> Result<bool, Failure> {
        let (user, assurance) = match credential {
            Credential::Secret(_) => return Ok(true),
            Credential::Password(user, _) => (*user, Assurance::Password),
            Credential::AppPassword(user, id) => {
                let Some(found) = app_password::find(&tree.rows, tree.account, *user, *id)? else {
                    return Ok(false);
                };
                (*user, found.current_assurance(&tree.rows, tree.account, *user)?)
            }
        };

        let case = HookCase::new(
            Flow::Ldap,
            Some(&tree.client),
            hooks::Who::Principal(Principal::User(user), Some(assurance)),
        );
        let request = Request::once(deadline, origin_of(peer)).sent_from(Some(peer));
        if !self.run_hooks(&tree.rows, tree.account, Point::SignIn, &case, &request).await?.has_waited {
            return Ok(true);
        }

        let bound = Bound {
            dn: String::new(),
            account: tree.account,
            client: tree.client.clone(),
            credential: credential.clone(),
        };
        Ok(bound.tree(self, self.view(Consistency::Linearizable, deadline).await?)?.is_some())
    }

    /// `named` is the account in the DN. The hash takes its turn even without a tree, or the wait would show whether there is one.
    async fn try_own_password(
        self: &Arc<Self>,
        named: AccountId,
        tree: Option<&Tree>,
        target: &Target,
        (dn, text): (&str, &str),
        request: &Request,
    ) -> Result<Verdict, Failure> {
        // Every name gets the same response, or the block would show which users exist.
        self.check_not_blocked(&self.cluster.view(), named, request)?;

        let reason = match (tree, target, Password::parse(text.to_owned())) {
            (_, Target::Reader, _) => "wrong client secret",
            (_, Target::Outsider(_, reason), _) => *reason,
            (None, ..) | (_, Target::Nobody, _) => "unknown, disabled or not admitted",
            // A device that keeps sending a revoked one must not lock its user out, here or in another directory.
            _ if token::is_app_password(text) => detail::BAD_APP_PASSWORD,
            (Some(tree), ..) if tree.access.assurance > Assurance::Password => detail::NEEDS_APP_PASSWORD,
            (_, _, Err(_)) => Why::WrongPassword.text(),
            (Some(tree), Target::User(person), Ok(password)) => {
                let who = Who::Anyone(tree.account, person.user.login());
                let goal = UserBind { client: &tree.client, user: person.user.id };
                let verdict = self.sign_in_for(&who, password, &goal, request).await;
                return verdict.or_else(|failure| reason_of(failure).map(Err));
            }
        };
        self.hasher.for_account(named).verify_unknown(Password::parse(READER.to_owned())?).await?;
        let (view, refused) = (self.cluster.view(), RefusedSignIn::new(None, dn, Why::Unknown));
        reason_of(self.refuse(&view, tree.map(|tree| tree.account), refused, request).await)
            .map(|_| Err(reason))
    }

    async fn count_failure(&self, peer: IpAddr, request: Request) {
        let left = Left::default();
        // The bind has failed anyway, so it does not matter if the leader cannot count it.
        let _ = self.admit(Gate::Bind, None, &request.counted(peer, left.clone())).await;
        if let Some(used_up) = left.get().filter(|left| left.remaining == 0) {
            self.ldap.throttle.block(peer, Instant::now() + used_up.reset_after);
        }
    }

    /// The record never has the DN: a user may have typed a password in place of the name.
    fn record_bind(
        &self,
        tree: &Tree,
        target: &Target,
        verdict: &Verdict,
        violation: Option<&Violation>,
        peer: IpAddr,
    ) {
        let user = match target {
            Target::User(person) => format!(" user/{}", person.user.id),
            Target::Outsider(id, _) => format!(" user/{id}"),
            Target::Reader | Target::Nobody => String::new(),
        };
        let detail = match verdict {
            Ok(Credential::Secret(_)) => "client secret".to_owned(),
            Ok(Credential::AppPassword(_, id)) => format!("app password {id}"),
            Ok(Credential::Password(..)) => "password".to_owned(),
            Err(reason) => {
                violation.map_or_else(|| (*reason).to_owned(), |one| one.detail_at(None, &origin_of(peer)))
            }
        };
        let observation = Observation {
            trail: Trail::Checks,
            by: Actor::Anonymous,
            origin: origin_of(peer),
            action: BIND_EVENT.to_owned(),
            target: format!("client/{}{user}", tree.client),
            success: verdict.is_ok(),
            detail,
            count: 1,
            used: None,
        };
        self.observe(tree.account, observation);
    }
}

impl Goal for UserBind<'_> {
    type Reached = Verdict;

    fn wants_more(&self) -> bool {
        false
    }

    async fn reach(
        &self,
        app: &App,
        _: &View,
        (account, _): (AccountId, UserId),
        proof: Proof,
        request: &Request,
    ) -> Result<Option<Verdict>, Failure> {
        let bind = PasswordBind { client: self.client.clone(), user: self.user, proof };
        let (by, action) = (Actor::Anonymous, Action::Ldap(LdapCommand::Bind(Box::new(bind))));
        let command = Command { account, by, origin: request.origin.clone(), expect: Vec::new(), action };
        let Done { reply, view, at, .. } = app.execute(&command, request).await?;
        if let Reply::FactorNeeded { .. } = reply {
            return Ok(Some(Err(detail::MFA_NEEDS_APP_PASSWORD)));
        }
        if let Reply::SignInLocked { until } = reply {
            return Err(Failure::Locked { until });
        }
        let Some(row) = user::find(&view, account, self.user)?.filter(|_| reply == Reply::Done) else {
            return Ok(None);
        };
        let state = bind::password_state(&view, account, &row.value, self.client, at)?;
        Ok(state.map(|state| Ok(Credential::Password(self.user, state))))
    }
}

fn origin_of(peer: IpAddr) -> Origin {
    Origin { address: Some(peer.to_string()), agent: None }
}

/// The reason, if the failure says something about the credential. Others are passed on.
fn reason_of(failure: Failure) -> Result<&'static str, Failure> {
    if let Failure::Locked { .. } = failure {
        Ok(detail::LOCKED)
    } else if let Failure::PasswordExpired { .. } | Failure::DirectoryPasswordExpired(_) = failure {
        Ok(Why::PasswordExpired.text())
    } else if let Failure::Disabled = failure {
        Ok(detail::DISABLED)
    } else if matches!(&failure, Failure::Rejected(rejection) if *rejection != Rejection::Damaged) {
        Ok(Why::WrongPassword.text())
    } else {
        Err(failure)
    }
}

impl Target {
    fn of(tree: &Tree, name: &Name<'_>) -> Result<Self, Rejection> {
        if let [own] = name.path
            && own.value_of("cn").is_some_and(|value| value.eq_ignore_ascii_case(READER))
        {
            return Ok(Self::Reader);
        }
        let Some(login) = name.login() else { return Ok(Self::Nobody) };
        if let Some(person) = tree.person_named(login)? {
            return Ok(Self::User(Box::new(person)));
        }

        let Some(id) = tree.user_with(login)? else { return Ok(Self::Nobody) };
        Ok(match user::find(&tree.rows, tree.account, id)?.map(|row| row.value.status) {
            Some(UserStatus::Disabled) => Self::Outsider(id, detail::DISABLED),
            Some(UserStatus::Active) if tree.person(id)?.is_none() => {
                Self::Outsider(id, detail::NOT_ADMITTED)
            }
            Some(UserStatus::Active | UserStatus::Deleted) | None => Self::Nobody,
        })
    }

    /// What access policies judge, if there are any and a user binds with a password or a known app password.
    fn find_case<'t>(&self, tree: &'t Tree, text: &str) -> Result<Option<ClientCase<'t>>, Rejection> {
        let Self::User(person) = self else { return Ok(None) };
        if !access_policy::has_any(&tree.rows, tree.account) {
            return Ok(None);
        }

        let user = person.user.id;
        let hash = token::hash(text);
        let all = app_password::list(&tree.rows, tree.account, user)?;
        let assurance = match all.iter().find(|one| token::is_same(&one.hash, &hash)) {
            Some(found) => found.current_assurance(&tree.rows, tree.account, user)?,
            None if token::is_app_password(text) => return Ok(None),
            None => Assurance::Password,
        };
        let circumstances = Circumstances::of_bind(assurance, tree.now);
        Ok(Some(ClientCase::new(Principal::User(user), (&tree.client, &[]), circumstances)))
    }

    /// The client secret or app password with this hash, if it is valid.
    fn random_credential(&self, tree: &Tree, hash: &SecretHash) -> Result<Option<Credential>, Rejection> {
        match self {
            Self::Reader => {
                let found =
                    valid_secrets(tree)?.into_iter().find(|secret| token::is_same(&secret.hash, hash));
                Ok(found.map(|secret| Credential::Secret(secret.id)))
            }
            Self::User(person) => {
                let user = person.user.id;
                let mut all = app_password::list(&tree.rows, tree.account, user)?.into_iter();
                let Some(found) = all.find(|one| token::is_same(&one.hash, hash)) else { return Ok(None) };
                if !is_valid(tree, user, &found)? {
                    return Ok(None);
                }
                check_end_date(tree, user)?;
                Ok(Some(Credential::AppPassword(user, found.id)))
            }
            Self::Outsider(..) | Self::Nobody => Ok(None),
        }
    }
}

impl Bound {
    /// What the credential may see now, or `None` if it is no longer valid.
    pub(super) fn tree(&self, app: &App, rows: View) -> Result<Option<Tree>, Rejection> {
        let now = app.now(&rows);
        let Some(tree) = Tree::open(rows, now, self.account, &self.client)? else { return Ok(None) };
        let (user, is_valid) = match &self.credential {
            Credential::Secret(id) => {
                return Ok(valid_secrets(&tree)?.iter().any(|secret| secret.id == *id).then_some(tree));
            }
            Credential::AppPassword(user, id) => {
                let is_listed = tree.person(*user)?.is_some();
                let found = app_password::find(&tree.rows, tree.account, *user, *id)?.filter(|_| is_listed);
                let is_valid = found.map(|found| is_valid(&tree, *user, &found)).transpose()?;
                (*user, is_valid == Some(true))
            }
            Credential::Password(user, state) => {
                let person = tree.person(*user)?;
                let current = person.map(|person| {
                    bind::password_state(&tree.rows, tree.account, &person.user, &tree.client, now)
                });
                (*user, current.transpose()?.flatten().as_ref() == Some(state))
            }
        };
        if !is_valid {
            return Ok(None);
        }
        check_end_date(&tree, user)?;
        tree.seen_by(user).map(Some)
    }
}

/// An error leaves the connection bound, and counts as no failed bind.
fn check_end_date(tree: &Tree, user: UserId) -> Result<(), Rejection> {
    end_date::check(&tree.rows, tree.account, &Principal::User(user), tree.now)
}

/// The secret of a public client proves nothing. A short one from an import could be guessed, because no limit applies here.
fn valid_secrets(tree: &Tree) -> Result<Vec<ClientSecret>, Rejection> {
    let weak = imported::weak_secret(&tree.rows, tree.account, &tree.client)?;
    let mut secrets = secret::list(&tree.rows, tree.account, &tree.client)?;
    let is_confidential = tree.client_type == ClientType::Confidential;
    secrets.retain(|secret| is_confidential && secret.is_good(tree.now) && Some(secret.id) != weak);
    Ok(secrets)
}

fn is_valid(tree: &Tree, user: UserId, password: &AppPassword) -> Result<bool, Rejection> {
    let (rows, account) = (&tree.rows, tree.account);
    Ok(password.client == tree.client
        && Basis::of_app_password(rows, account, user, password)?.holds(rows, account, tree.now)?)
}
