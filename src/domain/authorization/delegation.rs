//! Delegated administration: roles whose holders manage other roles and groups, and the setting `strict_delegation`.
//!
//! A manager may give what it manages without holding the application permissions in it; `authority/grants.rs` has the rules.
//!
//! # Why this is a field of a role, not a permission
//! A new `iam:` permission would go to every holder of `iam:*`.
//!
//! # Groups under strict delegation
//! Adding a member requires being in the group or managing it. Removing one, or deleting the group, requires being able
//! to assign its roles. Renaming a group and writing a user's attributes require managing everything. Only a holder of
//! `*` can disable the setting.

mod managers;
mod template;

use std::collections::BTreeSet;

use serde::{Deserialize, Serialize};

use crate::authority::{Me, permission};
use crate::rows::tables;
use crate::rule::{Audited, Callers, Effect, Rule, Spec};
use crate::{
    AccountId, Context, GroupId, Principal, Read, Rejection, Reply, Resource, RoleName, effective, group,
    level, role,
};
pub use managers::{MAX_MANAGERS, list_managers};
pub use template::{Template, create_role};

/// What the holders of a role manage. New variants go at the end.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Manages {
    /// Every role and group. This replaces no `iam:` permission.
    All,
    /// The holder reads these and changes their members without any `iam:` permission.
    Named { roles: BTreeSet<RoleName>, groups: BTreeSet<GroupId> },
}

/// What a principal manages through all its roles.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Managed {
    pub is_all: bool,
    /// The roles that are managed by name.
    pub roles: BTreeSet<RoleName>,
    /// The groups that are managed by name.
    pub groups: BTreeSet<GroupId>,
}

/// New variants go at the end.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum DelegationCommand {
    SetManages {
        role: RoleName,
        manages: Option<Manages>,
    },
    /// Changes the account setting `strict_delegation`.
    SetStrict(bool),
}

/// The most roles, and the most groups, that one role names.
pub const MAX_MANAGED: usize = 100;

impl Managed {
    pub fn has_role(&self, role: &RoleName) -> bool {
        self.is_all || self.roles.contains(role)
    }

    pub fn has_group(&self, group: GroupId) -> bool {
        self.is_all || self.groups.contains(&group)
    }

    /// Whether this replaces an `iam:` permission in a request about the role with this name, or the group with this ID. Only
    /// what is managed by name does, and only for reading it and changing its members.
    pub fn replaces(&self, permission: &str, role: &str, group: &str) -> bool {
        match permission {
            permission::READ_ROLES | permission::ASSIGN_ROLES => {
                self.roles.iter().any(|one| one.as_str() == role)
            }
            permission::READ_GROUPS | permission::WRITE_GROUPS => {
                group.parse::<GroupId>().is_ok_and(|id| self.groups.contains(&id))
            }
            _ => false,
        }
    }

    /// Whether [`Managed::replaces`] holds for any role or group.
    pub fn replaces_for_some(&self, permission: &str) -> bool {
        match permission {
            permission::READ_ROLES | permission::ASSIGN_ROLES => !self.roles.is_empty(),
            permission::READ_GROUPS | permission::WRITE_GROUPS => !self.groups.is_empty(),
            _ => false,
        }
    }

    /// Whether this is at least as much as `other`.
    pub fn covers(&self, other: &Manages) -> bool {
        match other {
            Manages::All => self.is_all,
            Manages::Named { roles, groups } => {
                roles.is_subset(&self.roles) && groups.is_subset(&self.groups)
            }
        }
    }
}

impl Rule for DelegationCommand {
    fn spec(&self) -> Spec {
        match self {
            Self::SetManages { .. } | Self::SetStrict(_) => Spec::new(level::DELEGATION, Callers::SignedIn),
        }
    }

    fn authorize(&self, me: &Me<'_>) -> Result<(), Rejection> {
        match self {
            Self::SetManages { role, manages } => {
                me.need(permission::WRITE_ROLES)?;
                let before = of_role(me.rows(), me.account(), role)?;
                if before == *manages {
                    return Ok(());
                }
                manages.iter().try_for_each(|manages| me.delegate(manages))?;
                me.change_role(role)
            }
            Self::SetStrict(is_on) => {
                me.need(permission::WRITE_SETTINGS)?;
                if !is_on && is_strict(me.rows(), me.account())? {
                    me.need(permission::EVERYTHING)
                } else {
                    Ok(())
                }
            }
        }
    }

    fn needs_step_up(&self, context: &Context<'_>) -> Result<bool, Rejection> {
        Ok(match self {
            Self::SetManages { role, manages } => {
                manages.is_some() && *manages != of_role(context.rows, context.account, role)?
            }
            Self::SetStrict(is_on) => *is_on != is_strict(context.rows, context.account)?,
        })
    }

    fn effects(&self) -> Vec<Effect<'_>> {
        match self {
            Self::SetManages { role, .. } => vec![Effect::Changes(Audited::ManagedBy(role))],
            Self::SetStrict(_) => vec![Effect::Changes(Audited::StrictDelegation)],
        }
    }

    fn apply(&self, context: &mut Context<'_>) -> Result<Reply, Rejection> {
        match self {
            Self::SetManages { role, manages } => set_manages(context, role, manages.as_ref()),
            Self::SetStrict(is_on) => {
                let is_changed = *is_on != is_strict(context.rows, context.account)?;
                if is_changed {
                    tables::STRICT_DELEGATION.put(context.rows, context.account, &[], is_on)?;
                }
                Ok(Reply::Changed(is_changed))
            }
        }
    }

    fn audit(&self, _: &Reply) -> (&'static str, String) {
        match self {
            Self::SetManages { role, .. } => ("role.set-manages", Resource::Role(role.clone()).to_string()),
            Self::SetStrict(_) => ("settings.update", Resource::Settings.to_string()),
        }
    }
}

