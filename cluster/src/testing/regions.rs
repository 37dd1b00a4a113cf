//! Tests clusters whose nodes are far apart. All times are simulated.

use std::time::Duration;

use futures_util::future;
use tokio::time;

use super::distance::Distance;
use super::layer::Setup;
use super::peace::{keeps_leader, read_soon};
use super::stories::{is_healthy, measure_ms, move_leader, put, soon, tell, wait_ms};
use crate::identity::NodeId;

const REGIONS: Distance = Distance { round_trips_ms: [70, 100, 150], jitter_percent: 0, megabits: 1_000 };

fn setup(distance: Distance) -> Setup {
    Setup { distance, ..Setup::of(3) }
}

#[test]
fn a_read_or_write_costs_one_trip_to_the_leader_and_one_to_a_quorum() {
    tell(&setup(REGIONS), async |world| {
        move_leader(&world, 1).await;
        for (node, trips_ms) in [(1, 70), (3, 170)] {
            let node = world.node(NodeId(node)).unwrap();
            let (mut reads, mut writes) = (Vec::new(), Vec::new());
            for _ in 0..11 {
                reads.push(measure_ms(async { node.read_barrier(soon()).await.unwrap() }).await);
            }
            for _ in 0..11 {
                writes.push(measure_ms(async { put(&node, 10).await.unwrap() }).await);
            }

            for mut times in [reads, writes] {
                times.sort_unstable();
                assert!((trips_ms..trips_ms + 20).contains(&times[5]), "{trips_ms}: {times:?}");
            }
        }
    });
}

#[test]
fn a_read_does_not_wait_for_the_trips_of_others() {
    tell(&setup(REGIONS), async |world| {
        move_leader(&world, 1).await;
        let reads = (0..90).map(async |number: u64| {
            let (node, trips_ms) = [(1, 70), (2, 140), (3, 170)][usize::try_from(number % 3).unwrap()];
            let node = world.node(NodeId(node)).unwrap();
            time::sleep(Duration::from_millis(number * 7)).await;

            let took_ms = measure_ms(async { node.read_barrier(soon()).await.unwrap() }).await;
            assert!((trips_ms..trips_ms + 30).contains(&took_ms), "{trips_ms}: {took_ms} ms");
        });
        future::join_all(reads).await;
    });
}

#[test]
fn a_bounded_read_costs_no_trip() {
    tell(&setup(Distance::even(300, 50)), async |world| {
        move_leader(&world, 1).await;
        let follower = world.node(NodeId(3)).unwrap();
        for _ in 0..50 {
            time::sleep(Duration::from_millis(70)).await;
            let reading = async { follower.bounded_view(Duration::from_secs(1), soon()).await.unwrap() };
            assert_eq!(measure_ms(reading).await, 0);
        }
    });
}

#[test]
fn a_distant_leader_that_is_cut_off_confirms_no_read() {
    tell(&setup(REGIONS), async |world| {
        let leader = move_leader(&world, 1).await;
        world.cut(NodeId(1), NodeId(2));
        world.cut(NodeId(1), NodeId(3));
        assert!(leader.read_barrier(soon()).await.is_err());
    });
}

#[test]
fn a_dead_leader_is_replaced_as_fast_as_the_distance_allows() {
    for (distance, most_ms) in [(Distance::RACK, 600), (REGIONS, 1_700), (Distance::even(300, 50), 3_200)] {
        tell(&setup(distance), async |world| {
            move_leader(&world, 1).await;
            world.crash(NodeId(1));

            let has_leader = || world.leader().is_some();
            let writing = async {
                wait_ms("a leader", has_leader).await;
                put(&world.leader().unwrap(), 10).await.unwrap();
            };
            let pause_ms = measure_ms(writing).await;
            assert!(pause_ms < most_ms, "{distance:?}: {pause_ms} ms");
        });
    }
}

