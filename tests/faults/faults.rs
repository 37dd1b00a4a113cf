//! The faults, one by one: what each does to a cluster under load, and how it ends.

use std::time::Duration;

use conclave::clock::{Clock, SystemClock, rfc3339};
use tokio::time::sleep;

use crate::crew::eventually;
use crate::links::{ERRATIC, VERY_SLOW};
use crate::net::Fate;
use crate::scenarios::{distance, log_output, quorum, stalled_disk, transfers};
use crate::site::Site;

/// A way in which a cluster can be ill-treated.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Fault {
    KillLeader,
    KillFollower,
    KillAll,
    PauseLeader,
    PauseAny,
    IsolateLeader,
    IsolateFollower,
    IsolateHolder,
    OneWayMute,
    OneWayDeaf,
    Bridge,
    NoMajority,
    Loss,
    Resets,
    SlowSnapshot,
    ClockJumps,
    GrowShrink,
    WipedNode,
    RollingRestart,
    CpuStarved,
    OutOfMemory,
    NoDescriptors,
    SlowLinks,
    Overlap,
    /// The same with five nodes, two of which may be down.
    OverlapFive,
    /// The same while one machine comes and another goes.
    OverlapMembers,
    Regions,
    QuietMetro,
    QuietRegions,
    QuietFar,
    FarRestart,
    FarLearner,
    FarReplace,
    CutLink,
    LeaderPriority,
    CatchUp,
    LargeJoin,
    StalledDisk,
    BlockedLog,
    LostQuorum,
}

/// What is special about a fault.
#[derive(Clone, Copy, Debug)]
#[expect(clippy::struct_excessive_bools, reason = "independent options")]
pub(crate) struct Plan {
    pub(crate) name: &'static str,
    pub(crate) machines: usize,
    /// Lines of settings.
    pub(crate) settings: &'static str,
    /// Its clocks go wrong, where they can be set.
    pub(crate) sets_clocks: bool,
    /// How often it happens to one cluster.
    pub(crate) rounds: usize,
    /// Of these, so many in the quick choice; 0 is not in it.
    pub(crate) quick: usize,
    /// It is one of `scenarios/`, which may pause the load.
    pub(crate) is_scenario: bool,
    /// The profile of the links from the start, whatever `--links` says.
    pub(crate) links: Option<&'static str>,
    /// Machine 0 has a disk that can be frozen.
    pub(crate) has_own_disk: bool,
    /// Read leases are on, whatever `--leases` says.
    pub(crate) has_leases: bool,
}

/// More than a node keeps of its log before its snapshot, by as much as it drops at a time.
const KEPT: u64 = 1_300;

/// So small that logs are cut off all the time.
const OFTEN: &str = "snapshot_every = 200\n";

impl Fault {
    pub(crate) const ALL: [Self; 40] = [
        Self::KillLeader,
        Self::PauseLeader,
        Self::IsolateLeader,
        Self::OneWayMute,
        Self::OneWayDeaf,
        Self::Overlap,
        Self::KillFollower,
        Self::KillAll,
        Self::PauseAny,
        Self::IsolateFollower,
        Self::IsolateHolder,
        Self::Bridge,
        Self::NoMajority,
        Self::Loss,
        Self::Resets,
        Self::SlowSnapshot,
        Self::ClockJumps,
        Self::GrowShrink,
        Self::WipedNode,
        Self::RollingRestart,
        Self::CpuStarved,
        Self::OutOfMemory,
        Self::NoDescriptors,
        Self::SlowLinks,
        Self::OverlapFive,
        Self::OverlapMembers,
        Self::Regions,
        Self::QuietMetro,
        Self::QuietRegions,
        Self::QuietFar,
        Self::FarRestart,
        Self::FarLearner,
        Self::FarReplace,
        Self::CutLink,
        Self::LeaderPriority,
        Self::CatchUp,
        Self::LargeJoin,
        Self::StalledDisk,
        Self::BlockedLog,
        Self::LostQuorum,
    ];

