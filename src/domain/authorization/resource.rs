//! Registered resources: the objects of applications, with their parents. A role on an ancestor reaches a resource.
//!
//! Registration is optional, also for a parent. Conditions read the attributes.
//!
//! Inherited access is never stored, so moving a resource with any number of descendants writes a few rows.
//!
//! # Why a move requires more than the resource's own type
//! A new parent passes its bindings to all descendants. With `folder:*` alone, a caller could move any folder into its own, and
//! so read the records in it. No command may walk the descendants, so `nesting` knows which types can be among them.
//! A resource inherits nothing beyond its `TYPE:*`, so the mover already has all that a move can grant.
//!
//! # Why a resource can have too many ancestors
//! For the same reason, a command sees only the ancestors of the resource that it sets. A move can push descendants past the
//! limit. These inherit nothing, rather than a part that depends on the order of a walk.

pub(crate) mod nesting;

use std::collections::BTreeSet;

use serde::{Deserialize, Serialize};

use crate::authority::{Me, permission};
use crate::binding::{self, Target};
use crate::rows::void::Range;
use crate::rows::{joined, tables};
use crate::rule::{Callers, Effect, Rule, Spec};
use crate::user::attributes::Attributes;
use crate::{AccountId, Context, Noun, Permission, Read, Rejection, Reply, Stored, Timestamp, audit, level};
pub use nesting::MAX_NESTINGS;

/// The most parents of a resource.
pub const MAX_PARENTS: usize = 8;
/// The most ancestors from which a resource inherits.
pub const MAX_ANCESTORS: usize = 64;

/// A registered resource. Its attributes have a row of their own, which only conditions read.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Registered {
    pub parents: BTreeSet<Target>,
    pub created_at: Timestamp,
    pub updated_at: Timestamp,
}

/// New variants go at the end.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum ResourceCommand {
    /// Registers the resource, or replaces its parents and attributes.
    Set { resource: Target, parents: BTreeSet<Target>, attributes: Attributes },
    /// Its bindings stay, as for a resource that was never registered.
    Delete { resource: Target },
    /// Also deletes the bindings on it, so that a later resource with its ID has none of them.
    DeleteWithBindings { resource: Target },
}

impl ResourceCommand {
    /// Without the bindings, this is the command that every node knows during an upgrade.
    pub fn delete(resource: Target, with_bindings: bool) -> Self {
        if with_bindings { Self::DeleteWithBindings { resource } } else { Self::Delete { resource } }
    }

    const fn resource(&self) -> &Target {
        match self {
            Self::Set { resource, .. }
            | Self::Delete { resource }
            | Self::DeleteWithBindings { resource } => resource,
        }
    }

    fn adds_parent(&self, rows: &dyn Read, account: AccountId) -> Result<bool, Rejection> {
        let Self::Set { resource, parents, .. } = self else { return Ok(false) };
        Ok(!parents.is_subset(&parents_of(rows, account, resource)?))
    }
}

impl Rule for ResourceCommand {
    fn spec(&self) -> Spec {
        match self {
            Self::Set { .. } | Self::Delete { .. } => Spec::new(level::RESOURCES, Callers::SignedIn),
            Self::DeleteWithBindings { .. } => Spec::new(level::RESOURCE_BINDINGS, Callers::SignedIn),
        }
    }

    fn authorize(&self, me: &Me<'_>) -> Result<(), Rejection> {
        me.need(permission::WRITE_RESOURCES)?;
        if let Self::DeleteWithBindings { resource } = self {
            binding::may_forget_target(me, resource)?;
        }

        let resource = self.resource();
        let kind = kind_of(resource, "id")?;
        let is_move = self.adds_parent(me.rows(), me.account())?;
        let kinds = if is_move && has_children(me.rows(), me.account(), resource) {
            nesting::Nesting::of(me.rows(), me.account())?.below(kind)
        } else {
            BTreeSet::from([kind.to_owned()])
        };

        // A manager gives roles only with `iam:roles:assign`, so managing is not enough to pass bindings on.
        if is_move && level::of(me.rows())? >= level::RESOURCE_GUARDS {
            return kinds.iter().try_for_each(|kind| me.need(&format!("{kind}:*")));
        }

        let wildcards = kinds.iter().map(|kind| Permission::parse(&format!("{kind}:*")));
        me.grant(wildcards.collect::<Result<Vec<_>, _>>()?.iter())
    }

    /// A new parent grants access, as a binding does.
    fn needs_step_up(&self, context: &Context<'_>) -> Result<bool, Rejection> {
        self.adds_parent(context.rows, context.account)
    }

