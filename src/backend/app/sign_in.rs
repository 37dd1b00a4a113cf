//! Sign-in with a password or an API key.
//!
//! Whatever is wrong (account, name, password, a disabled user), the response is the same and costs the same work: an unknown
//! name also costs a hash and an entry in the log.
//!
//! # Why a refusal is a command
//! Each attempt is counted in the log before its reply is sent, so failed sign-ins are limited for the whole cluster, not
//! for each node: see [`crate::domain::lockout`].

use std::borrow::Cow;
use std::sync::Arc;
use std::time::Duration;

use conclave_cluster::state::View;
use serde::{Deserialize, Serialize};

use super::admit::Tried;
use super::factors::Flow;
use super::ldap_source::Verdict;
use super::password_source::Migration;
use super::system::by_system;
use super::terms::{Terms, grant};
use super::tokens::{Tokens, opened};
use super::{App, Failure, Renewal, Request, refresh};
use crate::auth::hasher::{Checked, Hasher};
use crate::auth::password::Password;
use crate::auth::token;
use crate::domain::alert::block;
use crate::domain::directory::ldap::{self, LdapProof};
use crate::domain::federation::{Step, provider};
use crate::domain::level::{DIRECTORY_PASSWORDS, ORDINARY_LIFE};
use crate::domain::lockout::{RefusedSignIn, Why};
use crate::domain::openid::OpenIdCommand;
use crate::domain::session::{First, NewRefresh, NewSession, Proof, TokenProfile};
use crate::domain::user::UserStatus;
use crate::domain::{
    AccountId, Action, Actor, Command, Email, Expectation, Lifetime, PasswordHash, Principal, Rejection,
    Reply, Resource, ServiceId, SessionId, Stored, UserId, account, password_source, service, settings, user,
};
use crate::leader::Gate;
use crate::rate::{Allowance, Exceeded};
use crate::replica::Consistency;

/// The kind of refresh token that a sign-in issues.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum RefreshStyle {
    /// Valid until its session ends, as in KatamariIAM.
    Fixed,
    /// Valid once (RFC 9700).
    Rotating,
}

/// The user who signs in.
#[derive(Clone, Debug)]
pub enum Who {
    /// The root user with that e-mail address, of any account.
    Root(Email),
    /// The user of an account with that name or e-mail address, root or not.
    Anyone(AccountId, String),
    /// As `Anyone`, but not the root user.
    NotRoot(AccountId, String),
}

/// Number of tries if the password changes during the sign-in.
const ATTEMPTS: u32 = 3;
/// The step of a request that records a refusal; the steps before it are tries to open a session.
pub(super) const REFUSAL: u32 = 100;

/// The principal that signs in, its proof, and the terms.
pub(super) struct Opening<'o> {
    pub(super) principal: Principal,
    pub(super) proof: Proof,
    pub(super) terms: &'o Terms,
    /// The session that a sign-in with two steps has named in its first step.
    pub(super) session: Option<SessionId>,
}

/// What a correct password is for: a session on these [`Terms`], or an LDAP bind.
pub(super) trait Goal: Sync {
    type Reached: Send;

    /// As [`Terms::wants_more`].
    fn wants_more(&self) -> bool;

    /// Lets the log decide about the proof. `None` if it is rejected because of a lockout.
    fn reach(
        &self,
        app: &App,
        view: &View,
        user: (AccountId, UserId),
        proof: Proof,
        request: &Request,
    ) -> impl Future<Output = Result<Option<Self::Reached>, Failure>> + Send;
}

impl Goal for Terms {
    type Reached = Tokens;

    fn wants_more(&self) -> bool {
        self.wants_more
    }

    async fn reach(
        &self,
        app: &App,
        view: &View,
        (account, user): (AccountId, UserId),
        proof: Proof,
        request: &Request,
    ) -> Result<Option<Tokens>, Failure> {
        let opening = Opening { principal: Principal::User(user), proof, terms: self, session: None };
        app.open_session(view, account, opening, request).await
    }
}

