//! Checks whether read leases would help, and whether their length fits the cluster.

use std::time::Duration;

use super::{Check, Health};
use crate::config::{Config, ReadLease};
use crate::domain::lease::describe_length;
use crate::members::{Members, format_round_trip};
use crate::operator;
use crate::read_lease::{Leases, PATH};

/// Empty if there is nothing to say, or the node cannot tell: it has no leader, or runs an earlier release.
pub(super) async fn check(config: &Config, members: &Members) -> Vec<Check> {
    let Some(leases) = fetch_leases(config, members).await else { return Vec::new() };

    // Learners hold leases too.
    let nodes = || members.all.iter().map(|member| member.node);
    let round_trips =
        nodes().flat_map(|one| nodes().filter_map(move |other| members.round_trip_us(one, other)));
    let length = check_length(&leases, round_trips.max().unwrap_or_default(), config.request_timeout);
    length.into_iter().chain(check_setting(&leases, config.read_lease)).collect()
}

async fn fetch_leases(config: &Config, members: &Members) -> Option<Leases> {
    members.leader?;
    operator::read(&operator::ask(config, "GET", PATH).await.ok()?).ok()
}

fn check_setting(leases: &Leases, own: Option<ReadLease>) -> Option<Check> {
    let own = own.filter(|own| own.length_ms != leases.length_ms)?;
    let figure = format!("{}; but read_lease is {} here", leases.describe(), describe_length(own.length_ms));
    let remedy = "during an upgrade, the setting applies once the feature level has risen; otherwise a later change \
                  counts: correct or remove the setting, or use `conclave node read-lease`";
    Some(Check::is(NAME, Health::Warn, figure, remedy))
}

fn check_length(leases: &Leases, round_trip_us: u64, request_timeout: Duration) -> Option<Check> {
    let round_trip = Duration::from_micros(round_trip_us);
    let distance = format!("nodes are up to {} apart", format_round_trip(round_trip_us));
    let seconds = if round_trip > MOST_FOR_ONE_SECOND { 2 } else { 1 };
    let command = format!("`conclave node read-lease on --length {seconds}s`");

    let Some(length_ms) = leases.length_ms else {
        // No warning: an operator may not want to rely on clocks.
        let figure = format!("off; recommended, because {distance}: run {command}; see {MANUAL}");
        return (round_trip >= FAR).then(|| Check::ok(NAME, figure));
    };

    let length = Duration::from_millis(u64::from(length_ms));
    let figure = leases.describe();
    Some(if length < round_trip * ROUND_TRIPS_PER_LEASE {
        let remedy =
            format!("leases expire before they are renewed: run {command}, or move the distant node");
        Check::is(NAME, Health::Warn, format!("{figure}; {distance}"), remedy)
    } else if request_timeout < length * 2 {
        let remedy =
            "writes may time out when a node fails: raise request_timeout to twice the length of a lease";
        Check::is(NAME, Health::Warn, figure, remedy)
    } else {
        Check::ok(NAME, figure)
    })
}

const NAME: &str = "read leases";
const MANUAL: &str = "docs/operate/regions.md";
const FAR: Duration = Duration::from_millis(10);
/// 150 ms, with room for jitter.
const MOST_FOR_ONE_SECOND: Duration = Duration::from_millis(175);
/// A renewal takes up to three round trips, and begins when a quarter of the lease has passed.
const ROUND_TRIPS_PER_LEASE: u32 = 4;

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    fn judge(length_ms: Option<u32>, round_trip_ms: u64, timeout_s: u64) -> Option<Check> {
        let leases: Leases = serde_json::from_value(json!({"length_ms": length_ms, "holders": []})).unwrap();
        check_length(&leases, round_trip_ms * 1_000, Duration::from_secs(timeout_s))
    }

    #[test]
    fn leases_are_recommended_for_distant_nodes() {
        assert!(judge(None, 1, 5).is_none());
        for (round_trip_ms, advice) in [(150, "--length 1s"), (300, "--length 2s")] {
            let found = judge(None, round_trip_ms, 5).unwrap();
            assert!(found.health == Health::Ok && found.figure.contains(advice), "{found:?}");
        }
    }

    #[test]
    fn a_setting_that_does_not_apply_is_reported() {
        let off: Leases = serde_json::from_value(json!({"length_ms": null, "holders": []})).unwrap();
        assert!(check_setting(&off, None).is_none());
        assert!(check_setting(&off, Some(ReadLease { length_ms: None })).is_none());

        let found = check_setting(&off, Some(ReadLease { length_ms: Some(1_000) })).unwrap();
        assert!(found.remedy.unwrap().contains("feature level"));
    }

    #[test]
    fn the_length_must_fit_the_round_trips_and_the_timeout() {
        assert_eq!(judge(Some(1_000), 150, 5).unwrap().health, Health::Ok);
        assert_eq!(judge(Some(2_000), 300, 5).unwrap().health, Health::Ok);
        assert!(judge(Some(500), 150, 5).unwrap().remedy.unwrap().contains("--length 1s"));
        assert!(judge(Some(2_000), 150, 3).unwrap().remedy.unwrap().contains("request_timeout"));
    }
}