    pub(crate) fn plan(self) -> Plan {
        let plan = |name, rounds, quick| Plan {
            name,
            machines: 3,
            settings: "",
            sets_clocks: false,
            rounds,
            quick,
            is_scenario: false,
            links: None,
            has_own_disk: false,
            has_leases: false,
        };
        let scenario = |name, links| Plan { is_scenario: true, links, ..plan(name, 1, 0) };
        match self {
            Self::KillLeader => plan("kill-leader", 10, 3),
            Self::KillFollower => plan("kill-follower", 5, 0),
            Self::KillAll => plan("kill-all", 4, 0),
            Self::PauseLeader => plan("pause-leader", 10, 3),
            Self::PauseAny => plan("pause-any", 12, 0),
            Self::IsolateLeader => plan("isolate-leader", 10, 3),
            Self::IsolateFollower => plan("isolate-follower", 5, 0),
            Self::IsolateHolder => Plan { has_leases: true, ..plan("isolate-holder", 5, 2) },
            Self::OneWayMute => plan("one-way-mute", 10, 3),
            Self::OneWayDeaf => plan("one-way-deaf", 10, 0),
            Self::Bridge => plan("bridge", 5, 0),
            Self::NoMajority => plan("no-majority", 5, 0),
            Self::Loss => plan("loss", 3, 0),
            Self::Resets => plan("resets", 3, 0),
            Self::SlowSnapshot => Plan { settings: OFTEN, ..plan("slow-snapshot", 2, 0) },
            Self::ClockJumps => Plan { sets_clocks: true, ..plan("clock-jumps", 6, 0) },
            Self::GrowShrink => Plan { settings: OFTEN, ..plan("grow-shrink", 1, 0) },
            Self::WipedNode => Plan { settings: OFTEN, ..plan("wiped-node", 2, 0) },
            Self::RollingRestart => plan("rolling-restart", 2, 0),
            Self::CpuStarved => plan("cpu-starved", 3, 0),
            Self::OutOfMemory => plan("out-of-memory", 3, 0),
            Self::NoDescriptors => plan("no-descriptors", 3, 0),
            Self::SlowLinks => plan("slow-links", 3, 0),
            Self::Overlap => Plan { settings: OFTEN, sets_clocks: true, ..plan("overlap", 1, 1) },
            Self::OverlapFive => {
                Plan { machines: 5, settings: OFTEN, sets_clocks: true, ..plan("overlap-five", 1, 0) }
            }
            // With the right time: whoever comes in with a wrong one is refused.
            Self::OverlapMembers => Plan { settings: OFTEN, ..plan("overlap-members", 3, 0) },
            Self::Regions => Plan { quick: 1, ..scenario("regions", Some("regions")) },
            Self::QuietMetro => scenario("quiet-metro", Some("rtt=45")),
            Self::QuietRegions => scenario("quiet-regions", Some("regions")),
            Self::QuietFar => scenario("quiet-far", Some("far")),
            Self::FarRestart => scenario("far-restart", Some("")),
            Self::FarLearner => scenario("far-learner", Some("")),
            Self::FarReplace => scenario("far-replace", Some("")),
            Self::CutLink => scenario("cut-link", None),
            Self::LeaderPriority => scenario("leader-priority", None),
            Self::CatchUp => scenario("catch-up", Some("")),
            Self::LargeJoin => scenario("large-join", Some("")),
            Self::StalledDisk => Plan { has_own_disk: true, ..scenario("stalled-disk", None) },
            Self::BlockedLog => scenario("blocked-log", None),
            Self::LostQuorum => scenario("lost-quorum", None),
        }
    }

