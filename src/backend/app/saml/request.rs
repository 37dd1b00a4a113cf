//! Turns an application's `AuthnRequest` into the authorization request that the hosted pages carry.

use conclave_cluster::state::View;
use conclave_saml::idp::{AuthnRequest, RequestedContext, default_context};
use conclave_saml::{Error, Incoming, Rule, Status};
use serde::{Deserialize, Serialize};

use super::{ServiceProvider, format_uri};
use crate::app::App;
use crate::app::openid::assurance::Assurance;
use crate::app::openid::demands::Demands;
use crate::app::openid::organization::OrganizationRequest;
use crate::app::openid::proxy::SCOPES;
use crate::app::openid::request::{AuthorizationRequest, ResponseMode, Return};
use crate::domain::Label;
use crate::domain::openid::client::ClientId;
use crate::domain::openid::keycloak;

/// What a SAML response needs, beside the ACS URL and the `RelayState` in its [`Return`].
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct SamlReturn {
    pub client: ClientId,
    /// `None` for an IdP-initiated sign-in.
    pub in_response_to: Option<String>,
    pub is_passive: bool,
    /// The authentication context class of a session without MFA; `None` if the request requires MFA.
    class_without_mfa: Option<String>,
    class_with_mfa: String,
}

/// A request that comes from the application.
#[derive(Clone, Debug)]
pub enum SignInRequest {
    Valid(Box<AuthorizationRequest>),
    /// No sign-in can satisfy it. The application gets the status, and the error is for its administrator.
    Unsatisfiable(Return, Box<Status>, Error),
}

impl SamlReturn {
    fn new(application: &ServiceProvider, request: Option<&AuthnRequest>) -> Self {
        let context = request.and_then(|request| request.context);
        let class =
            |has_mfa| context.map_or(Some(default_context(has_mfa)), |context| context.class(has_mfa));
        Self {
            client: application.client.id.clone(),
            in_response_to: request.map(|request| request.id.clone()),
            is_passive: request.is_some_and(|request| request.is_passive),
            class_without_mfa: class(false).map(str::to_owned),
            class_with_mfa: class(true).unwrap_or_default().to_owned(),
        }
    }

    /// The class that a session of this assurance has met.
    pub(super) fn class(&self, reached: Assurance) -> Option<&str> {
        if reached > Assurance::Password {
            Some(&self.class_with_mfa)
        } else {
            self.class_without_mfa.as_deref()
        }
    }
}

impl Return {
    /// The SAML part, if the response is a SAML response.
    pub fn saml(&self) -> Option<&SamlReturn> {
        if let ResponseMode::Saml(saml) = &self.mode { Some(saml) } else { None }
    }

    /// The assurance that the request itself requires, whatever the access rules say.
    pub fn required_assurance(&self) -> Assurance {
        let needs_mfa = self.saml().is_some_and(|saml| saml.class_without_mfa.is_none());
        if needs_mfa { Assurance::TwoFactors } else { Assurance::Password }
    }
}

impl App {
    /// Checks a request. After an error, nothing may be sent to the application.
    pub fn read_saml_request(
        &self,
        view: &View,
        application: &ServiceProvider,
        incoming: &Incoming,
    ) -> Result<SignInRequest, Error> {
        let request =
            application.read(|sender| AuthnRequest::read(incoming, sender, &application.endpoint("sso")))?;
        let saml = SamlReturn::new(application, Some(&request));
        let to = return_to(&request.acs_url, request.relay_state.clone(), saml);
        let format = format_uri(application.settings.name_id);
        let is_forced = keycloak::extras_of(view, application.account, &application.client.id)
            .is_ok_and(|extras| extras.forces_name_id_format);
        if !is_forced && !request.accepts_name_id(format) {
            let error =
                Error::new(Rule::Unsupported, "The request asks for another NameID format than `name_id`.");
            let error = error.expected(format).received(request.name_id_format.unwrap_or_default());
            return Ok(SignInRequest::Unsatisfiable(to, Status::invalid_name_id_policy().into(), error));
        }
        if !request.context.is_none_or(RequestedContext::is_satisfiable) {
            let error = Error::new(
                Rule::Unsupported,
                "The request asks only for unknown authentication context classes.",
            );
            let error = error
                .expected(format!("{} or {}", default_context(false), default_context(true)))
                .received(request.context_classes);
            return Ok(SignInRequest::Unsatisfiable(to, Status::no_authn_context().into(), error));
        }
        Ok(SignInRequest::Valid(Box::new(AuthorizationRequest {
            login_hint: request.subject,
            wants_sign_in: request.force_authn,
            is_silent: request.is_passive,
            ..self.saml_authorization(view, application, to)
        })))
    }

    /// The request of an IdP-initiated sign-in.
    pub fn start_saml_sign_in(
        &self,
        view: &View,
        application: &ServiceProvider,
    ) -> Result<AuthorizationRequest, Error> {
        let settings = &application.settings;
        if !settings.is_idp_initiated {
            let how = "IdP-initiated sign-in is disabled for this application. Start the sign-in there.";
            return Err(Error::new(Rule::Unsupported, how));
        }
        application.audience()?;
        let unset = || Error::new(Rule::AcsUrl, "The ACS URL of this application is not set yet.");
        let acs_url = settings.acs_urls.first().ok_or_else(unset)?;
        let to =
            return_to(acs_url.as_str(), settings.relay_state.clone(), SamlReturn::new(application, None));
        Ok(self.saml_authorization(view, application, to))
    }

    fn saml_authorization(
        &self,
        view: &View,
        application: &ServiceProvider,
        to: Return,
    ) -> AuthorizationRequest {
        AuthorizationRequest {
            client: application.client.id.to_string(),
            client_type: application.client.client_type,
            to,
            nonce: None,
            scopes: SCOPES.into_iter().filter_map(|scope| Label::parse(scope).ok()).collect(),
            resources: Vec::new(),
            challenge: None,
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
        }
    }
}

fn return_to(acs_url: &str, relay_state: Option<String>, saml: SamlReturn) -> Return {
    Return {
        uri: acs_url.to_owned(),
        is_trusted: true,
        mode: ResponseMode::Saml(Box::new(saml)),
        state: relay_state,
    }
}
