//! Tests what read leases cost, and how the roster follows the members. All times are simulated.

use std::time::Duration;

use bytes::Bytes;
use futures_util::future;
use tokio::time;

use super::{draw_proposal, set_length, turn_off};
use crate::handle::Cluster;
use crate::identity::NodeId;
use crate::leasing::holding;
use crate::testing::stories::{measure_ms, move_leader, put, soon, tell, wait_ms};
use crate::testing::{Distance, Random, Setup, World};

pub(super) const HOLDER: NodeId = NodeId(3);

/// Gives all nodes leases of one second, and returns node 1 as their leader.
pub(super) async fn lease_to_all(world: &World) -> Cluster {
    let leader = move_leader(world, 1).await;
    set_length(world, &Random::new(100), Some(1_000)).await;
    wait_ms("all leases", || all_hold(world)).await;
    time::sleep(Duration::from_secs(2)).await;
    leader
}

pub(super) fn isolate(world: &World, node: NodeId) {
    for other in world.ids() {
        world.cut(node, other);
        world.cut(other, node);
    }
}

fn all_hold(world: &World) -> bool {
    world.running().iter().all(|node| node.lease_status().is_valid)
}

fn is_listed(leader: &Cluster) -> bool {
    leader.lease_status().roster.holders.contains_key(&HOLDER)
}

async fn measure_write_ms(node: &Cluster) -> u128 {
    measure_ms(async { put(node, 10).await.unwrap() }).await
}

#[test]
fn a_write_costs_one_more_trip_and_the_next_linearizable_read_none() {
    let distance = Distance { round_trips_ms: [70, 100, 150], jitter_percent: 0, megabits: 1_000 };
    tell(&Setup { distance, ..Setup::of(3) }, async |world| {
        let leader = lease_to_all(&world).await;
        let holder = world.node(HOLDER).unwrap();
        for _ in 0..10 {
            let write_ms = measure_write_ms(&leader).await;
            assert!((170..230).contains(&write_ms), "{write_ms} ms");
            assert_eq!(holder.leased_view().unwrap().revision(), leader.view().revision());

            let read_ms = measure_ms(async { holder.read_barrier(soon()).await.unwrap() }).await;
            assert!(read_ms < 230, "{read_ms} ms");
        }
        assert_eq!(leader.lease_status().expired_waits, 0);
    });
}

#[test]
fn a_holder_that_is_silent_or_hangs_slows_writes_for_seconds_and_returns_after_probation() {
    for does_hang in [false, true] {
        tell(&Setup::of(3), async |world| {
            let leader = lease_to_all(&world).await;
            if does_hang {
                world.log(HOLDER).hang(true);
            } else {
                isolate(&world, HOLDER);
            }
            for result in future::join_all((0..200).map(|_| put(&leader, 10))).await {
                result.unwrap();
            }
            // With a hung disk, it still applies what the leader sends without waiting for responses.
            for _ in 0..600 {
                if leader.lease_status().expired_waits == 0 {
                    put(&leader, 10).await.unwrap();
                }
            }
            let waits = leader.lease_status().expired_waits;
            assert!((1..100).contains(&waits), "the writes share rounds: {waits}");

            let dropped_ms = wait_ms("its removal", || !is_listed(&leader)).await;
            assert!(dropped_ms < 3_000, "{dropped_ms} ms");
            time::sleep(Duration::from_secs(10)).await;
            assert!(measure_write_ms(&leader).await < 200);

            world.heal();
            let entered_ms = wait_ms("its return", || is_listed(&leader)).await;
            assert!(entered_ms > 2_500, "{entered_ms} ms");
            wait_ms("all leases", || all_hold(&world)).await;
        });
    }
}

#[test]
fn a_linearizable_read_shows_only_what_has_settled_and_a_bounded_one_does_not_wait() {
    tell(&Setup::of(3), async |world| {
        let leader = lease_to_all(&world).await;
        let follower = world.node(NodeId(2)).unwrap();
        let holder = world.node(HOLDER).unwrap();
        isolate(&world, HOLDER);
        let proposal = draw_proposal(&Random::new(101), Bytes::from_static(b"put revoked yes"));
        leader.propose(vec![proposal], soon()).await.unwrap();

        follower.bounded_view(Duration::ZERO, soon()).await.unwrap();
        assert!(holder.leased_view().is_some());
        follower.read_barrier(soon()).await.unwrap();
        assert!(holder.leased_view().is_none());
    });
}

#[test]
fn a_holder_that_resigns_before_its_stop_slows_no_write() {
    tell(&Setup::of(3), async |world| {
        let leader = lease_to_all(&world).await;
        let holder = world.node(HOLDER).unwrap();
        holding::resign(holder.core()).await;
        world.crash(HOLDER);

        assert!(measure_write_ms(&leader).await < 200);
        assert_eq!(leader.lease_status().expired_waits, 0);
    });
}

#[test]
fn a_holder_has_no_lease_after_a_restart_until_its_next_round() {
    tell(&Setup::of(3), async |world| {
        lease_to_all(&world).await;
        world.crash(HOLDER);
        isolate(&world, HOLDER);
        world.start(HOLDER).await.unwrap();
        time::sleep(Duration::from_millis(10)).await;
        assert!(world.node(HOLDER).unwrap().leased_view().is_none());

        world.heal();
        wait_ms("all leases", || all_hold(&world)).await;
    });
}

#[test]
fn a_learner_holds_a_lease_until_it_is_removed() {
    tell(&Setup::of(3), async |world| {
        move_leader(&world, 1).await.demote(HOLDER).await.unwrap();
        let leader = lease_to_all(&world).await;

        leader.remove(HOLDER).await.unwrap();
        wait_ms("its removal", || !is_listed(&leader)).await;
        assert!(world.node(HOLDER).unwrap().leased_view().is_none());

        world.retire(HOLDER);
        turn_off(&world, &Random::new(101)).await.unwrap();
        assert!(leader.leased_view().is_none());
    });
}