    /// Does it once, and heals the cluster again.
    pub(crate) async fn happen(self, site: &mut Site) {
        let (leader, others) = site.leader_and_others().await;
        match self {
            Self::KillLeader => kill(site, leader).await,
            Self::KillFollower => kill(site, others[0]).await,
            Self::KillAll => kill_all(site).await,
            Self::PauseLeader => pause(site, leader, FOR).await,
            Self::PauseAny => {
                let machine = site.random.pick(&site.crew.running());
                let time = Duration::from_millis(site.random.between(200, 3000));
                pause(site, machine, time).await;
            }
            Self::IsolateLeader => cut(site, &around(leader, &others, true, true)).await,
            Self::IsolateFollower | Self::IsolateHolder => {
                let rest = [leader, others[1]];
                cut(site, &around(others[0], &rest, true, true)).await;
            }
            Self::OneWayMute => cut(site, &around(leader, &others, true, false)).await,
            Self::OneWayDeaf => cut(site, &around(leader, &others, false, true)).await,
            Self::Bridge => cut(site, &around(leader, &others[..1], true, true)).await,
            Self::NoMajority => no_majority(site).await,
            Self::Loss => {
                let percent = u8::try_from(site.random.between(5, 31)).unwrap();
                everywhere(site, Fate::Lose(percent)).await;
            }
            Self::Resets => everywhere(site, Fate::Reset(3)).await,
            Self::SlowSnapshot => slow_snapshot(site, leader, others[0]).await,
            Self::ClockJumps => clock_jump(site).await,
            Self::GrowShrink => crate::membership::grow_and_shrink(site).await,
            Self::WipedNode => crate::membership::wipe(site, others[0]).await,
            Self::RollingRestart => rolling_restart(site, leader, &others).await,
            Self::CpuStarved => crate::limits::starve(site, leader, FOR).await,
            Self::OutOfMemory => crate::limits::out_of_memory(site, leader, FOR).await,
            Self::NoDescriptors => crate::limits::no_descriptors(site, leader, FOR).await,
            Self::SlowLinks => slow_links(site).await,
            Self::Overlap | Self::OverlapFive => crate::nemesis::rage(site).await,
            Self::OverlapMembers => crate::membership::exchange(site).await,
            Self::Regions => distance::check_briefly(site).await,
            Self::QuietMetro | Self::QuietRegions | Self::QuietFar => {
                distance::stay_quiet_and_fail_over(site).await;
            }
            Self::FarRestart => distance::restart_far_away(site, others[0]).await,
            Self::FarLearner => distance::add_far_learner(site, leader).await,
            Self::FarReplace => distance::replace_far_voter(site, others[0], others[1]).await,
            Self::CutLink => distance::cut_link_between_followers(site, others[0], others[1]).await,
            Self::LeaderPriority => distance::prefer_leader(site, others[0]).await,
            Self::CatchUp => transfers::catch_up(site).await,
            Self::LargeJoin => transfers::join_with_large_snapshot(site).await,
            Self::StalledDisk => stalled_disk::freeze_leader(site).await,
            Self::BlockedLog => log_output::block_leader(site, others[0], others[1]).await,
            Self::LostQuorum => quorum::cut_off_nodes(site).await,
        }
        site.settle().await;
    }
}

/// Long enough for an election and a while of writing, also on a machine that others use.
const FOR: Duration = Duration::from_millis(2500);

/// What happens to packets between a machine and others: to those from it, to those for it.
pub(crate) fn around(machine: usize, others: &[usize], from: bool, to: bool) -> Vec<(usize, usize, Fate)> {
    let outward = others.iter().filter(|_| from).map(|other| (machine, *other, Fate::Drop));
    let inward = others.iter().filter(|_| to).map(|other| (*other, machine, Fate::Drop));
    outward.chain(inward).collect()
}

async fn kill(site: &mut Site, machine: usize) {
    site.kill(machine);
    site.last(FOR).await;
    site.revive(machine).await;
}

async fn kill_all(site: &mut Site) {
    let all = site.crew.running();
    for machine in &all {
        site.kill(*machine);
    }
    let begun = site.begin();
    for machine in &all {
        site.crew.start(*machine);
    }
    for machine in &all {
        site.crew.ready(*machine).await;
        site.excuse(*machine, false);
    }
    sleep(FOR / 2).await;
    site.end(begun);
}

async fn pause(site: &mut Site, machine: usize, time: Duration) {
    site.pause(machine);
    site.last(time).await;
    site.resume(machine);
}

