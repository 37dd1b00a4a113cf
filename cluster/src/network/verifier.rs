//! Verifies the certificate of a peer: the cluster's authority must have signed it for the right name and use, and it
//! must either be within its dates, or be known for that node in the replicated state.
//!
//! # Why an outdated certificate alone excludes no member
//! A leader issues new certificates, and nodes that refuse each other elect no leader: a cluster that was off for
//! longer than its certificates are valid could never run again. So dates only end certificates that are no longer in
//! use, like those in an old backup. Removed nodes and revoked certificates are refused by the greeting that follows,
//! which gives the reason, see [`crate::fence`].
//!
//! A node that joins has no state yet and knows no member: with a wrong clock it would refuse all of them. So it also
//! accepts the outdated certificates that it finds at the addresses it was given, and accepts them again when these
//! members connect to it. But it accepts none that had ended when its own certificate was issued, because an attacker
//! may have found an old key of a node. Until it knows the members, such a key can deceive it only at such an address,
//! and only if the old certificate is still valid by its clock.

use std::collections::BTreeSet;
use std::fmt;
use std::sync::{Arc, Mutex, PoisonError};
use std::time::Duration;

use tokio_rustls::rustls::client::WebPkiServerVerifier;
use tokio_rustls::rustls::client::danger::{HandshakeSignatureValid, ServerCertVerified, ServerCertVerifier};
use tokio_rustls::rustls::pki_types::{CertificateDer, ServerName, UnixTime};
use tokio_rustls::rustls::server::WebPkiClientVerifier;
use tokio_rustls::rustls::server::danger::{ClientCertVerified, ClientCertVerifier};
use tokio_rustls::rustls::{
    CertificateError, DigitallySignedStruct, DistinguishedName, Error, RootCertStore, SignatureScheme,
};

use super::tls::provider;
use crate::clock::{Clock, LogTime};
use crate::fence::Fence;
use crate::identity::{ClusterId, Identity};
use crate::pki::{self, CertificateFacts, date};

/// How the dates of a certificate are checked.
#[derive(Clone)]
pub(crate) enum Dates {
    /// For peers: by this clock, and by the known certificates of members in the fence.
    OfMembers { cluster: ClusterId, fence: Fence, clock: Arc<dyn Clock> },
    /// For candidates: not at all. They hold the authority's key and make a certificate for each connection.
    Ignored,
}

/// Checks certificates for both sides of a connection. webpki checks all but the dates.
pub(crate) struct Verifier {
    dates: Dates,
    servers: Arc<WebPkiServerVerifier>,
    clients: Arc<dyn ClientCertVerifier>,
    /// When this node's own certificate was issued. Not used where dates are ignored.
    issued_at: LogTime,
    /// The serial numbers of outdated certificates that servers presented before this node knew any member.
    met: Mutex<BTreeSet<String>>,
}

/// The side of a connection that presents a certificate.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Side {
    /// A node that this node has connected to.
    Server,
    /// A node that has connected to this node.
    Client,
}

impl Verifier {
    /// For connections between peers: both sides present a certificate. That of this node was issued at `issued_at`.
    pub(crate) fn of_peers(
        roots: Arc<RootCertStore>,
        dates: Dates,
        issued_at: LogTime,
    ) -> Result<Arc<Self>, String> {
        let clients = WebPkiClientVerifier::builder_with_provider(Arc::clone(&roots), provider()).build();
        Self::new(roots, dates, issued_at, clients.map_err(|error| error.to_string())?)
    }

    /// For enrolment: a client may present a candidate's certificate, or none.
    pub(crate) fn of_candidates(roots: Arc<RootCertStore>) -> Result<Arc<Self>, String> {
        let clients = WebPkiClientVerifier::builder_with_provider(Arc::clone(&roots), provider());
        let clients = clients.allow_unauthenticated().build().map_err(|error| error.to_string())?;
        Self::new(roots, Dates::Ignored, LogTime::default(), clients)
    }

    fn new(
        roots: Arc<RootCertStore>,
        dates: Dates,
        issued_at: LogTime,
        clients: Arc<dyn ClientCertVerifier>,
    ) -> Result<Arc<Self>, String> {
        let servers = WebPkiServerVerifier::builder_with_provider(roots, provider()).build();
        let servers = servers.map_err(|error| error.to_string())?;
        Ok(Arc::new(Self { dates, servers, clients, issued_at, met: Mutex::default() }))
    }

    /// Checks a certificate. `verify` is webpki's check at a given time.
    fn check(
        &self,
        certificate: &CertificateDer<'_>,
        shown_by: Side,
        verify: impl Fn(UnixTime) -> Result<(), Error>,
    ) -> Result<(), Error> {
        let outdated = match &self.dates {
            Dates::Ignored => None,
            Dates::OfMembers { clock, .. } => match verify(unix_time(clock.now())) {
                Ok(()) => return Ok(()),
                Err(error) if is_about_dates(&error) => Some(error),
                Err(error) => return Err(error),
            },
        };
        let facts = CertificateFacts::of_der(certificate).map_err(|_| CertificateError::BadEncoding)?;
        // Names, usage and signatures are still checked: at a time that is within the dates.
        verify(unix_time(facts.not_after))?;
        match outdated {
            Some(error) if !self.is_known(certificate, &facts, shown_by) => Err(error),
            Some(_) | None => Ok(()),
        }
    }

