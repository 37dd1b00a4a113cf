//! Scenarios with expectations beyond a correct history: about elections, readiness, metrics and log lines.
//!
//! Their time limits are generous, because `scripts/bench.sh regions` does the measuring. They know a node only as its
//! operator and its clients do.

pub(crate) mod distance;
pub(crate) mod log_output;
mod probe;
pub(crate) mod quorum;
pub(crate) mod stalled_disk;
pub(crate) mod transfers;

use std::time::Duration;

use tokio::time::{Instant, sleep};

use crate::site::Site;

/// A node reports its own illness after 5 s. The rest is for a busy machine.
const NOTICE: Duration = Duration::from_secs(15);

/// Records a failure unless the condition holds in time, and returns whether it did. The scenario goes on either way.
async fn expect_within(
    site: &Site,
    limit: Duration,
    what: &str,
    mut holds: impl AsyncFnMut() -> bool,
) -> bool {
    let begun = Instant::now();
    while !holds().await {
        if begun.elapsed() > limit {
            site.expect(false, &format!("within {limit:?}, {what}"));
            return false;
        }
        sleep(Duration::from_millis(100)).await;
    }
    println!("  after {:.1?}, {what}", begun.elapsed());
    true
}

async fn expect_metric(site: &Site, machine: usize, name: &str, value: u64) {
    let holds = async || site.crew.read_metric(machine, name).await == Some(value);
    expect_within(site, NOTICE, &format!("{name} is {value}"), holds).await;
}

async fn expect_not_ready(site: &Site, machine: usize) {
    let holds = async || site.crew.read_readiness(machine).await == 503;
    expect_within(site, NOTICE, &format!("/ready is 503 on machine {machine}"), holds).await;
}

async fn expect_handover(site: &Site, sick: usize) {
    let others: Vec<usize> = site.crew.running().into_iter().filter(|machine| *machine != sick).collect();
    let has_successor = async || {
        for machine in &others {
            if site.crew.figures(*machine).await.is_some_and(|figures| figures.is_leader) {
                return true;
            }
        }
        false
    };
    expect_within(site, NOTICE, "another node leads", has_successor).await;
}

/// What a node logs from now on.
#[derive(Clone, Copy, Debug)]
struct LogTail {
    machine: usize,
    offset: usize,
}

impl LogTail {
    fn new(site: &Site, machine: usize) -> Self {
        Self { machine, offset: site.crew.log(machine).len() }
    }

    fn list_lines(self, site: &Site) -> Vec<String> {
        site.crew.log(self.machine)[self.offset..].lines().map(str::to_owned).collect()
    }

    fn list_warnings(self, site: &Site) -> Vec<String> {
        let is_warning = |line: &String| line.contains(" WARN ") || line.contains(" ERROR ");
        self.list_lines(site).into_iter().filter(is_warning).collect()
    }

    /// Expects exactly one warning that mentions the subject, and a later line that mentions it too.
    async fn expect_episode(self, site: &Site, subject: &str) {
        let is_relevant = |line: &String| line.to_lowercase().contains(subject);
        let has_ended = async || {
            let lines: Vec<String> = self.list_lines(site).into_iter().filter(is_relevant).collect();
            lines.len() > 1 && !lines.last().unwrap().contains(" WARN ")
        };
        expect_within(site, NOTICE, &format!("the last line about `{subject}` is no warning"), has_ended)
            .await;

        let count = self.list_warnings(site).into_iter().filter(is_relevant).count();
        site.expect(count == 1, &format!("one warning mentions `{subject}`, not {count}"));
    }
}
