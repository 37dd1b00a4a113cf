//! The client of an enrolment.

use std::io;
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::{self, TcpStream};
use tokio::time;
use tokio_rustls::TlsConnector;
use tokio_rustls::client::TlsStream;
use tokio_rustls::rustls::client::WebPkiServerVerifier;
use tokio_rustls::rustls::client::danger::{HandshakeSignatureValid, ServerCertVerified, ServerCertVerifier};
use tokio_rustls::rustls::pki_types::{CertificateDer, ServerName, UnixTime};
use tokio_rustls::rustls::version::TLS13;
use tokio_rustls::rustls::{
    self, AlertDescription, CertificateError, ClientConfig, DigitallySignedStruct, OtherError, RootCertStore,
    SignatureScheme,
};

use super::{EnrolError, Kind, MAX_BYTES, read_bounded, write_bounded};
use crate::clock::{Clock, LogTime, SystemClock};
use crate::identity::{ClusterId, Identity, NodeId};
use crate::network::tls::{self, ENROLMENT};
use crate::pki::{self, Authority, CertificateFacts, NodeCertificate};

/// How the client authenticates the node, and itself.
#[derive(Clone, Copy, Debug)]
pub enum Trust<'a> {
    /// For a machine with a join token: the node must present an authority with this fingerprint. The client presents
    /// no certificate.
    Fingerprint {
        /// The cluster to join.
        cluster: ClusterId,
        /// See [`Authority::fingerprint`].
        fingerprint: [u8; 32],
    },
    /// For a candidate: it holds the authority, and proves that with a certificate.
    Authority(&'a Authority),
    /// For a candidate, and a member of a cluster that replaces the authority's: both prove that they hold its key.
    /// The member's answer can therefore name another authority, see [`Trust::pinned_to`].
    Successor(&'a Authority),
}

impl Trust<'_> {
    /// Trusts the authority with this certificate (PEM), which must have come from a successor.
    ///
    /// # Errors
    /// When it is not the authority of `cluster`.
    pub fn pinned_to(cluster: ClusterId, authority: &str) -> Result<Self, String> {
        let certificates = tls::certificates(authority)?;
        let own = certificates.first().filter(|first| pki::cluster_of(first) == Some(cluster));
        let fingerprint = own.and_then(pki::fingerprint_of_authority);
        let fingerprint = fingerprint.ok_or_else(|| format!("its CA is not that of cluster {cluster}"))?;
        Ok(Self::Fingerprint { cluster, fingerprint })
    }

    /// Checks the certificate that a node received when it joined: it must be for `node` and the key beside it, signed
    /// by the trusted authority, and come with no other authority. Its dates do not matter.
    ///
    /// # Errors
    /// What is wrong with the certificate.
    pub fn check(&self, given: &NodeCertificate, node: NodeId) -> Result<(), String> {
        let identity = Identity { cluster: self.cluster(), node };
        let authorities = tls::certificates(&given.authority)?;
        let is_trusted = |shown| pki::fingerprint_of_authority(shown) == Some(self.fingerprint());
        if !authorities.iter().all(is_trusted) {
            return Err("it was issued by another CA".to_owned());
        }
        given.check(identity)?;
        tls::verify(given, identity)
    }

    /// The cluster of the trusted authority.
    #[must_use]
    pub fn cluster(&self) -> ClusterId {
        match self {
            Self::Fingerprint { cluster, .. } => *cluster,
            Self::Authority(authority) | Self::Successor(authority) => authority.cluster(),
        }
    }

    fn fingerprint(&self) -> [u8; 32] {
        match self {
            Self::Fingerprint { fingerprint, .. } => *fingerprint,
            Self::Authority(authority) | Self::Successor(authority) => authority.fingerprint(),
        }
    }

    /// The name that the certificate of the other side must have.
    fn server_name(&self) -> String {
        match self {
            Self::Fingerprint { .. } | Self::Authority(_) => self.cluster().member_name(),
            Self::Successor(_) => self.cluster().successor_name(),
        }
    }
}

/// Sends one request to the node at `address` (`host:port`), and waits for the answer, for `within` at most. Nothing is
/// sent before the node has proved that it belongs to the right cluster.
///
/// # Errors
/// See [`EnrolError`].
pub async fn ask(
    address: &str,
    trust: Trust<'_>,
    request: Bytes,
    within: Duration,
) -> Result<Bytes, EnrolError> {
    ask_by(&[SystemClock.now()], address, trust, request, within).await
}