impl App {
    /// Checks a password and opens a session.
    ///
    /// # Errors
    /// [`Rejection::BadCredentials`] for every fault of the credentials; [`Failure::Disabled`], [`Failure::PasswordExpired`],
    /// [`Failure::Locked`] and [`Failure::FactorNeeded`] only if the password is correct; [`Failure::Limited`] beyond
    /// `rate_limit_login`.
    pub async fn sign_in(
        self: &Arc<Self>,
        who: &Who,
        password: Password,
        terms: &Terms,
        request: &Request,
    ) -> Result<Tokens, Failure> {
        self.admit_sign_in(terms.gate(), who, request).await?;
        let tokens = self.try_password(who, password, terms, Purpose::Stay, request).await;
        self.counts.tried(&tokens);
        tokens
    }

    /// Like [`App::sign_in`], for a caller that has made a linearizable or leased read for this request. It saves a trip
    /// to a quorum. A leased read is not enough if the account [`forwards_passwords`].
    pub async fn sign_in_after_read(
        self: &Arc<Self>,
        who: &Who,
        password: Password,
        terms: &Terms,
        request: &Request,
    ) -> Result<Tokens, Failure> {
        self.admit_sign_in(terms.gate(), who, request).await?;
        let tokens = self.try_password(who, password, terms, Purpose::StayAfterRead, request).await;
        self.counts.tried(&tokens);
        tokens
    }

    /// Like [`App::sign_in`], but only for a change of that password, which may have expired. No client sees the token, which
    /// is valid for a minute.
    pub(super) async fn sign_in_to_change(
        self: &Arc<Self>,
        who: &Who,
        password: Password,
        gate: Gate,
        request: &Request,
    ) -> Result<Tokens, Failure> {
        self.admit_sign_in(gate, who, request).await?;
        let terms = Terms { access: Lifetime::from_secs(60), ..self.native_key_terms() };
        let tokens = self.try_password(who, password, &terms, Purpose::Change, request).await;
        self.counts.guessed(&tokens);
        tokens
    }

    /// Like [`App::sign_in`], for another goal than a session. The caller limits the attempts.
    pub(super) async fn sign_in_for<G: Goal>(
        self: &Arc<Self>,
        who: &Who,
        password: Password,
        goal: &G,
        request: &Request,
    ) -> Result<G::Reached, Failure> {
        let reached = self.try_password(who, password, goal, Purpose::Stay, request).await;
        self.counts.guessed(&reached);
        reached
    }

    async fn try_password<G: Goal>(
        self: &Arc<Self>,
        who: &Who,
        password: Password,
        goal: &G,
        purpose: Purpose,
        request: &Request,
    ) -> Result<G::Reached, Failure> {
        let mut who = Cow::Borrowed(who);
        for attempt in 0..ATTEMPTS {
            let view = match purpose {
                Purpose::StayAfterRead if attempt == 0 => self.cluster.view(),
                Purpose::Stay | Purpose::StayAfterRead => {
                    self.view(Consistency::Linearizable, request.deadline).await?
                }
                // A retry contains the password that its first try has replaced.
                Purpose::Change => self.rows_for(request).await?,
            };

            let Some(found) = self.find_unless_blocked(&view, &who, request)? else {
                match self.ask_other_sources(&view, &who, &password, purpose, request).await? {
                    OtherSource::Migrated => {}
                    OtherSource::LocalLogin(local) => who = Cow::Owned(local),
                    // Only the directory changes a password that is still valid.
                    OtherSource::Ldap(_) if purpose == Purpose::Change => {
                        return Err(Rejection::ManagedElsewhere.into());
                    }
                    OtherSource::Ldap(proof) => return self.reach_by_ldap(&who, proof, goal, request).await,
                    OtherSource::ExpiredLdap(proof) => {
                        return self.reach_by_ldap(&who, proof, goal, &request.attempt(attempt)).await;
                    }
                }
                continue;
            };
            let needs_rehash = self.verify_login(&view, &who, &found, &password, purpose, request).await?;

            let opened = self.reach_by_password(&view, &found, goal, &request.attempt(attempt)).await;
            match &opened {
                // The password row has changed in the meantime: by a rehash of another sign-in, or by a new password.
                Err(Failure::Rejected(Rejection::BadCredentials)) if attempt + 1 < ATTEMPTS => continue,
                Ok(Some(_)) | Err(Failure::FactorNeeded(_)) => {
                    // Nodes of the previous release do not know the current form of hashed passwords.
                    let all_know_it = self.level().is_ok_and(|level| level >= ORDINARY_LIFE);
                    if needs_rehash && all_know_it && purpose != Purpose::Change {
                        self.rehash(found.account, found.user, found.stored.revision, password, request);
                    }
                }
                Ok(None) | Err(_) => {}
            }
            return opened?.ok_or_else(|| Rejection::BadCredentials.into());
        }
        Err(Rejection::BadCredentials.into())
    }

