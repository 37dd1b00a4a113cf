//! A simulated network that delays, loses, repeats and holds messages, and cuts links, one direction at a time.
//!
//! Without faults, the messages of a connection share its bandwidth and arrive in order. With faults, a later one may
//! arrive first, as when a connection is replaced. A message on its way still arrives when its sender gives up or
//! crashes. A request whose message is lost fails after a while, as on a real connection that has become silent.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::{Arc, Mutex, MutexGuard};
use std::time::Duration;

use bytes::Bytes;
use futures_util::future::{self, BoxFuture};
use tokio::sync::{mpsc, oneshot};
use tokio::time::{self, Instant};

use super::distance::Distance;
use super::random::Random;
use crate::identity::NodeId;
use crate::network::{Channel, Peer, Service, Transport, TransportError};

/// The network between all nodes of a run.
#[derive(Clone)]
pub(crate) struct SimNetwork(Arc<Mutex<Net>>);

struct Net {
    random: Random,
    distance: Distance,
    /// The last message of each connection and direction.
    last: BTreeMap<Route, LastMessage>,
    /// The service that answers on each machine, with its run and its node. Machines have the numbers of their nodes;
    /// one with a copy of a disk has a number of its own.
    services: BTreeMap<NodeId, (u64, NodeId, Arc<dyn Service>)>,
    runs: u64,
    /// The run that uses the network of a machine, also before it answers.
    current: BTreeMap<NodeId, u64>,
    /// The addresses of machines that have moved.
    moved: BTreeMap<NodeId, String>,
    /// The links that are cut, from the first node to the second.
    cut: BTreeSet<(NodeId, NodeId)>,
    loss_per_mille: u64,
    repeats_per_mille: u64,
    longest_us: u64,
    /// Nodes whose messages wait, in both directions.
    held: BTreeSet<NodeId>,
    /// While first answers are lost: the requests for snapshots whose first answer was lost.
    unheard: Option<BTreeSet<Bytes>>,
}

/// One direction of a connection.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
struct Route {
    from: NodeId,
    to: NodeId,
    channel: Channel,
    is_response: bool,
}

struct LastMessage {
    /// When it has left its sender.
    departure: Instant,
    /// Ends when it has arrived.
    arrival: oneshot::Receiver<()>,
}

/// A message on its way.
struct Flight {
    arrival: Instant,
    /// Ends when the message before it has arrived.
    predecessor: Option<oneshot::Receiver<()>>,
    /// Dropped on arrival.
    _successor: oneshot::Sender<()>,
}

/// The result of a request, as its caller gets it.
type Heard = Result<Bytes, TransportError>;

/// One run of a node on the network.
#[derive(Clone)]
pub(crate) struct SimTransport {
    network: SimNetwork,
    machine: NodeId,
    node: NodeId,
    run: u64,
}

impl SimNetwork {
    pub(crate) fn new(random: Random, distance: Distance) -> Self {
        Self(Arc::new(Mutex::new(Net {
            random,
            distance,
            last: BTreeMap::new(),
            services: BTreeMap::new(),
            runs: 0,
            current: BTreeMap::new(),
            moved: BTreeMap::new(),
            cut: BTreeSet::new(),
            loss_per_mille: 0,
            repeats_per_mille: 0,
            longest_us: USUAL_LONGEST_US,
            held: BTreeSet::new(),
            unheard: None,
        })))
    }

    /// The first address of a machine.
    pub(crate) fn address(machine: NodeId) -> String {
        format!("node-{machine}")
    }

    /// The present address of a machine.
    pub(crate) fn address_now(&self, machine: NodeId) -> String {
        self.net().moved.get(&machine).cloned().unwrap_or_else(|| Self::address(machine))
    }

    /// Gives a machine another address; it may be one that another machine has left.
    #[cfg(test)]
    pub(crate) fn relocate(&self, machine: NodeId, address: &str) {
        self.net().moved.insert(machine, address.to_owned());
    }

