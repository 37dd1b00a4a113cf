//! Delays a change of the voters while nodes still copy files: a node cannot be removed while others need its files, and
//! cannot vote while that would promise a fault tolerance which the files do not have.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::atomic::Ordering;
use std::time::Duration;

use conclave_cluster::{NodeId, Unavailable};
use serde::{Deserialize, Serialize};
use tokio::time::Instant;

use super::known::{Key, key};
use super::{ANSWER, App, Failure};
use crate::app::nodes::messages::{NodeRequest, NodeResponse};
use crate::domain::AccountId;
use crate::domain::audit::{Chain, Trail};
use crate::domain::level::HISTORY;
use crate::replica::Consistency;

/// A range of consecutive blocks that a node lacks.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct LackedBlocks {
    pub account: AccountId,
    pub trail: Trail,
    /// The numbers of the first and the last block.
    pub first: u64,
    pub last: u64,
}

/// The blocks that a node says it lacks, in order; `None` from a node that does not know.
type Said = Option<Vec<LackedBlocks>>;

/// A block of a trail.
type Place = (Key, u64);

impl LackedBlocks {
    pub(super) fn key(&self) -> Key {
        key(Chain { account: self.account, trail: self.trail })
    }
}

impl App {
    /// The blocks that this node lacks, according to its last check. With `anew`, or without a check so far, it checks by the
    /// latest rows. `None` if it cannot tell in time.
    pub(in crate::app) async fn lacked_blocks(&self, anew: bool, deadline: Instant) -> Said {
        let has_looked = || self.trails.is_complete.load(Ordering::Relaxed);
        if anew || !has_looked() {
            self.view(Consistency::Linearizable, deadline).await.ok()?;
            if !self.has_history() {
                return None;
            }
            // The next round finds the expired files again, so the result is not needed here.
            self.look_at_files().await.ok()?;
            self.trails.has_looked.notify_one();
        }
        has_looked().then(|| self.trails.lacked()).filter(|ranges| ranges.len() <= MAX_RANGES)
    }

    async fn lacked_by(&self, nodes: Vec<NodeId>, anew: bool, deadline: Instant) -> BTreeMap<u64, Said> {
        let mut all = BTreeMap::new();
        for (node, answer) in self.ask_nodes(nodes, &NodeRequest::LackedBlocks { anew }, deadline).await {
            // Any response shows that the node is available.
            let said = if let NodeResponse::LackedBlocks(said) = answer { said } else { None };
            all.insert(node.0, said);
        }
        all
    }

    /// Refuses the removal of a node that has a block which no majority of the remaining voters has. `joining` is a node that
    /// is about to vote. A silent node that `may_return` is assumed to have all blocks.
    pub(in crate::app) async fn must_not_take_files(
        &self,
        leaving: u64,
        joining: Option<u64>,
        may_return: bool,
        deadline: Instant,
    ) -> Result<(), Failure> {
        if self.level()? < HISTORY {
            return Ok(());
        }
        if self.voters().contains(&NodeId(leaving)) {
            self.check_no_archive_is_restored(deadline).await?;
        }

        // A node that responds to Raft is available, however slowly it responds here.
        let members = self.cluster.status().members;
        let is_there = members.iter().any(|one| one.node.0 == leaving && one.is_healthy == Some(true));
        let may_return = may_return || is_there;
        let voters = self.voters();
        let voters = voters.iter().map(|node| node.0).chain(joining);
        let staying: BTreeSet<u64> = voters.filter(|node| *node != leaving).collect();

        match self.find_lacking_node(|said| in_need(leaving, may_return, &staying, said), deadline).await? {
            None => Ok(()),
            Some(other) => Err(Failure::Endangers(format!(
                "node {leaving} has archived audit records that node {other} still lacks; try again when \
                 `conclave node members` no longer reports that it is copying files"
            ))),
        }
    }

