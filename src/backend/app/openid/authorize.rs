//! Decides what follows an authorization request: a page, or a response with a code.
//!
//! One pure function decides this from the request, the session of the browser, and the consent of its user. It runs again
//! after each page, without the part of the request that the page has settled; otherwise the page would come back forever.

use std::net::IpAddr;

use conclave_cluster::state::View;
use serde::{Deserialize, Serialize};

use super::assurance::Assurance;
use super::by_browser;
use super::clients::KnownClient;
use super::demands::{Demands, SPENT};
use super::organization::OrganizationRequest;
use super::request::{AuthorizationRequest, OAuthError};
use crate::app::{App, Done, Failure, Request};
use crate::auth::sealed_value::{self, Purpose};
use crate::auth::token;
use crate::domain::GroupId;
use crate::domain::credential::Basis;
use crate::domain::directory::ldap::freshness;
use crate::domain::openid::client::{ClientId, ClientType};
use crate::domain::openid::session::{self as client_session, CODE_LIFETIME};
use crate::domain::openid::{OpenIdCommand, consent};
use crate::domain::organization::access::confinement;
use crate::domain::session::{self, Session, TokenProfile};
use crate::domain::{AccountId, Action, Label, Principal, Rejection, SecretHash, SessionId, Timestamp};

/// The content of an authorization code. Unlike keys and secrets, a code has no prefix for secret scanners, because it is
/// worthless after a minute.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Code {
    pub session: SessionId,
    pub browser: SessionId,
    pub client: ClientId,
    /// Stored because the node that gets the token request may not have read the document that describes the client.
    pub client_type: ClientType,
    pub redirect_uri: String,
    pub challenge: Option<String>,
    pub key: Option<Label>,
    pub nonce: Option<String>,
    pub scopes: Vec<Label>,
    pub resources: Vec<Label>,
    pub issued_at: Timestamp,
    #[serde(deserialize_with = "sealed_value::appended")]
    pub demands: Option<Demands>,
    /// The browser's, for access policies.
    #[serde(deserialize_with = "sealed_value::appended")]
    pub address: Option<IpAddr>,
    #[serde(deserialize_with = "sealed_value::appended")]
    pub organization: Option<GroupId>,
}

/// A request as the pages carry it.
#[derive(Serialize, Deserialize)]
struct SealedRequest {
    authorization: AuthorizationRequest,
    #[serde(deserialize_with = "sealed_value::appended")]
    demands: Option<Demands>,
    #[serde(deserialize_with = "sealed_value::appended")]
    organization: Option<OrganizationRequest>,
}

/// A browser that is signed in.
#[derive(Clone, Debug)]
pub struct Browser {
    pub session: Session,
    /// When its user last authenticated, and with which assurance.
    pub authenticated_at: Timestamp,
    pub assurance: Assurance,
    /// The highest assurance that its user could reach with the existing factors.
    pub within_reach: Assurance,
    /// Whether the user's sign-ins need a second factor, but this session has none, for example on a remembered device.
    pub lacks_factor: bool,
    /// Whether the user must sign in at an exclusive provider before an application accepts this session.
    pub needs_provider: bool,
    /// The same for the user's LDAP directory, while its last complete sync is too old.
    pub needs_directory: bool,
    /// The organization whose provider has opened the session. It is good for nothing else.
    pub confinement: Option<GroupId>,
}

/// The next step for a request.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Next {
    /// Ask the user to sign in.
    SignIn,
    /// Ask the user for consent.
    Consent,
    /// Respond with a code.
    Answer,
    /// Respond with this error code: a page would be necessary, but the request allows none.
    Refuse(&'static str),
    /// Respond with a temporary error: the user's LDAP directory has not been synced for too long.
    DirectoryStale,
}

/// The maximum age of a request, for example of a page that was left open.
pub(in crate::app) const REQUEST_LIFETIME_MS: u64 = 3_600_000;

