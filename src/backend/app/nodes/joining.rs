//! Joins the cluster that discovery finds. Founds none, and promises nothing to other searching nodes.
//!
//! # Why each attempt begins with a new survey
//! The first member that responds may be a node from before a restore, which has no quorum and will never admit anyone.

use std::time::Duration;

use conclave_cluster::pki::Authority;
use conclave_cluster::{Clock, Identity};
use tokio::time::{Instant, sleep};

use super::enrolment::{NotEnrolled, Ticket, enrol};
use super::survey::{FoundCluster, PAUSE, SAY_EVERY, Survey};
use crate::auth::key_file::KeySource;
use crate::config::{Config, Discovery};

/// Waits until exactly one cluster responds and admits this node. Until then, it calls `report` from time to time, with the
/// problems that it sees. Fails only for errors that waiting cannot correct.
pub async fn join_discovered(
    config: &Config,
    discovery: &Discovery,
    authority: &Authority,
    clock: &dyn Clock,
    report: impl Fn(&[String]),
) -> Result<Identity, NotEnrolled> {
    let keys = KeySource::of(config);
    let mut said: Option<Instant> = None;

    loop {
        let survey = Survey::take(&discovery.addresses, authority).await;
        let problems = match survey.clusters.as_slice() {
            [] => survey.obstacles,
            [cluster] => {
                let ticket = Ticket::Authority { authority, cluster, learner: discovery.learner };
                match enrol(&config.data_dir, &keys, ticket, clock, ATTEMPT).await {
                    Err(error @ (NotEnrolled::Nobody(_) | NotEnrolled::Unmet(_))) => {
                        vec![format!("{cluster}: {error}")]
                    }
                    result => return result,
                }
            }
            several => vec![describe_conflict(several)],
        };

        if said.is_none_or(|last| last.elapsed() >= SAY_EVERY) {
            said = Some(Instant::now());
            report(&problems);
        }
        sleep(PAUSE).await;
    }
}

fn describe_conflict(clusters: &[FoundCluster]) -> String {
    let clusters: Vec<String> = clusters.iter().map(ToString::to_string).collect();
    format!(
        "discovered more than one cluster, so this node joins none: {}. Stop the nodes from before the restore or \
         recovery, and delete their data, but no key file",
        clusters.join("; ")
    )
}

/// Long enough for an election.
const ATTEMPT: Duration = Duration::from_secs(3);
