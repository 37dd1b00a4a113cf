//! The permission to read, as a type: rows can be read only through a permit, and only `authorize` creates one. Code that
//! forgets the check does not compile.
//!
//! Writes need no permit: their command names the caller, and `domain::apply` decides in log order.

use std::collections::BTreeSet;
use std::marker::PhantomData;

use conclave_cluster::state::View;

use super::{Caller, Failure};
use crate::domain::authority::{self, permission};
use crate::domain::delegation::Managed;
use crate::domain::group::{self, Group};
use crate::domain::role::{self, Role};
use crate::domain::{AccountId, GroupId, Principal, Rejection, RoleName, Stored};

/// A kind of reading that needs a permission.
pub trait Reading {
    /// The necessary permission.
    const PERMISSION: &'static str;
}

/// Declares kinds of reading.
macro_rules! reading {
    ($($name:ident = $permission:path;)*) => {
        $(
            #[doc = concat!("Takes `", stringify!($permission), "`.")]
            #[derive(Clone, Copy, Debug)]
            pub struct $name;

            impl Reading for $name {
                const PERMISSION: &'static str = $permission;
            }
        )*
    };
}

reading! {
    ReadUsers = permission::READ_USERS;
    ReadServices = permission::READ_SERVICES;
    ReadRoles = permission::READ_ROLES;
    ReadSessions = permission::READ_SESSIONS;
    ReadAudit = permission::READ_AUDIT;
    ReadSettings = permission::READ_SETTINGS;
    ReadGroups = permission::READ_GROUPS;
    ReadResources = permission::READ_RESOURCES;
    ReadClients = permission::READ_CLIENTS;
    ReadWebhooks = permission::READ_WEBHOOKS;
    ReadOrganizations = permission::READ_ORGANIZATIONS;
    ReadImports = permission::WRITE_IMPORTS;
    ReadPasswordSource = permission::EVERYTHING;
    Check = permission::CHECK;
    Introspect = permission::INTROSPECT;
}

/// The permission for one kind of reading, in one account and in the rows of one revision.
#[derive(Clone, Debug)]
pub struct Permit<R> {
    account: AccountId,
    rows: View,
    reading: PhantomData<R>,
}

impl<R: Reading> Permit<R> {
    /// The account that may be read.
    pub const fn account(&self) -> AccountId {
        self.account
    }

    /// The rows to read.
    pub const fn rows(&self) -> &View {
        &self.rows
    }
}

/// The roles or groups that a caller may list: all of them, or those that it manages by name.
#[derive(Clone, Debug)]
pub struct Listing<R> {
    permit: Permit<R>,
    only: Option<Managed>,
}

impl<R: Reading> Listing<R> {
    /// The permit to read more about what is listed.
    pub const fn permit(&self) -> &Permit<R> {
        &self.permit
    }
}

impl Listing<ReadRoles> {
    /// At most `limit` roles that follow `after`, ordered by name.
    pub fn roles(&self, after: Option<&RoleName>, limit: usize) -> Result<Vec<Stored<Role>>, Rejection> {
        let (rows, account) = (self.permit.rows(), self.permit.account());
        let Some(only) = &self.only else { return role::list(rows, account, after, limit) };
        let names = only.roles.iter().filter(|name| after.is_none_or(|after| *name > after));
        names.filter_map(|name| role::find(rows, account, name).transpose()).take(limit).collect()
    }

    pub fn role_named(&self, name: &str) -> Result<Option<Stored<Role>>, Rejection> {
        let Ok(name) = RoleName::parse(name) else { return Ok(None) };
        let found = role::find(self.permit.rows(), self.permit.account(), &name)?;
        Ok(found.filter(|_| self.only.as_ref().is_none_or(|only| only.roles.contains(&name))))
    }
}

impl Listing<ReadGroups> {
    /// At most `limit` groups that follow `after`, ordered by ID.
    pub fn groups(&self, after: Option<GroupId>, limit: usize) -> Result<Vec<Stored<Group>>, Rejection> {
        let (rows, account) = (self.permit.rows(), self.permit.account());
        let Some(only) = &self.only else { return group::list(rows, account, after, limit) };
        let ids = only.groups.iter().filter(|id| after.is_none_or(|after| **id > after));
        ids.filter_map(|id| group::find(rows, account, *id).transpose()).take(limit).collect()
    }

