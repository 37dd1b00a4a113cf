//! Follows bindings to the few principals or resources that a search must try.
//!
//! The candidates include everything that is allowed, and may include more. `None` means that they are too many to collect.
//! Rows are counted before they are read, so that giving up costs little.
//!
//! A search for resources follows the subject's bindings down to the parents of the results, and merges their sorted children
//! as far as the page needs them. If the way down exceeds the page's budget of rows, all resources of the type are
//! candidates.

use std::collections::BTreeSet;

use serde::Serialize;
use serde::de::DeserializeOwned;
use uuid::Uuid;

use super::search::SubjectKind;
use super::{Case, Facts, Inputs, Question, Reach};
use crate::binding::{self, BindingKey, Filter, Grantee, Target};
use crate::group::{self, nested};
use crate::resource::nesting::Nesting;
use crate::rows::{Table, joined, tables};
use crate::{GroupId, Permission, Principal, Rejection, account, membership, resource, role};

/// How many more rows may be read.
struct Budget<'a> {
    facts: Facts<'a>,
    left: usize,
}

impl Budget<'_> {
    /// Pays for the rows with this prefix, if they fit. To count them costs much less than to read them.
    fn pay<V: Serialize + DeserializeOwned>(&mut self, table: &Table<V>, prefix: &[u8]) -> bool {
        let count = table.count(self.facts.rows, self.facts.account, prefix, self.left.saturating_add(1));
        let fits = count <= self.left;
        self.left = self.left.saturating_sub(count);
        fits
    }
}

/// The IDs of resources in their order, merged from the children of several parents. Only those that a page tries are read.
pub(super) struct ResourceIds {
    /// The next ID of each source. With it is the key prefix of its later siblings, if these are candidates too.
    heads: BTreeSet<(String, Option<Vec<u8>>)>,
}

impl ResourceIds {
    /// The first ID that follows `after`, which must not go back between calls.
    pub(super) fn find_next(&mut self, facts: Facts<'_>, after: &str) -> Result<Option<String>, Rejection> {
        while self.heads.first().is_some_and(|(id, _)| id.as_str() <= after) {
            let Some((_, Some(prefix))) = self.heads.pop_first() else { continue };
            let passed = [prefix.as_slice(), after.as_bytes()].concat();
            let found = tables::RESOURCE_CHILD.scan(facts.rows, facts.account, &prefix, Some(&passed), 1)?;

            if let Some((key, _)) = found.first() {
                let id = key.get(prefix.len()..).and_then(|id| std::str::from_utf8(id).ok());
                self.heads.insert((id.ok_or(Rejection::Damaged)?.to_owned(), Some(prefix)));
            }
        }
        Ok(self.heads.first().map(|(id, _)| id.clone()))
    }
}

/// The IDs of the principals that may have the permission.
pub(super) fn of_subjects(
    facts: Facts<'_>,
    kind: SubjectKind,
    (permission, resource): (&Permission, Option<&Target>),
    budget: usize,
) -> Result<Option<BTreeSet<Uuid>>, Rejection> {
    let Facts { rows, account, .. } = facts;
    let mut budget = Budget { facts, left: budget };
    let root = account::find(rows, account)?.and_then(|row| row.value.root());
    let mut principals: Vec<_> = root.map(Principal::User).into_iter().collect();

    let roles = role::which_hold(rows, account, permission.as_str())?;
    for role in &roles {
        if !budget.pay(&tables::ROLE_MEMBER, &joined(role.as_str().as_bytes(), &[])) {
            return Ok(None);
        }
        principals.extend(membership::members_of(rows, account, role, None, usize::MAX)?);
    }

    let mut groups = Vec::new();
    for on in Reach::of(facts, resource)?.targets_for(permission).iter().cloned().chain([Target::all()]) {
        if !budget.pay(&tables::TARGET_BINDING, &joined(on.as_str().as_bytes(), &[])) {
            return Ok(None);
        }
        let bindings =
            binding::bound(rows, account, &Filter { on: Some(on), ..Filter::default() }, None, usize::MAX)?;
        for binding in bindings.iter().filter(|binding| roles.contains(&binding.key.role)) {
            match binding.key.grantee {
                Grantee::Principal(principal) => principals.push(principal),
                Grantee::Group(group) => groups.push(group),
            }
        }
    }

    let Some(members) = list_members(&mut budget, groups)? else { return Ok(None) };
    Ok(Some(principals.into_iter().chain(members).filter_map(|one| kind.id_of(one)).collect()))
}

