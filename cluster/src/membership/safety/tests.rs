//! Tests the rules by example, and against every combination of failed voters.

use proptest::prelude::*;

use super::*;

/// `1 2! 3? l4 l5~ x6 7#`: node 1 leads; 2 is silent, 3 does not keep up, 4 is a learner that has caught up, 5 one that
/// has not, 6 was removed, 7 has a stalled disk.
fn situation(text: &str) -> Situation {
    let mut situation = Situation {
        leader: NodeId(1),
        members: BTreeMap::new(),
        gone: BTreeSet::new(),
        heartbeat_timeout: Duration::from_secs(1),
    };
    for word in text.split_whitespace() {
        let digits: String = word.chars().filter(char::is_ascii_digit).collect();
        let node = NodeId(digits.parse().unwrap());
        if word.starts_with('x') {
            situation.gone.insert(node);
        }
        let silence = Duration::from_millis(if word.ends_with('!') { 12_345 } else { 40 });
        let lag = if word.ends_with('?') {
            5_000
        } else if word.ends_with('~') {
            500
        } else {
            3
        };
        let is_voter = !word.starts_with('l');
        let mut conditions = Conditions::default();
        conditions.set(Condition::DiskStalled, word.ends_with('#'));
        let standing =
            Standing { is_voter, silence: Some(silence), lag: Some(lag), conditions, leader_priority: 50 };
        situation.members.insert(node, standing);
    }
    situation
}

fn change(text: &str) -> MembershipChange {
    let (verb, node) = text.split_once(' ').unwrap();
    let node = NodeId(node.parse().unwrap());
    match verb {
        "promote" => MembershipChange::Promote(node),
        "demote" => MembershipChange::Demote(node),
        "remove" => MembershipChange::Remove(node),
        _ => panic!("{verb}"),
    }
}

fn told(members: &str, wanted: &str) -> String {
    match situation(members).check(change(wanted)) {
        Ok(ResultingMembership { voters, tolerance }) => {
            format!("{}; can lose {tolerance}", list(voters.into_iter()))
        }
        Err(reason) => reason,
    }
}

#[test]
fn what_is_granted() {
    let table = [
        ("1 l2", "promote 2", "1, 2; can lose 0"),
        ("1 2 l3", "promote 3", "1, 2, 3; can lose 1"),
        ("1 2 3 4 l5", "promote 5", "1, 2, 3, 4, 5; can lose 2"),
        // The change is already in effect.
        ("1 2 3", "promote 2", "1, 2, 3; can lose 1"),
        ("1 2 3 l4", "demote 4", "1, 2, 3; can lose 1"),
        ("1 2 3", "remove 7", "1, 2, 3; can lose 1"),
        ("1 2 3 l4!", "remove 4", "1, 2, 3; can lose 1"),
        // A learner beside a failed voter, before or after that is removed.
        ("1 2 3! l4", "promote 4", "1, 2, 3, 4; can lose 0"),
        ("1 2 3! 4", "remove 3", "1, 2, 4; can lose 1"),
        ("1 2 3! l4", "remove 3", "1, 2; can lose 0"),
        ("1 2 3! l4", "demote 3", "1, 2; can lose 0"),
        // A stalled disk counts as a failure, also that of the leader.
        ("1 2 3# l4", "promote 4", "1, 2, 3, 4; can lose 0"),
        ("1# 2 3 l4", "remove 4", "1, 2, 3; can lose 0"),
        // Removing voters until one is left.
        ("1 2 3 4 5", "remove 5", "1, 2, 3, 4; can lose 1"),
        ("1 2 3 4", "remove 4", "1, 2, 3; can lose 1"),
        ("1 2 3", "remove 3", "1, 2; can lose 0"),
        ("1 2", "remove 2", "1; can lose 0"),
        // The leader can be changed too: it hands over first.
        ("1 2 3", "remove 1", "2, 3; can lose 0"),
        ("1 2 3", "demote 1", "2, 3; can lose 0"),
        // Some voters are down, and one voter is removed.
        ("1 2 3 4! 5!", "remove 5", "1, 2, 3, 4; can lose 0"),
        ("1 2 3 4 5!", "remove 5", "1, 2, 3, 4; can lose 1"),
        ("1 2 3 4? 5!", "remove 4", "1, 2, 3, 5; can lose 0"),
        ("1 2 3 4 5 6!", "remove 5", "1, 2, 3, 4, 6; can lose 1"),
    ];
    for (members, wanted, expected) in table {
        assert_eq!(told(members, wanted), expected, "{wanted} of {members}");
    }
}

