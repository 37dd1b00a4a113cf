//! Imports all but users. An existing role or group is used as it is, and one that was deleted here stays deleted.

use super::report::{Part, Reason};
use super::step::{Step, attempt, recoverable};
use super::{ImportedGrantee, Source, grants, marks};
use crate::audit::changes::BY_IMPORT;
use crate::binding::{BindingKey, Grantee, Target};
use crate::delegation::{DelegationCommand, Manages};
use crate::group::{self, GroupCommand, NewGroup};
use crate::openid::imported::{self, ImportedClient};
use crate::openid::source_role;
use crate::role::{self, NewRole};
use crate::rule::NamedObject;
use crate::{
    AccountId, Action, GroupId, Label, Principal, Read, Rejection, Reply, RoleName, Sealed, Timestamp, audit,
    hash_key, level, organization,
};

/// Whether an import from this source has created or used the role, and it is gone.
pub fn is_role_deleted(
    rows: &dyn Read,
    account: AccountId,
    source: &Source,
    name: &RoleName,
) -> Result<bool, Rejection> {
    let keys = [grants::role_key(source, name), used_role_key(source, name)];
    Ok(level::of(rows)? >= level::IMPORT_DETAILS
        && keys.iter().any(|key| marks::has(rows, account, key))
        && role::find(rows, account, name)?.is_none())
}

/// Whether an import from this source has created the role, and it exists.
pub fn is_role_imported(
    rows: &dyn Read,
    account: AccountId,
    source: &Source,
    name: &RoleName,
) -> Result<bool, Rejection> {
    Ok(marks::has(rows, account, &grants::role_key(source, name))
        && role::find(rows, account, name)?.is_some())
}