/// Node 3 misses 4 MB, which take 1.6 s at 20 Mbit/s and 32 s at 1 Mbit/s. The limits allow for connecting, and for the
/// leader's pause of up to 500 ms between two attempts.
#[test]
fn a_follower_catches_up_as_fast_as_its_link_allows_by_log_and_by_snapshot() {
    for (snapshot_every, megabits, most_ms) in [(10_000, 20, 3_500), (10, 20, 4_500), (10_000, 1, 36_000)] {
        let distance = Distance::even(150, megabits);
        tell(&Setup { snapshot_every, log_kept: 1, ..setup(distance) }, async |world| {
            let leader = move_leader(&world, 1).await;
            world.crash(NodeId(3));
            for _ in 0..100 {
                put(&leader, 40_000).await.unwrap();
            }

            world.start(NodeId(3)).await.unwrap();
            let (back, revision) = (world.node(NodeId(3)).unwrap(), leader.view().revision());
            let term = leader.status().term;
            let took_ms = wait_ms("all rows", || back.view().revision() >= revision).await;
            println!("{snapshot_every}, {megabits}: {took_ms} ms");
            assert!(took_ms < most_ms);
            assert_eq!(leader.status().term, term);
        });
    }
}

/// Replication's backoff doubles from 20 ms, so some of these restarts end early in a long pause.
#[test]
fn a_follower_catches_up_within_a_heartbeat_after_a_short_restart() {
    tell(&Setup::of(3), async |world| {
        let leader = move_leader(&world, 1).await;
        for down_ms in [100, 130, 160, 190] {
            world.crash(NodeId(3));
            let writing = async { put(&leader, 10).await.unwrap() };
            future::join(writing, time::sleep(Duration::from_millis(down_ms))).await;

            world.start(NodeId(3)).await.unwrap();
            let (back, revision) = (world.node(NodeId(3)).unwrap(), leader.view().revision());
            let took_ms = wait_ms("all rows", || back.view().revision() >= revision).await;
            assert!(took_ms <= 90, "{took_ms} ms after a restart of {down_ms} ms");
            time::sleep(Duration::from_secs(2)).await;
        }
    });
}

#[test]
fn a_distant_learner_of_a_busy_leader_is_healthy_and_can_become_a_voter() {
    let distance = Distance { round_trips_ms: [150, 150, 0], ..REGIONS };
    let setup = Setup { spares: 1, promotes: false, snapshot_every: 10_000, distance, ..Setup::of(1) };
    tell(&setup, async |world| {
        let (leader, learner) = (world.leader().unwrap(), NodeId(2));
        world.start(learner).await.unwrap();
        world.join(learner, Duration::from_secs(10)).await.unwrap();
        time::sleep(Duration::from_secs(2)).await;

        let writers = (0..8).map(|_| async {
            for _ in 0..250 {
                put(&leader, 10).await.unwrap();
            }
        });
        let checking = async {
            time::sleep(Duration::from_millis(500)).await;
            let behind = leader.view().revision() - world.node(learner).unwrap().view().revision();
            assert!(behind > 50, "only {behind} entries are on their way");
            assert!(is_healthy(&leader, 2));
            assert_eq!(leader.caught_up(learner), Some(true));
        };
        keeps_leader(&world, future::join(future::join_all(writers), checking)).await.unwrap();
    });
}

#[test]
fn every_node_knows_all_round_trips_and_an_election_timeout_that_fits() {
    tell(&setup(REGIONS), async |world| {
        let status = world.node(NodeId(2)).unwrap().status();
        for (one, other, expected_ms) in [(1, 2, 70), (1, 3, 100), (3, 2, 150)] {
            let measured_ms = status.round_trip(NodeId(one), NodeId(other)).unwrap().as_millis();
            assert!((expected_ms..expected_ms + 8).contains(&measured_ms), "{one} to {other}: {measured_ms}");
        }
        assert!((950..1_000).contains(&status.election_timeout.as_millis()), "{status:?}");
    });
}

