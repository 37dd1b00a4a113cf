//! Makes nodes that were set up with the same files one cluster, or lets them find an existing one.
//!
//! ```text
//! each node          draws a ticket, once, and stores it; sends a request to all addresses
//! a member responds  -> the node joins its cluster, see `joining`
//! exactly the expected number of nodes is looking
//!                    -> the node with the lowest ticket asks all others to yield to it; each yields once,
//!                       permanently; with all of them it founds the cluster, and the others join it
//! ```
//!
//! # Why this cannot create two clusters
//! The founder has the promise of every expected node, and no node promises twice, not even after a restart. A node whose disk
//! was emptied draws another ticket, but then finds members, or a node that has promised already. While an expected node does
//! not respond, no node founds a cluster: the silent node may belong to a running one. Nor while a node responds that is
//! starting or has another CA: it may be a restored one.

use std::fs::{self, File, OpenOptions};
use std::io::{self, Write};
use std::net::SocketAddr;
use std::os::unix::fs::OpenOptionsExt;
use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex, PoisonError};

use bytes::Bytes;
use conclave_cluster::enrol::{EnrolHandler, Listener, Trust};
use conclave_cluster::pki::Authority;
use conclave_cluster::{DataFolder, FolderError};
use futures_util::future::{BoxFuture, join_all};
use serde::{Deserialize, Serialize};
use tokio::time::Instant;
use uuid::Uuid;

use super::messages::{self, EnrolmentRequest, EnrolmentResponse};
use super::survey::{PAUSE, SAY_EVERY, Survey, ask};
use crate::config::{Discovery, text};

/// The result of a search.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Found {
    /// This node must found the cluster.
    Nobody,
    /// There is a cluster to join.
    Cluster,
}

/// Where to search.
#[derive(Clone, Copy, Debug)]
pub struct Search<'a> {
    pub data: &'a Path,
    pub listen: SocketAddr,
    /// Peers, or one name that resolves to all of them; `host:port` each. May include this node.
    pub addresses: &'a [String],
    /// Number of nodes that form the first cluster.
    pub expect: usize,
}

/// Why a search ended without a result.
#[derive(Debug, thiserror::Error)]
pub enum NotDiscovered {
    #[error(transparent)]
    Folder(#[from] FolderError),
    #[error("{}: {source}", path.display())]
    File { path: PathBuf, source: io::Error },
    #[error("{}: not a valid discovery file; delete it if the data directory is new", .0.display())]
    Damaged(PathBuf),
    #[error("cannot listen on {address}: {reason}")]
    Listen { address: SocketAddr, reason: String },
    #[error("the random number generator failed")]
    Randomness,
    #[error(
        "discovered {seen} nodes, but bootstrap_expect is {expect}: start only that many, all with the same settings"
    )]
    TooMany { seen: usize, expect: usize },
}

/// The state that a searching node stores.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
struct Ticket {
    ticket: Uuid,
    yielded_to: Option<Uuid>,
}

/// Responds to other searching nodes while this node searches.
struct Seeker {
    path: PathBuf,
    own: Mutex<Ticket>,
}

/// Reads `authority_file`.
///
/// # Errors
/// What is wrong with the file, without its path.
pub fn read_authority(discovery: &Discovery) -> Result<Authority, String> {
    let text = text::read_pem(&discovery.authority).map_err(|error| error.to_string())?;
    let cluster = Authority::cluster_of(&text).map_err(|error| error.to_string())?;
    Authority::from_pem(cluster, &text, &text).map_err(|error| error.to_string())
}

