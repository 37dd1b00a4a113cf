//! Converts between the read leases of the cluster and those of the domain, which do not know each other.

use conclave_cluster::{LeaseChange, LeaseHolder, LeaseRoster, NodeId};

use crate::domain::lease::{self, Holder, LeaseCommand};
use crate::domain::node::NodeNumber;
use crate::domain::{AccountId, Action, Actor, Command, Origin, Read};

pub(super) fn read_roster(rows: &dyn Read) -> Option<LeaseRoster> {
    let stored = lease::roster(rows).ok()?;
    let holders = stored
        .holders
        .into_iter()
        .map(|(node, Holder { length_ms, left_in })| (NodeId(node.0), LeaseHolder { length_ms, left_in }));
    Some(LeaseRoster { length_ms: stored.length_ms, holders: holders.collect() })
}

pub(super) fn command_for(change: LeaseChange) -> Command {
    let action = Action::Lease(match change {
        LeaseChange::Enter(node) => LeaseCommand::Enter { node: NodeNumber(node.0) },
        LeaseChange::Leave(node) => LeaseCommand::Leave { node: NodeNumber(node.0) },
        LeaseChange::Drop { node, left_in } => LeaseCommand::Drop { node: NodeNumber(node.0), left_in },
    });
    Command {
        account: AccountId::CLUSTER,
        by: Actor::System,
        origin: Origin::default(),
        expect: Vec::new(),
        action,
    }
}

#[cfg(test)]
mod tests {
    use conclave_cluster::Machine;
    use conclave_cluster::state::State;

    use super::*;
    use crate::domain::level::LEVEL;
    use crate::replica::Rules;
    use crate::replica::testing::apply;

    /// The simulation proves the cluster's transitions, and nodes run those of the domain.
    #[test]
    fn the_domain_changes_the_roster_as_the_cluster_does() {
        let mut state = State::default();
        let mut expected = LeaseRoster::default();
        let mut random = 1_u64;
        apply(&mut state, AccountId::CLUSTER, Action::RaiseLevel { to: LEVEL });

        for _ in 0..1_000 {
            random = random * 48_271 % 2_147_483_647;
            let node = NodeId(random / 8 % 3);
            let revision = state.revision() + 1;
            let left_in = expected.holders.get(&node).and_then(|holder| holder.left_in).unwrap_or_default();
            let change = match random % 8 {
                0 => None,
                1 => Some(LeaseChange::Leave(node)),
                2 => Some(LeaseChange::Drop { node, left_in: left_in + 1 }),
                3 | 4 => Some(LeaseChange::Drop { node, left_in }),
                _ => Some(LeaseChange::Enter(node)),
            };

            let (is_changed, action) = if let Some(change) = change {
                assert!(Rules.frees_space(&Rules.encode_lease_change(change).unwrap()));
                (expected.apply(change, revision), command_for(change).action)
            } else {
                let length_ms = [None, Some(500), Some(1_000)][usize::try_from(node.0).unwrap()];
                (
                    expected.set_length(length_ms, revision),
                    Action::Lease(LeaseCommand::SetLength { length_ms }),
                )
            };
            apply(&mut state, AccountId::CLUSTER, action);

            let view = state.view();
            assert_eq!(Rules.lease_roster(&view).as_ref(), Some(&expected));
            assert_eq!(Rules.waiting_revision(&view) == revision, is_changed && !expected.holders.is_empty());
        }
    }
}
