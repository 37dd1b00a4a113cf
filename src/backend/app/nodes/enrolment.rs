//! The side of the new node in a join: its own key, a certificate for it, the cluster's key file, and a data folder.
//!
//! # Why a join can be interrupted at any point
//! The node creates its key once, and keeps it in the data folder until the folder belongs to a member. With this key, the node
//! can ask again, and gets the same id. The identity of the folder is written last.
//!
//! # Why the clock decides nothing here
//! It may be wrong at a first start. The cluster decides whether a token has expired.
//!
//! # Why a response is checked
//! An attacker may have found an old key of a node, and respond as a member. Only the authority can sign a certificate for the
//! new key, so this node stores nothing of a response without one. A restored cluster has an authority that this node does not
//! know yet. It accepts that only from a successor, which has proved that it holds the key of the known one.

use std::fs::{self, OpenOptions};
use std::io::{self, Write};
use std::os::unix::fs::OpenOptionsExt;
use std::path::{Path, PathBuf};
use std::time::Duration;

use bytes::Bytes;
use conclave_cluster::enrol::{self, EnrolError, Trust};
use conclave_cluster::pki::{Authority, CertificateRequest};
use conclave_cluster::{Clock, ClusterId, DataFolder, FolderError, Identity, LogTime, NodeId};
use tokio::time::Instant;
use zeroize::Zeroizing;

use super::messages::{self, Admitted, EnrolmentRequest, EnrolmentResponse, JoinProof, JoinRequest};
use super::survey::FoundCluster;
use crate::auth::join_token::JoinToken;
use crate::auth::kek::Kek;
use crate::auth::key_file::{KekError, KeySource};
use crate::domain::level::{LEVEL, RELEASE};
use crate::domain::node;

/// The proof with which a node asks to join.
#[derive(Debug)]
pub enum Ticket<'a> {
    Token(&'a JoinToken),
    /// The node holds the authority, and has discovered this cluster.
    Authority {
        authority: &'a Authority,
        cluster: &'a FoundCluster,
        learner: bool,
    },
}

/// Why a node could not join. Each text says what to do; nothing was changed unless the text says so.
#[derive(Debug, thiserror::Error)]
pub enum NotEnrolled {
    #[error("{} already belongs to node {} of cluster {}: start it with `conclave start`, or use an empty data \
        directory", data.display(), owner.node, owner.cluster)]
    Member { data: PathBuf, owner: Identity },
    #[error("the cluster rejected the request: {reason}")]
    Refused { code: String, reason: String },
    #[error("no member could admit this node: {0}")]
    Nobody(String),
    #[error("no member could admit this node: {0}")]
    Unmet(EnrolError),
    #[error(transparent)]
    Keys(#[from] KekError),
    #[error(transparent)]
    Folder(#[from] FolderError),
    #[error("{}: {source}", path.display())]
    File { path: PathBuf, source: io::Error },
    #[error("cannot generate a key: {0}")]
    Key(String),
    #[error(
        "the certificate in the response is not for this node: {0}. Check what is listening at the members' \
         addresses"
    )]
    Foreign(String),
}

/// Makes the data folder that of a member of the cluster, unless it already is; returns the identity of the node.
pub async fn enrol(
    data: &Path,
    keys: &KeySource,
    ticket: Ticket<'_>,
    clock: &dyn Clock,
    timeout: Duration,
) -> Result<Identity, NotEnrolled> {
    let (trust, cluster, addresses, times) = match &ticket {
        Ticket::Token(token) => {
            let cluster = ClusterId(token.cluster);
            let trust = Trust::Fingerprint { cluster, fingerprint: token.fingerprint };
            (trust, cluster, token.addresses.as_slice(), likely_times(token, clock.now()))
        }
        Ticket::Authority { authority, cluster, .. } => {
            let is_own = cluster.id == authority.cluster();
            let trust = if is_own { Trust::Authority(authority) } else { Trust::Successor(authority) };
            // The dates of certificates do not matter then.
            (trust, cluster.id, cluster.addresses.as_slice(), Vec::new())
        }
    };
    if let Some(owner) = DataFolder::owner(data)? {
        if owner.cluster != cluster {
            return Err(NotEnrolled::Member { data: data.to_owned(), owner });
        }
        // The same command is repeated after it has succeeded, or was interrupted before its last step.
        remove_joining_file(data)?;
        return Ok(owner);
    }
    let made = key_of(data)?;
    let has_keys = keys.missing()?.is_none();
    let names = if has_keys { keys.read()?.key_ids().map(|id| id.to_string()).collect() } else { Vec::new() };
    let proof = match &ticket {
        Ticket::Token(token) => JoinProof::Token { id: token.id, secret: *token.secret().expose() },
        Ticket::Authority { learner, .. } => JoinProof::Authority { learner: *learner },
    };
    let asked = EnrolmentRequest::Join(Box::new(JoinRequest {
        proof,
        certificate_request: made.request.clone(),
        now_ms: clock.now().0,
        version: RELEASE.to_owned(),
        level: LEVEL,
        keys: names,
    }));
    let request = Bytes::from(messages::encode(&asked));
    let admitted = ask_in_turn(addresses, trust, &times, &request, Instant::now() + timeout).await?;
    settle(data, keys, has_keys, trust, cluster, made, *admitted)
}