    /// The machine at an address.
    fn machine(&self, address: &str) -> Option<NodeId> {
        let net = self.net();
        let moved = net.moved.iter().find(|(_, now)| *now == address).map(|(machine, _)| *machine);
        let number = address.strip_prefix("node-").and_then(|number| number.parse().ok()).map(NodeId);
        moved.or(number.filter(|machine| !net.moved.contains_key(machine)))
    }

    pub(crate) fn attach(&self, machine: NodeId, node: NodeId) -> SimTransport {
        let mut net = self.net();
        net.runs += 1;
        let run = net.runs;
        net.current.insert(machine, run);
        SimTransport { network: self.clone(), machine, node, run }
    }

    pub(crate) fn detach(&self, machine: NodeId) {
        let mut net = self.net();
        net.services.remove(&machine);
        net.current.remove(&machine);
    }

    pub(crate) fn cut(&self, from: NodeId, to: NodeId) {
        self.net().cut.insert((from, to));
    }

    pub(crate) fn mend(&self, from: NodeId, to: NodeId) {
        self.net().cut.remove(&(from, to));
    }

    pub(crate) fn hold(&self, node: NodeId) {
        self.net().held.insert(node);
    }

    pub(crate) fn release(&self, node: NodeId) {
        self.net().held.remove(&node);
    }

    pub(crate) fn repeat(&self, per_mille: u64) {
        self.net().repeats_per_mille = per_mille;
    }

    /// The first answer to each message of a snapshot is lost from now on.
    #[cfg(test)]
    pub(crate) fn lose_snapshot_answers(&self) {
        self.net().unheard = Some(BTreeSet::new());
    }

    pub(crate) fn heal(&self) {
        let mut net = self.net();
        net.cut.clear();
        net.held.clear();
        net.unheard = None;
        (net.loss_per_mille, net.repeats_per_mille) = (0, 0);
        net.longest_us = USUAL_LONGEST_US;
    }

    pub(crate) fn worsen(&self, loss_per_mille: u64, longest_us: u64) {
        let mut net = self.net();
        net.loss_per_mille = loss_per_mille;
        net.longest_us = longest_us;
    }

    fn net(&self) -> MutexGuard<'_, Net> {
        self.0.lock().unwrap()
    }

    /// Sends a message on its way; `None` when it never arrives.
    fn depart(&self, route: Route, bytes: usize) -> Option<Flight> {
        let mut net = self.net();
        let Route { from, to, .. } = route;
        if net.cut.contains(&(from, to)) || net.random.per_mille(net.loss_per_mille) {
            return None;
        }

        let last = net.last.remove(&route);
        let is_free_at = last.as_ref().map_or(Instant::now(), |last| last.departure.max(Instant::now()));
        let departure = is_free_at + net.distance.transmission(from, to, bytes);
        let latency =
            net.distance.draw_latency(from, to, &net.random) + net.random.micros(50, net.longest_us);
        let (successor, arrival) = oneshot::channel();
        net.last.insert(route, LastMessage { departure, arrival });

        let keeps_order = net.longest_us == USUAL_LONGEST_US && net.repeats_per_mille == 0;
        let predecessor = last.filter(|_| keeps_order).map(|last| last.arrival);
        Some(Flight { arrival: departure + latency, predecessor, _successor: successor })
    }

    /// How often a message is delivered.
    fn copies(&self) -> usize {
        let net = self.net();
        if net.repeats_per_mille > 0 && net.random.per_mille(net.repeats_per_mille) { 2 } else { 1 }
    }

    /// Carries a message; false when it is lost.
    async fn pass(&self, route: Route, bytes: usize) -> bool {
        let Some(mut flight) = self.depart(route, bytes) else { return false };
        time::sleep_until(flight.arrival).await;
        while self.is_held(route) {
            time::sleep(HOLD_STEP).await;
        }
        if let Some(predecessor) = flight.predecessor.take() {
            let _ = predecessor.await;
        }
        true
    }

    fn is_held(&self, route: Route) -> bool {
        let net = self.net();
        net.held.contains(&route.from) || net.held.contains(&route.to)
    }

    /// How long the caller waits for a lost message. The connection may have been silent before.
    fn draw_silence(&self) -> Duration {
        let net = self.net();
        net.random.millis(100, 1_000) + net.distance.longest_round_trip() * 4
    }

    fn is_unheard(&self, channel: Channel, request: Bytes) -> bool {
        let mut net = self.net();
        channel == Channel::Snapshot && net.unheard.as_mut().is_some_and(|unheard| unheard.insert(request))
    }

    fn service(&self, machine: NodeId) -> Option<(u64, NodeId, Arc<dyn Service>)> {
        self.net().services.get(&machine).cloned()
    }
}

