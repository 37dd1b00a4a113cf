//! The certificate authority of a cluster: creates it, stores it in two files, and signs with it.

use std::fmt;
use std::iter;
use std::path::Path;
use std::time::Duration;

use rcgen::{
    BasicConstraints, CertificateParams, DistinguishedName, DnType, ExtendedKeyUsagePurpose, IsCa, Issuer,
    KeyPair, KeyUsagePurpose, PKCS_ECDSA_P256_SHA256, PublicKeyData, SerialNumber, date_time_ymd,
};
use tokio_rustls::rustls::pki_types::CertificateDer;
use zeroize::Zeroizing;

use super::facts::{self, CertificateFacts, LAST_MS};
use super::{NodeCertificate, PkiError, request};
use crate::clock::LogTime;
use crate::files;
use crate::identity::{ClusterId, NodeId};

/// Issues the certificates of one cluster's nodes. `Debug` shows no key.
pub struct Authority {
    cluster: ClusterId,
    certificate: String,
    der: CertificateDer<'static>,
    key: KeyPair,
    validity: Duration,
    /// See [`Authority::signing_at`]. 0 without a log.
    log_time: LogTime,
}

/// A certificate for a key that has never left its node.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct SignedCertificate {
    /// The certificate, PEM.
    pub certificate: String,
    /// Its serial number, in hexadecimal digits. It is used to revoke the certificate.
    pub serial: String,
    /// End of its validity.
    pub not_after: LogTime,
}

impl Authority {
    /// The file that holds the authority's certificate.
    pub const CERTIFICATE_FILE: &'static str = "ca.pem";
    /// The file that holds the authority's private key.
    pub const KEY_FILE: &'static str = "ca.key";
    /// How long a node's certificate is valid by default: 90 days. It may be valid for longer than that of the
    /// authority: nodes know the authority by its key.
    pub const NODE_VALIDITY: Duration = DAY.saturating_mul(90);

    /// Makes the authority of a new cluster, valid for ten years from `now`.
    ///
    /// # Errors
    /// When the operating system gives no randomness.
    pub fn create(now: LogTime) -> Result<Self, PkiError> {
        Self::create_for(ClusterId::from_random(random()?), now)
    }

    /// Makes an authority for `cluster`, which may have one already: while it is being replaced, nodes trust both.
    /// Valid for ten years from `now`.
    ///
    /// # Errors
    /// When the operating system gives no randomness.
    pub fn create_for(cluster: ClusterId, now: LogTime) -> Result<Self, PkiError> {
        let key = generate_key()?;
        let mut params = authority_params(cluster);
        params.serial_number = Some(serial(LogTime(0))?);
        set_validity(&mut params, now, later(now, AUTHORITY_VALIDITY));
        let certificate = params.self_signed(&key)?;
        let (der, certificate) = (certificate.der().clone(), certificate.pem());
        Ok(Self { cluster, certificate, der, key, validity: Self::NODE_VALIDITY, log_time: LogTime(0) })
    }

    /// Sets how long the certificates of [`Authority::issue`] are valid, instead of [`Authority::NODE_VALIDITY`].
    #[must_use]
    pub fn issuing_for(self, validity: Duration) -> Self {
        Self { validity, ..self }
    }

    /// Records in each certificate the time that the cluster's log had reached when it was signed. This time shows
    /// which of two certificates is newer, see [`super::signed_at`]. The dates do not, because they follow the clocks.
    #[must_use]
    pub fn signing_at(self, log_time: LogTime) -> Self {
        Self { log_time, ..self }
    }

    /// Reads an authority from its certificate and key, PEM both. Each text may contain other sections: of several
    /// certificates, the one that belongs to the key is used. One text with both will do for both arguments.
    ///
    /// # Errors
    /// When one of them cannot be parsed, they do not belong together, or they are of another cluster.
    pub fn from_pem(cluster: ClusterId, certificate: &str, key: &str) -> Result<Self, PkiError> {
        let found = Self::cluster_of(certificate)?;
        if found != cluster {
            return Err(PkiError::Unusable(format!("it belongs to cluster {found}, not {cluster}")));
        }
        let key = KeyPair::from_pem(sections(key, "PRIVATE KEY").next().unwrap_or(key))?;
        for certificate in sections(certificate, "CERTIFICATE") {
            let der = facts::first(certificate)?;
            if facts::parse(&der)?.public_key().raw == key.subject_public_key_info() {
                let (certificate, validity) = (format!("{certificate}\n"), Self::NODE_VALIDITY);
                return Ok(Self { cluster, certificate, der, key, validity, log_time: LogTime(0) });
            }
        }
        Err(PkiError::Unusable("the key does not match the certificate".to_owned()))
    }

    /// The cluster of an authority, from its certificate (PEM).
    ///
    /// # Errors
    /// When it is not the certificate of a cluster's authority.
    pub fn cluster_of(certificate: &str) -> Result<ClusterId, PkiError> {
        let der = facts::first(certificate)?;
        cluster_of(&der).ok_or_else(|| PkiError::Unusable("it is not the CA of a cluster".to_owned()))
    }

