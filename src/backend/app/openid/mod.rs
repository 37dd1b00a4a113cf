//! The OpenID Provider: translates the requests of browsers and applications into commands.
//!
//! Nothing is written before a user signs in or a client redeems a code: pending requests and codes are sealed values that any
//! node can open, see [`crate::auth::sealed_value`].

pub mod access;
pub mod admission;
mod api_scope;
mod assertion;
pub mod assurance;
pub mod authorize;
pub mod claims;
pub mod clients;
pub mod demands;
pub mod device;
mod documents;
mod dynamic_id;
pub mod grants;
mod hooks;
pub(super) mod jose;
pub mod jwt_refresh;
mod keycloak;
pub mod keys;
pub mod lists;
pub(super) mod mapped;
pub(super) mod membership;
mod notices;
mod optimistic;
pub mod organization;
pub mod own_page;
mod policy_records;
pub mod preview;
pub mod profile;
mod programs;
pub mod proof;
pub mod proxy;
pub mod published;
pub mod pushed;
pub mod realm;
mod refresh_token;
pub mod registration;
pub mod request;
mod requested_claims;
mod seen;
mod shared_sessions;
mod sign_up;
pub mod token;
pub mod token_subject;
mod weak_secret;
pub mod workload;

pub use assertion::SIGNED_WITH;

use conclave_cluster::state::View;

use super::{App, Done, Failure, REMEMBERED_TOKENS, Request};
use crate::auth::cache::TokenCache;
use crate::auth::mint::MintKey;
use crate::domain::openid::client::ClientId;
use crate::domain::openid::{self, Base, OpenIdCommand, logout};
use crate::domain::session::{self, Session};
use crate::domain::{AccountId, Action, Actor, Command, Rejection, SessionId, UserId, account};

/// The memory of this node for the OpenID Provider. Other nodes do not need it.
#[derive(Default)]
pub(super) struct Memory {
    keys: keys::OpenIdKeys,
    tokens: KnownTokens,
    published: published::AllPublished,
    shared_sessions: shared_sessions::SharedSessions,
    /// Assertions that were used, until the feature level lets the log remember them.
    assertions: seen::Seen,
    /// Proofs of keys that were used.
    proofs: seen::Seen,
    /// Sources that have sent a wrong secret for a client with a weak one.
    suspects: seen::Seen,
    /// Devices that have polled a moment ago.
    polls: seen::Seen,
    /// Results of access policies that were recorded a moment ago.
    policy_results: seen::Seen,
    /// Documents and key sets of clients.
    documents: documents::Documents,
    /// The key sets of clients that sign assertions. Separate, so that documents cannot take their room.
    key_sets: documents::Documents,
    /// Those of self-registered clients, which anybody can name.
    registered_key_sets: documents::Documents,
}

/// Access tokens whose signature was valid.
struct KnownTokens(TokenCache<token::AccessClaims>);

impl Default for KnownTokens {
    fn default() -> Self {
        Self(TokenCache::new(REMEMBERED_TOKENS))
    }
}

/// The URLs of an account's OpenID Provider.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct IssuerUrls {
    /// The issuer in tokens.
    pub issuer: String,
    /// The beginning of the URLs of its endpoints and pages: the issuer, except for the root account.
    pub endpoints: String,
}

impl IssuerUrls {
    /// The URLs of an account, open or closed.
    fn of(base: &Base, id: AccountId) -> Self {
        let endpoints = format!("{}/oidc/{id}", base.address);
        let issuer = if base.root == Some(id) { base.address.to_string() } else { endpoints.clone() };
        Self { issuer, endpoints }
    }
}

impl App {
    /// The URLs of an account's OpenID Provider; `None` if the cluster has no address for it, or if there is no such open
    /// account.
    pub fn openid_place(&self, view: &View, id: AccountId) -> Result<Option<IssuerUrls>, Failure> {
        let Some(base) = openid::base(view)? else { return Ok(None) };
        match account::open_account(view, id) {
            Ok(_) => Ok(Some(IssuerUrls::of(&base, id))),
            Err(Rejection::NotFound(_)) => Ok(None),
            Err(rejection) => Err(rejection.into()),
        }
    }

