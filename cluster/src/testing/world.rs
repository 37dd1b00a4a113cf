//! The nodes of a run, with their disks and clocks: starts, crashes and damages them.

use std::collections::{BTreeMap, BTreeSet};
use std::net::SocketAddr;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::sync::{Arc, Mutex};
use std::time::Duration;

use tokio::time::{self, Instant};

use super::bug::{Bug, FORGOTTEN};
use super::clock::SimClock;
use super::disk::{SimDisk, USUAL_SYNC_MS};
use super::files::SimFiles;
use super::layer::{Layer, Setup};
use super::network::SimNetwork;
use super::random::Random;
use super::watch::{SURE_MS, Watch};
use crate::config::{Config, Placement};
use crate::fence::Fence;
use crate::handle::Cluster;
use crate::identity::{ClusterId, Identity, Member, NodeId};
use crate::membership::duplicate;
use crate::membership::join::{self, Coming};
use crate::node::{Node, NodeService, Parts};
use crate::seal::{DataKeyBytes, KeyWrapper, WrapError};
use crate::start_error::StartError;
use crate::state::{Disk, MemoryDisk, Recovery, Store};
use crate::wire::RunId;

/// All nodes of a run. Clones are the same world.
#[derive(Clone)]
pub struct World(Arc<Inner>);

struct Inner {
    network: SimNetwork,
    nodes: Vec<SimNode>,
    setup: Setup,
    layer: Arc<dyn Layer>,
    watch: Mutex<Watch>,
    /// Files that are damaged on some node.
    rotten: Mutex<BTreeSet<String>>,
    /// The number of processes so far, from which each gets its id.
    starts: AtomicU64,
}

struct SimNode {
    id: NodeId,
    /// The machine that it runs on: the one with its number, or another with a copy of the disks.
    machine: NodeId,
    log: SimDisk,
    state: MemoryDisk,
    files: SimFiles,
    clock: Arc<SimClock>,
    /// The address that it reports; unless set, that of its machine.
    claimed: Mutex<Option<String>>,
    /// The configured addresses where members may be found.
    names: Mutex<Vec<String>>,
    place: Mutex<Place>,
    /// Its state was damaged since it last ran.
    is_rotten: AtomicBool,
    is_starting: AtomicBool,
    running: Mutex<Option<Cluster>>,
}

impl SimNode {
    fn new(id: NodeId, machine: NodeId, log: SimDisk, state: MemoryDisk) -> Self {
        Self {
            id,
            machine,
            log,
            state,
            files: SimFiles::default(),
            clock: Arc::new(SimClock::new()),
            claimed: Mutex::default(),
            names: Mutex::default(),
            place: Mutex::new(Place::Spare),
            is_rotten: AtomicBool::new(false),
            is_starting: AtomicBool::new(false),
            running: Mutex::default(),
        }
    }
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum Place {
    /// It has never run.
    Spare,
    Enrolled,
    /// Its id is never used again.
    Retired,
}

impl World {
    /// A world whose founders have just founded a cluster.
    pub async fn found(random: &Random, setup: Setup, layer: Arc<dyn Layer>) -> Self {
        let founders = setup.founders;
        let nodes = (1..=founders + setup.spares).map(|id| {
            let log = SimDisk::new(random.fork(), setup.bug);
            SimNode::new(NodeId(id), NodeId(id), log, MemoryDisk::new())
        });
        let world = Self(Arc::new(Inner {
            network: SimNetwork::new(random.fork(), setup.distance),
            nodes: nodes.collect(),
            setup,
            layer,
            watch: Mutex::default(),
            rotten: Mutex::default(),
            starts: AtomicU64::default(),
        }));
        for node in &world.0.nodes {
            if world.0.setup.bug == Bug::AppliedOutsideBatch {
                node.state.run_ahead();
            }
            if world.0.setup.bug == Bug::SnapshotWithoutRows {
                let machine = world.0.layer.machine(node.id, node.clock.clone());
                node.state.forget_in_snapshots(FORGOTTEN, machine, world.0.setup.limits);
            }
            tokio::spawn(sync_states(node.state.clone(), random.fork()));
            if node.id.0 <= founders {
                world.start(node.id).await.unwrap();
            }
        }
        let members: BTreeMap<u64, Member> =
            (1..=founders).map(|id| (id, member(SimNetwork::address(NodeId(id))))).collect();
        world.node(NodeId(1)).unwrap().core().raft.initialize(members).await.unwrap();
        world
    }

    pub(crate) fn network(&self) -> &SimNetwork {
        &self.0.network
    }

