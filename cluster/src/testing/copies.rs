//! Tests a second process on a copy of a node's disks, like that of a cloned machine.

use std::sync::Arc;
use std::time::Duration;

use tokio::time::{self, Instant};

use super::bug::Bug;
use super::clients::{Client, History};
use super::layer::Setup;
use super::machine::NamesLayer;
use super::peace::{agrees, serves};
use super::random::Random;
use super::run::run;
use super::world::World;

/// A node is copied and keeps working, and its copy is started. Then most of the nodes with the latest entries stop,
/// so that the remaining nodes might decide with the copy's vote.
async fn tell(random: Random, bug: Bug) -> Result<(), String> {
    let world = World::found(&random, Setup { bug, ..Setup::of(3) }, Arc::new(NamesLayer { bug })).await;
    let (history, end) = (History::default(), Instant::now() + Duration::from_secs(4));
    let clients: Vec<_> = (1..=3)
        .map(|number| {
            let (world, random, history) = (world.clone(), random.fork(), history.clone());
            tokio::spawn(Client { world, random, number, history, bug }.work(end))
        })
        .collect();
    time::sleep(random.millis(400, 1_000)).await;
    let ids = world.ids();
    let (copied, behind) = (*random.pick(&ids), *random.pick(&ids));
    let copy = world.copy(copied);
    // One of the other nodes may receive nothing for a while. The copy reaches all nodes.
    let others = ids.iter().filter(|id| **id != behind);
    for other in others.clone().filter(|_| behind != copied) {
        world.cut(*other, behind);
        world.cut(behind, *other);
    }
    time::sleep(random.millis(100, 900)).await;
    let started = world.start_copy(&copy).await;
    if bug == Bug::None {
        let refusal = started.err().ok_or("a copy runs beside its original")?;
        let expected = format!("another process runs as node {copied}, at node-{copied} since");
        if !refusal.contains(&expected) {
            return Err(refusal);
        }
    }
    world.heal();
    for id in others.clone() {
        world.crash(*id);
        time::sleep(random.micros(0, 2_000)).await;
    }
    time::sleep(random.millis(500, 1_500)).await;
    for id in others {
        world.start(*id).await?;
    }
    for client in clients {
        client.await.map_err(|error| error.to_string())??;
    }
    serves(&world, |view| history.check(view)).await?;
    agrees(&world, |view| history.check(view)).await.map(drop)
}

#[test]
fn a_copy_of_a_running_node_is_refused_and_nothing_is_lost() {
    for seed in 1..=4 {
        run(seed, |random| tell(random, Bug::None)).unwrap_or_else(|reason| panic!("seed {seed}: {reason}"));
    }
}

/// The state reaches the disk later than the log, so after a crash only the log may know the members.
#[test]
fn a_copy_whose_state_knows_no_members_yet_is_refused() {
    let tell = async |random: Random| {
        let bug = Bug::None;
        let world = World::found(&random, Setup::of(3), Arc::new(NamesLayer { bug })).await;
        time::sleep(random.millis(400, 1_000)).await;
        let copied = *random.pick(&world.ids());
        let copy = world.copy(copied);
        copy.lose_state();
        let refusal = world.start_copy(&copy).await.err().ok_or("a copy runs beside its original")?;
        assert!(refusal.contains(&format!("another process runs as node {copied}")), "{refusal}");
        Ok(())
    };
    run(1, tell).unwrap_or_else(|reason: String| panic!("{reason}"));
}

/// Two processes that ask at the same moment do not find each other, so this copy does not ask at all.
#[test]
fn of_two_that_started_at_the_same_moment_the_later_one_stops() {
    let tell = async |random: Random| {
        let bug = Bug::UnnoticedCopy;
        let world = World::found(&random, Setup { bug, ..Setup::of(3) }, Arc::new(NamesLayer { bug })).await;
        time::sleep(random.millis(400, 1_000)).await;
        let copied = *random.pick(&world.ids());
        let mut fatal = world.start_copy(&world.copy(copied)).await?.fatal();
        let stopped = time::timeout(Duration::from_secs(25), fatal.wait_for(Option::is_some)).await;
        let reason = stopped.map_err(|_| "the copy goes on")?.unwrap().clone().unwrap().reason;
        assert!(
            reason.contains(&format!("another process runs as node {copied}, at node-{copied} since")),
            "{reason}"
        );
        assert!(world.node(copied).unwrap().fatal().borrow().is_none(), "the original stopped");
        Ok(())
    };
    for seed in 1..=4 {
        run(seed, tell).unwrap_or_else(|reason: String| panic!("seed {seed}: {reason}"));
    }
}

#[test]
fn simulation_finds_a_copy_that_does_not_ask() {
    // The same story ends well when the copy asks, so the copy causes any failure here.
    let harm = (1..=50).find_map(|seed| run(seed, |random| tell(random, Bug::UnnoticedCopy)).err());
    println!("{}", harm.expect("no copy has done any harm"));
}
