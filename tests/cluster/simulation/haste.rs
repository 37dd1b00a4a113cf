//! Somebody who waits for a few milliseconds only, so that time may run out at any step of a command.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

use conclave::app::Failure;
use conclave::domain::role::{self, NewRole};
use conclave::domain::{Action, RoleName};
use conclave::replica::Consistency;
use conclave_cluster::testing::{self, Random, Setup, World};
use tokio::time::{self, Instant};

use super::history::{History, request};
use super::seeds;
use super::system::{Bug, System};

async fn hurry(random: Random) -> Result<(), String> {
    let system = System::new(Bug::None);
    let world = World::found(&random, Setup::of(3), Arc::new(system.clone())).await;
    let history = History::open(&world, &system).await?;
    let apps = system.apps();
    let app = apps.iter().find(|app| !app.cluster.is_leader()).ok_or("all of them lead")?;
    let failed = |failure: Failure| format!("not in haste: {failure}");
    let view = app.view(Consistency::Linearizable, request().deadline).await.map_err(failed)?;
    let token = history.told().root_token.clone();
    let caller = app.authenticate(&view, &token).map_err(failed)?;
    // What the leader answers overtakes the log, so this node may hear that something was done long before it shows it.
    world.worsen(0, 20_000);
    let (mut done, mut unknown, mut undone) = (0, 0, Vec::new());
    for number in 0..TRIES {
        let name = RoleName::parse(&format!("role-{number}")).unwrap();
        let new = NewRole { name: name.clone(), description: None, permissions: BTreeSet::new() };
        let mut request = request();
        request.deadline = Instant::now() + random.micros(500, 80_000);
        let command = caller.command(&request, Vec::new(), Action::CreateRole(new));
        match app.execute(&command, &request).await {
            Ok(_) => done += 1,
            Err(Failure::Unavailable(no)) if no.is_outcome_unknown() => unknown += 1,
            Err(Failure::Unavailable(_) | Failure::Busy { .. }) => undone.push(name),
            Err(other) => return Err(format!("{name:?}: {other}")),
        }
    }
    world.heal();
    // Longer than anything is under way.
    time::sleep(Duration::from_secs(10)).await;
    let view = app.view(Consistency::Linearizable, request().deadline).await.map_err(failed)?;
    for name in &undone {
        if role::find(&view, history.account, name).map_err(|error| error.to_string())?.is_some() {
            return Err(format!("{name:?} is there, and it was said that nothing was done"));
        }
    }
    println!("{done} done, {unknown} unknown, {} not done", undone.len());
    if done == 0 || unknown == 0 { Err("this run shows nothing".to_owned()) } else { Ok(()) }
}

#[test]
fn who_is_told_that_nothing_was_done_finds_nothing() {
    for seed in seeds(1) {
        testing::run(seed, hurry).unwrap_or_else(|reason| panic!("seed {seed}: {reason}"));
    }
}

const TRIES: u64 = 400;
