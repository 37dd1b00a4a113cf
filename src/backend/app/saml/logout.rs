//! Single logout. The browser's session ends first, so no application can prevent a sign-out. Then the browser calls the others.
//!
//! # Why confirmations are commands
//! Each application responds in a frame, at any node, and browsers restrict cookies there. So the node that writes the final status
//! reads the confirmations from the rows.

use conclave_cluster::state::View;
use conclave_saml::idp::{self, LogoutRequest, LogoutResponse};
use conclave_saml::{Endpoint, Error, Header, Incoming, Kind, NameId, Outgoing, Rule, Status};
use serde::{Deserialize, Serialize};

use super::{ServiceProvider, format_uri, new_id, unsigned};
use crate::app::openid::authorize::REQUEST_LIFETIME_MS;
use crate::app::{App, Failure, Request};
use crate::auth::sealed_value::{self, Purpose};
use crate::domain::openid::client::ClientId;
use crate::domain::openid::redirect::RedirectUri;
use crate::domain::saml::session::{self as saml_session, SamlSession, SessionIndex};
use crate::domain::saml::{SamlCommand, application, key};
use crate::domain::session;
use crate::domain::{AccountId, Action, Rejection, SessionId, Timestamp};

/// A logout between two pages. The browser carries it, sealed.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Logout {
    /// The browser sessions that have ended.
    pub browsers: Vec<SessionId>,
    pub then: Then,
}

/// Where the browser goes at the end.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Then {
    /// To the page that says that the user is signed out.
    Page,
    /// To the post-logout redirect URI of an OpenID client.
    Url(String),
    /// To the application that has sent this request.
    Respond { client: ClientId, in_response_to: String, relay_state: Option<String> },
}

/// The result of a message at the logout URL.
#[derive(Clone, Debug)]
pub enum Received {
    /// A request that has ended the browser's session.
    SignedOut(Logout),
    /// A request that the user must confirm.
    Unconfirmed(Logout),
    /// The response to one of our requests.
    Response,
}

/// The most applications that one page calls.
const MAX_FRAMES: usize = 50;

impl Logout {
    /// The sessions at other applications whose end is not confirmed.
    pub fn remaining(
        &self,
        view: &View,
        account: AccountId,
        now: Timestamp,
    ) -> Result<Vec<SamlSession>, Rejection> {
        let mut remaining = Vec::new();
        for browser in &self.browsers {
            for own in saml_session::participants(view, account, *browser, now)? {
                let is_requester =
                    matches!(&self.then, Then::Respond { client, .. } if *client == own.client);
                if !is_requester && application::of(view, account, &own.client)?.is_some() {
                    remaining.push(own);
                }
            }
        }
        Ok(remaining)
    }
}

impl ServiceProvider {
    fn logout_endpoint(&self, url: Option<&RedirectUri>) -> Option<Endpoint> {
        let binding = super::wire_binding(self.settings.logout_binding);
        url.or(self.settings.logout_url.as_ref()).map(|url| Endpoint { binding, url: url.to_string() })
    }

    /// What a request lacks to name a session.
    fn missing_part(&self, request: &LogoutRequest) -> Option<&'static str> {
        let parts = [
            ("signature", !request.is_signed && !self.settings.certificates.is_empty()),
            ("SessionIndex", request.session_indexes.is_empty()),
            ("unencrypted NameID", request.name_id.is_none()),
        ];
        parts.into_iter().find_map(|(part, is_missing)| is_missing.then_some(part))
    }

    /// The sessions that a request names together with their user, each with the browser session above it.
    fn named_sessions(
        &self,
        view: &View,
        request: &LogoutRequest,
    ) -> Result<Vec<(SessionId, SessionId)>, Rejection> {
        let mut named = Vec::new();
        for index in request.session_indexes.iter().filter_map(|text| SessionIndex::parse(text)) {
            if let Some((own, browser)) = saml_session::find(view, self.account, index)?
                && own.client == self.client.id
                && request.name_id.as_ref().is_some_and(|name| name.value.trim() == own.name_id.value)
            {
                named.push((index.session, browser));
            }
        }
        Ok(named)
    }
}

impl App {
    /// Handles a logout request or response of an application. The inner error is a rejected message.
    pub async fn receive_saml_logout(
        &self,
        view: &View,
        application: &ServiceProvider,
        incoming: &Incoming,
        request: &Request,
    ) -> Result<Result<Received, Error>, Failure> {
        let (account, url, now) = (application.account, application.endpoint("logout"), self.now(view));
        if incoming.kind == Kind::Response {
            return match application.read(|sender| LogoutResponse::read(incoming, sender, &url)) {
                Ok(response) => self.confirm_saml_logout(view, application, &response, request).await,
                Err(error) => Ok(Err(error)),
            };
        }
        let message = match application.read(|sender| LogoutRequest::read(incoming, sender, &url)) {
            Ok(message) => message,
            Err(error) => return Ok(Err(error)),
        };
        let named = if let Some(part) = application.missing_part(&message) {
            let detail = format!("The logout request has no {part}, so the user must confirm the sign-out.");
            self.record_saml_rejection(application, request.origin.clone(), detail);
            Vec::new()
        } else {
            application.named_sessions(view, &message)?
        };
        let LogoutRequest { id: in_response_to, relay_state, .. } = message;
        let then = Then::Respond { client: application.client.id.clone(), in_response_to, relay_state };
        let live = |id: &SessionId| session::find_live(view, account, *id, now);
        if let Some((_, browser)) = named.iter().find(|(own, _)| live(own).is_ok()) {
            self.end_browser_session(account, &live(browser)?.session, request).await?;
            let browsers = session::set_aside::list_with(view, account, *browser)?;
            return Ok(Ok(Received::SignedOut(Logout { browsers, then })));
        }
        // After a double click or a revocation, the session has ended, but the other applications have not been told.
        let ended = named.iter().map(|(_, browser)| *browser).find(|browser| live(browser).is_err());
        Ok(Ok(Received::Unconfirmed(Logout { browsers: Vec::from_iter(ended), then })))
    }

