//! Roles: named sets of permissions. Some APIs call a permission a scope.

use std::collections::{BTreeMap, BTreeSet};

use serde::{Deserialize, Serialize};

use crate::authority::permission;
use crate::binding;
use crate::configuration::{self, Object};
use crate::openid::{options, source_role};
use crate::purge::{self, Purge};
use crate::rows::{joined, tables};
use crate::{
    AccountId, Context, Label, Noun, Permission, Read, Rejection, Reply, RoleName, Stored, Timestamp,
    delegation, level, membership, settings,
};

/// A named set of permissions.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Role {
    pub name: RoleName,
    pub description: Option<Label>,
    pub permissions: BTreeSet<Permission>,
    pub created_at: Timestamp,
    pub updated_at: Timestamp,
}

/// The fields of a [`Role`].
type BorrowedRole<'r> = (&'r str, Option<&'r str>, Vec<&'r str>, Timestamp, Timestamp);

/// The data of a new role.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct NewRole {
    pub name: RoleName,
    pub description: Option<Label>,
    pub permissions: BTreeSet<Permission>,
}

/// The changes to a role; an empty description clears it.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct RoleChanges {
    pub description: Option<Label>,
    pub add: BTreeSet<Permission>,
    pub remove: BTreeSet<Permission>,
}

/// Answers [`is_administrative`] for many grants, and decodes each role at most once.
pub(crate) struct AdministrativeRoles<'r> {
    rows: &'r dyn Read,
    account: AccountId,
    known: BTreeMap<RoleName, bool>,
}

impl<'r> AdministrativeRoles<'r> {
    pub(crate) const fn new(rows: &'r dyn Read, account: AccountId) -> Self {
        Self { rows, account, known: BTreeMap::new() }
    }

    pub(crate) fn contains(&mut self, name: &RoleName) -> Result<bool, Rejection> {
        if let Some(known) = self.known.get(name) {
            return Ok(*known);
        }

        let answer = is_administrative(self.rows, self.account, name)?;
        self.known.insert(name.clone(), answer);
        Ok(answer)
    }
}

/// The most permissions in a role.
pub const MAX_PERMISSIONS: usize = 1_000;

/// The role with this name.
pub fn find(rows: &dyn Read, account: AccountId, role: &RoleName) -> Result<Option<Stored<Role>>, Rejection> {
    tables::ROLE.get(rows, account, role.as_str().as_bytes())
}

/// The sorted permissions of a role, without a copy of each: a request may ask for hundreds of roles with a thousand.
pub(crate) fn read_permissions<'r>(
    rows: &'r dyn Read,
    account: AccountId,
    role: &RoleName,
) -> Result<Option<Vec<&'r str>>, Rejection> {
    let found: Option<BorrowedRole<'r>> =
        tables::ROLE.get_borrowed(rows, account, role.as_str().as_bytes())?;
    Ok(found.map(|(_, _, permissions, ..)| permissions))
}

/// Does not decode its permissions.
pub(crate) fn exists(rows: &dyn Read, account: AccountId, role: &RoleName) -> bool {
    tables::ROLE.has(rows, account, role.as_str().as_bytes())
}

/// At most `limit` roles that follow `after`, ordered by name.
pub fn list(
    rows: &dyn Read,
    account: AccountId,
    after: Option<&RoleName>,
    limit: usize,
) -> Result<Vec<Stored<Role>>, Rejection> {
    let after = after.map(|role| role.as_str().as_bytes());
    let page = tables::ROLE.scan(rows, account, &[], after, limit)?;
    Ok(page.into_iter().map(|(_, row)| row).collect())
}

/// The roles that grant `permission`, directly or by a `*`, ordered by name.
pub fn which_hold(
    rows: &dyn Read,
    account: AccountId,
    permission: &str,
) -> Result<BTreeSet<RoleName>, Rejection> {
    let mut roles = BTreeSet::new();
    for covering in Permission::covering(permission) {
        roles.extend(with(rows, account, &covering, None, usize::MAX)?);
    }
    Ok(roles)
}

/// At most `limit` roles that follow `after` and hold exactly this permission text, ordered by name.
fn with(
    rows: &dyn Read,
    account: AccountId,
    permission: &str,
    after: Option<&RoleName>,
    limit: usize,
) -> Result<Vec<RoleName>, Rejection> {
    let prefix = joined(permission.as_bytes(), &[]);
    let after = after.map(|role| joined(permission.as_bytes(), role.as_str().as_bytes()));
    let found = tables::PERMISSION_ROLE.scan(rows, account, &prefix, after.as_deref(), limit)?;
    found.iter().map(|(key, _)| name_in(key, prefix.len())).collect()
}

/// The role name at the end of a key, from `start` on.
pub(crate) fn name_in(key: &[u8], start: usize) -> Result<RoleName, Rejection> {
    let name = key.get(start..).and_then(|name| std::str::from_utf8(name).ok());
    RoleName::parse(name.ok_or(Rejection::Damaged)?)
}

/// The first role after `after` that holds exactly this permission text.
pub(crate) fn next_with(
    rows: &dyn Read,
    account: AccountId,
    permission: &str,
    after: &RoleName,
) -> Result<Option<RoleName>, Rejection> {
    Ok(with(rows, account, permission, Some(after), 1)?.pop())
}

/// Whether the role holds exactly this permission text.
pub(crate) fn has(rows: &dyn Read, account: AccountId, role: &RoleName, permission: &str) -> bool {
    tables::PERMISSION_ROLE.has(rows, account, &joined(permission.as_bytes(), role.as_str().as_bytes()))
}

/// Whether the role grants `permission`, directly or by a `*`.
pub fn grants(rows: &dyn Read, account: AccountId, role: &RoleName, permission: &str) -> bool {
    Permission::covering(permission).any(|held| has(rows, account, role, &held))
}