async fn cut(site: &mut Site, fates: &[(usize, usize, Fate)]) {
    site.crew.net.set(fates);
    site.last(FOR).await;
    site.crew.net.heal();
}

/// Nobody reaches anybody. What counts is how soon they write again afterwards.
async fn no_majority(site: &mut Site) {
    site.crew.net.set(&pairs(site, Fate::Drop));
    sleep(FOR / 2).await;
    site.crew.net.heal();
    site.last(FOR).await;
}

async fn everywhere(site: &mut Site, fate: Fate) {
    site.crew.net.set(&pairs(site, fate));
    site.last(FOR * 2).await;
    site.crew.net.heal();
}

pub(crate) fn pairs(site: &Site, fate: Fate) -> Vec<(usize, usize, Fate)> {
    let all = site.crew.running();
    let of = |from: usize| all.iter().filter(move |to| **to != from).map(move |to| (from, *to, fate));
    all.iter().flat_map(|from| of(*from)).collect()
}

/// A follower that was away for longer than the log reaches back gets a snapshot over a slow link.
async fn slow_snapshot(site: &mut Site, leader: usize, follower: usize) {
    let installed = |site: &Site| site.crew.log(follower).matches("installed a snapshot").count();
    let before = installed(site);
    let held = eventually("figures", async || site.crew.figures(follower).await).await.applied;
    site.kill(follower);
    site.last(FOR).await;
    // Between distant nodes, the log would take minutes to grow that much.
    site.remove_distance();
    eventually("a log that does not reach back", async || {
        let snapshot = site.crew.figures(leader).await?.snapshot;
        (snapshot > held + KEPT).then_some(())
    })
    .await;
    site.adjust_links("mbit=8");
    let begun = site.begin();
    site.revive(follower).await;
    site.end(begun);
    site.reset_links();
    assert!(installed(site) > before, "no snapshot was sent: this run shows nothing");
}

/// The cluster goes on working over erratic links. Over very slow ones, it still replaces a leader.
async fn slow_links(site: &mut Site) {
    site.set_links(ERRATIC);
    let begun = site.begin();
    site.last(FOR * 2).await;
    site.expect_writes(begun, FOR);

    site.set_links(VERY_SLOW);
    sleep(FOR * 2).await;
    let leader = site.crew.leader().await;
    site.pause(leader);
    let begun = site.begin();
    site.wait_for_write(begun).await;
    site.end(begun);

    site.resume(leader);
    site.reset_links();
    site.last(FOR).await;
}

/// Seconds by which clocks are wrong, several of them at a time perhaps: nothing ends that soon.
pub(crate) const WRONG_CLOCKS: [i64; 4] = [-3600, 3600, -60, 60];
/// By so much only one is: where a majority were, all sessions would end.
const TEN_YEARS: i64 = 3_652 * 86_400;

async fn clock_jump(site: &mut Site) {
    assert!(
        site.crew.can_set_clocks(),
        "no faked clock: is the program linked statically, or libfaketime missing?"
    );
    let machine = site.random.pick(&site.crew.running());
    let seconds = site.random.pick(&[&WRONG_CLOCKS[..], &[-TEN_YEARS, TEN_YEARS]].concat());
    site.crew.set_clock(machine, seconds);
    site.last(FOR / 2).await;
    // Only ahead: the time in a reply never goes back. So it may still be ten years ahead, at the right hour.
    if seconds == 3600 {
        let true_time = rfc3339(SystemClock.now());
        let shown = site.crew.read_year_and_hour(machine).await;
        assert_ne!(
            shown,
            format!("{} {}", &true_time[..4], &true_time[11..13]),
            "the clock was set and is right"
        );
    }
    site.crew.set_clock(machine, 0);
    site.last(FOR / 2).await;
}

/// Every node is stopped as an operator does it, and started again; the leader last.
async fn rolling_restart(site: &mut Site, leader: usize, others: &[usize]) {
    for machine in others.iter().copied().chain([leader]) {
        let begun = site.begin();
        site.excuse(machine, true);
        site.crew.stop(machine).await;
        site.revive(machine).await;
        site.end(begun);
        site.settle().await;
    }
}
