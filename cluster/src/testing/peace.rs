//! Checks the nodes while there is no fault.

use std::time::Duration;

use tokio::time::{self, Instant};

use super::world::World;
use crate::handle::Cluster;
use crate::identity::NodeId;
use crate::state::View;

/// Checks that every node soon serves reads again, and that a write is committed. `check` gets the view of each.
pub async fn serves(world: &World, mut check: impl FnMut(&View) -> Result<(), String>) -> Result<(), String> {
    let soon = Instant::now() + HEALED;
    for node in world.running() {
        check(&read_soon(&node, soon).await?)?;
    }

    while Instant::now() < soon {
        for node in world.running() {
            if node.is_leader() && node.core().write(Vec::new(), soon).await.is_ok() {
                return Ok(());
            }
        }
        time::sleep(BETWEEN_TRIES).await;
    }
    Err("no write is committed in peace".to_owned())
}

/// Checks that no node starts an election during `work`.
pub async fn keeps_leader<T>(world: &World, work: impl Future<Output = T>) -> Result<T, String> {
    let list_terms = || -> Vec<(u64, Option<NodeId>)> {
        world.running().iter().map(|node| (node.status().term, node.leader())).collect()
    };

    let before = list_terms();
    let outcome = work.await;
    let after = list_terms();
    if before != after {
        return Err(format!(
            "an election without a fault: terms and leaders were {before:?}, and are {after:?}"
        ));
    }
    Ok(outcome)
}

/// Repeats a linearizable read, as a client does that gets 503.
pub(crate) async fn read_soon(node: &Cluster, soon: Instant) -> Result<View, String> {
    loop {
        match node.read_barrier(soon).await {
            Ok(view) => return Ok(view),
            Err(_) if Instant::now() + BETWEEN_TRIES < soon => time::sleep(BETWEEN_TRIES).await,
            Err(error) => {
                return Err(format!("node {} does not serve in peace: {error}", node.identity().node));
            }
        }
    }
}

/// Checks that every node reaches the highest revision and has the same digest there; returns both.
pub async fn agrees(
    world: &World,
    mut check: impl FnMut(&View) -> Result<(), String>,
) -> Result<(u64, u128), String> {
    let soon = Instant::now() + HEALED;
    let last = world.running().iter().map(|node| node.view().revision()).max().unwrap_or_default();
    let mut shown = Vec::new();
    for node in world.running() {
        node.wait_revision(last, soon).await.map_err(|error| format!("waiting for {last}: {error}"))?;
        let view = node.read_barrier(soon).await;
        let view = view.map_err(|error| format!("{:?} stops serving in peace: {error}", node.identity()))?;
        check(&view)?;
        shown.push((view.revision(), view.digest()));
    }
    world.compare()?;
    let first = *shown.first().ok_or("nobody is left")?;
    if shown.iter().any(|other| *other != first) {
        return Err(format!("the nodes end unequal: {shown:?}"));
    }
    Ok(first)
}

/// How long a cluster may take to serve again.
const HEALED: Duration = Duration::from_secs(10);
const BETWEEN_TRIES: Duration = Duration::from_millis(50);