/// Like [`ask`], but the certificate of the node must be valid at any one of `times` instead of now, because this
/// machine's clock may be wrong. Its dates do not matter to a candidate.
///
/// # Errors
/// As [`ask`].
pub async fn ask_by(
    times: &[LogTime],
    address: &str,
    trust: Trust<'_>,
    request: Bytes,
    within: Duration,
) -> Result<Bytes, EnrolError> {
    if request.len() > MAX_BYTES {
        return Err(EnrolError::TooLong);
    }
    let config = config(trust, times).map_err(EnrolError::Own)?;
    let name = ServerName::try_from(trust.server_name());
    let name = name.map_err(|error| EnrolError::Own(error.to_string()))?;
    let asking = async {
        let stream = connect(address).await?;
        let connecting = TlsConnector::from(Arc::new(config)).connect(name, stream);
        let mut stream = connecting.await.map_err(|error| unmet(address, &error, times))?;
        if stream.get_ref().1.alpn_protocol() != Some(ENROLMENT) {
            let reason = "it does not speak of enrolment".to_owned();
            return Err(EnrolError::NotPeerPort { address: address.to_owned(), reason });
        }
        exchange(address, &mut stream, &request).await
    };
    let late = || EnrolError::TimedOut { address: address.to_owned(), within };
    time::timeout(within, asking).await.unwrap_or_else(|_| Err(late()))
}

async fn connect(address: &str) -> Result<TcpStream, EnrolError> {
    let unresolved = |reason: String| EnrolError::Unresolved { address: address.to_owned(), reason };
    let found = net::lookup_host(address).await.map_err(|error| unresolved(error.to_string()))?;
    let mut last = None;
    for candidate in found {
        match TcpStream::connect(candidate).await {
            Ok(stream) => return Ok(stream),
            Err(error) => last = Some(error),
        }
    }
    let Some(error) = last else { return Err(unresolved("the host name does not resolve".to_owned())) };
    Err(EnrolError::Unreachable { address: address.to_owned(), reason: error.to_string() })
}

async fn exchange(
    address: &str,
    stream: &mut TlsStream<TcpStream>,
    request: &Bytes,
) -> Result<Bytes, EnrolError> {
    let talk = async {
        // A busy node answers without reading the request, and then sending it may fail.
        let sent = write_bounded(stream, request).await;
        let kind = match stream.read_u8().await {
            Ok(kind) => kind,
            Err(error) => return Err(sent.err().unwrap_or(error)),
        };
        let answer = read_bounded(stream).await?;
        // The answer is there; how the connection ends does not matter.
        drop(stream.shutdown().await);
        Ok((kind, answer))
    };
    let (kind, answer) = talk.await.map_err(|error| broken(address, &error))?;
    let address = address.to_owned();
    let Some(answer) = answer else {
        let reason = "its answer is too long".to_owned();
        return Err(EnrolError::NotPeerPort { address, reason });
    };
    let text = || String::from_utf8_lossy(&answer).chars().filter(|c| !c.is_control()).collect();
    if kind == Kind::Answer as u8 {
        Ok(answer)
    } else if kind == Kind::NotNow as u8 {
        Err(EnrolError::NotNow { address, reason: text() })
    } else if kind == Kind::Refused as u8 {
        Err(EnrolError::Refused { address, reason: text() })
    } else {
        let reason = "an answer of a kind that this program does not know".to_owned();
        Err(EnrolError::NotPeerPort { address, reason })
    }
}

/// The error for a TLS handshake that failed.
fn unmet(address: &str, error: &io::Error, times: &[LogTime]) -> EnrolError {
    let address = address.to_owned();
    let not_a_node = |reason: String| EnrolError::NotPeerPort { address: address.clone(), reason };
    let Some(fault) = tls_fault(error) else {
        // An overloaded node closes the connection like this, and so do many other servers.
        return EnrolError::Lost { address, reason: error.to_string() };
    };
    let rustls::Error::InvalidCertificate(fault) = fault else { return not_a_node(fault.to_string()) };
    if let CertificateError::Other(OtherError(other)) = fault {
        match other.downcast_ref::<BadCertificate>() {
            Some(BadCertificate::OtherCluster(cluster)) => {
                EnrolError::OtherCluster { address, cluster: Some(*cluster) }
            }
            Some(BadCertificate::NoCluster) => {
                not_a_node("its certificate is not a node certificate".to_owned())
            }
            Some(BadCertificate::Outdated { not_before, not_after }) => EnrolError::Clock {
                address,
                not_before: *not_before,
                not_after: *not_after,
                times: times.to_vec(),
            },
            None => not_a_node(other.to_string()),
        }
    } else {
        // The server presents the right authority, but that has not issued the server's certificate.
        EnrolError::OtherCluster { address, cluster: None }
    }
}

/// The error for a connection that ended after the handshake: the node may have refused this machine's certificate.
fn broken(address: &str, error: &io::Error) -> EnrolError {
    let address = address.to_owned();
    match tls_fault(error) {
        Some(rustls::Error::AlertReceived(AlertDescription::CertificateExpired)) => {
            EnrolError::OtherClock { address, now: SystemClock.now() }
        }
        Some(rustls::Error::AlertReceived(
            AlertDescription::UnknownCA | AlertDescription::DecryptError | AlertDescription::BadCertificate,
        )) => {
            let reason = "it does not know the authority that this machine holds".to_owned();
            EnrolError::Refused { address, reason }
        }
        _ => EnrolError::Lost { address, reason: error.to_string() },
    }
}

