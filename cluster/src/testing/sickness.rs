//! Tests nodes that run, but have a stalled disk, a blocked log output or no quorum. All times are simulated.

use std::time::Duration;

use tokio::time;

use super::layer::Setup;
use super::peace::keeps_leader;
use super::stories::{is_healthy, measure_ms, move_leader, put, soon, tell, wait_ms};
use crate::conditions::{Condition, Unready};
use crate::error::Unavailable;
use crate::identity::NodeId;

#[test]
fn a_leader_whose_disk_hangs_is_not_ready_and_hands_over() {
    tell(&Setup::of(3), async |world| {
        let sick = move_leader(&world, 1).await;
        world.log(NodeId(1)).hang(true);
        put(&sick, 10).await.unwrap();

        let other = world.node(NodeId(2)).unwrap();
        let took_ms = wait_ms("another leader", || other.leader().is_some_and(|node| node.0 != 1)).await;
        assert!((4_900..6_000).contains(&took_ms), "{took_ms} ms");
        assert_eq!(sick.unreadiness(), Some(Unready::Sick(Condition::DiskStalled)));
        put(&other, 10).await.unwrap();

        time::sleep(Duration::from_secs(10)).await;
        let leader = world.node(other.leader().unwrap()).unwrap();
        let status = leader.status();
        assert!(status.members[0].conditions.contains(Condition::DiskStalled), "{status:?}");
        assert_eq!((status.tolerance, status.is_ready), (Some(0), true));

        world.heal();
        wait_ms("its recovery", || sick.is_ready() && is_healthy(&leader, 1)).await;
    });
}

#[test]
fn no_node_is_ready_while_writes_need_a_stalled_disk_and_reads_go_on() {
    for stalled in [NodeId(1), NodeId(2)] {
        tell(&Setup::of(3), async |world| {
            let leader = move_leader(&world, 1).await;
            world.crash(NodeId(3));
            world.log(stalled).hang(true);
            assert!(put(&leader, 10).await.is_err());
            keeps_leader(&world, time::sleep(Duration::from_secs(20))).await.unwrap();

            for node in world.running() {
                let is_stalled = node.identity().node == stalled;
                let expected =
                    if is_stalled { Unready::Sick(Condition::DiskStalled) } else { Unready::CannotCommit };
                assert_eq!(node.unreadiness(), Some(expected));
                node.read_barrier(soon()).await.unwrap();
            }
        });
    }
}

#[test]
fn a_cluster_of_slow_disks_still_elects_a_leader() {
    tell(&Setup::of(3), async |world| {
        move_leader(&world, 1).await;
        world.ids().into_iter().for_each(|node| world.slow_down(node, 1_000));
        world.crash(NodeId(1));

        let has_committed =
            || world.leader().is_some_and(|leader| leader.view().applied().unwrap().node != 1);
        let took_ms = wait_ms("an entry of a new leader", has_committed).await;
        assert!(took_ms < 20_000, "{took_ms} ms");
    });
}

#[test]
fn a_node_with_a_blocked_log_output_steps_aside_unless_all_have_one() {
    tell(&Setup::of(3), async |world| {
        let sick = move_leader(&world, 1).await;
        assert!(sick.report_log_output(true));
        assert_eq!(sick.unreadiness(), Some(Unready::Sick(Condition::LogOutputBlocked)));
        let took_ms = wait_ms("another leader", || sick.leader().is_some_and(|node| node.0 != 1)).await;
        assert!(took_ms < 1_000, "{took_ms} ms");

        for node in world.running() {
            let _ = node.report_log_output(true);
        }
        time::sleep(Duration::from_secs(2)).await;
        keeps_leader(&world, time::sleep(Duration::from_secs(15))).await.unwrap();
        assert!(world.running().iter().all(|node| node.unreadiness().is_none()));
    });
}

#[test]
fn a_node_without_a_quorum_rejects_within_a_second() {
    for cut_off in [NodeId(1), NodeId(2)] {
        tell(&Setup::of(3), async |world| {
            move_leader(&world, 1).await;
            for other in world.ids() {
                world.cut(cut_off, other);
                world.cut(other, cut_off);
            }

            let node = world.node(cut_off).unwrap();
            let first_ms = measure_ms(async { node.read_barrier(soon()).await.unwrap_err() }).await;
            assert!(first_ms < 3_000, "{first_ms} ms");
            assert_eq!(node.unreadiness(), Some(Unready::Sick(Condition::QuorumLost)));

            let read_ms = measure_ms(async { node.read_barrier(soon()).await.unwrap_err() }).await;
            let write_ms =
                measure_ms(async { assert_eq!(put(&node, 10).await, Err(Unavailable::NoLeader)) }).await;
            assert!(read_ms < 500 && write_ms < 500, "{read_ms} and {write_ms} ms");

            world.heal();
            let took_ms = wait_ms("its return", || node.is_ready()).await;
            assert!(took_ms < 2_000, "{took_ms} ms");
            put(&node, 10).await.unwrap();
        });
    }
}
