//! Which roles and groups an import may give.
//!
//! # Why none that is administrative
//! Every old system has a role `admin`, and so has this account. A match by name would create administrators by accident. The
//! exception is a role that came with its permissions from an export of this product.

use std::collections::btree_map::Entry;
use std::collections::{BTreeMap, BTreeSet};

use super::report::{Part, Reason};
use super::step::{Attempt, Step, recoverable};
use super::{Source, is_role_deleted, marks};
use crate::access_request::eligibility::GuardWalk;
use crate::authority::permission;
use crate::binding::{self, Grantee};
use crate::group::{self, nested};
use crate::role::{self};
use crate::{AccountId, GroupId, Label, Noun, Read, Rejection, RoleName, UserId, directory, user};

/// The decisions of a step so far. Most users of a file share a few roles and groups.
#[derive(Default)]
pub(super) struct Grants {
    writes_users: bool,
    attributes: Option<Result<(), Rejection>>,
    roles: BTreeMap<RoleName, Result<(), Reason>>,
    groups: BTreeMap<Label, Result<GroupId, Reason>>,
    group_names: BTreeMap<GroupId, String>,
    /// The groups whose roles may be copied, with those of all groups around them.
    copyable_groups: BTreeSet<GroupId>,
}

/// Whether an import from this source may give the role, if its author may.
pub fn may_copy_role(
    rows: &dyn Read,
    account: AccountId,
    source: &Source,
    name: &RoleName,
) -> Result<bool, Rejection> {
    Ok(!role::is_administrative(rows, account, name)?
        || (source.is_own() && marks::has(rows, account, &role_key(source, name))))
}

pub(super) fn role_key(source: &Source, role: &RoleName) -> marks::Key {
    marks::key(source, "role", role.as_str().as_bytes())
}

impl Step<'_> {
    pub(super) fn need_to_write_users(&mut self) -> Result<(), Rejection> {
        if !self.grants.writes_users {
            self.me()?.need(permission::WRITE_USERS)?;
            self.grants.writes_users = true;
        }
        Ok(())
    }

    /// The decision is the same for all users who have no roles or groups yet.
    pub(super) fn may_set_first_attributes(&mut self, id: UserId) -> Attempt<()> {
        if let Some(known) = &self.grants.attributes {
            return Ok(known.clone());
        }
        let decision = recoverable(user::attributes::may_set(&self.me()?, id))?;
        self.grants.attributes = Some(decision.clone());
        Ok(decision)
    }

    /// Those of the roles that may be given. The others are reported.
    pub(super) fn allowed_roles(
        &mut self,
        login: &str,
        names: &[RoleName],
    ) -> Result<Vec<RoleName>, Rejection> {
        let mut allowed = Vec::new();
        for name in names {
            let known = self.grants.roles.get(name).cloned();
            let decision = if let Some(known) = known { known } else { self.decide_role(name)? };
            self.grants.roles.entry(name.clone()).or_insert_with(|| decision.clone());
            match decision {
                Ok(()) => allowed.push(name.clone()),
                Err(reason) => self.report_left_out(login, reason),
            }
        }
        Ok(allowed)
    }

    /// The same for groups.
    pub(super) fn allowed_groups(&mut self, login: &str, names: &[Label]) -> Result<Vec<GroupId>, Rejection> {
        let mut allowed = Vec::new();
        for name in names {
            let known = self.grants.groups.get(name).cloned();
            let decision = if let Some(known) = known { known } else { self.decide_group(name)? };
            self.grants.groups.entry(name.clone()).or_insert_with(|| decision.clone());
            match decision {
                Ok(id) => allowed.push(id),
                Err(reason) => self.report_left_out(login, reason),
            }
        }
        Ok(allowed)
    }

    /// The name that the group has here, which may differ from that in the file.
    pub(super) fn name_of_group(&mut self, id: GroupId) -> Result<String, Rejection> {
        let name = match self.grants.group_names.entry(id) {
            Entry::Occupied(known) => known.into_mut(),
            Entry::Vacant(unknown) => unknown.insert(group::existing(&self.context, id)?.name.to_string()),
        };
        Ok(name.clone())
    }

    /// The report names a deleted role or group once, and not for each member.
    fn report_left_out(&mut self, login: &str, reason: Reason) {
        if reason != Reason::DefinitionDeletedHere {
            self.report(login, reason);
        }
    }

    fn decide_role(&self, name: &RoleName) -> Result<Result<(), Reason>, Rejection> {
        let (rows, account) = (&*self.context.rows, self.context.account);
        let rejected = |rejection| Reason::Rejected { part: Part::Role, name: name.to_string(), rejection };
        if is_role_deleted(rows, account, &self.plan.source, name)? {
            return Ok(Err(Reason::DefinitionDeletedHere));
        }
        if role::find(rows, account, name)?.is_none() {
            return Ok(Err(rejected(Rejection::NotFound(Noun::Role))));
        }
        if !may_copy_role(rows, account, &self.plan.source, name)? {
            return Ok(Err(Reason::Administrative(name.to_string())));
        }
        Ok(recoverable(self.me()?.give_new(std::slice::from_ref(name)))?.map_err(rejected))
    }

    fn decide_group(&mut self, name: &Label) -> Result<Result<GroupId, Reason>, Rejection> {
        let (rows, account) = (&*self.context.rows, self.context.account);
        let rejected = |rejection| Reason::Rejected { part: Part::Group, name: name.to_string(), rejection };
        let Some(id) = self.group_named(name)? else {
            if self.find_marked_group(name)?.is_some() {
                return Ok(Err(Reason::DefinitionDeletedHere));
            }
            return Ok(Err(rejected(Rejection::NotFound(Noun::Group))));
        };
        if directory::of_group(rows, account, id)?.is_some() {
            return Ok(Err(rejected(Rejection::ManagedElsewhere)));
        }
        if !self.may_copy_roles_of(id)? {
            return Ok(Err(Reason::Administrative(name.to_string())));
        }
        Ok(recoverable(self.me()?.add_to_group(id))?.map(|()| id).map_err(rejected))
    }

    fn may_copy_roles_of(&mut self, id: GroupId) -> Result<bool, Rejection> {
        let (rows, account) = (&*self.context.rows, self.context.account);
        let walk = GuardWalk::new(rows, account);
        let above = nested::walk(vec![id], |inner| {
            let mut parents = walk.parents_of(inner)?;
            parents.retain(|parent| !self.grants.copyable_groups.contains(parent));
            Ok(parents)
        })?;

        let mut roles = BTreeSet::new();
        for outer in above.ids() {
            roles.extend(binding::roles_anywhere(rows, account, Grantee::Group(outer))?);
        }
        for name in &roles {
            if !may_copy_role(rows, account, &self.plan.source, name)? {
                return Ok(false);
            }
        }

        self.grants.copyable_groups.extend(above.ids());
        Ok(true)
    }
}
