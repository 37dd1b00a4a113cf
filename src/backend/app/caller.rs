//! Authenticates the caller of a request: checks a token against the current rows.
//!
//! A token whose session comes from an organization's provider is rejected here, for every API. Whoever runs that provider can
//! get one for any linked user. Only [`App::application_caller_in`] accepts it, for the routes of that organization.

use std::net::IpAddr;
use std::sync::Arc;

use base64::Engine;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use conclave_cluster::state::View;
use serde::Deserialize;

use super::administration::AdministrationGate;
use super::openid::token::Audience;
use super::terms::KEYSTONE;
use super::tokens::{SERVICE, subject};
use super::{AUDIENCE, App, Failure, Request};
use crate::auth::claims::Claims;
use crate::auth::token;
use crate::auth::verifier::{Expected, Presented, TokenError};
use crate::domain::account::open_account;
use crate::domain::authority::{self, permission};
use crate::domain::delegation::{self, Managed};
use crate::domain::openid::api_access::{self, ApiSession};
use crate::domain::openid::realm;
use crate::domain::organization::{self, access, confinement};
use crate::domain::principal::Standing;
use crate::domain::session::{Live, Session, TokenProfile};
use crate::domain::{
    AccountId, Action, Actor, Command, Expectation, GroupId, Noun, Principal, Rejection, SessionId,
    Timestamp, openid, operator, service, session,
};
use conclave_cluster::LogTime;

/// An authenticated caller: the token and its session were valid when the request arrived.
#[derive(Clone, Debug)]
pub struct Caller {
    account: AccountId,
    principal: Principal,
    session: SessionId,
    is_root: bool,
    name: String,
    claims: Arc<Claims>,
    /// The mark of the session, if an application acts for the user. Other callers have no limit to look up.
    mark: Option<Arc<ApiSession>>,
    /// When the token of an application was issued. Only such a token can be revoked without its session.
    issued_at: Option<Timestamp>,
    /// The organization whose provider has opened the session.
    confinement: Option<GroupId>,
    gate: Arc<AdministrationGate>,
}

/// Why a token is refused.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum BadToken {
    /// This cluster did not sign the token for this use.
    NotOurs,
    /// The token is valid, but for the API of the other profile.
    OfOtherApi,
    /// The token is genuine, but has expired.
    Expired,
    /// The token is genuine and has not expired, but its session has ended, or its owner is no longer allowed to act.
    Ended,
}

impl App {
    /// Checks an access token against the rows of `view`, which must be recent enough for the next step. The result of the
    /// signature check may come from a cache; expiry, session, principal and account are checked every time.
    ///
    /// The address of this caller is unknown. For the token that authorizes a request, use [`App::judge`].
    pub fn authenticate(&self, view: &View, token: &str) -> Result<Caller, Failure> {
        self.authenticate_as(view, TokenProfile::Native, token)
    }

    /// Like [`App::authenticate`], for the tokens of one profile. Tokens of other profiles are refused.
    pub fn authenticate_as(
        &self,
        view: &View,
        profile: TokenProfile,
        token: &str,
    ) -> Result<Caller, Failure> {
        self.judge_for(view, profile, token, None)?.map_err(|_| Rejection::Unauthenticated.into())
    }

    /// Like [`App::authenticate_as`], but also returns the reason, for surfaces that tell it to the holder of a genuine token.
    ///
    /// # Errors
    /// Only if this node cannot check the token.
    pub fn judge(
        &self,
        view: &View,
        profile: TokenProfile,
        token: &str,
        address: Option<IpAddr>,
    ) -> Result<Result<Caller, BadToken>, Failure> {
        let bad = match self.judge_for(view, profile, token, address)? {
            Ok(caller) => return caller.unconfined()?.decided(view).map(Ok),
            Err(bad) => bad,
        };
        if bad != BadToken::OfOtherApi {
            return Ok(Err(bad));
        }
        let other = match profile {
            TokenProfile::Native => TokenProfile::Keystone,
            TokenProfile::Keystone => TokenProfile::Native,
            TokenProfile::Browser | TokenProfile::OpenId => return Ok(Err(bad)),
        };
        // Only the holder of a token that is valid for the other API learns that the token belongs there.
        let is_good_there = self.judge_for(view, other, token, None)?.is_ok();
        Ok(Err(if is_good_there { bad } else { BadToken::NotOurs }))
    }

