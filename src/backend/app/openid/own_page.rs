//! The sealed values of a sign-in on an [application's own page](crate::domain::openid::own_page): the handle of its request,
//! and the link that continues it.
//!
//! # Why neither is stored
//! The ID of a request is that of the browser session which it opens, and each session can be opened only once.

use conclave_cluster::state::View;
use serde::{Deserialize, Serialize};

use super::request::AuthorizationRequest;
use crate::app::sign_in::Opening;
use crate::app::terms::Terms;
use crate::app::tokens::Tokens;
use crate::app::{App, Caller, Failure, Request};
use crate::auth::mint::Mint;
use crate::auth::sealed_value::{self, Purpose};
use crate::auth::token;
use crate::domain::openid::assurance::Assurance;
use crate::domain::openid::client::{self, ClientId};
use crate::domain::openid::own_page;
use crate::domain::session::{self, Proof};
use crate::domain::{AccountId, Lifetime, Principal, Rejection, SecretHash, SessionId, Timestamp, UserId};

/// What the page may know of an authorization request. The request itself waits in a cookie of its browser.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct SignInRequest {
    pub id: SessionId,
    pub client: ClientId,
    /// The hash of that cookie.
    cookie: SecretHash,
    pub login_hint: Option<String>,
    pub language: String,
    pub is_sign_up: bool,
    wants_mfa: bool,
    /// Whether a remembered device may replace the second factor.
    pub takes_device: bool,
    /// Of the page's session, and so the highest age of the sign-in when the browser continues.
    session: Lifetime,
    expires_at: Timestamp,
}

/// The content of `continue_url`.
#[derive(Serialize, Deserialize)]
pub struct Continuation {
    pub request: SignInRequest,
    pub keeps_signed_in: bool,
    user: UserId,
    session: SessionId,
    expires_at: Timestamp,
}

const CONTINUATION_LIFETIME: Lifetime = Lifetime::from_secs(60);
const PAGE_SESSION: Lifetime = Lifetime::from_secs(600);
/// A handle travels in URLs. No login is longer.
const MAX_HINT_BYTES: usize = 254;

impl SignInRequest {
    pub const LIFETIME: Lifetime = Lifetime::from_secs(3_600);

    /// `cookie` is the sealed request.
    pub fn new(
        (authorization, cookie): (&AuthorizationRequest, &str),
        client: &ClientId,
        language: &str,
        is_sign_up: bool,
    ) -> Result<Self, Failure> {
        let wants_mfa = authorization.acr > Some(Assurance::Password);
        Ok(Self {
            id: SessionId::new(Mint::random().session_id()?),
            client: client.clone(),
            cookie: token::hash(cookie),
            login_hint: authorization.login_hint.clone().filter(|hint| hint.len() <= MAX_HINT_BYTES),
            language: language.to_owned(),
            is_sign_up,
            wants_mfa,
            takes_device: !wants_mfa && !authorization.wants_sign_in && authorization.max_age.is_none(),
            session: authorization.max_age.map_or(PAGE_SESSION, |age| {
                Lifetime::from_secs(age.clamp(CONTINUATION_LIFETIME.seconds(), PAGE_SESSION.seconds()))
            }),
            expires_at: authorization.asked_at.plus(Self::LIFETIME),
        })
    }

    pub fn has_cookie(&self, cookie: &str) -> bool {
        token::is_same(&self.cookie, &token::hash(cookie))
    }

    /// The terms of a sign-in at `/v1` that can complete this request.
    pub fn bind(&self, mut terms: Terms) -> Result<Terms, Failure> {
        terms.scope.get_or_insert_default().push(own_page::scope_for(self.id)?);
        terms.wants_more |= self.wants_mfa;
        terms.session = self.session;
        Ok(terms)
    }
}

impl App {
    pub fn seal_sign_in_request(
        &self,
        account: AccountId,
        request: &SignInRequest,
    ) -> Result<String, Failure> {
        Ok(sealed_value::seal(self.sealing_key()?, Purpose::SignInRequest, account.as_str(), request)?)
    }

    /// The request of a handle, valid or not. `None` if this account has not issued it.
    pub fn open_sign_in_request(
        &self,
        account: AccountId,
        handle: &str,
    ) -> Result<Option<SignInRequest>, Failure> {
        Ok(sealed_value::open(self.sealing_key()?, Purpose::SignInRequest, account.as_str(), handle).ok())
    }

    /// # Errors
    /// [`Rejection::LinkExpired`] if the request is used or too old, or if its client no longer has such a page.
    pub fn find_sign_in_request(
        &self,
        view: &View,
        account: AccountId,
        handle: &str,
    ) -> Result<SignInRequest, Failure> {
        let request = self.open_sign_in_request(account, handle)?.ok_or(Rejection::LinkExpired)?;
        let is_valid = self.now(view) < request.expires_at
            && session::find(view, account, request.id)?.is_none()
            && client::enabled(view, account, &request.client)?.is_some()
            && own_page::url_of(view, account, &request.client)?.is_some();

        if is_valid { Ok(request) } else { Err(Rejection::LinkExpired.into()) }
    }

    /// Returns the sealed [`Continuation`].
    ///
    /// # Errors
    /// [`Rejection::Unauthenticated`] unless the caller's session was opened for this request.
    pub fn complete_sign_in_request(
        &self,
        view: &View,
        caller: &Caller,
        request: SignInRequest,
        keeps_signed_in: bool,
    ) -> Result<String, Failure> {
        let (account, now) = (caller.account(), self.now(view));
        let own = session::live(view, account, caller.session(), now)?.session;
        let (Principal::User(user), true) = (own.principal, own_page::is_opened_for(&own, request.id)) else {
            return Err(Rejection::Unauthenticated.into());
        };

        let continuation = Continuation {
            request,
            keeps_signed_in,
            user,
            session: own.id,
            expires_at: now.plus(CONTINUATION_LIFETIME),
        };
        Ok(sealed_value::seal(self.sealing_key()?, Purpose::Continuation, account.as_str(), &continuation)?)
    }

    pub fn open_continuation(
        &self,
        account: AccountId,
        sealed: &str,
    ) -> Result<Option<Continuation>, Failure> {
        Ok(sealed_value::open(self.sealing_key()?, Purpose::Continuation, account.as_str(), sealed).ok())
    }

    /// Opens the browser's session. The caller has checked its cookie.
    ///
    /// # Errors
    /// [`Rejection::LinkExpired`] if the link is used or too old, or if the page's session has ended.
    pub async fn sign_in_by_own_page(
        &self,
        (view, account): (&View, AccountId),
        continuation: &Continuation,
        terms: &Terms,
        request: &Request,
    ) -> Result<Tokens, Failure> {
        let Continuation { request: SignInRequest { id, client, .. }, user, session, expires_at, .. } =
            continuation;
        if *expires_at <= self.now(view) {
            return Err(Rejection::LinkExpired.into());
        }

        let proof = Proof::OwnPage { user: *user, session: *session, client: client.clone() };
        let opening = Opening { principal: Principal::User(*user), proof, terms, session: Some(*id) };
        match self.open_named(view, account, opening, request).await {
            Err(Failure::Rejected(Rejection::BadCredentials | Rejection::Unauthenticated)) => {
                Err(Rejection::LinkExpired.into())
            }
            opened => opened,
        }
    }
}
