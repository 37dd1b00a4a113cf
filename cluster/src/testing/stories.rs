//! Steps that the stories about distance and sick nodes share.

use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use bytes::Bytes;
use tokio::time::{self, Instant};

use super::bug::Bug;
use super::layer::Setup;
use super::machine::NamesLayer;
use super::peace::serves;
use super::random::Random;
use super::run::run;
use super::world::World;
use crate::error::Unavailable;
use crate::handle::Cluster;
use crate::identity::NodeId;
use crate::machine::{Proposal, RequestId};

/// Runs a story with a few seeds, in a world whose cluster serves and has measured its round trips.
pub(super) fn tell<F: Future<Output = ()>>(setup: &Setup, story: impl Fn(World) -> F) {
    for seed in 1..=SEEDS {
        println!("seed {seed}");
        let outcome = run(seed, async |random: Random| {
            let world = World::found(&random, setup.clone(), Arc::new(NamesLayer { bug: Bug::None })).await;
            serves(&world, |_| Ok(())).await?;
            time::sleep(Duration::from_secs(3)).await;

            story(world.clone()).await;
            world.compare()
        });
        outcome.unwrap();
    }
}

/// Makes a node the leader, and returns it.
pub(super) async fn move_leader(world: &World, to: u64) -> Cluster {
    let (leader, to) = (world.leader().unwrap(), NodeId(to));
    if leader.identity().node != to {
        assert_eq!(leader.transfer_leader(Some(to), soon()).await, Ok(to));
    }
    time::sleep(Duration::from_secs(2)).await;
    world.node(to).unwrap()
}

/// Writes a new row of this length through a node.
pub(super) async fn put(node: &Cluster, bytes: usize) -> Result<(), Unavailable> {
    static NEXT: AtomicU64 = AtomicU64::new(0);
    let number = NEXT.fetch_add(1, Ordering::Relaxed);
    let command = Bytes::from(format!("put row-{number} {}", "x".repeat(bytes)));
    let proposal = Proposal { request: RequestId(u128::from(number).to_be_bytes()), fingerprint: 1, command };
    let request = Bytes::from(postcard::to_vec(&proposal).unwrap());
    node.call_leader(|| request.clone(), soon()).await.map(drop)
}

/// How long `work` takes, in milliseconds.
pub(super) async fn measure_ms<T>(work: impl Future<Output = T>) -> u128 {
    let begun = Instant::now();
    work.await;
    begun.elapsed().as_millis()
}

/// Waits until something holds, and returns how many milliseconds that took.
pub(super) async fn wait_ms(what: &str, holds: impl Fn() -> bool) -> u128 {
    let begun = Instant::now();
    while !holds() {
        assert!(begun.elapsed() < Duration::from_mins(2), "never saw {what}");
        time::sleep(Duration::from_millis(10)).await;
    }
    begun.elapsed().as_millis()
}

pub(super) fn is_healthy(leader: &Cluster, node: u64) -> bool {
    leader.status().members.iter().any(|member| member.node.0 == node && member.is_healthy == Some(true))
}

/// The deadline of a client's request.
pub(super) fn soon() -> Instant {
    Instant::now() + Duration::from_secs(5)
}

const SEEDS: u64 = 3;
