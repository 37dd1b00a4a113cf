//! The request that sends a browser to a SAML provider, and the cookie that waits for the response.

use conclave_cluster::state::View;
use conclave_saml::sp::AuthnRequest;
use conclave_saml::{Endpoint, Header, Outgoing};

use super::ServiceProviderUrls;
use super::subject::{PERSISTENT_NAME_ID, is_persistent};
use crate::app::federation::Attempt;
use crate::app::openid::IssuerUrls;
use crate::app::saml::wire_binding;
use crate::app::{App, Failure, Request};
use crate::auth::sealed_value::{self, Purpose};
use crate::domain::federation::{Provider, Saml, options};
use crate::domain::saml::key::Owner;
use crate::domain::{AccountId, SessionId};

/// The `RelayState` of a request that follows an unsolicited response. It ends a loop even in a browser that blocks cookies.
pub(super) const RESTARTED: &str = "restarted";

impl Attempt {
    /// The `ID` of its SAML request. An XML ID must not begin with a digit.
    pub fn request_id(&self) -> String {
        request_id(self.session)
    }
}

impl App {
    /// The URL or the form with which the browser signs in at the provider.
    pub async fn saml_request(
        &self,
        view: &View,
        (account, urls): (AccountId, &IssuerUrls),
        (provider, saml): (&Provider, &Saml),
        attempt: &Attempt,
        request: &Request,
    ) -> Result<Outgoing, Failure> {
        let mut key = None;
        if saml.signs_requests {
            let keys = self.saml_keys(view, account, &Owner::Provider(provider.reference()), request).await?;
            let active = keys.first().ok_or(Failure::Internal("an identity provider has no SAML key"))?;
            key = Some(self.open_saml_key(account, active)?);
        }
        let (ours, id) =
            (ServiceProviderUrls::new(urls, account, provider.id.as_str()), attempt.request_id());
        let message = AuthnRequest {
            header: Header { id: &id, issuer: &ours.entity_id, now: self.saml_now(view) },
            acs_url: &ours.acs_url,
            force_authn: attempt.is_forced,
            name_id_format: is_persistent(saml).then_some(PERSISTENT_NAME_ID),
            relay_state: Some(if attempt.follows_unsolicited { RESTARTED } else { &id }),
        };

        let binding = wire_binding(options::of(view, account, provider.uid)?.sso_binding);
        let to = Endpoint { binding, url: saml.sso_url.as_str().to_owned() };
        message.send(&to, key.as_ref()).map_err(|_| Failure::Internal("a SAML request cannot be signed"))
    }

    /// The value of the cookie that binds a request to the browser.
    pub fn seal_saml_attempt(&self, account: AccountId, attempt: &Attempt) -> Result<String, Failure> {
        Ok(sealed_value::seal(self.sealing_key()?, Purpose::SamlAttempt, account.as_str(), attempt)?)
    }

    /// `None` if it is not ours.
    pub fn open_saml_attempt(&self, account: AccountId, sealed: &str) -> Option<Attempt> {
        sealed_value::open(self.sealing_key().ok()?, Purpose::SamlAttempt, account.as_str(), sealed).ok()
    }
}

fn request_id(session: SessionId) -> String {
    format!("_{}", session.uuid().simple())
}

/// The session that the request with this ID opens.
pub(super) fn session_of(id: &str) -> Option<SessionId> {
    let session = SessionId::new(id.strip_prefix('_')?.parse().ok()?);
    (request_id(session) == id).then_some(session)
}