    /// Checks a token for one profile: a genuine token of any other issuer or audience is [`BadToken::OfOtherApi`].
    pub(super) fn judge_for(
        &self,
        view: &View,
        profile: TokenProfile,
        token: &str,
        address: Option<IpAddr>,
    ) -> Result<Result<Caller, BadToken>, Failure> {
        let token = Presented::from(token);
        let claimed = self.verifier.claimed_account(&token).and_then(|id| AccountId::parse(&id).ok());
        let Some(account) = claimed else { return Ok(Err(BadToken::NotOurs)) };
        let now = self.now(view);
        let keys = match self.key_set(view, account, now) {
            Ok(keys) => keys,
            Err(Failure::Rejected(Rejection::NotFound(_))) => return Ok(Err(BadToken::NotOurs)),
            Err(failure) => return Err(failure),
        };
        let (issuer, audience) = match profile {
            TokenProfile::Native => (keys.issuer(), Some(AUDIENCE)),
            // Clients of Keystone choose the audience of their tokens.
            TokenProfile::Keystone => (KEYSTONE, None),
            // Tokens of these profiles have other keys and claims.
            TokenProfile::Browser | TokenProfile::OpenId => return Ok(Err(BadToken::NotOurs)),
        };
        let expected = Expected { keys: keys.set(), issuer, audience, now: LogTime(now.0) };
        let claims = match self.verifier.verify(token, &expected) {
            Ok(claims) => claims,
            Err(error) => {
                tracing::debug!(%account, %error, "token rejected");
                return Ok(Err(match error {
                    TokenError::Expired => BadToken::Expired,
                    TokenError::NotForUs => BadToken::OfOtherApi,
                    TokenError::TooLong
                    | TokenError::Malformed
                    | TokenError::WrongKind
                    | TokenError::UnknownKey
                    | TokenError::WrongAlgorithm
                    | TokenError::BadSignature
                    | TokenError::BadClaims
                    | TokenError::NotYet => BadToken::NotOurs,
                }));
            }
        };
        let Ok(session) = claims.sid.parse() else { return Ok(Err(BadToken::NotOurs)) };
        let live = match session::live(view, account, session, now) {
            Ok(live) => live,
            Err(Rejection::Unauthenticated) => return Ok(Err(BadToken::Ended)),
            Err(rejection) => return Err(rejection.into()),
        };
        let principal = live.session.principal;
        let name = live.standing.name;
        if subject(profile, &principal, &name) != claims.sub || live.session.grant.profile != profile {
            return Ok(Err(BadToken::NotOurs));
        }
        let confinement = find_confinement(view, account, &live.session)?;
        Ok(Ok(Caller {
            account,
            principal,
            session,
            is_root: live.standing.is_root,
            name,
            claims,
            mark: None,
            issued_at: None,
            confinement,
            gate: AdministrationGate::new(account, (principal, session), confinement.is_some(), address, now),
        }))
    }

    /// The caller behind an application's token for the API of this account; `None` for all other tokens. Its claims are empty.
    ///
    /// # Errors
    /// If this node cannot check the token, or its session comes from an organization's provider.
    pub fn application_caller(
        &self,
        view: &View,
        account: AccountId,
        token: &str,
        address: Option<IpAddr>,
    ) -> Result<Option<Caller>, Failure> {
        self.find_application_caller(view, account, token, address)?.map(Caller::unconfined).transpose()
    }

    /// The same for a request about the organization with this ID or slug, whose provider may have opened the session. To such a
    /// session, no other organization exists.
    pub fn application_caller_in(
        &self,
        view: &View,
        (account, organization): (AccountId, &str),
        token: &str,
        address: Option<IpAddr>,
    ) -> Result<Option<Caller>, Failure> {
        let caller = self.find_application_caller(view, account, token, address)?;
        if let Some(own) = caller.as_ref().and_then(Caller::confinement)
            && organization::resolve(view, account, organization)?.is_none_or(|row| row.value.id != own)
        {
            return Err(Rejection::NotFound(Noun::Organization).into());
        }
        Ok(caller)
    }

