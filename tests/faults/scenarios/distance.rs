//! Nodes that are far apart, with default timers.

use std::time::Duration;

use futures_util::future::join_all;
use tokio::time::{Instant, sleep};

use super::probe::Probe;
use super::{LogTail, NOTICE, expect_within};
use crate::crew::eventually;
use crate::faults::around;
use crate::site::Site;

/// The last writes of the load end in this time, and nodes measure their round trips.
const WARM_UP: Duration = Duration::from_secs(3);

/// The short form of [`stay_quiet_and_fail_over`]. A stall of a busy machine can cause an election, so one calm period
/// in three suffices: timeouts that are too short cause one every second.
pub(crate) async fn check_briefly(site: &mut Site) {
    let probe = quiet_down(site).await;

    let mut is_calm = false;
    for _ in 0..3 {
        is_calm = is_calm || watch_reads(site, &probe, Duration::from_secs(5)).await.is_calm();
    }
    site.expect(is_calm, "a cluster that only reads holds no election, and serves every read");

    fail_over(site, &probe, Duration::from_secs(20)).await;
}

/// A cluster that only reads keeps its leader, and gets a new one when that is killed. Writes would hide lost heartbeats.
pub(crate) async fn stay_quiet_and_fail_over(site: &mut Site) {
    let probe = quiet_down(site).await;

    let period = watch_reads(site, &probe, Duration::from_secs(20)).await;
    println!("  {period:?}");
    site.expect(period.is_calm(), &format!("no election and no failed read: {period:?}"));
    // A read on a follower takes two round trips, and can wait for an earlier read at both ends.
    let limit = site.round_trip() * 4 + Duration::from_millis(100);
    site.expect(period.slowest_median < limit, &format!("reads take less than {limit:?}: {period:?}"));

    fail_over(site, &probe, Duration::from_secs(6) + site.round_trip() * 20).await;
}

/// A node restarts so far away that its TCP and TLS handshakes take more than a second.
pub(crate) async fn restart_far_away(site: &mut Site, follower: usize) {
    let probe = Probe::new(follower).await;
    site.kill(follower);
    site.set_links(&format!("rtt=400,only={follower}"));
    site.crew.start(follower);

    let is_back = async || site.crew.read_readiness(follower).await == 200 && probe.is_served(follower).await;
    expect_within(site, NOTICE * 2, "the distant node serves", is_back).await;

    site.reset_links();
    site.excuse(follower, false);
}

/// A distant learner is healthy and causes no warnings. Its outage causes one.
pub(crate) async fn add_far_learner(site: &mut Site, leader: usize) {
    let token = site.crew.create_token(&["--learner"]).await;
    let learner = site.crew.add();
    site.set_links(&format!("rtt=150,only={learner}"));
    site.crew.join(learner, &token);
    site.crew.ready(learner).await;
    let node = site.crew.node(learner).await;
    site.pause_load();
    sleep(WARM_UP).await;

    let log = LogTail::new(site, leader);
    let mut unhealthy = 0;
    for _ in 0..10 {
        unhealthy += usize::from(!is_healthy(site, leader, node).await);
        sleep(Duration::from_secs(1)).await;
    }
    site.expect(unhealthy == 0, &format!("the learner is healthy, but {unhealthy} of 10 times it was not"));
    expect_warnings(site, log, 0, "with a distant learner");

    let log = LogTail::new(site, leader);
    site.crew.kill(learner);
    sleep(NOTICE).await;
    let recovery = LogTail::new(site, leader);
    site.crew.start(learner);
    expect_within(site, NOTICE, "the learner is healthy again", async || {
        is_healthy(site, leader, node).await
    })
    .await;
    expect_within(site, NOTICE, "the leader logs that", async || !recovery.list_lines(site).is_empty()).await;
    expect_warnings(site, log, 1, "for the outage of a learner");

    site.crew.insist(&["remove", &node.to_string()]).await;
    site.crew.kill(learner);
    site.reset_links();
}

