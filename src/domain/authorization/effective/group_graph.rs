//! The groups of one user and the nestings between them, read once. A walk from each of the user's own groups would hold their
//! product with the nestings.

use std::collections::btree_map::Entry;
use std::collections::{BTreeMap, BTreeSet};

use crate::access_request::eligibility::Activatable;
use crate::group::groups_of;
use crate::group::nested::{self, Reached};
use crate::{AccountId, GroupId, Principal, Read, Rejection};

pub(super) struct GroupGraph {
    pub(super) reached: Reached,
    pub(super) own: BTreeSet<GroupId>,
    /// Chains start at these too. Empty unless eligibility was asked for.
    pub(super) activatable: Activatable,
    /// Only the groups that the user is in.
    children: BTreeMap<GroupId, Vec<GroupId>>,
}

impl GroupGraph {
    pub(super) fn read(
        rows: &dyn Read,
        account: AccountId,
        member: &Principal,
        activatable: Activatable,
    ) -> Result<Self, Rejection> {
        let own = groups_of(rows, account, member)?;
        let mut children: BTreeMap<_, Vec<_>> = BTreeMap::new();
        let reached = nested::walk(own.iter().copied().chain(activatable.ids()).collect(), |group| {
            let parents = nested::parents_of(rows, account, group)?;
            for parent in &parents {
                children.entry(*parent).or_default().push(group);
            }
            Ok(parents)
        })?;
        Ok(Self { reached, own: own.into_iter().collect(), activatable, children })
    }

    /// For each own group inside `outer`, in the order of their IDs: a shortest chain from it to `outer`, with both ends.
    pub(super) fn list_chains(&self, outer: GroupId) -> impl Iterator<Item = Vec<GroupId>> + use<> {
        let mut next_outwards = BTreeMap::from([(outer, None)]);
        let mut level = vec![outer];
        while !level.is_empty() {
            // Among equally short chains, the lowest IDs win.
            level.sort_unstable();
            for parent in std::mem::take(&mut level) {
                for child in self.children.get(&parent).into_iter().flatten() {
                    if let Entry::Vacant(entry) = next_outwards.entry(*child) {
                        entry.insert(Some(parent));
                        level.push(*child);
                    }
                }
            }
        }

        let starts: Vec<_> = next_outwards
            .keys()
            .copied()
            .filter(|group| self.own.contains(group) || self.activatable.contains(*group))
            .collect();
        starts.into_iter().map(move |start| {
            std::iter::successors(Some(start), |group| next_outwards.get(group).copied().flatten()).collect()
        })
    }
}