    /// No password from a blocked IP address is checked or counted. Without an account in the request, the block would reveal where
    /// the login belongs, so that login is unknown instead.
    fn find_unless_blocked(
        &self,
        view: &View,
        who: &Who,
        request: &Request,
    ) -> Result<Option<LoginMatch>, Failure> {
        if let Some(account) = who.account() {
            self.check_not_blocked(view, account, request)?;
            return Ok(find(view, who)?);
        }
        Ok(find(view, who)?.filter(|found| self.check_not_blocked(view, found.account, request).is_ok()))
    }

    pub(super) fn check_not_blocked(
        &self,
        view: &View,
        account: AccountId,
        request: &Request,
    ) -> Result<(), Failure> {
        let now = self.now(view);
        let Some(block) = block::find_for(view, account, &request.origin, now)? else { return Ok(()) };

        let retry_after = Duration::from_millis(block.expires_at.0.saturating_sub(now.0));
        let allowance = Allowance { limit: 0, remaining: 0, reset_after: retry_after };
        Err(Exceeded { allowance, retry_after }.into())
    }

    /// Asks the password source and then LDAP about a login that has no password here. Records a failed sign-in.
    async fn ask_other_sources(
        &self,
        view: &View,
        who: &Who,
        password: &Password,
        purpose: Purpose,
        request: &Request,
    ) -> Result<OtherSource, Failure> {
        let mut renewal = Renewal::Elsewhere(None);
        let (user, why) = match self.ask_password_source(view, who, password, request).await? {
            Migration::Accepted => return Ok(OtherSource::Migrated),
            Migration::Denied(user) => (Some(user), Why::WrongPassword),
            Migration::NotAsked => {
                let denied = match self.ask_ldap(view, who, password, request).await? {
                    Verdict::Unknown => (None, Why::Unknown),
                    Verdict::Disabled(user) => (Some(user), Why::Disabled),
                    Verdict::Denied(user, restriction) if self.level()? >= DIRECTORY_PASSWORDS => {
                        (user, Why::Directory(restriction))
                    }
                    Verdict::Wrong(user) | Verdict::Denied(user, _) => (user, Why::WrongPassword),
                    Verdict::Expired(user, url) => {
                        renewal = Renewal::Elsewhere(url);
                        (user, Why::PasswordExpired)
                    }
                    Verdict::Changeable(proof) if purpose == Purpose::Change => {
                        return Ok(OtherSource::ExpiredLdap(proof));
                    }
                    Verdict::Changeable(proof) => {
                        renewal = Renewal::Here(who.account().ok_or(Rejection::BadCredentials)?);
                        (Some(proof.user), Why::PasswordExpired)
                    }
                    Verdict::Right(proof) => return Ok(OtherSource::Ldap(proof)),
                    Verdict::Local(login) => {
                        let account = who.account().ok_or(Rejection::BadCredentials)?;
                        return Ok(OtherSource::LocalLogin(Who::NotRoot(account, login)));
                    }
                };
                self.hasher_for(who).verify_unknown(password.clone()).await?;
                denied
            }
        };

        let refused = RefusedSignIn::new(user, who.login(), why);
        if let (Some(account), Why::Unknown) = (who.account(), refused.why) {
            self.record_unusable_password(view, account, who.login(), request)?;
        }
        let failure = self.refuse(view, who.account(), refused, request).await;
        let is_expired = matches!(failure, Failure::PasswordExpired { .. });
        Err(if is_expired { Failure::DirectoryPasswordExpired(renewal) } else { failure })
    }