    /// Whether to accept a certificate that is outside its dates.
    fn is_known(&self, certificate: &CertificateDer<'_>, facts: &CertificateFacts, shown_by: Side) -> bool {
        let Dates::OfMembers { cluster, fence, .. } = &self.dates else { return false };
        let is_of = |node| pki::check_name(certificate, Identity { cluster: *cluster, node }).is_ok();
        if fence.is_refused(&facts.serial, is_of) {
            // The greeting then refuses it, and gives the reason.
            return true;
        }
        let who = match fence.knows(facts, is_of) {
            Some(node) => format!("node {node}"),
            None if fence.knows_nobody()
                && facts.not_after > self.issued_at
                && self.has_met(&facts.serial, shown_by) =>
            {
                "a member".to_owned()
            }
            None => return false,
        };
        let (from, to) = (date(facts.not_before), date(facts.not_after));
        let news = format!("{who} presents a certificate that is valid from {from} to {to}");
        if fence.is_news(&news) {
            tracing::warn!("{news}: it may connect to renew it. If that does not help, check the clocks");
        }
        true
    }

    /// Whether a server that this node connected to has presented this certificate. Records it if a server does so now.
    fn has_met(&self, serial: &str, shown_by: Side) -> bool {
        let mut met = self.met.lock().unwrap_or_else(PoisonError::into_inner);
        if shown_by == Side::Server {
            met.insert(serial.to_owned());
        }
        met.contains(serial)
    }
}

impl ServerCertVerifier for Verifier {
    fn verify_server_cert(
        &self,
        end_entity: &CertificateDer<'_>,
        intermediates: &[CertificateDer<'_>],
        server_name: &ServerName<'_>,
        ocsp_response: &[u8],
        _: UnixTime,
    ) -> Result<ServerCertVerified, Error> {
        let servers = &self.servers;
        self.check(end_entity, Side::Server, |now| {
            servers.verify_server_cert(end_entity, intermediates, server_name, ocsp_response, now).map(drop)
        })?;
        Ok(ServerCertVerified::assertion())
    }

    fn verify_tls12_signature(
        &self,
        message: &[u8],
        certificate: &CertificateDer<'_>,
        signature: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, Error> {
        self.servers.verify_tls12_signature(message, certificate, signature)
    }

    fn verify_tls13_signature(
        &self,
        message: &[u8],
        certificate: &CertificateDer<'_>,
        signature: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, Error> {
        self.servers.verify_tls13_signature(message, certificate, signature)
    }

    fn supported_verify_schemes(&self) -> Vec<SignatureScheme> {
        self.servers.supported_verify_schemes()
    }
}

impl ClientCertVerifier for Verifier {
    fn client_auth_mandatory(&self) -> bool {
        self.clients.client_auth_mandatory()
    }

    fn root_hint_subjects(&self) -> &[DistinguishedName] {
        self.clients.root_hint_subjects()
    }

    fn verify_client_cert(
        &self,
        end_entity: &CertificateDer<'_>,
        intermediates: &[CertificateDer<'_>],
        _: UnixTime,
    ) -> Result<ClientCertVerified, Error> {
        let clients = &self.clients;
        self.check(end_entity, Side::Client, |now| {
            clients.verify_client_cert(end_entity, intermediates, now).map(drop)
        })?;
        Ok(ClientCertVerified::assertion())
    }

    fn verify_tls12_signature(
        &self,
        message: &[u8],
        certificate: &CertificateDer<'_>,
        signature: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, Error> {
        self.clients.verify_tls12_signature(message, certificate, signature)
    }

    fn verify_tls13_signature(
        &self,
        message: &[u8],
        certificate: &CertificateDer<'_>,
        signature: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, Error> {
        self.clients.verify_tls13_signature(message, certificate, signature)
    }

    fn supported_verify_schemes(&self) -> Vec<SignatureScheme> {
        self.clients.supported_verify_schemes()
    }
}

impl fmt::Debug for Verifier {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Verifier").finish_non_exhaustive()
    }
}

const fn is_about_dates(error: &Error) -> bool {
    matches!(
        error,
        Error::InvalidCertificate(
            CertificateError::Expired
                | CertificateError::ExpiredContext { .. }
                | CertificateError::NotValidYet
                | CertificateError::NotValidYetContext { .. }
        )
    )
}

fn unix_time(time: LogTime) -> UnixTime {
    UnixTime::since_unix_epoch(Duration::from_millis(time.0))
}
