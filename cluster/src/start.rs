//! Starts a node on its data folder.
//!
//! # Why
//!
//! A folder that was started before and holds no log has lost its votes; so has one that holds a state and no
//! log. Such a node must not start as if it were new ([`StartError::Lost`]), even if the operator wants that:
//! it could help elect a leader that lacks acknowledged entries.

use std::sync::Arc;
use std::time::Duration;

use futures_util::future::BoxFuture;
use tokio::net::TcpListener;
use tokio::time::Instant;

use crate::blobs::Blobs;
use crate::certificates::follow_roster;
use crate::clock::Clock;
use crate::config::Config;
use crate::fence::Fence;
use crate::folder::{DataFolder, FolderError};
use crate::handle::Cluster;
use crate::identity::Member;
use crate::log::disk::DiskLog;
use crate::log::{LogDevice, LogState};
use crate::machine::{Machine, NewerLevel};
use crate::membership;
use crate::membership::duplicate;
use crate::membership::join::{self, Coming};
use crate::network::server::TlsTransport;
use crate::network::tls::Tls;
use crate::node::{Node, NodeService, Parts};
use crate::pki::{Authority, NodeCertificate};
use crate::seal::Vault;
use crate::start_error::StartError;
use crate::state::{Disk, Folder, LogPosition, Recovery, Store};
use crate::wire::RunId;

impl Cluster {
    /// Starts the node that `config.data` belongs to.
    ///
    /// The first start of an empty folder founds a one-node cluster, with its own certificate authority. With
    /// `config.join`, the folder must already hold a certificate of the cluster to join
    /// ([`DataFolder::adopt`], [`DataFolder::prepare`]); the call then returns once the node is a voter, or a
    /// learner without [`Config::promotes`]. Without `config.join`, the node asks the peers that are stored in
    /// the folder, if any.
    ///
    /// # Errors
    /// See [`StartError`].
    pub fn start(
        config: Config,
        machine: Arc<dyn Machine>,
        clock: Arc<dyn Clock>,
    ) -> BoxFuture<'static, Result<Self, StartError>> {
        // An `async fn` is compiled in the crate that awaits it, and with this one most of openraft.
        Box::pin(Self::open_and_join(config, machine, clock))
    }

    async fn open_and_join(
        mut config: Config,
        machine: Arc<dyn Machine>,
        clock: Arc<dyn Clock>,
    ) -> Result<Self, StartError> {
        let opened = {
            let (config, clock) = (config.clone(), Arc::clone(&clock));
            tokio::task::spawn_blocking(move || Opened::open(&config, machine, &*clock)).await
        };
        let Opened { folder, certificate, vault, log, store, blobs, recovery } =
            opened.map_err(|error| StartError::State(error.to_string()))??;
        let identity = folder.identity();
        let log: Arc<dyn LogDevice> = Arc::new(log);
        let held = log.state().await.map_err(|error| StartError::Raft(error.to_string()))?;
        let applied = store.view().applied();
        let is_new = is_new(&folder, &held, &recovery, applied)?;

        let join = if config.join.is_empty() && !folder.was_started() {
            folder.peers().to_vec()
        } else {
            config.join.clone()
        };

        let (fence, run) = (Fence::new(), RunId::random().map_err(StartError::State)?);
        let tls =
            Tls::new(identity, &certificate, fence.clone(), Arc::clone(&clock)).map_err(StartError::Tls)?;
        let transport = Arc::new(TlsTransport::new(tls.clone()));
        config.names.extend(join.iter().cloned());
        duplicate::check(&*transport, identity.node, run, &store, &*log, &fence, &config.names).await?;
        let listening = |source| StartError::Listen { address: config.listen, source };
        let listener = TcpListener::bind(config.listen).await.map_err(listening)?;
        let peer_address = listener.local_addr().map_err(listening)?;
        let member = Member {
            peer_addr: config.peer_addr.clone().unwrap_or_else(|| peer_address.to_string()),
            api_url: config.api_url.clone(),
        };
        let parts = Parts { transport: transport.clone(), log, store, blobs, clock, fence, run };
        let node = Node::start(identity, member, &config, parts).await?;
        // Raft's metrics show what it has read only once it runs.
        let running = node.core.raft.with_raft_state(|_| ()).await;
        running.map_err(|error| StartError::Raft(error.to_string()))?;
        // Before any node can connect: a removed node must be refused also while there is no leader yet.
        follow_roster(&node.core);
        let service = Arc::new(NodeService(Arc::downgrade(&node)));
        transport.listen(listener, tls.clone(), service, node.enrolment.clone());
        node.keep(folder, vault, tls);
        let mut starting = Starting(Some(Self { node, peer_address }));
        if let Err(error) = starting.ensure_membership(join, is_new).await {
            if let Some(cluster) = starting.0.take() {
                cluster.shutdown().await;
            }
            return Err(error);
        }
        starting.done()
    }

    /// Ensures that the node is a member, and that the other members know its addresses.
    pub(crate) async fn ensure_membership(&self, join: Vec<String>, is_new: bool) -> Result<(), StartError> {
        if is_new && join.is_empty() {
            return membership::found(self.core()).await;
        }
        // A node that was a member before keeps the role that the cluster has given it.
        let may_learn = !self.core().promotes || self.node.was_started();
        if join::is_settled(self.core(), may_learn) {
            return Ok(());
        }
        if !join.is_empty() && !self.core().knows_itself(may_learn) {
            let coming = Coming { is_new, may_learn };
            return tokio::select! {
                biased;
                reason = self.core().fence.until_told() => Err(StartError::Refused(reason)),
                joined = self.join_while_data_arrives(&join, coming) => joined,
            };
        }
        // A member with new addresses can serve while the other members do not know them yet.
        let node = Arc::clone(&self.node);
        tokio::spawn(async move {
            let coming = Coming { is_new: false, may_learn };
            // It may take long until there is a leader, and only this node can report its new addresses.
            let joined = join::join(&node.core, &node.core.names, coming, Instant::now() + FOR_EVER).await;
            if let Err(error) = joined
                && !node.core.is_stopping()
            {
                tracing::warn!(%error, "the other members do not know this node's new addresses yet");
            }
        });
        Ok(())
    }

    /// A snapshot may take hours over a narrow link, so only a join without progress fails.
    async fn join_while_data_arrives(&self, peers: &[String], coming: Coming) -> Result<(), StartError> {
        loop {
            let before = self.node.measure_arrivals();
            let joined = join::join(self.core(), peers, coming, Instant::now() + JOIN).await;
            let has_progressed = self.node.measure_arrivals() != before && !self.core().is_stopping();
            if !(matches!(joined, Err(StartError::NotJoined(_))) && has_progressed) {
                return joined;
            }
        }
    }
}