    /// Verifies the password, and that the user may sign in with it. Returns whether its hash is outdated, or records a failed
    /// sign-in.
    async fn verify_login(
        &self,
        view: &View,
        who: &Who,
        found: &LoginMatch,
        password: &Password,
        purpose: Purpose,
        request: &Request,
    ) -> Result<bool, Failure> {
        let stored = &found.stored.value;
        let hasher = self.hasher_for(who);

        let why =
            match self.verify_password_with(&hasher, view, found.account, password, &stored.hash).await? {
                Checked::Wrong => Why::WrongPassword,
                Checked::Right { .. } if !found.is_active => Why::Disabled,
                Checked::Right { needs_rehash } => {
                    let policy = settings::of(view, found.account)?.passwords;
                    if purpose == Purpose::Change || !policy.has_expired(stored.set_at, self.now(view)) {
                        return Ok(needs_rehash);
                    }
                    Why::PasswordExpired
                }
            };

        let refused = RefusedSignIn::new(Some(found.user), who.login(), why);
        Err(self.refuse(view, Some(found.account), refused, request).await)
    }

    fn hasher_for(&self, who: &Who) -> Hasher {
        self.hasher.for_account(who.account().unwrap_or(AccountId::CLUSTER))
    }

    /// Opens the session, or reaches another goal, with a verified password.
    async fn reach_by_password<G: Goal>(
        &self,
        view: &View,
        found: &LoginMatch,
        goal: &G,
        request: &Request,
    ) -> Result<Option<G::Reached>, Failure> {
        let user = found.user;
        let revision = found.stored.revision;
        let proof = if goal.wants_more() {
            Proof::PasswordAndMore { user, revision }
        } else {
            Proof::Password { user, revision }
        };

        goal.reach(self, view, (found.account, user), proof, request).await
    }

    /// Goes on with a password that an LDAP server has accepted.
    async fn reach_by_ldap<G: Goal>(
        &self,
        who: &Who,
        proof: LdapProof,
        goal: &G,
        request: &Request,
    ) -> Result<G::Reached, Failure> {
        let user = (who.account().ok_or(Rejection::BadCredentials)?, proof.user);
        let proof = Proof::Ldap(LdapProof { wants_more: goal.wants_more(), ..proof });
        // The user may be newer than the rows with which the sign-in began.
        let view = self.cluster.view();
        let reached = Box::pin(goal.reach(self, &view, user, proof, request)).await?;
        reached.ok_or_else(|| Rejection::BadCredentials.into())
    }

    /// Refuses a login that cannot exist, with as much work as for an existing one: the duration reveals nothing.
    ///
    /// # Errors
    /// Always; [`Rejection::BadCredentials`] unless the work itself fails.
    pub async fn sign_in_nobody(&self, password: Password, request: &Request) -> Result<Tokens, Failure> {
        self.admit(Gate::SignIn, None, request).await?;
        let refused = match self.hasher.verify_unknown(password).await {
            Ok(_) => {
                let view = self.view(Consistency::Linearizable, request.deadline).await?;
                self.refuse(&view, None, RefusedSignIn::new(None, "", Why::Unknown), request).await
            }
            Err(error) => error.into(),
        };
        let refused = Err(refused);
        self.counts.tried(&refused);
        refused
    }

    /// Checks an API key and opens a session without a refresh token. If the client sends a `name`, it must be that of the
    /// key's service account.
    ///
    /// # Errors
    /// [`Rejection::BadCredentials`] for every fault of the credentials; [`Failure::Disabled`] only if the key is correct.
    pub async fn sign_in_with_key(
        &self,
        account: AccountId,
        name: Option<&str>,
        key: &str,
        terms: &Terms,
        request: &Request,
    ) -> Result<Tokens, Failure> {
        let tried = name.map(|login| Tried { account: Some(account), login });
        self.admit(Gate::Service, tried, request).await?;
        let tokens = self.try_key(account, name, key, terms, request).await;
        self.counts.tried(&tokens);
        tokens
    }

