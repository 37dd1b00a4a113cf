//! A cluster under load, and the time without acknowledged writes after each fault.

use std::path::PathBuf;
use std::sync::{Arc, Mutex};
use std::time::Duration;

use tokio::time::sleep;

use crate::check::{self, Violation};
use crate::crew::{Crew, Options, eventually};
use crate::disk::Disk;
use crate::faults::Plan;
use crate::history;
use crate::links::Links;
use crate::load::{Load, World};
use crate::net::Net;
use crate::random::Random;

/// Where faults happen.
#[derive(Debug)]
pub(crate) struct Site {
    /// That of machine 0, if the plan asks for one. It is dropped first: a node cannot be killed while it is frozen.
    disk: Option<Disk>,
    pub(crate) crew: Crew,
    pub(crate) random: Random,
    world: Arc<World>,
    load: Load,
    /// From a fault to its end, by the recorder's time.
    spans: Vec<(u64, u64)>,
    first_term: u64,
    /// The profile of the links while no fault changes it.
    usual_links: String,
    /// Faults last so many times longer, because elections do between distant nodes.
    slowdown: u32,
    has_leases: bool,
    unmet: Mutex<Vec<String>>,
}

/// What came of one run.
#[derive(Clone, Debug)]
pub(crate) struct Outcome {
    pub(crate) operations: usize,
    pub(crate) acknowledged: usize,
    /// What was answered in a second, over the whole run with all its faults.
    pub(crate) rate: u64,
    /// Microseconds, one for each fault.
    pub(crate) gaps: Vec<u64>,
    pub(crate) terms: u64,
    pub(crate) violations: Vec<Violation>,
    /// The expectations of the scenario that did not hold.
    pub(crate) unmet: Vec<String>,
    pub(crate) history: String,
}

impl Site {
    /// A cluster with its load.
    pub(crate) async fn open(owner: u32, plan: Plan, mut options: Options, links: &str, seed: u64) -> Self {
        let disk = plan.has_own_disk.then(Disk::mount);
        options.data.extend(disk.iter().map(|disk| disk.path.join("data")));
        let net = Net::new(owner, Links::new(links, seed));
        let round_trip = net.links.round_trip();

        let crew = Crew::grown(net, plan.machines, options).await;
        crew.insist(&["openid", "base", "https://id.faults.test"]).await;
        let world = World::open(crew.running()).await;
        world.set_round_trip(round_trip);
        let load = Load::start(&world).await;
        let first_term = crew.read_term().await;
        sleep(Duration::from_millis(800)).await;

        let site = Self {
            disk,
            crew,
            random: Random::new(seed),
            world,
            load,
            spans: Vec::new(),
            first_term,
            usual_links: links.to_owned(),
            slowdown: 1 + u32::try_from(round_trip.as_millis() / 150).unwrap(),
            has_leases: plan.has_leases,
            unmet: Mutex::default(),
        };
        site.wait_for_leases().await;
        site
    }

    /// Each fault must meet nodes that hold leases, and each node must get its lease back.
    async fn wait_for_leases(&self) {
        if !self.has_leases {
            return;
        }
        for machine in self.crew.running() {
            eventually("a read lease", async || {
                self.crew.read_metric(machine, "conclave_read_lease_valid").await.filter(|valid| *valid == 1)
            })
            .await;
        }
    }

    /// A fault that lasts so long and begins now: what is done between two calls of this belongs to the one before.
    pub(crate) async fn last(&mut self, time: Duration) {
        let from = self.world.recorder.now();
        sleep(time * self.slowdown).await;
        self.spans.push((from, self.world.recorder.now()));
    }

    /// The same for a fault that does not last: how long nobody writes while this is done.
    pub(crate) fn begin(&self) -> u64 {
        self.world.recorder.now()
    }

    pub(crate) fn end(&mut self, from: u64) {
        self.spans.push((from, self.world.recorder.now()));
    }

    /// Kills a node, and lets nobody wonder that it is silent.
    pub(crate) fn kill(&mut self, machine: usize) {
        self.world.recorder.silence(machine);
        self.crew.kill(machine);
    }

    /// Starts it again and waits until it serves.
    pub(crate) async fn revive(&mut self, machine: usize) {
        self.crew.start(machine);
        self.crew.ready(machine).await;
        self.world.recorder.speak(machine);
    }

    pub(crate) fn pause(&mut self, machine: usize) {
        self.world.recorder.silence(machine);
        self.crew.pause(machine);
    }

    pub(crate) fn resume(&mut self, machine: usize) {
        self.crew.resume(machine);
        self.world.recorder.speak(machine);
    }