    /// At most `limit` groups whose names follow `after`, ignoring case.
    pub fn groups_by_name(&self, after: Option<&str>, limit: usize) -> Result<Vec<Stored<Group>>, Rejection> {
        let Some(only) = &self.only else {
            return group::list_by_name(self.permit.rows(), self.permit.account(), after, limit);
        };

        let mut managed = self.groups(None, only.groups.len())?;
        managed.retain(|row| after.is_none_or(|after| row.value.name.folded() > after.to_lowercase()));
        managed.sort_by_cached_key(|row| row.value.name.folded());
        managed.truncate(limit);
        Ok(managed)
    }

    pub fn find_group(&self, id: GroupId) -> Result<Option<Stored<Group>>, Rejection> {
        let found = group::find(self.permit.rows(), self.permit.account(), id)?;
        Ok(found.filter(|_| self.only.as_ref().is_none_or(|only| only.groups.contains(&id))))
    }

    /// The group with this name, ignoring case.
    pub fn group_named(&self, name: &str) -> Result<Option<Stored<Group>>, Rejection> {
        let found = group::find_named(self.permit.rows(), self.permit.account(), name)?;
        Ok(found.filter(|row| self.only.as_ref().is_none_or(|only| only.groups.contains(&row.value.id))))
    }
}

impl Caller {
    /// Like [`Caller::authorize`], but also permits a manager of the role with this name, or of the group with this ID.
    ///
    /// # Errors
    /// [`Rejection::Forbidden`] naming the permission.
    pub fn authorize_managed<R: Reading>(
        &self,
        (role, group): (&str, &str),
        now: &View,
        rows: &View,
    ) -> Result<Permit<R>, Failure> {
        let is_named = !role.is_empty() || !group.is_empty();
        if is_named && self.managed(now)?.replaces(R::PERMISSION, role, group) {
            self.must_pass_policies(now)?;
            return Ok(Permit { account: self.account(), rows: rows.clone(), reading: PhantomData });
        }
        self.authorize(now, rows)
    }

    /// Permits the caller to list roles or groups.
    ///
    /// # Errors
    /// [`Rejection::Forbidden`] naming the permission, if the caller lacks it and manages none of them by name.
    pub fn authorize_listing<R: Reading>(&self, now: &View, rows: &View) -> Result<Listing<R>, Failure> {
        let only = if self.holds(now, R::PERMISSION)? { None } else { Some(self.managed(now)?) };
        if only.as_ref().is_some_and(|only| !only.replaces_for_some(R::PERMISSION)) {
            return Err(self.explain_denial(now, R::PERMISSION)?.into());
        }
        self.must_pass_policies(now)?;
        Ok(Listing {
            permit: Permit { account: self.account(), rows: rows.clone(), reading: PhantomData },
            only,
        })
    }

    /// Permits the caller to list invitations. Returns the caller if it may see only its own.
    ///
    /// # Errors
    /// [`Rejection::Forbidden`] naming the permission.
    pub fn authorize_invitations(&self, now: &View) -> Result<Option<Principal>, Rejection> {
        let is_limited = !self.holds_ignoring_policies(now, permission::READ_USERS)?
            && self.holds_ignoring_policies(now, permission::INVITE_USERS)?;

        self.require(now, if is_limited { permission::INVITE_USERS } else { permission::READ_USERS })?;
        Ok(is_limited.then(|| self.principal()))
    }

    /// Those of `roles` that the caller may give to others.
    pub fn assignable(&self, now: &View, roles: &[Stored<Role>]) -> Result<BTreeSet<RoleName>, Rejection> {
        if self.is_withheld(now)? {
            return Ok(BTreeSet::new());
        }
        let names = roles.iter().map(|row| &row.value.name);
        authority::givable(now, self.account(), (&self.principal(), self.session()), names)
    }

    /// Permits the caller to read `rows` if it has the permission in `now`: a read of old rows is judged by the current
    /// permissions.
    ///
    /// # Errors
    /// [`Rejection::Forbidden`] naming the permission.
    pub fn authorize<R: Reading>(&self, now: &View, rows: &View) -> Result<Permit<R>, Failure> {
        self.require(now, R::PERMISSION)?;
        Ok(Permit { account: self.account(), rows: rows.clone(), reading: PhantomData })
    }

    /// Like [`Caller::authorize`], but also permits what is about the caller itself.
    ///
    /// # Errors
    /// [`Rejection::Forbidden`] naming the permission.
    pub fn authorize_about<R: Reading>(
        &self,
        about: &Principal,
        now: &View,
        rows: &View,
    ) -> Result<Permit<R>, Failure> {
        if self.principal() == *about {
            return Ok(Permit { account: self.account(), rows: rows.clone(), reading: PhantomData });
        }
        self.authorize(now, rows)
    }
}
