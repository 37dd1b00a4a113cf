//! The cluster's own certificate authority, and the certificates by which nodes authenticate each other.
//!
//! # Why
//!
//! Anyone who reaches an unauthenticated Raft port controls the cluster, so there is no mode without mutual TLS.
//! A public authority cannot certify "node 2 of cluster X". If operators had to provide certificates before the
//! first start, they would need a switch to turn them off. So a cluster makes its own authority.
//!
//! The authority's key is needed only to issue; a node runs without it. A node's key never leaves the node that
//! made it: the node sends a [`CertificateRequest`], of which only the public key is used.
//!
//! Four names distinguish certificates, see [`crate::ClusterId`]: `node-<n>` is one node, `member` any node,
//! for clients that only know an address, `candidate` a machine that holds the authority and is no member
//! yet, and `successor` one that holds it and is a member of another cluster. The last two are accepted for
//! enrolment ([`crate::enrol`]) and nothing else.

mod authority;
mod facts;
mod node;
mod request;

use tokio_rustls::rustls::pki_types::{CertificateDer, ServerName};

pub use authority::{Authority, CLOCK_SKEW, SignedCertificate};
pub(crate) use authority::{cluster_of, fingerprint_of_authority};
pub use facts::{CertificateFacts, signed_at};
pub(crate) use facts::{certificates, date, serial_of};
pub use node::NodeCertificate;
pub use request::{CertificateRequest, request_fingerprint};

use crate::files;
use crate::identity::Identity;

/// What can go wrong while making, reading or writing certificates.
#[derive(Debug, thiserror::Error)]
pub enum PkiError {
    /// The library refused to make or read a certificate or key.
    #[error("cannot create a certificate: {0}")]
    Certificate(#[from] rcgen::Error),
    /// Not a certificate, or not the one expected.
    #[error("unusable certificate: {0}")]
    Unusable(String),
    /// The request for a certificate is not acceptable.
    #[error("invalid certificate signing request: {0}")]
    Request(String),
    /// A file could not be read or written.
    #[error(transparent)]
    File(#[from] files::FileError),
    /// The operating system gave no randomness.
    #[error("the random number generator failed")]
    Randomness,
}

/// Checks that `certificate` names `identity`. Does not check the signature: TLS did that.
pub(crate) fn check_name(certificate: &CertificateDer<'_>, identity: Identity) -> Result<(), String> {
    check_dns_name(certificate, identity.cluster.node_name(identity.node))
}

/// Checks that `certificate` contains `name`.
pub(crate) fn check_dns_name(certificate: &CertificateDer<'_>, name: String) -> Result<(), String> {
    let name = ServerName::try_from(name).map_err(|error| error.to_string())?;
    let certificate = webpki::EndEntityCert::try_from(certificate).map_err(|error| error.to_string())?;
    certificate.verify_is_valid_for_subject_name(&name).map_err(|error| error.to_string())
}

#[cfg(test)]
mod tests;
