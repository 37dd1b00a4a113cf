//! Role bindings: a role for a principal or a group, on everything, on a type of resource or on one resource.
//!
//! A role of a principal on `*` is a [`crate::membership`], as older clients expect, and has no row here. Reads show both.
//!
//! # Why a binding on `*` has no end date
//! [`crate::authority::holds`] knows no time, and tokens carry these roles.

mod list;
mod roles;
mod target;

use std::collections::BTreeSet;
use std::fmt;

use serde::{Deserialize, Serialize};

use crate::authority::{Me, permission};
use crate::membership::MAX_ROLES;
use crate::rows::void::{self, Range};
use crate::rows::{joined, tables};
use crate::rule::{Audited, Callers, Effect, Rule, Spec};
use crate::{
    AccountId, Action, Context, GroupId, Noun, Principal, Read, Rejection, Reply, Resource, RoleName,
    Timestamp, directory, group, level, purge, role,
};
pub use list::{Filter, bound, list};
pub(crate) use roles::roles_anywhere;
pub use target::Target;

/// Who gets a role. New variants go at the end.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub enum Grantee {
    Principal(Principal),
    Group(GroupId),
}

/// Identifies a binding.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct BindingKey {
    pub grantee: Grantee,
    pub on: Target,
    pub role: RoleName,
}

/// When a binding holds.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Validity {
    pub created_at: Timestamp,
    pub expires_at: Option<Timestamp>,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Binding {
    pub key: BindingKey,
    pub validity: Validity,
}

/// Create these with [`BindingKey::create`] and [`BindingKey::delete`]. New variants go at the end.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum BindingCommand {
    /// An existing binding gets the new end date.
    Create {
        key: BindingKey,
        expires_at: Option<Timestamp>,
    },
    Delete {
        key: BindingKey,
    },
}

const GROUP_TAG: u8 = b'g';

impl Grantee {
    /// As long as the key of a principal.
    pub(crate) fn key(&self) -> Vec<u8> {
        match self {
            Self::Principal(principal) => principal.key(),
            Self::Group(group) => [&[GROUP_TAG], group.uuid().as_bytes().as_slice()].concat(),
        }
    }

    fn from_key(key: &[u8]) -> Option<Self> {
        match key.split_first()? {
            (&GROUP_TAG, id) => Some(Self::Group(GroupId::new(uuid::Uuid::from_slice(id).ok()?))),
            _ => Principal::from_key(key).map(Self::Principal),
        }
    }
}

impl fmt::Display for Grantee {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Principal(principal) => principal.fmt(f),
            Self::Group(group) => Resource::Group(*group).fmt(f),
        }
    }
}

impl BindingKey {
    /// A membership.
    pub(crate) fn of_member(member: Principal, role: RoleName) -> Self {
        Self { grantee: Grantee::Principal(member), on: Target::all(), role }
    }

    /// The action that creates the binding.
    pub fn create(self, expires_at: Option<Timestamp>) -> Result<Action, Rejection> {
        self.check_end(expires_at)?;
        Ok(match self.member() {
            Some(principal) => Action::AssignRole { principal, role: self.role },
            None => Action::Binding(BindingCommand::Create { key: self, expires_at }),
        })
    }

    /// The action that deletes the binding.
    pub fn delete(self) -> Action {
        match self.member() {
            Some(principal) => Action::UnassignRole { principal, role: self.role },
            None => Action::Binding(BindingCommand::Delete { key: self }),
        }
    }

    /// The principal, if the binding is a membership.
    pub fn member(&self) -> Option<Principal> {
        match self.grantee {
            Grantee::Principal(principal) if self.on.is_all() => Some(principal),
            Grantee::Principal(_) | Grantee::Group(_) => None,
        }
    }

    /// The key of its row. The API shows it in base64url as the ID of the binding.
    pub fn to_bytes(&self) -> Vec<u8> {
        [prefix(&self.grantee, &self.on).as_slice(), self.role.as_str().as_bytes()].concat()
    }

    pub fn from_bytes(bytes: &[u8]) -> Option<Self> {
        let (grantee, rest) = bytes.split_at_checked(Principal::KEY_BYTES)?;
        let (on, role) = std::str::from_utf8(rest).ok()?.split_once('\0')?;
        let (on, role) = (Target::parse(on).ok()?, RoleName::parse(role).ok()?);
        Some(Self { grantee: Grantee::from_key(grantee)?, on, role })
    }

    pub(crate) fn audit_target(&self) -> String {
        format!("{} role/{} on {}", self.grantee, self.role, self.on.escaped())
    }

    /// The key in an index: its first part, and then the key of the row.
    fn indexed(&self, by: &str) -> Vec<u8> {
        joined(by.as_bytes(), &self.to_bytes())
    }

    fn check_end(&self, expires_at: Option<Timestamp>) -> Result<(), Rejection> {
        if expires_at.is_some() && self.on.is_all() {
            let rule = "only a role on a type or on a resource can expire, not one on `*`";
            return Err(Rejection::invalid("expires_at", rule));
        }
        Ok(())
    }
}

