//! Connections to the LDAP servers of identity providers. Their addresses are checked like those of any other request.

use std::io;
use std::sync::Arc;

use tokio::net::TcpStream;
use tokio_rustls::TlsConnector;
use tokio_rustls::rustls::client::WebPkiServerVerifier;
use tokio_rustls::rustls::client::danger::{HandshakeSignatureValid, ServerCertVerified, ServerCertVerifier};
use tokio_rustls::rustls::crypto::aws_lc_rs;
use tokio_rustls::rustls::pki_types::{CertificateDer, ServerName, UnixTime};
use tokio_rustls::rustls::{ClientConfig, DigitallySignedStruct, Error, RootCertStore, SignatureScheme};

use super::{NotFetched, Outbound, is_public, reach};
use crate::domain::AccountId;
use crate::domain::directory::ldap::LdapUrl;

/// Accepts a listed certificate itself, or one that a listed authority has issued. The usual checks reject most self-signed
/// certificates, because those are marked as authorities or have no `subjectAltName`.
#[derive(Debug)]
struct Listed {
    certificates: Vec<Vec<u8>>,
    usual: Arc<WebPkiServerVerifier>,
}

impl Outbound {
    /// Connects to a server that an administrator of the account has named.
    pub(in crate::app) async fn connect_ldap(
        &self,
        account: AccountId,
        url: &LdapUrl,
    ) -> Result<TcpStream, NotFetched> {
        self.isolation.check(&url.host, url.port)?;

        let addresses = (self.resolve)(url.host.clone(), url.port).await?;
        let is_listed =
            |ip| self.allowed.iter().any(|entry| entry.allows(Some(account.as_str()), &url.host, ip));
        if let Some(inner) = addresses.iter().find(|one| !is_public(one.ip()) && !is_listed(one.ip())) {
            return Err(NotFetched::NotPublic { host: url.host.clone(), address: inner.ip() });
        }
        let stream = reach(&url.host, &addresses).await?;
        stream.set_nodelay(true)?;
        Ok(stream)
    }

    /// Trusts only these certificates, or the authorities of the system if there are none.
    pub(in crate::app) fn ldap_tls(&self, authorities: &[Vec<u8>]) -> io::Result<TlsConnector> {
        if authorities.is_empty() {
            return self.tls().map(TlsConnector::from);
        }
        let mut roots = RootCertStore::empty();
        for der in authorities {
            roots.add(CertificateDer::from(der.as_slice())).map_err(io::Error::other)?;
        }
        let provider = Arc::new(aws_lc_rs::default_provider());
        let usual = WebPkiServerVerifier::builder_with_provider(Arc::new(roots), Arc::clone(&provider))
            .build()
            .map_err(io::Error::other)?;
        let config = ClientConfig::builder_with_provider(provider)
            .with_safe_default_protocol_versions()
            .map_err(io::Error::other)?
            .dangerous()
            .with_custom_certificate_verifier(Arc::new(Listed { certificates: authorities.to_vec(), usual }))
            .with_no_client_auth();
        Ok(TlsConnector::from(Arc::new(config)))
    }
}

impl ServerCertVerifier for Listed {
    fn verify_server_cert(
        &self,
        own: &CertificateDer<'_>,
        intermediates: &[CertificateDer<'_>],
        name: &ServerName<'_>,
        ocsp: &[u8],
        now: UnixTime,
    ) -> Result<ServerCertVerified, Error> {
        if self.certificates.iter().any(|listed| listed.as_slice() == own.as_ref()) {
            return Ok(ServerCertVerified::assertion());
        }
        self.usual.verify_server_cert(own, intermediates, name, ocsp, now)
    }

    fn verify_tls12_signature(
        &self,
        message: &[u8],
        own: &CertificateDer<'_>,
        signature: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, Error> {
        self.usual.verify_tls12_signature(message, own, signature)
    }

    fn verify_tls13_signature(
        &self,
        message: &[u8],
        own: &CertificateDer<'_>,
        signature: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, Error> {
        self.usual.verify_tls13_signature(message, own, signature)
    }

    fn supported_verify_schemes(&self) -> Vec<SignatureScheme> {
        self.usual.supported_verify_schemes()
    }
}