    /// A machine may not answer, or may again: for what is done to it outside of this.
    pub(crate) fn excuse(&self, machine: usize, is_silent: bool) {
        if is_silent {
            self.world.recorder.silence(machine);
        } else {
            self.world.recorder.speak(machine);
        }
    }

    pub(crate) fn ask_only(&self, machines: Vec<usize>) {
        self.world.ask_only(machines);
    }

    pub(crate) fn pause_load(&self) {
        self.world.set_paused(true);
    }

    pub(crate) fn resume_load(&self) {
        self.world.set_paused(false);
    }

    pub(crate) fn disk(&mut self) -> &mut Disk {
        self.disk.as_mut().expect("a plan with a disk")
    }

    /// Replaces the usual profile until [`Self::reset_links`].
    pub(crate) fn set_links(&mut self, profile: &str) {
        self.crew.net.links.set_profile(profile);
        self.world.set_round_trip(self.round_trip());
    }

    /// Changes only these values of the usual profile.
    pub(crate) fn adjust_links(&mut self, values: &str) {
        self.set_links(&format!("{},{values}", self.usual_links));
    }

    pub(crate) fn remove_distance(&mut self) {
        self.set_links("");
    }

    pub(crate) fn reset_links(&mut self) {
        self.adjust_links("");
    }

    /// The longest one between machines.
    pub(crate) fn round_trip(&self) -> Duration {
        self.crew.net.links.round_trip()
    }

    /// Fails the run, but lets it go on, so that one run shows everything that is wrong.
    pub(crate) fn expect(&self, holds: bool, what: &str) {
        if !holds {
            println!("  expected: {what}");
            self.unmet.lock().unwrap().push(what.to_owned());
        }
    }

    /// Expects that writes never paused for so long, since a time that [`Self::begin`] gave.
    pub(crate) fn expect_writes(&self, since: u64, limit: Duration) {
        let seen = self.world.recorder.seen();
        let longest = Duration::from_micros(check::gap(&seen.ops, since, self.world.recorder.now()));
        self.expect(longest < limit, &format!("writes pause for less than {limit:?}, not for {longest:.1?}"));
    }

    /// Waits for an acknowledged write that began after this time.
    pub(crate) async fn wait_for_write(&self, since: u64) {
        eventually("a write", async || {
            sleep(Duration::from_millis(200)).await;
            let seen = self.world.recorder.seen();
            seen.ops.iter().any(|op| op.begun > since && op.is_acknowledged_write()).then_some(())
        })
        .await;
    }

    /// The leader, and all others that run.
    pub(crate) async fn leader_and_others(&self) -> (usize, Vec<usize>) {
        let leader = self.crew.leader().await;
        (leader, self.crew.running().into_iter().filter(|machine| *machine != leader).collect())
    }

    /// Waits until all that runs is well, and a little longer, so that the next fault meets a cluster that works.
    pub(crate) async fn settle(&mut self) {
        self.crew.net.heal();
        for machine in self.crew.running() {
            self.crew.ready(machine).await;
        }
        self.crew.voters(self.crew.running().len()).await;
        self.wait_for_leases().await;
        sleep(Duration::from_millis(500)).await;
    }

    /// Ends the load on a cluster that was healed, and judges what it saw.
    pub(crate) async fn close(mut self) -> Outcome {
        self.settle().await;
        let lasted = self.world.recorder.now();
        // The final checks are hundreds of reads in a row.
        self.remove_distance();
        let names = self.load.end().await;
        self.crew.are_equal().await;
        let seen = self.world.recorder.seen();
        let acknowledged = seen.ops.iter().filter(|op| op.is_acknowledged_write()).count();
        let answered = seen.ops.iter().filter(|op| op.outcome == history::Outcome::Done).count();
        let answered = u64::try_from(answered).unwrap();
        let gaps = self.spans.iter().map(|(from, to)| check::gap(&seen.ops, *from, *to)).collect();
        Outcome {
            operations: seen.ops.len(),
            acknowledged,
            rate: answered * 1_000_000 / lasted,
            gaps,
            terms: self.crew.read_term().await.saturating_sub(self.first_term),
            violations: check::all(&seen, &names),
            unmet: self.unmet.into_inner().unwrap(),
            history: crate::recorder::text(&seen.ops),
        }
    }
}

impl Outcome {
    pub(crate) fn is_good(&self) -> bool {
        self.violations.is_empty() && self.unmet.is_empty()
    }
}

/// Where a run keeps what it needs.
pub(crate) fn options(
    program: PathBuf,
    folder: PathBuf,
    settings: &str,
    environment: Vec<(String, String)>,
) -> Options {
    Options { program, folder, data: Vec::new(), settings: settings.to_owned(), environment }
}