/// A node that is starting. If this is dropped before the node is a member, because the start failed or its
/// caller gave up, the node stops: a failed start leaves nothing running.
struct Starting(Option<Cluster>);

impl Starting {
    async fn ensure_membership(&self, join: Vec<String>, is_new: bool) -> Result<(), StartError> {
        match &self.0 {
            Some(cluster) => cluster.ensure_membership(join, is_new).await,
            None => Ok(()),
        }
    }

    fn done(mut self) -> Result<Cluster, StartError> {
        let cluster = self.0.take().ok_or_else(|| StartError::Raft("stopped".to_owned()))?;
        cluster.node.mark_started()?;
        Ok(cluster)
    }
}

impl Drop for Starting {
    fn drop(&mut self) {
        if let Some(cluster) = self.0.take() {
            tokio::spawn(async move { cluster.shutdown().await });
        }
    }
}

struct Opened {
    folder: DataFolder,
    certificate: NodeCertificate,
    vault: Arc<Vault>,
    log: DiskLog,
    store: Store,
    blobs: Blobs,
    recovery: Recovery,
}

impl Opened {
    fn open(config: &Config, machine: Arc<dyn Machine>, clock: &dyn Clock) -> Result<Self, StartError> {
        if DataFolder::owner(&config.data)?.is_none() && config.join.is_empty() {
            let authority = Authority::create(clock.now()).map_err(FolderError::from)?;
            let authority = authority.issuing_for(config.certificate_validity);
            DataFolder::found_with(&config.data, &authority, clock.now())?;
        }
        let mut folder = DataFolder::open(&config.data)?;
        // Before anything is read that may be in a newer format.
        let known = machine.known_level();
        NewerLevel::check(folder.level(), known)?;
        let vault = Arc::new(Vault::new(&config.data, folder.identity(), Arc::clone(&config.keys)));
        // Before anything is repaired, moved aside or tidied up: with the wrong key all of it looks damaged.
        vault.check()?;
        // The same holds for a wrong node id, which a damaged identity file may hold.
        folder.check_certificate(&vault)?;
        vault.rewrap()?;
        let disk = Disk::Folder(Folder::new(folder.state(), Arc::clone(&vault)));
        let (store, recovery) = Store::open(&disk, machine, config.limits)
            .map_err(|fault| StartError::State(fault.to_string()))?;
        store.start_journal(config.journal_bytes);
        let level = store.level();
        // Stored in the file that the next start reads first.
        folder.require_level(level)?;
        NewerLevel::check(level, known)?;
        // The folder of a node that was never a member has no data that an older program could still need, and
        // may receive rows of any level.
        if !folder.was_started() {
            folder.require_level(known)?;
        }
        let certificate = folder.certificate(&vault)?;
        let log = DiskLog::open(&folder.log(), &vault)?;
        let blobs = Blobs::open(&vault)?;
        Ok(Self { folder, certificate, vault, log, store, blobs, recovery })
    }
}

/// Whether the node has never been a member. Returns an error when it has been one, and has lost its log or state.
pub(crate) fn is_new(
    folder: &DataFolder,
    held: &LogState,
    recovery: &Recovery,
    applied: Option<LogPosition>,
) -> Result<bool, StartError> {
    tracing::info!(?recovery, ?held, "opened log and state");
    let has_log = held.vote.is_some() || held.last.is_some();
    let is_lost = match recovery {
        // If the whole log is there, the state is rebuilt from it.
        Recovery::Lost { .. } => !has_log || held.purged.is_some(),
        // Damage can take the state back to before the log begins: then this node lacks the entries in between.
        Recovery::Empty | Recovery::Clean | Recovery::RebuiltFromSnapshot { .. } if has_log => {
            held.purged.map(|purged| purged.index) > applied.map(|applied| applied.index)
        }
        // An earlier start may have ended before it wrote anything.
        Recovery::Empty | Recovery::Clean | Recovery::RebuiltFromSnapshot { .. } => {
            folder.was_started() || applied.is_some()
        }
    };
    if is_lost { Err(StartError::Lost { node: folder.identity().node }) } else { Ok(!has_log) }
}

/// A join fails when no data has arrived for this long.
const JOIN: Duration = Duration::from_mins(10);
/// Longer than any process runs.
const FOR_EVER: Duration = Duration::from_hours(24 * 365 * 30);