    async fn try_key(
        &self,
        account: AccountId,
        name: Option<&str>,
        key: &str,
        terms: &Terms,
        request: &Request,
    ) -> Result<Tokens, Failure> {
        let view = self.view(Consistency::Linearizable, request.deadline).await?;
        let login = name.unwrap_or_default();
        let Some(id) = self.owner_of_key(&view, account, name, key, terms.profile)? else {
            let refused = RefusedSignIn::new(None, login, Why::WrongKey);
            return Err(self.refuse(&view, Some(account), refused, request).await);
        };
        let is_active = service::find(&view, account, id)?.is_some_and(|row| row.value.is_active);
        if !is_active {
            let refused = RefusedSignIn::new(None, login, Why::Disabled);
            self.refuse(&view, Some(account), refused, request).await;
            return Err(Failure::Disabled);
        }
        let proof = Proof::ApiKey { hash: token::hash(key) };
        let opening = Opening { principal: Principal::Service(id), proof, terms, session: None };
        let opened = self.open_session(&view, account, opening, request).await?;
        opened.ok_or_else(|| Rejection::BadCredentials.into())
    }

    /// The service account that signs in with that key, if the key is valid.
    fn owner_of_key(
        &self,
        view: &View,
        account: AccountId,
        name: Option<&str>,
        key: &str,
        profile: TokenProfile,
    ) -> Result<Option<ServiceId>, Failure> {
        // The name becomes the `sub` of a token of that profile. For users, the `sub` is their id.
        if profile == TokenProfile::Keystone && name.is_some_and(|name| name.parse::<UserId>().is_ok()) {
            return Ok(None);
        }
        let named = name.map(|name| service::find_by_name(view, account, name)).transpose()?;
        let found = service::find_key(view, account, &token::hash(key))?;
        let good = found.filter(|(_, key)| key.is_good(self.now(view))).map(|(id, _)| id);
        Ok(good.filter(|id| named.is_none_or(|named| named == Some(*id))))
    }

    /// Checks the secret of a client that sends a request without a session. `None` if it is wrong: then call
    /// [`App::reject_client`].
    pub fn check_client(
        &self,
        view: &View,
        account: AccountId,
        name: &str,
        secret: &str,
    ) -> Result<Option<ServiceId>, Failure> {
        let Some(id) = self.owner_of_key(view, account, Some(name), secret, TokenProfile::Keystone)? else {
            return Ok(None);
        };
        let is_active = service::find(view, account, id)?.is_some_and(|row| row.value.is_active);
        if !is_active {
            return Err(Failure::Disabled);
        }
        self.check_end_date(view, account, &Principal::Service(id))?;
        Ok(Some(id))
    }

    /// Counts a wrong secret against the limit. Right ones do not count: a resource server may send its secret for every
    /// request that it gets.
    pub async fn reject_client(&self, account: AccountId, name: &str, request: &Request) -> Failure {
        let tried = Tried { account: Some(account), login: name };
        let admitted = self.admit(Gate::Service, Some(tried), request).await;
        admitted.err().unwrap_or_else(|| Rejection::BadCredentials.into())
    }

