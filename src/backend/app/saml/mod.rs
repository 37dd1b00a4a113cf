//! SAML 2.0: the identity provider, and the keys and metadata that it shares with the service provider.
//!
//! The crate `conclave-saml` reads and writes the messages. This module connects them to rows and commands, and does not know HTTP.
//!
//! # Why a sign-in is an authorization request
//! Access rules, required MFA, identity providers, registration and the way back from an email then work as for any client. Only
//! the response differs: see [`SamlReturn`].

mod assertion;
mod encryption;
mod job;
mod keys;
pub mod logout;
mod metadata;
mod request;

use conclave_cluster::state::View;
use conclave_saml::metadata::{self as wire, Acs};
use conclave_saml::{Error, Rule, Time, uri};

use super::{App, Failure};
use crate::auth::mint::Mint;
use crate::domain::audit::{Observation, Trail};
use crate::domain::openid::client::{self, Client, ClientId};
use crate::domain::saml::Certificate;
use crate::domain::saml::application::{self, NameIdFormat, Saml};
use crate::domain::saml::key::Owner;
use crate::domain::{AccountId, Actor, Origin, Rejection, openid};
pub use assertion::Preview;
pub use encryption::check_encryption;
pub(super) use keys::{Keys, associated_data};
pub use metadata::split_certificates;
pub use request::{SamlReturn, SignInRequest};

/// The event of a rejected message. Its target is the client, and its detail has the expected and the received value.
pub const REJECTION_EVENT: &str = "client.refuse-saml";

/// A client with SAML.
#[derive(Clone, Debug)]
pub struct ServiceProvider {
    pub account: AccountId,
    pub client: Client,
    pub settings: Saml,
    /// Our entity ID for this application.
    pub issuer: String,
}

impl ServiceProvider {
    /// The client, enabled or not. `None` also while the cluster has no URL.
    pub fn find(view: &View, account: AccountId, id: &ClientId) -> Result<Option<Self>, Rejection> {
        let found =
            (client::find(view, account, id)?, application::of(view, account, id)?, openid::base(view)?);
        let (Some(client), Some(settings), Some(base)) = found else { return Ok(None) };
        Ok(Some(Self {
            account,
            client: client.value,
            settings,
            issuer: application::issuer(&base, account, id),
        }))
    }

    /// The URL of one of our endpoints for this application.
    pub fn endpoint(&self, name: &str) -> String {
        format!("{}/{name}", self.issuer)
    }

    pub fn owner(&self) -> Owner {
        Owner::Client(self.client.id.clone())
    }

    /// The audience of its assertions.
    fn audience(&self) -> Result<&str, Error> {
        let unset = || Error::new(Rule::Issuer, "The entity ID of this application is not set yet.");
        self.settings.entity_id.as_deref().ok_or_else(unset)
    }

    /// Reads one of its messages. Without an entity ID, the error names the issuer, which is the value to enter.
    fn read<T>(&self, read: impl FnOnce(&wire::ServiceProvider) -> Result<T, Error>) -> Result<T, Error> {
        let Saml { entity_id, certificates, .. } = &self.settings;
        let message = read(&wire::ServiceProvider {
            entity_id: entity_id.clone().unwrap_or_default(),
            acs: self
                .settings
                .indexed_acs_urls()
                .map(|(url, index)| Acs { url: url.to_string(), index })
                .collect(),
            signing_certificates: certificates.iter().map(parse).collect::<Result<_, _>>()?,
            signs_requests: self.settings.requires_signed_requests,
            ..wire::ServiceProvider::default()
        });
        match (self.audience(), message) {
            (Err(unset), Err(Error { rule: Rule::Issuer, received, .. })) => Err(Error { received, ..unset }),
            (Err(unset), Ok(_)) => Err(unset),
            (_, message) => message,
        }
    }
}

/// A stored certificate as PEM; empty if it is damaged.
pub fn pem(certificate: &Certificate) -> String {
    parse(certificate).map_or_default(|parsed| parsed.pem())
}

impl App {
    /// Records why a message of an application was rejected, in the trail of checks.
    pub fn record_saml_rejection(&self, application: &ServiceProvider, origin: Origin, detail: String) {
        let observation = Observation {
            trail: Trail::Checks,
            by: Actor::Anonymous,
            origin,
            action: REJECTION_EVENT.to_owned(),
            target: application.owner().to_string(),
            success: false,
            detail,
            count: 1,
            used: None,
        };
        self.observe(application.account, observation);
    }

    /// The date by the wall clock, with which the other side compares our times.
    pub(in crate::app) fn saml_now(&self, view: &View) -> Time {
        Time(self.ahead(view).date(self.now(view)).0)
    }
}

fn parse(certificate: &Certificate) -> Result<conclave_saml::Certificate, Error> {
    conclave_saml::Certificate::from_der(&certificate.0)
}

/// A new ID for a message or an assertion. One UUID has fewer than the 128 random bits that SAML requires.
fn new_id() -> Result<String, Failure> {
    let mut mint = Mint::random();
    Ok(conclave_saml::id_from(&[mint.uuid()?.into_bytes(), mint.uuid()?.into_bytes()].concat()))
}

const fn format_uri(format: NameIdFormat) -> &'static str {
    match format {
        NameIdFormat::Persistent => uri::NAME_ID_PERSISTENT,
        NameIdFormat::Email => uri::NAME_ID_EMAIL,
        NameIdFormat::Unspecified => uri::NAME_ID_UNSPECIFIED,
        NameIdFormat::Transient => uri::NAME_ID_TRANSIENT,
    }
}

fn unsigned(_: Error) -> Failure {
    Failure::Internal("a SAML message could not be signed")
}

pub(super) const fn wire_binding(stored: application::Binding) -> conclave_saml::Binding {
    match stored {
        application::Binding::Redirect => conclave_saml::Binding::Redirect,
        application::Binding::Post => conclave_saml::Binding::Post,
    }
}
