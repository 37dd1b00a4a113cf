//! Pings all other members, and logs when one becomes unreachable and when it is back.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::{Arc, Weak};
use std::time::Duration;

use bytes::Bytes;
use futures_util::future::BoxFuture;
use tokio::task::{AbortHandle, JoinSet};
use tokio::time::{self, Instant};

use crate::core::Core;
use crate::identity::NodeId;
use crate::network::{Channel, TransportError};
use crate::raft::convert;
use crate::wire::{Request, Response, Vitals};

/// The report of this node, for the response to a ping.
pub(crate) fn read_vitals(core: &Core) -> Vitals {
    let mut round_trips = core.peers.round_trips();
    round_trips.retain(|node, _| core.is_reachable(*node));
    Vitals { placement: core.placement.clone(), conditions: core.conditions(), round_trips }
}

/// Runs one task for each other member, until the node stops.
pub(crate) async fn ping_members(core: Weak<Core>) {
    let mut tasks = JoinSet::new();
    let mut running: BTreeMap<NodeId, AbortHandle> = BTreeMap::new();
    let Some(mut changes) = core.upgrade().map(|core| core.leadership.subscribe()) else { return };

    while let Some(members) = core.upgrade().map(|core| follow_members(&core)) {
        running.extract_if(.., |node, _| !members.contains(node)).for_each(|(_, task)| task.abort());
        while tasks.try_join_next().is_some() {}
        for node in members {
            running.entry(node).or_insert_with(|| tasks.spawn(ping_member(core.clone(), node)));
        }

        if changes.changed().await.is_err() {
            return;
        }
    }
}

fn follow_members(core: &Core) -> BTreeSet<NodeId> {
    let members = core.other_members();
    core.peers.retain(&members);
    members
}

async fn ping_member(core: Weak<Core>, node: NodeId) {
    let begun = Instant::now();
    let mut is_reachable = true;
    let mut warm_ups = JoinSet::new();

    for round in 0_u64.. {
        let Some(running) = core.upgrade().filter(|core| !core.is_stopping()) else { return };
        while warm_ups.try_join_next().is_some() {}
        // A new leader would otherwise lose three round trips to connecting.
        if round.is_multiple_of(ROUNDS_PER_WARM_UP) && warm_ups.is_empty() {
            warm_ups.spawn(send_ping(&running, node, Channel::Log));
        }

        let outcome = measure(&running, node).await;
        let responded_at = running.peers.read(node, |observed| observed.responded_at);
        let silence = responded_at.unwrap_or(begun).elapsed();
        match outcome {
            Ok(()) if !is_reachable => {
                is_reachable = true;
                tracing::info!(%node, "a member is reachable again");
            }
            Err(error) if is_reachable && silence > running.timeouts_to(node).member() => {
                is_reachable = false;
                tracing::warn!(%node, %error, "a member is unreachable");
            }
            Ok(()) | Err(_) => {}
        }

        // A release before 0.3 logs a warning for each ping.
        let pause = if running.reports.is_released(node) { BETWEEN_UNKNOWN_PINGS } else { BETWEEN_PINGS };
        drop(running);
        time::sleep(pause).await;
    }
}

async fn measure(core: &Arc<Core>, node: NodeId) -> Result<(), TransportError> {
    let sent_at = Instant::now();
    let response = send_ping(core, node, Channel::Beat).await?;

    let vitals = if let Ok(Response::Pong(vitals)) = convert::decode(&response) { vitals.0 } else { None };
    core.peers.record_pong(node, sent_at.elapsed(), vitals);
    Ok(())
}

fn send_ping(
    core: &Core,
    node: NodeId,
    channel: Channel,
) -> BoxFuture<'static, Result<Bytes, TransportError>> {
    let request = convert::encode(&Request::Ping).unwrap_or_default();
    let addr = core.member_of(node).map_or_default(|member| member.peer_addr);
    core.transport.call(core.addresses.peer(node, &addr), channel, request, PING_TIMEOUT)
}

const BETWEEN_PINGS: Duration = Duration::from_millis(250);
const BETWEEN_UNKNOWN_PINGS: Duration = Duration::from_secs(10);
const ROUNDS_PER_WARM_UP: u64 = 8;
/// The transport notices a silent member long before.
const PING_TIMEOUT: Duration = Duration::from_secs(10);