    async fn confirm_saml_logout(
        &self,
        view: &View,
        application: &ServiceProvider,
        response: &LogoutResponse,
        request: &Request,
    ) -> Result<Result<Received, Error>, Failure> {
        let id = response.in_response_to.as_deref().unwrap_or_default();
        let index = id.rsplit_once('_').and_then(|(index, _)| SessionIndex::parse(index));
        let found =
            index.map(|index| saml_session::find(view, application.account, index)).transpose()?.flatten();
        let Some((own, _)) = found.filter(|(own, _)| own.client == application.client.id) else {
            let error = Error::new(
                Rule::InResponseTo,
                "The logout response belongs to no request for this application.",
            );
            return Ok(Err(error));
        };
        if !response.status.is_success() {
            let error = Error::new(Rule::Structure, "The application did not end its session.");
            return Ok(Err(error.expected("Success").received(response.status.name())));
        }
        if !own.is_signed_out {
            let action = Action::Saml(SamlCommand::ConfirmLogout(own.index));
            self.execute_as_system_for(application.account, action, request).await?;
        }
        Ok(Ok(Received::Response))
    }

    /// The requests for the remaining applications that have a logout URL.
    pub fn saml_logout_requests(
        &self,
        view: &View,
        account: AccountId,
        logout: &Logout,
    ) -> Result<Vec<Outgoing>, Failure> {
        let mut requests = Vec::new();
        for own in logout.remaining(view, account, self.now(view))? {
            let Some(application) = ServiceProvider::find(view, account, &own.client)? else { continue };
            let can_sign = application.client.is_enabled && key::has_any(view, account, &application.owner());
            let Some(to) = application.logout_endpoint(None).filter(|_| can_sign) else {
                continue;
            };
            // The ID finds the session when the response arrives. Applications reject an ID that they have seen.
            let index = own.index.to_string();
            let id = format!("{index}{}", new_id()?);
            let header = Header { id: &id, issuer: &application.issuer, now: self.saml_now(view) };
            let name_id = NameId::new(format_uri(own.name_id.format), own.name_id.value);
            let key = self.signing_key_of(view, &application)?;
            requests.push(idp::logout_request(header, &to, &name_id, &index, None, &key).map_err(unsigned)?);
            if requests.len() == MAX_FRAMES {
                break;
            }
        }
        Ok(requests)
    }

    /// The response for the application that has asked, with its name. `None` if there is none, or it has no logout URL.
    ///
    /// `is_top_level` says that a browser asks outside any frame. Only then does a missing cookie show that nobody is signed in.
    pub fn saml_logout_response(
        &self,
        view: &View,
        account: AccountId,
        logout: &Logout,
        is_top_level: bool,
    ) -> Result<Option<(Outgoing, String)>, Failure> {
        let Then::Respond { client, in_response_to, relay_state } = &logout.then else { return Ok(None) };
        let Some(application) = ServiceProvider::find(view, account, client)? else { return Ok(None) };
        let Some(to) = application.logout_endpoint(application.settings.logout_response_url.as_ref()) else {
            return Ok(None);
        };
        let status = if logout.browsers.is_empty() && !is_top_level {
            Status::request_denied().with_message("The request names no session, and has no cookie.")
        } else if logout.remaining(view, account, self.now(view))?.is_empty() {
            Status::success()
        } else {
            Status::partial_logout()
        };
        let header = Header { id: &new_id()?, issuer: &application.issuer, now: self.saml_now(view) };
        let key = self.signing_key_of(view, &application)?;
        let response =
            idp::logout_response(header, &to, in_response_to, &status, relay_state.as_deref(), &key);
        Ok(Some((response.map_err(unsigned)?, application.client.name.to_string())))
    }

    pub fn seal_saml_logout(
        &self,
        view: &View,
        account: AccountId,
        logout: &Logout,
    ) -> Result<String, Failure> {
        Ok(sealed_value::seal(
            self.sealing_key()?,
            Purpose::SamlLogout,
            account.as_str(),
            &(logout, self.now(view)),
        )?)
    }

    /// `None` if the text is invalid or too old.
    pub fn open_saml_logout(
        &self,
        view: &View,
        account: AccountId,
        text: &str,
    ) -> Result<Option<Logout>, Failure> {
        let opened = sealed_value::open::<(Logout, Timestamp)>(
            self.sealing_key()?,
            Purpose::SamlLogout,
            account.as_str(),
            text,
        );
        let is_in_time = |at: &Timestamp| self.now(view).0.saturating_sub(at.0) <= REQUEST_LIFETIME_MS;
        Ok(opened.ok().filter(|(_, at)| is_in_time(at)).map(|(logout, _)| logout))
    }
}