    fn find_application_caller(
        &self,
        view: &View,
        account: AccountId,
        token: &str,
        address: Option<IpAddr>,
    ) -> Result<Option<Caller>, Failure> {
        let Some(good) = self.openid_access(view, account, token)? else { return Ok(None) };
        let is_for_api = matches!(&good.claims.aud, Audience::One(one) if one == api_access::AUDIENCE);
        if !is_for_api || good.claims.cnf.is_some() {
            return Ok(None);
        }
        let Live { session, standing } = good.live;
        let Some(mark) = api_access::mark_of(view, account, session.id)? else { return Ok(None) };
        let confinement = find_confinement(view, account, &session)?;
        let caller = Caller {
            account,
            principal: session.principal,
            session: session.id,
            is_root: false,
            name: standing.name,
            claims: Arc::default(),
            mark: mark.is_of_user().then(|| Arc::new(mark)),
            issued_at: Some(good.claims.made_at()),
            confinement,
            gate: AdministrationGate::new(
                account,
                (session.principal, session.id),
                confinement.is_some(),
                address,
                self.now(view),
            ),
        };
        caller.decided(view).map(Some)
    }

    /// The account whose OpenID Provider a token names as its issuer, **unverified**: use it only for
    /// [`App::application_caller`], where no path names the account.
    pub fn claimed_issuer(&self, view: &View, token: &str) -> Result<Option<AccountId>, Failure> {
        #[derive(Deserialize)]
        struct Issued {
            iss: String,
        }
        let payload = token.split('.').nth(1).and_then(|payload| URL_SAFE_NO_PAD.decode(payload).ok());
        let claims = payload.and_then(|json| serde_json::from_slice::<Issued>(&json).ok());
        let Some(Issued { iss }) = claims else { return Ok(None) };

        if let Some(account) = realm::find_account(view, realm::path_of(&iss))? {
            return Ok(Some(account));
        }
        match iss.rsplit_once("/oidc/").and_then(|(_, account)| AccountId::parse(account).ok()) {
            Some(account) => Ok(Some(account)),
            None => Ok(self.openid_base(view)?.and_then(|base| base.root)),
        }
    }

    /// The service account behind an API key that is sent with each request; `None` for the key of a directory, and for all
    /// that could not sign in. The key opens no session, and its ID stands for one in the audit log: this caller can only read.
    ///
    /// # Errors
    /// If this node cannot check the key, or an end date of the service account is being applied.
    pub fn key_caller(
        &self,
        view: &View,
        account: AccountId,
        key: &str,
        address: Option<IpAddr>,
    ) -> Result<Option<Caller>, Failure> {
        let found = service::find_key(view, account, &token::hash(key))?;
        let Some((id, key)) = found.filter(|(_, key)| key.is_good(self.now(view))) else { return Ok(None) };

        let principal = Principal::Service(id);
        let standing = match open_account(view, account).and_then(|_| principal.standing(view, account)) {
            Ok(standing) => standing,
            Err(Rejection::NotFound(_)) => return Ok(None),
            Err(rejection) => return Err(rejection.into()),
        };
        self.check_end_date(view, account, &principal)?;

        let session = SessionId::new(*key.id.uuid());
        let caller = Caller {
            account,
            principal,
            session,
            is_root: false,
            name: standing.name,
            claims: Arc::default(),
            mark: None,
            issued_at: None,
            confinement: None,
            gate: AdministrationGate::new(account, (principal, session), false, address, self.now(view)),
        };
        caller.decided(view).map(Some)
    }

    /// The user who is signed in at a browser, for actions on the hosted pages. There is no token, so the claims are empty. A
    /// page that shows anything must check [`Caller::confinement`].
    ///
    /// # Errors
    /// [`Rejection::Unauthenticated`] when the session has ended.
    pub fn browser_caller(
        &self,
        view: &View,
        account: AccountId,
        session: SessionId,
        address: Option<IpAddr>,
    ) -> Result<Caller, Failure> {
        let Live { session: browser, standing } = session::live(view, account, session, self.now(view))?;
        let Standing { name, is_root, .. } = standing;
        let confinement = find_confinement(view, account, &browser)?;
        let caller = Caller {
            account,
            principal: browser.principal,
            session,
            is_root,
            name,
            claims: Arc::default(),
            mark: None,
            issued_at: None,
            confinement,
            gate: AdministrationGate::new(
                account,
                (browser.principal, session),
                confinement.is_some(),
                address,
                self.now(view),
            ),
        };
        caller.decided(view)
    }

    /// The issuer of an account's tokens (RFC 9068). Each account has its own issuer, so that a token of one account is invalid
    /// in another.
    pub fn issuer(&self, account: AccountId) -> String {
        format!("{}:{account}", self.issuer_prefix())
    }