/// The next step for a browser with that session, if any. `is_allowed` says whether its user allows everything that is
/// requested.
pub fn decide(
    authorization: &AuthorizationRequest,
    browser: Option<&Browser>,
    is_allowed: bool,
    now: Timestamp,
) -> Next {
    let is_good = browser.is_some_and(|browser| {
        let age_ms = now.0.saturating_sub(browser.authenticated_at.0);
        let is_fresh = authorization.max_age.is_none_or(|seconds| {
            seconds > 0 && age_ms <= seconds.saturating_mul(1_000) && !browser.lacks_factor
        });
        let is_expected =
            authorization.subject.as_ref().is_none_or(|user| *user == browser.session.principal.id());
        // A user who cannot reach the requested level continues, and the application reads the actual level.
        let is_sure = authorization.is_silent
            || browser.assurance >= browser.within_reach
            || authorization.acr.is_none_or(|least| least <= browser.assurance);
        !authorization.wants_sign_in && !browser.needs_provider && is_fresh && is_expected && is_sure
    });
    if is_good && browser.is_some_and(|browser| browser.needs_directory) {
        // A user who has just signed in without the directory would come back here for ever.
        let can_sign_in = !authorization.is_silent && authorization.browser.is_none();
        return if can_sign_in { Next::SignIn } else { Next::DirectoryStale };
    }

    let wants_consent = authorization.wants_consent || !is_allowed;
    match (is_good, wants_consent, authorization.is_silent) {
        (false, _, true) => Next::Refuse("login_required"),
        (false, _, false) => Next::SignIn,
        (true, true, true) => Next::Refuse("consent_required"),
        (true, true, false) => Next::Consent,
        (true, false, _) => Next::Answer,
    }
}

impl App {
    /// The session of a browser, found by the secret of its cookie.
    pub fn browser(&self, view: &View, account: AccountId, cookie: &str) -> Result<Option<Browser>, Failure> {
        match session::find_by_refresh(view, account, &token::refresh_hash(cookie), self.now(view)) {
            Ok(live) if live.session.grant.profile == TokenProfile::Browser => {
                self.browser_of(view, account, live.session).map(Some)
            }
            Ok(_) | Err(Rejection::BadRefreshToken) => Ok(None),
            Err(rejection) => Err(rejection.into()),
        }
    }

    /// A browser session, with the time and the assurance of its user's last authentication.
    pub fn browser_of(&self, view: &View, account: AccountId, session: Session) -> Result<Browser, Failure> {
        let authenticated_at = client_session::authenticated_at(view, account, &session)?;
        let assurance = Assurance::of(&client_session::factors(view, account, session.id)?);
        let within_reach = super::assurance::within_reach(view, account, session.principal)?;
        let lacks_factor = assurance.lacks_factor(view, account, session.principal, self.now(view))?;
        let needs_provider = !Basis::of_single_sign_on(&session).holds(view, account, self.now(view))?;
        let needs_directory = !freshness::allows_single_sign_on(view, account, &session, self.now(view))?;
        let confinement = match session.method.via() {
            Some(_) => confinement(view, account, session.id)?,
            None => None,
        };
        Ok(Browser {
            session,
            authenticated_at,
            assurance,
            within_reach,
            lacks_factor,
            needs_provider,
            needs_directory,
            confinement,
        })
    }

    /// Whether the user does not have to be asked for consent.
    pub fn is_allowed(
        &self,
        view: &View,
        account: AccountId,
        client: &KnownClient,
        authorization: &AuthorizationRequest,
        browser: Option<&Browser>,
    ) -> Result<bool, Failure> {
        let Some(Principal::User(user)) = browser.map(|browser| browser.session.principal) else {
            return Ok(!client.row.asks_consent);
        };
        if !client.row.asks_consent {
            return Ok(true);
        }
        let consent = consent::find(view, account, user, &client.row.id)?;
        Ok(consent.is_some_and(|consent| {
            consent.covers(&authorization.list_consent_scopes(), &authorization.resources)
        }))
    }

    /// Stores the consent of a browser's user to the request of an application.
    pub async fn give_consent(
        &self,
        account: AccountId,
        browser: &Session,
        client: &KnownClient,
        authorization: &AuthorizationRequest,
        request: &Request,
    ) -> Result<Done, Failure> {
        let command = OpenIdCommand::GiveConsent {
            client: client.row.id.clone(),
            client_name: client.row.name.clone(),
            scopes: authorization.list_consent_scopes(),
            resources: authorization.resources.clone(),
        };
        self.execute(&by_browser(account, browser, Action::OpenId(command), request), request).await
    }

    /// The sealed request, which the pages carry.
    ///
    /// # Errors
    /// While this node does not have the cluster's secrets yet.
    pub fn seal_authorization(
        &self,
        account: AccountId,
        authorization: &AuthorizationRequest,
    ) -> Result<String, Failure> {
        let sealed = SealedRequest {
            authorization: authorization.clone(),
            demands: authorization.demands.unless_empty(),
            organization: authorization.organization.unless_empty(),
        };
        Ok(sealed_value::seal(self.sealing_key()?, Purpose::Request, account.as_str(), &sealed)?)
    }

