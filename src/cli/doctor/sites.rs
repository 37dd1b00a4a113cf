//! Checks where the nodes are: the links between them, and their zones.

use std::time::Duration;

use conclave_cluster::Timing;

use super::{Check, Health};
use crate::members::{Member, Members, format_round_trip};

/// Names the longest round trip between voters, and the election timeout. `None` if no round trip is known.
pub(super) fn check_round_trips(members: &Members) -> Option<Check> {
    let voters = || members.all.iter().filter(|member| member.is_voter);
    let pairs = voters().flat_map(|one| {
        let others = voters().filter(|other| other.node > one.node);
        others.filter_map(|other| Some((members.round_trip_us(one.node, other.node)?, one.node, other.node)))
    });
    let (longest_us, one, other) = pairs.max()?;

    let longest = Duration::from_micros(longest_us);
    let timeout_ms = members.election_timeout_ms?;
    let default_ms = Timing::default().election_timeout(longest).as_millis();
    let timers = if u128::from(timeout_ms) > default_ms * 3 / 2 {
        format!("election timeout {timeout_ms} ms, where the default timers would give {default_ms} ms")
    } else {
        format!("election timeout {timeout_ms} ms")
    };

    let figure = format!(
        "at most {} between voters (nodes {one} and {other}); {timers}",
        format_round_trip(longest_us)
    );
    let health = if longest > SUPPORTED_ROUND_TRIP { Health::Warn } else { Health::Ok };
    let remedy = "sign-ins may time out: raise request_timeout, or demote the distant voter; see docs/operate/regions.md";
    Some(Check::is("round trips", health, figure, remedy))
}

/// Names the links that fail between healthy members, which nothing else shows until the leader changes. `None` if there is none.
pub(super) fn check_links(members: &Members) -> Option<Check> {
    let healthy = || members.all.iter().filter(|member| member.is_healthy == Some(true));
    let pairs = healthy()
        .flat_map(|one| healthy().filter(|other| other.node > one.node).map(move |other| (one, other)));
    let failures: Vec<String> = pairs.filter_map(|(one, other)| describe_failed_link(one, other)).collect();

    let remedy = "a failover can stop these nodes: check the firewalls and routes between them; see docs/operate/network.md";
    (!failures.is_empty()).then(|| Check::is("links", Health::Warn, failures.join("; "), remedy))
}

fn describe_failed_link(one: &Member, other: &Member) -> Option<String> {
    match (one.misses(other.node), other.misses(one.node)) {
        (false, false) => None,
        (true, false) => Some(format!("node {} cannot reach node {}", one.node, other.node)),
        (false, true) => Some(format!("node {} cannot reach node {}", other.node, one.node)),
        (true, true) => Some(format!("nodes {} and {} cannot reach each other", one.node, other.node)),
    }
}

/// `None` if no voter has a zone, or there is no leader.
pub(super) fn check_zones(members: &Members) -> Option<Check> {
    let health = if members.survives_zone_loss? { Health::Ok } else { Health::Warn };
    let remedy =
        "spread healthy voters over three zones, with fewer than half in each; see docs/operate/regions.md";
    Some(Check::is("zones", health, members.describe_zones()?, remedy))
}

/// 300 ms, with room for jitter.
const SUPPORTED_ROUND_TRIP: Duration = Duration::from_millis(350);

#[cfg(test)]
mod tests {
    use serde_json::{Value, json};

    use super::*;

    fn member(node: u64, is_voter: bool, zone: &str, round_trips: &[(u64, u64)]) -> Value {
        let round_trips = round_trips.iter().map(|(to, ms)| json!({"node": to, "microseconds": ms * 1_000}));
        json!({
            "node": node, "is_voter": is_voter, "is_leaving": false, "peer_addr": "", "api_url": "", "zone": zone,
            "is_healthy": true, "round_trips": round_trips.collect::<Vec<_>>(),
        })
    }

    fn members(longest_ms: u64, election_timeout_ms: u64) -> Members {
        let all = [
            member(1, true, "a", &[(2, 1), (4, 900)]),
            member(2, true, "a", &[]),
            member(3, true, "b", &[(2, longest_ms)]),
            member(4, false, "c", &[]),
        ];
        let members = json!({
            "node": 1, "voters": 3, "survives_zone_loss": false, "election_timeout_ms": election_timeout_ms, "members": all,
        });
        serde_json::from_value(members).unwrap()
    }

    #[test]
    fn the_slowest_pair_of_voters_and_the_timers_that_fit_are_named() {
        let check = |longest_ms, timeout_ms| check_round_trips(&members(longest_ms, timeout_ms)).unwrap();
        assert_eq!(
            check(150, 950).figure,
            "at most 150 ms between voters (nodes 2 and 3); election timeout 950 ms"
        );
        assert!(check(150, 3_000).figure.ends_with("3000 ms, where the default timers would give 950 ms"));
        assert_eq!((check(300, 1_550).health, check(400, 1_950).health), (Health::Ok, Health::Warn));
    }

    #[test]
    fn a_failed_link_between_two_followers_is_named() {
        let check = |of_second: &[(u64, u64)], of_third: &[(u64, u64)]| {
            let all = [
                member(1, true, "a", &[(2, 1), (3, 1)]),
                member(2, true, "b", of_second),
                member(3, true, "c", of_third),
            ];
            let members = serde_json::from_value(json!({"node": 1, "voters": 3, "members": all})).unwrap();
            check_links(&members).map(|check| check.figure)
        };

        assert_eq!(check(&[(1, 1), (3, 1)], &[(1, 1), (2, 1)]), None);
        assert_eq!(check(&[(1, 1)], &[(1, 1)]).unwrap(), "nodes 2 and 3 cannot reach each other");
        assert_eq!(check(&[(1, 1)], &[(1, 1), (2, 1)]).unwrap(), "node 2 cannot reach node 3");
        assert_eq!(check(&[(1, 1), (3, 1)], &[(1, 1)]).unwrap(), "node 3 cannot reach node 2");
        assert_eq!(check(&[(1, 1)], &[]).unwrap(), "node 2 cannot reach node 3", "node 3 was never heard");
        assert_eq!(check(&[(1, 1), (3, 1)], &[]), None, "node 3 is of an earlier release");
    }

    #[test]
    fn a_zone_that_the_quorum_needs_is_named() {
        let check = check_zones(&members(1, 450)).unwrap();
        assert_eq!(check.health, Health::Warn);
        assert_eq!(check.figure, "can lose any one zone: no, not zone a");
    }
}
