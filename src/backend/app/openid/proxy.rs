//! Forward auth: the sign-in to an application behind a reverse proxy, and the identity that the proxy passes on.
//!
//! # Why the sign-in is an authorization request
//! Access rules, required MFA, consent, registration and the way back from an email then work as for any client. The request's
//! challenge binds its code to a nonce cookie at the application's origin. No PKCE verifier gives such a challenge, so the token
//! endpoint never accepts the code.

use std::net::IpAddr;

use aws_lc_rs::constant_time::verify_slices_are_equal;
use conclave_cluster::state::View;
use serde::{Deserialize, Serialize};

use super::authorize::Code;
use super::claims::unclaimed_email;
use super::clients::KnownClient;
use super::demands::Demands;
use super::organization::OrganizationRequest;
use super::request::{AuthorizationRequest, Fault, ResponseMode, Return};
use super::token::s256;
use crate::app::tokens::opened;
use crate::app::{App, Failure, Request};
use crate::auth::mint::Mint;
use crate::auth::sealed_value::{self, Purpose};
use crate::domain::access_policy::{Case, Circumstances, Target, Unmet};
use crate::domain::group::{self, nested};
use crate::domain::openid::client::{self, Client, ClientId};
use crate::domain::openid::client_case::ClientCase;
use crate::domain::openid::options::{self, SharedGroups};
use crate::domain::openid::proxy::{self, CALLBACK, Proxy};
use crate::domain::openid::redirect::RedirectUri;
use crate::domain::openid::session::{self as client_session, CODE_LIFETIME, Redemption};
use crate::domain::openid::{access, legacy_id};
use crate::domain::organization::Opening;
use crate::domain::saml::application;
use crate::domain::session::{self, NewRefresh, Session};
use crate::domain::{AccountId, Action, Actor, Label, Origin, Principal, Rejection, SessionId, user};

/// An enabled client with forward auth, at one of its origins.
#[derive(Clone, Debug)]
pub struct Site {
    pub account: AccountId,
    pub client: Client,
    pub settings: Proxy,
    pub origin: String,
}

/// The sender of a request to a site.
#[derive(Clone, Copy, Debug)]
pub enum Visitor {
    /// Shows no credential for this site.
    Anonymous,
    /// Shows a token that is not valid.
    Unknown,
    /// Shows a valid token, but the client does not admit its owner.
    Denied(Principal, SessionId),
    Admitted(Principal, SessionId),
}

/// Why a proxy may not ask about an origin.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum NoSite {
    /// The client does not exist, is disabled, or has no forward auth.
    Client,
    Origin,
}

/// What an application is told about its caller. Unknown values are empty.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Identity {
    pub login: String,
    pub id: String,
    pub email: String,
    pub name: String,
    pub groups: Vec<Label>,
}

/// A sign-in that is about to begin.
#[derive(Clone, Copy, Debug)]
pub struct Start<'s> {
    /// The value of the browser's nonce cookie.
    pub nonce: &'s str,
    /// The path and query to return to.
    pub target: &'s str,
    /// Whether a callback has just failed.
    pub is_retry: bool,
}

/// A code that a browser has brought to the callback.
#[derive(Clone, Debug)]
pub struct Callback {
    /// The application that the code is for. Several clients may share an origin, and only one of them gets its callbacks.
    pub site: Site,
    code: Code,
}

/// The content of an application's cookie.
#[derive(Serialize, Deserialize)]
struct Cookie {
    client: ClientId,
    origin: String,
    session: SessionId,
}

/// What headers and SAML assertions reveal, as the scopes of a consent.
pub(in crate::app) const SCOPES: [&str; 4] = ["openid", "profile", "email", "groups"];
const CHALLENGE_PREFIX: &str = "forward-auth:";
/// The `nonce` of a request that repeats a failed one.
const RETRY: &str = "retry";

