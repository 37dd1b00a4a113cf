//! What colluding principals have together, and what they may gain from that.

use std::collections::BTreeSet;

use crate::access_request::{Eligible, settings};
use crate::authority::permission;
use crate::binding::{self, Filter, Grantee, Target};
use crate::delegation::{self, Managed, Manages};
use crate::group::nested;
use crate::testing::MemoryRows;
use crate::{AccountId, GroupId, Permission, Principal, RoleName, effective, role};

#[derive(Debug, Default)]
pub(super) struct Holdings {
    /// Each permission with the target on which it applies.
    permissions: BTreeSet<(Permission, Target)>,
    roles: BTreeSet<(RoleName, Target)>,
    groups: BTreeSet<GroupId>,
    managed: Managed,
    /// What the managed roles and groups give: a manager can obtain it.
    obtainable: Obtainable,
}

#[derive(Debug, Default)]
struct Obtainable {
    permissions: BTreeSet<Permission>,
    roles: BTreeSet<RoleName>,
    groups: BTreeSet<GroupId>,
}

fn permissions_of(rows: &MemoryRows, account: AccountId, name: &RoleName) -> BTreeSet<Permission> {
    role::find(rows, account, name).unwrap().map_or_default(|row| row.value.permissions)
}

/// The groups that a user can enter without anybody's decision. It deliberately does not use the walk of the guards.
fn list_activatable(rows: &MemoryRows, account: AccountId, principal: &Principal) -> BTreeSet<GroupId> {
    let own = nested::all_groups_of(rows, account, principal).unwrap();
    let mut offers = settings::list(rows, account).unwrap();
    offers.retain(|(_, offer)| !offer.needs_approval && matches!(principal, Principal::User(_)));

    let mut found = BTreeSet::<GroupId>::new();
    for (group, offer) in offers.iter().cycle().take(offers.len().pow(2)) {
        if let Eligible::Groups(eligible) = &offer.eligible
            && eligible.iter().any(|one| own.contains(*one) || found.contains(one))
        {
            found.extend(nested::above(rows, account, *group).unwrap().ids());
        }
    }
    found
}

impl Holdings {
    pub(super) fn add_permissions(&mut self, permissions: impl IntoIterator<Item = Permission>) {
        self.permissions.extend(permissions.into_iter().map(|permission| (permission, Target::all())));
    }

    pub(super) fn add_principal(&mut self, rows: &MemoryRows, account: AccountId, principal: &Principal) {
        self.groups.extend(nested::all_groups_of(rows, account, principal).unwrap().ids());
        for grant in effective::grants_of(rows, account, principal, usize::MAX).unwrap() {
            self.add_role(rows, account, &grant.binding.key.role, &grant.binding.key.on);
        }

        for group in list_activatable(rows, account, principal) {
            self.groups.insert(group);
            let filter = Filter::of_grantee(Grantee::Group(group));
            for bound in binding::list(rows, account, &filter, None, usize::MAX).unwrap() {
                self.add_role(rows, account, &bound.key.role, &bound.key.on);
            }
        }
    }

    /// The token of an application has what both its user and its limit cover.
    pub(super) fn add_token(
        &mut self,
        rows: &MemoryRows,
        account: AccountId,
        user: &Principal,
        limit: &[Permission],
    ) {
        let mut held = effective::permissions_of(rows, account, user).unwrap();
        if user.standing(rows, account).unwrap().is_root {
            held.insert(Permission::parse(permission::EVERYTHING).unwrap());
        }
        self.add_permissions(
            limit.iter().filter(|one| held.iter().any(|wide| wide.covers(one.as_str()))).cloned(),
        );
        self.add_permissions(
            held.into_iter().filter(|one| limit.iter().any(|wide| wide.covers(one.as_str()))),
        );
        if limit.iter().any(|one| one.as_str() == permission::EVERYTHING) {
            self.add_principal(rows, account, user);
        }
    }

    pub(super) fn add_role(&mut self, rows: &MemoryRows, account: AccountId, name: &RoleName, on: &Target) {
        self.roles.insert((name.clone(), on.clone()));
        self.permissions.extend(permissions_of(rows, account, name).into_iter().map(|one| (one, on.clone())));
        match delegation::of_role(rows, account, name).unwrap().filter(|_| on.is_all()) {
            None => {}
            Some(Manages::All) => self.managed.is_all = true,
            Some(Manages::Named { roles, groups }) => {
                let mut given = roles.clone();
                for managed in &groups {
                    for group in nested::above(rows, account, *managed).unwrap().ids() {
                        let filter = Filter::of_grantee(Grantee::Group(group));
                        let bound = binding::list(rows, account, &filter, None, usize::MAX).unwrap();
                        given.extend(bound.into_iter().map(|binding| binding.key.role));
                        self.obtainable.groups.insert(group);
                    }
                }
                self.obtainable
                    .permissions
                    .extend(given.iter().flat_map(|role| permissions_of(rows, account, role)));
                self.obtainable.roles.extend(given);
                self.managed.roles.extend(roles);
                self.managed.groups.extend(groups);
            }
        }
    }

    /// Whether they hold the permission everywhere.
    pub(super) fn holds(&self, wanted: &str) -> bool {
        self.permissions.iter().any(|(held, on)| on.is_all() && held.covers(wanted))
    }

    pub(super) fn manages_all(&self) -> bool {
        self.managed.is_all || self.holds(permission::EVERYTHING)
    }

    /// The first thing in `after` that they must not be able to get.
    pub(super) fn excess(&self, after: &Self, is_strict: bool) -> Option<String> {
        if self.holds(permission::EVERYTHING) {
            return None;
        }
        let excess = self.excess_permission(after).or_else(|| self.excess_management(&after.managed));
        excess.or_else(|| self.excess_membership(after).filter(|_| is_strict))
    }

    fn excess_permission(&self, after: &Self) -> Option<String> {
        let is_managed = |wanted: &str| {
            let is_administrative =
                wanted == "*" || wanted.starts_with("iam:") || wanted.starts_with("admin:");
            !is_administrative
                && (self.managed.is_all || self.obtainable.permissions.iter().any(|one| one.covers(wanted)))
        };
        let mut gained = after.permissions.difference(&self.permissions);
        let excess = gained.find(|(one, _)| !self.holds(one.as_str()) && !is_managed(one.as_str()));
        excess.map(|(one, on)| format!("the permission {one} on {on}"))
    }

    /// Names replace `iam:` permissions, and `"all"` does not.
    fn excess_management(&self, after: &Managed) -> Option<String> {
        let assigns = self.managed.is_all && self.holds(permission::ASSIGN_ROLES);
        let is_covered = (self.managed.is_all || !after.is_all)
            && (assigns || after.roles.is_subset(&self.managed.roles))
            && ((assigns && self.holds(permission::WRITE_GROUPS))
                || after.groups.is_subset(&self.managed.groups));
        (!is_covered).then(|| format!("the management of {after:?}"))
    }

    /// With `strict_delegation`, roles and groups count even if they give no permission.
    fn excess_membership(&self, after: &Self) -> Option<String> {
        if self.managed.is_all {
            return None;
        }
        let may_have = |role: &RoleName| {
            self.obtainable.roles.contains(role) || self.roles.contains(&(role.clone(), Target::all()))
        };
        let role = after.roles.difference(&self.roles).find(|(role, _)| !may_have(role));
        let group =
            after.groups.difference(&self.groups).find(|group| !self.obtainable.groups.contains(*group));
        role.map(|(role, on)| format!("the role {role} on {on}"))
            .or_else(|| group.map(|id| format!("the group {id}")))
    }
}