impl Validity {
    pub fn has_expired(&self, now: Timestamp) -> bool {
        self.expires_at.is_some_and(|end| end <= now)
    }
}

impl BindingCommand {
    const fn key(&self) -> &BindingKey {
        match self {
            Self::Create { key, .. } | Self::Delete { key } => key,
        }
    }
}

impl Rule for BindingCommand {
    fn spec(&self) -> Spec {
        match self {
            Self::Create { .. } | Self::Delete { .. } => Spec::new(level::BINDINGS, Callers::SignedIn),
        }
    }

    fn authorize(&self, me: &Me<'_>) -> Result<(), Rejection> {
        match self {
            Self::Create { key, .. } => me.assign(&key.role),
            Self::Delete { key } => {
                me.unassign(&key.role)?;
                match &key.grantee {
                    Grantee::Principal(principal) => me.spare_root(principal),
                    Grantee::Group(_) => Ok(()),
                }
            }
        }
    }

    fn needs_step_up(&self, context: &Context<'_>) -> Result<bool, Rejection> {
        let Self::Create { key, expires_at } = self else { return Ok(false) };
        Ok(find(context.rows, context.account, key)?
            .is_none_or(|found| found.validity.expires_at != *expires_at))
    }

    fn effects(&self) -> Vec<Effect<'_>> {
        match self {
            Self::Create { key, .. } => vec![Effect::Changes(Audited::Binding(key))],
            Self::Delete { .. } => vec![],
        }
    }

    fn apply(&self, context: &mut Context<'_>) -> Result<Reply, Rejection> {
        if self.key().member().is_some() {
            return Err(Rejection::Misplaced("a role of a principal on `*` is a membership".to_owned()));
        }
        match self {
            Self::Create { key, expires_at } => create(context, key, *expires_at),
            Self::Delete { key } => {
                find(context.rows, context.account, key)?.ok_or(Rejection::NotFound(Noun::Binding))?;
                remove(context, key);
                Ok(Reply::Done)
            }
        }
    }

    fn audit(&self, _: &Reply) -> (&'static str, String) {
        let target = self.key().audit_target();
        match self {
            Self::Create { .. } => ("binding.create", target),
            Self::Delete { .. } => ("binding.delete", target),
        }
    }
}

/// The binding, also if it is a membership or has expired.
pub fn find(rows: &dyn Read, account: AccountId, key: &BindingKey) -> Result<Option<Binding>, Rejection> {
    let validity = match key.member() {
        Some(principal) => tables::MEMBERSHIP
            .get(rows, account, &crate::membership::key(&principal, &key.role))?
            .map(|row| Validity { created_at: row.value.since, expires_at: None }),
        None => tables::BINDING.get(rows, account, &key.to_bytes())?.map(|row| row.value),
    };
    Ok(validity.map(|validity| Binding { key: key.clone(), validity }))
}

/// The roles that are bound to the grantee on exactly this target, without memberships.
pub(crate) fn roles_on(
    rows: &dyn Read,
    account: AccountId,
    grantee: &Grantee,
    on: &Target,
) -> Result<Vec<(RoleName, Validity)>, Rejection> {
    let prefix = prefix(grantee, on);
    let found = tables::BINDING.scan(rows, account, &prefix, None, usize::MAX)?;
    found.iter().map(|(key, row)| Ok((role::name_in(key, prefix.len())?, row.value))).collect()
}

/// Like [`roles_on`], for several targets.
pub(crate) fn roles_on_any(
    rows: &dyn Read,
    account: AccountId,
    grantee: &Grantee,
    targets: &[&Target],
) -> Result<Vec<(RoleName, Validity)>, Rejection> {
    // Most grantees have fewer bindings, so one scan replaces that for each target.
    let few_bindings = targets.len().max(4);

    let mut roles = Vec::new();
    let first = tables::BINDING.scan(rows, account, &grantee.key(), None, few_bindings)?;
    if first.len() < few_bindings {
        for (key, row) in first {
            let key = BindingKey::from_bytes(&key).ok_or(Rejection::Damaged)?;
            roles.extend(targets.contains(&&key.on).then_some((key.role, row.value)));
        }
    } else {
        for on in targets {
            roles.extend(roles_on(rows, account, grantee, on)?);
        }
    }
    Ok(roles)
}

/// The groups that have the role on `*`, ordered by ID.
pub fn groups_with(rows: &dyn Read, account: AccountId, role: &RoleName) -> Result<Vec<GroupId>, Rejection> {
    let filter = Filter { grantee: None, role: Some(role.clone()), on: Some(Target::all()) };
    let group = |binding: Binding| match binding.key.grantee {
        Grantee::Group(group) => Some(group),
        Grantee::Principal(_) => None,
    };
    Ok(list::bound(rows, account, &filter, None, usize::MAX)?.into_iter().filter_map(group).collect())
}