/// The times that it may be now: the end of the token, and the time of this node's clock if the token can be valid then. A
/// clock that is years behind would accept the certificate of an old key, and the node would send the secret to its holder.
fn likely_times(token: &JoinToken, now: LogTime) -> Vec<LogTime> {
    let end = LogTime(token.expires_ms);
    let begin = LogTime(end.0.saturating_sub(node::JoinToken::MAX_LIFETIME.0));
    if (begin..=end).contains(&now) { vec![now, end] } else { vec![end] }
}

/// Asks one member after the other until one accepts or refuses the node.
async fn ask_in_turn(
    addresses: &[String],
    trust: Trust<'_>,
    times: &[LogTime],
    request: &Bytes,
    deadline: Instant,
) -> Result<Box<Admitted>, NotEnrolled> {
    let mut last = NotEnrolled::Nobody("the join token contains no address".to_owned());
    let mut is_first = true;
    while is_first || Instant::now() < deadline {
        for address in addresses {
            let asked = enrol::ask_by(times, address, trust, request.clone(), ANSWER).await;
            match asked.map(|answer| messages::decode::<EnrolmentResponse>(&answer)) {
                Ok(Some(EnrolmentResponse::Admitted(admitted))) => return Ok(admitted),
                Ok(Some(EnrolmentResponse::Refused { code, reason })) => {
                    return Err(NotEnrolled::Refused { code, reason });
                }
                Ok(Some(EnrolmentResponse::NotNow { reason })) => {
                    last = NotEnrolled::Nobody(format!("{address} reports: {reason}"));
                }
                Ok(Some(EnrolmentResponse::Member { .. } | EnrolmentResponse::Seeking { .. }) | None) => {
                    last = NotEnrolled::Nobody(format!("malformed response from {address}"));
                }
                Err(error) => {
                    let is_final =
                        matches!(error, EnrolError::OtherCluster { .. } | EnrolError::OtherClock { .. });
                    last = NotEnrolled::Unmet(error);
                    // Another try changes neither the clock nor the cluster, but another address may be right.
                    if is_final && addresses.len() == 1 {
                        return Err(last);
                    }
                }
            }
        }
        is_first = false;
        tokio::time::sleep(PAUSE).await;
    }
    Err(last)
}

fn settle(
    data: &Path,
    keys: &KeySource,
    has_keys: bool,
    trust: Trust<'_>,
    cluster: ClusterId,
    made: CertificateRequest,
    admitted: Admitted,
) -> Result<Identity, NotEnrolled> {
    let Admitted { cluster: named, node, certificate, authority, peers, key_file, .. } = admitted;
    let identity = Identity { cluster, node: NodeId(node) };
    if ClusterId(named) != identity.cluster {
        return Err(NotEnrolled::Foreign(format!("it belongs to cluster {named}")));
    }
    let trust = match trust {
        Trust::Successor(_) => Trust::pinned_to(cluster, &authority).map_err(NotEnrolled::Foreign)?,
        Trust::Fingerprint { .. } | Trust::Authority(_) => trust,
    };
    let given = made.complete(certificate, authority);
    trust.check(&given, identity.node).map_err(NotEnrolled::Foreign)?;
    match (keys, key_file) {
        (KeySource::File(path), Some(text)) if !has_keys => Kek::write_new_file(path, &text.0)?,
        (KeySource::File(_) | KeySource::Setting(_), _) => {}
    }
    DataFolder::adopt(data, identity, &given, &peers)?;
    remove_joining_file(data)?;
    Ok(identity)
}

fn remove_joining_file(data: &Path) -> Result<(), NotEnrolled> {
    let path = joining_file(data);
    match fs::remove_file(&path) {
        Err(source) if source.kind() != io::ErrorKind::NotFound => Err(NotEnrolled::File { path, source }),
        Ok(()) | Err(_) => Ok(()),
    }
}

/// The key of a joining node. It is kept until the node is a member.
fn key_of(data: &Path) -> Result<CertificateRequest, NotEnrolled> {
    let path = joining_file(data);
    let failed = |source| NotEnrolled::File { path: path.clone(), source };
    match fs::read_to_string(&path) {
        Ok(text) => {
            let text = Zeroizing::new(text);
            let at = text.find(REQUEST_BEGINS).ok_or_else(|| {
                NotEnrolled::Key(format!("{} is damaged: remove it and try again", path.display()))
            })?;
            let (key, request) = text.split_at(at);
            Ok(CertificateRequest { request: request.to_owned(), key: Zeroizing::new(key.to_owned()) })
        }
        Err(error) if error.kind() == io::ErrorKind::NotFound => {
            let made = CertificateRequest::create().map_err(|error| NotEnrolled::Key(error.to_string()))?;
            let _lock = DataFolder::reserve(data)?;
            let text = Zeroizing::new(format!("{}{}", *made.key, made.request));
            let beside = path.with_extension("new");
            let mut file = OpenOptions::new()
                .write(true)
                .create(true)
                .truncate(true)
                .mode(0o600)
                .open(&beside)
                .map_err(failed)?;
            file.write_all(text.as_bytes()).and_then(|()| file.sync_all()).map_err(failed)?;
            fs::rename(&beside, &path).map_err(failed)?;
            Ok(made)
        }
        Err(error) => Err(failed(error)),
    }
}