/// Searches until this node can join a cluster or must found one. Fails only for errors that waiting cannot correct.
pub async fn discover(search: Search<'_>, authority: &Authority) -> Result<Found, NotDiscovered> {
    // No restore may write the directory while this node tells others that it is empty.
    let _lock = DataFolder::reserve(search.data)?;
    let seeker = Arc::new(Seeker::open(search.data)?);
    let listening = Listener::bind(search.listen, authority, Arc::<Seeker>::clone(&seeker)).await;
    let address = search.listen;
    let _listening =
        listening.map_err(|error| NotDiscovered::Listen { address, reason: error.to_string() })?;

    let mut said: Option<Instant> = None;
    loop {
        let own = seeker.ticket();
        let mut survey = Survey::take_as(own.ticket, search.addresses, authority).await;
        if !survey.clusters.is_empty() {
            return Ok(Found::Cluster);
        }

        survey.seekers.remove(&own.ticket);
        let seen = survey.seekers.len() + 1;
        let expect = search.expect;
        if survey.is_vacant() && seen > expect {
            return Err(NotDiscovered::TooMany { seen, expect });
        }
        let is_complete = survey.is_vacant() && seen == expect;
        if is_complete
            && survey.seekers.keys().all(|other| own.ticket < *other)
            && seeker.yield_to(own.ticket)?
            && all_yield(&survey, own.ticket, authority).await
        {
            return Ok(Found::Nobody);
        }

        if said.is_none_or(|last| last.elapsed() >= SAY_EVERY) {
            said = Some(Instant::now());
            let is_gone = |to| to != own.ticket && !survey.seekers.contains_key(&to);
            let is_lost = is_complete && own.yielded_to.is_some_and(is_gone);
            tell(&survey, seen, expect, is_lost.then_some(&*seeker.path));
        }
        tokio::time::sleep(PAUSE).await;
    }
}

/// Tells the others that this node is empty, until the result is dropped. It lets nobody found a cluster.
pub async fn announce_empty(listen: SocketAddr, authority: &Authority) -> Result<Listener, NotDiscovered> {
    let own = Ticket { ticket: draw_ticket()?, yielded_to: Some(Uuid::nil()) };
    // A node that has yielded stores nothing more.
    let seeker = Seeker { path: PathBuf::new(), own: Mutex::new(own) };

    let listening = Listener::bind(listen, authority, Arc::new(seeker)).await;
    listening.map_err(|error| NotDiscovered::Listen { address: listen, reason: error.to_string() })
}

fn draw_ticket() -> Result<Uuid, NotDiscovered> {
    let mut bytes = [0; 16];
    aws_lc_rs::rand::fill(&mut bytes).map_err(|_| NotDiscovered::Randomness)?;
    Ok(uuid::Builder::from_random_bytes(bytes).into_uuid())
}

/// Removes the files of the search, once the data folder belongs to a member.
///
/// # Errors
/// If a file cannot be removed.
pub fn forget(data: &Path) -> io::Result<()> {
    for name in [DataFolder::SEEKING_FILE, DataFolder::JOINING_FILE] {
        match fs::remove_file(data.join(name)) {
            Err(error) if error.kind() != io::ErrorKind::NotFound => return Err(error),
            Ok(()) | Err(_) => {}
        }
    }
    Ok(())
}

/// Asks all other searching nodes to let the node with ticket `to` found the cluster.
async fn all_yield(survey: &Survey, to: Uuid, authority: &Authority) -> bool {
    let request = EnrolmentRequest::Yield { to };
    let requests = survey.seekers.values().map(|address| ask(address, Trust::Authority(authority), &request));

    join_all(requests).await.iter().all(
        |response| matches!(response, Ok(EnrolmentResponse::Seeking { yielded_to, .. }) if *yielded_to == Some(to)),
    )
}

/// Logs what is missing. `promised` is the file with a promise to a node that no longer exists.
fn tell(survey: &Survey, seen: usize, expect: usize, promised: Option<&Path>) {
    tracing::info!(seen, expect, "discovering the other nodes");
    if let Some(path) = promised {
        tracing::warn!(
            path = %path.display(),
            "bootstrap is stuck: this node agreed that another node bootstraps the cluster, but that node is gone \
             or its disk was wiped. If no cluster was ever created, stop all nodes, delete this file on each, and \
             start them again"
        );
    }
    for obstacle in &survey.obstacles {
        tracing::warn!("no new cluster is created: {obstacle}");
    }
    for error in &survey.silent {
        tracing::info!(%error, "discovering the other nodes");
    }
}