/// Whether the grantee has any binding, apart from memberships.
pub(crate) fn has_any(rows: &dyn Read, account: AccountId, grantee: &Grantee) -> bool {
    void::may_have_visible(rows, account, &tables::BINDING.key(account, &grantee.key()), MAX_ROLES)
}

/// Deletes the bindings of a deleted principal or group. Memberships stay.
pub(crate) fn forget_grantee(context: &mut Context<'_>, grantee: Grantee) -> Result<(), Rejection> {
    purge::hide_if_large(context, &Range::Bindings(grantee))?;
    remove_all(context, &Filter::of_grantee(grantee))
}

/// The same for a deleted role.
pub(crate) fn forget_role(context: &mut Context<'_>, role: &RoleName) -> Result<(), Rejection> {
    purge::hide_if_large(context, &Range::RoleBindings(role.clone()))?;
    remove_all(context, &Filter::of_role(role.clone()))
}

/// The same for a deleted resource.
pub(crate) fn forget_target(context: &mut Context<'_>, on: &Target) -> Result<(), Rejection> {
    purge::hide_if_large(context, &Range::TargetBindings(on.clone()))?;
    remove_all(context, &Filter::of_target(on.clone()))
}

/// Rejects a caller who may not remove each role that is bound on the target. If a command cannot read all those bindings, the
/// caller must be able to remove any role.
pub(crate) fn may_forget_target(me: &Me<'_>, on: &Target) -> Result<(), Rejection> {
    const MAX_CHECKED: usize = 500;

    if Range::TargetBindings(on.clone()).count_stored(me.rows(), me.account(), MAX_CHECKED + 1) > MAX_CHECKED
    {
        me.need(permission::ASSIGN_ROLES)?;
        return me.manage_all_if_strict();
    }

    let bindings = list::bound(me.rows(), me.account(), &Filter::of_target(on.clone()), None, MAX_CHECKED)?;
    let roles: BTreeSet<_> = bindings.into_iter().map(|binding| binding.key.role).collect();
    roles.iter().try_for_each(|role| me.unassign(role))
}

fn remove_all(context: &mut Context<'_>, filter: &Filter) -> Result<(), Rejection> {
    for binding in list::bound(context.rows, context.account, filter, None, usize::MAX)? {
        remove(context, &binding.key);
    }
    Ok(())
}

pub(crate) fn create(
    context: &mut Context<'_>,
    key: &BindingKey,
    expires_at: Option<Timestamp>,
) -> Result<Reply, Rejection> {
    key.check_end(expires_at)?;
    if expires_at.is_some_and(|end| end <= context.at) {
        return Err(Rejection::invalid("expires_at", "must be in the future"));
    }
    if let Grantee::Principal(who) = &key.grantee {
        directory::guard::grantee(context, who)?;
    }
    let (rows, account) = (&mut *context.rows, context.account);
    match &key.grantee {
        Grantee::Group(id) if group::find(rows, account, *id)?.is_some() => {}
        Grantee::Group(id) => {
            group::find_any(rows, account, *id)?.ok_or(Rejection::NotFound(Noun::Group))?;
            if key.on.is_all() {
                return Err(Rejection::invalid(
                    "on",
                    "an organization or its group cannot have a role on `*`",
                ));
            }
        }
        Grantee::Principal(who) if matches!(who, Principal::Subject(_)) || !who.exists(rows, account)? => {
            return Err(Rejection::NotFound(who.noun()));
        }
        Grantee::Principal(_) => {}
    }
    role::find(rows, account, &key.role)?.ok_or(Rejection::NotFound(Noun::Role))?;
    let before = find(rows, account, key)?.map(|found| found.validity);
    if before.is_some_and(|before| before.expires_at == expires_at) {
        return Ok(Reply::Changed(false));
    }
    if before.is_none()
        && tables::BINDING.count(rows, account, &prefix(&key.grantee, &key.on), MAX_ROLES) >= MAX_ROLES
    {
        return Err(Rejection::LimitReached { what: "roles".to_owned(), limit: MAX_ROLES as u64 });
    }
    let validity = Validity { created_at: before.map_or(context.at, |before| before.created_at), expires_at };
    tables::BINDING.put(rows, account, &key.to_bytes(), &validity)?;
    tables::ROLE_BINDING.put(rows, account, &key.indexed(key.role.as_str()), &())?;
    tables::TARGET_BINDING.put(rows, account, &key.indexed(key.on.as_str()), &())?;
    Ok(Reply::Changed(true))
}

pub(crate) fn remove(context: &mut Context<'_>, key: &BindingKey) {
    tables::BINDING.delete(context.rows, context.account, &key.to_bytes());
    tables::ROLE_BINDING.delete(context.rows, context.account, &key.indexed(key.role.as_str()));
    tables::TARGET_BINDING.delete(context.rows, context.account, &key.indexed(key.on.as_str()));
}

fn prefix(grantee: &Grantee, on: &Target) -> Vec<u8> {
    [grantee.key().as_slice(), on.as_str().as_bytes(), &[0]].concat()
}