/// The members of the groups, and of all groups inside them.
fn list_members(
    budget: &mut Budget<'_>,
    mut groups: Vec<GroupId>,
) -> Result<Option<Vec<Principal>>, Rejection> {
    let Facts { rows, account, .. } = budget.facts;
    let mut seen = BTreeSet::new();
    while let Some(group) = groups.pop() {
        if !seen.insert(group) {
            continue;
        }
        if !budget.pay(&tables::GROUP_MEMBER, group.uuid().as_bytes()) {
            return Ok(None);
        }
        groups.extend(nested::children_of(rows, account, group)?);
    }

    let mut members = Vec::new();
    for group in seen {
        members.extend(group::members_of(rows, account, group, None, usize::MAX)?);
    }
    Ok(Some(members))
}

/// The IDs of the resources of a type on which the principal may have the permission.
pub(super) fn of_resources(
    facts: Facts<'_>,
    (principal, permission): (&Principal, &Permission),
    kind: &str,
    budget: usize,
) -> Result<Option<ResourceIds>, Rejection> {
    // Conditions and tokens only restrict, so the roles alone lead to all candidates.
    let inputs = &Inputs::at(facts.now);
    match Case::open(facts, Question { principal, permission, resource: None, inputs })? {
        None => return Ok(Some(ResourceIds { heads: BTreeSet::new() })),
        Some(case) if case.decide_by_roles()?.is_allowed() => return Ok(None),
        Some(_) => {}
    }

    let mut budget = Budget { facts, left: budget };
    let nesting = Nesting::of(facts.rows, facts.account)?;
    let mut kinds = nesting.above(kind);
    let Some(bound) = list_bound(&mut budget, (principal, permission), &kinds)? else { return Ok(None) };

    // Unless one result can lead to another, the walk ends at their parents, however many children these have.
    let is_leaf = !nesting.children_of(kind).any(|child| kinds.contains(child));
    if is_leaf {
        kinds.remove(kind);
    }
    let Some(reached) = walk_down(&mut budget, bound, (&nesting, &kinds))? else { return Ok(None) };

    let mut heads = BTreeSet::new();
    for one in &reached {
        let own_kind = one.kind().unwrap_or_default();
        if own_kind == kind {
            heads.insert((one.id().unwrap_or_default().to_owned(), None));
        } else if is_leaf && nesting.children_of(own_kind).any(|child| child == kind) {
            heads.insert((String::new(), Some(prefix_of_children(one, kind))));
        }
    }
    Ok(Some(ResourceIds { heads }))
}

/// The resources of `level`, and their descendants of the types `kinds`.
fn walk_down(
    budget: &mut Budget<'_>,
    mut level: Vec<Target>,
    (nesting, kinds): (&Nesting, &BTreeSet<String>),
) -> Result<Option<BTreeSet<Target>>, Rejection> {
    let Facts { rows, account, .. } = budget.facts;
    let mut reached = BTreeSet::new();
    while !level.is_empty() {
        level.retain(|one| reached.insert(one.clone()));

        let mut paid = Vec::new();
        for parent in &level {
            let child_kinds = nesting.children_of(parent.kind().unwrap_or_default());
            for kind in child_kinds.filter(|kind| kinds.contains(*kind)) {
                if !budget.pay(&tables::RESOURCE_CHILD, &prefix_of_children(parent, kind)) {
                    return Ok(None);
                }
                paid.push((parent, Some(kind)));
            }
        }

        let mut children = Vec::new();
        for family in paid {
            children.extend(resource::children_of(rows, account, family, None, usize::MAX)?);
        }
        level = children;
    }
    Ok(Some(reached))
}

fn prefix_of_children(parent: &Target, kind: &str) -> Vec<u8> {
    joined(parent.as_str().as_bytes(), format!("{kind}/").as_bytes())
}

/// The resources of these types on which the principal or one of its groups has a role with the permission. A whole type is too many.
fn list_bound(
    budget: &mut Budget<'_>,
    (principal, permission): (&Principal, &Permission),
    kinds: &BTreeSet<String>,
) -> Result<Option<Vec<Target>>, Rejection> {
    let Facts { rows, account, now } = budget.facts;
    let roles = role::which_hold(rows, account, permission.as_str())?;
    let groups = nested::all_grantees_of(rows, account, principal)?;

    let mut bound = Vec::new();
    for grantee in std::iter::once(Grantee::Principal(*principal)).chain(groups.ids().map(Grantee::Group)) {
        for kind in kinds {
            let prefix = [grantee.key().as_slice(), kind.as_bytes(), b"/"].concat();
            if !budget.pay(&tables::BINDING, &prefix) {
                return Ok(None);
            }
            for (key, row) in tables::BINDING.scan(rows, account, &prefix, None, usize::MAX)? {
                let key = BindingKey::from_bytes(&key).ok_or(Rejection::Damaged)?;
                if roles.contains(&key.role) && !row.value.has_expired(now) {
                    bound.push(key.on);
                }
            }
        }
    }
    Ok(bound.iter().all(Target::is_single).then_some(bound))
}
