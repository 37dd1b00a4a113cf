//! What decisions have found out about one caller.
//!
//! Without it, outranking a user costs the product of the user's groups, their roles, the permissions of these, and the caller's
//! groups: hours, for which every node would stand still. The actions of one command share it until one of them outdates it.

use std::cell::{OnceCell, RefCell};
use std::collections::{BTreeMap, BTreeSet};
use std::rc::Rc;

use super::Caller;
use crate::binding::{BindingCommand, Grantee};
use crate::delegation::Managed;
use crate::group::GroupCommand;
use crate::group::nested::Reached;
use crate::{Action, GroupId, RoleName};

#[derive(Default)]
pub(crate) struct KnownRights {
    pub(super) managed: OnceCell<Managed>,
    pub(super) groups: OnceCell<Reached>,
    pub(super) group_roles: OnceCell<BTreeSet<RoleName>>,
    /// The permissions of roles that were compared, each with whether the caller holds it.
    pub(super) permissions: RefCell<BTreeMap<String, bool>>,
    /// The roles that the caller may give, each with whether that was as a part of a managed group.
    pub(super) givable_roles: RefCell<BTreeSet<(RoleName, bool)>>,
    /// Likewise, the groups whose roles the caller may give, with those of all groups around them.
    pub(super) givable_groups: RefCell<BTreeSet<(GroupId, bool)>>,
    /// The groups whose members can activate only groups that have passed this check.
    pub(super) eligible_groups: RefCell<BTreeSet<(GroupId, GroupCheck)>>,
}

/// What the caller must be allowed to do with a group.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum GroupCheck {
    AddMembers,
    GiveMembership,
    GiveRoles,
}

impl KnownRights {
    /// What is still true after the caller's action.
    pub(crate) fn keep_after(self: Rc<Self>, action: &Action, caller: &Caller) -> Rc<Self> {
        let Caller::SignedIn { principal: me, .. } = caller else { return self };

        match find_sole_grantee(action) {
            Some(Grantee::Principal(other)) if other != *me => self,
            Some(Grantee::Group(group)) if self.groups.get().is_some_and(|mine| !mine.contains(group)) => {
                self.forget_group(group);
                self
            }
            Some(_) | None => Rc::default(),
        }
    }

    /// All groups around a givable one are listed too, so no decision depends on a group that is not listed.
    fn forget_group(&self, group: GroupId) {
        let mut givable = self.givable_groups.borrow_mut();
        if givable.contains(&(group, false)) || givable.contains(&(group, true)) {
            givable.clear();
        }

        let mut eligible = self.eligible_groups.borrow_mut();
        if eligible.iter().any(|(one, _)| *one == group) {
            eligible.clear();
        }
    }
}

/// The only principal or group whose rights the action changes. `None` if it may change anything.
#[expect(clippy::wildcard_enum_match_arm, reason = "`None` is safe for every action")]
fn find_sole_grantee(action: &Action) -> Option<Grantee> {
    match action {
        Action::AssignRole { principal, .. }
        | Action::UnassignRole { principal, .. }
        | Action::SetRoles { principal, .. }
        | Action::Group(
            GroupCommand::AddMember { member: principal, .. }
            | GroupCommand::RemoveMember { member: principal, .. },
        ) => Some(Grantee::Principal(*principal)),
        Action::Group(GroupCommand::Create(new)) => Some(Grantee::Group(new.id)),
        Action::Group(GroupCommand::AddGroup { member, .. } | GroupCommand::RemoveGroup { member, .. }) => {
            Some(Grantee::Group(*member))
        }
        Action::Binding(BindingCommand::Create { key, .. } | BindingCommand::Delete { key }) => {
            Some(key.grantee)
        }
        _ => None,
    }
}
