//! The definition of a decision. It reads whole tables, and none of their indexes.

use std::collections::{BTreeMap, BTreeSet};

use super::super::pools::{GROUPS, group};
use crate::binding::{self, Binding, BindingKey, Filter, Grantee, Target};
use crate::decision::{Decision, Facts, Question};
use crate::group::{self as groups, nested};
use crate::resource::{self, MAX_ANCESTORS};
use crate::role::Role;
use crate::rows::tables;
use crate::{GroupId, Permission, RoleName};

pub(super) struct Oracle<'a> {
    facts: Facts<'a>,
    roles: Vec<Role>,
    /// Also memberships, and expired ones.
    bindings: Vec<Binding>,
    parents: BTreeMap<Target, BTreeSet<Target>>,
}

impl<'a> Oracle<'a> {
    pub(super) fn read(facts: Facts<'a>) -> Self {
        let Facts { rows, account, .. } = facts;
        let roles = tables::ROLE.scan(rows, account, &[], None, usize::MAX).unwrap();
        let registered = tables::REGISTERED.scan(rows, account, &[], None, usize::MAX).unwrap();
        let parents =
            registered.into_iter().map(|(key, row)| (resource::target_in(&key).unwrap(), row.value.parents));
        Self {
            facts,
            roles: roles.into_iter().map(|(_, row)| row.value).collect(),
            bindings: binding::list(rows, account, &Filter::default(), None, usize::MAX).unwrap(),
            parents: parents.collect(),
        }
    }

    pub(super) fn decide(&self, question: Question<'_>) -> Decision {
        let Ok(standing) = question.principal.standing(self.facts.rows, self.facts.account) else {
            return Decision::Inactive;
        };
        if standing.is_root {
            return Decision::Root;
        }
        if !self.list_granting(question).is_empty() {
            return Decision::Granted;
        }

        let is_too_deep = heir(question).is_some_and(|one| self.list_ancestors(one).len() > MAX_ANCESTORS);
        if is_too_deep { Decision::TooManyAncestors } else { Decision::NoRole }
    }

    /// The bindings that give the permission, in the order of their keys.
    pub(super) fn list_granting(&self, question: Question<'_>) -> Vec<&BindingKey> {
        let mut targets = BTreeSet::from([Target::all()]);
        let ancestors = heir(question).map(|one| self.list_ancestors(one));
        let ancestors = ancestors.filter(|all| all.len() <= MAX_ANCESTORS);
        for one in ancestors.into_iter().flatten().chain(bindable(question)) {
            targets.extend([one.clone(), one.whole_type().unwrap()]);
        }

        let is_granting = |Binding { key, validity }: &&Binding| {
            targets.contains(&key.on)
                && validity.expires_at.is_none_or(|end| self.facts.now < end)
                && self.list_roles_with(question.permission).any(|role| *role == key.role)
                && self.includes(key.grantee, Grantee::Principal(*question.principal))
        };
        let mut keys: Vec<_> = self.bindings.iter().filter(is_granting).map(|one| &one.key).collect();
        keys.sort();
        keys
    }

    pub(super) fn list_roles_with(&self, permission: &Permission) -> impl Iterator<Item = &RoleName> {
        let has_it = |role: &&Role| role.permissions.iter().any(|held| held.covers(permission.as_str()));
        self.roles.iter().filter(has_it).map(|role| &role.name)
    }

    /// Whether it is a direct member.
    pub(super) fn is_member(&self, group: GroupId, member: &Grantee) -> bool {
        let Facts { rows, account, .. } = self.facts;
        match member {
            Grantee::Principal(principal) => groups::is_member(rows, account, group, principal),
            Grantee::Group(child) => nested::is_child(rows, account, group, *child),
        }
    }

    /// The resources of a type that are registered, are a parent, or have a binding.
    pub(super) fn list_known(&self, kind: &str) -> Vec<Target> {
        let bound = self.bindings.iter().map(|binding| &binding.key.on);
        let all: BTreeSet<_> =
            self.parents.keys().chain(self.parents.values().flatten()).chain(bound).collect();
        all.into_iter().filter(|one| one.is_single() && one.kind() == Some(kind)).cloned().collect()
    }

    /// The permissions of a type that some role names.
    pub(super) fn list_actions(&self, kind: &str) -> Vec<Permission> {
        let is_action = |permission: &&Permission| {
            let parts = permission.as_str().split_once(':');
            parts.is_some_and(|(head, action)| head == kind && !action.contains([':', '*']))
        };
        let all: BTreeSet<_> =
            self.roles.iter().flat_map(|role| &role.permissions).filter(is_action).collect();
        all.into_iter().cloned().collect()
    }

    fn includes(&self, outer: Grantee, inner: Grantee) -> bool {
        outer == inner
            || (0..GROUPS)
                .map(group)
                .any(|one| self.is_member(one, &inner) && self.includes(outer, Grantee::Group(one)))
    }

    fn list_ancestors(&self, resource: &Target) -> BTreeSet<&Target> {
        let parents = self.parents.get(resource).into_iter().flatten();
        parents.flat_map(|parent| self.list_ancestors(parent).into_iter().chain([parent])).collect()
    }
}

/// The resource, if the permission is of its type: only those are inherited.
fn heir(question: Question<'_>) -> Option<&Target> {
    let kind = question.permission.as_str().split(':').next();
    bindable(question).filter(|resource| resource.kind() == kind)
}

/// The resource, unless the permission is administrative: only roles on `*` give those.
fn bindable(question: Question<'_>) -> Option<&Target> {
    question.resource.filter(|_| !question.permission.as_str().starts_with("iam:"))
}