impl Seeker {
    fn open(data: &Path) -> Result<Self, NotDiscovered> {
        let path = data.join(DataFolder::SEEKING_FILE);
        let failed = |source| NotDiscovered::File { path: path.clone(), source };
        let own = match fs::read_to_string(&path) {
            Ok(text) => toml::from_str(&text).map_err(|_| NotDiscovered::Damaged(path.clone()))?,
            Err(error) if error.kind() == io::ErrorKind::NotFound => {
                let own = Ticket { ticket: draw_ticket()?, yielded_to: None };
                write(&path, &own).map_err(failed)?;
                own
            }
            Err(error) => return Err(failed(error)),
        };
        Ok(Self { path, own: Mutex::new(own) })
    }

    fn ticket(&self) -> Ticket {
        self.own.lock().unwrap_or_else(PoisonError::into_inner).clone()
    }

    /// Promises to let `to` found the cluster, and returns whether the promise is valid for that node. It is on the disk before
    /// it is sent.
    fn yield_to(&self, to: Uuid) -> Result<bool, NotDiscovered> {
        let mut own = self.own.lock().unwrap_or_else(PoisonError::into_inner);
        if own.yielded_to.is_none() {
            let next = Ticket { yielded_to: Some(to), ..own.clone() };
            write(&self.path, &next)
                .map_err(|source| NotDiscovered::File { path: self.path.clone(), source })?;
            *own = next;
        }
        Ok(own.yielded_to == Some(to))
    }

    fn answer(&self, is_candidate: bool, request: &[u8]) -> EnrolmentResponse {
        let refused = |reason: &str| EnrolmentResponse::Refused {
            code: "refused".to_owned(),
            reason: reason.to_owned(),
        };
        let Some(asked) = messages::decode::<EnrolmentRequest>(request) else {
            return refused("this node runs another release and cannot decode the request");
        };
        if !is_candidate {
            return EnrolmentResponse::NotNow { reason: "this node is not a member yet".to_owned() };
        }
        match asked {
            EnrolmentRequest::Join(_) => {
                EnrolmentResponse::NotNow { reason: "this node is not a member yet".to_owned() }
            }
            EnrolmentRequest::Look { .. } => self.seeking(),
            EnrolmentRequest::Yield { to } => {
                if let Err(error) = self.yield_to(to) {
                    tracing::error!(%error, "cannot store the bootstrap vote");
                    return EnrolmentResponse::NotNow { reason: "its disk is failing".to_owned() };
                }
                self.seeking()
            }
        }
    }

    fn seeking(&self) -> EnrolmentResponse {
        let Ticket { ticket, yielded_to } = self.ticket();
        EnrolmentResponse::Seeking { ticket, yielded_to }
    }
}

impl EnrolHandler for Seeker {
    fn enrol(&self, is_candidate: bool, request: Bytes) -> BoxFuture<'static, Bytes> {
        let reply = self.answer(is_candidate, &request);
        Box::pin(std::future::ready(Bytes::from(messages::encode(&reply))))
    }
}

fn write(path: &Path, ticket: &Ticket) -> io::Result<()> {
    let text = toml::to_string(ticket).map_err(io::Error::other)?;
    let beside = path.with_extension("new");
    let mut file = OpenOptions::new().write(true).create(true).truncate(true).mode(0o600).open(&beside)?;
    file.write_all(text.as_bytes())?;
    file.sync_all()?;
    fs::rename(&beside, path)?;
    File::open(path.parent().unwrap_or(Path::new(".")))?.sync_all()
}