impl SimTransport {
    pub(crate) fn serve(&self, service: Arc<dyn Service>) {
        self.network.net().services.insert(self.machine, (self.run, self.node, service));
    }

    /// Whether this run still uses the network. A crashed one receives and sends nothing.
    fn is_on(&self) -> bool {
        self.network.net().current.get(&self.machine) == Some(&self.run)
    }

    async fn travel(self, to: Peer, channel: Channel, request: Bytes) -> Heard {
        let addr = to.addr;
        let Some(target) = self.network.machine(&addr) else {
            return Err(TransportError::NotSent { addr, reason: "no such host".to_owned() });
        };
        let there = self.network.service(target).map_or(target, |(_, node, _)| node);
        if to.node.is_some_and(|node| node != there) {
            return Err(TransportError::NotSent { addr, reason: format!("this is node {there}") });
        }
        let copies = self.network.copies();
        let (answers, mut heard) = mpsc::channel(copies);
        for _ in 0..copies {
            let delivery = self.clone().deliver(target, addr.clone(), channel, request.clone());
            let answers = answers.clone();
            // The delivery continues when the caller gives up.
            tokio::spawn(async move {
                if let Some(answer) = delivery.await {
                    drop(answers.send(answer).await);
                }
            });
        }
        drop(answers);
        match heard.recv().await {
            // Another copy may have arrived.
            Some(Err(TransportError::NotSent { addr, reason })) if copies > 1 => {
                Err(TransportError::NoAnswer { addr, reason })
            }
            Some(answer) => answer,
            None => {
                time::sleep(self.network.draw_silence()).await;
                Err(TransportError::NoAnswer { addr, reason: "the peer is silent".to_owned() })
            }
        }
    }

    /// Delivers a request, and returns its result; `None` when the caller never gets one.
    async fn deliver(self, target: NodeId, addr: String, channel: Channel, request: Bytes) -> Option<Heard> {
        let there = Route { from: self.machine, to: target, channel, is_response: false };
        let back = Route { from: target, to: self.machine, channel, is_response: true };
        if !self.is_on() || !self.network.pass(there, request.len()).await {
            return None;
        }
        let Some((run, _, service)) = self.network.service(target) else {
            return Some(Err(TransportError::NotSent { addr, reason: "nobody listens".to_owned() }));
        };
        let answer = service.answer(self.node, channel, request.clone()).await;
        if self.network.is_unheard(channel, request) {
            return None;
        }
        if self.network.service(target).is_none_or(|(now, ..)| now != run) {
            return Some(Err(TransportError::NoAnswer { addr, reason: "it crashed".to_owned() }));
        }
        let arrives = self.network.pass(back, answer.len()).await;
        (arrives && self.is_on()).then_some(Ok(answer))
    }
}

impl Transport for SimTransport {
    fn call(
        &self,
        to: Peer,
        channel: Channel,
        request: Bytes,
        within: Duration,
    ) -> BoxFuture<'static, Result<Bytes, TransportError>> {
        let addr = to.addr.clone();
        let travelling = time::timeout(within, self.clone().travel(to, channel, request));
        Box::pin(async move { travelling.await.unwrap_or(Err(TransportError::TimedOut { addr, within })) })
    }

    fn resolve(&self, name: String) -> BoxFuture<'static, Vec<String>> {
        Box::pin(future::ready(vec![name]))
    }

    fn close(&self) {}
}

/// Longest delay of a message on a healthy network.
const USUAL_LONGEST_US: u64 = 2_000;
/// How often a held message checks whether it must still wait.
const HOLD_STEP: Duration = Duration::from_millis(5);