fn tls_fault(error: &io::Error) -> Option<&rustls::Error> {
    error.get_ref()?.downcast_ref()
}

fn config(trust: Trust<'_>, times: &[LogTime]) -> Result<ClientConfig, String> {
    let times = match trust {
        Trust::Fingerprint { .. } => Some(times.to_vec()),
        Trust::Authority(_) | Trust::Successor(_) => None,
    };
    let verifier = Pinned { fingerprint: trust.fingerprint(), times };
    let builder = ClientConfig::builder_with_provider(tls::provider())
        .with_protocol_versions(&[&TLS13])
        .map_err(|error| error.to_string())?
        .dangerous()
        .with_custom_certificate_verifier(Arc::new(verifier));
    let mut config = match trust {
        Trust::Fingerprint { .. } => builder.with_no_client_auth(),
        Trust::Authority(authority) | Trust::Successor(authority) => {
            let own = authority.issue_candidate(SystemClock.now()).map_err(|error| error.to_string())?;
            let chain = tls::certificates(&own.certificate)?;
            builder.with_client_auth_cert(chain, tls::key(&own)?).map_err(|error| error.to_string())?
        }
    };
    config.alpn_protocols = vec![ENROLMENT.to_vec()];
    Ok(config)
}

/// Finds the authority with the fingerprint among the certificates of the server, and has rustls verify the server's
/// certificate with it. The only checks made here are that comparison and the one of dates.
#[derive(Debug)]
struct Pinned {
    fingerprint: [u8; 32],
    /// The certificate must be valid at one of these times; with `None`, its dates do not matter.
    times: Option<Vec<LogTime>>,
}

/// Why the certificate of the server is refused.
#[derive(Clone, Copy, Debug, thiserror::Error)]
enum BadCertificate {
    /// As the certificate states; not verified.
    #[error("it belongs to cluster {0}")]
    OtherCluster(ClusterId),
    #[error("it belongs to no cluster")]
    NoCluster,
    #[error("it has expired or is not valid yet")]
    Outdated { not_before: LogTime, not_after: LogTime },
}

impl From<BadCertificate> for rustls::Error {
    fn from(bad: BadCertificate) -> Self {
        CertificateError::Other(OtherError(Arc::new(bad))).into()
    }
}

impl ServerCertVerifier for Pinned {
    fn verify_server_cert(
        &self,
        end_entity: &CertificateDer<'_>,
        intermediates: &[CertificateDer<'_>],
        server_name: &ServerName<'_>,
        ocsp_response: &[u8],
        _: UnixTime,
    ) -> Result<ServerCertVerified, rustls::Error> {
        let is_pinned = |shown: &&CertificateDer<'_>| {
            pki::fingerprint_of_authority(shown).is_some_and(|found| found == self.fingerprint)
        };
        let Some(authority) = intermediates.iter().find(is_pinned) else {
            let cluster = intermediates.iter().find_map(pki::cluster_of);
            return Err(cluster.map_or(BadCertificate::NoCluster, BadCertificate::OtherCluster).into());
        };
        let mut roots = RootCertStore::empty();
        roots.add(authority.clone())?;
        let verifier = WebPkiServerVerifier::builder_with_provider(Arc::new(roots), tls::provider()).build();
        let verifier = verifier.map_err(|error| rustls::Error::General(error.to_string()))?;
        let CertificateFacts { not_before, not_after, .. } =
            CertificateFacts::of_der(end_entity).map_err(|_| CertificateError::BadEncoding)?;
        // Checks all but the dates, by verifying at a time within them.
        let last = UnixTime::since_unix_epoch(Duration::from_millis(not_after.0));
        let verified = verifier.verify_server_cert(end_entity, &[], server_name, ocsp_response, last)?;
        let is_good = |time: &LogTime| (not_before..=not_after).contains(time);
        if self.times.as_ref().is_none_or(|times| times.iter().any(is_good)) {
            return Ok(verified);
        }
        Err(BadCertificate::Outdated { not_before, not_after }.into())
    }

    fn verify_tls12_signature(
        &self,
        _: &[u8],
        _: &CertificateDer<'_>,
        _: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, rustls::Error> {
        Err(rustls::Error::General("TLS 1.2 is not supported".to_owned()))
    }

    fn verify_tls13_signature(
        &self,
        message: &[u8],
        certificate: &CertificateDer<'_>,
        signature: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, rustls::Error> {
        let algorithms = tls::provider().signature_verification_algorithms;
        rustls::crypto::verify_tls13_signature(message, certificate, signature, &algorithms)
    }

    fn supported_verify_schemes(&self) -> Vec<SignatureScheme> {
        tls::provider().signature_verification_algorithms.supported_schemes()
    }
}
