//! Requests between the applications of nodes that are far apart, on narrow links.

use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use conclave::app::App;
use conclave::domain::AccountId;
use conclave::domain::audit::Trail;
use conclave::domain::audit::block::name_of;
use conclave::replica::Consistency;
use conclave_cluster::testing::{self, Distance, Random, Setup, World};
use tokio::time::{self, Instant};

use super::history::{History, request};
use super::old_records::{by_system, observations};
use super::system::{Bug, System};

/// Node 1 leads. Node 2 is near it, and node 3 is far from both.
fn run_with_far_node(story: impl AsyncFnOnce(World, Vec<Arc<App>>, AccountId)) {
    let distance = Distance { round_trips_ms: [5, 300, 300], jitter_percent: 0, megabits: 2 };
    let outcome = testing::run(1, async |random: Random| {
        let system = System::new(Bug::None);
        let world = World::found(&random, Setup { distance, ..Setup::of(3) }, Arc::new(system.clone())).await;
        let history = History::open(&world, &system).await?;
        time::sleep(Duration::from_secs(5)).await;

        let apps = system.apps();
        assert!(apps[0].cluster.is_leader());
        story(world, apps, history.account).await;
        Ok(())
    });
    outcome.unwrap();
}

#[test]
fn an_import_waits_for_a_distant_member_and_not_for_a_dead_one() {
    run_with_far_node(async |world, apps, account| {
        let leader = &apps[0];
        let write =
            async || leader.execute(&by_system(account, observations()), &request()).await.unwrap().revision;

        let revision = write().await;
        assert!(leader.has_member_behind(revision).await);
        time::sleep(Duration::from_secs(2)).await;
        assert!(!leader.has_member_behind(revision).await);

        world.crash(apps[2].cluster.identity().node);
        let revision = write().await;
        time::sleep(Duration::from_secs(5)).await;
        assert!(!leader.has_member_behind(revision).await);
    });
}

#[test]
fn the_archive_files_of_a_restore_do_not_delay_reads() {
    run_with_far_node(async |_world, apps, account| {
        let name = name_of(account, Trail::Acts, 0);
        // The link needs 8 s for it.
        let file = Bytes::from(vec![0; 2_000_000]);
        let sending = apps[2].spread(&name, file, Instant::now() + Duration::from_mins(1));
        let reading = async {
            time::sleep(Duration::from_secs(1)).await;
            apps[2].view(Consistency::Linearizable, Instant::now() + Duration::from_secs(1)).await
        };

        tokio::select! {
            sent = sending => panic!("the file was not on its way: {sent:?}"),
            read = reading => assert!(read.is_ok()),
        }
    });
}