    fn effects(&self) -> Vec<Effect<'_>> {
        Vec::new()
    }

    fn apply(&self, context: &mut Context<'_>) -> Result<Reply, Rejection> {
        match self {
            Self::Set { resource, parents, attributes } => set(context, resource, parents, attributes),
            Self::Delete { resource } => delete(context, resource),
            Self::DeleteWithBindings { resource } => delete_with_bindings(context, resource),
        }
    }

    fn audit(&self, _: &Reply) -> (&'static str, String) {
        let target = self.resource().escaped();
        match self {
            Self::Set { parents, .. } if parents.is_empty() => ("resource.set", target),
            Self::Set { parents, .. } => {
                let parents: Vec<_> = parents.iter().map(Target::escaped).collect();
                ("resource.set", format!("{target} in {}", parents.join(" ")))
            }
            Self::Delete { .. } | Self::DeleteWithBindings { .. } => ("resource.delete", target),
        }
    }
}

/// The resource, if it is registered.
pub fn find(
    rows: &dyn Read,
    account: AccountId,
    resource: &Target,
) -> Result<Option<Stored<Registered>>, Rejection> {
    tables::REGISTERED.get(rows, account, resource.as_str().as_bytes())
}

/// Empty if the resource is not registered.
pub fn attributes_of(
    rows: &dyn Read,
    account: AccountId,
    resource: &Target,
) -> Result<Attributes, Rejection> {
    let found = tables::REGISTERED_ATTRIBUTES.get(rows, account, resource.as_str().as_bytes())?;
    Ok(found.map_or_default(|row| row.value))
}

/// At most `limit` registered resources of a type whose ID follows `after`, ordered by ID.
pub fn list(
    rows: &dyn Read,
    account: AccountId,
    kind: &str,
    after: Option<&Target>,
    limit: usize,
) -> Result<Vec<(Target, Stored<Registered>)>, Rejection> {
    let after = after.map(|after| after.as_str().as_bytes());
    let page = tables::REGISTERED.scan(rows, account, format!("{kind}/").as_bytes(), after, limit)?;
    page.into_iter().map(|(key, row)| Ok((target_in(&key)?, row))).collect()
}

/// At most `limit` types that have a registered resource and follow `after`.
pub fn list_kinds(
    rows: &dyn Read,
    account: AccountId,
    after: Option<&str>,
    limit: usize,
) -> Result<Vec<String>, Rejection> {
    let mut kinds: Vec<String> = Vec::new();
    while kinds.len() < limit {
        // No UTF-8 text has the last byte.
        let last =
            kinds.last().map(String::as_str).or(after).map(|kind| [kind.as_bytes(), b"/\xff"].concat());
        let Some((key, _)) = tables::REGISTERED.scan(rows, account, &[], last.as_deref(), 1)?.pop() else {
            break;
        };
        kinds.push(target_in(&key)?.kind().ok_or(Rejection::Damaged)?.to_owned());
    }
    Ok(kinds)
}

/// At most `limit` children that follow `after`, ordered by type and ID. With `kind`, only those of this type.
pub fn children_of(
    rows: &dyn Read,
    account: AccountId,
    (parent, kind): (&Target, Option<&str>),
    after: Option<&Target>,
    limit: usize,
) -> Result<Vec<Target>, Rejection> {
    let head = parent.as_str().len() + 1;
    let prefix =
        joined(parent.as_str().as_bytes(), kind.map_or_default(|kind| format!("{kind}/")).as_bytes());
    let after = after.map(|after| child_key(parent, after));
    let page = tables::RESOURCE_CHILD.scan(rows, account, &prefix, after.as_deref(), limit)?;
    page.iter().map(|(key, _)| target_in(key.get(head..).unwrap_or_default())).collect()
}

/// The ancestors, nearest first. `None` if there are more than [`MAX_ANCESTORS`].
pub fn ancestors_of(
    rows: &dyn Read,
    account: AccountId,
    resource: &Target,
) -> Result<Option<Vec<Target>>, Rejection> {
    let ancestors = walk_up(rows, account, parents_of(rows, account, resource)?)?;
    Ok(Some(ancestors).filter(|all| all.len() <= MAX_ANCESTORS))
}

/// Whether the walk up from the resource meets `ancestor`.
pub(crate) fn has_ancestor(
    rows: &dyn Read,
    account: AccountId,
    resource: &Target,
    ancestor: &Target,
) -> Result<bool, Rejection> {
    Ok(walk_up(rows, account, parents_of(rows, account, resource)?)?.contains(ancestor))
}

/// The parents and their ancestors, nearest first. The walk stops once it is past [`MAX_ANCESTORS`].
fn walk_up(rows: &dyn Read, account: AccountId, parents: BTreeSet<Target>) -> Result<Vec<Target>, Rejection> {
    let mut ancestors: Vec<_> = parents.into_iter().collect();
    let mut next = 0;
    while let Some(ancestor) = ancestors.get(next).filter(|_| ancestors.len() <= MAX_ANCESTORS) {
        for parent in parents_of(rows, account, ancestor)? {
            if !ancestors.contains(&parent) {
                ancestors.push(parent);
            }
        }
        next += 1;
    }
    Ok(ancestors)
}

fn parents_of(rows: &dyn Read, account: AccountId, resource: &Target) -> Result<BTreeSet<Target>, Rejection> {
    Ok(find(rows, account, resource)?.map_or_default(|row| row.value.parents))
}

