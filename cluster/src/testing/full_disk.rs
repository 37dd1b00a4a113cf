//! Tests which commands a leader accepts as its disk fills.

use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use tokio::time::Instant;

use super::layer::{Layer, Setup};
use super::random::Random;
use super::run;
use super::world::World;
use crate::clock::{Clock, LogTime};
use crate::error::Unavailable;
use crate::handle::Cluster;
use crate::identity::NodeId;
use crate::machine::{Machine, Proposal, RequestId, Verdict};
use crate::state::Transaction;

/// A machine whose command `delete` frees space.
struct Deleting;

impl Machine for Deleting {
    fn apply(&self, _: LogTime, _: u64, _: &mut Transaction<'_>, _: &[u8]) -> Verdict {
        Verdict { reply: Bytes::new(), keep: true, is_idempotent: false }
    }

    fn group<'k>(&self, _: &'k [u8]) -> Option<&'k [u8]> {
        None
    }

    fn frees_space(&self, command: &[u8]) -> bool {
        command == b"delete"
    }
}

impl Layer for Deleting {
    fn machine(&self, _: NodeId, _: Arc<dyn Clock>) -> Arc<dyn Machine> {
        Arc::new(Self)
    }

    fn started(&self, _: &Cluster, _: Arc<dyn Clock>) {}
}

async fn fill_the_disk(random: Random) -> Result<(), String> {
    let world = World::found(&random, Setup::of(1), Arc::new(Deleting)).await;
    let node = world.node(NodeId(1)).ok_or("it does not run")?;
    let soon = || Instant::now() + Duration::from_secs(10);
    node.read_barrier(soon()).await.map_err(|error| error.to_string())?;

    for (free_mib, commands, is_accepted) in [
        (64, &["create"][..], true),
        (63, &["create"], false),
        (63, &["delete"], true),
        (63, &["delete", "create"], false),
        (32, &["delete"], true),
        (31, &["delete"], false),
    ] {
        node.core().space.see(free_mib << 20, 0);
        let proposals = commands.iter().map(|command: &&'static str| Proposal {
            request: RequestId([1; 16]),
            fingerprint: 1,
            command: Bytes::from_static(command.as_bytes()),
        });
        let outcome = node.propose(proposals.collect(), soon()).await.map(drop);
        let expected = if is_accepted { Ok(()) } else { Err(Unavailable::Overloaded) };
        assert_eq!(outcome, expected, "{commands:?} with {free_mib} MiB");
    }

    // Entries without commands forget what has expired.
    node.core().space.see(40 << 20, 0);
    let before = node.view().applied();
    tokio::time::sleep(Duration::from_secs(30)).await;
    assert_ne!(node.view().applied(), before);
    Ok(())
}

#[test]
fn a_nearly_full_disk_accepts_only_what_frees_space() {
    assert_eq!(run(1, fill_the_disk), Ok(()));
}
