//! Decides whether a cluster keeps its quorum when all nodes of one zone fail.

use std::collections::BTreeSet;

use crate::identity::NodeId;

/// The members of a cluster, with their zones.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Zones(pub Vec<ZonedMember>);

/// A member, as far as zones are concerned.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ZonedMember {
    /// Its id.
    pub node: NodeId,
    /// Its zone. All members without one count as one zone, because they may share a site.
    pub zone: Option<String>,
    /// Whether it counts toward the quorum.
    pub is_voter: bool,
    /// An unhealthy member counts as failed already.
    pub is_healthy: bool,
}

impl Zones {
    /// Whether the cluster survives the loss of any one zone; `None` if no voter has a zone.
    #[must_use]
    pub fn survives_any_loss(&self) -> Option<bool> {
        let has_zones = self.voters().any(|voter| voter.zone.is_some());
        let has_healthy_voter = self.voters().any(|voter| voter.is_healthy);
        has_zones.then(|| has_healthy_voter && self.list_needed().is_empty())
    }

    /// The zones whose loss would cost the quorum, as in "zone a or zone b"; `None` if there are none.
    #[must_use]
    pub fn describe_needed(&self) -> Option<String> {
        let needed = self.list_needed();
        (self.survives_any_loss() == Some(false) && !needed.is_empty()).then(|| describe(needed))
    }

    /// The warning before one member becomes a voter, or one ceases to be one, or both, if that gives up a zone.
    #[must_use]
    pub fn warn_of_change(&self, promoted: Option<NodeId>, leaving: Option<NodeId>) -> Option<String> {
        let needed = self.change(promoted, leaving).describe_needed();
        let needed = needed.filter(|_| self.survives_any_loss() == Some(true))?;
        Some(format!("after this change, the cluster no longer survives the loss of {needed}"))
    }

    /// The warning before a new voter joins, whose zone is not known yet.
    #[must_use]
    pub fn warn_of_join(&self, replaces: Option<NodeId>) -> Option<String> {
        if self.survives_any_loss() != Some(true) {
            return None;
        }

        let is_unsafe = |zone: Option<&str>| {
            let mut after = self.change(None, replaces);
            let zone = zone.map(str::to_owned);
            after.0.push(ZonedMember { node: NodeId(0), zone, is_voter: true, is_healthy: true });
            after.survives_any_loss() != Some(true)
        };
        let zones: BTreeSet<Option<&str>> = self.voters().map(|voter| voter.zone.as_deref()).collect();
        let unsafe_zones: Vec<Option<&str>> = zones.into_iter().filter(|zone| is_unsafe(*zone)).collect();
        (!unsafe_zones.is_empty()).then(|| {
            let zones = describe(unsafe_zones);
            format!("if the new voter joins {zones}, the cluster no longer survives the loss of that zone")
        })
    }

    fn change(&self, promoted: Option<NodeId>, leaving: Option<NodeId>) -> Self {
        let mut after = self.clone();
        for member in &mut after.0 {
            member.is_voter =
                (member.is_voter || promoted == Some(member.node)) && leaving != Some(member.node);
        }
        after
    }

    fn list_needed(&self) -> Vec<Option<&str>> {
        let healthy = || self.voters().filter(|voter| voter.is_healthy).map(|voter| voter.zone.as_deref());
        let quorum = self.voters().count() / 2 + 1;
        let zones: BTreeSet<Option<&str>> = healthy().collect();
        zones.into_iter().filter(|zone| healthy().filter(|other| other != zone).count() < quorum).collect()
    }

    fn voters(&self) -> impl Iterator<Item = &ZonedMember> {
        self.0.iter().filter(|member| member.is_voter)
    }
}

fn describe(zones: Vec<Option<&str>>) -> String {
    let name = |zone: Option<&str>| {
        zone.map_or_else(|| "the nodes without a zone".to_owned(), |zone| format!("zone {zone}"))
    };
    zones.into_iter().map(name).collect::<Vec<_>>().join(" or ")
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Each letter is a voter in that zone; a capital one is down, and `-` has no zone. The nodes are 1 and on.
    fn zones(voters: &str) -> Zones {
        let members = (1..).zip(voters.chars()).map(|(node, letter)| ZonedMember {
            node: NodeId(node),
            zone: (letter != '-').then(|| letter.to_lowercase().to_string()),
            is_voter: true,
            is_healthy: !letter.is_uppercase(),
        });
        Zones(members.collect())
    }

    #[test]
    fn a_zone_is_needed_if_the_healthy_voters_outside_it_are_no_quorum() {
        for (voters, survives, needed) in [
            ("---", None, None),
            ("abc", Some(true), None),
            ("aabbc", Some(true), None),
            ("ab-", Some(true), None),
            ("a", Some(false), Some("zone a")),
            ("aab", Some(false), Some("zone a")),
            ("aabc", Some(false), Some("zone a")),
            ("aabb", Some(false), Some("zone a or zone b")),
            ("a--", Some(false), Some("the nodes without a zone")),
            ("abC", Some(false), Some("zone a or zone b")),
            ("Aabbc", Some(false), Some("zone b")),
            ("ABC", Some(false), None),
        ] {
            assert_eq!(zones(voters).survives_any_loss(), survives, "{voters}");
            assert_eq!(zones(voters).describe_needed().as_deref(), needed, "{voters}");
        }
    }

    #[test]
    fn only_a_change_that_gives_up_the_tolerance_warns() {
        let warns_of_removal =
            |voters, node| zones(voters).warn_of_change(None, Some(NodeId(node))).is_some();
        assert!(warns_of_removal("abc", 3) && warns_of_removal("aabbc", 5));
        assert!(!warns_of_removal("abcd", 4) && !warns_of_removal("---", 3));
        assert!(!warns_of_removal("aab", 3), "it was given up before");

        let mut with_learner = zones("abca");
        with_learner.0[3].is_voter = false;
        let warn = |leaving: Option<u64>| with_learner.warn_of_change(Some(NodeId(4)), leaving.map(NodeId));
        assert!(warn(None).unwrap().ends_with("the loss of zone a"));
        assert!(warn(Some(2)).is_some());
        assert_eq!(warn(Some(1)), None);
    }

    #[test]
    fn a_join_names_the_zones_to_avoid() {
        let avoided = |voters, replaces: Option<u64>| {
            let warning = zones(voters).warn_of_join(replaces.map(NodeId))?;
            Some(warning.strip_prefix("if the new voter joins ")?.split(',').next()?.to_owned())
        };
        assert_eq!(avoided("abc", None).unwrap(), "zone a or zone b or zone c");
        assert_eq!(avoided("abc", Some(1)).unwrap(), "zone b or zone c");
        assert_eq!(avoided("abcd", None), None);
        assert_eq!(avoided("aab", None), None);
    }
}
