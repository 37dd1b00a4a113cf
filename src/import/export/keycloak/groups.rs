//! Fits our groups into Keycloak's tree.
//!
//! Here a group can be in several others. In Keycloak it has one parent, whose name is part of its path. So a group becomes
//! a subgroup only if it is named like one, as `staff/engineering` in `staff`. For all other nesting, its users become direct
//! members of the outer group, and so keep their roles.

use std::collections::{BTreeMap, BTreeSet};

use serde_json::{Value, json};

use super::fits;
use super::roles::Roles;
use crate::Group;
use crate::export::KEYCLOAK_GROUP_NAME;
use crate::export::limits::{Losses, claim_name, cut, is_claimed_from};

#[derive(Default)]
pub(super) struct Tree {
    groups: BTreeMap<String, Group>,
    /// The paths that differ from the group's name, without the first slash.
    paths: BTreeMap<String, String>,
}

impl Tree {
    pub(super) fn add(&mut self, group: &Group) {
        self.groups.insert(group.name.clone(), group.clone());
    }

    /// Keycloak looks for `Sales/EMEA` only within `Sales`, if that exists. As a subgroup, it would gain the roles of `Sales`.
    pub(super) fn rename_unreachable(&mut self, losses: &mut Losses) {
        let names: BTreeSet<String> = self.groups.keys().map(|name| name.to_lowercase()).collect();
        let mut taken: BTreeSet<String> =
            names.iter().filter_map(|name| name.split('/').next()).map(str::to_owned).collect();

        for group in self.groups.values() {
            let (parent, name) = place(group);
            if let Some(parent) = parent {
                let path = self.paths.get(parent).map(|path| format!("{path}/{name}"));
                self.paths.extend(path.map(|path| (group.name.clone(), path)));
                continue;
            }

            let mut prefixes = name.match_indices('/').filter_map(|(at, _)| name.get(..at));
            if prefixes.any(|prefix| names.contains(&prefix.to_lowercase()))
                || name.ends_with('/')
                || !fits(name)
            {
                let free = claim_name(&stem(name), |one| taken.insert(one.to_lowercase()));
                losses.add(format!("group {name}: named {free}"));
                self.paths.insert(group.name.clone(), free);
            }
        }
    }

    pub(super) fn to_json(&self, roles: &Roles) -> Value {
        let mut children = BTreeMap::<Option<&str>, Vec<Value>>::new();
        // Backwards, because the name of a subgroup sorts after that of its parent.
        for group in self.groups.values().rev() {
            let (parent, name) = place(group);
            let inner = children.remove(&Some(group.name.as_str())).unwrap_or_default();
            let new_name = self.paths.get(&group.name).filter(|_| parent.is_none());
            let mut written = super::object(json!({
                "name": new_name.map_or(name, String::as_str),
                "path": self.path_of(&group.name),
                "attributes": (new_name.is_some() && fits(name)).then(|| json!({KEYCLOAK_GROUP_NAME: [name]})),
            }));
            written.insert("subGroups".to_owned(), inner.into_iter().rev().collect());
            roles.assign(&mut written, &group.roles);
            children.entry(parent).or_default().push(written.into());
        }
        children.remove(&None).unwrap_or_default().into_iter().rev().collect()
    }

    /// The groups that a member of `direct` must be in.
    pub(super) fn paths_of(&self, direct: &[String]) -> Vec<String> {
        let mut listed: BTreeSet<&str> = direct.iter().map(String::as_str).collect();
        let (mut seen, mut waiting) = (listed.clone(), listed.iter().copied().collect::<Vec<_>>());
        while let Some(name) = waiting.pop() {
            let Some(group) = self.groups.get(name) else { continue };
            for parent in &group.parents {
                if place(group).0 != Some(parent) {
                    listed.insert(parent);
                }
                if seen.insert(parent) {
                    waiting.push(parent);
                }
            }
        }
        listed.into_iter().map(|name| self.path_of(name)).collect()
    }

    fn path_of(&self, name: &str) -> String {
        format!("/{}", self.paths.get(name).map_or(name, String::as_str))
    }
}

/// Whether an export can have renamed the group so. An attribute alone must not make it another group.
pub(crate) fn is_renamed(original: &str, name: &str) -> bool {
    is_claimed_from(&stem(original), name)
}

fn stem(name: &str) -> String {
    cut(name, 190).replace('/', "-")
}

/// The parent in the tree, and the name below it.
fn place(group: &Group) -> (Option<&str>, &str) {
    match group.name.rsplit_once('/') {
        Some((parent, name))
            if !name.is_empty() && fits(name) && group.parents.iter().any(|one| one == parent) =>
        {
            (Some(parent), name)
        }
        Some(_) | None => (None, &group.name),
    }
}
