//! Stories that each end in a stale read with one planted bug, and in none without it.

use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use tokio::time::{self, Instant};

use super::stories::{HOLDER, isolate, lease_to_all};
use super::{SLOWEST_RATE, draw_proposal, set_length};
use crate::error::Unavailable;
use crate::handle::Cluster;
use crate::leasing::holding;
use crate::state::View;
use crate::testing::machine::NamesLayer;
use crate::testing::stories::soon;
use crate::testing::{Bug, Distance, Random, Setup, World, run, serves};

/// A cluster in which all nodes hold leases.
struct Scene {
    world: World,
    random: Random,
    bug: Bug,
    leader: Cluster,
    holder: Cluster,
    revocation: Bytes,
}

impl Scene {
    async fn new(random: Random, distance: Distance, bug: Bug) -> Self {
        let setup = Setup { distance, ..Setup::of(3) };
        let world = World::found(&random, setup, Arc::new(NamesLayer { bug })).await;
        serves(&world, |_| Ok(())).await.unwrap();
        time::sleep(Duration::from_secs(3)).await;

        let leader = lease_to_all(&world).await;
        let holder = world.node(HOLDER).unwrap();
        let proposal = draw_proposal(&random, Bytes::from_static(b"put revoked yes"));
        let revocation = Bytes::from(postcard::to_vec(&proposal).unwrap());
        Self { world, random, bug, leader, holder, revocation }
    }

    /// A second call is a retry.
    async fn revoke(&self, deadline: Instant) -> Result<(), Unavailable> {
        self.leader.call_leader(|| self.revocation.clone(), deadline).await.map(drop)
    }

    async fn revoke_and_read(&self) -> Option<View> {
        isolate(&self.world, HOLDER);
        self.revoke(soon()).await.unwrap();
        self.holder.leased_view()
    }
}

/// The story returns the leased view of the holder after the acknowledgement.
fn find<F: Future<Output = Option<View>>>(planted: Bug, distance: Distance, story: impl Fn(Scene) -> F) {
    for bug in [Bug::None, planted] {
        let is_stale = run(7, async |random: Random| {
            let view = story(Scene::new(random, distance, bug).await).await;
            Ok(view.is_some_and(|view| view.get(b"revoked").is_none()))
        });
        assert_eq!(is_stale, Ok(bug == planted), "{bug:?}");
    }
}

#[test]
fn simulation_finds_an_acknowledgement_without_the_wait() {
    find(Bug::NoWait, Distance::RACK, |scene| async move { scene.revoke_and_read().await });
}

#[test]
fn simulation_finds_a_lease_from_the_end_of_its_round() {
    let distance = Distance { round_trips_ms: [4, 300, 300], jitter_percent: 0, megabits: 1_000 };
    find(Bug::LeaseFromEnd, distance, |scene| async move {
        let round = scene.holder.node.barrier.pass(soon());
        // The response is on its way back now, and arrives after the acknowledgement.
        time::sleep(Duration::from_millis(250)).await;
        scene.world.network().hold(HOLDER);
        isolate(&scene.world, HOLDER);
        scene.revoke(soon()).await.unwrap();
        scene.world.network().release(HOLDER);

        let view = round.await.unwrap();
        if scene.bug == Bug::LeaseFromEnd { Some(view) } else { scene.holder.leased_view() }
    });
}

#[test]
fn simulation_finds_a_read_before_the_entry_in_the_roster() {
    find(Bug::ReadBeforeEntry, Distance::RACK, |scene| async move {
        holding::resign(scene.holder.core()).await;
        time::sleep(Duration::from_millis(500)).await;
        scene.holder.read_barrier(soon()).await.unwrap();
        scene.revoke_and_read().await
    });
}

#[test]
fn simulation_finds_a_forgotten_holder() {
    for length_ms in [None, Some(100)] {
        find(Bug::ForgottenHolder, Distance::RACK, |scene| async move {
            isolate(&scene.world, HOLDER);
            set_length(&scene.world, &scene.random, length_ms).await;
            // A leader that drops holders too early does it now.
            time::sleep(Duration::from_millis(300)).await;
            scene.revoke_and_read().await
        });
    }
}

#[test]
fn simulation_finds_a_retry_without_the_wait() {
    find(Bug::RetryWithoutWait, Distance::RACK, |scene| async move {
        isolate(&scene.world, HOLDER);
        scene.revoke(Instant::now() + Duration::from_millis(100)).await.unwrap_err();
        scene.revoke_and_read().await
    });
}

#[test]
fn simulation_finds_a_stopped_clock() {
    find(Bug::StoppedClock, Distance::RACK, |scene| async move {
        // The lease is as new as it can be, so that the slowest clock needs the margin.
        scene.holder.read_barrier(soon()).await.unwrap();
        scene.world.set_clock_rate(HOLDER, if scene.bug == Bug::StoppedClock { 0 } else { SLOWEST_RATE });
        scene.revoke_and_read().await
    });
}