impl Site {
    /// The client at this origin.
    pub fn find(
        view: &View,
        account: AccountId,
        id: &ClientId,
        origin: &str,
    ) -> Result<Result<Self, NoSite>, Failure> {
        let client = client::find(view, account, id)?.map(|row| row.value).filter(|client| client.is_enabled);
        let (Some(client), Some(settings)) = (client, proxy::of(view, account, id)?) else {
            return Ok(Err(NoSite::Client));
        };
        if !settings.has_origin(origin) {
            return Ok(Err(NoSite::Origin));
        }
        Ok(Ok(Self { account, client, settings, origin: origin.to_owned() }))
    }

    /// The identity of a caller. The login of a service account is its ID, because its name may also be a user's.
    pub fn identity(&self, view: &View, principal: &Principal) -> Result<Identity, Failure> {
        let id = legacy_id::subject(view, self.account, &self.client.id, principal)?;
        let groups = self.groups(view, principal)?;
        let Principal::User(user) = principal else {
            return Ok(Identity { login: id.clone(), id, groups, ..Identity::default() });
        };
        let user = user::find(view, self.account, *user)?.ok_or(Rejection::Unauthenticated)?.value;
        let email = unclaimed_email(view, self.account, &user)?;
        let login = user.name.as_ref().map(ToString::to_string).or_else(|| email.clone());
        let names: Vec<&str> = user.first_name.iter().chain(&user.last_name).map(Label::as_str).collect();
        Ok(Identity {
            login: login.unwrap_or_else(|| id.clone()),
            id,
            email: email.unwrap_or_default(),
            name: names.join(" "),
            groups,
        })
    }

    /// The names of the principal's groups that the application is told about, sorted.
    fn groups(&self, view: &View, principal: &Principal) -> Result<Vec<Label>, Failure> {
        let shared = options::shared_groups(view, self.account, &self.client.id)?;
        let mut names: Vec<Label> = Vec::new();
        for id in nested::all_groups_of(view, self.account, principal)?.ids() {
            let is_shared = match &shared {
                SharedGroups::All => true,
                SharedGroups::Only(groups) => groups.contains(&id),
            };
            if is_shared {
                names.extend(group::find(view, self.account, id)?.map(|row| row.value.name));
            }
        }
        names.sort();
        Ok(names)
    }

    fn callback_uri(&self) -> String {
        format!("{}{CALLBACK}", self.origin)
    }
}

impl Callback {
    /// Whether the sign-in already repeats a failed one.
    pub fn is_retry(&self) -> bool {
        self.code.nonce.as_deref() == Some(RETRY)
    }
}

impl AuthorizationRequest {
    /// Whether a reverse proxy has started this request.
    pub fn is_of_proxy(&self) -> bool {
        self.challenge.as_ref().is_some_and(|challenge| challenge.starts_with(CHALLENGE_PREFIX))
    }

    /// What is wrong with its redirect URI, if the client no longer has that URI, origin or ACS URL.
    pub fn unregistered(
        &self,
        view: &View,
        account: AccountId,
        client: &KnownClient,
    ) -> Result<Option<Fault>, Failure> {
        if self.to.saml().is_some() {
            let settings = application::of(view, account, &client.row.id)?;
            let (name, id) = (client.row.name.to_string(), client.row.id.to_string());
            let fault = Fault::UnknownRedirectUri { asked: self.to.uri.clone(), name, id, cause: None };
            return Ok(settings.is_none_or(|saml| !saml.has_acs_url(&self.to.uri)).then_some(fault));
        }
        let is_callback =
            self.is_of_proxy() && proxy::is_callback(view, account, &client.row.id, &self.to.uri)?;
        Ok(client.unregistered(&self.to.uri).filter(|_| !is_callback))
    }
}

/// The value of a new nonce cookie.
pub fn new_nonce() -> Result<String, Failure> {
    Ok(Mint::random().uuid()?.simple().to_string())
}

fn challenge(nonce: &str) -> String {
    format!("{CHALLENGE_PREFIX}{}", s256(nonce))
}

