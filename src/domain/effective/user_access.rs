//! Everything that one user has, each with its paths.

use std::collections::BTreeMap;

use super::path::{Path, Tracer};
use super::{Entitlement, Protocol, grants_of, protocols_of};
use crate::binding::Target;
use crate::openid::access;
use crate::openid::assurance::Assurance;
use crate::openid::client::Client;
use crate::{AccountId, GroupId, Principal, Read, Rejection, RoleName, Timestamp, UserId};

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct UserAccess {
    /// The enabled applications that allow the user, ordered by name.
    pub applications: Vec<ApplicationAccess>,
    /// Also through nesting, ordered by ID.
    pub groups: Vec<GroupAccess>,
    /// Without expired ones, ordered by name and target.
    pub roles: Vec<RoleAccess>,
    /// The user has more than [`MAX_LISTED_BINDINGS`], so roles are missing.
    pub is_cut: bool,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ApplicationAccess {
    pub client: Client,
    pub protocols: Vec<Protocol>,
    /// What the rule requires of a sign-in.
    pub assurance: Assurance,
    pub paths: Vec<Path>,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct GroupAccess {
    pub group: GroupId,
    pub paths: Vec<Path>,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct RoleAccess {
    pub role: RoleName,
    pub on: Target,
    /// When the last of its paths ends.
    pub expires_at: Option<Timestamp>,
    pub paths: Vec<Path>,
}

/// The most bindings of one user that are listed.
pub const MAX_LISTED_BINDINGS: usize = 10_000;

pub fn access_of(
    rows: &dyn Read,
    account: AccountId,
    user: UserId,
    now: Timestamp,
) -> Result<UserAccess, Rejection> {
    let tracer = Tracer::new(rows, account, user)?;

    let mut applications = Vec::new();
    for client in access::clients_admitting(rows, account, user)?.into_iter().map(|row| row.value) {
        let protocols = protocols_of(rows, account, &client)?;
        if !protocols.is_empty() {
            let assurance = access::of(rows, account, &client.id)?.unwrap_or_default().assurance;
            let paths = tracer.trace(&Entitlement::Application(client.id.clone()))?;
            applications.push(ApplicationAccess { client, protocols, assurance, paths });
        }
    }

    let mut groups = Vec::new();
    for group in tracer.groups() {
        groups.push(GroupAccess { group, paths: tracer.trace(&Entitlement::Group(group))? });
    }

    let grants = grants_of(rows, account, &Principal::User(user), MAX_LISTED_BINDINGS + 1)?;
    let is_cut = grants.len() > MAX_LISTED_BINDINGS;
    let bindings = grants.into_iter().take(MAX_LISTED_BINDINGS).map(|grant| grant.binding);

    let mut roles = BTreeMap::new();
    for binding in bindings.filter(|binding| !binding.validity.has_expired(now)) {
        let paths = tracer.trace_binding(&binding.key)?;
        let expires_at = binding.validity.expires_at;
        let held = roles.entry((binding.key.role, binding.key.on)).or_insert_with_key(|(role, on)| {
            RoleAccess { role: role.clone(), on: on.clone(), expires_at, paths: Vec::new() }
        });

        held.expires_at = held.expires_at.zip(expires_at).map(|(one, other)| one.max(other));
        held.paths.extend(paths);
    }

    Ok(UserAccess { applications, groups, roles: roles.into_values().collect(), is_cut })
}