/// The account setting `strict_delegation`.
pub fn is_strict(rows: &dyn Read, account: AccountId) -> Result<bool, Rejection> {
    Ok(tables::STRICT_DELEGATION.get(rows, account, &[])?.is_some_and(|row| row.value))
}

/// What the holders of the role manage.
pub fn of_role(rows: &dyn Read, account: AccountId, role: &RoleName) -> Result<Option<Manages>, Rejection> {
    Ok(tables::ROLE_MANAGES.get(rows, account, role.as_str().as_bytes())?.map(|row| row.value))
}

/// What the principal manages through its roles on `*`.
pub fn of_principal(
    rows: &dyn Read,
    account: AccountId,
    principal: &Principal,
) -> Result<Managed, Rejection> {
    of_roles(rows, account, || effective::roles_of(rows, account, principal))
}

/// What some roles manage together. They are read only if any role of the account manages something.
pub(crate) fn of_roles(
    rows: &dyn Read,
    account: AccountId,
    read_roles: impl FnOnce() -> Result<BTreeSet<RoleName>, Rejection>,
) -> Result<Managed, Rejection> {
    let mut managed = Managed::default();
    if tables::ROLE_MANAGES.count(rows, account, &[], 1) == 0 {
        return Ok(managed);
    }
    for role in read_roles()? {
        match of_role(rows, account, &role)? {
            None => {}
            Some(Manages::All) => managed.is_all = true,
            Some(Manages::Named { roles, groups }) => {
                managed.roles.extend(roles);
                managed.groups.extend(groups);
            }
        }
    }
    Ok(managed)
}

/// Forgets a deleted role, so that a new role with its name has no managers and manages nothing.
pub(crate) fn forget_role(context: &mut Context<'_>, role: &RoleName) -> Result<(), Rejection> {
    if of_role(context.rows, context.account, role)?.is_some() {
        tables::ROLE_MANAGES.delete(context.rows, context.account, role.as_str().as_bytes());
    }
    drop_out(context, |roles, _| roles.remove(role))
}

pub(crate) fn forget_group(context: &mut Context<'_>, group: GroupId) -> Result<(), Rejection> {
    drop_out(context, |_, groups| groups.remove(&group))
}

fn drop_out(
    context: &mut Context<'_>,
    remove: impl Fn(&mut BTreeSet<RoleName>, &mut BTreeSet<GroupId>) -> bool,
) -> Result<(), Rejection> {
    for (key, mut row) in tables::ROLE_MANAGES.scan(context.rows, context.account, &[], None, usize::MAX)? {
        if let Manages::Named { roles, groups } = &mut row.value
            && remove(roles, groups)
        {
            save(context, &role::name_in(&key, 0)?, Some(&row.value))?;
        }
    }
    Ok(())
}

fn set_manages(
    context: &mut Context<'_>,
    name: &RoleName,
    manages: Option<&Manages>,
) -> Result<Reply, Rejection> {
    role::existing(context, name)?;
    if let Some(Manages::Named { roles, groups }) = manages {
        if roles.len().max(groups.len()) > MAX_MANAGED {
            let what = "managed roles, and as many groups, in a role".to_owned();
            return Err(Rejection::LimitReached { what, limit: MAX_MANAGED as u64 });
        }
        roles
            .iter()
            .try_for_each(|role| role::must_exist(context.rows, context.account, role, "manages.roles"))?;
        groups
            .iter()
            .try_for_each(|id| group::must_exist(context.rows, context.account, *id, "manages.groups"))?;
    }
    if of_role(context.rows, context.account, name)?.as_ref() == manages {
        return Ok(Reply::Changed(false));
    }
    save(context, name, manages)?;
    Ok(Reply::Changed(true))
}

fn save(context: &mut Context<'_>, name: &RoleName, manages: Option<&Manages>) -> Result<(), Rejection> {
    tables::ROLE_MANAGES.set(context.rows, context.account, name.as_str().as_bytes(), manages)?;
    role::touch(context, name)
}

#[cfg(test)]
mod tests {
    use uuid::Uuid;

    use super::*;

    #[test]
    fn only_what_is_managed_by_name_replaces_a_permission() {
        let team = GroupId::new(Uuid::from_u128(1));
        let all = Managed { is_all: true, ..Managed::default() };
        let role = Managed { roles: [RoleName::parse("editor").unwrap()].into(), ..Managed::default() };
        let group = Managed { groups: [team].into(), ..Managed::default() };
        let of_roles = [permission::READ_ROLES, permission::ASSIGN_ROLES];
        let of_groups = [permission::READ_GROUPS, permission::WRITE_GROUPS];

        for (managed, replaced) in [(all, &[][..]), (role, &of_roles), (group, &of_groups)] {
            for one in permission::ALL {
                let is_replaced = replaced.contains(&one);
                assert_eq!(managed.replaces(one, "editor", &team.to_string()), is_replaced, "{one}");
                assert_eq!(managed.replaces_for_some(one), is_replaced, "{one}");
                assert!(!managed.replaces(one, "other", &Uuid::nil().to_string()), "{one}");
            }
        }
    }
}