/// Whether one of the roles grants the permission. It skips all roles up to the next that has it.
pub(crate) fn any_grants(
    rows: &dyn Read,
    account: AccountId,
    roles: &BTreeSet<RoleName>,
    permission: &str,
) -> Result<bool, Rejection> {
    const FEW_ROLES: usize = 8;
    if roles.len() <= FEW_ROLES {
        return Ok(roles.iter().any(|role| grants(rows, account, role, permission)));
    }

    for held in Permission::covering(permission) {
        let mut candidate = roles.first();
        while let Some(role) = candidate {
            if has(rows, account, role, &held) {
                return Ok(true);
            }
            candidate = next_with(rows, account, &held, role)?.and_then(|next| roles.range(next..).next());
        }
    }
    Ok(false)
}

/// Whether the role has an administrative permission, or manages others.
pub fn is_administrative(rows: &dyn Read, account: AccountId, name: &RoleName) -> Result<bool, Rejection> {
    let Some(permissions) = read_permissions(rows, account, name)? else { return Ok(false) };
    Ok(permissions.into_iter().any(permission::is_administrative)
        || delegation::of_role(rows, account, name)?.is_some())
}

/// Rejects an unknown role in the field of another resource.
pub fn must_exist(
    rows: &dyn Read,
    account: AccountId,
    role: &RoleName,
    field: &str,
) -> Result<(), Rejection> {
    find(rows, account, role)?
        .map(drop)
        .ok_or_else(|| Rejection::invalid(field, &format!("there is no role `{role}`")))
}

/// Gives the role a new revision, after a change of a row that the API shows as a part of it.
pub(crate) fn touch(context: &mut Context<'_>, name: &RoleName) -> Result<(), Rejection> {
    let role = existing(context, name)?;
    save(context, role, &BTreeSet::new(), &BTreeSet::new()).map(drop)
}

pub(crate) fn create(context: &mut Context<'_>, new: &NewRole) -> Result<Reply, Rejection> {
    if find(context.rows, context.account, &new.name)?.is_some() {
        return Err(Rejection::RoleExists);
    }
    if context.level >= level::ORDINARY_LIFE {
        new.name.check_new()?;
    }
    let role = Role {
        name: new.name.clone(),
        description: new.description.clone().filter(|text| !text.as_str().is_empty()),
        permissions: BTreeSet::new(),
        created_at: context.at,
        updated_at: context.at,
    };
    save(context, role, &new.permissions, &BTreeSet::new())
}

pub(crate) fn update(
    context: &mut Context<'_>,
    name: &RoleName,
    changes: &RoleChanges,
) -> Result<Reply, Rejection> {
    let before = existing(context, name)?;
    let mut role = before.clone();
    if let Some(text) = &changes.description {
        role.description = Some(text.clone()).filter(|text| !text.as_str().is_empty());
    }
    let add: BTreeSet<_> = changes.add.difference(&before.permissions).cloned().collect();
    let remove: BTreeSet<_> = changes.remove.intersection(&before.permissions).cloned().collect();
    if role == before && add.is_empty() && remove.is_empty() {
        return Ok(Reply::Changed(false));
    }
    save(context, role, &add, &remove)?;
    Ok(Reply::Changed(true))
}

/// Deletes the role with its permissions, memberships and bindings, and removes it wherever else it is named, so that a new role
/// with the same name is empty. The name stays in the MFA requirement, where an empty list would mean everybody.
pub(crate) fn delete(context: &mut Context<'_>, name: &RoleName) -> Result<Reply, Rejection> {
    let role = existing(context, name)?;
    let permissions = role.permissions.clone();
    membership::remove_members(context, name)?;
    binding::forget_role(context, name)?;
    crate::condition::references::forget_role(context, name)?;
    delegation::forget_role(context, name)?;
    crate::organization::roles::forget_role(context, name)?;
    options::forget_role(context, name)?;
    configuration::forget(context, &Object::Role(name.clone()))?;
    source_role::forget(context, name)?;
    if context.level >= level::INVITATIONS {
        settings::remove_role(context, name)?;
        purge::begin(context, Purge::InvitedRole(name.clone()))?;
    }
    save(context, role, &BTreeSet::new(), &permissions)?;
    tables::ROLE.delete(context.rows, context.account, name.as_str().as_bytes());
    Ok(Reply::Done)
}

pub(crate) fn existing(context: &Context<'_>, name: &RoleName) -> Result<Role, Rejection> {
    let found = find(context.rows, context.account, name)?;
    found.map(|row| row.value).ok_or(Rejection::NotFound(Noun::Role))
}

fn save(
    context: &mut Context<'_>,
    mut role: Role,
    add: &BTreeSet<Permission>,
    remove: &BTreeSet<Permission>,
) -> Result<Reply, Rejection> {
    let name = role.name.as_str().as_bytes().to_vec();
    for permission in remove {
        role.permissions.remove(permission);
        let key = joined(permission.as_str().as_bytes(), &name);
        tables::PERMISSION_ROLE.delete(context.rows, context.account, &key);
    }
    for permission in add {
        role.permissions.insert(permission.clone());
        let key = joined(permission.as_str().as_bytes(), &name);
        tables::PERMISSION_ROLE.put(context.rows, context.account, &key, &())?;
    }
    if role.permissions.len() > MAX_PERMISSIONS {
        let what = "permissions in a role".to_owned();
        return Err(Rejection::LimitReached { what, limit: MAX_PERMISSIONS as u64 });
    }
    role.updated_at = context.at;
    tables::ROLE.put(context.rows, context.account, &name, &role)?;
    Ok(Reply::Done)
}