    /// See [`super::Distance::pace`].
    pub fn pace(&self) -> u32 {
        self.0.setup.distance.pace()
    }

    /// Cuts the link from `from` to `to`; the other direction stays.
    pub fn cut(&self, from: NodeId, to: NodeId) {
        self.0.network.cut(from, to);
    }

    /// Of 1,000 messages about `loss_per_mille` are lost from now on; the others take up to `longest_us`.
    pub fn worsen(&self, loss_per_mille: u64, longest_us: u64) {
        self.0.network.worsen(loss_per_mille, longest_us);
    }

    /// A sync of the node's log takes up to `most_ms` from now on.
    pub fn slow_down(&self, id: NodeId, most_ms: u64) {
        self.sim(id).log.slow_down(most_ms);
    }

    /// Flips a bit on the disk of a node that does not run: in its state database, or in its newest snapshot. The
    /// next start must notice. If it has files beside them, one of those is damaged too.
    pub(crate) fn rot(&self, id: NodeId, random: &Random) {
        let node = self.sim(id);
        let pick = usize::try_from(random.below(1 << 20)).unwrap();
        node.files.rot(pick, &mut self.0.rotten.lock().unwrap());
        if random.per_mille(500) {
            // A snapshot is checked when it is used, and then as a whole.
            let _ = node.state.rot_snapshot(pick);
        } else if node.state.rot(pick) {
            node.is_rotten.store(true, Ordering::Relaxed);
        }
    }

    /// Whether failed syncs are ignored.
    pub(crate) fn forgives_syncs(&self) -> bool {
        self.0.setup.bug == Bug::IgnoredSyncError
    }

    /// Removes all faults of network and clocks, and slow or hung disks. Crashed nodes stay crashed.
    pub fn heal(&self) {
        self.0.network.heal();
        for node in &self.0.nodes {
            node.log.slow_down(USUAL_SYNC_MS);
            node.log.hang(false);
            node.clock.skew(0);
        }
    }

    /// Nodes that have never run.
    pub fn spares(&self) -> Vec<NodeId> {
        self.placed(Place::Spare)
    }

    /// Nodes that have run and may run again.
    pub fn enrolled(&self) -> Vec<NodeId> {
        self.placed(Place::Enrolled)
    }

    fn placed(&self, place: Place) -> Vec<NodeId> {
        let nodes = self.0.nodes.iter().filter(|node| *node.place.lock().unwrap() == place);
        nodes.map(|node| node.id).collect()
    }

    /// All nodes, whether they run or not.
    pub fn ids(&self) -> Vec<NodeId> {
        self.0.nodes.iter().map(|node| node.id).collect()
    }

    /// The node, if it runs.
    pub fn node(&self, id: NodeId) -> Option<Cluster> {
        self.sim(id).running.lock().unwrap().clone()
    }

    /// The running nodes, in the order of their ids.
    pub fn running(&self) -> Vec<Cluster> {
        self.ids().into_iter().filter_map(|id| self.node(id)).collect()
    }

    /// Gives a node that does not run another address, and the addresses where it may find members.
    #[cfg(test)]
    pub(crate) fn relocate(&self, id: NodeId, address: &str, names: &[&str]) {
        self.0.network.relocate(id, address);
        *self.sim(id).names.lock().unwrap() = names.iter().map(|name| (*name).to_owned()).collect();
    }

    /// A copy of a node's disks as they are now, on a machine of its own.
    #[cfg(test)]
    pub(crate) fn copy(&self, id: NodeId) -> DiskCopy {
        let (node, machine) = (self.sim(id), NodeId(id.0 + COPIES));
        let copy = SimNode::new(id, machine, node.log.copy(), node.state.copy());
        DiskCopy(SimNode { files: node.files.copy(), ..copy })
    }

    /// Starts a process on a copy.
    #[cfg(test)]
    pub(crate) async fn start_copy(&self, DiskCopy(node): &DiskCopy) -> Result<Cluster, String> {
        let started = self.launch(node).await?;
        *node.running.lock().unwrap() = Some(started.clone());
        Ok(started)
    }

    /// Sets the address that a node will report.
    pub fn claim(&self, id: NodeId, address: &str) {
        *self.sim(id).claimed.lock().unwrap() = Some(address.to_owned());
    }

    /// A node that takes itself for the leader.
    pub fn leader(&self) -> Option<Cluster> {
        self.running().into_iter().find(Cluster::is_leader)
    }

