//! Read leases in the simulation: their rows, the faults that random runs add for them, and stories.

use std::time::Duration;

use bytes::Bytes;
use tokio::time::{self, Instant};

use super::random::Random;
use super::stories::soon;
use super::world::World;
use crate::leases::LeaseRoster;
use crate::machine::{Proposal, RequestId};

mod bugs;
pub(super) mod rows;
mod stories;

/// Turns leases on, and waits until a node holds one.
pub(super) async fn turn_on(world: &World, random: &Random) -> Result<(), String> {
    set_length(world, random, Some(draw_length_ms(world, random))).await;

    let end = Instant::now() + SWITCHED;
    while world.running().iter().all(|node| node.leased_view().is_none()) {
        if Instant::now() >= end {
            return Err("no node gets a lease in peace".to_owned());
        }
        time::sleep(BETWEEN_LOOKS).await;
    }
    Ok(())
}

/// Turns leases off, and waits until all holders are dropped.
pub(super) async fn turn_off(world: &World, random: &Random) -> Result<(), String> {
    let end = Instant::now() + SWITCHED;
    while world.running().iter().any(|node| node.lease_status().roster != LeaseRoster::default()) {
        if Instant::now() >= end {
            return Err("the holders are not dropped in peace".to_owned());
        }
        set_length(world, random, None).await;
        time::sleep(BETWEEN_LOOKS * world.pace()).await;
    }
    Ok(())
}

/// Changes the setting, and the rates of steady clocks within their bound, until `end`.
pub(super) async fn disturb(world: World, random: Random, end: Instant) -> Result<(), String> {
    while Instant::now() < end {
        time::sleep(random.millis(50, 500) * world.pace()).await;
        if random.per_mille(200) {
            let length_ms = random.per_mille(800).then(|| draw_length_ms(&world, &random));
            set_length(&world, &random, length_ms).await;
        } else {
            world.set_clock_rate(*random.pick(&world.ids()), *random.pick(&[SLOWEST_RATE, 950, 1_000]));
        }
    }

    for node in world.ids() {
        world.set_clock_rate(node, 1_000);
    }
    Ok(())
}

/// Proposes a setting once, and does not wait until it has settled.
async fn set_length(world: &World, random: &Random, length_ms: Option<u32>) {
    let Some(leader) = world.leader() else { return };
    let command = rows::LeaseCommand::SetLength(length_ms).encode();
    drop(leader.propose(vec![draw_proposal(random, command)], soon()).await);
}

fn draw_proposal(random: &Random, command: Bytes) -> Proposal {
    Proposal { request: RequestId(u128::from(random.next()).to_be_bytes()), fingerprint: 1, command }
}

fn draw_length_ms(world: &World, random: &Random) -> u32 {
    *random.pick(&[150_u32, 250, 400]) * world.pace()
}

/// Per mille. A correct clock is just under 10 % faster.
const SLOWEST_RATE: u32 = 910;
const SWITCHED: Duration = Duration::from_secs(20);
const BETWEEN_LOOKS: Duration = Duration::from_millis(200);