    /// Opens a session; `None` if the log refuses it because of a lock. The caller does not try again then: that would take
    /// longer than for a wrong password, and so reveal that this one is correct.
    pub(super) async fn open_session(
        &self,
        view: &View,
        account: AccountId,
        opening: Opening<'_>,
        request: &Request,
    ) -> Result<Option<Tokens>, Failure> {
        let Opening { principal, proof, terms, session } = opening;
        if let Principal::User(user) = principal
            && begins_without_password(&proof)
        {
            Box::pin(self.check_ldap_entry(view, (account, user), request)).await?;
        }
        let (first, assertion) = if let Proof::Provider(shown) = &proof {
            (First::Provider, Some(Box::new(shown.assertion.clone())))
        } else if matches!(proof, Proof::MailCode { .. }) {
            (First::MailCode, None)
        } else if matches!(proof, Proof::Ldap(_)) {
            (First::Ldap, None)
        } else {
            (First::Password, None)
        };
        let mut mint = self.mint(request)?;
        let drawn = SessionId::new(mint.session_id()?);
        let id = session.unwrap_or(drawn);
        let token = terms.refresh.map(|_| mint.refresh_token()).transpose()?;
        let refresh = match (terms.refresh, &token) {
            (Some(style), Some(token)) => refresh::first(view, style, token.expose())?,
            (None, _) | (_, None) => NewRefresh::None,
        };
        let grant = grant(view, account, &principal, terms)?;
        // A session without a refresh token lasts as long as its one access token.
        let lifetime = if terms.refresh.is_some() { terms.session } else { grant.access };
        let new = NewSession { id, proof, refresh, lifetime, grant };
        let action = match terms.before {
            Some(before) => Action::OpenId(OpenIdCommand::SignInBrowser { before, new }),
            None => Action::OpenSession(new),
        };
        let by = Actor::Anonymous;
        let command = Command { account, by, origin: request.origin.clone(), expect: Vec::new(), action };
        let done = self.execute(&command, request).await?;
        if matches!(done.reply, Reply::SignInRefused { .. }) {
            return Ok(None);
        }
        if let Reply::FactorNeeded { user, epoch } = done.reply {
            let (terms, proven_at) = (terms.clone(), done.at);
            let (new_password, new_totp, mail) = (None, None, None);
            let flow = Flow {
                session: id,
                user,
                epoch,
                proven_at,
                terms,
                new_password,
                new_totp,
                first,
                mail,
                assertion,
                ldap_change: None,
            };
            return Err(self.factor_needed(&done.view, account, &flow));
        }
        let session = opened(&done, account)?;
        if terms.profile == TokenProfile::Browser {
            return Ok(Some(Tokens::of_browser(account, session, token, done.revision)));
        }
        self.issue(&done.view, account, session, None, done.at, token, &mut mint).map(Some)
    }

    /// Keys the hash of the login. It may be a password in the wrong field, which readers of the audit log could guess offline.
    pub(super) fn conceal_login(&self, account: AccountId, mut refused: RefusedSignIn) -> RefusedSignIn {
        let text = format!("\0login {}", u64::from_be_bytes(refused.login));
        let keyed = self.fingerprint(account, &text).unwrap_or_default();
        refused.login.copy_from_slice(&keyed[..8]);
        refused
    }

    /// Records a refusal, and returns what the client may learn about it. If the account does not exist, the refusal is
    /// recorded in the cluster's own trail.
    pub(super) async fn refuse(
        &self,
        view: &View,
        account: Option<AccountId>,
        refused: RefusedSignIn,
        request: &Request,
    ) -> Failure {
        let why = refused.why;
        let account = match account.map(|id| account::find(view, id).map(|found| found.map(|_| id))) {
            Some(Ok(Some(id))) => id,
            Some(Ok(None)) | None => AccountId::CLUSTER,
            Some(Err(rejection)) => return rejection.into(),
        };
        let action = Action::RefuseSignIn(self.conceal_login(account, refused));
        let by = Actor::Anonymous;
        let command = Command { account, by, origin: request.origin.clone(), expect: Vec::new(), action };
        match self.execute(&command, &request.attempt(REFUSAL)).await {
            Ok(done) => match done.reply {
                Reply::SignInLocked { until } => Failure::Locked { until },
                Reply::SignInRefused { locked_until: None } if why == Why::Disabled => Failure::Disabled,
                Reply::SignInRefused { locked_until: None } if why == Why::PasswordExpired => {
                    Failure::PasswordExpired { account }
                }
                Reply::Done
                | Reply::Changed(_)
                | Reply::SessionOpened { .. }
                | Reply::ReuseEndedSession { .. }
                | Reply::FactorNeeded { .. }
                | Reply::TooManyGuesses { .. }
                | Reply::SignInRefused { .. } => match why {
                    Why::BadRefreshToken => Rejection::BadRefreshToken.into(),
                    Why::WrongPassword
                    | Why::Unknown
                    | Why::Disabled
                    | Why::WrongKey
                    | Why::PasswordExpired
                    | Why::Directory(_)
                    | Why::WrongMailCode(_) => Rejection::BadCredentials.into(),
                },
            },
            Err(failure) => failure,
        }
    }

