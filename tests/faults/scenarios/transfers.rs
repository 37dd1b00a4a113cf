//! Logs and snapshots that cross narrow links.

use std::fs;
use std::time::Duration;

use tokio::time::sleep;

use super::expect_within;
use super::probe::Probe;
use crate::crew::eventually;
use crate::site::Site;

const MB: u64 = 1_000_000;

/// A follower that is 4 MB behind catches up over 20 Mbit/s, nearby and far away. The link needs less than 2 s.
pub(crate) async fn catch_up(site: &mut Site) {
    let probe = Probe::new(0).await;
    site.pause_load();

    for round_trip_ms in [10, 150] {
        let (leader, others) = site.leader_and_others().await;
        let follower = others[0];
        site.kill(follower);
        probe.create_large_roles(leader, 120, 32, round_trip_ms).await;
        let target = eventually("figures", async || site.crew.figures(leader).await).await.applied;

        site.set_links(&format!("rtt={round_trip_ms},mbit=20,only={follower}"));
        let before = count_received_bytes(follower);
        site.crew.start(follower);
        let has_caught_up = async || {
            site.crew.figures(follower).await.is_some_and(|figures| figures.applied >= target)
                && site.crew.read_readiness(follower).await == 200
        };
        let what = format!("a follower {round_trip_ms} ms away has caught up");
        expect_within(site, Duration::from_mins(1), &what, has_caught_up).await;

        let received = (count_received_bytes(follower) - before) / MB;
        site.expect(received < 16, &format!("the 4 MB are not sent again and again: {received} MB arrived"));
        site.reset_links();
        site.excuse(follower, false);
        site.settle().await;
    }
}

/// A node joins with a snapshot of 200 MB over 50 Mbit/s and 100 ms, under load, without an election.
pub(crate) async fn join_with_large_snapshot(site: &mut Site) {
    site.pause_load();
    fill_snapshot(site, 200 * MB).await;

    site.set_links("rtt=100,mbit=50");
    site.resume_load();
    // The jump in distance is no part of the join.
    sleep(Duration::from_secs(10)).await;
    let term = site.crew.read_term().await;
    let begun = site.begin();

    let token = site.crew.token().await;
    let machine = site.crew.add();
    site.crew.join(machine, &token);
    // The link needs 35 s.
    let is_ready = async || site.crew.read_readiness(machine).await == 200;
    if expect_within(site, Duration::from_mins(4), "the new node is ready", is_ready).await {
        site.crew.voters(4).await;
    }

    site.end(begun);
    site.expect_writes(begun, Duration::from_secs(5));
    let elections = site.crew.read_term().await.saturating_sub(term);
    site.expect(elections == 0, &format!("no election, but there were {elections}"));
    let snapshots = site.crew.log(machine).matches("installed a snapshot").count();
    site.expect(snapshots == 1, &format!("the new node installs one snapshot, not {snapshots}"));
    println!("  the new node has received {} MB", count_received_bytes(machine) / MB);
    site.reset_links();
}

/// Afterwards, every node has such a snapshot, and a log that no longer reaches back to the start.
async fn fill_snapshot(site: &Site, bytes: u64) {
    let probe = Probe::new(0).await;
    let measure_smallest =
        || site.crew.running().into_iter().map(|machine| measure_snapshot(site, machine)).min();

    for batch in 0.. {
        if measure_smallest() >= Some(bytes) {
            break;
        }
        assert!(batch < 100, "the snapshots stay at {:?} bytes", measure_smallest());
        probe.create_large_roles(site.crew.leader().await, 100, 48, batch).await;
    }
    println!("  the snapshots have {} MB or more", measure_smallest().unwrap() / MB);
}

/// The size of the largest finished snapshot.
fn measure_snapshot(site: &Site, machine: usize) -> u64 {
    let files = fs::read_dir(site.crew.data(machine).join("state/snapshots")).into_iter().flatten().flatten();
    let finished =
        files.filter(|file| file.path().extension().is_some_and(|extension| extension == "snapshot"));
    finished.filter_map(|file| Some(file.metadata().ok()?.len())).max().unwrap_or(0)
}

/// A machine receives what its port on the bridge sends.
fn count_received_bytes(machine: usize) -> u64 {
    let devices = fs::read_to_string("/proc/self/net/dev").unwrap();
    let port = format!("m{machine}:");
    let counters = devices.lines().find_map(|line| line.trim_start().strip_prefix(&port)).unwrap();
    counters.split_whitespace().nth(8).unwrap().parse().unwrap()
}
