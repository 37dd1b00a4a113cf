//! Finds the activations whose users are no longer eligible.
//!
//! # Why each group has a row of flags
//! A walk for each activation could read 10,000 nestings 1,000 times. This one reads each group once.

use std::collections::btree_map::Entry;
use std::collections::{BTreeMap, BTreeSet};

use super::AccessRequest;
use super::eligibility::{is_enabled, list_standing_groups};
use crate::group::nested;
use crate::rows::tables;
use crate::{Context, GroupId, Rejection};

struct EligibilityFlags {
    /// Ordered by ID.
    activated: Vec<GroupId>,
    /// For which of those the members of a group are eligible. Missing flags at the end are false.
    by_group: BTreeMap<GroupId, Vec<bool>>,
}

pub(super) fn select_ineligible(
    context: &Context<'_>,
    activations: Vec<AccessRequest>,
) -> Result<Vec<AccessRequest>, Rejection> {
    let activated: BTreeSet<_> = activations.iter().map(|one| one.reference.group).collect();
    let mut flags = EligibilityFlags { activated: Vec::from_iter(activated), by_group: BTreeMap::new() };

    let mut ineligible = Vec::new();
    for activation in activations {
        let of = activation.reference;
        let own = list_standing_groups(context.rows, context.account, of.user)?;
        flags.read(context, &own)?;

        if !is_enabled(context.rows, context.account, of.user)? || !flags.admits(&own, of.group) {
            ineligible.push(activation);
        }
    }
    Ok(ineligible)
}

impl EligibilityFlags {
    /// Depth first: a group is on the stack a second time, with its parents, until those are complete.
    fn read(&mut self, context: &Context<'_>, groups: &[GroupId]) -> Result<(), Rejection> {
        let (rows, account) = (&*context.rows, context.account);
        let mut stack: Vec<(GroupId, Option<Vec<GroupId>>)> = groups.iter().map(|one| (*one, None)).collect();

        while let Some((group, parents)) = stack.pop() {
            if let Some(parents) = parents {
                let targets = nested::neighbors(&tables::ELIGIBLE_GROUP, rows, account, group)?;
                let flags = self.combine(&targets, &parents);
                self.by_group.insert(group, flags);
            } else if let Entry::Vacant(entry) = self.by_group.entry(group) {
                entry.insert(Vec::new());
                let parents = nested::parents_of(rows, account, group)?;
                stack.push((group, Some(parents.clone())));
                stack.extend(parents.into_iter().map(|one| (one, None)));
            }
        }
        Ok(())
    }

    fn combine(&self, targets: &[GroupId], parents: &[GroupId]) -> Vec<bool> {
        let mut flags: Vec<bool> = Vec::new();
        for position in targets.iter().filter_map(|one| self.activated.binary_search(one).ok()) {
            // The targets are ordered by ID too.
            flags.resize(position, false);
            flags.push(true);
        }

        for inherited in parents.iter().filter_map(|one| self.by_group.get(one)) {
            flags.resize(flags.len().max(inherited.len()), false);
            for (own, other) in flags.iter_mut().zip(inherited) {
                *own |= *other;
            }
        }
        flags
    }

    fn admits(&self, own: &[GroupId], activated: GroupId) -> bool {
        let Ok(position) = self.activated.binary_search(&activated) else { return false };
        own.iter().filter_map(|one| self.by_group.get(one)).any(|flags| flags.get(position) == Some(&true))
    }
}
