//! Conclave as a SAML service provider: requests, responses, and the metadata of both sides.
//!
//! # Why there is no list of used assertions
//! The ID of a request is the ID of the session that its response opens. The log opens a session once, so an assertion signs in
//! once, whichever nodes race. A response that answers no request cannot be bound to a browser, and signs nobody in.

mod attributes;
mod groups;
mod metadata;
mod request;
mod response;
mod subject;

pub use attributes::NAME_ID;
pub use metadata::{CertificateFacts, ProviderMetadata, parse_certificates};
pub use response::{SamlOutcome, SamlResponse, VerifiedResponse, is_denied_at_provider};
pub use subject::{PERSISTENT_NAME_ID, find_subject_warning, sends_usernames};

use conclave_saml::Certificate;

use crate::app::Failure;
use crate::app::openid::IssuerUrls;
use crate::domain::{AccountId, saml};

/// What an administrator enters at the provider.
pub struct ServiceProviderUrls {
    pub entity_id: String,
    pub acs_url: String,
    pub metadata_url: String,
}

impl ServiceProviderUrls {
    /// The URLs for the provider with this ID.
    pub fn new(urls: &IssuerUrls, account: AccountId, id: &str) -> Self {
        let base = urls.endpoints.rsplit_once("/oidc/").map_or("", |(base, _)| base);
        let entity_id = format!("{base}/saml/{account}/sp/{id}");
        Self { acs_url: format!("{entity_id}/acs"), metadata_url: format!("{entity_id}/metadata"), entity_id }
    }
}

fn decode(stored: &saml::Certificate) -> Result<Certificate, Failure> {
    Certificate::from_der(&stored.0).map_err(|_| Failure::Internal("a stored certificate is damaged"))
}