#[test]
fn what_is_refused_and_why() {
    let table = [
        (
            "1",
            "remove 1",
            "node 1 is the last voter, and the cluster cannot exist without one. Add another node first",
        ),
        (
            "1 l2",
            "demote 1",
            "node 1 is the last voter, and the cluster cannot exist without one. Add another node first",
        ),
        (
            "1 2 3!",
            "remove 2",
            "the voters would be 1, 3, the quorum is 2, and node 3 has not responded for 12 s. Bring those nodes \
             back first, or remove the ones that are permanently lost",
        ),
        (
            "1 2!",
            "remove 1",
            "the voters would be 2, the quorum is 1, and node 2 has not responded for 12 s. Bring those nodes \
             back first, or remove the ones that are permanently lost",
        ),
        (
            "1 2 3 4!",
            "remove 3",
            "node 3 is healthy, and node 4 has not responded for 12 s: without node 3 the cluster could not \
             tolerate another failure. First remove the failed nodes, or bring them back",
        ),
        (
            "1 2 3 4 5?",
            "demote 3",
            "node 3 is healthy, and node 5 is 5000 log entries behind: without node 3 the cluster could not \
             tolerate another failure. First remove the failed nodes, or bring them back",
        ),
        (
            "1 2 x3",
            "remove 2",
            "the voters would be 1, 3, the quorum is 2, and node 3 is marked for removal. Bring those nodes back \
             first, or remove the ones that are permanently lost",
        ),
        ("1 2 3", "promote 7", "node 7 is not a member; the members are 1, 2, 3"),
        ("1 2 3", "demote 7", "node 7 is not a member; the members are 1, 2, 3"),
        (
            "1 2 3 l4!",
            "promote 4",
            "node 4 has not responded for 12 s: as a voter it would delay commits. Make sure that it is running \
             and has caught up, then try again",
        ),
        (
            "1 2 3 l4~",
            "promote 4",
            "node 4 is 500 log entries behind: as a voter it would delay commits. Make sure that it is running \
             and has caught up, then try again",
        ),
        (
            "1 2! 3! l4",
            "promote 4",
            "the voters would be 1, 2, 3, 4, the quorum is 3, and node 2 has not responded for 12 s, node 3 has \
             not responded for 12 s. Bring those nodes back first, or remove the ones that are permanently lost",
        ),
    ];
    for (members, wanted, expected) in table {
        assert_eq!(told(members, wanted), expected, "{wanted} of {members}");
    }
    let mut given_up = situation("1 2 3 l4");
    given_up.gone.insert(NodeId(4));
    let refusal = given_up.check(change("promote 4")).unwrap_err();
    assert!(refusal.contains("never reused"), "{refusal}");
    let mut unheard = situation("1 2 l3");
    unheard.members.insert(
        NodeId(3),
        Standing { is_voter: false, silence: None, lag: None, ..unheard.members[&NodeId(1)] },
    );
    let refusal = unheard.check(change("promote 3")).unwrap_err();
    assert!(refusal.starts_with("node 3 has not responded to node 1, the leader"), "{refusal}");
}

/// Whether `voters` have a majority while only `working` work.
fn decide(voters: &BTreeSet<NodeId>, working: &BTreeSet<NodeId>) -> bool {
    voters.intersection(working).count() * 2 > voters.len()
}

/// Every subset of `nodes` with `size` elements.
fn subsets(nodes: &[NodeId], size: usize) -> Vec<BTreeSet<NodeId>> {
    (0_u32..1 << nodes.len())
        .filter(|bits| usize::try_from(bits.count_ones()).unwrap() == size)
        .map(|bits| (0..nodes.len()).filter(|n| bits >> n & 1 == 1).map(|n| nodes[n]).collect())
        .collect()
}

/// How many voters may fail, whichever they are: found by trying all combinations.
fn survives(voters: &BTreeSet<NodeId>, working: &BTreeSet<NodeId>) -> Option<usize> {
    let alive: Vec<NodeId> = voters.intersection(working).copied().collect();
    let lives = |failed: &BTreeSet<NodeId>| decide(voters, &working.difference(failed).copied().collect());
    (0..=alive.len()).take_while(|lost| subsets(&alive, *lost).iter().all(lives)).last()
}

proptest! {
    #![proptest_config(ProptestConfig { cases: 4_000, ..ProptestConfig::default() })]

    #[test]
    fn a_check_never_ends_in_a_cluster_that_stands_still(
        kinds in proptest::collection::vec((any::<bool>(), 0..4_u8), 1..7),
        about in 1..8_u64,
        verb in 0..3_u8,
    ) {
        let words = kinds.iter().enumerate().map(|(n, (is_voter, state))| {
            let is_voter = *is_voter || n == 0;
            let mark = if n == 0 { "" } else { ["", "!", "?", "~"][usize::from(*state)] };
            format!("{}{}{mark}", if is_voter { "" } else { "l" }, n + 1)
        });
        let text = words.collect::<Vec<_>>().join(" ");
        let before = situation(&text);
        let node = NodeId(about);
        let change = match verb {
            0 => MembershipChange::Promote(node),
            1 => MembershipChange::Demote(node),
            _ => MembershipChange::Remove(node),
        };
        let working: BTreeSet<NodeId> =
            before.members.keys().copied().filter(|node| before.is_healthy(*node)).collect();
        let voters = before.voters();
        let mut wanted = voters.clone();
        match change {
            MembershipChange::Promote(node) => wanted.insert(node),
            MembershipChange::Demote(node) | MembershipChange::Remove(node) => wanted.remove(&node),
        };
        let down: Vec<NodeId> = wanted.difference(&working).copied().collect();
        if let Ok(after) = before.check(change) {
            prop_assert_eq!(&after.voters, &wanted);
            if wanted == voters {
                return Ok(());
            }
            prop_assert!(decide(&wanted, &working), "{} {:?}", text, change);
            prop_assert_eq!(Some(after.tolerance), survives(&wanted, &working));
            if working.contains(&node) && !wanted.contains(&node) && !down.is_empty() {
                prop_assert!(after.tolerance > 0, "{} {:?}", text, change);
            }
            return Ok(());
        }
        let is_member = before.members.contains_key(&node);
        let is_unfit = matches!(change, MembershipChange::Promote(_)) && !before.has_caught_up(node);
        let hangs = survives(&wanted, &working) == Some(0) && !down.is_empty() && working.contains(&node);
        prop_assert!(!is_member || is_unfit || !decide(&wanted, &working) || hangs, "{} {:?}", text, change);
        // A voter that does not work may be removed at any time, while the others have a majority.
        let is_dead_weight = voters.contains(&node) && !working.contains(&node);
        if decide(&voters, &working) && is_dead_weight {
            prop_assert!(matches!(change, MembershipChange::Promote(_)), "{} {:?}", text, change);
        }
    }
}
