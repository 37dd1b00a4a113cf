//! Asks who runs at the addresses of the discovery.

use std::collections::BTreeMap;
use std::time::Duration;

use bytes::Bytes;
use conclave_cluster::ClusterId;
use conclave_cluster::enrol::{self, EnrolError, Trust};
use conclave_cluster::pki::Authority;
use futures_util::future::join_all;
use uuid::Uuid;

use super::messages::{self, EnrolmentRequest, EnrolmentResponse};

/// The responses to one round of requests.
#[derive(Debug, Default)]
pub struct Survey {
    /// The clusters that admit the holders of the authority.
    pub clusters: Vec<FoundCluster>,
    /// The addresses of searching nodes, by ticket.
    pub(super) seekers: BTreeMap<Uuid, String>,
    /// What the operator must know about nodes that are neither, and may belong to a cluster.
    pub obstacles: Vec<String>,
    /// The errors of addresses where no node responds.
    pub(super) silent: Vec<EnrolError>,
}

/// A cluster, and the addresses at which its members have responded.
#[derive(Debug)]
pub struct FoundCluster {
    pub id: ClusterId,
    pub addresses: Vec<String>,
}

impl Survey {
    /// For a node that does not respond to others, so they must not count on it.
    pub async fn take(addresses: &[String], authority: &Authority) -> Self {
        Self::take_as(Uuid::nil(), addresses, authority).await
    }

    pub(super) async fn take_as(ticket: Uuid, addresses: &[String], authority: &Authority) -> Self {
        let request = EnrolmentRequest::Look { ticket };
        let addresses = resolve(addresses).await;
        let responses = join_all(addresses.iter().map(|address| look(address, authority, &request))).await;

        let mut survey = Self::default();
        for (address, response) in addresses.into_iter().zip(responses) {
            survey.add(address, response);
        }
        survey
    }

    /// Whether there is no sign of a cluster, so that one may be founded or restored.
    pub fn is_vacant(&self) -> bool {
        self.clusters.is_empty() && self.obstacles.is_empty()
    }

    /// The nodes that have responded that they have no data. A silent one may still have some.
    pub fn count_empty(&self) -> usize {
        self.seekers.len()
    }

    fn add(&mut self, address: String, response: Result<EnrolmentResponse, EnrolError>) {
        match response {
            Ok(EnrolmentResponse::Member { cluster, .. }) => {
                match self.clusters.iter_mut().find(|found| found.id.0 == cluster) {
                    Some(found) => found.addresses.push(address),
                    None => self.clusters.push(FoundCluster { id: ClusterId(cluster), addresses: vec![address] }),
                }
            }
            Ok(EnrolmentResponse::Seeking { ticket, .. }) => {
                self.seekers.entry(ticket).or_insert(address);
            }
            Ok(EnrolmentResponse::Refused { reason, .. } | EnrolmentResponse::NotNow { reason })
            | Err(EnrolError::Refused { reason, .. } | EnrolError::NotNow { reason, .. }) => {
                self.obstacles.push(format!("{address} reports: {reason}"));
            }
            // The text of this error is about join tokens, which discovery does not use.
            Err(EnrolError::OtherCluster { .. }) => self.obstacles.push(format!(
                "the node at {address} has another certificate authority, or is still starting. All nodes need the same \
                 authority_file, and discover must list only nodes of this cluster"
            )),
            Ok(EnrolmentResponse::Admitted(_)) => {}
            Err(error) => self.silent.push(error),
        }
    }
}

impl std::fmt::Display for FoundCluster {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "cluster {} at {}", self.id, self.addresses.join(", "))
    }
}

async fn look(
    address: &str,
    authority: &Authority,
    request: &EnrolmentRequest,
) -> Result<EnrolmentResponse, EnrolError> {
    match ask(address, Trust::Authority(authority), request).await {
        // The certificate of any old node passes this check, so only a successor is believed about another cluster.
        Ok(EnrolmentResponse::Member { peers, .. }) => {
            Ok(EnrolmentResponse::Member { cluster: authority.cluster().0, peers })
        }
        Err(other @ EnrolError::OtherCluster { .. }) => {
            ask(address, Trust::Successor(authority), request).await.map_err(|_| other)
        }
        response => response,
    }
}

pub(super) async fn ask(
    address: &str,
    trust: Trust<'_>,
    request: &EnrolmentRequest,
) -> Result<EnrolmentResponse, EnrolError> {
    let response = enrol::ask(address, trust, Bytes::from(messages::encode(request)), ANSWER).await?;

    messages::decode(&response).ok_or_else(|| EnrolError::NotPeerPort {
        address: address.to_owned(),
        reason: "malformed response: it may run another release".to_owned(),
    })
}

/// A name may resolve to many nodes. If it does not resolve, the request itself reports the error.
async fn resolve(addresses: &[String]) -> Vec<String> {
    let mut all = Vec::new();
    for address in addresses {
        match tokio::net::lookup_host(address).await {
            Ok(found) => all.extend(found.map(|address| address.to_string())),
            Err(_) => all.push(address.clone()),
        }
    }

    all.sort_unstable();
    all.dedup();
    all
}

/// Between two rounds.
pub(super) const PAUSE: Duration = Duration::from_millis(300);
/// Between two reports of a node that waits.
pub(super) const SAY_EVERY: Duration = Duration::from_secs(5);
const ANSWER: Duration = Duration::from_secs(3);

#[cfg(test)]
mod tests {
    use std::sync::Arc;

    use conclave_cluster::enrol::{EnrolHandler, Listener};
    use conclave_cluster::{Clock, SystemClock};
    use futures_util::future::BoxFuture;

    use super::*;

    /// Responds as a member of a cluster that it makes up.
    struct Pretender;

    impl EnrolHandler for Pretender {
        fn enrol(&self, _: bool, _: Bytes) -> BoxFuture<'static, Bytes> {
            let response = EnrolmentResponse::Member { cluster: Uuid::from_u128(7), peers: Vec::new() };
            Box::pin(std::future::ready(Bytes::from(messages::encode(&response))))
        }
    }

    #[tokio::test]
    async fn a_member_certificate_cannot_name_another_cluster() {
        let authority = Authority::create(SystemClock.now()).unwrap();
        let any = "127.0.0.1:0".parse().unwrap();
        let listener = Listener::bind(any, &authority, Arc::new(Pretender)).await.unwrap();

        let request = EnrolmentRequest::Look { ticket: Uuid::nil() };
        let response = look(&listener.address().to_string(), &authority, &request).await;
        let own = authority.cluster().0;
        assert!(matches!(response, Ok(EnrolmentResponse::Member { cluster, .. }) if cluster == own));
    }

    #[test]
    fn a_node_that_may_be_a_member_prevents_a_new_cluster() {
        let address = || "peer:9080".to_owned();
        for (error, is_vacant) in [
            (EnrolError::OtherCluster { address: address(), cluster: None }, false),
            (EnrolError::NotNow { address: address(), reason: "starting".to_owned() }, false),
            (EnrolError::Unreachable { address: address(), reason: "down".to_owned() }, true),
        ] {
            let mut survey = Survey::default();
            survey.add(address(), Err(error));
            assert_eq!(survey.is_vacant(), is_vacant, "{survey:?}");
        }
    }
}
