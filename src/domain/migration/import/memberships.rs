//! Changes the roles and groups of an existing user. An import removes only what an import from its source has assigned.

use std::collections::BTreeSet;

use super::marks::UserMark;
use super::report::Part;
use super::step::Step;
use super::{ImportedUser, Unstated};
use crate::group::{self, GroupCommand};
use crate::{Action, Principal, Rejection, Reply};

impl Step<'_> {
    pub(super) fn update_memberships(
        &mut self,
        mark: &mut UserMark,
        new: &ImportedUser,
        unstated: Unstated,
    ) -> Result<(), Rejection> {
        if !self.has_details() {
            self.add_memberships(mark, new)?;
            return self.remove_memberships(mark, new, unstated);
        }

        // Removals make room for a user at the limit of groups or roles.
        self.remove_memberships(mark, new, unstated)?;
        self.add_memberships(mark, new).map(drop)
    }

    /// Adds what the mark lacks. Returns whether the user has changed.
    pub(super) fn add_memberships(
        &mut self,
        mark: &mut UserMark,
        new: &ImportedUser,
    ) -> Result<bool, Rejection> {
        let (login, member) = (new.login(), Principal::User(mark.user));
        let mut is_changed = false;

        let roles: Vec<_> = new.roles.iter().filter(|role| !mark.roles.contains(role)).cloned().collect();
        for role in self.allowed_roles(login, &roles)? {
            let result = self.perform(&Action::AssignRole { principal: member, role: role.clone() })?;
            if let Some(reply) = self.or_report(login, (Part::Role, role.as_str()), result) {
                is_changed |= reply != Reply::Changed(false);
                mark.roles.push(role);
            }
        }

        for name in &new.groups {
            if self.group_named(name)?.is_some_and(|id| mark.groups.contains(&id)) {
                continue;
            }
            let Some(group) = self.allowed_groups(login, std::slice::from_ref(name))?.pop() else { continue };
            let result = self.perform(&Action::Group(GroupCommand::AddMember { group, member }))?;
            if let Some(reply) = self.or_report(login, (Part::Group, name.as_str()), result) {
                is_changed |= reply != Reply::Changed(false);
                mark.groups.push(group);
            }
        }
        Ok(is_changed)
    }

    /// Removes what only the mark has. What cannot be removed stays in the mark, so that the next update tries again.
    pub(super) fn remove_memberships(
        &mut self,
        mark: &mut UserMark,
        new: &ImportedUser,
        unstated: Unstated,
    ) -> Result<(), Rejection> {
        if !unstated.roles {
            self.remove_roles(mark, new)?;
        }
        if unstated.groups { Ok(()) } else { self.remove_groups(mark, new) }
    }

    fn remove_roles(&mut self, mark: &mut UserMark, new: &ImportedUser) -> Result<(), Rejection> {
        let principal = Principal::User(mark.user);
        for role in mark.roles.extract_if(.., |role| !new.roles.contains(role)).collect::<Vec<_>>() {
            let result = self.perform(&Action::UnassignRole { principal, role: role.clone() })?;
            if self.or_report(new.login(), (Part::Role, role.as_str()), result).is_none() {
                mark.roles.push(role);
            }
        }
        Ok(())
    }

    fn remove_groups(&mut self, mark: &mut UserMark, new: &ImportedUser) -> Result<(), Rejection> {
        let member = Principal::User(mark.user);
        let named = new.groups.iter().filter_map(|name| self.group_named(name).transpose());
        let named = named.collect::<Result<BTreeSet<_>, _>>()?;

        for group in mark.groups.extract_if(.., |group| !named.contains(group)).collect::<Vec<_>>() {
            if !group::is_member(self.context.rows, self.context.account, group, &member) {
                continue;
            }
            let result = self.perform(&Action::Group(GroupCommand::RemoveMember { group, member }))?;
            if self.or_report(new.login(), (Part::Group, &group.to_string()), result).is_none() {
                mark.groups.push(group);
            }
        }
        Ok(())
    }
}
