//! Audit records that leave the rows during a run: what makes them so many, how nodes lose their files, and what must
//! be there in the end.

use std::sync::Arc;
use std::time::Duration;

use conclave::app::App;
use conclave::app::trails::TrailStatus;
use conclave::domain::audit::block::{RECORDS, name_of};
use conclave::domain::audit::{self, Block, MAX_OBSERVATIONS, Observation, Trail, TrailCommand};
use conclave::domain::{AccountId, Action, Actor, Command, Origin, Rejection, node};
use conclave::replica::Consistency;
use conclave_cluster::testing::{Random, World};
use tokio::time::{self, Instant};

use super::history::{History, request};
use super::system::{Bug, System};

/// The action of each record that says what a node saw.
pub(super) const SEEN: &str = "thing.look";

/// A command that the cluster gives itself.
pub(super) fn by_system(account: AccountId, action: Action) -> Command {
    Command { account, by: Actor::System, origin: Origin::default(), expect: Vec::new(), action }
}

/// Writes as many records as one command can.
pub(super) fn observations() -> Action {
    let seen = Observation {
        trail: Trail::Acts,
        by: Actor::System,
        origin: Origin::default(),
        action: SEEN.to_owned(),
        target: "thing/1".to_owned(),
        success: true,
        detail: String::new(),
        count: 1,
        used: None,
    };
    Action::Observe(vec![seen; MAX_OBSERVATIONS])
}

/// Takes all files from one node or another until `end`, but only when the others have them too. A file rots on one
/// node at most, so one of those is whole.
pub(super) async fn lose_files(
    world: World,
    system: System,
    random: Random,
    end: Instant,
) -> Result<(), String> {
    while Instant::now() < end {
        time::sleep(random.millis(100, 1_500)).await;
        let nodes = world.running();
        // What the others have is not known.
        if nodes.len() < world.ids().len() {
            continue;
        }
        let files: Vec<Vec<String>> = nodes.iter().map(|node| node.blobs().names("").unwrap()).collect();
        if system.has(Bug::EndedTooEarly) {
            for (node, names) in nodes.iter().zip(&files) {
                if let Some(oldest) = names.first() {
                    node.blobs().remove(oldest).unwrap();
                }
            }
            continue;
        }
        let one = usize::try_from(random.below(nodes.len() as u64)).unwrap();
        let is_elsewhere = |name: &String| files.iter().all(|names| names.contains(name));
        if files[one].iter().all(is_elsewhere) {
            for name in &files[one] {
                nodes[one].blobs().remove(name).unwrap();
            }
        }
    }
    Ok(())
}

/// Every node gives the whole trail, and comes to have all files itself.
pub(super) async fn come_back(system: &System, history: &History) -> Result<(), String> {
    let soon = Instant::now() + BACK;
    for app in system.apps() {
        while !reads_all(&app, history).await? {
            if Instant::now() >= soon {
                return Err(format!("node {} cannot read the audit trail", app.cluster.identity().node));
            }
            time::sleep(Duration::from_secs(1)).await;
        }
    }
    for app in system.apps() {
        while let Err(reason) = has_files(&app, history.account) {
            if Instant::now() >= soon {
                return Err(format!("node {}: {reason}", app.cluster.identity().node));
            }
            time::sleep(Duration::from_secs(1)).await;
        }
    }
    // More than that may be about to leave the rows.
    time::sleep(Duration::from_secs(1)).await;
    Ok(())
}

async fn reads_all(app: &App, history: &History) -> Result<bool, String> {
    match app.view(Consistency::Linearizable, request().deadline).await {
        Ok(view) => history.trail_is_whole(app, &view).await,
        Err(_) => Ok(false),
    }
}

/// Whether the node has each file that it should, and no more records are rows than should be.
fn has_files(app: &App, account: AccountId) -> Result<(), String> {
    let damaged = |rejection: Rejection| rejection.to_string();
    let (rows, blobs, trail) = (app.cluster.view(), app.cluster.blobs(), Trail::Acts);
    let last = audit::head(&rows, account, trail).map_err(damaged)?.sequence;
    let released = audit::released(&rows, account, trail).map_err(damaged)?.sequence;
    if last - released > 2 * RECORDS {
        return Err(format!("{} audit records are still rows", last - released));
    }
    let status = app.trail_status();
    if status != Some(TrailStatus { lacks: 0, lost: 0 }) {
        return Err(format!("not all files of audit records are there: {status:?}"));
    }
    let is_missing = |number: &u64| blobs.get(&name_of(account, trail, *number)).unwrap().is_none();
    match (0..released.div_ceil(RECORDS)).find(is_missing) {
        Some(number) => Err(format!("the file of block {number} is not there")),
        None => Ok(()),
    }
}

/// Plays a leader that has records leave the rows as soon as one node has stored them. That node then loses its files.
pub(super) async fn release_after_one(system: &System, history: &History) {
    let (account, trail) = (history.account, Trail::Acts);
    let app = Arc::clone(&system.apps()[0]);
    let done = app.execute(&by_system(account, observations()), &request()).await.unwrap();
    history.changed(done.revision);
    let records = audit::list(&done.view, account, trail, 0, MAX_OBSERVATIONS).unwrap();
    let block = Block { records };
    let (name, blobs) = (name_of(account, trail, 0), app.cluster.blobs());
    blobs.put(&name, &block.encode()).unwrap();
    let (upto, hash) = (block.last().sequence, block.last().hash);
    let nodes = node::changed_at(&done.view).unwrap();
    let release = Action::Trail(TrailCommand::Release { trail, upto, hash, nodes });
    app.execute(&by_system(account, release), &request()).await.unwrap();
    blobs.remove(&name).unwrap();
}

/// For all files to be where they should.
const BACK: Duration = Duration::from_mins(1);