    /// Lets a running node ask the others to join, or to record its new address.
    pub async fn join(&self, id: NodeId, within: Duration) -> Result<(), StartError> {
        let node = self.node(id).unwrap();
        // Raft's metrics show what it has read only once it runs.
        node.core().raft.with_raft_state(|_| ()).await.unwrap();
        let is_new = node.status().last_index.is_none();
        let coming = Coming { is_new, may_learn: !self.0.setup.promotes };
        let others = self.ids().into_iter().filter(|other| *other != id);
        let peers: Vec<String> = others.map(|other| self.0.network.address_now(other)).collect();
        join::join(node.core(), &peers, coming, Instant::now() + within).await
    }

    /// Lets a running member report its address to the others, as it does after a real start.
    #[cfg(test)]
    pub(crate) async fn settle(&self, id: NodeId) -> Result<(), StartError> {
        let node = self.node(id).unwrap();
        // As in [`World::join`].
        node.core().raft.with_raft_state(|_| ()).await.unwrap();
        node.ensure_membership(Vec::new(), false).await
    }

    /// Lets this much time pass at once, on the clocks of all nodes. Call this only while no node runs.
    pub(crate) fn pass(&self, time: Duration) {
        self.0.nodes.iter().for_each(|node| node.clock.pass(time));
    }

    /// Whether all nodes may be off for years.
    pub(crate) fn stops_for_years(&self) -> bool {
        self.0.setup.stops_for_years
    }

    /// Sets a node's clock wrong.
    pub fn skew(&self, id: NodeId, by_ms: i64) {
        self.sim(id).clock.skew(by_ms);
    }

    /// A node's steady clock counts so many of 1,000 milliseconds from now on.
    #[cfg(test)]
    pub(crate) fn set_clock_rate(&self, id: NodeId, per_mille: u32) {
        self.sim(id).clock.set_rate(per_mille);
    }

    pub(crate) fn log(&self, id: NodeId) -> &SimDisk {
        &self.sim(id).log
    }

    /// Crashes a node, which never starts again.
    pub fn retire(&self, id: NodeId) {
        *self.sim(id).place.lock().unwrap() = Place::Retired;
        self.crash(id);
    }

    /// Crashes a node as by a power failure: unsynced data is lost, and its tasks reach no disk and no node any more.
    pub fn crash(&self, id: NodeId) {
        let node = self.sim(id);
        let Some(running) = node.running.lock().unwrap().take() else { return };
        self.0.network.detach(id);
        node.log.crash();
        node.state.crash();
        node.files.crash();
        // Only one node: data that a majority has lost is lost.
        if self.0.setup.bug == Bug::ReusedId && id == NodeId(1) {
            node.log.empty();
            node.state.empty();
            node.files.empty();
        }
        self.0.watch.lock().unwrap().forget(id);
        self.0.layer.crashed(id);
        tokio::spawn(async move {
            running.core().is_stopping.store(true, Ordering::Release);
            let _ = running.core().raft.shutdown().await;
        });
    }

    /// Starts a node from its disks; does nothing when it runs, or is retired.
    pub async fn start(&self, id: NodeId) -> Result<(), String> {
        let node = self.sim(id);
        {
            let mut place = node.place.lock().unwrap();
            if node.running.lock().unwrap().is_some() || *place == Place::Retired {
                return Ok(());
            }
            *place = Place::Enrolled;
        }
        if node.is_starting.swap(true, Ordering::Relaxed) {
            return Ok(());
        }
        let started = self.launch(node).await;
        node.is_starting.store(false, Ordering::Relaxed);
        *node.running.lock().unwrap() = Some(started?);
        Ok(())
    }