#[test]
fn a_leader_that_receives_nothing_lets_the_others_elect() {
    tell(&setup(Distance::even(300, 50)), async |world| {
        move_leader(&world, 1).await;
        world.cut(NodeId(2), NodeId(1));
        world.cut(NodeId(3), NodeId(1));

        let follower = world.node(NodeId(2)).unwrap();
        let took_ms = wait_ms("another leader", || follower.leader().is_some_and(|node| node.0 != 1)).await;
        assert!(took_ms < 5_000, "{took_ms} ms");
        read_soon(&follower, soon()).await.unwrap();
    });
}

#[test]
fn a_follower_that_once_missed_its_leader_still_denies_a_node_that_is_cut_off_from_it() {
    tell(&setup(REGIONS), async |world| {
        move_leader(&world, 1).await;
        world.cut(NodeId(1), NodeId(2));
        time::sleep(Duration::from_secs(2)).await;
        world.heal();
        time::sleep(Duration::from_secs(5)).await;

        let leader = move_leader(&world, 1).await;
        let term = leader.status().term;
        world.cut(NodeId(1), NodeId(3));
        time::sleep(Duration::from_secs(10)).await;
        assert_eq!((leader.is_leader(), leader.status().term), (true, term));
    });
}

#[test]
fn a_hand_over_does_not_wait_for_a_member_that_has_long_been_dead() {
    tell(&setup(Distance::even(300, 50)), async |world| {
        move_leader(&world, 1).await;
        world.crash(NodeId(1));
        wait_ms("a leader", || world.leader().is_some()).await;
        time::sleep(Duration::from_secs(5)).await;

        let leader = world.leader().unwrap();
        let took_ms = measure_ms(async { leader.transfer_leader(None, soon()).await.unwrap() }).await;
        assert!(took_ms < 2_000, "{took_ms} ms");
    });
}

#[test]
fn the_voter_with_the_highest_priority_leads_once_it_has_been_healthy_for_a_while() {
    tell(&Setup { leader_priorities: vec![100, 60, 0], ..setup(REGIONS) }, async |world| {
        let leads = |node| world.node(NodeId(node)).is_some_and(|node| node.is_leader());
        wait_ms("node 1 as the leader", || leads(1)).await;
        time::sleep(Duration::from_secs(2)).await;

        world.crash(NodeId(1));
        wait_ms("a leader", || world.leader().is_some()).await;
        assert!(leads(2), "the better candidate goes first");

        world.start(NodeId(1)).await.unwrap();
        let took_ms = wait_ms("node 1 as the leader again", || leads(1)).await;
        assert!((30_000..35_000).contains(&took_ms), "{took_ms} ms");
        time::sleep(Duration::from_secs(2)).await;
        keeps_leader(&world, time::sleep(Duration::from_secs(35))).await.unwrap();
    });
}

#[test]
fn a_preferred_voter_does_not_take_over_while_it_cannot_reach_another() {
    tell(&Setup { leader_priorities: vec![100, 50, 50], ..setup(REGIONS) }, async |world| {
        move_leader(&world, 2).await;
        world.cut(NodeId(1), NodeId(3));
        world.cut(NodeId(3), NodeId(1));
        keeps_leader(&world, time::sleep(Duration::from_secs(40))).await.unwrap();
    });
}

#[test]
fn a_voter_with_priority_0_leads_only_until_it_can_hand_over() {
    tell(&Setup { leader_priorities: vec![50, 50, 0], ..setup(REGIONS) }, async |world| {
        // Node 2 lacks an entry, so only the tie-breaker can be elected.
        let leader = move_leader(&world, 1).await;
        world.cut(NodeId(1), NodeId(2));
        put(&leader, 10).await.unwrap();
        world.crash(NodeId(1));

        let leads = |node| world.node(NodeId(node)).unwrap().is_leader();
        wait_ms("the tie-breaker as the leader", || leads(3)).await;
        let took_ms = wait_ms("node 2 as the leader", || leads(2)).await;
        assert!(took_ms < 3_000, "{took_ms} ms");
    });
}
