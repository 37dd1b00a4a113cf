//! The response to a sign-in: opens the session, and then writes the assertion from the rows of that revision.

use conclave_cluster::state::View;
use conclave_saml::idp::{Assertion, Response, Sign, default_context, merge_attributes};
use conclave_saml::{Attribute, Error, Form, Header, Rule, Status, Time};
use serde_json::Value;
use uuid::Uuid;

use super::{ServiceProvider, format_uri, new_id, parse, unsigned};
use crate::app::hooks::{Flow, HookCase, Who};
use crate::app::openid::assurance::{Assurance, methods};
use crate::app::openid::mapped::Subject;
use crate::app::openid::membership::Membership;
use crate::app::openid::request::{AuthorizationRequest, Return};
use crate::app::permit::{ReadClients, ReadUsers};
use crate::app::tokens::opened;
use crate::app::{App, Failure, Permit, Request};
use crate::auth::mint::Mint;
use crate::domain::GroupId;
use crate::domain::access_policy::sessions::terms_of;
use crate::domain::group::nested;
use crate::domain::openid::client::ClientId;
use crate::domain::openid::redirect::RedirectUri;
use crate::domain::openid::session::{self as client_session, Factor};
use crate::domain::organization::Opening;

use crate::domain::saml::application::SignedPart;
use crate::domain::saml::session::{self as saml_session, NameId, SessionIndex, SignIn};
use crate::domain::session::Session;
use crate::domain::{Noun, Principal, Rejection, SessionId, UserId, end_date};

/// What an application would be told about a user who has signed in with a password.
#[derive(Clone, Debug)]
pub struct Preview {
    /// `None` if the user lacks the email address that it requires.
    pub name_id: Option<String>,
    pub name_id_format: &'static str,
    pub attributes: Vec<(String, Vec<String>)>,
    /// The response, neither signed nor encrypted.
    pub xml: String,
}

impl ServiceProvider {
    /// Whether the user must confirm an email address before a sign-in.
    pub fn lacks_name_id(&self, view: &View, principal: &Principal) -> Result<bool, Rejection> {
        Ok(self.sample_name_id(view, principal)?.is_none())
    }

    fn sample_name_id(&self, view: &View, principal: &Principal) -> Result<Option<NameId>, Rejection> {
        NameId::of(
            view,
            self.account,
            (&self.client.id, self.settings.name_id),
            principal,
            SessionId::new(Uuid::nil()),
        )
    }

    /// The values of each entry that applies to the user.
    fn attributes(
        &self,
        view: &View,
        principal: &Principal,
        (session, factors): (SessionId, &[Factor]),
        membership: Option<&Membership>,
    ) -> Result<Vec<Attribute>, Failure> {
        let subject = Subject::new(view, self.account, principal, membership);
        let (groups, amr) = (nested::all_groups_of(view, self.account, principal)?, methods(factors));
        let mut attributes = Vec::new();
        for entry in &self.settings.attributes {
            if entry.if_group.is_none_or(|id| !subject.is_confined && groups.contains(id)) {
                let value = if entry.source.is_of_session() {
                    subject.find_session_value(&self.client.id, &entry.source, (session, membership))?
                } else {
                    subject.saml_value(&self.client.id, &entry.source, Some(&amr))?
                };
                attributes.push(Attribute::new(entry.name.as_str(), value.into_iter().flat_map(texts)));
            }
        }
        Ok(attributes)
    }

    /// The certificate to encrypt for. A missing one is an error, never a reason to send plain text.
    fn recipient(&self) -> Result<Option<conclave_saml::Certificate>, Error> {
        if !self.settings.encrypts {
            return Ok(None);
        }
        let certificate = self.settings.recipient_certificate().map(parse).transpose()?;
        let how = "Assertions for this application must be encrypted, but it has no RSA certificate.";
        certificate
            .filter(conclave_saml::Certificate::can_encrypt)
            .map(Some)
            .ok_or_else(|| Error::new(Rule::Encryption, how))
    }

    fn response<'a>(&'a self, id: &'a str, now: Time, to: &'a Return) -> Response<'a> {
        Response {
            header: Header { id, issuer: &self.issuer, now },
            acs_url: &to.uri,
            in_response_to: to.saml().and_then(|saml| saml.in_response_to.as_deref()),
            relay_state: to.state.as_deref(),
        }
    }
}

impl App {
    /// Signs the user of a browser in to an application, and returns the form that carries the assertion. The inner error is a
    /// setting that an administrator must correct.
    ///
    /// # Errors
    /// [`Rejection::BadCredentials`] if the session, the user's access or the ACS URL has just been removed.
    pub async fn saml_sign_in(
        &self,
        view: &View,
        application: &ServiceProvider,
        authorization: &AuthorizationRequest,
        (browser, organization): (&Session, Option<GroupId>),
        request: &Request,
    ) -> Result<Result<Form, Error>, Failure> {
        if let Err(error) = application.audience().and(application.recipient()) {
            return Ok(Err(error));
        }
        let (account, client, mut mint) = (application.account, &application.client.id, Mint::random());
        let index = SessionIndex { session: SessionId::new(mint.session_id()?), nonce: mint.uuid()? };
        let sign_in = SignIn {
            index,
            client: client.clone(),
            browser: browser.id,
            acs_url: RedirectUri::try_from(authorization.to.uri.clone())?,
            scopes: authorization.scopes.clone(),
        };

        let case = HookCase {
            organization,
            scopes: &authorization.scopes,
            ..HookCase::new(Flow::Saml, Some(client), Who::Session(browser))
        };
        // Only the assertion reads the values.
        let expires_at = self.now(view).plus(client_session::CODE_LIFETIME);
        self.run_token_hooks(view, account, &case, (sign_in.index.session, expires_at), request).await?;

        let action = Opening::Saml(sign_in.clone()).into_action(organization);
        let done = self.execute_as_system_for(account, action, request).await?;
        let application =
            ServiceProvider::find(&done.view, account, client)?.ok_or(Rejection::BadCredentials)?;
        self.saml_assertion(&done.view, &application, &authorization.to, (&opened(&done, account)?, &sign_in))
    }

