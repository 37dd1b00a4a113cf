//! A server certificate, and a TLS client that trusts it.

use std::fs;
use std::path::Path;
use std::sync::Arc;

use conclave::clock::LogTime;
use conclave_cluster::NodeId;
use conclave_cluster::pki::{Authority, NodeCertificate};
use tokio_rustls::TlsConnector;
use tokio_rustls::rustls::crypto::aws_lc_rs;
use tokio_rustls::rustls::pki_types::CertificateDer;
use tokio_rustls::rustls::pki_types::pem::PemObject;
use tokio_rustls::rustls::{ClientConfig, RootCertStore};

/// A certificate that any authority could have issued; the cluster's own is at hand.
pub struct Issued {
    pub certificate: NodeCertificate,
    pub name: String,
}

pub fn issue(folder: &Path) -> Issued {
    // Any day will do that is not far from today: the validity is a year.
    let now = conclave::clock::Clock::now(&conclave::clock::SystemClock);
    let authority = Authority::create(LogTime(now.0)).unwrap();
    let certificate = authority.issue(NodeId(1), now).unwrap();
    fs::write(folder.join("tls.pem"), &certificate.certificate).unwrap();
    fs::write(folder.join("tls.key"), &certificate.key).unwrap();
    Issued { certificate, name: authority.cluster().node_name(NodeId(1)) }
}

pub fn client(issued: &Issued) -> TlsConnector {
    let mut roots = RootCertStore::empty();
    roots.add(CertificateDer::from_pem_slice(issued.certificate.authority.as_bytes()).unwrap()).unwrap();
    let config = ClientConfig::builder_with_provider(Arc::new(aws_lc_rs::default_provider()))
        .with_safe_default_protocol_versions()
        .unwrap()
        .with_root_certificates(roots)
        .with_no_client_auth();
    TlsConnector::from(Arc::new(config))
}