fn joining_file(data: &Path) -> PathBuf {
    data.join(DataFolder::JOINING_FILE)
}

const REQUEST_BEGINS: &str = "-----BEGIN CERTIFICATE REQUEST-----";
const ANSWER: Duration = Duration::from_secs(10);
const PAUSE: Duration = Duration::from_millis(300);

#[cfg(test)]
mod tests {
    use uuid::Uuid;

    use super::*;
    use crate::app::nodes::messages::KeyFileText;

    const NOW: LogTime = LogTime(1_800_000_000_000);
    const DAY_MS: u64 = 86_400_000;

    #[test]
    fn a_clock_by_which_the_token_cannot_be_good_does_not_count() {
        let nil = Uuid::nil();
        let token = JoinToken::new(nil, [0; 32], (nil, [nil; 2]), NOW.0, Vec::new());
        let ago = |ms| LogTime(NOW.0 - ms);
        for likely in [ago(1), ago(7 * DAY_MS)] {
            assert_eq!(likely_times(&token, likely), [likely, NOW]);
        }
        for wrong in [ago(7 * DAY_MS + 1), ago(5 * 365 * DAY_MS), LogTime(NOW.0 + 1)] {
            assert_eq!(likely_times(&token, wrong), [NOW]);
        }
    }

    #[test]
    fn nothing_is_kept_without_a_certificate_that_the_authority_has_signed() {
        let folder = tempfile::tempdir().unwrap();
        let (data, path) = (folder.path().join("data"), folder.path().join("kek"));
        let keys = KeySource::File(path.clone());
        let authority = Authority::create(NOW).unwrap();
        let other = Authority::create_for(authority.cluster(), NOW).unwrap();
        let settle_with = |certificate: String, named: &Authority| {
            let admitted = Admitted {
                cluster: authority.cluster().0,
                node: 2,
                certificate,
                authority: named.certificate_pem().to_owned(),
                peers: Vec::new(),
                key_file: Some(KeyFileText(format!("{}=\n", "A".repeat(43)))),
                is_learner: false,
            };
            settle(
                &data,
                &keys,
                false,
                Trust::Authority(&authority),
                authority.cluster(),
                key_of(&data).unwrap(),
                admitted,
            )
        };
        let request = key_of(&data).unwrap().request;
        let signed =
            |by: &Authority| by.sign(NodeId(2), &request, Authority::NODE_VALIDITY, NOW).unwrap().certificate;
        let old = authority.issue(NodeId(2), NOW).unwrap().certificate;
        for (certificate, named) in [
            (old, &authority),
            (signed(&other), &authority),
            (signed(&other), &other),
            (signed(&authority), &other),
        ] {
            let settled = settle_with(certificate, named);
            assert!(matches!(settled, Err(NotEnrolled::Foreign(_))), "{settled:?}");
            assert!(!path.exists() && DataFolder::owner(&data).unwrap().is_none());
        }
        assert_eq!(settle_with(signed(&authority), &authority).unwrap().node, NodeId(2));
        assert!(path.exists());
    }

    #[test]
    fn a_new_authority_is_accepted_only_from_a_successor_of_the_discovered_cluster() {
        let folder = tempfile::tempdir().unwrap();
        let data = folder.path().join("data");
        let keys = KeySource::File(folder.path().join("kek"));
        let [earlier, new, other] = [(); 3].map(|()| Authority::create(NOW).unwrap());
        let settle_with = |trust: Trust<'_>, signer: &Authority, named: &Authority| {
            let made = key_of(&data).unwrap();
            let signed = signer.sign(NodeId(2), &made.request, Authority::NODE_VALIDITY, NOW).unwrap();
            let admitted = Admitted {
                cluster: new.cluster().0,
                node: 2,
                certificate: signed.certificate,
                authority: named.certificate_pem().to_owned(),
                peers: Vec::new(),
                key_file: None,
                is_learner: false,
            };
            settle(&data, &keys, true, trust, new.cluster(), made, admitted)
        };

        let successor = Trust::Successor(&earlier);
        for (trust, signer, named) in [
            (Trust::Authority(&earlier), &new, &new),
            (successor, &other, &other),
            (successor, &earlier, &new),
        ] {
            let settled = settle_with(trust, signer, named);
            assert!(matches!(settled, Err(NotEnrolled::Foreign(_))), "{settled:?}");
        }
        assert_eq!(settle_with(successor, &new, &new).unwrap().cluster, new.cluster());
    }
}
