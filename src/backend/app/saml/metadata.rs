//! Writes our metadata for an application, and reads the other side's at its URL.

use std::time::Duration;

use conclave_cluster::state::View;
use conclave_saml::metadata::{self as wire, IdentityProvider, MEDIA_TYPE};
use conclave_saml::{Endpoint, MAX_XML_BYTES};
use hyper::header::ACCEPT;

use super::{ServiceProvider, format_uri, parse};
use crate::app::outbound::{NamedBy, OutboundRequest};
use crate::app::{App, Failure, Request};
use crate::domain::openid::redirect::RedirectUri;
use crate::domain::saml::application::Refresh;
use crate::domain::saml::{Certificate, SamlCommand};
use crate::domain::{AccountId, Action, Origin, Rejection};

const FIELD: &str = "saml.metadata_url";
/// Shorter than the default timeout of a request, so that the caller learns the cause.
const FETCH_TIMEOUT: Duration = Duration::from_secs(4);

impl App {
    /// The metadata of the identity provider that an application sees.
    pub async fn saml_metadata(
        &self,
        view: &View,
        application: &ServiceProvider,
        request: &Request,
    ) -> Result<String, Failure> {
        let keys = self.saml_keys(view, application.account, &application.owner(), request).await?;
        let certificates = keys.iter().map(|key| parse(&key.certificate)).collect::<Result<_, _>>();
        let provider = IdentityProvider {
            entity_id: application.issuer.clone(),
            sso: Endpoint::both(&application.endpoint("sso")),
            logout: Endpoint::both(&application.endpoint("logout")),
            signing_certificates: certificates
                .map_err(|_| Failure::Internal("a stored SAML key is malformed"))?,
            wants_signed_requests: application.settings.requires_signed_requests,
            name_id_formats: vec![format_uri(application.settings.name_id).to_owned()],
        };
        Ok(provider.to_xml())
    }

    /// Reads the document at a URL that an administrator has entered. A failure is a rejection of `field`.
    pub async fn fetch_saml_metadata(
        &self,
        account: AccountId,
        url: &str,
        field: &str,
    ) -> Result<String, Failure> {
        self.fetch_metadata(OutboundRequest::get(account, url), field).await
    }

    /// The same for a URL of an organization's provider.
    pub async fn fetch_organization_metadata(
        &self,
        account: AccountId,
        url: &str,
        field: &str,
    ) -> Result<String, Failure> {
        let Some(_slot) = self.organization_slots.take_shared(account) else {
            return Err(Failure::Busy { retry_after: FETCH_TIMEOUT });
        };
        let request = OutboundRequest {
            named_by: NamedBy::Organization,
            ..OutboundRequest::get(AccountId::CLUSTER, url)
        };
        self.fetch_metadata(request, field).await
    }

    async fn fetch_metadata(&self, request: OutboundRequest<'_>, field: &str) -> Result<String, Failure> {
        let invalid =
            |why: &str| Failure::from(Rejection::invalid(field, &format!("cannot read the metadata: {why}")));
        let request = OutboundRequest {
            headers: vec![(ACCEPT, format!("{MEDIA_TYPE}, */*"))],
            max_bytes: MAX_XML_BYTES,
            timeout: FETCH_TIMEOUT,
            ..request
        };
        let fetched = self.outbound.request(request).await.map_err(|error| invalid(&error.to_string()))?;
        match fetched.status {
            200 => text_of(&fetched.body).ok_or_else(|| invalid("it is not valid UTF-16")),
            300..400 => Err(invalid("the URL redirects: enter the one that it leads to")),
            status => Err(invalid(&format!("the response has status {status}"))),
        }
    }

    /// Takes over the certificates at an application's metadata URL, if it has one. After a failure, the stored ones stay.
    pub(super) async fn refresh_saml_certificates(&self, application: &ServiceProvider) {
        let Some(url) = &application.settings.metadata_url else { return };
        if let Err(failure) = self.take_over_certificates(application, url).await {
            // The URL may contain a token.
            let detail = format!("The certificates were not updated from the metadata URL: {failure}");
            self.record_saml_rejection(application, Origin::default(), detail);
        }
    }

    async fn take_over_certificates(
        &self,
        application: &ServiceProvider,
        url: &RedirectUri,
    ) -> Result<(), Failure> {
        let xml = self.fetch_saml_metadata(application.account, url.as_str(), FIELD).await?;
        let published = wire::ServiceProvider::read(xml.as_bytes());
        let published = published.map_err(|error| Rejection::invalid(FIELD, &error.to_string()))?;
        let (certificates, encryption_certificate) = split_certificates(&published);
        let refresh = Refresh {
            client: application.client.id.clone(),
            metadata_url: url.clone(),
            entity_id: published.entity_id,
            certificates,
            encryption_certificate,
        };
        let action = Action::Saml(SamlCommand::RefreshCertificates(refresh));
        self.execute_as_system(application.account, action).await.map(drop)
    }
}

/// The signing certificates in metadata, and the one for encryption.
pub fn split_certificates(metadata: &wire::ServiceProvider) -> (Vec<Certificate>, Option<Certificate>) {
    let stored = |certificate: &conclave_saml::Certificate| Certificate(certificate.der().to_vec());
    (
        metadata.signing_certificates.iter().map(stored).collect(),
        metadata.encryption_certificates.first().map(stored),
    )
}

/// UTF-16 begins with a byte-order mark in XML. Other text that is not UTF-8 counts as ISO-8859-1.
fn text_of(bytes: &[u8]) -> Option<String> {
    let (unit, rest): (fn([u8; 2]) -> u16, _) = match bytes {
        [0xff, 0xfe, rest @ ..] => (u16::from_le_bytes, rest),
        [0xfe, 0xff, rest @ ..] => (u16::from_be_bytes, rest),
        _ => {
            let latin1 = |_| bytes.iter().copied().map(char::from).collect();
            return Some(String::from_utf8(bytes.to_vec()).unwrap_or_else(latin1));
        }
    };
    String::from_utf16(&rest.as_chunks().0.iter().copied().map(unit).collect::<Vec<_>>()).ok()
}
