//! Reads the metadata and the certificates of a SAML provider, keeps them up to date, and writes our own metadata.

use std::time::Duration;

use conclave_cluster::state::View;
use conclave_saml::Certificate;
use conclave_saml::metadata::{Acs, IdentityProvider, ServiceProvider};
use tokio::time::Instant;

use super::{ServiceProviderUrls, decode};
use crate::app::federation::Fault;
use crate::app::openid::IssuerUrls;
use crate::app::saml::wire_binding;
use crate::app::{App, Failure, Request};
use crate::domain::federation::{FederationCommand, Provider, ProviderUrl, Saml};
use crate::domain::saml::application::Binding;
use crate::domain::saml::key::Owner;
use crate::domain::{AccountId, Action, Origin, Rejection, Timestamp, saml};

/// What is stored of a provider's metadata.
pub struct ProviderMetadata {
    pub entity_id: String,
    pub sso_url: ProviderUrl,
    /// HTTP-Redirect if the provider offers it, because that needs no page between.
    pub sso_binding: Binding,
    other_sso: Option<(Binding, ProviderUrl)>,
    pub certificates: Vec<saml::Certificate>,
    pub wants_signed_requests: bool,
}

/// A certificate as administrators see it.
pub struct CertificateFacts {
    pub pem: String,
    pub subject: String,
    /// SHA-256.
    pub fingerprint: String,
    pub expires_at: Timestamp,
}

const RECORD_WITHIN: Duration = Duration::from_secs(5);

impl ProviderMetadata {
    /// `field` is named in errors.
    pub fn parse(field: &str, xml: &str) -> Result<Self, Rejection> {
        let read = IdentityProvider::read(xml.as_bytes()).map_err(|error| invalid(field, &error))?;
        let offered = [Binding::Redirect, Binding::Post]
            .into_iter()
            .filter_map(|binding| Some((binding, read.sso_url(wire_binding(binding))?)));
        let mut sso =
            offered.map(|(binding, url)| Some((binding, ProviderUrl::parse_with_query(field, url).ok()?)));
        let (sso_binding, sso_url) = sso.next().flatten().ok_or_else(|| {
            Rejection::invalid(
                field,
                "the Location of the SingleSignOnService in the metadata must be an https URL",
            )
        })?;
        let other_sso = sso.next().flatten();

        Ok(Self {
            sso_url,
            sso_binding,
            other_sso,
            certificates: read.signing_certificates.iter().map(encode).collect(),
            wants_signed_requests: read.wants_signed_requests,
            entity_id: read.entity_id,
        })
    }

    /// The certificates that are left out. Empty for a document that [`Self::parse`] rejects as a whole.
    pub fn list_warnings(xml: &str) -> Vec<String> {
        IdentityProvider::list_warnings(xml.as_bytes()).unwrap_or_default()
    }

    /// The SSO URL for this binding, if the provider offers it.
    pub fn sso_url_for(&self, binding: Binding) -> Option<&ProviderUrl> {
        let other = self.other_sso.as_ref().filter(|(other, _)| *other == binding).map(|(_, url)| url);
        if binding == self.sso_binding { Some(&self.sso_url) } else { other }
    }
}

impl CertificateFacts {
    pub fn of(stored: &saml::Certificate) -> Result<Self, Failure> {
        let certificate = decode(stored)?;
        Ok(Self {
            pem: certificate.pem(),
            subject: certificate.subject().to_owned(),
            fingerprint: certificate.sha256_fingerprint(),
            expires_at: Timestamp(certificate.not_after().0),
        })
    }
}

/// Each text is base64, or has one or more certificates in PEM.
pub fn parse_certificates(texts: &[String]) -> Result<Vec<saml::Certificate>, Rejection> {
    let mut all = Vec::new();
    for text in texts {
        for certificate in
            Certificate::parse_all(text.as_bytes()).map_err(|error| invalid("certificates", &error))?
        {
            let certificate = encode(&certificate);
            if !all.contains(&certificate) {
                all.push(certificate);
            }
        }
    }
    Ok(all)
}