    /// Refuses the promotion of a node that lacks a block of which the voters would have too few copies.
    pub(in crate::app) async fn check_copies_for_promotion(
        &self,
        joining: u64,
        deadline: Instant,
    ) -> Result<(), Failure> {
        if self.level()? < HISTORY {
            return Ok(());
        }
        self.check_no_archive_is_restored(deadline).await?;

        let members = self.cluster.status().members;
        let voters = members.iter().filter(|member| member.is_voter);
        let copies = count_required_copies(voters.clone().count() + 1);
        let available = voters.filter(|member| member.is_healthy != Some(false));
        let available: BTreeSet<u64> = available.map(|member| member.node.0).collect();

        let find = |said: &BTreeMap<u64, Said>| {
            must_copy_first(joining, &available, copies, said).then_some(joining)
        };
        match self.find_lacking_node(find, deadline).await? {
            None => Ok(()),
            Some(node) => Err(Failure::Endangers(format!(
                "node {node} still lacks archived audit records that too few voters have; try again when \
                 `conclave node members` no longer reports that it is copying files"
            ))),
        }
    }

    /// Asks all members which blocks they lack, and returns the node that `find` finds by their responses.
    async fn find_lacking_node(
        &self,
        find: impl Fn(&BTreeMap<u64, Said>) -> Option<u64>,
        deadline: Instant,
    ) -> Result<Option<u64>, Failure> {
        let members = self.cluster.status().members.iter().map(|member| member.node).collect();
        let limit = |time: Duration| deadline.min(Instant::now() + time + self.cluster.network_delay());
        let known = self.lacked_by(members, false, limit(ANSWER)).await;
        let mut lacking = find(&known);
        if lacking.is_none() {
            // More blocks may be missing since the last check. A new check costs the nodes some work, so it comes second.
            let there = known.keys().copied().map(NodeId).collect();
            let mut said: BTreeMap<u64, Said> = known.into_keys().map(|node| (node, None)).collect();
            said.extend(self.lacked_by(there, true, limit(LOOK_TIMEOUT)).await);
            lacking = find(&said);
        }

        if Instant::now() >= deadline {
            // The nodes had too little time, so their silence says nothing.
            return Err(Unavailable::Timeout { outcome_unknown: false }.into());
        }
        Ok(lacking)
    }
}

/// One copy more than the voters that may fail. The second voter needs its copy too, or the third would wait for it, and
/// meanwhile the loss of either node would stop the cluster.
fn count_required_copies(voters: usize) -> usize {
    voters.div_ceil(2).max(2)
}

/// Whether the joining node lacks a block that it can get from an available voter, and that fewer than `copies` of these have.
fn must_copy_first(
    joining: u64,
    available: &BTreeSet<u64>,
    copies: usize,
    said: &BTreeMap<u64, Said>,
) -> bool {
    // As for a removal, a node that does not say what it lacks has everything that others need, and counts as no copy.
    let lacked_by = |node: &u64| said.get(node).and_then(Option::as_deref);
    let lacks = |node: &u64, block: Place| lacked_by(node).is_none_or(|lacked| is_in(lacked, block));
    let may_have = |node: &u64, block: Place| lacked_by(node).is_none_or(|lacked| !is_in(lacked, block));
    let is_needed = |block: Place| {
        let have = available.iter().filter(|node| !lacks(node, block)).count();
        lacks(&joining, block) && have < copies && available.iter().any(|node| may_have(node, block))
    };

    // Within a trail, this changes only where a range begins or ends.
    let ranges = available.iter().chain([&joining]).filter_map(lacked_by).flatten();
    let edges = ranges
        .flat_map(|range| [range.first, range.last.saturating_add(1)].map(|number| (range.key(), number)));
    edges.chain([ANY]).any(is_needed)
}