    /// That of the settings, unless a restore has kept the original cluster's.
    pub(super) fn issuer_prefix(&self) -> &str {
        if let Some(known) = self.issuer_prefix.get() {
            return known;
        }

        let own = &self.settings().issuer;
        let view = self.cluster.view();
        match crate::domain::restore::find_inherited_issuer(&view) {
            Ok(Some(cluster)) => self.issuer_prefix.get_or_init(|| format!("urn:conclave:{cluster}")),
            // A node that is joining has no rows yet.
            Ok(None) if view.revision() > 0 => self.issuer_prefix.get_or_init(|| own.clone()),
            Ok(None) | Err(_) => own,
        }
    }

    /// The issuer of an account's tokens of a profile.
    pub fn issuer_of(&self, profile: TokenProfile, account: AccountId) -> String {
        match profile {
            TokenProfile::Native | TokenProfile::Browser | TokenProfile::OpenId => self.issuer(account),
            TokenProfile::Keystone => KEYSTONE.to_owned(),
        }
    }
}

impl Caller {
    /// The account of the caller.
    pub const fn account(&self) -> AccountId {
        self.account
    }

    pub const fn principal(&self) -> Principal {
        self.principal
    }

    pub const fn session(&self) -> SessionId {
        self.session
    }

    /// The organization whose provider has opened the session. Such a session is good for nothing else.
    pub const fn confinement(&self) -> Option<GroupId> {
        self.confinement
    }

    /// Whether this is the root user in person, and not an application that acts for it. To authorize a request by that, also
    /// call [`Caller::must_pass_policies`].
    pub const fn is_root(&self) -> bool {
        self.is_root
    }

    /// Whether the session has ended or the token was revoked, for a request that lasts. A pending expiry stops such a
    /// request too: the client resumes it with a new one.
    pub fn is_revoked(&self, rows: &View, now: Timestamp) -> bool {
        let is_void = |issued_at| match openid::session::find(rows, self.account, self.session) {
            Ok(Some(own)) => issued_at <= own.void_until,
            Ok(None) | Err(_) => true,
        };
        session::live(rows, self.account, self.session, now).is_err() || self.issued_at.is_some_and(is_void)
    }

    /// The address of the request as access policies see it; `None` if it is unknown.
    pub fn address(&self) -> Option<IpAddr> {
        self.gate.address()
    }

    pub const fn gate(&self) -> &Arc<AdministrationGate> {
        &self.gate
    }

    /// Whether the request may use `wanted` in `rows`. Use this, not [`authority::holds`]: the token of an application has a
    /// limit, and an access policy may withhold the permission.
    pub fn holds(&self, rows: &View, wanted: &str) -> Result<bool, Rejection> {
        if permission::is_administrative(wanted) && self.is_withheld(rows)? {
            return Ok(false);
        }
        self.holds_ignoring_policies(rows, wanted)
    }

    /// Rejects a request that may not use this administrative permission.
    pub fn require(&self, rows: &View, permission: &str) -> Result<(), Rejection> {
        if self.holds(rows, permission)? {
            self.must_pass_policies(rows)
        } else {
            Err(self.explain_denial(rows, permission)?)
        }
    }

    /// The rejection for a request without a permission. It blames an access policy only if the caller has something to withhold.
    pub fn explain_denial(&self, rows: &View, permission: &str) -> Result<Rejection, Rejection> {
        if let Some(denial) = self.gate.decide(rows)?.denial
            && (self.holds_ignoring_policies(rows, permission) == Ok(true)
                || self.managed_ignoring_policies(rows)?.replaces_for_some(permission))
        {
            return Ok(denial);
        }
        Ok(Rejection::Forbidden(permission.to_owned()))
    }

    /// The roles and groups that the request may manage.
    pub fn managed(&self, rows: &View) -> Result<Managed, Rejection> {
        if self.is_withheld(rows)? { Ok(Managed::default()) } else { self.managed_ignoring_policies(rows) }
    }

    /// Whether an access policy withholds all administrative rights, whether the caller has any or not.
    pub fn is_withheld(&self, rows: &View) -> Result<bool, Rejection> {
        Ok(self.gate.decide(rows)?.denial.is_some())
    }

    /// Applies the access policies to the use of an administrative right, such as that of the root user or of an operator.
    pub fn must_pass_policies(&self, rows: &View) -> Result<(), Rejection> {
        self.gate.pass(rows)
    }

