//! Decides whether a configuration may give a right to a group that it only names.
//!
//! Anybody who may create or rename groups could take that name, join the group, and wait for the next apply.
//!
//! A group must be adopted again after somebody without `*` has renamed it. An adoption by a caller that does not
//! manage all roles and groups counts only for that caller, and one by a caller without `*` does not count for callers
//! with it.

use super::entry::Item;
use super::kind::{Kind, Scope, adoption_needed};
use super::kinds::groups::Groups;
use crate::domain::GroupId;
use crate::domain::configuration::Object;
use crate::domain::effective::{GroupRight, has_holders};
use crate::http::problem::Problem;

/// Rejects `groups` if one of them would pass `right` to users whom nobody has checked. `item` lists them, and has no `adopt`.
pub(super) fn check_named_groups(
    scope: Scope<'_>,
    item: Item<'_>,
    right: &GroupRight,
    groups: impl IntoIterator<Item = GroupId>,
) -> Result<(), Problem> {
    let giver = match right {
        GroupRight::Nesting(id) | GroupRight::Activation(id) => Object::Group(*id),
        GroupRight::Condition(name) => Object::Condition(name.clone()),
        GroupRight::Exemption(name) => Object::AccessPolicy(name.clone()),
    };
    let mut checked = right.list_groups(scope.rows, scope.account)?;
    if !scope.has_adopted(&giver)? {
        checked.clear();
    }

    for group in groups.into_iter().filter(|group| !checked.contains(group)) {
        let name = scope.group_names([group])?.pop_first().unwrap_or_default();

        // A listed group needs an adoption of its own.
        if !scope.has_adopted(&Object::Group(group))?
            && !item.listed_groups.contains(&Groups.key(&name))
            && has_holders(scope.rows, scope.account, group)?
        {
            return Err(adoption_needed(&format!("the group `{name}` is not listed, and has members")));
        }
    }
    Ok(())
}