/// A remaining node that lacks a block which the leaving node could still provide, while no majority of the remaining nodes has
/// it. `said` contains the responses.
fn in_need(
    leaving: u64,
    may_return: bool,
    staying: &BTreeSet<u64>,
    said: &BTreeMap<u64, Said>,
) -> Option<u64> {
    let giver = match said.get(&leaving) {
        Some(said) => said.as_deref(),
        // The node may be starting, with its files.
        None if may_return => None,
        // A node that is gone provides nothing.
        None => return None,
    };
    // For a node that does not say what it lacks, the worst is assumed: it has everything that others need, and nothing that it
    // needs itself.
    let lacked_by = |node: &u64| said.get(node).and_then(Option::as_deref);
    let lacks = |node: &u64, block: Place| lacked_by(node).is_none_or(|lacked| is_in(lacked, block));
    let is_needed = |block: &Place| {
        let have = staying.iter().filter(|node| !lacks(node, *block)).count();
        have <= staying.len() / 2 && giver.is_none_or(|lacked| !is_in(lacked, *block))
    };
    // Within a trail, this changes only at a block where a remaining node begins to lack some, or after a range that the
    // leaving node lacks.
    let begins = staying.iter().filter_map(lacked_by).flatten().map(|range| (range.key(), range.first));
    let ends = giver.into_iter().flatten().map(|range| (range.key(), range.last.saturating_add(1)));
    let needed = begins.chain(ends).chain([ANY]).find(is_needed)?;
    staying.iter().copied().find(|node| lacks(node, needed))
}

/// Whether a block is in one of these ranges, which are in order.
fn is_in(ranges: &[LackedBlocks], (key, number): Place) -> bool {
    let begun = ranges.partition_point(|range| (range.key(), range.first) <= (key, number));
    let last = ranges.get(..begun).and_then(<[_]>::last);
    last.is_some_and(|range| range.key() == key && number <= range.last)
}

/// Stands for the blocks that no reporting node lacks.
const ANY: Place = ((AccountId::CLUSTER, false), u64::MAX);
/// The time for members to check all their trails.
const LOOK_TIMEOUT: Duration = Duration::from_secs(3);
/// A node that lacks more ranges does not report them, because a response has to fit into a message.
const MAX_RANGES: usize = 200_000;

#[cfg(test)]
mod tests {
    use super::*;

    fn needs(leaving: u64, staying: &[u64], nodes: [&str; 4]) -> Option<u64> {
        needs_if(false, leaving, staying, nodes)
    }

    fn needs_if(may_return: bool, leaving: u64, staying: &[u64], nodes: [&str; 4]) -> Option<u64> {
        in_need(leaving, may_return, &staying.iter().copied().collect(), &parse_responses(nodes))
    }

    /// Whether node 4 must copy files before it votes beside these available voters.
    fn waits(available: &[u64], copies: usize, nodes: [&str; 4]) -> bool {
        must_copy_first(4, &available.iter().copied().collect(), copies, &parse_responses(nodes))
    }

    /// Nodes 1 to 4 lack these blocks, as in `2-5 7`; `-` is a node that does not respond, `?` one that does not know.
    fn parse_responses(nodes: [&str; 4]) -> BTreeMap<u64, Said> {
        let range = |text: &str| {
            let (first, last) = text.split_once('-').unwrap_or((text, text));
            let (first, last) = (first.parse().unwrap(), last.parse().unwrap());
            LackedBlocks { account: AccountId::DEFAULT, trail: Trail::Acts, first, last }
        };
        let lacked = |text: &str| (text != "?").then(|| text.split_whitespace().map(range).collect());
        let answers = (1..).zip(nodes).filter(|(_, text)| *text != "-");
        answers.map(|(node, text)| (node, lacked(text))).collect()
    }

    #[test]
    fn files_outlive_as_many_voters_as_may_fail() {
        assert_eq!([2, 3, 4, 5, 6, 7].map(count_required_copies), [2, 2, 2, 3, 3, 4]);
    }