impl Step<'_> {
    pub(super) fn add_hash_key(&mut self, id: &str, key: &Sealed) -> Result<(), Rejection> {
        self.need_to_write_users()?;
        hash_key::add(&mut self.context, id, key)
    }

    pub(super) fn create_role(
        &mut self,
        new: &NewRole,
        source_name: Option<&Label>,
    ) -> Result<(), Rejection> {
        if role::find(self.context.rows, self.context.account, &new.name)?.is_some() {
            let key = used_role_key(&self.plan.source, &new.name);
            let is_marked = marks::has(self.context.rows, self.context.account, &key);
            return if self.has_details() && !is_marked {
                marks::set(&mut self.context, &key)
            } else {
                Ok(())
            };
        }
        if is_role_deleted(self.context.rows, self.context.account, &self.plan.source, &new.name)? {
            self.report(new.name.as_str(), Reason::DefinitionDeletedHere);
            return Ok(());
        }

        let (name, result) = (new.name.as_str(), self.perform(&Action::CreateRole(new.clone()))?);
        if self.or_report(name, (Part::Role, name), result).is_none() {
            return Ok(());
        }
        self.outcome.tally.roles.add_one(name);
        if let Some(old) = source_name {
            source_role::set(&mut self.context, &new.name, old.as_str())?;
        }
        marks::set(&mut self.context, &grants::role_key(&self.plan.source, &new.name))
    }

    pub(super) fn create_group(&mut self, new: &NewGroup) -> Result<(), Rejection> {
        if let Some(group) = self.group_named(&new.name)? {
            return marks::save_group(&mut self.context, &self.plan.source, &new.name, group);
        }
        if self.find_marked_group(&new.name)?.is_some() {
            self.report(new.name.as_str(), Reason::DefinitionDeletedHere);
            return Ok(());
        }

        let name = new.name.as_str();
        let result = self.perform(&Action::Group(GroupCommand::Create(new.clone())))?;
        if self.or_report(name, (Part::Group, name), result).is_none() {
            return Ok(());
        }
        self.outcome.tally.groups.add_one(name);
        marks::save_group(&mut self.context, &self.plan.source, &new.name, new.id)
    }

    pub(super) fn nest(&mut self, inner: &Label, outer: &Label) -> Result<(), Rejection> {
        let Some(member) = self.group_named(inner)? else { return Ok(()) };
        let Some(group) = self.allowed_groups(inner.as_str(), std::slice::from_ref(outer))?.pop() else {
            return Ok(());
        };
        let key = marks::nesting_key(&self.plan.source, group, member);
        let action = Action::Group(GroupCommand::AddGroup { group, member });
        self.perform_once(&key, inner.as_str(), (Part::Group, outer.as_str()), &action)
    }

    pub(super) fn bind(
        &mut self,
        grantee: &ImportedGrantee,
        role: &RoleName,
        on: &Target,
        expires_at: Option<Timestamp>,
    ) -> Result<(), Rejection> {
        let (login, found) = match grantee {
            ImportedGrantee::Group(name) => (name.as_str(), self.group_named(name)?.map(Grantee::Group)),
            ImportedGrantee::Organization(id) => (
                "",
                organization::exists(self.context.rows, self.context.account, *id)
                    .then_some(Grantee::Group(*id)),
            ),
            ImportedGrantee::User(id) => {
                let key = marks::id_key(&self.plan.source, id);
                let mark = marks::find_user(self.context.rows, self.context.account, &key)?;
                (id.as_str(), mark.map(|mark| Grantee::Principal(Principal::User(mark.user))))
            }
        };
        // The report has a line about a grantee that was left out.
        let Some(grantee) = found else { return Ok(()) };
        let Some(role) = self.allowed_roles(login, std::slice::from_ref(role))?.pop() else { return Ok(()) };
        let binding = BindingKey { grantee, on: on.clone(), role: role.clone() };
        let (key, part) = (marks::binding_key(&self.plan.source, &binding), (Part::Role, role.as_str()));
        let action = match grantee {
            Grantee::Principal(Principal::User(user)) if self.is_outside_organization(user, on)? => {
                Err(Rejection::invalid("resource", "the user is not a member of its organization"))
            }
            Grantee::Principal(_) | Grantee::Group(_) => binding.create(expires_at),
        };
        match self.or_report(login, part, action) {
            Some(action) => self.perform_once(&key, login, part, &action),
            None => Ok(()),
        }
    }

    /// Only for a role that an import from this source has created.
    pub(super) fn set_manages(
        &mut self,
        role: &RoleName,
        named: Option<&(Vec<RoleName>, Vec<Label>)>,
    ) -> Result<(), Rejection> {
        if !marks::has(self.context.rows, self.context.account, &grants::role_key(&self.plan.source, role)) {
            return Ok(());
        }
        let manages = match named {
            None => Manages::All,
            Some((roles, groups)) => {
                let groups = groups.iter().filter_map(|name| self.group_named(name).transpose());
                Manages::Named {
                    roles: roles.iter().cloned().collect(),
                    groups: groups.collect::<Result<_, _>>()?,
                }
            }
        };
        let (name, action) =
            (role.as_str(), DelegationCommand::SetManages { role: role.clone(), manages: Some(manages) });
        let key = marks::key(&self.plan.source, "manages", name.as_bytes());
        self.perform_once(&key, name, (Part::Role, name), &Action::Delegation(action))
    }

    pub(super) fn create_client(&mut self, id: &str, client: &ImportedClient) -> Result<(), Rejection> {
        let result = match recoverable(imported::authorize(&self.me()?, client))? {
            Ok(()) => attempt(&mut self.context, |context| imported::create(context, client))?,
            Err(denial) => Err(denial),
        };
        if self.or_report(id, (Part::Client, id), result).is_some_and(|reply| reply != Reply::Changed(false))
        {
            self.outcome.tally.clients_created += 1;
            self.record_client(client)?;
            self.exclude_local_names(&client.client.id)?;
            if let Some(service) = &client.service {
                let target = Principal::Service(service.id).to_string();
                let object = NamedObject::ServiceAccount(service.id);
                audit::append_created(
                    &mut self.context,
                    "service-account.create",
                    &target,
                    BY_IMPORT,
                    object,
                )?;
            }
            let target = format!("client/{id}");
            audit::append_created(
                &mut self.context,
                "client.create",
                &target,
                BY_IMPORT,
                NamedObject::Client(&client.client.id),
            )?;
        }
        Ok(())
    }

    /// Leaves a mark, so that a later import does not undo a removal here.
    fn perform_once(
        &mut self,
        key: &marks::Key,
        login: &str,
        part: (Part, &str),
        action: &Action,
    ) -> Result<(), Rejection> {
        if marks::has(self.context.rows, self.context.account, key) {
            return Ok(());
        }
        let result = self.perform(action)?;
        self.or_report(login, part, result).map_or(Ok(()), |_| marks::set(&mut self.context, key))
    }

    /// The group with this name, or else the one that had it in the last import.
    pub(super) fn group_named(&self, name: &Label) -> Result<Option<GroupId>, Rejection> {
        let (rows, account) = (&*self.context.rows, self.context.account);
        if let Some(row) = group::find_named(rows, account, name.as_str())? {
            return Ok(Some(row.value.id));
        }

        let Some(id) = self.find_marked_group(name)? else { return Ok(None) };
        Ok(group::find(rows, account, id)?.map(|_| id))
    }

    pub(super) fn find_marked_group(&self, name: &Label) -> Result<Option<GroupId>, Rejection> {
        marks::find_group(self.context.rows, self.context.account, &self.plan.source, name)
    }
}

/// Not [`grants::role_key`], which says that the role came with its permissions.
fn used_role_key(source: &Source, role: &RoleName) -> marks::Key {
    marks::key(source, "used role", role.as_str().as_bytes())
}
