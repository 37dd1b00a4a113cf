//! A principal's roles and groups, as Keycloak names them.

use std::collections::BTreeMap;

use super::Keycloak;
use crate::app::Failure;
use crate::app::openid::mapped::Subject;
use crate::domain::openid::client::{self, ClientId};
use crate::domain::openid::keycloak::mapper::{Mapper, MapperEffect};
use crate::domain::openid::options::{self, SharedGroups};
use crate::domain::openid::source_role;
use crate::domain::{GroupId, Label, Rejection, effective, group};

/// The old names of the roles that a token may list.
#[derive(Default)]
pub(super) struct Roles {
    pub(super) of_realm: Vec<String>,
    pub(super) by_client: BTreeMap<String, Vec<String>>,
}

pub(super) fn list_held(subject: Subject<'_>) -> Result<Vec<String>, Rejection> {
    let Subject { view, account, principal, is_confined, .. } = subject;
    if is_confined {
        return Ok(Vec::new());
    }

    let roles = effective::roles_of(view, account, principal)?;
    roles.iter().map(|role| source_role::name_of(view, account, role)).collect()
}

impl Keycloak<'_> {
    pub(super) fn roles(&self) -> Result<Roles, Failure> {
        let mut roles = Roles::default();
        if !self.has_scope("roles")
            && !self.mappers().filter_map(Mapper::claim).any(|claim| claim.source.has_roles())
        {
            return Ok(roles);
        }

        let mut names = list_held(self.subject)?;
        let mut in_scope: Vec<&Label> = self.format.roles.iter().flatten().collect();
        in_scope.extend(self.scopes.iter().filter_map(|scope| self.extras.scope_roles.get(scope)).flatten());
        for mapper in self.mappers() {
            let MapperEffect::Role(role) = &mapper.effect else { continue };
            in_scope.push(role);
            if !names.iter().any(|name| name == role.as_str()) {
                names.push(role.to_string());
            }
        }

        for name in &names {
            let is_listed = self.format.roles.is_none() || in_scope.iter().any(|one| one.as_str() == name);
            match self.split_role(name)? {
                Some((owner, own)) if is_listed || owner == self.client.as_str() => {
                    roles.by_client.entry(owner.to_owned()).or_default().push(own.to_owned());
                }
                None if is_listed => roles.of_realm.push(name.clone()),
                Some(_) | None => {}
            }
        }
        Ok(roles)
    }

    /// The client and the rest of a role `CLIENT:NAME`; `None` for a role of the realm. Both parts may have colons.
    fn split_role<'n>(&self, name: &'n str) -> Result<Option<(&'n str, &'n str)>, Rejection> {
        let mut splits =
            name.rmatch_indices(':').filter_map(|(at, _)| name.get(..at).zip(name.get(at + 1..)));
        let listed = splits.find(|(owner, _)| super::contains(&self.extras.role_clients, owner));
        if listed.is_some() {
            return Ok(listed);
        }

        let split = name.split_once(':');
        let Some(id) = split.and_then(|(owner, _)| ClientId::parse(owner).ok()) else { return Ok(None) };
        Ok(client::find(self.subject.view, self.subject.account, &id)?.and(split))
    }

    /// Keycloak lists only the groups of which the user is a direct member.
    pub(super) fn groups(&self, has_paths: bool) -> Result<Vec<String>, Failure> {
        let Subject { view, account, principal, is_confined, .. } = self.subject;
        if is_confined {
            return Ok(Vec::new());
        }

        let shared = options::shared_groups(view, account, self.client)?;
        let is_shared = |id: &GroupId| match &shared {
            SharedGroups::All => true,
            SharedGroups::Only(groups) => groups.contains(id),
        };
        let mut names = Vec::new();
        for id in group::groups_of(view, account, principal)?.into_iter().filter(is_shared) {
            let Some(row) = group::find(view, account, id)? else { continue };
            let path = row.value.name.as_str();
            names.push(if has_paths {
                format!("/{path}")
            } else {
                // Only a parent's path is cut off: a name may have slashes of its own.
                let mut name = path;
                for parent in group::nested::parents_of(view, account, id)? {
                    let prefix =
                        group::find(view, account, parent)?.map(|row| format!("{}/", row.value.name));
                    name = prefix.and_then(|prefix| path.strip_prefix(prefix.as_str())).unwrap_or(name);
                }
                name.to_owned()
            });
        }
        names.sort_unstable();
        names.dedup();
        Ok(names)
    }
}