    /// The same for a request that may use any right. It accepts a caller who has none.
    pub fn must_pass_policies_if_administrator(&self, rows: &View) -> Result<(), Rejection> {
        let decision = self.gate.decide(rows)?;
        let is_affected = decision.denial.is_some() || decision.is_reported;
        if is_affected && self.is_administrator(rows)? { self.must_pass_policies(rows) } else { Ok(()) }
    }

    /// For links to the console, which explains the policy. It authorizes nothing.
    pub fn holds_ignoring_policies(&self, rows: &View, permission: &str) -> Result<bool, Rejection> {
        Ok(self.allows(rows, permission)?
            && authority::holds(rows, self.account, &self.principal, permission)?)
    }

    /// As [`Caller::holds_ignoring_policies`].
    pub fn managed_ignoring_policies(&self, rows: &View) -> Result<Managed, Rejection> {
        if !self.allows(rows, permission::EVERYTHING)? {
            return Ok(Managed::default());
        }
        delegation::of_principal(rows, self.account, &self.principal)
    }

    /// The caller as `apply` would find it in these rows.
    pub fn look_up(&self, rows: &View, now: Timestamp) -> Result<authority::Caller, Rejection> {
        let mut found = authority::caller(rows, self.account, &self.actor(), self.address(), now)?;
        // The rows of a retry may be older than a policy.
        if let authority::Caller::SignedIn { withheld, .. } = &mut found {
            *withheld = self.gate.decide(rows)?.denial;
        }
        Ok(found)
    }

    /// Decides by the rows that have authenticated the caller, before anything can ask with older ones.
    fn decided(self, view: &View) -> Result<Self, Failure> {
        self.gate.decide(view)?;
        Ok(self)
    }

    fn unconfined(self) -> Result<Self, Failure> {
        if self.confinement.is_none() { Ok(self) } else { Err(confinement::denial().into()) }
    }

    fn is_administrator(&self, rows: &View) -> Result<bool, Rejection> {
        let managed = self.managed_ignoring_policies(rows)?;
        for one in permission::ALL {
            if managed.replaces_for_some(one) || self.holds_ignoring_policies(rows, one)? {
                return Ok(true);
            }
        }
        Ok(operator::rights_in(rows, self.account, &self.principal, self.session)?.is_some())
    }

    fn allows(&self, rows: &View, permission: &str) -> Result<bool, Rejection> {
        let Some(mark) = &self.mark else { return Ok(true) };
        Ok(mark.limit(rows, self.account, self.session)?.is_none_or(|limit| limit.covers(permission)))
    }

    /// Rejects an application that acts for the user. The log does that too, but only after a password or code was compared.
    pub fn must_act_in_person(&self) -> Result<(), Rejection> {
        if self.mark.is_none() { Ok(()) } else { Err(api_access::not_in_person()) }
    }

    /// The caller, as audit records and commands name it.
    pub const fn actor(&self) -> Actor {
        Actor::SignedIn { principal: self.principal, session: self.session }
    }

    /// The account and the actor of the caller.
    pub const fn asks(&self) -> (AccountId, Actor) {
        (self.account, self.actor())
    }

    /// The name with which the caller signs in.
    pub fn name(&self) -> &str {
        &self.name
    }

    /// The claims of the caller's token.
    pub fn claims(&self) -> &Claims {
        &self.claims
    }

    /// Whether the token is one that a Keystone client received for its own secret.
    pub fn is_client(&self) -> bool {
        self.claims.token_type.as_deref() == Some(SERVICE)
    }

    /// Refuses a caller of another account as if that account did not exist. A different answer would reveal which accounts
    /// exist.
    pub fn must_be_of(&self, account: AccountId) -> Result<(), Failure> {
        if self.account == account { Ok(()) } else { Err(Rejection::NotFound(Noun::Account).into()) }
    }

    /// Creates a command on behalf of the caller.
    pub fn command(&self, request: &Request, expect: Vec<Expectation>, action: Action) -> Command {
        let by = self.actor();
        Command { account: self.account, by, origin: request.origin.clone(), expect, action }
    }
}

/// Most sessions come from no provider, and cost no lookup.
fn find_confinement(
    view: &View,
    account: AccountId,
    session: &Session,
) -> Result<Option<GroupId>, Rejection> {
    if session.method.via().is_none() { Ok(None) } else { access::confinement(view, account, session.id) }
}