    /// Opens the request that a page sends back, and says whether it is still in time; `None` for an invalid text.
    ///
    /// # Errors
    /// While this node does not have the cluster's secrets yet.
    pub fn open_authorization(
        &self,
        view: &View,
        account: AccountId,
        text: &str,
    ) -> Result<Option<(AuthorizationRequest, bool)>, Failure> {
        let opened = sealed_value::open::<SealedRequest>(
            self.sealing_key()?,
            Purpose::Request,
            account.as_str(),
            text,
        );
        let age =
            |authorization: &AuthorizationRequest| self.now(view).0.saturating_sub(authorization.asked_at.0);
        Ok(opened.ok().map(|SealedRequest { mut authorization, demands, organization }| {
            authorization.demands = demands.unwrap_or_default();
            authorization.organization = organization.unwrap_or_default();
            let is_in_time = age(&authorization) <= REQUEST_LIFETIME_MS;
            (authorization, is_in_time)
        }))
    }

    /// Creates a code for the application. Writes nothing: the code names the session that it will open.
    ///
    /// # Errors
    /// While this node does not have the cluster's secrets yet.
    pub fn authorization_code(
        &self,
        view: &View,
        account: AccountId,
        client: &KnownClient,
        authorization: AuthorizationRequest,
        (browser, organization): (&Browser, Option<GroupId>),
        address: Option<IpAddr>,
    ) -> Result<Result<String, OAuthError>, Failure> {
        if authorization.demands.is_spent(view, account, client, self.now(view))? {
            return Ok(Err(SPENT));
        }
        if let Some(error) = authorization.demands.find_unmet(view, account, client, browser)? {
            return Ok(Err(error));
        }

        let random = SessionId::new(crate::auth::mint::Mint::random().session_id()?);
        let session = authorization.demands.session.unwrap_or(random);
        let demands = authorization.demands.unless_empty();
        let AuthorizationRequest { client_type, to, nonce, scopes, resources, challenge, key, .. } =
            authorization;
        let (browser, redirect_uri, issued_at) = (browser.session.id, to.uri, self.now(view));
        let code = Code {
            session,
            browser,
            client: client.row.id.clone(),
            client_type,
            redirect_uri,
            challenge,
            key,
            nonce,
            scopes,
            resources,
            issued_at,
            demands,
            address,
            organization,
        };
        Ok(Ok(sealed_value::seal(self.sealing_key()?, Purpose::Code, account.as_str(), &code)?))
    }

    /// Opens a code; `None` if it is invalid or too old.
    pub(super) fn open_code(
        &self,
        view: &View,
        account: AccountId,
        text: &str,
    ) -> Result<Option<Code>, Failure> {
        let opened = sealed_value::open::<Code>(self.sealing_key()?, Purpose::Code, account.as_str(), text);
        // An expired code is still opened, because a late copy must reveal the reuse and end the session.
        let kept = CODE_LIFETIME.0.saturating_mul(60);
        Ok(opened.ok().filter(|code| self.now(view).0.saturating_sub(code.issued_at.0) <= kept))
    }

    /// Seals the question whether a device may sign in: the browser session that sees it, and the code of the device.
    ///
    /// # Errors
    /// While this node does not have the cluster's secrets yet.
    pub fn seal_question(
        &self,
        account: AccountId,
        browser: &Session,
        code: &SecretHash,
    ) -> Result<String, Failure> {
        let asked = (browser.id, *code);
        Ok(sealed_value::seal(self.sealing_key()?, Purpose::Question, account.as_str(), &asked)?)
    }