/// One command replaces a voter at 300 ms, although that takes longer than a request may.
pub(crate) async fn replace_far_voter(site: &mut Site, old: usize, operated: usize) {
    let staying: Vec<usize> = site.crew.running().into_iter().filter(|machine| *machine != old).collect();
    site.ask_only(staying.clone());
    site.excuse(old, true);

    let token = site.crew.create_token(&["--learner"]).await;
    let new = site.crew.add();
    site.crew.join(new, &token);
    site.crew.ready(new).await;
    let old_node = site.crew.node(old).await;
    let new_node = site.crew.node(new).await;
    site.set_links("far");
    sleep(WARM_UP * 2).await;

    let output =
        site.crew.run(operated, &["replace", &old_node.to_string(), "--with", &new_node.to_string()]);
    site.expect(output.status.success(), &format!("the replacement succeeds: {output:?}"));

    site.crew.gone(&staying, old_node).await;
    site.crew.kill(old);
    site.reset_links();
}

/// `doctor` names a failed link on every node, although the cluster serves without that link.
pub(crate) async fn cut_link_between_followers(site: &mut Site, one: usize, other: usize) {
    let names_link = |machine: usize| {
        let output = site.crew.run(machine, &["doctor"]);
        let text = String::from_utf8_lossy(&output.stdout);
        text.lines().any(|line| line.contains("links") && line.contains("cannot reach"))
    };
    site.expect(!names_link(one), "doctor names no link that works");

    site.crew.net.set(&around(one, &[other], true, true));
    for machine in site.crew.running() {
        expect_within(site, NOTICE * 2, "doctor names the link", async || names_link(machine)).await;
    }
    site.crew.net.heal();
}

/// The voter with the highest `leader_priority` takes over once it has been healthy for 30 s.
pub(crate) async fn prefer_leader(site: &mut Site, follower: usize) {
    site.kill(follower);
    site.crew.add_variable(follower, "CONCLAVE_LEADER_PRIORITY", "100");
    site.revive(follower).await;
    let leads = async || site.crew.figures(follower).await.is_some_and(|figures| figures.is_leader);

    expect_within(site, Duration::from_mins(1), "the preferred node leads", leads).await;
    let term = site.crew.read_term().await;
    sleep(Duration::from_secs(5)).await;
    site.expect(site.crew.read_term().await == term, "the leadership stays where it is");
}

/// What happened while all nodes served reads.
#[derive(Debug)]
struct Period {
    elections: u64,
    failed_reads: usize,
    /// The median time of a read on the node where it is longest.
    slowest_median: Duration,
}

impl Period {
    fn is_calm(&self) -> bool {
        self.elections == 0 && self.failed_reads == 0
    }
}

async fn quiet_down(site: &Site) -> Probe {
    site.pause_load();
    let (probe, ()) = tokio::join!(Probe::new(0), sleep(WARM_UP));
    probe
}

async fn watch_reads(site: &Site, probe: &Probe, duration: Duration) -> Period {
    let first_term = site.crew.read_term().await;
    let end = Instant::now() + duration;

    let read_on = async |machine| {
        let mut times = Vec::new();
        let mut failures = 0;
        while Instant::now() < end {
            let begun = Instant::now();
            failures += usize::from(!probe.build_read(machine).send().await.is_done());
            times.push(begun.elapsed());
            sleep(Duration::from_millis(200)).await;
        }
        times.sort_unstable();
        (times[times.len() / 2], failures)
    };
    let results = join_all(site.crew.running().into_iter().map(read_on)).await;

    Period {
        elections: site.crew.read_term().await.saturating_sub(first_term),
        failed_reads: results.iter().map(|(_, failures)| failures).sum(),
        slowest_median: results.iter().map(|(median, _)| *median).max().unwrap(),
    }
}

/// Kills the leader. It is machine 0, so that between regions the two that are farthest apart must agree.
async fn fail_over(site: &mut Site, probe: &Probe, limit: Duration) {
    site.crew.transfer_leadership(0).await;
    site.kill(0);
    expect_within(site, limit, "service is back", async || probe.is_served(1).await).await;

    // Only the failover is under test, and the rest is quicker without distance.
    site.remove_distance();
    site.revive(0).await;
}

async fn is_healthy(site: &Site, leader: usize, node: u64) -> bool {
    let status = eventually("the members", async || site.crew.members(leader).await).await;
    let members = status["members"].as_array().unwrap();
    members.iter().any(|member| member["node"] == node && member["is_healthy"] == true)
}

fn expect_warnings(site: &Site, log: LogTail, count: usize, situation: &str) {
    let warnings = log.list_warnings(site);
    let seen = format!("{}, such as {:?}", warnings.len(), warnings.last());
    site.expect(
        warnings.len() == count,
        &format!("the leader logs {count} warnings {situation}, not {seen}"),
    );
}