    #[test]
    fn a_node_votes_only_when_enough_voters_have_each_block() {
        assert!(!waits(&[1], 2, ["", "-", "-", ""]));
        assert!(waits(&[1], 2, ["", "", "", "3"]), "learners do not count");
        assert!(!waits(&[1, 2], 2, ["", "", "-", "0-6"]), "it can copy them as a voter");
        assert!(waits(&[1, 2], 2, ["", "4-9", "-", "0-6"]));
        assert!(!waits(&[1, 2], 2, ["", "7-9", "-", "0-6"]), "waiting would add no copy of these");
        assert!(waits(&[1, 2, 3], 3, ["", "", "6", "0-6"]));
    }

    #[test]
    fn a_block_that_no_voter_can_provide_stops_no_promotion() {
        assert!(!waits(&[1], 2, ["2-8", "-", "-", "2-8"]));
        assert!(waits(&[1], 2, ["2-7", "-", "-", "2-8"]));
        assert!(waits(&[1, 2], 2, ["2-8", "2-7", "-", "2-8"]));
    }

    #[test]
    fn a_promotion_assumes_the_worst_of_nodes_that_do_not_report() {
        for silence in ["?", "-"] {
            assert!(waits(&[1], 2, ["", "-", "-", silence]));
            assert!(waits(&[1], 2, [silence, "-", "-", "3"]));
            assert!(waits(&[1, 2], 2, ["", silence, "-", "3"]));
            assert!(!waits(&[1], 2, [silence, "-", "-", ""]));
            assert!(!waits(&[1, 2], 2, ["", "", "-", silence]));
        }
    }

    #[test]
    fn a_node_stays_while_a_majority_of_the_others_lacks_what_it_has() {
        assert_eq!(needs(1, &[2, 3], ["", "", "", "-"]), None);
        assert_eq!(needs(1, &[2, 3], ["", "", "0-6", "-"]), Some(3), "one of two is no majority");
        assert_eq!(needs(1, &[2, 3], ["", "", "?", "-"]), Some(3));
        assert_eq!(needs(1, &[2, 3, 4], ["", "", "", "0-6"]), None);
        assert_eq!(needs(1, &[2, 3, 4], ["", "", "-", "0-6"]), Some(3));
        assert_eq!(needs(1, &[2, 3], ["?", "7", "7", "-"]), Some(2));
        // A block that is lost everywhere stops no removal, and neither does a dead node.
        assert_eq!(needs(1, &[2, 3], ["2-8", "2-8", "2-8", "-"]), None);
        assert_eq!(needs(4, &[1, 2, 3], ["", "7", "7", "-"]), None);
        assert_eq!(needs(1, &[], ["", "-", "-", "-"]), None);
    }

    #[test]
    fn what_counts_is_which_blocks_are_lacking_and_not_how_many() {
        // Node 1 lacks more than each of the others, and has what they need.
        assert_eq!(needs(1, &[2, 3], ["0-5", "", "7", "-"]), Some(3));
        assert_eq!(needs(1, &[2, 3], ["0-5 7", "", "2-5 7", "-"]), None);
        assert_eq!(needs(1, &[2, 3], ["0-5", "", "2-6", "-"]), Some(3), "only that one");
        // Each node lacks some blocks, but a majority has every block.
        assert_eq!(needs(1, &[2, 3, 4], ["", "0", "1 3", "2 4-9"]), None);
        assert_eq!(needs(1, &[2, 3, 4], ["", "0", "1 3-4", "2 4-9"]), Some(3));
    }

    #[test]
    fn one_that_is_silent_for_a_moment_may_still_have_files() {
        assert_eq!(needs_if(true, 4, &[1, 2, 3], ["", "7", "7", "-"]), Some(2));
        assert_eq!(needs_if(true, 4, &[1, 2, 3], ["", "", "7", "-"]), None);
        assert_eq!(needs_if(true, 4, &[1, 2, 3], ["", "7", "7", "7-9"]), None, "it lacks it as well");
    }
}
