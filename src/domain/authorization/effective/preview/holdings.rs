//! The groups and roles that a principal has on one side of a change.

use std::cell::OnceCell;
use std::collections::{BTreeMap, BTreeSet};

use super::Way;
use crate::binding::{Grantee, Target};
use crate::group::nested::{self, Reached};
use crate::openid::access::Match;
use crate::{AccountId, GroupId, Principal, Read, Rejection, RoleName, Timestamp, effective};

/// A role on `*`, on a type or on a resource.
pub(super) type BoundRole = (Target, RoleName);

pub(super) struct Holdings {
    pub(super) groups: Reached,
    /// Each role, with those who have its bindings: the principal first, then its groups.
    pub(super) roles: BTreeMap<BoundRole, Vec<Grantee>>,
    /// For each group, the principal's own group that leads to it.
    starts: OnceCell<BTreeMap<GroupId, GroupId>>,
}

impl Holdings {
    pub(super) fn read(
        rows: &dyn Read,
        account: AccountId,
        principal: &Principal,
        now: Timestamp,
    ) -> Result<Self, Rejection> {
        let mut roles: BTreeMap<_, Vec<_>> = BTreeMap::new();
        for grant in effective::grants_of(rows, account, principal, usize::MAX)? {
            let key = grant.binding.key;
            if !grant.binding.validity.has_expired(now) {
                roles.entry((key.on, key.role)).or_default().push(key.grantee);
            }
        }
        Ok(Self { groups: nested::all_groups_of(rows, account, principal)?, roles, starts: OnceCell::new() })
    }

    /// The way to a role that the principal has.
    pub(super) fn way_to(&self, role: &BoundRole) -> Option<Way> {
        Some(match self.roles.get(role)?.first()? {
            Grantee::Principal(_) => Way::Direct,
            Grantee::Group(group) => self.way_into(*group),
        })
    }

    /// The way to an application whose rule has this entry.
    pub(super) fn way_by(&self, entry: Match) -> Way {
        match entry {
            Match::Everyone => Way::Everyone,
            Match::User(_) => Way::Direct,
            Match::Group(group) => self.way_into(group),
            Match::Role(role) => Way::Role(role),
        }
    }

    pub(super) fn way_into(&self, group: GroupId) -> Way {
        let starts = self.starts.get_or_init(|| self.groups.map_starts());
        Way::Group(starts.get(&group).copied().unwrap_or(group))
    }

    /// The types and resources on which the principal has a role.
    pub(super) fn targets(&self) -> BTreeSet<&Target> {
        self.roles.keys().map(|(on, _)| on).filter(|on| !on.is_all()).collect()
    }
}