    /// Runs a node on its machine, once it has checked that no other process runs as this node.
    async fn launch(&self, node: &SimNode) -> Result<Cluster, String> {
        let id = node.id;
        let Setup { promotes, snapshot_every, log_kept, limits, .. } = self.0.setup;
        let machine = self.0.layer.machine(id, node.clock.clone());
        let (store, recovery) = Store::open(&Disk::Memory(node.state.clone()), machine, limits)
            .map_err(|fault| fault.to_string())?;
        if node.is_rotten.swap(false, Ordering::Relaxed) && recovery == Recovery::Clean {
            return Err(format!("node {id} does not see that its state has rotted"));
        }
        // As in a real start: a node must not run when entries between its state and its log are missing.
        let purged = node.log.purged().map(|purged| purged.index);
        if purged > store.view().applied().map(|applied| applied.index) {
            return Err(format!("node {id} has lost what it acknowledged: {recovery:?}"));
        }
        let transport = self.0.network.attach(node.machine, id);
        let names = node.names.lock().unwrap().clone();
        let fence = Fence::new();
        let run = RunId(u128::from(self.0.starts.fetch_add(1, Ordering::Relaxed)).to_be_bytes());
        let log = Arc::new(node.log.open());
        if self.0.setup.bug != Bug::UnnoticedCopy {
            let alone = duplicate::check(&transport, id, run, &store, &*log, &fence, &names).await;
            alone.map_err(|error| error.to_string())?;
        }
        let parts = Parts {
            transport: Arc::new(transport.clone()),
            log,
            store,
            blobs: node.files.open(),
            clock: node.clock.clone(),
            fence,
            run,
        };
        let identity = Identity { cluster: ClusterId::from_random([7; 16]), node: id };
        let nowhere = SocketAddr::from(([0, 0, 0, 0], 0));
        let priority = self.0.setup.leader_priorities.get(usize::try_from(id.0 - 1).unwrap());
        let leader_priority = priority.copied().unwrap_or(Placement::DEFAULT_PRIORITY);
        let config = Config {
            placement: Placement { zone: None, leader_priority },
            names,
            snapshot_every,
            log_kept,
            limits,
            promotes,
            ..Config::new("", nowhere, "", Arc::new(NoKeys))
        };
        let claimed = node.claimed.lock().unwrap().clone();
        let address = claimed.unwrap_or_else(|| self.0.network.address_now(node.machine));
        let node_started = Node::start(identity, member(address), &config, parts).await;
        let started = node_started.map_err(|error| format!("node {id} does not start: {error}"))?;
        transport.serve(Arc::new(NodeService(Arc::downgrade(&started))));
        let cluster = Cluster { node: started, peer_address: config.listen };
        self.0.layer.started(&cluster, node.clock.clone());
        Ok(cluster)
    }

    /// Checks all nodes against the invariants that are listed at the head of `watch`. It is also an error when a
    /// node must stop, unless its disk has failed.
    pub fn compare(&self) -> Result<(), String> {
        let mut watch = self.0.watch.lock().unwrap();
        for node in &self.0.nodes {
            let Some(running) = node.running.lock().unwrap().clone() else { continue };
            watch.look(&running, &node.log, node.clock.right())?;
            if let Some(fatal) = running.core().fatal.borrow().as_ref()
                && (!node.log.has_failed() || self.forgives_syncs())
            {
                return Err(format!("node {}: {fatal}", node.id));
            }
        }
        Ok(())
    }

    /// Checks that all nodes know the present time.
    pub fn tells_time(&self) -> Result<(), String> {
        for node in self.running() {
            let (shown, right) = (node.now(), self.sim(node.identity().node).clock.right());
            if shown.0.abs_diff(right.0) > 2 * SURE_MS {
                return Err(format!("{:?} takes {right:?} for {shown:?}", node.identity()));
            }
        }
        Ok(())
    }

    fn sim(&self, id: NodeId) -> &SimNode {
        self.0.nodes.iter().find(|node| node.id == id).unwrap()
    }
}

/// A copy of a node's disks, and the process that runs on it, if one does.
#[cfg(test)]
pub(crate) struct DiskCopy(SimNode);

#[cfg(test)]
impl DiskCopy {
    /// Leaves only the log, as after a crash before the state was first written.
    pub(crate) fn lose_state(&self) {
        self.0.state.empty();
    }
}

/// Machines with copies have higher numbers than this.
#[cfg(test)]
const COPIES: u64 = 100;

/// No data reaches a real disk here, so none is sealed.
#[derive(Debug)]
struct NoKeys;

impl KeyWrapper for NoKeys {
    fn wrap(&self, _: &str, _: &DataKeyBytes) -> Result<Vec<u8>, WrapError> {
        Err(WrapError::Damaged)
    }

    fn unwrap(&self, _: &str, _: &[u8]) -> Result<DataKeyBytes, WrapError> {
        Err(WrapError::Damaged)
    }

    fn key_of(&self, _: &[u8]) -> Option<String> {
        None
    }

    fn is_outdated(&self, _: &[u8]) -> bool {
        false
    }
}

fn member(peer_addr: String) -> Member {
    Member { peer_addr, api_url: String::new() }
}

/// Syncs the disk of a state now and then.
async fn sync_states(disk: MemoryDisk, random: Random) {
    loop {
        time::sleep(random.millis(1, 40)).await;
        for _ in 0..random.below(8) {
            let _ = disk.sync_next();
        }
    }
}