    /// The issuer of an account's tokens for applications.
    pub fn openid_issuer(&self, view: &View, id: AccountId) -> Result<Option<String>, Failure> {
        Ok(self.openid_place(view, id)?.map(|place| place.issuer))
    }

    /// The address where applications and browsers reach the cluster.
    pub fn openid_base(&self, view: &View) -> Result<Option<Base>, Failure> {
        Ok(openid::base(view)?)
    }

    /// That address as a text, as far as this node knows it.
    pub fn openid_address(&self) -> Option<String> {
        openid::base(&self.cluster.view()).ok().flatten().map(|base| base.address.to_string())
    }

    /// Sets that address, or removes it.
    pub async fn set_openid_base(&self, base: Option<Base>, request: &Request) -> Result<Done, Failure> {
        let action = Action::OpenId(OpenIdCommand::SetBase { base });
        self.execute_as_system_for(AccountId::CLUSTER, action, request).await
    }

    /// Signs out a browser, and with it all applications that it is signed in to.
    pub async fn end_browser_session(
        &self,
        account: AccountId,
        browser: &Session,
        request: &Request,
    ) -> Result<(), Failure> {
        let action = Action::EndSession { session: browser.id };
        match self.execute(&by_browser(account, browser, action, request), request).await {
            // The second click of a double click finds that the session has ended.
            Ok(_) | Err(Failure::Rejected(Rejection::Unauthenticated)) => Ok(()),
            Err(failure) => Err(failure),
        }
    }

    /// Signs out the browser session that an ID token names. Returns whether that session was live.
    pub async fn end_hinted_session(
        &self,
        view: &View,
        account: AccountId,
        hint: &access::IdHint,
        request: &Request,
    ) -> Result<bool, Failure> {
        self.sign_out_session(view, account, (&hint.sub, hint.sid), request).await
    }

    /// Signs out the browser session of the user with this ID. Returns whether it was live.
    async fn sign_out_session(
        &self,
        view: &View,
        account: AccountId,
        (user, browser): (&str, SessionId),
        request: &Request,
    ) -> Result<bool, Failure> {
        match session::find_live(view, account, browser, self.now(view)) {
            Ok(live) => {
                return self.end_browser_session(account, &live.session, request).await.map(|()| true);
            }
            Err(Rejection::Unauthenticated) => {}
            Err(rejection) => return Err(rejection.into()),
        }
        // Other applications may still have their sessions from it.
        if let Ok(user) = user.parse().map(UserId::new)
            && (logout::awaits_sign_out(view, account, user, browser)?
                || session::set_aside::awaits_sign_out(view, account, browser, self.now(view))?)
        {
            let action = Action::OpenId(OpenIdCommand::SignOutExpired { user, browser });
            self.execute_as_system_for(account, action, request).await?;
        }
        Ok(false)
    }

    /// Ends the sessions and the consent of a browser's user at an application.
    pub async fn disconnect(
        &self,
        account: AccountId,
        browser: &Session,
        client: ClientId,
        request: &Request,
    ) -> Result<(), Failure> {
        let action = Action::OpenId(OpenIdCommand::Disconnect { client });
        self.execute(&by_browser(account, browser, action, request), request).await.map(drop)
    }

    pub(super) fn sealing_key(&self) -> Result<&MintKey, Failure> {
        self.mint_key.get().ok_or(Failure::NotReady)
    }
}

/// A command on behalf of the user who is signed in at the browser.
fn by_browser(account: AccountId, browser: &Session, action: Action, request: &Request) -> Command {
    let by = Actor::SignedIn { principal: browser.principal, session: browser.id };
    Command { account, by, origin: request.origin.clone(), expect: Vec::new(), action }
}