    fn saml_assertion(
        &self,
        view: &View,
        application: &ServiceProvider,
        to: &Return,
        (session, sign_in): (&Session, &SignIn),
    ) -> Result<Result<Form, Error>, Failure> {
        let account = application.account;
        let stored = saml_session::named_by(view, account, sign_in)?.ok_or(Rejection::BadCredentials)?;
        let own = client_session::find(view, account, session.id)?.ok_or(Rejection::BadCredentials)?;
        let factors = client_session::factors(view, account, session.id)?;
        let class = to.saml().and_then(|saml| saml.class(Assurance::of(&factors)));
        let (ahead, key) = (self.ahead(view), self.signing_key_of(view, application)?);
        let ends_at = session.opened_at.plus(application.settings.session).min(session.expires_at);
        let asserted = end_date::Asserted::Saml {
            client: &application.client.id,
            attributes: &application.settings.attributes,
        };
        let ends_at = asserted.cap(view, account, &session.principal, ends_at)?;
        let membership = Membership::of_session(view, account, session, session.opened_at)?;
        let ends_at = if membership.is_some() {
            end_date::cap(view, account, &session.principal, ends_at)?
        } else {
            ends_at
        };
        let ends_at = terms_of(view, account, session.id)?.cap(ends_at);
        let assertion = Assertion {
            id: &new_id()?,
            audience: application.audience().map_err(|_| Rejection::BadCredentials)?,
            name_id: &conclave_saml::NameId::new(format_uri(stored.name_id.format), stored.name_id.value),
            authn_instant: Time(ahead.date(own.authenticated_at).0),
            authn_context: class.ok_or(Rejection::BadCredentials)?,
            session_index: &stored.index.to_string(),
            session_not_on_or_after: Some(Time(ahead.date(ends_at).0)),
            attributes: &application.attributes(
                view,
                &session.principal,
                (session.id, &factors),
                membership.as_ref(),
            )?,
        };
        let sign = match application.settings.signs {
            SignedPart::Both => Sign::Both,
            SignedPart::Assertion => Sign::Assertion,
            SignedPart::Response => Sign::Response,
        };
        let id = new_id()?;
        let response = application.response(&id, self.saml_now(view), to);
        Ok(application
            .recipient()
            .and_then(|recipient| response.success(&assertion, &key, sign, recipient.as_ref())))
    }

    /// The form that tells an application why nobody is signed in.
    pub fn saml_failure(
        &self,
        view: &View,
        application: &ServiceProvider,
        to: &Return,
        status: &Status,
    ) -> Result<Form, Failure> {
        let key = self.signing_key_of(view, application)?;
        application.response(&new_id()?, self.saml_now(view), to).failure(status, &key).map_err(unsigned)
    }

    /// Previews an assertion by the code that writes real ones. The client's access rule is not applied.
    pub fn preview_saml(
        &self,
        (permit, _): (&Permit<ReadClients>, &Permit<ReadUsers>),
        client: &ClientId,
        user: UserId,
    ) -> Result<Preview, Failure> {
        let (view, account, principal) = (permit.rows(), permit.account(), Principal::User(user));
        let application =
            ServiceProvider::find(view, account, client)?.ok_or(Rejection::NotFound(Noun::Client))?;
        if let Err(Rejection::NotFound(_)) = principal.standing(view, account) {
            return Err(Rejection::invalid("user", "only an active user gets assertions").into());
        }
        let (settings, now) = (&application.settings, self.saml_now(view));
        let name_id = application.sample_name_id(view, &principal)?.map(|name_id| name_id.value);
        let name_id_format = format_uri(settings.name_id);
        let attributes = merge_attributes(&application.attributes(
            view,
            &principal,
            (SessionId::new(Uuid::nil()), &[Factor::Password]),
            None,
        )?);
        let response = Response {
            header: Header { id: "_response", issuer: &application.issuer, now },
            acs_url: settings.acs_urls.first().map_or_default(RedirectUri::as_str),
            in_response_to: None,
            relay_state: None,
        };
        let xml = response.preview(&Assertion {
            id: "_assertion",
            audience: application.audience().unwrap_or_default(),
            name_id: &conclave_saml::NameId::new(name_id_format, name_id.clone().unwrap_or_default()),
            authn_instant: now,
            authn_context: default_context(false),
            session_index: "_session",
            session_not_on_or_after: Some(now.plus_seconds(settings.session.seconds())),
            attributes: &attributes,
        });
        let attributes = attributes.into_iter().map(|Attribute { name, values }| (name, values)).collect();
        Ok(Preview { name_id, name_id_format, attributes, xml })
    }
}

/// A list gives a value for each item. Numbers, booleans and objects are written as JSON.
fn texts(value: Value) -> Vec<String> {
    match value {
        Value::Null => Vec::new(),
        Value::String(text) => vec![text],
        Value::Array(items) => items.into_iter().flat_map(texts).collect(),
        Value::Bool(_) | Value::Number(_) | Value::Object(_) => vec![value.to_string()],
    }
}