impl App {
    /// The sealed authorization request with which a browser goes to the hosted pages. Writes nothing.
    pub fn start_proxy_sign_in(&self, view: &View, site: &Site, start: Start<'_>) -> Result<String, Failure> {
        let authorization = AuthorizationRequest {
            client: site.client.id.to_string(),
            client_type: site.client.client_type,
            to: Return {
                uri: site.callback_uri(),
                is_trusted: true,
                mode: ResponseMode::Query,
                state: Some(start.target.to_owned()),
            },
            nonce: start.is_retry.then(|| RETRY.to_owned()),
            scopes: SCOPES.into_iter().map(Label::parse).collect::<Result<_, _>>()?,
            resources: Vec::new(),
            challenge: Some(challenge(start.nonce)),
            key: None,
            login_hint: None,
            provider_hint: None,
            demands: Demands::default(),
            organization: OrganizationRequest::default(),
            subject: None,
            locales: None,
            wants_sign_in: false,
            wants_consent: false,
            is_silent: false,
            max_age: None,
            acr: None,
            browser: None,
            asked_at: self.now(view),
        };
        self.seal_authorization(site.account, &authorization)
    }

    /// Opens a code that has arrived at the origin of `at`; `None` unless it was issued for that origin.
    pub fn proxy_callback(&self, view: &View, at: &Site, code: &str) -> Result<Option<Callback>, Failure> {
        let code = self.open_code(view, at.account, code)?;
        let Some(code) = code.filter(|code| code.redirect_uri == at.callback_uri()) else { return Ok(None) };
        let site = Site::find(view, at.account, &code.client, &at.origin)?;
        Ok(site.ok().map(|site| Callback { site, code }))
    }

    /// Opens the session of a code, and returns the value of its cookie. `None` if the code is used or expired, or belongs to
    /// another nonce.
    pub async fn redeem_proxy_code(
        &self,
        callback: &Callback,
        nonce: &str,
        request: &Request,
    ) -> Result<Option<String>, Failure> {
        let Callback { site, code } = callback;
        let expected = code.challenge.as_deref().unwrap_or_default();
        if verify_slices_are_equal(expected.as_bytes(), challenge(nonce).as_bytes()).is_err() {
            return Ok(None);
        }
        let opening = Opening::Code(Redemption {
            session: code.session,
            client: code.client.clone(),
            browser: code.browser,
            redirect_uri: RedirectUri::try_from(code.redirect_uri.clone()).ok(),
            scopes: code.scopes.clone(),
            resources: Vec::new(),
            expires_at: code.issued_at.plus(CODE_LIFETIME),
            key: None,
            refresh: NewRefresh::None,
            lifetime: site.settings.session,
            access: site.settings.session,
        });
        let action = opening.into_action(code.organization);
        // Policies judge the address at which the hosted pages have seen the browser.
        let request = &request.clone().sent_from(code.address);
        let done = self.execute_as_system_for(site.account, action, request).await;
        let session = match done.and_then(|done| opened(&done, site.account)) {
            Ok(session) => session.id,
            Err(Failure::Rejected(Rejection::BadCredentials | Rejection::BadRefreshToken)) => {
                return Ok(None);
            }
            Err(failure) => return Err(failure),
        };
        let cookie = Cookie { client: code.client.clone(), origin: site.origin.clone(), session };
        Ok(Some(sealed_value::seal(
            self.sealing_key()?,
            Purpose::ProxyCookie,
            site.account.as_str(),
            &cookie,
        )?))
    }

    /// The session of an application's cookie, if it is live. That includes the client's access rule.
    pub fn proxy_session(&self, view: &View, site: &Site, cookie: &str) -> Result<Option<Session>, Failure> {
        let key = self.sealing_key()?;
        let cookie = sealed_value::open::<Cookie>(key, Purpose::ProxyCookie, site.account.as_str(), cookie);
        let is_for_site = |cookie: &Cookie| cookie.client == site.client.id && cookie.origin == site.origin;
        let Some(cookie) = cookie.ok().filter(is_for_site) else { return Ok(None) };
        let now = self.now(view);
        let own = match session::live(view, site.account, cookie.session, now) {
            Ok(live) => live.session,
            Err(Rejection::Unauthenticated) => return Ok(None),
            Err(rejection) => return Err(rejection.into()),
        };

        let issued = (site.origin.as_str(), own.opened_at);
        let is_accepted =
            proxy::accepts_cookie(view, site.account, (&site.client.id, &site.settings), issued, now)?;
        Ok(is_accepted.then_some(own))
    }