    /// Reads the authority that [`Authority::save`] wrote into `folder`.
    ///
    /// # Errors
    /// When a file is missing or cannot be parsed.
    pub fn load(folder: &Path, cluster: ClusterId) -> Result<Self, PkiError> {
        let certificate = files::read_text(&folder.join(Self::CERTIFICATE_FILE))?;
        let key = Zeroizing::new(files::read_text(&folder.join(Self::KEY_FILE))?);
        Self::from_pem(cluster, &certificate, &key)
    }

    /// Writes certificate and key into `folder`; only the owner may read the key.
    ///
    /// # Errors
    /// When a file cannot be written.
    pub fn save(&self, folder: &Path) -> Result<(), PkiError> {
        files::write_secret(&folder.join(Self::KEY_FILE), self.key_pem().as_bytes())?;
        files::write(&folder.join(Self::CERTIFICATE_FILE), self.certificate.as_bytes())?;
        Ok(())
    }

    /// The cluster of this authority.
    #[must_use]
    pub fn cluster(&self) -> ClusterId {
        self.cluster
    }

    /// Its certificate, PEM. It is public.
    #[must_use]
    pub fn certificate_pem(&self) -> &str {
        &self.certificate
    }

    /// Its key, PEM. Anyone with this key can issue certificates for nodes.
    #[must_use]
    pub fn key_pem(&self) -> Zeroizing<String> {
        Zeroizing::new(self.key.serialize_pem())
    }

    /// SHA-256 of its certificate (DER). A join token contains it.
    #[must_use]
    pub fn fingerprint(&self) -> [u8; 32] {
        facts::sha256(&self.der)
    }

    /// Issues a certificate for `node` with a new key, valid from `now` for [`Authority::NODE_VALIDITY`] or the time
    /// set by [`Authority::issuing_for`].
    ///
    /// # Errors
    /// When the operating system gives no randomness.
    pub fn issue(&self, node: NodeId, now: LogTime) -> Result<NodeCertificate, PkiError> {
        let key = generate_key()?;
        let signed = self.certify(&key, &self.node(node)?, self.validity, now)?;
        Ok(self.with_key(signed, &key))
    }

    /// Signs a request for a certificate of `node`, valid from `now` for `validity`. Only the public key is
    /// taken from the request.
    ///
    /// # Errors
    /// When it is not a request, was not signed with its own key, or its key is not of the kind that nodes make.
    pub fn sign(
        &self,
        node: NodeId,
        request: &str,
        validity: Duration,
        now: LogTime,
    ) -> Result<SignedCertificate, PkiError> {
        let key = request::public_key(request)?;
        self.certify(&key, &self.node(node)?, validity, now)
    }

    /// Issues the certificate of a machine that holds this authority and is no member yet, valid for a day. No node
    /// accepts it as that of a member.
    ///
    /// # Errors
    /// When the operating system gives no randomness.
    pub fn issue_candidate(&self, now: LogTime) -> Result<NodeCertificate, PkiError> {
        let usage = ExtendedKeyUsagePurpose::ClientAuth;
        self.issue_short(self.cluster.candidate_name(), "conclave candidate", usage, now)
    }

    /// Issues a certificate for answering enrolment before there are members, valid for a day.
    pub(crate) fn issue_enroller(&self, now: LogTime) -> Result<NodeCertificate, PkiError> {
        let usage = ExtendedKeyUsagePurpose::ServerAuth;
        self.issue_short(self.cluster.member_name(), "conclave enrolment", usage, now)
    }

    /// Issues the certificate of a successor, see [`crate::enrol`]. Its clients ignore its dates.
    pub(crate) fn issue_successor(&self, now: LogTime) -> Result<NodeCertificate, PkiError> {
        let usage = ExtendedKeyUsagePurpose::ServerAuth;
        self.issue_short(self.cluster.successor_name(), "conclave successor", usage, now)
    }

    fn issue_short(
        &self,
        name: String,
        title: &str,
        usage: ExtendedKeyUsagePurpose,
        now: LogTime,
    ) -> Result<NodeCertificate, PkiError> {
        let key = generate_key()?;
        let params = subject_params([name], title, vec![usage])?;
        let signed = self.certify(&key, &params, DAY, now)?;
        Ok(self.with_key(signed, &key))
    }

    fn node(&self, node: NodeId) -> Result<CertificateParams, PkiError> {
        let names = [self.cluster.node_name(node), self.cluster.member_name()];
        let usages = vec![ExtendedKeyUsagePurpose::ServerAuth, ExtendedKeyUsagePurpose::ClientAuth];
        subject_params(names, &format!("conclave node {node}"), usages)
    }