    /// Whether the question was shown to this browser session, and for that code.
    pub fn was_asked(
        &self,
        account: AccountId,
        browser: &Session,
        code: &SecretHash,
        question: &str,
    ) -> Result<bool, Failure> {
        let key = self.sealing_key()?;
        let opened =
            sealed_value::open::<(SessionId, SecretHash)>(key, Purpose::Question, account.as_str(), question);
        Ok(opened.is_ok_and(|asked| asked == (browser.id, *code)))
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::app::openid::request::{ResponseMode, Return};
    use crate::domain::session::{Grant, Method, Refresh};
    use crate::domain::{Lifetime, UserId};

    fn browser() -> Browser {
        let user = UserId::new(uuid::Uuid::from_u128(1));
        let session = Session {
            id: SessionId::new(uuid::Uuid::from_u128(2)),
            principal: Principal::User(user),
            opened_at: Timestamp(0),
            expires_at: Timestamp(u64::MAX),
            epoch: 0,
            method: Method::Password,
            refresh: Refresh::Fixed,
            ended_at: None,
            used_at: Timestamp(0),
            grant: Grant::native(Lifetime(0)),
        };
        let (assurance, within_reach) = (Assurance::Password, Assurance::TwoFactors);
        let authenticated_at = Timestamp(100_000);
        Browser {
            session,
            authenticated_at,
            assurance,
            within_reach,
            confinement: None,
            lacks_factor: false,
            needs_provider: false,
            needs_directory: false,
        }
    }

    fn asked() -> AuthorizationRequest {
        AuthorizationRequest {
            client: "orders".to_owned(),
            client_type: ClientType::Public,
            to: Return {
                uri: "https://a.example/cb".to_owned(),
                is_trusted: true,
                mode: ResponseMode::Query,
                state: None,
            },
            nonce: None,
            scopes: Vec::new(),
            resources: Vec::new(),
            challenge: None,
            key: None,
            login_hint: None,
            subject: None,
            locales: None,
            wants_sign_in: false,
            wants_consent: false,
            is_silent: false,
            max_age: None,
            acr: None,
            browser: None,
            asked_at: Timestamp(0),
            provider_hint: None,
            demands: Demands::default(),
            organization: OrganizationRequest::default(),
        }
    }

    #[test]
    fn releases_with_and_without_demands_read_the_requests_of_each_other() {
        let old = postcard::to_vec(&asked()).unwrap();
        assert_eq!(postcard::from_bytes::<SealedRequest>(&old).unwrap().authorization, asked());

        let new = postcard::to_vec(&SealedRequest {
            authorization: asked(),
            demands: Some(Demands::default()),
            organization: None,
        })
        .unwrap();
        assert_eq!(postcard::from_bytes::<AuthorizationRequest>(&new).unwrap(), asked());
    }

    #[test]
    fn the_next_step_follows_from_request_session_and_consent() {
        let now = Timestamp(160_000);
        let silent = || AuthorizationRequest { is_silent: true, ..asked() };
        let somebody_else = || Some("00000000-0000-0000-0000-000000000009".to_owned());
        let oneself = || Some("00000000-0000-0000-0000-000000000001".to_owned());
        for (authorization, is_signed_in, is_allowed, next) in [
            (asked(), false, true, Next::SignIn),
            (asked(), true, true, Next::Answer),
            (asked(), true, false, Next::Consent),
            (asked(), false, false, Next::SignIn),
            (silent(), false, true, Next::Refuse("login_required")),
            (silent(), true, true, Next::Answer),
            (silent(), true, false, Next::Refuse("consent_required")),
            (AuthorizationRequest { wants_sign_in: true, ..asked() }, true, true, Next::SignIn),
            (AuthorizationRequest { wants_consent: true, ..asked() }, true, true, Next::Consent),
            (AuthorizationRequest { max_age: Some(60), ..asked() }, true, true, Next::Answer),
            (AuthorizationRequest { max_age: Some(59), ..asked() }, true, true, Next::SignIn),
            (AuthorizationRequest { max_age: Some(0), ..asked() }, true, true, Next::SignIn),
            (
                AuthorizationRequest { max_age: Some(59), ..silent() },
                true,
                true,
                Next::Refuse("login_required"),
            ),
            (AuthorizationRequest { acr: Some(Assurance::Password), ..asked() }, true, true, Next::Answer),
            (AuthorizationRequest { acr: Some(Assurance::TwoFactors), ..asked() }, true, true, Next::SignIn),
            (AuthorizationRequest { acr: Some(Assurance::Passkey), ..asked() }, true, true, Next::SignIn),
            (AuthorizationRequest { acr: Some(Assurance::TwoFactors), ..silent() }, true, true, Next::Answer),
            (AuthorizationRequest { subject: oneself(), ..asked() }, true, true, Next::Answer),
            (AuthorizationRequest { subject: somebody_else(), ..asked() }, true, true, Next::SignIn),
            (
                AuthorizationRequest { subject: somebody_else(), ..silent() },
                true,
                true,
                Next::Refuse("login_required"),
            ),
        ] {
            let browser = is_signed_in.then(browser);
            assert_eq!(decide(&authorization, browser.as_ref(), is_allowed, now), next, "{authorization:?}");
        }
    }

    #[test]
    fn a_remembered_device_does_not_stand_for_the_second_factor_where_an_age_is_asked_for() {
        let browser = Browser { lacks_factor: true, ..browser() };
        for (max_age, next) in [(None, Next::Answer), (Some(3_600), Next::SignIn)] {
            let authorization = AuthorizationRequest { max_age, ..asked() };
            assert_eq!(decide(&authorization, Some(&browser), true, Timestamp(100_000)), next);
        }
    }
}