impl App {
    /// Our metadata for this provider.
    pub async fn service_provider_metadata(
        &self,
        view: &View,
        (account, urls): (AccountId, &IssuerUrls),
        (provider, saml): (&Provider, &Saml),
        request: &Request,
    ) -> Result<String, Failure> {
        let keys = self.saml_keys(view, account, &Owner::Provider(provider.reference()), request).await?;
        let certificates = keys.iter().map(|key| decode(&key.certificate)).collect::<Result<Vec<_>, _>>()?;
        let ours = ServiceProviderUrls::new(urls, account, provider.id.as_str());
        let metadata = ServiceProvider {
            entity_id: ours.entity_id,
            acs: vec![Acs { url: ours.acs_url, index: 0 }],
            // AD FS holds one encryption certificate, and encrypts as soon as it has it. All our keys decrypt.
            encryption_certificates: certificates
                .first()
                .filter(|_| saml.encrypts)
                .cloned()
                .into_iter()
                .collect(),
            signing_certificates: certificates,
            signs_requests: saml.signs_requests,
            ..ServiceProvider::default()
        };
        Ok(metadata.to_xml())
    }

    /// Takes over the certificates at the provider's metadata URL, if it has one. If that cannot be read, the stored ones stay.
    pub(in crate::app) async fn refresh_provider_certificates(
        &self,
        account: AccountId,
        provider: &Provider,
    ) {
        let Some(saml) = provider.saml() else { return };
        let detail = match self.published_metadata(account, provider, saml).await {
            Ok(Some(ProviderMetadata { certificates, .. }))
                if !is_same(&certificates, &saml.certificates) =>
            {
                let (provider, version) = (provider.reference(), saml.version);
                let action = Action::Federation(FederationCommand::RefreshCertificates {
                    provider,
                    version,
                    certificates,
                });
                let Err(failure) = self.execute_as_system(account, action).await else { return };
                format!("The certificates in the metadata could not be stored: {failure}.")
            }
            Ok(_) => return,
            Err(fault) => fault.detail,
        };
        let request = Request::once(Instant::now() + RECORD_WITHIN, Origin::default());
        self.record_provider_failure(account, provider, &detail, &request).await;
    }

    /// Compares the stored settings with the provider's metadata, if it has a URL.
    pub(in crate::app::federation) async fn test_saml(
        &self,
        account: AccountId,
        provider: &Provider,
        saml: &Saml,
        binding: Binding,
    ) -> Result<String, Fault> {
        const REST: &str = "Only a sign-in verifies the settings at the provider.";
        const SAVE: &str = "Import the metadata again.";
        match self.published_metadata(account, provider, saml).await? {
            None => Ok(format!("It has no metadata URL, so no request was sent. {REST}")),
            Some(read) if read.sso_url_for(binding) != Some(&saml.sso_url) => Err(Fault::new(format!(
                "The metadata has another SSO URL or binding: {}. {SAVE}",
                read.sso_url.as_str()
            ))),
            Some(read) if !is_same(&read.certificates, &saml.certificates) => Err(Fault::new(format!(
                "The metadata has other certificates. {SAVE} Otherwise that happens within a day."
            ))),
            Some(_) => Ok(format!("The metadata has the stored SSO URL and certificates. {REST}")),
        }
    }

    async fn published_metadata(
        &self,
        account: AccountId,
        provider: &Provider,
        saml: &Saml,
    ) -> Result<Option<ProviderMetadata>, Fault> {
        const FIELD: &str = "metadata_url";
        let Some(url) = &saml.metadata_url else { return Ok(None) };
        let fetched = match provider.id.organization() {
            Some(_) => self.fetch_organization_metadata(account, url.as_str(), FIELD).await,
            None => self.fetch_saml_metadata(account, url.as_str(), FIELD).await,
        };
        let read = fetched.and_then(|xml| Ok(ProviderMetadata::parse(FIELD, &xml)?)).map_err(|failure| {
            let cause = if let Failure::Rejected(Rejection::Invalid { rule, .. }) = &failure {
                rule.clone()
            } else {
                failure.to_string()
            };
            Fault::new(format!("The metadata could not be used: {}.", cause.trim_end_matches('.')))
        })?;
        if read.entity_id != saml.entity_id {
            return Err(Fault::new(format!(
                "The metadata describes `{}`, but the entity ID is `{}`.",
                read.entity_id, saml.entity_id
            )));
        }
        Ok(Some(read))
    }
}

/// The order means nothing.
fn is_same(one: &[saml::Certificate], other: &[saml::Certificate]) -> bool {
    one.len() == other.len() && one.iter().all(|certificate| other.contains(certificate))
}

fn encode(certificate: &Certificate) -> saml::Certificate {
    saml::Certificate(certificate.der().to_vec())
}

fn invalid(field: &str, error: &conclave_saml::Error) -> Rejection {
    Rejection::invalid(field, error.to_string().trim_end_matches('.'))
}
