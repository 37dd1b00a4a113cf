//! Runs the simulation with many seeds.

use std::ops::Range;
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, Mutex};
use std::time::Duration;

use tokio::task::JoinHandle;
use tokio::time::{self, Instant};

use super::bug::Bug;
use super::clients::{Client, History};
use super::distance::Distance;
use super::layer::Setup;
use super::leases;
use super::machine::NamesLayer;
use super::nemesis::nemesis;
use super::peace::{agrees, keeps_leader, serves};
use super::random::Random;
use super::world::World;

/// The result of a run.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Outcome {
    distance: Distance,
    acknowledged: usize,
    reads: u64,
    revision: u64,
    digest: u128,
    /// Time until all nodes served again.
    healed_ms: u128,
    members: usize,
}

pub(crate) fn run(seed: u64, bug: Bug) -> Result<Outcome, String> {
    let outcome = super::run(seed, |random| fight(random, bug, false))?;
    if bug == Bug::None && seed.is_multiple_of(SEEDS_PER_LEASED_RUN) {
        let leased = super::run(seed, |random| fight(random, bug, true));
        leased.map_err(|reason| format!("with read leases: {reason}"))?;
    }
    Ok(outcome)
}

async fn fight(random: Random, bug: Bug, has_leases: bool) -> Result<Outcome, String> {
    // In some runs members change too; those need more time.
    let spares = if random.per_mille(250) { 3 } else { 0 };
    // While members change, there may be two voters: then one wrong clock is too many after years.
    let distance = Distance::draw(&random);
    let mut setup = Setup { spares, distance, bug, stops_for_years: spares == 0, ..Setup::of(3) };
    // Once a request is forgotten, its retry is a new request.
    setup.limits.requests_ms = u64::MAX;
    let world = World::found(&random, setup, Arc::new(NamesLayer { bug })).await;
    let history = History::default();
    let client = |number| Client {
        world: world.clone(),
        random: random.fork(),
        number,
        history: history.clone(),
        bug,
    };

    // Steady writes would hide late heartbeats, so the cluster is idle first.
    serves(&world, |_| Ok(())).await?;
    if has_leases {
        leases::turn_on(&world, &random).await?;
    }
    let calm = async {
        time::sleep(CALM * world.pace()).await;
        client(CLIENTS + 2).work(Instant::now() + CALM * world.pace() / 4).await
    };
    keeps_leader(&world, calm).await??;

    let end = Instant::now() + FIGHT * world.pace();
    let mut tasks: Vec<JoinHandle<Result<(), String>>> = Vec::new();
    tasks.extend((1..=CLIENTS).map(|number| tokio::spawn(client(number).work(end))));
    tasks.push(tokio::spawn(nemesis(world.clone(), random.fork(), end)));
    if has_leases {
        tasks.push(tokio::spawn(leases::disturb(world.clone(), random.fork(), end)));
    }
    while tasks.iter().any(|task| !task.is_finished()) {
        world.compare()?;
        history.check_leases(&world)?;
        time::sleep(Duration::from_millis(5) * world.pace()).await;
    }
    for task in tasks {
        task.await.map_err(|error| error.to_string())??;
    }
    // All faults have ended: all nodes must soon serve again, and agree.
    let began = Instant::now();
    serves(&world, |view| history.check(view)).await?;
    let healed_ms = began.elapsed().as_millis();
    client(CLIENTS + 1).work(Instant::now() + Duration::from_millis(500)).await?;
    world.tells_time()?;
    if has_leases {
        // Otherwise a node could enter the roster while the nodes are compared.
        leases::turn_off(&world, &random).await?;
        serves(&world, |view| history.check(view)).await?;
    }
    let (revision, digest) = agrees(&world, |view| history.check(view)).await?;
    keeps_leader(&world, time::sleep(CALM * world.pace())).await?;

    let (acknowledged, reads) = (history.acknowledged(), history.reads());
    Ok(Outcome { distance, acknowledged, reads, revision, digest, healed_ms, members: world.running().len() })
}

/// Runs all of these seeds, on both cores of a small machine.
fn run_all(seeds: Range<u64>) -> Vec<(u64, Result<Outcome, String>)> {
    let next = AtomicU64::new(seeds.start);
    let outcomes = Mutex::new(Vec::new());
    std::thread::scope(|scope| {
        for _ in 0..THREADS {
            scope.spawn(|| {
                loop {
                    let seed = next.fetch_add(1, Ordering::Relaxed);
                    if seed >= seeds.end {
                        return;
                    }
                    let outcome = run(seed, Bug::None);
                    println!("seed {seed}: {outcome:?}");
                    outcomes.lock().unwrap().push((seed, outcome));
                }
            });
        }
    });
    outcomes.into_inner().unwrap()
}

fn seeds() -> Range<u64> {
    let number = |name| std::env::var(name).ok().and_then(|text| text.parse::<u64>().ok());
    match number("CONCLAVE_SIM_SEED") {
        Some(seed) => seed..seed + 1,
        None => 1..number("CONCLAVE_SIM_SEEDS").unwrap_or(SEEDS) + 1,
    }
}

#[test]
fn simulation_loses_nothing_that_was_acknowledged() {
    let outcomes = run_all(seeds());
    let (mut failed, mut void) = (Vec::new(), Vec::new());
    for (seed, outcome) in &outcomes {
        match outcome {
            Err(reason) => failed.push(format!("seed {seed}: {reason}")),
            // A run with hardly any answer proves nothing.
            Ok(outcome) if outcome.acknowledged < 20 || outcome.reads < 5 => void.push(seed),
            Ok(_) => {}
        }
    }
    assert!(
        failed.is_empty(),
        "tests/run simulation -- 1 SEED runs one of them again\n{}",
        failed.join("\n")
    );
    assert!(void.len() * 10 <= outcomes.len().max(10), "nothing got through with {void:?}");
}

#[cfg(tokio_unstable)]
#[test]
fn simulation_replays_exactly() {
    for seed in 1..=3 {
        assert_eq!(run(seed, Bug::None), run(seed, Bug::None), "seed {seed}");
    }
}

/// The number in an ordinary test run; `scripts/release.sh simulation` runs more.
const SEEDS: u64 = 12;
/// One of so many seeds runs a second time, with read leases.
const SEEDS_PER_LEASED_RUN: u64 = 3;
const THREADS: u64 = 2;
const CLIENTS: u64 = 4;
const FIGHT: Duration = Duration::from_secs(4);
const CALM: Duration = Duration::from_secs(1);