    /// Judges an access token for one of the client's resources.
    pub fn proxy_bearer(&self, view: &View, site: &Site, token: &str) -> Result<Visitor, Failure> {
        if site.client.resources.is_empty() {
            return Ok(Visitor::Anonymous);
        }
        let Some(good) = self.openid_access(view, site.account, token)? else { return Ok(Visitor::Unknown) };
        if good.claims.cnf.is_some() || !good.claims.aud.is_for(&site.client.resources) {
            return Ok(Visitor::Anonymous);
        }
        // A live session is not enough: a service account needs no admission at its own client.
        let principal = good.live.session.principal;
        let rule = access::of(view, site.account, &site.client.id)?.unwrap_or_default();
        if rule.admits(view, site.account, &principal)?.is_some() {
            return Ok(Visitor::Admitted(principal, good.live.session.id));
        }
        Ok(Visitor::Denied(principal, good.live.session.id))
    }

    /// What a live session lacks for this request to the site. `address` counts only if the proxy is known to send it.
    pub fn find_unmet_at_proxy(
        &self,
        view: &View,
        site: &Site,
        id: SessionId,
        address: Option<IpAddr>,
        origin: &Origin,
    ) -> Result<Option<Unmet>, Failure> {
        let account = site.account;
        let open = session::find(view, account, id)?.ok_or(Rejection::Unauthenticated)?.value;
        let own = client_session::find(view, account, id)?.ok_or(Rejection::Unauthenticated)?;
        let mut usage = ClientCase::of_session(view, account, &open, &own, self.now(view))?;
        if proxy::sends_address(view, account, &site.client.id) {
            usage = usage.moved_to(address);
        }

        for case in usage.list_cases(std::slice::from_ref(&site.client.id)) {
            if let Some(violation) = case.find_violation(view, account)? {
                self.record_policy_denial(account, &case, id, origin, &violation);
                return Ok(Some(violation.unmet));
            }
            self.report_policies(view, account, &case, id, origin);
        }
        Ok(None)
    }

    /// Whether the session of a code would be denied at the address that the proxy sends. Another sign-in would not help then.
    pub fn denies_callback(
        &self,
        view: &View,
        callback: &Callback,
        address: Option<IpAddr>,
        origin: &Origin,
    ) -> Result<bool, Failure> {
        let Callback { site, code } = callback;
        let account = site.account;
        if !proxy::sends_address(view, account, &site.client.id) {
            return Ok(false);
        }
        let Some(browser) = session::find(view, account, code.browser)? else { return Ok(false) };

        let circumstances =
            Circumstances::of_session(view, account, &browser.value, address, code.issued_at)?;
        let case =
            Case { who: browser.value.principal, target: Target::Application(&code.client), circumstances };
        let Some(violation) = case.find_violation(view, account)? else { return Ok(false) };
        self.record_policy_denial(account, &case, code.browser, origin, &violation);
        Ok(true)
    }

    /// Records a [`Visitor::Denied`] in the audit log.
    pub fn record_proxy_denial(&self, site: &Site, by: Actor, origin: Origin) {
        let denial = access::Denial::NotAdmitted(site.client.id.clone());
        self.record_denial(site.account, by, origin, &site.client.id, &denial);
    }

    /// Ends the session of an application's cookie. The browser's session stays.
    pub async fn end_proxy_session(
        &self,
        site: &Site,
        session: SessionId,
        request: &Request,
    ) -> Result<(), Failure> {
        self.execute_as_system_for(site.account, Action::EndSession { session }, request).await.map(drop)
    }
}
