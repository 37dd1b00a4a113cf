//! A leader whose disk hangs.

use super::probe::Probe;
use super::{LogTail, NOTICE, expect_handover, expect_metric, expect_not_ready, expect_within};
use crate::site::Site;

const METRIC: &str = "conclave_disk_stalled";

/// The machine whose data is on the disk of the site.
const SICK: usize = 0;

/// The node says so and hands over. When a second node stops, the third does not claim to be ready.
pub(crate) async fn freeze_leader(site: &mut Site) {
    let probe = Probe::new(SICK).await;
    site.crew.transfer_leadership(SICK).await;
    let log = LogTail::new(site, SICK);

    site.disk().freeze();
    expect_metric(site, SICK, METRIC, 1).await;
    expect_not_ready(site, SICK).await;
    expect_handover(site, SICK).await;
    expect_within(site, NOTICE, "the others serve", async || probe.is_served(1).await).await;
    let can_lose_none = async || site.crew.members(1).await.is_some_and(|status| status["tolerance"] == 0);
    expect_within(site, NOTICE, "the cluster can lose no node", can_lose_none).await;

    // The one that remains is the leader, which must notice that nothing commits.
    let stopped = if site.crew.leader().await == 1 { 2 } else { 1 };
    site.kill(stopped);
    expect_not_ready(site, 3 - stopped).await;
    expect_not_ready(site, SICK).await;

    site.disk().thaw();
    expect_metric(site, SICK, METRIC, 0).await;
    expect_within(site, NOTICE, "two nodes serve again", async || probe.is_served(SICK).await).await;
    log.expect_episode(site, "stalled").await;
    site.revive(stopped).await;
}