    /// Hashes the same password with newer parameters, in the background: the sign-in does not wait for it, and if it fails,
    /// the next one tries again.
    fn rehash(
        self: &Arc<Self>,
        account: AccountId,
        id: UserId,
        revision: u64,
        password: Password,
        from: &Request,
    ) {
        let app = Arc::clone(self);
        let request = Request::once(from.deadline, from.origin.clone());
        tokio::spawn(async move {
            let Ok(phc) = app.hasher.for_account(account).hash(password).await else { return };
            let action = Action::RehashPassword { user: id, password: PasswordHash::new(phc) };
            let expect = vec![Expectation { resource: Resource::Password(id), revision }];
            let command = Command { expect, ..by_system(account, action, &request) };
            if let Err(failure) = app.execute(&command, &request).await {
                tracing::debug!(%account, %failure, "a password hash keeps its old parameters for now");
            }
        });
    }
}

/// The purpose of a sign-in with a password.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Purpose {
    Stay,
    /// The same, and the rows of this node are known to be fresh.
    StayAfterRead,
    /// To change this password.
    Change,
}

/// How a sign-in continues whose login has no password here.
enum OtherSource {
    /// The password source has accepted the password, which is stored now.
    Migrated,
    /// The login is the LDAP name of this user, who has a password here.
    LocalLogin(Who),
    Ldap(LdapProof),
    /// Only for [`Purpose::Change`].
    ExpiredLdap(LdapProof),
}

/// The user of a login, with the password.
struct LoginMatch {
    account: AccountId,
    user: UserId,
    stored: Stored<user::Password>,
    is_active: bool,
}

impl Who {
    fn account(&self) -> Option<AccountId> {
        match self {
            Self::Root(_) => None,
            Self::Anyone(account, _) | Self::NotRoot(account, _) => Some(*account),
        }
    }

    fn login(&self) -> &str {
        match self {
            Self::Root(email) => email.as_str(),
            Self::Anyone(_, login) | Self::NotRoot(_, login) => login,
        }
    }
}

/// Whether a sign-in may send its password to a password source or an LDAP server. A lockout must prevent that, and a leased
/// view can lack it. This deliberately ignores the login: a further round trip would reveal which users exist.
pub fn forwards_passwords(view: &View, account: AccountId) -> Result<bool, Rejection> {
    let providers = provider::list(view, account)?;
    let has_ldap = providers.iter().any(|row| row.value.is_enabled && row.value.ldap().is_some());
    Ok(has_ldap || password_source::find(view, account)?.is_some())
}

/// Whether this is the first step of a user's sign-in, and no password.
fn begins_without_password(proof: &Proof) -> bool {
    matches!(proof, Proof::Passkey { .. } | Proof::MailCode { .. })
        || matches!(proof, Proof::Provider(shown) if matches!(shown.step, Step::Callback { .. }))
}

/// The user and the password. The status of the user is checked after the password, so that the duration of a refusal reveals
/// nothing.
fn find(view: &View, who: &Who) -> Result<Option<LoginMatch>, Rejection> {
    let (account, id) = match who {
        Who::Root(email) => match account::find_by_root_email(view, email)? {
            Some(account) => (account, account::find(view, account)?.and_then(|row| row.value.root())),
            None => return Ok(None),
        },
        Who::Anyone(account, login) | Who::NotRoot(account, login) => {
            (*account, user::find_by_login(view, *account, login)?)
        }
    };
    let Some(user) = id else { return Ok(None) };
    let Some(row) = user::find(view, account, user)? else { return Ok(None) };
    let is_meant = row.value.status != UserStatus::Deleted
        && !(row.value.is_root && matches!(who, Who::NotRoot(..)))
        && account::open_account(view, account).is_ok()
        && !crate::domain::federation::exclusive::applies_to(view, account, user)?
        && ldap::password_holder(view, account, user)?.is_none();
    let password = user::find_password(view, account, user)?;
    Ok(password.filter(|_| is_meant).map(|stored| LoginMatch {
        account,
        user,
        stored,
        is_active: row.value.is_active(),
    }))
}