/// Whether a registered resource names it as a parent.
pub fn has_children(rows: &dyn Read, account: AccountId, resource: &Target) -> bool {
    tables::RESOURCE_CHILD.count(rows, account, &joined(resource.as_str().as_bytes(), &[]), 1) > 0
}

fn set(
    context: &mut Context<'_>,
    resource: &Target,
    parents: &BTreeSet<Target>,
    attributes: &Attributes,
) -> Result<Reply, Rejection> {
    kind_of(resource, "id")?;
    if parents.len() > MAX_PARENTS {
        return Err(Rejection::invalid("parents", "a resource has at most 8 parents"));
    }

    let (rows, account) = (&mut *context.rows, context.account);
    let before = find(rows, account, resource)?.map(|row| row.value);
    let is_same = before.as_ref().is_some_and(|before| before.parents == *parents);
    if is_same && attributes_of(rows, account, resource)? == *attributes {
        return Ok(Reply::Changed(false));
    }

    let created_at = before.as_ref().map_or(context.at, |before| before.created_at);
    let former = before.map_or_default(|before| before.parents);
    // Without a new parent, a resource that is past the limit can still be changed, and so be repaired.
    if !parents.is_subset(&former) {
        check_ancestors(rows, account, resource, parents)?;
    }

    let key = resource.as_str().as_bytes();
    let registered = Registered { parents: parents.clone(), created_at, updated_at: context.at };
    tables::REGISTERED.put(rows, account, key, &registered)?;
    tables::REGISTERED_ATTRIBUTES.set(rows, account, key, Some(attributes).filter(|all| !all.is_empty()))?;
    former.difference(parents).try_for_each(|parent| unlink(context, parent, resource))?;
    parents.difference(&former).try_for_each(|parent| link(context, parent, resource))?;
    Ok(Reply::Changed(true))
}

fn check_ancestors(
    rows: &dyn Read,
    account: AccountId,
    resource: &Target,
    parents: &BTreeSet<Target>,
) -> Result<(), Rejection> {
    let ancestors = walk_up(rows, account, parents.clone())?;
    if ancestors.contains(resource) {
        return Err(Rejection::ResourceCycle);
    }
    if ancestors.len() > MAX_ANCESTORS {
        return Err(Rejection::TooManyAncestors);
    }
    Ok(())
}

fn delete(context: &mut Context<'_>, resource: &Target) -> Result<Reply, Rejection> {
    let (rows, account) = (&mut *context.rows, context.account);
    let found = find(rows, account, resource)?.ok_or(Rejection::NotFound(Noun::Resource))?;
    if has_children(rows, account, resource) {
        return Err(Rejection::ResourceHasChildren);
    }

    tables::REGISTERED.delete(rows, account, resource.as_str().as_bytes());
    tables::REGISTERED_ATTRIBUTES.delete(rows, account, resource.as_str().as_bytes());
    found.value.parents.iter().try_for_each(|parent| unlink(context, parent, resource))?;
    Ok(Reply::Done)
}

fn delete_with_bindings(context: &mut Context<'_>, resource: &Target) -> Result<Reply, Rejection> {
    kind_of(resource, "id")?;

    // Bindings require no registration.
    let has_bindings =
        Range::TargetBindings(resource.clone()).count_stored(context.rows, context.account, 1) > 0;
    if !has_bindings || find(context.rows, context.account, resource)?.is_some() {
        delete(context, resource)?;
    }

    binding::forget_target(context, resource)?;
    audit::append_beside(context, "resource.delete-bindings", resource.escaped(), "")?;
    Ok(Reply::Done)
}

fn link(context: &mut Context<'_>, parent: &Target, child: &Target) -> Result<(), Rejection> {
    nesting::add(context, kind_of(parent, "parents")?, kind_of(child, "id")?)?;
    tables::RESOURCE_CHILD.put(context.rows, context.account, &child_key(parent, child), &())
}

fn unlink(context: &mut Context<'_>, parent: &Target, child: &Target) -> Result<(), Rejection> {
    tables::RESOURCE_CHILD.delete(context.rows, context.account, &child_key(parent, child));
    nesting::remove(context, kind_of(parent, "parents")?, kind_of(child, "id")?)
}

/// The type of a single resource. A wildcard is rejected.
fn kind_of<'t>(resource: &'t Target, field: &str) -> Result<&'t str, Rejection> {
    let kind = resource.kind().filter(|_| resource.is_single());
    kind.ok_or_else(|| {
        Rejection::invalid(field, "the ID `*` stands for all resources of a type, and cannot be registered")
    })
}

fn child_key(parent: &Target, child: &Target) -> Vec<u8> {
    joined(parent.as_str().as_bytes(), child.as_str().as_bytes())
}

/// The target at the start of a key, up to the first NUL.
pub(crate) fn target_in(key: &[u8]) -> Result<Target, Rejection> {
    let text = key.split(|byte| *byte == 0).next().and_then(|text| std::str::from_utf8(text).ok());
    text.and_then(|text| Target::parse(text).ok()).ok_or(Rejection::Damaged)
}