    fn certify(
        &self,
        key: &impl PublicKeyData,
        subject: &CertificateParams,
        validity: Duration,
        now: LogTime,
    ) -> Result<SignedCertificate, PkiError> {
        let mut params = subject.clone();
        params.serial_number = Some(serial(self.log_time)?);
        set_validity(&mut params, now, later(now, validity));
        // The issuer's fields are a function of the cluster id, so they need not be parsed out of the PEM.
        let issuer = Issuer::new(authority_params(self.cluster), &self.key);
        let certificate = params.signed_by(key, &issuer)?;
        let CertificateFacts { serial, not_after, .. } = CertificateFacts::of_der(certificate.der())?;
        Ok(SignedCertificate { certificate: certificate.pem(), serial, not_after })
    }

    fn with_key(&self, signed: SignedCertificate, key: &KeyPair) -> NodeCertificate {
        NodeCertificate {
            authority: self.certificate.clone(),
            certificate: signed.certificate,
            key: Zeroizing::new(key.serialize_pem()),
        }
    }
}

impl fmt::Debug for Authority {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Authority").field("cluster", &self.cluster).finish_non_exhaustive()
    }
}

/// SHA-256 of a certificate that is an authority's; `None` for any other.
pub(crate) fn fingerprint_of_authority(der: &CertificateDer<'_>) -> Option<[u8; 32]> {
    let is_authority = facts::parse(der).is_ok_and(|certificate| certificate.is_ca());
    is_authority.then(|| facts::sha256(der))
}

/// The cluster of an authority, from its certificate; `None` for any other certificate.
pub(crate) fn cluster_of(der: &CertificateDer<'_>) -> Option<ClusterId> {
    let certificate = facts::parse(der).ok().filter(|certificate| certificate.is_ca())?;
    let name = certificate.subject().iter_common_name().next()?.as_str().ok()?;
    name.strip_prefix(AUTHORITY_TITLE)?.parse().ok()
}

fn authority_params(cluster: ClusterId) -> CertificateParams {
    let mut params = CertificateParams::default();
    params.distinguished_name = DistinguishedName::new();
    params.distinguished_name.push(DnType::CommonName, format!("{AUTHORITY_TITLE}{cluster}"));
    params.is_ca = IsCa::Ca(BasicConstraints::Constrained(0));
    params.key_usages = vec![KeyUsagePurpose::KeyCertSign, KeyUsagePurpose::CrlSign];
    params
}

fn subject_params(
    names: impl Into<Vec<String>>,
    title: &str,
    usages: Vec<ExtendedKeyUsagePurpose>,
) -> Result<CertificateParams, PkiError> {
    let mut params = CertificateParams::new(names)?;
    params.distinguished_name = DistinguishedName::new();
    params.distinguished_name.push(DnType::CommonName, title);
    params.key_usages = vec![KeyUsagePurpose::DigitalSignature];
    params.extended_key_usages = usages;
    params.use_authority_key_identifier_extension = true;
    Ok(params)
}

fn set_validity(params: &mut CertificateParams, LogTime(now): LogTime, LogTime(end): LogTime) {
    let skew = u64::try_from(CLOCK_SKEW.as_millis()).unwrap_or_default();
    let date = |ms: u64| date_time_ymd(1970, 1, 1) + Duration::from_millis(ms.min(LAST_MS));
    params.not_before = date(now.saturating_sub(skew));
    params.not_after = date(end);
}

fn later(LogTime(now): LogTime, by: Duration) -> LogTime {
    LogTime(now.saturating_add(u64::try_from(by.as_millis()).unwrap_or(u64::MAX)))
}

/// A serial number of the time in 8 bytes, and 64 random bits. Its first byte is 1, so that all have the same number of digits.
fn serial(LogTime(at): LogTime) -> Result<SerialNumber, PkiError> {
    let number = (u128::from(at) << 64) | (u128::from_be_bytes(random()?) >> 64);
    let bytes: Vec<u8> = iter::once(1).chain(number.to_be_bytes()).collect();
    Ok(SerialNumber::from_slice(&bytes))
}

fn random() -> Result<[u8; 16], PkiError> {
    let mut bytes = [0; 16];
    aws_lc_rs::rand::fill(&mut bytes).map_err(|_| PkiError::Randomness)?;
    Ok(bytes)
}

/// The sections of this kind in a PEM text.
fn sections<'t>(text: &'t str, label: &str) -> impl Iterator<Item = &'t str> {
    let (begin, end) = (format!("-----BEGIN {label}-----"), format!("-----END {label}-----"));
    let mut rest = text;
    iter::from_fn(move || {
        let start = rest.get(rest.find(&begin)?..)?;
        let (section, after) = start.split_at_checked(start.find(&end)? + end.len())?;
        rest = after;
        Some(section)
    })
}

const AUTHORITY_TITLE: &str = "conclave cluster ";
/// How far the clock of another node may be behind and still accept a new certificate: it is valid from this long
/// before it was issued.
pub const CLOCK_SKEW: Duration = Duration::from_hours(1);
const DAY: Duration = Duration::from_hours(24);
const AUTHORITY_VALIDITY: Duration = DAY.saturating_mul(3653);

/// Requests for certificates must have P-256 keys, and the default of rcgen is another curve.
fn generate_key() -> Result<KeyPair, rcgen::Error> {
    KeyPair::generate_for(&PKCS_ECDSA_P256_SHA256)
}
